//go:build integration

package oracle_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/cairndb/cairn/test/sql/oracle"
)

// This file generates queries that send each type through each operator, with tables of all sizes. test/sql/queries
// covers the combinations of operators. The queries here read two tables, lhs and rhs, with these columns:
//
//	id  the primary key, 1 to the number of rows
//	k   a value of the type under test, with repetitions and NULLs
//	p   a value of any other type, which is only carried along
//	n   a small integer, with repetitions and NULLs
//	d   an integer that is 0 in one row
//	s   a long text of digits, but a word in one row
//
// Equal values may look different (1.0 and 1.00), and SQL leaves open which of them represents a group. Queries that
// merge equal values therefore return counts and ids, and not k.

type generator struct {
	*rand.Rand
	// key and payload are the types of the columns k and p. largeJoin is set if a join on k alone could have too many
	// rows.
	key, payload oracle.SampleType
	largeJoin    bool
}

func (g *generator) pick(list ...string) string { return list[g.IntN(len(list))] }

// generatedQuery is a statement whose outcome SQL determines, apart from the order of its rows unless ordered is set.
type generatedQuery struct {
	sql     string
	ordered bool
}

// rowCounts lie on both sides of the sizes at which the executor changes its buffers or its method.
var rowCounts = []int{0, 1, 4, 5, 8, 9, 63, 64, 65, 110, 255, 256, 257, 1023, 1024, 1025, 2047, 2049, 5000}

// typedTables draws new tables lhs and rhs. The statements in cairnOnly divide each into three ranges; they run
// between definitions and rows.
func (g *generator) typedTables(key oracle.SampleType) (definitions, cairnOnly, rows []string) {
	all := slices.Concat(oracle.OrderedTypes, oracle.UnorderedTypes)
	g.key, g.payload = key, all[g.IntN(len(all))]
	definitions = []string{"DROP TABLE IF EXISTS lhs, rhs"}
	counts := [2]int{rowCounts[g.IntN(len(rowCounts))], rowCounts[g.IntN(len(rowCounts))]}
	if g.IntN(2) == 0 { // Large tables spill and are read by other nodes.
		counts[g.IntN(2)] = rowCounts[len(rowCounts)-1-g.IntN(3)]
	}
	g.largeJoin = counts[0]*counts[1] > 100_000
	for i, table := range []string{"lhs", "rhs"} {
		count := counts[i]
		definitions = append(definitions, fmt.Sprintf(
			"CREATE TABLE %s (id int PRIMARY KEY, k %s, p %s, n int, d int, s text)", table, key.Name, g.payload.Name))
		for range g.IntN(3) {
			definitions = append(definitions, "CREATE INDEX ON "+table+g.pick(
				" (k)", " (k DESC, id)", " (n, k)", " (k) INCLUDE (p)", " (n)", " ((100 / d)) WHERE d <> 0"))
		}
		cairnOnly = append(cairnOnly,
			fmt.Sprintf("ALTER TABLE %s SPLIT AT VALUES (%d), (%d)", table, count/3+1, count*2/3+2))
		distinct, failing := max(30, count/(1+g.IntN(20))), 1+g.IntN(count+1)
		// A node with little memory has no room for a whole batch of these rows beside the write buffer.
		const rowsPerInsert = 500
		repetition := 5 + max(counts[0], counts[1])/(1+g.IntN(4))
		for first := 1; first <= count; first += rowsPerInsert {
			rows = append(rows, fmt.Sprintf(`INSERT INTO %s SELECT id, k, %s, nullif(id * 7 %% %d, 3), id - %d,
  CASE WHEN id = %[4]d THEN 'none' ELSE lpad(id::text, 300, '0') END
FROM (SELECT id, %s AS k, id %% 40 AS i FROM (SELECT id, id * 11 %% %d AS i FROM generate_series(%d, %d) id) a) b`,
				table, g.payload.ValueOf(), repetition, failing, key.ValueOf(), distinct, first,
				min(first+rowsPerInsert-1, count)))
		}
	}
	return definitions, cairnOnly, rows
}

// typedQuery returns a query over lhs and rhs.
func (g *generator) typedQuery() generatedQuery {
	kinds := []func() generatedQuery{
		g.joinQuery, g.joinQuery, g.subqueryQuery, g.sortQuery, g.groupQuery, g.setQuery, g.windowQuery,
		g.containerQuery, g.guardedQuery, g.countedQuery, g.arithmeticQuery,
	}
	return kinds[g.IntN(len(kinds))]()
}

func unordered(format string, arguments ...any) generatedQuery {
	return generatedQuery{sql: fmt.Sprintf(format, arguments...)}
}

func ordered(format string, arguments ...any) generatedQuery {
	return generatedQuery{sql: fmt.Sprintf(format, arguments...), ordered: true}
}

