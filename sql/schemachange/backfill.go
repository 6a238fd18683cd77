package schemachange

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
	"github.com/cairndb/cairn/txn/hlc"
)

// build is the writing of indexes of a table from its existing rows.
type build struct {
	env    *Env
	source *catalog.Table // as the rows are stored now
	target *catalog.Table // as the indexes shall be
	// indexes of target are written.
	indexes []*catalog.Index
	// transform turns a row of source into one of target, which has at least as
	// many columns; nil: they are the same. It may fail: constraints.
	transform func(row []types.Datum) error
	derived   *exec.IndexEvaluator // of target's computed columns, where the indexes have some
	// beside: other transactions write to the table meanwhile, and to the
	// indexes, which are WriteOnly.
	beside bool
	// own: in transactions of its own, chunk by chunk.
	own bool
	// past: written past transactions. Nobody reads the indexes, and nobody else writes
	// to them unless beside, when they can't be unique.
	past bool
	// inserts: the rows are new to the table, for the error if one is there twice.
	inserts bool
}

// run writes the entries of all rows.
func (b *build) run(ctx context.Context) error {
	layouts := make([]*rowenc.Layout, len(b.indexes))
	for i, ix := range b.indexes {
		layouts[i] = rowenc.NewLayout(b.target, ix)
	}
	if slices.ContainsFunc(b.indexes, func(ix *catalog.Index) bool {
		return slices.ContainsFunc(b.target.ComputedColumns(), func(c *catalog.Column) bool {
			return ix.Predicate == c.ID || ix.IsKeyColumn(c.ID)
		})
	}) {
		var err error
		if b.derived, err = b.env.derivation(ctx, b.target); err != nil {
			return err
		}
	}
	var wanted func(catalog.ColumnID) bool
	if b.transform == nil {
		var computed []*catalog.Column
		if b.derived != nil {
			computed = b.target.ComputedColumns()
		}
		wanted = func(id catalog.ColumnID) bool {
			return slices.ContainsFunc(layouts, func(l *rowenc.Layout) bool { return l.Contains(id) }) ||
				slices.ContainsFunc(computed, func(c *catalog.Column) bool { return slices.Contains(c.Uses, id) })
		}
	}
	s, err := newRowScanner(b.source, wanted)
	if err != nil {
		return err
	}
	if b.past {
		return b.load(ctx, s, layouts)
	}
	for !s.done() {
		var next []byte
		tried := false
		work := func(ctx context.Context, t *txn.Txn) error {
			// A chunk fails if any of its rows is written meanwhile, which beside busy
			// writers happens to a large one every time.
			if tried {
				s.limit = max(s.limit/2, 1)
			}
			tried = true
			rows, n, err := s.chunk(ctx, t)
			if err != nil {
				return err
			}
			next = n
			return b.write(ctx, t, layouts, rows)
		}
		if b.own {
			err = b.env.DB.Run(ctx, txn.Options{Name: "build index"}, work)
		} else {
			if err = work(ctx, b.env.Txn); err == nil {
				b.env.Txn.Step()
			}
		}
		if err != nil {
			return err
		}
		s.advance(next)
		s.limit = min(s.limit+s.limit/8+1, chunkRows)
	}
	return nil
}

// change makes a row of source one of target.
func (b *build) change(row []types.Datum) error {
	if b.transform != nil {
		if err := b.transform(row); err != nil {
			return err
		}
	}
	return b.derived.Row(row)
}

// derivation returns what computes the columns that only a table's indexes have.
func (env *Env) derivation(ctx context.Context, t *catalog.Table) (*exec.IndexEvaluator, error) {
	computed, err := bind.IndexExpressions(env.storedContext(ctx), t)
	if err != nil {
		return nil, err
	}
	return exec.NewIndexEvaluator(ctx, env.execution(), t, computed)
}

