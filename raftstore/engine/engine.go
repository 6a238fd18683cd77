// Package engine is Pebble as Cairn uses it: a store has two databases with
// distinct types, so that one can't be taken for the other.
//
//	Log    Raft's entries and hard states; each write is synced before it counts
//	State  what the ranges hold; no write-ahead log: after a crash it is as it
//	       was at its last flush, and the Raft logs in Log are applied again
//
// Both writes of a byte to a write-ahead log and its fsync happen once, in
// Log. State is flushed memtable by memtable in the order of writing, so a
// crash leaves a prefix of what was applied.
//
// Engines also watches the disk: operations that don't end (OldestOperation), room
// that runs out (Full), data that is not what was written (OnCorruption). What
// follows from these is its user's to decide.
//
// Open refuses a store that has lost durable data, with a DamageError. It checks write-ahead logs and manifests against
// their watermarks (watermark.go), and SSTables against the manifests and their block checksums (damage.go).
//
// State's keys have the form of Pebble's cockroachkvs package: a key, a zero
// byte, and for versions a timestamp that sorts newest first. Its comparer
// knows versions as suffixes, its columnar blocks keep keys and timestamps in
// columns of their own, and its block properties let scans skip by time.
package engine

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/cockroachkvs"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairndb/cairn/txn/hlc"
)

// formatVersion is Pebble's format that stores are kept in. A newer binary
// raises it only when no older one may open the store any more.
const formatVersion = pebble.FormatColumnarBlocks

// Reader is what evaluation reads from: State itself, a snapshot of it, or an
// indexed batch on top.
type Reader = pebble.Reader

// Writer is what evaluation writes to: a batch.
type Writer = pebble.Writer

// Log holds Raft's entries and hard states. All that is written to it goes by its own
// methods. Pebble has writers wait for a mutex while it exchanges its log's file, which may
// take a sync: here they wait for a Mutex instead.
type Log struct {
	*pebble.DB
	writing Mutex
}

// Commit writes a batch. With pebble.Sync it returns when that is durable; others write
// meanwhile, and share the sync.
func (l *Log) Commit(b *pebble.Batch, o *pebble.WriteOptions) error {
	if err := l.apply(b, o); err != nil || !o.Sync {
		return err
	}
	return b.SyncWait()
}

func (l *Log) apply(b *pebble.Batch, o *pebble.WriteOptions) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if o.Sync {
		return l.ApplyNoSyncWait(b, o)
	}
	return l.Apply(b, o)
}

// Set writes one pair.
func (l *Log) Set(key, value []byte, o *pebble.WriteOptions) error {
	b := l.NewBatch()
	defer b.Close()
	if err := b.Set(key, value, nil); err != nil {
		return err
	}
	return l.Commit(b, o)
}

// DeleteRange deletes the keys in [start, end).
func (l *Log) DeleteRange(start, end []byte, o *pebble.WriteOptions) error {
	b := l.NewBatch()
	defer b.Close()
	if err := b.DeleteRange(start, end, nil); err != nil {
		return err
	}
	return l.Commit(b, o)
}

// State holds what the ranges hold.
type State struct{ *pebble.DB }

// Options are how a store's databases are opened.
type Options struct {
	FS  vfs.FS
	Dir string
	// CacheBytes is for cached data; what is buffered on its way follows it, see
	// MemoryFor. 0: a small cache, buffers as for a large one.
	CacheBytes int64
	Logger     *slog.Logger
	// Fatal ends the process where a database can't go on, above all because the log
	// can't be written or synced: what was to be written must not count as such. So it
	// must not return, but where nobody hears of the process any more, as in
	// simulations. nil: it panics.
	Fatal func(error)
	// MustExist is set if the store is known to have been created, and MustHaveWatermarks if it is known to have been
	// opened by a binary that maintains watermarks. The absence of these files is then damage.
	MustExist, MustHaveWatermarks bool
	// RefusesOlderBinaries is set if no binary that ignores the watermarks can have opened the store since they were
	// last written. Outdated watermarks are then damage, and otherwise they are replaced.
	RefusesOlderBinaries bool
}

// Memory bounds what a store buffers, in bytes.
type Memory struct {
	// StateTable and LogTable are the sizes of a memtable of State and the log. There
	// may be stateTables of the first, two of the second.
	StateTable, LogTable int64
	// Entries is for the log entries that are kept to be sent and applied, InFlight
	// for proposals that are not decided.
	Entries, InFlight int64
}

// stateTables is how many memtables State has at most, the one that is being
// filled among them, before writes wait for the disk.
const stateTables = 4

// stateBlock is the size in bytes of State's blocks. Pebble's buffers for blocks
// are of this size, and what it keeps to each block costs little at it.
const stateBlock = 32 << 10

