package node

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/kv/eventlog"
	"github.com/cairndb/cairn/kv/kvpb"
)

func TestEventsOfLiveness(t *testing.T) {
	s := &cluster.State{Members: map[kvpb.NodeID]cluster.Member{1: {}, 2: {}, 3: {}}}
	s.Settings.TimeUntilDead = 10 * time.Second
	// Each word lists the nodes that node 2 sees as live during one second.
	for seconds, want := range map[string]string{
		"13 3 13 3 13":         "",
		"1 1 1 1 13":           "",
		"3 3 3 3 3 3 3 3 13":   "1 unreachable, 1 dead, 1 reachable",
		"1 1 1 1 - - - 13":     "3 unreachable, 1 unreachable, 3 dead, 1 reachable, 3 reachable",
		"- - - 1 1 13 13 13 1": "1 unreachable, 3 unreachable, 1 reachable, 3 reachable",
	} {
		var got []string
		w := livenessWatch{self: 2, peers: map[kvpb.NodeID]*watchedPeer{}}
		for i, live := range strings.Fields(seconds) {
			w.observe(time.Unix(int64(i), 0), s,
				func(id kvpb.NodeID) bool { return strings.Contains(live, fmt.Sprint(int(id))) },
				func(e eventlog.Event) { got = append(got, fmt.Sprint(int(e.Node), " ", e.Kind)) })
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s: got %q, want %s", seconds, got, want)
		}
	}
}

func TestEventsOfTheClusterState(t *testing.T) {
	leaving, gone := cluster.Member{Membership: cluster.Decommissioning}, cluster.Member{Membership: "decommissioned"}
	before := &cluster.State{Members: map[kvpb.NodeID]cluster.Member{1: {}, 2: {}, 3: leaving, 4: leaving}}
	after := &cluster.State{
		Members:  map[kvpb.NodeID]cluster.Member{1: {RPCAddress: "new"}, 2: leaving, 3: gone, 4: {}, 5: {}},
		Settings: cluster.Settings{ReplicationFactor: 5}, Target: 1, Version: 1, Recovery: "plan",
	}
	var got []string
	stateEvents(before, after, func(e eventlog.Event) { got = append(got, e.Kind) })
	if !slices.Equal(got, []string{"decommissioning", "decommissioned", "recommissioned", "joined", "setting changed",
		"upgrading", "upgraded", "quorum recovered"}) {
		t.Errorf("got %q", got)
	}
}
