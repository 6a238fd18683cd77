//go:build integration

package queries

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/cairndb/cairn/test/sql/oracle"
)

// class is a set of types whose values can be mixed in an expression.
type class string

const (
	number class = "N" // small values of the integer types and of numeric
	text   class = "T"
	truth  class = "B"
	array  class = "A" // of integers
	sample class = "K" // the type of the round, with its boundary values
)

// generator writes the schema and the statements of one round.
type generator struct {
	*rand.Rand
	sample        oracle.SampleType
	tables        []*table
	views         []relation
	functions     []function
	names         int
	hasLargeTable bool
	// budget is the number of relations that the current statement may still read, apart from those that it needs.
	budget int
}

// column is a column, or an expression that stands for one.
type column struct {
	sql   string
	class class
}

// scope is what an expression can refer to.
type scope struct {
	own, outer []column
	ctes       []relation
	// pure is set where an expression must not read tables, even through a function.
	pure bool
}

// nested returns the scope of a subquery, before its FROM clause.
func (s scope) nested() scope {
	return scope{outer: slices.Concat(s.outer, s.own), ctes: s.ctes, pure: s.pure}
}

func (s scope) with(own []column) scope {
	s.own = own
	return s
}

func choose[T any](g *generator, list ...T) T { return list[g.IntN(len(list))] }

func (g *generator) pick(list ...string) string { return choose(g, list...) }

func (g *generator) percent(p int) bool { return g.IntN(100) < p }

// sometimes returns the result of f as an optional part, in p percent of the calls.
func (g *generator) sometimes(p int, f func() marked) marked {
	if g.percent(p) {
		return mark(optional, f())
	}
	return ""
}

func (g *generator) name(prefix string) string {
	g.names++
	return fmt.Sprint(prefix, g.names)
}

func (g *generator) class() class {
	return choose(g, number, number, number, number, number, sample, sample, text, text, truth, array)
}

func (g *generator) classes(n int) []class {
	list := make([]class, n)
	for i := range list {
		list[i] = g.class()
	}
	return list
}

// typeOf returns a type that can hold the values of a class.
func (g *generator) typeOf(c class) string {
	base, _, _ := strings.Cut(g.sample.Name, " COLLATE")
	return map[class]string{number: "numeric", text: "text", truth: "boolean", array: "int[]", sample: base}[c]
}

// collation returns the COLLATE clause of a class, or "".
func (g *generator) collation(c class) string {
	if _, name, ok := strings.Cut(g.sample.Name, " COLLATE"); ok && c == sample {
		return " COLLATE" + name
	}
	return ""
}

// columnOf returns one of some columns that has a class, or false if none has.
func (g *generator) columnOf(columns []column, c class) (string, bool) {
	matching := slices.DeleteFunc(slices.Clone(columns), func(k column) bool { return k.class != c })
	if len(matching) == 0 {
		return "", false
	}
	return choose(g, matching...).sql, true
}

// literal returns a constant that is not NULL.
func (g *generator) literal(c class) marked {
	quoted := func(value string) marked { return mark(literalPrefix+g.typeOf(c), "'"+value+"'::"+g.typeOf(c)) }
	switch c {
	case number:
		if g.percent(6) {
			return mark(literalPrefix+"numeric", g.pick("1.5", "2.0"))
		}
		return mark(literalPrefix+"int", fmt.Sprint(g.IntN(6)))
	case text:
		return quoted(g.pick("", "a", "a", "ab", "b", "B", "a%"))
	case truth:
		return mark(literalPrefix+"boolean", g.pick("true", "true", "false"))
	case array:
		return quoted(g.pick("{}", "{1}", "{1,2}", "{3,NULL,0}", "{2,2,4}"))
	}
	edge := choose(g, strings.Split(g.sample.Edges, "|")...)
	if expression, computed := strings.CutPrefix(edge, "="); computed {
		return g.sample.Cast(expression)
	}
	// The byte 1 would be taken for a mark.
	return "(" + quoted(strings.ReplaceAll(edge, "\x01", "\x04")) + g.collation(c) + ")"
}

func (g *generator) null(c class) string {
	if c == number {
		return "NULL::int"
	}
	return "NULL::" + g.typeOf(c)
}

// leaf returns a column or a constant.
func (g *generator) leaf(s scope, c class) marked {
	own, hasOwn := g.columnOf(s.own, c)
	outer, hasOuter := g.columnOf(s.outer, c)
	switch {
	case hasOuter && (g.percent(25) || (!hasOwn && g.percent(80))):
		return mark(string(c), outer)
	case hasOwn && g.percent(80):
		return mark(string(c), own)
	case g.percent(8):
		return mark(string(c), g.null(c))
	}
	return mark(string(c), g.literal(c))
}

