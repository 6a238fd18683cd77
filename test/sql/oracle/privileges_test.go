//go:build integration

package oracle_test

import (
	"flag"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/sql/oracle"
)

var wholeMatrix = flag.Bool("whole-matrix", false,
	"give each privilege of TestPrivilegeMatrix to the user in every way")

// grantRoute is a way in which a privilege can reach m_user, or fail to.
type grantRoute struct{ name, grantee, setup string }

var grantRoutes = []grantRoute{
	{"direct", "m_user", "ALTER ROLE m_user INHERIT"},
	{"inherited", "m_group", "ALTER ROLE m_user INHERIT; GRANT m_group TO m_user"},
	{"not inherited", "m_group", "ALTER ROLE m_user NOINHERIT; GRANT m_group TO m_user"},
}

// revokeEverything undoes every line of grants.txt and every route.
const revokeEverything = `
	REASSIGN OWNED BY m_user, m_group TO m_owner; DROP OWNED BY m_user, m_group;
	ALTER DATABASE matrix OWNER TO postgres;
	REVOKE m_group, m_owner, pg_read_all_data, pg_write_all_data, pg_monitor, pg_checkpoint FROM m_user;
	REVOKE m_owner, pg_read_all_data, pg_write_all_data, pg_monitor, pg_checkpoint FROM m_group;
	ALTER ROLE m_user NOCREATEROLE NOCREATEDB; ALTER ROLE m_group NOCREATEROLE NOCREATEDB`

// TestPrivilegeMatrix runs every statement of statements.txt under every set of privileges of grants.txt, on PostgreSQL
// and on Cairn. Rows, warnings, errors and their details must be the same. The user's session stays open throughout, so
// a cached plan that outlived a REVOKE would show.
func TestPrivilegeMatrix(t *testing.T) {
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	postgres, cairn := openMatrix(t, oracle.StartPostgres(t)), openMatrix(t, node.URL())
	statements := linesOf(t, "testdata/privileges/statements.txt")
	reported := map[string]bool{}
	for i, grant := range linesOf(t, "testdata/privileges/grants.txt") {
		for r, route := range grantRoutes {
			if !*wholeMatrix && r != i%2 && (r != 2 || i%8 != 2) {
				continue
			}
			setup := revokeEverything + ";" + route.setup + ";" + strings.ReplaceAll(grant, "?", route.grantee)
			postgres.administer(t, setup)
			cairn.administer(t, setup)
			for _, statement := range statements {
				want, got := postgres.try(t, statement), cairn.try(t, statement)
				if want != got && !reported[statement] {
					reported[statement] = true
					t.Errorf("%s (%s)\n%s\nPostgreSQL: %s\nCairn:      %s", grant, route.name, statement, want, got)
				}
			}
		}
	}
}

// matrixServer has the two sessions of TestPrivilegeMatrix on one server.
type matrixServer struct {
	admin, user *pgconn.PgConn
	warnings    []string // of the user's running statement
}

func openMatrix(t *testing.T, server string) *matrixServer {
	s := &matrixServer{}
	address, err := url.Parse(inDatabase(t, server, "matrix"))
	if err != nil {
		t.Fatal(err)
	}
	connect := func(onNotice pgconn.NoticeHandler) *pgconn.PgConn {
		config, err := pgconn.ParseConfig(address.String())
		if err != nil {
			t.Fatal(err)
		}
		config.OnNotice = onNotice
		conn, err := pgconn.ConnectConfig(t.Context(), config)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Conn().Close() })
		return conn
	}
	schema, err := os.ReadFile("testdata/privileges/schema.sql")
	if err != nil {
		t.Fatal(err)
	}
	s.admin = connect(nil)
	s.administer(t, string(schema)+"RESET ROLE")
	address.User = url.User("m_user")
	s.user = connect(func(_ *pgconn.PgConn, n *pgconn.Notice) {
		if n.Severity == "WARNING" {
			s.warnings = append(s.warnings, n.Code+" "+n.Message)
		}
	})
	return s
}

func (s *matrixServer) administer(t *testing.T, statements string) {
	t.Helper()
	if _, err := s.admin.Exec(t.Context(), statements).ReadAll(); err != nil {
		t.Fatalf("%s: %v", statements, err)
	}
}

// try returns the outcome of a statement of the user, and rolls it back.
func (s *matrixServer) try(t *testing.T, statement string) string {
	s.warnings = nil
	results, err := s.user.Exec(t.Context(), "BEGIN; "+statement).ReadAll()
	var outcome string
	if e, ok := err.(*pgconn.PgError); ok {
		outcome = e.Code + " " + e.Message
		if e.Code != "2BP01" { // Dependent objects are listed in another order.
			outcome += " " + e.Detail
		}
	} else if err != nil {
		t.Fatalf("%s: %v", statement, err)
	} else {
		last := results[len(results)-1]
		outcome = fmt.Sprintf("%s %s", last.CommandTag, last.Rows)
	}
	outcome = fmt.Sprint(outcome, " ", s.warnings)
	if _, err := s.user.Exec(t.Context(), "ROLLBACK").ReadAll(); err != nil {
		t.Fatal(err)
	}
	return outcome
}

// linesOf returns the lines of a file that are not comments.
func linesOf(t *testing.T, path string) (lines []string) {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if !strings.HasPrefix(line, "#") {
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	return lines
}
