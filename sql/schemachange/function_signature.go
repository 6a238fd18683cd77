package schemachange

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// maxParameters is the maximum number of input parameters of a routine, as in PostgreSQL.
const maxParameters = 100

var parameterModes = map[parser.ParameterMode]catalog.Mode{
	parser.ParameterIn: catalog.In, parser.ParameterOut: catalog.Out, parser.ParameterInOut: catalog.InOut,
	parser.ParameterVariadic: catalog.Variadic, parser.ParameterTable: catalog.TableColumn,
}

// addParameter checks a parameter against those before it, and appends it to a new routine.
func (env *Env) addParameter(ctx context.Context, f *catalog.Function, p parser.FunctionParameter) error {
	t, err := env.usableFunctionType(ctx, p.Type)
	if e, ok := err.(*pgerror.Error); ok && e.Code == pgerror.UndefinedObject && strings.HasPrefix(e.Message, "type ") {
		return pgerror.Newf(e.Code, "type %s does not exist", writtenType(p.Type))
	} else if err != nil {
		return err
	}
	mode, procedure := parameterModes[p.Mode], f.Form == catalog.ProcedureForm
	follows := func(test func(catalog.Parameter) bool) bool { return slices.ContainsFunc(f.Parameters, test) }
	afterVariadic := follows(func(o catalog.Parameter) bool { return o.Mode == catalog.Variadic })
	afterDefault := follows(func(o catalog.Parameter) bool { return o.Default != "" })
	switch {
	case p.Type.SetOf:
		return invalidDefinition("%ss cannot accept set arguments", f.Form)
	case afterVariadic && mode.IsInput():
		return invalidDefinition("VARIADIC parameter must be the last input parameter")
	case afterVariadic && procedure:
		return invalidDefinition("VARIADIC parameter must be the last parameter")
	case mode == catalog.Variadic && t.Family != types.ArrayFamily && t.OID != types.AnyOID:
		return invalidDefinition("VARIADIC parameter must be an array")
	case p.Name != "" && follows(func(o catalog.Parameter) bool {
		return o.Name == p.Name && ((o.Mode.IsInput() && mode.IsInput()) || (o.Mode.IsOutput() && mode.IsOutput()))
	}):
		return invalidDefinition("parameter name %q used more than once", p.Name)
	case p.Default != nil && !mode.IsInput():
		return invalidDefinition("only input parameters can have default values")
	case p.Default == nil && afterDefault && mode.IsInput():
		return invalidDefinition("input parameters after one with a default value must also have defaults")
	case p.Default == nil && afterDefault && procedure:
		return invalidDefinition("procedure OUT parameters cannot appear after one with a default value")
	case mode.IsInput() && len(f.Inputs()) == maxParameters:
		return pgerror.Newf("54023", "functions cannot have more than %d arguments", maxParameters)
	}
	parameter := catalog.Parameter{Name: p.Name, Mode: mode, Type: catalog.StoredTypeOf(t)}
	if p.Default != nil {
		if err := env.setParameterDefault(ctx, &parameter, t, p.Default); err != nil {
			return err
		}
	}
	f.Parameters = append(f.Parameters, parameter)
	return nil
}

func (env *Env) setParameterDefault(ctx context.Context, p *catalog.Parameter, t *types.T, e parser.Expression) error {
	b, err := env.binder.storeExpression(ctx, nil, e, t, "DEFAULT expressions")
	if err != nil {
		return err
	}
	p.Default = b.text
	if t.IsPolymorphic() {
		stored := catalog.StoredTypeOf(b.scalar.Type().WithoutModifier())
		p.DefaultType = &stored
	}
	return nil
}

// writtenType formats the name of a type as the statement has it.
func writtenType(n *parser.TypeName) string {
	return strings.Join(n.Names, ".") + strings.Repeat("[]", min(n.ArrayDepth, 1))
}

// functionType resolves the type of a parameter or result.
func (env *Env) functionType(ctx context.Context, n *parser.TypeName) (*types.T, error) {
	if n.Percent {
		return env.typeOfColumn(ctx, n)
	}
	t, err := env.typeNamed(ctx, n)
	if err != nil {
		return nil, err
	}
	return t.WithoutModifier(), nil
}

