package pgcatalog

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

var actionCodes = map[catalog.Action]byte{
	catalog.NoAction: 'a', catalog.Restrict: 'r', catalog.Cascade: 'c', catalog.SetNull: 'n', catalog.SetDefault: 'd',
}

// origin holds the columns of pg_constraint that concern inheritance.
type origin struct {
	catalog.Inherited
	noInherit bool
	parent    catalog.ID
}

// copyOf returns the origin of a constraint that is attached to parent, unless that is 0.
func copyOf(parent catalog.ID, noInherit bool) origin {
	if parent == 0 {
		return origin{noInherit: noInherit}
	}
	return origin{Inherited: catalog.Inherited{InheritCount: 1, OnlyInherited: true}, parent: parent}
}

func constraintRows(s *systemtable.Scan) error {
	all, err := s.Tables()
	if err != nil {
		return err
	}
	smallints := types.ArrayTypeOf(types.Int2)
	usesKey, usesReferenced := s.Uses("conkey"), s.Uses("conindid", "confkey", "conpfeqop", "conppeqop", "conffeqop")
	wantsIndexes, wantsChecks, wantsForeignKeys := s.WantsKind("pux"), s.WantsKind("c"), s.WantsKind("f")
	usesExpression := s.Uses("conbin")
	for _, t := range all {
		deleteSets := types.DNull // of the foreign key that row is called for
		operators := types.DNull  // of the exclusion constraint whose row is being emitted
		// equalities are the last three columns for the foreign key that row is called for.
		equalities := [3]types.Datum{types.DNull, types.DNull, types.DNull}
		row := func(oid catalog.ID, name string, kind byte, deferrable, deferred, valid bool, index, other catalog.ID,
			update, remove, match byte, key []catalog.ColumnID, otherKey []int, expression string, from origin) bool {
			referenced := types.DNull
			if otherKey != nil {
				referenced = systemtable.Integers(smallints, otherKey)
			}
			own := types.DNull
			if kind != 't' && usesKey {
				own = systemtable.Integers(smallints, t.AttributeNumbers(key))
			}
			return s.Emit(systemtable.ID(oid), types.String(name), systemtable.ID(t.Schema), char(kind),
				types.Bool(deferrable), types.Bool(deferred), types.Bool(valid), systemtable.ID(t.ID),
				systemtable.ID(index), systemtable.ID(other), char(update), char(remove), char(match),
				types.Bool(!from.OnlyInherited), types.Bool(from.noInherit), own, referenced,
				systemtable.TextOrNull(expression), types.Int(0), types.Int(int64(from.InheritCount)),
				systemtable.ID(from.parent), deleteSets, operators, equalities[0], equalities[1], equalities[2])
		}
		for _, ix := range onlyIf(wantsIndexes, t.AllIndexes()) {
			kind := byte('u')
			if ix.Primary {
				kind = 'p'
			} else if ix.Exclusion != nil {
				kind, operators = 'x', systemtable.Integers(types.ArrayTypeOf(types.OIDType), ix.Exclusion)
			}
			key := indexColumns(ix)[:len(ix.Columns)]
			if ix.Constraint && !row(ix.ConstraintOID, ix.Name, kind, ix.Deferrable, ix.InitiallyDeferred, true, ix.OID,
				0, ' ', ' ', ' ', key, nil, "", copyOf(parentConstraint(s, t, ix), true)) {
				return nil
			}
			operators = types.DNull
		}
		for _, c := range onlyIf(wantsChecks, t.Checks) {
			var expression string
			if usesExpression {
				expression = c.Expr.NodeTree().S
			}
			if !row(c.OID, c.Name, 'c', false, false, !c.NotValid, 0, 0, ' ', ' ', ' ', c.Columns, nil, expression,
				origin{Inherited: c.Inherited, noInherit: c.NoInherit}) {
				return nil
			}
		}
		for _, g := range t.Triggers {
			if c := g.Constraint; c.OID != 0 {
				row(c.OID, c.Name, 't', c.Deferrable, c.InitiallyDeferred, true, 0, 0, ' ', ' ', ' ', nil, nil, "",
					copyOf(0, true))
			}
		}
		for i := range onlyIf(wantsForeignKeys, t.ForeignKeys) {
			f := &t.ForeignKeys[i]
			match := byte('s')
			if f.MatchFull {
				match = 'f'
			}
			deleteSets = types.DNull
			if len(f.DeleteSets) > 0 {
				deleteSets = systemtable.Integers(smallints, t.AttributeNumbers(f.DeleteSets))
			}
			var index catalog.ID
			var otherKey []int
			if usesReferenced {
				referenced, err := s.ReferencedTable(f)
				if err != nil {
					return err
				}
				index, otherKey = referencedIndex(referenced, f), referenced.AttributeNumbers(f.ReferencedColumns)
				equalities = keyOperators(s, t, referenced, f)
			}
			if !row(f.OID, f.Name, 'f', f.Deferrable, f.InitiallyDeferred, !f.NotValid, index, f.ReferencedTable,
				actionCodes[f.OnUpdate], actionCodes[f.OnDelete], match, f.Columns, otherKey, "",
				copyOf(f.Parent, !t.IsPartitioned())) {
				return nil
			}
		}
	}
	return domainConstraintRows(s)
}

