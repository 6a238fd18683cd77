package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/types"
)

// Indexes on expressions, and partial ones: what a query asks for is compared with
// what such an index has.

// tableComputed binds the columns that only indexes have, over the ids of the table's
// columns.
func tableComputed(c *Context, t *catalog.Table) ([]ColumnValue, error) {
	columns := t.ComputedColumns()
	if len(columns) == 0 {
		return nil, nil
	}
	stored := *c
	stored.Text, stored.ParameterTypes, stored.Open, stored.Rights = "", nil, nil, nil
	out := make([]ColumnValue, len(columns))
	for i, column := range columns {
		e, err := c.ParseExpression(column.Computed)
		if err != nil {
			return nil, err
		}
		v, _, err := BindTableExpression(&stored, t, e, nil, "index expressions")
		if err != nil {
			return nil, err
		}
		out[i] = ColumnValue{Column: column.ID, Value: v}
	}
	GuardByPredicates(t, out)
	return out, nil
}

// GuardByPredicates makes the key expressions of a partial index NULL for rows that are not in the index, because
// they may fail for those rows. Each computed column belongs to one index.
func GuardByPredicates(t *catalog.Table, computed []ColumnValue) {
	for i := range t.Indexes {
		ix := &t.Indexes[i]
		predicate := slices.IndexFunc(computed, func(c ColumnValue) bool { return c.Column == ix.Predicate })
		for k, c := range computed {
			if predicate >= 0 && ix.IsKeyColumn(c.Column) {
				guard := When{Condition: computed[predicate].Value, Result: c.Value}
				computed[k].Value = &Case{Whens: []When{guard}, T: c.Value.Type()}
			}
		}
	}
}

// IndexExpressionName is the name that a key of an index gets from its expression; ""
// for none.
func IndexExpressionName(e parser.Expression) string {
	name, _ := nameStrength(e)
	return name
}

// IsBareCall reports whether CREATE INDEX takes an expression without parentheses
// around it, as looks_like_function of ruleutils.c.
func IsBareCall(s Scalar) bool {
	switch x := s.(type) {
	case *Call:
		return !isOperatorCall(x) && x.Function.Name != shapeSubscript
	case *Coalesce, *Extremum, *NullIf:
		return true
	}
	return false
}

// computedColumn binds a computed column over the columns of a scan; nil where it
// doesn't read all that is needed.
func (o *optimizer) computedColumn(scan *Scan, id catalog.ColumnID) Scalar {
	column := scan.Table.Column(id)
	if column == nil ||
		slices.ContainsFunc(column.Uses, func(c catalog.ColumnID) bool { return columnOf(scan.Columns, c) == 0 }) {
		return nil
	}
	v, err := o.expressionOver(scan.Table, column.Computed, scan.Columns, "index expressions")
	if err != nil {
		return nil
	}
	return v
}

// throughIndex returns conditions as an index sees them: what it computes stands in them
// as columns, which are added to those of the scan.
func (o *optimizer) throughIndex(scan *Scan, ix *catalog.Index, conditions []Scalar) ([]TableColumn, []Scalar) {
	columns := scan.Columns
	for _, key := range ix.Columns {
		if column := scan.Table.Column(key.Column); column == nil || column.Computed == "" {
			continue
		}
		value := o.computedColumn(scan, key.Column)
		if value == nil {
			continue
		}
		id := ColumnID(0)
		replaced := make([]Scalar, len(conditions))
		for i, c := range conditions {
			replaced[i] = mapScalar(c, func(s Scalar) Scalar {
				if !equalScalar(s, value) {
					return nil
				}
				if id == 0 {
					id = o.newColumn("", value.Type(), columnLabel{})
				}
				return o.variable(id)
			})
		}
		if id != 0 {
			columns, conditions = append(slices.Clone(columns), TableColumn{ID: id, Column: key.Column}), replaced
		}
	}
	return columns, conditions
}

