package raftstore

// This file asserts the rules of the package comment. It is used only if assertions are enabled.

import "github.com/cairndb/cairn/kv/invariants"

// assertProcessing checks that raftMu is held, so that only one goroutine processes the replica. A store that is being
// opened is not shared yet.
func (r *Replica) assertProcessing() {
	if opening := r.mu.node == nil; !opening && r.raftMu.TryLock() {
		invariants.Violated("range %d is processed without raftMu", r.id)
	}
}

// assertAdvances checks that the applied state that is about to be published does not undo the previous one.
func (r *Replica) assertAdvances() {
	next := &r.raftMu.applied
	if next.stats.LockCount < 0 {
		invariants.Violated("range %d counts %d intents at index %d", r.id, next.stats.LockCount, next.index)
	}
	last := r.view.Load()
	if last == nil {
		return
	}
	switch {
	case next.index < last.index, next.term < last.term:
		invariants.Violated("range %d applies index %d of term %d after index %d of term %d", r.id, next.index,
			next.term, last.index, last.term)
	case next.lease.Sequence < last.lease.Sequence:
		invariants.Violated("range %d returns from lease %d to %d", r.id, last.lease.Sequence, next.lease.Sequence)
	case next.closed.Less(last.closed):
		invariants.Violated("the closed timestamp of range %d falls from %s to %s", r.id, last.closed, next.closed)
	}
}

// assertDurable checks that a crash would not need the log up to an index, because the state engine has flushed it.
func (r *Replica) assertDurable(index uint64) {
	if durable, err := r.durableState(); err == nil && durable.index < index {
		invariants.Violated("range %d discards its log up to %d, but has flushed only up to %d", r.id, index,
			durable.index)
	}
}

// assertDurablyRemoved checks that a crash would not bring back the state of a replica whose log is to be deleted.
func (r *Replica) assertDurablyRemoved() {
	if durable, err := r.durableState(); err == nil && durable.index != 0 {
		invariants.Violated("range %d deletes its log, but its state at index %d is still durable", r.id, durable.index)
	}
}
