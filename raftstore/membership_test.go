package raftstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

func target(m *machine) kvpb.ReplicaTarget {
	return kvpb.ReplicaTarget{Node: kvpb.NodeID(m.id), Store: m.id}
}

// membersOf returns the stores of a range's replicas, in order.
func membersOf(d *kvpb.RangeDescriptor) (stores []kvpb.StoreID) {
	for _, m := range d.Replicas {
		stores = append(stores, m.Store)
	}
	slices.Sort(stores)
	return stores
}

// awaitMembers waits until the range has only voters, on one of the allowed sets of stores, and no other store has a
// replica.
func awaitMembers(t *testing.T, machines []*machine, id kvpb.RangeID, allowed ...[]kvpb.StoreID) []kvpb.StoreID {
	t.Helper()
	deadline := time.Now().Add(2 * time.Minute)
	for {
		d := holder(t, machines, id).Descriptor()
		members := membersOf(d)
		ok := hasOnlyVoters(d) &&
			slices.ContainsFunc(allowed, func(a []kvpb.StoreID) bool { return slices.Equal(a, members) })
		for _, m := range machines {
			r, here := m.store.Replica(id)
			if here != slices.Contains(members, m.id) || (here && r.Descriptor().Generation != d.Generation) {
				ok = false
			}
		}
		if ok {
			return members
		}
		if time.Now().After(deadline) {
			for _, m := range machines {
				if r, here := m.store.Replica(id); here {
					t.Logf("store %d: %+v", m.id, r.Descriptor())
				}
			}
			t.Fatalf("the range's replicas are %+v, allowed are %v", d.Replicas, allowed)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

func stopMachines(machines []*machine, net *network) {
	for _, m := range machines {
		m.stop()
	}
	net.wait.Wait()
}

func TestChangeReplicasSwapsInOneStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(1)
		machines := newMachines(t, net, 5)
		replicate(t, machines[:3], 1)
		r := holder(t, machines, 1)
		if err := put(r, "a", "1"); err != nil {
			t.Fatal(err)
		}
		var others []kvpb.StoreID
		for _, m := range machines[:3] {
			if m.id != r.store.Config.Store {
				others = append(others, m.id)
			}
		}
		before := r.Descriptor()
		if err := r.ChangeReplicas(
			context.Background(), []kvpb.ReplicaTarget{target(machines[3]), target(machines[4])}, others,
		); err != nil {
			t.Fatal(err)
		}
		// The steps add two learners, enter and leave the joint configuration, and remove two learners.
		if steps := r.Descriptor().Generation - before.Generation; steps != 6 {
			t.Errorf("%d steps", steps)
		}
		awaitMembersOrOutdated(t, machines, 1, []kvpb.StoreID{r.store.Config.Store, 4, 5})
		if err := put(holder(t, machines, 1), "b", "2"); err != nil {
			t.Fatal(err)
		}
		waitEqual(t, machines[3:], "a", "1")
		waitEqual(t, machines[3:], "b", "2")
		stopMachines(machines, net)
	})
}

func TestChangeReplicasRefusals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(2)
		machines := newMachines(t, net, 3)
		ctx := context.Background()
		r := holder(t, machines, 1)
		before := r.Descriptor().Generation
		for name, err := range map[string]error{
			"nothing left":   r.ChangeReplicas(ctx, nil, []kvpb.StoreID{1}),
			"both ways":      r.ChangeReplicas(ctx, []kvpb.ReplicaTarget{target(machines[1])}, []kvpb.StoreID{2}),
			"unknown store":  r.ChangeReplicas(ctx, []kvpb.ReplicaTarget{{Node: 9, Store: 9}}, nil),
			"both ways self": r.ChangeReplicas(ctx, []kvpb.ReplicaTarget{target(machines[0])}, []kvpb.StoreID{1}),
		} {
			if err == nil {
				t.Errorf("%s: no error", name)
			}
		}
		for name, err := range map[string]error{
			"there already": r.ChangeReplicas(ctx, []kvpb.ReplicaTarget{target(machines[0])}, nil),
			"gone already":  r.ChangeReplicas(ctx, nil, []kvpb.StoreID{3}),
			"nothing":       r.ChangeReplicas(ctx, nil, nil),
		} {
			if err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		if d := r.Descriptor(); !hasOnlyVoters(d) || len(d.Replicas) != 1 {
			t.Errorf("the replicas are %+v after %d steps", d.Replicas, d.Generation-before)
		}
		stopMachines(machines, net)
	})
}

