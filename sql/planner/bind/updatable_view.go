package bind

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// targetView is an automatically updatable view that a statement modifies. The changes apply to its base table.
type targetView struct {
	view  *catalog.View
	table *catalog.Table
	scan  *plan.Scan // the scan of table
	// rows yields the rows of scan that the view contains.
	rows plan.Node
	// relation has the view's columns as expressions over the scan. base maps each of them to its table column, or to
	// nil if it is not a plain column.
	relation *relation
	base     []*catalog.Column
	// below is the view in the FROM clause, or nil if that has the table.
	below *targetView
	// conditions are the WHERE clauses of the view and of the views below it, each named after its view. checks are
	// those that new rows must satisfy because of WITH CHECK OPTION.
	conditions, checks []plan.Check
}

// verbs has the words that errors use for each way of modifying a view.
var verbs = map[plan.Tag]struct{ verb, gerund, command string }{
	plan.TagInsert: {"insert into", "inserting into", "INSERT"}, plan.TagUpdate: {"update", "updating", "UPDATE"},
	plan.TagDelete: {"delete from", "deleting from", "DELETE"}, plan.TagMerge: {verb: "merge into"},
}

// NotUpdatable returns the reason why a view is not automatically updatable, or "" if it is.
func NotUpdatable(c *Context, v *catalog.View) string {
	_, err := withBinder(c, func(b *binder) (any, error) {
		return b.updatable(&scope{}, &relationUse{relation: v}, plan.TagInsert)
	})
	if e, ok := err.(*pgerror.Error); ok {
		return e.Detail
	}
	return ""
}

// Updatability reports which changes a view allows automatically or through rules. Triggers do not count.
func Updatability(c *Context, v *catalog.View) catalog.Updatability {
	_, inserts := changeable(c, v, plan.TagInsert)
	if _, deletes := changeable(c, v, plan.TagDelete); deletes {
		if columns, updates := changeable(c, v, plan.TagUpdate); updates {
			return catalog.Updatability{Insertable: inserts, Updatable: true, Columns: columns}
		}
	}
	return catalog.Updatability{Insertable: inserts, Columns: make([]bool, len(v.Columns))}
}

// AllowedChanges implements types.SessionFunctions.AllowedChanges for a view.
func AllowedChanges(c *Context, v *catalog.View, column int, triggers bool) (allowed int) {
	for tag, bit := range map[plan.Tag]int{
		plan.TagInsert: types.AllowsInsert, plan.TagUpdate: types.AllowsUpdate, plan.TagDelete: types.AllowsDelete,
	} {
		columns, ok := changeable(c, v, tag)
		if tag == plan.TagUpdate && column > 0 {
			ok = ok && column <= len(columns) && columns[column-1]
		}
		if ok || (triggers && v.Triggers.HasRowTrigger(catalog.InsteadOf, eventOfTag[tag])) {
			allowed |= bit
		}
	}
	return allowed
}

// changeable reports whether a kind of statement can change a view without triggers, and which columns it can set.
func changeable(c *Context, v *catalog.View, tag plan.Tag) (columns []bool, ok bool) {
	replaces := func(r catalog.Rule) bool { return r.Event == eventOfTag[tag] && r.Replaces() }
	if slices.ContainsFunc(catalog.RulesOf(v).All(), replaces) {
		return slices.Repeat([]bool{true}, len(v.Columns)), true
	}
	target, err := withBinder(c, func(b *binder) (*targetView, error) {
		return b.updatable(&scope{}, &relationUse{relation: v}, tag)
	})
	if err != nil {
		return nil, false
	}
	if below := target.table.View; below != nil {
		if _, ok := changeable(c, below, tag); !ok {
			return nil, false
		}
	}
	for _, base := range target.base {
		columns = append(columns, base != nil)
	}
	return columns, true
}

// notUpdatable returns the reason why the syntax of a view's query rules out automatic updates, or "" if it does not.
func notUpdatable(q parser.Query) string {
	e, ok := q.(*parser.Select)
	switch {
	case !ok:
		if _, set := q.(*parser.SetOperation); set {
			return "Views containing UNION, INTERSECT, or EXCEPT are not automatically updatable."
		}
	case e.Distinct || len(e.DistinctOn) > 0:
		return "Views containing DISTINCT are not automatically updatable."
	case len(e.GroupBy) > 0:
		return "Views containing GROUP BY are not automatically updatable."
	case e.Having != nil:
		return "Views containing HAVING are not automatically updatable."
	case e.With != nil:
		return "Views containing WITH are not automatically updatable."
	case e.Limit != nil || e.Offset != nil:
		return "Views containing LIMIT or OFFSET are not automatically updatable."
	case len(e.From) == 1:
		if t, ok := e.From[0].(*parser.TableReference); ok {
			if t.Sample != nil {
				return "Views containing TABLESAMPLE are not automatically updatable."
			}
			return ""
		}
	}
	return notFromSingleRelation
}

