package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// onConflict binds ON CONFLICT. Its expressions refer to the existing row as name or schema.name.
func (x *insertBinder) onConflict(node *plan.Insert, schema, name string) error {
	b, e := x.b, x.e.OnConflict
	out := &plan.OnConflict{Update: e.Update, InOrder: e.InOrder, Replace: e.Replace, SkipViolations: x.e.IgnoreErrors}
	arbiters, err := x.arbiters(e)
	if err != nil {
		return err
	}
	out.Arbiters = arbiters
	x.readArbiters(arbiters)
	node.OnConflict = out
	if x.table.View != nil && e.InOrder {
		return pgerror.Unsupported("this form of INSERT into a view with an INSTEAD OF trigger")
	}
	if !e.Update && !e.Replace {
		return nil
	}
	if err := b.checkReplicaIdentity(x.table, catalog.OnUpdate); err != nil {
		return err
	}
	if len(e.Elements) == 0 && e.Constraint == "" && !e.InOrder {
		return b.fail(e.Position, pgerror.Syntax,
			"ON CONFLICT DO UPDATE requires inference specification or constraint name").
			WithHint("For example, ON CONFLICT (column_name).")
	}
	out.Existing = b.newRow(x.table)
	if e.Replace {
		if x.view != nil && len(x.view.conditions) > 0 {
			// The row that is replaced could be one that the view hides.
			return pgerror.Unsupported("REPLACE into a view that has a WHERE clause")
		}
		return nil
	}
	s := &scope{parent: x.s.parent, ctes: x.s.ctes, clause: clauseUpdate}
	existing := x.relationOver(s, name, out.Existing)
	excluded := &relation{
		name: "excluded", nameVisible: true, columns: x.relationOver(s, "excluded", x.row).columns,
		returned: b.namedRowType(existing),
	}
	excluded.columns = slices.DeleteFunc(excluded.columns, relationColumn.isSystem)
	if x.view != nil {
		for _, k := range x.view.conditions {
			visible := &plan.IsTruth{Argument: x.view.over(b, k.Expr, out.Existing), Value: plan.True}
			out.Visible = append(out.Visible, plan.Check{Name: k.Name, View: true, Expr: visible})
		}
	}
	existing.schema = schema
	s.relations, excluded.columnsVisible = []*relation{existing, excluded}, !e.InOrder
	assigned, err := x.view.assignments(b, e.Set, plan.TagInsert, x.rules().TableDefaults)
	if err != nil {
		return err
	}
	set, err := b.assignments(s, x.table, out.Existing, assigned, x.storeMode())
	if err != nil {
		return err
	}
	x.use.assign(set)
	if b.trace == nil {
		out.Shared = b.sharedSubqueries(set)
	}
	if out.Set, err = b.addOnUpdateColumns(x.table, out.Existing, set); err != nil {
		return err
	}
	if out.Assigned, err = b.assignedColumns(x.table, out.Existing, out.Set); err != nil {
		return err
	}
	if e.Where != nil {
		s.clause = clauseWhere
		if out.Where, err = b.boolean(s, e.Where, "WHERE"); err != nil {
			return err
		}
	}
	return x.conflictGenerated(out)
}

// readArbiters records the key columns of the arbiters as read, because the statement reveals whether a key exists.
func (x *insertBinder) readArbiters(arbiters []*catalog.Index) {
	for _, ix := range arbiters {
		x.use.need |= catalog.MaySelect
		for _, c := range x.table.VisibleColumns() {
			if ix.IsKeyColumn(c.ID) || (x.table.UsesColumn(ix, c.ID) && !slices.Contains(ix.Stored, c.ID)) {
				x.use.add(catalog.MaySelect, c.ID)
			}
		}
	}
}

// conflictGenerated makes DO UPDATE recompute the generated columns from the new row.
func (x *insertBinder) conflictGenerated(out *plan.OnConflict) error {
	b := x.b
	for _, c := range x.table.StoredColumns() {
		if c.Generated == "" {
			continue
		}
		g, err := b.generatedOver(x.table, c, x.row)
		if err != nil {
			return err
		}
		out.Generated = append(out.Generated, plan.ColumnValue{Column: c.ID, Value: g})
	}
	return nil
}

