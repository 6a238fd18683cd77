package main

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/migrate"
	"github.com/cairndb/cairn/cmd/node"
)

func migrateCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "migrate --from=URL (--check | --to=URL [--cutover | --go-back | --abort])",
		Short: "Move a database from PostgreSQL while it is in use",
		Long: `Move one database from PostgreSQL to Cairn. The application must stop writing only
for the cut-over, which takes about as long as reading all rows once.

With --check, the command needs no cluster and changes nothing. It loads the schema
into a temporary node, prepares the statements of pg_stat_statements there, and lists
what would be refused and what it could not check. To migrate:

1. Set wal_level = logical on PostgreSQL, which may have version 13 to 18, and
   install its pg_dump on this machine.
2. Run "cairn migrate". It creates the database with the same locale, and the roles
   that are missing. It copies the schema and the rows, catches up with the changes
   that were made meanwhile, and ends when you can cut over. The cluster goes on
   following PostgreSQL. Do not change the schema from here on.
3. Stop the application's writes, and run the same command with --cutover. It
   waits for the last changes, compares all tables by checksums, carries the
   sequences over, refreshes materialized views, and ends the replication.
4. Point the application at Cairn.

With --cutover --way-back, PostgreSQL then follows Cairn. To return, stop the
application's writes and run the command with --go-back, which verifies the tables
and carries the sequences back. Once you stay, end that replication with --abort.

The cluster does the copying, so its nodes must be able to connect to --from. You can
interrupt the command at any time. Run it again to continue.

PostgreSQL refuses UPDATE and DELETE on a replicated table that has neither a primary
key nor another replica identity. The command lists such tables and stops before it
changes anything. Give them a key, or pass --replica-identity-full.

PostgreSQL keeps its write-ahead log until Cairn has applied it. If you give up a
migration, end it with --abort, or that log will fill the disk.`,
		Example: `  FROM=postgres://postgres@old.example.org/shop
  TO=postgres://postgres@db1:26257,db2:26257,db3:26257/shop
  cairn migrate --from=$FROM --check
  cairn migrate --from=$FROM --to=$TO
  cairn migrate --from=$FROM --to=$TO --cutover`,
		Args: cobra.NoArgs,
	}
	var c migrate.Config
	flags := cmd.Flags()
	flags.StringVar(&c.From, "from", "", "connection `URL` of the PostgreSQL database, as a superuser or its owner")
	flags.StringVar(&c.To, "to", "", "connection `URL` of the Cairn database, as a superuser (default $CAIRN_URL)")
	flags.StringVar(&c.PgDump, "pg-dump", "pg_dump", "`path` of pg_dump, which must not be older than the server")
	flags.BoolVar(&c.SkipSchema, "skip-schema", false,
		"use the empty tables that you have created on Cairn; with --cutover, accept a changed schema")
	flags.BoolVar(&c.NoOwner, "no-owner", false, "copy no roles, owners or privileges")
	flags.BoolVar(&c.ChangeLocale, "change-locale", false,
		"accept a database on Cairn whose locale differs, which can change how text sorts")
	flags.BoolVar(&c.ReplicaIdentityFull, "replica-identity-full", false,
		"set REPLICA IDENTITY FULL on the PostgreSQL tables that have no replica identity")
	cutover := flags.Bool("cutover", false, "verify and complete the migration, once the writes have stopped")
	flags.BoolVar(&c.WayBack, "way-back", false, "with --cutover, replicate Cairn's changes to PostgreSQL from then on")
	goBack := flags.Bool("go-back", false, "verify and complete a return to PostgreSQL, once the writes have stopped")
	abort := flags.Bool("abort", false, "end the replication without completing the migration")
	check := flags.Bool("check", false, "only list what Cairn would refuse; the exit status is 1 if there is anything")
	cobra.CheckErr(cmd.MarkFlagRequired("from"))
	cmd.MarkFlagsMutuallyExclusive("cutover", "go-back", "abort", "check")
	cmd.MarkFlagsMutuallyExclusive("check", "to")
	cmd.MarkFlagsMutuallyExclusive("check", "skip-schema")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
		defer stop()
		bar := newProgressBar(cmd.ErrOrStderr())
		defer bar.clear()
		c.To = cmp.Or(c.To, os.Getenv("CAIRN_URL"))
		c.Out, c.ShowProgress, c.ClearProgress = cmd.OutOrStdout(), bar.show, bar.clear
		switch {
		case c.WayBack && !*cutover:
			return errors.New("--way-back needs --cutover")
		case *check:
			return checkMigration(ctx, c)
		case *cutover:
			return migrate.CutOver(ctx, c)
		case *goBack:
			return migrate.GoBack(ctx, c)
		case *abort:
			return migrate.Abort(ctx, c)
		}
		return migrate.Follow(ctx, c)
	}
	return cmd
}

// checkMigration runs a check on a node that keeps its data in memory, and that other users cannot reach.
func checkMigration(ctx context.Context, c migrate.Config) error {
	sockets, err := os.MkdirTemp("", "cairn-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(sockets)
	config := node.DemoConfig(nil)
	config.MaxSQLMemory = node.DefaultConfig().MaxSQLMemory // This also limits the size of the schema.
	c.To = config.Confine(sockets) + " dbname=temporary"
	n, err := node.Start(ctx, config)
	if err != nil {
		return err
	}
	defer n.Close()
	return migrate.Check(ctx, c)
}
