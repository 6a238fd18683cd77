package mysqlbind

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// This file handles the types that mean more in MySQL's dialect than their storage types do: ENUM, SET, YEAR and the
// unsigned integers. The catalog marks the types of such columns (see types.T.Dialect), so they pass through any
// construct that keeps a column's type. The functions here say which computed values have such a type too.

// declaredType returns the type of x in MySQL's dialect, or nil if its storage type says all.
func declaredType(x plan.Scalar) *declaration.Type {
	if e, ok := x.(*plan.Cast); ok && e.Cast.From.Family == types.IntFamily && classOf(x) != mysqltypes.Double {
		if t := declaredType(e.Input); t.IsUnsignedInteger() { // The cast only widens it for an operator.
			return t
		}
	}
	return x.Type().Dialect
}

// isUnsigned reports whether x is an unsigned integer in arithmetic.
func isUnsigned(x plan.Scalar) bool {
	t := declaredType(x)
	return t.IsUnsignedInteger() || t.IsYear() || x.Type().OID == types.BitOID
}

// declaredAs gives the result of a function or an operator a declared type.
func (b *binder) declaredAs(t *declaration.Type, x plan.Scalar) plan.Scalar {
	marked := x.Type().WithDialect(t)
	switch e := x.(type) {
	case *plan.Call:
		typed, f := *e, *e.Function
		f.Return, typed.Function = marked, &f
		return &typed
	case *plan.Constant:
		return &plan.Constant{Value: e.Value, T: marked}
	case *plan.Variable: // The column of an aggregate or a window function.
		return b.Retype(e, marked)
	}
	return x
}

// commonDeclaredType returns the declared type of a choice among values, as in CASE and UNION, or nil.
func commonDeclaredType(list []plan.Scalar) (common *declaration.Type) {
	for _, x := range list {
		switch t := declaredType(x); {
		case bind.IsTypeless(x):
		case t == nil, t.HasMembers():
			return nil
		case common == nil:
			common = t
		case t.Unsigned != common.Unsigned:
			return nil
		case t.Name != common.Name:
			common = mysqltypes.BigintUnsigned
		}
	}
	return common
}

// widestFraction returns the type of a choice among times of one type: that with the most digits of a second. They
// decide how the result reads as a number or a string. It returns nil for other values, or if the digits are unknown.
func widestFraction(list []plan.Scalar) (widest *types.T) {
	for _, x := range list {
		if k, ok := x.(*plan.Constant); ok && k.Value.Null && bind.IsTypeless(x) {
			continue
		}
		t := x.Type()
		if !classOf(x).IsTemporal() || t.Typmod < 0 || t.Domain != 0 || (widest != nil && widest.OID != t.OID) {
			return nil
		}
		if widest != nil && widest.Typmod>>16 != t.Typmod>>16 { // These are intervals with different fields.
			return nil
		}
		if widest == nil || t.Typmod > widest.Typmod {
			widest = t
		}
	}
	return widest
}

// declareResult gives the result of a call the declared type that follows from its arguments.
func (b *binder) declareResult(e *parser.Call, arguments []plan.Scalar, x plan.Scalar) (plan.Scalar, error) {
	if len(arguments) == 0 {
		return x, nil
	}
	switch strings.TrimPrefix(e.Names[len(e.Names)-1], mysqltypes.Prefix) {
	case "any_value":
		return x, nil
	case "min", "max", "lag", "lead", "first_value", "last_value", "nth_value":
		choices := slices.Concat(arguments[:1], arguments[min(2, len(arguments)):]) // The third is a default.
		if common := commonDeclaredType(choices); common != nil {
			return b.declaredAs(common, x), nil
		}
		if t := widestFraction(choices); t != nil && classOf(x) == mysqltypes.ClassOf(t) {
			return b.Cast(x, x.Type().WithTypmod(t.Typmod), types.ExplicitCast, parser.NoPosition)
		}
	case "abs", "ceil", "ceiling", "floor", "round", "truncate", "mod":
		if isUnsigned(arguments[0]) && !slices.ContainsFunc(arguments, isFractional) {
			return b.declaredAs(mysqltypes.BigintUnsigned, x), nil
		}
	case "div":
		if slices.ContainsFunc(arguments, isBigintUnsigned) {
			return b.unsignedQuotient(arguments)
		}
		if slices.ContainsFunc(arguments, isUnsigned) {
			return b.unsignedResult(x, true)
		}
	}
	return b.Computed(x)
}

