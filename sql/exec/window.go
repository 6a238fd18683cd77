package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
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
	// These fields hold the working set, which consists of the whole partitions whose results are currently being
	// computed or returned. If the sort did not spill, the working set is the rows [begin, end) of the sorter's sorted
	// order. Otherwise it is copied into the spool rows, and the next sorted row is row number at of batch.
	begin, end int
	rows       *spool
	batch      *vector.Batch
	at         int
	key        *rowStore // the current partition's PARTITION BY values; keyed lists the positions of those columns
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
			item.filter = s.find(f.Filter)
			if item.filter < 0 {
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
		for w.end < len(order) &&
			compareStores(w.rt, w.partition, store, int(order[first]), store, int(order[w.end])) == 0 {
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
			if err := budget.Check(ctx); err != nil {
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
