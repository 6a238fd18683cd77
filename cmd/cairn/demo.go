package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/shell"
)

func demoCommand() *cobra.Command {
	nodes := 3
	cmd := &cobra.Command{
		Use:   "demo [--nodes=3]",
		Short: "Run a temporary in-memory cluster and connect psql to it",
		Long: `Start a temporary cluster in this process, on free loopback ports, and connect
psql to its first node, or the shell of "cairn sql" if psql is not installed. All
data is kept in memory and is lost when the demo ends.

In the web console you can run a sample workload, and stop and restart nodes.
With four or more nodes, the others replace the replicas of a stopped node.

  cairn demo
  cairn demo --nodes=5`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if nodes < 1 || nodes > 9 {
				return fmt.Errorf("--nodes must be between 1 and 9, not %d", nodes)
			}
			return demo(cmd.Context(), nodes)
		},
	}
	cmd.Flags().IntVar(&nodes, "nodes", nodes, "number of nodes")
	return cmd
}

func demo(ctx context.Context, count int) error {
	logger := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	fmt.Printf("Starting %d nodes …\n", count)
	c, err := node.StartDemo(ctx, count, logger)
	if err != nil {
		return err
	}
	defer c.Stop(context.Background())
	if err := c.HealQuickly(ctx); err != nil {
		return err
	}
	for _, n := range c.Nodes {
		fmt.Printf("  node %d  psql %s  %s\n", n.ID(), n.URL(), n.ConsoleURL())
	}
	fmt.Printf("\nWeb console: %s (stop a node there and watch the cluster heal)\n", c.Nodes[0].ConsoleURL())
	if hasNoInput() {
		fmt.Println("SIGINT or SIGTERM ends the demo and discards its data.")
		ctx, stop := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM)
		defer stop()
		<-ctx.Done()
		return nil
	}
	fmt.Print("\\q ends the demo and discards its data.\n\n")
	psql, err := exec.LookPath("psql")
	if err != nil {
		return shell.Run(ctx, shell.Options{URL: c.Nodes[0].URL(), In: os.Stdin, Out: os.Stdout, Errors: os.Stderr})
	}
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer stop()
	client := exec.CommandContext(ctx, psql, c.Nodes[0].URL())
	client.Stdin, client.Stdout, client.Stderr = os.Stdin, os.Stdout, os.Stderr
	client.Cancel = func() error { return client.Process.Signal(syscall.SIGTERM) }
	signal.Ignore(syscall.SIGINT) // Ctrl-C is meant for psql.
	// psql reports its own errors, such as a failed statement in a script.
	_ = client.Run()
	return nil
}

// hasNoInput reports whether standard input is the null device, as it is in the background. A shell would exit at once.
func hasNoInput() bool {
	in, inErr := os.Stdin.Stat()
	null, nullErr := os.Stat(os.DevNull)
	return inErr == nil && nullErr == nil && os.SameFile(in, null)
}
