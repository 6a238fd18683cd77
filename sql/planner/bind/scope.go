package bind

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// clause describes the clause that contains an expression: its name in errors, and which kinds of functions it allows.
// It corresponds to ParseExprKind in PostgreSQL.
type clause struct {
	name                      string
	aggregates, windows, sets bool
}

var (
	clauseSelect    = clause{"SELECT", true, true, true}
	clauseOrderBy   = clause{"ORDER BY", true, true, true}
	clauseDistinct  = clause{"DISTINCT ON", true, true, true}
	clauseGroupBy   = clause{"GROUP BY", false, false, true}
	clauseHaving    = clause{"HAVING", true, false, false}
	clauseWhere     = clause{"WHERE", false, false, false}
	clauseJoin      = clause{"JOIN conditions", false, false, false}
	clauseFrom      = clause{"functions in FROM", false, false, true}
	clauseFilter    = clause{"FILTER", false, false, false}
	clauseLimit     = clause{"LIMIT", false, false, false}
	clauseOffset    = clause{"OFFSET", false, false, false}
	clauseValues    = clause{"VALUES", false, false, false}
	clauseOnlyRow   = clause{"VALUES", false, false, true} // the only row of an INSERT
	clauseReturning = clause{"RETURNING", false, false, false}
	clauseUpdate    = clause{"UPDATE", false, false, false}
	clausePartition = clause{"window definitions", true, false, false}
)

// scope holds the names that are visible at one query level, and the calls collected there. It corresponds to
// ParseState in PostgreSQL.
type scope struct {
	parent    *scope
	relations []*relation
	// mentioned are all FROM items in written order, including those that are not visible. Hints in errors use them.
	mentioned []*relation
	ctes      *cteScope
	clause    clause
	// top is true for the outermost level of the statement.
	top bool
	// merge is the statement whose scope this is, if that is a MERGE.
	merge *parser.Merge
	// oldRow and newRow make the relations old and new of a RETURNING list. They are nil elsewhere.
	oldRow, newRow func() *relation
	// aggregates, windows and sets are the calls bound so far. Expressions refer to their result columns.
	aggregates []*aggregateCall
	windows    []*windowCall
	sets       []*setCall
	// named are the windows of the WINDOW clause.
	named []*parser.Window
	// boundWindows caches the named windows that have been bound. Binding one again for each use would take exponential
	// time in nested subqueries.
	boundWindows map[*parser.Window]*windowCall
	// insideAggregate and insideWindow are set while the arguments of such a call are being bound.
	insideAggregate, insideWindow bool
	// groupings are the GROUPING(…) calls, which are resolved once the grouping sets are known.
	groupings []*groupingCall
	// catalogTable is set while an expression of that table, such as a check constraint, is bound outside a query.
	catalogTable *catalog.Table
	// locks are the query's locking clauses, which also apply to the subqueries and views in FROM.
	locks []parser.Lock
	// repeated maps the column of a volatile aggregate or window call to that of the first equal call.
	repeated map[plan.ColumnID]plan.Scalar
	// lateralActive is set while binding a LATERAL item, which can see the lateralOnly relations.
	lateralActive bool
	// writable is true if the statement may modify the tables in FROM, as MySQL's multi-table UPDATE and DELETE do.
	// Their scans then also read the columns that a schema change has made visible only to writes.
	writable bool
	// targets is the select list, if the dialect lets HAVING, GROUP BY and ORDER BY expressions refer to its aliases,
	// as MySQL does. If a name matches both an alias and a column in FROM, the column wins unless the callback
	// preferred returns true for that name. See scope.target.
	targets   []target
	preferred func(name string) bool
	// pathLengths maps the path variables of a GRAPH_TABLE to the columns that hold their numbers of edges.
	pathLengths map[string]plan.ColumnID
}