// updatable binds the view of use as the target of a statement whose scope is s.
func (b *binder) updatable(s *scope, use *relationUse, tag plan.Tag) (*targetView, error) {
	v := use.relation.(*catalog.View)
	if v.Graph {
		return nil, errGraphAsTable(v)
	}
	leave, err := b.enterView(v)
	if err != nil {
		return nil, err
	}
	defer leave()
	stored := b.expand(v.Query)
	query, err := parseStored[parser.Query](b, stored)
	if err != nil {
		return nil, err
	}
	if reason := notUpdatable(query); reason != "" {
		return nil, errNotUpdatable(v, tag, reason)
	}
	e := query.(*parser.Select)
	defer b.enterStored(stored, roleOf(v), v.Owner)()
	out := &targetView{view: v}
	firstUse := len(b.uses)
	from, fromColumns, err := out.bindFrom(b, s, use, e.From[0].(*parser.TableReference), tag)
	if err != nil {
		return nil, err
	}
	inner := &scope{clause: clauseSelect, relations: []*relation{from}}
	if err := out.bindColumns(b, inner, e.Targets, fromColumns, tag); err != nil {
		return nil, err
	}
	if err := out.bindWhere(b, inner, e.Where); err != nil {
		return nil, err
	}
	if v.SecurityBarrier() {
		out.rows = b.viewBarrier(out.rows, firstUse)
	}
	use.base = out.base
	use.attach(out.relation)
	return out, nil
}

// bindFrom binds the table or view in the view's FROM clause, from which v takes its table, rows and conditions. It
// returns that relation and, for each of its columns, the table column behind it or nil.
func (v *targetView) bindFrom(
	b *binder, s *scope, use *relationUse, from *parser.TableReference, tag plan.Tag,
) (r *relation, columns []*catalog.Column, _ error) {
	name := from.Name
	if from.Alias != nil {
		name = from.Alias.Name
	}
	below, err := b.resolve(from.TableName)
	if err != nil {
		return nil, nil, err
	}
	if use.below, err = b.use(below, 0); err != nil {
		return nil, nil, err
	}
	use.below.above = use
	if err := refuseMergeWithRules(below, tag); err != nil {
		return nil, nil, err
	}
	switch d := below.(type) {
	case *catalog.Table:
		if d.IsVirtual() || d.Query != "" {
			return nil, nil, errNotUpdatable(v.view, tag, notFromSingleRelation)
		}
		d = withDescendants(d, from.Only, tag)
		_, r = b.tableRelation(s, d, name, true)
		use.below.attach(r)
		v.table, v.scan, v.rows = d, r.scan, use.below.visibleRows(r.scan)
		for _, c := range r.columns {
			columns = append(columns, d.Column(c.id))
			if c.isSystem() {
				columns[len(columns)-1] = nil
			}
		}
	case *catalog.View:
		if err := b.lockView(d, lock.RowExclusive); err != nil {
			return nil, nil, err
		}
		if ends, err := b.endsAtView(s, d, tag); err != nil {
			return nil, nil, err
		} else if ends {
			v.table = d.AsTable()
			if v.rows, r, err = b.triggerViewRows(s, v.table, name, tag); err != nil {
				return nil, nil, err
			}
			use.below.attach(r)
			v.scan, columns = r.scan, v.table.VisibleColumns()
			break
		}
		inner, err := b.updatable(s, use.below, tag)
		if err != nil {
			return nil, nil, err
		}
		v.table, v.scan, v.rows, v.below = inner.table, inner.scan, inner.rows, inner
		v.conditions, v.checks = inner.conditions, inner.checks
		r, columns = inner.relation, inner.base
		r.name = name
		if v.view.Check == "cascaded" {
			v.checks = inner.conditions
		}
	default:
		return nil, nil, errNotUpdatable(v.view, tag, notFromSingleRelation)
	}
	behind := map[catalog.ColumnID]*catalog.Column{}
	for i, c := range r.columns {
		behind[c.id] = columns[i]
	}
	err = b.nameItemColumns(r, from)
	columns = nil
	for _, c := range r.columns {
		columns = append(columns, behind[c.id])
	}
	return r, columns, err
}

