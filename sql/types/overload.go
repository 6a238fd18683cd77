package types

// EvalFunc computes a function's result. args have the types that the function was bound to, and the function must not
// retain the slice. Only functions that are CalledOnNull receive NULL arguments. Errors are *pgerror.Error.
type EvalFunc func(ctx *Context, args []Datum) (Datum, error)

// Kind distinguishes scalar, set-returning, aggregate and window functions.
type Kind uint8

// The kinds of functions.
const (
	ScalarFunction Kind = iota
	SetFunction
	AggregateFunction
	WindowFunction
)

// RowSource yields the rows of a set-returning function. Next returns false after the last row. The slice is valid
// until the next call.
type RowSource interface {
	Next() ([]Datum, bool, error)
}

// RowCloser is implemented by a RowSource that holds memory or a temporary file. Its reader must call Close once.
type RowCloser interface{ Close() }

// RowsFunc runs a set-returning function.
type RowsFunc func(ctx *Context, args []Datum) (RowSource, error)

// Accumulator is the state of an aggregate over one group. It is not safe for
// concurrent use.
type Accumulator interface {
	// Add accumulates one row's arguments, and must not retain the slice. Rows with a NULL argument are skipped unless
	// the overload is CalledOnNull.
	Add(ctx *Context, args []Datum) error
	// Result returns the current value. It may be called more than once, and more rows may be added afterwards.
	Result(ctx *Context) (Datum, error)
	// MemoryBytes estimates the size of the state.
	MemoryBytes() int64
}

// Remover is an Accumulator that supports sliding window frames. Remove takes back a row that was added. If it returns
// false, it could not do so exactly, and the state must not be used any more.
type Remover interface {
	Accumulator
	Remove(args []Datum) bool
}

// Merger is an Accumulator that supports partial aggregation. Merge absorbs another state of the same aggregate, which
// must not be used afterwards.
type Merger interface {
	Accumulator
	Merge(ctx *Context, other Accumulator) error
}

// Direction is the sort order of one key.
type Direction struct{ Descending, NullsFirst bool }

// WindowPartition gives a window function access to its partition. Rows are numbered from 0 in the window's order.
type WindowPartition interface {
	Rows() int
	// Argument is the value of argument n at a row.
	Argument(n, row int) Datum
	// Peers returns the half-open range of rows that sort equal to the given row.
	Peers(row int) (start, end int)
	// PeerGroup is the number of the row's peer group, from 0.
	PeerGroup(row int) int
	// FrameRow returns the nth row, counting from 0, of a row's frame, or false if the frame is shorter. FrameRows
	// returns the size of the frame.
	FrameRow(row, n int) (int, bool)
	FrameRows(row int) int
	// State returns a variable that the function may use from one row of the partition to the next. It begins as nil.
	State() *any
}

// WindowFunc computes a window function at a row of the partition.
type WindowFunc func(ctx *Context, partition WindowPartition, row int) (Datum, error)

