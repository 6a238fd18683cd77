package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/version"
)

// nodes returns the statuses of a cluster's nodes. A negative ID stands for a node that is not live.
func nodes(ids ...int) (all []Status) {
	for _, id := range ids {
		all = append(all, Status{Node: Node{ID: kvpb.NodeID(max(id, -id))}, Live: id > 0})
	}
	return all
}

func TestPlanDecommission(t *testing.T) {
	exists := func(id kvpb.NodeID) bool { return id > 0 && id <= 6 }
	for _, c := range []struct {
		name     string
		leaving  []kvpb.NodeID // already decommissioning
		gone     []kvpb.NodeID
		known    []Status
		ids      []kvpb.NodeID
		refusal  string // substring of the expected error, or ""
		noChange bool
	}{
		{"one of four", nil, nil, nodes(1, 2, 3, 4), []kvpb.NodeID{4}, "", false},
		{"one of three", nil, nil, nodes(1, 2, 3), []kvpb.NodeID{3}, "only 2 of 3 live nodes would remain", false},
		{"the only one", nil, nil, nodes(1), []kvpb.NodeID{1}, "only 0 of 1 live nodes would remain", false},
		{"nobody", nil, nil, nodes(1, 2, 3, 4), nil, "no node is named", false},
		{"one that never was", nil, nil, nodes(1, 2, 3, 4), []kvpb.NodeID{7}, "there is no node 7", false},
		{"zero", nil, nil, nodes(1, 2, 3, 4), []kvpb.NodeID{0}, "there is no node 0", false},
		{"twice", []kvpb.NodeID{4}, nil, nodes(1, 2, 3, 4), []kvpb.NodeID{4}, "", true},
		{"one that is gone", nil, []kvpb.NodeID{4}, nodes(1, 2, 3), []kvpb.NodeID{4}, "", true},
		{
			"another while one leaves", []kvpb.NodeID{4}, nil, nodes(1, 2, 3, 4), []kvpb.NodeID{3},
			"only 2 of 3 live nodes would remain", false,
		},
		{"a dead one", nil, nil, nodes(1, 2, 3, -4), []kvpb.NodeID{4}, "", false},
		{"a dead one of three", nil, nil, nodes(1, 2, -3), []kvpb.NodeID{3}, "", false},
		{
			"a live one of three beside a dead one", nil, nil, nodes(1, 2, 3, -4), []kvpb.NodeID{3, 4},
			"only 2 of 3 live nodes would remain", false,
		},
		{"one that was never heard of", nil, nil, nodes(1, 2, 3), []kvpb.NodeID{6}, "", false},
	} {
		s := (&State{Version: version.First}).Next()
		for _, id := range c.leaving {
			s.Members[id] = Member{Membership: Decommissioning}
		}
		for _, id := range c.gone {
			s.Members[id] = Member{Membership: Decommissioned}
		}
		next, err := s.PlanDecommission(c.ids, c.known, exists, 3, nil)
		switch {
		case c.refusal != "":
			if err == nil || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%s: %v", c.name, err)
			}
			continue
		case err != nil:
			t.Errorf("%s: %v", c.name, err)
			continue
		case (next == s) != c.noChange:
			t.Errorf("%s: changed: %v", c.name, next != s)
		}
		if next == s {
			continue
		}
		if next.Generation != s.Generation+1 {
			t.Errorf("%s: generation %d after %d", c.name, next.Generation, s.Generation)
		}
		for _, id := range c.ids {
			if next.Membership(id) != Decommissioning || s.Membership(id) != Active {
				t.Errorf("%s: node %d is %q, was %q", c.name, id, next.Membership(id), s.Membership(id))
			}
		}
	}
}

func TestMembershipsEndOnce(t *testing.T) {
	exists := func(id kvpb.NodeID) bool { return id <= 4 }
	s, err := (&State{}).PlanDecommission([]kvpb.NodeID{3, 4}, nodes(1, 2, 3, 4, 5), exists, 3, nil)
	if err != nil {
		t.Fatal(err)
	}
	back, err := s.PlanRecommission([]kvpb.NodeID{3}, exists)
	if err != nil || back.Membership(3) != Active || back.Membership(4) != Decommissioning {
		t.Errorf("%+v, %v", back, err)
	}
	if again, err := back.PlanRecommission([]kvpb.NodeID{3}, exists); err != nil || again != back {
		t.Errorf("a node that stays is recommissioned: %+v, %v", again, err)
	}
	gone := back.PlanDecommissioned([]kvpb.NodeID{3, 4})
	if gone.Membership(3) != Active || gone.Membership(4) != Decommissioned {
		t.Errorf("%+v", gone)
	}
	if gone.PlanDecommissioned([]kvpb.NodeID{4}) != gone {
		t.Error("a node is decommissioned twice")
	}
	if _, err := gone.PlanRecommission([]kvpb.NodeID{4}, exists); err == nil ||
		!strings.Contains(err.Error(), "was decommissioned") {
		t.Errorf("a node comes back: %v", err)
	}
}

func TestLaggards(t *testing.T) {
	s := (&State{}).Next()
	s.Members[1] = Member{Binary: version.Binary{Own: 2, Oldest: 1}}
	s.Members[2] = Member{Binary: version.Binary{Own: 1, Oldest: 1}}
	s.Members[3] = Member{Membership: Decommissioned}
	s.Members[5] = Member{Binary: version.Binary{Own: 3, Oldest: 2}}
	if got := s.Laggards(5, 2); !slices.Equal(got, []kvpb.NodeID{2, 4}) {
		t.Errorf("laggards %v", got)
	}
}