// relation is a FROM item as name resolution sees it.
type relation struct {
	name string // the alias, or the table's own name
	// schema is the table's schema, or "" if an alias hides it.
	schema  string
	table   *catalog.Table
	columns []relationColumn
	// current has the columns that the relation has now, if columns has those of an earlier time. See binder.freeze.
	current []relationColumn
	// nameVisible allows qualified references, and columnsVisible allows unqualified ones.
	nameVisible, columnsVisible bool
	// lateralOnly is set while later items of the same FROM clause are being bound, and hides the relation from all but
	// the LATERAL ones. If lateralAllowed is false, even a LATERAL reference is an error, as it is from the right side
	// of a RIGHT JOIN to the left side.
	lateralOnly, lateralAllowed bool
	// scalar is true for a function with a non-composite result. Its whole row is that single value.
	scalar bool
	// nullable is true on the nullable side of an outer join. presence then returns a column that is NULL exactly in
	// the NULL-extended rows.
	nullable bool
	presence func() plan.ColumnID
	// exists, if set, is the condition under which the relation old or new has a row.
	exists plan.Scalar
	// scan is the plan node that reads the table. It is nil if the relation is not a stored table, for example if it is
	// a subquery or a function.
	scan *plan.Scan
	// query is true for a subquery or view. locked are its tables whose rows the enclosing query must lock.
	query  bool
	locked []plan.LockedTable
	// isCTE and sequence identify the other kinds of relations.
	isCTE, sequence bool
	// view is set for a view, and returned to the type of the rows of a function or of EXCLUDED.
	view     *catalog.View
	returned *types.T
	// pastRow is the type of the whole row of a relation that is read at an earlier time.
	pastRow *types.T
	// use records the privileges that this reference to a table or view requires. It is nil for other relations.
	use *relationUse
	// recursive is true for the self-reference of a recursive CTE.
	recursive bool
	// graphElement is true for an element variable of GRAPH_TABLE, whose columns are properties.
	graphElement bool
}

// relationColumn is a column of a relation.
type relationColumn struct {
	name   string
	value  plan.Scalar
	hidden bool   // omitted from *
	label  string // label is the name that a MySQL client sees for the column; see parser.Target.
	// For a column of a table or view, use and id say where a reference to it is recorded for the privilege check. Code
	// that binds such a reference must call the read method instead of using the value field directly.
	use *relationUse
	id  catalog.ColumnID
}

func (s *scope) within(p clause, f func() error) error {
	before := s.clause
	s.clause = p
	err := f()
	s.clause = before
	return err
}

// columnByName resolves an unqualified column name in s or an enclosing scope. It returns nil if there is no such
// column.
func (b *binder) columnByName(s *scope, name string, at parser.Position) (plan.Scalar, *relation, error) {
	if b.trace != nil {
		b.trace.unqualified = append(b.trace.unqualified, name)
	}
	for level := s; level != nil; level = level.parent {
		var found plan.Scalar
		var from *relation
		for _, r := range level.relations {
			if !r.columnsVisible {
				continue
			}
			if r.lateralOnly && !level.lateralActive {
				continue
			}
			v, ok := r.column(b, name)
			if ok == 0 {
				continue
			}
			if r.lateralOnly && !r.lateralAllowed {
				return nil, nil, b.badLateral(r, at)
			}
			if ok > 1 || found != nil {
				return nil, nil, b.fail(at, pgerror.AmbiguousColumn, "column reference %q is ambiguous", name)
			}
			found, from = v, r
		}
		if found != nil || level.hidesOuter(name) {
			return found, from, nil
		}
	}
	return nil, nil, nil
}

// column returns a column with the given name, and the number of such columns.
func (r *relation) column(b *binder, name string) (plan.Scalar, int) {
	var found plan.Scalar
	n := 0
	for i := range r.columns {
		if r.columns[i].name == name {
			found = r.columns[i].read(b)
			n++
		}
	}
	return found, n
}

// relationNamed resolves the name of a FROM item in s or an enclosing scope. It returns nil if there is no such item.
func (b *binder) relationNamed(s *scope, schema, name string, at parser.Position) (*relation, error) {
	for level := s; level != nil; level = level.parent {
		var found *relation
		for _, r := range level.relations {
			if !r.nameVisible || r.name != name || (schema != "" && r.schema != schema) {
				continue
			}
			if r.lateralOnly && !level.lateralActive {
				continue
			}
			if r.lateralOnly && !r.lateralAllowed {
				return nil, b.badLateral(r, at)
			}
			if found != nil {
				return nil, b.fail(at, pgerror.AmbiguousAlias, "table reference %q is ambiguous", name)
			}
			found = r
		}
		if found != nil {
			return found, nil
		}
	}
	if schema != "" {
		return nil, nil
	}
	return b.rowVersion(s, name), nil
}

