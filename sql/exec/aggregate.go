package exec

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// aggregate implements GROUP BY. It uses a hash table, or, if the input is ordered by the grouping columns, compares
// each row with the last group. Groups are returned in order of first appearance.
//
// When no more groups fit in memory, the rows of new groups are spilled to disk. The groups in memory are completed and
// returned first, and the spilled partitions are aggregated afterwards. That would lose the order of the input, so
// ordered input is never spilled: it is read no further until the groups in memory have been returned.
type aggregate struct {
	rt      *runtime
	input   Operator
	groupBy []int
	sets    []*grouping
	// sortedInput is set if the input is ordered by the grouping columns. ordered is set if, in addition, no aggregate
	// sorts its rows, so that each group has its result as soon as the next begins.
	sortedInput, ordered bool
	demand               demand
	hasID                bool
	done                 bool // the input is exhausted
	set                  int  // index of the grouping set being emitted
	emitted              int
	out                  *vector.Batch
	keys                 []*vector.Vector
	groups               []int32
	nulls                []*vector.Vector // values for the columns that a grouping set omits
	// complete is used only for input that is sorted by the grouping columns. It is the number of groups that can
	// receive no more rows, and that Next must return before it reads more input.
	complete int
	known    []int32 // rows of a batch whose groups are in memory
	overflow overflowRows
	// rest has the rows of the last batch of sorted input whose groups must wait for those in memory, or is nil.
	rest *vector.Batch
	peak int64 // size of the largest hash table, in bytes
}

// grouping holds the groups of one grouping set.
type grouping struct {
	id      int
	columns []int // positions in groupBy of the set's columns
	absent  []int // positions in groupBy of the omitted columns, which are NULL
	store   *rowStore
	table   *hashTable
	items   []*aggregateItem
	spill   *partitions // rows of the groups that do not fit in store
}

// aggregateItem is one aggregate of one grouping set.
type aggregateItem struct {
	aggregator
	filter int // position of the FILTER column, or -1
	kept   []int32
	groups []int32
}

func (b *builder) aggregate(n *plan.Aggregate) (Operator, schema, error) {
	op, s, err := b.build(n.Input)
	if err != nil {
		return nil, nil, err
	}
	a := &aggregate{rt: b.rt, input: op, demand: b.demand, hasID: n.GroupingID != 0}
	if a.groupBy, err = s.positions(n.GroupBy); err != nil {
		return nil, nil, err
	}
	var out schema
	for _, p := range a.groupBy {
		out = append(out, s[p])
	}
	keyTypes := out.types()
	if n.GroupingID != 0 {
		out = append(out, column{n.GroupingID, b.typeOf(n.GroupingID)})
	}
	for i := range n.Aggregates {
		out = append(out, column{n.Aggregates[i].ID, n.Aggregates[i].Function.Return})
	}
	sets := n.GroupingSets
	if len(sets) == 0 {
		sets = [][]plan.ColumnID{n.GroupBy}
	}
	a.sortedInput = n.Ordered && len(n.GroupingSets) == 0 && len(n.GroupBy) > 0
	a.ordered = a.sortedInput
	for i := range n.Aggregates {
		a.ordered = a.ordered && !sortsRows(&n.Aggregates[i])
	}
	for id, set := range sets {
		g := &grouping{id: id, store: newRowStore(b.rt, keyTypes), spill: newPartitions(b.rt, s.types())}
		for i, c := range n.GroupBy {
			if slices.Contains(set, c) {
				g.columns = append(g.columns, i)
			} else {
				g.absent = append(g.absent, i)
			}
		}
		g.table = newHashTable(g.store, g.columns)
		for i := range n.Aggregates {
			item, err := b.aggregateItem(withAbsentKeys(n.Aggregates[i], out, g.absent), s, g.store,
				!a.ordered && len(g.columns) > 0)
			if err != nil {
				return nil, nil, err
			}
			g.items = append(g.items, item)
		}
		a.sets = append(a.sets, g)
	}
	for _, t := range keyTypes {
		v := vector.New(t)
		v.SetAllNull()
		a.nulls = append(a.nulls, v)
	}
	a.out = &vector.Batch{Columns: newVectors(out.types())}
	a.groups = make([]int32, vector.Size)
	if (!n.Ordered || len(n.GroupBy) == 0) && !slices.ContainsFunc(n.Aggregates, isOrderSensitive) {
		b.allowAnyOrder(n.Input)
	}
	return a, out, nil
}

