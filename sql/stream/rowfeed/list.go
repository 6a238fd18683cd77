package rowfeed

import (
	"bytes"
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn/rangefeed"
)

// List visits the changes of a table and its descendants in (since, until], in no particular order. Unlike a stream, it
// reports each row that enters or leaves the table, also through TRUNCATE, DROP or DETACH, and leaves each row in the
// definition of its time. It holds only a page of changes. The error is a *kvpb.BatchTimestampBeforeGCError or has
// SQLSTATE 72000 if the history is not retained.
//
// It calls open before it reads a version of the table or of a descendant.
func (s *Source) List(
	ctx context.Context, table *catalog.Table, since, until hlc.Timestamp,
	open func(*catalog.Table) error, visit func(*bind.RowChange) error,
) error {
	l := &lister{source: s, open: open, visit: visit, scope: Scope{
		Database: table.Database, Render: types.AppendText,
		Select: func(im catalog.Image, _ []*catalog.Table) ([]Selection, error) { return familyIn(im, table.ID), nil },
	}}
	from, err := l.load(ctx, since)
	for err == nil && from != nil {
		from, err = l.advance(ctx, from, until)
	}
	return err
}

// familyIn selects the tables that store the rows of a table. It omits the temporary children of permanent tables.
func familyIn(im catalog.Image, id catalog.ID) (selections []Selection) {
	root, _ := im.Get(id).(*catalog.Table)
	seen := map[catalog.ID]bool{}
	for pending := []catalog.ID{id}; len(pending) > 0; pending = pending[1:] {
		t, ok := im.Get(pending[0]).(*catalog.Table)
		if !ok || seen[t.ID] || (t.Schema != root.Schema && !catalog.IsPermanentTable(t, im.Get)) {
			continue
		}
		pending, seen[t.ID] = append(pending, t.Children...), true
		if t.IsPartitioned() {
			seen[t.Detaching()] = true
		} else {
			selections = append(selections, Selection{Source: t, As: root})
		}
	}
	return selections
}

// lister is a running call of List.
type lister struct {
	source *Source
	scope  Scope
	open   func(*catalog.Table) error
	visit  func(*bind.RowChange) error
}

// load is Source.Load, but returns a schema without tables if the database did not exist yet.
func (l *lister) load(ctx context.Context, at hlc.Timestamp) (*Schema, error) {
	s, err := l.source.Load(ctx, l.scope, at)
	if pgerror.Code(err) == pgerror.InvalidCatalogName {
		s = &Schema{At: at, source: l.source, scope: l.scope}
		s.image, err = l.source.Catalog.ImageAt(ctx, at)
	}
	for i := 0; err == nil && i < len(s.Tables); i++ {
		err = l.open(s.Tables[i].Source)
	}
	return s, err
}

// advance visits the changes up to and including the next schema change, and returns the schema after that. It returns
// nil if it has reached until instead.
func (l *lister) advance(ctx context.Context, from *Schema, until hlc.Timestamp) (*Schema, error) {
	watch := &schemaWatch{schema: from, image: from.image, checked: from.At}
	changed, err := watch.advance(ctx, until)
	if !changed.IsEmpty() {
		until = changed.Prev()
	}
	old := map[catalog.ID]*Table{}
	for i := 0; err == nil && i < len(from.Tables); i++ {
		t := from.Tables[i]
		old[t.Source.ID], err = t, l.written(ctx, t, t, from.At, until)
	}
	if err != nil || changed.IsEmpty() {
		return nil, err
	}
	to, err := l.load(ctx, changed)
	if err != nil {
		return nil, err
	}
	var steps []step
	for _, t := range to.Tables {
		steps = append(steps, step{from: old[t.Source.ID], to: t})
		delete(old, t.Source.ID)
	}
	for _, t := range from.Tables {
		if old[t.Source.ID] != nil {
			steps = append(steps, step{from: t})
		}
	}
	for i := 0; err == nil && i < len(steps); i++ {
		p := &steps[i]
		if p.from != nil && p.to != nil && bytes.Equal(p.from.span.Key, p.to.span.Key) {
			err = l.written(ctx, p.from, p.to, until, changed)
		} else {
			err = l.replaced(ctx, p, changed)
		}
	}
	return to, err
}

// written visits the changes that the history of a primary index has in (since, until].
func (l *lister) written(ctx context.Context, from, to *Table, since, until hlc.Timestamp) error {
	change := bind.RowChange{Old: bind.RowVersion{Table: from.As}, New: bind.RowVersion{Table: to.As}}
	return rangefeed.Scan(ctx, l.source.DB, to.span, since, until, func(c *kvpb.Change) (err error) {
		if c.Previous == nil && c.Value == nil { // The transaction has deleted a row that it had inserted.
			return nil
		}
		if change.Old.Values, err = from.decode(ctx, c.Key, c.Previous, from.before); err != nil {
			return err
		}
		if change.New.Values, err = to.decode(ctx, c.Key, c.Value, to.after); err != nil {
			return err
		}
		change.At = c.Timestamp
		return l.visit(&change)
	})
}

// replaced visits the differences between two primary indexes. Either table of p may be nil.
func (l *lister) replaced(ctx context.Context, p *step, at hlc.Timestamp) error {
	return p.merge(ctx, l.source, at, func(before, after []types.Datum) error {
		change := bind.RowChange{At: at}
		if before != nil {
			change.Old = bind.RowVersion{Table: p.from.As, Values: before}
		}
		if after != nil {
			change.New = bind.RowVersion{Table: p.to.As, Values: after}
		}
		if before != nil && after != nil && p.convert(before, p.to.before, after) {
			return nil
		}
		return l.visit(&change)
	})
}
