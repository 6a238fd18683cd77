package bind

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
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
	// conditions are the WHERE clauses of the view and of the views below it, each named after its view. checks are
	// those that new rows must satisfy because of WITH CHECK OPTION.
	conditions, checks []plan.Check
}

// verbs has the words that errors use for each way of modifying a view.
var verbs = map[plan.Tag]struct{ verb, gerund, command string }{
	plan.TagInsert: {"insert into", "inserting into", "INSERT"}, plan.TagUpdate: {"update", "updating", "UPDATE"},
	plan.TagDelete: {"delete from", "deleting from", "DELETE"},
}

// writeTarget is the relation that INSERT, UPDATE, DELETE or MERGE names.
type writeTarget struct {
	// table is the table that is modified. view is set if the statement names a view of it.
	table *catalog.Table
	view  *targetView
	use   *relationUse
}

// target resolves the relation that a statement modifies.
func (b *binder) target(s *scope, n parser.TableName, need catalog.Privileges, tag plan.Tag) (*writeTarget, error) {
	found, err := b.resolve(n)
	if err != nil {
		return nil, err
	}
	use, err := b.use(found, need)
	if err != nil {
		return nil, err
	}
	switch d := found.(type) {
	case *catalog.Table:
		if d.IsVirtual() {
			return nil, pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied: %q is a system catalog", d.Name)
		}
		if d.Query != "" && tag == plan.TagMerge {
			return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot execute MERGE on relation %q", d.Name).
				WithDetail("This operation is not supported for materialized views.")
		}
		if d.Query != "" {
			return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot change materialized view %q", d.Name)
		}
		b.changed = append(b.changed, d)
		return &writeTarget{table: d, use: use}, nil
	case *catalog.View:
		v, err := b.updatable(s, use, tag)
		if err != nil {
			return nil, err
		}
		b.changed = append(b.changed, v.table)
		return &writeTarget{table: v.table, view: v, use: use}, nil
	case *catalog.Sequence:
		return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot change sequence %q", d.Name)
	}
	return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot change relation %q", n.Name)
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
	return "Views that do not select from a single table or view are not automatically updatable."
}

