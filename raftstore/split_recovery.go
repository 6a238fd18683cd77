package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/liveness"
)

// This file makes splits survive a crash without flushing the state engine.
//
// The right-hand replica exists as soon as the split is applied, although its state is only in a memtable. From then on
// it casts votes and acknowledges entries, which are synced to the log engine. If a crash loses the split from the
// state engine, nothing would look for those promises:
//
//	left log:   … ─ split ─ …           reapplied after the crash, unless a
//	                  │                 snapshot arrives first and skips it
//	right log:        └─ vote, entry …  promised to other replicas
//
// A split therefore writes a split record to the log engine before the new replica can be looked up. Any sync for that
// replica also syncs the record. When the store opens, it replays the left-hand log up to the split before it accepts
// messages. The record proves that this part of the log is committed, and the entries still exist because a log is
// truncated only below the flushed applied index.
//
// Split records are replayed in the order in which they were written. Everything that was applied before a split,
// including merges of other ranges, depends only on replicas that were created earlier.

// logSplitRecord is the key kind of split records in the log engine. They are stored under range 0, followed by a
// sequence number that restarts when the store opens.
const logSplitRecord = 'b'

// splitRecord records that a range was created when its parent applied the entry at index.
type splitRecord struct {
	id, parent kvpb.RangeID
	index      uint64
}

func splitRecordKey(number uint64) []byte {
	return binary.BigEndian.AppendUint64(logKey(0, logSplitRecord), number)
}

// writeSplitRecord writes a split record to the log engine. It does not sync, because the record only has to be durable
// once a later write is.
func (s *Store) writeSplitRecord(b splitRecord) error {
	value := []byte{1}
	for _, v := range []uint64{uint64(b.id), uint64(b.parent), b.index} {
		value = binary.BigEndian.AppendUint64(value, v)
	}
	return s.Engines.Log.Set(splitRecordKey(s.splitRecords.Add(1)), value, pebble.NoSync)
}

func (s *Store) readSplitRecords() (all []splitRecord, err error) {
	iter, err := s.Engines.Log.NewIter(&pebble.IterOptions{
		LowerBound: logKey(0, logSplitRecord), UpperBound: logKey(0, logSplitRecord+1),
	})
	if err != nil {
		return nil, err
	}
	for iter.First(); iter.Valid() && err == nil; iter.Next() {
		v := iter.Value()
		if len(v) != 25 || v[0] != 1 {
			err = errMalformed
			break
		}
		all = append(all, splitRecord{id: kvpb.RangeID(binary.BigEndian.Uint64(v[1:])),
			parent: kvpb.RangeID(binary.BigEndian.Uint64(v[9:])), index: binary.BigEndian.Uint64(v[17:])})
	}
	return all, errors.Join(err, iter.Error(), iter.Close())
}

// replaySplits recreates the right-hand replicas that the state engine lost in a crash. It runs while the store is
// being opened.
func (s *Store) replaySplits() error {
	all, err := s.readSplitRecords()
	if err != nil || len(all) == 0 {
		return err
	}
	lost := false
	for _, b := range all {
		// A missing parent was removed after the split, and the removal was durable before its log was deleted.
		parent, here := s.Replica(b.parent)
		if !here || parent.raftMu.applied.index >= b.index {
			continue
		}
		lost = true
		if err := parent.catchUp(b.index); err != nil {
			return fmt.Errorf("replaying range %d up to the split that created range %d: %w", b.parent, b.id, err)
		}
	}
	if lost {
		if err := s.Engines.State.Flush(); err != nil {
			return err
		}
	}
	return s.Engines.Log.DeleteRange(logKey(0, logSplitRecord), logKey(0, logSplitRecord+1), pebble.NoSync)
}

// noopObserver is the Observer while the store is being opened. The real observer inspects the replicas afterwards.
type noopObserver struct{}

var _ Observer = noopObserver{}

func (noopObserver) LeaseChanged(*Replica, Lease, Lease)                     {}
func (noopObserver) DescriptorChanged(*Replica)                              {}
func (noopObserver) Split(*Replica, *Replica)                                {}
func (noopObserver) Merged(_, _ *Replica, _ *MergeTrigger)                   {}
func (noopObserver) ReachabilityChanged(kvpb.StoreID, liveness.Reachability) {}
func (noopObserver) Removed(*Replica)                                        {}
