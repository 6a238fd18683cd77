package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// rowLimit skips offset rows and then returns at most count rows.
type rowLimit struct {
	Operator
	demand        demand
	count, offset scalar
	keys          []sortKey // for WITH TIES
	ties          *rowStore // the last row within the limit
	left          int64
	skip          int64
	selection     []int32
	out           vector.Batch
}

func (b *builder) limit(n *plan.Limit) (Operator, schema, error) {
	if n.Milliseconds != nil {
		return b.timeLimit(n)
	}
	l, goal := &rowLimit{demand: b.demand}, b.goal
	if n.Count != nil {
		goal = rowGoal{l, n.Input.Estimated().Rows}
	}
	op, s, err := b.buildFor(l.demandOnInput, goal, n.Input)
	if err != nil {
		return nil, nil, err
	}
	l.Operator = op
	if p, ok := b.stats[n.Input].op.(*project); ok && !n.WithTies {
		p.limit = l
	}
	for _, bound := range []struct {
		e  plan.Scalar
		to *scalar
	}{{n.Count, &l.count}, {n.Offset, &l.offset}} {
		if bound.e == nil {
			continue
		}
		if *bound.to, err = b.scalar(bound.e, nil); err != nil {
			return nil, nil, err
		}
	}
	if counted, ok := countedInput(op).(*sorter); ok && !n.WithTies && counted.limit == 0 {
		counted.above = l
	}
	if n.Offset != nil {
		b.pushOffset(l, n.Input)
	}
	if n.WithTies {
		if l.keys, err = sortKeys(n.Keys, s); err != nil {
			return nil, nil, err
		}
		l.ties = newRowStore(b.rt, s.types())
	}
	return l, s, nil
}

// pushOffset lets the lowest operators at or below n that yield the same rows skip the OFFSET of l.
func (b *builder) pushOffset(l *rowLimit, n plan.Node) {
	switch n := n.(type) {
	case *plan.Project:
		mustRun := func(i plan.Item) bool { return plan.IsVolatile(i.Value) || hasEffects(i.Value) }
		if !slices.ContainsFunc(n.Items, mustRun) {
			b.pushOffset(l, n.Input)
		}
	case *plan.Scan:
		if s, ok := b.operatorOf(n).(*scan); ok && len(n.Filter) == 0 && n.Lock.Strength == 0 {
			s.offset = l
		}
	case *plan.IndexJoin:
		if j, ok := b.operatorOf(n).(*indexJoin); ok && len(n.Filter) == 0 && n.Lock == (plan.Locking{}) {
			j.offset = l
			b.pushOffset(l, n.Input)
		}
	}
}

// discard lets the operator below skip rows of the OFFSET itself, before it decodes or fetches them. It returns how
// many of the next n rows to skip. l may be nil.
func (l *rowLimit) discard(n int) int {
	if l == nil || l.skip == 0 {
		return 0
	}
	n = int(min(int64(n), l.skip))
	l.skip -= int64(n)
	return n
}

// demandOnInput returns how many more input rows are certain to be read: the rest of the OFFSET, plus the rest of the
// LIMIT or the consumer's demand, whichever is smaller.
func (l *rowLimit) demandOnInput() int {
	rows := int64(l.demand.rows())
	if l.left >= 0 {
		rows = min(rows, l.left)
	}
	return int(max(min(rows, allRows-l.skip)+l.skip, 1))
}

// countedInput returns the first operator at or below op that is neither a projection nor a measured wrapper. Since
// those do not change the number of rows, a LIMIT on op also limits the rows of that operator.
func countedInput(op Operator) Operator {
	for {
		switch o := op.(type) {
		case *measured:
			op = o.op
		case *project:
			op = o.Operator
		default:
			return op
		}
	}
}

func (l *rowLimit) Open(ctx context.Context) error {
	l.left, l.skip = -1, 0
	if l.offset != nil {
		d, err := evalOne(l.offset)
		if err != nil {
			return err
		}
		if !d.Null {
			l.skip = d.I
			if l.skip < 0 {
				return pgerror.New(pgerror.InvalidRowCountInOffset, "OFFSET must not be negative")
			}
		}
	}
	if l.count != nil {
		d, err := evalOne(l.count)
		if err != nil {
			return err
		}
		if !d.Null {
			l.left = d.I
			if l.left < 0 {
				return pgerror.New(pgerror.InvalidRowCountInLimit, "LIMIT must not be negative")
			}
		}
	}
	if l.ties != nil {
		l.ties.reset()
	}
	return l.Operator.Open(ctx)
}

func (l *rowLimit) Next(ctx context.Context) (*vector.Batch, error) {
	for l.left != 0 || (l.ties != nil && l.ties.length > 0) {
		b, err := l.Operator.Next(ctx)
		if err != nil || b == nil {
			return nil, err
		}
		first := 0
		if l.skip > 0 {
			first = int(min(l.skip, int64(b.Length)))
			l.skip -= int64(first)
		}
		n := b.Length - first
		if l.left >= 0 {
			n = int(min(int64(n), l.left))
			l.left -= int64(n)
		}
		if l.left == 0 && l.ties != nil {
			n = l.withTies(b, first, n)
		}
		if n == 0 {
			if first == b.Length {
				continue
			}
			return nil, nil
		}
		if n == b.Length {
			return b, nil
		}
		l.selection = l.selection[:0]
		for i := first; i < first+n; i++ {
			l.selection = append(l.selection, int32(b.Row(i)))
		}
		l.out = vector.Batch{Columns: b.Columns, Length: n, Selection: l.selection}
		return &l.out, nil
	}
	return nil, nil
}

// withTies implements FETCH … WITH TIES once the limit has been reached. The n rows of b that start at row first are
// within the limit. withTies returns n plus the number of following rows of b whose sort keys equal those of the last
// row within the limit.
func (l *rowLimit) withTies(b *vector.Batch, first, n int) int {
	if l.ties.length == 0 {
		if n == 0 {
			return 0
		}
		l.ties.appendRow(b.Columns, b.Row(first+n-1))
	}
	for ; first+n < b.Length; n++ {
		for _, k := range l.keys {
			if !equalStored(l.ties.account.rt, b.Columns[k.position], b.Row(first+n), &l.ties.columns[k.position], 0) {
				l.ties.reset()
				return n
			}
		}
	}
	return n
}

func (l *rowLimit) Close() error {
	if l.ties != nil {
		l.ties.reset()
	}
	return l.Operator.Close()
}
