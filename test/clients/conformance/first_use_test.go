//go:build integration

package conformance

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/postgres"
)

// TestFirstUse runs a small program for each client. Clients without migrations of their own run testdata/up.sql and
// testdata/down.sql.
func TestFirstUse(t *testing.T) { runScenarios(t, firstUses()) }

// TestSample runs one of the programs in CI, whose dependencies include its client.
func TestSample(t *testing.T) {
	sample := slices.DeleteFunc(firstUses(), func(sc scenario) bool { return sc.Client != "psycopg2" })
	if step, detail := sample[0].firstFailure(play(t, startCairn(t, t.Name()), sample)[0]); step != "" {
		t.Errorf("the step %s fails:\n%s", step, detail)
	}
}

func firstUses() []scenario {
	all := slices.Concat(goClients(), javaScriptClients(), scriptedClients(), javaClients(), cClients(), tools())
	for i := range all {
		all[i].Name, all[i].Kind = "first-use-"+all[i].Name, FirstUse
		all[i].steps = []string{"connect", "migrate", "introspect", "crud", "transactions", "reconnect", "revert"}
		if all[i].balanced {
			all[i].Description += "; through HAProxy"
		}
	}
	return all
}

// in returns a scenario's command that runs in a subdirectory of testdata.
func in(subdirectory string, arguments ...string) func(*testing.T, *Server, string) Command {
	return func(_ *testing.T, _ *Server, dir string) Command {
		return Command{Dir: filepath.Join(dir, subdirectory), Arguments: arguments}
	}
}

// fromDebian returns a scenario's function that installs Debian packages.
func fromDebian(packages ...string) func(*testing.T) string {
	return func(t *testing.T) string { return Debian(t, packages...) }
}

// pinnedVersion returns the version of a package in a list whose entries have the form name@version.
func pinnedVersion(packages []string, name string) string {
	i := slices.IndexFunc(packages, func(p string) bool { return strings.HasPrefix(p, name+"@") })
	return strings.TrimPrefix(packages[i][len(name)+1:], "v")
}

var goModules = []string{
	"github.com/golang-migrate/migrate/v4@v4.20.1", "github.com/jackc/pgx/v5@v5.13.0", "github.com/lib/pq@v1.12.3",
	"github.com/pressly/goose/v3@v3.30.2", "github.com/uptrace/bun@v1.3.0",
	"github.com/uptrace/bun/dialect/pgdialect@v1.3.0", "github.com/uptrace/bun/driver/pgdriver@v1.3.0",
	"gorm.io/driver/postgres@v1.6.3", "gorm.io/gorm@v1.31.2",
}

// buildGoClients builds testdata/go in a module of its own, so that Cairn's module does not depend on the clients.
func buildGoClients(t *testing.T) string {
	sources := os.DirFS("testdata/go")
	inputs := slices.Clone(goModules)
	names, err := fs.Glob(sources, "*.go")
	check(t, err)
	for _, name := range names {
		content, err := fs.ReadFile(sources, name)
		check(t, err)
		inputs = append(inputs, string(content))
	}
	return filepath.Join(Cached(t, "go-clients", inputs, func(dir string) {
		check(t, os.CopyFS(dir, sources))
		Tool(t, dir, "go", "mod", "init", "clients")
		Tool(t, dir, append([]string{"go", "get"}, goModules...)...)
		Tool(t, dir, "go", "build", "-mod=mod", "-buildvcs=false")
	}), "clients")
}

