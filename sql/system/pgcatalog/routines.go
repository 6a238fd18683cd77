package pgcatalog

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

var languageOIDs = map[catalog.Language]catalog.ID{
	catalog.LanguageSQL: catalog.SQLLanguageID, catalog.LanguagePLpgSQL: catalog.PLpgSQLLanguageID,
	catalog.LanguageInternal: catalog.InternalLanguageID, catalog.LanguageC: catalog.CLanguageID,
}

func languageRows(s *systemtable.Scan) error {
	all, err := catalog.SystemObjects(s.Ctx, s.Resolver, catalog.LanguageKind)
	for _, l := range all {
		validator := "fmgr_" + l.Name + "_validator"
		if l.ID == catalog.PLpgSQLLanguageID {
			validator = "plpgsql_validator"
		}
		s.Emit(systemtable.ID(l.ID), types.String(l.Name), systemtable.ID(catalog.BootstrapSuperuserID),
			types.Bool(l.ID == catalog.PLpgSQLLanguageID), types.Bool(l.Trusted), functionNamed(l.Name+"_call_handler"),
			functionNamed(l.Name+"_inline_handler"), functionNamed(validator), grantsOf(s, l))
	}
	return err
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

func procedureRows(s *systemtable.Scan) error {
	builtIn, err := s.BuiltInFunctions()
	if err != nil {
		return err
	}
	defined, err := s.Functions()
	if err != nil {
		return err
	}
	owners, err := roleIDs(s)
	for _, f := range append(builtIn, defined...) {
		if err == nil {
			err = emitRoutine(s, f, owners[f.Owner])
		}
	}
	return err
}

// signature holds the columns of pg_proc that describe the parameters and the result of a routine.
type signature struct{ variadic, inputs, optional, result, inputTypes, allTypes, modes, names, defaults types.Datum }

func signatureOf(f *catalog.Function) (signature, error) {
	o, err := f.Overload()
	if err != nil {
		return signature{}, err
	}
	var names []string
	var defaults []catalog.StoredSQL
	var allTypes, modes []types.Datum
	for _, p := range f.Parameters {
		t, err := f.LoadType(p.Type)
		if err != nil {
			return signature{}, err
		}
		allTypes, modes = append(allTypes, systemtable.OID(t.DeclaredOID())), append(modes, char(byte(p.Mode)))
		names = append(names, p.Name)
		if p.Default != "" {
			defaults = append(defaults, p.Default)
		}
	}
	if strings.Join(names, "") == "" {
		names = nil
	}
	typeList, modeList := types.DNull, types.DNull
	if slices.ContainsFunc(f.Parameters, func(p catalog.Parameter) bool { return p.Mode != catalog.In }) {
		typeList = types.ArrayOf(types.NewArray(types.OIDType, allTypes))
		modeList = types.ArrayOf(types.NewArray(types.CharType, modes))
	}
	return signature{
		variadic: variadicElement(o), inputs: types.Int(int64(len(o.Args))), optional: types.Int(int64(len(defaults))),
		result: systemtable.OID(o.Return.DeclaredOID()), inputTypes: argumentTypes(o), allTypes: typeList,
		modes: modeList, names: textsOrNull(names), defaults: catalog.NodeTreeOf(defaults),
	}, nil
}

// emitRoutine emits the row of pg_proc for a routine.
func emitRoutine(s *systemtable.Scan, f *catalog.Function, owner catalog.ID) (err error) {
	var g signature
	if s.Uses("provariadic", "pronargs", "pronargdefaults", "prorettype", "proargtypes", "proallargtypes",
		"proargmodes", "proargnames", "proargdefaults") {
		if g, err = signatureOf(f); err != nil {
			return err
		}
	}
	body := types.DNull
	if f.Standard != nil {
		body = types.String(catalog.NodeTreeOf(f.Standard.Statements).S)
	}
	kind, rows := byte('f'), 0.0
	if f.Form == catalog.ProcedureForm {
		kind = 'p'
	}
	language, source := f.Source()
	if f.Form == catalog.AggregateForm {
		kind = 'a'
	} else if builtIn, ok := types.FunctionByOID(types.OID(f.ID)); ok && builtIn.Kind == types.WindowFunction {
		kind = 'w'
	}
	if f.ReturnsSet {
		rows = float64(cmp.Or(f.Rows, catalog.DefaultRows))
	}
	s.Emit(systemtable.ID(f.ID), types.String(f.Name), systemtable.ID(f.Schema), systemtable.ID(owner),
		systemtable.ID(languageOIDs[language]), types.Float(float64(cmp.Or(f.Cost, language.DefaultCost()))),
		types.Float(rows), g.variadic, char(kind), types.Bool(f.SecurityDefiner), types.Bool(f.Leakproof),
		types.Bool(f.Strict), types.Bool(f.ReturnsSet), char(f.Volatility), char(cmp.Or(f.Parallel, 'u')),
		g.inputs, g.optional, g.result, g.inputTypes, g.allTypes, g.modes, g.names, g.defaults,
		types.String(source), systemtable.TextOrNull(f.Library), body, textsOrNull(f.Settings), grantsOf(s, f))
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