func (g *generator) side() string { return g.pick("lhs", "rhs") }

func (g *generator) keyValue() string { return g.pick(g.key.EdgeValues()...) }

func (g *generator) someRows() int { return rowCounts[g.IntN(len(rowCounts))] }

func (g *generator) direction() string {
	return g.pick("", " DESC", " NULLS FIRST", " DESC NULLS LAST")
}

// restriction returns a condition on one of the tables.
func (g *generator) restriction(alias string) string {
	return strings.ReplaceAll(g.pick(
		"true", "true", "@.id % 3 > 0", "@.k IS NOT NULL", fmt.Sprint("@.id <= ", g.someRows()),
		"@.k "+g.pick("=", "<", ">=", "<>", "IS DISTINCT FROM")+" "+g.keyValue(),
		fmt.Sprintf("@.k BETWEEN %s AND %s", g.keyValue(), g.keyValue()),
		fmt.Sprintf("@.k %sIN (%s, %s, %s, %s)", g.pick("", "NOT "), g.keyValue(), g.keyValue(), g.keyValue(),
			g.keyValue()),
	), "@.", alias+".")
}

// joinCondition compares a with b, selectively enough for the size of the tables.
func (g *generator) joinCondition() string {
	if g.largeJoin {
		return g.pick("a.n = b.n", "a.n = b.n AND a.k = b.k", "a.id = b.n", "a.n = b.id AND a.k <= b.k")
	}
	return g.pick("a.k = b.k", "a.k = b.k", "a.k = b.k AND a.id <> b.id", "a.n = b.n", "a.id = b.n",
		"a.n = b.n AND a.k IS NOT DISTINCT FROM b.k", "a.n = b.n AND a.k < b.k")
}

func (g *generator) joinQuery() generatedQuery {
	return unordered("SELECT %s FROM (SELECT * FROM lhs WHERE %s) a %s JOIN (SELECT * FROM rhs WHERE %s) b ON %s",
		g.pick("a.id, a.k, a.p, b.id, b.k, b.p", "a.p, b.k, length(a.s || b.s)",
			"count(*), count(a.k), count(b.p), sum(a.id), sum(b.id) FILTER (WHERE b.k > "+g.keyValue()+")"),
		g.restriction("lhs"), g.pick("INNER", "LEFT", "RIGHT", "FULL"), g.restriction("rhs"), g.joinCondition())
}

func (g *generator) subqueryQuery() generatedQuery {
	correlated := "FROM rhs b WHERE " + g.joinCondition()
	switch not := g.pick("", "NOT "); g.IntN(5) {
	case 0:
		return unordered("SELECT id, k, p FROM lhs a WHERE %sEXISTS (SELECT %s)", not, correlated)
	case 1:
		return unordered("SELECT id, p FROM lhs WHERE id < 300 AND k %sIN (SELECT k FROM rhs WHERE %s)", not,
			g.restriction("rhs"))
	case 2:
		return unordered("SELECT id, k %s (SELECT k FROM rhs WHERE %s) FROM lhs WHERE id < 70",
			g.pick("= ANY", "< ANY", ">= ALL", "<> ALL"), g.restriction("rhs"))
	case 3:
		return unordered("SELECT id, (SELECT b.p %s ORDER BY b.k, b.id LIMIT 1) FROM lhs a WHERE id < 70", correlated)
	}
	return unordered("SELECT a.id, a.p, x.* FROM lhs a LEFT JOIN LATERAL (SELECT b.k, b.p %s ORDER BY b.id LIMIT 2) x "+
		"ON true WHERE a.id < 70", correlated)
}

func (g *generator) sortQuery() generatedQuery {
	table := g.side()
	return ordered("SELECT id, k, p, length(s) FROM %s WHERE %s ORDER BY %sk%s, %s%s", table, g.restriction(table),
		g.pick("", "", "n, "), g.direction(), g.pick("id", "s"),
		g.pick("", fmt.Sprint(" LIMIT ", g.someRows()), fmt.Sprintf(" LIMIT %d OFFSET %d", g.someRows(), g.someRows())))
}

func (g *generator) groupQuery() generatedQuery {
	table := g.side()
	from := "FROM " + table + " WHERE " + g.restriction(table)
	switch g.IntN(6) {
	case 3: // A distributed query calls the set-returning function on the nodes that hold the rows.
		return unordered("SELECT e, count(*), count(k) FROM (SELECT k, %s AS e %s) x GROUP BY e",
			g.pick("generate_series(1, n % 3)", "unnest(ARRAY[n % 5, id % 2])"), from)
	case 0:
		return unordered("SELECT count(*) FROM (SELECT DISTINCT k%s %s) x", g.pick("", ", n", ", s"), from)
	case 1:
		return unordered("SELECT DISTINCT ON (k) id, k, p %s ORDER BY k%s, id", from, g.direction())
	case 2:
		return unordered("SELECT n %% 3, count(DISTINCT k), count(k) FILTER (WHERE k < %s), "+
			"md5(string_agg(p::text, ',' ORDER BY k%s, id)) %s GROUP BY 1", g.keyValue(), g.direction(), from)
	}
	return unordered("SELECT min(id), count(*), count(p), sum(n) FILTER (WHERE id > 5) %s GROUP BY %s",
		from, g.pick("k", "k", "k, n", "k, s", "ROLLUP (k, n)"))
}

