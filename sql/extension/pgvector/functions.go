package pgvector

import (
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

// defineVectors implements the functions of pgvector.
func defineVectors(d functions.Definitions) {
	for _, t := range vectorTypes {
		v := vectorFunctions{d, kindOf(t)}
		d.Ordering(t)
		v.defineMeasures()
		v.defineCasts()
		if v.kind != Sparse {
			v.defineDense()
			v.defineAggregates()
		}
	}
	for name, m := range map[string]Measure{"hamming": Hamming, "jaccard": Jaccard} {
		d.Scalar(name+"_distance(bit,bit)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			if len(a[0].S) != len(a[1].S) {
				return types.DNull, pgerror.Newf(pgerror.DataException, "different bit lengths %d and %d",
					len(a[0].S), len(a[1].S))
			}
			var x, y [256]byte
			return types.Float(m.OfBits(AppendBits(x[:0], a[0].S), AppendBits(y[:0], a[1].S))), nil
		})
	}
}

// vectorFunctions defines the functions of one of pgvector's types. In its signatures, * stands for that type.
type vectorFunctions struct {
	all  functions.Definitions
	kind Kind
}

func (f vectorFunctions) expand(signature string) string {
	return strings.ReplaceAll(signature, "*", f.kind.String())
}

func (f vectorFunctions) define(signature string, eval func(a []types.Datum) (types.Datum, error)) {
	f.all.Scalar(f.expand(signature), func(_ *types.Context, a []types.Datum) (types.Datum, error) { return eval(a) })
}

func (f vectorFunctions) datum(v Vector) (types.Datum, error) {
	s, err := f.kind.Encode(v)
	return types.String(s), err
}

func (f vectorFunctions) elements(d types.Datum) []float32 { return f.kind.Decode(d.S).Values }

func (f vectorFunctions) defineMeasures() {
	measures := map[string]Measure{
		"l2_distance": Euclidean, "*_l2_squared_distance": SquaredEuclidean,
		"inner_product": InnerProduct, "*_negative_inner_product": NegativeInnerProduct,
		"cosine_distance": Cosine, "l1_distance": Taxicab,
	}
	if f.kind != Sparse {
		measures["*_spherical_distance"] = Spherical
	}
	for name, m := range measures {
		f.define(name+"(*,*)", func(a []types.Datum) (types.Datum, error) {
			if err := f.kind.SameDimensions(a[0].S, a[1].S); err != nil {
				return types.DNull, err
			}
			return types.Float(m.Of(f.kind, a[0].S, a[1].S)), nil
		})
	}
	norm := "l2_norm(*)"
	if f.kind == Single {
		norm = "vector_norm(*)"
	}
	f.define(norm, func(a []types.Datum) (types.Datum, error) { return types.Float(f.kind.Decode(a[0].S).Norm()), nil })
	f.define("l2_normalize(*)", func(a []types.Datum) (types.Datum, error) {
		v := f.kind.Decode(a[0].S)
		v.Normalize()
		return f.datum(v)
	})
}

// defineCasts defines the conversions to the type. A call by name also passes a type modifier, but a cast does not.
func (f vectorFunctions) defineCasts() {
	convert := func(v Vector, a []types.Datum) (types.Datum, error) {
		d, err := f.datum(v)
		if err == nil && len(a) > 1 {
			err = ExpectDimensions(int(a[1].I), v.Dimensions)
		}
		return d, err
	}
	for _, from := range vectorTypes {
		name := from.Name + "_to_*"
		if kindOf(from) == f.kind {
			name = "*"
		}
		f.define(name+"("+from.Name+",int4,bool)", func(a []types.Datum) (types.Datum, error) {
			return convert(kindOf(from).Decode(a[0].S), a)
		})
	}
	for _, element := range []string{"int4", "float4", "float8", "numeric"} {
		f.all.Scalar(f.expand("array_to_*(_"+element+",int4,bool)"),
			func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
				values, err := vectorElements(ctx, a[0].Array())
				if err != nil {
					return types.DNull, err
				}
				return convert(Dense(values), a)
			})
	}
}

// vectorElements converts an array of numbers. A double precision number that is out of range becomes infinite or 0.
func vectorElements(ctx *types.Context, a *types.Array) (values []float32, err error) {
	if len(a.Dims) > 1 {
		return nil, pgerror.New(pgerror.DataException, "array must be 1-D")
	}
	toFloat, _ := types.FindCast(a.Elem, types.Float4, types.ExplicitCast)
	values = make([]float32, len(a.Elems))
	for i, e := range a.Elems {
		if e.Null {
			return nil, pgerror.New(pgerror.NullValueNotAllowed, "array must not contain nulls")
		}
		if a.Elem.Family != types.FloatFamily {
			e, err = toFloat.Eval(ctx, e)
		}
		if err != nil {
			return nil, err
		}
		values[i] = float32(e.Float())
	}
	return values, nil
}

func arrayOfFloats[F float32 | float64](element *types.T, values []F) types.Datum {
	elements := make([]types.Datum, len(values))
	for i, x := range values {
		elements[i] = types.Float(float64(x))
	}
	return types.ArrayOf(types.NewArray(element, elements))
}

