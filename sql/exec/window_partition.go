package exec

import (
	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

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

// findPeers divides the partition into peer groups, which are runs of rows with equal ORDER BY values. It records each
// row's group in window.groups, and each group's first row in window.starts. To save time, it charges their memory only
// once per vector.Size entries.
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
			new = compareStores(p.window.rt, order, before, j, now, k) != 0
			if err := p.window.rt.statement().Interrupted(); err != nil {
				return err
			}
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

// number returns entry i of a spool of integers, which is window.groups or window.starts.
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
	// runs caches the window frame of the row numbered frameRow. A frame is normally one interval of rows, but EXCLUDE
	// can split it into up to three, which are stored in order.
	frameRow int
	runs     [3]interval
	// For an aggregate, state has accumulated the rows in covered, and result is its value.
	state     types.Accumulator
	covered   [3]interval
	result    types.Datum
	arguments []types.Datum // see read
	// functionState belongs to a window function.
	functionState any
}

// State implements types.WindowPartition.
func (v *windowView) State() *any { return &v.functionState }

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

// aggregate computes an aggregate over a row's frame. If the frame has only moved forward, the state is updated with
// the rows that have entered it and, if the aggregate can do that, with those that have left. Any other frame is
// computed from scratch.
func (v *windowView) aggregate(i int) (types.Datum, error) {
	v.setFrame(i)
	if v.err != nil || (v.state != nil && v.covered == v.runs) {
		return v.result, v.err
	}
	if err := budget.Check(v.window.rt.ctx); err != nil {
		return types.Datum{}, err
	}
	empty := func(r interval) bool { return r.start == r.end }
	grows := v.state != nil && empty(v.runs[1]) && empty(v.runs[2]) && empty(v.covered[1]) && empty(v.covered[2]) &&
		v.covered[0].end <= v.runs[0].end && v.advanceStart(v.runs[0].start)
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

// advanceStart removes the covered rows before start from the state. If it fails, the state is unusable.
func (v *windowView) advanceStart(start int) bool {
	from := v.covered[0].start
	remover, can := v.state.(types.Remover)
	if !can || start <= from || start >= v.covered[0].end {
		return start == from
	}
	for row := from; row < start; row++ {
		if counts, err := v.read(row); err != nil || (counts && !remover.Remove(v.arguments)) {
			return false
		}
	}
	return true
}

// read sets v.arguments to those of a row, and reports whether the row counts despite FILTER and NULL arguments.
func (v *windowView) read(row int) (counts bool, _ error) {
	rows, at, err := v.window.row(v.first + row)
	if err != nil {
		return false, err
	}
	if v.item.filter >= 0 {
		c := &rows.columns[v.item.filter]
		if c.null(at) || c.ints[at] == 0 {
			return false, nil
		}
	}
	v.arguments = v.arguments[:0]
	for _, argument := range v.item.arguments {
		d := rows.columns[argument].datum(at)
		if d.Null && !v.item.function.CalledOnNull {
			return false, nil
		}
		v.arguments = append(v.arguments, d)
	}
	return true, nil
}

// add adds a row to the state if it counts.
func (v *windowView) add(row int) error {
	if counts, err := v.read(row); !counts {
		return err
	}
	env := v.window.rt.env.Types
	if err := env.Interrupted(); err != nil {
		return err
	}
	if err := v.state.Add(env, v.arguments); err != nil {
		return err
	}
	return env.Reserve(v.state.MemoryBytes())
}
