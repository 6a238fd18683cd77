package exec

import (
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// logic evaluates AND or OR. It evaluates the arguments from left to right, each only for the rows that the earlier
// ones left undecided.
type logic struct {
	arguments []scalar
	or        bool
	out       vector.Vector
	open      []int32
}

func (l *logic) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	l.out.Prepare(types.Boolean, r.end())
	decides := bit(l.or) // the value that short-circuits
	for n := range r.n {
		l.out.Ints[r.at(n)] = 1 - decides
	}
	for k, argument := range l.arguments {
		v, err := argument.eval(b, r)
		if err != nil {
			return nil, err
		}
		open := l.open[:0]
		for n := range r.n {
			i := r.at(n)
			switch {
			case v.Null(i):
				l.out.SetNull(i)
				open = append(open, int32(i))
			case v.Ints[i] == decides:
				l.out.Ints[i] = decides
				if l.out.HasNulls {
					l.out.UnsetNull(i)
				}
			default:
				open = append(open, int32(i))
			}
		}
		l.open = open
		if len(open) == 0 || k == len(l.arguments)-1 {
			break
		}
		// r and open may share memory. That is safe because the loop never writes ahead of the position that it reads.
		r = rows{open, len(open)}
	}
	return &l.out, nil
}

// selectTrue narrows r to the rows for which all conditions are true. The result may use the memory of dst, which must
// not overlap r unless r is an earlier result of selectTrue.
func selectTrue(conditions []scalar, b *vector.Batch, r rows, dst []int32) (rows, []int32, error) {
	for _, c := range conditions {
		if r.n == 0 {
			break
		}
		if l, ok := c.(*logic); ok && !l.or {
			var err error
			if r, dst, err = selectTrue(l.arguments, b, r, dst); err != nil {
				return r, dst, err
			}
			continue
		}
		v, err := c.eval(b, r)
		if err != nil {
			return r, dst, err
		}
		kept := dst[:0]
		if cap(kept) < r.n {
			kept = make([]int32, 0, max(r.n, 4))
		}
		for n := range r.n {
			if i := r.at(n); v.Ints[i] != 0 && !v.Null(i) {
				kept = append(kept, int32(i))
			}
		}
		dst = kept
		r = rows{kept, len(kept)}
	}
	return r, dst, nil
}

// not evaluates NOT.
type not struct {
	argument scalar
	out      vector.Vector
}

func (e *not) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	v, err := e.argument.eval(b, r)
	if err != nil {
		return nil, err
	}
	e.out.Prepare(types.Boolean, r.end())
	e.out.CopyNulls(v)
	for n := range r.n {
		i := r.at(n)
		e.out.Ints[i] = v.Ints[i] ^ 1
	}
	return &e.out, nil
}

// isNull evaluates IS [NOT] NULL.
type isNull struct {
	argument scalar
	negated  bool
	out      vector.Vector
}

func (e *isNull) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	v, err := e.argument.eval(b, r)
	if err != nil {
		return nil, err
	}
	e.out.Prepare(types.Boolean, r.end())
	for n := range r.n {
		i := r.at(n)
		if v.Type.Family == types.TupleFamily && !v.Null(i) {
			e.out.Ints[i] = bit(tupleNulls(v.Refs[i].(*types.Tuple), !e.negated))
		} else {
			e.out.Ints[i] = bit(v.Null(i) != e.negated)
		}
	}
	return &e.out, nil
}

// tupleNulls implements IS NULL and IS NOT NULL for a row value. If the null parameter is true, it reports whether
// every field is NULL. Otherwise it reports whether no field is NULL.
func tupleNulls(t *types.Tuple, null bool) bool {
	for _, e := range t.Elems {
		if e.Null != null {
			return false
		}
	}
	return true
}

// isTruth evaluates IS [NOT] TRUE, FALSE and UNKNOWN.
type isTruth struct {
	argument scalar
	truth    plan.Truth
	negated  bool
	out      vector.Vector
}

func (e *isTruth) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	v, err := e.argument.eval(b, r)
	if err != nil {
		return nil, err
	}
	e.out.Prepare(types.Boolean, r.end())
	for n := range r.n {
		i := r.at(n)
		is := false
		switch e.truth {
		case plan.True:
			is = !v.Null(i) && v.Ints[i] != 0
		case plan.False:
			is = !v.Null(i) && v.Ints[i] == 0
		default:
			is = v.Null(i)
		}
		e.out.Ints[i] = bit(is != e.negated)
	}
	return &e.out, nil
}

// distinctFrom evaluates IS [NOT] DISTINCT FROM. It applies equal to the rows in which neither side is NULL.
type distinctFrom struct {
	left, right *fixedVector
	equal       scalar
	a, b        scalar
	negated     bool
	both        []int32
	out         vector.Vector
}

// fixedVector is a scalar that returns a given vector. It allows an expression to be evaluated once and used twice.
type fixedVector struct{ v *vector.Vector }

func (f *fixedVector) eval(*vector.Batch, rows) (*vector.Vector, error) { return f.v, nil }

func (b *builder) distinct(e *plan.Distinct, s schema) (scalar, error) {
	left, err := b.scalar(e.Left, s)
	if err != nil {
		return nil, err
	}
	right, err := b.scalar(e.Right, s)
	if err != nil {
		return nil, err
	}
	d := &distinctFrom{left: &fixedVector{}, right: &fixedVector{}, a: left, b: right, negated: e.Negated}
	d.equal = b.apply(e.Equal, []scalar{d.left, d.right}, []plan.Scalar{e.Left, e.Right})
	return d, nil
}

func (d *distinctFrom) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	var err error
	if d.left.v, err = d.a.eval(b, r); err != nil {
		return nil, err
	}
	if d.right.v, err = d.b.eval(b, r); err != nil {
		return nil, err
	}
	d.out.Prepare(types.Boolean, r.end())
	both := d.both[:0]
	for n := range r.n {
		i := r.at(n)
		left, right := d.left.v.Null(i), d.right.v.Null(i)
		if !left && !right {
			both = append(both, int32(i))
			continue
		}
		d.out.Ints[i] = bit((left != right) != d.negated)
	}
	d.both = both
	equal, err := d.equal.eval(b, rows{both, len(both)})
	if err != nil {
		return nil, err
	}
	for _, i := range both {
		d.out.Ints[i] = bit((equal.Ints[i] == 0) != d.negated)
	}
	return &d.out, nil
}
