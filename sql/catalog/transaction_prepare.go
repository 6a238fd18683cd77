package catalog

import (
	"context"

	"github.com/cairndb/cairn/sql/pgerror"
)

// CheckPreparable returns error 0A000 if the transaction cannot outlive its session, as PREPARE TRANSACTION requires.
// A schema change cannot, because its fences and its commit hooks belong to this node.
func (x *Transaction) CheckPreparable() error {
	temporary := false
	for u := range x.locks.Uses() {
		temporary = temporary || x.IsTemporary(u.Relation.(Descriptor))
	}
	for _, d := range x.changes.descriptors.all() {
		temporary = temporary || (d != nil && x.IsTemporary(d))
	}
	switch {
	case temporary:
		return pgerror.New(pgerror.FeatureNotSupported,
			"cannot PREPARE a transaction that has operated on temporary objects")
	case x.Changed() || x.changes.onCommit > 0:
		return pgerror.New(pgerror.FeatureNotSupported, "cannot PREPARE a transaction that has changed the schema").
			WithDetail("TRUNCATE, ANALYZE and a large COPY into a nearly empty table count as schema changes.").
			WithHint("Commit the schema change in a transaction of its own.")
	}
	return nil
}

// Prepare prepares the KV transaction, and returns the errors of txn.Txn.Prepare. The caller must call BeforeCommit
// before it, and Committed or RolledBack after it.
func (x *Transaction) Prepare(ctx context.Context) error {
	return x.txn.Prepare(ctx, x.locks.PreparedLocks())
}
