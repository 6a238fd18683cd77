package catalog

import (
	"cmp"
	"context"
	"maps"
	"slices"
)

// Relations implements Resolver.
func (x *Transaction) Relations(ctx context.Context) ([]Relation, error) {
	database := x.databaseID()
	relations, err := list(ctx, x, func(d Descriptor) (Relation, bool) {
		switch d := d.(type) {
		case *Table:
			return d, d.Database == database
		case *View:
			return d, d.Database == database
		case *Sequence:
			return d, d.Database == database
		}
		return nil, false
	})
	if err != nil {
		return nil, err
	}
	relations = append(relations, virtualTables...)
	slices.SortFunc(relations, func(a, b Relation) int { return cmp.Compare(a.Head().ID, b.Head().ID) })
	return relations, nil
}

// Types implements Resolver.
func (x *Transaction) Types(ctx context.Context) ([]*Type, error) {
	database := x.databaseID()
	return list(ctx, x, func(d Descriptor) (*Type, bool) {
		t, ok := d.(*Type)
		return t, ok && t.Database == database
	})
}

// StoredTables returns the database's tables and materialized views, without the temporary tables of other sessions.
func (x *Transaction) StoredTables(ctx context.Context) (tables []*Table, err error) {
	relations, err := x.Relations(ctx)
	for _, r := range relations {
		if t, ok := r.(*Table); ok && !t.IsVirtual() {
			if s, ok := x.peek(t.Schema).(*Schema); ok && (!s.IsTemporary() || s.Name == x.names.Temporary) {
				tables = append(tables, t)
			}
		}
	}
	return tables, err
}

// Schemas implements Resolver.
func (x *Transaction) Schemas(ctx context.Context) ([]*Schema, error) {
	database := x.databaseID()
	schemas, err := list(ctx, x, func(d Descriptor) (*Schema, bool) {
		s, ok := d.(*Schema)
		return s, ok && s.Database == database
	})
	for _, s := range virtualSchemas {
		schemas = append(schemas, s)
	}
	slices.SortFunc(schemas, func(a, b *Schema) int { return cmp.Compare(a.ID, b.ID) })
	return schemas, err
}

// Databases implements Resolver.
func (x *Transaction) Databases(ctx context.Context) ([]*Database, error) {
	return list(ctx, x, func(d Descriptor) (*Database, bool) {
		v, ok := d.(*Database)
		return v, ok
	})
}

// Roles implements Resolver.
func (x *Transaction) Roles(ctx context.Context) ([]*Role, error) {
	roles, err := list(ctx, x, func(d Descriptor) (*Role, bool) {
		v, ok := d.(*Role)
		return v, ok
	})
	roles = slices.AppendSeq(roles, maps.Values(predefinedRoles))
	slices.SortFunc(roles, func(a, b *Role) int { return cmp.Compare(a.ID, b.ID) })
	return roles, err
}

// list returns the descriptors that satisfy accept, ordered by ID. It does not lock tables, so the result is suitable
// for inspection only.
func list[D Descriptor](ctx context.Context, x *Transaction, accept func(Descriptor) (D, bool)) ([]D, error) {
	s, err := x.schemaAtSnapshot(ctx)
	if err != nil {
		return nil, err
	}
	var found []D
	for _, d := range s.all() {
		if _, own := x.changes.descriptors[d.Head().ID]; own {
			continue
		}
		if v, ok := accept(d); ok {
			found = append(found, withCurrentTypes(x, v))
		}
	}
	before := len(found)
	for _, d := range x.changes.descriptors {
		if d == nil {
			continue
		}
		if v, ok := accept(d); ok {
			found = append(found, withCurrentTypes(x, v))
		}
	}
	if len(found) > before {
		slices.SortFunc(found, func(a, b D) int { return cmp.Compare(a.Head().ID, b.Head().ID) })
	}
	return found, nil
}

// Freeze returns a Resolver for a fixed copy of the schema as x sees it now, which later changes by x or other
// transactions do not affect. A cursor uses it to read the system catalogs as of its DECLARE. The Resolver takes no
// locks and is valid until x ends.
func (x *Transaction) Freeze(ctx context.Context) (Resolver, error) {
	s, err := x.schemaAtSnapshot(ctx)
	if err != nil {
		return nil, err
	}
	changes := Savepoint{descriptors: maps.Clone(x.changes.descriptors), names: maps.Clone(x.changes.names)}
	return &Transaction{manager: x.manager, txn: x.txn, names: x.names, private: s, changes: changes,
		analyzed: x.analyzed}, nil
}

// Lister lists the objects of the schema.
type Lister interface {
	Relations(context.Context) ([]Relation, error)
	Types(context.Context) ([]*Type, error)
	AllFunctions(context.Context) ([]*Function, error)
	AllDefinitions(context.Context) ([]*Function, error)
	EveryDescriptor(context.Context) ([]Descriptor, error)
}

// Newest returns a Lister for the newest committed schema plus x's own changes. x's own list methods, in contrast, show
// the schema at x's snapshot. A schema change uses Newest because it must not overlook an object that was created after
// its snapshot. The result is valid until x's next change.
func (x *Transaction) Newest() Lister {
	x.TypeSet() // The lists share x's types.
	return &Transaction{
		manager: x.manager, txn: x.txn, names: x.names, private: x.base(), changes: x.changes, types: x.types,
	}
}

// schemaAtSnapshot returns the committed schema at the transaction's read timestamp.
func (x *Transaction) schemaAtSnapshot(ctx context.Context) (*snapshot, error) {
	if x.private != nil {
		return x.private, nil
	}
	if err := x.ensureLease(ctx); err != nil {
		return nil, err
	}
	at := x.txn.ReadTimestamp()
	if current := x.manager.current.Load(); !at.Less(current.asOf) {
		return current, nil
	}
	if x.listed == nil || x.listedAt != at {
		s, err := x.manager.readSnapshot(ctx, x.txn)
		if err != nil {
			return nil, err
		}
		x.listed, x.listedAt = s, x.txn.ReadTimestamp()
	}
	return x.listed, nil
}

// EveryDescriptor returns the descriptors of all databases, ordered by ID.
func (x *Transaction) EveryDescriptor(ctx context.Context) ([]Descriptor, error) {
	return list(ctx, x, func(d Descriptor) (Descriptor, bool) { return d, true })
}
