package sql

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/vector"
	"github.com/cairndb/cairn/txn"
)

// cursor is the state that FETCH and MOVE need in addition to that of the portal. It has the current position and, if
// the cursor can scroll backward or is declared WITH HOLD, the rows read so far.
type cursor struct {
	hold     bool
	binary   bool
	declared bool // the portal was created by DECLARE, not by Bind
	noScroll bool // the cursor never moves backward
	pinned   bool // the cursor belongs to a FOR loop, and CLOSE must not close it
	keep     retention
	skipped  int64         // the number of rows that were read before retention began
	rowType  *types.T      // describes the rows for PL/pgSQL; set by its first FETCH
	rows     *exec.RowList // the retained rows; nil if there are none
	// newRows allocates the list in the rows field when the first row is retained. It may be nil if no more rows will
	// be retained, because keep is keepNone or the query has ended.
	newRows func([]*types.T) *exec.RowList
	// position is the number of the current row, counted from 1. It is 0 before the first row, and the row count plus
	// one after the last.
	position int64
	current  []types.Datum // the current row followed by its key columns, or nil
	read     int64         // the number of rows read from the query
	failed   bool          // the query has failed
	ended    bool          // the query has no more rows
	// view and changed are the read view and the transaction's row counts at the time of DECLARE.
	view    txn.View
	changed []catalog.RowChanges
	// asOpener, if set, encloses the computation of each row. See Session.keepRestriction.
	asOpener  func() (restore func())
	sponsored bool // see Session.checkCursorUse
}

// retention says whether a cursor retains the rows that it has read, so that it can return to them.
type retention uint8

// keepFew is for cursors declared with neither SCROLL nor NO SCROLL. In PostgreSQL such a cursor can move backward if
// its plan is simple. In Cairn it can as long as it has read only a few rows.
const (
	keepFew retention = iota
	keepAll
	keepNone
)

// fewRowsBytes is the size up to which keepFew retains rows.
const fewRowsBytes = 1 << 20

// runDeclare runs DECLARE CURSOR.
func (ps *portalSet) runDeclare(
	ctx context.Context, n *parser.DeclareCursor, p *prepared, parameters []types.Datum,
) error {
	s := ps.session
	if !n.Hold {
		if err := s.tx.requireBlock("DECLARE CURSOR"); err != nil {
			return err
		}
	}
	if err := checkCursorOptions(n); err != nil {
		return err
	}
	if ps.byName[n.Name] != nil {
		return pgerror.Newf(pgerror.DuplicateCursor, "cursor \"%s\" already exists", n.Name)
	}
	if err := s.beginStatement(ctx); err != nil {
		return err
	}
	c, err := s.planner.build(ctx, n, p, p.declared, parameters)
	if err != nil {
		return err
	}
	if modifiesRows(c.plan.Root) {
		return pgerror.New(pgerror.FeatureNotSupported,
			"DECLARE CURSOR must not contain data-modifying statements in WITH")
	}
	if err := s.tx.checkPlanWritable(ctx, c.plan, "SELECT FOR UPDATE"); err != nil {
		return err
	}
	executable, err := exec.Prepare(ctx, s.memory, c.plan)
	if err != nil {
		return err
	}
	_, err = ps.openCursor(ctx, n, p, c, executable, parameters, nil)
	return err
}

// openCursor starts a cursor's query and registers its portal. p is the statement that contains the query, and view is
// the query's read view, or nil for the transaction's current one.
func (ps *portalSet) openCursor(
	ctx context.Context, n *parser.DeclareCursor, p *prepared, c *cachedPlan, executable *exec.Prepared,
	parameters []types.Datum, view *txn.View,
) (_ *portal, err error) {
	s := ps.session
	q := &prepared{text: p.text, statement: parser.Statement{AST: n.Query, Text: p.statement.Text}}
	if err := s.prepared.setPlan(q, c); err != nil {
		return nil, err
	}
	portal := ps.create(n.Name, q, parameters, nil)
	noScroll := n.NoScroll || !n.Scroll && !c.plan.ReadOnly // A cursor that locks rows cannot move backward.
	portal.cursor = &cursor{declared: true, hold: n.Hold, binary: n.Binary, noScroll: noScroll, newRows: s.newRowList}
	portal.cursor.asOpener, portal.cursor.sponsored = s.keepRestriction(), s.frame.sponsor() != ""
	portal.created = s.activity.queryStart
	switch {
	case n.Scroll || n.Hold:
		portal.cursor.keep = keepAll
	case noScroll:
		portal.cursor.keep = keepNone
	}
	portal.executable, portal.env.View = executable, view
	if err = s.runExecutable(ctx, portal); err == nil {
		portal.env.Resolver, err = s.tx.catalog.Freeze(ctx)
	}
	if err == nil {
		portal.statementBytes = p.sourceBytes() + c.plan.Bytes
		err = ps.charge(portal)
	}
	if err != nil {
		_ = ps.stop(portal)
		return nil, err
	}
	portal.cursor.view, portal.cursor.changed = s.tx.kv.View(), slices.Clone(s.tx.changed)
	s.tx.kv.PinSnapshot()
	ps.byName[n.Name] = portal
	return portal, nil
}

