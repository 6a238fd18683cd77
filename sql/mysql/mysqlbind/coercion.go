package mysqlbind

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

const (
	rescale         = mysqltypes.Prefix + "rescale"
	checkedUnsigned = mysqltypes.Prefix + "unsigned"
)

func classOf(x plan.Scalar) mysqltypes.Class { return mysqltypes.ClassOf(x.Type()) }

// callFolded returns a call of a built-in function, constant-folded if possible.
func (b *binder) callFolded(name string, arguments ...plan.Scalar) (_ plan.Scalar, err error) {
	for i := range arguments {
		if arguments[i], err = b.typeAutoParameter(arguments[i]); err != nil {
			return nil, err
		}
	}
	call, err := b.Call(name, arguments...)
	if err != nil {
		return nil, err
	}
	return b.Fold(call), nil
}

// typeAutoParameter gives an untyped auto-parameterized literal the type text.
func (b *binder) typeAutoParameter(x plan.Scalar) (plan.Scalar, error) {
	if p, ok := x.(*plan.Parameter); ok && p.Literal != nil {
		return b.TextIfUnknown(x, parser.NoPosition)
	}
	return x, nil
}

// convert converts x to a type class. If x is already in that class, it keeps its type, provided that the operators
// accept it.
func (b *binder) convert(x plan.Scalar, to mysqltypes.Class) (_ plan.Scalar, err error) {
	x = b.WithInferredType(x)
	if to.IsNumber() {
		if x, err = b.MemberNumber(x); err != nil {
			return nil, err
		}
	}
	from, t := classOf(x), x.Type()
	switch {
	case bind.IsTypeless(x):
		return b.Cast(x, to.Type(), types.ImplicitCast, parser.NoPosition)
	case t.OID == types.BooleanOID && to.IsNumber():
		if x, err = b.Cast(x, types.Int4, types.ExplicitCast, parser.NoPosition); err != nil {
			return nil, err
		}
		return b.convert(x, to)
	case from == to && t.OID != types.JSONOID && t.OID != types.TimeOID:
		return x, nil
	case from < to && to.IsNumber(), from == mysqltypes.Date && to == mysqltypes.Datetime:
		return b.Cast(x, to.Type(), types.ExplicitCast, parser.NoPosition)
	}
	return b.callFolded(to.Converter(), x)
}

// isStringLiteral reports whether x is untyped, or is a text parameter without a collation.
func isStringLiteral(x plan.Scalar) bool {
	_, isParameter := x.(*plan.Parameter)
	return isUnknown(x) || (isParameter && plan.IsText(x.Type()) && x.Type().Collation.IsDefault())
}

// Literal gives a string literal the case-insensitive collation that MySQL uses for strings which do not come
// from a column.
func (b *binder) Literal(x plan.Scalar) (_ plan.Scalar, err error) {
	if !isStringLiteral(x) {
		return x, nil
	}
	if x, err = b.TextIfUnknown(x, parser.NoPosition); err != nil {
		return nil, err
	}
	cast, _ := types.FindCast(x.Type(), mysqltypes.Text, types.ImplicitCast)
	return b.Fold(&plan.Cast{Input: x, Cast: cast, Collate: true}), nil
}

// Condition implements bind.Coercions. The result is true if x is not zero.
func (b *binder) Condition(x plan.Scalar, at parser.Position) (_ plan.Scalar, err error) {
	if x.Type().OID == types.BooleanOID || bind.IsTypeless(x) {
		return b.Boolean(x, "a condition", at)
	}
	if x, err = b.convert(unrounded(x), mysqltypes.NumberClass(x.Type())); err != nil {
		return nil, err
	}
	call, err := b.Operator("<>", x, integer(0), at)
	if err != nil {
		return nil, err
	}
	return b.Fold(call), nil
}

