package rowfeed

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/datetime"
	"github.com/cairndb/cairn/txn"
)

// Selection says how a stream reports the rows of a table.
type Selection struct {
	// Source stores the rows. As gives them their name and columns, and is Source or one of its ancestors.
	Source, As *catalog.Table
	// Shown lists the columns of As that the consumer wants, or is nil for all.
	Shown []catalog.ColumnID
	// Reports says, for Insert, Update and Delete, whether such changes are reported. Filters has their row filters
	// in the stored form of bind.RowFilter, over the columns of As. An update of a row that enters or leaves the
	// filter is reported as an Insert or a Delete.
	Reports [3]bool
	Filters [3]catalog.StoredSQL
	// Truncates is set if the consumer receives truncations.
	Truncates bool
}

// Table decodes the rows of a selected table.
type Table struct {
	Selection
	// Schema is the name of the schema of As.
	Schema string
	// Columns are the visible columns of As, followed by the row ID if the table has no primary key.
	Columns []*catalog.Column
	// Positions has the indexes in Columns of the columns in Shown, and Key those of the primary key of Source.
	Positions, Key []int

	db      *txn.DB
	scope   *Scope
	expiry  *catalog.Expiry
	span    kvpb.Span
	stored  []catalog.ColumnID // the ID in Source of each column
	decoder *rowenc.Decoder
	filters [3]*exec.Evaluator
	types   types.Context // has the default settings
	// These are the buffers of a Change.
	change        Change
	before, after []types.Datum
}

// Position returns the index in Columns of a column of Source, or -1.
func (t *Table) Position(id catalog.ColumnID) int { return slices.Index(t.stored, id) }

func (s *Schema) newTable(ctx context.Context, selection Selection) (_ *Table, err error) {
	t := &Table{Selection: selection, Schema: s.image.Get(selection.As.Schema).Head().Name, db: s.source.DB}
	t.Columns, t.scope, t.expiry = t.As.VisibleColumns(), &s.scope, t.Source.Expiry()
	for i, c := range t.Columns {
		t.stored = append(t.stored, t.Source.ColumnLike(t.As, c.ID))
		if t.Shown == nil || slices.Contains(t.Shown, c.ID) {
			t.Positions = append(t.Positions, i)
		}
	}
	for _, k := range t.Source.Primary.Columns {
		if t.Position(k.Column) < 0 {
			t.Columns, t.stored = append(t.Columns, t.Source.Column(k.Column)), append(t.stored, k.Column)
		}
		t.Key = append(t.Key, t.Position(k.Column))
	}
	layout := rowenc.NewLayout(t.Source, &t.Source.Primary)
	t.span = kvpb.Span{Key: layout.Prefix(), EndKey: keys.PrefixEnd(layout.Prefix())}
	t.before, t.after = make([]types.Datum, len(t.Columns)), make([]types.Datum, len(t.Columns))
	if t.decoder, err = rowenc.NewDecoder(layout, t.stored); err != nil {
		return nil, err
	}
	for op, text := range t.Filters {
		if first := slices.Index(t.Filters[:], text); first < op {
			t.filters[op] = t.filters[first]
		} else if text != "" {
			if t.filters[op], err = s.compile(ctx, t, text); err != nil {
				return nil, err
			}
		}
	}
	return t, nil
}

// compile returns an evaluator of a row filter.
func (s *Schema) compile(ctx context.Context, t *Table, sql catalog.StoredSQL) (*exec.Evaluator, error) {
	env := &exec.Env{Types: &types.Context{Ctx: ctx}}
	var filter plan.Scalar
	err := s.source.Catalog.Run(ctx, "row filter", catalog.Names{Database: s.Database.Name},
		func(ctx context.Context, x *catalog.Transaction) (err error) {
			x.UseImage(s.image)
			c := &bind.Context{
				Ctx: ctx, Resolver: x, Types: env.Types, Definition: true, ParseExpression: s.source.ParseExpression,
			}
			if filter, _, err = bind.RowFilter(c, t.As, bind.StoredNode(sql)); err != nil {
				return pgerror.Newf(pgerror.InvalidObjectDefinition, "the row filter does not fit table %q: %v",
					t.As.Name, err)
			}
			return nil
		})
	if err != nil {
		return nil, err
	}
	ids, columnTypes := make([]plan.ColumnID, len(t.As.VisibleColumns())), []*types.T(nil)
	for i := range ids {
		ids[i], columnTypes = plan.ColumnID(t.Columns[i].ID), append(columnTypes, t.Columns[i].Type)
	}
	if n := len(ids); n < len(t.Columns) { // The row ID needs an ID that no column of As has.
		ids, columnTypes = append(ids, plan.ColumnID(t.As.NextColumn)), append(columnTypes, t.Columns[n].Type)
	}
	return exec.NewEvaluator(ctx, env, ids, columnTypes, []plan.Scalar{filter})
}