func (g *generator) setQuery() generatedQuery {
	if g.IntN(4) == 0 {
		return unordered("WITH RECURSIVE c AS MATERIALIZED (SELECT id, k, p FROM lhs), " +
			"r (k, depth) AS (SELECT k, 0 FROM c UNION ALL SELECT k, depth + 1 FROM r WHERE depth < 1) " +
			"SELECT k, p FROM c UNION ALL SELECT k, p FROM rhs UNION ALL SELECT k, NULL FROM r")
	}
	return unordered("SELECT count(*), count(k) FROM (SELECT %[1]s FROM lhs %s %s SELECT %[1]s FROM rhs WHERE %[4]s) x",
		g.pick("k", "k, n", "k, s"), g.pick("UNION", "INTERSECT", "EXCEPT"), g.pick("ALL", "DISTINCT"),
		g.restriction("rhs"))
}

func (g *generator) windowQuery() generatedQuery {
	direction := g.direction()
	return unordered("SELECT id, length(s), %s FROM %s", g.pick(
		"rank() OVER (ORDER BY k"+direction+"), count(*) OVER (PARTITION BY k)",
		"lag(p) OVER (PARTITION BY k ORDER BY id), first_value(k) OVER (PARTITION BY n ORDER BY k"+direction+", id)",
		"count(p) FILTER (WHERE n > 2) OVER (PARTITION BY n % 50 ORDER BY k"+direction+" GROUPS 1 PRECEDING)",
		"nth_value(p, 2) OVER (ORDER BY k, id ROWS BETWEEN 1 PRECEDING AND 2 FOLLOWING EXCLUDE CURRENT ROW)",
	), g.side())
}

// containerQuery puts values into arrays, rows and JSON, and takes them out again.
func (g *generator) containerQuery() generatedQuery {
	table := g.side()
	switch g.IntN(4) {
	case 0:
		if g.key.Name == "tags" { // Cairn has no arrays of domains over arrays, see docs/reference/differences.md.
			break
		}
		return unordered("SELECT unnest(ARRAY(SELECT k FROM %s WHERE id = %d))::text", table, 1+g.IntN(30))
	case 1:
		return unordered("SELECT id, ROW(k, p)::text, coalesce(nullif(k, %s), %s)::text, greatest(k, %s) = k FROM %s",
			g.keyValue(), g.keyValue(), g.keyValue(), table)
	case 2:
		return unordered(
			"SELECT id, %s_populate_recordset(NULL::pair, %[1]s_build_array(%[1]s_build_object('n', n, "+
				"'s', k::text))) "+"FROM %s",
			g.pick("json", "jsonb"), table,
		)
	}
	return unordered("SELECT id, generate_series(1, n %% 3), k, p FROM %s", table)
}

// guardedQuery evaluates an expression that fails for one row, behind something that keeps it from that row.
func (g *generator) guardedQuery() generatedQuery {
	failing, guard := "100 / d", "d <> 0"
	if g.IntN(2) == 0 {
		failing, guard = "s::int", "s <> 'none'"
	}
	table := g.side()
	inOrder := "(SELECT * FROM " + table + " ORDER BY id OFFSET 0) x"
	limit := fmt.Sprintf("(SELECT count(*) FROM %s WHERE d < 0)", table)
	replacer := strings.NewReplacer("@failing", failing, "@guard", guard, "@table", table, "@sorted", inOrder, "@limit",
		limit)
	return unordered("%s", replacer.Replace(g.pick(
		"SELECT sum(@failing) FILTER (WHERE @guard), count(*) FROM @table",
		"SELECT min(id), count(DISTINCT @failing) FILTER (WHERE @guard) FROM @table GROUP BY k",
		"SELECT id, max(@failing) FILTER (WHERE @guard) OVER (PARTITION BY k) FROM @table",
		"SELECT id, CASE WHEN @guard THEN @failing END, coalesce(CASE WHEN NOT @guard THEN 0 END, "+
			"@failing) FROM @table",
		"SELECT id, @guard AND @failing > 3, NOT @guard OR @failing > 3 FROM @table",
		"SELECT count(*) FROM @table WHERE @guard AND @failing > 3",
		"SELECT id, CASE WHEN @guard THEN (SELECT count(*) FROM generate_series(1, 3) g WHERE g < @failing) "+
			"END FROM @table",
		"SELECT id, @failing FROM @sorted LIMIT @limit",
		"SELECT id FROM @sorted WHERE @failing IS NOT NULL LIMIT @limit",
		"SELECT id, y.* FROM @sorted, LATERAL (SELECT @failing OFFSET 0) y LIMIT @limit",
		"SELECT id, @failing FROM @sorted LIMIT @limit + 1",
	)))
}

