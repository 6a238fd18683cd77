package subscriptions

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/stream/subscription"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

func init() {
	feature.View{Name: "subscriptions", Rows: subscriptionRows, Columns: `id oid, database text, name text,
		status text, origin text, node int4, lag_seconds float8, applied_lsn pg_lsn, tables int8, ready_tables int8,
		copied_rows int8, conflicts int8, errors int8, error text`}.Register()
	feature.View{Name: "subscription_conflicts", Rows: conflictRows, Columns: `database text, subscription text,
		number int8, detected timestamptz, relation text, operation text, found text, resolution text, key text,
		remote_row text, remote_time timestamptz, local_time timestamptz`}.Register()
}

// privateText converts a text that may quote a row, which only superusers may see.
type privateText func(string) types.Datum

// eachSubscription visits the subscriptions of all databases.
func eachSubscription(
	ctx context.Context, s feature.Session,
	visit func(database string, d *catalog.Subscription, private privateText) error,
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
	databases, err := s.Transaction().Databases(ctx)
	for _, database := range databases {
		for i := 0; i < len(database.Subscriptions) && err == nil; i++ {
			err = visit(database.Name, &database.Subscriptions[i], private)
		}
	}
	return err
}

func subscriptionRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	return eachSubscription(ctx, s, func(database string, d *catalog.Subscription, private privateText) error {
		state, tables, err := subscription.Read(ctx, s.Transaction(), d.OID, s.Node().Now())
		if err != nil {
			return err
		}
		var ready, copied int64
		for _, t := range tables {
			copied += t.Rows
			if t.Ready {
				ready++
			}
		}
		status, origin, lag := "starting", "any", types.Float(state.Lag(s.Node().Now()).Seconds())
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
			types.String(origin), systemtable.IDOrNull(catalog.NodeOfProcess(state.PID)), lag,
			systemtable.IDOrNull(int64(state.Applied)), types.Int(int64(len(tables))), types.Int(ready),
			types.Int(copied), types.Int(state.Conflicts), types.Int(state.ApplyErrors+state.SyncErrors),
			private(state.Error))
	})
}

func conflictRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	return eachSubscription(ctx, s, func(database string, d *catalog.Subscription, private privateText) error {
		return subscription.EachConflict(ctx, s.Transaction().Txn(), d.OID, func(c subscription.Conflict) error {
			return emit(types.String(database), types.String(d.Name), types.Int(c.Number),
				systemtable.TimeOrNull(c.Detected), types.String(c.Table), types.String(c.Operation),
				types.String(c.Found), types.String(c.Resolution), private(c.Key), private(c.Row),
				systemtable.TimeOrNull(c.RemoteTime), systemtable.TimeOrNull(c.LocalTime))
		})
	})
}
