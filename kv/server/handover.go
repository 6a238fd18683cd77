package server

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore"
)

// This file hands unreplicated state to the next leaseholder during a lease transfer: the row locks of locking reads,
// and the outcomes of transactions that are anchored on the range and have no record. A leaseholder that dies hands
// over nothing. The holders of its locks (see guarantees.go) and the transactions whose state is unknown then fail with
// 40001. handover.proto defines the state.

// decision is a leaseholder's decision about a transaction without a record. how is 0 if the transaction was only
// pushed.
type decision struct {
	txn   kvpb.TxnID
	heard hlc.Timestamp
	how   endKind
}

// decisions holds a range's most recent decisions for a lease transfer. The leaseholder itself uses the store-wide
// endedTransactions.
type decisions struct {
	mu     sync.Mutex
	latest []decision    // guarded by mu; append-only, because both sides of a split share the array
	since  hlc.Timestamp // guarded by mu; latest is complete for transactions that began after this time
}

// maxDecisions limits the decisions kept per range. A transaction without locks cannot survive a lease transfer if that
// many younger transactions, or one that is recordAge younger, have already ended.
const maxDecisions = 128

func (d *decisions) add(t *kvpb.TxnMeta, how endKind) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.latest) == cap(d.latest) {
		if len(d.latest) >= maxDecisions {
			d.dropLocked(len(d.latest) - maxDecisions/2)
		}
		for len(d.latest) > 0 && d.latest[0].heard.Add(recordAge).Less(t.Heard()) {
			d.dropLocked(1)
		}
		d.latest = append(make([]decision, 0, min(2*len(d.latest)+4, maxDecisions)), d.latest...)
	}
	d.latest = append(d.latest, decision{t.ID, t.Heard(), how})
}

// dropLocked evicts the oldest n decisions.
func (d *decisions) dropLocked(n int) {
	for _, dropped := range d.latest[:n] {
		d.since = d.since.Max(dropped.heard)
	}
	d.latest = d.latest[n:]
}

// restart discards all decisions, because another leaseholder has made the decisions up to since.
func (d *decisions) restart(since hlc.Timestamp) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.latest, d.since = nil, since
}

func (d *decisions) raise(since hlc.Timestamp) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.since = d.since.Max(since)
}

// join adds the decisions of another range.
func (d *decisions) join(other *decisions) {
	latest, since := other.all()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.latest, d.since = append(latest, d.latest...), d.since.Max(since)
	d.dropLocked(max(len(d.latest)-maxDecisions, 0))
}

// heard returns the latest TxnMeta.Heard of any decided transaction.
func (d *decisions) heard() hlc.Timestamp {
	latest, heard := d.all()
	for _, known := range latest {
		heard = heard.Max(known.heard)
	}
	return heard
}

// all returns the decisions, which the caller must not modify.
func (d *decisions) all() (latest []decision, since hlc.Timestamp) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clip(d.latest), d.since
}

// splitDecisions copies the decisions to the right-hand replica of a split, which begins at start. right is nil if
// another store gets its lease.
func (r *replica) splitDecisions(start []byte, right *replica) {
	r.mu.Lock()
	under, upTo, since := r.decidedUnder, r.decidedUpTo, r.since.Load()
	r.decidedUpTo = start // Keys that a later merge brings back may have been served by another store.
	r.mu.Unlock()
	if right == nil {
		return
	}
	right.decisions.join(&r.decisions)
	right.mu.Lock()
	defer right.mu.Unlock()
	right.decidedUnder, right.decidedUpTo = under, upTo
	right.since.Store(since)
}

// ended records the outcome of a transaction that is anchored on the range.
func (r *replica) ended(t *kvpb.TxnMeta, how endKind) {
	r.server.ended.end(t, how)
	r.decisions.add(t, how)
}

// pushed records that an anchored transaction without a record must commit at or above ts.
func (r *replica) pushed(t *kvpb.TxnMeta, ts hlc.Timestamp) {
	r.server.ended.push(t, ts)
	r.decisions.add(t, 0)
}

// handoverTimeout limits how long a lease transfer blocks new requests while it waits for running ones.
const handoverTimeout = time.Second

// maxHandoverBytes limits the encoded locks of a handover, because it goes through the range's log.
const maxHandoverBytes = 16 << 20

// survivors holds the transactions that were open and had no record when the previous leaseholder transferred the
// lease, each with its minimum commit timestamp.
type survivors map[kvpb.TxnID]hlc.Timestamp

