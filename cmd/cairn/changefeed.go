package main

import (
	"context"
	"fmt"
	"io"

	"github.com/jackc/pgx/v5"
	"github.com/spf13/cobra"
)

func changefeedCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "changefeed",
		Short: "Send the changes of tables to Kafka, a webhook, files or the terminal",
		Long: `A changefeed sends a JSON message for each row that is inserted, updated or
deleted. Each change arrives at least once, and those of one row arrive in order.
A changefeed is a job, so "cairn job" pauses, resumes and cancels it.

To see what the messages look like, try "cairn changefeed tail".`,
	}
	list := &cobra.Command{Use: "list", Short: "List the changefeeds with their lag", Args: cobra.NoArgs}
	cmd.AddCommand(createChangefeedCommand(), restartChangefeedCommand(), tailCommand(),
		withAdminClient(list, func(ctx context.Context, c *adminClient, _ []string) error {
			_, err := c.printTable(ctx, `SELECT job_id AS id, status, date_trunc('second', lag) AS lag, description,
				problem FROM pg_cairn.changefeeds ORDER BY job_id`)
			return err
		}))
	return cmd
}

// feedFlags adds the flags that all feeds share, and returns a function that turns them into arguments.
func feedFlags(cmd *cobra.Command) func() map[string]any {
	f := cmd.Flags()
	tables := f.StringSlice("table", nil, "`names` of the tables to follow (default: all of the database)")
	columns := f.StringSlice("columns", nil, "`names` of the columns to send, for a single table")
	filter := f.String("filter", "", "SQL `condition` on the rows to send, for a single table")
	envelope := f.String("envelope", "", "`form` of the messages: cairn (the default) or debezium")
	since := f.String("since", "", "start at a past `time`, such as -5m or the timestamp of a message")
	scan := f.Bool("initial-scan", false, "send the existing rows first")
	optional := map[string]*bool{
		"before": f.Bool("before", false, "include the old row in updates and deletions"),
		"resolved": f.Bool("resolved", false,
			"announce the time up to which all changes have been sent (default for a job in Cairn's envelope)"),
	}
	return func() map[string]any {
		arguments := map[string]any{
			"tables": *tables, "columns": *columns, "filter": *filter, "envelope": *envelope, "since": *since,
			"initial_scan": *scan,
		}
		for name, value := range optional {
			if f.Changed(name) {
				arguments[name] = value
			}
		}
		return arguments
	}
}

func createChangefeedCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create SINK",
		Short: "Start a changefeed and print the ID of its job",
		Long: `Start a job that sends changes to a sink until it is canceled. SINK is one of:

  kafka://HOST:9092[?topic_prefix=P]   a topic for each table
  https://HOST/PATH                    a POST request with a JSON array of messages
  s3://BUCKET/PATH or /DIRECTORY       files of JSON lines or Parquet

If the sink is slow or down, the feed waits and its lag grows. It fails only once
it is further behind than --keep-history.`,
		Example: `  cairn changefeed create kafka://kafka:9092 --table=orders --envelope=debezium --initial-scan
  cairn changefeed create https://example.com/hook --table=orders --filter='total > 100'
  cairn changefeed create s3://lake/shop --format=parquet --url=postgresql://postgres@127.0.0.1:26257/shop`,
		Args: cobra.ExactArgs(1),
	}
	shared := feedFlags(cmd)
	format := cmd.Flags().String("format", "", "`format` of files: json (the default) or parquet")
	interval := cmd.Flags().Duration("checkpoint-interval", 0,
		"time between checkpoints, and between files (default 1s, or 10s for files)")
	keep := cmd.Flags().Duration("keep-history", 0, "how far the feed may fall behind (default 72h)")
	return withAdminClient(cmd, func(ctx context.Context, c *adminClient, sink []string) error {
		arguments := shared()
		arguments["sink"], arguments["format"] = sink[0], *format
		arguments["checkpoint_interval"], arguments["keep_history"] = *interval, *keep
		var id int64
		err := c.call(ctx, sqlCall{"create_changefeed", arguments}, &id)
		if err == nil {
			_, err = fmt.Fprintln(c.out, id)
		}
		return err
	})
}

func tailCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "tail",
		Short: "Print changes as they happen",
		Long: `Print one line of JSON for each change, until Ctrl-C. This starts no job.

The same stream is available in SQL: SELECT cairn.changes(tables => '{orders}');`,
		Example: `  cairn changefeed tail --table=orders --before
  cairn changefeed tail --since=-10m --limit=20`,
		Args: cobra.NoArgs,
	}
	shared := feedFlags(cmd)
	limit := cmd.Flags().Uint32("limit", 0, "stop after this `number` of messages")
	return withAdminClient(cmd, func(ctx context.Context, c *adminClient, _ []string) error {
		if _, err := c.Exec(ctx, "SET statement_timeout = 0"); err != nil {
			return err
		}
		arguments := shared()
		if arguments["resolved"] == nil {
			arguments["resolved"] = new(false)
		}
		call, parameters := sqlCall{"changes", arguments}.text()
		if *limit > 0 {
			call += fmt.Sprint(" LIMIT ", *limit)
		}
		err := withUsersPath(ctx, c.Conn, func() error {
			rows, err := c.Query(ctx, "SELECT "+call, parameters...)
			if err != nil {
				return err
			}
			var message string
			_, err = pgx.ForEachRow(rows, []any{&message}, func() error { return printLine(ctx, c.out, message) })
			return err
		})
		if ctx.Err() != nil {
			return nil
		}
		return err
	})
}

// printLine prints a line, or returns when the context ends. A write to a full pipe cannot be interrupted, so it is
// then abandoned, and the caller must exit without writing more.
func printLine(ctx context.Context, out io.Writer, line string) error {
	written := make(chan error, 1)
	go func() {
		_, err := fmt.Fprintln(out, line)
		written <- err
	}()
	select {
	case err := <-written:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func restartChangefeedCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "restart ID SINK",
		Short: "Replace a changefeed by one that first sends all rows, as is needed after a restore",
		Args:  cobra.ExactArgs(2),
	}
	return withAdminClient(cmd, func(ctx context.Context, c *adminClient, arguments []string) error {
		var id int64
		named := map[string]any{"job": arguments[0], "sink": absoluteLocation(arguments[1])}
		err := c.call(ctx, sqlCall{"restart_changefeed", named}, &id)
		if err == nil {
			fmt.Fprintln(c.out, id)
		}
		return err
	})
}
