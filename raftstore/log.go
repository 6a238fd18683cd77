package raftstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// Keys of Log: the range's id in 8 bytes, a kind, and for entries the index.
const (
	logHardState = 'h'
	logTruncated = 't'
	logEntry     = 'l'
)

func logKey(id kvpb.RangeID, kind byte) []byte {
	return append(binary.BigEndian.AppendUint64(make([]byte, 0, 17), uint64(id)), kind)
}

func logEntryKey(id kvpb.RangeID, index uint64) []byte {
	return binary.BigEndian.AppendUint64(logKey(id, logEntry), index)
}

// Each range's log begins behind this index and term, so that a replica without
// any state (index 0) always differs from one that has the initial state.
const (
	initialIndex = 10
	initialTerm  = 5
)

// cacheEntries and cacheBytes bound the newest part of a log that is kept in
// memory for applying and for followers.
const (
	cacheEntries = 4096
	cacheBytes   = 4 << 20
)

// raftLog is raft.Storage for a replica. It shows only what is durable: the
// replica calls appended when the log writer is done. Guarded by the
// replica's mutex.
type raftLog struct {
	id kvpb.RangeID
	db *engine.Log
	// hardState is what was read; nil once Raft has it.
	hardState *raftpb.HardState
	// truncated is the position before the first entry.
	truncatedIndex, truncatedTerm uint64
	last, lastTerm                uint64
	cache                         []*raftpb.Entry // the newest entries, without gaps, up to last
	cachedBytes                   int
	// caches counts what all caches have; owner is the replica, for it. usedAt is
	// when the cache last grew, by its clock.
	caches *entryCaches
	owner  *Replica
	usedAt int64
	// appendedBytes counts what was ever appended in this life; marks say how much
	// it was at some indexes, in order, about every markBytes.
	appendedBytes int64
	marks         []logMark
	// bytes estimates the size of the entries on disk.
	bytes int64
}

// logMark says that appendedBytes was bytes when index was the last.
type logMark struct {
	index uint64
	bytes int64
}

const markBytes = 512 << 10

var _ raft.Storage = (*raftLog)(nil)

// logBegin is the position before a log's first entry, as Log has it.
type logBegin struct {
	index, term uint64
	// atMost: the log begins where State is if that is earlier. Entries up to index were in
	// the journal, and those that State has may be missing.
	atMost bool
}

func (b logBegin) encode() []byte {
	value := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, b.index), b.term)
	if b.atMost {
		return append(value, 1)
	}
	return value
}

func readLogBegin(db *engine.Log, id kvpb.RangeID) (logBegin, error) {
	begin := logBegin{index: initialIndex, term: initialTerm}
	err := get(db, logKey(id, logTruncated), func(b []byte) error {
		if len(b) != 16 && len(b) != 17 {
			return errMalformed
		}
		begin = logBegin{index: binary.BigEndian.Uint64(b), term: binary.BigEndian.Uint64(b[8:]), atMost: len(b) == 17}
		return nil
	})
	return begin, err
}

