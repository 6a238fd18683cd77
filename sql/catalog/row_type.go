package catalog

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Every table, view and materialized view has a composite type of the same name, its row type, and an array type of
// that. Neither is stored. A row type is a Type of RowForm that is derived from the relation's descriptor when it is
// needed.
//
// The OIDs of the two types are the relation's ID with high bits set. They stay below 2^31, because some
// drivers keep OIDs in signed integers.
const (
	rowTypeBit  ID = 1 << 30
	rowArrayBit ID = 1 << 29
	// maxID is the highest ID that a descriptor can have.
	maxID = rowArrayBit - 1
)

// RowTypeID returns the OID of the row type of the table or view with the given ID.
func RowTypeID(relation ID) ID { return relation | rowTypeBit }

// RowArrayID returns the OID of the array type of that row type.
func RowArrayID(relation ID) ID { return relation | rowTypeBit | rowArrayBit }

// RelationOfRowType returns the ID of the relation whose row type, or array of it, has the given OID. It returns 0 for
// the OID of any other type. The relation need not exist.
func RelationOfRowType(oid types.OID) ID {
	if id := ID(oid); id&^(rowArrayBit|maxID) == rowTypeBit {
		return id & maxID
	}
	return 0
}

// HasRowType reports whether d, which may be nil, is a table or a view.
func HasRowType(d Descriptor) bool {
	return d != nil && (d.Kind() == TableKind || d.Kind() == ViewKind)
}

// RowTypeOf returns the row type of a table or view in the version that the caller has. Its Fields are the columns of
// SELECT *. The result is a new value for each call.
func RowTypeOf(ctx context.Context, r Resolver, relation Relation) (*types.T, error) {
	t, err := RowTypeDescriptor(ctx, r, relation)
	if err != nil {
		return nil, err
	}
	return t.T(), nil
}

// RowTypeDescriptor is like RowTypeOf, but returns the type as a descriptor, which cannot be written.
func RowTypeDescriptor(ctx context.Context, r Resolver, relation Relation) (*Type, error) {
	schema, err := r.SchemaByID(ctx, relation.SchemaOf())
	if err != nil {
		return nil, err
	}
	if schema == nil {
		return nil, UndefinedTable(Name{Object: relation.Head().Name})
	}
	return schema.RowType(relation), nil
}

// RowType returns the descriptor of the row type of a table or view in the schema.
func (s *Schema) RowType(relation Relation) *Type {
	h := relation.Head()
	t := &Type{
		Header: Header{
			ID: RowTypeID(h.ID), Name: h.Name, Version: h.Version, Owner: h.Owner,
			Uncommitted: h.Uncommitted,
		},
		Schema: s.ID, SchemaName: s.Name, Database: DatabaseOf(relation), Form: RowForm,
		ArrayID: RowArrayID(h.ID), RelationID: h.ID,
	}
	switch relation := relation.(type) {
	case *Table:
		visible := relation.VisibleColumns()
		t.Columns = make([]Column, len(visible))
		for i, c := range visible {
			t.Columns[i] = *c
		}
	case *View:
		t.Columns = slices.DeleteFunc(slices.Clone(relation.Columns), func(c Column) bool { return c.Hidden })
	}
	return t
}

// finder returns the descriptor with an ID in some version of the catalog, or nil.
type finder func(ID) Descriptor

// with returns a finder for the result of some changes, in which a nil descriptor is a dropped one.
func (find finder) with(changes map[ID]Descriptor) finder {
	return func(id ID) Descriptor {
		if d, changed := changes[id]; changed {
			return d
		}
		return find(id)
	}
}

// rowType returns the row type of the relation with an ID, or nil if that is not a table or view.
func (find finder) rowType(relation ID) *Type {
	if d := find(relation); HasRowType(d) {
		if schema, ok := find(parentOf(d)).(*Schema); ok {
			return schema.RowType(d.(Relation))
		}
	}
	return nil
}

// rowType returns the row type of the relation with an ID as x sees it, or nil. As in PostgreSQL, using a row type does
// not lock its relation.
func (x *Transaction) rowType(relation ID) *Type {
	return finder(func(id ID) Descriptor { return withCurrentTypes(x, x.peek(id)) }).rowType(relation)
}

// useSnapshotRowTypes is for the version of a table from before a rewrite, which x reads because of its snapshot. It
// gives the columns that hold composite values the types of that snapshot, because the rewrite may have been caused by
// a change of their fields.
func (x *Transaction) useSnapshotRowTypes(ctx context.Context, t *Table) error {
	for i := range t.Columns {
		c := &t.Columns[i]
		if !c.Type.HasNamedRows() {
			continue
		}
		s, err := x.schemaAtSnapshot(ctx)
		if err != nil {
			return err
		}
		c.Type, t.types = s.types.Current(c.Type), nil // Without a TypeSet, the types are never brought up to date.
	}
	return nil
}

// checkNamesake returns an error if d cannot get a name that the descriptor owner has in the other of the namespaces of
// types and relations, where its key is taken. A table, a view and a composite type are each both a relation and a
// type, whereas an enum and an index, for example, can have the same name.
func (x *Transaction) checkNamesake(ctx context.Context, d Descriptor, taken nameKey, owner ID) error {
	namesake, err := x.Unlocked().RelationByID(ctx, owner)
	if err != nil {
		return err
	}
	if namesake == nil {
		return x.StaleDescriptorError(owner)
	}
	isComposite := func(d Descriptor) bool {
		t, ok := d.(*Type)
		return ok && t.Form == CompositeForm
	}
	isNew := !x.changed(d.Head().ID) && x.Created(d.Head().ID)
	switch {
	case isComposite(d) || isComposite(namesake):
		return nameTaken(nameKey{taken.parent, relationNames, taken.name})
	case d.Head().Name != taken.name || namesake.Head().Name != taken.name: // One of the two is an index.
		return nil
	case isNew && d.Kind() != TypeKind:
		return pgerror.Newf(pgerror.DuplicateObject, "type %q already exists", taken.name).
			WithHint("A relation has an associated type of the same name, so you must use a name that doesn't " +
				"conflict with any existing type.")
	case HasRowType(d) || HasRowType(namesake):
		return nameTaken(nameKey{taken.parent, typeNames, taken.name})
	}
	return nil
}

// omitsSchema reports whether messages show the types of a schema without its name, because it is normally in the
// search path.
func omitsSchema(schema string) bool {
	return schema == PublicSchemaName || schema == PgCatalogSchemaName ||
		strings.HasPrefix(schema, TemporarySchemaPrefix)
}
