package mvcc

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/txn/hlc"
)

// Counter is what a leaseholder remembers of a counter that is stored ahead of the
// values taken from it.
type Counter struct {
	// At is the version that was stored; where there is another one by now, Last says
	// nothing, and the counter is where that is.
	At   hlc.Timestamp
	Last int64 // value taken
}

// storedAhead is how many values a counter is stored ahead of those taken: as many as
// PostgreSQL logs of a sequence.
const storedAhead = 32

// Draw takes values of a counter, of which known is what an earlier call returned, if any
// did. It returns how many it took, and how many more can be taken without a write.
func (w *Writer) Draw(key []byte, a *kvpb.AllocateArgs, known Counter) (now Counter, taken, ahead int64, err error) {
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
	if now = known; now.At != c.at {
		now = Counter{At: c.at, Last: stored}
	}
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

// counterValue reads what is stored of a counter; none counts as 0.
func counterValue(key, value []byte) (int64, error) {
	switch {
	case value == nil:
		return 0, nil
	case len(value) != 8:
		return 0, &kvpb.RequestError{Message: fmt.Sprintf("the value at %x is not a counter", key)}
	}
	return int64(binary.BigEndian.Uint64(value)), nil
}

// ascends reports whether b is a, or lies behind it in the direction of step.
func ascends(a, b, step int64) bool { return a == b || a < b == (step > 0) }

// steps returns how many whole steps lead from a towards b, and not past it.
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
