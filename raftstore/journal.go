package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/kvpb"
)

// This file implements the journal, a write-ahead log that all replicas on the single-replica fast path share.
//
// No follower ever reads their entries, so an applied entry is needed only for crash recovery. Storing the entries
// under each range's own keys would spread writes over thousands of memtable positions, and compactions would merge
// data that is never read. Instead, all entries of one sync form a single journal record. A record is deleted in one of
// two ways:
//
//   - A checkpoint writes the applied index of each range, flushes the state engine, and deletes the older records.
//   - When the store opens, it copies the unapplied entries to their ranges' own logs and deletes all records.
//
// The invariant is that every entry above the flushed applied index is in the journal or in its range's log. Below that
// index the range's log may have gaps; logBegin records how far they can reach.

// logJournal is the key kind of journal records in the log engine. They are stored under range 0, followed by a
// sequence number that restarts when the store opens.
const logJournal = 'j'

func journalKey(number uint64) []byte {
	return binary.BigEndian.AppendUint64(logKey(0, logJournal), number)
}

// journal builds the journal records. Only the log writer's goroutine uses it.
type journal struct {
	record []byte // the record being built
	next   uint64 // the sequence number of that record
	// first is the first record since the last checkpoint began. The records from first on have the total size bytes
	// and contain entries of replicas.
	first    uint64
	bytes    int64
	replicas []*Replica
	// checkpointing is set until the records before first have been deleted.
	checkpointing atomic.Bool
	// requested makes the next checkpoint begin regardless of the size. Any goroutine may set it.
	requested atomic.Bool
}

// add appends entries to the record being built.
func (j *journal) add(r *Replica, entries []*raftpb.Entry) {
	if r.fastPath.journaledUpTo <= j.first {
		j.replicas = append(j.replicas, r)
	}
	r.fastPath.journaledUpTo = j.next + 1
	for _, e := range entries {
		entry := journalEntry{rangeID: r.id, index: e.GetIndex(), term: e.GetTerm(), data: e.GetData()}
		j.record = entry.appendTo(j.record)
	}
}

// keptRecordBytes is the largest record buffer that is reused.
const keptRecordBytes = 1 << 20

// write adds the record to a batch of the log engine, unless it is empty.
func (j *journal) write(batch *pebble.Batch) error {
	if len(j.record) == 0 {
		return nil
	}
	err := batch.Set(journalKey(j.next), j.record, nil)
	j.next, j.bytes, j.record = j.next+1, j.bytes+int64(len(j.record)), j.record[:0]
	if cap(j.record) > keptRecordBytes {
		j.record = nil
	}
	return err
}

// maybeCheckpoint starts a checkpoint when the journal would fill most of a memtable of the state engine. All replicas
// must have been notified that their entries are durable.
func (j *journal) maybeCheckpoint(s *Store) {
	due := j.bytes >= s.Engines.Memory.StateMemtable*3/4 || j.requested.Load()
	if !due || j.checkpointing.Swap(true) {
		return
	}
	j.requested.Store(false)
	from, to, replicas := j.first, j.next, j.replicas
	j.first, j.bytes, j.replicas = to, 0, nil
	s.spawn(func() {
		if err := s.checkpoint(from, to, replicas); err == nil {
			j.checkpointing.Store(false)
		} else if !s.isStopped() {
			s.fail(fmt.Errorf("checkpointing the journal: %w", err))
		}
	})
}

// checkpoint makes the effects of the records [from, to) durable in the state engine and deletes the records. The
// records contain entries of the given replicas.
func (s *Store) checkpoint(from, to uint64, replicas []*Replica) error {
	for _, r := range replicas {
		if err := r.applyAndRecord(); err != nil {
			return fmt.Errorf("range %d: %w", r.id, err)
		}
	}
	if !faultinject.Broken(faultinject.LogKeepsUnflushed) {
		if err := s.Engines.Flush(s.ctx); err != nil {
			return err
		}
	}
	if from == to {
		return nil
	}
	defer s.sideloader.sweep()
	// No sync is needed, because records that reappear after a crash are already applied.
	return s.Engines.Log.DeleteRange(journalKey(from), journalKey(to), pebble.NoSync)
}

