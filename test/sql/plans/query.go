//go:build integration

package plans

import (
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// measuredExecutions is the number of executions with the same constants, the last of which is judged.
	measuredExecutions = 5
	// earlierExecutions is the number of those with other constants. It is enough for either server to keep a plan.
	earlierExecutions = 7
)

// query is a statement with the parameters of each of its executions.
type query struct {
	shape, sql string
	way        way
	// executions ends with measuredExecutions equal elements.
	executions [][]string
}

var placeholder = regexp.MustCompile(`\$\d+`)

// with returns the statement with literals in place of its parameters.
func (q *query) with(parameters []string) string {
	return placeholder.ReplaceAllStringFunc(q.sql, func(p string) string {
		n, _ := strconv.Atoi(p[1:])
		return literal(parameters[n-1])
	})
}

// source is a table in a statement. Its alias is its name, followed by a number in a subquery.
type source struct {
	*table
	alias string
	// rowFor returns the row that joins a row of the statement's first table. It is nil in a subquery.
	rowFor func(first int) int
}

// parameter derives its value from a row, which is chosen by the frequency of its value in a column.
type parameter struct {
	source
	column *column
	value  func(row int) string
}

// frequency says how many rows the constants of an execution select.
type frequency int

const (
	common frequency = iota
	rare
	newest  // the values of one of the last rows, which ANALYZE may not have seen
	related // the values of any one row and of its parents
	mixed   // common or rare, for each parameter by itself
	frequencies
)

// builder writes one statement.
type builder struct {
	*rand.Rand
	database   *database
	sources    []source
	parameters []parameter
	subqueries int
	// restricted has the columns with conditions. An application rarely writes two that could contradict each other.
	restricted map[string]bool
}

// newQuery draws the query with a number. It does not depend on the other queries of its round.
func newQuery(d *database, seed uint64, number int) *query {
	b := &builder{Rand: rand.New(rand.NewPCG(seed, uint64(number))), database: d, restricted: map[string]bool{}}
	first := d.tables[oneOf(b.Rand, 1, 3, 3, 3, 4, 4)]
	b.sources = []source{{first, first.name, func(row int) int { return row }}}
	from := "FROM " + first.name + b.joins() + " WHERE " + b.conditions()
	shape := oneOf(b.Rand, shapes...)
	q := &query{shape: shape.name, sql: shape.write(b, first.name, from), way: oneOf(b.Rand, ways...)}
	final := frequency(b.IntN(int(frequencies)))
	if percent(b.Rand, 70) {
		earlier := (final + 1 + frequency(b.IntN(int(frequencies)-1))) % frequencies
		for range earlierExecutions {
			q.executions = append(q.executions, b.values(earlier))
		}
	}
	q.executions = append(q.executions, slices.Repeat([][]string{b.values(final)}, measuredExecutions)...)
	return q
}

// shape is a kind of statement. write receives the name of the first table, and the clauses FROM and WHERE.
type shape struct {
	name  string
	write func(b *builder, t, from string) string
}

var shapes = []shape{
	{"count", func(b *builder, t, from string) string {
		return fmt.Sprintf("SELECT count(%s) %s", oneOf(b.Rand, "*", t+".title"), from)
	}},
	{"existence", func(b *builder, _, from string) string {
		return fmt.Sprintf(oneOf(b.Rand, "SELECT EXISTS (SELECT 1 %s)", "SELECT 1 %s LIMIT 1"), from)
	}},
	{"first page", func(b *builder, t, from string) string {
		return fmt.Sprintf("SELECT %s.* %s %s", t, from, b.page())
	}},
	{"first page with parents", func(b *builder, _, from string) string {
		var titles []string
		for _, s := range b.sources {
			titles = append(titles, s.alias+".title")
		}
		return fmt.Sprintf("SELECT %s %s %s", strings.Join(titles, ", "), from, b.page())
	}},
	{"later page", func(b *builder, t, from string) string {
		return fmt.Sprintf("SELECT %s.title %s %s OFFSET %d", t, from, b.page(), oneOf(b.Rand, 20, 100, 1000))
	}},
	{"page with a subquery", func(b *builder, t, from string) string {
		s, on := b.subquery()
		value := fmt.Sprintf(oneOf(b.Rand, "count(*) %[2]s", "max(%[1]s.created_at) %[2]s",
			"%[1]s.title %[2]s ORDER BY %[1]s.created_at DESC LIMIT 1"), s.alias, s.from()+" WHERE "+on[0]+" = "+on[1])
		return fmt.Sprintf("SELECT %s.title, (SELECT %s) %s %s", t, value, from, b.page())
	}},
	{"extreme", func(b *builder, t, from string) string {
		c := oneOf(b.Rand, b.sources[0].with(identifier, creation, quantity)...)
		return fmt.Sprintf("SELECT %s(%s.%s) %s", oneOf(b.Rand, "min", "max", "max"), t, c.name, from)
	}},
	{"groups", func(b *builder, _, from string) string {
		s := oneOf(b.Rand, b.sources...)
		key := oneOf(b.Rand, s.with(category, reference)...)
		return fmt.Sprintf("SELECT %s.%s, count(*) %s GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 20", s.alias, key.name, from)
	}},
	{"latest of each", func(b *builder, t, from string) string {
		key := t + "." + oneOf(b.Rand, b.sources[0].with(reference)...).name
		return fmt.Sprintf("SELECT DISTINCT ON (%[1]s) %[2]s.title %[3]s ORDER BY %[1]s, %[2]s.created_at DESC", key, t,
			from) + " LIMIT 50"
	}},
}