// Comparands implements bind.Coercions. It converts rows field by field.
func (b *binder) Comparands(left, right plan.Scalar) (l, r plan.Scalar, err error) {
	left, right = b.WithInferredType(left), b.WithInferredType(right)
	leftRow, leftIsRow := plan.RowConstructor(left)
	rightRow, rightIsRow := plan.RowConstructor(right)
	switch {
	case leftIsRow != rightIsRow:
		return nil, nil, mysqltypes.Error(1241, pgerror.Syntax, "a row is compared with a single value")
	case leftIsRow:
		x, y := *leftRow, *rightRow
		x.Fields, y.Fields = slices.Clone(x.Fields), slices.Clone(y.Fields)
		for i := 0; i < min(len(x.Fields), len(y.Fields)) && err == nil; i++ {
			x.Fields[i], y.Fields[i], err = b.Comparands(x.Fields[i], y.Fields[i])
		}
		return &x, &y, err
	case bind.IsTypeless(left) || (isUnknown(left) && !isUnknown(right)):
		r, l, err = b.coerceComparedValues(right, left)
		return l, r, err
	}
	return b.coerceComparedValues(left, right)
}

// coerceComparedValues implements Comparands for two operands that are not rows. If only one operand is untyped,
// the caller must pass it as value and not as x.
func (b *binder) coerceComparedValues(x, value plan.Scalar) (_, _ plan.Scalar, err error) {
	if x, err = b.Literal(x); err != nil {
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
	case bind.IsTypeless(value) && own != mysqltypes.JSON,
		own == mysqltypes.Other && (isUnknown(value) || other == own):
		return x, value, nil
	case x.Type().OID == types.BooleanOID && value.Type().OID == types.BooleanOID:
		return x, value, nil
	case own == mysqltypes.String && other == own:
		return b.reconcileCollations(x, value)
	case isUnknown(value): // In id = '5', the literal becomes an integer, so that an index on id can be used.
		if exact := b.ReadLiteral(value, mysqltypes.IndexableLiteralCast(x.Type())); exact != nil {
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
	case b.IsPrinting() || isUnknown(y) || yields(x) == yields(y):
	case yields(x):
		x, err = b.Cast(x, types.Text.CollatedAs(y.Type()), types.ImplicitCast, parser.NoPosition)
	default:
		y, err = b.Cast(y, types.Text.CollatedAs(x.Type()), types.ImplicitCast, parser.NoPosition)
	}
	return x, y, err
}

// choice has the branches of CASE, COALESCE or a similar construct, converted to a common type.
type choice struct {
	list []plan.Scalar
	t    *types.T
	// If scaled is set, scale is the number of fractional digits that the result is displayed with.
	scale  int
	scaled bool
}

// choiceOf converts branches to a common type.
func (b *binder) choiceOf(what string, list []plan.Scalar, at []parser.Position) (a choice, err error) {
	var classes []mysqltypes.Class
	for _, x := range list {
		if !bind.IsTypeless(x) {
			classes = append(classes, classOf(x))
		}
	}
	var declared *declaration.Type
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
			if list[i], err = b.Cast(list[i], t, types.ExplicitCast, parser.NoPosition); err != nil {
				return a, err
			}
		}
	}
	if a.list, a.t, err = b.Unify(what, list, at); err != nil {
		return a, err
	}
	a.t = a.t.WithDialect(declared)
	return a, nil
}

// Choose implements bind.Coercions.
func (b *binder) Choose(what string, list []plan.Scalar, at []parser.Position) (bind.Choice, error) {
	a, err := b.choiceOf(what, list, at)
	finish := func(x plan.Scalar) (plan.Scalar, error) {
		if declaredType(x).HasMembers() { // Folding has left only one branch.
			return b.Computed(x)
		}
		return b.withCommonScale(a, x)
	}
	return bind.Choice{List: a.list, Type: a.t, Finish: finish}, err
}

