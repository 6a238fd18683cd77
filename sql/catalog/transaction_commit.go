package catalog

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/txn"
)

// BeforeCommit prepares the commit. It runs the OnBeforeCommit hooks, stores pending amendments, increments the schema
// epoch if the transaction has changed the schema, and sets the commit deadline.
func (x *Transaction) BeforeCommit(ctx context.Context) error {
	for ; x.beforeCommitDone < x.changes.beforeCommit; x.beforeCommitDone++ {
		if err := x.beforeCommit[x.beforeCommitDone](ctx); err != nil {
			return err
		}
	}
	for len(x.changes.amendments) > 0 {
		if err := x.storeAmendments(ctx, x.changes.amendments[0].table); err != nil {
			return err
		}
	}
	if x.Changed() && x.epoch == 0 {
		if err := x.writeEpoch(ctx); err != nil {
			return err
		}
	}
	if x.deadline == 0 {
		return nil
	}
	if err := x.ensureLease(ctx); err != nil {
		return err
	}
	return x.checkTerm()
}

// checkTerm handles the case that the node's catalog lease expired and was acquired again while the transaction was
// running. Schema changes did not wait for this node in between, so a transaction that has written rows gets a
// retryable error if any table that it uses has changed. One without writes gets it only for the tables that it has
// locked, because its other results remain valid.
func (x *Transaction) checkTerm() error {
	term := x.manager.term.Load()
	if term == x.term {
		return nil
	}
	if x.term < x.manager.RejoinedIn() && x.txn.HasWrites() {
		return pgerror.New(pgerror.SerializationFailure, "the transaction was aborted while its node was cut off")
	}
	if x.checkUsedTables(true) == nil {
		x.term = term
		return nil
	}
	return x.checkUsedTables(x.txn.HasWrites())
}

// checkUsedTables is the part of checkTerm that compares the tables. Unless all is set, it skips those that have only
// been read. Each lookup of a table checks all, so that a transaction never combines the versions from before and after
// a gap in the lease.
func (x *Transaction) checkUsedTables(all bool) error {
	if x.deadline == 0 || x.term == x.manager.term.Load() {
		return nil
	}
	current := x.manager.current.Load()
	for u := range x.locks.Uses() {
		id := ID(u.ID)
		isChecked := all || u.Mode > lock.AccessShare
		if isChecked && !x.HasSchemaLock(id) && versionOf(current.byID.get(id)) != Version(u.First) {
			return x.StaleDescriptorError(id)
		}
	}
	return nil
}

func (x *Transaction) writeEpoch(ctx context.Context) error {
	for id, d := range x.changes.descriptors.all() {
		if renamesSchema(x.base().byID.get(id), d) {
			x.txn.CommitAfterPresent() // No lock orders x after the transactions that have used the old name.
		}
	}
	// Remove the fence from tables that were locked but not changed.
	for fenced := range x.locks.Fenced() {
		id := ID(fenced)
		if d, known := x.changes.descriptors.lookUp(id); known && (d == nil || d.Head().Fence == nil) {
			continue
		}
		d, err := x.readLocked(ctx, id)
		if err != nil {
			return err
		}
		if d == nil || !x.locks.Owns(d.Head().Fence) {
			return x.StaleDescriptorError(id)
		}
		if err := x.WriteKeepingFence(ctx, Clone(d)); err != nil {
			return err
		}
	}
	responses, err := x.txn.Send(ctx,
		x.lockingBatch([]kvpb.Request{{Kind: kvpb.Get, Key: epochKey, Lock: kvpb.LockUpdate}}))
	if err != nil {
		return err
	}
	epoch, err := decodeEpoch(responses[0].Value)
	if err != nil {
		return err
	}
	latest := x.manager.current.Load()
	if latest.epoch != epoch && x.txn.Options().Isolation.IsWeak() { // The snapshot may be older than the epoch.
		if err := x.manager.refresh(ctx); err != nil {
			return err
		}
		latest = x.manager.current.Load()
		if latest.epoch != epoch {
			return x.StaleDescriptorError(0) // The lock on the epoch has been lost.
		}
	} else if latest.epoch != epoch {
		if latest, err = x.manager.readSnapshot(ctx, x.txn); err != nil {
			return err
		}
	}
	if err := x.checkParents(latest); err != nil {
		return err
	}
	if err := x.checkRoles(latest); err != nil {
		return err
	}
	if err := x.checkDependencies(ctx, latest); err != nil {
		return err
	}
	if err := x.checkTypes(latest); err != nil {
		return err
	}
	if err := x.checkQuotas(ctx, latest); err != nil {
		return err
	}
	if _, err := x.txn.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{
			{Kind: kvpb.Put, Key: epochKey, Value: encodeEpoch(epoch + 1)}, logChanges(epoch+1, x.changes.descriptors),
		},
	}); err != nil {
		return err
	}
	x.epoch, x.replaced = epoch+1, latest
	return nil
}

