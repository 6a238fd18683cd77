// Package ttl runs the job that deletes the expired rows of tables with row TTL. Those rows are invisible already, so
// the job only frees their space and lets change streams report them.
//
//	every node:       SetSchema → Schedule creates the job if there is a table for it
//	the job's node:   for each table that is due: find a page of expired rows → delete them → pace → …
//
// The cluster has at most one such job, because its ID is fixed. It ends when no table needs it. Its progress holds the
// Status of each table, so another node continues a pass where a dead one has left it. See docs/design/row-ttl.md.
package ttl

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/txn"
)

// The job's kind and ID are persisted.
const (
	jobKind = "row ttl"
	jobID   = 1
)

const (
	// readAge is how far in the past the job searches. Such reads do not delay writers, and a row that had expired by
	// then has done so by the clocks of all nodes.
	readAge = 5 * time.Second
	// turn is how long the job works on one table while others may be waiting.
	turn = 2 * time.Second
	// tick is how often the job looks for tables that are due, and the least time between two checkpoints.
	tick = time.Second
	// lockTimeout bounds the job's waits for locks, and deleteTimeout a deletion, whose index expressions the table's
	// owner has chosen. One table thus cannot stop the work on the others.
	lockTimeout   = 2 * time.Second
	deleteTimeout = 30 * time.Second
	// maxRetryPause bounds how long the job leaves a table alone after errors, which may concern only one of its rows.
	maxRetryPause = time.Minute
	// scanPauseRatio is the least ratio of the pause after a pass to the time that the pass has spent on searching, if
	// it had to scan the whole table.
	scanPauseRatio = 9
)

// Status is the state of the job's work on one table.
type Status struct {
	// Started is when the last or current pass began, and Finished when the last one ended.
	Started  time.Time `json:"started,omitzero"`
	Finished time.Time `json:"finished,omitzero"`
	// Deleted counts the rows of all passes. It can miss those that a node has deleted just before its death.
	Deleted int64 `json:"deleted,omitempty"`
	// Error is the last error, which occurred at Failed, and Failures counts the errors. Both are cleared when a whole
	// pass has succeeded.
	Failures int       `json:"failures,omitempty"`
	Error    string    `json:"error,omitempty"`
	Failed   time.Time `json:"failed,omitzero"`
	// Resume is the position of the current pass, and Searching the time that it has spent in exec.FindExpired.
	Resume    []byte        `json:"resume,omitempty"`
	Searching time.Duration `json:"searching,omitempty"`
}

// InProgress reports whether a pass has begun and not ended.
func (s *Status) InProgress() bool { return s.Finished.Before(s.Started) }

// Due returns when the job next works on a table, which must have a TTL.
func (s *Status) Due(t *catalog.Table) time.Time {
	_, pause := t.TTLJob()
	retry := min(jobs.Backoff(max(s.Failures-1, 0)), maxRetryPause)
	if s.InProgress() {
		return s.Failed.Add(retry)
	}
	if s.Failures > 0 {
		pause = max(pause, retry)
	}
	if exec.ExpiryIndex(t, t.Expiry()) == nil {
		pause = max(pause, scanPauseRatio*s.Searching)
	}
	return s.Finished.Add(pause)
}

// Statistics count the work of the job on one node since that node started.
type Statistics struct{ Deleted, Passes, Errors int64 }

// Service schedules and runs the job on one node. It is safe for concurrent use.
type Service struct {
	node                    *feature.Node
	tables                  atomic.Pointer[[]table] // nil until SetSchema is called
	deleted, passes, errors atomic.Int64
}

// table is a table that the job works on, with the name of its database.
type table struct {
	*catalog.Table
	database string
}

// newService returns a Service, and registers its job.
func newService(n *feature.Node) *Service {
	s := &Service{node: n}
	n.Jobs.RegisterEndless(jobKind, s.run)
	return s
}

// SetSchema tells the service the descriptors of all databases, in the order of their IDs. They may be outdated.
func (s *Service) SetSchema(descriptors []catalog.Descriptor) {
	databases := map[catalog.ID]string{}
	for _, d := range catalog.Only[*catalog.Database](descriptors) {
		databases[d.ID] = d.Name
	}
	var tables []table
	for _, t := range catalog.Only[*catalog.Table](descriptors) {
		if t.Expiry() != nil && !t.IsPartitioned() {
			tables = append(tables, table{t, databases[t.Database]})
		}
	}
	s.tables.Store(&tables)
}

// Schedule creates the job if a table needs it and it does not exist. It must be called periodically, because the job
// may end just as another table gets a TTL. It sends no request if there is no such table.
func (s *Service) Schedule(ctx context.Context) error {
	if tables := s.tables.Load(); tables == nil || len(*tables) == 0 {
		return nil
	}
	return s.node.Jobs.Ensure(ctx, jobID, jobKind)
}

// Statuses returns the last checkpoint of the job, wherever it runs. It lacks the tables that have had no pass yet.
func (s *Service) Statuses(ctx context.Context) (map[catalog.ID]Status, error) {
	progress, err := s.node.Jobs.Progress(ctx, jobID)
	if err != nil {
		return nil, err
	}
	return decodeStatuses(progress)
}

