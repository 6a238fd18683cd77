package sql

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/explain"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/mysql"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/types"
)

// cachedPlan is an entry of the plan cache: a plan and the conditions under which it is valid. Sessions share it, so
// only its atomic fields may change.
type cachedPlan struct {
	plan   *plan.Plan
	tables []*catalog.Table
	// uses lists the tables that the plan writes or locks rows in.
	uses []catalog.TableUse
	// names is the name resolution context in which the plan was bound, and settings holds the values that the settings
	// in plan.Settings had.
	names    planNames
	settings []string
	// sameAsGeneric counts the consecutive custom plans that were identical to this generic plan.
	agreed atomic.Int32
	// statisticsEpoch is the latest Manager.StatisticsEpoch at which the statistics of tables were known to be
	// unchanged.
	analyzed atomic.Uint64
	// streams is set once a result of the plan has outgrown the connection's buffer. See secureSnapshot.
	streams atomic.Bool
	// needsLiterals is set for an auto-parameterized plan if planning with the actual literals may give a better one.
	literal bool
}

// planNames is the session state that determines name resolution and the enabled planner methods.
type planNames struct {
	database, user, searchPath, temporary string
	disabled                              plan.Methods
}

// prepared is a statement of one session: a named or unnamed prepared statement, or a statement of a simple query.
type prepared struct {
	name       string
	text       string // the query string to which the statement's positions refer
	statement  parser.Statement
	dialect    dialect    // the dialect in which it was parsed
	made       int64      // a timestamptz
	fromSQL    bool       // created by PREPARE
	declared   []*types.T // the parameter types that the client gave
	parameters []*types.T
	columns    []plan.ResultColumn // nil if the statement returns no rows
	// described is set once parameters and columns are known.
	checked bool
	// genericRuns and customRuns count the executions with the generic plan and with a custom plan.
	genericRuns, customRuns int64

	// template is set for an auto-parameterized statement, which serves all queries with its fingerprint. Its
	// parameters take their values from the literals of the running query.
	open *textEntry

	cached     *cachedPlan
	executable *exec.Prepared // the operators of cached
	busy       bool           // a portal is using executable
	cursorPlan *cachedPlan    // see planAsCursor

	// kept is set while preparedStatements refers to the statement. treeBytes is the size of a prepared statement
	// without its plan, and 0 for a statement of a simple query. bytes is the amount charged to the session's account,
	// and idleBytes the statement's share of preparedStatements.idleBytes.
	kept                        bool
	treeBytes, bytes, idleBytes int64
}

// planned reports whether the statement goes through the planner, as opposed to being a utility statement.
func (p *prepared) planned() bool { return isPlanned(p.statement.AST) }

func isPlanned(n parser.Node) bool {
	switch n.(type) {
	case *parser.Select, *parser.SetOperation, *parser.Values, *parser.Insert, *parser.Update, *parser.Delete,
		*parser.Merge:
		return true
	}
	return false
}

// recorder is a resolver that records the tables that a plan depends on.
type recorder struct {
	catalog.Resolver
	tables []*catalog.Table
	// uncommitted is set if the current transaction has changed one of the resolved relations.
	uncommitted bool
}

func (r *recorder) note(d catalog.Relation) {
	if d == nil {
		return
	}
	if d.Head().Uncommitted {
		r.uncommitted = true
	}
	if t, ok := d.(*catalog.Table); ok && t != nil && !t.IsVirtual() && !slices.Contains(r.tables, t) {
		r.tables = append(r.tables, t)
	}
}

func (r *recorder) Relation(ctx context.Context, name catalog.Name) (catalog.Relation, error) {
	d, err := r.Resolver.Relation(ctx, name)
	if err == nil {
		r.note(d)
	}
	return d, err
}

func (r *recorder) RelationByID(ctx context.Context, id catalog.ID) (catalog.Relation, error) {
	d, err := r.Resolver.RelationByID(ctx, id)
	if err == nil {
		r.note(d)
	}
	return d, err
}

