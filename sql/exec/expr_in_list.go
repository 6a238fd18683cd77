package exec

import (
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// valueSet is a set of values of one type, for IN and = ANY.
type valueSet struct {
	t       *types.T
	ints    map[int64]struct{}
	strings map[string]struct{}
	// others holds values by their hash, for types in which equal values can have different representations.
	others  map[uint64][]types.Datum
	hashes  []uint64
	scratch []byte
	hasNull bool
}

// hashable reports whether the operator e on type t is the equality that a valueSet implements.
func hashable(e *types.Bound, t *types.T) bool {
	if !e.IsEquality() || e.Args[0].OID != e.Args[1].OID {
		return false
	}
	return hashedOnly(t) || kindOf(t) == intKind || (kindOf(t) == stringKind && t.IsEqualByBytes())
}

// hashedOnly reports whether equal values of a type can have different representations, such as 1.0 and 1.00.
func hashedOnly(t *types.T) bool {
	return kindOf(t) == decimalKind || t.OID == oidBPChar || t.Collation.IsNondeterministic()
}

func (s *valueSet) reset(t *types.T) {
	s.t, s.hasNull = t, false
	clear(s.ints)
	clear(s.strings)
	clear(s.others)
}

func (s *valueSet) add(rt *runtime, d types.Datum) {
	switch {
	case d.Null:
		s.hasNull = true
	case hashedOnly(s.t):
		if s.others == nil {
			s.others = map[uint64][]types.Datum{}
		}
		var h uint64
		h, s.scratch = hashDatum(rt, s.t, d, s.scratch)
		h = mix(0, h)
		s.others[h] = append(s.others[h], d)
	case kindOf(s.t) == intKind:
		if s.ints == nil {
			s.ints = map[int64]struct{}{}
		}
		s.ints[d.I] = struct{}{}
	default:
		if s.strings == nil {
			s.strings = map[string]struct{}{}
		}
		s.strings[d.S] = struct{}{}
	}
}

// contains evaluates "v IN (set)", or NOT IN if negated is set, for the rows r, and stores the results in out. As in
// SQL, a value that is not found yields NULL if the set contains a NULL.
func (s *valueSet) contains(rt *runtime, out, v *vector.Vector, r rows, negated bool) error {
	flip := bit(negated)
	if hashedOnly(s.t) {
		s.hashes = slices.Grow(s.hashes[:0], r.n)[:r.n]
		clear(s.hashes)
		s.scratch = hashColumn(rt, v, r, s.hashes, s.scratch)
	}
	for n := range r.n {
		i := r.at(n)
		if v.Null(i) {
			if len(s.ints)+len(s.strings)+len(s.others) > 0 || s.hasNull {
				out.SetNull(i)
			} else {
				out.Ints[i] = flip
			}
			continue
		}
		found := false
		switch {
		case hashedOnly(s.t):
			for _, d := range s.others[s.hashes[n]] {
				found = found || equalDatums(rt, s.t, v.Datum(i), d)
			}
		case kindOf(s.t) == intKind:
			_, found = s.ints[v.Ints[i]]
		default:
			_, found = s.strings[v.Strings[i]]
		}
		if !found && s.hasNull {
			out.SetNull(i)
			continue
		}
		out.Ints[i] = bit(found) ^ flip
	}
	return rt.statement().Interrupted()
}

// inSet evaluates IN over a list that is constant throughout an execution.
type inSet struct {
	rt      *runtime
	left    scalar
	items   []scalar
	t       *types.T
	negated bool
	valid   validity
	set     valueSet
	out     vector.Vector
}

// fill builds the set, unless it is still valid.
func (e *inSet) fill() error {
	if e.valid.holds(e.rt) {
		return nil
	}
	e.set.reset(e.t)
	for _, item := range e.items {
		d, err := evalOne(item)
		if err != nil {
			return err
		}
		e.set.add(e.rt, d)
	}
	if err := e.rt.statement().Interrupted(); err != nil {
		return err
	}
	e.valid.renew(e.rt)
	return nil
}

func (e *inSet) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	if err := e.fill(); err != nil {
		return nil, err
	}
	v, err := e.left.eval(b, r)
	if err != nil {
		return nil, err
	}
	e.out.Prepare(types.Boolean, r.end())
	return &e.out, e.set.contains(e.rt, &e.out, v, r, e.negated)
}

// inList compiles IN to a hash set lookup if possible, and otherwise to a sequence of comparisons.
func (b *builder) inList(e *plan.InList, s schema) (scalar, error) {
	left, err := b.scalar(e.Left, s)
	if err != nil {
		return nil, err
	}
	items, err := b.scalars(e.Items, s)
	if err != nil {
		return nil, err
	}
	allFixed := len(items) > 3
	for _, item := range e.Items {
		allFixed = allFixed && isExecutionConstant(item) && item.Type().OID == e.Left.Type().OID
	}
	if allFixed && hashable(e.Equal, e.Left.Type()) {
		return &inSet{
			rt: b.rt, left: left, items: items, t: e.Left.Type(), negated: e.Negated, valid: validityOf(e.Items...),
		}, nil
	}
	shared := &fixedVector{}
	any := &logic{or: true}
	for i, item := range items {
		any.arguments = append(any.arguments, b.apply(e.Equal, []scalar{shared, item}, []plan.Scalar{
			e.Left, e.Items[i],
		}))
	}
	return &sharedLeft{left: left, shared: shared, body: any, negated: e.Negated}, nil
}

