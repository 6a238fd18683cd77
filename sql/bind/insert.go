package bind

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/mysqltypes"
)

// insertion is an INSERT while it is being bound.
type insertion struct {
	b       *binder
	s       *space
	e       *parser.Insert
	table   *catalog.Table
	use     *relationUse
	view    *targetView       // that the statement names; nil: it names table
	columns []*catalog.Column // the target columns, in the order given
	merges  bool              // it is a clause of MERGE, which never shows the new row
	// values are what the target columns get; defaulted ones are nil.
	node   plan.Node
	values []plan.ColumnID
	row    []plan.TableColumn
}

// insert binds INSERT. s is nil at the top of a statement.
func (b *binder) insert(s *space, e *parser.Insert) (*query, error) {
	if s == nil {
		s = &space{top: true}
	}
	b.writes = true
	return b.withTables(s, e.With, func() (*query, error) {
		need := catalog.MayInsert
		if e.OnConflict != nil && e.OnConflict.Update {
			need |= catalog.MayUpdate
		}
		if e.OnConflict != nil && e.OnConflict.Replace {
			need |= catalog.MayDelete
		}
		target, err := b.target(s, e.Table, need, plan.TagInsert)
		if err != nil {
			return nil, err
		}
		x := &insertion{b: b, s: s, e: e, table: target.table, view: target.view, use: target.use}
		if err := x.targetColumns(); err != nil {
			return nil, err
		}
		if err := x.source(); err != nil {
			return nil, err
		}
		return x.finish()
	})
}

func (x *insertion) targetColumns() error {
	b := x.b
	if len(x.e.Columns) == 0 {
		x.columns = x.table.VisibleColumns()
		if x.view != nil {
			x.columns = slices.Clone(x.view.base)
		}
		return nil
	}
	for i, c := range x.e.Columns {
		var column *catalog.Column
		var err error
		if x.view != nil {
			column, err = x.view.column(b, c, plan.TagInsert)
		} else {
			column, err = b.assignable(x.table, c)
		}
		if err != nil {
			return err
		}
		for j, o := range x.columns[:i] {
			if o.ID == column.ID && (len(c.Steps) == 0 || len(x.e.Columns[j].Steps) == 0) {
				return b.fail(c.Position, pgerror.DuplicateColumn, "column %q specified more than once", c.Name)
			}
		}
		x.columns = append(x.columns, column)
	}
	return nil
}

// assignable finds a target column of INSERT or UPDATE.
func (b *binder) assignable(t *catalog.Table, c parser.InsertColumn) (*catalog.Column, error) {
	column := t.ColumnNamed(c.Name)
	if column == nil || column.Hidden {
		return nil, b.fail(c.Position, pgerror.UndefinedColumn, "column %q of relation %q does not exist",
			c.Name, t.Name)
	}
	return column, nil
}

// source binds what is inserted: x.values has, for each target column, the
// input's column, 0 for DEFAULT.
func (x *insertion) source() error {
	if x.e.Source == nil {
		x.columns = nil
		x.node = plan.EmptyRow()
		return nil
	}
	if v, ok := x.e.Source.(*parser.Values); ok && v.With == nil && len(v.OrderBy) == 0 && v.Limit == nil &&
		v.Offset == nil && !slices.ContainsFunc(v.Rows[0], isStar) {
		return x.valuesSource(v)
	}
	return x.querySource()
}

// countColumns checks the number of values against that of target columns.
func (x *insertion) countColumns(n int, at func(int) parser.Position) error {
	b := x.b
	switch {
	case n > len(x.columns):
		err := b.fail(at(len(x.columns)), pgerror.Syntax, "INSERT has more expressions than target columns")
		return err
	case n < len(x.columns) && x.e.Lenient && (n > 0 || len(x.e.Columns) > 0):
		return b.fail(parser.NoPosition, pgerror.Syntax, "INSERT has more target columns than expressions")
	case n < len(x.columns) && len(x.e.Columns) > 0:
		return b.fail(x.e.Columns[n].Position, pgerror.Syntax, "INSERT has more target columns than expressions")
	}
	x.columns = x.columns[:n]
	if i := slices.Index(x.columns, nil); i >= 0 {
		return x.view.fixed(x.view.relation.columns[i].name, plan.TagInsert)
	}
	return nil
}

