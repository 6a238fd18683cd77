package subscription

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/txn"
)

// The state of subscriptions is stored as JSON under keys.SubscriptionPrefix:
//
//	r<subscription>          Control
//	s<subscription>          Status
//	t<subscription><table>   catalog.SubscribedTable
//	c<subscription><number>  Conflict; the number is modulo keptConflicts
//
// A subscription that has been restored from a backup has none of these.
const (
	controlKind  = 'r'
	statusKind   = 's'
	tableKind    = 't'
	conflictKind = 'c'
)

func key(kind byte, ids ...catalog.ID) []byte {
	k := append(slices.Clone(keys.SubscriptionPrefix), kind)
	for _, id := range ids {
		k = binary.BigEndian.AppendUint32(k, uint32(id))
	}
	return k
}

// LSN is a position in the publisher's stream.
type LSN = pglogrepl.LSN

// Control is the record on which the statements and the workers of a subscription synchronize.
type Control struct {
	Subscription catalog.ID `json:"subscription"`
	// Revision is that of the current definition.
	Revision int64 `json:"revision"`
	// Job is the ID of the job, or 0 if the subscription is disabled.
	Job int64 `json:"job,omitempty"`
	// Worker is the random name of the only worker that may commit, or "".
	Worker string `json:"worker,omitempty"`
	// SuspendedUntil keeps workers from starting while DROP SUBSCRIPTION drops the slot.
	SuspendedUntil time.Time `json:"suspendedUntil,omitzero"`
	// Applied is the end of the last transaction that has changed or skipped something.
	Applied LSN  `json:"applied,omitempty"`
	Link    Link `json:"link,omitzero"`
	// Skip is the commit LSN of a transaction to skip, or 0.
	Skip      LSN   `json:"skip,omitempty"`
	Conflicts int64 `json:"conflicts,omitempty"`
}

// Status is a worker's last report about itself. It serves only for monitoring.
type Status struct {
	Updated time.Time `json:"updated"`
	// PID is the process ID of the worker's session while it is copying or streaming, and otherwise 0.
	PID       int32 `json:"pid,omitempty"`
	Streaming bool  `json:"streaming,omitempty"`
	// Copied has the number of rows so far for each table whose copy is running.
	Copied map[catalog.ID]int64 `json:"copied,omitempty"`

	Received    LSN       `json:"received,omitempty"`
	Confirmed   LSN       `json:"confirmed,omitempty"`
	SendTime    time.Time `json:"sendTime,omitzero"`
	ReceiptTime time.Time `json:"receiptTime,omitzero"`
	ConfirmTime time.Time `json:"confirmTime,omitzero"`
	// Current is the publisher's time up to which its transactions have been applied. Before the first of them, it is
	// the time of the first start.
	Current time.Time `json:"current,omitzero"`
	// Idle is set between transactions. Delay is then how long after its commit the last one was applied, or 0 if the
	// publisher has had nothing to send for a while.
	Idle  bool          `json:"idle,omitempty"`
	Delay time.Duration `json:"delay,omitempty"`

	ApplyErrors int64 `json:"applyErrors,omitempty"`
	SyncErrors  int64 `json:"syncErrors,omitempty"`
	// Error is the last failure, until the worker makes progress. It may quote a row, but never the connection string.
	Error string `json:"error,omitempty"`
	// AsOf is Control.Applied at the time of the report. It is nil if release 0.1.0 has reported.
	AsOf *LSN `json:"asOf,omitempty"`
}

// forgetOvercomeError clears the error if a transaction has been applied since the report. The worker may have died
// before it could report that.
func (s *Status) forgetOvercomeError(c *Control) {
	if s.AsOf != nil && *s.AsOf < c.Applied {
		s.Error = ""
	}
}

// staleAfter is the age at which a report no longer describes the present.
const staleAfter = 5 * time.Second

// Lag returns by how much the subscriber is behind the publisher at the time now.
func (s *Status) Lag(now time.Time) time.Duration {
	isCaughtUp := s.Idle && s.Streaming && now.Sub(s.ReceiptTime) < staleAfter
	switch {
	case s.Current.IsZero() || isCaughtUp:
		return s.Delay
	case now.Sub(s.Updated) < staleAfter:
		now = s.Updated
	}
	return max(now.Sub(s.Current), 0)
}

// State is the stored state of a subscription, without its tables and conflicts.
type State struct {
	Control
	Status
}

