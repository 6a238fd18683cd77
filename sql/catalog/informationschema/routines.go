package informationschema

import (
	"fmt"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// The views routines and parameters list the functions that users have created.

const routineColumns = `specific_catalog specific_schema specific_name routine_catalog routine_schema routine_name
	routine_type data_type type_udt_catalog type_udt_schema type_udt_name dtd_identifier routine_body
	routine_definition external_language parameter_style is_deterministic sql_data_access is_null_call
	schema_level_routine max_dynamic_result_sets security_type as_locator is_udt_dependent`

const parameterColumns = `specific_catalog specific_schema specific_name ordinal_position parameter_mode is_result
	as_locator parameter_name data_type udt_catalog udt_schema udt_name dtd_identifier parameter_default`

var parameterModes = map[catalog.Mode]string{
	catalog.In: "IN", catalog.Out: "OUT", catalog.InOut: "INOUT", catalog.TableColumn: "OUT",
}

// specificName returns a name that distinguishes a function from its overloads.
func specificName(f *catalog.Function) types.Datum {
	return types.String(fmt.Sprintf("%s_%d", f.Name, f.ID))
}

func readFunctions(s *systemtable.Scan) (*reader, []*catalog.Function, error) {
	r, err := read(s)
	if err != nil {
		return nil, nil, err
	}
	functions, err := s.Resolver.AllFunctions(s.Ctx)
	return r, slices.DeleteFunc(functions, func(f *catalog.Function) bool { return !r.has(f, catalog.MayExecute) }), err
}

func routinesRows(s *systemtable.Scan) error {
	r, functions, err := readFunctions(s)
	if err != nil {
		return err
	}
	text, yes, no := types.String, yesOrNo(true), yesOrNo(false)
	for _, f := range functions {
		t, err := f.Type(f.Return)
		if err != nil {
			return err
		}
		dataType, typeSchema := r.dataType(t)
		schema := r.schemas[f.Schema]
		s.Emit(r.database, schema, specificName(f), r.database, schema, text(f.Name), text("FUNCTION"), text(dataType),
			r.database, typeSchema, text(t.Name), text("0"), text("SQL"), r.forOwner(f, f.Body), text("SQL"),
			text("GENERAL"), yesOrNo(f.Volatility == 'i'), text("MODIFIES"), yesOrNo(f.Strict), yes, types.Int(0),
			text("INVOKER"), no, no)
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
			t, err := f.Type(p.Type)
			if err != nil {
				return err
			}
			dataType, typeSchema := r.dataType(t)
			position := int64(i + 1)
			s.Emit(r.database, r.schemas[f.Schema], specificName(f), types.Int(position), text(parameterModes[p.Mode]),
				no, no, systemtable.TextOrNull(p.Name), text(dataType), r.database, typeSchema, text(t.Name),
				number(position), r.forOwner(f, catalog.ReadableSQL(p.Default)))
		}
	}
	return nil
}