func (r *recorder) TableByID(ctx context.Context, id catalog.ID) (*catalog.Table, error) {
	t, err := r.Resolver.TableByID(ctx, id)
	if err == nil && t != nil {
		r.note(t)
	}
	return t, err
}

// cacheText returns the text by which the plan cache identifies the statement.
func (p *prepared) cacheText() string {
	if p.open != nil {
		return p.open.key
	}
	return p.statement.Text
}

// currentType returns the current definition of a type that a prepared statement refers to. For example, an enum may
// have gained labels since the statement was prepared. t may be nil.
func (s *Session) currentType(t *types.T) *types.T {
	if t == nil || !catalog.IsUserDefined(t) {
		return t
	}
	s.open()
	return s.tx.catalog.TypeSet().Current(t)
}

// planContext returns the context in which a statement of this session is bound and optimized.
func (s *Session) planContext(
	ctx context.Context, resolver catalog.Resolver, text string, parameters []*types.T,
) *bind.Context {
	parameters = slices.Clone(parameters)
	for i, t := range parameters {
		parameters[i] = s.currentType(t)
	}
	return &bind.Context{Ctx: ctx, Resolver: resolver, Types: &s.types, ParameterTypes: parameters, Text: text,
		StoredGrammar: postgres.StoredGrammar, BodyGrammar: postgres.Grammar, MySQLGrammar: mysql.Grammar(0),
		ParseExpression: s.parseExpression, Rights: s.rightsOf, Disabled: s.current.disabled, CurrentKey: s.currentKey,
		Variable: s.variable, List: s.list}
}

// buildPlan plans a statement, or the query of a DECLARE CURSOR, for one execution with the given parameter values. It
// returns error 42P02 if the statement refers to a parameter that has no value.
func (s *Session) buildPlan(
	ctx context.Context, n parser.Node, text string, declared []*types.T, values []types.Datum,
) (*cachedPlan, error) {
	c, err := s.buildOpenPlan(ctx, n, text, declared, nil, values)
	if err == nil && len(c.plan.Parameters) > len(values) {
		return nil, s.refuseParameters(ctx, n, text)
	}
	return c, err
}

// refuseParameters returns error 42P02 with the position of the first parameter in a statement.
func (s *Session) refuseParameters(ctx context.Context, n parser.Node, text string) error {
	if cursor, ok := n.(*parser.DeclareCursor); ok {
		n = cursor.Query
	}
	c := s.planContext(ctx, s.tx.catalog, text, nil)
	c.NoParameters = true
	if _, err := planner.Build(c, n); err != nil {
		return err
	}
	return pgerror.New(pgerror.UndefinedParameter, "there is no parameter $1")
}

// buildParameterizedPlan plans a statement in which the constants in open are treated as parameters. values holds the
// parameter values for a custom plan, and is nil for a generic plan.
func (s *Session) buildOpenPlan(
	ctx context.Context, n parser.Node, text string, parameters []*types.T, open map[*parser.Constant]int,
	values []types.Datum,
) (*cachedPlan, error) {
	if err := s.openSchema(ctx); err != nil {
		return nil, err
	}
	declared, cursor := n.(*parser.DeclareCursor)
	if cursor {
		n = declared.Query
	}
	analyzed := s.server.config.Catalog.StatisticsEpoch()
	built, r, uses, err := s.planAndLock(ctx, func(r catalog.Resolver) (*plan.Plan, error) {
		planning := s.planContext(ctx, r, text, parameters)
		planning.AutoParameters, planning.Values, planning.Cursor = open, values, cursor
		return planner.Build(planning, n)
	})
	if err != nil {
		return nil, err
	}
	c := &cachedPlan{plan: built, tables: r.tables, uses: uses, names: s.planNames()}
	c.analyzed.Store(analyzed)
	// Whether a partial index or an expression index applies can depend on the literals.
	c.literal = built.DependsOnLiterals ||
		len(open) > 0 && built.Tag != plan.TagInsert &&
			slices.ContainsFunc(r.tables, func(t *catalog.Table) bool { return len(t.ComputedColumns()) > 0 })
	for _, name := range built.Settings {
		c.settings = append(c.settings, s.settingValue(name))
	}
	if r.uncommitted {
		copied := *built
		copied.Epoch = 0
		c.plan = &copied
	}
	return c, nil
}

