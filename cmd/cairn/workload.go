package main

import (
	"context"
	"errors"
	"fmt"
	"os/signal"
	"runtime"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/workload"
)

func workloadCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "workload",
		Short: "Load and run the YCSB, TPC-C and TPC-H benchmarks",
		Long: `Load and run standard benchmarks against Cairn or any other server that
implements the PostgreSQL protocol:

  ycsb  reads and updates of single rows with skewed access, in six mixes
  tpcc  the five order-processing transactions of TPC-C, without wait times
  tpch  the 22 analytical queries of TPC-H

Load a workload's tables once, and then run it any number of times:

  cairn workload init ycsb --url=postgresql://postgres@127.0.0.1:26257/postgres
  cairn workload run ycsb --mix=a --clients=8 --duration=30s

  cairn workload init tpcc --warehouses=10
  cairn workload run tpcc --clients=20 --duration=1m
  cairn workload check tpcc

  cairn workload init tpch --scale=0.1
  cairn workload run tpch --queries=1,6

A transaction that fails with 40001 or 40P01 is retried, and its latency includes
the retries. Any other error ends the run.`,
	}
	initialize := &cobra.Command{
		Use:   "init",
		Short: "Create and load a workload's tables",
		Long:  "Create and load a workload's tables. Existing tables with the same names are dropped first.",
	}
	run := &cobra.Command{
		Use:   "run",
		Short: "Run a workload and report its throughput and latency",
		Long: `Run a workload on the tables that "cairn workload init" has created. The command
prints its progress every second. At the end it prints the median, 95th and 99th
percentile latency of each kind of transaction. Ctrl-C ends the run early.`,
	}
	check := &cobra.Command{
		Use:   "check",
		Short: "Check the consistency of a workload's tables",
		Long: "Check the invariants that a workload's transactions must preserve. The tables must not be modified " +
			"during the check.",
	}
	initialize.AddCommand(initYCSBCommand(), initTPCCCommand(), initTPCHCommand())
	run.AddCommand(runYCSBCommand(), runTPCCCommand(), runTPCHCommand())
	check.AddCommand(checkTPCCCommand())
	cmd.AddCommand(initialize, run, check)
	return cmd
}

const defaultWorkloadURL = "postgresql://postgres@127.0.0.1:26257/postgres"

// workloadAction makes cmd call do with a connection pool for --url. The context ends on SIGINT or SIGTERM.
func workloadAction(
	cmd *cobra.Command, connections func() int, do func(context.Context, *pgxpool.Pool) error,
) *cobra.Command {
	url := cmd.Flags().String("url", defaultWorkloadURL, "`address` of the server and its database")
	cmd.Args = cobra.NoArgs
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
		defer stop()
		pool, err := workload.Connect(ctx, *url, connections())
		if err != nil {
			return err
		}
		defer pool.Close()
		return do(ctx, pool)
	}
	return cmd
}

// initAction makes cmd load a workload's tables.
func initAction(cmd *cobra.Command, load func(context.Context, *pgxpool.Pool, func(string)) error) *cobra.Command {
	return workloadAction(cmd, func() int { return 2 * runtime.NumCPU() },
		func(ctx context.Context, pool *pgxpool.Pool) error {
			began := time.Now()
			if err := load(ctx, pool, func(done string) { fmt.Fprintln(cmd.OutOrStdout(), done) }); err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "loaded in %.1f s\n", time.Since(began).Seconds())
			return nil
		})
}

// runAction makes cmd run the workload that choose returns. choose may modify the options.
func runAction(
	cmd *cobra.Command, clients int, choose func(*workload.Options) (workload.Workload, error),
) *cobra.Command {
	o := workload.Options{}
	f := cmd.Flags()
	f.IntVar(&o.Clients, "clients", clients, "number of concurrent clients, each with its own connection")
	f.DurationVar(&o.Duration, "duration", 10*time.Second, "duration of the run")
	f.Int64Var(&o.Transactions, "transactions", 0,
		"stop after this many transactions in total, instead of after --duration")
	f.Uint64Var(&o.Seed, "seed", 1, "random seed")
	return workloadAction(cmd, func() int { return o.Clients }, func(ctx context.Context, pool *pgxpool.Pool) error {
		hasEnd := o.Transactions > 0 || (o.Transactions == 0 && o.Duration > 0)
		if o.Clients < 1 || !hasEnd {
			return errors.New("--clients and either --duration or --transactions must be positive")
		}
		w, err := choose(&o)
		if err != nil {
			return err
		}
		o.Progress = cmd.ErrOrStderr()
		summary, err := workload.Run(ctx, pool, w, o)
		if err != nil {
			return err
		}
		fmt.Fprintf(cmd.OutOrStdout(), "\n%s", summary)
		return nil
	})
}

