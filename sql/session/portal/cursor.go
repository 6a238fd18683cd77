package portal

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/session/client"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/statement"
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
	// asOpener, if set, encloses the computation of each row. See privilege.Guard.KeepRestriction.
	asOpener  func() (restore func())
	sponsored bool // see checkCursorUse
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

// RunDeclare runs DECLARE CURSOR. It returns error 25P01 outside a block, 42P03 if the name is in use, and the errors
// of CheckCursorOptions and of planning.
func (ps *Set) RunDeclare(
	ctx context.Context, n *parser.DeclareCursor, p *statement.Prepared, parameters []types.Datum,
) error {
	if !n.Hold {
		if err := ps.Tx.RequireBlock("DECLARE CURSOR"); err != nil {
			return err
		}
	}
	if err := CheckCursorOptions(n); err != nil {
		return err
	}
	if ps.byName[n.Name] != nil {
		return pgerror.Newf(pgerror.DuplicateCursor, "cursor \"%s\" already exists", n.Name)
	}
	if err := ps.Tx.BeginStatement(ctx); err != nil {
		return err
	}
	c, err := ps.Planner.PlanOnce(ctx, n, &p.Source, p.Declared, parameters)
	if err != nil {
		return err
	}
	if planning.ModifiesRows(c.Plan.Root) {
		return pgerror.New(pgerror.FeatureNotSupported,
			"DECLARE CURSOR must not contain data-modifying statements in WITH")
	}
	if err := ps.Tx.UsePlan(ctx, c.Plan, c.Uses, "SELECT FOR UPDATE"); err != nil {
		return err
	}
	executable, err := exec.Prepare(ctx, ps.Memory, c.Plan)
	if err != nil {
		return err
	}
	_, err = ps.OpenCursor(ctx, n, p, c, executable, parameters, nil)
	return err
}

// OpenCursor starts a cursor's query and registers its portal. p is the statement that contains the query, and view is
// the query's read view, or nil for the transaction's current one.
func (ps *Set) OpenCursor(
	ctx context.Context, n *parser.DeclareCursor, p *statement.Prepared, c *planning.Cached, executable *exec.Prepared,
	parameters []types.Datum, view *txn.View,
) (_ *Portal, err error) {
	q := &statement.Prepared{}
	q.Text, q.Statement = p.Text, parser.Statement{AST: n.Query, Text: p.Statement.Text}
	if err := ps.Statements.SetPlan(q, c); err != nil {
		return nil, err
	}
	portal := ps.Create(n.Name, q, parameters, nil)
	noScroll := n.NoScroll || (!n.Scroll && !c.Plan.ReadOnly) // A cursor that locks rows cannot move backward.
	portal.cursor = &cursor{
		declared: true, hold: n.Hold, binary: n.Binary, noScroll: noScroll, newRows: ps.Env.NewRowList,
	}
	portal.cursor.asOpener, portal.cursor.sponsored = ps.Guard.KeepRestriction(), ps.Scope.Sponsor() != ""
	portal.created = ps.Activity.QueryStart
	switch {
	case n.Scroll || n.Hold:
		portal.cursor.keep = keepAll
	case noScroll:
		portal.cursor.keep = keepNone
	}
	portal.chosen, portal.executable, portal.env.View = c, executable, view
	if err = ps.runExecutable(ctx, portal); err == nil {
		portal.env.Resolver, err = ps.Tx.Catalog.Freeze(ctx)
	}
	if err == nil {
		portal.statementBytes = p.SourceBytes() + c.Plan.Bytes
		err = ps.charge(portal)
	}
	if err != nil {
		_ = ps.stop(portal)
		return nil, err
	}
	portal.cursor.view, portal.cursor.changed = ps.Tx.KV.View(), slices.Clone(ps.Tx.Changed)
	ps.Tx.KV.PinSnapshot()
	ps.register(portal)
	return portal, nil
}

