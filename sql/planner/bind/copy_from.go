package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

func (b *binder) copyFrom(
	table *catalog.Table, columns []catalog.ColumnID, statement *parser.Copy,
) (plan.Logical, error) {
	b.text = ""
	b.writes, b.changed = true, []*catalog.Table{table}
	b.dependOnDescriptor(table)
	var named catalog.Relation = table
	if table.View != nil {
		named = table.View
	}
	use, err := b.use(named, catalog.MayInsert)
	if err != nil {
		return plan.Logical{}, err
	}
	if use.security != nil {
		return plan.Logical{},
			pgerror.New(pgerror.FeatureNotSupported, "COPY FROM not supported with row-level security").
				WithHint("Use INSERT statements instead.")
	}
	x := &insertBinder{
		b: b, s: &scope{}, e: &parser.Insert{Overriding: parser.OverridingSystem},
		table: withDescendants(table, false, plan.TagInsert), use: use, where: statement.Where, copies: true,
	}
	input := &plan.Input{}
	if len(columns) == 0 {
		x.columns = table.VisibleColumns()
	}
	for _, id := range columns {
		column := table.Column(id)
		if column == nil {
			return plan.Logical{},
				pgerror.Newf(pgerror.Internal, "COPY names a column that does not exist in table %q", table.Name)
		}
		x.columns = append(x.columns, column)
	}
	x.columns = slices.DeleteFunc(slices.Clone(x.columns), func(c *catalog.Column) bool {
		return len(columns) == 0 && c.Generated != ""
	})
	for _, column := range x.columns {
		if column.Generated != "" {
			return plan.Logical{},
				pgerror.Newf(pgerror.InvalidColumnReference, "column %q is a generated column", column.Name).
					WithDetail("Generated columns cannot be used in COPY.")
		}
		id := b.NewColumn(column.Name, column.Type)
		input.Columns = append(input.Columns, id)
		input.Types = append(input.Types, column.Type)
	}
	hasDefaults := slices.ContainsFunc(statement.Options, func(o parser.Option) bool { return o.Name == "default" })
	if err := x.readInput(input, hasDefaults); err != nil {
		return plan.Logical{}, err
	}
	q, err := x.finish()
	if err != nil {
		return plan.Logical{}, err
	}
	return b.logicalPlan(&plan.Plan{Tag: plan.TagInsert}, q.node)
}

// copyWhere applies the WHERE clause of COPY FROM, which sees each row with its defaults filled in, to *node.
func (b *binder) copyWhere(t *catalog.Table, row []plan.TableColumn, node *plan.Node, where parser.Expression) error {
	const what = "COPY FROM WHERE conditions"
	// The condition is subject to the same restrictions as a check constraint.
	if _, err := b.bindCondition(b.c, t, where, what); err != nil {
		return err
	}
	s := &scope{clause: clause{name: what}}
	s.relations = []*relation{b.rowRelation(s, t, t.Name, row)}
	condition, err := b.boolean(s, where, "WHERE")
	if err != nil {
		return err
	}
	*node = &plan.Filter{Input: *node, Conditions: []plan.Scalar{condition}}
	return nil
}

// readInput makes the input of COPY FROM the source of the rows, with its defaults and domain checks.
func (x *insertBinder) readInput(input *plan.Input, hasDefaults bool) error {
	b := x.b
	x.values = slices.Clone(input.Columns)
	for i := 0; hasDefaults && i < len(x.columns); i++ {
		input.Columns = append(input.Columns, b.NewColumn("default", types.Boolean))
		input.Types = append(input.Types, types.Boolean)
	}
	p := b.NewProjector(input)
	for i, c := range x.columns {
		given := plan.Scalar(b.Variable(input.Columns[i]))
		adjusted := Adjusted(given, c)
		if !c.Type.HasDomain() && !hasDefaults && adjusted == given {
			continue
		}
		v, err := b.checked(adjusted, c.Type)
		if err == nil && hasDefaults {
			marked := plan.When{Condition: b.Variable(input.Columns[len(x.columns)+i])}
			marked.Result, err = x.defaultValue(c)
			v = &plan.Case{Whens: []plan.When{marked}, Else: v, T: c.Type}
		}
		if err != nil {
			return err
		}
		x.values[i] = p.Named(v, c.Name)
	}
	x.node = p.Finish()
	return nil
}
