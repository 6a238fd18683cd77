package exec

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// setCall is a call of a set-returning function.
type setCall struct {
	function  *types.Bound
	arguments []scalar
	scalar    scalar // set instead of function for an expression that yields one row
	columns   int
	spreads   bool // the result's fields are expanded into columns
	result    *types.T
	source    types.RowSource // nil when exhausted
	one       []types.Datum   // the only row of scalar; nil once it has been returned
	datums    []types.Datum
	memory    valueMemory // of source
}

func (b *builder) setCalls(items []plan.SetItem, s schema) ([]*setCall, schema, error) {
	var calls []*setCall
	var out schema
	for i := range items {
		item := &items[i]
		c := &setCall{function: item.Function, columns: len(item.Columns)}
		var err error
		if item.Scalar != nil {
			if c.scalar, err = b.scalar(item.Scalar, s); err != nil {
				return nil, nil, err
			}
		} else {
			if c.arguments, err = b.scalars(item.Arguments, s); err != nil {
				return nil, nil, err
			}
			b.volatile = b.volatile || item.Function.Volatility == 'v'
			b.effects.noteCall(item.Function, item.Arguments)
		}
		if item.Scalar != nil {
			c.result = item.Scalar.Type()
		} else {
			c.result = item.Function.Return
		}
		columns := b.schemaOf(item.Columns)
		c.spreads = len(columns) != 1 || columns[0].t.Family != types.TupleFamily ||
			(item.Scalar != nil && len(item.Scalar.Type().Fields) > 0)
		if f := item.Function; f != nil && len(columns) == 1 && len(f.Return.Fields) == 1 {
			// The only field of the result is itself a row.
			c.spreads = c.spreads || f.Return.OID != columns[0].t.OID
		}
		calls, out = append(calls, c), append(out, columns...)
	}
	return calls, out, nil
}

// start begins the call for the row at position i of a batch.
func (c *setCall) start(rt *runtime, batch *vector.Batch, i int) error {
	c.stop()
	at := rows{[]int32{int32(i)}, 1}
	value := func(s scalar) (types.Datum, error) {
		if isSingle(s) {
			return s.(single).value()
		}
		v, err := s.eval(batch, at)
		if err != nil {
			return types.Datum{}, err
		}
		return v.Datum(i), nil
	}
	if c.scalar != nil {
		d, err := value(c.scalar)
		c.one = []types.Datum{d}
		return err
	}
	c.datums = c.datums[:0]
	for _, a := range c.arguments {
		d, err := value(a)
		if err != nil {
			return err
		}
		if d.Null && !c.function.CalledOnNull {
			return nil
		}
		c.datums = append(c.datums, d)
	}
	c.memory.begin(rt.env.Types)
	defer c.memory.end(rt, rt.env.Types)
	var err error
	c.source, err = c.function.Rows(rt.env.Types, c.datums)
	return err
}

// stop ends the call, if one is in progress.
func (c *setCall) stop() {
	if closer, ok := c.source.(types.RowCloser); ok {
		closer.Close()
	}
	c.source, c.one = nil, nil
}

// next stores the call's next row at position to of columns. If there is none, it stores NULLs and returns false.
func (c *setCall) next(columns []*vector.Vector, to int) (bool, error) {
	row := c.one
	if c.source != nil {
		var ok bool
		var err error
		if row, ok, err = c.source.Next(); err != nil {
			return false, err
		}
		if !ok {
			c.stop()
			row = nil
		}
	}
	c.one = nil
	if row == nil {
		for _, v := range columns {
			v.SetNull(to)
		}
		return false, nil
	}
	if len(row) == 1 && c.spreads {
		// Expand a composite value into one column per field.
		if row[0].Null {
			row = nil
		} else if t, ok := row[0].Ref.(*types.Tuple); ok {
			fields, err := c.result.Unpack(t)
			if err != nil {
				return false, err
			}
			row = fields
		}
	}
	for k, v := range columns {
		if k < len(row) {
			v.Set(to, row[k])
		} else {
			v.SetNull(to)
		}
	}
	return true, nil
}