// Overload is one signature of a function, operator or aggregate, with its implementation. It is immutable once
// registered.
type Overload struct {
	// OID is the OID in pg_proc, or in pg_operator for an operator.
	OID  OID
	Name string
	Kind Kind
	// Args are the declared argument types, which may be polymorphic. A prefix operator has one. If Variadic is set,
	// the last is an array type or Any.
	Args     []*T
	Variadic bool
	// NullArrayIsEmpty treats VARIADIC NULL as an empty argument list. Otherwise it makes the result NULL.
	NullArrayIsEmpty bool
	// Defaults are the default values of the trailing arguments.
	Defaults []Datum
	ArgNames []string
	Return   *T
	// ReturnNames and ReturnTypes describe the columns of a function that returns a record with fixed columns. Both are
	// nil for other functions.
	ReturnNames []string
	// OutName is the name of a function's only OUT parameter, if it has exactly one.
	OutName     string
	ReturnTypes []*T
	// Volatility is 'i' (immutable), 's' (stable) or 'v' (volatile). Zero means immutable.
	Volatility byte
	// CalledOnNull is the opposite of STRICT. If it is false, a NULL argument makes the result NULL without a call, and
	// an aggregate skips the row.
	CalledOnNull bool
	// Meaning and Traits allow optimizations.
	Meaning Meaning
	Traits  Traits
	// Implies is the OID of a commutative operator that holds for the first two arguments if the function returns true,
	// or 0. If there is a third argument, the operator holds once one of the others is widened by that distance.
	Implies OID
	// MatchBounds, if set, is for a function that matches a string against a constant pattern. It returns the range
	// [low, high) that contains all matches in the order of the string's type, if it knows one.
	MatchBounds func(text, pattern *T, value string) (low, high string, ok bool)
	// OrderedDistinct names an aggregate that replaces this one in a call with both DISTINCT and ORDER BY, and removes
	// duplicates itself. Such a call may then sort by expressions that are not arguments.
	OrderedDistinct string
	// Unlisted is set for a function that pg_proc omits, because it has neither an OID nor declared types.
	Unlisted bool

	// UserDefined is set for a function that CREATE FUNCTION has defined. It has no implementation of its own, and its
	// Defaults are placeholders, because the binder supplies their expressions. DefaultTypes are their types.
	UserDefined  bool
	DefaultTypes []*T
	// RunsQueries is set for a built-in function that calls RoutineFunctions.RunQuery, and so has the same needs as a
	// user-defined one.
	RunsQueries bool
	// Leakproof is set for a user-defined function that reveals nothing about its arguments but its result.
	Leakproof bool
	// PathPosition is the position of the function's schema in the search path, relative to pg_catalog. Of two
	// functions that take the same arguments, a call resolves to the one with the lower position.
	PathPosition int

	// One of these fields implements the overload. Those that take types are called once at bind time, with the actual
	// argument and result types.
	Eval       EvalFunc
	Bind       func(args []*T, ret *T) EvalFunc
	Rows       RowsFunc
	BindRows   func(args []*T, ret *T) RowsFunc
	Accumulate func(args []*T, ret *T) func() Accumulator
	Window     func(args []*T, ret *T) WindowFunc
	// ReturnType computes the result type if the rules for polymorphic types cannot. It is usually nil.
	ReturnType func(args []*T) (*T, error)

	// ParameterType returns the type of an untyped statement parameter that is passed to an argument of type Any. If it
	// is nil, the type is text.
	ParameterType func(argument int) *T

	// WithinGroup marks an ordered-set aggregate, and OrderedSetArgs is its number of direct arguments. Register sets
	// OrderedSetArgs to -1 for all other overloads.
	WithinGroup    bool
	OrderedSetArgs int
	// Hypothetical creates the accumulators of a hypothetical-set aggregate, such as rank(x) WITHIN GROUP, for a sort
	// order. args are the types of the direct arguments, which the aggregated arguments share.
	Hypothetical func(args []*T, order []Direction) func() Accumulator

	// Procedure is the name in PostgreSQL's source of the function behind an operator or cast, such as "int4pl", and
	// ProcedureOID is its OID. Both are empty for other functions.
	Procedure    string
	ProcedureOID OID
	// Symbol is the name of a function of an extension in that extension's library in PostgreSQL, if it is known.
	Symbol string
	// Commutator and Negator are operator OIDs, or 0. Mergeable and Hashable say whether an equality operator supports
	// merge joins and hash joins.
	Commutator, Negator OID
	Mergeable, Hashable bool
	Description         string
	// Compares is set for a Comparison and for the function behind it.
	Compares Comparison
}

// A Comparison is the meaning of an operator that agrees with Compare, and thus with sorting, grouping and indexes. It
// is declared by the default operator classes in PostgreSQL's catalogs. A name says nothing: box = box compares areas.
type Comparison string

// The comparisons. Any other operator has the empty string.
const (
	Equal          Comparison = "="
	NotEqual       Comparison = "<>"
	Less           Comparison = "<"
	LessOrEqual    Comparison = "<="
	Greater        Comparison = ">"
	GreaterOrEqual Comparison = ">="
)

