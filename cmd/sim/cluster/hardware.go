package cluster

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/cairndb/cairn/cmd/sim/crashfs"
)

// disk is a machine's in-memory disk. It tracks which writes have been synced.
type disk struct {
	used     bool        // a node has run on it
	replaced atomic.Bool // Replace has been called

	mu  sync.Mutex
	mem *crashfs.FS // guarded by mu
	now *injector   // guarded by mu; the running process's injector
}

// Disk injects faults into a machine's disk.
type Disk disk

func newDisk() *disk {
	d := &disk{mem: crashfs.New(), now: newInjector()}
	d.mem.TestingSetDiskUsage(roomy)
	return d
}

// These are the usages that a disk reports normally and when it is nearly full.
var (
	roomy  = vfs.DiskUsage{TotalBytes: 1 << 40, AvailBytes: 1 << 39, UsedBytes: 1 << 39}
	scarce = vfs.DiskUsage{TotalBytes: 1 << 40, AvailBytes: 1 << 20, UsedBytes: 1<<40 - 1<<20}
)

// fs returns the file system for the next process.
func (d *disk) fs() vfs.FS {
	d.mu.Lock()
	defer d.mu.Unlock()
	return rottingFS{errorfs.Wrap(d.mem, d.now), d.now}
}

// crash replaces the disk with a copy that has all synced writes and some unsynced ones. The old process keeps writing
// to the discarded original.
func (d *disk) crash(c *Cluster) {
	random := rand.New(rand.NewPCG(uint64(c.IntN(1<<30)), 3))
	d.mu.Lock()
	defer d.mu.Unlock()
	usage, _ := d.mem.GetDiskUsage("")
	// Half of the crashes lose all unsynced writes. The others keep some or, like a killed process, all of them.
	d.mem = d.mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: []int{0, 0, 20, 100}[random.IntN(4)], RNG: random})
	d.mem.TestingSetDiskUsage(usage)
	before := d.now
	d.now = newInjector()
	d.now.full.Store(before.full.Load())
	d.now.fullLog.Store(before.fullLog.Load())
	before.heal() // The old process must be able to exit.
}

func (d *disk) heal() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.mem.TestingSetDiskUsage(roomy)
	d.now.heal()
}

// isHarmed reports whether a disk fault has hit the current process, which allows it to stop.
func (d *disk) isHarmed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.now.harmed.Load()
}

// Stall blocks every sync of the Raft log until Heal.
func (d *Disk) Stall() { d.injector().stall() }

// SetSyncTime makes every sync of the Raft log take the given time.
func (d *Disk) SetSyncTime(t time.Duration) { d.injector().syncTime.Store(int64(t)) }

// Fill reduces the free space to less than the node's reserve until Heal.
func (d *Disk) Fill() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.mem.TestingSetDiskUsage(scarce)
}

// FillUp makes writes fail with ENOSPC until Heal. Unless logToo is set, writes to the Raft log still succeed, as if
// its files were preallocated.
func (d *Disk) FillUp(logToo bool) {
	d.Fill()
	i := d.injector()
	i.full.Store(true)
	i.fullLog.Store(logToo)
}

// FailSyncs makes every sync fail until the process has ended.
func (d *Disk) FailSyncs() { d.injector().syncFails.Store(true) }

// Rot flips a bit in the next SSTable block that is read.
func (d *Disk) Rot() { d.injector().rots.Store(true) }

// Files returns the disk's files, without any faults. The result is valid until the next crash.
func (d *Disk) Files() *crashfs.FS {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.mem
}

// Replace replaces the files of a stopped machine, for example with an earlier copy.
func (d *Disk) Replace(files *crashfs.FS) {
	d.replaced.Store(true)
	files.TestingSetDiskUsage(roomy)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.mem = files
}

// Heal ends all of the disk's faults.
func (d *Disk) Heal() { (*disk)(d).heal() }

func (d *Disk) injector() *injector {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.now
}

