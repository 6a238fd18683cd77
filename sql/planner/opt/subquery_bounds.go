package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// hoistBounds lets an index range depend on an uncorrelated subquery, as in at > (SELECT max(at) FROM log). Like an
// InitPlan in PostgreSQL, the subquery is evaluated first. It becomes an item of the left input of a lateral join, and
// the condition refers to that column instead. See plan.Join.BindsValues.
//
// hoistBounds returns the rewritten condition, and appends the subqueries to items.
func (o *optimizer) hoistBounds(c plan.Scalar, input plan.Node, items []plan.Item) (plan.Scalar, []plan.Item) {
	if or, ok := c.(*plan.Or); ok { // Keyset pagination on several columns has this form.
		hoisted := &plan.Or{}
		for _, arm := range or.Arguments {
			parts := plan.Conjuncts(arm, nil)
			for i := range parts {
				parts[i], items = o.hoistBounds(parts[i], input, items)
			}
			arm = parts[0]
			if len(parts) > 1 {
				arm = &plan.And{Arguments: parts}
			}
			hoisted.Arguments = append(hoisted.Arguments, arm)
		}
		return hoisted, items
	}
	call, ok := c.(*plan.Call)
	if ok && call.Function.Meaning == types.SpatialOverlap &&
		slices.ContainsFunc(plan.ColumnsOf(call).IDs(), o.hasInvertedIndex) {
		// A shape is often looked up by a name that is not unique. As with an index scan in PostgreSQL, several rows
		// are then an error even if the table is empty.
		hoisted := *call
		hoisted.Arguments = slices.Clone(call.Arguments)
		for i, value := range call.Arguments {
			if plan.HasSubquery(value) && plan.IsConstant(value) {
				hoisted.Arguments[i], items = o.hoistSubqueries(value, items, false)
			}
		}
		return &hoisted, items
	}
	if !ok || call.Function.Comparison() == "" || call.Function.Comparison() == types.NotEqual {
		return c, items
	}
	own := plan.ColumnSetOf(input.Output()...)
	for i, value := range call.Arguments {
		column := indexedColumn(call.Arguments[1-i], own)
		if column == nil || !plan.HasSubquery(value) || !plan.IsConstant(value) {
			continue
		}
		inCatalog := call.Function.IsEquality() && o.narrowsCatalog(column.ID)
		if !inCatalog && !o.isIndexed(column.ID) {
			continue
		}
		hoisted := *call
		hoisted.Arguments = slices.Clone(call.Arguments)
		// A subquery with several rows is an error only if the table has a row to compare with. The system tables
		// declare no keys, and PostgreSQL evaluates the subquery before it searches their indexes.
		hoisted.Arguments[i], items = o.hoistSubqueries(value, items, !inCatalog)
		return &hoisted, items
	}
	return c, items
}

// hoistSubqueries replaces the scalar subqueries of a value by columns, or only those that have at most one row.
func (o *optimizer) hoistSubqueries(value plan.Scalar, items []plan.Item, onlyUnique bool) (plan.Scalar, []plan.Item) {
	value = plan.MapScalar(value, func(s plan.Scalar) plan.Scalar {
		switch x := s.(type) {
		case *plan.Case:
			return s // The subquery may not be reached.
		case *plan.Subquery:
			if x.Kind != plan.One || len(x.Outer) > 0 {
				return s
			}
			mayHaveMoreRows := onlyUnique && !o.IsUnique(o.normalizedQuery(x), plan.ColumnSet{})
			if mayHaveMoreRows || !o.Apply(plan.HoistBounds) {
				return s
			}
			item := plan.Item{ID: o.NewColumn("bound", x.T), Value: x}
			items = append(items, item)
			return o.Variable(item.ID)
		}
		return nil
	})
	return value, items
}

// hasInvertedIndex reports whether a column comes from a table that has an inverted index.
func (o *optimizer) hasInvertedIndex(id plan.ColumnID) bool {
	t := o.logical.Tables[o.Metadata[id-1].Table]
	return t != nil && hasInvertedIndex(t)
}

// narrowsCatalog reports whether a system table generates fewer rows if it knows the value of a column.
func (o *optimizer) narrowsCatalog(id plan.ColumnID) bool {
	m := &o.Metadata[id-1]
	return o.isCatalogLookup(id) || (m.Source != nil && m.Source.IsVirtual() && m.Source.Virtual.Schema == m.Attribute)
}

// isIndexed reports whether a column comes from a table and is a key column of one of its indexes.
func (o *optimizer) isIndexed(id plan.ColumnID) bool {
	m := &o.Metadata[id-1]
	t := o.logical.Tables[m.Table]
	return t != nil && !t.IsVirtual() &&
		slices.ContainsFunc(plan.ReadableIndexes(t), func(ix *catalog.Index) bool {
			return ix.IsKeyColumn(m.Attribute)
		})
}
