package timeline

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cairndb/cairn/kv/hlc"
)

// A testClock records the steps of a time of day as a node does.
type testClock struct {
	calendar hlc.Calendar
	now      int64
}

func (c *testClock) run(d time.Duration) hlc.Timestamp {
	c.now += int64(d)
	return hlc.Timestamp{WallTime: c.now}
}

func (c *testClock) step(d time.Duration) {
	lead := c.calendar.Last().Lead - d
	gap := max(-lead, 0)
	c.calendar = append(c.calendar, hlc.Correction{From: c.now, To: c.now + int64(gap), Lead: lead + gap})
	c.run(gap)
}

func TestOrderedTimeNeverDecreases(t *testing.T) {
	sizes := []time.Duration{time.Second, 30 * time.Second, time.Minute, 2 * time.Hour, 24 * time.Hour}
	for seed := range uint64(2000) {
		random, c := rand.New(rand.NewPCG(seed, 0)), &testClock{now: 1e18}
		commits := []hlc.Timestamp{c.run(time.Second)}
		for range 6 {
			c.step(sizes[random.IntN(len(sizes))] * time.Duration(1-2*random.IntN(2)))
			commits = append(commits, c.run(time.Millisecond), c.run(sizes[random.IntN(len(sizes))]))
			c.run(time.Millisecond)
		}
		for i, commit := range commits[1:] {
			before, after := OrderedTime(c.calendar, commits[i]), OrderedTime(c.calendar, commit)
			if after.Before(before) {
				t.Fatalf("seed %d: commit %d has the time %v, after %v", seed, i+1, after, before)
			}
		}
	}
}

func TestOrderedTimeAfterMistakes(t *testing.T) {
	c := &testClock{now: 1e18}
	first := c.run(time.Second)
	c.run(time.Second)
	c.step(-time.Minute)
	slow := c.run(time.Second)
	c.run(time.Second)
	c.step(time.Minute)
	c.run(time.Second)
	c.step(24 * time.Hour)
	fast := c.run(time.Second)
	c.run(2 * time.Hour)
	c.step(-24 * time.Hour)
	last := c.run(time.Second)
	for commit, want := range map[hlc.Timestamp]time.Duration{
		first: 0, slow: time.Second, fast: 2*time.Hour + 5*time.Second, last: 2*time.Hour + 6*time.Second,
	} {
		if got := OrderedTime(c.calendar, commit).Sub(first.Time()); got != want {
			t.Errorf("the commit at %v is ordered %v after the first, want %v", commit, got, want)
		}
	}
}
