package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/vector"
)

// cell is an expression in a VALUES list. A constant is stored in d without being compiled, because bulk inserts have
// thousands of them. Any other expression is in s.
type cell struct {
	d types.Datum
	s scalar
}

// values executes plan.Values.
type values struct {
	rt   *runtime
	rows [][]cell
	pace pace
	next int
	out  *vector.Batch
}

func (b *builder) values(n *plan.Values) (Operator, schema, error) {
	s := b.schemaOf(n.Columns)
	v := &values{rt: b.rt, rows: make([][]cell, len(n.Rows)), out: &vector.Batch{}}
	before := b.effects
	slab := make([]cell, len(n.Rows)*len(n.Columns))
	for i, row := range n.Rows {
		cells := slab[i*len(n.Columns) : (i+1)*len(n.Columns)]
		for c, e := range row {
			if constant, ok := e.(*plan.Constant); ok {
				cells[c].d = constant.Value
				continue
			}
			var err error
			if cells[c].s, err = b.scalar(e, nil); err != nil {
				return nil, nil, err
			}
		}
		v.rows[i] = cells
	}
	v.pace = b.paceSince(before)
	for _, c := range s {
		v.out.Columns = append(v.out.Columns, &vector.Vector{Type: c.t})
	}
	return v, s, nil
}

func (v *values) Open(context.Context) error {
	v.next = 0
	return nil
}

func (v *values) Next(ctx context.Context) (*vector.Batch, error) {
	if v.next == len(v.rows) {
		return nil, nil
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	n := min(len(v.rows)-v.next, v.pace.rows(), vector.Size)
	prepareVectors(v.out.Columns, n)
	v.out.Length = 0
	for bytes := int64(0); v.out.Length < n && bytes < vector.MaxBytes; v.out.Length++ {
		row := v.rows[v.next]
		for c := range row {
			d := row[c].d
			if row[c].s != nil {
				var err error
				if d, err = evalOne(row[c].s); err != nil {
					return rowsThenError(v.out, err)
				}
				bytes += d.Size()
			}
			v.out.Columns[c].Set(v.out.Length, d)
		}
		v.next++
	}
	return v.out, nil
}

func (v *values) Close() error { return nil }

// input returns the batches that the caller supplies through Env.Input.
type input struct{ rt *runtime }

func (i *input) Open(context.Context) error {
	if i.rt.env.Input == nil {
		return internalf("the plan requires Env.Input")
	}
	return nil
}

func (i *input) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		b, err := i.rt.env.Input(ctx)
		if err != nil || b == nil || b.Length > 0 {
			return b, err
		}
	}
}

func (i *input) Close() error { return nil }

// filter keeps the rows for which all conditions are true.
type filter struct {
	Operator
	conditions []scalar
	selection  []int32
	out        vector.Batch
}

func (b *builder) filter(n *plan.Filter) (Operator, schema, error) {
	op, s, err := b.build(n.Input)
	if err != nil {
		return nil, nil, err
	}
	before := b.effects
	conditions, err := b.conditions(n.Conditions, s)
	return &filter{Operator: &paced{Operator: op, pace: b.paceSince(before)}, conditions: conditions}, s, err
}

func (f *filter) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		b, err := f.Operator.Next(ctx)
		if err != nil || b == nil {
			return nil, err
		}
		var r rows
		r, f.selection, err = selectUntilError(f.conditions, b, rowsOf(b), f.selection)
		if r.n > 0 || err != nil {
			f.out = vector.Batch{Columns: b.Columns, Length: r.n, Selection: r.selection}
			return rowsThenError(&f.out, err)
		}
	}
}

// project passes some columns on and adds computed ones.
type project struct {
	paced
	keep   []int
	items  []scalar
	limit  *limit // the LIMIT directly above, if any; rows beyond it are not computed
	scan   *scan  // the input, if it is a scan
	wanted vector.Batch
	out    vector.Batch
}

func (b *builder) project(n *plan.Project) (Operator, schema, error) {
	op, s, err := b.build(n.Input)
	if err != nil {
		return nil, nil, err
	}
	p := &project{paced: paced{Operator: op}}
	if p.keep, err = s.positions(n.Keep); err != nil {
		return nil, nil, err
	}
	var out schema
	for _, i := range p.keep {
		out = append(out, s[i])
	}
	values := make([]plan.Scalar, len(n.Items))
	for i, item := range n.Items {
		values[i], out = item.Value, append(out, column{item.ID, item.Value.Type()})
	}
	before := b.effects
	compile := b.retryable
	if p.unrepeatable = slices.ContainsFunc(values, hasEffects); p.unrepeatable {
		compile = b.scalars
	}
	if p.items, err = compile(values, s); err != nil {
		return nil, nil, err
	}
	p.pace = b.paceSince(before)
	if below, ok := b.stats[n.Input].op.(*scan); ok && len(p.items) > 0 {
		p.scan, below.projection = below, n
	}
	return p, out, nil
}

func (p *project) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		b, err := p.paced.Next(ctx)
		if err != nil || b == nil {
			return nil, err
		}
		if b, err = p.compute(b); err == nil || !p.retrySingly(err) {
			return b, err
		}
	}
}