func onlyIf[T any](wanted bool, list []T) []T {
	if !wanted {
		return nil
	}
	return list
}

// referencedIndex returns the OID of the index that a foreign key uses in the table that it references, or 0.
func referencedIndex(referenced *catalog.Table, f *catalog.ForeignKey) catalog.ID {
	if ix := referenced.Index(f.ReferencedIndex); ix != nil {
		return ix.OID
	}
	return 0
}

// keyOperators returns conpfeqop, conppeqop and conffeqop for a foreign key of t, if the query uses one of them.
func keyOperators(s *systemtable.Scan, t, referenced *catalog.Table, f *catalog.ForeignKey) [3]types.Datum {
	if !s.Uses("conpfeqop", "conppeqop", "conffeqop") {
		return [3]types.Datum{types.DNull, types.DNull, types.DNull}
	}
	parent, child := columnTypes(referenced, f.ReferencedColumns), columnTypes(t, f.Columns)
	return [3]types.Datum{
		equalityOperators(parent, child), equalityOperators(parent, parent), equalityOperators(child, child),
	}
}

func columnTypes(t *catalog.Table, columns []catalog.ColumnID) []*types.T {
	list := make([]*types.T, len(columns))
	for i, id := range columns {
		list[i] = t.Column(id).Type
	}
	return list
}

// equalityOperators returns the OIDs of the built-in operators = between pairs of types, with 0 where there is none.
func equalityOperators(left, right []*types.T) types.Datum {
	oids := make([]types.OID, len(left))
	for i := range oids {
		if operator, err := types.ResolveOperator("=", left[i], right[i]); err == nil {
			oids[i] = operator.Overload.OID
		}
	}
	return systemtable.Integers(types.ArrayTypeOf(types.OIDType), oids)
}

// domainConstraintRows emits the rows of pg_constraint for the check constraints of domains.
func domainConstraintRows(s *systemtable.Scan) error {
	if !s.WantsID(0, 0) {
		return nil
	}
	all, err := s.Types()
	if _, byTable := s.Wanted(0); byTable { // The search by conrelid has found no domains.
		all, err = s.Resolver.Types(s.Ctx)
	}
	if err != nil {
		return err
	}
	for _, t := range all {
		for _, k := range t.ConstraintsIn(s.Resolver.Version()) {
			kind := char('c')
			if k.IsNotNull() {
				kind = char('n')
			}
			s.Emit(systemtable.ID(k.OID), types.String(k.Name), systemtable.ID(t.Schema), kind, types.Bool(false),
				types.Bool(false), types.Bool(!k.NotValid), types.Int(0), types.Int(0), types.Int(0), char(' '),
				char(' '), char(' '), types.Bool(true), types.Bool(false), types.DNull, types.DNull,
				k.Expr.NodeTree(), systemtable.ID(t.ID), types.Int(0), types.Int(0), types.DNull, types.DNull,
				types.DNull, types.DNull, types.DNull)
		}
	}
	return nil
}
