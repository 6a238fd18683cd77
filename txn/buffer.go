package txn

import (
	"bytes"
	"slices"

	"github.com/tidwall/btree"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
)

// bufferedValue is one write of a key. A nil value is a deletion.
type bufferedValue struct {
	sequence int32
	// weak is set if this and every earlier write of the key is a non-key update (LockNoKeyUpdate).
	weak  bool
	value []byte
}

// bufferedKey holds the writes of a key that a read or a savepoint may still need, oldest first.
type bufferedKey struct {
	key      []byte
	versions []bufferedValue
	first    [1]bufferedValue // inline storage for the common case of one write
	// trail lists the rows that have left the key. See kvpb.Departure.
	trail []byte
	// unchecked is set if the first write was an insertion whose check is deferred. See deferred_checks.go.
	unchecked bool
}

// at returns the write that a read at the given sequence number sees.
func (k *bufferedKey) at(sequence int32) (bufferedValue, bool) {
	for i := len(k.versions) - 1; i >= 0; i-- {
		if k.versions[i].sequence <= sequence {
			return k.versions[i], true
		}
	}
	return bufferedValue{}, false
}

// writeBuffer holds the writes that have not been sent to any range. Its zero value is empty.
type writeBuffer struct {
	keys      *btree.BTreeG[*bufferedKey] // nil until the first write
	sizeBytes int
	newest    int32          // no write has a higher sequence number
	hint      btree.PathHint // speeds up searches, because a batch's keys are adjacent and ordered
	probe     *bufferedKey   // the search key of get, which would otherwise allocate one
}

// bufferedOverhead estimates the memory of a buffered key apart from its bytes, including its tree slot and allocator
// rounding.
const bufferedOverhead = 160

func (b *writeBuffer) empty() bool { return b.keys == nil || b.keys.Len() == 0 }

func (b *writeBuffer) get(key []byte) *bufferedKey {
	if b.empty() {
		return nil
	}
	b.probe.key = key
	k, _ := b.keys.GetHint(b.probe, &b.hint)
	return k
}

// dataBytes returns an upper bound for the size of the buffered keys and values.
func (b *writeBuffer) dataBytes() int {
	if b.empty() {
		return 0
	}
	return b.sizeBytes - b.keys.Len()*bufferedOverhead
}

// put buffers a write of key. If the key's previous write has a sequence number above keepUpTo, no read view or
// savepoint can need it, so it is replaced instead of kept as an older version. weak is true for a non-key update
// (LockNoKeyUpdate).
func (b *writeBuffer) put(key, value []byte, sequence, keepUpTo int32, weak bool) {
	if b.keys == nil {
		b.keys = btree.NewBTreeGOptions(func(a, b *bufferedKey) bool { return bytes.Compare(a.key, b.key) < 0 },
			btree.Options{NoLocks: true, Degree: 16})
		b.probe = new(bufferedKey)
	}
	b.newest = max(b.newest, sequence)
	// Most keys are new, so insert without searching first, and put the old entry back if there was one.
	added := &bufferedKey{key: key, first: [1]bufferedValue{{sequence, weak, value}}}
	added.versions = added.first[:]
	k, existed := b.keys.SetHint(added, &b.hint)
	if !existed {
		b.sizeBytes += len(key) + len(value) + bufferedOverhead
		return
	}
	b.keys.SetHint(k, &b.hint)
	weak = weak && k.versions[len(k.versions)-1].weak
	if last := &k.versions[len(k.versions)-1]; last.sequence > keepUpTo {
		b.sizeBytes += len(value) - len(last.value)
		*last = bufferedValue{sequence, weak, value}
		return
	}
	k.versions = append(k.versions, bufferedValue{sequence, weak, value})
	b.sizeBytes += len(value) + bufferedOverhead/2
}

// depart records that the last write of key, a deletion, has removed a row.
func (b *writeBuffer) depart(key []byte, d kvpb.Departure) {
	k := b.get(key)
	b.sizeBytes -= len(k.trail)
	k.trail = d.AppendTo(k.trail)
	b.sizeBytes += len(k.trail)
}

