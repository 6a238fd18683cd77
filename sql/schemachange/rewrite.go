package schemachange

import (
	"bytes"
	"context"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// renumber gives all indexes of a table new IDs, taken from the reservation if there is one, and schedules the deletion
// of the old data. Indexes that are not public are removed, which makes their builds start again.
func (env *Env) renumber(ctx context.Context, t *catalog.Table, r *reservation) error {
	next := t.NextIndex
	if r != nil {
		next = r.first
	}
	var old clearPayload
	take := func(ix *catalog.Index) {
		old.addIndex(t.ID, ix.ID)
		ix.ID = next
		next++
	}
	moved := map[catalog.IndexID]catalog.IndexID{}
	before := t.Primary.ID
	take(&t.Primary)
	moved[before] = t.Primary.ID
	t.RemoveIndexes(func(ix *catalog.Index) bool { return ix.State != catalog.Public })
	for i := range t.Indexes {
		before := t.Indexes[i].ID
		take(&t.Indexes[i])
		moved[before] = t.Indexes[i].ID
	}
	t.NextIndex = max(t.NextIndex, next)
	if err := env.moveReferences(ctx, t, moved); err != nil {
		return err
	}
	return env.clearLater(ctx, old)
}

// moveReferences updates the foreign keys that reference t's indexes with the new index IDs.
func (env *Env) moveReferences(ctx context.Context, t *catalog.Table, moved map[catalog.IndexID]catalog.IndexID) error {
	for i := range t.ReferencedBy {
		f := &t.ReferencedBy[i]
		id, ok := moved[f.ReferencedIndex]
		if !ok {
			continue
		}
		f.ReferencedIndex = id
		if f.Table == t.ID {
			for j := range t.ForeignKeys {
				if t.ForeignKeys[j].OID == f.OID {
					t.ForeignKeys[j].ReferencedIndex = id
				}
			}
			continue
		}
		r, err := env.Catalog.TableByID(ctx, f.Table)
		if err != nil {
			return err
		}
		other, err := env.lockTableIn(ctx, catalog.ShareRowExclusive, r)
		if err != nil {
			return err
		}
		for j := range other.ForeignKeys {
			if other.ForeignKeys[j].OID == f.OID {
				other.ForeignKeys[j].ReferencedIndex = id
			}
		}
		if err := env.Catalog.Write(ctx, other); err != nil {
			return err
		}
	}
	return nil
}

// rewrite copies all rows of a locked table from the indexes of old to those of t, which must have unused IDs.
func (env *Env) rewrite(
	ctx context.Context, old, t *catalog.Table, r *reservation, transform func(row []types.Datum) error,
) error {
	b := indexBuild{
		env: env, source: old, target: t, indexes: []*catalog.Index{&t.Primary}, separateTxns: r != nil,
		ingest: r != nil && env.canLoad(),
	}
	for i := range t.Indexes {
		b.indexes = append(b.indexes, &t.Indexes[i])
	}
	required := requiredColumns(t)
	b.transform = func(row []types.Datum) error {
		if transform != nil {
			if err := transform(row); err != nil {
				return err
			}
		}
		for _, c := range required {
			if row[c.ID-1].Null {
				return env.containsNull(t, c)
			}
		}
		return nil
	}
	if err := b.run(ctx); err != nil {
		return err
	}
	if err := b.validateDeferrable(ctx); err != nil {
		return err
	}
	return env.keepReservation(ctx, r)
}

func requiredColumns(t *catalog.Table) (required []*catalog.Column) {
	for _, c := range t.StoredColumns() {
		if c.NotNull {
			required = append(required, c)
		}
	}
	return required
}

func (env *Env) containsNull(t *catalog.Table, c *catalog.Column) error {
	e := pgerror.Newf(pgerror.NotNullViolation, "column %q of relation %q contains null values", c.Name, t.Name)
	e.Schema, e.Table, e.Column = env.schemaName(t.Schema), t.Name, c.Name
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
	b, err := env.bindStored(ctx, t, check.Expr, types.Boolean, "check constraints")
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
				e.Schema, e.Table, e.Constraint = env.schemaName(t.Schema), t.Name, check.Name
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
	mapper, err := exec.NewKeyMapper(env.Types, t, referenced, f)
	if err != nil {
		return err
	}
	prefix := len(indexSpan(referenced.ID, f.ReferencedIndex).Key)
	violated := func(row []types.Datum) error {
		key := "Key"
		if env.rights.MaySee(t, f.Columns...) {
			key += " " + env.keyText(t, f.Columns, row, false)
		}
		e := pgerror.Newf(pgerror.ForeignKeyViolation,
			"insert or update on table %q violates foreign key constraint %q", t.Name, f.Name).
			WithDetail("%s is not present in table %q.", key, referenced.Name)
		e.Schema, e.Table, e.Constraint = env.schemaName(t.Schema), t.Name, f.Name
		return e
	}
	found := foundKeys{}
	return env.eachRow(ctx, t, separate, f.Columns, func(rows [][]types.Datum, x *txn.Txn) error {
		batch := &txn.Batch{TargetBytes: chunkBytes, Coarse: true}
		var asking [][]types.Datum
		values := make([]types.Datum, len(f.Columns))
		for _, row := range rows {
			nulls := 0
			for i, id := range f.Columns {
				if values[i] = row[id-1]; values[i].Null {
					nulls++
				}
			}
			if nulls > 0 {
				if f.MatchFull && nulls < len(f.Columns) {
					e := pgerror.Newf(pgerror.ForeignKeyViolation,
						"insert or update on table %q violates foreign key constraint %q", t.Name, f.Name).
						WithDetail("MATCH FULL does not allow mixing of null and nonnull key values.")
					e.Schema, e.Table, e.Constraint = env.schemaName(t.Schema), t.Name, f.Name
					return e
				}
				continue
			}
			key, err := mapper.ReferencedKey(values)
			if err != nil {
				return err
			}
			if key == nil {
				return violated(row)
			}
			if n := len(asking); found.has(key[prefix:]) || n > 0 && bytes.Equal(batch.Requests[n-1].Key, key) {
				continue
			}
			asking = append(asking, row)
			batch.Requests = append(batch.Requests, kvpb.Request{Kind: kvpb.Get, Key: key})
		}
		if len(asking) == 0 {
			return nil
		}
		responses, err := x.Send(ctx, batch)
		if err != nil {
			return err
		}
		for i := range responses {
			if responses[i].Value == nil {
				return violated(asking[i])
			}
			found.add(batch.Requests[i].Key[prefix:])
		}
		return nil
	})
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