// applyAndRecord applies all of the replica's journal entries and writes its applied state.
func (r *Replica) applyAndRecord() error {
	r.raftMu.Lock()
	defer r.unlockRaft()
	if r.store.isStopped() {
		return errStopped
	}
	if r.fastPath.active { // A replica that has left the fast path has already applied them.
		if err := r.applyDurable(); err != nil {
			r.store.fail(fmt.Errorf("range %d: %w", r.id, err)) // Fail before raftMu is released.
			return err
		}
	}
	return r.record()
}

// record writes the replica's applied state if recordApplied has deferred that. The caller holds raftMu.
func (r *Replica) record() error {
	r.mu.Lock()
	// Use the view, because raftMu.applied may be ahead of the engine if the store is failing.
	removed, v := r.mu.removed, r.view.Load()
	r.mu.Unlock()
	if !r.raftMu.unrecorded || removed {
		return nil
	}
	r.raftMu.unrecorded = false
	batch := r.store.Engines.State.NewBatch()
	defer batch.Close()
	if err := setReplica(batch, r.id, kindApplied, v.appliedState.encode()); err != nil {
		return err
	}
	return r.store.Engines.State.Commit(batch)
}

// recordAll writes all deferred applied states, so that the next start need not replay the journal. Raft processing
// must have stopped.
func (s *Store) recordAll() {
	for _, r := range s.Replicas() {
		r.raftMu.Lock()
		err := r.record()
		r.raftMu.Unlock()
		if err != nil {
			s.Logger.Warn("failed to write the applied state; the next start will replay the log", "range",
				r.id, "error", err)
		}
	}
}

// journaled is the state of one range while the journal is unpacked.
type journaled struct {
	applied uint64   // the applied index in the state engine; 0 if the replica does not exist
	last    logBegin // the position of the range's last entry in the journal
}

// unpackJournal moves the unapplied entries from the journal to their ranges' logs and deletes the journal. It runs
// before the replicas are loaded.
func (s *Store) unpackJournal() error {
	batch := s.Engines.Log.NewBatch()
	defer batch.Close()
	ranges := map[kvpb.RangeID]*journaled{}
	err := s.eachJournaled(func(id kvpb.RangeID, e *raftpb.Entry) error {
		known := ranges[id]
		if known == nil {
			var state appliedState
			if err := readState(s.Engines.State, id, kindApplied, state.decode); err != nil &&
				!errors.Is(err, pebble.ErrNotFound) {
				return err
			}
			known = &journaled{applied: state.index}
			ranges[id] = known
		}
		known.last = logBegin{index: e.GetIndex(), term: e.GetTerm(), atMost: true}
		if e.GetIndex() <= known.applied {
			return nil
		}
		return writeLog(batch, id, []*raftpb.Entry{e}, nil, 0)
	})
	if err != nil || len(ranges) == 0 {
		return err
	}
	for id, known := range ranges {
		begin, err := readLogBegin(s.Engines.Log, id)
		if err == nil && begin.index < known.last.index {
			err = batch.Set(logKey(id, logTruncated), known.last.encode(), nil)
		}
		if err != nil {
			return err
		}
	}
	if err := batch.DeleteRange(journalKey(0), journalKey(math.MaxUint64), nil); err != nil {
		return err
	}
	return s.Engines.Log.Commit(batch, pebble.Sync)
}

// eachJournaled calls visit for each journal entry in order. The entry is valid only during the call.
func (s *Store) eachJournaled(visit func(kvpb.RangeID, *raftpb.Entry) error) error {
	iter, err := s.Engines.Log.NewIter(&pebble.IterOptions{
		LowerBound: journalKey(0), UpperBound: journalKey(math.MaxUint64),
	})
	if err != nil {
		return err
	}
	e := &raftpb.Entry{Index: new(uint64), Term: new(uint64)}
	for iter.First(); iter.Valid() && err == nil; iter.Next() {
		err = decodeJournalRecord(iter.Value(), func(entry journalEntry) error {
			*e.Index, *e.Term, e.Data = entry.index, entry.term, entry.data
			return visit(entry.rangeID, e)
		})
	}
	return errors.Join(err, iter.Error(), iter.Close())
}
