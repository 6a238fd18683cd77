package introspect

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
)

// RoutinesNamed implements types.ObjectFunctions.
func (in *Inspector) RoutinesNamed(ctx context.Context, schema, name string) ([]*types.Overload, error) {
	if err := in.requireSchema(ctx, schema); err != nil {
		return nil, err
	}
	x := in.session.Catalog()
	defined, err := overloadsOf(x.Functions(ctx, catalog.Name{Schema: schema, Object: name}))
	members, failed := catalog.VisibleMembers(ctx, x, schema, types.MemberFunctions(name))
	return append(defined, members...), cmp.Or(err, failed)
}

// OperatorsNamed implements types.ObjectFunctions.
func (in *Inspector) OperatorsNamed(ctx context.Context, schema, name string) ([]*types.Overload, error) {
	if err := in.requireSchema(ctx, schema); err != nil {
		return nil, err
	}
	x := in.session.Catalog()
	defined, err := overloadsOf(
		catalog.DefinitionsNamed[*catalog.Operator](ctx, x, catalog.Name{Schema: schema, Object: name}))
	members, failed := catalog.VisibleMembers(ctx, x, schema, types.MemberOperators(name))
	return append(defined, members...), cmp.Or(err, failed)
}

func overloadsOf[D interface {
	Overload() (*types.Overload, error)
}](found []D, err error) ([]*types.Overload, error) {
	overloads := make([]*types.Overload, len(found))
	for i := 0; i < len(found) && err == nil; i++ {
		overloads[i], err = found[i].Overload()
	}
	return overloads, err
}

// definitionName prints an object of a user or an extension as a reg* type does. regproc qualifies a name that is
// overloaded.
func (in *Inspector) definitionName(ctx context.Context, reg *types.T, oid types.OID) (_ string, _ bool, err error) {
	x, d := in.session.Catalog(), catalog.MemberStandIn(oid)
	if d == nil {
		if d, err = in.userDefinition(ctx, oid); d == nil {
			return "", false, err
		}
	}
	switch {
	case d.Kind().Catalog() != catalog.CatalogOfType(reg):
		return "", false, nil
	case reg.OID == types.RegprocedureOID || reg.OID == types.RegoperatorOID:
		return catalog.ShownSignature(ctx, x, d), true, nil
	case d.Kind() != catalog.FunctionKind:
		return catalog.ShownName(ctx, x, d), true, nil
	}
	name := d.Head().Name
	found, err := in.RoutinesNamed(ctx, "", name)
	if len(found) == 1 && found[0].OID == oid && len(types.Functions(name)) == 0 {
		return types.QuoteIdentifier(name), true, nil
	}
	return catalog.QualifiedName(ctx, x, d), true, err
}

// routine returns the built-in or user-defined function with an OID, or nil if there is none.
func (in *Inspector) routine(ctx context.Context, oid types.OID) (*catalog.Function, error) {
	if o, ok := types.FunctionByOID(oid); ok {
		return catalog.BuiltInFunction(ctx, in.session.Catalog(), o)
	}
	return in.userFunction(ctx, oid)
}

// routineDefinition implements the pg_get_function* functions.
func (in *Inspector) routineDefinition(ctx context.Context, request types.DefinitionRequest) (string, bool, error) {
	f, err := in.routine(ctx, request.Object)
	if err != nil || f == nil {
		return "", false, err
	}
	text, n := "", int(request.Column)
	switch kind := request.Kind; {
	case kind == types.FunctionDefinition && f.Form == catalog.AggregateForm:
		err = pgerror.Newf(pgerror.WrongObjectType, "%q is an aggregate function", f.Name)
	case kind == types.FunctionDefinition:
		text, err = in.createRoutine(ctx, f)
	case kind == types.FunctionArguments, kind == types.FunctionIdentity:
		text, err = in.routineParameters(ctx, f, kind == types.FunctionArguments)
	case kind == types.FunctionResult && f.Form != catalog.ProcedureForm:
		text = in.routineResult(ctx, f)
	case kind == types.FunctionBody && f.Standard != nil:
		text, err = in.standardBody(ctx, f)
	case kind == types.FunctionArgumentDefault && n >= 1 && n <= len(f.Parameters) && f.Parameters[n-1].Default != "":
		text, err = in.deparsed(ctx, f.Parameters[n-1].Default, nil, false)
	default:
		return "", false, nil
	}
	return text, err == nil, err
}

// routineParameters prints the parameters of a routine as pg_get_function_arguments does.
func (in *Inspector) routineParameters(ctx context.Context, f *catalog.Function, withDefaults bool) (string, error) {
	modes := map[catalog.Mode]string{catalog.Out: "OUT ", catalog.InOut: "INOUT ", catalog.Variadic: "VARIADIC "}
	if f.Form == catalog.ProcedureForm {
		modes[catalog.In] = "IN " // Without any mode, DROP PROCEDURE would also match output parameters.
	}
	var parts []string
	for _, p := range f.Parameters {
		if p.Mode == catalog.TableColumn {
			continue
		}
		text := modes[p.Mode]
		if p.Name != "" {
			text += types.QuoteIdentifier(p.Name) + " "
		}
		text += f.ShownTypeName(ctx, in.session.Catalog(), p.Type)
		if p.Default != "" && withDefaults {
			value, err := in.deparsed(ctx, p.Default, nil, false)
			if err != nil {
				return "", err
			}
			text += " DEFAULT " + value
		}
		parts = append(parts, text)
	}
	if a := f.Aggregate; a != nil && a.Kind != 'n' {
		aggregated := parts[min(a.Direct, len(parts)-1):] // VARIADIC "any" can be both direct and aggregated.
		direct := strings.Join(parts[:a.Direct], ", ")
		return strings.TrimSpace(direct + " ORDER BY " + strings.Join(aggregated, ", ")), nil
	}
	return strings.Join(parts, ", "), nil
}