// CheckCursorOptions refuses options that contradict each other or the query's locking clause. The error is 42P11 or
// 0A000.
func CheckCursorOptions(n *parser.DeclareCursor) error {
	locking := ""
	if query, ok := n.Query.(*parser.Select); ok && len(query.Locks) > 0 {
		locking = strings.TrimPrefix(planning.WritingName(query, &plan.Plan{Tag: plan.TagSelect}), "SELECT ")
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
func (ps *Set) makeCursor(ctx context.Context, p *Portal) error {
	if err := p.CheckRunnable(); err != nil || p.cursor != nil {
		return err
	}
	switch {
	case p.Columns == nil:
		return pgerror.Newf(pgerror.InvalidCursorState, "portal \"%s\" does not return rows", p.Name)
	case p.Started:
	case !p.Prepared.Planned():
		_, err := ps.RunUtilityPortal(ctx, p, true)
		return err
	default:
		if err := ps.Start(ctx, p); err != nil {
			p.Failed = true
			return err
		}
	}
	p.cursor = &cursor{noScroll: true, keep: keepNone, position: p.sent, read: p.sent, ended: p.Done}
	return nil
}

// MaterializeHoldable reads all remaining rows of the WITH HOLD cursors, because their transaction is about to commit.
// It calls admit before it reads one. It returns the errors of admit and of the queries.
func (ps *Set) MaterializeHoldable(ctx context.Context, admit func(context.Context) error) error {
	for _, p := range ps.byName {
		if !p.holdable() || p.Held {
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
func (p *Portal) holdable() bool { return p.cursor != nil && p.cursor.hold && !p.cursor.failed }

// readRow reads the next row of the cursor's query, and retains it if necessary. It returns nil at the end.
func (p *Portal) readRow(ctx context.Context) (_ []types.Datum, err error) {
	if p.cursor.asOpener != nil {
		defer p.cursor.asOpener()()
	}
	c := p.cursor
	if c.failed {
		return nil, pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "portal \"%s\" cannot be run", p.Name)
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
	p.next++
	if p.next == p.batch.Length {
		p.batch = nil
	}
	c.read++
	if c.keep == keepNone {
		return row, nil
	}
	if c.rows == nil {
		kinds := make([]*types.T, len(row))
		for j := range kinds {
			kinds[j] = p.Prepared.Cached.Plan.Columns[j].Type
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
func (p *Portal) row(ctx context.Context, n int64) ([]types.Datum, error) {
	c := p.cursor
	if n < 1 {
		return nil, nil
	}
	if n <= c.read {
		if c.keep == keepNone || n <= c.skipped || (c.noScroll && n <= c.position) {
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
func (p *Portal) fetch(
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
		c.current = row
		if row == nil {
			c.position = c.read + 1
			return count, nil
		}
		c.position = next
		count++
		if err := emit(row[:len(p.Columns)]); err != nil {
			return count, err
		}
	}
	return count, nil
}

// RunFetch runs FETCH and MOVE. It returns the errors of FindCursor and of Portal.Move.
func (ps *Set) RunFetch(ctx context.Context, n *parser.Fetch, out *execution.Output) (client.CommandTag, error) {
	tag := client.CommandTag{Name: "FETCH", Counted: true}
	if n.Move {
		tag.Name = "MOVE"
	}
	p, err := ps.FindCursor(ctx, n.Cursor)
	if err != nil {
		return tag, err
	}
	// Only the simple query protocol describes the columns here, and only there does DECLARE BINARY select the binary
	// format. In the extended protocol, the Bind message for the FETCH chooses the formats.
	describe := !n.Move && out.Describe
	if describe && p.cursor.binary {
		out.Formats = []int16{1}
	}
	var rows [][]types.Datum
	var bytes int64 // the size of rows
	// As in PostgreSQL, the columns are not described if the fetch fails before any rows are sent.
	send := func() error {
		if describe {
			ps.Client.Columns(p.Columns, out.Formats)
			describe = false
		}
		err := out.SendRows(p.Columns, rows)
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
	if tag.Rows, err = p.Move(ctx, n, emit); err != nil {
		return tag, err
	}
	return tag, send()
}

// FindCursor returns the portal that FETCH or MOVE names, or error 34000.
func (ps *Set) FindCursor(ctx context.Context, name string) (*Portal, error) {
	p := ps.byName[name]
	if p == nil {
		return nil, pgerror.Newf(pgerror.InvalidCursorName, "cursor \"%s\" does not exist", name)
	}
	if err := ps.checkCursorUse(p); err != nil {
		return nil, err
	}
	return p, ps.makeCursor(ctx, p)
}

// Move moves a cursor as a FETCH or MOVE says, passes the rows to emit, and returns their number. It returns error
// 55000 if the cursor cannot move backward, and the errors of the query and of emit.
func (p *Portal) Move(ctx context.Context, n *parser.Fetch, emit func([]types.Datum) error) (int64, error) {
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
func (p *Portal) fetchRelative(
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

func (p *Portal) toEnd(ctx context.Context) error {
	for !p.cursor.ended {
		if _, err := p.readRow(ctx); err != nil {
			return err
		}
	}
	return nil
}

// fetchAt moves a cursor to row n and passes that row to emit.
func (p *Portal) fetchAt(ctx context.Context, n int64, emit func([]types.Datum) error) (int64, error) {
	c := p.cursor
	row, err := p.row(ctx, n)
	if err != nil {
		return 0, err
	}
	c.current = row
	if row == nil {
		c.position = 0
		if n > 0 {
			c.position = c.read + 1
		}
		return 0, nil
	}
	c.position = n
	return 1, emit(row[:len(p.Columns)])
}

// runCursor handles Execute for a cursor's portal. It continues from the cursor's position.
func (ps *Set) runCursor(ctx context.Context, p *Portal, limit int64) (suspended bool, err error) {
	out := &execution.Output{Env: ps.Env, Formats: p.Formats}
	if limit == 0 {
		limit = math.MaxInt64
	}
	p.count, err = p.fetch(ctx, limit, func(row []types.Datum) error {
		return out.SendRows(p.Columns, [][]types.Datum{row})
	})
	return err == nil && p.count == limit, err
}

// RunCloseCursor runs CLOSE. It returns error 34000 if there is no such cursor, 24000 if that is in use, and 42501 if
// it has rights that the running SQL lacks.
func (ps *Set) RunCloseCursor(n *parser.CloseCursor) (string, error) {
	if n.Name == "" {
		ps.closeIf(func(p *Portal) bool {
			isPinned := p.cursor != nil && p.cursor.pinned
			return !p.running && !isPinned && ps.checkCursorUse(p) == nil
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
	if err := ps.checkCursorUse(p); err != nil {
		return "", err
	}
	ps.Close(p)
	return "CLOSE CURSOR", nil
}

// NewName returns an unused name for a cursor of PL/pgSQL.
func (ps *Set) NewName() string {
	for {
		ps.Unnamed++
		if name := fmt.Sprintf("<unnamed portal %d>", ps.Unnamed); ps.byName[name] == nil {
			return name
		}
	}
}

// OpenStored opens a cursor over the rows that a statement has stored in out. It returns error 53200 if there is no
// memory for it.
func (ps *Set) OpenStored(
	name string, source *statement.Prepared, columns []plan.ResultColumn, out *execution.Output, noScroll bool,
) (*Portal, error) {
	p := ps.Create(name, source, nil, nil)
	p.Columns, p.Started, p.Done, p.created = columns, true, true, ps.Activity.QueryStart
	p.cursor = &cursor{
		declared: true, noScroll: noScroll, keep: keepAll, rows: out.Stored, read: out.Count, ended: true,
	}
	if err := ps.charge(p); err != nil {
		ps.Close(p)
		return nil, err
	}
	ps.register(p)
	return p, nil
}

// StoreRows reads all rows of a started portal into out. It returns the errors of the statement.
func (ps *Set) StoreRows(ctx context.Context, p *Portal, out *execution.Output) error {
	err := ps.makeCursor(ctx, p)
	if err == nil {
		p.count, err = p.fetch(ctx, math.MaxInt64, func(row []types.Datum) error {
			return out.SendRows(p.Columns, [][]types.Datum{row})
		})
	}
	return err
}

// SetPinned sets whether a cursor belongs to a FOR loop, so that CLOSE must not close it.
func (p *Portal) SetPinned(pinned bool) { p.cursor.pinned = pinned }

// MustRun reports whether the next row of a cursor may have to be computed.
func (p *Portal) MustRun() bool { return p.batch == nil && p.query != nil }

// ReadAhead lets a cursor's query compute several rows at once. A cursor that WHERE CURRENT OF can name never does,
// because its position is that of its reader.
func (p *Portal) ReadAhead(rows int64) {
	if p.Prepared.Cached.Plan.RowKeys == 0 {
		p.query.Expect(rows)
	}
}

// FetchNext returns the next row of a cursor, which the caller may keep, or nil at the end. It returns the errors of
// the query.
func (p *Portal) FetchNext(ctx context.Context) (row []types.Datum, err error) {
	_, err = p.fetch(ctx, 1, func(r []types.Datum) error {
		row = r
		if p.cursor.rows != nil || len(r) == 0 {
			row = append(make([]types.Datum, 0, len(r)), r...)
		}
		return nil
	})
	return row, err
}

// RecordType returns the type of a cursor's rows.
func (p *Portal) RecordType() *types.T {
	if p.cursor.rowType == nil {
		p.cursor.rowType = planning.RowTypeOf(p.Columns)
	}
	return p.cursor.rowType
}

// checkCursorUse returns error 42501 if a cursor has been opened with the rights of a sponsor, and the running SQL
// lacks them. It could otherwise read the rows, or replace them.
func (ps *Set) checkCursorUse(p *Portal) error {
	if p.cursor == nil || !p.cursor.sponsored || ps.Guard.IsSuperuser(ps.Scope.StatementUser()) {
		return nil
	}
	return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied for cursor %q", p.Name)
}

// IsCursor reports whether FETCH and MOVE have been used on the portal, or DECLARE has created it.
func (p *Portal) IsCursor() bool { return p.cursor != nil }
