package node

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
)

// Free disk space is checked every calmDiskInterval, or every diskInterval if little is left.
const (
	diskInterval     = 250 * time.Millisecond
	calmDiskInterval = time.Second
)

// diskPause returns the interval between checks. A disk cannot write plentyBytes within calmDiskInterval.
func diskPause(availableBytes, capacityBytes int64) time.Duration {
	const plentyBytes = 16 << 30
	if availableBytes > reserveBytes(capacityBytes)+plentyBytes {
		return calmDiskInterval
	}
	return diskInterval
}

// The disk reserve is 2% of the capacity, within these bounds. If less space is free, the store rejects writes, so that
// it can still flush, compact and delete the data that it has accepted.
const (
	minReserveBytes = 128 << 20
	maxReserveBytes = 1 << 30
)

func reserveBytes(capacity int64) int64 {
	return min(max(capacity/50, minReserveBytes), maxReserveBytes)
}

// roomForSpills returns how many more bytes queries may spill. They must fail before the store has to reject writes, so
// they leave it a second reserve. Where that is impossible they leave half, so that a node that is ready can spill.
func roomForSpills(available, reserve, spilled int64) int64 {
	shared := available + spilled - reserve
	return shared - min(reserve, shared/2) - spilled
}

// watchDisk monitors free disk space until ctx ends, and keeps the store from filling the disk.
func (n *Node) watchDisk(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		pause := diskInterval
		if usage, err := n.config.FS.GetDiskUsage(n.config.StoreDir); err == nil {
			n.ballast.keep(time.Now(), int64(usage.AvailBytes), int64(usage.TotalBytes))
			reserve := reserveBytes(int64(usage.TotalBytes))
			n.engines.SetAvailable(int64(usage.AvailBytes), reserve, n.config.Logger)
			n.sqlDisk.SetAvailable(roomForSpills(int64(usage.AvailBytes), reserve, n.sqlDisk.Used()))
			pause = diskPause(int64(usage.AvailBytes), int64(usage.TotalBytes))
		}
		timer.Reset(n.clock.InStep(pause))
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
	}
}

// awaitSpace is called when the Raft log cannot be written at all. It waits a moment, and reports whether to try again.
// A node that is starting or stopping fails instead.
func (n *Node) awaitSpace() bool {
	if !isClosed(n.hasRanges) {
		return false
	}
	n.engines.MarkFull()
	return hlc.Sleep(n.running, diskInterval/5) == nil
}

// storeFigures holds the store's metrics for gossip. They are collected in the background, because that can hang with
// the disk.
type storeFigures struct {
	collecting atomic.Bool
	latest     atomic.Pointer[cluster.Store]
	lagging    atomic.Pointer[[]kvpb.NodeID] // is set before latest
}

// figuresTimeout is how long a heartbeat waits for new metrics before it repeats the previous ones.
const figuresTimeout = 100 * time.Millisecond

func (n *Node) collectFigures() {
	if n.figures.collecting.Swap(true) {
		return
	}
	ctx, done := context.WithTimeout(n.running, figuresTimeout)
	n.run(func() {
		defer done()
		defer n.figures.collecting.Store(false)
		s := n.kv.Statistics()
		n.figures.lagging.Store(&s.Lagging)
		n.figures.latest.Store(&cluster.Store{
			// Count incoming replicas too, so that the allocators of other nodes do not send too many.
			ID: n.identity.Store, At: n.clock.PhysicalNow(), Ranges: s.Ranges + s.Arriving, Leases: s.Leases,
			Reads: s.Reads, Writes: s.Writes, Scans: s.Scans, Unreplicated: s.Unreplicated,
			UsedBytes: s.DiskBytes, CapacityBytes: s.CapacityBytes, AvailableBytes: s.AvailableBytes,
		})
	})
	<-ctx.Done()
}

// beat increments the node's gossip heartbeat and publishes its condition and the store's metrics.
func (n *Node) beat() {
	n.collectFigures()
	store, brokenLinks := n.figures.latest.Load(), n.brokenLinks()
	n.directory.Beat(func(self *cluster.Node) {
		if store != nil {
			self.Stores, self.Lagging = []cluster.Store{*store}, *n.figures.lagging.Load()
		}
		self.Draining, self.Accepted = n.life.current().isDraining(), version.Version(n.accepted.Load())
		self.Condition, self.Delays, self.BrokenLinks = n.condition(), *n.delays.Load(), brokenLinks
		self.StartedAt, self.ClockError = n.time.Started(), n.systemClockError()
	})
}
