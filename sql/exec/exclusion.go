package exec

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cairndb/cairn/kv/faultinject"
	"github.com/cairndb/cairn/kv/keys"
	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// Conflicting rows of an exclusion constraint have no key in common that their writers could lock. Instead, a writer
// first locks the keys of its index entries, and then searches the latest committed data for conflicts, waiting for any
// locked entry that could be one. Of two writers with conflicting rows, at least the later therefore sees the other,
// whatever their isolation levels. If both lock before either searches, they wait for each other, and one fails with
// 40P01, as can happen in PostgreSQL.

// ExclusionChecker searches for the rows that violate an exclusion constraint. It is not safe for concurrent use.
type ExclusionChecker struct {
	rt      *runtime
	table   *catalog.Table
	index   *access.Index
	primary *rowenc.Layout
	decoder *rowDecoder
	stored  []catalog.ColumnID // the columns that decoder yields
	exprs   *IndexEvaluator
	// operators has the constraint's operator for each key column.
	operators []*types.Bound
	// latest makes the checker read the latest committed data instead of the transaction's snapshot.
	latest bool
	// expired is nil unless the table has a TTL.
	expired *expiredRows
}

// NewExclusionChecker returns a checker for the constraint whose index is ix. computed is the result of
// bind.IndexExpressions. If latest is set, the checker reads the latest committed data instead of the snapshot of
// env.Txn.
func NewExclusionChecker(
	ctx context.Context, env *Env, t *catalog.Table, ix *catalog.Index, computed []plan.ColumnValue, latest bool,
) (*ExclusionChecker, error) {
	c, err := newExclusionChecker(standaloneRuntime(ctx, env), t, ix, computed)
	if err == nil {
		c.latest = latest
	}
	return c, err
}

func newExclusionChecker(
	rt *runtime, t *catalog.Table, ix *catalog.Index, computed []plan.ColumnValue,
) (c *ExclusionChecker, err error) {
	c = &ExclusionChecker{
		rt: rt, table: t, index: access.NewIndex(t, ix), primary: rowenc.NewLayout(t, &t.Primary), latest: true,
	}
	if c.expired, err = newExpiredRows(rt, t); err != nil {
		return nil, err
	}
	for _, column := range t.StoredColumns() {
		if t.Primary.IsKeyColumn(column.ID) || t.UsesColumn(ix, column.ID) ||
			(c.expired != nil && c.expired.expiry.Column == column.ID) {
			c.stored = append(c.stored, column.ID)
		}
	}
	if c.decoder, err = rt.newDecoder(c.primary, c.stored); err != nil {
		return nil, err
	}
	if c.operators, err = access.ExclusionOperators(t, ix); err != nil {
		return nil, err
	}
	computed = slices.DeleteFunc(slices.Clone(computed), func(v plan.ColumnValue) bool {
		return v.Column != ix.Predicate && !ix.IsKeyColumn(v.Column)
	})
	c.exprs, err = NewIndexEvaluator(rt.ctx, rt.env, t, computed)
	return c, err
}

// storedRow is a row with its key in the primary index.
type storedRow struct {
	key    []byte
	values []types.Datum
}

// decode returns a row with the values from which its index entries were made. latest says how the row was read.
func (c *ExclusionChecker) decode(ctx context.Context, key, value []byte, latest bool) (storedRow, error) {
	row, values := slices.Repeat([]types.Datum{types.DNull}, len(c.table.Columns)), make([]types.Datum, len(c.stored))
	if err := c.decoder.Decode(key, value, values); err != nil {
		return storedRow{}, err
	}
	for i, id := range c.stored {
		row[id-1] = values[i]
	}
	if records := c.index.Records; records != nil {
		recordKey, err := records.Key(row)
		if err != nil {
			return storedRow{}, err
		}
		found, err := c.send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: recordKey}}}, latest)
		if err != nil {
			return storedRow{}, lockError(err, c.table)
		}
		// A record is missing if the row is outside a partial index, or if the index is newer than what was read.
		if ix := c.index.Index; found[0].Value != nil || (ix.Predicate != 0 && ix.State == catalog.Public) {
			return storedRow{key, row}, records.Decode(recordKey, found[0].Value, row)
		}
	}
	return storedRow{key, row}, c.exprs.StoredRow(row)
}

