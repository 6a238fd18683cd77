package sql

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/jobs/backup"
	"github.com/cairndb/cairn/sql/jobs/backup/archive"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// This file is the SQL interface of package backup. See docs/reference/backups.md.

func init() {
	const scope = "location text, database text, tables text[], passphrase text"
	const listing = `id text, kind text, status text, target text, start_time timestamptz, end_time timestamptz,
		bytes int8, encrypted bool, problem text`
	for _, f := range []adminFunction{
		{
			oid: 9120, name: "backup", parameters: scope + ", mode text, keep_history interval", required: 1,
			writes: true, result: types.Int8, call: (*Session).startBackup,
		},
		{
			oid: 9121, name: "restore", required: 1, writes: true, result: types.Int8, call: (*Session).startRestore,
			parameters: scope + ", as_of timestamptz, into_database text, into_table text, skip_foreign_keys bool",
		},
		{
			oid: 9122, name: "list_backups", parameters: "location text", required: 1,
			columns: listing, rows: (*Session).listBackups,
		},
		{
			oid: 9123, name: "verify_backups", parameters: "location text, passphrase text, progress bool", required: 1,
			columns: listing, rows: (*Session).verifyBackups,
		},
		{
			oid: 9124, name: "create_backup_schedule", required: 3, writes: true, result: types.Void,
			parameters: "name text, recurrence text, " + scope + ", full_every interval, retention interval",
			call:       (*Session).createBackupSchedule,
		},
		{
			oid: 9125, name: "drop_backup_schedule", parameters: "name text", required: 1, writes: true,
			result: types.Void, call: func(s *Session, ctx context.Context, a *namedArguments) (types.Datum, error) {
				return types.Datum{}, s.server.backups.DropSchedule(ctx, s.tx.kv, a.get("name").S)
			},
		},
	} {
		f.register()
	}
	cairnView{name: "backup_schedules", rows: (*Session).scheduleRows, columns: `name text, destination text,
		target text, recurrence text, full_every interval, retention interval, encrypted bool, next_run timestamptz,
		last_success timestamptz, last_error text, running_job int8`}.register()
}

func (s *Server) newBackupService() *backup.Service {
	c := &s.config
	return backup.NewService(backup.Config{
		DB: c.DB, Catalog: c.Catalog, Jobs: c.Jobs, ClusterID: c.ClusterID, Logger: c.Logger,
		RangeSpans: s.rangeSpans, Pace: c.Admission.Pace, HasClients: c.Admission.HasClients,
		ChangeSchema: s.publishRestore,
	})
}

