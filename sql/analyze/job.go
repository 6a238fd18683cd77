package analyze

import (
	"context"
	"encoding/json"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/statistics"
	"github.com/cairndb/cairn/txn"
)

// JobKind is the kind of jobs that Job runs. It is persisted.
const JobKind = "analyze"

// Payload says which table a job is for.
type Payload struct {
	Table catalog.ID `json:"table"`
}

const (
	// settled is how old the rows are that a job reads: nobody writes there any more, and any
	// replica can answer.
	settled = 5 * time.Second
	// restShare is for how long a job rests after work, in parts of the time that it worked.
	restShare = 39
	// workSlice is how long it works at a time, and so how long a client may have to wait for it.
	workSlice = 125 * time.Microsecond
)

// Job returns what analyzes tables by itself, out of the way of everybody else.
func Job(db *txn.DB, m *catalog.Manager) jobs.Kind {
	turn := make(chan struct{}, 1) // one works at a time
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
		if err := jobs.Rest(ctx, settled-time.Duration(db.Clock().PhysicalNow()-at.WallTime)); err != nil {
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
		r := &Request{Table: t, Target: statistics.DefaultTarget, DB: db, Live: before.Live}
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

// find returns a table as it is now, and its tally; nil if it was dropped.
func find(ctx context.Context, m *catalog.Manager, id catalog.ID) (t *catalog.Table, tally catalog.Tally, err error) {
	if tally, err = m.ReadTally(ctx, id); err != nil {
		return nil, tally, err
	}
	err = m.Run(ctx, "analyze", catalog.Names{}, func(ctx context.Context, x *catalog.Transaction) error {
		r, err := x.RelationByID(ctx, id)
		t, _ = r.(*catalog.Table)
		return err
	})
	return t, tally, err
}

// Paced returns the Yield of a Job, which rests after each workSlice.
func Paced(ctx context.Context) func() {
	rested := time.Now()
	return func() {
		if worked := time.Since(rested); worked >= workSlice {
			// Much more than a slice was spent waiting. When ctx has ended, the next read says so.
			_ = jobs.Rest(ctx, restShare*min(worked, 4*workSlice))
			rested = time.Now()
		}
	}
}
