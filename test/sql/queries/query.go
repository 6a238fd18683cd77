//go:build integration

package queries

import (
	"fmt"
	"slices"
	"strings"
)

// relation is anything that FROM can name. The sql of each column is its bare name.
type relation struct {
	name    string
	columns []column
}

// resultColumns returns the columns of a query, which are always called c1, c2 and so on.
func resultColumns(classes []class) (columns []column) {
	for i, c := range classes {
		columns = append(columns, column{fmt.Sprint("c", i+1), c})
	}
	return columns
}

func qualified(alias string, columns []column) (list []column) {
	for _, c := range columns {
		list = append(list, column{alias + "." + c.sql, c.class})
	}
	return list
}

func namesOf(columns []column) (names []string) {
	for _, c := range columns {
		names = append(names, c.sql)
	}
	return names
}

func markQuery(classes []class, sql marked) marked { return mark(fmt.Sprint("Q", classes), sql) }

// source is the contents of a FROM clause.
type source struct {
	sql     marked
	columns []column
	// lockable are the aliases of the tables that FOR UPDATE can name.
	lockable []string
}

// from returns a FROM clause. The columns s.own are those of the items to its left, for LATERAL.
func (g *generator) from(s scope, depth int) source {
	left := g.fromItem(s, depth)
	for n := 0; n < 3 && g.budget > 0 && g.percent(40); n++ {
		left = g.join(s, left, depth)
	}
	return left
}

func (g *generator) join(s scope, left source, depth int) source {
	kind := g.pick("JOIN", "JOIN", "JOIN", "LEFT JOIN", "LEFT JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN",
		"CROSS JOIN")
	lateral := s
	if kind != "RIGHT JOIN" && kind != "FULL JOIN" {
		lateral.own = slices.Concat(s.own, left.columns)
	}
	right := g.fromItem(lateral, depth)
	if g.budget > 0 && g.percent(15) {
		right = g.join(lateral, right, depth)
	}
	out := source{columns: slices.Concat(left.columns, right.columns)}
	if kind != "RIGHT JOIN" && kind != "FULL JOIN" {
		out.lockable = left.lockable
	}
	if kind != "LEFT JOIN" && kind != "FULL JOIN" {
		out.lockable = slices.Concat(out.lockable, right.lockable)
	}
	inside, on := scope{own: out.columns, outer: s.outer, ctes: s.ctes}, ""
	switch equal := g.equality(left.columns, right.columns); {
	case kind == "CROSS JOIN":
	case kind == "FULL JOIN": // PostgreSQL requires an equality.
		on = " ON " + equal
	case g.percent(20):
		on = " ON " + g.expression(inside, truth, depth)
	case g.percent(12): // The optimizer takes the second equality out of the OR.
		shared, split := plain(g.equality(left.columns, right.columns)), plain(g.equality(left.columns, right.columns))
		on = fmt.Sprintf(" ON %s AND (%s AND %s OR %[2]s AND (%[3]s) IS NOT TRUE)", equal, shared, split)
	default:
		on = " ON " + equal +
			g.sometimes(20, func() marked { return " AND " + g.equality(left.columns, right.columns) }) +
			g.sometimes(30, func() marked { return " AND " + g.expression(inside, truth, depth) })
	}
	out.sql = mark(fromItem, "("+left.sql+" "+kind+" "+right.sql+on+")")
	return out
}

// equality equates a column from each of two lists.
func (g *generator) equality(left, right []column) marked {
	for _, c := range []class{choose(g, number, number, number, sample, text), number, sample, text} {
		l, hasLeft := g.columnOf(left, c)
		r, hasRight := g.columnOf(right, c)
		if hasLeft && hasRight {
			return mark(string(truth), "("+l+" = "+r+")")
		}
	}
	return "true"
}

