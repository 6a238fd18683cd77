package privilege

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// RelationOf resolves and locks a relation, or returns error 42P01.
func (gd *Guard) RelationOf(ctx context.Context, n *parser.TableName) (catalog.Relation, error) {
	if err := gd.Tx.OpenSchema(ctx); err != nil {
		return nil, err
	}
	return gd.ResolveRelation(ctx, n, gd.Tx.Catalog.Relation)
}

// ResolveRelation is like RelationOf, but uses lookUp to resolve the name.
func (gd *Guard) ResolveRelation(
	ctx context.Context, n *parser.TableName, lookUp func(context.Context, catalog.Name) (catalog.Relation, error),
) (catalog.Relation, error) {
	if err := gd.RequireSchema(ctx, n.Schema); err != nil {
		return nil, err
	}
	name := catalog.Name{Database: n.Database, Schema: n.Schema, Object: n.Name, MySQL: n.MySQL}
	r, err := lookUp(ctx, name)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, catalog.UndefinedTable(name)
	}
	return r, nil
}

// ResolveType resolves a type name with its modifiers. It returns error 42704 if there is no such type.
func (gd *Guard) ResolveType(ctx context.Context, n *parser.TypeName) (*types.T, error) {
	modifiers, err := n.ModifierWords()
	if err != nil {
		return nil, err
	}
	if err := gd.Tx.OpenSchema(ctx); err != nil {
		return nil, err
	}
	return catalog.TypeNamed(ctx, gd.Tx.Catalog, n.Names, modifiers, n.ArrayDepth)
}

// Sequence returns the sequence with the given OID, without locking it. It returns error 42P01 if there is no such
// relation, and 42809 if that is not a sequence.
func (gd *Guard) Sequence(ctx context.Context, id types.OID) (*catalog.Sequence, error) {
	gd.Tx.Open()
	r, err := gd.Tx.Catalog.Unlocked().RelationByID(ctx, catalog.ID(id))
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, pgerror.Newf(pgerror.UndefinedTable, "relation with OID %d does not exist", id)
	}
	q, ok := r.(*catalog.Sequence)
	if !ok {
		return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot open relation \"%s\"", r.Head().Name).
			WithDetail("This operation is not supported for %ss.", catalog.KindName(r))
	}
	return q, nil
}
