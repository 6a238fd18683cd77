package oracle_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// generator produces random queries over the tables that its tables method creates: joins of all kinds, correlated
// subqueries, grouping, window functions and set operations. The tables have few distinct values and many NULLs, so
// that most queries return rows.
type generator struct {
	*rand.Rand
	aliases int
	// columns lists the columns of the tables r, s and u. Column a is a key of s.
	columns map[string][]string
	// key and payload are the types of the columns k and p of typedTables. largeJoin is set if a join of those tables
	// on k alone could have too many rows.
	key, payload sampleType
	largeJoin    bool
}

// column is a numeric column that is in scope.
type column struct{ table, name string }

func (g *generator) pick(list ...string) string { return list[g.IntN(len(list))] }

func (g *generator) alias() string {
	g.aliases++
	return fmt.Sprintf("t%d", g.aliases)
}

// tables replaces the previous schema with a random one, including column types, keys, indexes and rows.
func (g *generator) tables() []string {
	out := []string{"DROP TABLE IF EXISTS r, s, u CASCADE"}
	g.columns = map[string][]string{}
	for _, name := range []string{"r", "s", "u"} {
		columns := []string{"a", "b", "c", "d"}[:2+g.IntN(3)]
		g.columns[name] = columns
		some := func(directions ...string) string {
			var list []string
			for _, i := range g.Perm(len(columns))[:1+g.IntN(2)] {
				list = append(list, columns[i]+g.pick(directions...))
			}
			return "(" + strings.Join(list, ", ") + ")"
		}
		kind, key := g.pick("PRIMARY KEY", "UNIQUE", ""), some("")
		if name == "s" {
			kind, key = g.pick("PRIMARY KEY", "UNIQUE"), "(a)"
		}
		var definitions []string
		rows := make([]string, 1+g.IntN(20))
		for _, c := range columns {
			definition, values := c+" "+g.pick("int", "int", "bigint", "smallint", "numeric",
				"numeric(6, 2)"), []string{"NULL::int", "0", "1", "2", "3", "4", "5", "1.5"}
			if g.IntN(5) == 0 || kind == "PRIMARY KEY" && strings.Contains(key, c) {
				definition, values = definition+" NOT NULL", values[1:]
			}
			definitions = append(definitions, definition)
			for i := range rows {
				rows[i] = strings.TrimPrefix(rows[i]+", "+g.pick(values...), ", ")
			}
		}
		if kind != "" {
			definitions = append(definitions, kind+key)
		}
		create := g.createTable(name, strings.Join(definitions, ", "), key)
		out = append(out, create...)
		for range g.IntN(4) {
			out = append(out,
				"CREATE INDEX ON "+name+g.pick(some("", " DESC"), some(""), "((a + 1))")+g.pick("", "",
					" INCLUDE "+some(""), " WHERE b > 1", " WHERE a IS NOT NULL"))
		}
		out = append(out,
			fmt.Sprintf("INSERT INTO %s VALUES (%s) ON CONFLICT DO NOTHING", name, strings.Join(rows, "), (")))
		// A child could repeat the keys of its parent, so only a table without a key gets one.
		if kind == "" && len(create) == 1 && g.IntN(2) == 0 {
			out = append(out, fmt.Sprintf("CREATE TABLE %s_child (extra text) INHERITS (%[1]s)", name),
				fmt.Sprintf("INSERT INTO %s_child VALUES (%s)", name, strings.Join(rows[len(rows)/2:], "), (")))
		}
	}
	return out
}

