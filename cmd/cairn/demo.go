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
)

func demoCommand() *cobra.Command {
	nodes := 3
	cmd := &cobra.Command{
		Use:   "demo [--nodes=3]",
		Short: "Run a temporary in-memory cluster and connect psql to it",
		Long: `Start a temporary cluster in this process, on free loopback ports, and connect
psql to its first node if psql is installed. All data is kept in memory and is
lost when the demo ends.

  cairn demo
  cairn demo --nodes=1`,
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
	for _, n := range c.Nodes {
		fmt.Printf("  node %d  psql %s  http://%s/metrics\n", n.ID(), n.URL(), n.HTTPAddress())
	}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	psql, err := exec.LookPath("psql")
	if err != nil {
		fmt.Println("\npsql is not installed (Debian package: postgresql-client). Ctrl-C ends the demo.")
		<-signals
		return nil
	}
	fmt.Print("\n\\q ends the demo and discards its data.\n\n")
	shell := exec.CommandContext(ctx, psql, c.Nodes[0].URL())
	shell.Stdin, shell.Stdout, shell.Stderr = os.Stdin, os.Stdout, os.Stderr
	signal.Ignore(syscall.SIGINT) // Ctrl-C is meant for psql.
	// psql reports its own errors, such as a failed statement in a script.
	_ = shell.Run()
	return nil
}