// checkCursorOptions refuses options that contradict each other or the query's locking clause.
func checkCursorOptions(n *parser.DeclareCursor) error {
	locking := ""
	if query, ok := n.Query.(*parser.Select); ok && len(query.Locks) > 0 {
		locking = strings.TrimPrefix(writingName(query, &plan.Plan{Tag: plan.TagSelect}), "SELECT ")
	}
	switch {
	case n.Scroll && n.NoScroll:
		return pgerror.New(pgerror.InvalidCursorDefinition, "cannot specify both SCROLL and NO SCROLL")
	case n.Asensitive && n.Insensitive:
		return pgerror.New(pgerror.InvalidCursorDefinition, "cannot specify both ASENSITIVE and INSENSITIVE")
	case locking != "" && n.Hold:
		return pgerror.Newf(pgerror.FeatureNotSupported, "DECLARE CURSOR WITH HOLD ... %s is not supported", locking).
			WithDetail("Holdable cursors must be READ ONLY.")
	case locking != "" && n.Scroll:
		return pgerror.Newf(pgerror.FeatureNotSupported, "DECLARE SCROLL CURSOR ... %s is not supported", locking).
			WithDetail("Scrollable cursors must be READ ONLY.")
	case locking != "" && n.Insensitive:
		return pgerror.Newf(pgerror.InvalidCursorDefinition, "DECLARE INSENSITIVE CURSOR ... %s is not valid", locking).
			WithDetail("Insensitive cursors must be READ ONLY.")
	}
	return nil
}

// makeCursor lets FETCH and MOVE continue a portal that Bind created, from the row at which Execute left it.
func (ps *portalSet) makeCursor(ctx context.Context, p *portal) error {
	if err := p.checkRunnable(); err != nil || p.cursor != nil {
		return err
	}
	switch {
	case p.columns == nil:
		return pgerror.Newf(pgerror.InvalidCursorState, "portal \"%s\" does not return rows", p.name)
	case p.started:
	case !p.prepared.planned():
		_, err := ps.session.runUtilityPortal(ctx, p, true)
		return err
	default:
		if err := ps.session.startPortal(ctx, p); err != nil {
			p.failed = true
			return err
		}
	}
	p.cursor = &cursor{noScroll: true, keep: keepNone, position: p.sent, read: p.sent, ended: p.done}
	return nil
}

// materializeHoldable reads all remaining rows of the WITH HOLD cursors, because their transaction is about to commit.
// It calls admit before it reads one.
func (ps *portalSet) materializeHoldable(ctx context.Context, admit func(context.Context) error) error {
	for _, p := range ps.byName {
		if !p.holdable() || p.held {
			continue
		}
		if err := admit(ctx); err != nil {
			return err
		}
		for !p.cursor.ended {
			if _, err := p.readRow(ctx); err != nil {
				return err
			}
		}
		if err := ps.stop(p); err != nil {
			return err
		}
	}
	return nil
}

// holdable reports whether the portal is a cursor that outlives its transaction if that commits.
func (p *portal) holdable() bool { return p.cursor != nil && p.cursor.hold && !p.cursor.failed }

