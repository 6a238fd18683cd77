package exec

import (
	"cmp"
	"slices"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// perRow evaluates an expression one row at a time, on datums. It is used for functions without a kernel, and for array
// and row constructors.
type perRow struct {
	peak      int64 // largest total size of one evaluation's results, in bytes; see footprint.values
	rt        *runtime
	hedged    *hedge // see runtime.addWork
	t         *types.T
	arguments []scalar
	// strict is set if a NULL argument makes the result NULL without a call.
	strict bool
	// volatile is set if each call may return a different value.
	volatile bool
	// bounded is set if the operator can retry a batch one row at a time. An evaluation of several rows then fails with
	// errBatchTooLarge when its results take too much memory.
	bounded bool
	compute types.EvalFunc
	// sessionless is set if the function reads nothing from the session but its settings, so that a scan's background
	// goroutine may evaluate it. prepareConcurrent then stores a private copy of the settings in contextCopy, which is
	// valid only while runtime.execution equals copyExecution.
	sessionless   bool
	contextCopy   *types.Context
	copyExecution uint64

	vectors []*vector.Vector
	datums  []types.Datum
	out     vector.Vector
	memory  valueMemory
}

func (p *perRow) context() *types.Context {
	if p.contextCopy != nil && p.copyExecution == p.rt.execution {
		p.contextCopy.Ctx = p.rt.ctx // A cursor outlives the statement that made the copy.
		return p.contextCopy
	}
	return p.rt.env.Types
}

// isSessionless reports whether a function depends on nothing in the session but its settings.
func isSessionless(f *types.Bound) bool {
	// Functions that return tsquery are excluded because they can raise notices.
	if f.Routine != nil || f.Return.OID == types.TSQueryOID {
		return false
	}
	return f.Volatility == 'i' || f.Has(types.ReadsOnlySettings) || f.Compares != ""
}

func (p *perRow) isSingle() bool {
	if p.volatile {
		return false
	}
	for _, a := range p.arguments {
		if !isSingle(a) {
			return false
		}
	}
	return true
}

func (p *perRow) value() (types.Datum, error) {
	p.datums = p.datums[:0]
	for _, a := range p.arguments {
		d, err := a.(single).value()
		if err != nil {
			return types.Datum{}, err
		}
		if d.Null && p.strict {
			return types.DNull, nil
		}
		p.datums = append(p.datums, d)
	}
	env := p.context()
	p.memory.begin(env)
	defer p.endCalls(env)
	env.Call = types.Call{First: true, Rows: 1}
	d, err := p.compute(env, p.datums)
	if err != nil {
		return types.Datum{}, err
	}
	if bytes := d.Size(); p.mustCharge(bytes) {
		return d, p.keep(env, bytes, 1)
	}
	return d, nil
}

// keep charges the session for the results computed so far, whose total size is bytes. n is the number of rows being
// evaluated. If the results are too large and the operator can retry row by row, keep returns errBatchTooLarge.
func (p *perRow) keep(env *types.Context, bytes int64, n int) error {
	err := p.memory.Keep(env.Budget, bytes)
	if p.bounded && n > 1 && (err != nil || bytes > vector.MaxBytes) {
		return errBatchTooLarge
	}
	return err
}

// endCalls is called after the function has been evaluated for all rows of a batch. It releases the temporary memory
// that the calls reserved, so that only their results stay charged.
func (p *perRow) endCalls(env *types.Context) {
	p.memory.Trim()
	p.memory.end(p.rt, env)
}

func (p *perRow) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	if !p.memory.IsEmpty() {
		// Drop the old vector, which could otherwise keep large results of the last batch alive.
		p.out = vector.Vector{}
		p.memory.Release()
	}
	p.vectors = p.vectors[:0]
	for _, a := range p.arguments {
		v, err := a.eval(b, r)
		if err != nil {
			return nil, err
		}
		p.vectors = append(p.vectors, v)
	}
	p.out.Prepare(p.t, r.end())
	if cap(p.datums) < len(p.vectors) {
		p.datums = make([]types.Datum, len(p.vectors))
	}
	datums := p.datums[:len(p.vectors)]
	env, first, bytes := p.context(), true, int64(0)
	p.memory.begin(env)
	defer p.endCalls(env)
next:
	for n := range r.n {
		i := r.at(n)
		for a, v := range p.vectors {
			datums[a] = v.Datum(i)
			if datums[a].Null && p.strict {
				p.out.SetNull(i)
				continue next
			}
		}
		if err := env.Interrupted(); err != nil {
			return nil, err
		}
		env.Call = types.Call{First: first, Rows: r.n - n}
		d, err := p.compute(env, datums)
		if err != nil {
			return nil, err
		}
		bytes += d.Size()
		if p.mustCharge(bytes) {
			if err := p.keep(env, bytes, r.n); err != nil {
				return nil, err
			}
		}
		first = false
		p.out.Set(i, d)
	}
	p.rt.addWork(p.hedged, r.n/callsPerPair+int(bytes/resultBytesPerPair))
	return &p.out, nil
}

