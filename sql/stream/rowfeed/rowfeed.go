// Package rowfeed turns the changes of keys into changes of rows. Changefeeds and logical replication are built on it.
//
//	Load ─→ Schema ─→ Follow: a rangefeed on the primary indexes, up to the next schema change
//	          ▲                                   │
//	          └───── Next: the Transition, which has everything that committed with that change
//
// A Schema decodes rows with one version of the descriptors. Before Follow delivers a change, it makes sure that no
// relevant schema change precedes it.
//
// TRUNCATE, bulk loads and table rewrites do not change rows one by one. They fill a new primary index, at timestamps
// of their own choice, and then publish it in the table's descriptor. A Transition finds their effect by comparing the
// two indexes.
//
// The package checks no privileges, and the caller must protect the history that it reads (see Protected).
//
// Besides the errors that it names, a function that reads or writes the store may return those of package txn.
package rowfeed

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"sort"
	"time"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/kv/retention"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
	"github.com/cairndb/cairn/txn/rangefeed"
)

// Source holds the dependencies of all streams of a node. It is safe for concurrent use.
type Source struct {
	DB      *txn.DB
	Catalog *catalog.Manager
	Memory  budget.Pool
	// ParseExpression parses a stored expression.
	ParseExpression func(string) (parser.Expression, error)
}

// Op is the kind of a Change.
type Op uint8

// The kinds of changes. A change of the primary key is a Delete and an Insert.
const (
	Insert Op = iota
	Update
	Delete
	// Read is a row of Schema.Scan.
	Read
)

// Change is the net effect of a transaction on one row.
type Change struct {
	Table *Table
	Op    Op
	// At is the commit timestamp. Origin is empty unless a subscription has made the change.
	At, Origin hlc.Timestamp
	// Before and After have a value for each of Table.Columns. Before is nil for an Insert or a Read, and After is nil
	// for a Delete.
	Before, After []types.Datum
}

// Row returns After, or Before for a Delete.
func (c *Change) Row() []types.Datum {
	if c.Op == Delete {
		return c.Before
	}
	return c.After
}

// Changes calls visit for some changes, each of which is valid only during that call. It may be called repeatedly.
type Changes func(ctx context.Context, visit func(*Change) error) error

// Scope determines the tables of a stream.
type Scope struct {
	Database catalog.ID
	// Select chooses among the permanent tables of the database that store rows, which are in the order of their IDs.
	Select func(im catalog.Image, tables []*catalog.Table) ([]Selection, error)
	// Mirror is set if the consumer's copy must equal the selected tables. The rows of an existing table that becomes
	// selected are then reported, and so are those that a table rewrite changes.
	Mirror bool
	// Render appends a value that is not NULL as the consumer receives it. A rewrite has changed a row if that differs.
	Render func([]byte, *types.Context, *types.T, types.Datum) []byte
}

// Schema is the state of a stream between two schema changes. It is not safe for concurrent use.
type Schema struct {
	// At is the timestamp of the descriptors.
	At       hlc.Timestamp
	Database *catalog.Database
	// Tables are in the order of their keys.
	Tables []*Table

	source *Source
	scope  Scope
	image  catalog.Image
	// fingerprint describes everything about the selections that affects the stream.
	fingerprint string
}

// Load returns the schema at a timestamp. The context also governs the evaluation of row filters. The error is 3D000 if
// the database does not exist then, and 72000 if the timestamp is no longer readable.
func (s *Source) Load(ctx context.Context, scope Scope, at hlc.Timestamp) (*Schema, error) {
	schema := &Schema{At: at, source: s, scope: scope}
	if err := rangefeed.Retry(ctx, func() (err error) {
		schema.image, err = s.Catalog.ImageAt(ctx, at)
		return err
	}); err != nil {
		return nil, explain(err)
	}
	var ok bool
	if schema.Database, ok = schema.image.Get(scope.Database).(*catalog.Database); !ok {
		return nil, pgerror.New(pgerror.InvalidCatalogName, "the database of the stream does not exist").
			WithDetail("It has been dropped, or had not been created at %s.", at.Time().UTC().Format(time.RFC3339))
	}
	selections, err := scope.selectIn(schema.image)
	if err != nil {
		return nil, err
	}
	for _, selection := range selections {
		t, err := schema.newTable(ctx, selection)
		if err != nil {
			return nil, err
		}
		schema.Tables = append(schema.Tables, t)
	}
	slices.SortStableFunc(schema.Tables, func(a, b *Table) int { return bytes.Compare(a.span.Key, b.span.Key) })
	schema.fingerprint = fingerprint(schema.image, selections)
	return schema, nil
}

