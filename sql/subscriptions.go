package sql

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/stream/subscription"
	"github.com/cairndb/cairn/sql/types"
)

// This file shows the state of subscriptions. See docs/reference/subscriptions.md.

func init() {
	cairnView{name: "subscriptions", rows: (*Session).subscriptionRows, columns: `id oid, database text, name text,
		status text, origin text, node int4, lag_seconds float8, applied_lsn pg_lsn, tables int8, ready_tables int8,
		copied_rows int8, conflicts int8, errors int8, error text`}.register()
	cairnView{name: "subscription_conflicts", rows: (*Session).conflictRows, columns: `database text, subscription text,
		number int8, detected timestamptz, relation text, operation text, found text, resolution text, key text,
		remote_row text, remote_time timestamptz, local_time timestamptz`}.register()
}

func (s *Server) newSubscriptionService() *subscription.Service {
	c := &s.config
	return subscription.NewService(subscription.Config{
		DB: c.DB, Catalog: c.Catalog, Jobs: c.Jobs, Logger: c.Logger, SystemID: s.systemID(),
		Connect:  s.connectSubscription,
		Announce: func(ctx context.Context) { s.askOthers(ctx, &PeerRequest{Jobs: true}) },
	})
}

// Subscriptions returns the service that runs the workers of subscriptions.
func (s *Server) Subscriptions() *subscription.Service { return s.subscriptions }

// hideConnectionString keeps the password in a statement about a subscription out of pg_stat_activity.
func (s *Session) hideConnectionString(p *prepared) {
	alter, _ := p.statement.AST.(*parser.AlterSubscription)
	_, create := p.statement.AST.(*parser.CreateSubscription)
	if create || alter != nil && alter.Action == parser.SetSubscriptionConnection {
		s.activity.replaceQuery(p.syntax.redact(p.statement.Text))
	}
}

func (s *Session) clockTime() time.Time { return time.Unix(0, s.server.config.Clock.PhysicalNow()) }

// readSubscription returns the state of a subscription, and those of its tables that still exist.
func (s *Session) readSubscription(
	ctx context.Context, id catalog.ID,
) (state subscription.State, tables []catalog.SubscribedTable, err error) {
	if state, err = subscription.ReadState(ctx, s.tx.kv, id, s.clockTime()); err != nil {
		return state, nil, err
	}
	all, err := subscription.ReadTables(ctx, s.tx.kv, id)
	if err != nil {
		return state, nil, err
	}
	for _, t := range all {
		r, err := s.tx.catalog.Unlocked().RelationByID(ctx, t.Table)
		if err != nil {
			return state, nil, err
		}
		if !t.Ready {
			t.Rows, t.Copying = state.Copied[t.Table]
		}
		if r != nil {
			tables = append(tables, t)
		}
	}
	return state, tables, nil
}

// SubscriptionState implements catalog.SessionState.
func (s *sessionFunctions) SubscriptionState(ctx context.Context, id catalog.ID) (*catalog.SubscriptionState, error) {
	state, tables, err := s.readSubscription(ctx, id)
	shown := &catalog.SubscriptionState{
		Tables: tables, Skip: uint64(state.Skip), PID: state.PID, ApplyErrors: state.ApplyErrors,
		SyncErrors: state.SyncErrors,
	}
	if state.Streaming {
		shown.Received, shown.Confirmed = uint64(state.Received), uint64(state.Confirmed)
		shown.SendTime, shown.ReceiptTime = timeOrNull(state.SendTime).I, timeOrNull(state.ReceiptTime).I
		shown.ConfirmTime = timeOrNull(state.ConfirmTime).I
	}
	return shown, err
}

// privateText converts a text that may quote a row, which only superusers may see.
type privateText func(string) types.Datum

// eachSubscription visits the subscriptions of all databases.
func (s *Session) eachSubscription(
	ctx context.Context, visit func(database string, d *catalog.Subscription, private privateText) error,
) error {
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	private := func(text string) types.Datum {
		if text != "" && !rights.Superuser() {
			text = "<insufficient privilege>"
		}
		return systemtable.TextOrNull(text)
	}
	databases, err := s.tx.catalog.Databases(ctx)
	for _, database := range databases {
		for i := 0; i < len(database.Subscriptions) && err == nil; i++ {
			err = visit(database.Name, &database.Subscriptions[i], private)
		}
	}
	return err
}

func (s *Session) subscriptionRows(ctx context.Context, emit emitRow) error {
	return s.eachSubscription(ctx, func(database string, d *catalog.Subscription, private privateText) error {
		state, tables, err := s.readSubscription(ctx, d.OID)
		if err != nil {
			return err
		}
		var ready, copied int64
		for _, t := range tables {
			if copied += t.Rows; t.Ready {
				ready++
			}
		}
		status, origin, lag := "starting", "any", types.Float(state.Lag(s.clockTime()).Seconds())
		switch {
		case !d.Enabled:
			status, lag = "disabled", types.DNull
		case state.Error != "":
			status = "failing"
		case state.Streaming:
			status = "streaming"
		case slices.ContainsFunc(tables, func(t catalog.SubscribedTable) bool { return t.Copying }):
			status = "copying"
		}
		if d.MultiLeader {
			origin = "none"
		}
		return emit(systemtable.ID(d.OID), types.String(database), types.String(d.Name), types.String(status),
			types.String(origin), idOrNull(nodeOf(state.PID)), lag, idOrNull(int64(state.Applied)),
			types.Int(int64(len(tables))), types.Int(ready), types.Int(copied), types.Int(state.Conflicts),
			types.Int(state.ApplyErrors+state.SyncErrors), private(state.Error))
	})
}

func (s *Session) conflictRows(ctx context.Context, emit emitRow) error {
	return s.eachSubscription(ctx, func(database string, d *catalog.Subscription, private privateText) error {
		return subscription.EachConflict(ctx, s.tx.kv, d.OID, func(c subscription.Conflict) error {
			return emit(types.String(database), types.String(d.Name), types.Int(c.Number), timeOrNull(c.Detected),
				types.String(c.Table), types.String(c.Operation), types.String(c.Found), types.String(c.Resolution),
				private(c.Key), private(c.Row), timeOrNull(c.RemoteTime), timeOrNull(c.LocalTime))
		})
	})
}
