//go:build integration

package oracle_test

import (
	"context"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/sql/oracle"
)

// TestFixesOfMinorVersions checks behavior that changed between PostgreSQL 15.18 and 15.20. The expected results are
// those of 15.20. They are written down rather than compared with the installed server, which may be either version.
func TestFixesOfMinorVersions(t *testing.T) {
	ctx := context.Background()
	conn, err := pgconn.Connect(ctx, cluster.StartSingle(t, filepath.Join(t.TempDir(), "store")).URL())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(ctx)
	hiddenBy := func(view string) string { return `55000 conflicting row is not visible through view "` + view + `"` }
	for _, c := range []struct{ sql, want string }{
		{"SELECT '-92233720368547758.08'::money / -1", "22003 money out of range"},
		{"SELECT setweight('a:1', 'x')", `22023 unrecognized weight: "x"`},

		// ON CONFLICT DO UPDATE through a view refuses a conflicting row that the view hides.
		{`CREATE TABLE base (a int PRIMARY KEY, c int);
		  CREATE VIEW below AS SELECT * FROM base WHERE a < 10;
		  CREATE VIEW above AS SELECT * FROM below WHERE c < 10;
		  INSERT INTO base VALUES (20, 1), (1, 20), (2, NULL), (21, 21), (3, 3)`, "INSERT 0 5"},
		{"INSERT INTO above VALUES (20, 1) ON CONFLICT (a) DO UPDATE SET c = 9", hiddenBy("below")},
		{"INSERT INTO above VALUES (1, 1) ON CONFLICT (a) DO UPDATE SET c = 9", hiddenBy("above")},
		{"INSERT INTO above VALUES (2, 1) ON CONFLICT (a) DO UPDATE SET c = 9", hiddenBy("above")},
		{"INSERT INTO above VALUES (21, 1) ON CONFLICT (a) DO UPDATE SET c = 9", hiddenBy("below")},
		{"INSERT INTO above VALUES (20, 1) ON CONFLICT (a) DO UPDATE SET c = 9 WHERE false", hiddenBy("below")},
		{"INSERT INTO above VALUES (20, 1) ON CONFLICT (a) DO NOTHING", "INSERT 0 0"},
		{"INSERT INTO above VALUES (3, 1) ON CONFLICT (a) DO UPDATE SET c = 9", "INSERT 0 1"},
		{"SELECT FROM base WHERE c = 9", "SELECT 1"},
	} {
		o, err := oracle.Execute(ctx, conn, c.sql)
		if err != nil {
			t.Fatal(err)
		}
		got := o.Tag
		if o.SQLState != "" {
			got = o.SQLState + " " + o.Message
		}
		if got != c.want {
			t.Errorf("%s\n got %s\nwant %s", c.sql, got, c.want)
		}
	}
}
