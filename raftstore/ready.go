package raftstore

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// This file handles a replica's Raft Readys, and decides which goroutine does that.

// raftHandoff decides which goroutine processes a replica. A goroutine that is waiting for a proposal is preferred to
// a scheduler worker, because that saves a wakeup.
type raftHandoff struct {
	// signal tells one of the waiters to process the replica. It is created under Replica.mu for the first proposal.
	signal chan struct{}
	// waiters counts the goroutines in Proposal.Wait.
	waiters atomic.Int32
	// contended is set if a goroutine found raftMu locked and left its work to the holder. See unlockRaft.
	contended atomic.Bool
	// queued is set while the replica is in the scheduler's queue.
	queued atomic.Bool
	// busy is the result of ProcessingTime.
	busy atomic.Int64
}

// ProcessingTime returns the total time for which the replica has handled Raft's work and applied entries. Only one
// goroutine does that at a time, so it limits the range's writes on a machine with many processors.
func (r *Replica) ProcessingTime() time.Duration { return time.Duration(r.handoff.busy.Load()) }

// receive queues a message from another replica. It drops the message if the inbox is full.
func (r *Replica) receive(m Message) {
	r.mu.Lock()
	full := len(r.mu.inbox) > 4096
	if !full {
		r.mu.inbox = append(r.mu.inbox, m)
	}
	r.mu.Unlock()
	if !full {
		r.scheduleProcessing()
	}
}

// persisted is called by the log writer when entries have become durable. It delivers the responses that were waiting
// for that.
func (r *Replica) persisted(entries []*raftpb.Entry, answers []*raftpb.Message) {
	var out []Message
	r.mu.Lock()
	r.mu.log.appended(entries)
	if r.mu.log.bytes > r.logLimit(watchBytes) {
		r.unquiesceLocked()
	}
	for _, answer := range answers {
		if answer.GetTo() == uint64(r.replicaID) {
			r.step(answer)
		} else {
			out = r.appendOutgoingLocked(out, answer)
		}
	}
	ready := r.mu.node.HasReady()
	r.mu.Unlock()
	r.send(out)
	if ready {
		r.scheduleProcessing()
	}
}

// process handles all of the replica's pending Raft work.
func (r *Replica) process() {
	r.raftMu.Lock()
	defer r.unlockRaft()
	for r.processOnce() {
	}
}

// unlockRaft releases raftMu and schedules the replica if another goroutine found it locked in the meantime.
func (r *Replica) unlockRaft() {
	r.raftMu.Unlock()
	if r.handoff.contended.Load() {
		r.store.sched.enqueue(r)
	}
}

// maxInlineRounds limits how many Readys a client's goroutine handles before it hands over to a worker.
const maxInlineRounds = 3

// tryProcess is like process but does not block. If raftMu is held, its holder does the work. Any work left after
// maxInlineRounds goes to a worker.
func (r *Replica) tryProcess() {
	for range maxInlineRounds {
		r.handoff.contended.Store(true)
		if !r.raftMu.TryLock() {
			return
		}
		more := r.processOnce()
		r.raftMu.Unlock()
		if !more && !r.handoff.contended.Load() {
			return
		}
	}
	r.store.sched.enqueue(r)
}

// scheduleProcessing hands the replica's pending work to a goroutine that is waiting for a proposal, or else to a
// worker.
func (r *Replica) scheduleProcessing() {
	if r.handoff.waiters.Load() > 0 {
		select {
		case r.handoff.signal <- struct{}{}:
		default: // A waiter has already been signaled.
		}
		if r.handoff.waiters.Load() > 0 {
			return
		}
		// All waiters have left in the meantime. The last one may or may not have consumed the signal.
		select {
		case <-r.handoff.signal:
		default:
			return
		}
	}
	r.store.sched.enqueue(r)
}

// stopWaiting unregisters a goroutine that was waiting for a proposal. The last one hands any unconsumed signal to a
// worker.
func (r *Replica) stopWaiting() {
	if r.handoff.waiters.Add(-1) > 0 {
		return
	}
	select {
	case <-r.handoff.signal:
		r.store.sched.enqueue(r)
	default:
	}
}