// loadLog reads a replica's log. applied is the position that State has reached. The log may
// be behind it, and starts over from there: where its entries were in the journal, or a crash came
// between taking a snapshot in and noting it here.
func loadLog(db *engine.Log, id kvpb.RangeID, appliedIndex, appliedTerm uint64) (*raftLog, error) {
	l := &raftLog{id: id, db: db, hardState: &raftpb.HardState{}}
	if err := get(db, logKey(id, logHardState), func(b []byte) error {
		return proto.Unmarshal(b, l.hardState)
	}); err != nil {
		return nil, err
	}
	begin, err := readLogBegin(db, id)
	if err != nil {
		return nil, err
	}
	if begin.atMost && appliedIndex < begin.index {
		begin.index, begin.term = appliedIndex, appliedTerm
	}
	l.truncatedIndex, l.truncatedTerm = begin.index, begin.term
	iter, err := db.NewIter(&pebble.IterOptions{LowerBound: logKey(id, logEntry), UpperBound: logKey(id, logEntry+1)})
	if err != nil {
		return nil, err
	}
	defer iter.Close()
	l.last, l.lastTerm = l.truncatedIndex, l.truncatedTerm
	if iter.Last() {
		last := &raftpb.Entry{}
		if err := proto.Unmarshal(iter.Value(), last); err != nil {
			return nil, err
		}
		if last.GetIndex() > l.last {
			l.last, l.lastTerm = last.GetIndex(), last.GetTerm()
		}
	}
	if err := iter.Error(); err != nil {
		return nil, err
	}
	behind := l.last < appliedIndex
	if behind {
		l.truncatedIndex, l.truncatedTerm, l.last, l.lastTerm = appliedIndex, appliedTerm, appliedIndex, appliedTerm
	}
	if behind || begin.atMost {
		if err := l.deleteTruncated(iter); err != nil {
			return nil, err
		}
	}
	if l.last-l.truncatedIndex > smallLogEntries {
		size, err := db.EstimateDiskUsage(logEntryKey(id, l.truncatedIndex), logEntryKey(id, l.last+1))
		if err != nil {
			return nil, err
		}
		l.bytes = int64(size)
	}
	agrees, err := l.agrees(appliedIndex, appliedTerm)
	if err != nil {
		return nil, err
	}
	if !agrees {
		batch := db.NewBatch()
		l.reset(batch, appliedIndex, appliedTerm)
		if err := db.Commit(batch, pebble.Sync); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// deleteTruncated has Log agree with where the log begins; entries iterates over those that it has.
// That is not synced: if it is lost it is done again.
func (l *raftLog) deleteTruncated(entries *pebble.Iterator) error {
	batch, end := l.db.NewBatch(), logEntryKey(l.id, l.truncatedIndex+1)
	defer batch.Close()
	// A few go one by one: with each span that is deleted Pebble sorts all of a memtable's anew.
	for entries.First(); entries.Valid() && bytes.Compare(entries.Key(), end) < 0; entries.Next() {
		if batch.Count() == smallLogEntries {
			_ = batch.DeleteRange(entries.Key(), end, nil)
			break
		}
		_ = batch.Delete(entries.Key(), nil)
	}
	_ = batch.Set(logKey(l.id, logTruncated), l.begin().encode(), nil)
	return errors.Join(entries.Error(), l.db.Commit(batch, pebble.NoSync))
}

// reached has the hard state agree with what is applied, which Log may have been told of
// too late.
func (l *raftLog) reached(appliedIndex, appliedTerm uint64) {
	if l.hardState.GetCommit() < appliedIndex {
		l.hardState.Commit = proto.Uint64(appliedIndex)
	}
	if l.hardState.GetTerm() < appliedTerm {
		l.hardState.Term, l.hardState.Vote = proto.Uint64(appliedTerm), nil
	}
}

// errLostState reports that the state database has lost entries that it had flushed.
var errLostState = errors.New("applied entries are missing")

// agrees reports whether the log has the entry that State has reached. It has
// another one where a crash came before a snapshot that replaced the log was
// noted here.
func (l *raftLog) agrees(index, term uint64) (bool, error) {
	if index < l.truncatedIndex {
		return false, fmt.Errorf("%w: its state is at index %d, but its log begins after index %d",
			errLostState, index, l.truncatedIndex)
	}
	have, err := l.Term(index)
	return have == term, err
}

func get(db *engine.Log, key []byte, decode func([]byte) error) error {
	b, closer, err := db.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	defer closer.Close()
	return decode(b)
}

// reset makes the log begin behind index, without entries.
func (l *raftLog) reset(w *pebble.Batch, index, term uint64) {
	l.truncatedIndex, l.truncatedTerm, l.last, l.lastTerm = index, term, index, term
	l.dropCache()
	l.bytes, l.marks = 0, nil
	// Errors of a batch in memory come back from its Commit.
	_ = w.DeleteRange(logKey(l.id, logEntry), logKey(l.id, logEntry+1), nil)
	_ = w.Set(logKey(l.id, logTruncated), l.begin().encode(), nil)
}

func (l *raftLog) begin() logBegin { return logBegin{index: l.truncatedIndex, term: l.truncatedTerm} }

// InitialState implements raft.Storage.
func (l *raftLog) InitialState() (*raftpb.HardState, *raftpb.ConfState, error) {
	return l.hardState, confStateOf(l.owner.Descriptor()), nil
}

// FirstIndex implements raft.Storage.
func (l *raftLog) FirstIndex() (uint64, error) { return l.truncatedIndex + 1, nil }

// LastIndex implements raft.Storage.
func (l *raftLog) LastIndex() (uint64, error) { return l.last, nil }

// Entries implements raft.Storage.
func (l *raftLog) Entries(lo, hi, maxSize uint64) ([]*raftpb.Entry, error) {
	if lo <= l.truncatedIndex {
		return nil, raft.ErrCompacted
	}
	if hi > l.last+1 {
		return nil, raft.ErrUnavailable
	}
	entries := make([]*raftpb.Entry, 0, min(hi-lo, maxSize/minEntryBytes+1, 1024))
	var size uint64
	full := func(e *raftpb.Entry) bool {
		size += uint64(len(e.Data)) + 16
		if len(entries) > 0 && size > maxSize {
			return true
		}
		entries = append(entries, e)
		return false
	}
	fromCache := l.last + 1
	if len(l.cache) > 0 {
		fromCache = l.cache[0].GetIndex()
	}
	if lo < fromCache {
		iter, err := l.db.NewIter(&pebble.IterOptions{
			LowerBound: logEntryKey(l.id, lo), UpperBound: logEntryKey(l.id, min(hi, fromCache)),
		})
		if err != nil {
			return nil, err
		}
		defer iter.Close()
		next := lo
		for iter.First(); iter.Valid(); iter.Next() {
			e := &raftpb.Entry{}
			if err := proto.Unmarshal(iter.Value(), e); err != nil {
				return nil, err
			}
			if e.GetIndex() != next {
				return nil, fmt.Errorf("range %d: log entry %d is missing", l.id, next)
			}
			next++
			if full(e) {
				return entries, nil
			}
		}
		if err := iter.Error(); err != nil {
			return nil, err
		}
		if next != min(hi, fromCache) {
			return nil, fmt.Errorf("range %d: log entry %d is missing", l.id, next)
		}
		lo = next
	}
	for ; lo < hi; lo++ {
		if full(l.cache[lo-fromCache]) {
			break
		}
	}
	return entries, nil
}

// Term implements raft.Storage.
func (l *raftLog) Term(i uint64) (uint64, error) {
	switch {
	case i == l.truncatedIndex:
		return l.truncatedTerm, nil
	case i < l.truncatedIndex:
		return 0, raft.ErrCompacted
	case i > l.last:
		return 0, raft.ErrUnavailable
	case i == l.last:
		return l.lastTerm, nil
	}
	if len(l.cache) > 0 && i >= l.cache[0].GetIndex() {
		return l.cache[i-l.cache[0].GetIndex()].GetTerm(), nil
	}
	entries, err := l.Entries(i, i+1, math.MaxUint64)
	if err != nil {
		return 0, err
	}
	return entries[0].GetTerm(), nil
}

// Snapshot implements raft.Storage. It says only which position a snapshot
// would have at least; its content is taken when it is sent.
func (l *raftLog) Snapshot() (*raftpb.Snapshot, error) {
	return &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
		Index: proto.Uint64(l.truncatedIndex + 1), Term: proto.Uint64(l.truncatedTerm),
		ConfState: confStateOf(l.owner.Descriptor())}}, nil
}