func (b *binder) badLateral(r *relation, at parser.Position) error {
	return b.fail(at, pgerror.InvalidColumnReference, "invalid reference to FROM-clause entry for table %q", r.name).
		WithDetail("The combining JOIN type must be INNER or LEFT for a LATERAL reference.")
}

// columnReference binds a possibly qualified name in an expression.
func (b *binder) columnReference(s *scope, e *parser.ColumnReference) (plan.Scalar, error) {
	if e.Star {
		return b.starReference(s, e)
	}
	if v, err := b.storedColumn(s, e); v != nil || err != nil {
		return v, err
	}
	names := e.Names
	if err := b.noteColumnName(names[len(names)-1]); err != nil {
		return nil, err
	}
	if s.catalogTable != nil && len(names) == 2 && names[0] == s.catalogTable.Name {
		names = names[1:]
	}
	switch len(names) {
	case 1:
		v, r, err := b.columnByName(s, names[0], e.Position)
		if target := s.target(names[0], v != nil && s.hasRelation(r)); target != nil {
			return target, nil
		}
		if err != nil {
			return nil, err
		}
		if v != nil {
			return b.positionedVariable(v, r, names[0], e.Position), nil
		}
		for level := s.parent; level != nil; level = level.parent {
			if target := level.target(names[0], false); target != nil {
				return target, nil
			}
		}
		// The name of a relation stands for its whole row.
		r, err = b.relationNamed(s, "", names[0], e.Position)
		if err != nil {
			return nil, err
		}
		if r != nil && r.graphElement {
			return nil, b.elementAsValue(r, e.Position)
		}
		if r != nil {
			return b.wholeRow(r, false), nil
		}
		if v := b.constantSystemColumn(s, "", names[0]); v != nil {
			return v, nil
		}
		return nil, b.unknownColumn(s, "", names[0], e.Position)
	case 2:
		return b.qualifiedColumn(s, "", names[0], names[1], e)
	case 3:
		return b.qualifiedColumn(s, names[0], names[1], names[2], e)
	case 4:
		if d := b.c.Resolver.CurrentDatabase(); d != nil && d.Name != names[0] {
			return nil, b.fail(e.Position, pgerror.FeatureNotSupported,
				"cross-database references are not implemented: %s", strings.Join(names, "."))
		}
		return b.qualifiedColumn(s, names[1], names[2], names[3], e)
	}
	return nil, b.fail(e.Position, pgerror.Syntax, "improper qualified name (too many dotted names): %s",
		strings.Join(names, "."))
}

func (s *scope) hasRelation(r *relation) bool { return slices.Contains(s.relations, r) }

// starReference binds relation.* where a single value is expected, as the whole row.
func (b *binder) starReference(s *scope, e *parser.ColumnReference) (plan.Scalar, error) {
	if len(e.Names) == 0 {
		return nil, b.fail(e.Position, pgerror.Syntax, "row expansion via \"*\" is not supported here")
	}
	schema, name := "", e.Names[len(e.Names)-1]
	if len(e.Names) > 1 {
		schema = e.Names[len(e.Names)-2]
	}
	r, err := b.relationNamed(s, schema, name, e.Position)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, b.missingFrom(s, schema, name, e.Position)
	}
	if r.graphElement {
		return nil, b.elementAsValue(r, e.Position)
	}
	return b.wholeRow(r, true), nil
}

