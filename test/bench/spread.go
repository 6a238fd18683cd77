package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/workload"
)

// longRun is the duration of the workloads whose leases or caches need several seconds to settle.
const longRun = 20 * time.Second

// spreadFamilies run on three nodes with data in many ranges, as it would be in production.
var spreadFamilies = []family{
	{
		name: "spread pgbench", nodes: 3, needs: "pgbench", from: "Debian's postgresql-15",
		load: func(ctx context.Context, s *server) error { return loadSpreadPgbench(ctx, s, 12) },
		workloads: []job{
			spreadJob(selectOnly), spreadJob(simpleUpdate), spreadJob(tpcb),
		},
	},
	{name: "spread TPC-C", nodes: 3, load: loadSpreadTPCC, workloads: []job{{
		name: "10 warehouses", unit: perSecond, clients: []int{chartClients}, duration: longRun,
		run: ours(func() (workload.Workload, error) { return &workload.TPCC{}, nil }),
	}}},
}

func spreadJob(s script) job {
	return job{
		name: s.name, unit: perSecond, clients: []int{chartClients}, duration: longRun,
		run: pgbench("-b", s.builtin, "-M", "prepared"),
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
	name: "queue", nodes: 1, needs: "pgbench", from: "Debian's postgresql-15", load: loadQueues,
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
