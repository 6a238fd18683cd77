package kvpb

import "github.com/cairndb/cairn/kv/hlc"

// Buffer is reusable memory for the rows of consecutive scans. Only calls within a node use it.
type Buffer struct {
	Rows   []KeyValue
	Blocks [][]byte // backing memory for keys and values
}

// Copy makes a Scan conditional, like If-Modified-Since in HTTP. It describes a copy of the rows that the sender has or
// is about to make. The Scan is an ordinary read of its whole span in all other respects.
//
// The leaseholder sets Response.Timestamp to the read timestamp, which is the At of a copy of the returned rows. If the
// rows are certain to equal the sender's copy except at a few keys, it sets Response.Found and returns only those keys,
// with a nil value if they have none. It ignores the Copy and sets neither field if the transaction has written
// anything, or if the request does not have exactly the given Span because the router has divided it.
type Copy struct {
	Span Span
	// At is the timestamp at which the copy was read, or zero if there is no copy yet.
	At hlc.Timestamp
	// Confirmed is zero, or a later timestamp at which the rows were the same.
	Confirmed hlc.Timestamp
	// MaxChanges is the number of changed keys up to which the sender can use its copy.
	MaxChanges int
}

// IsNonLockingRead reports whether the batch has only non-locking reads, and its transaction, if any, has neither
// locked nor written a key. The result of such a batch depends only on its timestamps.
func (b *BatchRequest) IsNonLockingRead() bool {
	if b.Txn != nil && len(b.Txn.Key) > 0 {
		return false
	}
	for i := range b.Requests {
		if r := &b.Requests[i]; r.Kind < Get || r.Kind > ReverseScan || r.Lock != LockNone || r.IsHistoryScan() {
			return false
		}
	}
	return true
}

// IsHistoryScan reports whether r is a Scan of all versions since RefreshFrom. Only a leaseholder serves one.
func (r *Request) IsHistoryScan() bool { return r.Kind == Scan && !r.RefreshFrom.IsEmpty() }

// BoundingSpan returns the smallest span that contains the keys of all requests. There must be at least one request.
func BoundingSpan(requests []Request) Span {
	first, last, end := requests[0].Key, requests[0].Key, []byte(nil)
	for i := range requests {
		q := &requests[i]
		if string(q.Key) < string(first) {
			first = q.Key
		} else if string(last) < string(q.Key) {
			last = q.Key
		}
		if string(end) < string(q.EndKey) {
			end = q.EndKey
		}
	}
	if string(end) <= string(last) {
		end = append(last[:len(last):len(last)], 0)
	}
	return Span{Key: first, EndKey: end}
}

// CanYield reports whether the waiter of cycle[i] can end the deadlock by going to the back of its queue: its request
// has ModeYield, and the transaction that waits for it is queued for the same object.
func CanYield(cycle []WaitEdge, i int) bool {
	own, behind := cycle[i].Wait.Key, cycle[(i+len(cycle)-1)%len(cycle)].Wait.Key
	return cycle[i].Wait.Yields && len(own) > 0 && len(own) == len(behind) &&
		string(own[:len(own)-1]) == string(behind[:len(own)-1])
}
