package bind

import (
	"cmp"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// A user-defined operator is always a plan.Call with a Routine, even if its function is built in. The nodes for IN,
// ANY, NULLIF and IS DISTINCT FROM, which the optimizer and the executor know much about, only ever have built-in
// operators. With a user-defined one, these constructs are bound as their definitions.

// definedOperators returns the operators of users and extensions that a name can mean for operands of two types, and
// whether it can mean those of pg_catalog. schema is as in parser.Binary.
func (b *binder) definedOperators(
	schema, name string, left, right *types.T,
) (defined []*types.Overload, builtIn bool, err error) {
	var found []*catalog.Operator
	var members []*types.Overload
	switch r := b.reference(schema); {
	case r != nil && types.OID(r.ID).IsOfExtension():
		// The other operators are candidates too, because one reference stands for all fields of a row comparison.
		return membersOf(types.OID(r.ID).Extension(), types.MemberOperators(name)), true, nil
	case r != nil:
		found = make([]*catalog.Operator, 1)
		found[0], err = catalog.DefinitionByOID[*catalog.Operator](b.ctx, b.c.Resolver, types.OID(r.ID))
	case b.stored != nil && left != nil && left.OID == right.OID && left.OID.IsOfExtension():
		// These operators belong to the type. The constraint of a partition uses them without a reference.
		return membersOf(left.OID.Extension(), types.MemberOperators(name)), true, nil
	case schema == parser.BuiltInOperators || b.stored != nil:
		return nil, true, nil
	default:
		members = b.resolution().MemberOperatorsFor(name, left, right)
		members, err = catalog.VisibleMembers(b.ctx, b.c.Resolver, schema, members)
		if schema == catalog.PgCatalogSchemaName {
			return members, true, err
		}
		if err == nil {
			err = b.requireSchema(schema, parser.NoPosition)
		}
		if err == nil {
			found, err = catalog.DefinitionsNamed[*catalog.Operator](b.ctx, b.c.Resolver,
				catalog.Name{Schema: schema, Object: name})
		}
	}
	if err != nil || len(found) == 0 {
		return members, schema == "", err
	}
	defined, err = inPathOrder(b, found, schema == "", (*catalog.Operator).Overload)
	return append(defined, members...), schema == "", err
}

// resolveOperator resolves an operator that the statement names. left is nil for a prefix operator.
func (b *binder) resolveOperator(schema, name string, left, right *types.T) (*types.Bound, error) {
	if schema == parser.BuiltInOperators {
		return b.builtInResolution().ResolveBuiltInOperator(name, left, right)
	}
	defined, builtIn, err := b.definedOperators(schema, name, left, right)
	if err != nil {
		return nil, err
	}
	written := name
	if !builtIn {
		written = schema + "." + name
	}
	resolve := func(candidates []*types.Overload) (*types.Bound, error) {
		return b.resolution(left, right).ResolveOperator(candidates, builtIn, written, left, right)
	}
	bound, err := resolve(defined)
	if pgerror.Code(err) == pgerror.UndefinedFunction && b.refreshed() {
		return b.resolveOperator(schema, name, left, right)
	}
	if err != nil || bound.Routine == nil {
		return bound, err
	}
	if err := b.checkChoice(catalog.Name{Schema: schema, Object: name}, bound, defined, resolve); err != nil {
		return nil, err
	}
	f, err := catalog.DefinitionByOID[*catalog.Operator](b.ctx, b.c.Resolver, bound.OID)
	if err != nil {
		return nil, err
	}
	if b.dependOnDescriptor(f); f.Function == 0 {
		operands := " " + name + " " + bound.Args[len(bound.Args)-1].SQLName
		if left != nil {
			operands = " " + bound.Args[0].SQLName + operands
		}
		return nil, pgerror.New(pgerror.UndefinedFunction, "operator is only a shell:"+operands)
	}
	function, err := b.supportFunction(f.Function, bound.Args, "", f.Owner)
	if err != nil {
		return nil, err
	}
	bound.Eval, bound.CalledOnNull, bound.Volatility = function.Eval, function.CalledOnNull, function.Volatility
	bound.Leakproof, bound.ProcedureOID = function.Leakproof, f.Function
	b.routines.note(bound)
	return bound, nil
}

// refreshed looks for a newer schema after a lookup has failed, and reports whether there is one. If it cannot read the
// schema, the caller reports the failed lookup.
func (b *binder) refreshed() bool {
	again, err := b.c.Resolver.RefreshAfterMiss(b.ctx)
	return again && err == nil
}

// isUserOperator reports whether s applies a user-defined operator.
func isUserOperator(s plan.Scalar) bool {
	return isOperatorCall(s) && s.(*plan.Call).Function.Routine != nil
}

// mayBeUserOperator reports whether an operator resolves to a user-defined one for operands of two types.
func (b *binder) mayBeUserOperator(schema, name string, left, right *types.T) bool {
	if defined, _, err := b.definedOperators(schema, name, left, right); err == nil && len(defined) == 0 {
		return false
	}
	bound, err := b.resolveOperator(schema, name, left, right)
	return err != nil || bound.Routine != nil
}

// withUserEquality binds IS DISTINCT FROM or NULLIF for a call of a user-defined operator =. build receives a copy of
// the call whose arguments it may use several times.
func (b *binder) withUserEquality(
	construct string, c *plan.Call, build func(equal *plan.Call) plan.Scalar,
) (plan.Scalar, error) {
	if c.Type().OID != types.BooleanOID {
		return nil, pgerror.Newf(pgerror.DatatypeMismatch, "%s requires = operator to yield boolean", construct)
	}
	shared, equal := sharedOperands{b: b}, *c
	equal.Arguments = []plan.Scalar{shared.operand(c.Arguments[0]), shared.operand(c.Arguments[1])}
	return shared.finish(build(&equal), nil)
}

func (b *binder) userDistinct(c *plan.Call, not bool) (plan.Scalar, error) {
	return b.withUserEquality("IS DISTINCT FROM", c, func(equal *plan.Call) plan.Scalar {
		// IS NULL would examine the fields of a row, so the NULLs are counted instead.
		count := builtInCall("num_nulls", equal.Arguments...)
		var same plan.Scalar = &plan.Case{T: types.Boolean, Else: plan.BoolConstant(false), Whens: []plan.When{
			{Condition: builtInCall("int4eq", count, integer(0)), Result: equal},
			{Condition: builtInCall("int4eq", count, integer(2)), Result: plan.BoolConstant(true)},
		}}
		if not {
			return same
		}
		return &plan.Not{Argument: same}
	})
}

// builtInCall calls a built-in function that is known to take the arguments without casts.
func builtInCall(name string, arguments ...plan.Scalar) plan.Scalar {
	f, _ := types.ResolveFunction(name, typesOfScalars(arguments), nil, false)
	return &plan.Call{Function: f, Arguments: arguments}
}

func (b *binder) userNullIf(c *plan.Call) (plan.Scalar, error) {
	return b.withUserEquality("NULLIF", c, func(equal *plan.Call) plan.Scalar {
		value := equal.Arguments[0]
		null := plan.When{Condition: equal, Result: &plan.Constant{Value: types.DNull, T: value.Type()}}
		return &plan.Case{Whens: []plan.When{null}, Else: value, T: value.Type()}
	})
}

// userAnyAll returns the call that applies a user-defined operator to left and each element of an array.
func userAnyAll(operator *types.Bound, left, array plan.Scalar, e *parser.AnyAll) plan.Scalar {
	f := *operator
	f.Args, f.CalledOnNull, f.Quantifier = []*types.T{operator.Args[0], array.Type()}, true, "ANY"
	if e.All {
		f.Quantifier = "ALL"
	}
	all := e.All
	f.Eval = func(ctx *types.Context, args []types.Datum) (types.Datum, error) {
		if args[1].Null {
			return types.DNull, nil
		}
		left, result := args[0], types.Bool(all)
		for _, element := range args[1].Array().Elems {
			d, err := operator.Call(ctx, []types.Datum{left, element})
			if err = cmp.Or(err, ctx.Interrupted()); err != nil || (!d.Null && d.Bool() != all) {
				return d, err
			} else if d.Null {
				result = d
			}
		}
		return result, nil
	}
	return &plan.Call{Function: &f, Arguments: []plan.Scalar{left, array}, Operator: e.Operator}
}
