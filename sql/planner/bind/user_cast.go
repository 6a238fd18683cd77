package bind

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// A user-defined cast is bound as what it stands for: a call of its function, or built-in casts through text. Stored
// SQL therefore depends on the function and not on the cast, as in PostgreSQL. The exceptions are the casts that have
// no place in the text, such as those of the columns of a UNION. Only these apply in stored SQL.

// definedCasts returns the user-defined casts that may apply. As in PostgreSQL, those from or to a domain never do.
func (b *binder) definedCasts() []*catalog.Cast {
	if b.builtInCastsOnly || b.c.Resolver == nil || b.c == b.withoutCasts || (b.stored == nil && b.c.Seal.IsOwnSQL()) {
		return nil
	}
	// The lookup of casts reads only the cache, and cannot fail.
	all, _ := catalog.DefinitionsNamed[*catalog.Cast](b.ctx, b.c.Resolver, catalog.Name{Object: catalog.CastName})
	if len(all) == 0 {
		b.withoutCasts = b.c
	}
	return slices.DeleteFunc(all, func(f *catalog.Cast) bool {
		from, to := f.Source, f.Target
		if cmp.Or(from.Domain, from.ElementDomain, to.Domain, to.ElementDomain) != 0 {
			return true
		}
		onlyReferenced := b.stored != nil && b.stored.implied == nil
		isThisCast := func(r catalog.Reference) bool { return r.ID == f.ID }
		return onlyReferenced && !slices.ContainsFunc(b.stored.references, isThisCast)
	})
}

// builtInResolution resolves calls and common types with the built-in casts only.
func (b *binder) builtInResolution() types.Resolution {
	return types.Resolution{Collation: b.Collation}
}

// resolution also has the implicit casts that are not built in, including those of the given row types.
func (b *binder) resolution(operands ...*types.T) types.Resolution {
	r := b.builtInResolution()
	for _, t := range operands {
		for _, oid := range b.supertypes(t) {
			r.Casts = append(r.Casts, [2]types.OID{t.OID, oid})
		}
	}
	for _, f := range b.definedCasts() {
		if f.Context == types.ImplicitCast {
			r.Casts = append(r.Casts, [2]types.OID{f.Source.OID, f.Target.OID})
		}
	}
	return r
}

// definedCast returns the user-defined cast between two types or, failing that, between their elements, or nil.
func (b *binder) definedCast(from, to *types.T) *catalog.Cast {
	for _, f := range b.definedCasts() {
		if f.Source.OID == from.OID && f.Target.OID == to.OID {
			return f
		}
	}
	if from.Elem != nil && to.Elem != nil && !to.IsVector() {
		return b.definedCast(from.Elem, to.Elem)
	}
	return nil
}

// userCast applies the result of definedCast.
func (b *binder) userCast(
	f *catalog.Cast, s plan.Scalar, to *types.T, context types.CastContext, at parser.Position,
) (result plan.Scalar, err error) {
	b.dependOnDescriptor(f)
	if b.stored != nil && b.stored.implied != nil {
		*b.stored.implied = append(*b.stored.implied, catalog.Address{Catalog: catalog.PgCast, ID: f.ID})
	}
	switch base := to.AsDomain(nil).WithTypmod(-1); {
	case f.Function == 0:
		result, err = b.inOutCast(s, base, at)
	case f.Target.OID != to.OID:
		result, err = b.elementCast(f, s, to, context, at)
	default:
		result, err = b.functionCast(f, s, to, context)
	}
	if err != nil {
		return nil, err
	}
	return b.mustCoerce(result, to.AsDomain(nil), context, at)
}

// refuseFieldCasts returns error 0A000 if a row that is not a constructor needs a user-defined cast for a field, which
// the built-in conversion of rows would ignore.
func (b *binder) refuseFieldCasts(s plan.Scalar, to *types.T, context types.CastContext, at parser.Position) error {
	from := s.Type()
	if _, isConstructor := s.(*plan.RowOf); isConstructor || len(from.Fields) != len(to.Fields) {
		return nil
	}
	for i, field := range from.Fields {
		if f := b.definedCast(field.Type, to.Fields[i].Type); f != nil && f.Context <= context {
			return b.unsupported(at, "a user-defined cast of a field of a record")
		}
	}
	return nil
}

// refuseJSONCasts returns error 0A000 if a function converts a value to JSON whose type, or that of one of its parts,
// has a user-defined cast to json. PostgreSQL would use that cast.
func (b *binder) refuseJSONCasts(f *types.Bound, arguments []plan.Scalar, at parser.Position) error {
	isAnyType := func(t *types.T) bool { return t.IsPolymorphic() || t.OID == types.AnyOID || t.OID == types.RecordOID }
	if !strings.Contains(f.Name, "json") || strings.Contains(f.Name, "populate") ||
		!slices.ContainsFunc(f.Overload.Args, isAnyType) {
		return nil
	}
	var hasCast func(t *types.T) bool
	hasCast = func(t *types.T) bool {
		switch {
		case t.Elem != nil:
			return hasCast(t.Elem)
		case t.Family == types.TupleFamily:
			return slices.ContainsFunc(t.Fields, func(f types.Field) bool { return hasCast(f.Type) })
		}
		return catalog.ID(t.OID) >= catalog.FirstUserID && b.definedCast(t, types.JSON) != nil
	}
	if slices.ContainsFunc(typesOfScalars(arguments), hasCast) {
		return pgerror.Unsupported("a JSON function on a type with a user-defined cast to json").
			WithHint("Cast the value to json explicitly.")
	}
	return nil
}

