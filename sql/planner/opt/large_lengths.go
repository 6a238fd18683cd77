package opt

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// A row has the length of each of its large values, so IS NULL and octet_length need not fetch them. This file applies
// that to the filter of a scan, and to a projection or aggregation directly above it.

// readLengths rewrites a physical plan.
func (o *optimizer) readLengths(n plan.Node) plan.Node {
	switch x := n.(type) {
	case *plan.Append: // Its members are planned later.
		return n
	case *plan.Scan:
		scan, _ := o.lengthsOf(x, nil)
		return scan
	case *plan.Project, *plan.Aggregate:
		if scan, ok := n.Inputs()[0].(*plan.Scan); ok {
			_, parent := o.lengthsOf(scan, n)
			return parent
		}
	}
	return plan.MapNode(n, o.readLengths, func(s plan.Scalar) plan.Scalar { return s })
}

// lengthsOf rewrites a scan and its parent, which may be nil.
func (o *optimizer) lengthsOf(scan *plan.Scan, parent plan.Node) (*plan.Scan, plan.Node) {
	if scan.Index.ID != scan.Table.Primary.ID || scan.Nearest != nil || !o.statistics[scan.Table.ID].HasLargeValues() {
		return scan, parent
	}
	c, storedRow := *scan, plan.FindColumn(scan.Columns, catalog.StoredRowColumn)
	var measured plan.ColumnSet
	rewrite := func(s plan.Scalar) plan.Scalar {
		if plan.HasSubquery(s) {
			return s
		}
		return plan.MapScalar(s, func(x plan.Scalar) plan.Scalar {
			column := o.measuredColumn(scan, x)
			if column.ID == 0 || !o.Apply(plan.ReadLength) {
				return nil
			}
			if stored := scan.Table.Column(catalog.StoredRowColumn); storedRow == 0 {
				storedRow = o.NewColumn(stored.Name, stored.Type)
				c.Columns = append(slices.Clip(c.Columns), plan.TableColumn{ID: storedRow, Column: stored.ID})
			}
			measured.Add(column.ID)
			length := plan.StoredLength(o.Variable(storedRow), column.Column)
			if test, ok := x.(*plan.IsNull); ok {
				return &plan.IsNull{Argument: length, Negated: test.Negated}
			}
			return length
		})
	}
	c.Filter, _ = plan.MapList(scan.Filter, rewrite)
	if parent == nil {
		return &c, nil
	}
	parent = plan.MapNode(parent, func(plan.Node) plan.Node { return &c }, rewrite)
	used := withScalars(parent.InputColumns(0), c.Filter)
	used.AddAll(parent.Output())
	plan.VisitNodeScalars(parent, func(s plan.Scalar) { plan.AddColumns(&used, s) })
	c.Columns = slices.DeleteFunc(slices.Clone(c.Columns),
		func(k plan.TableColumn) bool { return measured.Has(k.ID) && !used.Has(k.ID) })
	return &c, parent
}

// measuredColumn returns the column of a scan if s is IS NULL or octet_length of one that has large values.
func (o *optimizer) measuredColumn(scan *plan.Scan, s plan.Scalar) (none plan.TableColumn) {
	var argument plan.Scalar
	switch x := s.(type) {
	case *plan.IsNull:
		argument = x.Argument
	case *plan.Call:
		if x.Function.Meaning == types.ByteLength {
			argument = x.Arguments[0]
		}
	}
	if cast, ok := argument.(*plan.Cast); ok && cast.Cast.Relabel && cast.Cast.To.Typmod < 0 {
		argument = cast.Input
	}
	v, ok := argument.(*plan.Variable)
	if !ok || v.T.Family == types.TupleFamily {
		return none
	}
	for _, c := range scan.Columns {
		if c.ID == v.ID && o.hasLargeValues(scan.Table, c.Column) && scan.Table.Column(c.Column).Missing == nil {
			return c
		}
	}
	return none
}

// hasLargeValues reports whether the statistics show that a column has values out of line.
func (o *optimizer) hasLargeValues(t *catalog.Table, column catalog.ColumnID) bool {
	s := o.statistics[t.ID].Column(uint32(column))
	return s != nil && s.LargeShare > 0 && !t.Primary.IsKeyColumn(column)
}
