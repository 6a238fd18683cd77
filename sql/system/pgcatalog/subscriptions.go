package pgcatalog

import (
	"cmp"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

var subscriptionTables = map[string]systemtable.Definition{
	"pg_subscription": {
		Columns: `oid subdbid subskiplsn subname subowner subenabled subbinary substream subtwophasestate
			subdisableonerr subconninfo subslotname subsynccommit subpublications subpasswordrequired subrunasowner
			subfailover suborigin`,
		Rows: subscriptionRows,
	},
	"pg_subscription_rel": {Columns: "srsubid srrelid srsubstate srsublsn", Rows: subscribedTableRows},
	"pg_stat_subscription": {
		Columns: `subid subname pid received_lsn last_msg_send_time last_msg_receipt_time latest_end_lsn
			latest_end_time worker_type`,
		Rows: subscriptionWorkerRows,
	},
	"pg_stat_subscription_stats": {
		Columns: "subid subname apply_error_count sync_error_count", Rows: subscriptionErrorRows,
	},
}

// eachSubscription visits the subscriptions of all databases.
func eachSubscription(
	s *systemtable.Scan, visit func(*catalog.Database, *catalog.Subscription, *catalog.SubscriptionState),
) error {
	databases, err := s.Resolver.Databases(s.Ctx)
	if err != nil || s.Session == nil {
		return err
	}
	for _, d := range databases {
		for i := range d.Subscriptions {
			state, err := s.Session.SubscriptionState(s.Ctx, d.Subscriptions[i].OID)
			if err != nil {
				return err
			}
			visit(d, &d.Subscriptions[i], state)
		}
	}
	return nil
}

func subscriptionRows(s *systemtable.Scan) error {
	rights, err := s.Rights()
	if err != nil {
		return err
	}
	if s.Uses("subconninfo") && !rights.Superuser() {
		return pgerror.New(pgerror.InsufficientPrivilege, "permission denied for table pg_subscription")
	}
	owners, err := roleIDs(s)
	if err != nil {
		return err
	}
	return eachSubscription(s, func(d *catalog.Database, b *catalog.Subscription, state *catalog.SubscriptionState) {
		origin := "any"
		if b.MultiLeader {
			origin = "none"
		}
		s.Emit(systemtable.ID(b.OID), systemtable.ID(d.ID), types.Int(int64(state.Skip)), types.String(b.Name),
			systemtable.ID(owners[b.Owner]), types.Bool(b.Enabled), types.Bool(b.Binary),
			char(cmp.Or(b.Streaming, 'f')), char('d'),
			types.Bool(b.DisableOnError), types.String(b.Connection), systemtable.TextOrNull(b.Slot),
			types.String(b.SynchronousCommit), textsOrNull(b.Publications), types.Bool(!b.PasswordOptional),
			types.Bool(false), types.Bool(false), types.String(origin))
	})
}

func subscribedTableRows(s *systemtable.Scan) error {
	return eachSubscription(s, func(d *catalog.Database, b *catalog.Subscription, state *catalog.SubscriptionState) {
		if d.ID != s.Resolver.CurrentDatabase().ID {
			return
		}
		for _, t := range state.Tables {
			code := byte('i')
			if t.Ready {
				code = 'r'
			} else if t.Copying {
				code = 'd'
			}
			s.Emit(systemtable.ID(b.OID), systemtable.ID(t.Table), char(code), nullIfZero(t.LSN))
		}
	})
}

func subscriptionWorkerRows(s *systemtable.Scan) error {
	return eachSubscription(s, func(_ *catalog.Database, b *catalog.Subscription, state *catalog.SubscriptionState) {
		s.Emit(systemtable.ID(b.OID), types.String(b.Name), nullIfZero(state.PID), nullIfZero(state.Received),
			nullIfZero(state.SendTime), nullIfZero(state.ReceiptTime), nullIfZero(state.Confirmed),
			nullIfZero(state.ConfirmTime), types.Datum{S: "apply", Null: state.PID == 0})
	})
}

func subscriptionErrorRows(s *systemtable.Scan) error {
	return eachSubscription(s, func(_ *catalog.Database, b *catalog.Subscription, state *catalog.SubscriptionState) {
		s.Emit(systemtable.ID(b.OID), types.String(b.Name), types.Int(state.ApplyErrors), types.Int(state.SyncErrors))
	})
}

func nullIfZero[N int32 | int64 | uint64](n N) types.Datum {
	if n == 0 {
		return types.DNull
	}
	return types.Int(int64(n))
}
