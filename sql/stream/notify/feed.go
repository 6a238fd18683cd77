package notify

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/pgerror"
)

const (
	// pollInterval is how often a feed reads the queue unprompted, to find the entries of senders that have died.
	pollInterval = time.Second
	// roundTimeout limits one attempt to read the queue.
	roundTimeout = 30 * time.Second
	// maxSilence is how long a feed may fail to read the queue before entries that it has not seen could be deleted.
	// The margin covers clock offsets and the age of a commit's timestamp.
	maxSilence = retention - time.Minute
)

// feed reads the queue for all listeners of a node, in rounds. It exists only while there are listeners.
type feed struct {
	queue  *Queue
	cancel context.CancelFunc
	wake   chan struct{} // holds a token if another round is needed

	// These fields belong to the goroutine of run.
	cursor   cursor    // nil before the first round
	readAt   time.Time // when the last successful round began, by the node's physical clock
	prunedAt time.Time

	mu          sync.Mutex // guards the fields below
	listeners   map[*Listener]bool
	subscribers map[topic]map[*Listener]bool
	// horizon is the highest position that is known to have committed.
	horizon hlc.Timestamp
	// caughtUp is closed after the next successful round that has not begun yet. It is nil if no caller waits for one.
	caughtUp chan struct{}
	watched  map[kvpb.NodeID]bool // the nodes for which watch is running
}

// topic is a channel of a database.
type topic struct {
	database uint32
	channel  string
}

func (q *Queue) startFeedLocked() {
	ctx, cancel := context.WithCancel(q.ctx)
	f := &feed{
		queue: q, cancel: cancel, wake: make(chan struct{}, 1), listeners: map[*Listener]bool{},
		subscribers: map[topic]map[*Listener]bool{}, watched: map[kvpb.NodeID]bool{},
	}
	q.feed = f
	q.startLocked(func() { f.run(ctx) })
}

func (f *feed) requestRound() {
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// committed tells the feed that the entry at a position has been committed.
func (f *feed) committed(position hlc.Timestamp) {
	f.raiseHorizon(position)
	f.requestRound()
}

func (f *feed) raiseHorizon(position hlc.Timestamp) hlc.Timestamp {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.horizon = f.horizon.Max(position)
	return f.horizon
}

// catchUp waits until all entries that were committed before the call have been delivered, or ctx ends.
func (f *feed) catchUp(ctx context.Context) error {
	f.mu.Lock()
	if f.caughtUp == nil {
		f.caughtUp = make(chan struct{})
	}
	caughtUp := f.caughtUp
	f.mu.Unlock()
	f.requestRound()
	select {
	case <-caughtUp:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (f *feed) run(ctx context.Context) {
	var watchers sync.WaitGroup
	defer watchers.Wait()
	poll := time.NewTicker(pollInterval)
	defer poll.Stop()
	f.watchPeers(ctx, &watchers)
	var waiting []chan struct{}
	for {
		select {
		case <-ctx.Done():
			return
		case <-poll.C:
			f.watchPeers(ctx, &watchers)
		case <-f.wake:
		}
		f.mu.Lock()
		if f.caughtUp != nil {
			waiting, f.caughtUp = append(waiting, f.caughtUp), nil
		}
		f.mu.Unlock()
		err := f.round(ctx)
		if reason, ok := errors.AsType[*pgerror.Error](err); ok {
			f.disconnectAll(reason)
		} else if err != nil {
			f.queue.config.Logger.Debug("failed to read the notification queue", "error", err)
		} else {
			for _, caughtUp := range waiting {
				close(caughtUp)
			}
			waiting = nil
		}
	}
}

// round delivers all entries that were committed before the call. A *pgerror.Error means that the feed cannot continue
// without losing notifications. After other errors, the next round continues where this one stopped.
func (f *feed) round(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, roundTimeout)
	defer cancel()
	db, began := f.queue.config.DB, f.now()
	if f.cursor == nil {
		if f.cursor, err = newCursor(ctx, db); err != nil {
			return err
		}
		f.readAt, f.prunedAt = began, began
	}
	complete, err := f.deliverUpToHorizon(ctx)
	if err == nil && !complete {
		// The first read has raised the horizon above all that it found.
		if complete, err = f.deliverUpToHorizon(ctx); err == nil && !complete {
			f.requestRound()
		}
	}
	if err != nil {
		return err
	}
	f.readAt = began
	if began.Sub(f.prunedAt) > retention {
		f.prunedAt = began
		return f.cursor.forgetEmptyStreams(ctx, db)
	}
	return nil
}

// now reads the physical clock, which unlike the monotonic clock advances while the machine is suspended.
func (f *feed) now() time.Time { return time.Unix(0, f.queue.clock.PhysicalNow()) }

// deliverUpToHorizon reads the queue once, and reports whether it could deliver all that it found.
//
// A read is not a snapshot, so it can find an entry and miss an earlier one that committed while it ran. The later
// entry then began to commit after the read began, which puts it above the horizon of that moment. Only entries up to
// that horizon are therefore safe to deliver.
func (f *feed) deliverUpToHorizon(ctx context.Context) (complete bool, _ error) {
	horizon := f.raiseHorizon(hlc.Timestamp{})
	entries, err := f.cursor.read(ctx, f.queue.config.DB)
	if f.now().Sub(f.readAt) > maxSilence {
		return false, lost(pgerror.ConnectionFailure, "The node could not read the NOTIFY queue for four minutes.")
	}
	if err != nil || len(entries) == 0 {
		return true, err
	}
	f.raiseHorizon(entries[len(entries)-1].position)
	safe := len(entries)
	for safe > 0 && horizon.Less(entries[safe-1].position) {
		safe--
	}
	f.deliver(entries[:safe])
	f.cursor.advance(entries[:safe])
	return safe == len(entries), nil
}

func (f *feed) deliver(entries []entry) {
	f.mu.Lock()
	defer f.mu.Unlock()
	reached := map[*Listener]bool{}
	for _, e := range entries {
		for _, n := range e.notifications {
			for l := range f.subscribers[topic{e.database, n.Channel}] {
				l.add(n)
				reached[l] = true
			}
		}
	}
	for l := range reached {
		l.config.Wake()
	}
}

// disconnectAll ends the sessions of all listeners, and starts afresh for later ones.
func (f *feed) disconnectAll(reason *pgerror.Error) {
	f.queue.config.Logger.Warn("disconnecting all listeners", "error", reason, "detail", reason.Detail)
	f.cursor = nil
	f.mu.Lock()
	defer f.mu.Unlock()
	for l := range f.listeners {
		l.mu.Lock()
		l.disconnectLocked(reason)
		l.mu.Unlock()
	}
}

// watchPeers starts watch for each live node for which it is not running.
func (f *feed) watchPeers(ctx context.Context, watchers *sync.WaitGroup) {
	if f.queue.config.Peers == nil {
		return
	}
	nodes := f.queue.config.Peers.Nodes()
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, node := range nodes {
		if !f.watched[node] {
			f.watched[node] = true
			watchers.Go(func() { f.watch(ctx, node) })
		}
	}
}

// watch wakes the feed whenever another node has committed an entry, until that node fails to answer.
func (f *feed) watch(ctx context.Context, node kvpb.NodeID) {
	for known := (Progress{}); ctx.Err() == nil; {
		call, cancel := context.WithTimeout(ctx, 2*awaitTime)
		progress, err := f.queue.config.Peers.Await(call, node, known)
		cancel()
		if err != nil {
			break
		}
		if progress != known {
			known = progress
			f.committed(progress.Highest)
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.watched, node)
}
