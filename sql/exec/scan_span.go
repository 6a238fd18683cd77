package exec

import (
	"bytes"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// keySpan is the span [start, end), or the single key start if end is nil.
type keySpan struct{ start, end []byte }

// indexSpan is a compiled plan.Span.
type indexSpan struct {
	equal     []scalar
	nullEqual []bool
	low, high *spanBound
	notNull   bool
}

// spanBound is a compiled plan.Bound.
type spanBound struct {
	value               scalar
	inclusive, optional bool
}

func (b *builder) spanBound(bound *plan.Bound) (*spanBound, error) {
	if bound == nil {
		return nil, nil
	}
	value, err := b.scalar(bound.Value, nil)
	return &spanBound{value, bound.Inclusive, bound.Optional}, err
}

// eval returns the value of a bound, which may be nil. It returns false if the range is open at that end.
func (b *spanBound) eval() (_ types.Datum, bounded bool, _ error) {
	if b == nil {
		return types.DNull, false, nil
	}
	d, err := evalOne(b.value)
	if err != nil && b.optional && pgerror.Code(err) == pgerror.DatetimeFieldOverflow {
		return types.DNull, false, nil
	}
	return d, true, err
}

func (b *builder) spans(spans []plan.Span) ([]indexSpan, error) {
	out := make([]indexSpan, len(spans))
	for i := range spans {
		from, to := &spans[i], &out[i]
		var err error
		if to.equal, err = b.scalars(from.Equal, nil); err != nil {
			return nil, err
		}
		to.nullEqual, to.notNull = from.NullEqual, from.NotNull
		if to.low, err = b.spanBound(from.Low); err != nil {
			return nil, err
		}
		if to.high, err = b.spanBound(from.High); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// appendKeySpans evaluates the span and appends it to spans, unless it is empty. A range of the first column of a
// hash-sharded index becomes one span for each shard. scratch is a buffer that is reused between calls.
func (x *indexSpan) appendKeySpans(spans []keySpan, l *rowenc.Layout, scratch *[]types.Datum) ([]keySpan, error) {
	values := (*scratch)[:0]
	for i, e := range x.equal {
		d, err := evalOne(e)
		if err != nil || (d.Null && (x.nullEqual == nil || !x.nullEqual[i])) {
			return spans, err
		}
		values = append(values, d)
	}
	*scratch = values
	if len(values) == 0 {
		var err error
		for _, prefix := range l.ShardPrefixes() {
			if spans, err = x.appendRange(spans, l, prefix, 0); err != nil {
				break
			}
		}
		return spans, err
	}
	prefix, exact, err := l.AppendPartialKey(make([]byte, 0, 48), values)
	switch {
	case err != nil:
		return spans, err
	case exact:
		return append(spans, keySpan{start: prefix}), nil
	}
	return x.appendRange(spans, l, prefix, len(values))
}

// appendRange appends the span of the keys with a prefix whose next column, at the given position, is within the
// bounds.
func (x *indexSpan) appendRange(spans []keySpan, l *rowenc.Layout, prefix []byte, position int) ([]keySpan, error) {
	if x.low == nil && x.high == nil && !x.notNull {
		return append(spans, keySpan{prefix, keys.PrefixEnd(prefix)}), nil
	}
	s, ok, err := x.ranged(l, prefix, position)
	if ok {
		spans = append(spans, s)
	}
	return spans, err
}

// ranged returns the key span for a range condition such as "a = 1 AND b > 5". prefix encodes the values of the
// equality columns, and the parameter at is the index of the next key column, to which x.low and x.high apply. The
// boolean result is false if the span is empty.
func (x *indexSpan) ranged(l *rowenc.Layout, prefix []byte, at int) (keySpan, bool, error) {
	t, descending := l.KeyColumn(at)
	// first and last are the bounds in key order, which is reversed for a descending column.
	first, last := x.low, x.high
	if descending {
		first, last = last, first
	}
	var s keySpan
	switch d, bounded, err := first.eval(); {
	case !bounded:
		s.start = keys.PrefixEnd(rowenc.AppendNullKey(slices.Clone(prefix), true)) // Skip the NULLs if they sort first.
	case err != nil || d.Null:
		return s, false, err
	default:
		if s.start, err = rowenc.AppendKey(slices.Clone(prefix), t, d, descending); err != nil {
			return s, false, err
		}
		if !first.inclusive {
			s.start = keys.PrefixEnd(s.start)
		}
	}
	switch d, bounded, err := last.eval(); {
	case !bounded:
		s.end = rowenc.AppendNullKey(slices.Clone(prefix), false) // Exclude the NULLs if they sort last.
	case err != nil || d.Null:
		return s, false, err
	default:
		if s.end, err = rowenc.AppendKey(slices.Clone(prefix), t, d, descending); err != nil {
			return s, false, err
		}
		if last.inclusive {
			s.end = keys.PrefixEnd(s.end)
		}
	}
	return s, bytes.Compare(s.start, s.end) < 0, nil
}

// mergeSpans sorts spans and merges those that overlap.
func mergeSpans(spans []keySpan) []keySpan {
	if len(spans) < 2 {
		return spans
	}
	slices.SortFunc(spans, func(a, b keySpan) int { return bytes.Compare(a.start, b.start) })
	merged := spans[:1]
	for _, s := range spans[1:] {
		last := &merged[len(merged)-1]
		switch {
		case last.end == nil && bytes.Equal(last.start, s.start):
			*last = s // the same key, or a span that begins with it
		case last.end != nil && bytes.Compare(s.start, last.end) < 0:
			if s.end != nil && bytes.Compare(s.end, last.end) > 0 {
				last.end = s.end
			}
		default:
			merged = append(merged, s)
		}
	}
	return merged
}
