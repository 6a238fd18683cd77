package txn

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
)

// The coordinator heartbeats a transaction's record while the transaction may hold locks, so that waiters know that it
// is not abandoned. Package kv/server relies on the first heartbeat being sent within a second of the first lock.
const (
	heartbeatTick    = 500 * time.Millisecond
	heartbeatEvery   = 2 // ticks
	heartbeatTimeout = 3 * time.Second
	heartbeatsAtOnce = 64
	// The ticker pauses after this many ticks without a transaction.
	pauseAfterTicks = 10
)

// heartbeatState is a transaction's entry in the list of heartbeats.
type heartbeatState struct {
	listed     bool
	due        int64 // the tick of the next heartbeat
	inFlight   bool  // a heartbeat is in flight
	prev, next *Txn
}

// heartbeats lists the transactions of a DB that may hold locks, and sends their heartbeats.
type heartbeats struct {
	cancel context.CancelFunc
	work   sync.WaitGroup

	mu     sync.Mutex
	first  *Txn          // guarded by mu
	tick   int64         // guarded by mu
	empty  int           // guarded by mu; ticks since the list was last non-empty
	paused chan struct{} // guarded by mu; non-nil while the ticker is paused, and closed to resume it
}

func (h *heartbeats) start(db *DB) {
	ctx, cancel := context.WithCancel(context.Background())
	h.cancel = cancel
	h.work.Go(func() {
		ticker := time.NewTicker(heartbeatTick)
		defer ticker.Stop()
		slots := make(chan struct{}, heartbeatsAtOnce)
		for {
			select {
			case <-ticker.C:
			case <-ctx.Done():
				return
			}
			due, paused := h.due()
			if paused != nil {
				ticker.Stop()
				select {
				case <-paused:
				case <-ctx.Done():
					return
				}
				ticker.Reset(heartbeatTick)
			}
			for _, t := range due {
				select {
				case slots <- struct{}{}:
				case <-ctx.Done():
					return
				}
				h.work.Go(func() {
					defer func() { <-slots }()
					t.sendHeartbeat(ctx)
					h.mu.Lock()
					t.heartbeat.inFlight = false
					h.mu.Unlock()
				})
			}
		}
	})
}

func (h *heartbeats) stop() {
	h.cancel()
	h.work.Wait()
}

func (h *heartbeats) add(t *Txn) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := &t.heartbeat
	if s.listed {
		return
	}
	s.listed, s.due = true, h.tick+heartbeatEvery
	s.prev, s.next = nil, h.first
	if h.first != nil {
		h.first.heartbeat.prev = t
	}
	h.first = t
	if h.paused != nil {
		// Restarting the paused ticker delays its first tick by a whole period, so make the heartbeat due one tick
		// earlier.
		s.due--
		close(h.paused)
		h.paused = nil
	}
}

func (h *heartbeats) remove(t *Txn) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := &t.heartbeat
	if !s.listed {
		return
	}
	if s.prev != nil {
		s.prev.heartbeat.next = s.next
	} else {
		h.first = s.next
	}
	if s.next != nil {
		s.next.heartbeat.prev = s.prev
	}
	s.listed, s.prev, s.next = false, nil, nil
}

// due counts a tick and returns the transactions that need a heartbeat. If the list has been empty for long, it instead
// returns a channel to wait on before the next tick.
func (h *heartbeats) due() (due []*Txn, paused chan struct{}) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.tick++
	h.empty++
	if h.first != nil {
		h.empty = 0
	} else if h.empty >= pauseAfterTicks {
		h.empty, h.paused = 0, make(chan struct{})
		return nil, h.paused
	}
	for t := h.first; t != nil; t = t.heartbeat.next {
		if s := &t.heartbeat; s.due <= h.tick && !s.inFlight {
			s.due, s.inFlight = h.tick+heartbeatEvery, true
			due = append(due, t)
		}
	}
	return due, nil
}

func (t *Txn) sendHeartbeat(ctx context.Context) {
	t.mu.Lock()
	present := t.txn
	over := t.state.over() || t.failed != nil || present.Key == nil
	t.mu.Unlock()
	if over {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, heartbeatTimeout)
	defer cancel()
	record, err := t.beat(ctx)
	t.mu.Lock()
	if t.state != stateOpen || t.failed != nil || t.txn.ID != present.ID || t.txn.Epoch != present.Epoch {
		t.mu.Unlock()
		return
	}
	var aborted *kvpb.TransactionAbortedError
	switch {
	case err == nil:
		if record == nil || record.Status != kvpb.Aborted {
			t.mu.Unlock()
			return
		}
		aborted = abortedError(record)
	case !errors.As(err, &aborted):
		t.mu.Unlock()
		t.db.config.Logger.Debug("a heartbeat failed", "transaction", present.ID.Short(), "error", err)
		return
	}
	t.failed = &kvpb.Error{Detail: aborted, Index: -1, Txn: present}
	t.abandon()
	if t.onAbort != nil {
		t.onAbort()
	}
}

// beat sends a heartbeat, which creates or updates the transaction's record, and returns the record.
func (t *Txn) beat(ctx context.Context) (*kvpb.Transaction, error) {
	t.mu.Lock()
	present := *t.txn
	t.mu.Unlock()
	present.LastHeartbeat = t.db.config.Clock.Now()
	response, err := t.db.config.Sender.Send(ctx, &kvpb.BatchRequest{
		Header:   kvpb.Header{Txn: &present, Gateway: t.db.config.Node},
		Requests: []kvpb.Request{{Kind: kvpb.HeartbeatTxn, Key: present.Key}},
	})
	if err != nil {
		return nil, err
	}
	record := response.Responses[0].Txn
	if record != nil && record.Status == kvpb.Pending {
		t.mu.Lock()
		if t.txn.ID == present.ID {
			t.confirmed = t.confirmed.Max(record.LastHeartbeat)
		}
		t.mu.Unlock()
	}
	return record, nil
}

// abortedError returns the error for a transaction that has found its record aborted.
func abortedError(record *kvpb.Transaction) *kvpb.TransactionAbortedError {
	if record.Deadlocked {
		return &kvpb.TransactionAbortedError{Reason: kvpb.AbortDeadlock}
	}
	return &kvpb.TransactionAbortedError{Reason: kvpb.AbortPushed}
}

// aliveUntil returns the time before which no other transaction can take this one, which holds session locks, for
// abandoned.
func (t *Txn) aliveUntil() hlc.Timestamp {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.confirmed.Max(t.txn.MinTimestamp).Add(kvpb.MinExpiry)
}

// confirmAlive makes sure that the transaction has not been taken for abandoned and cannot be before the present, by
// any clock, or before at. That takes a heartbeat only if the regular ones are late. If the transaction has been
// aborted, the error is a *kvpb.TransactionAbortedError.
func (t *Txn) confirmAlive(ctx context.Context, at hlc.Timestamp) error {
	clock := t.db.config.Clock
	if at.Max(clock.Now().Add(clock.MaxOffset())).Less(t.aliveUntil()) {
		return nil
	}
	record, err := t.beat(ctx)
	if (err == nil && record.Status != kvpb.Pending) || errors.As(err, new(*kvpb.TransactionAbortedError)) {
		return &kvpb.TransactionAbortedError{Reason: kvpb.AbortLockLost}
	}
	return unambiguous(err)
}
