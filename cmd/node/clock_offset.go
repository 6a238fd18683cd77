package node

import (
	"fmt"
	"sync"
	"time"
)

// maxDoubts is the number of measurements for which a node may disagree with most of the peers that it can measure,
// while those are not a majority of all its peers. The node cannot tell then whose clock is wrong. The delay lets the
// missing measurements arrive, and lets a peer that is certainly wrong stop first.
const maxDoubts = 5

// offsets tracks the clock offsets of other nodes. A node whose clock differs from most others by more than the bound
// must stop, because its reads could miss acknowledged writes. A node whose clock is right must not stop in its place,
// because the wrong one would then have no peer left to compare with. It is safe for concurrent use.
type offsets struct {
	bound time.Duration

	mu sync.Mutex
	// byAddress holds the peers whose last measurement was conclusive: the lower bound of the offset, or 0 if it
	// is within the bound. It is guarded by mu.
	byAddress map[string]time.Duration
	doubts    int // guarded by mu; see maxDoubts
}

// note records a peer's clock reading. asked and heard are the local times before and after the request, and read is
// the peer's time, all in nanoseconds. A read of 0 is ignored.
func (o *offsets) note(address string, asked, read, heard int64) {
	if read == 0 {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	// The peer read its clock during the request, so its offset lies between these two.
	least, most := time.Duration(read-heard), time.Duration(read-asked)
	if most < least { // The local clock was set back during the request.
		least, most = most, least
	}
	switch {
	case least > o.bound:
		o.byAddress[address] = least
	case most < -o.bound:
		o.byAddress[address] = most
	case -o.bound <= least && most <= o.bound:
		o.byAddress[address] = 0
	default:
		// The round trip was too slow to tell. It must not count as agreement, which would outvote the other peers.
		delete(o.byAddress, address)
	}
}

// checkRunning is called after each measurement of a running node. peers is the number of other nodes in the cluster.
// It returns an error if this node's clock exceeds the bound relative to more than half of all peers, or for more than
// maxDoubts measurements relative to more than half of the measured ones.
func (o *offsets) checkRunning(address string, peers int) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, conclusive := o.byAddress[address]; !conclusive {
		return nil
	}
	wrong := o.wrongLocked()
	if 2*wrong <= len(o.byAddress) {
		o.doubts = 0
		return nil
	}
	if o.byAddress[address] == 0 {
		return nil
	}
	o.doubts++
	if 2*wrong <= peers && o.doubts <= maxDoubts {
		return nil
	}
	return o.errorLocked(address)
}

// checkStarting returns an error if this node's clock exceeds the bound relative to more than half of the measured
// peers. A node that is starting gives way at once, because the running nodes may be serving clients.
func (o *offsets) checkStarting() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	for address, off := range o.byAddress {
		if off != 0 && 2*o.wrongLocked() > len(o.byAddress) {
			return o.errorLocked(address)
		}
	}
	return nil
}

// wrongLocked returns the number of peers whose offsets exceed the bound.
func (o *offsets) wrongLocked() (wrong int) {
	for _, off := range o.byAddress {
		if off != 0 {
			wrong++
		}
	}
	return wrong
}

func (o *offsets) errorLocked(address string) error {
	off, direction := o.byAddress[address], "behind"
	if off < 0 {
		direction, off = "ahead of", -off
	}
	return hint(
		fmt.Errorf("this machine's clock is %s %s that of the node at %s, and --max-offset is %s",
			off.Round(time.Millisecond), direction, address, o.bound),
		"synchronize both machines with a time server (chrony, systemd-timesyncd), then start the node again",
	)
}

// forget removes the offset of an unreachable node.
func (o *offsets) forget(address string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.byAddress, address)
}