func TestStatesAreReadBack(t *testing.T) {
	s := (&State{Version: 2, Target: 3,
		Settings: Settings{ReplicationFactor: 5, TimeUntilDead: time.Minute, HoldVersion: true}}).Next()
	s.Members[7] = Member{Membership: Decommissioning, Binary: version.This, RPCAddress: "a:1"}
	encoded, err := s.Encode()
	if err != nil {
		t.Fatal(err)
	}
	read, err := decodeState(encoded)
	if err != nil || read.Generation != 1 || read.Version != 2 || read.Target != 3 || read.Settings != s.Settings ||
		read.Members[7] != s.Members[7] {
		t.Errorf("%+v, %v", read, err)
	}
	if none, err := decodeState(nil); err != nil || none.Version != version.First || none.Generation != 0 {
		t.Errorf("%+v, %v", none, err)
	}
	if _, err := decodeState([]byte("{")); err == nil {
		t.Error("a damaged state is read")
	}
}

func TestSettings(t *testing.T) {
	var s Settings
	for _, bad := range [][2]string{
		{"replication_factor", "4"}, {"replication_factor", "0"}, {"replication_factor", "9"},
		{"replication_factor", "3x"}, {"replication_factor", ""}, {"time_until_dead", "1s"}, {"time_until_dead", "5"},
		{"time_until_dead", "-5m"}, {"hold_version", "maybe"}, {"follower_read_lag", "0s"}, {"follower_read_lag", "2h"},
		{"follower_read_lag", "3"}, {"snapshot_rate", "0MiB/s"}, {"snapshot_rate", "100"}, {"factor", "3"}, {"", ""},
	} {
		if err := s.Set(bad[0], bad[1]); err == nil {
			t.Errorf("%s = %q is taken", bad[0], bad[1])
		}
	}
	if s != (Settings{}) {
		t.Errorf("refused settings are kept: %+v", s)
	}
	for _, c := range [][2]string{
		{"replication_factor", "5"}, {"time_until_dead", "1m30s"}, {"hold_version", "on"},
		{"follower_read_lag", "500ms"}, {"snapshot_rate", "100MiB/s"},
		{"scrub_interval", "30s"}, {"scrub_rate", "3MiB/s"},
	} {
		if err := s.Set(c[0], c[1]); err != nil || s.Get(c[0], &Settings{}) != c[1] {
			t.Errorf("%s = %s: %v, %s", c[0], c[1], err, s.Get(c[0], &Settings{}))
		}
	}
	for i, want := range []string{"3s", "off", "3", "1h0m0s", "2MiB/s", "8MiB/s", "5m0s"} {
		if got := (&Settings{}).Get(SettingNames[i], &Settings{
			ReplicationFactor: 3, SnapshotRate: 8 << 20, TimeUntilDead: 5 * time.Minute,
			FollowerReadLag: 3 * time.Second, ScrubInterval: time.Hour, ScrubRate: 2 << 20,
		}); got != want {
			t.Errorf("%s is %s by default", SettingNames[i], got)
		}
	}
}

// TestTheStateSpreads checks that gossip spreads newer cluster states but not older ones, and that a node is unsteady
// after an outage.
func TestTheStateSpreads(t *testing.T) {
	now := time.Unix(1000, 0)
	clock := func() time.Time { return now }
	a := NewDirectory("c", Node{ID: 1, Incarnation: 1}, clock)
	b := NewDirectory("c", Node{ID: 2, Incarnation: 1}, clock)
	s := (&State{}).Next()
	s.Members[2] = Member{Membership: Decommissioning}
	if !a.LearnState(s) || a.LearnState(s) || a.LearnState(nil) {
		t.Error("a state is taken in when it is not newer")
	}
	exchange := func() {
		b.Beat(nil)
		r := a.Answer(b.Request())
		b.Learn(r.Nodes, r.FirstRange)
		b.LearnState(r.State)
	}
	exchange()
	if got, _ := b.Status(2); b.State().Generation != 1 || got.Membership != Decommissioning {
		t.Errorf("not heard: %+v", got)
	}
	if r := a.Answer(b.Request()); r.State != nil || r.StateGeneration != 1 {
		t.Error("the state is sent to who has it")
	}
	if got, _ := a.Status(2); got.Unsteady || got.Membership != Decommissioning {
		t.Errorf("%+v", got)
	}
	now = now.Add(DeadAfter)
	if got, _ := a.Status(2); got.Live {
		t.Error("a silent node lives")
	}
	exchange()
	if got, _ := a.Status(2); !got.Live || !got.Unsteady {
		t.Errorf("back: %+v", got)
	}
	for range int(UnsteadyFor / time.Second) {
		now = now.Add(time.Second)
		exchange()
	}
	if got, _ := a.Status(2); !got.Live || got.Unsteady {
		t.Errorf("steady again: %+v", got)
	}
}

func TestDecommissionObeysPlacementPolicies(t *testing.T) {
	exists := func(kvpb.NodeID) bool { return true }
	for factor, isRefused := range map[int]bool{3: false, 5: true, 7: false} {
		_, err := (&State{}).PlanDecommission([]kvpb.NodeID{5}, nodes(1, 2, 3, 4, 5), exists, 3, []int{factor})
		if (err != nil) != isRefused {
			t.Errorf("one of five nodes, with a policy of %d replicas: got %v", factor, err)
		}
	}
}
