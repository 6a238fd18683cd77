package types

import "unsafe"

// Budget is the memory from which large values are taken. It is safe for concurrent use.
type Budget interface {
	// Grow takes n bytes, or takes nothing and fails with 53200.
	Grow(n int64) error
	// Shrink gives n bytes back.
	Shrink(n int64)
}

// SmallValueBytes is how much one expression may use without asking the Budget, so that ordinary queries do not
// contend for it.
const SmallValueBytes = 256 << 10

// DatumBytes is the size of a Datum, and so the least that an element of an array takes.
const DatumBytes = int64(unsafe.Sizeof(Datum{}))

// Size estimates the memory to which a datum refers. Memory that the elements of an array share counts for each
// of them, because they are copied separately when the array is printed or stored.
func (d Datum) Size() int64 {
	if d.Ref == nil {
		return int64(len(d.S))
	}
	return RefSize(d.Ref)
}

// RefSize estimates the memory of a numeric, interval, array or record.
func RefSize(ref any) int64 {
	bytes := int64(64)
	var elems []Datum
	switch v := ref.(type) {
	case nil:
		return 0
	case *Array:
		elems = v.Elems
	case *Tuple:
		elems = v.Elems
	}
	for i := range elems {
		bytes += DatumBytes + elems[i].Size()
	}
	return bytes
}

// Reservation is the part of a Budget that one expression holds: the results that it keeps, and the memory that its
// running call has reserved. The caller of a function owns it, puts it in Context.Reservation for the call, and must
// release it. The zero value holds nothing. It is not safe for concurrent use.
type Reservation struct {
	budget     Budget
	kept, held int64
}

// Reserve announces that the running call is about to use n bytes in all, including what it has reserved before. It
// fails with 53200 if the budget does not have them. A function whose result or working memory can be much larger
// than its arguments calls it before it allocates. Without a Reservation, the bytes must be available but are not held.
func (c *Context) Reserve(n int64) error {
	if n <= SmallValueBytes || c == nil {
		return nil
	}
	return c.reserve(n)
}

func (c *Context) reserve(n int64) error {
	r := c.Reservation
	if r == nil {
		r = &Reservation{}
		defer r.Release()
	}
	return r.hold(c.Budget, r.kept+n)
}

// hold raises the reservation to n bytes.
func (r *Reservation) hold(budget Budget, n int64) error {
	if n <= r.held || budget == nil {
		return nil
	}
	if err := budget.Grow(n - r.held); err != nil {
		return err
	}
	r.budget, r.held = budget, n
	return nil
}

// Keep records that the results of the calls so far take n bytes in all. It fails with 53200 if the budget does not
// have them.
func (r *Reservation) Keep(budget Budget, n int64) error {
	r.kept = n
	return r.hold(budget, n)
}

// IsEmpty reports whether the reservation holds nothing.
func (r *Reservation) IsEmpty() bool { return r.held == 0 }

// Trim gives back the working memory of finished calls, and goes on holding their results.
func (r *Reservation) Trim() {
	if r.held > r.kept {
		r.budget.Shrink(r.held - r.kept)
		r.held = r.kept
	}
}

// Release gives everything back.
func (r *Reservation) Release() {
	r.kept = 0
	r.Trim()
}