// fromItem returns a relation, a subquery or a function. Only the last two can use the columns s.own.
func (g *generator) fromItem(s scope, depth int) source {
	g.budget--
	alias := g.name("t")
	item := func(sql marked, columns []column) source {
		return source{sql: mark(fromItem, sql), columns: qualified(alias, columns)}
	}
	switch n := g.IntN(100); {
	case len(s.ctes) > 0 && g.percent(55):
		r := s.ctes[max(g.IntN(len(s.ctes)), g.IntN(len(s.ctes)))]
		return item(r.name+" "+alias, r.columns)
	case n < 22 && depth > 0 && g.budget > 0:
		classes, prefix := append([]class{number}, g.classes(g.IntN(3))...), "LATERAL "
		if len(s.own) == 0 || g.percent(40) {
			s.own, prefix = nil, ""
		}
		return item(prefix+"("+g.query(s.nested(), classes, depth-1)+") "+alias, resultColumns(classes))
	case n < 32:
		sql, classes := g.setFunction(s.nested(), depth-1)
		columns := resultColumns(classes)
		return item(fmt.Sprintf("%s %s(%s)", sql, alias, strings.Join(namesOf(columns), ", ")), columns)
	case n < 42 && len(g.views) > 0 && g.budget > 0:
		g.budget--
		r := choose(g, g.views...)
		return item(r.name+" "+alias, r.columns)
	case n == 42:
		return item(fmt.Sprintf("(SELECT attnum c1, attname::text c2 FROM pg_attribute "+
			"WHERE attrelid = '%s'::regclass AND attnum > 0 AND NOT attisdropped) %s", choose(g, g.tables...).name,
			alias),
			resultColumns([]class{number, text}))
	}
	t := choose(g, g.tables...)
	out := item(g.sometimes(5, func() marked { return "ONLY " })+t.name+" "+alias, tableColumns)
	out.lockable = []string{alias}
	return out
}

// setFunction returns a call of a set-returning function for FROM, and the classes of its columns.
func (g *generator) setFunction(s scope, depth int) (marked, []class) {
	sets := slices.DeleteFunc(slices.Clone(g.functions), func(f function) bool { return !f.set })
	if len(sets) > 0 && g.percent(50) {
		f := choose(g, sets...)
		return g.callOf(f, s, depth), f.result
	}
	if g.percent(50) {
		return g.fill(s, depth, g.pick(seriesTemplates...)), []class{number}
	}
	return g.fill(s, depth, g.pick(
		"unnest(@A) WITH ORDINALITY", "unnest(@A, @A)", "ROWS FROM (generate_series(1, @N::int % 4), abs(@N))",
	)), []class{number, number}
}

var seriesTemplates = []string{"generate_series(0, @N::int % 4)", "generate_series(1, 3)", "unnest(@A)"}

// where returns a WHERE clause or nothing. In a subquery it is often correlated by an equality.
func (g *generator) where(s scope, depth int) marked {
	switch {
	case len(s.outer) > 0 && g.percent(55):
		return mark(optional, " WHERE "+g.equality(s.own, s.outer)+
			g.sometimes(30, func() marked { return " AND " + g.expression(s, truth, depth) }))
	case g.percent(55):
		return mark(optional, " WHERE "+g.expression(s, truth, depth+1))
	}
	return ""
}

// selectList returns the items that f makes for some classes, under the names of resultColumns.
func selectList(classes []class, f func(class) marked) marked {
	var items []marked
	for _, c := range resultColumns(classes) {
		items = append(items, f(c.class)+" AS "+c.sql)
	}
	return strings.Join(items, ", ")
}

// query returns a query whose columns have some classes.
func (g *generator) query(s scope, classes []class, depth int) marked {
	with, s := g.with(s, depth)
	var body marked
	switch n := g.IntN(100); {
	case n < 12 && g.budget > 1:
		body = fmt.Sprintf("(%s) %s (%s)", g.query(s, classes, depth-1),
			g.pick("UNION", "UNION ALL", "UNION ALL", "INTERSECT", "INTERSECT ALL", "EXCEPT", "EXCEPT ALL"),
			g.query(s, classes, depth-1))
	case n < 16:
		body = g.values(s, classes, depth)
	case n < 34:
		body = g.grouped(s, classes, depth)
	case n < 46 && slices.Equal(classes, []class{number}):
		return markQuery(classes, with+g.idiom(s))
	case n < 39:
		rows, _ := g.rows(s, classes, depth)
		first := "c1" + g.direction() + ", "
		return markQuery(classes, with+"SELECT DISTINCT ON (c1)"+rows+" ORDER BY "+first+g.orderOf(classes))
	default:
		rows, _ := g.rows(s, classes, depth)
		body = "SELECT" + g.sometimes(12, func() marked { return " DISTINCT" }) + rows
	}
	return markQuery(classes, with+body+g.sometimes(25, func() marked { return g.limit(classes) }))
}

