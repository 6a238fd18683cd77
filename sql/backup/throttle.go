package backup

import (
	"sync"
	"time"
)

// Config.Pace is not enough for a restore, because its SSTables also occupy the Raft log and the disk, for which the
// commits of clients then wait. On a node with clients, a restore therefore runs one task at a time, and sends one
// small SSTable at a time.
const (
	// busyRate is the number of statements per second from which a node has clients. Watching a job stays below it.
	busyRate = 50
	// gentleBytes is the size of an SSTable on such a node.
	gentleBytes = 1 << 20
)

// throttle decides whether ingestion must be gentle. It is safe for concurrent use.
type throttle struct {
	// turn is held by the one task that is being gentle.
	turn chan struct{}

	mu         sync.Mutex // guards the fields below
	sampled    time.Time
	statements int64
	busy       bool
}

// hasClients reports whether the node is busy, given the number of statements that it has begun by now.
func (t *throttle) hasClients(now time.Time, statements int64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if elapsed := now.Sub(t.sampled); elapsed >= 250*time.Millisecond {
		// After a long pause the rate is unknown, so the next sample decides.
		t.busy = elapsed > time.Minute || float64(statements-t.statements) >= busyRate*elapsed.Seconds()
		t.sampled, t.statements = now, statements
	}
	return t.busy
}