// processOnce handles one Ready and reports whether there is more work. The caller holds raftMu.
func (r *Replica) processOnce() bool {
	r.handoff.contended.Store(false)
	if r.store.isStopped() {
		return false
	}
	// Raft now accepts or ignores each pending snapshot. An accepted one is installed below, and the rest are dropped.
	defer r.dropSnapshots()
	began := time.Now()
	more, err := r.handleReady()
	r.handoff.busy.Add(int64(time.Since(began)))
	if err != nil {
		r.store.fail(fmt.Errorf("range %d: %w", r.id, err))
	}
	return more
}

// checkAcknowledgedLocked returns an error if a message proves that the replica has lost log entries, for example
// because the whole store was replaced with an older copy. A leader's heartbeat commits only entries that this replica
// has acknowledged.
func (r *Replica) checkAcknowledgedLocked(m *raftpb.Message) error {
	if m.GetType() != raftpb.MsgHeartbeat || m.GetTerm() < r.mu.term || m.GetCommit() <= r.mu.written {
		return nil
	}
	return fmt.Errorf("the Raft log of range %d ends at index %d, but the store has acknowledged index %d",
		r.id, r.mu.written, m.GetCommit())
}

// handleReady steps the queued messages, and then sends, appends and applies what Raft has ready.
func (r *Replica) handleReady() (more bool, err error) {
	r.mu.Lock()
	if r.mu.removed {
		r.mu.Unlock()
		return false, nil
	}
	for i := range r.mu.inbox {
		m := &r.mu.inbox[i]
		if lost := r.checkAcknowledgedLocked(m.Raft); lost != nil {
			r.mu.Unlock()
			return false, r.store.Engines.MarkDamaged(lost)
		}
		r.noteSenderLocked(m.From)
		if r.filterMessageLocked(m) {
			r.step(m.Raft)
		}
	}
	clear(r.mu.inbox)
	r.mu.inbox = r.mu.inbox[:0]
	out := r.releaseCommitsLocked()
	if !r.mu.node.HasReady() {
		r.mu.Unlock()
		r.send(out)
		return false, nil
	}
	ready := r.mu.node.Ready()
	if !raft.IsEmptyHardState(ready.HardState) {
		r.mu.term = ready.HardState.GetTerm()
	}
	if ready.SoftState != nil {
		r.leaderChangedLocked(ready.SoftState)
	}
	if slices.ContainsFunc(ready.Messages, beginsElection) {
		r.store.elections.Add(1)
	}
	var toApply *raftpb.Message
	var toAppend []appendRequest
	// Send the commit index before applying a membership change, because a removed replica cannot be addressed
	// afterwards.
	changes := slices.ContainsFunc(ready.CommittedEntries, func(e *raftpb.Entry) bool {
		return e.GetType() != raftpb.EntryNormal
	})
	if changes {
		r.mu.commits.due = true
		out = append(out, r.releaseCommitsLocked()...)
	}
	for _, m := range delayVoteRequests(ready.Messages) {
		switch m.GetTo() {
		case raft.LocalAppendThread:
			a := appendRequest{
				replica: r, message: m, entries: m.GetEntries(), previousLast: r.mu.written,
				hardState: r.mu.hardState.toWrite(m, r.isAlone()),
			}
			if n := len(m.GetEntries()); n > 0 {
				r.mu.written = m.GetEntries()[n-1].GetIndex()
			}
			if !a.isEmpty() {
				toAppend = append(toAppend, a)
			}
		case raft.LocalApplyThread:
			toApply = m
		default:
			if changes || !r.delayCommitLocked(m) {
				out = r.appendOutgoingLocked(out, m)
			}
		}
	}
	if changes && r.mu.hardState.dirty {
		toAppend = append(toAppend, appendRequest{replica: r, hardState: r.mu.hardState.take()})
	}
	r.mu.Unlock()

	r.send(out)
	for _, a := range toAppend {
		if a.message.GetSnapshot() != nil && !raft.IsEmptySnap(a.message.GetSnapshot()) {
			if err := r.installSnapshot(a.message); err != nil {
				return false, fmt.Errorf("installing a snapshot: %w", err)
			}
			continue
		}
		a.thin = r.store.sideloader.writeAll(r.id, a.entries)
		r.store.log.add(a)
		r.store.group.appended(len(a.entries))
	}
	if toApply != nil {
		if err := r.apply(toApply.GetEntries()); err != nil {
			return false, fmt.Errorf("applying: %w", err)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, answer := range toApply.GetResponses() {
		if answer.GetTo() == uint64(r.replicaID) {
			r.step(answer)
		}
	}
	return len(r.mu.inbox) > 0 || r.mu.commits.due || r.mu.node.HasReady(), nil
}
