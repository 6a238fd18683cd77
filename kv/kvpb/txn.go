package kvpb

import (
	"encoding/hex"

	"github.com/cairndb/cairn/txn/hlc"
)

// TxnID names a transaction; it is a random UUID.
type TxnID [16]byte

// IsZero reports whether id names no transaction.
func (id TxnID) IsZero() bool { return id == TxnID{} }

// String returns the hexadecimal form.
func (id TxnID) String() string { return hex.EncodeToString(id[:]) }

// Short returns the first 8 hexadecimal digits, for messages.
func (id TxnID) Short() string { return hex.EncodeToString(id[:4]) }

// TxnStatus is the state of a transaction record.
type TxnStatus uint8

// A transaction is Pending until it ends. Staging: committed if and only if
// all in-flight writes of the record succeeded.
const (
	Pending TxnStatus = iota
	Staging
	Committed
	Aborted
)

// Isolation is the level a transaction runs at.
type Isolation uint8

// The levels. A serializable transaction takes effect at one moment, at which
// it reads and writes. A Snapshot transaction reads at one moment and writes at a
// later one; ReadCommitted has a moment of reading for each statement. What keeps
// their writes from overwriting what they have not seen is locks.
const (
	Serializable Isolation = iota
	Snapshot
	ReadCommitted
)

// IsWeak reports whether transactions of the level may commit above the
// timestamp that they read at.
func (i Isolation) IsWeak() bool { return i != Serializable }

// TxnMeta is what an intent knows of its transaction.
type TxnMeta struct {
	ID             TxnID
	Key            []byte // anchor: where the record lives; nil before the first write or lock
	Epoch          int32
	Sequence       int32 // of the last write
	Priority       int32
	Isolation      Isolation
	WriteTimestamp hlc.Timestamp
	// MinTimestamp is below every timestamp the transaction ever had. It bounds
	// from below where its record can be, and tells its age (deadlocks abort
	// the youngest).
	MinTimestamp hlc.Timestamp
	Gateway      NodeID
	// Anchored is the coordinator's clock when Key was chosen: no range has heard
	// of the transaction before. Empty where it says nothing (MinTimestamp does).
	Anchored hlc.Timestamp
}

// Heard returns a time before which no range can have decided anything about
// the transaction.
func (t *TxnMeta) Heard() hlc.Timestamp { return t.Anchored.Max(t.MinTimestamp) }

// ObservedTimestamp is a node's clock as the transaction first saw it: values
// of that node's leases above it are not uncertain.
type ObservedTimestamp struct {
	Node      NodeID
	Timestamp hlc.Timestamp
}

// SequencedWrite is a write of a commit that awaits proof.
type SequencedWrite struct {
	Key      []byte
	Sequence int32
}

// SequenceRange is an inclusive range of sequence numbers whose writes a
// savepoint rolled back.
type SequenceRange struct{ Start, End int32 }

// Transaction is a transaction as its coordinator knows it, and in its
// record. ReadTimestamp <= WriteTimestamp; a serializable commit needs them
// equal.
type Transaction struct {
	TxnMeta
	Name          string
	Status        TxnStatus
	ReadTimestamp hlc.Timestamp
	// UncertaintyLimit: versions in (ReadTimestamp, UncertaintyLimit] may have
	// been committed before the transaction began.
	UncertaintyLimit   hlc.Timestamp
	ObservedTimestamps []ObservedTimestamp // sorted by Node
	LastHeartbeat      hlc.Timestamp
	LockSpans          []Span
	InFlightWrites     []SequencedWrite
	IgnoredSeqNums     []SequenceRange // sorted, disjoint
	// Companions hold locks for the same client: who waits for one of them waits
	// for this transaction too. For the search of deadlocks; not in its record.
	Companions []TxnMeta
}

// Clone returns a copy that shares no slice that either side appends to.
// The spans' bytes and the companions are shared: they are immutable.
func (t *Transaction) Clone() *Transaction {
	c := *t
	c.ObservedTimestamps = append([]ObservedTimestamp(nil), t.ObservedTimestamps...)
	c.LockSpans = append([]Span(nil), t.LockSpans...)
	c.InFlightWrites = append([]SequencedWrite(nil), t.InFlightWrites...)
	c.IgnoredSeqNums = append([]SequenceRange(nil), t.IgnoredSeqNums...)
	return &c
}