// withAbsentKeys returns a copy of an aggregate call for one grouping set. absent lists the positions in keys of the
// GROUP BY columns that the set omits. In the copy, the direct arguments (such as the x of rank(x) WITHIN GROUP (…))
// see NULL for those columns.
func withAbsentKeys(item plan.AggregateItem, keys schema, absent []int) *plan.AggregateItem {
	item.Direct = slices.Clone(item.Direct)
	for i := range item.Direct {
		for _, k := range absent {
			null := &plan.Constant{Value: types.DNull, T: keys[k].t}
			item.Direct[i] = &plan.Let{ID: keys[k].id, Value: null, Body: item.Direct[i]}
		}
	}
	return &item
}

// sortsRows reports whether an aggregate has ORDER BY or DISTINCT.
func sortsRows(n *plan.AggregateItem) bool { return len(n.OrderBy) > 0 || n.Distinct }

// aggregateItem compiles one aggregate call, whose groups are the rows of the store groups. The hashed parameter is set
// for hash aggregation, in which the states of many groups are in memory at once. A function with a large state, such
// as array_agg, then gets a sortedAggregator, which can spill.
func (b *builder) aggregateItem(
	n *plan.AggregateItem, s schema, groups *rowStore, hashed bool,
) (*aggregateItem, error) {
	item := &aggregateItem{filter: -1}
	if n.Filter != 0 {
		item.filter = s.find(n.Filter)
		if item.filter < 0 {
			return nil, internalf("filter column %d is not in the input", n.Filter)
		}
	}
	arguments, err := s.positions(n.Arguments)
	if err != nil {
		return nil, err
	}
	direct, err := b.scalars(n.Direct, s)
	if err != nil {
		return nil, err
	}
	if !sortsRows(n) && len(direct) == 0 {
		item.aggregator = typedAggregator(groups, n.Function, arguments, s)
		if item.aggregator != nil {
			return item, nil
		}
	}
	general := &generalAggregator{rt: b.rt, function: n.Function, arguments: arguments, direct: direct, store: groups}
	item.aggregator = general
	if !sortsRows(n) && !(hashed && n.Function.Has(types.KeepsRows)) {
		return item, nil
	}
	keys, err := sortKeys(n.OrderBy, s)
	if err != nil {
		return nil, err
	}
	item.aggregator = newSortedAggregator(b.rt, general, n.Distinct, keys, s)
	return item, nil
}

func (a *aggregate) Open(ctx context.Context) error {
	a.done, a.set, a.emitted, a.complete, a.peak, a.rest = false, 0, 0, 0, 0, nil
	for _, g := range a.sets {
		g.reset()
		g.spill.reset()
		if len(g.columns) == 0 {
			// An empty grouping set has one group even if the input is empty.
			g.store.appendRow(a.nulls, 0)
			g.grow()
		}
	}
	return a.input.Open(ctx)
}

// reset discards the groups.
func (g *grouping) reset() {
	g.store.reset()
	g.table.reset()
	for _, item := range g.items {
		item.reset()
	}
}

// grow allocates aggregate states for new groups.
func (g *grouping) grow() {
	for _, item := range g.items {
		item.grow(g.store.length)
	}
}

func (g *grouping) finish() error {
	for _, item := range g.items {
		if err := item.finish(); err != nil {
			return err
		}
	}
	return g.store.charge()
}

