package bind

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Context is what binding and planning depend on besides the tree. It is used
// by one goroutine.
type Context struct {
	Ctx      context.Context
	Resolver catalog.Resolver
	// Types evaluates constants (the input functions of literals among them).
	// Nil: the defaults.
	Types *types.Context
	// StoredGrammar and ParseExpression parse what the catalog stores as text:
	// views; defaults, checks and generated columns.
	StoredGrammar   parser.Grammar
	ParseExpression func(text string) (parser.Expression, error)
	// ParameterTypes are known in advance; nil ones and those that are missing
	// are inferred.
	ParameterTypes []*types.T
	// AutoParameters are constants whose values the plan must not depend on, each with a number
	// for it in Plan.Open (see ParameterizableConstants). The tree has no parameters then.
	AutoParameters map[*parser.Constant]int
	// Values are what the parameters will be, if that is known: estimates go by them. The
	// plan holds for all others, too.
	Values []types.Datum
	// DescribeOnly stops after binding, so that constant expressions cannot fail. The plan then has only its Tag,
	// Columns and Parameters.
	DescribeOnly bool
	// NoParameters: any parameter is an error.
	NoParameters bool
	// Text is the text that the tree's positions refer to. Empty: errors have no
	// positions.
	Text string
	// Rights returns the rights of a role, or of the current user if role is empty. If it is nil, no privileges are
	// checked. With DescribeOnly, only the USAGE privilege on schemas is.
	Rights func(ctx context.Context, role string) (*catalog.Rights, error)
	// LockPrivileges, if set, are required on every relation in place of those that the query needs. Any one of them is
	// enough. LOCK TABLE of a view uses it.
	LockPrivileges catalog.Privileges
	// Disabled are methods that plans should do without.
	Disabled plan.Methods
	// Cursor: the query is a cursor's, see Plan.RowKeys. CurrentKey is for WHERE CURRENT OF.
	Cursor     bool
	CurrentKey CurrentKey
	// Variable returns the value of one of the session's, List the columns and rows of a listing. Both are
	// nil for definitions.
	Variable func(*parser.Variable) (types.Datum, *types.T, error)
	List     func(context.Context, *parser.Listing) ([]types.Field, [][]types.Datum, error)
	// BodyGrammar and MySQLGrammar parse the bodies of functions in the two dialects, which are stored as written.
	BodyGrammar, MySQLGrammar parser.Grammar
	// Definition: the query is that of a view or a new table, so no client sees its results.
	Definition bool
}
