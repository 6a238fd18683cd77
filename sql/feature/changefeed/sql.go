package changefeed

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// This file is the SQL interface of the package. See docs/reference/changefeeds.md.

func init() {
	feature.RegisterService(newService)
	const options = `tables text[], columns text[], filter text, envelope text, before bool, resolved bool,
		initial_scan bool, since text`
	feature.Function{
		OID: 9140, Name: "create_changefeed", Required: 1, Writes: true, Result: types.Int8,
		Parameters: "sink text, " + options + ", format text, checkpoint_interval interval, keep_history interval",
		Call:       createChangefeed,
		RetrySafe:  true,
	}.Register()
	feature.Function{
		OID: 9141, Name: "changes", Parameters: options, Result: types.JSON, Stream: tailChanges,
		RetrySafe: true,
	}.Register()
	feature.Function{
		OID: 9142, Name: "restart_changefeed", Parameters: "job int8, sink text", Required: 2, Writes: true,
		Result: types.Int8, Call: restartChangefeed, RetrySafe: true,
	}.Register()
	feature.View{Name: "changefeeds", Rows: changefeedRows, Columns: `job_id int8, description text,
		status text, resolved timestamptz, lag interval, resolved_timestamp text, history_expires timestamptz,
		nodes int4[], bytes int8, problem text`}.Register()
}

func serviceOf(s feature.Session) *Service { return feature.ServiceOf[Service](s.Node()) }

// changefeedRequest converts the arguments that all feeds share, and also describes their tables.
func changefeedRequest(
	ctx context.Context, s feature.Session, a *feature.Arguments,
) (_ *Request, subject string, err error) {
	r := &Request{Envelope: cmp.Or(a.Text("envelope"), Native)}
	native := r.Envelope == Native
	if !native && r.Envelope != Debezium {
		a.Refuse("envelope", "be cairn or debezium")
	}
	r.Before, r.Resolved = a.Flag("before", !native), a.Flag("resolved", native)
	since, names, columns, filter := a.Text("since"), a.Texts("tables"), a.Texts("columns"), a.Text("filter")
	r.InitialScan = a.Flag("initial_scan", false)
	if len(names) != 1 && (columns != nil || filter != "") {
		a.Refuse("tables", "name exactly one table if columns or filter is given")
	}
	if r.Start, err = s.Node().Changes.Present(ctx); cmp.Or(a.Err, err) != nil {
		return nil, "", cmp.Or(a.Err, err)
	}
	if since != "" {
		at, err := parseSince(ctx, s, since)
		if err != nil {
			return nil, "", err
		}
		if r.Start.Less(at) || at.WallTime <= 1 {
			return nil, "", pgerror.New(pgerror.InvalidParameterValue, "since must be between 1970 and now")
		}
		r.Start = at
	}
	// The names are resolved in another transaction, so that a long query holds no locks on the tables.
	err = s.Node().Catalog.Run(txn.OnBehalfOf(ctx, s.Transaction().Txn()), "changefeed", s.Transaction().Names(),
		func(ctx context.Context, x *catalog.Transaction) (err error) {
			subject, err = resolveFeed(ctx, s, x, r, names, columns, filter)
			return err
		})
	return r, subject, err
}

// resolveFeed sets the tables, the columns and the filter of a request, and describes the tables.
func resolveFeed(
	ctx context.Context, s feature.Session, x *catalog.Transaction, r *Request, names, columns []string, filter string,
) (subject string, err error) {
	r.Database, r.Tables, r.Columns = x.CurrentDatabase().ID, nil, nil
	if names == nil {
		return "database " + x.CurrentDatabase().Name, nil
	}
	if s.HasChangedSchema() {
		return "", pgerror.Unsupported("starting a changefeed of tables in a transaction that has changed the schema")
	}
	var t *catalog.Table
	for _, name := range names {
		id, err := types.Parse(s.Evaluation(), types.Regclass, name)
		if err != nil {
			return "", err
		}
		get := catalog.GetterOf(ctx, x, &err)
		t, _ = get(catalog.ID(id.I)).(*catalog.Table)
		if t == nil || !catalog.IsPermanentTable(t, get) {
			return "", cmp.Or(err, error(pgerror.Newf(pgerror.WrongObjectType, "%q is not a permanent table", name)))
		}
		r.Tables = append(r.Tables, t.ID)
	}
	for _, name := range columns {
		c := t.ColumnNamed(name)
		if c == nil || c.Hidden {
			return "", pgerror.Newf(pgerror.UndefinedColumn, "column %q of relation %q does not exist", name, t.Name)
		}
		r.Columns = append(r.Columns, c.ID)
	}
	if filter != "" {
		err = setFilter(ctx, s, x, r, t, filter)
	}
	return strings.Join(names, ", "), err
}

