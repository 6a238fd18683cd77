package ttl

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/txn"
)

// This file gives the job its sessions, and shows its state.

func init() {
	feature.RegisterService(newService)
	feature.View{Name: "ttl_tables", Rows: ttlRows, Columns: `relation regclass, ttl_column text, ttl interval,
		index text, status text, started timestamptz, finished timestamptz, rows_deleted int8, error text`}.Register()
}

func serviceOf(s feature.Session) *Service { return feature.ServiceOf[Service](s.Node()) }

// deleteExpired commits a transaction that deletes those of some rows that have expired and are not locked, and counts
// them. The transactions need a session, because index expressions may call routines. Each has its own, so that DROP
// DATABASE finds the database vacant in between.
func (s *Service) deleteExpired(ctx context.Context, database string, table catalog.ID, rowKeys [][]byte) (int, error) {
	login := feature.Login{Database: database, Activity: "delete expired rows", Settings: map[string]string{
		"lock_timeout": lockTimeout.String(), "statement_timeout": deleteTimeout.String(),
	}}
	var deleted int
	err := s.node.InSession(ctx, login, func(ctx context.Context, session feature.JobSession) (err error) {
		deleted, err = deleteAsOwner(ctx, session, table, rowKeys)
		return err
	})
	if code := pgerror.Code(err); code == pgerror.UndefinedTable || code == pgerror.InvalidCatalogName {
		return 0, nil // The job has not yet learned that the table was dropped.
	} else if err != nil {
		return 0, err
	}
	return deleted, nil
}

func deleteAsOwner(ctx context.Context, s feature.JobSession, table catalog.ID, rowKeys [][]byte) (int, error) {
	t, err := s.LockTable(ctx, catalog.TableUse{ID: table, Mode: lock.RowExclusive})
	if err != nil {
		return 0, err
	}
	if enabled, _ := t.TTLJob(); !enabled { // The job's own copy of the schema may be a few seconds old.
		return 0, nil
	}
	s.WorkFor(t.Owner)
	return exec.DeleteExpired(ctx, s.ExecEnv(), t, rowKeys, kvpb.WaitSkip)
}

// ttlRows lists the tables of the current database that have a TTL and store rows.
func ttlRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	statuses, err := serviceOf(s).Statuses(txn.OnBehalfOf(ctx, s.Transaction().Txn()))
	if err != nil {
		return err
	}
	schema, err := s.Transaction().Image(ctx)
	if err != nil {
		return err
	}
	for _, t := range catalog.Only[*catalog.Table](schema.All()) {
		expiry := t.Expiry()
		if expiry == nil || t.IsPartitioned() || t.Database != s.Transaction().CurrentDatabase().ID {
			continue
		}
		status, state, index, text := statuses[t.ID], "waiting", "", systemtable.TextOrNull
		if enabled, _ := t.TTLJob(); !enabled {
			state = "disabled"
		} else if status.InProgress() {
			state = "running"
		}
		if ix := exec.ExpiryIndex(t, expiry); ix != nil {
			index = ix.Name
		}
		if status.Error != "" && !rights.Superuser() {
			status.Error = "<insufficient privilege>" // The message may quote a row.
		}
		err := emit(types.Int(int64(t.ID)), text(t.Column(expiry.Column).Name),
			types.IntervalOf(datetime.Interval{Micros: expiry.TTL.Microseconds()}), text(index), text(state),
			s.Node().ShowTime(status.Started), s.Node().ShowTime(status.Finished), types.Int(status.Deleted),
			text(status.Error))
		if err != nil {
			return err
		}
	}
	return nil
}
