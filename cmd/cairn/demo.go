package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5"
	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/cmd/shell"
	"github.com/cairndb/cairn/docs/examples"
	"github.com/cairndb/cairn/sql/types"
)

func demoCommand() *cobra.Command {
	nodes, name := 3, ""
	cmd := &cobra.Command{
		Use:   "demo [--nodes=3] [--example=NAME]",
		Short: "Run a temporary in-memory cluster and connect psql to it",
		Long: `Start a temporary cluster in this process, on free loopback ports, and connect
psql to its first node, or the shell of "cairn sql" if psql is not installed. All
data is kept in memory and is lost when the demo ends.

In the web console you can run a sample workload, and stop and restart nodes.
With four or more nodes, the others replace the replicas of a stopped node.

With --example, the cluster has the tables and the sample data of one of the
applications in docs/examples, and the command prints some queries to try.

  cairn demo
  cairn demo --nodes=5
  cairn demo --example=shop`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if nodes < 1 || nodes > 9 {
				return fmt.Errorf("--nodes must be between 1 and 9, not %d", nodes)
			}
			if !cmd.Flags().Changed("example") {
				return demo(cmd.Context(), nodes, nil)
			}
			example, err := examples.Find(name)
			if err != nil {
				return err
			}
			return demo(cmd.Context(), nodes, example)
		},
	}
	cmd.Flags().IntVar(&nodes, "nodes", nodes, "number of nodes")
	cmd.Flags().StringVar(&name, "example", "", "`name` of an example to load: "+strings.Join(examples.Names(), ", "))
	return cmd
}

// demo runs the command. example may be nil.
func demo(ctx context.Context, count int, example *examples.Example) error {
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
	if example != nil {
		if err := loadExample(ctx, c.Nodes[0].URL(), example); err != nil {
			return err
		}
		fmt.Printf("\nThe schema %s has the sample data of docs/examples/%[1]s. Try these queries:\n\n%s\n",
			example.Name, example.Queries)
	}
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
	client.Env = append(client.Environ(), "PGOPTIONS="+catalogsFor(ctx, psql)+" "+os.Getenv("PGOPTIONS"))
	client.Stdin, client.Stdout, client.Stderr = os.Stdin, os.Stdout, os.Stderr
	client.Cancel = func() error { return client.Process.Signal(syscall.SIGTERM) }
	signal.Ignore(syscall.SIGINT) // Ctrl-C is meant for psql.
	// psql reports its own errors, such as a failed statement in a script.
	_ = client.Run()
	return nil
}

// catalogsFor returns the option that makes a session show the system catalogs that an old psql knows. Some of its
// commands, such as \l, fail on those of a newer server.
func catalogsFor(ctx context.Context, psql string) string {
	var major int
	out, _ := exec.CommandContext(ctx, psql, "--version").Output()
	if _, err := fmt.Sscanf(string(out), "psql (PostgreSQL) %d", &major); err != nil {
		return ""
	}
	newest, oldest := types.PostgresVersion(0).Major(), (types.PostgresVersions - 1).Major()
	return fmt.Sprint("-c postgres_version=", min(max(major, oldest), newest))
}

// loadExample also puts the example's schema on the search path, so that \dt lists its tables.
func loadExample(ctx context.Context, url string, example *examples.Example) error {
	conn, err := pgx.Connect(ctx, url)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	if err := example.Load(ctx, conn); err != nil {
		return err
	}
	_, err = conn.Exec(ctx, "ALTER DATABASE postgres SET search_path = public, "+example.Name)
	return err
}

// hasNoInput reports whether standard input is the null device, as it is in the background. A shell would exit at once.
func hasNoInput() bool {
	in, inErr := os.Stdin.Stat()
	null, nullErr := os.Stat(os.DevNull)
	return inErr == nil && nullErr == nil && os.SameFile(in, null)
}
