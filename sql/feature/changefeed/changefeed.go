// Package changefeed implements the jobs that send the changes of tables to Kafka, webhooks and files.
//
//	coordinator (job.go):  initial scan ─→ follow ─→ schema change ─→ follow ─→ …
//	                            │            │  ▲ resolved timestamps, which it stores as checkpoints
//	                            ▼            ▼  │
//	each node (processor.go):  rowfeed on the ranges whose leases it holds ─→ envelope ─→ sink
//
// Delivery is at least once. A job that starts again repeats everything after its last checkpoint, so the first
// delivery of each version of a row is still in order. A sink that is slow or unreachable blocks its processor, which
// then falls back to reading the history.
//
// The package does not check privileges. Only superusers may be allowed to call it.
package changefeed

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/stream/timeline"
	"github.com/cairndb/cairn/sql/types/functions"
	"github.com/cairndb/cairn/txn"
)

// Kind is the kind of the jobs. It is stored and must not change.
const Kind = "changefeed"

// The envelopes and the formats of files.
const (
	Native   = "cairn"
	Debezium = "debezium"
	JSON     = "json"
	Parquet  = "parquet"
)

// DefaultKeepHistory is how long a feed that makes no progress protects the changes that it has yet to send.
const DefaultKeepHistory = 72 * time.Hour

// Request describes a changefeed.
type Request struct {
	Database catalog.ID `json:"database"`
	// Tables is nil for all tables of the database. A partitioned table stands for its partitions.
	Tables []catalog.ID `json:"tables,omitempty"`
	// Columns are the IDs of the columns to send, or nil for all. Filter is a row filter in the stored form of
	// bind.RowFilter, or "". Both require that Tables has one element.
	Columns []catalog.ColumnID `json:"columns,omitempty"`
	Filter  catalog.StoredSQL  `json:"filter,omitempty"`
	// The feed sends the changes above Start, after the rows at Start if InitialScan is set.
	Start       hlc.Timestamp `json:"start"`
	InitialScan bool          `json:"initialScan,omitempty"`
	Envelope    string        `json:"envelope"`
	// Before adds the old row to updates and deletions. Resolved adds a message at each checkpoint.
	Before   bool `json:"before,omitempty"`
	Resolved bool `json:"resolved,omitempty"`

	// The following fields apply only to jobs. Submit fills in the defaults.
	Sink        string        `json:"sink"`
	Format      string        `json:"format"`
	Interval    time.Duration `json:"interval"` // between checkpoints
	KeepHistory time.Duration `json:"keepHistory"`
	// Protected are the spans whose history the job protects.
	Protected []kvpb.Span `json:"protected"`
}

// Service starts changefeeds, and runs their jobs and processors on one node. It is safe for concurrent use.
type Service struct {
	node *feature.Node
	// Messages and Bytes count what this node has passed to sinks.
	Messages, Bytes atomic.Int64

	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu         sync.Mutex
	processors map[uint64]*processor // guarded by mu
}

// newService registers the jobs of this package.
func newService(n *feature.Node) *Service {
	s := &Service{node: n, processors: map[uint64]*processor{}}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	n.Jobs.RegisterOperation(Kind, jobs.Operation{
		Run: s.run, Task: jobs.TaskFunc(s.runTask), Endless: true,
		Cleanup: func(ctx context.Context, job *jobs.Job, _ error) error {
			return retention.Release(ctx, n.DB.NonTransactional(), owner(job.ID))
		},
	})
	return s
}

// Close stops the node's processors and waits for them.
func (s *Service) Close() {
	s.mu.Lock()
	s.cancel()
	s.mu.Unlock()
	s.running.Wait()
}

func owner(job int64) string { return fmt.Sprint("changefeed ", job) }

// scope returns the tables of the feed. Its selection fails with 42703 once the filter has lost a column.
func (r *Request) scope() rowfeed.Scope {
	return rowfeed.Scope{Database: r.Database, Mirror: true, Render: functions.AppendJSON,
		Select: func(im catalog.Image, tables []*catalog.Table) (all []rowfeed.Selection, _ error) {
			for _, t := range tables {
				named := t
				for r.Tables != nil && !slices.Contains(r.Tables, named.ID) && named.IsPartition() {
					named = im.Get(named.Parents[0]).(*catalog.Table)
				}
				if r.Tables != nil && !slices.Contains(r.Tables, named.ID) {
					continue
				}
				s := rowfeed.Selection{
					Source: t, As: t, Reports: [3]bool{true, true, true}, Truncates: true,
					Filters: [3]catalog.StoredSQL{r.Filter, r.Filter, r.Filter},
				}
				if r.Columns != nil {
					s.Shown = []catalog.ColumnID{}
				}
				for _, id := range r.Columns {
					if named.Column(id) != nil {
						s.Shown = append(s.Shown, t.ColumnLike(named, id))
					}
				}
				all = append(all, s)
			}
			return all, nil
		}}
}

