package node

import (
	"fmt"
	"sync"
	"time"
)

// offsets tracks the clock offsets of other nodes. A node whose clock differs from most others by more than the bound
// must stop, because its reads could miss acknowledged writes.
type offsets struct {
	bound time.Duration

	mu        sync.Mutex
	byAddress map[string]time.Duration // guarded by mu; lower bound of each offset, or 0 if it is within the bound
}

// note records a peer's clock reading. asked and heard are the local times before and after the request, and read is
// the peer's time, all in nanoseconds. A read of 0 is ignored. note returns an error if this node's clock exceeds the
// bound relative to more than half of the known peers.
func (o *offsets) note(address string, asked, read, heard int64) error {
	if read == 0 {
		return nil
	}
	var off time.Duration
	switch {
	case read-heard > int64(o.bound):
		off = time.Duration(read - heard)
	case asked-read > int64(o.bound):
		off = time.Duration(read - asked)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.byAddress[address] = off
	wrong := 0
	for _, d := range o.byAddress {
		if d != 0 {
			wrong++
		}
	}
	if off == 0 || 2*wrong <= len(o.byAddress) {
		return nil
	}
	direction := "behind"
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
