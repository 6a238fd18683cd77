package pgcatalog

import (
	"cmp"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

// typeTables describe types, functions and operators.
var typeTables = map[string]systemtable.Definition{
	"pg_type": {
		Columns: `oid typname typnamespace typowner typlen typbyval typtype typcategory typispreferred typisdefined
			typdelim typelem typarray typinput typoutput typreceive typsend typmodin typmodout typalign typstorage
			typtypmod typcollation typrelid typnotnull typbasetype typdefault typdefaultbin typacl typndims`,
		Lookups: "oid typname", References: "typrelid typelem typarray", Schema: "typnamespace", Kind: "typtype",
		Derived: elementsOfArrayNamed, Rows: typeRows,
	},
	"pg_enum": {
		Columns: "oid enumtypid enumsortorder enumlabel", Lookups: "enumtypid", IsSmall: true, Rows: enumRows,
	},
	"pg_aggregate": {Columns: aggregateColumns, Lookups: "aggfnoid", Rows: aggregateRows},
	"pg_proc":      {Columns: procedureColumns, Lookups: "oid proname", Schema: "pronamespace", Rows: procedureRows},
	"pg_operator": {
		Columns: "oid oprname oprnamespace oprowner oprkind oprcanmerge oprcanhash oprleft oprright oprresult oprcom " +
			"oprnegate oprcode oprrest oprjoin",
		Rows: operatorRows,
	},
	"pg_cast":  {Columns: "oid castsource casttarget castfunc castcontext castmethod", Rows: castRows},
	"pg_range": {Columns: "rngtypid rngsubtype rngmultitypid rngcollation rngsubopc rngsubdiff", Rows: rangeRows},
	"pg_am":    {Columns: "oid amname amhandler amtype", Rows: methodRows},
	"pg_collation": {
		Columns: "oid collname collnamespace collowner collprovider collisdeterministic collencoding collcollate " +
			"collctype colliculocale colllocale collversion",
		Lookups: "oid", Rows: collationRows,
	},
	"pg_conversion": {
		Columns: "oid conname connamespace conowner conforencoding contoencoding condefault", Rows: conversionRows,
	},
	"pg_language": {Columns: "oid lanname lanowner lanispl lanpltrusted lanplcallfoid laninline lanvalidator lanacl",
		Rows: languageRows},
}

// byValue and alignment return typbyval and typalign of pg_type.
func byValue(t *types.T) bool { return t.Size == 1 || t.Size == 2 || t.Size == 4 || t.Size == 8 }

func alignment(t *types.T) byte {
	switch {
	case t.Size == 1, t.OID == types.UUIDOID, t.OID == types.NameOID:
		return 'c'
	case t.Size == 2, t.OID == types.TidOID:
		return 's'
	case t.Size == 8 || t.Size >= 16, t.Category == 'G', t.OID == types.TimeTZOID, t.Family == types.TupleFamily,
		t.Elem != nil && (t.Elem.Size == 8 || t.Elem.Category == 'G' || t.Elem.Family == types.TupleFamily):
		return 'd'
	default:
		return 'i'
	}
}

func typeRows(s *systemtable.Scan) error {
	installed, err := extensionsOf(s)
	if err != nil {
		return err
	}
	for _, t := range types.All() {
		if !s.WantsID(0, catalog.ID(t.OID)) {
			continue
		}
		schema, exists := installed.schemaOf(t.OID)
		if !exists {
			continue
		}
		kind := byte('b')
		if t.IsPseudo() {
			kind = 'p'
		}
		switch {
		case kind == 'p':
		case t.Family == types.RangeFamily:
			kind = 'r'
		case t.Family == types.MultirangeFamily:
			kind = 'm'
		}
		element := types.OID(0)
		if t.Elem != nil {
			element = t.Elem.OID
		} else if c := t.Component(); c != nil {
			element = c.OID
		}
		io := inputOutput(t)
		s.Emit(systemtable.OID(t.OID), types.String(t.Name), schema,
			systemtable.ID(catalog.BootstrapSuperuserID), types.Int(int64(t.Size)), types.Bool(byValue(t)), char(kind),
			char(t.Category), types.Bool(t.Preferred), types.Bool(true), char(t.Delimiter()), systemtable.OID(element),
			systemtable.OID(t.ArrayOID), io[0], io[1], io[2], io[3], io[4], io[5], char(alignment(t)),
			char(catalog.DefaultStorage(t)),
			types.Int(-1), systemtable.OID(t.CollationOID()), types.Int(0), types.Bool(false), types.Int(0),
			types.DNull, types.DNull, types.DNull, types.Int(0))
	}
	return userTypeRows(s)
}

// inputOutput returns the columns of pg_type that name a type's I/O functions.
func inputOutput(t *types.T) [6]types.Datum {
	f := t.InputOutput()
	return [6]types.Datum{
		systemtable.OID(f.Input), systemtable.OID(f.Output), systemtable.OID(f.Receive), systemtable.OID(f.Send),
		systemtable.OID(f.ModifierInput), systemtable.OID(f.ModifierOutput),
	}
}

// typeForm holds the columns of pg_type that do not depend on the name and the OIDs of a user-defined type.
type typeForm struct {
	size, byValue, kind, category, delimiter, alignment, storage, collation types.Datum
	io                                                                      [6]types.Datum
	// The remaining fields differ from those of formOf only for a domain, except for acl.
	typmod, dimensions int64
	notNull            bool
	base               types.OID
	value              catalog.StoredSQL
	acl                types.Datum
}

func formOf(t *types.T, kind, category byte) *typeForm {
	return &typeForm{
		size: types.Int(int64(t.Size)), byValue: types.Bool(byValue(t)), kind: char(kind), category: char(category),
		delimiter: char(t.Delimiter()), alignment: char(alignment(t)), storage: char(catalog.DefaultStorage(t)),
		collation: systemtable.OID(t.CollationOID()), io: inputOutput(t), typmod: -1, acl: types.DNull,
	}
}

// formsOf returns the forms of a type and of its array type.
func formsOf(s *systemtable.Scan, d *catalog.Type) (own, array *typeForm, err error) {
	t := d.T()
	switch d.Form {
	case catalog.DomainForm:
		own = formOf(t, 'd', t.Category)
		own.typmod, own.notNull, own.base = declaredTypmod(d.Base), d.NotNull(), d.Base.DeclaredOID()
		if d.Base.Elem != nil && d.Base.Domain == 0 {
			own.dimensions = 1
		}
		own.value, err = domainDefault(s, d)
	case catalog.RangeForm:
		own = formOf(t, 'r', 'R')
	case catalog.MultirangeForm:
		own = formOf(t, 'm', 'R')
	case catalog.EnumForm:
		own = formOf(t, 'e', 'E')
	default:
		own = formOf(t, 'c', 'C')
	}
	own.acl = grantsOf(s, d)
	// A domain has an array type even if its base type, such as pg_node_tree, has none.
	return own, formOf(cmp.Or(types.ArrayTypeOf(t), types.ArrayTypeOf(types.Text)), 'b', 'A'), err
}

// userTypeRows emits the rows of pg_type for user-defined types, row types and their array types.
func userTypeRows(s *systemtable.Scan) error {
	all, arrayNames, err := wantedTypes(s)
	if err != nil || len(all) == 0 {
		return err
	}
	owners, err := roleIDs(s)
	if err != nil {
		return err
	}
	// The row types of all relations have the same forms.
	ofRow, ofRows, err := formsOf(s, &catalog.Type{
		Header: catalog.Header{ID: catalog.RowTypeID(0)}, Form: catalog.RowForm, ArrayID: catalog.RowArrayID(0),
	})
	for i := 0; err == nil && i < len(all); i++ {
		t, own, ofArray := &all[i], ofRow, ofRows
		if t.defined != nil {
			own, ofArray, err = formsOf(s, t.defined)
		}
		owner := systemtable.ID(owners[t.owner])
		row := func(id catalog.ID, name string, f *typeForm, element, array, relation catalog.ID) {
			if id == 0 || !s.WantsID(0, id) {
				return
			}
			shown := types.DNull
			if f.value != "" {
				shown = s.Expression("typdefault", f.value, 0)
			}
			s.Emit(systemtable.ID(id), types.String(name), systemtable.ID(t.schema), owner, f.size, f.byValue, f.kind,
				f.category, types.Bool(false), types.Bool(true), f.delimiter, systemtable.ID(element),
				systemtable.ID(array), f.io[0], f.io[1], f.io[2], f.io[3], f.io[4], f.io[5], f.alignment, f.storage,
				types.Int(f.typmod), f.collation, systemtable.ID(relation), types.Bool(f.notNull),
				systemtable.OID(f.base), shown, f.value.NodeTree(), f.acl, types.Int(f.dimensions))
		}
		row(t.id, t.name, own, 0, t.array, t.relation)
		row(t.array, arrayNames[t.id], ofArray, t.id, 0, 0)
	}
	return err
}

// domainDefault returns a domain's default. If the domain has no default although its base domain has
// one, the result is an explicit NULL. Otherwise, restoring a dump would make the domain inherit the base domain's
// default.
func domainDefault(s *systemtable.Scan, d *catalog.Type) (catalog.StoredSQL, error) {
	if d.Default != "" {
		return d.Default, nil
	}
	inherited, err := catalog.DefaultOf(s.Ctx, s.Resolver, &catalog.Column{Type: d.Base})
	if err != nil || inherited == "" {
		return "", err
	}
	return catalog.StoredSQL("NULL::" + catalog.QualifiedTypeName(d.Base.AsDomain(nil))), nil
}

func enumRows(s *systemtable.Scan) error {
	all, err := s.Types()
	if err != nil {
		return err
	}
	for _, t := range all {
		for i, l := range t.Labels {
			s.Emit(systemtable.OID(l.OID), systemtable.ID(t.ID), types.Float(float64(i+1)), types.String(l.Name))
		}
	}
	return nil
}

func operatorRows(s *systemtable.Scan) error {
	installed, err := extensionsOf(s)
	if err != nil {
		return err
	}
	for _, o := range types.AllOperators() {
		schema, exists := installed.schemaOf(o.OID)
		if !exists {
			continue
		}
		kind, left, right := byte('b'), types.OID(0), o.Args[len(o.Args)-1].OID
		if len(o.Args) == 1 {
			kind = 'l'
		} else {
			left = o.Args[0].OID
		}
		s.Emit(systemtable.OID(o.OID), types.String(o.Name), schema,
			systemtable.ID(catalog.BootstrapSuperuserID), char(kind), types.Bool(o.Mergeable), types.Bool(o.Hashable),
			systemtable.OID(left), systemtable.OID(right), systemtable.OID(o.Return.OID), systemtable.OID(o.Commutator),
			systemtable.OID(o.Negator), systemtable.OID(o.ProcedureOID), types.Int(0), types.Int(0))
	}
	return userOperatorRows(s)
}

// firstCastOID is low enough that the OIDs of all casts stay below catalog.FirstUserID. Otherwise pg_dump would treat
// them as user-defined.
const firstCastOID = 10000

// BuiltInCast returns the built-in cast with an OID.
func BuiltInCast(oid catalog.ID) (types.CatalogCast, bool) {
	if all := types.AllCasts(); oid >= firstCastOID && int(oid-firstCastOID) < len(all) {
		return all[oid-firstCastOID], true
	}
	return types.CatalogCast{}, false
}

func castRows(s *systemtable.Scan) error {
	installed, err := extensionsOf(s)
	if err != nil {
		return err
	}
	for i, c := range types.AllCasts() {
		if e := castExtension(c); e != nil && installed[e] == nil {
			continue
		}
		s.Emit(types.Int(int64(firstCastOID+i)), systemtable.OID(c.From), systemtable.OID(c.To),
			systemtable.OID(c.Function), char(castContexts[c.Context]), char(c.Method))
	}
	return userCastRows(s)
}

func rangeRows(s *systemtable.Scan) error {
	for _, t := range types.All() {
		if t.Multirange != nil {
			emitRange(s, t, 0)
		}
	}
	defined, err := s.Types()
	for _, t := range defined {
		if t.Range != nil {
			emitRange(s, t.T(), t.Range.Difference)
		}
	}
	return err
}

func methodRows(s *systemtable.Scan) error {
	s.Emit(types.Int(heapMethod), types.String("heap"), types.Int(3), char('t'))
	for _, m := range access.Methods {
		if _, exists := schemaOfMembers(s, m.Extension); exists {
			s.Emit(systemtable.OID(m.OID), types.String(m.Name), systemtable.OID(m.Handler), char('i'))
		}
	}
	return nil
}

func collationRows(s *systemtable.Scan) error {
	emit := func(c *types.Collation, name string, schema, owner catalog.ID) {
		const utf8 = 6
		encoding, order, letters, locale := int64(-1), types.DNull, types.DNull, types.DNull
		switch c.Provider {
		case types.LibcProvider:
			order, letters = types.String(c.Locale), types.String(c.CType)
			if c.IsUserDefined() || strings.Contains(c.Locale, ".") {
				encoding = utf8
			}
		case types.BuiltinProvider:
			encoding, locale = utf8, types.String(c.Locale)
		case types.ICUProvider:
			locale = types.String(c.Locale)
		}
		if s.WantsID(0, catalog.ID(c.OID)) {
			s.Emit(systemtable.OID(c.OID), types.String(name), systemtable.ID(schema), systemtable.ID(owner),
				char(c.Provider), types.Bool(!c.Nondeterministic), types.Int(encoding), order, letters, locale, locale,
				systemtable.TextOrNull(c.Version()))
		}
	}
	standard := types.CollationDefinition{OID: types.DefaultCollationOID, Name: "default", Provider: 'd'}
	for _, c := range append([]*types.Collation{{CollationDefinition: standard}}, types.Collations()...) {
		emit(c, c.Name, catalog.PgCatalogSchemaID, catalog.BootstrapSuperuserID)
	}
	return eachDefinition(s, func(f *catalog.Collation, owner catalog.ID) {
		c, _ := f.Rules.Collation() // CREATE COLLATION has checked it.
		emit(c, f.Name, f.Schema, owner)
	})
}
