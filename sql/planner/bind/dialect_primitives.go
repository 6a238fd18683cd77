package bind

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Primitives are the operations from which a Dialect builds expressions. They follow PostgreSQL's rules, and have its
// errors. They give no access to names, scopes or privileges.
type Primitives struct{ b *binder }

// Cast converts a value to a type. The error is 42846 if the context allows no such cast.
func (p Primitives) Cast(x plan.Scalar, to *types.T, c types.CastContext, at parser.Position) (plan.Scalar, error) {
	return p.b.mustCoerce(x, to, c, at)
}

// Assign converts a value to a column's type, and checks its domain. The error is 42804.
func (p Primitives) Assign(x plan.Scalar, c *catalog.Column, at parser.Position) (plan.Scalar, error) {
	return p.b.assign(x, c, at)
}

// CheckDomains adds the checks of the domains in t to a value of that type.
func (p Primitives) CheckDomains(x plan.Scalar, t *types.T) (plan.Scalar, error) {
	return p.b.checked(x, t)
}

// Boolean converts the argument of a construct to a condition. The error is 42804.
func (p Primitives) Boolean(x plan.Scalar, what string, at parser.Position) (plan.Scalar, error) {
	return p.b.asBoolean(x, what, at)
}

// TextIfUnknown gives a value without a type the type text.
func (p Primitives) TextIfUnknown(x plan.Scalar, at parser.Position) (plan.Scalar, error) {
	return p.b.textIfUnknown(x, at)
}

// Unify converts the values of a construct to their common type. The error is 42804.
func (p Primitives) Unify(what string, list []plan.Scalar, at []parser.Position) ([]plan.Scalar, *types.T, error) {
	return p.b.unify(what, list, at)
}

// Operator applies a built-in operator, which is a prefix operator if left is nil. The error is 42883.
func (p Primitives) Operator(name string, left, right plan.Scalar, at parser.Position) (*plan.Call, error) {
	return p.b.operator(name, left, right, at)
}

// Call applies a built-in function. The error is 42883.
func (p Primitives) Call(name string, arguments ...plan.Scalar) (plan.Scalar, error) {
	return p.b.callNamed(name, arguments...)
}

// Fold evaluates a node if its operands are constants.
func (p Primitives) Fold(x plan.Scalar) plan.Scalar { return p.b.fold(x) }

// IsPrinting reports whether the statement is bound in order to be printed, and must not be simplified.
func (p Primitives) IsPrinting() bool { return p.b.asWritten }

// Variable returns a reference to a column.
func (p Primitives) Variable(id plan.ColumnID) *plan.Variable { return p.b.Variable(id) }

// Retype changes the type of a computed column to one with the same values, and returns a new reference to it.
func (p Primitives) Retype(v *plan.Variable, t *types.T) *plan.Variable {
	p.b.Metadata[v.ID-1].Type = t
	return p.b.Variable(v.ID)
}

// HomeSchema returns the schema of the dialect's stored function whose body is being bound, or "".
func (p Primitives) HomeSchema() (string, error) { return p.b.homeSchema() }

// Positioned adds a position to an error.
func (p Primitives) Positioned(err error, at parser.Position) error { return p.b.positioned(err, at) }

// IsTypeless reports whether x is an untyped NULL or parameter, which takes the type of the other operand. All other
// untyped values are strings.
func IsTypeless(x plan.Scalar) bool {
	switch e := x.(type) {
	case *plan.Constant:
		return e.Value.Null && isUnknown(x)
	case *plan.Parameter:
		return e.Literal == nil && isUnknown(x)
	}
	return false
}

// WithInferredType returns x with its current type if x is a parameter that was untyped when it was bound and whose
// type another use has inferred since then. It returns any other expression unchanged.
func (p Primitives) WithInferredType(x plan.Scalar) plan.Scalar {
	if e, ok := x.(*plan.Parameter); ok && IsTypeless(x) && p.b.parameters[e.Index-1] != nil {
		return &plan.Parameter{Index: e.Index, T: p.b.parameters[e.Index-1]}
	}
	return x
}

// ReadLiteral converts a string literal with a cast, also if a parameter stands for it. It returns nil if the cast is
// nil or fails, or if the value is no literal.
func (p Primitives) ReadLiteral(literal plan.Scalar, read *types.BoundCast) plan.Scalar {
	b := p.b
	k, _ := literal.(*plan.Constant)
	parameter, isParameter := literal.(*plan.Parameter)
	if isParameter {
		k = parameter.Literal
	}
	if read == nil || k == nil {
		return nil
	}
	d, err := read.Eval(b.types, k.Value)
	switch {
	case err != nil:
		b.dependsOnLiterals = b.dependsOnLiterals || isParameter
		return nil
	case isParameter:
		b.parameters, b.autoParameters = append(b.parameters, read.To), append(b.autoParameters, plan.AutoParameter{
			Number: b.autoParameters[parameter.Index-1].Number, Read: read,
		})
		return &plan.Parameter{Index: len(b.parameters), T: read.To}
	}
	return &plan.Constant{Value: d, T: read.To}
}
