package node

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/raftstore/engine"
)

// timings holds the functions through which the layers below SQL update their histograms. None of them allocates.
type timings struct {
	commit, proposal, batch    func(time.Duration, error)
	heartbeat, clockOffset     func(time.Duration)
	restart, distributedCommit func()
	engine                     engine.Timings
	syncs                      *syncMeter
}

func newTimings(r *prometheus.Registry) *timings {
	histogram := func(name, help string, labels ...string) *prometheus.HistogramVec {
		buckets := prometheus.ExponentialBuckets(0.0001, 2, 20) // up to 52 s
		h := prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: name, Help: help, Buckets: buckets}, labels)
		r.MustRegister(h)
		return h
	}
	plain := func(name, help string) func(time.Duration) {
		h := histogram(name, help).WithLabelValues()
		return func(d time.Duration) { h.Observe(d.Seconds()) }
	}
	byOutcome := func(name, help string) func(time.Duration, error) {
		h := histogram(name, help, "outcome")
		succeeded, failed := h.WithLabelValues("ok"), h.WithLabelValues("error")
		return func(d time.Duration, err error) {
			if err == nil {
				succeeded.Observe(d.Seconds())
			} else {
				failed.Observe(d.Seconds())
			}
		}
	}
	restarts := prometheus.NewCounter(prometheus.CounterOpts{Name: "cairn_txn_restarts_total",
		Help: "Key-value transactions that this node has restarted after a conflict."})
	distributed := prometheus.NewCounter(prometheus.CounterOpts{Name: "cairn_txn_distributed_commits_total",
		Help: "Commits that took more than one phase, usually because they changed or locked rows in several ranges."})
	r.MustRegister(restarts, distributed)
	syncs := new(syncMeter)
	logSync := plain("cairn_raft_log_sync_duration_seconds", "Time to write and sync the Raft log.")
	return &timings{
		syncs:   syncs,
		restart: restarts.Inc, distributedCommit: distributed.Inc,
		commit: byOutcome("cairn_txn_commit_duration_seconds",
			"Time to commit a key-value transaction that writes, including internal ones."),
		proposal: byOutcome("cairn_raft_proposal_duration_seconds",
			"Time from proposing a Raft command until it is applied or has failed."),
		batch: byOutcome("cairn_rpc_batch_duration_seconds",
			"Round trip of key-value requests to another node, including lock waits. Redirects count as errors."),
		heartbeat: plain("cairn_rpc_heartbeat_duration_seconds", "Round trip of a heartbeat to another node."),
		clockOffset: plain("cairn_clock_offset_seconds",
			"Offset from another node's clock at each heartbeat, less the uncertainty of the measurement."),
		engine: engine.Timings{
			LogSync: func(d time.Duration) {
				logSync(d)
				syncs.observe(d)
			},
			Flush:      plain("cairn_pebble_flush_duration_seconds", "Time to flush memtables to SSTables."),
			Compaction: plain("cairn_pebble_compaction_duration_seconds", "Duration of a compaction."),
			WriteStall: plain("cairn_pebble_write_stall_duration_seconds",
				"Time for which writes were blocked because flushes or compactions had fallen behind."),
		},
	}
}

// noteHeartbeat records a gossip exchange. The arguments are the system times of the request, of the peer and of the
// answer.
func (t *timings) noteHeartbeat(asked, read, heard int64) {
	t.heartbeat(time.Duration(max(heard-asked, 0)))
	if read != 0 {
		t.clockOffset(time.Duration(max(read-heard, asked-read, 0)))
	}
}

// timedSender sends batches to another node and measures their round trips.
type timedSender struct {
	node    *Node
	address string
}

// Send implements kv.Sender.
func (s timedSender) Send(ctx context.Context, b *kvpb.BatchRequest) (*kvpb.BatchResponse, error) {
	began := time.Now()
	response, err := s.node.dialer.Sender(s.address).Send(ctx, b)
	s.node.timings.batch(time.Since(began), err)
	return response, err
}
