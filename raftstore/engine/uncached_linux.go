package engine

import (
	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/sys/unix"
)

// These are advice: a file that doesn't take it is as correct.

// setDirect has a file's reads go past the system's cache.
func setDirect(f vfs.File) {
	if fd := f.Fd(); fd != vfs.InvalidFd {
		_, _ = unix.FcntlInt(fd, unix.F_SETFL, unix.O_DIRECT)
	}
}

// dropCached has the system's cache forget a file that is synced.
func dropCached(f vfs.File) {
	if fd := f.Fd(); fd != vfs.InvalidFd {
		_ = unix.Fadvise(int(fd), 0, 0, unix.FADV_DONTNEED)
	}
}
