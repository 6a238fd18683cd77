package analyze

import (
	"context"
	"encoding/json"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/txn"
)

// JobKind names the jobs that Job runs. It is persisted.
const JobKind = "analyze"

// Payload identifies the table that a job analyzes.
type Payload struct {
	Table catalog.ID `json:"table"`
}

const (
	// readAge is the minimum age of the snapshot that a job reads. It is old enough not to conflict with writers, and
	// to be served by follower reads.
	readAge = 5 * time.Second
	// sleepRatio is the ratio of a job's sleeping time to its working time, which limits it to 2.5% of a processor.
	sleepRatio = 39
	// workSlice is how long a job works without a pause, and thus how long it can delay a client.
	workSlice = 125 * time.Microsecond
)

// Job returns the job that analyzes tables automatically. It is throttled so that it does not disturb foreground work.
// pace is as in Request. inSession analyzes a table that has expressions. If it fails, the columns are still analyzed.
func Job(
	db *txn.DB, m *catalog.Manager, pace func(context.Context) error,
	inSession func(context.Context, *catalog.Table) error,
) jobs.Kind {
	turn := make(chan struct{}, 1) // allows one analysis at a time
	return func(ctx context.Context, j *jobs.Job) error {
		var p Payload
		if err := json.Unmarshal(j.Payload, &p); err != nil {
			return jobs.ErrGivenUp
		}
		t, before, err := find(ctx, m, p.Table)
		if err != nil || t == nil {
			return err
		}
		at := before.At
		if at.Less(t.ModificationTime) {
			at = db.Clock().Now()
		}
		if err := hlc.Sleep(ctx, readAge-time.Duration(db.Clock().PhysicalNow()-at.WallTime)); err != nil {
			return err
		}
		select {
		case turn <- struct{}{}:
			defer func() { <-turn }()
		case <-ctx.Done():
			return ctx.Err()
		}
		if due, err := m.ConfirmDue(ctx, p.Table); err != nil || !due {
			return err
		}
		if len(t.AnalyzedExpressions()) > 0 && inSession(ctx, t) == nil {
			return nil
		}
		r := &Request{Table: t, Target: statistics.DefaultTarget, DB: db, Live: before.Live, Pace: pace}
		a := &catalog.Analysis{Before: before, Automatic: true}
		err = db.Run(ctx, txn.Options{Name: "analyze", ReadOnly: true, AsOf: at},
			func(ctx context.Context, x *txn.Txn) (err error) {
				r.Read, r.Yield = x.Send, Paced(ctx)
				a.Content, err = Run(ctx, r)
				return err
			})
		if err != nil {
			return err
		}
		a.Content.At = at.WallTime
		return m.StoreStatistics(ctx, p.Table, a)
	}
}

// find returns a table's current descriptor and its row modification counters. The descriptor is nil if the table was
// dropped.
func find(
	ctx context.Context, m *catalog.Manager, id catalog.ID,
) (t *catalog.Table, counters catalog.RowCounters, err error) {
	if counters, err = m.ReadRowCounters(ctx, id); err != nil {
		return nil, counters, err
	}
	err = m.Run(ctx, "analyze", catalog.ClusterWide(), func(ctx context.Context, x *catalog.Transaction) error {
		r, err := x.RelationByID(ctx, id)
		t, _ = r.(*catalog.Table)
		return err
	})
	return t, counters, err
}

// Paced returns a Yield function that throttles its caller by sleeping after each workSlice.
func Paced(ctx context.Context) func() {
	rested := time.Now()
	return func() {
		if worked := time.Since(rested); worked >= workSlice {
			// Count at most four slices as work, because a longer interval was mostly spent waiting, for example for a
			// read. Sleep's error is ignored, because the next read also reports a canceled ctx.
			_ = hlc.Sleep(ctx, sleepRatio*min(worked, 4*workSlice))
			rested = time.Now()
		}
	}
}
