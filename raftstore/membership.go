package raftstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/kvpb"
)

// This file implements membership changes. Each step is one log entry that carries the resulting descriptor:
//
//	add learners ─→ send snapshots ─→ enter joint configuration ─→ leave it ─→ remove learners
//
// New replicas join as learners, so that they have the data before they count towards a quorum. All additions and
// removals then take effect at once through a joint configuration, so that a swap never passes through a smaller or
// larger set of voters. An outgoing voter becomes a learner before it is removed, because a follower that does not yet
// know that the joint configuration has ended may still need its vote.
//
// If the leaseholder dies during a change, the next one finishes it (finishChange). It completes a joint configuration,
// because all incoming voters had caught up, and it removes any learners. Two changes cannot overlap, even across
// leader changes: only the leader proposes, and a change applies only if the descriptor still has the generation that
// the change was based on.

// membershipState is a leader's state for the membership change in progress.
type membershipState struct {
	// mu is held for the whole of a membership change or a merge.
	mu sync.Mutex
	// unfinishedTicks counts the ticks for which the descriptor has shown an unfinished change.
	unfinishedTicks atomic.Int32
	// supplying is set while supplyMissing sends a snapshot.
	supplying atomic.Bool
	// initialSnapshots has an entry for each learner that has not caught up yet. It is guarded by Replica.mu.
	initialSnapshots map[kvpb.ReplicaID]*initialSnapshot
}

// ErrBusy reports that another membership change or consistency check of the range is in progress.
var ErrBusy = errors.New("raftstore: another change of the range is in progress")

var errRemovesLeaseholder = &RejectedError{Cause: "the lease has moved to a replica that the change would remove"}

// These timeouts bound how long a learner may take to catch up after its snapshot, how long the rollback of a failed
// change may take, and how long a leaseholder that removes itself waits for its successor to finish.
const (
	catchUpTimeout         = 30 * time.Second
	finishChangeTimeout    = 10 * time.Second
	successorChangeTimeout = 10 * time.Second
)

// ChangeReplicas atomically adds voters on the stores in add and removes the replicas on the stores in remove. It
// ignores stores that are already in the requested state. It must be called on the leaseholder, which must also be the
// Raft leader.
//
// A leaseholder that removes itself transfers its lease to an incoming or remaining voter, which finishes the change.
// After an error, the current or the next leaseholder cleans up the partial change. ChangeReplicas returns ErrBusy if
// another change is in progress.
func (r *Replica) ChangeReplicas(ctx context.Context, add []kvpb.ReplicaTarget, remove []kvpb.StoreID) error {
	if !r.membership.mu.TryLock() {
		return ErrBusy
	}
	defer r.membership.mu.Unlock()
	if err := r.finishChange(ctx, add); err != nil {
		return err
	}
	change, err := r.planChange(add, remove)
	if err != nil || change.none() {
		return err
	}
	if err := r.addLearners(ctx, change.add); err != nil {
		r.undoLearners()
		return err
	}
	return r.switchVoters(ctx, change)
}

// replicaChange is a validated membership change.
type replicaChange struct {
	add    []kvpb.ReplicaTarget
	remove []kvpb.ReplicaDescriptor
	// self is set if the replica that carries out the change is being removed.
	self bool
}

func (c *replicaChange) none() bool { return len(c.add) == 0 && len(c.remove) == 0 }

// planChange validates a change and drops the parts that are already in effect.
func (r *Replica) planChange(add []kvpb.ReplicaTarget, remove []kvpb.StoreID) (replicaChange, error) {
	d := r.Descriptor()
	var c replicaChange
	for i, t := range add {
		if slices.Contains(remove, t.Store) {
			return c, fmt.Errorf("store %d cannot both gain and lose a replica of range %d", t.Store, r.id)
		}
		if slices.ContainsFunc(add[:i], func(o kvpb.ReplicaTarget) bool { return o.Store == t.Store }) {
			continue
		}
		if m, exists := d.ReplicaOn(t.Store); !exists || m.Type != kvpb.Voter {
			c.add = append(c.add, t)
		}
	}
	left := 0
	for _, m := range d.Replicas {
		switch {
		case slices.Contains(remove, m.Store):
			c.remove = append(c.remove, m)
			c.self = c.self || m.Replica == r.replicaID
		case m.Type == kvpb.Voter:
			left++
		}
	}
	if left+len(c.add) == 0 {
		return c, fmt.Errorf("range %d must keep at least one replica", r.id)
	}
	return c, nil
}

