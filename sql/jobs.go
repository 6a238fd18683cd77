package sql

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/bulkio/copyio"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/attempt"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/scope"
	"github.com/cairndb/cairn/sql/session/transaction"
	"github.com/cairndb/cairn/sql/types"
)

// jobSettings override the defaults of roles and databases that are meant for applications.
var jobSettings = []client.StartupSetting{
	{Name: "statement_timeout", Value: "0"},
	{Name: "lock_timeout", Value: "0"},
	{Name: "search_path", Value: scope.SafeSearchPath},
	{Name: "dialect", Value: "postgres"},
	{Name: "transaction_timeout", Value: "0"},
	{Name: "standard_conforming_strings", Value: "on"},
	{Name: "default_transaction_isolation", Value: "serializable"},
	{Name: "default_transaction_read_only", Value: "off"},
	{Name: "client_encoding", Value: "UTF8"},
	{Name: "extra_float_digits", Value: "1"},
}

// connectJob opens the session of a job, which the end of ctx terminates. No role logs in. The session has only the
// privileges of PUBLIC and can run no routine, except after privilege.Guard.WorkFor and inside
// privilege.Guard.RestrictTo.
func (s *Server) connectJob(
	ctx context.Context, l feature.Login, connection client.Connection,
) (_ *Session, close func(), _ error) {
	s.starting.Wait() // A job can begin as soon as its own feature has started.
	own := []client.StartupSetting{{Name: "application_name", Value: cmp.Or(l.Application, "job")}}
	for name, value := range l.Settings {
		own = append(own, client.StartupSetting{Name: name, Value: value})
	}
	session, err := s.Connect(client.Request{
		User: cmp.Or(l.User, catalog.DefaultSuperuserName), Database: l.Database,
		Settings: slices.Concat(jobSettings, own), ForJob: true,
	}, connection)
	if err != nil {
		return nil, nil, err
	}
	session.activity.SetApplicationName(session.kept.Settings.Current.ApplicationName)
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
	session, closeSession, err := s.connectJob(ctx, l, client.Silent{})
	if err != nil {
		return err
	}
	defer closeSession()
	statement := session.beginRequest(l.Activity)
	defer session.endRequest()
	if !l.AsOf.IsEmpty() {
		session.tx.BeginImplicit()
		session.tx.ReadHistory(l.AsOf)
	}
	work := func() error {
		session.guard.WorkFor("")
		if err := session.tx.BeginStatement(statement); err != nil {
			return err
		}
		if l.Once {
			session.tx.PreventRetry()
		}
		if err := fn(statement, session.host.ForJobs()); err != nil {
			return err
		}
		return session.control.Commit(statement)
	}
	// Errors of the key-value layer are not converted, so that the job recognizes them as temporary.
	return session.catchPanic(func() error { return session.retrier.RunFirst(statement, attempt.FirstWork, work) })
}

// jobConnection implements feature.Connection. It sends its statements to a Session as a client would, so they
// maintain indexes, check constraints and privileges, and fire triggers like any others.
type jobConnection struct {
	*Session
	output *countingClient
	// statements has the names of the prepared statements, by their texts.
	statements map[string]preparedChange
	close      func()
	// shown is the query in pg_stat_activity during Do.
	shown string
}

type preparedChange struct {
	name  []byte
	types []types.OID
}

// maxPreparedChanges limits the prepared statements of a jobConnection.
const maxPreparedChanges = 512

// countingClient keeps only the row count of the last statement.
type countingClient struct {
	client.Silent
	rows int64
}

func (c *countingClient) Complete(tag client.CommandTag) { c.rows = tag.Rows }

// openJobConnection implements feature.Node.Connect.
func (s *Server) openJobConnection(ctx context.Context, login feature.Login) (feature.Connection, error) {
	output := &countingClient{}
	session, closeSession, err := s.connectJob(ctx, login, output)
	if err != nil {
		return nil, err
	}
	return &jobConnection{session, output, map[string]preparedChange{}, closeSession, login.Activity}, nil
}

func (s *jobConnection) Close() { s.close() }

func (s *jobConnection) Begin(origin hlc.Timestamp, serializable bool) error {
	if e := s.Terminated(); e != nil {
		return e
	}
	begin := "BEGIN ISOLATION LEVEL READ COMMITTED"
	if serializable {
		begin = "BEGIN" // Naming the level would ask for all of PostgreSQL's serialization failures.
	}
	if err := s.Query(begin + "; SET CONSTRAINTS ALL DEFERRED"); err != nil {
		return err
	}
	s.tx.Open()
	s.setOrigin(origin)
	return nil
}

// setOrigin also rules out retries and replays of the transaction, which would lose the job's own writes.
func (s *jobConnection) setOrigin(origin hlc.Timestamp) {
	s.tx.Statements++
	s.tx.PreventRetry()
	s.tx.KV.SetOrigin(origin)
}