func goClients() []scenario {
	client := func(name, client, module, description string) scenario {
		return scenario{
			Suite:   Suite{Name: name, Client: client, Language: "Go", Description: description},
			install: func(t *testing.T) string { buildGoClients(t); return pinnedVersion(goModules, module) },
			command: func(t *testing.T, s *Server, dir string) Command {
				return in("go", buildGoClients(t), name)(t, s, dir)
			},
		}
	}
	bun := client("bun", "Bun", "github.com/uptrace/bun",
		"its own driver, models, relations and the automatic migrator")
	bun.balanced = true
	return []scenario{
		client("pgx", "pgx", "github.com/jackc/pgx/v5", "a pool, batches, COPY and savepoints"),
		client("pq", "lib/pq", "github.com/lib/pq", "database/sql with arrays and error fields"),
		client("gorm", "GORM", "gorm.io/gorm", "AutoMigrate until it changes nothing, associations and upserts"),
		client("golang-migrate", "golang-migrate", "github.com/golang-migrate/migrate/v4", "versioned migrations"),
		client("goose", "goose", "github.com/pressly/goose/v3", "migrations under a session lock, one concurrent"),
		bun,
	}
}

var npmPackages = []string{
	"@prisma/adapter-pg@6.19.3", "@prisma/client@6.19.3", "drizzle-kit@0.31.11", "drizzle-orm@0.45.4", "knex@3.3.0",
	"kysely@0.28.21", "pg@8.23.1", "postgres@4.3.0", "prisma@6.19.3", "sequelize@6.37.8", "typeorm@1.1.4",
}

func javaScriptClients() []scenario {
	client := func(name, client, npmPackage, description string) scenario {
		return scenario{
			Suite: Suite{Name: name, Client: client, Language: "JavaScript", Description: description},
			install: func(t *testing.T) string {
				NPM(t, npmPackages...)
				return pinnedVersion(npmPackages, npmPackage)
			},
			command: func(t *testing.T, s *Server, dir string) Command {
				dir = filepath.Join(dir, "javascript")
				modules := filepath.Join(NPM(t, npmPackages...), "node_modules")
				check(t, os.Symlink(modules, filepath.Join(dir, "node_modules")))
				return Command{
					Dir: dir, Arguments: []string{"node", name + ".mjs"},
					Environment: []string{"NODE_EXTRA_CA_CERTS=" + s.RootCertificate},
				}
			},
			// The others are built on node-postgres, which accepts only one host.
			balanced: npmPackage != "postgres",
		}
	}
	return []scenario{
		client("node-postgres", "node-postgres", "pg", "a pool, prepared statements and notifications"),
		client("postgres-js", "Postgres.js", "postgres", "pipelined queries, cursors and savepoints"),
		client("knex", "Knex", "knex", "migrations with column changes, and the query builder"),
		client("kysely", "Kysely", "kysely", "migrations, the introspector and JSON subqueries"),
		client("sequelize", "Sequelize", "sequelize", "sync, the query interface and associations"),
		client("typeorm", "TypeORM", "typeorm", "generated migrations with an empty diff afterward"),
		client("drizzle", "Drizzle", "drizzle-orm", "drizzle-kit's generate, migrate, push and pull, and queries"),
		client("prisma", "Prisma", "prisma",
			"migrate deploy, db push, db pull and the client, with the WebAssembly engines and the driver adapter"),
	}
}