// MemoryFor returns the bounds for a store with a cache of that size: the largest
// from 512 MiB on, smaller ones where memory is short.
func MemoryFor(cacheBytes int64) Memory {
	if cacheBytes <= 0 {
		cacheBytes = 1 << 30
	}
	// Pebble takes memtables off the cache: all of them must fit.
	table := min(max(cacheBytes/8, 8<<20), 64<<20)
	return Memory{
		StateTable: table, LogTable: table / 2,
		Entries:  min(max(cacheBytes/4, 8<<20), 128<<20),
		InFlight: min(max(cacheBytes, 32<<20), 256<<20),
	}
}

// Engines is a store's pair of databases.
type Engines struct {
	Log   *Log
	State *State
	FS    vfs.FS
	Dir   string
	// Memory bounds what the store buffers.
	Memory Memory

	options Options
	cache   *pebble.Cache
	// tables are the options of tables that are made outside State, for it.
	tables     sstable.WriterOptions
	watch      diskWatch
	backlog    backlog
	reclaimer  *reclaimer
	watermarks *watermarkFS
	lock       *pebble.Lock // of Log's directory; it stands for the whole store
	// corruption holds the first error about corrupt data, and the function that OnCorruption was given.
	corruption struct {
		Mutex
		found error
		tell  func(error)
	}
	// full is set while a disk has no room, scarce while it has less than the
	// reserve; see Full.
	full, scarce atomic.Bool
}

// LockedError says that another process has the store open.
type LockedError struct{ Dir string }

func (e *LockedError) Error() string {
	return fmt.Sprintf("store %s is in use by another process", e.Dir)
}

// The directories of the two databases within a store.
const (
	logDir   = "log"
	stateDir = "state"
)

// Open opens a store's databases, and creates them if the store is new. It returns a *LockedError if another process
// has them open, and a *DamageError if they have lost durable data.
func Open(o Options) (*Engines, error) {
	lock, err := lockStore(o.FS, o.Dir)
	if err != nil {
		return nil, err
	}
	e := &Engines{Dir: o.Dir, Memory: MemoryFor(o.CacheBytes), lock: lock}
	if err = checkNotMarked(o.FS, o.Dir); err == nil {
		e.watermarks, err = openWatermarks(o)
	}
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	if o.Fatal == nil {
		o.Fatal = func(err error) { panic(err) }
	}
	e.cache = pebble.NewCache(max(o.CacheBytes, 8<<20))
	e.FS = &watchedFS{FS: &zeroingFS{e.watermarks}, watch: &e.watch, fatal: o.Fatal}
	e.reclaimer = newReclaimer(e.FS, e.Full)
	o.FS = e.reclaimer
	e.options = o
	if err := e.openDatabases(); err != nil {
		return nil, errors.Join(err, e.release())
	}
	return e, nil
}

// lockStore creates the directories of the databases if necessary, and locks the store against other processes.
func lockStore(fs vfs.FS, dir string) (*pebble.Lock, error) {
	for _, name := range []string{logDir, stateDir} {
		if err := fs.MkdirAll(fs.PathJoin(dir, name), DirMode); err != nil {
			return nil, err
		}
	}
	// A directory survives a crash once the one that it is in is synced.
	if err := errors.Join(SyncDir(fs, dir), SyncDir(fs, fs.PathDir(dir))); err != nil {
		return nil, err
	}
	lock, err := pebble.LockDirectory(fs.PathJoin(dir, logDir), fs)
	if err == nil {
		return lock, nil
	}
	text := err.Error()
	if errors.Is(err, syscall.EAGAIN) || errors.Is(err, syscall.EACCES) && strings.Contains(text, "LOCK") ||
		strings.Contains(text, "lock held") || strings.Contains(text, "resource temporarily unavailable") {
		return nil, &LockedError{Dir: dir}
	}
	return nil, fmt.Errorf("store %s: %w", dir, err)
}

func (e *Engines) openDatabases() error {
	o := e.options
	logOptions, stateOptions := e.logOptions(o), e.stateOptions(o)
	logOptions.Lock = e.lock
	logOptions.ErrorIfNotExists, stateOptions.ErrorIfNotExists = o.MustExist, o.MustExist
	logDB, err := pebble.Open(o.FS.PathJoin(o.Dir, logDir), logOptions)
	if err != nil {
		return readError(o.Dir, "the Raft log database cannot be opened", err)
	}
	e.Log = &Log{DB: logDB}
	stateDB, err := pebble.Open(o.FS.PathJoin(o.Dir, stateDir), stateOptions)
	if err != nil {
		return readError(o.Dir, "the state database cannot be opened", err)
	}
	e.State = &State{stateDB}
	e.tables = stateOptions.MakeWriterOptions(len(stateOptions.Levels)-1, stateDB.TableFormat())
	// They would wait in memory until the table's end, and be written in one burst.
	e.tables.DisableValueBlocks = true
	return e.verifyAtStart()
}

