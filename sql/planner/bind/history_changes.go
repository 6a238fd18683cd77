package bind

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file binds cairn.row_changes(relation, since, until). It is not an ordinary function, because the values of its
// arguments determine the type of its result. The policies of the table apply to each of the two rows of a change:
//
//	Project (operation, old, new) ← barrier ← Filter (a row is visible) ← Project (policies) ← FunctionScan

const changesName = "cairn.row_changes"

// changesCall returns the call if an item of FROM is one of cairn.row_changes, and otherwise nil.
func changesCall(e *parser.FunctionReference) *parser.Call {
	call, ok := e.Functions[0].Call.(*parser.Call)
	if ok && slices.Equal(call.Names, []string{types.CairnSchema, "row_changes"}) {
		return call
	}
	return nil
}

// changesArguments returns the arguments of the call in the order of the parameters. The last may be nil.
func (b *binder) changesArguments(e *parser.FunctionReference, call *parser.Call) (list [3]parser.Expression, _ error) {
	if len(e.Functions) > 1 || e.Ordinality || len(e.Columns)+len(e.Functions[0].Columns)+len(call.OrderBy) > 0 ||
		call.Distinct || call.Variadic {
		return list, b.positioned(pgerror.Unsupported(changesName+" with anything but an alias"), call.Position)
	}
	wrong := b.fail(call.Position, pgerror.UndefinedFunction,
		"%s takes the arguments relation, since and optionally until", changesName)
	for i, argument := range call.Arguments {
		if call.ArgumentNames != nil && call.ArgumentNames[i] != "" {
			i = slices.Index([]string{"relation", "since", "until"}, call.ArgumentNames[i])
		}
		if i < 0 || i >= len(list) || list[i] != nil {
			return list, wrong
		}
		list[i] = argument
	}
	if list[0] == nil || list[1] == nil {
		return list, wrong
	}
	return list, b.useHistory(changesName, call.Position)
}

// changeListOf evaluates the arguments of the call. If the times are not known yet, it describes the present table.
func (b *binder) changeListOf(arguments [3]parser.Expression) (l *changeList, err error) {
	l = &changeList{history: b.c.History}
	if l.since, err = b.planningTime(arguments[1], changesName); err != nil {
		return nil, err
	}
	present, err := l.history.Present(b.ctx)
	l.until = present
	if err == nil && arguments[2] != nil {
		l.until, err = b.planningTime(arguments[2], changesName)
	}
	if err != nil {
		return nil, err
	}
	l.until = cmp.Or(l.until, present.Max(l.since))
	if l.until.Less(l.since) {
		return nil, pgerror.Newf(pgerror.InvalidParameterValue, "%s needs an until that is not before since",
			changesName)
	}
	found, err := b.changedRelation(arguments[0], l.until)
	if pgerror.Code(err) == pgerror.UndefinedTable && !l.since.IsEmpty() { // The table may have been dropped.
		found, err = b.changedRelation(arguments[0], l.since)
	}
	if err != nil {
		return nil, err
	}
	l.table, _ = found.(*catalog.Table)
	if l.table == nil || l.table.IsVirtual() || l.table.StoresAggregateStates() {
		return nil, pgerror.Unsupported("listing the changes of " + catalog.Describe(found)).
			WithHint("List those of the tables that it reads.")
	}
	l.columns = l.table.VisibleColumns()
	return l, nil
}

