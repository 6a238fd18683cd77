package raftstore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

// propose proposes a command under the range's current lease and waits for it.
func propose(r *Replica, c *Command) error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	c.LeaseSequence = r.Lease(r.store.Clock.Now()).Sequence
	p, err := r.Propose(ctx, c)
	if err != nil {
		return err
	}
	return p.Wait(ctx)
}

// splitRange splits range 1 at m into itself and range 2.
func splitRange(t *testing.T, machines []*machine) {
	t.Helper()
	r := holder(t, machines, 1)
	s, err := r.NewSplit([]byte("\x04m"), 2, kvpb.RangeStatistics{LiveCount: 1}, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := propose(r, &Command{Split: s}); err != nil {
		t.Fatal(err)
	}
}

// together moves the leases of both ranges to one store and returns the leaseholders.
func together(t *testing.T, machines []*machine) (left, right *Replica) {
	t.Helper()
	for range 50 {
		left, right = holder(t, machines, 1), holder(t, machines, 2)
		if left.store == right.store {
			return left, right
		}
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		_ = right.TransferLease(ctx, left.store.Config.Store)
		cancel()
	}
	t.Fatal("the leases do not come together")
	return nil, nil
}

// freezeRange freezes a range for a merge into its left neighbor.
func freezeRange(t *testing.T, left, right *Replica) *Freeze {
	t.Helper()
	d := left.Descriptor()
	err := propose(right, &Command{
		Freeze: &Freeze{Left: d.Range, LeftGeneration: d.Generation, LeftStart: d.Start, At: left.store.Clock.Now()},
	})
	if err != nil {
		t.Fatal(err)
	}
	return right.Frozen()
}

// awaitAll waits until all replicas of a range have the log up to index.
func awaitAll(t *testing.T, r *Replica, index uint64) {
	t.Helper()
	for deadline := time.Now().Add(10 * time.Second); !r.ReplicatedToAll(index); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("not all replicas have the freeze")
		}
	}
}

func isRejected(err error) bool {
	_, ok := errors.AsType[*RejectedError](err)
	return ok
}

// awaitMerged waits until range 1 has subsumed range 2 on all stores.
func awaitMerged(t *testing.T, machines []*machine) {
	t.Helper()
	deadline := time.Now().Add(time.Minute)
	for _, m := range machines {
		for {
			left, ok := m.store.Replica(1)
			_, right := m.store.Replica(2)
			if ok && !right && string(left.Descriptor().End) > "\x04z" {
				break
			}
			if time.Now().After(deadline) {
				t.Fatalf("store %d: %+v, range 2 here: %t", m.id, left.Descriptor(), right)
			}
			time.Sleep(20 * time.Millisecond)
		}
		if found, ok := m.store.ReplicaFor([]byte("\x04z")); !ok || found.Range() != 1 {
			t.Errorf("store %d finds another range for z", m.id)
		}
	}
}

func TestMergeOnAllStores(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(1)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		splitRange(t, machines)
		left, right := together(t, machines)
		for key, r := range map[string]*Replica{"a": left, "z": right} {
			if err := put(r, key, "before"); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := left.NewMerge(right, hlc.Timestamp{}); err == nil {
			t.Error("a range that is not frozen can be merged")
		}
		f := freezeRange(t, left, right)
		if err := put(right, "z", "frozen"); !isRejected(err) {
			t.Errorf("a write to the frozen range: %v", err)
		}
		s, err := right.NewSplit([]byte("\x04q"), 3, kvpb.RangeStatistics{}, 0)
		if err != nil {
			t.Fatal(err)
		}
		if err := propose(right, &Command{Split: s}); !isRejected(err) {
			t.Errorf("a split of the frozen range: %v", err)
		}
		awaitAll(t, right, f.Index)
		merge, err := left.NewMerge(right, hlc.Timestamp{})
		if err != nil {
			t.Fatal(err)
		}
		before := left.Statistics().LiveCount
		if err := propose(left, &Command{Merge: merge}); err != nil {
			t.Fatal(err)
		}
		if after := left.Statistics().LiveCount; after != before+1 {
			t.Errorf("%d live keys after %d", after, before)
		}
		awaitMerged(t, machines)
		if err := propose(left, &Command{Merge: merge}); !isRejected(err) {
			t.Errorf("the merge again: %v", err)
		}
		if err := put(left, "z", "after"); err != nil {
			t.Fatal(err)
		}
		waitEqual(t, machines, "z", "after")
		waitEqual(t, machines, "a", "before")
		// The right range's logs must be deleted.
		time.Sleep(5 * time.Second)
		for _, m := range machines {
			iter, err := m.store.Engines.Log.NewIter(&pebble.IterOptions{
				LowerBound: logKey(2, 0), UpperBound: logKey(2, 0xff),
			})
			if err != nil {
				t.Fatal(err)
			}
			if iter.First() {
				t.Errorf("store %d keeps the log of range 2", m.id)
			}
			iter.Close()
		}
		stopMachines(machines, net)
	})
}

