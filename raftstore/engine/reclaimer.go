package engine

import (
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// reclaimer is a file system that gives the room of removed tables back bit by bit. A disk that is
// told of many free blocks at once does nothing else meanwhile: for a table of 64 MiB the log
// waited 70 ms. The idea is that of RocksDB's bytes_max_delete_chunk.
//
// A table loses its name at once and is kept open, so that a crash leaves nothing behind.
type reclaimer struct {
	vfs.FS
	hurry   func() bool       // the room is needed now
	removed chan removedTable // when it is full, tables go at once
	owed    atomic.Int64      // bytes of the tables that wait or shrink
	stop    chan struct{}
	done    sync.WaitGroup
}

// removedTable is a file that has lost a name.
type removedTable struct {
	vfs.File
	sizeBytes int64
}

// So many tables may wait: those of a few ranges. They shrink by reclaimBytes at least every
// reclaimPause, and so fast that all would be gone within reclaimTime.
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
	if err != nil || info.Sys() == nil || info.Size() <= 2*reclaimBytes { // on no real disk, or small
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

// release gives back what is left of a table.
func (r *reclaimer) release(t removedTable) {
	_ = t.Close() // nothing of it is wanted
	r.owed.Add(-t.sizeBytes)
}

// shrink cuts a file down, unless it has another name still: in a checkpoint, or a backup.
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

// close gives all back at once. Nothing may be removed afterwards.
func (r *reclaimer) close() {
	close(r.stop)
	close(r.removed)
	r.done.Wait()
}