// createTable returns the statements that create a plain table, or one that is partitioned by columns of key.
func (g *generator) createTable(name, definitions, key string) []string {
	create, first := fmt.Sprintf("CREATE TABLE %s (%s)", name, definitions), key[1:2]
	partitioned := func(method string, bounds ...string) []string {
		out := []string{create + " PARTITION BY " + method}
		for _, i := range g.Perm(len(bounds)) {
			out = append(out, fmt.Sprintf("CREATE TABLE %s_%d PARTITION OF %[1]s %[3]s", name, i, bounds[i]))
		}
		return out
	}
	switch n := g.IntN(12); {
	case n == 0:
		return partitioned("HASH "+key, "FOR VALUES WITH (MODULUS 2, REMAINDER 0)",
			"FOR VALUES WITH (MODULUS 4, REMAINDER 1)", "FOR VALUES WITH (MODULUS 4, REMAINDER 3)")
	case n == 1:
		return partitioned("LIST ("+first+")", "FOR VALUES IN (0, 3)", "FOR VALUES IN (1, NULL)", "DEFAULT")
	case n == 2 && strings.Contains(key, ","):
		return partitioned("RANGE "+key, "FOR VALUES FROM (MINVALUE, MINVALUE) TO (1, 3)",
			"FOR VALUES FROM (1, 3) TO (2, MAXVALUE)", "FOR VALUES FROM (4, MINVALUE) TO (4, 2)", "DEFAULT")
	case n == 2 || n == 3:
		return partitioned("RANGE ("+first+")", "FOR VALUES FROM (MINVALUE) TO (1)", "FOR VALUES FROM (1) TO (3)",
			"FOR VALUES FROM (4) TO (MAXVALUE)", "DEFAULT")
	}
	return []string{create}
}

// table returns a table with an alias and its columns.
func (g *generator) table() (string, []column) {
	name, alias := g.pick("r", "s", "u"), g.alias()
	return name + " " + alias, columnsOf(alias, g.columns[name])
}

func columnsOf(alias string, names []string) []column {
	var out []column
	for _, n := range names {
		out = append(out, column{alias, n})
	}
	return out
}

func (g *generator) column(in []column) string {
	c := in[g.IntN(len(in))]
	return c.table + "." + c.name
}

func (g *generator) expression(in []column, depth int) string {
	k := g.IntN(100)
	if depth <= 0 {
		k = min(k, 59)
	}
	switch {
	case k < 45:
		return g.column(in)
	case k < 60:
		return g.pick("0", "1", "2", "3", "NULL::int", "1.5")
	case k < 75:
		return fmt.Sprintf("(%s %s %s)", g.expression(in, depth-1), g.pick("+", "-", "*"), g.expression(in, depth-1))
	case k < 82:
		return fmt.Sprintf("coalesce(%s, %s)", g.column(in), g.expression(in, depth-1))
	case k < 90:
		return fmt.Sprintf("CASE WHEN %s THEN %s ELSE %s END", g.condition(in, depth-1), g.expression(in, depth-1),
			g.expression(in, depth-1))
	}
	from, own := g.table()
	if k < 92 {
		alias := g.alias()
		return fmt.Sprintf("(SELECT %s.b FROM s %s WHERE %s.a = %s)", alias, alias, alias, g.column(in))
	}
	return fmt.Sprintf("(SELECT %s(%s) FROM %s WHERE %s)", g.pick("max", "min", "count", "sum"), g.column(own), from,
		g.correlated(own, in, depth-1))
}

// correlated returns a condition for a subquery, often an equality between its columns and outer columns.
func (g *generator) correlated(own, in []column, depth int) string {
	all := append(append([]column(nil), own...), in...)
	if g.IntN(2) == 0 {
		return g.condition(all, depth)
	}
	equal := g.column(own) + " = " + g.column(in)
	if g.IntN(2) == 0 {
		return equal
	}
	return equal + " AND " + g.condition(all, depth)
}

