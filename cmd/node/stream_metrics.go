package node

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairndb/cairn/sql/changefeed"
	"github.com/cairndb/cairn/sql/replication"
)

const streamCheckInterval = 5 * time.Second

// watchChangeStreams exports the state of the cluster's changefeeds and replication slots. Like watchBackupSchedules,
// it reads them in the background and does not name them.
func (n *Node) watchChangeStreams() {
	gauge := func(name, help string) prometheus.Gauge {
		g := prometheus.NewGauge(prometheus.GaugeOpts{Name: name, Help: help})
		n.web.registry.MustRegister(g)
		return g
	}
	feeds := gauge("cairn_changefeeds", "Changefeeds of the cluster that have not ended. All nodes report the same.")
	failing := gauge("cairn_changefeeds_failing",
		"Changefeeds that are retrying after an error, such as of their sink.")
	feedLag := gauge("cairn_changefeed_max_lag_seconds", "Age of the oldest checkpoint of any changefeed.")
	slots := gauge("cairn_replication_slots", "Replication slots of the cluster. All nodes report the same.")
	inactive := gauge("cairn_replication_slots_inactive", "Replication slots that no session is using.")
	slotLag := gauge("cairn_replication_slot_max_lag_seconds", "Age of the oldest confirmed position of any slot.")
	n.countChangefeedOutput()
	n.run(func() {
		var statuses []changefeed.Status
		var all []*replication.Slot
		for pause(n.running, n.clock.InStep(streamCheckInterval)) {
			// While the streams cannot be read, the lag of the last known ones grows.
			if s, a, err := n.readChangeStreams(); err == nil {
				statuses, all = s, a
			}
			now := time.Unix(0, n.clock.PhysicalNow())
			var lags [2]time.Duration
			var troubled [2]float64
			for _, s := range statuses {
				if lags[0] = max(lags[0], s.Lag(now)); s.Problem != "" {
					troubled[0]++
				}
			}
			for _, slot := range all {
				if lags[1] = max(lags[1], now.Sub(slot.Confirmed.Timestamp().Time())); slot.PID == 0 {
					troubled[1]++
				}
			}
			feeds.Set(float64(len(statuses)))
			failing.Set(troubled[0])
			feedLag.Set(lags[0].Seconds())
			slots.Set(float64(len(all)))
			inactive.Set(troubled[1])
			slotLag.Set(lags[1].Seconds())
		}
	})
}

func (n *Node) countChangefeedOutput() {
	counter := func(name, help string, of func(*changefeed.Service) *atomic.Int64) {
		n.web.registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help},
			func() float64 {
				if !n.ready.Load() {
					return 0
				}
				return float64(of(n.sql.Changefeeds()).Load())
			}))
	}
	counter("cairn_changefeed_messages_total", "Messages that this node has passed to the sinks of changefeeds.",
		func(s *changefeed.Service) *atomic.Int64 { return &s.Messages })
	counter("cairn_changefeed_bytes_total", "Size as JSON of the messages that this node has passed to sinks.",
		func(s *changefeed.Service) *atomic.Int64 { return &s.Bytes })
}

func (n *Node) readChangeStreams() ([]changefeed.Status, []*replication.Slot, error) {
	if !n.ready.Load() {
		return nil, nil, errNoSQL
	}
	ctx, cancel := context.WithTimeout(n.running, streamCheckInterval)
	defer cancel()
	feeds, err := n.sql.Changefeeds().List(ctx)
	if err != nil {
		return nil, nil, err
	}
	slots, err := n.sql.Slots().List(ctx)
	return feeds, slots, err
}
