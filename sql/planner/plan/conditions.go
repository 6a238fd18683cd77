package plan

import "github.com/cairndb/cairn/sql/types"

// Conjuncts splits a condition at its ANDs and appends the parts to list. It omits nil and the constant TRUE.
func Conjuncts(s Scalar, list []Scalar) []Scalar {
	if and, ok := s.(*And); ok {
		for _, x := range and.Arguments {
			list = Conjuncts(x, list)
		}
		return list
	}
	if s == nil || IsTrue(s) {
		return list
	}
	return append(list, s)
}

// Conjunction combines conditions with AND. It returns nil for an empty list.
func Conjunction(list []Scalar) Scalar {
	switch len(list) {
	case 0:
		return nil
	case 1:
		return list[0]
	}
	return &And{Arguments: list}
}

// Partition returns the expressions for which f is true and those for which it is false, in their original order.
func Partition(list []Scalar, f func(Scalar) bool) (yes, no []Scalar) {
	for _, c := range list {
		if f(c) {
			yes = append(yes, c)
		} else {
			no = append(no, c)
		}
	}
	return yes, no
}

// Equality is a condition of the form column = column or column = constant.
type Equality struct {
	Call  *Call
	Left  *Variable
	Right *Variable // nil if the right operand is constant
}

// IsEquivalence reports whether f is an operator = that agrees with grouping and with unique indexes: the values that
// equal a given one are equal to each other. That is not so for boxes, which are compared by area. Nor is it for
// timestamp = timestamptz, because two local times can stand for one instant when daylight saving time begins.
func IsEquivalence(f *types.Bound) bool {
	return f.IsEquality() && (f.Hashable || f.Mergeable) &&
		(f.Args[0].OID == types.TimestampTZOID) == (f.Args[1].OID == types.TimestampTZOID)
}

// ParseEquality recognizes a condition that equates a column with a column of the same type or with a constant
// expression, which it puts on the right. It returns nil for any other condition.
func ParseEquality(c Scalar) *Equality {
	call, ok := c.(*Call)
	if !ok || !IsEquivalence(call.Function) {
		return nil
	}
	l, _ := StripTextCast(call.Arguments[0]).(*Variable)
	r, _ := StripTextCast(call.Arguments[1]).(*Variable)
	if l == nil && r != nil && call.Arguments[0].Type().OID == call.Arguments[1].Type().OID {
		l, r = r, nil
		call = &Call{Function: call.Function, Arguments: []Scalar{call.Arguments[1], call.Arguments[0]}, Operator: "="}
	}
	switch {
	case l == nil:
		return nil
	case r != nil:
		if call.Arguments[0].Type().OID != call.Arguments[1].Type().OID {
			return nil
		}
	case !IsConstant(call.Arguments[1]) || HasSubquery(call.Arguments[1]):
		return nil
	}
	return &Equality{Call: call, Left: l, Right: r}
}

// WithConstantColumns returns a copy of constants that also has the columns which the conditions equate with a
// constant.
func WithConstantColumns(constants ColumnSet, conditions []Scalar) ColumnSet {
	out := constants.Clone()
	for _, c := range conditions {
		if e := ParseEquality(c); e != nil && e.Right == nil {
			out.Add(e.Left.ID)
		}
	}
	return out
}

// StripTextCast removes an implicit cast between varchar and text, which affects neither hashing nor comparison.
func StripTextCast(s Scalar) Scalar {
	if c, ok := s.(*Cast); ok && c.Implicit && SameTextOrder(c.Input.Type(), c.Cast.To) && c.Cast.To.Typmod == -1 {
		return c.Input
	}
	return s
}

// SameTextOrder reports whether both types are text or varchar and have equivalent collations.
func SameTextOrder(a, b *types.T) bool { return IsText(a) && IsText(b) && a.CollatesLike(b) }

// IsText reports whether t is text or varchar.
func IsText(t *types.T) bool { return t.OID == types.TextOID || t.OID == types.VarcharOID }

// IsInteger reports whether t is smallint, integer or bigint.
func IsInteger(t *types.T) bool {
	return t.OID == types.Int2OID || t.OID == types.Int4OID || t.OID == types.Int8OID
}

// EqualityIsIdentity reports whether equal values of a type are indistinguishable. That is not so for numeric, for
// example, where 1.0 equals 1.00.
func EqualityIsIdentity(t *types.T) bool {
	return IsInteger(t) || (IsText(t) && !t.Collation.IsNondeterministic()) || t.OID == types.DateOID ||
		t.OID == types.UUIDOID || t.OID == types.BooleanOID
}
