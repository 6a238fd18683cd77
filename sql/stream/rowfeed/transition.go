package rowfeed

import (
	"bytes"
	"context"
	"errors"
	"hash/maphash"
	"slices"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
	"github.com/cairndb/cairn/txn/rangefeed"
)

// Transition is the effect on a stream of the transaction that has changed its schema.
type Transition struct {
	// To is the new schema, whose timestamp is that of the transaction.
	To *Schema
	// Origin is as in Change.
	Origin hlc.Timestamp
	// Reshaped lists the tables that are new to the stream or have a new Shape. Removed lists those that have left it.
	Reshaped, Removed []*Table
	// Truncated lists the tables that are emptied before the changes apply, one for each Table.As.
	Truncated []*Table

	steps []step
}

// step reports the changes of one table.
type step struct {
	// from is nil if the table is new or truncated.
	from, to *Table
	// written is set if the rows were written one by one, so that the history has them.
	written bool
	// renamed is set if a type that the table may use has renamed a label or an attribute.
	renamed bool
	// restored is set if a flashback has brought the table back. A subscriber may still have its rows.
	restored bool
}

// Next returns the transition at the timestamp that Follow has returned. The errors are those of Load.
func (s *Schema) Next(ctx context.Context, changed hlc.Timestamp) (*Transition, error) {
	to, err := s.source.Load(ctx, s.scope, changed)
	if err != nil {
		return nil, err
	}
	x := &Transition{To: to}
	descriptors := &rangefeed.Config{DB: s.source.DB, Spans: []kvpb.Span{catalog.DescriptorSpan()}}
	created, renamed := map[catalog.ID]bool{}, false
	if err := rangefeed.At(descriptors, changed).Each(ctx, func(c *kvpb.Change) error {
		id := catalog.DescriptorID(c.Key)
		x.Origin, created[id], renamed = c.Origin, c.Previous == nil, renamed || changesValues(s.Get(id), to.Get(id))
		return nil
	}); err != nil {
		return nil, explain(err)
	}
	old := map[catalog.ID]*Table{}
	for _, t := range s.Tables {
		old[t.Source.ID] = t
	}
	// A truncation is reported only if it empties all tables that are reported under one name.
	kept := map[catalog.ID]bool{}
	for _, t := range to.Tables {
		from := old[t.Source.ID]
		delete(old, t.Source.ID)
		p := step{from: from, to: t, renamed: renamed && s.scope.Mirror && slices.ContainsFunc(t.Columns, hasUserType)}
		p.written = from != nil && from.Source.Primary.ID == t.Source.Primary.ID && !p.renamed
		if from == nil || from.Shape() != t.Shape() || p.renamed {
			x.Reshaped = append(x.Reshaped, t)
		}
		switch {
		case s.scope.Mirror || p.written:
		case from == nil:
			p.written, p.restored = !created[t.Source.ID], created[t.Source.ID] && !t.Source.RestoredFrom.IsEmpty()
		case t.Source.RewrittenTo == t.Source.Primary.ID:
			kept[t.As.ID] = true
			continue
		case !p.isTruncation() && !p.keysMatch():
			if same, err := p.rowsMatch(ctx, to); err != nil {
				return nil, err
			} else if same {
				kept[t.As.ID] = true
				continue
			}
		}
		kept[t.As.ID] = kept[t.As.ID] || !p.empties()
		x.steps = append(x.steps, p)
	}
	for i := range x.steps {
		if p := &x.steps[i]; !kept[p.to.As.ID] {
			if !slices.ContainsFunc(x.Truncated, func(t *Table) bool { return t.As.ID == p.to.As.ID }) {
				x.Truncated = append(x.Truncated, p.to)
			}
			p.from, p.restored = nil, false
		} else if p.from != nil && p.isTruncation() && !p.to.Truncates {
			p.from = nil
		}
	}
	x.Removed = slices.DeleteFunc(slices.Clone(s.Tables), func(t *Table) bool { return old[t.Source.ID] == nil })
	return x, nil
}

func hasUserType(c *catalog.Column) bool { return catalog.ID(c.Type.OID) >= catalog.FirstUserID }

