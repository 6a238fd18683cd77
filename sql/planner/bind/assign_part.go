package bind

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// assignPart binds an assignment to an array element or a field of a column, as in SET a[1].f = value. old is the
// column's value before the assignment, and the result is its complete new value. at is the position of value in the
// query string. If the column has a domain type, the caller adds the domain checks after the last such assignment to
// the column.
func (b *binder) assignPart(
	s *scope, old plan.Scalar, target parser.InsertColumn, c *catalog.Column, value plan.Scalar, at parser.Position,
) (plan.Scalar, error) {
	// old is used for each field, and can contain the values of earlier assignments to the column.
	shared := sharedOperands{b: b}
	if plan.IsVolatile(old) && !b.asWritten {
		old = shared.value(old)
	}
	return shared.finish(b.withPart(s, old, c.Type, target, target.Steps, c.Name, value, at))
}

// withPart returns an expression for a copy of old, which has the type t, in which one element or field is replaced by
// value. steps are the subscripts and field names that lead to it, such as [1] and .f in a[1].f. name is the column or
// field that holds old, for error messages.
func (b *binder) withPart(
	s *scope, old plan.Scalar, t *types.T, target parser.InsertColumn, steps []parser.IndirectionStep, name string,
	value plan.Scalar, at parser.Position,
) (plan.Scalar, error) {
	if steps[0].Star {
		return nil, b.fail(target.Position, pgerror.FeatureNotSupported,
			"row expansion via \"*\" is not supported here")
	}
	if steps[0].Field != "" {
		return b.withField(s, old, t, target, steps, name, value, at)
	}
	n := 0
	for n < len(steps) && steps[n].Field == "" && !steps[n].Star {
		n++
	}
	steps, inner := steps[:n], steps[n:]
	if t.OID == types.JSONBOID {
		if len(inner) > 0 {
			return nil, b.fail(target.Position, pgerror.DatatypeMismatch,
				"cannot assign to field %q of column %q because its type jsonb is not a composite type", inner[0].Field,
				name)
		}
		return b.withJSONPart(s, old, steps, target, name, value, at)
	}
	if t.HasKeySubscripts() {
		return b.withKey(s, old, t, target, steps, inner, name, value, at)
	}
	if t.Component() != nil {
		return nil, b.unsupported(target.Position, "assignment to a part of a "+t.Name+" column")
	}
	if t.Elem == nil {
		return nil, b.fail(target.Position, pgerror.DatatypeMismatch,
			"cannot subscript type %s because it does not support subscripting", t.WithTypmod(-1).String())
	}
	bound, err := b.subscript(s, old, steps, target.Position)
	if err != nil {
		return nil, err
	}
	part := bound.(*plan.Subscript)
	want := t.AsDomain(nil)
	if !part.Slice {
		want = t.Elem.WithTypmod(t.Typmod)
	}
	shared := sharedOperands{b: b}
	if len(inner) > 0 {
		// The subscripts are used to read the element and to write it.
		part = plan.MapChildren(part, func(x plan.Scalar) plan.Scalar {
			if x == part.Array || !plan.IsVolatile(x) || b.asWritten {
				return x
			}
			return shared.value(x)
		}, nil).(*plan.Subscript)
		if value, err = b.withInnerPart(s, part, want, target, inner, name, value, at); err != nil {
			return nil, err
		}
	}
	converted, ok, err := b.coerce(value, want, types.AssignmentCast, at)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, b.fail(target.Position, pgerror.DatatypeMismatch,
			"subscripted assignment to %q requires type %s but expression is of type %s", name,
			want.WithTypmod(-1).String(), value.Type().WithTypmod(-1).String()).
			WithHint("You will need to rewrite or cast the expression.")
	}
	return shared.finish(b.assignElements(old, t, part, converted, at), nil)
}

// withInnerPart is withPart for a value that is itself an element or a field. It checks the domain of that value.
func (b *binder) withInnerPart(
	s *scope, old plan.Scalar, t *types.T, target parser.InsertColumn, steps []parser.IndirectionStep, name string,
	value plan.Scalar, at parser.Position,
) (plan.Scalar, error) {
	changed, err := b.withPart(s, old, t, target, steps, name, value, at)
	if err != nil {
		return nil, err
	}
	return b.asDomain(changed, t.AsDomain(nil), t)
}

