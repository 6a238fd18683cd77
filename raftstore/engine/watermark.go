package engine

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Pebble reads a write-ahead log (WAL) or a manifest up to the first invalid record and takes the rest for a torn
// tail, which is a write that a crash interrupted before it was synced. The file alone cannot show whether that is
// true, and a deleted file shows nothing at all. So the store keeps a watermark for each of these files in a separate
// file: the number of bytes that have been synced, and their checksum. Everything below the watermark must be intact
// when the store opens. Everything above it is a torn tail.
//
// Three rules ensure that a crash never looks like damage:
//
//  1. A watermark is written after the sync that it describes, so it is never ahead of the file.
//  2. A watermark is durably removed before its file is removed or recycled.
//  3. A new generation (see watermarkFS) is durably recorded before its OPTIONS file exists.
//
// The watermark is written before the sync returns, but a commit does not wait for the watermark to become durable.
// It is therefore exact after the process has been killed, and up to watermarkSyncDelay old after a power failure.

// WatermarksFile is the name of the file with the watermarks. It is overwritten in place and holds no user data.
const WatermarksFile = "watermarks"

const (
	watermarksVersion  = 1
	watermarkSyncDelay = time.Second

	// The file is one sector that is overwritten in place. Like PostgreSQL with pg_control, the store relies on the
	// disk to write a sector atomically.
	sectorBytes           = 512
	watermarksHeaderBytes = 1 + 8 + 8 + 1 // version, generation, owner, count
	watermarkBytes        = 1 + 8 + 8 + 4 // kind, number, length, checksum
	countOffset           = watermarksHeaderBytes - 1
	checksumOffset        = sectorBytes - 4
	maxWatermarks         = (checksumOffset - watermarksHeaderBytes) / watermarkBytes
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// fileKind is an index into fileKinds. It is stored.
type fileKind uint8

const logWAL fileKind = 0

// fileKinds describes the names of the files that have watermarks.
var fileKinds = [...]struct{ dir, prefix, suffix string }{
	logWAL: {logDir, "", ".log"},
	{logDir, "MANIFEST-", ""},
	{stateDir, "MANIFEST-", ""},
}

// fileID identifies a file that has a watermark.
type fileID struct {
	kind   fileKind
	number uint64
}

// watermark describes the synced prefix of a file.
type watermark struct {
	fileID
	length   int64
	checksum uint32
}

// watermarkFS is a file system that maintains the watermarks of one store.
type watermarkFS struct {
	vfs.FS
	dir   string
	file  vfs.File      // the watermarks file
	dirty chan struct{} // holds a token while the file has unsynced changes
	stop  chan struct{}
	done  sync.WaitGroup

	mu sync.Mutex
	// generation is the number of Log's OPTIONS file, which Pebble replaces whenever it opens the database. A higher
	// number on disk shows that the watermarks are outdated, because the files come from different copies.
	generation uint64            // guarded by mu
	owner      uint64            // guarded by mu; a hash of the name given to Engines.SetOwner, or 0
	marks      []watermark       // guarded by mu; in the order of creation
	sector     [sectorBytes]byte // guarded by mu
}

// openWatermarks verifies the files of a store against their watermarks and returns a file system that maintains
// them. It changes nothing if it finds damage. The caller has locked the store.
func openWatermarks(o Options) (*watermarkFS, error) {
	w := &watermarkFS{FS: o.FS, dir: o.Dir, dirty: make(chan struct{}, 1), stop: make(chan struct{})}
	path := w.PathJoin(w.dir, WatermarksFile)
	content, err := ReadFile(w.FS, path)
	missing := errors.Is(err, fs.ErrNotExist)
	switch {
	case missing && o.MustHaveWatermarks:
		return nil, damaged(w.dir, fmt.Errorf("%s is missing", path))
	case err != nil && !missing:
		return nil, err
	case !missing && !w.decode(content):
		return nil, damaged(w.dir, fmt.Errorf("%s is corrupt", path))
	}
	generation, err := w.currentGeneration()
	switch outdated := generation > w.generation; {
	case err != nil:
	case outdated && o.MustHaveWatermarks:
		err = damaged(w.dir, fmt.Errorf("%s is older than %s, or they come from different stores",
			path, w.PathJoin(w.dir, logDir)))
	case outdated || missing:
		err = w.adopt(generation)
	default:
		err = w.verify()
	}
	if err != nil {
		return nil, err
	}
	if w.file, err = w.OpenReadWrite(path, vfs.WriteCategoryUnspecified); err != nil {
		return nil, err
	}
	w.done.Go(func() { w.syncInBackground(o.Logger) })
	return w, nil
}

// ErrOtherOwner reports that the databases of a store belong to another store.
var ErrOtherOwner = errors.New("its data belongs to another store")

// SetOwner durably ties the databases to a name that no other store has. It returns ErrOtherOwner if they are already
// tied to another name.
func (e *Engines) SetOwner(name string) error {
	hash := sha256.Sum256([]byte(name))
	owner := binary.BigEndian.Uint64(hash[:]) | 1
	w := e.watermarks
	w.mu.Lock()
	previous := w.owner
	w.mu.Unlock()
	switch previous {
	case owner:
		return nil
	case 0:
		return w.updateDurably(func() { w.owner = owner })
	}
	return ErrOtherOwner
}

func (w *watermarkFS) decode(content []byte) (ok bool) {
	if len(content) != sectorBytes || content[0] != watermarksVersion || content[countOffset] > maxWatermarks ||
		binary.BigEndian.Uint32(content[checksumOffset:]) != crc32.Checksum(content[:checksumOffset], castagnoli) {
		return false
	}
	w.generation, w.owner = binary.BigEndian.Uint64(content[1:]), binary.BigEndian.Uint64(content[9:])
	for i := range int(content[countOffset]) {
		b := content[watermarksHeaderBytes+i*watermarkBytes:]
		if int(b[0]) >= len(fileKinds) {
			return false
		}
		w.marks = append(w.marks, watermark{
			fileID:   fileID{kind: fileKind(b[0]), number: binary.BigEndian.Uint64(b[1:])},
			length:   int64(binary.BigEndian.Uint64(b[9:])),
			checksum: binary.BigEndian.Uint32(b[17:]),
		})
	}
	return true
}

func (w *watermarkFS) encodeLocked() []byte {
	// More files exist only if the deletion of obsolete WALs is far behind, so the oldest WALs are not needed.
	for len(w.marks) > maxWatermarks {
		oldest := max(0, slices.IndexFunc(w.marks, func(m watermark) bool { return m.kind == logWAL }))
		w.marks = slices.Delete(w.marks, oldest, oldest+1)
	}
	b := append(w.sector[:0], watermarksVersion)
	b = binary.BigEndian.AppendUint64(b, w.generation)
	b = append(binary.BigEndian.AppendUint64(b, w.owner), byte(len(w.marks)))
	for _, m := range w.marks {
		b = binary.BigEndian.AppendUint64(append(b, byte(m.kind)), m.number)
		b = binary.BigEndian.AppendUint64(b, uint64(m.length))
		b = binary.BigEndian.AppendUint32(b, m.checksum)
	}
	clear(w.sector[len(b):])
	b = w.sector[:checksumOffset]
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

// currentGeneration returns the number of Log's newest OPTIONS file, or 0 if there is none.
func (w *watermarkFS) currentGeneration() (generation uint64, err error) {
	names, err := w.List(w.PathJoin(w.dir, logDir))
	for _, name := range names {
		if number, ok := fileNumber(name, optionsPrefix, ""); ok {
			generation = max(generation, number)
		}
	}
	return generation, err
}

const optionsPrefix = "OPTIONS-"

func fileNumber(name, prefix, suffix string) (number uint64, ok bool) {
	name, hasPrefix := strings.CutPrefix(name, prefix)
	name, hasSuffix := strings.CutSuffix(name, suffix)
	if !hasPrefix || !hasSuffix {
		return 0, false
	}
	number, err := strconv.ParseUint(name, 10, 64)
	return number, err == nil
}

func (w *watermarkFS) path(id fileID) string {
	k := fileKinds[id.kind]
	return w.PathJoin(w.dir, k.dir, fmt.Sprintf("%s%06d%s", k.prefix, id.number, k.suffix))
}

// identify reports whether path is a file that has a watermark. The manifests of checkpoints have none.
func (w *watermarkFS) identify(path string) (fileID, bool) {
	for kind, k := range fileKinds {
		number, ok := fileNumber(w.PathBase(path), k.prefix, k.suffix)
		if id := (fileID{fileKind(kind), number}); ok && w.path(id) == path {
			return id, true
		}
	}
	return fileID{}, false
}

// verify checks all files against their watermarks.
func (w *watermarkFS) verify() error {
	for _, want := range w.marks {
		path := w.path(want.fileID)
		file, err := w.Open(path)
		if errors.Is(err, fs.ErrNotExist) {
			return damaged(w.dir, fmt.Errorf("%s is missing", path))
		}
		if err != nil {
			return err
		}
		hash := crc32.New(castagnoli)
		length, err := io.Copy(hash, io.LimitReader(file, want.length))
		switch err = errors.Join(err, file.Close()); {
		case err != nil:
			return readError(w.dir, path+" cannot be read", markCorruption(err))
		case length < want.length:
			return damaged(w.dir,
				fmt.Errorf("%s is truncated: it has %d bytes, but %d were synced", path, length, want.length))
		case hash.Sum32() != want.checksum:
			return damaged(w.dir, fmt.Errorf("%s is corrupt: its %d synced bytes have changed", path, want.length))
		}
	}
	return nil
}

// adopt creates the watermarks of a store that has no valid ones, trusting the files as they are. Existing WALs need
// none, because Pebble flushes them while it opens.
func (w *watermarkFS) adopt(generation uint64) error {
	w.generation, w.marks = generation, nil
	for _, dir := range []string{logDir, stateDir} {
		names, err := w.List(w.PathJoin(w.dir, dir))
		if err != nil {
			return err
		}
		for _, name := range names {
			id, ok := w.identify(w.PathJoin(w.dir, dir, name))
			if !ok || id.kind == logWAL {
				continue
			}
			file, err := w.OpenReadWrite(w.path(id), vfs.WriteCategoryUnspecified)
			if err != nil {
				return err
			}
			hash := crc32.New(castagnoli)
			length, err := io.Copy(hash, file)
			if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
				return err
			}
			w.marks = append(w.marks, watermark{id, length, hash.Sum32()})
		}
		if err := SyncDir(w.FS, w.PathJoin(w.dir, dir)); err != nil {
			return err
		}
	}
	return WriteFile(w.FS, w.PathJoin(w.dir, WatermarksFile), w.encodeLocked())
}

// updateDurably calls change with mu held and syncs the result.
func (w *watermarkFS) updateDurably(change func()) error {
	w.mu.Lock()
	change()
	_, err := w.file.WriteAt(w.encodeLocked(), 0)
	w.mu.Unlock()
	if err != nil {
		return err
	}
	return w.file.SyncData()
}

// raise records that a prefix of a file has been synced.
func (w *watermarkFS) raise(mark watermark) error {
	w.mu.Lock()
	if i := slices.IndexFunc(w.marks, func(m watermark) bool { return m.fileID == mark.fileID }); i >= 0 {
		w.marks[i] = mark
	} else {
		w.marks = append(w.marks, mark)
	}
	_, err := w.file.WriteAt(w.encodeLocked(), 0)
	w.mu.Unlock()
	select {
	case w.dirty <- struct{}{}:
	default:
	}
	return err
}

// forget durably removes the watermark of path, if it is a file that can have one.
func (w *watermarkFS) forget(path string) error {
	id, ok := w.identify(path)
	if !ok {
		return nil
	}
	return w.updateDurably(func() {
		w.marks = slices.DeleteFunc(w.marks, func(m watermark) bool { return m.fileID == id })
	})
}

func (w *watermarkFS) syncInBackground(logger *slog.Logger) {
	for {
		select {
		case <-w.dirty:
		case <-w.stop:
			return
		}
		select {
		case <-time.After(watermarkSyncDelay):
		case <-w.stop:
			return
		}
		if err := w.file.SyncData(); err != nil {
			logger.Error("failed to sync the store's watermarks", "store", w.dir, "error", err)
		}
	}
}

// close makes the watermarks durable. The databases must be closed.
func (w *watermarkFS) close() error {
	close(w.stop)
	w.done.Wait()
	return errors.Join(w.file.SyncData(), w.file.Close())
}

// Create implements vfs.FS.
func (w *watermarkFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	file, err := w.FS.Create(name, category)
	id, ok := w.identify(name)
	if err != nil || !ok {
		return file, err
	}
	// The file's name must be durable before it has a watermark. Pebble sees to that only for WALs.
	if id.kind != logWAL {
		if err := SyncDir(w.FS, w.PathDir(name)); err != nil {
			return nil, errors.Join(err, file.Close())
		}
	}
	return &watermarkedFile{File: file, fs: w, written: watermark{fileID: id}}, nil
}

// ReuseForWrite implements vfs.FS.
func (w *watermarkFS) ReuseForWrite(from, to string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if err := w.forget(from); err != nil {
		return nil, err
	}
	file, err := w.FS.ReuseForWrite(from, to, category)
	id, ok := w.identify(to)
	if err != nil || !ok {
		return file, err
	}
	return &watermarkedFile{File: file, fs: w, written: watermark{fileID: id}}, nil
}

// Rename implements vfs.FS. Pebble begins a generation by renaming a temporary file to its OPTIONS file.
func (w *watermarkFS) Rename(from, to string) error {
	generation, ok := fileNumber(w.PathBase(to), optionsPrefix, "")
	if ok && to == w.PathJoin(w.dir, logDir, w.PathBase(to)) {
		if err := w.updateDurably(func() { w.generation = generation }); err != nil {
			return err
		}
	}
	return w.FS.Rename(from, to)
}

// Remove implements vfs.FS.
func (w *watermarkFS) Remove(name string) error {
	if err := w.forget(name); err != nil {
		return err
	}
	return w.FS.Remove(name)
}

// Unwrap implements vfs.FS.
func (w *watermarkFS) Unwrap() vfs.FS { return w.FS }

// watermarkedFile raises its watermark whenever it is synced. Pebble writes and syncs a file from one goroutine at a
// time.
type watermarkedFile struct {
	vfs.File
	fs      *watermarkFS
	written watermark
	failed  bool // the content is unknown after an error, so the watermark stays where it is
}

func (f *watermarkedFile) Write(p []byte) (int, error) {
	f.written.length += int64(len(p))
	f.written.checksum = crc32.Update(f.written.checksum, castagnoli, p) // first, because Write may modify p
	n, err := f.File.Write(p)
	f.failed = f.failed || err != nil
	return n, err
}

func (f *watermarkedFile) Sync() error     { return f.synced(f.File.Sync()) }
func (f *watermarkedFile) SyncData() error { return f.synced(f.File.SyncData()) }

func (f *watermarkedFile) synced(err error) error {
	f.failed = f.failed || err != nil
	if f.failed {
		return err
	}
	return f.fs.raise(f.written)
}
