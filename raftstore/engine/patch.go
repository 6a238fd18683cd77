package engine

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/cockroachkvs"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/sstable/block/blockkind"
	"github.com/cockroachdb/pebble/v2/sstable/colblk"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
)

// This file patches the damaged SSTables of the state engine while that is closed. A patch is a valid SSTable with the
// readable entries of the original. It has the same name and size, so the manifest does not change and the entries keep
// their place in the LSM tree. Excising the damaged span would also destroy the intact data of all other levels.
//
// The gaps are durable before the first file is replaced, so a crash cannot hide them.

// patchSuffix ends the name of a patch until it replaces the original.
const patchSuffix = ".new"

// patchAndReopen opens the state engine after openState has failed with damage, or returns why it cannot.
func (e *Engines) patchAndReopen(damage *DamageError) error {
	if e.options.AllowGaps == nil {
		return damage
	}
	paths, gaps, err := e.preparePatches()
	if err != nil {
		for _, path := range paths {
			_ = e.FS.Remove(path + patchSuffix) // A leftover only takes space.
		}
		return readError(e.Dir, damage.Cause.Error()+"; it cannot be patched", err)
	}
	if len(paths) > 0 { // Otherwise the failure was transient, or a compaction has replaced the file.
		if err := e.installPatches(paths, gaps); err != nil {
			return err
		}
		e.options.Logger.Error("damaged SSTables were replaced with their readable parts", "files", paths,
			"gaps", len(gaps), "error", damage.Cause, "hint", "check the disk")
	}
	if err := e.clearSuspicion(); err != nil {
		return err
	}
	return e.openState()
}

func (e *Engines) installPatches(paths []string, gaps Gaps) error {
	err := e.storePatches(&patchRecord{Files: e.PatchedFiles() + len(paths), Gaps: e.Gaps().with(gaps...)})
	if err != nil {
		return err
	}
	for _, path := range paths {
		if err := e.FS.Rename(path+patchSuffix, path); err != nil {
			return err
		}
	}
	return SyncDir(e.FS, e.FS.PathJoin(e.Dir, stateDir))
}

// preparePatches writes a patch beside each damaged file. It returns the paths of those files even after an error.
func (e *Engines) preparePatches() (paths []string, gaps Gaps, err error) {
	o := e.stateOptions(e.options)
	o.ReadOnly, o.DisableTableStats, o.DisableConsistencyCheck = true, true, true
	db, err := pebble.Open(e.FS.PathJoin(e.Dir, stateDir), o)
	if err != nil {
		return nil, nil, err
	}
	defer db.Close()
	lost := map[string]Gaps{} // by path, because virtual SSTables share files
	// DB.SSTables fails if a file is missing. The version of a read-only database does not change.
	for _, level := range db.DebugCurrentVersion().Levels {
		for t := range level.All() {
			path := e.FS.PathJoin(e.Dir, stateDir, t.TableBacking.DiskFileNum.String()+".sst")
			_, seen := lost[path]
			if !seen {
				lost[path], err = nil, e.verifyTwice(path, e.readerOptions(), fromPageCache, unpaced)
			}
			if IsUnreadable(err) {
				paths = append(paths, path)
				lost[path], err = e.writePatch(path, int64(t.TableBacking.Size))
			}
			if err != nil {
				return paths, nil, err
			}
			first, last := unversioned(t.Smallest().UserKey), unversioned(t.Largest().UserKey)
			gaps = gaps.with(lost[path].Within(kvpb.Span{Key: first, EndKey: keys.Next(last)})...)
		}
	}
	return paths, gaps, e.options.AllowGaps(db, gaps)
}

// unversioned returns a copy of the user key within an engine key.
func unversioned(k []byte) []byte { return bytes.Clone(k[:max(cockroachkvs.Split(k)-1, 0)]) }

