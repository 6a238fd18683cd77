package portal

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/forward"
	"github.com/cairndb/cairn/sql/types"
)

// Latest returns the serial number of the latest portal, for CloseSince and Fail.
func (ps *Set) Latest() int64 { return ps.serial }

// CloseSince closes the portals of the transaction that were created after the one with the given serial number. Zero
// stands for all of them.
func (ps *Set) CloseSince(serial int64) {
	if len(ps.byName) > 0 {
		ps.closeIf(func(p *Portal) bool { return !p.Held && p.Serial > serial })
	}
}

// endsWithCommit reports whether the commit of its transaction closes a portal.
func (p *Portal) endsWithCommit() bool { return !p.Held && !p.holdable() }

// StopBeforeCommit stops the portals that end with the transaction. It does not close them yet, because a retry must
// run them again if the commit fails.
func (ps *Set) StopBeforeCommit() {
	for _, p := range ps.byName {
		if p.endsWithCommit() {
			_ = ps.stop(p)
		}
	}
}

// AfterCommit closes the portals that end with the transaction, and keeps the others beyond later ones too.
func (ps *Set) AfterCommit() {
	for _, p := range ps.byName {
		if p.endsWithCommit() {
			ps.Close(p)
		} else {
			p.Held = true
		}
	}
}

// KeepRunning lets the portal of a running CALL and the cursors of the loops in it outlive their transaction, until
// restore is called.
func (ps *Set) KeepRunning() (restore func()) {
	var kept []*Portal
	for _, p := range ps.byName {
		isOfLoop := p.cursor != nil && p.cursor.pinned
		if !p.Held && (p.running || isOfLoop) {
			p.Held, kept = true, append(kept, p)
		}
	}
	return func() {
		for _, p := range kept {
			p.Held = false
		}
	}
}

// AnyReading reports whether a portal has started in the transaction, and so may still read under its view.
func (ps *Set) AnyReading() bool { return ps.any(func(p *Portal) bool { return p.Started && !p.Held }) }

// AnyCursor reports whether there is a cursor.
func (ps *Set) AnyCursor() bool { return ps.any(func(p *Portal) bool { return p.cursor != nil }) }

// AnyControl reports whether a portal would begin or end a transaction.
func (ps *Set) AnyControl() bool {
	return ps.any(func(p *Portal) bool { return forward.EffectOf(p.Prepared.Statement.AST) != forward.Plain })
}

// AnyNewHoldable reports whether the transaction has declared a cursor WITH HOLD.
func (ps *Set) AnyNewHoldable() bool {
	return ps.any(func(p *Portal) bool { return p.holdable() && !p.Held })
}

func (ps *Set) any(has func(*Portal) bool) bool {
	for _, p := range ps.byName {
		if has(p) {
			return true
		}
	}
	return false
}

// CursorsMark holds the positions of the cursors, and the counter for the names of new ones, for a retry.
type CursorsMark struct {
	positions []cursorPosition
	unnamed   int64
}

type cursorPosition struct {
	name     string
	cursor   *cursor
	position int64
	current  []types.Datum
}

// MarkCursors stores the positions of the cursors in m. With onlyHeld it omits those of the transaction, whose restart
// would open them again.
func (ps *Set) MarkCursors(m *CursorsMark, onlyHeld bool) {
	clear(m.positions)
	m.positions, m.unnamed = m.positions[:0], ps.Unnamed
	if n := len(ps.byName); n == 0 || (n == 1 && ps.byName[""] != nil) {
		return // This is the usual case, and iterating over a map is slow.
	}
	for name, p := range ps.byName {
		if c := p.cursor; c != nil && (p.Held || !onlyHeld) {
			m.positions = append(m.positions, cursorPosition{name, c, c.position, c.current})
		}
	}
}

// CanRewindCursors reports whether RewindCursors would work. It would not if a cursor has been closed, or has moved
// without retaining its rows.
func (ps *Set) CanRewindCursors(m *CursorsMark) bool {
	for _, c := range m.positions {
		p := ps.byName[c.name]
		if p == nil || p.cursor != c.cursor || (!p.Held && p.cursor.position != c.position) {
			return false
		}
	}
	return true
}

// RewindCursors returns the cursors to their positions in m.
func (ps *Set) RewindCursors(m *CursorsMark) {
	for _, c := range m.positions {
		c.cursor.position, c.cursor.current = c.position, c.current
	}
	ps.Unnamed = m.unnamed
}

// HoldLoopCursors reads the remaining rows of the cursors of FOR loops, because their transaction is about to end. It
// returns error 55000 if one of them has changed rows, and the errors of the queries.
func (ps *Set) HoldLoopCursors(ctx context.Context) error {
	for _, p := range ps.byName {
		c := p.cursor
		switch {
		case c == nil || !c.pinned:
			continue
		case p.Prepared.Cached == nil:
			return pgerror.New(pgerror.ObjectNotInPrerequisiteState,
				"cannot perform transaction commands inside a cursor loop that is not read-only")
		case c.keep == keepNone:
			c.skipped = c.read
		}
		c.keep = keepAll
		if err := p.toEnd(ctx); err != nil {
			return err
		}
		if err := ps.stop(p); err != nil {
			return err
		}
	}
	return nil
}

// TablesInUse returns the tables and the plans of the running statements, open cursors and portals of the session.
func (ps *Set) TablesInUse() (read []*catalog.Table, plans []*plan.Plan) {
	read = ps.Tx.Callers.TriggerTables()
	plans = ps.Tx.Callers.Plans()
	for _, p := range ps.byName {
		// As in PostgreSQL, a query's portal uses its tables until it is closed, even after its last row.
		c := p.Prepared.Cached
		if c == nil {
			continue
		}
		isFinishedQuery := p.Done && !p.Held && !p.Failed && c.Plan.ReadOnly
		if p.query != nil || isFinishedQuery {
			read, plans = append(read, c.Tables...), append(plans, c.Plan)
		}
	}
	for _, p := range plans {
		for _, column := range p.Metadata {
			if column.Source != nil && !slices.Contains(read, column.Source) {
				read = append(read, column.Source)
			}
		}
		read = slices.Concat(read, p.Changed, p.Locked)
	}
	return read, plans
}
