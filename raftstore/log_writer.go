package raftstore

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/faultinject"
)

// appendRequest is one replica's write to the log engine, or a barrier that is closed once all earlier requests are
// durable.
type appendRequest struct {
	replica      *Replica
	message      *raftpb.Message // the MsgStorageAppend to respond to, or nil
	entries      []*raftpb.Entry
	thin         []*thinEntry // nil, or for each entry its stored form if that differs; see sideload.go
	previousLast uint64
	hardState    *raftpb.HardState // nil if it need not be written
	barrier      chan struct{}
}

// isEmpty reports whether the request has nothing to write and no responses that must wait for earlier writes.
func (a *appendRequest) isEmpty() bool {
	m := a.message
	return len(a.entries) == 0 && a.hardState == nil && raft.IsEmptySnap(m.GetSnapshot()) && len(m.GetResponses()) == 0
}

// stored returns the entries in the form that the log engine holds.
func (a *appendRequest) stored() []*raftpb.Entry {
	if a.thin == nil {
		return a.entries
	}
	stored := slices.Clone(a.entries)
	for i, e := range stored {
		if t := a.thin[i]; t != nil {
			stored[i] = &raftpb.Entry{Type: e.Type, Index: e.Index, Term: e.Term, Data: t.data}
		}
	}
	return stored
}

// hardState decides when Raft's HardState must be persisted.
//
// A new term or vote is a promise to other replicas and is written immediately. The commit index is not, because any
// leader can recompute it. It is written with the next entries, so that a commit costs one fsync instead of two. The
// exception is the commit of a membership change, which is written immediately: a replica that forgot it would wait for
// votes from former members, which may never come. The only replica of a range commits its whole log when it starts, so
// it writes only terms and votes.
type hardState struct {
	last  *raftpb.HardState // the latest state from Raft, or nil
	dirty bool              // last has not been handed to the log writer yet
	term  uint64            // the last term handed to the log writer
	vote  uint64            // the last vote handed to the log writer
}

// toWrite returns the hard state to write with a MsgStorageAppend, or nil if none is needed.
func (h *hardState) toWrite(m *raftpb.Message, alone bool) *raftpb.HardState {
	if m.Term != nil {
		h.last, h.dirty = &raftpb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}, true
	}
	promises := h.dirty && (h.last.GetTerm() != h.term || h.last.GetVote() != h.vote)
	joinsEntries := h.dirty && !alone && len(m.GetEntries()) > 0
	if !promises && !joinsEntries {
		return nil
	}
	return h.take()
}

// take returns the latest hard state and marks it as written.
func (h *hardState) take() *raftpb.HardState {
	h.dirty, h.term, h.vote = false, h.last.GetTerm(), h.last.GetVote()
	return h.last
}

// logWriter appends to the Raft logs of all replicas with group commit: the requests that arrive during one fsync share
// the next batch and fsync.
type logWriter struct {
	store *Store
	wake  chan struct{} // holds at most one token
	stop  chan struct{}

	mu      sync.Mutex
	pending []appendRequest // guarded by mu; bounded by Raft's limits on entries in flight
}

func newLogWriter(s *Store) *logWriter {
	return &logWriter{store: s, wake: make(chan struct{}, 1), stop: make(chan struct{})}
}

// add queues a request. The caller must see to it that signal is called.
func (w *logWriter) add(request appendRequest) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.pending = append(w.pending, request)
}

// signal makes the writer look for queued requests.
func (w *logWriter) signal() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// drain waits until all requests queued so far are durable. A caller uses it before it modifies a replica's log
// directly. It fails if the store stops.
func (w *logWriter) drain() error {
	barrier := make(chan struct{})
	w.add(appendRequest{barrier: barrier})
	w.signal()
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
			w.store.fail(fmt.Errorf("writing the Raft log: %w", err))
			return
		}
		for _, a := range requests {
			if a.barrier != nil {
				close(a.barrier)
				continue
			}
			w.addSideloaded(&a)
			a.replica.persisted(a.entries, a.message.GetResponses())
		}
		w.store.entries.trim(w.store.Engines.Memory.Entries)
		clear(requests)
		spare = requests
	}
}

// addSideloaded records the files of a request that has just been written.
func (w *logWriter) addSideloaded(a *appendRequest) {
	for i, t := range a.thin {
		if t != nil {
			w.store.sideloader.add(a.replica.id, a.entries[i], t.file)
		}
	}
}

// write writes the requests in one synced batch.
func (w *logWriter) write(requests []appendRequest) error {
	batch := w.store.Engines.Log.NewBatch()
	defer batch.Close()
	for _, a := range requests {
		if a.barrier != nil {
			continue
		}
		state := a.hardState
		if state != nil && faultinject.Broken(faultinject.VotesPersist) {
			state = &raftpb.HardState{Term: state.Term, Commit: state.Commit}
		}
		if err := writeLog(batch, a.replica.id, a.stored(), state, a.previousLast); err != nil {
			return err
		}
	}
	if batch.Empty() {
		return nil
	}
	if faultinject.Broken(faultinject.SyncBeforeAcknowledging) {
		return w.store.Engines.Log.Commit(batch, pebble.NoSync)
	}
	return w.store.Engines.Log.Commit(batch, pebble.Sync)
}
