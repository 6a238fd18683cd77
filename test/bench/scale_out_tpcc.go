package main

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/cairndb/cairn/cmd/workload"
)

// scaleOutWarehouses is divisible by all of scaleOutSizes. The warehouses are small, so that nine nodes fit into
// memory.
var scaleOutWarehouses = workload.TPCCScale{Warehouses: 45, Customers: 100, Items: 5000}

// scaleOutTPCC measures TPC-C on colocated tables, with each client on the node of its warehouse. Each warehouse has a
// range of its own, which is the worst case for one-phase commits.
func scaleOutTPCC(s *server) []scaleOutPoint {
	ctx, o, count := context.Background(), s.owner, scaleOutWarehouses.Warehouses
	pools := map[int]*pgxpool.Pool{}
	for _, url := range s.urls {
		pool, err := workload.Connect(ctx, url, count)
		o.check(err)
		defer pool.Close()
		var node int
		o.check(pool.QueryRow(ctx, "SELECT id FROM cairn.nodes WHERE is_gateway").Scan(&node))
		pools[node] = pool
	}
	o.check(workload.LoadTPCC(ctx, pools[1], scaleOutWarehouses, func(string) {}))
	o.check(workload.ColocateTPCC(ctx, pools[1]))
	o.check(s.spread(ctx, splitEvenly("TABLE warehouse", count+1, count+1)))
	s.settle(ctx)
	options := workload.Options{Clients: count, Duration: longRun}
	var summary *workload.Summary
	var w work
	var distributed float64
	for range 2 { // The first run warms up, and lets the leases settle.
		homes, err := homesOf(ctx, pools[1])
		o.check(err)
		options.PoolOf = func(client int) *pgxpool.Pool { return pools[homes[client]] }
		options.Seed++
		before := s.counter("cairn_txn_distributed_commits_total")
		w = s.workDuring(func() { summary, err = workload.Run(ctx, pools[1], &workload.TPCC{}, options) })
		o.check(err)
		distributed = s.counter("cairn_txn_distributed_commits_total") - before
	}
	o.check(workload.CheckTPCC(ctx, pools[1], func(string) {}))
	writing := summary.Kinds["new order"].Count() + summary.Kinds["payment"].Count() + summary.Kinds["delivery"].Count()
	return []scaleOutPoint{{
		nodes: len(s.urls), script: "TPC-C", busiest: w.busiest(),
		microseconds: float64(w.total()/time.Microsecond) / float64(summary.Latencies.Count()),
		remark:       fmt.Sprintf("%.0f%% of the writers commit in one phase", 100-100*distributed/float64(writing)),
	}}
}

// homesOf returns the leaseholder of each warehouse, in order.
func homesOf(ctx context.Context, pool *pgxpool.Pool) ([]int, error) {
	rows, err := pool.Query(ctx, `SELECT leaseholder
		FROM warehouse JOIN cairn.ranges ON start_key LIKE '%/colocated/(' || w_id || ')' ORDER BY w_id`)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowTo[int])
}
