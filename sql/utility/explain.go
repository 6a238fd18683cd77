package utility

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/advisor"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/explain"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/parameter"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// explainColumns returns the one result column of EXPLAIN, whose type depends on the FORMAT option.
func explainColumns(n *parser.Explain) []plan.ResultColumn {
	column := parameter.TextColumn("QUERY PLAN")
	for _, o := range n.Options {
		if o.Name != "format" {
			continue
		}
		switch strings.ToLower(o.Value) {
		case "json":
			column.Type = types.JSON
		case "xml":
			column.Type = types.XML
		default:
			column.Type = types.Text
		}
	}
	return []plan.ResultColumn{column}
}

// explainOptions reads the options of EXPLAIN.
func explainOptions(list []parser.Option, text string) (o explain.Options, err error) {
	o.Costs, o.Timing = true, true
	summary, measured := false, ""
	for _, w := range list {
		on := true
		if w.HasValue && w.Name != "format" && w.Name != "serialize" {
			var ok bool
			if on, ok = settings.ParseBool(w.Value); !ok {
				return o, pgerror.Newf(pgerror.Syntax, "%s requires a Boolean value", w.Name)
			}
		}
		if on && (w.Name == "wal" || w.Name == "timing") {
			measured = strings.ToUpper(w.Name)
		}
		switch w.Name {
		case "analyze":
			o.Analyze = on
		case "verbose":
			o.Verbose = on
		case "costs":
			o.Costs = on
		case "timing":
			o.Timing = on
		case "summary":
			o.Summary, summary = on, true
		case "buffers":
			o.Buffers = on
		case "recommend":
			o.Recommend = on
		case "hints":
			o.Hints = on
		case "distsql":
			o.DistSQL = on
		case "generic_plan":
			o.Generic = on
		case "memory":
			o.Memory = on
		case "serialize":
			switch format := cmp.Or(w.Value, "text"); format {
			case "none", "off":
				o.Serialization = nil
			case "text", "binary":
				o.Serialization, measured = &explain.Serialization{Format: format}, "SERIALIZE"
			default:
				return o, errExplainValue(w, text)
			}
		case "wal", "settings":
			// These options are accepted and ignored, because Cairn has nothing to report for them.
		case "format":
			switch strings.ToLower(w.Value) {
			case "text":
			case "json":
				o.Format = explain.JSONFormat
			case "yaml":
				o.Format = explain.YAMLFormat
			case "xml":
				o.Format = explain.XMLFormat
			default:
				return o, errExplainValue(w, text)
			}
		default:
			return o, pgerror.Newf(pgerror.Syntax, "unrecognized EXPLAIN option \"%s\"", w.Name).
				WithPosition(parser.Character(text, w.Position))
		}
	}
	if measured != "" && !o.Analyze {
		return o, pgerror.Newf(pgerror.InvalidParameterValue, "EXPLAIN option %s requires ANALYZE", measured)
	}
	if o.Generic && o.Analyze {
		return o, pgerror.New(pgerror.InvalidParameterValue,
			"EXPLAIN options ANALYZE and GENERIC_PLAN cannot be used together")
	}
	if o.Generic && o.DistSQL {
		return o, pgerror.Unsupported("EXPLAIN with both DISTSQL and GENERIC_PLAN")
	}
	if !summary {
		o.Summary = o.Analyze
	}
	return o, nil
}

func errExplainValue(o parser.Option, text string) error {
	return pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized value for EXPLAIN option \"%s\": \"%s\"", o.Name,
		o.Value).WithPosition(parser.Character(text, o.Position))
}

