package bind

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// compareRows compares two rows field by field. The operators = and <> consider all fields, and the ordering operators
// consider the first field that differs.
func (b *binder) compareRows(schema, operator string, l, r []plan.Scalar, at parser.Position) (plan.Scalar, error) {
	if len(l) != len(r) {
		return nil, b.fail(at, pgerror.Syntax, "unequal number of entries in row expressions")
	}
	if len(l) == 0 {
		return nil, b.fail(at, pgerror.FeatureNotSupported, "cannot compare rows of zero length")
	}
	each := func(operator string) ([]plan.Scalar, error) {
		out := make([]plan.Scalar, len(l))
		for i := range l {
			c, err := b.operatorIn(schema, operator, l[i], r[i], at)
			if err != nil {
				return out, err
			}
			if c.Type().OID != types.BooleanOID {
				return out, b.fail(at, pgerror.DatatypeMismatch,
					"row comparison operator must yield type boolean, not type %s", c.Type().String())
			}
			out[i] = b.fold(c)
		}
		return out, nil
	}
	switch operator {
	case "=":
		list, err := each("=")
		if err != nil {
			return nil, err
		}
		return b.fold(&plan.And{Arguments: list}), nil
	case "<>", "!=":
		list, err := each("<>")
		if err != nil {
			return nil, err
		}
		return b.fold(&plan.Or{Arguments: list}), nil
	case "<", "<=", ">", ">=", "~<~", "~<=~", "~>~", "~>=~":
	default:
		list, err := each(operator)
		if err != nil || len(list) == 1 {
			return list[0], err
		}
		return nil, b.fail(at, pgerror.FeatureNotSupported,
			"could not determine interpretation of row comparison operator %s", operator).
			WithHint("Row comparison operators must be associated with btree operator families.")
	}
	shared := sharedOperands{b: b}
	l, r = slices.Clone(l), slices.Clone(r)
	for i := range len(l) - 1 {
		l[i], r[i] = shared.operand(l[i]), shared.operand(r[i])
	}
	strict := strings.Replace(operator, "=", "", 1)
	less, err := each(strict)
	if err != nil {
		return nil, err
	}
	equal, err := each("=")
	if err != nil {
		return nil, err
	}
	last, err := each(operator)
	if err != nil {
		return nil, err
	}
	// Expand (a, b) <= (c, d) to a < c OR (a = c AND b <= d), and likewise for more fields. Only the last field is
	// compared with the original operator, and the others with its strict form.
	result := last[len(l)-1]
	for i := len(l) - 2; i >= 0; i-- {
		result = b.fold(&plan.Or{
			Arguments: []plan.Scalar{less[i], b.fold(&plan.And{Arguments: []plan.Scalar{equal[i], result}})},
		})
	}
	if or, ok := result.(*plan.Or); ok && b.asWritten {
		if slices.ContainsFunc(slices.Concat(less, equal, last), isUserOperator) {
			return nil, b.unsupported(at, "a row comparison with a user-defined operator in a stored expression")
		}
		or.RowComparison = last
	}
	return shared.finish(result, nil)
}

func (b *binder) distinct(s *scope, written *parser.Distinct) (plan.Scalar, error) {
	e := new(*written)
	e.Schema, e.Right = b.impliedOperator(e.Schema, e.Right)
	left, right, err := b.pair(s, e.Left, e.Right)
	if err == nil {
		left, right, err = b.coerceComparison(e.LooseCoercion, left, right)
	}
	if err != nil {
		return nil, err
	}
	if l, ok := plan.RowConstructor(left); ok {
		if r, ok := plan.RowConstructor(right); ok {
			if len(l.Fields) != len(r.Fields) {
				return nil, b.fail(e.Position, pgerror.Syntax, "unequal number of entries in row expressions")
			}
			list := make([]plan.Scalar, len(l.Fields))
			for i := range l.Fields {
				if list[i], err = b.distinctOf(l.Fields[i], r.Fields[i], e.Not, e); err != nil {
					return nil, err
				}
			}
			if e.Not {
				return b.fold(&plan.And{Arguments: list}), nil
			}
			return b.fold(&plan.Or{Arguments: list}), nil
		}
	}
	return b.distinctOf(left, right, e.Not, e)
}

func (b *binder) distinctOf(left, right plan.Scalar, not bool, e *parser.Distinct) (plan.Scalar, error) {
	// IS DISTINCT FROM NULL is the same as IS NOT NULL, except for a row, where IS NOT NULL examines the fields.
	if k, ok := right.(*plan.Constant); ok && k.Value.Null && left.Type().Family != types.TupleFamily {
		return b.fold(&plan.IsNull{Argument: left, Negated: !not}), nil
	}
	if k, ok := left.(*plan.Constant); ok && k.Value.Null && right.Type().Family != types.TupleFamily {
		return b.fold(&plan.IsNull{Argument: right, Negated: !not}), nil
	}
	c, err := b.operatorIn(e.Schema, "=", left, right, e.Position, leftmost(e.Left), leftmost(e.Right))
	if err != nil {
		return nil, err
	}
	if isUserOperator(c) {
		return b.userDistinct(c, not)
	}
	return &plan.Distinct{Left: c.Arguments[0], Right: c.Arguments[1], Equal: c.Function, Negated: not}, nil
}

