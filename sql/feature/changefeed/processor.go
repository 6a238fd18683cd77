package changefeed

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/txn"
)

// task is a request of a coordinator to a node. Exactly one of Scan and Processor is set.
type task struct {
	// Request is set for a scan, and for the call that starts a processor.
	Request *Request `json:"request,omitempty"`
	// Scan asks for some more rows of the initial scan.
	Scan *txn.Export `json:"scan,omitempty"`

	// Processor is a random ID. The processor follows Spans from Since.
	Processor uint64        `json:"processor,omitempty"`
	Spans     []kvpb.Span   `json:"spans,omitempty"`
	Since     hlc.Timestamp `json:"since,omitzero"`
	// Until, if set, asks the processor to end at that timestamp, and Stop to end at once.
	Until hlc.Timestamp `json:"until,omitzero"`
	Stop  bool          `json:"stop,omitempty"`
}

// report is the result of a task.
type report struct {
	// Rest is what remains of a scan.
	Rest txn.Export `json:"rest,omitzero"`
	// Resolved is the timestamp up to which a processor has flushed all changes. It has ended if Done is set, and
	// Changed is then the timestamp of the schema change that follows, if that was the reason.
	Resolved hlc.Timestamp `json:"resolved,omitzero"`
	Done     bool          `json:"done,omitempty"`
	Changed  hlc.Timestamp `json:"changed,omitzero"`
	// Bytes is the size of the messages since the last report. Problem says why the sink is waiting.
	Bytes   int64  `json:"bytes,omitempty"`
	Problem string `json:"problem,omitempty"`
}

// processor sends the changes of some spans to the sink. It outlives the tasks that ask for its progress, and ends if
// they stop coming.
type processor struct {
	stop     context.CancelFunc
	orphaned *time.Timer
	advanced chan struct{} // holds at most one token

	mu      sync.Mutex // guards the following fields
	report  report
	until   hlc.Timestamp
	failure error
}

const (
	// resolvedLag is that of the closed timestamp, so a feed pushes no transaction that would not be pushed anyway.
	resolvedLag = 3 * time.Second
	minInterval = 100 * time.Millisecond
	// reportWait is how long a task waits for the progress of a processor, and orphanTimeout how long the processor
	// waits for the next task.
	reportWait    = time.Second
	orphanTimeout = 10 * time.Second
	// A task of the initial scan ends after scanTime, and fails if its sink makes it last for scanTimeout.
	scanTime    = 2 * time.Second
	scanTimeout = 30 * time.Second
)

func (s *Service) runTask(ctx context.Context, t *task) (*report, error) {
	if t.Scan != nil {
		return s.scan(ctx, t.Request, t.Scan)
	}
	p := s.processorFor(t)
	if p == nil {
		return nil, errors.New("the node no longer runs its part of the changefeed")
	}
	if t.Stop {
		p.stop()
		return &report{}, nil
	}
	p.orphaned.Reset(orphanTimeout)
	p.mu.Lock()
	p.until = cmp.Or(p.until, t.Until)
	p.mu.Unlock()
	select {
	case <-p.advanced:
	case <-time.After(reportWait):
	case <-ctx.Done():
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	r := p.report
	p.report.Bytes = 0
	return &r, p.failure
}

// processorFor returns the processor of a task, after starting it if the task asks for that. It returns nil if there is
// none.
func (s *Service) processorFor(t *task) *processor {
	s.mu.Lock()
	defer s.mu.Unlock()
	if t.Request == nil || s.ctx.Err() != nil {
		return s.processors[t.Processor]
	}
	ctx, stop := context.WithCancel(s.ctx)
	p := &processor{stop: stop, orphaned: time.AfterFunc(orphanTimeout, stop), advanced: make(chan struct{}, 1)}
	s.processors[t.Processor], p.report.Resolved = p, t.Since
	s.running.Go(func() {
		var changed hlc.Timestamp
		err := s.node.Jobs.Work(ctx, func(ctx context.Context) (err error) {
			changed, err = s.process(ctx, p, t)
			return err
		})
		p.update(func() { p.failure, p.report.Done, p.report.Changed = err, true, changed })
		<-ctx.Done() // The coordinator has yet to ask for the outcome.
		p.orphaned.Stop()
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.processors, t.Processor)
	})
	return p
}