// ReplicaType says a replica's part in its Raft group.
type ReplicaType uint8

// Learner replicas receive the log and don't vote. While several replicas change
// at once the configuration is joint: elections and commits need a majority of
// the old voters and one of the new. Incoming replicas vote only among the new,
// Outgoing ones only among the old, and become learners when it ends.
const (
	Voter ReplicaType = iota
	Learner
	Incoming
	Outgoing
)

// VotesOld reports whether the replica votes in the configuration that is, or
// is being left.
func (t ReplicaType) VotesOld() bool { return t == Voter || t == Outgoing }

// VotesNew reports whether the replica votes in the configuration that is, or
// is being entered: such a replica may be given the lease.
func (t ReplicaType) VotesNew() bool { return t == Voter || t == Incoming }

// ReplicaDescriptor names a replica.
type ReplicaDescriptor struct {
	Node    NodeID
	Store   StoreID
	Replica ReplicaID
	Type    ReplicaType
}

// RangeDescriptor says which keys a range holds and who its replicas are.
// Generation rises with each change, so the higher of two descriptors that
// overlap is the newer.
type RangeDescriptor struct {
	Range         RangeID
	Start, End    []byte
	Replicas      []ReplicaDescriptor
	NextReplicaID ReplicaID
	Generation    int64
	// Sticky: Start is a bound that somebody asked for; the range is not merged
	// with the one before it.
	Sticky bool
}

// HasQuorum reports whether the replicas for which available is true are a majority of the voters. In a joint
// configuration they must be a majority of both the old and the new voters.
func (d *RangeDescriptor) HasQuorum(available func(ReplicaDescriptor) bool) bool {
	oldMargin, newMargin := 0, 0
	for _, r := range d.Replicas {
		vote := -1
		if available(r) {
			vote = 1
		}
		if r.Type.VotesOld() {
			oldMargin += vote
		}
		if r.Type.VotesNew() {
			newMargin += vote
		}
	}
	return oldMargin > 0 && newMargin > 0
}

// PackedDescriptor is a RangeDescriptor with room for what it usually points to, so that all of
// it lies together in memory. It must not be copied after Pack.
type PackedDescriptor struct {
	RangeDescriptor
	bounds   [40]byte
	replicas [3]ReplicaDescriptor
}

// Pack makes p a copy of d. What it has no room for it shares with d.
func (p *PackedDescriptor) Pack(d *RangeDescriptor) {
	p.RangeDescriptor = *d
	if start, end := len(d.Start), len(d.Start)+len(d.End); end <= len(p.bounds) {
		copy(p.bounds[copy(p.bounds[:], d.Start):], d.End)
		p.Start, p.End = p.bounds[:start:start], p.bounds[start:end:end]
	}
	if n := len(d.Replicas); n <= len(p.replicas) {
		p.Replicas = p.replicas[:copy(p.replicas[:], d.Replicas):n]
	}
}

// Contains reports whether key lies in the range.
func (d *RangeDescriptor) Contains(key []byte) bool {
	return string(key) >= string(d.Start) && string(key) < string(d.End)
}

// ContainsSpan reports whether all of s lies in the range.
func (d *RangeDescriptor) ContainsSpan(s Span) bool {
	if !d.Contains(s.Key) {
		return false
	}
	return len(s.EndKey) == 0 || string(s.EndKey) <= string(d.End)
}

// IsJoint reports whether the range is between two configurations.
func (d *RangeDescriptor) IsJoint() bool {
	for _, r := range d.Replicas {
		if r.Type == Incoming || r.Type == Outgoing {
			return true
		}
	}
	return false
}

// ReplicaOn returns the replica on a store.
func (d *RangeDescriptor) ReplicaOn(store StoreID) (ReplicaDescriptor, bool) {
	for _, r := range d.Replicas {
		if r.Store == store {
			return r, true
		}
	}
	return ReplicaDescriptor{}, false
}