// decode decodes a value into a buffer, and returns nil for a nil value.
func (t *Table) decode(ctx context.Context, key, value []byte, buffer []types.Datum) ([]types.Datum, error) {
	if value == nil {
		return nil, nil
	}
	if rowenc.HasReferences(value) {
		t.decoder.Chunks = rowenc.ChunksThrough(ctx, t.db.ReadOnce)
	}
	return buffer, t.decoder.Decode(key, value, buffer)
}

// report decodes a change of a key, and visits it unless the selection omits it.
func (t *Table) report(ctx context.Context, c *kvpb.Change, visit func(*Change) error) (err error) {
	t.change = Change{At: c.Timestamp, Origin: c.Origin}
	if t.change.Before, err = t.decode(ctx, c.Key, c.Previous, t.before); err != nil {
		return err
	}
	if t.change.After, err = t.decode(ctx, c.Key, c.Value, t.after); err != nil {
		return err
	}
	return t.filter(&t.change, visit)
}

// filter completes a change of which the rows and the timestamps are set, and visits it unless the selection omits it.
func (t *Table) filter(c *Change, visit func(*Change) error) error {
	c.Table = t
	if !c.classify() || !t.Reports[c.Op] {
		return nil
	}
	if filter := t.filters[c.Op]; filter != nil {
		for _, row := range []*[]types.Datum{&c.Before, &c.After} {
			if *row == nil {
				continue
			}
			if result, err := filter.Row(*row); err != nil {
				return err
			} else if result[0].Null || !result[0].Bool() {
				*row = nil
			}
		}
		if !c.classify() {
			return nil
		}
	}
	if c.Op != Update || !t.scope.Mirror || !t.respellsKey(c) {
		return visit(c)
	}
	if err := visit(&Change{Table: t, Op: Delete, At: c.At, Origin: c.Origin, Before: c.Before}); err != nil {
		return err
	}
	c.Op, c.Before = Insert, nil
	return visit(c)
}

// respellsKey reports whether an update gives a row an equal key that looks different, such as 1.00 for 1.0. A consumer
// would take that for another row.
func (t *Table) respellsKey(c *Change) bool {
	return slices.ContainsFunc(t.Key, func(i int) bool {
		typ := t.Columns[i].Type
		return typ.Family != types.IntFamily && !bytes.Equal(t.render(typ, c.Before[i]), t.render(typ, c.After[i]))
	})
}

func (t *Table) render(typ *types.T, d types.Datum) []byte {
	return t.scope.Render(nil, &t.types, typ, d)
}

// ReplacesExpired reports whether a change is an update of a row that had expired by its TTL.
func (c *Change) ReplacesExpired() bool {
	e := c.Table.expiry
	return e != nil && c.Op == Update &&
		e.Expired(c.Before[c.Table.Position(e.Column)], datetime.TimestampOf(c.Table.db.Clock().TimeOf(c.At)))
}

// classify sets Op according to the rows, and reports whether there is any. There is none if a transaction deletes a
// row that it has inserted.
func (c *Change) classify() bool {
	switch {
	case c.Before == nil:
		c.Op = Insert
	case c.After == nil:
		c.Op = Delete
	default:
		c.Op = Update
	}
	return c.Row() != nil
}

// Shape describes the name, the key and the shown columns of a table. It changes whenever a consumer must be told.
func (t *Table) Shape() string {
	shape := fmt.Sprintf("%q %q", t.Schema, t.As.Name)
	for _, positions := range [][]int{t.Positions, t.Key} {
		for _, i := range positions {
			shape += fmt.Sprintf(" %d %q %s", t.Columns[i].ID, t.Columns[i].Name, t.Columns[i].Type.Declared())
		}
		shape += ";"
	}
	return shape
}

// fingerprint describes everything about some selections that affects their stream, except for user-defined types.
func fingerprint(im catalog.Image, selections []Selection) string {
	var b strings.Builder
	for _, s := range selections {
		fmt.Fprintf(&b, "%v %v %q %t\n", s.Shown, s.Reports, s.Filters, s.Truncates)
		for _, t := range slices.Compact([]*catalog.Table{s.Source, s.As}) {
			fmt.Fprintf(&b, "%d %q %q %d %d %v %v\n", t.ID, im.Get(t.Schema).Head().Name, t.Name, t.Primary.ID,
				t.ReplicaIdentity, t.ReplicaColumns(), t.Expiry())
			fmt.Fprintf(&b, "%q\n", t.Owner) // List shows the rows of a dropped table only to their owner.
			for _, c := range t.VisibleColumns() {
				fmt.Fprintf(&b, "%d %q %s %x %t\n", c.ID, c.Name, c.Type.Declared(), c.Missing, c.Generated != "")
			}
			for _, ix := range t.Keys() {
				if ix.Unique || ix.Exclusion != nil {
					fmt.Fprintln(&b, ix.ID)
				}
			}
		}
	}
	return b.String()
}
