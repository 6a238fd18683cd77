package exec

import (
	"context"
	"errors"
	"math"
	"sync/atomic"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// hedge executes plan.Hedge. It holds back the rows of its first input until that has ended or has yielded a full
// batch, or the required number of rows if there is one.
type hedge struct {
	node     *plan.Hedge
	inputs   [2]Operator
	required scalar // may be nil
	// positions has the positions of the output's columns in each input.
	positions [2][]int
	current   int // the input that is open
	// budget is the cost that the first input's reads may still have.
	budget         atomic.Int64
	held           *rowStore
	emitted        int
	decided, ended bool
	stored, out    vector.Batch
}

// errOverBudget makes a hedge abandon its first input.
var errOverBudget = errors.New("the plan has read more than its budget")

// lookupPairs is the cost of a lookup, in pairs that a scan reads.
const lookupPairs = 10

func (b *builder) hedge(n *plan.Hedge) (Operator, schema, error) {
	out, enclosing := b.schemaOf(n.Columns), b.hedged
	h := &hedge{node: n, held: newRowStore(b.rt, out.types()), stored: vector.Batch{Columns: newVectors(out.types())}}
	b.hedged = h
	for i, input := range n.Inputs() {
		op, s, err := b.buildFor(nil, rowGoal{}, input)
		b.hedged = enclosing
		if err != nil {
			return nil, nil, err
		}
		h.inputs[i] = op
		if h.positions[i], err = s.positions(n.Columns); err != nil {
			return nil, nil, err
		}
	}
	var err error
	if n.Required != nil {
		h.required, err = b.scalar(n.Required, nil)
	}
	return h, out, err
}

// spend counts a read by the first input, with its share of Query.Work. h may be nil.
func (h *hedge) spend(pairs, work int64) {
	switch {
	case h == nil:
	case h.node.Trial:
		h.budget.Add(-work)
	default: // The budget is an estimate, which does not count on the scan cache.
		h.budget.Add(-max(pairs, work))
	}
}

// isOverBudget reports whether the first input must not send further requests. h may be nil.
func (h *hedge) isOverBudget() bool { return h != nil && h.budget.Load() < 0 }

func (h *hedge) Open(ctx context.Context) error {
	h.held.reset()
	h.current, h.emitted, h.decided, h.ended = 0, 0, false, false
	h.budget.Store(int64(min(h.node.Budget, math.MaxInt64/2)))
	return h.inputs[0].Open(ctx)
}

// read returns the next batch of the current input.
func (h *hedge) read(ctx context.Context) (*vector.Batch, error) {
	b, err := h.inputs[h.current].Next(ctx)
	if b == nil || err != nil {
		h.ended = err == nil
		return nil, err
	}
	columns := pick(h.out.Columns, b, h.positions[h.current])
	h.out = vector.Batch{Columns: columns, Length: b.Length, Selection: b.Selection}
	return &h.out, nil
}

// decide reads the first input until it is clear which one to use.
func (h *hedge) decide(ctx context.Context) error {
	h.decided = true
	if h.required != nil {
		return h.decideByCount(ctx)
	}
	for room := true; room && !h.ended; {
		b, err := h.read(ctx)
		if errors.Is(err, errOverBudget) {
			return h.fallBack(ctx)
		}
		if err != nil {
			return err
		}
		if b != nil {
			h.held.appendBatch(b)
			room = h.held.length < vector.Size && h.held.uncharged < guaranteedBytes
		}
	}
	h.budget.Store(math.MaxInt64)
	return nil
}

// decideByCount keeps the first input if it yields the required rows, and those fit in memory.
func (h *hedge) decideByCount(ctx context.Context) error {
	required, err := evalOne(h.required)
	fits := !required.Null
	for fits && !h.ended && err == nil {
		var b *vector.Batch
		b, err = h.read(ctx)
		if b != nil {
			h.held.appendBatch(b)
			fits, err = h.held.fits()
		}
	}
	if err != nil || (fits && int64(h.held.length) >= required.I) {
		return err
	}
	return h.fallBack(ctx)
}

// fallBack discards the rows of the first input, and opens the second.
func (h *hedge) fallBack(ctx context.Context) error {
	h.held.reset()
	if err := h.inputs[0].Close(); err != nil {
		return err
	}
	h.current, h.ended = 1, false
	return h.inputs[1].Open(ctx)
}

func (h *hedge) Next(ctx context.Context) (*vector.Batch, error) {
	if !h.decided {
		if err := h.decide(ctx); err != nil {
			return nil, err
		}
	}
	if h.emitted < h.held.length {
		h.emitted += h.held.emit(&h.stored, h.emitted)
		return &h.stored, nil
	}
	if h.ended {
		return nil, nil
	}
	return h.read(ctx)
}

func (h *hedge) Close() error {
	h.held.reset()
	return h.inputs[h.current].Close()
}
