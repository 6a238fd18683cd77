package exec

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// afterQueue holds the AFTER triggers that a statement has yet to fire, in the order of their events. The changes that
// referential actions make while the queue is processed join its end, as in PostgreSQL.
//
// The queue itself has one entry for each run of consecutive rows from one operator. The rows lie in spools.
type afterQueue struct {
	entries []queueEntry
	// next is the number of entries that have begun to fire.
	next int
	// open has the changes of each table and event that no trigger has yet seen in a transition table.
	open []*tableChanges
	// cascades has the triggers of the referential actions.
	cascades map[cascadeID]*triggerSet
	// spools and sets hold rows that must be released at the end.
	spools []*spool
	sets   []*triggerSet
	stats  []plan.TriggerStats
}

type cascadeID struct {
	key     catalog.ID
	table   catalog.ID // The key of a partitioned table acts on each of its partitions.
	event   catalog.TriggerEvents
	deleted bool // of the referenced row
}

// queueEntry stands for the rows from first to end of set.queued or, if statement is not nil, for those
// statement-level triggers.
type queueEntry struct {
	set        *triggerSet
	changes    *tableChanges
	first, end int
	statement  []*trigger
}

const queueEntryBytes = 128

// tableChanges groups the changes of one kind that a statement, its CTEs and its referential actions make to a table.
// They fire its statement-level triggers once, and share transition tables. Once a trigger has seen these tables,
// further changes start a new group.
type tableChanges struct {
	table catalog.ID
	event catalog.TriggerEvents
	// begun is set once the BEFORE STATEMENT triggers have fired. ending is the position in the queue of the AFTER
	// STATEMENT triggers, or -1.
	begun    bool
	ending   int
	old, new *spool
}

// queuedRows are the rows for the AFTER ROW triggers of a triggerSet. Each has a string with one byte for each trigger,
// which is 1 if it fires, and a rowOrigin. The string is followed by the fields of the old and the new row.
type queuedRows struct {
	rows  *spool // nil if there are none
	fired []byte
	// references are the new rows' keys that must exist. They are checked together before the first trigger fires. Only
	// if that fails is singly set, and each row is checked in its turn, because a trigger may yet supply the key.
	references keyChecks
	singly     bool
}

// changesOf returns the open group of the changes that fire the triggers of s.
func (q *afterQueue) changesOf(s *triggerSet) *tableChanges {
	for _, c := range q.open {
		if c.table == s.table.ID && c.event == s.event {
			return c
		}
	}
	c := &tableChanges{table: s.table.ID, event: s.event, ending: -1}
	q.open = append(q.open, c)
	return c
}

func (q *afterQueue) add(e queueEntry) error {
	q.entries = append(q.entries, e)
	return e.set.rt.memory.grow(queueEntryBytes)
}

// newSpool returns a spool that lasts until the end of the execution. Its columns are those in first, followed by the
// given number of copies of the table's visible columns.
func (s *triggerSet) newSpool(copies int, first ...*types.T) *spool {
	for range copies {
		for _, c := range s.visible {
			first = append(first, c.Type)
		}
	}
	rows := newSpool(s.rt, first)
	s.rt.after.spools = append(s.rt.after.spools, rows)
	return rows
}

// reset empties the queue at the end of an execution. It keeps the measurements.
func (q *afterQueue) reset() {
	for _, rows := range q.spools {
		rows.reset()
	}
	for _, s := range q.sets {
		s.queued = queuedRows{}
	}
	*q = afterQueue{stats: q.stats}
}

// beginStatement fires the BEFORE STATEMENT triggers, unless the statement has done so already.
func (s *triggerSet) beginStatement(ctx context.Context) error {
	if len(s.beforeStatement) == 0 {
		return nil
	}
	c := s.rt.after.changesOf(s)
	if c.begun {
		return nil
	}
	c.begun = true
	return s.fireAll(ctx, s.beforeStatement)
}

// endStatement queues the AFTER STATEMENT triggers, in place of those that an earlier part of the statement has queued.
func (s *triggerSet) endStatement(ctx context.Context) error {
	q := &s.rt.after
	e := queueEntry{set: s, changes: q.changesOf(s)}
	if e.changes.ending >= q.next {
		q.entries[e.changes.ending].statement = nil
	}
	for _, t := range s.afterStatement {
		if fires, err := s.fires(ctx, t, nil, nil); err != nil {
			return err
		} else if fires {
			e.statement = append(e.statement, t)
		}
	}
	if e.statement == nil {
		return nil
	}
	e.changes.ending = len(q.entries)
	return q.add(e)
}

