package bind

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// binder resolves the names and types of one statement.
type binder struct {
	// builtInCastsOnly is set while a cast in stored SQL is applied.
	builtInCastsOnly bool
	// withoutCasts is a context that has no user-defined casts, which spares each coercion a lookup.
	withoutCasts *Context
	plan.Builder
	// validatedOnly omits the domain constraints that are NOT VALID.
	validatedOnly bool
	// mergeAction is the value of merge_action() while the RETURNING list of MERGE is bound, and otherwise nil.
	mergeAction plan.Scalar

	c     *Context
	ctx   context.Context
	types *types.Context
	// text is the query string that positions refer to. It is empty while SQL from the catalog is being bound.
	text             string
	characters       parser.Characters
	triggerFunctions map[catalog.ID]*catalog.Function // see plan.Plan
	// aliasedRows maps a whole-row value with the relation's original field names to the same row with the column
	// aliases as field names. For example, in FROM t AS x(a, b), the row x keeps the column names of t, but (x).a must
	// resolve.
	aliasedRows map[plan.Scalar]plan.Scalar
	// labels holds a columnLabel for each column, at the same index as in Metadata. It grows on demand, so access it
	// through the label method.
	labels []columnLabel
	// parameters are the types of $1, $2, …. An entry is nil until its type is known.
	parameters []*types.T
	// autoParameters describes, at the same index as in parameters, the literal that each parameter replaces. It is
	// empty unless literals are auto-parameterized.
	autoParameters []plan.AutoParameter
	settings       []string
	literals       map[plan.Literal]types.Datum // see plan.Plan.Literals
	// uncacheable is true if the plan must not be cached, for example because it contains the value of 'now' or uses a
	// descriptor that this transaction has not committed.
	uncacheable bool
	// writes is true if the statement modifies or locks rows.
	writes bool
	// changed are the tables whose rows the statement modifies, and locked are those whose rows it only locks.
	changed, locked []*catalog.Table
	routines        routineCalls
	rules           ruleState
	history         historyState
	// asWritten disables constant folding and other simplifications, so that the result can be deparsed.
	asWritten bool
	// castsThroughText is set while the value of a PL/pgSQL assignment is converted. See castThroughText.
	castsThroughText bool
	// nesting counts the subqueries, outer joins, INTERSECTs and EXCEPTs around the node that is being bound, to detect
	// illegal references to a recursive CTE.
	nesting nesting
	// subqueryAt is the position of the most recently bound subquery expression, for errors.
	subqueryAt parser.Position
	// currentCTE is the CTE that is being bound, or nil.
	currentCTE *boundCTE
	// body is the SQL routine whose body is being bound, or nil.
	body     *routineBody
	inlining inlining
	// laterCTEs are the CTEs that are not yet in scope, for the hint about forward references.
	laterCTEs []*parser.CTE
	// views are the views that are being expanded.
	views []catalog.ID
	// incremental is set while the query of an incremental view is being bound.
	incremental *incrementalQuery
	// opaqueViews prevents the expansion of views, which can take time exponential in their depth. It is set if a query
	// is only printed or stored, unless its result types depend on the views' definitions (see hasDeclaredTypes).
	opaqueViews bool
	// stored is the SQL from the catalog that is being bound, or nil. own is set if the statement itself is such SQL.
	// role is the role whose privileges apply to the references, or "" for the current user.
	stored, own *storedSQL
	role        string
	// job is nil outside a job. author is then "", and is otherwise the role that has written the SQL that is being
	// bound, if that is known. See author.go.
	job    JobSession
	author string
	// uses are the statement's references to relations.
	uses []*relationUse
	// policyTables are the tables whose policies are being bound, the outermost first.
	policyTables       []catalog.ID
	hasBarriersInScans bool // hasBarriersInScans is true if a row-level security barrier has plan.Limit.InScan set.
	// tables are the tables that the statement scans.
	tables map[catalog.ID]*catalog.Table
	// foldErrors maps the constant expressions that failed during folding to their errors.
	foldErrors map[plan.Scalar]error
	// keepsForm turns off folding and inlining in the clauses that are matched against grouping sets. Expressions that
	// have the same value, such as 1 + 1 and 2, must stay apart there, because a set can make one of them NULL.
	keepsForm bool
	// groupingSetQueries counts the queries with grouping sets that have been bound.
	groupingSetQueries int
	// foldedAwayOperands are the expressions from which constant folding has dropped operands, such as coalesce(0, x).
	// They are kept so that checkDiscarded can still report x as missing from GROUP BY.
	foldedAwayOperands []plan.Scalar
	// trace, if not nil, records the binding results that DeparseQuery needs.
	trace *trace
	// loose caches the result of coercions.
	loose Coercions
	// targetPositions maps the columns of select lists to their positions. It is passed to the optimizer as
	// plan.Logical.TargetPositions.
	targetPositions map[plan.ColumnID]int
	// dependsOnLiterals is true if the value of an auto-parameterized literal has affected binding, so that the plan is
	// not valid for other values. It is copied to plan.Plan.DependsOnLiterals.
	dependsOnLiterals bool
	// hasSystemColumns is set if rows have ctid, xmin and xmax, and needsSystemColumns if they lack them but must not.
	// See system_columns.go.
	hasSystemColumns, needsSystemColumns bool
}

