package subscription

import (
	"context"
	"io"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/timeline"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// Config holds the dependencies of a Service.
type Config struct {
	DB       *txn.DB
	Catalog  *catalog.Manager
	Jobs     *jobs.Registry
	Logger   *slog.Logger
	Timeline *timeline.Keeper
	// SystemID is this cluster's answer to IDENTIFY_SYSTEM. It breaks ties between two leaders.
	SystemID string
	// Announce tells the other nodes about a new job, so that they notice soon if its node dies.
	Announce func(context.Context)
	// Connect opens a session in which session_replication_role is replica. The end of the context terminates it.
	Connect func(ctx context.Context, database string, s *catalog.Subscription) (Session, error)
}

// Session is the SQL session of a worker. It is not safe for concurrent use. Its errors have a SQLSTATE, and leave the
// transaction to be ended by Rollback or Close.
type Session interface {
	ProcessID() int32
	// Begin starts a transaction whose writes have an origin timestamp. The session never retries it.
	Begin(origin hlc.Timestamp, serializable bool) error
	// Do calls fn as a statement of the transaction.
	Do(fn func(context.Context, *catalog.Transaction, *types.Context) error) error
	// Exec runs a statement, and returns the number of rows that it has changed.
	Exec(*Statement) (int64, error)
	Commit() error
	Rollback()
	// Copy runs a transaction as the table's owner, which inserts rows in the text format of COPY and calls finish.
	Copy(c *Copy, finish func(ctx context.Context, t *txn.Txn, rows int64) error) error
	Close()
}

// Statement is a statement with its parameters, which are given as in a Bind message.
type Statement struct {
	// Owner is the role that runs it. Code that a table's owner has attached to the table must not run as a superuser.
	// If it is empty, the statement has the privileges of the subscription's owner and can call no routine.
	Owner   string
	Text    string
	Types   []types.OID
	Values  [][]byte
	Formats []int16
}

// Copy describes the initial copy of a table.
type Copy struct {
	Table   Name
	Columns []string
	Data    io.Reader
	Origin  hlc.Timestamp
	// KeepOrigin rules out a bulk load, whose rows have no origin timestamp.
	KeepOrigin bool
}

// Name is the name of a table, which is the same on the publisher and the subscriber.
type Name struct{ Schema, Table string }

// String returns the name as SQL.
func (n Name) String() string {
	return types.QuoteIdentifier(n.Schema) + "." + types.QuoteIdentifier(n.Table)
}

// Service runs the workers of subscriptions on a node. It is safe for concurrent use.
type Service struct {
	config Config
	// Transactions, Conflicts and Errors count the work of this node's workers.
	Transactions, Conflicts, Errors atomic.Int64
}

// jobKind is the kind of a subscription's job, whose payload is the subscription's OID.
const jobKind = "subscription"

// NewService returns a service and registers its kind of job.
func NewService(c Config) *Service {
	s := &Service{config: c}
	c.Jobs.RegisterEndless(jobKind, s.runJob)
	return s
}

func (s *Service) now() time.Time { return s.config.DB.Clock().TimeOfDay() }

// Update records in x that a subscription has a new definition. Once x has committed, the present worker can commit
// nothing more, and a new one starts if the subscription is enabled.
func (s *Service) Update(ctx context.Context, x *catalog.Transaction, d *catalog.Subscription) error {
	x.OnCommit(func(context.Context) { s.config.Jobs.Wake() })
	return changeControl(ctx, x.Txn(), d.OID, func(c *Control) (err error) {
		c.Revision, c.Worker, c.SuspendedUntil = d.Revision, "", time.Time{}
		if !d.Enabled {
			c.Job = 0
		} else if c.Job == 0 {
			c.Job, err = s.config.Jobs.Create(ctx, x.Txn(), jobKind, d.OID)
		}
		return err
	})
}

// SetSkip makes the worker skip the next transaction if it commits at lsn. The error is 22023 if that is in the past.
func SetSkip(ctx context.Context, t *txn.Txn, id catalog.ID, lsn LSN) error {
	return changeControl(ctx, t, id, func(c *Control) error {
		c.Skip = lsn
		if lsn != 0 && lsn < c.Applied && !c.Link.Refused {
			return pgerror.Newf(pgerror.InvalidParameterValue,
				"skip WAL location (LSN %s) must be greater than origin LSN %s", lsn, c.Applied)
		}
		return nil
	})
}

// SetTables replaces the tables of a subscription. Those that it already has keep their state. The others are copied
// first if copyData is set.
func SetTables(ctx context.Context, t *txn.Txn, id catalog.ID, tables []catalog.ID, copyData bool) error {
	before, err := ReadTables(ctx, t, id)
	if err != nil {
		return err
	}
	tables = slices.Sorted(slices.Values(tables))
	known := map[catalog.ID]bool{}
	for _, table := range before {
		_, known[table.Table] = slices.BinarySearch(tables, table.Table)
		if !known[table.Table] {
			remove := kvpb.Request{Kind: kvpb.Delete, Key: key(tableKind, id, table.Table)}
			if _, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{remove}}); err != nil {
				return err
			}
		}
	}
	for _, table := range tables {
		if !known[table] {
			err := put(ctx, t, key(tableKind, id, table), catalog.SubscribedTable{Table: table, Ready: !copyData})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// Delete removes the state of a subscription, which ends its job.
func Delete(ctx context.Context, t *txn.Txn, id catalog.ID) error {
	for _, kind := range []byte{controlKind, statusKind, tableKind, conflictKind} {
		prefix := key(kind, id)
		remove := kvpb.Request{Kind: kvpb.DeleteRange, Key: prefix, EndKey: keys.PrefixEnd(prefix)}
		if _, err := t.Send(ctx, &txn.Batch{Requests: []kvpb.Request{remove}}); err != nil {
			return err
		}
	}
	return nil
}

// dropTimeout limits the wait for a publisher to release and drop a slot. It exceeds the default wal_sender_timeout,
// after which a publisher gives up on a subscriber that has died.
const dropTimeout = 90 * time.Second

// DropSlot stops the worker of a subscription and drops its slot. The worker resumes if x rolls back. The error is
// 08006 if the publisher cannot be reached.
func (s *Service) DropSlot(ctx context.Context, x *catalog.Transaction, d *catalog.Subscription) error {
	p, err := connectPublisher(ctx, d)
	if err != nil {
		e := pgerror.Newf(pgerror.ConnectionFailure,
			"could not connect to publisher when attempting to drop replication slot %q", d.Slot)
		return e.WithDetail("%v", err).WithHint("Use ALTER SUBSCRIPTION ... DISABLE to disable the " +
			"subscription, and then use ALTER SUBSCRIPTION ... SET (slot_name = NONE) to disassociate it from " +
			"the slot.")
	}
	defer p.Close()
	suspend := func(ctx context.Context, until time.Time) error {
		return s.config.DB.Run(ctx, txn.Options{Name: jobKind}, func(ctx context.Context, t *txn.Txn) error {
			c, err := get[Control](ctx, t, key(controlKind, d.OID), kvpb.LockUpdate)
			if err != nil || c.Job == 0 {
				return err
			}
			c.Worker, c.SuspendedUntil = "", until
			return put(ctx, t, key(controlKind, d.OID), &c)
		})
	}
	x.OnRollback(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
		defer cancel()
		_ = suspend(ctx, time.Time{}) // Otherwise the suspension expires.
	})
	if err := suspend(ctx, s.now().Add(dropTimeout)); err != nil {
		return err
	}
	return p.dropSlot(ctx, d.Slot)
}

// cleanupTimeout limits the work that follows a rollback, which the client cannot cancel.
const cleanupTimeout = 10 * time.Second

// CreateSlot creates the slot of a new subscription. The slot is dropped again if x rolls back. The error is 08006 if a
// request to the publisher fails.
func (s *Service) CreateSlot(ctx context.Context, x *catalog.Transaction, d *catalog.Subscription) error {
	p, err := connectPublisher(ctx, d)
	if err != nil {
		return err
	}
	defer p.Close()
	slot, err := p.createSlot(ctx, d.Slot, false)
	if err != nil {
		return err
	}
	x.OnRollback(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
		defer cancel()
		if err := s.dropUnusedSlot(ctx, d); err != nil {
			s.config.Logger.Warn("failed to drop the replication slot of a subscription that was not created; "+
				"drop it on the publisher", "slot", d.Slot, "error", err)
		}
	})
	return changeControl(ctx, x.Txn(), d.OID, func(c *Control) (err error) {
		c.Link.Slot = d.Slot
		c.Link.Reached, err = pglogrepl.ParseLSN(slot.ConsistentPoint)
		return publisherError("read the position of a new slot", err)
	})
}

