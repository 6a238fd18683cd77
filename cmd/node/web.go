package node

import (
	"errors"
	"fmt"
	"net"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairndb/cairn/cmd/certs"
	"github.com/cairndb/cairn/cmd/console"
	"github.com/cairndb/cairn/cmd/console/timeseries"
	"github.com/cairndb/cairn/pgwire"
)

// web holds the parts of a node that serve --http.
type web struct {
	registry *prometheus.Registry
	charts   timeseries.Store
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
		Samples: n.clusterSamples, ChartInterval: n.config.ChartInterval,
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
			n.fail(ownListenerFailed, fmt.Errorf("serving --http: %w", err))
		}
	})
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
