package raftstore

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

// countAll computes the store's totals from all replicas.
func countAll(s *Store) (t Totals) {
	for _, r := range s.Replicas() {
		t.Replicas++
		stats := r.Statistics()
		t.LiveBytes += stats.LiveBytes
		t.TotalBytes += stats.KeyBytes + stats.ValueBytes
		if _, leads := r.Leader(); !leads {
			continue
		}
		t.Leaders++
		if r.Lease(s.Clock.Now()).Mine {
			t.Leases++
		}
	}
	return t
}

// checkGroups compares the store's replica groups with a count of all replicas.
func checkGroups(t *testing.T, s *Store) {
	t.Helper()
	got, want := map[groupKey]int{}, map[groupKey]int{}
	for _, g := range s.ReplicaGroups() {
		got[groupOf(g.Example, g.Progress)] = g.Ranges
	}
	for _, r := range s.Replicas() {
		want[groupOf(r.Descriptor(), r.Progress())]++
	}
	if !maps.Equal(got, want) {
		t.Fatalf("store %d has the groups %v, want %v", s.Config.Store, got, want)
	}
}

// TestTotalsAreThoseOfAFullCount checks the incremental totals during writes, splits, merges, rebalancing, lease
// transfers and crashes.
func TestTotalsAreThoseOfAFullCount(t *testing.T) {
	tier.Integration(t)
	for _, seed := range tier.Seeds(t, 3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { runTotals(t, seed) })
		})
	}
}

func runTotals(t *testing.T, seed uint64) {
	net := newNetwork(seed)
	machines := newMachines(t, net, 4)
	replicate(t, machines[:3], 1)
	random := rand.New(rand.NewPCG(seed, 2))
	var most Totals
	next := kvpb.RangeID(2)
	for round := range 60 {
		r := holderAt(t, machines, fmt.Sprintf("k%02d", random.IntN(100)))
		d := r.Descriptor()
		var err error
		switch random.IntN(6) {
		case 0:
			splitAt(t, machines, d.Range, next, fmt.Sprintf("k%02d", random.IntN(100)))
			next++
		case 1:
			right, ok := r.store.ReplicaFor(d.End)
			if ok && Aligned(d, right.Descriptor()) {
				mergeInto(t, machines, d.Range, right.Range())
			}
		case 2:
			err = r.TransferLease(t.Context(), d.Replicas[random.IntN(len(d.Replicas))].Store)
		case 3:
			err = moveReplica(t.Context(), machines, r)
		case 4:
			m := machines[random.IntN(len(machines))]
			m.crash()
			m.start()
		default:
			err = propose(r, &Command{Stats: kvpb.RangeStatistics{LiveBytes: 3, KeyBytes: 5, ValueBytes: 7}})
		}
		if err != nil {
			t.Logf("round %d: %v", round, err)
		}
		time.Sleep(time.Duration(random.Int64N(int64(2 * time.Second))))
		synctest.Wait() // Nothing changes until the clock advances.
		for _, m := range machines {
			got, want := m.store.Totals(), countAll(m.store)
			if got != want {
				t.Fatalf("round %d, store %d: %+v, not %+v", round, m.id, got, want)
			}
			checkGroups(t, m.store)
			most.Replicas, most.Leases, most.TotalBytes = max(most.Replicas,
				got.Replicas), max(most.Leases, got.Leases), max(most.TotalBytes, got.TotalBytes)
		}
	}
	if most.Replicas < 3 || most.Leases < 2 || most.TotalBytes == 0 {
		t.Errorf("there was little to count: %+v", most)
	}
	stopMachines(machines, net)
}

// moveReplica moves a replica other than the leaseholder to the store that has none.
func moveReplica(ctx context.Context, machines []*machine, r *Replica) error {
	d := r.Descriptor()
	to := slices.IndexFunc(machines, func(m *machine) bool { _, here := d.ReplicaOn(m.id); return !here })
	from := slices.IndexFunc(d.Replicas, func(m kvpb.ReplicaDescriptor) bool { return m.Store != r.store.Config.Store })
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	return r.ChangeReplicas(ctx, []kvpb.ReplicaTarget{target(machines[to])}, []kvpb.StoreID{d.Replicas[from].Store})
}
