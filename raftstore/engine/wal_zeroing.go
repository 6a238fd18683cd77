package engine

import (
	"errors"
	"os"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// zeroingFS writes zeroes ahead of the end of each WAL, as PostgreSQL's wal_init_zero does. Pebble treats them as the
// end of the log, like the old content of a recycled file. This saves a commit two kinds of disk wait:
//   - Syncing a file that has grown also writes its size, which doubles the processor time. For the first hundred
//     megabytes after a start, Pebble has no recycled WALs that are large enough.
//   - A partial write to a page of a recycled file first reads the page, unless it is cached.
type zeroingFS struct{ vfs.FS }

// zeroes is the amount by which a WAL is extended at a time.
var zeroes [128 << 10]byte

// bulkBytes is the size from which a write is assumed to be part of a larger one, which would overtake the zeroes
// before it is synced.
const bulkBytes = 16 << 10

func isWriteAheadLog(path string) bool { return strings.HasSuffix(path, ".log") }

func (fs *zeroingFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	file, err := fs.FS.Create(name, category)
	if err != nil || !isWriteAheadLog(name) {
		return file, err
	}
	return &zeroedFile{File: file}, nil
}

func (fs *zeroingFS) ReuseForWrite(from, to string, category vfs.DiskWriteCategory) (vfs.File, error) {
	file, err := fs.FS.ReuseForWrite(from, to, category)
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &zeroedFile{File: file, size: info.Size()}, nil
}

func (fs *zeroingFS) Unwrap() vfs.FS { return fs.FS }

// zeroedFile is a WAL opened through a zeroingFS.
type zeroedFile struct {
	vfs.File
	written int64 // the offset of the next Write
	zeroed  int64 // the end of the zeroes written so far
	size    int64 // the file's size when it was opened
}

func (f *zeroedFile) Write(p []byte) (int, error) {
	if end := f.written + int64(len(p)); end > f.zeroed && len(p) < bulkBytes {
		page := int64(os.Getpagesize())
		from, length := max(f.written, end/page*page), int64(len(zeroes))
		if end < f.size {
			length = min(length, page)
		}
		n, _ := f.WriteAt(zeroes[from%page:length], from) // The zeroes are only an optimization.
		f.zeroed = from + int64(n)
	}
	n, err := f.File.Write(p)
	f.written += int64(n)
	return n, err
}
