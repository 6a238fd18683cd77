package txn

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/kvpb"
)

// A snapshot must contain every commit that was acknowledged before it was taken. Because clocks differ, such a commit
// can have a timestamp up to the maximum clock offset above the snapshot. A read that finds a version in this
// uncertainty interval moves the snapshot up, and fails if an earlier read has changed meanwhile.
//
// The clock barrier removes the interval beforehand. The gateway asks the other nodes for their clocks and moves its
// own past all answers. Every acknowledged commit lies below the clock of the leaseholder that evaluated it, and so
// below the new snapshot. This is a fact about timestamps and not about nodes, so it stays true when leases move. If a
// node does not answer, the gateway waits for the maximum clock offset instead, which has the same effect.
//
// A snapshot needs fewer clocks than that. The gateway does not wait for the slowest node, because two replicas know
// each commit. It asks no node if it holds the leases of all keys that the snapshot may read.
// test/sim/models/barrier.pml is the model of both shortcuts.

// ClockPeers are the other nodes whose clocks, together with this node's, bound all acknowledged commits.
type ClockPeers struct {
	Nodes map[string]kv.Sender // by address
	// Complete is false if no such set is known to be alive. HasSpare is set if any one of the nodes can be left out.
	Complete, HasSpare bool
}

// barrier lets concurrent transactions share their requests for the other nodes' clocks. At most one round of requests
// is under way. A transaction joins the next one, because the current one may have begun before it did.
type barrier struct {
	db *DB
	// sparesFrom is the physical time from which a round may leave out a node, or 0 if it never may. Until then, this
	// node's clock can be below the commits that its replicas had received before a restart.
	sparesFrom int64
	// asking has, by address, a token for the request that is under way. Only the running round uses the map.
	asking map[string]chan struct{}

	mu      sync.Mutex
	next    *barrierRound // guarded by mu; nil if no transaction waits for another round
	running bool          // guarded by mu
	rounds  sync.WaitGroup
}

type barrierRound struct {
	// passed is closed when enough peers have answered. It stays open otherwise.
	passed chan struct{}
}

// alone reports whether this node is the only one of its cluster.
func (db *DB) alone() bool {
	if db.config.ClockPeers == nil {
		return false
	}
	peers := db.config.ClockPeers()
	return peers.Complete && len(peers.Nodes) == 0
}

// boundsCommits reports whether this node's leases show that its clock is above all acknowledged commits on some spans.
// Nil stands for all keys.
func (db *DB) boundsCommits(spans []kvpb.Span) bool {
	return db.config.BoundsCommits != nil && db.config.BoundsCommits(spans)
}

// PassBarrier returns when the node's clock is above the timestamps of all commits that were acknowledged before the
// call, and above the clocks of all healthy nodes. That takes one round trip to the farthest of them, and at most the
// maximum clock offset. It fails only if ctx ends.
func (db *DB) PassBarrier(ctx context.Context) error { return db.allClocks.pass(ctx) }

// CoverCommits returns when the node's clock is above the timestamps of all commits that were acknowledged before the
// call. It does not move the snapshot. It fails only if ctx ends.
func (t *Txn) CoverCommits(ctx context.Context) error {
	kvpb.ReportBarrier(ctx)
	if t.db.boundsCommits(nil) {
		return nil
	}
	return t.db.mostClocks.pass(ctx)
}

func (b *barrier) pass(ctx context.Context) error {
	clock := b.db.config.Clock
	limit := clock.PhysicalNow() + int64(clock.MaxOffset())
	round := b.joinRound()
	for left := clock.MaxOffset(); left > 0; left = time.Duration(limit - clock.PhysicalNow()) {
		timer := time.NewTimer(left)
		select {
		case <-round.passed:
			timer.Stop()
			return nil
		case <-ctx.Done():
			timer.Stop()
			return ctx.Err()
		case <-timer.C:
		}
	}
	return nil
}

func (b *barrier) joinRound() *barrierRound {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next == nil {
		b.next = &barrierRound{passed: make(chan struct{})}
	}
	if !b.running {
		b.running = true
		b.rounds.Go(b.runRounds)
	}
	return b.next
}

// runRounds runs rounds for as long as transactions wait for one.
func (b *barrier) runRounds() {
	for {
		b.mu.Lock()
		round := b.next
		b.next, b.running = nil, round != nil
		b.mu.Unlock()
		if round == nil {
			return
		}
		if b.readClocks() {
			close(round.passed)
		}
	}
}

// readClocks moves the node's clock past those of its peers, and reports whether enough of them have answered.
func (b *barrier) readClocks() bool {
	config := &b.db.config
	if config.ClockPeers == nil {
		return false
	}
	peers := config.ClockPeers()
	if !peers.Complete {
		return false
	}
	needed := len(peers.Nodes)
	if peers.HasSpare && b.sparesFrom != 0 && b.sparesFrom < config.Clock.PhysicalNow() {
		needed--
		if faultinject.Broken(faultinject.BarriersSpareOneNode) {
			needed = 0
		}
	}
	maps.DeleteFunc(b.asking, func(address string, _ chan struct{}) bool { return peers.Nodes[address] == nil })
	answers, over := make(chan bool, len(peers.Nodes)), make(chan struct{})
	defer close(over)
	for address, peer := range peers.Nodes {
		if b.asking[address] == nil {
			b.asking[address] = make(chan struct{}, 1)
		}
		// A request may outlast its round, because canceling it would close its connection. A slow node gets the next
		// one only afterwards.
		asking := b.asking[address]
		b.rounds.Go(func() {
			select {
			case asking <- struct{}{}:
				answers <- b.db.readClock(peer)
				<-asking
			case <-over:
			}
		})
	}
	for pending := len(peers.Nodes); needed > 0 && pending >= needed; pending-- {
		if <-answers {
			needed--
		}
	}
	return needed == 0
}