// projectSet executes plan.ProjectSet.
type projectSet struct {
	Operator
	rt    *runtime
	calls []*setCall
	pace  pace
	width int // number of input columns
	input *vector.Batch
	row   int
	inRow bool
	out   *vector.Batch
}

func (b *builder) projectSet(n *plan.ProjectSet) (Operator, schema, error) {
	op, s, err := b.build(n.Input)
	if err != nil {
		return nil, nil, err
	}
	before := b.effects
	calls, more, err := b.setCalls(n.Sets, s)
	if err != nil {
		return nil, nil, err
	}
	out := s.plus(more)
	return &projectSet{Operator: op, rt: b.rt, calls: calls, pace: b.paceSince(before), width: len(s),
		out: &vector.Batch{Columns: newVectors(out.types())}}, out, nil
}

func (p *projectSet) Open(ctx context.Context) error {
	p.input, p.inRow = nil, false
	return p.Operator.Open(ctx)
}

func (p *projectSet) Close() error {
	for _, c := range p.calls {
		c.stop()
	}
	return p.Operator.Close()
}

func (p *projectSet) Next(ctx context.Context) (*vector.Batch, error) {
	prepareVectors(p.out.Columns, vector.Size)
	p.out.Length = 0
	for most, bytes := min(p.pace.rows(), vector.Size), int64(0); p.out.Length < most && bytes < vector.MaxBytes; {
		n := p.out.Length
		if p.input == nil {
			if n > 0 {
				break // return these rows first, because the input may reuse their memory
			}
			if err := budget.Check(ctx); err != nil {
				return nil, err
			}
			b, err := p.Operator.Next(ctx)
			if err != nil {
				return nil, err
			}
			if b == nil {
				return nil, nil
			}
			p.input, p.row, p.inRow = b, 0, false
		}
		if p.row == p.input.Length {
			p.input = nil
			continue
		}
		i := p.input.Row(p.row)
		if !p.inRow {
			for _, c := range p.calls {
				if err := c.start(p.rt, p.input, i); err != nil {
					return rowsThenError(p.out, err)
				}
			}
			p.inRow = true
		}
		any, err := nextOfAll(ctx, p.calls, p.out.Columns[p.width:], n)
		if err != nil {
			return rowsThenError(p.out, err)
		}
		if !any {
			p.row, p.inRow = p.row+1, false
			continue
		}
		for c := range p.width {
			p.out.Columns[c].Copy(n, p.input.Columns[c], i)
		}
		bytes += ValueBytes(p.out.Columns[p.width:], n)
		p.out.Length++
	}
	return p.out, nil
}

// nextOfAll advances the calls in lockstep. It returns false if all are exhausted.
func nextOfAll(ctx context.Context, calls []*setCall, columns []*vector.Vector, to int) (bool, error) {
	// A row can take a millisecond, as in a series of long numerics, so a whole batch is too long to wait for.
	const rowsPerCheck = 16
	if to%rowsPerCheck == 0 && budget.Check(ctx) != nil {
		return false, ctx.Err()
	}
	any := false
	for _, c := range calls {
		ok, err := c.next(columns[:c.columns], to)
		if err != nil {
			return false, err
		}
		any = any || ok
		columns = columns[c.columns:]
	}
	return any, nil
}

// functionScan returns the rows of one function of a plan.FunctionScan.
type functionScan struct {
	rt          *runtime
	calls       []*setCall // one element
	begun, done bool
	out         *vector.Batch
}

