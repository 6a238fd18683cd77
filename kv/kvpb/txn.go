package kvpb

import (
	"encoding/hex"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
)

// TxnID identifies a transaction. It is a random UUID.
type TxnID [16]byte

// IsZero reports whether id is the zero value, which identifies no transaction.
func (id TxnID) IsZero() bool { return id == TxnID{} }

// String returns the hexadecimal form.
func (id TxnID) String() string { return hex.EncodeToString(id[:]) }

// Short returns the first 8 hexadecimal digits, for use in messages.
func (id TxnID) Short() string { return hex.EncodeToString(id[:4]) }

// IsWeak reports whether transactions at this level may commit above their read timestamp.
func (i Isolation) IsWeak() bool { return i != Serializable }

// Heard returns the earliest time at which any range can have heard of the transaction. No range can have pushed,
// committed or aborted it before then, so a leaseholder whose memory reaches back to that time knows all such
// decisions.
func (t *TxnMeta) Heard() hlc.Timestamp { return t.Anchored.Max(t.MinTimestamp) }

// Clone returns a copy whose slices can be modified independently. The keys and the companions are shared, because they
// are immutable.
func (t *Transaction) Clone() *Transaction {
	c := *t
	c.ObservedTimestamps = append([]ObservedTimestamp(nil), t.ObservedTimestamps...)
	c.LockSpans = append([]Span(nil), t.LockSpans...)
	c.InFlightWrites = append([]SequencedWrite(nil), t.InFlightWrites...)
	c.IgnoredSeqNums = append([]SequenceRange(nil), t.IgnoredSeqNums...)
	return &c
}

// Resolution returns the arguments that bring the transaction's intents and locks in line with its state.
func (t *Transaction) Resolution() *ResolveArgs {
	return &ResolveArgs{
		Txn: t.TxnMeta, Status: t.Status, IgnoredSeqNums: t.IgnoredSeqNums,
		Persisted: t.PersistsLocks && t.Status != Pending, Implicit: t.Implicit,
	}
}

// Ended is the inverse of Transaction.Resolution.
func (r *ResolveArgs) Ended() *Transaction {
	return &Transaction{TxnMeta: r.Txn, Status: r.Status, IgnoredSeqNums: r.IgnoredSeqNums, Implicit: r.Implicit}
}

// GuaranteeDuration is how far ahead of its clock a leaseholder may set Guarantee.Until. A transaction that commits
// later needs one more round trip. It must be well below the duration of a lease.
const GuaranteeDuration = time.Second

// MinExpiry is how long after its start or its last heartbeat a transaction cannot be taken for abandoned, unless its
// gateway is down. See Transaction.HoldsSessionLocks.
const MinExpiry = 2500 * time.Millisecond

// RefreshRequests returns the requests that check that nothing in the spans has changed after a timestamp.
func RefreshRequests(spans []Span, from hlc.Timestamp) []Request {
	requests := make([]Request, len(spans))
	for i, s := range spans {
		requests[i] = Request{Kind: Refresh, Key: s.Key, EndKey: s.EndKey, RefreshFrom: from}
		if len(s.EndKey) > 0 {
			requests[i].Kind = RefreshRange
		}
	}
	return requests
}
