package catalog

import (
	"context"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// CheckPreparable returns error 0A000 if the transaction cannot outlive its session, as PREPARE TRANSACTION requires.
// A schema change cannot, because its fences and its commit hooks belong to this node.
func (x *Transaction) CheckPreparable() error {
	temporary := false
	for _, h := range x.copyHolds() {
		temporary = temporary || h.table != nil && x.IsTemporary(h.table)
	}
	for _, d := range x.changes.descriptors.all() {
		temporary = temporary || d != nil && x.IsTemporary(d)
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
//
// This node's lease will not cover the prepared transaction, so its table locks become KV locks. It also counts as a
// user of an outdated version of each table, which makes online index changes wait for it.
func (x *Transaction) Prepare(ctx context.Context) error {
	var locks []txn.NameLock
	for _, h := range x.copyHolds() {
		for m := AccessShare; m <= AccessExclusive; m++ {
			switch {
			case !h.modes.has(m):
			case m <= RowExclusive:
				locks = append(locks, m.locks(h.id, 0)...)
			default: // This lock keeps the table Guarded. The KV transaction persists the mode's other locks.
				locks = append(locks, m.queueLock(h.id))
			}
		}
		if h.first != 0 {
			locks = append(locks, nameLock(h.id, outdatedPart, h.outdatedLock(^Version(0))))
		}
	}
	return x.txn.Prepare(ctx, locks)
}
