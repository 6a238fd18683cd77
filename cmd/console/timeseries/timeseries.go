// Package timeseries records the values behind the console's charts. See docs/design/console.md.
//
//	metrics ─Record→ Store ←Add─ samples of other nodes
//	                 │   └─Read→ charts
//	          Persist↓ ↑Load
//	                 file
//
// Times and steps are milliseconds, counted from the Unix epoch. The samples are not in the replicated key space, so
// recording them wakes no range and goes on without a quorum.
package timeseries

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	second = 1000
	minute = 60 * second
	hour   = 60 * minute
	// Retention is how far back the charts reach.
	Retention = 14 * 24 * time.Hour
	// maxPoints bounds the steps of a Window.
	maxPoints = 360
)

// tiers lists the resolutions at which each sample is kept. The first has the samples as they were taken.
var tiers = [...]struct{ step, retention int64 }{
	{1, 70 * minute}, {minute, 25 * hour}, {10 * minute, Retention.Milliseconds() + hour},
}

// Sample holds one node's point of each chart.
type Sample struct {
	Time int64 `json:"time"`
	// Count is the number of measurements, taken during one step from Time on, that the sample combines.
	Count int `json:"count"`
	// Values is keyed by chart. It has no percentile for an interval without observations.
	Values map[string]float32 `json:"values"`
}

// fold adds a sample to the end of a list that has one sample for each step. The list does not share its values.
func fold(list []Sample, s Sample, step int64) []Sample {
	s.Time -= s.Time % step
	if len(list) == 0 || list[len(list)-1].Time < s.Time {
		list = append(list, Sample{Time: s.Time, Values: make(map[string]float32, len(s.Values))})
	}
	last := &list[len(list)-1]
	last.Count += s.Count
	for chart, value := range s.Values {
		if old, ok := last.Values[chart]; ok && keepsPeaks(chart) {
			value = max(old, value)
		} else if ok {
			value = old + (value-old)*(float32(s.Count)/float32(last.Count))
		}
		last.Values[chart] = value
	}
	return list
}

// since returns the samples from a time on.
func since(list []Sample, start int64) []Sample {
	i, _ := slices.BinarySearchFunc(list, start, func(s Sample, t int64) int { return cmp.Compare(s.Time, t) })
	return list[i:]
}

// series has the samples of one node in each tier, the oldest first.
type series [len(tiers)][]Sample

// newest returns the time of the last sample in the first tier, or 0.
func (s *series) newest() int64 {
	if s == nil || len(s[0]) == 0 {
		return 0
	}
	return s[0][len(s[0])-1].Time
}

// Store holds the samples of some nodes. The zero value is empty. It is safe for concurrent use.
type Store struct {
	mu     sync.Mutex
	byNode map[int]*series // guarded by mu
}

// Add stores measurements of a node. It ignores those that are not newer than the last, or lie far in the future.
func (s *Store) Add(node int, samples ...Sample) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, sample := range samples {
		if sample.Time > s.byNode[node].newest() {
			for tier := range tiers {
				s.addLocked(node, tier, sample)
			}
		}
	}
	now := time.Now().UnixMilli()
	maps.DeleteFunc(s.byNode, func(_ int, lists *series) bool {
		for i, tier := range tiers {
			lists[i] = since(lists[i], now-tier.retention)
		}
		return len(lists[len(tiers)-1]) == 0
	})
}

func (s *Store) addLocked(node, tier int, sample Sample) {
	if sample.Count <= 0 || sample.Time > time.Now().UnixMilli()+hour {
		return
	}
	if s.byNode == nil {
		s.byNode = map[int]*series{}
	}
	if s.byNode[node] == nil {
		s.byNode[node] = &series{}
	}
	s.byNode[node][tier] = fold(s.byNode[node][tier], sample, tiers[tier].step)
}

// Query selects the samples of some nodes from Start to End inclusive, combined into one for each Step.
type Query struct {
	Nodes []int `json:"nodes,omitempty"`
	Start int64 `json:"start"`
	End   int64 `json:"end"`
	Step  int64 `json:"step"`
}

// Window returns the query for a chart that ends at a time, with the smallest step that the age and the length allow.
// interval is the time between two measurements.
func Window(end time.Time, length, interval time.Duration) Query {
	q := Query{Start: end.Add(-length).UnixMilli(), End: end.UnixMilli()}
	least := max(length.Milliseconds()/maxPoints, interval.Milliseconds(), 1)
	for i, tier := range tiers[:len(tiers)-1] {
		if q.Start < time.Now().UnixMilli()-tier.retention {
			least = max(least, tiers[i+1].step)
		}
	}
	steps := []int64{interval.Milliseconds(), 10 * second, minute, 5 * minute, 10 * minute, hour / 2, hour}
	for _, q.Step = range steps {
		if q.Step >= least {
			break
		}
	}
	q.Start -= q.Start % q.Step
	return q
}

// Missing returns the query for the measurements of a node that are newer than those in the store.
func (s *Store) Missing(node int) Query {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Query{Nodes: []int{node}, Start: s.byNode[node].newest() + 1, End: time.Now().UnixMilli(), Step: 1}
}

// ByNode holds samples by node ID, the oldest first. A step without measurements has no sample.
type ByNode map[int][]Sample

// Read answers a query from the coarsest tier that is fine enough. The caller owns the result.
func (s *Store) Read(q Query) ByNode {
	step, tier, result := max(q.Step, 1), len(tiers)-1, ByNode{}
	for step%tiers[tier].step != 0 {
		tier--
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for node, lists := range s.byNode {
		if !slices.Contains(q.Nodes, node) {
			continue
		}
		for _, sample := range since(lists[tier], q.Start) {
			if sample.Time <= q.End {
				result[node] = fold(result[node], sample, step)
			}
		}
	}
	return result
}

// Merge adds another store's result of the same query. Of two samples for one step, it keeps the more complete one.
func (all ByNode) Merge(other ByNode) {
	for node, list := range other {
		list = append(all[node], list...)
		slices.SortFunc(list, func(a, b Sample) int { return cmp.Or(cmp.Compare(a.Time, b.Time), b.Count-a.Count) })
		all[node] = slices.CompactFunc(list, func(a, b Sample) bool { return a.Time == b.Time })
	}
}
