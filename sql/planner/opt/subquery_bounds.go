package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// hoistBounds lets an index search depend on an uncorrelated subquery, as in at > (SELECT max(at) FROM log). Like an
// InitPlan in PostgreSQL, the operand is evaluated first. It becomes an item of the left input of a lateral join, and
// the condition refers to that column instead. See plan.Join.BindsValues. An error of the operand is raised only where
// that column is used, so an OR or an empty table still prevents it.
//
// hoistBounds returns the rewritten condition, and appends the operands to items.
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
	if let, ok := c.(*plan.Let); ok {
		return o.hoistRow(let, items)
	}
	key := o.searchedOperand(c, input)
	if key == nil {
		return c, items
	}
	// As in PostgreSQL, a subquery with several rows is an error only if a sequential scan has a row to compare with,
	// but always for an index scan. A shape is often looked up by a name that is not unique.
	call, isCall := c.(*plan.Call)
	columns := plan.ColumnIDsOf(key)
	usesIndex := (isCall && call.Function.Meaning == types.SpatialOverlap) ||
		slices.ContainsFunc(columns, o.isOfLargeTable) || slices.ContainsFunc(columns, o.narrowsCatalog)
	hoisted := plan.MapChildren(c, func(value plan.Scalar) plan.Scalar {
		if !plan.HasSubquery(value) || (!usesIndex && o.mayHaveSeveralRows(value)) || !o.Apply(plan.HoistBounds) {
			return value
		}
		item := plan.Item{ID: o.NewColumn("bound", value.Type()), Value: value}
		items = append(items, item)
		return o.Variable(item.ID)
	}, nil)
	return hoisted, items
}

// hoistRow is hoistBounds for a comparison such as (day, id) < (SELECT day, id …), which uses the subquery's row
// several times.
func (o *optimizer) hoistRow(let *plan.Let, items []plan.Item) (plan.Scalar, []plan.Item) {
	columns := plan.ColumnIDsOf(let)
	if !plan.IsConstant(let.Value) || plan.HasSubquery(let.Body) || !slices.ContainsFunc(columns, o.isIndexed) {
		return let, items
	}
	usesIndex := slices.ContainsFunc(columns, o.isOfLargeTable)
	if (!usesIndex && o.mayHaveSeveralRows(let.Value)) || !o.Apply(plan.HoistBounds) {
		return let, items
	}
	item := plan.Item{ID: o.NewColumn("bound", let.Value.Type()), Value: let.Value}
	return plan.Substitute(let.Body, map[plan.ColumnID]plan.Scalar{let.ID: o.Variable(item.ID)}), append(items, item)
}

// hasConditionalBound reports whether the join that computes some bounds has one that an OR may keep from being used.
func hasConditionalBound(j *plan.Join) bool {
	bounds := plan.ColumnSetOf(j.Left.Output()...)
	return plan.AnyNodeScalar(j.Right, func(c plan.Scalar) bool {
		_, isOr := c.(*plan.Or)
		return isOr && plan.ColumnsOf(c).Intersects(bounds)
	})
}

// searchedOperand returns the operand of a condition for which an index may be searched once the other operands have
// been computed, or nil. input yields the rows.
func (o *optimizer) searchedOperand(c plan.Scalar, input plan.Node) (key plan.Scalar) {
	own := plan.ColumnSetOf(input.Output()...)
	var isComparison, isEquality bool
	switch x := c.(type) {
	case *plan.Call:
		isComparison = x.Function.Comparison() != "" && x.Function.Comparison() != types.NotEqual
		isEquality = x.Function.IsEquality()
	case *plan.InList:
		isComparison = !x.Negated
	case *plan.AnyAll:
		isComparison = !x.All && x.Operator.IsEquality()
	default:
		return nil
	}
	variable := 0
	plan.VisitChildren(c, func(operand plan.Scalar) {
		if !plan.IsConstant(operand) {
			key, variable = operand, variable+1
		}
	})
	if variable != 1 || plan.HasSubquery(key) || !plan.ColumnsOf(key).SubsetOf(own) {
		return nil
	}
	column := indexedColumn(key, own)
	switch {
	case isComparison && o.mayBeSearched(key, input):
	case isEquality && column != nil && o.narrowsCatalog(column.ID):
	case !slices.ContainsFunc(plan.ColumnIDsOf(key), o.isInInvertedIndex):
		return nil
	}
	return key
}

// mayHaveSeveralRows reports whether a value has a scalar subquery that is not known to yield at most one row.
func (o *optimizer) mayHaveSeveralRows(value plan.Scalar) (may bool) {
	plan.Walk(value, func(s plan.Scalar) {
		if q, ok := s.(*plan.Subquery); ok && q.Kind == plan.One {
			may = may || !o.IsUnique(o.normalizedQuery(q), plan.ColumnSet{})
		}
	})
	return may
}

// isOfLargeTable reports whether a column comes from a table that is known to be too large for a sequential scan.
func (o *optimizer) isOfLargeTable(id plan.ColumnID) bool {
	s := o.statistics[o.Metadata[id-1].Table]
	return s != nil && s.Rows >= fewRows
}

// isInIndexExpression reports whether a column comes from a table and occurs in an expression of one of its indexes.
func (o *optimizer) isInIndexExpression(id plan.ColumnID) bool {
	m := &o.Metadata[id-1]
	t := o.logical.Tables[m.Table]
	return t != nil && slices.ContainsFunc(t.ComputedColumns(), func(c *catalog.Column) bool {
		return slices.Contains(c.Uses, m.Attribute)
	})
}

// isInInvertedIndex reports whether a column comes from a table and is or occurs in a key of an inverted index.
func (o *optimizer) isInInvertedIndex(id plan.ColumnID) bool {
	m := &o.Metadata[id-1]
	t := o.logical.Tables[m.Table]
	return t != nil && slices.ContainsFunc(t.PublicIndexes(), func(ix *catalog.Index) bool {
		return !ix.IsOrdered() && slices.ContainsFunc(ix.Columns, func(k catalog.IndexColumn) bool {
			return k.Column == m.Attribute || slices.Contains(t.Column(k.Column).Uses, m.Attribute)
		})
	})
}

// narrowsCatalog reports whether a system table generates fewer rows if it knows the value of a column.
func (o *optimizer) narrowsCatalog(id plan.ColumnID) bool {
	m := &o.Metadata[id-1]
	return o.isCatalogLookup(id) || (m.Source != nil && m.Source.IsVirtual() && m.Source.Virtual.Schema == m.Attribute)
}

// isCatalogLookup reports whether a system table finds its rows by a column as if that had an index.
func (o *optimizer) isCatalogLookup(id plan.ColumnID) bool {
	m := &o.Metadata[id-1]
	return m.Source != nil && m.Source.IsVirtual() && slices.Contains(m.Source.Virtual.Lookups, m.Attribute)
}