func (b *binder) qualifiedColumn(
	s *scope, schema, table, column string, e *parser.ColumnReference,
) (plan.Scalar, error) {
	r, err := b.relationNamed(s, schema, table, e.Position)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, b.missingFrom(s, schema, table, e.Position)
	}
	v, n := r.column(b, column)
	switch {
	case n > 1:
		return nil, b.fail(e.Position, pgerror.AmbiguousColumn, "column reference %q is ambiguous", column)
	case n == 1:
		return b.positionedVariable(v, r, column, e.Position), nil
	case r.graphElement:
		return nil, b.unknownProperty(r, column, e.Position)
	}
	if v := b.constantSystemColumn(s, table, column); v != nil {
		return v, nil
	}
	if column == table && r.scalar {
		return b.wholeRow(r, false), nil
	}
	if e.ColumnOnly || b.stored != nil {
		return nil, b.unknownColumn(s, table, column, e.Position)
	}
	if call := b.attributeCall(column, b.wholeRow(r, true)); call != nil {
		return call, nil
	}
	if call := b.attributeAggregate(column, b.wholeRow(r, true), e); call != nil {
		return b.aggregate(s, column, call)
	}
	return nil, b.unknownColumn(s, table, column, e.Position)
}

// positionedVariable returns a copy of a column reference that has its position in the query string.
func (b *binder) positionedVariable(v plan.Scalar, r *relation, name string, at parser.Position) plan.Scalar {
	x, ok := v.(*plan.Variable)
	if !ok {
		return b.trace.throughAlias(v, r, name)
	}
	if label := b.label(x.ID); r != nil && label.relation == "" {
		label.relation = r.name
	}
	x = &plan.Variable{ID: x.ID, T: x.T, Position: b.at(at)}
	if b.trace != nil && r.name != "" && b.trace.owners[x.ID] != r {
		b.trace.names[x] = columnName{r, name}
	}
	return x
}

// wholeRow returns the row of a relation as one value. star is true if it was written with ".*". As in PostgreSQL, the
// fields of a table's or view's row have the names of its columns, regardless of aliases in FROM.
func (b *binder) wholeRow(r *relation, star bool) plan.Scalar {
	var fields []types.Field
	var values []plan.Scalar
	columns := r.columns
	if r.current != nil {
		columns = r.current
	}
	for _, c := range columns {
		if !c.hidden {
			fields = append(fields, types.Field{Name: c.name, Type: c.value.Type()})
			values = append(values, c.read(b))
		}
	}
	if r.scalar && len(values) == 1 {
		return values[0]
	}
	t := b.namedRowType(r)
	if t == nil || len(t.Fields) != len(fields) {
		t = types.RecordOf(fields)
	}
	row := b.ifPresent(r, &plan.RowOf{Fields: values, T: t, WholeRowOf: r, Star: star})
	b.trace.recordWholeRow(r)
	if slices.EqualFunc(t.Fields, fields, func(f, g types.Field) bool { return f.Name == g.Name }) {
		return row
	}
	aliased := b.ifPresent(r, &plan.RowOf{
		Fields: slices.Clone(values), T: types.RecordOf(fields), WholeRowOf: r, Star: star,
	})
	if b.aliasedRows == nil {
		b.aliasedRows = map[plan.Scalar]plan.Scalar{}
	}
	b.aliasedRows[row] = aliased
	return row
}

// namedRowType returns the row type of a table or view, or the named row type that a function returns. It returns nil
// for other relations, whose rows are anonymous records.
func (b *binder) namedRowType(r *relation) *types.T {
	var stored catalog.Relation
	switch {
	case r.pastRow != nil:
		return r.pastRow
	case r.view != nil:
		stored = r.view
	case r.table != nil:
		stored = r.table
	case r.returned != nil && r.returned.IsNamedRow():
		return r.returned
	default:
		return nil
	}
	// The lookup of the schema fails only if that has been dropped or the statement is canceled, which ends it anyway.
	t, _ := catalog.RowTypeOf(b.ctx, b.c.Resolver, stored)
	return t
}

// rowOperand binds the e in (e).field or (e).*. If e names a FROM item with column aliases, such as x in FROM t AS x(a,
// b), the row's fields are named after those aliases, so that (x).a resolves.
func (b *binder) rowOperand(s *scope, e parser.Expression) (plan.Scalar, error) {
	x, err := b.scalar(s, e)
	if _, named := e.(*parser.ColumnReference); named && err == nil && b.aliasedRows[x] != nil {
		return b.aliasedRows[x], nil
	}
	return x, err
}

