package allocator

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/tier"
)

// TestPoliciesConverge starts ranges on random stores in four regions of three zones. Each must come to rest, without a
// violation if its policy can be met, and must never get a replica that the policy excludes.
func TestPoliciesConverge(t *testing.T) {
	for _, c := range []struct {
		factor                   int
		constraints, preferences string
		impossible               bool
	}{
		{3, "region=0", "", false},
		{3, "", "region=3, region=1", false},
		{5, "region=0, region=1", "region=1", false},
		{5, "region!=2, zone!=0", "zone=1", false},
		{7, "", "region!=0", false},
		{5, "region=0", "", true},
		{3, "region=9", "", true},
		{3, "region=0", "region=1", true},
	} {
		policy := Policy{ReplicationFactor: c.factor}
		policy.Constraints, _ = ParseConditions(c.constraints)
		policy.LeasePreferences, _ = ParseConditions(c.preferences)
		for _, seed := range tier.Seeds(t, 200) {
			random := rand.New(rand.NewPCG(seed, 1))
			var stores []Store
			for _, i := range random.Perm(12) {
				stores = append(stores, Store{
					ID: kvpb.StoreID(i + 1), Node: kvpb.NodeID(i + 1), Live: true,
					Ranges: 10 + random.IntN(20), Leases: 1 + random.IntN(10),
					Locality: Locality{{"region", fmt.Sprint(i / 3)}, {"zone", fmt.Sprint(i % 3)}},
				})
			}
			r := &Range{ID: 1, Leaseholder: stores[0].ID, Policy: policy}
			for _, s := range stores[:1+2*random.IntN(4)] {
				r.Replicas = append(r.Replicas, kvpb.ReplicaDescriptor{Node: s.Node, Store: s.ID, Type: kvpb.Voter})
			}
			view := NewClusterView(stores, Options{})
			if err := settleRange(view, r); err != nil || (view.Violation(r) != "") != c.impossible {
				t.Fatalf("%+v, seed %d: error %v, violation %q", c, seed, err, view.Violation(r))
			}
		}
	}
}

func settleRange(view *ClusterView, r *Range) error {
	for range 50 {
		a := view.Plan(r)
		if a.None() {
			a = view.PlanLease(r)
		}
		if a.None() {
			return nil
		}
		if view.Applied(r, a); a.Kind == TransferLease {
			r.Leaseholder = a.Lease
		}
		for _, to := range a.Add {
			if !r.Policy.allows(&view.stores[view.byID[to.Store]]) {
				return fmt.Errorf("store %d is excluded", to.Store)
			}
			r.Replicas = append(r.Replicas, kvpb.ReplicaDescriptor{Node: to.Node, Store: to.Store, Type: kvpb.Voter})
		}
		r.Replicas = slices.DeleteFunc(r.Replicas, func(m kvpb.ReplicaDescriptor) bool {
			return slices.Contains(a.Remove, m.Store)
		})
	}
	return fmt.Errorf("the range keeps moving: %+v", view.Plan(r))
}

func TestBlockedDecommissioningIsReported(t *testing.T) {
	for constraint, blocked := range map[string]bool{"region=0": true, "region!=9": false} {
		r := &Range{ID: 1, Leaseholder: 1}
		r.Policy.Constraints, _ = ParseConditions(constraint)
		var stores []Store
		for i := range 4 {
			s := Store{
				ID: kvpb.StoreID(i + 1), Node: kvpb.NodeID(i + 1), Live: true, Decommissioning: i == 1,
				Locality: Locality{{"region", fmt.Sprint(i / 3)}},
			}
			stores = append(stores, s)
			if i < 3 {
				r.Replicas = append(r.Replicas, kvpb.ReplicaDescriptor{Node: s.Node, Store: s.ID, Type: kvpb.Voter})
			}
		}
		got := NewClusterView(stores, Options{}).Violation(r)
		if strings.HasPrefix(got, "node 2 is being decommissioned") != blocked {
			t.Errorf("%s: got %q", constraint, got)
		}
	}
}

func TestMalformedConditionsAreRefused(t *testing.T) {
	for _, text := range []string{"eu", "region=", "+region=eu", "-region=eu", "region=eu,region!=eu"} {
		if _, err := ParseConditions(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}
