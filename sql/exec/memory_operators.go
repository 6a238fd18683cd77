package exec

import (
	"cmp"
	"sync/atomic"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
)

// Each expression and each column of each operator has a vector of its own, so a large plan needs much memory even for
// small values. Ordinary plans stay within the allowances below and are not charged. Beyond them, a vector is charged
// to the session when it is first used for a full batch, and the operators are discarded when the query is closed.
const (
	freeOperations = 64 // and as many constants and parameters
	freeColumns    = 512
	// freeValueBytes bounds the sum of the function results that are each too small to be charged.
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
	// vectors is the number of expressions and columns, and full is set once a batch was not short.
	vectors int64
	full    atomic.Bool
	// values and pages are the sums of the peaks of all calls and of all fetchers, in bytes.
	values, pages atomic.Int64
}

// raise records that one contributor to a sum, whose peak is *peak, now uses the given bytes.
func raise(sum *atomic.Int64, peak *int64, bytes int64) {
	if bytes > negligibleBytes && bytes > *peak {
		sum.Add(bytes - *peak)
		*peak = bytes
	}
}

// Bytes estimates the memory that the operators keep between executions.
func (p *Prepared) Bytes() int64 {
	f := &p.rt.footprint
	bytes := p.plan.Bytes + f.values.Load() + f.pages.Load()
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

// vectorMeter charges for the vector of one expression. The zero value, for one within the allowances, does nothing.
type vectorMeter struct {
	rt     *runtime
	memory *valueMemory
}

// meter counts an expression in *count, and returns its meter.
func (b *builder) meter(count *int) vectorMeter {
	if *count++; *count <= freeOperations {
		return vectorMeter{}
	}
	return vectorMeter{rt: b.rt}
}

// charge must be called before the vector is filled for some rows.
func (m *vectorMeter) charge(r rows) error {
	if m.rt == nil || r.end() <= shortBatch {
		return nil
	}
	if m.memory == nil {
		m.memory = &valueMemory{}
	}
	return cmp.Or(m.rt.ctx.Err(), m.memory.chargeUntilClose(m.rt, fullVectorBytes))
}

// meteredScalar is an operation beyond freeOperations.
type meteredScalar struct {
	scalar
	meter vectorMeter
}

// metered wraps a compiled operation if it has to be charged. An AND stays as it is, because selectTrue looks for it.
func (b *builder) metered(s scalar) scalar {
	if l, ok := s.(*logic); ok && !l.or || isSingle(s) {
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