// readRow reads the next row of the cursor's query, and retains it if necessary. It returns nil at the end.
func (p *portal) readRow(ctx context.Context) (_ []types.Datum, err error) {
	if p.cursor.asOpener != nil {
		defer p.cursor.asOpener()()
	}
	c := p.cursor
	if c.failed {
		return nil, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "portal \"%s\" cannot be run", p.name)
	}
	defer func() { c.failed = err != nil }()
	if c.ended {
		return nil, nil
	}
	if err := p.open(ctx); err != nil {
		return nil, err
	}
	if p.batch == nil {
		if err := p.nextBatch(ctx); err != nil {
			return nil, err
		}
		if p.batch == nil {
			c.ended = true
			return nil, nil
		}
	}
	i := p.batch.Row(p.next)
	row := make([]types.Datum, len(p.query.Columns))
	for j, at := range p.query.Columns {
		row[j] = p.batch.Columns[at].Datum(i)
	}
	if p.next++; p.next == p.batch.Length {
		p.batch = nil
	}
	c.read++
	if c.keep == keepNone {
		return row, nil
	}
	if c.rows == nil {
		kinds := make([]*types.T, len(row))
		for j := range kinds {
			kinds[j] = p.prepared.cached.plan.Columns[j].Type
		}
		c.rows = c.newRows(kinds)
	}
	if err := c.rows.Append(row); err != nil {
		return nil, err
	}
	if c.keep == keepFew && c.rows.Bytes() > fewRowsBytes {
		c.forget()
	}
	return row, nil
}

// forget drops the retained rows. The cursor can then only move forward.
func (c *cursor) forget() {
	if c.rows != nil {
		c.rows.Close()
	}
	c.keep, c.rows = keepNone, nil
}

func errForwardOnly() error {
	return pgerror.New(pgerror.ObjectNotInPrerequisiteState, "cursor can only scan forward").
		WithHint("Declare it with SCROLL option to enable backward scan.")
}

// row returns row n of a cursor, counted from 1, or nil if there is no such row.
func (p *portal) row(ctx context.Context, n int64) ([]types.Datum, error) {
	c := p.cursor
	if n < 1 {
		return nil, nil
	}
	if n <= c.read {
		if c.keep == keepNone || n <= c.skipped || c.noScroll && n <= c.position {
			return nil, errForwardOnly()
		}
		return c.rows.Row(int(n - 1 - c.skipped))
	}
	for {
		row, err := p.readRow(ctx)
		if err != nil || row == nil || c.read == n {
			return row, err
		}
	}
}

// fetch moves a cursor n rows forward, or backward if n is negative, and passes each row to emit. It follows
// PostgreSQL's PortalRunFetch.
func (p *portal) fetch(
	ctx context.Context, n int64, emit func([]types.Datum) error,
) (count int64, err error) {
	c := p.cursor
	step := int64(1)
	if n < 0 {
		if c.noScroll {
			return 0, errForwardOnly()
		}
		step, n = -1, -n
	}
	for count < n {
		if err := budget.Check(ctx); err != nil {
			return count, err
		}
		next := c.position + step
		if next < 1 {
			c.position, c.current = 0, nil
			return count, nil
		}
		row, err := p.row(ctx, next)
		if err != nil {
			return count, err
		}
		if c.current = row; row == nil {
			c.position = c.read + 1
			return count, nil
		}
		c.position = next
		count++
		if err := emit(row[:len(p.columns)]); err != nil {
			return count, err
		}
	}
	return count, nil
}

// runFetch runs FETCH and MOVE.
func (ps *portalSet) runFetch(ctx context.Context, n *parser.Fetch, out *output) (CommandTag, error) {
	tag := CommandTag{Name: "FETCH", Counted: true}
	if n.Move {
		tag.Name = "MOVE"
	}
	p, err := ps.findCursor(ctx, n.Cursor)
	if err != nil {
		return tag, err
	}
	// Only the simple query protocol describes the columns here, and only there does DECLARE BINARY select the binary
	// format. In the extended protocol, the Bind message for the FETCH chooses the formats.
	describe := !n.Move && out.describe
	if describe && p.cursor.binary {
		out.formats = []int16{1}
	}
	var rows [][]types.Datum
	var bytes int64 // the size of rows
	// As in PostgreSQL, the columns are not described if the fetch fails before any rows are sent.
	send := func() error {
		if describe {
			ps.session.client.Columns(p.columns, out.formats)
			describe = false
		}
		err := out.rows(p.columns, rows)
		clear(rows)
		rows, bytes = rows[:0], 0
		return err
	}
	emit := func(row []types.Datum) error {
		if n.Move {
			return nil
		}
		rows = append(rows, row)
		for _, d := range row {
			bytes += d.Size()
		}
		if len(rows) < vector.Size && bytes < vector.MaxBytes {
			return nil
		}
		return send()
	}
	if tag.Rows, err = p.move(ctx, n, emit); err != nil {
		return tag, err
	}
	return tag, send()
}

