// Package planning plans statements with the schema, the rights and the settings of a session, takes the table locks
// that the plans need, and keeps the node's plan cache.
//
// Sessions share a Cached plan. Before each use, Planner.IsValid compares it with the session's schema, names, settings
// and statistics, and Cached.Lock takes its locks. Planner.Choose then decides whether it suits the values of the
// parameters. A plan that uses uncommitted definitions is never shared.
package planning

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/session/auditor"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/dialect"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/vacuum"
)

// Planner plans statements with the schema, rights and settings of a session, and decides whether it may use a
// cached plan.
type Planner struct {
	Cache      *Cache
	Manager    *catalog.Manager
	RowChanges *rowfeed.Source
	Vacuum     *vacuum.Service
	Memory     *limit.Memory
	Types      *types.Context
	Notices    *client.Notices
	Settings   *scope.Settings
	Scope      *scope.Scope
	Tx         *transaction.Transaction
	Guard      *privilege.Guard
	Audit      *auditor.Auditor
	Env        *execution.Environment
	Dialect    dialect.Hooks

	// CurrentKey and TriggerFields are passed to bind.Context.
	CurrentKey    func(ctx context.Context, cursor string, table *catalog.Table) ([]types.Datum, error)
	TriggerFields func(body string) (names []string, ok bool)

	// Substitution holds the variables of a routine while one of its statements is being bound, and is nil otherwise.
	Substitution *bind.Substitution
}

// Request says what to plan.
type Request struct {
	Node parser.Node
	// Source is the statement that contains Node, and supplies the text and the hints. It is empty for an internal
	// statement.
	Source *Source
	// Types holds the types of the parameters. A missing or nil one is inferred.
	Types []*types.T
	// Values holds the values of the parameters for a custom plan, and is nil for a generic plan.
	Values []types.Datum
	// Findings is set for a corrected plan.
	Findings *plan.Findings
	// Open lists the literals to be auto-parameterized, and Literals is as in bind.Context. Both may be nil.
	Open     map[*parser.Constant]int
	Literals map[plan.Literal]types.Datum
}

// TriggerOfStatement returns the event of the trigger function whose statement is being bound, or nil.
func (pl *Planner) TriggerOfStatement() *types.TriggerEvent {
	if pl.Substitution == nil {
		return nil
	}
	return pl.Tx.Trigger()
}

// CurrentType returns the current definition of a type that a prepared statement refers to. For example, an enum may
// have gained labels since the statement was prepared. t may be nil.
func (pl *Planner) CurrentType(t *types.T) *types.T {
	if t == nil || !catalog.IsUserDefined(t) {
		return t
	}
	pl.Tx.Open()
	return pl.Tx.Catalog.TypeSet().Current(t)
}

// BindContext returns the context in which a statement of this session is bound and optimized.
func (pl *Planner) BindContext(
	ctx context.Context, resolver catalog.Resolver, text string, parameters []*types.T,
) *bind.Context {
	parameters = slices.Clone(parameters)
	for i, t := range parameters {
		parameters[i] = pl.CurrentType(t)
	}
	return &bind.Context{
		Ctx: ctx, Resolver: resolver, Types: pl.Types, ParameterTypes: parameters, Text: text,
		StoredGrammar: postgres.StoredGrammar, BodyGrammar: schemachange.BodyGrammar,
		ParseExpression: pl.parseExpression, Rights: pl.Guard.RightsOf, Disabled: pl.Settings.Current.Disabled,
		CurrentKey: pl.CurrentKey, Variable: pl.Dialect.Variable, List: pl.Dialect.List,
		Substitution: pl.Substitution, Trigger: pl.TriggerOfStatement(), Unlocked: pl.Tx.Catalog.Unlocked(),
		DisabledRewrites: pl.Settings.Current.DisabledRewrites, Rechecks: pl.Tx.Rechecks(),
		TriggerFields: pl.TriggerFields, History: &statementHistory{planner: pl},
		LockView: pl.viewLocker(ctx, resolver), Transient: true,
		Sponsored: pl.Scope.Sponsor() != "", Seal: pl.Scope.Seal, RestrictedKinds: pl.Settings.Current.RestrictedKinds,
	}
}

// bindRequest is BindContext for a request.
func (pl *Planner) bindRequest(ctx context.Context, r catalog.Resolver, request *Request) *bind.Context {
	c := pl.BindContext(ctx, r, request.Source.Text, request.Types)
	c.AutoParameters, c.Literals = request.Open, request.Literals
	c.Values, c.Findings = request.Values, request.Findings
	return c
}

// PlanOnce plans a statement, or the one within DECLARE CURSOR or EXPLAIN, for one execution with the given parameter
// values. It returns error 42P02 if the statement refers to a parameter that has no value. source is as in
// Request.
func (pl *Planner) PlanOnce(
	ctx context.Context, n parser.Node, source *Source, declared []*types.T, values []types.Datum,
) (*Cached, error) {
	c, err := pl.Plan(ctx, &Request{Node: n, Source: source, Types: declared, Values: values})
	if err == nil && len(c.Plan.Parameters) > len(values) {
		return nil, pl.RefuseParameters(ctx, n, source.Text)
	}
	return c, err
}

// RefuseParameters returns error 42P02 with the position of the first parameter in a statement.
func (pl *Planner) RefuseParameters(ctx context.Context, n parser.Node, text string) error {
	if explained, ok := n.(*parser.Explain); ok {
		n = explained.Statement
	}
	if cursor, ok := n.(*parser.DeclareCursor); ok {
		n = cursor.Query
	}
	c := pl.BindContext(ctx, pl.Tx.Catalog, text, nil)
	c.NoParameters = true
	if _, err := planner.Build(c, n); err != nil {
		return err
	}
	return pgerror.New(pgerror.UndefinedParameter, "there is no parameter $1")
}

