package functions

import (
	"math"
	"unsafe"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// datumBytes is the size of a Datum, excluding the memory that it points to.
const datumBytes = types.DatumBytes

// Always adapts an accumulator constructor that does not depend on the argument types.
func Always(f func() types.Accumulator) func([]*types.T, *types.T) func() types.Accumulator {
	return func([]*types.T, *types.T) func() types.Accumulator { return f }
}

func defineAggregates(d Definitions) {
	d.AggregateNulls("count()", Always(func() types.Accumulator { return &count{} }))
	d.Aggregate("count(any)", Always(func() types.Accumulator { return &count{} }))
	for _, t := range []string{"int2", "int4"} {
		d.Aggregate("sum("+t+")", Always(func() types.Accumulator { return &integerSum{} }))
		d.Aggregate("avg("+t+")", Always(func() types.Accumulator {
			return &decimalSum{average: true, integers: true}
		}))
	}
	d.Aggregate("sum(int8)", Always(func() types.Accumulator { return &decimalSum{integers: true} }))
	d.Aggregate("avg(int8)", Always(func() types.Accumulator { return &decimalSum{average: true, integers: true} }))
	d.Aggregate("sum(numeric)", Always(func() types.Accumulator { return &decimalSum{} }))
	d.Aggregate("avg(numeric)", Always(func() types.Accumulator { return &decimalSum{average: true} }))
	neutral := math.Copysign(0, -1) // Adding -0 to 0 would give 0.
	d.Aggregate("sum(float8)", Always(func() types.Accumulator { return &floatSum{sum: neutral} }))
	d.Aggregate("sum(float4)", Always(func() types.Accumulator { return &floatSum{sum: neutral, single: true} }))
	d.Aggregate("avg(float8)", Always(func() types.Accumulator { return &floatSum{average: true} }))
	d.Aggregate("avg(float4)", Always(func() types.Accumulator { return &floatSum{average: true} }))
	d.Aggregate("sum(interval)", Always(func() types.Accumulator { return &intervalSum{} }))
	d.Aggregate("avg(interval)", Always(func() types.Accumulator { return &intervalSum{average: true} }))
	for _, name := range []string{
		"int2", "int4", "int8", "oid", "float4", "float8", "numeric", "date", "time", "timetz", "timestamp",
		"timestamptz", "interval", "text", "bpchar", "tid", "pg_lsn", "xid8", "inet", "money", "anyarray",
		"bytea", "record",
	} {
		for aggregate, sign := range map[string]int{"min": -1, "max": 1} {
			d.Aggregate(aggregate+"("+name+")", func(args []*types.T, _ *types.T) func() types.Accumulator {
				t := args[0]
				return func() types.Accumulator { return &extremum{t: t, sign: sign} }
			})
		}
	}
	for _, name := range []string{"bool_and", "every"} {
		d.Aggregate(name+"(bool)", Always(func() types.Accumulator {
			return &bitFold{fold: func(a, b int64) int64 { return a & b }}
		}))
	}
	d.Aggregate("any_value(anyelement)", Always(func() types.Accumulator { return &firstValue{types.DNull} }))
	d.Aggregate("bool_or(bool)", Always(func() types.Accumulator {
		return &bitFold{fold: func(a, b int64) int64 { return a | b }}
	}))
	for _, t := range []string{"int2", "int4", "int8"} {
		d.Aggregate("bit_and("+t+")", Always(func() types.Accumulator {
			return &bitFold{fold: func(a, b int64) int64 { return a & b }}
		}))
		d.Aggregate("bit_or("+t+")", Always(func() types.Accumulator {
			return &bitFold{fold: func(a, b int64) int64 { return a | b }}
		}))
		d.Aggregate("bit_xor("+t+")", Always(func() types.Accumulator {
			return &bitFold{fold: func(a, b int64) int64 { return a ^ b }}
		}))
	}
	d.AggregateNulls("string_agg(text,text)", Always(func() types.Accumulator { return &textJoin{} }))
	d.AggregateNulls("string_agg(bytea,bytea)", Always(func() types.Accumulator { return &textJoin{} }))
	defineCollections(d)
}

// count counts rows.
type count struct{ n int64 }

func (c *count) Add(*types.Context, []types.Datum) error           { c.n++; return nil }
func (c *count) Result(*types.Context) (types.Datum, error)        { return types.Int(c.n), nil }
func (c *count) MemoryBytes() int64                                { return 8 }
func (c *count) Merge(_ *types.Context, o types.Accumulator) error { c.n += o.(*count).n; return nil }

func (c *count) Remove([]types.Datum) bool { c.n--; return true }

// integerSum sums int2 and int4 to int8.
type integerSum struct {
	sum, n int64
}

func (s *integerSum) Add(_ *types.Context, a []types.Datum) error { return s.add(a[0].I, 1) }
func (s *integerSum) Remove(a []types.Datum) bool                 { return s.add(-a[0].I, -1) == nil }

// add adds v, which is the sum of n values.
func (s *integerSum) add(v, n int64) error {
	sum := s.sum + v
	if (sum < s.sum) != (v < 0) && v != 0 {
		return errBigintRange()
	}
	s.sum, s.n = sum, s.n+n
	return nil
}

func (s *integerSum) Result(*types.Context) (types.Datum, error) {
	if s.n == 0 {
		return types.DNull, nil
	}
	return types.Int(s.sum), nil
}

func (s *integerSum) MemoryBytes() int64 { return 16 }

func (s *integerSum) Merge(_ *types.Context, o types.Accumulator) error {
	other := o.(*integerSum)
	return s.add(other.sum, other.n)
}

// decimalSum implements sum and avg exactly, for numeric and integer inputs. For speed, integers are added to the int64
// field small, which is moved into the decimal field sum whenever it would overflow.
type decimalSum struct {
	integers, average bool
	n                 int64
	small             int64
	sum               apd.Decimal
	// These flags record NaN and the infinities, which are not added to sum.
	nan, positive, negative bool
	// exponent is that of the last numeric value, and mixedScales is set if an earlier one had another.
	exponent    int32
	mixedScales bool
}

func (s *decimalSum) Add(_ *types.Context, a []types.Datum) error {
	s.n++
	if s.integers {
		v := a[0].I
		sum := s.small + v
		if (sum < s.small) != (v < 0) && v != 0 {
			s.flush()
			sum = v
		}
		s.small = sum
		return nil
	}
	v := a[0].Decimal()
	s.mixedScales = s.mixedScales || (s.n > 1 && v.Exponent != s.exponent)
	s.exponent = v.Exponent
	s.addDecimal(v)
	return nil
}

// Remove fails if the values have different scales, because the sum's scale is the largest of those that remain.
func (s *decimalSum) Remove(a []types.Datum) bool {
	s.n--
	if s.n == 0 || s.mixedScales || s.nan || s.positive || s.negative {
		return false
	}
	v := apd.New(a[0].I, 0)
	if !s.integers {
		v = a[0].Decimal()
	}
	_, err := exact.Sub(&s.sum, &s.sum, v)
	return err == nil
}

func (s *decimalSum) addDecimal(v *apd.Decimal) {
	switch {
	case v.Form == apd.Finite:
		_, _ = exact.Add(&s.sum, &s.sum, v) // Exact addition of finite values cannot fail.
	case isNaN(v):
		s.nan = true
	case v.Negative:
		s.negative = true
	default:
		s.positive = true
	}
}

func (s *decimalSum) flush() {
	if s.small != 0 {
		_, _ = exact.Add(&s.sum, &s.sum, apd.New(s.small, 0))
		s.small = 0
	}
}

func (s *decimalSum) Result(*types.Context) (types.Datum, error) {
	if s.n == 0 {
		return types.DNull, nil
	}
	s.flush()
	switch {
	case s.nan || (s.positive && s.negative):
		return types.Decimal(numericNaN), nil
	case s.positive || s.negative:
		return types.Decimal(&apd.Decimal{Form: apd.Infinite, Negative: s.negative}), nil
	}
	sum := new(apd.Decimal).Set(&s.sum)
	fixZero(sum)
	if !s.average {
		return types.Decimal(sum), nil
	}
	average, err := types.DivideNumeric(sum, apd.New(s.n, 0))
	if err != nil {
		return types.DNull, err
	}
	return types.Decimal(average), nil
}

func (s *decimalSum) MemoryBytes() int64 { return int64(unsafe.Sizeof(*s)) + coefficientBytes(&s.sum) }

func (s *decimalSum) Merge(_ *types.Context, o types.Accumulator) error {
	other := o.(*decimalSum)
	other.flush()
	s.n += other.n
	s.addDecimal(&other.sum)
	s.nan, s.positive, s.negative = s.nan || other.nan, s.positive || other.positive, s.negative || other.negative
	return nil
}

// floatSum adds floats in input order. If single is set, it rounds each step to float4.
type floatSum struct {
	single, average bool
	n               int64
	sum             float64
}

func (s *floatSum) Add(_ *types.Context, a []types.Datum) error {
	s.n++
	return s.add(a[0].Float())
}

func (s *floatSum) add(v float64) error {
	sum := s.sum + v
	if s.single {
		sum = float64(float32(sum))
	}
	if math.IsInf(sum, 0) && !math.IsInf(s.sum, 0) && !math.IsInf(v, 0) {
		return errOverflow()
	}
	s.sum = sum
	return nil
}

func (s *floatSum) Result(*types.Context) (types.Datum, error) {
	switch {
	case s.n == 0:
		return types.DNull, nil
	case s.average:
		return types.Float(s.sum / float64(s.n)), nil
	}
	return types.Float(s.sum), nil
}

func (s *floatSum) MemoryBytes() int64 { return int64(unsafe.Sizeof(*s)) }

func (s *floatSum) Merge(_ *types.Context, o types.Accumulator) error {
	other := o.(*floatSum)
	s.n += other.n
	return s.add(other.sum)
}

type intervalSum struct {
	average bool
	n       int64
	sum     datetime.Interval
}

func (s *intervalSum) Add(_ *types.Context, a []types.Datum) error {
	s.n++
	return s.add(a[0].Interval())
}

func (s *intervalSum) add(v datetime.Interval) (err error) {
	s.sum, err = datetime.AddIntervals(s.sum, v)
	return err
}

func (s *intervalSum) Result(*types.Context) (types.Datum, error) {
	switch {
	case s.n == 0:
		return types.DNull, nil
	case s.average:
		v, err := datetime.DivideInterval(s.sum, float64(s.n))
		return types.IntervalOf(v), err
	}
	return types.IntervalOf(s.sum), nil
}

func (s *intervalSum) MemoryBytes() int64 { return int64(unsafe.Sizeof(*s)) }

func (s *intervalSum) Merge(_ *types.Context, o types.Accumulator) error {
	other := o.(*intervalSum)
	s.n += other.n
	return s.add(other.sum)
}

// extremum implements min and max.
type extremum struct {
	t    *types.T
	sign int
	some bool
	best types.Datum
}

func (e *extremum) Add(ctx *types.Context, a []types.Datum) error {
	order := 1
	if e.some && e.t.Family == types.TupleFamily {
		err := types.CheckOrdered(e.t, a[0], e.best)
		if err != nil {
			return err
		}
	}
	if e.some {
		ascending, err := ctx.Compare(e.t, a[0], e.best)
		if err != nil {
			return err
		}
		order = ascending * e.sign
	}
	// As in PostgreSQL, the last of equal values is the result, except for the type character.
	if order > 0 || (order == 0 && e.t.OID != types.BPCharOID) {
		e.best, e.some = a[0], true
	}
	return nil
}

func (e *extremum) Result(*types.Context) (types.Datum, error) {
	if !e.some {
		return types.DNull, nil
	}
	return e.best, nil
}

func (e *extremum) MemoryBytes() int64 { return int64(unsafe.Sizeof(*e)) + int64(len(e.best.S)) }

func (e *extremum) Merge(ctx *types.Context, o types.Accumulator) error {
	if other := o.(*extremum); other.some {
		return e.Add(ctx, []types.Datum{other.best})
	}
	return nil
}

// bitFold implements the bitwise and Boolean aggregates.
type bitFold struct {
	fold  func(a, b int64) int64
	some  bool
	value int64
}

func (f *bitFold) Add(_ *types.Context, a []types.Datum) error {
	f.add(a[0].I)
	return nil
}

func (f *bitFold) add(v int64) {
	if f.some {
		v = f.fold(f.value, v)
	}
	f.value, f.some = v, true
}

func (f *bitFold) Result(*types.Context) (types.Datum, error) {
	if !f.some {
		return types.DNull, nil
	}
	return types.Int(f.value), nil
}

func (f *bitFold) MemoryBytes() int64 { return int64(unsafe.Sizeof(*f)) }

func (f *bitFold) Merge(_ *types.Context, o types.Accumulator) error {
	if other := o.(*bitFold); other.some {
		f.add(other.value)
	}
	return nil
}

// textJoin implements string_agg.
type textJoin struct {
	some bool
	b    []byte
}

func (j *textJoin) Add(_ *types.Context, a []types.Datum) error {
	if a[0].Null {
		return nil
	}
	if j.some && !a[1].Null {
		j.b = append(j.b, a[1].S...)
	}
	if len(j.b)+len(a[0].S) > types.MaxValueBytes {
		return errTooLong()
	}
	j.some, j.b = true, append(j.b, a[0].S...)
	return nil
}

func (j *textJoin) Result(*types.Context) (types.Datum, error) {
	if !j.some {
		return types.DNull, nil
	}
	return types.String(string(j.b)), nil
}

func (j *textJoin) MemoryBytes() int64 { return int64(unsafe.Sizeof(*j)) + int64(cap(j.b)) }

// coefficientBytes estimates the memory of a numeric's digits.
func coefficientBytes(d *apd.Decimal) int64 { return int64(d.Coeff.BitLen()/8) + 8 }

// firstValue implements any_value.
type firstValue struct{ value types.Datum }

func (f *firstValue) Add(_ *types.Context, a []types.Datum) error {
	if f.value.Null {
		f.value = a[0]
	}
	return nil
}

func (f *firstValue) Merge(ctx *types.Context, other types.Accumulator) error {
	return f.Add(ctx, []types.Datum{other.(*firstValue).value})
}

func (f *firstValue) Result(*types.Context) (types.Datum, error) { return f.value, nil }

func (f *firstValue) MemoryBytes() int64 { return int64(f.value.Size()) }