// findCursor returns the portal that FETCH or MOVE names, or error 34000.
func (ps *portalSet) findCursor(ctx context.Context, name string) (*portal, error) {
	p := ps.byName[name]
	if p == nil {
		return nil, pgerror.Newf(pgerror.InvalidCursorName, "cursor \"%s\" does not exist", name)
	}
	if err := ps.session.checkCursorUse(p); err != nil {
		return nil, err
	}
	return p, ps.makeCursor(ctx, p)
}

// move moves a cursor as a FETCH or MOVE says, passes the rows to emit, and returns their number.
func (p *portal) move(ctx context.Context, n *parser.Fetch, emit func([]types.Datum) error) (int64, error) {
	switch n.Direction {
	case parser.FetchForward:
		return p.fetchRelative(ctx, n.Count, emit)
	case parser.FetchBackward:
		return p.fetchRelative(ctx, -n.Count, emit)
	case parser.FetchAbsolute:
		target := n.Count
		if target < 0 {
			if err := p.toEnd(ctx); err != nil {
				return 0, err
			}
			target += p.cursor.read + 1
		}
		return p.fetchAt(ctx, max(target, 0), emit)
	default:
		return p.fetchAt(ctx, max(p.cursor.position+n.Count, 0), emit)
	}
}

// fetchRelative implements FORWARD and BACKWARD. A count of 0 fetches the current row again.
func (p *portal) fetchRelative(
	ctx context.Context, n int64, emit func([]types.Datum) error,
) (int64, error) {
	if n == 0 {
		return p.fetchAt(ctx, p.cursor.position, emit)
	}
	if n == math.MinInt64 {
		n = -math.MaxInt64
	}
	return p.fetch(ctx, n, emit)
}

func (p *portal) toEnd(ctx context.Context) error {
	for !p.cursor.ended {
		if _, err := p.readRow(ctx); err != nil {
			return err
		}
	}
	return nil
}

// fetchAt moves a cursor to row n and passes that row to emit.
func (p *portal) fetchAt(ctx context.Context, n int64, emit func([]types.Datum) error) (int64, error) {
	c := p.cursor
	row, err := p.row(ctx, n)
	if err != nil {
		return 0, err
	}
	if c.current = row; row == nil {
		if c.position = 0; n > 0 {
			c.position = c.read + 1
		}
		return 0, nil
	}
	c.position = n
	return 1, emit(row[:len(p.columns)])
}

// currentKey returns the primary key of a cursor's current row in a table, for WHERE CURRENT OF.
func (ps *portalSet) currentKey(ctx context.Context, name string, table *catalog.Table) ([]types.Datum, error) {
	s := ps.session
	p := ps.byName[name]
	if p == nil {
		return nil, pgerror.Newf(pgerror.InvalidCursorName, "cursor \"%s\" does not exist", name)
	}
	if p.cursor == nil || !p.cursor.declared {
		return nil, pgerror.Unsupported("WHERE CURRENT OF a portal that was not made by DECLARE CURSOR")
	}
	c := p.prepared.cached
	if c == nil {
		return nil, pgerror.Newf(pgerror.InvalidCursorState, "cursor \"%s\" is not a SELECT query", name)
	}
	at := slices.IndexFunc(c.plan.Columns[len(p.columns):], func(c plan.ResultColumn) bool {
		return c.Table == table.ID
	})
	switch {
	case p.held:
		return nil, pgerror.Newf(pgerror.InvalidCursorState, "cursor \"%s\" is held from a previous transaction", name)
	case at < 0 && !c.plan.ReadOnly:
		return nil, pgerror.Newf(pgerror.InvalidCursorState,
			"cursor \"%s\" does not have a FOR UPDATE/SHARE reference to table \"%s\"", name, table.Name)
	case at < 0, !slices.ContainsFunc(c.tables, func(t *catalog.Table) bool {
		return t.ID == table.ID && t.Primary.ID == table.Primary.ID
	}), (c.plan.Metadata[c.plan.Columns[len(p.columns)+at].ID-1].Source.Hierarchy == nil) != (table.Hierarchy == nil):
		return nil, pgerror.Newf(pgerror.InvalidCursorState,
			"cursor \"%s\" is not a simply updatable scan of table \"%s\"", name, table.Name)
	case p.cursor.current == nil:
		return nil, pgerror.Newf(pgerror.InvalidCursorState, "cursor \"%s\" is not positioned on a row", name)
	}
	values := p.cursor.current[len(p.columns)+at:][:len(table.Primary.Columns)]
	var key []byte
	var err error
	switch {
	case table.Hierarchy != nil:
		key = []byte(values[0].S)
	case table.HasPrimaryKey():
		key, _, err = rowenc.NewLayout(table, &table.Primary).AppendPartialKey(nil, values)
	default:
		return values, nil // A hidden row ID never changes and is not reused.
	}
	if err == nil && c.plan.ReadOnly && s.tx.kv.Options().Isolation == kvpb.ReadCommitted {
		var deleted bool
		if deleted, err = s.tx.lockCursorRow(ctx, p.cursor, key); deleted {
			return slices.Repeat([]types.Datum{types.DNull}, len(values)), nil // No row has this key.
		}
	}
	if err != nil {
		return nil, err
	}
	return values, s.tx.refuseMovedKey(ctx, p.cursor, key)
}

