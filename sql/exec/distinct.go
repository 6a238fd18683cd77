package exec

import (
	"context"

	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
)

// uniqueRows returns the first row for each distinct value of some columns. When its hash table reaches the memory
// limit, rows with new values are spilled and processed after the end of the input.
type uniqueRows struct {
	on        []int     // positions of the distinct columns in the input
	store     *rowStore // the distinct values returned so far
	table     *hashTable
	spill     *partitions
	keys      []*vector.Vector
	selection []int32
	overflow  overflowRows
	out       vector.Batch
	peak      int64 // in bytes
}

// overflowRows collects the rows of a batch that must be spilled, with their hashes.
type overflowRows struct {
	positions []int32
	hashes    []uint64
}

func (l *overflowRows) reset() { l.positions, l.hashes = l.positions[:0], l.hashes[:0] }

func (l *overflowRows) add(i int, hash uint64) {
	l.positions, l.hashes = append(l.positions, int32(i)), append(l.hashes, hash)
}

func (l *overflowRows) rows() rows { return rows{l.positions, len(l.positions)} }

func newUniqueRows(rt *runtime, ts []*types.T, on []int) *uniqueRows {
	u := &uniqueRows{on: on, spill: newPartitions(rt, ts)}
	var keys []*types.T
	for _, p := range on {
		keys = append(keys, ts[p])
	}
	u.store = newRowStore(rt, keys)
	u.table = newHashTable(u.store, firstNumbers(len(on)))
	return u
}

// firstNumbers returns 0, 1, … n - 1.
func firstNumbers(n int) []int {
	all := make([]int, n)
	for i := range all {
		all[i] = i
	}
	return all
}

func (u *uniqueRows) forget() {
	u.peak = max(u.peak, u.store.account.used)
	u.store.reset()
	u.table.reset()
}

func (u *uniqueRows) reset() {
	u.forget()
	u.spill.reset()
	u.peak = 0
}

func (u *uniqueRows) details() []string {
	return u.spill.hashDetails(max(u.peak, u.store.account.used))
}

// next returns the next distinct rows, or nil at the end. It calls input for more rows.
func (u *uniqueRows) next(
	ctx context.Context, input func(context.Context) (*vector.Batch, error),
) (*vector.Batch, error) {
	for {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		var b *vector.Batch
		var err error
		if u.spill.reading() {
			b, err = u.spill.read(0)
		} else {
			b, err = input(ctx)
		}
		if err != nil {
			return nil, err
		}
		if b == nil {
			u.forget()
			if more, err := u.spill.next(); err != nil || !more {
				return nil, err
			}
			continue
		}
		if err := u.filter(b); err != nil {
			return nil, err
		}
		if len(u.selection) > 0 {
			u.out = vector.Batch{Columns: b.Columns, Length: len(u.selection), Selection: u.selection}
			return &u.out, nil
		}
	}
}

// filter selects the rows of a batch that have not been seen before.
func (u *uniqueRows) filter(b *vector.Batch) error {
	u.keys = pick(u.keys, b, u.on)
	u.selection = u.selection[:0]
	hashes := u.table.hash(u.keys, rowsOf(b))
	if u.spill.active {
		u.overflow.reset()
		for n := range b.Length {
			if i := b.Row(n); u.table.first(u.keys, i, hashes[n]) < 0 {
				u.overflow.add(i, hashes[n])
			}
		}
		return u.spill.put(0, b.Columns, u.overflow.rows(), u.overflow.hashes)
	}
	for n := range b.Length {
		if _, added := u.table.findOrAdd(u.keys, u.keys, b.Row(n), hashes[n]); added {
			u.selection = append(u.selection, int32(b.Row(n)))
		}
	}
	fits, err := u.store.fits()
	u.spill.active = !fits
	return err
}

// distinctRows executes plan.DistinctRows.
type distinctRows struct {
	Operator
	*uniqueRows
	ordered bool
}

func (b *builder) distinctRows(n *plan.DistinctRows) (Operator, schema, error) {
	op, s, err := b.build(n.Input)
	if err != nil {
		return nil, nil, err
	}
	on, err := s.positions(n.On)
	if err != nil {
		return nil, nil, err
	}
	d := &distinctRows{Operator: op, uniqueRows: newUniqueRows(b.rt, s.types(), on), ordered: n.Ordered}
	return d, s, nil
}

func (d *distinctRows) Open(ctx context.Context) error {
	d.reset()
	return d.Operator.Open(ctx)
}

func (d *distinctRows) Next(ctx context.Context) (*vector.Batch, error) {
	if !d.ordered {
		return d.next(ctx, d.Operator.Next)
	}
	for {
		b, err := d.Operator.Next(ctx)
		if err != nil || b == nil {
			return nil, err
		}
		d.firstOfRuns(b)
		if len(d.selection) > 0 {
			d.out = vector.Batch{Columns: b.Columns, Length: len(d.selection), Selection: d.selection}
			return &d.out, nil
		}
	}
}

// firstOfRuns selects the rows of sorted input that differ from their predecessor.
func (d *distinctRows) firstOfRuns(b *vector.Batch) {
	d.keys = pick(d.keys, b, d.on)
	d.selection = d.selection[:0]
	for n := range b.Length {
		i := b.Row(n)
		if d.store.length > 0 && equalRow(d.keys, i, d.store, 0) {
			continue
		}
		d.store.reset()
		d.store.appendRow(d.keys, i)
		d.selection = append(d.selection, int32(i))
	}
}

// details returns EXPLAIN ANALYZE's lines about the hash table.
func (d *distinctRows) details() []string {
	if d.ordered {
		return nil
	}
	return d.uniqueRows.details()
}

func (d *distinctRows) Close() error {
	d.reset()
	return d.Operator.Close()
}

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
	if err := ctx.Err(); err != nil {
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
