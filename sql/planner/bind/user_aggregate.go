package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// supportFunction resolves a call of the function that implements an aggregate, an operator or a cast. The array of a
// variadic function is passed as one argument. The given role must be allowed to execute it, or the
// current user if role is empty. chooser owns the object that names the function.
func (b *binder) supportFunction(oid types.OID, args []*types.T, role, chooser string) (*types.Bound, error) {
	declared, f, err := catalog.OverloadByOID(b.ctx, b.c.Resolver, oid)
	if err != nil {
		return nil, err
	}
	bound, err := b.builtInResolution().
		ResolveAmong([]*types.Overload{declared}, declared.Name, args, nil, declared.Variadic)
	if err != nil || f == nil {
		return bound, err
	}
	if b.dependOnDescriptor(f); b.c.Rights != nil && !b.c.DescribeOnly {
		rights, err := b.c.Rights(b.ctx, role)
		if err == nil {
			err = rights.Require(f, catalog.MayExecute)
		}
		if err != nil {
			return nil, err
		}
	}
	if bound.Routine != nil {
		bound.Routine.Exempt = role != ""
	}
	if err := linkInternal(f, bound); err != nil {
		return nil, err
	}
	return sponsoredBy(b.authorWithin(chooser), bound), nil
}

// linkInternal makes a call of a function in the language "internal" or "c" run the built-in function that it stands
// for.
func linkInternal(f *catalog.Function, bound *types.Bound) error {
	if _, isTrigger := f.LinkedTrigger(); isTrigger || !f.Language.IsLinked() {
		return nil
	}
	builtIn, err := types.InternalFunction(f.Library, f.Body, bound.Args, bound.Return, f.ReturnsSet)
	if err == nil {
		bound.Eval, bound.Rows = builtIn.Eval, builtIn.Rows
		bound.CalledOnNull = bound.CalledOnNull && builtIn.CalledOnNull
	}
	return err
}

// userAggregate gives the call of a user-defined aggregate its accumulator, and returns its arguments.
func (b *binder) userAggregate(
	f *catalog.Function, bound *types.Bound, values []plan.Scalar, at []parser.Position,
) (arguments []plan.Scalar, err error) {
	if bound.Collected > 0 && bound.Overload.Args[len(bound.Args)-1].OID == types.AnyOID {
		arguments, bound.Args = slices.Clone(values), typesOfScalars(values) // They are passed one by one.
		bound.Variadic = false
	} else if arguments, err = b.routineArguments(f.Inputs(), bound, values, at); err != nil {
		return nil, err
	}
	bound.Eval, bound.Order, bound.VariadicArray = nil, nil, bound.Variadic
	mode := f.Aggregate.Plain
	if mode.State.OID == types.InternalOID {
		return arguments, linkInternalAggregate(mode, bound)
	}
	u := &types.UserAggregate{Initial: mode.Initial}
	if u.State, err = f.LoadType(mode.State); err == nil {
		u.State, err = bound.ResolvePolymorphic(u.State)
	}
	if err != nil {
		return nil, err
	}
	// As in PostgreSQL, the aggregate's owner needs the privilege on the support functions, and the caller does not.
	args := append([]*types.T{u.State}, bound.Args...)
	if u.Transition, err = b.supportFunction(mode.Transition, args, f.Owner, f.Owner); err != nil {
		return nil, err
	}
	// ALTER FUNCTION may have made the function strict, so that the first input becomes the state.
	if !u.Transition.CalledOnNull && u.Initial == nil && len(args) > 1 && !types.PassesUnchanged(args[1], u.State) {
		return nil, pgerror.Newf(pgerror.InvalidFunctionDefinition,
			"aggregate %s needs to have compatible input type and transition type", f.Name)
	}
	bound.Volatility = u.Transition.Volatility
	if mode.Final != 0 {
		if !mode.FinalExtra {
			args = args[:1]
		}
		if u.Final, err = b.supportFunction(mode.Final, args, f.Owner, f.Owner); err != nil {
			return nil, err
		}
		bound.Volatility = max(bound.Volatility, u.Final.Volatility)
	}
	bound.NewAccumulator, bound.CalledOnNull = u.NewAccumulator, true
	b.routines.note(bound)
	return arguments, nil
}

// linkInternalAggregate makes an aggregate whose state has the type internal run the built-in aggregate that has the
// same support functions.
func linkInternalAggregate(mode catalog.AggregateMode, bound *types.Bound) error {
	name, err := types.InternalAggregate(mode.Transition, mode.Final)
	if err != nil {
		return err
	}
	builtIn, err := types.ResolveFunction(name, bound.Args, nil, false)
	if err != nil || builtIn.Return.OID != bound.Return.OID || builtIn.WithinGroup != bound.WithinGroup ||
		!slices.EqualFunc(builtIn.Args, bound.Args, func(t, u *types.T) bool { return t.OID == u.OID }) {
		return pgerror.Unsupported("a signature that differs from that of the built-in aggregate " + name)
	}
	bound.NewAccumulator, bound.Hypothetical = builtIn.NewAccumulator, builtIn.Hypothetical
	bound.CalledOnNull = builtIn.CalledOnNull
	return nil
}

// isHypothetical reports whether a call with WITHIN GROUP can mean a hypothetical-set aggregate.
func (b *binder) isHypothetical(name string, e *parser.Call) (bool, error) {
	defined, err := b.definedFunctions(e)
	return hypotheticalSet(name) != nil || slices.ContainsFunc(defined, func(f *catalog.Function) bool {
		return f.Aggregate != nil && f.Aggregate.Kind == 'h'
	}), err
}

// callsUserAggregate reports whether a call has WITHIN GROUP and names a user-defined aggregate.
// Such a call cannot be resolved by its arguments alone.
func (b *binder) callsUserAggregate(e *parser.Call) (bool, error) {
	if !e.WithinGroup {
		return false, nil
	}
	defined, err := b.definedFunctions(e)
	return slices.ContainsFunc(defined, func(f *catalog.Function) bool { return f.Aggregate != nil }), err
}