// withDefinedTextCasts applies user-defined casts to text to the arguments of a function that PostgreSQL defines by
// such a cast, like the operator || between text and another type. It returns nil if there is none.
func (b *binder) withDefinedTextCasts(f *types.Bound, arguments []plan.Scalar) (texts []plan.Scalar, err error) {
	if !f.Has(types.CastsToText) {
		return nil, nil
	}
	for i, a := range arguments {
		if a.Type().OID == types.TextOID || b.definedCast(a.Type(), types.Text) == nil {
			continue
		}
		if texts == nil {
			texts = slices.Clone(arguments)
		}
		if texts[i], err = b.mustCoerce(a, types.Text, types.ExplicitCast, parser.NoPosition); err != nil {
			return nil, err
		}
	}
	return texts, nil
}

func (b *binder) inOutCast(s plan.Scalar, to *types.T, at parser.Position) (plan.Scalar, error) {
	from := s.Type()
	steps := []*types.T{types.Text, to}
	switch {
	case from.Category == 'S' || to.Category == 'S':
		steps = steps[1:]
	case from.Elem != nil && to.Elem != nil && from.Elem.Delimiter() != to.Elem.Delimiter():
		return nil, b.unsupported(at, "a user-defined cast between these array types")
	case !types.HasCast(from.OID, types.TextOID) && !types.HasCast(types.TextOID, to.OID):
	case b.asWritten:
		return nil, b.unsupported(at, "this user-defined cast in a stored expression")
	default:
		return castThroughText(s, to), nil
	}
	for _, t := range steps {
		// Every type has a cast to and from each string type.
		cast, _ := types.FindCast(s.Type(), t, types.ExplicitCast)
		s = b.fold(&plan.Cast{Input: s, Cast: cast, Position: b.at(at)})
	}
	return s, nil
}

// functionCast calls the function of a cast, which may also take the target's modifier and whether the cast is
// explicit.
func (b *binder) functionCast(
	f *catalog.Cast, s plan.Scalar, to *types.T, context types.CastContext,
) (*plan.Call, error) {
	declared, _, err := catalog.OverloadByOID(b.ctx, b.c.Resolver, f.Function)
	if err != nil {
		return nil, err
	}
	arguments := []plan.Scalar{s, integer(int64(to.Typmod)), plan.BoolConstant(context == types.ExplicitCast)}
	arguments = arguments[:len(declared.Args)]
	bound, err := b.supportFunction(f.Function, typesOfScalars(arguments), "", b.ownerOfCast(f))
	if err != nil {
		return nil, err
	}
	b.routines.note(bound)
	arguments[0], err = b.mustCoerce(s, bound.Args[0], types.ImplicitCast, parser.NoPosition)
	return &plan.Call{Function: bound, Arguments: arguments}, err
}

// elementCast applies the function of a cast to each element of an array.
func (b *binder) elementCast(
	f *catalog.Cast, s plan.Scalar, to *types.T, context types.CastContext, at parser.Position,
) (plan.Scalar, error) {
	if b.asWritten {
		return nil, b.unsupported(at, "a user-defined cast of the elements of an array in a stored expression")
	}
	element, err := b.functionCast(f, &plan.Constant{Value: types.DNull, T: s.Type().Elem}, to.Elem, context)
	if err != nil {
		return nil, err
	}
	function, t := element.Function, to.AsDomain(nil).WithTypmod(-1)
	convert := func(ctx *types.Context, args []types.Datum) (_ types.Datum, err error) {
		if args[0].Null {
			return types.DNull, nil
		}
		array, bytes := *args[0].Array(), int64(0)
		array.Elem, array.Elems = t.Elem, slices.Clone(array.Elems)
		for i, d := range array.Elems {
			if array.Elems[i], err = function.Call(ctx, append([]types.Datum{d}, args[1:]...)); err != nil {
				return types.DNull, err
			}
			if err := ctx.Interrupted(); err != nil {
				return types.DNull, err
			}
			if err := ctx.ReserveFor(array.Elems[i], &bytes); err != nil {
				return types.DNull, err
			}
		}
		return types.ArrayOf(&array), nil
	}
	element.Arguments[0] = s
	cast := types.Overload{Name: "array_cast", Volatility: function.Volatility, Return: t, Traits: types.RetrySafe}
	call := plan.DeclaredCall(cast, element.Arguments, convert)
	call.Function.OID, call.Function.RoutineName = types.OID(f.ID), call.Function.Name
	call.Function.Routine = &types.RoutineCall{Function: f.Function}
	return call, nil
}
