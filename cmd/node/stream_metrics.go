package node

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/feature/changefeed"
	"github.com/cairndb/cairn/sql/session/replication"
)

const streamCheckInterval = 5 * time.Second

// watchChangeStreams exports the state of the cluster's changefeeds and replication slots. Like watchBackupSchedules,
// it reads them in the background and does not name them.
func (n *Node) watchChangeStreams() {
	feeds := n.gauge("cairn_changefeeds", "Changefeeds of the cluster that have not ended. All nodes report the same.")
	failing := n.gauge("cairn_changefeeds_failing",
		"Changefeeds that are retrying after an error, such as of their sink.")
	feedLag := n.gauge("cairn_changefeed_max_lag_seconds", "Age of the oldest checkpoint of any changefeed.")
	slots := n.gauge("cairn_replication_slots", "Replication slots of the cluster. All nodes report the same.")
	inactive := n.gauge("cairn_replication_slots_inactive", "Replication slots that no session is using.")
	slotLag := n.gauge("cairn_replication_slot_max_lag_seconds", "Age of the oldest confirmed position of any slot.")
	n.countChangefeedOutput()
	n.run(func() {
		var statuses []changefeed.Status
		var all []*replication.Slot
		for hlc.Sleep(n.running, n.clock.InStep(streamCheckInterval)) == nil {
			// While the streams cannot be read, the lag of the last known ones grows.
			if s, a, err := n.readChangeStreams(); err == nil {
				statuses, all = s, a
			}
			now := time.Unix(0, n.clock.PhysicalNow())
			var maxFeedLag, maxSlotLag time.Duration
			var failingFeeds, inactiveSlots float64
			for _, s := range statuses {
				maxFeedLag = max(maxFeedLag, s.Lag(n.clock))
				if s.Problem != "" {
					failingFeeds++
				}
			}
			for _, slot := range all {
				maxSlotLag = max(maxSlotLag, now.Sub(slot.Confirmed.Timestamp().Time()))
				if slot.PID == 0 {
					inactiveSlots++
				}
			}
			feeds.Set(float64(len(statuses)))
			failing.Set(failingFeeds)
			feedLag.Set(maxFeedLag.Seconds())
			slots.Set(float64(len(all)))
			inactive.Set(inactiveSlots)
			slotLag.Set(maxSlotLag.Seconds())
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
				return float64(of(n.changefeeds()).Load())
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
	feeds, err := n.changefeeds().List(ctx)
	if err != nil {
		return nil, nil, err
	}
	slots, err := replication.SlotsOf(n.sql.Features()).List(ctx)
	return feeds, slots, err
}

func (n *Node) changefeeds() *changefeed.Service {
	return feature.ServiceOf[changefeed.Service](n.sql.Features())
}
