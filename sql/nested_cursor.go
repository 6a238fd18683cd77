package sql

import (
	"context"
	"fmt"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/plpgsql"
	"github.com/cairndb/cairn/sql/types"
)

// The cursors of PL/pgSQL are ordinary portals, so a function can return one to the client, and can fetch from one that
// the client has declared.

// nestedCursor implements plpgsql.Cursor.
type nestedCursor struct {
	session *Session
	portal  *portal
	rowType *types.T
	// promised is the number of further rows that the query has been told to expect.
	promised int64
}

// A FOR loop asks for this many rows at first and then each time, like PostgreSQL's. The numbers are visible, because
// the query locks rows and calls volatile functions that far ahead of the loop.
const firstPrefetch, laterPrefetch = 10, 50

func (c *nestedCursor) Name() string      { return c.portal.name }
func (c *nestedCursor) RowType() *types.T { return c.rowType }
func (c *nestedCursor) Close()            { c.session.portals.close(c.portal) }

func (c *nestedCursor) Next(ctx context.Context) (row []types.Datum, err error) {
	s, p := c.session, c.portal
	if p.batch == nil && p.query != nil {
		if err := s.calls.useTransaction(ctx); err != nil {
			return nil, err
		}
		defer s.routines.refreshEnvironment()
		if c.promised == 0 {
			c.promised = laterPrefetch
		}
		// The position of a cursor that WHERE CURRENT OF can name is that of the loop, so it never reads ahead.
		if p.prepared.cached.plan.RowKeys == 0 {
			p.query.Expect(c.promised)
		}
	}
	c.promised = max(c.promised-1, 0)
	_, err = p.fetch(ctx, 1, func(r []types.Datum) error {
		if row = r; p.cursor.rows != nil || len(r) == 0 {
			row = append(make([]types.Datum, 0, len(r)), r...)
		}
		return nil
	})
	return row, err
}

func (n *nestedStatement) Open(ctx context.Context, v bind.Variables, o plpgsql.CursorOptions) (plpgsql.Cursor, error) {
	s := n.session
	if s.portals.byName[o.Name] != nil && o.Name != "" {
		return nil, pgerror.Newf(pgerror.DuplicateCursor, "cursor \"%s\" already in use", o.Name)
	}
	for o.Name == "" || s.portals.byName[o.Name] != nil {
		s.portals.unnamed++
		o.Name = fmt.Sprintf("<unnamed portal %d>", s.portals.unnamed)
	}
	if n.isSteered() {
		defer s.dropRights()()
	}
	err := n.begin(ctx)
	if err == nil {
		err = s.calls.useTransaction(ctx)
	}
	var c *nestedCursor
	if err == nil && len(n.statements) == 1 {
		if query, ok := n.statements[0].AST.(parser.Query); ok {
			c, err = n.openQuery(ctx, query, v, o)
		}
	}
	if err = n.end(err); err != nil {
		return nil, err
	}
	if c == nil {
		if c, err = n.openStored(ctx, v, o); err != nil {
			return nil, err
		}
	}
	c.portal.cursor.pinned = o.Loop
	return c, nil
}

// openQuery opens a cursor that computes the rows of a query as they are fetched. It returns nil if the query modifies
// data.
func (n *nestedStatement) openQuery(
	ctx context.Context, query parser.Query, v bind.Variables, o plpgsql.CursorOptions,
) (*nestedCursor, error) {
	s := n.session
	declare := &parser.DeclareCursor{Name: o.Name, Query: query, Scroll: o.Scroll, NoScroll: o.NoScroll}
	if err := checkCursorOptions(declare); err != nil {
		return nil, err
	}
	// WHERE CURRENT OF can refer to the rows of a query that locks them, which therefore needs a cursor's plan.
	planned := parser.Node(query)
	if q, ok := query.(*parser.Select); o.Updatable || ok && len(q.Locks) > 0 {
		planned = declare
	}
	view, err := s.calls.nestedView(ctx)
	if err != nil {
		return nil, err
	}
	p, err := n.ensurePlan(ctx, planned, v, nil)
	if err != nil {
		return nil, err
	}
	if err := s.checkNestedWrites(ctx, query, p.cached); err != nil ||
		p.cached.plan.Rewritten != nil || modifiesRows(p.cached.plan.Root) {
		return nil, err
	}
	e, err := p.takeExecution(ctx, s, v)
	if err != nil {
		return nil, err
	}
	executable, err := n.customPlan(ctx, planned, p, v, e)
	if err != nil {
		return nil, err
	}
	source := &prepared{text: n.source.SQL, statement: n.statements[0]}
	portal, err := s.portals.openCursor(ctx, declare, source, p.cached, executable, e.env.Parameters, view)
	if err != nil {
		return nil, err
	}
	if executable == e.executable {
		portal.release = func() { p.putExecution(e) }
	}
	return &nestedCursor{session: s, portal: portal, rowType: p.rowType, promised: firstPrefetch}, nil
}

