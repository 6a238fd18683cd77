package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/cairndb/cairn/cmd/workload"
)

// longRun is the duration of the workloads whose leases or caches need several seconds to settle.
const longRun = 20 * time.Second

// These sizes take more than 4 GB.
const largeScale, largeWarehouses = 340, 50

// spreadFamilies run on three nodes, with much data in the ranges that Cairn chooses, or with little data that is split
// by hand.
var spreadFamilies = []family{
	{
		name: "4 GB pgbench", nodes: 3, needs: "pgbench", from: "PostgreSQL", flags: largeCaches,
		load:      func(ctx context.Context, s *server) error { return initializePgbench(ctx, s, largeScale) },
		workloads: clusterJobs(),
	},
	{
		name: "4 GB TPC-C", nodes: 3, flags: largeCaches,
		load:      func(ctx context.Context, s *server) error { return loadWarehouses(ctx, s, largeWarehouses) },
		workloads: []job{longTPCC(largeWarehouses)},
	},
	{
		name: "spread pgbench", nodes: 3, needs: "pgbench", from: "PostgreSQL",
		load:      func(ctx context.Context, s *server) error { return loadSpreadPgbench(ctx, s, 12) },
		workloads: clusterJobs(),
	},
	{name: "spread TPC-C", nodes: 3, load: loadSpreadTPCC, workloads: []job{longTPCC(10)}},
}

// largeCaches gives each of the six servers the same memory, because their defaults differ widely.
var largeCaches = [2][]string{{"--cache=2GiB"}, {"shared_buffers=2GB", "max_wal_size=4GB"}}

func longTPCC(warehouses int) job {
	return job{
		name: fmt.Sprint(warehouses, " warehouses"), unit: perSecond, clients: []int{chartClients}, duration: longRun,
		run: ours(func() (workload.Workload, error) { return &workload.TPCC{}, nil }),
	}
}

// clusterJobs returns pgbench's scripts with clients on all nodes, and then on one, to which the leases move.
func clusterJobs() (all []job) {
	for _, where := range []string{"all nodes", "one node"} {
		for _, s := range []script{selectOnly, simpleUpdate, tpcb} {
			j := job{
				name: s.name + ", clients on " + where, unit: perSecond, clients: []int{chartClients},
				duration: longRun, run: pgbench("-b", s.builtin, "-M", "prepared"),
			}
			if where == "all nodes" {
				j.clients, j.duration, j.run = []int{peerClients}, longRun/2, onAllNodes(j.run)
			}
			all = append(all, j)
		}
	}
	return all
}

// onAllNodes divides the clients of a workload among three load generators, each of which uses the next node.
func onAllNodes(run runner) runner {
	return func(ctx context.Context, s *server, clients int, d time.Duration) (sample, error) {
		var parts [3]sample
		var generators errgroup.Group
		for i := range parts {
			one := &server{urls: []string{s.url()}}
			generators.Go(func() (err error) {
				parts[i], err = run(ctx, one, clients/len(parts), d)
				return err
			})
		}
		if err := generators.Wait(); err != nil {
			return sample{}, err
		}
		total := sample{latencies: &workload.Histogram{}}
		for _, p := range parts {
			total.value, total.count, total.failed = total.value+p.value, total.count+p.count, total.failed+p.failed
			total.latencies.Merge(p.latencies)
		}
		return total, nil
	}
}

// splitEvenly returns the statement that gives a table or an index its own ranges, which divide the values from 0 to
// last evenly.
func splitEvenly(object string, last, ranges int) string {
	var bounds []string
	for i := range ranges {
		bounds = append(bounds, fmt.Sprintf("(%d)", i*last/ranges))
	}
	return "ALTER " + object + " SPLIT AT VALUES " + strings.Join(bounds, ", ")
}

