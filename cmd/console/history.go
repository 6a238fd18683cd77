package console

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// historyLength is how far back the charts reach.
const historyLength = time.Hour

// Sample holds one node's point of each chart.
type Sample struct {
	Time int64 `json:"time"` // in milliseconds since the Unix epoch
	// Values is keyed by chart. It has no percentile for an interval without observations.
	Values map[string]float32 `json:"values"`
}

// These tables map each chart to the metric that it shows as it is, as a rate per second, or as a 99th percentile.
var (
	gaugeCharts = map[string]string{
		"leases": "cairn_leases", "replicas": "cairn_replicas", "connections": "cairn_sql_connections",
		"underreplicated": "cairn_ranges_underreplicated", "memory": "process_resident_memory_bytes",
		"disk": "cairn_store_used_bytes",
	}
	rateCharts = map[string]string{
		"statements": "cairn_sql_statement_duration_seconds", "restarts": "cairn_txn_restarts_total",
		"cpu": "process_cpu_seconds_total",
	}
	percentileCharts = map[string]string{
		"latency": "cairn_sql_statement_duration_seconds", "commit": "cairn_txn_commit_duration_seconds",
		"raft": "cairn_raft_proposal_duration_seconds", "sync": "cairn_raft_log_sync_duration_seconds",
		"network": "cairn_rpc_heartbeat_duration_seconds", "clock": "cairn_clock_offset_seconds",
	}
)

// History keeps a node's recent samples in memory. The zero value is empty. It is safe for concurrent use.
type History struct {
	mu      sync.Mutex
	samples []Sample // guarded by mu; the oldest first
}

// Record takes a sample at each interval until ctx ends.
func (h *History) Record(ctx context.Context, metrics prometheus.Gatherer, interval time.Duration) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	before, then := readMetrics(metrics), time.Now()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		after, now := readMetrics(metrics), time.Now()
		h.mu.Lock()
		h.samples = append(h.samples, Sample{now.UnixMilli(), chartValues(before, after, now.Sub(then))})
		h.samples = h.samples[max(0, len(h.samples)-int(historyLength/interval)):]
		h.mu.Unlock()
		before, then = after, now
	}
}

// Since returns the samples after a time in milliseconds since the Unix epoch. The caller must not modify their values.
func (h *History) Since(since int64) []Sample {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(h.samples), func(s Sample) bool { return s.Time <= since })
}

// reading is the sum of a metric over all of its labels.
type reading struct {
	value   float64             // for a histogram, the number of observations
	buckets map[float64]float64 // cumulative counts by upper bound
}

func readMetrics(metrics prometheus.Gatherer) map[string]reading {
	families, _ := metrics.Gather() // A metric that fails leaves a gap in its chart, and /metrics reports the error.
	all := make(map[string]reading, len(families))
	for _, family := range families {
		r := reading{buckets: map[float64]float64{}}
		for _, m := range family.Metric {
			r.value += m.Gauge.GetValue() + m.Counter.GetValue() + float64(m.Histogram.GetSampleCount())
			for _, b := range m.Histogram.GetBucket() {
				r.buckets[b.GetUpperBound()] += float64(b.GetCumulativeCount())
			}
		}
		all[family.GetName()] = r
	}
	return all
}

func chartValues(before, after map[string]reading, elapsed time.Duration) map[string]float32 {
	values := map[string]float32{}
	for chart, metric := range gaugeCharts {
		if r, ok := after[metric]; ok {
			values[chart] = float32(r.value)
		}
	}
	for chart, metric := range rateCharts {
		if r, ok := after[metric]; ok {
			values[chart] = float32((r.value - before[metric].value) / elapsed.Seconds())
		}
	}
	for chart, metric := range percentileCharts {
		if after[metric].value > before[metric].value {
			values[chart] = float32(quantile(0.99, before[metric], after[metric]))
		}
	}
	return values
}

// quantile estimates a quantile of the observations between two readings, as Prometheus's histogram_quantile does.
func quantile(q float64, before, after reading) float64 {
	rank := q * (after.value - before.value)
	var lower, below float64
	for _, upper := range slices.Sorted(maps.Keys(after.buckets)) {
		count := after.buckets[upper] - before.buckets[upper]
		if count >= rank {
			return lower + (upper-lower)*(rank-below)/(count-below)
		}
		lower, below = upper, count
	}
	return lower
}
