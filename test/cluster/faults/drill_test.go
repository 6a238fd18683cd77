//go:build integration

package faults

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/cluster"
)

var (
	enabled = flag.Bool("drill", false, "run the drills, which need root")
	results = flag.String("results", "", "directory that receives the results")
	rate    = flag.Int("rate", 80, "requests per second through each node")
)

const (
	failureDir = "../../../bin/drill-failures"
	// patience limits the waits for a cluster without faults.
	patience = 2 * time.Minute
	// parts is the number of ranges of the table.
	parts = 12
)

// interrupted ends on Ctrl-C. The drill must then heal its fault, because a process that is writing to a frozen file
// system cannot even be killed.
var interrupted context.Context

func TestMain(m *testing.M) {
	var stop func()
	interrupted, stop = signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	m.Run()
}

// machine is a node with its disk.
type machine struct {
	*cluster.Node
	name string
	disk *disk
}

// drill is a cluster under test.
type drill struct {
	*testing.T
	network  *cluster.Namespaces
	machines []*machine
	result   Result
}

// startDrill starts a cluster with the table of the load, and waits until each node holds some of its leases.
func startDrill(t *testing.T, name, description string, nodes int) *drill {
	if !*enabled {
		t.Skip("make drill NAME=faults, or NAME=soak")
	}
	must(t, interrupted.Err())
	network, err := cluster.NewNamespaces(t)
	if err != nil {
		t.Fatalf("the drills need root: %v", err)
	}
	d := &drill{T: t, network: network, result: Result{Name: name, Description: description}}
	t.Cleanup(d.save) // It runs after the nodes' cleanup, which looks for panics.
	var disks []*disk
	var stores []string
	for i := range nodes {
		disks = append(disks, newDisk(t))
		stores = append(stores, filepath.Join(disks[i].dir, "store"))
	}
	c := network.StartCluster(t, stores, "--cache=64MiB")
	for i, n := range c.Nodes {
		m := &machine{Node: n, disk: disks[i]}
		must(t, m.query("SELECT 'node ' || id FROM cairn.nodes WHERE is_gateway", &m.name))
		d.machines = append(d.machines, m)
	}
	if nodes > 1 {
		c.WaitReplicated(t)
	}
	d.createTable()
	d.await("the leases to spread", func() error {
		return d.machines[0].holds(fmt.Sprintf(`SELECT count(*) = %d FROM (SELECT leaseholder FROM cairn.ranges
			WHERE %s AND leaseholder IS NOT NULL GROUP BY 1 HAVING count(*) >= 3) AS holders`, nodes, ofTheTable))
	})
	return d
}

func (d *drill) write(dir, name string, content []byte) {
	must(d.T, os.MkdirAll(dir, 0o755))
	must(d.T, os.WriteFile(filepath.Join(dir, name), content, 0o644))
}

// save writes the result, and the nodes' logs if the drill has failed.
func (d *drill) save() {
	d.result.Passed = !d.Failed()
	if d.Failed() {
		dir, err := filepath.Abs(filepath.Join(failureDir, d.result.Name))
		must(d.T, err)
		for _, m := range d.machines {
			d.write(dir, strings.ReplaceAll(m.name, " ", "")+".log", []byte(m.Log()))
		}
		d.Logf("the nodes' logs are in %s", dir)
	}
	if *results != "" && interrupted.Err() == nil {
		content, err := json.Marshal(d.result)
		must(d.T, err)
		d.write(*results, d.result.Name+".json", append(content, '\n'))
	}
}

// found adds a sentence to the result.
func (d *drill) found(format string, arguments ...any) {
	d.Helper()
	d.Logf(format, arguments...)
	d.result.Findings = append(d.result.Findings, fmt.Sprintf(format, arguments...))
}

// pass lets time pass.
func (d *drill) pass(duration time.Duration) {
	select {
	case <-time.After(duration):
	case <-interrupted.Done():
		d.Fatal("interrupted")
	}
}

// await calls try until it succeeds.
func (d *drill) await(what string, try func() error) {
	d.Helper()
	deadline := time.Now().Add(patience)
	for err := try(); err != nil; err = try() {
		if time.Now().After(deadline) {
			d.Fatalf("timed out waiting for %s: %v", what, err)
		}
		d.pass(100 * time.Millisecond)
	}
}

// awaitRecovery waits until all nodes are ready and all ranges are healthy.
func (d *drill) awaitRecovery() {
	for _, m := range d.machines {
		select {
		case <-m.Exited():
			d.Errorf("%s has exited with status %d", m.name, m.ExitCode())
			m.Start(d)
		default:
		}
	}
	for _, m := range d.machines {
		m.WaitReady(d)
		d.await("healthy ranges", func() error { return m.holds("SELECT every(status = 'healthy') FROM cairn.ranges") })
	}
}

// leaseholders returns the leaseholders of the first range, which has the system's data, and of the table's last part.
func (d *drill) leaseholders() (first, last *machine) {
	var names []string
	d.await("a leaseholder for each range", func() error {
		return d.machines[0].query("SELECT array_agg('node ' || leaseholder) FROM cairn.ranges WHERE id = 1 OR "+
			ofTheTable, &names)
	})
	byName := map[string]*machine{}
	for _, m := range d.machines {
		byName[m.name] = m
	}
	return byName[names[0]], byName[names[len(names)-1]]
}

func (d *drill) others(victim *machine) []*machine {
	return slices.DeleteFunc(slices.Clone(d.machines), func(m *machine) bool { return m == victim })
}

func (d *drill) metric(m *machine, name string) (value float64) {
	d.await("the metric "+name, func() error {
		var ok bool
		value, ok = m.Metric(name)
		if !ok {
			return fmt.Errorf("%s does not report it", m.name)
		}
		return nil
	})
	return value
}

// query runs a statement on a new connection, and scans its row if there are destinations.
func (m *machine) query(statement string, into ...any) error {
	ctx, cancel := context.WithTimeout(interrupted, patience)
	defer cancel()
	conn, err := pgx.Connect(ctx, m.URL())
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	if len(into) > 0 {
		return conn.QueryRow(ctx, statement).Scan(into...)
	}
	_, err = conn.Exec(ctx, statement)
	return err
}

// holds returns an error unless a query returns true.
func (m *machine) holds(query string) error {
	var ok bool
	err := m.query(query, &ok)
	if err == nil && !ok {
		return fmt.Errorf("false on %s: %s", m.name, query)
	}
	return err
}

// every calls step in the background at random intervals with the given mean, or without a pause if step takes longer.
// Fixed intervals would keep clients in phase with each other and with faults. stop waits for the current step, and may
// be called more than once.
func every(interval time.Duration, step func()) (stop func()) {
	ctx, cancel := context.WithCancel(interrupted)
	var work sync.WaitGroup
	work.Go(func() {
		for ctx.Err() == nil {
			next := time.After(interval/2 + rand.N(interval+1))
			step()
			select {
			case <-next:
			case <-ctx.Done():
			}
		}
	})
	return func() {
		cancel()
		work.Wait()
	}
}

// quantile returns the value below which the given fraction of the values lie, or 0 if there are none.
func quantile(values []float64, fraction float64) float64 {
	if len(values) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(values))[min(int(fraction*float64(len(values))), len(values)-1)]
}