// load writes the entries of all rows past transactions.
func (b *build) load(ctx context.Context, s *rowScanner, layouts []*rowenc.Layout) error {
	loaders := make([]*txn.Loader, len(layouts))
	// All writers keep the indexes up by now.
	begin := b.env.DB.Clock().Now()
	for i := range loaders {
		if b.beside {
			loaders[i] = b.env.DB.NewBackfiller(begin)
		} else {
			loaders[i] = b.env.DB.NewLoader()
		}
		defer loaders[i].Close()
	}
	row := make([]types.Datum, len(b.target.Columns))
	var key, value []byte
	pages := b.readAhead(ctx, s)
	defer pages.close()
	for page := range pages.read {
		if page.err != nil {
			return page.err
		}
		for _, l := range loaders {
			l.ReadAt(page.at)
		}
		for i := range page.rows {
			for j := range row {
				row[j] = types.DNull
			}
			if err := s.decode(&page.rows[i], row); err != nil {
				return err
			}
			if err := b.change(row); err != nil {
				return err
			}
			for j, l := range layouts {
				if !l.Holds(row) {
					continue
				}
				var err error
				if key, err = l.AppendKey(key[:0], row); err != nil {
					return err
				}
				if value, err = l.AppendValue(value[:0], row); err != nil {
					return err
				}
				if err := loaders[j].Add(ctx, key, value); err != nil {
					return b.loadFailed(l, err)
				}
			}
		}
		pages.free <- page.buffer
	}
	for i, l := range loaders {
		if err := l.Finish(ctx); err != nil {
			return b.loadFailed(layouts[i], err)
		}
	}
	return b.env.Txn.MoveToPresent(ctx)
}

// pages are a table's rows as they are read, ahead of who works on them.
type pages struct {
	read   chan page
	free   chan *kvpb.Buffer // of pages that were worked on
	cancel context.CancelFunc
}

type page struct {
	rows   []kvpb.KeyValue
	buffer *kvpb.Buffer  // that rows are in
	at     hlc.Timestamp // when they were read, or before
	err    error
}

// close ends the reading.
func (p *pages) close() {
	p.cancel()
	for range p.read {
	}
}

// readAhead reads what s is about to scan.
func (b *build) readAhead(ctx context.Context, s *rowScanner) *pages {
	ctx, cancel := context.WithCancel(ctx)
	// One page is read, one waits, one is worked on.
	p := &pages{read: make(chan page, 1), free: make(chan *kvpb.Buffer, 3), cancel: cancel}
	for range cap(p.free) {
		p.free <- new(kvpb.Buffer)
	}
	go func() {
		defer close(p.read)
		for !s.done() {
			var next page
			select {
			case next.buffer = <-p.free:
			case <-ctx.Done():
				return
			}
			var from []byte
			read := func(ctx context.Context, t *txn.Txn) (err error) {
				next.at = t.ReadTimestamp()
				next.rows, from, err = s.fetch(ctx, t, next.buffer)
				return err
			}
			if b.own {
				next.err = b.env.DB.Run(ctx, txn.Options{Name: "build index", ReadOnly: true}, read)
			} else {
				next.err = read(ctx, b.env.Txn)
			}
			select {
			case p.read <- next:
			case <-ctx.Done():
				return
			}
			if next.err != nil {
				return
			}
			s.advance(from)
		}
	}()
	return p
}

// loadFailed explains a Loader's error.
func (b *build) loadFailed(l *rowenc.Layout, err error) error {
	failed, ok := errors.AsType[*kvpb.ConditionFailedError](err)
	if !ok {
		return err
	}
	columns := columnsOf(l.Index)
	decoder, err := rowenc.NewDecoder(l, columns)
	if err != nil {
		return err
	}
	values, row := make([]types.Datum, len(columns)), make([]types.Datum, len(b.target.Columns))
	if err := decoder.Decode(failed.Key, failed.Actual, values); err != nil {
		return err
	}
	for i, id := range columns {
		row[id-1] = values[i]
	}
	return b.duplicate(l, row)
}

