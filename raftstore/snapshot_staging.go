package raftstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// incomingState stages the content of a snapshot until it is installed in the state engine. A small snapshot is kept in
// a Pebble batch. A larger one is written to SSTables, so that it is never entirely in memory and bypasses the
// memtable. Each of the range's key spans gets its own SSTables, because the keys between the spans belong to other
// ranges.
//
//	stream ─→ batch ─→ (above smallSnapshot) SSTables in <store>/incoming ─→ state engine
//
// The SSTables, which include the replica's applied state, replace the old data atomically. After a crash the replica
// therefore has either the old state or the new one. The store deletes any staged files when it opens.
type incomingState struct {
	store      *Store
	descriptor *kvpb.RangeDescriptor
	spans      []span // those that the sender has announced
	dataSpan   int    // see dataSpanOf

	batch *pebble.Batch // nil after the content has spilled to SSTables
	files []string
	// filled has the starts of the spans with at least one key.
	filled map[string]bool
	// writer writes the last of files, which belongs to spans[part].
	writer *sstable.Writer
	part   int
	last   []byte // the previous key, to check the order
}

// A snapshot of up to smallSnapshot bytes is written as a batch. A staged SSTable is closed when it reaches
// incomingFileBytes.
const (
	smallSnapshot     = 1 << 20
	incomingFileBytes = 64 << 20
)

// incomingNumber makes the names of staged files unique.
var incomingNumber atomic.Uint64

func (s *Store) incomingDir() string {
	return s.Engines.FS.PathJoin(s.Engines.Dir, "incoming")
}

// scratchPath returns a new path for a temporary file of a range. The file is deleted when the store next opens.
func (s *Store) scratchPath(id kvpb.RangeID, extension string) string {
	return s.Engines.FS.PathJoin(s.incomingDir(), fmt.Sprintf("%d-%d.%s", id, incomingNumber.Add(1), extension))
}

// clearIncoming deletes the temporary files left from before the restart.
func (s *Store) clearIncoming() error {
	if err := s.Engines.FS.RemoveAll(s.incomingDir()); err != nil {
		return err
	}
	return s.Engines.FS.MkdirAll(s.incomingDir(), engine.DirMode)
}

func (s *Store) newIncomingState(h *SnapshotHeader) *incomingState {
	bounds := h.Descriptor.Bounds()
	return &incomingState{
		store: s, descriptor: &h.Descriptor, spans: engineSpans(bounds.Spans(h.Indexes)...),
		dataSpan: dataSpanOf(bounds), batch: s.Engines.State.NewBatch(), filled: map[string]bool{}, part: -1,
	}
}

// advance checks that key is in order and within the range, and reports whether it starts a new span.
func (i *incomingState) advance(key []byte) (changes bool, err error) {
	// The checksum has not been verified yet, and the comparer panics on a malformed key.
	if _, _, err := engine.DecodeKey(key); err != nil {
		return false, fmt.Errorf("a snapshot of range %d is corrupt: %w", i.descriptor.Range, err)
	}
	part := max(i.part, 0)
	for part < len(i.spans) && bytes.Compare(i.spans[part].to, key) <= 0 {
		part++
	}
	if part == len(i.spans) || bytes.Compare(key, i.spans[part].from) < 0 {
		return false, fmt.Errorf("a snapshot of range %d has key %x, which is out of bounds or out of order",
			i.descriptor.Range, key)
	}
	if part == i.part && i.store.Engines.State.Compare(i.last, key) >= 0 {
		return false, fmt.Errorf("a snapshot of range %d has key %x out of order", i.descriptor.Range, key)
	}
	changes = part != i.part
	if changes {
		i.part, i.filled[string(i.spans[part].from)] = part, true
	}
	i.last = append(i.last[:0], key...)
	return changes, nil
}

