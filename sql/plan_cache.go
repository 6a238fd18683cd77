package sql

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/explain"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/plpgsql"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
)

// sessionPlanner plans statements with the schema, rights and settings of a session, and decides whether it may use a
// cached plan.
type sessionPlanner struct{ session *Session }

// cachedPlan is an entry of the plan cache: a plan and the conditions under which it is valid. Sessions share it, so
// only its atomic fields may change.
type cachedPlan struct {
	// rechecks is set if the plan was made at READ COMMITTED. The others are exec.ReadsOnce and exec.ScansOnce.
	rechecks, readsOnce, scansOnce bool

	plan *plan.Plan
	lockedRelations
	// footprint keeps the plan valid beyond plan.Epoch while only other relations change. It may be nil.
	footprint *catalog.Footprint
	// call is set for a CALL statement, whose plan computes the procedure's arguments.
	call *bind.ProcedureCall
	// uses lists the tables that the plan writes or locks rows in.
	uses []catalog.TableUse
	// names is the name resolution context in which the plan was bound, and settings holds the values that the settings
	// in plan.Settings had.
	names    planNames
	settings []string
	// sameAsGeneric counts the consecutive custom plans that were identical to this generic plan.
	sameAsGeneric atomic.Int32
	// statisticsEpoch is the latest Manager.StatisticsEpoch at which the statistics of tables were known to be
	// unchanged.
	statisticsEpoch atomic.Uint64
	// streams is set once a result of this plan has outgrown the connection's buffer, so that rows had to be sent
	// before the statement ended. Later executions then remove clock uncertainty first instead of relying on a retry.
	// See guardAgainstUncertainty.
	streams atomic.Bool
	// needsLiterals is set for an auto-parameterized plan if planning with the actual literals may give a better one.
	needsLiterals bool
}

// planNames is the session state that determines name resolution and the enabled planner methods.
type planNames struct {
	database, user, searchPath, temporary string
	disabled                              plan.Methods
	disabledRewrites                      plan.Rewrites
	version                               types.PostgresVersion
	seal                                  catalog.Seal
	restrictedKinds                       catalog.RestrictedKinds
	// forJob and sponsor keep apart the plans that track the authors of their parts. See job_rights.go.
	sponsor string
	forJob  bool
	// hints is pg_hint_plan.enable_hint.
	hints bool
}

// recorder is a resolver that records the tables that a plan depends on.
type recorder struct {
	catalog.Resolver
	lockedRelations
	// definitions are the views and routines that were resolved.
	definitions []catalog.Descriptor
	// relations are all tables, views and sequences that were resolved.
	relations []catalog.Relation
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
	if v, ok := d.(*catalog.View); ok && !slices.Contains(r.views, v) {
		r.views = append(r.views, v)
	}
	_, isDefinition := d.(catalog.Definition)
	if !isDefinition {
		r.relations = append(r.relations, d)
	}
	if isDefinition || d.Kind() == catalog.ViewKind {
		r.definitions = append(r.definitions, d)
	}
}

func (r *recorder) Functions(ctx context.Context, name catalog.Name) ([]*catalog.Function, error) {
	found, err := r.Resolver.Functions(ctx, name)
	for _, f := range found {
		r.definitions = append(r.definitions, f)
	}
	return found, err
}

