package sql

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/jobs"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/schemachange"
	"github.com/cairndb/cairn/sql/stream/changefeed"
	"github.com/cairndb/cairn/sql/stream/replication"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// This file is the SQL interface of package changefeed. See docs/reference/changefeeds.md.

func init() {
	const options = `tables text[], columns text[], filter text, envelope text, before bool, resolved bool,
		initial_scan bool, since text`
	adminFunction{
		oid: 9140, name: "create_changefeed", required: 1, writes: true, result: types.Int8,
		parameters: "sink text, " + options + ", format text, checkpoint_interval interval, keep_history interval",
		call:       (*Session).createChangefeed,
	}.register()
	adminFunction{
		oid: 9141, name: "changes", parameters: options, result: types.JSON, stream: (*Session).tailChanges,
	}.register()
	cairnView{name: "changefeeds", rows: (*Session).changefeedRows, columns: `job_id int8, description text,
		status text, resolved timestamptz, lag interval, resolved_timestamp text, history_expires timestamptz,
		nodes int4[], bytes int8, problem text`}.register()
	cairnView{name: "replication_slots", rows: (*Session).slotRows, columns: `name text, plugin text, database text,
		active bool, node_id int4, confirmed timestamptz, lag interval, history_expires timestamptz`}.register()
}

func (s *Server) newChangefeedService() *changefeed.Service {
	c := &s.config
	return changefeed.NewService(changefeed.Config{
		Source: s.slots.Source, Jobs: c.Jobs, Logger: c.Logger, RangeSpans: s.rangeSpans, Pace: c.Admission.Pace,
		Dial: c.DialSink,
	})
}

// Changefeeds returns the node's changefeed service.
func (s *Server) Changefeeds() *changefeed.Service { return s.changefeeds }

// Slots returns the cluster's replication slots.
func (s *Server) Slots() replication.Slots { return s.slots }

// flag returns a boolean argument, or byDefault for NULL.
func (a *namedArguments) flag(name string, byDefault bool) bool {
	if d := a.get(name); !d.Null {
		return d.Bool()
	}
	return byDefault
}

// changefeedRequest converts the arguments that all feeds share, and also describes their tables.
func (s *Session) changefeedRequest(
	ctx context.Context, a *namedArguments,
) (_ *changefeed.Request, subject string, err error) {
	r := &changefeed.Request{Envelope: cmp.Or(a.text("envelope"), changefeed.Native)}
	native := r.Envelope == changefeed.Native
	if !native && r.Envelope != changefeed.Debezium {
		a.refuse("envelope", "be cairn or debezium")
	}
	r.Before, r.Resolved = a.flag("before", !native), a.flag("resolved", native)
	since, names, columns, filter := a.text("since"), a.texts("tables"), a.texts("columns"), a.text("filter")
	if r.InitialScan = a.flag("initial_scan", false); len(names) != 1 && (columns != nil || filter != "") {
		a.refuse("tables", "name exactly one table if columns or filter is given")
	}
	if r.Start, err = s.server.slots.Source.Present(ctx); cmp.Or(a.err, err) != nil {
		return nil, "", cmp.Or(a.err, err)
	}
	if since != "" {
		at, err := timestampText(&s.types, since)
		if err != nil {
			return nil, "", err
		}
		if r.Start.Less(at) || at.WallTime <= 1 {
			return nil, "", pgerror.New(pgerror.InvalidParameterValue, "since must be between 1970 and now")
		}
		r.Start = at
	}
	// The names are resolved in another transaction, so that a long query holds no locks on the tables.
	err = s.server.config.Catalog.Run(txn.OnBehalfOf(ctx, s.tx.kv), "changefeed", s.names(),
		func(ctx context.Context, x *catalog.Transaction) (err error) {
			subject, err = s.resolveFeed(ctx, x, r, names, columns, filter)
			return err
		})
	return r, subject, err
}