// checkParents returns a retryable error if committing x would leave an object in a dropped schema or database, for
// example because x creates a table in a schema that a concurrent transaction has dropped. The two transactions write
// different keys, so KV detects no conflict. latest is the newest committed schema, which cannot change because x has
// locked the schema epoch.
func (x *Transaction) checkParents(latest *snapshot) error {
	changes := x.changes.descriptors
	for id, d := range changes.all() {
		var children Search
		switch old := latest.byID.get(id); {
		case d != nil:
			if parent := parentOf(d); parent != 0 && changes.get(parent) == nil && latest.finder()(parent) == nil {
				return x.StaleDescriptorError(parent)
			}
			continue
		case old != nil && old.Kind() == DatabaseKind:
			children = Search{database: id, by: byClass, id: schemaClass}
		case old != nil && old.Kind() == SchemaKind:
			children = Search{database: DatabaseOf(old), by: byMention, id: id}
		default:
			continue
		}
		for child := range latest.byID.search(children) {
			if parentOf(child) == id && !changes.has(child.Head().ID) {
				return x.StaleDescriptorError(child.Head().ID)
			}
		}
	}
	return nil
}

// Committed must be called after the transaction has committed. If that changed the schema, it returns when every node
// knows the new schema or has lost its lease. This includes new objects, because they can change what a name means.
func (x *Transaction) Committed(ctx context.Context) {
	m := x.manager
	if x.epoch != 0 {
		// The cache must be updated even if the client has gone away.
		ctx = context.WithoutCancel(ctx)
		m.committed(ctx, x.changes.descriptors, x.epoch, x.txn.CommitTimestamp())
		x.locks.FencesCommitted()
		x.reportChanges()
	}
	x.locks.End()
	x.uncharge()
	if x.epoch != 0 && x.shared && !x.quiet {
		bounded, cancel := context.WithTimeout(ctx, 2*m.config.LeaseDuration)
		if err := m.waitForEpoch(bounded, x.epoch); err != nil {
			m.config.Logger.Debug("failed to wait for other nodes to see a schema change", "error", err)
		}
		cancel()
	}
	for _, f := range x.onCommit[:x.changes.onCommit] {
		f(ctx)
	}
	for _, f := range x.onEnd {
		f(ctx)
	}
}

// RolledBack must be called after the transaction has ended without committing. If it has fenced tables, RolledBack
// rolls back the KV transaction, unless that has already happened, and removes the fences.
func (x *Transaction) RolledBack(ctx context.Context) {
	m := x.manager
	x.locks.End()
	x.uncharge()
	if x.locks.HasFences() {
		// The transaction's locks on the descriptors would block the removal of the fences.
		if err := x.txn.Rollback(context.WithoutCancel(ctx)); err != nil {
			m.config.Logger.Debug("rollback failed", "error", err)
		}
		x.locks.RemoveFences(context.WithoutCancel(ctx))
	}
	if x.epoch != 0 {
		// The commit may have succeeded if its outcome was ambiguous.
		if err := m.refresh(ctx); err != nil {
			m.invalidate()
		}
	}
	for _, f := range append(x.onRollback, x.onEnd...) {
		f(context.WithoutCancel(ctx))
	}
}