// addSSTable adds an SSTable that holds all of the range's data from the key first to the key last.
func (i *incomingState) addSSTable(first, last []byte, content io.Reader) error {
	for _, key := range slices.CompactFunc([][]byte{first, last}, bytes.Equal) {
		if _, err := i.advance(key); err != nil {
			return err
		}
		if i.part != i.dataSpan {
			return fmt.Errorf("a snapshot of range %d has an SSTable at key %x, outside its data span",
				i.descriptor.Range, key)
		}
	}
	if !i.inFiles() {
		if err := i.spill(); err != nil {
			return err
		}
	}
	if err := i.endFile(); err != nil {
		return err
	}
	path := i.store.scratchPath(i.descriptor.Range, "sst")
	i.files = append(i.files, path)
	return i.store.Engines.CopySSTable(path, content)
}

// add adds a key-value pair.
func (i *incomingState) add(key, value []byte) error {
	changes, err := i.advance(key)
	if err != nil {
		return err
	}
	if i.batch != nil {
		if err := i.batch.Set(key, value, nil); err != nil {
			return err
		}
		if i.batch.Len() > smallSnapshot {
			return i.spill()
		}
		return nil
	}
	return i.write(i.part, changes, key, value)
}

// inFiles reports whether the content has spilled to SSTables.
func (i *incomingState) inFiles() bool { return i.batch == nil }

// spill moves the batch into SSTables.
func (i *incomingState) spill() error {
	batch := i.batch
	i.batch = nil
	defer batch.Close()
	part := 0
	changes := true
	reader := batch.Reader()
	for {
		_, key, value, ok, err := reader.Next()
		if err != nil || !ok {
			return err
		}
		for bytes.Compare(i.spans[part].to, key) <= 0 {
			part++
			changes = true
		}
		if err := i.write(part, changes, key, value); err != nil {
			return err
		}
		changes = false
	}
}

// write adds a pair to the SSTable of a span. If changes is set, the pair is the first of that span.
func (i *incomingState) write(part int, changes bool, key, value []byte) error {
	// Only the data span is split into several SSTables. The others have one each, which starts with a range tombstone
	// for the whole span.
	full := part == i.dataSpan && i.writer != nil && i.writer.Raw().EstimatedSize() >= incomingFileBytes
	if changes || full || i.writer == nil {
		if err := i.endFile(); err != nil {
			return err
		}
		if err := i.beginFile(); err != nil {
			return err
		}
		if changes && part != i.dataSpan {
			// The old content of the data span is excised instead.
			if err := i.writer.DeleteRange(i.spans[part].from, i.spans[part].to); err != nil {
				return err
			}
		}
	}
	return i.writer.Set(key, value)
}

func (i *incomingState) beginFile() error {
	path := i.store.scratchPath(i.descriptor.Range, "sst")
	w, err := i.store.Engines.NewSSTable(path)
	if err != nil {
		return err
	}
	i.files = append(i.files, path)
	i.writer = w
	return nil
}

func (i *incomingState) endFile() error {
	if i.writer == nil {
		return nil
	}
	w := i.writer
	i.writer = nil
	return w.Close() // Close also syncs the file.
}

// finish adds the replica's metadata to the content.
func (i *incomingState) finish(h *SnapshotHeader, applied *appliedState) error {
	write := func(w *pebble.Batch) error {
		return errors.Join(writeReplica(w, i.descriptor, h.To.Replica, applied),
			setReplica(w, i.descriptor.Range, kindSplitHistory, h.History.Append(nil)))
	}
	if i.batch != nil {
		return write(i.batch)
	}
	if err := i.endFile(); err != nil {
		return err
	}
	records := i.store.Engines.State.NewIndexedBatch()
	defer records.Close()
	if err := write(records); err != nil {
		return err
	}
	if err := i.beginFile(); err != nil {
		return err
	}
	sorted, err := records.NewBatchOnlyIter(context.Background(), nil)
	if err != nil {
		return err
	}
	for sorted.First(); sorted.Valid() && err == nil; sorted.Next() {
		err = i.writer.Set(sorted.Key(), sorted.Value())
	}
	if err := errors.Join(err, sorted.Error(), sorted.Close()); err != nil {
		return err
	}
	return i.endFile()
}

