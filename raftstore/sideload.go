package raftstore

import (
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// This file stores the SSTables of commands in files beside the Raft log. CockroachDB calls that sideloading.
//
// An SSTable in the log engine would be written to the WAL, where the commits of all ranges wait for its sync, then
// again by a flush and by compactions, and once more for the ingestion. A sideloaded SSTable is written once, and the
// state engine ingests a hard link to it.
//
// The log engine holds a thin entry, in which a reference to the file replaces the SSTable. Entries in memory and in
// messages are always complete. Two rules keep the references valid across a crash:
//
//  1. A file is durable before its thin entry is written.
//  2. A file is removed only after the deletion of its thin entry is durable.

// The numbers of two fields of Command. A thin entry has the second in place of the first.
const (
	sstableField    = 2
	sideloadedField = 17
)

// sideloadedName is the name of a file in the log engine's directory, given its range and number. Pebble ignores it.
const sideloadedName = "range-%d-%x.sst"

// cutField splits an encoded command that begins with the given field into that field's content and the other fields.
// The SSTable is always the first field, because its command has no batch.
func cutField(data []byte, field protowire.Number) (content, rest []byte, found bool) {
	number, kind, n := protowire.ConsumeTag(data)
	if n < 0 || number != field || kind != protowire.BytesType {
		return nil, nil, false
	}
	content, m := protowire.ConsumeBytes(data[n:])
	return content, data[n+max(m, 0):], m > 0
}

// joinField is the inverse of cutField.
func joinField(field protowire.Number, content, rest []byte) []byte {
	data := make([]byte, 0, len(content)+len(rest)+16)
	return append(protowire.AppendBytes(protowire.AppendTag(data, field, protowire.BytesType), content), rest...)
}

func checksumOf(table []byte) uint64 { return uint64(crc32.ChecksumIEEE(table)) }

// thinEntry is the stored form of an entry whose SSTable has been written to a file.
type thinEntry struct {
	data []byte
	file sideloadedSSTable
}

// sideloadedFile is a file to which the log engine refers.
type sideloadedFile struct {
	rangeID     kvpb.RangeID
	index, term uint64 // of the entry
	sizeBytes   int64
}

// sideloader keeps the files of a store. It is safe for concurrent use.
type sideloader struct {
	store *Store

	mu    sync.Mutex
	files map[uint64]sideloadedFile // guarded by mu; by number
}

func (l *sideloader) path(id kvpb.RangeID, number uint64) string {
	return l.store.Engines.FS.PathJoin(l.store.Engines.LogDir(), fmt.Sprintf(sideloadedName, id, number))
}

// write durably stores the SSTable of an encoded command. The caller must pass the result to the log writer.
// The result is nil if the command has no SSTable. It is also nil if the file cannot be written, and the
// complete entry then goes to the log engine.
func (l *sideloader) write(id kvpb.RangeID, data []byte) *thinEntry {
	table, rest, found := cutField(data, sstableField)
	if !found {
		return nil
	}
	file := sideloadedSSTable{
		number: l.store.nextID.Add(1), sizeBytes: int64(len(table)), checksum: checksumOf(table),
		span: l.store.Engines.SpanOfSSTable(table),
	}
	err := l.store.writeFile(l.path(id, file.number), table)
	if err == nil {
		err = engine.SyncDir(l.store.Engines.FS, l.store.Engines.LogDir())
	}
	if err != nil {
		l.store.Logger.Warn("failed to store an SSTable beside the Raft log", "range", id, "error", err)
		l.store.removeFile(l.path(id, file.number))
		return nil
	}
	return &thinEntry{data: joinField(sideloadedField, file.Append(nil), rest), file: file}
}

// writeAll calls write for each entry. It returns the results by position, or nil if all of them are nil.
func (l *sideloader) writeAll(id kvpb.RangeID, entries []*raftpb.Entry) (thin []*thinEntry) {
	for i, e := range entries {
		if e.GetType() != raftpb.EntryNormal {
			continue
		}
		if t := l.write(id, e.GetData()); t != nil {
			if thin == nil {
				thin = make([]*thinEntry, len(entries))
			}
			thin[i] = t
		}
	}
	return thin
}

// add records that the stored form of an entry refers to a file.
func (l *sideloader) add(id kvpb.RangeID, e *raftpb.Entry, file sideloadedSSTable) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.files[file.number] = sideloadedFile{
		rangeID: id, index: e.GetIndex(), term: e.GetTerm(), sizeBytes: file.sizeBytes,
	}
}