// defineDense defines the scalar functions that sparsevec lacks.
func (f vectorFunctions) defineDense() {
	for name, operator := range map[string]byte{"*_add": '+', "*_sub": '-', "*_mul": '*'} {
		f.define(name+"(*,*)", func(a []types.Datum) (types.Datum, error) {
			s, err := f.kind.Combine(operator, a[0].S, a[1].S)
			return types.String(s), err
		})
	}
	f.define("*_concat(*,*)", func(a []types.Datum) (types.Datum, error) {
		return f.datum(Dense(append(f.elements(a[0]), f.elements(a[1])...)))
	})
	f.define("vector_dims(*)", func(a []types.Datum) (types.Datum, error) {
		return types.Int(int64(f.kind.Dimensions(a[0].S))), nil
	})
	f.define("binary_quantize(*)", func(a []types.Datum) (types.Datum, error) {
		values := f.elements(a[0])
		digits := slices.Repeat([]byte{'0'}, len(values))
		for i, x := range values {
			if x > 0 {
				digits[i] = '1'
			}
		}
		return types.String(string(digits)), nil
	})
	f.define("subvector(*,int4,int4)", func(a []types.Datum) (types.Datum, error) {
		values := f.elements(a[0])
		start, end := max(a[1].I, 1), min(a[1].I+a[2].I, int64(len(values))+1)
		if start >= end {
			return types.DNull, f.kind.CheckDimensions(0)
		}
		return f.datum(Dense(values[start-1 : end-1]))
	})
	f.define("*_to_float4(*,int4,bool)", func(a []types.Datum) (types.Datum, error) {
		return arrayOfFloats(types.Float4, f.elements(a[0])), nil
	})
}

// defineAggregates defines sum and avg, and the support functions of the latter.
func (f vectorFunctions) defineAggregates() {
	f.all.Aggregate(f.expand("sum(*)"), functions.Always(func() types.Accumulator {
		return &vectorSum{kind: f.kind, sum: types.DNull}
	}))
	f.all.Aggregate(f.expand("avg(*)"), functions.Always(func() types.Accumulator { return &vectorMean{kind: f.kind} }))
	f.define("*_avg(_float8)", func(a []types.Datum) (types.Datum, error) {
		m := vectorMean{kind: f.kind}
		if err := m.addStates(f.expand("*_avg"), a); err != nil {
			return types.DNull, err
		}
		return m.Result(nil)
	})
	f.define("*_accum(_float8,*)", func(a []types.Datum) (types.Datum, error) {
		m := vectorMean{kind: f.kind}
		err := m.addStates(f.expand("*_accum"), a[:1])
		if err == nil {
			err = m.Add(nil, a[1:])
		}
		return m.state(), err
	})
	f.define("*_combine(_float8,_float8)", func(a []types.Datum) (types.Datum, error) {
		m := vectorMean{kind: f.kind}
		err := m.addStates("vector_combine", a)
		return m.state(), err
	})
}

// vectorSum adds vectors in the precision of their elements.
type vectorSum struct {
	kind Kind
	sum  types.Datum
}

func (s *vectorSum) Add(_ *types.Context, a []types.Datum) (err error) {
	if s.sum.Null {
		s.sum = types.String(strings.Clone(a[0].S))
		return nil
	}
	s.sum.S, err = s.kind.Combine('+', s.sum.S, a[0].S)
	return err
}

func (s *vectorSum) Result(*types.Context) (types.Datum, error) { return s.sum, nil }

func (s *vectorSum) MemoryBytes() int64 { return 64 + int64(len(s.sum.S)) }

// vectorMean averages vectors in double precision.
type vectorMean struct {
	kind Kind
	rows float64
	sums []float64
}

// addToMean adds the sums of the elements of some rows.
func addToMean[F float32 | float64](m *vectorMean, rows float64, sums []F) error {
	if len(m.sums) == 0 {
		m.sums = slices.Repeat([]float64{math.Copysign(0, -1)}, len(sums)) // Adding to -0 preserves the sign of a zero.
	}
	if err := ExpectDimensions(len(m.sums), len(sums)); err != nil {
		return err
	}
	m.rows += rows
	for i, x := range sums {
		m.sums[i] += float64(x)
		if math.IsInf(m.sums[i], 0) {
			return pgerror.New(pgerror.NumericValueOutOfRange, "value out of range: overflow")
		}
	}
	return nil
}

func (m *vectorMean) Add(_ *types.Context, a []types.Datum) error {
	return addToMean(m, 1, m.kind.Decode(a[0].S).Values)
}

// state returns the array that the support functions pass on: the number of rows, followed by the sums.
func (m *vectorMean) state() types.Datum {
	return arrayOfFloats(types.Float8, append([]float64{m.rows}, m.sums...))
}

// addStates adds results of state, which are the arguments of the named function.
func (m *vectorMean) addStates(function string, states []types.Datum) error {
	for _, state := range states {
		a := state.Array()
		if len(a.Dims) != 1 || slices.ContainsFunc(a.Elems, func(e types.Datum) bool { return e.Null }) {
			return pgerror.Newf(pgerror.InvalidParameterValue, "%s: expected state array", function)
		}
		if (len(a.Elems) == 1) != (a.Elems[0].Float() == 0) {
			return pgerror.Newf(pgerror.InvalidParameterValue, "%s: expected state array", function)
		}
		if len(a.Elems) == 1 {
			continue
		}
		if err := addToMean(m, a.Elems[0].Float(), functions.Floats(a.Elems[1:])); err != nil {
			return err
		}
	}
	return nil
}

func (m *vectorMean) Result(*types.Context) (types.Datum, error) {
	if m.rows == 0 {
		return types.DNull, nil
	}
	values := make([]float32, len(m.sums))
	for i, sum := range m.sums {
		values[i] = float32(sum / m.rows)
	}
	s, err := m.kind.Encode(Dense(values))
	return types.String(s), err
}

func (m *vectorMean) MemoryBytes() int64 { return 40 + 8*int64(len(m.sums)) }
