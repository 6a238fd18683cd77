package engine

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// DamageError reports that a store may have lost data that it had made durable. Such a store must not vote or serve.
type DamageError struct {
	Dir   string
	Cause error
}

func (e *DamageError) Error() string { return fmt.Sprintf("store %s is damaged: %v", e.Dir, e.Cause) }

// Unwrap returns the cause.
func (e *DamageError) Unwrap() error { return e.Cause }

func damaged(dir string, cause error) error { return &DamageError{Dir: dir, Cause: cause} }

// Damage that is found while a store is open is recorded in one of two files, which contain the cause.
const (
	// suspectFile makes Open verify all SSTables. Open removes it if they are intact, because then the failed read
	// was transient.
	suspectFile = "SUSPECT"
	// damagedFile makes Open fail. It records damage that the files themselves do not show.
	damagedFile = "DAMAGED"
)

// Entries returns the names of the files and directories that the package creates in a store's directory.
func Entries() []string { return []string{logDir, stateDir, WatermarksFile, suspectFile, damagedFile} }

// MarkDamaged records that the store has lost data, so that it cannot be opened again, and returns a *DamageError.
func (e *Engines) MarkDamaged(cause error) error {
	c := &e.corruption
	c.Lock()
	defer c.Unlock()
	c.found = e.recordDamage(damagedFile, cause)
	return c.found
}

func (e *Engines) recordDamage(name string, cause error) error {
	if err := WriteFile(e.FS, e.FS.PathJoin(e.Dir, name), []byte(cause.Error()+"\n")); err != nil {
		e.options.Logger.Error("failed to record that the store is damaged", "store", e.Dir, "error", err)
	}
	return damaged(e.Dir, cause)
}

// checkNotMarked returns a *DamageError if MarkDamaged has been called for the store.
func checkNotMarked(base vfs.FS, dir string) error {
	cause, err := ReadFile(base, base.PathJoin(dir, damagedFile))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	return damaged(dir, errors.New(strings.TrimSpace(string(cause))))
}

// noteCorruption handles the first read of corrupt data.
func (e *Engines) noteCorruption(what string, cause error) {
	c := &e.corruption
	c.Lock()
	defer c.Unlock()
	if c.found != nil {
		return
	}
	c.found = e.recordDamage(suspectFile, fmt.Errorf("%s is corrupt: %w", what, cause))
	if c.tell != nil {
		c.tell(c.found)
	}
}

// ReadFailed handles the failure to read a file that the caller keeps in LogDir, and returns the error to report.
// Unless the operating system refused the read, the store is marked as damaged.
func (e *Engines) ReadFailed(path string, cause error) error {
	err := readError(e.Dir, path+" cannot be read", cause)
	damage, ok := errors.AsType[*DamageError](err)
	if !ok {
		return err
	}
	c := &e.corruption
	c.Lock()
	defer c.Unlock()
	if c.found = e.recordDamage(damagedFile, damage.Cause); c.tell != nil {
		c.tell(c.found)
	}
	return c.found
}

// OnCorruption registers a function that is called with a *DamageError when corrupt data is first read, or immediately
// if that has already happened. No read of corrupt data returns before tell does.
func (e *Engines) OnCorruption(tell func(error)) {
	c := &e.corruption
	c.Lock()
	defer c.Unlock()
	c.tell = tell
	if c.found != nil {
		tell(c.found)
	}
}

// Damage returns a *DamageError if damage has been recorded since the store was opened, and otherwise nil.
func (e *Engines) Damage() error {
	c := &e.corruption
	c.Lock()
	defer c.Unlock()
	return c.found
}

// readError classifies a failure to open or read a database. It is damage unless the operating system refused an
// operation, for example because of permissions or a full disk.
func readError(dir, database string, err error) error {
	if errno, ok := errors.AsType[syscall.Errno](err); ok && errno != syscall.ENOENT {
		return fmt.Errorf("store %s: %w", dir, err)
	}
	return damaged(dir, fmt.Errorf("%s: %w", database, err))
}

// quickVerifyBytes is the size up to which a database's SSTables are verified at every start. Corruption in a larger
// database is found when the block is read, at the latest by the daily consistency check.
const quickVerifyBytes = 128 << 20

// VerifyTables verifies the block checksums of all SSTables. It returns a *DamageError if one is corrupt.
func (e *Engines) VerifyTables() error { return e.verifyTables(math.MaxUint64) }

// verifyTables is VerifyTables for the databases that are no larger than maxBytes.
func (e *Engines) verifyTables(maxBytes uint64) error {
	if err := e.verifyDatabase(e.Log.DB, logDir, sstable.ReaderOptions{}, maxBytes); err != nil {
		return err
	}
	return e.verifyDatabase(e.State.DB, stateDir, e.readerOptions(), maxBytes)
}

// verifyAtStart verifies the databases that are small, or both if the store is suspect.
func (e *Engines) verifyAtStart() error {
	marker := e.FS.PathJoin(e.Dir, suspectFile)
	if _, err := e.FS.Stat(marker); errors.Is(err, fs.ErrNotExist) {
		return e.verifyTables(quickVerifyBytes)
	}
	if err := e.VerifyTables(); err != nil {
		return err
	}
	if e.Damage() != nil {
		return nil // the marker is about a read that has failed since
	}
	e.options.Logger.Warn("a read returned corrupt data before the restart, but all SSTables are intact; "+
		"check the machine's disk and memory", "store", e.Dir)
	return e.FS.Remove(marker)
}

func (e *Engines) verifyDatabase(db *pebble.DB, dir string, o sstable.ReaderOptions, maxBytes uint64) error {
	// An open iterator keeps compactions from deleting the SSTables that exist now.
	pin, err := db.NewIter(nil)
	if err != nil {
		return err
	}
	defer pin.Close()
	levels, err := db.SSTables()
	if err != nil {
		return err
	}
	var names []string
	var sizeBytes uint64
	for _, t := range slices.Concat(levels...) {
		names = append(names, fileOf(&t))
		sizeBytes += t.Size
	}
	if sizeBytes > maxBytes {
		return nil
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) { // virtual SSTables share files
		path := e.FS.PathJoin(e.Dir, dir, name)
		err := verifyTable(e.FS, path, o)
		if err != nil {
			err = verifyTable(e.FS, path, o) // one bad read does not condemn a store
		}
		// A missing SSTable was created after the iterator and has been compacted since. Pebble has checked that all
		// older ones exist.
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return readError(e.Dir, path+" is corrupt", err)
		}
	}
	return nil
}

func verifyTable(base vfs.FS, path string, o sstable.ReaderOptions) error {
	return readTable(base, path, o, func(r *sstable.Reader) error {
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