func (p *project) compute(b *vector.Batch) (_ *vector.Batch, err error) {
	if l := p.limit; l != nil && l.left >= 0 && l.left < int64(b.Length)-l.skip {
		p.wanted = *b
		if b, p.wanted.Length = &p.wanted, int(l.skip+l.left); b.Selection != nil {
			b.Selection = b.Selection[:b.Length]
		}
	}
	p.out.Columns = pick(p.out.Columns, b, p.keep)
	if s := p.scan; s != nil && s.ahead.lent != nil && len(s.ahead.lent.computed) > 0 {
		p.out.Columns = append(p.out.Columns, s.ahead.lent.computed...)
	} else if p.out.Columns, err = appendValues(p.out.Columns, p.items, b); err != nil {
		return nil, err
	}
	p.out.Length, p.out.Selection = b.Length, b.Selection
	return &p.out, nil
}

// appendValues evaluates items for a batch and appends the resulting vectors to values.
func appendValues(values []*vector.Vector, items []scalar, b *vector.Batch) ([]*vector.Vector, error) {
	for _, item := range items {
		v, err := item.eval(b, rowsOf(b))
		if err != nil {
			return nil, err
		}
		values = append(values, v)
	}
	return values, nil
}

// limit skips offset rows and then returns at most count rows.
type limit struct {
	Operator
	demand        demand
	count, offset scalar
	keys          []sortKey // for WITH TIES
	ties          *rowStore // the last row within the limit
	left          int64
	skip          int64
	selection     []int32
	out           vector.Batch
}

func (b *builder) limit(n *plan.Limit) (Operator, schema, error) {
	l := &limit{demand: b.demand}
	op, s, err := b.buildFor(l.demandOnInput, n.Input)
	if err != nil {
		return nil, nil, err
	}
	l.Operator = op
	if p, ok := b.stats[n.Input].op.(*project); ok && !n.WithTies {
		p.limit = l
	}
	for _, bound := range []struct {
		e  plan.Scalar
		to *scalar
	}{{n.Count, &l.count}, {n.Offset, &l.offset}} {
		if bound.e == nil {
			continue
		}
		if *bound.to, err = b.scalar(bound.e, nil); err != nil {
			return nil, nil, err
		}
	}
	if counted, ok := countedInput(op).(*scan); ok {
		counted.limit = l
	}
	if n.WithTies {
		if l.keys, err = sortKeys(n.Keys, s); err != nil {
			return nil, nil, err
		}
		l.ties = newRowStore(b.rt, s.types())
	}
	return l, s, nil
}

// demandOnInput implements demand.
func (l *limit) demandOnInput() int {
	rows := int64(l.demand.rows())
	if l.left >= 0 {
		rows = min(rows, l.left)
	}
	return int(max(min(rows, allRows-l.skip)+l.skip, 1))
}

// countedInput returns the operator whose rows correspond one to one to those of op, skipping projections.
func countedInput(op Operator) Operator {
	for {
		switch o := op.(type) {
		case *measured:
			op = o.op
		case *project:
			op = o.Operator
		default:
			return op
		}
	}
}

func (l *limit) Open(ctx context.Context) error {
	l.left, l.skip = -1, 0
	if l.offset != nil {
		d, err := evalOne(l.offset)
		if err != nil {
			return err
		}
		if !d.Null {
			if l.skip = d.I; l.skip < 0 {
				return pgerror.New(pgerror.InvalidRowCountInOffset, "OFFSET must not be negative")
			}
		}
	}
	if l.count != nil {
		d, err := evalOne(l.count)
		if err != nil {
			return err
		}
		if !d.Null {
			if l.left = d.I; l.left < 0 {
				return pgerror.New(pgerror.InvalidRowCountInLimit, "LIMIT must not be negative")
			}
		}
	}
	if l.ties != nil {
		l.ties.reset()
	}
	return l.Operator.Open(ctx)
}

func (l *limit) Next(ctx context.Context) (*vector.Batch, error) {
	for l.left != 0 || l.ties != nil && l.ties.length > 0 {
		b, err := l.Operator.Next(ctx)
		if err != nil || b == nil {
			return nil, err
		}
		first := 0
		if l.skip > 0 {
			first = int(min(l.skip, int64(b.Length)))
			l.skip -= int64(first)
		}
		n := b.Length - first
		if l.left >= 0 {
			n = int(min(int64(n), l.left))
			l.left -= int64(n)
		}
		if l.left == 0 && l.ties != nil {
			n = l.withTies(b, first, n)
		}
		if n == 0 {
			if first == b.Length {
				continue
			}
			return nil, nil
		}
		if n == b.Length {
			return b, nil
		}
		l.selection = l.selection[:0]
		for i := first; i < first+n; i++ {
			l.selection = append(l.selection, int32(b.Row(i)))
		}
		l.out = vector.Batch{Columns: b.Columns, Length: n, Selection: l.selection}
		return &l.out, nil
	}
	return nil, nil
}

// withTies extends the n rows starting at first by the peers of the last row, and returns the new count.
func (l *limit) withTies(b *vector.Batch, first, n int) int {
	if l.ties.length == 0 {
		if n == 0 {
			return 0
		}
		l.ties.appendRow(b.Columns, b.Row(first+n-1))
	}
	for ; first+n < b.Length; n++ {
		for _, k := range l.keys {
			if !equalStored(b.Columns[k.position], b.Row(first+n), &l.ties.columns[k.position], 0) {
				l.ties.reset()
				return n
			}
		}
	}
	return n
}

func (l *limit) Close() error {
	if l.ties != nil {
		l.ties.reset()
	}
	return l.Operator.Close()
}
