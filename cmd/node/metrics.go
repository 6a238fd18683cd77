package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairndb/cairn/kv/server"
)

// statistics returns the store's figures, which are zero until its replicas have been loaded.
func (n *Node) statistics() server.Statistics {
	if !isClosed(n.hasRanges) {
		return server.Statistics{}
	}
	return n.kv.Statistics()
}

// registerMetrics registers the node's figures; they are zero until the layer
// that they are about runs.
func (n *Node) registerMetrics(r *prometheus.Registry) {
	gauge := func(name, help string, value func() float64) {
		r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, value))
	}
	counter := func(name, help string, value func() float64) {
		r.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help}, value))
	}
	if n.secure() {
		gauge("cairn_certificate_expiry_timestamp_seconds", "When the node's certificate expires, in Unix time.",
			func() float64 { return float64(n.certs().Certificate().NotAfter.Unix()) })
	}
	gauge("cairn_replicas", "Replicas of ranges on this node.", func() float64 {
		return float64(n.statistics().Ranges)
	})
	gauge("cairn_leases", "Ranges whose lease this node holds.", func() float64 {
		return float64(n.statistics().Leases)
	})
	gauge("cairn_leaders", "Ranges whose Raft group this node leads.", func() float64 {
		return float64(n.statistics().Leaders)
	})
	gauge("cairn_replicas_awake", "Replicas that don't sleep: of ranges that are written to, or look for a leader.",
		func() float64 { return float64(n.statistics().Unquiesced) })
	gauge("cairn_ranges_used", "Ranges that this node had requests for lately.", func() float64 {
		return float64(n.statistics().Used)
	})
	gauge("cairn_ranges_underreplicated",
		"Ranges with fewer live replicas than they should have. Each range is counted by one node.",
		func() float64 { return float64(n.statistics().Underreplicated) })
	gauge("cairn_ranges_unavailable", "Ranges with a replica on this node that have lost their quorum.",
		func() float64 { return float64(n.statistics().Unavailable) })
	gauge("cairn_nodes_unreachable", "Members of the cluster that this node does not hear from.",
		func() float64 { return float64(len(n.unreachableNodes())) })
	counter("cairn_replicas_divergent_total",
		"Replicas that were found to differ from the others of their range; any is a reason to look at the disk.",
		func() float64 { return float64(n.statistics().Divergent) })
	counter("cairn_follower_reads_total",
		"Reads of the past that this node answered for ranges whose lease another one held.",
		func() float64 { return float64(n.statistics().FollowerReads) })
	counter("cairn_snapshot_sent_bytes_total", "Bytes of replicas that this node has sent to others.",
		func() float64 { return float64(n.statistics().SnapshotsSent) })
	counter("cairn_snapshot_received_bytes_total",
		"Bytes of replicas that have come to this node, also of those that are under way.",
		func() float64 { return float64(n.statistics().SnapshotsReceived) })
	gauge("cairn_disk_stalled", "1 while the disk does not answer and the node gives its leases up.", func() float64 {
		if n.statistics().DiskStalled {
			return 1
		}
		return 0
	})
	gauge("cairn_store_used_bytes", "Bytes of the store's files.", func() float64 {
		return float64(n.statistics().DiskBytes)
	})
	gauge("cairn_ranges_unserved",
		"Ranges that this node could not reach for so long that requests to them fail at once.", func() float64 {
			select {
			case <-n.serving:
				return float64(n.router.OpenBreakers())
			default:
				return 0
			}
		})
	r.MustRegister(queueCollector{n})
	gauge("cairn_ready", "1 while the node serves clients.", func() float64 {
		if n.notReady() == "" {
			return 1
		}
		return 0
	})
	gauge("cairn_sql_connections", "Clients' connections.", func() float64 {
		if !n.ready.Load() {
			return 0
		}
		return float64(n.sql.Sessions())
	})
	gauge("cairn_sql_memory_bytes", "Memory that queries use, of --max-sql-memory.", func() float64 {
		if !n.ready.Load() {
			return 0
		}
		return float64(n.sql.MemoryBytes())
	})
	gauge("cairn_sql_disk_bytes", "Disk that queries use, of --max-sql-disk, for rows that have no room in memory.",
		func() float64 {
			if !n.ready.Load() {
				return 0
			}
			return float64(n.sqlDisk.Used())
		})
	counter("cairn_sql_statements_total", "Statements that clients ran.", func() float64 {
		if !n.ready.Load() {
			return 0
		}
		return float64(n.sql.Statements())
	})
}

// queueCollector gives the figures of the queues that keep the ranges in shape.
type queueCollector struct{ n *Node }

var (
	queuePending = prometheus.NewDesc("cairn_queue_pending", "Ranges that a queue will work on.",
		[]string{"queue"}, nil)
	queueRunning = prometheus.NewDesc("cairn_queue_running", "Ranges that a queue works on.", []string{"queue"}, nil)
	queueDone    = prometheus.NewDesc("cairn_queue_done_total", "Pieces of work that a queue has done.",
		[]string{"queue"}, nil)
	queueFailed = prometheus.NewDesc("cairn_queue_failed_total", "Pieces of work that failed, and are tried again.",
		[]string{"queue"}, nil)
)

// Describe implements prometheus.Collector.
func (c queueCollector) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{queuePending, queueRunning, queueDone, queueFailed} {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (c queueCollector) Collect(to chan<- prometheus.Metric) {
	select {
	case <-c.n.serving:
	default:
		return
	}
	for _, q := range c.n.kv.Queues() {
		to <- prometheus.MustNewConstMetric(queuePending, prometheus.GaugeValue, float64(q.Pending), q.Name)
		to <- prometheus.MustNewConstMetric(queueRunning, prometheus.GaugeValue, float64(q.Running), q.Name)
		to <- prometheus.MustNewConstMetric(queueDone, prometheus.CounterValue, float64(q.Done), q.Name)
		to <- prometheus.MustNewConstMetric(queueFailed, prometheus.CounterValue, float64(q.Failed), q.Name)
	}
}
