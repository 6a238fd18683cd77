//go:build integration

package indexes

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

// vectorScenarios covers each operator class of vector indexes, and the expressions that quantize vectors.
func vectorScenarios() []scenario {
	const dense = "ARRAY[n(9) - 4, n(3) * random(), n(2) * random(), n(2) * 10 ^ (n(99) / 97 * 4)]"
	all := []scenario{
		{column: "bit(20)", index: "ivfflat (v bit_hamming_ops)", value: "n(1000000)::bit(20)",
			orders: each("<~>", "{}")},
		{column: "sparsevec(99999)", index: "hnsw (v sparsevec_ip_ops)", orders: each("<#>", "{}"),
			value: "format('{%s:%s,%s:1}/99999', 1 + n(50), number(), 9000 + n(50))::sparsevec"},
		{column: "vector(4)", index: "hnsw ((v::halfvec(4)) halfvec_cosine_ops)", value: dense + "::vector",
			orders: []string{"v::halfvec(4) <=> {}"}},
		{column: "bit(20)", index: "hnsw (v bit_jaccard_ops)", value: "n(1000000)::bit(20)", orders: each("<%>", "{}")},
		{column: "vector(4)", index: "hnsw ((binary_quantize(v)::bit(4)) bit_hamming_ops)", value: dense + "::vector",
			orders: []string{"binary_quantize(v)::bit(4) <~> binary_quantize({})"}},
		{column: "vector(4)", index: "ivfflat ((subvector(v, 1, 2)::vector(2)))", value: dense + "::vector",
			orders: []string{"subvector(v, 1, 2)::vector(2) <-> subvector({}, 1, 2)"}},
	}
	for _, t := range []string{"vector", "halfvec", "sparsevec"} {
		for _, m := range vectorMetrics {
			s := scenario{
				column: t + "(4)", index: fmt.Sprintf("hnsw (v %s_%s_ops)", t, m.class), value: dense + "::" + t,
				orders: each(m.operator, "{}"),
			}
			all = append(all, s)
		}
	}
	return all
}

var vectorMetrics = []struct{ class, operator string }{{"l2", "<->"}, {"ip", "<#>"}, {"cosine", "<=>"}, {"l1", "<+>"}}

// TestRandomNearestRows is like TestRandomConditions for searches of a partitioned table by distance. Vector indexes
// must be exact once their settings make them read all entries.
func TestRandomNearestRows(t *testing.T) {
	seed := tier.Seed(t)
	t.Parallel()
	count, all := *rounds, vectorScenarios()
	measured := slices.DeleteFunc(slices.Clone(scenarios), func(s scenario) bool {
		return s.orders == nil || !strings.Contains(s.index, "gist")
	})
	if !tier.IsLong() {
		count, all, measured = 1, all[:3], measured[len(measured)-1:]
	}
	c := connect(t, start(t))
	run(t, c, "%s; SET enable_seqscan = off; SET hnsw.ef_search = 1000; SET ivfflat.probes = 100", generators)
	for i, s := range append(all, measured...) {
		t.Run(s.column+" "+s.index, func(t *testing.T) {
			s.conditions = nil
			random := rand.New(rand.NewPCG(seed, uint64(i)))
			x := &comparison{t: t, c: c, scenario: s, used: map[string]bool{}}
			run(t, c, `ROLLBACK; SELECT setseed(%f); DROP TABLE IF EXISTS plain, indexed;
				CREATE TABLE plain (id int, k int, v %s);
				CREATE TABLE indexed (LIKE plain) PARTITION BY LIST (k);
				CREATE TABLE small PARTITION OF indexed FOR VALUES IN (1);
				CREATE TABLE middle PARTITION OF indexed DEFAULT PARTITION BY RANGE (id);
				CREATE TABLE large (v %[2]s, k int, id int);
				ALTER TABLE middle ATTACH PARTITION large DEFAULT`, random.Float64(), s.column)
			x.insert(100_000, 101_400)
			run(t, c, "CREATE INDEX ON indexed USING %s", s.index)
			for round := range count {
				run(t, c, "BEGIN")
				x.change(random, round)
				x.compare()
				run(t, c, "%s", []string{"COMMIT", "COMMIT", "ROLLBACK"}[random.IntN(3)])
				x.compare()
			}
			sqltest.Script(t, c, "SELECT count(*) FROM cairn.check('indexed') -> (0)")
			plan := sqltest.Explain(t, c, "SELECT id FROM indexed ORDER BY "+x.expand(s.orders[0])+" LIMIT 3")
			if strings.Count(plan, "Order By") != 2 {
				t.Errorf("a partition is not searched through its index:\n%s", plan)
			}
		})
	}
}