// lockCursorRow locks a row that a READ COMMITTED cursor has read without a lock, so that it keeps its key. It reports
// whether another transaction has deleted the row since, and returns error 0A000 if that has changed its key.
func (tx *transaction) lockCursorRow(ctx context.Context, c *cursor, key []byte) (deleted bool, _ error) {
	responses, err := tx.kv.Send(ctx, &txn.Batch{
		Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key, Lock: kvpb.LockKeyShare}},
		View:     &c.view, Mode: kvpb.ModeFollow,
	})
	if err != nil || len(responses[0].Revisions) == 0 {
		return false, err
	}
	newest := &responses[0].Revisions[0]
	if len(newest.Successor) > 0 {
		return false, errMovedKey()
	}
	return newest.Value == nil, nil
}

// refuseMovedKey returns error 0A000 if the row that a cursor has read under a primary key may have another key by now,
// or another row may have that key. That needs a write of the key since the cursor was opened, and a change of some
// key or both a deletion and an insertion in the table.
func (tx *transaction) refuseMovedKey(ctx context.Context, c *cursor, key []byte) error {
	table, _ := keys.TableOf(key)
	before, now := changesOf(c.changed, catalog.ID(table)), changesOf(tx.changed, catalog.ID(table))
	if now.Rekeyed == before.Rekeyed && (now.Deleted == before.Deleted || now.Inserted == before.Inserted) {
		return nil
	}
	modified, err := tx.kv.Modified(ctx, c.view, [][]byte{key})
	if err != nil || modified == nil || !modified[0] {
		return err
	}
	return errMovedKey()
}

func errMovedKey() error {
	return pgerror.Unsupported("WHERE CURRENT OF a row whose primary key may have been changed or reused").
		WithHint("Select the row by its present key.")
}

func changesOf(all []catalog.RowChanges, table catalog.ID) catalog.RowChanges {
	if i := slices.IndexFunc(all, func(c catalog.RowChanges) bool { return c.Table == table }); i >= 0 {
		return all[i]
	}
	return catalog.RowChanges{}
}

// runCursor handles Execute for a cursor's portal. It continues from the cursor's position.
func (ps *portalSet) runCursor(ctx context.Context, p *portal, limit int64) (suspended bool, err error) {
	out := &output{session: ps.session, formats: p.formats}
	if limit == 0 {
		limit = math.MaxInt64
	}
	p.count, err = p.fetch(ctx, limit, func(row []types.Datum) error {
		return out.rows(p.columns, [][]types.Datum{row})
	})
	return err == nil && p.count == limit, err
}

// runCloseCursor runs CLOSE.
func (ps *portalSet) runCloseCursor(n *parser.CloseCursor) (string, error) {
	if n.Name == "" {
		ps.closeIf(func(p *portal) bool {
			return !p.running && (p.cursor == nil || !p.cursor.pinned) && ps.session.checkCursorUse(p) == nil
		})
		return "CLOSE CURSOR ALL", nil
	}
	p := ps.byName[n.Name]
	if p == nil {
		return "", pgerror.Newf(pgerror.InvalidCursorName, "cursor \"%s\" does not exist", n.Name)
	}
	if p.cursor != nil && p.cursor.pinned {
		return "", pgerror.Newf(pgerror.InvalidCursorState, "cannot drop pinned portal \"%s\"", n.Name)
	}
	if p.running {
		return "", pgerror.Newf(pgerror.InvalidCursorState, "cannot drop active portal \"%s\"", n.Name)
	}
	if err := ps.session.checkCursorUse(p); err != nil {
		return "", err
	}
	ps.close(p)
	return "CLOSE CURSOR", nil
}
