package exec

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// This file keeps volatile functions and row locks from running ahead of the consumer of a query. An operator that
// has such effects processes only as many rows as its consumer is certain to read (demand), and one row at a time
// if one call could observe another (effects). All other operators work on whole batches.

// demand returns the number of further rows that the consumer of an operator is certain to ask for, at least 1.
// A nil demand stands for all rows.
type demand func() int

// allRows is the demand of a consumer that reads its input to the end.
const allRows = math.MaxInt

func (d demand) rows() int {
	if d == nil {
		return allRows
	}
	return d()
}

// nextRowOnly is the demand of a consumer that can stop after any row, such as EXISTS.
func nextRowOnly() int { return 1 }

// allOrNext derives the demand on the input of an operator that can produce many rows from one input row, such as a
// join. If the consumer reads all output rows, all input rows are needed. Otherwise only the next input row is certain
// to be needed, because it alone might satisfy the consumer.
func (d demand) allOrNext() demand {
	if d == nil {
		return nil
	}
	return func() int {
		if d() == allRows {
			return allRows
		}
		return 1
	}
}

// demandOnInputs derives the demand on the inputs of a node from the demand on the node. Limit, With and the right
// side of a Join refine it when they are built.
func demandOnInputs(n plan.Node, d demand) demand {
	switch properties := n.Properties(); {
	case properties.Has(plan.ReadsAllInput):
		return nil
	case properties.Has(plan.NoExtraRows):
		return d
	}
	return d.allOrNext()
}

// buildFor builds a node whose consumer has the given demand and goal.
func (b *builder) buildFor(d demand, g rowGoal, n plan.Node) (Operator, schema, error) {
	outerDemand, outerGoal := b.demand, b.goal
	defer func() { b.demand, b.goal = outerDemand, outerGoal }()
	b.demand, b.goal = d, g
	return b.build(n)
}

// effects summarizes the volatile calls and row locks that a builder has compiled so far.
type effects struct {
	// calls counts the calls of volatile functions. lasting counts the operations whose effect outlasts the row: row
	// locks, and volatile calls that change state, such as nextval but not random.
	calls, lasting int
	// stable counts the calls and casts whose results depend on settings.
	stable int
	// sequences are the sequences that the calls advance. Zero stands for one that is not known before execution.
	sequences []types.OID
	// ordered is set if one call could observe another, as currval observes nextval.
	ordered bool
}

// hasEffects reports whether an expression advances a sequence or changes other state, so that it must not be
// evaluated twice for a row. A user-defined function of any volatility can at least send a notice.
func hasEffects(e plan.Scalar) bool {
	return plan.AnyCall(e, func(f *types.Bound) bool {
		return f.Routine != nil || (f.Volatility == 'v' && !f.Has(types.Stateless))
	})
}

// noteCall records a call of a function. Calls that advance different sequences do not observe each other, so that
// a bulk INSERT can allocate the values of its serial columns for a whole batch.
func (e *effects) noteCall(f *types.Bound, arguments []plan.Scalar) {
	if f.Volatility != 'v' {
		if plan.ReadsSettings(f) {
			e.stable++
		}
		if f.Routine != nil {
			e.lasting++ // The call is expensive, and its notices would reveal the rows that it was made for in vain.
		}
		return
	}
	e.calls++
	if f.Has(types.ShowsClock) {
		e.lasting++ // The result shows when the call was made, for example by which FETCH.
	}
	if f.Has(types.Stateless) {
		return
	}
	e.lasting++
	if e.ordered || f.Meaning != types.NextValue {
		e.ordered = true
		return
	}
	var sequence types.OID
	if k, ok := arguments[0].(*plan.Constant); ok && k.T.OID == types.Regclass.OID {
		sequence = types.OID(k.Value.I)
	}
	e.ordered = slices.ContainsFunc(e.sequences, func(other types.OID) bool {
		return other == sequence || other == 0 || sequence == 0
	})
	e.sequences = append(e.sequences, sequence)
}

// pace decides how many rows an operator processes in one step.
type pace struct {
	rt     *runtime
	demand demand
	// volatile is set if the operator calls a volatile function. lasting is set if it locks rows or calls a function
	// that changes state, which it must not do for rows that its consumer never reads.
	volatile, lasting bool
	// stable is set if the operator's results depend on settings. It must not compute a row before whatever may change
	// them for that row has run: a volatile call, a BEFORE trigger, or the client between two fetches.
	stable bool
}

