package bind

import (
	"slices"
	"strconv"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// array binds ARRAY[…]. want is the type that it is cast to, or nil.
func (b *binder) array(s *scope, e *parser.Array, want *types.T) (plan.Scalar, error) {
	if len(e.Elements) == 0 {
		if want == nil {
			return nil, b.fail(e.Position, pgerror.IndeterminateDatatype, "cannot determine type of empty array").
				WithHint("Explicitly cast to the desired type, for example ARRAY[]::integer[].")
		}
		return &plan.ArrayOf{T: want}, nil
	}
	elements := make([]plan.Scalar, len(e.Elements))
	at := make([]parser.Position, len(e.Elements))
	nested := false
	for i, x := range e.Elements {
		var err error
		if inner, ok := x.(*parser.Array); ok {
			elements[i], err = b.array(s, inner, want)
		} else {
			elements[i], err = b.scalar(s, x)
		}
		if err != nil {
			return nil, err
		}
		nested = nested || isTrueArray(elements[i].Type())
		at[i] = leftmost(x)
	}
	if want != nil {
		target := want.Elem
		if nested {
			target = want
		}
		for i := range elements {
			own := target
			from := elements[i].Type()
			if (from.IsCollatable() || from.ExplicitCollation) && target.IsCollatable() {
				if target.HasDomain() {
					own = b.builtInResolution().CastResult(from, castTarget(e.Elements[i], elements[i], target))
				} else {
					own = b.castResult(elements[i], target)
				}
			}
			x, err := b.mustCoerce(elements[i], own, types.ExplicitCast, at[i])
			if err != nil {
				return nil, err
			}
			elements[i] = x
		}
		// Like any cast, this one keeps the collation of its operands.
		hasOwn := func(x plan.Scalar) bool {
			t := x.Type()
			replacesThatOfName := t.Collation != nil && want.Collation == nil
			return t.IsCollatable() && (!t.Collation.IsDefault() || t.ExplicitCollation || replacesThatOfName)
		}
		if slices.ContainsFunc(elements, hasOwn) {
			unified, t, err := b.unify("ARRAY", elements, at)
			if err != nil {
				return nil, err
			}
			elements, want = unified, want.CollatedAs(t)
		}
		return b.fold(&plan.ArrayOf{Elements: elements, T: want, Nested: nested}), nil
	}
	elements, t, err := b.unify("ARRAY", elements, at)
	if err != nil {
		return nil, err
	}
	if nested && t.Domain != 0 {
		return nil, b.unsupported(e.Position, "an array of a domain over an array")
	}
	if nested {
		return &plan.ArrayOf{Elements: elements, T: t, Nested: true}, nil
	}
	array := types.ArrayTypeOf(t)
	if array == nil {
		return nil, b.fail(e.Position, pgerror.UndefinedObject,
			"could not find array type for data type %s", t.String())
	}
	return b.fold(&plan.ArrayOf{Elements: elements, T: array}), nil
}

// isStar reports whether e is relation.* or (row).*.
func isStar(e parser.Expression) bool {
	if i, ok := e.(*parser.Indirection); ok {
		return len(i.Steps) > 0 && i.Steps[len(i.Steps)-1].Star
	}
	r, ok := e.(*parser.ColumnReference)
	return ok && r.Star
}

// expanded is like scalars, but expands relation.* and (row).* into their columns.
func (b *binder) expanded(s *scope, list []parser.Expression) (values []plan.Scalar, at []parser.Position, _ error) {
	if !slices.ContainsFunc(list, isStar) {
		return b.scalars(s, list)
	}
	for _, e := range list {
		columns, err := b.targetColumns(s, &parser.Target{Expression: e})
		if err != nil {
			return nil, nil, err
		}
		for _, c := range columns {
			values, at = append(values, c.value), append(at, c.position)
		}
	}
	return values, at, nil
}

func (b *binder) row(s *scope, e *parser.Row) (plan.Scalar, error) {
	values, _, err := b.expanded(s, e.Elements)
	if err != nil {
		return nil, err
	}
	if len(values) > maxTargets {
		return nil, b.fail(e.Position, pgerror.TooManyColumns,
			"ROW expressions can have at most %d entries", maxTargets)
	}
	fields := make([]types.Field, len(values))
	for i, v := range values {
		// An untyped literal, as in ROW('1'), stays untyped so that a comparison or cast of the row can still give it a
		// type. Until then, the row's type lists the field as text.
		fields[i] = (types.Field{Name: "f" + strconv.Itoa(i+1), Type: v.Type()})
		if isUnknown(v) {
			fields[i].Type = types.Text.CollatedAs(v.Type())
		}
	}
	return &plan.RowOf{Fields: values, T: types.RecordOf(fields)}, nil
}

func (b *binder) indirection(s *scope, e *parser.Indirection) (plan.Scalar, error) {
	x, err := b.fieldOperand(s, e)
	if err != nil {
		return nil, err
	}
	for i := 0; i < len(e.Steps); {
		step := e.Steps[i]
		switch {
		case step.Star:
			return nil, b.fail(e.Position, pgerror.FeatureNotSupported, "row expansion via \"*\" is not supported here")
		case step.Field != "":
			i++
			if b.fieldIndex(x.Type(), step.Field) < 0 && b.stored == nil {
				if call := b.attributeCall(step.Field, x); call != nil {
					x = call
					continue
				}
				if r, ok := e.Argument.(*parser.ColumnReference); ok && i == 1 && len(r.Names) == 1 && isWholeRow(x) {
					return nil, b.fail(e.Position, pgerror.UndefinedColumn, "column %s.%s does not exist",
						r.Names[0], step.Field)
				}
			}
			if x, err = b.field(x, step.Field, e.Position); err != nil {
				return nil, err
			}
		default:
			n := i
			for n < len(e.Steps) && e.Steps[n].Field == "" && !e.Steps[n].Star {
				n++
			}
			if x, err = b.subscript(s, x, e.Steps[i:n], leftmost(e.Argument)); err != nil {
				return nil, err
			}
			i = n
		}
	}
	return x, nil
}

// isWholeRow reports whether x is a result of wholeRow, which is conditional on the nullable side of an outer join.
func isWholeRow(x plan.Scalar) bool {
	if c, ok := x.(*plan.Case); ok && len(c.Whens) == 1 {
		x = c.Whens[0].Result
	}
	row, ok := x.(*plan.RowOf)
	return ok && row.WholeRowOf != nil
}

// attributeCall binds PostgreSQL's attribute notation, in which x.f means the call f(x) if x has no field f. It returns
// nil if there is no such scalar function.
func (b *binder) attributeCall(name string, x plan.Scalar) plan.Scalar {
	if call := b.attributeRoutine(name, x); call != nil {
		return call
	}
	call, err := b.callNamed(name, x)
	if err != nil {
		return nil
	}
	if f := call.(*plan.Call).Function; f.Kind != types.ScalarFunction || f.Eval == nil {
		return nil
	}
	return call
}

// attributeAggregate is attributeCall for built-in aggregates: it returns the call count(t.*) for the reference
// t.count, where row is the whole row of t. It returns nil if no aggregate of that name accepts the row.
func (b *binder) attributeAggregate(name string, row plan.Scalar, e *parser.ColumnReference) *parser.Call {
	if call, err := b.callNamed(name, row); err != nil || call.(*plan.Call).Function.Kind != types.AggregateFunction {
		return nil
	}
	whole := &parser.ColumnReference{Position: e.Position, Names: e.Names[:len(e.Names)-1], Star: true}
	return &parser.Call{Position: e.Position, Names: []string{name}, Arguments: []parser.Expression{whole}}
}

// field selects a field of a row value by its name.
func (b *binder) field(x plan.Scalar, name string, at parser.Position) (plan.Scalar, error) {
	t := x.Type()
	if t.Family != types.TupleFamily {
		return nil, b.fail(at, pgerror.WrongObjectType,
			"column notation .%s applied to type %s, which is not a composite type", name, t.String())
	}
	if i := b.fieldIndex(t, name); i >= 0 {
		if r, ok := x.(*plan.RowOf); ok {
			return b.textIfUnknown(r.Fields[i], at)
		}
		return &plan.Field{Row: x, Index: i, T: t.Fields[i].Type}, nil
	}
	if t.OID == types.RecordOID {
		return nil, b.fail(at, pgerror.UndefinedColumn, "could not identify column %q in record data type", name)
	}
	return nil, b.fail(at, pgerror.UndefinedColumn, "column %q not found in data type %s", name, t.String())
}

func (b *binder) subscript(
	s *scope, x plan.Scalar, steps []parser.IndirectionStep, at parser.Position,
) (plan.Scalar, error) {
	t := x.Type()
	if t.OID == types.JSONBOID {
		return b.subscriptJSON(s, x, steps, at)
	}
	if t.HasKeySubscripts() {
		return b.subscriptByKey(s, x, steps, at)
	}
	if component := t.Component(); component != nil {
		return b.subscriptFixedLength(s, x, component, steps, at)
	}
	if t.Elem == nil {
		return nil, b.fail(at, pgerror.DatatypeMismatch,
			"cannot subscript type %s because it does not support subscripting", t.String())
	}
	if len(steps) > types.MaxDimensions {
		return nil, types.TooManyDimensions(len(steps))
	}
	out := &plan.Subscript{Array: x, T: t.Elem}
	for _, step := range steps {
		out.Slice = out.Slice || step.Slice
	}
	if out.Slice {
		out.T = t.AsDomain(nil)
		if t.OID == types.Int2VectorOID || t.OID == types.OIDVectorOID {
			out.T = types.ArrayTypeOf(t.Elem)
		}
	}
	index := func(e parser.Expression) (plan.Scalar, error) {
		if e == nil {
			return nil, nil
		}
		v, err := b.scalar(s, e)
		if err != nil {
			return nil, err
		}
		r, ok, err := b.coerce(v, types.Int4, types.AssignmentCast, leftmost(e))
		if err == nil && !ok {
			err = b.fail(leftmost(e), pgerror.DatatypeMismatch, "array subscript must have type integer")
		}
		return r, err
	}
	for _, step := range steps {
		low, err := index(step.Lower)
		if err != nil {
			return nil, err
		}
		high, err := index(step.Upper)
		if err != nil {
			return nil, err
		}
		if out.Slice && !step.Slice {
			// In a slice expression, a plain index n means the slice 1:n.
			low = &plan.Constant{Value: types.Int(1), T: types.Int4}
		}
		out.Indexes = append(out.Indexes, plan.SubscriptIndex{Low: low, High: high})
	}
	return out, nil
}

// subscriptJSON binds jsonb[…] as a call of the operator #>.
func (b *binder) subscriptJSON(
	s *scope, x plan.Scalar, steps []parser.IndirectionStep, at parser.Position,
) (plan.Scalar, error) {
	path := &plan.ArrayOf{T: types.ArrayTypeOf(types.Text)}
	for _, step := range steps {
		if step.Slice {
			for _, e := range []parser.Expression{step.Upper, step.Lower} {
				if e != nil {
					at = leftmost(e)
				}
			}
			return nil, b.fail(at, pgerror.DatatypeMismatch, "jsonb subscript does not support slices")
		}
		v, err := b.scalar(s, step.Upper)
		if err != nil {
			return nil, err
		}
		position := leftmost(step.Upper)
		if !isUnknown(v) && v.Type().Category != 'S' {
			number, ok, err := b.coerce(v, types.Int4, types.ImplicitCast, position)
			if err != nil {
				return nil, err
			}
			if !ok {
				return nil, b.fail(position, pgerror.DatatypeMismatch, "subscript type %s is not supported",
					v.Type().String()).
					WithHint("jsonb subscript must be coercible to either integer or text.")
			}
			v = number
		}
		if v, err = b.mustCoerce(v, types.Text, types.ExplicitCast, position); err != nil {
			return nil, err
		}
		path.Elements = append(path.Elements, v)
	}
	call, err := b.operator("#>", x, b.fold(path), at)
	if err != nil {
		return nil, err
	}
	call.WrittenAsSubscript = b.asWritten
	return call, nil
}

// shapeSubscript is the name of the internal function for x[n], where x is a geometric value or a name.
const shapeSubscript = "[]"

// subscriptFixedLength binds a subscript of a fixed-length type: a coordinate of a point, a point of a segment or box,
// or a byte of a name.
func (b *binder) subscriptFixedLength(
	s *scope, x plan.Scalar, component *types.T, steps []parser.IndirectionStep, at parser.Position,
) (plan.Scalar, error) {
	for _, step := range steps {
		if step.Slice {
			return nil, b.fail(at, pgerror.FeatureNotSupported, "slices of fixed-length arrays not implemented")
		}
	}
	i, err := b.scalar(s, steps[0].Upper)
	if err != nil {
		return nil, err
	}
	i, ok, err := b.coerce(i, types.Int4, types.AssignmentCast, leftmost(steps[0].Upper))
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, b.fail(leftmost(steps[0].Upper), pgerror.DatatypeMismatch, "array subscript must have type integer")
	}
	args := []*types.T{x.Type(), types.Int4}
	eval := types.ShapeComponent(component)
	if x.Type().OID == types.NameOID {
		eval = types.NameCharacter
	}
	function := &types.Overload{Name: shapeSubscript, Args: args, Return: component, Volatility: 'i', Eval: eval}
	part := &plan.Call{
		Function:  &types.Bound{Overload: function, Args: args, Return: component, Eval: eval},
		Arguments: []plan.Scalar{x, i}, Position: b.at(at),
	}
	if len(steps) == 1 {
		return part, nil
	}
	return b.subscript(s, part, steps[1:], at)
}

// isTrueArray reports whether t has elements and is not one of the catalog's vector types, which never nest.
func isTrueArray(t *types.T) bool {
	return t.Elem != nil && t.OID != types.Int2VectorOID && t.OID != types.OIDVectorOID
}
