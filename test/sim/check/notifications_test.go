package check

import "testing"

func TestNotifications(t *testing.T) {
	notifiers := []Notifier{
		{ID: 1, Count: 1, Outcome: Committed, Interval: Interval{1, 2}},
		{ID: 2, Count: 2, Outcome: Committed, Interval: Interval{5, 6}},
		{ID: 3, Count: 1, Outcome: Unknown, Interval: Interval{7, 8}},
		{ID: 4, Count: 1, Outcome: Aborted, Interval: Interval{7, 8}},
	}
	present := map[int64]bool{1: true, 2: true, 3: true}
	for want, received := range map[string][]Notification{
		"":                                {{2, 0}, {2, 1}, {3, 0}},
		"lost notification":               {{2, 0}, {2, 1}},
		"duplicate notification":          {{2, 0}, {2, 1}, {3, 0}, {3, 0}},
		"transaction out of order":        {{2, 1}, {2, 0}, {3, 0}},
		"notifications out of order":      {{3, 0}, {2, 0}, {2, 1}},
		"notification from before LISTEN": {{1, 0}, {2, 0}, {2, 1}, {3, 0}},
		"notification without a commit":   {{2, 0}, {2, 1}, {3, 0}, {4, 0}},
	} {
		got := ""
		listener := Listener{Listen: Interval{3, 4}, Received: received, Complete: true}
		if a := Notifications(notifiers, []Listener{listener}, present); a != nil {
			got = a.Name
		}
		if got != want {
			t.Errorf("%v: found %q, not %q", received, got, want)
		}
	}
}
