package bind

import (
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// subscriptKey binds the subscript of a value of type t, which HasKeySubscripts.
func (b *binder) subscriptKey(
	s *scope, t *types.T, steps []parser.IndirectionStep, at parser.Position,
) (plan.Scalar, error) {
	if len(steps) != 1 || steps[0].Slice {
		return nil, b.fail(parser.NoPosition, pgerror.FeatureNotSupported, "%s allows only one subscript", t.Name)
	}
	v, err := b.scalar(s, steps[0].Upper)
	if err != nil {
		return nil, err
	}
	key, ok, err := b.coerce(v, types.Text, types.AssignmentCast, at)
	if err == nil && !ok {
		err = b.fail(leftmost(steps[0].Upper), pgerror.DatatypeMismatch, "%s subscript must have type text", t.Name)
	}
	return key, err
}

// subscriptByKey binds x[key] as a call of the operator ->.
func (b *binder) subscriptByKey(
	s *scope, x plan.Scalar, steps []parser.IndirectionStep, at parser.Position,
) (plan.Scalar, error) {
	key, err := b.subscriptKey(s, x.Type(), steps, at)
	if err != nil {
		return nil, err
	}
	call, err := b.operator("->", x, key, at)
	if err != nil {
		return nil, err
	}
	call.WrittenAsSubscript = b.asWritten
	return call, nil
}

// withKey is withPart for a type that HasKeySubscripts. inner are the steps after the subscripts.
func (b *binder) withKey(
	s *scope, old plan.Scalar, t *types.T, target parser.InsertColumn, steps, inner []parser.IndirectionStep,
	name string, value plan.Scalar, at parser.Position,
) (plan.Scalar, error) {
	key, err := b.subscriptKey(s, t, steps, target.Position)
	if err != nil {
		return nil, err
	}
	if len(inner) > 0 { // This fails, because text has no parts.
		return b.withPart(s, key, types.Text, target, inner, name, value, at)
	}
	converted, ok, err := b.coerce(value, types.Text, types.AssignmentCast, at)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, b.fail(target.Position, pgerror.DatatypeMismatch,
			"subscripted assignment to %q requires type text but expression is of type %s", name,
			value.Type().WithTypmod(-1).String()).
			WithHint("You will need to rewrite or cast the expression.")
	}
	return b.assignmentCall([]plan.Scalar{old, key, converted}, t.AsDomain(nil), t.Base.AssignKey, at), nil
}
