//go:build integration

package oracle_test

import (
	"context"
	"errors"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/harness/wait"
)

// TestTimeoutInComputation checks that statement_timeout interrupts computations that would take minutes.
func TestTimeoutInComputation(t *testing.T) {
	url := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store")).URL()
	conn, err := pgconn.Connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(context.Background())
	for _, query := range []string{
		`SELECT count(*) FROM generate_series(1, 1000) g WHERE length(md5(repeat('x', 20000000 + g))) = 1`,
		`SELECT count(*) FROM generate_series(1, 1000000) g
		 GROUP BY CUBE (g, g + 1, g + 2, g + 3, g + 4, g + 5, g + 6, g + 7, g + 8, g + 9, g + 10, g + 11)`,
		`SELECT jsonb_agg(g) @? '$[*] ? (exists($[*] ? (exists($[*] ? (@ < 0)))))' FROM generate_series(1, 2000) g`,
		`SELECT jsonb_agg(g) @@ '$[*] == -$[*]' FROM generate_series(1, 30000) g`,
		`SELECT repeat('a', 240000) LIKE '%' || repeat('a', 120000) || 'b'`, // small enough to be folded
		`SELECT repeat('a', 600000 + g) LIKE '%_' || repeat('a', 300000) || 'b' FROM generate_series(1, 2) g`,
		`SELECT repeat('ab', 5000000) ~ '(.*a){200}c'`,
		`SELECT regexp_replace(repeat('ab', 5000000), '(.*a){200}c', '')`,
	} {
		// Without the interruption, ten runs of even the shortest computation would count as a hang.
		ctx := wait.Context(t)
		for range 10 {
			_, err := conn.Exec(ctx, "SET statement_timeout = '100ms'; "+query).ReadAll()
			if e, ok := errors.AsType[*pgconn.PgError](err); !ok || e.Code != "57014" {
				t.Fatalf("%s: got %v, want error 57014", query, err)
			}
		}
	}
}
