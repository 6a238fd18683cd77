package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// merging is a MERGE while it is being bound. The source is joined with the target once;
// each row gets the number of the first WHEN that takes it, and each WHEN is a statement
// over the rows of its number:
//
//	source ⟕ target → CASE … END AS action → common table ─┬→ action = 1 → Update
//	                                                        ├→ action = 2 → Insert
//	                                                        └→ …
type merging struct {
	b      *binder
	e      *parser.Merge
	table  *catalog.Table
	use    *relationUse
	scan   *plan.Scan
	whole  *space // source and target
	source *space
	joined *plan.CTE
	action plan.ColumnID
}

var mergePrivileges = map[parser.MergeKind]catalog.Privileges{
	parser.MergeInsert: catalog.MayInsert, parser.MergeUpdate: catalog.MayUpdate, parser.MergeDelete: catalog.MayDelete,
	parser.MergeNothing: catalog.MaySelect,
}

// merge binds MERGE.
func (b *binder) merge(e *parser.Merge) (*query, error) {
	if e.With != nil && e.With.Recursive {
		return nil, pgerror.New(pgerror.Syntax, "WITH RECURSIVE is not supported for MERGE statement")
	}
	b.writes = true
	s := &space{top: true}
	return b.withTables(s, e.With, func() (*query, error) {
		var need catalog.Privileges
		for _, c := range e.Clauses {
			need |= mergePrivileges[c.Kind]
		}
		target, err := b.mergeTarget(e.Table, need)
		if err != nil {
			return nil, err
		}
		m := &merging{b: b, e: e, table: target.table, use: target.use}
		if err := m.join(s); err != nil {
			return nil, err
		}
		out := &plan.With{CTEs: []*plan.CTE{m.joined}, Input: &plan.Values{}}
		byKind := map[parser.MergeKind][]*plan.CTE{}
		for i, c := range e.Clauses {
			if c.Kind == parser.MergeNothing {
				continue
			}
			node, err := m.clause(&e.Clauses[i], i+1)
			if err != nil {
				return nil, err
			}
			byKind[c.Kind] = append(byKind[c.Kind], &plan.CTE{Name: "merge", Query: node, SetsRowCount: true})
		}
		// Deletions and updates run first, because they may free unique keys that later rows of the source take.
		out.CTEs = slices.Concat(out.CTEs, byKind[parser.MergeDelete], byKind[parser.MergeUpdate],
			byKind[parser.MergeInsert])
		return &query{node: out}, nil
	})
}

func (b *binder) mergeTarget(n parser.TableName, need catalog.Privileges) (*writeTarget, error) {
	found, err := b.resolve(n)
	if err != nil {
		return nil, err
	}
	if v, ok := found.(*catalog.View); ok {
		return nil, pgerror.Newf(pgerror.FeatureNotSupported, "cannot execute MERGE on relation %q", v.Name).
			WithDetail("This operation is not supported for views.")
	}
	return b.target(nil, n, need, plan.TagMerge)
}

// join binds source and target, and numbers the rows.
func (m *merging) join(s *space) error {
	b, e := m.b, m.e
	visible := m.table.Name
	if e.Alias != nil {
		visible = e.Alias.Name
	}
	source, sourceRelations, err := b.tableExpression(s, e.Source)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(sourceRelations, func(r *relation) bool { return r.nameVisible && r.name == visible }) {
		return pgerror.Newf(pgerror.DuplicateAlias, "name %q specified more than once", visible).
			WithDetail("The name is used both as MERGE target table and data source.")
	}
	setLateral(sourceRelations, false, true)
	_, r := b.tableRelation(s, m.table, visible, true)
	m.use.attach(r)
	if err := b.aliasColumns(r, e.Alias); err != nil {
		return err
	}
	m.scan = r.scan
	m.source = &space{common: s.common, relations: sourceRelations, mentioned: append(slices.Clone(sourceRelations), r)}
	m.whole = &space{common: s.common, relations: append([]*relation{r}, sourceRelations...)}
	for _, o := range m.whole.relations {
		for _, c := range o.columns {
			if v, ok := c.value.(*plan.Variable); ok {
				b.label(v.ID).space = m.whole
			}
		}
	}
	m.whole.place = placeJoin
	on, err := b.boolean(m.whole, e.On, "JOIN/ON")
	if err != nil {
		return err
	}
	kind := plan.Inner
	if slices.ContainsFunc(e.Clauses, func(c parser.MergeClause) bool { return !c.Matched }) {
		kind = plan.Left
	}
	p := b.NewProjector(plan.NewJoin(kind, source, m.use.visibleRows(r.scan), plan.Conjuncts(on, nil)))
	if err := b.filterRows(m.use, catalog.SelectCommand); err != nil {
		return err
	}
	number, err := m.number()
	if err != nil {
		return err
	}
	m.action = p.Named(number, "action")
	node := p.Finish()
	m.joined = &plan.CTE{Name: "merge", Query: node, Columns: plan.UniqueIDs(node.Output())}
	return nil
}

