package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/jackc/pgx/v5"
	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
)

func checkCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "check [TABLE...]",
		Args:  cobra.ArbitraryArgs,
		Short: "Verify that indexes match their tables and that constraints hold",
		Long: `Compare every index with its table, in both directions, and verify NOT NULL,
CHECK, domain, unique and foreign key constraints. Without arguments, all tables
and materialized views of the database are checked.

The check reads one snapshot and can run while the database is in use, but
schema changes of the checked tables wait for it. It needs the SELECT privilege
on each table.

Each problem is printed on one line of standard output, and progress goes to
standard error. The exit status is 0 if there is no problem, and 1 if there is
one or if the check could not finish.

REINDEX repairs the kinds missing_entry, dangling_entry and wrong_entry. Rows
that violate a constraint must be updated or deleted.

The same check is available in SQL: SELECT * FROM cairn.check();`,
		Example: `  cairn check --url=postgresql://postgres@127.0.0.1:26257/shop
  cairn check --url=postgresql://postgres@127.0.0.1:26257/shop orders sales.items`,
	}
	url := cmd.Flags().String("url", "",
		"connection `URL` of the database to check (default $CAIRN_URL, or "+defaultWorkloadURL+")")
	quiet := cmd.Flags().BoolP("quiet", "q", false, "print only problems, without progress")
	cmd.RunE = func(cmd *cobra.Command, tables []string) error {
		ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
		defer stop()
		progress := cmd.ErrOrStderr()
		if *quiet {
			progress = io.Discard
		}
		if !cmd.Flags().Changed("url") {
			*url = cmp.Or(os.Getenv("CAIRN_URL"), defaultWorkloadURL)
		}
		problems, err := runCheck(ctx, *url, tables, cmd.OutOrStdout(), progress)
		if err != nil {
			return fmt.Errorf("the check did not finish: %w", err)
		}
		if problems > 0 {
			return &node.HintError{
				Err:  fmt.Errorf("problems found: %d", problems),
				Hint: `See "cairn check --help" for how to repair them.`,
			}
		}
		fmt.Fprintln(progress, "no problems found")
		return nil
	}
	return cmd
}

// runCheck prints the problems of the given tables, or of all tables if none is given, and returns their number.
func runCheck(ctx context.Context, url string, tables []string, out, progress io.Writer) (problems int64, err error) {
	conn, err := connectSQL(ctx, url, "", func(message string) { fmt.Fprintln(progress, message) })
	if err != nil {
		return 0, err
	}
	defer func() { _ = conn.Close(context.Background()) }()
	if _, err := conn.Exec(ctx, "BEGIN ISOLATION LEVEL SERIALIZABLE, READ ONLY"); err != nil {
		return 0, err
	}
	query, arguments := "SELECT * FROM cairn.check(progress => true)", []any(nil)
	if len(tables) > 0 {
		query = `SELECT c.* FROM pg_catalog.unnest($1::pg_catalog.text[]::pg_catalog.regclass[]) AS t,
			cairn.check(t, progress => true) AS c`
		arguments = []any{tables}
	}
	err = withUsersPath(ctx, conn, func() error {
		rows, err := conn.Query(ctx, query, arguments...)
		if err != nil {
			return err
		}
		var relation, object, kind, key, detail string
		_, err = pgx.ForEachRow(rows, []any{&relation, &object, &kind, &key, &detail}, func() error {
			problems++
			_, err := fmt.Fprintf(out, "%s: %s: %s: row %s: %s\n", relation, object, kind, key, detail)
			return err
		})
		return err
	})
	return problems, err
}
