package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/plan"
)

// This file matches queries with expression indexes and partial indexes. The catalog represents each index expression
// and each partial-index predicate as a hidden column whose Computed field holds its SQL text.

// indexExpression binds the index expression or predicate id over the columns of a scan. It returns nil if the scan
// does not read all columns that the expression uses.
func (o *optimizer) indexExpression(scan *plan.Scan, id catalog.ColumnID) plan.Scalar {
	column := scan.Table.Column(id)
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
		if column := scan.Table.Column(key.Column); column == nil || column.Computed == "" {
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