// routineResult prints the result type of a function as pg_get_function_result does.
func (in *Inspector) routineResult(ctx context.Context, f *catalog.Function) string {
	x := in.session.Catalog()
	var columns []string
	for _, p := range f.Parameters {
		if p.Mode == catalog.TableColumn {
			columns = append(columns, types.QuoteIdentifier(p.Name)+" "+f.ShownTypeName(ctx, x, p.Type))
		}
	}
	switch {
	case columns != nil:
		return "TABLE(" + strings.Join(columns, ", ") + ")"
	case f.ReturnsSet:
		return "SETOF " + f.ShownTypeName(ctx, x, f.Return)
	}
	return f.ShownTypeName(ctx, x, f.Return)
}

func (in *Inspector) standardBody(ctx context.Context, f *catalog.Function) (string, error) {
	c, err := in.describingContext(ctx, in.session.Catalog()).InRoutine(f)
	if err != nil {
		return "", err
	}
	return bind.DeparseRoutineBody(c)
}

// createRoutine prints the CREATE OR REPLACE statement of a routine as pg_get_functiondef does.
func (in *Inspector) createRoutine(ctx context.Context, f *catalog.Function) (string, error) {
	parameters, err := in.routineParameters(ctx, f, true)
	if err != nil {
		return "", err
	}
	var b strings.Builder
	fmt.Fprintf(&b, "CREATE OR REPLACE %s %s(%s)\n", strings.ToUpper(f.Form.String()),
		catalog.QualifiedName(ctx, in.session.Catalog(), f), parameters)
	if f.Form == catalog.FunctionForm {
		fmt.Fprintf(&b, " RETURNS %s\n", in.routineResult(ctx, f))
	}
	fmt.Fprintf(&b, " LANGUAGE %s\n", f.Language)
	if attributes := routineAttributes(f); attributes != "" {
		b.WriteString(attributes + "\n")
	}
	for _, setting := range f.Settings {
		name, value, _ := strings.Cut(setting, "=")
		fmt.Fprintf(&b, " SET %s TO %s\n", types.QuoteIdentifier(name), settingLiterals(name, value))
	}
	if f.Standard != nil {
		body, err := in.standardBody(ctx, f)
		return b.String() + body + "\n", err
	}
	library := ""
	if f.Library != "" {
		library = "'" + f.Library + "', "
	}
	tag := "$" + f.Form.String()
	for strings.Contains(f.Body, tag) {
		tag += "x"
	}
	return b.String() + "AS " + library + tag + "$" + f.ShownBody() + tag + "$\n", nil
}

// routineAttributes prints the attributes that differ from their defaults, each after a space.
func routineAttributes(f *catalog.Function) string {
	text := map[byte]string{'i': " IMMUTABLE", 's': " STABLE"}[f.Volatility] +
		map[byte]string{'s': " PARALLEL SAFE", 'r': " PARALLEL RESTRICTED"}[f.Parallel]
	if f.Strict {
		text += " STRICT"
	}
	if f.SecurityDefiner {
		text += " SECURITY DEFINER"
	}
	if f.Leakproof {
		text += " LEAKPROOF"
	}
	if usual := f.Language.DefaultCost(); cmp.Or(f.Cost, usual) != usual {
		text += fmt.Sprintf(" COST %.6g", f.Cost)
	}
	if f.Rows != 0 && f.Rows != catalog.DefaultRows {
		text += fmt.Sprintf(" ROWS %.6g", f.Rows)
	}
	return text
}

// nameListSettings are the settings whose value is a list of identifiers, which SET takes as separate literals.
var nameListSettings = []string{
	"search_path", "temp_tablespaces", "local_preload_libraries", "session_preload_libraries",
}

// settingLiterals prints the value of a setting for a SET clause.
func settingLiterals(name, value string) string {
	literal := func(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }
	if !slices.Contains(nameListSettings, name) {
		return literal(value)
	}
	var literals []string
	quoted, start := false, 0
	for i := 0; i <= len(value); i++ {
		if i < len(value) && (value[i] != ',' || quoted) {
			quoted = quoted != (value[i] == '"')
			continue
		}
		item := strings.TrimSpace(value[start:i])
		if len(item) >= 2 && item[0] == '"' {
			item = strings.ReplaceAll(item[1:len(item)-1], `""`, `"`)
		}
		literals, start = append(literals, literal(item)), i+1
	}
	return strings.Join(literals, ", ")
}
