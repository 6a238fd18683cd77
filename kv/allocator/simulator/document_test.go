package simulator

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"
)

// event is a change that is applied to a balanced cluster.
type event struct {
	name  string
	cause func(s *Simulation)
}

// outcome is a row of the document's table.
type outcome struct {
	event         string
	before, after Imbalance
	danger, end   Danger
	figures       Figures
	settled       time.Duration
	repaired      time.Duration // time until no range was under-replicated
}

// story returns the sequence of events for a cluster of the given size.
func story(t testing.TB, nodes, ranges int) []event {
	span := func(from, to int) []int {
		var all []int
		for i := from; i < to; i++ {
			all = append(all, i)
		}
		return all
	}
	n := func(share float64) int { return max(1, int(share*float64(nodes))) }
	return []event{
		{"initial state: random zones, skewed loads", func(*Simulation) {}},
		{fmt.Sprintf("%d nodes die", n(0.01)), func(s *Simulation) { s.Kill(span(0, n(0.01))...) }},
		{
			fmt.Sprintf("%d nodes join", n(0.1)),
			func(s *Simulation) { s.Join(zoned(t, n(0.1), 3, 3, capacityFor(nodes, ranges))...) },
		},
		{
			fmt.Sprintf("%d nodes are decommissioned", n(0.05)),
			func(s *Simulation) { s.Decommission(span(nodes/2, nodes/2+n(0.05))...) },
		},
		{
			fmt.Sprintf("%d disks fill up to 93%%", n(0.02)),
			func(s *Simulation) { s.Fill(0.93, span(nodes/4, nodes/4+n(0.02))...) },
		},
		{"1% of the ranges get 10 times the load", func(s *Simulation) { s.Heat(0, ranges/100, 10) }},
	}
}

// sigma sets the skew of the ranges' loads. The hottest of a thousand ranges has forty times the mean load.
const sigma = 1.2

// capacityFor returns the disk size at which ranges of 32 MiB on average fill 60% of each disk.
func capacityFor(nodes, ranges int) int64 { return int64(ranges) * 3 * 32 << 20 / int64(nodes) * 5 / 3 }

// tell simulates the story and returns the outcomes and the imbalance over time.
func tell(t testing.TB, nodes, ranges int) ([]outcome, *chart) {
	t.Helper()
	s := New(Config{
		Seed: 1, Nodes: zoned(t, nodes, 3, 3, capacityFor(nodes, ranges)), Ranges: ranges,
		Bytes: uniform(1<<10, 64<<10), Load: Skewed(20, sigma), Placed: true,
	})
	c := &chart{}
	var all []outcome
	for _, e := range story(t, nodes, ranges) {
		e.cause(s)
		o := outcome{event: e.name, before: s.Imbalance(), danger: s.Danger(), figures: s.Figures()}
		c.mark(s.Now(), e.name)
		c.add(s.Now(), o.before)
		start, steps := s.Now(), 0
		short := func() int { d := s.Danger(); return d.Short + d.Leaving }
		settled, err := s.Settle(10*24*time.Hour, func() {
			steps++
			if steps%6 == 0 {
				c.add(s.Now(), s.Imbalance())
			}
			if o.repaired == 0 && o.danger.Short+o.danger.Leaving > o.danger.NoQuorum &&
				len(s.pending) < 10+o.danger.NoQuorum && short() <= s.Danger().NoQuorum {
				o.repaired = s.Now() - start
			}
		})
		if err != nil {
			t.Fatalf("%s: %v", e.name, err)
		}
		f := s.Figures()
		o.after, o.end, o.settled = s.Imbalance(), s.Danger(), settled
		o.figures = Figures{
			Moves: f.Moves - o.figures.Moves, Leases: f.Leases - o.figures.Leases,
			BytesMoved: f.BytesMoved - o.figures.BytesMoved,
		}
		all = append(all, o)
		if o.end.NoQuorum > 0 && o.danger.NoQuorum == 0 {
			t.Errorf("%s: %d ranges have lost their quorum", e.name, o.end.NoQuorum)
		}
		if o.end.Leaving > o.danger.NoQuorum || o.end.OneRegion > o.danger.NoQuorum || o.end.Short > o.danger.NoQuorum {
			t.Errorf("%s: settled with %+v", e.name, o.end)
		}
		t.Logf(
			"%-40s settled %-10s repaired %-8s moves %d leases %d GiB %d  before %.2f after %.2f  %+v → %+v",
			e.name, o.settled, o.repaired, o.figures.Moves, o.figures.Leases, o.figures.BytesMoved>>30, o.before,
			o.after, o.danger, o.end)
	}
	return all, c
}

