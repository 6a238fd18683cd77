package check

import "time"

// Notifier is a transaction that sent Count notifications, which are numbered from 0.
type Notifier struct {
	ID      int64
	Count   int
	Outcome Outcome
	Interval
}

// Notification identifies one of the notifications of a Notifier.
type Notification struct {
	Notifier int64
	Number   int
}

// Listener is the history of one connection that listened.
type Listener struct {
	// Listen is the interval of its LISTEN statement.
	Listen   Interval
	Received []Notification
	// Complete is set if the connection lasted until all notifications must have arrived.
	Complete bool
}

// Notifications checks that each listener has received the notifications of the transactions that committed while it
// listened, exactly once and in order, and no others. present holds the notifiers whose rows exist in the end, which
// settles unknown outcomes.
func Notifications(notifiers []Notifier, listeners []Listener, present map[int64]bool) *Anomaly {
	byID := map[int64]Notifier{}
	for _, n := range notifiers {
		if n.Outcome != Unknown && present[n.ID] != (n.Outcome == Committed) {
			return found("wrong outcome", "transaction %d is %v, but its row says otherwise", n.ID, n.Outcome)
		}
		byID[n.ID] = n
	}
	for i, l := range listeners {
		received := map[int64]int{}
		var latest Notifier // the one that began last among those received so far
		for at, r := range l.Received {
			n := byID[r.Notifier]
			switch {
			case !present[r.Notifier]:
				return found("notification without a commit", "listener %d received %v", i, r)
			case r.Number < received[n.ID]:
				return found("duplicate notification", "listener %d received %v twice", i, r)
			case r.Number > received[n.ID] || (r.Number > 0 && l.Received[at-1].Notifier != n.ID):
				return found("transaction out of order", "listener %d received %v too early or too late", i, r)
			case n.endedBefore(l.Listen.Begin):
				return found("notification from before LISTEN", "listener %d received %v", i, r)
			case n.endedBefore(latest.Begin):
				return found("notifications out of order", "listener %d received %d after %d", i, n.ID, latest.ID)
			}
			received[n.ID]++
			if n.Begin > latest.Begin {
				latest = n
			}
		}
		for _, n := range notifiers {
			due := l.Complete || n.endedBefore(latest.Begin)
			if due && present[n.ID] && n.Begin > l.Listen.End && received[n.ID] != n.Count {
				return found("lost notification", "listener %d received %d of the %d notifications of transaction %d",
					i, received[n.ID], n.Count, n.ID)
			}
		}
	}
	return nil
}

// endedBefore reports whether the commit was acknowledged before t.
func (n Notifier) endedBefore(t time.Duration) bool { return n.Outcome == Committed && n.End < t }
