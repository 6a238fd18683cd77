package exec

import (
	"slices"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// domainValue checks values against the constraints of a domain.
type domainValue struct {
	rt      *runtime
	input   scalar
	t       *types.T
	notNull bool
	checks  []scalar // evaluated over a batch whose only column is the value
	names   []string
	parts   []domainPart
	batch   vector.Batch
}

// domainPart checks the elements of an array, or one field of a composite value.
type domainPart struct {
	field int // -1 for array elements
	check scalar
	batch *vector.Batch
}

func (p *domainPart) of(whole types.Datum) error {
	var values []types.Datum
	switch {
	case whole.Null:
	case p.field < 0:
		values = whole.Array().Elems
	default:
		values = whole.Tuple().Elems[p.field:][:1]
	}
	for some := range slices.Chunk(values, vector.Size) {
		p.batch.Reset()
		for i, d := range some {
			p.batch.Columns[0].Set(i, d)
		}
		p.batch.Length = len(some)
		if _, err := p.check.eval(p.batch, rowsOf(p.batch)); err != nil {
			return err
		}
	}
	return nil
}

func (b *builder) domainValue(e *plan.DomainValue, s schema) (scalar, error) {
	input, err := b.scalar(e.Input, s)
	if err != nil {
		return nil, err
	}
	d := &domainValue{rt: b.rt, input: input, t: e.T, notNull: e.NotNull}
	for _, k := range e.Checks {
		check, err := b.scalar(k.Expr, schema{{plan.DomainColumn, e.T}})
		if err != nil {
			return nil, err
		}
		d.checks, d.names = append(d.checks, check), append(d.names, k.Name)
	}
	for i, part := range slices.Concat([]plan.Scalar{e.Elements}, e.Fields) {
		if part == nil {
			continue
		}
		bounded := b.canRetryRowByRow
		// A batch of one array's elements cannot be retried row by row, so it must not fail with errBatchTooLarge.
		b.canRetryRowByRow = false
		check, err := b.scalar(part, schema{{plan.DomainColumn, part.Type()}})
		b.canRetryRowByRow = bounded
		if err != nil {
			return nil, err
		}
		d.parts = append(d.parts, domainPart{i - 1, check, vector.NewBatch([]*types.T{part.Type()})})
	}
	return d, nil
}

func (d *domainValue) eval(b *vector.Batch, r rows) (*vector.Vector, error) {
	v, err := d.input.eval(b, r)
	if err != nil || r.n == 0 || d.rt.skipDomainChecks {
		return v, err
	}
	for _, part := range d.parts {
		for n := range r.n {
			if err := part.of(v.Datum(r.at(n))); err != nil {
				return nil, err
			}
		}
	}
	if d.notNull {
		for n := range r.n {
			if v.Null(r.at(n)) {
				return nil, errNullInDomain(d.t)
			}
		}
	}
	d.batch = vector.Batch{Columns: []*vector.Vector{v}, Length: r.n, Selection: r.selection}
	for k, check := range d.checks {
		holds, err := check.eval(&d.batch, r)
		if err != nil {
			return nil, err
		}
		for n := range r.n {
			if i := r.at(n); !holds.Null(i) && holds.Ints[i] == 0 {
				return nil, errDomainCheck(d.t, d.names[k])
			}
		}
	}
	return v, nil
}

func errNullInDomain(domain *types.T) error {
	e := pgerror.Newf(pgerror.NotNullViolation, "domain %s does not allow null values", domain.String())
	return aboutDomain(e, domain)
}

// aboutDomain sets the fields of an error that name a domain.
func aboutDomain(e *pgerror.Error, domain *types.T) error {
	if name := domain.DomainName; name != nil {
		e.Schema, e.DataType = name.Schema, name.Name
	}
	return e
}

func errDomainCheck(domain *types.T, constraint string) error {
	e := pgerror.Newf(pgerror.CheckViolation, "value for domain %s violates check constraint %q", domain.String(),
		constraint)
	e.Constraint = constraint
	return aboutDomain(e, domain)
}