// scriptedClients returns the clients whose programs need only Debian's packages and an interpreter.
func scriptedClients() []scenario {
	interpreters := map[string]string{"Python": Python, "Ruby": "/usr/bin/ruby", "PHP": "php", "Perl": "/usr/bin/perl"}
	client := func(client, language, script, description string, packages ...string) scenario {
		name := strings.TrimSuffix(strings.TrimPrefix(script, "use_"), filepath.Ext(script))
		return scenario{
			Suite: Suite{
				Name: strings.ReplaceAll(name, "_", "-"), Client: client, Language: language, Description: description,
			},
			install: fromDebian(packages...),
			command: in(strings.ToLower(language), interpreters[language], script),
		}
	}
	asyncpg := client("asyncpg", "Python", "use_asyncpg.py", "a pool, type introspection and COPY", "python3-asyncpg")
	// The pool of this version reconnects only to the host that it found first.
	asyncpg.balanced = true
	return []scenario{
		asyncpg,
		client("psycopg2", "Python", "use_psycopg2.py", "adapters, named cursors and large objects",
			"python3-psycopg2"),
		client("psycopg", "Python", "use_psycopg.py", "pipelines, binary COPY and nested transactions",
			"python3-psycopg"),
		client("peewee", "Python", "use_peewee.py", "the schema migrator and reflection", "python3-peewee"),
		client("Django", "Python", "use_django.py",
			"makemigrations, migrate with the contrib applications, and inspectdb",
			"python3-django"),
		client("SQLAlchemy with Alembic", "Python", "use_sqlalchemy.py",
			"autogenerated revisions with an empty diff afterward", "python3-sqlalchemy", "python3-alembic"),
		client("pgcli", "Python", "use_pgcli.py", "an interactive session with special commands",
			"pgcli", "python3-pexpect"),
		client("Active Record", "Ruby", "active_record.rb",
			"reversible migrations, and a schema dump that is loaded again",
			"ruby-activerecord", "ruby-pg"),
		client("Sequel", "Ruby", "sequel.rb", "migrations, schema parsing and models", "ruby-sequel", "ruby-pg"),
		client("PDO", "PHP", "pdo.php", "prepared statements and column metadata", "php-pgsql", "php-cli"),
		client("Doctrine DBAL", "PHP", "doctrine.php", "schema comparison with an empty diff afterward",
			"php-doctrine-dbal", "php-pgsql", "php-cli"),
		client("Laravel's Eloquent", "PHP", "eloquent.php", "the schema builder and models",
			"php-illuminate-database", "php-doctrine-dbal", "php-pgsql", "php-cli"),
		client("DBD::Pg", "Perl", "dbd_pg.pl", "DBI's catalog methods, arrays and COPY", "libdbd-pg-perl"),
		client("Sqitch", "Perl", "sqitch.pl", "deploy, verify, log and revert", "sqitch", "libdbd-pg-perl"),
	}
}

func javaClients() []scenario {
	client := func(name, client, class, description string, jars []string, packages ...string) scenario {
		path := "."
		for _, jar := range append(jars, "postgresql", "slf4j-api") {
			path += ":/usr/share/java/" + jar + ".jar"
		}
		return scenario{
			Suite:   Suite{Name: name, Client: client, Language: "Java", Description: description},
			install: fromDebian(append(packages, "libpostgresql-jdbc-java", "default-jdk-headless")...),
			command: func(t *testing.T, s *Server, dir string) Command {
				Tool(t, filepath.Join(dir, "java"), "javac", "-proc:none", "-cp", path, class+".java")
				return in("java", "java", "-cp", path, class)(t, s, dir)
			},
		}
	}
	return []scenario{
		client("jdbc", "JDBC", "UseJdbc", "HikariCP, DatabaseMetaData, batches and generated keys",
			[]string{"HikariCP"}, "libpostgresql-jdbc-java", "libhikaricp-java"),
		client("hibernate", "Hibernate", "UseHibernate",
			"schema export, update and validation, HQL and optimistic locks",
			[]string{
				"hibernate3", "hibernate-commons-annotations", "geronimo-jpa_2.0_spec",
				"geronimo-jta-1.2-spec", "antlr", "dom4j", "javassist", "commons-collections3", "HikariCP",
			}, "libhibernate3-java", "libjavassist-java", "libhikaricp-java"),
	}
}

func cClients() []scenario {
	client := func(name, client, description, library string, packages ...string) scenario {
		return scenario{
			Suite:   Suite{Name: name, Client: client, Language: "C", Description: description},
			install: fromDebian(packages...),
			command: func(t *testing.T, s *Server, dir string) Command {
				Tool(t, filepath.Join(dir, "c"), "gcc", "-Wall", "-I/usr/include/postgresql",
					"-o", name, name+".c", library)
				return in("c", "./"+name)(t, s, dir)
			},
		}
	}
	return []scenario{
		client("libpq", "libpq", "pipeline mode with an aborted pipeline", "-lpq", "libpq-dev"),
		client("odbc", "psqlODBC", "catalog functions and bound parameters", "-lodbc",
			"odbc-postgresql", "unixodbc-dev"),
	}
}

