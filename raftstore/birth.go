package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/kvpb"
)

// The right part of a split has a replica here as soon as the split is applied,
// though State has it in a memtable only. From then on that replica promises things of its
// own: votes, and entries that count for a quorum. They are synced in Log, where nobody
// looks for them once a crash has taken the split out of State:
//
//	left's log:   … ─ split ─ …           applied again after the crash, unless a
//	                    │                 snapshot comes first and passes over it
//	right's log:        └─ vote, entry …  promised to others
//
// So a split notes the birth of the right range in Log, before the replica can be found.
// Whatever that replica has synced, the note is synced with it. A store that opens
// applies the left range's log again up to there before it hears of anybody: the
// note says that this part is committed, and Log has it, since it is truncated only
// below what State has flushed.
//
// Births are settled in the order in which they came. What an earlier life applied
// before a birth, merges of other ranges among it, needs only replicas that were
// born earlier.

// logBirth is the kind of the keys of births in Log, under range 0 and followed by their number
// in the store's life.
const logBirth = 'b'

// birth says that the range came to be when its parent's log was applied up to an
// index.
type birth struct {
	id, parent kvpb.RangeID
	index      uint64
}

func birthKey(number uint64) []byte {
	return binary.BigEndian.AppendUint64(logKey(0, logBirth), number)
}

// noteBirth writes a birth to Log. It is not synced: it need not be there before
// something that comes after it is.
func (s *Store) noteBirth(b birth) error {
	value := []byte{1}
	for _, v := range []uint64{uint64(b.id), uint64(b.parent), b.index} {
		value = binary.BigEndian.AppendUint64(value, v)
	}
	return s.Engines.Log.Set(birthKey(s.births.Add(1)), value, pebble.NoSync)
}

func (s *Store) readBirths() (all []birth, err error) {
	iter, err := s.Engines.Log.NewIter(&pebble.IterOptions{
		LowerBound: logKey(0, logBirth), UpperBound: logKey(0, logBirth+1),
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
		all = append(all, birth{id: kvpb.RangeID(binary.BigEndian.Uint64(v[1:])),
			parent: kvpb.RangeID(binary.BigEndian.Uint64(v[9:])), index: binary.BigEndian.Uint64(v[17:])})
	}
	return all, errors.Join(err, iter.Error(), iter.Close())
}

// settleBirths brings back the replicas that State has lost to a crash, while the
// store is opened.
func (s *Store) settleBirths() error {
	all, err := s.readBirths()
	if err != nil || len(all) == 0 {
		return err
	}
	lost := false
	for _, b := range all {
		// A parent that is not here went later, and that was durable before its log
		// was deleted.
		parent, here := s.Replica(b.parent)
		if !here || parent.applied.index >= b.index {
			continue
		}
		lost = true
		if err := parent.catchUp(b.index); err != nil {
			return fmt.Errorf("range %d, of which range %d was split off: %w", b.parent, b.id, err)
		}
	}
	if lost {
		if err := s.Engines.State.Flush(); err != nil {
			return err
		}
	}
	return s.Engines.Log.DeleteRange(logKey(0, logBirth), logKey(0, logBirth+1), pebble.NoSync)
}

// unheard is the Observer of a store that is being opened: who observes it looks
// at its replicas afterwards.
type unheard struct{}

var _ Observer = unheard{}

func (unheard) LeaseChanged(*Replica, Lease, Lease)   {}
func (unheard) DescriptorChanged(*Replica)            {}
func (unheard) Split(*Replica, *Replica)              {}
func (unheard) Merged(_, _ *Replica, _ *MergeTrigger) {}
func (unheard) Removed(*Replica)                      {}