// ensureLease makes sure that the node holds a lease, and sets the transaction's deadline to the lease's expiration.
func (x *Transaction) ensureLease(ctx context.Context) error {
	expiration, err := x.manager.ensure(ctx)
	if err != nil {
		return err
	}
	if x.deadline == 0 {
		x.term = x.manager.term.Load()
	}
	if expiration != x.deadline {
		x.txn.SetDeadline(hlc.Timestamp{WallTime: expiration}, x)
		x.deadline = expiration
	}
	return nil
}

// ExtendDeadline implements txn.DeadlineKeeper. A commit that has missed the expiration of the node's lease can proceed
// under the next lease, provided that there was no gap between the two or that its tables are unchanged.
func (x *Transaction) ExtendDeadline(ctx context.Context, past hlc.Timestamp) (hlc.Timestamp, error) {
	m := x.manager
	if m.expiration.Load() <= past.WallTime {
		if err := m.renew(ctx, true); err != nil {
			return hlc.Timestamp{}, err
		}
	}
	if err := x.checkTerm(); err != nil {
		return hlc.Timestamp{}, err
	}
	x.deadline = m.expiration.Load()
	return hlc.Timestamp{WallTime: x.deadline}, nil
}

// Run runs fn in a new transaction and commits it, retrying as necessary, so fn may be called several times. A schema
// change uses it for a step that other transactions must see at once.
func (m *Manager) Run(
	ctx context.Context, name string, names Names, fn func(context.Context, *Transaction) error,
) error {
	for {
		err := m.runOnce(ctx, name, names, fn)
		again, ok := err.(*againError)
		if !ok {
			return err
		}
		if ctx.Err() != nil {
			return again.cause
		}
	}
}

// againError reports a retryable failure of an attempt that had fenced tables. The retry needs a new KV transaction.
type againError struct{ cause error }

func (e *againError) Error() string { return e.cause.Error() }

func (m *Manager) runOnce(
	ctx context.Context, name string, names Names, fn func(context.Context, *Transaction) error,
) error {
	var x *Transaction
	err := m.config.DB.Run(ctx, txn.Options{Name: name}, func(ctx context.Context, t *txn.Txn) error {
		x = m.Begin(t, names)
		x.quiet = true
		err := fn(ctx, x)
		if err == nil {
			err = x.BeforeCommit(ctx)
		}
		if err == nil {
			err = t.Commit(ctx)
		}
		switch {
		case err == nil || !txn.IsRetryable(err):
			return err
		case x.locks.HasFences():
			return &againError{err} // the fences are removed after the rollback
		}
		// End x before the KV transaction restarts, because everything after the restart belongs to the next attempt.
		x.RolledBack(ctx)
		x = nil
		return err
	})
	if x != nil {
		if err != nil {
			x.RolledBack(ctx)
		} else {
			x.Committed(ctx)
		}
	}
	return err
}

// MarkRewrites sets Table.RewrittenTo in the tables whose primary index the transaction has replaced, unless it has
// also changed their rows. Logical replication sends nothing for such a table, because its subscribers run the same
// ALTER TABLE themselves. It must be called before BeforeCommit.
func (x *Transaction) MarkRewrites(ctx context.Context, changes []RowChanges) error {
	if !x.Changed() {
		return nil
	}
	var rewritten []*Table
	for id, d := range x.changes.descriptors.all() {
		t, _ := d.(*Table)
		old, _ := x.base().byID.get(id).(*Table)
		// A table with a TTL may have lost expired rows, which are not counted.
		if t != nil && old != nil && t.Primary.ID != old.Primary.ID && t.Primary.ID != t.RewrittenTo &&
			t.Truncations == old.Truncations && t.Flashbacks == old.Flashbacks &&
			old.Expiry() == nil && !x.changesRows(t, changes) {
			rewritten = append(rewritten, Clone(t))
		}
	}
	for _, t := range rewritten {
		t.RewrittenTo = t.Primary.ID
		if err := x.Write(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

// changesRows reports whether some changes are those of a table or of one of its ancestors.
func (x *Transaction) changesRows(t *Table, changes []RowChanges) bool {
	return slices.ContainsFunc(changes, func(c RowChanges) bool { return c.Table == t.ID && c.Rows() > 0 }) ||
		slices.ContainsFunc(t.Parents, func(id ID) bool {
			parent, _ := x.peek(id).(*Table)
			return parent == nil || x.changesRows(parent, changes)
		})
}
