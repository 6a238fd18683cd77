package node

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/stream/subscription"
	"github.com/cairndb/cairn/txn"
)

const subscriptionCheckInterval = 5 * time.Second

// watchSubscriptions exports the work of this node's subscription workers, and the state of the cluster's
// subscriptions. Like watchBackupSchedules, it reads that in the background, and does not name the subscriptions.
func (n *Node) watchSubscriptions() {
	counter := func(name, help string, value func(*subscription.Service) *atomic.Int64) {
		n.web.registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help},
			func() float64 {
				if !n.ready.Load() {
					return 0
				}
				return float64(value(feature.ServiceOf[subscription.Service](n.sql.Features())).Load())
			}))
	}
	counter("cairn_subscription_transactions_total", "Transactions of publishers that this node has applied.",
		func(s *subscription.Service) *atomic.Int64 { return &s.Transactions })
	counter("cairn_subscription_conflicts_total", "Replication conflicts that this node has resolved.",
		func(s *subscription.Service) *atomic.Int64 { return &s.Conflicts })
	counter("cairn_subscription_errors_total", "Failures of this node's subscription workers.",
		func(s *subscription.Service) *atomic.Int64 { return &s.Errors })
	total := n.gauge("cairn_subscriptions", "Enabled subscriptions of the cluster. All nodes report the same ones.")
	failing := n.gauge("cairn_subscriptions_failing", "Enabled subscriptions whose last attempt has failed.")
	lag := n.gauge("cairn_subscription_lag_seconds",
		"The longest time by which a subscription is behind its publisher.")
	n.run(func() {
		var states []subscription.State
		for hlc.Sleep(n.running, n.clock.InStep(subscriptionCheckInterval)) == nil {
			// While the states cannot be read, the lag of the last known ones grows.
			if current, err := n.readSubscriptions(); err == nil {
				states = current
			}
			var failed, longest float64
			for _, s := range states {
				if s.Error != "" {
					failed++
				}
				longest = max(longest, s.Lag(n.clock.TimeOfDay()).Seconds())
			}
			total.Set(float64(len(states)))
			failing.Set(failed)
			lag.Set(longest)
		}
	})
}

func (n *Node) readSubscriptions() (all []subscription.State, err error) {
	if !n.ready.Load() {
		return nil, errNoSQL
	}
	ctx, cancel := context.WithTimeout(n.running, subscriptionCheckInterval)
	defer cancel()
	options := txn.Options{Name: "subscription metrics", ReadOnly: true}
	err = n.db.Run(ctx, options, func(ctx context.Context, t *txn.Txn) (err error) {
		all, err = subscription.ReadEnabled(ctx, t, n.clock.TimeOfDay())
		return err
	})
	return all, err
}
