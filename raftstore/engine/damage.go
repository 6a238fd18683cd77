package engine

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// DamageError reports that a store may have lost data that it had made durable. Such a store must not vote or serve.
type DamageError struct {
	Dir   string
	Cause error
	// LogIntact is set if the damage is known to be confined to the state engine.
	LogIntact bool
}

func (e *DamageError) Error() string { return fmt.Sprintf("store %s is damaged: %v", e.Dir, e.Cause) }

// Unwrap returns the cause.
func (e *DamageError) Unwrap() error { return e.Cause }

func damaged(dir string, cause error) error { return &DamageError{Dir: dir, Cause: cause} }

// Damage that is found while a store is open is recorded in one of two files, which contain the cause.
const (
	// suspectFile makes Open verify all SSTables. Open removes it once it has patched them, or if they are intact,
	// because then the failed read was transient.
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
	err := readError(e.Dir, path+" cannot be read", markCorruption(cause))
	damage, ok := errors.AsType[*DamageError](err)
	if !ok {
		return err
	}
	c := &e.corruption
	c.Lock()
	defer c.Unlock()
	c.found = e.recordDamage(damagedFile, damage.Cause)
	if c.tell != nil {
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

// IsUnreadable reports whether an error of a read means that the data is lost. It does not if the read was canceled or
// the operating system refused an operation, for example because of permissions or a full disk.
func IsUnreadable(err error) bool {
	if err == nil || errors.Is(err, context.Canceled) {
		return false
	}
	errno, refused := errors.AsType[syscall.Errno](err)
	return !refused || errno == syscall.ENOENT || pebble.IsCorruptionError(err)
}

// readError classifies a failure to open or read a database.
func readError(dir, database string, err error) error {
	if !IsUnreadable(err) {
		return fmt.Errorf("store %s: %w", dir, err)
	}
	return damaged(dir, fmt.Errorf("%s: %w", database, err))
}

// clearSuspicion forgets the failed reads, after all SSTables have been verified or patched.
func (e *Engines) clearSuspicion() error {
	c := &e.corruption
	c.Lock()
	defer c.Unlock()
	c.found = nil
	return e.FS.RemoveAll(e.FS.PathJoin(e.Dir, suspectFile))
}
