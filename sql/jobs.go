package sql

import (
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/transfer"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
	"github.com/cairndb/cairn/txn/hlc"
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
	if s.server.config.Jobs == nil {
		return nil
	}
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	all, err := s.server.config.Jobs.List(txn.OnBehalfOf(ctx, s.tx.kv))
	for i := 0; err == nil && i < len(all); i++ {
		j, text := &all[i], systemtable.TextOrNull
		fraction, bytes := types.DNull, types.DNull
		if j.Error != "" && !rights.Superuser() && (j.Kind == transfer.Import || j.Kind == transfer.Export) {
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
	{"statement_timeout", "0"}, {"lock_timeout", "0"}, {"search_path", "pg_catalog"}, {"dialect", "postgres"},
	{"default_transaction_isolation", "serializable"}, {"default_transaction_read_only", "off"}, {"role", "none"},
	{"client_encoding", "UTF8"}, {"extra_float_digits", "1"},
}

// runForJob calls fn as the only statement of a transaction in a new session, and commits. It may retry fn. activity
// is shown in pg_stat_activity. asOf is the timestamp of a historical transaction, or empty.
func (s *Server) runForJob(
	ctx context.Context, r ConnectRequest, activity string, asOf hlc.Timestamp,
	fn func(context.Context, *Session) error,
) error {
	r.Settings = slices.Concat(jobSettings, []StartupSetting{{"application_name", "job"}}, r.Settings)
	session, err := s.Connect(r, silentClient{})
	if err != nil {
		return err
	}
	defer session.Close()
	statement := session.beginRequest(activity)
	defer session.endRequest()
	defer context.AfterFunc(ctx, session.Cancel)()
	if !asOf.IsEmpty() {
		session.beginImplicit()
		session.tx.asOf, session.tx.readOnly = asOf, true
	}
	attempt := func() error {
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

// anySuperuserLogin returns a request for a session in which the role and the database do not matter.
func (s *Server) anySuperuserLogin(ctx context.Context) (r ConnectRequest, _ error) {
	err := s.read(ctx, catalog.Names{}, func(x *catalog.Transaction) error {
		schema, err := x.Image(ctx)
		if err != nil {
			return err
		}
		for _, d := range slices.Backward(schema.All()) {
			if role, ok := d.(*catalog.Role); ok && role.Superuser && role.Login {
				r.User = role.Name
			}
			// A session in a template would block CREATE DATABASE.
			if db, ok := d.(*catalog.Database); ok && !db.RefusesConnections && (r.Database == "" || !db.IsTemplate) {
				r.Database = db.Name
			}
		}
		if r.User == "" {
			return pgerror.New(pgerror.ObjectNotInPrerequisiteState, "the job needs a superuser that can log in")
		}
		return nil
	})
	return r, err
}
