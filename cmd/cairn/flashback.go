package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/spf13/cobra"

	"github.com/cairndb/cairn/cmd/node"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser/asof"
	"github.com/cairndb/cairn/sql/types"
)

type flashbackFlags struct {
	database, asOf       string
	tables               []string
	cascade, yes, dryRun bool
}

func flashbackCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "flashback",
		Short: "Return tables or a database to an earlier time, or bring back dropped ones",
		Long: `Give tables, or a whole database, the rows and the definitions that they had at an
earlier time. All later changes to them are undone, not only the mistake.

The command shows what it would change and asks before it does so. The change is
one transaction, during which the writers of the tables wait. It can be undone.

The time must lie within the database's history, which is an hour by default. For
something that has been dropped, it defaults to the moment before that.`,
		Example: `  cairn flashback --database=shop --table=orders --table=sales.items --as-of=-10m
  cairn flashback --database=shop --table=dropped_by_mistake
  cairn flashback --database=shop --as-of='2027-03-01 09:59:00+01' --dry-run`,
		Args: cobra.NoArgs,
	}
	var f flashbackFlags
	flags := cmd.Flags()
	flags.StringVar(&f.database, "database", "", "`name` of the database (default with --table: that of the URL)")
	flags.StringArrayVar(&f.tables, "table", nil, "flash back only the table with this `[schema.]name` (repeatable)")
	flags.StringVar(&f.asOf, "as-of", "", "`time` to return to: a timestamp, or an interval such as -10m")
	flags.BoolVar(&f.cascade, "cascade", false, "include the views, routines and foreign keys that stand in the way")
	flags.BoolVar(&f.yes, "yes", false, "do not ask")
	flags.BoolVar(&f.dryRun, "dry-run", false, "only show what would change")
	cmd.MarkFlagsOneRequired("database", "table")
	cmd.MarkFlagsMutuallyExclusive("yes", "dry-run")
	return withAdminClient(cmd, func(ctx context.Context, c *adminClient, _ []string) error {
		return f.run(ctx, c, cmd.InOrStdin())
	})
}

func (f *flashbackFlags) run(ctx context.Context, c *adminClient, in io.Reader) error {
	for i, name := range f.tables {
		if len(catalog.SplitIdentifier(name)) == 1 {
			f.tables[i] = "public." + name
		}
	}
	if err := f.enterDatabase(ctx, c); err != nil {
		return err
	}
	if err := f.fixTime(ctx, c); err != nil {
		return err
	}
	changes, err := f.call(ctx, c, "preview_flashback")
	if err == nil && changes == 0 {
		fmt.Fprintln(c.out, "nothing has changed since that time")
	}
	if err != nil || changes == 0 || f.dryRun {
		return err
	}
	if !f.yes {
		fmt.Fprint(c.progress, "\nMake these changes, and undo any that clients make meanwhile? [y/N] ")
		answer, _ := bufio.NewReader(in).ReadString('\n') // The end of the input means no.
		answer = strings.ToLower(strings.TrimSpace(answer))
		if answer != "y" && answer != "yes" {
			return &node.HintError{Err: errors.New("nothing has been changed"), Hint: "In a script, pass --yes."}
		}
	}
	fmt.Fprintln(c.out, "\nflashing back")
	_, err = f.call(ctx, c, "flashback")
	return err
}

// enterDatabase connects to the database, unless it is to be brought back.
func (f *flashbackFlags) enterDatabase(ctx context.Context, c *adminClient) error {
	exists := false
	err := c.QueryRow(ctx, "SELECT EXISTS (SELECT FROM pg_database WHERE datname = $1)", f.database).Scan(&exists)
	if err != nil || f.database == "" || (!exists && f.tables == nil) {
		return err
	}
	_ = c.Close(ctx) // It has changed nothing.
	c.database = f.database
	return c.connect(ctx)
}

// fixTime makes f.asOf absolute, so that the flashback returns to the time that the preview has shown.
func (f *flashbackFlags) fixTime(ctx context.Context, c *adminClient) error {
	if _, isNumber := asof.ParseDecimal(f.asOf); isNumber {
		return nil
	}
	if f.asOf != "" {
		query := "SELECT $1::text::timestamptz"
		if _, err := types.Parse(nil, types.Interval, f.asOf); err == nil {
			query = "SELECT now() + $1::text::interval"
		}
		var at time.Time
		if err := c.QueryRow(ctx, query, f.asOf).Scan(&at); err != nil {
			return err
		}
		f.asOf = at.UTC().Format(asof.Layout)
		fmt.Fprintf(c.out, "returning to %s\n\n", f.asOf)
		return nil
	}
	names := f.tables
	if names == nil {
		names = []string{pgx.Identifier{f.database}.Sanitize()}
	}
	err := c.QueryRow(ctx, `
		SELECT min(as_of) FROM (
			SELECT max(as_of) AS as_of
			FROM unnest($1::text[]) wanted
			LEFT JOIN pg_cairn.dropped ON parse_ident(wanted) = array_remove(ARRAY[schema, name], NULL)
			GROUP BY wanted) newest
		HAVING count(as_of) = count(*)`, names).Scan(&f.asOf)
	if errors.Is(err, pgx.ErrNoRows) {
		return &node.HintError{
			Err:  errors.New("--as-of is required for anything that has not been dropped recently"),
			Hint: "The view cairn.dropped lists what has been, and cairn.restorable the times that are available.",
		}
	}
	return err
}

// call prints the result of cairn.flashback or its preview, and returns the number of changes. It shows at most one
// step of the progress each second.
func (f *flashbackFlags) call(ctx context.Context, c *adminClient, function string) (changes int, _ error) {
	shown, undo := time.Now(), ""
	c.notice = func(message string) {
		if strings.HasPrefix(message, "to undo") {
			undo = message
		} else if time.Since(shown) >= time.Second {
			fmt.Fprintln(c.progress, message)
			shown = time.Now()
		}
	}
	arguments := map[string]any{"as_of": f.asOf, "tables": f.tables, "cascade": f.cascade, "progress": true}
	if f.tables == nil {
		arguments["database"] = f.database
	}
	text, parameters := sqlCall{function, arguments}.text()
	var rows [][]string
	var err error
	for range flashbackAttempts {
		rows, err = c.printTable(ctx, "SELECT * FROM "+text, parameters...)
		if e, ok := errors.AsType[*pgconn.PgError](err); !ok || (e.Code != "40001" && e.Code != "40P01") {
			break
		}
	}
	if err == nil && undo != "" {
		fmt.Fprintf(c.out, "\n%s\n", undo)
	}
	return len(rows), err
}

// flashbackAttempts limits the attempts of a flashback that conflicts with other transactions.
const flashbackAttempts = 10
