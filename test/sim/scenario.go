// Package sim tests Cairn by simulation. It runs whole clusters in one process with virtual time, injects faults, and
// checks the clients' histories for anomalies. The clusters and the faults come from the subpackages of cmd/sim.
//
//	workload  generates the clients' operations
//	check     pure functions that find anomalies in histories
//	overlay   patches Go's runtime so that a seed repeats a run exactly
//	sim       scenarios that combine these, and the tests; with -tags brokenrules,
//	          also tests that the checkers detect deliberate bugs
//
// Each run has its seed in its subtest name. CAIRN_SEED is the first seed, CAIRN_SIM_SEEDS sets the number of
// seeds, and CAIRN_SIM_HOURS sets how long TestEndless tries random seeds (make random NAME=sim). If
// CAIRN_SIM_STATISTICS names a file, each run appends its statistics to it as a JSON line.
//
// A run that fails leaves a record of its faults and its history in bin/sim-failures. If CAIRN_SIM_REPLAY names such a
// file, TestReplay repeats the run (make random NAME=sim-replay).
package sim

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/cmd/sim/nemesis"
	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/test/sim/workload"
)

// Scenario defines a simulation: the size of the cluster, its workloads and its faults.
type Scenario struct {
	Name  string
	Nodes int
	// Workloads returns the workloads. Each operation of a client comes from a random one of them.
	Workloads func() []workload.Workload
	Clients   int
	// For is the virtual duration of the run. Think is the maximum pause between two operations of a client.
	For, Think time.Duration
	// Burst is how long the clients work without thinking from each nemesis.Event on. With a long Think and a
	// nemesis.Plan.Lead, little processor time is spent on operations that no fault strikes.
	Burst time.Duration
	Plan  nemesis.Plan
	// TinyLimits and TinyLogs are passed on in node.Config.
	TinyLimits, TinyLogs bool
	// Colocated is passed on in workload.Env.
	Colocated bool
	// RealFiles is set if the nodes use files outside the simulation, so that a seed does not repeat a run exactly.
	RealFiles bool
	// Prepared, if set, is called when the clients are about to begin.
	Prepared func()
}

// Statistics summarizes a run.
type Statistics struct {
	Scenario       string         `json:"scenario"`
	Seed           uint64         `json:"seed"`
	VirtualSeconds float64        `json:"virtualSeconds"`
	RealSeconds    float64        `json:"realSeconds"`
	Operations     map[string]int `json:"operations"`
	Faults         map[string]int `json:"faults"`
	Probes         map[string]int `json:"probes"` // see faultinject.Probe
	Anomaly        string         `json:"anomaly,omitempty"`
}

// Run runs a scenario in virtual time and fails the test if a checker finds an anomaly.
func Run(t *testing.T, s Scenario, seed uint64) {
	real := stopwatch()
	var statistics Statistics
	record := newRecord(t, s.Name, seed)
	defer record.finish(t)
	synctest.Test(t, func(t *testing.T) { statistics = run(t, s, seed, record) })
	statistics.RealSeconds = real().Seconds()
	if err := writeStatistics(&statistics); err != nil {
		t.Error(err)
	}
}

// stopwatch measures real time. It must be used outside a synctest bubble.
func stopwatch() func() time.Duration {
	began := time.Now()
	return func() time.Duration { return time.Since(began) }
}

// Failover records how long a range was unavailable for writes after a fault of its leaseholder.
type Failover struct {
	Failover string  `json:"failover"`
	Seed     uint64  `json:"seed"`
	Seconds  float64 `json:"seconds"`
}

// writeStatistics appends a JSON line to the statistics file, if there is one.
func writeStatistics(statistics any) error {
	name := os.Getenv("CAIRN_SIM_STATISTICS")
	if name == "" {
		return nil
	}
	line, err := json.Marshal(statistics)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(append(line, '\n'))
	if closeErr := f.Close(); err == nil {
		err = closeErr
	}
	return err
}

// finishTimeout limits the virtual time that a healed cluster may take to serve the final reads.
const finishTimeout = 5 * time.Minute

