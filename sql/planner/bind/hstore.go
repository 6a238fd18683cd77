package bind

import (
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// hstoreKey binds the subscript of an hstore.
func (b *binder) hstoreKey(s *scope, steps []parser.IndirectionStep, at parser.Position) (plan.Scalar, error) {
	if len(steps) != 1 || steps[0].Slice {
		return nil, b.fail(parser.NoPosition, pgerror.FeatureNotSupported, "hstore allows only one subscript")
	}
	v, err := b.scalar(s, steps[0].Upper)
	if err != nil {
		return nil, err
	}
	key, ok, err := b.coerce(v, types.Text, types.AssignmentCast, at)
	if err == nil && !ok {
		err = b.fail(leftmost(steps[0].Upper), pgerror.DatatypeMismatch, "hstore subscript must have type text")
	}
	return key, err
}

// subscriptHstore binds hstore[key] as a call of the operator ->.
func (b *binder) subscriptHstore(
	s *scope, x plan.Scalar, steps []parser.IndirectionStep, at parser.Position,
) (plan.Scalar, error) {
	key, err := b.hstoreKey(s, steps, at)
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

// withHstoreKey is withPart for an hstore. inner are the steps after the subscripts.
func (b *binder) withHstoreKey(
	s *scope, old plan.Scalar, target parser.InsertColumn, steps, inner []parser.IndirectionStep, name string,
	value plan.Scalar, at parser.Position,
) (plan.Scalar, error) {
	key, err := b.hstoreKey(s, steps, target.Position)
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
	return b.assignmentCall([]plan.Scalar{old, key, converted}, types.Hstore, types.AssignHstoreKey, at), nil
}
