// Package sim proves the store under simulation: whole clusters in one process,
// under virtual time, with everything that goes wrong going wrong, and clients
// whose histories are judged.
//
//	cluster   machines with cmd/node's nodes; network, disks and clocks in memory
//	nemesis   faults of hardware, and an operator's acts, from a seed
//	workload  what clients do
//	check     pure functions that judge histories
//	sim       scenarios: which of these go together; the tests; the rules that are
//	          broken one at a time (-tags brokenrules) to check the checkers
//
// Every run has its seed in its name; CAIRN_SIM_SEED runs that one only,
// CAIRN_SIM_SEEDS says how many are tried, CAIRN_SIM_HOURS for how long TestEndless
// goes on with random ones (make sim). What runs did is appended, as JSON
// lines, to the file that CAIRN_SIM_STATISTICS names.
package sim

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cairndb/cairn/test/sim/cluster"
	"github.com/cairndb/cairn/test/sim/nemesis"
	"github.com/cairndb/cairn/test/sim/workload"
)

// Scenario is a run: a cluster, what clients do to it, and what goes wrong
// meanwhile.
type Scenario struct {
	Name  string
	Nodes int
	// Workloads make what the clients do by turns.
	Workloads func() []workload.Workload
	Clients   int
	// For is how long it goes on, in virtual time; Think the clients' pause between
	// two operations at most.
	For, Think time.Duration
	Plan       nemesis.Plan
	// MayStop: nodes may end themselves; Unjudged: what they said before is not held
	// against them, since clocks were off by more than they may.
	MayStop, Unjudged bool
	// Prepared, if set, is called when the clients are about to begin.
	Prepared func()
}

// Statistics is what a run did.
type Statistics struct {
	Scenario       string         `json:"scenario"`
	Seed           uint64         `json:"seed"`
	VirtualSeconds float64        `json:"virtualSeconds"`
	RealSeconds    float64        `json:"realSeconds"`
	Operations     map[string]int `json:"operations"`
	Faults         map[string]int `json:"faults"`
	Anomaly        string         `json:"anomaly,omitempty"`
}

// Run runs a scenario under virtual time and fails the test where a checker
// complains.
func Run(t *testing.T, s Scenario, seed uint64) {
	real := stopwatch()
	var statistics Statistics
	synctest.Test(t, func(t *testing.T) { statistics = run(t, s, seed) })
	statistics.RealSeconds = real().Seconds()
	if err := writeStatistics(&statistics); err != nil {
		t.Error(err)
	}
}

// stopwatch measures real time, from outside of a bubble.
func stopwatch() func() time.Duration {
	began := time.Now()
	return func() time.Duration { return time.Since(began) }
}

// Failover is how long a range could not be written to after a fault of its
// leaseholder.
type Failover struct {
	Failover string  `json:"failover"`
	Seed     uint64  `json:"seed"`
	Seconds  float64 `json:"seconds"`
}

// writeStatistics appends a line about a run.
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

// finishPatience bounds, in virtual time, how long a healed cluster takes until
// all that was written can be read.
const finishPatience = 5 * time.Minute

func run(t *testing.T, s Scenario, seed uint64) Statistics {
	began := time.Now()
	c := cluster.Start(t, cluster.Options{Nodes: s.Nodes, Seed: seed, Skewed: true, MayStop: s.MayStop})
	e := &workload.Env{Cluster: c, Began: began}
	workloads := s.Workloads()
	ctx, cancel := context.WithTimeout(context.Background(), s.For+2*finishPatience)
	defer cancel()
	plan := s.Plan
	for _, w := range workloads {
		if err := w.Setup(ctx, e); err != nil {
			t.Fatalf("seed %d: %s: %v", seed, w.Name(), err)
		}
		plan.SplitKeys = append(plan.SplitKeys, w.SplitKeys()...)
	}
	if s.Prepared != nil {
		s.Prepared()
	}
	n := nemesis.Start(c, plan)
	end := time.Now().Add(s.For)
	var clients sync.WaitGroup
	for id := range s.Clients {
		clients.Go(func() {
			random := rand.New(rand.NewPCG(seed, uint64(1000+id)))
			for time.Now().Before(end) {
				workloads[random.IntN(len(workloads))].Operate(ctx, e, id, random)
				c.Sleep(s.Think)
			}
		})
	}
	clients.Wait()
	n.Stop()
	statistics := Statistics{Scenario: s.Name, Seed: seed, Operations: map[string]int{}}
	finish, cancelFinish := context.WithTimeout(ctx, finishPatience)
	defer cancelFinish()
	for _, w := range workloads {
		if err := w.Finish(finish, e); err != nil {
			t.Fatalf("seed %d: %s: the cluster does not come back after all is healed: %v", seed, w.Name(), err)
		}
	}
	for _, w := range workloads {
		statistics.Operations[w.Name()] = w.Operations()
		if s.Unjudged {
			continue
		}
		if a := w.Check(); a != nil {
			statistics.Anomaly = w.Name() + ": " + a.Name
			t.Errorf("seed %d: %s: %v", seed, w.Name(), a)
		}
	}
	statistics.VirtualSeconds = time.Since(began).Seconds()
	statistics.Faults = c.Faults()
	t.Logf("seed %d: %.0f s of virtual time, operations %v, faults %v", seed, statistics.VirtualSeconds,
		statistics.Operations, statistics.Faults)
	return statistics
}

// SeedVariable and the others are how runs are chosen.
const (
	SeedVariable  = "CAIRN_SIM_SEED"
	SeedsVariable = "CAIRN_SIM_SEEDS"
	HoursVariable = "CAIRN_SIM_HOURS"
)

// Seeds calls fn in a subtest for each seed that is to be tried: count of them,
// or what the environment says.
func Seeds(t *testing.T, count int, fn func(t *testing.T, seed uint64)) {
	t.Helper()
	from := uint64(1)
	if seed, err := strconv.ParseUint(os.Getenv(SeedVariable), 10, 64); err == nil {
		from, count = seed, 1
	} else if n, err := strconv.Atoi(os.Getenv(SeedsVariable)); err == nil {
		count = n
	}
	for seed := from; seed < from+uint64(count); seed++ {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) { fn(t, seed) })
	}
}
