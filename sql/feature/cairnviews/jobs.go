// Package cairnviews has the views and functions of the cairn schema that show the cluster, and the state of packages
// that lie below package feature, such as the job runner. See docs/reference/system-views.md.
package cairnviews

import (
	"context"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/feature/transfer"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

func init() {
	feature.View{Name: "jobs", Rows: jobRows, Columns: `id int8, kind text, description text, status text,
		fraction float8, bytes int8, node int4, username text, created timestamptz, finished timestamptz, error text,
		result text`}.Register()
	feature.Function{
		OID: 9110, Name: "await_job", Parameters: "id int8", Required: 1, Result: types.Text, Call: awaitJob,
		RetrySafe: true,
	}.Register()
	control := func(oid types.OID, name string, wanted jobs.Status) {
		feature.Function{
			OID: oid, Name: name, Parameters: "id int8", Required: 1, Writes: true, Result: types.Void,
			Call: func(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
				ctx = txn.OnBehalfOf(ctx, s.Transaction().Txn())
				return types.Datum{}, s.Node().Jobs.Control(ctx, a.Get("id").I, wanted)
			},
			RetrySafe: true,
		}.Register()
	}
	control(9111, "pause_job", jobs.Paused)
	control(9112, "resume_job", jobs.Running)
	control(9113, "cancel_job", jobs.Canceled)
}

func jobRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	rights, err := s.Rights(ctx)
	if err != nil {
		return err
	}
	all, err := s.Node().Jobs.List(txn.OnBehalfOf(ctx, s.Transaction().Txn()))
	for i := 0; err == nil && i < len(all); i++ {
		j, text := &all[i], systemtable.TextOrNull
		fraction, bytes := types.DNull, types.DNull
		readsRows := j.Kind == transfer.Import || j.Kind == transfer.Export || j.Kind == jobs.IndexMaintenance
		if j.Error != "" && readsRows && !rights.Superuser() {
			j.Error = "<insufficient privilege>" // The message may quote a row.
		}
		if j.User != "" {
			fraction, bytes = types.Float(j.Fraction), types.Int(j.Bytes)
		}
		err = emit(types.Int(j.ID), text(j.Kind), text(j.Description), text(string(j.Status)), fraction, bytes,
			systemtable.IDOrNull(j.Node), text(j.User), systemtable.TimeOrNull(j.Created),
			systemtable.TimeOrNull(j.Finished), text(j.Error), text(j.Result))
	}
	return err
}

// awaitJob waits until a job has ended, and returns its result or its error.
func awaitJob(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
	for pause := 2 * time.Millisecond; ; pause = min(2*pause, 200*time.Millisecond) {
		j, err := s.Node().Jobs.Describe(txn.OnBehalfOf(ctx, s.Transaction().Txn()), a.Get("id").I)
		if err != nil {
			return types.DNull, err
		}
		if !j.Finished.IsZero() {
			return types.String(j.Result), j.Failure.Err()
		}
		if err := hlc.Sleep(ctx, pause); err != nil {
			return types.DNull, err
		}
	}
}