func TestThawedRangeGoesOnAndTheMergeIsVoid(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(2)
		machines := newMachines(t, net, 3)
		replicate(t, machines, 1)
		splitRange(t, machines)
		left, right := together(t, machines)
		f := freezeRange(t, left, right)
		awaitAll(t, right, f.Index)
		merge, err := left.NewMerge(right, hlc.Timestamp{})
		if err != nil {
			t.Fatal(err)
		}
		next := *left.Descriptor()
		next.Generation++
		if err := propose(left, &Command{Amend: &next}); err != nil {
			t.Fatal(err)
		}
		if err := propose(left, &Command{Merge: merge}); !isRejected(err) {
			t.Errorf("a merge of an earlier generation: %v", err)
		}
		if err := propose(right, &Command{Thaw: f.Index + 1}); !isRejected(err) {
			t.Errorf("a thaw that names another freeze: %v", err)
		}
		if err := propose(right, &Command{Thaw: f.Index}); err != nil {
			t.Fatal(err)
		}
		if err := propose(right, &Command{Thaw: f.Index}); !isRejected(err) {
			t.Errorf("a second thaw: %v", err)
		}
		if err := put(right, "z", "thawed"); err != nil {
			t.Fatal(err)
		}
		waitEqual(t, machines, "z", "thawed")
		stopMachines(machines, net)
	})
}

// TestMergeSurvivesCrashes crashes stores at random points of a merge, with or without a flush, and then completes the
// merge.
func TestMergeSurvivesCrashes(t *testing.T) {
	for _, seed := range tier.Seeds(t, tier.Pick[uint64](8, 8, 24)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { crashMerge(t, seed) })
		})
	}
}

