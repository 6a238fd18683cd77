package opt

import (
	"context"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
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
	// Open are constants whose values the plan must not depend on, each with a number
	// for it in Plan.Open (see OpenConstants). The tree has no parameters then.
	Open map[*parser.Constant]int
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
	Disabled Methods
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

// Build plans a *parser.Select, *parser.SetOperation, *parser.Values,
// *parser.Insert, *parser.Update or *parser.Delete. Errors are *pgerror.Error
// with PostgreSQL's words and a position, except those of the Resolver.
func Build(c *Context, statement parser.Node) (*Plan, error) {
	return withBinder(c, func(b *binder) (*Plan, error) { return b.buildStatement(statement) })
}

// BuildCopyFrom plans COPY table (columns) FROM: an Insert over an Input that
// has the columns in the order given (all visible ones if there are none). where may be nil.
func BuildCopyFrom(
	c *Context, table *catalog.Table, columns []catalog.ColumnID, where parser.Expression,
) (*Plan, error) {
	return withBinder(c, func(b *binder) (*Plan, error) { return b.buildCopyFrom(table, columns, where) })
}

// BindTableExpression binds a default, a check or the expression of a generated
// column of a table. The ids of its Variables are the table's catalog.ColumnIDs;
// those it refers to are returned. want is the type that it must have after an
// assignment cast, nil for any. what is how PostgreSQL names the place in errors:
// "DEFAULT expressions", "check constraints", "column generation expressions",
// "index expressions". Defaults (of a nil table as well) see no columns.
func BindTableExpression(
	c *Context, table *catalog.Table, expression parser.Expression, want *types.T, what string,
) (Scalar, []catalog.ColumnID, error) {
	var used []catalog.ColumnID
	s, err := withBinder(c, func(b *binder) (s Scalar, err error) {
		s, used, err = b.bindTableExpression(table, expression, want, what)
		return s, err
	})
	return s, used, err
}

// TableComputed binds the columns that only indexes have (catalog.Column.Computed) as
// BindTableExpression does: who writes rows computes them.
func TableComputed(c *Context, table *catalog.Table) ([]ColumnValue, error) {
	return tableComputed(c, table)
}

// ExplainOptions are the options of EXPLAIN.
type ExplainOptions struct {
	Analyze, Verbose, Costs, Timing, Summary, Buffers bool
	Format                                            ExplainFormat
	// Planning and Execution are shown with Summary, where not zero.
	Planning, Execution time.Duration
	// DistSQL asks for Distribution: further names and values of a node.
	DistSQL      bool
	Distribution func(Node) [][2]string
}

// ExplainFormat is how a plan is printed. All but TextFormat yield one value
// with line breaks in it.
type ExplainFormat uint8

// The formats.
const (
	TextFormat ExplainFormat = iota
	JSONFormat
	YAMLFormat
	XMLFormat
)

// ActualStats is what EXPLAIN ANALYZE measured of a node.
type ActualStats struct {
	// Rows is the total of all Loops.
	Rows, Loops    int64
	Startup, Total time.Duration
	// Extra are further lines, as "Memory: 3kB".
	Extra []string
	// Reads is what it has read of a table; nil: nothing.
	Reads *Reads
}

// Reads is what a node of a plan has read of a table.
type Reads struct {
	Pairs, Bytes int64         // of keys and values, wherever they were read
	Moved        int64         // bytes between nodes, in both directions
	Waited       time.Duration // for others' locks
	// Elsewhere is what the nodes have done that have the rows; "" for nothing.
	Elsewhere string
}

// Explain prints a plan as PostgreSQL does. stats may be nil, or return nil
// for nodes that never ran. It fails only if the output exceeds the limits of c.
func Explain(c *Context, p *Plan, o ExplainOptions, stats func(Node) *ActualStats) ([]string, error) {
	return withBinder(c, func(b *binder) ([]string, error) { return b.explain(p, o, stats), nil })
}
