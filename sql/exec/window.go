package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
)

// window computes window functions. It sorts its input by PARTITION BY and ORDER BY, computes a few partitions at a
// time, and returns their rows in that order, with the functions' results as additional columns.
type window struct {
	rt        *runtime
	input     Operator
	partition []sortKey
	items     []*windowItem
	sorter    *rowSorter
	sorted    bool
	// The working set consists of one or more whole partitions. If the sort did not spill, it is [begin, end) of the
	// sorter's rows. Otherwise it is in rows, and batch and at give the next sorted row.
	begin, end int
	rows       *spool
	batch      *vector.Batch
	at         int
	key        *rowStore // the current partition's values of the columns in keyed
	keyed      []int
	keys       []*vector.Vector

	results *spool
	groups  *spool // peer group of each row of the current partition
	starts  *spool // first row of each peer group, followed by the partition's length
	emitted int
	picked  []int32
	out     *vector.Batch
	width   int
}

// windowItem is one window function call.
type windowItem struct {
	memory    valueMemory // of an aggregate's state
	function  *types.Bound
	arguments []int
	filter    int // position of the FILTER column, or -1
	frame     *frame
}

func (b *builder) window(n *plan.Window) (Operator, schema, error) {
	op, s, err := b.build(n.Input)
	if err != nil {
		return nil, nil, err
	}
	w := &window{
		rt: b.rt, input: op, rows: newSpool(b.rt, s.types()), groups: newSpool(b.rt, []*types.T{types.Int8}),
		starts: newSpool(b.rt, []*types.T{types.Int8}), width: len(s),
	}
	partition, err := s.positions(n.PartitionBy)
	if err != nil {
		return nil, nil, err
	}
	var key schema
	for _, p := range partition {
		w.partition = append(w.partition, sortKey{position: p})
		key = append(key, s[p])
	}
	w.keyed, w.key = partition, newRowStore(b.rt, key.types())
	order, err := sortKeys(n.OrderBy, s)
	if err != nil {
		return nil, nil, err
	}
	w.sorter = newRowSorter(b.rt, s.types(), append(slices.Clone(w.partition), order...), 0)
	out := append(schema(nil), s...)
	var ts []*types.T
	for i := range n.Functions {
		f := &n.Functions[i]
		item := &windowItem{function: f.Function, filter: -1}
		if item.arguments, err = s.positions(f.Arguments); err != nil {
			return nil, nil, err
		}
		if f.Filter != 0 {
			if item.filter = s.find(f.Filter); item.filter < 0 {
				return nil, nil, internalf("filter column %d is not in the input", f.Filter)
			}
		}
		if item.frame, err = b.frame(&f.Frame, order, s); err != nil {
			return nil, nil, err
		}
		w.items = append(w.items, item)
		ts = append(ts, f.Function.Return)
		out = append(out, column{f.ID, f.Function.Return})
	}
	w.results = newSpool(b.rt, ts)
	w.out = &vector.Batch{Columns: newVectors(out.types())}
	return w, out, nil
}

func (w *window) reset() {
	w.sorter.reset()
	w.key.reset()
	for _, rows := range []*spool{w.rows, w.results, w.groups, w.starts} {
		rows.reset()
	}
	w.sorted, w.begin, w.end, w.batch, w.emitted = false, 0, 0, nil, 0
}

func (w *window) Open(ctx context.Context) error {
	w.reset()
	for _, item := range w.items {
		if err := item.frame.open(); err != nil {
			return err
		}
	}
	return w.input.Open(ctx)
}

