package schemachange

import (
	"context"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

const aggregateOptions = `sfunc sfunc1 stype stype1 sspace initcond initcond1 finalfunc finalfunc_extra
	finalfunc_modify msfunc minvfunc mstype msspace minitcond mfinalfunc mfinalfunc_extra mfinalfunc_modify combinefunc
	serialfunc deserialfunc sortop basetype hypothetical parallel`

// aggregateDefinition is the state of CREATE AGGREGATE.
type aggregateDefinition struct {
	*catalog.Aggregate
	env     *Env
	options defineOptions
	// args are the types of the parameters, and aggregated are those that the transition functions take.
	args, aggregated []*types.T
}

func (env *Env) createAggregate(ctx context.Context, h catalog.DefinitionHeader, s *parser.Define) error {
	f := &catalog.Function{
		Header: h.Header, Schema: h.Schema, Database: h.Database, Volatility: 'i', Form: catalog.AggregateForm,
	}
	options, err := env.readOptions(s.Options, aggregateOptions, false, env.warnOfOption("aggregate"))
	if err != nil {
		return err
	}
	for _, name := range []string{"sfunc", "stype", "initcond"} {
		options.alias(name, name+"1")
	}
	f.Aggregate = &catalog.Aggregate{Kind: 'n'}
	d := &aggregateDefinition{Aggregate: f.Aggregate, env: env, options: options}
	if err := d.checkOptions(s); err != nil {
		return err
	}
	if err := d.setParameters(ctx, f, s); err != nil {
		return err
	}
	if options.has("parallel") {
		if err := recordPlannerHint(f, parser.Option{Name: "parallel", Value: options["parallel"].Value}); err != nil {
			return err
		}
	}
	state, result, err := d.setMode(ctx, &d.Plain, "")
	if err != nil {
		return err
	}
	f.Return = catalog.StoredTypeOf(result)
	if options.has("mstype") {
		d.Moving = &catalog.AggregateMode{}
		if _, moving, err := d.setMode(ctx, d.Moving, "m"); err != nil {
			return err
		} else if !sameDeclaredType(moving, result) {
			return invalidDefinition("moving-aggregate implementation returns type %s, but plain implementation "+
				"returns type %s", moving.SignatureName(), result.SignatureName())
		}
	}
	if err := d.setHints(ctx, state); err != nil {
		return err
	}
	f.ResolveTypesIn(env.catalog.TypeSet())
	old, err := definitionLike(ctx, env, f)
	if err != nil {
		return err
	} else if old != nil {
		if err := env.replaceAggregate(ctx, old, f, s.Replace); err != nil {
			return err
		}
	}
	if err := d.checkSupported(f, result); err != nil || old != nil {
		return err
	}
	return env.createDefinition(ctx, f)
}

func (d *aggregateDefinition) checkOptions(s *parser.Define) error {
	if s.Direct >= 0 {
		d.Kind, d.Direct = 'o', s.Direct
	}
	if d.options.flag("hypothetical") {
		if d.Kind == 'n' {
			return invalidDefinition("only ordered-set aggregates can be hypothetical")
		}
		d.Kind = 'h'
	}
	for _, name := range []string{"stype", "sfunc"} {
		if !d.options.has(name) {
			return invalidDefinition("aggregate %s must be specified", name)
		}
	}
	for i, name := range []string{"msfunc", "minvfunc", "mfinalfunc", "msspace", "minitcond"} {
		if moving := d.options.has("mstype"); moving && i < 2 && !d.options.has(name) {
			return invalidDefinition("aggregate %s must be specified when mstype is specified", name)
		} else if !moving && d.options.has(name) {
			return invalidDefinition("aggregate %s must not be specified without mstype", name)
		}
	}
	if d.options.has("serialfunc") != d.options.has("deserialfunc") {
		return invalidDefinition("must specify both or neither of serialization and deserialization functions")
	}
	return nil
}

func (d *aggregateDefinition) setParameters(ctx context.Context, f *catalog.Function, s *parser.Define) error {
	parameters := s.Parameters
	switch base := d.options["basetype"]; {
	case s.OldStyle && base.Type == nil:
		return invalidDefinition("aggregate input type must be specified")
	case !s.OldStyle && base.Type != nil:
		return invalidDefinition("basetype is redundant with aggregate input type specification")
	case s.OldStyle && !strings.EqualFold(base.Value, "any"):
		parameters = []parser.FunctionParameter{{Type: base.Type}}
	}
	for _, p := range parameters {
		if err := d.env.addParameter(ctx, f, p); err != nil {
			return err
		}
	}
	f.Return = catalog.StoredTypeOf(types.Void)
	f.ResolveTypesIn(d.env.catalog.TypeSet())
	o, err := f.Overload()
	if err != nil {
		return err
	}
	d.args, d.aggregated = o.Args, o.Args[d.Direct:]
	if len(d.aggregated) == 0 && o.Variadic {
		d.aggregated = o.Args[d.Direct-1:] // VARIADIC "any" stands for both the direct and the aggregated parameters.
	}
	if d.Kind != 'n' && o.Variadic && o.Args[len(o.Args)-1].OID != types.AnyOID {
		return pgerror.New(pgerror.FeatureNotSupported, "a variadic ordered-set aggregate must use VARIADIC type ANY")
	}
	return nil
}

// setMode reads the options of the plain implementation or, with the prefix "m", of the moving one. It returns the
// types of the state and of the result.
func (d *aggregateDefinition) setMode(
	ctx context.Context, m *catalog.AggregateMode, prefix string,
) (state, result *types.T, err error) {
	if state, err = d.setState(ctx, m, prefix); err != nil {
		return nil, nil, err
	}
	args := append([]*types.T{state}, d.aggregated...)
	transition, err := d.functionReturning(ctx, prefix+"sfunc", "transition", args, state)
	if err != nil {
		return nil, nil, err
	}
	m.Transition = transition.OID
	startsWithInput := !transition.CalledOnNull && m.Initial == nil
	inputFitsState := len(args) >= 2 && types.PassesUnchanged(args[1], state) &&
		(!state.IsPolymorphic() || state.OID == args[1].OID)
	if startsWithInput && !inputFitsState {
		return nil, nil, invalidDefinition("must not omit initial value when transition function is strict and " +
			"transition type is not compatible with input type")
	}
	if prefix != "" {
		inverse, err := d.functionReturning(ctx, "minvfunc", "inverse transition", args, state)
		if err != nil {
			return nil, nil, err
		}
		m.Inverse = inverse.OID
		if inverse.CalledOnNull != transition.CalledOnNull {
			return nil, nil, invalidDefinition(
				"strictness of aggregate's forward and inverse transition functions must match")
		}
	}
	if !d.options.has(prefix + "finalfunc") {
		return state, state, nil
	}
	args = append([]*types.T{state}, d.args...)
	if !m.FinalExtra {
		args = args[:1+d.Direct]
	}
	final, result, err := d.function(ctx, prefix+"finalfunc", args)
	if err != nil {
		return nil, nil, err
	}
	m.Final = final.OID
	if m.FinalExtra && !final.CalledOnNull {
		return nil, nil, invalidDefinition("final function with extra arguments must not be declared STRICT")
	}
	return state, result, nil
}

// setState reads the options of an implementation that do not name functions, and returns the type of its state.
func (d *aggregateDefinition) setState(ctx context.Context, m *catalog.AggregateMode, prefix string) (*types.T, error) {
	state, err := d.env.usableFunctionType(ctx, d.options[prefix+"stype"].Type)
	if err != nil {
		return nil, err
	}
	isAllowedInternal := state.OID == types.InternalOID && d.env.auth.rights.Superuser()
	if state.IsPseudo() && !state.IsPolymorphic() && !isAllowedInternal {
		return nil, invalidDefinition("aggregate transition data type cannot be %s", state.SQLName)
	}
	if detail := undeterminedResult(state, d.args); detail != "" {
		return nil, invalidDefinition("cannot determine transition data type").WithDetail("%s", detail)
	}
	m.State, m.FinalExtra, m.FinalModify = catalog.StoredTypeOf(state), d.options.flag(prefix+"finalfunc_extra"), 'r'
	if modify := d.options[prefix+"finalfunc_modify"]; modify.Type != nil {
		m.FinalModify = map[string]byte{"read_only": 'r', "shareable": 's', "read_write": 'w'}[modify.Value]
		if m.FinalModify == 0 {
			return nil, pgerror.Newf(pgerror.Syntax, "parameter %q must be READ_ONLY, SHAREABLE, or READ_WRITE",
				modify.Name)
		}
	} else if d.Kind != 'n' {
		m.FinalModify = 'w'
	}
	if space := d.options[prefix+"sspace"]; space.Type != nil {
		if m.Space, err = strconv.Atoi(space.Value); err != nil {
			return nil, pgerror.Newf(pgerror.Syntax, "%s requires an integer value", space.Name)
		}
	}
	if initial := d.options[prefix+"initcond"]; initial.Type != nil {
		m.Initial = &initial.Value
		if !state.IsPseudo() {
			err = d.env.checkLiteral(ctx, state, initial.Value)
		}
	}
	return state, err
}

// checkLiteral returns an error unless a text is a value of a type, and satisfies the constraints of its domains.
func (env *Env) checkLiteral(ctx context.Context, t *types.T, text string) error {
	d, err := types.Parse(env.types, t, text)
	if err != nil {
		return err
	}
	checked, err := bind.DomainOf(env.binder.storedContext(ctx), &plan.Constant{Value: d, T: t}, t)
	if err == nil {
		_, err = env.evaluate(ctx, checked)
	}
	return err
}

// function resolves the support function that an option names, and returns it with its result type. The types may be
// polymorphic. They must fit the function without a conversion.
func (d *aggregateDefinition) function(
	ctx context.Context, option string, args []*types.T,
) (*types.Overload, *types.T, error) {
	name := d.options.objectName(option)
	all, err := d.env.functionsNamed(ctx, name)
	if err != nil {
		return nil, nil, err
	}
	o, result, err := types.ResolveSupportFunction(all, display(name), args)
	switch {
	case err != nil:
		return nil, nil, err
	case o.Kind == types.SetFunction:
		return nil, nil, pgerror.Newf(pgerror.DatatypeMismatch, "function %s returns a set", signatureOf(name, args))
	}
	for i, t := range o.Args {
		if !types.PassesUnchanged(args[i], t) {
			return nil, nil, pgerror.Newf(pgerror.DatatypeMismatch, "function %s requires run-time type coercion",
				signatureOf(name, o.Args))
		}
	}
	return o, result, d.env.requireExecute(ctx, o)
}

func (d *aggregateDefinition) functionReturning(
	ctx context.Context, option, role string, args []*types.T, want *types.T,
) (*types.Overload, error) {
	o, result, err := d.function(ctx, option, args)
	if err == nil && !sameDeclaredType(result, want) {
		err = pgerror.Newf(pgerror.DatatypeMismatch, "return type of %s function %s is not %s", role,
			d.options[option].Value, want.SignatureName())
	}
	return o, err
}

// setHints checks and records the options with which PostgreSQL computes an aggregate in parallel or from an index.
func (d *aggregateDefinition) setHints(ctx context.Context, state *types.T) error {
	if d.options.has("serialfunc") && state.OID != types.InternalOID {
		return invalidDefinition(
			"serialization functions may be specified only when the aggregate transition data type is internal")
	}
	for _, hint := range []struct {
		option, role string
		args         []*types.T
		result       *types.T
		oid          *types.OID
	}{
		{"combinefunc", "combine", []*types.T{state, state}, state, &d.Combine},
		{"serialfunc", "serialization", []*types.T{state}, types.Bytea, &d.Serialize},
		{"deserialfunc", "deserialization", []*types.T{types.Bytea, state}, state, &d.Deserialize},
	} {
		if d.options.has(hint.option) {
			o, err := d.functionReturning(ctx, hint.option, hint.role, hint.args, hint.result)
			if err != nil {
				return err
			}
			*hint.oid = o.OID
		}
	}
	if !d.options.has("sortop") {
		return nil
	}
	if len(d.args) != 1 {
		return invalidDefinition("sort operator can only be specified for single-argument aggregates")
	}
	name, operands := d.options.objectName("sortop"), []*types.T{d.args[0], d.args[0]}
	var err error
	if d.SortOperator, err = d.env.operatorOID(ctx, name, operands); err == nil && d.SortOperator == 0 {
		return undefinedOperator(name, operands)
	}
	return err
}

// checkSupported refuses the aggregates that Cairn could not run.
func (d *aggregateDefinition) checkSupported(f *catalog.Function, result *types.T) (err error) {
	last := len(d.args) - 1
	switch detail := undeterminedResult(result, d.args); {
	case detail != "":
		return pgerror.New(pgerror.DatatypeMismatch, "cannot determine result data type").WithDetail("%s", detail)
	case result.OID == types.InternalOID:
		return invalidDefinition(`unsafe use of pseudo-type "internal"`).
			WithDetail("A result of type internal requires at least one input of type internal.")
	case d.Plain.State.OID == types.InternalOID:
		_, err = types.InternalAggregate(d.Plain.Transition, d.Plain.Final)
	case d.Direct > 0:
		err = pgerror.Unsupported("an ordered-set aggregate with direct arguments and a state that is not internal")
	case last >= 0 && f.Parameters[last].Mode == catalog.Variadic && d.args[last].OID == types.AnyOID:
		err = pgerror.Unsupported(`an aggregate with VARIADIC "any" and a state that is not internal`)
	}
	return err
}

func (env *Env) replaceAggregate(ctx context.Context, old, f *catalog.Function, replace bool) error {
	switch was := old.Aggregate; {
	case !replace:
		return pgerror.Newf(pgerror.DuplicateFunction, "function %q already exists with same argument types", f.Name)
	case was == nil || old.Return != f.Return:
	case was.Kind != f.Aggregate.Kind:
		kinds := map[byte]string{
			'n': "an ordinary aggregate function", 'o': "an ordered-set aggregate", 'h': "a hypothetical-set aggregate",
		}
		return pgerror.New(pgerror.WrongObjectType, "cannot change routine kind").
			WithDetail("%q is %s.", f.Name, kinds[was.Kind])
	case was.Direct != f.Aggregate.Direct:
		return invalidDefinition("cannot change number of direct arguments of an aggregate function")
	}
	return env.replaceFunction(ctx, old, f)
}
