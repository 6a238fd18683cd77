package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/raftstore/liveness"
)

// supporter runs the store liveness protocol (package liveness) for a store. It persists the protocol's records in the
// log engine under range 0 before it sends the messages and publishes the view that depend on them.
type supporter struct {
	store *Store
	core  *liveness.Core // used by Open, then only by run, then by Close
	view  atomic.Pointer[liveness.View]
	// restartWaitEnd caches core.RestartWaitEnd.
	restartWaitEnd hlc.Timestamp
	wake           chan struct{} // holds at most one token
	overdue        chan struct{} // holds a token if the clock has passed the horizon

	mu      sync.Mutex
	horizon liveness.Horizon      // guarded by mu; the last one that was synced
	inbox   []liveness.Message    // guarded by mu; at most supportInbox
	meet    []kvpb.StoreID        // guarded by mu; new stores to request support from
	met     map[kvpb.StoreID]bool // guarded by mu
}

// supportInbox limits the number of queued messages. Further ones are dropped, which the next heartbeat repairs.
const supportInbox = 4096

// Key kinds of the store liveness records in the log engine.
const (
	supportOwn      = 'm'
	supportHorizon  = 'o'
	supportPromised = 'p' // followed by the other store's ID
)

func promiseKey(id kvpb.StoreID) []byte {
	return binary.BigEndian.AppendUint64(logKey(0, supportPromised), uint64(id))
}

// openSupport loads the persisted liveness state and advances the clock past every reading from before the restart.
func openSupport(s *Store) (*supporter, error) {
	state, err := readSupport(s.Engines.Log)
	if err != nil {
		return nil, fmt.Errorf("reading the store liveness state: %w", err)
	}
	p := &supporter{store: s, wake: make(chan struct{}, 1), met: map[kvpb.StoreID]bool{s.Config.Store: true, 0: true}}
	p.overdue = make(chan struct{}, 1)
	if err := s.Clock.Update(state.Horizon.Now); err != nil {
		return nil, fmt.Errorf("resuming at the stored time: %w", err)
	}
	p.core = liveness.New(s.Config.Store, state, s.Clock.MaxOffset())
	// The store would disown a lease that it received any earlier (see mayHaveUsedBeforeRestart), and lose the locks
	// and transactions that came with it. No lease is transferred to a store in its restart wait.
	p.core.ExtendRestartWait(s.opened.Add(s.Clock.MaxOffset()))
	p.restartWaitEnd = p.core.RestartWaitEnd()
	p.view.Store(p.core.View())
	return p, nil
}

func readSupport(db *engine.Log) (liveness.State, error) {
	state := liveness.State{Promised: map[kvpb.StoreID]liveness.Promise{}}
	iter, err := db.NewIter(&pebble.IterOptions{LowerBound: logKey(0, 0), UpperBound: logKey(0, 0xff)})
	if err != nil {
		return state, err
	}
	defer iter.Close()
	for iter.First(); iter.Valid(); iter.Next() {
		switch key := iter.Key(); {
		case len(key) == 9 && key[8] == supportOwn:
			err = state.Own.Unmarshal(iter.Value())
		case len(key) == 9 && key[8] == supportHorizon:
			err = state.Horizon.Unmarshal(iter.Value())
		case len(key) == 17 && key[8] == supportPromised:
			var p liveness.Promise
			err = p.Unmarshal(iter.Value())
			state.Promised[kvpb.StoreID(binary.BigEndian.Uint64(key[9:]))] = p
		}
		if err != nil {
			return state, err
		}
	}
	return state, iter.Error()
}

// leastPause is the shortest timer between two steps. It prevents a busy loop if the clock stands still.
const leastPause = 10 * time.Millisecond

// pause returns the time until the next step is due if no message arrives.
func (p *supporter) pause() time.Duration {
	return max(time.Duration(p.core.Next().WallTime-p.store.Clock.Now().WallTime), leastPause)
}

// run runs the protocol until the store stops.
func (p *supporter) run() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		if err := p.step(); err != nil {
			p.fail(err)
			return
		}
		p.store.sideTransport.publish()
		timer.Reset(p.pause())
		select {
		case <-p.store.stop:
			return
		case <-timer.C:
		case <-p.wake:
		}
		if p.store.failed.Load() {
			p.abandon()
			return
		}
	}
}

// keepHorizon extends the horizon until the store stops. It has a goroutine of its own, so that a slow sync delays no
// heartbeat.
func (p *supporter) keepHorizon() {
	ticker := time.NewTicker(liveness.HorizonInterval)
	defer ticker.Stop()
	for {
		select {
		case <-p.store.stop:
			return
		case <-ticker.C:
		case <-p.overdue:
		}
		if p.store.failed.Load() {
			p.nudge()
			return
		}
		if err := p.extendHorizon(); err != nil {
			p.fail(err)
		}
	}
}

