package types

import (
	"cmp"
	"math"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
)

// UserAggregate computes an aggregate that CREATE AGGREGATE has defined, for the types of one call. It is immutable.
type UserAggregate struct {
	// Transition takes the state and the arguments of a row. Final takes the state, followed by NULLs if it has more
	// parameters. Without Final, the result is the state.
	Transition, Final *Bound
	// State is the type of the state, and Initial is the text of its first value, or nil for NULL.
	State   *T
	Initial *string
}

// NewAccumulator returns the state for one group. It must also be given the rows that have NULL arguments.
func (u *UserAggregate) NewAccumulator() Accumulator { return &userAccumulator{of: u, state: DNull} }

type userAccumulator struct {
	of    *UserAggregate
	state Datum
	// started is set once the initial value has been read, which happens at execution because settings affect it.
	// hasValue is set once the state has had a value. A strict transition function takes the first input for the state
	// only before then; a NULL that it returns is final.
	started, hasValue bool
	args              []Datum
}

func (a *userAccumulator) start(ctx *Context) (err error) {
	if !a.started && a.of.Initial != nil {
		a.state, err = Parse(ctx, a.of.State, *a.of.Initial)
		a.hasValue = true
	}
	a.started = true
	return err
}

func (a *userAccumulator) Add(ctx *Context, args []Datum) (err error) {
	if err := ctx.Interrupted(); err != nil {
		return err
	}
	if err := a.start(ctx); err != nil {
		return err
	}
	if !a.of.Transition.CalledOnNull {
		if slices.ContainsFunc(args, func(d Datum) bool { return d.Null }) {
			return nil
		}
		if !a.hasValue && len(args) > 0 {
			a.state, a.hasValue = args[0], true
			return nil
		}
	}
	a.args = append(append(a.args[:0], a.state), args...)
	a.state, err = a.of.Transition.Call(ctx, a.args)
	clear(a.args)
	return err
}

func (a *userAccumulator) Result(ctx *Context) (Datum, error) {
	if err := a.start(ctx); err != nil || a.of.Final == nil {
		return a.state, err
	}
	args := slices.Repeat([]Datum{DNull}, len(a.of.Final.Args))
	args[0] = a.state
	return a.of.Final.Call(ctx, args)
}

func (a *userAccumulator) MemoryBytes() int64 {
	const overhead, perArgument = 96, 48
	return overhead + perArgument*int64(cap(a.args)) + a.state.Size()
}

// ResolvePolymorphic returns the type that a possibly polymorphic type has in a call of a user-defined function.
func (b *Bound) ResolvePolymorphic(t *T) (*T, error) {
	p, err := inferPolymorphism(b.Overload.Args, b.Args)
	if err != nil {
		return nil, err
	}
	concrete, err := p.resolveAll([]*T{t})
	if err != nil {
		return nil, err
	}
	return concrete[0], nil
}

// ResolveSupportFunction chooses the function that an aggregate calls with the given types, and returns it with its
// result type. Unlike in a call, the types may be polymorphic, and so may the result. The error is 42883 if no single
// function fits.
func ResolveSupportFunction(functions []*Overload, name string, args []*T) (*Overload, *T, error) {
	// Two types that no function takes stand in for the two families of polymorphic types.
	concrete, abstract := slices.Clone(args), map[OID]*T{}
	for i, family := range [][]*T{
		{AnyElement, builtins[AnyArrayOID], builtins[AnyRangeOID], builtins[AnyMultirangeOID]},
		{AnyCompatible, builtins[AnyCompatibleArrayOID], builtins[AnyCompatibleRangeOID],
			builtins[AnyCompatibleMultirangeOID]},
	} {
		first := OID(math.MaxUint32 - 8 + 4*i)
		element := &T{OID: first, ArrayOID: first + 1, Typmod: -1, Family: IntFamily, Category: 'E', Enum: &Enum{}}
		ranges := &T{OID: first + 2, Typmod: -1, Family: RangeFamily, Subtype: element}
		ranges.Multirange = &T{OID: first + 3, Typmod: -1, Family: MultirangeFamily, Subtype: ranges}
		standIns := []*T{element, ArrayTypeOf(element), ranges, ranges.Multirange}
		for k, t := range standIns {
			abstract[t.OID] = family[k]
		}
		for n, t := range args {
			if t.IsPolymorphic() && t.IsCompatibleFamily() == (i == 1) {
				concrete[n] = standIns[max(0, slices.IndexFunc(family, func(u *T) bool { return u.OID == t.OID }))]
				abstract[concrete[n].OID] = t
			}
		}
	}
	var candidates []*candidate
	for _, o := range functions {
		hidden := slices.ContainsFunc(candidates, func(c *candidate) bool { return sameDeclaredTypes(c.args, o.Args) })
		if len(o.Args) == len(args) && o.Kind <= SetFunction && !hidden {
			candidates = append(candidates, &candidate{overload: o, args: o.Args})
		}
	}
	chosen := exactCandidate(candidates, args)
	if chosen != nil {
		return chosen.overload, chosen.overload.Return, nil
	}
	if matching := matchingCandidates(candidates, concrete); len(matching) > 0 {
		chosen = selectCandidate(matching, concrete)
	}
	if chosen == nil {
		return nil, nil, pgerror.Newf(pgerror.UndefinedFunction, "function %s(%s) does not exist", name,
			ArgumentList(args, nil))
	}
	resolved, err := resolvePolymorphic(chosen.args, concrete, chosen.overload.Return)
	if err != nil {
		return nil, nil, err
	}
	o := *chosen.overload
	o.Args = slices.Clone(o.Args)
	for i, t := range resolved[:len(args)] {
		if abstract[t.OID] == nil {
			o.Args[i] = t
		}
	}
	result := resolved[len(args)]
	return &o, cmp.Or(abstract[result.OID], result), nil
}
