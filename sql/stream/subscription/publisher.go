package subscription

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

const (
	defaultConnectTimeout = 30 * time.Second
	keepAliveInterval     = 10 * time.Second
)

// publisherSettings make the publisher's output unambiguous, keep its timeouts from ending a copy, and make it report
// an error instead of hiding rows.
var publisherSettings = map[string]string{
	"client_encoding": "UTF8", "datestyle": "ISO", "intervalstyle": "postgres", "extra_float_digits": "3",
	"search_path": "pg_catalog", "standard_conforming_strings": "on", "row_security": "off",
	"statement_timeout": "0", "lock_timeout": "0", "idle_in_transaction_session_timeout": "0",
}

// CheckConnection returns error 42601 for an invalid connection string.
func CheckConnection(connection string) error {
	_, err := parseConnection(connection)
	return err
}

func parseConnection(connection string) (*pgx.ConnConfig, error) {
	config, err := pgx.ParseConfig(connection)
	if err != nil { // Its text may quote the password.
		return nil, pgerror.New(pgerror.Syntax, "invalid connection string syntax").
			WithHint("Use a URL or keyword=value pairs. The files that they name must exist on every node.")
	}
	return config, nil
}

// configOf returns the configuration of an ordinary connection to a subscription's publisher.
func configOf(d *catalog.Subscription) (*pgx.ConnConfig, error) {
	config, err := parseConnection(d.Connection)
	if err != nil {
		return nil, err
	}
	maps.Copy(config.RuntimeParams, publisherSettings)
	delete(config.RuntimeParams, "replication")
	config.RuntimeParams["application_name"] = cmp.Or(config.RuntimeParams["application_name"], d.Name)
	config.ConnectTimeout = cmp.Or(config.ConnectTimeout, defaultConnectTimeout)
	config.DialFunc = (&net.Dialer{KeepAlive: keepAliveInterval}).DialContext
	return config, nil
}

// publisherError describes the failure of a request to the publisher. Its SQLSTATE is always 08006, because that of
// the publisher would be mistaken for a local failure.
func publisherError(action string, err error) error {
	if err == nil {
		return nil
	}
	return pgerror.Newf(pgerror.ConnectionFailure, "could not %s: %v", action, err)
}

func remoteCode(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	return ""
}

// publisher is a replication connection to the publisher of a subscription. It is not safe for concurrent use. Its
// errors have SQLSTATE 08006.
type publisher struct {
	conn *pgconn.PgConn
}

// connectPublisher opens a replication connection, which the caller must close.
func connectPublisher(ctx context.Context, d *catalog.Subscription) (*publisher, error) {
	config, err := configOf(d)
	if err != nil {
		return nil, err
	}
	config.RuntimeParams["replication"] = "database"
	conn, err := pgconn.ConnectConfig(ctx, &config.Config)
	if err != nil {
		return nil, publisherError("connect to the publisher", err)
	}
	return &publisher{conn}, nil
}

// Close closes the connection, which drops its temporary slots.
func (p *publisher) Close() { closeConnection(p.conn) }

func closeConnection(conn *pgconn.PgConn) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = conn.Close(ctx) // The socket is closed even if the publisher cannot be told.
}

// connectSQL opens an ordinary connection to the publisher.
func connectSQL(ctx context.Context, d *catalog.Subscription) (*pgx.Conn, error) {
	config, err := configOf(d)
	if err != nil {
		return nil, err
	}
	config.AfterConnect = func(ctx context.Context, conn *pgconn.PgConn) error {
		return conn.Exec(ctx, catalog.RestrictKindsSQL).Close()
	}
	conn, err := pgx.ConnectConfig(ctx, config)
	return conn, publisherError("connect to the publisher", err)
}

// ListTables returns the tables in the publications of a subscription, and the publications that do not exist. The
// error is 08006 if the request to the publisher fails.
func ListTables(ctx context.Context, d *catalog.Subscription) (tables []Name, missing []string, _ error) {
	conn, err := connectSQL(ctx, d)
	if err != nil {
		return nil, nil, err
	}
	defer closeConnection(conn.PgConn())
	rows, _ := conn.Query(ctx, `SELECT name FROM unnest($1::text[]) name
		WHERE name NOT IN (SELECT pubname::text FROM pg_publication)`, d.Publications)
	if missing, err = pgx.CollectRows(rows, pgx.RowTo[string]); err == nil {
		rows, _ = conn.Query(ctx, `SELECT DISTINCT schemaname::text, tablename::text FROM pg_publication_tables
			WHERE pubname::text = ANY ($1::text[]) ORDER BY 1, 2`, d.Publications)
		tables, err = pgx.CollectRows(rows, pgx.RowToStructByPos[Name])
	}
	return tables, missing, publisherError("receive list of replicated tables from the publisher", err)
}

