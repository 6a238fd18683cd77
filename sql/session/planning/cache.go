package planning

import (
	"context"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/cache"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/types"
)

// MaxCachedText is the length in bytes of the longest query string whose syntax tree and plan are cached.
const MaxCachedText = parser.SmallText

// Cache holds the plans and the stored expressions that the sessions of a node share. It is safe for concurrent use.
type Cache struct {
	plans       cache.Cache[planKey, *Cached]
	custom      cache.Cache[*Cached, *customPlans] // by generic plan
	expressions cache.Cache[string, parser.Expression]
	// correctors has an entry for each plan that has been misestimated or expensive. correctorsCreated counts them.
	correctors        cache.Cache[correctorKey, *corrector]
	correctorsCreated atomic.Uint64
}

// planKey is the key of the node's plan cache.
type planKey struct {
	text    string
	dialect dialect.Syntax
	names   scope.Binding
	types   string
	// rechecks is Cached.rechecks.
	rechecks bool
}

// Cached is an entry of the plan cache: a plan and the conditions under which it is valid. Sessions share it, so
// only its atomic fields may change.
type Cached struct {
	// rechecks is set if the plan was made at READ COMMITTED. The others are exec.ReadsOnce and exec.ScansOnce.
	rechecks, ReadsOnce, ScansOnce bool

	Plan *plan.Plan
	lockedRelations
	// Spans contain the addresses of all keys that a plan for READ COMMITTED reads at its snapshot. They are nil if
	// those are unknown.
	Spans []kvpb.Span
	// footprint keeps the plan valid beyond Plan.Epoch while only other relations change. It may be nil.
	footprint *catalog.Footprint
	// Call is set for a CALL statement, whose plan computes the procedure's arguments.
	Call *bind.ProcedureCall
	// Uses lists the tables that the plan writes or locks rows in.
	Uses []catalog.TableUse
	// Names is the name resolution context in which the plan was bound, and settings holds the values that the settings
	// in Plan.Settings had.
	Names    scope.Binding
	settings []string
	// Family identifies the generic plan from which the plan was derived, by the time at which that was made.
	Family int64
	// findings is set for a corrected plan, and Advice then has the statements that create indexes to improve it.
	findings *plan.Findings
	Advice   string
	// corrector judges the executions of the plan, and may be nil. correctorsSeen is Cache.correctorsCreated as of the
	// last search for it.
	corrector      atomic.Pointer[corrector]
	correctorsSeen atomic.Uint64
	// Balance decides whether the transactions that begin with the plan are forwarded.
	Balance Balance
	// queryID identifies the statement, once a search for the corrector has needed that.
	queryID atomic.Int64
	// goodRuns counts the executions that went as estimated. suspected is set once another has asked for statistics.
	goodRuns  atomic.Int32
	suspected atomic.Bool
	// statisticsEpoch is the latest Manager.StatisticsEpoch at which the statistics of tables were known to be
	// unchanged.
	statisticsEpoch atomic.Uint64
	// Streams is set once a result of this plan has outgrown the connection's buffer, so that rows had to be sent
	// before the statement ended. Later executions then remove clock uncertainty first instead of relying on a retry.
	// See attempt.Protect.
	Streams atomic.Bool
}

// NewCachedPlan records the session state on which a new plan depends.
func (pl *Planner) NewCachedPlan(built *plan.Plan) *Cached {
	c := &Cached{Plan: built, Names: pl.Scope.CurrentBinding(), rechecks: pl.Tx.Rechecks()}
	c.Family = pl.Types.StatementTime
	c.ReadsOnce, c.ScansOnce = exec.ReadsOnce(built), exec.ScansOnce(built)
	for _, name := range built.Settings {
		c.settings = append(c.settings, pl.Settings.Value(name))
	}
	return c
}

// ResultColumns returns the columns that the client sees, or nil if the statement returns no rows.
func (c *Cached) ResultColumns() (columns []plan.ResultColumn) {
	if c.Call == nil {
		return resultColumns(c.Plan)
	}
	for _, f := range c.Call.Routine.Columns {
		columns = append(columns, plan.ResultColumn{Name: f.Name, Type: f.Type})
	}
	return columns
}

