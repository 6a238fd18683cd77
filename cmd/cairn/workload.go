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
		Short: "Load known benchmarks' tables into a server and run their transactions",
		Long: `Load the tables of a known benchmark and run its transactions, against Cairn or
anything else that speaks Postgres' protocol:

  ycsb  single rows of a large table, of which few are asked for often; six mixes:
          a  half reads, half updates       d  reads of the newest rows, 5% inserts
          b  5% updates                     e  scans of up to 100 rows, 5% inserts
          c  reads only                     f  half of them read, then change in one transaction
  tpcc  clients of wholesale warehouses enter, pay, deliver and look after orders:
        the five transactions of TPC-C in its mix, without its waiting times
  tpch  the 22 questions that TPC-H asks about the orders of a few years: large scans,
        joins and aggregates

First the tables, then as many runs as you like:

  cairn workload init ycsb --url=postgresql://postgres@127.0.0.1:26257/postgres
  cairn workload run ycsb --mix=a --clients=8 --duration=30s

  cairn workload init tpcc --warehouses=10
  cairn workload run tpcc --clients=20 --duration=1m
  cairn workload check tpcc

  cairn workload init tpch --scale=0.1
  cairn workload run tpch --queries=1,6

A transaction that meets another one (40001, 40P01) is run again, as programs
should do it too (package txn/retry); its latency includes that. Any other error
ends the run.`,
	}
	initialize := &cobra.Command{
		Use:   "init",
		Short: "Make a workload's tables and fill them",
		Long:  "Make a workload's tables and fill them. Tables of the same names are dropped before.",
	}
	run := &cobra.Command{
		Use:   "run",
		Short: "Run a workload's transactions and tell how long they took",
		Long: `Run a workload's transactions on tables that "cairn workload init" has made. Each
second a line tells how it goes; a table at the end has the median, the 95th and
the 99th percentile of each kind of transaction. Ctrl-C ends the run earlier.`,
	}
	check := &cobra.Command{
		Use:   "check",
		Short: "Look whether a workload's tables agree with each other",
		Long: "Look whether a workload's tables agree with each other, as transactions promise. Nobody may change " +
			"them meanwhile.",
	}
	initialize.AddCommand(initYCSBCommand(), initTPCCCommand(), initTPCHCommand())
	run.AddCommand(runYCSBCommand(), runTPCCCommand(), runTPCHCommand())
	check.AddCommand(checkTPCCCommand())
	cmd.AddCommand(initialize, run, check)
	return cmd
}

const defaultWorkloadURL = "postgresql://postgres@127.0.0.1:26257/postgres"

// workloadAction runs do with connections to the server that --url names, until
// it ends or is interrupted.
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

// initAction loads a workload's tables.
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

// runAction runs a workload, which choose may change the options for.
func runAction(
	cmd *cobra.Command, clients int, choose func(*workload.Options) (workload.Workload, error),
) *cobra.Command {
	o := workload.Options{}
	f := cmd.Flags()
	f.IntVar(&o.Clients, "clients", clients, "how many clients work at once, each on a connection of its own")
	f.DurationVar(&o.Duration, "duration", 10*time.Second, "how long they work")
	f.Int64Var(&o.Transactions, "transactions", 0, "end after this many transactions of all clients instead")
	f.Uint64Var(&o.Seed, "seed", 1, "what the clients draw their work from")
	return workloadAction(cmd, func() int { return o.Clients }, func(ctx context.Context, pool *pgxpool.Pool) error {
		if o.Clients < 1 || o.Transactions < 0 || o.Transactions == 0 && o.Duration <= 0 {
			return errors.New("--clients, and --duration or --transactions, must be more than nothing")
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
		Short: "Make YCSB's table",
		Long:  "Make YCSB's table, usertable: rows of ten columns with 100 letters each.",
	}
	cmd.Flags().IntVar(&rows, "rows", rows, "how many rows of 1 kB")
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

  a  half reads, half updates       d  reads of the newest rows, 5% inserts
  b  5% updates                     e  scans of up to 100 rows, 5% inserts
  c  reads only                     f  half of them read, then change in one transaction`,
	}
	cmd.Flags().StringVar(&mix, "mix", mix, "a `letter` from a to f")
	return runAction(cmd, 8, func(*workload.Options) (workload.Workload, error) { return workload.NewYCSB(mix) })
}

func initTPCCCommand() *cobra.Command {
	scale := workload.SpecifiedTPCC(10)
	cmd := &cobra.Command{
		Use:   "tpcc [--warehouses=10]",
		Short: "Make TPC-C's nine tables",
		Long: `Make TPC-C's nine tables: warehouse, district, customer, history, orders, new_order,
order_line, item and stock. A warehouse has half a million rows. With less than
the specified customers and items it is no TPC-C, but quick to try.`,
	}
	f := cmd.Flags()
	f.IntVar(&scale.Warehouses, "warehouses", scale.Warehouses, "how many warehouses")
	f.IntVar(&scale.Customers, "customers", scale.Customers,
		"how many customers each of a warehouse's ten districts has")
	f.IntVar(&scale.Items, "items", scale.Items, "how many items there are, and each warehouse has")
	return initAction(cmd, func(ctx context.Context, pool *pgxpool.Pool, say func(string)) error {
		return workload.LoadTPCC(ctx, pool, scale, say)
	})
}

func runTPCCCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "tpcc",
		Short: "Run TPC-C's five transactions",
		Long: `Run TPC-C's five transactions in the specified mix, without the times that its users
take to type and think. Clients are spread over the warehouses. The rate of new
orders a minute is what TPC-C calls tpmC.`,
	}
	return runAction(cmd, 8, func(*workload.Options) (workload.Workload, error) { return &workload.TPCC{}, nil })
}

func initTPCHCommand() *cobra.Command {
	scale := 1.0
	cmd := &cobra.Command{
		Use:   "tpch [--scale=1]",
		Short: "Make TPC-H's eight tables",
		Long: `Make TPC-H's eight tables, with their keys and indexes on what refers to others:
region, nation, part, supplier, partsupp, customer, orders and lineitem. At scale 1
they have 8.7 million rows and take about a gigabyte. The rows are always the same.`,
	}
	cmd.Flags().Float64Var(&scale, "scale", scale, "how large the tables are: a multiple of 0.01")
	return initAction(cmd, func(ctx context.Context, pool *pgxpool.Pool, say func(string)) error {
		return workload.LoadTPCH(ctx, pool, scale, say)
	})
}

func runTPCHCommand() *cobra.Command {
	queries, drawn := "all", false
	cmd := &cobra.Command{
		Use:   "tpch [--queries=all]",
		Short: "Run TPC-H's queries",
		Long: `Run TPC-H's queries, each once unless --duration or --transactions ask for more,
with the parameters that the specification has for validation.`,
	}
	cmd.Flags().StringVar(&queries, "queries", queries, "`numbers` from 1 to 22 with commas between them")
	cmd.Flags().BoolVar(&drawn, "drawn", drawn, "draw the parameters instead, others for each query")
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
		Short: "Look whether TPC-C's twelve conditions of consistency hold",
		Long: `Look whether the twelve conditions of consistency of TPC-C's specification (clause
3.3.2) hold. Nobody may change the tables meanwhile.`,
	}
	return workloadAction(cmd, func() int { return 1 }, func(ctx context.Context, pool *pgxpool.Pool) error {
		return workload.CheckTPCC(ctx, pool, func(holds string) { fmt.Fprintln(cmd.OutOrStdout(), holds) })
	})
}