// send sends a batch of reads of the snapshot or, if latest is set, of the latest data. The latter wait for the writers
// of the keys, unlike ordinary reads. They take no part in the validation of a SERIALIZABLE transaction, because a row
// that a later writer adds is for that writer to check.
func (c *ExclusionChecker) send(ctx context.Context, b *txn.Batch, latest bool) ([]kvpb.Response, error) {
	b.Latest, b.Untracked, b.AllWrites, b.LockTimeout = latest, latest, true, c.rt.env.LockTimeout
	b.Mode = kvpb.ModePlain
	if latest {
		b.Mode = kvpb.ModeProbe
		for i := range b.Requests {
			b.Requests[i].Lock = kvpb.LockShare
		}
	}
	return c.rt.send(ctx, b)
}

// get reads a row as send does. The key of the result is nil if the row does not exist.
func (c *ExclusionChecker) get(ctx context.Context, key []byte, latest bool) (storedRow, error) {
	found, err := c.send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key}}}, latest)
	if err != nil || found[0].Value == nil {
		return storedRow{}, lockError(err, c.table)
	}
	return c.decode(ctx, key, found[0].Value, latest)
}

// errConflictFound ends a search early.
var errConflictFound = errors.New("a conflicting row was found")

// scan calls visit for each entry of the spans whose term can match. A span without an access.Span is part of the
// primary index. scan waits for the locks of other transactions on such entries, but skips those on others.
func (c *ExclusionChecker) scan(
	ctx context.Context, spans []postingSpan, visit func(rowKey, rowValue []byte) error,
) error {
	for len(spans) > 0 {
		sent := spans[:min(len(spans), maxScans)]
		batch := &txn.Batch{MaxKeys: firstPageRows, TargetBytes: pageBytes, Wait: kvpb.WaitError}
		for _, s := range sent {
			batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Scan, Key: s.start, EndKey: s.end})
		}
		responses, err := c.send(ctx, batch, c.latest)
		if locked, ok := errors.AsType[*kvpb.LockNotAvailableError](err); ok {
			spans, err = c.passLock(ctx, spans, locked.Key)
		}
		if err != nil {
			return err
		}
		for i := range responses {
			for _, entry := range responses[i].Rows {
				if err := c.visitEntry(sent[i], entry, visit); err != nil {
					return err
				}
			}
		}
		spans = unreadSpans(spans, responses)
	}
	return ctx.Err()
}

func (c *ExclusionChecker) visitEntry(s postingSpan, entry kvpb.KeyValue, visit func(key, value []byte) error) error {
	if s.Span == nil {
		return visit(entry.Key, entry.Value)
	}
	row, err := s.Row(entry.Key)
	if row == nil {
		return err
	}
	return visit(slices.Concat(c.primary.Prefix(), row), nil)
}

// passLock deals with another transaction's lock on a key of the spans. It waits for that transaction if the entry
// can match. Otherwise, and for the key of a term that lockTerms has locked, it returns the spans without the key.
func (c *ExclusionChecker) passLock(ctx context.Context, spans []postingSpan, key []byte) ([]postingSpan, error) {
	for i, s := range spans {
		if s.Span == nil || bytes.Compare(key, s.start) < 0 || bytes.Compare(key, s.end) >= 0 {
			continue
		}
		if row, err := s.Row(key); len(row) > 0 || err != nil {
			break
		}
		around := []postingSpan{{s.Span, keySpan{s.start, key}}, {s.Span, keySpan{keys.Next(key), s.end}}}
		return slices.Replace(spans, i, i+1,
			slices.DeleteFunc(around, func(s postingSpan) bool { return bytes.Compare(s.start, s.end) >= 0 })...), nil
	}
	_, err := c.send(ctx, &txn.Batch{Requests: []kvpb.Request{{Kind: kvpb.Get, Key: key}}}, true)
	return spans, lockError(err, c.table)
}

func (c *ExclusionChecker) allRows() []postingSpan {
	return []postingSpan{{keySpan: keySpan{c.primary.Prefix(), keys.PrefixEnd(c.primary.Prefix())}}}
}

// findConflict returns a row that conflicts with the given one, whose key is nil if there is none. It ignores the rows
// for whose key ignore returns true.
func (c *ExclusionChecker) findConflict(
	ctx context.Context, row []types.Datum, ignore func(key []byte) bool,
) (other storedRow, err error) {
	if !c.index.CanConflict(row) {
		return storedRow{}, nil
	}
	found, all, err := c.index.Conflicts(c.rt.env.Types, row)
	if err != nil {
		return storedRow{}, err
	}
	spans := make([]postingSpan, len(found))
	for i := range found {
		spans[i] = postingSpanOf(&found[i])
	}
	if all {
		spans = c.allRows()
	}
	err = c.scan(ctx, spans, func(key, value []byte) (err error) {
		switch {
		case ignore(key):
			return nil
		case value == nil:
			other, err = c.get(ctx, key, c.latest)
		default:
			other, err = c.decode(ctx, key, value, c.latest)
		}
		if err != nil || other.key == nil {
			return err
		}
		return c.compare(other.values, row)
	})
	if err == errConflictFound {
		return other, nil
	}
	return storedRow{}, err
}