func (s *Session) settingValue(name string) string {
	g, err := findSetting(name)
	if err != nil {
		return ""
	}
	return s.current.get(g)
}

func (s *Session) planNames() planNames {
	return planNames{
		database: s.request.Database, user: s.CurrentUser(), searchPath: s.current.get(searchPathSetting),
		temporary: s.temporary.schema, disabled: s.current.disabled,
	}
}

// planIsValid reports whether the session can still use a cached plan, which may be nil.
func (s *Session) usable(c *cachedPlan) bool { return s.boundAlike(c) && s.stillAnalyzed(c) }

// bindingIsCurrent reports whether the schema and the settings under which a plan was bound are still the session's.
func (s *Session) boundAlike(c *cachedPlan) bool {
	epoch := s.server.config.Catalog.Epoch()
	if s.tx.catalog != nil {
		epoch = s.tx.catalog.Epoch()
	}
	if c == nil || c.plan.Epoch == 0 || c.plan.Epoch != epoch {
		return false
	}
	for i, name := range c.plan.Settings {
		if s.settingValue(name) != c.settings[i] {
			return false
		}
	}
	return s.appliedNames == c.names
}

// describe binds a statement without planning it, and returns its result columns and parameter types. As in
// PostgreSQL, it neither evaluates constant expressions nor checks privileges on relations.
func (s *Session) describe(
	ctx context.Context, n parser.Node, text string, parameters []*types.T,
) ([]plan.ResultColumn, []*types.T, error) {
	if err := s.openSchema(ctx); err != nil {
		return nil, nil, err
	}
	c := s.planContext(ctx, s.tx.catalog, text, parameters)
	c.DescribeOnly = true
	plan, err := planner.Build(c, n)
	if err != nil {
		return nil, nil, err
	}
	return resultColumns(plan), plan.Parameters, nil
}

func errResultTypeChanged() error {
	return pgerror.New(pgerror.FeatureNotSupported, "cached plan must not change result type").
		WithOrigin(pgerror.StaleResultType)
}

// statisticsAreCurrent reports whether none of a plan's tables has been analyzed since the plan was made.
func (s *Session) stillAnalyzed(c *cachedPlan) bool {
	m := s.server.config.Catalog
	before, now := c.analyzed.Load(), m.StatisticsEpoch()
	if before == now {
		return true
	}
	if m.AnalyzedSince(before, c.tables) {
		return false
	}
	c.analyzed.Store(now)
	return true
}

// ensurePlan gives p a valid generic plan, and takes the table locks that the plan needs. It tries the statement's own
// plan, then the node's plan cache, and plans the statement only if neither is valid.
func (s *Session) currentPlan(ctx context.Context, p *prepared) error {
	if err := s.openSchema(ctx); err != nil {
		return err
	}
	if s.usable(p.cached) {
		if ok, err := s.tx.catalog.Use(ctx, p.cached.tables, p.cached.uses); ok || err != nil {
			return err
		}
	}
	key := planKey{text: p.cacheText(), dialect: p.dialect, names: s.appliedNames, types: typesKey(p.declared)}
	if c := s.server.plans.get(key); c != nil && s.usable(c) {
		if ok, err := s.tx.catalog.Use(ctx, c.tables, c.uses); err != nil {
			return err
		} else if ok {
			return s.adopt(p, c)
		}
	}
	c, err := s.planStatement(ctx, p, nil)
	if err != nil {
		return err
	}
	if c.plan.Epoch != 0 && len(p.statement.Text) <= maxCachedText {
		// The key keeps the whole query string alive.
		s.server.plans.put(key, c, c.plan.Bytes+int64(len(p.text)+len(key.names.searchPath)+len(key.types)))
	}
	return s.adopt(p, c)
}

