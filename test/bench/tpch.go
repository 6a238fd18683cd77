package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/cmd/workload"
)

// tpchCondition is a state in which the servers run the queries.
type tpchCondition struct {
	page, introduction string
	restarts, writes   bool
}

var tpchConditions = map[string]tpchCondition{
	"warm":    {page: "docs/benchmarks/tpch.md", introduction: tpchIntroduction},
	"cold":    {page: "docs/benchmarks/tpch-cold.md", introduction: tpchColdIntroduction, restarts: true},
	"writers": {page: "docs/benchmarks/tpch-writers.md", introduction: tpchWritersIntroduction, writes: true},
}

// tpch returns the family of TPC-H queries, which one client runs.
func tpch(scale float64, limit time.Duration, c tpchCondition) family {
	f := family{name: fmt.Sprintf("TPC-H, scale %g", scale), nodes: 1, flags: queryFlags,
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
	if !c.restarts && !c.writes {
		f.more = startDuckDB
	}
	sessions := sessions{}
	for number := 1; number <= workload.TPCHQueries; number++ {
		j := sessions.query(tpchName(number), workload.TPCHQuery(number, scale), limit)
		if c.restarts {
			j.before = func(ctx context.Context, s *server) error {
				delete(sessions, s)
				_, err := s.restart(ctx, "SELECT 1")
				return err
			}
		}
		if c.writes {
			j = besideWriter(j, scale)
		}
		f.workloads = append(f.workloads, j)
	}
	return f
}

// besideWriter returns a job that runs j while another client changes random rows of the five largest tables. The
// writer also runs for a second before j, so that j never finds the tables as an earlier query has left them.
func besideWriter(j job, scale float64) job {
	const pause = 20 * time.Millisecond
	random := func(rows float64) int { return 1 + rand.IntN(int(rows*scale)) }
	write := func(ctx context.Context, s *server, until <-chan struct{}) error {
		conn, err := pgx.Connect(ctx, s.url())
		if err != nil {
			return err
		}
		defer conn.Close(ctx)
		for ticks := time.Tick(pause); ; {
			_, err := conn.Exec(ctx, fmt.Sprintf(tpchWrites, random(187_500)*32+1, random(200_000), random(150_000)))
			if err != nil {
				return err
			}
			select {
			case <-until:
				return nil
			case <-ticks:
			}
		}
	}
	query := j.run
	j.before = func(ctx context.Context, s *server) error {
		second, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		return write(ctx, s, second.Done())
	}
	j.run = func(ctx context.Context, s *server, clients int, d time.Duration) (sample, error) {
		ended, written := make(chan struct{}), make(chan error)
		go func() { written <- write(ctx, s, ended) }()
		one, err := query(ctx, s, clients, d)
		close(ended)
		return one, errors.Join(err, <-written)
	}
	return j
}

// tpchWrites is a transaction on an order, a part and a customer. Order keys are sparse, but 32n + 1 always exists.
const tpchWrites = `UPDATE orders SET o_totalprice = o_totalprice + 1 WHERE o_orderkey = %[1]d;
	UPDATE lineitem SET l_extendedprice = l_extendedprice + 1 WHERE l_orderkey = %[1]d;
	UPDATE part SET p_retailprice = p_retailprice + 1 WHERE p_partkey = %[2]d;
	UPDATE partsupp SET ps_availqty = ps_availqty + 1 WHERE ps_partkey = %[2]d;
	UPDATE customer SET c_acctbal = c_acctbal + 1 WHERE c_custkey = %[3]d`

func tpchName(number int) string { return fmt.Sprintf("query %d", number) }

// tpchPattern returns a regular expression that selects the workloads of the given queries.
func tpchPattern(numbers []int) string {
	var names []string
	for _, n := range numbers {
		names = append(names, tpchName(n))
	}
	return "/(" + strings.Join(names, "|") + ")$"
}
