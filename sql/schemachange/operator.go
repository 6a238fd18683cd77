package schemachange

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

const operatorOptions = `leftarg rightarg function procedure commutator negator restrict join hashes merges sort1 sort2
	ltcmp gtcmp`

// obsoleteMergeOptions imply MERGES. Their values are ignored.
var obsoleteMergeOptions = []string{"sort1", "sort2", "ltcmp", "gtcmp"}

func (env *Env) createOperator(ctx context.Context, h catalog.DefinitionHeader, s *parser.Define) error {
	f := &catalog.Operator{DefinitionHeader: h}
	options, err := env.readOptions(s.Options, operatorOptions, false, env.warnOfOption("operator"))
	if err != nil {
		return err
	}
	options.alias("function", "procedure")
	operands, err := env.operands(ctx, options)
	if err != nil {
		return err
	}
	function, err := env.exactFunction(ctx, options.objectName("function"), operands...)
	if err != nil {
		return err
	}
	if function.Kind != types.ScalarFunction || function.ReturnTypes != nil {
		return pgerror.Unsupported("an operator whose function is an aggregate or returns a set or several columns")
	}
	f.Operands, f.Result = catalog.StoredTypesOf(operands...), catalog.StoredTypeOf(function.Return)
	f.Function, f.Hashes = function.OID, options.flag("hashes")
	f.Merges = options.flag("merges") || slices.ContainsFunc(obsoleteMergeOptions, options.has)
	if err := env.auth.requireTypeUsage(ctx, function.Return); err != nil {
		return err
	}
	if err := env.setEstimators(ctx, f, options); err != nil {
		return err
	}
	if err := checkOperator(f, options); err != nil {
		return err
	}
	old, err := definitionLike(ctx, env, f)
	switch {
	case err != nil:
		return err
	case old == nil:
		f.ID, err = env.catalog.NewID(ctx)
	case old.Function != 0:
		return pgerror.Newf(pgerror.DuplicateFunction, "operator %s already exists", f.Name)
	default:
		if err := env.auth.requireOwner(old); err != nil {
			return err
		}
		f.Header = catalog.Clone(old).Header
		err = env.checkReplaced(ctx, old)
	}
	if err != nil {
		return err
	}
	if err := env.linkOperators(ctx, f, options, operands); err != nil {
		return err
	}
	if old == nil {
		return env.createDefinition(ctx, f)
	}
	return env.rewriteOperator(ctx, f)
}

func (env *Env) rewriteOperator(ctx context.Context, f *catalog.Operator) error {
	f.ResolveTypesIn(env.catalog.TypeSet())
	return env.catalog.Write(ctx, f)
}

// operands returns the types of a new operator's one or two operands.
func (env *Env) operands(ctx context.Context, options defineOptions) (operands []*types.T, _ error) {
	for _, side := range []string{"leftarg", "rightarg"} {
		if n := options[side].Type; n != nil && n.SetOf {
			return nil, invalidDefinition("SETOF type not allowed for operator argument")
		} else if n != nil {
			t, err := env.usableFunctionType(ctx, n)
			if err != nil {
				return nil, err
			}
			operands = append(operands, t)
		}
	}
	switch {
	case !options.has("function"):
		return nil, invalidDefinition("operator function must be specified")
	case len(operands) == 0:
		return nil, invalidDefinition("operator argument types must be specified")
	case !options.has("rightarg"):
		return nil, invalidDefinition("operator right argument type must be specified").
			WithDetail("Postfix operators are not supported.")
	}
	return operands, nil
}

// checkOperator checks that the operator's signature permits its options.
func checkOperator(f *catalog.Operator, options defineOptions) error {
	for _, rule := range []struct {
		given, binary, boolean bool
		what                   string
	}{
		{options.has("commutator"), true, false, "have commutators"},
		{options.has("negator"), false, true, "have negators"},
		{f.Restrict != 0, false, true, "have restriction selectivity"},
		{f.Join != 0, true, true, "have join selectivity"}, {f.Merges, true, true, "merge join"},
		{f.Hashes, true, true, "hash"},
	} {
		if rule.given && rule.binary && len(f.Operands) != 2 {
			return invalidDefinition("only binary operators can %s", rule.what)
		} else if rule.given && rule.boolean && f.Result.OID != types.BooleanOID {
			return invalidDefinition("only boolean operators can %s", rule.what)
		}
	}
	return nil
}

