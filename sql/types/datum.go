package types

import (
	"math"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/types/datetime"
)

// Datum is one SQL value, and is passed by value. It does not carry its type, which belongs to its expression or
// column. If Null is set, the other fields are ignored. Family says which field represents each type.
type Datum struct {
	I    int64
	S    string
	Ref  any
	Null bool
}

// DNull is the NULL value of every type.
var DNull = Datum{Null: true}

// Set copies a datum field by field. That is faster than an assignment if the fields of from have just been written,
// because the processor cannot serve the wide loads of an assignment from narrower stores that are still pending.
func (d *Datum) Set(from *Datum) { d.I, d.S, d.Ref, d.Null = from.I, from.S, from.Ref, from.Null }

// Bool returns a boolean datum.
func Bool(b bool) Datum {
	if b {
		return Datum{I: 1}
	}
	return Datum{}
}

// Int returns an integer, date, time or timestamp datum.
func Int(i int64) Datum { return Datum{I: i} }

// Float returns a float datum.
func Float(f float64) Datum { return Datum{I: int64(math.Float64bits(f))} }

// String returns a datum of a type of the bytes family.
func String(s string) Datum { return Datum{S: s} }

// Decimal returns a numeric datum; d must not change afterwards.
func Decimal(d *apd.Decimal) Datum { return Datum{Ref: d} }

// IntervalOf returns an interval datum.
func IntervalOf(v datetime.Interval) Datum { return Datum{Ref: &v} }

// ArrayOf returns an array datum; a must not change afterwards.
func ArrayOf(a *Array) Datum { return Datum{Ref: a} }

// TupleOf returns a row datum; t must not change afterwards.
func TupleOf(t *Tuple) Datum { return Datum{Ref: t} }

// Bool returns the value of a boolean datum that is not NULL.
func (d Datum) Bool() bool { return d.I != 0 }

// Float returns the value of a float datum that is not NULL.
func (d Datum) Float() float64 { return math.Float64frombits(uint64(d.I)) }

// Decimal returns the value of a numeric datum that is not NULL; it must not
// be changed.
func (d Datum) Decimal() *apd.Decimal { return d.Ref.(*apd.Decimal) }

// Interval returns the value of an interval datum that is not NULL.
func (d Datum) Interval() datetime.Interval { return *d.Ref.(*datetime.Interval) }

// Array returns the value of an array datum that is not NULL.
func (d Datum) Array() *Array {
	if a, ok := d.Ref.(*Array); ok {
		return a
	}
	return d.Ref.(LazyArray).Decode()
}

// ArrayShape returns the Dims and Bounds of d.Array(), without decoding a stored array.
func (d Datum) ArrayShape() (dims, bounds []int32) {
	if a, ok := d.Ref.(*Array); ok {
		return a.Dims, a.Bounds
	}
	return d.Ref.(LazyArray).Shape()
}

// ArrayElement returns d.Array().Elems[i], without decoding all of a stored array.
func (d Datum) ArrayElement(i int) Datum {
	if a, ok := d.Ref.(*Array); ok {
		return a.Elems[i]
	}
	return d.Ref.(LazyArray).Element(i)
}

// Tuple returns the value of a row datum that is not NULL.
func (d Datum) Tuple() *Tuple { return d.Ref.(*Tuple) }

// Array is a PostgreSQL array. Dims has the length of each dimension and is empty for an empty array. Bounds has the
// lower bounds, and Elems the elements in row-major order.
type Array struct {
	Elem   *T
	Dims   []int32
	Bounds []int32
	Elems  []Datum

	// growth is set if the array results from appending. See setAppended.
	growth *arrayGrowth
	// elementBytes is the size of the elements, if growth.covers the array.
	elementBytes int64
}

// A LazyArray stands for an Array in Datum.Ref, and decodes its elements when they are first needed. Only the methods
// of Datum may tell the two apart. It is safe for concurrent use.
type LazyArray interface {
	Decode() *Array
	Shape() (dims, bounds []int32)
	Element(i int) Datum
	// Size returns the memory that it takes once it is decoded.
	Size() int64
}

// NewArray returns a one-dimensional array, or the empty array if there are no elements. It takes ownership of the
// slice.
func NewArray(element *T, elements []Datum) *Array {
	if len(elements) == 0 {
		return &Array{Elem: element}
	}
	return &Array{Elem: element, Dims: []int32{int32(len(elements))}, Bounds: []int32{1}, Elems: elements}
}

// TimeTZOf returns the timetz datum for a time of day in microseconds and an offset in seconds east of UTC.
func TimeTZOf(micros int64, offsetEast int) Datum {
	return Int(datetime.PackTimeTZ(micros, offsetEast))
}
