package bind

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file implements MySQL's coercion rules for syntax nodes that the MySQL parser has marked (MySQL mode). Such a
// node is bound to the same operators as any other, after its operands have been converted to types that those
// operators accept. Indexes, vectorized kernels and rewrites therefore serve both dialects, and the deparsed expression
// means the same in PostgreSQL's dialect:
//
//	name = 5        →  mysql_as_double(name) = 5
//	id = '5'        →  id = 5
//	price / n * 2   →  mysql_rescale(mysql_divide(price, n) * 2, 6)

const (
	rescale         = mysqltypes.Prefix + "rescale"
	checkedUnsigned = mysqltypes.Prefix + "unsigned"
)

func classOf(x plan.Scalar) mysqltypes.Class { return mysqltypes.ClassOf(x.Type()) }

// isTypeless reports whether x is an untyped NULL or parameter, which takes the type of the other operand. All other
// untyped values are strings.
func isTypeless(x plan.Scalar) bool {
	switch e := x.(type) {
	case *plan.Constant:
		return e.Value.Null && isUnknown(x)
	case *plan.Parameter:
		return e.Literal == nil && isUnknown(x)
	}
	return false
}

// withInferredType returns x with its current type if x is a parameter that was untyped when it was bound and whose
// type another use has inferred since then. It returns any other expression unchanged.
func (b *binder) withInferredType(x plan.Scalar) plan.Scalar {
	if p, ok := x.(*plan.Parameter); ok && isTypeless(x) && b.parameters[p.Index-1] != nil {
		return &plan.Parameter{Index: p.Index, T: b.parameters[p.Index-1]}
	}
	return x
}

// callFolded returns a call of a built-in function, constant-folded if possible.
func (b *binder) callFolded(name string, arguments ...plan.Scalar) (_ plan.Scalar, err error) {
	for i := range arguments {
		if arguments[i], err = b.typeAutoParameter(arguments[i]); err != nil {
			return nil, err
		}
	}
	call, err := b.callNamed(name, arguments...)
	if err != nil {
		return nil, err
	}
	return b.fold(call), nil
}

// typeAutoParameter gives an untyped auto-parameterized literal the type text.
func (b *binder) typeAutoParameter(x plan.Scalar) (plan.Scalar, error) {
	if p, ok := x.(*plan.Parameter); ok && p.Literal != nil {
		return b.textIfUnknown(x, parser.NoPosition)
	}
	return x, nil
}

// convert converts x to a type class. If x is already in that class, it keeps its type, provided that the operators
// accept it.
func (b *binder) convert(x plan.Scalar, to mysqltypes.Class) (_ plan.Scalar, err error) {
	if x = b.withInferredType(x); to.IsNumber() {
		if x, err = b.memberNumber(x); err != nil {
			return nil, err
		}
	}
	from, t := classOf(x), x.Type()
	switch {
	case isTypeless(x):
		return b.mustCoerce(x, to.Type(), types.ImplicitCast, parser.NoPosition)
	case t.OID == types.BooleanOID && to.IsNumber():
		if x, err = b.mustCoerce(x, types.Int4, types.ExplicitCast, parser.NoPosition); err != nil {
			return nil, err
		}
		return b.convert(x, to)
	case from == to && t.OID != types.JSONOID && t.OID != types.TimeOID:
		return x, nil
	case from < to && to.IsNumber(), from == mysqltypes.Date && to == mysqltypes.Datetime:
		return b.mustCoerce(x, to.Type(), types.ExplicitCast, parser.NoPosition)
	}
	return b.callFolded(to.Converter(), x)
}

// orderValue binds the expression of an ORDER BY item. In MySQL mode, ENUM and SET columns sort by their numeric
// values.
func (b *binder) orderValue(s *scope, o parser.OrderItem) (plan.Scalar, error) {
	v, err := b.scalar(s, o.Expression)
	if err != nil || !o.EnumOrder {
		return v, err
	}
	return b.memberNumber(v)
}

// isStringLiteral reports whether x is untyped, or is a text parameter without a collation.
func isStringLiteral(x plan.Scalar) bool {
	_, isParameter := x.(*plan.Parameter)
	return isUnknown(x) || isParameter && plan.IsText(x.Type()) && x.Type().Collation.IsDefault()
}