// changesValues reports whether two versions of a descriptor are those of a type whose stored values now look
// different.
func changesValues(before, after catalog.Descriptor) bool {
	from, _ := before.(*catalog.Type)
	to, _ := after.(*catalog.Type)
	if from == nil || to == nil {
		return false
	}
	isLost := func(l types.EnumLabel) bool { return !slices.Contains(to.Labels, l) }
	looksAlike := func(a, b catalog.Column) bool { return a.Name == b.Name && a.Dropped == b.Dropped }
	return slices.ContainsFunc(from.Labels, isLost) || !slices.EqualFunc(from.Columns, to.Columns, looksAlike)
}

func (p *step) isTruncation() bool { return p.from.Source.Truncations != p.to.Source.Truncations }

// empties reports whether the step is best reported as a truncation followed by insertions.
func (p *step) empties() bool {
	if !p.to.Truncates {
		return false
	}
	if p.restored { // A subscriber refuses to truncate a table that another one references.
		isReferenced := len(p.to.Source.ReferencedBy)+len(p.to.As.ReferencedBy) > 0
		return !isReferenced || p.to.As.ReplicaColumns() == nil
	}
	if p.from == nil || p.written {
		return false
	}
	return p.isTruncation() || !p.keysMatch()
}

// keysMatch reports whether a row has the same key, apart from the prefix, in both primary indexes.
func (p *step) keysMatch() bool {
	from, to := p.from.Source, p.to.Source
	return from.Primary.Shards == to.Primary.Shards &&
		slices.EqualFunc(from.Primary.Columns, to.Primary.Columns, func(a, b catalog.IndexColumn) bool {
			s, t := from.Column(a.Column).Type, to.Column(b.Column).Type
			return a.Column == b.Column && a.Descending == b.Descending && s.Equal(t) && s.CollatesLike(t) &&
				a.OrderedKeys == b.OrderedKeys && !(p.renamed && hasUserType(to.Column(b.Column)))
		})
}

// rowsMatch reports whether both indexes have the same rows in text form, as after most changes of a key.
func (p *step) rowsMatch(ctx context.Context, s *Schema) (bool, error) {
	var sums [2]uint64
	seed, c := maphash.MakeSeed(), &types.Context{}
	var text []byte
	for i, r := range p.readers(s.source, s.At) {
		for {
			if err := r.next(ctx); err != nil {
				return false, err
			} else if r.key == nil {
				break
			}
			text = text[:0]
			for _, at := range p.to.Positions {
				if at := r.table.Position(p.to.stored[at]); at >= 0 && !r.row[at].Null {
					text = append(types.AppendText(text, c, r.table.Columns[at].Type, r.row[at]), 1)
				}
				text = append(text, 0)
			}
			sums[i] += maphash.Bytes(seed, text)
		}
	}
	return sums[0] == sums[1], nil
}

// Changes visits the changes of rows that belong to the transition. It is a Changes.
func (x *Transition) Changes(ctx context.Context, visit func(*Change) error) error {
	written := &rangefeed.Config{DB: x.To.source.DB}
	for _, p := range x.steps {
		if p.written {
			written.Spans = append(written.Spans, p.to.span)
		} else if !faultinject.Broken(faultinject.FeedsReportReplacedRows) {
			if err := x.compare(ctx, &p, visit); err != nil {
				return err
			}
		}
	}
	return x.To.decoded(rangefeed.At(written, x.To.At))(ctx, visit)
}

// compare visits the differences between the old and the new primary index of a table. If their keys do not match, all
// old rows are deleted first.
func (x *Transition) compare(ctx context.Context, p *step, visit func(*Change) error) error {
	if p.restored && p.to.As.ReplicaColumns() != nil {
		if err := x.deleteDropped(ctx, p.to, visit); err != nil {
			return err
		}
	}
	return p.merge(ctx, x.To.source, x.To.At, func(before, after []types.Datum) error {
		c := Change{At: x.To.At, Origin: x.Origin, After: after}
		if before != nil {
			c.Before = p.to.before
			if p.convert(before, c.Before, after) {
				return nil
			}
		}
		return p.to.filter(&c, visit)
	})
}

