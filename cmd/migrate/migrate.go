// Package migrate moves a database from PostgreSQL to Cairn while it is in use. It is an ordinary client of both, and
// leaves the copying and the replication to a subscription.
//
//	Check:    the source's settings → schema and statements, on a temporary node → report
//	Follow:   check → roles, schema, subscription → publication and slot → initial copy → catch up → constraints
//	CutOver:  schema check → Follow → checksums → sequences, views and triggers → drop subscription and publication
//	GoBack:   catch up → checksums → sequences and views → the same, for the other direction
//
// The subscription is the only record of a migration. One transaction creates it together with the schema, before
// anything is changed on PostgreSQL, and it names the slot and the publication. Every later step can be repeated, so a
// command that is interrupted or loses its node starts again from the beginning.
package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/url"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
)

// Config describes a migration.
type Config struct {
	// From and To are the URLs of the databases on PostgreSQL and on Cairn.
	From, To string
	// PgDump is the name or the path of pg_dump.
	PgDump string
	// SkipSchema uses the tables that exist on Cairn, and permits a cut-over after the source's schema has changed.
	// NoOwner omits owners and privileges from the schema.
	SkipSchema, NoOwner bool
	// ReplicaIdentityFull permits changing the replica identity of source tables that have none.
	ReplicaIdentityFull bool
	// ChangeLocale permits a database on Cairn that has another locale than the source.
	ChangeLocale bool
	// WayBack makes PostgreSQL follow Cairn from the cut-over on.
	WayBack bool

	// Out receives the messages for the user.
	Out io.Writer
	// ShowProgress draws a progress bar, and ClearProgress removes it.
	ShowProgress  func(label, amount string, fraction float64)
	ClearProgress func()

	// createsDatabase is set by Follow and Check, and readOnly by Check.
	createsDatabase, readOnly bool
}

const (
	// subscriptionName is the name of the subscription on Cairn.
	subscriptionName = "cairn_migrate"
	// The comment on the subscription is empty if the user has copied the schema. Otherwise it has the fingerprint of
	// the source's schema, and ends with constraintsPending until the postponed constraints have been added.
	fingerprintPrefix  = "copied schema "
	constraintsPending = ", constraints pending"

	pollInterval = 200 * time.Millisecond
	// reconnectTimeout is how long a command goes on trying after it has lost a connection.
	reconnectTimeout = 2 * time.Minute
)

// migration holds the connections of one attempt.
type migration struct {
	Config
	source, target *pgx.Conn
	// slot is the name of both the replication slot and the publication, or "" before the migration has begun.
	slot string
	// fingerprint is that of the copied schema, or "".
	fingerprint        string
	constraintsPending bool
	stall              stall
	// isReversed is set if source is Cairn, and target is PostgreSQL.
	isReversed bool
	// said holds the messages so far, so that another attempt does not repeat them.
	said map[string]bool
}

// Follow begins or continues a migration, and returns when Cairn has caught up with PostgreSQL.
func Follow(ctx context.Context, c Config) error {
	c.createsDatabase = !c.SkipSchema
	return run(ctx, c, func(m *migration) error {
		if m.slot == "" {
			if err := m.begin(ctx); err != nil {
				return err
			}
		}
		if err := m.follow(ctx); err != nil {
			return err
		}
		m.say("Ready to cut over: Cairn has caught up, and goes on following PostgreSQL.\n" +
			"Stop the application's writes, and then run this command again with --cutover.")
		return nil
	})
}

// CutOver verifies and completes a migration. It fails, and leaves the replication running, if the tables differ or
// PostgreSQL is still being written to.
func CutOver(ctx context.Context, c Config) error {
	slot := "" // set once only the end of the replication remains
	return run(ctx, c, func(m *migration) error {
		if slot == "" {
			if err := m.complete(ctx); err != nil {
				return err
			}
			slot = m.slot
		}
		if err := m.endReplication(ctx, slot); err != nil {
			return err
		}
		m.say("The migration is complete. Point the application at Cairn.")
		return nil
	})
}

// Abort ends the replication of a migration in either direction, and leaves the tables as they are.
func Abort(ctx context.Context, c Config) error {
	return run(ctx, c, func(m *migration) error {
		if m.slot == "" {
			switch closed, err := m.closeWayBack(ctx); {
			case err != nil:
				return err
			case !closed:
				return errNotBegun
			}
			m.say("PostgreSQL no longer follows Cairn.")
			return nil
		}
		if err := m.undoWayBack(ctx); err != nil {
			return err
		}
		if err := m.endReplication(ctx, m.slot); err != nil {
			return err
		}
		m.say("The replication has ended. Drop the database on Cairn before you start again.")
		return nil
	})
}

var errNotBegun = errors.New("no migration into this database is in progress; start one without --cutover or --abort")

// run calls attempt with new connections until it ends for another reason than the failure of a node or a connection.
func run(ctx context.Context, c Config, attempt func(*migration) error) error {
	if (!strings.HasPrefix(c.From, "postgres://") && !strings.HasPrefix(c.From, "postgresql://")) || c.To == "" {
		return errors.New("--from and --to must be URLs, such as postgres://user@host:5432/database")
	}
	said := map[string]bool{}
	var reached time.Time // when an attempt that had connected has ended
	for failures := 0; ; failures++ {
		m := &migration{Config: c, said: said}
		err := m.connect(ctx)
		if err == nil {
			err = attempt(m)
			reached = time.Now()
		}
		lost := m.close()
		switch {
		case err == nil:
			return nil
		case c.readOnly: // A check cannot be resumed.
			return err
		case ctx.Err() != nil:
			return errors.New("interrupted; a replication that has begun continues; run the command again to resume")
		case !lost && !isTemporary(err), time.Since(reached) > reconnectTimeout, failures == maxFailures:
			return err
		}
		m.say("Trying again after an error: %v", err)
		_ = hlc.Sleep(ctx, time.Second) // The next attempt reports the interruption.
	}
}