func (scope *Scope) selectIn(im catalog.Image) ([]Selection, error) {
	tables := slices.DeleteFunc(catalog.Only[*catalog.Table](im.Contents(im.Get(scope.Database).(*catalog.Database))),
		func(t *catalog.Table) bool { return t.IsPartitioned() || !catalog.IsPermanentTable(t, im.Get) })
	slices.SortFunc(tables, func(a, b *catalog.Table) int { return cmp.Compare(a.ID, b.ID) })
	return scope.Select(im, tables)
}

// Get returns a descriptor as it was at s.At, or nil.
func (s *Schema) Get(id catalog.ID) catalog.Descriptor { return s.image.Get(id) }

// Spans returns the keys of all rows, in order.
func (s *Schema) Spans() (spans []kvpb.Span) {
	for _, t := range s.Tables {
		spans = append(spans, t.span)
	}
	return spans
}

// PushWriters makes the transactions that are still open commit above s.At if they write any of the tables. A stream
// that starts at s.At then contains every transaction that commits after PushWriters has returned.
func (s *Schema) PushWriters(ctx context.Context) error {
	config := &rangefeed.Config{DB: s.source.DB, Spans: s.Spans()}
	return explain(rangefeed.At(config, s.At).Each(ctx, func(*kvpb.Change) error { return nil }))
}

// tableOf returns the table of a key in Spans.
func (s *Schema) tableOf(key []byte) *Table {
	i := sort.Search(len(s.Tables), func(i int) bool { return bytes.Compare(key, s.Tables[i].span.EndKey) < 0 })
	return s.Tables[i]
}

// Scan visits the next page of the rows that an export reads, and advances the export. Its span must lie within one of
// Spans, and its timestamp must be s.At.
func (s *Schema) Scan(ctx context.Context, e *txn.Export, visit func(*Change) error) error {
	if invariants.Enabled && e.Until != s.At {
		invariants.Violated("rows at %s are decoded with the schema at %s", e.Until, s.At)
	}
	rows, err := s.source.page(ctx, e)
	for i := 0; err == nil && i < len(rows); i++ {
		row := &kvpb.Change{Key: rows[i].Key, Value: rows[i].Value, Timestamp: s.At}
		err = s.tableOf(row.Key).report(ctx, row, func(c *Change) error {
			c.Op = Read
			return visit(c)
		})
	}
	return err
}

// pageBytes is the size of one read of a table.
const pageBytes = 256 << 10

func (s *Source) page(ctx context.Context, e *txn.Export) (rows []kvpb.KeyValue, _ error) {
	err := rangefeed.Retry(ctx, func() (err error) {
		rows, err = s.DB.Export(ctx, e, pageBytes, nil)
		return err
	})
	return rows, explain(err)
}

// Protected returns the spans whose history a stream needs. With nil, they cover all tables that may ever exist.
// Otherwise they include the colocated indexes of the tables' database, which a table may join at any time.
func Protected(database catalog.ID, tables []catalog.ID) []kvpb.Span {
	spans := []kvpb.Span{catalog.HistorySpan()}
	if tables == nil {
		return append(spans, kvpb.Span{Key: keys.TableMin, EndKey: keys.PrefixEnd(keys.TableMin)})
	}
	for _, id := range tables {
		prefix := keys.Table(uint32(id))
		spans = append(spans, kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)})
	}
	group := keys.Group(uint32(database))
	return append(spans, kvpb.Span{Key: group, EndKey: keys.PrefixEnd(group)})
}

// ErrCollected returns the error, with SQLSTATE 72000, for a stream whose history is no longer retained.
func ErrCollected() *pgerror.Error {
	return pgerror.New(pgerror.SnapshotTooOld, "the changes that the stream needs next are no longer retained")
}

func explain(err error) error {
	if _, collected := errors.AsType[*kvpb.BatchTimestampBeforeGCError](err); collected {
		return ErrCollected().WithCause(err)
	}
	return err
}

// Protect is retention.Protect with the error of ErrCollected.
func (s *Source) Protect(ctx context.Context, p *retention.Protection) error {
	return explain(retention.Protect(ctx, s.DB.NonTransactional(), p.Spans, p.Timestamp, p.Owner, p.Expires))
}

// Present returns a timestamp above those of all acknowledged commits. Its logical part is zero.
func (s *Source) Present(ctx context.Context) (hlc.Timestamp, error) {
	err := s.DB.PassBarrier(ctx)
	now := hlc.Timestamp{WallTime: s.DB.Clock().Now().WallTime + 1}
	if err != nil {
		return now, err
	}
	return now, s.DB.Clock().Update(now)
}
