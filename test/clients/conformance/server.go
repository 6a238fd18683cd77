package conformance

import (
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/postgres"
)

const (
	// Host is the address of all servers. Their certificate is also valid for "localhost".
	Host = "127.0.0.1"
	// Password is the password of the superuser and of the roles that NewDatabase creates.
	Password = "conformance"
)

// Server describes a login to one database of a PostgreSQL server or a Cairn cluster. It stops when the test that
// started it ends.
type Server struct {
	// Ports holds the SQL port of each node. PostgreSQL has one. URL and Environment use the first.
	Ports          []int
	User, Database string
	// RootCertificate is the path of the certificate of the authority that signed the server's certificate.
	RootCertificate string
	// Cluster holds Cairn's nodes in the order of Ports. It is nil for PostgreSQL.
	Cluster *cluster.Cluster

	postgres *postgres.Server
	log      string // path of the file that receives the output of commands
}

// startPostgreSQL starts PostgreSQL, and returns the superuser's login to the database postgres.
func startPostgreSQL(t *testing.T, name string) *Server {
	certificates := cluster.Certificates(t)
	certificate, key := filepath.Join(certificates, "node.crt"), filepath.Join(certificates, "node.key")
	// Two-phase commit is off by default, and suites skip its tests then.
	server, err := postgres.StartSecure(certificate, key, Password,
		"fsync=off", "max_prepared_transactions=100", "max_connections=300")
	check(t, err)
	t.Cleanup(server.Stop)
	s := newServer(t, certificates, name+".postgresql.log")
	s.Ports, s.postgres = []int{server.Port()}, server
	return s
}

// startCairn starts three nodes, and returns the superuser's login to the database postgres.
func startCairn(t *testing.T, name string) *Server {
	certificates := cluster.Certificates(t)
	s := newServer(t, certificates, name+".cairn.log")
	// The default sizes assume that a node has the machine to itself.
	s.Cluster = cluster.StartSecureCluster(t, 3, certificates,
		"--cache=512MiB", "--max-sql-memory=10%", "--ballast=1MiB")
	s.Cluster.WaitReplicated(t)
	for _, n := range s.Cluster.Nodes {
		s.Ports = append(s.Ports, portOf(t, n.SQL))
	}
	_, err := s.Cluster.Nodes[0].Connect(t).Exec(t.Context(), "ALTER ROLE postgres PASSWORD '"+Password+"'")
	check(t, err)
	return s
}

func newServer(t *testing.T, certificates, log string) *Server {
	s := &Server{
		User: "postgres", Database: "postgres", RootCertificate: filepath.Join(certificates, "ca.crt"),
		log: cachePath(t, "logs", log),
	}
	check(t, os.WriteFile(s.log, nil, 0o644))
	return s
}

// URL returns a connection string for the first port, which verifies the server's certificate.
func (s *Server) URL() string {
	u := url.URL{
		Scheme: "postgresql", User: url.UserPassword(s.User, Password), Path: "/" + s.Database,
		Host:     net.JoinHostPort(Host, strconv.Itoa(s.Ports[0])),
		RawQuery: "sslmode=verify-full&sslrootcert=" + s.RootCertificate,
	}
	return u.String()
}

// Environment returns libpq's environment variables for the same connection as URL.
func (s *Server) Environment() []string {
	return []string{
		"PGHOST=" + Host, "PGPORT=" + strconv.Itoa(s.Ports[0]), "PGUSER=" + s.User, "PGPASSWORD=" + Password,
		"PGDATABASE=" + s.Database, "PGSSLMODE=verify-full", "PGSSLROOTCERT=" + s.RootCertificate,
	}
}

// Exec runs statements as the superuser in the server's database, each in a transaction of its own.
func (s *Server) Exec(t *testing.T, statements ...string) {
	t.Helper()
	superuser := *s
	superuser.User = "postgres"
	conn, err := pgx.Connect(t.Context(), superuser.URL())
	check(t, err)
	defer conn.Close(t.Context())
	for _, statement := range statements {
		if _, err := conn.Exec(t.Context(), statement); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
}

// NewDatabase creates a database and a role of the same name that owns it, and returns that role's login. The role may
// create databases and prepare transactions, but it is not a superuser.
func (s *Server) NewDatabase(t *testing.T, name string) *Server {
	t.Helper()
	quoted := pgx.Identifier{name}.Sanitize()
	s.Exec(t, fmt.Sprintf("CREATE ROLE %s LOGIN CREATEDB PASSWORD '%s'", quoted, Password),
		fmt.Sprintf("CREATE DATABASE %s OWNER %[1]s", quoted))
	if s.Cluster != nil {
		s.Exec(t, fmt.Sprintf("ALTER ROLE %s SET allow_prepared_transactions = on", quoted))
	}
	owner := *s
	owner.User, owner.Database = name, name
	return &owner
}

func portOf(t *testing.T, address string) int {
	resolved, err := net.ResolveTCPAddr("tcp", address)
	check(t, err)
	return resolved.Port
}

func freePort(t *testing.T) int { return portOf(t, cluster.FreeAddress(t)) }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
