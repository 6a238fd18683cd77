package raftstore

import (
	"context"
	"encoding/binary"
	"fmt"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/liveness"
)

// leaseholderState is a replica's in-memory state for acquiring, holding and transferring the lease. The fields that
// are not atomic are guarded by Replica.mu.
type leaseholderState struct {
	// leadership tracks the support for the last term in which this replica was the leader.
	leadership liveness.Leadership
	// relied caches the wall time of leadership.Relied, so that requests need no lock.
	relied atomic.Int64
	// attempt is the lease request in flight, or nil.
	attempt *leaseAttempt
	// revoked is the sequence of the last lease that this replica must not use, because it has transferred that lease
	// or held it before a restart or its removal.
	revoked int64
	// handedOver is the sequence of the last lease whose in-memory state this replica has collected for a transfer.
	handedOver int64
	// firstTermLed is the first term in which this replica was the leader after the restart, or 0.
	firstTermLed uint64
	// turnEnds is the physical time until which a replica with gaps stays the leader of turnTerm.
	turnEnds int64
	turnTerm uint64
	// handover is the state that came with the current lease. It is nil if there was none or it has been taken.
	handover atomic.Pointer[handoverState]
	// split is nil until the replica has prepared a split. See commit_bound.go.
	split atomic.Pointer[proposedSplit]
}

// Lease returns this replica's view of the lease at now. If another replica holds the lease, the state is only a hint
// that is derived from the log and from this replica's fortification of the leader.
func (r *Replica) Lease(now hlc.Timestamp) LeaseStatus {
	v := r.view.Load()
	status := LeaseStatus{Lease: v.lease, State: LeaseExpired, Mine: r.holds(&v.lease) && v.lease.Sequence > v.revoked}
	status.Mine = status.Mine && !r.HasGaps()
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
		// The store may serve only below the horizon that it has persisted, and its disk is lagging.
		status.State = LeaseStasis
	}
	if faultinject.Broken(faultinject.LeaseEnds) && status.Mine {
		status.State = LeaseUsable
	}
	return status
}

// LeaseEnd returns a time until which no other replica can take the lease with the given sequence by force. It returns
// zero unless this replica can use that lease at now.
func (r *Replica) LeaseEnd(now hlc.Timestamp, sequence int64) hlc.Timestamp {
	supported := r.supportedBeyond(now.Add(liveness.MinDuration - liveness.Interval))
	l := r.Lease(now)
	if !l.Mine || l.State != LeaseUsable || l.Sequence != sequence {
		return hlc.Timestamp{}
	}
	return supported.Max(l.Expiration).Min(r.store.support.view.Load().Own())
}

// supportedBeyond returns the time until which a quorum supports this replica as leader. It returns the cached value
// without locking if that is already beyond moment.
func (r *Replica) supportedBeyond(moment hlc.Timestamp) hlc.Timestamp {
	if relied := r.leasing.relied.Load(); moment.WallTime < relied {
		return hlc.Timestamp{WallTime: relied}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.relyLocked()
}

// relyLocked recomputes the support that the leader relies on. The support is not extended until an entry of the
// current term has been applied, because an earlier entry might still change the lease.
func (r *Replica) relyLocked() hlc.Timestamp {
	if r.leads() && r.leasing.leadership.Term == r.mu.term && r.view.Load().term == r.mu.term && !r.mu.removed {
		r.leasing.leadership.Rely(r.store.support.view.Load(), r.replicaID, r.Descriptor())
	}
	until := r.leasing.leadership.Relied()
	r.leasing.relied.Store(until.WallTime)
	return until
}

// followsHolder reports whether this replica is fortifying the leaseholder as its leader.
func (r *Replica) followsHolder(l *Lease) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.fortifiesLeaderLocked() && r.election.fortification.Replica == l.Holder.Replica
}

// leaseAttempt is a lease request that several callers can wait for.
type leaseAttempt struct {
	done chan struct{}
	err  error
}

