//go:build integration

package faults

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/cairndb/cairn/test/harness/child"
)

var (
	repeats    = flag.Int("repeats", 9, "number of failovers and of power losses")
	saturation = flag.Duration("saturation", 10*time.Minute, "how long the processors are saturated")
)

// These are the promises that the drills check.
const (
	answerWithin   = 5 * time.Second  // for each request through a healthy node
	unreadyWithin  = 10 * time.Second // for a node that cannot serve
	shedWithin     = 15 * time.Second // for the leases of a slow node, and the requests that wait for it
	avoidedWithin  = 30 * time.Second // for a slow node, which may then cost the others maxSlowdown times their p99
	maxSlowdown    = 2
	medianFailover = 1500 * time.Millisecond
)

// window is the time over which a percentile is measured, and settling the time that clients get to reach their pace.
const window, settling = 10 * time.Second, 3 * time.Second

// TestFaults injects each fault into the node that holds the lease of the system's data.
func TestFaults(t *testing.T) {
	for _, f := range faults {
		t.Run(f.name, func(t *testing.T) {
			if !f.possible() {
				t.Skipf("the kernel has no cgroup v1 controller %q", f.controller)
			}
			startDrill(t, f.name, f.description, 3).survive(f)
		})
	}
}

func (d *drill) survive(f fault) {
	// The fault lasts long enough for a request to be late after the node should have become unready.
	duration, accounts := unreadyWithin+answerWithin+time.Second, fewAccounts
	if f.slows {
		// No database can spare a client the wait for a lock that a slow client holds.
		duration, accounts = avoidedWithin+window, manyAccounts
	}
	l := d.startLoad(*rate, accounts)
	d.pass(settling + window)
	victim, _ := d.leaseholders()
	period := l.under(f, victim, func() { d.pass(duration) })
	d.awaitRecovery()
	d.pass(answerWithin)
	recovered := l.now()
	d.pass(settling)
	d.result.Charts = []Chart{l.throughput(0.5, victim)}
	l.stop()

	healthy := d.others(victim)
	if f.bypassed {
		healthy = d.machines
	}
	p99Until := func(end float64) float64 {
		return quantile(latencies(l.requests.during(Period{end - window.Seconds(), end}, healthy...)), 0.99)
	}
	requests := l.requests.during(always, healthy...)
	impact := Impact{
		Requests: len(requests), Failed: len(failed(requests)), Longest: quantile(latencies(requests), 1),
		// The requests that were in flight when the fault began do not belong to the time before it.
		P99Before: p99Until(period.From - 1), P99During: p99Until(period.To),
		Victim: l.checkReadiness(victim, Period{period.From + unreadyWithin.Seconds(), period.To}),
	}
	d.result.Impact = &impact
	d.Logf("%d requests, %d retries, longest %.2f s; p99 %.1f ms before and %.1f ms at the end; the victim was %s",
		impact.Requests, l.retries.Load(), impact.Longest, 1000*impact.P99Before, 1000*impact.P99During, impact.Victim)
	if f.slows { // A slow node answers, so it is waited for until it has given its leases away.
		requests = slices.DeleteFunc(requests, func(r request) bool {
			return r.err == nil && r.To < period.From+shedWithin.Seconds()
		})
	}
	d.forbid("failed or late requests through healthy nodes", unserved(requests))
	d.forbid("probes that found a healthy node unready", failed(l.probes.during(always, d.others(victim)...)))
	d.forbid("failed or late requests after the recovery",
		unserved(l.requests.during(Period{recovered, l.now()}, victim)))
	if f.slows && impact.P99During > maxSlowdown*impact.P99Before {
		d.Errorf("the p99 of the healthy nodes has risen by a factor of %.1f", impact.P99During/impact.P99Before)
	}
	l.checkData()

	// Without another node, a write can commit only if the victim has caught up.
	d.others(victim)[0].Kill(d)
	d.await("the victim to catch up", func() error {
		return victim.query("UPDATE items SET padding = '' WHERE id = 0")
	})
}

// checkReadiness checks that a node was unready if it did not serve, and describes its state. A sick node may be
// unready although it still serves.
func (l *load) checkReadiness(m *machine, p Period) string {
	// A probe that hangs until the fault is healed says nothing about the fault.
	probes := slices.DeleteFunc(l.probes.during(p, m), func(r request) bool { return r.To > p.To })
	ready, bad := len(failed(probes)) < len(probes), unserved(l.requests.during(p, m))
	switch {
	case ready && len(bad) > 0:
		l.drill.forbid("failed or late requests through a faulty node that said it was ready", bad)
		return "ready, not serving"
	case ready:
		return "ready, serving"
	case len(bad) > 0:
		return "unready, not serving"
	}
	return "unready, serving"
}

func latencies(requests []request) (seconds []float64) {
	for _, r := range requests {
		seconds = append(seconds, r.To-r.From)
	}
	return seconds
}

func failed(requests []request) []request {
	return slices.DeleteFunc(slices.Clone(requests), func(r request) bool { return r.err == nil })
}

// unserved returns the requests that failed or were answered too late.
func unserved(requests []request) []request {
	return slices.DeleteFunc(slices.Clone(requests), func(r request) bool {
		return r.err == nil && r.To-r.From <= answerWithin.Seconds()
	})
}