// binaryCall calls a kernel with two arguments.
type binaryCall struct {
	rt          *runtime
	memory      valueMemory // charged for results that are long numerics
	left, right scalar
	t           *types.T
	kernel      binaryKernel
	out         vector.Vector
}

func (c *binaryCall) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	left, err := c.left.eval(b, r)
	if err != nil {
		return nil, err
	}
	right, err := c.right.eval(b, r)
	if err != nil {
		return nil, err
	}
	c.out.Prepare(c.t, r.end())
	c.out.UnionNulls(left, right)
	if hasLongNumerics(left) || hasLongNumerics(right) {
		return &c.out, c.evalRowByRow(left, right, r)
	}
	return &c.out, c.kernel(&c.out, left, right, r)
}

// hasLongNumerics reports whether a vector may have a numeric of more than about a thousand digits.
func hasLongNumerics(v *vector.Vector) bool {
	const longBytes = 1024
	return len(v.Refs) > 0 && v.Type.Family == types.DecimalFamily &&
		slices.ContainsFunc(v.Refs, func(ref any) bool { return types.RefSize(ref) > longBytes })
}

// evalRowByRow runs the kernel for one row at a time, because an operation on long numerics takes milliseconds and its
// result must be charged.
func (c *binaryCall) evalRowByRow(left, right *vector.Vector, r rows) error {
	// A private context suffices because kernels reserve no memory. Another goroutine may be using the session's.
	var env types.Context
	c.memory.begin(&env)
	defer c.memory.end(c.rt, &env)
	one, bytes := rows{selection: []int32{0}, n: 1}, int64(0)
	for n := range r.n {
		i := r.at(n)
		one.selection[0] = int32(i)
		if err := cmp.Or(budget.Check(c.rt.ctx), c.kernel(&c.out, left, right, one)); err != nil {
			return err
		}
		bytes += c.out.Datum(i).Size()
		if err := c.memory.Keep(c.rt.env.Types.Budget, bytes); err != nil {
			return err
		}
	}
	return nil
}

// unaryCall calls a kernel with one argument.
type unaryCall struct {
	argument scalar
	t        *types.T
	kernel   unaryKernel
	out      vector.Vector
}

func (c *unaryCall) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	v, err := c.argument.eval(b, r)
	if err != nil {
		return nil, err
	}
	c.out.Prepare(c.t, r.end())
	c.out.CopyNulls(v)
	return &c.out, c.kernel(&c.out, v, r)
}

// relabeled is a cast that changes only the type and not the values.
type relabeled struct {
	argument scalar
	t        *types.T
	out      vector.Vector
}

func (c *relabeled) isSingle() bool { return isSingle(c.argument) }

func (c *relabeled) value() (types.Datum, error) { return c.argument.(single).value() }

func (c *relabeled) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	v, err := c.argument.eval(b, r)
	if err != nil || v.Type == c.t {
		return v, err
	}
	c.out = *v // share the slices, but not the type
	c.out.Type = c.t
	return &c.out, nil
}

