package types

import (
	"strings"
	"unsafe"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairndb/cairn/sql/types/limit"
)

// SmallValueBytes is how much one expression may use without asking the Budget, so that ordinary queries do not
// contend for it.
const SmallValueBytes = 256 << 10

// DatumBytes is the size of the Datum struct, which is the minimum memory per array element.
const DatumBytes = int64(unsafe.Sizeof(Datum{}))

// Size estimates the memory to which a datum refers. Memory that the elements of an array share counts for each
// of them, because they are copied separately when the array is printed or stored.
func (d Datum) Size() int64 {
	if d.Ref == nil {
		return int64(len(d.S))
	}
	return RefSize(d.Ref)
}

// detach replaces each string in a function's result that is a part of a long argument with a copy, so that Size covers
// the memory that the result keeps alive.
func (d *Datum) detach(args []Datum) {
	for i := range args {
		if len(args[i].S) > unguardedBytes {
			d.detachFrom(args[i].S)
		}
	}
}

func (d *Datum) detachFrom(whole string) {
	var elems []Datum
	switch v := d.Ref.(type) {
	case nil:
		offset := uintptr(unsafe.Pointer(unsafe.StringData(d.S))) - uintptr(unsafe.Pointer(unsafe.StringData(whole)))
		if offset < uintptr(len(whole)) && len(d.S) < len(whole) {
			d.S = strings.Clone(d.S)
		}
	case *Array:
		elems = v.Elems
	case *Tuple:
		elems = v.Elems
	case *Range:
		v.Lower.Value.detachFrom(whole)
		v.Upper.Value.detachFrom(whole)
	}
	for i := range elems {
		elems[i].detachFrom(whole)
	}
}

// RefSize estimates the memory of the value in Datum.Ref: a numeric, interval, range, array or record. The estimate is
// never much less than the length of the value's text form, so that charging a value to a budget also covers printing
// it.
func RefSize(ref any) int64 { return refSize(ref, 0) }

// refSize is RefSize for a value that lies within depth arrays and records.
func refSize(ref any, depth int) int64 {
	const header = 64
	switch v := ref.(type) {
	case nil:
		return 0
	case *apd.Decimal:
		const shortDigits, bitsPerDigit = 40, 3
		return header + max(int64(v.Coeff.BitLen()/bitsPerDigit)-shortDigits, -int64(v.Exponent)-shortDigits, 0)
	case *Array:
		if depth == 0 {
			return header + v.sizeOfElements()
		}
		return header + elementsSize(v.Elems, depth+1)
	case *Tuple:
		return header + elementsSize(v.Elems, depth+1)
	case *Range:
		return 2*header + v.Lower.Value.Size() + v.Upper.Value.Size()
	case *Multirange:
		bytes := int64(header)
		for _, r := range v.Ranges {
			bytes += refSize(r, depth)
		}
		return bytes
	case LazyArray:
		if depth == 0 {
			return header + v.Size()
		}
		return max(header+v.Size(), refSize(v.Decode(), depth))
	}
	return header
}

func elementsSize(elems []Datum, depth int) int64 {
	// The text form of a nested value doubles the quotes and backslashes within it at each level of nesting, so it
	// grows exponentially with depth. That growth is counted for values nested more than shallow levels deep. deepest
	// and tooLarge keep the arithmetic from overflowing.
	const shallow, deepest, tooLarge = 2, 30, 1 << 50
	bytes := DatumBytes * int64(len(elems))
	for i := range elems {
		e := &elems[i]
		bytes += int64(len(e.S))
		if e.Ref != nil {
			bytes += refSize(e.Ref, depth)
		}
		if depth > shallow {
			bytes += int64(1+strings.Count(e.S, `"`)+strings.Count(e.S, `\`)) << min(depth, deepest)
		}
		if bytes > tooLarge {
			return tooLarge
		}
	}
	return bytes
}

// Reserve announces that the running call is about to use n bytes in total, including its earlier reservations. It
// fails with 53200 if the budget does not have them. A function whose result or working memory can be much larger than
// its arguments calls it before allocating. Without a Reservation, the bytes must be available but are not held. Unless
// n is small, Reserve also fails if the statement has been canceled, so a loop that calls it needs no other check.
func (c *Context) Reserve(n int64) error {
	if n <= SmallValueBytes || c == nil {
		return nil
	}
	return c.reserve(n)
}

// Hold charges n bytes until release is called, or fails with 53200. Unlike Reserve, it also works outside the call of
// a function. c may be nil.
func (c *Context) Hold(n int64) (release func(), _ error) {
	if n <= SmallValueBytes || c == nil {
		return func() {}, nil
	}
	held := &limit.Reservation{}
	return held.Release, held.Reserve(c.Budget, n)
}

// step is like Reserve, but checks for cancellation even if n is small. It is for loops whose iterations can be slow
// although they use little memory.
func (c *Context) step(n int64) error {
	if err := c.Interrupted(); err != nil {
		return err
	}
	return c.Reserve(n)
}

// ReserveFor adds the size of field to the running total *total, and reserves the new total. Code that builds a row
// from text calls it for each field, because a short input can become a large value: char(n) is padded, and a numeric's
// exponent is expanded.
func (c *Context) ReserveFor(field Datum, total *int64) error {
	*total += field.Size()
	return c.Reserve(*total)
}

func (c *Context) reserve(n int64) error {
	if err := c.Interrupted(); err != nil {
		return err
	}
	if c.Abandoned != nil {
		if err := c.Abandoned.wait(c.Statement()); err != nil {
			return err
		}
	}
	r := c.Reservation
	if r == nil {
		r = &limit.Reservation{}
		defer r.Release()
	}
	return r.Reserve(c.Budget, n)
}
