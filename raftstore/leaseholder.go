package raftstore

import (
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/rule"
	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/raftstore/liveness"
	"github.com/cairndb/cairn/txn/hlc"
)

// Lease returns what the lease is worth at now, from this replica's view. Where
// the holder is another replica, that is what the group's log and this replica's
// pledge say: no more than a guess.
func (r *Replica) Lease(now hlc.Timestamp) LeaseStatus {
	v := r.view.Load()
	status := LeaseStatus{Lease: v.lease, State: LeaseExpired, Mine: r.holds(&v.lease) && v.lease.Sequence > v.revoked}
	if v.lease.Sequence == 0 {
		return status
	}
	offset := r.store.Clock.MaxOffset()
	status.State = leaseState(v.lease.Expiration, now, offset)
	switch {
	case status.State == LeaseUsable:
	case status.Mine:
		status.State = leaseState(r.supportedBeyond(now.Add(offset)).Max(v.lease.Expiration), now, offset)
	case r.followsHolder(&v.lease):
		status.State = LeaseUsable
	}
	if status.Mine && status.State == LeaseUsable && !now.Less(r.store.support.view.Load().Own()) {
		// Whatever is served must lie below what the store has written down. Its disk
		// does not keep up, or it was just started.
		status.State = LeaseStasis
	}
	if rule.Broken(rule.LeaseEnds) && status.Mine {
		status.State = LeaseUsable
	}
	return status
}

// supportedBeyond returns the moment up to which the replica leads with the
// support of a quorum. It looks closer only where what was relied on last does not
// reach beyond the moment asked for.
func (r *Replica) supportedBeyond(moment hlc.Timestamp) hlc.Timestamp {
	if relied := r.relied.Load(); moment.WallTime < relied {
		return hlc.Timestamp{WallTime: relied}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.relyLocked()
}

// relyLocked brings the support that the replica relies on up to date. It is not
// raised before an entry of the term is applied: earlier ones might tell of another
// lease.
func (r *Replica) relyLocked() hlc.Timestamp {
	if r.leads() && r.leadership.Term == r.term && r.view.Load().term == r.term && !r.removed &&
		r.store.leaderLeases() {
		r.leadership.Rely(r.store.support.view.Load(), r.replicaID, r.Descriptor())
	}
	until := r.leadership.Relied()
	r.relied.Store(until.WallTime)
	return until
}

// followsHolder reports whether the replica is pledged to the lease's holder.
func (r *Replica) followsHolder(l *Lease) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.boundLocked() && r.pledge.Replica == l.Holder.Replica
}

// leaseAttempt is a request for the lease that several callers may wait for.
type leaseAttempt struct {
	done chan struct{}
	err  error
}

// AcquireLease gets the lease for this replica, or makes it usable again. It returns nil
// once the replica holds a usable one. Callers share one request.
func (r *Replica) AcquireLease(ctx context.Context) error {
	r.mu.Lock()
	a := r.leaseFor
	if a == nil {
		if a = r.attemptLeaseLocked(); a == nil {
			r.mu.Unlock()
			return &RejectedError{Cause: "the store is stopped"}
		}
	}
	r.mu.Unlock()
	if err := waitContext(ctx, a.done); err != nil {
		return err
	}
	return a.err
}

// attemptLeaseLocked begins an attempt, which outlives a caller that gives up.
// It returns nil once the store is stopped.
func (r *Replica) attemptLeaseLocked() *leaseAttempt {
	a := &leaseAttempt{done: make(chan struct{})}
	started := r.store.spawn(func() {
		a.err = r.acquireLease(r.store.ctx)
		r.mu.Lock()
		r.leaseFor = nil
		r.mu.Unlock()
		close(a.done)
	})
	if !started {
		return nil
	}
	r.leaseFor = a
	return a
}

// supportPatience is how long the holder of a lease waits for the support of its
// followers' stores, and supportPause between two looks.
const (
	supportPatience = 200 * time.Millisecond
	supportPause    = 5 * time.Millisecond
)

