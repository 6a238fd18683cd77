package node

import (
	"testing"
	"time"

	"go.uber.org/goleak"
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
		for deadline := time.Now().Add(time.Minute); d.Status().Nodes[1] != want; time.Sleep(10 * time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatalf("the node is not %s: %+v", want, d.Status())
			}
		}
	}
	if got := query(t, d.Nodes[0], "TABLE kept"); got != 7 {
		t.Errorf("read %d after the restart", got)
	}
}
