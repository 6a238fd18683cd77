package exec

import (
	"context"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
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
		if err := budget.Check(ctx); err != nil {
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
