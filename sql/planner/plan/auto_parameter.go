package plan

import "github.com/cairndb/cairn/sql/types"

// AutoParameter converts a literal of the query string to the value of the parameter that replaced it
// (auto-parameterization). A plan with such parameters can be reused for all queries that differ only in those
// literals.
type AutoParameter struct {
	// Number identifies the literal. It comes from bind.Context.AutoParameters.
	Number int
	// Read is the input function that gives an untyped literal its type. Fit is the coercion to the type modifier, for
	// example to varchar(10). Each is nil if it is not needed.
	Read, Fit *types.BoundCast
}

// Value returns the parameter's value for the literal d, which is a number or a string. It returns the same error as
// binding the literal would, but without a position.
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

// NewAutoParameter returns the steps that convert an untyped literal to the type in the parameter to. For varchar(10),
// for example, Read parses the string as varchar, and Fit then enforces the length. The steps are separate because only
// errors from parsing have a position.
func NewAutoParameter(to *types.T, context types.CastContext) (o AutoParameter) {
	base := to.LiteralType()
	o.Read, _ = types.FindCast(types.Unknown, base, context)
	if base.Typmod != to.Typmod {
		o.Fit, _ = types.FindCast(base, to, context)
	}
	return o
}
