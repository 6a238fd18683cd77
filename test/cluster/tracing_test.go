//go:build integration

package cluster

import (
	"encoding/hex"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/cairndb/cairn/test/harness/sqltest"
)

const clientTrace, clientSpan = "0123456789abcdef0123456789abcdef", "0011223344556677"

// collector receives spans, all of which must belong to clientTrace.
type collector struct {
	t     *testing.T
	mu    sync.Mutex
	spans map[string]collectedSpan // by ID
}

type collectedSpan struct{ node, parent, text string }

func (c *collector) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var data tracepb.TracesData
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // The node has been killed.
	}
	if err := proto.Unmarshal(body, &data); err != nil || r.URL.Path != "/v1/traces" {
		c.t.Errorf("request for %s: %v", r.URL, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, node := range data.ResourceSpans {
		for _, s := range node.ScopeSpans[0].Spans {
			if hex.EncodeToString(s.TraceId) != clientTrace || strings.Contains(s.String(), "private") {
				c.t.Errorf("unexpected span %v", s)
			}
			c.spans[hex.EncodeToString(s.SpanId)] = collectedSpan{
				node.Resource.String(), hex.EncodeToString(s.ParentSpanId), s.String(),
			}
		}
	}
}

// hasRemoteCommit reports whether a commit on one node descends from the client's INSERT on another.
func (c *collector) hasRemoteCommit() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.spans {
		statement := c.spans[c.spans[s.parent].parent]
		if strings.Contains(s.text, "kv end transaction") && statement.node != s.node &&
			statement.parent == clientSpan && strings.Contains(statement.text, "insert into t values ($1)") {
			return true
		}
	}
	return false
}

func TestTraceAcrossNodes(t *testing.T) {
	t.Parallel()
	spans := &collector{t: t, spans: map[string]collectedSpan{}}
	server := httptest.NewServer(spans)
	defer server.Close()
	c := StartCluster(t, 3, "--trace-endpoint="+server.URL, "--trace-sample-rate=0")
	sqltest.Rows(t, c.Nodes[0].Connect(t), "create table t (v text)")
	const insert = "insert into t values ('private') /*traceparent='00-" + clientTrace + "-" + clientSpan +
		"-01'*/ -> INSERT 0 1"
	for _, n := range c.Nodes {
		conn := n.Connect(t)
		sqltest.Script(t, conn, insert+"\nselect count(*) from t /*traceparent='invalid'*/ -> SELECT 1")
		sqltest.Script(t, conn, "set forward_transactions = off -> SET\n"+insert)
	}
	c.Nodes[0].waitFor(t, "a trace across nodes", spans.hasRemoteCommit)

	server.Close()
	sqltest.Script(t, c.Nodes[0].Connect(t), insert)
	c.Nodes[0].waitFor(t, "a warning", func() bool { return strings.Contains(c.Nodes[0].Log(), "cannot be exported") })
}
