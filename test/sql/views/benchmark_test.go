//go:build integration

package views

import (
	"flag"
	"math/rand/v2"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
)

var tableRows = flag.Int("rows", 1_000_000, "number of rows in the table of the benchmarks")

// BenchmarkRead compares reading one group of a view with reading one row of its table by the primary key, and with
// running the view's query for that group through an index.
func BenchmarkRead(b *testing.B) {
	const groups = 1000
	c := cluster.StartSingle(b, b.TempDir()).Connect(b)
	run(b, c, "CREATE TABLE t (k int PRIMARY KEY, g int, v int); CREATE INDEX ON t (g) INCLUDE (v)")
	rows := pgx.CopyFromSlice(*tableRows, func(k int) ([]any, error) { return []any{k, k % groups, k}, nil })
	if _, err := c.CopyFrom(b.Context(), pgx.Identifier{"t"}, []string{"k", "g", "v"}, rows); err != nil {
		b.Fatal(err)
	}
	create(b, c, "sums", "SELECT g, count(*), sum(v), avg(v) FROM t GROUP BY g")
	create(b, c, "total", "SELECT count(*), sum(v) FROM t")
	create(b, c, "extremes", "SELECT g, min(v), max(v) FROM t GROUP BY g")
	run(b, c, "ANALYZE")
	for _, q := range [][2]string{
		{"point read", "SELECT * FROM t WHERE k = $1"},
		{"count, sum and avg of a group", "SELECT * FROM sums WHERE g = $1"},
		{"count and sum of all rows", "SELECT * FROM total WHERE $1::int >= 0"},
		{"min and max of a group", "SELECT * FROM extremes WHERE g = $1"},
		{"query without the view", "SELECT g, count(*), sum(v), avg(v) FROM t WHERE g = $1 GROUP BY g"},
	} {
		b.Run(q[0], func(b *testing.B) {
			for b.Loop() {
				if tag, err := c.Exec(b.Context(), q[1], rand.IntN(groups)); err != nil || tag.RowsAffected() != 1 {
					b.Fatal(tag, err)
				}
			}
		})
	}
}

// BenchmarkInsert measures what one view adds to the insertion of a row, on a store in memory.
func BenchmarkInsert(b *testing.B) {
	for _, v := range [][2]string{
		{"no view", ""},
		{"filter", "SELECT k, v FROM t WHERE v >= 0"},
		{"count and sum", "SELECT g, count(*), sum(v) FROM t GROUP BY g"},
		{"min and max", "SELECT g, min(v), max(v) FROM t GROUP BY g"},
		{"join and sum", "SELECT name, sum(v) FROM t JOIN names USING (g) GROUP BY name"},
	} {
		b.Run(v[0], func(b *testing.B) {
			c := start(b).Connect(b, "")
			run(b, c, `CREATE TABLE t (k int PRIMARY KEY, g int, v int);
				CREATE TABLE names (g int PRIMARY KEY, name text);
				INSERT INTO names SELECT g, g FROM generate_series(0, 99) g`)
			if v[1] != "" {
				create(b, c, "v", v[1])
			}
			for k := 0; b.Loop(); k++ {
				if _, err := c.Exec(b.Context(), "INSERT INTO t VALUES ($1, $1 % 100, $1)", k); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