// expression returns an expression that is nested at most depth levels deep, not counting those within subqueries.
func (g *generator) expression(s scope, c class, depth int) marked {
	if depth <= 0 || (c != truth && g.percent(35)) {
		if c == truth && g.percent(85) {
			return mark(string(c), g.comparison(s, 0))
		}
		return g.leaf(s, c)
	}
	var e marked
	switch {
	case !s.pure && g.budget > 0 && g.percent(30):
		e = g.subquery(s, c, depth-1)
	case g.percent(10):
		e = g.call(s, c, depth-1)
	case c == sample || (c != truth && g.percent(35)) || g.percent(8):
		e = g.conditional(s, c, depth-1)
	case c == truth && g.percent(45):
		e = g.comparison(s, depth-1)
	default:
		e = g.fill(s, depth-1, g.pick(templates[c]...))
	}
	return mark(string(c), e)
}

// templates are expressions in which @N, @T, @B, @A and @K stand for operands of those classes. None of them can fail,
// and none distinguishes equal values.
var templates = map[class][]string{
	number: {
		"(@N + @N)", "(@N - @N)", "(@N + 1)", "(@N * @N % 7)", "(- @N)", "abs(@N)", "(@N::int / nullif(@N::int, 0))",
		"@N::int", "@N::bigint", "@N::numeric(12, 1)", "@N::float8::int", "@N::small", "length(@T)", "@B::int",
		"cardinality(@A)", "(@A)[@N::int]", "array_position(@A, @N::int)", "(ROW(@N, @T)::item).n", "(@N +% @N)",
		"(jsonb_build_object('x', @N::int) ->> 'x')::int", "current_setting('app.n')::int", "num_nulls(@N, @K)",
		"num_nulls(VARIADIC @A)", "num_nulls(@A)", "CASE ROW(@N::int, @B) WHEN ROW(@N::int, @B) THEN 1 ELSE 0 END",
		"extract(hour FROM (CASE WHEN @B THEN timestamp 'infinity' ELSE '2020-01-01 02:00' END)::time)",
	},
	text: {
		"left(@T || @T, 4)", "upper(@T)", "lower(@T)", "@N::int::text", "@T::varchar(2)", "substr(@T, 2)",
		"left(concat(@T, @N::int), 4)", "left(array_to_string(@A, ''), 4)", "(ROW(@N, @T)::item).t",
	},
	truth: {
		"(@B AND @B)", "(@B AND @B)", "(@B OR @B)", "(@B OR @B)", "(NOT @B)", "(@B IS TRUE)", "(@B IS NOT FALSE)",
		"(@B IS UNKNOWN)", "(@T LIKE 'a%')", "(@T NOT LIKE @T)", "(@T ~ '^a')", "(@N = ANY (@A::int[]))",
		"(@N <> ALL (@A::int[]))",
		"(@N < ANY (@A::int[]))", "(@A && @A)", "(@A @> ARRAY[1])", "((@N, @T) < (@N, @T))", "((@N, @K) = (@N, @K))",
		"(ROW(@N, @T) IS NULL)", "(ROW(@N, @T)::item IS NOT NULL)", "((@N, @N) IS DISTINCT FROM (@N, @N))",
		"(date '2020-01-01' + @N::int < timestamp '2020-01-03')", "(@N === @N)",
	},
	array: {
		"ARRAY[@N::int, @N::int]", "(@A || @A)[1:3]", "array_remove(@A, @N::int)", "(@A)[2:]", "@A::small[]::int[]",
	},
}

// fill replaces the placeholders in a template by expressions.
func (g *generator) fill(s scope, depth int, template string) marked {
	var out strings.Builder
	for i := 0; i < len(template); i++ {
		if template[i] != '@' || template[i+1] == '>' {
			out.WriteByte(template[i])
			continue
		}
		i++
		out.WriteString(g.expression(s, class(template[i:i+1]), depth))
	}
	return out.String()
}

// of returns a template in which @@ has become a placeholder of a class.
func of(c class, template string) string { return strings.ReplaceAll(template, "@@", "@"+string(c)) }

func (g *generator) conditional(s scope, c class, depth int) marked {
	return g.fill(s, depth, of(c, g.pick(
		"CASE WHEN @B THEN @@ ELSE @@ END", "CASE WHEN @B THEN @@ WHEN @B THEN @@ END", "coalesce(@@, @@)",
		"CASE @N WHEN 1 THEN @@ WHEN @N THEN @@ ELSE @@ END", "nullif(@@, @@)", "greatest(@@, @@)", "least(@@, @@)",
	)))
}

