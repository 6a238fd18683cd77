package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgconn/ctxwatch"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cairndb/cairn/cmd/node"
)

// cancelTimeout is how long an interrupted command waits for the server to cancel its statement.
const cancelTimeout = 5 * time.Second

// restrictSearchPath keeps the client's queries, which run as a superuser, from calling the operators and functions
// that other users have created. For the same reason, those queries name the schema pg_cairn. It is not a parameter of
// the connection, because withUsersPath needs the default.
const restrictSearchPath = "SET search_path = pg_catalog, pg_temp"

// connectSQL opens the connection for a command's own statements, whose meaning the owner of the database cannot
// change. They are canceled when their context ends. database overrides that of the URL unless it is empty.
func connectSQL(ctx context.Context, url, database string, notice func(message string)) (*pgx.Conn, error) {
	config, err := pgx.ParseConfig(url)
	if err != nil {
		return nil, err
	}
	config.Database = cmp.Or(database, config.Database)
	maps.Copy(config.RuntimeParams, map[string]string{
		"dialect": "postgres", "client_encoding": "UTF8", "standard_conforming_strings": "on",
	})
	config.AfterConnect = func(ctx context.Context, c *pgconn.PgConn) error {
		return c.Exec(ctx, restrictSearchPath).Close()
	}
	config.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { notice(n.Message) }
	config.BuildContextWatcherHandler = func(c *pgconn.PgConn) ctxwatch.Handler {
		return &pgconn.CancelRequestContextWatcherHandler{Conn: c, DeadlineDelay: cancelTimeout}
	}
	return pgx.ConnectConfig(ctx, config)
}

// withUsersPath appends the user's search path to pg_catalog while it calls run, so that parameters can name tables.
// The statements of run must qualify all their own names, as those of sqlCall do.
func withUsersPath(ctx context.Context, c *pgx.Conn, run func() error) error {
	_, err := c.Exec(ctx, `SELECT set_config(name, concat_ws(', ', 'pg_catalog', nullif(reset_val, '')), false)
		FROM pg_settings WHERE name = 'search_path'`)
	if err != nil {
		return err
	}
	defer func() {
		if _, err := c.Exec(ctx, restrictSearchPath); err != nil {
			_ = c.Close(ctx) // The connection must not be used like this.
		}
	}()
	return run()
}

// adminClient is the connection of a command that works through the functions and views of the cairn schema.
type adminClient struct {
	*pgx.Conn
	url, database string
	out, progress io.Writer
	notice        func(message string)
}

// withAdminClient gives a command the flag --url, and makes it call run with a connection.
func withAdminClient(cmd *cobra.Command, run func(context.Context, *adminClient, []string) error) *cobra.Command {
	url := cmd.Flags().String("url", "",
		"connection `URL` of one or more nodes (default $CAIRN_URL, or "+defaultWorkloadURL+")")
	cmd.RunE = func(cmd *cobra.Command, arguments []string) (err error) {
		cmd.Flags().Visit(func(f *pflag.Flag) { // An unset shell variable must not silently select the default.
			if f.Value.String() == "" {
				err = fmt.Errorf("--%s must not be empty", f.Name)
			}
		})
		if err != nil {
			return err
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
		defer stop()
		context.AfterFunc(ctx, stop) // A second signal ends a command that is blocked, as on a full pipe.
		c := &adminClient{
			url: cmp.Or(*url, os.Getenv("CAIRN_URL"), defaultWorkloadURL), notice: func(string) {},
			out: cmd.OutOrStdout(), progress: cmd.ErrOrStderr(),
		}
		if err := c.connect(ctx); err != nil {
			return &node.HintError{Err: err, Hint: "Pass the address of a running node with --url."}
		}
		defer func() { _ = c.Close(context.Background()) }()
		err = run(ctx, c, arguments)
		if e, ok := errors.AsType[*pgconn.PgError](err); ok {
			err = fmt.Errorf("%s (SQLSTATE %s)", e.Message, e.Code)
			if more := strings.TrimSpace(e.Detail + "\n  " + e.Hint); more != "" {
				return &node.HintError{Err: err, Hint: more}
			}
		}
		return err
	}
	return cmd
}

func (c *adminClient) connect(ctx context.Context) error {
	conn, err := connectSQL(ctx, c.url, c.database, func(message string) { c.notice(message) })
	if err != nil {
		return err
	}
	c.Conn = conn
	return nil
}

// sqlCall is a call of a function in the cairn schema. Arguments with a zero value are left out.
type sqlCall struct {
	function  string
	arguments map[string]any
}

// text returns the call and its parameters. Because the values are parameters, pg_stat_activity shows no secrets.
func (c sqlCall) text() (text string, parameters []any) {
	var named []string
	for _, name := range slices.Sorted(maps.Keys(c.arguments)) {
		if value := c.arguments[name]; !reflect.ValueOf(value).IsZero() {
			parameters = append(parameters, value)
			named = append(named, fmt.Sprintf("%q => $%d", name, len(parameters)))
		}
	}
	return fmt.Sprintf("cairn.%s(%s)", c.function, strings.Join(named, ", ")), parameters
}

// call runs a function and stores its value in result, which may be nil.
func (c *adminClient) call(ctx context.Context, call sqlCall, result any) error {
	text, parameters := call.text()
	return withUsersPath(ctx, c.Conn, func() error {
		return c.QueryRow(ctx, "SELECT "+text, parameters...).Scan(result)
	})
}

// printTable prints the result of a query with aligned columns, and returns its rows.
func (c *adminClient) printTable(ctx context.Context, query string, parameters ...any) ([][]string, error) {
	rows, err := c.Query(ctx, query, append([]any{pgx.QueryResultFormats{pgx.TextFormatCode}}, parameters...)...)
	if err != nil {
		return nil, err
	}
	var header []string
	for _, field := range rows.FieldDescriptions() {
		header = append(header, strings.ToUpper(field.Name))
	}
	table, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (values []string, _ error) {
		for _, value := range row.RawValues() {
			values = append(values, string(value))
		}
		return values, nil
	})
	if err != nil {
		return nil, err
	}
	w := tabwriter.NewWriter(c.out, 0, 0, 2, ' ', 0)
	for _, row := range append([][]string{header}, table...) {
		fmt.Fprintln(w, strings.Join(row, "\t"))
	}
	return table, w.Flush()
}