// setEstimators applies the options RESTRICT and JOIN. One without a value removes the estimator.
func (env *Env) setEstimators(ctx context.Context, f *catalog.Operator, options defineOptions) error {
	internal, _ := types.ByOID(types.InternalOID)
	for _, e := range []struct {
		option string
		oid    *types.OID
		args   []*types.T
	}{
		{"restrict", &f.Restrict, []*types.T{internal, types.OIDType, internal, types.Int4}},
		{"join", &f.Join, []*types.T{internal, types.OIDType, internal, types.Int2, internal}},
	} {
		if options[e.option].Type != nil {
			o, err := env.exactFunction(ctx, options.objectName(e.option), e.args...)
			if err != nil {
				return err
			}
			*e.oid = o.OID
		} else if options.has(e.option) {
			*e.oid = 0
		}
	}
	return nil
}

// linkOperators sets the commutator and the negator of an operator, and links them back to it.
func (env *Env) linkOperators(
	ctx context.Context, f *catalog.Operator, options defineOptions, operands []*types.T,
) (err error) {
	if options.has("commutator") {
		swapped := []*types.T{operands[1], operands[0]}
		link := func(o *catalog.Operator) *types.OID { return &o.Commutator }
		f.Commutator, err = env.linkOperator(ctx, f, "commutator", options, swapped, link)
		if err != nil {
			return err
		}
	}
	if options.has("negator") {
		link := func(o *catalog.Operator) *types.OID { return &o.Negator }
		f.Negator, err = env.linkOperator(ctx, f, "negator", options, operands, link)
		if f.Negator == types.OID(f.ID) {
			return invalidDefinition("operator cannot be its own negator")
		}
	}
	return err
}

// linkOperator returns the OID of the operator that the option role names, and makes its field link refer to f.
// If there is no such operator, it creates a shell.
func (env *Env) linkOperator(
	ctx context.Context, f *catalog.Operator, role string, options defineOptions, operands []*types.T,
	link func(*catalog.Operator) *types.OID,
) (types.OID, error) {
	name := options.objectName(role)
	other, err := catalog.DefinitionTaking(ctx, env.catalog, catalog.OperatorKind, nameOf(name), operands...)
	if err != nil {
		return 0, err
	}
	if other, ok := other.(*catalog.Operator); ok {
		if other.ID == f.ID {
			return types.OID(f.ID), nil
		}
		linked := catalog.Clone(other)
		if present, err := env.catalog.RelationByID(ctx, catalog.ID(*link(linked))); err != nil {
			return 0, err
		} else if _, isBuiltIn := types.OperatorByOID(*link(linked)); present == nil && !isBuiltIn {
			*link(linked) = types.OID(f.ID)
		} else if present != nil && present.Head().ID != f.ID {
			return 0, invalidDefinition("%s operator %s is already the %[1]s of operator %[3]s", role, other.Name,
				present.Head().Name)
		}
		if err := env.auth.requireOwner(other); err != nil {
			return 0, err
		}
		return types.OID(other.ID), env.catalog.Write(ctx, linked)
	}
	if o := builtInOperator(name, operands); o != nil {
		linked := *link(&catalog.Operator{Commutator: o.Commutator, Negator: o.Negator})
		if present, ok := types.OperatorByOID(linked); ok {
			return 0, invalidDefinition("%s operator %s is already the %[1]s of operator %[3]s", role, o.Name,
				present.Name)
		}
		return o.OID, nil
	}
	schema, err := env.creationSchema(ctx, name)
	if err != nil {
		return 0, err
	}
	shell := &catalog.Operator{
		DefinitionHeader: env.newDefinition(name.Name, schema.ID), Operands: catalog.StoredTypesOf(operands...),
		Result: catalog.StoredTypeOf(types.Void),
	}
	if shell.Schema == f.Schema && catalog.HaveSameSignature(shell, f) {
		return types.OID(f.ID), nil
	}
	*link(shell) = types.OID(f.ID)
	err = env.createDefinition(ctx, shell)
	return types.OID(shell.ID), err
}

