package keys

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
)

// Sorter sorts many keys faster than comparisons would. It keeps its buffers between calls, and its zero value is ready
// for use.
type Sorter struct {
	key            func(int) []byte
	order, scratch []Position
}

// Position identifies a key that is being sorted.
type Position struct {
	image uint64 // the 8 bytes of the key that are being compared, padded with zeros
	Index int
}

// Sort returns the indexes 0 to n-1 in the order of their keys, and equal keys in the order of their indexes. The
// result is valid until the next call.
func (s *Sorter) Sort(n int, key func(index int) []byte) []Position {
	s.order, s.scratch = slices.Grow(s.order[:0], n)[:n], slices.Grow(s.scratch[:0], n)[:n]
	for i := range s.order {
		s.order[i].Index = i
	}
	s.key = key
	s.sortFrom(s.order, 0)
	s.key = nil
	return s.order
}

// SortBy sorts items by their keys. The sort is stable.
func SortBy[T any](items []T, key func(*T) []byte) {
	if IsSortedBy(items, key) {
		return
	}
	unsorted := slices.Clone(items)
	for i, p := range new(Sorter).Sort(len(items), func(i int) []byte { return key(&unsorted[i]) }) {
		items[i] = unsorted[p.Index]
	}
}

// IsSortedBy reports whether no item has a lower key than the one before it.
func IsSortedBy[T any](items []T, key func(*T) []byte) bool {
	for i := 1; i < len(items); i++ {
		if bytes.Compare(key(&items[i-1]), key(&items[i])) > 0 {
			return false
		}
	}
	return true
}

// radixSortKeys is the number of keys from which a radix sort is faster than comparing their images.
const radixSortKeys = 128

// sortFrom sorts entries whose keys agree in the first depth bytes, if short keys are padded with zeros. It sorts them
// by the next 8 bytes, and then each group that agrees in those too.
func (s *Sorter) sortFrom(entries []Position, depth int) {
	differing, longest := uint64(0), 0 // differing has the bits in which any two images differ.
	for i := range entries {
		key := s.key(entries[i].Index)
		var image [8]byte
		copy(image[:], key[min(depth, len(key)):])
		entries[i].image, longest = binary.BigEndian.Uint64(image[:]), max(longest, len(key))
		differing |= entries[i].image ^ entries[0].image
	}
	if longest <= depth {
		slices.SortStableFunc(entries, func(a, b Position) int { return len(s.key(a.Index)) - len(s.key(b.Index)) })
		return
	}
	s.sortByImage(entries, differing)
	for len(entries) > 0 {
		n := 1
		for n < len(entries) && entries[n].image == entries[0].image {
			n++
		}
		if n > 1 {
			s.sortFrom(entries[:n], depth+8)
		}
		entries = entries[n:]
	}
}

func (s *Sorter) sortByImage(entries []Position, differing uint64) {
	compare := func(a, b Position) int { return cmp.Or(cmp.Compare(a.image, b.image), a.Index-b.Index) }
	if len(entries) < radixSortKeys || slices.IsSortedFunc(entries, compare) {
		slices.SortFunc(entries, compare)
		return
	}
	from, to := entries, s.scratch[:len(entries)]
	for shift := 0; shift < 64; shift += 8 {
		if byte(differing>>shift) != 0 {
			distribute(from, to, shift)
			from, to = to, from
		}
	}
	copy(entries, from)
}

// distribute is one pass of a radix sort, by the byte of the images at a shift.
func distribute(from, to []Position, shift int) {
	var next [256]int
	for i := range from {
		next[byte(from[i].image>>shift)]++
	}
	total := 0
	for b, count := range next {
		next[b], total = total, total+count
	}
	for _, p := range from {
		b := byte(p.image >> shift)
		to[next[b]] = p
		next[b]++
	}
}
