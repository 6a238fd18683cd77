//go:build integration

package queries

import (
	"fmt"
	"slices"
	"strings"
)

// role runs all statements, because policies do not apply to superusers.
const role = "generator_user"

// commonDefinitions creates the objects that are the same in all rounds, besides oracle.SampleDefinitions.
const commonDefinitions = `CREATE DOMAIN small AS int CHECK (VALUE > -1000000);
CREATE TYPE item AS (n numeric, t text);
CREATE FUNCTION add_or_keep(int, int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 + coalesce($2, 1)';
CREATE AGGREGATE total(int) (SFUNC = add_or_keep, STYPE = int, INITCOND = 0);
CREATE FUNCTION add_modulo(a numeric, b numeric) RETURNS numeric IMMUTABLE LANGUAGE sql RETURN (a + coalesce(b, 0)) % 5;
CREATE OPERATOR +% (LEFTARG = numeric, RIGHTARG = numeric, FUNCTION = add_modulo);
CREATE FUNCTION same_parity(a numeric, b numeric) RETURNS boolean IMMUTABLE LANGUAGE plpgsql
  AS 'BEGIN RETURN coalesce(a % 2 = b % 2, a IS NULL); END';
CREATE OPERATOR === (LEFTARG = numeric, RIGHTARG = numeric, FUNCTION = same_parity)`

// tableColumns are the columns of every table. Their types vary.
var tableColumns = []column{
	{"id", number}, {"a", number}, {"b", number}, {"t", text}, {"k", sample}, {"f", truth}, {"v", array},
}

type table struct {
	name string
	// key has the columns of the primary key or unique constraint, if there is one.
	key, partitionKey []string
	deferrable        bool
	// view is the name of an updatable view of the table, or "".
	view string
}

type function struct {
	name               string
	parameters, result []class
	// set is true if the function returns a set, and pure if it reads no tables.
	set, pure bool
}

// definition is a statement that creates or fills the object with the given name.
type definition struct {
	object string
	sql    marked
	// cairnOnly is set for a statement that PostgreSQL does not have.
	cairnOnly bool
}

// schema returns the definitions of a round. Each object can use only earlier ones.
func (g *generator) schema() (all []definition) {
	add := func(object string, statements ...marked) {
		for _, sql := range statements {
			all = append(all, definition{object, sql, strings.Contains(sql, " SPLIT AT ")})
		}
	}
	add("log", "CREATE TABLE log (id numeric, a numeric, b numeric, t text)")
	for i := range 3 {
		name := fmt.Sprint("pure", i)
		add(name, g.function(name, true))
	}
	for _, name := range []string{"r", "s", "u"} {
		t := &table{name: name}
		add(name, g.table(t)...)
		add(name, g.triggers(t)...)
		add(name, g.policy(t)...)
		g.tables = append(g.tables, t)
		if g.percent(40) {
			t.view = name + "_view"
			add(t.view, fmt.Sprintf("CREATE VIEW %s%s AS SELECT id, a, b, t, k, f, v FROM %s x WHERE %s%s", t.view,
				g.viewOptions(), name, g.expression(scope{own: qualified("x", tableColumns), pure: true}, truth, 1),
				g.sometimes(20, func() marked { return " WITH CHECK OPTION" })))
			g.views = append(g.views, relation{t.view, tableColumns})
		}
	}
	for i := range 5 {
		name := fmt.Sprint("reads", i)
		add(name, g.function(name, false))
	}
	for i := range 2 {
		g.budget = 2
		name, classes := fmt.Sprint("view", i), append([]class{number}, g.classes(2)...)
		add(name, "CREATE VIEW "+name+g.viewOptions()+" AS "+g.query(scope{}, classes, 1))
		g.views = append(g.views, relation{name, resultColumns(classes)})
	}
	// A share of the processors changes the size of requests, and makes goroutines pause.
	levers := "ALTER ROLE SESSION_USER SET budget_cpu_percent = " + g.pick("0", "0", "70") +
		"; ALTER TABLE log SET (audit = " + g.pick("none", "none", "none", "writes") + ")"
	return append(all, definition{"levers", levers, true})
}

func (g *generator) viewOptions() marked {
	return g.sometimes(40, func() marked { return g.pick(" WITH (security_barrier)", " WITH (security_invoker)") })
}

