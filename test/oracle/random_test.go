package oracle_test

import (
	"flag"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/cluster"
	"github.com/cairndb/cairn/test/oracle"
)

var (
	randomSeed    = flag.Uint64("seed", 1, "of TestRandomQueries")
	randomQueries = flag.Int("queries", 400, "how many TestRandomQueries runs")
)

// TestRandomQueries runs random queries over random schemas on both servers: they must have the same
// rows, or fail both.
func TestRandomQueries(t *testing.T) {
	node := cluster.StartSingle(t, filepath.Join(t.TempDir(), "store"))
	both := onBoth(t, [2]string{oracle.StartPostgres(t), node.URL()}, "random")
	run := func(sql string) [2]oracle.Outcome {
		out := both(sql)
		for i := range out {
			for _, row := range out[i].Rows {
				for j, v := range row {
					// Which of the equal numerics 2 and 2.0 stands for both is open.
					if strings.Contains(v, ".") {
						row[j] = strings.TrimSuffix(strings.TrimRight(v, "0"), ".")
					}
				}
			}
		}
		return out
	}
	g := &generator{Rand: rand.New(rand.NewPCG(*randomSeed, 0))}
	const queriesASchema = 50
	failed, schema := 0, ""
	for n := range *randomQueries {
		if n%queriesASchema == 0 {
			schema = strings.Join(g.tables(), ";\n")
			for _, sql := range []string{schema, "ANALYZE r, s, u", "SET statement_timeout = '20s'"} {
				if out := run(sql); out[0].SQLState != "" || out[1].SQLState != "" {
					t.Fatalf("%s: %+v", sql, out)
				}
			}
		}
		sql := g.query()
		out := run(sql)
		for i := range out {
			out[i].Message, out[i].Detail = "", "" // two errors of a query may come in another order
			if out[i].SQLState != "" {
				failed++
			}
		}
		if d := oracle.Difference(out[0], out[1], false); d != "" {
			t.Errorf("%s;\n%s\nPostgreSQL against Cairn: %s", schema, sql, d)
		}
	}
	if failed > *randomQueries/5 {
		t.Errorf("%d of %d queries fail: the generator writes nonsense", failed, 2**randomQueries)
	}
}
