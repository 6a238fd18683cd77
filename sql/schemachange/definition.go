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

// This file has what aggregates, operators, casts and collations have in common. Their descriptors are forms of
// catalog.Function, so the code for routines renames, moves and drops them.

// defineTag returns the command tag of a statement that defines an aggregate, operator, collation or range type.
func defineTag(s *parser.Define) string { return "CREATE " + kindName(s.Kind) }

func (env *Env) define(ctx context.Context, s *parser.Define) error {
	if s.Kind == parser.ObjectType {
		return env.createRange(ctx, s)
	}
	schema, err := env.creationSchema(ctx, s.Name)
	if err != nil {
		return err
	}
	f := &catalog.Function{
		Header: catalog.Header{Name: s.Name.Name, Owner: env.auth.user}, Schema: schema.ID,
		Database: env.catalog.CurrentDatabase().ID, Volatility: 'i', Form: definitionForms[s.Kind],
	}
	switch s.Kind {
	case parser.ObjectAggregate:
		return env.createAggregate(ctx, f, s)
	case parser.ObjectOperator:
		return env.createOperator(ctx, f, s)
	}
	if s.Kind.IsTextSearch() {
		return env.createTextSearchObject(ctx, f, s)
	}
	return env.createCollation(ctx, f, s)
}

var definitionForms = map[parser.ObjectKind]catalog.RoutineForm{
	parser.ObjectAggregate: catalog.AggregateForm, parser.ObjectOperator: catalog.OperatorForm,
	parser.ObjectCast: catalog.CastForm, parser.ObjectCollation: catalog.CollationForm,
	parser.ObjectConfiguration: catalog.ConfigurationForm, parser.ObjectDictionary: catalog.DictionaryForm,
}

// createDefinition stores a new descriptor and records its dependencies. Only routines have privileges.
func (env *Env) createDefinition(ctx context.Context, f *catalog.Function) error {
	create := env.catalog.Create
	if f.Form.IsRoutine() && f.PartOf == 0 {
		create = env.create
	}
	if err := env.requireNoMemberLike(ctx, f); err != nil {
		return err
	}
	f.MemberOf = env.extension
	f.ResolveTypesIn(env.catalog.TypeSet())
	return create(ctx, f)
}

// defineOptions are the options of a statement by name.
type defineOptions map[string]parser.DefineOption

// readOptions indexes the options of a statement. It calls unknown for each one that is not among the words of known.
// If once is set, an option must not be repeated.
func (env *Env) readOptions(
	list []parser.DefineOption, known string, once bool, unknown func(parser.DefineOption) error,
) (defineOptions, error) {
	options := defineOptions{}
	for _, o := range list {
		if _, again := options[o.Name]; again && once {
			return nil, env.report.at(pgerror.New(pgerror.Syntax, "conflicting or redundant options"), o.Position)
		}
		isFlag := slices.Contains([]string{
			"hashes", "merges", "hypothetical", "finalfunc_extra", "mfinalfunc_extra", "deterministic",
		}, o.Name)
		isOptional := isFlag || slices.Contains(obsoleteMergeOptions, o.Name)
		if !slices.Contains(strings.Fields(known), o.Name) {
			if err := unknown(o); err != nil {
				return nil, err
			}
		} else if o.Type == nil && !isOptional {
			return nil, pgerror.Newf(pgerror.Syntax, "%s requires a parameter", o.Name)
		} else if _, ok := flagValues[strings.ToLower(o.Value)]; isFlag && !ok {
			return nil, pgerror.Newf(pgerror.Syntax, "%s requires a Boolean value", o.Name)
		}
		options[o.Name] = o
	}
	return options, nil
}

// warnOfOption returns the function for readOptions that ignores an unknown option, as PostgreSQL does for aggregates
// and operators.
func (env *Env) warnOfOption(object string) func(parser.DefineOption) error {
	return func(o parser.DefineOption) error {
		env.warn(pgerror.Newf(pgerror.Syntax, "%s attribute %q not recognized", object, o.Name))
		return nil
	}
}

func (env *Env) warn(e *pgerror.Error) {
	if env.report.send != nil {
		env.report.send("WARNING", e)
	}
}

var flagValues = map[string]bool{
	"": true, "true": true, "on": true, "1": true, "false": false, "off": false, "0": false,
}

func (o defineOptions) has(name string) bool { return o[name].Name != "" }

func (o defineOptions) flag(name string) bool {
	return o.has(name) && flagValues[strings.ToLower(o[name].Value)]
}

// alias makes the option old, if it is given, stand for the option name.
func (o defineOptions) alias(name, old string) {
	if o.has(old) {
		o[name] = o[old]
	}
}

// objectName reads the value of an option as the name of a function or operator.
func (o defineOptions) objectName(option string) parser.TableName {
	parts := append([]string{""}, o[option].Type.Names...)
	return parser.TableName{Position: parser.NoPosition, Schema: parts[len(parts)-2], Name: parts[len(parts)-1]}
}