// sharedLeft evaluates "x IN (a, b, …)" as "x = a OR x = b OR …", which is body. It evaluates x (left) only once, and
// passes the result to all comparisons through shared.
type sharedLeft struct {
	left    scalar
	shared  *fixedVector
	body    scalar
	negated bool
	out     vector.Vector
}

func (e *sharedLeft) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	var err error
	if e.shared.v, err = e.left.eval(b, r); err != nil {
		return nil, err
	}
	v, err := e.body.eval(b, r)
	if err != nil || !e.negated {
		return v, err
	}
	e.out.Prepare(types.Boolean, r.end())
	e.out.CopyNulls(v)
	for n := range r.n {
		i := r.at(n)
		e.out.Ints[i] = v.Ints[i] ^ 1
	}
	return &e.out, nil
}

// anyAll evaluates "left op ANY (array)" and "left op ALL (array)".
type anyAll struct {
	rt          *runtime
	left, array scalar
	operator    *types.Bound
	all         bool
	out         vector.Vector
	// useSet is set for = ANY over an array that is constant throughout an execution.
	useSet    bool
	valid     validity
	nullArray bool
	set       valueSet
}

func (b *builder) anyAll(e *plan.AnyAll, s schema) (scalar, error) {
	left, err := b.scalar(e.Left, s)
	if err != nil {
		return nil, err
	}
	array, err := b.scalar(e.Array, s)
	if err != nil {
		return nil, err
	}
	a := &anyAll{rt: b.rt, left: left, array: array, operator: e.Operator, all: e.All}
	elem := e.Array.Type().Elem
	a.useSet = !e.All && isExecutionConstant(e.Array) && hashable(e.Operator, e.Left.Type()) && elem != nil &&
		kindOf(elem) == kindOf(e.Left.Type())
	if a.useSet {
		a.set.t, a.valid = e.Left.Type(), validityOf(e.Array)
	}
	return a, nil
}

func (e *anyAll) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	v, err := e.left.eval(b, r)
	if err != nil {
		return nil, err
	}
	e.out.Prepare(types.Boolean, r.end())
	if e.useSet {
		if !e.valid.holds(e.rt) {
			d, err := evalOne(e.array)
			if err != nil {
				return nil, err
			}
			e.set.reset(e.set.t)
			e.nullArray = d.Null
			if !d.Null {
				for _, elem := range d.Array().Elems {
					e.set.add(e.rt, elem)
				}
			}
			if err := e.rt.statement().Interrupted(); err != nil {
				return nil, err
			}
			e.valid.renew(e.rt)
		}
		if e.nullArray {
			e.out.SetAllNull()
			return &e.out, nil
		}
		return &e.out, e.set.contains(e.rt, &e.out, v, r, false)
	}
	arrays, err := e.array.eval(b, r)
	if err != nil {
		return nil, err
	}
	var args [2]types.Datum
	for n := range r.n {
		i := r.at(n)
		if arrays.Null(i) {
			e.out.SetNull(i)
			continue
		}
		elements := arrays.Datum(i).Array().Elems
		d, err := compareWithEach(e.rt.env.Types, e.operator, e.all, args[:], v.Datum(i), elements)
		if err != nil {
			return nil, err
		}
		e.out.Set(i, d)
	}
	return &e.out, nil
}

// findIdentical computes left = ANY (elements) for integers, or for strings that are equal only if their bytes are.
func findIdentical(integers bool, left types.Datum, elements []types.Datum) types.Datum {
	null := false
	for i := range elements {
		switch e := &elements[i]; {
		case e.Null:
			null = true
		case integers && e.I == left.I, !integers && e.S == left.S:
			return types.Bool(true)
		}
	}
	return types.Datum{Null: null}
}

// compareWithEach computes left operator ANY (elements), or ALL if all is set. args is scratch space for two values.
func compareWithEach(
	ctx *types.Context, operator *types.Bound, all bool, args []types.Datum, left types.Datum, elements []types.Datum,
) (types.Datum, error) {
	t := operator.Args[0]
	if !all && !left.Null && hashable(operator, t) && !hashedOnly(t) {
		return findIdentical(kindOf(t) == intKind, left, elements), nil
	}
	null := false
	for _, elem := range elements {
		args[0], args[1] = left, elem
		d, err := operator.Call(ctx, args)
		switch {
		case err != nil:
			return d, err
		case d.Null:
			null = true
		case d.Bool() != all:
			return types.Bool(!all), nil
		}
	}
	if null {
		return types.DNull, nil
	}
	return types.Bool(all), nil
}
