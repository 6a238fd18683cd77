package pgcron

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs/cron"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// This file has the functions that the extension's script calls, and the views behind the console.

func init() {
	feature.RegisterService(newService)
	feature.Function{
		OID: 9182, Name: "cron_caller", RetrySafe: true, Result: types.Text,
		Call: func(_ context.Context, s feature.Session, _ *feature.Arguments) (types.Datum, error) {
			return types.String(s.Invoker()), nil
		},
	}.Register()
	feature.Function{
		OID: 9183, Name: "cron_check", Parameters: "schedule text", Required: 1, RetrySafe: true, Result: types.Void,
		Call: func(_ context.Context, _ feature.Session, a *feature.Arguments) (types.Datum, error) {
			_, err := cron.Parse(a.Get("schedule").S)
			return types.Datum{}, err
		},
	}.Register()
	feature.Function{
		OID: 9184, Name: "cron_changed", Parameters: "jobs oid, jobid int8, schedule text", Required: 2,
		Writes: true, RetrySafe: true, Result: types.Void, Call: noteChange,
	}.Register()
	feature.View{
		Name: "cron_jobs", Public: true, Rows: inAllDatabases(jobRows),
		Columns: `scheduled_in text, jobid int8, jobname text, database text, username text, command text,
			schedule text, active bool, next_run timestamptz`,
	}.Register()
	feature.View{
		Name: "cron_runs", Public: true, Rows: inAllDatabases(runRows),
		Columns: `scheduled_in text, jobid int8, jobname text, database text, username text, command text,
			runid int8, status text, return_message text, start_time timestamptz, end_time timestamptz`,
	}.Register()
}

// noteChange records since when a job has had its schedule, which is NULL if it is inactive. The scheduler would find
// the change by itself, but would miss the times until then, for example while its node is being replaced.
func noteChange(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
	x, key := s.Transaction(), stateKey(catalog.ID(a.Get("jobs").I), positionKind, a.Get("jobid").I)
	p, err := lock[position](ctx, x.Txn(), key)
	if err != nil {
		return types.DNull, err
	}
	p.setSchedule(a.Get("schedule").S, s.Node().Now())
	service := feature.ServiceOf[Service](s.Node())
	x.OnCommit(func(ctx context.Context) {
		service.used.Store(true)
		_ = service.Schedule(ctx) // The node tries again in a few seconds.
	})
	return types.Datum{}, store(ctx, x.Txn(), key, p)
}

// inAllDatabases returns the rows of a view. It calls read as the current user in each database in which that user can
// read the extension's tables, so their row security applies.
func inAllDatabases(
	read func(context.Context, session) ([][]types.Datum, error),
) func(context.Context, feature.Session, feature.Emit) error {
	return func(ctx context.Context, s feature.Session, emit feature.Emit) error {
		rights, rightsErr := s.Rights(ctx)
		users, err := s.Transaction().DatabasesByExtension(ctx)
		if err := cmp.Or(rightsErr, err); err != nil || s.CurrentUser() == "" {
			return err
		}
		service, ctx := feature.ServiceOf[Service](s.Node()), txn.OnBehalfOf(ctx, s.Transaction().Txn())
		for _, d := range users[extensionName] {
			if !rights.May(d, catalog.MayConnect) {
				continue
			}
			var rows [][]types.Datum
			err := service.inDatabase(ctx, d.Name, s.CurrentUser(), func(ctx context.Context, s session) (err error) {
				rows, err = read(ctx, s)
				return err
			})
			switch pgerror.Code(err) {
			case pgerror.InsufficientPrivilege, pgerror.UndefinedTable, pgerror.InvalidCatalogName:
				continue
			}
			for i := 0; i < len(rows) && err == nil; i++ {
				err = emit(rows[i]...)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
}

func jobRows(ctx context.Context, s session) ([][]types.Datum, error) {
	rows, err := s.Query(ctx, `SELECT current_database(), jobid, left(jobname, 1000), database, username,
		left(command, 1000), schedule, active FROM cron.job`)
	if err != nil {
		return nil, err
	}
	positions, err := readPositions(ctx, s.Transaction().Txn(), s.table)
	for i, row := range rows {
		rows[i] = append(row, systemtable.TimeOrNull(positions[row[1].I].Due))
	}
	return rows, err
}

func runRows(ctx context.Context, s session) ([][]types.Datum, error) {
	return s.Query(ctx, `SELECT current_database(), jobid, left(jobname, 1000), r.database, r.username,
			left(r.command, 1000), runid, status, return_message, start_time, end_time
		FROM (TABLE cron.job_run_details ORDER BY runid DESC LIMIT 100) r LEFT JOIN cron.job USING (jobid)`)
}
