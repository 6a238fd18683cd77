package plan

import (
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/types"
)

// Scalar is a bound expression, whose names and types are resolved. It is implemented by pointers to the structs in
// this file. Expressions are immutable, and may be shared between plans and sessions.
type Scalar interface {
	Type() *types.T
	scalar()
}

// ColumnID identifies a column of a plan. IDs are unique within a Plan and begin at 1.
type ColumnID int32

// Constant is a value.
type Constant struct {
	Value types.Datum
	T     *types.T
	// Position is the location of the literal in the query string. It is 0 or parser.NoPosition if that is unknown.
	Position parser.Position
	// TableOIDOf is set for the column tableoid in an expression that is bound to be printed. It identifies the FROM
	// item in a form that only the binder interprets.
	TableOIDOf any
}

// Variable refers to a column of the input of the node that contains the expression. If no input has the column, it is
// a correlated reference to an outer query.
type Variable struct {
	ID ColumnID
	T  *types.T
	// Position is the location in the query string, in characters starting at 1, or 0 if it is unknown.
	Position int32
}

// Parameter is the parameter $Index. Indexes begin at 1.
type Parameter struct {
	Index int
	T     *types.T
	// Literal is the auto-parameterized literal that the parameter replaces. It is set only until the binder has
	// determined the type.
	Literal *Constant
}

// Call applies a function or operator to arguments that have already been cast to its parameter types.
type Call struct {
	Function  *types.Bound
	Arguments []Scalar
	Position  int32 // as in Variable
	// Operator is the operator as it was written, for example "+", or "" for a function. The deparser needs it.
	Operator string
	// Syntax is the function call as it was parsed. WrittenAsSubscript marks an operator that was written as a jsonb
	// subscript. Both are set only if the expression is bound for deparsing.
	Syntax             *parser.Call
	WrittenAsSubscript bool
}

// InternalCall returns a call of a function that is not accessible by name in SQL. eval is called for NULL arguments
// too.
func InternalCall(name string, volatility byte, t *types.T, arguments []Scalar, eval types.EvalFunc) *Call {
	return DeclaredCall(types.Overload{Name: name, Volatility: volatility, Return: t}, arguments, eval)
}

// DeclaredCall is InternalCall for a function that also has a Meaning or Traits.
func DeclaredCall(f types.Overload, arguments []Scalar, eval types.EvalFunc) *Call {
	f.Args, f.CalledOnNull, f.Eval = make([]*types.T, len(arguments)), true, eval
	for i, a := range arguments {
		f.Args[i] = a.Type()
	}
	bound := &types.Bound{Overload: &f, Args: f.Args, Return: f.Return, CalledOnNull: true, Eval: eval}
	bound.CountIrreversibleCalls()
	return &Call{Function: bound, Arguments: arguments}
}

// Cast converts Input to another type, including its modifiers.
type Cast struct {
	Input    Scalar
	Cast     *types.BoundCast
	Implicit bool // not written by the user, so the deparser may omit it
	Collate  bool // written as COLLATE
	Position int32
}

// And is the conjunction of its arguments in three-valued logic.
type And struct{ Arguments []Scalar }

// Or is the disjunction of its arguments in three-valued logic.
type Or struct {
	Arguments []Scalar
	// RowComparison is set if the expression is bound for deparsing and is the expansion of a comparison such as (a, b)
	// < (c, d). It has that operator applied to each pair of fields.
	RowComparison []Scalar
}

// Not is the negation of its argument in three-valued logic.
type Not struct{ Argument Scalar }

// IsNull is IS [NOT] NULL. As in PostgreSQL, a row IS NULL if all of its fields are NULL, and IS NOT NULL if none is.
type IsNull struct {
	Argument Scalar
	Negated  bool
}

// IsTruth is IS [NOT] TRUE, FALSE or UNKNOWN.
type IsTruth struct {
	Argument Scalar
	Value    Truth
	Negated  bool
}

// Truth is a value of three-valued logic.
type Truth uint8

// The truth values.
const (
	False Truth = iota
	True
	Unknown
)

// Distinct is Left IS [NOT] DISTINCT FROM Right. Equal is the equality operator of the operands.
type Distinct struct {
	Left, Right Scalar
	Equal       *types.Bound
	Negated     bool
}

