package exec

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
)

// router executes an Insert, Update or Delete of a hierarchy. It passes each run of consecutive rows that belong to
// one member through that member's own plan, so that triggers and RETURNING see the rows in the order of the input:
//
//	input → router ─┬→ feed → triggers → write of member 1 ─┬→ output
//	                └→ feed → triggers → write of member 2 ─┘
//
// A member's plan is not told that its run has ended, so it keeps collecting writes for one request. An Update of a
// partition hands back a row that no longer belongs there, after deleting it, and the router inserts it elsewhere.
type router struct {
	Operator
	builder  builder
	rt       *runtime
	template plan.Node
	table    *catalog.Table
	columns  []plan.ColumnID // of the input and the output
	// row reads the new row. tableOID is the position of the old row's table in the input, or -1 for an Insert.
	row      *rowReader
	tableOID int
	supplied []catalog.ColumnID
	// constraint is that of the table itself. keys has the keys of the table and its partitioned partitions, and nil
	// for the partitions that store rows.
	constraint *partitionCheck
	keys       map[catalog.ID]*partitionKey
	// transitions has the table's triggers for each event, if they need transition tables.
	transitions map[catalog.TriggerEvents]*triggerSet

	members map[memberID]*writeMember
	opened  []*writeMember
	// alternated is set once the input has returned to an earlier member.
	alternated bool
	// batch is the last batch of the input, and targets has the member for each of its rows up to the first one that
	// has none, whose error is failure. The rows before number next have been fed.
	batch   *vector.Batch
	targets []catalog.ID
	failure error
	next    int
	// active is the member that is being fed. moved is set if the row that it has just returned must be inserted
	// elsewhere.
	active *writeMember
	moved  bool
	// interrupted is the member from which the row has come that active is inserting. It must get to ask for more rows
	// before the input's next batch is read, because its operators still refer to the current one.
	interrupted *writeMember

	selection        []int32
	run, single, out vector.Batch
}

type memberID struct {
	table catalog.ID
	moved bool
}

// writeMember makes the changes to one member of a hierarchy.
type writeMember struct {
	Operator
	router    *router
	id        memberID
	feed      feed
	positions []int // of the router's columns in the operator's batches
	writers   []*tableWriter
	relock    func(context.Context) (bool, error)
	// singly is set if a row may have to move, which the router must learn before it feeds the next.
	singly bool
	open   bool
	rows   int // since Open
	charge *buildCharge
}

// feed is the leaf of a member's plan.
type feed struct {
	batch *vector.Batch
	ended bool
}

// errFeedEmpty passes through the operators of a member's plan to the router when they need more rows.
var errFeedEmpty = errors.New("the member has handled all its rows")

func (*feed) Open(context.Context) error { return nil }
func (*feed) Close() error               { return nil }

func (f *feed) Next(context.Context) (b *vector.Batch, _ error) {
	b, f.batch = f.batch, nil
	if b == nil && !f.ended {
		return nil, errFeedEmpty
	}
	return b, nil
}

// router builds the operator for n, which changes the hierarchy t. old and row are nil if n has no such row.
func (b *builder) router(
	n plan.Node, t *catalog.Table, old, row []plan.TableColumn, supplied []catalog.ColumnID,
) (Operator, schema, error) {
	op, s, err := b.build(n.Inputs()[0])
	if err != nil {
		return nil, nil, err
	}
	b.writes, b.triggers = true, true
	b.rt.routers++
	if slices.ContainsFunc(t.Named().Triggers, func(g catalog.Trigger) bool {
		return g.ForEachRow && g.Timing == catalog.Before
	}) {
		b.rt.interleaving.applies = true // The members, which will fire them, are built after the first rows are read.
	}
	b.rt.modifyingCTEs = b.rt.modifyingCTEs || b.depth > 0
	r := &router{
		Operator: b.pacedWrite(op, false), builder: b.forMembers(), rt: b.rt, template: n, table: t, supplied: supplied,
		tableOID: s.find(plan.FindColumn(old, t.Hierarchy.TableOID)), constraint: b.partitionCheck(t),
		keys: map[catalog.ID]*partitionKey{}, members: map[memberID]*writeMember{},
		transitions: map[catalog.TriggerEvents]*triggerSet{},
	}
	for _, c := range s {
		r.columns = append(r.columns, c.id)
	}
	for _, event := range (catalog.OnInsert | catalog.OnUpdate | catalog.OnDelete).List() {
		if set := newTriggerSet(b.rt, t, event, nil); set != nil && (set.keepsOld || set.keepsNew) {
			r.transitions[event] = set
		}
	}
	r.row, err = newRowReader(t, row, s)
	return r, s, err
}

func (r *router) Open(ctx context.Context) error {
	r.batch, r.targets, r.next, r.failure, r.active, r.moved = nil, r.targets[:0], 0, nil, nil, false
	r.interrupted, r.alternated = nil, false
	for id, k := range r.keys {
		if id != r.table.ID || k == nil {
			delete(r.keys, id) // The partitions must be locked again, and may have changed.
		}
	}
	return r.Operator.Open(ctx)
}