// install durably replaces the range's data in the state engine. old is the descriptor of the existing replica, or nil
// if there is none. The caller must prevent concurrent writes to the range.
func (i *incomingState) install(ctx context.Context, old *kvpb.RangeDescriptor) error {
	if i.dataSpan < 0 {
		faultinject.Reach(faultinject.ColocatedSnapshot)
	}
	if i.batch != nil {
		return i.installBatch(old)
	}
	state := i.store.Engines.State
	stored, err := engine.Spans(state, i.descriptor.Bounds())
	if err != nil {
		return err
	}
	for part, s := range engineSpans(stored...) {
		if part == i.dataSpan || i.filled[string(s.from)] {
			continue
		}
		// The snapshot has no keys in this span, but the state engine may have old ones.
		if empty, err := isEmpty(state, s); err != nil {
			return err
		} else if empty {
			continue
		}
		if err := i.beginFile(); err != nil {
			return err
		}
		if err := i.writer.DeleteRange(s.from, s.to); err != nil {
			return err
		}
		if err := i.endFile(); err != nil {
			return err
		}
	}
	// Flush first for two reasons. An ingestion that overlaps the memtable would block all other writes until it is
	// flushed. And the ingested files must not survive a crash that loses the change that made room for them, such as a
	// split.
	if err := i.store.flusher.flush(); err != nil {
		return err
	}
	if i.dataSpan < 0 {
		err = state.Ingest(ctx, i.files)
	} else {
		data := i.spans[i.dataSpan]
		_, err = state.IngestAndExcise(ctx, i.files, nil, nil, pebble.KeyRange{Start: data.from, End: data.to})
	}
	if err != nil {
		return err
	}
	i.files = nil
	if old == nil {
		return nil
	}
	return i.clearRest(old)
}

func (i *incomingState) installBatch(old *kvpb.RangeDescriptor) error {
	batch := i.store.Engines.State.NewBatch()
	defer batch.Close()
	if old != nil {
		if err := clearBounds(i.store.Engines.State, batch, old.Bounds()); err != nil {
			return err
		}
	}
	if err := clearBounds(i.store.Engines.State, batch, i.descriptor.Bounds()); err != nil {
		return err
	}
	if err := batch.Apply(i.batch, nil); err != nil {
		return err
	}
	if err := i.store.Engines.State.Commit(batch); err != nil {
		return err
	}
	return i.store.flusher.flush()
}

// clearRest deletes the data that the replica held outside its new bounds. If the store crashes first, the data remains
// as garbage that no replica owns, until a new replica in that span clears it.
func (i *incomingState) clearRest(old *kvpb.RangeDescriptor) error {
	batch := i.store.Engines.State.NewBatch()
	defer batch.Close()
	for _, outside := range []kvpb.Bounds{
		{Start: old.Start, End: keys.Earlier(old.End, i.descriptor.Start)},
		{Start: keys.Later(old.Start, i.descriptor.End), End: old.End},
	} {
		if err := clearBounds(i.store.Engines.State, batch, outside); err != nil {
			return err
		}
	}
	if batch.Empty() {
		return nil
	}
	return i.store.Engines.State.Commit(batch)
}

func isEmpty(from engine.Reader, s span) (bool, error) {
	iter, err := from.NewIter(&pebble.IterOptions{LowerBound: s.from, UpperBound: s.to})
	if err != nil {
		return false, err
	}
	found := iter.First()
	return !found, errors.Join(iter.Error(), iter.Close())
}

// discard deletes any content that has not been installed. It must always be called when the content is no longer
// needed.
func (i *incomingState) discard() {
	if i.batch != nil {
		_ = i.batch.Close()
		i.batch = nil
	}
	if i.writer != nil {
		_ = i.writer.Close()
		i.writer = nil
	}
	for _, path := range i.files {
		if err := i.store.Engines.FS.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			i.store.Logger.Warn("failed to delete a temporary snapshot file", "path", path, "error", err)
		}
	}
	i.files = nil
}
