package main

import (
	"maps"
	"testing"
)

func TestSerialTimes(t *testing.T) {
	sections, err := criticalSections([]byte(`package p
func (q *Queue) outer() {
	before()
	q.mu.Lock()
	defer q.mu.Unlock()
	if empty() {
		q.mu.Unlock()
		wait()
		q.mu.Lock()
	}
	q.inner()
}
func (q *Queue) inner() {
	q.mu.Unlock()
	work()
	q.mu.Lock()
}`))
	if err != nil {
		t.Fatal(err)
	}
	s := sources{sections: map[string][]criticalSection{"p.go": sections}}
	stages, total, err := s.serialTimes(`Type: cpu
-----------+---
       1ms   p.(*Queue).outer p.go:3
-----------+---
       2ms   p.(*Queue).outer p.go:6 (inline)
-----------+---
       4ms   p.(*Queue).outer p.go:8
-----------+---
       8ms   p.(*Queue).outer p.go:11
-----------+---
      16ms   p.(*Queue).inner p.go:15
             p.(*Queue).outer p.go:11
-----------+---
      32ms   internal/sync.(*Mutex).lockSlow internal/sync/mutex.go:149
             p.(*Queue).outer p.go:4
`)
	if want := map[string]int{"`p.Queue.mu`": 2 + 8}; err != nil || total != 31 || !maps.Equal(stages, want) {
		t.Errorf("got %v of %d ms, %v", stages, total, err)
	}
}
