// Package console serves a node's HTTP endpoints: /health for load balancers and /metrics for Prometheus.
//
//	GET /health          200 while the process runs
//	GET /health?ready=1  200 if the node serves clients and its ranges have a quorum; otherwise 503 and the reason
//	GET /metrics         the registry's metrics in Prometheus's text format
//	GET /debug/pprof/    Go's runtime profiles; only for an administrator
package console

import (
	"encoding/json"
	"net/http"
	"net/http/pprof"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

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
	// UnreachableNodes lists the IDs of the members whose heartbeats the node does not receive.
	UnreachableNodes []int `json:"unreachableNodes,omitempty"`
}

// NewHandler returns the handler of all of a node's pages. It may call health and isAdministrator at any time.
func NewHandler(
	registry *prometheus.Registry, health func() Health, isAdministrator func(*http.Request) bool,
) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /health", func(w http.ResponseWriter, r *http.Request) {
		h := health()
		w.Header().Set("Content-Type", "application/json")
		if !h.Ready && r.FormValue("ready") == "1" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		// An error means that the client has disconnected.
		_ = json.NewEncoder(w).Encode(h)
	})
	for name, page := range map[string]http.HandlerFunc{
		"": pprof.Index, "cmdline": pprof.Cmdline, "profile": pprof.Profile, "symbol": pprof.Symbol,
		"trace": pprof.Trace,
	} {
		mux.HandleFunc("GET /debug/pprof/"+name, func(w http.ResponseWriter, r *http.Request) {
			if !isAdministrator(r) {
				http.Error(w, "profiles require the client certificate of the role postgres", http.StatusForbidden)
				return
			}
			page(w, r)
		})
	}
	return mux
}
