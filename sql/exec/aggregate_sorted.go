package exec

import (
	"slices"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// sortedAggregator implements aggregates with DISTINCT or ORDER BY, and those whose state is about as large as their
// input, such as array_agg. It sorts the rows by group and sort keys, spilling if necessary, and builds one group's
// state at a time when its result is requested. DISTINCT drops a row that equals the previous one. Without ORDER BY it
// sorts by the arguments, as PostgreSQL does.
type sortedAggregator struct {
	general  *generalAggregator
	sorter   *rowSorter // columns: group, direct arguments, arguments, sort keys
	distinct bool
	table    *hashTable // for DISTINCT: deduplicates the rows in memory
	inputs   []int      // positions in the batch of sorter's columns after the direct arguments
	groups   vector.Vector
	columns  []*vector.Vector
	width    int // number of arguments, including direct ones
	// anyOrder is set if the result does not depend on the row order and the states are small.
	anyOrder bool
	length   int  // number of groups
	added    bool // the rows have been added to general's states
	// These fields are used while result reads the sorted rows. The next row is row number at of batch. previous holds
	// the arguments of the row before it, so that DISTINCT can skip duplicates.
	batch    *vector.Batch
	at       int
	previous []types.Datum
	account  account // memory of the current group's state
}

// ignoresOrder reports whether the rows of an aggregate can be added in any order. A sum of floats depends on it, and
// the query's own order decides which of two equal values is the result of max.
func ignoresOrder(f *types.Bound, order []sortKey) bool {
	return f.Has(types.IgnoresOrder) && len(order) == 0 && f.Return.Family != types.FloatFamily
}

func newSortedAggregator(
	rt *runtime, general *generalAggregator, distinct bool, keys []sortKey, s schema,
) *sortedAggregator {
	a := &sortedAggregator{
		general: general, distinct: distinct, anyOrder: ignoresOrder(general.function, keys),
		width: len(general.direct) + len(general.arguments), account: account{rt: rt},
	}
	ts := []*types.T{types.Int8}
	for i := range general.direct {
		ts = append(ts, general.function.Args[i])
	}
	for _, p := range general.arguments {
		ts = append(ts, s[p].t)
		a.inputs = append(a.inputs, p)
	}
	order := []sortKey{{position: 0}}
	for _, k := range keys {
		at := slices.Index(general.arguments, k.position)
		if at < 0 {
			at = len(a.inputs)
			ts = append(ts, s[k.position].t)
			a.inputs = append(a.inputs, k.position)
		}
		order = append(order, sortKey{1 + len(general.direct) + at, k.descending, k.nullsFirst})
	}
	columns := []int{0}
	if distinct {
		for i := range general.arguments {
			order = append(order, sortKey{position: 1 + len(general.direct) + i})
			columns = append(columns, 1+len(general.direct)+i)
		}
	}
	a.sorter = newRowSorter(rt, ts, order, 0)
	if distinct {
		a.table = newHashTable(a.sorter.store, columns)
	}
	return a
}

func (a *sortedAggregator) grow(n int) { a.length = n }

func (a *sortedAggregator) add(b *vector.Batch, r rows, groups []int32) error {
	a.groups.Prepare(types.Int8, r.end())
	for n := range r.n {
		a.groups.Ints[r.at(n)] = int64(groups[n])
	}
	a.columns = append(a.columns[:0], &a.groups)
	for _, d := range a.general.direct {
		v, err := d.eval(b, r)
		if err != nil {
			return err
		}
		a.columns = append(a.columns, v)
	}
	for _, p := range a.inputs {
		a.columns = append(a.columns, b.Columns[p])
	}
	if a.table == nil {
		return a.sorter.add(a.columns, r)
	}
	keys := make([]*vector.Vector, 0, 8)
	for _, k := range a.table.keys {
		keys = append(keys, a.columns[k])
	}
	hashes := a.table.hash(keys, r)
	for n := range r.n {
		a.table.findOrAdd(keys, a.columns, r.at(n), hashes[n])
	}
	fits, err := a.sorter.store.fits()
	if err != nil || fits {
		return err
	}
	a.table.reset()
	return a.sorter.spill()
}

func (a *sortedAggregator) finish() error {
	a.added = a.anyOrder && len(a.sorter.runs) == 0
	if !a.added {
		return a.sorter.finish(a.general.rt.ctx)
	}
	a.general.grow(a.length)
	store := a.sorter.store
	for row := range store.length {
		a.general.rt.pace(row)
		a.general.datums = a.general.datums[:0]
		for c := 1; c <= a.width; c++ {
			a.general.datums = append(a.general.datums, store.columns[c].datum(row))
		}
		if err := a.general.addRow(int(store.columns[0].ints[row])); err != nil {
			return err
		}
	}
	a.resetRows()
	return nil
}

func (a *sortedAggregator) result(g int, v *vector.Vector, to int) error {
	if a.added {
		return a.general.result(g, v, to)
	}
	env := a.general.rt.env.Types
	state := a.general.function.NewAccumulator()
	for first := true; ; a.at++ {
		if a.batch == nil || a.at == a.batch.Length {
			var err error
			if a.batch, err = a.sorter.next(a.general.rt.ctx); err != nil {
				return err
			}
			a.at = 0
			if a.batch == nil {
				break
			}
		}
		if a.batch.Columns[0].Ints[a.at] != int64(g) {
			break
		}
		repeated := a.distinct && !first
		first = false
		datums := a.general.datums[:0]
		for c := 1; c <= a.width; c++ {
			column := a.batch.Columns[c]
			d := column.Datum(a.at)
			datums = append(datums, d)
			if repeated {
				last := a.previous[c-1]
				repeated = d.Null == last.Null && (d.Null || equalDatums(a.general.rt, column.Type, d, last))
			}
		}
		a.general.datums = datums
		if repeated {
			continue
		}
		if a.distinct {
			a.previous = append(a.previous[:0], datums...)
		}
		if !a.general.function.CalledOnNull && slices.ContainsFunc(datums, func(d types.Datum) bool { return d.Null }) {
			continue
		}
		if err := state.Add(env, datums); err != nil {
			return err
		}
		if bytes := state.MemoryBytes(); bytes > a.account.used {
			if err := a.account.grow(bytes - a.account.used); err != nil {
				return err
			}
		}
	}
	d, err := state.Result(env)
	if err != nil {
		return err
	}
	v.Set(to, d)
	a.account.release()
	return nil
}

// never called, because aggregation of sorted input does not use a sortedAggregator
func (a *sortedAggregator) keepLast() {}

func (a *sortedAggregator) resetRows() {
	a.sorter.reset()
	if a.table != nil {
		a.table.reset()
	}
	a.batch, a.at = nil, 0
}

func (a *sortedAggregator) reset() {
	a.general.reset()
	a.resetRows()
	a.account.release()
	clear(a.previous)
	a.length, a.added = 0, false
}
