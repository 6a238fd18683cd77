package cron

import (
	"strings"
	"testing"
	"time"
)

func at(t *testing.T, text string) time.Time {
	parsed, err := time.Parse("2006-01-02T15:04Z07", text)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

func TestScheduledTimes(t *testing.T) {
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	// Each list has a start, and the times that follow it. The clocks changed on March 31 and October 27, 2024.
	for text, list := range map[string]string{
		"0 12 $ * *":         "2024-01-31T12:00+01 2024-02-29T12:00+01 2024-03-31T12:00+02",
		"0 0 13 * FRI":       "2024-01-06T00:00+01 2024-01-12T00:00+01 2024-01-13T00:00+01",
		"0 0 */2 * 7":        "2024-01-01T00:00+01 2024-01-07T00:00+01 2024-01-21T00:00+01",
		"5,10-40/25 3 * * *": "2024-01-01T03:05+01 2024-01-01T03:10+01 2024-01-01T03:35+01 2024-01-02T03:05+01",
		"0 0 29 feb *":       "2024-03-01T00:00+01 2028-02-29T00:00+01",
		"0 0 30 2 *":         "2024-01-01T00:00+01 0001-01-01T00:00Z",
		"@weekly":            "2024-01-01T00:00+01 2024-01-07T00:00+01",
		"30 2 * mar-apr *":   "2024-03-30T02:30+01 2024-03-31T03:00+02 2024-04-01T02:30+02",
		"30 2 * * *":         "2024-10-26T02:30+02 2024-10-27T02:30+02 2024-10-28T02:30+01",
		"30 * * * *":         "2024-10-27T01:30+02 2024-10-27T02:30+02 2024-10-27T02:30+01 2024-10-27T03:30+01",
	} {
		s, err := Parse(text)
		times := strings.Fields(list)
		for i, want := range times[1:] {
			got := s.Next(at(t, times[i]), zone)
			if err != nil || !got.Equal(at(t, want)) {
				t.Errorf("%q after %s: %s, %v; want %s", text, times[i], got.In(zone), err, want)
			}
		}
	}
}

func TestInvalidSchedules(t *testing.T) {
	const all = "|* * * *|* * * * * *|60 * * * *|*/0 * * * *|1/5 * * * *|5-1 * * * *|1, * * * *|* * 0 * *|* $ * * *|" +
		"* * * * 8|* * * sun *|0 seconds|60 seconds|1 minute|@often|@reboot"
	for text := range strings.SplitSeq(all, "|") {
		if _, err := Parse(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}

// TestRecurrences has the forms that Parse rejects or reads differently. Stored schedules of backups can have them.
func TestRecurrences(t *testing.T) {
	start := at(t, "2024-01-01T00:00Z") // a Monday
	for text, want := range map[string]time.Duration{
		"@every 1h30m": 90 * time.Minute, "@every 1ms": time.Second, "@hourly": time.Hour, "0 3 ? * ?": 3 * time.Hour,
		"5/20 * * * *": 5 * time.Minute, "*/90 * * * *": time.Hour, "0 0 */10 * tue": 24 * time.Hour,
	} {
		s, err := ParseRecurrence(text)
		if got := s.Next(start, time.UTC).Sub(start); err != nil || got != want {
			t.Errorf("%q is next due after %s, %v; want %s", text, got, err, want)
		}
	}
	for _, text := range []string{"", "@every -1s", "@every day", "@reboot", "*/0 * * * *", "60/5 * * * *"} {
		if _, err := ParseRecurrence(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}
