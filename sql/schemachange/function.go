package schemachange

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// createFunction implements CREATE FUNCTION ... LANGUAGE SQL.
func (env *Env) createFunction(ctx context.Context, s *parser.CreateFunction) error {
	if !env.tx.db.Version().Active(version.Functions) {
		return pgerror.Unsupported("CREATE FUNCTION before all nodes are upgraded")
	}
	schema, err := env.creationSchema(ctx, s.Name)
	if err != nil {
		return err
	}
	f := &catalog.Function{
		Header: catalog.Header{Name: s.Name.Name, Owner: env.auth.user}, Schema: schema.ID,
		Database: env.catalog.CurrentDatabase().ID, Volatility: 'v', MySQL: s.MySQL,
	}
	f.ResolveTypesIn(env.catalog.TypeSet())
	if err := env.functionOptions(f, s.Options); err != nil {
		return err
	}
	for _, p := range s.Parameters {
		if err := env.addParameter(ctx, f, p); err != nil {
			return err
		}
	}
	if err := env.returnType(ctx, f, s.Returns); err != nil {
		return err
	}
	if f.Rows != 0 && !f.ReturnsSet {
		return pgerror.New(pgerror.InvalidParameterValue, "ROWS is not applicable when function does not return a set")
	}
	f.ResolveTypesIn(env.catalog.TypeSet()) // Resolving the names may have read a newer schema.
	old, err := env.objects.functionLike(ctx, f)
	if err != nil {
		return err
	}
	if old == nil {
		if err := env.checkBody(ctx, f); err != nil {
			return err
		}
		if err := env.create(ctx, f); err != nil {
			return err
		}
		return env.deps.registerUses(ctx, f)
	}
	if !s.Replace {
		return pgerror.Newf(pgerror.DuplicateFunction, "function %q already exists with same argument types", f.Name)
	}
	if err := env.auth.requireOwner(old); err != nil {
		return err
	}
	if old.Result((*types.T).String) != f.Result((*types.T).String) || len(old.Outputs()) != len(f.Outputs()) {
		return pgerror.New(pgerror.InvalidFunctionDefinition, "cannot change return type of existing function").
			WithHint("Use DROP FUNCTION %s first.", old.Display())
	}
	for i, p := range old.Inputs() {
		if now := f.Inputs()[i]; p.Name != "" && p.Name != now.Name {
			return pgerror.Newf(pgerror.InvalidFunctionDefinition, "cannot change name of input parameter %q", p.Name).
				WithHint("Use DROP FUNCTION %s first.", old.Display())
		}
	}
	if err := env.checkBody(ctx, f); err != nil {
		return err
	}
	n := catalog.Clone(old)
	n.Parameters, n.Body, n.Volatility, n.Strict, n.MySQL = f.Parameters, f.Body, f.Volatility, f.Strict, f.MySQL
	n.Cost, n.Rows, n.Parallel = f.Cost, f.Rows, f.Parallel
	if err := env.catalog.Write(ctx, n); err != nil {
		return err
	}
	return env.deps.registerUses(ctx, n)
}

// checkBody binds a new function's query, unless check_function_bodies is off. Dumps turn it off because they create
// functions before the tables that those read.
func (env *Env) checkBody(ctx context.Context, f *catalog.Function) error {
	if env.session.SkipFunctionBodies {
		return nil
	}
	return bind.CheckFunction(env.binder.storedContext(ctx), f)
}

func (env *Env) functionOptions(f *catalog.Function, options []parser.Option) error {
	language, body := "", false
	for i, o := range options {
		if slices.ContainsFunc(options[:i], func(earlier parser.Option) bool { return earlier.Name == o.Name }) {
			return env.report.at(pgerror.New(pgerror.Syntax, "conflicting or redundant options"), o.Position)
		}
		switch o.Name {
		case "language":
			language = strings.ToLower(o.Value)
		case "as":
			if len(o.List) != 1 {
				return pgerror.New(pgerror.InvalidFunctionDefinition, "only one AS item needed for language \"sql\"")
			}
			f.Body, body = o.List[0], true
		case "volatility":
			f.Volatility = o.Value[0]
		case "strict":
			f.Strict = o.Value == "true"
		case "security":
			if o.Value == "true" {
				return env.report.at(pgerror.Unsupported("SECURITY DEFINER"), o.Position)
			}
		case "parallel", "cost", "rows":
			if err := recordPlannerHint(f, o); err != nil {
				return err
			}
		case "leakproof":
			if o.Value == "true" {
				return env.report.at(pgerror.Unsupported("LEAKPROOF"), o.Position)
			}
		default:
			return env.report.at(pgerror.Unsupported("CREATE FUNCTION … "+strings.ToUpper(o.Name)), o.Position)
		}
	}
	switch {
	case language == "":
		return pgerror.New(pgerror.InvalidFunctionDefinition, "no language specified")
	case language != "sql":
		return pgerror.Unsupported("CREATE FUNCTION … LANGUAGE " + language)
	case !body:
		return pgerror.New(pgerror.InvalidFunctionDefinition, "no function body specified")
	}
	return nil
}