// resolveFeed sets the tables, the columns and the filter of a request, and describes the tables.
func (s *Session) resolveFeed(
	ctx context.Context, x *catalog.Transaction, r *changefeed.Request, names, columns []string, filter string,
) (subject string, err error) {
	r.Database, r.Tables, r.Columns = x.CurrentDatabase().ID, nil, nil
	if names == nil {
		return "database " + x.CurrentDatabase().Name, nil
	}
	if s.tx.ranDDL {
		return "", pgerror.Unsupported("starting a changefeed of tables in a transaction that has changed the schema")
	}
	var t *catalog.Table
	for _, name := range names {
		id, err := types.Parse(&s.types, types.Regclass, name)
		if err != nil {
			return "", err
		}
		get := catalog.GetterOf(ctx, x, &err)
		if t, _ = get(catalog.ID(id.I)).(*catalog.Table); t == nil || !catalog.IsPermanentTable(t, get) {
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
		err = s.setFilter(ctx, x, r, t, filter)
	}
	return strings.Join(names, ", "), err
}

// setFilter sets the row filter of a request.
func (s *Session) setFilter(
	ctx context.Context, x *catalog.Transaction, r *changefeed.Request, t *catalog.Table, filter string,
) error {
	e, err := schemachange.ParseExpression("(" + filter + ")")
	if err != nil {
		return pgerror.Newf(pgerror.Syntax, "the filter is not an expression: %v", err)
	}
	c := &bind.Context{Ctx: ctx, Resolver: x, Types: &s.types, Definition: true, ParseExpression: s.parseExpression}
	_, r.Filter, err = bind.RowFilter(c, t, e)
	if e, ok := errors.AsType[*bind.FilterError](err); ok {
		return pgerror.New(pgerror.FeatureNotSupported, "invalid row filter").WithDetail("%s", e.Reason)
	}
	return err
}

func (s *Session) createChangefeed(ctx context.Context, a *namedArguments) (types.Datum, error) {
	sink, format := a.text("sink"), a.text("format")
	interval, keep := a.duration("checkpoint_interval"), a.duration("keep_history")
	r, subject, err := s.changefeedRequest(ctx, a)
	if err != nil {
		return types.DNull, err
	}
	r.Sink, r.Format, r.Interval, r.KeepHistory = sink, format, interval, keep
	id, err := s.server.changefeeds.Submit(ctx, s.tx.kv, subject, s.CurrentUser(), r)
	return types.Int(id), err
}

// changeRows is the result of cairn.changes. A goroutine produces it until the transaction ends.
type changeRows struct {
	session *Session
	groups  chan []string
	err     error // set before groups is closed
	next    []string
}

func (s *Session) tailChanges(ctx context.Context, a *namedArguments) (types.RowSource, error) {
	r, _, err := s.changefeedRequest(ctx, a)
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
		rows.err = pgerror.Guard(func() error { return s.server.changefeeds.Tail(ctx, r, emit) })
	}()
	s.streams.stops = append(s.streams.stops, func() {
		cancel()
		for range rows.groups {
		}
	})
	return rows, nil
}

// Next implements types.RowSource. It sends the rows that it has returned so far before it waits for more.
func (r *changeRows) Next() (row []types.Datum, ok bool, _ error) {
	if s := r.session; len(r.next) == 0 {
		s.releaseSlot()
		if err := s.client.Flush(); err != nil {
			return nil, false, err
		}
		select {
		case r.next, ok = <-r.groups:
			if !ok {
				return nil, false, r.err
			}
		case <-s.types.Ctx.Done():
			return nil, false, s.types.Ctx.Err()
		}
	}
	row, r.next = []types.Datum{types.String(r.next[0])}, r.next[1:]
	return row, true, nil
}

func lagDatum(d time.Duration) types.Datum {
	return types.IntervalOf(types.IntervalValue{Micros: max(0, d).Truncate(time.Millisecond).Microseconds()})
}

func (s *Session) changefeedRows(ctx context.Context, emit emitRow) error {
	feeds, err := s.server.changefeeds.List(ctx)
	now := time.Unix(0, s.server.config.Clock.PhysicalNow())
	for i := 0; err == nil && i < len(feeds); i++ {
		f, resolved, exact := &feeds[i], types.DNull, types.DNull
		if f.Scanned {
			resolved, exact = timeOrNull(f.Resolved.Time()), types.String(changefeed.FormatTimestamp(f.Resolved))
		}
		nodes := types.DNull
		if f.Status == jobs.Running {
			nodes = systemtable.Integers(types.ArrayTypeOf(types.Int4), f.Nodes)
		}
		err = emit(types.Int(f.ID), types.String(f.Description), types.String(string(f.Status)), resolved,
			lagDatum(f.Lag(now)), exact, timeOrNull(f.Expires), nodes, types.Int(f.Bytes),
			systemtable.TextOrNull(f.Problem))
	}
	return err
}

func (s *Session) slotRows(ctx context.Context, emit emitRow) error {
	slots, err := s.server.slots.List(ctx)
	now := time.Unix(0, s.server.config.Clock.PhysicalNow())
	for i := 0; err == nil && i < len(slots); i++ {
		slot, database := slots[i], types.DNull
		if d := catalog.GetterOf(ctx, s.tx.catalog, &err)(slot.Database); d != nil {
			database = types.String(d.Head().Name)
		}
		confirmed := slot.Confirmed.Timestamp().Time()
		err = cmp.Or(err, emit(types.String(slot.Name), types.String(slot.Plugin), database, types.Bool(slot.PID != 0),
			idOrNull(int64(nodeOf(slot.PID))), timeOrNull(confirmed), lagDatum(now.Sub(confirmed)),
			timeOrNull(slot.Expires())))
	}
	return err
}
