package node

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/server"
)

// statistics returns the store's metrics, which are zero until its replicas have been loaded.
func (n *Node) statistics() server.Statistics {
	if !isClosed(n.hasRanges) {
		return server.Statistics{}
	}
	return n.kv.Statistics()
}

// registerMetrics registers the node's Prometheus metrics. Each is zero until its layer has started.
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
	counter("cairn_raft_elections_total",
		"Elections that this node has begun for ranges that were new or had lost their leader.",
		func() float64 { return float64(n.statistics().Elections) })
	gauge("cairn_replicas_awake", "Replicas that are not quiesced, because their range has writes or no leader.",
		func() float64 { return float64(n.statistics().Unquiesced) })
	gauge("cairn_ranges_used", "Ranges for which this node has recently served requests.", func() float64 {
		return float64(n.statistics().Used)
	})
	gauge("cairn_ranges_underreplicated",
		"Ranges with too few live replicas that have caught up. The leader counts a range, or else each replica.",
		func() float64 { return float64(n.statistics().Underreplicated) })
	gauge("cairn_ranges_unavailable", "Ranges with a replica on this node that have lost their quorum.",
		func() float64 { return float64(n.statistics().Unavailable) })
	gauge("cairn_nodes_unreachable", "Members of the cluster whose heartbeats this node does not receive.",
		func() float64 { return float64(len(n.unreachableNodes())) })
	gauge("cairn_nodes_ignored", "Nodes that this node has recently met and ignored, because they are no members.",
		func() float64 { return float64(len(n.greeter.currentStrangers())) })
	counter("cairn_replicas_divergent_total",
		"Replicas that failed a consistency check. Any increase suggests a faulty disk.",
		func() float64 { return float64(n.statistics().Divergent) })
	counter("cairn_batches_total", "Batches of key-value requests that this node's ranges have received.",
		func() float64 { return float64(n.statistics().Batches) })
	counter("cairn_follower_reads_total",
		"Follower reads served by this node.",
		func() float64 { return float64(n.statistics().FollowerReads) })
	counter("cairn_snapshot_sent_bytes_total", "Bytes of Raft snapshots sent by this node.",
		func() float64 { return float64(n.statistics().SnapshotsSent) })
	counter("cairn_snapshot_received_bytes_total",
		"Bytes of Raft snapshots received by this node, including snapshots in progress.",
		func() float64 { return float64(n.statistics().SnapshotsReceived) })
	n.registerConditionMetrics(gauge)
	gauge("cairn_store_used_bytes", "Bytes of the store's files.", func() float64 {
		return float64(n.statistics().DiskBytes)
	})
	gauge("cairn_ranges_unserved",
		"Ranges whose circuit breaker is open on this node, so that requests fail immediately.", func() float64 {
			select {
			case <-n.serving:
				return float64(n.router.OpenBreakers())
			default:
				return 0
			}
		})
	n.registerScrubMetrics(gauge, counter)
	n.registerSQLMetrics(r)
	n.registerAdmissionMetrics(gauge, counter)
	counter("cairn_audit_failures_total", "Records that could not be written to the audit log.",
		func() float64 { return float64(n.audit.Failures()) })
	r.MustRegister(queueCollector{n}, pebbleCollector{n})
	gauge("cairn_store_available_bytes", "Free bytes of the store's disk.", func() float64 {
		return float64(n.statistics().AvailableBytes)
	})
	gauge("cairn_store_capacity_bytes", "Size of the store's disk, or 0 if it is unknown.", func() float64 {
		return float64(n.statistics().CapacityBytes)
	})
	gauge("cairn_clock_max_offset_seconds", "The offset beyond which a system clock is ignored (--max-offset).",
		n.config.MaxOffset.Seconds)
	gauge("cairn_clock_lead_seconds", "How far internal timestamps are ahead because the clocks were set back.",
		func() float64 { return n.clock.Calendar().Last().Lead.Seconds() })
	gauge("cairn_ready", "1 while the node serves clients.", func() float64 {
		if n.notReady() == "" {
			return 1
		}
		return 0
	})
	n.registerSessionMetrics(gauge, counter)
}

func (n *Node) registerConditionMetrics(gauge func(name, help string, value func() float64)) {
	condition := func(name, help string, conditions ...kvpb.Condition) {
		gauge(name, help, func() float64 {
			if slices.Contains(conditions, n.condition()) {
				return 1
			}
			return 0
		})
	}
	condition("cairn_disk_stalled", "1 while the disk is stalled and the node is giving up its leases.",
		kvpb.DiskStalled)
	condition("cairn_node_slow", "1 while the node avoids leases because its disk or processor is slow.",
		kvpb.SlowDisk, kvpb.SlowProcessor)
	gauge("cairn_broken_links", "Nodes that this node reaches only through a third one.", func() float64 {
		if !isClosed(n.hasIdentity) {
			return 0
		}
		return float64(len(n.brokenLinks()))
	})
}

// queueCollector exports the metrics of the replica queues.
type queueCollector struct{ n *Node }

var (
	queuePending = prometheus.NewDesc("cairn_queue_pending", "Ranges waiting in a replica queue.",
		[]string{"queue"}, nil)
	queueRunning = prometheus.NewDesc("cairn_queue_running", "Ranges being processed.", []string{"queue"}, nil)
	queueDone    = prometheus.NewDesc("cairn_queue_done_total", "Ranges that a replica queue has processed.",
		[]string{"queue"}, nil)
	queueFailed = prometheus.NewDesc("cairn_queue_failed_total",
		"Failed attempts of a replica queue, which are retried.", []string{"queue"}, nil)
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

// gauge registers a gauge whose value the caller sets.
func (n *Node) gauge(name, help string) prometheus.Gauge {
	g := prometheus.NewGauge(prometheus.GaugeOpts{Name: name, Help: help})
	n.web.registry.MustRegister(g)
	return g
}