// deleteDropped visits a deletion of each row that a table had when it was dropped.
func (x *Transition) deleteDropped(ctx context.Context, t *Table, visit func(*Change) error) error {
	source := x.To.source
	dropped, err := source.Catalog.DroppedAt(ctx, t.Source.ID, x.To.At.Prev())
	if err != nil {
		return explain(err)
	}
	then := *x.To
	if then.image, err = source.Catalog.ImageAt(ctx, dropped.Prev()); err != nil {
		return explain(err)
	}
	last, p := then.image.Get(t.Source.ID).(*catalog.Table), step{to: t}
	if p.from, err = then.newTable(ctx, Selection{Source: last, As: last}); err != nil {
		return err
	}
	return (&step{from: p.from}).merge(ctx, source, dropped, func(before, _ []types.Datum) error {
		p.convert(before, t.before, nil)
		return t.filter(&Change{At: x.To.At, Origin: x.Origin, Before: t.before}, visit)
	})
}

// merge visits the rows of the old index just before a timestamp and of the new one at it, paired by their keys if
// those match. The missing row of a pair is nil.
func (p *step) merge(
	ctx context.Context, source *Source, at hlc.Timestamp, visit func(before, after []types.Datum) error,
) error {
	readers := p.readers(source, at)
	from, to := readers[0], readers[1]
	merges := p.from != nil && p.to != nil && p.keysMatch()
	err := errors.Join(from.next(ctx), to.next(ctx))
	for err == nil && (from.key != nil || to.key != nil) {
		order := -1
		if from.key == nil {
			order = 1
		} else if merges && to.key != nil {
			order = bytes.Compare(from.key, to.key)
		}
		var before, after []types.Datum
		if order >= 0 {
			after = to.row
		}
		if order <= 0 {
			before = from.row
		}
		err = visit(before, after)
		if err == nil && order <= 0 {
			err = from.next(ctx)
		}
		if err == nil && order >= 0 {
			err = to.next(ctx)
		}
	}
	return err
}

// convert stores an old row in out with the new columns, and reports whether it looks like the new row, which
// may be nil. A column is NULL if it is new, or if its old value is not valid for its new type.
func (p *step) convert(old, out, row []types.Datum) (same bool) {
	same = row != nil
	for i, column := range p.to.Columns {
		at := p.from.Position(p.to.stored[i])
		out[i] = types.DNull
		if at < 0 || old[at].Null {
			same = same && row[i].Null
			continue
		}
		was := p.from.Columns[at].Type
		same = same && !row[i].Null && bytes.Equal(p.from.render(was, old[at]), p.to.render(column.Type, row[i]))
		if column.Type.Equal(was) {
			out[i] = old[at]
		} else if d, err := types.Parse(&p.to.types, column.Type, was.Text(&p.to.types, old[at])); err == nil {
			out[i] = d
		}
	}
	return same
}

// indexReader reads the rows of a primary index at one timestamp.
type indexReader struct {
	source *Source
	table  *Table
	export txn.Export
	page   []kvpb.KeyValue
	// key, without the prefix of the index, and row are the current entry. key is nil at the end.
	key []byte
	row []types.Datum
}

// readers returns readers of the table just before and at a timestamp.
func (p *step) readers(source *Source, at hlc.Timestamp) [2]*indexReader {
	from, to := &indexReader{source: source, table: p.from}, &indexReader{source: source, table: p.to}
	if p.from != nil {
		from.export = txn.Export{Span: p.from.span, Until: at.Prev()}
	}
	if p.to != nil {
		to.export = txn.Export{Span: p.to.span, Until: at}
	}
	return [2]*indexReader{from, to}
}

func (r *indexReader) next(ctx context.Context) (err error) {
	for r.key = nil; len(r.page) == 0; {
		if r.export.Done() {
			return nil
		}
		if r.page, err = r.source.page(ctx, &r.export); err != nil {
			return err
		}
	}
	entry := r.page[0]
	r.key, r.page = entry.Key[len(r.table.span.Key):], r.page[1:]
	r.row, err = r.table.decode(ctx, entry.Key, entry.Value, r.table.after)
	return err
}
