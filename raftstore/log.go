package raftstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// A key of the log engine consists of the range ID in 8 bytes, one of these kinds and, for an entry, its index.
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

// A new range's log starts after this index and term, so that an uninitialized replica (index 0) always differs from
// one that has the initial state.
const (
	initialIndex = 10
	initialTerm  = 5
)

// cacheEntries and cacheBytes limit the entry cache, which keeps the tail of the log in memory for application and
// replication.
const (
	cacheEntries = 4096
	cacheBytes   = 4 << 20
)

// raftLog implements raft.Storage for a replica. It exposes only durable entries: the replica calls appended after the
// log writer has synced them. It is guarded by Replica.mu.
type raftLog struct {
	id         kvpb.RangeID
	db         *engine.Log
	sideloader *sideloader // completes thin entries
	// hardState is the state loaded from disk. It is nil once the RawNode has been created.
	hardState *raftpb.HardState
	// truncatedIndex and truncatedTerm are the position before the first entry.
	truncatedIndex, truncatedTerm uint64
	last, lastTerm                uint64
	cache                         []*raftpb.Entry // a contiguous tail of the log that ends at last
	cachedBytes                   int
	// caches accounts for this cache under the replica owner. usedAt is the tick of the last append.
	caches *entryCaches
	owner  *Replica
	usedAt int64
	// appendedBytes counts the bytes appended since the store was opened. marks records its value at increasing
	// indexes, about once every markBytes.
	appendedBytes int64
	marks         []logMark
	// bytes estimates the size of the entries on disk.
	bytes int64
}

// logMark records the value of appendedBytes when index was the last index.
type logMark struct {
	index uint64
	bytes int64
}

const markBytes = 512 << 10

var _ raft.Storage = (*raftLog)(nil)

// logBegin is the persisted position before a log's first entry.
type logBegin struct {
	index, term uint64
	// atMost means that the log starts at the applied index if that is lower. The entries up to index were in the
	// journal of release 0.1.0, and the applied ones among them may be missing from the range's log.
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

// loadLog loads a replica's log, given the applied position of the state engine. If the log ends before that position,
// it restarts there. That happens if the entries were in the journal, or after a crash between installing a snapshot
// and resetting the log.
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

// deleteTruncated deletes the stored entries up to the truncated index and records that index. The iterator entries
// covers the stored entries. It does not sync, because a lost deletion is simply repeated.
func (l *raftLog) deleteTruncated(entries *pebble.Iterator) error {
	batch, end := l.db.NewBatch(), logEntryKey(l.id, l.truncatedIndex+1)
	defer batch.Close()
	// Use point tombstones for a few entries, because each range tombstone makes Pebble refragment all those in the
	// memtable.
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

// reached advances the hard state to the applied position, because the commit index is persisted lazily.
func (l *raftLog) reached(appliedIndex, appliedTerm uint64) {
	if l.hardState.GetCommit() < appliedIndex {
		l.hardState.Commit = proto.Uint64(appliedIndex)
	}
	if l.hardState.GetTerm() < appliedTerm {
		l.hardState.Term, l.hardState.Vote = proto.Uint64(appliedTerm), nil
	}
}

// errLostState reports that the state engine has lost entries that it had flushed.
var errLostState = errors.New("applied entries are missing")

// agrees reports whether the log contains the entry at the applied position. It has a different entry if the store
// crashed between installing a snapshot and resetting the log.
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

// reset deletes all entries and makes the log start after index.
func (l *raftLog) reset(w *pebble.Batch, index, term uint64) {
	l.truncatedIndex, l.truncatedTerm, l.last, l.lastTerm = index, term, index, term
	l.dropCache()
	l.bytes, l.marks = 0, nil
	// Commit reports any error of these in-memory operations.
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
			if err := l.sideloader.inline(l.id, e); err != nil {
				return nil, err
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
	e := &raftpb.Entry{}
	if err := get(l.db, logEntryKey(l.id, i), func(b []byte) error { return proto.Unmarshal(b, e) }); err != nil {
		return 0, err
	}
	if e.GetIndex() != i {
		return 0, fmt.Errorf("range %d: log entry %d is missing", l.id, i)
	}
	return e.GetTerm(), nil
}

// Snapshot implements raft.Storage. It returns only a lower bound for the snapshot's position. The data is read when
// the snapshot is sent.
func (l *raftLog) Snapshot() (*raftpb.Snapshot, error) {
	return &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
		Index: proto.Uint64(l.truncatedIndex + 1), Term: proto.Uint64(l.truncatedTerm),
		ConfState: confStateOf(l.owner.Descriptor())}}, nil
}

// writeLog adds entries and a hard state to a batch of the log engine. previousLast is the last index of the earlier
// writes, whether or not they are durable yet.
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
		// A new leader's entries may replace a longer suffix from an old leader.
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

// appended records that entries have become durable.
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
			l.caches.register(l.owner)
		}
	}
	over, drop := l.cachedBytes-cacheBytes, 0
	for ; len(l.cache)-drop > 1 && (over > 0 || len(l.cache)-drop > cacheEntries); drop++ {
		over -= len(l.cache[drop].Data) + entryOverhead
	}
	if drop > 0 {
		l.shrinkCache(0, drop)
		// The front of the array is freed when append next reallocates it.
		clear(l.cache[:drop])
		l.cache = l.cache[drop:]
	}
}

// entryOverhead estimates the memory of an entry apart from its data, and minEntryBytes is the smallest size that
// Entries counts. A log of up to smallLogEntries entries is treated as having no size.
const (
	entryOverhead   = 128
	minEntryBytes   = 16
	smallLogEntries = 256
)

// shrinkCache subtracts the cached entries [from, to) from the memory accounting.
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

// dropCache empties the entry cache. The entries remain in the log engine.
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
		return min(markBytes, l.bytes) // The index is after the last mark.
	default:
		return l.appendedBytes - l.marks[at].bytes
	}
}

// truncate drops the entries up to index from memory. The caller deletes them from the log engine.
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
