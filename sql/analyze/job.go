package analyze

import (
	"context"
	"encoding/json"
	"time"

	"github.com/cairndb/cairn/kv/kvpb"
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
	restShare = 3
)

// Job returns what analyzes tables by itself, out of the way of everybody else.
func Job(db *txn.DB, m *catalog.Manager) jobs.Kind {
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
		r := &Request{Table: t, Target: statistics.DefaultTarget, DB: db, Live: before.Live}
		a := &catalog.Analysis{Before: before, Automatic: true}
		err = db.Run(ctx, txn.Options{Name: "analyze", ReadOnly: true, AsOf: at}, func(ctx context.Context, x *txn.Txn) (err error) {
			r.Read = paced(x.Send)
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

// paced returns a Reader that rests between its calls, the longer the more time went by
// since it did.
func paced(read Reader) Reader {
	worked := time.Now()
	return func(ctx context.Context, b *txn.Batch) ([]kvpb.Response, error) {
		if err := jobs.Rest(ctx, restShare*time.Since(worked)); err != nil {
			return nil, err
		}
		worked = time.Now()
		return read(ctx, b)
	}
}