func decodeStatuses(progress json.RawMessage) (map[catalog.ID]Status, error) {
	statuses := map[catalog.ID]Status{}
	if progress == nil {
		return statuses, nil
	}
	return statuses, json.Unmarshal(progress, &statuses)
}

// Statistics returns this node's counters.
func (s *Service) Statistics() Statistics {
	return Statistics{Deleted: s.deleted.Load(), Passes: s.passes.Load(), Errors: s.errors.Load()}
}

func (s *Service) now() time.Time { return s.node.PhysicalNow() }

// run is the job. It gives each table that is due a turn, round after round.
func (s *Service) run(ctx context.Context, job *jobs.Job) error {
	statuses, err := decodeStatuses(job.Progress)
	if err != nil {
		return jobs.ErrGivenUp // Schedule creates a new job.
	}
	for {
		tables := s.tables.Load()
		if tables == nil {
			return jobs.Later(tick)
		}
		if len(*tables) == 0 {
			return nil
		}
		busy, err := s.round(ctx, job, *tables, statuses)
		if err == nil && !busy {
			err = hlc.Sleep(ctx, tick)
		}
		if err != nil {
			return err
		}
	}
}

// round gives a turn to each of the tables that is due, and reports whether there was one. It updates and saves
// statuses, and fails if another node has taken over the job.
func (s *Service) round(
	ctx context.Context, job *jobs.Job, tables []table, statuses map[catalog.ID]Status,
) (busy bool, _ error) {
	saved, unsaved := s.now(), false
	save := func() error {
		maps.DeleteFunc(statuses, func(id catalog.ID, _ Status) bool {
			_, found := slices.BinarySearchFunc(tables, id, func(t table, id catalog.ID) int {
				return cmp.Compare(t.ID, id)
			})
			return !found
		})
		saved, unsaved = s.now(), false
		return job.Save(ctx, statuses)
	}
	for _, t := range tables {
		status := statuses[t.ID]
		if enabled, _ := t.TTLJob(); !enabled || s.now().Before(status.Due(t.Table)) {
			continue
		}
		if err := s.takeTurn(ctx, t, &status); ctx.Err() != nil {
			return false, ctx.Err()
		} else if err != nil {
			s.errors.Add(1)
			s.node.Logger.Warn("failed to delete expired rows", "database", t.database, "table", t.Name, "error", err)
			if status.Failures == 0 {
				s.node.Jobs.ReportRetry("the deletion of expired rows from "+t.Name, err)
			}
			status.Error, status.Failed, status.Failures = err.Error(), s.now(), status.Failures+1
		}
		statuses[t.ID], busy, unsaved = status, true, true
		if s.now().Sub(saved) >= tick {
			if err := save(); err != nil {
				return false, err
			}
		}
	}
	if unsaved {
		return true, save()
	}
	return busy, nil
}

// takeTurn begins or continues a pass over a table, until that ends or the turn is over.
func (s *Service) takeTurn(ctx context.Context, t table, status *Status) error {
	began := s.now()
	if !status.InProgress() {
		status.Started, status.Resume, status.Searching = began, nil, 0
	}
	for s.now().Sub(began) < turn {
		if err := s.node.Admission.Pace(ctx); err != nil {
			return err
		}
		rowKeys, next, err := s.find(ctx, t, status)
		if err != nil {
			return err
		}
		deleted := 0
		if len(rowKeys) > 0 {
			deleted, err = s.deleteExpired(ctx, t.database, t.ID, rowKeys)
		}
		s.deleted.Add(int64(deleted))
		// The pass moves on even after an error, so that a row that cannot be deleted does not protect all later ones.
		status.Deleted, status.Resume = status.Deleted+int64(deleted), next
		if pgerror.Code(err) == pgerror.LockNotAvailable {
			err = nil // The next pass deletes these rows.
		}
		if next == nil {
			s.passes.Add(1)
			status.Finished = s.now()
			if status.Failed.Before(status.Started) {
				status.Error, status.Failures = "", 0
			}
		}
		if err != nil || next == nil {
			return err
		}
	}
	return nil
}

// find returns the expired rows in the next page of a pass, and the position after it.
func (s *Service) find(ctx context.Context, t table, status *Status) (rowKeys [][]byte, next []byte, err error) {
	began := s.now()
	clock := s.node.DB.Clock()
	at := clock.Now().Add(-readAge)
	// A jump of the clocks hides rows at once, but they are deleted only if it lasts.
	expiry := clock.Calendar().SettledTime(at, exec.JumpProbation)
	options := txn.Options{Name: "find expired rows", ReadOnly: true, AsOf: at}
	err = s.node.DB.Run(ctx, options, func(ctx context.Context, x *txn.Txn) (err error) {
		env := &exec.Env{
			Txn: x, Types: &types.Context{Ctx: ctx, ExpiryTime: datetime.TimestampOf(expiry)}, LockTimeout: lockTimeout,
		}
		rowKeys, next, err = exec.FindExpired(ctx, env, t.Table, status.Resume)
		return err
	})
	if err == nil {
		status.Searching += s.now().Sub(began)
	}
	return rowKeys, next, err
}