// write writes the entries of some rows.
func (b *build) write(ctx context.Context, t *txn.Txn, layouts []*rowenc.Layout, rows [][]types.Datum) error {
	batch := &txn.Batch{}
	check := &txn.Batch{} // Gets of keys that must be free
	type claim struct {
		layout *rowenc.Layout
		row    []types.Datum
		value  []byte
	}
	var claims []claim
	width := len(b.target.Columns)
	seen := map[string]bool{}
	for _, row := range rows {
		for len(row) < width {
			row = append(row, types.DNull)
		}
		if err := b.change(row); err != nil {
			return err
		}
		for _, l := range layouts {
			if !l.Holds(row) {
				continue
			}
			key, value, err := l.Entry(row)
			if err != nil {
				return err
			}
			batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Put, Key: key, Value: value})
			if !l.MustBeUnique(row) {
				continue
			}
			if seen[string(key)] {
				return b.duplicate(l, row)
			}
			seen[string(key)] = true
			claims = append(claims, claim{l, row, value})
			check.Requests = append(check.Requests, kvpb.Request{Kind: kvpb.Get, Key: key})
		}
	}
	if len(check.Requests) > 0 {
		responses, err := t.Send(ctx, check)
		if err != nil {
			return err
		}
		for i := range responses {
			if responses[i].Value == nil {
				continue
			}
			c := claims[i]
			if !b.beside || !sameRow(c.layout, responses[i].Value, c.value) {
				return b.duplicate(c.layout, c.row)
			}
		}
	}
	if len(batch.Requests) == 0 {
		return nil
	}
	_, err := t.Send(ctx, batch)
	return err
}

// sameRow reports whether two entries under one key of a unique index are of
// the same row: a running writer indexed it first.
func sameRow(l *rowenc.Layout, a, b []byte) bool {
	none := rowenc.NewLayout(l.Table, &l.Table.Primary)
	ka, errA := l.PrimaryKey(nil, none, a)
	kb, errB := l.PrimaryKey(nil, none, b)
	return errA == nil && errB == nil && bytes.Equal(ka, kb)
}

// proveDeferrable fails where an index of a deferrable constraint, which was built as if it
// weren't unique, has two entries of a key.
func (b *build) proveDeferrable(ctx context.Context) error {
	for _, ix := range b.indexes {
		if ix.Deferrable {
			if err := b.proveUnique(ctx, ix); err != nil {
				return err
			}
		}
	}
	return nil
}

func (b *build) proveUnique(ctx context.Context, ix *catalog.Index) error {
	l := rowenc.NewLayout(b.target, ix)
	columns := columnsOf(ix)
	decoder, err := rowenc.NewDecoder(l, columns)
	if err != nil {
		return err
	}
	span := prefixOf(b.target.ID, ix.ID)
	var last []byte
	row, values := make([]types.Datum, len(b.target.Columns)), make([]types.Datum, len(columns))
	for span.Key != nil {
		// Entries that were written outside the transaction are newer than its snapshot, which does not move below
		// SERIALIZABLE.
		responses, err := b.env.Txn.Send(ctx, &txn.Batch{
			Requests: []kvpb.Request{{Kind: kvpb.Scan, Key: span.Key, EndKey: span.EndKey}},
			MaxKeys:  chunkRows, TargetBytes: chunkBytes, Latest: true,
		})
		if err != nil {
			return err
		}
		for _, kv := range responses[0].Rows {
			if err := decoder.Decode(kv.Key, kv.Value, values); err != nil {
				return err
			}
			if !ix.NullsNotDistinct && slices.ContainsFunc(values, func(d types.Datum) bool { return d.Null }) {
				continue
			}
			key, _, err := l.AppendPartialKey(nil, values)
			if err != nil {
				return err
			}
			if bytes.Equal(key, last) {
				for i, id := range columns {
					row[id-1] = values[i]
				}
				return b.duplicate(l, row)
			}
			last = key
		}
		span.Key = nil
		if responses[0].Resume != nil {
			span.Key = responses[0].Resume.Key
		}
	}
	return nil
}