// bindColumns binds the view's select list, given as targets, and sets v.relation and v.base. The scope s holds only
// the relation in the view's FROM clause. fromColumns maps each column of that relation to its table column, or to nil,
// as bindFrom returns it.
func (v *targetView) bindColumns(
	b *binder, s *scope, targets []parser.Target, fromColumns []*catalog.Column, tag plan.Tag,
) error {
	refuse := func(reason string) error { return errNotUpdatable(v.view, tag, reason) }
	v.relation = &relation{name: v.view.Name, view: v.view, nameVisible: true, columnsVisible: true, scan: v.scan}
	for i := range targets {
		columns, err := b.targetColumns(s, &targets[i])
		if err != nil {
			return err
		}
		for _, c := range columns {
			switch {
			case len(s.aggregates) > 0:
				return refuse("Views that return aggregate functions are not automatically updatable.")
			case len(s.windows) > 0:
				return refuse("Views that return window functions are not automatically updatable.")
			case len(s.sets) > 0:
				return refuse("Views that return set-returning functions are not automatically updatable.")
			}
			var base *catalog.Column
			if x, ok := c.value.(*plan.Variable); ok {
				for k, from := range s.relations[0].columns {
					if y, ok := from.value.(*plan.Variable); ok && y.ID == x.ID {
						base = fromColumns[k]
					}
				}
			}
			name := v.view.Columns[len(v.base)].Name
			v.base = append(v.base, base)
			v.relation.columns = append(v.relation.columns, relationColumn{name: name, value: c.value})
		}
	}
	needsColumns := tag == plan.TagInsert || tag == plan.TagUpdate
	if needsColumns && !slices.ContainsFunc(v.base, func(c *catalog.Column) bool { return c != nil }) {
		return refuse("Views that have no updatable columns are not automatically updatable.")
	}
	return nil
}

// bindWhere binds the view's condition, which may be nil, and adds it to v.rows, v.conditions and v.checks.
func (v *targetView) bindWhere(b *binder, s *scope, where parser.Expression) error {
	if where == nil {
		return nil
	}
	s.clause = clauseWhere
	condition, err := b.boolean(s, where, "WHERE")
	if err != nil {
		return err
	}
	v.rows = &plan.Filter{Input: v.rows, Conditions: plan.Conjuncts(condition, nil)}
	own := plan.Check{Name: v.view.Name, Expr: condition, View: true}
	v.conditions = append(slices.Clone(v.conditions), own)
	if v.view.Check != "" {
		v.checks = append(slices.Clone(v.checks), own)
	}
	return nil
}

const notFromSingleRelation = "Views that do not select from a single table or view are not automatically updatable."

// errNotUpdatable returns the error for modifying a view that is not automatically updatable.
func errNotUpdatable(v *catalog.View, tag plan.Tag, reason string) error {
	words := verbs[tag]
	e := pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "cannot %s view %q", words.verb, v.Name).
		WithDetail("%s", reason)
	if tag == plan.TagMerge {
		return e.WithHint("To enable merging into the view, provide an INSTEAD OF trigger for each action.")
	}
	return e.WithHint(
		"To enable %s the view, provide an INSTEAD OF %s trigger or an unconditional ON %s DO INSTEAD rule.",
		words.gerund, words.command, words.command)
}

// column returns the table column behind a column of the view.
func (v *targetView) column(b *binder, c parser.InsertColumn, tag plan.Tag) (*catalog.Column, error) {
	i := slices.IndexFunc(v.relation.columns, func(o relationColumn) bool { return o.name == c.Name && !o.hidden })
	if i < 0 {
		return nil, b.fail(c.Position, pgerror.UndefinedColumn, "column %q of relation %q does not exist",
			c.Name, v.view.Name)
	}
	if v.base[i] == nil {
		return nil, v.notUpdatableColumn(c.Name, tag)
	}
	return v.base[i], nil
}

// notUpdatableColumn returns the error for writing to a view column that is an expression.
func (v *targetView) notUpdatableColumn(column string, tag plan.Tag) error {
	detail := "View columns that are not columns of their base relation are not updatable."
	for _, c := range v.relation.columns {
		if x, ok := c.value.(*plan.Variable); ok && c.name == column && slices.ContainsFunc(v.scan.Columns,
			func(c plan.TableColumn) bool { return c.ID == x.ID && c.Column.IsSystem() }) {
			detail = "View columns that refer to system columns are not updatable."
		}
	}
	return pgerror.Newf(pgerror.FeatureNotSupported, "cannot %s column %q of view %q", verbs[tag].verb,
		column, v.view.Name).
		WithDetail("%s", detail)
}

