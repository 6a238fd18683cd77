package engine

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// This file verifies the block checksums of SSTables, when a store opens and for the scrub.

// SSTableID identifies an SSTable file of a store.
type SSTableID struct {
	Database string // the name of its directory
	Number   uint64
}

// Compare orders files by database and then by age. The zero value comes first.
func (id SSTableID) Compare(other SSTableID) int {
	return cmp.Or(cmp.Compare(id.Database, other.Database), cmp.Compare(id.Number, other.Number))
}

// SSTableFile is a file that a database uses.
type SSTableFile struct {
	SSTableID
	// UsedBytes is less than the size of the file if parts of it have been excised.
	UsedBytes int64

	db   *pebble.DB
	path string
}

// SSTableFiles returns the files of both databases in order.
func (e *Engines) SSTableFiles() ([]SSTableFile, error) {
	log, logErr := e.filesOf(e.Log.DB, logDir)
	state, stateErr := e.filesOf(e.State.db, stateDir)
	return append(log, state...), errors.Join(logErr, stateErr)
}

func (e *Engines) filesOf(db *pebble.DB, dir string) (files []SSTableFile, err error) {
	levels, err := db.SSTables()
	tables := slices.Concat(levels...)
	slices.SortFunc(tables, func(a, b pebble.SSTableInfo) int { return cmp.Compare(a.BackingSSTNum, b.BackingSSTNum) })
	for i, t := range tables {
		if i == 0 || t.BackingSSTNum != tables[i-1].BackingSSTNum {
			id := SSTableID{Database: dir, Number: uint64(t.BackingSSTNum)}
			files = append(files, SSTableFile{SSTableID: id, db: db, path: e.FS.PathJoin(e.Dir, dir, fileOf(&t))})
		}
		files[len(files)-1].UsedBytes += int64(t.Size)
	}
	return files, err
}

// Pace is called with the size of each block before the block is read. It may wait, or stop the work by returning the
// error of a context.
type Pace func(bytes int) error

func unpaced(int) error { return nil }

// Scrub verifies a file as it is on the disk, bypassing the block cache and the page cache. It reports damage as any
// other read does; see OnCorruption.
func (e *Engines) Scrub(f *SSTableFile, pace Pace) error {
	err := e.verifyFile(f, fromDisk, pace)
	if IsUnreadable(err) {
		e.noteCorruption(f.path, err)
	}
	return err
}

// VerifySSTable verifies an SSTable that was built for the state engine, as it is on the disk.
func (e *Engines) VerifySSTable(path string, pace Pace) error {
	return e.verifyTwice(path, e.readerOptions(), fromDisk, pace)
}

// readSource says whether a verification may use the page cache.
type readSource int

const (
	fromPageCache readSource = iota
	fromDisk
)

// verifyTwice repeats a verification that fails, because one bad read does not condemn a file.
func (e *Engines) verifyTwice(path string, o sstable.ReaderOptions, source readSource, pace Pace) (err error) {
	for range 2 {
		from := e.FS
		if source == fromDisk {
			from = &directFS{FS: e.FS}
		}
		err = verifyTable(from, path, o, pace)
		if !IsUnreadable(err) {
			break
		}
	}
	return err
}

// verifyFile ignores a file that a compaction has made obsolete since it was listed. Pinning the files instead would
// keep their space from being freed.
func (e *Engines) verifyFile(f *SSTableFile, source readSource, pace Pace) error {
	var o sstable.ReaderOptions
	if f.Database == stateDir {
		o = e.readerOptions()
	}
	err := e.verifyTwice(f.path, o, source, pace)
	if !IsUnreadable(err) {
		return err
	}
	current, listErr := e.filesOf(f.db, f.Database)
	if !slices.ContainsFunc(current, func(c SSTableFile) bool { return c.SSTableID == f.SSTableID }) {
		return listErr
	}
	return err
}

// quickVerifyBytes is the size up to which a database's SSTables are verified at every start. Corruption in a larger
// database is found when the block is read, at the latest by the scrub.
const quickVerifyBytes = 128 << 20

func (e *Engines) isSuspect() bool {
	_, err := e.FS.Stat(e.FS.PathJoin(e.Dir, suspectFile))
	return !errors.Is(err, fs.ErrNotExist)
}

// verifyAtStart verifies a database if it is small or the store is suspect.
func (e *Engines) verifyAtStart(db *pebble.DB, dir string) error {
	files, err := e.filesOf(db, dir)
	if err != nil {
		return err
	}
	thorough := e.options.VerifyAll || e.isSuspect()
	var sizeBytes int64
	for _, f := range files {
		sizeBytes += f.UsedBytes
	}
	if sizeBytes > quickVerifyBytes {
		if !thorough {
			return nil
		}
		e.options.Logger.Info("verifying all SSTables", "database", dir, "files", len(files), "bytes", sizeBytes)
	}
	if thorough {
		for _, f := range files {
			evict(e.FS, f.path) // The page cache may hide what the scrub has found on the disk.
		}
	}
	for _, f := range files {
		if err := e.verifyFile(&f, fromPageCache, unpaced); err != nil {
			return readError(e.Dir, f.path+" is corrupt", err)
		}
	}
	return nil
}

// evict removes a file from the page cache, if that is possible.
func evict(from vfs.FS, path string) {
	file, err := from.Open(path)
	if err == nil {
		dropCached(file)
		_ = file.Close()
	}
}

func verifyTable(base vfs.FS, path string, o sstable.ReaderOptions, pace Pace) error {
	return readTable(blockCheckingFS{base}, path, o, func(r *sstable.Reader) error {
		layout, err := r.Layout() // reads and verifies the indexes
		if err != nil {
			return err
		}
		var content []byte
		for _, b := range append(contentBlocks(layout), layout.RangeDel, layout.RangeKey) {
			if b.Length == 0 {
				continue
			}
			length := int(b.Length + block.TrailerLen)
			if err := pace(length); err != nil {
				return err
			}
			content = slices.Grow(content[:0], length)[:length]
			if err := r.BlockReader().Readable().ReadAt(context.Background(), content, int64(b.Offset)); err != nil {
				return err
			}
			if err := block.ValidateChecksum(r.BlockReader().ChecksumType(), content, b); err != nil {
				return err
			}
		}
		return nil
	})
}