// duplicate is PostgreSQL's error for rows that a unique index can't hold.
func (b *build) duplicate(l *rowenc.Layout, row []types.Datum) error {
	text, detail := "could not create unique index %q", "Key %s is duplicated."
	if b.inserts {
		text, detail = "duplicate key value violates unique constraint %q", "Key %s already exists."
	}
	e := pgerror.Newf(pgerror.UniqueViolation, text, l.Index.Name).
		WithDetail(detail, b.env.keyText(l.Table, columnsOf(l.Index), row, true))
	if !b.inserts && b.env.rights.Restricted(l.Table) {
		e.Detail = "Duplicate keys exist."
	}
	e.Schema, e.Table, e.Constraint = b.env.schemaName(l.Table.Schema), l.Table.Name, l.Index.Name
	return e
}

func columnsOf(ix *catalog.Index) []catalog.ColumnID {
	ids := make([]catalog.ColumnID, len(ix.Columns))
	for i := range ix.Columns {
		ids[i] = ix.Columns[i].Column
	}
	return ids
}

// keyText writes columns and their values as details of errors have them:
// (a, b)=(1, x), the names as identifiers where quoted.
func (env *Env) keyText(t *catalog.Table, columns []catalog.ColumnID, row []types.Datum, quoted bool) string {
	var names, values strings.Builder
	for i, id := range columns {
		if i > 0 {
			names.WriteString(", ")
			values.WriteString(", ")
		}
		c := t.Column(id)
		if quoted && c.Computed == "" {
			names.WriteString(quote(c.Name))
		} else {
			names.WriteString(c.Name)
		}
		if d := row[id-1]; d.Null {
			values.WriteString("null")
		} else {
			values.Write(types.AppendText(nil, env.Types, c.Type, d))
		}
	}
	return "(" + names.String() + ")=(" + values.String() + ")"
}

func (env *Env) schemaName(id catalog.ID) string {
	s, err := env.Catalog.SchemaByID(context.Background(), id)
	if err != nil || s == nil {
		return ""
	}
	return s.Name
}

// reservation is index ids that a build writes under in transactions of its
// own, and the job that clears them if the statement's does not commit.
type reservation struct {
	first catalog.IndexID
	job   int64
}

// reserve takes n index ids of a table for good. The table must not be locked
// yet by the transaction.
func (env *Env) reserve(ctx context.Context, t *catalog.Table, n int) (*reservation, error) {
	r := &reservation{}
	held := int64(0)
	err := env.Manager.Run(ctx, "reserve indexes", env.Catalog.Names(),
		func(ctx context.Context, x *catalog.Transaction) error {
			if held != 0 {
				env.Jobs.Release(ctx, held)
			}
			now, err := x.Reload(ctx, t.ID)
			if err != nil {
				return err
			}
			if now == nil {
				return catalog.UndefinedTable(catalog.Name{Object: t.Name})
			}
			now = catalog.Clone(now)
			r.first = now.NextIndex
			now.NextIndex += catalog.IndexID(n)
			if err := x.WriteBeside(ctx, now); err != nil {
				return err
			}
			p := clearPayload{Unseen: true}
			for i := range n {
				p.addIndex(t.ID, r.first+catalog.IndexID(i))
			}
			held, err = env.Jobs.CreateHeld(ctx, x.Txn(), clearJob, p)
			return err
		})
	if err != nil {
		if held != 0 {
			env.Jobs.Release(ctx, held)
		}
		return nil, err
	}
	r.job = held
	release := func(ctx context.Context) { env.Jobs.Release(ctx, held) }
	env.Catalog.OnRollback(release)
	env.Catalog.OnCommit(release)
	return r, nil
}

// keep makes what was written under the reservation stay when the transaction
// commits.
func (env *Env) keep(ctx context.Context, r *reservation) error {
	if r == nil {
		return nil
	}
	return env.Jobs.Finish(ctx, env.Txn, r.job)
}

// prefixOf returns the span of an index's keys.
func prefixOf(table catalog.ID, index catalog.IndexID) kvpb.Span {
	p := keys.Index(uint32(table), uint32(index))
	return kvpb.Span{Key: p, EndKey: keys.PrefixEnd(p)}
}