// addLearners adds learners on the targets that have none yet, and waits until all of them have caught up.
func (r *Replica) addLearners(ctx context.Context, targets []kvpb.ReplicaTarget) error {
	if len(targets) == 0 {
		return nil
	}
	members := make([]kvpb.ReplicaDescriptor, 0, len(targets))
	for _, t := range targets {
		d := r.Descriptor()
		member, exists := d.ReplicaOn(t.Store)
		if !exists {
			member = kvpb.ReplicaDescriptor{Node: t.Node, Store: t.Store, Replica: d.NextReplicaID, Type: kvpb.Learner}
			next := copyDescriptor(d)
			next.Replicas = append(next.Replicas, member)
			next.NextReplicaID++
			if err := r.changeTo(ctx, next, addLearnerChange(member)); err != nil {
				return err
			}
		}
		members = append(members, member)
	}
	errs := make([]error, len(members))
	var introduced sync.WaitGroup
	for i, m := range members {
		introduced.Go(func() { errs[i] = r.catchUpLearner(ctx, m) })
	}
	introduced.Wait()
	return errors.Join(errs...)
}

// initialSnapshot tracks the first snapshot of a learner, which the replica that added the learner sends. Raft also
// asks for a snapshot when the learner reports an empty log. That request waits for this snapshot instead of sending a
// second one.
type initialSnapshot struct {
	ended chan struct{} // closed when the snapshot has arrived or failed
	// index is the snapshot's log index, or zero if it failed. It is set before ended is closed.
	index uint64
}

// catchUpLearner sends a learner its initial snapshot and waits until it has caught up.
func (r *Replica) catchUpLearner(ctx context.Context, m kvpb.ReplicaDescriptor) error {
	if !r.isCaughtUp(m.Replica, 0) { // Otherwise the learner already exists and knows the leader.
		first := &initialSnapshot{ended: make(chan struct{})}
		r.mu.Lock()
		if r.membership.initialSnapshots == nil {
			r.membership.initialSnapshots = map[kvpb.ReplicaID]*initialSnapshot{}
		}
		r.membership.initialSnapshots[m.Replica] = first
		r.mu.Unlock()
		defer func() {
			r.mu.Lock()
			delete(r.membership.initialSnapshots, m.Replica)
			r.mu.Unlock()
		}()
		index, unpin, err := r.sendSnapshot(ctx, m, nil)
		first.index = index
		close(first.ended)
		if err != nil {
			return fmt.Errorf("snapshot of range %d to store %d: %w", r.id, m.Store, err)
		}
		defer unpin()
	}
	return r.waitCaughtUp(ctx, m.Replica)
}

// awaitInitialSnapshot waits for a learner's initial snapshot, if there is one, and reports whether the learner can
// continue from it with the log.
func (r *Replica) awaitInitialSnapshot(id kvpb.ReplicaID) bool {
	r.mu.Lock()
	first := r.membership.initialSnapshots[id]
	r.mu.Unlock()
	if first == nil {
		return false
	}
	select {
	case <-first.ended:
	case <-r.store.ctx.Done():
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return first.index > 0 && first.index >= r.mu.log.truncatedIndex
}

// undoLearners removes the learners that a failed change has added.
func (r *Replica) undoLearners() {
	ctx, cancel := context.WithTimeout(r.store.ctx, finishChangeTimeout)
	defer cancel()
	if err := r.finishChange(ctx, nil); err != nil {
		r.store.Logger.Debug("failed to roll back a membership change", "range", r.id, "error", err)
	}
}

// switchVoters atomically promotes the incoming learners and demotes the outgoing voters, and then removes the latter.
func (r *Replica) switchVoters(ctx context.Context, c replicaChange) error {
	d := r.Descriptor()
	next := copyDescriptor(d)
	var changes []*raftpb.ConfChangeSingle
	for i := range next.Replicas {
		m := &next.Replicas[i]
		switch {
		case slices.ContainsFunc(c.add, func(t kvpb.ReplicaTarget) bool { return t.Store == m.Store }):
			m.Type = kvpb.Incoming
			changes = append(changes, addVoterChange(*m)...)
		case m.Type == kvpb.Voter &&
			slices.ContainsFunc(c.remove, func(o kvpb.ReplicaDescriptor) bool { return o.Replica == m.Replica }):
			m.Type = kvpb.Outgoing
			changes = append(changes, addLearnerChange(*m)...)
		}
	}
	switch {
	case len(changes) == 1 && !c.self:
		leaveJointTypes(next)
		if err := r.changeTo(ctx, next, changes); err != nil {
			return err
		}
	case len(changes) > 0:
		if err := r.changeJointly(ctx, next, changes); err != nil {
			return err
		}
		if c.self {
			return r.transferToSuccessor(ctx)
		}
	}
	return r.finishChange(ctx, nil)
}

// transferToSuccessor transfers the lease from this outgoing voter to an incoming or remaining one during a joint
// configuration. It waits until the new leaseholder has finished the change.
func (r *Replica) transferToSuccessor(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, successorChangeTimeout)
	defer cancel()
	to, err := r.successor()
	if err != nil {
		return err
	}
	if err := r.TransferLease(ctx, to); err != nil {
		return err
	}
	_, err = poll(ctx, TickInterval/4, 0, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.mu.removed || !r.Descriptor().IsJoint()
	})
	if err != nil {
		return fmt.Errorf("range %d: the new leaseholder did not finish the membership change: %w", r.id, err)
	}
	return nil
}

