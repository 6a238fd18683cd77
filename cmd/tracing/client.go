package tracing

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
)

// ParseEndpoint checks the HTTP or HTTPS URL of a collector, and adds OTLP's default path if it has none.
func ParseEndpoint(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" {
		return nil, errors.New("expected a URL such as http://localhost:4318")
	}
	if u.Path == "" || u.Path == "/" {
		u.Path = "/v1/traces"
	}
	return u, nil
}

const (
	exportTimeout    = 10 * time.Second
	maxResponseBytes = 64 << 10
)

// client implements otlptrace.Client. OpenTelemetry's own HTTP client would link all of gRPC into the binary.
type client struct {
	endpoint *url.URL
	logger   *slog.Logger
	http     http.Client
	// ctx is the context of all requests, which abort cancels.
	ctx     context.Context
	abort   context.CancelFunc
	failing atomic.Bool
}

func newClient(endpoint *url.URL, logger *slog.Logger) *client {
	c := &client{endpoint: endpoint, logger: logger}
	c.http = http.Client{Timeout: exportTimeout, Transport: &http.Transport{Proxy: http.ProxyFromEnvironment}}
	c.ctx, c.abort = context.WithCancel(context.Background())
	return c
}

func (c *client) Start(context.Context) error { return nil }

func (c *client) Stop(context.Context) error { return nil }

// UploadTraces logs the beginning and the end of an outage. It returns no error, because the SDK would only pass that
// to a process-wide handler.
func (c *client) UploadTraces(_ context.Context, spans []*tracepb.ResourceSpans) error {
	err := c.post(spans)
	if failed := c.failing.Swap(err != nil); err != nil && !failed {
		c.logger.Warn("traces are being dropped because they cannot be exported", "endpoint", c.endpoint.Redacted(),
			"error", err)
	} else if err == nil && failed {
		c.logger.Info("traces are being exported again", "endpoint", c.endpoint.Redacted())
	}
	return nil
}

func (c *client) post(spans []*tracepb.ResourceSpans) error {
	// OTLP gives TracesData the same encoding as ExportTraceServiceRequest.
	body, err := proto.Marshal(&tracepb.TracesData{ResourceSpans: spans})
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(c.ctx, http.MethodPost, c.endpoint.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/x-protobuf")
	response, err := c.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("the collector answered %s", response.Status)
	}
	_, err = io.Copy(io.Discard, io.LimitReader(response.Body, maxResponseBytes))
	return err
}