// TestLeaseholderReplacesItself checks that the lease moves during the joint configuration and that the new leaseholder
// finishes the change.
func TestLeaseholderReplacesItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(3)
		machines := newMachines(t, net, 4)
		replicate(t, machines[:3], 1)
		r := holder(t, machines, 1)
		if err := put(r, "a", "1"); err != nil {
			t.Fatal(err)
		}
		old := r.store.Config.Store
		if err := r.ChangeReplicas(context.Background(), []kvpb.ReplicaTarget{target(machines[3])}, []kvpb.StoreID{
			old,
		}); err != nil {
			t.Fatal(err)
		}
		members := []kvpb.StoreID{1, 2, 3, 4}
		members = slices.DeleteFunc(members, func(s kvpb.StoreID) bool { return s == old })
		// The old leaseholder may not learn that it was removed.
		awaitMembersOrOutdated(t, machines, 1, members)
		if now := holder(t, machines, 1).store.Config.Store; now != 4 {
			t.Errorf("store %d holds the lease", now)
		}
		if err := put(holder(t, machines, 1), "b", "2"); err != nil {
			t.Fatal(err)
		}
		waitEqual(t, machines[3:], "a", "1")
		waitEqual(t, machines[3:], "b", "2")
		stopMachines(machines, net)
	})
}

// TestReplicaComesBackToAStore adds a replica to a store that was offline when its previous replica was removed.
func TestReplicaComesBackToAStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(4)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		r := holder(t, machines, 1)
		away := machines[2]
		if r.store == away.store {
			away = machines[1]
		}
		setCut(net, away.id, true)
		if err := r.ChangeReplicas(context.Background(), nil, []kvpb.StoreID{away.id}); err != nil {
			t.Fatal(err)
		}
		setCut(net, away.id, false)
		if _, here := away.store.Replica(1); !here {
			t.Fatal("the store heard of the removal")
		}
		if err := holder(t, machines, 1).ChangeReplicas(
			context.Background(), []kvpb.ReplicaTarget{target(away)}, nil,
		); err != nil {
			t.Fatal(err)
		}
		awaitMembers(t, machines, 1, []kvpb.StoreID{1, 2, 3})
		stopMachines(machines, net)
	})
}

func setCut(net *network, id kvpb.StoreID, cut bool) {
	net.mu.Lock()
	defer net.mu.Unlock()
	net.cut[id] = cut
}

// TestInterruptedChange crashes the leaseholder, or all stores, at each step of a membership change. The next
// leaseholder must finish or roll back the change without losing an acknowledged write.
func TestInterruptedChange(t *testing.T) {
	tier.Integration(t)
	const steps = 4 // learner, joint, leave, removal
	for step := int64(1); step <= steps; step++ {
		for _, kind := range []string{"back", "gone", "all"} {
			for _, self := range []bool{false, true} {
				t.Run(fmt.Sprintf("step %d %s self %t", step, kind, self), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) { interruptChange(t, step, kind, self) })
				})
			}
		}
	}
}

func interruptChange(t *testing.T, step int64, kind string, self bool) {
	net := newNetwork(uint64(step))
	machines := newMachines(t, net, 4)
	replicate(t, machines[:3], 1)
	r := holder(t, machines, 1)
	if err := put(r, "a", "1"); err != nil {
		t.Fatal(err)
	}
	leaving := r.store.Config.Store
	for _, m := range machines[:3] {
		if !self && m.store != r.store {
			leaving = m.id
		}
	}
	begin := r.Descriptor().Generation
	done := make(chan error, 1)
	go func() {
		done <- r.ChangeReplicas(context.Background(), []kvpb.ReplicaTarget{target(machines[3])},
			[]kvpb.StoreID{leaving})
	}()
	for r.Descriptor().Generation < begin+step {
		select {
		case err := <-done:
			if err == nil {
				done <- nil // The change is complete, or the new leaseholder finishes it.
				goto reached
			}
			t.Fatalf("ended at step %d: %v", r.Descriptor().Generation-begin, err)
		case <-time.After(time.Millisecond / 2):
		}
	}
reached:
	holding := machines[slices.IndexFunc(machines, func(m *machine) bool { return m.store == r.store })]
	var down []*machine
	switch kind {
	case "all":
		for _, m := range machines {
			m.crash()
			m.start()
		}
	default:
		holding.crash()
		down = append(down, holding)
	}
	<-done
	up := slices.DeleteFunc(slices.Clone(machines), func(m *machine) bool { return slices.Contains(down, m) })
	if kind == "gone" {
		// The surviving replicas finish the change by themselves.
		deadline := time.Now().Add(time.Minute)
		for !hasOnlyVoters(holder(t, up, 1).Descriptor()) {
			if time.Now().After(deadline) {
				t.Fatalf("not settled: %+v", holder(t, up, 1).Descriptor().Replicas)
			}
			time.Sleep(50 * time.Millisecond)
		}
		if err := put(holder(t, up, 1), "b", "1"); err != nil {
			t.Fatal(err)
		}
	}
	for _, m := range down {
		m.start()
	}
	after := []kvpb.StoreID{1, 2, 3, 4}
	after = slices.DeleteFunc(after, func(s kvpb.StoreID) bool { return s == leaving })
	members := awaitMembersOrOutdated(t, machines, 1, []kvpb.StoreID{1, 2, 3}, after)
	if err := put(holder(t, machines, 1), "b", "2"); err != nil {
		t.Fatal(err)
	}
	for _, m := range machines {
		if slices.Contains(members, m.id) {
			waitEqual(t, []*machine{m}, "a", "1")
			waitEqual(t, []*machine{m}, "b", "2")
		}
	}
	stopMachines(machines, net)
}

