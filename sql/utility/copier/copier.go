// Package copier moves rows into tables and out of queries, for COPY and for the jobs that import and export data.
// Package copyio has the data formats.
package copier

import (
	"context"

	"github.com/cairndb/cairn/sql/bulkio/copyio"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/session/activity"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/control"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/privilege"
	"github.com/cairndb/cairn/sql/session/statement"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/sql/utility/ddl"
	"github.com/cairndb/cairn/txn"
)

// Copier runs the COPY statements, the imports and the exports of a session.
type Copier struct {
	DB       *txn.DB
	Account  *limit.Account
	Client   client.Connection
	Types    *types.Context
	Notices  *client.Notices
	Activity *activity.Activity
	Tx       *transaction.Transaction
	Guard    *privilege.Guard
	Env      *execution.Environment
	Planner  *planning.Planner
	Control  *control.Control
	DDL      *ddl.Changer
}

// Run runs COPY. It returns error 0A000 for a file or a program, class 22 for bad data, and the errors of the statement
// that it stands for.
func (cp *Copier) Run(ctx context.Context, n *parser.Copy, p *statement.Prepared) (client.CommandTag, error) {
	tag := client.CommandTag{Name: "COPY", Counted: true}
	switch {
	case n.Program:
		return tag, pgerror.Unsupported("COPY … PROGRAM").WithHint("Use psql's \\copy.")
	case n.File != "":
		return tag, pgerror.Unsupported("COPY with a file on the server").
			WithHint("Use STDIN or STDOUT, or psql's \\copy.")
	}
	format, err := copyio.ParseOptions(n, p.Text)
	if err != nil {
		return tag, err
	}
	if n.From {
		tag.Rows, err = cp.copyFrom(ctx, n, format, p)
	} else {
		tag.Rows, err = cp.copyTo(ctx, n, format, p)
	}
	return tag, err
}

// copyColumns resolves the column list of a COPY. An empty list means all visible columns that are not generated.
func copyColumns(t *catalog.Table, names []string, from bool) ([]*catalog.Column, error) {
	var columns []*catalog.Column
	if len(names) == 0 {
		for _, c := range t.VisibleColumns() {
			if c.Generated == "" {
				columns = append(columns, c)
			}
		}
		return columns, nil
	}
	seen := make(map[string]bool)
	for _, name := range names {
		c := t.ColumnNamed(name)
		switch {
		case c == nil || c.Hidden:
			return nil, pgerror.Newf(pgerror.UndefinedColumn, "column \"%s\" of relation \"%s\" does not exist",
				name, t.Name)
		case seen[name]:
			return nil, pgerror.Newf(pgerror.DuplicateColumn, "column \"%s\" specified more than once", name)
		case c.Generated != "" && from:
			return nil, pgerror.Newf(pgerror.InvalidColumnReference, "column \"%s\" is a generated column", name).
				WithDetail("Generated columns cannot be used in COPY.")
		}
		seen[name] = true
		columns = append(columns, c)
	}
	return columns, nil
}

// copyFrom runs COPY table FROM STDIN and returns the number of rows.
func (cp *Copier) copyFrom(
	ctx context.Context, n *parser.Copy, format *copyio.Format, p *statement.Prepared,
) (int64, error) {
	var in *copyio.Reader
	meter, end := cp.Activity.BeginProgress(catalog.Progress{Command: "COPY FROM"})
	defer end()
	receive := func() ([]byte, error) {
		data, err := cp.Client.CopyInData()
		meter.Add(0, len(data))
		return data, err
	}
	open := func(t *catalog.Table, columns []*catalog.Column) (copyio.Source, error) {
		if err := format.Resolve(t, columns); err != nil {
			return nil, err
		}
		cp.Tx.PreventRetry()
		meter.Update(func(p *catalog.Progress) { p.Relation = t.ID })
		in = copyio.NewReader(cp.IOEnv(), format, t, columns, receive)
		for i, c := range columns {
			rules, err := cp.columnRules(ctx, c, format)
			if err != nil {
				return nil, err
			}
			in.SetRules(i, rules)
		}
		if n.Where == nil && !t.Triggers.MayFire(catalog.OnInsert) && !t.IsPartitioned() {
			in.StopAtNull()
		}
		return meteredSource{in, meter}, cp.Client.CopyIn(len(columns), format.Binary())
	}
	rows, err := cp.Insert(ctx, n, p.Text, false, open)
	if err != nil {
		return 0, err
	}
	// The client may send more data after the end marker \., which must be read and ignored.
	if err := in.Finish(); err != nil {
		return 0, in.Locate(cp.Control.ClientError(ctx, err))
	}
	return rows, nil
}