// forbid fails the drill if there are any requests. It shows the first one of each kind and outcome.
func (d *drill) forbid(what string, requests []request) {
	d.Helper()
	examples, seen := "", map[string]bool{}
	for _, r := range requests {
		class := fmt.Sprint(r.kind, sqlState(r.err), r.err == nil)
		if !seen[class] {
			seen[class] = true
			examples += fmt.Sprintf("\n%s through %s from %.2f to %.2f s: %v",
				r.kind, r.through.name, r.From, r.To, r.err)
		}
	}
	if len(requests) > 0 {
		d.Errorf("%d %s, such as:%s", len(requests), what, examples)
	}
}

// TestPowerLoss cuts the power of all nodes at once. The load is higher, so that commits share their syncs.
func TestPowerLoss(t *testing.T) {
	blackout := fault{name: "power loss", inject: func(d *drill, _ *machine) func() {
		return cutPower(d, d.machines...)
	}}
	for _, c := range []struct {
		name, description string
		nodes             int
	}{
		{"power-loss-of-all", "All three nodes die at once and lose their unsynced writes.", 3},
		{"power-loss-of-single-node", "The only node of a cluster dies and loses its unsynced writes.", 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := startDrill(t, c.name, c.description, c.nodes)
			l := d.startLoad(*rate*30/c.nodes, manyAccounts)
			for range *repeats {
				d.pass(settling)
				l.under(blackout, d.machines[0], func() { d.pass(time.Second) })
				d.awaitRecovery()
				d.checkBalance()
			}
			d.pass(settling)
			d.result.Charts = []Chart{l.throughput(0.5, nil)}
			l.stop()
			l.checkData()
			writes := slices.DeleteFunc(l.requests.during(always, d.machines...), func(r request) bool {
				return r.err != nil || (r.kind != "write" && r.kind != "transfer")
			})
			if len(writes) == 0 {
				t.Error("no write was acknowledged")
			}
			d.found("%d acknowledged commits were checked across %d power losses.", len(writes), *repeats)
		})
	}
}

// TestFailover measures the time from the loss of a leaseholder until a write to its range succeeds.
func TestFailover(t *testing.T) {
	for _, f := range []fault{killed, suspended} {
		t.Run(f.name, func(t *testing.T) {
			d := startDrill(t, "failover-after-"+f.name, f.description, 3)
			l := d.startLoad(*rate, fewAccounts)
			var pauses []float64
			for i := range *repeats {
				d.pass(settling + rand.N(time.Second)) // The pause depends on the phase of the heartbeats.
				_, victim := d.leaseholders()
				c := &client{load: l, through: d.others(victim)[i%2]}
				write := func() { d.await("a write", func() error { return c.do((*client).writeLastRow) }) }
				write()
				period := l.under(f, victim, write)
				pauses = append(pauses, period.To-period.From)
				c.close()
				d.awaitRecovery()
			}
			l.stop()
			l.checkData()
			d.found("In %d failovers, writes to its range paused for a median of %.2f s (%.2f to %.2f s).",
				len(pauses), quantile(pauses, 0.5), slices.Min(pauses), slices.Max(pauses))
			if quantile(pauses, 0.5) > medianFailover.Seconds() {
				t.Errorf("the median of %.2f exceeds %v", pauses, medianFailover)
			}
		})
	}
}

func (c *client) writeLastRow(ctx context.Context) error {
	_, err := c.update(ctx, parts-1, rowsPerPart-1, 0)
	return err
}

// TestSaturation checks that busy nodes do not take each other for dead.
func TestSaturation(t *testing.T) {
	d := startDrill(t, "saturation", "Unthrottled clients, large queries and busy loops saturate all processors.", 3)
	live := d.machines
	total := func(metric string) (sum float64) {
		for _, m := range live {
			sum += d.metric(m, metric)
		}
		return sum
	}
	d.pass(settling)
	elections, replicas := total("cairn_raft_elections_total"), total("cairn_replicas")
	l := d.startLoad(1_000_000, manyAccounts)
	for i := range 2 * runtime.NumCPU() {
		loop := exec.CommandContext(t.Context(), "sh", "-c", "while :; do :; done")
		loop.SysProcAttr = child.EndWithParent(syscall.SIGKILL, syscall.SysProcAttr{})
		must(t, loop.Start())
		t.Cleanup(func() { _ = loop.Wait() }) // It has been killed.
		m := d.machines[i%len(d.machines)]
		l.stops = append(l.stops, every(0, func() {
			l.record(&l.requests, m, "query", func() error {
				return m.query("SELECT count(DISTINCT md5(i::text)) FROM generate_series(1, 200000) i")
			})
		}))
	}
	d.pass(*saturation)
	l.stop()
	elections = total("cairn_raft_elections_total") - elections
	splits := max(0, total("cairn_replicas")-replicas) / 3
	requests := l.requests.during(always, d.machines...)
	d.found("In %v and %d requests, there were %.0f elections and %.0f splits, each of which needs one.",
		*saturation, len(requests), elections, splits)
	if elections > splits {
		t.Error("ranges have lost their leaders without a fault")
	}
	d.forbid("failed requests", failed(requests))
	l.checkData()

	// The count means something only if a real failure raises it.
	_, victim := d.leaseholders()
	live = d.others(victim)
	elections = total("cairn_raft_elections_total")
	victim.Kill(d)
	d.await("a failover", func() error { return live[0].query("SELECT count(*) FROM items") })
	if total("cairn_raft_elections_total") == elections {
		t.Error("the elections after a node's death were not counted")
	}
}
