package rolebudget

import "slices"

// A Ticket lets one session run a statement. Its zero value is not in use, and it can be used again after Role.Leave.
type Ticket struct {
	// PID is the process ID of the session.
	PID int32

	// These are guarded by Role.mu. position is 1 plus the index in gate.running, or 0.
	position int
	urgent   bool
	blocked  bool
	admitted chan struct{}
}

// gate limits the number of running statements.
type gate struct {
	limit   int // 0 means no limit
	running []*Ticket
	// blocked counts the running statements that are known to wait for locks.
	blocked int
	// waiting has the urgent tickets first, and is otherwise in the order of arrival.
	waiting []*Ticket
}

// hasRoom lets urgent statements take the places of the blocked ones, whose locks they may be holding.
func (g *gate) hasRoom(urgent bool) bool {
	return g.limit == 0 || len(g.running) < g.limit || (urgent && len(g.running)-g.blocked < g.limit)
}

// enter reports whether a statement may run now. Otherwise t.admitted will be closed when it may.
func (g *gate) enter(t *Ticket, urgent bool) bool {
	if g.hasRoom(urgent) {
		g.run(t)
		return true
	}
	t.urgent, t.admitted = urgent, make(chan struct{})
	at := len(g.waiting)
	for urgent && at > 0 && !g.waiting[at-1].urgent {
		at--
	}
	g.waiting = slices.Insert(g.waiting, at, t)
	return false
}

func (g *gate) run(t *Ticket) {
	g.running = append(g.running, t)
	t.position = len(g.running)
}

// leave removes a running or waiting statement.
func (g *gate) leave(t *Ticket) {
	if t.position == 0 {
		g.waiting = slices.DeleteFunc(g.waiting, func(w *Ticket) bool { return w == t })
		return
	}
	end := len(g.running) - 1
	last := g.running[end]
	g.running[t.position-1], last.position = last, t.position
	g.running = slices.Delete(g.running, end, end+1)
	if t.blocked {
		g.blocked--
	}
	t.position, t.blocked = 0, false
	g.admit()
}

// setBlocked replaces the set of the sessions that wait for locks. One leaves it when its statement ends.
func (g *gate) setBlocked(pids []int32) {
	g.blocked = 0
	for _, t := range g.running {
		t.blocked = slices.Contains(pids, t.PID)
		if t.blocked {
			g.blocked++
		}
	}
	g.admit()
}

func (g *gate) admit() {
	for len(g.waiting) > 0 && g.hasRoom(g.waiting[0].urgent) {
		t := g.waiting[0]
		g.waiting = slices.Delete(g.waiting, 0, 1)
		g.run(t)
		close(t.admitted)
	}
}