// writePatch writes the patch of a file and returns the spans that it lacks, which may exceed the file's bounds.
func (e *Engines) writePatch(path string, sizeBytes int64) (Gaps, error) {
	file, err := e.FS.Create(path+patchSuffix, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	o := e.tables
	o.DisableValueBlocks = false
	o.FilterPolicy = nil // This makes room, in case the entries compress less well than before.
	c := &entryCopier{
		from: &failFastFS{FS: blockCheckingFS{e.FS}, failed: map[int64]error{}},
		to:   sstable.NewRawWriter(&paddedWriter{uncachedWriter: uncachedWriter{file: file}, room: sizeBytes}, o),
	}
	err = readTable(c.from, path, e.readerOptions(), c.copy)
	if IsUnreadable(err) { // The damage is in a block that concerns the whole file.
		c.lost, err = Gaps{{EndKey: keys.Max}}, nil
	}
	if err := errors.Join(err, c.to.Close()); err != nil {
		return nil, err
	}
	return c.lost, e.verifyTwice(path+patchSuffix, e.readerOptions(), fromPageCache, unpaced)
}

// SalvageSSTable returns an SSTable with the readable entries of a damaged one that has yet to be ingested, and records
// the rest of its span as gaps.
func (e *Engines) SalvageSSTable(path string, sizeBytes int64, span kvpb.Span) ([]byte, error) {
	lost, err := e.writePatch(path, sizeBytes)
	if err != nil {
		return nil, err
	}
	table, err := ReadFile(e.FS, path+patchSuffix)
	if err != nil {
		return nil, err
	}
	gaps := e.Gaps().with(lost.Within(span)...)
	err = e.storePatches(&patchRecord{Files: e.PatchedFiles(), Gaps: gaps})
	return table, errors.Join(err, e.FS.Remove(path+patchSuffix))
}

// entryCopier copies the readable entries of an SSTable with their sequence numbers.
type entryCopier struct {
	from *failFastFS
	to   sstable.RawWriter
	lost Gaps
}

func (c *entryCopier) copy(r *sstable.Reader) error {
	pointsErr := c.copyPoints(r)
	return errors.Join(pointsErr, c.copyRangeTombstones(r))
}

func (c *entryCopier) copyPoints(r *sstable.Reader) error {
	separators, err := blockSeparators(r)
	if err != nil {
		return err
	}
	var start, lostFrom []byte
	for resumed := false; ; resumed = true {
		first, last, err := c.copyRun(r, start)
		if resumed && first != nil {
			c.lost = c.lost.with(kvpb.Span{Key: lostFrom, EndKey: first})
		}
		if first != nil {
			lostFrom = last // Older versions of this key may be in the damaged block.
		}
		switch {
		case err == nil && (first != nil || !resumed):
			return nil
		case err != nil && !IsUnreadable(err):
			return err
		}
		// Resume after the next block boundary.
		reached := keys.Later(start, lostFrom)
		next, _ := slices.BinarySearchFunc(separators, reached, bytes.Compare)
		if err == nil || next == len(separators) {
			c.lost = c.lost.with(kvpb.Span{Key: lostFrom, EndKey: keys.Max})
			return nil
		}
		start = keys.Next(separators[next])
	}
}

// copyRun copies the entries from start up to the end of the file or the next damaged data block. It returns the first
// and the last key that it has read, or nil if there are none.
func (c *entryCopier) copyRun(r *sstable.Reader, start []byte) (first, last []byte, err error) {
	iter, err := r.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
	if err != nil {
		return nil, nil, err
	}
	defer iter.Close()
	// The values of old versions lie in separate blocks. Each damaged one yields one gap.
	lostValues := map[int64]kvpb.Span{}
	for kv := iter.SeekGE(AppendKey(nil, start), 0); kv != nil; kv = iter.Next() {
		last = unversioned(kv.K.UserKey)
		if first == nil {
			first = last
		}
		value, _, err := kv.Value(nil)
		if err == nil {
			err = c.to.Add(kv.K, value, false) // After an error, the writer's Close fails too.
		} else if IsUnreadable(err) {
			offset := c.from.failLastRead(err)
			span, known := lostValues[offset]
			if !known {
				span.Key = last
			}
			lostValues[offset], err = kvpb.Span{Key: span.Key, EndKey: keys.Next(last)}, nil
		}
		if err != nil {
			return first, last, err
		}
	}
	c.lost = c.lost.with(slices.Collect(maps.Values(lostValues))...)
	if iter.Error() != nil {
		c.from.failLastRead(iter.Error())
	}
	return first, last, iter.Error()
}

func (c *entryCopier) copyRangeTombstones(r *sstable.Reader) error {
	iter, err := r.NewRawRangeDelIter(context.Background(), sstable.NoFragmentTransforms, sstable.NoReadEnv)
	if iter == nil || err != nil {
		return err
	}
	defer iter.Close()
	tombstone, err := iter.First()
	for ; tombstone != nil; tombstone, err = iter.Next() {
		if err := c.to.EncodeSpan(tombstone.Clone()); err != nil {
			return err
		}
	}
	return err
}

// blockSeparators returns, for each data block in order, an unversioned key that none of its keys exceeds.
func blockSeparators(r *sstable.Reader) (separators [][]byte, err error) {
	layout, err := r.Layout()
	if err != nil {
		return nil, err
	}
	for _, handle := range layout.Index {
		index, err := r.BlockReader().Read(context.Background(), block.NoReadEnv, nil, handle, blockkind.Metadata,
			func(*block.Metadata, []byte) error { return nil })
		if err != nil {
			return nil, err
		}
		var iter colblk.IndexIter
		err = iter.Init(r.Comparer, index.BlockData(), sstable.NoTransforms)
		for valid := err == nil && iter.First(); valid; valid = iter.Next() {
			separators = append(separators, unversioned(iter.Separator()))
		}
		index.Release()
		if err != nil {
			return nil, err
		}
	}
	return separators, nil
}

// failFastFS reads one file, and does not read a damaged block twice. Each attempt can take seconds, because the disk
// retries or Pebble searches for a flipped bit.
type failFastFS struct {
	vfs.FS
	lastOffset int64
	failed     map[int64]error // by offset
}

func (fs *failFastFS) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	file, err := fs.FS.Open(name, options...)
	if err != nil {
		return nil, err
	}
	return failFastFile{File: file, fs: fs}, nil
}

