// Package kvpb is the vocabulary between the transaction layer, the router
// and the replicas: requests, responses, transactions, range descriptors and
// the errors that cross the layers, with their wire form. It is a leaf that
// everyone may import.
//
// Requests are plain structs passed by value in one slice, so that a call
// within a node allocates little and never serializes. Between nodes, and
// where they are persisted, they travel in the protobuf wire format (written
// with protowire): unknown fields are skipped, so that versions can meet.
package kvpb

import (
	"time"

	"github.com/cairndb/cairn/txn/hlc"
)

// Identifiers. All start at 1; zero means none.
type (
	NodeID    int32
	StoreID   int32
	RangeID   int64
	ReplicaID int32
)

// Span is the keys in [Key, EndKey), or just Key where EndKey is empty.
type Span struct{ Key, EndKey []byte }

// KeyValue is one live pair that a read returned.
type KeyValue struct {
	Key       []byte
	Value     []byte
	Timestamp hlc.Timestamp // of the version; the transaction's own writes have its write timestamp
}

// Buffer is memory for the rows of one scan after the other. It only serves calls
// within a node.
type Buffer struct {
	Rows   []KeyValue
	Blocks [][]byte // that keys and values are cut from
}

// Kind says what a Request does.
type Kind uint8

// The kinds. Reads and writes of the transactional key space first, then the
// protocol's own, then what operates on ranges. "→" names the Response's fields.
const (
	Invalid Kind = iota

	// Get reads Key → Value, Timestamp. With Lock set it also locks Key (even
	// where there is no value) until the transaction ends, and reads the newest
	// version: one above the read timestamp is a WriteTooOldError. With
	// LockKeyShare and ReturnKeys only the key's existence matters to the caller:
	// others' updates that leave keys alone are not waited for. With ReturnKeys and no lock, Int is the sequence
	// number of the transaction's last own write to Key, or 0 if it has no intent there.
	Get
	// Scan reads [Key, EndKey) in ascending order → Rows, Resume. ReverseScan
	// in descending order. With Lock set each returned key is locked. With a Program
	// another node may answer with what that makes of the rows → Block instead of Rows,
	// NumKeys and Int, the rows' number and bytes.
	Scan
	ReverseScan

	// Put writes Value to Key. Blind: it does not read. But with RefreshFrom set,
	// as for Delete, a version above it that is not the transaction's own is a
	// TransactionRetryError with RetryLockLost: the lock that the transaction held
	// on Key since then, in memory only, was lost.
	Put
	// ConditionalPut writes Value if Key's newest live value equals Expected,
	// byte for byte; nil Expected means that there must be none. Otherwise
	// ConditionFailedError with the actual value. A nil Value deletes.
	ConditionalPut
	// Delete removes Key → Found (whether there was a live value).
	Delete
	// DeleteRange removes all live keys of [Key, EndKey) → NumKeys, Resume, and
	// with ReturnKeys Rows (keys only). Where there are many, each range removes
	// some of its own, also without a bound in the header: what is in Resume is to
	// be asked for again, under a later Sequence.
	DeleteRange
	// Increment adds Delta to the 8-byte big-endian signed integer at Key (none
	// counts as 0) → Int, the new value. Not idempotent: never replayed blindly.
	Increment

	// EndTxn commits or rolls back Header.Txn: EndTxn field. In one batch with
	// all the transaction's writes, on one range, it commits in one phase:
	// neither record nor intents.
	EndTxn
	// HeartbeatTxn creates or refreshes the record of Header.Txn; Key is the
	// transaction's anchor → Txn (its status in the record).
	HeartbeatTxn
	// PushTxn makes room for a pusher against Push.Pushee; Key is the pushee's
	// anchor → Txn (the pushee afterwards) or TransactionPushError.
	PushTxn
	// QueryTxn reads the record of Push.Pushee → Txn, and WaitingTxns.
	QueryTxn
	// QueryIntent checks that Push.Pushee's write of exactly its Sequence is an
	// intent at Key, at or below its WriteTimestamp, and prevents it from ever
	// being there otherwise → Found.
	QueryIntent
	// RecoverTxn decides the fate of Push.Pushee, whose commit may or may not
	// have happened, as Push.Recover says; Key is its anchor → Txn, and Found
	// (whether the fate is known).
	RecoverTxn
	// ResolveIntent and ResolveIntentRange finish the intents of a transaction
	// that has ended or was pushed: Resolve field.
	ResolveIntent
	ResolveIntentRange
	// Refresh and RefreshRange check that nothing was written to the span
	// between RefreshFrom (exclusive) and the transaction's read timestamp
	// (inclusive) by others; otherwise a TransactionRetryError. Refresh with
	// ReturnKeys lets a key's value change as long as there is one.
	Refresh
	RefreshRange
	// GarbageCollect removes versions of [Key, EndKey) that no read at or above
	// RefreshFrom can see → NumKeys. The batch's timestamp is as of when its sender
	// knows what must be kept.
	GarbageCollect
	// AddSSTable writes the pairs of Value (AppendPair), whose keys ascend, as far as
	// they lie in [Key, EndKey), past memtables and by itself. It is for many pairs of
	// which nobody knows yet: nobody may have locks or intents on the keys. One that
	// has a live value is a ConditionFailedError, unless it was written at or after
	// RefreshFrom, by an earlier attempt. The batch has no transaction.
	AddSSTable

	// AdminSplit splits the range of Key at Admin.SplitKey. Idempotent.
	AdminSplit
	// AdminChangeReplicas moves the range of Key to Admin.Targets.
	AdminChangeReplicas
	// AdminTransferLease moves the lease of Key's range to Admin.Store.
	AdminTransferLease
	// LeaseInfo → Lease holder and descriptor in Ranges, at the leaseholder.
	LeaseInfo
	// RangeStats → Stats of Key's range.
	RangeStats
	// Checksum → Value, the checksum of the range's replicated state.
	Checksum
	// AdminMerge has the range of Key subsume the next one.
	AdminMerge
	// AdminSettleMerge asks whether the range of Key has subsumed range
	// Admin.Range → Found; where it has not, and is still range Admin.Left at
	// generation Admin.Generation, it is kept from doing so.
	AdminSettleMerge
	// AdminUnsplit takes back that Key was asked for as a range's first key, so
	// that the range may be merged with the one before it.
	AdminUnsplit

	// VerifyProtection asks all ranges of [Key, EndKey) to keep what is visible at
	// RefreshFrom, as a record says that was written at the batch's timestamp (see
	// kv/retention): a *BatchTimestampBeforeGCError where it is gone. From then on
	// they take no garbage collection whose sender has not seen the record.
	VerifyProtection

	// Backfill writes pairs as AddTable does, but as versions at RefreshFrom and only
	// to keys that have no version there or later. It is for an index that others keep
	// up since then, and that nobody reads yet: what they have written or deleted
	// stands. The batch's timestamp is since when the pairs are known: from then on
	// deletions must not have been collected.
	Backfill

	// Sample picks parts of what Key's range has of the keys from Key to Value: one of
	// every Delta bytes on the disk, some maybe twice → Rows, whose keys are where the parts begin, and whose
	// values are their sizes on disk (8 bytes, big endian) and where they end; Int, the size
	// of all. With a Delta of 0 → Int only. Where parts would be most of it → Found, and no
	// Rows: all is to be read. Sizes are rough.
	Sample

	// AllocateSequence takes up to Draw.Count values of the counter at Key, an integer as
	// Increment has it → Int, the last one taken, and NumKeys, how many. What is
	// stored lies ahead of what was taken, and where that ends only the leaseholder
	// remembers: so most draws write nothing, and after a crash, or under another
	// leaseholder, the values up to the stored one are skipped. Whatever else is
	// written to Key holds. With a Count of 0 → Int, the value taken last, and
	// NumKeys, how many are stored ahead. The batch has no transaction.
	AllocateSequence

	// Purge removes all versions of the first keys from Key to Value, which nobody has had a use
	// for since RefreshFrom (empty: ever) → Value, the key to go on with. That is Key where these keys have
	// intents, or where that moment must still be readable → Int, for about how many
	// nanoseconds.
	Purge
)

