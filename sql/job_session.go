package sql

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/sql/bulkio/copyio"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/settings"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/txn"
)

// This file gives jobs the sessions that they need.

// jobSettings override the defaults of roles and databases that are meant for applications.
var jobSettings = []StartupSetting{
	{"statement_timeout", "0"}, {"lock_timeout", "0"}, {"search_path", safeSearchPath}, {"dialect", "postgres"},
	{"transaction_timeout", "0"}, {"standard_conforming_strings", "on"},
	{"default_transaction_isolation", "serializable"}, {"default_transaction_read_only", "off"},
	{"client_encoding", "UTF8"}, {"extra_float_digits", "1"},
}

// connectJob opens the session of a job, which the end of ctx terminates. No role logs in. The session has only the
// privileges of PUBLIC and can run no routine, except after Session.workFor and inside Session.restrictTo.
func (s *Server) connectJob(
	ctx context.Context, l feature.Login, client Client,
) (_ *Session, close func(), _ error) {
	s.starting.Wait() // A job can begin as soon as its own feature has started.
	own := []StartupSetting{{"application_name", cmp.Or(l.Application, "job")}}
	for name, value := range l.Settings {
		own = append(own, StartupSetting{name, value})
	}
	session, err := s.Connect(ConnectRequest{
		User: cmp.Or(l.User, catalog.DefaultSuperuserName), Database: l.Database,
		Settings: slices.Concat(jobSettings, own), forJob: true,
	}, client)
	if err != nil {
		return nil, nil, err
	}
	session.activity.setApplicationName(session.settings.current.ApplicationName)
	stop := context.AfterFunc(ctx, session.terminateForJob)
	return session, func() {
		stop()
		session.Close()
	}, nil
}

func (s *Session) terminateForJob() {
	s.Terminate(pgerror.New(pgerror.AdminShutdown, "terminating the session of a job"))
}

// runForJob calls fn as the only statement of a transaction in a new session, and commits. It may retry fn.
func (s *Server) runForJob(
	ctx context.Context, l feature.Login, fn func(context.Context, feature.JobSession) error,
) error {
	session, closeSession, err := s.connectJob(ctx, l, silentClient{})
	if err != nil {
		return err
	}
	defer closeSession()
	statement := session.beginRequest(l.Activity)
	defer session.endRequest()
	if !l.AsOf.IsEmpty() {
		session.beginImplicit()
		session.tx.asOf, session.tx.readOnly = l.AsOf, true
	}
	attempt := func() error {
		session.workFor("")
		if err := session.beginStatement(statement); err != nil {
			return err
		}
		if l.Once {
			session.preventRetry()
		}
		if err := fn(statement, jobSession{&session.functions}); err != nil {
			return err
		}
		return session.commit(statement)
	}
	// Errors of the key-value layer are not converted, so that the job recognizes them as temporary.
	return session.catchPanic(func() error { return session.withTransactionRetry(statement, attempt) })
}

// jobSession implements feature.JobSession.
type jobSession struct{ *sessionFunctions }

func (s jobSession) WorkFor(role string) { s.workFor(role) }

func (s jobSession) LockTable(ctx context.Context, u catalog.TableUse) (*catalog.Table, error) {
	return memberPlanner{s.Session}.Lock(ctx, u)
}

func (s jobSession) CopyEnv() copyio.Env { return s.copier.env() }

func (s jobSession) ChangeSchema(ctx context.Context, change feature.SchemaChange) error {
	s.tx.ranDDL = true
	defer s.frame.setChangingSchema(true)()
	rows, err := change(txn.OnBehalfOf(ctx, s.tx.kv), s.tx.catalog, s.schemaEnv())
	if len(rows) > 0 {
		s.tx.catalog.OnCommit(func(context.Context) { s.server.changes.Add(rows) })
	}
	return err
}

func (s jobSession) CopyFrom(ctx context.Context, n *parser.Copy, open copyio.OpenSource) (int64, error) {
	path, err := s.defaultSearchPath(ctx, s.statementUser())
	if err != nil {
		return 0, err
	}
	s.settings.put(settings.Builtin("search_path"), path, true)
	return s.copier.copyRows(ctx, n, "", true, open)
}

func (s jobSession) Load(
	ctx context.Context, target schemachange.LoadTarget, names []string, open copyio.OpenSource,
) (int64, error) {
	table, err := target.Resolve(ctx, s.tx.catalog)
	if err != nil {
		return 0, err
	}
	s.workFor(table.Owner)
	columns, err := copyColumns(table, names, true)
	if err != nil {
		return 0, err
	}
	c := s.planner.bindContext(ctx, s.tx.catalog, "", nil)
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
	s.tx.statements++
	env := &exec.Env{Input: in.Next, NewLoader: s.server.config.DB.NewLoader}
	s.fillEnv(env)
	env.Changed = nil // The transaction that owns the load counts the rows.
	rows, err := runToEnd(ctx, env, insert)
	if err != nil && pgerror.Code(err) != pgerror.UniqueViolation {
		err = in.Locate(s.statementError(ctx, err))
	}
	return rows, err
}

func (s jobSession) OpenQuery(ctx context.Context, text string) (*exec.Query, []plan.ResultColumn, error) {
	statements, err := s.parse(text)
	if err != nil {
		return nil, nil, err
	}
	if len(statements) != 1 || !bind.IsPlanned(statements[0].AST) {
		return nil, nil, pgerror.Unsupported("exporting anything but one query")
	}
	if statements[0].AsOfWithoutTables {
		return nil, nil, pgerror.Unsupported("AS OF SYSTEM TIME without a table in an export")
	}
	if !s.tx.asOf.IsEmpty() { // A relative time must mean the same in each attempt of the job.
		s.types.StatementTime = datetime.TimestampOf(s.types.Clock.TimeOf(s.tx.asOf))
		s.types.TransactionTime = s.types.StatementTime
	}
	c, err := s.planner.build(ctx, statements[0].AST, &prepared{text: text}, nil, nil)
	if err != nil {
		return nil, nil, err
	}
	q, err := s.copier.openQuery(ctx, c.plan)
	return q, c.plan.Columns, err
}

func (s jobSession) Query(ctx context.Context, text string) ([][]types.Datum, error) {
	statements, err := routineHost{s.Session}.Parse(ctx, text)
	if err != nil {
		return nil, err
	}
	rows, _, err := s.sealedQuery(ctx, statements[0].AST)
	return rows, err
}

// silentClient is the client of a session that runs only statements without rows. It discards their output.
type silentClient struct{ Client }

func (silentClient) Complete(CommandTag)                {}
func (silentClient) Notice(string, *pgerror.Error)      {}
func (silentClient) SendNoticesWithin(time.Duration)    {}
func (silentClient) SendNotifications()                 {}
func (silentClient) Full() bool                         { return false }
func (silentClient) Flush() error                       { return nil }
func (silentClient) Mark() int64                        { return 0 }
func (silentClient) Rewind(int64) bool                  { return true }
func (silentClient) Output(int64, int64) ([]byte, bool) { return nil, false }
func (silentClient) Put([]byte)                         {}
func (silentClient) SyncFollows() bool                  { return false }
func (silentClient) Interrupt()                         {}
func (silentClient) Wake()                              {}