func (p *supporter) extendHorizon() error {
	horizon := p.core.NextHorizon(p.store.Clock.Now())
	if err := writeSupport(p.store.Engines.Log, &liveness.Ready{Horizon: &horizon}); err != nil {
		return err
	}
	p.mu.Lock()
	p.horizon = horizon
	p.mu.Unlock()
	p.nudge()
	return nil
}

func (p *supporter) fail(err error) {
	if errors.Is(err, syscall.ENOSPC) {
		p.store.Engines.MarkFull()
	}
	p.store.fail(fmt.Errorf("writing the store liveness state: %w", err))
}

// abandon releases the supporters of a failed store. It persists nothing, because the disk may be unwritable. The
// messages are valid regardless, because the store serves no more requests.
func (p *supporter) abandon() {
	p.core.Stop(p.store.Clock.Now())
	p.send(p.core.Ready().Messages)
	p.view.Store(p.core.View())
}

// step feeds the queued input and the current time to the protocol and handles its output.
func (p *supporter) step() error {
	p.mu.Lock()
	inbox, meet := p.inbox, p.meet
	p.inbox, p.meet = nil, nil
	p.core.Extend(p.horizon)
	if p.horizon.Until.Less(p.store.Clock.Now()) {
		select {
		case p.overdue <- struct{}{}:
		default:
		}
	}
	p.mu.Unlock()
	p.core.SetCondition(p.store.Condition())
	clock := p.store.Clock
	for _, id := range meet {
		p.core.Meet(clock.Now(), id)
	}
	for _, m := range inbox {
		p.core.Step(clock.Now(), m)
	}
	p.core.Tick(clock.Now())
	return p.handleReady()
}

func (p *supporter) handleReady() error {
	ready := p.core.Ready()
	if err := writeSupport(p.store.Engines.Log, &ready); err != nil {
		return err
	}
	p.view.Store(p.core.View())
	p.send(ready.Messages)
	for _, id := range ready.Changed {
		p.store.Observer.ReachabilityChanged(id, p.store.PeerStatus(id).Reachability)
	}
	// These functions visit all replicas, which must not delay the next heartbeat.
	if len(ready.Withdrawn) > 0 {
		p.store.spawn(p.store.queueLeaderless)
	}
	if len(ready.Regained) > 0 {
		p.store.spawn(func() { p.store.queueLaggingLeaders(ready.Regained) })
	}
	return nil
}

func (p *supporter) send(messages []liveness.Message) {
	for i := range messages {
		m := &messages[i]
		sent := p.store.Transport.Send(m.To, []Message{{
			From: kvpb.ReplicaDescriptor{Store: m.From}, To: kvpb.ReplicaDescriptor{Store: m.To},
			Raft:     &raftpb.Message{},
			envelope: envelope{Clock: m.Now, Support: m}}})
		if !sent && !p.store.stalled.Load() {
			p.core.Refused(m.To)
		}
	}
}

func writeSupport(db *engine.Log, ready *liveness.Ready) error {
	if ready.Own == nil && ready.Horizon == nil && len(ready.Promised) == 0 {
		return nil
	}
	batch := db.NewBatch()
	defer batch.Close()
	// Commit reports any error of these in-memory operations.
	if ready.Own != nil {
		_ = batch.Set(logKey(0, supportOwn), ready.Own.Append(nil), nil)
	}
	if ready.Horizon != nil {
		_ = batch.Set(logKey(0, supportHorizon), ready.Horizon.Append(nil), nil)
	}
	for id, promise := range ready.Promised {
		_ = batch.Set(promiseKey(id), promise.Append(nil), nil)
	}
	return db.Commit(batch, pebble.Sync)
}

// receive queues a liveness message from another store.
func (p *supporter) receive(m liveness.Message) {
	p.mu.Lock()
	if len(p.inbox) < supportInbox {
		p.inbox = append(p.inbox, m)
	}
	p.met[m.From] = true
	p.mu.Unlock()
	p.nudge()
}

func (p *supporter) nudge() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// meetAll starts requesting support from all stores that have a replica of the range.
func (p *supporter) meetAll(d *kvpb.RangeDescriptor) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, m := range d.Replicas {
		if !p.met[m.Store] {
			p.met[m.Store] = true
			p.meet = append(p.meet, m.Store)
			p.nudge()
		}
	}
}

// close releases the store's supporters. The store must have stopped serving.
func (p *supporter) close() {
	if p.store.failed.Load() {
		p.abandon() // run may have exited before it noticed the failure.
		return
	}
	p.core.Stop(p.store.Clock.Now())
	// After an error, the next start only has to wait longer.
	_ = p.handleReady()
}