// idioms are queries for which the optimizer has special plans, and which would rarely arise by chance. In them, @R is
// a table, @C one of its numeric columns, and @N an expression.
var idioms = []string{
	"SELECT min(@C) AS c1 FROM @R",
	"SELECT max(@C) + min(id) AS c1 FROM @R WHERE b > @N",
	"SELECT @C AS c1 FROM @R WHERE id = ANY (ARRAY(SELECT id FROM @R WHERE a < @N))",
	"SELECT @C AS c1 FROM @R WHERE id NOT IN (SELECT @C FROM @R)",
	"SELECT @C AS c1 FROM @R WHERE @C > (SELECT min(@C) FROM @R)",
	"SELECT c1 FROM (SELECT id, sum(@C) OVER (ORDER BY id) AS c1 FROM @R ORDER BY id LIMIT 3) q",
	"SELECT x.b + y.n AS c1 FROM u x JOIN (SELECT id, count(*) AS n FROM u GROUP BY id) y ON y.id = x.a WHERE x.b = @N",
	"SELECT x.b AS c1 FROM @R x JOIN @R y ON x.a = 1 AND y.b = @N OR x.a = @N AND y.b = 3",
	"SELECT y.b + z.n AS c1 FROM @R x, (@R y JOIN LATERAL (SELECT x.a AS n OFFSET 0) z ON z.n = y.a)",
	"SELECT id AS c1 FROM @R UNION ALL SELECT id FROM @R ORDER BY 1 LIMIT 4",
	"SELECT b AS c1 FROM @R WHERE id = (SELECT max(@C) FROM @R)",
	"SELECT b AS c1 FROM @R x JOIN (SELECT id, t FROM @R) y USING (id, t)",
	"SELECT id AS c1 FROM (SELECT id, a FROM @R) x NATURAL FULL JOIN (SELECT id, b FROM @R) y WHERE id > @N",
	"SELECT count(*) AS c1 FROM @R x LEFT JOIN @R y ON x.id = y.a WHERE y IS NULL OR (y).b = @N",
	"SELECT a AS c1 FROM @R WHERE b IN (SELECT x.b FROM @R x, LATERAL (SELECT max(id) m FROM @R WHERE a = x.a) y " +
		"WHERE y.m = x.id)",
	"SELECT c1 FROM (SELECT DISTINCT ON (a) a, unnest(v) AS c1 FROM @R ORDER BY a, v) q",
	"SELECT x.b AS c1 FROM (SELECT a, b FROM @R ORDER BY a, b LIMIT 3) x JOIN @R y ON x.a = y.id AND x.b = y.id",
}

func (g *generator) idiom(s scope) marked {
	template := g.pick(idioms...)
	for strings.Contains(template, "@R") || strings.Contains(template, "@C") {
		template = strings.Replace(template, "@R", choose(g, g.tables...).name, 1)
		template = strings.Replace(template, "@C", g.pick("id", "a", "b"), 1)
	}
	return g.fill(s, 0, template)
}

func (g *generator) orderOf(classes []class) string {
	return g.totalOrder(namesOf(resultColumns(classes)))
}

// limit returns a LIMIT or a similar clause, with the ORDER BY that makes it deterministic.
func (g *generator) limit(classes []class) marked {
	count := mark(literalPrefix+"int", fmt.Sprint(choose(g, 0, 1, 1, 1, 2, 2, 3, 5)))
	switch n := g.IntN(10); {
	case n == 0:
		return " OFFSET 0"
	case n == 1:
		return " ORDER BY c1" + g.direction() + " FETCH FIRST (" + count + ") ROWS WITH TIES"
	}
	return " ORDER BY " + g.orderOf(classes) + " LIMIT " + count + g.sometimes(25, func() marked { return " OFFSET 1" })
}

// rows returns a query without grouping, from its select list to its WHERE clause. lockable is as in source.
func (g *generator) rows(s scope, classes []class, depth int) (_ marked, lockable []string) {
	if (len(s.outer) > 0 || len(s.ctes) > 0) && g.percent(15) {
		return " " + selectList(classes, func(c class) marked { return g.expression(s, c, depth+1) }), nil
	}
	from := g.from(s, depth)
	s, lockable = s.with(from.columns), from.lockable
	where := g.where(s, depth)
	windows, sets, ordered := g.percent(15), g.percent(8), false
	list := selectList(classes, func(c class) marked {
		switch {
		case windows && !ordered && g.percent(40):
			// With two such windows, it would matter which of two equal rows comes first in each.
			lockable, ordered = nil, true
			return g.window(s, c, g.totalOrder(namesOf(s.own)))
		case windows && g.percent(50):
			lockable = nil
			return g.window(s, c, "")
		case sets && c == number && g.percent(50):
			lockable = nil
			return mark(string(c), g.fill(s, 0, g.pick(seriesTemplates...)))
		case g.percent(50):
			return g.leaf(s, c)
		}
		return g.expression(s, c, depth+1)
	})
	return " " + list + " FROM " + from.sql + where, lockable
}

