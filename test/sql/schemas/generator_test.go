//go:build integration

package schemas

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// world has the objects of a database. All names are SQL text, with a schema unless they are built in.
type world struct {
	Objects  []object
	Types    []dataType
	Routines []routine
	// Members have been added to an extension. They are also among the Objects.
	Members []object
}

// object has a result of pg_identify_object.
type object struct{ Kind, Identity string }

// keywords returns the kind as statements spell it.
func (o object) keywords() string {
	return strings.ToUpper(strings.NewReplacer(" object", "", "-", " ").Replace(o.Kind))
}

// dataType is a type, or a relation with its row type.
type dataType struct {
	// Kind is a placeholder such as "enum" or "table". Base is the type of the elements, bounds or domain values.
	Name, Bare, Kind, Base, Parent string
	OID                            int
	Labels                         []string
	Columns                        []column
}

// column is a column of a relation, or any other value in scope.
type column struct {
	Name, Type string
	// Generated is set if the column cannot be assigned. Serial is set if it must be, because the servers may leave
	// different gaps in its sequence.
	Generated, Serial bool
}

// routine is a function, an aggregate, or an operator or a cast that calls a function.
type routine struct {
	Kind, Name, Result    string
	Arguments, Parameters []string
	Defaults              int
}

// isAdded selects the rows of pg_depend that ALTER EXTENSION … ADD has made. A comment marks the new members, because
// nothing else tells them from the original ones on both servers.
const isAdded = `(deptype = 'e' AND objid = ANY (ARRAY(
  SELECT objoid FROM pg_description WHERE objoid >= 16384 AND length(description) < 7)))`

// readWorld returns a world as JSON. It needs PostgreSQL and an empty search path.
const readWorld = `WITH added AS (
  SELECT classid, objid FROM pg_depend WHERE ` + isAdded + `
), own AS (
  SELECT classid, objid FROM pg_depend WHERE objid >= 16384
  UNION SELECT tableoid, oid FROM pg_namespace WHERE oid >= 16384 OR nspname = 'public'
  UNION SELECT tableoid, oid FROM pg_publication
  UNION SELECT tableoid, oid FROM pg_foreign_data_wrapper
  EXCEPT SELECT classid, objid FROM pg_depend
  WHERE objid >= 16384 AND (deptype = 'e' AND (classid, objid) NOT IN (TABLE added)
    OR deptype = 'i' AND classid <> 'pg_class'::regclass)
), objects AS (
  SELECT classid, objid, type AS kind, identity FROM own, pg_identify_object(classid, objid, 0)
  WHERE identity !~ 'hostile|pg_toast' AND type !~ 'default|publication |composite'
), types AS (
  SELECT t.oid::int, t.oid::regtype AS name, quote_ident(typname) AS bare,
    CASE WHEN typcategory = 'A' AND typtype = 'b' THEN 'array' ELSE
      '{"e": "enum", "d": "domain", "r": "range", "m": "multirange", "b": "extension", "cc": "composite",
        "cr": "table", "cf": "table", "cp": "partitioned", "cv": "view", "cm": "materialized"}'::json
        ->> concat(typtype, relkind)
    END AS kind,
    coalesce(rngsubtype, nullif(typbasetype, 0), typelem)::regtype AS base,
    (SELECT min(inhparent)::regclass FROM pg_inherits WHERE inhrelid = typrelid) AS parent,
    ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY 1) AS labels,
    ARRAY(SELECT json_build_object('name', quote_ident(attname), 'type', atttypid::regtype,
        'generated', attgenerated <> '', 'serial', attidentity <> '' OR coalesce(adbin::text ~ 'funcid 1574 ', false))
      FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
      WHERE attrelid = typrelid AND attnum > 0 AND NOT attisdropped ORDER BY attnum) AS columns
  FROM pg_type t LEFT JOIN pg_class c ON c.oid = typrelid LEFT JOIN pg_range ON rngtypid = t.oid
  WHERE t.oid >= 16384 AND t.oid::regtype::text !~ 'hostile|ghstore'
), routines AS (
  SELECT kind, name, prorettype::regtype AS result, proargtypes::regtype[] AS arguments, pronargdefaults AS defaults,
    ARRAY(SELECT quote_ident(unnest(proargnames))) AS parameters
  FROM (
    SELECT kind, objid, substring(identity FROM '^[^(]*') FROM objects WHERE kind IN ('function', 'aggregate')
    UNION SELECT kind, oprcode, substring(identity FROM '^[^(]*') FROM objects JOIN pg_operator ON oid = objid
    UNION SELECT kind, castfunc, '' FROM objects JOIN pg_cast ON oid = objid
  ) r (kind, id, name) JOIN pg_proc ON oid = id
)
SELECT json_build_object('objects', ARRAY(SELECT o FROM objects o ORDER BY kind, identity),
  'members', ARRAY(SELECT o FROM objects o WHERE (classid, objid) IN (TABLE added) ORDER BY kind, identity),
  'types', ARRAY(SELECT t FROM types t ORDER BY name::text),
  'routines', ARRAY(SELECT r FROM routines r ORDER BY r::text))`