// mention is the target as hints see it: nothing can refer to it yet.
func (x *insertion) mention() *relation {
	r := &relation{name: x.table.Name, table: x.table}
	if x.e.Alias != "" {
		r.name = x.e.Alias
	}
	for i := range x.table.Columns {
		if c := &x.table.Columns[i]; !c.Dropped && c.State == catalog.Public {
			r.columns = append(r.columns, relationColumn{name: c.Name, hidden: c.Hidden})
		}
	}
	return r
}

// valuesSource binds VALUES: each value takes the type of its column, and
// DEFAULT stands for the column's default.
func (x *insertion) valuesSource(v *parser.Values) error {
	b := x.b
	width := len(v.Rows[0])
	if err := x.countColumns(width, func(i int) parser.Position { return leftmost(v.Rows[0][i]) }); err != nil {
		return err
	}
	x.s.place = placeValues
	x.s.mentioned = []*relation{x.mention()}
	defer func() { x.s.mentioned = nil }()
	defaults := make([]plan.Scalar, width)
	rows := make([][]plan.Scalar, len(v.Rows))
	for i, r := range v.Rows {
		if len(r) != width {
			return b.fail(leftmost(cmp.Or(r...)), pgerror.Syntax, "VALUES lists must all be the same length")
		}
		rows[i] = make([]plan.Scalar, width)
		for j, e := range r {
			if x.isPart(j) {
				err := x.partValue(rows[i], j, e)
				if err != nil {
					return err
				}
				continue
			}
			value, err := x.value(x.columns[j], e, &defaults[j])
			if err != nil {
				return err
			}
			rows[i][j] = value
		}
	}
	x.joinParts(rows)
	if len(x.s.sets) > 0 && len(rows) > 1 {
		return b.fail(x.s.sets[0].position, pgerror.FeatureNotSupported,
			"set-returning functions are not allowed in VALUES")
	}
	for _, c := range x.columns {
		x.values = append(x.values, b.NewColumn(c.Name, c.Type))
	}
	if len(x.s.sets) == 0 {
		x.node = &plan.Values{Rows: rows, Columns: x.values}
		return nil
	}
	// One row is as good as a select list.
	project := &plan.Project{Input: projectSets(plan.EmptyRow(), x.s.sets)}
	for i, id := range x.values {
		project.Items = append(project.Items, plan.Item{ID: id, Value: rows[0][i]})
	}
	x.node, x.s.sets = project, nil
	return nil
}

func (x *insertion) value(c *catalog.Column, e parser.Expression, dflt *plan.Scalar) (plan.Scalar, error) {
	b := x.b
	_, isDefault := e.(*parser.Default)
	if !isDefault && (x.ignoresValue(c) || x.e.Recomputed && c.Generated != "") {
		if _, err := b.scalar(x.s, e); err != nil {
			return nil, err
		}
		isDefault = true
	}
	if isDefault {
		if c.Generated != "" || x.draws(c) {
			return &plan.Constant{Value: types.DNull, T: c.Type}, nil // computed later
		}
		if *dflt == nil {
			var err error
			if *dflt, err = x.defaultValue(c); err != nil {
				return nil, err
			}
		}
		return *dflt, nil
	}
	if err := x.mayBeGiven(c); err != nil {
		return nil, err
	}
	v, err := b.scalar(x.s, e)
	if err != nil {
		return nil, err
	}
	return b.store(x.storage(), v, c, leftmost(e))
}

func (x *insertion) storage() storage { return storage{x.e.Lenient, x.e.Tolerant} }

// draws reports whether a column gets its values by autoIncrement.
func (x *insertion) draws(c *catalog.Column) bool { return x.e.Lenient && c.OwnedSequence != 0 }

// omitted is the value of a column that the statement doesn't give any.
func (x *insertion) omitted(c *catalog.Column) (plan.Scalar, error) {
	null := &plan.Constant{Value: types.DNull, T: c.Type}
	switch {
	case c.State != catalog.Public && c.State != catalog.WriteOnly:
		return null, nil
	case x.draws(c):
		return x.b.autoIncrement(c, null)
	}
	return x.defaultValue(c)
}