func (w *window) Next(ctx context.Context) (*vector.Batch, error) {
	if !w.sorted {
		if err := w.sort(ctx); err != nil {
			return nil, err
		}
		w.sorted = true
	}
	if w.emitted == w.results.length() {
		if err := w.compute(ctx); err != nil || w.results.length() == 0 {
			return nil, err
		}
	}
	input := vector.Batch{Columns: w.out.Columns[:w.width]}
	results := vector.Batch{Columns: w.out.Columns[w.width:]}
	n, err := w.results.emit(&results, w.emitted)
	if err != nil {
		return nil, err
	}
	if w.sorter.merge == nil {
		n = min(n, w.sorter.store.emitOrdered(&input, w.sorter.order, w.begin+w.emitted))
	} else {
		from, err := w.rows.emit(&input, w.emitted)
		if err != nil {
			return nil, err
		}
		n = min(n, from)
	}
	w.emitted += n
	w.out.Length = n
	return w.out, nil
}

func (w *window) sort(ctx context.Context) error {
	for {
		b, err := w.input.Next(ctx)
		if err != nil {
			return err
		}
		if b == nil {
			return w.sorter.finish(ctx)
		}
		if err := w.sorter.add(b.Columns, rowsOf(b)); err != nil {
			return err
		}
	}
}

// row returns the store and the position of row i of the working set.
func (w *window) row(i int) (*rowStore, int, error) {
	if w.sorter.merge == nil {
		return w.sorter.store, int(w.sorter.order[w.begin+i]), nil
	}
	return w.rows.at(i)
}

// compute computes further partitions until it has at least a batch of results or the input ends.
func (w *window) compute(ctx context.Context) error {
	w.results.reset()
	w.rows.reset()
	w.emitted, w.begin = 0, w.end
	for w.results.length() < vector.Size {
		n, err := w.nextPartition(ctx)
		if err != nil {
			return err
		}
		if n == 0 {
			break
		}
		if err := w.computePartition(ctx, w.results.length(), n); err != nil {
			return err
		}
	}
	return w.results.chargeOrSpill()
}

// nextPartition adds the next partition to the working set. It returns the partition's number of rows, or 0 at the end.
func (w *window) nextPartition(ctx context.Context) (int, error) {
	if w.sorter.merge == nil {
		store, order := w.sorter.store, w.sorter.order
		first := w.end
		for w.end < len(order) && store.compare(w.partition, int(order[first]), int(order[w.end])) == 0 {
			w.end++
		}
		return w.end - first, nil
	}
	first := w.rows.length()
	w.key.reset()
	for {
		if w.batch == nil {
			var err error
			if w.batch, err = w.sorter.next(ctx); err != nil || w.batch == nil {
				return w.rows.length() - first, err
			}
			w.at = 0
		}
		w.picked, w.keys = w.picked[:0], pick(w.keys, w.batch, w.keyed)
		for ; w.at < w.batch.Length; w.at++ {
			if w.key.length == 0 {
				w.key.appendRow(w.keys, w.at)
			}
			if !equalRow(w.keys, w.at, w.key, 0) {
				break
			}
			w.picked = append(w.picked, int32(w.at))
		}
		if err := w.rows.add(w.batch.Columns, rows{w.picked, len(w.picked)}); err != nil {
			return 0, err
		}
		if w.at < w.batch.Length {
			return w.rows.length() - first, nil
		}
		w.batch = nil
	}
}

