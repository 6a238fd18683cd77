package sql

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/jobs/transfer"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// This file lets users watch and control jobs, and gives jobs the sessions that they need.

func init() {
	cairnView{name: "jobs", rows: (*Session).jobRows, columns: `id int8, kind text, description text, status text,
		fraction float8, bytes int8, node int4, username text, created timestamptz, finished timestamptz, error text,
		result text`}.register()
	adminFunction{
		oid: 9110, name: "await_job", parameters: "id int8", required: 1, result: types.Text, call: (*Session).awaitJob,
	}.register()
	control := func(oid types.OID, name string, wanted jobs.Status) {
		adminFunction{
			oid: oid, name: name, parameters: "id int8", required: 1, writes: true, result: types.Void,
			call: func(s *Session, ctx context.Context, a *namedArguments) (types.Datum, error) {
				return types.Datum{}, s.server.config.Jobs.Control(txn.OnBehalfOf(ctx, s.tx.kv), a.get("id").I, wanted)
			},
		}.register()
	}
	control(9111, "pause_job", jobs.Paused)
	control(9112, "resume_job", jobs.Running)
	control(9113, "cancel_job", jobs.Canceled)
}

func (s *Session) jobRows(ctx context.Context, emit emitRow) error {
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	all, err := s.server.config.Jobs.List(txn.OnBehalfOf(ctx, s.tx.kv))
	for i := 0; err == nil && i < len(all); i++ {
		j, text := &all[i], systemtable.TextOrNull
		fraction, bytes := types.DNull, types.DNull
		readsRows := j.Kind == transfer.Import || j.Kind == transfer.Export || j.Kind == maintenanceJob
		if j.Error != "" && readsRows && !rights.Superuser() {
			j.Error = "<insufficient privilege>" // The message may quote a row.
		}
		if j.User != "" {
			fraction, bytes = types.Float(j.Fraction), types.Int(j.Bytes)
		}
		err = emit(types.Int(j.ID), text(j.Kind), text(j.Description), text(string(j.Status)), fraction, bytes,
			idOrNull(j.Node), text(j.User), timeOrNull(j.Created), timeOrNull(j.Finished), text(j.Error),
			text(j.Result))
	}
	return err
}

// awaitJob waits until a job has ended, and returns its result or its error.
func (s *Session) awaitJob(ctx context.Context, a *namedArguments) (types.Datum, error) {
	for pause := 2 * time.Millisecond; ; pause = min(2*pause, 200*time.Millisecond) {
		j, err := s.server.config.Jobs.Describe(txn.OnBehalfOf(ctx, s.tx.kv), a.get("id").I)
		if err != nil {
			return types.DNull, err
		}
		if !j.Finished.IsZero() {
			return types.String(j.Result), j.Failure.Err()
		}
		if err := jobs.Sleep(ctx, pause); err != nil {
			return types.DNull, err
		}
	}
}

// jobSettings override the defaults of roles and databases that are meant for applications.
var jobSettings = []StartupSetting{
	{"statement_timeout", "0"}, {"lock_timeout", "0"}, {"search_path", safeSearchPath}, {"dialect", "postgres"},
	{"default_transaction_isolation", "serializable"}, {"default_transaction_read_only", "off"},
	{"client_encoding", "UTF8"}, {"extra_float_digits", "1"},
}

// jobLogin describes the session of a job.
type jobLogin struct {
	database string
	// user, application and activity are shown in pg_stat_activity. The defaults are the first superuser and "job".
	user, application, activity string
	settings                    []StartupSetting
	// asOf is the timestamp of a historical transaction, or empty.
	asOf hlc.Timestamp
}

// connectJob opens the session of a job, which the end of ctx terminates. No role logs in. The session has only the
// privileges of PUBLIC and can run no routine, except after Session.workFor and inside Session.restrictTo.
func (s *Server) connectJob(ctx context.Context, l jobLogin, client Client) (_ *Session, close func(), _ error) {
	application := []StartupSetting{{"application_name", cmp.Or(l.application, "job")}}
	session, err := s.Connect(ConnectRequest{
		User: cmp.Or(l.user, catalog.DefaultSuperuserName), Database: l.database,
		Settings: slices.Concat(jobSettings, application, l.settings), forJob: true,
	}, client)
	if err != nil {
		return nil, nil, err
	}
	session.activity.setApplicationName(session.settings.current.ApplicationName)
	stop := context.AfterFunc(ctx, func() {
		session.Terminate(pgerror.New(pgerror.AdminShutdown, "terminating the session of a job"))
	})
	return session, func() {
		stop()
		session.Close()
	}, nil
}

// runForJob calls fn as the only statement of a transaction in a new session, and commits. It may retry fn.
func (s *Server) runForJob(ctx context.Context, l jobLogin, fn func(context.Context, *Session) error) error {
	session, closeSession, err := s.connectJob(ctx, l, silentClient{})
	if err != nil {
		return err
	}
	defer closeSession()
	statement := session.beginRequest(l.activity)
	defer session.endRequest()
	if !l.asOf.IsEmpty() {
		session.beginImplicit()
		session.tx.asOf, session.tx.readOnly = l.asOf, true
	}
	attempt := func() error {
		session.workFor("")
		if err := session.beginStatement(statement); err != nil {
			return err
		}
		if err := fn(statement, session); err != nil {
			return err
		}
		return session.commit(statement)
	}
	// Errors of the key-value layer are not converted, so that the job recognizes them as temporary.
	return session.catchPanic(func() error { return session.withTransactionRetry(statement, attempt) })
}

// rangeSpans divides a span into its ranges.
func (s *Server) rangeSpans(ctx context.Context, span kvpb.Span) []exec.RangeSpan {
	if s.config.RangeSpans == nil {
		return []exec.RangeSpan{{Span: span}}
	}
	return s.config.RangeSpans(ctx, span)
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
