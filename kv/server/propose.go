package server

import (
	"context"
	"errors"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/raftstore/closedts"
)

// This file replicates a batch with writes, and updates the replica's in-memory state once the outcome is known.

// propose evaluates a batch with writes and proposes its effects. It returns nil if there are none.
func (x *execution) propose(ctx context.Context) (*raftstore.Proposal, error) {
	if x.info.txnWrites {
		defer x.replica.raft.EndWrite(x.beginWrite())
	}
	if err := x.raiseAboveReads(); err != nil {
		return nil, err
	}
	var command raftstore.Command
	err := x.evaluateWrites(&command)
	if err != nil {
		if _, failed := errors.AsType[*kvpb.ConditionFailedError](err); failed {
			x.noteFailedCondition(err)
		}
		return nil, err
	}
	if len(command.Batch) == 0 && len(command.SSTable) == 0 {
		return nil, nil
	}
	if err := x.underLease(&command); err != nil {
		return nil, err
	}
	x.replica.changes.add(x)
	x.replica.lastWrites.note(x)
	proposal, err := x.replica.raft.Propose(ctx, &command)
	if err != nil {
		x.replica.changes.discard()
	}
	return proposal, err
}

// beginWrite forwards the write timestamp above the closed timestamp, and holds the closed timestamp below it until
// EndWrite.
func (x *execution) beginWrite() closedts.Write {
	from, write := x.replica.raft.BeginWrite(x.writeAt)
	if x.writeAt.Less(from) {
		// Move to the current time rather than just above the closed timestamp. Otherwise the transaction would have to
		// refresh its reads again after its next write.
		x.writeAt = x.server.Clock.Now()
	}
	return write
}

// underLease binds a command to the lease. It fails if the write timestamp has been pushed beyond the lease's end.
func (x *execution) underLease(c *raftstore.Command) error {
	if err := x.server.Clock.Update(x.writeAt); err != nil { // Every served timestamp must be below the clock.
		return err
	}
	c.LeaseSequence = x.lease.Sequence
	if invariants.Enabled {
		if closed := x.replica.raft.Closed(); x.checkLease() == nil {
			x.assertWrite(closed)
		}
	}
	return x.checkLease()
}

// write evaluates a batch with writes and replicates it.
func (x *execution) write(ctx context.Context) error {
	proposal, err := x.propose(ctx)
	if err != nil {
		return x.closeWriter(err)
	}
	if proposal == nil {
		x.applied()
		return x.closeWriter(nil)
	}
	if err := x.closeWriter(nil); err != nil {
		x.detach(proposal)
		return &kvpb.AmbiguousResultError{Cause: err.Error()}
	}
	if faultinject.Broken(faultinject.LatchesUntilApplied) {
		x.finish()
	}
	return x.await(ctx, proposal)
}

// await waits until the batch's command has been applied, and then updates the in-memory state.
func (x *execution) await(ctx context.Context, proposal *raftstore.Proposal) error {
	err := proposal.Wait(ctx)
	if err != nil && ctx.Err() != nil {
		if !proposal.Decided() {
			// Keep the latches, because no request may be evaluated while the command might still apply.
			x.detach(proposal)
			return err
		}
		err = proposal.Wait(context.Background()) // This returns immediately.
	}
	if err != nil {
		x.failed(err)
		return err
	}
	x.applied()
	return nil
}

// failed handles a proposal that was rejected or is ambiguous.
func (x *execution) failed(err error) {
	x.replica.changes.discard()
	if _, rejected := errors.AsType[*raftstore.RejectedError](err); rejected {
		return
	}
	x.replica.intents.forget()
	x.replica.dead.Store(nil)
	for _, ended := range x.effects.ended {
		// The transaction may have ended without a record, and the lease may continue. A later request must not
		// conclude that it never ended here.
		x.replica.ended(&ended.TxnMeta, endedAmbiguous)
	}
}

// detach hands the guard and the batch's effects to a goroutine that waits for the proposal's outcome.
func (x *execution) detach(proposal *raftstore.Proposal) {
	s := x.server
	rest := &execution{server: x.server, replica: x.replica, txn: x.txn, id: x.id,
		batch: &kvpb.BatchRequest{Header: x.batch.Header}, readAt: x.readAt, writeAt: x.writeAt,
		lease: x.lease, guard: x.guard, effects: x.effects}
	rest.writer.IntentsWritten, rest.writer.IntentsRemoved, rest.writer.Strong = x.writer.IntentsWritten,
		x.writer.IntentsRemoved, x.writer.Strong
	x.guard, x.effects, x.writer.IntentsWritten, x.writer.IntentsRemoved, x.writer.Strong = nil, effects{},
		nil, nil, nil
	s.work.Add(1)
	rest.replica.retain()
	go func() {
		defer s.work.Done()
		defer rest.replica.release()
		defer rest.finish()
		if err := proposal.Wait(context.Background()); err == nil {
			rest.applied()
		} else {
			rest.failed(err)
		}
	}()
}

// applied updates the intent set, the lock table and the transaction outcomes after a batch has been applied. The
// batch's latches are still held.
func (x *execution) applied() {
	if invariants.Enabled {
		x.assertApplied()
	}
	r := x.replica
	r.intents.applied(x.lease.Sequence, x.id, x.writer.IntentsWritten, x.writer.IntentsRemoved)
	if dead := r.dead.Load(); dead != nil && len(x.effects.written) > 0 {
		dead.Written(x.effects.written) // A scan that counts this write must find its intents in the set above.
	}
	if len(x.writer.IntentsWritten) > 0 {
		meta := x.txn.TxnMeta
		meta.WriteTimestamp = x.writeAt
		for i, key := range x.writer.IntentsWritten {
			strength := kvpb.LockNoKeyUpdate
			if x.writer.Strong[i] {
				strength = kvpb.LockUpdate
			}
			r.locks.LockAcquired(&meta, key, strength, x.batch.LockMark, true)
		}
	}
	x.takeLocks()
	e := &x.effects
	e.split.apply()
	if len(e.persisted) > 0 {
		r.noteStored(e.persisted)
		r.locks.LocksPersisted(e.persisted)
	}
	for _, change := range e.aborted {
		r.setAborted(change.id, change.set)
	}
	for _, ended := range e.ended {
		how := endedAborted
		if ended.Status == kvpb.Committed {
			how = endedCommitted
		}
		r.ended(&ended.TxnMeta, how)
		r.locks.TransactionUpdated(ended)
	}
	if e.pushed != nil {
		r.locks.TransactionUpdated(e.pushed)
	}
	for _, resolved := range e.resolved {
		r.locks.LocksResolved(resolved.args, resolved.span)
	}
	r.changes.wake()
	x.server.noticeSize(r)
}