// rollback discards all writes after a sequence number.
func (b *writeBuffer) rollback(sequence int32) {
	if b.empty() || b.newest <= sequence {
		return
	}
	b.newest = sequence
	var gone []*bufferedKey
	b.keys.Scan(func(k *bufferedKey) bool {
		n := len(k.versions)
		for n > 0 && k.versions[n-1].sequence > sequence {
			n--
			b.sizeBytes -= len(k.versions[n].value)
		}
		if n < len(k.versions) {
			b.sizeBytes -= len(k.trail)
			k.trail = kvpb.FilterTrail(k.trail, func(departed int32) bool { return departed <= sequence })
			b.sizeBytes += len(k.trail)
		}
		k.versions = k.versions[:n]
		if n == 0 {
			gone = append(gone, k)
		}
		return true
	})
	for _, k := range gone {
		b.keys.Delete(k)
		b.sizeBytes -= len(k.key) + bufferedOverhead
	}
	if b.keys.Len() == 0 {
		b.sizeBytes = 0
	}
}

func (b *writeBuffer) reset() { *b = writeBuffer{} }

// scan calls visit for each key of the span, in the given direction.
func (b *writeBuffer) scan(span kvpb.Span, reverse bool, visit func(*bufferedKey) bool) {
	if b.empty() {
		return
	}
	if !reverse {
		b.keys.Ascend(&bufferedKey{key: span.Key}, func(k *bufferedKey) bool {
			return bytes.Compare(k.key, span.EndKey) < 0 && visit(k)
		})
		return
	}
	b.keys.Descend(&bufferedKey{key: span.EndKey}, func(k *bufferedKey) bool {
		if bytes.Equal(k.key, span.EndKey) {
			return true
		}
		return bytes.Compare(k.key, span.Key) >= 0 && visit(k)
	})
}

func (b *writeBuffer) touches(span kvpb.Span) bool {
	found := false
	b.scan(span, false, func(*bufferedKey) bool { found = true; return false })
	return found
}

// appendRequests appends the requests that write the buffer at commit, which are the newest write of each key.
func (b *writeBuffer) appendRequests(requests []kvpb.Request) []kvpb.Request {
	if b.empty() {
		return requests
	}
	requests = slices.Grow(requests, b.keys.Len()+1) // one extra slot for the EndTxn that the caller appends
	b.keys.Scan(func(k *bufferedKey) bool {
		requests = k.appendWrites(requests, k.versions[len(k.versions)-1:])
		return true
	})
	return requests
}

// nextFlushBatch returns the next batch of a flush: the requests for all buffered versions of consecutive keys,
// starting at the key from (nil for the first key). next is the key at which the following batch starts, or nil at the
// end. A batch stays within maxFlushWrites and maxFlushBatch unless a single key exceeds them.
func (b *writeBuffer) nextFlushBatch(from []byte) (requests []kvpb.Request, next []byte) {
	size := 0
	b.keys.Ascend(&bufferedKey{key: from}, func(k *bufferedKey) bool {
		more := 0
		for i := range k.versions {
			more += len(k.key) + len(k.versions[i].value)
		}
		if len(requests) > 0 && (len(requests)+len(k.versions) > maxFlushWrites || size+more > maxFlushBatch) {
			next = k.key
			return false
		}
		if requests == nil {
			requests = make([]kvpb.Request, 0, min(b.keys.Len(), maxFlushWrites))
		}
		requests = k.appendWrites(requests, k.versions)
		size += more
		return true
	})
	return requests, next
}

func (k *bufferedKey) appendWrites(requests []kvpb.Request, versions []bufferedValue) []kvpb.Request {
	for i, v := range versions {
		kind, lock := kvpb.Put, kvpb.LockNone
		if v.weak {
			lock = kvpb.LockNoKeyUpdate
		}
		switch {
		case i == 0 && k.unchecked && !faultinject.Broken(faultinject.DeferredChecksAreSent):
			kind = kvpb.ConditionalPut
		case v.value == nil:
			kind = kvpb.Delete
		}
		requests = append(requests, kvpb.Request{
			Kind: kind, Lock: lock, Key: k.key, Value: v.value, Sequence: v.sequence,
		})
	}
	requests[len(requests)-1].Trail = k.trail
	return requests
}

// updatesStoredRow reports whether the key's first buffered write is a non-key update, so that its range has a row.
func (k *bufferedKey) updatesStoredRow() bool { return k.versions[0].weak }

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
		if v.value != nil && !skipped {
			merged = append(merged, kvpb.KeyValue{Key: k.key, Value: v.value})
		}
		return int64(len(merged)) <= limit
	})
	if int64(len(merged)) > limit {
		return merged
	}
	return append(merged, rows[next:]...)
}