// runExplain runs EXPLAIN.
func (u *Runner) runExplain(
	ctx context.Context, n *parser.Explain, p *statement.Prepared, parameters []types.Datum, out *execution.Output,
) error {
	options, err := explainOptions(n.Options, p.Text)
	if err != nil {
		return err
	}
	statement, began := n.Statement, time.Now()
	declared, source := p.Declared, &p.Source
	var c *planning.Cached
	if e, ok := statement.(*parser.Execute); ok {
		q, arguments, err := u.Statements.BindExecute(ctx, e)
		if err != nil {
			return err
		}
		source, statement, declared, parameters = &q.Source, q.Statement.AST, q.Parameters, arguments.Values
		u.Planner.Substitution = nil // The variables of a routine are not visible to a prepared statement.
		if !options.Generic {
			if c, err = u.planOfExecute(ctx, q, parameters); err != nil {
				return err
			}
		}
	}
	if c, ok := statement.(*parser.DeclareCursor); ok {
		statement = c.Query
	}
	if c, ok := statement.(*parser.CreateTable); ok && c.As != nil && !options.Analyze {
		statement = c.As
	}
	if c, ok := statement.(*parser.CreateView); ok && c.Materialized && !options.Analyze {
		statement = c.Query
	}
	if !bind.IsPlanned(statement) {
		return pgerror.Unsupported("EXPLAIN of this statement")
	}
	explained := &parser.Explain{Statement: statement}
	if options.Generic {
		parameters, u.Planner.Substitution = nil, nil
		c, err = u.Planner.Plan(ctx, &planning.Request{Node: explained, Source: source, Types: declared})
	} else if c == nil {
		c, err = u.Planner.PlanToExplain(ctx, explained, source, declared, parameters)
	}
	if err != nil {
		return err
	}
	values := parameters
	if !options.Generic {
		if statement == n.Statement && len(parameters) == 0 {
			if c, values, err = u.planOfLiterals(ctx, source, c); err != nil {
				return err
			}
		}
		options.Remains = u.remainingMembers(ctx, values)
	}
	options.Planning, options.PlanBytes = time.Since(began), c.Plan.Bytes
	for _, t := range append(planning.EstimatedTables(c.Plan), c.Tables...) { // The estimates reveal common values.
		if err := u.Audit.AuditAccess(t, catalog.StatisticsAccess); err != nil {
			return err
		}
	}
	if err := u.Tx.CheckNotScanned(c.Uses); err != nil {
		return err
	}
	planning := u.Planner.BindContext(ctx, u.Tx.Catalog, p.Text, declared)
	planning.Values, planning.Hints, planning.Findings = parameters, c.Plan.Hints, c.Findings()
	u.Planner.ReportHints(&c.Plan.Hinting)
	var notice func(*pgerror.Error)
	if !u.Tx.InRoutine() && u.Notices.Wants("NOTICE") {
		notice = func(e *pgerror.Error) { u.Notices.Send("NOTICE", e) }
	}
	if err := advisor.AddToExplain(ctx, planning, statement, c.Plan, &options, notice); err != nil {
		return err
	}
	var stats func(plan.Node) *plan.ActualStats
	if options.Analyze {
		if stats, err = u.runWithStatistics(ctx, c.Plan, values, &options); err != nil {
			return err
		}
	}
	if options.DistSQL {
		env := u.Env.New(values)
		q, err := exec.Build(ctx, env, c.Plan)
		if err != nil {
			return err
		}
		options.Distribution = func(n plan.Node) [][2]string { return q.Distribution(ctx, n) }
	}
	lines, err := explain.Print(ctx, u.Types.Budget, c.Plan, options, stats)
	if err != nil {
		return err
	}
	var rows [][]types.Datum
	for _, line := range lines {
		rows = append(rows, []types.Datum{types.String(line)})
	}
	columns := explainColumns(n)
	out.SendColumns(columns)
	return out.SendRows(columns, rows)
}

// planOfExecute returns the plan with which a prepared statement would run. It returns nil if that reads a hierarchy,
// because it would then lack the plans of the members.
func (u *Runner) planOfExecute(
	ctx context.Context, p *statement.Prepared, values []types.Datum,
) (*planning.Cached, error) {
	if err := u.Statements.EnsurePlan(ctx, p); err != nil {
		return nil, err
	}
	isParent := func(t *catalog.Table) bool { return t.Hierarchy != nil }
	if slices.ContainsFunc(planning.EstimatedTables(p.Cached.Plan), isParent) {
		return nil, nil
	}
	return u.Statements.ChoosePlan(ctx, p, values)
}

