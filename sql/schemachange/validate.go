package schemachange

import (
	"bytes"
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

func (env *Env) containsNull(t *catalog.Table, c *catalog.Column) error {
	e := pgerror.Newf(pgerror.NotNullViolation, "column %q of relation %q contains null values", c.Name, t.Name)
	e.Schema, e.Table, e.Column = env.objects.schemaName(t.Schema), t.Name, c.Name
	return e
}

// checkNotNull verifies that the columns of a locked table contain no NULLs.
func (env *Env) checkNotNull(ctx context.Context, t *catalog.Table, separate bool, columns ...*catalog.Column) error {
	return env.eachRow(ctx, t, separate, nil, func(rows [][]types.Datum, _ *txn.Txn) error {
		for _, row := range rows {
			for _, c := range columns {
				if row[c.ID-1].Null {
					return env.containsNull(t, c)
				}
			}
		}
		return nil
	})
}

// evaluator returns an evaluator for expressions over the rows of a table.
func (env *Env) evaluator(ctx context.Context, t *catalog.Table, expressions ...plan.Scalar) (*exec.Evaluator, error) {
	columns := make([]plan.ColumnID, len(t.Columns))
	columnTypes := make([]*types.T, len(t.Columns))
	for i := range t.Columns {
		columns[i], columnTypes[i] = plan.ColumnID(t.Columns[i].ID), t.Columns[i].Type
	}
	return exec.NewEvaluator(ctx, env.execution(), columns, columnTypes, expressions)
}

// checkRows verifies that the rows of a locked table satisfy a check constraint.
func (env *Env) checkRows(ctx context.Context, t *catalog.Table, separate bool, check *catalog.Check) error {
	b, err := env.binder.bindStored(ctx, t, check.Expr, types.Boolean, "check constraints")
	if err != nil {
		return err
	}
	e, err := env.evaluator(ctx, t, b.scalar)
	if err != nil {
		return err
	}
	return env.eachRow(ctx, t, separate, nil, func(rows [][]types.Datum, _ *txn.Txn) error {
		for _, row := range rows {
			out, err := e.Row(row)
			if err != nil {
				return err
			}
			if !out[0].Null && !out[0].Bool() {
				e := pgerror.Newf(pgerror.CheckViolation, "check constraint %q of relation %q is violated by some row",
					check.Name, t.Name)
				e.Schema, e.Table, e.Constraint = env.objects.schemaName(t.Schema), t.Name, check.Name
				return e
			}
		}
		return nil
	})
}

// checkForeignKey verifies that each row of t has its referenced row. Both tables must be locked.
func (env *Env) checkForeignKey(
	ctx context.Context, t *catalog.Table, separate bool, referenced *catalog.Table, f *catalog.ForeignKey,
) error {
	if referenced.IsPartitioned() {
		family, err := catalog.Family(ctx, env.catalog, referenced)
		for i := 1; err == nil && i < len(family); i++ {
			err = env.catalog.LockForSchemaChange(ctx, lock.ShareRowExclusive, family[i])
			// If the key leads back to t's own hierarchy, the statement may just have built the referenced index.
			separate = separate && family[i].ID != t.ID && env.tx.canUseSeparateTxns(family[i])
		}
		if err != nil {
			return err
		}
	}
	check, err := env.keyChecker(t, referenced, f)
	if err != nil {
		return err
	}
	return env.matchRows(ctx, t, separate, f, check)
}

// batchSender is txn.Txn.Send.
type batchSender func(context.Context, *txn.Batch) ([]kvpb.Response, error)

// keyMatcher looks up the rows that some rows reference, and returns an error for the first one that is wrong.
type keyMatcher func(ctx context.Context, rows [][]types.Datum, send batchSender) error

// matchRows passes all rows of t to the matcher of one of its foreign keys.
func (env *Env) matchRows(
	ctx context.Context, t *catalog.Table, separate bool, f *catalog.ForeignKey, match keyMatcher,
) error {
	return env.eachRow(ctx, t, separate, f.Columns,
		func(rows [][]types.Datum, x *txn.Txn) error { return match(ctx, rows, x.Send) })
}

// keyChecker returns a matcher whose error is 23503 for a row that lacks its referenced row.
func (env *Env) keyChecker(t, referenced *catalog.Table, f *catalog.ForeignKey) (keyMatcher, error) {
	violated := func(row []types.Datum) error {
		key := "Key"
		if env.auth.rights.MaySee(t, f.Columns...) {
			key += " " + env.keyText(t, f.Columns, row, false)
		}
		e := pgerror.Newf(pgerror.ForeignKeyViolation,
			"insert or update on table %q violates foreign key constraint %q", t.Name, f.Name).
			WithDetail("%s is not present in table %q.", key, referenced.Name)
		e.Schema, e.Table, e.Constraint = env.objects.schemaName(t.Schema), t.Name, f.Name
		return e
	}
	return env.newKeyMatcher(t, referenced, f, false, violated)
}

// newKeyMatcher returns a matcher that finds the first row of t that has a referenced row, if matched is set, or else
// the first that lacks one. It returns the error that violated returns for that row. It does not lock the partitions of
// the referenced table.
func (env *Env) newKeyMatcher(
	t, referenced *catalog.Table, f *catalog.ForeignKey, matched bool, violated func(row []types.Datum) error,
) (keyMatcher, error) {
	read := []*catalog.Table{referenced}
	if referenced.IsPartitioned() {
		read = env.catalog.AuditedMembers(referenced, catalog.ReadAccess)
	}
	for _, member := range read {
		if err := env.audit(member, catalog.ReadAccess); err != nil {
			return nil, err
		}
	}
	root, err := exec.NewKeyMapper(env.types, t, referenced, f)
	if err != nil {
		return nil, err
	}
	prefix, found := 0, foundKeys{}
	if !referenced.IsPartitioned() {
		prefix = len(referenced.IndexPrefix(referenced.Index(f.ReferencedIndex)))
	}
	return func(ctx context.Context, rows [][]types.Datum, send batchSender) error {
		batch := &txn.Batch{TargetBytes: chunkBytes, Coarse: true, Latest: env.catalog.ScansNewestRows(t.ID)}
		var asking [][]types.Datum
		values := make([]types.Datum, len(f.Columns))
		for _, row := range rows {
			nulls := 0
			for i, id := range f.Columns {
				values[i] = row[id-1]
				if values[i].Null {
					nulls++
				}
			}
			if nulls > 0 {
				if f.MatchFull && !matched && nulls < len(f.Columns) {
					e := pgerror.Newf(pgerror.ForeignKeyViolation,
						"insert or update on table %q violates foreign key constraint %q", t.Name, f.Name).
						WithDetail("MATCH FULL does not allow mixing of null and nonnull key values.")
					e.Schema, e.Table, e.Constraint = env.objects.schemaName(t.Schema), t.Name, f.Name
					return e
				}
				continue
			}
			var key []byte
			mapper, err := root.Referenced(ctx, env.catalog, values)
			if mapper != nil {
				key, err = mapper.ReferencedKey(values)
			}
			if err != nil {
				return err
			}
			if key == nil && !matched {
				return violated(row)
			}
			if key == nil || found.has(key[prefix:]) {
				continue
			}
			if n := len(asking); n > 0 && bytes.Equal(batch.Requests[n-1].Key, key) { // The previous row asks for it.
				continue
			}
			asking = append(asking, row)
			batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: key})
		}
		if len(asking) == 0 {
			return nil
		}
		responses, err := send(ctx, batch)
		if err != nil {
			return err
		}
		for i := range responses {
			if (responses[i].Value != nil) == matched {
				return violated(asking[i])
			}
			found.add(batch.Requests[i].Key[prefix:])
		}
		return nil
	}, nil
}

// foundKeys caches short keys that are known to exist in a locked table, because most keys are referenced many times.
type foundKeys map[shortKey]struct{}

// shortKey is a key padded with zeros. That is unambiguous because no key of an index is a prefix of another.
type shortKey [20]byte

// maxFoundKeys bounds foundKeys at about 40 MiB.
const maxFoundKeys = 1 << 20

func (f foundKeys) has(key []byte) bool {
	var short shortKey
	fits := copy(short[:], key) == len(key)
	_, found := f[short]
	return fits && found
}

func (f foundKeys) add(key []byte) {
	var short shortKey
	if copy(short[:], key) == len(key) && len(f) < maxFoundKeys {
		f[short] = struct{}{}
	}
}