func (a *aggregate) Next(ctx context.Context) (*vector.Batch, error) {
	if a.complete > 0 {
		if a.emitted < a.complete {
			return a.emitComplete(a.sets[0])
		}
		if err := a.sets[0].keepLast(); err != nil {
			return nil, err
		}
		a.complete, a.emitted = 0, 0
	}
	for !a.done && a.rest == nil {
		b, err := a.input.Next(ctx)
		if err != nil {
			if g := a.sets[0]; a.ordered && g.store.length > 1 && isRowError(err) {
				out, failure := a.emit(g, 0, g.store.length-1) // the complete groups
				return rowsThenError(out, cmp.Or(failure, err))
			}
			return nil, err
		}
		if b == nil {
			a.done = true
			for _, g := range a.sets {
				if err := budget.Check(ctx); err != nil {
					return nil, err
				}
				if err := g.finish(); err != nil {
					return nil, err
				}
			}
			break
		}
		allFit := true
		for _, g := range a.sets {
			if err := budget.Check(ctx); err != nil { // CUBE has up to 4,096 sets.
				return nil, err
			}
			fits, err := a.add(g, b)
			if err != nil {
				return nil, err
			}
			allFit = allFit && fits
		}
		if !a.ordered {
			continue
		}
		g := a.sets[0]
		hasEnough := g.store.length > min(a.demand.rows(), vector.Size)
		needsRoom := !allFit && g.store.length > 1
		if hasEnough || needsRoom {
			// All groups but the last are complete.
			a.complete = g.store.length - 1
			return a.emitComplete(g)
		}
	}
	for a.set < len(a.sets) {
		g := a.sets[a.set]
		if a.emitted == g.store.length {
			a.peak = max(a.peak, g.store.account.used)
			g.reset()
			a.emitted = 0
			if rest := a.rest; rest != nil {
				a.rest, g.spill.active = nil, false
				if _, err := a.add(g, rest); err != nil {
					return nil, err
				}
				return a.Next(ctx)
			}
			if more, err := a.addPartition(ctx, g); err != nil {
				return nil, err
			} else if !more {
				a.set++
			}
			continue
		}
		n := min(g.store.length-a.emitted, vector.Size)
		out, err := a.emit(g, a.emitted, n)
		a.emitted += n
		return out, err
	}
	return nil, nil
}

// addPartition aggregates the next spilled partition. It returns false if there is none.
func (a *aggregate) addPartition(ctx context.Context, g *grouping) (bool, error) {
	if more, err := g.spill.next(); err != nil || !more {
		return false, err
	}
	for {
		if err := budget.Check(ctx); err != nil {
			return false, err
		}
		b, err := g.spill.read(0)
		if err != nil {
			return false, err
		}
		if b == nil {
			return true, g.finish()
		}
		if _, err := a.add(g, b); err != nil {
			return false, err
		}
	}
}

// emitComplete returns the next batch of finished groups of ordered input.
func (a *aggregate) emitComplete(g *grouping) (*vector.Batch, error) {
	if invariants.Enabled && a.complete > g.store.length {
		invariants.Violated("%d of %d groups are complete", a.complete, g.store.length)
	}
	n := min(a.complete-a.emitted, vector.Size)
	out, err := a.emit(g, a.emitted, n)
	a.emitted += n
	return out, err
}

// add adds a batch's rows to their groups, or spills them. It returns false if the groups exceed the operator's share
// of memory.
func (a *aggregate) add(g *grouping, b *vector.Batch) (fits bool, err error) {
	r := rowsOf(b)
	groups := a.groups[:r.n]
	all := pick(a.keys, b, a.groupBy)
	a.keys = all
	switch {
	case len(g.columns) == 0:
		clear(groups)
	case a.ordered:
		a.addOrdered(g, all, r, groups)
	default:
		for _, c := range g.absent {
			all[c] = a.nulls[c]
		}
		keys := make([]*vector.Vector, 0, 8)
		for _, c := range g.columns {
			keys = append(keys, all[c])
		}
		hashes := g.table.hash(keys, r)
		g.table.prefetch(hashes)
		if g.spill.active {
			if r, err = a.addKnown(g, b, keys, r, hashes); err != nil {
				return false, err
			}
			break
		}
		for n := range r.n {
			row, _ := g.table.findOrAdd(keys, all, r.at(n), hashes[n])
			groups[n] = int32(row)
		}
	}
	g.grow()
	for _, item := range g.items {
		if err := item.addFiltered(b, r, groups); err != nil {
			return false, err
		}
	}
	if a.rest != nil {
		return true, g.finish()
	}
	if len(g.columns) == 0 || g.spill.active || (a.ordered && g.store.length == 1) {
		// There is a single group, or new groups are already being spilled. The memory of the existing aggregate states
		// cannot be freed in either case, so the query fails if they exceed the budget.
		return true, g.store.charge()
	}
	fits, err = g.store.fits()
	if !fits && !a.ordered {
		g.spill.active = true
	}
	return fits, err
}