// assignments translates a SET list to the column names of the table. As in PostgreSQL, DEFAULT means the default of
// the view's column, unless TableDefaults is set. v may be nil.
func (v *targetView) assignments(
	b *binder, list []parser.Assignment, tag plan.Tag, TableDefaults bool,
) ([]parser.Assignment, error) {
	if v == nil {
		return list, nil
	}
	out := slices.Clone(list)
	for i := range out {
		out[i].Columns = slices.Clone(out[i].Columns)
		for k, c := range out[i].Columns {
			column, err := v.column(b, c, tag)
			if err != nil {
				return nil, err
			}
			if len(c.Steps) > 0 {
				return nil, b.unsupported(c.Position, "assignment to an array element or field of a view's column")
			}
			out[i].Columns[k].Name = column.Name
			if TableDefaults {
				continue
			}
			if err := b.useViewDefault(&out[i], k, v.view.AsTable().ColumnNamed(c.Name)); err != nil {
				return nil, err
			}
		}
	}
	return out, nil
}

// useViewDefault handles SET c = DEFAULT through a view, where c is the k-th column of the assignment a. It replaces
// DEFAULT by the default of that column or of its domain, and otherwise by NULL, because a view's column does not
// inherit the default of the table's column.
func (b *binder) useViewDefault(a *parser.Assignment, k int, c *catalog.Column) error {
	value := &a.Value
	if row, ok := a.Value.(*parser.Row); ok && a.Multiple && len(row.Elements) == len(a.Columns) {
		own := *row
		own.Elements = slices.Clone(row.Elements)
		a.Value, value = &own, &own.Elements[k]
	} else if a.Multiple {
		return nil
	}
	if _, isDefault := (*value).(*parser.Default); !isDefault {
		return nil
	}
	text, err := catalog.DefaultOf(b.ctx, b.c.Resolver, c)
	*value = StoredNode(cmp.Or(text, "NULL"))
	return err
}

// checkDefaults refuses an INSERT if a column that cannot be written has a default. v may be nil.
func (v *targetView) checkDefaults() error {
	for ; v != nil; v = v.below {
		for i, base := range v.base {
			if c := &v.view.Columns[i]; base == nil && c.Default != "" {
				return v.notUpdatableColumn(c.Name, plan.TagInsert)
			}
		}
	}
	return nil
}

// defaultFor returns the default for a column of the table that the outermost view with one has, or "". The default of
// a domain counts as the default of a view's column. v may be nil.
func (v *targetView) defaultFor(b *binder, c *catalog.Column) (catalog.StoredSQL, error) {
	for ; v != nil; v = v.below {
		for i, base := range v.base {
			if base == nil || base.ID != c.ID {
				continue
			}
			if text, err := catalog.DefaultOf(b.ctx, b.c.Resolver, &v.view.Columns[i]); err != nil || text != "" {
				return text, err
			}
		}
	}
	return "", nil
}

// over rewrites an expression over the scan's columns to one over the columns of row.
func (v *targetView) over(b *binder, s plan.Scalar, row []plan.TableColumn) plan.Scalar {
	return plan.MapScalar(s, func(s plan.Scalar) plan.Scalar {
		if x, ok := s.(*plan.Variable); ok {
			for _, c := range v.scan.Columns {
				if c.ID == x.ID {
					return b.Variable(plan.FindColumn(row, c.Column))
				}
			}
		}
		return nil
	})
}

// checksOf returns the checks of WITH CHECK OPTION over a new row. v may be nil.
func (v *targetView) checksOf(b *binder, row []plan.TableColumn) []plan.Check {
	if v == nil {
		return nil
	}
	var out []plan.Check
	for _, k := range v.checks {
		// Unlike a check constraint, the condition must be true, because the view omits rows for which it is unknown.
		out = append(out, plan.Check{
			Name: k.Name, View: true, Expr: &plan.IsTruth{Argument: v.over(b, k.Expr, row), Value: plan.True},
		})
	}
	return out
}

// relationOver presents a row of the table as a row of the view.
func (v *targetView) relationOver(b *binder, name string, row []plan.TableColumn) *relation {
	r := *v.relation
	r.name, r.columns = name, slices.Clone(r.columns)
	for i := range r.columns {
		r.columns[i].value = v.over(b, r.columns[i].value, row)
	}
	return &r
}
