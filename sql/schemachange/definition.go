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

// This file has what the kinds of catalog.Definition have in common.

func (env *Env) define(ctx context.Context, s *parser.Define) error {
	if s.Kind == parser.ObjectType {
		return env.createRange(ctx, s)
	}
	schema, err := env.creationSchema(ctx, s.Name)
	if err != nil {
		return err
	}
	return objectKinds[s.Kind].define(env, ctx, env.newDefinition(s.Name.Name, schema.ID), s)
}

func (env *Env) newDefinition(name string, schema catalog.ID) catalog.DefinitionHeader {
	return catalog.DefinitionHeader{
		Header: catalog.Header{Name: name, Owner: env.auth.user}, Schema: schema,
		Database: env.catalog.CurrentDatabase().ID,
	}
}

// createDefinition stores a new descriptor. Only routines have default privileges.
func (env *Env) createDefinition(ctx context.Context, d catalog.Definition) error {
	d.Head().ResolveTypesIn(env.catalog.TypeSet())
	if d.Kind() == catalog.FunctionKind && catalog.PartOf(d) == 0 {
		return env.create(ctx, d)
	}
	if err := env.requireNoMemberLike(ctx, d); err != nil {
		return err
	}
	d.Head().MemberOf = env.extension
	return env.catalog.Create(ctx, d)
}

// definitionLike finds the stored definition with the kind, name, schema and input types of d. It returns nil if there
// is none.
func definitionLike[D catalog.Definition](ctx context.Context, env *Env, d D) (none D, _ error) {
	all, err := catalog.Find[D](ctx, env.catalog.Newest(), catalog.NamedIn(d.SchemaOf(), d.Head().Name))
	for _, o := range all {
		if o.SchemaOf() == d.SchemaOf() && catalog.HaveSameSignature(o, d) {
			return o, err
		}
	}
	return none, err
}

func (env *Env) renameDefinition(ctx context.Context, o object, s *parser.Rename) error {
	d := o.holder.(catalog.Definition)
	if err := env.auth.requireCreateInSchemaOf(ctx, d); err != nil {
		return err
	}
	if err := env.moveDefinition(ctx, d, s.NewName, o.schema); err != nil {
		return err
	}
	// A table has the text by which errors show its index expressions.
	users, err := catalog.Find[*catalog.Table](ctx, env.catalog.Newest(), catalog.Mentioning(o.ID))
	for _, t := range users {
		if len(t.ComputedColumns()) > 0 && err == nil {
			err = env.catalog.Amend(ctx, t.ID, func(n *catalog.Table) error {
				return env.binder.describeIndexExpressions(ctx, n)
			})
		}
	}
	return err
}

func (env *Env) setDefinitionSchema(ctx context.Context, o object, schema *catalog.Schema) error {
	return env.moveDefinition(ctx, o.holder.(catalog.Definition), o.holder.Head().Name, schema.ID)
}

func (env *Env) moveDefinition(ctx context.Context, d catalog.Definition, name string, schema catalog.ID) error {
	d = catalog.Clone(d)
	catalog.SetName(d, name, schema)
	other, err := definitionLike(ctx, env, d)
	if err != nil {
		return err
	}
	if err := env.requireNoMemberLike(ctx, d); err != nil {
		return err
	}
	if f, ok := other.(*catalog.Function); ok {
		return pgerror.Newf(pgerror.DuplicateFunction, "function %s already exists in schema %q", f.Display(),
			env.objects.schemaName(schema))
	} else if other != nil {
		return pgerror.Newf(pgerror.DuplicateObject, "%s %q already exists in schema %q", d.Kind(), name,
			env.objects.schemaName(schema))
	}
	return env.catalog.Write(ctx, d)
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
		} else if _, err := o.Boolean(); isFlag && err != nil {
			return nil, err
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

func (o defineOptions) has(name string) bool { return o[name].Name != "" }

func (o defineOptions) flag(name string) bool {
	on, _ := o[name].Boolean() // readOptions has checked the value.
	return o.has(name) && on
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
			o.PathPosition = 1
			if catalog.IsVisible(ctx, env.catalog, found[i]) {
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

// parameterTypes resolves the types that identify a routine, an operator or a cast.
func (env *Env) parameterTypes(ctx context.Context, written []*parser.TypeName) (_ []*types.T, err error) {
	resolved := make([]*types.T, len(written))
	for i := 0; i < len(written) && err == nil; i++ {
		resolved[i], err = env.functionType(ctx, written[i])
	}
	return resolved, err
}

// builtInsNamed returns those of the members of extensions and of the own built-in functions or operators that a name
// can mean. The candidates have its unqualified name.
func (env *Env) builtInsNamed(
	ctx context.Context, n parser.ObjectName, members, own []*types.Overload,
) ([]*types.Overload, error) {
	inputs, err := env.parameterTypes(ctx, n.Parameters)
	if err != nil {
		return nil, err
	}
	found, err := catalog.VisibleMembers(ctx, env.catalog, n.Name.Schema, members)
	if mayBeBuiltIn(n.Name) {
		found = append(found, own...)
	}
	return slices.DeleteFunc(found, func(o *types.Overload) bool {
		return o.OID == 0 || (n.Parameters != nil && !slices.EqualFunc(o.Args, inputs, sameDeclaredType))
	}), err
}