// setFilter sets the row filter of a request.
func setFilter(
	ctx context.Context, s feature.Session, x *catalog.Transaction, r *Request, t *catalog.Table, filter string,
) error {
	e, err := schemachange.ParseExpression("(" + filter + ")")
	if err != nil {
		return pgerror.Newf(pgerror.Syntax, "the filter is not an expression: %v", err)
	}
	c := &bind.Context{
		Ctx: ctx, Resolver: x, Types: s.Evaluation(), Definition: true, ParseExpression: schemachange.ParseExpression,
	}
	_, r.Filter, err = bind.RowFilter(c, t, e)
	if e, ok := errors.AsType[*bind.FilterError](err); ok {
		return pgerror.New(pgerror.FeatureNotSupported, "invalid row filter").WithDetail("%s", e.Reason)
	}
	return err
}

func createChangefeed(ctx context.Context, s feature.Session, a *feature.Arguments) (types.Datum, error) {
	sink, format := a.Text("sink"), a.Text("format")
	interval, keep := a.Duration("checkpoint_interval"), a.Duration("keep_history")
	r, subject, err := changefeedRequest(ctx, s, a)
	if err != nil {
		return types.DNull, err
	}
	r.Sink, r.Format, r.Interval, r.KeepHistory = sink, format, interval, keep
	id, err := serviceOf(s).Submit(ctx, s.Transaction().Txn(), subject, s.CurrentUser(), r)
	return types.Int(id), err
}

// changeRows is the result of cairn.changes. A goroutine produces it until the transaction ends.
type changeRows struct {
	session feature.Session
	groups  chan []string
	err     error // set before groups is closed
	next    []string
}

func tailChanges(ctx context.Context, s feature.Session, a *feature.Arguments) (types.RowSource, error) {
	r, _, err := changefeedRequest(ctx, s, a)
	if err != nil {
		return nil, err
	}
	rows := &changeRows{session: s, groups: make(chan []string)}
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer close(rows.groups)
		emit := func(ctx context.Context, messages []string) error {
			select {
			case rows.groups <- messages:
			case <-ctx.Done():
			}
			return ctx.Err()
		}
		rows.err = pgerror.Guard(func() error { return serviceOf(s).Tail(ctx, r, emit) })
	}()
	s.OnTransactionEnd(func() {
		cancel()
		for range rows.groups {
		}
	})
	return rows, nil
}

// Next implements types.RowSource. It sends the rows that it has returned so far before it waits for more.
func (r *changeRows) Next() (row []types.Datum, ok bool, _ error) {
	if s := r.session; len(r.next) == 0 {
		if err := s.Yield(); err != nil {
			return nil, false, err
		}
		select {
		case r.next, ok = <-r.groups:
			if !ok {
				return nil, false, r.err
			}
		case <-s.Evaluation().Ctx.Done():
			return nil, false, s.Evaluation().Ctx.Err()
		}
	}
	row, r.next = []types.Datum{types.String(r.next[0])}, r.next[1:]
	return row, true, nil
}

func changefeedRows(ctx context.Context, s feature.Session, emit feature.Emit) error {
	feeds, err := serviceOf(s).List(ctx)
	for i := 0; err == nil && i < len(feeds); i++ {
		f, resolved, exact := &feeds[i], types.DNull, types.DNull
		if f.Scanned {
			resolved, exact = s.Node().ShowTime(f.Resolved.Time()), types.String(FormatTimestamp(f.Resolved))
		}
		nodes := types.DNull
		if f.Status == jobs.Running {
			nodes = systemtable.Integers(types.ArrayTypeOf(types.Int4), f.Nodes)
		}
		err = emit(types.Int(f.ID), types.String(f.Description), types.String(string(f.Status)), resolved,
			systemtable.Lag(f.Lag(s.Node().DB.Clock())), exact, s.Node().ShowTime(f.Expires), nodes, types.Int(f.Bytes),
			systemtable.TextOrNull(f.Problem))
	}
	return err
}
