package txn

import (
	"bytes"
	"container/heap"
	"encoding/binary"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// A run is a sorted list of pairs in which each key omits the prefix that it shares with the one before:
//
//	uvarint length of the shared prefix, rest of the key and value in the encoding of kvpb.AppendPair
//
// The Loader has encoded all pairs in this file itself, so decoding them cannot fail.

// runSorter sorts pairs into runs. It keeps its buffers between calls.
type runSorter struct {
	keys.Sorter
	pairs []pairPlace
}

// pairPlace delimits a pair's key in a buffer, and has the offset of the whole pair.
type pairPlace struct{ key, end, pair uint32 }

// sort returns the run of some pairs, which are in the encoding of kvpb.AppendPair.
func (s *runSorter) sort(pairs []byte) []byte {
	s.pairs = s.pairs[:0]
	for at := 0; at < len(pairs); {
		key, value, rest, _ := kvpb.NextPair(pairs[at:])
		end := len(pairs) - len(rest) - len(value)
		s.pairs = append(s.pairs, pairPlace{key: uint32(end - len(key)), end: uint32(end), pair: uint32(at)})
		at = len(pairs) - len(rest)
	}
	run, previous := make([]byte, 0, len(pairs)), []byte(nil)
	for _, p := range s.Sort(len(s.pairs), func(i int) []byte { return pairs[s.pairs[i].key:s.pairs[i].end] }) {
		key, value, _, _ := kvpb.NextPair(pairs[s.pairs[p.Index].pair:])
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
		previous = append(previous[:0], r.key...)
		if r.next() {
			heap.Fix(&readers, 0)
		} else {
			heap.Pop(&readers)
		}
	}
	return nil
}
