package exec

import (
	"context"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/vector"
)

// Each expression and each column of each operator has a vector of its own, so a large plan needs much memory even for
// small values. Ordinary plans stay within the allowances below and are not charged. Beyond them, a vector is charged
// to the session when it is first used for a full batch, and the operators are discarded when the query is closed.
const (
	freeOperations = 64 // computed expressions; constants and parameters have a separate allowance of the same size
	freeColumns    = 512
	// freeValueBytes is the allowance for function results that are individually too small to be charged. Once their
	// total over the whole plan exceeds it, they are charged too.
	freeValueBytes = 2 << 20
	// freePlanBytes is the size of the largest plan whose operators are not charged.
	freePlanBytes = 1 << 20

	// fullVectorBytes is the size of a vector of strings for a full batch.
	fullVectorBytes = vector.Size * 16
	// shortBatch is the largest number of rows for which vectors are not allocated in full.
	shortBatch = 64
	// negligibleBytes is the size up to which the results of a call or a page of rows are not tracked.
	negligibleBytes = 1 << 10
)

// footprint tracks what the operators of a plan keep alive, also between executions. The counters are atomic because a
// scan evaluates expressions in several goroutines.
type footprint struct {
	// vectors is the number of vectors in the plan, one for each computed expression and output column. full is set
	// once any batch has had more than shortBatch rows, from which point the vectors are assumed to have their full
	// size.
	vectors int64
	// operators is the size of the operators as they were built. defaults is the size of the values that their decoders
	// hold for rows that are older than a column, as far as it has not been charged. Both are in bytes.
	operators int64
	defaults  atomic.Int64
	full      atomic.Bool
	// values is the sum, over all function calls in the plan, of the largest results that each has held. pages is the
	// same sum over the pages of all fetchers. Both are in bytes.
	values, pages atomic.Int64
}

// The memory that an operator needs for each output column and each part of an expression before it has seen a row.
const builtColumnBytes, builtExpressionBytes = 320, 200

// buildCharge pays for operators while they are built. A deep and wide plan needs memory for the product of both, and
// each partition has its own copy of a filter.
type buildCharge struct {
	ctx context.Context
	limit.Account
	// expressions counts those that have been compiled since the last charge.
	expressions int
}

func newBuildCharge(ctx context.Context, pool budget.Pool, free int64) *buildCharge {
	return &buildCharge{ctx: ctx, Account: limit.Account{Budget: pool, Allowance: free}}
}

// chargeOperator charges for an operator with some output columns that has just been built.
func (b *builder) chargeOperator(columns int) error {
	c := b.charge
	if c == nil {
		return nil
	}
	bytes := int64(columns*builtColumnBytes+c.expressions*builtExpressionBytes) + b.rt.footprint.defaults.Swap(0)
	c.expressions = 0
	if err := c.Grow(bytes); err != nil || !c.isLarge() {
		return err
	}
	return c.ctx.Err()
}

func (c *buildCharge) isLarge() bool { return c.Used() > c.Allowance }

// raise maintains *sum as the total of the peak sizes of several users of memory. One of them, whose peak so far is
// *peak, now uses the given bytes. If that is a new peak and not negligible, raise updates *peak and adds the increase
// to *sum.
func raise(sum *atomic.Int64, peak *int64, bytes int64) {
	if bytes > negligibleBytes && bytes > *peak {
		sum.Add(bytes - *peak)
		*peak = bytes
	}
}

// Bytes estimates the memory that the operators keep between executions.
func (p *Prepared) Bytes() int64 {
	f := &p.rt.footprint
	bytes := p.plan.Bytes + f.operators + f.values.Load() + f.pages.Load()
	if f.full.Load() {
		bytes += min(f.vectors, freeOperations+freeColumns) * fullVectorBytes
	}
	return bytes
}

// mustCharge reports whether results of the given size have to be charged to the session.
func (p *perRow) mustCharge(bytes int64) bool {
	if bytes <= negligibleBytes {
		return false
	}
	if bytes > types.SmallValueBytes {
		return true
	}
	raise(&p.rt.footprint.values, &p.peak, bytes)
	return p.rt.footprint.values.Load() > freeValueBytes
}

// chargeUntilClose makes m hold the given bytes until the query is closed.
func (m *valueMemory) chargeUntilClose(rt *runtime, bytes int64) error {
	if !m.IsEmpty() || rt.largeValues == nil {
		return nil
	}
	err := m.Keep(rt.env.Types.Budget, bytes)
	rt.largeValues.add(&m.Reservation)
	return err
}

// vectorMeter charges the session for the result vector of one expression. Expressions within the plan's free allowance
// (freeOperations) get the zero value, which charges nothing.
type vectorMeter struct {
	rt     *runtime
	memory *valueMemory
}

// meter increments *count, the number of expressions of one kind in the plan, and returns the vectorMeter for the new
// expression. The meter charges nothing for the first freeOperations expressions.
func (b *builder) meter(count *int) vectorMeter {
	*count++
	if *count <= freeOperations {
		return vectorMeter{}
	}
	return vectorMeter{rt: b.rt}
}

// charge charges the session for a full vector, the first time that the rows r need more than a short one. It must be
// called before the vector is filled.
func (m *vectorMeter) charge(r rows) error {
	if m.rt == nil || r.end() <= shortBatch {
		return nil
	}
	if m.memory == nil {
		m.memory = &valueMemory{}
	}
	if err := m.rt.ctx.Err(); err != nil {
		return err
	}
	return m.memory.chargeUntilClose(m.rt, fullVectorBytes)
}

// meteredScalar wraps an expression that exceeds the plan's free allowance (freeOperations), and charges the session
// for its result vector.
type meteredScalar struct {
	scalar
	meter vectorMeter
}

// metered wraps a compiled expression in a meteredScalar if the plan has used up its free allowance of vectors. An AND
// is never wrapped, because selectTrue recognizes it by its Go type.
func (b *builder) metered(s scalar) scalar {
	if l, ok := s.(*logic); (ok && !l.or) || isSingle(s) {
		return s
	}
	if meter := b.meter(&b.operations); meter.rt != nil {
		return &meteredScalar{scalar: s, meter: meter}
	}
	return s
}

func (m *meteredScalar) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	if err := m.meter.charge(r); err != nil {
		return nil, err
	}
	return m.scalar.eval(b, r)
}

// chargeBatch accounts for the vectors of a batch that an operator has returned.
func (m *measured) chargeBatch(b *vector.Batch) error {
	if b == nil || b.Length == 0 || rowsOf(b).end() <= shortBatch {
		return nil
	}
	m.rt.footprint.full.Store(true)
	if m.meteredColumns == 0 {
		return nil
	}
	return m.vectors.chargeUntilClose(m.rt, int64(m.meteredColumns)*fullVectorBytes)
}
