package pgcron

import (
	"testing"
	"time"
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