// modifiesRows reports whether a plan inserts, updates or deletes rows.
func modifiesRows(n plan.Node) bool {
	switch n.(type) {
	case *plan.Insert, *plan.Update, *plan.Delete:
		return true
	}
	for _, input := range n.Inputs() {
		if modifiesRows(input) {
			return true
		}
	}
	return false
}

// openStored runs a statement such as INSERT … RETURNING or EXPLAIN, and opens a cursor over its rows.
func (n *nestedStatement) openStored(
	ctx context.Context, v bind.Variables, o plpgsql.CursorOptions,
) (*nestedCursor, error) {
	s := n.session
	if len(n.statements) != 1 {
		return nil, pgerror.New(pgerror.InvalidCursorDefinition, "cannot open multi-query plan as cursor")
	}
	out := &output{session: s, stores: true}
	columnsOf := func(t *types.T) (columns []plan.ResultColumn, kinds []*types.T) {
		columns = []plan.ResultColumn{}
		for _, f := range t.Fields {
			columns, kinds = append(columns, plan.ResultColumn{Name: f.Name, Type: f.Type}), append(kinds, f.Type)
		}
		return columns, kinds
	}
	result, err := n.Execute(ctx, v, 0, func(t *types.T, row []types.Datum) error {
		if out.stored == nil {
			_, kinds := columnsOf(t)
			out.stored = s.newRowList(kinds)
		}
		out.count++
		return out.stored.Append(row)
	})
	if err == nil && result.RowType == nil {
		err = pgerror.Newf(pgerror.InvalidCursorDefinition, "cannot open %s query as cursor", result.Tag)
	}
	if err != nil {
		out.reset()
		return nil, err
	}
	p := s.portals.create(o.Name, &prepared{text: n.source.SQL, statement: n.statements[0]}, nil, nil)
	p.columns, _ = columnsOf(result.RowType)
	p.started, p.done, p.created = true, true, s.activity.queryStart
	p.cursor = &cursor{
		declared: true, noScroll: o.NoScroll, keep: keepAll, rows: out.stored, read: out.count, ended: true,
	}
	if err := s.portals.charge(p); err != nil {
		s.portals.close(p)
		return nil, err
	}
	s.portals.byName[o.Name] = p
	return &nestedCursor{session: s, portal: p, rowType: result.RowType}, nil
}

// fetchInRoutine implements plpgsql.Host.Fetch.
func (s *Session) fetchInRoutine(ctx context.Context, f *parser.Fetch, emit plpgsql.Emit) (plpgsql.Result, error) {
	if err := s.calls.useTransaction(ctx); err != nil {
		return plpgsql.Result{}, err
	}
	defer s.routines.refreshEnvironment()
	p, err := s.portals.findCursor(ctx, f.Cursor)
	if err != nil {
		return plpgsql.Result{}, err
	}
	if p.cursor.rowType == nil {
		p.cursor.rowType = rowTypeOf(p.columns)
	}
	result := plpgsql.Result{RowType: p.cursor.rowType, Utility: true}
	result.Count, err = p.move(ctx, f, func(row []types.Datum) error {
		if f.Move {
			return nil
		}
		return emit(result.RowType, row)
	})
	return result, err
}
