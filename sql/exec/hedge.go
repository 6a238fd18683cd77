package exec

import (
	"context"
	"errors"
	"math"
	"sync/atomic"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// hedge executes plan.Hedge. It holds back the rows of its first input until that has ended or has yielded a full
// batch, or the required number of rows if there is one. It holds back all rows of a risky one.
type hedge struct {
	rt       *runtime
	node     *plan.Hedge
	inputs   [2]Operator
	required scalar // may be nil
	// enclosing is the hedge whose first input contains this one, or nil. part is builder.part for the node.
	enclosing *hedge
	part      plan.Outcome
	// positions has the positions of the output's columns in each input.
	positions [2][]int
	current   int // the input that is open
	// budget is the cost that the first input's reads may still have.
	budget         atomic.Int64
	held           *rowStore
	emitted        int
	decided, ended bool
	// failure is the error of the row that follows the held ones, or nil.
	failure error
	// mayReturn is set while the fallback of a LIMIT has yielded no rows.
	mayReturn   bool
	stored, out vector.Batch
}

// errOverBudget makes a hedge abandon its first input.
var errOverBudget = errors.New("the plan has read more than its budget")

// The unit of work is one pair that a scan reads from storage.
const (
	lookupPairs = 10 // the work of a lookup
	// One unit pays for so many rows from the scan cache, candidates of a join, and rows that are sorted or hashed.
	cachedPerPair, joinedPerPair, storedPerPair = 8, 4, 2
	// It also pays for so many calls of a function without a kernel, bytes of their results, and bytes that spill.
	callsPerPair, resultBytesPerPair, spilledBytesPerPair = 4, 32, 64
	// And it pays for so many rows that any operator yields.
	yieldedPerPair = 64
)

// addWork adds work other than reading to Query.Work, and to the hedge that contains its operator, which may be nil.
func (rt *runtime) addWork(h *hedge, work int) {
	if work > 0 {
		rt.work.Add(int64(work))
		h.spend(0, int64(work))
	}
}

// outcomes has the outcome of a correction if the first or the second input of a hedge yields the result.
var outcomes = [...][2]plan.Outcome{
	plan.NoCorrection:    {plan.Completed, plan.Completed},
	plan.CorrectionFirst: {plan.Completed, plan.Abandoned},
	plan.OriginalFirst:   {plan.Unneeded, plan.Completed},
}

func (b *builder) hedge(n *plan.Hedge) (Operator, schema, error) {
	out := b.schemaOf(n.Columns)
	h := &hedge{
		rt: b.rt, node: n, enclosing: b.hedged, part: b.part,
		held: newRowStore(b.rt, out.types()), stored: vector.Batch{Columns: newVectors(out.types())},
	}
	b.hedged = h
	for i, input := range n.Inputs() {
		if h.part == plan.Completed {
			b.part = outcomes[n.Role][i]
		}
		op, s, err := b.buildFor(nil, rowGoal{}, input)
		b.hedged, b.part = h.enclosing, h.part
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

// spend counts work of the first input, which has read so many pairs for it. h may be nil.
func (h *hedge) spend(pairs, work int64) {
	for ; h != nil; h = h.enclosing {
		if h.node.Role == plan.NoCorrection { // The budget is an estimate, which does not count on the scan cache.
			h.budget.Add(-max(pairs, work))
		} else {
			h.budget.Add(-work)
		}
	}
}

// isOverBudget reports whether the first input must stop working. h may be nil.
func (h *hedge) isOverBudget() bool {
	return h != nil && (h.budget.Load() < 0 || h.enclosing.isOverBudget())
}

// abandons reports whether an error of the first input leads to the fallback. A statement that has worked must not fail
// because a correction evaluates an expression for other rows, or needs more memory or temporary space.
func (h *hedge) abandons(err error) bool {
	e, ok := errors.AsType[*pgerror.Error](err)
	lacksResources := ok && e.Code[:2] == "53"
	isOwnBudget := errors.Is(err, errOverBudget) && h.budget.Load() < 0 // Otherwise an enclosing hedge is over its own.
	return isOwnBudget || (h.node.Role == plan.CorrectionFirst && (isRowError(err) || lacksResources))
}

// use opens one of the inputs.
func (h *hedge) use(ctx context.Context, input int) error {
	h.held.reset()
	h.current, h.emitted, h.decided, h.ended, h.failure = input, 0, input == 1, false, nil
	h.mayReturn = input == 1 && h.node.Role == plan.NoCorrection && h.required == nil
	if h.node.Role != plan.NoCorrection && h.part == plan.Completed {
		h.rt.correction = outcomes[h.node.Role][input]
	}
	return h.inputs[input].Open(ctx)
}

func (h *hedge) Open(ctx context.Context) error {
	h.budget.Store(int64(min(h.node.Budget, math.MaxInt64/2)))
	err := h.use(ctx, 0)
	if h.abandons(err) {
		return h.fallBack(ctx)
	}
	return err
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
		if b != nil {
			h.held.appendBatch(b)
			room, err = h.held.fits()
			room = room && (h.node.Risky || h.held.length < vector.Size)
		}
		if h.abandons(err) || (err == nil && !room && h.node.Risky) {
			return h.fallBack(ctx)
		}
		if err != nil {
			return err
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
	if err := h.inputs[0].Close(); err != nil {
		return err
	}
	return h.use(ctx, 1)
}

func (h *hedge) Next(ctx context.Context) (*vector.Batch, error) {
	if !h.decided {
		h.failure = h.decide(ctx)
		if h.failure != nil && (h.required != nil || !isRowError(h.failure)) {
			return nil, h.failure
		}
	}
	if h.emitted < h.held.length {
		h.emitted += h.held.emit(&h.stored, h.emitted)
		return &h.stored, nil
	}
	if h.ended || h.failure != nil {
		return nil, h.failure
	}
	b, err := h.read(ctx)
	if err != nil && h.mayReturn && isRowError(err) {
		return h.returnToFirst(ctx)
	}
	h.mayReturn = false
	return b, err
}

// returnToFirst runs the first input of a LIMIT without a budget, because the fallback has failed for a row that may
// lie beyond the limit.
func (h *hedge) returnToFirst(ctx context.Context) (*vector.Batch, error) {
	if err := h.inputs[1].Close(); err != nil {
		return nil, err
	}
	h.budget.Store(math.MaxInt64)
	if err := h.use(ctx, 0); err != nil {
		return nil, err
	}
	return h.Next(ctx)
}

func (h *hedge) Close() error {
	h.held.reset()
	return h.inputs[h.current].Close()
}
