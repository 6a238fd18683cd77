package pgcatalog

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/sql/access"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// This file lists the user-defined aggregates, operators, casts, collations and range types.

const aggregateColumns = `aggfnoid aggkind aggnumdirectargs aggtransfn aggfinalfn aggcombinefn aggserialfn
	aggdeserialfn aggmtransfn aggminvtransfn aggmfinalfn aggfinalextra aggmfinalextra aggfinalmodify aggmfinalmodify
	aggsortop aggtranstype aggtransspace aggmtranstype aggmtransspace agginitval aggminitval`

// declaredOID returns the OID that the catalogs show for a type of f, or 0 if there is none.
func declaredOID(f *catalog.Function, stored catalog.StoredType) types.Datum {
	t, err := f.Type(stored)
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

// eachDefinition calls emit for each user-defined object of a form.
func eachDefinition(
	s *systemtable.Scan, form catalog.RoutineForm, emit func(f *catalog.Function, owner catalog.ID),
) error {
	all, err := s.Resolver.AllDefinitions(s.Ctx)
	if err != nil || len(all) == 0 {
		return err
	}
	owners, err := roleIDs(s)
	for _, f := range all {
		if f.Form == form {
			emit(f, owners[f.Owner])
		}
	}
	return err
}

func userOperatorRows(s *systemtable.Scan) error {
	all, err := s.Resolver.AllDefinitions(s.Ctx)
	if err != nil {
		return err
	}
	oid := systemtable.OID
	existing := func(other types.OID) types.Datum {
		if id := catalog.ID(other); id >= catalog.FirstUserID &&
			!slices.ContainsFunc(all, func(f *catalog.Function) bool { return f.ID == id }) {
			return oid(0)
		}
		return oid(other)
	}
	return eachDefinition(s, catalog.OperatorForm, func(f *catalog.Function, owner catalog.ID) {
		o, kind, left, result := f.Operator, byte('l'), oid(0), oid(0)
		if len(f.Parameters) == 2 {
			kind, left = 'b', declaredOID(f, f.Parameters[0].Type)
		}
		if o.Function != 0 {
			result = declaredOID(f, f.Return)
		}
		s.Emit(systemtable.ID(f.ID), types.String(f.Name), systemtable.ID(f.Schema), systemtable.ID(owner), char(kind),
			types.Bool(o.Merges), types.Bool(o.Hashes), left, declaredOID(f, f.Parameters[len(f.Parameters)-1].Type),
			result, existing(o.Commutator), existing(o.Negator), oid(o.Function), oid(o.Restrict), oid(o.Join))
	})
}

var castContexts = map[types.CastContext]byte{
	types.ImplicitCast: 'i', types.AssignmentCast: 'a', types.ExplicitCast: 'e',
}

func userCastRows(s *systemtable.Scan) error {
	return eachDefinition(s, catalog.CastForm, func(f *catalog.Function, _ catalog.ID) {
		method := byte('f')
		if f.Cast.Function == 0 {
			method = 'i'
		}
		s.Emit(systemtable.ID(f.ID), declaredOID(f, f.Parameters[0].Type), declaredOID(f, f.Return),
			systemtable.OID(f.Cast.Function), char(castContexts[f.Cast.Context]), char(method))
	})
}

func userCollationRows(s *systemtable.Scan) error {
	const utf8Encoding = 6
	return eachDefinition(s, catalog.CollationForm, func(f *catalog.Function, owner catalog.ID) {
		c := f.Collation
		encoding, order, letters, icu := int64(utf8Encoding), types.String(c.Locale), types.String(c.CType), types.DNull
		if c.Provider == 'i' {
			encoding, order, letters, icu = -1, types.DNull, types.DNull, order
		}
		s.Emit(systemtable.ID(f.ID), types.String(f.Name), systemtable.ID(f.Schema), systemtable.ID(owner),
			char(c.Provider), types.Bool(!c.Nondeterministic), types.Int(encoding), order, letters, icu)
	})
}

func emitRange(s *systemtable.Scan, t *types.T, difference types.OID) {
	s.Emit(systemtable.OID(t.OID), systemtable.OID(t.Subtype.OID), systemtable.OID(t.Multirange.OID),
		systemtable.OID(t.Subtype.CollationOID()),
		types.Int(classOID(access.MethodNamed(catalog.BTree).DefaultClass(t.Subtype))),
		systemtable.OID(difference))
}
