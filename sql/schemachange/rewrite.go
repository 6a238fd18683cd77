package schemachange

import (
	"context"

	"github.com/cairndb/cairn/kv/hlc"
	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// assignNewIndexIDs gives all indexes of a table new IDs, and schedules the deletion of the data under the old ones.
// That leaves the table empty, for TRUNCATE or for a rewrite to fill. The IDs come from the reservation r unless it is
// nil. Indexes that are not public are removed, which makes their builds start again.
func (env *Env) assignNewIndexIDs(ctx context.Context, t *catalog.Table, r *reservation) error {
	next := t.NextIndex
	if r != nil {
		next = r.first
	}
	var old clearPayload
	old.addLargeValues(t.ID, t.Primary.ID)
	take := func(ix *catalog.Index) {
		old.addIndex(t, ix.ID)
		ix.ID, ix.Columns = next, t.WithKeysOf(env.tx.db.Version(), ix.Columns...)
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
	if err := env.objects.moveReferences(ctx, t, moved); err != nil {
		return err
	}
	if err := env.copySplits(ctx, t, moved); err != nil {
		return err
	}
	return env.cleanup.clearLater(ctx, old)
}

// rewrite copies all rows of a locked table from the indexes of old to those of t, which must have unused IDs.
func (env *Env) rewrite(
	ctx context.Context, old, t *catalog.Table, r *reservation, transform func(row []types.Datum) error,
) error {
	if invariants.Enabled && t.Primary.ID == old.Primary.ID {
		invariants.Violated("table %q is rewritten into the index that holds its rows", t.Name)
	}
	if err := env.audit(old, catalog.WriteAccess); err != nil {
		return err
	}
	b := indexBuild{
		env: env, source: old, target: t, indexes: []*catalog.Index{&t.Primary}, separateTxns: r != nil,
		ingest: r != nil && env.tx.canLoad(),
	}
	for i := range t.Indexes {
		b.indexes = append(b.indexes, &t.Indexes[i])
	}
	if session := env.types.Session(); session != nil {
		id, err := session.TransactionID(ctx)
		if err != nil {
			return err
		}
		b.writer = uint32(id)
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
	if err := b.validateConstraints(ctx); err != nil {
		return err
	}
	return env.cleanup.keepReservation(ctx, r)
}

func requiredColumns(t *catalog.Table) (required []*catalog.Column) {
	for _, c := range t.StoredColumns() {
		if c.NotNull {
			required = append(required, c)
		}
	}
	return required
}

// numbering assigns the values of a new sequence, or new row IDs, to existing rows.
type numbering struct {
	column   catalog.ColumnID
	sequence *catalog.Sequence
	decimal  bool // the column has type numeric
}

// numbers returns the numberings for new serial and identity columns and for a new hidden row ID.
func (a *alteration) numbers(columns []catalog.ColumnID) (numbers []numbering) {
	for _, id := range columns {
		n := numbering{column: id, decimal: a.table.Column(id).Type.Family == types.DecimalFamily}
		if owned := a.table.Column(id).OwnedSequence; owned != 0 {
			for _, q := range a.sequences {
				if q.ID == owned {
					n.sequence = q
				}
			}
		}
		numbers = append(numbers, n)
	}
	return numbers
}

// next returns the value for the next row. It advances the sequence by changing its Base, which is safe because the
// sequence has not been stored yet.
func (n *numbering) next(clock *hlc.Clock) (types.Datum, error) {
	if n.sequence == nil {
		return types.Int(catalog.NextRowID(clock)), nil
	}
	q := n.sequence
	value := q.Base + q.Increment
	if value > q.Max || value < q.Min {
		which, limit := "maximum", q.Max
		if q.Increment < 0 {
			which, limit = "minimum", q.Min
		}
		return types.Datum{}, pgerror.Newf(pgerror.SequenceLimitExceeded,
			"nextval: reached %s value of sequence %q (%d)", which, q.Name, limit)
	}
	q.Base = value
	if n.decimal {
		return types.Decimal(types.NumericFromInt(value)), nil
	}
	return types.Int(value), nil
}