// NullIf is NULL if Left equals Right, else Left.
type NullIf struct {
	Left, Right Scalar
	Equal       *types.Bound
}

// Case is a searched CASE expression. The binder converts the simple form, CASE x WHEN …, to this form.
type Case struct {
	Whens []When
	Else  Scalar // nil means NULL
	T     *types.T
	// Operand is the x of the simple form. It is set only if the expression is bound for deparsing.
	Operand Scalar
}

// Let evaluates Value once, then Body, which refers to the value as the column ID.
type Let struct {
	ID          ColumnID
	Value, Body Scalar
}

// When is an arm of Case.
type When struct{ Condition, Result Scalar }

// Coalesce is the first argument that is not NULL.
type Coalesce struct {
	Arguments []Scalar
	T         *types.T
}

// Extremum is GREATEST or LEAST.
type Extremum struct {
	Arguments []Scalar
	Least     bool
	T         *types.T
}

// InList is Left [NOT] IN (Items). The items have the type of Left, and need not be constants.
type InList struct {
	Left    Scalar
	Items   []Scalar
	Equal   *types.Bound
	Negated bool
}

// AnyAll is Left Operator ANY|ALL (Array).
type AnyAll struct {
	Left     Scalar
	Array    Scalar
	Operator *types.Bound // takes Left and an element
	Written  string       // the operator as written, for example "="
	All      bool
}

// ArrayOf is ARRAY[…].
type ArrayOf struct {
	Elements []Scalar
	T        *types.T
	Nested   bool // the elements are arrays, which form an array with one more dimension
	// CastAsWhole makes the deparser print the casts of the elements as one cast of the whole array, as in
	// (ARRAY['a'::varchar])::text[].
	CastAsWhole bool
}

// RowOf is ROW(…), or a relation's whole row.
type RowOf struct {
	Fields []Scalar
	T      *types.T
	// WholeRowOf is nil for a row constructor. For a whole-row reference, it identifies the FROM item in a form that
	// only the binder interprets. Star is true if the reference was written with ".*".
	WholeRowOf any
	Star       bool
	// Folded is set if the ROW(…) is what remains of another expression, such as a CASE or a call of a SQL function.
	Folded bool
}

// RowConstructor reports whether s is ROW(…). Row constructors are compared field by field, whereas other rows are
// compared as composite values.
func RowConstructor(s Scalar) (*RowOf, bool) {
	r, ok := s.(*RowOf)
	return r, ok && r.WholeRowOf == nil && !r.Folded
}

// Field selects a field of a row. Index begins at 0.
type Field struct {
	Row   Scalar
	Index int
	T     *types.T
}

// Subscript is Array[…], with one element of Indexes per dimension. In a slice, an omitted bound is nil.
type Subscript struct {
	Array   Scalar
	Indexes []SubscriptIndex
	Slice   bool
	T       *types.T
}

// DomainColumn is the column that stands for VALUE in the check constraints of a domain.
const DomainColumn ColumnID = 1

// DomainValue converts Input to a domain. It raises error 23502 for NULL if NotNull is set, and error 23514 if a check
// is false. The checks refer only to DomainColumn.
type DomainValue struct {
	Input   Scalar
	NotNull bool
	Checks  []Check
	// Elements and Fields check the elements of an array and the fields of a row, again over DomainColumn. They are nil
	// where the element or field is not of a domain type.
	Elements Scalar
	Fields   []Scalar
	T        *types.T // the domain
}

// SubscriptIndex is an index, or a slice from Low to High.
type SubscriptIndex struct{ Low, High Scalar }

