package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cairndb/cairn/kv/concurrency"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rule"
	"github.com/cairndb/cairn/raftstore"
	"github.com/cairndb/cairn/txn/hlc"
)

// A lease that is given away takes along what clients would miss: the row locks
// that locking reads took, and what was decided about transactions that are anchored on
// the range and have no record. A holder that dies passes on nothing. Locks are lost
// then, which weakens no isolation level, and transactions that nobody can vouch for end
// with 40001.
//
//	locks (concurrency.HandOver), since, then a kvpb.Transaction for each that is known
//
// All that was decided about transactions heard of after since is among them. A Pending
// one may still commit, at or above its WriteTimestamp, whenever it was heard of; a Committed
// one has, at its WriteTimestamp; of a Staging one it is not known whether it has.

// decision is what a leaseholder has decided about a transaction without leaving a
// record; how is 0 where it was only pushed.
type decision struct {
	txn   kvpb.TxnID
	heard hlc.Timestamp
	how   endKind
}

// decisions are the latest of a range's, for the next leaseholder. (Its own are with
// the store: endedTransactions.)
type decisions struct {
	mu     sync.Mutex
	latest []decision    // guarded by mu; only appended to, since the parts of a split share it
	since  hlc.Timestamp // guarded by mu; those on transactions heard of later are all in latest
}

// maxDecisions bounds those of a range. A transaction can't go on under the next lease
// if it has no locks, and as many that were heard of later have ended before it, or one that
// was heard of recordAge later.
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

// dropLocked forgets the first n.
func (d *decisions) dropLocked(n int) {
	for _, dropped := range d.latest[:n] {
		d.since = d.since.Max(dropped.heard)
	}
	d.latest = d.latest[n:]
}

// restart forgets all, for a lease about whose transactions somebody else has decided up
// to since.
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

// join adds those of another range.
func (d *decisions) join(other *decisions) {
	latest, since := other.all()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.latest, d.since = append(latest, d.latest...), d.since.Max(since)
	d.dropLocked(max(len(d.latest)-maxDecisions, 0))
}

// heard returns when the last transaction was heard of that there is a decision on.
func (d *decisions) heard() hlc.Timestamp {
	latest, heard := d.all()
	for _, known := range latest {
		heard = heard.Max(known.heard)
	}
	return heard
}

// all returns what must not be changed.
func (d *decisions) all() (latest []decision, since hlc.Timestamp) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clip(d.latest), d.since
}

// splitDecisions gives the right part of a split, which begins at start, what the left one
// knows; nil: another store serves it.
func (r *replica) splitDecisions(start []byte, right *replica) {
	r.mu.Lock()
	under, upTo, since := r.decidedUnder, r.decidedUpTo, r.since.Load()
	r.decidedUpTo = start // what comes back may have been elsewhere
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

// ended notes how a transaction has ended that is anchored on the range.
func (r *replica) ended(t *kvpb.TxnMeta, how endKind) {
	r.server.ended.end(t, how)
	r.decisions.add(t, how)
}

// pushed notes that such a transaction, which has no record, must commit at or above ts.
func (r *replica) pushed(t *kvpb.TxnMeta, ts hlc.Timestamp) {
	r.server.ended.push(t, ts)
	r.decisions.add(t, 0)
}

// passOnPatience bounds how long a transfer of a lease keeps new requests waiting
// for those that are under way.
const passOnPatience = time.Second

// spared are transactions that the last leaseholder vouches for: they were open, and had
// no record, when it gave the lease away. Each with the least timestamp that it may
// commit at.
type spared map[kvpb.TxnID]hlc.Timestamp

// passOn implements raftstore.Config.PassOn. What it returns stays true while
// nothing is evaluated.
func (s *Server) passOn(ctx context.Context, raft *raftstore.Replica) (state []byte, done func(), err error) {
	if rule.Broken(rule.LeaseCheckedTwice) {
		return nil, func() {}, nil // requests under way would find the lease gone
	}
	r := s.take(raft)
	ctx, cancel := context.WithTimeout(ctx, passOnPatience)
	defer cancel()
	guard, err := r.locks.Sequence(ctx, nil, concurrency.Request{Latches: everything(), NoLockTable: true})
	if err != nil {
		r.leave()
		return nil, nil, fmt.Errorf("requests are under way on range %d: %w", raft.Range(), err)
	}
	done = func() {
		r.locks.Finish(guard)
		r.leave()
	}
	d, l := raft.Descriptor(), raft.Lease(s.Clock.Now())
	if l.Mine {
		if err := r.prepare(&l.Lease, d); err != nil { // it may have been told something that is to be passed on
			done()
			return nil, nil, err
		}
	}
	if !r.decides(&l.Lease) {
		return nil, done, nil
	}
	held, txns := r.locks.HandOver()
	latest, since := r.decisions.all()
	since = since.Max(s.ended.forgets())
	state = protowire.AppendBytes(nil, held)
	state = protowire.AppendBytes(state, appendTimestamp(nil, since))
	tell := func(t kvpb.TxnMeta, status kvpb.TxnStatus, at hlc.Timestamp) {
		known := kvpb.Transaction{
			Status: status, TxnMeta: kvpb.TxnMeta{ID: t.ID, Anchored: t.Heard(), WriteTimestamp: at},
		}
		state = protowire.AppendBytes(state, known.Append(nil))
	}
	for _, known := range latest {
		t := kvpb.TxnMeta{ID: known.txn, Anchored: known.heard}
		switch known.how {
		case endedAborted:
			tell(t, kvpb.Aborted, hlc.Timestamp{})
		case endedCommitted:
			_, at := s.ended.fate(t.ID) // zero where it is forgotten: then it was heard of before since
			tell(t, kvpb.Committed, at)
		case endedSomehow:
			tell(t, kvpb.Staging, hlc.Timestamp{})
		default:
			txns = append(txns, t)
		}
	}
	for i := range txns {
		if t := &txns[i]; len(t.Key) == 0 || d.Contains(t.Key) {
			if may, least := r.mayRecord(t, *r.since.Load()); may {
				tell(*t, kvpb.Pending, least)
			}
		}
	}
	return state, done, nil
}

// decides reports whether this replica, in this life, is the one that decides under a lease.
// A leader may give away a lease that it does not hold, of a store that has died: it does
// not know what was decided there.
func (r *replica) decides(l *raftstore.Lease) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.decidedUnder == l.Sequence
}

