package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/certs"
	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/kv/hlc"
)

// stopTimeout is how long a node may take to shut down in addition to node.Config.DrainTime.
const stopTimeout = 20 * time.Second

// storeUmask makes the files of a store private to their owner.
const storeUmask = 0o077

func startCommand() *cobra.Command {
	config := node.DefaultConfig()
	cmd := &cobra.Command{
		Use:   "start --store=DIR --join=RPCADDR,… (--insecure | --certs-dir=DIR)",
		Short: "Start a node of a cluster",
		Long: `Start a node. A node with an empty store waits until one of the --join addresses
belongs to a cluster, and then joins it. To create a new cluster, start its nodes
and run "cairn init" once. On later starts, the node uses --join only to find the
other nodes.

To run three nodes on one machine, open three terminals. In each one, set J and
start one node:

  J=127.0.0.1:26357,127.0.0.1:26358,127.0.0.1:26359
  cairn start --insecure --store=n1 --listen=127.0.0.1:26257 --rpc=127.0.0.1:26357 --http=127.0.0.1:8080 --join=$J
  cairn start --insecure --store=n2 --listen=127.0.0.1:26258 --rpc=127.0.0.1:26358 --http=127.0.0.1:8081 --join=$J
  cairn start --insecure --store=n3 --listen=127.0.0.1:26259 --rpc=127.0.0.1:26359 --http=127.0.0.1:8082 --join=$J

Then initialize the cluster and connect:

  cairn init --host=127.0.0.1:26357
  psql postgresql://postgres@127.0.0.1:26258/postgres

SIGTERM (or Ctrl-C) drains the node and stops it. The node first reports that it
is not ready (--drain-notice), then waits for its clients to disconnect
(--drain-pool-wait), and then for open transactions (--drain-timeout). It skips
the first two steps if no other node could take its clients. A second signal
stops it immediately. No acknowledged write is lost in either case. SIGHUP
reloads the certificates and --hba-file, and reopens --audit-log.

For a secure cluster, see "cairn cert --help".`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return run(cmd.Context(), config) },
	}
	hostFlags(cmd, &config)
	clusterFlags(cmd, &config)
	return cmd
}

func clusterFlags(cmd *cobra.Command, c *node.Config) {
	cmd.Flags().StringVar(&c.AdvertiseRPC, "advertise-rpc", "",
		"`address` at which other nodes reach this node, if it differs from --rpc")
	cmd.Flags().StringSliceVar(&c.Join, "join", nil,
		"RPC `addresses` of some of the cluster's nodes, which may include this node")
}

func startSingleNodeCommand() *cobra.Command {
	config := node.DefaultConfig()
	config.SingleNode = true
	cmd := &cobra.Command{
		Use:   "start-single-node (--insecure | --certs-dir=DIR) [--store=DIR]",
		Short: "Start a single-node cluster",
		Long: `Start a single-node cluster. It is initialized automatically on the first start.

  cairn start-single-node --insecure
  psql postgresql://postgres@127.0.0.1:26257/postgres

The data is kept in the directory --store and is available after a restart.

` + isolationHelp,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return run(cmd.Context(), config) },
	}
	hostFlags(cmd, &config)
	isolationFlag(cmd, &config.Initial)
	return cmd
}

// hostFlags adds the flags of a node that is not in a container.
func hostFlags(cmd *cobra.Command, c *node.Config) {
	commonFlags(cmd, c)
	f := cmd.Flags()
	f.StringVar(&c.StoreDir, "store", c.StoreDir, "`directory` for the node's data")
	f.BoolVar(&c.Insecure, "insecure", false, "disable TLS and authentication (loopback addresses only)")
	f.BoolVar(&c.InsecureRemote, "insecure-on-any-address", false,
		"allow --insecure on non-loopback addresses; anyone who can connect is a superuser")
}

