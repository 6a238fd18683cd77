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

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// incomingState is a snapshot's content between its arrival and its place in
// State. A small one is kept as a batch. A larger one goes into sorted files, so
// that it never is in memory as a whole, and never passes through a memtable:
// each part of the range's key space has files of its own, since what lies
// between the parts belongs to other ranges.
//
//	stream ─→ batch ─→ (beyond smallSnapshot) files in <store>/incoming ─→ State
//
// The files take the place of what was there in one step, with the record of
// the replica's position in the log among them: after a crash there is the old
// state or the new one. Until then they belong to nobody, and a store removes all
// that it finds when it opens.
type incomingState struct {
	store      *Store
	descriptor *kvpb.RangeDescriptor
	spans      []span // spansOf(descriptor)

	batch *pebble.Batch // nil once it has grown too large
	files []string
	// filled says which of spans have a pair.
	filled [numberOfSpans]bool
	// writer writes the last of files, which is of spans[part].
	writer *sstable.Writer
	part   int
	last   []byte // key of the last pair, to see that they come in order
}

// Sizes: up to smallSnapshot a snapshot is written like any other batch; a file
// is ended at incomingFileBytes.
const (
	smallSnapshot     = 1 << 20
	incomingFileBytes = 64 << 20
)

// incomingNumber tells the files of incoming snapshots apart.
var incomingNumber atomic.Uint64

func (s *Store) incomingDir() string {
	return s.Engines.FS.PathJoin(s.Engines.Dir, "incoming")
}

// scratchPath returns a new path for something of a range that no later life of the store needs.
func (s *Store) scratchPath(id kvpb.RangeID, extension string) string {
	return s.Engines.FS.PathJoin(s.incomingDir(), fmt.Sprintf("%d-%d.%s", id, incomingNumber.Add(1), extension))
}

// clearIncoming removes what snapshots of an earlier life have left.
func (s *Store) clearIncoming() error {
	if err := s.Engines.FS.RemoveAll(s.incomingDir()); err != nil {
		return err
	}
	return s.Engines.FS.MkdirAll(s.incomingDir(), engine.DirMode)
}

func (s *Store) newIncomingState(d *kvpb.RangeDescriptor) *incomingState {
	return &incomingState{store: s, descriptor: d, spans: spansOf(d), batch: s.Engines.State.NewBatch(), part: -1}
}

// advance notes the next key, and reports whether a part begins with it. Keys come in the order of
// spans and keys.
func (i *incomingState) advance(key []byte) (changes bool, err error) {
	part := max(i.part, 0)
	for part < len(i.spans) && bytes.Compare(i.spans[part].to, key) <= 0 {
		part++
	}
	if part == len(i.spans) || bytes.Compare(key, i.spans[part].from) < 0 {
		return false, fmt.Errorf("a snapshot of range %d has key %x, which is not its, or not in order",
			i.descriptor.Range, key)
	}
	if part == i.part && i.store.Engines.State.Compare(i.last, key) >= 0 {
		return false, fmt.Errorf("a snapshot of range %d has key %x out of order", i.descriptor.Range, key)
	}
	changes = part != i.part
	i.part, i.filled[part] = part, true
	i.last = append(i.last[:0], key...)
	return changes, nil
}

