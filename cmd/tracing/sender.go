package tracing

import (
	"context"
	"errors"
	"fmt"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"github.com/cairndb/cairn/kv"
	"github.com/cairndb/cairn/kv/kvpb"
)

// Outgoing wraps the sender for another node, so that a trace continues there.
func (t *Tracer) Outgoing(to kv.Sender) kv.Sender {
	if t == nil {
		return to
	}
	return sender{t.tracer, trace.SpanKindClient, to}
}

// Incoming wraps the sender that serves the batches of other nodes.
func (t *Tracer) Incoming(to kv.Sender) kv.Sender {
	if t == nil {
		return to
	}
	return sender{t.tracer, trace.SpanKindServer, to}
}

// Store serves the ranges of this node.
type Store interface {
	kv.Sender
	// ExpectWrites passes on the router's hint that n ranges are about to be written.
	ExpectWrites(n int)
}

// Local wraps the store for this node's own router.
func (t *Tracer) Local(to Store) Store {
	if t == nil {
		return to
	}
	return store{sender{t.tracer, trace.SpanKindInternal, to}, to}
}

// sender records a span for each batch that belongs to a trace.
type sender struct {
	tracer trace.Tracer
	kind   trace.SpanKind
	next   kv.Sender
}

func (s sender) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	if b.TraceParent != "" {
		ctx = withParent(ctx, b.TraceParent)
	}
	if !trace.SpanContextFromContext(ctx).IsSampled() {
		return s.next.Send(ctx, b)
	}
	ctx, span := s.begin(ctx, b)
	if s.kind == trace.SpanKindClient {
		b = new(*b)
		b.TraceParent = parentHeader(ctx)
	}
	response, err := s.next.Send(ctx, b)
	s.end(span, response, err)
	return response, err
}

type store struct {
	sender
	local Store
}

func (s store) ExpectWrites(n int) { s.local.ExpectWrites(n) }

func (s sender) begin(ctx context.Context, b *kvpb.BatchRequest) (context.Context, trace.Span) {
	return s.tracer.Start(ctx, "kv "+operationOf(b), trace.WithSpanKind(s.kind), trace.WithAttributes(
		attribute.Int64("cairn.range", int64(b.Range)), attribute.Int("cairn.requests", len(b.Requests))))
}

func (s sender) end(span trace.Span, response *kvpb.BatchResponse, err error) {
	var waits []kvpb.Contention
	if e, ok := errors.AsType[*kvpb.Error](err); ok {
		err, waits = e.Detail, e.Contention
	} else if response != nil {
		waits = response.Contention
	}
	if err != nil {
		span.SetStatus(codes.Error, fmt.Sprintf("%T", err)) // The message may contain keys and values.
	}
	for _, w := range waits {
		span.AddEvent("lock wait", trace.WithAttributes(attribute.Float64("cairn.wait_seconds", w.Duration.Seconds()),
			attribute.Int("cairn.blocking_node", int(w.Gateway))))
	}
	span.End()
}

// operationOf names a batch after its last request, because the others only prepare for that one.
func operationOf(b *kvpb.BatchRequest) string {
	if len(b.Requests) == 0 {
		return "clock reading"
	}
	switch b.Requests[len(b.Requests)-1].Kind {
	case kvpb.Get:
		return "get"
	case kvpb.Scan, kvpb.ReverseScan:
		return "scan"
	case kvpb.Put, kvpb.ConditionalPut, kvpb.Delete, kvpb.DeleteRange, kvpb.Increment, kvpb.AllocateSequence:
		return "write"
	case kvpb.AddSSTable, kvpb.Backfill:
		return "ingest"
	case kvpb.EndTxn:
		return "end transaction"
	case kvpb.Refresh, kvpb.RefreshRange:
		return "refresh"
	case kvpb.PushTxn, kvpb.QueryTxn:
		return "push"
	case kvpb.ResolveIntent, kvpb.ResolveIntentRange, kvpb.AnnounceCommit, kvpb.FinalizeTxn, kvpb.DeleteTxn:
		return "resolve intents"
	}
	return "batch"
}
