package scancache

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/table/rowenc"
)

// Segment is a copy of all entries in a span of one index. It is safe for concurrent use. Its entries are immutable,
// and contain no pointers for the garbage collector to follow.
type Segment struct {
	Span kvpb.Span
	// At is the timestamp at which the entries were read.
	At hlc.Timestamp
	// Changed is set for a placeholder without entries, and Sparse if the next scan should replace it with a copy. See
	// Cache.MarkChanged and Cache.MarkSparse.
	Changed, Sparse bool
	// HasLargeValues is set if an entry may refer to a value that is stored out of line.
	HasLargeValues bool

	// The key of entry i begins at data[offsets[2i]], and its value at data[offsets[2i+1]]. A last offset ends data.
	data    []byte
	offsets []uint32
	// All keys begin with prefix. heads has the next eight bytes of each, so that a search rarely has to read data.
	prefix []byte
	heads  []uint64

	confirmed atomic.Pointer[hlc.Timestamp]
	used      atomic.Int64 // the time of the last Touch, in Unix nanoseconds
	// charged is the size that the cache has counted, or 0 if the segment is not in the cache. releases return that
	// memory. Both are guarded by Cache.mu.
	charged  int64
	releases []func()

	mu      sync.Mutex
	columns map[columnKey]*Column // guarded by mu; nil for a column that cannot be packed
}

// segmentOverhead is roughly the size of an empty segment in bytes.
const segmentOverhead = 512

// NewSegment copies the result of a scan of span at a timestamp. The entries must take less than 4 GiB.
func NewSegment(span kvpb.Span, at hlc.Timestamp, entries []kvpb.KeyValue) *Segment {
	assertSorted(entries)
	s := &Segment{Span: kvpb.Span{Key: bytes.Clone(span.Key), EndKey: bytes.Clone(span.EndKey)}, At: at}
	if len(entries) == 0 {
		return s
	}
	s.prefix = bytes.Clone(entries[0].Key)
	for !bytes.HasPrefix(entries[len(entries)-1].Key, s.prefix) {
		s.prefix = s.prefix[:len(s.prefix)-1]
	}
	size := 0
	for i := range entries {
		size += len(entries[i].Key) + len(entries[i].Value)
	}
	data, offsets := make([]byte, 0, size), make([]uint32, 0, 2*len(entries)+1)
	s.heads = make([]uint64, len(entries))
	for i := range entries {
		e := &entries[i]
		offsets = append(offsets, uint32(len(data)), uint32(len(data)+len(e.Key)))
		data = append(append(data, e.Key...), e.Value...)
		s.heads[i] = head(e.Key[len(s.prefix):])
		s.HasLargeValues = s.HasLargeValues || rowenc.HasReferences(e.Value)
	}
	s.data, s.offsets = data, append(offsets, uint32(size))
	return s
}

// assertSorted checks that entries are in the order of their keys, on which Search and Merge rely.
func assertSorted(entries []kvpb.KeyValue) {
	byKey := func(a, b kvpb.KeyValue) int { return bytes.Compare(a.Key, b.Key) }
	if invariants.Enabled && !slices.IsSortedFunc(entries, byKey) {
		invariants.Violated("the entries or changes of a segment are not sorted")
	}
}

// Differences returns those changes that s does not have already. changes are the keys of its span that may differ at
// a later timestamp, in ascending order, with a nil value for one that is absent. If none does, s is confirmed.
func (s *Segment) Differences(at hlc.Timestamp, changes []kvpb.KeyValue) []kvpb.KeyValue {
	assertSorted(changes)
	changes = slices.DeleteFunc(slices.Clone(changes), func(c kvpb.KeyValue) bool {
		if i := s.Search(c.Key, 0); i < s.Len() && bytes.Equal(s.Key(i), c.Key) {
			return c.Value != nil && bytes.Equal(s.Entry(i).Value, c.Value)
		}
		return c.Value == nil
	})
	if len(changes) == 0 && s.Confirmed().Less(at) {
		s.confirmed.Store(&at)
	}
	return changes
}