// arbiters returns the unique indexes that the conflict target selects, or nil if there is no target.
func (x *insertBinder) arbiters(e *parser.OnConflict) (found []*catalog.Index, err error) {
	b, t := x.b, x.table
	unique := []*catalog.Index{}
	if t.HasPrimaryKey() {
		unique = append(unique, &t.Primary)
	}
	for _, ix := range t.PublicIndexes() {
		if ix.DeclaredUnique() || (ix.Exclusion != nil && ix.Constraint) {
			unique = append(unique, ix)
		}
	}
	defer func() {
		if slices.ContainsFunc(found, func(ix *catalog.Index) bool { return ix.Deferrable }) {
			found, err = nil, pgerror.New(pgerror.ObjectNotInPrerequisiteState,
				"ON CONFLICT does not support deferrable unique constraints/exclusion constraints as arbiters")
		}
	}()
	if e.Constraint != "" {
		if x.view != nil {
			return nil, pgerror.Newf(pgerror.UndefinedObject, "constraint %q for table %q does not exist", e.Constraint,
				x.view.view.Name)
		}
		for _, ix := range unique {
			if ix.Name == e.Constraint && ix.Exclusion != nil && e.Update {
				return nil, pgerror.New(pgerror.WrongObjectType,
					"ON CONFLICT DO UPDATE not supported with exclusion constraints")
			}
			if ix.Name == e.Constraint && (ix.Constraint || ix.Primary) {
				return []*catalog.Index{ix}, nil
			}
		}
		return nil, pgerror.Newf(pgerror.UndefinedObject, "constraint %q for table %q does not exist",
			e.Constraint, t.Name)
	}
	if len(e.Elements) == 0 {
		for _, ix := range unique { // Without a conflict target, every unique index is an arbiter.
			if ix.Deferrable {
				return []*catalog.Index{ix}, nil
			}
		}
		return nil, nil
	}
	s, row := x.conflictScope()
	var columns []catalog.ColumnID
	var expressions []plan.Scalar
	for _, k := range e.Elements {
		if x.view != nil && k.Expression == nil {
			k.Expression = &parser.ColumnReference{Position: k.Position, Names: []string{k.Column}}
		}
		if k.Expression != nil {
			v, err := b.scalar(s, k.Expression)
			if err != nil {
				return nil, err
			}
			if own, ok := v.(*plan.Variable); ok {
				columns = append(columns,
					row[slices.IndexFunc(row, func(c plan.TableColumn) bool { return c.ID == own.ID })].Column)
				continue
			}
			expressions = append(expressions, v)
			continue
		}
		c := t.ColumnNamed(k.Column)
		if c == nil {
			return nil, b.fail(k.Position, pgerror.UndefinedColumn, "column %q does not exist", k.Column)
		}
		if !slices.Contains(columns, c.ID) {
			columns = append(columns, c.ID)
		}
	}
	var where plan.Scalar
	if e.Predicate != nil {
		if where, err = b.boolean(s, e.Predicate, "WHERE"); err != nil {
			return nil, err
		}
	}
	for _, ix := range unique {
		covers, err := x.coversConflict(ix, columns, expressions, where, row)
		if covers {
			covers, err = x.hasCollations(ix, e.Elements)
		}
		if err != nil {
			return nil, err
		}
		if covers && ix.Exclusion == nil {
			found = append(found, ix)
		}
	}
	// CREATE FUNCTION does not need the index yet, because a dump creates indexes after functions.
	if len(found) == 0 && b.c.Routine == nil {
		return nil, pgerror.New(pgerror.InvalidColumnReference,
			"there is no unique or exclusion constraint matching the ON CONFLICT specification")
	}
	return found, nil
}

// separateColumns gives each column of the proposed row its own ID. In INSERT … SELECT g, g two columns start out with
// the same ID, but DO UPDATE can give them different values.
func (x *insertBinder) separateColumns() {
	b := x.b
	p := b.NewProjector(x.node)
	var seen plan.ColumnSet
	for i, c := range x.row {
		if seen.Has(c.ID) {
			column := x.table.Column(c.Column)
			x.row[i].ID = b.NewColumn(column.Name, b.TypeOf(c.ID))
			p.Items = append(p.Items, plan.Item{ID: x.row[i].ID, Value: b.Variable(c.ID)})
		}
		seen.Add(c.ID)
	}
	x.node = p.Finish()
}

// coversConflict reports whether a unique index matches the columns, expressions and condition of a conflict target.
// row has the plan's IDs of the table's columns.
func (x *insertBinder) coversConflict(
	ix *catalog.Index, columns []catalog.ColumnID, expressions []plan.Scalar, where plan.Scalar, row []plan.TableColumn,
) (bool, error) {
	b, t := x.b, x.table
	var own []plan.Scalar
	plain := 0
	for _, k := range ix.Columns {
		c := t.DeclaredColumn(k)
		if c.Computed == "" {
			if !slices.Contains(columns, c.ID) {
				return false, nil
			}
			plain++
			continue
		}
		v, err := b.expressionOver(t, c.Computed, row, "index expressions")
		if err != nil {
			return false, err
		}
		if !slices.ContainsFunc(expressions, func(e plan.Scalar) bool { return plan.EqualScalars(e, v) }) {
			return false, nil
		}
		own = append(own, v)
	}
	if plain != len(columns) || slices.ContainsFunc(expressions, func(e plan.Scalar) bool {
		return !slices.ContainsFunc(own, func(v plan.Scalar) bool { return plan.EqualScalars(e, v) })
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
	return b.Implies(plan.Conjuncts(where, nil), predicate, Binder{b}), nil
}

// conflictScope returns the scope of a conflict target, which has the table's columns under new IDs.
func (x *insertBinder) conflictScope() (*scope, []plan.TableColumn) {
	b := x.b
	s := &scope{parent: x.s.parent, ctes: x.s.ctes, clause: clause{name: "ON CONFLICT"}}
	row := b.newRow(x.table)
	s.relations = []*relation{b.rowRelation(s, x.table, x.targetName(), row)}
	if x.view != nil {
		s.relations = []*relation{x.view.relationOver(b, x.targetName(), row)}
	}
	return s, row
}

// hasCollations reports whether an index has the collations that a conflict target gives for its columns.
func (x *insertBinder) hasCollations(ix *catalog.Index, elements []parser.IndexElement) (bool, error) {
	for _, e := range elements {
		c := x.table.ColumnNamed(e.Column)
		if c == nil || len(e.Collation) == 0 || x.view != nil {
			continue
		}
		wanted, err := x.b.collated(c.Type, e.Collation)
		if err != nil || !slices.ContainsFunc(ix.Columns, func(k catalog.IndexColumn) bool {
			return x.table.DeclaredColumn(k).ID == c.ID && x.table.Column(k.Column).Type.CollatesLike(wanted)
		}) {
			return false, err
		}
	}
	return true, nil
}
