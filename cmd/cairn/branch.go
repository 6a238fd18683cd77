package main

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/sql/parser/asof"
)

func branchCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "branch",
		Short: "Make writable copies of a database, at the present or an earlier time",
		Long: `A branch is a new database with the schema and the rows that its parent had at one
time. The parent's clients keep working while it is made, and afterwards the two
are independent. A branch runs no scheduled jobs, subscriptions or changefeeds,
and other roles cannot connect to it until you grant them CONNECT.`,
	}
	list := &cobra.Command{Use: "list", Short: "List the branches", Args: cobra.NoArgs}
	cmd.AddCommand(branchCreateCommand(), branchDropCommand(),
		withAdminClient(list, func(ctx context.Context, c *adminClient, _ []string) error {
			_, err := c.printTable(ctx, `SELECT name, parent, as_of AS "as of",
				date_trunc('second', created) AS created, owner FROM pg_cairn.branches ORDER BY name`)
			return err
		}))
	return cmd
}

func branchCreateCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a branch",
		Long: `Copy a database into a new one. You need CREATEDB and must own the parent, which
with --as-of may have been dropped or renamed since. If the command fails or is
interrupted, nothing is left of the branch.`,
		Example: `  cairn branch create rehearsal --parent=shop
  cairn branch create before --parent=shop --as-of=-10m --dry-run`,
		Args: cobra.ExactArgs(1),
	}
	parent := cmd.Flags().String("parent", "", "`name` of the database to copy (default: that of the URL)")
	asOf := cmd.Flags().String("as-of", "", "`time` to copy: a timestamp, or an interval such as -10m (default: now)")
	dryRun := cmd.Flags().Bool("dry-run", false, "only show what would be copied and disabled")
	return withAdminClient(cmd, func(ctx context.Context, c *adminClient, arguments []string) error {
		if *parent == "" {
			if err := c.QueryRow(ctx, "SELECT current_database()").Scan(parent); err != nil {
				return err
			}
		}
		name := arguments[0]
		if *dryRun {
			_, err := c.printTable(ctx, `SELECT action, kind, object, pg_size_pretty(bytes) AS size
				FROM cairn.preview_branch($1, $2, nullif($3, ''))`, name, *parent, *asOf)
			return err
		}
		var bar *progressBar
		c.notice = func(message string) {
			var done, all float64
			if _, err := fmt.Sscanf(message, "copied %f of %f bytes", &done, &all); err != nil || all == 0 {
				return
			}
			if bar == nil {
				bar = newProgressBar(c.progress)
			}
			bar.show("copying", fmt.Sprintf("%.1f MB", done/(1<<20)), done/all)
		}
		var at time.Time
		err := c.QueryRow(ctx, "SELECT cairn.create_branch($1, $2, nullif($3, ''), progress => true)",
			name, *parent, *asOf).Scan(&at)
		if err == nil {
			fmt.Fprintf(c.out, "created branch %s of %s as of %s\n", name, *parent,
				at.UTC().Format(asof.Layout))
		}
		return err
	})
}

func branchDropCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "drop NAME", Short: "Drop a branch, but no other database", Args: cobra.ExactArgs(1)}
	force := cmd.Flags().Bool("force", false, "terminate the sessions of the branch")
	return withAdminClient(cmd, func(ctx context.Context, c *adminClient, arguments []string) error {
		name, isBranch := arguments[0], false
		err := c.QueryRow(ctx, "SELECT EXISTS (SELECT FROM pg_cairn.branches WHERE name = $1)", name).Scan(&isBranch)
		if err != nil {
			return err
		}
		if !isBranch {
			return &node.HintError{Err: fmt.Errorf("there is no branch %q", name), Hint: `See "cairn branch list".`}
		}
		statement := "DROP DATABASE " + pgx.Identifier{name}.Sanitize()
		if *force {
			statement += " WITH (FORCE)"
		}
		if _, err = c.Exec(ctx, statement); err == nil {
			fmt.Fprintln(c.out, "dropped branch", name)
		}
		return err
	})
}
