package node

import (
	"github.com/cockroachdb/pebble/v2"
	"github.com/prometheus/client_golang/prometheus"
)

// pebbleCollector exports the statistics that Pebble keeps. It is an unchecked collector in Prometheus's terms.
type pebbleCollector struct{ n *Node }

// Describe implements prometheus.Collector.
func (pebbleCollector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c pebbleCollector) Collect(to chan<- prometheus.Metric) {
	if !isClosed(c.n.hasRanges) {
		return
	}
	const gauge, counter = prometheus.GaugeValue, prometheus.CounterValue
	var labels prometheus.Labels
	emit := func(kind prometheus.ValueType, name string, value float64, help string) {
		to <- prometheus.MustNewConstMetric(prometheus.NewDesc("cairn_pebble_"+name, help, nil, labels), kind, value)
	}
	state := c.n.engines.State.Metrics()
	emit(gauge, "block_cache_bytes", float64(state.BlockCache.Size), "Bytes in the block cache, limited by --cache.")
	emit(counter, "block_cache_hits_total", float64(state.BlockCache.Hits), "Blocks found in the cache.")
	emit(counter, "block_cache_misses_total", float64(state.BlockCache.Misses), "Blocks read from files.")
	rows := c.n.engines.State.RowCacheMetrics()
	emit(gauge, "row_cache_bytes", float64(rows.Bytes), "Bytes that the row cache has taken from the block cache.")
	emit(counter, "row_cache_hits_total", float64(rows.Hits), "Lookups of single keys that the row cache answered.")
	emit(counter, "row_cache_misses_total", float64(rows.Misses), "Lookups of single keys that needed a seek.")
	for name, m := range map[string]*pebble.Metrics{"state": state, "log": c.n.engines.Log.Metrics()} {
		labels = prometheus.Labels{"engine": name}
		emit(gauge, "read_amplification", float64(m.ReadAmp()), "SSTables that a read may have to consult.")
		emit(gauge, "compaction_debt_bytes", float64(m.Compact.EstimatedDebt), "Estimated bytes left to compact.")
		emit(gauge, "memtable_bytes", float64(m.MemTable.Size), "Bytes allocated for memtables.")
	}
}
