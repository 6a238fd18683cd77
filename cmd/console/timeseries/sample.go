package timeseries

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairndb/cairn/kv/hlc"
)

// These tables map each chart to the metric that it shows as it is, as a rate per second, or as a 99th percentile.
var (
	gaugeCharts = map[string]string{
		"leases": "cairn_leases", "replicas": "cairn_replicas", "connections": "cairn_sql_connections",
		"underreplicated": "cairn_ranges_underreplicated", "memory": "process_resident_memory_bytes",
		"disk": "cairn_store_used_bytes",
	}
	rateCharts = map[string]string{
		"statements": "cairn_sql_statement_duration_seconds", "restarts": "cairn_txn_restarts_total",
		"cpu": "process_cpu_seconds_total", "conflicts": "cairn_sql_conflicts_total",
	}
	percentileCharts = map[string]string{
		"latency": "cairn_sql_statement_duration_seconds", "commit": "cairn_txn_commit_duration_seconds",
		"raft": "cairn_raft_proposal_duration_seconds", "sync": "cairn_raft_log_sync_duration_seconds",
		"network": "cairn_rpc_heartbeat_duration_seconds", "clock": "cairn_clock_offset_seconds",
	}
)

// keepsPeaks reports whether a chart shows the highest value of each step, and not the mean.
func keepsPeaks(chart string) bool {
	return percentileCharts[chart] != "" || chart == "underreplicated"
}

// Record measures a node until ctx ends. It does so at the multiples of interval, so that all nodes' samples line up.
func (s *Store) Record(ctx context.Context, node int, metrics prometheus.Gatherer, interval time.Duration) {
	before, then := readMetrics(metrics), time.Now()
	for hlc.Sleep(ctx, time.Until(time.Now().Round(interval).Add(interval))) == nil {
		after, now := readMetrics(metrics), time.Now()
		s.Add(node, Sample{now.Round(interval).UnixMilli(), 1, chartValues(before, after, now.Sub(then))})
		before, then = after, now
	}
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
