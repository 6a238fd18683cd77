package engine

import (
	"errors"
	"fmt"
	"sync"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/kv/faultinject"
)

// diskWatch tracks the disk operations in progress, to detect stalls. It covers only writes and syncs, because most
// reads are served from caches.
type diskWatch struct {
	mu   sync.Mutex
	next uint64                   // guarded by mu
	open map[uint64]DiskOperation // guarded by mu; by sequence number
}

// DiskOperation is a disk operation in progress.
type DiskOperation struct {
	What, Path string
	Began      time.Time
}

// String implements fmt.Stringer.
func (o DiskOperation) String() string {
	return fmt.Sprintf("%s %s, which began %s ago", o.What, o.Path, time.Since(o.Began).Round(time.Millisecond))
}

func (w *diskWatch) begin(what, path string) uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.open == nil {
		w.open = map[uint64]DiskOperation{}
	}
	w.next++
	w.open[w.next] = DiskOperation{What: what, Path: path, Began: time.Now()}
	return w.next
}

func (w *diskWatch) end(id uint64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.open, id)
}

func (w *diskWatch) oldest() (o DiskOperation, ok bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, each := range w.open {
		if !ok || each.Began.Before(o.Began) {
			o, ok = each, true
		}
	}
	return o, ok
}

// watchedFS reports write operations to a diskWatch. It also ends the process if a write or sync of a WAL fails,
// because Pebble would continue for a while with a log whose content is unknown. It must be used as a pointer, because
// Pebble compares file systems.
type watchedFS struct {
	vfs.FS
	watch *diskWatch
	fatal func(error) // see Options
}

var _ vfs.FS = (*watchedFS)(nil)

func (f *watchedFS) file(path string, file vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return &watchedFile{File: file, path: path, watch: f.watch, fatal: f.fatal}, nil
}

func (f *watchedFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	defer f.watch.end(f.watch.begin("creating", name))
	file, err := f.FS.Create(name, category)
	return f.file(name, file, err)
}

func (f *watchedFS) OpenReadWrite(
	name string, category vfs.DiskWriteCategory, options ...vfs.OpenOption,
) (vfs.File, error) {
	file, err := f.FS.OpenReadWrite(name, category, options...)
	return f.file(name, file, err)
}

func (f *watchedFS) OpenDir(name string) (vfs.File, error) {
	file, err := f.FS.OpenDir(name)
	return f.file(name, file, err)
}

func (f *watchedFS) ReuseForWrite(from, to string, category vfs.DiskWriteCategory) (vfs.File, error) {
	defer f.watch.end(f.watch.begin("reusing", to))
	file, err := f.FS.ReuseForWrite(from, to, category)
	return f.file(to, file, err)
}

func (f *watchedFS) Link(from, to string) error {
	defer f.watch.end(f.watch.begin("linking", to))
	return f.FS.Link(from, to)
}

func (f *watchedFS) Rename(from, to string) error {
	defer f.watch.end(f.watch.begin("renaming", to))
	return f.FS.Rename(from, to)
}

func (f *watchedFS) Remove(name string) error {
	defer f.watch.end(f.watch.begin("removing", name))
	return f.FS.Remove(name)
}

func (f *watchedFS) Unwrap() vfs.FS { return f.FS }

// watchedFile is a file opened through a watchedFS.
type watchedFile struct {
	vfs.File
	path  string
	watch *diskWatch
	fatal func(error)
}

// written ends the process if err is an error of a WAL. If the fatal function returns, as in simulations, the node has
// been cut off from all others and continues as if the write had succeeded.
func (f *watchedFile) written(err error) error {
	if err == nil || !isWriteAheadLog(f.path) {
		return err
	}
	if errors.Is(err, syscall.ENOSPC) {
		err = fmt.Errorf("%w; free some disk space, then restart the node", err)
	}
	if !faultinject.Broken(faultinject.SyncErrorsAreFatal) {
		f.fatal(fmt.Errorf("failed to write the Raft log: %w", err))
	}
	return nil
}

func (f *watchedFile) Write(p []byte) (int, error) {
	defer f.watch.end(f.watch.begin("writing", f.path))
	n, err := f.File.Write(p)
	if err = f.written(err); err == nil {
		n = len(p)
	}
	return n, err
}

func (f *watchedFile) WriteAt(p []byte, at int64) (int, error) {
	defer f.watch.end(f.watch.begin("writing", f.path))
	return f.File.WriteAt(p, at)
}

func (f *watchedFile) Preallocate(offset, length int64) error {
	defer f.watch.end(f.watch.begin("allocating", f.path))
	return f.File.Preallocate(offset, length)
}

func (f *watchedFile) Sync() error {
	defer f.watch.end(f.watch.begin("syncing", f.path))
	return f.written(f.File.Sync())
}

func (f *watchedFile) SyncData() error {
	defer f.watch.end(f.watch.begin("syncing", f.path))
	return f.written(f.File.SyncData())
}

func (f *watchedFile) SyncTo(length int64) (bool, error) {
	defer f.watch.end(f.watch.begin("syncing", f.path))
	full, err := f.File.SyncTo(length)
	return full, f.written(err)
}