// planOfLiterals returns the plan with which the statement in the EXPLAIN source would run as a simple query, and the
// values of its parameters. That is own, which was made for its literals, unless the node has cached another one for
// similar literals.
func (u *Runner) planOfLiterals(
	ctx context.Context, source *planning.Source, own *planning.Cached,
) (*planning.Cached, []types.Datum, error) {
	if own.Plan.Hints != nil || !source.Syntax.IsPostgres() || u.Tx.InRoutine() {
		return own, nil, nil
	}
	text := strings.Trim(source.Explained().Statement.Text, "; \t\r\n")
	p, values, err := u.Statements.FindParameterized(ctx, text)
	if p == nil && err == nil {
		p, values, err = u.Statements.FindParameterized(ctx, text+";")
	}
	if p == nil {
		return own, nil, err
	}
	cached, err := u.planOfExecute(ctx, p, values)
	if cached == nil || cached.Plan.PlanID == own.Plan.PlanID {
		return own, nil, err
	}
	return cached, values, nil
}

// remainingMembers returns the function for explain.Options.Remains. After an error, all members remain.
func (u *Runner) remainingMembers(ctx context.Context, parameters []types.Datum) func(*plan.Append, int) bool {
	remaining := map[*plan.Append]map[catalog.ID]bool{}
	return func(n *plan.Append, i int) bool {
		if len(n.Pruning) == 0 {
			return true
		}
		if remaining[n] == nil {
			env := u.Env.New(parameters)
			ids, err := exec.RemainingPartitions(ctx, env, n)
			if err != nil {
				ids = n.MemberIDs
			}
			remaining[n] = map[catalog.ID]bool{}
			for _, id := range ids {
				remaining[n][id] = true
			}
		}
		return remaining[n][n.MemberIDs[i]]
	}
}

// runWithStatistics runs a plan for EXPLAIN ANALYZE. It returns a function that yields the runtime statistics of each
// plan node.
func (u *Runner) runWithStatistics(
	ctx context.Context, plan *plan.Plan, parameters []types.Datum, o *explain.Options,
) (func(plan.Node) *plan.ActualStats, error) {
	if err := u.Tx.BeginStatement(ctx); err != nil {
		return nil, err
	}
	if err := u.Tx.CheckPlanWritable(ctx, plan, planning.TagNames[plan.Tag]); err != nil {
		return nil, err
	}
	if plan.ReadOnly || u.Tx.ReadOnly || u.Tx.Rechecks() {
		if err := u.Tx.TakeCertainSnapshot(ctx); err != nil {
			return nil, err
		}
	}
	u.Tx.Statements++
	env := &exec.Env{Parameters: parameters, Statistics: true}
	u.Env.Fill(env)
	began := time.Now()
	q, err := exec.Build(ctx, env, plan)
	if err != nil {
		return nil, err
	}
	defer func() { _ = q.Close() }()
	if o.Serialization == nil {
		_, err = q.Run(ctx)
	} else {
		err = u.serialize(ctx, q, plan.Columns, o.Serialization)
	}
	if err != nil {
		return nil, err
	}
	o.Execution, o.Triggers = time.Since(began), q.Triggers()
	return q.Actual, nil
}

// serialize runs a query, and measures the conversion of its rows to the messages that a client would receive.
func (u *Runner) serialize(
	ctx context.Context, q *exec.Query, columns []plan.ResultColumn, measured *explain.Serialization,
) error {
	const rowHeaderBytes, lengthBytes = 2, 4
	var value []byte
	q.Expect(0)
	err := q.Open(ctx)
	for err == nil {
		var b *vector.Batch
		b, err = q.Next(ctx)
		if b == nil {
			break
		}
		began := time.Now()
		for i := range b.Length {
			measured.Bytes += rowHeaderBytes
			for k := 0; k < len(columns) && err == nil; k++ {
				switch d := b.Columns[k].Datum(b.Row(i)); {
				case d.Null:
					value = value[:0]
				case measured.Format == "binary":
					value, err = types.AppendBinary(value[:0], columns[k].Type, d)
				default:
					value = types.AppendText(value[:0], u.Types, columns[k].Type, d)
				}
				measured.Bytes += int64(lengthBytes + len(value))
			}
		}
		measured.Time += time.Since(began)
	}
	return err
}