func (e *Engines) logOptions(o Options) *pebble.Options {
	p := &pebble.Options{
		FS:                    o.FS,
		Cache:                 e.cache,
		FormatMajorVersion:    formatVersion,
		MemTableSize:          uint64(e.Memory.LogTable),
		L0CompactionThreshold: 4,
		Logger:                pebbleLogger{o.Logger, o.Fatal},
	}
	p.EventListener = e.listener(o.Logger)
	p.Experimental.CompactionScheduler = newCompactions()
	p.EnsureDefaults()
	return p
}

func (e *Engines) stateOptions(o Options) *pebble.Options {
	p := &pebble.Options{
		FS:                          o.FS,
		Cache:                       e.cache,
		Comparer:                    &cockroachkvs.Comparer,
		KeySchema:                   cockroachkvs.KeySchema.Name,
		KeySchemas:                  sstable.MakeKeySchemas(&cockroachkvs.KeySchema),
		BlockPropertyCollectors:     cockroachkvs.BlockPropertyCollectors,
		FormatMajorVersion:          formatVersion,
		DisableWAL:                  true,
		MemTableSize:                uint64(e.Memory.StateTable),
		MemTableStopWritesThreshold: stateTables,
		L0CompactionThreshold:       2,
		Logger:                      pebbleLogger{o.Logger, o.Fatal},
	}
	// Room comes free once a deletion is flushed.
	p.FlushDelayDeleteRange = time.Minute
	// What is ingested is durable when that returns. As a part of the queue of
	// memtables, without a write-ahead log, it would not be.
	p.Experimental.DisableIngestAsFlushable = func() bool { return true }
	// A new index lies between others, often within one large table of the last level:
	// that is split rather than written anew with each table that comes.
	p.Experimental.IngestSplit = func() bool { return true }
	p.Experimental.CompactionScheduler = newCompactions()
	p.EventListener = e.listener(o.Logger)
	p.EventListener.FlushBegin = func(pebble.FlushInfo) { e.backlog.reset() }
	for i := range p.Levels {
		// Point reads seek within one key: filters spare them tables without it.
		p.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
		p.Levels[i].BlockSize = stateBlock
		// An index of one block spares each seek a step.
		p.Levels[i].IndexBlockSize = 8 * stateBlock
	}
	// The writer of a table keeps the values of overwritten versions in memory until
	// its end.
	for i := range p.TargetFileSizes {
		p.TargetFileSizes[i] = min(2<<20<<i, e.Memory.StateTable)
	}
	p.EnsureDefaults()
	return p
}

// listener notices that the disk is full: Pebble tries again by itself, and
// meanwhile the store refuses writes.
func (e *Engines) listener(logger *slog.Logger) *pebble.EventListener {
	return &pebble.EventListener{
		BackgroundError: func(err error) {
			if errors.Is(err, syscall.ENOSPC) {
				if !e.full.Swap(true) {
					logger.Error("the disk is full; writes are refused until there is room", "store", e.Dir)
				}
				return
			}
			if pebble.IsCorruptionError(err) {
				e.noteCorruption("a file", err)
				return
			}
			logger.Error("storage works on after an error in the background", "store", e.Dir, "error", err)
		},
		DataCorruption: func(info pebble.DataCorruptionInfo) {
			e.noteCorruption(info.Path, info.Details)
		},
		FlushEnd: func(info pebble.FlushInfo) {
			if info.Err == nil {
				e.full.Store(false)
			}
		},
	}
}

// NewTable returns the writer of a new file of pairs in order, to be ingested
// into State. Its Close makes it durable.
func (e *Engines) NewTable(path string) (*sstable.Writer, error) {
	file, err := e.FS.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	return sstable.NewWriter(&uncachedWriter{file: file}, e.tables), nil
}

// CopyTable makes a durable file of a table's content, to be ingested into State.
func (e *Engines) CopyTable(path string, content io.Reader) error {
	file, err := e.FS.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	w := &uncachedWriter{file: file}
	if err := w.readFrom(content); err != nil {
		w.Abort()
		return err
	}
	return w.Finish()
}

// Compare orders State's keys.
func (*State) Compare(a, b []byte) int { return cockroachkvs.Compare(a, b) }

// OldestOperation returns the operation of the disk that has been under way for
// longest, false where there is none.
func (e *Engines) OldestOperation() (DiskOperation, bool) { return e.watch.oldest() }

