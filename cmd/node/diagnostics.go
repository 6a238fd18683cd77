package node

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"runtime"
	"runtime/pprof"
	"slices"

	"github.com/prometheus/common/expfmt"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/gateway/peer"
)

// diagnostic is a file of "cairn debug zip". Operators share the archive, so no file may contain row data, the text of
// a statement, or a credential.
type diagnostic struct {
	name string
	// ofCluster is set if one node writes the file for the whole cluster.
	ofCluster bool
	write     diagnosticWriter
}

type diagnosticWriter func(*Node, context.Context, io.Writer) error

var diagnostics = []diagnostic{
	{"status.json", false, asJSON((*Node).diagnoseStatus)},
	{"sessions.json", false, asJSON((*Node).diagnoseSessions)},
	{"charts.json", false, asJSON((*Node).diagnoseCharts)},
	{"metrics.txt", false, (*Node).writeMetrics},
	{"pebble.txt", false, (*Node).writePebbleStatistics},
	{"goroutines.txt", false, asProfile("goroutine", 1)}, // Level 2 would show the arguments of functions.
	{"heap.pprof", false, asProfile("heap", 0)},
	{"ranges.json", true, asJSON((*Node).diagnoseRanges)},
}

type diagnoseRequest struct {
	File string `json:"file"`
}

type diagnoseResponse struct {
	Gzipped []byte `json:"gzipped"`
}

func (n *Node) handleDiagnose(ctx context.Context, r *diagnoseRequest) (*diagnoseResponse, error) {
	i := slices.IndexFunc(diagnostics, func(d diagnostic) bool { return d.name == r.File })
	if i < 0 {
		return nil, fmt.Errorf("release %s cannot write %q", Version, r.File)
	}
	var content bytes.Buffer
	w := gzip.NewWriter(&content)
	if err := diagnostics[i].write(n, ctx, w); err != nil {
		return nil, err
	}
	err := w.Close()
	return &diagnoseResponse{content.Bytes()}, err
}

func asJSON(get func(*Node, context.Context) (any, error)) diagnosticWriter {
	return func(n *Node, ctx context.Context, w io.Writer) error {
		value, err := get(n, ctx)
		if err != nil {
			return err
		}
		e := json.NewEncoder(w)
		e.SetIndent("", "  ")
		return e.Encode(value)
	}
}

func asProfile(name string, level int) diagnosticWriter {
	return func(_ *Node, _ context.Context, w io.Writer) error { return pprof.Lookup(name).WriteTo(w, level) }
}

// diagnoseStatus names each flag that it includes, so that a new flag with a secret cannot slip in.
func (n *Node) diagnoseStatus(context.Context) (any, error) {
	c := &n.config
	status := map[string]any{
		"version": Version, "go": runtime.Version(), "processors": runtime.GOMAXPROCS(0), "started": n.started,
		"health": n.Health(),
		"flags": map[string]any{
			"store": c.StoreDir, "join": c.Join, "locality": c.Locality, "insecure": c.Insecure,
			"cache": c.Cache.Resolve(), "max-sql-memory": c.MaxSQLMemory.Resolve(), "max-offset": c.MaxOffset.String(),
		},
	}
	if isClosed(n.hasIdentity) {
		status["clusterId"], status["cluster"] = n.clusterID(), n.directory.State()
		status["nodes"] = topology{n}.Nodes()
	}
	return status, nil
}

func (n *Node) diagnoseSessions(ctx context.Context) (any, error) {
	answer, err := n.handleSessions(ctx, &peer.Request{Sessions: true})
	if err != nil {
		return nil, err
	}
	for i := range answer.Sessions {
		answer.Sessions[i].Query, answer.Sessions[i].Advisory = "", nil
	}
	return answer.Sessions, nil
}

func (n *Node) diagnoseCharts(context.Context) (any, error) { return n.recentSamples(), nil }

func (n *Node) diagnoseRanges(ctx context.Context) (any, error) {
	if !isClosed(n.hasIdentity) {
		return nil, errNotInitialized
	}
	type redactedRange struct {
		feature.RangeStatus
		Start, End string // These hide the keys, which contain column values.
	}
	ranges, err := topology{n}.Ranges(ctx)
	all := make([]redactedRange, len(ranges))
	for i, r := range ranges {
		all[i] = redactedRange{r, n.redactKey(r.Start), n.redactKey(r.End)}
	}
	return all, err
}

// redactKey names the table and the index of a key.
func (n *Node) redactKey(key []byte) string {
	table, index, _, _ := keys.DecodeIndex(key)
	if table == 0 {
		return fmt.Sprintf("prefix %#.1x", key)
	}
	text := fmt.Sprintf("index %d of table %d", index, table)
	if n.ready.Load() {
		if t := n.Catalog().Table(catalog.ID(table)); t != nil {
			text += " (" + t.Name + ")"
		}
	}
	return text
}

func (n *Node) writeMetrics(_ context.Context, w io.Writer) error {
	families, err := n.web.registry.Gather()
	for _, family := range families {
		if _, err := expfmt.MetricFamilyToText(w, family); err != nil {
			return err
		}
	}
	return err
}

func (n *Node) writePebbleStatistics(_ context.Context, w io.Writer) error {
	if !isClosed(n.hasRanges) {
		return errNotInitialized
	}
	_, err := fmt.Fprintf(w, "State engine\n%s\nLog engine\n%s", n.engines.State.Metrics(), n.engines.Log.Metrics())
	return err
}
