//go:build integration

package views

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

// The random graphs have two vertex tables, with a simple and a composite key. Their edge tables reference a key, a key
// of another type and a column that is not the key. They have loops, parallel edges, dangling edges and NULLs. Every
// vertex has a unique property id, by which the views vertices and edges describe the same graph for the oracles.
const randomGraph = `
	DROP SCHEMA public CASCADE; CREATE SCHEMA public;
	CREATE TABLE p (id int PRIMARY KEY, w int);
	CREATE TABLE q (x text, y int, id int UNIQUE, w int, PRIMARY KEY (x, y));
	CREATE TABLE pp (n int PRIMARY KEY, s int, d int, w int);
	CREATE TABLE pq (n int PRIMARY KEY, s int8, x text, y int, w int);
	CREATE TABLE qp (n int PRIMARY KEY, s int, d int2);
	CREATE PROPERTY GRAPH g
		VERTEX TABLES (p LABEL p LABEL v, q LABEL q LABEL v PROPERTIES (id, w))
		EDGE TABLES (
			pp SOURCE KEY (s) REFERENCES p DESTINATION KEY (d) REFERENCES p LABEL pp PROPERTIES (n, w),
			pq SOURCE KEY (s) REFERENCES p DESTINATION KEY (x, y) REFERENCES q LABEL pq PROPERTIES (n, w),
			qp SOURCE KEY (s) REFERENCES q (id) DESTINATION KEY (d) REFERENCES p LABEL qp PROPERTIES (n));
	CREATE VIEW vertices AS SELECT 'p' AS label, id, w FROM p UNION ALL SELECT 'q', id, w FROM q;
	CREATE VIEW edges AS
		SELECT 'pp' AS label, n, a.id AS s, b.id AS d, pp.w FROM pp JOIN p a ON a.id = s JOIN p b ON b.id = d UNION ALL
		SELECT 'pq', n, p.id, q.id, pq.w FROM pq JOIN p ON p.id = s JOIN q USING (x, y) UNION ALL
		SELECT 'qp', n, q.id, p.id, NULL FROM qp JOIN q ON q.id = s JOIN p ON p.id = d;
	CREATE FUNCTION below(n int) RETURNS int RETURN floor(random() * n);
	INSERT INTO p SELECT g, nullif(below(4), 3) FROM generate_series(0, 11) g WHERE below(8) > 0;
	INSERT INTO q SELECT g / 2, g % 2, 12 + g, below(3) FROM generate_series(0, 5) g WHERE below(8) > 0;
	INSERT INTO pp SELECT g, nullif(below(13), 12), below(12), below(3) FROM generate_series(1, 10 + below(15)) g;
	INSERT INTO pq SELECT 100 + g, below(12), below(3), nullif(below(3), 2), below(3) FROM generate_series(1, 9) g;
	INSERT INTO qp SELECT 200 + g, 12 + below(6), below(12) FROM generate_series(1, 6) g`

// patternGenerator generates element patterns, each with an equivalent in SQL.
type patternGenerator struct{ *rand.Rand }

func (g patternGenerator) choose(pairs ...[2]string) (pattern, sql string) {
	pair := pairs[g.IntN(len(pairs))]
	return pair[0], pair[1]
}

// vertex returns a vertex pattern, and the same condition on the row of vertices with the variable's name.
func (g patternGenerator) vertex(name string, oneVertex bool) (pattern, condition string) {
	labels, onLabel := g.choose([2]string{"", "true"}, [2]string{"IS v", "true"}, [2]string{"IS p", "@.label = 'p'"},
		[2]string{"IS v & !p", "@.label = 'q'"}, [2]string{"IS p | q", "true"})
	where := []string{"true", "true", "@.w < 2", "@.id IN (SELECT s FROM pp WHERE w = 0)", "@.w IS NULL"}[g.IntN(5)]
	if oneVertex {
		where = fmt.Sprint("@.id = ", g.IntN(18))
	}
	named := strings.NewReplacer("@", name)
	return named.Replace("(@ " + labels + " WHERE " + where + ")"), named.Replace(onLabel + " AND " + where)
}

// edge returns an edge pattern, and a query for the steps (s, d, n) that it allows.
func (g patternGenerator) edge(name string) (pattern, steps string) {
	labels, onLabel := g.choose([2]string{"", "true"}, [2]string{"IS %", "true"}, [2]string{"IS pp", "label = 'pp'"},
		[2]string{"IS !pp", "label <> 'pp'"}, [2]string{"IS pp | qp", "label <> 'pq'"})
	where := []string{"true", "true", "@.w IS DISTINCT FROM 1", "EXISTS (SELECT FROM p WHERE id = @.n % 13)"}[g.IntN(4)]
	allowed := " FROM edges @ WHERE " + onLabel + " AND " + where
	forward, backward := "SELECT s, d, n"+allowed, "SELECT d, s, n"+allowed
	pattern, steps = g.choose([2]string{"-[#]->", forward}, [2]string{"<-[#]-", backward},
		[2]string{"-[#]-", forward + " UNION " + backward})
	named := strings.NewReplacer("@", name)
	return named.Replace(strings.Replace(pattern, "#", "@ "+labels+" WHERE "+where, 1)), named.Replace(steps)
}