// addKnown looks up the groups of a batch's rows. It returns the rows whose group is in memory. It spills the others
// or, if the input is sorted, leaves them in a.rest.
func (a *aggregate) addKnown(
	g *grouping, b *vector.Batch, keys []*vector.Vector, r rows, hashes []uint64,
) (rows, error) {
	a.known = a.known[:0]
	a.overflow.reset()
	for n := range r.n {
		i := r.at(n)
		if row := g.table.first(keys, i, hashes[n]); row >= 0 {
			a.groups[len(a.known)] = row
			a.known = append(a.known, int32(i))
		} else {
			a.overflow.add(i, hashes[n])
		}
	}
	known, others := rows{a.known, len(a.known)}, a.overflow.rows()
	if !a.sortedInput {
		return known, g.spill.put(0, b.Columns, others, a.overflow.hashes)
	}
	if others.n > 0 {
		a.rest = &vector.Batch{Columns: b.Columns, Length: others.n, Selection: others.selection}
	}
	return known, nil
}

func (a *aggregate) addOrdered(g *grouping, keys []*vector.Vector, r rows, groups []int32) {
	for n := range r.n {
		i := r.at(n)
		last := g.store.length - 1
		if last < 0 || !equalRow(keys, i, g.store, last) {
			g.store.appendRow(keys, i)
			last++
		}
		groups[n] = int32(last)
	}
}

// addFiltered passes to the aggregator only those rows of r that satisfy the aggregate's FILTER clause, or all rows if
// it has none.
func (item *aggregateItem) addFiltered(b *vector.Batch, r rows, groups []int32) error {
	if item.filter < 0 {
		return item.add(b, r, groups)
	}
	v := b.Columns[item.filter]
	item.kept, item.groups = item.kept[:0], item.groups[:0]
	for n := range r.n {
		if i := r.at(n); !v.Null(i) && v.Ints[i] != 0 {
			item.kept, item.groups = append(item.kept, int32(i)), append(item.groups, groups[n])
		}
	}
	if len(item.kept) == 0 {
		return nil
	}
	return item.add(b, rows{item.kept, len(item.kept)}, item.groups)
}

// emit returns n groups, starting at group first.
func (a *aggregate) emit(g *grouping, first, n int) (*vector.Batch, error) {
	prepareVectors(a.out.Columns, n)
	c := 0
	for ; c < len(a.groupBy); c++ {
		v := a.out.Columns[c]
		for i := range n {
			g.store.columns[c].copyTo(v, i, first+i)
		}
	}
	if a.hasID {
		for i := range n {
			a.out.Columns[c].Set(i, types.Int(int64(g.id)))
		}
		c++
	}
	for k, item := range g.items {
		for i := range n {
			if err := item.result(first+i, a.out.Columns[c+k], i); err != nil {
				return nil, err
			}
		}
	}
	a.out.Length = n
	return a.out, nil
}

// details returns EXPLAIN ANALYZE's lines about the hash tables.
func (a *aggregate) details() []string {
	if a.ordered || len(a.groupBy) == 0 {
		return nil
	}
	all := partitions{}
	for _, g := range a.sets {
		all.count += g.spill.count
		all.disk += g.spill.disk
		a.peak = max(a.peak, g.store.account.used)
	}
	return all.hashDetails(a.peak)
}

func (a *aggregate) Close() error {
	for _, g := range a.sets {
		g.reset()
		g.spill.reset()
	}
	return a.input.Close()
}

// keepLast discards all groups but the last, which becomes group 0. With sorted input it is called after the finished
// groups have been returned, because the last group may continue in the next batch.
func (g *grouping) keepLast() error {
	row := make([]types.Datum, len(g.store.columns))
	for c := range row {
		row[c] = g.store.columns[c].datum(g.store.length - 1)
	}
	g.store.reset()
	for _, item := range g.items {
		item.keepLast()
	}
	g.store.appendDatums(row)
	return g.store.charge()
}
