package incremental

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// Function is an aggregate function that a view can maintain.
type Function uint8

// The aggregate functions.
const (
	Count Function = iota
	Sum
	Average
	Min
	Max
)

var functions = map[types.Meaning]Function{
	types.Count: Count, types.Sum: Sum, types.Average: Average, types.Min: Min, types.Max: Max,
}

// Aggregate is a call of an aggregate function in a view's query.
type Aggregate struct {
	Function Function
	// Input and Result are the types of the argument and of the result.
	Input, Result *types.T
	// Number identifies the aggregate's terms in a State, or its input rows. It starts at 1. Calls of min and max with
	// the same input share their number.
	Number int
}

// NewAggregate returns the Aggregate for a function, without its Number. If the function cannot be maintained exactly,
// it returns the reason instead.
func NewAggregate(f *types.Bound, input *types.T) (_ Aggregate, reason string) {
	function, ok := functions[f.Meaning]
	if !ok {
		return Aggregate{}, "the aggregate function " + cmp.Or(f.RoutineName, f.Name)
	}
	if function == Sum || function == Average {
		switch input = f.Args[0]; input.OID {
		case types.Int2OID, types.Int4OID, types.Int8OID, types.NumericOID, types.MoneyOID, types.IntervalOID:
		default:
			return Aggregate{}, f.Name + " of type " + input.String()
		}
	}
	return Aggregate{Function: function, Input: input, Result: f.Return}, ""
}

// KeepsInputs reports whether the aggregate is min or max, which have input rows and no terms.
func (a Aggregate) KeepsInputs() bool { return a.Function >= Min }

// State holds the counts and sums of a multiset of rows, in which a row can occur a negative number of times. States
// add up exactly and in any order. The zero value is the state of no rows.
type State struct {
	terms []term // sorted, and none of them is zero
}

// term is the number and the sum of one class of an aggregate's inputs. The term of aggregate 0 counts the rows.
//
// The class of a finite numeric is its exponent, because the scale of a sum is the largest among the inputs that
// remain. Its total counts units of the last digit. An interval has a term for each of its three fields.
type term struct {
	aggregate, class, count int64
	total                   apd.BigInt
}

// The classes of the numerics that are not finite.
const (
	notANumber = math.MaxInt32 + 1 + iota
	positiveInfinity
	negativeInfinity
)

// IsEmpty reports whether s is the zero value.
func (s *State) IsEmpty() bool { return len(s.terms) == 0 }

// add adds a term, which it does not retain.
func (s *State) add(t *term) {
	i := 0
	for i < len(s.terms) && cmp.Or(s.terms[i].aggregate-t.aggregate, s.terms[i].class-t.class) < 0 {
		i++
	}
	if i == len(s.terms) || s.terms[i].aggregate != t.aggregate || s.terms[i].class != t.class {
		s.terms = slices.Insert(s.terms, i, term{aggregate: t.aggregate, class: t.class})
	}
	sum := &s.terms[i]
	sum.count += t.count
	if sum.total.Add(&sum.total, &t.total); sum.count == 0 && sum.total.Sign() == 0 {
		s.terms = slices.Delete(s.terms, i, i+1)
	}
}

// AddRow adds a row with the given inputs of the aggregates if sign is 1, and subtracts it if sign is -1.
func (s *State) AddRow(sign int64, aggregates []Aggregate, inputs []types.Datum) {
	s.add(&term{count: sign})
	for i, a := range aggregates {
		if inputs[i].Null || a.KeepsInputs() {
			continue
		}
		t := term{aggregate: int64(a.Number), count: sign}
		switch {
		case a.Function == Count:
			s.add(&t)
		case a.Input.Family == types.IntervalFamily && inputs[i].Interval().Infinity() != 0:
			t.class = positiveInfinity
			if inputs[i].Interval().Infinity() < 0 {
				t.class = negativeInfinity
			}
			s.add(&t)
		case a.Input.Family == types.IntervalFamily:
			v := inputs[i].Interval()
			for class, field := range [...]int64{int64(v.Months), int64(v.Days), v.Micros} {
				t.class = int64(class)
				t.total.SetInt64(field)
				s.addSigned(&t, sign < 0)
			}
		case a.Input.Family == types.DecimalFamily:
			v := inputs[i].Decimal()
			t.class = classOf(v)
			if v.Form == apd.Finite {
				t.total.Set(&v.Coeff)
			}
			s.addSigned(&t, v.Negative != (sign < 0))
		default:
			t.total.SetInt64(inputs[i].I)
			s.addSigned(&t, sign < 0)
		}
	}
}

func (s *State) addSigned(t *term, negate bool) {
	if negate && t.total.Sign() != 0 {
		t.total.Neg(&t.total)
	}
	s.add(t)
}

func classOf(v *apd.Decimal) int64 {
	switch {
	case v.Form == apd.Finite:
		return int64(v.Exponent)
	case v.Form != apd.Infinite:
		return notANumber
	case v.Negative:
		return negativeInfinity
	}
	return positiveInfinity
}

