package informationschema

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// The views routines and parameters list all routines, and the routine_*_usage views list the
// objects that their defaults and SQL-standard bodies depend on.

const routineNameColumns = "specific_catalog specific_schema specific_name routine_catalog routine_schema routine_name "

const routineColumns = routineNameColumns + `
	routine_type data_type type_udt_catalog type_udt_schema type_udt_name dtd_identifier routine_body
	routine_definition external_language parameter_style is_deterministic sql_data_access is_null_call
	schema_level_routine max_dynamic_result_sets security_type as_locator is_udt_dependent external_name`

const parameterColumns = `specific_catalog specific_schema specific_name ordinal_position parameter_mode is_result
	as_locator parameter_name data_type udt_catalog udt_schema udt_name dtd_identifier parameter_default`

var parameterModes = map[catalog.Mode]string{
	catalog.In: "IN", catalog.Out: "OUT", catalog.InOut: "INOUT", catalog.TableColumn: "OUT",
	catalog.Variadic: "IN",
}

// specificName returns a name that distinguishes a function from its overloads.
func specificName(f *catalog.Function) types.Datum {
	return types.String(fmt.Sprintf("%s_%d", f.Name, f.ID))
}

func readFunctions(s *systemtable.Scan) (*reader, []*catalog.Function, error) {
	r, err := newReader(s)
	if err != nil {
		return nil, nil, err
	}
	builtIn, err := builtInFunctions(s)
	if err != nil {
		return nil, nil, err
	}
	defined, err := s.Functions()
	defined = slices.DeleteFunc(defined, func(f *catalog.Function) bool { return !r.has(f, catalog.MayExecute) })
	return r, append(builtIn, defined...), err
}

// builtInFunctions is like Scan.BuiltInFunctions, but also names the owner.
func builtInFunctions(s *systemtable.Scan) ([]*catalog.Function, error) {
	functions, err := s.BuiltInFunctions()
	if superuser := s.Descriptor(catalog.BootstrapSuperuserID); superuser != nil {
		for _, f := range functions {
			f.Owner = superuser.Head().Name
		}
	}
	return functions, err
}

func routinesRows(s *systemtable.Scan) error {
	r, functions, err := readFunctions(s)
	if err != nil {
		return err
	}
	text, yes, no := types.String, yesOrNo(true), yesOrNo(false)
	for _, f := range functions {
		t, err := f.LoadType(f.Return)
		if err != nil {
			return err
		}
		dataType, typeSchema, typeName := r.parameterType(t)
		result := []types.Datum{text(dataType), r.database, typeSchema, text(typeName), text("0")}
		nullCall, body, security := yesOrNo(f.Strict), "EXTERNAL", "INVOKER"
		if f.Form == catalog.ProcedureForm {
			result, nullCall = slices.Repeat([]types.Datum{types.DNull}, len(result)), types.DNull
		}
		language, source := f.Source()
		definition := types.DNull
		if r.rights.Owns(f) {
			definition = text(source)
		}
		if language == catalog.LanguageSQL {
			body = "SQL"
		}
		externalName := types.DNull
		if language == catalog.LanguageC {
			externalName = text(source)
		}
		if f.SecurityDefiner {
			security = "DEFINER"
		}
		form := text(strings.ToUpper(f.Form.String()))
		if f.Form == catalog.AggregateForm {
			form = types.DNull
		}
		s.Emit(slices.Concat(r.routineNames(f), []types.Datum{form}, result,
			[]types.Datum{
				text(body), definition, text(strings.ToUpper(language.String())), text("GENERAL"),
				yesOrNo(f.Volatility == 'i'), text("MODIFIES"), nullCall, yes, types.Int(0), text(security), no, no,
				externalName,
			})...)
	}
	return nil
}

func parametersRows(s *systemtable.Scan) error {
	r, functions, err := readFunctions(s)
	if err != nil {
		return err
	}
	text, no := types.String, yesOrNo(false)
	for _, f := range functions {
		for i, p := range f.Parameters {
			t, err := f.LoadType(p.Type)
			if err != nil {
				return err
			}
			dataType, typeSchema, typeName := r.parameterType(t)
			position := int64(i + 1)
			s.Emit(r.database, r.SchemaName(f.Schema), specificName(f), types.Int(position),
				text(parameterModes[p.Mode]),
				no, no, systemtable.TextOrNull(p.Name), text(dataType), r.database, typeSchema, text(typeName),
				number(position), r.forOwner(f, r.Printed(p.Default, 0)))
		}
	}
	return nil
}