// columnLabel holds the properties of a column that error messages and the checks of GROUP BY need.
type columnLabel struct {
	scope *scope // the query level that the column belongs to
	// relation and column are the column's qualified name at that level.
	relation, column string
	// aggregate and window mark the results of aggregate and window functions. aggregate also marks other columns that
	// need not appear in GROUP BY, such as the results of set-returning functions.
	aggregate, window bool
}

func newBinder(c *Context) *binder {
	b := &binder{c: c, ctx: c.Ctx, types: c.Types, text: c.Text, rules: ruleState{path: c.RulePath}}
	if b.ctx == nil {
		b.ctx = context.Background()
	}
	if b.types == nil {
		b.types = &types.Context{Ctx: b.ctx}
	}
	if s, ok := b.types.Session().(JobSession); ok && s.InJob() {
		b.job, b.author = s, anySuperuser
	}
	b.parameters = slices.Clone(c.ParameterTypes)
	for i, t := range b.parameters {
		if t != nil && t.OID == types.UnknownOID {
			b.parameters[i] = nil
		}
	}
	b.body = bodyOverParameters(c.Routine, c.ParameterTypes)
	if c.Resolver != nil {
		b.Collation = c.Resolver.CurrentDatabase().Collation()
	}
	b.DisabledRewrites = c.DisabledRewrites
	return b
}

// withBinder calls f with a new binder, and with a second one if the first comes upon a system column. It returns
// 53200, 54001 or the context's error if a limit is exceeded.
func withBinder[T any](c *Context, f func(*binder) (T, error)) (T, error) {
	b := newBinder(c)
	result, err := withinLimits(b, f)
	if !b.needsSystemColumns {
		return result, err
	}
	b = newBinder(c)
	b.hasSystemColumns = true
	return withinLimits(b, f)
}

func withinLimits[T any](b *binder, f func(*binder) (T, error)) (_ T, err error) {
	b.Begin(b.ctx, b.types.Budget)
	defer b.End(&err)
	sql := b.c.stored
	if sql == "" && b.c.Substitution != nil {
		sql = b.c.Substitution.Stored
	}
	if sql != "" {
		b.own = b.expand(sql)
		b.stored, b.text = b.own, ""
	}
	return f(b)
}

// at converts a byte offset in the query string to the character position of an error, or 0 for none.
func (b *binder) at(p parser.Position) int32 {
	if b.text == "" {
		return 0
	}
	return b.characters.At(b.text, p)
}

func (b *binder) fail(p parser.Position, code, format string, args ...any) *pgerror.Error {
	return pgerror.Newf(code, format, args...).WithPosition(b.at(p))
}

func (b *binder) unsupported(p parser.Position, feature string) error {
	return pgerror.Unsupported(feature).WithPosition(b.at(p))
}

// positioned returns err with the position p, unless it already has a position.
func (b *binder) positioned(err error, p parser.Position) error {
	if e, ok := err.(*pgerror.Error); ok && e.Position == 0 {
		if at := b.at(p); at > 0 {
			c := *e
			c.Position = at
			return &c
		}
	}
	return err
}

// newColumn allocates a column that has a label.
func (b *binder) newColumn(name string, t *types.T, label columnLabel) plan.ColumnID {
	id := b.NewColumn(name, t)
	*b.label(id) = label
	return id
}

// label returns the label of a column, which is empty if newColumn did not allocate the column. The pointer is valid
// until the next column is allocated.
func (b *binder) label(id plan.ColumnID) *columnLabel {
	for len(b.labels) < len(b.Metadata) {
		b.labels = append(b.labels, columnLabel{})
	}
	return &b.labels[id-1]
}

// dependOnSetting records that the plan depends on a session setting.
func (b *binder) dependOnSetting(setting string) {
	if !slices.Contains(b.settings, setting) {
		b.settings = append(b.settings, setting)
	}
}

// dependOnDescriptor records that the plan uses a descriptor. An uncommitted descriptor makes the plan uncacheable.
func (b *binder) dependOnDescriptor(d catalog.Descriptor) {
	if d.Head().Uncommitted {
		b.uncacheable = true
	}
}

// query is a bound query: a logical plan and its result columns in order.
type query struct {
	node    plan.Node
	columns []queryColumn
	// locked are the tables whose rows the enclosing query must lock after it has applied its own conditions. Their
	// keys are in the output of node.
	locked []plan.LockedTable
	// sources are the scans of a cursor's query whose rows WHERE CURRENT OF can refer to.
	sources []*plan.Scan
	// ofSelectAction is set for the SELECT action of a rule, whose columns are not those of a RETURNING list.
	ofSelectAction bool
}

// queryColumn is a result column of a query.
type queryColumn struct {
	name  string
	label string // label is the name that a MySQL client sees for the column; see parser.Target.
	id    plan.ColumnID
	// value is the projected expression, or nil. The enclosing construct uses it to give an untyped literal a type.
	value plan.Scalar
	// position is the location of the column's expression in the query string.
	position parser.Position
}

// queryOptions describe the context in which a query is bound.
type queryOptions struct {
	// keepUnknown leaves the untyped literals of the select list untyped, because the caller will coerce them.
	keepUnknown bool
	// locks are the locking clauses of the enclosing query that apply to all tables of this one.
	locks []parser.Lock
}

// maxTargets is the maximum number of entries in a select list or a row constructor, as in PostgreSQL.
const maxTargets = 1664