func initYCSBCommand() *cobra.Command {
	rows := 100_000
	cmd := &cobra.Command{
		Use:   "ycsb [--rows=N]",
		Short: "Create and load the YCSB table",
		Long:  "Create and load the YCSB table, usertable. Each row has ten columns of 100 characters.",
	}
	cmd.Flags().IntVar(&rows, "rows", rows, "number of rows, of 1 kB each")
	return initAction(cmd, func(ctx context.Context, pool *pgxpool.Pool, _ func(string)) error {
		return workload.LoadYCSB(ctx, pool, rows)
	})
}

func runYCSBCommand() *cobra.Command {
	mix := "a"
	cmd := &cobra.Command{
		Use:   "ycsb [--mix=a]",
		Short: "Run one of YCSB's six mixes",
		Long: `Run one of YCSB's six mixes of operations on usertable:

  a  50% reads, 50% updates       d  95% reads of recent rows, 5% inserts
  b  95% reads, 5% updates        e  95% scans of up to 100 rows, 5% inserts
  c  only reads                   f  50% reads, 50% read-modify-writes`,
	}
	cmd.Flags().StringVar(&mix, "mix", mix, "a `letter` from a to f")
	return runAction(cmd, 8, func(*workload.Options) (workload.Workload, error) { return workload.NewYCSB(mix) })
}

func initTPCCCommand() *cobra.Command {
	scale := workload.SpecifiedTPCC(10)
	cmd := &cobra.Command{
		Use:   "tpcc [--warehouses=10]",
		Short: "Create and load the TPC-C tables",
		Long: `Create and load TPC-C's nine tables: warehouse, district, customer, history, orders,
new_order, order_line, item and stock. Each warehouse has half a million rows.
Fewer customers and items load faster, but do not conform to the specification.`,
	}
	f := cmd.Flags()
	f.IntVar(&scale.Warehouses, "warehouses", scale.Warehouses, "number of warehouses")
	f.IntVar(&scale.Customers, "customers", scale.Customers,
		"number of customers in each of a warehouse's ten districts")
	f.IntVar(&scale.Items, "items", scale.Items, "number of items that each warehouse stocks")
	colocate := f.Bool("colocate", false, "keep the rows of each warehouse in one range (only for Cairn)")
	return initAction(cmd, func(ctx context.Context, pool *pgxpool.Pool, say func(string)) error {
		if err := workload.LoadTPCC(ctx, pool, scale, say); err != nil || !*colocate {
			return err
		}
		say("colocating the tables")
		return workload.ColocateTPCC(ctx, pool)
	})
}

func runTPCCCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "tpcc",
		Short: "Run TPC-C's five transactions",
		Long: `Run TPC-C's five transactions in the specified mix, without keying and think
times. The clients are distributed over the warehouses. The number of new orders
per minute corresponds to TPC-C's metric tpmC.`,
	}
	return runAction(cmd, 8, func(*workload.Options) (workload.Workload, error) { return &workload.TPCC{}, nil })
}

func initTPCHCommand() *cobra.Command {
	scale := 1.0
	cmd := &cobra.Command{
		Use:   "tpch [--scale=1]",
		Short: "Create and load the TPC-H tables",
		Long: `Create and load TPC-H's eight tables: region, nation, part, supplier, partsupp,
customer, orders and lineitem. They have primary keys and indexes on their foreign
keys. At scale 1 they have 8.7 million rows and take about 1 GB. The data is
deterministic.`,
	}
	cmd.Flags().Float64Var(&scale, "scale", scale, "scale factor, a multiple of 0.01")
	return initAction(cmd, func(ctx context.Context, pool *pgxpool.Pool, say func(string)) error {
		return workload.LoadTPCH(ctx, pool, scale, say)
	})
}

func runTPCHCommand() *cobra.Command {
	queries, drawn := "all", false
	cmd := &cobra.Command{
		Use:   "tpch [--queries=all]",
		Short: "Run TPC-H's queries",
		Long: `Run TPC-H's queries with the specification's validation parameters. Each query
runs once unless --duration or --transactions is given.`,
	}
	cmd.Flags().StringVar(&queries, "queries", queries, "comma-separated query `numbers` from 1 to 22")
	cmd.Flags().BoolVar(&drawn, "drawn", drawn, "use random parameters for each execution")
	return runAction(cmd, 1, func(o *workload.Options) (workload.Workload, error) {
		numbers, err := workload.TPCHNumbers(queries)
		if err != nil {
			return nil, err
		}
		if o.Transactions == 0 && !cmd.Flags().Changed("duration") {
			o.Transactions = int64(o.Clients * len(numbers))
		}
		return &workload.TPCH{Queries: numbers, Drawn: drawn}, nil
	})
}

func checkTPCCCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "tpcc",
		Short: "Check TPC-C's twelve consistency conditions",
		Long: `Check the twelve consistency conditions of the TPC-C specification (clause 3.3.2).
The tables must not be modified during the check.`,
	}
	return workloadAction(cmd, func() int { return 1 }, func(ctx context.Context, pool *pgxpool.Pool) error {
		return workload.CheckTPCC(ctx, pool, func(holds string) { fmt.Fprintln(cmd.OutOrStdout(), holds) })
	})
}