// Commuted returns the comparison that has the same result for exchanged operands.
func (c Comparison) Commuted() Comparison {
	switch c {
	case Less:
		return Greater
	case LessOrEqual:
		return GreaterOrEqual
	case Greater:
		return Less
	case GreaterOrEqual:
		return LessOrEqual
	}
	return c
}

// Comparison returns Compares for an operator, and "" for a function.
func (o *Overload) Comparison() Comparison {
	if !o.IsOperator() {
		return ""
	}
	return o.Compares
}

// IsEquality reports whether o is an operator that means Equal.
func (o *Overload) IsEquality() bool { return o.Comparison() == Equal }

// IsOperator reports whether the overload is an operator.
func (o *Overload) IsOperator() bool { return o.ProcedureOID != 0 && o.OID != o.ProcedureOID }

// Bound is an overload resolved for the actual types of a call. It is created once by the binder and then shared. The
// binder must implicitly cast the arguments to Args.
type Bound struct {
	*Overload
	// Args are the argument types after implicit casts, in parameter order. Variadic arguments are listed individually.
	Args []*T
	// Order maps each of Args to its position in the call, or to -1 if it was omitted and takes its value from Default.
	// Nil means that the call's order is used as is.
	Order   []int
	Default []Datum
	Return  *T
	// CalledOnNull is the overload's flag, or true if Eval handles NULLs itself.
	CalledOnNull bool
	// VariadicArray is set if the call passed an array with the VARIADIC keyword.
	VariadicArray bool
	// Routine is set if Eval or Rows runs a user-defined function in the session. Args then has one entry for each
	// parameter, and Collected is the number of trailing arguments of the call that form the variadic parameter's
	// array.
	Routine   *RoutineCall
	Collected int
	// RoutineName is the name of that function. Name is then made of its OID, so that it differs from the names of all
	// built-in functions.
	RoutineName string
	// Quantifier is "ANY" or "ALL" if Eval applies a user-defined operator to each element of the second argument.
	Quantifier string

	Eval           EvalFunc
	Rows           RowsFunc
	NewAccumulator func() Accumulator
	Window         WindowFunc
}

// Call calls Eval, or returns NULL if the function is strict and an argument is NULL.
func (b *Bound) Call(ctx *Context, args []Datum) (Datum, error) {
	if !b.CalledOnNull {
		for i := range args {
			if args[i].Null {
				return DNull, nil
			}
		}
	}
	return b.Eval(ctx, args)
}

// CastContext is the context in which a cast is requested, as in pg_cast.castcontext.
type CastContext uint8

// The cast contexts. Each also permits the casts of the contexts before it.
const (
	ImplicitCast CastContext = iota
	AssignmentCast
	ExplicitCast
)

// BoundCast converts values of From to To, with To's modifiers. It is immutable.
type BoundCast struct {
	From, To *T
	// Context is the most restrictive context that permits the cast.
	Context CastContext
	// Relabel is set if the cast does not change the datum.
	Relabel bool
	// Volatility is as in Overload. A cast through text may depend on settings.
	Volatility byte
	// Procedure names the cast's function, as in Overload. It is empty for casts through text, element-wise casts and
	// relabeling.
	Procedure string
	// Traits is Total or Overflows, or zero if the cast may fail for any value.
	Traits Traits
	eval   func(ctx *Context, d Datum) (Datum, error)
}

// NewCast returns an immutable cast that is not in pg_cast. eval is never called with NULL.
func NewCast(from, to *T, eval func(*Context, Datum) (Datum, error)) *BoundCast {
	if g := guardOf("", 'i', []*T{from}); g != nil && eval != nil {
		eval = g.cast(eval)
	}
	return &BoundCast{From: from, To: to, Volatility: 'i', eval: eval}
}

// Eval converts a value; NULL stays NULL.
func (c *BoundCast) Eval(ctx *Context, d Datum) (Datum, error) {
	if d.Null || c.eval == nil {
		return d, nil
	}
	result, err := c.eval(ctx, d)
	if len(d.S) > unguardedBytes {
		result.detachFrom(d.S)
	}
	return result, err
}