// countedQuery calls nextval. The runner compares the state of the sequence after each query.
func (g *generator) countedQuery() generatedQuery {
	call := "nextval('calls')"
	for range g.IntN(4) {
		call = strings.ReplaceAll(g.pick(
			"nullif(@, 3)", "coalesce(@, nextval('calls'))", "CASE @ % 3 WHEN 0 THEN 5 WHEN 1 THEN id END",
			"CASE WHEN n > 2 THEN @ ELSE 1 END", "(@ IN (1, 2, 4))::int", "(@ NOT IN (1, id, 3))::int",
			"((@, id) < (4, 2))::int",
			"(@ BETWEEN 2 AND 9)::int", "(@)::amount::bigint", "greatest(@, 2)", "(@ + currval('calls'))",
		), "@", call)
	}
	from := "FROM (SELECT * FROM " + g.side() + " ORDER BY id LIMIT 70) x"
	limit := g.pick("", fmt.Sprint(" LIMIT ", g.IntN(70)), fmt.Sprintf(" LIMIT %d OFFSET %d", g.IntN(9), g.IntN(9)))
	switch g.IntN(6) {
	case 0:
		return ordered("SELECT id %s WHERE %s %% 2 = 0%s", from, call, limit)
	case 1:
		return ordered("SELECT id, %s %s ORDER BY k, id%s", call, from, limit)
	case 2:
		return ordered("SELECT sum(%s) FILTER (WHERE n > 2) %s", call, from)
	case 3:
		return ordered("WITH c AS (SELECT id, %s AS v %s) SELECT *, currval('calls') FROM c WHERE v > 1%s", call,
			from, limit)
	case 4:
		return ordered("DECLARE c CURSOR FOR SELECT id, %s %s; FETCH %d FROM c", call, from, 1+g.IntN(70))
	}
	return ordered("SELECT id, %s, nextval('calls') %s%s", call, from, limit)
}

// samplesQuery hashes, sorts or compares the sample values of a type. It needs no table.
func (g *generator) samplesQuery(t oracle.SampleType) generatedQuery {
	return unordered("WITH v AS MATERIALIZED (SELECT i, %s AS k FROM generate_series(0, 24) i) %s", t.ValueOf(), g.pick(
		"SELECT a.i, b.i FROM v a JOIN v b ON a.k = b.k",
		"SELECT a.i, b.i FROM v a LEFT JOIN v b ON a.k = b.k AND a.i <> b.i",
		"SELECT min(i), count(*) FROM v GROUP BY k",
		"SELECT i, k IN (SELECT k FROM v WHERE i % 2 = 0) FROM v",
		"SELECT i, rank() OVER (ORDER BY k"+g.direction()+") FROM v",
	))
}

// arithmetic lists expressions that can overflow, with the types of their operands in braces.
var arithmetic = []string{
	"{smallint} + {smallint}", "{integer} * {integer}", "{integer} / {integer}", "{bigint} - {bigint}",
	"{bigint} / {integer}", "{bigint} % {bigint}", "- {bigint}", "abs({integer})", "{bigint}::int", "{numeric}::bigint",
	"{double precision}::int", "gcd({bigint}, {bigint})", "{money} / {integer}", "{money} + {money}",
	"{date} + {integer}", "{date} + {time}", "{date} + {timetz}", "{date}::timestamp", "{timestamp} + {interval}",
	"{interval} + {interval}", "{interval} - {interval}", "{interval} * {real}", "{interval} / {integer}",
	"justify_days({interval})", "justify_hours({interval})", "justify_interval({interval})",
	"date_part('epoch', {timestamptz})", "date_part('epoch', {date})", "extract(week FROM {date})",
	"date_trunc('week', {timestamp})", "{timestamp} AT TIME ZONE 'Asia/Tokyo'", "{pg_lsn} - {pg_lsn}",
	"{inet} + {bigint}",
}

func (g *generator) arithmeticQuery() generatedQuery { return g.onEdges(g.pick(arithmetic...)) }

// onEdges evaluates an expression of arithmetic for some edge values.
func (g *generator) onEdges(expression string) generatedQuery {
	sql := "SELECT " + expression
	for _, t := range oracle.OrderedTypes {
		for operand := "{" + t.Name + "}"; strings.Contains(sql, operand); {
			sql = strings.Replace(sql, operand, g.pick(t.EdgeValues()...), 1)
		}
	}
	return generatedQuery{sql: sql + " AS result"}
}