// table returns the statements that create and fill a table.
func (g *generator) table(t *table) []marked {
	t.key = choose(g, nil, nil, []string{"id"}, []string{"id"}, []string{"id"}, []string{"a", "id"})
	primary := t.key != nil && g.percent(70)
	var notNull []string
	var columns []marked
	for _, c := range tableColumns {
		typeName := g.typeOf(c.class) + g.collation(c.class)
		switch c.class {
		case number:
			typeName = g.pick("int", "int", "int", "bigint", "smallint", "numeric", "numeric(12, 2)", "small")
		case text:
			typeName = g.pick("text", "varchar(20)")
		}
		if (primary && slices.Contains(t.key, c.sql)) || (c.class != truth && c.class != array && g.percent(12)) {
			typeName, notNull = typeName+" NOT NULL", append(notNull, c.sql)
		}
		columns = append(columns, c.sql+" "+typeName)
	}
	list := strings.Join(columns, ", ") +
		g.sometimes(15, func() marked { return ", doubled numeric GENERATED ALWAYS AS (b * 2) STORED" }) +
		g.sometimes(10, func() marked { return ", CHECK (b < 9)" })
	if t.key != nil {
		t.deferrable = g.percent(8)
		list += mark(optional, fmt.Sprintf(", %s (%s)%s",
			map[bool]string{true: "PRIMARY KEY", false: "UNIQUE"}[primary],
			strings.Join(t.key, ", "), map[bool]string{true: " DEFERRABLE"}[t.deferrable]))
	}
	statements := []marked{"CREATE TABLE " + t.name + " (" + list + ")"}
	switch n := g.IntN(10); {
	case n < 3:
		statements = g.partitions(t, statements[0])
	case t.key == nil && n < 8: // A child could repeat the keys of its parent.
		child := t.name + "_child"
		statements = append(statements, fmt.Sprintf("CREATE TABLE %s (extra text) INHERITS (%s)", child, t.name),
			g.tableRows(child, notNull, 1+g.IntN(5)))
	case primary && !t.deferrable:
		split := "ALTER TABLE " + t.name + " SPLIT AT VALUES (2), (4)"
		if slices.Contains(columns, t.key[0]+" int NOT NULL") {
			split = "ALTER TABLE " + t.name + " SET (colocate_by = " + t.key[0] + "); " + split
		}
		statements = append(statements, split)
	}
	for range g.IntN(4) {
		statements = append(statements, "CREATE INDEX ON "+t.name+g.pick(
			" (a)", " (b, a)", " (a DESC, id)", " (t)", " (k)", " (k DESC NULLS LAST, a)", " (b) INCLUDE (t, k)",
			" (id)",
			" ((a + 1))", " (lower(t))", " (a) WHERE b > 1", " (k) WHERE a IS NOT NULL", " (b) WHERE f",
			" USING gin (v)"))
	}
	statements = append(statements, g.tableRows(t.name, notNull, choose(g, 0, 1, 4, 6, 8, 8, 10, 10, 12)))
	if t.name == "u" && g.percent(20) { // Some plans are chosen only for large tables.
		g.hasLargeTable = true
		statements = append(statements, fmt.Sprintf("INSERT INTO u (id, a, b, t, k) SELECT i, i %% 97, i %% 7, "+
			"chr(97 + i %% 26), %s FROM generate_series(12, %d) i", g.sample.Cast(g.sample.Series),
			choose(g, 60, 1100)))
	}
	if strings.Contains(list, "t text") && !g.hasLargeTable && g.percent(50) { // These values are stored out of line.
		statements = append(statements, "UPDATE "+t.name+" SET t = t || repeat('x', 2100) WHERE b < 3")
	}
	if g.percent(60) {
		statements = append(statements, "ANALYZE "+t.name)
	}
	return statements
}

// partitions returns the statements that create a partitioned table, given the one for a plain table.
func (g *generator) partitions(t *table, create marked) []marked {
	t.partitionKey = []string{g.pick("id", "a")}
	if t.key != nil {
		t.partitionKey = t.key[:1]
	}
	method, bounds := "RANGE", []string{"FOR VALUES FROM (MINVALUE) TO (1)", "FOR VALUES FROM (1) TO (3)",
		"FOR VALUES FROM (3) TO (MAXVALUE)", "DEFAULT"}
	switch g.IntN(4) {
	case 0:
		method, bounds = "LIST", []string{"FOR VALUES IN (0, 3)", "FOR VALUES IN (1, NULL)", "DEFAULT"}
	case 1:
		method, bounds = "HASH", []string{"FOR VALUES WITH (MODULUS 2, REMAINDER 0)",
			"FOR VALUES WITH (MODULUS 4, REMAINDER 1)", "FOR VALUES WITH (MODULUS 4, REMAINDER 3)"}
	case 2:
		if strings.Contains(create, "PRIMARY KEY") { // Without a default partition, the partitions are in order.
			bounds = bounds[:3]
		}
	}
	statements := []marked{fmt.Sprintf("%s PARTITION BY %s (%s)", create, method, t.partitionKey[0])}
	for _, i := range g.Perm(len(bounds)) {
		statements = append(statements, fmt.Sprintf("CREATE TABLE %s_%d PARTITION OF %[1]s %[3]s", t.name, i,
			bounds[i]))
	}
	return statements
}