// AcquireLease acquires the lease for this replica or makes it usable again. It returns nil once the replica holds a
// usable lease. Concurrent callers share one request. The error is a *RejectedError if this replica cannot get the
// lease now.
func (r *Replica) AcquireLease(ctx context.Context) error {
	r.mu.Lock()
	a := r.leasing.attempt
	if a == nil {
		a = r.attemptLeaseLocked()
		if a == nil {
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

// attemptLeaseLocked starts a lease request that continues even if its caller gives up. It returns nil if the store is
// stopped.
func (r *Replica) attemptLeaseLocked() *leaseAttempt {
	a := &leaseAttempt{done: make(chan struct{})}
	started := r.store.spawn(func() {
		a.err = r.acquireLease(r.store.ctx)
		r.mu.Lock()
		r.leasing.attempt = nil
		r.mu.Unlock()
		close(a.done)
	})
	if !started {
		return nil
	}
	r.leasing.attempt = a
	return a
}

// supportTimeout is how long a leaseholder waits for the support of its followers' stores, and supportPollInterval is
// how often it checks.
const (
	supportTimeout      = 200 * time.Millisecond
	supportPollInterval = 5 * time.Millisecond
)

func (r *Replica) acquireLease(ctx context.Context) error {
	// Before its restart, the store may have served up to this time.
	if err := r.store.waitUntil(ctx, r.store.support.restartWaitEnd); err != nil {
		return &RejectedError{Cause: err.Error()}
	}
	r.mu.Lock()
	leads, begun := r.leads(), r.view.Load().term == r.mu.term
	r.unquiesceLocked()
	r.mu.Unlock()
	switch {
	case !leads || !votesIn(r.Descriptor(), r.replicaID):
		return &RejectedError{Cause: "this replica is not the Raft leader"}
	case !begun:
		return &RejectedError{Cause: "the new Raft leader has not applied an entry of its term yet"}
	case r.HasGaps():
		r.passLeadershipOn()
		return errHasGaps
	}
	v := r.view.Load()
	if !r.holds(&v.lease) || v.lease.Sequence <= v.revoked {
		r.mu.Lock()
		remembers := r.leasing.handedOver == v.lease.Sequence
		r.mu.Unlock()
		if !remembers {
			if err := r.outlastGuarantees(ctx, &v.lease); err != nil {
				return &RejectedError{Cause: err.Error()}
			}
		}
		next, err := nextLease(v.lease, r.Self(), r.store.Clock.Now(), remembers)
		if err != nil {
			return &RejectedError{Cause: err.Error()}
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

// outlastGuarantees is called before the lease l is replaced without a handover. If l was transferred to this replica,
// it waits for the end of the previous holder's promises about its locks.
func (r *Replica) outlastGuarantees(ctx context.Context, l *Lease) error {
	if !r.holds(l) || l.Start == l.MemorySince {
		return nil
	}
	return r.store.waitUntil(ctx, l.Start.Add(kvpb.GuaranteeDuration))
}

// awaitSupport waits up to supportTimeout for the replica's lease to become usable.
func (r *Replica) awaitSupport(ctx context.Context) error {
	usable := func() bool {
		l := r.Lease(r.store.Clock.Now())
		return !l.Mine || l.State == LeaseUsable
	}
	if usable() {
		return nil
	}
	r.requestFortification()
	if ok, err := poll(ctx, supportPollInterval, supportTimeout, usable); ok || err != nil {
		return err
	}
	return &RejectedError{Cause: "the range's leader is not supported by a quorum"}
}

// requestFortification makes Raft send a round of heartbeats now. The responses fortify the leader.
func (r *Replica) requestFortification() {
	r.mu.Lock()
	r.unquiesceLocked()
	if r.leads() && !r.mu.removed {
		r.mu.node.ReadIndex(binary.BigEndian.AppendUint64(nil, r.store.nextID.Add(1)))
	}
	r.mu.Unlock()
	r.store.sched.enqueue(r)
}

// awaitChangeable waits until mayChangeLocked allows a membership change.
func (r *Replica) awaitChangeable(ctx context.Context) error {
	changeable := func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.mayChangeLocked()
	}
	if changeable() {
		return nil
	}
	r.requestFortification()
	_, err := poll(ctx, supportPollInterval, 0, changeable)
	return err
}

// waitUntil waits until the store's clock has passed ts.
func (s *Store) waitUntil(ctx context.Context, ts hlc.Timestamp) error {
	for {
		ahead := time.Duration(ts.WallTime - s.Clock.Now().WallTime)
		if ahead < 0 || ts.IsEmpty() {
			return nil
		}
		if err := hlc.Sleep(ctx, min(ahead+time.Nanosecond, TickInterval)); err != nil {
			return err
		}
	}
}

// TransferLease transfers the lease and the Raft leadership to the replica on another store. This replica stops serving
// before the transfer is proposed. It fails if the target has no vote or is not ready to lead, and otherwise with the
// errors of Proposal.Wait.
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
	if !r.canTakeOver(&target) {
		return fmt.Errorf(
			"store %d is not ready to lead range %d: it has just started, is unreachable, or is missing "+
				"much of the log",
			to, r.id,
		)
	}
	// Read the lease before collecting the handover state. If the lease changes in between, the transfer is rejected.
	current := r.view.Load().lease
	state, done, err := r.collectHandover(ctx)
	if err != nil {
		return err
	}
	defer done()
	if state == nil && r.store.Handover != nil {
		if err := r.outlastGuarantees(ctx, &current); err != nil {
			return err
		}
	}
	// The clock is read after the lease is revoked, so the new lease starts above everything that was served.
	r.mu.Lock()
	r.markActive()
	r.leasing.revoked = max(r.leasing.revoked, current.Sequence)
	if state != nil {
		r.leasing.handedOver = current.Sequence
	}
	v := *r.view.Load()
	v.revoked = r.leasing.revoked
	r.view.Store(&v)
	r.noteChanged()
	r.mu.Unlock()
	next := transferLease(current, target, r.store.Clock.Now())
	if state == nil {
		next.MemorySince = next.Start
	}
	p, err := r.propose(&Command{LeaseSequence: current.Sequence, lease: &next, handover: state}, nil)
	if err != nil {
		return err
	}
	if err := p.Wait(ctx); err != nil {
		return err
	}
	r.transferLeadership(target.Replica)
	return nil
}

// handoverState is the in-memory state that the previous leaseholder sent with a lease transfer.
type handoverState struct {
	lease int64 // the sequence of the new lease
	state []byte
}

func (r *Replica) collectHandover(ctx context.Context) (state []byte, done func(), err error) {
	if r.store.Handover == nil {
		return nil, func() {}, nil
	}
	return r.store.Handover(ctx, r)
}

// TakeHandover returns the state that was transferred with the lease of the given sequence. It returns nil if there is
// none or it has already been taken.
func (r *Replica) TakeHandover(lease int64) []byte {
	p := r.leasing.handover.Load()
	if p == nil || p.lease != lease || !r.leasing.handover.CompareAndSwap(p, nil) {
		return nil
	}
	return p.state
}

// successorTimeout is how long a lease transfer waits for its target to become ready.
const successorTimeout = 1500 * time.Millisecond

// awaitSuccessor waits up to successorTimeout until a replica can take over.
func (r *Replica) awaitSuccessor(ctx context.Context, m *kvpb.ReplicaDescriptor) error {
	r.mu.Lock()
	r.unquiesceLocked()
	r.mu.Unlock()
	_, err := poll(ctx, supportPollInterval, successorTimeout, func() bool { return r.canTakeOver(m) })
	return err
}

// canTakeOver reports whether a replica could become the leader immediately. It cannot during its store's restart wait
// (see inRestartWait), when the store neither requests nor extends support.
func (r *Replica) canTakeOver(m *kvpb.ReplicaDescriptor) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	progress, _ := r.progressLocked(m.Replica)
	return progress.State == tracker.StateReplicate && !r.store.Silent(m.Store)
}

// Silent reports whether a store that shares ranges with this one is unable to lead, because it does not answer or
// has just restarted.
func (s *Store) Silent(id kvpb.StoreID) bool {
	view := s.support.view.Load()
	return view.Silent(id) || view.Status(id).Reachability != liveness.Reachable
}

// transferLeadership asks Raft to make another replica the leader. Votes for the target bypass fortification, so this
// replica stops relying on its support for the rest of the term, even if the transfer fails (see stepDownLocked).
func (r *Replica) transferLeadership(to kvpb.ReplicaID) {
	r.mu.Lock()
	r.unquiesceLocked()
	if r.leads() {
		r.markActive()
		r.leasing.leadership.End()
		r.relyLocked()
		r.mu.node.TransferLeader(uint64(to))
	}
	r.mu.Unlock()
	r.store.sched.enqueue(r)
}

// followLease transfers the Raft leadership to the leaseholder. Only the leader can propose, so a leaseholder that is
// not the leader cannot serve writes.
func (r *Replica) followLease() {
	l := r.Lease(r.store.Clock.Now())
	if l.State == LeaseUsable && l.Holder.Replica != r.replicaID && !r.store.Silent(l.Holder.Store) {
		r.transferLeadership(l.Holder.Replica)
	}
}

// stepDownLocked makes the leader step down after a failed leadership transfer, because it can regain support only in a
// new term. It fakes a message with a higher term, which makes Raft step down whatever the sender.
func (r *Replica) stepDownLocked() {
	for _, m := range r.Descriptor().Replicas {
		if m.Replica != r.replicaID {
			r.step(&raftpb.Message{Type: raftpb.MsgHeartbeatResp.Enum(), From: pointer(uint64(m.Replica)),
				To: pointer(uint64(r.replicaID)), Term: pointer(r.mu.term + 1)})
			r.election.campaignIn = 1
			return
		}
	}
}

func pointer(v uint64) *uint64 { return &v }
