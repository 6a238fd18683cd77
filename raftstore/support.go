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
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/raftstore/liveness"
	"github.com/cairndb/cairn/txn/hlc"
)

// supporter drives the store's side of the protocol between stores: what its
// core wants written goes to Log, under range 0, and only then are the messages
// sent and the view is shown.
type supporter struct {
	store *Store
	core  *liveness.Core // its goroutine's; before that Open's, afterwards Close's
	view  atomic.Pointer[liveness.View]
	// quietUntil is core.QuietUntil.
	quietUntil hlc.Timestamp
	wake       chan struct{} // holds at most one token

	mu    sync.Mutex
	inbox []liveness.Message    // guarded by mu; at most supportInbox
	meet  []kvpb.StoreID        // guarded by mu; to be asked from now on
	met   map[kvpb.StoreID]bool // guarded by mu
}

// supportInbox bounds the messages that wait: beyond it they are dropped, which a
// later beat repairs.
const supportInbox = 4096

// Keys of the stores' records in Log.
const (
	supportOwn      = 'm'
	supportPromised = 'p' // and the other store's id
)

func promiseKey(id kvpb.StoreID) []byte {
	return binary.BigEndian.AppendUint64(logKey(0, supportPromised), uint64(id))
}

// openSupport reads what the store must remember, and moves its clock past all
// that its earlier lives read from it.
func openSupport(s *Store) (*supporter, error) {
	state, err := readSupport(s.Engines.Log)
	if err != nil {
		return nil, fmt.Errorf("reading the store's promises: %w", err)
	}
	p := &supporter{store: s, wake: make(chan struct{}, 1), met: map[kvpb.StoreID]bool{s.Config.Store: true, 0: true}}
	if now := s.Clock.Now(); !state.Own.Met && now.Less(state.Own.Now) {
		// The machine's clock was put back, and no other store's can be compared.
		s.Clock.Update(state.Own.Until)
	}
	s.Clock.Update(state.Own.Now)
	p.core = liveness.New(s.Config.Store, state)
	p.quietUntil = p.core.QuietUntil()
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
		key, r := iter.Key(), cursor{b: iter.Value()}
		if r.byte() != 1 {
			return state, errMalformed
		}
		switch {
		case len(key) == 9 && key[8] == supportOwn:
			state.Own.Epoch, state.Own.Until, state.Own.Now = r.uint(), r.time(), r.time()
			state.Own.Met = r.byte() == 1
		case len(key) == 17 && key[8] == supportPromised:
			p := liveness.Promise{Epoch: r.uint()}
			p.Until = r.time()
			state.Promised[kvpb.StoreID(binary.BigEndian.Uint64(key[9:]))] = p
		}
		if r.err != nil {
			return state, r.err
		}
	}
	return state, iter.Error()
}

// leastPause is between two turns that no message asks for: the clock may stand still.
const leastPause = 10 * time.Millisecond

// pause returns how long there is nothing to do if nobody says anything.
func (p *supporter) pause() time.Duration {
	now := p.store.Clock.Now()
	closes := p.store.atRest.next
	if closes.LessEq(now) {
		closes = now.Add(TickInterval) // nothing can be closed yet
	}
	return max(time.Duration(p.core.Next().Min(closes).WallTime-now.WallTime), leastPause)
}

// run drives the core until the store stops.
func (p *supporter) run() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		if err := p.turn(); err != nil {
			if errors.Is(err, syscall.ENOSPC) {
				p.store.Engines.MarkFull()
			}
			p.store.fail(fmt.Errorf("writing the store's promises: %w", err))
			return
		}
		p.store.atRest.turn()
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

// abandon lets the supporters of a failed store go. Its disk can't be written to any
// more, perhaps: what is sent holds without it, since nothing is served from now on.
func (p *supporter) abandon() {
	p.core.Stop(p.store.Clock.Now())
	ready, _ := p.core.Ready()
	p.send(ready.Messages)
	p.view.Store(p.core.View())
}

// turn takes in what has come and does what the core wants.
func (p *supporter) turn() error {
	p.mu.Lock()
	inbox, meet := p.inbox, p.meet
	p.inbox, p.meet = nil, nil
	p.mu.Unlock()
	clock := p.store.Clock
	for _, id := range meet {
		p.core.Meet(clock.Now(), id)
	}
	for _, m := range inbox {
		p.core.Step(clock.Now(), m)
	}
	p.core.Tick(clock.Now())
	return p.carryOut()
}

func (p *supporter) carryOut() error {
	ready, ok := p.core.Ready()
	if !ok {
		return nil
	}
	if err := writeSupport(p.store.Engines.Log, &ready); err != nil {
		return err
	}
	p.view.Store(p.core.View())
	p.send(ready.Messages)
	// All replicas are looked at for it, which must not keep the next beat waiting.
	if len(ready.Withdrawn) > 0 {
		p.store.spawn(p.store.rouseForsaken)
	}
	if len(ready.Regained) > 0 {
		p.store.spawn(func() { p.store.rouseIncomplete(ready.Regained) })
	}
	return nil
}

func (p *supporter) send(messages []liveness.Message) {
	for i := range messages {
		m := &messages[i]
		p.store.Transport.Send(m.To, []Message{{
			From: kvpb.ReplicaDescriptor{Store: m.From}, To: kvpb.ReplicaDescriptor{Store: m.To},
			Raft:     &raftpb.Message{},
			envelope: envelope{Clock: m.Now, Support: m}}})
	}
}

func writeSupport(db *engine.Log, ready *liveness.Ready) error {
	if ready.Own == nil && len(ready.Promised) == 0 {
		return nil
	}
	batch := db.NewBatch()
	defer batch.Close()
	// Errors of a batch in memory come back from its Commit.
	if o := ready.Own; o != nil {
		b := protowire.AppendVarint([]byte{1}, o.Epoch)
		b = appendTime(appendTime(b, o.Until), o.Now)
		var met byte
		if o.Met {
			met = 1
		}
		_ = batch.Set(logKey(0, supportOwn), append(b, met), nil)
	}
	for id, promise := range ready.Promised {
		b := appendTime(protowire.AppendVarint([]byte{1}, promise.Epoch), promise.Until)
		_ = batch.Set(promiseKey(id), b, nil)
	}
	return db.Commit(batch, pebble.Sync)
}

// hear takes in a message of another store.
func (p *supporter) hear(m liveness.Message) {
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

// meetAll asks the stores of a range's replicas for support from now on.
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

// close lets the supporters go, once nothing is served any more.
func (p *supporter) close() {
	if p.store.failed.Load() {
		p.abandon() // it was closed before its goroutine could
		return
	}
	p.core.Stop(p.store.Clock.Now())
	// An error costs the next life a wait.
	_ = p.carryOut()
}

// leaderLeases reports whether leases rest on support: all nodes know it.
func (s *Store) leaderLeases() bool { return s.Version.Active(version.StoreSupport) }

// hearClock moves the clock past a message's, and reports whether the message may be taken in.
// Like a batch's timestamp (kv/server), it may have been raised on other nodes;
// only one that no well-kept clock can have brought forth is refused.
func (s *Store) hearClock(remote hlc.Timestamp) bool {
	if remote.IsEmpty() {
		return true // of a node that knows no support
	}
	bound := 2 * s.Clock.MaxOffset()
	if bound > 0 && time.Duration(remote.WallTime-s.Clock.PhysicalNow()) > bound {
		return false
	}
	s.Clock.Update(remote)
	return true
}