func (g *generator) values(s scope, classes []class, depth int) marked {
	row := func() marked {
		var items []marked
		for _, c := range classes {
			items = append(items, g.expression(s, c, depth))
		}
		return "(" + strings.Join(items, ", ") + ")"
	}
	rows := row()
	for range 3 {
		rows += g.sometimes(60, func() marked { return ", " + row() })
	}
	return fmt.Sprintf("SELECT * FROM (VALUES %s) %s(%s)", rows, g.name("t"),
		strings.Join(namesOf(resultColumns(classes)), ", "))
}

// grouped returns a query with GROUP BY.
func (g *generator) grouped(s scope, classes []class, depth int) marked {
	from := g.from(s, depth)
	s = s.with(from.columns)
	where := g.where(s, depth)
	var keys []column
	for range 1 + g.IntN(3) {
		key := choose(g, s.own...)
		if key.class == number && g.percent(15) {
			key.sql = "(" + key.sql + "::int % 2)"
		}
		keys = append(keys, key)
	}
	names := namesOf(keys)
	clause := strings.Join(names, ", ")
	// A subquery can use a grouping column, but not a grouping expression.
	after := s.with(slices.DeleteFunc(slices.Clone(keys), func(k column) bool { return k.sql[0] == '(' }))
	if g.percent(30) {
		clause = g.pick("ROLLUP ("+clause+")", "CUBE ("+clause+")",
			fmt.Sprintf("GROUPING SETS ((%s), (%s), ())", clause, names[0]))
	}
	// These aggregates act as columns, so subqueries can use them as well.
	for _, c := range []class{number, g.class()} {
		after.own = append(after.own, column{plain(g.aggregate(scope{own: s.own, pure: true}, c, 0)), c})
	}
	list := selectList(classes, func(c class) marked {
		key, isKey := g.columnOf(keys, c)
		switch n := g.IntN(20); {
		case n < 7 && isKey:
			return mark(string(c), key)
		case n == 7 && c == number:
			return mark(string(c), g.pick("count(*)", "grouping("+names[0]+")"))
		case n == 8:
			return g.window(after, c, "")
		case n < 15:
			return g.aggregate(s, c, depth)
		}
		return g.expression(after, c, depth+1)
	})
	having := g.sometimes(25, func() marked { return " HAVING " + g.expression(after, truth, depth) })
	return "SELECT " + list + " FROM " + from.sql + where + " GROUP BY " + clause + having
}

// oneRow returns a query that yields at most one row.
func (g *generator) oneRow(s scope, classes []class, depth int) marked {
	if g.percent(30) {
		return fmt.Sprintf("SELECT * FROM (%s) %s ORDER BY %s LIMIT 1", g.query(s, classes, depth), g.name("q"),
			g.orderOf(classes))
	}
	with, s := g.with(s, depth)
	values := func(c class) marked { return g.expression(s, c, depth+1) }
	t := choose(g, g.tables...)
	switch n := g.IntN(100); {
	case n < 15 || (with != "" && n < 50):
		return with + "SELECT " + selectList(classes, values)
	case n < 35 && slices.Equal(t.key, []string{"id"}):
		g.budget--
		alias, id := g.name("t"), g.leaf(s, number)
		s = s.with(qualified(alias, tableColumns))
		return fmt.Sprintf("%sSELECT %s FROM %s %s WHERE %[4]s.id = %s", with, selectList(classes, values), t.name,
			alias, id)
	case n < 50:
		rows, _ := g.rows(s, classes, depth)
		return with + "SELECT" + rows + " ORDER BY " + g.orderOf(classes) + " LIMIT 1"
	}
	from := g.from(s, depth)
	s = s.with(from.columns)
	list := selectList(classes, func(c class) marked {
		if c == number && g.percent(20) {
			return g.pick("count(*)", "count(*) + "+g.leaf(s.with(nil), number))
		}
		return g.aggregate(s, c, depth)
	})
	return with + "SELECT " + list + " FROM " + from.sql + g.where(s, depth)
}