// readClock moves the node's clock past that of a peer, and reports whether the peer has answered.
func (db *DB) readClock(peer kv.Sender) bool {
	ctx, cancel := context.WithTimeout(db.resolver.ctx, db.config.Clock.MaxOffset())
	defer cancel()
	// An empty batch serves as the request, because a node of any software version answers it with its clock reading.
	response, err := peer.Send(ctx, &kvpb.BatchRequest{Header: kvpb.Header{Gateway: db.config.Node}})
	return err == nil && db.config.Clock.Update(response.Now) == nil
}

// HasNoUncertainty reports whether the current snapshot has no uncertainty interval.
func (t *Txn) HasNoUncertainty() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.txn.UncertaintyLimit.LessEq(t.txn.ReadTimestamp)
}

// CanTakeSnapshot reports whether nothing depends on the current snapshot yet, so that RemoveUncertainty cannot fail
// with a retryable error.
func (t *Txn) CanTakeSnapshot() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	hasNoWrites := t.buffer.empty() && !t.hasIntents
	return t.hasNoReadsLocked() && !t.pinned && (hasNoWrites || t.options.Isolation == kvpb.ReadCommitted)
}

// DiscardReads forgets the reads at the current snapshot. CanTakeSnapshot must have held before them, they must have
// taken no locks, and the caller must not use their results.
func (t *Txn) DiscardReads() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.reads.reset()
}

// RemoveUncertainty passes the clock barrier and moves the snapshot above it. From then on no non-locking read at this
// snapshot fails because of other transactions, and a transaction that neither writes nor locks always commits. If the
// transaction has read at the snapshot already, those reads are refreshed, which can fail with a retryable error. No
// read may be in progress.
func (t *Txn) RemoveUncertainty(ctx context.Context) error {
	if t.HasNoUncertainty() || t.RemoveUncertaintyIfAlone() {
		return nil
	}
	if err := t.CoverCommits(ctx); err != nil {
		return err
	}
	if err := t.refreshTo(ctx, t.db.config.Clock.Now()); err != nil {
		return t.fail(err)
	}
	t.endUncertainty()
	return nil
}

// RemoveUncertaintyIfAlone removes the uncertainty interval if this node is the only one in the cluster, where no other
// clock exists, and returns false otherwise. Unlike RemoveUncertainty it does not move the snapshot, so reads may be in
// progress.
func (t *Txn) RemoveUncertaintyIfAlone() bool {
	if !t.db.alone() {
		return false
	}
	t.endUncertainty()
	return true
}

func (t *Txn) endUncertainty() {
	t.mu.Lock()
	defer t.mu.Unlock()
	c := t.changeLocked()
	c.UncertaintyLimit = c.ReadTimestamp
	t.certain = t.options.Isolation == kvpb.ReadCommitted
}

// certainSpans are spans whose acknowledged commits all lay below a timestamp when a ReadCommitted statement began.
type certainSpans struct {
	spans []kvpb.Span
	at    hlc.Timestamp
}

// RemoveUncertaintyIn is RemoveUncertainty for the reads of a ReadCommitted statement within some spans of addresses.
// Its other reads may keep their uncertainty interval. It sends no request, and returns false unless this node holds
// the leases of the spans and nothing depends on the snapshot yet. The caller must not modify the spans afterwards.
func (t *Txn) RemoveUncertaintyIn(ctx context.Context, spans []kvpb.Span) bool {
	if t.HasNoUncertainty() { // This includes a historical transaction, which has one snapshot at any level.
		return true
	}
	if invariants.Enabled && t.options.Isolation != kvpb.ReadCommitted {
		invariants.Violated("later statements could read the snapshot outside of its certain spans")
	}
	if t.RemoveUncertaintyIfAlone() {
		return true
	}
	if len(spans) == 0 || !t.CanTakeSnapshot() {
		return false
	}
	everywhere := t.db.boundsCommits(nil)
	if !everywhere && !t.db.boundsCommits(spans) {
		return false
	}
	kvpb.ReportBarrier(ctx)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.certain = everywhere
	t.renewLocked()
	if !everywhere {
		t.certainIn = certainSpans{spans, t.txn.ReadTimestamp}
	}
	return true
}

// stateFor returns the state with which to send some requests. That is c without its uncertainty interval if they all
// lie within the spans, and otherwise c itself.
func (s *certainSpans) stateFor(c *kvpb.Transaction, requests []kvpb.Request) *kvpb.Transaction {
	if s.spans == nil || c.ReadTimestamp.Less(s.at) {
		return c
	}
	for i := range requests {
		q := &requests[i]
		contains := func(span kvpb.Span) bool {
			return bytes.Compare(span.Key, q.Key) <= 0 && bytes.Compare(q.Key, span.EndKey) < 0 &&
				bytes.Compare(q.EndKey, span.EndKey) <= 0
		}
		if !slices.ContainsFunc(s.spans, contains) {
			return c
		}
	}
	certain := *c
	certain.UncertaintyLimit = certain.ReadTimestamp
	return &certain
}