func (g *generator) operator() string { return g.pick("=", "=", "=", "<>", "<", "<=", ">", ">=") }

// comparison returns a condition of the kinds that indexes, partitions and joins can use.
func (g *generator) comparison(s scope, depth int) marked {
	c := choose(g, number, number, number, number, sample, sample, text, array)
	left := g.expression(s, c, depth)
	switch n := g.IntN(20); {
	case n < 4:
		return "(" + left + " " + g.operator() + " " + g.literal(c) + ")"
	case n < 6:
		return fmt.Sprintf("(%s %sIN (%s, %s, %s, %s))", left, g.pick("", "", "NOT "), g.literal(c), g.literal(c),
			g.literal(c), g.pick(g.literal(c), g.literal(c), g.null(c)))
	case n < 7:
		// The first condition is the same in both arms.
		return g.fill(s, 0, fmt.Sprintf("(%[1]s AND @B OR %[1]s AND @B)", "("+plain(g.leaf(s, c))+" IS NOT NULL)"))
	case n < 8:
		value := g.literal(c)
		return fmt.Sprintf("(%s IS NULL OR %s = %[1]s)", value, left)
	}
	return "(" + left + " " + g.fill(s, depth, of(c, g.pick(
		g.operator()+" @@", g.operator()+" @@", g.operator()+" @@", "= @@", "IS NULL", "IS NOT NULL",
		"IS DISTINCT FROM @@", "IS NOT DISTINCT FROM @@", "BETWEEN @@ AND @@", "IN (@@, @@)", "NOT IN (@@, @@)",
	))) + ")"
}

// call returns a call of a user-defined function if there is a suitable one, and otherwise another expression.
func (g *generator) call(s scope, c class, depth int) marked {
	suitable := slices.DeleteFunc(slices.Clone(g.functions), func(f function) bool {
		return f.set || f.result[0] != c || (!f.pure && (s.pure || g.budget <= 0))
	})
	if len(suitable) == 0 {
		return g.conditional(s, c, depth)
	}
	return g.callOf(choose(g, suitable...), s, depth)
}

func (g *generator) callOf(f function, s scope, depth int) marked {
	if !f.pure {
		g.budget -= 2
	}
	var arguments []marked
	for _, c := range f.parameters {
		arguments = append(arguments, g.expression(s, c, depth))
	}
	return f.name + "(" + strings.Join(arguments, ", ") + ")"
}

// subquery returns an expression that is a subquery, or a comparison with one.
func (g *generator) subquery(s scope, c class, depth int) marked {
	compared := choose(g, number, number, number, sample, text)
	rows := func(classes ...class) marked { return "(" + g.query(s.nested(), classes, depth) + ")" }
	switch n := g.IntN(20); {
	case c == array && n < 14:
		return fmt.Sprintf("(ARRAY(SELECT c1::int FROM %s %s ORDER BY 1))[1:4]", rows(number), g.name("q"))
	case c != truth || n < 1:
		return "(" + g.oneRow(s.nested(), []class{c}, depth) + ")"
	case n < 7:
		return "(" + g.pick("", "", "NOT ") + "EXISTS " + rows(number) + ")"
	case n < 12:
		return "(" + g.expression(s, compared, depth/2) + g.pick(" IN ", " IN ", " NOT IN ") + rows(compared) + ")"
	case n < 14:
		return fmt.Sprintf("(%s %s %s %s)", g.leaf(s, compared), g.operator(), g.pick("ANY", "ALL"), rows(compared))
	case n < 16:
		return fmt.Sprintf("((%s, %s) %s %s)", g.leaf(s, number), g.leaf(s, compared), g.pick("IN", "NOT IN", "< ANY"),
			rows(number, compared))
	case n < 17:
		return fmt.Sprintf("(%s = ANY (ARRAY(SELECT c1::int FROM %s %s)))", g.leaf(s, number), rows(number),
			g.name("q"))
	case n < 18:
		return fmt.Sprintf("((%s, %s) %s (%s))", g.leaf(s, number), g.leaf(s, compared), g.operator(),
			g.oneRow(s.nested(), []class{number, compared}, depth))
	}
	uncorrelated := scope{ctes: s.ctes}
	return fmt.Sprintf("(%s %s (%s))", g.leaf(s, compared), g.operator(),
		g.oneRow(uncorrelated, []class{compared}, depth))
}

