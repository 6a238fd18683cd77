package changefeed

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/stream/timeline"
)

// webhookSink posts arrays of messages, one request at a time. It repeats a request until the response has a 2xx
// status.
type webhookSink struct {
	url    *url.URL
	client *http.Client
	report func(error)
	body   []byte
	// history is the value of the header Cairn-Timeline.
	history string
}

const webhookTimeout = 30 * time.Second

func newWebhookSink(u *url.URL, dial dialFunc, report func(error)) *webhookSink {
	return &webhookSink{url: u, report: report, client: &http.Client{
		Transport: &http.Transport{DialContext: dial, Proxy: http.ProxyFromEnvironment}, Timeout: webhookTimeout,
		// A client that follows a redirection may drop the body, and the request would then seem to have succeeded.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

func (w *webhookSink) emit(ctx context.Context, m *message, _ []*rowfeed.Table) error {
	w.body = append(append(w.body, ','), m.value...)
	if len(w.body) < batchBytes {
		return nil
	}
	return w.send(ctx)
}

func (w *webhookSink) send(ctx context.Context) error {
	if len(w.body) == 0 {
		return nil
	}
	// The buffer is not reused, because the client may still be reading it after the response has arrived.
	body := append(w.body, ']')
	body[0], w.body = '[', nil
	return retry(ctx, w.report, func() error { return w.post(ctx, body) })
}

func (w *webhookSink) post(ctx context.Context, body []byte) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, w.url.String(), bytes.NewReader(body))
	if err != nil {
		return pgerror.New(pgerror.InvalidParameterValue, "the sink is not a valid URL")
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Cairn-Timeline", w.history)
	response, err := w.client.Do(request)
	if e, ok := errors.AsType[*url.Error](err); ok {
		err = e.Err // The URL may contain a token.
	}
	if err != nil {
		return fmt.Errorf("could not post to %s: %w", w, err)
	}
	defer response.Body.Close()
	_, _ = io.CopyN(io.Discard, response.Body, 64<<10) // This lets the client reuse the connection.
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("%s answered with status %s", w, response.Status)
	}
	return nil
}

func (w *webhookSink) flush(ctx context.Context, _ hlc.Timestamp) error { return w.send(ctx) }

// writeMark passes the end of the history on with the next requests. Only their receiver can compare two histories.
func (w *webhookSink) writeMark(_ context.Context, h timeline.History) error {
	const sentTimelines = 64
	w.history = h[max(0, len(h)-sentTimelines):].String()
	return nil
}

func (w *webhookSink) readMarks(context.Context) ([]timeline.Mark, error) { return nil, nil }

func (w *webhookSink) close() { w.client.CloseIdleConnections() }

// String omits the path too, because many services put their secret there.
func (w *webhookSink) String() string { return w.url.Scheme + "://" + w.url.Host }
