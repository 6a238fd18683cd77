package mysqltypes

import (
	"slices"
	"strings"
	"sync"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// Prefix stands before the names of MySQL's functions among all others.
const Prefix = "mysql_"

// call is one evaluation of a function. Its methods convert arguments, by their places; the first
// error sticks, and so does that one of them makes the value NULL.
type call struct {
	ctx    *types.Context
	values []types.Datum
	types  []*types.T
	result *types.T
	err    error
	null   bool
}

var calls = sync.Pool{New: func() any { return new(call) }}

// evaluator returns what runs a function over arguments of some types.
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

// fail makes the call an error.
func (c *call) fail(err error) types.Datum {
	if c.err == nil {
		c.err = err
	}
	return types.DNull
}

// warn lets the call go on, unless the statement is one that writes.
func (c *call) warn(e *pgerror.Error) {
	if c.err == nil && !c.null {
		c.err = warn(c.ctx, e)
	}
}

// refuse makes the value NULL, with a warning.
func (c *call) refuse(e *pgerror.Error) types.Datum {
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

// reserve reports whether the call may use so many bytes, and fails it otherwise.
func (c *call) reserve(bytes int64) bool {
	if c.err == nil {
		c.err = c.ctx.Reserve(bytes)
	}
	return c.err == nil
}

// checked returns the value of something that may fail.
func (c *call) checked(d types.Datum, err error) types.Datum {
	if err != nil {
		return c.fail(err)
	}
	return d
}

// function is the definition of one.
type function struct {
	// names are all that it goes by, with spaces between them.
	names string
	// parameters has a letter for each, see parameterTypes. Those behind | may be left out, and * repeats the last.
	parameters string
	result     func(arguments []*types.T) *types.T
	compute    func(*call) types.Datum
	traits     traits
}

type traits uint8

const (
	plain     traits = 0
	seesNulls traits = 1 << iota
	stable           // it depends on the session or the statement
	volatile
)

// parameterTypes are what a statement's parameters become where they are arguments.
var parameterTypes = map[byte]*types.T{'s': types.Text, 'i': types.Int8, 'n': types.Numeric, 'd': types.Float8,
	'm': types.Timestamp, 't': types.Interval, 'j': types.Text}

func init() {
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
			o.Volatility = 'v'
		case f.traits&stable != 0:
			o.Volatility = 's'
		}
		register(f.names, f.parameters, f.result, o)
	}
	for _, a := range aggregates {
		register(a.name, a.parameters, a.result, types.Overload{
			Kind: types.AggregateFunction, CalledOnNull: a.traits&seesNulls != 0, Accumulate: a.accumulate,
		})
	}
}

func register(names, parameters string, result func([]*types.T) *types.T, o types.Overload) {
	parameters, repeats := strings.CutSuffix(parameters, "*")
	required, optional, _ := strings.Cut(parameters, "|")
	letters := required + optional
	o.Return = types.Any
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

// Takes reports whether there is a function of a name without Prefix, and whether it takes so many arguments.
func Takes(name string, arguments int) (exists, takes bool) {
	all := types.Functions(Prefix + name)
	return len(all) > 0, slices.ContainsFunc(all, func(o *types.Overload) bool {
		return len(o.Args) == arguments || o.Variadic && len(o.Args) < arguments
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

// aString is the type of a string that is made of the arguments: bytes if one of them is, and else in
// the collation of their columns.
func aString(arguments []*types.T) *types.T {
	t := Text
	for _, a := range arguments {
		switch c := ClassOf(a); {
		case c == Binary || c == Bits:
			return types.Bytea
		case c == String && a.OID != types.UnknownOID:
			t = types.Text // types.Bound brings their collation
		}
	}
	return t
}

// likeFirst is aString for what is made of the first argument only.
func likeFirst(arguments []*types.T) *types.T { return aString(arguments[:1]) }

// Session is what functions need of the running session; types.Context.Session has it.
type Session interface {
	// LastInsertID is the first value that the last INSERT with any has drawn for an AUTO_INCREMENT
	// column, 0 before the first.
	LastInsertID() int64
	SetLastInsertID(int64)
	// RowCount is how many rows the statement before has changed, -1 if it has returned rows.
	RowCount() int64
	// AutoIncrement returns what a column with a sequence gets where a statement gives it a value: the
	// sequence's next one for NULL and mostly for 0, else that value, which the sequence then skips.
	AutoIncrement(sequence types.OID, given types.Datum, call types.Call) (int64, error)
	// GroupConcatLimit is group_concat_max_len, in bytes.
	GroupConcatLimit() int
}

// SessionOf returns the session of a context; 55000 where there is none.
func SessionOf(ctx *types.Context) (Session, error) {
	if s, ok := ctx.Session().(Session); ok {
		return s, nil
	}
	return nil, pgerror.New(pgerror.ObjectNotInPrerequisiteState, "function cannot be called outside of a session")
}

// ofSession returns a function that needs the session.
func ofSession(compute func(*call, Session) types.Datum) func(*call) types.Datum {
	return func(c *call) types.Datum {
		s, err := SessionOf(c.ctx)
		if err != nil {
			return c.fail(err)
		}
		return compute(c, s)
	}
}
