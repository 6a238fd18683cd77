package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairndb/cairn/cmd/certs"
	"github.com/cairndb/cairn/cmd/console"
	"github.com/cairndb/cairn/kv/cluster"
	"github.com/cairndb/cairn/pgwire"
)

// DefaultChartInterval is the Config.ChartInterval of the cairn command.
const DefaultChartInterval = 5 * time.Second

// web holds the parts of a node that serve --http.
type web struct {
	registry *prometheus.Registry
	history  console.History
	console  *console.Console
	server   *http.Server
}

func (n *Node) serveHTTP() {
	n.registerMetrics(n.web.registry)
	n.watchBackupSchedules()
	n.watchChangeStreams()
	n.watchSubscriptions()
	n.registerPlanMetrics()
	config := console.Config{
		Registry: n.web.registry, Health: n.Health, IsAdministrator: n.isAdministrator, SQL: n.wireServer,
		Samples: n.clusterSamples,
	}
	config.Host, _, _ = net.SplitHostPort(n.config.HTTPAddress) // The address has been validated.
	if n.config.demo != nil {
		config.Demo = n.config.demo
	}
	n.web.console = console.New(config)
	n.web.server = console.NewServer(n.web.console)
	listener := n.secured(n.httpListener, "http", (*certs.Set).ForClients)
	n.run(func() {
		if err := n.web.server.Serve(listener); err != nil && !errors.Is(err, http.ErrServerClosed) {
			n.fail(fmt.Errorf("serving --http: %w", err))
		}
	})
	if n.config.ChartInterval > 0 {
		n.run(func() { n.web.history.Record(n.running, n.web.registry, n.config.ChartInterval) })
	}
}

// wireServer returns nil until the node serves clients.
func (n *Node) wireServer() *pgwire.Server {
	if !n.ready.Load() {
		return nil
	}
	return n.pgwire
}

// ConsoleURL returns the address of the web console.
func (n *Node) ConsoleURL() string {
	if n.secure() {
		return "https://" + n.certifiedAddress(n.HTTPAddress())
	}
	host, port, _ := net.SplitHostPort(n.HTTPAddress())
	if isUnspecified(host) {
		host = "localhost"
	}
	return "http://" + net.JoinHostPort(host, port)
}

type chartsRequest struct {
	Since int64 `json:"since"`
}

type chartsResponse struct {
	Samples []console.Sample `json:"samples"`
}

func (n *Node) handleCharts(_ context.Context, r *chartsRequest) (*chartsResponse, error) {
	return &chartsResponse{n.web.history.Since(r.Since)}, nil
}

// clusterSamples implements console.Config.Samples.
func (n *Node) clusterSamples(ctx context.Context, since int64) map[int][]console.Sample {
	var mu sync.Mutex // guards all
	all := map[int][]console.Sample{}
	n.askLiveNodes(func(s cluster.Status) {
		if r, err := askForStatus(ctx, n, s, callCharts, n.handleCharts, &chartsRequest{since}); err == nil {
			mu.Lock()
			defer mu.Unlock()
			all[int(s.ID)] = r.Samples
		}
	})
	return all
}
