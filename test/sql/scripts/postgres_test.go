//go:build integration

package scripts

import (
	"flag"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cairndb/cairn/test/harness/postgres"
	"github.com/cairndb/cairn/test/harness/sqlscript"
)

var record = flag.Bool("record", false, "let TestRecord store the expected output in the scripts")

// oracle is the name of PostgreSQL in the comments "Differs in" and "Not in".
const oracle = "postgres"

// TestPsql also runs the commands that need psql, in the scripts that have any.
func TestPsql(t *testing.T) {
	usesPsql := func(s script) bool { return sqlscript.UsesPsql(s.text) }
	forScripts(t, usesPsql, func(t *testing.T, s script) { s.check(t, startNode(t), sqlscript.Options{Psql: true}) })
}

// TestLocale compares Cairn with a live PostgreSQL in the locale en_US. The stored output is that of the locale C.
func TestLocale(t *testing.T) {
	const name = "en_US"
	start := postgresServers(t)
	applies := func(s script) bool {
		hasOwnLocale := strings.Contains(s.text, "-- Database:")
		return s.runsOnPostgres() && s.version() == postgres.Major && !hasOwnLocale && share{0, 20}.includes(s, name)
	}
	forScripts(t, applies, func(t *testing.T, s script) {
		s.text = "-- Database: LOCALE 'en_US.UTF-8'\nSELECT 'a' < 'B' AS en_us;\n" + s.text
		s.text = sqlscript.Run(t, start(t, s.version()), s.text, sqlscript.Options{Configuration: oracle})
		if !strings.Contains(s.text, "--> en_us\n--> t\n") {
			t.Fatal("the locale has no effect")
		}
		s.check(t, startNode(t), sqlscript.Options{Configuration: name})
	})
}

// TestRecord writes the output into the scripts, and then compares Cairn's with it. It also writes the expected results
// of two tests in sql/types.
func TestRecord(t *testing.T) {
	if !*record {
		t.Skip("make generate NAME=scripts")
	}
	options, start := sqlscript.Options{Configuration: oracle, Psql: true}, postgresServers(t)
	var selected atomic.Bool
	t.Cleanup(func() {
		if !selected.Load() {
			t.Error("no script has such a name")
		}
	})
	forScripts(t, func(script) bool { return true }, func(t *testing.T, s script) {
		selected.Store(true)
		if s.runsOnPostgres() {
			s.text = sqlscript.Run(t, start(t, s.version()), s.text, options)
		} else if s.isCairnOnly() {
			s.text = sqlscript.Run(t, startNode(t), s.text, options)
		}
		must(t, os.WriteFile(root+s.path, []byte(s.text), 0o644))
		s.check(t, startNode(t), sqlscript.Options{Psql: true})
	})
	run := func(t *testing.T, program string, arguments ...string) {
		selected.Store(true)
		if out, err := exec.CommandContext(t.Context(), program, arguments...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", program, err, out)
		}
	}
	t.Run("expressions", func(t *testing.T) {
		url := start(t, postgres.Major)
		// That test has no database, and without one the functions know the case of all Unicode letters.
		run(t, postgres.Program("psql"), "-Xc", "CREATE DATABASE unicode TEMPLATE template0 LOCALE 'C.UTF-8'", url)
		run(t, "go", "test", root+"sql/types/functions", "-run=TestExpressions", "-oracle="+url+"&dbname=unicode")
	})
	t.Run("expected.tsv", func(t *testing.T) {
		run(t, "python3", root+"sql/types/testdata/generate.py", postgres.Program("psql"), start(t, postgres.Major))
	})
}

func (s script) runsOnPostgres() bool { return !s.isCairnOnly() && !sqlscript.Excludes(s.text, oracle) }

func (s script) isCairnOnly() bool { return strings.Contains("\n"+s.text, "\n-- Cairn only\n") }

// postgresServers returns a function that starts a new server of a version, and returns its URL. It runs initdb only
// once for each version.
func postgresServers(parent *testing.T) func(t *testing.T, version string) string {
	var mu sync.Mutex
	templates := map[string]*postgres.Server{}
	template := func(t *testing.T, version string) *postgres.Server {
		mu.Lock()
		defer mu.Unlock()
		if templates[version] == nil {
			server, err := postgres.StartVersion(version, "fsync=off")
			must(t, err)
			parent.Cleanup(server.Stop)
			server.Shutdown()
			templates[version] = server
		}
		return templates[version]
	}
	return func(t *testing.T, version string) string {
		server, err := template(t, version).Copy(
			"fsync=off", "jit=off", "autovacuum=off", "max_prepared_transactions=10", "wal_level=logical")
		must(t, err)
		t.Cleanup(server.Stop)
		return server.URL
	}
}