// LockStrength is how strongly a locking read locks, and a Put: its intent and
// its place among the locks are LockUpdate's unless Request.Lock says
// LockNoKeyUpdate, which promises that the row's key stays.
type LockStrength uint8

// The strengths of PostgreSQL's row locks, in rising order.
const (
	LockNone LockStrength = iota
	LockKeyShare
	LockShare
	LockNoKeyUpdate
	LockUpdate
)

// WaitPolicy says what a request does about a conflicting lock.
type WaitPolicy uint8

// WaitBlock queues; WaitError fails with LockNotAvailableError at once;
// WaitSkip leaves locked keys out of a locking read's result.
const (
	WaitBlock WaitPolicy = iota
	WaitError
	WaitSkip
)

// Request is one operation of a batch. Key is always set; EndKey for kinds
// that work on spans. What else a kind reads is said beside the kind.
type Request struct {
	Kind       Kind
	Lock       LockStrength
	ReturnKeys bool
	Sequence   int32 // of a transaction's write, or the sequence a read sees up to (own writes)
	Key        []byte
	EndKey     []byte
	Value      []byte
	Expected   []byte
	Delta      int64

	// Fragment, where a Scan or ReverseScan has one, is what its sender does with the rows
	// (sql/exec has the form). Whoever doesn't know it returns them: no sender may rely on a
	// Block. Rows of several ranges don't come together then, but one after the other
	// through Resume; the batch needs a bound for that.
	Fragment []byte

	// Buffer, where a Scan or ReverseScan has one, is what Rows may be made in: it is
	// not to be used until the response is there, and the rows are lost with its next
	// use.
	Buffer *Buffer

	RefreshFrom hlc.Timestamp
	EndTxn      *EndTxnArgs
	Push        *PushArgs
	Resolve     *ResolveArgs
	Admin       *AdminArgs
	Allocate    *AllocateArgs
}