// functionScan builds the scan of one function. As in PostgreSQL, it calls the function again only if its arguments may
// have changed, which matters if it is volatile.
func (b *builder) functionScan(item plan.SetItem) (Operator, schema, error) {
	f := &functionScan{rt: b.rt}
	var s schema
	calls := b.effects.calls
	uses, err := b.inner(func() (err error) {
		f.calls, s, err = b.setCalls([]plan.SetItem{item}, nil)
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	for _, id := range uses.columns {
		b.noteOuter(id)
	}
	f.out = &vector.Batch{Columns: newVectors(s.types())}
	if b.effects.calls > calls {
		return b.materialized(f, s, uses), s, nil
	}
	return f, s, nil
}

func (f *functionScan) Open(context.Context) error {
	f.begun, f.done = false, false
	return nil
}

func (f *functionScan) Next(ctx context.Context) (*vector.Batch, error) {
	if f.done {
		return nil, nil
	}
	if err := budget.Check(ctx); err != nil {
		return nil, err
	}
	if !f.begun { // The arguments are not evaluated unless a row is needed.
		f.begun = true
		if err := f.calls[0].start(f.rt, oneRow, 0); err != nil {
			return nil, err
		}
	}
	prepareVectors(f.out.Columns, vector.Size)
	n := 0
	for bytes := int64(0); n < vector.Size && bytes < vector.MaxBytes; n++ {
		any, err := nextOfAll(ctx, f.calls, f.out.Columns, n)
		if err != nil {
			return nil, err
		}
		if !any {
			f.done = true
			break
		}
		bytes += ValueBytes(f.out.Columns, n)
	}
	if n == 0 {
		return nil, nil
	}
	f.out.Length = n
	return f.out, nil
}

func (f *functionScan) Close() error {
	f.calls[0].stop()
	return nil
}

// rowsFrom executes a plan.FunctionScan that has several functions or an ordinality. It puts the rows of the functions
// side by side, and pads the shorter results with NULLs.
type rowsFrom struct {
	inputs     []rowsFromInput
	ordinality *vector.Vector // the last column of out, or nil
	ordinal    int64
	out        *vector.Batch
}

type rowsFromInput struct {
	Operator
	columns []*vector.Vector // its part of rowsFrom.out
	batch   *vector.Batch    // nil before the first batch and after the last
	next    int              // the first row of batch that has not been returned
	done    bool
}

func (b *builder) rowsFrom(n *plan.FunctionScan) (Operator, schema, error) {
	r := &rowsFrom{out: &vector.Batch{}}
	var all schema
	for _, item := range n.Sets {
		op, s, err := b.functionScan(item)
		if err != nil || (len(n.Sets) == 1 && n.Ordinality == 0) {
			return op, s, err
		}
		columns := newVectors(s.types())
		r.inputs = append(r.inputs, rowsFromInput{Operator: op, columns: columns})
		r.out.Columns, all = append(r.out.Columns, columns...), append(all, s...)
	}
	if n.Ordinality != 0 {
		r.ordinality = newVectors([]*types.T{types.Int8})[0]
		r.out.Columns, all = append(r.out.Columns, r.ordinality), append(all, column{n.Ordinality, types.Int8})
	}
	return r, all, nil
}

func (r *rowsFrom) Open(ctx context.Context) error {
	r.ordinal = 0
	for i := range r.inputs {
		in := &r.inputs[i]
		in.batch, in.next, in.done = nil, 0, false
		if err := in.Open(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (r *rowsFrom) Next(ctx context.Context) (_ *vector.Batch, err error) {
	// The result ends where the first input batch does, because that input may reuse its memory for the next one.
	n := 0
	for i := range r.inputs {
		in := &r.inputs[i]
		if !in.done && (in.batch == nil || in.next == in.batch.Length) {
			if in.batch, err = in.Next(ctx); err != nil {
				return nil, err
			}
			in.next, in.done = 0, in.batch == nil
		}
		if !in.done && (n == 0 || in.batch.Length-in.next < n) {
			n = in.batch.Length - in.next
		}
	}
	if n == 0 {
		return nil, nil
	}
	prepareVectors(r.out.Columns, n)
	for i := range r.inputs {
		r.inputs[i].copyRows(n)
	}
	for i := 0; i < n && r.ordinality != nil; i++ {
		r.ordinal++
		r.ordinality.Set(i, types.Int(r.ordinal))
	}
	r.out.Length = n
	return r.out, nil
}

// copyRows copies the input's next n rows to its columns, or fills them with NULLs if it has ended.
func (in *rowsFromInput) copyRows(n int) {
	for c, v := range in.columns {
		for i := range n {
			if in.done {
				v.SetNull(i)
			} else {
				v.Copy(i, in.batch.Columns[c], in.batch.Row(in.next+i))
			}
		}
	}
	in.next += n
}

func (r *rowsFrom) Close() (err error) {
	for i := range r.inputs {
		err = cmp.Or(err, r.inputs[i].Close())
	}
	return err
}
