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

// writeBehind has the disk begin to write the last window of a file of some size, and the
// system's cache forget the one that was written a while before.
func writeBehind(f vfs.File, sizeBytes int64) {
	const underWay = 8 * windowBytes
	if fd := f.Fd(); fd != vfs.InvalidFd {
		_ = unix.SyncFileRange(int(fd), sizeBytes-windowBytes, windowBytes, unix.SYNC_FILE_RANGE_WRITE)
		if sizeBytes >= underWay {
			_ = unix.Fadvise(int(fd), sizeBytes-underWay, windowBytes, unix.FADV_DONTNEED)
		}
	}
}