// TestStory runs the documented scenario on a smaller cluster.
func TestStory(t *testing.T) {
	outcomes, _ := tell(t, 60, 12_000)
	for _, o := range outcomes {
		if o.after.Replicas > 1.25 || o.after.Leases > 1.35 || o.after.Bytes > 1.35 || o.after.Load > 1.6 {
			t.Errorf("%s: ends with an imbalance of %+v", o.event, o.after)
		}
	}
}

// TestDocument writes allocator.md and its chart to the directory $CAIRN_ALLOCATOR_DOC.
func TestDocument(t *testing.T) {
	dir := os.Getenv("CAIRN_ALLOCATOR_DOC")
	if dir == "" {
		t.Skip("writes docs/benchmarks/allocator.md: make bench NAME=allocator")
	}
	const nodes, ranges = 1000, 1_000_000
	outcomes, c := tell(t, nodes, ranges)
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		t.Fatal(err)
	}
	text := document(outcomes, nodes, ranges, time.Duration(used.Utime.Nano()), memory.Sys)
	if err := os.WriteFile(filepath.Join(dir, "allocator.md"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "allocator.svg"), []byte(c.svg()), 0o644); err != nil {
		t.Fatal(err)
	}
}

func document(outcomes []outcome, nodes, ranges int, took time.Duration, memory uint64) string {
	var b strings.Builder
	fmt.Fprintf(&b, `# The allocator in simulation

"make bench NAME=allocator" generates this page. It runs kv/allocator, which places replicas and leases, on a
simulated cluster.

- The cluster has %s nodes in three regions of three zones each.
- It has %s ranges of 1 to 64 MiB with three replicas each, which fill 60%% of the disks. Their loads are log-normally
  distributed with σ = 1.2.
- A store's view of the other stores is up to %s old. It examines each of its ranges every %s, and immediately after a
  failure.
- A store sends and receives snapshots at 64 MiB/s. Rebalancing may use half of that.
- Each event begins when the cluster has settled from the previous one, that is, when it has examined every range
  without taking an action.

The simulation took %s of processor time and %d MiB of memory.

The last four columns show the imbalance before and after the event, as the ratio of the maximum to the mean over all
stores.

| event | replicas moved | GiB moved | leases moved | repaired after | settled after `+
		`| replicas | leases | bytes | load |
|---|---|---|---|---|---|---|---|---|---|
`, thousands(nodes), thousands(ranges), Step, sweep, took.Round(time.Second), memory>>20)
	for _, o := range outcomes {
		repaired := "–"
		if o.repaired > 0 {
			repaired = minutes(o.repaired)
		}
		pair := func(a, b float64) string { return fmt.Sprintf("%.2f → %.2f", a, b) }
		fmt.Fprintf(&b, "| %s | %s | %s | %s | %s | %s | %s | %s | %s | %s |\n", o.event, thousands(o.figures.Moves),
			thousands(int(o.figures.BytesMoved>>30)), thousands(o.figures.Leases), repaired, minutes(o.settled),
			pair(o.before.Replicas, o.after.Replicas), pair(o.before.Leases, o.after.Leases),
			pair(o.before.Bytes, o.after.Bytes), pair(o.before.Load, o.after.Load))
	}
	b.WriteString(`
"Repaired after" includes the five minutes for which the cluster waits for an unreachable node. For decommissioning, it
is the time until the nodes are empty. The next table counts the ranges at risk, before and after each event.

| event | under-replicated | on a decommissioning node | without a quorum | would not survive a region | fullest disk |
|---|---|---|---|---|---|
`)
	for _, o := range outcomes {
		pair := func(a, b int) string { return thousands(a) + " → " + thousands(b) }
		fmt.Fprintf(&b, "| %s | %s | %s | %s | %s | %.0f%% → %.0f%% |\n", o.event, pair(o.danger.Short, o.end.Short),
			pair(o.danger.Leaving, o.end.Leaving), pair(o.danger.NoQuorum, o.end.NoQuorum),
			pair(o.danger.OneRegion, o.end.OneRegion), 100*o.danger.Fullest, 100*o.end.Fullest)
	}
	b.WriteString(`
A range that lost two of its three replicas at the same time has no quorum and cannot be repaired automatically.

![Imbalance over time](allocator.svg)
`)
	return b.String()
}

// minutes formats a duration, rounded to minutes.
func minutes(d time.Duration) string {
	return strings.TrimSuffix(max(d, time.Minute).Round(time.Minute).String(), "0s")
}

// thousands formats a number with thousands separators.
func thousands(n int) string {
	text := fmt.Sprint(n)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
