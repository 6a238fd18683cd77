package engine

import (
	"strings"
	"sync"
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
	hurry   func() bool   // the room is needed now
	removed chan vfs.File // when it is full, tables go at once
	stop    chan struct{}
	done    sync.WaitGroup
}

// So many tables may wait, and so much of one goes after each pause.
const (
	reclaimQueue = 32
	reclaimBytes = 256 << 10
	reclaimPause = 10 * time.Millisecond
)

func newReclaimer(fs vfs.FS, hurry func() bool) *reclaimer {
	r := &reclaimer{FS: fs, hurry: hurry, removed: make(chan vfs.File, reclaimQueue), stop: make(chan struct{})}
	r.done.Go(func() {
		for f := range r.removed {
			r.shrink(f)
			_ = f.Close() // nothing of it is wanted
		}
	})
	return r
}

// Remove implements vfs.FS.
func (r *reclaimer) Remove(name string) error {
	if !strings.HasSuffix(name, ".sst") || !r.isLarge(name) {
		return r.FS.Remove(name)
	}
	f, err := r.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		return r.FS.Remove(name)
	}
	if err = r.FS.Remove(name); err == nil {
		select {
		case r.removed <- f:
			return nil
		default:
		}
	}
	_ = f.Close()
	return err
}

// isLarge reports whether a file is on a real disk and takes several steps.
func (r *reclaimer) isLarge(name string) bool {
	info, err := r.Stat(name)
	return err == nil && info.Sys() != nil && info.Size() > 2*reclaimBytes
}

// shrink cuts a file down, unless it has another name still: in a checkpoint, or a backup.
func (r *reclaimer) shrink(f vfs.File) {
	var stat syscall.Stat_t
	if syscall.Fstat(int(f.Fd()), &stat) != nil || stat.Nlink > 0 {
		return
	}
	for size := stat.Size - reclaimBytes; size > 0 && !r.hurry() && syscall.Ftruncate(int(f.Fd()), size) == nil; size -= reclaimBytes {
		select {
		case <-time.After(reclaimPause):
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
