package node

import (
	"testing"

	"go.uber.org/goleak"

	"github.com/cairndb/cairn/test/harness/wait"
)

func TestDemoStopsAndRestartsItsFirstNode(t *testing.T) {
	others := goleak.IgnoreCurrent()
	t.Cleanup(func() { goleak.VerifyNone(t, others) })
	d := startDemo(t, 1)
	execute(t, d.Nodes[0], "CREATE TABLE kept AS SELECT 7")
	if d.SetNodeRunning(1, true) == nil || d.SetNodeRunning(2, false) == nil {
		t.Error("an impossible change was accepted")
	}
	for _, want := range []string{demoStopped, demoRunning} {
		if err := d.SetNodeRunning(1, want == demoRunning); err != nil {
			t.Fatal(err)
		}
		wait.Until(t, "the node is "+want, func() bool { return d.Status().Nodes[1] == want })
	}
	if got := query(t, d.Nodes[0], "TABLE kept"); got != 7 {
		t.Errorf("read %d after the restart", got)
	}
}
