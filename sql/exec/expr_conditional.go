package exec

import (
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// nullIf evaluates NULLIF.
type nullIf struct {
	left, equal scalar
	value       fixedVector // result of left, as an argument of equal
	out         vector.Vector
	t           *types.T
}

func (b *builder) nullIf(e *plan.NullIf, s schema) (scalar, error) {
	left, err := b.scalar(e.Left, s)
	if err != nil {
		return nil, err
	}
	right, err := b.scalar(e.Right, s)
	if err != nil {
		return nil, err
	}
	n := &nullIf{left: left, t: e.Left.Type()}
	n.equal = b.apply(e.Equal, []scalar{&n.value, right}, []plan.Scalar{e.Left, e.Right})
	return n, nil
}

func (e *nullIf) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	left, err := e.left.eval(b, r)
	if err != nil {
		return nil, err
	}
	e.value.v = left
	equal, err := e.equal.eval(b, r)
	if err != nil {
		return nil, err
	}
	e.out.Prepare(e.t, r.end())
	for n := range r.n {
		i := r.at(n)
		if !equal.Null(i) && equal.Ints[i] != 0 {
			e.out.SetNull(i)
		} else {
			e.out.Copy(i, left, i)
		}
	}
	return &e.out, nil
}

// caseWhen evaluates CASE. Each arm is evaluated only for the rows that reach it.
type caseWhen struct {
	conditions, results []scalar
	otherwise           scalar // nil means ELSE NULL
	t                   *types.T
	out                 vector.Vector
	open, taken         []int32
}

func (b *builder) caseOf(e *plan.Case, s schema) (scalar, error) {
	c := &caseWhen{t: e.T}
	for _, w := range e.Whens {
		condition, err := b.scalar(w.Condition, s)
		if err != nil {
			return nil, err
		}
		result, err := b.scalar(w.Result, s)
		if err != nil {
			return nil, err
		}
		c.conditions, c.results = append(c.conditions, condition), append(c.results, result)
	}
	var err error
	if e.Else != nil {
		c.otherwise, err = b.scalar(e.Else, s)
	}
	return c, err
}

func (c *caseWhen) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	c.out.Prepare(c.t, r.end())
	for k, condition := range c.conditions {
		if r.n == 0 {
			return &c.out, nil
		}
		v, err := condition.eval(b, r)
		if err != nil {
			return nil, err
		}
		open, taken := c.open[:0], c.taken[:0]
		for n := range r.n {
			if i := r.at(n); v.Null(i) || v.Ints[i] == 0 {
				open = append(open, int32(i))
			} else {
				taken = append(taken, int32(i))
			}
		}
		c.open, c.taken = open, taken
		if len(taken) > 0 {
			if err := c.copyFrom(c.results[k], b, rows{taken, len(taken)}); err != nil {
				return nil, err
			}
		}
		r = rows{open, len(open)}
	}
	if r.n == 0 {
		return &c.out, nil
	}
	if c.otherwise == nil {
		for n := range r.n {
			c.out.SetNull(r.at(n))
		}
		return &c.out, nil
	}
	return &c.out, c.copyFrom(c.otherwise, b, r)
}

func (c *caseWhen) copyFrom(s scalar, b *vector.Batch, r rows) error {
	v, err := s.eval(b, r)
	if err != nil {
		return err
	}
	for n := range r.n {
		i := r.at(n)
		c.out.Copy(i, v, i)
	}
	return nil
}

// coalesce evaluates COALESCE. Each argument is evaluated only for the rows that are still NULL.
type coalesce struct {
	arguments []scalar
	t         *types.T
	out       vector.Vector
	open      []int32
}

func (c *coalesce) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	c.out.Prepare(c.t, r.end())
	for _, a := range c.arguments {
		if r.n == 0 {
			break
		}
		v, err := a.eval(b, r)
		if err != nil {
			return nil, err
		}
		open := c.open[:0]
		for n := range r.n {
			if i := r.at(n); v.Null(i) {
				open = append(open, int32(i))
			} else {
				c.out.Copy(i, v, i)
			}
		}
		c.open = open
		r = rows{open, len(open)}
	}
	for n := range r.n {
		c.out.SetNull(r.at(n))
	}
	return &c.out, nil
}

// extremum evaluates GREATEST and LEAST, which ignore NULLs.
type extremum struct {
	rt        *runtime
	arguments []scalar
	t         *types.T
	least     bool
	out       vector.Vector
}

func (e *extremum) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	statement := e.rt.statement()
	e.out.Prepare(e.t, r.end())
	for n := range r.n {
		e.out.SetNull(r.at(n))
	}
	for _, a := range e.arguments {
		v, err := a.eval(b, r)
		if err != nil {
			return nil, err
		}
		for n := range r.n {
			i := r.at(n)
			if v.Null(i) {
				continue
			}
			if !e.out.Null(i) {
				order := compareVectors(e.rt, v, i, &e.out, i)
				if order == 0 || (order < 0) != e.least {
					continue
				}
			}
			e.out.Copy(i, v, i)
		}
	}
	return &e.out, statement.Interrupted()
}

// let evaluates plan.Let: it adds the bound value to the batch as a column, and evaluates body.
type let struct {
	value, body scalar
	position    int
	batch       vector.Batch
}

func (b *builder) let(e *plan.Let, s schema) (scalar, error) {
	value, err := b.scalar(e.Value, s)
	if err != nil {
		return nil, err
	}
	inner := s.plus(schema{{e.ID, e.Value.Type()}})
	if hidden := s.find(e.ID); hidden >= 0 { // The Let shadows a column.
		inner[hidden].id = 0
	}
	body, err := b.scalar(e.Body, inner)
	return &let{value: value, body: body, position: len(s),
		batch: vector.Batch{Columns: make([]*vector.Vector, len(inner))}}, err
}

func (l *let) eval(b *vector.Batch, r rows) (_ *vector.Vector, err error) {
	copy(l.batch.Columns, b.Columns)
	l.batch.Length, l.batch.Selection = b.Length, b.Selection
	if l.batch.Columns[l.position], err = l.value.eval(b, r); err != nil {
		return nil, err
	}
	return l.body.eval(&l.batch, r)
}