// generator expands one template. It is copied for each template and query within that.
type generator struct {
	*rand.Rand
	*world
	scope      []column
	volatility volatility
	depth      int
	// t and u are the types T and U, or empty until they are used.
	t, u     string
	relation dataType
	routine  routine
	// fields are the names that {field} and {key} have declared. from is the text of {from}.
	fields []string
	from   string
}

// impossible is the panic that abandons a template for which an object is missing.
type impossible struct{}

func pick[T any](g *generator, list []T) T {
	if len(list) == 0 {
		panic(impossible{})
	}
	return list[g.IntN(len(list))]
}

func pickIf[T any](g *generator, list []T, keep func(T) bool) T {
	return pick(g, slices.DeleteFunc(slices.Clone(list), func(x T) bool { return !keep(x) }))
}

// unused returns a name from a pool that is not in taken, and adds it.
func (g *generator) unused(pool []string, taken *[]string) string {
	name := pickIf(g, pool, func(name string) bool { return !slices.Contains(*taken, name) })
	*taken = append(slices.Clip(*taken), name)
	return name
}

var placeholders = regexp.MustCompile(`\{[^{}]*\}`)

// expand returns the text for a template, or "" if that is impossible.
func (g generator) expand(template string) (text string) {
	defer func() {
		if r := recover(); r != nil && r != (impossible{}) {
			panic(r)
		}
	}()
	if strings.Contains(template, "{from}") && !strings.Contains(template, "{inner}") {
		g.placeholder("inner")
	}
	return placeholders.ReplaceAllStringFunc(template, func(p string) string { return g.placeholder(p[1 : len(p)-1]) })
}

// statement expands one of the templates, or returns "" if it finds none that is possible.
func (g *generator) statement(templates []string) (sql string) {
	for try := 0; sql == "" && try < 20; try++ {
		sql = g.expand(pick(g, templates))
	}
	return sql
}

func (g *generator) placeholder(p string) string {
	switch {
	case strings.Contains(p, "|"):
		return pick(g, strings.Split(p, "|"))
	case p[0] == ':':
		return g.objectOf(p[1:])
	case p[0] == '\'':
		return quoted(g.objectOf(p[1:]))
	}
	for _, f := range []func(string) (string, bool){g.nameFor, g.scopeFor, g.valueFor} {
		if text, known := f(p); known {
			return text
		}
	}
	panic("unknown placeholder " + p)
}

