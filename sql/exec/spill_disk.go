package exec

import (
	"errors"
	"fmt"
	"math/bits"
	"sync/atomic"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Disk is the temporary storage to which a node's queries spill rows that do not fit in memory. It is safe for
// concurrent use.
type Disk struct {
	fs  vfs.FS
	dir string
	// whole is the node's Disk if this is the part of a role, and otherwise nil.
	whole       *Disk
	limit, used atomic.Int64
	// most is the limit derived from the last call of SetAvailable, or 0 if there was none.
	most   atomic.Int64
	serial *atomic.Uint64
}

// NewDisk returns a Disk that holds at most limit bytes, or any amount if limit is 0. It must have the directory to
// itself, because it removes the files that a crash may have left there.
func NewDisk(fs vfs.FS, dir string, limit int64) (*Disk, error) {
	if err := fs.RemoveAll(dir); err != nil {
		return nil, fmt.Errorf("removing temporary files: %w", err)
	}
	if err := fs.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("creating the temporary file directory: %w", err)
	}
	d := &Disk{fs: fs, dir: dir, serial: new(atomic.Uint64)}
	d.SetLimit(limit)
	return d, nil
}

// ForRole returns the part of d for the queries of a role, or nil if d is nil. It has no limit of its own yet.
func (d *Disk) ForRole() *Disk {
	if d == nil {
		return nil
	}
	return &Disk{fs: d.fs, dir: d.dir, whole: d, serial: d.serial}
}

// SetLimit changes the limit in bytes for later writes. 0 means no limit.
func (d *Disk) SetLimit(limit int64) { d.limit.Store(limit) }

// Used returns the total size of the temporary files, in bytes.
func (d *Disk) Used() int64 { return d.used.Load() }

// SetAvailable reports how many more bytes the file system can hold. Spilling beyond that fails with SQLSTATE 53100.
func (d *Disk) SetAvailable(bytes int64) { d.most.Store(max(d.used.Load()+bytes, 1)) }

// grow reserves n bytes.
func (d *Disk) grow(n int64) (err error) {
	used, limit, most := d.used.Add(n), d.limit.Load(), d.most.Load()
	exceeds := limit > 0 && used > limit
	switch {
	case exceeds && d.whole != nil:
		err = pgerror.Newf(pgerror.ConfigurationLimitExceeded,
			"temporary files of the role exceed its budget_temp_disk (%dkB)", limit>>10).
			WithHint("Raise that or budget_memory with ALTER ROLE, or run fewer large queries at a time.")
	case exceeds:
		err = pgerror.Newf(pgerror.ConfigurationLimitExceeded,
			"temporary files of all queries exceed --max-sql-disk (%dkB)", limit>>10).
			WithHint("Raise --max-sql-disk or --max-sql-memory, or run fewer large queries at a time.")
	case most > 0 && used > most:
		err = diskFull()
	case d.whole != nil:
		err = d.whole.grow(n)
	}
	if err != nil {
		d.used.Add(-n)
	}
	return err
}

// shrink releases n bytes.
func (d *Disk) shrink(n int64) {
	for ; d != nil; d = d.whole {
		d.used.Add(-n)
	}
}

func diskFull() *pgerror.Error {
	return pgerror.New(pgerror.DiskFull, "could not write to a temporary file: the disk is full").
		WithHint("Free space on the store's disk, or raise --max-sql-memory.")
}

// tempFile is the temporary file of an execution. It is unlinked as soon as it is created, so that the operating system
// reclaims it however the execution or the process ends. Space is allocated in extents, which are reused after their
// rows have been read.
type tempFile struct {
	disk  *Disk
	limit int64 // in bytes; 0 means no limit
	file  vfs.File
	end   int64
	free  [extentClasses][]int64 // offsets of the free extents, by size class
	raw   []byte                 // buffer for the chunk being written or read
	// tuples lists the field types of the records that were written, and numbers is its inverse.
	tuples  []*types.T
	numbers map[*types.T]int
}

// Successive extents of a run double in size, because most runs are short.
const (
	firstExtent   = 16 << 10
	extentClasses = 9 // up to 4 MiB
)

func extentClass(n int) int       { return min(n, extentClasses-1) }
func extentBytes(class int) int64 { return firstExtent << class }

