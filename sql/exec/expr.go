package exec

import (
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// scalar is a compiled expression. It belongs to one goroutine.
type scalar interface {
	// eval evaluates the expression for the rows r of b. The result is defined at the positions of r, is valid until
	// the next eval, and may be a column of b.
	eval(b *vector.Batch, r rows) (*vector.Vector, error)
}

// single is a scalar that may have one value for all rows: a constant, a parameter, an outer column, or an expression
// over these.
type single interface {
	scalar
	// value returns the value that the expression has for all rows. It may be called only if isSingle is true.
	value() (types.Datum, error)
	isSingle() bool
}

func isSingle(s scalar) bool {
	v, ok := s.(single)
	return ok && v.isSingle()
}

// oneRow is the input of expressions without columns.
var oneRow = &vector.Batch{Length: 1}

// evalOne returns the value of an expression without columns.
func evalOne(s scalar) (types.Datum, error) {
	if v, ok := s.(single); ok && v.isSingle() {
		return v.value()
	}
	v, err := s.eval(oneRow, rows{n: 1})
	if err != nil {
		return types.Datum{}, err
	}
	return v.Datum(0), nil
}

// broadcast is a vector that repeats one value.
type broadcast struct {
	v      vector.Vector
	d      types.Datum
	filled int
}

// set changes the value.
func (b *broadcast) set(t *types.T, d types.Datum) {
	b.v.Type, b.d, b.filled = t, d, 0
}

// get returns the vector, filled at least up to position end.
func (b *broadcast) get(end int) *vector.Vector {
	if end <= b.filled {
		return &b.v
	}
	b.v.Prepare(b.v.Type, end)
	if b.d.Null {
		b.v.SetAllNull()
		b.filled = vector.Size
		// Allocate the whole vector, because kernels may read the values at NULL positions.
		b.v.Prepare(b.v.Type, vector.Size)
		b.v.SetAllNull()
		return &b.v
	}
	switch kindOf(b.v.Type) {
	case intKind:
		for i := range end {
			b.v.Ints[i] = b.d.I
		}
	case floatKind:
		f := b.d.Float()
		for i := range end {
			b.v.Floats[i] = f
		}
	case stringKind:
		for i := range end {
			b.v.Strings[i] = b.d.S
		}
	default:
		for i := range end {
			b.v.SetRef(i, b.d.Ref)
		}
	}
	b.filled = end
	return &b.v
}

// constant evaluates plan.Constant.
type constant struct {
	d     types.Datum
	t     *types.T
	b     *broadcast
	meter vectorMeter
}

func (c *constant) isSingle() bool              { return true }
func (c *constant) value() (types.Datum, error) { return c.d, nil }

func (c *constant) eval(_ *vector.Batch, r rows) (*vector.Vector, error) {
	if err := c.meter.charge(r); err != nil {
		return nil, err
	}
	if c.b == nil {
		c.b = &broadcast{}
		c.b.set(c.t, c.d)
	}
	return c.b.get(r.end()), nil
}

// parameter evaluates the placeholder $index.
type parameter struct {
	rt        *runtime
	index     int
	t         *types.T
	execution uint64
	b         broadcast
	meter     vectorMeter
}

func (p *parameter) isSingle() bool { return true }

func (p *parameter) value() (types.Datum, error) {
	if p.index > len(p.rt.env.Parameters) {
		return types.Datum{}, internalf("no value for parameter $%d", p.index)
	}
	return p.rt.env.Parameters[p.index-1], nil
}

func (p *parameter) eval(_ *vector.Batch, r rows) (*vector.Vector, error) {
	if err := p.meter.charge(r); err != nil {
		return nil, err
	}
	if p.execution != p.rt.execution {
		d, err := p.value()
		if err != nil {
			return nil, err
		}
		p.b.set(p.t, d)
		p.execution = p.rt.execution
	}
	return p.b.get(r.end()), nil
}

// outerColumn is a column of an outer query.
type outerColumn struct {
	rt      *runtime
	id      plan.ColumnID
	t       *types.T
	version uint64
	b       broadcast
	meter   vectorMeter
}

func (o *outerColumn) isSingle() bool { return true }
func (o *outerColumn) value() (types.Datum, error) {
	return o.rt.outerValue(o.id), o.rt.outerFailure(o.id)
}

func (o *outerColumn) eval(_ *vector.Batch, r rows) (*vector.Vector, error) {
	if err := o.meter.charge(r); err != nil {
		return nil, err
	}
	if err := o.rt.outerFailure(o.id); err != nil && r.n > 0 {
		return nil, err
	}
	if o.version != o.rt.outerVersion {
		o.b.set(o.t, o.rt.outerValue(o.id))
		o.version = o.rt.outerVersion
	}
	return o.b.get(r.end()), nil
}

// variable is a column of the batch.
type variable struct{ position int }

func (v *variable) eval(b *vector.Batch, _ rows) (*vector.Vector, error) {
	return b.Columns[v.position], nil
}

// once caches an expression that consists of constants, parameters and non-volatile functions.
type once struct {
	rt    *runtime
	s     scalar
	t     *types.T
	valid validity
	b     broadcast
	meter vectorMeter
}

func (o *once) isSingle() bool { return true }

func (o *once) value() (types.Datum, error) {
	// Besides the settings, a volatile call can change the catalog, which functions such as to_regclass read.
	if !o.valid.holds(o.rt) || (o.rt.rowByRow && !o.valid.fixed) {
		d, err := evalOne(o.s)
		if err != nil {
			return types.Datum{}, err
		}
		o.b.set(o.t, d)
		o.valid.renew(o.rt)
	}
	return o.b.d, nil
}

func (o *once) eval(_ *vector.Batch, r rows) (*vector.Vector, error) {
	if err := o.meter.charge(r); err != nil {
		return nil, err
	}
	if r.n == 0 {
		return o.b.get(0), nil
	}
	if _, err := o.value(); err != nil {
		return nil, err
	}
	return o.b.get(r.end()), nil
}

// scalars compiles expressions over the columns of s.
func (b *builder) scalars(es []plan.Scalar, s schema) ([]scalar, error) {
	if len(es) == 0 {
		return nil, nil
	}
	out := make([]scalar, len(es))
	for i, e := range es {
		var err error
		if out[i], err = b.scalar(e, s); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// scalar compiles an expression over the columns of s; other columns are those
// of outer queries.
func (b *builder) scalar(e plan.Scalar, s schema) (scalar, error) {
	if b.charge != nil {
		b.charge.expressions++
	}
	switch e := e.(type) {
	case *plan.Constant:
		return &constant{d: e.Value, t: e.T, meter: b.meter(&b.singles)}, nil
	case *plan.Parameter:
		return &parameter{rt: b.rt, index: e.Index, t: e.T, meter: b.meter(&b.singles)}, nil
	case *plan.Variable:
		if i := s.find(e.ID); i >= 0 {
			return &variable{i}, nil
		}
		b.noteOuter(e.ID)
		return &outerColumn{rt: b.rt, id: e.ID, t: e.T, meter: b.meter(&b.singles)}, nil
	}
	compiled, err := b.operation(e, s)
	if err != nil {
		return nil, err
	}
	switch e.(type) {
	case *plan.Call, *plan.Cast, *plan.ArrayOf, *plan.RowOf, *plan.Coalesce, *plan.Case:
		if isExecutionConstant(e) {
			return &once{rt: b.rt, s: compiled, t: e.Type(), valid: validityOf(e), meter: b.meter(&b.singles)}, nil
		}
	}
	return b.metered(compiled), nil
}

func (b *builder) operation(e plan.Scalar, s schema) (scalar, error) {
	switch e := e.(type) {
	case *plan.Call:
		return b.call(e.Function, e.Arguments, s)
	case *plan.Cast:
		return b.cast(e, s)
	case *plan.And:
		arguments, err := b.scalars(e.Arguments, s)
		return &logic{arguments: arguments}, err
	case *plan.Or:
		arguments, err := b.scalars(e.Arguments, s)
		return &logic{arguments: arguments, or: true}, err
	case *plan.Not:
		argument, err := b.scalar(e.Argument, s)
		return &not{argument: argument}, err
	case *plan.IsNull:
		argument, err := b.scalar(e.Argument, s)
		return &isNull{argument: argument, negated: e.Negated}, err
	case *plan.IsTruth:
		argument, err := b.scalar(e.Argument, s)
		return &isTruth{argument: argument, truth: e.Value, negated: e.Negated}, err
	case *plan.Distinct:
		return b.distinct(e, s)
	case *plan.NullIf:
		return b.nullIf(e, s)
	case *plan.Let:
		return b.let(e, s)
	case *plan.Case:
		return b.caseOf(e, s)
	case *plan.Coalesce:
		arguments, err := b.scalars(e.Arguments, s)
		return &coalesce{arguments: arguments, t: e.T}, err
	case *plan.Extremum:
		arguments, err := b.scalars(e.Arguments, s)
		return &extremum{rt: b.rt, arguments: arguments, t: e.T, least: e.Least}, err
	case *plan.InList:
		return b.inList(e, s)
	case *plan.AnyAll:
		return b.anyAll(e, s)
	case *plan.ArrayOf:
		elements, err := b.scalars(e.Elements, s)
		return &perRow{rt: b.rt, t: e.T, arguments: elements, bounded: b.canRetryRowByRow, compute: arrayOf(e)}, err
	case *plan.RowOf:
		fields, err := b.scalars(e.Fields, s)
		return &perRow{rt: b.rt, t: e.T, arguments: fields, bounded: b.canRetryRowByRow, compute: rowOf(e)}, err
	case *plan.Field:
		row, err := b.scalar(e.Row, s)
		return &perRow{
			rt: b.rt, t: e.T, arguments: []scalar{row}, bounded: b.canRetryRowByRow, compute: fieldOf(e),
		}, err
	case *plan.Subscript:
		return b.subscript(e, s)
	case *plan.DomainValue:
		return b.domainValue(e, s)
	case *plan.Subquery:
		return b.subquery(e, s)
	}
	return nil, internalf("unknown expression %T", e)
}

// isExecutionConstant reports whether an expression has the same value for all rows while the settings stay the same,
// because it has no columns, volatile functions or subqueries.
func isExecutionConstant(e plan.Scalar) bool {
	all := func(es []plan.Scalar) bool {
		for _, e := range es {
			if !isExecutionConstant(e) {
				return false
			}
		}
		return true
	}
	switch e := e.(type) {
	case *plan.Constant, *plan.Parameter:
		return true
	case *plan.Call:
		return e.Function.Volatility != 'v' && all(e.Arguments)
	case *plan.Cast:
		return isExecutionConstant(e.Input)
	case *plan.And:
		return all(e.Arguments)
	case *plan.Or:
		return all(e.Arguments)
	case *plan.Not:
		return isExecutionConstant(e.Argument)
	case *plan.IsNull:
		return isExecutionConstant(e.Argument)
	case *plan.IsTruth:
		return isExecutionConstant(e.Argument)
	case *plan.ArrayOf:
		return all(e.Elements)
	case *plan.RowOf:
		return all(e.Fields)
	case *plan.Coalesce:
		return all(e.Arguments)
	case *plan.Case:
		for _, w := range e.Whens {
			if !isExecutionConstant(w.Condition) || !isExecutionConstant(w.Result) {
				return false
			}
		}
		return e.Else == nil || isExecutionConstant(e.Else)
	}
	return false
}
