package raftstore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
)

// A change of a range's replicas goes through these steps, each of them one
// entry of the log that carries the descriptor after it:
//
//	learners ─→ snapshots, catching up ─→ joint ─→ leave ─→ learners removed
//
// New replicas come as learners: they hold the data before they count. Then all
// that come and go change at once, through a joint configuration, so that a
// swap never passes through fewer or more voters. Who goes becomes a learner
// before it is removed: a follower that has not learned yet that the joint
// configuration ended may still need the vote.
//
// A change whose leaseholder dies is settled by the next one (settle): a joint
// configuration is left forwards, since all that came had caught up; learners are
// removed. Only the leader proposes, a change names the generation that it follows,
// and it takes effect where that is still so: two are never under way at once,
// whatever leaders come and go.

// NewSplit returns the trigger that splits the range at key; the right part
// becomes the range with id right and the given statistics. The caller
// proposes it in a command, holding off all requests to the range meanwhile. heir is the
// store that gets the right part's lease, as if it had been transferred at once, if it can
// lead; 0: it stays where it is.
func (r *Replica) NewSplit(
	key []byte, right kvpb.RangeID, rightStats kvpb.RangeStatistics, heir kvpb.StoreID,
) (*SplitTrigger, error) {
	d := r.Descriptor()
	if !d.Contains(key) || string(key) == string(d.Start) {
		return nil, fmt.Errorf("range %d can't be split at %x: it holds [%x, %x)", r.id, key, d.Start, d.End)
	}
	left := *d
	left.End = key
	left.Generation++
	rightDescriptor := *d
	rightDescriptor.Range, rightDescriptor.Start = right, key
	rightDescriptor.Generation++
	t := &SplitTrigger{Left: left, Right: rightDescriptor, RightStats: rightStats}
	if r.store.leaderLeases() {
		now := r.store.Clock.Now()
		t.LeaseUntil = now.Add(LeaseDuration)
		if to, ok := d.ReplicaOn(heir); ok && to.Type.VotesNew() && to.Replica != r.replicaID && r.takesOver(&to) {
			given := transferLease(r.view.Load().lease, to, now)
			t.RightLease = &given
		}
	}
	return t, nil
}

// ErrBusy: the range is being changed already.
var ErrBusy = errors.New("raftstore: the range's replicas are being changed already")

// Bounds of a change's parts: how long a new replica may need to have the log
// once its snapshot is there, how long the undoing of a change that failed, and
// how long a leaseholder that removes itself waits to see it done.
const (
	catchUpTimeout  = 30 * time.Second
	settleTimeout   = 10 * time.Second
	handOverTimeout = 10 * time.Second
)

// ChangeReplicas gives the range voting replicas on the stores of add and takes
// those on the stores of remove away, in one step: either all of it takes effect or
// nothing. Stores that have a voter already, or none, are passed over. To be
// called at the leaseholder, which must lead.
//
// A leaseholder that is to go itself gives its lease to a replica that comes or
// stays, and that one ends the change. On an error the range is as it was, or
// soon will be: what is left of the change is settled by the present leaseholder
// or the next. ErrBusy says that another change is under way.
func (r *Replica) ChangeReplicas(ctx context.Context, add []kvpb.ReplicaTarget, remove []kvpb.StoreID) error {
	if !r.changing.TryLock() {
		return ErrBusy
	}
	defer r.changing.Unlock()
	if err := r.settle(ctx, add); err != nil {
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

// replicaChange is a change that has something to do.
type replicaChange struct {
	add    []kvpb.ReplicaTarget
	remove []kvpb.ReplicaDescriptor
	// self: the replica that carries it out is among remove.
	self bool
}

func (c *replicaChange) none() bool { return len(c.add) == 0 && len(c.remove) == 0 }

// planChange leaves out what is so already, and refuses what makes no sense.
func (r *Replica) planChange(add []kvpb.ReplicaTarget, remove []kvpb.StoreID) (replicaChange, error) {
	d := r.Descriptor()
	var c replicaChange
	for i, t := range add {
		if slices.Contains(remove, t.Store) {
			return c, fmt.Errorf("store %d can't get and lose a replica of range %d at once", t.Store, r.id)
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
		return c, fmt.Errorf("range %d needs a replica", r.id)
	}
	return c, nil
}

// addLearners adds learners and brings them up to date. Some may be there.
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
			if err := r.changeTo(ctx, next, learn(member)); err != nil {
				return err
			}
		}
		members = append(members, member)
	}
	errs := make([]error, len(members))
	var introduced sync.WaitGroup
	for i, m := range members {
		introduced.Go(func() { errs[i] = r.introduce(ctx, m) })
	}
	introduced.Wait()
	return errors.Join(errs...)
}