// number is the number of the first clause that takes a row, 0 for none.
func (m *merging) number() (plan.Scalar, error) {
	b := m.b
	key := b.Variable(plan.FindColumn(m.scan.Columns, m.table.Primary.Columns[0].Column))
	out := &plan.Case{T: types.Int4, Else: &plan.Constant{Value: types.Int(0), T: types.Int4}}
	unconditional := [2]bool{}
	for i, c := range m.e.Clauses {
		kind := 0
		if c.Matched {
			kind = 1
		}
		if unconditional[kind] {
			return nil, pgerror.New(pgerror.Syntax, "unreachable WHEN clause specified after unconditional WHEN clause")
		}
		conditions := []plan.Scalar{&plan.IsNull{Argument: key, Negated: c.Matched}}
		if c.Condition == nil {
			unconditional[kind] = true
		} else {
			s := m.spaceOf(&c)
			s.place = place{name: "MERGE WHEN conditions"}
			condition, err := b.boolean(s, c.Condition, "WHEN")
			if err != nil {
				return nil, err
			}
			conditions = append(conditions, condition)
		}
		out.Whens = append(out.Whens, plan.When{
			Condition: &plan.And{Arguments: conditions},
			Result:    &plan.Constant{Value: types.Int(int64(i + 1)), T: types.Int4},
		})
	}
	return out, nil
}

// spaceOf is what a clause sees.
func (m *merging) spaceOf(c *parser.MergeClause) *space {
	if c.Matched {
		return m.whole
	}
	return m.source
}

// clause binds the statement of a WHEN over the rows of its number.
func (m *merging) clause(c *parser.MergeClause, number int) (plan.Node, error) {
	b := m.b
	scan := &plan.CTEScan{CTE: m.joined}
	fresh := map[plan.ColumnID]plan.ColumnID{}
	for _, id := range m.joined.Columns {
		column := b.Metadata[id-1]
		n := b.newColumn(column.Name, column.Type, *b.label(id))
		scan.Columns = append(scan.Columns, n)
		fresh[id] = n
	}
	// What is bound over the join reads the common table.
	here := func(s plan.Scalar) plan.Scalar {
		return plan.MapScalar(s, func(s plan.Scalar) plan.Scalar {
			if v, ok := s.(*plan.Variable); ok && fresh[v.ID] != 0 {
				return b.Variable(fresh[v.ID])
			}
			return nil
		})
	}
	mine, err := b.operator("=", b.Variable(fresh[m.action]),
		&plan.Constant{Value: types.Int(int64(number)), T: types.Int4}, parser.NoPosition)
	if err != nil {
		return nil, err
	}
	var node plan.Node = &plan.Filter{Input: scan, Conditions: []plan.Scalar{mine}}
	old := make([]plan.TableColumn, len(m.scan.Columns))
	for i, k := range m.scan.Columns {
		old[i] = plan.TableColumn{ID: fresh[k.ID], Column: k.Column}
	}
	if c.Matched {
		command := catalog.UpdateCommand
		if c.Kind == parser.MergeDelete {
			command = catalog.DeleteCommand
		}
		checks, err := b.checkTargetRows(m.use, command, old, "target row", nil)
		if err != nil {
			return nil, err
		}
		node = plan.WithFilter(node, checks)
	}
	switch c.Kind {
	case parser.MergeDelete:
		computed, err := tableComputed(b.c, m.table)
		return &plan.Delete{Input: node, Table: m.table, Old: old, IndexExpressions: computed, Merge: true}, err
	case parser.MergeUpdate:
		m.whole.place = placeUpdate
		set, err := b.assignments(m.whole, m.table, nil, c.Set, storage{})
		if err != nil {
			return nil, err
		}
		for i := range set {
			set[i].Value = here(set[i].Value)
		}
		out, err := b.updateOf(m.use, node, old, set)
		if err != nil {
			return nil, err
		}
		out.Merge = true
		return out, b.secureUpdate(m.use, out)
	}
	return m.insert(c, node, here)
}

// insert binds WHEN NOT MATCHED THEN INSERT.
func (m *merging) insert(c *parser.MergeClause, node plan.Node, here func(plan.Scalar) plan.Scalar) (plan.Node, error) {
	b := m.b
	m.source.place = placeValues
	x := &insertion{b: b, s: m.source, table: m.table, use: m.use,
		merges: true, e: &parser.Insert{Table: m.e.Table, Columns: c.Columns, Overriding: c.Overriding}}
	if err := x.targetColumns(); err != nil {
		return nil, err
	}
	if len(c.Values) == 0 {
		x.columns = nil
	} else if err := x.countColumns(len(c.Values),
		func(i int) parser.Position { return leftmost(c.Values[i]) }); err != nil {
		return nil, err
	}
	p := b.NewProjector(node)
	for i, e := range c.Values {
		if x.isPart(i) {
			return nil, b.unsupported(c.Columns[i].Position, "a part of a column in MERGE's INSERT")
		}
		var dflt plan.Scalar
		v, err := x.value(x.columns[i], e, &dflt)
		if err != nil {
			return nil, err
		}
		x.values = append(x.values, p.Named(here(v), x.columns[i].Name))
	}
	x.node, x.s = p.Finish(), &space{}
	q, err := x.finish()
	if err != nil {
		return nil, err
	}
	return q.node, nil
}