// Plan plans a statement and takes the table locks that it needs. It returns the errors of binding and of
// waiting for a lock.
func (pl *Planner) Plan(ctx context.Context, request *Request) (*Cached, error) {
	n, source := request.Node, request.Source
	if err := pl.Tx.OpenSchema(ctx); err != nil {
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
	analyzed := pl.Manager.StatisticsEpoch()
	var call *bind.ProcedureCall
	var footprint *catalog.Footprint
	var pin catalog.Pin
	guarded := false
	built, r, uses, err := pl.planAndLock(ctx, func(r catalog.Resolver) (built *plan.Plan, err error) {
		planning := pl.bindRequest(ctx, r, request)
		pin = pl.pinOf(source)
		planning.Hints = pl.hintsFor(source, pin)
		planning.Cursor, planning.PlanMembers = cursor, planMembers
		planning.GuardsHistory = func() { guarded = !pl.Tx.AsOf.IsEmpty() }
		footprint = pl.Tx.Catalog.Record(func() {
			if statement, ok := n.(*parser.CallProcedure); ok {
				call, built, err = planner.BuildCall(planning, statement.Call)
			} else {
				built, err = planner.Build(planning, n)
			}
		})
		return built, err
	})
	if err == nil {
		err = pl.Guard.CheckHistoricalUse(r.relations)
		pl.Tx.GuardsHistory = pl.Tx.GuardsHistory || (guarded && built.CallsRoutines)
	}
	if err != nil {
		return nil, err
	}
	c := pl.NewCachedPlan(built)
	c.lockedRelations, c.Uses, c.Call, c.footprint = r.lockedRelations, uses, call, footprint
	if c.rechecks {
		c.Spans = r.snapshotSpans(built)
	}
	c.statisticsEpoch.Store(analyzed)
	c.findings = request.Findings
	if !c.findings.IsEmpty() && !c.findings.Guess && call == nil && !planMembers {
		if c.Advice, err = pl.advise(ctx, n, request, built); err != nil {
			return nil, err
		}
	}
	if r.uncommitted || pin != pl.pinOf(source) { // The epoch may be later than the pin.
		copied := *built
		copied.Epoch = 0
		c.Plan = &copied
	}
	return c, nil
}

// Describe binds a statement without planning it, and returns its result columns and parameter types. As in
// PostgreSQL, it neither evaluates constant expressions nor checks privileges on relations. It returns the errors of
// binding.
func (pl *Planner) Describe(
	ctx context.Context, n parser.Node, text string, parameters []*types.T,
) ([]plan.ResultColumn, []*types.T, error) {
	if err := pl.Tx.OpenSchema(ctx); err != nil {
		return nil, nil, err
	}
	p, _, err := pl.buildRecorded(ctx, func(r catalog.Resolver) (*plan.Plan, error) {
		c := pl.BindContext(ctx, r, text, parameters)
		c.DescribeOnly = true
		return planner.Build(c, n)
	})
	if err != nil {
		return nil, nil, err
	}
	return resultColumns(p), p.Parameters, nil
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

// ReportPlan reports on the hints of a plan that is about to run, and implements the setting debug_print_plan.
func (pl *Planner) ReportPlan(p *plan.Plan) {
	pl.ReportHints(&p.Hinting)
	if pl.Settings.Current.PrintPlan {
		pl.Notices.Send("LOG", pgerror.New(pgerror.SuccessfulCompletion, "plan:").WithDetail("%s", p.Dump()))
	}
}

// EstimatedTables returns the tables whose columns a plan uses, including those of earlier times.
func EstimatedTables(p *plan.Plan) (tables []*catalog.Table) {
	seen := map[*catalog.Table]bool{}
	for _, step := range p.Statements() {
		for _, m := range step.Metadata {
			if m.Source != nil && !seen[m.Source] {
				seen[m.Source] = true
				tables = append(tables, m.Source)
			}
		}
	}
	return tables
}

// ModifiesRows reports whether a plan inserts, updates or deletes rows.
func ModifiesRows(n plan.Node) bool {
	switch n.(type) {
	case *plan.Insert, *plan.Update, *plan.Delete:
		return true
	}
	for _, input := range n.Inputs() {
		if ModifiesRows(input) {
			return true
		}
	}
	return false
}

// TagNames has the command name for each plan.Tag.
var TagNames = [...]string{
	plan.TagSelect: "SELECT", plan.TagInsert: "INSERT", plan.TagUpdate: "UPDATE", plan.TagDelete: "DELETE",
	plan.TagMerge: "MERGE",
}

// WritingName returns PostgreSQL's name for a statement in the error of a read-only transaction.
func WritingName(n parser.Node, p *plan.Plan) string {
	if q, ok := n.(*parser.Select); ok && p.Tag == plan.TagSelect && len(q.Locks) > 0 {
		switch q.Locks[0].Strength {
		case parser.ForKeyShare:
			return "SELECT FOR KEY SHARE"
		case parser.ForShare:
			return "SELECT FOR SHARE"
		case parser.ForNoKeyUpdate:
			return "SELECT FOR NO KEY UPDATE"
		default:
			return "SELECT FOR UPDATE"
		}
	}
	return TagNames[p.Tag]
}

// RowTypeOf returns the record type of a statement's rows.
func RowTypeOf(columns []plan.ResultColumn) *types.T {
	fields := make([]types.Field, len(columns))
	for i, c := range columns {
		fields[i] = types.Field{Name: c.Name, Type: c.Type}
	}
	return types.RecordOf(fields)
}
