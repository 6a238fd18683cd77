package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/cairndb/cairn/cmd/sim/cluster"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/feature/changefeed"
	"github.com/cairndb/cairn/sql/stream/rowfeed"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/test/sim/check"
	"github.com/cairndb/cairn/txn"
)

// orderedStream reads the tables of Changes in commit order, through a different node and with a different amount of
// memory each time, and records the changes in the form of a changefeed.
type orderedStream struct {
	database catalog.ID
	// resolved is the position. messages has everything up to it, and pending what has arrived since.
	resolved          hlc.Timestamp
	messages, pending []check.FeedMessage
	anomaly           *check.Anomaly
	failure           error // of the last read
}

// budget is a budget.Pool with a number of bytes.
type budget struct{ left atomic.Int64 }

func (b *budget) Grow(n int64) error {
	if b.left.Add(-n) < 0 {
		b.left.Add(n)
		return errors.New("out of memory")
	}
	return nil
}

func (b *budget) Shrink(n int64) { b.left.Add(n) }

// read continues the stream on a machine for a while.
func (o *orderedStream) read(ctx context.Context, m *cluster.Machine, d time.Duration, memory int64) {
	n := m.Node()
	if n == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	b := &budget{}
	b.left.Store(memory)
	o.pending = nil
	o.failure = o.follow(ctx, &rowfeed.Source{DB: n.DB(), Catalog: n.Catalog(), Memory: b})
	if left := b.left.Load(); left != memory {
		o.fail("memory leak", "the stream has kept %d bytes", memory-left)
	}
}

func (o *orderedStream) fail(name, format string, arguments ...any) {
	o.anomaly = cmp.Or(o.anomaly, &check.Anomaly{Name: name, Explanation: []string{fmt.Sprintf(format, arguments...)}})
}

func (o *orderedStream) follow(ctx context.Context, source *rowfeed.Source) error {
	scope := rowfeed.Scope{Database: o.database, Mirror: true, Select: selectFollowed, Render: types.AppendText}
	schema, err := source.Load(ctx, scope, o.resolved)
	if err == nil && o.messages == nil {
		o.describe(schema.Tables, schema.At)
		for _, span := range schema.Spans() {
			for e := (txn.Export{Span: span, Until: schema.At}); err == nil && !e.Done(); {
				err = schema.Scan(ctx, &e, o.add)
			}
		}
		if err == nil {
			err = o.resolve(ctx, schema.At)
		}
	}
	for err == nil {
		schema, err = o.followSchema(ctx, schema)
	}
	return err
}

func selectFollowed(_ catalog.Image, tables []*catalog.Table) (all []rowfeed.Selection, _ error) {
	for _, t := range tables {
		if slices.Contains(followedTables, t.Name) {
			all = append(all, rowfeed.Selection{Source: t, As: t, Reports: [3]bool{true, true, true}, Truncates: true})
		}
	}
	return all, nil
}

// followSchema reads up to and including the next schema change.
func (o *orderedStream) followSchema(ctx context.Context, schema *rowfeed.Schema) (*rowfeed.Schema, error) {
	last := schema.At
	changed, err := schema.Follow(ctx, rowfeed.Follower{
		Spans: schema.Spans(), Since: schema.At, Ordered: true, Lag: 50 * time.Millisecond,
		Interval: 150 * time.Millisecond, OnResolved: o.resolve,
		OnChanges: func(ctx context.Context, at hlc.Timestamp, changes rowfeed.Changes) error {
			if at.LessEq(last) {
				o.fail("commits out of order", "the changes at %s follow those at %s", at, last)
			}
			last = at
			return changes(ctx, o.add)
		},
	})
	if err != nil {
		return nil, err
	}
	x, err := schema.Next(ctx, changed)
	if err != nil {
		return nil, err
	}
	o.describe(x.Reshaped, changed)
	for _, t := range x.Truncated {
		o.pending = append(o.pending, messageOf("truncate", t, changed))
	}
	if err := x.Changes(ctx, o.add); err != nil {
		return nil, err
	}
	return x.To, o.resolve(ctx, changed)
}

func messageOf(op string, t *rowfeed.Table, at hlc.Timestamp) check.FeedMessage {
	return check.FeedMessage{Op: op, Table: "public." + t.As.Name, Timestamp: changefeed.FormatTimestamp(at)}
}

func (o *orderedStream) describe(tables []*rowfeed.Table, at hlc.Timestamp) {
	for _, t := range tables {
		m := messageOf("schema", t, at)
		for _, c := range t.As.VisibleColumns() {
			column := check.FeedColumn{ID: int(c.ID), Name: c.Name}
			if d, err := rowenc.DecodeValue(c.Missing, c.Type); c.Missing != nil && err == nil {
				column.Initial = d.I
			}
			m.Columns = append(m.Columns, column)
		}
		o.pending = append(o.pending, m)
	}
}

// add relies on all values being integers.
func (o *orderedStream) add(c *rowfeed.Change) error {
	row := func(values []types.Datum) (r check.FeedRow) {
		for i := 0; values != nil && i < len(c.Table.Positions); i++ {
			if r == nil {
				r = check.FeedRow{}
			}
			r[c.Table.Columns[i].Name] = nil
			if !values[i].Null {
				r[c.Table.Columns[i].Name] = values[i].I
			}
		}
		return r
	}
	m := messageOf([]string{"insert", "update", "delete", "read"}[c.Op], c.Table, c.At)
	m.Key, m.Before, m.After = fmt.Append(nil, c.Row()[c.Table.Key[0]].I), row(c.Before), row(c.After)
	o.pending = append(o.pending, m)
	return nil
}

func (o *orderedStream) resolve(_ context.Context, at hlc.Timestamp) error {
	o.messages = append(append(o.messages, o.pending...),
		check.FeedMessage{Op: "resolved", Timestamp: changefeed.FormatTimestamp(at)})
	o.resolved, o.pending = at, nil
	return nil
}
