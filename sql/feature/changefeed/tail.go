package changefeed

import (
	"context"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/stream/timeline"
	"github.com/cairndb/cairn/txn"
)

// Tail runs a feed on this node, without a job. It calls deliver with groups of messages, which that may retain, and
// returns only with an error. It does not protect the history, so it fails with 72000 once it is further behind than
// the GC TTL.
func (s *Service) Tail(ctx context.Context, r *Request, deliver func(context.Context, []string) error) error {
	return s.node.Jobs.Work(ctx, func(ctx context.Context) error { return s.tail(ctx, r, deliver) })
}

func (s *Service) tail(ctx context.Context, r *Request, deliver func(context.Context, []string) error) error {
	schema, err := s.source(ctx).Load(ctx, r.scope(), r.Start)
	if err != nil {
		return err
	}
	out := s.newOutput(r, &resultSink{deliver: deliver})
	out.use(schema)
	err = r.checkTables(schema)
	if err == nil {
		err = schema.PushWriters(ctx)
	}
	if err == nil {
		err = out.describe(ctx, schema.Tables, r.Start)
	}
	for _, span := range schema.Spans() {
		for e := (txn.Export{Span: span, Until: r.Start}); r.InitialScan && err == nil && !e.Done(); {
			err = schema.Scan(ctx, &e, out.rows(ctx))
		}
	}
	for err == nil {
		if err := out.resolved(ctx, schema, schema.At); err != nil {
			return err
		}
		if err := out.send(ctx); err != nil {
			return err
		}
		if err := r.checkTables(schema); err != nil {
			return err
		}
		schema, err = tailSchema(ctx, schema, out)
	}
	return err
}

// tailSchema delivers the changes up to and including the next schema change, and returns the new schema.
func tailSchema(ctx context.Context, schema *rowfeed.Schema, out *output) (*rowfeed.Schema, error) {
	changed, err := schema.Follow(ctx, rowfeed.Follower{
		Spans: schema.Spans(), Since: schema.At, Lag: resolvedLag, Interval: time.Second, OnChanges: out.changes,
		OnResolved: func(ctx context.Context, at hlc.Timestamp) error { return out.resolved(ctx, schema, at) },
	})
	if err != nil {
		return nil, err
	}
	x, err := schema.Next(ctx, changed)
	if err != nil {
		return nil, err
	}
	return x.To, out.transition(ctx, x)
}

// resultSink is the sink of Tail.
type resultSink struct {
	deliver  func(context.Context, []string) error
	messages []string
	size     int
}

func (r *resultSink) emit(ctx context.Context, m *message, _ []*rowfeed.Table) error {
	r.messages, r.size = append(r.messages, string(m.value)), r.size+len(m.value)
	if r.size < batchBytes {
		return nil
	}
	return r.send(ctx)
}

func (r *resultSink) send(ctx context.Context) error {
	messages := r.messages
	r.messages, r.size = nil, 0
	if len(messages) == 0 {
		return nil
	}
	return r.deliver(ctx, messages)
}

func (r *resultSink) flush(ctx context.Context, _ hlc.Timestamp) error { return r.send(ctx) }

// writeMark does nothing, because the client keeps the marks in its cursors.
func (r *resultSink) writeMark(context.Context, timeline.History) error { return nil }

func (r *resultSink) readMarks(context.Context) ([]timeline.Mark, error) { return nil, nil }

func (r *resultSink) close() {}

func (r *resultSink) String() string { return "a query's result" }
