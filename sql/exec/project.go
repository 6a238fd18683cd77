package exec

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types/vector"
)

// project passes some columns on and adds computed ones.
type project struct {
	paced
	keep   []int
	items  []scalar
	limit  *rowLimit // the LIMIT directly above, if any; rows beyond it are not computed
	scan   *scan     // the input, if it is a scan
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
	p.unrepeatable = slices.ContainsFunc(values, hasEffects)
	if p.unrepeatable {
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
		b, p.wanted.Length = &p.wanted, int(l.skip+l.left)
		if b.Selection != nil {
			b.Selection = b.Selection[:b.Length]
		}
	}
	p.out.Columns = pick(p.out.Columns, b, p.keep)
	if s := p.scan; s != nil && s.ahead.lent != nil && len(s.ahead.lent.computed) > 0 && p.takesWholeBatches() {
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

// takesWholeBatches reports whether the operator's batches are those of its input, and may be computed ahead.
func (p *project) takesWholeBatches() bool {
	return p.pace.rows() == allRows && p.pace.rt.env.BatchRows == 0
}
