package mysqltypes

import (
	"slices"
	"strings"
	"sync"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Prefix is prepended to the names of MySQL's functions in the sql/types registry.
const Prefix = "mysql_"

// call is one evaluation of a function. Its methods convert arguments, which they identify by index. It keeps the first
// error, and remembers if a conversion has made the result NULL, so that implementations need not check after each
// step.
type call struct {
	ctx    *types.Context
	values []types.Datum
	types  []*types.T
	result *types.T
	err    error
	null   bool
}

var calls = sync.Pool{New: func() any { return new(call) }}

// evaluator adapts an implementation to a types.EvalFunc for the given argument and result types.
func evaluator(arguments []*types.T, result *types.T, compute func(*call) types.Datum) types.EvalFunc {
	return func(ctx *types.Context, values []types.Datum) (types.Datum, error) {
		c := calls.Get().(*call)
		*c = call{ctx: ctx, values: values, types: arguments, result: result}
		d := compute(c)
		if c.null || c.err != nil {
			d = types.DNull
		}
		err := c.err
		*c = call{}
		calls.Put(c)
		return d, err
	}
}

func (c *call) has(i int) bool    { return i < len(c.values) }
func (c *call) class(i int) Class { return ClassOf(c.types[i]) }

// fail records an error for the call.
func (c *call) fail(err error) types.Datum {
	if c.err == nil {
		c.err = err
	}
	return types.DNull
}

// warn raises a warning, which becomes an error in a statement that writes.
func (c *call) warn(e *pgerror.Error) {
	if c.err == nil && !c.null {
		c.err = warn(c.ctx, e)
	}
}

// warnAndReturnNull raises a warning and makes the result NULL.
func (c *call) warnAndReturnNull(e *pgerror.Error) types.Datum {
	c.warn(e)
	c.null = true
	return types.DNull
}

// stops reports whether a loop must end, because the statement is canceled or the call has failed.
func (c *call) stops() bool {
	if c.err == nil {
		c.err = c.ctx.Interrupted()
	}
	return c.err != nil
}

// reserve reserves memory for the call. If that is not available, it fails the call and returns false.
func (c *call) reserve(bytes int64) bool {
	if c.err == nil {
		c.err = c.ctx.Reserve(bytes)
	}
	return c.err == nil
}

// checked returns d, or fails the call if err is not nil.
func (c *call) checked(d types.Datum, err error) types.Datum {
	if err != nil {
		return c.fail(err)
	}
	return d
}

// function defines a scalar function.
type function struct {
	// names lists the function's name and its synonyms, separated by spaces.
	names string
	// parameters has one letter per parameter; see parameterTypes. Those after | are optional, and a trailing * repeats
	// the last.
	parameters string
	result     func(arguments []*types.T) *types.T
	compute    func(*call) types.Datum
	traits     traits
}

type traits uint8

const (
	plain     traits = 0
	seesNulls traits = 1 << iota
	stable           // depends on the session or the statement
	volatile         // has no effect that a retry would repeat
	stateless        // volatile, and no other call can observe it
	isLike
)

// parameterTypes maps each parameter letter to the type that an untyped statement parameter gets in that position.
var parameterTypes = map[byte]*types.T{'s': types.Text, 'i': types.Int8, 'n': types.Numeric, 'd': types.Float8,
	'm': types.Timestamp, 't': types.Interval, 'j': types.Text}

func init() {
	types.RegisterCosts(map[string]types.Cost{
		"mysql_length mysql_octet_length mysql_char_length mysql_like mysql_repeat mysql_concat": {},

		"mysql_date_format mysql_time_format": {PerByte: 128},
		"mysql_json_*":                        types.JSONTreeCost,
	})
	for _, f := range slices.Concat(
		conversions, operators, stringFunctions, patternFunctions, numericFunctions, calendarFunctions, clockFunctions,
		jsonFunctions, otherFunctions,
	) {
		o := types.Overload{CalledOnNull: f.traits&seesNulls != 0}
		o.Bind = func(arguments []*types.T, result *types.T) types.EvalFunc {
			return evaluator(arguments, result, f.compute)
		}
		switch {
		case f.traits&volatile != 0:
			o.Volatility, o.Traits = 'v', types.RetrySafe
		case f.traits&stateless != 0:
			o.Volatility, o.Traits = 'v', types.RetrySafe|types.Stateless
		case f.traits&isLike != 0:
			o.MatchBounds = likeBounds
		case f.traits&stable != 0:
			o.Volatility = 's'
		}
		register(f.names, f.parameters, f.result, o)
	}
	for _, a := range aggregates {
		o := types.Overload{
			Kind: types.AggregateFunction, CalledOnNull: a.traits&seesNulls != 0, Accumulate: a.accumulate,
		}
		if a.name == "group_concat" {
			o.OrderedDistinct = Prefix + distinctConcatName
		}
		register(a.name, a.parameters, a.result, o)
	}
}

func register(names, parameters string, result func([]*types.T) *types.T, o types.Overload) {
	parameters, repeats := strings.CutSuffix(parameters, "*")
	required, optional, _ := strings.Cut(parameters, "|")
	letters := required + optional
	o.Return, o.Unlisted = types.Any, true
	o.ReturnType = func(arguments []*types.T) (*types.T, error) { return result(arguments), nil }
	o.ParameterType = func(i int) *types.T {
		if letters == "" {
			return nil
		}
		return parameterTypes[letters[min(i, len(letters)-1)]]
	}
	for name := range strings.FieldsSeq(names) {
		for n := len(required); n <= len(letters); n++ {
			o.Name, o.Args, o.Variadic = Prefix+name, slices.Repeat([]*types.T{types.Any}, n), repeats &&
				n == len(letters)
			types.Register(o)
		}
	}
}

// Takes reports whether a function exists, given its name without Prefix, and whether it accepts that number of
// arguments.
func Takes(name string, arguments int) (exists, takes bool) {
	all := types.Functions(Prefix + name)
	return len(all) > 0, slices.ContainsFunc(all, func(o *types.Overload) bool {
		return len(o.Args) == arguments || (o.Variadic && len(o.Args) < arguments)
	})
}

func always(t *types.T) func([]*types.T) *types.T { return func([]*types.T) *types.T { return t } }

var (
	anInteger = always(types.Int8)
	aDouble   = always(types.Float8)
	aBoolean  = always(types.Boolean)
	aText     = always(Text)
	someBytes = always(types.Bytea)
	aDate     = always(types.Date)
	aJSON     = always(types.JSONB)
)

// aString computes the result type of a function that builds a string from its arguments. The result is bytea if any
// argument is binary. Otherwise it is text, with the collation of the string arguments, or with MySQL's default
// collation if those are all untyped literals.
func aString(arguments []*types.T) *types.T {
	t := Text
	for _, a := range arguments {
		switch c := ClassOf(a); {
		case c == Binary || c == Bits:
			return types.Bytea
		case c == String && a.OID != types.UnknownOID:
			t = types.Text // The collation of the arguments is added later, when sql/types binds the call.
		}
	}
	return t
}

// likeFirst is like aString, but considers only the first argument.
func likeFirst(arguments []*types.T) *types.T { return aString(arguments[:1]) }

// Session is the session state that MySQL's functions need. The value of types.Context.Session implements it.
type Session interface {
	// LastInsertID returns the first AUTO_INCREMENT value of the most recent INSERT that generated any, or 0 if none
	// has.
	LastInsertID() int64
	SetLastInsertID(int64)
	// RowCount returns the number of rows that the previous statement changed, or -1 if it returned rows.
	RowCount() int64
	// AutoIncrement returns the value to store in an AUTO_INCREMENT column. For NULL, and for 0 unless
	// NO_AUTO_VALUE_ON_ZERO is set, that is the sequence's next value. Otherwise it is the given value, and the
	// sequence advances past it.
	AutoIncrement(sequence types.OID, given types.Datum, call types.Call) (int64, error)
	// GroupConcatLimit returns group_concat_max_len, in bytes.
	GroupConcatLimit() int
}

// SessionOf returns the session of a context, or 55000 if there is none.
func SessionOf(ctx *types.Context) (Session, error) {
	if host, ok := ctx.Session().(interface{ SessionDialect() any }); ok {
		return host.SessionDialect().(Session), nil
	}
	return nil, pgerror.New(pgerror.ObjectNotInPrerequisiteState, "function cannot be called outside of a session")
}

// ofSession adapts an implementation that needs the session.
func ofSession(compute func(*call, Session) types.Datum) func(*call) types.Datum {
	return func(c *call) types.Datum {
		s, err := SessionOf(c.ctx)
		if err != nil {
			return c.fail(err)
		}
		return compute(c, s)
	}
}