// checkTables returns error 42P01 if none of the feed's tables exists.
func (r *Request) checkTables(s *rowfeed.Schema) error {
	if r.Tables != nil && !slices.ContainsFunc(r.Tables, func(id catalog.ID) bool { return s.Get(id) != nil }) {
		return pgerror.New(pgerror.UndefinedTable, "none of the tables of the changefeed exists").
			WithDetail("They have been dropped, or had not been committed when the changefeed began.")
	}
	return nil
}

// Submit creates a job in t and returns its ID. subject names the tables for users. It fails with 22023 or 0A000 if the
// options are invalid, and with 72000 if the start is no longer readable. Only a sink of files must be reachable.
func (s *Service) Submit(ctx context.Context, t *txn.Txn, subject, user string, r *Request) (int64, error) {
	r.Format, r.KeepHistory = cmp.Or(r.Format, JSON), cmp.Or(r.KeepHistory, DefaultKeepHistory)
	if r.Interval == 0 {
		r.Interval = time.Second
		if writesFiles(r.Sink) {
			r.Interval = 10 * time.Second
		}
	}
	switch {
	case r.Format != JSON && r.Format != Parquet:
		return 0, pgerror.Unsupported(fmt.Sprintf("the format %q", r.Format)).WithHint("Use json or parquet.")
	case r.Format == Parquet && (!writesFiles(r.Sink) || r.Envelope != Native):
		return 0, pgerror.Unsupported("Parquet with a sink other than files, or with Debezium's envelope")
	case r.Interval < minInterval || r.Interval > time.Hour:
		return 0, pgerror.Newf(pgerror.InvalidParameterValue, "checkpoint_interval must be between %s and 1h",
			minInterval)
	case r.KeepHistory < retention.MinTTL+2*r.Interval:
		return 0, pgerror.New(pgerror.InvalidParameterValue,
			"keep_history must be at least a minute longer than two checkpoint intervals")
	}
	schema, err := s.node.Changes.Load(ctx, r.scope(), r.Start)
	if err == nil {
		err = r.checkTables(schema)
	}
	if err == nil {
		err = schema.PushWriters(ctx)
	}
	if err != nil {
		return 0, err
	}
	r.Protected = rowfeed.Protected(r.Database, r.Tables)
	if slices.ContainsFunc(r.Tables, func(id catalog.ID) bool {
		t, _ := schema.Get(id).(*catalog.Table)
		return t == nil || t.IsPartitioned()
	}) {
		r.Protected = rowfeed.Protected(r.Database, nil)
	}
	out, err := s.openSink(r, s.node.Changes.Memory, func(error) {})
	if err != nil {
		return 0, err
	}
	defer out.close()
	if files, ok := out.(*fileSink); ok {
		if err := files.writeMarker(ctx, schema.Tables); err != nil {
			return 0, err
		}
	}
	return s.node.Jobs.Submit(ctx, t, Kind, fmt.Sprintf("changefeed of %s to %s", subject, out), user, r)
}

// Status describes a changefeed that has not ended.
type Status struct {
	jobs.Info
	Progress
	// Problem is the reason why the feed is not advancing, if one is known.
	Problem string
}

// Progress is the checkpoint of a job.
type Progress struct {
	// Resolved is the timestamp up to which the sink has all changes. Until Scanned is set, it is the feed's start.
	Resolved hlc.Timestamp `json:"resolved"`
	Scanned  bool          `json:"scanned,omitempty"`
	// Expires is when the history after Resolved stops being protected.
	Expires time.Time `json:"expires"`
	// Nodes are those that run its processors.
	Nodes []kvpb.NodeID `json:"nodes,omitempty"`
	// Mark is from the start of the last attempt.
	Mark timeline.Mark `json:"mark,omitzero"`
}

// Lag returns how far the feed is behind the present.
func (s *Status) Lag(clock *hlc.Clock) time.Duration {
	if s.Resolved.IsEmpty() {
		return max(0, clock.TimeOfDay().Sub(s.Created))
	}
	return max(0, time.Duration(clock.PhysicalNow()-s.Resolved.WallTime))
}

// List returns the cluster's changefeeds that have not ended, oldest first.
func (s *Service) List(ctx context.Context) (feeds []Status, _ error) {
	all, err := s.node.Jobs.Active(ctx)
	for _, job := range all {
		if err == nil && job.Kind == Kind {
			feed := Status{Info: job}
			if _, err = s.node.Jobs.Load(ctx, job.ID, progressName, &feed.Progress); err == nil {
				_, err = s.node.Jobs.Load(ctx, job.ID, problemName, &feed.Problem)
			}
			feeds = append(feeds, feed)
		}
	}
	return feeds, err
}