// recordPlannerHint stores the option PARALLEL, COST or ROWS in the function's descriptor, so that pg_dump can
// reproduce it. The planner ignores these options, because it inlines SQL functions.
func recordPlannerHint(f *catalog.Function, o parser.Option) error {
	if o.Name == "parallel" {
		if o.Value != "safe" && o.Value != "restricted" && o.Value != "unsafe" {
			return pgerror.New(pgerror.Syntax, `parameter "parallel" must be SAFE, RESTRICTED, or UNSAFE`)
		}
		f.Parallel = o.Value[0]
		return nil
	}
	n, err := strconv.ParseFloat(o.Value, 32)
	if err != nil || n <= 0 {
		return pgerror.Newf(pgerror.InvalidParameterValue, "%s must be positive", strings.ToUpper(o.Name))
	}
	if o.Name == "cost" {
		f.Cost = float32(n)
	} else {
		f.Rows = float32(n)
	}
	return nil
}

var parameterModes = map[parser.ParameterMode]catalog.Mode{
	parser.ParameterIn: catalog.In, parser.ParameterOut: catalog.Out, parser.ParameterInOut: catalog.InOut,
	parser.ParameterTable: catalog.TableColumn,
}

func (env *Env) addParameter(ctx context.Context, f *catalog.Function, p parser.FunctionParameter) error {
	mode, ok := parameterModes[p.Mode]
	if !ok {
		return pgerror.Unsupported("a VARIADIC parameter")
	}
	t, err := env.usableFunctionType(ctx, p.Type)
	if err != nil {
		return err
	}
	for _, o := range f.Parameters {
		// An input and an output may share a name, unless the output is a column of RETURNS TABLE.
		if p.Name != "" && o.Name == p.Name &&
			(o.Mode == mode || mode == catalog.TableColumn || o.Mode == catalog.InOut || mode == catalog.InOut) {
			return pgerror.Newf(pgerror.InvalidFunctionDefinition, "parameter name %q used more than once", p.Name)
		}
	}
	parameter := catalog.Parameter{Name: p.Name, Mode: mode, Type: catalog.StoredTypeOf(t.WithTypmod(-1))}
	inputs := f.Inputs()
	switch {
	case mode == catalog.Out || mode == catalog.TableColumn:
		if p.Default != nil {
			return pgerror.New(pgerror.InvalidFunctionDefinition, "only input parameters can have default values")
		}
	case p.Default != nil:
		b, err := env.binder.bindWith(env.binder.planContext(ctx), nil, p.Default, t, "DEFAULT expressions")
		if err != nil {
			return err
		}
		parameter.Default = b.text
	case len(inputs) > 0 && inputs[len(inputs)-1].Default != "":
		return pgerror.New(pgerror.InvalidFunctionDefinition,
			"input parameters after one with a default value must also have defaults")
	}
	f.Parameters = append(f.Parameters, parameter)
	return nil
}

// functionType resolves the type of a parameter or result.
func (env *Env) functionType(ctx context.Context, n *parser.TypeName) (*types.T, error) {
	if n.Percent {
		return nil, env.report.at(pgerror.Unsupported("%TYPE"), n.Position)
	}
	t, err := catalog.TypeNamed(ctx, env.catalog, n.Names, integersOf(n.Modifiers), n.ArrayDepth)
	switch {
	case err != nil:
		return nil, env.report.at(err, n.Position)
	case t.HasDomain():
		return nil, env.report.at(pgerror.Unsupported("a domain as a function's type"), n.Position)
	case t.IsPseudo() && t.OID != types.RecordOID:
		return nil, env.report.at(pgerror.Unsupported("a function written in SQL with the type "+t.String()),
			n.Position)
	}
	return t, nil
}

// usableFunctionType is functionType for a new function, whose owner needs the USAGE privilege on the type.
func (env *Env) usableFunctionType(ctx context.Context, n *parser.TypeName) (*types.T, error) {
	t, err := env.functionType(ctx, n)
	if err != nil {
		return nil, err
	}
	return t, env.auth.requireTypeUsage(ctx, t)
}

