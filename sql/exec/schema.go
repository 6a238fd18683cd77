package exec

import (
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// column is a column of an operator's batches.
type column struct {
	id plan.ColumnID
	t  *types.T
}

// schema lists the columns of an operator's batches, in order.
type schema []column

// find returns the position of a column, or -1 if the schema does not have it.
func (s schema) find(id plan.ColumnID) int {
	for i := range s {
		if s[i].id == id {
			return i
		}
	}
	return -1
}

func (s schema) ids() []plan.ColumnID {
	ids := make([]plan.ColumnID, len(s))
	for i := range s {
		ids[i] = s[i].id
	}
	return ids
}

func (s schema) types() []*types.T {
	ts := make([]*types.T, len(s))
	for i := range s {
		ts[i] = s[i].t
	}
	return ts
}

// positions returns the position of each column. It fails if one is missing.
func (s schema) positions(ids []plan.ColumnID) ([]int, error) {
	positions := make([]int, len(ids))
	for i, id := range ids {
		positions[i] = s.find(id)
		if positions[i] < 0 {
			return nil, internalf("column %d is not in the input", id)
		}
	}
	return positions, nil
}

func (s schema) plus(more schema) schema {
	return append(append(make(schema, 0, len(s)+len(more)), s...), more...)
}

// internalf returns an internal error, for conditions that only an invalid plan can cause.
func internalf(format string, args ...any) error {
	return pgerror.Newf(pgerror.Internal, "executor: "+format, args...)
}

// rows identifies n rows of a batch: those at the positions in selection, or the first n if selection is nil.
type rows struct {
	selection []int32
	n         int
}

func rowsOf(b *vector.Batch) rows { return rows{b.Selection, b.Length} }

// at returns the position of row i.
func (r rows) at(i int) int {
	if r.selection != nil {
		return int(r.selection[i])
	}
	return i
}

// end returns the position after the last row.
func (r rows) end() int {
	if r.selection != nil && r.n > 0 {
		return int(r.selection[r.n-1]) + 1
	}
	return r.n
}
