package engine

import (
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"time"
	"unsafe"

	"github.com/cockroachdb/pebble/v2/objstorage"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// This file keeps Raft snapshots out of the page cache. A range that moves is read once and written once. Caching it
// would evict the data that clients use, and allocating the pages would cost more than the rest of the transfer. So the
// sender reads its SSTables with direct I/O, and the receiver drops each written window from the cache.

const (
	// directAlignment is the alignment in bytes of buffers, offsets and lengths for direct I/O. It is the largest
	// common disk block size.
	directAlignment = 4 << 10
	// windowBytes is the size of one read or write. A sync of the Raft log may have to wait for one.
	windowBytes = 256 << 10
)

// newWindow returns an empty buffer that is aligned for direct I/O.
func newWindow() []byte {
	b := make([]byte, windowBytes+directAlignment)
	skip := int(-uintptr(unsafe.Pointer(&b[0])) % directAlignment)
	return b[skip : skip : skip+windowBytes]
}

// uncachedWriter writes a new SSTable and syncs it incrementally. A disk flushes all of its pending writes together, so
// the Raft log's next sync would otherwise wait for the whole file.
type uncachedWriter struct {
	file   vfs.File
	window []byte // buffered data
	// nextSync leaves a pause after each sync that is as long as the sync took, so a slow disk gets larger writes.
	nextSync time.Time
}

var _ objstorage.Writable = (*uncachedWriter)(nil)

// Write implements objstorage.Writable.
func (w *uncachedWriter) Write(p []byte) error {
	for len(p) > 0 {
		n := min(len(p), windowBytes-len(w.window))
		w.window, p = append(w.window, p[:n]...), p[n:]
		if len(w.window) == windowBytes {
			if err := w.writeWindow(); err != nil {
				return err
			}
		}
	}
	return nil
}

// readFrom copies r to the file.
func (w *uncachedWriter) readFrom(r io.Reader) error {
	window := copyWindows.Get().(*[windowBytes]byte)
	defer copyWindows.Put(window)
	for w.window = window[:0]; ; {
		n, err := r.Read(window[len(w.window):])
		w.window = window[:len(w.window)+n]
		if errors.Is(err, io.EOF) {
			return w.writeWindow()
		}
		if err == nil && len(w.window) == windowBytes {
			err = w.writeWindow()
		}
		if err != nil {
			return err
		}
	}
}

var copyWindows = sync.Pool{New: func() any { return new([windowBytes]byte) }}

func (w *uncachedWriter) writeWindow() error {
	_, err := w.file.Write(w.window)
	w.window = w.window[:0]
	if began := time.Now(); err == nil && began.After(w.nextSync) {
		err = w.file.SyncData()
		w.nextSync = began.Add(2 * time.Since(began))
		dropCached(w.file)
	}
	return err
}

// Finish implements objstorage.Writable.
func (w *uncachedWriter) Finish() error {
	_, err := w.file.Write(w.window)
	if err == nil {
		err = w.file.Sync()
	}
	return errors.Join(err, w.file.Close())
}

// Abort implements objstorage.Writable.
func (w *uncachedWriter) Abort() { _ = w.file.Close() }

// directFS opens SSTables for sequential reading with direct I/O. All files share a few buffers, enough for the
// positions that an iterator alternates between.
type directFS struct {
	vfs.FS

	mu      Mutex
	windows [16]window // guarded by mu, also during a read; most recently used first
}

// window is a buffered part of a file.
type window struct {
	file    string
	offset  int64
	content []byte
}

func (fs *directFS) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	f, err := fs.FS.Open(name, options...)
	if err != nil || !strings.HasSuffix(name, ".sst") {
		return f, err
	}
	setDirect(f)
	return &directFile{File: f, fs: fs, name: name}, nil
}

// windowLocked returns the window of a file at offset, which is a multiple of windowBytes.
func (fs *directFS) windowLocked(f *directFile, offset int64) ([]byte, error) {
	at := slices.IndexFunc(fs.windows[:], func(w window) bool { return w.file == f.name && w.offset == offset })
	if at < 0 {
		at = len(fs.windows) - 1
		w := &fs.windows[at]
		w.file = ""
		if w.content == nil {
			w.content = newWindow()
		}
		n, err := f.File.ReadAt(w.content[:windowBytes], offset)
		// After a short read at the end of the file, ReadAt tries a second, unaligned read, whose error is harmless.
		if err != nil && !errors.Is(err, io.EOF) && n%directAlignment == 0 {
			return nil, err
		}
		*w = window{f.name, offset, w.content[:n]}
	}
	w := fs.windows[at]
	copy(fs.windows[1:], fs.windows[:at])
	fs.windows[0] = w
	return w.content, nil
}

// directFile is an SSTable opened through a directFS.
type directFile struct {
	vfs.File
	fs   *directFS
	name string
}

func (f *directFile) ReadAt(p []byte, offset int64) (n int, err error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	for n < len(p) {
		at := offset + int64(n)
		within := at % windowBytes
		content, err := f.fs.windowLocked(f, at-within)
		if err != nil {
			return n, err
		}
		if within >= int64(len(content)) {
			return n, markCorruption(io.EOF)
		}
		n += copy(p[n:], content[within:])
	}
	return n, nil
}