// compare returns errConflictFound if all of the constraint's operators are true for two rows.
func (c *ExclusionChecker) compare(a, b []types.Datum) error {
	if !c.index.CanConflict(a) {
		return nil
	}
	for i, key := range c.index.Index.Columns {
		result, err := c.operators[i].Eval(c.rt.env.Types, []types.Datum{a[key.Column-1], b[key.Column-1]})
		if err != nil || result.Null || !result.Bool() {
			return err
		}
	}
	return errConflictFound
}

// EachViolation calls report for each row that conflicts with a row that follows it in the primary index, and stops at
// the first error. In both rows, the column with ID n is at position n-1, but only those of the primary key and of the
// constraint are set.
func (c *ExclusionChecker) EachViolation(ctx context.Context, report func(row, other []types.Datum) error) error {
	return c.scan(ctx, c.allRows(), func(key, value []byte) error {
		row, err := c.decode(ctx, key, value, c.latest)
		if err != nil {
			return err
		}
		other, err := c.findConflict(ctx, row.values, func(other []byte) bool { return bytes.Compare(other, key) <= 0 })
		if other.key == nil {
			return err
		}
		return report(row.values, other.values)
	})
}

// fewExclusionRows is the number of rows up to which a check takes steps to avoid deadlocks and needless writes.
const fewExclusionRows = 16

// lockTerms locks the first term of each row, although no value is stored under that key. Writers of equal values then
// take turns, instead of waiting for each other's entries.
func (c *ExclusionChecker) lockTerms(ctx context.Context, rows ...[]types.Datum) error {
	var terms [][]byte
	for _, row := range rows {
		if !c.index.CanConflict(row) {
			continue
		}
		term, err := c.index.FirstTerm(c.rt.env.Types, row)
		if err != nil {
			return err
		}
		terms = append(terms, term)
	}
	return c.lock(ctx, terms, kvpb.LockUpdate)
}

// checkExclusion checks the rows whose primary keys are in a list, and fails with 23P01 if one conflicts with another.
func (k *keyChecks) checkExclusion(ctx context.Context, l *keyList) error {
	if faultinject.Broken(faultinject.UniqueChecked) {
		return nil
	}
	computed, err := k.computedColumns(ctx, l.table)
	if err != nil {
		return err
	}
	c, err := newExclusionChecker(k.rt, l.table, l.unique, computed)
	if err != nil {
		return err
	}
	rowKeys, err := mapKeys(func(values []types.Datum) ([]byte, error) {
		key, _, err := c.primary.AppendPartialKey(nil, values)
		return key, err
	}, l.keys)
	if err != nil {
		return err
	}
	positions := make(map[string]int, len(rowKeys))
	for i, key := range rowKeys {
		positions[string(key)] = i + 1
	}
	for part := range slices.Chunk(rowKeys, maxScans) {
		if err := c.checkRows(ctx, part, positions); err != nil {
			return err
		}
	}
	return nil
}

// checkRows checks the current versions of some rows. If two rows with positions conflict, it blames the later, as
// PostgreSQL does.
func (c *ExclusionChecker) checkRows(ctx context.Context, rowKeys [][]byte, positions map[string]int) error {
	var rows []storedRow
	var locks [][]byte
	for _, key := range rowKeys {
		row, err := c.get(ctx, key, false)
		if err == nil && row.key != nil {
			rows = append(rows, row)
			locks, err = c.appendEntryKeys(append(locks, key), row.values)
		}
		if err != nil {
			return err
		}
	}
	for i := 0; len(positions) <= fewExclusionRows && i < len(rows); i++ {
		if err := c.lockTerms(ctx, rows[i].values); err != nil {
			return err
		}
		if err := c.checkRow(ctx, rows[i], positions); err != nil {
			return err
		}
	}
	if err := c.lock(ctx, locks, kvpb.LockNoKeyUpdate); err != nil {
		return err
	}
	for _, row := range rows {
		if err := c.checkRow(ctx, row, positions); err != nil {
			return err
		}
	}
	return nil
}

func (c *ExclusionChecker) checkRow(ctx context.Context, row storedRow, positions map[string]int) error {
	own := positions[string(row.key)]
	other, err := c.findLiveConflict(ctx, row.values,
		func(other []byte) bool { return positions[string(other)] >= own })
	if err != nil || other.key == nil {
		return err
	}
	return c.violation(ctx, row.values, other.values)
}