func (cp *Copier) columnRules(ctx context.Context, c *catalog.Column, f *copyio.Format) (copyio.ColumnRules, error) {
	text, err := catalog.DefaultOf(ctx, cp.Tx.Catalog, c)
	rules := copyio.ColumnRules{HasDefault: text != ""}
	if err != nil || !f.SkipsInvalid() || !c.Type.HasDomain() {
		return rules, err
	}
	var callsRoutines bool
	rules.Check, callsRoutines, err = cp.Planner.DomainCheck(ctx, c.Type)
	if callsRoutines { // The reader runs ahead of the writes, which such a function must see.
		return rules, pgerror.Unsupported("ON_ERROR with a domain whose constraint calls a user-defined function")
	}
	return rules, err
}

// meteredSource counts the rows of a COPY FROM for pg_stat_progress_copy.
type meteredSource struct {
	*copyio.Reader
	meter *catalog.ProgressMeter
}

// Next implements copyio.Source.
func (m meteredSource) Next(ctx context.Context) (*vector.Batch, error) {
	b, err := m.Reader.Next(ctx)
	if b != nil {
		m.meter.Add(b.Length, 0)
		m.meter.Update(func(p *catalog.Progress) { p.Skipped = m.Skipped() })
	}
	return b, err
}

// Insert inserts the rows of a COPY FROM with the given text, and returns their number. If authorized is set, a
// superuser has asked for the rows, and neither privileges nor policies apply to the table. It returns the errors of
// INSERT and of the source, with the line in their context.
func (cp *Copier) Insert(
	ctx context.Context, n *parser.Copy, text string, authorized bool, open copyio.OpenSource,
) (int64, error) {
	if err := cp.Tx.BeginStatement(ctx); err != nil {
		return 0, err
	}
	var table *catalog.Table
	var columns []*catalog.Column
	build := func(r catalog.Resolver, t *catalog.Table) (*plan.Plan, error) {
		c := cp.Planner.BindContext(ctx, r, text, nil)
		if authorized {
			c.Authorized = t.ID
		}
		return planner.BuildCopyFrom(c, t, columns, n)
	}
	insert, err := cp.Planner.PlanWith(ctx, func(r catalog.Resolver) (_ *plan.Plan, err error) {
		if table, err = cp.target(ctx, n.Table, r); err != nil {
			return nil, err
		}
		if columns, err = copyColumns(table, n.Columns, true); err != nil {
			return nil, err
		}
		return build(r, table)
	})
	if err != nil {
		return 0, err
	}
	if err := cp.Tx.CheckPlanWritable(ctx, insert, "COPY FROM"); err != nil {
		return 0, err
	}
	in, err := open(table, columns)
	if err != nil {
		return 0, err
	}
	rows, err := cp.runInsert(ctx, insert, table, in, func(t *catalog.Table) (*plan.Plan, error) {
		return build(cp.Tx.Catalog, t)
	})
	if err != nil {
		return 0, in.Locate(cp.Control.ClientError(ctx, err))
	}
	return rows, nil
}

// target resolves the table of a COPY FROM.
func (cp *Copier) target(ctx context.Context, name *parser.TableName, r catalog.Resolver) (*catalog.Table, error) {
	relation, err := cp.Guard.ResolveRelation(ctx, name, r.Relation)
	if err != nil {
		return nil, err
	}
	if v, ok := relation.(*catalog.View); ok {
		if !v.Triggers.HasRowTrigger(catalog.InsteadOf, catalog.OnInsert) {
			return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot copy to view \"%s\"", v.Name).
				WithHint("To enable copying to a view, provide an INSTEAD OF INSERT trigger.")
		}
		return v.AsTable(), nil
	}
	table, ok := relation.(*catalog.Table)
	if !ok || table.Query != "" {
		return nil, pgerror.Newf(pgerror.WrongObjectType, "cannot copy to %s \"%s\"",
			catalog.KindName(relation), relation.Head().Name)
	}
	if table.IsVirtual() {
		return nil, pgerror.Newf(pgerror.InsufficientPrivilege,
			"permission denied: \"%s\" is a system catalog", table.Name)
	}
	return table, nil
}