func (r *Replica) acquireLease(ctx context.Context) error {
	// In an earlier life the store may have served up to that moment.
	if err := r.store.waitUntil(ctx, r.store.support.quietUntil); err != nil {
		return &RejectedError{Cause: err.Error()}
	}
	r.mu.Lock()
	leads, begun := r.leads(), r.view.Load().term == r.term
	r.wakeLocked()
	r.mu.Unlock()
	switch {
	case !leads || !votesIn(r.Descriptor(), r.replicaID):
		return &RejectedError{Cause: "this replica does not lead its group"}
	case !begun:
		return &RejectedError{Cause: "this replica's leadership has only begun"}
	}
	v := r.view.Load()
	expires := !r.store.leaderLeases()
	disowned := v.lease.Sequence <= v.revoked
	if !r.holds(&v.lease) || disowned || expires {
		next, err := nextLease(v.lease, r.Self(), r.store.Clock.Now(), disowned, expires)
		if err != nil {
			return &RejectedError{Cause: err.Error()}
		}
		if expires {
			r.mu.Lock()
			r.askedUntil = r.askedUntil.Max(next.Expiration)
			r.mu.Unlock()
		}
		p, err := r.propose(&Command{LeaseSequence: v.lease.Sequence, lease: &next}, nil)
		if err != nil {
			return err
		}
		if err := p.Wait(ctx); err != nil {
			return err
		}
	}
	return r.awaitSupport(ctx)
}

// awaitSupport waits a short while until the lease that the replica has can be
// used.
func (r *Replica) awaitSupport(ctx context.Context) error {
	usable := func() bool {
		l := r.Lease(r.store.Clock.Now())
		return !l.Mine || l.State == LeaseUsable
	}
	if usable() {
		return nil
	}
	r.askForPledges()
	if ok, err := poll(ctx, supportPause, supportPatience, usable); ok || err != nil {
		return err
	}
	return &RejectedError{Cause: "the range's leader is not supported by a quorum"}
}

// askForPledges has the followers answer at once: their answers carry pledges.
func (r *Replica) askForPledges() {
	r.mu.Lock()
	r.wakeLocked()
	if r.leads() && !r.removed && !r.sole {
		r.node.ReadIndex(binary.BigEndian.AppendUint64(nil, r.store.nextID.Add(1)))
	}
	r.mu.Unlock()
	r.store.sched.enqueue(r)
}

// awaitChangeable waits until the range's configuration may be changed.
func (r *Replica) awaitChangeable(ctx context.Context) error {
	changeable := func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.mayChangeLocked()
	}
	if changeable() {
		return nil
	}
	r.askForPledges()
	_, err := poll(ctx, supportPause, 0, changeable)
	return err
}

// waitUntil waits until the store's clock has passed ts.
func (s *Store) waitUntil(ctx context.Context, ts hlc.Timestamp) error {
	for {
		ahead := time.Duration(ts.WallTime - s.Clock.Now().WallTime)
		if ahead < 0 || ts.IsEmpty() {
			return nil
		}
		timer := time.NewTimer(min(ahead+time.Nanosecond, TickInterval))
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return ctx.Err()
		}
	}
}

// ExtendLease extends the lease in the background when it is ours, expires, and
// is near its end. Cheap when it isn't: to be called for each request.
func (r *Replica) ExtendLease(now hlc.Timestamp) {
	l := &r.view.Load().lease
	if r.store.leaderLeases() || now.Less(l.Expiration.Add(-leaseRenewal)) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.leaseFor == nil {
		r.attemptLeaseLocked()
	}
}

// TransferLease gives the lease, and with it the group's leadership, to the
// replica on another store. From its call on this replica does not serve.
func (r *Replica) TransferLease(ctx context.Context, to kvpb.StoreID) error {
	target, ok := r.Descriptor().ReplicaOn(to)
	if !ok || !target.Type.VotesNew() {
		return fmt.Errorf("store %d has no voting replica of range %d", to, r.id)
	}
	if target.Replica == r.replicaID {
		return nil
	}
	if err := r.awaitSuccessor(ctx, &target); err != nil {
		return err
	}
	if !r.takesOver(&target) {
		return fmt.Errorf(
			"store %d can't lead range %d at once: it was started a moment ago, is not heard of, or lacks "+
				"much of the log",
			to, r.id,
		)
	}
	// Before asking what is passed on: if the lease is another one by then, it is not
	// given away.
	current := r.view.Load().lease
	state, done, err := r.passOn(ctx)
	if err != nil {
		return err
	}
	defer done()
	// Reading the clock after revoking puts the new lease's start above
	// everything that was served.
	r.mu.Lock()
	r.stir()
	r.revoked = max(r.revoked, current.Sequence)
	v := *r.view.Load()
	v.revoked = r.revoked
	r.view.Store(&v)
	r.noteChanged()
	r.mu.Unlock()
	next := transferLease(current, target, r.store.Clock.Now())
	p, err := r.propose(&Command{LeaseSequence: current.Sequence, lease: &next, passedOn: state}, nil)
	if err != nil {
		return err
	}
	if err := p.Wait(ctx); err != nil {
		return err
	}
	r.transferLeadership(target.Replica)
	return nil
}

