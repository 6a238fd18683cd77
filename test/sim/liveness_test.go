package sim

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/nemesis"
	"github.com/cairndb/cairn/cmd/sim/network"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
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
	tier.Integration(t)
	for _, fault := range sicknesses {
		t.Run(string(fault), func(t *testing.T) {
			Seeds(t, 1, func(t *testing.T, seed uint64) { Run(t, once(fault, seed), seed) })
		})
	}
}

// TestStalledNodeDoesNotHoldUpSchemaChanges leaves a transaction open on a node, as if it were writing to its disk.
func TestStalledNodeDoesNotHoldUpSchemaChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := cluster.Start(t, cluster.Options{Nodes: 3, Seed: 1})
		var sessions []*pgx.Conn
		for _, m := range c.Machines()[:2] {
			conn, err := workload.Connect(t.Context(), m)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close(t.Context())
			sessions = append(sessions, conn)
		}
		stalled, healthy := sessions[0], sessions[1]
		sqltest.Rows(t, healthy, "CREATE TABLE t (k int PRIMARY KEY)")
		sqltest.Rows(t, stalled, "BEGIN; INSERT INTO t VALUES (1)")
		c.Machines()[0].Disk().Stall()
		defer c.Heal()
		time.Sleep(check.AnswerBound)
		began := time.Now()
		sqltest.Rows(t, healthy, "ALTER TABLE t ADD CHECK (k > 1)")
		if time.Since(began) > check.AnswerBound {
			t.Errorf("the schema change took %s", time.Since(began))
		}
		c.Heal()
		c.Await("the stall has ended", func(context.Context) bool { return c.Machines()[0].Node().Health().Ready })
		expect(t, "the stalled node's commit", sqltest.Run(t, stalled, "COMMIT"), "40001")
	})
}

// TestFullNodeCompletesTheQuorumOfANewRange splits a range while replication to a full node is paused.
func TestFullNodeCompletesTheQuorumOfANewRange(t *testing.T) {
	simulateDamage(t, 3, func(t *testing.T, r *damageRun) {
		r.awaitReplicated(r.Machines()...)
		full := r.Machines()[2]
		full.Disk().Fill()
		r.Await("the node is full", func(context.Context) bool { return !full.Node().Health().Ready })
		r.write(4, 100)
		r.Await("the range is split", func(ctx context.Context) bool { return r.Split(ctx, damageRowKey(2)) == nil })
		r.write(4, 100)
		r.Await("the full node has applied the split", func(context.Context) bool {
			return full.Node().Server().Statistics().Ranges == r.Machines()[0].Node().Server().Statistics().Ranges
		})
		r.Machines()[1].Kill()
		r.checkComplete()
	})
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