// write adds what raft wants persisted to a batch for Log. previousLast is the
// last index that was written before, durable or not.
func writeLog(
	w *pebble.Batch, id kvpb.RangeID, entries []*raftpb.Entry, hardState *raftpb.HardState, previousLast uint64,
) error {
	for _, e := range entries {
		value, err := proto.Marshal(e)
		if err != nil {
			return err
		}
		if err := w.Set(logEntryKey(id, e.GetIndex()), value, nil); err != nil {
			return err
		}
	}
	if n := len(entries); n > 0 {
		// A new leader's entries replace a longer tail of an old one's.
		if last := entries[n-1].GetIndex(); last < previousLast {
			if err := w.DeleteRange(logEntryKey(id, last+1), logEntryKey(id, previousLast+1), nil); err != nil {
				return err
			}
		}
	}
	if raft.IsEmptyHardState(hardState) {
		return nil
	}
	value, err := proto.Marshal(hardState)
	if err != nil {
		return err
	}
	return w.Set(logKey(id, logHardState), value, nil)
}

// appended notes entries that are durable now.
func (l *raftLog) appended(entries []*raftpb.Entry) {
	if len(entries) == 0 {
		return
	}
	first := entries[0].GetIndex()
	if len(l.cache) > 0 {
		if begin := l.cache[0].GetIndex(); first < begin {
			l.dropCache()
		} else if first <= l.last {
			l.shrinkCache(int(first-begin), len(l.cache))
			l.cache = l.cache[:first-begin]
		}
	}
	for len(l.marks) > 0 && l.marks[len(l.marks)-1].index >= first {
		l.marks = l.marks[:len(l.marks)-1]
	}
	wasEmpty := len(l.cache) == 0
	l.cache = append(l.cache, entries...)
	grown := 0
	for _, e := range entries {
		grown += len(e.Data) + entryOverhead
		l.bytes += int64(len(e.Data)) + 32
		l.appendedBytes += int64(len(e.Data)) + 32
	}
	l.last, l.lastTerm = entries[len(entries)-1].GetIndex(), entries[len(entries)-1].GetTerm()
	if len(l.marks) == 0 || l.appendedBytes-l.marks[len(l.marks)-1].bytes > markBytes {
		l.marks = append(l.marks, logMark{index: l.last, bytes: l.appendedBytes})
	}
	l.cachedBytes += grown
	if l.caches != nil {
		l.caches.bytes.Add(int64(grown))
		l.usedAt = l.caches.clock.Load()
		if wasEmpty {
			l.caches.hold(l.owner)
		}
	}
	over, drop := l.cachedBytes-cacheBytes, 0
	for ; len(l.cache)-drop > 1 && (over > 0 || len(l.cache)-drop > cacheEntries); drop++ {
		over -= len(l.cache[drop].Data) + entryOverhead
	}
	if drop > 0 {
		l.shrinkCache(0, drop)
		// The array's front is freed when append has to move what is left.
		clear(l.cache[:drop])
		l.cache = l.cache[drop:]
	}
}