// buildRecorded builds a plan with a new recorder. It starts again if its names may have got other meanings meanwhile,
// or if a resolved view or routine has been replaced.
func (tx *transaction) buildRecorded(
	ctx context.Context, build func(catalog.Resolver) (*plan.Plan, error),
) (*plan.Plan, *recorder, error) {
	for {
		r, mark := &recorder{Resolver: tx.catalog}, tx.catalog.MarkNames()
		var p *plan.Plan
		var err error
		tx.catalog.WhileBinding(func() { p, err = build(r) })
		isOutdated := tx.catalog.NamesMayHaveChanged(mark) ||
			slices.ContainsFunc(r.definitions, tx.catalog.HasNewerVersion)
		if ctx.Err() != nil || !isOutdated {
			return p, r, err
		}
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

// currentType returns the current definition of a type that a prepared statement refers to. For example, an enum may
// have gained labels since the statement was prepared. t may be nil.
func (sp *sessionPlanner) currentType(t *types.T) *types.T {
	if t == nil || !catalog.IsUserDefined(t) {
		return t
	}
	sp.session.ensureTxn()
	return sp.session.tx.catalog.TypeSet().Current(t)
}

// bindContext returns the context in which a statement of this session is bound and optimized.
func (sp *sessionPlanner) bindContext(
	ctx context.Context, resolver catalog.Resolver, text string, parameters []*types.T,
) *bind.Context {
	s := sp.session
	parameters = slices.Clone(parameters)
	for i, t := range parameters {
		parameters[i] = sp.currentType(t)
	}
	return &bind.Context{
		Ctx: ctx, Resolver: resolver, Types: &s.types, ParameterTypes: parameters, Text: text,
		StoredGrammar: postgres.StoredGrammar, BodyGrammar: schemachange.BodyGrammar,
		ParseExpression: sp.parseExpression, Rights: s.rightsOf, Disabled: s.settings.current.Disabled,
		CurrentKey: s.portals.currentKey, Variable: s.dialect.variable, List: s.dialect.list,
		Substitution: s.frame.substitution, Trigger: s.calls.triggerOfStatement(), Unlocked: s.tx.catalog.Unlocked(),
		DisabledRewrites: s.settings.current.DisabledRewrites, Rechecks: s.tx.rechecks(),
		TriggerFields: plpgsql.TriggerFields, History: &statementHistory{session: s},
		LockView:  s.tx.viewLocker(ctx, resolver),
		Sponsored: s.frame.sponsor() != "", Seal: s.frame.seal, RestrictedKinds: s.settings.current.RestrictedKinds,
	}
}

// build plans a statement, or the one within DECLARE CURSOR or EXPLAIN, for one execution with the given parameter
// values. It returns error 42P02 if the statement refers to a parameter that has no value. source is as in
// buildParameterized.
func (sp *sessionPlanner) build(
	ctx context.Context, n parser.Node, source *prepared, declared []*types.T, values []types.Datum,
) (*cachedPlan, error) {
	c, err := sp.buildParameterized(ctx, n, source, declared, nil, values, nil)
	if err == nil && len(c.plan.Parameters) > len(values) {
		return nil, sp.refuseParameters(ctx, n, source.text)
	}
	return c, err
}

// refuseParameters returns error 42P02 with the position of the first parameter in a statement.
func (sp *sessionPlanner) refuseParameters(ctx context.Context, n parser.Node, text string) error {
	if explained, ok := n.(*parser.Explain); ok {
		n = explained.Statement
	}
	if cursor, ok := n.(*parser.DeclareCursor); ok {
		n = cursor.Query
	}
	c := sp.bindContext(ctx, sp.session.tx.catalog, text, nil)
	c.NoParameters = true
	if _, err := planner.Build(c, n); err != nil {
		return err
	}
	return pgerror.New(pgerror.UndefinedParameter, "there is no parameter $1")
}

// buildParameterized plans a statement and takes the table locks that it needs. The parameter open lists the
// literals to be auto-parameterized, and may be nil. values holds the parameter values for a custom plan, and is nil
// for a generic plan. literals is as in bind.Context. source is the statement that contains n, and supplies the text
// and the hints. It is empty for an internal statement.
func (sp *sessionPlanner) buildParameterized(
	ctx context.Context, n parser.Node, source *prepared, parameters []*types.T, open map[*parser.Constant]int,
	values []types.Datum, literals map[plan.Literal]types.Datum,
) (*cachedPlan, error) {
	s := sp.session
	if err := s.openSchema(ctx); err != nil {
		return nil, err
	}
	explained, planMembers := n.(*parser.Explain)
	if planMembers {
		n = explained.Statement
	}
	declared, cursor := n.(*parser.DeclareCursor)
	if cursor {
		n = declared.Query
	}
	analyzed := s.server.config.Catalog.StatisticsEpoch()
	var call *bind.ProcedureCall
	var footprint *catalog.Footprint
	var pin catalog.Pin
	guarded := false
	built, r, uses, err := s.tx.planAndLock(ctx, func(r catalog.Resolver) (built *plan.Plan, err error) {
		planning := sp.bindContext(ctx, r, source.text, parameters)
		pin = sp.pinOf(source)
		planning.Hints = sp.hintsFor(source, pin)
		planning.AutoParameters, planning.Values, planning.Cursor = open, values, cursor
		planning.PlanMembers, planning.Literals = planMembers, literals
		planning.GuardsHistory = func() { guarded = !s.tx.asOf.IsEmpty() }
		footprint = s.tx.catalog.Record(func() {
			if statement, ok := n.(*parser.CallProcedure); ok {
				call, built, err = planner.BuildCall(planning, statement.Call)
			} else {
				built, err = planner.Build(planning, n)
			}
		})
		return built, err
	})
	if err == nil {
		err = s.checkHistoricalUse(r.relations)
		s.tx.guardsHistory = s.tx.guardsHistory || guarded && built.CallsRoutines
	}
	if err != nil {
		return nil, err
	}
	c := sp.newCachedPlan(built)
	c.lockedRelations, c.uses, c.call, c.footprint = r.lockedRelations, uses, call, footprint
	c.statisticsEpoch.Store(analyzed)
	// An auto-parameterized plan cannot use a partial index or an expression index whose match depends on a literal, as
	// with WHERE status = 'open'. Queries on tables with such indexes are therefore planned with their actual literals.
	c.needsLiterals = built.DependsOnLiterals ||
		len(open) > 0 && built.Tag != plan.TagInsert &&
			slices.ContainsFunc(r.tables, func(t *catalog.Table) bool { return len(t.ComputedColumns()) > 0 })
	if r.uncommitted || pin != sp.pinOf(source) { // The epoch may be later than the pin.
		copied := *built
		copied.Epoch = 0
		c.plan = &copied
	}
	return c, nil
}

// newCachedPlan records the session state on which a new plan depends.
func (sp *sessionPlanner) newCachedPlan(built *plan.Plan) *cachedPlan {
	s := sp.session
	c := &cachedPlan{plan: built, names: s.settings.planNames(), rechecks: s.tx.rechecks()}
	c.readsOnce, c.scansOnce = exec.ReadsOnce(built), exec.ScansOnce(built)
	for _, name := range built.Settings {
		c.settings = append(c.settings, s.settings.value(name))
	}
	return c
}

// resultColumns returns the columns that the client sees, or nil if the statement returns no rows.
func (c *cachedPlan) resultColumns() (columns []plan.ResultColumn) {
	if c.call == nil {
		return resultColumns(c.plan)
	}
	for _, f := range c.call.Routine.Columns {
		columns = append(columns, plan.ResultColumn{Name: f.Name, Type: f.Type})
	}
	return columns
}

func (st *sessionSettings) planNames() planNames {
	s := st.session
	return planNames{
		database: s.request.Database, user: s.CurrentUser(),
		searchPath: st.current.Get(settings.Builtin("search_path")), temporary: s.visibleTemporary(),
		disabled: st.current.Disabled, disabledRewrites: st.current.DisabledRewrites,
		seal: s.frame.seal, restrictedKinds: st.current.RestrictedKinds, sponsor: s.frame.sponsor(),
		forJob: s.functions.InJob(), version: st.current.Version, hints: st.current.EnableHints,
	}
}

// isValid reports whether the session can still use a cached plan, which may be nil.
func (sp *sessionPlanner) isValid(c *cachedPlan) bool {
	s := sp.session
	return !s.settings.current.DiscardCaches && sp.bindingIsCurrent(c) && s.server.statisticsAreCurrent(c)
}

// bindingIsCurrent reports whether the schema and the settings under which a plan was bound are still the session's.
func (sp *sessionPlanner) bindingIsCurrent(c *cachedPlan) bool {
	s := sp.session
	epoch := s.server.config.Catalog.Epoch()
	if s.tx.catalog != nil {
		epoch = s.tx.catalog.Epoch()
	}
	if c == nil || c.plan.Epoch == 0 || epoch == 0 ||
		c.plan.Epoch != epoch && !s.server.config.Catalog.Intact(c.footprint) {
		return false
	}
	for i, name := range c.plan.Settings {
		if s.settings.value(name) != c.settings[i] {
			return false
		}
	}
	return s.settings.names == c.names && c.suitsIsolation(&s.tx)
}

// rechecks reports whether the transaction needs plans for READ COMMITTED. See plan.LockRows.
func (tx *transaction) rechecks() bool { return isolationLevel(tx.isolation) == kvpb.ReadCommitted }

// suitsIsolation reports whether the plan can run at the isolation level of tx.
func (c *cachedPlan) suitsIsolation(tx *transaction) bool {
	return c.plan.ReadOnly || c.rechecks == tx.rechecks()
}

// describe binds a statement without planning it, and returns its result columns and parameter types. As in
// PostgreSQL, it neither evaluates constant expressions nor checks privileges on relations.
func (sp *sessionPlanner) describe(
	ctx context.Context, n parser.Node, text string, parameters []*types.T,
) ([]plan.ResultColumn, []*types.T, error) {
	if err := sp.session.openSchema(ctx); err != nil {
		return nil, nil, err
	}
	p, _, err := sp.session.tx.buildRecorded(ctx, func(r catalog.Resolver) (*plan.Plan, error) {
		c := sp.bindContext(ctx, r, text, parameters)
		c.DescribeOnly = true
		return planner.Build(c, n)
	})
	if err != nil {
		return nil, nil, err
	}
	return resultColumns(p), p.Parameters, nil
}

func errResultTypeChanged() error {
	return pgerror.New(pgerror.FeatureNotSupported, "cached plan must not change result type").
		WithOrigin(pgerror.StaleResultType)
}

// statisticsAreCurrent reports whether none of a plan's tables has been analyzed since the plan was made.
func (s *Server) statisticsAreCurrent(c *cachedPlan) bool {
	m := s.config.Catalog
	before, now := c.statisticsEpoch.Load(), m.StatisticsEpoch()
	if before == now {
		return true
	}
	if m.AnalyzedSince(before, c.tables) {
		return false
	}
	c.statisticsEpoch.Store(now)
	return true
}

// ensurePlan gives p a valid generic plan, and takes the table locks that the plan needs. It tries the statement's own
// plan, then the node's plan cache, and plans the statement only if neither is valid.
func (sp *sessionPlanner) ensurePlan(ctx context.Context, p *prepared) error {
	s := sp.session
	if err := s.openSchema(ctx); err != nil {
		return err
	}
	if sp.isValid(p.cached) && !p.discarded {
		if ok, err := p.cached.lock(ctx, s.tx.catalog); ok || err != nil {
			return err
		}
	}
	key := planKey{
		text: p.cacheText(), dialect: p.syntax, names: s.settings.names, types: typesKey(p.declared),
		rechecks: s.tx.rechecks(),
	}
	if c := s.server.plans.get(key); c != nil && sp.isValid(c) && p.firstLiterals == nil {
		if ok, err := c.lock(ctx, s.tx.catalog); err != nil {
			return err
		} else if ok {
			return s.prepared.setPlan(p, c)
		}
	}
	c, err := sp.planStatement(ctx, p, nil)
	if err != nil {
		return err
	}
	if c.plan.Epoch != 0 && len(p.statement.Text) <= maxCachedText && p.firstLiterals == nil {
		// The size includes the whole query string, because the statement's text in the key is a substring that keeps
		// it in memory.
		s.server.plans.put(key, c, c.plan.Bytes+int64(len(p.text)+len(key.names.searchPath)+len(key.types)))
	}
	return s.prepared.setPlan(p, c)
}

// planStatement makes a custom plan for the given parameter values, or a generic plan if values is nil.
func (sp *sessionPlanner) planStatement(ctx context.Context, p *prepared, values []types.Datum) (*cachedPlan, error) {
	types, open := p.declared, map[*parser.Constant]int(nil)
	switch {
	case p.template != nil:
		open = p.template.parameterized
	case p.described:
		types = p.parameters
	}
	return sp.buildParameterized(ctx, p.statement.AST, p, types, open, values, p.firstLiterals)
}

// genericPlanThreshold is the number of consecutive custom plans that must equal the generic plan before custom
// planning stops.
const genericPlanThreshold = 5

// customPlan plans a portal's statement for its parameter values and returns the operators. It returns nil if the
// generic plan is good enough.
func (sp *sessionPlanner) customPlan(ctx context.Context, p *portal) (*exec.Prepared, error) {
	c := p.prepared.cached
	if !c.wantsCustomPlan() && !c.plan.AwaitsValues {
		return nil, nil
	}
	custom, err := sp.planStatement(ctx, p.prepared, p.parameters)
	if err != nil || !c.plan.ReadsHistory && !sp.differsFromGeneric(ctx, c, custom) {
		return nil, err
	}
	if c.plan.ReadsHistory && !sameColumns(c.resultColumns(), custom.resultColumns()) {
		return nil, pgerror.New(pgerror.FeatureNotSupported, "the query had other result columns at that time").
			WithHint("Name the columns, or write the time as a constant.")
	}
	return exec.Prepare(ctx, sp.session.memory, custom.plan)
}

// wantsCustomPlan reports whether planning for the values of the parameters may still give a better plan than c.
func (c *cachedPlan) wantsCustomPlan() bool {
	return c.plan.ParameterSensitive && c.sameAsGeneric.Load() < genericPlanThreshold
}

// differsFromGeneric compares a custom plan with the generic one, and records the outcome for wantsCustomPlan.
func (sp *sessionPlanner) differsFromGeneric(ctx context.Context, generic, custom *cachedPlan) bool {
	if !custom.plan.Specialized && sp.samePlan(ctx, generic.plan, custom.plan) {
		generic.sameAsGeneric.Add(1)
		return false
	}
	generic.sameAsGeneric.Store(0)
	return true
}

// samePlan reports whether two plans have the same EXPLAIN output. Plans that are too large to print count as
// different.
func (sp *sessionPlanner) samePlan(ctx context.Context, a, b *plan.Plan) bool {
	first, err := explain.Print(ctx, sp.session.types.Budget, a, explain.Options{}, nil)
	if err != nil {
		return false
	}
	second, err := explain.Print(ctx, sp.session.types.Budget, b, explain.Options{}, nil)
	return err == nil && slices.Equal(first, second)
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
	dialect syntax
	names   planNames
	types   string
	// rechecks is cachedPlan.rechecks.
	rechecks bool
}