// call compiles a function call, using a kernel if there is one.
func (b *builder) call(f *types.Bound, arguments []plan.Scalar, s schema) (scalar, error) {
	compiled, err := b.scalars(arguments, s)
	if err != nil {
		return nil, err
	}
	return b.apply(f, compiled, arguments), nil
}

// apply builds the evaluator for a call of f whose arguments are already compiled. It uses a vectorized kernel if there
// is one for the function and its argument types, and otherwise calls the function once per row.
func (b *builder) apply(f *types.Bound, compiled []scalar, arguments []plan.Scalar) scalar {
	name := f.Procedure
	b.volatile = b.volatile || f.Volatility == 'v'
	b.effects.noteCall(f, arguments)
	if len(compiled) == 2 && !f.ComparesByCollation() {
		if (name == "textlike" || name == "textnlike") && isSingle(compiled[1]) {
			return &like{rt: b.rt, text: compiled[0], pattern: compiled[1].(single), negated: name == "textnlike"}
		}
		if k := binaryKernels[name]; k.run != nil && kindOf(arguments[0].Type()) == k.kind &&
			kindOf(arguments[1].Type()) == k.kind {
			return &binaryCall{rt: b.rt, left: compiled[0], right: compiled[1], t: f.Return, kernel: k.run}
		}
	}
	if len(compiled) == 1 {
		if k := unaryKernels[name]; k.run != nil && kindOf(arguments[0].Type()) == k.kind {
			return &unaryCall{argument: compiled[0], t: f.Return, kernel: k.run}
		}
	}
	return &perRow{
		rt: b.rt, hedged: b.hedged, t: f.Return, arguments: compiled, compute: f.Eval,
		strict: !f.CalledOnNull, volatile: f.Volatility == 'v', bounded: b.canRetryRowByRow,
		sessionless: isSessionless(f) && !plan.ReadsCatalog(arguments),
	}
}

func (b *builder) cast(e *plan.Cast, s schema) (scalar, error) {
	input, err := b.scalar(e.Input, s)
	if err != nil {
		return nil, err
	}
	from, to := e.Cast.From, e.Cast.To
	if e.Cast.Volatility == 's' {
		b.effects.stable++
	}
	if (e.Cast.Relabel && kindOf(e.Input.Type()) == kindOf(to)) || widens(from, to) {
		return &relabeled{argument: input, t: to}, nil
	}
	if k := unaryKernels[castKernel(from, to)]; k.run != nil && kindOf(e.Input.Type()) == k.kind {
		return &unaryCall{argument: input, t: to, kernel: k.run}, nil
	}
	c := e.Cast
	return &perRow{
		rt: b.rt, t: to, arguments: []scalar{input}, strict: true, bounded: b.canRetryRowByRow,
		sessionless: c.Volatility == 'i' || from.Category == 'D' || from.Category == 'T',
		compute:     func(ctx *types.Context, args []types.Datum) (types.Datum, error) { return c.Eval(ctx, args[0]) },
	}, nil
}

const (
	oidBool    types.OID = 16
	oidInt8    types.OID = 20
	oidInt2    types.OID = 21
	oidInt4    types.OID = 23
	oidFloat4  types.OID = 700
	oidFloat8  types.OID = 701
	oidNumeric types.OID = 1700
)

// widens reports whether a cast converts an integer to a wider integer type.
func widens(from, to *types.T) bool {
	switch from.OID {
	case oidInt2:
		return to.OID == oidInt4 || to.OID == oidInt8
	case oidInt4:
		return to.OID == oidInt8
	}
	return false
}

// castKernel returns the name of a cast's kernel, or "" if it has none.
func castKernel(from, to *types.T) string {
	integer := from.OID == oidInt2 || from.OID == oidInt4 || from.OID == oidInt8
	switch {
	case integer && to.OID == oidFloat8:
		return "cast int float8"
	case integer && to.OID == oidNumeric && to.Typmod < 0:
		return "cast int numeric"
	case from.OID == oidFloat4 && to.OID == oidFloat8:
		return "cast float4 float8"
	case from.OID == oidInt8 && to.OID == oidInt4:
		return "cast int8 int4"
	}
	return ""
}
