package bind

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// insertBinder holds the state of binding one INSERT.
type insertBinder struct {
	b       *binder
	s       *scope
	e       *parser.Insert
	table   *catalog.Table
	use     *relationUse
	view    *targetView       // nil unless the statement inserts through a view
	columns []*catalog.Column // the target columns, in the order given
	merges  bool              // part of a MERGE
	// unread is set for a MERGE without RETURNING, whose new rows need not pass the policies for SELECT.
	unread bool
	// node produces the rows to insert. values[i] is the output column of node that holds the value for columns[i], or
	// 0 if the default applies. row maps every stored column of the table to an output column of node, and is set by
	// completeRow.
	node   plan.Node
	values []plan.ColumnID
	row    []plan.TableColumn
	// where is the condition of COPY FROM, or nil.
	where  parser.Expression
	copies bool // the statement is COPY FROM
}

// insert binds INSERT. s is nil for a top-level statement.
func (b *binder) insert(s *scope, e *parser.Insert) (*query, error) { return b.insertOver(s, e, nil) }

// insertOver is insert for a statement that is joined with the rows of a rule, unless those are nil.
func (b *binder) insertOver(s *scope, e *parser.Insert, rows *ruleRows) (*query, error) {
	if s == nil {
		s = &scope{top: true}
	}
	b.writes, e = true, withCurrentNames(b, e, e.Table)
	return b.withCTEs(s, e.With, func() (*query, error) {
		need := catalog.MayInsert
		if e.FillsNewTable {
			need = 0
		}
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
		x := &insertBinder{b: b, s: s, e: e, table: target.table, view: target.view, use: target.use}
		if err := x.targetColumns(); err != nil {
			return nil, err
		}
		rules, err := b.applyRules(target, plan.TagInsert,
			ruleClauses{returning: len(e.Returning) > 0, onConflict: e.OnConflict != nil})
		if err != nil {
			return nil, err
		}
		if rows != nil {
			err = x.sourceOver(rows)
		} else {
			err = x.source()
		}
		if err != nil {
			return nil, err
		}
		if rules.substitutes() {
			return x.substitute(&rules)
		}
		if err := x.divert(&rules); err != nil {
			return nil, err
		}
		return x.finish()
	})
}

