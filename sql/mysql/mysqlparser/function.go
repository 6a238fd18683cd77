package mysqlparser

import (
	_ "embed"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	tidbmysql "github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// functionTable lists the names of MySQL's functions, with one line per chapter of its manual.
//
//go:embed functions.tsv
var functionTable string

// chapter is a part of MySQL's manual, with the names of its functions.
type chapter struct {
	name      string
	functions []string
}

// chapters lists the chapters that describe functions. Any other name refers to a user-defined function.
var chapters = func() (all []chapter) {
	for line := range strings.Lines(functionTable) {
		name, functions, _ := strings.Cut(line, "\t")
		all = append(all, chapter{name, strings.Fields(functions)})
	}
	return all
}()

func isBuiltIn(function string) bool {
	return strings.HasPrefix(function, "st_") || strings.HasPrefix(function, "mbr") ||
		slices.ContainsFunc(chapters, func(c chapter) bool { return slices.Contains(c.functions, function) })
}

// special lists the functions that are not lowered to a plain call of the same name, with their minimum and maximum
// numbers of arguments.
var special = map[string][2]int{
	"if": {3, 3}, "ifnull": {2, 2}, "nullif": {2, 2}, "coalesce": {1, many}, "greatest": {2, many}, "least": {2, many},
	"isnull": {1, 1}, "grouping": {1, many}, "any_value": {1, 1}, "convert": {2, 2}, ast.CharFunc: {2, many},
	"trim": {1, 3}, "str_to_date": {2, 2}, "date_add": {3, 3}, "adddate": {3, 3}, "date_sub": {3, 3}, "subdate": {3, 3},
	"timestampadd": {3, 3}, ast.DateLiteral: {1, 1}, ast.TimeLiteral: {1, 1}, ast.TimestampLiteral: {1, 1},
}

const many = 1 << 30

func (l *lowering) function(x *ast.FuncCallExpr) parser.Expression {
	function, at, n := x.FnName.L, l.at(x), len(x.Args)
	if function == ast.InsertFunc {
		function = "insert"
	}
	bounds, isSpecial := special[function]
	exists, takes := mysqltypes.Takes(function, n)
	switch {
	case function == mysqltypes.DeclaredFunction:
		return l.declaredCall(x)
	case x.Schema.O != "" || (!isSpecial && !isBuiltIn(function) && function != ast.JSONMemberOf):
		return &parser.Call{
			Position: at, Names: qualified(x.Schema, x.FnName), Arguments: l.expressions(x.Args), PrefersStored: true,
		}
	case isSpecial && n >= bounds[0] && n <= bounds[1]:
		return l.specialFunction(function, at, x.Args)
	case !isSpecial && takes:
		return withDigits(call(function, at, l.expressions(x.Args)...))
	case function == "rand" || function == "format":
		l.failAt(x, pgerror.Unsupported(strings.ToUpper(function)+" with this number of arguments"))
	case isSpecial || exists:
		l.failAt(x,
			mysqltypes.Error(1582, pgerror.UndefinedFunction,
				"Incorrect parameter count in the call to native function '%s'", x.FnName.O))
	default:
		l.failAt(x, pgerror.Unsupported("the function "+strings.ToUpper(function)))
	}
	return null
}

// withDigits wraps a call such as NOW(3) in a cast, so that its result type has the requested number of fractional
// digits. It returns other calls unchanged.
func withDigits(c *parser.Call) parser.Expression {
	if len(c.Arguments) != 1 {
		return c
	}
	digits, ok := c.Arguments[0].(*parser.Constant)
	if !ok || digits.Kind != parser.IntegerConstant || digits.Int < 0 || digits.Int > 6 {
		return c
	}
	switch strings.TrimPrefix(c.Names[1], mysqltypes.Prefix) {
	case "now", "current_timestamp", "localtime", "localtimestamp", "sysdate", "utc_timestamp":
		return castTo(mysqltypes.Storage(&declaration.Type{Name: "datetime", Scale: int(digits.Int)}), c)
	case "curtime", "current_time", "utc_time":
		return castTo(mysqltypes.Storage(&declaration.Type{Name: "time", Scale: int(digits.Int)}), c)
	}
	return c
}

func (l *lowering) specialFunction(function string, at parser.Position, arguments []ast.ExprNode) parser.Expression {
	last := arguments[len(arguments)-1]
	switch function {
	case "if":
		when := parser.When{Position: at, Condition: l.condition(arguments[0]), Result: l.expression(arguments[1])}
		return &parser.Case{Position: at, Whens: []parser.When{when}, Else: l.expression(last), LooseCoercion: true}
	case "trim":
		if direction, ok := last.(*ast.TrimDirectionExpr); ok {
			function = map[ast.TrimDirectionType]string{
				ast.TrimBothDefault: "trim", ast.TrimBoth: "trim", ast.TrimLeading: "ltrim", ast.TrimTrailing: "rtrim",
			}[direction.Direction]
			arguments = arguments[:2]
		}
		return call(function, at, l.expressions(arguments)...)
	case "timestampadd":
		return l.shift("add", at, last, arguments[1], arguments[0])
	case "date_add", "adddate":
		return l.shift("add", at, arguments[0], arguments[1], last)
	case "date_sub", "subdate":
		return l.shift("subtract", at, arguments[0], arguments[1], last)
	}
	a := l.expressions(arguments)
	written, _ := a[len(a)-1].(*parser.Constant)
	switch function {
	case "ifnull", "coalesce":
		return &parser.Coalesce{Position: at, Arguments: a, LooseCoercion: true}
	case "nullif":
		return &parser.NullIf{Position: at, Left: a[0], Right: a[1], LooseCoercion: true}
	case "greatest", "least":
		return &parser.MinMax{Position: at, Least: function == "least", Arguments: a, LooseCoercion: true}
	case "isnull":
		return &parser.Test{Position: at, Kind: parser.IsNull, Argument: a[0]}
	case "grouping":
		return &parser.Grouping{Position: at, Arguments: a}
	case "any_value":
		return call(function, at, a...)
	case "convert":
		return l.inCharacterSet(a[0], written)
	case ast.CharFunc:
		return l.inCharacterSet(call("char", at, a[:len(a)-1]...), written)
	case "str_to_date":
		if written == nil || mysqltypes.FormatClass(written.Text) == mysqltypes.Datetime {
			return call(function, at, a...)
		}
		return call(
			map[mysqltypes.Class]string{
				mysqltypes.Date: "as_date", mysqltypes.Time: "as_time",
			}[mysqltypes.FormatClass(written.Text)],
			at, call(function, at, a...),
		)
	}
	return l.temporalLiteral(
		map[string]string{ast.DateLiteral: "date", ast.TimeLiteral: "time", ast.TimestampLiteral: "datetime"}[function],
		written)
}

// shift lowers the addition of an interval to a date or time, or its subtraction.
func (l *lowering) shift(how string, at parser.Position, moment, amount, unit ast.ExprNode) parser.Expression {
	in, ok := unit.(*ast.TimeUnitExpr)
	switch {
	case !ok:
		l.failAt(unit, pgerror.New(pgerror.Syntax, "syntax error: INTERVAL is missing"))
	case (in.Unit >= ast.TimeUnitDay && in.Unit <= ast.TimeUnitYear) || in.Unit == ast.TimeUnitYearMonth:
		how += "_days"
	default:
		how += "_seconds"
	}
	value := l.expression(amount)
	if _, isParameter := value.(*parser.Parameter); isParameter && ok && in.Unit <= ast.TimeUnitYear {
		value = castTo(types.Numeric, value)
	}
	return call(how, at, l.expression(moment), value, l.expression(unit))
}

// inCharacterSet lowers the USING clause of CONVERT and CHAR. A missing or NULL character set means binary.
func (l *lowering) inCharacterSet(s parser.Expression, set *parser.Constant) parser.Expression {
	if set == nil || set.Kind == parser.NullConstant || set.Text == "binary" {
		return call("as_binary", s.At(), s)
	}
	l.refuseIf(!mysqltypes.IsUTF8(set.Text), "the character set "+set.Text)
	return call("as_char", s.At(), s)
}

// temporalLiteral lowers DATE '…', TIME '…' or TIMESTAMP '…'. An invalid value is an error rather than a warning.
func (l *lowering) temporalLiteral(kind string, written *parser.Constant) parser.Expression {
	if written == nil {
		l.fail(pgerror.Newf(pgerror.InvalidDatetimeFormat, "Incorrect %s value", kind))
		return null
	}
	t := &declaration.Type{Name: kind}
	if _, fraction, ok := strings.Cut(written.Text, "."); ok && kind != "date" {
		t.Scale = min(len(fraction), 6)
	}
	store := mysqltypes.Store(t, "", types.Text, mysqltypes.Storage(t))
	d, err := store(&types.Context{}, []types.Datum{types.String(written.Text)})
	if err != nil {
		l.fail(
			mysqltypes.Error(1525, pgerror.InvalidDatetimeFormat, "Incorrect %s value: '%s'", strings.ToUpper(kind),
				written.Text),
		)
		return null
	}
	return castTo(mysqltypes.Storage(t), stringConstant(mysqltypes.Storage(t).Text(&types.Context{}, d)))
}

func (l *lowering) cast(x *ast.FuncCastExpr) parser.Expression {
	at, value, t := l.at(x), l.expression(x.Expr), x.Tp
	l.refuseIf(t.IsArray(), "CAST … AS … ARRAY")
	scale := max(t.GetDecimal(), 0)
	switch t.GetType() {
	case tidbmysql.TypeLonglong:
		if tidbmysql.HasUnsignedFlag(t.GetFlag()) {
			return call("as_unsigned", at, value)
		}
		return call("as_signed", at, value)
	case tidbmysql.TypeNewDecimal:
		d := l.checked("", declaration.Type{Name: "decimal", Length: t.GetFlen(), Scale: scale})
		return call("as_decimal", at, value, integerConstant(d.Length), integerConstant(d.Scale))
	case tidbmysql.TypeDouble:
		return call("as_double", at, value)
	case tidbmysql.TypeFloat:
		return castTo(types.Float4, call("as_double", at, value))
	case tidbmysql.TypeDate:
		return call("as_date", at, value)
	case tidbmysql.TypeDatetime, tidbmysql.TypeDuration:
		to := l.checked("", declaration.Type{Name: typeNames[t.GetType()], Scale: scale})
		return castTo(mysqltypes.Storage(&to), call("as_"+to.Name, at, value))
	case tidbmysql.TypeYear:
		return call("as_year", at, value)
	case tidbmysql.TypeJSON:
		return call("as_json", at, value)
	case tidbmysql.TypeString, tidbmysql.TypeVarString:
		out := l.inCharacterSet(value, stringConstant(t.GetCharset())).(*parser.Call)
		if t.GetFlen() >= 0 && x.FunctionType != ast.CastBinaryOperator {
			out.Arguments = append(out.Arguments, integerConstant(t.GetFlen()))
		}
		return out
	}
	l.unsupported("CAST … AS " + t.String())
	return null
}

// sharedAggregates maps MySQL's names to PostgreSQL's for the aggregates and window functions that both have.
var sharedAggregates = map[string]string{
	"count": "count", "sum": "sum", "min": "min", "max": "max", "stddev_pop": "stddev_pop",
	"stddev_samp": "stddev_samp", "var_pop": "var_pop", "var_samp": "var_samp", "std": "stddev_pop",
	"stddev": "stddev_pop", "variance": "var_pop", "row_number": "row_number", "rank": "rank",
	"dense_rank": "dense_rank", "percent_rank": "percent_rank", "cume_dist": "cume_dist", "ntile": "ntile",
	"lag": "lag", "lead": "lead", "first_value": "first_value", "last_value": "last_value", "nth_value": "nth_value",
}

// maxAverages limits how deeply calls of AVG can be nested through subqueries. AVG(x) is lowered to SUM(x) / COUNT(x),
// so each level doubles the work of binding x.
const maxAverages = 4

// aggregate lowers a call of an aggregate or, if over is set, of any window function.
func (l *lowering) aggregate(
	function string, at parser.Position, arguments []ast.ExprNode, distinct bool, order *ast.OrderByClause,
	over *parser.Window,
) parser.Expression {
	function = strings.ToLower(function)
	if function == "avg" {
		l.averages++
		if l.averages > maxAverages {
			l.fail(tooComplex())
		}
		defer func() { l.averages-- }()
	}
	out := call(function, at, l.expressions(arguments)...)
	out.Distinct, out.Over, out.OrderBy = distinct, over, l.order(order)
	for i, o := range out.OrderBy {
		if k, ok := o.Expression.(*parser.Constant); ok && k.Int >= 1 && int(k.Int) < len(arguments) {
			out.OrderBy[i].Expression = out.Arguments[k.Int-1]
		}
	}
	named := func(shared string) *parser.Call {
		c := *out
		c.Names = []string{"pg_catalog", shared}
		return &c
	}
	shared, isShared := sharedAggregates[function]
	switch exists, _ := mysqltypes.Takes(function, len(arguments)); {
	case function == "avg":
		return binary("/", at, named("sum"), named("count"))
	case function == "count":
		return counting(named(shared))
	case isShared:
		return named(shared)
	case !exists:
		l.unsupported("the function " + strings.ToUpper(function))
	}
	return out
}

// counting lowers COUNT. With a non-NULL constant argument, as in COUNT(1), it becomes COUNT(*). With several
// arguments, as in COUNT(DISTINCT a, b), it counts the row (a, b), and skips rows in which any argument is NULL.
func counting(c *parser.Call) parser.Expression {
	if k, ok := c.Arguments[0].(*parser.Constant); ok && k.Kind != parser.NullConstant && !c.Distinct {
		c.Arguments, c.Star = nil, true
	} else if len(c.Arguments) > 1 {
		row := &parser.Row{Position: c.Position, Elements: c.Arguments, Explicit: true}
		c.Arguments, c.Filter = []parser.Expression{row}, &parser.Test{
			Position: c.Position, Kind: parser.IsNull, Argument: row, Not: true,
		}
	}
	return c
}

func (l *lowering) window(w *ast.WindowSpec) *parser.Window {
	out := &parser.Window{Position: noPosition, Name: name(w.Name), Reference: name(w.Ref), OrderBy: l.order(w.OrderBy)}
	if w.PartitionBy != nil {
		for _, item := range w.PartitionBy.Items {
			out.PartitionBy = append(out.PartitionBy, l.expression(item.Expr))
		}
	}
	if f := w.Frame; f != nil {
		mode := map[ast.FrameType]parser.FrameMode{
			ast.Rows: parser.RowsFrame, ast.Ranges: parser.RangeFrame, ast.Groups: parser.GroupsFrame,
		}[f.Type]
		out.Frame = &parser.Frame{Mode: mode, Start: l.frameBound(&f.Extent.Start), End: l.frameBound(&f.Extent.End)}
		if start, end := out.Frame.Start.Kind, out.Frame.End.Kind; start > end || start == parser.UnboundedFollowing ||
			end == parser.UnboundedPreceding {
			l.fail(mysqltypes.Error(3586, pgerror.WindowingError, "a window's frame ends before it starts"))
		}
	}
	return out
}

func (l *lowering) frameBound(b *ast.FrameBound) parser.FrameBound {
	switch {
	case b.Type == ast.CurrentRow:
		return parser.FrameBound{Kind: parser.CurrentRow}
	case b.UnBounded && b.Type == ast.Preceding:
		return parser.FrameBound{Kind: parser.UnboundedPreceding}
	case b.UnBounded:
		return parser.FrameBound{Kind: parser.UnboundedFollowing}
	}
	out := parser.FrameBound{Kind: parser.Following, Offset: l.expression(b.Expr)}
	if b.Type == ast.Preceding {
		out.Kind = parser.Preceding
	}
	if b.Unit != ast.TimeUnitInvalid {
		l.refuseIf(b.Unit > ast.TimeUnitYear, "a frame in units of "+b.Unit.String())
		one := castTo(types.Interval, stringConstant(strings.Replace("1 "+b.Unit.String(), "1 QUARTER", "3 MONTH", 1)))
		out.Offset = &parser.Binary{
			Position: noPosition, Operator: "*", Left: call("as_double", noPosition, out.Offset), Right: one,
		}
	}
	return out
}