// with returns a WITH clause or nothing, and the scope of the query that follows.
func (g *generator) with(s scope, depth int) (marked, scope) {
	if g.budget <= 0 || depth < 0 || !g.percent(22) {
		return "", s
	}
	var list marked
	recursive := ""
	for i := range 1 + g.IntN(3)/2 {
		r := relation{name: g.name("w")}
		classes := append([]class{number}, g.classes(g.IntN(3))...)
		var body marked
		r.columns = resultColumns(classes)
		if g.percent(25) {
			body, recursive = g.recursion(s, r, classes, depth-1), "RECURSIVE "
		} else {
			body = g.query(s, classes, depth-1)
		}
		cte := r.name + " AS " + g.materialization() + "(" + body + ")"
		if i > 0 {
			cte = mark(optional, ", "+cte)
		}
		list, s.ctes = list+cte, append(slices.Clip(s.ctes), r)
	}
	g.budget = max(g.budget, 2) // Leave enough to read the CTEs.
	return mark(optional, "WITH "+recursive+list+" "), s
}

func (g *generator) materialization() marked {
	return g.sometimes(55, func() marked { return g.pick("MATERIALIZED ", "MATERIALIZED ", "NOT MATERIALIZED ") })
}

// unhashableTypes are not valid in a recursive UNION without ALL.
var unhashableTypes = []string{"money", "cube", "bit(3)", "varbit", "tsvector", "tsquery"}

// recursion returns the query of the recursive CTE r. Its first column counts the steps.
func (g *generator) recursion(s scope, r relation, classes []class, depth int) marked {
	first := g.name("q")
	initial := g.query(s, classes, depth)
	previous, with := r, ""
	if g.percent(30) { // Subqueries can read the work table through another CTE.
		previous.name = g.name("w")
		// If it were inlined twice, the scans in PostgreSQL would take rows away from each other.
		with = fmt.Sprintf("WITH %s AS MATERIALIZED (SELECT * FROM %s) ", previous.name, r.name)
		s.ctes = append(slices.Clip(s.ctes), previous)
	}
	alias := g.name("t")
	from, own := previous.name+" "+alias, qualified(alias, r.columns)
	if g.percent(40) {
		other := g.fromItem(s, 0)
		from += " JOIN " + other.sql + " ON " + g.equality(own, other.columns)
		own = append(own, other.columns...)
	}
	s = s.with(own)
	start, step := []marked{"0 AS c1"}, []marked{alias + ".c1 + 1"}
	union := g.pick("UNION", "UNION ALL")
	for _, c := range r.columns[1:] {
		cast := "::" + g.typeOf(c.class) + g.collation(c.class)
		if g.typeOf(c.class) == "text" && g.collation(c.class) == "" {
			cast += ` COLLATE "default"` // Both terms need the same collation, but one may come from a name.
		}
		if slices.Contains(unhashableTypes, g.typeOf(c.class)) {
			union = "UNION ALL"
		}
		start = append(start, c.sql+cast+" AS "+c.sql)
		step = append(step, g.expression(s, c.class, 1)+cast)
	}
	return fmt.Sprintf("SELECT %s FROM (%s) %s %s (%sSELECT %s FROM %s WHERE %s.c1 < 2%s)", strings.Join(start, ", "),
		initial, first, union, with, strings.Join(step, ", "), from, alias,
		g.sometimes(30, func() marked { return " AND " + g.expression(s, truth, 1) }))
}

// statement is a generated query or modification.
type statement struct {
	sql marked
	// writes is set if the statement modifies tables, and ordered if the order of its rows is determined.
	writes, ordered bool
	// lock is a locking clause that can be appended to the statement, or "".
	lock string
	// planted is set if the statement has been given one fault. Only its SQLSTATE is compared then.
	planted bool
	// obstacle is SQL that a superuser runs first in the statement's transaction, or "".
	obstacle string
}

func (g *generator) statement() statement {
	g.names, g.budget = 0, 2+g.IntN(6)
	if g.percent(25) {
		return statement{sql: g.modification(), writes: true}
	}
	classes, depth := g.classes(1+g.IntN(3)), 1+g.IntN(2)
	var s statement
	if g.percent(35) {
		with, inside := g.with(scope{}, depth)
		rows, lockable := g.rows(inside, classes, depth)
		s.sql = with + "SELECT" + rows
		if len(lockable) > 0 {
			s.lock = g.pick(" FOR UPDATE", " FOR NO KEY UPDATE", " FOR SHARE", " FOR KEY SHARE") + " OF " +
				g.pick(lockable...) + g.pick("", "", " SKIP LOCKED", " NOWAIT")
		}
	} else {
		s.sql = g.query(scope{}, classes, depth)
		if !g.percent(25) {
			return s
		}
		s.sql = "SELECT * FROM (" + s.sql + ") q"
	}
	s.ordered = g.percent(50)
	if s.ordered {
		s.sql += " ORDER BY " + g.orderOf(classes) + g.sometimes(50, func() marked { return " LIMIT 3" })
	}
	return s
}
