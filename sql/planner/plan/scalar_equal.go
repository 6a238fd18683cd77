package plan

import (
	"slices"

	"github.com/cairndb/cairn/sql/types"
)

// EqualScalars reports whether two expressions are equal except for their positions in the query string.
func EqualScalars(a, b Scalar) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	if a == b {
		return true
	}
	switch x := a.(type) {
	case *Constant:
		y, ok := b.(*Constant)
		return ok && x.TableOIDOf == y.TableOIDOf && x.T.Equal(y.T) && sameDatum(x.T, x.Value, y.Value)
	case *Variable:
		y, ok := b.(*Variable)
		return ok && x.ID == y.ID
	case *Parameter:
		y, ok := b.(*Parameter)
		return ok && x.Index == y.Index && x.T.Equal(y.T)
	case *Call:
		y, ok := b.(*Call)
		return ok && SameFunction(x.Function, y.Function) && EqualLists(x.Arguments, y.Arguments)
	case *Cast:
		y, ok := b.(*Cast)
		return ok && x.Type().Equal(y.Type()) && EqualScalars(x.Input, y.Input)
	case *And:
		y, ok := b.(*And)
		return ok && EqualLists(x.Arguments, y.Arguments)
	case *Or:
		y, ok := b.(*Or)
		return ok && EqualLists(x.Arguments, y.Arguments)
	case *Not:
		y, ok := b.(*Not)
		return ok && EqualScalars(x.Argument, y.Argument)
	case *IsNull:
		y, ok := b.(*IsNull)
		return ok && x.Negated == y.Negated && EqualScalars(x.Argument, y.Argument)
	case *IsTruth:
		y, ok := b.(*IsTruth)
		return ok && x.Value == y.Value && x.Negated == y.Negated && EqualScalars(x.Argument, y.Argument)
	case *Distinct:
		y, ok := b.(*Distinct)
		return ok && x.Negated == y.Negated && SameFunction(x.Equal, y.Equal) && EqualScalars(x.Left, y.Left) &&
			EqualScalars(x.Right, y.Right)
	case *NullIf:
		y, ok := b.(*NullIf)
		return ok && SameFunction(x.Equal, y.Equal) && EqualScalars(x.Left, y.Left) && EqualScalars(x.Right, y.Right)
	case *Case:
		return equalCase(x, b)
	case *Let:
		y, ok := b.(*Let)
		return ok && EqualScalars(x.Value, y.Value) &&
			EqualScalars(x.Body, Substitute(y.Body, map[ColumnID]Scalar{y.ID: &Variable{ID: x.ID, T: x.Value.Type()}}))
	case *Coalesce:
		y, ok := b.(*Coalesce)
		return ok && EqualLists(x.Arguments, y.Arguments)
	case *Extremum:
		y, ok := b.(*Extremum)
		return ok && x.Least == y.Least && EqualLists(x.Arguments, y.Arguments)
	case *InList:
		y, ok := b.(*InList)
		return ok && x.Negated == y.Negated && SameFunction(x.Equal, y.Equal) && EqualScalars(x.Left, y.Left) &&
			EqualLists(x.Items, y.Items)
	case *AnyAll:
		y, ok := b.(*AnyAll)
		return ok && x.All == y.All && SameFunction(x.Operator, y.Operator) && EqualScalars(x.Left, y.Left) &&
			EqualScalars(x.Array, y.Array)
	case *ArrayOf:
		y, ok := b.(*ArrayOf)
		return ok && x.Nested == y.Nested && x.T.Equal(y.T) && EqualLists(x.Elements, y.Elements)
	case *RowOf:
		// The type and the names of the fields are part of the value, as to_json shows.
		y, ok := b.(*RowOf)
		return ok && x.T.OID == y.T.OID && EqualLists(x.Fields, y.Fields) &&
			slices.EqualFunc(x.T.Fields, y.T.Fields, func(f, g types.Field) bool { return f.Name == g.Name })
	case *Field:
		y, ok := b.(*Field)
		return ok && x.Index == y.Index && EqualScalars(x.Row, y.Row)
	case *DomainValue:
		y, ok := b.(*DomainValue)
		return ok && x.T.DeclaredOID() == y.T.DeclaredOID() && EqualScalars(x.Input, y.Input)
	case *Subscript:
		return equalSubscript(x, b)
	case *Subquery:
		y, ok := b.(*Subquery)
		return ok && sameSubquery(x, y)
	}
	return false
}

// EqualLists reports whether two lists of expressions are pairwise equal, as defined by EqualScalars.
func EqualLists(a, b []Scalar) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if !EqualScalars(a[i], b[i]) {
			return false
		}
	}
	return true
}

// SameFunction reports whether a and b are the same overload with the same quantifier and result type.
func SameFunction(a, b *types.Bound) bool {
	if a == nil || b == nil {
		return a == b
	}
	if a.Overload != b.Overload {
		isIdentifiedByOID := a.Routine != nil || a.OID.IsOfExtension()
		if !isIdentifiedByOID || a.OID != b.OID {
			return false
		}
	}
	sameForm := a.Quantifier == b.Quantifier && a.VariadicArray == b.VariadicArray && a.Collected == b.Collected
	return sameForm && slices.Equal(a.Order, b.Order) && a.Return.Equal(b.Return)
}

func equalCase(x *Case, b Scalar) bool {
	y, ok := b.(*Case)
	if !ok || len(x.Whens) != len(y.Whens) || !EqualScalars(x.Else, y.Else) {
		return false
	}
	for i := range x.Whens {
		if !EqualScalars(x.Whens[i].Condition, y.Whens[i].Condition) ||
			!EqualScalars(x.Whens[i].Result, y.Whens[i].Result) {
			return false
		}
	}
	return true
}

func equalSubscript(x *Subscript, b Scalar) bool {
	y, ok := b.(*Subscript)
	if !ok || x.Slice != y.Slice || len(x.Indexes) != len(y.Indexes) || !EqualScalars(x.Array, y.Array) {
		return false
	}
	for i := range x.Indexes {
		if !EqualScalars(x.Indexes[i].Low, y.Indexes[i].Low) || !EqualScalars(x.Indexes[i].High, y.Indexes[i].High) {
			return false
		}
	}
	return true
}

// sameDatum reports whether two values of a type are indistinguishable. For example, 1.0 and 1.00 are equal but not the
// same.
func sameDatum(t *types.T, a, b types.Datum) bool {
	if a.Null || b.Null {
		return a.Null && b.Null
	}
	switch t.Family {
	case types.BoolFamily, types.IntFamily, types.FloatFamily:
		return a.I == b.I
	case types.BytesFamily, types.UnknownFamily:
		return a.S == b.S
	case types.IntervalFamily:
		return a.Interval() == b.Interval()
	case types.DecimalFamily:
		return a.Decimal().CmpTotal(b.Decimal()) == 0
	}
	plain := &types.Context{}
	return string(types.AppendText(nil, plain, t, a)) == string(types.AppendText(nil, plain, t, b))
}
