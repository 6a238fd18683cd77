package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cairndb/cairn/cmd/workload"
)

// tpch returns the family of TPC-H queries, which one client runs.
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

// tpchPattern returns a regular expression that selects the workloads of the given queries.
func tpchPattern(numbers []int) string {
	var names []string
	for _, n := range numbers {
		names = append(names, tpchName(n))
	}
	return "/(" + strings.Join(names, "|") + ")$"
}