// awaitMembersOrOutdated is like awaitMembers, but also tells leaderless replicas the leaseholder's descriptor, as
// kv/server does.
func awaitMembersOrOutdated(
	t *testing.T, machines []*machine, id kvpb.RangeID, allowed ...[]kvpb.StoreID,
) []kvpb.StoreID {
	t.Helper()
	deadline := time.Now().Add(time.Minute)
	for {
		d := holder(t, machines, id).Descriptor()
		if hasOnlyVoters(d) {
			for _, m := range machines {
				if r, here := m.store.Replica(id); here && !slices.Contains(membersOf(d), m.id) {
					if err := r.Outdated(d); err != nil {
						t.Fatal(err)
					}
				}
			}
			return awaitMembers(t, machines, id, allowed...)
		}
		if time.Now().After(deadline) {
			t.Fatalf("not settled: %+v", d.Replicas)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// TestChangeRightAfterLeadershipChanged guards against Raft replacing a membership change with an empty entry because
// the new leader has not applied its log yet.
func TestChangeRightAfterLeadershipChanged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(5)
		machines := newMachines(t, net, 4)
		replicate(t, machines[:3], 1)
		for i := range 6 {
			r := holder(t, machines, 1)
			to := machines[i%3]
			if r.store == to.store {
				continue
			}
			if err := r.TransferLease(context.Background(), to.id); err != nil {
				t.Fatal(err)
			}
			var err error
			begin := time.Now()
			for {
				next, _ := to.store.Replica(1)
				ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
				if i%2 == 0 {
					err = next.ChangeReplicas(ctx, []kvpb.ReplicaTarget{target(machines[3])}, nil)
				} else {
					err = next.ChangeReplicas(ctx, nil, []kvpb.StoreID{4})
				}
				cancel()
				if _, rejected := errors.AsType[*RejectedError](err); !rejected {
					break
				}
				time.Sleep(time.Millisecond)
			}
			if err != nil {
				t.Fatal(err)
			}
			if took := time.Since(begin); took > 5*time.Second {
				t.Errorf("the change took %s", took)
			}
		}
		stopMachines(machines, net)
	})
}

// In this test the last log entry leaves a joint configuration that has no quorum without the first replica. The other
// replicas must remember across a crash that the entry was committed.
func TestNewReplicasDoWithoutTheFirstAfterACrashOfAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(1)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		awaitMembers(t, machines, 1, []kvpb.StoreID{1, 2, 3})
		synctest.Wait()
		for _, m := range machines {
			m.crash()
		}
		for _, m := range machines[1:] {
			m.start()
		}
		defer stopMachines(machines[1:], net)
		if err := put(holder(t, machines[1:], 1), "key", "value"); err != nil {
			t.Fatal(err)
		}
	})
}

// In this test a replica is offline while all the other members are replaced. It knows none of the new ones, but must
// follow their leader, or vote for one of them if the leader has died.
func TestLaggingReplicaRespondsToUnknownMembers(t *testing.T) {
	for _, leaderDies := range []bool{false, true} {
		t.Run(fmt.Sprint("leader dies=", leaderDies), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				net := newNetwork(1)
				machines := newMachines(t, net, 5)
				replicate(t, machines[:3], 1)
				awaitMembers(t, machines, 1, []kvpb.StoreID{1, 2, 3})
				r := holder(t, machines, 1)
				followers := others(machines[:3], r)
				lagging, old := followers[0], []*machine{followers[1], machineOf(machines, r)}
				lagging.stop()
				err := r.ChangeReplicas(t.Context(), []kvpb.ReplicaTarget{target(machines[3]), target(machines[4])},
					[]kvpb.StoreID{old[0].id, old[1].id})
				if err != nil {
					t.Fatal(err)
				}
				running := machines[3:]
				awaitMembers(t, running, 1, []kvpb.StoreID{lagging.id, 4, 5})
				for _, m := range old {
					m.stop()
				}
				if leader := holder(t, running, 1); leaderDies {
					machineOf(running, leader).stop()
					running = others(running, leader)
				}
				lagging.start()
				running = append(slices.Clone(running), lagging)
				defer stopMachines(running, net)
				if err := put(holder(t, running, 1), "key", "value"); err != nil {
					t.Fatal(err)
				}
				waitEqual(t, running, "key", "value")
			})
		})
	}
}