// introduction is the first snapshot of a learner, sent by who has added it. Raft wants
// to send one as well, once the learner's store says that it has nothing: it is
// told of this one instead.
type introduction struct {
	ended chan struct{} // closed when the snapshot has arrived, or won't
	// index is the snapshot's; 0: it has not arrived. It is set before ended is closed.
	index uint64
}

// introduce brings a learner up to date.
func (r *Replica) introduce(ctx context.Context, m kvpb.ReplicaDescriptor) error {
	if !r.isCaughtUp(m.Replica, 0) { // otherwise it was there, and knows the leader
		first := &introduction{ended: make(chan struct{})}
		r.mu.Lock()
		if r.introductions == nil {
			r.introductions = map[kvpb.ReplicaID]*introduction{}
		}
		r.introductions[m.Replica] = first
		r.mu.Unlock()
		defer func() {
			r.mu.Lock()
			delete(r.introductions, m.Replica)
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

// introduced waits for the first snapshot of a learner, where one is under way or was
// a moment ago, and reports whether the learner can go on from it with the log.
func (r *Replica) introduced(id kvpb.ReplicaID) bool {
	r.mu.Lock()
	first := r.introductions[id]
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
	return first.index > 0 && first.index >= r.log.truncatedIndex
}

// undoLearners removes what a change that failed has added.
func (r *Replica) undoLearners() {
	ctx, cancel := context.WithTimeout(r.store.ctx, settleTimeout)
	defer cancel()
	if err := r.settle(ctx, nil); err != nil {
		r.store.Logger.Debug("a change of replicas is left to be settled", "range", r.id, "error", err)
	}
}

// switchVoters makes learners voters and voters learners at once, and then
// removes the latter.
func (r *Replica) switchVoters(ctx context.Context, c replicaChange) error {
	d := r.Descriptor()
	next := copyDescriptor(d)
	var changes []*raftpb.ConfChangeSingle
	for i := range next.Replicas {
		m := &next.Replicas[i]
		switch {
		case slices.ContainsFunc(c.add, func(t kvpb.ReplicaTarget) bool { return t.Store == m.Store }):
			m.Type = kvpb.Incoming
			changes = append(changes, vote(*m)...)
		case m.Type == kvpb.Voter &&
			slices.ContainsFunc(c.remove, func(o kvpb.ReplicaDescriptor) bool { return o.Replica == m.Replica }):
			m.Type = kvpb.Outgoing
			changes = append(changes, learn(*m)...)
		}
	}
	switch {
	case !r.store.Version.Active(version.JointConfigurations):
		return r.switchOneByOne(ctx, c)
	case len(changes) == 1 && !c.self:
		settleTypes(next)
		if err := r.changeTo(ctx, next, changes); err != nil {
			return err
		}
	case len(changes) > 0:
		if err := r.changeJointly(ctx, next, changes); err != nil {
			return err
		}
		if c.self {
			return r.handOver(ctx)
		}
	}
	return r.settle(ctx, nil)
}

// switchOneByOne does what switchVoters does while the cluster has nodes that
// know no joint configurations.
func (r *Replica) switchOneByOne(ctx context.Context, c replicaChange) error {
	if c.self {
		return errors.New("the leaseholder can't remove itself: transfer the lease first")
	}
	one := func(
		store kvpb.StoreID, as kvpb.ReplicaType, change func(kvpb.ReplicaDescriptor) []*raftpb.ConfChangeSingle,
	) error {
		next := copyDescriptor(r.Descriptor())
		for i := range next.Replicas {
			if m := &next.Replicas[i]; m.Store == store && m.Type != as {
				m.Type = as
				return r.changeTo(ctx, next, change(*m))
			}
		}
		return nil
	}
	for _, t := range c.add {
		if err := one(t.Store, kvpb.Voter, vote); err != nil {
			return err
		}
	}
	for _, m := range c.remove {
		if err := one(m.Store, kvpb.Learner, learn); err != nil {
			return err
		}
	}
	return r.settle(ctx, nil)
}

// handOver gives the lease of a joint configuration to a replica that comes or
// stays, since this one goes. The new holder settles the change.
func (r *Replica) handOver(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, handOverTimeout)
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
		return r.removed || !r.Descriptor().IsJoint()
	})
	if err != nil {
		return fmt.Errorf("range %d: the new leaseholder did not end the change of replicas: %w", r.id, err)
	}
	return nil
}

