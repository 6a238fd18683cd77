// Package commit decides how a transaction commits. It sends nothing and keeps no lock: package txn describes its
// situation, performs the step that it is given, and reports the outcome.
//
// Begin chooses how a commit starts. A transaction without writes ends on the gateway. One with writes continues with a
// Machine, which first tries to commit in a single round, and otherwise writes intents and then ends the transaction:
//
//	Validate ─→ SendTogether ──────────────────────────────────────────→ Release or Finalize
//	                 └─ pushed or late ─→ WriteIntents ─→ Validate ─→ SendEnd ─→ Release
//	                                                         ↑           │ pushed or late
//	                                                         └─ ResistPushes or ExtendDeadline
//
// Any step can lead to Fail or Recover instead. The single round is a one-phase commit if one range has all the keys,
// and a parallel commit otherwise. The router makes that distinction, because only it knows the ranges.
//
// Every commit ends: a Machine tries the single round at most once, resists pushes at most once, and extends its
// deadline a bounded number of times. It never sends an EndTxn without a Validate directly before.
package commit

// Batch describes the requests that the caller has passed with the commit.
type Batch uint8

// The kinds of batches.
const (
	NoRequests Batch = iota
	// PlainReads has only non-locking reads.
	PlainReads
	// PointWrites has only writes of different keys, none of which is known to fail.
	PointWrites
	// OtherRequests is any other batch.
	OtherRequests
)

// Situation describes a transaction that is about to commit.
type Situation struct {
	Batch Batch
	// Untouched is set if the transaction has read, written and locked nothing, and has no deadline.
	Untouched bool
	// HasWrites is set if it has buffered writes or intents.
	HasWrites bool
	// Flushing is set while earlier writes are on their way to the ranges.
	Flushing bool
	// Bytes is the size of the keys and values in the write buffer and in the batch.
	Bytes int
	// ReliesOnLocks is set if its outcome depends on locks of its own or of its session, which may have been lost.
	ReliesOnLocks bool
	// PastDeadline is set if it has read after its deadline.
	PastDeadline bool
}

// MaxBytes limits the writes that are sent together with the EndTxn.
const MaxBytes = 8 << 20

// Start is the first action of a commit.
type Start uint8

const (
	// ReadOnce sends the batch and ends the transaction without remembering what it has read.
	ReadOnce Start = iota
	// SendBatch executes the batch as any other. Begin must then be called again without it.
	SendBatch
	// Flush turns the write buffer into intents and waits for all flushes. Begin must then be called again.
	Flush
	// EndReads ends the transaction at its read timestamp. It needs neither a record nor an EndTxn.
	EndReads
	// ConfirmReads is EndReads after a check that the transaction's deadline and locks have lasted until then.
	ConfirmReads
	// CommitWrites continues with the Machine of ForWrites.
	CommitWrites
)

// Begin returns the first action of a commit.
func Begin(s Situation) Start {
	isLarge := s.Flushing || s.Bytes > MaxBytes
	switch {
	case s.Batch == PlainReads && s.Untouched:
		return ReadOnce
	case s.Batch == PlainReads, s.Batch == OtherRequests, s.Batch == PointWrites && isLarge:
		return SendBatch
	case isLarge:
		return Flush
	case s.Batch == PointWrites, s.HasWrites:
		return CommitWrites
	case s.ReliesOnLocks, s.PastDeadline:
		return ConfirmReads
	default:
		return EndReads
	}
}