func (b *binder) nullIf(s *scope, written *parser.NullIf) (plan.Scalar, error) {
	e := new(*written)
	e.Schema, e.Right = b.impliedOperator(e.Schema, e.Right)
	value, right, err := b.pair(s, e.Left, e.Right)
	if err != nil {
		return nil, err
	}
	if !e.LooseCoercion {
		return b.nullIfOf(value, right, e)
	}
	shared := sharedOperands{b: b}
	x, err := shared.finish(b.nullIfOf(shared.operand(value), right, e))
	if err != nil {
		return nil, err
	}
	return b.coercions().Computed(x)
}

// nullIfOf binds NULLIF(value, right) for operands that are already bound. If the comparison has to convert value, the
// returned expression contains value twice: once in the comparison and once as the result.
func (b *binder) nullIfOf(value, right plan.Scalar, e *parser.NullIf) (plan.Scalar, error) {
	left, right, err := b.coerceComparison(e.LooseCoercion, value, right)
	if err != nil {
		return nil, err
	}
	c, err := b.operatorIn(e.Schema, "=", left, right, e.Position, leftmost(e.Left), leftmost(e.Right))
	if err != nil {
		return nil, err
	}
	if isUserOperator(c) {
		return b.userNullIf(c)
	}
	// In MySQL mode, NULLIF returns its first argument with its original type, not converted for the comparison. That
	// needs a CASE.
	if e.LooseCoercion && !IsTypeless(value) && c.Arguments[0].Type() != value.Type() {
		if value, err = b.coercions().Literal(value); err != nil {
			return nil, err
		}
		null := plan.When{Condition: b.fold(c), Result: &plan.Constant{Value: types.DNull, T: value.Type()}}
		return b.fold(&plan.Case{Whens: []plan.When{null}, Else: value, T: value.Type()}), nil
	}
	first := c.Arguments[0]
	if t := first.Type(); t.Domain != 0 { // The result can be NULL, so it has the base type.
		cast, _ := types.FindCast(t, t.AsDomain(nil), types.ImplicitCast)
		first = &plan.Cast{Input: first, Cast: cast, Implicit: true}
	}
	return &plan.NullIf{Left: first, Right: c.Arguments[1], Equal: c.Function}, nil
}

func (b *binder) between(s *scope, e *parser.Between) (plan.Scalar, error) {
	x, err := b.scalar(s, e.Argument)
	if err != nil {
		return nil, err
	}
	low, err := b.scalar(s, e.Low)
	if err != nil {
		return nil, err
	}
	if p, ok := low.(*plan.Parameter); ok && p.T == types.Unknown && x.Type() != types.Unknown && !e.LooseCoercion {
		// The first comparison gives the parameter its type before the upper bound uses it, as in $1 AND $1 + 10.
		if _, err := b.operatorIn(e.Schema, ">=", x, low, e.Position, leftmost(e.Low)); err != nil {
			return nil, err
		}
	}
	high, err := b.scalar(s, e.High)
	if err != nil {
		return nil, err
	}
	shared := sharedOperands{b: b}
	// PostgreSQL defines BETWEEN by its expansion, and calls a volatile operand once for each comparison.
	reused := func(x plan.Scalar) plan.Scalar {
		if plan.IsVolatile(x) {
			return shared.mustCopy(x)
		}
		return shared.operand(x)
	}
	x = reused(x)
	if e.Symmetric {
		low, high = reused(low), reused(high)
	}
	within := func(low, high plan.Scalar) (plan.Scalar, error) {
		lower, upper, both := ">=", "<=", func(l []plan.Scalar) plan.Scalar { return b.fold(&plan.And{Arguments: l}) }
		if e.Not {
			lower, upper, both = "<", ">", func(l []plan.Scalar) plan.Scalar { return b.fold(&plan.Or{Arguments: l}) }
		}
		compare := func(operator string, bound plan.Scalar, at parser.Expression) (plan.Scalar, error) {
			return b.binaryOf(operator, x, bound, &parser.Binary{
				Position: e.Position, Left: e.Argument, Right: at, LooseCoercion: e.LooseCoercion, Schema: e.Schema,
			})
		}
		l, err := compare(lower, low, e.Low)
		if err != nil {
			return nil, err
		}
		h, err := compare(upper, high, e.High)
		if err != nil {
			return nil, err
		}
		return both([]plan.Scalar{l, h}), nil
	}
	one, err := within(low, high)
	if err != nil || !e.Symmetric {
		return shared.finish(one, err)
	}
	two, err := within(high, low)
	if err != nil {
		return nil, err
	}
	if e.Not {
		return shared.finish(b.fold(&plan.And{Arguments: []plan.Scalar{one, two}}), nil)
	}
	return shared.finish(b.fold(&plan.Or{Arguments: []plan.Scalar{one, two}}), nil)
}