// addTable takes in a file that has all of the range's data from one key to another.
func (i *incomingState) addTable(first, last []byte, content io.Reader) error {
	for _, key := range slices.CompactFunc([][]byte{first, last}, bytes.Equal) {
		if _, err := i.advance(key); err != nil {
			return err
		}
		if i.part != dataSpan {
			return fmt.Errorf("a snapshot of range %d has a table at key %x, which is not of its data",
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
	return i.store.Engines.CopyTable(path, content)
}

// add takes in a pair.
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

// inFiles reports whether more has come than is kept as a batch.
func (i *incomingState) inFiles() bool { return i.batch == nil }

// spill moves the batch into files.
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

// write adds a pair to the file of a part, which begins with it where changes.
func (i *incomingState) write(part int, changes bool, key, value []byte) error {
	// Files of the other parts begin with the deletion of all that was there, so
	// there is one for each.
	full := part == dataSpan && i.writer != nil && i.writer.Raw().EstimatedSize() >= incomingFileBytes
	if changes || full || i.writer == nil {
		if err := i.endFile(); err != nil {
			return err
		}
		if err := i.beginFile(); err != nil {
			return err
		}
		if changes && part != dataSpan {
			// The data's old content is excised, that of the other parts deleted.
			if err := i.writer.DeleteRange(i.spans[part].from, i.spans[part].to); err != nil {
				return err
			}
		}
	}
	return i.writer.Set(key, value)
}

func (i *incomingState) beginFile() error {
	path := i.store.scratchPath(i.descriptor.Range, "sst")
	w, err := i.store.Engines.NewTable(path)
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
	return w.Close() // syncs it
}

// finish ends the content with the replica's own records.
func (i *incomingState) finish(id kvpb.ReplicaID, applied *appliedState) error {
	if i.batch != nil {
		return writeReplica(i.batch, i.descriptor, id, applied)
	}
	if err := i.endFile(); err != nil {
		return err
	}
	records := i.store.Engines.State.NewIndexedBatch()
	defer records.Close()
	if err := writeReplica(records, i.descriptor, id, applied); err != nil {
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

// install puts the content in the place of what the range has in State, durably:
// old is the descriptor of the replica that is there, nil for none. Nobody else
// writes to the range meanwhile.
func (i *incomingState) install(ctx context.Context, old *kvpb.RangeDescriptor) error {
	if i.batch != nil {
		return i.installBatch(old)
	}
	state := i.store.Engines.State
	for part, s := range i.spans {
		if part == dataSpan || i.filled[part] {
			continue
		}
		// The stream had nothing for this part; State may have.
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
	// What is in the memtable of these keys must not wait for the ingestion, nor
	// everybody else's writes with it. And the files must not outlive, in a crash, what
	// has made room for them: a split, say.
	if err := i.store.flusher.flush(); err != nil {
		return err
	}
	data := i.spans[dataSpan]
	if _, err := state.IngestAndExcise(ctx, i.files, nil, nil, pebble.KeyRange{
		Start: data.from, End: data.to,
	}); err != nil {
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
		if err := clearRange(batch, old); err != nil {
			return err
		}
	}
	if err := clearRange(batch, i.descriptor); err != nil {
		return err
	}
	if err := batch.Apply(i.batch, nil); err != nil {
		return err
	}
	if err := batch.Commit(pebble.NoSync); err != nil {
		return err
	}
	return i.store.flusher.flush()
}

// clearRest deletes what the replica held outside its new bounds. Where a crash
// comes before, it stays as garbage that no replica owns; whoever is created there
// clears it.
func (i *incomingState) clearRest(old *kvpb.RangeDescriptor) error {
	batch := i.store.Engines.State.NewBatch()
	defer batch.Close()
	for part, was := range spansOf(old) {
		now := i.spans[part]
		if bytes.Compare(was.from, now.from) < 0 {
			if err := batch.DeleteRange(was.from, minKey(was.to, now.from), nil); err != nil {
				return err
			}
		}
		if bytes.Compare(now.to, was.to) < 0 {
			if err := batch.DeleteRange(maxKey(was.from, now.to), was.to, nil); err != nil {
				return err
			}
		}
	}
	if batch.Empty() {
		return nil
	}
	return batch.Commit(pebble.NoSync)
}

func minKey(a, b []byte) []byte {
	if bytes.Compare(a, b) < 0 {
		return a
	}
	return b
}

func maxKey(a, b []byte) []byte {
	if bytes.Compare(a, b) < 0 {
		return b
	}
	return a
}

func isEmpty(from engine.Reader, s span) (bool, error) {
	iter, err := from.NewIter(&pebble.IterOptions{LowerBound: s.from, UpperBound: s.to})
	if err != nil {
		return false, err
	}
	found := iter.First()
	return !found, errors.Join(iter.Error(), iter.Close())
}

// discard removes what is not, and will not be, installed. To be called in any
// case when the content is not needed any more.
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
			i.store.Logger.Warn("a file of a snapshot stays behind", "path", path, "error", err)
		}
	}
	i.files = nil
}
