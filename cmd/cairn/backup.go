package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
)

const locationHelp = `LOCATION is a directory that all nodes share, or a prefix in S3-compatible storage:

  /var/backups/shop
  s3://bucket/shop
  s3://bucket/shop?endpoint=https://HOST&access_key_id=ID&secret_access_key=KEY

The nodes access it, not this command. Without keys in the URL, they use those in
their environment. Only superusers may run this command.`

// absoluteLocation resolves a path that begins with a dot, which is useful with a node on the same machine. The server
// refuses other relative paths, so that a misspelled subcommand does not start a backup.
func absoluteLocation(location string) string {
	if path, err := filepath.Abs(location); err == nil && strings.HasPrefix(location, ".") {
		return path
	}
	return location
}

// backupFlags are the flags that the commands for backups share.
type backupFlags struct {
	database, passphraseFile string
	tables                   []string
}

func (f *backupFlags) addPassphrase(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.passphraseFile, "passphrase-file", "", "`file` with the passphrase of encrypted backups")
}

func (f *backupFlags) add(cmd *cobra.Command, verb string) {
	f.addPassphrase(cmd)
	cmd.Flags().StringVar(&f.database, "database", "", verb+" only the database with this `name`")
	cmd.Flags().StringArrayVar(&f.tables, "table", nil, verb+" only the table with this `[schema.]name` (repeatable)")
}

// call adds the flags and the location to the arguments of a function.
func (f *backupFlags) call(function, location string, arguments map[string]any) (sqlCall, error) {
	arguments["location"], arguments["database"], arguments["tables"] = absoluteLocation(location), f.database, f.tables
	passphrase, err := readPassphrase(f.passphraseFile)
	arguments["passphrase"] = passphrase
	return sqlCall{function, arguments}, err
}

// readPassphrase returns the passphrase in a file, or "" if no file is named.
func readPassphrase(file string) (string, error) {
	if file == "" {
		return "", nil
	}
	text, err := os.ReadFile(file)
	passphrase := strings.TrimRight(string(text), "\r\n")
	if err == nil && passphrase == "" {
		err = fmt.Errorf("the passphrase in %s is empty", file)
	}
	return passphrase, err
}

func backupCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "backup LOCATION",
		Short: "Back up the cluster, a database or tables",
		Long: `Take a consistent backup while the cluster is in use. All nodes work on it.

The first backup at a location is a full one. Later ones are incremental, and let
you restore any point in time since the first. If the changes in between have been
garbage-collected, which by default happens after an hour, a full backup is taken
instead. A schedule or --keep-history prevents that.

` + locationHelp,
		Example: `  cairn backup /var/backups/cluster
  cairn backup s3://backups/shop --database=shop --passphrase-file=secret.txt
  cairn backup /var/backups/orders --database=shop --table=orders --table=sales.items`,
		Args: cobra.ExactArgs(1),
	}
	var flags backupFlags
	flags.add(cmd, "back up")
	full := cmd.Flags().Bool("full", false, "take a full backup")
	incremental := cmd.Flags().Bool("incremental", false, "fail unless an incremental backup is possible")
	cmd.MarkFlagsMutuallyExclusive("full", "incremental")
	keep := cmd.Flags().String("keep-history", "",
		"keep later changes for the next backup for this `interval`, e.g. 25h")
	cmd.AddCommand(backupListCommand(), backupVerifyCommand(), scheduleCommand())
	return startsJob(cmd, func(arguments []string) (sqlCall, error) {
		mode := ""
		if *full {
			mode = "full"
		} else if *incremental {
			mode = "incremental"
		}
		return flags.call("backup", arguments[0], map[string]any{"mode": mode, "keep_history": *keep})
	})
}

// printBackups prints the result of cairn.list_backups or cairn.verify_backups, and reports whether it has problems.
func (c *adminClient) printBackups(ctx context.Context, call sqlCall) (problems bool, _ error) {
	text, parameters := call.text()
	rows, err := c.printTable(ctx, `SELECT id, kind, status, start_time AS "restores from", end_time AS "to",
		pg_size_pretty(bytes) AS size, target || CASE WHEN encrypted THEN ', encrypted' ELSE '' END AS contents,
		timeline, in_history AS "in this history", problem FROM `+text, parameters...)
	return slices.ContainsFunc(rows, func(row []string) bool { return row[2] != "complete" && row[2] != "gap" }), err
}

func backupListCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "list LOCATION", Short: "List the backups at a location and the times that they can restore",
		Args: cobra.ExactArgs(1),
	}
	return withAdminClient(cmd, func(ctx context.Context, c *adminClient, arguments []string) error {
		_, err := c.printBackups(ctx,
			sqlCall{"list_backups", map[string]any{"location": absoluteLocation(arguments[0])}})
		return err
	})
}

func backupVerifyCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "verify LOCATION",
		Short: "Read all backups at a location and verify their checksums",
		Long: `Read, decrypt and decompress every file of the backups at a location, and verify
its checksums. The exit status is 0 only if there are backups and all of them are
complete and intact. A backup that is still running counts as incomplete.`,
		Args: cobra.ExactArgs(1),
	}
	var flags backupFlags
	flags.addPassphrase(cmd)
	return withAdminClient(cmd, func(ctx context.Context, c *adminClient, arguments []string) error {
		call, err := flags.call("verify_backups", arguments[0], map[string]any{"progress": true})
		if err != nil {
			return err
		}
		bar := newProgressBar(c.progress)
		c.notice = func(message string) {
			var done, all float64
			if _, err := fmt.Sscanf(message, "verified %f of %f bytes", &done, &all); err == nil {
				bar.show("verifying", fmt.Sprintf("%.1f MB", done/(1<<20)), done/all)
			}
		}
		if problems, err := c.printBackups(ctx, call); err != nil || !problems {
			return err
		}
		return &node.HintError{
			Err:  errors.New("some backups cannot be restored"),
			Hint: `Unless they are still running, take a new one with "cairn backup --full".`,
		}
	})
}

func scheduleCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "schedule", Short: "Take backups regularly, and delete old ones"}
	list := &cobra.Command{Use: "list", Short: "List the schedules and their last outcomes", Args: cobra.NoArgs}
	drop := &cobra.Command{Use: "drop NAME", Short: "Remove a schedule, but not its backups", Args: cobra.ExactArgs(1)}
	cmd.AddCommand(scheduleCreateCommand(), scheduleResumeCommand(),
		withAdminClient(list, func(ctx context.Context, c *adminClient, _ []string) error {
			_, err := c.printTable(ctx, `SELECT name, target, destination, recurrence, retention,
				CASE WHEN paused THEN 'paused' ELSE date_trunc('second', next_run)::text END AS "next run",
				date_trunc('second', last_success) AS "last success", archive_lag AS "archive lag",
				coalesce(archive_error, last_error) AS "last error" FROM pg_cairn.backup_schedules`)
			return err
		}),
		withAdminClient(drop, func(ctx context.Context, c *adminClient, arguments []string) error {
			return c.call(ctx, sqlCall{"drop_backup_schedule", map[string]any{"name": arguments[0]}}, nil)
		}))
	return cmd
}

func scheduleCreateCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create NAME LOCATION",
		Short: "Create a schedule, whose first backup starts immediately",
		Long: `Make the cluster take a backup now and then regularly. It keeps the changes between
two backups, so any point in time up to the newest backup can be restored. With
--continuous, it also archives all changes within seconds.

` + locationHelp,
		Example: `  cairn backup schedule create hourly s3://backups/cluster --continuous --retention='30 days'
  cairn backup schedule create shop /var/backups/shop --database=shop --recurrence='*/5 * * * *' --full-every=12h`,
		Args: cobra.ExactArgs(2),
	}
	var flags backupFlags
	flags.add(cmd, "back up")
	recurrence := cmd.Flags().String("recurrence", "@hourly", "cron `expression` in UTC, @daily, or e.g. '@every 15m'")
	full := cmd.Flags().String("full-every", "",
		"`interval` between full backups (default 7 days, at most the retention)")
	retention := cmd.Flags().String("retention", "", "`interval` for which backups are kept (default forever)")
	continuous := cmd.Flags().Bool("continuous", false, "also archive the changes between backups, within seconds")
	keep := cmd.Flags().String("keep-history", "",
		"`interval` after a missed backup for which the cluster keeps the changes (default 48h)")
	return withAdminClient(cmd, func(ctx context.Context, c *adminClient, arguments []string) error {
		call, err := flags.call("create_backup_schedule", arguments[1], map[string]any{
			"name": arguments[0], "recurrence": *recurrence, "full_every": *full, "retention": *retention,
			"continuous": *continuous, "keep_history": *keep,
		})
		if err != nil {
			return err
		}
		if err = c.call(ctx, call, nil); err == nil {
			fmt.Fprintln(c.out, `created the schedule; "cairn job list" shows its first backup`)
		}
		return err
	})
}

func scheduleResumeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "resume NAME LOCATION",
		Short: "Resume a schedule that was restored with its cluster",
		Long: `Resume a restored schedule, beginning with a full backup. Backups contain no
credentials or passphrases, so give them again. A continuous schedule needs a new
location, because the old one belongs to the original cluster.

` + locationHelp,
		Args: cobra.ExactArgs(2),
	}
	var flags backupFlags
	flags.addPassphrase(cmd)
	return withAdminClient(cmd, func(ctx context.Context, c *adminClient, arguments []string) error {
		call, err := flags.call("resume_backup_schedule", arguments[1], map[string]any{"name": arguments[0]})
		if err != nil {
			return err
		}
		return c.call(ctx, call, nil)
	})
}

func restoreCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "restore LOCATION",
		Short: "Restore the cluster, a database or tables from a backup",
		Long: `Restore everything in the newest backup at a location, or a part of it, or the state
at any time that "cairn backup list" shows. The cluster may have any number of nodes.

A restore never overwrites data. A whole cluster is restored into a new one, a
database under a free name or into an empty database, and tables under free names.
The objects appear together at the end. If the restore fails, none of them does.

` + locationHelp,
		Example: `  cairn restore /var/backups/cluster
  cairn restore /var/backups/cluster --database=shop --into-database=shop_copy
  cairn restore s3://backups/shop --table=orders --into-table=old_orders --as-of='2027-03-01 09:59:00+01'`,
		Args: cobra.ExactArgs(1),
	}
	var flags backupFlags
	flags.add(cmd, "restore")
	asOf := cmd.Flags().String("as-of", "", "`timestamp` to restore (default: the newest that the location covers)")
	database := cmd.Flags().String("into-database", "", "`name` of the restored database, or of that for the tables")
	table := cmd.Flags().String("into-table", "", "`[schema.]name` of the restored table")
	timeline := cmd.Flags().String("timeline", "", "`name` of the timeline to restore, if the location has several")
	skip := cmd.Flags().Bool("skip-foreign-keys", false, "leave out foreign keys to tables that are not restored")
	return startsJob(cmd, func(arguments []string) (sqlCall, error) {
		return flags.call("restore", arguments[0], map[string]any{
			"as_of": *asOf, "into_database": *database, "into_table": *table, "skip_foreign_keys": *skip,
			"timeline": *timeline,
		})
	})
}