// withJSONPart returns a call that replaces a part of a jsonb value.
func (b *binder) withJSONPart(
	s *scope, old plan.Scalar, steps []parser.IndirectionStep, target parser.InsertColumn, name string,
	value plan.Scalar,
	at parser.Position,
) (plan.Scalar, error) {
	converted, ok, err := b.coerce(value, types.JSONB, types.AssignmentCast, at)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, b.fail(target.Position, pgerror.DatatypeMismatch,
			"subscripted assignment to %q requires type jsonb but expression is of type %s", name,
			value.Type().WithTypmod(-1).String()).
			WithHint("You will need to rewrite or cast the expression.")
	}
	arguments := []plan.Scalar{old, converted}
	array := false
	for i, step := range steps {
		if step.Slice {
			bound := step.Upper
			if bound == nil {
				bound = step.Lower
			}
			at := target.Position
			if bound != nil {
				at = leftmost(bound)
			}
			return nil, b.fail(at, pgerror.DatatypeMismatch, "jsonb subscript does not support slices")
		}
		key, err := b.scalar(s, step.Upper)
		if err != nil {
			return nil, err
		}
		if key, err = b.textIfUnknown(key, leftmost(step.Upper)); err != nil {
			return nil, err
		}
		number := types.CanCast(key.Type(), types.Int4, types.ImplicitCast)
		if !number && !types.CanCast(key.Type(), types.Text, types.ImplicitCast) {
			return nil, b.fail(leftmost(step.Upper), pgerror.DatatypeMismatch, "subscript type %s is not supported",
				key.Type().WithTypmod(-1).String()).
				WithHint("jsonb subscript must be coercible to either integer or text.")
		}
		array = array || (i == 0 && number)
		if key, err = b.mustCoerce(key, types.Text, types.AssignmentCast, leftmost(step.Upper)); err != nil {
			return nil, err
		}
		arguments = append(arguments, key)
	}
	eval := func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		return types.AssignJSON(ctx, a[0], array, a[2:], a[1])
	}
	return b.assignmentCall(arguments, types.JSONB.OrCollation(b.Collation), eval, at), nil
}

// assignmentCall returns a call of an internal function that replaces a part of a value.
func (b *binder) assignmentCall(
	arguments []plan.Scalar, t *types.T, eval types.EvalFunc, at parser.Position,
) plan.Scalar {
	call := plan.InternalCall("subscripted assignment", 'i', t, arguments, eval)
	call.Position = b.at(at)
	return call
}

// withField returns a row with one field, or a part of that field, replaced.
func (b *binder) withField(
	s *scope, old plan.Scalar, t *types.T, target parser.InsertColumn, steps []parser.IndirectionStep, name string,
	value plan.Scalar, at parser.Position,
) (plan.Scalar, error) {
	field := steps[0].Field
	if t.Family != types.TupleFamily {
		return nil, b.fail(target.Position, pgerror.DatatypeMismatch,
			"cannot assign to field %q of column %q because its type %s is not a composite type", field, name,
			t.WithTypmod(-1).String())
	}
	i := slices.IndexFunc(t.Fields, func(f types.Field) bool { return f.Name == field })
	if i < 0 {
		return nil, b.fail(target.Position, pgerror.UndefinedColumn,
			"cannot assign to field %q of column %q because there is no such column in data type %s", field, name,
			t.WithTypmod(-1).String())
	}
	row := &plan.RowOf{T: t}
	for j, f := range t.Fields {
		row.Fields = append(row.Fields, &plan.Field{Row: old, Index: j, T: f.Type})
	}
	want := t.Fields[i].Type
	if len(steps) > 1 {
		changed, err := b.withInnerPart(s, row.Fields[i], want, target, steps[1:], field, value, at)
		row.Fields[i] = changed
		return row, err
	}
	converted, ok, err := b.coerce(value, want, types.AssignmentCast, at)
	if err == nil && !ok {
		err = b.fail(target.Position, pgerror.DatatypeMismatch,
			"subfield %q is of type %s but expression is of type %s", field, want.WithTypmod(-1).String(),
			value.Type().WithTypmod(-1).String()).
			WithHint("You will need to rewrite or cast the expression.")
	}
	row.Fields[i] = converted
	return row, err
}

// assignElements returns a call that replaces an element or a slice of an array.
func (b *binder) assignElements(
	old plan.Scalar, t *types.T, part *plan.Subscript, value plan.Scalar, at parser.Position,
) plan.Scalar {
	arguments := []plan.Scalar{old, value}
	elem := t.Elem
	var eval types.EvalFunc
	if part.Slice {
		// given says which slice bound each argument after the first two is: 2*d for the lower bound of dimension d,
		// and 2*d+1 for its upper bound. Omitted bounds, as in a[:3], have no argument.
		var given []int
		for d, i := range part.Indexes {
			for end, bound := range []plan.Scalar{i.Low, i.High} {
				if bound != nil {
					arguments, given = append(arguments, bound), append(given, 2*d+end)
				}
			}
		}
		eval = func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			bounds := make([][2]*types.Datum, len(part.Indexes))
			for n, slot := range given {
				bounds[slot/2][slot%2] = &a[2+n]
			}
			return types.AssignSlice(ctx, a[0], elem, bounds, a[1])
		}
	} else {
		for _, i := range part.Indexes {
			arguments = append(arguments, i.High)
		}
		eval = func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			return types.AssignElement(ctx, a[0], elem, a[2:], a[1])
		}
	}
	return b.assignmentCall(arguments, t, eval, at)
}

// valueOf returns the current value of a column of the target table.
func (b *binder) valueOf(s *scope, t *catalog.Table, c *catalog.Column) (plan.Scalar, bool) {
	for _, r := range s.relations {
		if r.table == t {
			if v, n := r.column(b, c.Name); n == 1 {
				return v, true
			}
		}
	}
	return nil, false
}
