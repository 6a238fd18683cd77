package raftstore

import (
	"encoding/binary"
	"errors"
	"math"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/kvpb"
)

// Release 0.1.0 wrote the entries of ranges with a single replica to a journal that all of them shared, instead of to
// their own logs. This file converts that journal when such a store is opened. Nothing writes a journal any more.
//
// That release also deferred writing the applied index of these ranges. The state engine may therefore already hold
// the effects of the converted entries. Applying them again gives the same state, because they only set and delete
// keys. No reader sees an intermediate state, because the replica has no lease, no closed timestamp (see
// Replica.Closed) and no follower until it has applied them.

// logJournal is the key kind of journal records in the log engine. They are stored under range 0, followed by a
// sequence number.
const logJournal = 'j'

func journalKey(number uint64) []byte {
	return binary.BigEndian.AppendUint64(logKey(0, logJournal), number)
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

// decodeJournalRecord calls visit for each entry of a journal record, which is a sequence of length-delimited
// entries. The entries alias the record.
func decodeJournalRecord(record []byte, visit func(journalEntry) error) (err error) {
	for len(record) > 0 && err == nil {
		var e journalEntry
		if record, err = unmarshalDelimited(record, e.Unmarshal); err == nil {
			err = visit(e)
		}
	}
	return err
}
