package node

import (
	"context"
	"time"

	"github.com/cairndb/cairn/kv/cluster"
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
			// Spilling queries must fail before the store has to reject writes.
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

// beat increments the node's gossip heartbeat and publishes the store's current metrics.
func (n *Node) beat() {
	statistics := n.kv.Statistics()
	// Count incoming replicas too, so that the allocators of other nodes do not send too many.
	store := cluster.Store{
		ID: n.identity.Store, At: n.clock.PhysicalNow(), Ranges: statistics.Ranges + statistics.Arriving,
		Leases: statistics.Leases, UsedBytes: statistics.DiskBytes, Reads: statistics.Reads, Writes: statistics.Writes,
		Scans:         statistics.Scans,
		CapacityBytes: statistics.CapacityBytes, AvailableBytes: statistics.AvailableBytes,
	}
	draining, accepted := n.draining.Load(), version.Version(n.accepted.Load())
	n.directory.Beat(func(self *cluster.Node) {
		self.Stores = []cluster.Store{store}
		self.Draining, self.Accepted = draining, accepted
	})
}
