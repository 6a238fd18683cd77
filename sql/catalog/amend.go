package catalog

import (
	"cmp"
	"context"
	"slices"
)

// amendment is a change to the descriptor of a table or a view that has not been stored yet.
type amendment struct {
	table  ID
	change func(Descriptor) error
}

// Amend makes a change to a table that is compatible with the statements running on it and with concurrent changes of
// the same kind, such as a change of its comments, privileges or dependents. x sees the change at once.
//
// The change is stored only when x commits or locks the table. Until then x holds no lock on the stored descriptor, so
// Lock, which writes the descriptor in a separate transaction, does not wait for x itself. As a result, change is
// called several times, each time on the version that is stored by then, and must not rely on its earlier calls. The
// error is 42P01 if the table has been dropped.
func (x *Transaction) Amend(ctx context.Context, id ID, change func(*Table) error) error {
	return x.AmendRelation(ctx, id, func(d Descriptor) error { return change(d.(*Table)) })
}

// AmendRelation is Amend for a table or a view.
func (x *Transaction) AmendRelation(ctx context.Context, id ID, change func(Descriptor) error) error {
	if own := x.changes.descriptors.get(id); own != nil && !x.amends(id) {
		n := Clone(own)
		if err := change(n); err != nil {
			return err
		}
		return x.WriteKeepingFence(ctx, n)
	}
	stored, err := x.readCommitted(ctx, id)
	if err != nil {
		return err
	}
	amendments := append(slices.Clip(x.changes.amendments), amendment{id, change})
	n, err := amended(stored, amendments)
	if err != nil {
		return err
	}
	n.Head().Uncommitted = true
	x.setDescriptor(id, n)
	x.changes.amendments = amendments
	return nil
}

// amended returns a clone of the table stored, after applying the amendments in all that are for this table.
func amended(stored Descriptor, all []amendment) (Descriptor, error) {
	n := Clone(stored)
	for _, a := range all {
		if a.table != n.Head().ID {
			continue
		}
		if err := a.change(n); err != nil {
			return nil, err
		}
	}
	return n, nil
}

// amends reports whether the table has amendments that have not been stored yet.
func (x *Transaction) amends(id ID) bool {
	return slices.ContainsFunc(x.changes.amendments, func(a amendment) bool { return a.table == id })
}

// readCommitted reads the newest committed version of a table's descriptor. It uses a separate transaction,
// because if x read the descriptor itself, that read would conflict with the write that Lock may later make to it from
// another transaction (see lock.Fence).
func (x *Transaction) readCommitted(ctx context.Context, id ID) (d Descriptor, err error) {
	if x.txn.Options().ReadOnly {
		return nil, errReadOnly
	}
	err = x.manager.Run(ctx, "read table", x.names, func(ctx context.Context, side *Transaction) error {
		d, err = side.readDescriptor(ctx, id, nil, true)
		return err
	})
	if err == nil && d == nil {
		err = x.droppedTableError(id)
	}
	return d, err
}

func (x *Transaction) droppedTableError(id ID) error {
	name := Name{}
	if d := x.base().byID.get(id); d != nil {
		name.Object = d.Head().Name
	}
	return UndefinedTable(name)
}

// storeAmendments stores the pending amendments of a table.
func (x *Transaction) storeAmendments(ctx context.Context, id ID) error {
	if !x.amends(id) {
		return nil
	}
	old, err := x.readLocked(ctx, id)
	if err != nil {
		return err
	}
	if old == nil {
		return x.droppedTableError(id)
	}
	if err := x.touch(id, old.Head().Version); err != nil {
		return err
	}
	n, err := amended(old, x.changes.amendments)
	if err := cmp.Or(err, ctx.Err()); err != nil {
		return err
	}
	n.Head().Version = old.Head().Version + 1
	if err := x.store(ctx, n, old, x.locks.Foreign(old.Head().Fence)); err != nil {
		return err
	}
	x.changes.amendments = slices.DeleteFunc(slices.Clone(x.changes.amendments),
		func(a amendment) bool { return a.table == id })
	return nil
}