// passedOn is what the last holder of a lease has passed on to the next.
type passedOn struct {
	lease int64 // its sequence
	state []byte
}

func (r *Replica) passOn(ctx context.Context) (state []byte, done func(), err error) {
	if r.store.PassOn == nil || !r.store.Version.Active(version.PassedOnState) {
		return nil, func() {}, nil
	}
	return r.store.PassOn(ctx, r)
}

// TakePassedOn returns what the last leaseholder has passed on together with the
// lease of the sequence, once; otherwise nil.
func (r *Replica) TakePassedOn(lease int64) []byte {
	p := r.passedOn.Load()
	if p == nil || p.lease != lease || !r.passedOn.CompareAndSwap(p, nil) {
		return nil
	}
	return p.state
}

// successorPatience is how long a holder that wants to give its lease away waits until
// the other can take it: a beat may have been lost.
const successorPatience = 3 * liveness.Interval / 2

// awaitSuccessor waits a short while until a replica can take over.
func (r *Replica) awaitSuccessor(ctx context.Context, m *kvpb.ReplicaDescriptor) error {
	r.mu.Lock()
	r.wakeLocked()
	r.mu.Unlock()
	_, err := poll(ctx, supportPause, successorPatience, func() bool { return r.takesOver(m) })
	return err
}

// takesOver reports whether a replica can lead as soon as it is asked to. While the
// store's earlier life may count (isQuiet) it can't: then it neither asks for support nor
// extends what it has promised.
func (r *Replica) takesOver(m *kvpb.ReplicaDescriptor) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	progress, _ := r.progressLocked(m.Replica)
	return progress.State == tracker.StateReplicate && !r.store.Silent(m.Store)
}

// Silent reports whether a store that this one shares ranges with can't lead: it is
// dead, or was started a moment ago.
func (s *Store) Silent(id kvpb.StoreID) bool {
	return id != s.Config.Store && s.leaderLeases() && s.support.view.Load().Silent(id)
}

// transferLeadership has raft make another replica the leader. Votes for it are
// let through whatever pledges say, so this replica counts on them no more, in this
// term: not before the transfer either, nor if it fails (stepDownLocked).
func (r *Replica) transferLeadership(to kvpb.ReplicaID) {
	r.mu.Lock()
	r.wakeLocked()
	if r.leads() && !r.sole {
		r.stir()
		r.leadership.End()
		r.relyLocked()
		r.node.TransferLeader(uint64(to))
	}
	r.mu.Unlock()
	r.store.sched.enqueue(r)
}

// followLease moves the group's leadership to the leaseholder: only a leader
// can propose, so a leaseholder that doesn't lead can't serve writes.
func (r *Replica) followLease() {
	l := r.Lease(r.store.Clock.Now())
	if l.State == LeaseUsable && l.Holder.Replica != r.replicaID {
		r.transferLeadership(l.Holder.Replica)
	}
}

// stepDownLocked gives up a leadership whose support was given up for a transfer
// that has failed: in a new term it can have support again. Raft steps down where it
// hears of a higher term, from whomever.
func (r *Replica) stepDownLocked() {
	for _, m := range r.Descriptor().Replicas {
		if m.Replica != r.replicaID {
			r.step(&raftpb.Message{Type: raftpb.MsgHeartbeatResp.Enum(), From: pointer(uint64(m.Replica)),
				To: pointer(uint64(r.replicaID)), Term: pointer(r.term + 1)})
			r.campaignIn = 1
			return
		}
	}
}

func pointer(v uint64) *uint64 { return &v }
