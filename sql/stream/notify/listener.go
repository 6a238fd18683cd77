package notify

import (
	"context"
	"sync"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
)

const (
	// maxListenerBytes limits the total Size of the notifications that wait for one session.
	maxListenerBytes = 64 << 20
	// listenerAllowance is the part of that which is not charged to the budget, so that a listener that keeps up is not
	// disconnected because queries have exhausted the node's memory.
	listenerAllowance = 1 << 20
)

// ListenerConfig connects a Listener to its session. The callbacks are called from other goroutines, and must neither
// block nor call this package.
type ListenerConfig struct {
	Database uint32
	// Budget is charged for the waiting notifications. It must be safe for concurrent use.
	Budget budget.Pool
	// Wake is called when notifications have arrived.
	Wake func()
	// Disconnect must end the session with a FATAL error, because it would otherwise miss notifications.
	Disconnect func(*pgerror.Error)
}

// Listener collects the notifications of some channels for one session. Only that session may call its methods.
type Listener struct {
	config   ListenerConfig
	feed     *feed
	channels map[string]bool

	mu      sync.Mutex // guards the fields below
	waiting []Notification
	account limit.Account
	ended   bool
}

// NewListener returns a listener without channels, which the caller must close.
func (q *Queue) NewListener(c ListenerConfig) *Listener {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.feed == nil {
		q.startFeedLocked()
	}
	l := &Listener{config: c, feed: q.feed, channels: map[string]bool{}}
	l.account = limit.Account{Budget: c.Budget, Allowance: listenerAllowance}
	q.feed.mu.Lock()
	defer q.feed.mu.Unlock()
	q.feed.listeners[l] = true
	return l
}

// Close discards the waiting notifications. The node stops reading the queue when its last listener is closed.
func (l *Listener) Close() {
	l.Retain(func(string) bool { return false })
	f, q := l.feed, l.feed.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.listeners, l)
	if len(f.listeners) == 0 {
		f.cancel()
		q.feed = nil
	}
}

// CatchUp waits until the notifications that were committed before the call have arrived. It fails only if ctx ends.
func (l *Listener) CatchUp(ctx context.Context) error { return l.feed.catchUp(ctx) }

// Listen adds channels. The listener gets all of their notifications that commit after the call has returned, and none
// that committed before the call. It fails only if ctx ends.
func (l *Listener) Listen(ctx context.Context, channels []string) error {
	if err := l.CatchUp(ctx); err != nil {
		return err
	}
	f := l.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, channel := range channels {
		t := topic{l.config.Database, channel}
		if f.subscribers[t] == nil {
			f.subscribers[t] = map[*Listener]bool{}
		}
		f.subscribers[t][l], l.channels[channel] = true, true
	}
	return nil
}

// Retain removes the channels for which keep returns false, and discards their waiting notifications.
func (l *Listener) Retain(keep func(channel string) bool) {
	f := l.feed
	f.mu.Lock()
	defer f.mu.Unlock()
	for channel := range l.channels {
		if keep(channel) {
			continue
		}
		t := topic{l.config.Database, channel}
		delete(l.channels, channel)
		if delete(f.subscribers[t], l); len(f.subscribers[t]) == 0 {
			delete(f.subscribers, t)
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	var kept []Notification
	for _, n := range l.waiting {
		if l.channels[n.Channel] {
			kept = append(kept, n)
		} else {
			l.account.Shrink(n.Size())
		}
	}
	l.waiting = kept
}

// Waiting returns the number of waiting notifications.
func (l *Listener) Waiting() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.waiting)
}

// Next removes and returns the oldest waiting notification, or returns false if there is none.
func (l *Listener) Next() (Notification, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.waiting) == 0 {
		return Notification{}, false
	}
	n := l.waiting[0]
	l.waiting[0], l.waiting = Notification{}, l.waiting[1:]
	if len(l.waiting) == 0 {
		l.waiting = nil
	}
	l.account.Shrink(n.Size())
	return n, true
}

func (l *Listener) add(n Notification) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.ended:
	case l.account.Used()+n.Size() > maxListenerBytes:
		l.disconnectLocked(lost(pgerror.ProgramLimitExceeded,
			"More than 64 MB of notifications are waiting for the client to read them or to end its transaction."))
	case l.account.Grow(n.Size()) != nil:
		l.disconnectLocked(lost(pgerror.OutOfMemory, "There is no memory for the notifications that are waiting."))
	default:
		l.waiting = append(l.waiting, n)
		l.feed.queue.delivered.Add(1)
	}
}

func (l *Listener) disconnectLocked(reason *pgerror.Error) {
	l.ended, l.waiting = true, nil
	l.account.Clear()
	l.config.Disconnect(reason)
}

// lost returns the FATAL error for a listener that cannot be given all of its notifications.
func lost(code, detail string) *pgerror.Error {
	return pgerror.New(code, "terminating connection because it would miss notifications").WithDetail("%s", detail).
		WithHint("Connect again, repeat LISTEN, and read the current state from the tables.")
}

// Usage returns the largest fraction of its limit that a listener of this node has filled, with the notifications that
// were committed before the call. If ctx ends, it counts only those that have arrived.
func (q *Queue) Usage(ctx context.Context) float64 {
	q.mu.Lock()
	listening := q.feed != nil
	q.mu.Unlock()
	if !listening {
		return 0
	}
	// A listener without channels keeps the feed running during the wait.
	own := q.NewListener(ListenerConfig{Disconnect: func(*pgerror.Error) {}})
	defer own.Close()
	_ = own.CatchUp(ctx)
	own.feed.mu.Lock()
	defer own.feed.mu.Unlock()
	var most int64
	for l := range own.feed.listeners {
		l.mu.Lock()
		most = max(most, l.account.Used())
		l.mu.Unlock()
	}
	return float64(most) / maxListenerBytes
}
