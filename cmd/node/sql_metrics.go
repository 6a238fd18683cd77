package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/feature/ttl"
	"github.com/cairndb/cairn/sql/gateway/admission"
)

// sqlMetrics are the histograms that the SQL layer updates.
type sqlMetrics struct{ statements, transactions prometheus.Histogram }

func (n *Node) registerSQLMetrics(r *prometheus.Registry) {
	histogram := func(name, help string) prometheus.Histogram {
		buckets := prometheus.ExponentialBuckets(25e-6, 2, 23) // up to 105 s
		h := prometheus.NewHistogram(prometheus.HistogramOpts{Name: name, Help: help, Buckets: buckets})
		r.MustRegister(h)
		return h
	}
	n.sqlMetrics.statements = histogram("cairn_sql_statement_duration_seconds",
		"Duration of SQL statements, including retries and the commit of an implicit transaction.")
	n.sqlMetrics.transactions = histogram("cairn_sql_transaction_duration_seconds",
		"Duration of SQL transactions, including the time spent waiting for the client.")
}

// admissionStatistics returns the figures of admission control, which are zero until the node serves clients.
func (n *Node) admissionStatistics() admission.Statistics {
	if !n.ready.Load() {
		return admission.Statistics{}
	}
	return n.admission.Statistics()
}

// incomingStatistics is admissionStatistics for the requests of other gateways.
func (n *Node) incomingStatistics() admission.Statistics {
	if !isClosed(n.hasRanges) {
		return admission.Statistics{}
	}
	return n.incoming.Statistics()
}

func (n *Node) registerAdmissionMetrics(gauge, counter func(name, help string, value func() float64)) {
	gauge("cairn_admission_slots", "Statements that admission control currently lets run at once.",
		func() float64 { return float64(n.admissionStatistics().Limit) })
	gauge("cairn_admission_waiting", "Statements that are waiting for admission.",
		func() float64 { return float64(n.admissionStatistics().Waiting) })
	counter("cairn_admission_delayed_total", "Statements that have waited for admission.",
		func() float64 { return float64(n.admissionStatistics().Delayed) })
	counter("cairn_admission_abandoned_total", "Statements that timed out or were canceled before their admission.",
		func() float64 { return float64(n.admissionStatistics().Abandoned) })
	counter("cairn_admission_wait_seconds_total", "Time that statements have waited for admission.",
		func() float64 { return n.admissionStatistics().Waited.Seconds() })
	gauge("cairn_admission_remote_waiting", "Requests of other gateways that are waiting for admission.",
		func() float64 { return float64(n.incomingStatistics().Waiting) })
	counter("cairn_admission_remote_delayed_total", "Requests of other gateways that have waited for admission.",
		func() float64 { return float64(n.incomingStatistics().Delayed) })
	counter("cairn_admission_remote_wait_seconds_total", "Time that requests of other gateways have waited.",
		func() float64 { return n.incomingStatistics().Waited.Seconds() })
	counter("cairn_admission_background_pause_seconds_total", "Time that background work has yielded to statements.",
		func() float64 { return n.admissionStatistics().Paused.Seconds() })
}

func (n *Node) registerExchangeMetrics(counter func(name, help string, value func() float64)) {
	figures := func() exec.ExchangeStatistics {
		if !n.ready.Load() {
			return exec.ExchangeStatistics{}
		}
		return n.sql.Exchange().Statistics()
	}
	counter("cairn_sql_distributed_total", "Parts of this node's queries that have run on several nodes.",
		func() float64 { return float64(figures().Completed) })
	counter("cairn_sql_distributed_failed_total", "Distributed parts of queries that failed and were repeated locally.",
		func() float64 { return float64(figures().Failed) })
	counter("cairn_sql_stages_total", "Stages of distributed queries that this node has run.",
		func() float64 { return float64(figures().Stages) })
}

func (n *Node) registerTTLMetrics(counter func(name, help string, value func() float64)) {
	figures := func() ttl.Statistics {
		if !n.ready.Load() {
			return ttl.Statistics{}
		}
		return n.rowTTL().Statistics()
	}
	counter("cairn_ttl_deleted_rows_total", "Expired rows that the row TTL job has deleted while it ran on this node.",
		func() float64 { return float64(figures().Deleted) })
	counter("cairn_ttl_passes_total", "Passes over a table that the row TTL job has completed on this node.",
		func() float64 { return float64(figures().Passes) })
	counter("cairn_ttl_errors_total", "Errors of the row TTL job on this node. The view cairn.ttl_tables shows them.",
		func() float64 { return float64(figures().Errors) })
}

func (n *Node) registerSessionMetrics(gauge, counter func(name, help string, value func() float64)) {
	gauge("cairn_sql_connections", "Open client connections.", func() float64 {
		if !n.ready.Load() {
			return 0
		}
		return float64(n.sql.Sessions())
	})
	gauge("cairn_sql_memory_bytes", "Bytes of memory used by queries, limited by --max-sql-memory.", func() float64 {
		if !n.ready.Load() {
			return 0
		}
		return float64(n.sql.MemoryBytes())
	})
	counter("cairn_sql_memory_cancellations_total", "Statements canceled because the node was near its memory limit.",
		func() float64 {
			if !n.ready.Load() {
				return 0
			}
			return float64(n.backstop.Canceled())
		})
	gauge("cairn_sql_scan_cache_bytes", "Bytes in the scan cache, which takes them from --cache.", func() float64 {
		if !n.ready.Load() || n.scanCache == nil {
			return 0
		}
		return float64(n.scanCache.Bytes())
	})
	gauge("cairn_sql_disk_bytes", "Bytes of temporary files of queries that spill, limited by --max-sql-disk.",
		func() float64 {
			if !n.ready.Load() {
				return 0
			}
			return float64(n.sqlDisk.Used())
		})
	counter("cairn_sql_notifications_sent_total", "Notifications committed by this node's sessions.", func() float64 {
		if !n.ready.Load() {
			return 0
		}
		sent, _ := n.sql.Notifications()
		return float64(sent)
	})
	counter("cairn_sql_notifications_delivered_total", "Notifications that reached this node's listeners.",
		func() float64 {
			if !n.ready.Load() {
				return 0
			}
			_, delivered := n.sql.Notifications()
			return float64(delivered)
		})
	n.registerExchangeMetrics(counter)
	n.registerTTLMetrics(counter)
	counter("cairn_sql_forwarded_transactions_total", "Transactions of this node's clients that another node has run.",
		func() float64 { forwarded, _ := n.Forwarded(); return float64(forwarded) })
	counter("cairn_sql_lost_transactions_total", "Forwarded transactions that failed because their node was lost.",
		func() float64 { _, lost := n.Forwarded(); return float64(lost) })
	counter("cairn_sql_conflicts_total", "Errors 40001 in transactions that were SERIALIZABLE by default.",
		func() float64 {
			if !n.ready.Load() {
				return 0
			}
			return float64(n.sql.Conflicts())
		})
	counter("cairn_sql_statements_total", "SQL statements executed.", func() float64 {
		if !n.ready.Load() {
			return 0
		}
		return float64(n.sql.Statements())
	})
}
