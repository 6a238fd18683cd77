package notify

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

const (
	// MaxTransactionBytes limits the total Size of the notifications of one transaction. The caller enforces it.
	MaxTransactionBytes = 16 << 20
	// maxPeriodBytes limits the total Size of the notifications that a node sends in one period of retention.
	maxPeriodBytes = 2 << 30
	// retention is how long an entry stays in the queue.
	retention = 5 * time.Minute
	// ambiguityTime is how long a commit with an unknown outcome counts as running, because its requests may still be
	// on their way.
	ambiguityTime = retention
	// awaitTime is the longest that Await waits.
	awaitTime = 5 * time.Second
)

// Peers reaches the queues of the other nodes. It is safe for concurrent use.
type Peers interface {
	// Nodes returns the other nodes that appear to be live.
	Nodes() []kvpb.NodeID
	// Await calls Queue.Await on another node.
	Await(ctx context.Context, node kvpb.NodeID, known Progress) (Progress, error)
}

// Progress describes the notifying transactions that a node has committed since it started.
type Progress struct {
	Commits int64         `json:"commits"`
	Highest hlc.Timestamp `json:"highest"` // the highest position among them
}

// Config holds the dependencies of a Queue.
type Config struct {
	DB     *txn.DB
	Node   kvpb.NodeID
	Peers  Peers // nil if there are no other nodes
	Logger *slog.Logger
}

// Queue is a node's access to the cluster's notification queue. It does no work until a session notifies or listens. It
// is safe for concurrent use.
type Queue struct {
	config          Config
	clock           *hlc.Clock
	stream          string
	ctx             context.Context // ends at Close
	cancel          context.CancelFunc
	work            sync.WaitGroup
	sent, delivered atomic.Int64

	mu sync.Mutex // guards the fields below
	// running holds the times at which the commits that have not ended began, in ascending order.
	running  []hlc.Timestamp
	progress Progress
	// progressed is closed when progress changes. It is nil if no call of Await is waiting.
	progressed chan struct{}
	// periodBytes is the size of the notifications that have been sent since periodStart.
	periodBytes int64
	periodStart time.Time
	lastWrite   time.Time
	sweeping    bool
	feed        *feed // nil if the node has no listeners
}

// NewQueue returns a queue, which the caller must close before the DB.
func NewQueue(c Config) *Queue {
	q := &Queue{config: c, clock: c.DB.Clock()}
	q.stream = streamName(c.Node, q.clock.Now())
	q.ctx, q.cancel = context.WithCancel(context.Background())
	return q
}

// Close stops the background work.
func (q *Queue) Close() {
	q.mu.Lock()
	q.cancel()
	q.mu.Unlock()
	q.work.Wait()
}

// startLocked runs fn in the background, unless the queue has been closed.
func (q *Queue) startLocked(fn func()) {
	if q.ctx.Err() == nil {
		q.work.Go(fn)
	}
}

// Sent returns the number of notifications that this node's sessions are known to have committed.
func (q *Queue) Sent() int64 { return q.sent.Load() }

// Delivered returns the number of notifications that have reached this node's listeners, counted once per listener.
func (q *Queue) Delivered() int64 { return q.delivered.Load() }

// QueueFull returns error 54000, which a sender gets at a limit of the queue.
func QueueFull() *pgerror.Error {
	return pgerror.New(pgerror.ProgramLimitExceeded, "too many notifications in the NOTIFY queue")
}

// Commit commits t together with notifications for the listeners of a database. It returns the errors of
// txn.Txn.Commit, or 54000 if the node has sent too much recently. After an error, t must be restarted or rolled back.
func (q *Queue) Commit(ctx context.Context, t *txn.Txn, database uint32, notifications []Notification) error {
	e := entry{stream: q.stream, database: database, notifications: notifications}
	began, err := q.begin(&e)
	if err != nil {
		return err
	}
	// The barrier puts the position above those of all acknowledged commits, although clocks differ.
	if err = q.config.DB.PassBarrier(ctx); err == nil {
		e.position = q.clock.Now()
		_, err = t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{e.encode()}, Commit: true})
	}
	if errors.As(err, new(*kvpb.AmbiguousResultError)) {
		q.endLater(began)
		return err
	}
	q.end(began)
	if err == nil {
		q.sent.Add(int64(len(notifications)))
		q.announce(e.position)
	}
	return err
}

// begin registers a running commit, sets the floor of its entry, and returns the argument for end.
func (q *Queue) begin(e *entry) (hlc.Timestamp, error) {
	var size int64
	for _, n := range e.notifications {
		size += n.Size()
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	now := time.Now()
	if now.Sub(q.periodStart) >= retention {
		q.periodStart, q.periodBytes = now, 0
	}
	if q.periodBytes+size > maxPeriodBytes {
		return hlc.Timestamp{}, QueueFull().
			WithDetail("A node can send 2 GB of notifications in five minutes.")
	}
	q.periodBytes += size
	q.lastWrite = now
	if !q.sweeping {
		q.sweeping = true
		q.startLocked(q.runSweeps)
	}
	began := q.clock.Now()
	q.running = append(q.running, began)
	if invariants.Enabled && !slices.IsSortedFunc(q.running, hlc.Timestamp.Compare) {
		invariants.Violated("the commit that began at %s is out of order", began)
	}
	e.floor = q.running[0]
	return began, nil
}

func (q *Queue) end(began hlc.Timestamp) {
	q.mu.Lock()
	defer q.mu.Unlock()
	i := slices.Index(q.running, began)
	q.running = slices.Delete(q.running, i, i+1)
}

func (q *Queue) endLater(began hlc.Timestamp) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.startLocked(func() {
		if hlc.Sleep(q.ctx, ambiguityTime) == nil {
			q.end(began)
		}
	})
}

// announce wakes the feeds of all nodes, because the entry at a position has been committed.
func (q *Queue) announce(position hlc.Timestamp) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.progress = Progress{Commits: q.progress.Commits + 1, Highest: q.progress.Highest.Max(position)}
	if q.progressed != nil {
		close(q.progressed)
		q.progressed = nil
	}
	if q.feed != nil {
		q.feed.committed(position)
	}
}

// Await returns the node's progress as soon as it differs from known, or else after a few seconds.
func (q *Queue) Await(ctx context.Context, known Progress) Progress {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.progress != known {
		return q.progress
	}
	if q.progressed == nil {
		q.progressed = make(chan struct{})
	}
	progressed := q.progressed
	q.mu.Unlock()
	select {
	case <-progressed:
	case <-time.After(awaitTime):
	case <-ctx.Done():
	case <-q.ctx.Done():
	}
	q.mu.Lock()
	return q.progress
}
