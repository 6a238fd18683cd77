package raftstore

import (
	"errors"
	"fmt"
	"sync"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/rule"
)

// appendRequest is what one replica wants in Log, or a barrier, which is closed
// once everything before it is there.
type appendRequest struct {
	replica      *Replica
	message      *raftpb.Message // MsgStorageAppend; nil: nothing is to be answered
	entries      []*raftpb.Entry
	previousLast uint64
	hardState    *raftpb.HardState // nil: it need not be written
	sole         bool              // the entries go into the journal
	barrier      chan struct{}
}

// isEmpty reports whether there is nothing to write, nor anything to answer once all
// that came before is written.
func (a *appendRequest) isEmpty() bool {
	m := a.message
	return len(a.entries) == 0 && a.hardState == nil && raft.IsEmptySnap(m.GetSnapshot()) && len(m.GetResponses()) == 0
}

// hardState is what Raft wants to be durable besides entries. A term and a vote are
// promises, written at once. How far the log is committed is not: whoever leads finds it
// out again. It goes along with the next entries, so that a commit costs one fsync, not a
// second one for having happened. But that the replicas have changed is written at once: who
// forgets it waits for the votes of the former ones, which may never come. A range's only
// replica has nobody to wait for, and commits its whole log when it starts: it writes
// promises only.
type hardState struct {
	last   *raftpb.HardState // as raft told it last; nil: not yet
	unsaid bool              // last has not been handed to the log writer
	term   uint64            // of what has
	vote   uint64            // of what has
}

// toWrite takes in a MsgStorageAppend and returns the hard state to be written with
// it, nil for none.
func (h *hardState) toWrite(m *raftpb.Message, alone bool) *raftpb.HardState {
	if m.Term != nil {
		h.last, h.unsaid = &raftpb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}, true
	}
	promises := h.unsaid && (h.last.GetTerm() != h.term || h.last.GetVote() != h.vote)
	if !h.unsaid || !promises && (alone || len(m.GetEntries()) == 0) {
		return nil
	}
	return h.say()
}

// say returns the hard state, which is going to be written.
func (h *hardState) say() *raftpb.HardState {
	h.unsaid, h.term, h.vote = false, h.last.GetTerm(), h.last.GetVote()
	return h.last
}

// logWriter writes what all replicas append: whatever has gathered while the
// last fsync ran goes into one batch with one fsync.
type logWriter struct {
	store   *Store
	wake    chan struct{} // holds at most one token
	stop    chan struct{}
	journal journal

	mu      sync.Mutex
	pending []appendRequest // guarded by mu; bounded by raft's own limits on what is in flight
}

func newLogWriter(s *Store) *logWriter {
	return &logWriter{store: s, wake: make(chan struct{}, 1), stop: make(chan struct{})}
}

// enqueue has requests written, in one batch.
func (w *logWriter) enqueue(requests ...appendRequest) {
	w.mu.Lock()
	w.pending = append(w.pending, requests...)
	w.mu.Unlock()
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// drain waits until all that was enqueued before is written, for whoever is
// going to write to a replica's log by himself. It fails when the store stops.
func (w *logWriter) drain() error {
	barrier := make(chan struct{})
	w.enqueue(appendRequest{barrier: barrier})
	select {
	case <-barrier:
		return nil
	case <-w.stop:
		return errStopped
	case <-w.store.ctx.Done():
		return errStopped
	}
}

var errStopped = errors.New("the store is stopped")

func (w *logWriter) close() { close(w.stop) }

func (w *logWriter) run() {
	var spare []appendRequest
	for {
		select {
		case <-w.stop:
			return
		case <-w.wake:
		}
		w.mu.Lock()
		requests := w.pending
		if len(requests) == 0 {
			w.mu.Unlock()
			continue
		}
		w.pending = spare[:0]
		w.mu.Unlock()
		if err := w.write(requests); err != nil {
			if errors.Is(err, syscall.ENOSPC) {
				w.store.Engines.MarkFull()
			}
			w.store.fail(fmt.Errorf("writing the raft log: %w", err))
			return
		}
		for _, a := range requests {
			if a.barrier != nil {
				close(a.barrier)
				continue
			}
			a.replica.persisted(a.entries, a.message.GetResponses())
		}
		w.journal.keepShort(w.store)
		w.store.entries.trim(w.store.Engines.Memory.Entries)
		clear(requests)
		spare = requests
	}
}

// write makes durable what the requests want written.
func (w *logWriter) write(requests []appendRequest) error {
	if rule.Broken(rule.TogetherIsOneWrite) && len(requests) > 1 {
		return errors.Join(w.write(requests[:1]), w.write(requests[1:]))
	}
	batch := w.store.Engines.Log.NewBatch()
	defer batch.Close()
	for _, a := range requests {
		if a.barrier != nil {
			continue
		}
		if a.sole {
			w.journal.add(a.replica, a.entries)
			continue
		}
		state := a.hardState
		if state != nil && rule.Broken(rule.VotesPersist) {
			state = &raftpb.HardState{Term: state.Term, Commit: state.Commit}
		}
		if err := writeLog(batch, a.replica.id, a.entries, state, a.previousLast); err != nil {
			return err
		}
	}
	if err := w.journal.write(batch); err != nil || batch.Empty() {
		return err
	}
	if rule.Broken(rule.SyncBeforeAcknowledging) {
		return w.store.Engines.Log.Commit(batch, pebble.NoSync)
	}
	return w.store.Engines.Log.Commit(batch, pebble.Sync)
}