func (s *jobConnection) Do(fn func(context.Context, *catalog.Transaction, *types.Context) error) error {
	return s.runExtended(s.shown, func(ctx context.Context) error {
		if err := s.tx.BeginStatement(ctx); err != nil {
			return err
		}
		return fn(ctx, s.tx.Catalog, &s.types)
	})
}

func (s *jobConnection) Exec(statement *feature.Statement) (int64, error) {
	defer s.guard.RestrictTo(cmp.Or(statement.Owner, s.request.User))()
	s.kept.Scope.Barred = statement.Owner == ""
	defer s.kept.Scope.SetSeal(scope.InternalSeal)()
	p, ok := s.statements[statement.Text]
	if !ok || !slices.Equal(p.types, statement.Types) {
		if ok || len(s.statements) == maxPreparedChanges {
			for _, p := range s.statements {
				s.CloseStatement(p.name)
			}
			clear(s.statements)
		}
		p = preparedChange{fmt.Appendf(nil, "change %d", len(s.statements)), statement.Types}
		if err := s.Parse(string(p.name), statement.Text, p.types); err != nil {
			return 0, err
		}
		s.statements[statement.Text] = p
	}
	err := s.Bind(nil, p.name, &client.BindArguments{ParameterFormats: statement.Formats, Parameters: statement.Values})
	if err == nil {
		err = s.Execute(nil, 0)
	}
	return s.output.rows, err
}

func (s *jobConnection) Commit() error {
	if s.tx.State != transaction.InBlock { // COMMIT would succeed.
		return transaction.InFailedBlock()
	}
	return s.Query("COMMIT")
}

func (s *jobConnection) Rollback() { s.control.Rollback() }

func (s *jobConnection) Run(
	activity string, origin hlc.Timestamp, fn func(context.Context, feature.JobSession) error,
) error {
	return s.runExtended(activity, func(ctx context.Context) error {
		s.tx.Open()
		s.setOrigin(origin)
		if err := s.tx.BeginStatement(ctx); err != nil {
			return err
		}
		defer s.guard.WorkFor("")
		if err := fn(ctx, s.host.ForJobs()); err != nil {
			return err
		}
		return s.control.Commit(ctx)
	})
}

func (s *jobConnection) CopyFrom(ctx context.Context, n *parser.Copy, open copyio.OpenSource) (int64, error) {
	return s.copier.Insert(ctx, n, "", false, open)
}

// runCommand implements feature.Node.RunCommand.
func (s *Server) runCommand(ctx context.Context, c feature.Command) (string, error) {
	connection := &commandClient{}
	session, err := s.Connect(client.Request{
		User: c.User, Database: c.Database,
		Settings: []client.StartupSetting{
			{Name: "application_name", Value: c.Application}, {Name: "client_encoding", Value: "UTF8"},
		},
	}, connection)
	if err != nil {
		return "", err
	}
	defer session.Close()
	defer context.AfterFunc(ctx, session.terminateForJob)()
	session.activity.SetApplicationName(c.Application)
	c.Connected(session.activity.PID)
	if err := ctx.Err(); err != nil {
		return "", err
	}
	session.control.Command = &c
	err = session.Query(c.SQL)
	session.control.Command = nil
	s.mu.Lock()
	closed := s.closed
	s.mu.Unlock()
	switch {
	case err != nil && closed:
		err = errShuttingDown()
	case err == nil && session.tx.State != transaction.Idle:
		err = pgerror.New(pgerror.ActiveSQLTransaction, "the command has not committed its transaction")
	}
	return connection.summary, err
}

// commandClient discards all output except for a summary of the last statement.
type commandClient struct {
	client.Silent
	summary string
}

func (c *commandClient) Complete(tag client.CommandTag) {
	switch {
	case tag.Name == "SELECT" && tag.Rows == 1:
		c.summary = "1 row"
	case tag.Name == "SELECT":
		c.summary = fmt.Sprint(tag.Rows, " rows")
	case tag.Counted:
		c.summary = fmt.Sprint(tag.Name, " ", tag.Rows)
	default:
		c.summary = tag.Name
	}
}

func (*commandClient) Columns([]plan.ResultColumn, []int16) {}

func (*commandClient) Rows(*client.Rows) error { return nil }

func (*commandClient) Empty() {}

func (*commandClient) HoldUntil(int64) {}

func (*commandClient) CopyIn(int, bool) error { return errCopyWithoutClient() }

func (*commandClient) CopyOut(int, bool) {}

func (*commandClient) CopyOutData([]byte) error { return errCopyWithoutClient() }

func (*commandClient) CopyOutDone() {}

func errCopyWithoutClient() error {
	return pgerror.New(pgerror.FeatureNotSupported, "cannot COPY to/from client in a job")
}
