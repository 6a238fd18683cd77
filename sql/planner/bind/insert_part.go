package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file handles array elements and fields as INSERT targets, as in INSERT INTO t (a[1], a[2], b.x). The parts of
// one column are assigned in turn to a value that starts as NULL, and that value takes the position of the first part.

// isPart reports whether target i is an element or field of a column.
func (x *insertBinder) isPart(i int) bool {
	return i < len(x.e.Columns) && len(x.e.Columns[i].Steps) > 0
}

// firstPart returns the first target that has the same column as target i.
func (x *insertBinder) firstPart(i int) int {
	return slices.IndexFunc(x.columns, func(c *catalog.Column) bool { return c == x.columns[i] })
}

// partValue binds the value of an element or field in VALUES.
func (x *insertBinder) partValue(row []plan.Scalar, i int, e parser.Expression) error {
	b := x.b
	if _, ok := e.(*parser.Default); ok {
		what := "an array element"
		if x.e.Columns[i].Steps[0].Field != "" {
			what = "a subfield"
		}
		return b.fail(x.e.Columns[i].Position, pgerror.FeatureNotSupported, "cannot set %s to DEFAULT", what)
	}
	if err := x.checkExplicitValue(x.columns[i]); err != nil {
		return err
	}
	v, err := b.scalar(x.s, e)
	if err != nil {
		return err
	}
	return x.setPart(row, i, v, leftmost(e))
}

func (x *insertBinder) setPart(row []plan.Scalar, i int, v plan.Scalar, at parser.Position) error {
	c, first := x.columns[i], x.firstPart(i)
	old := row[first]
	if old == nil {
		old = &plan.Constant{Value: types.DNull, T: c.Type.AsDomain(nil)}
	}
	whole, err := x.b.assignPart(x.s, old, x.e.Columns[i], c, v, at)
	if err == nil && !slices.Contains(x.columns[i+1:], c) {
		whole, err = x.b.asDomain(whole, c.Type.AsDomain(nil), c.Type)
	}
	row[first] = whole
	return err
}

// joinParts leaves one target for each column. In INSERT INTO t (a[1], a[2]), setPart has combined both values in the
// position of a[1], so joinParts removes the position of a[2] from x.columns and from each row.
func (x *insertBinder) joinParts(rows [][]plan.Scalar) {
	for i := len(x.columns) - 1; i > 0; i-- {
		if !x.isPart(i) || x.firstPart(i) == i {
			continue
		}
		x.columns = slices.Delete(slices.Clone(x.columns), i, i+1)
		for j := range rows {
			rows[j] = slices.Delete(rows[j], i, i+1)
		}
	}
}