// rowChanged queues the work that follows from a change to a row of t: foreign key checks, referential actions and the
// AFTER ROW triggers in s, which may be nil. old is nil for an insertion, and row for a deletion.
func (rt *runtime) rowChanged(ctx context.Context, t *catalog.Table, s *triggerSet, old, row []types.Datum) error {
	if len(t.UnresolvedKeys) > 0 {
		if err := rt.checkUnresolvedKeys(t, old, row); err != nil {
			return err
		}
	}
	if s != nil && (len(s.after) > 0 || s.keepsOld || s.keepsNew || s.capture != nil) {
		if queued, err := s.queueRow(ctx, old, row); err != nil || queued {
			return err
		}
	}
	return rt.keyChecks.changed(ctx, t, old, row)
}

// queueRow adds a change to the transition tables, and queues its AFTER ROW triggers. If it reports true, the foreign
// keys are enforced when these fire.
func (s *triggerSet) queueRow(ctx context.Context, old, row []types.Datum) (bool, error) {
	q, queued := &s.rt.after, &s.queued
	changes := q.changesOf(s)
	if err := s.keepRows(old, row); err != nil {
		return false, err
	}
	queued.fired = append(queued.fired[:0], make([]byte, len(s.after))...)
	for i, t := range s.after {
		if fires, err := s.fires(ctx, t, old, row); err != nil {
			return false, err
		} else if fires {
			queued.fired[i] = 1
		}
	}
	// A row without triggers is queued too if it has referential actions, because those must keep their order.
	if !slices.Contains(queued.fired, 1) && (len(s.after) == 0 || !removesKey(s.table, old, row)) {
		return false, nil
	}
	if queued.rows == nil {
		copies := 1
		if s.event == catalog.OnUpdate {
			copies = 2
		}
		queued.rows, queued.references.rt, q.sets = s.newSpool(copies, types.Bytea), s.rt, append(q.sets, s)
	}
	queued.fired = s.originOf(old, row).append(queued.fired)
	s.scratch = s.appendFields(s.appendFields(append(s.scratch[:0], types.String(string(queued.fired))), old), row)
	if err := queued.rows.addRow(s.scratch); err != nil {
		return false, err
	}
	if row != nil && !queued.singly {
		if err := queued.references.added(ctx, s.table, old, row); err != nil {
			return false, err
		}
	}
	end := queued.rows.length()
	if n := len(q.entries); n > q.next {
		if last := &q.entries[n-1]; last.set == s && last.changes == changes && last.end > last.first {
			last.end = end
			return true, nil
		}
	}
	return true, q.add(queueEntry{set: s, changes: changes, first: end - 1, end: end})
}

// keepRows adds a change to the transition tables.
func (s *triggerSet) keepRows(old, row []types.Datum) error {
	if s.capture != nil {
		return s.capture(old, row)
	}
	changes := s.rt.after.changesOf(s)
	if err := s.keep(s.keepsOld && old != nil, &changes.old, old); err != nil {
		return err
	}
	return s.keep(s.keepsNew && row != nil, &changes.new, row)
}

// keep adds a row to a transition table if that is wanted.
func (s *triggerSet) keep(wanted bool, table **spool, row []types.Datum) error {
	if !wanted {
		return nil
	}
	if *table == nil {
		*table = s.newSpool(1)
	}
	s.scratch = s.appendFields(s.scratch[:0], row)
	return (*table).addRow(s.scratch)
}

// transitionTables returns the transition tables of a trigger that is about to fire, and closes the group.
func (c *tableChanges) transitionTables(s *triggerSet, t *trigger) (tables []types.TransitionTable) {
	q := &s.rt.after
	q.open = slices.DeleteFunc(q.open, func(other *tableChanges) bool { return other == c })
	add := func(name string, rows **spool) {
		if name == "" {
			return
		}
		if *rows == nil {
			*rows = s.newSpool(1)
		}
		tables = append(tables, types.TransitionTable{Name: name, Rows: *rows})
	}
	add(t.OldTable, &c.old)
	add(t.NewTable, &c.new)
	return tables
}

