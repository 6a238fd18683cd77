//go:build integration

package cluster

import (
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/wait"
)

// TestANodeWhoseClockIsWrongStops checks that a node whose clock exceeds --max-offset stops with an explanation, does
// not affect the others, and can rejoin with a correct clock.
func TestANodeWhoseClockIsWrongStops(t *testing.T) {
	t.Parallel()
	for name, offset := range map[string]string{"ahead": "2s", "behind": "-2s"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startNumbered(t)
			w := startWriters(t, c.Nodes[0], c.Nodes[1])
			w.waitFor(t, 50)
			wrong := c.Nodes[2]
			wrong.Kill(t)
			arguments := wrong.arguments
			wrong.arguments = append(arguments[:len(arguments):len(arguments)], "--clock-offset="+offset)
			wrong.Start(t)
			wait.Receive(t, "the exit of the node whose clock is wrong", wrong.Exited())
			if !strings.Contains(wrong.Log(), "--max-offset") || wrong.ExitCode() == 0 {
				t.Errorf("exit code %d, and it says %s", wrong.ExitCode(), tail(wrong.Log(), 1000))
			}
			w.waitFor(t, 50)
			wrong.arguments = arguments
			wrong.Start(t)
			wrong.WaitReady(t)
			w.waitFor(t, 50)
			w.verify(t, wrong)
		})
	}
}