// planStatement makes a custom plan for the given parameter values, or a generic plan if values is nil.
func (s *Session) planStatement(ctx context.Context, p *prepared, values []types.Datum) (*cachedPlan, error) {
	types, open := p.declared, map[*parser.Constant]int(nil)
	switch {
	case p.open != nil:
		open = p.open.open
	case p.checked:
		types = p.parameters
	}
	return s.buildOpenPlan(ctx, p.statement.AST, p.text, types, open, values)
}

// genericPlanThreshold is the number of consecutive custom plans that must equal the generic plan before custom
// planning stops.
const enoughAgreed = 5

// customPlan plans a portal's statement for its parameter values and returns the operators. It returns nil if the
// generic plan is good enough.
func (s *Session) planForValues(ctx context.Context, p *portal) (*exec.Prepared, error) {
	c := p.prepared.cached
	if !c.plan.ParameterSensitive || c.agreed.Load() >= enoughAgreed {
		return nil, nil
	}
	custom, err := s.planStatement(ctx, p.prepared, p.parameters)
	if err != nil {
		return nil, err
	}
	if s.samePlan(ctx, c.plan, custom.plan) {
		c.agreed.Add(1)
		return nil, nil
	}
	c.agreed.Store(0)
	return exec.Prepare(custom.plan)
}

// samePlan reports whether two plans have the same EXPLAIN output. Plans that are too large to print count as
// different.
func (s *Session) samePlan(ctx context.Context, a, b *plan.Plan) bool {
	first, err := explain.Print(ctx, s.types.Budget, a, explain.Options{}, nil)
	if err != nil {
		return false
	}
	second, err := explain.Print(ctx, s.types.Budget, b, explain.Options{}, nil)
	return err == nil && slices.Equal(first, second)
}

// planAsCursor returns operators for a portal that locks rows and is fetched in parts. Like a cursor, it cannot be
// retried when it meets a concurrently updated row, so it needs a cursor's plan, which rechecks such a row.
func (s *Session) planAsCursor(ctx context.Context, p *portal) (*exec.Prepared, error) {
	query, ok := p.prepared.statement.AST.(*parser.Select)
	if !ok || len(query.Locks) == 0 || p.prepared.open != nil {
		return s.planForValues(ctx, p)
	}
	c := p.prepared.cursorPlan
	if !s.usable(c) {
		// Drivers also set a row limit to fetch a single row, so the plan is cached unless it depends on the
		// parameters.
		var values []types.Datum
		if p.prepared.cached.plan.ParameterSensitive {
			values = p.parameters
		}
		var err error
		declare := &parser.DeclareCursor{Query: query}
		if c, err = s.buildOpenPlan(ctx, declare, p.prepared.text, p.prepared.parameters, nil, values); err != nil {
			return nil, err
		}
		if values == nil {
			p.prepared.cursorPlan = c
		}
	}
	return exec.Prepare(c.plan)
}

// setPlan makes c the generic plan of p. It returns error 0A000 if the result columns differ from those that the client
// was told.
func (s *Session) adopt(p *prepared, c *cachedPlan) error {
	columns := resultColumns(c.plan)
	if p.checked && !sameColumns(p.columns, columns) {
		return errResultTypeChanged()
	}
	if err := s.chargeStatement(p, c); err != nil {
		return err
	}
	p.parameters, p.columns, p.checked = c.plan.Parameters, columns, true
	if p.cached == nil || p.cached.plan != c.plan {
		p.executable = nil
		p.busy = false
	}
	p.cached = c
	return nil
}

// resultColumns returns the columns that the client sees, or nil if the plan returns no rows.
func resultColumns(p *plan.Plan) []plan.ResultColumn {
	if len(p.Columns) == 0 && p.Tag != plan.TagSelect {
		return nil
	}
	if p.Columns == nil {
		return []plan.ResultColumn{}
	}
	return p.Columns[:len(p.Columns)-p.RowKeys]
}

func sameColumns(a, b []plan.ResultColumn) bool {
	return slices.EqualFunc(a, b, func(a, b plan.ResultColumn) bool { return a.Name == b.Name && a.Type.Equal(b.Type) })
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

// planKey is the key of the node's plan cache.
type planKey struct {
	text    string
	dialect dialect
	names   planNames
	types   string
}
