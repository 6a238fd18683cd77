package schemachange

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/cairndb/cairn/kv/budget"
	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// indexBuild backfills indexes of a table from its existing rows.
type indexBuild struct {
	writer uint32 // the xmin of the rows of a new primary index
	env    *Env
	source *catalog.Table // describes the rows as they are stored now
	target *catalog.Table // describes the indexes to write
	// indexes are the indexes of target to write.
	indexes []*catalog.Index
	// transform converts a row of source into a row of target, which has at least as many columns. It returns an error
	// if the row violates a constraint. It is nil if the rows are the same.
	transform func(row []types.Datum) error
	derived   *exec.IndexEvaluator // evaluates index expressions and predicates; nil if there are none
	// concurrent is set if other transactions write the table during the build. They maintain the indexes, which are
	// WriteOnly.
	concurrent bool
	// separateTxns is set if each chunk uses its own transaction instead of the statement's.
	separateTxns bool
	// ingest is set if the entries are ingested as SSTables, outside any transaction. No transaction may read the
	// indexes. Other transactions may write them only if concurrent is set, and then the indexes must not be
	// recorded. See ingestUnique for unique ones.
	ingest bool
	// inserts is set if the build copies rows that the user is adding to the table, as in a bulk load. A duplicate key
	// is then reported with INSERT's error message instead of CREATE INDEX's.
	inserts bool
	// switchesPath is set if transform runs under the user's search path, but derived needs that of maintenance.
	switchesPath bool
}

// showIndexBuild lists a command in pg_stat_progress_create_index until the result is called.
func (env *Env) showIndexBuild(command string, concurrently bool, table catalog.ID) func() {
	if concurrently {
		command += " CONCURRENTLY"
	}
	outer := env.progress
	meter, end := env.session.BeginProgress(catalog.Progress{Command: command, Phase: "initializing", Relation: table})
	env.progress = meter
	return func() {
		env.progress = outer
		end()
	}
}

// assertConcurrent checks that the build can tolerate other transactions that write the table.
func (b *indexBuild) assertConcurrent() {
	if !b.separateTxns {
		invariants.Violated("a concurrent build for table %q runs in the statement's transaction", b.target.Name)
	}
	for _, ix := range b.indexes {
		if b.ingest && ix.Recorded {
			invariants.Violated("the recorded index %q is ingested while others write it", ix.Name)
		}
	}
}

// run writes the index entries of all rows.
func (b *indexBuild) run(ctx context.Context) error {
	if invariants.Enabled && b.concurrent {
		b.assertConcurrent()
	}
	b.env.progress.Update(func(p *catalog.Progress) {
		p.Phase, p.Relation, p.Rows = "building index", b.target.ID, 0
	})
	indexes := make([]*access.Index, len(b.indexes))
	for i, ix := range b.indexes {
		indexes[i] = access.NewIndex(b.target, ix)
		indexes[i].Writer = b.writer
	}
	if slices.ContainsFunc(b.indexes, func(ix *catalog.Index) bool { return b.target.ComputedColumnsOf(ix) != nil }) {
		var err error
		if b.derived, err = b.env.indexEvaluator(ctx, b.target); err != nil {
			return err
		}
		// The table's owner has chosen the expressions, so they must not run with the privileges of another user.
		actAs := b.env.session.ActAs
		if b.inserts || b.transform != nil {
			actAs = b.env.session.LoadAs
			b.switchesPath = !b.inserts && slices.ContainsFunc(b.target.ComputedColumns(), mayCallRoutines)
		}
		defer actAs(b.target.Owner)()
	}
	var wanted func(catalog.ColumnID) bool
	if b.transform == nil {
		var computed []*catalog.Column
		if b.derived != nil {
			computed = b.target.ComputedColumns()
		}
		wanted = func(id catalog.ColumnID) bool {
			return slices.ContainsFunc(indexes, func(l *access.Index) bool { return l.Contains(id) }) ||
				slices.ContainsFunc(computed, func(c *catalog.Column) bool { return slices.Contains(c.Uses, id) })
		}
	}
	s, err := b.env.newRowScanner(b.source, wanted)
	if err != nil {
		return err
	}
	defer b.env.session.Scanning(b.source)()
	if b.ingest {
		return b.load(ctx, s, indexes)
	}
	for !s.done() {
		if err := b.pace(ctx); err != nil {
			return err
		}
		var next []byte
		tried, count := false, 0
		work := func(ctx context.Context, t *txn.Txn) error {
			// A chunk must be retried if any of its rows is written meanwhile. On a busy table that happens to a large
			// chunk every time, so each retry halves the size.
			if tried {
				s.limit = max(s.limit/2, 1)
			}
			tried = true
			rows, n, err := s.chunk(ctx, t)
			if err != nil {
				return err
			}
			next, count = n, len(rows)
			return b.write(ctx, t, indexes, rows)
		}
		if b.separateTxns {
			err = b.env.tx.db.Run(ctx, txn.Options{Name: "build index"}, work)
		} else {
			if err = work(ctx, b.env.tx.kv); err == nil {
				b.env.tx.kv.Step()
			}
		}
		if err != nil {
			return err
		}
		b.env.progress.Add(count, 0)
		s.advance(next)
		s.limit = min(s.limit+s.limit/8+1, chunkRows)
	}
	return nil
}

