package utility

import (
	"context"
	"errors"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/session/attempt"
	"github.com/cairndb/cairn/sql/session/control"
)

// RunLock runs LOCK TABLE. It returns error 25P01 outside a block, 42501 without the privilege, 42809 for a relation
// that cannot be locked, and 55P03 with NOWAIT.
func (u *Runner) RunLock(ctx context.Context, n *parser.LockTable) error {
	if err := u.Tx.RequireBlock("LOCK TABLE"); err != nil {
		return err
	}
	mode := lock.Mode(n.Mode)
	if err := u.Tx.OpenSchema(ctx); err != nil {
		return err
	}
	u.Tx.Statements++ // A later statement must not restart the transaction, because that would release the locks.
	if n.NoWait {
		u.Tx.Catalog.Locker().SetWait(kvpb.WaitError, 0)
		defer u.Tx.Catalog.Locker().SetWait(kvpb.WaitBlock, u.Settings.Current.LockTimeout)
	}
	for i := range n.Tables {
		err := u.Retrier.RunStatement(ctx, attempt.LockingStatement, func() error {
			return u.lockTable(ctx, &n.Tables[i], mode)
		})
		if refused, ok := errors.AsType[*kvpb.LockNotAvailableError](err); ok && refused.Timeout == 0 {
			return pgerror.Newf(pgerror.LockNotAvailable, "could not obtain lock on relation \"%s\"", n.Tables[i].Name).
				WithCause(err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (u *Runner) lockTable(ctx context.Context, name *parser.TableName, mode lock.Mode) error {
	for {
		// The name is resolved without a lock, because two sessions that both held a weak lock would deadlock when they
		// upgrade it.
		r, err := u.Guard.ResolveRelation(ctx, name, u.Tx.Catalog.Unlocked().Relation)
		if err != nil {
			return err
		}
		if err := u.lockRelation(ctx, r, name, mode); err != nil {
			return err
		}
		// After a wait, the name may resolve to another relation.
		if now, err := u.Guard.RelationOf(ctx, name); err != nil || now.Head().ID == r.Head().ID {
			return err
		}
	}
}

func (u *Runner) lockRelation(
	ctx context.Context, r catalog.Relation, name *parser.TableName, mode lock.Mode,
) error {
	oneOf := control.StrongLockPrivileges
	switch mode {
	case lock.AccessShare:
		oneOf |= catalog.MaySelect | catalog.MayInsert
	case lock.RowShare, lock.RowExclusive:
		oneOf |= catalog.MayInsert
	}
	if r.Kind() != catalog.SequenceKind {
		if err := u.Guard.RequireOf(ctx, u.Scope.StatementUser(), r, oneOf); err != nil {
			return err
		}
	}
	if r.Kind() == catalog.ViewKind && !u.Tx.Catalog.IsTemporary(r) {
		if err := u.Tx.Catalog.LockTable(ctx, catalog.TableUse{ID: r.Head().ID, Mode: mode}); err != nil {
			return err
		}
	}
	tables, err := u.lockedBy(ctx, r, name, oneOf)
	if err != nil {
		return err
	}
	for _, t := range tables {
		if err := u.Tx.Catalog.LockTable(ctx, catalog.TableUse{ID: t.ID, Mode: mode}); err != nil {
			return err
		}
	}
	return nil
}

// lockedBy returns the tables that LOCK TABLE locks for a relation. For a view these are the underlying tables, on each
// of which the view's owner needs one of the given privileges.
func (u *Runner) lockedBy(
	ctx context.Context, r catalog.Relation, name *parser.TableName, oneOf catalog.Privileges,
) ([]*catalog.Table, error) {
	switch r := r.(type) {
	case *catalog.Table:
		if r.IsVirtual() {
			return nil, nil // Statements cannot modify virtual tables.
		}
		if r.Foreign != nil {
			return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot lock relation %q", r.Name).
				WithDetail("This operation is not supported for foreign tables.")
		}
		if name.Only {
			return []*catalog.Table{r}, nil
		}
		return catalog.Family(ctx, u.Tx.Catalog.Unlocked(), r)
	case *catalog.View:
		return u.Planner.TablesBelow(ctx, name, oneOf)
	default:
		return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot lock relation %q", r.Head().Name).
			WithDetail("This operation is not supported for sequences.")
	}
}