// computePartition appends the results for the partition of n rows that starts at row first of the working set.
func (w *window) computePartition(ctx context.Context, first, n int) error {
	p := &partitionRows{window: w, first: first, length: n}
	if err := p.findPeers(); err != nil {
		return err
	}
	views := make([]*windowView, len(w.items))
	for k, item := range w.items {
		views[k] = &windowView{partitionRows: p, item: item, frameRow: -1}
	}
	row := make([]types.Datum, len(w.items))
	uncharged := int64(0)
	for i := range n {
		for k, v := range views {
			var err error
			if v.item.function.Window != nil {
				row[k], err = v.item.function.Window(w.rt.env.Types, v, i)
			} else {
				row[k], err = v.aggregate(i)
			}
			if err == nil {
				err = p.err
			}
			if err != nil {
				return err
			}
			uncharged += row[k].Size()
		}
		w.results.rows.appendDatums(row)
		if i&(vector.Size-1) == vector.Size-1 || uncharged > vector.MaxBytes {
			uncharged = 0
			if err := ctx.Err(); err != nil {
				return err
			}
			if err := w.results.chargeOrSpill(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *window) Close() error {
	w.reset()
	return w.input.Close()
}

// partitionRows gives access to the rows of one partition. It records a read error in err, because window functions
// cannot handle one.
type partitionRows struct {
	window        *window
	first, length int // within the working set
	err           error
	// notNull caches the result of nonNullRows for the first ORDER BY column.
	notNull *interval
}

// interval is the range of rows [start, end).
type interval struct{ start, end int }

// findPeers fills the window's groups and starts. It charges their memory only for each full batch of entries.
func (p *partitionRows) findPeers() error {
	groups, starts := p.window.groups, p.window.starts
	groups.reset()
	starts.reset()
	number := [1]types.Datum{}
	add := func(to *spool, n int) error {
		number[0] = types.Int(int64(n))
		to.rows.appendDatums(number[:])
		if to.rows.length&(vector.Size-1) != 0 {
			return nil
		}
		return to.chargeOrSpill()
	}
	order := p.window.sorter.keys[len(p.window.partition):]
	for i := range p.length {
		new := i == 0
		if !new && len(order) > 0 {
			before, j, err := p.window.row(p.first + i - 1)
			if err != nil {
				return err
			}
			now, k, err := p.window.row(p.first + i)
			if err != nil {
				return err
			}
			new = compareStores(order, before, j, now, k) != 0
		}
		if new {
			if err := add(starts, i); err != nil {
				return err
			}
		}
		if err := add(groups, starts.length()-1); err != nil {
			return err
		}
	}
	return add(starts, p.length)
}

// number returns entry i of groups or starts.
func (p *partitionRows) number(of *spool, i int) int {
	rows, at, err := of.at(i)
	if err != nil {
		p.err = err
		return 0
	}
	return int(rows.columns[0].ints[at])
}

// value returns a column's value at a row.
func (p *partitionRows) value(column, row int) types.Datum {
	rows, at, err := p.window.row(p.first + row)
	if err != nil {
		p.err = err
		return types.DNull
	}
	return rows.columns[column].datum(at)
}

// Rows returns the number of rows in the partition.
func (p *partitionRows) Rows() int { return p.length }

// Peers returns the rows that are equal to row in the window's order.
func (p *partitionRows) Peers(row int) (start, end int) {
	g := p.PeerGroup(row)
	return p.number(p.window.starts, g), p.number(p.window.starts, g+1)
}

// PeerGroup returns the number of the row's peer group.
func (p *partitionRows) PeerGroup(row int) int { return p.number(p.window.groups, row) }

// nonNullRows returns the rows in which a sort column is not NULL, which are contiguous.
func (p *partitionRows) nonNullRows(column int) interval {
	if p.notNull == nil {
		low, high := 0, p.length
		for low < high && p.value(column, low).Null {
			low++
		}
		for high > low && p.value(column, high-1).Null {
			high--
		}
		p.notNull = &interval{low, high}
	}
	return *p.notNull
}

// windowView is one window function's view of a partition.
type windowView struct {
	*partitionRows
	item *windowItem
	// runs is the frame of row frameRow. EXCLUDE can split it into up to three intervals, in order.
	frameRow int
	runs     [3]interval
	// For an aggregate, state has accumulated the rows in covered, and result is its value.
	state   types.Accumulator
	covered [3]interval
	result  types.Datum
}

// Argument returns an argument's value at a row.
func (v *windowView) Argument(n, row int) types.Datum { return v.value(v.item.arguments[n], row) }

// FrameRow returns the nth row of a row's frame.
func (v *windowView) FrameRow(row, n int) (int, bool) {
	v.setFrame(row)
	if n < 0 {
		return 0, false
	}
	for _, r := range v.runs {
		if n < r.end-r.start {
			return r.start + n, true
		}
		n -= r.end - r.start
	}
	return 0, false
}

// FrameRows returns the number of rows in a row's frame.
func (v *windowView) FrameRows(row int) int {
	v.setFrame(row)
	n := 0
	for _, r := range v.runs {
		n += r.end - r.start
	}
	return n
}

// setFrame computes the frame of a row.
func (v *windowView) setFrame(row int) {
	if v.frameRow == row || v.err != nil {
		return
	}
	f := v.item.frame
	start, end, err := f.bounds(v.partitionRows, row)
	if err != nil {
		v.err = err
		v.runs = [3]interval{}
		return
	}
	v.frameRow = row
	v.runs = [3]interval{{start, max(start, end)}}
	if f.exclude == plan.ExcludeNone {
		return
	}
	peerStart, peerEnd := v.Peers(row)
	switch f.exclude {
	case plan.ExcludeCurrentRow:
		v.cut(row, row+1, row, row)
	case plan.ExcludeGroup:
		v.cut(peerStart, peerEnd, row, row)
	case plan.ExcludeTies:
		v.cut(peerStart, peerEnd, row, row+1)
	}
}

// cut removes [from, to) from the frame, except for its subinterval [keep, keepEnd).
func (v *windowView) cut(from, to, keep, keepEnd int) {
	whole := v.runs[0]
	clip := func(a, b int) interval {
		a, b = max(a, whole.start), min(b, whole.end)
		return interval{a, max(a, b)}
	}
	v.runs = [3]interval{clip(whole.start, from), clip(keep, keepEnd), clip(to, whole.end)}
}

// aggregate computes an aggregate over a row's frame. If the frame extends the previous one at its end, the new rows
// are added to the existing state. Any other frame is computed from scratch.
func (v *windowView) aggregate(i int) (types.Datum, error) {
	v.setFrame(i)
	if v.err != nil || v.state != nil && v.covered == v.runs {
		return v.result, v.err
	}
	if err := v.window.rt.ctx.Err(); err != nil {
		return types.Datum{}, err
	}
	empty := func(r interval) bool { return r.start == r.end }
	grows := v.state != nil && empty(v.runs[1]) && empty(v.runs[2]) && empty(v.covered[1]) && empty(v.covered[2]) &&
		v.covered[0].start == v.runs[0].start && v.covered[0].end <= v.runs[0].end
	from, env := v.covered[0].end, v.window.rt.env.Types
	v.item.memory.begin(env)
	defer v.item.memory.end(v.window.rt, env)
	if !grows {
		v.state = v.item.function.NewAccumulator()
		from = v.runs[0].start
	}
	for k, r := range v.runs {
		if k == 0 {
			r.start = from
		}
		for row := r.start; row < r.end; row++ {
			if err := v.add(row); err != nil {
				return types.Datum{}, err
			}
		}
	}
	v.covered = v.runs
	if err := env.Reserve(2 * v.state.MemoryBytes()); err != nil { // The result is a copy of the state.
		return types.Datum{}, err
	}
	var err error
	v.result, err = v.state.Result(env)
	return v.result, err
}

// add adds a row to the state, unless FILTER or a NULL argument excludes it.
func (v *windowView) add(row int) error {
	rows, at, err := v.window.row(v.first + row)
	if err != nil {
		return err
	}
	if v.item.filter >= 0 {
		c := &rows.columns[v.item.filter]
		if c.null(at) || c.ints[at] == 0 {
			return nil
		}
	}
	var scratch [4]types.Datum
	datums := scratch[:0]
	for _, argument := range v.item.arguments {
		d := rows.columns[argument].datum(at)
		if d.Null && !v.item.function.CalledOnNull {
			return nil
		}
		datums = append(datums, d)
	}
	env := v.window.rt.env.Types
	if err := env.Interrupted(); err != nil {
		return err
	}
	if err := v.state.Add(env, datums); err != nil {
		return err
	}
	return env.Reserve(v.state.MemoryBytes())
}