// copyQuery returns the published columns of a table, and the statement that copies its published rows.
func copyQuery(ctx context.Context, conn *pgx.Conn, publications []string, name Name) ([]string, string, error) {
	// Before PostgreSQL 15, the view has neither attnames nor rowfilter. to_jsonb makes them optional.
	rows, _ := conn.Query(ctx, `
		SELECT c.relkind = 'p', coalesce(to_jsonb(t) ->> 'rowfilter', 'true'), ARRAY(
			SELECT a.attname::text FROM pg_attribute a
			WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped AND a.attgenerated = ''
				AND coalesce((to_jsonb(t) -> 'attnames') ? a.attname::text, true)
			ORDER BY a.attnum)
		FROM pg_publication_tables t
		JOIN pg_namespace n ON n.nspname = t.schemaname
		JOIN pg_class c ON c.relnamespace = n.oid AND c.relname = t.tablename
		WHERE t.pubname::text = ANY ($1::text[]) AND t.schemaname = $2 AND t.tablename = $3`,
		publications, name.Schema, name.Table)
	type entry struct {
		Partitioned bool
		Filter      string
		Columns     []string
	}
	entries, err := pgx.CollectRows(rows, pgx.RowToStructByPos[entry])
	if err != nil {
		return nil, "", publisherError("fetch table info for table "+name.String()+" from publisher", err)
	}
	if len(entries) == 0 {
		return nil, "", pgerror.Newf(pgerror.UndefinedObject, "table %s is no longer published", name).
			WithHint("Use ALTER SUBSCRIPTION ... REFRESH PUBLICATION.")
	}
	var filters []string
	for _, e := range entries {
		if !slices.Equal(e.Columns, entries[0].Columns) {
			return nil, "", pgerror.Newf(pgerror.FeatureNotSupported,
				"cannot use different column lists for table %s in different publications", name)
		}
		filters = append(filters, "("+e.Filter+")")
	}
	columns := entries[0].Columns
	return columns, "COPY (SELECT " + quoteAll(columns) + " FROM " + ownRows(name, entries[0].Partitioned) + " WHERE " +
		strings.Join(filters, " OR ") + ") TO STDOUT", nil
}

// ownRows returns a reference to a table that includes its partitions, but not the tables that inherit from it.
func ownRows(name Name, partitioned bool) string {
	if partitioned {
		return name.String()
	}
	return "ONLY " + name.String()
}

func quoteAll(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = types.QuoteIdentifier(name)
	}
	return strings.Join(quoted, ", ")
}

// quoteName quotes every name, because the replication protocol has keywords of its own.
func quoteName(name string) string { return pgx.Identifier{name}.Sanitize() }

// createSlot creates a slot. One for a copy is temporary, and exports a snapshot that lasts until the next request.
func (p *publisher) createSlot(
	ctx context.Context, name string, forCopy bool,
) (pglogrepl.CreateReplicationSlotResult, error) {
	options := pglogrepl.CreateReplicationSlotOptions{Temporary: forCopy, SnapshotAction: "NOEXPORT_SNAPSHOT"}
	if forCopy {
		options.SnapshotAction = "EXPORT_SNAPSHOT"
	}
	slot, err := pglogrepl.CreateReplicationSlot(ctx, p.conn, quoteName(name), "pgoutput", options)
	return slot, publisherError("create replication slot "+quoteName(name), err)
}

// dropSlot drops a slot as soon as it is no longer in use, unless it does not exist.
func (p *publisher) dropSlot(ctx context.Context, name string) error {
	for deadline := time.Now().Add(dropTimeout); ; {
		err := pglogrepl.DropReplicationSlot(ctx, p.conn, quoteName(name), pglogrepl.DropReplicationSlotOptions{})
		if remoteCode(err) == pgerror.UndefinedObject {
			return nil
		}
		if remoteCode(err) != pgerror.ObjectInUse || time.Now().After(deadline) {
			return publisherError("drop replication slot "+quoteName(name)+" on publisher", err)
		}
		if err := hlc.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

// releaseTimeout is how long a worker waits for the publisher to notice that its predecessor has disconnected.
const releaseTimeout = 2 * time.Second

// startStreaming opens a connection that streams the transactions after the subscription's position. It also returns
// the control record.
func (w *worker) startStreaming(ctx context.Context) (*publisher, Control, error) {
	for deadline := time.Now().Add(releaseTimeout); ; {
		p, err := connectPublisher(ctx, w.definition)
		if err != nil {
			return nil, Control{}, err
		}
		c, err := w.link(ctx, p)
		inUse := false
		if err == nil {
			inUse, err = p.start(ctx, w.definition, c.position())
		}
		if err == nil {
			return p, c, nil
		}
		p.Close()
		if !inUse || time.Now().After(deadline) || hlc.Sleep(ctx, 100*time.Millisecond) != nil {
			return nil, c, err
		}
	}
}

// start starts the stream at a position. inUse is set if the error is due to another consumer of the slot.
func (p *publisher) start(ctx context.Context, d *catalog.Subscription, from LSN) (inUse bool, _ error) {
	publications := make([]string, len(d.Publications))
	for i, name := range d.Publications {
		publications[i] = quoteName(name)
	}
	options := pglogrepl.StartReplicationOptions{
		PluginArgs: []string{
			"proto_version '1'", "publication_names " + bind.QuoteString(strings.Join(publications, ",")),
		},
	}
	if d.Binary {
		options.PluginArgs = append(options.PluginArgs, "binary 'true'")
	}
	if d.MultiLeader {
		options.PluginArgs = append(options.PluginArgs, "origin 'none'")
	}
	err := pglogrepl.StartReplication(ctx, p.conn, quoteName(d.Slot), from, options)
	if remoteCode(err) == pgerror.ObjectNotInPrerequisiteState {
		return false, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "could not start WAL streaming: %v", err).
			WithHint(resyncHint)
	}
	if err != nil {
		return remoteCode(err) == pgerror.ObjectInUse, publisherError("start WAL streaming", err)
	}
	// Only now can no other consumer move the slot. The publisher would silently start from there.
	confirmed, err := slotPosition(ctx, d)
	if err == nil && from < confirmed {
		return true, publisherError("start WAL streaming", errors.New("another consumer has advanced the slot"))
	}
	return false, err
}