// paceSince returns the pace for an operator. The caller saves b.effects, compiles the operator's expressions, and
// passes the saved value as before. The difference shows whether these expressions have volatile calls or lasting
// effects.
func (b *builder) paceSince(before effects) pace {
	return pace{
		rt:       b.rt,
		demand:   b.demand,
		volatile: b.effects.calls > before.calls,
		lasting:  b.effects.lasting > before.lasting,
		stable:   b.effects.stable > before.stable,
	}
}

// lockingPace records that an operator locks rows, and returns its pace.
func (b *builder) lockingPace() pace {
	b.effects.lasting++
	return pace{rt: b.rt, demand: b.demand, lasting: true}
}

// pacedWrite wraps the input of a node that changes rows. If the plan calls a volatile routine, for example in a check
// constraint or in RETURNING, the routine must see the changes to the earlier rows and not those to the later ones. The
// same holds if singly is set.
func (b *builder) pacedWrite(input Operator, singly bool) Operator {
	if !singly && !b.plan.CallsVolatileRoutines {
		return input
	}
	return &paced{Operator: input, pace: pace{rt: b.rt, demand: nextRowOnly, lasting: true}}
}

// rows returns the largest number of rows that the next step may process. It can exceed vector.Size.
func (p *pace) rows() int {
	switch {
	case p.volatile && (p.rt.rowByRow || (p.lasting && p.rt.interleavesWithTriggers())):
		return 1
	case p.stable && (p.rt.rowByRow || p.rt.interleaving.applies):
		return 1
	case p.lasting || (p.stable && p.rt.expected != allRows):
		return p.demand.rows()
	}
	return allRows
}

// paced wraps the input of an operator that has side effects. It cuts the input's batches into smaller ones where
// necessary, so that the operator never processes more rows in one step than its pace allows.
type paced struct {
	Operator
	pace pace
	// unrepeatable is set if the consumer's expressions have side effects, such as nextval, so that retrySingly must
	// not hand it the same rows a second time.
	unrepeatable bool
	// most limits the rows of the next step, unless it is 0.
	most int
	// batch is the last batch that was read from the input. Next has returned its rows before number end, and the
	// latest call returned the rows [begin, end).
	batch      *vector.Batch
	begin, end int
	singly     bool // The rest of batch is returned one row at a time.
	selection  []int32
	part, row  vector.Batch
}

func (p *paced) Open(ctx context.Context) error {
	p.batch = nil
	return p.Operator.Open(ctx)
}

func (p *paced) Next(ctx context.Context) (*vector.Batch, error) {
	if p.batch == nil || p.end == p.batch.Length {
		p.batch = nil
		b, err := p.Operator.Next(ctx)
		if err != nil || b == nil {
			return nil, err
		}
		p.batch, p.end, p.singly = b, 0, false
	} else if err := budget.Check(ctx); err != nil {
		return nil, err
	}
	n := 1
	if !p.singly {
		n = min(p.pace.rows(), cmp.Or(p.most, allRows), p.batch.Length-p.end)
	}
	p.begin, p.end = p.end, p.end+n
	switch n {
	case p.batch.Length:
		return p.batch, nil
	case 1:
		return isolateRow(&p.row, p.batch, p.batch.Row(p.begin)), nil
	}
	p.selection = p.selection[:0]
	for i := p.begin; i < p.end; i++ {
		p.selection = append(p.selection, int32(p.batch.Row(i)))
	}
	p.part = vector.Batch{Columns: p.batch.Columns, Length: n, Selection: p.selection}
	return &p.part, nil
}

// retrySingly is called when expressions have failed on the last batch. It reports whether the rows before the
// failing one can be recovered; if so, Next returns the rows of that batch again, one at a time.
func (p *paced) retrySingly(err error) bool {
	if p.end-p.begin == 1 || p.unrepeatable || !isRowError(err) {
		return false
	}
	p.end, p.singly = p.begin, true
	return true
}

// isolateRow makes dst a batch of the row at position i of b. Because the row moves to position 0, each value that
// is computed for it replaces the previous row's, and large values do not accumulate in the result vectors.
func isolateRow(dst, b *vector.Batch, i int) *vector.Batch {
	for len(dst.Columns) < len(b.Columns) {
		dst.Columns = append(dst.Columns, &vector.Vector{})
	}
	for c, v := range b.Columns {
		dst.Columns[c].Prepare(v.Type, 1)
		dst.Columns[c].Copy(0, v, i)
	}
	dst.Length = 1
	return dst
}
