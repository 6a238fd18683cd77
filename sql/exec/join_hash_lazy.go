package exec

import (
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// lazyRight is the state of a hash or nested loop join that reads its right input only as far as its left rows need,
// like a nested loop over Materialize in PostgreSQL. When a left row has met all stored rows and needs more, the join
// puts the rest of the left batch back, doubles the stored rows and probes again. If they no longer fit in memory, it
// spills as usual.
type lazyRight struct {
	enabled bool
	// peeks is set if the join looks for a left row before it reads any right row, and peeked once it has done so.
	peeks, peeked bool
	// growing is set while the right input may have more rows. starved is set if the current left row needs them, and
	// settled if it has found the only match that it needs.
	growing, starved, settled bool
	// unread has the left rows that were put back. In a nested loop, the first of them has met seen right rows.
	unread *vector.Batch
	seen   int32
}

// A hash join is lazy only for a few left rows and many right rows. Otherwise it would probably read all right rows
// anyway, and would lose its Bloom filter and its parallel scan.
const (
	maxLazyLeftRows  = 100
	minLazyRightRows = 1000
)

// mayStopEarly reports whether a hash or nested loop join is likely to need only the first rows of its right input.
func mayStopEarly(n *plan.Join, goal rowGoal) bool {
	needsOneMatch := n.Kind == plan.Semi || n.Kind == plan.Anti
	switch {
	case n.Lateral || n.NullAware || n.Method == plan.Merge:
		return false
	case len(n.EqualLeft) > 0:
		return needsOneMatch && n.Left.Estimated().Rows <= maxLazyLeftRows &&
			n.Right.Estimated().Rows >= minLazyRightRows
	}
	return needsOneMatch || (goal.limit != nil && (n.Kind == plan.Inner || n.Kind == plan.Left))
}

// mayLackLeftRows reports whether a hash or nested loop join should read its first left rows before its right input,
// which it does not need if there are none.
func mayLackLeftRows(n *plan.Join) bool {
	return n.Kind != plan.Right && n.Kind != plan.Full && n.Left.Estimated().Rows <= maxLazyLeftRows &&
		n.Right.Estimated().Cost >= minLazyRightRows
}

// wantMoreRight makes the join read more right rows, and then continue with its current left row.
func (j *hashJoin) wantMoreRight() {
	rest := &vector.Batch{Columns: j.input.Columns, Length: j.input.Length - j.row}
	for n := j.row; n < j.input.Length; n++ {
		rest.Selection = append(rest.Selection, int32(j.input.Row(n)))
	}
	j.lazy.unread, j.lazy.seen, j.lazy.starved = rest, int32(j.store.length), false
	j.input, j.built = nil, false
}
