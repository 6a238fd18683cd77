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
)

// clock is a machine's physical clock: virtual time with an offset, and a drift
// since a moment. It may jump in both directions.
type clock struct {
	mu     sync.Mutex
	offset time.Duration // guarded by mu; at since
	usual  time.Duration // guarded by mu; where settle leads back to
	drift  float64       // guarded by mu; of virtual time
	since  time.Time     // guarded by mu
}

// Clock is a machine's clock, for who makes it fail.
type Clock clock

func (c *clock) now() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	return now.UnixNano() + int64(c.offsetLocked(now))
}

func (c *clock) offsetLocked(now time.Time) time.Duration {
	if c.drift == 0 {
		return c.offset
	}
	return c.offset + time.Duration(c.drift*float64(now.Sub(c.since)))
}

// set gives the clock the offset that it is to have as a rule.
func (c *clock) set(offset time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.offset, c.usual, c.drift = offset, offset, 0
}

// settle ends drifts and jumps.
func (c *clock) settle() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.offset, c.drift = c.usual, 0
}

// Jump moves the clock to an offset from true time at once.
func (c *Clock) Jump(to time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.offset, c.drift = to, 0
}

// Offset returns the clock's present offset from true time.
func (c *Clock) Offset() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return (*clock)(c).offsetLocked(time.Now())
}

// Settle ends drifts and jumps.
func (c *Clock) Settle() { (*clock)(c).settle() }

// disk is a machine's disk, in memory. It knows what was synced.
type disk struct {
	used     bool        // a node has run on it
	replaced atomic.Bool // Replace has been called

	mu  sync.Mutex
	mem *vfs.MemFS // guarded by mu
	now *injector  // guarded by mu; of the process that runs
}

// Disk is a machine's disk, for who makes it fail.
type Disk disk

func newDisk() *disk {
	d := &disk{mem: vfs.NewCrashableMem(), now: newInjector()}
	d.mem.TestingSetDiskUsage(roomy)
	return d
}

// What a disk says of its room: as a rule, and when it is nearly full.
var (
	roomy  = vfs.DiskUsage{TotalBytes: 1 << 40, AvailBytes: 1 << 39, UsedBytes: 1 << 39}
	scarce = vfs.DiskUsage{TotalBytes: 1 << 40, AvailBytes: 1 << 20, UsedBytes: 1<<40 - 1<<20}
)

// fs returns the disk as the next process sees it.
func (d *disk) fs() vfs.FS {
	d.mu.Lock()
	defer d.mu.Unlock()
	return rottingFS{errorfs.Wrap(d.mem, d.now), d.now}
}

// crash leaves on the disk what was synced, and some of the rest; the process
// that used it writes to a copy from now on.
func (d *disk) crash(c *Cluster) {
	random := rand.New(rand.NewPCG(uint64(c.IntN(1<<30)), 3))
	d.mu.Lock()
	defer d.mu.Unlock()
	usage, _ := d.mem.GetDiskUsage("")
	// Half of the crashes are power cuts that keep nothing more than what was
	// synced; the others keep some, as when a process is killed.
	d.mem = d.mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: []int{0, 0, 20, 100}[random.IntN(4)], RNG: random})
	d.mem.TestingSetDiskUsage(usage)
	before := d.now
	d.now = newInjector()
	d.now.full.Store(before.full.Load())
	d.now.fullLog.Store(before.fullLog.Load())
	before.heal() // the old process must be able to end
}

func (d *disk) heal() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.mem.TestingSetDiskUsage(roomy)
	d.now.heal()
}

// isHarmed reports whether the disk has failed its present process, so that that may
// end itself.
func (d *disk) isHarmed() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.now.harmed.Load()
}

// Stall makes every sync wait until Heal.
func (d *Disk) Stall() { d.injector().stall() }

// SetSyncTime makes every sync of Raft's log take some time.
func (d *Disk) SetSyncTime(t time.Duration) { d.injector().syncTime.Store(int64(t)) }

// Fill leaves nearly no room on the disk until Heal: what the node keeps in reserve.
func (d *Disk) Fill() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.mem.TestingSetDiskUsage(scarce)
}

// FillUp leaves no room at all until Heal: others have taken the reserve, too. Unless
// logToo is set, the files of Raft's log have theirs already.
func (d *Disk) FillUp(logToo bool) {
	d.Fill()
	i := d.injector()
	i.full.Store(true)
	i.fullLog.Store(logToo)
}

// FailSyncs makes every sync fail until the process has ended.
func (d *Disk) FailSyncs() { d.injector().syncFails.Store(true) }

// Rot flips a bit in the next block of a table that is read.
func (d *Disk) Rot() { d.injector().rots.Store(true) }

// Files returns the disk's files, without any faults. The result is valid until the next crash.
func (d *Disk) Files() *vfs.MemFS {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.mem
}

// Replace gives a machine on which no process runs other files, for example an earlier copy of its own.
func (d *Disk) Replace(files *vfs.MemFS) {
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

// injector makes the operations of one process on its disk fail.
type injector struct {
	full, fullLog   atomic.Bool
	syncFails, rots atomic.Bool
	syncTime        atomic.Int64 // time.Duration
	// harmed: an operation has failed, or brought what was not written.
	harmed atomic.Bool

	mu      sync.Mutex
	stalled chan struct{} // guarded by mu; closed when it goes on, nil: not stalled
}

var _ errorfs.Injector = (*injector)(nil)

func newInjector() *injector { return &injector{} }

// String implements errorfs.Injector.
func (i *injector) String() string { return "a machine's disk" }

// MaybeError implements errorfs.Injector. Only logs and tables have errors: for any in
// its manifest Pebble ends the process, and can't be talked into going on as a ghost.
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

// retryPause is how long it takes until an operation on a table fails: what flushes
// tries again at once, and virtual time would stand still.
const retryPause = 20 * time.Millisecond

func (i *injector) fail(op, path string, cause error) error {
	i.harmed.Store(true)
	if strings.HasSuffix(path, ".sst") {
		time.Sleep(retryPause)
	}
	return &fs.PathError{Op: op, Path: path, Err: cause}
}

// sync waits as long as a sync takes. Only that of Raft's log may take time: under
// virtual time nobody may sleep who holds a mutex that others wait for.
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

// rottingFS is a file system whose tables may have changed since they were written.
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

// rottingFile is a table of a rottingFS.
type rottingFile struct {
	vfs.File
	injector  *injector
	sizeBytes int64
}

// footerBytes is the end of a table, which says where its blocks are and has no
// checksum.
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