// argument returns an expression that uses a column of the query itself. An aggregate of outer columns alone would
// belong to the outer query.
func (g *generator) argument(s scope, c class, depth int) marked {
	own, ok := g.columnOf(s.own, c)
	switch {
	case ok && (depth == 0 || g.percent(60)):
		return own
	case ok:
		return fmt.Sprintf("coalesce(%s, %s)", own, g.expression(s, c, depth))
	}
	return fmt.Sprintf("CASE WHEN %s IS NOT NULL THEN %s END", choose(g, s.own...).sql, g.expression(s, c, depth))
}

// aggregate returns an aggregate over the columns s.own, whose result does not depend on the order of the rows.
func (g *generator) aggregate(s scope, c class, depth int) marked {
	x := g.argument(s, c, depth)
	filter := g.sometimes(15, func() marked { return " FILTER (WHERE " + g.expression(s, truth, depth) + ")" })
	distinct := g.sometimes(15, func() marked { return "DISTINCT " })
	var e marked
	switch n := g.IntN(10); {
	case c == number && n < 2:
		e = "count(" + distinct + g.argument(s, g.class(), depth) + ")" + filter
	case c == number && n < 7:
		e = g.pick("sum(", "min(", "max(") + distinct + x + ")" + filter
	case c == number && n < 8:
		e = "round(avg(" + distinct + x + ")" + filter + ")"
	case c == number && n < 9:
		e = "total(" + distinct + x + "::int)" + filter
	case c == number && g.percent(50):
		e = "rank(2) WITHIN GROUP (ORDER BY " + x + ")" + filter
	case c == truth:
		e = g.pick("bool_and(", "bool_or(") + x + ")" + filter
	case c == text && n < 4:
		e = fmt.Sprintf("left(string_agg(%s, '' ORDER BY %[1]s)%s, 4)", plain(x), filter)
	case c == text && n < 8:
		e = g.pick("min(", "max(") + x + ")" + filter
	case c == array && n < 7:
		e = fmt.Sprintf("(array_agg(%s%s::int ORDER BY %[2]s::int)%s)[1:4]", distinct,
			plain(g.argument(s, number, 0)), filter)
	default:
		e = "percentile_disc(" + g.pick("0", "0.5", "1") + ") WITHIN GROUP (ORDER BY " + x + ")" + filter
	}
	return mark(string(c), e)
}

func (g *generator) direction() string {
	return g.pick("", "", "", " DESC", " DESC", " NULLS FIRST", " DESC NULLS LAST")
}

// totalOrder returns the keys of an order in which only equal rows are peers.
func (g *generator) totalOrder(keys []string) string {
	var list []string
	for _, i := range g.Perm(len(keys)) {
		list = append(list, keys[i]+g.direction())
	}
	return strings.Join(list, ", ")
}

// window returns a window function over the columns s.own. If order is not empty it must be a total order, and the
// function may then distinguish peers.
func (g *generator) window(s scope, c class, order string) marked {
	partition := g.sometimes(50, func() marked { return "PARTITION BY " + choose(g, s.own...).sql + " " })
	x := g.argument(s, c, g.IntN(2))
	exclude := g.pick("", "", " EXCLUDE CURRENT ROW", " EXCLUDE GROUP", " EXCLUDE TIES")
	bounds := " BETWEEN " + g.pick("UNBOUNDED PRECEDING", "1 PRECEDING", "CURRENT ROW") + " AND " +
		g.pick("CURRENT ROW", "2 FOLLOWING", "UNBOUNDED FOLLOWING") + exclude
	var calls []marked
	switch c {
	case number:
		calls = []marked{"rank()", "dense_rank()", "count(*)", "sum(" + x + ")", "max(" + x + ")", "total(" + x +
			"::int)"}
	case text:
		calls = []marked{"min(" + x + ")"}
	case truth:
		calls = []marked{"bool_or(" + x + ")"}
	}
	if order != "" {
		calls = append(calls, "lag("+x+")", "lead("+x+", 2)", "first_value("+x+")", "last_value("+x+")",
			"nth_value("+x+", 2)")
		if c == number {
			calls = append(calls, "row_number()", "ntile(3)")
		}
		return mark(string(c), g.pick(calls...)+" OVER ("+partition+"ORDER BY "+order+g.pick("", " ROWS"+bounds)+")")
	}
	if len(calls) == 0 {
		return g.leaf(s, c)
	}
	frame := ""
	if key, ok := g.columnOf(s.own, number); ok && g.percent(25) {
		frame = "ORDER BY " + key + g.direction() + " RANGE" + bounds
	} else if g.percent(75) {
		frame = "ORDER BY " + choose(g, s.own...).sql + g.direction() + g.pick("", "", " GROUPS"+bounds)
	}
	return mark(string(c), g.pick(calls...)+" OVER ("+partition+frame+")")
}
