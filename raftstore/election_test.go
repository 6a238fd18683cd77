package raftstore

import (
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
	"github.com/cairndb/cairn/raftstore/liveness"
)

// TestCampaignRanks checks that each live voter has a distinct rank, that the leaseholder comes first, and that the
// first ranks are spread evenly over the stores.
func TestCampaignRanks(t *testing.T) {
	const ranges = 3000
	all := func(kvpb.StoreID) bool { return true }
	turn := func(id kvpb.RangeID, self, holder kvpb.StoreID, alive func(kvpb.StoreID) bool) int {
		r := &Replica{id: id, replicaID: kvpb.ReplicaID(self), store: &Store{Config: Config{Store: self}}}
		d := &kvpb.RangeDescriptor{Range: id}
		for s := kvpb.StoreID(1); s <= 4; s++ {
			m := kvpb.ReplicaDescriptor{Node: kvpb.NodeID(s), Store: s, Replica: kvpb.ReplicaID(s)}
			if s == 4 {
				m.Type = kvpb.Learner
			}
			d.Replicas = append(d.Replicas, m)
		}
		r.store.Engines, r.store.support = new(engine.Engines), new(supporter)
		r.store.support.view.Store(new(liveness.View))
		r.storeDescriptor(d)
		r.view.Store(&view{
			appliedState: appliedState{
				lease: Lease{Holder: kvpb.ReplicaDescriptor{Store: holder, Replica: kvpb.ReplicaID(holder)}},
			},
		})
		return r.campaignRankLocked(alive)
	}
	first := map[kvpb.StoreID]int{}
	for id := kvpb.RangeID(1); id <= ranges; id++ {
		var turns [3]int
		for s := kvpb.StoreID(1); s <= 3; s++ {
			at := turn(id, s, 0, all)
			turns[at]++
			if at == 0 {
				first[s]++
			}
		}
		if turns != [3]int{1, 1, 1} {
			t.Fatalf("range %d: so many have each turn: %v", id, turns)
		}
		if at := turn(id, 2, 2, all); at != 0 {
			t.Fatalf("range %d: the leaseholder's turn is %d", id, at)
		}
		without3 := func(s kvpb.StoreID) bool { return s != 3 }
		if a, b := turn(id, 1, 3, without3), turn(id, 2, 3, without3); a+b != 1 {
			t.Fatalf("range %d: without store 3 the turns are %d and %d", id, a, b)
		}
	}
	for s := kvpb.StoreID(1); s <= 3; s++ {
		if n := first[s]; n < ranges/4 || n > ranges/2 {
			t.Errorf("store %d is first for %d of %d ranges", s, n, ranges)
		}
	}
}