// AllocateArgs completes a Draw request: values are Step apart, and none lies past Limit.
type AllocateArgs struct {
	Count, Step, Limit int64
	// Cycle begins again with First where none is left.
	Cycle bool
	First int64
}

// EndTxnArgs completes an EndTxn request.
type EndTxnArgs struct {
	Commit bool
	// LockSpans are all keys that may carry the transaction's intents, condensed.
	LockSpans []Span
	// InFlightWrites are writes that are sent at the same time and not yet
	// proven; with them the record becomes STAGING instead of COMMITTED.
	InFlightWrites []SequencedWrite
	// Parallel lets the router send the batch's writes on other ranges beside
	// EndTxn, as in-flight writes, instead of before it. Ranges ignore it.
	Parallel bool
	// Deadline, if set, is the last timestamp at which the commit may happen
	// (a descriptor lease's end): later it is a TransactionRetryError.
	Deadline hlc.Timestamp
	// HoldUntil, for the levels below Serializable, is up to when what the
	// transaction's locking reads have found is known to hold: a later commit is a
	// TransactionRetryError with RetrySerializable. Empty: there is nothing to hold.
	HoldUntil hlc.Timestamp
}

// PushType says what a pusher wants of the pushee.
type PushType uint8

// PushTimestamp moves the pushee's write timestamp above PushTo; PushAbort
// ends it; PushTouch only cleans up after an expired or ended one.
const (
	PushTimestamp PushType = iota
	PushAbort
	PushTouch
)

// Recovery says what RecoverTxn does.
type Recovery uint8

