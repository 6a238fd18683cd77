package parser

import (
	"strconv"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Position is a node's byte offset in the query string, counted from 0, or NoPosition. Errors report positions in
// characters, counted from 1; see Character.
type Position int32

// NoPosition is the Position of a node that has none.
const NoPosition Position = -1

// Expression is a scalar expression. The concrete types are pointers; nodes
// are immutable.
type Expression interface {
	// At returns the expression's position in the query string.
	At() Position
	expression()
}

// TypeName is a type as the user wrote it: a qualified name, type modifiers and array bounds. For an interval, the
// first modifier is the mask of its fields, such as YEAR TO MONTH.
type TypeName struct {
	Position   Position
	Names      []string // "pg_catalog", "int4"
	Modifiers  []Expression
	ArrayDepth int
	SetOf      bool
	Percent    bool // %TYPE
	// HasMode is set for a type in the signature of a routine if any of its parameters is marked, such as with IN.
	HasMode bool
}

// ModifierWords returns the modifiers as the texts that the type interprets. It fails with 42601 if one is neither a
// constant nor a name.
func (t *TypeName) ModifierWords() (words []string, _ error) {
	for _, m := range t.Modifiers {
		k, _ := m.(*Constant)
		name, _ := m.(*ColumnReference)
		switch {
		case k != nil && k.Kind == IntegerConstant:
			words = append(words, strconv.Itoa(int(k.Int)))
		case k != nil && (k.Kind == NumberConstant || k.Kind == StringConstant):
			words = append(words, k.Text)
		case name != nil && len(name.Names) == 1 && !name.Star:
			words = append(words, name.Names[0])
		default:
			return nil, pgerror.New(pgerror.Syntax, "type modifiers must be simple constants or identifiers")
		}
	}
	return words, nil
}

// Constant is a literal.
type Constant struct {
	Position Position
	Kind     ConstantKind
	// Text is the literal's value: the digits of a number, the unescaped bytes of a string, or "true" or "false".
	Text string
	// Int is the value of an IntegerConstant.
	Int int32
}

// ConstantKind is the kind of a literal.
type ConstantKind uint8

// The kinds of literals. Integers that don't fit 32 bits are NumberConstant.
const (
	NullConstant ConstantKind = iota
	BoolConstant
	IntegerConstant
	NumberConstant
	StringConstant
	BitConstant // B'101' or X'1F': Text begins with b or x
)

// ColumnReference is column, table.column or schema.table.column. If Star is set, the name ends in *.
type ColumnReference struct {
	Position Position
	Names    []string
	Star     bool
	// ColumnOnly is set in MySQL's dialect, where t.f never means the function call f(t).
	ColumnOnly bool
}

// Parameter is the placeholder $n. Numbers start at 1.
type Parameter struct {
	Position Position
	Number   int
}

// Binary is Left Operator Right; for prefix operators Left is nil.
type Binary struct {
	Position Position // the operator's position
	// Schema is set by OPERATOR(schema.+), and may be BuiltInOperators.
	Schema        string
	Operator      string
	Left          Expression
	Right         Expression
	LooseCoercion bool
	// Signed allows the result to be negative even if an operand is unsigned, as MySQL's NO_UNSIGNED_SUBTRACTION mode
	// does. It applies only if LooseCoercion is set (see dialect_nodes.go).
	Signed bool
}

// BuiltInOperators is the Binary.Schema of an operator that must not depend on the search path. It selects the
// operators that types.ResolveOperator considers. No schema can have this name.
const BuiltInOperators = "pg_builtin"

// Logical is an AND or OR of two or more arguments, or a NOT of one.
type Logical struct {
	Position  Position
	Operator  LogicalOperator
	Arguments []Expression
}

// LogicalOperator is And, Or or Not.
type LogicalOperator uint8

// The logical operators.
const (
	And LogicalOperator = iota
	Or
	Not
)

// Test is a postfix predicate such as IS NULL or IS TRUE.
type Test struct {
	Position Position
	Kind     TestKind
	Argument Expression
	Not      bool
}

// TestKind is the predicate of a Test.
type TestKind uint8

// The tests: IS [NOT] NULL, TRUE, FALSE, UNKNOWN.
const (
	IsNull TestKind = iota
	IsTrue
	IsFalse
	IsUnknown
	// IsNonZero is how MySQL mode uses a value of any type as a condition, as in WHERE 1. It is true if the value is
	// not zero, and NULL if the value is NULL.
	IsNonZero
)

// Distinct is Left IS [NOT] DISTINCT FROM Right.
type Distinct struct {
	Schema        string // of the operator =, as in Binary
	Position      Position
	Left, Right   Expression
	Not           bool
	LooseCoercion bool
}

// NullIf is NULLIF(Left, Right).
type NullIf struct {
	Schema        string // of the operator =, as in Binary
	Position      Position
	Left, Right   Expression
	LooseCoercion bool
}

// Between is Argument [NOT] BETWEEN [SYMMETRIC] Low AND High.
type Between struct {
	Schema              string // of the operators, as in Binary
	Position            Position
	Argument, Low, High Expression
	Not, Symmetric      bool
	LooseCoercion       bool
}

// Like is Left [NOT] LIKE, ILIKE or SIMILAR TO Right. An ESCAPE clause becomes a function call in Right, as in
// PostgreSQL's own tree.
type Like struct {
	Schema      string // of the operators, as in Binary
	Position    Position
	Kind        LikeKind
	Left, Right Expression
	Not         bool
}

// LikeKind is the kind of a Like.
type LikeKind uint8

// The kinds of pattern matching.
const (
	LikeMatch LikeKind = iota
	ILikeMatch
	SimilarMatch
)

// In is Left [NOT] IN (List…).
type In struct {
	Schema        string // of the operators, as in Binary
	Position      Position
	Left          Expression
	List          []Expression
	Not           bool
	LooseCoercion bool
}

// AnyAll is Left Operator ANY|ALL (Array).
type AnyAll struct {
	Schema   string // as in Binary
	Position Position
	Operator string
	Left     Expression
	Array    Expression
	All      bool
}

// Subquery is a SELECT within an expression.
type Subquery struct {
	Schema   string // of Operator, as in Binary
	Position Position
	Kind     SubqueryKind
	// Left and Operator are set for IN (operator "="), ANY and ALL.
	Left          Expression
	Operator      string
	Query         Query
	LooseCoercion bool
}

// SubqueryKind says how the result of a subquery is used.
type SubqueryKind uint8

// The kinds of subqueries. x IN (SELECT …) is AnySubquery with "=".
const (
	ScalarSubquery SubqueryKind = iota
	ExistsSubquery
	AnySubquery
	AllSubquery
	ArraySubquery
)

// Call is a call of a function, an aggregate or a window function.
type Call struct {
	Position  Position
	Names     []string // the qualified name
	Arguments []Expression
	// ArgumentNames are the names of named arguments, "" for positional ones;
	// nil if there are none.
	ArgumentNames []string
	Star          bool // count(*)
	Distinct      bool
	Variadic      bool
	OrderBy       []OrderItem
	WithinGroup   bool // OrderBy comes from WITHIN GROUP
	Filter        Expression
	Over          *Window // nil unless this is a window function call
	// SQLSyntax is set if the call was written in a special syntax, such as EXTRACT(… FROM …).
	SQLSyntax bool
	// BuiltIn is set if an unqualified name can only mean a built-in function, whatever the search path is.
	BuiltIn bool
	// PrefersStored is set if a function of MySQL's dialect hides the built-in functions of the same name.
	PrefersStored bool
	LooseCoercion bool
	// JSON is set if the call stands for an SQL/JSON construct. types.SQLJSONPrefix describes its arguments.
	JSON *JSONClauses
}

// JSONClauses holds the parts of an SQL/JSON construct that are not arguments of its Call.
type JSONClauses struct {
	Keyword   string    // such as json_value
	Returning *TypeName // nil if there is no RETURNING
	// TableColumn is set for a column of JSON_TABLE, where JSON_VALUE gives way to JSON_QUERY for a composite type.
	TableColumn bool
}

// Window is a window's definition, or a reference to one by name.
type Window struct {
	Position    Position
	Name        string // the name that a WINDOW clause defines
	Reference   string // the window it refers to or extends
	PartitionBy []Expression
	OrderBy     []OrderItem
	Frame       *Frame // nil for the default frame
}

// Frame is a window's frame.
type Frame struct {
	Mode       FrameMode
	Start, End FrameBound
	Exclude    FrameExclusion
	// StartOnly says that the frame was written without BETWEEN, so that it ends at the current row.
	StartOnly bool
}

// FrameMode is ROWS, RANGE or GROUPS.
type FrameMode uint8

// The frame modes.
const (
	RangeFrame FrameMode = iota
	RowsFrame
	GroupsFrame
)

// FrameExclusion is the EXCLUDE clause of a frame.
type FrameExclusion uint8

// The frame exclusions.
const (
	ExcludeNone FrameExclusion = iota
	ExcludeCurrentRow
	ExcludeGroup
	ExcludeTies
)

// FrameBound is one end of a frame.
type FrameBound struct {
	Kind   BoundKind
	Offset Expression // for Preceding and Following
}

// BoundKind is the kind of a FrameBound.
type BoundKind uint8

// The kinds of frame bounds.
const (
	UnboundedPreceding BoundKind = iota
	Preceding
	CurrentRow
	Following
	UnboundedFollowing
)

// Keyword is a value that SQL writes as a keyword: CURRENT_DATE, SESSION_USER …
type Keyword struct {
	Position Position
	Name     string // in lower case
	// Precision is the n of CURRENT_TIME(n) and similar keywords, or -1.
	Precision int32
}

// Cast is CAST(Argument AS Type) or Argument::Type.
type Cast struct {
	Position Position
	Argument Expression
	Type     *TypeName
}

// Collate is Argument COLLATE Names.
type Collate struct {
	Position Position
	Argument Expression
	Names    []string
}

// Case is CASE [Argument] WHEN … THEN … [ELSE …] END.
type Case struct {
	Schema        string // of the operator =, as in Binary
	Position      Position
	Argument      Expression // nil for a searched CASE
	Whens         []When
	Else          Expression // nil means NULL
	LooseCoercion bool
}

// When is one branch of a Case.
type When struct {
	Position          Position
	Condition, Result Expression
}

// Coalesce is COALESCE(Arguments…).
type Coalesce struct {
	Position      Position
	Arguments     []Expression
	LooseCoercion bool
}

// MinMax is GREATEST or LEAST.
type MinMax struct {
	Position      Position
	Least         bool
	Arguments     []Expression
	LooseCoercion bool
}

// Array is ARRAY[Elements…].
type Array struct {
	Position Position
	Elements []Expression
}

// Row is ROW(Elements…) or (a, b, …).
type Row struct {
	Position Position
	Elements []Expression
	Explicit bool // written with ROW
}

// Indirection is Argument[i], Argument[i:j] or (Argument).field.
type Indirection struct {
	Position Position
	Argument Expression
	Steps    []IndirectionStep
}

// IndirectionStep is one step: Field, Star, an index (Upper only) or a slice.
type IndirectionStep struct {
	Field string
	Star  bool
	Slice bool
	Lower Expression // nil if omitted
	Upper Expression // nil if omitted; the subscript if Slice is false
}

// Stored stands for an expression or a query from the catalog within a statement. SQL is a catalog.StoredSQL.
type Stored struct{ SQL string }

func (*Stored) At() Position { return NoPosition }
func (*Stored) expression()  {}
func (*Stored) statement()   {}
func (*Stored) query()       {}

// Default is DEFAULT in VALUES and SET.
type Default struct{ Position Position }

// GroupingSet is GROUPING SETS, ROLLUP, CUBE or () in GROUP BY.
type GroupingSet struct {
	Position Position
	Kind     GroupingSetKind
	Elements []Expression
}

// GroupingSetKind is the kind of a GroupingSet.
type GroupingSetKind uint8

// The kinds of grouping sets.
const (
	EmptyGroupingSet GroupingSetKind = iota
	_                                // PostgreSQL has this value only after parse analysis.
	RollupGroupingSet
	CubeGroupingSet
	SetsGroupingSet
)

// Grouping is GROUPING(Arguments…).
type Grouping struct {
	Position  Position
	Arguments []Expression
}

func (e *Constant) At() Position        { return e.Position }
func (e *ColumnReference) At() Position { return e.Position }
func (e *Parameter) At() Position       { return e.Position }
func (e *Binary) At() Position          { return e.Position }
func (e *Logical) At() Position         { return e.Position }
func (e *Test) At() Position            { return e.Position }
func (e *Distinct) At() Position        { return e.Position }
func (e *NullIf) At() Position          { return e.Position }
func (e *Between) At() Position         { return e.Position }
func (e *Like) At() Position            { return e.Position }
func (e *In) At() Position              { return e.Position }
func (e *AnyAll) At() Position          { return e.Position }
func (e *Subquery) At() Position        { return e.Position }
func (e *Call) At() Position            { return e.Position }
func (e *Keyword) At() Position         { return e.Position }
func (e *Cast) At() Position            { return e.Position }
func (e *Collate) At() Position         { return e.Position }
func (e *Case) At() Position            { return e.Position }
func (e *Coalesce) At() Position        { return e.Position }
func (e *MinMax) At() Position          { return e.Position }
func (e *Array) At() Position           { return e.Position }
func (e *Row) At() Position             { return e.Position }
func (e *Indirection) At() Position     { return e.Position }
func (e *Default) At() Position         { return e.Position }
func (e *GroupingSet) At() Position     { return e.Position }
func (e *Grouping) At() Position        { return e.Position }

func (*Constant) expression()        {}
func (*ColumnReference) expression() {}
func (*Parameter) expression()       {}
func (*Binary) expression()          {}
func (*Logical) expression()         {}
func (*Test) expression()            {}
func (*Distinct) expression()        {}
func (*NullIf) expression()          {}
func (*Between) expression()         {}
func (*Like) expression()            {}
func (*In) expression()              {}
func (*AnyAll) expression()          {}
func (*Subquery) expression()        {}
func (*Call) expression()            {}
func (*Keyword) expression()         {}
func (*Cast) expression()            {}
func (*Collate) expression()         {}
func (*Case) expression()            {}
func (*Coalesce) expression()        {}
func (*MinMax) expression()          {}
func (*Array) expression()           {}
func (*Row) expression()             {}
func (*Indirection) expression()     {}
func (*Default) expression()         {}
func (*GroupingSet) expression()     {}
func (*Grouping) expression()        {}