func (x *insertion) defaultValue(c *catalog.Column) (plan.Scalar, error) {
	isShown := func(base *catalog.Column) bool { return base != nil && base.ID == c.ID }
	if x.view != nil && !x.e.Lenient && c.Type.Domain != 0 && slices.ContainsFunc(x.view.base, isShown) {
		// The default of the view's column, which is its domain's, goes before the table's.
		ofView := *c
		ofView.Default = ""
		if text, err := catalog.DefaultOf(x.b.ctx, x.b.c.Resolver, &ofView); err != nil {
			return nil, err
		} else if text != "" {
			c = &ofView
		}
	}
	switch {
	case c.Default != "" || c.Type.HasDomain():
	case x.e.Tolerant:
		return x.b.store(x.storage(), &plan.Constant{Value: types.DNull, T: c.Type}, c, parser.NoPosition)
	case x.e.Lenient && c.NotNull:
		return nil, mysqltypes.Error(1364, pgerror.NotNullViolation, "Field '%s' doesn't have a default value", c.Name)
	}
	return x.b.defaultValue(x.table, c)
}

// ignoresValue: OVERRIDING USER VALUE takes identity columns' defaults.
func (x *insertion) ignoresValue(c *catalog.Column) bool {
	return x.e.Overriding == parser.OverridingUser && c.Identity != catalog.NoIdentity
}

// mayBeGiven refuses values for columns that compute theirs.
func (x *insertion) mayBeGiven(c *catalog.Column) error {
	switch {
	case c.Generated != "":
		return pgerror.Newf(pgerror.GeneratedAlways, "cannot insert a non-DEFAULT value into column %q", c.Name).
			WithDetail("Column %q is a generated column.", c.Name)
	case c.Identity == catalog.IdentityAlways && x.e.Overriding != parser.OverridingSystem:
		return pgerror.Newf(pgerror.GeneratedAlways, "cannot insert a non-DEFAULT value into column %q", c.Name).
			WithDetail("Column %q is an identity column defined as GENERATED ALWAYS.", c.Name).
			WithHint("Use OVERRIDING SYSTEM VALUE to override.")
	}
	return nil
}

// assign converts a value to a column's type.
func (b *binder) assign(v plan.Scalar, c *catalog.Column, at parser.Position) (plan.Scalar, error) {
	r, ok, err := b.coerce(v, c.Type, types.AssignmentCast, at)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, b.fail(at, pgerror.DatatypeMismatch, "column %q is of type %s but expression is of type %s", c.Name,
			c.Type.WithTypmod(-1).String(), v.Type().WithTypmod(-1).String()).
			WithHint("You will need to rewrite or cast the expression.").
			WithOrigin(pgerror.AssignedType)
	}
	return b.asDomain(r, c.Type)
}

// querySource binds INSERT … SELECT.
func (x *insertion) querySource() error {
	b := x.b
	q, err := b.query(&space{parent: x.s.parent, common: x.s.common, place: placeSelect}, x.e.Source,
		queryOptions{keepUnknown: true})
	if err != nil {
		return err
	}
	if err := x.countColumns(len(q.columns), func(i int) parser.Position { return q.columns[i].position }); err != nil {
		return err
	}
	p := b.NewProjector(q.node)
	row := make([]plan.Scalar, len(x.columns)) // nil: the default
	for i, c := range x.columns {
		k := q.columns[i]
		if x.ignoresValue(c) {
			continue
		}
		if err := x.mayBeGiven(c); err != nil {
			return err
		}
		value := b.valueOfColumn(&k)
		if x.isPart(i) {
			err = x.setPart(row, i, value, k.position)
		} else {
			row[i], err = b.store(x.storage(), value, c, k.position)
		}
		if err != nil {
			return err
		}
	}
	rows := [][]plan.Scalar{row}
	x.joinParts(rows)
	for i, v := range rows[0] {
		if v == nil {
			x.values = append(x.values, 0)
		} else {
			x.values = append(x.values, p.Named(v, x.columns[i].Name))
		}
	}
	x.node = p.Finish()
	return nil
}

