package main

import (
	"fmt"
	"math"
	"strings"
)

// goal is a performance target with a minimum (must) and a desired value (goal).
type goal struct {
	text       string
	must, goal float64
	atMost     bool // lower values are better
	format     string
	measured   func(*Results) (float64, bool)
}

// goals are the project's performance targets.
var goals = []goal{
	{"three nodes, 4 GB, TPC-B", 0.85, 1, false, "%.2f", lowestRatio(throughOne("4 GB pgbench", tpcb))},
	{"three nodes, 4 GB, TPC-C", 0.7, 1, false, "%.2f", lowestRatio(Key{3, "4 GB TPC-C", "50 warehouses", 8})},
	{"three nodes, spread data, TPC-B", 0.7, 1, false, "%.2f", lowestRatio(throughOne("spread pgbench", tpcb))},
	{"the same with clients on all nodes, `-S`", 0.6, 0.8, false, "%.2f", lowestRatio(throughAll(selectOnly))},
	{"the same, `-N`", 0.5, 0.8, false, "%.2f", lowestRatio(throughAll(simpleUpdate))},
	{"the same, TPC-B", 0.45, 0.8, false, "%.2f", lowestRatio(throughAll(tpcb))},
	{"three nodes, spread data, TPC-C", 0.6, 1, false, "%.2f", lowestRatio(Key{3, "spread TPC-C", "10 warehouses", 8})},
	{"one node, TPC-C", 0.9, 1.2, false, "%.2f", lowestRatio(Key{1, "TPC-C", "10 warehouses", 8})},
	{"one node, YCSB A", 0.9, 1.2, false, "%.2f", lowestRatio(Key{1, "YCSB", "A", 8})},
	{"one node, sysbench `oltp_read_write` at `READ COMMITTED`", 0.9, 1.2, false, "%.2f", lowestRatio(readWrite(1))},
	{"three nodes, the same", 0.6, 1, false, "%.2f", lowestRatio(readWrite(3))},
	{
		"one node, eight `SKIP LOCKED` workers after a million jobs", 0.7, 1, false, "%.2f",
		lowestRatio(Key{1, "queue", "after a million jobs, eight workers", 8}),
	},
	{"one node, `-S` prepared, 8 clients", 1, 1.3, false, "%.2f", lowestRatio(on(1, "-S, prepared", 8))},
	{"one node, `-N` prepared, 8 clients", 1, 1.3, false, "%.2f", lowestRatio(on(1, "-N, prepared", 8))},
	{"one node, TPC-B prepared, 8 clients", 1, 1.3, false, "%.2f", lowestRatio(on(1, "TPC-B, prepared", 8))},
	{"the lowest of these three ratios with the simple protocol", 0.5, 1, false, "%.2f",
		lowestRatio(on(1, "-S, simple", 8), on(1, "-N, simple", 8), on(1, "TPC-B, simple", 8))},
	{
		"three nodes, all data in one range: the lowest of `-N` and TPC-B, prepared, 8 and 32 clients",
		0.4, 1, false, "%.2f",
		lowestRatio(on(3, "-N, prepared", 8), on(3, "-N, prepared", 32), on(3, "TPC-B, prepared", 8),
			on(3, "TPC-B, prepared", 32)),
	},
	{"p99 / p50 with 32 clients, one node: the highest of `-S`, `-N` and TPC-B, prepared", 10, 4, true, "%.1f", spread},
	{"COPY of 1M `pgbench_accounts` rows, one node", 0.5, 1, false, "%.2f", lowestRatio(Key{1, "bulk", "COPY", 1})},
	{"CREATE INDEX on those rows", 0.5, 1, false, "%.2f", lowestRatio(Key{1, "bulk", "CREATE INDEX", 1})},
	{"hot row: 32 clients update one row", 0.3, 1, false, "%.2f", lowestRatio(on(1, "hot row", 32))},
	{"time from start to the first query result, one node", 1, 1, true, "%.2f s", value(on(1, "start", 0))},
	{
		"memory of a node in an hour of TPC-B with `--cache=256MiB`", 1024, 1024, true, "%.0f MiB",
		value(Key{1, "an hour", "memory after TPC-B", 0}),
	},
	{"processor time of three idle nodes in total", 2, 2, true, "%.1f%% of a core", value(on(3, "idle CPU", 0))},
	{
		"1 to 64 clients, the lowest throughput beyond the peak / the peak; the lowest of `-S`, `-N` and TPC-B", 0.9,
		0.9, false, "%.2f",
		value(scaled("1 to 64 clients", selectOnly), scaled("1 to 64 clients", simpleUpdate),
			scaled("1 to 64 clients", tpcb)),
	},
	{"10M rows / 1M rows, `-S`", 0.8, 0.8, false, "%.2f", value(scaled("10M rows", selectOnly))},
}

// on returns the key of a pgbench workload.
func on(nodes int, workload string, clients int) Key { return Key{nodes, "pgbench", workload, clients} }

func throughOne(family string, s script) Key {
	return Key{3, family, s.name + ", clients on one node", 8}
}

func throughAll(s script) Key {
	return Key{3, "spread pgbench", s.name + ", clients on all nodes", peerClients}
}

func readWrite(nodes int) Key {
	return Key{nodes, "sysbench", "oltp_read_write, both at READ COMMITTED", 8}
}

// lowestRatio returns the lowest ratio of several rows, if all are measured.
func lowestRatio(keys ...Key) func(*Results) (float64, bool) {
	return func(r *Results) (float64, bool) {
		lowest := 0.0
		for i, k := range keys {
			row := r.find(k)
			if row == nil || row.Postgres.Value == 0 {
				return 0, false
			}
			if ratio := row.ratio(); i == 0 || ratio < lowest {
				lowest = ratio
			}
		}
		return lowest, true
	}
}

// value returns Cairn's lowest figure of several rows, if all are measured.
func value(keys ...Key) func(*Results) (float64, bool) {
	return func(r *Results) (float64, bool) {
		lowest := math.Inf(1)
		for _, k := range keys {
			row := r.find(k)
			if row == nil || row.Cairn.Error != "" {
				return 0, false
			}
			lowest = min(lowest, row.Cairn.Value)
		}
		return lowest, true
	}
}

func spread(r *Results) (float64, bool) {
	highest := 0.0
	for _, workload := range []string{"-S, prepared", "-N, prepared", "TPC-B, prepared"} {
		row := r.find(on(1, workload, 32))
		if row == nil || row.Cairn.P50 == 0 {
			return 0, false
		}
		highest = max(highest, row.Cairn.P99/row.Cairn.P50)
	}
	return highest, true
}

// row formats the goal as a row of the table.
func (g *goal) row(r *Results) string {
	show := func(v float64) string { return fmt.Sprintf(g.format, v) }
	measured, reached := "not measured", ""
	if v, ok := g.measured(r); ok {
		measured = show(v)
		sign := 1.0
		if g.atMost {
			sign = -1
		}
		switch {
		case sign*v >= sign*g.goal:
			reached = "goal"
		case sign*v >= sign*g.must:
			reached = "minimum"
		default:
			reached = "**neither**"
		}
	}
	return fmt.Sprintf("| %s | %s | %s | %s | %s |\n", g.text, show(g.must), show(g.goal), measured, reached)
}

// goalsTable compares the results with the goals. It is for developers, so it is printed and not part of the page.
func goalsTable(r *Results) string {
	var b strings.Builder
	b.WriteString("\n| | minimum | goal | measured | reached |\n|---|---|---|---|---|\n")
	for _, g := range goals {
		b.WriteString(g.row(r))
	}
	return b.String()
}
