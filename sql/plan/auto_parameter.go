package plan

import "github.com/cairndb/cairn/sql/types"

// AutoParameter makes the value of a parameter that stands for a literal of the text:
// a plan with such parameters serves all texts that differ in these literals only.
type AutoParameter struct {
	// Number is the literal's, from Context.Open.
	Number int
	// Read is the input function of an untyped literal's type, fit the coercion to the
	// type's modifier; nil: there is nothing to do.
	Read, Fit *types.BoundCast
}

// Value returns what the literal means in its place: d is a number, or the string
// that it holds. An error is that of binding the literal, but for its position.
func (o *AutoParameter) Value(c *types.Context, d types.Datum) (types.Datum, error) {
	var err error
	if o.Read != nil {
		if d, err = o.Read.Eval(c, d); err != nil {
			return d, err
		}
	}
	if o.Fit != nil {
		return o.Fit.Eval(c, d)
	}
	return d, nil
}

// NewAutoParameter says how an untyped literal becomes a value of a type. The
// modifier's coercion is a step of its own, whose errors have no place. Only an
// interval's modifier says how to read the text.
func NewAutoParameter(to *types.T, context types.CastContext) (o AutoParameter) {
	base := to
	if to.OID != types.IntervalOID {
		base = to.WithTypmod(-1)
	}
	o.Read, _ = types.FindCast(types.Unknown, base, context)
	if base.Typmod != to.Typmod {
		o.Fit, _ = types.FindCast(base, to, context)
	}
	return o
}