// Unite implements bind.Coercions.
func (b *binder) Unite(what string, sides []plan.Scalar, at []parser.Position) (*declaration.Type, error) {
	a, err := b.choiceOf(what, sides, at)
	if err != nil {
		return nil, err
	}
	common := a.t.Dialect
	if slices.ContainsFunc(sides, bind.IsTypeless) { // An ENUM remains one if only NULL is added to it.
		common = cmp.Or(declaredType(sides[0]), declaredType(sides[1]))
	}
	for i, x := range a.list {
		if sides[i], err = b.withCommonScale(a, x); err != nil {
			return nil, err
		}
	}
	return common, nil
}

func (b *binder) convertAll(list []plan.Scalar, class mysqltypes.Class) (_ []plan.Scalar, err error) {
	list = slices.Clone(list)
	typed := slices.IndexFunc(list, func(x plan.Scalar) bool { return !isStringLiteral(x) })
	alike := typed >= 0 && classOf(list[typed]) == class &&
		!slices.ContainsFunc(list, func(x plan.Scalar) bool {
			return !bind.IsTypeless(x) && x.Type().OID != list[typed].Type().OID
		})
	for i, x := range list {
		switch {
		case typed < 0 && !bind.IsTypeless(x):
			list[i], err = b.Literal(x)
		case alike || bind.IsTypeless(x):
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

// withCommonScale rounds x to the largest scale among the branches a, as MySQL displays it. It returns x unchanged
// unless the branches are decimals of known scale.
func (b *binder) withCommonScale(a choice, x plan.Scalar) (plan.Scalar, error) {
	if !a.scaled {
		return x, nil
	}
	return b.rescaled(x, a.scale)
}

// convertArguments converts the arguments of a function call, in place.
func (b *binder) convertArguments(name string, values []plan.Scalar) (err error) {
	overloads, takesOffset := types.Functions(name), name == "lag" || name == "lead" || name == "nth_value"
	for i, x := range values {
		var wanted *types.T
		if len(overloads) > 0 && overloads[0].ParameterType != nil {
			wanted = overloads[0].ParameterType(i)
		}
		_, parameter := x.(*plan.Parameter)
		switch {
		case wanted != nil && bind.IsTypeless(x) && parameter:
			x, err = b.Cast(x, wanted, types.ImplicitCast, parser.NoPosition)
		case wanted != nil && mysqltypes.ClassOf(wanted).IsNumber():
			x, err = b.MemberNumber(unrounded(x))
		case name == "sum":
			x, err = b.convert(unrounded(x), mysqltypes.NumberClass(x.Type()))
			if err == nil && x.Type().OID == types.Float4OID {
				x, err = b.Cast(x, types.Float8, types.ExplicitCast, parser.NoPosition)
			}
		case strings.HasPrefix(name, "stddev_") || strings.HasPrefix(name, "var_"):
			x, err = b.convert(unrounded(x), mysqltypes.Double)
		case (name == "min" || name == "max") && classOf(x) == mysqltypes.Bits:
			x, err = b.convert(x, mysqltypes.Integer)
		case name == "min" || name == "max":
			if x, err = b.Literal(x); err == nil {
				x, err = b.convert(x, classOf(x))
			}
		case x.Type().OID == types.Int8OID && (name == "ntile" || (i == 1 && takesOffset)):
			x, err = b.Cast(x, types.Int4, types.ExplicitCast, parser.NoPosition)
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

// Arguments implements bind.Coercions.
func (b *binder) Arguments(e *parser.Call, values []plan.Scalar) error {
	if b.unconverted == nil {
		b.unconverted = map[*parser.Call][]plan.Scalar{}
	}
	b.unconverted[e] = slices.Clone(values)
	return b.convertArguments(e.Names[len(e.Names)-1], values)
}

// Result implements bind.Coercions. It gives x the scale and the declared type that follow from the arguments.
func (b *binder) Result(e *parser.Call, x plan.Scalar) (plan.Scalar, error) {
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
