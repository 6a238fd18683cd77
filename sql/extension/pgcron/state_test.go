package pgcron

import (
	"testing"
	"time"

	"github.com/cairndb/cairn/sql/jobs/cron"
)

func TestPositionAfterTheClocksAreSetBack(t *testing.T) {
	ran := time.Date(2030, 5, 5, 12, 0, 0, 0, time.UTC)
	p := position{Schedule: "0 12 * * *", Zone: "UTC", Due: ran.AddDate(0, 0, 1)}
	for back, want := range map[time.Duration]bool{0: true, 10 * time.Minute: true, 25 * time.Hour: false} {
		if p.follows(p.Schedule, ran.Add(-back)) != want {
			t.Errorf("%s before the last run: want %t", back, want)
		}
	}
}

func TestLateRuns(t *testing.T) {
	due := time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		schedule   string
		late, next time.Duration
	}{
		{"* * * * *", 5 * time.Minute, time.Minute},
		{"* * * * *", time.Hour, 51 * time.Minute},
		{"5 seconds", 300 * time.Millisecond, 5 * time.Second},
		{"5 seconds", time.Minute, 65 * time.Second},
	} {
		s, err := cron.Parse(c.schedule)
		got := following(s, due, due.Add(c.late), time.UTC).Sub(due)
		if err != nil || got != c.next {
			t.Errorf("%+v: %s, %v", c, got, err)
		}
	}
}
