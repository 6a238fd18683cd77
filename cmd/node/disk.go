package node

import (
	"context"
	"time"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/version"
)

// The room on the disk is looked at once a calmDiskInterval, where there is little of it
// left once a diskInterval.
const (
	diskInterval     = 250 * time.Millisecond
	calmDiskInterval = time.Second
)

// diskPause returns the time between two looks: a disk writes far less than plentyBytes
// in a calmDiskInterval.
func diskPause(availableBytes, capacityBytes int64) time.Duration {
	const plentyBytes = 16 << 30
	if availableBytes > reserveBytes(capacityBytes)+plentyBytes {
		return calmDiskInterval
	}
	return diskInterval
}

// Reserve of disk space: with less than this available the store takes no
// writes, so that what was taken in can still be flushed, compacted and
// deleted. A fiftieth of the disk within these bounds.
const (
	minReserveBytes = 128 << 20
	maxReserveBytes = 1 << 30
)

func reserveBytes(capacity int64) int64 {
	return min(max(capacity/50, minReserveBytes), maxReserveBytes)
}

// watchDisk keeps the store from filling its disk, until ctx ends.
func (n *Node) watchDisk(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		pause := diskInterval
		if usage, err := n.config.FS.GetDiskUsage(n.config.StoreDir); err == nil {
			n.ballast.keep(time.Now(), int64(usage.AvailBytes), int64(usage.TotalBytes))
			reserve := reserveBytes(int64(usage.TotalBytes))
			n.engines.SetAvailable(int64(usage.AvailBytes), reserve, n.config.Logger)
			// Queries stop before the store has to.
			n.sqlDisk.SetAvailable(int64(usage.AvailBytes) - 2*reserve)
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

// beat raises the node's heartbeat with its store's present figures.
func (n *Node) beat() {
	statistics := n.kv.Statistics()
	// With those that arrive, so that no more than the store's share is sent to it.
	store := cluster.Store{
		ID: n.identity.Store, At: n.clock.PhysicalNow(), Ranges: statistics.Ranges + statistics.Arriving,
		Leases: statistics.Leases, UsedBytes: statistics.DiskBytes, Reads: statistics.Reads, Writes: statistics.Writes,
		CapacityBytes: statistics.CapacityBytes, AvailableBytes: statistics.AvailableBytes,
	}
	draining, accepted := n.draining.Load(), version.Version(n.accepted.Load())
	n.directory.Beat(func(self *cluster.Node) {
		self.Stores = []cluster.Store{store}
		self.Draining, self.Accepted = draining, accepted
	})
}
