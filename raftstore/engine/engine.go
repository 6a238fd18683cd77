// Package engine configures Pebble for Cairn. A store has two Pebble databases, which have distinct types so that they
// cannot be confused:
//
//   - The log engine (Log) holds Raft's entries and hard states. A write counts only once it is synced.
//   - The state engine (State) holds the ranges' data and has no write-ahead log (WAL). After a crash it is as of its
//     last flush, and the Raft logs are reapplied.
//
// Each byte is thus written to a WAL and synced only once. The state engine flushes its memtables in order, so a crash
// leaves a prefix of the applied commands.
//
// Engines also monitors the disk for stalls (OldestOperation), lack of space (Full) and corruption (OnCorruption). The
// caller decides how to react.
//
// Open refuses a store that has lost durable data, with a DamageError. It checks WALs and manifests against their
// watermarks (watermark.go), and SSTables against the manifests and their block checksums (verify.go). It can
// patch damaged SSTables of the state engine instead (patch.go), which leaves gaps for the caller to fill (gaps.go).
//
// Unless its comment says more, a function returns the errors of Pebble, of the file system and of its context.
//
// Keys of the state engine use the format of Pebble's cockroachkvs package: the user key, a zero byte, and for an MVCC
// version a timestamp that sorts newest first. That package's comparer treats the timestamp as a suffix, its columnar
// blocks store keys and timestamps in separate columns, and its block properties let scans skip blocks by time. Each
// SSTable has a Bloom filter for point reads, and the row cache (row_cache.go) answers the repeated ones.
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

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
)

// formatVersion is the Pebble format of both databases. It may be raised only when no older binary can open the store
// any more, and checkFooter must then accept the earlier SSTables too.
const formatVersion = pebble.FormatColumnarBlocks

// Reader is the source that request evaluation reads: the state engine, a snapshot of it, or an indexed batch.
type Reader = pebble.Reader

// Writer is the batch that request evaluation writes to.
type Writer = pebble.Writer

// Log is the log engine, which holds Raft's entries and hard states. All writes must use the methods of Log. Pebble
// blocks writers on a sync.Mutex while it rotates its WAL, which can take a sync. These methods make them wait on a
// Mutex instead, so that virtual time advances in simulations.
type Log struct {
	*pebble.DB
	writing Mutex
	timings *Timings // may be nil
}

