package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// analyzedExpression is an expression over the columns of a scan that has statistics of its own. The estimates treat it
// as a column, which no plan yields.
type analyzedExpression struct {
	value  plan.Scalar
	column plan.ColumnID
}

// noteExpressions adds the analyzed expressions of a scan's table to o.expressions.
func (o *optimizer) noteExpressions(scan *plan.Scan) {
	known := o.statistics[scan.Table.ID]
	if known == nil {
		return
	}
	for _, c := range scan.Table.AnalyzedExpressions() {
		if known.Column(uint32(c.ID)) == nil {
			continue
		}
		value := o.expressionOver(scan, c)
		if value == nil || o.analyzedColumn(value) != 0 {
			continue
		}
		id := o.NewColumn("", value.Type())
		o.Metadata[id-1].Table, o.Metadata[id-1].Attribute = scan.Table.ID, c.ID
		used := plan.ColumnsOf(value)
		isHidden := func(column plan.ColumnID) bool { return !o.Metadata[column-1].Readable }
		o.Metadata[id-1].Readable = !slices.ContainsFunc(used.IDs(), isHidden)
		o.expressions = append(o.expressions, analyzedExpression{value, id})
	}
}

// analyzedColumn returns the column that stands for an expression, or 0.
func (o *optimizer) analyzedColumn(s plan.Scalar) plan.ColumnID {
	at := slices.IndexFunc(o.expressions, func(e analyzedExpression) bool { return plan.EqualScalars(e.value, s) })
	if at < 0 {
		return 0
	}
	return o.expressions[at].column
}

// withAnalyzedColumns replaces the analyzed expressions in s by their columns.
func (o *optimizer) withAnalyzedColumns(s plan.Scalar) plan.Scalar {
	if len(o.expressions) == 0 || plan.HasSubquery(s) {
		return s
	}
	return plan.MapScalar(s, func(x plan.Scalar) plan.Scalar {
		if id := o.analyzedColumn(x); id != 0 {
			return o.Variable(id)
		}
		return nil
	})
}

// keyColumn returns the column whose statistics apply to a key column of an index, or 0 if there is none.
func (o *optimizer) keyColumn(scan *plan.Scan, key catalog.IndexColumn) plan.ColumnID {
	if len(o.expressions) == 0 || !isExpression(scan.Table, key) {
		return plan.FindColumn(scan.Columns, key.Column)
	}
	if value := o.indexExpression(scan, key.Column); value != nil {
		return o.analyzedColumn(value)
	}
	return 0
}