// collectHandover implements raftstore.Config.Handover. It latches the whole range, so that the state stays valid until
// done is called.
func (s *Server) collectHandover(ctx context.Context, raft *raftstore.Replica) (state []byte, done func(), err error) {
	if faultinject.Broken(faultinject.LeaseCheckedTwice) {
		// Let running requests see the lease change, so that the injected fault has an effect.
		return nil, func() {}, nil
	}
	r := s.acquire(raft)
	ctx, cancel := context.WithTimeout(ctx, handoverTimeout)
	defer cancel()
	guard, err := r.locks.Sequence(ctx, nil, concurrency.Request{Latches: wholeRangeLatch(), NoLockTable: true})
	if err != nil {
		r.release()
		return nil, nil, fmt.Errorf("waiting for running requests on range %d: %w", raft.Range(), err)
	}
	done = func() {
		r.locks.Finish(guard)
		r.release()
	}
	d, l := raft.Descriptor(), raft.Lease(s.Clock.Now())
	if l.Mine {
		// The replica may have received a handover that it has not loaded yet.
		if err := r.prepare(&l.Lease, d); err != nil {
			done()
			return nil, nil, err
		}
	}
	if !r.decides(&l.Lease) {
		return nil, done, nil
	}
	held, txns := r.locks.HandOver()
	if len(held) > maxHandoverBytes {
		done()
		return nil, nil, fmt.Errorf("range %d has too many locks in memory to transfer its lease now", raft.Range())
	}
	latest, since := r.decisions.all()
	h := handoverState{present: true, locks: held, since: since.Max(s.ended.evictedThrough())}
	rates := r.load.rates()
	h.reads, h.writes, h.scans = int64(rates.reads), int64(rates.writes), int64(rates.scans)
	report := func(t kvpb.TxnMeta, status kvpb.TxnStatus, at hlc.Timestamp) {
		h.txns = append(h.txns, kvpb.Transaction{
			Status: status, TxnMeta: kvpb.TxnMeta{ID: t.ID, Anchored: t.Heard(), WriteTimestamp: at},
		})
	}
	for _, known := range latest {
		t := kvpb.TxnMeta{ID: known.txn, Anchored: known.heard}
		switch known.how {
		case endedAborted:
			report(t, kvpb.Aborted, hlc.Timestamp{})
		case endedCommitted:
			// The timestamp is zero after an eviction, but the transaction then predates since.
			_, at := s.ended.outcome(t.ID)
			report(t, kvpb.Committed, at)
		case endedAmbiguous:
			report(t, kvpb.Staging, hlc.Timestamp{})
		default:
			txns = append(txns, t)
		}
	}
	for i := range txns {
		if t := &txns[i]; len(t.Key) == 0 || d.Contains(t.Key) {
			if may, least := r.mayRecord(t, *r.since.Load()); may {
				report(*t, kvpb.Pending, least)
			}
		}
	}
	return h.Append(nil), done, nil
}

// decides reports whether this replica has been serving under the lease since its last restart. A Raft leader can
// transfer the lease of a dead store, and does not know that store's decisions.
func (r *replica) decides(l *raftstore.Lease) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.decidedUnder == l.Sequence
}

// takeOver loads the previous leaseholder's handover state, and returns the time after which its decisions are
// complete.
func (r *replica) takeOver(state []byte) (since hlc.Timestamp, err error) {
	var h handoverState
	if err := h.Unmarshal(state); err != nil {
		return since, fmt.Errorf("decoding the lease handover state: %w", err)
	}
	r.decisions.restart(h.since)
	r.load.restart(requestRates{float64(h.reads), float64(h.writes), float64(h.scans)})
	open := survivors{}
	for _, t := range h.txns {
		switch t.Status {
		case kvpb.Aborted:
			r.ended(&t.TxnMeta, endedAborted)
		case kvpb.Committed:
			r.ended(&t.TxnMeta, endedCommitted)
		case kvpb.Staging:
			r.ended(&t.TxnMeta, endedAmbiguous)
		default:
			open[t.ID] = t.WriteTimestamp
			if !t.WriteTimestamp.IsEmpty() {
				r.pushed(&t.TxnMeta, t.WriteTimestamp)
			}
		}
	}
	r.survivors.Store(&open)
	if len(h.locks) == 0 {
		return h.since, nil
	}
	return h.since, r.locks.TakeOver(h.locks)
}

// addSurvivors adds the survivors of another range of this store, after a split or a merge.
func (r *replica) addSurvivors(other *replica) {
	more := other.survivors.Load()
	if more == nil {
		return
	}
	all := survivors{}
	if known := r.survivors.Load(); known != nil {
		for id, least := range *known {
			all[id] = least
		}
	}
	for id, least := range *more {
		all[id] = all[id].Max(least)
	}
	r.survivors.Store(&all)
}

// mayRecord reports whether an anchored transaction without a record may still create one, and its minimum commit
// timestamp. since is the value of replica.since that the request was sequenced with.
func (r *replica) mayRecord(t *kvpb.TxnMeta, since hlc.Timestamp) (may bool, least hlc.Timestamp) {
	if open := r.survivors.Load(); open != nil {
		if before, ok := (*open)[t.ID]; ok {
			may, least = r.server.ended.mayRecord(t, hlc.Timestamp{})
			return may, least.Max(before)
		}
	}
	return r.server.ended.mayRecord(t, since)
}
