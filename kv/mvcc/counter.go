package mvcc

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Counter is the leaseholder's in-memory state of a counter, such as a SQL sequence. The stored value runs ahead of the
// values that have been allocated, so most allocations need no write.
type Counter struct {
	// At is the timestamp of the stored version. If the key has another version by now, Last is invalid and allocation
	// continues from the stored value.
	At   hlc.Timestamp
	Last int64 // last value allocated
	// Drawn identifies the last allocation by its Writer.Clock. It is empty once values have been given back.
	Drawn hlc.Timestamp
}

// storedAhead is how many values the stored counter runs ahead. PostgreSQL logs the same number of sequence values in
// advance.
const storedAhead = 32

// Allocate allocates values from a counter. known is the state that the previous call returned, or zero. Allocate
// returns the new state, the number of values allocated, and the number of further values that can be allocated without
// a write. A malformed counter or a step of zero is a *kvpb.RequestError. The other errors are those of Put.
func (w *Writer) Allocate(
	key []byte, a *kvpb.AllocateArgs, known Counter,
) (now Counter, taken, ahead int64, err error) {
	if a.Step == 0 {
		return now, 0, 0, &kvpb.RequestError{Message: "a counter without a step"}
	}
	c, err := w.inspect(key, 0, true)
	if err != nil {
		return now, 0, 0, err
	}
	stored, err := counterValue(key, c.value)
	if err != nil {
		return now, 0, 0, err
	}
	now = known
	if now.At != c.at {
		now = Counter{At: c.at, Last: stored}
	}
	if a.Count < 0 {
		if !now.Drawn.IsEmpty() && now.Drawn == a.Drawn {
			now.Last, now.Drawn = now.Last+a.Count*a.Step, hlc.Timestamp{}
		}
		return now, 0, 0, nil
	}
	now.Drawn = w.Clock
	taken = min(a.Count, steps(now.Last, a.Limit, a.Step))
	again := taken <= 0 && a.Count > 0 && a.Cycle
	if again {
		now.Last = a.First - a.Step
		taken = min(a.Count, 1+steps(a.First, a.Limit, a.Step))
	}
	if taken > 0 {
		now.Last += taken * a.Step
		if again || !ascends(now.Last, stored, a.Step) || !ascends(stored, a.Limit, a.Step) {
			stored = now.Last + a.Step*min(storedAhead, steps(now.Last, a.Limit, a.Step))
			now.At = w.Timestamp
			err = w.write(key, binary.BigEndian.AppendUint64(nil, uint64(stored)), 0, &c)
		}
	}
	return now, taken, steps(now.Last, stored, a.Step), err
}

// counterValue decodes a stored counter. A missing value is 0.
func counterValue(key, value []byte) (int64, error) {
	switch {
	case value == nil:
		return 0, nil
	case len(value) != 8:
		return 0, &kvpb.RequestError{Message: fmt.Sprintf("the value at %x is not a counter", key)}
	}
	return int64(binary.BigEndian.Uint64(value)), nil
}

// ascends reports whether b equals a or follows it in the direction of step.
func ascends(a, b, step int64) bool { return a == b || a < b == (step > 0) }

// steps returns how many whole steps fit between a and b.
func steps(a, b, step int64) int64 {
	if !ascends(a, b, step) {
		return 0
	}
	distance, size := uint64(b)-uint64(a), uint64(step)
	if step < 0 {
		distance, size = -distance, -size
	}
	return int64(min(distance/size, math.MaxInt64-1))
}