// changedRelation returns the relation that a name or an OID meant at a time.
func (b *binder) changedRelation(argument parser.Expression, at hlc.Timestamp) (catalog.Relation, error) {
	k, err := b.planningValue(argument, changesName)
	if err != nil {
		return nil, err
	}
	past, err := b.schemaAt(at)
	position := leftmost(argument)
	switch {
	case err != nil:
		return nil, err
	case k == nil:
		return nil, b.positioned(pgerror.Unsupported("a parameter as the relation of "+changesName), position)
	case k.Value.Null:
		return nil, b.fail(position, pgerror.NullValueNotAllowed, "the relation of %s must not be NULL", changesName)
	case k.T.OID == types.RegclassOID || k.T.OID == types.OIDType.OID:
		found, err := past.RelationByID(b.ctx, catalog.ID(k.Value.I))
		if err == nil && found == nil {
			err = b.fail(position, pgerror.UndefinedTable, "there was no table with OID %d", k.Value.I)
		}
		if err != nil {
			return nil, err
		}
		defer b.enterPast(past)()
		return found, b.requireSchema(b.schemaName(found, ""), position)
	}
	names := catalog.SplitIdentifier(k.T.Text(b.types, k.Value))
	if len(names) == 0 || len(names) > 3 {
		return nil, b.fail(position, pgerror.InvalidName, "invalid name syntax")
	}
	names = append(make([]string, 3-len(names)), names...)
	return b.resolveAt(past, parser.TableName{Position: position, Database: names[0], Schema: names[1], Name: names[2]})
}

// changesReference binds an item of FROM that calls cairn.row_changes.
func (b *binder) changesReference(
	s *scope, e *parser.FunctionReference, call *parser.Call,
) (plan.Node, []*relation, error) {
	arguments, err := b.changesArguments(e, call)
	if err != nil {
		return nil, nil, err
	}
	l, err := b.changeListOf(arguments)
	if err != nil {
		return nil, nil, err
	}
	set, sides := b.changeColumns(l)
	node, err := b.visibleChanges(l, &plan.FunctionScan{Sets: []plan.SetItem{set}}, &sides)
	if err != nil {
		return nil, nil, err
	}
	text := func(s string) plan.Scalar {
		return &plan.Constant{Value: types.String(s), T: types.Text.OrCollation(b.Collation)}
	}
	choose := func(side changeSide, then, otherwise plan.Scalar) plan.Scalar {
		return &plan.Case{Whens: []plan.When{{Condition: side.exists, Result: then}}, Else: otherwise, T: then.Type()}
	}
	q, p := &query{}, b.NewProjector(node)
	add := func(name string, value plan.Scalar) {
		q.columns = append(q.columns, queryColumn{name: name, id: p.Named(value, name)})
	}
	add("commit_time", b.Variable(set.Columns[0]))
	add("operation", choose(sides[0], choose(sides[1], text("UPDATE"), text("DELETE")), text("INSERT")))
	for i, name := range []string{"old", "new"} {
		row := b.changedRow(l, sides[i])
		add(name, choose(sides[i], row, &plan.Constant{Value: types.DNull, T: row.T}))
	}
	add("as_of_before", b.Variable(set.Columns[1]))
	add("as_of_after", b.Variable(set.Columns[2]))
	q.node = p.Finish()
	r := b.queryRelation(s, cmp.Or(e.Alias, &parser.Alias{Name: "row_changes"}).Name, q)
	r.query = false // A locking clause treats it as a function.
	for i := range l.rows {
		c := &r.columns[2+i]
		c.use, l.rows[i] = l.use, c.value.(*plan.Variable).ID // Without a column ID, a read needs the whole table.
	}
	b.history.lists = append(b.history.lists, l)
	return q.node, []*relation{r}, b.aliasColumns(r, e.Alias)
}

// fieldOperand binds the argument of e. For (old).x or (new).x of cairn.row_changes, it requires the privilege on
// column x instead of that on the whole row.
func (b *binder) fieldOperand(s *scope, e *parser.Indirection) (plan.Scalar, error) {
	var before []int
	for _, l := range b.history.lists {
		before = append(before, len(l.use.selected))
	}
	x, err := b.rowOperand(s, e.Argument)
	v, isVariable := x.(*plan.Variable)
	_, isName := e.Argument.(*parser.ColumnReference)
	if err != nil || !isName || !isVariable {
		return x, err
	}
	for i, l := range b.history.lists[:len(before)] {
		field := b.fieldIndex(v.T, e.Steps[0].Field)
		if field >= 0 && slices.Contains(l.rows[:], v.ID) {
			l.use.selected = l.use.selected[:before[i]]
			l.use.read(l.columns[field].ID)
		}
	}
	return x, nil
}