// IsValid reports whether the session can still use a cached plan, which may be nil.
func (pl *Planner) IsValid(c *Cached) bool {
	return !pl.Settings.Current.DiscardCaches && pl.BindingIsCurrent(c) && pl.StatisticsAreCurrent(c)
}

// BindingIsCurrent reports whether the schema and the settings under which a plan was bound are still the session's.
func (pl *Planner) BindingIsCurrent(c *Cached) bool {
	epoch := pl.Manager.Epoch()
	if pl.Tx.Catalog != nil {
		epoch = pl.Tx.Catalog.Epoch()
	}
	if c == nil || c.Plan.Epoch == 0 || epoch == 0 {
		return false
	}
	if c.Plan.Epoch != epoch && !pl.Manager.Intact(c.footprint) {
		return false
	}
	return pl.Scope.Binding == c.Names && pl.SuitsSettings(c)
}

// SuitsSettings reports whether a plan was made for the present isolation level and values of the settings that it
// uses.
func (pl *Planner) SuitsSettings(c *Cached) bool {
	for i, name := range c.Plan.Settings {
		if pl.Settings.Value(name) != c.settings[i] {
			return false
		}
	}
	return c.Plan.ReadOnly || c.rechecks == pl.Tx.Rechecks()
}

// StatisticsAreCurrent reports whether none of a plan's tables has been analyzed since the plan was made.
func (pl *Planner) StatisticsAreCurrent(c *Cached) bool {
	m := pl.Manager
	before, now := c.statisticsEpoch.Load(), m.StatisticsEpoch()
	if before == now {
		return true
	}
	if m.AnalyzedSince(before, c.Tables) {
		return false
	}
	c.statisticsEpoch.Store(now)
	return true
}

// GenericPlan is Plan with the node's plan cache, in which text and the declared types of the parameters
// identify the statement. The schema must be open.
func (pl *Planner) GenericPlan(
	ctx context.Context, request *Request, text string, declared []*types.T,
) (*Cached, error) {
	source, isShared := request.Source, request.Literals == nil
	key := planKey{
		text: text, dialect: source.Syntax, names: pl.Scope.Binding, types: typesKey(declared),
		rechecks: pl.Tx.Rechecks(),
	}
	if c := pl.Cache.plans.Get(key); isShared && pl.IsValid(c) {
		if ok, err := c.Lock(ctx, pl.Tx.Catalog); ok || err != nil {
			return c, err
		}
	}
	c, err := pl.Plan(ctx, request)
	if err != nil {
		return nil, err
	}
	if isShared && c.Plan.Epoch != 0 && len(source.Statement.Text) <= MaxCachedText {
		// The size includes the whole query string, because the statement's text in the key is a substring that keeps
		// it in memory.
		pl.Cache.plans.Put(key, c, c.Plan.Bytes+int64(len(source.Text)+len(key.names.SearchPath)+len(key.types)))
	}
	return c, nil
}

func typesKey(list []*types.T) string {
	if len(list) == 0 {
		return ""
	}
	var b strings.Builder
	for _, t := range list {
		if t != nil {
			b.WriteString(strconv.FormatUint(uint64(t.DeclaredOID()), 10))
		}
		b.WriteByte(',')
	}
	return b.String()
}

// parseExpression parses an expression that the catalog stores as text, such as a default or a check constraint.
func (pl *Planner) parseExpression(text string) (parser.Expression, error) {
	expressions := &pl.Cache.expressions
	e := expressions.Get(text)
	if e != nil {
		return e, nil
	}
	list, err := postgres.StoredGrammar.ParseWithin(pl.Types.Ctx, pl.Memory, "SELECT "+text)
	if err != nil {
		return nil, err
	}
	if len(list) == 1 {
		if q, ok := list[0].AST.(*parser.Select); ok && len(q.Targets) == 1 {
			e = q.Targets[0].Expression
		}
	}
	if e == nil {
		return nil, pgerror.Newf(pgerror.Syntax, "\"%s\" is not an expression", text)
	}
	expressions.Put(text, e, postgres.StoredGrammar.TreeBytes(text))
	return e, nil
}
