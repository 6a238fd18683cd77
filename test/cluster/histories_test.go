//go:build integration

package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/harness/wait"
	"github.com/cairndb/cairn/test/sim/check"
)

// processStatistics summarizes a run with real processes, as a line of the file CAIRN_SIM_STATISTICS.
type processStatistics struct {
	Processes   string         `json:"processes"`
	Seed        uint64         `json:"seed"`
	RealSeconds float64        `json:"realSeconds"`
	Operations  map[string]int `json:"operations"`
	Faults      map[string]int `json:"faults"`
	Anomaly     string         `json:"anomaly,omitempty"`
}

// processFailover is how long a fault kept clients of the other nodes from
// writing.
type processFailover struct {
	Failover string  `json:"processFailover"`
	Seconds  float64 `json:"seconds"`
}

// TestHistories runs clients against three processes under faults and checks their histories with the simulation's
// checkers. CAIRN_CLUSTER_SECONDS sets the duration, and CAIRN_SEED the faults.
func TestHistories(t *testing.T) {
	duration := 25 * time.Second
	if seconds, err := strconv.Atoi(os.Getenv("CAIRN_CLUSTER_SECONDS")); err == nil {
		duration = time.Duration(seconds) * time.Second
	}
	seed := tier.Seed(t)
	r, n := startRun(t, seed)
	workloads := []workload{
		&lists{level: check.Serializable}, &lists{level: check.Snapshot}, &lists{level: check.ReadCommitted},
		&registers{}, &bank{}, &set{},
	}
	for _, w := range workloads {
		if err := w.setup(r); err != nil {
			t.Fatal(err)
		}
	}
	if err := r.exec("CREATE TABLE large (k BIGINT PRIMARY KEY, v TEXT)"); err != nil {
		t.Fatal(err)
	}
	r.cluster.WaitReplicated(t)

	r.began = time.Now()
	stop := make(chan struct{})
	var clients sync.WaitGroup
	registerClients := map[int]bool{}
	id := 0
	for _, w := range workloads {
		for range w.clients() {
			c := &client{run: r, id: id, random: rand.New(rand.NewPCG(seed, uint64(id)+2))}
			if _, ok := w.(*registers); ok {
				registerClients[id] = true
			}
			id++
			clients.Go(func() {
				defer c.drop()
				for {
					select {
					case <-stop:
						return
					default:
						w.operate(c)
					}
				}
			})
		}
	}
	n.injectUntil(t, r.began.Add(duration))
	for _, node := range r.cluster.Nodes {
		node.WaitReady(t)
	}
	healed := r.commits()
	wait.Until(t, "commits after the last fault", func() bool { return r.commits() > healed+500 })
	close(stop)
	clients.Wait()

	s := processStatistics{
		Processes: "three processes", Seed: seed, Operations: map[string]int{}, Faults: map[string]int{},
	}
	s.Anomaly = strings.Join(r.checkWorkloads(t, workloads, s.Operations), "; ")
	r.expectProgress(t)
	s.RealSeconds = r.now().Seconds()
	for _, i := range n.injected {
		s.Faults[i.fault]++
	}
	lines := []any{s}
	for _, f := range r.failovers(n.injected, registerClients) {
		t.Logf("clients of other nodes wrote again %.2f s after %s", f.Seconds, f.Failover)
		lines = append(lines, f)
	}
	t.Logf("operations %v, errors by SQLSTATE %v", s.Operations, r.errors)
	if err := writeStatistics(lines); err != nil {
		t.Error(err)
	}
}

// startRun starts three nodes whose network, disks and clocks the nemesis controls.
func startRun(t *testing.T, seed uint64) (*run, *nemesis) {
	small := smallDisk(t)
	r := &run{cluster: &Cluster{}, errors: map[string]int{}, began: time.Now()}
	links := newLinks(t)
	n := newNemesis(r, links, small, seed)
	flags := map[*Node][]string{}
	for i := range 3 {
		store := filepath.Join(t.TempDir(), "store")
		if i == 2 && small != "" {
			store = filepath.Join(small, "store")
		}
		node := newNode(t, store)
		flags[node] = links.prepare(t, node)
		r.cluster.Nodes = append(r.cluster.Nodes, node)
	}
	r.cluster.start(t, func(n *Node) []string { return flags[n] })
	for _, node := range r.cluster.Nodes {
		node.plain = len(node.arguments)
	}
	return r, n
}

// checkWorkloads reads the final state of each workload, checks its history, and returns the anomalies.
func (r *run) checkWorkloads(t *testing.T, workloads []workload, operations map[string]int) (anomalies []string) {
	for _, w := range workloads {
		if err := w.finish(r); err != nil {
			t.Errorf("%s: what there is in the end can't be read: %v", w.name(), err)
			continue
		}
		operations[w.name()] += w.operations()
		if a := w.check(); a != nil {
			anomalies = append(anomalies, w.name()+": "+a.Name)
			t.Errorf("%s: %v", w.name(), a)
		}
	}
	for _, e := range r.wrong {
		t.Errorf("an error without a reason: %s", e)
	}
	return anomalies
}

// expectProgress checks that each node accepts writes after all faults have been healed.
func (r *run) expectProgress(t *testing.T) {
	for i, node := range r.cluster.Nodes {
		ctx, cancel := context.WithTimeout(context.Background(), wait.Limit)
		conn, err := pgx.Connect(ctx, node.URL())
		if err == nil {
			for _, table := range []string{
				"registers SET v = v WHERE k < 100", "bank0 SET balance = balance",
				"elements SET note = 'y' WHERE e < 100",
			} {
				if _, e := conn.Exec(ctx, "UPDATE "+table); e != nil {
					err = fmt.Errorf("%s: %w", table, e)
				}
			}
			_ = conn.Close(ctx)
		}
		cancel()
		if err != nil {
			t.Errorf("node %d does not go on after all was healed: %v", i+1, err)
		}
	}
}

// failovers returns a failover time for each fault that makes a node unavailable. It is the time until the slowest
// client of another node committed a transaction that it began after the fault.
func (r *run) failovers(all []injected, clients map[int]bool) (found []processFailover) {
	measured := []string{killOne, killAll, killAgain, stopOne, partition, oneWayIn, oneWayOut, drainOne}
	for _, i := range all {
		if !slices.Contains(measured, i.fault) {
			continue
		}
		first, at := map[int]time.Duration{}, map[int]int{} // at holds each client's node.
		for _, s := range r.successes {
			if s.End < i.at {
				at[s.client] = s.node
			}
			if where, known := at[s.client]; s.Begin < i.at || !known || where == i.victim || !clients[s.client] {
				continue
			}
			if at, known := first[s.client]; !known || s.End < at {
				first[s.client] = s.End
			}
		}
		slowest := time.Duration(0)
		for _, at := range first {
			slowest = max(slowest, at-i.at)
		}
		found = append(found, processFailover{i.fault, slowest.Seconds()})
	}
	return found
}

// writeStatistics appends lines to the file that CAIRN_SIM_STATISTICS names.
func writeStatistics(lines []any) error {
	name := os.Getenv("CAIRN_SIM_STATISTICS")
	if name == "" {
		return nil
	}
	f, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer f.Close()
	for _, l := range lines {
		text, err := json.Marshal(l)
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintf(f, "%s\n", text); err != nil {
			return err
		}
	}
	return nil
}