func (b *binder) like(s *scope, e *parser.Like) (plan.Scalar, error) {
	left, right, err := b.pair(s, e.Left, e.Right)
	if err != nil {
		return nil, err
	}
	operator := [...]string{"~~", "~~*", "~"}[e.Kind]
	if e.Not {
		operator = "!" + operator
	}
	return b.binaryOf(operator, left, right, &parser.Binary{
		Position: e.Position, Left: e.Left, Right: e.Right, Schema: e.Schema,
	})
}

func (b *binder) in(s *scope, e *parser.In) (plan.Scalar, error) {
	left, err := b.scalar(s, e.Left)
	if err != nil {
		return nil, err
	}
	items, at, err := b.scalars(s, e.List)
	if err != nil {
		return nil, err
	}
	shared := sharedOperands{b: b}
	// As in PostgreSQL, neither the columns of outer queries nor the parameters of an inlined function count.
	hasColumns := func(x plan.Scalar) bool {
		used := plan.ColumnsOf(x)
		if b.body != nil {
			used.Subtract(plan.ColumnsOf(b.body.arguments...))
		}
		level := b.levelOf(s, used)
		return !used.Empty() && (level == nil || level == s)
	}
	splits := len(items) > 1 && slices.ContainsFunc(items, hasColumns)
	if !b.asWritten {
		splits = plan.IsVolatile(left) || (splits && !comparedAlike(append([]plan.Scalar{left}, items...)))
	}
	if !splits || e.LooseCoercion {
		return shared.finish(b.inValues(shared.operand(left), items, e, at))
	}
	// Split the list as PostgreSQL does: x IN (1, 2, a) becomes x IN (1, 2) OR x = a, with one test for all items
	// without columns and one for each other item. The split determines the types in which values are compared, how
	// often a volatile x is evaluated, and how a stored expression is printed.
	if !plan.IsVolatile(left) {
		left = shared.operand(left)
	}
	_, isRow := plan.RowConstructor(shared.mustCopy(left))
	together, apart := plan.Partition(items, func(x plan.Scalar) bool { return !isRow && !hasColumns(x) })
	groups := slices.Collect(slices.Chunk(items, 1))
	if len(together) > 1 {
		groups = slices.AppendSeq([][]plan.Scalar{together}, slices.Chunk(apart, 1))
	}
	tests := make([]plan.Scalar, len(groups))
	for i, group := range groups {
		if tests[i], err = b.inValues(left, group, e, at); err != nil {
			return nil, err
		}
	}
	if e.Not {
		return shared.finish(b.fold(&plan.And{Arguments: tests}), nil)
	}
	return shared.finish(b.fold(&plan.Or{Arguments: tests}), nil)
}

// comparedAlike reports whether comparing all operands in their common type is the same as comparing each pair with its
// own operator. That is so if they have one type, apart from untyped literals, or are all integers.
func comparedAlike(operands []plan.Scalar) bool {
	typed := slices.DeleteFunc(operands, isUnknown)
	return !slices.ContainsFunc(typed, func(x plan.Scalar) bool {
		a, b := x.Type(), typed[0].Type()
		return !((a.OID == b.OID && a.CollatesLike(b)) || (plan.IsInteger(a) && plan.IsInteger(b)))
	})
}

// inValues binds "left IN (items)" for operands that are already bound. The returned expression may contain left
// several times, as in left = 1 OR left = 2.
func (b *binder) inValues(
	left plan.Scalar, items []plan.Scalar, e *parser.In, at []parser.Position,
) (_ plan.Scalar, err error) {
	alike := true
	if e.LooseCoercion {
		lefts, converted, err := b.coerceComparisons(left, items)
		if err != nil {
			return nil, err
		}
		alike = !slices.ContainsFunc(lefts, func(x plan.Scalar) bool {
			return !plan.EqualScalars(x, lefts[0])
		})
		if alike {
			left, items = lefts[0], converted
		}
	}
	if _, ok := plan.RowConstructor(left); !ok && len(items) > 1 && alike {
		ts := []*types.T{left.Type()}
		for _, x := range items {
			ts = append(ts, x.Type())
		}
		if t, err := types.UnifyTypes("IN", ts); err == nil && t.OID != types.RecordOID {
			if r, err := b.inList(left, items, t, e, at); r != nil || err != nil {
				return r, err
			}
		}
	}
	operator, list := "=", make([]plan.Scalar, len(items))
	if e.Not {
		operator = "<>"
	}
	for i, x := range items {
		if list[i], err = b.binaryOf(operator, left, x, &parser.Binary{
			Position: e.Position, Left: e.Left, Right: e.List[i], LooseCoercion: !alike, Schema: e.Schema,
		}); err != nil {
			return nil, err
		}
	}
	if len(list) == 1 {
		return list[0], nil
	}
	if e.Not {
		return b.fold(&plan.And{Arguments: list}), nil
	}
	return b.fold(&plan.Or{Arguments: list}), nil
}

