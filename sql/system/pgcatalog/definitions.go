package pgcatalog

import (
	"cmp"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

// This file lists the user-defined aggregates, operators, casts, collations and range types.

const aggregateColumns = `aggfnoid aggkind aggnumdirectargs aggtransfn aggfinalfn aggcombinefn aggserialfn
	aggdeserialfn aggmtransfn aggminvtransfn aggmfinalfn aggfinalextra aggmfinalextra aggfinalmodify aggmfinalmodify
	aggsortop aggtranstype aggtransspace aggmtranstype aggmtransspace agginitval aggminitval`

// declaredOID returns the OID that the catalogs show for a type of f, or 0 if there is none.
func declaredOID(f catalog.Definition, stored catalog.StoredType) types.Datum {
	t, err := f.Head().LoadType(stored)
	if err != nil {
		return types.Int(0)
	}
	return systemtable.OID(t.DeclaredOID())
}

// aggregateRows shows a built-in aggregate without support functions, because it is not composed of any.
func aggregateRows(s *systemtable.Scan) error {
	builtIn, err := s.BuiltInFunctions()
	if err != nil {
		return err
	}
	defined, err := s.Functions()
	text := func(value *string) types.Datum {
		if value == nil {
			return types.DNull
		}
		return types.String(*value)
	}
	oid := systemtable.OID
	for _, f := range append(builtIn, defined...) {
		a := f.Aggregate
		if a == nil {
			continue
		}
		p, m := a.Plain, cmp.Or(a.Moving, &catalog.AggregateMode{FinalModify: 'r'})
		if a.Moving == nil && a.Kind != 'n' {
			m.FinalModify = 'w'
		}
		s.Emit(systemtable.ID(f.ID), char(a.Kind), types.Int(int64(a.Direct)), oid(p.Transition), oid(p.Final),
			oid(a.Combine), oid(a.Serialize), oid(a.Deserialize), oid(m.Transition), oid(m.Inverse), oid(m.Final),
			types.Bool(p.FinalExtra), types.Bool(m.FinalExtra), char(p.FinalModify), char(m.FinalModify),
			oid(a.SortOperator), declaredOID(f, p.State), types.Int(int64(p.Space)), declaredOID(f, m.State),
			types.Int(int64(m.Space)), text(p.Initial), text(m.Initial))
	}
	return err
}

// eachDefinition calls emit for each descriptor of the type D.
func eachDefinition[D catalog.Definition](s *systemtable.Scan, emit func(d D, owner catalog.ID)) error {
	all, err := catalog.Find[D](s.Ctx, s.Resolver, catalog.Definitions())
	if err != nil || len(all) == 0 {
		return err
	}
	owners, err := roleIDs(s)
	for _, d := range all {
		emit(d, owners[d.Head().Owner])
	}
	return err
}

func userOperatorRows(s *systemtable.Scan) error {
	oid := systemtable.OID
	existing := func(other types.OID) types.Datum {
		if id := catalog.ID(other); id >= catalog.FirstUserID && s.Descriptor(id) == nil {
			return oid(0)
		}
		return oid(other)
	}
	return eachDefinition(s, func(o *catalog.Operator, owner catalog.ID) {
		kind, left, result := byte('l'), oid(0), oid(0)
		if len(o.Operands) == 2 {
			kind, left = 'b', declaredOID(o, o.Operands[0])
		}
		if o.Function != 0 {
			result = declaredOID(o, o.Result)
		}
		s.Emit(systemtable.ID(o.ID), types.String(o.Name), systemtable.ID(o.Schema), systemtable.ID(owner), char(kind),
			types.Bool(o.Merges), types.Bool(o.Hashes), left, declaredOID(o, o.Operands[len(o.Operands)-1]),
			result, existing(o.Commutator), existing(o.Negator), oid(o.Function), oid(o.Restrict), oid(o.Join))
	})
}

var castContexts = map[types.CastContext]byte{
	types.ImplicitCast: 'i', types.AssignmentCast: 'a', types.ExplicitCast: 'e',
}

func userCastRows(s *systemtable.Scan) error {
	return eachDefinition(s, func(f *catalog.Cast, _ catalog.ID) {
		method := byte('f')
		if f.Function == 0 {
			method = 'i'
		}
		s.Emit(systemtable.ID(f.ID), declaredOID(f, f.Source), declaredOID(f, f.Target),
			systemtable.OID(f.Function), char(castContexts[f.Context]), char(method))
	})
}

func emitRange(s *systemtable.Scan, t *types.T, difference types.OID) {
	s.Emit(systemtable.OID(t.OID), systemtable.OID(t.Subtype.OID), systemtable.OID(t.Multirange.OID),
		systemtable.OID(t.Subtype.CollationOID()),
		types.Int(classOID(access.MethodNamed(catalog.BTree).DefaultClass(t.Subtype))),
		systemtable.OID(difference))
}
