// Package console serves a node's HTTP port: the web console, /health for load balancers and /metrics for Prometheus.
//
//	GET /                the console, from the files in assets, which need no build step
//	    /api/            the console's private API; see api.go
//	GET /health          200 while the process runs
//	GET /health?ready=1  200 if the node serves clients and its ranges have a quorum; otherwise 503 and the reason
//	GET /metrics         the registry's metrics in Prometheus's text format
//	GET /debug/pprof/    Go's runtime profiles; only for an administrator
//
// The console has no privileges of its own. It is a SQL client that logs in on behalf of the browser:
//
//	browser ─HTTP→ session ─socket pairs→ pgwire (rules, passwords, throttling, audit) → sql
package console

import (
	"context"
	"embed"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/cairndb/cairn/cmd/console/timeseries"
	"github.com/cairndb/cairn/pgwire"
)

//go:embed assets
var assets embed.FS

// NewRegistry returns a registry with the process's own metrics.
func NewRegistry() *prometheus.Registry {
	r := prometheus.NewRegistry()
	r.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return r
}

// Health is the body of /health.
type Health struct {
	Ready bool `json:"ready"`
	// Reason says why the node is not ready.
	Reason string `json:"reason,omitempty"`
	// Problem is as in cairn.nodes. A node can be ready in spite of it.
	Problem string `json:"problem,omitempty"`
	// UnreachableNodes lists the IDs of the members whose heartbeats the node does not receive.
	UnreachableNodes []int `json:"unreachableNodes,omitempty"`
}

// Config connects a Console to its node. The functions may be called concurrently, and before the node has started.
type Config struct {
	Registry *prometheus.Registry
	Health   func() Health
	// IsAdministrator reports whether a request may read profiles.
	IsAdministrator func(*http.Request) bool
	// Host is the host name in --http.
	Host string
	// SQL returns nil until the node serves clients.
	SQL func() *pgwire.Server
	// Samples answers a query for all nodes. It is called only once SQL returns a server.
	Samples func(context.Context, timeseries.Query) timeseries.ByNode
	// ChartInterval is the time between two samples.
	ChartInterval time.Duration
	// Demo is nil unless the node belongs to a demo.
	Demo Demo
}

// Console is the handler of all of a node's pages.
type Console struct {
	http.Handler
	config   Config
	sessions sessions
}

// New returns a Console, which the caller must close.
func New(config Config) *Console {
	mux, private := http.NewServeMux(), http.NewServeMux()
	c := &Console{Handler: mux, config: config, sessions: sessions{byToken: map[tokenHash]*session{}}}
	mux.Handle("GET /metrics", promhttp.HandlerFor(config.Registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /health", c.serveHealth)
	mux.Handle("/", c.protect(private))
	files, _ := fs.Sub(assets, "assets") // The name is valid.
	private.Handle("GET /", http.FileServerFS(files))
	c.handleAPI(private)
	c.handleProfiles(private)
	return c
}

// Close ends all sessions.
func (c *Console) Close() { c.sessions.close() }

func (c *Console) serveHealth(w http.ResponseWriter, r *http.Request) {
	h, status := c.config.Health(), http.StatusOK
	if !h.Ready && r.FormValue("ready") == "1" {
		status = http.StatusServiceUnavailable
	}
	writeJSON(w, status, h)
}

// handleProfiles serves the pages of net/http/pprof if the program has imported it. This package must not, because
// that would add them to the default server of every program that uses cairntest.
func (c *Console) handleProfiles(mux *http.ServeMux) {
	mux.HandleFunc("GET /debug/pprof/", func(w http.ResponseWriter, r *http.Request) {
		if !c.config.IsAdministrator(r) {
			http.Error(w, "profiles require the client certificate of the role postgres", http.StatusForbidden)
			return
		}
		http.DefaultServeMux.ServeHTTP(w, r)
	})
}

// contentPolicy lets a page load only the node's own files. It forbids framing, and turning strings into markup.
const contentPolicy = "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; " +
	"object-src 'none'; require-trusted-types-for 'script'"

// protect keeps other web sites from using a handler through the browser of an operator.
func (c *Console) protect(next http.Handler) http.Handler {
	next = http.NewCrossOriginProtection().Handler(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// A site can make its own name resolve to this node (DNS rebinding). With TLS, the certificate prevents that.
		if r.TLS == nil && !c.isOwnHost(r.Host) {
			http.Error(w, "an insecure node serves its console only at localhost, an IP address or the host in --http",
				http.StatusMisdirectedRequest)
			return
		}
		w.Header().Set("Content-Security-Policy", contentPolicy)
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Cache-Control", "no-store")
		next.ServeHTTP(w, r)
	})
}

func (c *Console) isOwnHost(authority string) bool {
	host := (&url.URL{Host: authority}).Hostname()
	return net.ParseIP(host) != nil || strings.EqualFold(host, "localhost") || strings.EqualFold(host, c.config.Host)
}
