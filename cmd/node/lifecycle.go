package node

import (
	"sync"
	"time"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/sql/pgerror"
)

// phase is a step in the life of a node. It decides both which clients the node admits and what its health check says,
// so that a node is never ready while it refuses clients.
//
//	phase             ready  new sessions  open sessions
//	opening           no     57P03
//	rebuildingStore   no     57P03
//	awaitingCluster   no     57P03
//	awaitingMajority  no     57P03
//	servingClients    yes    admitted      served
//	givingNotice      no     admitted      served, while load balancers notice that the node is not ready
//	retiringPools     no     57P03         served, until their pools replace them
//	closingSessions   no     57P03         closed when they are between transactions
//	closedToClients   no     57P03         terminated
type phase uint8

const (
	opening phase = iota
	rebuildingStore
	awaitingCluster
	awaitingMajority
	servingClients
	givingNotice
	retiringPools
	closingSessions
	closedToClients
)

func (p phase) isDraining() bool { return p > servingClients }

// notReady says why clients should go to another node, or returns "" if they need not.
func (p phase) notReady() string {
	switch p {
	case opening:
		return "opening the store"
	case rebuildingStore:
		return "the store is damaged; waiting for the other nodes in order to rebuild it"
	case awaitingCluster:
		return "not part of a cluster yet"
	case awaitingMajority:
		return "waiting for enough of the cluster's nodes"
	case servingClients:
		return ""
	}
	return "draining"
}

// refusal returns the error for a new session, or nil if the node admits it.
func (p phase) refusal() error {
	advice := "Connect to another node, or try again in a moment."
	switch {
	case p == servingClients, p == givingNotice && !faultinject.Broken(faultinject.UnreadyNodesServe):
		return nil
	case p.isDraining():
		return pgerror.New(pgerror.CannotConnectNow, "the database system is shutting down").
			WithHint("Connect to another node.")
	case p == awaitingCluster:
		advice = `If the cluster is new, run "cairn init". Otherwise check that the nodes in --join are running.`
	case p == awaitingMajority:
		advice = "If this lasts, check that a majority of the cluster's nodes are running and can reach each other."
	}
	return pgerror.New(pgerror.CannotConnectNow, "the database system is starting up").
		WithDetail("The node is not ready: %s.", p.notReady()).WithHint("%s", advice)
}

// drainPlan holds the terms of a drain.
type drainPlan struct {
	// notice, pools and transactions limit the phases givingNotice, retiringPools and closingSessions.
	notice, pools, transactions time.Duration
	// revocable is set for the drain of a decommissioning, which ends if the node is recommissioned.
	revocable bool
}

// surroundings holds the facts on which a drain depends.
type surroundings struct {
	sessions int
	// alone is set if no other node could take the clients, because there is none or all are down or draining.
	alone bool
	// leaving is set if the node is being decommissioned, and left once that has finished.
	leaving, left bool
}

// lifecycle is the state machine of the phases. It performs no I/O, and is safe for concurrent use.
type lifecycle struct {
	mu    sync.Mutex // guards the fields below
	phase phase
	since time.Time // when a phase of the drain began
	plan  drainPlan
}

func (l *lifecycle) current() phase {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.phase
}

// enter moves to a phase of the start, up to servingClients.
func (l *lifecycle) enter(p phase) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.phase.isDraining() {
		l.phase = p
	}
}

// drain begins a drain and reports true, unless one has begun. Then it can only shorten that or make it irrevocable.
func (l *lifecycle) drain(now time.Time, plan drainPlan) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.phase.isDraining() {
		l.phase, l.since, l.plan = givingNotice, now, plan
		return true
	}
	if l.phase == closingSessions {
		plan.transactions += now.Sub(l.since)
	}
	l.plan.transactions = min(l.plan.transactions, plan.transactions)
	l.plan.revocable = l.plan.revocable && plan.revocable
	return false
}

// step advances a drain as far as it can go. It returns the phase, and whether no further step will change that.
func (l *lifecycle) step(now time.Time, s surroundings) (_ phase, final bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.plan.revocable && !s.leaving && !s.left {
		l.phase = servingClients
		return l.phase, true
	}
	for l.hasEndedLocked(now.Sub(l.since), s) {
		l.phase, l.since = l.phase+1, now
		if l.phase == retiringPools {
			break // The sessions were counted while the node still admitted new ones.
		}
	}
	return l.phase, l.phase == closedToClients && !l.plan.revocable
}

func (l *lifecycle) hasEndedLocked(lasted time.Duration, s surroundings) bool {
	waitingHelps := !s.alone && !s.left
	switch l.phase {
	case givingNotice:
		return !waitingHelps || lasted >= l.plan.notice
	case retiringPools:
		return !waitingHelps || s.sessions == 0 || lasted >= l.plan.pools
	case closingSessions:
		return s.sessions == 0 || lasted >= l.plan.transactions
	}
	return false
}