// inList binds IN for items that have the common type t with the left operand. It returns nil if t has no built-in
// equality operator.
func (b *binder) inList(
	left plan.Scalar, items []plan.Scalar, t *types.T, e *parser.In, at []parser.Position,
) (plan.Scalar, error) {
	if b.mayBeUserOperator(e.Schema, map[bool]string{false: "=", true: "<>"}[e.Not], left.Type(), t) {
		return nil, nil
	}
	if b.asWritten && t.Family == types.ArrayFamily {
		return nil, nil // It would be printed as = ANY (ARRAY[…]), which compares the elements of the items.
	}
	// The operator is chosen for the left operand's own type. An integer is therefore compared with a real as a double
	// precision, and is not rounded to a real.
	compared := t
	if mixed, err := types.ResolveOperator("=", left.Type(), t); err == nil && t.Family == types.FloatFamily &&
		mixed.Args[0].Size > t.Size {
		compared = mixed.Args[0]
	}
	equal, err := types.ResolveOperator("=", compared, compared)
	if err != nil {
		return nil, nil //nolint:nilerr // The caller falls back to ORs, which report the error.
	}
	convert := func(x plan.Scalar, t *types.T, p parser.Position) (plan.Scalar, error) {
		y, err := b.mustCoerce(x, t.WithTypmod(-1), types.ImplicitCast, p)
		if err != nil {
			return nil, err
		}
		return b.mustCoerce(y, equal.Args[0], types.ImplicitCast, p)
	}
	l, err := convert(left, compared, leftmost(e.Left))
	if err != nil {
		return nil, err
	}
	list := make([]plan.Scalar, len(items))
	for i, x := range items {
		if list[i], err = convert(x, t, at[i]); err != nil {
			return nil, err
		}
	}
	return &plan.InList{Left: l, Items: list, Equal: equal, Negated: e.Not}, nil
}

func (b *binder) anyAll(s *scope, e *parser.AnyAll) (plan.Scalar, error) {
	left, array, err := b.pair(s, e.Left, e.Array)
	if err != nil {
		return nil, err
	}
	if isUnknown(array) {
		elem := left.Type()
		if elem.OID == types.UnknownOID {
			elem = types.Text
		} else if bound, err := b.resolveOperator(e.Schema, e.Operator, elem, types.Unknown); err == nil {
			elem = bound.Args[1]
		}
		t := types.ArrayTypeOf(elem.WithTypmod(-1))
		if t == nil {
			return nil, b.fail(e.Position, pgerror.UndefinedObject, "could not find array type for data type %s",
				elem.String())
		}
		if array, err = b.mustCoerce(array, t, types.ImplicitCast, leftmost(e.Array)); err != nil {
			return nil, err
		}
	}
	at := array.Type()
	if at.Elem == nil {
		return nil, b.fail(e.Position, pgerror.WrongObjectType, "op ANY/ALL (array) requires array on right side")
	}
	bound, err := b.resolveOperator(e.Schema, e.Operator, left.Type(), at.Elem)
	if err != nil {
		return nil, b.positioned(err, e.Position)
	}
	if bound.Return.OID != types.BooleanOID {
		return nil, b.fail(e.Position, pgerror.WrongObjectType, "op ANY/ALL (array) requires operator to yield boolean")
	}
	if left, err = b.mustCoerce(left, bound.Args[0], types.ImplicitCast, leftmost(e.Left)); err != nil {
		return nil, err
	}
	if !sameType(at.Elem, bound.Args[1]) || needsChecks(at.Elem, bound.Args[1]) {
		t := types.ArrayTypeOf(bound.Args[1])
		if t == nil {
			return nil, b.fail(e.Position, pgerror.UndefinedObject, "could not find array type for data type %s",
				bound.Args[1].String())
		}
		if array, err = b.mustCoerce(array, t, types.ImplicitCast, leftmost(e.Array)); err != nil {
			return nil, err
		}
	}
	if bound.Routine != nil {
		return userAnyAll(bound, left, array, e), nil
	}
	return &plan.AnyAll{Left: left, Array: array, Operator: bound, Written: e.Operator, All: e.All}, nil
}
