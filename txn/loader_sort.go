package txn

import (
	"bytes"
	"container/heap"
	"encoding/binary"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
)

// A run is a sorted list of pairs in which each key omits the prefix that it shares with the one before:
//
//	uvarint length of the shared prefix, rest of the key and value in the encoding of kvpb.AppendPair
//
// The Loader has encoded all pairs in this file itself, so decoding them cannot fail.

// runSorter sorts pairs into runs. It keeps its buffers between calls.
type runSorter struct{ order, scratch []sortedPair }

// sortedPair is the sort entry of a pair.
type sortedPair struct {
	image uint64 // the 8 bytes of the key that are being compared, padded with zeros
	// key and end delimit the key in the buffer, and pair is the offset of the whole pair.
	key, end, pair uint32
}

// sort returns the run of some pairs, which are in the encoding of kvpb.AppendPair.
func (s *runSorter) sort(pairs []byte) []byte {
	s.order = s.order[:0]
	for at := 0; at < len(pairs); {
		key, value, rest, _ := kvpb.NextPair(pairs[at:])
		end := len(pairs) - len(rest) - len(value)
		s.order = append(s.order, sortedPair{key: uint32(end - len(key)), end: uint32(end), pair: uint32(at)})
		at = len(pairs) - len(rest)
	}
	s.scratch = slices.Grow(s.scratch[:0], len(s.order))[:len(s.order)]
	s.sortFrom(pairs, s.order, 0)
	run, previous := make([]byte, 0, len(pairs)), []byte(nil)
	for _, p := range s.order {
		key, value, _, _ := kvpb.NextPair(pairs[p.pair:])
		shared := sharedPrefix(previous, key)
		run, previous = kvpb.AppendPair(binary.AppendUvarint(run, uint64(shared)), key[shared:], value), key
	}
	return bytes.Clone(run)
}

func sharedPrefix(a, b []byte) (n int) {
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

// radixSortPairs is the number of pairs from which a radix sort is faster than comparing them.
const radixSortPairs = 256

// sortFrom sorts entries whose keys agree in the first depth bytes. It sorts them by the next 8 bytes, and then each
// group that agrees in those too. The sort is stable, so the entries of one posting list need no further work.
func (s *runSorter) sortFrom(pairs []byte, entries []sortedPair, depth uint32) {
	compare := func(a, b sortedPair) int { return bytes.Compare(pairs[a.key:a.end], pairs[b.key:b.end]) }
	if len(entries) < radixSortPairs || slices.IsSortedFunc(entries, compare) ||
		slices.ContainsFunc(entries, func(p sortedPair) bool { return p.key+depth >= p.end }) {
		slices.SortFunc(entries, compare)
		return
	}
	differing := uint64(0) // the bits in which any two images differ
	for i := range entries {
		var image [8]byte
		copy(image[:], pairs[entries[i].key+depth:entries[i].end])
		entries[i].image = binary.BigEndian.Uint64(image[:])
		differing |= entries[i].image ^ entries[0].image
	}
	from, to := entries, s.scratch[:len(entries)]
	for shift := 0; shift < 64; shift += 8 {
		if byte(differing>>shift) != 0 {
			distribute(from, to, shift)
			from, to = to, from
		}
	}
	copy(entries, from)
	for len(entries) > 0 {
		n := 1
		for n < len(entries) && entries[n].image == entries[0].image {
			n++
		}
		s.sortFrom(pairs, entries[:n], depth+8)
		entries = entries[n:]
	}
}

// distribute is one pass of a radix sort, by the byte of the images at a shift.
func distribute(from, to []sortedPair, shift int) {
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

// runReader decodes a run.
type runReader struct{ rest, key, value []byte }

// next moves to the next pair, and reports whether there is one.
func (r *runReader) next() bool {
	if len(r.rest) == 0 {
		return false
	}
	shared, n := binary.Uvarint(r.rest)
	var suffix []byte
	suffix, r.value, r.rest, _ = kvpb.NextPair(r.rest[n:])
	r.key = append(r.key[:shared], suffix...)
	return true
}

// runHeap orders readers by their keys.
type runHeap []*runReader

func (h runHeap) Len() int           { return len(h) }
func (h runHeap) Less(i, j int) bool { return bytes.Compare(h[i].key, h[j].key) < 0 }
func (h runHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *runHeap) Push(r any)        { *h = append(*h, r.(*runReader)) }

func (h *runHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

// mergeRuns calls visit with the pairs of all runs in key order. It returns a *kvpb.ConditionFailedError for a key that
// occurs twice.
func mergeRuns(runs [][]byte, visit func(key, value []byte) error) error {
	var readers runHeap
	for _, run := range runs {
		if r := (&runReader{rest: run}); r.next() {
			heap.Push(&readers, r)
		}
	}
	var previous []byte
	for len(readers) > 0 {
		r := readers[0]
		if previous != nil && bytes.Equal(previous, r.key) {
			return &kvpb.ConditionFailedError{Key: previous, Actual: bytes.Clone(r.value)}
		}
		if err := visit(r.key, r.value); err != nil {
			return err
		}
		if previous = append(previous[:0], r.key...); r.next() {
			heap.Fix(&readers, 0)
		} else {
			heap.Pop(&readers)
		}
	}
	return nil
}