// isBigintUnsigned reports whether x is an unsigned integer whose values may exceed those of bigint.
func isBigintUnsigned(x plan.Scalar) bool {
	isWidestBit := classOf(x) == mysqltypes.Bits && x.Type().Typmod == 64
	return isUnsigned(x) && (classOf(x) == mysqltypes.Decimal || isWidestBit)
}

// unsignedQuotient binds DIV with the range of BIGINT UNSIGNED. It has a function of its own, because stored SQL relies
// on the result type of the other one.
func (b *binder) unsignedQuotient(arguments []plan.Scalar) (plan.Scalar, error) {
	const name = mysqltypes.Prefix + "div_unsigned"
	if err := b.convertArguments(name, arguments); err != nil {
		return nil, err
	}
	x, err := b.callFolded(name, arguments...)
	if err != nil {
		return nil, err
	}
	return b.unsignedResult(x, true)
}

// isFractional reports whether x is of a type that is not an integer in arithmetic.
func isFractional(x plan.Scalar) bool {
	return !isUnsigned(x) && classOf(x) != mysqltypes.Integer && !bind.IsTypeless(x)
}

// Computed converts x to an ordinary string if it is an ENUM or a SET, as any expression does that returns one.
func (b *binder) Computed(x plan.Scalar) (plan.Scalar, error) {
	if !declaredType(x).HasMembers() {
		return x, nil
	}
	return b.callFolded(mysqltypes.String.Converter(), x)
}

// SubqueryType implements bind.Coercions. It is like Computed.
func (*binder) SubqueryType(t *types.T) *types.T {
	if t.Dialect.HasMembers() {
		return t.WithDialect(nil)
	}
	return t
}

// MemberNumber returns the numeric value of an ENUM or a SET. It returns any other expression unchanged.
func (b *binder) MemberNumber(x plan.Scalar) (plan.Scalar, error) {
	t := declaredType(x)
	if !t.HasMembers() {
		return x, nil
	}
	arguments := []plan.Scalar{x}
	for _, word := range append([]string{t.Name}, t.Members...) {
		arguments = append(arguments, &plan.Constant{Value: types.String(word), T: types.Text})
	}
	return b.Call(mysqltypes.MemberNumber, arguments...)
}

// Rebind implements bind.Coercions. In a call that MemberNumber has made for stored SQL, the list of members
// gives way to that of the column's present type.
func (b *binder) Rebind(c *plan.Call) (plan.Scalar, error) {
	if c.Function.Name != mysqltypes.MemberNumber || !declaredType(c.Arguments[0]).HasMembers() {
		return c, nil
	}
	return b.MemberNumber(c.Arguments[0])
}

// comparedYear reads a constant with two digits as a year if it is compared with a YEAR.
func (b *binder) comparedYear(value, with plan.Scalar) (plan.Scalar, error) {
	isWhole := classOf(value) == mysqltypes.Integer || classOf(value) == mysqltypes.String
	if !declaredType(with).IsYear() || !isWhole || !plan.IsConstant(value) {
		return value, nil
	}
	if bind.IsTypeless(value) {
		var err error
		if value, err = b.convert(value, mysqltypes.Integer); err != nil {
			return nil, err
		}
	}
	return b.callFolded(mysqltypes.Prefix+"compared_year", value)
}

// declareOperation gives x, the result of +, - or * for the operands, an unsigned type if one of them has one and all
// are integers. Its range is then checked, so that u - 1 fails if u is 0.
func (b *binder) declareOperation(operator string, x plan.Scalar, operands ...plan.Scalar) (plan.Scalar, error) {
	if operator == "/" || !slices.ContainsFunc(operands, isUnsigned) || slices.ContainsFunc(operands, isFractional) {
		return x, nil
	}
	mayBeNegative := func(x plan.Scalar) bool {
		k, _ := x.(*plan.Constant)
		if p, ok := x.(*plan.Parameter); ok {
			k = p.Literal // The sign of a literal is part of the query fingerprint, so the plan may depend on it.
		}
		return !isUnsigned(x) && (k == nil || k.Value.I <= 0)
	}
	// The operators of the storage type bigint check the upper limit.
	checked := operator == "-" || classOf(x) == mysqltypes.Decimal || slices.ContainsFunc(operands, mayBeNegative)
	return b.unsignedResult(x, checked)
}

func (b *binder) unsignedResult(x plan.Scalar, checked bool) (_ plan.Scalar, err error) {
	if checked {
		if x, err = b.callFolded(checkedUnsigned, x); err != nil {
			return nil, err
		}
	}
	return b.declaredAs(mysqltypes.BigintUnsigned, x), nil
}