// successor returns the store of the replica that is next to hold the lease:
// one that comes before one that stays, and the one with most of the log.
func (r *Replica) successor() (kvpb.StoreID, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	support := r.store.support.view.Load()
	var best kvpb.ReplicaDescriptor
	var bestMatch uint64
	for _, m := range r.Descriptor().Replicas {
		p, ok := r.progressLocked(m.Replica)
		// Raft forgets who was active at each election timeout; whoever asks then, turn
		// after turn, must not find nobody.
		heard := p.RecentActive || support.Given(m.Store) != 0
		if !ok || !m.Type.VotesNew() || m.Replica == r.replicaID || !heard || r.store.Silent(m.Store) {
			continue
		}
		if best.Store == 0 || m.Type == kvpb.Incoming && best.Type != kvpb.Incoming ||
			m.Type == best.Type && p.Match > bestMatch {
			best, bestMatch = m, p.Match
		}
	}
	if best.Store == 0 {
		return 0, fmt.Errorf("range %d has no replica that could take the lease over", r.id)
	}
	return best.Store, nil
}

// settle ends what is left of a change: it leaves a joint configuration and
// removes learners, but those on the stores of keep. changing is held.
func (r *Replica) settle(ctx context.Context, keep []kvpb.ReplicaTarget) error {
	if d := r.Descriptor(); d.IsJoint() {
		if self, _ := replicaByID(d, r.replicaID); !self.Type.VotesNew() {
			return r.handOver(ctx)
		}
		next := copyDescriptor(d)
		settleTypes(next)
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

// isSettled reports whether no change of the replicas is under way.
func isSettled(d *kvpb.RangeDescriptor) bool {
	for _, m := range d.Replicas {
		if m.Type != kvpb.Voter {
			return false
		}
	}
	return true
}

// settleTicks is how long a leader leaves an unfinished change alone, in ticks,
// before it settles it.
const settleTicks = 10

// settleUnfinished is called for each tick at the leader: it settles, in the background,
// a change that nobody carries out any more.
func (r *Replica) settleUnfinished() {
	if isSettled(r.Descriptor()) {
		r.unsettled.Store(0)
		return
	}
	if r.unsettled.Add(1)%settleTicks != 0 || !r.changing.TryLock() {
		return
	}
	started := r.store.spawn(func() {
		defer r.changing.Unlock()
		ctx, cancel := context.WithTimeout(r.store.ctx, settleTimeout)
		defer cancel()
		err := r.AcquireLease(ctx)
		if err == nil {
			err = r.settle(ctx, nil)
		}
		if err != nil {
			r.store.Logger.Debug("an unfinished change of replicas is not settled yet", "range", r.id, "error", err)
		} else {
			r.store.Logger.Info("settled an unfinished change of replicas", "range", r.id)
		}
	})
	if !started {
		r.changing.Unlock()
	}
}

func copyDescriptor(d *kvpb.RangeDescriptor) *kvpb.RangeDescriptor {
	next := *d
	next.Replicas = slices.Clone(d.Replicas)
	return &next
}

// settleTypes makes the replicas what they are after a joint configuration.
func settleTypes(d *kvpb.RangeDescriptor) {
	for i := range d.Replicas {
		switch m := &d.Replicas[i]; m.Type {
		case kvpb.Incoming:
			m.Type = kvpb.Voter
		case kvpb.Outgoing:
			m.Type = kvpb.Learner
		}
	}
}

func learn(m kvpb.ReplicaDescriptor) []*raftpb.ConfChangeSingle {
	return []*raftpb.ConfChangeSingle{
		{Type: raftpb.ConfChangeAddLearnerNode.Enum(), NodeId: proto.Uint64(uint64(m.Replica))},
	}
}

func vote(m kvpb.ReplicaDescriptor) []*raftpb.ConfChangeSingle {
	return []*raftpb.ConfChangeSingle{{Type: raftpb.ConfChangeAddNode.Enum(), NodeId: proto.Uint64(uint64(m.Replica))}}
}

// changeTo proposes the change to next by one replica, or, without changes,
// the leaving of a joint configuration.
func (r *Replica) changeTo(ctx context.Context, next *kvpb.RangeDescriptor, changes []*raftpb.ConfChangeSingle) error {
	return r.proposeChange(ctx, next, &raftpb.ConfChangeV2{Changes: changes})
}

// changeJointly proposes to enter a joint configuration, which lasts until it
// is left by an entry of its own.
func (r *Replica) changeJointly(
	ctx context.Context, next *kvpb.RangeDescriptor, changes []*raftpb.ConfChangeSingle,
) error {
	return r.proposeChange(ctx, next, &raftpb.ConfChangeV2{
		Transition: raftpb.ConfChangeTransitionJointExplicit.Enum(), Changes: changes})
}

func (r *Replica) proposeChange(ctx context.Context, next *kvpb.RangeDescriptor, change *raftpb.ConfChangeV2) error {
	next.Generation++
	release, err := r.wantNode(ctx)
	defer release()
	if err != nil {
		return err
	}
	if err := r.awaitChangeable(ctx); err != nil {
		return err
	}
	c := &Command{LeaseSequence: r.view.Load().lease.Sequence, change: next}
	p, err := r.propose(c, change)
	if err != nil {
		return err
	}
	return p.Wait(ctx)
}

// isCaughtUp reports whether a replica is known to have the log up to index, and
// more than nothing.
func (r *Replica) isCaughtUp(id kvpb.ReplicaID, index uint64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	progress, ok := r.progressLocked(id)
	return ok && progress.Match > 0 && progress.Match >= index
}

// waitCaughtUp waits until a replica has all that was committed when it asks.
func (r *Replica) waitCaughtUp(ctx context.Context, id kvpb.ReplicaID) error {
	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	target := r.AppliedIndex()
	if _, err := poll(ctx, TickInterval/4, 0, func() bool { return r.isCaughtUp(id, target) }); err != nil {
		return fmt.Errorf("replica %d of range %d did not catch up: %w", id, r.id, err)
	}
	return nil
}

// raftLogger keeps raft's chatter at the debug level; what it calls fatal is a
// broken invariant.
type raftLogger struct{ logger *slog.Logger }

func (l raftLogger) Debug(v ...any)                   { l.debug(v) }
func (l raftLogger) Debugf(format string, v ...any)   { l.debugf(format, v) }
func (l raftLogger) Info(v ...any)                    { l.debug(v) }
func (l raftLogger) Infof(format string, v ...any)    { l.debugf(format, v) }
func (l raftLogger) Warning(v ...any)                 { l.debug(v) }
func (l raftLogger) Warningf(format string, v ...any) { l.debugf(format, v) }
func (l raftLogger) Error(v ...any)                   { l.logger.Error(fmt.Sprint(v...)) }
func (l raftLogger) Errorf(format string, v ...any)   { l.logger.Error(fmt.Sprintf(format, v...)) }
func (l raftLogger) Fatal(v ...any)                   { panic(fmt.Sprint(v...)) }
func (l raftLogger) Fatalf(format string, v ...any)   { panic(fmt.Sprintf(format, v...)) }
func (l raftLogger) Panic(v ...any)                   { panic(fmt.Sprint(v...)) }
func (l raftLogger) Panicf(format string, v ...any)   { panic(fmt.Sprintf(format, v...)) }

// Most of it nobody reads, and there are very many replicas: it is not formatted then.
func (l raftLogger) debug(v []any) {
	if l.logger.Enabled(context.Background(), slog.LevelDebug) {
		l.logger.Debug(fmt.Sprint(v...))
	}
}

func (l raftLogger) debugf(format string, v []any) {
	if l.logger.Enabled(context.Background(), slog.LevelDebug) {
		l.logger.Debug(fmt.Sprintf(format, v...))
	}
}