func (g *generator) condition(in []column, depth int) string {
	k := g.IntN(100)
	if depth <= 0 {
		k = min(k, 49)
	}
	switch {
	case k < 35:
		return fmt.Sprintf("%s %s %s", g.expression(in, depth-1), g.pick("=", "<", ">", "<>", "<=", ">="),
			g.expression(in, depth-1))
	case k < 42:
		return fmt.Sprintf("%s IS %sNULL", g.column(in), g.pick("", "NOT "))
	case k < 50:
		return fmt.Sprintf("%s %sIN (%s, %s, 7)", g.column(in), g.pick("", "NOT "), g.pick("0", "1", "NULL"),
			g.pick("2", "3"))
	case k < 60:
		return fmt.Sprintf("(%s %s %s)", g.condition(in, depth-1), g.pick("AND", "OR"), g.condition(in, depth-1))
	case k < 64:
		return fmt.Sprintf("NOT (%s)", g.condition(in, depth-1))
	case k < 68:
		return fmt.Sprintf("(%s = %s) IS %s", g.column(in), g.column(in), g.pick("NOT TRUE", "NOT FALSE", "UNKNOWN"))
	case k < 71:
		return fmt.Sprintf("%s BETWEEN %s AND %s", g.expression(in, depth-1), g.expression(in, 0), g.expression(in, 0))
	case k < 74:
		return fmt.Sprintf("%s IS %sDISTINCT FROM %s", g.column(in), g.pick("", "NOT "), g.expression(in, 0))
	}
	from, own := g.table()
	inner := g.correlated(own, in, depth-1)
	switch {
	case k < 83:
		return fmt.Sprintf("%sEXISTS (SELECT 1 FROM %s WHERE %s)", g.pick("", "NOT "), from, inner)
	case k < 93:
		return fmt.Sprintf("%s %sIN (SELECT %s FROM %s WHERE %s)", g.column(in), g.pick("", "NOT "),
			g.column(own), from, inner)
	}
	return fmt.Sprintf("%s %s %s (SELECT %s FROM %s WHERE %s)", g.column(in), g.pick("=", "<", ">"),
		g.pick("ANY", "ALL"), g.column(own), from, inner)
}

func (g *generator) from(depth int) (string, []column) {
	if depth <= 0 || g.IntN(100) < 35 {
		from, own := g.table()
		if g.IntN(100) < 80 {
			return from, own
		}
		alias, key := g.alias(), g.column(own)
		return fmt.Sprintf("(SELECT %s AS a, count(*) AS b, sum(%s) AS c FROM %s GROUP BY %s) %s", key, g.column(own),
			from, key, alias), columnsOf(alias, []string{"a", "b", "c"})
	}
	if g.IntN(8) == 0 {
		from, in := g.from(depth - 1)
		alias := g.alias()
		return fmt.Sprintf("(SELECT %s AS a, %s AS b, %s AS c FROM %s WHERE %s) %s", g.column(in), g.expression(in, 1),
			g.expression(in, 1), from, g.condition(in, 1), alias), columnsOf(alias, []string{"a", "b", "c"})
	}
	left, l := g.from(depth - 1)
	if g.IntN(8) == 0 {
		right, r := g.lateral(l)
		return fmt.Sprintf("(%s %s JOIN LATERAL %s ON true)", left, g.pick("INNER", "LEFT"), right),
			append(append([]column(nil), l...), r...)
	}
	right, r := g.from(depth - 1)
	all := append(append([]column(nil), l...), r...)
	equal := g.column(l) + " = " + g.column(r)
	switch kind := g.pick("JOIN", "LEFT JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN", "CROSS JOIN"); kind {
	case "CROSS JOIN":
		return fmt.Sprintf("(%s CROSS JOIN %s)", left, right), all
	case "FULL JOIN": // PostgreSQL supports only equality conditions here
		return fmt.Sprintf("(%s FULL JOIN %s ON %s)", left, right, equal), all
	default:
		if g.IntN(2) == 0 {
			equal += " AND " + g.condition(all, 1)
		}
		return fmt.Sprintf("(%s %s %s ON %s)", left, kind, right, equal), all
	}
}