// page returns an ORDER BY without ties, and a LIMIT.
func (b *builder) page() string {
	s, direction := b.sources[0], oneOf(b.Rand, "", " DESC", " DESC")
	c := oneOf(b.Rand, append(s.with(identifier, creation, quantity), s.with(creation)...)...)
	order := s.alias + "." + c.name + direction
	if c.usage == quantity || (c.usage == creation && percent(b.Rand, 25)) {
		order += ", " + s.alias + ".id" + direction
	}
	return fmt.Sprintf("ORDER BY %s LIMIT %d", order, oneOf(b.Rand, 1, 10, 25, 100))
}

// joins follows some foreign keys, so that each row of the first table appears once at most.
func (b *builder) joins() (sql string) {
	for range oneOf(b.Rand, 0, 0, 0, 1, 1, 2, 4) {
		child := oneOf(b.Rand, b.sources...)
		keys := slices.DeleteFunc(child.with(reference), func(c *column) bool {
			return slices.ContainsFunc(b.sources, func(s source) bool { return s.table == c.parent })
		})
		if len(keys) == 0 {
			continue
		}
		key := oneOf(b.Rand, keys...)
		name := key.parent.name
		b.sources = append(b.sources,
			source{key.parent, name, func(row int) int { return key.parentRows[child.rowFor(row)] }})
		sql += fmt.Sprintf(" %s %s ON %[2]s.id = %s.%s", oneOf(b.Rand, "JOIN", "JOIN", "LEFT JOIN"), name, child.alias,
			key.name)
	}
	return sql
}

func (s source) from() string { return "FROM " + s.name + " " + s.alias }

// subquery returns a child or a parent of the first table, with its column and the outer one by which they are joined.
func (b *builder) subquery() (source, [2]string) {
	b.subqueries++
	outer := b.sources[0]
	var sources []source
	var keys [][2]string
	for _, t := range b.database.tables {
		s := source{table: t, alias: fmt.Sprint(t.name, b.subqueries)}
		for _, c := range t.with(reference) {
			if c.parent == outer.table {
				sources, keys = append(sources, s), append(keys, [2]string{s.alias + "." + c.name, outer.alias + ".id"})
			}
		}
		for _, c := range outer.with(reference) {
			if c.parent == t {
				sources, keys = append(sources, s), append(keys, [2]string{s.alias + ".id", outer.alias + "." + c.name})
			}
		}
	}
	i := b.IntN(len(sources))
	return sources[i], keys[i]
}

func (b *builder) conditions() string {
	var all []string
	first := b.sources[0]
	if percent(b.Rand, 35) {
		references := first.with(reference)
		tenant := references[slices.IndexFunc(references, isTenant)]
		b.restricted[first.alias+".tenant_id"] = true
		all = append(all, first.alias+".tenant_id = "+b.parameter(first, tenant, nil))
	}
	for n := oneOf(b.Rand, 1, 1, 2, 2, 3); len(all) < n; {
		switch s, kind := oneOf(b.Rand, b.sources...), b.IntN(100); {
		case kind < 12:
			inner, on := b.subquery()
			all = append(all, fmt.Sprintf(oneOf(b.Rand, "EXISTS (SELECT 1 %s WHERE %s = %s AND %s)",
				"NOT EXISTS (SELECT 1 %s WHERE %s = %s AND %s)", "%[3]s IN (SELECT %[2]s %[1]s WHERE %[4]s)"),
				inner.from(), on[0], on[1], b.condition(inner)))
		case kind < 18:
			all = append(all, "("+b.condition(s)+" OR "+b.condition(s)+")")
		case kind < 30 && len(s.predicates) > 0:
			predicate := s.alias + "." + oneOf(b.Rand, s.predicates...)
			if name, _, _ := strings.Cut(predicate, " "); !b.restricted[name] {
				b.restricted[name], all = true, append(all, predicate)
			}
		default:
			all = append(all, b.condition(s))
		}
	}
	return strings.Join(all, " AND ")
}

