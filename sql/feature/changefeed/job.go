package changefeed

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/txn"
)

// These are the names of the checkpoints that hold a Progress and Status.Problem.
const (
	progressName = "progress"
	problemName  = "problem"
)

const (
	// placementInterval is how often a coordinator checks whether the leases have moved away from their processors.
	placementInterval = 30 * time.Second
	// maxPause bounds the backoff between two attempts.
	maxPause = 10 * time.Second
)

// coordinator runs a job.
type coordinator struct {
	*Service
	job     *jobs.Job
	request *Request
	// suspect is a node whose processor has failed. It gets no work in the next attempt.
	suspect kvpb.NodeID

	mu       sync.Mutex
	progress Progress // guarded by mu; as stored
	problem  string   // guarded by mu; see Status.Problem
}

// run runs a job until it is interrupted or fails permanently. Unlike other jobs, it never gives up after errors that
// may be temporary, because the feed's history is protected.
func (s *Service) run(ctx context.Context, job *jobs.Job) error {
	c := &coordinator{Service: s, job: job, request: &Request{}}
	if err := json.Unmarshal(job.Payload, c.request); err != nil {
		return err
	}
	if c.request.Sink == "" {
		return s.pauseAgain(ctx, job)
	}
	for pause := minInterval; ; pause = min(2*pause, maxPause) {
		began := time.Now()
		err := c.attempt(ctx)
		if ctx.Err() != nil || !jobs.IsTemporary(err) {
			return err
		}
		s.node.Logger.Warn("changefeed failed and will resume from its checkpoint", "job", job.ID, "error", err)
		c.noteProblem(err)
		_ = job.Store(ctx, problemName, err.Error()) // If this fails, then so will the next attempt.
		if time.Since(began) > 2*maxPause {
			pause = minInterval
		}
		if err := hlc.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// store changes the checkpoint, and moves the protected timestamp with it. The error is 72000 if the protection has
// expired.
func (c *coordinator) store(ctx context.Context, change func(*Progress)) error {
	c.mu.Lock()
	p := c.progress
	c.mu.Unlock()
	if err := c.checkRetained(&p); err != nil {
		return err
	}
	change(&p)
	p.Expires = p.Resolved.Time().Add(c.request.KeepHistory)
	protect, err := retention.AdvanceRequest(c.protection(&p))
	if err == nil {
		err = c.job.Store(ctx, progressName, &p, protect)
	}
	if err == nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.progress = p
	}
	return err
}

func (c *coordinator) protection(p *Progress) *retention.Protection {
	return &retention.Protection{
		Spans: c.request.Protected, Timestamp: p.Resolved, Owner: owner(c.job.ID), Expires: p.Expires,
	}
}

func (c *coordinator) checkRetained(p *Progress) error {
	if !c.node.DB.Clock().HasPassed(p.Resolved, p.Expires) {
		return nil
	}
	return rowfeed.ErrCollected().
		WithDetail("The changefeed is further behind than its keep_history of %s.", c.request.KeepHistory).
		WithHint("Create a new changefeed with an initial scan.")
}

// attempt runs the feed from its checkpoint, and returns only with an error.
func (c *coordinator) attempt(ctx context.Context) error {
	r, p := c.request, Progress{Resolved: c.request.Start, Expires: c.request.Start.Time().Add(c.request.KeepHistory)}
	found, err := c.job.Load(ctx, progressName, &p)
	if err == nil && !found {
		err = c.node.Changes.Protect(ctx, c.protection(&p))
	}
	if err != nil {
		return err
	}
	c.progress = p
	if err := c.markProgress(ctx); err != nil {
		return err
	}
	// A sink may wait for ever, so its problems are stored in the background.
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watching.Go(func() { cancel(c.node.Jobs.Guard(func() error { return c.watch(ctx) })) })
	// The descriptions of the tables must precede the initial scan among files.
	schema, out, err := c.open(ctx, r, p.Resolved, p.Resolved.Prev().Prev(), c.noteSinkProblem)
	if err != nil {
		return err
	}
	defer out.close()
	err = out.checkTimeline(ctx)
	if err == nil && !p.Scanned {
		err = c.begin(ctx, schema, out)
	}
	for err == nil {
		var changed hlc.Timestamp
		if changed, err = c.follow(ctx, schema, out); err == nil && !changed.IsEmpty() {
			schema, err = c.changeSchema(ctx, schema, out, changed)
		}
	}
	return cmp.Or(context.Cause(ctx), err)
}

// noteSinkProblem ignores a sink's success, because only a checkpoint shows that the whole feed works again.
func (c *coordinator) noteSinkProblem(err error) {
	if err != nil {
		c.noteProblem(err)
	}
}

func (c *coordinator) noteProblem(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.problem == "" && err != nil {
		c.node.Jobs.ReportRetry(fmt.Sprintf("%s job %d", Kind, c.job.ID), err)
	}
	c.problem = ""
	if err != nil {
		c.problem = err.Error()
	}
}

// watch stores the problems of the sinks apart from the checkpoint, until ctx ends or the history is no longer
// retained.
func (c *coordinator) watch(ctx context.Context) error {
	for stored := "unknown"; ; {
		if err := hlc.Sleep(ctx, reportWait); err != nil {
			return err
		}
		c.mu.Lock()
		p, problem := c.progress, c.problem
		c.mu.Unlock()
		if err := c.checkRetained(&p); err != nil {
			return err
		}
		if problem != stored && c.job.Store(ctx, problemName, problem) == nil {
			stored = problem
		}
	}
}

// begin describes the tables and runs the initial scan.
func (c *coordinator) begin(ctx context.Context, schema *rowfeed.Schema, out *output) error {
	start := c.request.Start
	if err := out.describe(ctx, schema.Tables, start); err != nil {
		return err
	}
	if err := out.flush(ctx, start); err != nil {
		return err
	}
	if c.request.InitialScan {
		places, err := jobs.Once(ctx, c.job, "scan", func() ([]exec.RangeSpan, error) {
			return c.places(ctx, schema), nil
		})
		if err == nil {
			err = c.scanAll(ctx, places)
		}
		if err != nil {
			return err
		}
	}
	return c.checkpoint(ctx, schema, out, start)
}

// scanAll runs the initial scan on all nodes, with a checkpoint after each task.
func (c *coordinator) scanAll(ctx context.Context, places []exec.RangeSpan) error {
	var homes []kvpb.NodeID
	for _, place := range places {
		homes = append(homes, place.Node)
	}
	return c.job.Distribute(ctx, homes, jobs.TasksPerNode(), func(ctx context.Context, i int, w *jobs.Worker) error {
		name, rest := fmt.Sprint("scan ", i), txn.Export{Span: places[i].Span, Until: c.request.Start}
		_, err := c.job.Load(ctx, name, &rest)
		for err == nil && !rest.Done() {
			var done report
			if err = w.Call(ctx, &task{Request: c.request, Scan: &rest}, &done); err == nil {
				c.job.Advance(0, done.Bytes)
				rest = done.Rest
				err = c.job.Store(ctx, name, &rest)
			}
		}
		return err
	})
}

// checkpoint records that the sink has all changes up to a timestamp, and then tells the sink's consumers. In that
// order, they never receive a change at or below a resolved timestamp that they have seen, except from a node that has
// lost contact with the cluster.
func (c *coordinator) checkpoint(ctx context.Context, schema *rowfeed.Schema, out *output, at hlc.Timestamp) error {
	if err := c.store(ctx, func(p *Progress) { p.Resolved, p.Scanned = at, true }); err != nil {
		return err
	}
	c.noteProblem(nil)
	return out.resolved(ctx, schema, at)
}

func (c *coordinator) changeSchema(
	ctx context.Context, schema *rowfeed.Schema, out *output, at hlc.Timestamp,
) (*rowfeed.Schema, error) {
	x, err := schema.Next(ctx, at)
	if err == nil {
		err = out.transition(ctx, x)
	}
	if err == nil {
		err = c.checkpoint(ctx, x.To, out, at)
	}
	if err != nil {
		return nil, err
	}
	return x.To, c.request.checkTables(x.To)
}

// places divides the spans of a schema by range.
func (c *coordinator) places(ctx context.Context, schema *rowfeed.Schema) (places []exec.RangeSpan) {
	for _, span := range schema.Spans() {
		places = append(places, c.node.RangeSpans(ctx, span)...)
	}
	return places
}

// assign returns the spans of each node's processor. The job's own node always has one, which may only watch the
// schema.
func (c *coordinator) assign(ctx context.Context, schema *rowfeed.Schema) map[kvpb.NodeID][]kvpb.Span {
	nodes := c.job.Nodes()
	spans := map[kvpb.NodeID][]kvpb.Span{nodes[0]: nil}
	for _, place := range c.places(ctx, schema) {
		if place.Node == c.suspect || !slices.Contains(nodes, place.Node) {
			place.Node = nodes[0]
		}
		spans[place.Node] = append(spans[place.Node], place.Span)
	}
	return spans
}

// isMisplaced reports whether more than a quarter of the spans belong on other nodes than they are.
func isMisplaced(current, ideal map[kvpb.NodeID][]kvpb.Span) bool {
	total, moved := 0, 0
	for node, spans := range ideal {
		for _, span := range spans {
			here := current[node]
			i := sort.Search(len(here), func(i int) bool { return bytes.Compare(span.Key, here[i].EndKey) < 0 })
			total++
			if i == len(here) || bytes.Compare(span.Key, here[i].Key) < 0 {
				moved++
			}
		}
	}
	return 4*moved > total
}

// progressOf is a report of a node's processor.
type progressOf struct {
	node kvpb.NodeID
	report
	err error
}

// follow runs a processor on each node that has leases. It returns the timestamp of the schema change that has ended
// them, or an empty one if they must be placed anew.
func (c *coordinator) follow(
	ctx context.Context, schema *rowfeed.Schema, out *output,
) (changed hlc.Timestamp, _ error) {
	assigned, since := c.assign(ctx, schema), c.resolved()
	c.suspect = 0
	if err := c.store(ctx, func(p *Progress) { p.Nodes = slices.Sorted(maps.Keys(assigned)) }); err != nil {
		return changed, err
	}
	var polling sync.WaitGroup
	defer polling.Wait()
	pollCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	var until atomic.Pointer[hlc.Timestamp]
	reports, latest := make(chan progressOf), map[kvpb.NodeID]report{}
	for node, spans := range assigned {
		latest[node] = report{Resolved: since}
		t := &task{Request: c.request, Processor: rand.Uint64() | 1, Spans: spans, Since: since}
		polling.Go(func() { c.drive(pollCtx, node, t, &until, reports) })
	}
	for placed, stored := time.Now(), time.Now(); ; {
		select {
		case r := <-reports:
			if r.err != nil {
				c.suspect = r.node
				return changed, r.err
			}
			c.job.Advance(0, r.Bytes)
			latest[r.node] = r.report
			if !r.Changed.IsEmpty() {
				until.CompareAndSwap(nil, &r.Changed) // The others need not wait for their resolved timestamps.
			}
		case <-ctx.Done():
			return changed, ctx.Err()
		}
		all := combine(latest)
		if all.Done && !all.Changed.IsEmpty() && all.Resolved == all.Changed.Prev() {
			return all.Changed, nil
		}
		if all.Done || (since.Less(all.Resolved) && time.Since(stored) >= c.request.Interval/2) {
			since, stored = all.Resolved, time.Now()
			if err := c.checkpoint(ctx, schema, out, since); err != nil || all.Done {
				return changed, err
			}
		} else if all.Problem != "" {
			c.noteProblem(errors.New(all.Problem))
		}
		if time.Since(placed) > placementInterval {
			placed = time.Now()
			if isMisplaced(assigned, c.assign(ctx, schema)) {
				until.CompareAndSwap(nil, new(c.node.DB.Clock().Now()))
			}
		}
	}
}

// combine returns the progress that all processors have made.
func combine(reports map[kvpb.NodeID]report) report {
	all := report{Resolved: hlc.MaxTimestamp, Done: true}
	for _, r := range reports {
		all.Resolved, all.Done = all.Resolved.Min(r.Resolved), all.Done && r.Done
		all.Changed, all.Problem = cmp.Or(all.Changed, r.Changed), cmp.Or(all.Problem, r.Problem)
	}
	return all
}

// drive starts a processor on a node, and passes on its reports until it is done. It finally stops the processor.
func (c *coordinator) drive(
	ctx context.Context, node kvpb.NodeID, t *task, until *atomic.Pointer[hlc.Timestamp], reports chan<- progressOf,
) {
	w, id := c.job.WorkerOn(node), t.Processor
	defer func() { _ = w.CallOnce(context.WithoutCancel(ctx), &task{Processor: id, Stop: true}, &report{}) }()
	for ; ; t = (&task{Processor: id}) {
		if at := until.Load(); at != nil {
			t.Until = *at
		}
		r := progressOf{node: node}
		r.err = c.node.Jobs.Guard(func() error { return w.CallOnce(ctx, t, &r.report) })
		select {
		case reports <- r:
		case <-ctx.Done():
			return
		}
		if r.err != nil || r.Done {
			return
		}
	}
}

func (c *coordinator) resolved() hlc.Timestamp {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.progress.Resolved
}
