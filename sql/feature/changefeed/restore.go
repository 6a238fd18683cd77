package changefeed

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// A backup has the definitions of feeds, but neither their sinks, which can be secret, nor their positions, because a
// restored cluster has no history. A restored feed is therefore a paused job without a sink, which
// cairn.restart_changefeed replaces by a new feed with an initial scan.

// definition is a feed as a backup stores it.
type definition struct {
	Description string  `json:"description"`
	User        string  `json:"user"`
	Request     Request `json:"request"`
}

// Definition returns what a backup keeps of a job's stored record, or nil unless that is a feed that has not ended.
func Definition(record []byte) ([]byte, error) {
	info, payload, err := jobs.Decode(record)
	if err != nil || info.Kind != Kind || info.Failure != nil {
		return nil, err
	}
	d := definition{Description: info.Description, User: info.User}
	if err := json.Unmarshal(payload, &d.Request); err != nil {
		return nil, err
	}
	d.Request.Sink, d.Request.Protected = "", nil
	return json.Marshal(d)
}

// Restore creates a paused job in t for a result of Definition, and returns its ID. oids maps the OIDs that the restore
// has changed.
func Restore(ctx context.Context, r *jobs.Registry, t *txn.Txn, stored []byte, oids catalog.OIDMap) (int64, error) {
	var d definition
	if err := json.Unmarshal(stored, &d); err != nil {
		return 0, err
	}
	oids.RenumberFields(&d.Request)
	return r.SubmitPaused(ctx, t, Kind, d.Description, d.User, &d.Request)
}

// pauseAgain pauses a restored feed that cairn.resume_job has resumed. If it failed, its definition would be lost.
func (s *Service) pauseAgain(ctx context.Context, job *jobs.Job) error {
	const problem = "the changefeed was restored without its sink; start it with cairn.restart_changefeed"
	storeErr := job.Store(ctx, problemName, problem)
	pauseErr := s.node.Jobs.Control(ctx, job.ID, jobs.Paused) // The feed is paused even if the reason is not stored.
	return cmp.Or(storeErr, pauseErr)
}

// restartChangefeed replaces a feed by one with the same options that begins with an initial scan. The error is 42809
// if the job is not a feed, and 55000 if it has ended.
func restartChangefeed(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
	t, sink := s.Transaction().Txn(), a.Text("sink")
	old, payload, err := jobs.Cancel(ctx, t, a.Get("job").I)
	if err := cmp.Or(a.Err, err); err != nil {
		return types.DNull, err
	}
	if old.Kind != Kind {
		return types.DNull, pgerror.Newf(pgerror.WrongObjectType, "job %d is not a changefeed", old.ID)
	}
	r := &Request{}
	if err := json.Unmarshal(payload, r); err != nil {
		return types.DNull, err
	}
	r.Sink, r.InitialScan = sink, true
	if r.Start, err = s.Node().Changes.Present(ctx); err != nil {
		return types.DNull, err
	}
	subject, _, _ := strings.Cut(strings.TrimPrefix(old.Description, "changefeed of "), " to ")
	id, err := serviceOf(s).Submit(ctx, t, subject, s.CurrentUser(), r)
	return types.Int(id), err
}