// caseInsensitive gives a string literal the case-insensitive collation that MySQL uses for strings which do not come
// from a column.
func (b *binder) caseInsensitive(x plan.Scalar) (_ plan.Scalar, err error) {
	if !isStringLiteral(x) {
		return x, nil
	}
	if x, err = b.textIfUnknown(x, parser.NoPosition); err != nil {
		return nil, err
	}
	cast, _ := types.FindCast(x.Type(), mysqltypes.Text, types.ImplicitCast)
	return b.fold(&plan.Cast{Input: x, Cast: cast, Collate: true}), nil
}

// nonZero converts x to a condition, which is true if x is not zero.
func (b *binder) nonZero(x plan.Scalar, at parser.Position) (_ plan.Scalar, err error) {
	if x.Type().OID == types.BooleanOID || isTypeless(x) {
		return b.asBoolean(x, "a condition", at)
	}
	if x, err = b.convert(unrounded(x), mysqltypes.NumberClass(x.Type())); err != nil {
		return nil, err
	}
	call, err := b.operator("<>", x, integer(0), at)
	if err != nil {
		return nil, err
	}
	return b.fold(call), nil
}

// coerceComparison converts the operands of a comparison according to MySQL's rules if mysql is set. It converts rows
// field by field.
func (b *binder) coerceComparison(mysql bool, left, right plan.Scalar) (l, r plan.Scalar, err error) {
	if !mysql {
		return left, right, nil
	}
	left, right = b.withInferredType(left), b.withInferredType(right)
	leftRow, leftIsRow := plan.RowConstructor(left)
	rightRow, rightIsRow := plan.RowConstructor(right)
	switch {
	case leftIsRow != rightIsRow:
		return nil, nil, mysqltypes.Error(1241, pgerror.Syntax, "a row is compared with a single value")
	case leftIsRow:
		x, y := *leftRow, *rightRow
		x.Fields, y.Fields, err = b.coerceComparisons(x.Fields, y.Fields)
		return &x, &y, err
	case isTypeless(left) || isUnknown(left) && !isUnknown(right):
		r, l, err = b.coerceComparedValues(right, left)
		return l, r, err
	}
	return b.coerceComparedValues(left, right)
}

func (b *binder) coerceComparisons(left, right []plan.Scalar) (l, r []plan.Scalar, err error) {
	l, r = slices.Clone(left), slices.Clone(right)
	for i := 0; i < min(len(l), len(r)) && err == nil; i++ {
		l[i], r[i], err = b.coerceComparison(true, l[i], r[i])
	}
	return l, r, err
}

// coerceComparedValues implements coerceComparison for two operands that are not rows. If only one operand is untyped,
// the caller must pass it as value and not as x.
func (b *binder) coerceComparedValues(x, value plan.Scalar) (_, _ plan.Scalar, err error) {
	if x, err = b.caseInsensitive(x); err != nil {
		return nil, nil, err
	}
	if x, err = b.comparedYear(x, value); err != nil {
		return nil, nil, err
	}
	if value, err = b.comparedYear(value, x); err != nil {
		return nil, nil, err
	}
	own, other := classOf(x), classOf(value)
	switch {
	case isTypeless(value) && own != mysqltypes.JSON, own == mysqltypes.Other && (isUnknown(value) || other == own):
		return x, value, nil
	case x.Type().OID == types.BooleanOID && value.Type().OID == types.BooleanOID:
		return x, value, nil
	case own == mysqltypes.String && other == own:
		return b.reconcileCollations(x, value)
	case isUnknown(value):
		if exact := b.parseExactly(value, x.Type()); exact != nil {
			return unrounded(x), exact, nil
		}
	}
	as := mysqltypes.ComparedAs(own, other)
	if x, err = b.convert(unrounded(x), as); err != nil {
		return nil, nil, err
	}
	if value, err = b.convert(unrounded(value), as); err != nil {
		return nil, nil, err
	}
	return x, value, nil
}

// reconcileCollations gives the collation of a column precedence over that of a constant expression.
func (b *binder) reconcileCollations(x, y plan.Scalar) (_, _ plan.Scalar, err error) {
	yields := func(s plan.Scalar) bool {
		return !isUnknown(s) && !s.Type().ExplicitCollation && plan.IsConstant(s) && !plan.HasSubquery(s)
	}
	switch {
	case b.asWritten || isUnknown(y) || yields(x) == yields(y):
	case yields(x):
		x, err = b.mustCoerce(x, types.Text.CollatedAs(y.Type()), types.ImplicitCast, parser.NoPosition)
	default:
		y, err = b.mustCoerce(y, types.Text.CollatedAs(x.Type()), types.ImplicitCast, parser.NoPosition)
	}
	return x, y, err
}

