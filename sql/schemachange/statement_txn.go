package schemachange

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// statementTxn is the transaction of a statement. It also runs the separate transactions that work on the statement's
// behalf, and decides when those may be used.
type statementTxn struct {
	kv      *txn.Txn
	catalog *catalog.Transaction
	// autoCommit is set if the statement is alone in its transaction.
	autoCommit bool

	db      *txn.DB
	manager *catalog.Manager
}

// canUseSeparateTxns reports whether separate transactions may read and write a table for the statement. That requires
// that the statement is alone in its transaction, and that it has neither created nor rewritten the table.
func (tx *statementTxn) canUseSeparateTxns(t *catalog.Table) bool {
	committed := tx.manager.Table(t.ID)
	return tx.autoCommit && committed != nil && committed.Primary.ID == t.Primary.ID
}

// canLoad reports whether the transaction can use bulk ingestion. It must be able to move its timestamp past the
// ingested data.
func (tx *statementTxn) canLoad() bool {
	return tx.autoCommit || tx.kv.Options().Isolation != kvpb.Snapshot
}

// isSmall reports whether a table currently has at most smallTable committed rows.
func (tx *statementTxn) isSmall(ctx context.Context, t *catalog.Table) (small bool, err error) {
	err = tx.db.Run(ctx, txn.Options{Name: "look at table", Isolation: kvpb.Snapshot, ReadOnly: true},
		func(ctx context.Context, x *txn.Txn) error {
			small, err = hasFewRows(ctx, x, t)
			return err
		})
	return small, err
}

// OnlineChange is a kind of schema change whose steps other transactions can see. test/sql/online pauses each kind in
// each of its phases.
type OnlineChange int

// The kinds of online changes. OnlineChanges is their number.
const (
	CreatingIndex OnlineChange = iota
	RebuildingIndex
	AwaitingUsers
	DroppingIndex
	DetachingPartition
	OnlineChanges
)

// String returns the name of the transactions that make the steps.
func (c OnlineChange) String() string {
	return [OnlineChanges]string{"create index", "rebuild index", "await users", "drop index", "detach partition"}[c]
}

// stepOnline changes a table in a separate transaction and returns the new version.
func (tx *statementTxn) stepOnline(
	ctx context.Context, kind OnlineChange, id catalog.ID,
	change func(context.Context, *catalog.Transaction, *catalog.Table) error,
) (version catalog.Version, err error) {
	err = tx.manager.Run(ctx, kind.String(), tx.catalog.Names(),
		func(ctx context.Context, x *catalog.Transaction) error {
			t, err := x.Reload(ctx, id)
			if err != nil {
				return err
			}
			if t == nil {
				return pgerror.Newf(pgerror.UndefinedTable, "the table was dropped")
			}
			n := catalog.Clone(t)
			version = n.Version + 1
			if err := change(ctx, x, n); err != nil {
				return err
			}
			if len(n.Indexes) > len(t.Indexes) {
				x.ShareQuota(tx.catalog)
			}
			return x.WriteKeepingFence(ctx, n)
		})
	return version, err
}

// committedTable reads the newest committed version of a table.
func (tx *statementTxn) committedTable(ctx context.Context, id catalog.ID) (t *catalog.Table, err error) {
	err = tx.manager.Run(ctx, "read table", tx.catalog.Names(),
		func(ctx context.Context, x *catalog.Transaction) error {
			t, err = x.ReadTableUnlocked(ctx, id)
			if err == nil && t == nil {
				err = pgerror.New(pgerror.UndefinedTable, "the table was dropped")
			}
			return err
		})
	return t, err
}