var errPassedOn = errors.New("malformed state of the last leaseholder")

// takeOver takes in what the last leaseholder has passed on, and returns from when on
// it has told all that was decided.
func (r *replica) takeOver(state []byte) (since hlc.Timestamp, err error) {
	held, n := protowire.ConsumeBytes(state)
	if n < 0 {
		return since, errPassedOn
	}
	state = state[n:]
	bound, n := protowire.ConsumeBytes(state)
	if n < 0 {
		return since, errPassedOn
	}
	if since, err = decodeTimestamp(bound); err != nil {
		return since, err
	}
	r.decisions.restart(since)
	open := spared{}
	for state = state[n:]; len(state) > 0; state = state[n:] {
		var known []byte
		if known, n = protowire.ConsumeBytes(state); n < 0 {
			return since, errPassedOn
		}
		var t kvpb.Transaction
		if err := t.Unmarshal(known); err != nil {
			return since, err
		}
		switch t.Status {
		case kvpb.Aborted:
			r.ended(&t.TxnMeta, endedAborted)
		case kvpb.Committed:
			r.ended(&t.TxnMeta, endedCommitted)
		case kvpb.Staging:
			r.ended(&t.TxnMeta, endedSomehow)
		default:
			open[t.ID] = t.WriteTimestamp
			if !t.WriteTimestamp.IsEmpty() {
				r.pushed(&t.TxnMeta, t.WriteTimestamp)
			}
		}
	}
	r.spared.Store(&open)
	if len(held) == 0 {
		return since, nil
	}
	return since, r.locks.TakeOver(held)
}

// spare makes the transactions that another range of this store was told of this
// one's as well.
func (r *replica) spare(other *replica) {
	more := other.spared.Load()
	if more == nil {
		return
	}
	all := spared{}
	if known := r.spared.Load(); known != nil {
		for id, least := range *known {
			all[id] = least
		}
	}
	for id, least := range *more {
		all[id] = all[id].Max(least)
	}
	r.spared.Store(&all)
}

// mayRecord reports whether a transaction that is anchored on the range and has no
// record may still get one, and the least timestamp that it may commit at. since is
// replica.since as the request has found it.
func (r *replica) mayRecord(t *kvpb.TxnMeta, since hlc.Timestamp) (may bool, least hlc.Timestamp) {
	if open := r.spared.Load(); open != nil {
		if before, ok := (*open)[t.ID]; ok {
			may, least = r.server.ended.mayRecord(t, hlc.Timestamp{})
			return may, least.Max(before)
		}
	}
	return r.server.ended.mayRecord(t, since)
}