func crashMerge(t *testing.T, seed uint64) {
	random := rand.New(rand.NewPCG(seed, 7))
	net := newNetwork(seed)
	machines := newMachines(t, net, 3)
	replicate(t, machines, 1)
	splitRange(t, machines)
	left, right := together(t, machines)
	for i := range 20 {
		if err := put(right, fmt.Sprintf("z%02d", i), "before"); err != nil {
			t.Fatal(err)
		}
	}
	if err := put(left, "a", "before"); err != nil {
		t.Fatal(err)
	}
	disturb := func() {
		for _, m := range machines {
			switch random.IntN(4) {
			case 0:
				m.crash()
				m.start()
			case 1:
				if err := m.store.Engines.State.Flush(); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	disturb()
	left, right = together(t, machines)
	f := freezeRange(t, left, right)
	if random.IntN(2) == 0 {
		disturb()
	}
	left, right = together(t, machines)
	awaitAll(t, right, f.Index)
	merge, err := left.NewMerge(right, hlc.Timestamp{})
	if err != nil {
		t.Fatal(err)
	}
	merge.Left.Sticky = random.IntN(2) == 0
	c := &Command{Merge: merge, LeaseSequence: left.Lease(left.store.Clock.Now()).Sequence}
	p, err := left.Propose(context.Background(), c)
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Duration(random.Int64N(int64(8 * time.Millisecond))))
	disturb()
	disturb()
	if p.Decided() && p.Wait(context.Background()) == nil {
		awaitMerged(t, machines)
	}
	// If the crash lost the merge, propose the same merge again.
	for range 20 {
		left = holder(t, machines, 1)
		if left.Descriptor().Generation > merge.Generation {
			break
		}
		_ = propose(left, &Command{Merge: merge})
	}
	awaitMerged(t, machines)
	if err := put(holder(t, machines, 1), "z99", "after"); err != nil {
		t.Fatal(err)
	}
	for _, m := range machines {
		m.crash()
		m.start()
	}
	awaitMerged(t, machines)
	waitEqual(t, machines, "a", "before")
	waitEqual(t, machines, "z99", "after")
	for i := range 20 {
		waitEqual(t, machines, fmt.Sprintf("z%02d", i), "before")
	}
	stopMachines(machines, net)
}

// TestMergeOfAnAbsentStore checks that a store that is offline during a merge catches up through the log, or through a
// snapshot that covers the subsumed range.
func TestMergeOfAnAbsentStore(t *testing.T) {
	tier.Integration(t)
	for _, bySnapshot := range []bool{false, true} {
		t.Run(fmt.Sprint("by snapshot ", bySnapshot), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				net := newNetwork(5)
				machines := newMachines(t, net, 3)
				replicate(t, machines, 1)
				splitRange(t, machines)
				left, right := together(t, machines)
				if err := put(right, "z", "before"); err != nil {
					t.Fatal(err)
				}
				f := freezeRange(t, left, right)
				awaitAll(t, right, f.Index)
				var away *machine
				for _, m := range machines {
					if m.store != left.store {
						away = m
					}
				}
				net.mu.Lock()
				net.cut[away.id] = true
				net.mu.Unlock()
				merge, err := left.NewMerge(right, hlc.Timestamp{})
				if err != nil {
					t.Fatal(err)
				}
				if err := propose(left, &Command{Merge: merge}); err != nil {
					t.Fatal(err)
				}
				if err := put(left, "y", "after"); err != nil {
					t.Fatal(err)
				}
				if bySnapshot {
					time.Sleep(3 * time.Second) // Wait until the leader considers the store inactive.
					for range 24 {
						if err := put(holder(t, machines, 1), "a", strings.Repeat("x", 1<<20)); err != nil {
							t.Fatal(err)
						}
					}
					for _, m := range machines {
						if err := m.store.Engines.State.Flush(); err != nil {
							t.Fatal(err)
						}
					}
					time.Sleep(2 * time.Minute)
				}
				net.mu.Lock()
				net.cut[away.id] = false
				net.mu.Unlock()
				awaitMerged(t, machines)
				waitEqual(t, machines, "z", "before")
				waitEqual(t, machines, "y", "after")
				if err := put(holder(t, machines, 1), "z", "again"); err != nil {
					t.Fatal(err)
				}
				away.crash()
				away.start()
				waitEqual(t, machines, "z", "again")
				awaitMerged(t, machines)
				stopMachines(machines, net)
			})
		})
	}
}

// TestStartDropsASubsumedReplica simulates a crash between installing a snapshot and removing the replica that it
// subsumes.
func TestStartDropsASubsumedReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(9)
		machines := newMachines(t, net, 1)
		m := machines[0]
		splitRange(t, machines)
		for _, key := range []string{"a", "n"} {
			if err := put(holder(t, machines, map[string]kvpb.RangeID{"a": 1, "n": 2}[key]), key, "v"); err != nil {
				t.Fatal(err)
			}
		}
		left, _ := m.store.Replica(1)
		wide := *left.Descriptor()
		wide.End, wide.Generation = []byte("\x04z"), wide.Generation+5
		if err := setOne(m, &wide); err != nil {
			t.Fatal(err)
		}
		if err := put(holder(t, machines, 2), "zz", "beyond"); err != nil {
			t.Fatal(err)
		}
		m.stop()
		m.start()
		if _, still := m.store.Replica(2); still {
			t.Error("the subsumed replica is there")
		}
		if read(m, "n") != "v" || read(m, "zz") != "" {
			t.Errorf("n is %q, what no range holds is %q", read(m, "n"), read(m, "zz"))
		}
		m.crash()
		m.start()
		if _, still := m.store.Replica(2); still || read(m, "n") != "v" {
			t.Error("it came back")
		}
		stopMachines(machines, net)
	})
}

// setOne writes a descriptor directly to the state engine.
func setOne(m *machine, d *kvpb.RangeDescriptor) error {
	batch := m.store.Engines.State.NewBatch()
	defer batch.Close()
	if err := setReplica(batch, d.Range, kindDescriptor, d.Append(nil)); err != nil {
		return err
	}
	if err := m.store.Engines.State.Commit(batch); err != nil {
		return err
	}
	return m.store.Engines.State.Flush()
}
