//go:build integration

package oracle_test

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/sql/oracle"
)

func TestMain(m *testing.M) {
	code := m.Run()
	oracle.Stop()
	os.Exit(code)
}

// TestScripts runs each script in testdata with psql, in a new database on PostgreSQL 17 and on Cairn. The complete
// output must be identical, including rows, headings, command tags, errors and the output of \d. These scripts depend
// on the date or the machine. All others have stored output, and lie beside the code that they test.
func TestScripts(t *testing.T) {
	scripts, err := filepath.Glob("testdata/*.sql")
	if err != nil || len(scripts) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	postgres := oracle.StartPostgres(t)
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	for i, script := range scripts {
		t.Run(strings.TrimSuffix(filepath.Base(script), ".sql"), func(t *testing.T) {
			database := fmt.Sprintf("script_%d", i)
			want := sqlscript.Psql(t, inDatabase(t, postgres, database), script)
			got := sqlscript.Psql(t, inDatabase(t, node.URL(), database), script)
			if want != got {
				t.Errorf("psql prints (- PostgreSQL, + Cairn):\n%s", sqlscript.Diff(t, want, got))
			}
		})
	}
}

func inDatabase(t *testing.T, server, name string) string {
	t.Helper()
	ctx := context.Background()
	conn, err := pgconn.Connect(ctx, server)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	if _, err := conn.Exec(ctx, "CREATE DATABASE "+name).ReadAll(); err != nil {
		t.Fatal(err)
	}
	u, err := url.Parse(server)
	if err != nil {
		t.Fatal(err)
	}
	u.Path = "/" + name
	return u.String()
}