// ReadState returns the state of a subscription at the time now. It hides the activity of a worker that has been
// stopped or has died.
func ReadState(ctx context.Context, t *txn.Txn, id catalog.ID, now time.Time) (s State, err error) {
	if s.Control, err = get[Control](ctx, t, key(controlKind, id), kvpb.LockNone); err != nil {
		return s, err
	}
	s.Status, err = get[Status](ctx, t, key(statusKind, id), kvpb.LockNone)
	s.forgetOvercomeError(&s.Control)
	if s.Worker == "" || now.Sub(s.Updated) > staleAfter {
		s.PID, s.Streaming, s.Copied = 0, false, nil
	}
	return s, err
}

// ReadEnabled returns the state of all enabled subscriptions of the cluster, as ReadState does.
func ReadEnabled(ctx context.Context, t *txn.Txn, now time.Time) (all []State, _ error) {
	err := scan(ctx, t, key(controlKind), func(c Control) error {
		if c.Job == 0 {
			return nil
		}
		s, err := ReadState(ctx, t, c.Subscription, now)
		all = append(all, s)
		return err
	})
	return all, err
}

// ReadTables returns the tables of a subscription in the order of their IDs, including those that have been dropped.
func ReadTables(ctx context.Context, t *txn.Txn, id catalog.ID) (tables []catalog.SubscribedTable, _ error) {
	err := scan(ctx, t, key(tableKind, id), func(table catalog.SubscribedTable) error {
		tables = append(tables, table)
		return nil
	})
	return tables, err
}

// EachConflict visits the recent conflicts of a subscription, in no particular order.
func EachConflict(ctx context.Context, t *txn.Txn, id catalog.ID, visit func(Conflict) error) error {
	return scan(ctx, t, key(conflictKind, id), visit)
}

// get returns the value at a key, or the zero value if there is none.
func get[T any](ctx context.Context, t *txn.Txn, key []byte, lock kvpb.LockStrength) (value T, _ error) {
	responses, err := t.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key, Lock: lock}}, AllWrites: true,
	})
	if err != nil || responses[0].Value == nil {
		return value, err
	}
	err = json.Unmarshal(responses[0].Value, &value)
	return value, err
}

func put(ctx context.Context, t *txn.Txn, key []byte, value any) error {
	body, err := json.Marshal(value)
	if err != nil {
		return err
	}
	_, err = t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Put, Key: key, Value: body}}})
	return err
}

func scan[T any](ctx context.Context, t *txn.Txn, prefix []byte, visit func(T) error) error {
	for span := (&kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)}); span != nil; {
		responses, err := t.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: span.Key, EndKey: span.EndKey}}, MaxKeys: 1000,
			AllWrites: true,
		})
		if err != nil {
			return err
		}
		for _, row := range responses[0].Rows {
			var value T
			if err := json.Unmarshal(row.Value, &value); err != nil {
				return err
			}
			if err := visit(value); err != nil {
				return err
			}
		}
		span = responses[0].Resume
	}
	return nil
}

// changeControl locks and changes the control record of a subscription.
func changeControl(ctx context.Context, t *txn.Txn, id catalog.ID, change func(*Control) error) error {
	c, err := get[Control](ctx, t, key(controlKind, id), kvpb.LockUpdate)
	if err != nil {
		return err
	}
	c.Subscription = id
	if err := change(&c); err != nil {
		return err
	}
	return put(ctx, t, key(controlKind, id), &c)
}

// Read returns the state of a subscription, and those of its tables that still exist.
func Read(
	ctx context.Context, x *catalog.Transaction, id catalog.ID, now time.Time,
) (state State, tables []catalog.SubscribedTable, err error) {
	if state, err = ReadState(ctx, x.Txn(), id, now); err != nil {
		return state, nil, err
	}
	all, err := ReadTables(ctx, x.Txn(), id)
	if err != nil {
		return state, nil, err
	}
	for _, t := range all {
		r, err := x.Unlocked().RelationByID(ctx, t.Table)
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

// Show is like Read, but for the system catalogs.
func Show(
	ctx context.Context, x *catalog.Transaction, id catalog.ID, now time.Time,
) (*catalog.SubscriptionState, error) {
	state, tables, err := Read(ctx, x, id, now)
	shown := &catalog.SubscriptionState{
		Tables: tables, Skip: uint64(state.Skip), PID: state.PID, ApplyErrors: state.ApplyErrors,
		SyncErrors: state.SyncErrors,
	}
	if state.Streaming {
		shown.Received, shown.Confirmed = uint64(state.Received), uint64(state.Confirmed)
		shown.SendTime = systemtable.TimeOrNull(state.SendTime).I
		shown.ReceiptTime = systemtable.TimeOrNull(state.ReceiptTime).I
		shown.ConfirmTime = systemtable.TimeOrNull(state.ConfirmTime).I
	}
	return shown, err
}
