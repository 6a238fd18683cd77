package schemachange

import (
	"context"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// createRange creates a range type with its multirange type, their constructors, and the cast between them.
func (env *Env) createRange(ctx context.Context, s *parser.Define) error {
	t, err := env.newType(ctx, s.Name, catalog.RangeForm)
	if err != nil {
		return err
	}
	const known = "subtype subtype_opclass collation canonical subtype_diff multirange_type_name"
	options, err := env.readOptions(s.Options, known, true, func(o parser.DefineOption) error {
		return pgerror.Newf(pgerror.Syntax, "type attribute %q not recognized", o.Name)
	})
	if err != nil {
		return err
	}
	if t.Base, err = env.rangeSubtype(ctx, options); err != nil {
		return err
	}
	name := parser.TableName{Position: parser.NoPosition, Schema: t.SchemaName, Name: multirangeName(t.Name)}
	if options.has("multirange_type_name") {
		name = options.objectName("multirange_type_name")
	}
	m, err := env.newType(ctx, name, catalog.MultirangeForm)
	if err != nil {
		return err
	}
	if m.Schema != t.Schema {
		return pgerror.Unsupported("a multirange type in another schema than its range type")
	}
	t.Range = &catalog.Range{MultirangeID: m.ID, MultirangeArrayID: m.ArrayID, MultirangeName: m.Name}
	if options.has("subtype_diff") {
		if t.Range.Difference, err = env.rangeDifference(ctx, options.objectName("subtype_diff"), t.Base); err != nil {
			return err
		}
	}
	m.Base = t.T()
	for _, created := range []*catalog.Type{t, m} {
		if err := env.create(ctx, created); err != nil {
			return err
		}
	}
	return env.createConstructors(ctx, t, m)
}

// multirangeName derives the default name of a multirange type from that of its range type.
func multirangeName(name string) string {
	cut := func(s string, n int) string { return strings.ToValidUTF8(s[:min(len(s), n)], "") }
	if strings.Contains(name, "range") {
		return cut(strings.Replace(name, "range", "multirange", 1), catalog.MaxNameLengthBytes)
	}
	const suffix = "_multirange"
	return cut(name, catalog.MaxNameLengthBytes-len(suffix)) + suffix
}

func (env *Env) rangeSubtype(ctx context.Context, options defineOptions) (*types.T, error) {
	if !options.has("subtype") {
		return nil, pgerror.New(pgerror.Syntax, `type attribute "subtype" is required`)
	}
	t, err := env.usableFunctionType(ctx, options["subtype"].Type)
	if err != nil {
		return nil, err
	}
	if t.IsPseudo() {
		return nil, pgerror.Newf(pgerror.DatatypeMismatch, "range subtype cannot be %s", t.SQLName)
	}
	if !t.HasOrder() {
		return nil, pgerror.Newf(pgerror.UndefinedObject,
			`data type %s has no default operator class for access method "btree"`, t.SQLName).WithHint(
			"You must specify an operator class for the range type or define a default operator class for the subtype.")
	}
	switch {
	case options.has("canonical"), options.has("subtype_opclass"):
		return nil, pgerror.Unsupported("CANONICAL or SUBTYPE_OPCLASS for a range type")
	case t.HasDomain(): // The input of a range would not check the constraints of the domain.
		return nil, pgerror.Unsupported("a range over a domain")
	case options.has("collation") && !t.IsCollatable():
		return nil, pgerror.New(pgerror.WrongObjectType,
			"range collation specified but subtype does not support collation")
	case options.has("collation"):
		return env.collated(ctx, t, options["collation"].Type.Names)
	}
	return env.withDefaultCollation(t), nil
}

func (env *Env) rangeDifference(ctx context.Context, name parser.TableName, subtype *types.T) (types.OID, error) {
	o, err := env.exactFunction(ctx, name, subtype, subtype)
	if err != nil {
		return 0, err
	}
	signature := signatureOf(name, o.Args)
	if o.Return.OID != types.Float8OID {
		return 0, invalidObject("range subtype diff function %s must return type double precision", signature)
	} else if o.Volatility != 'i' {
		return 0, invalidObject("range subtype diff function %s must be immutable", signature)
	}
	return o.OID, nil
}

func (env *Env) createConstructors(ctx context.Context, t, m *catalog.Type) error {
	bound, one, several := t.Base.WithCollation(nil, false), m.Base, m.Base.Multirange
	variadic := catalog.ParametersOf(types.ArrayTypeOf(one))
	variadic[0].Mode = catalog.Variadic
	var f *catalog.Function
	for _, c := range []struct {
		of         *catalog.Type
		body       string
		parameters []catalog.Parameter
	}{
		{t, "range_constructor2", catalog.ParametersOf(bound, bound)},
		{t, "range_constructor3", catalog.ParametersOf(bound, bound, types.Text)},
		{m, "multirange_constructor0", nil}, {m, "multirange_constructor2", variadic},
		{m, "multirange_constructor1", catalog.ParametersOf(one)},
	} {
		f = &catalog.Function{
			Header: catalog.Header{Name: c.of.Name, Owner: catalog.DefaultSuperuserName},
			Schema: t.Schema, Database: t.Database,
			Language: catalog.LanguageInternal, Body: c.body, Parameters: c.parameters, Volatility: 'i', Parallel: 's',
			Return: catalog.StoredTypeOf(c.of.T()), Strict: c.of == m, PartOf: c.of.ID,
		}
		if err := env.createDefinition(ctx, f); err != nil {
			return err
		}
	}
	cast := env.newCast(one, several)
	cast.Function, cast.PartOf = types.OID(f.ID), m.ID
	return env.createDefinition(ctx, cast)
}
