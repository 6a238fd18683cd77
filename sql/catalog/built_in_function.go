package catalog

import (
	"cmp"
	"context"
	"strings"

	"github.com/cairndb/cairn/sql/types"
)

// BuiltInFunction describes a built-in function, or a member of an extension, in the same form as a user's, so that the
// catalogs and pg_get_functiondef need only one way to show a function. It returns nil for a member of an extension
// that the current database cannot use. The result must not be stored, and has no Owner, because the owner is the
// bootstrap superuser under whatever name it has.
func BuiltInFunction(ctx context.Context, r Resolver, o *types.Overload) (*Function, error) {
	o, err := MemberAsAltered(ctx, r, o)
	if err != nil {
		return nil, err
	}
	f := &Function{
		Header: Header{ID: ID(o.OID), Name: o.Name}, Schema: PgCatalogSchemaID, Language: LanguageInternal,
		Parameters: builtInParameters(o), Return: StoredTypeOf(o.Return), ReturnsSet: o.Kind == types.SetFunction,
		Body: cmp.Or(o.Symbol, o.Name), Volatility: o.Volatility, Strict: !o.CalledOnNull,
	}
	f.Parallel, f.Leakproof = o.DeclaredSafety()
	if o.Kind == types.AggregateFunction {
		f.Form, f.Strict = AggregateForm, false
		f.Aggregate = &Aggregate{Kind: 'n', Plain: AggregateMode{State: StoredType{OID: types.InternalOID, Typmod: -1}}}
		f.Aggregate.Plain.FinalModify = 'r'
		if o.WithinGroup {
			f.Aggregate.Kind, f.Aggregate.Direct = 'o', o.OrderedSetArgs
		}
		if o.Hypothetical != nil {
			f.Aggregate.Kind = 'h'
		}
	}
	e := o.OID.Extension()
	if e == nil {
		return f, nil
	}
	if f.Aggregate == nil {
		f.Language, f.Library = LanguageC, "$libdir/"+e.Name
	}
	installed, err := ExtensionNamed(ctx, r, e.Name)
	if installed == nil {
		return nil, err
	}
	f.Schema = installed.Schema
	return f, nil
}

func builtInParameters(o *types.Overload) []Parameter {
	parameters := make([]Parameter, len(o.Args))
	firstDefault := len(o.Args) - len(o.Defaults)
	for i, t := range o.Args {
		p := Parameter{Mode: In, Type: StoredTypeOf(t)}
		if i < len(o.ArgNames) {
			p.Name = o.ArgNames[i]
		}
		if o.Variadic && i == len(o.Args)-1 {
			p.Mode = Variadic
		}
		if i >= firstDefault {
			p.Default = StoredSQL(constantSQL(t, o.Defaults[i-firstDefault]))
		}
		parameters[i] = p
	}
	if o.OutName != "" {
		parameters = append(parameters, Parameter{Name: o.OutName, Mode: Out, Type: StoredTypeOf(o.Return)})
	}
	for i, t := range o.ReturnTypes {
		parameters = append(parameters, Parameter{Name: o.ReturnNames[i], Mode: Out, Type: StoredTypeOf(t)})
	}
	return parameters
}

// constantSQL returns an expression for a value of a type of pg_catalog.
func constantSQL(t *types.T, value types.Datum) string {
	if value.Null {
		return "NULL::" + t.SQLName
	}
	text := string(types.AppendText(nil, nil, t, value))
	switch {
	case t.Family == types.BoolFamily && value.Bool():
		return "true"
	case t.Family == types.BoolFamily:
		return "false"
	case t.OID == types.Int4OID:
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", "''") + "'::" + t.SQLName
}