// appendEntryKeys appends the keys of a row's entries in the constraint's index.
func (c *ExclusionChecker) appendEntryKeys(keys [][]byte, row []types.Datum) ([][]byte, error) {
	if !c.index.CanConflict(row) {
		return keys, nil
	}
	err := c.index.Entries(c.rt.env.Types, row, func(key, _ []byte) error {
		keys = append(keys, bytes.Clone(key))
		return nil
	})
	return keys, err
}

func (c *ExclusionChecker) lock(ctx context.Context, keys [][]byte, strength kvpb.LockStrength) error {
	slices.SortFunc(keys, bytes.Compare)
	return (&keyChecks{rt: c.rt}).get(ctx, c.table, keys, strength, ignoreKey)
}

func (c *ExclusionChecker) violation(ctx context.Context, row, other []types.Datum) error {
	ix, rt := c.index.Index, c.rt
	columns := ix.KeyColumnIDs()
	e := pgerror.Newf(pgerror.ExclusionViolation, "conflicting key value violates exclusion constraint %q", ix.Name)
	e.Detail = "Key conflicts with existing key."
	if rt.maySee(ctx, c.table, columns...) {
		names := columnNames(c.table, columns, true)
		e.Detail = fmt.Sprintf("Key (%s)=(%s) conflicts with existing key (%s)=(%s).", names,
			valueTexts(rt, c.table, columns, valuesOf(row, columns)), names,
			valueTexts(rt, c.table, columns, valuesOf(other, columns)))
	}
	return withObjectNames(ctx, rt, e, c.table, ix.Name)
}

// addExclusion queues the check of a new or changed row against an exclusion constraint.
func (k *keyChecks) addExclusion(t *catalog.Table, x *access.Index, row []types.Datum) error {
	if !x.Index.Constraint || !x.CanConflict(row) {
		return nil
	}
	return k.addToIndexList(t, x.Index, row)
}

// conflictsByExclusion reports whether a row that ON CONFLICT DO NOTHING proposes conflicts with another under one of
// the exclusion constraints among the arbiters. If not, it has locked the row's entries in their indexes, so no
// conflicting row can be committed before this transaction ends.
func (u *upsert) conflictsByExclusion(ctx context.Context, row []types.Datum) (bool, error) {
	if len(u.exclusions) == 0 {
		return false, nil
	}
	w, x := u.writer, u.rt.env.Txn
	if err := w.flush(ctx); err != nil {
		return false, err
	}
	if err := w.indexExprs.Row(row); err != nil {
		return false, err
	}
	checkers := make([]*ExclusionChecker, len(u.exclusions))
	for i, ix := range u.exclusions {
		var err error
		if checkers[i], err = newExclusionChecker(u.rt, u.table, ix, u.computed); err != nil {
			return false, err
		}
		if err := checkers[i].lockTerms(ctx, row); err != nil {
			return false, err
		}
	}
	// A row that has expired for good will not be written, so it must get no entries.
	if found, err := conflictsWithAny(ctx, checkers, row); found || err != nil || w.expired.includesForGood(row) {
		return found, err
	}
	found := false
	err := x.LockTentatively(ctx, func() (entries [][]byte, err error) {
		for _, c := range checkers {
			if entries, err = c.appendEntryKeys(entries, row); err != nil {
				return nil, err
			}
		}
		if err := checkers[0].lock(ctx, entries, kvpb.LockNoKeyUpdate); err != nil {
			return nil, err
		}
		if found, err = conflictsWithAny(ctx, checkers, row); !found {
			return nil, err
		}
		return entries, err
	})
	return found, err
}

// conflictsWithAny reports whether a row that has not been inserted conflicts with one that has. Above READ COMMITTED,
// it fails with 40001 if the transaction's snapshot does not show the conflict.
func conflictsWithAny(ctx context.Context, checkers []*ExclusionChecker, row []types.Datum) (bool, error) {
	for _, c := range checkers {
		other, err := c.findLiveConflict(ctx, row, func([]byte) bool { return false })
		if err != nil {
			return false, err
		}
		if other.key == nil {
			continue
		}
		if c.rt.env.Isolation == kvpb.ReadCommitted {
			return true, nil
		}
		if other, err = c.get(ctx, other.key, false); err == nil && other.key != nil {
			err = c.compare(other.values, row)
		}
		switch err {
		case errConflictFound:
			return true, nil
		case nil:
			return false, pgerror.New(pgerror.SerializationFailure,
				"could not serialize access due to concurrent update")
		}
		return false, err
	}
	return false, nil
}
