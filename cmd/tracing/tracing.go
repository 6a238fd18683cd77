// Package tracing records OpenTelemetry traces of statements across nodes, and exports them with OTLP over HTTP.
//
//	gateway:      statement ─┬─ batch on a local range
//	                         └─ batch sent to another node ── Header.TraceParent ─┐
//	leaseholder:                                             batch received ◄─────┘
//
// A node installs the Tracer as a hook of the SQL layer and as wrappers around its kv.Senders, and only if tracing is
// configured. The other layers therefore neither import OpenTelemetry nor pay for it.
package tracing

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/session/observer"
)

// Config configures a Tracer.
type Config struct {
	// Endpoint is the URL of the collector. See ParseEndpoint.
	Endpoint string
	// SampleRate is the fraction of the statements that are traced although the client has not asked for it.
	SampleRate         float64
	Node               kvpb.NodeID
	ClusterID, Version string
	Logger             *slog.Logger
}

// exportDelay is how long a finished span may wait for its export, and closeTimeout how long Close waits for the
// collector.
const exportDelay, closeTimeout = time.Second, 2 * time.Second

// Tracer records the spans of a node. It is safe for concurrent use. A nil Tracer stands for disabled tracing.
type Tracer struct {
	provider *sdktrace.TracerProvider
	tracer   trace.Tracer
	client   *client
	rate     float64
}

// New returns a tracer, which the caller must close, or nil if there is no endpoint. It does not contact the collector.
func New(c Config) (*Tracer, error) {
	if c.Endpoint == "" {
		return nil, nil
	}
	endpoint, err := ParseEndpoint(c.Endpoint)
	if err != nil {
		return nil, err
	}
	t := &Tracer{rate: c.SampleRate, client: newClient(endpoint, c.Logger)}
	t.provider = sdktrace.NewTracerProvider(
		sdktrace.WithBatcher(otlptrace.NewUnstarted(t.client), sdktrace.WithBatchTimeout(exportDelay)),
		sdktrace.WithSampler(sdktrace.AlwaysSample()), // The SDK's samplers would allocate for untraced statements.
		sdktrace.WithResource(resource.NewSchemaless(attribute.String("service.name", "cairn"),
			attribute.String("service.version", c.Version), attribute.String("service.instance.id", fmt.Sprint(c.Node)),
			attribute.String("cairn.cluster.id", c.ClusterID))))
	t.tracer = t.provider.Tracer("github.com/cairndb/cairn")
	return t, nil
}

// Close exports the remaining spans, if the collector accepts them soon.
func (t *Tracer) Close() {
	if t == nil {
		return
	}
	timeout := time.AfterFunc(closeTimeout, t.client.abort)
	defer timeout.Stop()
	_ = t.provider.Shutdown(context.Background()) // The client logs its own errors.
	t.client.http.CloseIdleConnections()
}

// Statements returns the hook for sql.Config.Trace, which is nil if tracing is disabled.
func (t *Tracer) Statements() observer.TraceFunc {
	if t == nil {
		return nil
	}
	return t.statement
}

func (t *Tracer) statement(ctx context.Context, text string) (context.Context, func(observer.TracedStatement)) {
	traced, sampled := ctx, rand.Float64() < t.rate
	// Clients pass their trace context in a comment, as specified by sqlcommenter.
	if _, rest, found := strings.Cut(text, parentKey+"='"); found {
		value, _, _ := strings.Cut(rest, "'")
		traced = withParent(ctx, value)
		if parent := trace.SpanContextFromContext(traced); parent.IsValid() {
			sampled = parent.IsSampled()
		}
	}
	if !sampled {
		return ctx, nil
	}
	traced, span := t.tracer.Start(traced, "statement", trace.WithSpanKind(trace.SpanKindServer))
	return traced, func(s observer.TracedStatement) {
		span.SetAttributes(attribute.String("db.system.name", "cairn"), attribute.String("db.namespace", s.Database),
			attribute.String("db.query.text", s.Text), attribute.String("user.name", s.User),
			attribute.Int64("cairn.queryid", s.QueryID), attribute.Int64("cairn.rows", s.Rows),
			attribute.Int64("cairn.retries", s.Retries))
		if s.SQLState != "" {
			span.SetAttributes(attribute.String("db.response.status_code", s.SQLState))
			span.SetStatus(codes.Error, "SQLSTATE "+s.SQLState)
		}
		span.End()
	}
}

// parentKey is the name of the W3C header with the trace context.
const parentKey = "traceparent"

// withParent returns a context whose spans are children of a remote one, or ctx if the header is invalid.
func withParent(ctx context.Context, header string) context.Context {
	return propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{parentKey: header})
}

// parentHeader is the inverse of withParent.
func parentHeader(ctx context.Context) string {
	headers := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(ctx, headers)
	return headers[parentKey]
}