// RecoverSettle is for the coordinator that has not heard how its commit went:
// where the transaction has not committed, it is aborted. RecoverCommit and
// RecoverAbort end a STAGING record of Pushee's epoch and write timestamp, all
// of whose in-flight writes were found, or one of which was not and now never
// will be; a record that is no longer so is left as it is.
const (
	RecoverSettle Recovery = iota
	RecoverCommit
	RecoverAbort
)

// PushArgs completes PushTxn, QueryTxn, QueryIntent and RecoverTxn.
type PushArgs struct {
	Pusher TxnMeta // zero ID: a non-transactional pusher
	Pushee TxnMeta
	// Wait is what the pusher waits for, as far as that is known: for people.
	Wait   LockWait
	PushTo hlc.Timestamp
	Type   PushType
	// Force wins whatever the priorities are: deadlock breaking. In a QueryTxn it
	// makes Pusher, which waits for Pushee there, look for a deadlock at once.
	Force bool
	// Uncertain: PushTo lies within the pusher's uncertainty interval. Then a pushee
	// that stages its commit is not one that commits above: it may have, before the
	// pusher began.
	Uncertain bool
	// Recover is RecoverTxn's.
	Recover Recovery
}

// LockWait is the lock that a transaction waits for: Key with Strength, LockNone
// for one that only reads.
type LockWait struct {
	Key      []byte
	Strength LockStrength
	// Companions are those of the transaction that waits.
	Companions []TxnMeta
	// Yields is Header.Yields of the request.
	Yields bool
}

// WaitEdge is a transaction that waits for a lock which another one holds, or
// will have before it.
type WaitEdge struct {
	Waiter, Holder TxnMeta
	Wait           LockWait
}

// CanYield reports whether the waiter of cycle[i] can end the deadlock by going to the back of its queue: its request
// has Header.Yields, and the transaction that waits for it is queued for the same object.
func CanYield(cycle []WaitEdge, i int) bool {
	own, behind := cycle[i].Wait.Key, cycle[(i+len(cycle)-1)%len(cycle)].Wait.Key
	return cycle[i].Wait.Yields && len(own) > 0 && len(own) == len(behind) &&
		string(own[:len(own)-1]) == string(behind[:len(own)-1])
}

// ResolveArgs completes ResolveIntent and ResolveIntentRange.
type ResolveArgs struct {
	Txn            TxnMeta
	Status         TxnStatus
	IgnoredSeqNums []SequenceRange
	// Released, with Pending, are the sequence numbers of locking reads whose
	// locks the transaction gives up; zero: none.
	Released SequenceRange
	// Poison makes the aborted transaction's later requests on the range fail
	// instead of not seeing its own writes.
	Poison bool
	// PendingAt, with Pending, is a node's clock at a time after which the
	// transaction was found to be pending still; zero: not known. Whoever had seen
	// that clock before began before the commit.
	PendingAt ObservedTimestamp
}

// AdminArgs completes the Admin kinds.
type AdminArgs struct {
	SplitKey []byte
	Targets  []ReplicaTarget
	Store    StoreID
	// Range, Left and Generation are of AdminSettleMerge.
	Range      RangeID
	Left       RangeID
	Generation int64
}

// ReplicaTarget names where a replica shall live.
type ReplicaTarget struct {
	Node  NodeID
	Store StoreID
}