// Full reports whether a disk has no room, or none beyond its reserve: then
// the store takes no writes that need more of it.
func (e *Engines) Full() bool { return e.full.Load() || e.scarce.Load() }

// SetAvailable tells of the room on the disk, for Full.
func (e *Engines) SetAvailable(availableBytes, reserveBytes int64, logger *slog.Logger) {
	scarce := availableBytes < reserveBytes
	if e.scarce.Swap(scarce) == scarce {
		return
	}
	if scarce {
		logger.Error("the disk is nearly full; writes are refused until there is room", "store", e.Dir,
			"availableBytes", availableBytes, "reserveBytes", reserveBytes)
	} else {
		logger.Info("the disk has room again; writes are taken", "store", e.Dir, "availableBytes", availableBytes)
	}
}

// MarkFull notes that a write found no room.
func (e *Engines) MarkFull() { e.full.Store(true) }

// quickReplayBytes is how much of Log's write-ahead log a start reads again in no time.
const quickReplayBytes = 2 << 20

// Close flushes both, so that the next start has nothing to apply and little to read
// again, and closes them.
func (e *Engines) Close() error {
	err := e.State.Flush()
	if err == nil && !e.Full() && e.Log.Metrics().WAL.Size > quickReplayBytes {
		err = e.Log.Flush()
	}
	return errors.Join(err, e.release())
}

// release closes the databases that are open, and then the resources that they share.
func (e *Engines) release() (err error) {
	if e.State != nil {
		err = e.State.Close()
	}
	if e.Log != nil {
		err = errors.Join(err, e.Log.Close())
	}
	e.reclaimer.close()
	e.cache.Unref()
	return errors.Join(err, e.watermarks.close(), e.lock.Close())
}

// IsEmpty reports whether neither database contains a key.
func (e *Engines) IsEmpty() (bool, error) {
	for _, db := range []*pebble.DB{e.Log.DB, e.State.DB} {
		iter, err := db.NewIter(nil)
		if err != nil {
			return false, err
		}
		found := iter.First()
		if err := iter.Close(); err != nil || found {
			return false, err
		}
	}
	return true, nil
}

// pebbleLogger keeps Pebble's chatter at the debug level.
type pebbleLogger struct {
	*slog.Logger
	fatal func(error) // see Options
}

func (l pebbleLogger) Infof(format string, args ...any) {
	l.Debug(fmt.Sprintf(format, args...))
}

func (l pebbleLogger) Errorf(format string, args ...any) {
	l.Error(fmt.Sprintf(format, args...))
}

// Fatalf ends the process: Pebble calls it where going on could lose data.
func (l pebbleLogger) Fatalf(format string, args ...any) {
	l.fatal(fmt.Errorf("storage can't go on: %s", fmt.Sprintf(format, args...)))
}

// AppendKey appends the engine key of a key without a version.
func AppendKey(dst, key []byte) []byte {
	return append(append(dst, key...), 0)
}

// AppendVersion appends the engine key of a key's version at ts.
func AppendVersion(dst, key []byte, ts hlc.Timestamp) []byte {
	return cockroachkvs.AppendTimestamp(append(append(dst, key...), 0), uint64(ts.WallTime), uint32(ts.Logical))
}

// DecodeKey splits an engine key into the key and its version's timestamp,
// which is zero for keys without a version. The key shares k's memory.
func DecodeKey(k []byte) (key []byte, ts hlc.Timestamp, err error) {
	key, version, ok := cockroachkvs.DecodeEngineKey(k)
	if !ok {
		return nil, hlc.Timestamp{}, fmt.Errorf("malformed engine key %x", k)
	}
	switch len(version) {
	case 0:
	case 8:
		ts.WallTime = int64(bigEndian64(version))
	case 12:
		ts.WallTime = int64(bigEndian64(version))
		ts.Logical = int32(
			uint32(version[8])<<24 | uint32(version[9])<<16 | uint32(version[10])<<8 | uint32(version[11]))
	default:
		return nil, hlc.Timestamp{}, fmt.Errorf("malformed engine key %x", k)
	}
	return key, ts, nil
}

func bigEndian64(b []byte) uint64 {
	return uint64(b[0])<<56 | uint64(b[1])<<48 | uint64(b[2])<<40 | uint64(b[3])<<32 |
		uint64(b[4])<<24 | uint64(b[5])<<16 | uint64(b[6])<<8 | uint64(b[7])
}

// SamePrefix reports whether the engine key k is of the given key.
func SamePrefix(k, key []byte) bool {
	return len(k) > len(key) && k[len(key)] == 0 && bytes.Equal(k[:len(key)], key) &&
		cockroachkvs.Split(k) == len(key)+1
}