// pace yields to foreground work, unless the build holds a lock for which that work may be waiting.
func (b *indexBuild) pace(ctx context.Context) error {
	if !b.concurrent {
		return nil
	}
	return b.env.session.Pace(ctx)
}

// convert turns a row of source into a row of target, including its computed columns.
func (b *indexBuild) convert(row []types.Datum) error {
	if b.transform != nil {
		if err := b.transform(row); err != nil {
			return err
		}
	}
	if b.switchesPath {
		defer b.env.session.ActAs(b.target.Owner)()
	}
	return b.derived.Row(row)
}

// mayCallRoutines reports whether an index expression uses any object of a user besides columns.
func mayCallRoutines(c *catalog.Column) bool {
	return slices.ContainsFunc(c.Computed.Uses(), func(a catalog.Address) bool {
		return a.Catalog != catalog.PgClass && a.ID >= catalog.FirstUserID
	})
}

// indexEvaluator returns an evaluator for a table's index expressions and partial index predicates.
func (env *Env) indexEvaluator(ctx context.Context, t *catalog.Table) (*exec.IndexEvaluator, error) {
	computed, err := bind.IndexExpressions(env.binder.storedContext(ctx), t)
	if err != nil {
		return nil, err
	}
	return exec.NewIndexEvaluator(ctx, env.execution(), t, computed)
}

// load ingests the index entries of all rows as SSTables.
func (b *indexBuild) load(ctx context.Context, s *rowScanner, indexes []*access.Index) error {
	loaders := make([]*indexLoader, len(indexes))
	// From this timestamp on, all writers maintain the indexes.
	begin := b.env.tx.db.Clock().Now()
	for i, x := range indexes {
		l := &indexLoader{index: x, packer: x.NewPacker(), types: b.env.types}
		if b.concurrent {
			l.loader = b.env.tx.db.NewBackfiller(begin, b.env.types.Budget)
		} else {
			l.loader = b.env.tx.db.NewLoader(b.env.types.Budget)
		}
		if x.LargePrefix() != nil {
			l.chunks = b.env.tx.db.NewLoader(b.env.types.Budget)
		}
		loaders[i] = l
		defer l.close()
	}
	row := make([]types.Datum, len(b.target.Columns))
	s.decoder.Chunks = rowenc.ChunksThrough(ctx, b.env.tx.db.ReadOnce)
	if !b.separateTxns {
		s.decoder.Chunks = rowenc.ChunksThrough(ctx, b.env.tx.kv.Send)
	}
	pages := b.readAhead(ctx, s)
	defer pages.close()
	for page := range pages.read {
		if page.err != nil {
			return page.err
		}
		if err := b.pace(ctx); err != nil {
			return err
		}
		for _, l := range loaders {
			l.readAt(page.at)
		}
		for i := range page.rows {
			for j := range row {
				row[j] = types.DNull
			}
			if err := s.decodeFirst(page.rows[i:], row); err != nil {
				return err
			}
			if err := b.convert(row); err != nil {
				return err
			}
			for _, l := range loaders {
				if err := l.add(ctx, row); err != nil {
					return b.loadFailed(l.index.Layout, err)
				}
			}
		}
		b.env.progress.Add(len(page.rows), 0)
		pages.free <- page.buffer
	}
	if !s.done() { // The reader stops without an error when ctx ends.
		return context.Cause(ctx)
	}
	for _, l := range loaders {
		if err := l.finish(ctx); err != nil {
			return b.loadFailed(l.index.Layout, err)
		}
	}
	return b.env.tx.kv.MoveToPresent(ctx)
}

// pages is a stream of a table's rows that a goroutine reads ahead of their consumer.
type pages struct {
	read   chan page
	free   chan *kvpb.Buffer // buffers that the consumer has finished with
	cancel context.CancelFunc
}

type page struct {
	rows   []kvpb.KeyValue
	buffer *kvpb.Buffer  // backs rows
	at     hlc.Timestamp // at or before the timestamp of the read
	err    error
}

