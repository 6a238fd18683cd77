package txn

import (
	"bytes"
	"slices"
	"sort"
	"unsafe"

	"github.com/tidwall/btree"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// bufferedKey holds the writes of a key that a read or a savepoint may still need, oldest first.
type bufferedKey struct {
	key      []byte
	versions []kvpb.Provisional
	first    [1]kvpb.Provisional // inline storage for the common case of one write
	// trail lists the rows that have left the key. See kvpb.Departure.
	trail []byte
	// unchecked is set if the first write was an insertion whose check is deferred. See deferred_checks.go.
	unchecked bool
}

// name returns the key without copying it, which is safe because keys are immutable.
func (k *bufferedKey) name() string { return unsafe.String(unsafe.SliceData(k.key), len(k.key)) }

func (k *bufferedKey) newest() *kvpb.Provisional { return &k.versions[len(k.versions)-1] }

// at returns the write that a read at the given sequence number sees.
func (k *bufferedKey) at(sequence int32) (kvpb.Provisional, bool) {
	n := len(k.versions)
	if n > 0 && k.newest().Sequence > sequence {
		n = sort.Search(n, func(i int) bool { return k.versions[i].Sequence > sequence })
	}
	if n == 0 {
		return kvpb.Provisional{}, false
	}
	return k.versions[n-1], true
}

// readBy is like at for a Get, which may be immutable.
func (k *bufferedKey) readBy(q *kvpb.Request, sequence int32) (kvpb.Provisional, bool) {
	if q.Immutable {
		return k.versions[0], k.versions[0].Value != nil
	}
	return k.at(sequence)
}

// writeBuffer holds the writes that have not been sent to any range. Its zero value is empty.
//
// A small buffer has all keys in a B-tree. A large one finds them through a hash table, and adds new keys to the tree
// only when a scan needs them. A bulk write thus sorts its keys once, when it is flushed or committed.
type writeBuffer struct {
	tree   any                     // see treeOf; nil until the first write
	byKey  map[string]*bufferedKey // nil while the buffer is small
	recent []*bufferedKey          // the keys that are not in tree, including some that have been rolled back
	// lowest and highest are bounds for the keys in recent.
	lowest, highest []byte
	// undo lists the writes in the order of their sequence numbers, including some that have been replaced since.
	undo      []loggedWrite
	replaced  int // the number of those
	count     int // of keys
	sizeBytes int
	hint      btree.PathHint // speeds up searches, because a batch's keys are adjacent and ordered
	probe     *bufferedKey   // the search key of get, which would otherwise allocate one
}

// treeOf returns the B-tree of a buffer that has had a write. No field or method may name its type, because Go would
// then compile the whole generic B-tree again in each package that uses a transaction.
func treeOf(b *writeBuffer) *btree.BTreeG[*bufferedKey] { return b.tree.(*btree.BTreeG[*bufferedKey]) }

type loggedWrite struct {
	key      *bufferedKey
	sequence int32
}

const (
	// bufferedOverhead estimates the memory of a buffered key apart from its bytes, including its entries in the other
	// structures and allocator rounding.
	bufferedOverhead = 192
	// maxTreeKeys is the size up to which a buffer has no hash table.
	maxTreeKeys = 64
)

func (b *writeBuffer) empty() bool { return b.count == 0 }

func (b *writeBuffer) get(key []byte) *bufferedKey {
	if b.byKey != nil || b.empty() {
		return b.byKey[string(key)]
	}
	b.probe.key = key
	k, _ := treeOf(b).GetHint(b.probe, &b.hint)
	return k
}

// dataBytes returns an upper bound for the size of the buffered keys and values.
func (b *writeBuffer) dataBytes() int { return b.sizeBytes - b.count*bufferedOverhead }

// put buffers a write of key, whose sequence number must be above all earlier ones. If the key's previous write has a
// sequence number above keepUpTo, no read view or savepoint can need it, so it is replaced instead of kept as an older
// version. weak is true for a non-key update (LockNoKeyUpdate).
func (b *writeBuffer) put(key, value []byte, sequence, keepUpTo int32, weak bool) *bufferedKey {
	k, v := b.get(key), kvpb.Provisional{Sequence: sequence, Weak: weak, Value: value}
	if k == nil {
		k = &bufferedKey{key: key, first: [1]kvpb.Provisional{v}}
		k.versions = k.first[:]
		b.insert(k)
	} else if last := k.newest(); last.Sequence > keepUpTo {
		b.sizeBytes, b.replaced = b.sizeBytes-len(last.Value), b.replaced+1
		v.Weak = weak && last.Weak
		*last = v
	} else {
		v.Weak = weak && last.Weak
		k.versions, b.sizeBytes = append(k.versions, v), b.sizeBytes+bufferedOverhead/2
	}
	b.undo, b.sizeBytes = append(b.undo, loggedWrite{k, sequence}), b.sizeBytes+len(value)
	if b.replaced > maxTreeKeys+len(b.undo)/2 {
		b.replaced, b.undo = 0, slices.DeleteFunc(b.undo, func(w loggedWrite) bool {
			v, _ := w.key.at(w.sequence)
			return v.Sequence != w.sequence
		})
	}
	return k
}

// dropHidden applies kvpb.DropHidden to a key.
func (b *writeBuffer) dropHidden(k *bufferedKey, horizon int32) {
	before := len(k.versions)
	kept, droppedBytes := kvpb.DropHidden(k.versions, horizon)
	dropped := before - len(kept)
	k.versions, b.replaced = kept, b.replaced+dropped
	b.sizeBytes -= droppedBytes + dropped*(bufferedOverhead/2)
}

func (b *writeBuffer) insert(k *bufferedKey) {
	b.count, b.sizeBytes = b.count+1, b.sizeBytes+len(k.key)+bufferedOverhead
	if b.tree == nil {
		b.tree = btree.NewBTreeGOptions(func(a, b *bufferedKey) bool { return bytes.Compare(a.key, b.key) < 0 },
			btree.Options{NoLocks: true, Degree: 16})
		b.probe, b.undo = new(bufferedKey), make([]loggedWrite, 0, 8)
	}
	if b.byKey == nil && b.count <= maxTreeKeys {
		treeOf(b).SetHint(k, &b.hint)
		return
	}
	if b.byKey == nil {
		b.byKey = make(map[string]*bufferedKey, 4*maxTreeKeys)
		treeOf(b).Scan(func(k *bufferedKey) bool { b.byKey[k.name()] = k; return true })
	}
	if len(b.recent) == 0 || bytes.Compare(k.key, b.lowest) < 0 {
		b.lowest = k.key
	}
	if len(b.recent) == 0 || bytes.Compare(b.highest, k.key) < 0 {
		b.highest = k.key
	}
	b.byKey[k.name()], b.recent = k, append(b.recent, k)
}

// depart records that the last write of k, a deletion, has removed a row.
func (b *writeBuffer) depart(k *bufferedKey, d kvpb.Departure) {
	b.sizeBytes -= len(k.trail)
	k.trail = d.AppendTo(k.trail)
	b.sizeBytes += len(k.trail)
}

// rollback discards all writes after a sequence number.
func (b *writeBuffer) rollback(sequence int32) {
	for n := len(b.undo) - 1; n >= 0 && b.undo[n].sequence > sequence; n-- {
		w := b.undo[n]
		k := w.key
		b.undo[n], b.undo = loggedWrite{}, b.undo[:n]
		if len(k.versions) == 0 || k.newest().Sequence != w.sequence {
			b.replaced--
			continue
		}
		b.sizeBytes -= len(k.newest().Value) + len(k.trail)
		k.trail = kvpb.FilterTrail(k.trail, func(departed int32) bool { return departed <= sequence })
		k.versions = k.versions[:len(k.versions)-1]
		if len(k.versions) > 0 {
			b.sizeBytes += len(k.trail) - bufferedOverhead/2
			continue
		}
		b.count, b.sizeBytes = b.count-1, b.sizeBytes-len(k.key)-bufferedOverhead
		delete(b.byKey, k.name())
		treeOf(b).Delete(k)
	}
	for n := len(b.recent) - 1; n >= 0 && len(b.recent[n].versions) == 0; n-- {
		b.recent[n], b.recent = nil, b.recent[:n]
	}
}

func (b *writeBuffer) reset() { *b = writeBuffer{} }

// sortRecent empties recent, and returns its keys in ascending order.
func (b *writeBuffer) sortRecent() sortedKeys {
	recent := slices.DeleteFunc(b.recent, func(k *bufferedKey) bool { return len(k.versions) == 0 })
	keys.SortBy(recent, func(k **bufferedKey) []byte { return (*k).key })
	b.recent = nil
	return recent
}

// sorted returns all keys in ascending order. The result is valid until the next write or rollback.
func (b *writeBuffer) sorted() sortedKeys {
	if b.empty() {
		return nil
	}
	all, recent := make(sortedKeys, 0, b.count), b.sortRecent()
	b.recent = recent
	treeOf(b).Scan(func(k *bufferedKey) bool {
		for len(recent) > 0 && bytes.Compare(recent[0].key, k.key) < 0 {
			all, recent = append(all, recent[0]), recent[1:]
		}
		all = append(all, k)
		return true
	})
	return append(all, recent...)
}

// bounds returns the lowest and the highest key of a buffer that is not empty.
func (b *writeBuffer) bounds() (first, last []byte) {
	all := b.sorted()
	return all[0].key, all[len(all)-1].key
}

// scan calls visit for each key of the span, in the given direction.
func (b *writeBuffer) scan(span kvpb.Span, reverse bool, visit func(*bufferedKey) bool) {
	if b.empty() {
		return
	}
	if len(b.recent) > 0 && b.mayHaveRecent(span) {
		for _, k := range b.sortRecent() {
			treeOf(b).SetHint(k, &b.hint)
		}
	}
	if !reverse {
		treeOf(b).Ascend(&bufferedKey{key: span.Key}, func(k *bufferedKey) bool {
			return bytes.Compare(k.key, span.EndKey) < 0 && visit(k)
		})
		return
	}
	treeOf(b).Descend(&bufferedKey{key: span.EndKey}, func(k *bufferedKey) bool {
		if bytes.Equal(k.key, span.EndKey) {
			return true
		}
		return bytes.Compare(k.key, span.Key) >= 0 && visit(k)
	})
}

// mayHaveRecent reports false if no key of recent is in a span.
func (b *writeBuffer) mayHaveRecent(span kvpb.Span) bool {
	return bytes.Compare(span.Key, b.highest) <= 0 && bytes.Compare(b.lowest, span.EndKey) < 0
}

func (b *writeBuffer) touches(span kvpb.Span) bool {
	found := false
	b.scan(span, false, func(*bufferedKey) bool { found = true; return false })
	return found
}

// sortedKeys are the keys of a write buffer in ascending order.
type sortedKeys []*bufferedKey

// from returns the keys at or after key.
func (s sortedKeys) from(key []byte) sortedKeys {
	return s[sort.Search(len(s), func(i int) bool { return bytes.Compare(s[i].key, key) >= 0 }):]
}

// get returns nil if the key is absent.
func (s sortedKeys) get(key []byte) *bufferedKey {
	if rest := s.from(key); len(rest) > 0 && bytes.Equal(rest[0].key, key) {
		return rest[0]
	}
	return nil
}

func (s sortedKeys) touches(span kvpb.Span) bool {
	rest := s.from(span.Key)
	return len(rest) > 0 && bytes.Compare(rest[0].key, span.EndKey) < 0
}

// appendRequests appends the requests that write the keys at commit, which are the newest write of each.
func (s sortedKeys) appendRequests(requests []kvpb.Request) []kvpb.Request {
	if len(s) > 0 {
		requests = slices.Grow(requests, len(s)+1) // one extra slot for the EndTxn that the caller appends
	}
	for _, k := range s {
		requests = append(requests, k.request())
	}
	return requests
}

// nextFlushBatch returns the requests for all versions of the first keys, one for each key. A batch stays within
// maxFlushWrites and maxFlushBatch unless a single key exceeds them.
func (s sortedKeys) nextFlushBatch() []kvpb.Request {
	requests, size := make([]kvpb.Request, 0, min(len(s), maxFlushWrites)), 0
	for _, k := range s[:cap(requests)] {
		for i := range k.versions {
			size += len(k.versions[i].Value)
		}
		size += len(k.key)
		if size > maxFlushBatch && len(requests) > 0 {
			break
		}
		requests = append(requests, k.request())
		requests[len(requests)-1].Earlier = k.versions[:len(k.versions)-1]
	}
	return requests
}

// request returns the request for the newest write of k.
func (k *bufferedKey) request() kvpb.Request {
	v := k.newest()
	q := kvpb.Request{Kind: kvpb.Put, Key: k.key, Value: v.Value, Sequence: v.Sequence, Trail: k.trail}
	if v.Weak {
		q.Lock = kvpb.LockNoKeyUpdate
	}
	switch {
	case k.unchecked && !faultinject.Broken(faultinject.DeferredChecksAreSent):
		q.Kind = kvpb.ConditionalPut
	case v.Value == nil:
		q.Kind = kvpb.Delete
	}
	return q
}

// updatesStoredRow reports whether the key's first buffered write is a non-key update, so that its range has a row.
func (k *bufferedKey) updatesStoredRow() bool { return k.versions[0].Weak }

// merge overlays the buffered writes up to a sequence number on the rows of a scan of span. The rows are in scan order.
// Once the result has more than limit rows, merge may leave out the rest. With omitsSkipped, it does not bring back an
// updated row that the scan lacks; see maySkipOwnRows.
func (b *writeBuffer) merge(
	rows []kvpb.KeyValue, span kvpb.Span, reverse, omitsSkipped bool, sequence int32, limit int64,
) []kvpb.KeyValue {
	if !b.touches(span) {
		return rows
	}
	merged := make([]kvpb.KeyValue, 0, len(rows)+8)
	next := 0
	b.scan(span, reverse, func(k *bufferedKey) bool {
		v, visible := k.at(sequence)
		if !visible {
			return true
		}
		skipped := omitsSkipped && k.updatesStoredRow()
		for next < len(rows) {
			c := bytes.Compare(rows[next].Key, k.key)
			if reverse {
				c = -c
			}
			if c > 0 {
				break
			}
			if c < 0 {
				merged = append(merged, rows[next])
			} else {
				skipped = false
			}
			next++
		}
		if v.Value != nil && !skipped {
			merged = append(merged, kvpb.KeyValue{Key: k.key, Value: v.Value})
		}
		return int64(len(merged)) <= limit
	})
	if int64(len(merged)) > limit {
		return merged
	}
	return append(merged, rows[next:]...)
}