// dropUnusedSlot drops the slot unless the subscription exists, as it may after a commit with an unknown outcome.
func (s *Service) dropUnusedSlot(ctx context.Context, d *catalog.Subscription) error {
	var c Control
	err := s.config.DB.Run(ctx, txn.Options{Name: jobKind}, func(ctx context.Context, t *txn.Txn) (err error) {
		c, err = get[Control](ctx, t, key(controlKind, d.OID), kvpb.LockNone)
		return err
	})
	if err != nil || c.Subscription != 0 {
		return err
	}
	p, err := connectPublisher(ctx, d)
	if err != nil {
		return err
	}
	defer p.Close()
	return p.dropSlot(ctx, d.Slot)
}

// TargetTable returns the table to which a subscription applies the changes of the publisher's table with the same
// name. The error is 42P01 if lookUp does not find it, and 42809 if it is not a table.
func TargetTable(
	ctx context.Context, lookUp func(context.Context, catalog.Name) (catalog.Relation, error), name Name,
) (*catalog.Table, error) {
	local := catalog.Name{Schema: name.Schema, Object: name.Table}
	r, err := lookUp(ctx, local)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, catalog.UndefinedTable(local)
	}
	t, ok := r.(*catalog.Table)
	if !ok || t.Query != "" || t.Foreign != nil || t.IsVirtual() {
		return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot use relation \"%s.%s\" as logical replication target",
			name.Schema, name.Table).WithDetail("This operation is not supported for %ss.", catalog.KindName(r))
	}
	return t, nil
}
