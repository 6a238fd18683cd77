package routine

import (
	"context"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/routine/plpgsql"
	"github.com/cairndb/cairn/sql/session/execution"
	"github.com/cairndb/cairn/sql/session/planning"
	"github.com/cairndb/cairn/sql/session/portal"
	"github.com/cairndb/cairn/sql/types"
)

// The cursors of PL/pgSQL are ordinary portals, so a function can return one to the client, and can fetch from one that
// the client has declared.

// nestedCursor implements plpgsql.Cursor.
type nestedCursor struct {
	runner  *Runner
	portal  *portal.Portal
	rowType *types.T
	// promised is the number of further rows that the query has been told to expect.
	promised int64
}

// A FOR loop asks for this many rows at first and then each time, like PostgreSQL's. The numbers are visible, because
// the query locks rows and calls volatile functions that far ahead of the loop.
const firstPrefetch, laterPrefetch = 10, 50

func (c *nestedCursor) Name() string { return c.portal.Name }

func (c *nestedCursor) RowType() *types.T { return c.rowType }

func (c *nestedCursor) Close() { c.runner.Portals.Close(c.portal) }

func (c *nestedCursor) Next(ctx context.Context) (row []types.Datum, err error) {
	rn := c.runner
	if c.portal.MustRun() {
		if err := rn.UseTransaction(ctx); err != nil {
			return nil, err
		}
		defer rn.refreshEnvironment()
		if c.promised == 0 {
			c.promised = laterPrefetch
		}
		c.portal.ReadAhead(c.promised)
	}
	c.promised = max(c.promised-1, 0)
	return c.portal.FetchNext(ctx)
}

func (n *nestedStatement) Open(ctx context.Context, v bind.Variables, o plpgsql.CursorOptions) (plpgsql.Cursor, error) {
	rn := n.runner
	if rn.Portals.Named(o.Name) != nil && o.Name != "" {
		return nil, pgerror.Newf(pgerror.DuplicateCursor, "cursor \"%s\" already in use", o.Name)
	}
	if o.Name == "" {
		o.Name = rn.Portals.NewName()
	}
	if n.isSteered() {
		defer rn.Guard.DropRights()()
	}
	err := n.begin(ctx)
	if err == nil {
		err = rn.UseTransaction(ctx)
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
	c.portal.SetPinned(o.Loop)
	return c, nil
}

// openQuery opens a cursor that computes the rows of a query as they are fetched. It returns nil if the query modifies
// data.
func (n *nestedStatement) openQuery(
	ctx context.Context, query parser.Query, v bind.Variables, o plpgsql.CursorOptions,
) (*nestedCursor, error) {
	rn := n.runner
	declare := &parser.DeclareCursor{Name: o.Name, Query: query, Scroll: o.Scroll, NoScroll: o.NoScroll}
	if err := portal.CheckCursorOptions(declare); err != nil {
		return nil, err
	}
	// WHERE CURRENT OF can refer to the rows of a query that locks them, which therefore needs a cursor's plan.
	planned := parser.Node(query)
	if q, ok := query.(*parser.Select); o.Updatable || (ok && len(q.Locks) > 0) {
		planned = declare
	}
	view, err := rn.Tx.NestedView(ctx)
	if err != nil {
		return nil, err
	}
	p, err := n.ensurePlan(ctx, planned, v, nil)
	if err != nil {
		return nil, err
	}
	if err := rn.checkNestedWrites(ctx, query, p.cached); err != nil ||
		p.cached.Plan.Rewritten != nil || planning.ModifiesRows(p.cached.Plan.Root) {
		return nil, err
	}
	e, err := n.takeRun(ctx, planned, p, v)
	if err != nil {
		return nil, err
	}
	source := n.prepared(&n.statements[0])
	portal, err := rn.Portals.OpenCursor(ctx, declare, source, e.chosen, e.executable, e.env.Parameters, view)
	if err != nil {
		return nil, err
	}
	portal.Release = func() { p.putRun(e) }
	return &nestedCursor{runner: rn, portal: portal, rowType: p.rowType, promised: firstPrefetch}, nil
}

// openStored runs a statement such as INSERT … RETURNING or EXPLAIN, and opens a cursor over its rows.
func (n *nestedStatement) openStored(
	ctx context.Context, v bind.Variables, o plpgsql.CursorOptions,
) (*nestedCursor, error) {
	rn := n.runner
	if len(n.statements) != 1 {
		return nil, pgerror.New(pgerror.InvalidCursorDefinition, "cannot open multi-query plan as cursor")
	}
	out := &execution.Output{Env: rn.Env, Stores: true}
	columnsOf := func(t *types.T) (columns []plan.ResultColumn, kinds []*types.T) {
		columns = []plan.ResultColumn{}
		for _, f := range t.Fields {
			columns, kinds = append(columns, plan.ResultColumn{Name: f.Name, Type: f.Type}), append(kinds, f.Type)
		}
		return columns, kinds
	}
	result, err := n.Execute(ctx, v, 0, func(t *types.T, row []types.Datum) error {
		if out.Stored == nil {
			_, kinds := columnsOf(t)
			out.Stored = rn.Env.NewRowList(kinds)
		}
		out.Count++
		return out.Stored.Append(row)
	})
	if err == nil && result.RowType == nil {
		err = pgerror.Newf(pgerror.InvalidCursorDefinition, "cannot open %s query as cursor", result.Tag)
	}
	if err != nil {
		out.Reset()
		return nil, err
	}
	columns, _ := columnsOf(result.RowType)
	p, err := rn.Portals.OpenStored(o.Name, n.prepared(&n.statements[0]), columns, out, o.NoScroll)
	if err != nil {
		return nil, err
	}
	return &nestedCursor{runner: rn, portal: p, rowType: result.RowType}, nil
}

// fetchInRoutine implements plpgsql.Host.Fetch.
func (rn *Runner) fetchInRoutine(ctx context.Context, f *parser.Fetch, emit plpgsql.Emit) (plpgsql.Result, error) {
	if err := rn.UseTransaction(ctx); err != nil {
		return plpgsql.Result{}, err
	}
	defer rn.refreshEnvironment()
	p, err := rn.Portals.FindCursor(ctx, f.Cursor)
	if err != nil {
		return plpgsql.Result{}, err
	}
	result := plpgsql.Result{RowType: p.RecordType(), Utility: true}
	result.Count, err = p.Move(ctx, f, func(row []types.Datum) error {
		if f.Move {
			return nil
		}
		return emit(result.RowType, row)
	})
	return result, err
}