// update changes the processor's state and wakes the task that waits for its progress.
func (p *processor) update(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	select {
	case p.advanced <- struct{}{}:
	default:
	}
}

// noteProblem records the error that a sink has reported, which may be nil.
func (p *processor) noteProblem(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.report.Problem = ""
	if err != nil {
		p.report.Problem = err.Error()
	}
}

// source returns a source that charges the account of the job or task to which ctx belongs.
func (s *Service) source(ctx context.Context) *rowfeed.Source {
	source := *s.node.Changes
	source.Memory = jobs.Memory(ctx)
	return &source
}

// open returns the schema of a feed at a timestamp, and an output for the changes above another.
func (s *Service) open(
	ctx context.Context, r *Request, at, above hlc.Timestamp, report func(error),
) (*rowfeed.Schema, *output, error) {
	schema, err := s.source(ctx).Load(ctx, r.scope(), at)
	if err != nil {
		return nil, nil, err
	}
	to, err := s.openSink(r, jobs.Memory(ctx), report)
	if err != nil {
		return nil, nil, err
	}
	out := s.newOutput(r, to)
	out.use(schema)
	if err := out.flush(ctx, above); err != nil {
		out.close()
		return nil, nil, err
	}
	return schema, out, nil
}

// process runs a processor, and returns as rowfeed.Schema.Follow does.
func (s *Service) process(ctx context.Context, p *processor, t *task) (changed hlc.Timestamp, err error) {
	schema, out, err := s.open(ctx, t.Request, t.Since, t.Since, p.noteProblem)
	if err != nil {
		return changed, err
	}
	defer out.close()
	var size int64
	out.onMessage = func(bytes int64) { size += bytes }
	resolved, flushed := t.Since, time.Time{}
	flush := func() error {
		if err := out.flush(ctx, resolved); err != nil {
			return err
		}
		p.update(func() { p.report.Resolved, p.report.Bytes, size = resolved, p.report.Bytes+size, 0 })
		return nil
	}
	interval := min(t.Request.Interval, time.Second)
	changed, err = schema.Follow(ctx, rowfeed.Follower{
		Spans: t.Spans, Since: t.Since, Lag: resolvedLag, Interval: interval, OnChanges: out.changes,
		Until: func() hlc.Timestamp {
			p.mu.Lock()
			defer p.mu.Unlock()
			return p.until
		},
		OnResolved: func(_ context.Context, at hlc.Timestamp) error {
			resolved = at
			if time.Since(flushed) < t.Request.Interval-interval/2 {
				return nil
			}
			flushed = time.Now()
			return flush()
		},
	})
	if err != nil {
		return changed, err
	}
	return changed, flush()
}

// scan sends rows of the initial scan for a while.
func (s *Service) scan(ctx context.Context, r *Request, e *txn.Export) (*report, error) {
	ctx, cancel := context.WithTimeout(ctx, scanTimeout)
	defer cancel()
	var p processor
	schema, out, err := s.open(ctx, r, r.Start, r.Start.Prev(), p.noteProblem)
	if err != nil {
		return nil, err
	}
	defer out.close()
	done := &report{}
	out.onMessage = func(bytes int64) { done.Bytes += bytes }
	for began := time.Now(); err == nil && !e.Done() && time.Since(began) < scanTime; {
		if err = s.node.Admission.Pace(ctx); err == nil {
			err = schema.Scan(ctx, e, out.rows(ctx))
		}
	}
	done.Rest = *e
	if err == nil {
		err = out.flush(ctx, r.Start)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if err != nil && p.report.Problem != "" {
		err = errors.New(p.report.Problem)
	}
	return done, err
}
