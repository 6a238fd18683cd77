package sql

import (
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/jobs/transfer"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/session/copyio"
	"github.com/cairndb/cairn/sql/types"
)

// This file is the SQL interface of package transfer. See docs/reference/import-export.md.

func init() {
	const options = ", format text, header text, delimiter text, null_string text"
	adminFunction{
		oid: 9130, name: "import", parameters: "location text, relation regclass, columns text[]" + options,
		required: 2, writes: true, result: types.Int8, call: (*Session).startImport,
	}.register()
	adminFunction{
		oid: 9131, name: "export", parameters: "location text, relation regclass, query text" + options,
		required: 1, writes: true, result: types.Int8, call: (*Session).startExport,
	}.register()
}

func (s *Server) newTransferService() *transfer.Service {
	c := &s.config
	return transfer.NewService(transfer.Config{
		DB: c.DB, Jobs: c.Jobs, Logger: c.Logger, RangeSpans: s.rangeSpans, Pace: c.Admission.Pace,
		InSession: s.inTransferSession,
	})
}

func (s *Session) startImport(ctx context.Context, a *namedArguments) (types.Datum, error) {
	return s.startTransfer(ctx, transfer.Import, a, &transfer.Request{Columns: a.texts("columns")})
}

func (s *Session) startExport(ctx context.Context, a *namedArguments) (types.Datum, error) {
	if a.get("relation").Null == a.get("query").Null {
		a.refuse("either a table or a query", "be given")
	}
	return s.startTransfer(ctx, transfer.Export, a, &transfer.Request{Query: a.text("query")})
}

// startTransfer completes a request with the arguments that imports and exports share, and submits it.
func (s *Session) startTransfer(
	ctx context.Context, kind string, a *namedArguments, r *transfer.Request,
) (types.Datum, error) {
	r.Location, r.Format, r.Table = a.text("location"), a.text("format"), catalog.ID(a.get("relation").I)
	for _, name := range [][2]string{{"header", "header"}, {"delimiter", "delimiter"}, {"null_string", "null"}} {
		if d := a.get(name[0]); !d.Null {
			r.Options = append(r.Options, parser.Option{Name: name[1], Value: d.S, HasValue: true})
		}
	}
	r.Login = transfer.Login{User: s.CurrentUser(), Database: s.request.Database, Settings: map[string]string{}}
	for _, name := range []string{"timezone", "datestyle", "intervalstyle", "session_replication_role"} {
		r.Login.Settings[name] = s.settings.value(name)
	}
	if r.Query != "" { // The user has written the query for this path.
		r.Login.Settings["search_path"] = s.settings.value("search_path")
	}
	if a.err != nil {
		return types.DNull, a.err
	}
	subject := "a query"
	if r.Query == "" {
		relation, err := s.tx.catalog.RelationByID(ctx, r.Table)
		if err != nil {
			return types.DNull, err
		}
		t, ok := relation.(*catalog.Table)
		if !ok || t.Database != s.tx.catalog.CurrentDatabase().ID || s.tx.catalog.IsTemporary(t) {
			return types.DNull,
				pgerror.Newf(pgerror.WrongObjectType, "the relation to %s must be a permanent table", kind)
		}
		if t.StoresAggregateStates() {
			return types.DNull, pgerror.Unsupported(kind + " of an incremental materialized view with aggregates").
				WithHint("Export a query that reads the view.")
		}
		subject = catalog.Describe(t)
	}
	id, err := s.server.transfers.Submit(ctx, s.tx.kv, kind, subject, r)
	return types.Int(id), err
}

// inTransferSession implements transfer.Config.InSession.
func (s *Server) inTransferSession(
	ctx context.Context, l transfer.Login, at hlc.Timestamp, fn func(context.Context, transfer.Session) error,
) error {
	login := jobLogin{database: l.Database, activity: "import or export", asOf: at}
	for name, value := range l.Settings {
		login.settings = append(login.settings, StartupSetting{name, value})
	}
	return s.runForJob(ctx, login, func(ctx context.Context, session *Session) error {
		session.preventRetry() // The job retries, and not the session.
		return fn(ctx, transferSession{session})
	})
}

// transferSession implements transfer.Session.
type transferSession struct{ s *Session }

func (t transferSession) WorkFor(role string) { t.s.workFor(role) }

func (t transferSession) Env() copyio.Env { return t.s.copyEnv() }

func (t transferSession) Catalog() *catalog.Transaction { return t.s.tx.catalog }

func (t transferSession) CopyFrom(ctx context.Context, n *parser.Copy, open copyio.OpenSource) (int64, error) {
	if err := t.s.useDefaultSearchPath(ctx); err != nil {
		return 0, err
	}
	return t.s.copyRows(ctx, n, "", true, open)
}

func (t transferSession) Load(
	ctx context.Context, target schemachange.LoadTarget, names []string, open copyio.OpenSource,
) (int64, error) {
	table, err := target.Resolve(ctx, t.s.tx.catalog)
	if err != nil {
		return 0, err
	}
	t.s.workFor(table.Owner)
	columns, err := copyColumns(table, names, true)
	if err != nil {
		return 0, err
	}
	c := t.s.planContext(ctx, t.s.tx.catalog, "", nil)
	c.Authorized = table.ID // A superuser has asked for the rows.
	insert, err := planner.BuildCopyFrom(c, table, columns, nil)
	if err != nil {
		return 0, err
	}
	in, err := open(table, columns)
	if err != nil {
		return 0, err
	}
	defer in.Close()
	t.s.tx.statements++
	env := &exec.Env{Input: in.Next, NewLoader: t.s.server.config.DB.NewLoader}
	t.s.fillEnv(env)
	env.Changed = nil // The transaction that owns the load counts the rows.
	rows, err := runToEnd(ctx, env, insert)
	if err != nil && pgerror.Code(err) != pgerror.UniqueViolation {
		err = in.Locate(t.s.statementError(ctx, err))
	}
	return rows, err
}

func (t transferSession) Query(ctx context.Context, text string) (*exec.Query, []plan.ResultColumn, error) {
	statements, err := t.s.parse(text)
	if err != nil {
		return nil, nil, err
	}
	if len(statements) != 1 || !bind.IsPlanned(statements[0].AST) || statements[0].AsOf != nil {
		return nil, nil, pgerror.Unsupported("exporting anything but one query without AS OF SYSTEM TIME")
	}
	c, err := t.s.buildPlan(ctx, statements[0].AST, text, nil, nil)
	if err != nil {
		return nil, nil, err
	}
	q, err := t.s.openCopyQuery(ctx, c.plan)
	return q, c.plan.Columns, err
}
