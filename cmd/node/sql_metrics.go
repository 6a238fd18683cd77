package node

import "github.com/prometheus/client_golang/prometheus"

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