// parameterType is dataType for a parameter or result, for which a domain is a user-defined type like any other. It
// also returns the type's own name.
func (r *reader) parameterType(t *types.T) (dataType string, schema types.Datum, name string) {
	if domain := r.userType(t.Domain); domain != nil {
		return "USER-DEFINED", r.SchemaName(domain.Schema), domain.Name
	}
	dataType, schema = r.dataType(t)
	return dataType, schema, t.Name
}

// routineNames returns the values of routineNameColumns.
func (r *reader) routineNames(f *catalog.Function) []types.Datum {
	schema := r.SchemaName(f.Schema)
	return []types.Datum{r.database, schema, specificName(f), r.database, schema, types.String(f.Name)}
}

// routineUsage defines a view with rows for the objects that each routine depends on. emit outputs the rows for one
// such object, which belongs to an enabled role.
func routineUsage(
	columns string, emit func(r *reader, f *catalog.Function, used catalog.Relation) error,
) systemtable.Definition {
	return systemtable.Definition{Columns: columns, Rows: func(s *systemtable.Scan) error {
		r, err := newReader(s)
		if err != nil {
			return err
		}
		functions, err := s.Resolver.AllFunctions(s.Ctx)
		if err != nil {
			return err
		}
		for _, f := range functions {
			for _, a := range slices.CompactFunc(usedBy(f), func(a, b catalog.Address) bool { return a.ID == b.ID }) {
				if a.Catalog != catalog.PgClass && a.Catalog != catalog.PgProc {
					continue
				}
				used, err := s.Resolver.RelationByID(s.Ctx, a.ID)
				if err == nil && used != nil && r.rights.Owns(used) {
					err = emit(r, f, used)
				}
				if err != nil {
					return err
				}
			}
		}
		return nil
	}}
}

// usedBy returns the objects on which a routine depends.
func usedBy(f *catalog.Function) (used []catalog.Address) {
	for _, e := range catalog.DependenciesOf(f, nil) {
		used = append(used, e.On)
	}
	return used
}

// emitUse emits the names of a routine and of a relation that it uses, followed by more values.
func (r *reader) emitUse(f *catalog.Function, used catalog.Relation, more ...types.Datum) {
	relation := []types.Datum{r.database, r.SchemaName(used.SchemaOf()), types.String(used.Head().Name)}
	r.Emit(slices.Concat(r.routineNames(f), relation, more)...)
}

func routineRoutineUsage(r *reader, f *catalog.Function, used catalog.Relation) error {
	if called, ok := used.(*catalog.Function); ok {
		r.Emit(r.database, r.SchemaName(f.Schema), specificName(f), r.database, r.SchemaName(called.Schema),
			specificName(called))
	}
	return nil
}

func routineSequenceUsage(r *reader, f *catalog.Function, used catalog.Relation) error {
	if used.Kind() == catalog.SequenceKind {
		r.emitUse(f, used)
	}
	return nil
}

func routineTableUsage(r *reader, f *catalog.Function, used catalog.Relation) error {
	if used.Kind() == catalog.TableKind || used.Kind() == catalog.ViewKind {
		r.emitUse(f, used)
	}
	return nil
}

func routineColumnUsage(r *reader, f *catalog.Function, used catalog.Relation) error {
	for _, a := range usedBy(f) {
		if c := catalog.ColumnOf(used, a.Column); a.IsColumn() && a.ID == used.Head().ID && c != nil {
			r.emitUse(f, used, types.String(c.Name))
		}
	}
	return nil
}

const routineGrantColumns = "grantor grantee " + routineNameColumns + "privilege_type is_grantable"

// routineGrants defines routine_privileges if withPublic is set, and otherwise role_routine_grants.
func routineGrants(withPublic bool) systemtable.Definition {
	return systemtable.Definition{Columns: routineGrantColumns, Rows: func(s *systemtable.Scan) error {
		r, err := newReader(s)
		if err != nil {
			return err
		}
		builtIn, err := builtInFunctions(s)
		if err != nil {
			return err
		}
		defined, err := s.Functions()
		for _, f := range append(builtIn, defined...) {
			for _, g := range r.grantRows(nil, catalog.GrantsOf(f), f.Owner, catalog.MayExecute, withPublic) {
				s.Emit(slices.Concat([]types.Datum{types.String(g.grantor), types.String(g.grantee)}, r.routineNames(f),
					[]types.Datum{types.String(g.privilege), yesOrNo(g.grantable)})...)
			}
		}
		return err
	}}
}