// Encode returns the stored form of s. Each term has four varints: its aggregate, its class, its count, and the length
// of its total, which is negated for a negative total. They are followed by the total's magnitude in big-endian order.
func (s *State) Encode() string {
	var b []byte
	for i := range s.terms {
		t := &s.terms[i]
		magnitude := t.total.Bytes()
		for _, n := range [...]int64{t.aggregate, t.class, t.count, int64(t.total.Sign() * len(magnitude))} {
			b = binary.AppendVarint(b, n)
		}
		b = append(b, magnitude...)
	}
	return string(b)
}

// AddEncoded adds the state that Encode has returned. A malformed one causes error XX001.
func (s *State) AddEncoded(encoded string) error {
	return eachTerm(encoded, func(int64) bool { return true }, s.add)
}

// eachTerm calls visit for the terms of the wanted aggregates in an encoded state.
func eachTerm(encoded string, wanted func(aggregate int64) bool, visit func(*term)) error {
	var t term
	for b := []byte(encoded); len(b) > 0; {
		var fields [4]int64
		for i := range fields {
			var n int
			fields[i], n = binary.Varint(b)
			if n <= 0 {
				return errMalformed()
			}
			b = b[n:]
		}
		length := max(fields[3], -fields[3])
		if length < 0 || length > int64(len(b)) {
			return errMalformed()
		}
		if wanted(fields[0]) {
			t.aggregate, t.class, t.count = fields[0], fields[1], fields[2]
			if t.total.SetBytes(b[:length]); fields[3] < 0 {
				t.total.Neg(&t.total)
			}
			visit(&t)
		}
		b = b[length:]
	}
	return nil
}

func errMalformed() error {
	return pgerror.New(pgerror.DataCorrupted, "an incremental materialized view has a malformed aggregate state").
		WithHint("Use REFRESH MATERIALIZED VIEW to compute the view again.")
}

// CountRows returns the number of rows in an encoded state, which is negative if it subtracts more than it adds. A
// malformed state causes error XX001.
func CountRows(encoded string) (int64, error) { return countOf(encoded, 0) }

// countOf returns the number of an aggregate's inputs in an encoded state, or the number of rows for aggregate 0.
func countOf(encoded string, aggregate int) (count int64, _ error) {
	err := eachTerm(encoded, func(a int64) bool { return a == int64(aggregate) }, func(t *term) { count += t.count })
	return count, err
}

// result computes a count, sum or average from an encoded state. It returns error 22003 or 22008 if a sum does not fit
// its type.
func (a Aggregate) result(encoded string) (types.Datum, error) {
	if a.Function == Count {
		count, err := countOf(encoded, a.Number)
		return types.Int(count), err
	}
	var own State
	err := eachTerm(encoded, func(aggregate int64) bool { return aggregate == int64(a.Number) }, own.add)
	switch {
	case err != nil || own.IsEmpty():
		return types.DNull, err
	case a.Input.Family == types.IntervalFamily:
		return a.intervalResult(own.terms)
	case a.Result.Family == types.DecimalFamily:
		return a.numericResult(own.terms)
	case !own.terms[0].total.IsInt64():
		return types.DNull, pgerror.Newf(pgerror.NumericValueOutOfRange, "%s out of range", a.Result.String())
	}
	return types.Int(own.terms[0].total.Int64()), nil
}

func (a Aggregate) numericResult(terms []term) (_ types.Datum, err error) {
	sum, count := new(apd.Decimal), int64(0)
	for i := 0; i < len(terms) && err == nil; i++ {
		t, part := &terms[i], new(apd.Decimal)
		switch t.class {
		case notANumber:
			part.Form = apd.NaN
		case positiveInfinity, negativeInfinity:
			part.Form, part.Negative = apd.Infinite, t.class == negativeInfinity
		default:
			part.Coeff.Abs(&t.total)
			part.Exponent, part.Negative = int32(t.class), t.total.Sign() < 0
		}
		count += t.count
		sum, err = types.AddNumeric(sum, part)
	}
	if err == nil && a.Function == Average {
		sum, err = types.DivideNumeric(sum, types.NumericFromInt(count))
	}
	return types.Decimal(sum), err
}

func (a Aggregate) intervalResult(terms []term) (types.Datum, error) {
	var infinite datetime.Interval
	for i := range terms {
		var err error
		switch terms[i].class {
		case positiveInfinity:
			infinite, err = datetime.AddIntervals(infinite, datetime.InfiniteInterval(1))
		case negativeInfinity:
			infinite, err = datetime.AddIntervals(infinite, datetime.InfiniteInterval(-1))
		}
		if err != nil {
			return types.DNull, err
		}
	}
	if infinite.Infinity() != 0 {
		return types.IntervalOf(infinite), nil
	}
	var fields [3]int64
	if len(terms) != len(fields) {
		return types.DNull, errMalformed()
	}
	for i := range fields {
		if !terms[i].total.IsInt64() {
			return types.DNull, pgerror.New(pgerror.DatetimeFieldOverflow, "interval out of range")
		}
		fields[i] = terms[i].total.Int64()
	}
	v, err := datetime.NewInterval(fields[0], fields[1], fields[2])
	if err == nil && a.Function == Average {
		v, err = datetime.DivideInterval(v, float64(terms[0].count))
	}
	return types.IntervalOf(v), err
}