// defaultValue binds a column's default.
func (b *binder) defaultValue(t *catalog.Table, c *catalog.Column) (plan.Scalar, error) {
	written, err := catalog.DefaultOf(b.ctx, b.c.Resolver, c)
	if err != nil {
		return nil, err
	}
	if written == "" {
		return b.asDomain(&plan.Constant{Value: types.DNull, T: c.Type.AsDomain(nil)}, c.Type)
	}
	if c.Identity != catalog.NoIdentity {
		return b.assign(identityValue(c), c, parser.NoPosition)
	}
	defer b.enterStored(b.as)()
	e, err := b.c.ParseExpression(written)
	if err != nil {
		return nil, err
	}
	v, err := b.scalar(&space{place: place{name: "DEFAULT expressions"}}, e)
	if err != nil {
		return nil, err
	}
	return b.assign(v, c, parser.NoPosition)
}

// identityValue is the default of an identity column. Unlike nextval, it needs no privilege on the sequence.
func identityValue(c *catalog.Column) plan.Scalar {
	sequence := &plan.Constant{Value: types.Int(int64(c.OwnedSequence)), T: types.Regclass}
	next := func(ctx *types.Context, arguments []types.Datum) (types.Datum, error) {
		n, err := ctx.Session().NextIdentity(ctx.Ctx, types.OID(arguments[0].I), ctx.Call)
		return types.Int(n), err
	}
	return plan.InternalCall("nextval", 'v', types.Int8, []plan.Scalar{sequence}, next)
}

// finish completes the rows, adds checks and ON CONFLICT, and RETURNING above.
func (x *insertion) finish() (*query, error) {
	b := x.b
	if err := x.completeRow(); err != nil {
		return nil, err
	}
	for _, c := range x.columns {
		x.use.add(catalog.MayInsert, c.ID)
	}
	if x.e.OnConflict != nil {
		x.separateColumns()
	}
	node := &plan.Insert{Input: x.node, Table: x.table, Row: x.row}
	checks, err := b.checks(x.table, x.row)
	if err != nil {
		return nil, err
	}
	node.Checks = append(checks, x.view.checksOf(b, x.row)...)
	if node.IndexExpressions, err = tableComputed(b.c, x.table); err != nil {
		return nil, err
	}
	name := x.table.Name
	if x.view != nil {
		name = x.view.view.Name
	}
	if x.e.Alias != "" {
		name = x.e.Alias
	}
	r := x.relationOver(x.s, name, x.row)
	if x.e.Alias == "" {
		r.schema = b.schemaName(x.table, x.e.Table.Schema)
	}
	if x.e.OnConflict != nil {
		if err := x.onConflict(node, r.schema, name); err != nil {
			return nil, err
		}
	}
	node.Supplied = slices.Concat(x.use.bottom().inserted, x.use.bottom().updated)
	x.s.relations = []*relation{r}
	q, err := b.returning(x.s, node, x.e.Returning)
	if err != nil {
		return nil, err
	}
	return q, x.secure(node)
}

// relationOver shows a row of the table as the relation that the statement names.
func (x *insertion) relationOver(s *space, name string, row []plan.TableColumn) *relation {
	r := x.b.rowRelation(s, x.table, name, row)
	if x.view != nil {
		return x.view.relationOver(x.b, name, row)
	}
	x.use.attach(r)
	return r
}

// completeRow adds defaults of the columns that were not given, and computes
// the generated ones.
func (x *insertion) completeRow() error {
	b := x.b
	given := map[catalog.ColumnID]plan.ColumnID{}
	for i, c := range x.columns {
		if x.values[i] != 0 && c.Generated == "" {
			given[c.ID] = x.values[i]
		}
	}
	stored := x.table.StoredColumns()
	values, _ := x.node.(*plan.Values)
	p := b.NewProjector(x.node)
	for _, c := range stored {
		id, ok := given[c.ID]
		if ok && x.draws(c) {
			v, err := b.autoIncrement(c, b.Variable(id))
			if err != nil {
				return err
			}
			id = p.Named(v, c.Name)
		}
		if !ok && c.Generated == "" {
			v, err := x.omitted(c)
			if err != nil {
				return err
			}
			id = b.NewColumn(c.Name, c.Type)
			if _, constant := v.(*plan.Constant); values != nil && (constant || len(values.Rows) == 1) {
				// Rows of VALUES take their defaults along, except for what is better
				// computed for many rows at once.
				for i := range values.Rows {
					values.Rows[i] = append(slices.Clone(values.Rows[i]), v)
				}
				values.Columns = append(values.Columns, id)
				p.Available.Add(id)
			} else {
				p.Items = append(p.Items, plan.Item{ID: id, Value: v})
			}
		}
		x.row = append(x.row, plan.TableColumn{ID: id, Column: c.ID})
	}
	if values != nil && len(values.Rows) == 1 && !x.e.Lenient {
		x.inColumnOrder(values)
	}
	x.node = p.Finish()
	return x.b.generate(x.table, x.row, &x.node, nil)
}

