package exec

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/partition"
	"github.com/cairndb/cairn/sql/types"
)

// partitionKey computes the key of a partitioned table from the rows of any table in its hierarchy.
type partitionKey struct {
	table *catalog.Table
	// ordinals has the position in the row of each key column, or -1 for the next result of expressions.
	ordinals    []int
	expressions *Evaluator
	values      []types.Datum
}

// newPartitionKey returns the key of t for rows that have the layout of the table rows.
func newPartitionKey(ctx context.Context, env *Env, t, rows *catalog.Table) (_ *partitionKey, err error) {
	k := &partitionKey{table: t, values: make([]types.Datum, len(t.Partitioning.Key))}
	var expressions []plan.Scalar
	for _, c := range t.Partitioning.Key {
		k.ordinals = append(k.ordinals, int(rows.ColumnLike(t, c.Column))-1)
		if text := t.Column(c.Column).Computed; text != "" {
			e, err := env.BindExpression(ctx, rows, text.For(rows, t), nil)
			if err != nil {
				return nil, err
			}
			expressions = append(expressions, e)
		}
	}
	if expressions != nil {
		k.expressions, err = NewEvaluator(ctx, env, firstColumnIDs(len(rows.Columns)), columnTypes(rows), expressions)
	}
	return k, err
}

// find returns the partition for a row, or 0 if there is none. It leaves the row's key in k.values.
func (k *partitionKey) find(ctx context.Context, env *Env, row []types.Datum) (_ catalog.ID, err error) {
	var computed []types.Datum
	if e := k.expressions; e != nil {
		e.rt.env, e.rt.ctx = env, ctx
		if computed, err = e.Row(row); err != nil {
			return 0, err
		}
	}
	for i, o := range k.ordinals {
		if o >= 0 {
			k.values[i] = row[o]
		} else {
			k.values[i], computed = computed[0], computed[1:]
		}
	}
	return partition.Find(env.Types, k.table, k.values)
}

// noPartition returns error 23514 for the row for which find has returned 0.
func (k *partitionKey) noPartition(ctx context.Context, rt *runtime) error {
	t := k.table
	e := pgerror.Newf(pgerror.CheckViolation, "no partition of relation %q found for row", t.Name)
	var columns []catalog.ColumnID
	var values []string
	for i, c := range t.Partitioning.Key {
		columns = append(columns, c.Column)
		values = append(values, shownValue(rt, t.Column(c.Column).Type, k.values[i]))
	}
	if rt.maySee(ctx, t, columns...) {
		e.Detail = "Partition key of the failing row contains (" + columnNames(t, columns, true) + ") = (" +
			strings.Join(values, ", ") + ")."
	}
	return withObjectNames(ctx, rt, e, t, "")
}

// PartitionConstraint tests whether rows belong in a partition: whether each ancestor would route them toward it. It is
// not safe for concurrent use.
//
// The ancestors need not be locked, because a statement that narrows the bounds of a partition locks that partition.
type PartitionConstraint struct {
	table *catalog.Table
	keys  []*partitionKey // those of the ancestors, the nearest first
}

// NewPartitionConstraint returns the constraint of the partition t. It needs env.BindExpression, and finds the
// ancestors with r.
func NewPartitionConstraint(
	ctx context.Context, env *Env, r catalog.TableResolver, t *catalog.Table,
) (*PartitionConstraint, error) {
	c := &PartitionConstraint{table: t}
	return c, c.renew(ctx, env, r)
}

// renew brings the ancestors' bounds up to date.
func (c *PartitionConstraint) renew(ctx context.Context, env *Env, r catalog.TableResolver) error {
	ancestors, err := catalog.Ancestors(ctx, r, c.table)
	if err != nil || slices.EqualFunc(c.keys, ancestors, func(k *partitionKey, t *catalog.Table) bool {
		return k.table == t
	}) {
		return err
	}
	c.keys = nil
	for _, t := range ancestors {
		k, err := newPartitionKey(ctx, env, t, c.table)
		if err != nil {
			return err
		}
		c.keys = append(c.keys, k)
	}
	return nil
}

// Holds reports whether a row, in the layout of rowenc, satisfies the constraint.
func (c *PartitionConstraint) Holds(ctx context.Context, env *Env, row []types.Datum) (bool, error) {
	want := c.table.ID
	for _, k := range c.keys {
		if id, err := k.find(ctx, env, row); err != nil || id != want {
			return false, err
		}
		want = k.table.ID
	}
	return true, nil
}

// partitionCheck is the PartitionConstraint of an operator, which outlives an execution.
type partitionCheck struct {
	rt         *runtime
	constraint PartitionConstraint
	execution  uint64
}

// partitionCheck returns the check for the rows of t, or nil if t is not a partition.
func (b *builder) partitionCheck(t *catalog.Table) *partitionCheck {
	if !t.IsPartition() {
		return nil
	}
	return &partitionCheck{rt: b.rt, constraint: PartitionConstraint{table: t}}
}

// holds reports whether a row satisfies the check, which may be nil.
func (c *partitionCheck) holds(ctx context.Context, row []types.Datum) (bool, error) {
	if c == nil {
		return true, nil
	}
	if env := c.rt.env; c.execution != c.rt.execution {
		if err := c.constraint.renew(ctx, env, env.Members.Unlocked()); err != nil {
			return false, err
		}
		c.execution = c.rt.execution
	}
	return c.constraint.Holds(ctx, c.rt.env, row)
}

// partitionViolation returns error 23514 for a row that does not belong in the partition t.
func partitionViolation(ctx context.Context, rt *runtime, t *catalog.Table, detail string) error {
	e := pgerror.Newf(pgerror.CheckViolation, "new row for relation %q violates partition constraint", t.Name)
	e.Detail = detail
	return withObjectNames(ctx, rt, e, t, "")
}