// nameFor expands the placeholders that stand for names.
func (g *generator) nameFor(p string) (text string, known bool) {
	switch p {
	case "name", "col", "label", "op", "namespace":
		return pick(g, map[string][]string{
			"name": names, "col": columnNames, "label": labels, "op": operatorNames, "namespace": schemaNames,
		}[p]), true
	case "new":
		return g.newName(), true
	case "T":
		return g.short(g.typeIn(&g.t)), true
	case "U":
		return g.short(g.typeIn(&g.u)), true
	case "R":
		return g.relation.Name, true
	case "F":
		return g.short(g.routine.Name), true
	case "C":
		c := pick(g, g.relation.Columns)
		g.t = c.Type
		return c.Name, true
	case "parent":
		return g.relation.Parent, true
	case "trigger", "event_trigger":
		return pickIf(g, g.Routines, func(r routine) bool { return r.Result == p }).Name, true
	case "member":
		o := pick(g, g.Members)
		return o.keywords() + " " + o.Identity, true
	case "addition":
		o := g.anyObject("object")
		return o + "; COMMENT ON " + o + " IS 'added'", true
	case "object", "rename", "drop":
		return g.anyObject(p), true
	}
	return "", false
}

// scopeFor expands the placeholders that choose a relation or a routine, or that change the scope.
func (g *generator) scopeFor(p string) (text string, known bool) {
	switch p {
	case "table", "partitioned", "view", "materialized", "composite", "enum", "domain", "relation":
		g.relation = g.typeOf(p)
		g.t = cmp.Or(map[string]string{"domain": g.relation.Base, "composite": g.relation.Name}[p], g.t)
		g.scope, text = g.columnsOf(g.relation, ""), g.short(g.relation.Name)
	case "hidden": // It chooses a table without naming it or changing the scope.
		g.relation = g.typeOf("table")
	case "holder": // It is like {hidden} for a table with a composite column.
		isComposite := func(c column) bool { return g.typeNamed(c.Type).Kind == "composite" }
		g.relation = pickIf(g, g.Types, func(t dataType) bool {
			return t.Kind == "table" && slices.ContainsFunc(t.Columns, isComposite)
		})
	case "newest":
		g.relation = slices.MaxFunc(g.Types, func(a, b dataType) int { return a.OID - b.OID })
	case "child":
		g.relation = pickIf(g, g.Types, func(t dataType) bool { return t.Parent != "" })
	case "columns":
		g.scope = g.columnsOf(g.relation, "")
	case "NEW", "OLD":
		g.scope = g.columnsOf(g.relation, p+".")
	case "value":
		g.scope = []column{{Name: "VALUE", Type: g.t}}
	case "operands":
		g.scope = []column{{Name: "$1", Type: g.t}, {Name: "$2", Type: g.t}}
	case "key":
		g.fields, g.scope, text = []string{"a"}, []column{{Name: "a", Type: "integer"}}, "a integer"
	case "field":
		g.t, text = g.anyType(), g.unused(columnNames, &g.fields)
		g.scope = append(slices.Clip(g.scope), column{Name: text, Type: g.t})
		text += " " + g.short(g.t)
	case "parameter":
		text = pick(g, g.routine.Parameters)
		g.scope = []column{{Name: text, Type: g.t}}
	case "unary", "binary": // They choose the function F. T and U become its first and its last other type.
		count := map[string]int{"unary": 1, "binary": 2}[p]
		g.routine = pickIf(g, g.Routines, func(r routine) bool {
			return r.Kind == "function" && len(r.Arguments) == count
		})
		g.t, g.u = g.routine.Arguments[0], append(slices.Clip(g.routine.Arguments), g.routine.Result)[1]
	case "stable":
		g.volatility = stable
	case "queries":
		g.volatility = withQueries
	case "inner": // It brings the columns of {from} into scope, by default at the start of the template.
		g.from, _ = g.fromClause()
	case "from":
		text = g.from
	default:
		return "", false
	}
	return text, true
}

