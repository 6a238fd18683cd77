//go:build integration

package cluster

import (
	"cmp"
	"strings"
	"testing"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
)

// TestRollingUpgrade upgrades three nodes under load, takes one back and forth, and finalizes the upgrade. No
// acknowledged write may be lost, and the old binary must then be refused. The old binary is -rolling-from or this
// build, and the new one is this build, which poses as the next version if it has assertions.
func TestRollingUpgrade(t *testing.T) {
	t.Parallel()
	old := func(n *Node) []string {
		n.binary, n.within = cmp.Or(*rollingFrom, Binary(t)), nil
		return nil
	}
	c := StartClusterWith(t, 3, old)
	first, second := c.Nodes[0], c.Nodes[1]
	c.createNumbered(t)
	first.expect(t, true, nil, "setting", "set", "hold_version", "on")
	w := startWriters(t, c.Nodes...)
	defer w.verify(t, first)
	restart := func(n *Node, upgraded bool) {
		n.stop(t)
		old(n)
		if upgraded {
			n.binary, n.within = Binary(t), []string{"env", "CAIRN_POSE_AS_NEXT_VERSION=1"}
		}
		n.Start(t)
		n.WaitReady(t)
		w.waitFor(t, 30)
	}
	says := func(n *Node, words string) func() bool {
		return func() bool {
			out, _ := n.cairn(t, "upgrade", "status")
			return strings.Contains(out, words)
		}
	}
	restart(second, true)
	if !invariants.Enabled && says(second, "no upgrade to finalize")() {
		t.Skip("both binaries have the same cluster version")
	}
	second.waitFor(t, "a report of the old nodes", says(second, "runs an older binary"))
	restart(first, true)
	restart(c.Nodes[2], true)
	first.waitFor(t, "a report that the upgrade is held", says(first, "held by hold_version"))
	if tier.IsLong() {
		restart(second, false)
		restart(second, true)
	}
	first.expect(t, true, nil, "upgrade", "finalize")
	for _, n := range c.Nodes {
		n.waitFor(t, "the end of the upgrade", func() bool { return strings.Contains(n.Log(), "cluster is upgraded") })
	}

	second.stop(t)
	old(second)
	second.Start(t)
	wait.Receive(t, "the node's exit", second.Exited())
	if second.ExitCode() == 0 || !strings.Contains(second.Log(), "this binary is too old") {
		t.Errorf("the old binary exited with code %d and without the reason", second.ExitCode())
	}
	w.waitFor(t, 30)
}
