package rowenc

import (
	"cmp"
	"math"

	"github.com/cairndb/cairn/sql/types"
)

// A TIDSegment is a range of integer keys whose ctids lie together. Unless it is unordered, they ascend with the keys.
type TIDSegment struct {
	first, last int64
	unordered   bool
}

// TIDSegments divides all primary keys with the given types into segments. It returns nil unless the key is one number.
func TIDSegments(ts []*types.T) []TIDSegment {
	switch {
	case !isIntegerKey(ts):
		return nil
	case ts[0].OID == types.Int2OID:
		return []TIDSegment{{first: math.MinInt16, last: 0}, {first: 1, last: math.MaxInt16}}
	case ts[0].OID == types.Int4OID:
		return []TIDSegment{{first: math.MinInt32, last: 0}, {first: 1, last: math.MaxInt32}}
	case ts[0].OID == types.Int8OID:
		return []TIDSegment{
			{first: math.MinInt64, last: -integerSlots / 2, unordered: true}, {first: -integerSlots/2 + 1, last: 0},
			{first: 1, last: integerSlots / 2}, {first: integerSlots/2 + 1, last: math.MaxInt64},
		}
	}
	return nil
}

// Keys returns a range of the segment's keys that includes all those whose ctid is between low and high, inclusively.
// ok is false if there are none.
func (s TIDSegment) Keys(low, high types.Datum) (first, last int64, ok bool) {
	if s.unordered {
		return s.first, s.last, includesWideTIDs(low, high)
	}
	ts, key := []*types.T{types.Int8}, make([]types.Datum, 1)
	tidOf := func(k int64) string {
		key[0] = types.Int(k)
		tid, _ := TID(ts, key) // An integer can always be encoded.
		return tid.S
	}
	if low.S > high.S || tidOf(s.last) < low.S || tidOf(s.first) > high.S {
		return 0, 0, false
	}
	first, last = s.firstWith(func(k int64) bool { return tidOf(k) >= low.S }), s.last
	if tidOf(last) > high.S {
		last = s.firstWith(func(k int64) bool { return tidOf(k) > high.S }) - 1
	}
	return first, last, first <= last
}

// firstWith returns the first key for which holds is true. It must be true for all later keys, and for the last one.
func (s TIDSegment) firstWith(holds func(key int64) bool) int64 {
	first, last := s.first, s.last
	for first < last {
		if middle := first + (last-first)/2; holds(middle) {
			last = middle
		} else {
			first = middle + 1
		}
	}
	return first
}

// CompareTID compares the ctid of a primary key with a tid. For most integer keys it allocates nothing.
func CompareTID(ts []*types.T, key []types.Datum, tid types.Datum) (int, error) {
	narrow, wide := tid.TID()
	if slot, ok := integerSlot(ts, key); ok && wide == "" {
		return cmp.Compare(slotNumber(slot), narrow), nil
	}
	own, err := TID(ts, key)
	return cmp.Compare(own.S, tid.S), err
}

// MayHaveTIDs reports whether a primary key with the given types may have a ctid between low and high, inclusively.
func MayHaveTIDs(ts []*types.T, low, high types.Datum) bool {
	first, last := slotTID(integerSlots), slotTID(integerSlots+1<<(8*narrowKeyBytes+1))
	return isIntegerKey(ts) || includesWideTIDs(low, high) || (low.S <= last.S && high.S >= first.S)
}

func includesWideTIDs(low, high types.Datum) bool {
	return low.S < types.NarrowTID(wideTIDKey).S && high.S > types.NarrowTID(wideTIDKey-1).S
}