// valueFor expands the placeholders that stand for expressions and queries.
func (g *generator) valueFor(p string) (text string, known bool) {
	switch p {
	case "t":
		text = g.expression(g.typeIn(&g.t))
	case "u":
		text = g.expression(g.typeIn(&g.u))
	case "int", "text", "bool":
		text = g.expression(map[string]string{"int": "integer", "text": "text", "bool": "boolean"}[p])
	case "check": // Most constraints accept all rows, so that tables do not stay empty.
		text = g.expression("boolean") + strings.Repeat(" IS NOT NULL", min(g.IntN(5), 1))
	case "closed":
		closed := *g
		closed.scope = nil
		text = "(" + closed.assigned(g.t) + ")"
	case "constant":
		text = g.constant(g.t)
	case "mention":
		t := pickIf(g, g.Types, func(t dataType) bool { return t.Kind != "array" && !t.isRelation() })
		text = quoted("x::" + t.Bare)
	case "generated":
		t := g.anyType()
		text = fmt.Sprintf("%s %s GENERATED ALWAYS AS (%s) STORED", g.unused(columnNames, &g.fields), t, g.assigned(t))
	case "row":
		text = g.row(g.assigned, 3)
	case "constants":
		text = g.row(g.constant, 3)
	case "minimum":
		text = g.row(g.constant, 1)
	case "tableoid":
		text = pickIf(g, g.scope, func(c column) bool { return c.Type == "oid" }).Name
	case "call", "operation", "cast", "aggregate":
		text = g.call(p)
	case "selection":
		of := func(c column) bool { return c.Type == g.t }
		t := pickIf(g, g.Types, func(t dataType) bool { return slices.ContainsFunc(t.Columns, of) })
		text = "(" + g.expression(t.Name) + ")." + pickIf(g, t.Columns, of).Name
	case "construction":
		text = g.construction(g.t) + "::" + g.short(g.t)
	case "query":
		text, _ = g.query(nil)
	case "replacement":
		g.scope = nil
		text, _ = g.query(g.relation.Columns)
	default:
		return "", false
	}
	return text, true
}