// Commit writes a batch. With pebble.Sync it returns when the batch is durable. Other writers can proceed in the
// meantime and share the sync.
func (l *Log) Commit(b *pebble.Batch, o *pebble.WriteOptions) error {
	if o.Sync && l.timings != nil {
		defer func(began time.Time) { l.timings.LogSync(time.Since(began)) }(time.Now())
	}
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

// Set writes one key-value pair.
func (l *Log) Set(key, value []byte, o *pebble.WriteOptions) error {
	b := l.NewBatch()
	defer b.Close()
	if err := b.Set(key, value, nil); err != nil {
		return err
	}
	return l.Commit(b, o)
}

// Sync makes all earlier writes durable.
func (l *Log) Sync() error {
	b := l.NewBatch()
	defer b.Close()
	if err := b.LogData(nil, nil); err != nil {
		return err
	}
	return l.Commit(b, pebble.Sync)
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

// Options configures a store's databases.
type Options struct {
	FS  vfs.FS
	Dir string
	// CacheBytes is the size of the block cache. It also determines the sizes of the write buffers; see MemoryFor. Zero
	// selects a minimal cache and the largest buffers.
	CacheBytes int64
	Logger     *slog.Logger
	Timings    *Timings // may be nil
	// Fatal ends the process when a database cannot continue, above all when the WAL cannot be written or synced. The
	// failed write must never be acknowledged, so Fatal may return only if the node has been cut off from all others,
	// as in simulations. The default panics.
	Fatal func(error)
	// MustExist is set if the store is known to have been created. The absence of a database is then damage.
	MustExist bool
	// MustHaveWatermarks makes missing or outdated watermarks count as damage. Otherwise they are created anew, as the
	// working copy of a salvaged store requires.
	MustHaveWatermarks bool
	// VerifyAll makes Open verify all SSTables, however long that takes.
	VerifyAll bool
	// AllowGaps, if not nil, lets Open patch the damaged SSTables of the state engine. It is called before anything is
	// changed, with the gaps that would result. If it returns an error, the store is refused as damaged.
	AllowGaps func(state Reader, gaps Gaps) error
}

// Memory holds the limits of a store's buffers, in bytes.
type Memory struct {
	// StateMemtable and LogMemtable are the memtable sizes of the two engines. The state engine has up to
	// stateMemtables memtables, and the log engine two.
	StateMemtable, LogMemtable int64
	// Entries limits the Raft entry caches, and InFlight the undecided proposals.
	Entries, InFlight int64
}

// stateMemtables is the number of memtables, including the mutable one, at which the state engine stalls writes.
const stateMemtables = 4

// stateBlock is the block size of the state engine in bytes. A read that misses the cache pays for a whole block.
// docs/design/storage.md has the measurements.
const stateBlock = 8 << 10

// MemoryFor returns the buffer limits for a cache size. They shrink with the cache below 512 MiB.
func MemoryFor(cacheBytes int64) Memory {
	if cacheBytes <= 0 {
		cacheBytes = 1 << 30
	}
	// Pebble subtracts the memtables from the cache, so all of them must fit in it.
	table := min(max(cacheBytes/8, 8<<20), 64<<20)
	return Memory{
		StateMemtable: table, LogMemtable: table / 2,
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
	// Memory holds the limits of the store's buffers.
	Memory Memory

	options Options
	cache   *pebble.Cache
	// tables holds the options for writing SSTables that the state engine will ingest.
	tables     sstable.WriterOptions
	watch      diskWatch
	backlog    backlog
	reclaimer  *reclaimer
	watermarks *watermarkFS
	lock       *pebble.Lock // on the log engine's directory, for the whole store
	patches    atomic.Pointer[patchRecord]
	// corruption holds the first error about corrupt data, and the function that OnCorruption was given.
	corruption struct {
		Mutex
		found error
		tell  func(error)
	}
	// full is set after a write has run out of space, and scarce while the free space is below the reserve. See Full.
	full, scarce atomic.Bool
	// ranOut is set if a write has run out of space since SetAvailable last found enough of it.
	ranOut atomic.Bool
	// urgentReclaims counts the running calls of ReclaimAtOnce.
	urgentReclaims atomic.Int32
}

// LockedError reports that another process has the store open.
type LockedError struct{ Dir string }

func (e *LockedError) Error() string {
	return fmt.Sprintf("store %s is in use by another process", e.Dir)
}

// The directories of the two databases within a store.
const (
	logDir   = "log"
	stateDir = "state"
)

// LogDir returns the directory of the log engine. The caller may keep files there whose names Pebble does not use.
func (e *Engines) LogDir() string { return e.FS.PathJoin(e.Dir, logDir) }

// Open opens a store's databases, and creates them if the store is new. It returns a *LockedError if another process
// has them open, and a *DamageError if they have lost durable data.
func Open(o Options) (*Engines, error) {
	lock, err := LockStore(o.FS, o.Dir)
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
	e.FS = &watchedFS{FS: &checkedFS{&zeroingFS{e.watermarks}}, watch: &e.watch, fatal: o.Fatal}
	e.reclaimer = newReclaimer(e.FS, func() bool { return e.Full() || e.urgentReclaims.Load() > 0 })
	o.FS = e.reclaimer
	e.options = o
	if err := e.openDatabases(); err != nil {
		return nil, errors.Join(err, e.release())
	}
	return e, nil
}

// LockStore creates the directories of the databases if necessary, and locks the store against other processes.
// It returns a *LockedError if one of them has the lock.
func LockStore(fs vfs.FS, dir string) (*pebble.Lock, error) {
	for _, name := range []string{logDir, stateDir} {
		if err := fs.MkdirAll(fs.PathJoin(dir, name), DirMode); err != nil {
			return nil, err
		}
	}
	// A new directory survives a crash only after its parent has been synced.
	if err := errors.Join(SyncDir(fs, dir), SyncDir(fs, fs.PathDir(dir))); err != nil {
		return nil, err
	}
	lock, err := pebble.LockDirectory(fs.PathJoin(dir, logDir), fs)
	if err == nil {
		return lock, nil
	}
	text := err.Error()
	isBusy := errors.Is(err, syscall.EAGAIN) || (errors.Is(err, syscall.EACCES) && strings.Contains(text, "LOCK"))
	if isBusy || strings.Contains(text, "lock held") ||
		strings.Contains(text, "resource temporarily unavailable") {
		return nil, &LockedError{Dir: dir}
	}
	return nil, fmt.Errorf("store %s: %w", dir, err)
}

func (e *Engines) openDatabases() error {
	e.tables = e.stateOptions(e.options).MakeWriterOptions(0, formatVersion.MaxTableFormat())
	// Value blocks would be buffered until the SSTable is finished and then written in one burst.
	e.tables.DisableValueBlocks = true
	if err := e.openLog(); err != nil {
		return err
	}
	err := e.openState()
	damage, isDamaged := errors.AsType[*DamageError](err)
	if isDamaged {
		damage.LogIntact = true
		return e.patchAndReopen(damage)
	}
	if err != nil || !e.isSuspect() || e.Damage() != nil { // A read may have failed since the verification.
		return err
	}
	e.options.Logger.Warn("a read failed before the restart, but all SSTables are intact; "+
		"check the machine's disk and memory", "store", e.Dir)
	return e.clearSuspicion()
}

func (e *Engines) openLog() error {
	o := e.options
	p := e.logOptions(o)
	o.Timings.attach(p.EventListener)
	p.Lock, p.ErrorIfNotExists = e.lock, o.MustExist
	db, err := pebble.Open(o.FS.PathJoin(o.Dir, logDir), p)
	if err != nil {
		return readError(o.Dir, "the Raft log database cannot be opened", err)
	}
	e.Log = &Log{DB: db, timings: o.Timings}
	if err := e.verifyAtStart(db, logDir); err != nil {
		return err
	}
	return e.loadPatches()
}

func (e *Engines) openState() error {
	o := e.options
	p := e.stateOptions(o)
	o.Timings.attach(p.EventListener)
	p.ErrorIfNotExists = o.MustExist
	db, err := pebble.Open(o.FS.PathJoin(o.Dir, stateDir), p)
	if err != nil {
		return readError(o.Dir, "the state database cannot be opened", err)
	}
	if err := e.verifyAtStart(db, stateDir); err != nil {
		return errors.Join(err, db.Close())
	}
	e.State = &State{db, newRowCache(rowCacheBytes(e.cache.MaxSize()), e.ReserveCache)}
	return nil
}

func (e *Engines) logOptions(o Options) *pebble.Options {
	p := &pebble.Options{
		FS:                    blockCheckingFS{o.FS},
		Cache:                 e.cache,
		FormatMajorVersion:    formatVersion,
		MemTableSize:          uint64(e.Memory.LogMemtable),
		L0CompactionThreshold: 4,
		Logger:                pebbleLogger{o.Logger, o.Fatal},
	}
	p.EventListener = e.listener(o.Logger)
	e.scheduleCompactions(p)
	p.EnsureDefaults()
	return p
}

func (e *Engines) stateOptions(o Options) *pebble.Options {
	p := &pebble.Options{
		FS:                          blockCheckingFS{o.FS},
		Cache:                       e.cache,
		Comparer:                    &cockroachkvs.Comparer,
		KeySchema:                   cockroachkvs.KeySchema.Name,
		KeySchemas:                  sstable.MakeKeySchemas(&cockroachkvs.KeySchema),
		BlockPropertyCollectors:     cockroachkvs.BlockPropertyCollectors,
		FormatMajorVersion:          formatVersion,
		DisableWAL:                  true,
		MemTableSize:                uint64(e.Memory.StateMemtable),
		MemTableStopWritesThreshold: stateMemtables,
		L0CompactionThreshold:       2,
		MaxOpenFiles:                openSSTables(),
		Logger:                      pebbleLogger{o.Logger, o.Fatal},
	}
	// Flush range tombstones soon, because their space is reclaimed only afterwards.
	p.FlushDelayDeleteRange = time.Minute
	// An ingestion must be durable when it returns. Without a WAL, one that is queued behind the memtables would not
	// be.
	p.Experimental.DisableIngestAsFlushable = func() bool { return true }
	// A new index often lies within one large SSTable of the last level. Split that SSTable instead of rewriting it for
	// each ingestion.
	p.Experimental.IngestSplit = func() bool { return true }
	p.Experimental.SpanPolicyFunc = splitBeforeTables
	e.scheduleCompactions(p)
	p.EventListener = e.listener(o.Logger)
	p.EventListener.FlushBegin = func(pebble.FlushInfo) { e.backlog.reset() }
	for i := range p.Levels {
		// The Bloom filter lets a point read skip SSTables that do not contain its key.
		p.Levels[i].FilterPolicy = bloom.FilterPolicy(10)
		p.Levels[i].BlockSize = stateBlock
		// A single-level index saves each seek one step.
		p.Levels[i].IndexBlockSize = 256 << 10
	}
	// Limit the file size, because an SSTable writer buffers the values of old versions until it finishes.
	for i := range p.TargetFileSizes {
		p.TargetFileSizes[i] = min(2<<20<<i, e.Memory.StateMemtable)
	}
	p.EnsureDefaults()
	return p
}

// openSSTables returns the number of SSTables that the state engine keeps open. Pebble's default covers only about
// 20 GB. Most file descriptors are left to the connections.
func openSSTables() int {
	const least, most = 1000, 16 << 10
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return least
	}
	return int(min(max(limit.Cur/4, least), most))
}

// splitBeforeTables ends an SSTable where the tables' keys begin. Each flush has some local keys. Without this bound,
// its compaction would rewrite all tables that precede the first one with new writes.
func splitBeforeTables(start []byte) (_ pebble.SpanPolicy, end []byte, _ error) {
	if len(start) == 0 || start[0] < keys.TablePrefix {
		end = AppendKey(nil, keys.TableMin)
	}
	return pebble.SpanPolicy{}, end, nil
}

// listener handles Pebble's events for a full disk and for corruption. Pebble retries its background work on a full
// disk, and the store refuses writes in the meantime.
func (e *Engines) listener(logger *slog.Logger) *pebble.EventListener {
	return &pebble.EventListener{
		BackgroundError: func(err error) {
			if errors.Is(err, syscall.ENOSPC) {
				if e.ranOut.Store(true); !e.full.Swap(true) {
					logger.Error("the disk is full; writes are refused until space is freed", "store", e.Dir)
				}
				return
			}
			if pebble.IsCorruptionError(err) {
				e.noteCorruption("a file", err)
				return
			}
			logger.Error("a flush or compaction failed; the store continues", "store", e.Dir, "error", err)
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

// NewSSTable returns a writer for a new SSTable file that the state engine can ingest. Closing the writer syncs the
// file.
func (e *Engines) NewSSTable(path string) (*sstable.Writer, error) {
	file, err := e.FS.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, err
	}
	return sstable.NewWriter(&uncachedWriter{file: file}, e.tables), nil
}

// CopySSTable writes and syncs a file with the content of an SSTable, so that the state engine can ingest it.
func (e *Engines) CopySSTable(path string, content io.Reader) error {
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

// Compare compares two keys of the state engine.
func (*State) Compare(a, b []byte) int { return cockroachkvs.Compare(a, b) }

// SpareCacheBytes returns the part of the block cache that may be lent to other caches with ReserveCache. It is half of
// what exceeds 512 MiB, because the memtables are subtracted from the block cache too.
func (e *Engines) SpareCacheBytes() int64 { return max(e.options.CacheBytes-512<<20, 0) / 2 }

// ReserveCache shrinks the block cache by the given number of bytes until release is called.
func (e *Engines) ReserveCache(bytes int) (release func()) { return e.cache.Reserve(bytes) }

// OldestOperation returns the longest-running disk operation, or false if none is in progress.
func (e *Engines) OldestOperation() (DiskOperation, bool) { return e.watch.oldest() }

// Full reports whether the disk is full or has reached its reserve. The store then refuses writes that need more space.
func (e *Engines) Full() bool { return e.full.Load() || e.scarce.Load() }

// SetAvailable reports the disk's free space, for Full. The store is no longer full after two calls with enough space
// and no failed write between them. It cannot wait for a flush to succeed, because a full store may never need one.
func (e *Engines) SetAvailable(availableBytes, reserveBytes int64, logger *slog.Logger) {
	scarce := availableBytes < reserveBytes
	if !scarce && !e.ranOut.Swap(false) {
		e.full.Store(false)
	}
	if e.scarce.Swap(scarce) == scarce {
		return
	}
	if scarce {
		logger.Error("the disk is nearly full; writes are refused until space is freed", "store", e.Dir,
			"availableBytes", availableBytes, "reserveBytes", reserveBytes)
	} else {
		logger.Info("the disk has free space again; writes are accepted", "store", e.Dir, "availableBytes",
			availableBytes)
	}
}

// MarkFull records that a write has failed for lack of space.
func (e *Engines) MarkFull() {
	e.ranOut.Store(true)
	e.full.Store(true)
}

// quickReplayBytes is the size up to which replaying the log engine's WAL takes negligible time.
const quickReplayBytes = 2 << 20

// Close flushes and closes both engines, so that the next start has little to replay.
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
	for _, db := range []*pebble.DB{e.Log.DB, e.State.db} {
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

// pebbleLogger logs Pebble's informational messages at the debug level.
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

// Fatalf ends the process. Pebble calls it when continuing could lose data.
func (l pebbleLogger) Fatalf(format string, args ...any) {
	l.fatal(fmt.Errorf("fatal storage error: %s", fmt.Sprintf(format, args...)))
}

// AppendKey appends the engine key of a key without a version.
func AppendKey(dst, key []byte) []byte {
	return append(append(dst, key...), 0)
}

// AppendVersion appends the engine key of the MVCC version of key at ts.
func AppendVersion(dst, key []byte, ts hlc.Timestamp) []byte {
	return cockroachkvs.AppendTimestamp(append(append(dst, key...), 0), uint64(ts.WallTime), uint32(ts.Logical))
}

// DecodeKey splits an engine key into the user key and the timestamp, which is zero for an unversioned key. The
// returned key aliases k.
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

// SamePrefix reports whether the engine key k belongs to the user key key.
func SamePrefix(k, key []byte) bool {
	return len(k) > len(key) && k[len(key)] == 0 && bytes.Equal(k[:len(key)], key) &&
		cockroachkvs.Split(k) == len(key)+1
}