// publishRestore implements backup.Config.ChangeSchema.
func (s *Server) publishRestore(ctx context.Context, change backup.SchemaChange) error {
	login := jobLogin{activity: "restore"}
	err := s.read(ctx, catalog.Names{}, func(x *catalog.Transaction) error {
		databases, err := x.Databases(ctx)
		for _, d := range slices.Backward(databases) {
			if login.database == "" || !d.IsTemplate { // A session in a template would block CREATE DATABASE.
				login.database = d.Name
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	return s.runForJob(ctx, login, func(ctx context.Context, session *Session) error {
		session.tx.ranDDL = true
		defer session.frame.setChangingSchema(true)()
		rows, err := change(txn.OnBehalfOf(ctx, session.tx.kv), session.tx.catalog, session.schemaEnv("", nil))
		session.tx.catalog.OnCommit(func(context.Context) { s.changes.add(rows) })
		return err
	})
}

func (a *namedArguments) backupSource() backup.Source {
	return backup.Source{Location: a.text("location"), Passphrase: a.text("passphrase")}
}

func (a *namedArguments) backupScope() archive.Scope {
	return archive.Scope{Database: a.text("database"), Tables: a.texts("tables")}
}

// backupRequest converts the arguments that a backup and a schedule share. Tables default to the current database.
func (s *Session) backupRequest(a *namedArguments) backup.Request {
	r := backup.Request{Source: a.backupSource(), Scope: a.backupScope(), Mode: backup.Auto}
	if r.Scope.Tables != nil {
		r.Scope.Database = cmp.Or(r.Scope.Database, s.request.Database)
	}
	return r
}

func (s *Session) startBackup(ctx context.Context, a *namedArguments) (types.Datum, error) {
	r := s.backupRequest(a)
	if r.Mode, r.KeepHistory = cmp.Or(backup.Mode(a.text("mode")), r.Mode), a.duration("keep_history"); a.err != nil {
		return types.DNull, a.err
	}
	id, err := s.server.backups.Backup(ctx, s.tx.catalog, s.CurrentUser(), &r)
	return types.Int(id), err
}

func (s *Session) startRestore(ctx context.Context, a *namedArguments) (_ types.Datum, err error) {
	r := &backup.RestoreRequest{
		Source: a.backupSource(), Scope: a.backupScope(), IntoDatabase: a.text("into_database"),
		IntoTable: a.text("into_table"), SkipForeignKeys: a.get("skip_foreign_keys").Bool(),
	}
	if at := a.get("as_of"); !at.Null {
		if r.At, err = wallTime(at.I); err != nil || r.At.IsEmpty() {
			a.refuse("as_of", "be after 1970")
		}
	}
	if a.err != nil {
		return types.DNull, a.err
	}
	id, err := s.server.backups.Restore(ctx, s.tx.kv, s.CurrentUser(), r)
	return types.Int(id), err
}

// defaultFullEvery is the time between the full backups of a schedule that does not choose one.
const defaultFullEvery = 7 * 24 * time.Hour

func (s *Session) createBackupSchedule(ctx context.Context, a *namedArguments) (types.Datum, error) {
	c := &backup.Schedule{Request: s.backupRequest(a), Recurrence: a.text("recurrence"), User: s.CurrentUser()}
	r := &c.Request
	r.Schedule, r.Retention = a.text("name"), a.duration("retention")
	// Only whole chains expire, so a short retention needs short chains.
	r.FullEvery = cmp.Or(a.duration("full_every"), min(r.Retention, defaultFullEvery), defaultFullEvery)
	if a.err != nil {
		return types.DNull, a.err
	}
	return types.Datum{}, s.server.backups.CreateSchedule(ctx, s.tx.catalog, c)
}

func (s *Session) scheduleRows(ctx context.Context, emit emitRow) error {
	interval := func(d time.Duration) types.Datum {
		if d == 0 {
			return types.DNull
		}
		const day = 24 * time.Hour
		return types.IntervalOf(types.IntervalValue{Days: int32(d / day), Micros: (d % day).Microseconds()})
	}
	all, err := backup.Schedules(ctx, s.tx.kv)
	for i := 0; err == nil && i < len(all); i++ {
		c, r, text := &all[i], &all[i].Request, systemtable.TextOrNull
		err = emit(text(r.Schedule), text(c.Destination), text(r.Scope.String()), text(c.Recurrence),
			interval(r.FullEvery), interval(r.Retention), types.Bool(r.Passphrase != ""), timeOrNull(c.NextRun),
			timeOrNull(c.LastSuccess), text(c.LastError), idOrNull(c.Running))
	}
	return err
}

func (s *Session) listBackups(ctx context.Context, a *namedArguments) (rowList, error) {
	return describeBackups(ctx, a.get("location").S, func(archive.Archive, archive.Listing) error { return nil })
}

func (s *Session) verifyBackups(ctx context.Context, a *namedArguments) (rowList, error) {
	return describeBackups(ctx, a.get("location").S, func(at archive.Archive, listing archive.Listing) error {
		return at.Verify(ctx, listing, a.get("passphrase").S, func(done, total int64) error {
			if !a.get("progress").Bool() {
				return nil
			}
			s.notice("INFO", pgerror.Newf(pgerror.SuccessfulCompletion, "verified %d of %d bytes", done, total))
			return s.client.Flush()
		})
	})
}

// describeBackups returns a row for each backup at a location, after examine has had the chance to find problems.
func describeBackups(
	ctx context.Context, location string, examine func(archive.Archive, archive.Listing) error,
) (rows rowList, _ error) {
	at, err := backup.Source{Location: location}.Open()
	if err != nil {
		return nil, err
	}
	defer at.Store.Close()
	listing, err := at.List(ctx)
	if err == nil {
		err = examine(at, listing)
	}
	for _, e := range listing {
		null, text := types.DNull, types.String
		row := []types.Datum{text(e.ID), null, text(e.Status()), null, null, null, null, null}
		if m := e.Manifest; m != nil {
			row = []types.Datum{
				text(e.ID), text(m.Kind()), text(e.Status()), text(m.Scope.String()), timeOrNull(m.Start.Time()),
				timeOrNull(m.End.Time()), types.Int(m.Bytes), types.Bool(m.Salt != nil),
			}
		}
		problem := null
		if e.Problem != nil {
			problem = text(e.Problem.Error())
		}
		rows = append(rows, append(row, problem))
	}
	return rows, err
}
