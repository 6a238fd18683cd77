package main

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/cairndb/cairn/cmd/workload"
)

// scaleOutWarehouses is divisible by all of scaleOutSizes.
const scaleOutWarehouses, warehousesPerNode = 45, 5

func fixedTPCC(s *server) []scaleOutPoint { return scaleOutTPCC(s, "TPC-C, fixed", scaleOutWarehouses) }

func growingTPCC(s *server) []scaleOutPoint {
	return scaleOutTPCC(s, "TPC-C, growing", warehousesPerNode*len(s.urls))
}

// traffic counts the work of all nodes that distribution causes.
type traffic struct{ distributedCommits, entries, syncs, remoteBatches float64 }

func (s *server) trafficSince(t traffic) traffic {
	return traffic{
		distributedCommits: s.counter("cairn_txn_distributed_commits_total") - t.distributedCommits,
		entries:            s.counter("cairn_raft_proposal_duration_seconds_count") - t.entries,
		syncs:              s.counter("cairn_raft_log_sync_duration_seconds_count") - t.syncs,
		remoteBatches:      s.counter("cairn_rpc_batch_duration_seconds_count") - t.remoteBatches,
	}
}

// scaleOutTPCC measures TPC-C on colocated tables, with each client on the node of its warehouse. Each warehouse has a
// range of its own, which is the worst case for one-phase commits.
func scaleOutTPCC(s *server, name string, count int) []scaleOutPoint {
	ctx, o := context.Background(), s.owner
	pools := map[int]*pgxpool.Pool{}
	for _, url := range s.urls {
		pool, err := workload.Connect(ctx, url, count)
		o.check(err)
		defer pool.Close()
		var node int
		o.check(pool.QueryRow(ctx, "SELECT id FROM cairn.nodes WHERE is_gateway").Scan(&node))
		pools[node] = pool
	}
	scale := workload.TPCCScale{Warehouses: count, Customers: 100, Items: 5000} // Nine nodes must fit into memory.
	o.check(workload.LoadTPCC(ctx, pools[1], scale, func(string) {}))
	o.check(workload.ColocateTPCC(ctx, pools[1]))
	o.check(s.spread(ctx, splitEvenly("TABLE warehouse", count+1, count+1)))
	s.settle(ctx)
	options := workload.Options{Clients: count, Duration: longRun}
	var summary *workload.Summary
	var w work
	var t traffic
	for range 2 { // The first run warms up, and lets the leases settle.
		homes, err := homesOf(ctx, pools[1])
		o.check(err)
		options.PoolOf = func(client int) *pgxpool.Pool { return pools[homes[client]] }
		options.Seed++
		before := s.trafficSince(traffic{})
		w = s.workDuring(func() { summary, err = workload.Run(ctx, pools[1], &workload.TPCC{}, options) })
		o.check(err)
		t = s.trafficSince(before)
	}
	o.check(workload.CheckTPCC(ctx, pools[1], func(string) {}))
	writing := summary.Kinds["new order"].Count() + summary.Kinds["payment"].Count() + summary.Kinds["delivery"].Count()
	all := float64(summary.Latencies.Count())
	return []scaleOutPoint{{
		nodes: len(s.urls), script: name, busiest: w.busiest(),
		microseconds: float64(w.total()/time.Microsecond) / all,
		remark: fmt.Sprintf("%.0f%% in one phase; %.1f Raft entries, %.1f syncs, %.1f remote requests",
			100-100*t.distributedCommits/float64(writing), t.entries/all, t.syncs/all, t.remoteBatches/all),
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
