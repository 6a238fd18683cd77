package txn

// This file asserts the rules of the package comment. It is used only if assertions are enabled.

import (
	"slices"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
)

// assertTimestampsLocked checks that the write timestamp is at or above the read timestamp.
func (t *Txn) assertTimestampsLocked() {
	if c := t.txn; c.WriteTimestamp.Less(c.ReadTimestamp) {
		invariants.Violated("transaction %s writes at %s, below its read timestamp %s", c.ID.Short(), c.WriteTimestamp,
			c.ReadTimestamp)
	}
}

// assertExclusiveLocked checks that no read is in flight during an operation that requires exclusive use.
func (t *Txn) assertExclusiveLocked(operation string) {
	if t.inFlight != 0 {
		invariants.Violated("transaction %s %s with %d batches in flight", t.txn.ID.Short(), operation, t.inFlight)
	}
}

// assertCommitLocked checks that a transaction's reads are valid at the timestamp at which it has committed.
func (t *Txn) assertCommitLocked(ended *kvpb.Transaction) {
	id, read, commit := t.txn.ID.Short(), t.txn.ReadTimestamp, ended.WriteTimestamp
	switch {
	case commit.Less(t.txn.WriteTimestamp):
		invariants.Violated("transaction %s has committed at %s, below its writes at %s", id, commit,
			t.txn.WriteTimestamp)
	case t.options.Isolation.IsWeak():
		if until := t.watched.until; !until.IsEmpty() && until.Less(commit) {
			invariants.Violated("transaction %s has committed at %s, but its validated reads hold only until %s", id,
				commit, until)
		}
	case commit != read && !t.hasNoReadsLocked():
		invariants.Violated("serializable transaction %s has read at %s and committed at %s", id, read, commit)
	}
}

// assertOptions checks that the options of a batch fit its requests, as the comments of its fields demand.
func (b *Batch) assertOptions(kinds requestKinds) {
	isForReads := b.Mode != kvpb.ModePlain || b.TryLock || b.Blind
	switch {
	case isForReads && kinds.writes():
		invariants.Violated("a batch with the options of reads writes %x", b.Requests[0].Key)
	case b.Mode == kvpb.ModeCoarse:
		invariants.Violated("a batch has kvpb.ModeCoarse, which only the coordinator may choose")
	case !slices.IsSorted(b.DeferredChecks):
		invariants.Violated("the deferred checks %v are not in ascending order", b.DeferredChecks)
	}
	for _, i := range b.DeferredChecks {
		if q := &b.Requests[i]; q.Kind == kvpb.Increment || q.Expected != nil {
			invariants.Violated("the check of %x is deferred, but the request is no insertion", q.Key)
		}
	}
}