// parseExactly parses a string literal for a comparison with a value of the type given as the parameter with. For
// example, in id = '5' it turns '5' into the integer 5, so that an index on id can be used. It returns nil if the
// string cannot be converted without loss.
func (b *binder) parseExactly(literal plan.Scalar, with *types.T) plan.Scalar {
	read := mysqltypes.IndexableLiteralCast(with)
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

// alternatives are the branches of CASE, COALESCE or a similar construct, converted to a common type.
type alternatives struct {
	list []plan.Scalar
	t    *types.T
	// If scaled is set, scale is the number of fractional digits that the result is displayed with.
	scale  int
	scaled bool
	mysql  bool
}

// alternatives converts branches to a common type, by MySQL's rules if mysql is set and otherwise as unify does.
func (b *binder) alternatives(
	mysql bool, what string, list []plan.Scalar, at []parser.Position,
) (a alternatives, err error) {
	var classes []mysqltypes.Class
	for _, x := range list {
		if mysql && !isTypeless(x) {
			classes = append(classes, classOf(x))
		}
	}
	var declared *mysqltypes.ColumnType
	if len(classes) > 0 {
		declared = commonDeclaredType(list)
		class := mysqltypes.CommonClass(classes)
		if class == mysqltypes.Decimal && declared == nil {
			a.scale, a.scaled = widestScale(list...)
		}
		if list, err = b.convertAll(list, class); err != nil {
			return a, err
		}
		for i, t := 0, widestFraction(list); t != nil && i < len(list); i++ {
			if list[i], err = b.mustCoerce(list[i], t, types.ExplicitCast, parser.NoPosition); err != nil {
				return a, err
			}
		}
	}
	if a.list, a.t, err = b.unify(what, list, at); err != nil {
		return a, err
	}
	a.t, a.mysql = declared.Mark(a.t), mysql
	return a, nil
}

func (b *binder) convertAll(list []plan.Scalar, class mysqltypes.Class) (_ []plan.Scalar, err error) {
	list = slices.Clone(list)
	typed := slices.IndexFunc(list, func(x plan.Scalar) bool { return !isStringLiteral(x) })
	alike := typed >= 0 && classOf(list[typed]) == class &&
		!slices.ContainsFunc(list, func(x plan.Scalar) bool {
			return !isTypeless(x) && x.Type().OID != list[typed].Type().OID
		})
	for i, x := range list {
		switch {
		case typed < 0 && !isTypeless(x):
			list[i], err = b.caseInsensitive(x)
		case alike || isTypeless(x):
			list[i] = unrounded(x)
		case class == mysqltypes.Other:
			list[i], err = b.convert(x, mysqltypes.String)
		case class.IsNumber():
			list[i], err = b.convert(unrounded(x), class)
		default:
			list[i], err = b.convert(x, class)
		}
		if err != nil {
			return nil, err
		}
	}
	return list, nil
}

// chosen finishes x, the result of a CASE, COALESCE or similar construct with the branches a.
func (b *binder) chosen(a alternatives, x plan.Scalar) (plan.Scalar, error) {
	if a.mysql && declaredType(x).HasMembers() { // Folding has left only one branch.
		return b.withoutMembers(x)
	}
	return b.withCommonScale(a, x)
}

// withCommonScale rounds x to the largest scale among the branches a, as MySQL displays it. It returns x unchanged
// unless the branches are decimals of known scale.
func (b *binder) withCommonScale(a alternatives, x plan.Scalar) (plan.Scalar, error) {
	if !a.scaled {
		return x, nil
	}
	return b.rescaled(x, a.scale)
}

// nullPropagatingExtremum makes GREATEST or LEAST return NULL if any argument is NULL, as in MySQL.
func (b *binder) nullPropagatingExtremum(e *plan.Extremum) (plan.Scalar, error) {
	shared, nulls := sharedOperands{b: b}, make([]plan.Scalar, len(e.Arguments))
	for i, a := range e.Arguments {
		b.chargeCopy(a)
		if plan.IsVolatile(a) { // Others are copied, so that the expression can match that of an index.
			e.Arguments[i] = shared.operand(a)
		}
		nulls[i] = b.fold(&plan.IsNull{Argument: e.Arguments[i]})
	}
	return shared.finish(b.fold(&plan.Case{
		Whens: []plan.When{
			{Condition: b.fold(&plan.Or{Arguments: nulls}), Result: &plan.Constant{Value: types.DNull, T: e.T}},
		},
		Else: e, T: e.T,
	}), nil)
}

// convertArguments converts the arguments of a function call in MySQL mode, in place.
func (b *binder) convertArguments(name string, values []plan.Scalar) (err error) {
	overloads, takesOffset := types.Functions(name), name == "lag" || name == "lead" || name == "nth_value"
	for i, x := range values {
		var wanted *types.T
		if len(overloads) > 0 && overloads[0].ParameterType != nil {
			wanted = overloads[0].ParameterType(i)
		}
		_, parameter := x.(*plan.Parameter)
		switch {
		case wanted != nil && isTypeless(x) && parameter:
			x, err = b.mustCoerce(x, wanted, types.ImplicitCast, parser.NoPosition)
		case wanted != nil && mysqltypes.ClassOf(wanted).IsNumber():
			x, err = b.memberNumber(unrounded(x))
		case name == "sum":
			x, err = b.convert(unrounded(x), mysqltypes.NumberClass(x.Type()))
			if err == nil && x.Type().OID == types.Float4OID {
				x, err = b.mustCoerce(x, types.Float8, types.ExplicitCast, parser.NoPosition)
			}
		case strings.HasPrefix(name, "stddev_") || strings.HasPrefix(name, "var_"):
			x, err = b.convert(unrounded(x), mysqltypes.Double)
		case (name == "min" || name == "max") && classOf(x) == mysqltypes.Bits:
			x, err = b.convert(x, mysqltypes.Integer)
		case name == "min" || name == "max":
			if x, err = b.caseInsensitive(x); err == nil {
				x, err = b.convert(x, classOf(x))
			}
		case x.Type().OID == types.Int8OID && (name == "ntile" || (i == 1 && takesOffset)):
			x, err = b.mustCoerce(x, types.Int4, types.ExplicitCast, parser.NoPosition)
		}
		if err != nil {
			return err
		}
		if values[i], err = b.typeAutoParameter(x); err != nil {
			return err
		}
	}
	return nil
}

// callResult gives the result of a call in MySQL mode the scale and the declared type that follow from its arguments.
func (b *binder) callResult(e *parser.Call, x plan.Scalar) (plan.Scalar, error) {
	arguments := b.unconverted[e]
	delete(b.unconverted, e)
	x, err := b.scaleResult(e, arguments, x)
	if err != nil {
		return nil, err
	}
	return b.declareResult(e, arguments, x)
}

func (b *binder) scaleResult(e *parser.Call, arguments []plan.Scalar, x plan.Scalar) (plan.Scalar, error) {
	if x.Type().Family != types.DecimalFamily || len(arguments) == 0 {
		return x, nil
	}
	scale, known := 0, false
	switch strings.TrimPrefix(e.Names[len(e.Names)-1], mysqltypes.Prefix) {
	case "sum", "min", "max", "abs", "lag", "lead", "first_value", "last_value", "nth_value":
		scale, known = shownScale(arguments[0])
	case "mod":
		scale, known = widestScale(arguments...)
	case "round", "truncate", "as_decimal":
		known = len(arguments) == 1
		if k, ok := arguments[len(arguments)-1].(*plan.Constant); ok && !known && k.T.Family == types.IntFamily {
			scale, known = int(min(max(k.Value.I, 0), mysqltypes.MaxScale)), true
		}
		if known {
			return withScale(x, scale), nil
		}
	}
	if !known {
		return x, nil
	}
	return b.rescaled(x, scale)
}

// callArguments binds the arguments of a call and returns their positions. In MySQL mode it also converts them, and
// saves the originals for callResult.
func (b *binder) callArguments(s *scope, e *parser.Call) ([]plan.Scalar, []parser.Position, error) {
	values, at, err := b.scalars(s, e.Arguments)
	if err != nil || !e.LooseCoercion {
		return values, at, err
	}
	if b.unconverted == nil {
		b.unconverted = map[*parser.Call][]plan.Scalar{}
	}
	b.unconverted[e] = slices.Clone(values)
	return values, at, b.convertArguments(e.Names[len(e.Names)-1], values)
}
