package cluster

import (
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
)

func TestSlownessIsRelativeAndLasting(t *testing.T) {
	const ms = time.Millisecond
	fast, slowDisk, starved := Delays{ms / 2, ms, 0}, Delays{5 * ms, ms, 0}, Delays{300 * ms, 80 * ms, 0}
	hanging, paused, hung := Delays{1800 * ms, ms, 0}, Delays{3000 * ms, 2800 * ms, 0}, Delays{ms / 2, ms, 1500 * ms}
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
		{"too fast to notice", 20, Delays{ms, ms, 0}, []Delays{slowDisk, slowDisk}, kvpb.Healthy},
		{"still too fast to notice", 20, Delays{ms, ms, 0}, []Delays{{ms / 20, ms, 0}}, kvpb.Healthy},
		{"on a busy machine", 20, Delays{9 * ms, 7 * ms, 0}, []Delays{{ms, 7 * ms, 0}}, kvpb.Healthy},
		{"once that is idle", 20, fast, []Delays{fast, fast}, kvpb.Healthy},
		{"briefly", 5, slowDisk, []Delays{fast, fast}, kvpb.Healthy},
		{"for longer", 1, slowDisk, []Delays{fast, fast}, kvpb.SlowDisk},
		{"on probation", 60, fast, []Delays{fast, fast}, kvpb.SlowDisk},
		{"afterwards", 10, fast, []Delays{fast, fast}, kvpb.Healthy},
		{"severely for a moment", 2, starved, []Delays{fast, fast}, kvpb.Healthy},
		{"severely for longer", 1, starved, []Delays{fast, fast}, kvpb.SlowProcessor},
		{"on the second probation", 110, fast, []Delays{fast, fast}, kvpb.SlowProcessor},
		{"after that", 20, fast, []Delays{fast, fast}, kvpb.Healthy},
		{"paused", 1, paused, []Delays{fast, fast}, kvpb.Healthy},
		{"after the pause", 11, fast, []Delays{fast, fast}, kvpb.Healthy},
		{"a hang of a shared disk", 1, hanging, []Delays{fast, fast}, kvpb.Healthy},
		{"once the peers have reported it", 11, fast, []Delays{hung, hung}, kvpb.Healthy},
		{"a hang of its own disk", 1, hanging, []Delays{fast, fast}, kvpb.Healthy},
		{"once the peers have not reported it", 2, fast, []Delays{fast, fast}, kvpb.SlowDisk},
	} {
		var got kvpb.Condition
		for range step.seconds {
			now = now.Add(time.Second)
			_, got = d.Observe(now, step.own, time.Second, step.peers)
		}
		if got != step.want {
			t.Errorf("%s: %s, want %s", step.what, got, step.want)
		}
	}
}

// A node is unready while it reports a severe delay, so that report must end sooner than its probation.
func TestSevereDelayEndsAsFastAsItBegins(t *testing.T) {
	var d SlownessDetector
	now, normal := time.Unix(0, 0), Delays{Processor: time.Millisecond}
	for range slowWindow {
		d.Observe(now, Delays{Processor: SevereDelay}, 0, []Delays{normal})
	}
	for i := 1; i <= slowWindow; i++ {
		own, condition := d.Observe(now, normal, 0, []Delays{normal})
		if (own.Processor >= SevereDelay) != (i < severeSamples) || condition != kvpb.SlowProcessor {
			t.Errorf("after %d normal samples, the delay is %s and the condition is %v", i, own.Processor, condition)
		}
	}
}

func TestIdleDiskIsNotSlow(t *testing.T) {
	const ms = time.Millisecond
	var d SlownessDetector
	now, peers := time.Now(), []Delays{{Sync: ms / 2}, {Sync: ms / 2}}
	for _, step := range []struct {
		what           string
		seconds, syncs int
		sync           time.Duration
		want           kvpb.Condition
	}{
		{"with the syncs of heartbeats only", 60, 1, 8 * ms, kvpb.Healthy},
		{"with an old measurement", 60, 0, 2000 * ms, kvpb.Healthy},
		{"under load", 11, 50, 8 * ms, kvpb.SlowDisk},
		{"idle again", 60, 1, 8 * ms, kvpb.Healthy},
		{"with rare but very slow syncs", 3, 1, 200 * ms, kvpb.SlowDisk},
		{"idle after that relapse", 60, 1, ms, kvpb.Healthy},
	} {
		var got kvpb.Condition
		for range step.seconds {
			now = now.Add(time.Second)
			_, got = d.Observe(now, Delays{Sync: step.sync}, time.Duration(step.syncs)*step.sync, peers)
		}
		if got != step.want {
			t.Errorf("%s: %s, want %s", step.what, got, step.want)
		}
	}
}