// changeSide is the old or the new row of a change. exists is never NULL.
type changeSide struct {
	exists  plan.Scalar
	columns []plan.TableColumn
}

// changeColumns returns the function that yields the rows of a changeReader.
func (b *binder) changeColumns(l *changeList) (set plan.SetItem, sides [2]changeSide) {
	var fields []types.Field
	add := func(name string, t *types.T) plan.ColumnID {
		id := b.NewColumn(name, t)
		set.Columns, fields = append(set.Columns, id), append(fields, types.Field{Name: name, Type: t})
		return id
	}
	add("commit_time", types.TimestampTZ)
	add("as_of_before", types.Numeric)
	add("as_of_after", types.Numeric)
	for i, prefix := range []string{"old_", "new_"} {
		sides[i].exists = b.Variable(add(prefix+"exists", types.Boolean))
		for _, c := range l.columns {
			id := add(prefix+c.Name, c.Type.OrCollation(b.Collation))
			sides[i].columns = append(sides[i].columns, plan.TableColumn{ID: id, Column: c.ID})
		}
	}
	result := types.RecordOf(fields)
	set.Function = &types.Bound{
		Overload: &types.Overload{Name: "row_changes", Return: result, Volatility: 's'}, Return: result, Rows: l.open,
	}
	return set, sides
}

// visibleChanges requires the privileges for a list of changes, and hides the rows that the table's policies reject.
func (b *binder) visibleChanges(l *changeList, node plan.Node, sides *[2]changeSide) (plan.Node, error) {
	defer b.enterPast(l.table.Past)()
	use, err := b.use(l.table, catalog.MaySelect)
	if err == nil && b.c.Rights != nil {
		l.rights, err = b.c.Rights(b.ctx, "")
	}
	if err != nil {
		return nil, err
	}
	l.use = use
	if use.security == nil {
		return node, nil
	}
	p := b.NewProjector(node)
	for i, side := range sides {
		conditions, err := b.policyConditions(use.security, use.commandsOf(catalog.SelectCommand), false, side.columns)
		if err != nil {
			return nil, err
		}
		visible := side.exists
		for _, c := range conditions {
			passes := &plan.IsTruth{Argument: c.condition, Value: plan.True}
			visible = &plan.Case{
				Whens: []plan.When{{Condition: visible, Result: passes}},
				Else:  plan.BoolConstant(false), T: types.Boolean,
			}
		}
		used := plan.ColumnsOf(visible)
		for _, c := range side.columns {
			if used.Has(c.ID) {
				l.guarded = append(l.guarded, c.Column)
			}
		}
		sides[i].exists = b.Variable(p.Named(visible, "visible"))
	}
	either := &plan.Or{Arguments: []plan.Scalar{sides[0].exists, sides[1].exists}}
	return plan.NewBarrier(plan.WithFilter(p.Finish(), []plan.Scalar{either})), nil
}

// changedRow returns one side of a change as a row of present types.
func (b *binder) changedRow(l *changeList, side changeSide) *plan.RowOf {
	row, fields := &plan.RowOf{}, []types.Field(nil)
	earliest, err := b.schemaAt(cmp.Or(l.since, l.until))
	b.Check(err)
	for i, c := range l.columns {
		value := b.presentValue(l.table.Past, b.Variable(side.columns[i].ID))
		value = b.presentValue(earliest, value)
		// The column may have got its domain after the value was written.
		value, err := b.checked(value, value.Type())
		b.Check(err)
		row.Fields, fields = append(row.Fields, value), append(fields, types.Field{Name: c.Name, Type: value.Type()})
	}
	row.T = b.presentRowType(l.table, fields)
	return row
}
