package node

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/session/planhistory"
)

// registerPlanMetrics adds the metrics of pins and of the plan history.
func (n *Node) registerPlanMetrics() {
	counter := func(name, help string, value func(*planhistory.Service) *atomic.Int64) {
		n.web.registry.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help},
			func() float64 {
				if !n.ready.Load() {
					return 0
				}
				return float64(value(feature.ServiceOf[planhistory.Service](n.sql.Features())).Load())
			}))
	}
	counter("cairn_sql_plan_regressions_total", "Changes of plan that this node has found to slow a statement down.",
		func(s *planhistory.Service) *atomic.Int64 { return &s.Regressions })
	counter("cairn_sql_plan_pins_unfollowed_total", "Executions whose plan did not follow the statement's pin.",
		func(s *planhistory.Service) *atomic.Int64 { return &s.Unfollowed })
	counter("cairn_sql_plan_history_dropped_total", "Executions that the plan history lacks, as its buffer was full.",
		func(s *planhistory.Service) *atomic.Int64 { return &s.Dropped })
}