// updatable binds the view of use as the target of a statement whose scope is s.
func (b *binder) updatable(s *scope, use *relationUse, tag plan.Tag) (*targetView, error) {
	v, words := use.relation.(*catalog.View), verbs[tag]
	refuse := func(why string) error {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "cannot %s view %q", words.verb, v.Name).
			WithDetail("%s", why).
			WithHint(
				"To enable %s the view, provide an INSTEAD OF %s trigger or an unconditional ON %s DO INSTEAD rule.",
				words.gerund, words.command, words.command)
	}
	if b.viewDepth >= maxViewDepth {
		return nil, pgerror.Newf(pgerror.StatementTooComplex, "views are nested too deeply at view %q", v.Name)
	}
	statements, err := b.parse(b.c.StoredGrammar, v.Query)
	if err != nil {
		return nil, err
	}
	query, ok := statements[0].AST.(parser.Query)
	if !ok {
		return nil, pgerror.Newf(pgerror.DataCorrupted, "view %q has no query", v.Name)
	}
	if why := notUpdatable(query); why != "" {
		return nil, refuse(why)
	}
	e := query.(*parser.Select)
	defer b.enterStored(roleOf(v))()
	b.viewDepth++
	defer func() { b.viewDepth-- }()
	from := e.From[0].(*parser.TableReference)
	out := &targetView{view: v}
	inner := &scope{clause: clauseSelect}
	name := from.Name
	if from.Alias != nil {
		name = from.Alias.Name
	}
	below, err := b.resolve(from.TableName)
	if err != nil {
		return nil, err
	}
	if use.below, err = b.use(below, 0); err != nil {
		return nil, err
	}
	use.below.above = use
	var base *relation
	var bases []*catalog.Column
	switch d := below.(type) {
	case *catalog.Table:
		if d.IsVirtual() {
			return nil, refuse("Views that do not select from a single table or view are not automatically updatable.")
		}
		_, base = b.tableRelation(s, d, name, true)
		use.below.attach(base)
		out.table, out.scan, out.rows = d, base.scan, use.below.visibleRows(base.scan)
		for _, c := range base.columns {
			bases = append(bases, d.Column(c.id))
		}
	case *catalog.View:
		o, err := b.updatable(s, use.below, tag)
		if err != nil {
			return nil, err
		}
		out.table, out.scan, out.rows, out.conditions, out.checks = o.table, o.scan, o.rows, o.conditions, o.checks
		base, bases = o.relation, o.base
		base.name = name
		if v.Check == "cascaded" {
			out.checks = o.conditions
		}
	default:
		return nil, refuse("Views that do not select from a single table or view are not automatically updatable.")
	}
	base.schema = b.schemaName(below, from.Schema)
	if err := b.aliasColumns(base, from.Alias); err != nil {
		return nil, err
	}
	inner.relations = []*relation{base}
	out.relation = &relation{name: v.Name, nameVisible: true, columnsVisible: true, scan: out.scan}
	for i := range e.Targets {
		columns, err := b.targetColumns(inner, &e.Targets[i])
		if err != nil {
			return nil, err
		}
		for _, c := range columns {
			if len(inner.aggregates) > 0 {
				return nil, refuse("Views that return aggregate functions are not automatically updatable.")
			}
			if len(inner.windows) > 0 {
				return nil, refuse("Views that return window functions are not automatically updatable.")
			}
			if len(inner.sets) > 0 {
				return nil, refuse("Views that return set-returning functions are not automatically updatable.")
			}
			var of *catalog.Column
			if x, ok := c.value.(*plan.Variable); ok {
				for k, o := range base.columns {
					if y, ok := o.value.(*plan.Variable); ok && y.ID == x.ID {
						of = bases[k]
					}
				}
			}
			out.base = append(out.base, of)
			out.relation.columns = append(out.relation.columns, relationColumn{
				name: v.Columns[len(out.base)-1].Name, value: c.value,
			})
		}
	}
	if !slices.ContainsFunc(out.base, func(c *catalog.Column) bool { return c != nil }) && tag != plan.TagDelete {
		return nil, refuse("Views that have no updatable columns are not automatically updatable.")
	}
	if e.Where != nil {
		inner.clause = clauseWhere
		condition, err := b.boolean(inner, e.Where, "WHERE")
		if err != nil {
			return nil, err
		}
		out.rows = &plan.Filter{Input: out.rows, Conditions: plan.Conjuncts(condition, nil)}
		own := plan.Check{Name: v.Name, Expr: condition, View: true}
		out.conditions = append(slices.Clone(out.conditions), own)
		if v.Check != "" {
			out.checks = append(slices.Clone(out.checks), own)
		}
	}
	if v.SecurityBarrier() {
		out.rows = plan.NewBarrier(out.rows)
	}
	use.base = out.base
	use.attach(out.relation)
	return out, nil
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
	return pgerror.Newf(pgerror.FeatureNotSupported, "cannot %s column %q of view %q", verbs[tag].verb,
		column, v.view.Name).
		WithDetail("View columns that are not columns of their base relation are not updatable.")
}

// assignments translates a SET list to the column names of the table. As in PostgreSQL, DEFAULT means the default of
// the view's column, unless tableDefaults is set. v may be nil.
func (v *targetView) assignments(
	b *binder, list []parser.Assignment, tag plan.Tag, tableDefaults bool,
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
				return nil, b.unsupported(c.Position, "assignment to a part of a view's column")
			}
			out[i].Columns[k].Name = column.Name
			if tableDefaults {
				continue
			}
			if err := b.useViewDefault(&out[i], k, column.Type); err != nil {
				return nil, err
			}
		}
	}
	return out, nil
}

// useViewDefault replaces DEFAULT as the value of an assignment's k-th column, which is a view's column of type t. Such
// a column has no default other than that of its domain.
func (b *binder) useViewDefault(a *parser.Assignment, k int, t *types.T) error {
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
	text, err := catalog.DefaultOf(b.ctx, b.c.Resolver, &catalog.Column{Type: t})
	if err == nil {
		*value, err = b.c.ParseExpression(cmp.Or(text, "NULL"))
	}
	return err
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
