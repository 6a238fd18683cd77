package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// INSERT INTO t (a[1], a[2], b.x): the values of one column's parts are brought
// together in the place of the first, over NULL.

// isPart reports whether target column i stands for a part of a column.
func (x *insertion) isPart(i int) bool {
	return i < len(x.e.Columns) && len(x.e.Columns[i].Steps) > 0
}

// firstPart is the first target column with the same column as i.
func (x *insertion) firstPart(i int) int {
	return slices.IndexFunc(x.columns, func(c *catalog.Column) bool { return c == x.columns[i] })
}

// partValue binds the value of a part in VALUES.
func (x *insertion) partValue(row []plan.Scalar, i int, e parser.Expression) error {
	b := x.b
	if _, ok := e.(*parser.Default); ok {
		what := "an array element"
		if x.e.Columns[i].Steps[0].Field != "" {
			what = "a subfield"
		}
		return b.fail(x.e.Columns[i].Position, pgerror.FeatureNotSupported, "cannot set %s to DEFAULT", what)
	}
	if err := x.mayBeGiven(x.columns[i]); err != nil {
		return err
	}
	v, err := b.scalar(x.s, e)
	if err != nil {
		return err
	}
	return x.setPart(row, i, v, leftmost(e))
}

func (x *insertion) setPart(row []plan.Scalar, i int, v plan.Scalar, at parser.Position) error {
	c, first := x.columns[i], x.firstPart(i)
	old := row[first]
	if old == nil {
		old = &plan.Constant{Value: types.DNull, T: c.Type.AsDomain(nil)}
	}
	whole, err := x.b.assignPart(x.s, old, x.e.Columns[i], c, v, at)
	if err == nil && !slices.Contains(x.columns[i+1:], c) {
		whole, err = x.b.asDomain(whole, c.Type)
	}
	row[first] = whole
	return err
}

// joinParts drops the places of parts that are in their column's first one.
func (x *insertion) joinParts(rows [][]plan.Scalar) {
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