// successor chooses the store of the next leaseholder. It prefers incoming voters to remaining ones, and then the
// longest log.
func (r *Replica) successor() (kvpb.StoreID, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	support := r.store.support.view.Load()
	var best kvpb.ReplicaDescriptor
	var bestMatch uint64
	for _, m := range r.Descriptor().Replicas {
		p, ok := r.progressLocked(m.Replica)
		// Raft resets RecentActive at each election timeout. Store support also counts, or a caller that always asks
		// just after the reset would never find a successor.
		heard := p.RecentActive || support.Given(m.Store) != 0
		if !ok || !m.Type.VotesNew() || m.Replica == r.replicaID || !heard || r.store.Silent(m.Store) {
			continue
		}
		isFirstIncoming := m.Type == kvpb.Incoming && best.Type != kvpb.Incoming
		isAhead := m.Type == best.Type && p.Match > bestMatch
		if best.Store == 0 || isFirstIncoming || isAhead {
			best, bestMatch = m, p.Match
		}
	}
	if best.Store == 0 {
		return 0, fmt.Errorf("range %d has no replica that can take over the lease", r.id)
	}
	return best.Store, nil
}

// finishChange completes a membership change. It leaves a joint configuration and removes all learners except those on
// the stores in keep. The caller holds membership.mu.
func (r *Replica) finishChange(ctx context.Context, keep []kvpb.ReplicaTarget) error {
	if d := r.Descriptor(); d.IsJoint() {
		if self, _ := replicaByID(d, r.replicaID); !self.Type.VotesNew() {
			return r.transferToSuccessor(ctx)
		}
		next := copyDescriptor(d)
		leaveJointTypes(next)
		if err := r.changeTo(ctx, next, nil); err != nil {
			return err
		}
	}
	for _, m := range r.Descriptor().Replicas {
		if m.Type != kvpb.Learner ||
			slices.ContainsFunc(keep, func(t kvpb.ReplicaTarget) bool { return t.Store == m.Store }) {
			continue
		}
		next := copyDescriptor(r.Descriptor())
		next.Replicas = slices.DeleteFunc(next.Replicas, func(o kvpb.ReplicaDescriptor) bool {
			return o.Replica == m.Replica
		})
		change := &raftpb.ConfChangeSingle{
			Type: raftpb.ConfChangeRemoveNode.Enum(), NodeId: proto.Uint64(uint64(m.Replica)),
		}
		if err := r.changeTo(ctx, next, []*raftpb.ConfChangeSingle{change}); err != nil {
			return err
		}
	}
	return nil
}

// hasOnlyVoters reports whether all replicas are full voters, which means that no membership change is in progress.
func hasOnlyVoters(d *kvpb.RangeDescriptor) bool {
	for _, m := range d.Replicas {
		if m.Type != kvpb.Voter {
			return false
		}
	}
	return true
}

// abandonedChangeTicks is how many ticks a leader waits before it finishes an abandoned membership change.
const abandonedChangeTicks = 10

