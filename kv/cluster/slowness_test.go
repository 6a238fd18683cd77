package cluster

import (
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

func TestSlownessIsRelativeAndLasting(t *testing.T) {
	const ms = time.Millisecond
	fast, slowDisk, starved := Delays{ms / 2, ms}, Delays{5 * ms, ms}, Delays{50 * ms, 80 * ms}
	var d SlownessDetector
	now := time.Now()
	for _, step := range []struct {
		what    string
		seconds int
		own     Delays
		peers   []Delays
		want    kvpb.Condition
	}{
		{"without peers", 20, slowDisk, nil, kvpb.Healthy},
		{"with peers that have just started", 20, slowDisk, []Delays{{}, {}}, kvpb.Healthy},
		{"like most nodes", 20, slowDisk, []Delays{fast, slowDisk}, kvpb.Healthy},
		{"too fast to notice", 20, Delays{ms, ms}, []Delays{slowDisk, slowDisk}, kvpb.Healthy},
		{"still too fast to notice", 20, Delays{ms, ms}, []Delays{{ms / 20, ms}}, kvpb.Healthy},
		{"briefly", 5, slowDisk, []Delays{fast, fast}, kvpb.Healthy},
		{"for longer", 1, slowDisk, []Delays{fast, fast}, kvpb.SlowDisk},
		{"on probation", 60, fast, []Delays{fast, fast}, kvpb.SlowDisk},
		{"afterwards", 10, fast, []Delays{fast, fast}, kvpb.Healthy},
		{"without a processor", 10, starved, []Delays{fast, fast}, kvpb.SlowProcessor},
		{"on the second probation", 120, fast, []Delays{fast, fast}, kvpb.SlowProcessor},
		{"after that", 10, fast, []Delays{fast, fast}, kvpb.Healthy},
	} {
		var got kvpb.Condition
		for range step.seconds {
			now = now.Add(time.Second)
			_, got = d.Observe(now, step.own, step.peers)
		}
		if got != step.want {
			t.Errorf("%s: %s, want %s", step.what, got, step.want)
		}
	}
}
