package check

import (
	"slices"
	"time"
)

// These are the bounds that Liveness enforces.
const (
	// AnswerBound is the time in which a healthy node answers a request while most nodes are healthy.
	AnswerBound = 5 * time.Second
	// Convalescence is how long a node counts as sick after the end of its fault, because it has to catch up.
	Convalescence = 5 * time.Second
	// AvoidanceBound is the time after which a sick node at most doubles the p99 of the other nodes' clients.
	AvoidanceBound = 30 * time.Second
)

// Outage is a fault, with the nodes that it has made sick. A broken link between two nodes makes neither sick.
type Outage struct {
	Interval
	Fault string
	Nodes []string
}

// Request is a statement or a login.
type Request struct {
	Interval
	Node, Text string
	// Error is empty after a success. State is its SQLSTATE.
	Error, State string
	// Ready is the node's readiness at the answer, or after AnswerBound if that is earlier.
	Ready bool
	// Uncontended marks the requests whose latency is comparable, because they never wait for another client.
	Uncontended bool
	// Forwards is set if the request may run on another node.
	Forwards bool
}

// Liveness checks the requests to a cluster of the given size. While most nodes are healthy, each of those is ready and
// answers within AnswerBound, with no error other than a conflict. A sick node does the same or is not ready. A commit
// that may have been forwarded to a sick node can also have an unknown outcome.
func Liveness(nodes int, outages []Outage, requests []Request) *Anomaly {
	for _, r := range requests {
		sick, faults := sickDuring(outages, Interval{r.Begin, min(r.End, r.Begin+AnswerBound)})
		late := r.End-r.Begin > AnswerBound
		mayBeLost := r.State == "40003" && r.Forwards && len(faults) > 0
		problem := ""
		switch {
		case 2*len(sick) >= nodes:
		case sick[r.Node]:
			if late && r.Ready && isStruck(outages, r.Node, r.Begin+AnswerBound) {
				problem = "a sick node is ready but does not answer"
			}
		case late:
			problem = "a healthy node does not answer in time"
		case r.Error != "" && r.State != "40001" && r.State != "40P01" && !mayBeLost:
			problem = "a healthy node fails a request"
		case !r.Ready:
			problem = "a healthy node is not ready"
		}
		if problem != "" {
			return found(problem, "%+v during %+v", r, faults)
		}
	}
	return avoidance(outages, requests)
}

// sickDuring returns the nodes that were sick at some time in an interval, and the faults.
func sickDuring(outages []Outage, during Interval) (sick map[string]bool, faults []Outage) {
	sick = map[string]bool{}
	for _, o := range outages {
		if o.Begin <= during.End && during.Begin <= o.End+Convalescence {
			faults = append(faults, o)
			for _, node := range o.Nodes {
				sick[node] = true
			}
		}
	}
	return sick, faults
}

// isStruck reports whether a node has a fault at a time.
func isStruck(outages []Outage, node string, at time.Duration) bool {
	return slices.ContainsFunc(outages, func(o Outage) bool {
		return slices.Contains(o.Nodes, node) && o.Begin <= at && at < o.End
	})
}

// avoidance checks AvoidanceBound for the faults of one node.
func avoidance(outages []Outage, requests []Request) *Anomaly {
	calm := p99(requests, func(r Request) bool {
		_, faults := sickDuring(outages, r.Interval)
		return len(faults) == 0
	})
	for _, o := range outages {
		during := p99(requests, func(r Request) bool {
			return len(o.Nodes) == 1 && r.Node != o.Nodes[0] && o.Begin+AvoidanceBound <= r.Begin && r.End < o.End
		})
		if calm > 0 && during > 2*calm {
			return found("a sick node slows down the others", "p99 is %s instead of %s during %+v", during, calm, o)
		}
	}
	return nil
}

// p99 returns the 99th percentile of the latencies of the selected uncontended requests, or 0 if there are none.
func p99(requests []Request, selected func(Request) bool) time.Duration {
	latencies := []time.Duration{0}
	for _, r := range requests {
		if r.Uncontended && selected(r) {
			latencies = append(latencies, r.End-r.Begin)
		}
	}
	slices.Sort(latencies)
	return latencies[(len(latencies)-1)*99/100]
}
