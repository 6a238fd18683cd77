package kvpb

import (
	"bytes"
	"slices"

	"github.com/cairndb/cairn/kv/keys"
)

// Bounds are the addresses from Start up to but not including End; see keys.Address. Their keys are the span from Start
// to End, unless one of the two divides a group of colocated indexes. They then have a span in each index of that
// group.
type Bounds struct{ Start, End []byte }

// Bounds returns the addresses of the range.
func (d *RangeDescriptor) Bounds() Bounds { return Bounds{d.Start, d.End} }

// Bounds returns bounds that contain the addresses of all keys of a span, which must have an end key.
func (s Span) Bounds() Bounds {
	b, inOneIndex := Bounds{s.Key, s.EndKey}, s.InOneIndex()
	if group := keys.GroupOf(s.EndKey); group != nil && len(s.EndKey) > len(group) {
		b.End = keys.PrefixEnd(group)
		if inOneIndex && keys.ColocatedColumns(s.EndKey) != nil {
			b.End = keys.Address(s.EndKey)
		}
	}
	if inOneIndex {
		b.Start = keys.Address(s.Key)
	} else if group := keys.GroupOf(s.Key); group != nil {
		b.Start = group
	}
	return b
}

// InOneIndex reports whether the span lies within one colocated index.
func (s Span) InOneIndex() bool {
	index := keys.ColocatedIndexOf(s.Key)
	return index != nil && (bytes.HasPrefix(s.EndKey, index) || bytes.Compare(s.EndKey, keys.PrefixEnd(index)) <= 0)
}

// Contains reports whether the address of a key lies within the bounds.
func (b Bounds) Contains(key []byte) bool {
	return keys.CompareAddresses(key, b.Start) >= 0 && keys.CompareAddresses(key, b.End) < 0
}

// Overlaps reports whether two bounds have an address in common.
func (b Bounds) Overlaps(other Bounds) bool {
	return bytes.Compare(b.Start, other.End) < 0 && bytes.Compare(other.Start, b.End) < 0
}

// Intersect returns the addresses that two overlapping bounds have in common.
func (b Bounds) Intersect(other Bounds) Bounds {
	return Bounds{keys.Later(b.Start, other.Start), keys.Earlier(b.End, other.End)}
}

// dividedGroup returns the prefix of the group that a bound divides, or nil.
func dividedGroup(bound []byte) []byte {
	if keys.ColocatedColumns(bound) == nil {
		return nil
	}
	return keys.GroupOf(bound)
}

// divides reports whether a bound divides the group of a key.
func divides(bound, key []byte) bool {
	group := dividedGroup(bound)
	return group != nil && bytes.HasPrefix(key, group)
}

// IsContiguous reports whether the keys of the bounds are the span from Start to End.
func (b Bounds) IsContiguous() bool {
	return dividedGroup(b.Start) == nil && dividedGroup(b.End) == nil
}

// DividedGroups returns the prefixes of the groups of which the bounds have only a part, in order.
func (b Bounds) DividedGroups() (groups [][]byte) {
	if group := dividedGroup(b.Start); group != nil {
		groups = append(groups, group)
	}
	if group := dividedGroup(b.End); group != nil && !divides(b.Start, group) {
		groups = append(groups, group)
	}
	return groups
}

// Extent returns a span that covers all keys of the bounds. It includes the whole of each divided group.
func (b Bounds) Extent() Span {
	s := Span{Key: b.Start, EndKey: b.End}
	if group := dividedGroup(b.Start); group != nil {
		s.Key = group
	}
	if group := dividedGroup(b.End); group != nil {
		s.EndKey = keys.PrefixEnd(group)
	}
	return s
}

// SpanEnd returns the end of the span in which the bounds contain a key.
func (b Bounds) SpanEnd(key []byte) []byte {
	switch {
	case divides(b.End, key):
		return slices.Concat(keys.ColocatedIndexOf(key), keys.ColocatedColumns(b.End))
	case divides(b.Start, key):
		return keys.PrefixEnd(keys.ColocatedIndexOf(key))
	}
	return b.End
}

// Spans returns the keys of the bounds in order. Of a divided group, they include only the given indexes, whose
// prefixes must be distinct. Other indexes in that list are ignored.
func (b Bounds) Spans(indexes [][]byte) (spans []Span) {
	if bytes.Compare(b.Start, b.End) >= 0 {
		return nil
	}
	undivided := Span{Key: b.Start, EndKey: b.End}
	if group := dividedGroup(b.Start); group != nil {
		undivided.Key = keys.PrefixEnd(group)
	}
	if group := dividedGroup(b.End); group != nil {
		undivided.EndKey = group
	}
	if bytes.Compare(undivided.Key, undivided.EndKey) < 0 {
		spans = append(spans, undivided)
	}
	for _, index := range indexes {
		start, _ := keys.ColocatedSpan(index)
		if divides(b.Start, index) {
			start = slices.Concat(index, keys.ColocatedColumns(b.Start))
		} else if !divides(b.End, index) {
			continue
		}
		spans = append(spans, Span{Key: start, EndKey: b.SpanEnd(start)})
	}
	slices.SortFunc(spans, func(x, y Span) int { return bytes.Compare(x.Key, y.Key) })
	return spans
}