// inColumnOrder sorts a single row of VALUES by the table's columns, which is the order in which PostgreSQL evaluates
// it. For example, currval sees the value that the default of an earlier column has generated.
func (x *insertion) inColumnOrder(values *plan.Values) {
	var columns []plan.ColumnID
	var row []plan.Scalar
	for _, c := range x.row {
		if i := slices.Index(values.Columns, c.ID); i >= 0 {
			columns, row = append(columns, c.ID), append(row, values.Rows[0][i])
		}
	}
	if len(columns) == len(values.Columns) {
		values.Columns, values.Rows[0] = columns, row
	}
}

// generate computes generated columns of a row above node; changed, if set,
// limits it to those that depend on changed columns.
func (b *binder) generate(
	t *catalog.Table, row []plan.TableColumn, node *plan.Node, changed func(plan.Scalar) bool,
) error {
	p := b.NewProjector(*node)
	for i := range row {
		c := t.Column(row[i].Column)
		if c == nil || c.Generated == "" {
			continue
		}
		v, err := b.expressionOver(t, c.Generated, row, "column generation expressions")
		if err != nil {
			return err
		}
		if changed != nil && !changed(v) {
			continue
		}
		if v, err = b.assign(v, c, parser.NoPosition); err != nil {
			return err
		}
		id := b.NewColumn(c.Name, c.Type)
		p.Items = append(p.Items, plan.Item{ID: id, Value: v})
		row[i].ID = id
	}
	*node = p.Finish()
	return nil
}

// checks binds the check constraints that new rows must meet.
func (b *binder) checks(t *catalog.Table, row []plan.TableColumn) ([]plan.Check, error) {
	var out []plan.Check
	for i := range t.Checks {
		k := &t.Checks[i]
		if k.State != catalog.Public && k.State != catalog.WriteOnly {
			continue
		}
		v, err := b.expressionOver(t, k.Expr, row, "check constraints")
		if err != nil {
			return nil, err
		}
		if v, err = b.asBoolean(v, "CHECK", parser.NoPosition); err != nil {
			return nil, err
		}
		out = append(out, plan.Check{Name: k.Name, Expr: v})
	}
	// The first that fails is the error: PostgreSQL checks them by name.
	slices.SortStableFunc(out, func(a, b plan.Check) int { return strings.Compare(a.Name, b.Name) })
	return append(b.declaredChecks(t, row), out...), nil
}

// rowRelation shows a row as a relation.
func (b *binder) rowRelation(s *space, t *catalog.Table, name string, row []plan.TableColumn) *relation {
	r := &relation{name: name, table: t, nameVisible: true, columnsVisible: true}
	for _, c := range row {
		column := t.Column(c.Column)
		if column == nil || column.State != catalog.Public {
			continue
		}
		*b.label(c.ID) = columnLabel{space: s, relation: name, column: column.Name}
		b.Metadata[c.ID-1].SetSource(t, c.Column)
		r.columns = append(r.columns, relationColumn{name: column.Name, value: b.Variable(c.ID), hidden: column.Hidden})
	}
	r.arrange()
	return r
}

// returning adds RETURNING above a node that changes rows.
func (b *binder) returning(s *space, node plan.Node, targets []parser.Target) (*query, error) {
	out := &query{node: node}
	b.volatile.input, b.volatile.beforeWrite = node.Inputs()[0], len(b.volatile.reads)
	if len(targets) == 0 {
		return out, nil
	}
	s.place = placeReturning
	p := b.NewProjector(node)
	for i := range targets {
		columns, err := b.targetColumns(s, &targets[i])
		if err != nil {
			return nil, err
		}
		for _, c := range columns {
			if c.value, err = b.textIfUnknown(c.value, c.position); err != nil {
				return nil, err
			}
			c.id = p.Named(c.value, c.name)
			out.columns = append(out.columns, c)
		}
	}
	out.node = p.Finish()
	return out, nil
}