// runInsert runs the plan that inserts the rows of a COPY FROM. A large input for a nearly empty table is
// bulk-loaded as SSTables instead of being written through the transaction. The load writes to new indexes, so replan
// is called to make a plan for the table descriptor that has them.
func (cp *Copier) runInsert(
	ctx context.Context, insert *plan.Plan, table *catalog.Table, in copyio.Source,
	replan func(*catalog.Table) (*plan.Plan, error),
) (int64, error) {
	cp.Tx.Statements++
	defer in.Close()
	env := &exec.Env{Input: in.Next}
	cp.Env.Fill(env)
	// Triggers, routines and views must see the rows so far, but those of a bulk load appear only at its end.
	observed := table.Triggers.MayFire(catalog.OnInsert) || insert.CallsRoutines
	observed = observed || len(table.MaintainedViews) > 0
	if !in.ReadAhead(ctx) || cp.Tx.ReadOnly || observed || table.IsPartitioned() {
		return runToEnd(ctx, env, insert)
	}
	load, err := cp.DDL.SchemaEnv().BeginLoad(ctx, table)
	if err != nil {
		return 0, err
	} else if load == nil {
		return runToEnd(ctx, env, insert)
	}
	var rows int64
	if files, ok := in.(schemachange.DivisibleSource); ok && files.IsDivisible() && load.CanDelegate() {
		if rows, err = files.LoadInTasks(ctx, load.Target()); err == nil {
			env.Changed(&catalog.RowChanges{Table: table.ID, Inserted: rows})
		}
	} else if insert, err = replan(load.Table); err == nil {
		env.NewLoader = cp.DB.NewLoader
		rows, err = runToEnd(ctx, env, insert)
	}
	if err == nil {
		err = load.Finish(ctx)
	}
	if pgerror.Code(err) == pgerror.UniqueViolation {
		in.ForgetLines() // The duplicate was found while sorting, when line numbers were no longer known.
	}
	return rows, err
}

// runToEnd runs the plan of a COPY FROM, and returns the number of rows that it has inserted.
func runToEnd(ctx context.Context, env *exec.Env, insert *plan.Plan) (int64, error) {
	q, err := exec.Build(ctx, env, insert)
	if err != nil {
		return 0, err
	}
	defer func() { _ = q.Close() }()
	return q.Run(ctx)
}

// copyTo runs COPY TO STDOUT and returns the number of rows.
func (cp *Copier) copyTo(
	ctx context.Context, n *parser.Copy, format *copyio.Format, p *statement.Prepared,
) (int64, error) {
	query, names, err := cp.query(ctx, n, format)
	if err != nil {
		return 0, err
	}
	c, err := cp.Planner.PlanOnce(ctx, query, &p.Source, nil, nil)
	if err != nil {
		return 0, err
	}
	columns := c.Plan.Columns
	if names == nil {
		for _, k := range columns {
			names = append(names, k.Name)
		}
		if err := format.ResolveNames(names, nil); err != nil {
			return 0, err
		}
	}
	progress := catalog.Progress{Command: "COPY TO"}
	if n.Table != nil {
		relation, err := cp.Guard.RelationOf(ctx, n.Table)
		if err != nil {
			return 0, err
		}
		progress.Relation = relation.Head().ID
	}
	meter, end := cp.Activity.BeginProgress(progress)
	defer end()
	cp.Planner.ReportHints(&c.Plan.Hinting)
	q, err := cp.OpenQuery(ctx, c.Plan)
	if err != nil {
		return 0, err
	}
	defer func() { _ = q.Close() }()
	return cp.send(ctx, q, columns, names, format, meter)
}

// OpenQuery starts the plan of a COPY TO or an export. It returns error 25006 if the plan writes in a read-only
// transaction, and the errors of the query.
func (cp *Copier) OpenQuery(ctx context.Context, p *plan.Plan) (*exec.Query, error) {
	if err := cp.Tx.BeginStatement(ctx); err != nil {
		return nil, err
	}
	if err := cp.Tx.CheckPlanWritable(ctx, p, planning.TagNames[p.Tag]); err != nil {
		return nil, err
	}
	if err := cp.Tx.TakeCertainSnapshot(ctx); err != nil {
		return nil, err
	}
	cp.Tx.Statements++
	env := cp.Env.New(nil)
	q, err := exec.Build(ctx, env, p)
	if err != nil {
		return nil, err
	}
	if err := q.Open(ctx); err != nil {
		return nil, err
	}
	return q, nil
}

