package node

import (
	"errors"
	"io/fs"
	"log/slog"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// ballast is a file that reserves disk space. If the disk fills up, deleting the file lets the node start, flush,
// compact and delete data. The file is created again when there is enough free space.
type ballast struct {
	fs     vfs.FS
	path   string
	size   Size // a percentage refers to the disk's capacity
	logger *slog.Logger
	// tried is the time of the last attempt to create the file.
	tried time.Time
}

// A ballast size that is given as a percentage is capped at maxBallastBytes. The file is deleted when the free space
// falls below 1/ballastNeedShare of the disk reserve. It is created if ballastMakeFactor times the reserve would remain
// free, at most once per ballastPause.
const (
	maxBallastBytes   = 256 << 20
	ballastNeedShare  = 4
	ballastMakeFactor = 2
	ballastPause      = time.Minute
)

func newBallast(fs vfs.FS, dir string, size Size, logger *slog.Logger) *ballast {
	return &ballast{fs: fs, path: fs.PathJoin(dir, "ballast"), size: size, logger: logger}
}

// keep creates or deletes the ballast file according to the free disk space.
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
			b.logger.Error("failed to delete the ballast file", "path", b.path, "error", err)
			return
		}
		if wanted > 0 {
			b.logger.Error(
				"the disk is full; deleted the ballast file, which was the last reserve; free disk space now",
				"path", b.path, "availableBytes", availableBytes)
		}
	case errors.Is(err, fs.ErrNotExist) && wanted > 0 && availableBytes > ballastMakeFactor*reserve+wanted &&
		now.Sub(b.tried) > ballastPause:
		b.tried = now
		if err := b.make(wanted); err != nil {
			b.logger.Warn("failed to create the ballast file", "path", b.path, "error", err)
			_ = b.fs.Remove(b.path)
		}
	}
}

func (b *ballast) make(size int64) error {
	f, err := b.fs.Create(b.path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	// If the file system cannot preallocate, write zeros.
	if err = f.Preallocate(0, size); err != nil {
		zeros := make([]byte, 1<<20)
		for err = nil; size > 0 && err == nil; size -= int64(len(zeros)) {
			_, err = f.Write(zeros[:min(size, int64(len(zeros)))])
		}
	}
	return errors.Join(err, f.Sync(), f.Close())
}
