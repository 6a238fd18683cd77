package backup

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/feature/backup/archive"
	"github.com/cairndb/cairn/sql/parser/asof"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
)

// This file is the SQL interface of the package. See docs/reference/backups.md.

func init() {
	feature.RegisterService(newService)
	const scope = "location text, database text, tables text[], passphrase text"
	const listing = `id text, kind text, status text, target text, start_time timestamptz, end_time timestamptz,
		bytes int8, encrypted bool, problem text, timeline text, in_history bool`
	for _, f := range []feature.Function{
		{
			OID: 9120, Name: "backup", Parameters: scope + ", mode text, keep_history interval", Required: 1,
			Writes: true, Result: types.Int8, Call: startBackup,
			RetrySafe: true,
		},
		{
			OID: 9121, Name: "restore", Required: 1, Writes: true, Result: types.Int8, Call: startRestore,
			Parameters: scope + ", as_of timestamptz, into_database text, into_table text, skip_foreign_keys bool" +
				", timeline text",
			RetrySafe: true,
		},
		{
			OID: 9122, Name: "list_backups", Parameters: "location text", Required: 1,
			Columns: listing, Rows: listBackups,
			RetrySafe: true,
		},
		{
			OID: 9123, Name: "verify_backups", Parameters: "location text, passphrase text, progress bool", Required: 1,
			Columns: listing, Rows: verifyBackups,
			RetrySafe: true,
		},
		{
			OID: 9124, Name: "create_backup_schedule", Required: 3, Writes: true, Result: types.Void,
			Parameters: "name text, recurrence text, " + scope +
				", full_every interval, retention interval, continuous bool, keep_history interval",
			Call:      createBackupSchedule,
			RetrySafe: true,
		},
		{
			OID: 9125, Name: "drop_backup_schedule", Parameters: "name text", Required: 1, Writes: true,
			Result: types.Void,
			Call: func(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
				return types.Datum{}, serviceOf(s).DropSchedule(ctx, s.Transaction().Txn(), a.Get("name").S)
			},
			RetrySafe: true,
		},
		{
			OID: 9132, Name: "resume_backup_schedule", Parameters: "name text, location text, passphrase text",
			Required: 2, Writes: true, Result: types.Void, Call: resumeBackupSchedule,
			RetrySafe: true,
		},
	} {
		f.Register()
	}
	feature.View{Name: "backup_schedules", Rows: scheduleRows, Columns: `name text, destination text,
		target text, recurrence text, full_every interval, retention interval, encrypted bool, next_run timestamptz,
		last_success timestamptz, last_error text, running_job int8, paused bool, keep_history interval,
		continuous bool, archived_until timestamptz, archive_lag interval, archive_error text, gap_start timestamptz,
		gap_end timestamptz`}.Register()
}

func serviceOf(s feature.Session) *Service { return feature.ServiceOf[Service](s.Node()) }

func sourceArgument(a *feature.Arguments) Source {
	return Source{Location: a.Text("location"), Passphrase: a.Text("passphrase")}
}

func scopeArgument(a *feature.Arguments) archive.Scope {
	return archive.Scope{Database: a.Text("database"), Tables: a.Texts("tables")}
}

// backupRequest converts the arguments that a backup and a schedule share. Tables default to the current database.
func backupRequest(s feature.Session, a *feature.Arguments) Request {
	r := Request{Source: sourceArgument(a), Scope: scopeArgument(a), Mode: Auto}
	if r.Scope.Tables != nil {
		r.Scope.Database = cmp.Or(r.Scope.Database, s.CurrentDatabase())
	}
	return r
}

func startBackup(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
	r := backupRequest(s, a)
	r.Mode, r.KeepHistory = cmp.Or(Mode(a.Text("mode")), r.Mode), a.Duration("keep_history")
	if a.Err != nil {
		return types.DNull, a.Err
	}
	id, err := serviceOf(s).Backup(ctx, s.Transaction(), s.CurrentUser(), &r)
	return types.Int(id), err
}

func startRestore(ctx context.Context, s feature.Session, a *feature.Arguments) (_ types.Datum, err error) {
	r := &RestoreRequest{
		Source: sourceArgument(a), Scope: scopeArgument(a), IntoDatabase: a.Text("into_database"),
		IntoTable: a.Text("into_table"), SkipForeignKeys: a.Get("skip_foreign_keys").Bool(),
		Timeline: a.Text("timeline"),
	}
	if at := a.Get("as_of"); !at.Null {
		if r.At, err = asof.At(nil, at.I); err != nil || r.At.IsEmpty() {
			a.Refuse("as_of", "be after 1970")
		}
	}
	if a.Err != nil {
		return types.DNull, a.Err
	}
	id, err := serviceOf(s).Restore(ctx, s.Transaction().Txn(), s.CurrentUser(), r)
	return types.Int(id), err
}

// defaultFullEvery is the time between the full backups of a schedule that does not choose one.
const defaultFullEvery = 7 * 24 * time.Hour

