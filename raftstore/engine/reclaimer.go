package engine

import (
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// reclaimer is a file system that frees the space of deleted SSTables gradually. Freeing many blocks at once stalls the
// disk: deleting a 64 MiB SSTable delayed the Raft log by 70 ms. RocksDB's bytes_max_delete_chunk does the same.
//
// An SSTable is unlinked immediately and kept open while it shrinks, so a crash leaves nothing behind.
type reclaimer struct {
	vfs.FS
	hurry   func() bool       // reports whether the space is needed immediately
	removed chan removedTable // if it is full, SSTables are freed immediately
	owed    atomic.Int64      // total bytes of the SSTables that are queued or shrinking
	stop    chan struct{}
	done    sync.WaitGroup
}

// removedTable is an SSTable that has been unlinked but is still open.
type removedTable struct {
	vfs.File
	sizeBytes int64
}

// The queue holds the SSTables of a few ranges. A file shrinks by reclaimBytes at least once per reclaimPause, and fast
// enough that the whole queue would be freed within reclaimTime.
const (
	reclaimQueue = 512
	reclaimBytes = 256 << 10
	reclaimPause = 50 * time.Millisecond
	reclaimTime  = time.Minute
)

func newReclaimer(fs vfs.FS, hurry func() bool) *reclaimer {
	r := &reclaimer{FS: fs, hurry: hurry, removed: make(chan removedTable, reclaimQueue), stop: make(chan struct{})}
	r.done.Go(func() {
		for t := range r.removed {
			r.shrink(t)
			r.release(t)
		}
	})
	return r
}

// Remove implements vfs.FS.
func (r *reclaimer) Remove(name string) error {
	if !strings.HasSuffix(name, ".sst") {
		return r.FS.Remove(name)
	}
	info, err := r.Stat(name)
	if err != nil || info.Sys() == nil || info.Size() <= 2*reclaimBytes { // The file is small or not on a real disk.
		return r.FS.Remove(name)
	}
	f, err := r.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return r.FS.Remove(name)
	}
	t := removedTable{f, info.Size()}
	r.owed.Add(t.sizeBytes)
	if err = r.FS.Remove(name); err == nil {
		select {
		case r.removed <- t:
			return nil
		default:
		}
	}
	r.release(t)
	return err
}

// release frees the rest of an SSTable.
func (r *reclaimer) release(t removedTable) {
	_ = t.Close() // The file is being deleted, so an error does not matter.
	r.owed.Add(-t.sizeBytes)
}

// shrink truncates a file step by step, unless a checkpoint or a backup still has a link to it.
func (r *reclaimer) shrink(f vfs.File) {
	var stat syscall.Stat_t
	if syscall.Fstat(int(f.Fd()), &stat) != nil || stat.Nlink > 0 {
		return
	}
	for size := stat.Size - reclaimBytes; size > 0 && !r.hurry() &&
		syscall.Ftruncate(int(f.Fd()), size) == nil; size -= reclaimBytes {
		select {
		case <-time.After(min(reclaimPause, reclaimTime/time.Duration(r.owed.Load()/reclaimBytes))):
		case <-r.stop:
			return
		}
	}
}

// Unwrap implements vfs.FS.
func (r *reclaimer) Unwrap() vfs.FS { return r.FS }

// close frees all queued files immediately. Remove must not be called afterwards.
func (r *reclaimer) close() {
	close(r.stop)
	close(r.removed)
	r.done.Wait()
}