// journaled is appended for a sole replica's entries. They can't be read from Log, so they stay in
// the cache until they are passed; they count as proposals that are under way.
func (l *raftLog) journaled(entries []*raftpb.Entry) {
	if len(l.cache) == 0 {
		l.cache = entries
	} else {
		l.cache = append(l.cache, entries...)
	}
	l.last += uint64(len(entries))
}

// pass has a sole replica's log begin behind an index that is applied, in memory.
func (l *raftLog) pass(index uint64) {
	l.truncatedIndex, l.truncatedTerm, l.bytes, l.marks = index, l.lastTerm, 0, nil
	if left := int(l.last - index); left == 0 {
		l.cache = nil
	} else {
		l.cache = slices.Delete(l.cache, 0, len(l.cache)-left)
	}
}

// Estimates: of an entry in memory besides its data, of the smallest entry as
// Entries counts it, and how many entries are too few to matter.
const (
	entryOverhead   = 128
	minEntryBytes   = 16
	smallLogEntries = 256
)

// shrinkCache counts the entries [from, to) of the cache as gone.
func (l *raftLog) shrinkCache(from, to int) {
	gone := 0
	for _, e := range l.cache[from:to] {
		gone += len(e.Data) + entryOverhead
	}
	l.cachedBytes -= gone
	if l.caches != nil {
		l.caches.bytes.Add(-int64(gone))
	}
}

// dropCache lets the entries in memory go; they are in Log.
func (l *raftLog) dropCache() {
	l.shrinkCache(0, len(l.cache))
	l.cache = nil
}

// bytesBehind estimates how many bytes of the log come after index.
func (l *raftLog) bytesBehind(index uint64) int64 {
	at, _ := slices.BinarySearchFunc(l.marks, index, func(m logMark, index uint64) int {
		return cmp.Compare(m.index, index)
	})
	switch {
	case index >= l.last:
		return 0
	case at == len(l.marks):
		return min(markBytes, l.bytes) // after the last mark
	default:
		return l.appendedBytes - l.marks[at].bytes
	}
}

// truncate drops the entries up to index, in memory; the caller has arranged
// for the same in Log.
func (l *raftLog) truncate(index, term uint64) {
	total := float64(l.last - l.truncatedIndex)
	l.bytes = int64(float64(l.bytes) * float64(l.last-index) / total)
	l.truncatedIndex, l.truncatedTerm = index, term
	drop := 0
	for drop < len(l.cache) && l.cache[drop].GetIndex() <= index {
		drop++
	}
	l.shrinkCache(0, drop)
	clear(l.cache[:drop])
	l.cache = l.cache[drop:]
	below, _ := slices.BinarySearchFunc(l.marks, index, func(m logMark, index uint64) int {
		return cmp.Compare(m.index, index)
	})
	l.marks = slices.Delete(l.marks, 0, below)
}
