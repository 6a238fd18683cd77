package bind

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/planner/hint"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// Context holds the inputs of binding and planning other than the syntax tree. It is used by one goroutine.
type Context struct {
	Ctx      context.Context
	Resolver catalog.Resolver
	// Unlocked and PlanMembers are passed to the optimizer, as in opt.Options. Unlocked may be nil.
	Unlocked    UnlockedResolver
	PlanMembers bool
	// Types is the context for evaluating constants and parsing literals. nil means the default settings.
	Types *types.Context
	// StoredGrammar parses the text of stored statements, such as the queries of views. ParseExpression parses that of
	// stored expressions, and its results may be shared.
	StoredGrammar   parser.Grammar
	ParseExpression func(text string) (parser.Expression, error)
	// ParameterTypes are the declared types of the parameters. Types that are nil or missing are inferred.
	ParameterTypes []*types.T
	// Routine is the SQL routine whose statement is being checked or printed, or nil. The statement can then refer to
	// the routine's input parameters, whose types are ParameterTypes, by name. See InRoutine.
	Routine *catalog.Function
	// AutoParameters maps the literals to be replaced by parameters to their plan.AutoParameter.Number. If it is set,
	// the statement must have no parameters of its own. See ParameterizableConstants.
	AutoParameters map[*parser.Constant]int
	// Values are parameter values for the optimizer, which receives them as opt.Options.Values. The binder uses them
	// only for the times at which tables are read.
	Values []types.Datum
	// Literals is plan.Plan.Literals of an earlier plan of a prepared statement, or nil. These literals are not read
	// again, so that their values do not follow a change of DateStyle or TimeZone.
	Literals map[plan.Literal]types.Datum
	// DescribeOnly stops after binding, so that constant expressions cannot fail. The plan then has only its Tag,
	// Columns and Parameters.
	DescribeOnly bool
	// NoParameters makes any parameter an error.
	NoParameters bool
	// Text is the query string that the tree's positions refer to. If it is empty, errors have no positions.
	Text string
	// Rights returns the rights of a role, or of the current user if role is empty. If it is nil, no privileges are
	// checked. With DescribeOnly, only the USAGE privilege on schemas is checked.
	Rights func(ctx context.Context, role string) (*catalog.Rights, error)
	// Authorized is a table to which neither privileges nor policies apply, or 0.
	Authorized catalog.ID
	// Sponsored is set if Rights returns those of a superuser for the empty role only because a superuser has written
	// the statement. They then do not apply to the stored SQL of other roles.
	Sponsored bool
	// Seal is the one that Resolver applies.
	Seal catalog.Seal
	// RestrictedKinds are the kinds of relations that the statement must not read or write.
	RestrictedKinds catalog.RestrictedKinds
	// History is nil where earlier times cannot be read, as in stored definitions. It requires Unlocked.
	History History
	// GuardsHistory, if set, is called if a policy or a view decides which old rows a historical read may see.
	GuardsHistory func()
	// LockPrivileges, if set, are required on every relation in place of those that the query needs. Any one of them is
	// enough. LOCK TABLE of a view uses it.
	LockPrivileges catalog.Privileges
	// LockView, if set, locks a view through which the statement writes or locks rows.
	LockView func(catalog.TableUse) error
	// Disabled are the plan methods, such as sequential scans, that the optimizer should avoid. It receives them as
	// opt.Options.Disabled. The binder adds sequential scans for a FORCE INDEX hint.
	Disabled plan.Methods
	// Hints and Findings are passed on to the optimizer. They may be nil.
	Hints    *hint.Set
	Findings *plan.Findings
	// DisabledRewrites are the rewrites that the binder and the optimizer must not apply.
	DisabledRewrites plan.Rewrites
	// Rechecks asks for a plan for READ COMMITTED. See plan.LockRows.
	Rechecks bool
	// Cursor is true if the query belongs to a cursor, whose rows then carry the primary keys of their source rows (see
	// plan.Plan.RowKeys). CurrentKey returns that key for a cursor's current row, which UPDATE and DELETE need for
	// WHERE CURRENT OF.
	Cursor     bool
	CurrentKey CurrentKey
	// Variable returns the value of a session variable, and List returns the columns and rows of a SHOW statement. Both
	// are nil in DDL statements.
	Variable func(*parser.Variable) (types.Datum, *types.T, error)
	List     func(context.Context, *parser.Listing) ([]types.Field, [][]types.Datum, error)
	// BodyGrammar returns the parser for the body of a function, which is stored as it was written.
	BodyGrammar func(*catalog.Function) parser.Grammar
	// Trigger is set for a statement of a trigger function, which can read the event's transition tables.
	Trigger *types.TriggerEvent
	// TriggerFields is plpgsql.TriggerFields. It may be nil.
	TriggerFields func(body string) (names []string, ok bool)
	// Substitution is set for a statement of a routine, and is nil otherwise.
	Substitution *Substitution
	// Definition is true if the query defines a view or a new table, so that no client sees its result. NewTable is
	// true in the second case.
	Definition, NewTable bool
	// Transient is true if the text is bound only under the settings of the session, and is not stored.
	Transient bool
	// Author, if it is not nil, needs USAGE on the types that stored SQL names.
	Author *catalog.Rights
	// RulePath selects an action of a rule, which is bound in place of the statement. See Rewriting.
	RulePath []RuleStep

	// stored is the stored SQL from which the statement was parsed, if any. implied is set by store.finish.
	stored  catalog.StoredSQL
	implied *[]catalog.Address
	// domains are those whose constraints are being bound.
	domains []types.OID
}

// UnlockedResolver is the part of catalog.Unlocked that planning uses.
type UnlockedResolver interface {
	catalog.IDResolver
	Index(ctx context.Context, name catalog.Name) (*catalog.Table, *catalog.Index, error)
}

// WithoutLocks returns the resolver for lookups that need no lock.
func (c *Context) WithoutLocks() UnlockedResolver {
	if c.Unlocked != nil {
		return c.Unlocked
	}
	return c.Resolver
}