// Subquery is a query within an expression. The optimizer turns most subqueries into joins, and the executor runs the
// others as subplans.
type Subquery struct {
	Kind  SubqueryKind
	Query Node
	// Columns are the columns of Query that are compared or returned.
	Columns []ColumnID
	// Left, Placeholders and Comparison are set for Any and All. Comparison is a boolean expression over Columns and
	// Placeholders, where Placeholders[i] stands for the value of Left[i].
	Left         []Scalar
	Placeholders []ColumnID
	Comparison   Scalar
	// Outer are the columns of outer queries that Query uses. If there are none, the subquery is uncorrelated and runs
	// only once.
	Outer []ColumnID
	// Inlined is true for the body of a function. Like the call that it replaces, it runs again after a setting has
	// changed, even if it is uncorrelated.
	Inlined bool
	// HasClauses is true for an Exists whose own SELECT has DISTINCT, ORDER BY or LIMIT.
	HasClauses bool
	// Spread is true for the source of SET (a, b) = (SELECT …), which occurs once for each column.
	Spread bool
	// Nested is true for a condition that was written within a larger expression, which has been simplified away.
	Nested bool
	// Tentative is true for an uncorrelated Any that is a shortcut for another expression. It is true if a hash table
	// of the rows has a match, and otherwise false. It is NULL if that table is not worth building, does not fit in
	// memory, or cannot be built because of the error of a row.
	Tentative bool
	Name      string // for One, the name of the result column
	T         *types.T
}

// SubqueryKind is the way in which an expression uses the rows of a subquery.
type SubqueryKind uint8

// The kinds of subqueries. One is a scalar subquery, which yields NULL if there is no row and error 21000 if there are
// several. Rows is ARRAY(SELECT …).
const (
	One SubqueryKind = iota
	Exists
	Any
	All
	Rows
)

// Type returns the expression's type.
func (e *Constant) Type() *types.T { return e.T }

// Type returns the expression's type.
func (e *Variable) Type() *types.T { return e.T }

// Type returns the expression's type.
func (e *Parameter) Type() *types.T { return e.T }

// Type returns the expression's type.
func (e *Call) Type() *types.T { return e.Function.Return }

// Type returns the expression's type.
func (e *Cast) Type() *types.T { return e.Cast.To }

// Type returns boolean.
func (*And) Type() *types.T { return types.Boolean }

// Type returns boolean.
func (*Or) Type() *types.T { return types.Boolean }

// Type returns boolean.
func (*Not) Type() *types.T { return types.Boolean }

// Type returns boolean.
func (*IsNull) Type() *types.T { return types.Boolean }

// Type returns boolean.
func (*IsTruth) Type() *types.T { return types.Boolean }

// Type returns boolean.
func (*Distinct) Type() *types.T { return types.Boolean }

// Type returns the type of the left side.
func (e *NullIf) Type() *types.T { return e.Left.Type() }

// Type returns the expression's type.
func (e *Case) Type() *types.T { return e.T }

// Type returns the type of the body.
func (e *Let) Type() *types.T { return e.Body.Type() }

// Type returns the expression's type.
func (e *Coalesce) Type() *types.T { return e.T }

// Type returns the expression's type.
func (e *Extremum) Type() *types.T { return e.T }

// Type returns boolean.
func (*InList) Type() *types.T { return types.Boolean }

// Type returns boolean.
func (*AnyAll) Type() *types.T { return types.Boolean }

// Type returns the expression's type.
func (e *ArrayOf) Type() *types.T { return e.T }

// Type returns the expression's type.
func (e *RowOf) Type() *types.T { return e.T }

// Type returns the expression's type.
func (e *Field) Type() *types.T { return e.T }

// Type returns the expression's type.
func (e *Subscript) Type() *types.T { return e.T }

// Type returns the expression's type.
func (e *Subquery) Type() *types.T { return e.T }

// Type returns the domain.
func (e *DomainValue) Type() *types.T { return e.T }

func (*DomainValue) scalar() {}
func (*Constant) scalar()    {}
func (*Variable) scalar()    {}
func (*Parameter) scalar()   {}
func (*Call) scalar()        {}
func (*Cast) scalar()        {}
func (*And) scalar()         {}
func (*Or) scalar()          {}
func (*Not) scalar()         {}
func (*IsNull) scalar()      {}
func (*IsTruth) scalar()     {}
func (*Distinct) scalar()    {}
func (*NullIf) scalar()      {}
func (*Case) scalar()        {}
func (*Let) scalar()         {}
func (*Coalesce) scalar()    {}
func (*Extremum) scalar()    {}
func (*InList) scalar()      {}
func (*AnyAll) scalar()      {}
func (*ArrayOf) scalar()     {}
func (*RowOf) scalar()       {}
func (*Field) scalar()       {}
func (*Subscript) scalar()   {}
func (*Subquery) scalar()    {}
