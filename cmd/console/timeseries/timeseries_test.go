package timeseries

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

func TestSamplesCoverOnlyTheirIntervalAndExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		registry := prometheus.NewRegistry()
		latency := prometheus.NewHistogram(
			prometheus.HistogramOpts{Name: percentileCharts["latency"], Buckets: []float64{100, 200, 400}})
		registry.MustRegister(latency)
		latency.Observe(300)
		var h History
		go h.Record(t.Context(), registry, time.Minute)
		synctest.Wait()
		for range 120 {
			latency.Observe(150)
		}
		time.Sleep(2*time.Minute + time.Second)
		busy := h.Since(0)[0]
		if busy.Values["statements"] != 2 || busy.Values["latency"] != 199 {
			t.Errorf("the busy interval has %v", busy.Values)
		}
		if idle := h.Since(busy.Time)[0].Values; len(idle) != 1 || idle["statements"] != 0 {
			t.Errorf("the idle interval has %v", idle)
		}
		time.Sleep(2 * historyLength)
		if kept := len(h.Since(0)); kept != 60 {
			t.Errorf("%d samples are kept", kept)
		}
	})
}