// spread runs statements that split ranges, and waits until the nodes hold about equally many leases. It does nothing
// on PostgreSQL.
func (s *server) spread(ctx context.Context, splits ...string) error {
	if s.name != "Cairn" {
		return nil
	}
	if err := s.execute(ctx, splits...); err != nil {
		return err
	}
	conn, err := pgx.Connect(ctx, s.url())
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	for even := false; !even && err == nil; time.Sleep(time.Second) {
		err = conn.QueryRow(ctx, `SELECT count(*) = $1 AND max(leases) - min(leases) <= 3
			FROM (SELECT count(*) AS leases FROM cairn.ranges GROUP BY leaseholder) n`, len(s.urls)).Scan(&even)
	}
	return err
}

// loadSpreadPgbench splits the accounts into the given number of ranges, and gives each other table a range of its own.
func loadSpreadPgbench(ctx context.Context, s *server, ranges int) error {
	if err := loadPgbench(ctx, s); err != nil {
		return err
	}
	return s.spread(ctx, splitEvenly("TABLE pgbench_accounts", accounts, ranges),
		splitEvenly("TABLE pgbench_branches", 0, 1), splitEvenly("TABLE pgbench_tellers", 0, 1),
		splitEvenly("TABLE pgbench_history", 0, 1))
}

// loadSpreadTPCC splits each table and index that begins with the warehouse into three ranges.
func loadSpreadTPCC(ctx context.Context, s *server) error {
	if err := loadTPCC(ctx, s); err != nil {
		return err
	}
	splits := []string{splitEvenly("TABLE item", 0, 1), splitEvenly("TABLE history", 0, 1)}
	for _, object := range []string{
		"TABLE warehouse", "TABLE district", "TABLE customer", "TABLE orders", "TABLE new_order", "TABLE order_line",
		"TABLE stock", "INDEX customer_name", "INDEX orders_customer",
	} {
		splits = append(splits, splitEvenly(object, 12, 3))
	}
	return s.spread(ctx, splits...)
}

// usedJobs is the number of jobs that have passed through the used queue before it is measured.
const usedJobs = 1_000_000

// queueFamily measures job queues. Each transaction adds a job and takes the oldest one that is not locked.
var queueFamily = family{
	name: "queue", nodes: 1, needs: "pgbench", from: "PostgreSQL", load: loadQueues,
	workloads: []job{
		queueJob("fresh, one worker", "fresh", "true", 1),
		queueJob("after a million jobs, one worker", "used", "true", 1),
		queueJob("after a million jobs, eight workers", "used", "true", chartClients),
		queueJob("the same, through a partial index", "used", "state = 'new'", chartClients),
	},
}

func queueJob(name, table, condition string, clients int) job {
	order := "id"
	if condition != "true" {
		order = "run_at, id"
	}
	return job{name: name, unit: perSecond, clients: []int{clients}, run: pgbenchScript(fmt.Sprintf(
		"INSERT INTO %[1]s (payload) VALUES ('job');\nDELETE FROM %[1]s WHERE id = "+
			"(SELECT id FROM %[1]s WHERE %[2]s ORDER BY %[3]s LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING payload;",
		table, condition, order))}
}

// loadQueues leaves 1,000 jobs in each queue. PostgreSQL's queues are vacuumed, and Cairn keeps the deleted jobs.
func loadQueues(ctx context.Context, s *server) (err error) {
	const perStatement = 10_000
	add := "INSERT INTO %s (payload) SELECT 'job' FROM generate_series(1, %d)"
	for table, jobs := range map[string]int{"fresh": 0, "used": usedJobs} {
		statements := []string{
			"CREATE TABLE " + table + ` (id bigserial PRIMARY KEY, state text NOT NULL DEFAULT 'new',
				run_at timestamptz NOT NULL DEFAULT now(), payload text)`,
			"CREATE INDEX ON " + table + " (run_at, id) WHERE state = 'new'",
		}
		for range jobs / perStatement {
			statements = append(statements, fmt.Sprintf(add, table, perStatement), "DELETE FROM "+table)
		}
		statements = append(statements, fmt.Sprintf(add, table, 1000), "VACUUM ANALYZE "+table)
		err = errors.Join(err, s.execute(ctx, statements...))
	}
	return err
}