// tools returns the clients that psql drives.
func tools() []scenario {
	const newest = "postgresql=18.6"
	psql := func(program, script string) []string {
		return []string{program, "-X", "--set=ON_ERROR_STOP=1", "--file=" + script}
	}
	return []scenario{{
		Suite: Suite{
			Name: "psql", Client: "psql", Language: "C",
			Description: "direct TLS, protocol negotiation and channel binding",
		},
		install: func(t *testing.T) string { Conda(t, newest); return strings.TrimPrefix(newest, "postgresql=") },
		command: func(t *testing.T, s *Server, dir string) Command {
			c := in("psql", psql(filepath.Join(Conda(t, newest), "bin/psql"), "session.sql")...)(t, s, dir)
			c.Environment = []string{"PGMAXPROTOCOLVERSION=latest", "PGCHANNELBINDING=require"}
			// PostgreSQL has direct TLS only since version 17.
			if s.Cluster != nil {
				c.Environment = append(c.Environment, "PGSSLNEGOTIATION=direct")
			}
			return c
		},
	}, {
		Suite:    Suite{Name: "pgbouncer", Client: "PgBouncer", Language: "C", Description: "transaction pooling"},
		install:  fromDebian("pgbouncer"),
		balanced: true,
		command: func(t *testing.T, s *Server, dir string) Command {
			c := in("psql", psql(postgres.Program("psql"), "session.sql")...)(t, s, dir)
			c.Environment = []string{fmt.Sprint("PGPORT=", startPgBouncer(t, s)), "PGSSLMODE=disable"}
			return c
		},
	}, {
		Suite: Suite{
			Name: "postgres-fdw", Client: "postgres_fdw", Language: "C",
			Description: "IMPORT FOREIGN SCHEMA, remote estimates, pushed-down joins, and updates by ctid",
		},
		install: func(t *testing.T) string {
			version, err := postgres.Version()
			check(t, err)
			return version
		},
		command: func(t *testing.T, s *Server, dir string) Command {
			local, err := postgres.Start()
			check(t, err)
			t.Cleanup(local.Stop)
			return in("psql", append(psql(postgres.Program("psql"), "foreign.sql"),
				"--set=local="+local.URL, "--set=authority="+publicCertificate(t, s))...)(t, s, dir)
		},
	}}
}

// publicCertificate returns a copy of the root certificate in a directory that daemons can read. They refuse to run as
// root, and the test's temporary directory is private.
func publicCertificate(t *testing.T, s *Server) string {
	dir, err := os.MkdirTemp("", "cairn-conformance-*")
	check(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	check(t, os.Chmod(dir, 0o755))
	content, err := os.ReadFile(s.RootCertificate)
	check(t, err)
	check(t, os.WriteFile(filepath.Join(dir, "ca.crt"), content, 0o644))
	return filepath.Join(dir, "ca.crt")
}

const pgBouncerConfiguration = `[databases]
* = host=localhost port=%d
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = %d
unix_socket_dir =
pool_mode = transaction
auth_type = scram-sha-256
auth_file = %s
server_tls_sslmode = verify-full
server_tls_ca_file = %s
server_login_retry = 1
`

// startPgBouncer starts PgBouncer in front of the server, and returns its port.
func startPgBouncer(t *testing.T, s *Server) int {
	port, authority := freePort(t), publicCertificate(t, s)
	dir := filepath.Dir(authority)
	users, path := filepath.Join(dir, "users"), filepath.Join(dir, "pgbouncer.ini")
	check(t, os.WriteFile(users, fmt.Appendf(nil, "%q %q\n", s.User, Password), 0o644))
	check(t, os.WriteFile(path, fmt.Appendf(nil, pgBouncerConfiguration, s.Ports[0], port, users, authority), 0o644))
	arguments := []string{"/usr/sbin/pgbouncer", path}
	if os.Getuid() == 0 {
		arguments = append(arguments, "--user=nobody")
	}
	s.startDaemon(t, port, Command{Arguments: arguments})
	return port
}