func (x *insertBinder) targetColumns() error {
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

// assignable looks up a target column of INSERT or UPDATE.
func (b *binder) assignable(t *catalog.Table, c parser.InsertColumn) (*catalog.Column, error) {
	column := t.ColumnNamed(c.Name)
	if column == nil || column.Hidden {
		return nil, b.fail(c.Position, pgerror.UndefinedColumn, "column %q of relation %q does not exist",
			c.Name, t.Name)
	}
	return column, nil
}

// source binds the rows to insert, and sets x.node and x.values.
func (x *insertBinder) source() error {
	if x.e.Source == nil {
		x.columns = nil
		x.node = plan.EmptyRow()
		return nil
	}
	if v := x.plainValues(); v != nil {
		return x.valuesSource(v)
	}
	return x.querySource()
}

// plainValues returns the source if it is a list of rows that can contain DEFAULT, and otherwise nil.
func (x *insertBinder) plainValues() *parser.Values {
	if v, ok := x.e.Source.(*parser.Values); ok && v.With == nil && len(v.OrderBy) == 0 && v.Limit == nil &&
		v.Offset == nil && !slices.ContainsFunc(v.Rows[0], isStar) {
		return v
	}
	return nil
}

// countColumns checks the number of values against the number of target columns.
func (x *insertBinder) countColumns(n int, at func(int) parser.Position) error {
	b := x.b
	switch {
	case n > len(x.columns):
		err := b.fail(at(len(x.columns)), pgerror.Syntax, "INSERT has more expressions than target columns")
		return err
	case n < len(x.columns) && x.rules().FullRows && (n > 0 || len(x.e.Columns) > 0):
		return b.fail(parser.NoPosition, pgerror.Syntax, "INSERT has more target columns than expressions")
	case n < len(x.columns) && len(x.e.Columns) > 0:
		return b.fail(x.e.Columns[n].Position, pgerror.Syntax, "INSERT has more target columns than expressions")
	}
	x.columns = x.columns[:n]
	if i := slices.Index(x.columns, nil); i >= 0 {
		return x.view.notUpdatableColumn(x.view.relation.columns[i].name, plan.TagInsert)
	}
	for i := 0; x.view != nil && len(x.e.Columns) == 0 && i < n; i++ {
		if c := x.columns[i]; slices.Contains(x.columns[:i], c) {
			return pgerror.Newf(pgerror.Syntax, "multiple assignments to same column %q", c.Name)
		}
	}
	return x.view.checkDefaults()
}

// targetName returns the name by which the clauses refer to the target. In stored SQL, it may not be its present name.
func (x *insertBinder) targetName() string { return cmp.Or(x.e.Alias, x.e.Table.Name) }

// hintRelation returns the target table as a relation that names cannot resolve to. An expression in VALUES cannot
// refer to the table, but if it tries to, this relation lets the error hint that the table has such a column.
func (x *insertBinder) hintRelation() *relation {
	r := &relation{name: x.targetName(), table: x.table}
	for i := range x.table.Columns {
		if c := &x.table.Columns[i]; !c.Dropped && c.State == catalog.Public {
			r.columns = append(r.columns, relationColumn{name: c.Name, hidden: c.Hidden})
		}
	}
	return r
}

// valuesSource binds INSERT … VALUES. Each value is coerced to the type of its column, and DEFAULT stands for the
// column's default.
func (x *insertBinder) valuesSource(v *parser.Values) error {
	b := x.b
	width := len(v.Rows[0])
	if err := x.countColumns(width, func(i int) parser.Position { return leftmost(v.Rows[0][i]) }); err != nil {
		return err
	}
	x.s.clause = clauseValues
	if len(v.Rows) == 1 {
		x.s.clause = clauseOnlyRow
	}
	x.s.mentioned = []*relation{x.hintRelation()}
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
	for _, c := range x.columns {
		x.values = append(x.values, b.NewColumn(c.Name, c.Type))
	}
	if len(x.s.sets) == 0 {
		x.node = &plan.Values{Rows: rows, Columns: x.values}
		return nil
	}
	// A single row may contain set-returning functions, like a select list.
	project := &plan.Project{Input: projectSets(plan.EmptyRow(), x.s.sets)}
	for i, id := range x.values {
		project.Items = append(project.Items, plan.Item{ID: id, Value: rows[0][i]})
	}
	x.node, x.s.sets = project, nil
	return nil
}

func (x *insertBinder) value(c *catalog.Column, e parser.Expression, dflt *plan.Scalar) (plan.Scalar, error) {
	b := x.b
	_, isDefault := e.(*parser.Default)
	if !isDefault && (x.ignoresValue(c) || (x.e.Recomputed && c.Generated != "")) {
		if _, err := b.scalar(x.s, e); err != nil {
			return nil, err
		}
		isDefault = true
	}
	if isDefault {
		if c.Generated != "" || x.usesAutoIncrement(c) {
			return &plan.Constant{Value: types.DNull, T: c.Type}, nil // completeRow computes the value.
		}
		if *dflt == nil {
			var err error
			if *dflt, err = x.defaultValue(c); err != nil {
				return nil, err
			}
		}
		return *dflt, nil
	}
	if err := x.checkExplicitValue(c); err != nil {
		return nil, err
	}
	v, err := b.scalar(x.s, e)
	if err != nil {
		return nil, err
	}
	return b.store(x.storeMode(), v, c, leftmost(e))
}

// omitted returns the value of a column for which the statement supplies none.
func (x *insertBinder) omitted(c *catalog.Column) (plan.Scalar, error) {
	null := &plan.Constant{Value: types.DNull, T: c.Type}
	switch {
	case c.State != catalog.Public && c.State != catalog.WriteOnly:
		return null, nil
	case x.usesAutoIncrement(c):
		return x.b.coercions().AutoIncrement(c, null)
	}
	return x.defaultValue(c)
}

func (x *insertBinder) defaultValue(c *catalog.Column) (plan.Scalar, error) {
	if !x.rules().TableDefaults {
		text, err := x.view.defaultFor(x.b, c)
		if err != nil {
			return nil, err
		}
		if text != "" {
			c = &catalog.Column{ID: c.ID, Name: c.Name, Type: c.Type, Default: text}
		}
	}
	if x.copies && c.Type.Domain != 0 { // As in PostgreSQL, COPY does not check the NULL of a column that it omits.
		if text, err := catalog.DefaultOf(x.b.ctx, x.b.c.Resolver, c); err != nil || text == "" {
			return &plan.Constant{Value: types.DNull, T: c.Type}, err
		}
	}
	switch {
	case c.Default != "" || c.Type.HasDomain():
	case x.e.IgnoreErrors:
		return x.b.store(x.storeMode(), &plan.Constant{Value: types.DNull, T: c.Type}, c, parser.NoPosition)
	case x.rules().RequiredColumns && c.NotNull:
		return nil, errNoDefault(c)
	}
	return x.b.defaultValue(x.table, c)
}

// ignoresValue reports whether OVERRIDING USER VALUE replaces the value for an identity column by its default.
func (x *insertBinder) ignoresValue(c *catalog.Column) bool {
	return x.e.Overriding == parser.OverridingUser && c.Identity != catalog.NoIdentity
}

// checkExplicitValue rejects an explicit value for a generated column or a GENERATED ALWAYS identity column.
func (x *insertBinder) checkExplicitValue(c *catalog.Column) error {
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

// assign converts a value to a column's type with an assignment cast, and adds domain checks.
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
	if b.asWritten {
		return b.asDomain(r, v.Type(), c.Type)
	}
	if b.trace != nil {
		return r, nil
	}
	return Adjusted(r, c), nil
}

// querySource binds INSERT … SELECT.
func (x *insertBinder) querySource() error {
	b := x.b
	q, err := b.query(&scope{parent: x.s.parent, ctes: x.s.ctes, clause: clauseSelect}, x.e.Source,
		queryOptions{keepUnknown: true})
	if err != nil {
		return err
	}
	if err := x.countColumns(len(q.columns), func(i int) parser.Position { return q.columns[i].position }); err != nil {
		return err
	}
	p := b.NewProjector(q.node)
	row := make([]plan.Scalar, len(x.columns)) // nil stands for the default
	for i, c := range x.columns {
		k := q.columns[i]
		if x.ignoresValue(c) {
			continue
		}
		if err := x.checkExplicitValue(c); err != nil {
			return err
		}
		value := b.valueOfColumn(&k)
		if x.isPart(i) {
			err = x.setPart(row, i, value, k.position)
		} else {
			row[i], err = b.store(x.storeMode(), value, c, k.position)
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
		return b.checked(&plan.Constant{Value: types.DNull, T: c.Type.AsDomain(nil)}, c.Type)
	}
	if c.Identity != catalog.NoIdentity {
		return b.assign(identityValue(c), c, parser.NoPosition)
	}
	return b.storedExpression(&scope{clause: clause{name: "DEFAULT expressions"}}, written, b.ownerOfDefault(t, c), c)
}

// identityValue returns the default of an identity column. Unlike nextval, it needs no privilege on the sequence.
func identityValue(c *catalog.Column) plan.Scalar {
	sequence := &plan.Constant{Value: types.Int(int64(c.Sequence())), T: types.Regclass}
	next := func(ctx *types.Context, arguments []types.Datum) (types.Datum, error) {
		n, err := ctx.Session().NextIdentity(ctx.Ctx, types.OID(arguments[0].I), ctx.Call)
		return types.Int(n), err
	}
	return plan.DeclaredCall(SequenceFunction("nextval"), []plan.Scalar{sequence}, next)
}

// SequenceFunction declares an internal function that advances a sequence.
func SequenceFunction(name string) types.Overload {
	f := retrySafeFunction(name, types.Int8)
	f.Meaning = types.NextValue
	return f
}

// retrySafeFunction declares an internal function that is volatile, but does not keep a statement from being retried.
func retrySafeFunction(name string, result *types.T) types.Overload {
	return types.Overload{Name: name, Volatility: 'v', Return: result, Traits: types.RetrySafe}
}

// finish completes the rows, and builds the Insert with its checks, ON CONFLICT and RETURNING.
func (x *insertBinder) finish() (*query, error) {
	b := x.b
	if err := x.completeRow(); err != nil {
		return nil, err
	}
	for _, c := range x.columns {
		x.use.add(catalog.MayInsert, c.ID)
	}
	if (x.e.OnConflict != nil && x.table.View == nil) || x.table.Hierarchy != nil {
		x.separateColumns()
	}
	for _, c := range b.systemColumnsOf(x.table) {
		x.row = append(x.row, plan.TableColumn{Column: c.ID})
	}
	node := &plan.Insert{Input: b.computeSystemColumns(x.table, x.row, x.node), Table: x.table, Row: x.row}
	checks, err := b.checks(x.table, x.row)
	if err != nil {
		return nil, err
	}
	node.Checks = append(checks, x.view.checksOf(b, x.row)...)
	if node.IndexExpressions, err = IndexExpressions(b.c, x.table); err != nil {
		return nil, err
	}
	name := x.targetName()
	r := x.relationOver(x.s, name, x.row)
	if x.e.Alias == "" {
		r.schema = b.schemaName(x.table, x.e.Table.Schema)
	}
	if x.e.OnConflict != nil {
		if err := x.onConflict(node, r.schema, name); err != nil {
			return nil, err
		}
	}
	node.Supplied = slices.Concat(x.use.baseTableUse().inserted, x.use.baseTableUse().updated)
	x.s.relations = []*relation{r}
	var statement plan.Node = node
	if !x.merges {
		statement = triggered(node)
	}
	x.s.oldRow, x.s.newRow = func() *relation { return x.oldRow(r, node) }, r.present
	q, err := b.returning(x.s, statement, x.e.Returning)
	if err != nil {
		return nil, err
	}
	return q, x.secure(node)
}

// relationOver returns a relation through which RETURNING or ON CONFLICT can refer to row, a row of the table. It has
// the view's columns if the statement inserts through a view, and otherwise the table's.
func (x *insertBinder) relationOver(s *scope, name string, row []plan.TableColumn) *relation {
	r := x.b.rowRelation(s, x.table, name, row)
	if x.view != nil {
		return x.view.relationOver(x.b, name, row)
	}
	x.use.attach(r)
	return r
}

// completeRow adds the defaults of the omitted columns, and computes the generated columns.
func (x *insertBinder) completeRow() error {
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
		if ok && x.usesAutoIncrement(c) {
			v, err := b.coercions().AutoIncrement(c, b.Variable(id))
			if err != nil {
				return err
			}
			id = p.Named(v, c.Name)
		}
		if !ok && (c.Generated == "" || x.table.Hierarchy != nil) {
			v, err := x.omitted(c)
			if err != nil {
				return err
			}
			id = b.NewColumn(c.Name, c.Type)
			if _, constant := v.(*plan.Constant); values != nil && (constant || len(values.Rows) == 1) {
				// If the default is a constant or there is only one row, append it to the rows of VALUES, which saves a
				// projection. Any other default, such as nextval(…) for many rows, goes into the projection, which
				// evaluates it for a whole batch of rows at once.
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
	if values != nil && len(values.Rows) == 1 && !x.rules().WrittenOrder {
		x.inColumnOrder(values)
	}
	x.node = p.Finish()
	return x.fireAndGenerate()
}

// fireAndGenerate applies the BEFORE ROW triggers to the rows, and then computes their generated columns. The condition
// of COPY FROM comes before the triggers.
func (x *insertBinder) fireAndGenerate() error {
	b := x.b
	triggers := b.rowTriggers(plan.RowTriggers{Input: x.node, Table: x.table, Event: catalog.OnInsert}, x.row)
	if triggers != nil {
		x.node = triggers
	}
	if err := b.generate(x.table, x.row, &x.node, nil); err != nil || x.where == nil {
		return err
	}
	if triggers != nil {
		return b.copyWhere(x.table, triggers.New, &triggers.Input, x.where)
	}
	return b.copyWhere(x.table, x.row, &x.node, x.where)
}

// inColumnOrder sorts a single row of VALUES into the order of the table's columns, in which PostgreSQL evaluates it.
// For example, currval sees the value that the default of an earlier column has generated.
func (x *insertBinder) inColumnOrder(values *plan.Values) {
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

// generate adds a projection above *node that computes the generated columns of t, and makes row refer to the new
// values. If the callback changed is not nil, it is called with each generation expression, and the column is
// recomputed only if it returns true.
func (b *binder) generate(
	t *catalog.Table, row []plan.TableColumn, node *plan.Node, changed func(plan.Scalar) bool,
) error {
	p := b.NewProjector(*node)
	for i := range row {
		c := t.Column(row[i].Column)
		if c == nil || c.Generated == "" || t.Hierarchy != nil { // The members of a hierarchy compute their own.
			continue
		}
		v, err := b.generatedOver(t, c, row)
		if err != nil {
			return err
		}
		if changed != nil && !changed(v) {
			continue
		}
		id := b.NewColumn(c.Name, c.Type)
		p.Items = append(p.Items, plan.Item{ID: id, Value: v})
		row[i].ID = id
	}
	*node = p.Finish()
	return nil
}

// checks binds the check constraints that new rows must satisfy.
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
	// PostgreSQL evaluates the checks in name order, which determines the one that an error reports.
	slices.SortStableFunc(out, func(a, b plan.Check) int { return strings.Compare(a.Name, b.Name) })
	return append(b.declaredTypeChecks(t, row), out...), nil
}

// rowRelation presents a row of a table as a relation.
func (b *binder) rowRelation(s *scope, t *catalog.Table, name string, row []plan.TableColumn) *relation {
	r := &relation{name: name, table: t, nameVisible: true, columnsVisible: true}
	for _, c := range row {
		column := t.Column(c.Column)
		if column == nil || column.State != catalog.Public {
			continue
		}
		*b.label(c.ID) = columnLabel{scope: s, relation: name, column: column.Name}
		b.Metadata[c.ID-1].SetSource(t, c.Column)
		r.columns = append(r.columns, relationColumn{name: column.Name, value: b.Variable(c.ID), hidden: column.Hidden})
	}
	r.sortColumns()
	return r
}
