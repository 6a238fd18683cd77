package exec

import (
	"context"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// setOperation executes UNION, INTERSECT and EXCEPT. It compares whole rows and treats NULLs as equal.
//
//	UNION ALL           the left input, then the right input
//	UNION               the same without duplicates
//	INTERSECT, EXCEPT   counts the right rows in a hash table, then returns
//	                    the left rows that the counts allow
//
// Rows of either input that do not fit in the hash table are spilled.
type setOperation struct {
	rt          *runtime
	operator    plan.SetOperator
	all         bool
	left, right Operator
	leftColumns []int
	rightCols   []int
	onRight     bool
	columns     []*vector.Vector
	picked      vector.Batch
	union       *uniqueRows // for UNION

	store     *rowStore // for INTERSECT and EXCEPT
	table     *hashTable
	counts    []int64     // occurrences in the right input; -1 if already returned
	spill     *partitions // indexed by rightSide and leftSide
	built     bool
	overflow  overflowRows
	selection []int32
	out       vector.Batch
}

// These constants index the sides of setOperation.spill and hashJoin.spill. The right side is read first.
const (
	rightSide = iota
	leftSide
)

func (b *builder) setOperation(n *plan.SetOperation) (Operator, schema, error) {
	left, leftSchema, err := b.build(n.Left)
	if err != nil {
		return nil, nil, err
	}
	right, rightSchema, err := b.build(n.Right)
	if err != nil {
		return nil, nil, err
	}
	o := &setOperation{rt: b.rt, operator: n.Operator, all: n.All, left: left, right: right}
	if o.leftColumns, err = leftSchema.positions(n.LeftColumns); err != nil {
		return nil, nil, err
	}
	if o.rightCols, err = rightSchema.positions(n.RightColumns); err != nil {
		return nil, nil, err
	}
	s := b.schemaOf(n.Columns)
	switch {
	case n.Order != nil:
		u := &mergeUnion{rt: b.rt, out: vector.Batch{Columns: newVectors(s.types())}}
		u.sides = [2]mergeInput{{Operator: left, positions: o.leftColumns}, {Operator: right, positions: o.rightCols}}
		u.keys, err = sortKeys(n.Order, s)
		return u, s, err
	case n.Operator != plan.Union:
		o.store = newRowStore(b.rt, s.types())
		o.store.slot += 8 // counts
		o.table = newHashTable(o.store, firstNumbers(len(s)))
		o.spill = newPartitions(b.rt, s.types(), s.types())
	case !n.All:
		o.union = newUniqueRows(b.rt, s.types(), firstNumbers(len(s)))
	}
	return o, s, nil
}

func (o *setOperation) reset() {
	if o.union != nil {
		o.union.reset()
	}
	if o.spill != nil {
		o.forget()
		o.spill.reset()
	}
}

func (o *setOperation) forget() {
	o.store.reset()
	o.table.reset()
	o.counts = o.counts[:0]
}

func (o *setOperation) Open(ctx context.Context) error {
	o.reset()
	o.onRight, o.built = false, false
	// UNION opens its right input only when it reaches it, because opening evaluates expressions.
	if err := o.left.Open(ctx); err != nil || o.operator == plan.Union {
		return err
	}
	return o.right.Open(ctx)
}

func (o *setOperation) Next(ctx context.Context) (*vector.Batch, error) {
	switch {
	case o.operator != plan.Union:
		return o.nextCounted(ctx)
	case o.all:
		return o.both(ctx)
	default:
		return o.union.next(ctx, o.both)
	}
}

// both returns the left side's rows, then the right side's.
func (o *setOperation) both(ctx context.Context) (*vector.Batch, error) {
	if !o.onRight {
		b, err := o.pick(ctx, o.left, o.leftColumns)
		if b != nil || err != nil {
			return b, err
		}
		o.onRight = true
		if err := o.right.Open(ctx); err != nil {
			return nil, err
		}
	}
	return o.pick(ctx, o.right, o.rightCols)
}

// pick returns the next rows of an input, projected to the result's columns.
func (o *setOperation) pick(ctx context.Context, from Operator, columns []int) (*vector.Batch, error) {
	b, err := from.Next(ctx)
	if err != nil || b == nil {
		return nil, err
	}
	o.columns = pick(o.columns, b, columns)
	o.picked = vector.Batch{Columns: o.columns, Length: b.Length, Selection: b.Selection}
	return &o.picked, nil
}

// side returns the next rows of an input, or of the partition that is being read.
func (o *setOperation) side(ctx context.Context, side int) (*vector.Batch, error) {
	if err := budget.Check(ctx); err != nil {
		return nil, err
	}
	switch {
	case o.spill.reading():
		return o.spill.read(side)
	case side == rightSide:
		return o.pick(ctx, o.right, o.rightCols)
	default:
		return o.pick(ctx, o.left, o.leftColumns)
	}
}

func (o *setOperation) nextCounted(ctx context.Context) (*vector.Batch, error) {
	for {
		if !o.built {
			if err := o.count(ctx); err != nil {
				return nil, err
			}
			o.built = true
		}
		b, err := o.side(ctx, leftSide)
		if err != nil {
			return nil, err
		}
		if b == nil {
			o.forget()
			if more, err := o.spill.next(); err != nil || !more {
				return nil, err
			}
			o.built = false
			continue
		}
		if err := o.filter(b); err != nil {
			return nil, err
		}
		if len(o.selection) > 0 {
			o.out = vector.Batch{Columns: b.Columns, Length: len(o.selection), Selection: o.selection}
			return &o.out, nil
		}
	}
}

// count reads the right input and counts the occurrences of each row.
func (o *setOperation) count(ctx context.Context) error {
	for {
		b, err := o.side(ctx, rightSide)
		if err != nil || b == nil {
			return err
		}
		hashes := o.table.hash(b.Columns, rowsOf(b))
		if o.spill.active {
			o.overflow.reset()
			for n := range b.Length {
				i := b.Row(n)
				if row := o.table.first(b.Columns, i, hashes[n]); row >= 0 {
					o.counts[row]++
				} else {
					o.overflow.add(i, hashes[n])
				}
			}
			if err := o.spill.put(rightSide, b.Columns, o.overflow.rows(), o.overflow.hashes); err != nil {
				return err
			}
			continue
		}
		for n := range b.Length {
			row, added := o.table.findOrAdd(b.Columns, b.Columns, b.Row(n), hashes[n])
			if added {
				o.counts = append(o.counts, 0)
			}
			o.counts[row]++
		}
		fits, err := o.store.fits()
		if err != nil {
			return err
		}
		o.spill.active = !fits
	}
}

// filter selects the left rows of a batch that are part of the result.
func (o *setOperation) filter(b *vector.Batch) error {
	o.selection = o.selection[:0]
	o.overflow.reset()
	hashes := o.table.hash(b.Columns, rowsOf(b))
	for n := range b.Length {
		i := b.Row(n)
		row := o.table.first(b.Columns, i, hashes[n])
		switch {
		case row >= 0:
			if o.passes(row) {
				o.selection = append(o.selection, int32(i))
			}
		case o.spill.active:
			o.overflow.add(i, hashes[n])
		case o.operator == plan.Except:
			o.selection = append(o.selection, int32(i))
			if !o.all {
				// Remember the row, so that its duplicates are not returned.
				o.table.findOrAdd(b.Columns, b.Columns, i, hashes[n])
				o.counts = append(o.counts, -1)
			}
		}
	}
	if err := o.spill.put(leftSide, b.Columns, o.overflow.rows(), o.overflow.hashes); err != nil {
		return err
	}
	fits, err := o.store.fits()
	if !fits {
		o.spill.active = true
	}
	return err
}

// passes reports whether a left row that equals the given row of the store belongs to the result, and updates the
// count.
func (o *setOperation) passes(row int32) bool {
	count := &o.counts[row]
	if o.operator == plan.Except {
		if o.all && *count > 0 {
			*count--
			return false
		}
		return o.all
	}
	if *count <= 0 {
		return false
	}
	if o.all {
		*count--
	} else {
		*count = -1
	}
	return true
}

func (o *setOperation) Close() error {
	o.reset()
	err := o.left.Close()
	if e := o.right.Close(); err == nil {
		err = e
	}
	return err
}