// link creates a hard link to the SSTable of an entry, and reports whether that was possible.
func (l *sideloader) link(id kvpb.RangeID, e *raftpb.Entry, to string) bool {
	var from string
	l.mu.Lock()
	for number, f := range l.files {
		if f.rangeID == id && f.index == e.GetIndex() && f.term == e.GetTerm() {
			from = l.path(id, number)
		}
	}
	l.mu.Unlock()
	return from != "" && l.store.Engines.FS.Link(from, to) == nil
}

// bytesOf returns the total size of a range's files.
func (l *sideloader) bytesOf(id kvpb.RangeID) (total int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.files {
		if f.rangeID == id {
			total += f.sizeBytes
		}
	}
	return total
}

// inline completes an entry that has been read from the log engine. A missing or corrupt file damages the store.
func (l *sideloader) inline(id kvpb.RangeID, e *raftpb.Entry) error {
	file, rest, thin, err := decodeThinEntry(e)
	if !thin || err != nil {
		return err
	}
	table, err := l.read(id, file)
	if err != nil {
		return l.store.Engines.ReadFailed(l.path(id, file.number), err)
	}
	e.Data = joinField(sstableField, table, rest)
	return nil
}

// read returns the content of a file after verifying it.
func (l *sideloader) read(id kvpb.RangeID, file sideloadedSSTable) ([]byte, error) {
	table, err := engine.ReadFile(l.store.Engines.FS, l.path(id, file.number))
	if err == nil && (int64(len(table)) != file.sizeBytes || checksumOf(table) != file.checksum) {
		err = fmt.Errorf("its checksum is wrong: %w", pebble.ErrCorruption)
	}
	return table, err
}

func decodeThinEntry(e *raftpb.Entry) (file sideloadedSSTable, rest []byte, thin bool, err error) {
	reference, rest, thin := cutField(e.GetData(), sideloadedField)
	if !thin || e.GetType() != raftpb.EntryNormal {
		return file, nil, false, nil
	}
	err = file.Unmarshal(reference)
	return file, rest, true, err
}

// sweep removes the files whose thin entries have been deleted. The file of an entry that a new leader has overwritten
// stays until the log is truncated past it. After an error the files stay for the next sweep.
func (l *sideloader) sweep() {
	l.mu.Lock()
	unused := maps.Clone(l.files)
	l.mu.Unlock()
	db := l.store.Engines.Log
	maps.DeleteFunc(unused, func(_ uint64, f sideloadedFile) bool {
		_, value, err := db.Get(logEntryKey(f.rangeID, f.index))
		if err == nil {
			_ = value.Close()
		}
		return !errors.Is(err, pebble.ErrNotFound)
	})
	if len(unused) == 0 || db.Sync() != nil {
		return
	}
	for _, number := range slices.Sorted(maps.Keys(unused)) {
		l.mu.Lock()
		delete(l.files, number)
		l.mu.Unlock()
		l.store.removeFile(l.path(unused[number].rangeID, number))
	}
}

// load finds the files when the store opens, and removes those to which no entry refers. The journal must have been
// unpacked.
func (l *sideloader) load() error {
	names, err := l.store.Engines.FS.List(l.store.Engines.LogDir())
	if err != nil {
		return err
	}
	loaded := map[kvpb.RangeID]bool{}
	for _, name := range names {
		var id kvpb.RangeID
		var number uint64
		if _, err := fmt.Sscanf(name, sideloadedName, &id, &number); err != nil {
			continue
		}
		if !loaded[id] {
			if err := l.loadRange(id); err != nil {
				return fmt.Errorf("range %d: %w", id, err)
			}
			loaded[id] = true
		}
		if _, used := l.files[number]; !used { // No lock is needed, because the store is not shared yet.
			l.store.removeFile(l.path(id, number))
		}
	}
	return nil
}

// loadRange adds the files to which a range's log refers.
func (l *sideloader) loadRange(id kvpb.RangeID) error {
	iter, err := l.store.Engines.Log.NewIter(
		&pebble.IterOptions{LowerBound: logKey(id, logEntry), UpperBound: logKey(id, logEntry+1)})
	if err != nil {
		return err
	}
	defer iter.Close()
	for iter.First(); iter.Valid(); iter.Next() {
		e := &raftpb.Entry{}
		if err := proto.Unmarshal(iter.Value(), e); err != nil {
			return err
		}
		file, _, thin, err := decodeThinEntry(e)
		if err != nil {
			return err
		}
		if thin {
			l.add(id, e, file)
		}
	}
	return iter.Error()
}
