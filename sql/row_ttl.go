package sql

import (
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/jobs/ttl"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// This file gives the job of package ttl its sessions, and shows its state.

func init() {
	cairnView{name: "ttl_tables", rows: (*Session).ttlRows, columns: `relation regclass, ttl_column text, ttl interval,
		index text, status text, started timestamptz, finished timestamptz, rows_deleted int8, error text`}.register()
}

// RowTTL returns the service that deletes expired rows.
func (s *Server) RowTTL() *ttl.Service { return s.rowTTL }

func (s *Server) newTTLService() *ttl.Service {
	c := &s.config
	return ttl.NewService(ttl.Config{
		DB: c.DB, Jobs: c.Jobs, Logger: c.Logger, Pace: c.Admission.Pace, Delete: s.deleteExpired,
	})
}

// deleteExpired implements ttl.Config.Delete. The transactions need a session, because index expressions may call
// routines. Each has its own, so that DROP DATABASE finds the database vacant in between.
func (s *Server) deleteExpired(ctx context.Context, database string, table catalog.ID, rowKeys [][]byte) (int, error) {
	login := jobLogin{database: database, activity: "delete expired rows", settings: []StartupSetting{
		{"lock_timeout", ttl.LockTimeout.String()}, {"statement_timeout", ttl.DeleteTimeout.String()},
	}}
	var deleted int
	err := s.runForJob(ctx, login, func(ctx context.Context, session *Session) (err error) {
		deleted, err = session.deleteExpired(ctx, table, rowKeys)
		return err
	})
	if code := pgerror.Code(err); code == pgerror.UndefinedTable || code == pgerror.InvalidCatalogName {
		return 0, nil // The job has not yet learned that the table was dropped.
	} else if err != nil {
		return 0, err
	}
	return deleted, nil
}

func (s *Session) deleteExpired(ctx context.Context, table catalog.ID, rowKeys [][]byte) (int, error) {
	t, err := memberPlanner{s}.Lock(ctx, catalog.TableUse{ID: table, Mode: catalog.RowExclusive})
	if err != nil {
		return 0, err
	}
	if enabled, _ := t.TTLJob(); !enabled { // The job's own copy of the schema may be a few seconds old.
		return 0, nil
	}
	s.workFor(t.Owner)
	env := &exec.Env{}
	s.fillEnv(env)
	return exec.DeleteExpired(ctx, env, t, rowKeys, kvpb.WaitSkip)
}

// ttlRows lists the tables of the current database that have a TTL and store rows.
func (s *Session) ttlRows(ctx context.Context, emit emitRow) error {
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	statuses, err := s.server.rowTTL.Statuses(txn.OnBehalfOf(ctx, s.tx.kv))
	if err != nil {
		return err
	}
	schema, err := s.tx.catalog.Image(ctx)
	if err != nil {
		return err
	}
	for _, t := range catalog.Only[*catalog.Table](schema.All()) {
		expiry := t.Expiry()
		if expiry == nil || t.IsPartitioned() || t.Database != s.tx.catalog.CurrentDatabase().ID {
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
			types.IntervalOf(types.IntervalValue{Micros: expiry.TTL.Microseconds()}), text(index), text(state),
			timeOrNull(status.Started), timeOrNull(status.Finished), types.Int(status.Deleted), text(status.Error))
		if err != nil {
			return err
		}
	}
	return nil
}