// injector injects faults into the disk operations of one process.
type injector struct {
	full, fullLog   atomic.Bool
	syncFails, rots atomic.Bool
	syncTime        atomic.Int64 // time.Duration
	// harmed is set once an operation has failed or returned corrupt data.
	harmed atomic.Bool

	mu      sync.Mutex
	stalled chan struct{} // guarded by mu; closed when the stall ends; nil if not stalled
}

var _ errorfs.Injector = (*injector)(nil)

func newInjector() *injector { return &injector{} }

// String implements errorfs.Injector.
func (i *injector) String() string { return "a machine's disk" }

// MaybeError implements errorfs.Injector. It fails only operations on WALs and SSTables. After a manifest error Pebble
// exits the process, which would end the whole simulation.
func (i *injector) MaybeError(op errorfs.Op) error {
	if !strings.HasSuffix(op.Path, ".log") && !strings.HasSuffix(op.Path, ".sst") {
		return nil
	}
	switch op.Kind {
	case errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpFileSyncTo:
		i.sync(op.Path)
		if i.syncFails.Load() {
			return i.fail("sync", op.Path, syscall.EIO)
		}
	case errorfs.OpFileWrite, errorfs.OpFileWriteAt, errorfs.OpCreate:
		if i.full.Load() && (i.fullLog.Load() || !strings.Contains(op.Path, "log/")) {
			return i.fail("write", op.Path, syscall.ENOSPC)
		}
	}
	return nil
}

// retryPause delays the failure of an SSTable operation. Pebble retries a failed flush immediately, so virtual time
// would otherwise never advance.
const retryPause = 20 * time.Millisecond

func (i *injector) fail(op, path string, cause error) error {
	i.harmed.Store(true)
	if strings.HasSuffix(path, ".sst") {
		time.Sleep(retryPause)
	}
	return &fs.PathError{Op: op, Path: path, Err: cause}
}

// sync waits for the duration of a sync. Only syncs of the Raft log may take time. Other syncs can hold a mutex, and
// virtual time does not advance while a goroutine waits for a mutex.
func (i *injector) sync(path string) {
	if !strings.Contains(path, "log/") || !strings.HasSuffix(path, ".log") {
		return
	}
	i.mu.Lock()
	stalled := i.stalled
	i.mu.Unlock()
	if stalled != nil {
		<-stalled
	}
	if t := time.Duration(i.syncTime.Load()); t > 0 {
		time.Sleep(t)
	}
}

func (i *injector) stall() {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.stalled == nil {
		i.stalled = make(chan struct{})
	}
}

func (i *injector) heal() {
	i.full.Store(false)
	i.fullLog.Store(false)
	i.syncFails.Store(false)
	i.rots.Store(false)
	i.syncTime.Store(0)
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.stalled != nil {
		close(i.stalled)
		i.stalled = nil
	}
}

// rottingFS is a file system that can corrupt reads of SSTables.
type rottingFS struct {
	vfs.FS
	injector *injector
}

// Open implements vfs.FS.
func (f rottingFS) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	file, err := f.FS.Open(name, options...)
	if err != nil || !strings.HasSuffix(name, ".sst") {
		return file, err
	}
	about, err := file.Stat()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return rottingFile{file, f.injector, about.Size()}, nil
}

// rottingFile is an SSTable in a rottingFS.
type rottingFile struct {
	vfs.File
	injector  *injector
	sizeBytes int64
}

// footerBytes is the size of an SSTable's footer, which has no checksum and is never corrupted.
const footerBytes = 64

// ReadAt implements io.ReaderAt.
func (f rottingFile) ReadAt(p []byte, at int64) (int, error) {
	n, err := f.File.ReadAt(p, at)
	if n > 0 && at+int64(n) <= f.sizeBytes-footerBytes && f.injector.rots.CompareAndSwap(true, false) {
		f.injector.harmed.Store(true)
		p[n/2] ^= 1 << (at % 8)
	}
	return n, err
}
