package engine

import (
	"errors"
	"os"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// zeroingFS keeps zeroes written ahead of write-ahead logs, as PostgreSQL's wal_init_zero does. Like
// what is left in a file that it uses again, they are a log's end to Pebble. They spare commits two
// waits for the disk:
//   - The sync of a file that has grown writes the file's size as well, and takes twice the processor
//     time. Pebble has no old files that are large enough for the first hundred megabytes after a start.
//   - A page of an old file is read before a part of it is written, unless the system's cache has it.
type zeroingFS struct{ vfs.FS }

// zeroes is what a log is made longer by at a time.
var zeroes [128 << 10]byte

// bulkBytes is from which size on a write is taken for a part of a larger one, which would get
// past the zeroes before it is synced.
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

// zeroedFile is a write-ahead log of a zeroingFS.
type zeroedFile struct {
	vfs.File
	written int64 // where the next Write goes
	zeroed  int64 // up to where zeroes were written
	size    int64 // of the file when it was opened
}

func (f *zeroedFile) Write(p []byte) (int, error) {
	if end := f.written + int64(len(p)); end > f.zeroed && len(p) < bulkBytes {
		page := int64(os.Getpagesize())
		from, length := max(f.written, end/page*page), int64(len(zeroes))
		if end < f.size {
			length = min(length, page)
		}
		n, _ := f.WriteAt(zeroes[from%page:length], from) // the log is as good without them
		f.zeroed = from + int64(n)
	}
	n, err := f.File.Write(p)
	f.written += int64(n)
	return n, err
}