func createBackupSchedule(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
	c := &Schedule{Request: backupRequest(s, a), Recurrence: a.Text("recurrence"), User: s.CurrentUser()}
	r := &c.Request
	r.Schedule, r.Retention = a.Text("name"), a.Duration("retention")
	r.Continuous, c.Slack = a.Flag("continuous", false), cmp.Or(a.Duration("keep_history"), defaultSlack)
	// Only whole chains expire, so a short retention needs short chains.
	r.FullEvery = cmp.Or(a.Duration("full_every"), min(r.Retention, defaultFullEvery), defaultFullEvery)
	if a.Err != nil {
		return types.DNull, a.Err
	}
	return types.Datum{}, serviceOf(s).CreateSchedule(ctx, s.Transaction(), c)
}

func resumeBackupSchedule(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
	name, to := a.Text("name"), sourceArgument(a)
	if a.Err != nil {
		return types.DNull, a.Err
	}
	return types.Datum{}, serviceOf(s).ResumeSchedule(ctx, s.Transaction(), name, to)
}

func scheduleRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	interval := func(d time.Duration) types.Datum {
		if d == 0 {
			return types.DNull
		}
		const day = 24 * time.Hour
		return types.IntervalOf(datetime.Interval{Days: int32(d / day), Micros: (d % day).Microseconds()})
	}
	all, err := Schedules(ctx, s.Transaction().Txn())
	for i := 0; err == nil && i < len(all); i++ {
		c, r, text := &all[i], &all[i].Request, systemtable.TextOrNull
		lag := types.DNull
		if d, ok := c.ArchiveLag(s.Node().PhysicalNow()); ok {
			lag = systemtable.Lag(d)
		}
		err = emit(text(r.Schedule), text(c.Destination), text(r.target().String()), text(c.Recurrence),
			interval(r.FullEvery), interval(r.Retention), types.Bool(c.Encrypted),
			systemtable.TimeOrNull(c.NextRun), s.Node().ShowTime(c.LastSuccess), text(c.LastError),
			systemtable.IDOrNull(c.Running), types.Bool(c.IsPaused()), interval(c.Slack), types.Bool(r.Continuous),
			archivedUntil(s.Node(), c), lag, text(c.archiveError()),
			s.Node().ShowTime(timeOf(c.Archive.Gap.From)), s.Node().ShowTime(timeOf(c.Archive.Gap.To)))
	}
	return err
}

// archivedUntil returns the end of a schedule's archive by the present clock, which may have been corrected since.
func archivedUntil(n *feature.Node, c *Schedule) types.Datum {
	until, calendar := c.ArchivedUntil(), n.DB.Clock().Calendar()
	if until.IsZero() {
		return types.DNull
	}
	shown := calendar.Time(hlc.Timestamp{WallTime: until.UnixNano()})
	if corrected := until.Add(-calendar.Last().Lead); corrected.Before(shown) {
		shown = corrected
	}
	return systemtable.TimeOrNull(shown)
}

func listBackups(ctx context.Context, s feature.Session, a *feature.Arguments) (feature.RowList, error) {
	return serviceOf(s).describeBackups(ctx, a, func(archive.Archive, archive.Listing) error { return nil })
}

func verifyBackups(ctx context.Context, s feature.Session, a *feature.Arguments) (feature.RowList, error) {
	return serviceOf(s).describeBackups(ctx, a, func(at archive.Archive, listing archive.Listing) error {
		return at.Verify(ctx, listing, a.Get("passphrase").S, func(done, total int64) error {
			if !a.Get("progress").Bool() {
				return nil
			}
			return s.ReportProgress(fmt.Sprintf("verified %d of %d bytes", done, total))
		})
	})
}

// describeBackups returns a row for each backup at a location, after examine has had the chance to find problems.
func (s *Service) describeBackups(
	ctx context.Context, a *feature.Arguments, examine func(archive.Archive, archive.Listing) error,
) (rows feature.RowList, _ error) {
	at, err := Source{Location: a.Get("location").S}.Open()
	if err != nil {
		return nil, err
	}
	defer at.Store.Close()
	inventory, own, err := s.survey(ctx, at, nil)
	if err != nil {
		return nil, err
	}
	listing := inventory.All()
	err = examine(at, listing)
	previous := &archive.Manifest{}
	for _, e := range listing {
		null, text := types.DNull, types.String
		row := []types.Datum{text(e.ID), null, text(e.Status()), null, null, null, null, null}
		name, inHistory := null, null
		if m := e.Manifest; m != nil {
			show := func(at hlc.Timestamp) types.Datum { return systemtable.TimeOrNull(m.Calendar.Time(at)) }
			name, inHistory = systemtable.TextOrNull(m.Timeline()), types.Bool(own.Has(m))
			if previous.Continuous && previous.End.Less(m.Start) {
				rows = append(rows, []types.Datum{
					text(previous.ID + "+gap"), text("gap"), text("gap"), text(m.Scope.String()),
					show(previous.End), show(m.Start), null, null,
					text("this time was not archived and cannot be restored"), name, inHistory,
				})
			}
			if previous.End.LessEq(m.End) {
				previous = m
			}
			size := types.Int(m.Bytes)
			if m.Bytes == 0 { // The size of an archive is in the manifests of its segments.
				size = null
			}
			row = []types.Datum{
				text(e.ID), text(m.Kind()), text(e.Status()), text(m.Scope.String()),
				show(m.Start), show(m.End), size,
				types.Bool(m.Salt != nil),
			}
		}
		problem := null
		if e.Problem != nil {
			problem = text(e.Problem.Error())
		}
		rows = append(rows, append(row, problem, name, inHistory))
	}
	return rows, err
}