// joins returns a query with a pattern of fixed length, which may be a cycle, and the equivalent join.
func (g patternGenerator) joins() (query, oracle string) {
	pattern, where := g.vertex("v0", g.IntN(2) == 0)
	from, columns, last := "vertices v0", "v0.id, v0.w", "v0"
	for i, length := 1, g.IntN(4); i <= length; i++ {
		e, v := fmt.Sprint("e", i), fmt.Sprint("v", i)
		if i == length && g.IntN(3) == 0 {
			v = "v0"
		} else {
			from += ", vertices " + v
		}
		edge, steps := g.edge(e)
		vertex, condition := g.vertex(v, false)
		pattern, from = pattern+edge+vertex, fmt.Sprintf("%s, (%s) %s (s, d, n)", from, steps, e)
		where += fmt.Sprintf(" AND %[1]s.s = %[2]s.id AND %[1]s.d = %[3]s.id AND %[4]s", e, last, v, condition)
		columns, last = fmt.Sprintf("%s, %s.n AS n%d, %s.id AS id%[3]d", columns, e, i, v), v
	}
	return fmt.Sprintf("SELECT * FROM GRAPH_TABLE (g MATCH %s COLUMNS (%s))", pattern, columns),
		fmt.Sprintf("SELECT %s FROM %s WHERE %s", columns, from, where)
}

// walks returns a query with a bounded quantifier, and the equivalent recursive CTE.
func (g patternGenerator) walks() (query, oracle string) {
	a, onA := g.vertex("a", g.IntN(2) == 0)
	b, onB := g.vertex("b", false)
	edge, steps := g.edge("e")
	low := g.IntN(3)
	high := max(1, low+g.IntN(2))
	return fmt.Sprintf(`SELECT * FROM GRAPH_TABLE (g MATCH p = %s%s{%d,%d}%s
			COLUMNS (a.id, b.id AS last, path_length(p), coalesce(array_agg(e.n), '{}') AS edges))`, a, edge, low,
			high, b),
		fmt.Sprintf(`WITH RECURSIVE steps (s, d, n) AS (%s), walks (first, last, length, edges) AS (
				SELECT id, id, 0, '{}'::int[] FROM vertices a WHERE %s UNION ALL
				SELECT first, d, length + 1, edges || n FROM walks JOIN steps ON s = last WHERE length < %d)
			SELECT walks.* FROM walks JOIN vertices b ON id = last WHERE length >= %d AND %s`, steps, onA, high, low,
			onB)
}

// shortest returns a query with ANY SHORTEST, and the equivalent recursive CTE. Their last column says that the edges
// of the path really lead from its first vertex to its last.
func (g patternGenerator) shortest() (query, oracle string) {
	a, onA := g.vertex("a", g.IntN(3) > 0)
	b, onB := g.vertex("b", g.IntN(3) > 0)
	if g.IntN(10) == 0 {
		b, onB = "(a)", "id = first"
	}
	edge, steps := g.edge("e")
	low := g.IntN(4)
	high, bounds := low+18, fmt.Sprintf("{%d,}", low) // There are at most 18 vertices.
	if g.IntN(2) == 0 {
		high = max(1, low+g.IntN(4))
		bounds = fmt.Sprintf("{%d,%d}", low, high)
	}
	return fmt.Sprintf(`SELECT first, last, length, (
				WITH RECURSIVE steps (s, d, n) AS (%s), replay (at, i) AS (
					SELECT first, 0 UNION SELECT d, i + 1 FROM replay JOIN steps ON s = at AND n = edges[i + 1])
				SELECT count(*) = 1 FROM replay WHERE at = last AND i = length AND i = coalesce(cardinality(edges), 0))
			FROM GRAPH_TABLE (g MATCH p = ANY SHORTEST %s%s%s%s
				COLUMNS (a.id AS first, %c.id AS last, path_length(p) AS length, array_agg(e.n) AS edges))`,
			steps, a, edge, bounds, b, b[1]),
		fmt.Sprintf(`WITH RECURSIVE steps (s, d, n) AS (%s), walks (first, last, length) AS (
				SELECT id, id, 0 FROM vertices a WHERE %s UNION
				SELECT first, d, length + 1 FROM walks JOIN steps ON s = last WHERE length < %d)
			SELECT first, last, min(length), true FROM walks JOIN vertices b ON id = last WHERE length >= %d AND %s
			GROUP BY 1, 2`, steps, onA, high, low, onB)
}

// TestRandomGraphs compares random patterns with equivalent queries. Every third pattern is read through a view, which
// checks that it survives being printed and parsed.
func TestRandomGraphs(t *testing.T) {
	seed := tier.Seed(t)
	c := start(t).Connect(t, "")
	matched, bidirectional := 0, 0
	for round := range uint64(*rounds) {
		g := patternGenerator{rand.New(rand.NewPCG(seed, round))}
		run(t, c, "SELECT setseed(%f); %s", g.Float64(), randomGraph)
		if round%4 > 0 {
			run(t, c, `CREATE INDEX ON pp (s); CREATE INDEX ON pp (d); CREATE INDEX ON pq (s); CREATE INDEX ON pq (x,
y);
				CREATE INDEX ON qp (s); CREATE INDEX ON qp (d)`)
		}
		if round%2 > 0 {
			run(t, c, "ANALYZE")
		}
		for i := range 40 {
			query, oracle := []func() (string, string){g.joins, g.walks, g.shortest, g.shortest}[i%4]()
			if strings.Contains(sqltest.Rows(t, c, "EXPLAIN "+query), "Bidirectional Search") {
				bidirectional++
			}
			relation := "(" + query + ")"
			if i%3 == 0 {
				relation = fmt.Sprint("view_", i)
				run(t, c, "CREATE VIEW %s AS %s", relation, query)
			}
			if !compare(t, c, relation, oracle) {
				t.Fatalf("seed %d, round %d: %s", seed, round, query)
			}
			if sqltest.Rows(t, c, "SELECT FROM "+relation+" r LIMIT 2") != "" {
				matched++
			}
		}
	}
	if matched < *rounds*5 || (bidirectional == 0 && *rounds > 1) {
		t.Errorf("only %d patterns had several matches, and %d searches were bidirectional", matched, bidirectional)
	}
}