// withLeaseholder runs a test in virtual time on the leaseholder of a range with three replicas.
func withLeaseholder(t *testing.T, test func(*testing.T, []*machine, *Replica)) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(3)
		machines := newMachines(t, net, 3)
		defer stopMachines(machines, net)
		replicate(t, machines, 1)
		test(t, machines, holder(t, machines, 1))
	})
}

// A request that has waited checks only the lease before it trusts what it reads. If a removed replica kept its lease,
// a commit would find no intents in the deleted data, have nothing to replicate, and report success.
func TestRemovedReplicaHoldsNoLease(t *testing.T) {
	withLeaseholder(t, func(t *testing.T, _ []*machine, r *Replica) {
		if err := r.discard(); err != nil {
			t.Fatal(err)
		}
		if l := r.Lease(r.store.Clock.Now()); l.Mine {
			t.Errorf("the removed replica still has the lease %+v", l)
		}
	})
}

// The leadership follows the lease with a delay, during which the former leaseholder can continue a membership change.
func TestFormerLeaseholderKeepsItsSuccessor(t *testing.T) {
	withLeaseholder(t, func(t *testing.T, machines []*machine, r *Replica) {
		successor, _ := r.Descriptor().ReplicaOn(r.store.Config.Store%3 + 1)
		current := r.view.Load().lease
		next := transferLease(current, successor, r.store.Clock.Now())
		p, err := r.propose(&Command{LeaseSequence: current.Sequence, lease: &next}, nil)
		if err == nil {
			err = p.Wait(t.Context())
		}
		if err != nil {
			t.Fatal(err)
		}
		err = r.ChangeReplicas(t.Context(), nil, []kvpb.StoreID{successor.Store})
		if !errors.Is(err, errRemovesLeaseholder) {
			t.Errorf("removing the new leaseholder returned %v", err)
		}
		awaitMembers(t, machines, 1, []kvpb.StoreID{1, 2, 3})
	})
}

// A replica can learn at once that its removal and some later writes have been committed.
func TestRemovedReplicaAppliesNothingMore(t *testing.T) {
	withLeaseholder(t, func(t *testing.T, machines []*machine, r *Replica) {
		leaving := others(machines, r)[0]
		follower, _ := leaving.store.Replica(1)
		setCut(leaving.net, leaving.id, true)
		time.Sleep(10 * time.Millisecond) // In virtual time, the messages in flight arrive.
		last, term := lastOf(t, leaving, 1)
		next := *follower.Descriptor()
		from, _ := next.ReplicaOn(r.store.Config.Store)
		to, _ := next.ReplicaOn(leaving.id)
		next.Generation++
		next.Replicas = slices.DeleteFunc(slices.Clone(next.Replicas),
			func(m kvpb.ReplicaDescriptor) bool { return m.Store == leaving.id })
		removal, err := proto.Marshal(&raftpb.ConfChangeV2{
			Changes: []*raftpb.ConfChangeSingle{
				{Type: raftpb.ConfChangeRemoveNode.Enum(), NodeId: new(uint64(follower.replicaID))},
			},
			Context: (&Command{LeaseSequence: r.view.Load().lease.Sequence, change: &next}).Append(nil),
		})
		if err != nil {
			t.Fatal(err)
		}
		leaving.store.HandleMessages([]Message{{Range: 1, From: from, To: to, Raft: &raftpb.Message{
			Type: raftpb.MsgApp.Enum(), From: new(uint64(from.Replica)), To: new(uint64(to.Replica)), Term: &term,
			Index: &last, LogTerm: &term, Commit: new(last + 2),
			Entries: []*raftpb.Entry{
				{Index: new(last + 1), Term: &term, Type: raftpb.EntryConfChangeV2.Enum(), Data: removal},
				{Index: new(last + 2), Term: &term},
			},
		}}})
		time.Sleep(time.Second)
		if _, remains := leaving.store.Replica(1); remains {
			t.Fatal("the replica has not been removed")
		}
		if applied := follower.view.Load().index; applied != last+1 {
			t.Errorf("the removal is entry %d, but the replica has applied %d", last+1, applied)
		}
	})
}