// query returns the query of a COPY TO. For a table it builds a SELECT, and also returns the column names.
func (cp *Copier) query(ctx context.Context, n *parser.Copy, format *copyio.Format) (parser.Node, []string, error) {
	if n.Table == nil {
		if !bind.IsPlanned(n.Query) {
			return nil, nil, pgerror.Unsupported("COPY of this statement")
		}
		if lacksReturning(n.Query) {
			return nil, nil, pgerror.New(pgerror.FeatureNotSupported, "COPY query must have a RETURNING clause")
		}
		return n.Query, nil, nil
	}
	relation, err := cp.Guard.RelationOf(ctx, n.Table)
	if err != nil {
		return nil, nil, err
	}
	table, ok := relation.(*catalog.Table)
	if !ok || table.Query != "" || table.IsPartitioned() || table.Foreign != nil {
		what := catalog.KindName(relation)
		if ok && table.IsPartitioned() {
			what = "partitioned table"
		}
		e := pgerror.Newf(pgerror.WrongObjectType, "cannot copy from %s \"%s\"", what, relation.Head().Name)
		if relation.Kind() != catalog.SequenceKind {
			e = e.WithHint("Try the COPY (SELECT ...) TO variant.")
		}
		return nil, nil, e
	}
	columns, err := copyColumns(table, n.Columns, false)
	if err != nil {
		return nil, nil, err
	}
	if err := format.Resolve(table, columns); err != nil {
		return nil, nil, err
	}
	from := &parser.TableReference{TableName: *n.Table}
	from.Only = true
	q := &parser.Select{Position: parser.NoPosition, From: []parser.TableExpression{from}}
	names := make([]string, 0, len(columns))
	for _, c := range columns {
		q.Targets = append(q.Targets, parser.Target{
			Position:   parser.NoPosition,
			Expression: &parser.ColumnReference{Position: parser.NoPosition, Names: []string{c.Name}},
		})
		names = append(names, c.Name)
	}
	return q, names, nil
}

// lacksReturning reports whether a statement modifies data and has no RETURNING clause.
func lacksReturning(n parser.Node) bool {
	switch q := n.(type) {
	case *parser.Insert:
		return q.Returning == nil
	case *parser.Update:
		return q.Returning == nil
	case *parser.Delete:
		return q.Returning == nil
	case *parser.Merge:
		return q.Returning == nil
	}
	return false
}

// send sends the rows of a query as COPY data and returns their number.
func (cp *Copier) send(
	ctx context.Context, q *exec.Query, columns []plan.ResultColumn, names []string, format *copyio.Format,
	meter *catalog.ProgressMeter,
) (count int64, _ error) {
	columnTypes := make([]*types.T, len(columns))
	for i, c := range columns {
		columnTypes[i] = c.Type
	}
	cp.Client.CopyOut(len(columns), format.Binary())
	w := copyio.NewWriter(cp.IOEnv(), format, columnTypes, func(data []byte) error {
		meter.Add(0, len(data))
		return cp.Client.CopyOutData(data)
	})
	defer w.Close()
	if err := w.Begin(names); err != nil {
		return 0, err
	}
	q.Expect(0)
	for {
		b, err := q.Next(ctx)
		if err != nil {
			return count, err
		}
		if b == nil {
			break
		}
		for i := range b.Length {
			if err := w.Row(b, b.Row(i), q.Columns); err != nil {
				return count, err
			}
			count++
		}
		meter.Add(b.Length, 0)
	}
	if err := w.End(); err != nil {
		return count, err
	}
	cp.Client.CopyOutDone()
	return count, nil
}

// IOEnv returns what the readers and writers of package copyio need from the session.
func (cp *Copier) IOEnv() copyio.Env {
	notice := func(message string) { cp.Notices.Send("NOTICE", pgerror.New(pgerror.SuccessfulCompletion, message)) }
	return copyio.Env{Types: cp.Types, Account: cp.Account, ClientError: client.Error, Notice: notice}
}

// Load writes rows as a task of a bulk load that a superuser has begun, and returns their number. It returns the errors
// of COPY FROM.
func (cp *Copier) Load(
	ctx context.Context, table *catalog.Table, names []string, open copyio.OpenSource,
) (int64, error) {
	columns, err := copyColumns(table, names, true)
	if err != nil {
		return 0, err
	}
	c := cp.Planner.BindContext(ctx, cp.Tx.Catalog, "", nil)
	c.Authorized = table.ID // A superuser has asked for the rows.
	insert, err := planner.BuildCopyFrom(c, table, columns, &parser.Copy{})
	if err != nil {
		return 0, err
	}
	in, err := open(table, columns)
	if err != nil {
		return 0, err
	}
	defer in.Close()
	cp.Tx.Statements++
	env := &exec.Env{Input: in.Next, NewLoader: cp.DB.NewLoader}
	cp.Env.Fill(env)
	env.Changed = nil // The transaction that owns the load counts the rows.
	rows, err := runToEnd(ctx, env, insert)
	if err != nil && pgerror.Code(err) != pgerror.UniqueViolation {
		err = in.Locate(cp.Control.ClientError(ctx, err))
	}
	return rows, err
}
