package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cairndb/cairn/cmd/workload"
)

// tpch are TPC-H's queries, asked by one client.
func tpch(scale float64, limit time.Duration) family {
	f := family{name: fmt.Sprintf("TPC-H, scale %g", scale), nodes: 1, more: startDuckDB,
		flags: queryFlags,
		load: func(ctx context.Context, s *server) error {
			if s.ask != nil {
				return loadDuckDB(ctx, s, scale)
			}
			pool, err := workload.Connect(ctx, s.url(), 2)
			if err != nil {
				return err
			}
			defer pool.Close()
			return workload.LoadTPCH(ctx, pool, scale, func(string) {})
		}}
	sessions := sessions{}
	for number := 1; number <= workload.TPCHQueries; number++ {
		f.workloads = append(f.workloads, sessions.query(tpchName(number), workload.TPCHQuery(number, scale), limit))
	}
	return f
}

func tpchName(number int) string { return fmt.Sprintf("query %d", number) }

// tpchPattern matches the workloads of queries.
func tpchPattern(numbers []int) string {
	var names []string
	for _, n := range numbers {
		names = append(names, tpchName(n))
	}
	return "/(" + strings.Join(names, "|") + ")$"
}

const tpchIntroduction = `# TPC-H

The 22 queries of TPC-H on one node of Cairn beside PostgreSQL 15 on the same machine, in one run, by turns (A B A B …), with the parameters that the specification
has for validation. Each figure is the median of the repetitions, in milliseconds; each ratio is Cairn's time : PostgreSQL's, so that less is better.
` + "`make bench-tpch`" + ` measures everything anew and writes this page; ` + "`SCALE=0.1`" + ` takes a few minutes, ` + "`QUERIES=1,6`" + ` measures some of them.

- One client asks, on one connection. Both have the same rows, keys and indexes (on what refers to other tables), and ran ANALYZE.
- Both are as durable as by default. PostgreSQL has ` + "`shared_buffers = 2GB`, `work_mem = 64MB`" + ` and two parallel workers for a query; Cairn is as it is by default.
- "CPU" is the processor time that the server's processes used for the query: it tells more than the time where others use the machine too.
- A query that takes too long is ended, and counted with the time that it was given ("1 failed").
- DuckDB, which is made for such queries alone, has the same tables in memory, without indexes; it says how far there is to go.

![Time as a multiple of PostgreSQL's](tpch.svg)
`
