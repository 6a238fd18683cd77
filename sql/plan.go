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

// cachedPlan is a plan with what it was made under. It is immutable.
type cachedPlan struct {
	plan   *plan.Plan
	tables []*catalog.Table
	// uses are those that it writes or locks rows of.
	uses []catalog.TableUse
	// names is where the session's names led to, settings the values of
	// plan.Settings.
	names    planNames
	settings []string
	// agreed is how many plans in a row that were made for certain values were the same.
	agreed atomic.Int32
	// analyzed is up to which Manager.StatisticsEpoch nothing new was learned of tables.
	analyzed atomic.Uint64
	// streams says that a result has outgrown the connection's buffer. See secureSnapshot.
	streams atomic.Bool
	// literal: another plan may be better for the values of the text's own literals.
	literal bool
}

// planNames are the parts of a session that decide what names mean, and what plans
// do without.
type planNames struct {
	database, user, searchPath, temporary string
	disabled                              plan.Methods
}

// prepared is a statement of one session: named, unnamed, or of a simple
// query's text that came again.
type prepared struct {
	name       string
	text       string // the text that the statement's positions refer to
	statement  parser.Statement
	dialect    dialect    // that it was read in
	made       int64      // when, a timestamptz
	fromSQL    bool       // PREPARE made it
	declared   []*types.T // parameter types as the client gave them
	parameters []*types.T
	columns    []plan.ResultColumn // nil: returns no rows
	// checked: parameters and columns are known.
	checked bool
	// genericRuns and customRuns count the executions with the cached plan and with a plan of their own.
	genericRuns, customRuns int64

	// open is set for a text that stands for all of its shape: the values of its open
	// literals are those of the text that runs.
	open *textEntry

	cached     *cachedPlan
	executable *exec.Prepared // of cached
	busy       bool           // a portal runs executable
	cursorPlan *cachedPlan    // see planAsCursor

	// kept is set while the statement is in Session.prepared or Session.texts. treeBytes is the size of one in
	// Session.prepared without its plan. bytes and idleBytes are its parts of Session.held and Session.idleBytes.
	kept                        bool
	treeBytes, bytes, idleBytes int64
}

// planned reports whether the statement is one that opt plans.
func (p *prepared) planned() bool { return isPlanned(p.statement.AST) }

func isPlanned(n parser.Node) bool {
	switch n.(type) {
	case *parser.Select, *parser.SetOperation, *parser.Values, *parser.Insert, *parser.Update, *parser.Delete,
		*parser.Merge:
		return true
	}
	return false
}

// recorder is a resolver that notes which tables a plan is made with.
type recorder struct {
	catalog.Resolver
	tables []*catalog.Table
	// uncommitted: one of them was changed by this transaction.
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

// cacheText is what the plan cache knows the statement by.
func (p *prepared) cacheText() string {
	if p.open != nil {
		return p.open.key
	}
	return p.statement.Text
}

// currentType returns a type that a prepared statement has kept as the catalog defines it now: an enum may have other
// labels than when the statement was prepared. t may be nil.
func (s *Session) currentType(t *types.T) *types.T {
	if t == nil || !catalog.IsUserDefined(t) {
		return t
	}
	s.open()
	return s.tx.catalog.TypeSet().Current(t)
}

// planContext is what opt needs to plan a statement of this session.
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

// buildPlan plans a tree, or the query of a DECLARE CURSOR, for one execution with the given parameter values. It
// returns error 42P02 if the tree refers to a parameter that has no value.
func (s *Session) buildPlan(
	ctx context.Context, n parser.Node, text string, declared []*types.T, values []types.Datum,
) (*cachedPlan, error) {
	c, err := s.buildOpenPlan(ctx, n, text, declared, nil, values)
	if err == nil && len(c.plan.Parameters) > len(values) {
		return nil, s.refuseParameters(ctx, n, text)
	}
	return c, err
}

// refuseParameters returns error 42P02 with the position of the first parameter in a tree.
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

// buildOpenPlan plans a tree some of whose constants are open. values are those that the
// plan's parameters will have, if that is known.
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
	// Whether a partial index has what is looked for depends on them.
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

// usable reports whether a plan holds for the session as it is.
func (s *Session) usable(c *cachedPlan) bool { return s.boundAlike(c) && s.stillAnalyzed(c) }

// boundAlike reports whether the schema and the settings under which a plan was bound are still the session's.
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

// stillAnalyzed reports whether what is known of a plan's tables is what it was made by.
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

// currentPlan makes sure that p has a plan that holds now.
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
		// The key refers to the whole query string.
		s.server.plans.put(key, c, c.plan.Bytes+int64(len(p.text)+len(key.names.searchPath)+len(key.types)))
	}
	return s.adopt(p, c)
}

// planStatement plans a statement, for certain values of its parameters if there are any.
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

// enoughAgreed is after how many plans for certain values that were no others the plan for
// all values is taken to be good enough.
const enoughAgreed = 5

// planForValues returns operators of a plan that is made for the portal's parameters, where
// that may be worth it; nil: the statement's will do.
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

// samePlan reports whether EXPLAIN prints two plans alike. Plans that are too large to print count as different.
func (s *Session) samePlan(ctx context.Context, a, b *plan.Plan) bool {
	first, err := explain.Print(ctx, s.types.Budget, a, explain.Options{}, nil)
	if err != nil {
		return false
	}
	second, err := explain.Print(ctx, s.types.Budget, b, explain.Options{}, nil)
	return err == nil && slices.Equal(first, second)
}

// planAsCursor returns operators for a portal that locks rows and is fetched in parts. Like a cursor, it cannot start
// again when it meets a concurrently updated row, so it needs a cursor's plan, which rechecks such a row.
func (s *Session) planAsCursor(ctx context.Context, p *portal) (*exec.Prepared, error) {
	query, ok := p.prepared.statement.AST.(*parser.Select)
	if !ok || len(query.Locks) == 0 || p.prepared.open != nil {
		return s.planForValues(ctx, p)
	}
	c := p.prepared.cursorPlan
	if !s.usable(c) {
		// Drivers set a row limit to fetch a single row too, so the plan is kept unless it depends on the parameters.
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

// adopt makes c the plan of p.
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

// resultColumns are the columns that the client sees, nil if there are no rows.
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

// planKey says for which statements a plan is.
type planKey struct {
	text    string
	dialect dialect
	names   planNames
	types   string
}