// lateral returns a subquery that depends on the columns of another relation.
func (g *generator) lateral(in []column) (string, []column) {
	from, own := g.table()
	alias, where := g.alias(), g.correlated(own, in, 1)
	columns := columnsOf(alias, []string{"a", "b"})
	switch g.IntN(4) {
	case 0:
		return fmt.Sprintf("(SELECT count(*) AS a, max(%s) AS b FROM %s WHERE %s) %s", g.column(own), from, where,
			alias), columns
	case 1:
		key := g.column(own)
		return fmt.Sprintf("(SELECT %s AS a, count(*) AS b FROM %s WHERE %s GROUP BY %s) %s", key, from, where, key,
			alias), columns
	case 2:
		return fmt.Sprintf("(SELECT DISTINCT %s AS a, %s AS b FROM %s WHERE %s) %s", g.column(own), g.column(own), from,
			where, alias), columns
	}
	return fmt.Sprintf("(SELECT %s AS a, %s AS b FROM %s WHERE %s) %s", g.column(own), g.column(own), from, where,
		alias), columns
}

// list returns a list of tables in FROM, and conditions that connect them.
func (g *generator) list() (string, []column, string) {
	from, in := g.table()
	var where []string
	for range 2 + g.IntN(3) {
		next, own := g.table()
		where = append(where, g.column(in)+" = "+g.column(own))
		from, in = from+", "+next, append(in, own...)
	}
	where = append(where, g.condition(in, 2))
	return from, in, " WHERE " + strings.Join(where, " AND ")
}

// query returns a query whose set of result rows is deterministic.
func (g *generator) query() string {
	from, in := g.from(g.IntN(3))
	where := ""
	if g.IntN(100) < 70 {
		where = " WHERE " + g.condition(in, 2)
	}
	if g.IntN(6) == 0 {
		from, in, where = g.list()
	}
	switch k := g.IntN(100); {
	case k < 30:
		keys := []string{g.column(in), g.column(in)}[:g.IntN(3)]
		selected := append(append([]string(nil), keys...),
			fmt.Sprintf("%s(%s)", g.pick("count", "sum", "min", "max"), g.expression(in, 1)),
			fmt.Sprintf("count(DISTINCT %s) FILTER (WHERE %s)", g.column(in), g.condition(in, 1)))
		groups := ""
		if len(keys) > 0 {
			groups = fmt.Sprintf(" GROUP BY %s(%s)", g.pick("", "", "ROLLUP ", "CUBE "), strings.Join(keys, ", "))
		}
		having := ""
		if g.IntN(3) == 0 {
			having = " HAVING count(*) " + g.pick("> 1", "< 4")
		}
		return "SELECT " + strings.Join(selected, ", ") + " FROM " + from + where + groups + having
	case k < 40:
		return fmt.Sprintf("SELECT DISTINCT %s, %s FROM %s%s", g.column(in), g.column(in), from, where)
	case k < 50:
		return fmt.Sprintf("SELECT %s, %s(%s) OVER (PARTITION BY %s ORDER BY %s) FROM %s%s", g.column(in),
			g.pick("sum", "count", "max"), g.column(in), g.column(in), g.column(in), from, where)
	case k < 60:
		other, own := g.from(1)
		return fmt.Sprintf("SELECT %s, %s FROM %s%s %s SELECT %s, %s FROM %s", g.column(in), g.column(in), from, where,
			g.pick("UNION", "UNION ALL", "INTERSECT", "EXCEPT", "EXCEPT ALL"), g.column(own), g.column(own), other)
	case k < 75:
		return fmt.Sprintf("SELECT %s, %s FROM %s%s ORDER BY %s LIMIT %d", g.column(in), g.column(in), from, where,
			g.pick("1, 2", "2 DESC NULLS LAST, 1"), 1+g.IntN(9))
	}
	return fmt.Sprintf("SELECT %s, %s FROM %s%s", g.expression(in, 2), g.expression(in, 2), from, where)
}
