package oracle_test

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
)

// TestCreateBehindDrop checks that a view cannot outlive an object that is dropped while CREATE VIEW runs. It is not an
// isolation script because PostgreSQL's outcome depends on its minor version.
func TestCreateBehindDrop(t *testing.T) {
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	var dropper, creator, watcher *pgx.Conn
	for _, c := range []**pgx.Conn{&dropper, &creator, &watcher} {
		conn, err := pgx.Connect(t.Context(), node.URL())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close(t.Context())
		*c = conn
	}
	run := func(statement string) {
		if _, err := dropper.Exec(t.Context(), statement); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
	for _, c := range []struct{ create, drop, query, code string }{
		{"CREATE DOMAIN d AS int", "DROP DOMAIN d", "SELECT 1::d", "42704"},
		{"CREATE TYPE e AS ENUM ('a')", "DROP TYPE e", "SELECT 'a'::e", "42704"},
		{"CREATE VIEW base AS SELECT 1", "DROP VIEW base", "SELECT * FROM base", "42P01"},
	} {
		run(c.create)
		run("BEGIN; " + c.drop)
		done := make(chan error, 1)
		go func() {
			_, err := creator.Exec(t.Context(), "CREATE VIEW v AS "+c.query)
			done <- err
		}()
		for started := false; !started && len(done) == 0; {
			const active = "SELECT count(*) > 0 FROM pg_stat_activity WHERE state = 'active' AND query LIKE " +
				"'CREATE VIEW v%'"
			if err := watcher.QueryRow(t.Context(), active).Scan(&started); err != nil {
				t.Fatal(err)
			}
		}
		run("COMMIT")
		var failure *pgconn.PgError
		if err := <-done; !errors.As(err, &failure) || failure.Code != c.code {
			t.Fatalf("CREATE VIEW behind %s returned %v, want error %s", c.drop, err, c.code)
		}
	}
}
