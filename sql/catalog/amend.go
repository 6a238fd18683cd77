package catalog

import (
	"context"
	"slices"
)

// amendment is a change of a table that is still to be stored.
type amendment struct {
	table  ID
	change func(*Table) error
}

// Amend changes of a table what its running users can bear, and what several may
// change at once: comments, privileges, who depends on it. x sees the change at once.
// It is stored at x's commit, or when x locks the table after all: until then the
// stored descriptor is free, so that Lock, which writes it in a transaction of its own,
// doesn't wait for x itself. So change is called more than once, with what is stored by
// then; it must not rely on what it did before. 42P01 if the table is gone.
func (x *Transaction) Amend(ctx context.Context, id ID, change func(*Table) error) error {
	if own, ok := x.changes.descriptors[id].(*Table); ok && !x.amends(id) {
		n := Clone(own)
		if err := change(n); err != nil {
			return err
		}
		return x.WriteBeside(ctx, n)
	}
	stored, err := x.newest(ctx, id)
	if err != nil {
		return err
	}
	amendments := append(slices.Clip(x.changes.amendments), amendment{id, change})
	n, err := amended(stored, amendments)
	if err != nil {
		return err
	}
	n.Uncommitted = true
	if x.changes.descriptors == nil {
		x.changes.descriptors, x.changes.names = map[ID]Descriptor{}, map[nameKey]ID{}
	}
	x.changes.descriptors[id], x.path = n, nil
	x.changes.amendments = amendments
	return nil
}

// amended is a table after those of the changes that are its own.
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

// amends reports whether changes of the table are still to be stored.
func (x *Transaction) amends(id ID) bool {
	return slices.ContainsFunc(x.changes.amendments, func(a amendment) bool { return a.table == id })
}

// newest reads a table as it is committed. It does so beside x, whose own reads must not
// be in the way of a fence.
func (x *Transaction) newest(ctx context.Context, id ID) (t *Table, err error) {
	if x.txn.Options().ReadOnly {
		return nil, errReadOnly
	}
	err = x.manager.Run(ctx, "read table", x.names, func(ctx context.Context, side *Transaction) error {
		t, err = side.Peek(ctx, id)
		return err
	})
	if err == nil && t == nil {
		err = x.gone(id)
	}
	return t, err
}

func (x *Transaction) gone(id ID) error {
	name := Name{}
	if d := x.base().byID[id]; d != nil {
		name.Object = d.Head().Name
	}
	return UndefinedTable(name)
}

// storeAmendments stores what Amend has changed of a table.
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
		return x.gone(id)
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