// indexesFor returns the indexes that a scan may read: partial ones, too, that have all
// rows which meet its conditions.
func (o *optimizer) indexesFor(scan *Scan, conditions []Scalar) []*catalog.Index {
	indexes := readableIndexes(scan.Table)
	for _, ix := range scan.Table.PublicIndexes() {
		if ix.Predicate == 0 || ix.AfterSnapshot {
			continue
		}
		if p := o.computedColumn(scan, ix.Predicate); p != nil && o.implied(p, conditions) {
			indexes = append(indexes, ix)
		}
	}
	return slices.DeleteFunc(indexes, func(ix *catalog.Index) bool { return slices.Contains(scan.Without, ix.ID) })
}

// implied reports whether a predicate surely is true where all conditions are.
func (o *optimizer) implied(predicate Scalar, conditions []Scalar) bool {
	if isTrue(predicate) {
		return true
	}
	switch x := predicate.(type) {
	case *And:
		return !slices.ContainsFunc(x.Arguments, func(p Scalar) bool { return !o.implied(p, conditions) })
	case *Or:
		if slices.ContainsFunc(x.Arguments, func(p Scalar) bool { return o.implied(p, conditions) }) {
			return true
		}
	}
	return slices.ContainsFunc(conditions, func(c Scalar) bool { return o.impliedBy(predicate, c) })
}

func (o *optimizer) impliedBy(predicate, c Scalar) bool {
	o.poll()
	if equalScalar(predicate, c) {
		return true
	}
	switch x := c.(type) {
	case *And:
		return o.implied(predicate, x.Arguments)
	case *Or:
		return !slices.ContainsFunc(x.Arguments, func(arm Scalar) bool { return !o.implied(predicate, []Scalar{arm}) })
	case *InList:
		if !x.Negated && len(x.Items) > 0 {
			return !slices.ContainsFunc(x.Items, func(item Scalar) bool {
				equal, err := o.operator("=", x.Left, item, parser.NoPosition)
				return err != nil || !o.implied(predicate, []Scalar{equal})
			})
		}
	}
	switch p := predicate.(type) {
	case *IsNull:
		return p.Negated && p.Argument.Type().Family != types.TupleFamily && needsValue(c, p.Argument)
	case *InList:
		// x = 1 implies x IN (1, 2).
		return !p.Negated && slices.ContainsFunc(p.Items, func(item Scalar) bool {
			equal, err := o.operator("=", p.Left, item, parser.NoPosition)
			return err == nil && o.impliedBy(equal, c)
		})
	}
	return o.comparisonImplied(predicate, c)
}

// needsValue reports whether a condition can only be true where an expression is not
// NULL.
func needsValue(c, value Scalar) bool {
	needs := func(s Scalar) bool { return needsValue(s, value) }
	switch x := c.(type) {
	case *And:
		return slices.ContainsFunc(x.Arguments, needs)
	case *Or:
		return !slices.ContainsFunc(x.Arguments, func(s Scalar) bool { return !needs(s) })
	case *IsNull:
		return x.Negated && isNullWith(x.Argument, value)
	case *AnyAll:
		return !x.All && isNullWith(x.Left, value)
	}
	return isNullWith(c, value)
}

// isNullWith reports whether an expression is NULL wherever another one is.
func isNullWith(s, value Scalar) bool {
	if equalScalar(s, value) {
		return true
	}
	switch x := s.(type) {
	case *Call:
		return isStrict(x) && slices.ContainsFunc(x.Arguments, func(a Scalar) bool { return isNullWith(a, value) })
	case *Cast:
		return isNullWith(x.Input, value)
	case *Not:
		return isNullWith(x.Argument, value)
	case *InList:
		return isNullWith(x.Left, value)
	}
	return false
}