// finishStatement enforces the foreign keys and fires the AFTER triggers, once the plan has made its changes.
func (rt *runtime) finishStatement(ctx context.Context) error {
	if err := rt.sendUnchanged(ctx); err != nil {
		return err
	}
	if err := rt.keyChecks.run(ctx); err != nil {
		return err
	}
	for q := &rt.after; q.next < len(q.entries); {
		e := q.entries[q.next]
		q.next++
		for _, t := range e.statement {
			if _, err := e.set.call(ctx, t, nil, nil, rowOrigin{}, e.changes); err != nil {
				return err
			}
		}
		for n := e.first; n < e.end; n++ {
			if err := e.set.fireAfter(ctx, n, e.changes); err != nil {
				return err
			}
		}
	}
	return nil
}

// fireAfter fires the AFTER ROW triggers for the queued row number n. The foreign keys have their turn among them
// according to the names of their internal triggers.
func (s *triggerSet) fireAfter(ctx context.Context, n int, changes *tableChanges) error {
	values, err := s.queued.rows.row(n)
	if err != nil {
		return err
	}
	old, row := splitFields(s.event, values[1:])
	keysPending := !s.withoutKeys && len(s.table.ForeignKeys)+len(s.table.ReferencedBy) > 0
	for i, t := range s.after {
		if keysPending && t.Name > catalog.KeyTriggerPrefix {
			keysPending, err = false, s.enforceKeys(ctx, old, row)
			if err != nil {
				return err
			}
		}
		switch d := s.rt.env.Deferred; {
		case values[0].S[i] == 0:
		case d.defers(t.Constraint.OID, t.Constraint.Deferrable, t.Constraint.InitiallyDeferred):
			err = d.addTrigger(s, t.Trigger, values[1:])
		default:
			origin := decodeRowOrigin(values[0].S[len(s.after):])
			_, err = s.call(ctx, t, slices.Clone(old), slices.Clone(row), origin, changes)
		}
		if err != nil {
			return err
		}
	}
	if keysPending {
		return s.enforceKeys(ctx, old, row)
	}
	return nil
}

// splitFields divides the stored fields of an event into those of the old and the new row.
func splitFields(event catalog.TriggerEvents, fields []types.Datum) (old, row []types.Datum) {
	switch half := len(fields) / 2; event {
	case catalog.OnInsert:
		return nil, fields
	case catalog.OnDelete:
		return fields, nil
	default:
		return fields[:half:half], fields[half:]
	}
}

// enforceKeys runs the referential actions and the foreign key checks for one queued row, given as fields.
func (s *triggerSet) enforceKeys(ctx context.Context, old, row []types.Datum) (err error) {
	k, queued := &s.rt.keyChecks, &s.queued
	if old != nil && len(s.table.ReferencedBy) > 0 {
		if err := k.removed(ctx, s.table, s.rowOf(old), s.rowOf(row)); err != nil {
			return err
		}
		if err := k.run(ctx); err != nil {
			return err
		}
	}
	if err = queued.references.run(ctx); pgerror.Code(err) == pgerror.ForeignKeyViolation {
		queued.references.reset()
		queued.singly, err = true, nil
	}
	if err != nil || !queued.singly || row == nil {
		return err
	}
	if err := k.added(ctx, s.table, s.rowOf(old), s.rowOf(row)); err != nil {
		return err
	}
	return k.run(ctx)
}

// measure records a call of a trigger for EXPLAIN ANALYZE.
func (q *afterQueue) measure(t *catalog.Table, d *catalog.Trigger, began time.Time) {
	i := slices.IndexFunc(q.stats, func(s plan.TriggerStats) bool { return s.Name == d.Name && s.Relation == t.Name })
	if i < 0 {
		i = len(q.stats)
		q.stats = append(q.stats, plan.TriggerStats{Name: d.Name, Constraint: d.Constraint.Name, Relation: t.Name})
	}
	q.stats[i].Calls++
	q.stats[i].Time += time.Since(began)
}

// Triggers returns the measurements of the triggers that have fired, if Env.Statistics is set. Those of one relation
// are adjacent and in the order of their names.
func (q *Query) Triggers() []plan.TriggerStats {
	stats := q.prepared.rt.after.stats
	rank := func(s plan.TriggerStats) int {
		return slices.IndexFunc(stats, func(o plan.TriggerStats) bool { return o.Relation == s.Relation })
	}
	return slices.SortedFunc(slices.Values(stats), func(a, b plan.TriggerStats) int {
		return cmp.Or(rank(a)-rank(b), cmp.Compare(a.Name, b.Name))
	})
}
