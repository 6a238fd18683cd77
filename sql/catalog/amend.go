package catalog

import (
	"context"
	"slices"
)

// amendment is a change to a table's descriptor that has not been stored yet.
type amendment struct {
	table  ID
	change func(*Table) error
}

// Amend makes a change to a table that is compatible with the statements running on it and with concurrent changes of
// the same kind, such as a change of its comments, privileges or dependents. x sees the change at once.
//
// The change is stored only when x commits or locks the table. Until then x holds no lock on the stored descriptor, so
// Lock, which writes the descriptor in a separate transaction, does not wait for x itself. As a result, change is
// called several times, each time on the version that is stored by then, and must not rely on its earlier calls. The
// error is 42P01 if the table has been dropped.
func (x *Transaction) Amend(ctx context.Context, id ID, change func(*Table) error) error {
	if own, ok := x.changes.descriptors.get(id).(*Table); ok && !x.amends(id) {
		n := Clone(own)
		if err := change(n); err != nil {
			return err
		}
		return x.WriteKeepingFence(ctx, n)
	}
	stored, err := x.readCommittedTable(ctx, id)
	if err != nil {
		return err
	}
	amendments := append(slices.Clip(x.changes.amendments), amendment{id, change})
	n, err := amended(stored, amendments)
	if err != nil {
		return err
	}
	n.Uncommitted = true
	x.setDescriptor(id, n)
	x.changes.amendments = amendments
	return nil
}

// amended returns a clone of the table stored, after applying the amendments in all that are for this table.
func amended(stored *Table, all []amendment) (*Table, error) {
	n := Clone(stored)
	for _, a := range all {
		if a.table != n.ID {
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

// readCommittedTable reads the newest committed version of a table's descriptor. It uses a separate transaction,
// because if x read the descriptor itself, that read would conflict with the write that Lock may later make to it from
// another transaction (see Fence).
func (x *Transaction) readCommittedTable(ctx context.Context, id ID) (t *Table, err error) {
	if x.txn.Options().ReadOnly {
		return nil, errReadOnly
	}
	err = x.manager.Run(ctx, "read table", x.names, func(ctx context.Context, side *Transaction) error {
		t, err = side.ReadTableUnlocked(ctx, id)
		return err
	})
	if err == nil && t == nil {
		err = x.droppedTableError(id)
	}
	return t, err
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
	d, err := x.readLocked(ctx, id)
	if err != nil {
		return err
	}
	old, ok := d.(*Table)
	if !ok {
		return x.droppedTableError(id)
	}
	if err := x.touch(id, old.Version); err != nil {
		return err
	}
	n, err := amended(old, x.changes.amendments)
	if err != nil {
		return err
	}
	n.Version = old.Version + 1
	if err := x.store(ctx, n, old, x.foreignFence(old)); err != nil {
		return err
	}
	x.changes.amendments = slices.DeleteFunc(slices.Clone(x.changes.amendments),
		func(a amendment) bool { return a.table == id })
	return nil
}