func quoted(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

// newName usually avoids the names of the relations and types in its schema.
func (g *generator) newName() string {
	for {
		name := g.objectOf("schema") + "." + pick(g, names)
		if g.typeNamed(name).Kind == "" || g.IntN(8) == 0 {
			return g.short(name)
		}
	}
}

// short sometimes leaves a name to the search path, which may find another object. The system catalogs of the two
// servers differ, so it does not let one take the place of a table.
func (g *generator) short(name string) string {
	if g.IntN(2) == 0 && !strings.Contains(name, "pg_am") {
		return strings.TrimPrefix(name, "public.")
	}
	return name
}

func (g *generator) objectOf(kind string) string {
	return pickIf(g, g.Objects, func(o object) bool { return o.Kind == kind }).Identity
}

// anyObject returns the kind and the name of an object, or the statement that renames or drops it.
func (g *generator) anyObject(action string) string {
	o := pick(g, g.Objects)
	kind, name := o.keywords(), pick(g, names)
	if owner, isConstraint := strings.CutSuffix(kind, " CONSTRAINT"); isConstraint {
		constraint, of, _ := strings.Cut(o.Identity, " on ")
		return map[string]string{
			"object": "CONSTRAINT " + constraint + " ON " + strings.TrimPrefix(owner, "TABLE") + " " + of,
			"rename": "ALTER " + owner + " " + of + " RENAME CONSTRAINT " + constraint + " TO " + name,
			"drop":   "ALTER " + owner + " " + of + " DROP CONSTRAINT " + constraint,
		}[action]
	}
	if o == (object{"schema", "public"}) { // Most of a round would be lost with it.
		panic(impossible{})
	} else if kind == "SCHEMA" {
		name = pick(g, schemaNames)
	}
	both := kind + " " + g.short(o.Identity)
	return map[string]string{
		"object": both, "rename": "ALTER " + both + " RENAME TO " + name, "drop": "DROP " + both,
	}[action]
}

func (t dataType) isRelation() bool {
	return t.Kind != "composite" && len(t.Columns) > 0
}

func (g *generator) typeOf(kind string) dataType {
	return pickIf(g, g.Types, func(t dataType) bool {
		return t.Kind == kind || (kind == "table" && t.Kind == "partitioned") || (kind == "relation" && t.isRelation())
	})
}

func (g *generator) typeNamed(name string) dataType {
	if i := slices.IndexFunc(g.Types, func(t dataType) bool { return t.Name == name }); i >= 0 {
		return g.Types[i]
	}
	return dataType{Name: name}
}

// anyType prefers the types that are in scope, and those that were created for their own sake.
func (g *generator) anyType() string {
	all := []string{"integer", "integer", "text", "text", "boolean"}
	for _, t := range g.Types {
		if (!t.isRelation() && t.Kind != "array" && t.Kind != "multirange") || g.IntN(12) == 0 {
			all = append(all, t.Name)
		}
	}
	for _, c := range g.scope {
		if c.Type != "oid" {
			all = append(all, c.Type)
		}
	}
	return pick(g, all)
}

func (g *generator) typeIn(variable *string) string {
	if *variable == "" {
		*variable = g.anyType()
	}
	return *variable
}

// columnsOf returns the values that a relation brings into scope. prefix is empty or a name with a period.
func (g *generator) columnsOf(t dataType, prefix string) (scope []column) {
	for _, c := range t.Columns {
		scope = append(scope, column{Name: prefix + c.Name, Type: c.Type})
	}
	if t.isRelation() && t.Kind != "view" {
		scope = append(scope, column{Name: prefix + "tableoid", Type: "oid"})
	}
	if prefix != "" && t.Name != "" {
		scope = append(scope, column{Name: "COALESCE(" + prefix + "*)", Type: t.Name})
	}
	return scope
}

// expression returns an expression of a type.
func (g *generator) expression(t string) string {
	var templates []string
	for _, byType := range expressions[:g.volatility+1] {
		templates = slices.Concat(templates, byType[""], byType[t], byType[t])
	}
	inner := *g
	inner.t, inner.u, inner.depth = t, "", g.depth+1
	for try := 0; try < 4 && g.IntN(4) > g.depth; try++ {
		if text := inner.expand(pick(g, templates)); text != "" {
			return text
		}
	}
	of := func(c column) bool { return c.Type == t }
	if slices.ContainsFunc(g.scope, of) && g.IntN(5) > 0 {
		return pickIf(g, g.scope, of).Name
	}
	if t == "integer" {
		return strconv.Itoa(g.IntN(4))
	}
	return g.constant(t) + "::" + g.short(t)
}

// assigned returns an expression for a place that has a type, so it need not have that type itself.
func (g *generator) assigned(t string) string {
	switch kind := g.typeNamed(t).Kind; {
	case kind == "composite" && g.IntN(3) > 0:
		return g.construction(t)
	case t == "integer" && g.scope == nil && g.volatility == stable && g.IntN(3) == 0:
		return cmp.Or(g.expand("sign(nextval({'sequence}))"), "0")
	case g.IntN(4) == 0:
		return g.constant(t)
	}
	return g.expression(t)
}

// construction returns an expression that builds a value of a type from its parts, and that needs a cast.
func (g *generator) construction(name string) string {
	inner, t := *g, g.typeNamed(name)
	inner.depth++
	switch {
	case t.Kind == "array":
		return "ARRAY[" + inner.expression(t.Base) + "]"
	case t.Kind == "domain":
		return "(" + inner.expression(t.Base) + ")"
	case t.Kind == "range":
		return name + "(" + inner.expression(t.Base) + ", NULL)"
	case len(t.Columns) == 0:
		panic(impossible{})
	}
	return "ROW(" + join(t.Columns, func(c column) string { return inner.expression(c.Type) }) + ")"
}

func join[T any](list []T, text func(T) string) string {
	texts := make([]string, len(list))
	for i, x := range list {
		texts[i] = text(x)
	}
	return strings.Join(texts, ", ")
}

// constant returns an untyped literal for a type.
func (g *generator) constant(t string) string { return quoted(g.input(t)) }

var escapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// input returns a value of a type in its text format.
func (g *generator) input(name string) string {
	nested := func(t string) string { return `"` + escapes.Replace(g.input(t)) + `"` }
	switch t := g.typeNamed(name); {
	case t.Kind == "enum":
		return pick(g, t.Labels)
	case t.Kind == "domain":
		return g.input(t.Base)
	case t.Kind == "array":
		return "{" + nested(t.Base) + "}"
	case t.Kind == "range":
		return "[" + nested(t.Base) + ",)"
	case t.Kind == "multirange" || strings.HasSuffix(name, "[]"):
		return "{}"
	case strings.HasSuffix(name, "hstore"):
		return "a=>b"
	case t.Kind != "" && t.Kind != "extension":
		fields := join(t.Columns, func(c column) string { return nested(c.Type) })
		return "(" + strings.ReplaceAll(fields, `", `, `",`) + ")"
	case name == "boolean":
		return pick(g, []string{"t", "t", "f"})
	case name == "text":
		forms := []string{"%.0sa", "%.0sB", "x::%s", "x::%s", "%s(1)", "nextval('%s')"}
		return fmt.Sprintf(pick(g, forms), g.bareName())
	}
	return strconv.Itoa(1 + g.IntN(3))
}

// bareName prefers the names that are in use.
func (g *generator) bareName() string {
	if t := g.typeNamed(g.anyType()); t.Bare != "" {
		return t.Bare
	}
	return pick(g, names)
}

// row returns the columns and the values of an INSERT into the relation. One column in n is left to its default.
func (g *generator) row(value func(t string) string, n int) string {
	columns := slices.DeleteFunc(slices.Clone(g.relation.Columns), func(c column) bool {
		return c.Generated || (!c.Serial && c.Name != "a" && g.IntN(n) == 0)
	})
	if len(columns) == 0 {
		return "DEFAULT VALUES"
	}
	return "(" + join(columns, func(c column) string { return c.Name }) + ") VALUES (" +
		join(columns, func(c column) string { return value(c.Type) }) + ")"
}

// call returns a use of a routine whose result has the type T.
func (g *generator) call(form string) string {
	kind := cmp.Or(map[string]string{"call": "function", "operation": "operator"}[form], form)
	r := pickIf(g, g.Routines, func(r routine) bool {
		return r.Kind == kind && r.Result == g.t && len(r.Arguments) > 0
	})
	arguments := r.Arguments[:len(r.Arguments)-g.IntN(r.Defaults+1)]
	first := g.expression(r.Arguments[0])
	switch form {
	case "operation":
		return "(" + first + " OPERATOR(" + g.short(r.Name) + ") " + g.expression(r.Arguments[1]) + ")"
	case "cast":
		return "(" + first + ")::" + r.Result
	case "aggregate":
		return g.short(r.Name) + "(" + first + " ORDER BY " + first + ")"
	}
	if len(arguments) == 2 && len(r.Parameters) == 2 && g.IntN(3) == 0 {
		first += ", " + r.Parameters[1] + " => " + g.assigned(arguments[1])
	} else if len(arguments) == 2 {
		first += ", " + g.assigned(arguments[1])
	}
	return g.short(r.Name) + "(" + first + ")"
}

// query returns a query and its columns, which are those of wanted unless that is nil.
func (g generator) query(wanted []column) (sql string, columns []column) {
	outer := g
	outer.depth++
	g.volatility = withQueries
	from, all := g.fromClause()
	if wanted == nil && all != nil && g.IntN(3) == 0 {
		return "SELECT * " + from, all
	}
	var taken []string
	for columns = wanted; wanted == nil && len(columns) <= g.IntN(3); {
		columns = append(columns, column{Name: g.unused(columnNames, &taken), Type: g.anyType()})
	}
	sql = join(columns, func(c column) string { return g.expression(c.Type) + " AS " + c.Name }) + " " + from
	switch g.IntN(8 + 8*g.depth) {
	case 0:
		return "SELECT DISTINCT " + sql, columns
	case 1:
		return "SELECT " + sql + " ORDER BY 1", columns
	case 2:
		other, _ := outer.query(columns)
		return "SELECT " + sql + pick(&g, []string{" UNION (", " UNION ALL (", " EXCEPT ("}) + other + ")", columns
	case 3:
		name, list := pick(&g, names), join(columns, func(c column) string { return c.Name })
		return fmt.Sprintf("WITH %s AS (SELECT %s) SELECT %s FROM %[1]s GROUP BY %[3]s", name, sql, list), columns
	}
	return "SELECT " + sql, columns
}

// fromClause returns FROM and WHERE, and brings their columns into scope. all has the columns of *, or is nil if they
// have repeated names.
func (g *generator) fromClause() (sql string, all []column) {
	var aliases []string
	sql, all, scope := g.fromItem(&aliases)
	if g.IntN(2+2*g.depth) == 0 {
		right, columns, more := g.fromItem(&aliases)
		scope = append(scope, more...)
		common := slices.DeleteFunc(slices.Clone(columns), func(c column) bool {
			return !slices.ContainsFunc(all, func(o column) bool { return o.Name == c.Name && o.Type == c.Type })
		})
		kind := pick(g, []string{" JOIN ", " JOIN ", " LEFT JOIN ", " FULL JOIN "})
		switch all = nil; {
		case len(common) == 0:
			sql += ", " + right
		case g.IntN(3) == 0:
			sql += " NATURAL" + kind + right
		default:
			merged := pick(g, common)
			sql, scope = sql+kind+right+" USING ("+merged.Name+")", append(scope, merged)
		}
	} else {
		scope = append(scope, all...)
	}
	// An alias hides the outer item of the same name.
	g.scope = append(scope, slices.DeleteFunc(slices.Clone(g.scope), func(c column) bool {
		return slices.ContainsFunc(aliases, func(alias string) bool { return strings.Contains(c.Name, alias+".") })
	})...)
	if g.IntN(3) == 0 {
		inner := *g
		inner.depth++
		sql += " WHERE " + inner.expression("boolean")
	}
	return "FROM " + sql, all
}

// fromItem returns an item of FROM, its columns, and the values that it brings into scope.
func (g *generator) fromItem(aliases *[]string) (sql string, columns, scope []column) {
	t := g.typeOf("relation")
	alias, inner := t.Bare, *g
	inner.depth++
	if slices.Contains(*aliases, alias) || g.IntN(2) == 0 {
		alias = g.unused(names, aliases)
	}
	*aliases = append(*aliases, alias)
	switch g.IntN(12 + 6*g.depth) {
	case 0:
		sql, columns = inner.query(nil)
		sql, t = "LATERAL ("+sql+") "+alias, dataType{Columns: columns}
	case 1, 2:
		sql = fmt.Sprintf("(WITH %s AS (SELECT * FROM %s) SELECT * FROM %[1]s) %[3]s", t.Bare, g.short(t.Name), alias)
		t = dataType{Columns: t.Columns}
	case 3:
		t = pickIf(g, g.Types, func(t dataType) bool { return len(t.Columns) > 0 })
		sql, t = "unnest(ARRAY["+inner.expression(t.Name)+"]) "+alias, dataType{Columns: t.Columns}
	case 4:
		r := pickIf(g, g.Routines, func(r routine) bool {
			return r.Kind == "function" && len(g.typeNamed(r.Result).Columns) > 0
		})
		sql = r.Name + "(" + join(r.Arguments, inner.expression) + ") " + alias
		t = dataType{Columns: g.typeNamed(r.Result).Columns}
	case 5:
		t.Columns = slices.Clone(t.Columns)
		t.Columns[0].Name = "renamed"
		sql = g.short(t.Name) + " " + alias + " (renamed)"
	default:
		sql = pick(g, []string{"", "", "", "ONLY "}) + g.short(t.Name) + strings.TrimSuffix(" "+alias, " "+t.Bare)
	}
	for _, c := range t.Columns {
		columns = append(columns, column{Name: c.Name, Type: c.Type})
	}
	return sql, columns, g.columnsOf(t, alias+".")
}