func (r *router) Next(ctx context.Context) (*vector.Batch, error) {
	for {
		if r.active == nil {
			if more, err := r.feedNext(ctx); err != nil {
				return nil, err
			} else if !more {
				return nil, r.finish(ctx)
			}
		}
		m := r.active
		b, err := m.Next(ctx)
		if err == errFeedEmpty {
			r.active, r.interrupted = r.interrupted, nil
			continue
		}
		if err != nil {
			return nil, err
		}
		r.out = vector.Batch{Columns: pick(r.out.Columns, b, m.positions), Length: b.Length, Selection: b.Selection}
		if !r.moved {
			return &r.out, nil
		}
		r.moved, r.interrupted = false, m
		row := isolateRow(&r.single, &r.out, r.out.Row(0))
		id, err := r.route(ctx, r.row.read(row.Columns, 0))
		if err == nil {
			r.active, err = r.member(ctx, memberID{id, true})
		}
		if err != nil {
			return nil, err
		}
		r.active.feed.batch = row
		r.active.rows++
	}
}

// feedNext gives the next run of rows to its member. It reports false at the end of the input.
func (r *router) feedNext(ctx context.Context) (_ bool, err error) {
	for r.next == len(r.targets) {
		if r.failure != nil {
			return false, r.rt.earlierViolationOr(ctx, r.failure)
		}
		if more, err := r.readBatch(ctx); err != nil || !more {
			return false, err
		}
	}
	m, err := r.member(ctx, memberID{table: r.targets[r.next]})
	if err != nil {
		return false, err
	}
	r.selection = append(r.selection[:0], int32(r.batch.Row(r.next)))
	for r.next++; !m.singly && r.next < len(r.targets) && r.targets[r.next] == m.id.table; r.next++ {
		r.selection = append(r.selection, int32(r.batch.Row(r.next)))
	}
	switch n := len(r.selection); {
	case n == r.batch.Length:
		m.feed.batch = r.batch
	case n == 1:
		m.feed.batch = isolateRow(&r.run, r.batch, int(r.selection[0]))
	default:
		m.feed.batch = &vector.Batch{Columns: r.batch.Columns, Length: n, Selection: r.selection}
	}
	r.active, m.rows = m, m.rows+m.feed.batch.End()
	return true, nil
}

// maxRoutedBytes bounds the pending writes of all members together.
const maxRoutedBytes = 8 * maxPendingBytes

// readBatch reads the next batch of the input and finds the members for its rows.
func (r *router) readBatch(ctx context.Context) (_ bool, err error) {
	pending := 0
	for _, m := range r.opened {
		for _, w := range m.writers {
			pending += w.bytes
		}
	}
	if pending > maxRoutedBytes {
		if err := r.rt.sendPending(ctx); err != nil {
			return false, err
		}
	}
	r.targets, r.next = r.targets[:0], 0
	if r.batch, err = r.Operator.Next(ctx); err != nil || r.batch == nil {
		return false, err
	}
	for n := range r.batch.Length {
		var id catalog.ID
		if i := r.batch.Row(n); r.tableOID >= 0 {
			id = catalog.ID(r.batch.Columns[r.tableOID].Ints[i])
		} else {
			id, r.failure = r.route(ctx, r.row.read(r.batch.Columns, i))
			if r.failure != nil {
				break
			}
		}
		r.targets = append(r.targets, id)
	}
	return true, nil
}

// route returns the table that must store a new row. The error is 23514 if there is none.
func (r *router) route(ctx context.Context, row []types.Datum) (catalog.ID, error) {
	if !r.table.IsPartitioned() {
		return r.table.ID, nil // MERGE inserts into the parent of an inheritance hierarchy.
	}
	if holds, err := r.constraint.holds(ctx, row); err != nil {
		return 0, err
	} else if !holds {
		return 0, partitionViolation(ctx, r.rt, r.table,
			failingRow(ctx, r.rt, r.table.Named(), r.named(row), r.supplied))
	}
	for id, parent := r.table.ID, catalog.ID(0); ; {
		k, err := r.keyOf(ctx, id, parent)
		if err != nil || k == nil {
			return id, err
		}
		if id, err = k.find(ctx, r.rt.env, row); err != nil {
			return 0, err
		} else if id == 0 || id == k.table.Detaching() {
			return 0, k.noPartition(ctx, r.rt)
		}
		parent = k.table.ID
	}
}

// named returns a row of the hierarchy without the hidden columns that its root lacks.
func (r *router) named(row []types.Datum) []types.Datum { return row[:len(r.table.Named().Columns)] }

// keyOf returns the partition key of a table in the hierarchy, or nil if it is not partitioned.
func (r *router) keyOf(ctx context.Context, id, parent catalog.ID) (k *partitionKey, err error) {
	k, known := r.keys[id]
	if known {
		return k, nil
	}
	t := r.table.Named()
	if id != t.ID {
		t, err = r.rt.env.Members.Lock(ctx, catalog.TableUse{ID: id, Mode: lock.RowExclusive})
		if err == nil && !slices.Contains(t.Parents, parent) {
			err = pgerror.Newf(pgerror.SerializationFailure, "partition %q was detached concurrently", t.Name)
		}
	}
	if err == nil && t.IsPartitioned() {
		k, err = newPartitionKey(ctx, r.rt.env, t, r.table)
	}
	if err == nil {
		r.keys[id] = k
	}
	return k, err
}

