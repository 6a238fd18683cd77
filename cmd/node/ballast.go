package node

import (
	"errors"
	"io/fs"
	"log/slog"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// ballast is a file in the store that takes room on the disk only to give it
// back: when others have filled the disk, or this node has in spite of its
// reserve, removing it lets the node start, flush, compact and delete. It is made
// anew when there is room again.
type ballast struct {
	fs     vfs.FS
	path   string
	size   Size // of the disk, where it is a share
	logger *slog.Logger
	// tried is when it was last made; failing is not repeated at once.
	tried time.Time
}

// Bounds of the ballast: a share of the disk is at most maxBallastBytes; it is
// given back when the room on the disk is less than a share of the reserve, and
// made where so many times the reserve stays.
const (
	maxBallastBytes   = 256 << 20
	ballastNeedShare  = 4
	ballastMakeFactor = 2
	ballastPause      = time.Minute
)

func newBallast(fs vfs.FS, dir string, size Size, logger *slog.Logger) *ballast {
	return &ballast{fs: fs, path: fs.PathJoin(dir, "ballast"), size: size, logger: logger}
}

// keep makes, keeps or gives back the ballast, as the room on the disk asks for.
func (b *ballast) keep(now time.Time, availableBytes, capacityBytes int64) {
	wanted := b.size.bytes
	if b.size.percent > 0 {
		wanted = min(int64(b.size.percent/100*float64(capacityBytes)), maxBallastBytes)
	}
	_, err := b.fs.Stat(b.path)
	present := err == nil
	reserve := reserveBytes(capacityBytes)
	switch {
	case present && (availableBytes < reserve/ballastNeedShare || wanted <= 0):
		if err := b.fs.Remove(b.path); err != nil {
			b.logger.Error("the ballast can't be given back", "path", b.path, "error", err)
			return
		}
		if wanted > 0 {
			b.logger.Error(
				"the disk is full: the ballast is given back, so that data can be deleted; make room, it is the last",
				"path", b.path, "availableBytes", availableBytes)
		}
	case errors.Is(err, fs.ErrNotExist) && wanted > 0 && availableBytes > ballastMakeFactor*reserve+wanted &&
		now.Sub(b.tried) > ballastPause:
		b.tried = now
		if err := b.make(wanted); err != nil {
			b.logger.Warn("no ballast could be made", "path", b.path, "error", err)
			_ = b.fs.Remove(b.path)
		}
	}
}

func (b *ballast) make(size int64) error {
	f, err := b.fs.Create(b.path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	// A file system that can't allocate gets zeros written.
	if err = f.Preallocate(0, size); err != nil {
		zeros := make([]byte, 1<<20)
		for err = nil; size > 0 && err == nil; size -= int64(len(zeros)) {
			_, err = f.Write(zeros[:min(size, int64(len(zeros)))])
		}
	}
	return errors.Join(err, f.Sync(), f.Close())
}