// maxFailures limits the attempts of one command.
const maxFailures = 300

func isTemporary(err error) bool {
	if _, ok := errors.AsType[net.Error](err); ok {
		return true
	}
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && (e.Code[:2] == "40" || e.Code[:2] == "57" || e.Code[:2] == "58")
}

func hasCode(err error, code string) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && e.Code == code
}

// settings make both servers print values alike, and keep the defaults of roles from hiding rows or ending statements.
var settings = map[string]string{
	"application_name": "cairn migrate", "client_encoding": "UTF8", "search_path": "pg_catalog", "timezone": "UTC",
	"datestyle": "ISO", "intervalstyle": "postgres", "extra_float_digits": "3", "bytea_output": "hex",
	"standard_conforming_strings": "on", "row_security": "off", "statement_timeout": "0", "lock_timeout": "0",
	"idle_in_transaction_session_timeout": "0",
}

var targetSettings = map[string]string{"dialect": "postgres", "transaction_timeout": "0"}

func configure(flag, address string, more map[string]string) (*pgx.ConnConfig, error) {
	config, err := pgx.ParseConfig(address)
	if err != nil { // Its text may quote the password.
		return nil, fmt.Errorf("%s is not a valid connection URL, or names a file that cannot be read", flag)
	}
	maps.Copy(config.RuntimeParams, settings)
	maps.Copy(config.RuntimeParams, more)
	config.ConnectTimeout = cmp.Or(config.ConnectTimeout, 30*time.Second)
	return config, nil
}

func open(ctx context.Context, flag, address string, more map[string]string) (*pgx.Conn, error) {
	config, err := configure(flag, address, more)
	if err != nil {
		return nil, err
	}
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	return conn, nil
}

// connect opens both connections, and finds the migration that is in progress.
func (m *migration) connect(ctx context.Context) (err error) {
	// With synchronous_commit = local, catchUp can flush the log without waiting for a standby.
	more := map[string]string{"synchronous_commit": "local"}
	if m.readOnly {
		more["default_transaction_read_only"] = "on"
	}
	if m.source, err = open(ctx, "--from", m.From, more); err != nil {
		return err
	}
	_, err = m.source.Exec(ctx, catalog.RestrictKindsSQL)
	if err != nil {
		return fmt.Errorf("--from: %w", err)
	}
	m.target, err = open(ctx, "--to", m.To, targetSettings)
	if m.createsDatabase && hasCode(err, pgerror.InvalidCatalogName) {
		err = m.createDatabase(ctx)
		if err == nil {
			m.target, err = open(ctx, "--to", m.To, targetSettings)
		}
	}
	if err != nil {
		return err
	}
	var connection, comment string
	err = m.target.QueryRow(ctx, `
		SELECT subpublications[1], subconninfo, coalesce(obj_description(s.oid, 'pg_subscription'), '')
		FROM pg_subscription s JOIN pg_database d ON d.oid = subdbid
		WHERE subname = $1 AND datname = current_database()`, subscriptionName).Scan(&m.slot, &connection, &comment)
	m.fingerprint,
		m.constraintsPending = strings.CutSuffix(strings.TrimPrefix(comment, fingerprintPrefix), constraintsPending)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil
	}
	if err == nil && withPassword(connection, "") != withPassword(m.From, "") {
		err = fmt.Errorf("this database is being migrated from another URL, %s", withPassword(connection, ""))
	}
	return err
}

// close closes the connections, and reports whether one of them had been lost.
func (m *migration) close() (lost bool) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	for _, conn := range []*pgx.Conn{m.source, m.target} {
		if conn != nil {
			lost = lost || conn.IsClosed()
			_ = conn.Close(ctx) // The socket is closed in any case.
		}
	}
	return lost
}

// withPassword returns a URL with another password, or with none if that is empty.
func withPassword(address, password string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	if u.User != nil {
		u.User = url.User(u.User.Username())
	}
	query := u.Query()
	if query.Del("password"); password != "" {
		query.Set("password", password)
	}
	u.RawQuery = strings.ReplaceAll(query.Encode(), "+", "%20")
	return u.String()
}

// say prints a message, unless an earlier attempt has.
func (m *migration) say(format string, arguments ...any) {
	if text := fmt.Sprintf(format, arguments...); !m.said[text] {
		m.said[text] = true
		m.ClearProgress()
		fmt.Fprintln(m.Out, text)
	}
}

// collect returns the rows of a query.
func collect[T any](ctx context.Context, conn *pgx.Conn, row pgx.RowToFunc[T], query string, args ...any) ([]T, error) {
	rows, _ := conn.Query(ctx, query, args...)
	return pgx.CollectRows(rows, row)
}

// endReplication drops the subscription, which drops the slot, and the publication.
func (m *migration) endReplication(ctx context.Context, slot string) error {
	if _, err := m.target.Exec(ctx, "DROP SUBSCRIPTION "+subscriptionName); err != nil &&
		!hasCode(err, pgerror.UndefinedObject) {
		return fmt.Errorf("dropping the subscription: %w", err)
	}
	if _, err := m.source.Exec(ctx, "DROP PUBLICATION IF EXISTS "+pgx.Identifier{slot}.Sanitize()); err != nil {
		return fmt.Errorf("dropping the publication %s: %w", slot, err)
	}
	return nil
}