// comparison splits a comparison with a constant, which is put on the right.
func comparison(s Scalar) (value Scalar, operator string, constant *Constant) {
	c, ok := s.(*Call)
	if !ok || len(c.Arguments) != 2 || !c.Function.IsOperator() {
		return nil, "", nil
	}
	flipped, ok := map[string]string{"=": "=", "<>": "<>", "<": ">", "<=": ">=", ">": "<", ">=": "<="}[c.Function.Name]
	if !ok {
		return nil, "", nil
	}
	if k, ok := c.Arguments[1].(*Constant); ok && !k.Value.Null {
		return c.Arguments[0], c.Function.Name, k
	}
	if k, ok := c.Arguments[0].(*Constant); ok && !k.Value.Null {
		return c.Arguments[1], flipped, k
	}
	return nil, "", nil
}

// implications says how constants must compare for x A a to imply x B b: a ? b.
var implications = map[[2]string]string{
	{"=", "="}: "=", {"=", "<>"}: "<>", {"=", "<"}: "<", {"=", "<="}: "<=", {"=", ">"}: ">", {"=", ">="}: ">=",
	{"<", "<"}: "<=", {"<", "<="}: "<=", {"<", "<>"}: "<=",
	{"<=", "<"}: "<", {"<=", "<="}: "<=", {"<=", "<>"}: "<",
	{">", ">"}: ">=", {">", ">="}: ">=", {">", "<>"}: ">=",
	{">=", ">"}: ">", {">=", ">="}: ">=", {">=", "<>"}: ">",
}

func (o *optimizer) comparisonImplied(predicate, c Scalar) bool {
	x, a, left := comparison(c)
	y, b, right := comparison(predicate)
	if x == nil || y == nil || !equalScalar(x, y) {
		return false
	}
	needed, ok := implications[[2]string{a, b}]
	if !ok {
		return false
	}
	call, err := o.operator(needed, left, right, parser.NoPosition)
	if err != nil {
		return false
	}
	var fold func(Scalar) Scalar
	fold = func(s Scalar) Scalar { return o.fold(mapChildren(s, fold, func(n Node) Node { return n })) }
	return isTrue(fold(call))
}

// coversConflict reports whether a unique index is what the elements and the condition
// of ON CONFLICT mean. row has the plan's ids of the table's columns.
func (x *insertion) coversConflict(
	ix *catalog.Index, columns []catalog.ColumnID, expressions []Scalar, where Scalar, row []TableColumn,
) (bool, error) {
	b, t := x.b, x.table
	var own []Scalar
	plain := 0
	for _, k := range ix.Columns {
		c := t.Column(k.Column)
		if c.Computed == "" {
			if !slices.Contains(columns, k.Column) {
				return false, nil
			}
			plain++
			continue
		}
		v, err := b.expressionOver(t, c.Computed, row, "index expressions")
		if err != nil {
			return false, err
		}
		if !slices.ContainsFunc(expressions, func(e Scalar) bool { return equalScalar(e, v) }) {
			return false, nil
		}
		own = append(own, v)
	}
	if plain != len(columns) || slices.ContainsFunc(expressions, func(e Scalar) bool {
		return !slices.ContainsFunc(own, func(v Scalar) bool { return equalScalar(e, v) })
	}) {
		return false, nil
	}
	if ix.Predicate == 0 {
		return true, nil
	}
	predicate, err := b.expressionOver(t, t.Column(ix.Predicate).Computed, row, "index predicates")
	if err != nil {
		return false, err
	}
	o := &optimizer{binder: b}
	return o.implied(predicate, conjuncts(where, nil)), nil
}

// conflictSpace lets ON CONFLICT's target name the table's columns, under ids of their
// own.
func (x *insertion) conflictSpace() (*space, []TableColumn) {
	b := x.b
	s := &space{parent: x.s.parent, common: x.s.common, place: place{name: "ON CONFLICT"}}
	var row []TableColumn
	for _, c := range x.table.StoredColumns() {
		row = append(row, TableColumn{ID: b.newColumn(c.Name, c.Type, columnLabel{}), Column: c.ID})
	}
	s.relations = []*relation{b.rowRelation(s, x.table, x.table.Name, row)}
	if x.view != nil {
		s.relations = []*relation{x.view.relationOver(b, x.view.view.Name, row)}
	}
	return s, row
}
