package pgcatalog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// The OIDs of the languages. They are those of built-in objects, which pg_dump leaves out.
const (
	internalLanguage catalog.ID = 12
	cLanguage        catalog.ID = 13
	sqlLanguage      catalog.ID = 14
	plpgsqlLanguage             = catalog.PLpgSQLLanguageID
)

var languageOIDs = map[catalog.Language]catalog.ID{
	catalog.LanguageSQL: sqlLanguage, catalog.LanguagePLpgSQL: plpgsqlLanguage,
	catalog.LanguageInternal: internalLanguage, catalog.LanguageC: cLanguage,
}

// LanguageName returns the name of the language with an OID, or "".
func LanguageName(oid catalog.ID) string {
	for language, id := range languageOIDs {
		if id == oid {
			return language.String()
		}
	}
	return ""
}

func languageRows(s *systemtable.Scan) error {
	for _, id := range []catalog.ID{internalLanguage, cLanguage, sqlLanguage, plpgsqlLanguage} {
		name := LanguageName(id)
		validator := "fmgr_" + name + "_validator"
		if id == plpgsqlLanguage {
			validator = "plpgsql_validator"
		}
		s.Emit(systemtable.ID(id), types.String(name), systemtable.ID(catalog.BootstrapSuperuserID),
			types.Bool(id == plpgsqlLanguage), types.Bool(id == sqlLanguage || id == plpgsqlLanguage),
			functionNamed(name+"_call_handler"), functionNamed(name+"_inline_handler"), functionNamed(validator))
	}
	return nil
}

// functionNamed returns the OID of the only built-in function with a name, or 0 if there is none.
func functionNamed(name string) types.Datum {
	if all := types.Functions(name); len(all) > 0 {
		return systemtable.OID(all[0].OID)
	}
	return types.Int(0)
}

const procedureColumns = `oid proname pronamespace proowner prolang procost prorows provariadic prokind prosecdef
	proleakproof proisstrict proretset provolatile proparallel pronargs pronargdefaults prorettype proargtypes
	proallargtypes proargmodes proargnames proargdefaults prosrc probin prosqlbody proconfig proacl`

var procedureKinds = map[types.Kind]byte{
	types.ScalarFunction: 'f', types.SetFunction: 'f', types.AggregateFunction: 'a', types.WindowFunction: 'w',
}

func procedureRows(s *systemtable.Scan) error {
	no, null := types.Bool(false), types.DNull
	installed, err := extensionsOf(s)
	if err != nil {
		return err
	}
	for _, f := range wantedBuiltIns(s) {
		schema, exists := installed.schemaOf(s, f.OID)
		if !exists || isDialectFunction(f.Name) {
			continue
		}
		if f, err = catalog.MemberAsAltered(s.Ctx, s.Resolver, f); err != nil {
			return err
		}
		rows := 0.0
		if f.Kind == types.SetFunction {
			rows = catalog.DefaultRows
		}
		language, library := internalLanguage, null
		if e := f.OID.Extension(); e != nil && f.Kind != types.AggregateFunction {
			language, library = cLanguage, types.String("$libdir/"+e.Name)
		}
		s.Emit(systemtable.OID(f.OID), types.String(f.Name), schema,
			systemtable.ID(catalog.BootstrapSuperuserID), systemtable.ID(language), types.Float(1),
			types.Float(rows), variadicElement(f), char(procedureKinds[f.Kind]), no, no, types.Bool(!f.CalledOnNull),
			types.Bool(f.Kind == types.SetFunction), char(f.Volatility), char('s'), types.Int(int64(len(f.Args))),
			types.Int(int64(len(f.Defaults))), systemtable.OID(f.Return.OID), argumentTypes(f), null, null,
			textsOrNull(f.ArgNames), null, types.String(cmp.Or(f.Symbol, f.Name)), library, null, null, null)
	}
	all, err := s.Functions()
	if err != nil || len(all) == 0 {
		return err
	}
	owners, err := roleIDs(s)
	for i := 0; i < len(all) && err == nil; i++ {
		err = emitRoutine(s, all[i], owners[all[i].Owner])
	}
	return err
}