// condition returns a condition on one column, which has none yet if there is such a column.
func (b *builder) condition(s source) string {
	columns := s.with(identifier, creation, reference, category, quantity, deletion, address, document)
	b.Shuffle(len(columns), func(i, j int) { columns[i], columns[j] = columns[j], columns[i] })
	c := columns[max(0, slices.IndexFunc(columns, func(c *column) bool { return !b.restricted[s.alias+"."+c.name] }))]
	name := s.alias + "." + c.name
	b.restricted[name] = true
	p := func(convert func(string) string) string { return b.parameter(s, c, convert) }
	switch kind := b.IntN(10); {
	case c.usage == deletion:
		return name + oneOf(b.Rand, " IS NULL", " IS NULL", " IS NOT NULL")
	case c.usage == address && kind < 5:
		return "lower(" + name + ") = " + p(strings.ToLower)
	case c.usage == address:
		return name + " LIKE " + p(func(v string) string { return v[:oneOf(b.Rand, 1, 2, 9)] + "%" })
	case c.usage == document && kind < 7:
		return name + "->>'source' = " + p(func(v string) string { return strings.Split(v, `"`)[3] })
	case c.usage == document:
		return name + " @> " + p(nil)
	case c.usage == creation && kind < 2:
		return name + "::date = " + p(func(v string) string { return v[:len(time.DateOnly)] })
	case c.usage == creation && kind < 5:
		return b.period(s, c)
	case c.usage == identifier && kind < 3:
		return name + " < " + p(nil)
	case c.usage == identifier, c.usage == creation, c.usage == quantity:
		return name + oneOf(b.Rand, " > ", " >= ") + p(nil)
	case kind == 0:
		return fmt.Sprintf("%s IN (%s, %s, %s)", name, p(nil), p(nil), p(nil))
	case kind == 1:
		pair := p(func(v string) string { return "{" + v + "," + oneOf(b.Rand, c.values...) + "}" })
		return name + " = ANY (" + pair + ")"
	case kind == 2 && c.usage == category:
		return name + " <> " + p(nil)
	}
	return name + " = " + p(nil)
}

// period returns a condition for the hours or months after a time.
func (b *builder) period(s source, c *column) string {
	var start time.Time
	first := b.parameter(s, c, func(v string) string {
		start, _ = time.Parse(time.DateTime, v)
		return v
	})
	end := b.parameter(s, c, func(string) string {
		return start.Add(oneOf(b.Rand, time.Hour, 24*time.Hour, 7*24*time.Hour, 90*24*time.Hour)).Format(time.DateTime)
	})
	return fmt.Sprintf("%[1]s.%[2]s >= %[3]s AND %[1]s.%[2]s < %[4]s", s.alias, c.name, first, end)
}

// parameter adds a parameter with a value of a column, and returns its placeholder. convert may be nil.
func (b *builder) parameter(s source, c *column, convert func(string) string) string {
	b.parameters = append(b.parameters, parameter{s, c, func(row int) string {
		if convert == nil {
			return c.values[row]
		}
		return convert(c.values[row])
	}})
	return fmt.Sprint("$", len(b.parameters))
}

// values draws the parameters of an execution.
func (b *builder) values(f frequency) (values []string) {
	rowOf := func(t *table) int {
		if f == newest {
			return t.rows - 1 - b.IntN(t.rows/20+1)
		}
		return b.IntN(t.rows)
	}
	first := rowOf(b.sources[0].table)
	for _, p := range b.parameters {
		ranked := p.column.ranked
		// Each order of magnitude is equally likely as the distance from either end of the ranking.
		distance := int(math.Pow(float64(len(ranked)+1)/2, b.Float64())) - 1
		var row int
		switch {
		case f == common, f == mixed && percent(b.Rand, 50):
			row = ranked[distance*b.IntN(2)]
		case f == rare, f == mixed:
			row = ranked[len(ranked)-1-distance]
		case p.rowFor == nil:
			row = rowOf(p.table)
		default:
			row = p.rowFor(first)
		}
		values = append(values, p.value(row))
	}
	return values
}
