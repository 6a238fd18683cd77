//go:build integration

package cluster

import (
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/wait"
)

// TestANodeIgnoresItsWrongClock checks that a node whose clock exceeds --max-offset serves and reports that.
func TestANodeIgnoresItsWrongClock(t *testing.T) {
	t.Parallel()
	for name, offset := range map[string]string{"ahead": "24h", "behind": "-2s"} {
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
			wrong.WaitReady(t)
			wait.Until(t, "the node warns", func() bool { return strings.Contains(wrong.Log(), "--max-offset") })
			w.waitFor(t, 50)
			wrong.Kill(t)
			wrong.arguments = arguments
			wrong.Start(t)
			wrong.WaitReady(t)
			w.waitFor(t, 50)
			w.verify(t, wrong)
		})
	}
}
