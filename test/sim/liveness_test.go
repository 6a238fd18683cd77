package sim

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/nemesis"
	"github.com/cairndb/cairn/cmd/sim/network"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/test/sim/workload"
	"github.com/cairndb/cairn/txn"
)

// sicknesses are the faults that leave most nodes healthy.
var sicknesses = []nemesis.Fault{
	nemesis.Kill, nemesis.Stop, nemesis.Partition, nemesis.OneWay, nemesis.Bridge, nemesis.StalledDisk,
	nemesis.NearlyFullDisk, nemesis.FullDisk, nemesis.SlowDisk, nemesis.SlowProcessor,
}

// sickNodes returns a scenario for the liveness checker. Its faults strike requests in flight, outlast
// check.AnswerBound, and mostly leave time for the previous victim to recover.
func sickNodes(name string, nodes int, faults ...nemesis.Fault) Scenario {
	s := light(name, nodes, func() []workload.Workload { return []workload.Workload{&workload.Liveness{}} }, faults)
	s.Clients, s.Think = 3*nodes, 1500*time.Millisecond
	s.Plan.Pause, s.Plan.Least = 4*check.Convalescence, check.AnswerBound+time.Second
	return s
}

// once returns a scenario in which one fault strikes a calm cluster.
func once(fault nemesis.Fault, seed uint64) Scenario {
	const calm = 3 * time.Second
	s := sickNodes("once: "+string(fault), 3)
	if fault == nemesis.SlowDisk || fault == nemesis.SlowProcessor {
		s.Plan.Least += check.AvoidanceBound
	}
	s.For = calm + s.Plan.Least + s.Plan.Last
	s.Plan.Replay = []nemesis.Event{{At: calm, Fault: fault, Seed: seed}}
	return s
}

// TestHealthyMajorityServes applies the liveness checker to each fault by itself.
func TestHealthyMajorityServes(t *testing.T) {
	for _, fault := range sicknesses {
		t.Run(string(fault), func(t *testing.T) {
			Seeds(t, 1, func(t *testing.T, seed uint64) { Run(t, once(fault, seed), seed) })
		})
	}
}

// TestDistantNodesHoldNoElections checks that the timeouts follow the round trips, which here are longer than the
// support that suffices on a local network.
func TestDistantNodesHoldNoElections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster.Start(t, cluster.Options{Nodes: 3, Seed: 1, Skewed: true})
		for _, from := range c.Machines() {
			for _, to := range c.Machines() {
				c.Network.SetQuality(from.Name, to.Name,
					network.Quality{Latency: 300 * time.Millisecond, Jitter: 150 * time.Millisecond})
			}
		}
		campaigned := c.NextCampaign()
		for i := range 30 {
			err := c.Machines()[i%3].Do(false, func(db *txn.DB) error {
				put := kvpb.Request{Kind: kvpb.Put, Key: keys.Table(4_000_000), Value: []byte("x")}
				_, err := db.Begin(txn.Options{}).Send(t.Context(),
					&txn.Batch{Commit: true, Requests: []kvpb.Request{put}})
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		select {
		case <-campaigned:
			t.Error("a replica has asked for votes")
		default:
		}
	})
}
