package timeseries

import (
	"context"
	"io"
	"log/slog"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"
)

func last(s *Store, length time.Duration) []Sample {
	q := Window(time.Now(), length, time.Minute)
	q.Nodes = []int{1}
	return s.Read(q)[1]
}

// measure adds a sample for each minute of a duration. The values alternate between 0 and 4.
func measure(s *Store, d time.Duration) {
	for i := range d / time.Minute {
		value := float32(i % 2 * 4)
		s.Add(1, Sample{time.Now().UnixMilli(), 1, map[string]float32{"cpu": value, "latency": value}})
		time.Sleep(time.Minute)
	}
}

func TestSamplesCoverOnlyTheirInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		registry := prometheus.NewRegistry()
		latency := prometheus.NewHistogram(
			prometheus.HistogramOpts{Name: percentileCharts["latency"], Buckets: []float64{100, 200, 400}})
		registry.MustRegister(latency)
		latency.Observe(300)
		var s Store
		go s.Record(t.Context(), 1, registry, time.Minute)
		synctest.Wait()
		for range 120 {
			latency.Observe(150)
		}
		time.Sleep(2*time.Minute + time.Second)
		busy, idle := last(&s, time.Hour)[0].Values, last(&s, time.Hour)[1].Values
		if busy["statements"] != 2 || busy["latency"] != 199 || len(idle) != 1 || idle["statements"] != 0 {
			t.Errorf("the busy interval has %v, and the idle one %v", busy, idle)
		}
	})
}

func TestOldSamplesKeepMeansPeaksAndGapsUntilTheyExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Store
		measure(&s, Retention)
		time.Sleep(5 * time.Hour)
		measure(&s, 48*time.Hour)
		all := last(&s, Retention)
		if len(all) != 14*24-5 {
			t.Errorf("%d hours have samples", len(all))
		}
		for _, p := range all {
			if p.Count != 60 || p.Values["latency"] != 4 || p.Values["cpu"] < 1.99 || p.Values["cpu"] > 2.01 {
				t.Fatalf("an hour has %v", p)
			}
		}
		for age := time.Duration(0); age < 47*time.Hour; age += 7 * time.Minute {
			q := Window(time.Now().Add(-age), 10*time.Minute, 5*time.Second)
			q.Nodes = []int{1}
			if s.Read(q)[1][0].Time != q.Start {
				t.Fatalf("the window of age %s is incomplete", age)
			}
		}
		lines, _ := s.snapshot()
		if len(lines) > 400<<10 {
			t.Errorf("the snapshot has %d bytes", len(lines))
		}
		time.Sleep(2 * Retention)
		s.Add(2)
		if len(s.byNode) > 0 {
			t.Error("a node that has long gone is kept")
		}
	})
}

func TestCopiesCompleteEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var origin, early, late Store
		for _, s := range []*Store{&early, &early, &early, &late, &late, &late} {
			measure(&origin, 32*time.Minute)
			s.Add(1, origin.Read(s.Missing(1))[1]...)
		}
		merged := ByNode{1: last(&early, 24*time.Hour)}
		merged.Merge(ByNode{1: last(&late, 24*time.Hour)})
		if !reflect.DeepEqual(merged[1], last(&origin, 24*time.Hour)) {
			t.Errorf("the copies give %v", merged)
		}
	})
}

func TestTheFileSurvivesRestartsAndDamage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk, s := vfs.NewMem(), &Store{}
		for range 3 {
			ctx, stop := context.WithCancel(t.Context())
			go s.Persist(ctx, disk, "charts", 7*time.Minute, slog.Default())
			measure(s, 95*time.Minute)
			stop()
			synctest.Wait()
			restarted := &Store{}
			if err := restarted.Load(disk, "charts"); err != nil {
				t.Fatal(err)
			}
			for _, length := range []time.Duration{time.Hour, Retention} {
				if !reflect.DeepEqual(last(s, length), last(restarted, length)) {
					t.Fatalf("a restart has changed %v to %v", last(s, length), last(restarted, length))
				}
			}
			s = restarted
		}
		file, _ := disk.OpenReadWrite("charts", vfs.WriteCategoryUnspecified)
		content, _ := io.ReadAll(file)
		if _, err := file.WriteAt([]byte("?"), int64(len(content)/2)); err != nil {
			t.Fatal(err)
		}
		var damaged Store
		err := damaged.Load(disk, "charts")
		lost := len(last(s, 6*time.Hour)) - len(last(&damaged, 6*time.Hour))
		if err == nil || lost < 1 || lost > 2 {
			t.Errorf("%d samples are lost, with the error %v", lost, err)
		}
	})
}
