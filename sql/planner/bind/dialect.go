package bind

import (
	"errors"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// Dialect gives values the meaning that they have in a dialect other than PostgreSQL's. The binder still resolves all
// names and builds the plan. It consults the dialect for the syntax nodes that its parser has marked, and for the
// columns that were declared in it. The session's dialect does not matter, because a query in one dialect can use a
// table, view or function that was created in the other.
//
// The files dialect_*.go bind the nodes that only such a parser produces.
type Dialect interface {
	Rules() *Rules
	// Coercions returns the conversions for one statement.
	Coercions(Primitives) Coercions
	// Adjust gives a value of a declared column's storage type the form that its declared type requires.
	Adjust(plan.Scalar, *catalog.Column) plan.Scalar
	// Check returns a condition that fails unless such a value fits the declared type, or nil if all values do.
	Check(plan.Scalar, *catalog.Column) plan.Scalar
}

// Coercions converts values that are already bound, so that PostgreSQL's operators and functions give the dialect's
// results. A method returns its argument if that needs no conversion.
type Coercions interface {
	// Arithmetic applies +, -, * or /. left is nil for a prefix operator.
	Arithmetic(operator string, left, right plan.Scalar, e *parser.Binary) (plan.Scalar, error)
	// Comparands converts the operands of a comparison.
	Comparands(left, right plan.Scalar) (_, _ plan.Scalar, _ error)
	// Condition converts a value of any type to a Boolean.
	Condition(plan.Scalar, parser.Position) (plan.Scalar, error)
	// Choose converts the branches of the construct that is named what.
	Choose(what string, branches []plan.Scalar, at []parser.Position) (Choice, error)
	// Literal gives a string literal the dialect's collation.
	Literal(plan.Scalar) (plan.Scalar, error)
	// MemberNumber converts an ENUM or a SET to the number by which it sorts.
	MemberNumber(plan.Scalar) (plan.Scalar, error)
	// Computed drops the parts of a declared type that do not survive in the result of an expression.
	Computed(plan.Scalar) (plan.Scalar, error)

	// SpecialForm binds a call that is not one of a function, with the help of a function that binds an argument. It
	// returns nil for any other call. For that, Arguments converts the arguments in place, and Result the result.
	SpecialForm(e *parser.Call, argument BindFunc) (plan.Scalar, error)
	Arguments(*parser.Call, []plan.Scalar) error
	Result(*parser.Call, plan.Scalar) (plan.Scalar, error)
	// Rebind adapts a call in PostgreSQL's dialect, as in stored SQL, to the declared type of its first argument.
	Rebind(*plan.Call) (plan.Scalar, error)

	// Unite converts a column of both sides of a set operation in place, and returns its declared type or nil.
	Unite(what string, sides []plan.Scalar, at []parser.Position) (*declaration.Type, error)
	// Present converts a column that is sent to the client.
	Present(plan.Scalar, parser.Position) (plan.Scalar, error)
	// RecursiveType returns the type of a recursive query's column from its value in the first term. SubqueryType and
	// ReturnType return the types of a scalar subquery and of the call of a stored function.
	RecursiveType(plan.Scalar) *types.T
	SubqueryType(column *types.T) *types.T
	ReturnType(declared *types.T) *types.T

	// Store converts a value for a column. tolerant stores the nearest valid value, with a warning, instead of failing.
	Store(_ plan.Scalar, _ *catalog.Column, tolerant bool, _ parser.Position) (plan.Scalar, error)
	// AutoIncrement and UpdateAutoIncrement return what INSERT and UPDATE store in a column that owns a sequence. given
	// is NULL if an INSERT supplies no value.
	AutoIncrement(c *catalog.Column, given plan.Scalar) (plan.Scalar, error)
	UpdateAutoIncrement(c *catalog.Column, old, given plan.Scalar) plan.Scalar
	// OnUpdate returns the value of a column with declaration.Column.OnUpdate that is not among the assignments.
	OnUpdate(c *catalog.Column, old []plan.TableColumn, set []plan.ColumnValue) (plan.Scalar, error)
}

// BindFunc binds an expression in the scope of the node that contains it.
type BindFunc func(parser.Expression) (plan.Scalar, error)

// Choice has the branches of CASE, COALESCE or a similar construct, converted to a common type.
type Choice struct {
	List []plan.Scalar
	Type *types.T
	// Finish must be applied to the result of the construct.
	Finish func(plan.Scalar) (plan.Scalar, error)
}

// Rules lists the ways in which the structure of a statement depends on its dialect. None of the Booleans is set
// for PostgreSQL.
type Rules struct {
	// LiteralTargets passes the select list through Coercions.Literal.
	LiteralTargets bool
	// AliasesInClauses lets expressions in HAVING, GROUP BY and ORDER BY use the aliases of the select list.
	AliasesInClauses bool
	// UngroupedHaving makes HAVING without GROUP BY or aggregates an ordinary filter.
	UngroupedHaving bool
	// LooseGrouping accepts any column that is functionally dependent on the grouped or DISTINCT columns.
	LooseGrouping bool
	// AnyValue names the aggregate that is applied to an ungrouped column that can vary within its group.
	AnyValue string
	// OwnSortKeys makes ORDER BY use Coercions.MemberNumber.
	OwnSortKeys bool
	// EagerTargets evaluates the whole select list before the sort, including volatile functions.
	EagerTargets bool

	// FullRows requires an INSERT without a column list to supply either every column or none.
	FullRows bool
	// TableDefaults makes a write through a view use the defaults of the table instead of those of the view.
	TableDefaults bool
	// RequiredColumns rejects an INSERT that omits a NOT NULL column without a default, even if it inserts no rows.
	RequiredColumns bool
	// WrittenOrder evaluates the values of an INSERT in the order written instead of the order of the table's columns.
	WrittenOrder bool
}

// registeredDialect is written only during package initialization.
var registeredDialect Dialect

// RegisterDialect links a dialect in. It may be called only once, during package initialization.
func RegisterDialect(d Dialect) { registeredDialect = d }

// ErrNoDialect is the cause with which a statement fails if it needs a dialect that is not linked in.
var ErrNoDialect = errors.New("the object was created in a SQL dialect that this build does not have")

// dialect returns the registered dialect. Without one, the statement fails, because only an object that another build
// has created can lead here.
func dialect() Dialect {
	if registeredDialect == nil {
		panic(ErrNoDialect)
	}
	return registeredDialect
}

// coercions returns the dialect's conversions for the statement.
func (b *binder) coercions() Coercions {
	if b.loose == nil {
		b.loose = dialect().Coercions(Primitives{b})
	}
	return b.loose
}

var postgresRules = Rules{AnyValue: "any_value"}

func rulesOf(inDialect bool) *Rules {
	if inDialect {
		return dialect().Rules()
	}
	return &postgresRules
}

func (q *selectBinder) rules() *Rules     { return rulesOf(q.e.MySQLSemantics) }
func (x *insertBinder) rules() *Rules     { return rulesOf(x.e.MySQLSemantics) }
func updateRules(e *parser.Update) *Rules { return rulesOf(e.MySQLSemantics) }

// assignsInOrder reports whether each assignment of a SET clause sees the results of the earlier ones.
func (m storeMode) assignsInOrder() bool { return m.loose }

// hasDeclaredTypes reports whether the result types of a query depend on the declared types, such as INT UNSIGNED, of
// the table columns that it reads. That is true in MySQL's dialect. The views that such a query reads must always be
// expanded, so that the binder can see those table columns.
func hasDeclaredTypes(q parser.Query) bool {
	switch e := q.(type) {
	case *parser.Select:
		return e.MySQLSemantics
	case *parser.SetOperation:
		return e.LooseCoercion
	case *parser.Values:
		return e.LooseCoercion
	}
	return false
}

// selectFromValues returns SELECT * FROM (VALUES …) with the clauses that follow e, in the dialect of e.
func selectFromValues(e *parser.Values) *parser.Select {
	rows := &parser.SubqueryReference{
		Query: &parser.Values{Position: e.Position, Rows: e.Rows, LooseCoercion: e.LooseCoercion},
	}
	all := parser.Target{Expression: &parser.ColumnReference{Position: e.Position, Star: true}}
	return &parser.Select{
		Targets: []parser.Target{all}, From: []parser.TableExpression{rows}, Tail: e.Tail,
		MySQLSemantics: e.LooseCoercion,
	}
}

// bodyRules lists the ways in which the body of a function depends on the dialect that it was written in.
type bodyRules struct {
	// ownSnapshot is set if a volatile function expects to see the writes of the calling statement.
	ownSnapshot bool
	// storesResult converts the result as if it were stored in a column of the return type.
	storesResult bool
}

func bodyRulesOf(f *catalog.Function) bodyRules {
	return bodyRules{ownSnapshot: !f.MySQL, storesResult: f.MySQL}
}