// isMissing is IS NULL, or IS NOT NULL if negated is set, except that it does not examine the fields of a row.
func isMissing(value plan.Scalar, negated bool) plan.Scalar {
	if value.Type().Family != types.TupleFamily {
		return &plan.IsNull{Argument: value, Negated: negated}
	}
	counter := map[bool]string{false: "num_nulls", true: "num_nonnulls"}[negated]
	return builtInCall("int4eq", builtInCall(counter, value), integer(1))
}

// ifPresent wraps value so that it is NULL where an outer join has NULL-extended the relation.
func (b *binder) ifPresent(r *relation, value plan.Scalar) plan.Scalar {
	if r.exists != nil {
		return onlyIf(r.exists, value)
	}
	if !r.nullable || b.asWritten {
		return value
	}
	return onlyIf(isMissing(b.Variable(r.presence()), true), value)
}

// addRelations adds relations to a scope. A duplicate name is an error.
func (b *binder) addRelations(s *scope, added []*relation) error {
	for _, r := range added {
		if !r.nameVisible || r.name == "" {
			continue
		}
		for _, o := range s.relations {
			if o.nameVisible && o.name == r.name && (r.table == nil || o.table == nil || r.schema == o.schema) {
				return pgerror.Newf(pgerror.DuplicateAlias, "table name %q specified more than once", r.name)
			}
		}
	}
	s.relations = append(s.relations, added...)
	return nil
}

// star expands * or relation.* into columns.
func (b *binder) star(s *scope, e *parser.ColumnReference) ([]queryColumn, []*relation, error) {
	var columns []queryColumn
	var from []*relation
	add := func(r *relation) {
		for _, c := range r.columns {
			if !c.hidden {
				columns = append(columns, queryColumn{name: c.name, label: c.label,
					value: b.positionedVariable(c.read(b), r, c.name, e.Position), position: e.Position})
				from = append(from, r)
			}
		}
	}
	if len(e.Names) == 0 {
		found := false
		for _, r := range s.relations {
			if r.columnsVisible && !r.lateralOnly {
				found = true
				add(r)
			}
		}
		if !found {
			return nil, nil, b.fail(e.Position, pgerror.Syntax, "SELECT * with no tables specified is not valid")
		}
		return columns, from, nil
	}
	schema, table := "", e.Names[len(e.Names)-1]
	if len(e.Names) > 1 {
		schema = e.Names[len(e.Names)-2]
	}
	r, err := b.relationNamed(s, schema, table, e.Position)
	if err != nil {
		return nil, nil, err
	}
	if r == nil {
		return nil, nil, b.missingFrom(s, schema, table, e.Position)
	}
	add(r)
	return columns, from, nil
}

// yieldsSet reports whether a column is the result of a set-returning function at this level.
func (s *scope) yieldsSet(id plan.ColumnID) bool {
	return slices.ContainsFunc(s.sets, func(c *setCall) bool { return slices.Contains(c.item.Columns, id) })
}

// owns reports whether a column belongs to this query level.
func (s *scope) owns(b *binder, id plan.ColumnID) bool { return b.label(id).scope == s }

// levelOf returns the innermost scope, starting at s, to which one of the columns belongs, or nil if there is none.
func (b *binder) levelOf(s *scope, columns plan.ColumnSet) *scope {
	ids := columns.IDs()
	for level := s; level != nil; level = level.parent {
		if slices.ContainsFunc(ids, func(id plan.ColumnID) bool { return level.owns(b, id) }) {
			return level
		}
	}
	return nil
}

// namesTargets reports whether an expression in the clause stands for an equal one in the select list, and so is not
// evaluated again even if it is volatile.
func (c clause) namesTargets() bool {
	return c == clauseOrderBy || c == clauseDistinct || c == clauseGroupBy
}

func (s *scope) noteRepeated(id plan.ColumnID, first plan.Scalar) {
	if s.repeated == nil {
		s.repeated = map[plan.ColumnID]plan.Scalar{}
	}
	s.repeated[id] = first
}