// returnType sets a function's result type, and checks it against the output parameters.
func (env *Env) returnType(ctx context.Context, f *catalog.Function, n *parser.TypeName) error {
	outputs := f.Outputs()
	implied := catalog.StoredTypeOf(types.Record)
	if len(outputs) == 1 {
		implied = outputs[0].Type
	}
	if n == nil {
		if len(outputs) == 0 {
			return pgerror.New(pgerror.InvalidFunctionDefinition, "function result type must be specified")
		}
		f.Return = implied
		return nil
	}
	f.ReturnsSet = n.SetOf
	if len(outputs) > 0 && outputs[len(outputs)-1].Mode == catalog.TableColumn {
		f.Return = implied // for RETURNS TABLE, the columns determine the type
		return nil
	}
	t, err := env.usableFunctionType(ctx, n)
	if err != nil {
		return err
	}
	f.Return = catalog.StoredTypeOf(t.WithTypmod(-1))
	switch {
	case len(outputs) > 0 && f.Return != implied:
		return pgerror.Newf(pgerror.InvalidFunctionDefinition,
			"function result type must be %s because of OUT parameters", f.TypeName(implied))
	case len(outputs) == 0 && t.OID == types.RecordOID:
		return env.report.at(pgerror.Unsupported("a function written in SQL that returns record"), n.Position)
	}
	return nil
}

func (env *Env) dropFunctions(ctx context.Context, s *parser.Drop) error {
	r := env.newRemoval()
	r.cascade = s.Cascade
	for i, name := range s.Names {
		f, err := env.findFunction(ctx, name, s.Parameters[i])
		if pgerror.Code(err) == pgerror.UndefinedFunction && s.IfExists {
			signature := display(name) + "()"
			if s.Parameters[i] != nil {
				signature = display(name) + "(" + env.writtenTypes(ctx, s.Parameters[i]) + ")"
			}
			env.report.notice(pgerror.SuccessfulCompletion, "function %s does not exist, skipping", signature)
			continue
		}
		if err != nil {
			return err
		}
		if err := env.auth.requireMayDrop(ctx, f); pgerror.Code(err) == pgerror.InsufficientPrivilege {
			return notPermitted("must be owner of function %s", display(name))
		} else if err != nil {
			return err
		}
		r.add(f)
	}
	return r.run(ctx, len(s.Names) > 1)
}

// writtenTypes formats a list of parameter types for a message.
func (env *Env) writtenTypes(ctx context.Context, parameters []*parser.TypeName) string {
	names := make([]string, len(parameters))
	for i, n := range parameters {
		names[i] = strings.Join(n.Names, ".")
		if t, err := env.functionType(ctx, n); err == nil {
			names[i] = t.SQLName
		}
	}
	return strings.Join(names, ",")
}

// functionToAlter finds the user-defined function that a statement changes, like findFunction. If the name is that of a
// built-in function, which PostgreSQL would allow to be changed, it reports an unsupported feature instead of a missing
// function.
func (env *Env) functionToAlter(
	ctx context.Context, name parser.TableName, parameters []*parser.TypeName,
) (*catalog.Function, error) {
	f, err := env.findFunction(ctx, name, parameters)
	if pgerror.Code(err) == pgerror.UndefinedFunction && len(types.Functions(name.Name)) > 0 &&
		(name.Schema == "" || name.Schema == catalog.PgCatalogSchemaName) {
		err = pgerror.Unsupported("changing a built-in function")
	}
	return f, err
}

// findFunction finds a function by name and parameter types, or by name alone if parameters is nil.
func (env *Env) findFunction(
	ctx context.Context, name parser.TableName, parameters []*parser.TypeName,
) (*catalog.Function, error) {
	found, err := env.catalog.Functions(ctx, nameOf(name))
	if err != nil {
		return nil, err
	}
	if parameters == nil {
		switch {
		case len(found) == 1:
			return found[0], nil
		case len(found) > 1:
			return nil, pgerror.Newf(pgerror.AmbiguousFunction, "function name %q is not unique", display(name)).
				WithHint("Specify the argument list to select the function unambiguously.")
		}
		return nil, pgerror.Newf(pgerror.UndefinedFunction, "could not find a function named %q", display(name))
	}
	wanted := make([]string, len(parameters))
	for i, n := range parameters {
		t, err := env.functionType(ctx, n)
		if err != nil {
			return nil, err
		}
		wanted[i] = t.SQLName
	}
	for _, f := range found {
		if f.Signature() == strings.Join(wanted, ", ") {
			return f, nil
		}
	}
	return nil, catalog.UndefinedFunction(display(name) + "(" + strings.Join(wanted, ", ") + ")")
}