// tableRows returns an INSERT of n rows with few distinct values and many NULLs, so that most queries have results.
func (g *generator) tableRows(name string, notNull []string, n int) marked {
	var rows marked
	for i := range max(n, 1) {
		var values []string
		for _, c := range tableColumns {
			value := plain(g.literal(c.class))
			if c.sql == "id" {
				value = fmt.Sprint(choose(g, i, i, i, g.IntN(n+1)))
			}
			if g.percent(15) && !slices.Contains(notNull, c.sql) {
				value = "NULL"
			}
			values = append(values, value)
		}
		if row := "(" + strings.Join(values, ", ") + ")"; i == 0 {
			rows = row
		} else {
			rows += mark(optional, ", "+row)
		}
	}
	if n == 0 {
		return "DELETE FROM " + name
	}
	// A row that repeats a key is skipped. ON CONFLICT would not work for a deferrable constraint.
	return fmt.Sprintf("INSERT INTO %s (id, a, b, t, k, f, v) SELECT DISTINCT ON (id::int) id::int, a::numeric, "+
		"b::numeric, t::text, k::%s, f::boolean, v::int[] FROM (VALUES %s) x(id, a, b, t, k, f, v) "+
		"ORDER BY id::int, a, b, t, k::text, f, v", name, g.typeOf(sample), rows)
}

// triggers returns the statements that create some triggers. None of them reads a table, because its result would
// depend on the order of the rows.
func (g *generator) triggers(t *table) (statements []marked) {
	create := func(kind, body, when string) {
		name := t.name + "_" + kind
		statements = append(statements,
			fmt.Sprintf("CREATE FUNCTION %s() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN %s END $$", name, body),
			fmt.Sprintf("CREATE TRIGGER %s %s EXECUTE FUNCTION %[1]s()", name, strings.Replace(when, "@", t.name, 1)))
	}
	row := scope{own: qualified("NEW", tableColumns), pure: true}
	if g.percent(30) {
		create("before", g.sometimes(40, func() marked { return g.fill(row, 1, "IF (@B) THEN RETURN NULL; END IF; ") })+
			g.fill(row, 1, "NEW.b := coalesce(@N, 1); RETURN NEW;"), "BEFORE INSERT OR UPDATE ON @ FOR EACH ROW")
	}
	if g.percent(25) {
		create("after", "INSERT INTO log VALUES (coalesce(NEW.id, OLD.id), OLD.b, NEW.b, TG_OP); RETURN NULL;",
			"AFTER INSERT OR UPDATE OR DELETE ON @ FOR EACH ROW")
	}
	if g.percent(25) {
		create("statement", "INSERT INTO log SELECT count(*), sum(a), max(b), TG_OP FROM changed; RETURN NULL;",
			"AFTER "+g.pick("INSERT", "UPDATE")+" ON @ REFERENCING NEW TABLE AS changed FOR EACH STATEMENT")
	}
	return statements
}

func (g *generator) policy(t *table) []marked {
	if !g.percent(25) {
		return nil
	}
	g.budget = 1
	row := scope{own: qualified(t.name, tableColumns), pure: len(g.tables) == 0}
	return []marked{
		fmt.Sprintf("CREATE POLICY visible ON %s USING (%s OR id < 3)%s", t.name, g.expression(row, truth, 1),
			g.sometimes(70, func() marked { return " WITH CHECK (true)" })),
		"ALTER TABLE " + t.name + " ENABLE ROW LEVEL SECURITY",
	}
}

// function returns the statement that creates a function. One that reads tables is never volatile, because it would
// then see the rows that its statement has modified so far.
func (g *generator) function(name string, pure bool) marked {
	f := function{name: name, parameters: append([]class{number}, g.classes(g.IntN(2))...), pure: pure}
	f.result = []class{choose(g, number, number, truth, g.class())}
	s := scope{pure: pure}
	var parameters []string
	for i, c := range f.parameters {
		parameters, s.outer = append(parameters, g.typeOf(c)), append(s.outer, column{fmt.Sprint("$", i+1), c})
	}
	g.budget = 2
	returns, volatility := g.typeOf(f.result[0]), "STABLE"
	var query, plpgsql marked
	switch {
	case pure:
		value := g.expression(s, f.result[0], 3)
		query, plpgsql, volatility = "SELECT "+value, "RETURN "+value, g.pick("STABLE", "VOLATILE")
	case g.percent(40):
		f.set, f.result = true, []class{number, g.class()}
		returns = fmt.Sprintf("TABLE (o1 numeric, o2 %s)", g.typeOf(f.result[1]))
		query = fmt.Sprintf("SELECT c1::numeric, c2::%s FROM (%s) q", g.typeOf(f.result[1]), g.query(s, f.result, 1))
		plpgsql = "RETURN QUERY " + query
	default:
		query = g.oneRow(s, f.result, 1)
		plpgsql = "RETURN (" + query + ")"
	}
	g.functions = append(g.functions, f)
	return fmt.Sprintf("CREATE FUNCTION %s(%s) RETURNS %s %s%s LANGUAGE %s", name, strings.Join(parameters, ", "),
		returns,
		volatility, g.sometimes(25, func() marked { return " STRICT" }),
		g.pick("sql AS $$ "+query+" $$", "sql BEGIN ATOMIC "+query+"; END", "plpgsql AS $$ BEGIN "+plpgsql+"; END $$"))
}
