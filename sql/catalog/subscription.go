package catalog

import "slices"

// Subscription is the definition of a subscription; see CREATE SUBSCRIPTION in the PostgreSQL manual. Package
// sql/stream/subscription stores its tables and its position, which change too often for a descriptor.
type Subscription struct {
	OID   ID     `json:"oid"`
	Name  string `json:"name"`
	Owner string `json:"owner"`
	// Connection is the publisher's connection string. It may hold a password, so only superusers may see it.
	Connection string `json:"connection"`
	// Publications is never changed in place.
	Publications []string `json:"publications"`
	// Slot is the name of the replication slot on the publisher, or "" for slot_name = NONE.
	Slot           string `json:"slot,omitempty"`
	Enabled        bool   `json:"enabled,omitempty"`
	Binary         bool   `json:"binary,omitempty"`
	DisableOnError bool   `json:"disableOnError,omitempty"`
	// MultiLeader is origin = none: only the publisher's own changes are requested, and the last writer wins.
	MultiLeader bool `json:"multiLeader,omitempty"`
	// Streaming is pg_subscription.substream, or 0. A transaction is received after its commit in any case.
	Streaming byte `json:"streaming,omitempty"`
	// PasswordOptional is password_required = false. That option does not affect superusers, who own all subscriptions.
	PasswordOptional bool `json:"passwordOptional,omitempty"`
	// SynchronousCommit is only recorded, because every commit is durable.
	SynchronousCommit string `json:"synchronousCommit"`
	Comment           string `json:"comment,omitempty"`
	// Revision counts the changes of the definition. It lets a worker recognize an outdated descriptor.
	Revision int64 `json:"revision"`
}

func (s *Subscription) part() Part {
	return newPart("subscription", PgSubscription, s.OID, &s.Name, &s.Comment).withOwner(&s.Owner)
}

// SubscriptionNamed returns the subscription with a name, or nil.
func (d *Database) SubscriptionNamed(name string) *Subscription {
	if i := slices.IndexFunc(d.Subscriptions, func(s Subscription) bool { return s.Name == name }); i >= 0 {
		return &d.Subscriptions[i]
	}
	return nil
}

// SubscriptionState is the changing part of a subscription as the system catalogs show it. An LSN, a time or a process
// ID is 0 if there is none.
type SubscriptionState struct {
	Tables []SubscribedTable
	// Skip is the LSN of ALTER SUBSCRIPTION … SKIP.
	Skip uint64
	// PID is the process ID of the worker's session.
	PID                 int32
	Received, Confirmed uint64
	// These are timestamptz values: when the last message was sent and received, and when Confirmed was reported.
	SendTime, ReceiptTime, ConfirmTime int64
	ApplyErrors, SyncErrors            int64
}

// SubscribedTable is a table of a subscription. It is stored as JSON.
type SubscribedTable struct {
	Table ID `json:"table"`
	// Ready is set once the initial copy has committed, or if none is wanted.
	Ready bool `json:"ready,omitempty"`
	// LSN is the position of the copy's snapshot. Transactions that commit before it are part of the copy.
	LSN uint64 `json:"lsn,omitempty"`
	// Rows is the number of copied rows.
	Rows int64 `json:"rows,omitempty"`
	// Copying is set while the initial copy runs.
	Copying bool `json:"-"`
}