func builtInOperator(name parser.TableName, operands []*types.T) *types.Overload {
	for _, o := range types.Operators(name.Name) {
		if slices.EqualFunc(o.Args, operands, sameDeclaredType) &&
			(name.Schema == "" || name.Schema == catalog.PgCatalogSchemaName) {
			return o
		}
	}
	return nil
}

// operatorOID returns the OID of a built-in or user-defined operator, or 0.
func (env *Env) operatorOID(ctx context.Context, name parser.TableName, operands []*types.T) (types.OID, error) {
	members, _ := catalog.VisibleMembers(ctx, env.catalog, name.Schema, types.MemberOperators(name.Name))
	for _, o := range members {
		if slices.EqualFunc(o.Args, operands, sameDeclaredType) {
			return o.OID, nil
		}
	}
	if o := builtInOperator(name, operands); o != nil {
		return o.OID, nil
	}
	f, err := catalog.DefinitionTaking(ctx, env.catalog, catalog.OperatorKind, nameOf(name), operands...)
	if f == nil {
		return 0, err
	}
	return types.OID(f.Head().ID), nil
}

func (env *Env) findOperator(ctx context.Context, n parser.ObjectName) (object, error) {
	operands, err := env.parameterTypes(ctx, n.Parameters)
	if err := cmp.Or(env.requireSchemaOf(ctx, n.Name), err); err != nil {
		return object{}, err
	}
	d, err := catalog.DefinitionTaking(ctx, env.catalog, catalog.OperatorKind, nameOf(n.Name), operands...)
	if d != nil {
		return objectOf(d), nil
	}
	found, failed := env.builtInsNamed(ctx, n, types.MemberOperators(n.Name.Name), types.Operators(n.Name.Name))
	if err != nil {
		return object{}, err
	}
	if len(found) == 0 {
		if failed != nil {
			return object{}, failed
		}
		return object{}, undefinedOperator(n.Name, operands)
	}
	return builtIn(catalog.PgOperator, found[0].OID), nil
}

func undefinedOperator(name parser.TableName, operands []*types.T) error {
	signature := display(name) + " " + operands[len(operands)-1].SignatureName()
	if len(operands) == 2 {
		signature = operands[0].SignatureName() + " " + signature
	}
	return pgerror.Newf(pgerror.UndefinedFunction, "operator does not exist: %s", signature)
}

func (env *Env) alterOperator(ctx context.Context, s *parser.AlterOperator) error {
	options := defineOptions{}
	for _, o := range s.Options {
		if !slices.Contains(strings.Fields(operatorOptions), o.Name) {
			return pgerror.Newf(pgerror.Syntax, "operator attribute %q not recognized", o.Name)
		} else if !slices.Contains(strings.Fields("restrict join commutator negator hashes merges"), o.Name) {
			return pgerror.Newf(pgerror.Syntax, "operator attribute %q cannot be changed", o.Name)
		}
		options[o.Name] = o
	}
	old, err := owned[*catalog.Operator](ctx, env,
		parser.ObjectName{Kind: parser.ObjectOperator, Name: s.Name, Parameters: s.Parameters})
	if err != nil {
		return err
	}
	f := catalog.Clone(old)
	if options.has("hashes") {
		f.Hashes = options.flag("hashes")
	}
	if options.has("merges") {
		f.Merges = options.flag("merges")
	}
	operands, err := env.parameterTypes(ctx, s.Parameters)
	if err != nil {
		return err
	}
	if err := env.setEstimators(ctx, f, options); err != nil {
		return err
	}
	if err := checkOperator(f, options); err != nil {
		return err
	}
	if err := env.linkOperators(ctx, f, options, operands); err != nil {
		return err
	}
	changed := slices.Index([]bool{
		old.Commutator != 0 && f.Commutator != old.Commutator, old.Negator != 0 && f.Negator != old.Negator,
		old.Merges && !f.Merges, old.Hashes && !f.Hashes,
	}, true)
	if changed >= 0 {
		return invalidDefinition("operator attribute %q cannot be changed if it has already been set",
			[]string{"commutator", "negator", "merges", "hashes"}[changed])
	}
	return env.rewriteOperator(ctx, f)
}