// wantedBuiltIns returns the built-in functions that a scan of pg_proc may want.
func wantedBuiltIns(s *systemtable.Scan) []*types.Overload {
	if oids, _ := s.Wanted(0); len(oids) == 1 {
		if f, ok := types.FunctionByOID(types.OID(oids[0].I)); ok {
			return []*types.Overload{f}
		}
		return nil
	}
	all := types.AllFunctions()
	if names, restricted := s.Wanted(1); restricted {
		return slices.DeleteFunc(slices.Clone(all), func(f *types.Overload) bool {
			return !slices.ContainsFunc(names, func(name types.Datum) bool { return name.S == f.Name })
		})
	}
	return all
}

// emitRoutine emits the row of pg_proc for a user-defined routine.
func emitRoutine(s *systemtable.Scan, f *catalog.Function, owner catalog.ID) error {
	o, err := f.Overload()
	if err != nil {
		return err
	}
	var names, defaults []string
	var allTypes, modes []types.Datum
	for _, p := range f.Parameters {
		t, err := f.Type(p.Type)
		if err != nil {
			return err
		}
		allTypes, modes = append(allTypes, systemtable.OID(t.DeclaredOID())), append(modes, char(byte(p.Mode)))
		if names = append(names, p.Name); p.Default != "" {
			defaults = append(defaults, p.Default)
		}
	}
	if strings.Join(names, "") == "" {
		names = nil
	}
	typeList, modeList, body := types.DNull, types.DNull, types.DNull
	if slices.ContainsFunc(f.Parameters, func(p catalog.Parameter) bool { return p.Mode != catalog.In }) {
		typeList = types.ArrayOf(types.NewArray(types.OIDType, allTypes))
		modeList = types.ArrayOf(types.NewArray(types.CharType, modes))
	}
	if f.Standard != nil {
		body = types.String(strings.Join(f.Standard.Statements, ";"))
	}
	kind, rows := byte('f'), 0.0
	if f.Form == catalog.ProcedureForm {
		kind = 'p'
	}
	language, source := f.Source()
	if f.Form == catalog.AggregateForm {
		kind = 'a'
	}
	if f.ReturnsSet {
		rows = float64(cmp.Or(f.Rows, catalog.DefaultRows))
	}
	s.Emit(systemtable.ID(f.ID), types.String(f.Name), systemtable.ID(f.Schema), systemtable.ID(owner),
		systemtable.ID(languageOIDs[language]), types.Float(float64(cmp.Or(f.Cost, language.DefaultCost()))),
		types.Float(rows), variadicElement(o), char(kind), types.Bool(f.SecurityDefiner), types.Bool(f.Leakproof),
		types.Bool(f.Strict), types.Bool(f.ReturnsSet), char(f.Volatility), char(cmp.Or(f.Parallel, 'u')),
		types.Int(int64(len(o.Args))), types.Int(int64(len(defaults))), systemtable.OID(o.Return.DeclaredOID()),
		argumentTypes(o), typeList, modeList, textsOrNull(names), systemtable.TextOrNull(strings.Join(defaults, ", ")),
		types.String(source), systemtable.TextOrNull(f.Library), body, textsOrNull(f.Settings), grantsOf(f))
	return nil
}

func argumentTypes(f *types.Overload) types.Datum {
	arguments := make([]types.OID, len(f.Args))
	for i, t := range f.Args {
		arguments[i] = t.DeclaredOID()
	}
	return systemtable.Integers(types.OIDVector, arguments)
}

// variadicElement returns pg_proc.provariadic, the type of the arguments that a variadic parameter collects.
func variadicElement(f *types.Overload) types.Datum {
	if !f.Variadic || len(f.Args) == 0 {
		return types.Int(0)
	}
	return systemtable.OID(types.VariadicElement(f.Args[len(f.Args)-1]).DeclaredOID())
}
