package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/cairndb/cairn/test/harness/usage"
)

// cpuTime returns the processor time that the process has used.
func (n *Node) cpuTime(t Owner) time.Duration {
	t.Helper()
	used, err := usage.OwnCPU(n.PID())
	if err != nil {
		t.Fatal(err)
	}
	return used
}

// TestIdleClusterIsQuiet checks that nodes without clients use almost no processor time and log nothing.
func TestIdleClusterIsQuiet(t *testing.T) {
	t.Parallel()
	c := startNumbered(t)
	const settled, watched, bound = 4 * time.Second, 6 * time.Second, 0.05
	time.Sleep(settled) // Let the ranges quiesce.
	var before []time.Duration
	var logs []string
	for _, n := range c.Nodes {
		before, logs = append(before, n.cpuTime(t)), append(logs, n.Log())
	}
	time.Sleep(watched)
	for i, n := range c.Nodes {
		if share := (n.cpuTime(t) - before[i]).Seconds() / watched.Seconds(); share > bound {
			t.Errorf("node %d uses %.1f%% of a core", i+1, 100*share)
		}
		if said := strings.TrimPrefix(n.Log(), logs[i]); said != "" {
			t.Errorf("node %d says at rest:\n%s", i+1, said)
		}
	}
}