// Merge visits, in key order, the entries from first to before end as they are after some changes among them: kept for
// each run of unchanged entries, and changed for each new one.
func (s *Segment) Merge(
	first, end int, changes []kvpb.KeyValue, kept func(first, end int), changed func(kvpb.KeyValue),
) {
	assertSorted(changes)
	for _, c := range changes {
		at := s.Search(c.Key, first)
		if first < at {
			kept(first, at)
		}
		first = at
		if at < s.Len() && bytes.Equal(s.Key(at), c.Key) {
			first++
		}
		if c.Value != nil {
			changed(c)
		}
	}
	if first < end {
		kept(first, end)
	}
}

// AppendMerged is AppendEntries with some changes, as for Merge.
func (s *Segment) AppendMerged(entries []kvpb.KeyValue, first, end int, changes []kvpb.KeyValue) []kvpb.KeyValue {
	s.Merge(first, end, changes, func(first, end int) { entries = s.AppendEntries(entries, first, end) },
		func(c kvpb.KeyValue) { entries = append(entries, c) })
	return entries
}

// With returns a copy of s that has the Differences of a later timestamp.
func (s *Segment) With(at hlc.Timestamp, changes []kvpb.KeyValue) *Segment {
	entries := s.AppendMerged(make([]kvpb.KeyValue, 0, s.Len()+len(changes)), 0, s.Len(), changes)
	updated := NewSegment(s.Span, at, entries)
	updated.confirmed.Store(&at)
	return updated
}

// Confirmed returns the latest timestamp at which the entries were found current or were updated, or zero.
func (s *Segment) Confirmed() hlc.Timestamp {
	if at := s.confirmed.Load(); at != nil {
		return *at
	}
	return hlc.Timestamp{}
}

// head returns the first eight bytes of b, padded with zeros, as a number that sorts like them.
func head(b []byte) (h uint64) {
	if len(b) >= 8 {
		return binary.BigEndian.Uint64(b)
	}
	for i, c := range b {
		h |= uint64(c) << (56 - 8*i)
	}
	return h
}

func (s *Segment) size() int64 {
	keyBytes := len(s.Span.Key) + len(s.Span.EndKey) + cap(s.prefix)
	return int64(segmentOverhead + keyBytes + len(s.data) + 4*len(s.offsets) + 8*len(s.heads))
}

// Touch records a use of the segment, which protects it from eviction.
func (s *Segment) Touch() { s.used.Store(time.Now().UnixNano()) }

func (s *Segment) idle() time.Duration { return time.Duration(time.Now().UnixNano() - s.used.Load()) }

// Len returns the number of entries.
func (s *Segment) Len() int { return len(s.heads) }

// Bytes returns the size of the keys and values of the entries from first to before end.
func (s *Segment) Bytes(first, end int) int {
	if first == end {
		return 0
	}
	return int(s.offsets[2*end] - s.offsets[2*first])
}

// Key returns the key of entry i, which must not be modified.
func (s *Segment) Key(i int) []byte {
	return s.data[s.offsets[2*i]:s.offsets[2*i+1]:s.offsets[2*i+1]]
}

// Entry returns entry i without its timestamp. The key and the value must not be modified.
func (s *Segment) Entry(i int) kvpb.KeyValue {
	at := s.offsets[2*i : 2*i+3]
	return kvpb.KeyValue{Key: s.data[at[0]:at[1]:at[1]], Value: s.data[at[1]:at[2]:at[2]]}
}

// Search returns the number of entries whose keys are less than key. All entries before from must be among them. The
// search is faster if the result is close to from.
func (s *Segment) Search(key []byte, from int) int {
	rest, ok := bytes.CutPrefix(key, s.prefix)
	switch {
	case ok:
	case bytes.Compare(key, s.prefix) < 0:
		return 0
	default:
		return s.Len()
	}
	h := head(rest)
	less := func(i int) bool { return s.heads[i] < h || (s.heads[i] == h && bytes.Compare(s.Key(i), key) < 0) }
	low, high := from, from
	for step := 1; high < s.Len() && less(high); step *= 4 {
		low, high = high+1, high+step
	}
	for high = min(high, s.Len()); low < high; {
		if middle := int(uint(low+high) / 2); less(middle) {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low
}

// AppendEntries appends the entries from first to before end.
func (s *Segment) AppendEntries(to []kvpb.KeyValue, first, end int) []kvpb.KeyValue {
	to = slices.Grow(to, end-first)
	for i := first; i < end; i++ {
		to = append(to, s.Entry(i))
	}
	return to
}