func commonFlags(cmd *cobra.Command, c *node.Config) {
	f := cmd.Flags()
	f.StringVar(&c.SQLAddress, "listen", c.SQLAddress, "`address` for PostgreSQL clients")
	f.StringVar(&c.RPCAddress, "rpc", c.RPCAddress, "`address` for other nodes and for the cairn command")
	f.StringVar(&c.HTTPAddress, "http", c.HTTPAddress, "`address` of the web console, /health and /metrics")
	f.StringVar(&c.CertsDir, "certs-dir", "", "`directory` with ca.crt, node.crt and node.key; see cairn cert --help")
	f.StringVar(&c.StoreKeys.File, "store-key", "",
		"`file` with the key that encrypts the store, as 64 hexadecimal digits (default: no encryption)")
	f.StringVar(&c.StoreKeys.OldFile, "old-store-key", "", "`file` with the key that --store-key replaces")
	f.StringVar(&c.IdentFile, "ident-file", "",
		"`file` that maps identities to roles for --hba-file, in the format of pg_ident.conf")
	f.StringVar(&c.HBAFile, "hba-file", "",
		"`file` of authentication rules in the format of pg_hba.conf (default: TLS with a certificate or a password)")
	f.StringVar(&c.AuditLog, "audit-log", "",
		"`file` for records of logins, schema changes and grants, in JSON (default: a secure node's own log)")
	f.StringVar(&c.Locality, "locality", "",
		"location of the node for replica placement, from wide to narrow: `region=…,zone=…`")
	f.Var(&c.Ballast, "ballast",
		"`size` of the ballast file, which is deleted to free space if the disk fills up: bytes (1GiB), or "+
			"a percentage of the disk, capped at 256MiB")
	f.Var(&c.MaxMemory, "max-memory",
		"`size` of the memory that the node may use, if that is less than the machine or its cgroup has; "+
			"near the limit, large statements fail with 53200")
	f.Var(&c.Cache, "cache",
		"`size` of the block cache and the scan cache, in bytes (256MiB) or as a percentage of memory; "+
			"below 512MiB, there is no scan cache, and memtables and replication buffers are smaller")
	f.Var(&c.MaxSQLMemory, "max-sql-memory",
		"total `size` of query memory, in bytes or as a percentage of memory; larger queries spill to disk")
	f.Var(&c.MaxSQLDisk, "max-sql-disk",
		"total `size` of the temporary files of queries that spill, in bytes or as a percentage of the disk; "+
			"queries that exceed it fail with 53400")
	f.DurationVar(&c.MaxOffset, "max-offset", c.MaxOffset,
		"maximum clock offset between nodes; must be the same on all nodes")
	f.DurationVar(&c.DrainNotice, "drain-notice", c.DrainNotice,
		"how long a draining node admits clients after its health check has begun to fail")
	f.DurationVar(&c.DrainPoolWait, "drain-pool-wait", c.DrainPoolWait,
		"how long a draining node waits for pools to close their connections; should exceed a connection's lifetime")
	f.DurationVar(&c.DrainTimeout, "drain-timeout", c.DrainTimeout,
		"how long open transactions may continue at the end of a drain before they are rolled back")
	// Tests use this flag to simulate clock skew.
	f.Var((*clockOffset)(&c.Clock), "clock-offset", "`duration` by which the node's clock differs from the machine's")
	_ = f.MarkHidden("clock-offset")
	f.StringVar(&c.TraceEndpoint, "trace-endpoint", "",
		"`URL` to which OpenTelemetry traces are sent with OTLP over HTTP, such as http://localhost:4318")
	f.Float64Var(&c.TraceSampleRate, "trace-sample-rate", c.TraceSampleRate,
		"`fraction` of the statements that are traced if there is a --trace-endpoint")
	f.StringVar(&c.LogFormat, "log-format", c.LogFormat, "log format: human or json")
	f.StringVar(&c.LogLevel, "log-level", c.LogLevel, "minimum log level: debug, info, warn or error")
}

// clockOffset is a flag value that shifts the system clock by a duration.
type clockOffset hlc.PhysicalClock

// Set implements pflag.Value.
func (c *clockOffset) Set(text string) error {
	offset, err := time.ParseDuration(text)
	if err != nil {
		return err
	}
	*c = func() int64 { return hlc.SystemClock() + int64(offset) }
	return nil
}

// String implements pflag.Value.
func (*clockOffset) String() string { return "" }

// Type implements pflag.Value.
func (*clockOffset) Type() string { return "duration" }

// run starts a node and runs it until it receives a signal, fails or is decommissioned.
func run(ctx context.Context, config node.Config) error {
	logger, err := node.NewLogger(os.Stderr, config.LogFormat, config.LogLevel)
	if err != nil {
		return err
	}
	config.Logger, config.ChartInterval = logger, node.DefaultChartInterval
	config.Binary = supportedVersions()
	warnOfFusedArithmetic(logger)
	config.Fatal = func(err error) {
		logger.Error("fatal error; exiting", "error", restartIfAsked(err, logger))
		os.Exit(1)
	}
	syscall.Umask(storeUmask)
	config.OwnProcess()
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	reload := make(chan os.Signal, 1)
	signal.Notify(reload, syscall.SIGHUP)
	config.Reload = reload

	// A node can wait for its cluster indefinitely, so a signal must be able to cancel the start.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	started := make(chan error, 1)
	var n *node.Node
	go func() {
		var err error
		n, err = node.Start(ctx, config)
		started <- err
	}()
	select {
	case err := <-started:
		if err != nil {
			return restartIfAsked(err, logger)
		}
	case s := <-signals:
		cancel()
		if err := <-started; err == nil {
			n.Stop(context.Background())
		}
		logger.Info("stopped before the node was ready", "signal", s.String())
		return nil
	}
	logger.Info("the default isolation level is " + strings.ToUpper(n.DefaultIsolation()))
	printReady(n, config.CertsDir)

	select {
	case s := <-signals:
		logger.Info("stopping", "signal", s.String(), "hint", "a second signal stops the node immediately")
	case <-n.Left():
		// If the decommission command is connected to this node, let it receive its response.
		time.Sleep(time.Second)
		logger.Info("this node was decommissioned; stopping",
			"hint", "keep its store until cairn.ranges shows all ranges as healthy on the other nodes")
	case err := <-n.Failed():
		return restartIfAsked(err, logger)
	}
	stopped := make(chan error, 1)
	go func() { stopped <- n.Stop(context.Background()) }()
	select {
	case err := <-stopped:
		if err != nil {
			return err
		}
		logger.Info("stopped")
	case s := <-signals:
		logger.Warn("received a second signal; exiting immediately", "signal", s.String())
		os.Exit(1)
	case <-time.After(config.DrainTime() + stopTimeout):
		// The store is crash-safe, so exiting now loses nothing.
		logger.Warn("drain timed out; exiting")
		os.Exit(1)
	}
	return nil
}

// printReady tells the user how to connect.
func printReady(n *node.Node, certsDir string) {
	fmt.Printf("Cairn %s is ready: node %d of cluster %s\n\n", node.Version, n.ID(), n.ClusterID())
	fmt.Printf("    Web console: %s\n", n.ConsoleURL())
	if certsDir == "" {
		fmt.Printf("    psql %s\n\n", n.URL())
		return
	}
	_, certificate, _ := certs.ClientFiles(certsDir, certs.Administrator)
	if _, err := os.Stat(certificate); err != nil {
		fmt.Printf("    cairn cert client %s --certs-dir=%s\n", certs.Administrator, certsDir)
	}
	fmt.Printf("    psql '%s'\n\n", n.URL())
}
