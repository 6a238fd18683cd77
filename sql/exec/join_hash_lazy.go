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

// inputsToPeek returns the operators at or below the left input of a hash or nested loop join in which it should look
// for a row before it reads its right input. If one of them has none, the join has no result.
func (b *builder) inputsToPeek(n *plan.Join, hasBloomFilters bool) []*measured {
	switch {
	case n.Kind == plan.Right || n.Kind == plan.Full || b.volatile || b.writes:
		return nil
	case n.Right.Estimated().Cost < minLazyRightRows:
		return nil
	case n.Left.Estimated().Rows <= maxLazyLeftRows && !hasBloomFilters: // Those must reach a scan before it begins.
		return []*measured{b.stats[n.Left]}
	}
	return b.appendCheapInputs(nil, n.Left)
}

// appendCheapInputs appends the operators of the cheap subtrees without whose rows n has none.
func (b *builder) appendCheapInputs(list []*measured, n plan.Node) []*measured {
	if n.Estimated().Cost < minLazyRightRows {
		return append(list, b.stats[n])
	}
	switch n := n.(type) {
	case *plan.Project, *plan.Filter, *plan.LookupJoin, *plan.IndexJoin:
		return b.appendCheapInputs(list, n.Inputs()[0])
	case *plan.Join:
		if !n.Lateral && (n.Kind == plan.Inner || n.Kind == plan.Semi) {
			list = b.appendCheapInputs(list, n.Right)
		}
		if n.Kind != plan.Right && n.Kind != plan.Full {
			return b.appendCheapInputs(list, n.Left)
		}
	}
	return list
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