// failLastRead marks the block that was read last as damaged, and returns its offset.
func (fs *failFastFS) failLastRead(err error) int64 {
	if fs.failed[fs.lastOffset] == nil {
		fs.failed[fs.lastOffset] = err
	}
	return fs.lastOffset
}

type failFastFile struct {
	vfs.File
	fs *failFastFS
}

func (f failFastFile) ReadAt(p []byte, offset int64) (int, error) {
	f.fs.lastOffset = offset
	if err := f.fs.failed[offset]; err != nil {
		return 0, err
	}
	return f.File.ReadAt(p, offset)
}

// paddedWriter gives an SSTable an exact size by inserting zeroes before the last write, which is the footer.
type paddedWriter struct {
	uncachedWriter
	room int64  // the bytes that are left
	held []byte // the latest write
}

// Write implements objstorage.Writable.
func (w *paddedWriter) Write(p []byte) error {
	w.room -= int64(len(p))
	if w.room < 0 {
		return errors.New("the patch is larger than the original")
	}
	err := w.uncachedWriter.Write(w.held)
	w.held = append(w.held[:0], p...)
	return err
}

// Finish implements objstorage.Writable.
func (w *paddedWriter) Finish() (err error) {
	zeroes := make([]byte, windowBytes)
	for ; w.room > 0 && err == nil; w.room -= windowBytes {
		err = w.uncachedWriter.Write(zeroes[:min(w.room, windowBytes)])
	}
	return errors.Join(err, w.uncachedWriter.Write(w.held), w.uncachedWriter.Finish())
}