// close stops the reading goroutine and waits for it.
func (p *pages) close() {
	p.cancel()
	for range p.read {
	}
}

// readAhead starts a goroutine that reads the remaining rows of s.
func (b *indexBuild) readAhead(ctx context.Context, s *rowScanner) *pages {
	ctx, cancel := context.WithCancel(ctx)
	// Three buffers let one page be read and one be queued while the third is processed.
	buffers := 3
	if !b.separateTxns && (b.derived != nil || b.transform != nil) {
		// An expression may call a function that uses the statement's transaction. With one buffer, the reader leaves
		// the transaction alone while a page is processed.
		buffers = 1
	}
	p := &pages{read: make(chan page, 1), free: make(chan *kvpb.Buffer, buffers), cancel: cancel}
	for range cap(p.free) {
		p.free <- new(kvpb.Buffer)
	}
	go func() {
		defer close(p.read)
		defer budget.Join(ctx)()
		for !s.done() {
			var next page
			select {
			case next.buffer = <-p.free:
			case <-ctx.Done():
				return
			}
			var from []byte
			read := func(ctx context.Context, t *txn.Txn) error {
				next.at = t.ReadTimestamp()
				return pgerror.Guard(func() (err error) {
					next.rows, from, err = s.fetch(ctx, t, next.buffer)
					return err
				})
			}
			if b.separateTxns {
				next.err = b.env.tx.db.Run(ctx, txn.Options{Name: "build index", ReadOnly: true}, read)
			} else {
				next.err = read(ctx, b.env.tx.kv)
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

// loadFailed converts a Loader's report of a duplicate key into a unique violation.
func (b *indexBuild) loadFailed(l *rowenc.Layout, err error) error {
	failed, ok := errors.AsType[*kvpb.ConditionFailedError](err)
	if !ok {
		return err
	}
	columns := l.Index.KeyColumnIDs()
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

// write writes the index entries of the rows through t, and checks unique indexes for duplicates.
func (b *indexBuild) write(ctx context.Context, t *txn.Txn, indexes []*access.Index, rows [][]types.Datum) error {
	rows, err := b.withoutRecord(ctx, t, indexes[0], rows)
	if err != nil {
		return err
	}
	batch := &txn.Batch{}
	check := &txn.Batch{} // reads the keys that must not exist yet
	type uniqueEntry struct {
		layout *rowenc.Layout
		row    []types.Datum
		value  []byte
	}
	var checked []uniqueEntry
	width := len(b.target.Columns)
	seen := map[string]bool{}
	for _, row := range rows {
		for len(row) < width {
			row = append(row, types.DNull)
		}
		if err := b.convert(row); err != nil {
			return err
		}
		for _, l := range indexes {
			if !l.HasEntryFor(row) {
				continue
			}
			var key, value []byte
			put := func(k, v []byte) error {
				key, value = bytes.Clone(k), bytes.Clone(v)
				batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Put, Key: key, Value: value})
				return nil
			}
			if err := l.Record(row, put); err != nil {
				return err
			}
			if err := l.Entries(b.env.types, row, put); err != nil {
				return err
			}
			if !l.MustBeUnique(row) {
				continue
			}
			if seen[string(key)] {
				return b.duplicate(l.Layout, row)
			}
			seen[string(key)] = true
			checked = append(checked, uniqueEntry{l.Layout, row, value})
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
			c := checked[i]
			if !b.concurrent || !sameRow(c.layout, responses[i].Value, c.value) {
				return b.duplicate(c.layout, c.row)
			}
		}
	}
	if len(batch.Requests) == 0 {
		return nil
	}
	_, err = t.Send(ctx, batch)
	return err
}

// withoutRecord leaves out the rows that a writer has recorded in x, which is the only index of a concurrent build.
// Their entries exist already, and computing them again might give others.
func (b *indexBuild) withoutRecord(
	ctx context.Context, t *txn.Txn, x *access.Index, rows [][]types.Datum,
) ([][]types.Datum, error) {
	if !b.concurrent || x.Records == nil {
		return rows, nil
	}
	batch := &txn.Batch{}
	for _, row := range rows {
		key, err := x.Records.Key(row)
		if err != nil {
			return nil, err
		}
		batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: key})
	}
	found, err := t.Send(ctx, batch)
	var missing [][]types.Datum
	for i := range found {
		if found[i].Value == nil {
			missing = append(missing, rows[i])
		}
	}
	return missing, err
}

// sameRow reports whether two entries with the same key in a unique index belong to the same row. That happens if a
// concurrent writer has indexed the row first.
func sameRow(l *rowenc.Layout, a, b []byte) bool {
	none := rowenc.NewLayout(l.Table, &l.Table.Primary)
	ka, errA := l.PrimaryKey(nil, none, a)
	kb, errB := l.PrimaryKey(nil, none, b)
	return errA == nil && errB == nil && bytes.Equal(ka, kb)
}

// validateConstraints checks the deferrable and exclusion constraints among the indexes, because writing their entries
// detects no violations.
func (b *indexBuild) validateConstraints(ctx context.Context) (err error) {
	for _, ix := range b.indexes {
		if ix.Exclusion != nil {
			err = b.validateExclusion(ctx, ix)
		} else if ix.Deferrable {
			err = b.validateUnique(ctx, ix)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (b *indexBuild) validateExclusion(ctx context.Context, ix *catalog.Index) error {
	env, t := b.env, b.target
	computed, err := bind.IndexExpressions(env.binder.storedContext(ctx), t)
	if err != nil {
		return err
	}
	defer env.session.ActAs(t.Owner)()
	checker, err := exec.NewExclusionChecker(ctx, env.execution(), t, ix, computed, true)
	if err != nil {
		return err
	}
	return checker.EachViolation(ctx, func(row, other []types.Datum) error {
		e := pgerror.Newf(pgerror.ExclusionViolation, "could not create exclusion constraint %q", ix.Name).
			WithDetail("Key %s conflicts with key %s.", env.keyText(t, ix.KeyColumnIDs(), row, true),
				env.keyText(t, ix.KeyColumnIDs(), other, true))
		if env.auth.rights.SubjectToRowSecurity(t) {
			e.Detail = "Key conflicts exist."
		}
		e.Schema, e.Table, e.Constraint = env.objects.schemaName(t.Schema), t.Name, ix.Name
		return e
	})
}

func (b *indexBuild) validateUnique(ctx context.Context, ix *catalog.Index) error {
	l := rowenc.NewLayout(b.target, ix)
	columns := ix.KeyColumnIDs()
	decoder, err := rowenc.NewDecoder(l, columns)
	if err != nil {
		return err
	}
	span := entrySpan(l)
	var last []byte
	row, values := make([]types.Datum, len(b.target.Columns)), make([]types.Datum, len(columns))
	for span.Key != nil {
		// Read the latest data, because entries that separate transactions or ingestion have written are newer than the
		// statement's snapshot, and below SERIALIZABLE that snapshot does not advance.
		responses, err := b.env.tx.kv.Send(ctx, &txn.Batch{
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

// duplicate returns PostgreSQL's error for a row that violates a unique index.
func (b *indexBuild) duplicate(l *rowenc.Layout, row []types.Datum) error {
	text, detail := "could not create unique index %q", "Key %s is duplicated."
	if b.inserts {
		text, detail = "duplicate key value violates unique constraint %q", "Key %s already exists."
	}
	e := pgerror.Newf(pgerror.UniqueViolation, text, l.Index.Name).
		WithDetail(detail, b.env.keyText(l.Table, l.Index.KeyColumnIDs(), row, true))
	if !b.inserts && b.env.auth.rights.SubjectToRowSecurity(l.Table) {
		e.Detail = "Duplicate keys exist."
	}
	e.Schema, e.Table, e.Constraint = b.env.objects.schemaName(l.Table.Schema), l.Table.Name, l.Index.Name
	return e
}

// keyText formats columns and their values for an error detail, for example "(a, b)=(1, x)". If quoted is set, the
// names are quoted as identifiers where necessary.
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
			values.Write(types.AppendText(nil, env.types, c.Type, d))
		}
	}
	return "(" + names.String() + ")=(" + values.String() + ")"
}

// indexSpan returns the span of an index's keys.
func indexSpan(t *catalog.Table, ix *catalog.Index) kvpb.Span {
	return prefixSpan(t.IndexPrefix(ix))
}

// largeValueSpan returns the span of the large values of a primary index.
func largeValueSpan(table catalog.ID, index catalog.IndexID) kvpb.Span {
	return prefixSpan(keys.LargeValues(uint32(table), uint32(index)))
}

func prefixSpan(prefix []byte) kvpb.Span {
	return kvpb.Span{Key: prefix, EndKey: keys.PrefixEnd(prefix)}
}

// entrySpan returns the span of an index's entries. Unlike indexSpan, it does not include the records of its rows.
func entrySpan(l *rowenc.Layout) kvpb.Span {
	return kvpb.Span{Key: l.Prefix(), EndKey: keys.PrefixEnd(l.Prefix())}
}
