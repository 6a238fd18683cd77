// Package crashfs provides an in-memory file system that can be crashed while it is in use.
package crashfs

import (
	"io"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// FS is Pebble's crashable vfs.MemFS, with a workaround. Three of its methods take a read lock twice, and deadlock if
// CrashClone asks for the write lock in between. FS keeps them from running at the same time as CrashClone.
type FS struct {
	*vfs.MemFS
	cloning sync.RWMutex
}

// New returns an empty file system.
func New() *FS { return &FS{MemFS: vfs.NewCrashableMem()} }

// CrashClone returns a copy of the files as a crash would leave them.
func (f *FS) CrashClone(c vfs.CrashCloneCfg) *FS {
	f.cloning.Lock()
	defer f.cloning.Unlock()
	return &FS{MemFS: f.MemFS.CrashClone(c)}
}

// Link implements vfs.FS.
func (f *FS) Link(from, to string) error {
	f.cloning.RLock()
	defer f.cloning.RUnlock()
	return f.MemFS.Link(from, to)
}

// Lock implements vfs.FS.
func (f *FS) Lock(name string) (io.Closer, error) {
	f.cloning.RLock()
	defer f.cloning.RUnlock()
	return f.MemFS.Lock(name)
}

// ReuseForWrite implements vfs.FS.
func (f *FS) ReuseForWrite(from, to string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f.cloning.RLock()
	defer f.cloning.RUnlock()
	return f.MemFS.ReuseForWrite(from, to, category)
}
