package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// This file matches queries with expression indexes and partial indexes. The catalog represents each index expression
// and each partial-index predicate as a hidden column whose Computed field holds its SQL text.

// indexExpression binds the index expression or predicate id over the columns of a scan. It returns nil if the scan
// does not read all columns that the expression uses, or if the keys are in another order than the expression's values
// because an earlier release derived another collation for it.
func (o *optimizer) indexExpression(scan *plan.Scan, id catalog.ColumnID) plan.Scalar {
	column := scan.Table.Column(id)
	value := o.expressionOver(scan, column)
	if value != nil && column.Type.IsCollatable() && !value.Type().CollatesLike(column.Type) {
		return nil
	}
	return value
}

// expressionOver is indexExpression for any computed column, which may be nil.
func (o *optimizer) expressionOver(scan *plan.Scan, column *catalog.Column) plan.Scalar {
	if column == nil ||
		slices.ContainsFunc(column.Uses, func(c catalog.ColumnID) bool {
			return plan.FindColumn(scan.Columns, c) == 0
		}) {
		return nil
	}
	v, err := o.binder.IndexExpression(scan.Table, column, scan.Columns)
	if err != nil {
		return nil
	}
	return v
}

// matchIndexExpressions replaces each occurrence of a key expression of ix in the conditions by a new column. It
// returns the scan's columns plus the new ones, and the rewritten conditions.
func (o *optimizer) matchIndexExpressions(
	scan *plan.Scan, ix *catalog.Index, conditions []plan.Scalar,
) ([]plan.TableColumn, []plan.Scalar) {
	columns := scan.Columns
	for _, key := range ix.Columns {
		if !isExpression(scan.Table, key) {
			continue
		}
		value := o.indexExpression(scan, key.Column)
		if value == nil {
			continue
		}
		id := plan.ColumnID(0)
		replaced := make([]plan.Scalar, len(conditions))
		for i, c := range conditions {
			replaced[i] = plan.MapScalar(c, func(s plan.Scalar) plan.Scalar {
				if !plan.EqualScalars(s, value) {
					return nil
				}
				if id == 0 {
					id = o.NewColumn("", value.Type())
				}
				return o.Variable(id)
			})
		}
		if id != 0 {
			columns, conditions = append(slices.Clone(columns), plan.TableColumn{ID: id, Column: key.Column}), replaced
		}
	}
	return columns, conditions
}

// hasExpressionKey reports whether an index of a table has an expression among its key columns.
func hasExpressionKey(t *catalog.Table) bool {
	return slices.ContainsFunc(t.Indexes, func(ix catalog.Index) bool {
		return slices.ContainsFunc(ix.Columns, func(k catalog.IndexColumn) bool { return isExpression(t, k) })
	})
}

func isExpression(t *catalog.Table, key catalog.IndexColumn) bool {
	column := t.Column(key.Column)
	return column != nil && column.Computed != ""
}

// addExpressionOrders adds candidates for the projection x of a scan, if the required order includes some of its items.
// They read an index that has those expressions as key columns, as for ORDER BY lower(name).
func (o *optimizer) addExpressionOrders(c *candidates, in *group, x *plan.Project) {
	scan, ok := in.node.(*plan.Scan)
	if !ok || scan.Table.Hierarchy != nil || !hasExpressionKey(scan.Table) {
		return
	}
	for _, ix := range o.indexesFor(scan, scan.Filter) {
		extended := *scan
		extended.Columns = slices.Clip(scan.Columns)
		for _, key := range ix.Columns {
			if !isExpression(scan.Table, key) {
				continue
			}
			value := o.indexExpression(scan, key.Column)
			for _, i := range x.Items {
				if value != nil && plan.EqualScalars(i.Value, value) &&
					slices.Contains(plan.KeyColumns(c.order), i.ID) {
					extended.Columns = append(extended.Columns, plan.TableColumn{ID: i.ID, Column: key.Column})
				}
			}
		}
		if len(extended.Columns) == len(scan.Columns) {
			continue
		}
		p := o.pathFor(scan, ix, scan.Filter, o.constraintsOf(scan.Columns, scan.Filter))
		if p.empty {
			return
		}
		if o.expressionOrders == nil {
			o.expressionOrders = map[*plan.Project][]plan.OrderKey{}
		}
		for _, reverse := range []bool{false, true} {
			projection := o.projectOver(x, o.scanBy(in, scan, p, reverse, &c.required))
			o.expressionOrders[projection] = o.indexOrder(&extended, ix, reverse)
			c.add(projection)
		}
	}
}

