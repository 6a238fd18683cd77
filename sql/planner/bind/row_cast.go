package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// A row of a table converts implicitly to the row type of each table that it inherits from, and to the type of a typed
// table.

// supertypes returns the OIDs of the types to which t converts in this way.
func (b *binder) supertypes(t *types.T) (oids []types.OID) {
	if t == nil || t.Family != types.TupleFamily || catalog.RelationOfRowType(t.OID) == 0 || b.c.Resolver == nil {
		return nil
	}
	// A failed lookup only hides the cast, so that the statement fails anyway.
	resolver := b.c.WithoutLocks()
	table, err := resolver.TableByID(b.ctx, catalog.RelationOfRowType(t.OID))
	if err != nil {
		return nil
	}
	ancestors, _ := catalog.Ancestors(b.ctx, resolver, table)
	for _, a := range ancestors {
		oids = append(oids, types.OID(catalog.RowTypeID(a.ID)))
	}
	if table.OfType != 0 {
		oids = append(oids, types.OID(table.OfType))
	}
	return oids
}

// castToSupertype converts a row to one of its supertypes, whose fields it has under the same names.
func (b *binder) castToSupertype(
	s plan.Scalar, to *types.T, context types.CastContext, at parser.Position,
) plan.Scalar {
	from := s.Type()
	var positions []int
	var fieldTypes []*types.T
	for _, f := range to.Fields {
		positions = append(positions,
			slices.IndexFunc(from.Fields, func(o types.Field) bool { return o.Name == f.Name }))
		fieldTypes = append(fieldTypes, f.Type)
	}
	cast := types.NewCast(from, to, func(_ *types.Context, d types.Datum) (types.Datum, error) {
		given, err := from.Unpack(d.Tuple())
		if err != nil {
			return types.DNull, err
		}
		fields := make([]types.Datum, len(positions))
		for i, p := range positions {
			fields[i] = types.DNull
			if p >= 0 {
				fields[i] = given[p]
			}
		}
		return types.TupleOf(&types.Tuple{Type: to, Types: fieldTypes, Elems: fields}), nil
	})
	return b.fold(&plan.Cast{Input: s, Cast: cast, Implicit: context != types.ExplicitCast, Position: b.at(at)})
}