// Header applies to all requests of a batch.
type Header struct {
	// Txn is the transaction, nil for non-transactional requests. The sender
	// must not change it until the response is there; replicas copy on write.
	Txn *Transaction
	// Timestamp of a non-transactional batch; the zero value means the
	// leaseholder's clock.
	Timestamp hlc.Timestamp
	// Range and Generation are filled in by the router: the range that the
	// batch is for and the generation of the descriptor it was routed by.
	Range      RangeID
	Generation int64

	Wait        WaitPolicy
	LockTimeout time.Duration // 0: none
	// MaxKeys and TargetBytes bound what the batch's scans return together; 0:
	// no bound. A scan that stops early says where in Resume. Requests behind
	// an exhausted bound return Resume = their whole span.
	MaxKeys     int64
	TargetBytes int64
	// GetBytes bounds the values that each range returns for a batch that consists of Gets only; 0: no bound. A Get
	// behind the bound is not evaluated, and its Resume is its key. Older nodes ignore the bound.
	GetBytes int64
	// CanForwardReadTimestamp: the transaction has read nothing so far, so that
	// a retryable conflict may be answered by moving its read timestamp on the
	// server.
	CanForwardReadTimestamp bool
	Gateway                 NodeID
	// AnyReplica lets a replica without the lease answer, if it can. Filled in by the
	// router, for batches that IsNonLockingRead.
	AnyReplica bool
	// Coarse: the batch has only reads without locks, and may count as a read of all from its first
	// key to its last (Cover): that is noted in less time than its many keys.
	Coarse bool
	// VisibleOnly restricts the locking reads of a batch without writes to the keys that have a value at the read
	// timestamp. Other keys are neither locked nor waited for, and their newer versions are no conflict. A node that
	// does not know the field locks more than necessary, which is safe.
	VisibleOnly bool
	// IgnoreUpdates, with VisibleOnly, says that a row's key cannot have changed unless the row was deleted. A newer
	// version is then no conflict for a read with LockKeyShare, which returns the version of its snapshot.
	IgnoreUpdates bool
	// Yields marks a request for a lock on an object, such as a table, whose names differ only in their last byte. The
	// requester can give up its place and ask again, so it is the first choice to break a deadlock. See CanYield.
	Yields bool
}

// BatchRequest is what a Sender sends. Requests are carried out in order, as
// one atomic unit where they lie on one range. A batch that spans ranges is
// cut by the router.
type BatchRequest struct {
	Header
	Requests []Request
}

// IsNonLockingRead reports whether the batch reads and does nothing else, for nobody who has
// locked or written anything: so its answer depends on nothing but its timestamps.
func (b *BatchRequest) IsNonLockingRead() bool {
	if b.Txn != nil && len(b.Txn.Key) > 0 {
		return false
	}
	for i := range b.Requests {
		if r := &b.Requests[i]; r.Kind < Get || r.Kind > ReverseScan || r.Lock != LockNone {
			return false
		}
	}
	return true
}

// Response answers the Request of the same index.
type Response struct {
	Value     []byte // nil: no live value
	Timestamp hlc.Timestamp
	Rows      []KeyValue
	Resume    *Span // what was not scanned, nil when all was
	Found     bool
	Int       int64
	NumKeys   int64
	Txn       *Transaction
	Waiting   []TxnMeta // QueryTxn: those that wait for the queried transaction
	// Waits has what each of Waiting waits for; shorter where that is not known.
	Waits          []LockWait
	Stats          *RangeStatistics
	FragmentResult []byte // what a Program has made of the rows
}

// BatchResponse answers a BatchRequest.
type BatchResponse struct {
	// Txn is the transaction as it stands after the batch (pushed timestamps,
	// observed timestamps, status); nil when the batch had none.
	Txn *Transaction
	// Timestamp is when a non-transactional batch took effect.
	Timestamp hlc.Timestamp
	// Now is the serving node's clock, for the caller's to be moved past.
	Now hlc.Timestamp
	// Ranges tells the router of newer descriptors and leaseholders.
	Ranges    []RangeInfo
	Responses []Response
	// LockWaitTime is how long the batch has waited at its range for others' locks.
	LockWaitTime time.Duration
}

// RangeInfo is news about a range for range caches.
type RangeInfo struct {
	Descriptor  RangeDescriptor
	Leaseholder ReplicaDescriptor // zero: unknown
}

// RangeStatistics are a range's sizes, from its replicated state.
type RangeStatistics struct {
	LiveBytes, LiveCount   int64 // newest, not deleted
	KeyBytes, ValueBytes   int64 // all versions
	KeyCount, VersionCount int64
	LockCount              int64
	Reads, Writes          float64 // requests a second, smoothed; not replicated
}

// BoundingSpan returns the smallest span that has the keys of all requests, of which there is one at least.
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