// indexesFor returns the B-trees that a scan may read, including the partial indexes whose predicates the conditions
// imply.
func (o *optimizer) indexesFor(scan *plan.Scan, conditions []plan.Scalar) []*catalog.Index {
	indexes := plan.ReadableIndexes(scan.Table)
	for _, ix := range scan.Table.PublicIndexes() {
		if ix.Predicate != 0 && ix.IsOrdered() && o.hasAllRows(scan, ix, conditions) {
			indexes = append(indexes, ix)
		}
	}
	return slices.DeleteFunc(indexes, func(ix *catalog.Index) bool {
		return slices.Contains(scan.IgnoredIndexes, ix.ID)
	})
}

// hasAllRows reports whether a public index has entries for all rows of a scan that satisfy the conditions.
func (o *optimizer) hasAllRows(scan *plan.Scan, ix *catalog.Index, conditions []plan.Scalar) bool {
	if ix.AfterSnapshot || ix.Predicate == 0 {
		return !ix.AfterSnapshot
	}
	p := o.indexExpression(scan, ix.Predicate)
	return p != nil && o.Implies(conditions, p, o.binder)
}

// indexBeginsWith reports whether a value is computed from a scan in n and is the first key of an index of that table,
// apart from key columns that conditions compare with constants. A partial index counts if it has all rows that
// satisfy the conditions and in which the value is not NULL. above has the conditions that the rows of n must satisfy.
func (o *optimizer) indexBeginsWith(n plan.Node, value plan.Scalar, above ...plan.Scalar) bool {
	id := comparedColumn(value)
	switch x := n.(type) {
	case *plan.VirtualScan:
		return looksUp(x, id)
	case *plan.Scan:
		return o.isFirstKey(x, value, slices.Concat(above, x.Filter))
	case *plan.Filter:
		above = slices.Concat(above, x.Conditions)
	case *plan.SetOperation:
		i := slices.Index(x.Columns, id)
		return i >= 0 && (o.indexBeginsWith(x.Left, o.Variable(x.LeftColumns[i])) ||
			o.indexBeginsWith(x.Right, o.Variable(x.RightColumns[i])))
	case *plan.Project:
		if i := slices.IndexFunc(x.Items, func(i plan.Item) bool { return i.ID == id }); i >= 0 {
			value = x.Items[i].Value
		}
	}
	return slices.ContainsFunc(n.Inputs(), func(in plan.Node) bool { return o.indexBeginsWith(in, value, above...) })
}

// isFirstKey is indexBeginsWith for a scan. It takes ownership of the conditions.
func (o *optimizer) isFirstKey(scan *plan.Scan, value plan.Scalar, conditions []plan.Scalar) bool {
	own := plan.ColumnSetOf(scan.Output()...)
	if !plan.ColumnsOf(value).Intersects(own) {
		return false
	}
	column := indexedColumn(value, own)
	if column != nil && column.ID == plan.FindColumn(scan.Columns, catalog.TIDColumn) {
		return true
	}
	constants := plan.WithConstantColumns(plan.ColumnSet{}, conditions)
	for _, ix := range o.indexesFor(scan, append(conditions, &plan.IsNull{Argument: value, Negated: true})) {
		for _, key := range ix.Columns {
			id := plan.FindColumn(scan.Columns, key.Column)
			if column != nil && column.ID == id {
				return true
			}
			if column == nil && isExpression(scan.Table, key) {
				if e := o.indexExpression(scan, key.Column); e != nil && plan.EqualScalars(e, value) {
					return true
				}
			}
			if id == 0 || !constants.Has(id) {
				break
			}
		}
	}
	return false
}