// typeOfColumn resolves table.column%TYPE.
func (env *Env) typeOfColumn(ctx context.Context, n *parser.TypeName) (*types.T, error) {
	parts := append([]string{"", ""}, n.Names...)
	if len(n.Names) > 4 {
		return nil, env.report.at(pgerror.Newf(pgerror.Syntax, "improper %%TYPE reference (too many dotted names): %s",
			writtenType(n)), n.Position)
	}
	parts = parts[len(parts)-4:]
	name := catalog.Name{Database: parts[0], Schema: parts[1], Object: parts[2]}
	r, err := env.catalog.Relation(ctx, name)
	if err != nil {
		return nil, err
	}
	var columns []catalog.Column
	if r != nil {
		columns = catalog.RelationColumns(r)
	} else if composite, err := env.catalog.Type(ctx, name); err != nil {
		return nil, err
	} else if composite == nil {
		return nil, catalog.UndefinedTable(name)
	} else {
		columns = composite.Columns
	}
	for _, c := range columns {
		if c.Name == parts[3] && !c.Dropped && !c.Hidden {
			t := c.Type.WithCollation(nil, false).WithoutModifier()
			env.report.notice(pgerror.SuccessfulCompletion, "type reference %s%%TYPE converted to %s", writtenType(n),
				t.SignatureName())
			return t, nil
		}
	}
	return nil, pgerror.Newf(pgerror.UndefinedColumn, "column %q of relation %q does not exist", parts[3], parts[2])
}

// usableFunctionType is functionType for a new function, whose owner needs the USAGE privilege on the type.
func (env *Env) usableFunctionType(ctx context.Context, n *parser.TypeName) (*types.T, error) {
	t, err := env.functionType(ctx, n)
	if err != nil {
		return nil, err
	}
	return t, env.auth.requireTypeUsage(ctx, t)
}

// setResult sets a routine's result type, and checks it against the output parameters.
func (env *Env) setResult(ctx context.Context, f *catalog.Function, n *parser.TypeName) error {
	outputs := f.Outputs()
	switch f.Return = catalog.StoredTypeOf(types.Record); {
	case f.Form == catalog.ProcedureForm && len(outputs) == 0:
		f.Return = catalog.StoredTypeOf(types.Void)
	case f.Form == catalog.ProcedureForm:
	case len(outputs) == 1:
		f.Return = outputs[0].Type
	case len(outputs) == 0 && n == nil:
		return invalidDefinition("function result type must be specified")
	}
	if n == nil {
		return nil
	}
	f.ReturnsSet = n.SetOf
	if len(outputs) > 0 && outputs[len(outputs)-1].Mode == catalog.TableColumn {
		return nil // For RETURNS TABLE, the columns determine the type.
	}
	t, err := env.usableFunctionType(ctx, n)
	if err != nil {
		return err
	}
	if len(outputs) > 0 && f.Return != catalog.StoredTypeOf(t) {
		f.ResolveTypesIn(env.catalog.TypeSet())
		return invalidDefinition("function result type must be %s because of OUT parameters", f.TypeName(f.Return))
	}
	f.Return = catalog.StoredTypeOf(t)
	return nil
}

// checkSignature checks that each call can determine the result types of a routine, and that the routine's language
// can handle its pseudo-types.
func checkSignature(f *catalog.Function) error {
	o, err := f.Overload()
	if err != nil {
		return err
	}
	for _, t := range append([]*types.T{o.Return}, o.ReturnTypes...) {
		if detail := undeterminedResult(t, o.Args); detail != "" {
			return invalidDefinition("cannot determine result data type").WithDetail("%s", detail)
		}
	}
	isInternal := func(t *types.T) bool { return t.OID == types.InternalOID }
	if isInternal(o.Return) && !slices.ContainsFunc(o.Args, isInternal) {
		return invalidDefinition(`unsafe use of pseudo-type "internal"`).
			WithDetail("A result of type internal requires at least one input of type internal.")
	}
	if f.Language != catalog.LanguageSQL {
		return nil
	}
	isOpaque := func(t *types.T) bool { return t.IsPseudo() && !t.IsPolymorphic() }
	if t := o.Return; isOpaque(t) && t.OID != types.RecordOID && t.OID != types.VoidOID {
		return invalidDefinition("SQL functions cannot return type %s", t.SQLName)
	}
	if i := slices.IndexFunc(o.Args, isOpaque); i >= 0 {
		return invalidDefinition("SQL functions cannot have arguments of type %s", o.Args[i].SQLName)
	}
	return nil
}

// undeterminedResult explains why the input types do not determine a polymorphic result type, or returns "" if they do.
func undeterminedResult(result *types.T, inputs []*types.T) string {
	isRange := func(t *types.T) bool { return t.Family == types.RangeFamily || t.Family == types.MultirangeFamily }
	if !result.IsPolymorphic() || slices.ContainsFunc(inputs, func(t *types.T) bool {
		return t.IsPolymorphic() && t.IsCompatibleFamily() == result.IsCompatibleFamily() &&
			(isRange(t) || !isRange(result))
	}) {
		return ""
	}
	needed := "anyelement, anyarray, anynonarray, anyenum, anyrange, or anymultirange"
	switch {
	case isRange(result) && result.IsCompatibleFamily():
		needed = "anycompatiblerange or anycompatiblemultirange"
	case isRange(result):
		needed = "anyrange or anymultirange"
	case result.IsCompatibleFamily():
		needed = "anycompatible, anycompatiblearray, anycompatiblenonarray, anycompatiblerange, or " +
			"anycompatiblemultirange"
	}
	return "A result of type " + result.SQLName + " requires at least one input of type " + needed + "."
}
