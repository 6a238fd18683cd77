//go:build integration

package cluster

import (
	"errors"
	"testing"

	"github.com/cairndb/cairn/test/harness/wait"
)

// TestIdleClusterIsQuiet checks that nodes without clients come to rest: for many heartbeats they log and write
// nothing, and send few requests. The benchmarks measure the processor time that they use.
func TestIdleClusterIsQuiet(t *testing.T) {
	t.Parallel()
	c := startNumbered(t)
	count := func(events string) (total float64) {
		for _, n := range c.Nodes {
			value, ok := n.Metric("cairn_" + events + "_duration_seconds_count")
			if !ok {
				t.Fatalf("the node at %s does not count %s", n.SQL, events)
			}
			total += value
		}
		return total
	}
	logs := func() string { return c.Nodes[0].Log() + c.Nodes[1].Log() + c.Nodes[2].Log() }
	const heartbeats = 36
	wait.For(t, func() error {
		end, logged := count("rpc_heartbeat")+heartbeats, logs()
		proposals, batches := count("raft_proposal"), count("rpc_batch")
		wait.Until(t, "more heartbeats", func() bool { return count("rpc_heartbeat") >= end })
		proposals, batches = count("raft_proposal")-proposals, count("rpc_batch")-batches
		t.Logf("%v proposals and %v batches during %d heartbeats", proposals, batches, heartbeats)
		if logs() != logged || proposals > 0 || batches > heartbeats {
			return errors.New("the nodes keep logging, writing or sending requests")
		}
		return nil
	})
}
