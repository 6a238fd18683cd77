package txn

import (
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// state says what the coordinator is doing with a transaction. Whether it has failed is independent of that.
type state uint8

const (
	stateOpen state = iota
	// stateCommitting lasts while Commit or Prepare is running. If that certainly fails, the transaction is open again.
	stateCommitting
	// stateEnded follows a rollback or a commit, even one whose outcome is unknown.
	stateEnded
	// statePrepared means that Prepare has handed the transaction over to its record.
	statePrepared
)

// over reports whether the coordinator has finished with the transaction.
func (s state) over() bool { return s == stateEnded || s == statePrepared }

// stopCommitting leaves stateCommitting, unless the transaction has been rolled back meanwhile.
func (s *state) stopCommitting() {
	if *s == stateCommitting {
		*s = stateOpen
	}
}

// epoch is the part of a Txn that every Restart discards. It is guarded by Txn.mu.
type epoch struct {
	state  state
	status kvpb.TxnStatus
	failed error // if set, only Restart and Rollback are allowed
	// victim is set if failed is a deadlock error from which RollbackTo can recover. The transaction has given up its
	// lock wait but keeps its locks, because it has a savepoint (see MarkLocks).
	victim bool

	sequence     int32 // of the last write
	readSequence int32 // the last write that reads see, once stepping is set
	savepoint    int32 // the sequence number of the last savepoint or ViewOfAllWrites
	horizon      int32 // the sequence number of the last ReleaseViews
	// snapshot is shared by the views of the current ReadCommitted statement; nil if none has been taken.
	snapshot *snapshot
	pinned   bool // see PinSnapshot

	buffer writeBuffer
	// reads holds the spans that a refresh must check. They were read at txn.ReadTimestamp.
	reads spanSet
	// candidates are further such reads, of the SKIP LOCKED queries that are running.
	candidates []*Candidates
	// existenceReads are keys in reads of which only the existence matters, as for a foreign key. See Prepare.
	existenceReads [][]byte

	// reused has, by table, the sequence number before the first reused key. See reused_keys.go.
	reused map[uint32]int32

	backdating

	watched watched // the reads that writes validate; see isolation.go and deferred_reads.go
	// sent is set once a request has been sent since the start or the last restart.
	sent bool
	// begun counts the calls of BeginStatement.
	begun int
	// certain is set once the client's current ReadCommitted statement has passed the clock barrier. The snapshots of
	// its later steps then need no uncertainty interval either.
	certain bool
	// certainIn is the same for only some keys. See RemoveUncertaintyIn.
	certainIn certainSpans

	lockLog       lockLog
	lastIntentSeq int32 // the sequence number of the last intent
}

// reset zeroes every field, except for what the nested parts choose to keep.
func (e *epoch) reset() {
	e.buffer.reset()
	e.reads.reset()
	e.dropCandidatesLocked()
	*e = epoch{status: kvpb.Pending, buffer: e.buffer, reads: e.reads, lockLog: lockLog{marks: e.lockLog.marks}}
}

// acquired is the part of a Txn that describes its locks. It survives a Restart unless the transaction was aborted. It
// is guarded by Txn.mu.
type acquired struct {
	// locks holds the spans in which the transaction may have locks. hasIntents is set if they may include intents.
	locks      spanSet
	hasIntents bool
	guarantees guarantees
	// names has the strongest lock that LockNames has requested on each name.
	names map[string]kvpb.LockStrength
	// confirmed is the time of the last heartbeat that found the transaction pending.
	confirmed hlc.Timestamp
}

func (a *acquired) reset() {
	a.locks.reset()
	*a = acquired{locks: a.locks}
}