// allocate allocates an extent and returns its offset.
func (f *tempFile) allocate(class int) (int64, error) {
	if free := f.free[class]; len(free) > 0 {
		f.free[class] = free[:len(free)-1]
		return free[len(free)-1], nil
	}
	size := extentBytes(class)
	if f.limit > 0 && f.end+size > f.limit {
		return 0, pgerror.Newf(pgerror.ConfigurationLimitExceeded,
			"temporary file size exceeds temp_file_limit (%dkB)", f.limit>>10)
	}
	if err := f.disk.grow(size); err != nil {
		return 0, err
	}
	if f.file == nil {
		name := f.disk.fs.PathJoin(f.disk.dir, fmt.Sprint(f.disk.serial.Add(1)))
		file, err := f.disk.fs.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
		if err == nil {
			if err = f.disk.fs.Remove(name); err != nil {
				_ = file.Close()
			}
		}
		if err != nil {
			f.disk.shrink(size)
			return 0, diskError(err)
		}
		f.file = file
	}
	f.end += size
	return f.end - size, nil
}

// close closes the file and releases its disk space.
func (f *tempFile) close() {
	if f.file != nil {
		_ = f.file.Close() // the contents are no longer needed
	}
	f.disk.shrink(f.end)
	f.file, f.end, f.free, f.raw, f.tuples, f.numbers = nil, 0, [extentClasses][]int64{}, nil, nil, nil
}

func diskError(err error) error {
	if errors.Is(err, syscall.ENOSPC) {
		return diskFull().WithCause(err)
	}
	return fmt.Errorf("temporary file: %w", err)
}

// run is a sequence of chunks in a temporary file.
type run struct {
	file    *tempFile
	extents []int64 // file offsets; extent n has class extentClass(n)
	dropped int     // number of leading extents that have been freed
	length  int64
	rows    int64
	// largest is the in-memory size of the run's largest chunk.
	largest int64
	// If indexed is set, chunks records the offset and the first row number of each chunk.
	indexed bool
	chunks  []chunkStart
}

type chunkStart struct{ at, row int64 }

// locate maps an offset in a run to an extent and an offset within it.
func locate(at int64) (extent int, offset int64) {
	const doubling = firstExtent * (1<<(extentClasses-1) - 1) // total size of the extents below the last class
	if at >= doubling {
		size := extentBytes(extentClasses - 1)
		return extentClasses - 1 + int((at-doubling)/size), (at - doubling) % size
	}
	extent = bits.Len64(uint64(at/firstExtent+1)) - 1
	return extent, at - firstExtent*(1<<extent-1)
}

// append writes p at the end of the run.
func (r *run) append(p []byte) error {
	for len(p) > 0 {
		extent, offset := locate(r.length)
		class := extentClass(extent)
		if extent == len(r.extents) {
			at, err := r.file.allocate(class)
			if err != nil {
				return err
			}
			r.extents = append(r.extents, at)
		}
		n := min(int64(len(p)), extentBytes(class)-offset)
		if _, err := r.file.file.WriteAt(p[:n], r.extents[extent]+offset); err != nil {
			return diskError(err)
		}
		r.length += n
		p = p[n:]
	}
	return nil
}

// readAt fills p with the bytes at an offset of the run.
func (r *run) readAt(p []byte, at int64) error {
	for len(p) > 0 {
		extent, offset := locate(at)
		n := min(int64(len(p)), extentBytes(extentClass(extent))-offset)
		if _, err := r.file.file.ReadAt(p[:n], r.extents[extent]+offset); err != nil {
			return diskError(err)
		}
		at += n
		p = p[n:]
	}
	return nil
}

// drop frees the extents that lie entirely before an offset.
func (r *run) drop(before int64) {
	extent, _ := locate(before)
	for ; r.dropped < min(extent, len(r.extents)); r.dropped++ {
		class := extentClass(r.dropped)
		r.file.free[class] = append(r.file.free[class], r.extents[r.dropped])
	}
}

// release frees all extents.
func (r *run) release() {
	for ; r.dropped < len(r.extents); r.dropped++ {
		class := extentClass(r.dropped)
		r.file.free[class] = append(r.file.free[class], r.extents[r.dropped])
	}
	r.extents, r.dropped, r.length, r.rows, r.chunks = nil, 0, 0, 0, nil
}