func run(t *testing.T, s Scenario, seed uint64, record *record) Statistics {
	began := time.Now()
	c := cluster.Start(t, cluster.Options{Nodes: s.Nodes, Seed: seed, Skewed: true,
		Configure: func(_ int, c *node.Config) { c.TinyLimits, c.TinyLogs = s.TinyLimits, s.TinyLogs }})
	e := &workload.Env{Cluster: c, Began: began, Colocated: s.Colocated, Record: func(entry any) {
		record.add(recordLine{Time: time.Since(began), Operation: fmt.Sprintf("%T%+v", entry, entry)})
	}}
	workloads := s.Workloads()
	ctx, cancel := context.WithTimeout(context.Background(), s.For+2*finishTimeout)
	defer cancel()
	plan := s.Plan
	plan.SplitKeys = slices.Concat(plan.SplitKeys, e.SplitKeys())
	for _, w := range workloads {
		if err := w.Setup(ctx, e); err != nil {
			t.Fatalf("seed %d: %s: %v", seed, w.Name(), err)
		}
		plan.SplitKeys = append(plan.SplitKeys, w.SplitKeys()...)
	}
	if slices.ContainsFunc(workloads, func(w workload.Workload) bool { return w.SplitKeys() == nil }) {
		inTables, err := e.TableKeys(ctx)
		if err != nil {
			t.Fatalf("seed %d: listing the tables: %v", seed, err)
		}
		plan.SplitKeys = append(plan.SplitKeys, inTables...)
	}
	faultinject.TakeProbes() // They belong to earlier tests.
	if s.Prepared != nil {
		s.Prepared()
	}
	pace := newPacer(c, s.Think, s.Burst)
	plan.OnNote = func(note string) { record.add(recordLine{Time: time.Since(began), Note: note}) }
	plan.OnEvent = func(event nemesis.Event) {
		record.add(recordLine{Time: time.Since(began), Event: &event})
		pace.beginBurst()
	}
	n := nemesis.Start(c, plan)
	end := time.Now().Add(s.For)
	var clients sync.WaitGroup
	for id := range s.Clients {
		clients.Go(func() {
			for count := uint64(0); time.Now().Before(end); count++ {
				// Each operation has its own generator, so that the retries of one do not change the next.
				random := rand.New(rand.NewPCG(seed, uint64(id)<<32|count))
				workloads[random.IntN(len(workloads))].Operate(ctx, e, id, random)
				pace.think()
			}
		})
	}
	clients.Wait()
	n.Stop()
	e.Outages = outagesOf(n, began)
	statistics := Statistics{Scenario: s.Name, Seed: seed, Operations: map[string]int{}}
	finish, cancelFinish := context.WithTimeout(ctx, finishTimeout)
	defer cancelFinish()
	for _, w := range workloads {
		if err := w.Finish(finish, e); err != nil {
			t.Fatalf("seed %d: %s: the cluster did not recover after all faults were healed: %v", seed, w.Name(), err)
		}
	}
	c.Await("all nodes serve and all replicas have caught up", c.IsCaughtUp)
	for _, w := range workloads {
		statistics.Operations[w.Name()] = w.Operations()
		if a := w.Check(); a != nil {
			statistics.Anomaly = w.Name() + ": " + a.Name
			record.add(recordLine{Time: time.Since(began), Anomaly: w.Name() + ": " + a.Error()})
			t.Errorf("seed %d: %s: %v", seed, w.Name(), a)
		}
	}
	// Under the overlay, scheduling decisions draw from this generator too, so the number reveals most divergences.
	record.add(recordLine{Time: time.Since(began), Random: rand.Uint64()})
	statistics.VirtualSeconds = time.Since(began).Seconds()
	statistics.Faults, statistics.Probes = c.Faults(), faultinject.TakeProbes()
	reached := maps.Clone(statistics.Probes)
	maps.DeleteFunc(reached, func(_ string, times int) bool { return times == 0 })
	t.Logf("seed %d: %.0f s of virtual time, operations %v, faults %v, probes %v", seed, statistics.VirtualSeconds,
		statistics.Operations, statistics.Faults, reached)
	return statistics
}

// outagesOf returns the hardware faults of a run, with times since its start.
func outagesOf(n *nemesis.Nemesis, began time.Time) (all []check.Outage) {
	for _, o := range n.Outages() {
		outage := check.Outage{Fault: string(o.Fault)}
		outage.Begin, outage.End = o.Begin.Sub(began), o.End.Sub(began)
		for _, m := range o.Machines {
			outage.Nodes = append(outage.Nodes, m.Name)
		}
		all = append(all, outage)
	}
	return all
}

// pacer makes the clients pause between their operations. It is safe for concurrent use.
type pacer struct {
	cluster         *cluster.Cluster
	thinking, burst time.Duration

	mu        sync.Mutex
	busyUntil time.Time     // guarded by mu
	woken     chan struct{} // guarded by mu; closed and replaced when a burst begins
}

// burstPause is the maximum pause between two operations of a burst.
const burstPause = 4 * time.Millisecond

func newPacer(c *cluster.Cluster, think, burst time.Duration) *pacer {
	return &pacer{cluster: c, thinking: think, burst: burst, woken: make(chan struct{})}
}

func (p *pacer) beginBurst() {
	if p.burst == 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.woken)
	p.busyUntil, p.woken = time.Now().Add(p.burst), make(chan struct{})
}

func (p *pacer) think() {
	p.mu.Lock()
	busy, woken := time.Now().Before(p.busyUntil), p.woken
	p.mu.Unlock()
	if !busy {
		select {
		case <-time.After(p.cluster.Network.Delay(p.thinking)):
			return
		case <-woken:
		}
	}
	p.cluster.Sleep(burstPause)
}

// These environment variables select the runs. See the package comment.
const (
	SeedsVariable  = "CAIRN_SIM_SEEDS"
	HoursVariable  = "CAIRN_SIM_HOURS"
	ReplayVariable = "CAIRN_SIM_REPLAY"
)

// Seeds calls fn in a subtest for count consecutive seeds, unless the environment selects another number.
func Seeds(t *testing.T, count int, fn func(t *testing.T, seed uint64)) {
	t.Helper()
	if n, err := strconv.Atoi(os.Getenv(SeedsVariable)); err == nil {
		count = n
	}
	for _, seed := range tier.Seeds(t, uint64(count)) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) { fn(t, seed) })
	}
}