// drifts compute the element d of the vector of row i, before and after an index is built.
var drifts = []struct{ name, before, after string }{
	{"a distant, tight cluster", clustered, "1000 + random()"},
	{"other dimensions", "(d <= 16)::int * (" + clustered + ")",
		"random_normal() / CASE WHEN d > 16 THEN 1 ELSE 9 END"},
	{"other clusters", clustered, "5 * cos(i % 7 * d * d) + random()"},
	{"noise", clustered, "3 * random_normal()"},
	{"longer vectors", clustered, "100 * random_normal()"},
	{"shorter vectors", "random_normal()", "random_normal() / 1000"},
	{"placeholders", "1", clustered},
	{"no structure", "random_normal()", "random_normal()"},
}

const clustered = "5 * sin(d * d * (i % 20 + 1)) + random()"

// TestRecallAfterDrift checks the default recall of indexes that are not trained again after their rows have changed.
func TestRecallAfterDrift(t *testing.T) {
	t.Parallel()
	rows, cases, metrics := 6000, drifts, vectorMetrics
	if !tier.IsLong() {
		rows, cases, metrics = 1200, cases[:2], metrics[:2]
	}
	c := connect(t, start(t))
	run(t, c, "CREATE EXTENSION vector; SELECT setseed(0.5); SET enable_seqscan = off")
	vector := func(element string) string {
		return "ARRAY(SELECT " + element + " FROM generate_series(1 + 0 * i, 32) d)::vector(32)"
	}
	for _, drift := range cases {
		run(t, c, `DROP TABLE IF EXISTS items; CREATE TABLE items WITH (autovacuum_enabled = off) AS
			SELECT i, %s AS v FROM generate_series(1, %d) i`, vector(drift.before), rows)
		for _, m := range metrics {
			run(t, c, "CREATE INDEX ON items USING hnsw (v vector_%s_ops)", m.class)
		}
		targets := sqltest.Rows(t, c, "SELECT "+vector(drift.after)+" FROM generate_series(1, 10) i")
		for _, changed := range []int{30, rows / 2} {
			run(t, c, "UPDATE items SET v = %s WHERE i <= %d", vector(drift.after), changed)
			for _, m := range metrics {
				found := countNearest(t, c, m.operator, strings.Split(targets, ";"))
				t.Logf("%s in %d rows, %s: found %d of the 100 nearest rows", drift.name, changed, m.class, found)
				if found < 90 {
					t.Fail()
				}
			}
		}
	}
}

// countNearest returns how many of the ten nearest rows of each target the indexes of items find.
func countNearest(t *testing.T, c *pgx.Conn, operator string, targets []string) (total int) {
	for _, target := range targets {
		var found int
		query := fmt.Sprintf(`SELECT count(*) FROM (SELECT v %s '%s' AS d FROM items ORDER BY 1 LIMIT 10) s
			WHERE d <= (SELECT (v %[1]s '%[2]s') + 0 FROM items ORDER BY 1 LIMIT 1 OFFSET 9)`, operator, target)
		if strings.Count(sqltest.Explain(t, c, query), "Order By") != 1 {
			t.Fatalf("%s does not compare an index with a scan", query)
		}
		if err := c.QueryRow(t.Context(), query).Scan(&found); err != nil {
			t.Fatal(err)
		}
		total += found
	}
	return total
}
