package querystats

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Party is the session on one side of a lock wait. PID is 0 if the session is unknown.
type Party struct {
	Transaction              kvpb.TxnID // set only for a blocker
	Node                     kvpb.NodeID
	PID                      int32
	User, Application, Query string
}

// LockWait is a finished wait for a lock.
type LockWait struct {
	Began           time.Time
	Duration        time.Duration
	Key             []byte
	Database        string
	QueryID         int64 // of the waiter
	Waiter, Blocker Party

	asked bool // the blocker's node has been asked about it
}

const (
	// minLoggedWait keeps the brief waits for a commit in progress from displacing the interesting ones.
	minLoggedWait = time.Millisecond
	// maxLoggedWaits is the number of waits in a ContentionLog, and maxStatementWaits that of one statement.
	maxLoggedWaits, maxStatementWaits = 1024, 32
	// maxKeyBytes is the length at which the key of a wait is cut.
	maxKeyBytes = 1024
	// identifyInterval is the pause between two rounds of requests about blockers, and identifyTimeout limits a round.
	identifyInterval, identifyTimeout = 200 * time.Millisecond, 800 * time.Millisecond
)

// Waits collects the lock waits of a running statement. It is safe for concurrent use, and the zero value is empty.
type Waits struct {
	total atomic.Int64 // in nanoseconds; changed under mu
	mu    sync.Mutex   // guards list
	list  []LockWait
}

// Add adds a wait that has just ended.
func (w *Waits) Add(c kvpb.Contention) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.total.Add(int64(c.Duration))
	if c.Duration >= minLoggedWait && len(w.list) < maxStatementWaits {
		w.list = append(w.list, LockWait{
			Began: time.Now().Add(-c.Duration), Duration: c.Duration,
			Key:     slices.Clone(c.Key[:min(len(c.Key), maxKeyBytes)]),
			Blocker: Party{Transaction: c.Blocker, Node: c.Gateway},
		})
	}
}

// Empty reports whether there has been no wait since the last call of Take.
func (w *Waits) Empty() bool { return w.total.Load() == 0 }

// Total returns the time of the waits since the last call of Take.
func (w *Waits) Total() time.Duration { return time.Duration(w.total.Load()) }

// Take removes the waits. It returns those that are worth logging, without their waiter, and the time of all.
func (w *Waits) Take() (list []LockWait, total time.Duration) {
	if w.Empty() {
		return nil, 0
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	list, w.list = w.list, nil
	return list, time.Duration(w.total.Swap(0))
}

// IdentifyFunc asks a node about transactions that it coordinates, and returns those that the node knows.
type IdentifyFunc func(context.Context, kvpb.NodeID, []kvpb.TxnID) ([]Party, error)

// ContentionLog holds the most recent lock waits of a node's sessions. A lock names only the transaction that holds
// it, so the log asks that transaction's node for its session and statements. It does so in the background and in
// batches, in order not to delay the waiter any further.
type ContentionLog struct {
	identify IdentifyFunc
	added    chan struct{}
	stop     context.CancelFunc
	worker   sync.WaitGroup

	mu    sync.Mutex // guards waits
	waits ring[LockWait]
}

// NewContentionLog returns an empty log, which the caller must close.
func NewContentionLog(identify IdentifyFunc) *ContentionLog {
	ctx, stop := context.WithCancel(context.Background())
	l := &ContentionLog{identify: identify, added: make(chan struct{}, 1), stop: stop}
	l.worker.Go(func() { l.run(ctx) })
	return l
}

// Close stops the background work.
func (l *ContentionLog) Close() {
	l.stop()
	l.worker.Wait()
}

// Add adds a wait. It does not block.
func (l *ContentionLog) Add(w LockWait) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waits.add(w, maxLoggedWaits)
	select {
	case l.added <- struct{}{}:
	default:
	}
}

// Recent returns the waits in no particular order, after trying to identify the remaining blockers.
func (l *ContentionLog) Recent(ctx context.Context) []LockWait {
	l.identifyBlockers(ctx)
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.waits.values)
}

func (l *ContentionLog) run(ctx context.Context) {
	for ctx.Err() == nil {
		select {
		case <-l.added:
			l.identifyBlockers(ctx)
		case <-ctx.Done():
		}
		_ = hlc.Sleep(ctx, identifyInterval)
	}
}

func (l *ContentionLog) identifyBlockers(ctx context.Context) {
	unknown := map[kvpb.NodeID][]kvpb.TxnID{}
	l.mu.Lock()
	for i := range l.waits.values {
		if w := &l.waits.values[i]; !w.asked && w.Blocker.Node != 0 {
			unknown[w.Blocker.Node] = append(unknown[w.Blocker.Node], w.Blocker.Transaction)
		}
	}
	l.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, identifyTimeout)
	defer cancel()
	var requests sync.WaitGroup
	for node, ids := range unknown {
		requests.Go(func() {
			if found, err := l.identify(ctx, node, ids); err == nil { // Otherwise the next round asks again.
				l.setBlockers(node, ids, found)
			}
		})
	}
	requests.Wait()
}

func (l *ContentionLog) setBlockers(node kvpb.NodeID, asked []kvpb.TxnID, found []Party) {
	blockers := map[kvpb.TxnID]Party{}
	for _, id := range asked {
		blockers[id] = Party{Transaction: id, Node: node}
	}
	for _, p := range found {
		blockers[p.Transaction] = p
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range l.waits.values {
		w := &l.waits.values[i]
		if p, ok := blockers[w.Blocker.Transaction]; ok && !w.asked {
			w.Blocker, w.asked = p, true
		}
	}
}
