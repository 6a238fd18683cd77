package partition

import (
	"bytes"
	"slices"
	"sort"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// Span is a set of partition keys: the leading columns have the values Equal, which may be NULL, and the next column
// lies between Low and High. The zero value has all keys.
type Span struct {
	Equal     []types.Datum
	Low, High *Limit
}

// Limit is one end of a Span. Its value is not NULL.
type Limit struct {
	Value     types.Datum
	Inclusive bool
}

// Prune returns the partitions of t that can have a key that lies in each of the sets, which are unions of spans. The
// partitions are in the order of their bounds, and the default partition comes last.
func Prune(t *catalog.Table, sets ...[]Span) (ids []catalog.ID, _ error) {
	p := t.Partitioning
	if invariants.Enabled && !slices.IsSortedFunc(p.Slots, compareSlots) {
		invariants.Violated("the slots of table %d are not sorted", t.ID)
	}
	runs, withDefault := []run{{0, len(p.Slots)}}, p.Default != 0
	for _, spans := range sets {
		var own []run
		anyGaps := false
		for _, s := range spans {
			first, end, gaps, err := slotsIn(t, s)
			if err != nil {
				return nil, err
			}
			own, anyGaps = append(own, run{first, end}), anyGaps || gaps
		}
		runs, withDefault = intersect(runs, own), withDefault && anyGaps
	}
	seen := map[catalog.ID]bool{}
	for _, r := range runs {
		for _, s := range p.Slots[r.first:r.end] {
			if !seen[s.Table] {
				ids, seen[s.Table] = append(ids, s.Table), true
			}
		}
	}
	if withDefault {
		ids = append(ids, p.Default)
	}
	return ids, nil
}

// run is a range of positions in the list of slots.
type run struct{ first, end int }

// intersect returns the positions that are in both lists. The result is sorted and has no overlaps, and so must a.
func intersect(a, b []run) (both []run) {
	slices.SortFunc(b, func(x, y run) int { return x.first - y.first })
	for next := 0; len(a) > 0 && len(b) > 0; {
		if r := (run{max(a[0].first, b[0].first, next), min(a[0].end, b[0].end)}); r.first < r.end {
			both, next = append(both, r), r.end
		}
		if a[0].end < b[0].end {
			a = a[1:]
		} else {
			b = b[1:]
		}
	}
	return both
}

// slotsIn returns the positions [first, end) of the slots that overlap a span, and whether the span can have keys that
// belong to no slot.
func slotsIn(t *catalog.Table, s Span) (first, end int, gaps bool, err error) {
	p := t.Partitioning
	const longestHashed = 16 << 10 // No session pays for the memory that hashing takes here.
	isLong := func(d types.Datum) bool { return p.Strategy == catalog.ByHash && d.Size() > longestHashed }
	if len(s.Equal) == len(p.Key) && !slices.ContainsFunc(s.Equal, isLong) {
		i, err := findSlot(nil, t, s.Equal)
		return max(i, 0), i + 1, i < 0, err
	}
	if slices.ContainsFunc(p.Key, t.LosesOrder) {
		s.Low, s.High = nil, nil
	}
	isUnbounded := s.Low == nil && s.High == nil
	if p.Strategy == catalog.ByHash || (len(s.Equal) == 0 && isUnbounded) {
		return 0, len(p.Slots), true, nil
	}
	if slices.ContainsFunc(s.Equal, func(d types.Datum) bool { return d.Null }) {
		return 0, 0, true, nil
	}
	from, to, err := encodeSpan(t, s)
	if err != nil || bytes.Compare(from, to) >= 0 {
		return 0, 0, false, err
	}
	first = sort.Search(len(p.Slots), func(i int) bool {
		return bytes.Compare(p.Slots[i].From, from) >= 0 || bytes.Compare(p.Slots[i].To, from) > 0
	})
	end = sort.Search(len(p.Slots), func(i int) bool { return bytes.Compare(p.Slots[i].From, to) >= 0 })
	// A key with a NULL in a column that the span leaves open belongs to the default partition.
	leavesColumnOpen := len(s.Equal)+1 < len(p.Key) || (s.Low == nil && s.High == nil)
	if p.Strategy == catalog.ByList || leavesColumnOpen {
		return first, end, true, nil
	}
	for _, slot := range p.Slots[first:end] {
		gaps, from = gaps || bytes.Compare(from, slot.From) < 0, slot.To
	}
	return first, end, gaps || bytes.Compare(from, to) < 0, nil
}

// encodeSpan returns the keys [from, to) of a span.
func encodeSpan(t *catalog.Table, s Span) (from, to []byte, err error) {
	with := func(d types.Datum, after bool) ([]byte, error) {
		key, err := encode(t, append(slices.Clip(s.Equal), d))
		if err == nil && after {
			key = keys.PrefixEnd(key)
		}
		return key, err
	}
	if s.Low != nil {
		from, err = with(s.Low.Value, !s.Low.Inclusive)
	} else {
		from, err = encode(t, s.Equal)
	}
	if err != nil {
		return nil, nil, err
	}
	if s.High != nil {
		to, err = with(s.High.Value, s.High.Inclusive)
	} else {
		to, err = with(types.DNull, false) // NULL sorts after all values.
	}
	return from, to, err
}