// member returns the open operators for a member.
func (r *router) member(ctx context.Context, id memberID) (m *writeMember, err error) {
	m = r.members[id]
	if m != nil && m.open {
		r.alternated = r.alternated || m != r.opened[len(r.opened)-1]
		return m, nil
	}
	current := false
	if m != nil {
		if current, err = m.relock(ctx); err != nil {
			return nil, err
		}
	}
	if !current {
		if m, err = r.compile(ctx, id); err != nil {
			return nil, err
		}
		r.members[id] = m
	}
	m.open, m.rows, m.feed = true, 0, feed{}
	r.opened = append(r.opened, m)
	for _, w := range m.writers {
		r.rt.addWriter(w)
	}
	return m, m.Open(ctx)
}

func (r *router) compile(ctx context.Context, id memberID) (*writeMember, error) {
	p, relock, err := r.rt.env.Members.Write(ctx, r.builder.plan, plan.MemberWrite{
		Template: r.template, Columns: r.columns, Member: id.table, Moved: id.moved,
	})
	if err != nil {
		return nil, err
	}
	m, b := &writeMember{router: r, id: id, relock: relock}, r.builder
	b.plan, b.stats, b.member, b.triggers = p, nil, m, false
	if m.Operator, m.positions, m.charge, err = b.buildMember(ctx, p.Root, r.columns); err != nil {
		return nil, err
	}
	r.rt.rowByRow = r.rt.rowByRow || b.effects.ordered
	runsNestedStatements := b.triggers || p.CallsVolatileRoutines || r.builder.plan.CallsVolatileRoutines
	if runsNestedStatements && !id.moved &&
		(r.rt.mayShareMembers || slices.ContainsFunc(m.writers, (*tableWriter).revisits)) {
		if r.rt.trackedMembers == nil {
			r.rt.trackedMembers = map[catalog.ID]bool{}
		}
		r.rt.trackedMembers[id.table] = true
	}
	return m, nil
}

// finish makes the members send their pending writes. Statements whose keys are in the same order should not deadlock,
// so the members follow the order of the input, or a fixed one if their keys are interleaved.
func (r *router) finish(ctx context.Context) error {
	if r.alternated || (r.table.IsPartitioned() && r.table.Partitioning.Strategy == catalog.ByHash) {
		slices.SortStableFunc(r.opened, func(a, b *writeMember) int { return cmp.Compare(a.id.table, b.id.table) })
	}
	for _, m := range r.opened {
		m.feed.ended = true
		b, err := m.Next(ctx)
		if err != nil {
			return err
		}
		if b != nil {
			return internalf("a member of %q has rows left after its input has ended", r.table.Name)
		}
	}
	return nil
}

func (r *router) Close() error {
	err := r.Operator.Close()
	for _, m := range r.opened {
		err = cmp.Or(err, m.Close())
		m.open = false
		if !keepsMember(m.charge, m.rows, len(r.members)) {
			delete(r.members, m.id)
			m.charge.Clear()
		}
	}
	if len(r.opened) > 0 {
		leaves := func(w *tableWriter) bool { return w.member != nil && !w.member.open }
		r.rt.writers = slices.DeleteFunc(r.rt.writers, leaves)
		for _, w := range r.rt.writers {
			w.peers = slices.DeleteFunc(w.peers, leaves)
		}
	}
	r.opened, r.batch, r.active = slices.Delete(r.opened, 0, len(r.opened)), nil, nil
	return err
}

// toRoot translates a row of the member t to the layout of the table that the statement names. It returns nil for nil.
func (r *router) toRoot(t *catalog.Table, row []types.Datum) []types.Datum {
	if row == nil {
		return nil
	}
	root := r.table.Named()
	translated := slices.Repeat([]types.Datum{types.DNull}, len(root.Columns))
	for i := range translated {
		if id := t.ColumnLike(root, catalog.ColumnID(i+1)); id != 0 {
			translated[i] = row[id-1]
		}
	}
	return translated
}

// triggerSet is builder.triggerSet for the member t. Its changes go to the transition tables that the table named by
// the statement has for the event capture.
func (m *writeMember) triggerSet(
	t *catalog.Table, event, capture catalog.TriggerEvents, assigned []catalog.ColumnID,
) *triggerSet {
	r := m.router
	s := newTriggerSet(r.rt, t, event, assigned)
	if s == nil && r.transitions[capture] == nil {
		return nil
	}
	if s == nil {
		s = &triggerSet{rt: r.rt, table: t, event: event}
	}
	s.keepsOld, s.keepsNew = false, false
	if root := r.transitions[capture]; root != nil {
		s.capture = func(old, row []types.Datum) error { return root.keepRows(r.toRoot(t, old), r.toRoot(t, row)) }
	}
	return s
}