// functionsNamed returns the user-defined and built-in functions that a name can mean.
func (env *Env) functionsNamed(ctx context.Context, name parser.TableName) (all []*types.Overload, _ error) {
	all, err := catalog.VisibleMembers(ctx, env.catalog, name.Schema, types.MemberFunctions(name.Name))
	if err != nil {
		return nil, err
	}
	if name.Schema == "" || name.Schema == catalog.PgCatalogSchemaName {
		all = append(all, types.Functions(name.Name)...)
	}
	found, err := env.catalog.Functions(ctx, nameOf(name))
	for i := 0; i < len(found) && err == nil; i++ {
		var o *types.Overload
		if o, err = found[i].Overload(); err == nil && found[i].Form != catalog.ProcedureForm {
			if o.PathPosition = 1; catalog.IsFunctionVisible(ctx, env.catalog, found[i]) {
				o.PathPosition = -1
			}
			all = append(all, o)
		}
	}
	slices.SortStableFunc(all, func(a, b *types.Overload) int { return a.PathPosition - b.PathPosition })
	return all, err
}

// exactFunction finds the function that takes exactly the given types, and checks that the user may execute it.
func (env *Env) exactFunction(ctx context.Context, name parser.TableName, args ...*types.T) (*types.Overload, error) {
	all, err := env.functionsNamed(ctx, name)
	if err != nil {
		return nil, err
	}
	for _, o := range all {
		if slices.EqualFunc(o.Args, args, sameDeclaredType) {
			return o, env.requireExecute(ctx, o)
		}
	}
	return nil, catalog.UndefinedFunction(signatureOf(name, args))
}

func sameDeclaredType(t, u *types.T) bool { return t.DeclaredOID() == u.DeclaredOID() }

func signatureOf(name parser.TableName, args []*types.T) string {
	return display(name) + "(" + types.ArgumentList(args, nil) + ")"
}

func (env *Env) requireExecute(ctx context.Context, o *types.Overload) error {
	if o.OID == 0 {
		return pgerror.Unsupported("the function " + o.Name + " in a definition")
	}
	_, f, err := catalog.OverloadByOID(ctx, env.catalog, o.OID)
	if err != nil || f == nil {
		return err
	}
	return env.auth.rights.Require(f, catalog.MayExecute)
}

// passesUnchanged reports whether a value of type from is a valid argument for a parameter of type to as it is.
func passesUnchanged(from, to *types.T) bool {
	if to.OID == types.AnyOID || to.IsPolymorphic() || sameDeclaredType(from, to) {
		return true
	}
	cast, ok := types.FindCast(from, to, types.ImplicitCast)
	return ok && cast.Relabel && to.DeclaredOID() == to.OID
}

// findDefinition finds an operator, a cast, a collation or a text search object.
func (env *Env) findDefinition(ctx context.Context, n routineName) (*catalog.Function, error) {
	if n.kind.IsTextSearch() {
		return env.findUserTextSearchObject(ctx, n)
	}
	args := make([]*types.T, len(n.parameters))
	for i, p := range n.parameters {
		var err error
		if args[i], err = env.functionType(ctx, p); err != nil {
			return nil, err
		}
	}
	if n.kind == parser.ObjectCast {
		n.name.Name = catalog.CastName
	}
	f, err := env.definitionTaking(ctx, definitionForms[n.kind], n.name, args)
	if f != nil || err != nil {
		return f, err
	}
	builtIn := pgerror.Unsupported("changing a built-in " + definitionForms[n.kind].String())
	switch n.kind {
	case parser.ObjectOperator:
		if builtInOperator(n.name, args) != nil {
			return nil, builtIn
		}
		return nil, undefinedOperator(n.name, args)
	case parser.ObjectCast:
		if types.HasCast(args[0].DeclaredOID(), args[1].DeclaredOID()) {
			return nil, builtIn
		}
		return nil, pgerror.Newf(pgerror.UndefinedObject, "cast from type %s to type %s does not exist",
			args[0].SignatureName(), args[1].SignatureName())
	}
	if _, err := types.CollationNamed(strings.Split(display(n.name), ".")...); err != nil {
		return nil, err
	}
	return nil, builtIn
}

// definitionTaking returns the operator with the given operands, the cast between the two given types or the
// collation, or nil.
func (env *Env) definitionTaking(
	ctx context.Context, form catalog.RoutineForm, name parser.TableName, args []*types.T,
) (*catalog.Function, error) {
	for {
		found, err := env.catalog.Definitions(ctx, form, nameOf(name))
		if err != nil {
			return nil, err
		}
		for _, f := range found {
			have := slices.Clone(f.Parameters)
			if form == catalog.CastForm {
				have = append(have, catalog.Parameter{Type: f.Return})
			}
			if slices.EqualFunc(have, args, func(p catalog.Parameter, t *types.T) bool {
				return p.Type == catalog.StoredTypeOf(t)
			}) {
				return f, nil
			}
		}
		if again, err := env.catalog.RefreshAfterMiss(ctx); err != nil || !again {
			return nil, err
		}
	}
}

func parametersOf(args ...*types.T) (parameters []catalog.Parameter) {
	for _, t := range args {
		parameters = append(parameters, catalog.Parameter{Mode: catalog.In, Type: catalog.StoredTypeOf(t)})
	}
	return parameters
}