// maybeFinishAbandonedChange is called on each tick of the leader. It finishes, in the background, a membership change
// that no caller is carrying out any more.
func (r *Replica) maybeFinishAbandonedChange() {
	if hasOnlyVoters(r.Descriptor()) {
		r.membership.unfinishedTicks.Store(0)
		return
	}
	if r.membership.unfinishedTicks.Add(1)%abandonedChangeTicks != 0 || !r.membership.mu.TryLock() {
		return
	}
	started := r.store.spawn(func() {
		defer r.membership.mu.Unlock()
		ctx, cancel := context.WithTimeout(r.store.ctx, finishChangeTimeout)
		defer cancel()
		err := r.AcquireLease(ctx)
		if err == nil {
			err = r.finishChange(ctx, nil)
		}
		if err != nil {
			r.store.Logger.Debug("failed to finish an abandoned membership change", "range", r.id, "error", err)
		} else {
			r.store.Logger.Info("finished an abandoned membership change", "range", r.id)
		}
	})
	if !started {
		r.membership.mu.Unlock()
	}
}

func copyDescriptor(d *kvpb.RangeDescriptor) *kvpb.RangeDescriptor {
	next := *d
	next.Replicas = slices.Clone(d.Replicas)
	return &next
}

// leaveJointTypes sets the replica types that apply after the joint configuration.
func leaveJointTypes(d *kvpb.RangeDescriptor) {
	for i := range d.Replicas {
		switch m := &d.Replicas[i]; m.Type {
		case kvpb.Incoming:
			m.Type = kvpb.Voter
		case kvpb.Outgoing:
			m.Type = kvpb.Learner
		}
	}
}

func addLearnerChange(m kvpb.ReplicaDescriptor) []*raftpb.ConfChangeSingle {
	return []*raftpb.ConfChangeSingle{
		{Type: raftpb.ConfChangeAddLearnerNode.Enum(), NodeId: proto.Uint64(uint64(m.Replica))},
	}
}

func addVoterChange(m kvpb.ReplicaDescriptor) []*raftpb.ConfChangeSingle {
	return []*raftpb.ConfChangeSingle{{Type: raftpb.ConfChangeAddNode.Enum(), NodeId: proto.Uint64(uint64(m.Replica))}}
}

// changeTo proposes a change of a single replica that results in the descriptor next. Without changes, it proposes to
// leave the joint configuration.
func (r *Replica) changeTo(ctx context.Context, next *kvpb.RangeDescriptor, changes []*raftpb.ConfChangeSingle) error {
	return r.proposeChange(ctx, next, &raftpb.ConfChangeV2{Changes: changes})
}

// changeJointly proposes to enter a joint configuration. A separate entry must leave it.
func (r *Replica) changeJointly(
	ctx context.Context, next *kvpb.RangeDescriptor, changes []*raftpb.ConfChangeSingle,
) error {
	return r.proposeChange(ctx, next, &raftpb.ConfChangeV2{
		Transition: raftpb.ConfChangeTransitionJointExplicit.Enum(), Changes: changes})
}

func (r *Replica) proposeChange(ctx context.Context, next *kvpb.RangeDescriptor, change *raftpb.ConfChangeV2) error {
	next.Generation++
	if err := r.awaitChangeable(ctx); err != nil {
		return err
	}
	// The lease may have been transferred since the change began. The command applies only under the lease seen here.
	l := r.Lease(r.store.Clock.Now())
	holder, stays := replicaByID(next, l.Holder.Replica)
	keepsVote := stays && holder.Type.VotesNew()
	if l.State == LeaseUsable && !r.holds(&l.Lease) && !keepsVote {
		return errRemovesLeaseholder
	}
	c := &Command{LeaseSequence: l.Sequence, change: next}
	p, err := r.propose(c, change)
	if err != nil {
		return err
	}
	return p.Wait(ctx)
}

// isCaughtUp reports whether a replica is known to have a non-empty log that reaches index.
func (r *Replica) isCaughtUp(id kvpb.ReplicaID, index uint64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	progress, ok := r.progressLocked(id)
	return ok && progress.Match > 0 && progress.Match >= index
}

// waitCaughtUp waits until a replica has all entries that are applied here at the time of the call.
func (r *Replica) waitCaughtUp(ctx context.Context, id kvpb.ReplicaID) error {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	target := r.AppliedIndex()
	if _, err := poll(ctx, TickInterval/4, 0, func() bool { return r.isCaughtUp(id, target) }); err != nil {
		return fmt.Errorf("replica %d of range %d did not catch up: %w", id, r.id, err)
	}
	return nil
}
