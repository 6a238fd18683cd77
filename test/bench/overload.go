package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/cmd/workload"
	"github.com/cairndb/cairn/test/cluster"
)

// introductions/overload.md describes the workload.
const (
	overloadConnections = 900
	overloadDeadline    = 300 * time.Millisecond
	overloadWarmUp      = time.Second
	overloadSchema      = `CREATE TABLE items AS SELECT i FROM generate_series(1, 10000) AS i;
		CREATE TABLE totals (id int PRIMARY KEY, total bigint);
		INSERT INTO totals SELECT generate_series(-1, 1000), 0; ANALYZE`
	overloadStatement = `UPDATE totals SET total = (SELECT count(DISTINCT md5(i::text)) FROM items) WHERE id = %d`
)

// overloadPoint is the result at one offered load.
type overloadPoint struct {
	factor, goodput, dropped, unreachable float64 // goodput and dropped are per second
	p99, probe                            time.Duration
}

// overloadClients sends the load to the first node of a cluster.
type overloadClients struct {
	owner   *owner
	cluster *cluster.Cluster
	conns   []*pgx.Conn
}

// overload measures goodput with and without admission control, and writes the page and its chart.
func (m *measurement) overload() error {
	if m.out == flag.Lookup("out").DefValue {
		m.out = "docs/benchmarks/overload.md"
	}
	o := &owner{log: m.log}
	defer o.end()
	var capacity float64
	var series [2][]overloadPoint
	load := loadAverage()
	if err := o.attempt(func() {
		c := startOverload(o)
		capacity = c.capacity(m.duration)
		for i, setting := range overloadSettings {
			for _, conn := range c.conns {
				c.execute(conn, "SET statement_timeout = 250; SET admission_control = "+setting)
			}
			for _, factor := range []float64{0.5, 1, 2, 4, 7, 10} {
				p := c.offer(factor*capacity, 2*m.duration)
				p.factor = factor
				series[i] = append(series[i], p)
				fmt.Fprint(m.log, p.row(setting))
			}
		}
	}); err != nil {
		return err
	}
	return errors.Join(os.WriteFile(m.out, []byte(overloadPage(capacity, load, series)), 0o644),
		os.WriteFile(strings.TrimSuffix(m.out, ".md")+".svg", []byte(overloadChart(series)), 0o644))
}

func startOverload(o *owner) *overloadClients {
	c := &overloadClients{owner: o, cluster: cluster.StartCluster(o, 3)}
	c.cluster.WaitReplicated(o)
	for range overloadConnections {
		c.conns = append(c.conns, c.cluster.Nodes[0].Connect(o))
	}
	c.execute(c.conns[0], overloadSchema)
	return c
}

func (c *overloadClients) execute(conn *pgx.Conn, text string) {
	_, err := conn.Exec(context.Background(), text)
	c.owner.check(err)
}

// transact runs one transaction on a connection. A timeout is not an error.
func (c *overloadClients) transact(conn int) (committed bool, err error) {
	_, err = c.conns[conn].Exec(context.Background(), fmt.Sprintf(overloadStatement, conn))
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && (e.Code == "57014" || e.Code == "40003") {
		return false, nil
	}
	return err == nil, err
}

// capacity returns the transactions per second of a few clients that never pause.
func (c *overloadClients) capacity(d time.Duration) float64 {
	var clients errgroup.Group
	var count atomic.Int64
	began := time.Now()
	for conn := range 8 {
		clients.Go(func() (err error) {
			for ; err == nil && time.Since(began) < d; count.Add(1) {
				_, err = c.transact(conn)
			}
			return err
		})
	}
	c.owner.check(clients.Wait())
	return float64(count.Load()) / time.Since(began).Seconds()
}

// offer begins rate transactions per second, and counts those that end within the d after the warm-up.
func (c *overloadClients) offer(rate float64, d time.Duration) (p overloadPoint) {
	idle := make(chan int, len(c.conns))
	for conn := range c.conns {
		idle <- conn
	}
	var running errgroup.Group
	var mu sync.Mutex // guards p.goodput and latencies
	var latencies workload.Histogram
	prober := c.cluster.Nodes[1].Connect(c.owner)
	from := time.Now().Add(overloadWarmUp)
	until := from.Add(d)
	running.Go(func() error { return c.probe(prober, until, &p) })
	for due := time.Now(); due.Before(until); due = due.Add(time.Duration(float64(time.Second) / rate)) {
		if time.Sleep(time.Until(due)); len(idle) == 0 {
			p.dropped += 1 / (overloadWarmUp + d).Seconds()
			continue
		}
		conn := <-idle
		running.Go(func() error {
			committed, err := c.transact(conn)
			idle <- conn
			mu.Lock()
			defer mu.Unlock()
			now := time.Now()
			if committed && now.Sub(due) <= overloadDeadline && now.After(from) && now.Before(until) {
				p.goodput += 1 / d.Seconds()
				latencies.Add(now.Sub(due), 1)
			}
			return err
		})
	}
	c.owner.check(running.Wait())
	p.p99 = latencies.Quantile(0.99)
	return p
}

// probe sets p.probe and p.unreachable.
func (c *overloadClients) probe(conn *pgx.Conn, until time.Time, p *overloadPoint) error {
	for i := 0; time.Now().Before(until); i++ {
		began := time.Now()
		if _, err := conn.Exec(context.Background(), "UPDATE totals SET total = total + 1 WHERE id = -1"); err != nil {
			return err
		}
		p.probe = max(p.probe, time.Since(began))
		if i%10 == 0 {
			unreachable, ok := c.cluster.Nodes[1].Metric("cairn_nodes_unreachable")
			if !ok {
				return errors.New("the second node does not report its metrics")
			}
			p.unreachable = max(p.unreachable, unreachable)
		}
		time.Sleep(50 * time.Millisecond)
	}
	return nil
}
