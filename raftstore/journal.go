package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rule"
)

// No follower asks for the entries of a sole replica: once they are applied they are of use after a
// crash only. So they don't go under their ranges' keys in Log, where thousands of ranges would
// have as many places in the memtable and compactions would merge what nobody reads. All that
// the store's sole replicas have for one sync is one record of its journal:
//
//	records ─ checkpoint: State is told how far each range is applied, and flushed ─→ deleted
//	        └ the store opens: what State lacks goes under its ranges' keys ─────────→ deleted
//
// What must hold: an entry that the flushed State does not count as applied is in the journal or
// under its range's keys. Below that the latter may have gaps; logBegin says up to where.

// logJournal is the kind of the keys of the journal's records in Log, under range 0 and followed
// by their number in the store's life.
const logJournal = 'j'

const journalVersion = 1

func journalKey(number uint64) []byte {
	return binary.BigEndian.AppendUint64(logKey(0, logJournal), number)
}

// journal belongs to the log's writer.
type journal struct {
	record []byte // the one that is being made
	next   uint64 // its number
	// The records from first on have come since the last checkpoint began. They take so many
	// bytes, and have entries of these replicas.
	first    uint64
	bytes    int64
	replicas []*Replica
	// checkpointing is set until the records before first are deleted.
	checkpointing atomic.Bool
}

// add puts entries into the record that is being made.
func (j *journal) add(r *Replica, entries []*raftpb.Entry) {
	if r.journaledUpTo <= j.first {
		j.replicas = append(j.replicas, r)
	}
	r.journaledUpTo = j.next + 1
	if len(j.record) == 0 {
		j.record = append(j.record, journalVersion)
	}
	for _, e := range entries {
		j.record = protowire.AppendVarint(j.record, uint64(r.id))
		j.record = protowire.AppendVarint(j.record, e.GetIndex())
		j.record = protowire.AppendVarint(j.record, e.GetTerm())
		j.record = protowire.AppendBytes(j.record, e.GetData())
	}
}

// keptRecordBytes bounds the memory of a record that is kept for the next.
const keptRecordBytes = 1 << 20

// write adds the record to a batch for Log, if it has any entries.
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

// keepShort begins a checkpoint when there is as much as fills most of a memtable of State.
// All replicas must have been told that their entries are durable.
func (j *journal) keepShort(s *Store) {
	if j.bytes < s.Engines.Memory.StateTable*3/4 || j.checkpointing.Swap(true) {
		return
	}
	from, to, replicas := j.first, j.next, j.replicas
	j.first, j.bytes, j.replicas = to, 0, nil
	s.spawn(func() {
		if err := s.checkpoint(from, to, replicas); err == nil {
			j.checkpointing.Store(false)
		} else if !s.isStopped() {
			s.fail(fmt.Errorf("a checkpoint of the journal: %w", err))
		}
	})
}

// checkpoint deletes the records [from, to), which have entries of these replicas.
func (s *Store) checkpoint(from, to uint64, replicas []*Replica) error {
	for _, r := range replicas {
		if err := r.applyAndRecord(); err != nil {
			return fmt.Errorf("range %d: %w", r.id, err)
		}
	}
	if !rule.Broken(rule.LogKeepsUnflushed) {
		if err := s.Engines.Flush(s.ctx); err != nil {
			return err
		}
	}
	// Not synced: records that come back tell of what State has.
	return s.Engines.Log.DeleteRange(journalKey(from), journalKey(to), pebble.NoSync)
}

// applyAndRecord has State count all as applied that the replica has in the journal.
func (r *Replica) applyAndRecord() error {
	r.driving.Lock()
	defer r.endDriving()
	if r.store.isStopped() {
		return errStopped
	}
	if r.sole { // otherwise it has applied them
		if err := r.applyDurable(); err != nil {
			r.store.fail(fmt.Errorf("range %d: %w", r.id, err)) // before anybody else drives
			return err
		}
	}
	return r.record()
}

// record tells State how far the replica is applied, unless it knows; driving is held.
func (r *Replica) record() error {
	r.mu.Lock()
	removed, v := r.removed, r.view.Load() // applied may be ahead of it, if the store is failing
	r.mu.Unlock()
	if !r.unrecorded || removed {
		return nil
	}
	r.unrecorded = false
	batch := r.store.Engines.State.NewBatch()
	defer batch.Close()
	if err := setReplica(batch, r.id, kindApplied, v.appliedState.append(nil)); err != nil {
		return err
	}
	return batch.Commit(pebble.NoSync)
}

// recordAll spares the next start to apply the journal again. Nobody drives any more.
func (s *Store) recordAll() {
	for _, r := range s.Replicas() {
		r.driving.Lock()
		err := r.record()
		r.driving.Unlock()
		if err != nil {
			s.Logger.Warn("the next start will apply a log again", "range", r.id, "error", err)
		}
	}
}

// journaled is what is known of a range while the journal is unpacked.
type journaled struct {
	applied uint64   // as State has it; 0 where it has no replica
	last    logBegin // its last entry in the journal
}

// unpackJournal empties the journal of the store's earlier life, before its replicas are read.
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

// eachJournaled calls visit with the journal's entries, in their order; one is valid during the call.
func (s *Store) eachJournaled(visit func(kvpb.RangeID, *raftpb.Entry) error) error {
	iter, err := s.Engines.Log.NewIter(&pebble.IterOptions{
		LowerBound: journalKey(0), UpperBound: journalKey(math.MaxUint64),
	})
	if err != nil {
		return err
	}
	e := &raftpb.Entry{Index: new(uint64), Term: new(uint64)}
	for iter.First(); iter.Valid() && err == nil; iter.Next() {
		record := cursor{b: iter.Value()}
		if record.byte() != journalVersion {
			err = errMalformed
		}
		for len(record.b) > 0 && err == nil {
			id := kvpb.RangeID(record.uint())
			*e.Index, *e.Term, e.Data = record.uint(), record.uint(), record.bytes()
			if err = record.err; err == nil {
				err = visit(id, e)
			}
		}
	}
	return errors.Join(err, iter.Error(), iter.Close())
}
