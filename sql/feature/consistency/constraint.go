package consistency

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// constraintCheck verifies a table's NOT NULL, CHECK, domain, partition and foreign key constraints.
type constraintCheck struct {
	*tableCheck
	required    []*catalog.Column
	conditions  []condition
	foreignKeys []*foreignKey
	partition   *exec.PartitionConstraint // nil unless the table is a partition
}

// condition is a CHECK constraint, which must not be false, or the constraints of a column's domain, which must not
// raise an error.
type condition struct {
	object    string
	kind      Kind
	columns   []catalog.ColumnID // the inputs of evaluator
	evaluator *exec.Evaluator
}

func (c *tableCheck) newConstraintCheck(ctx context.Context) (*constraintCheck, error) {
	x := &constraintCheck{tableCheck: c}
	if c.table.IsPartition() {
		var err error
		if x.partition, err = exec.NewPartitionConstraint(ctx, c.Env, c.Env.Resolver, c.table); err != nil {
			return nil, err
		}
	}
	for _, column := range c.table.StoredColumns() {
		if column.State != catalog.Public {
			continue
		}
		if column.NeverNull() {
			x.required = append(x.required, column)
		}
		if column.Type.HasDomain() {
			if err := x.addDomain(ctx, column); err != nil {
				if err := c.reportDefinition(column.Name, err); err != nil {
					return nil, err
				}
			}
		}
	}
	for _, check := range c.table.Checks {
		if check.State == catalog.Public && !check.NotValid {
			if err := x.addCheck(ctx, &check); err != nil {
				if err := c.reportDefinition(check.Name, err); err != nil {
					return nil, err
				}
			}
		}
	}
	for _, key := range c.table.ForeignKeys {
		// Sessions may write rows that violate a waivable key, so it guarantees as little as one that is NOT VALID.
		if key.IsChecked() && key.State == catalog.Public && !key.NotValid && !key.ChecksOptional {
			f, err := c.newForeignKey(ctx, &key)
			if err != nil {
				return nil, err
			}
			x.foreignKeys = append(x.foreignKeys, f)
		}
	}
	return x, nil
}

func (x *constraintCheck) addCheck(ctx context.Context, check *catalog.Check) error {
	parsed := bind.StoredNode(check.Expr)
	scalar, columns, err := bind.TableExpression(x.Binding, x.table, parsed, types.Boolean, "check constraints")
	if err != nil {
		return err
	}
	slices.Sort(columns)
	return x.addCondition(ctx, condition{object: check.Name, kind: Check, columns: slices.Compact(columns)}, scalar)
}

func (x *constraintCheck) addDomain(ctx context.Context, column *catalog.Column) error {
	scalar, err := bind.ValidatedDomainOf(x.Binding, &plan.Variable{ID: plan.ColumnID(column.ID), T: column.Type})
	if err != nil {
		return err
	}
	return x.addCondition(ctx, condition{object: column.Name, kind: Domain, columns: []catalog.ColumnID{column.ID}},
		scalar)
}

func (x *constraintCheck) addCondition(ctx context.Context, c condition, scalar plan.Scalar) (err error) {
	ids, columnTypes := make([]plan.ColumnID, len(c.columns)), make([]*types.T, len(c.columns))
	for i, id := range c.columns {
		ids[i], columnTypes[i] = plan.ColumnID(id), x.table.Column(id).Type
	}
	if c.evaluator, err = exec.NewEvaluator(ctx, x.Env, ids, columnTypes, []plan.Scalar{scalar}); err == nil {
		x.conditions = append(x.conditions, c)
	}
	return err
}

func (x *constraintCheck) checkRows(ctx context.Context, rows [][]types.Datum) error {
	for _, row := range rows {
		for _, column := range x.required {
			if row[column.ID-1].Null {
				if err := x.reportRow(column.Name, NotNull, row, "The column is null."); err != nil {
					return err
				}
			}
		}
		if err := x.checkPartition(ctx, row); err != nil {
			return err
		}
		for i := range x.conditions {
			if err := x.checkCondition(ctx, &x.conditions[i], row); err != nil {
				return err
			}
		}
	}
	for _, f := range x.foreignKeys {
		if err := x.checkReferences(ctx, f, rows); err != nil {
			return err
		}
	}
	return nil
}

func (x *constraintCheck) checkPartition(ctx context.Context, row []types.Datum) error {
	if x.partition == nil {
		return nil
	}
	switch holds, err := x.partition.Holds(ctx, x.Env, row); {
	case err != nil && ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return x.reportRow(x.table.Name, Partition, row, "The partition key cannot be computed: %v.", err)
	case !holds:
		return x.reportRow(x.table.Name, Partition, row, "The row is outside the bounds of its partition.")
	}
	return nil
}

func (x *constraintCheck) checkCondition(ctx context.Context, c *condition, row []types.Datum) error {
	result, err := c.evaluator.Row(valuesOf(row, c.columns))
	switch {
	case err != nil && ctx.Err() != nil:
		return ctx.Err()
	case err != nil && strings.HasPrefix(pgerror.Code(err), "42"): // A name or a privilege is missing.
		return x.reportRow(c.object, Unreadable, row, "The constraint cannot be evaluated: %v.", err)
	case err != nil:
		return x.reportRow(c.object, c.kind, row, "The row has %s: %v.", x.describe(row, c.columns), err)
	case c.kind == Check && !result[0].Null && !result[0].Bool():
		return x.reportRow(c.object, c.kind, row, "The condition is false for %s.", x.describe(row, c.columns))
	}
	return nil
}

func valuesOf(row []types.Datum, columns []catalog.ColumnID) []types.Datum {
	values := make([]types.Datum, len(columns))
	for i, id := range columns {
		values[i] = row[id-1]
	}
	return values
}

// foreignKey finds the index entry that a row references.
type foreignKey struct {
	*catalog.ForeignKey
	referenced *rowenc.Layout
	// parts are in the order of the referenced index's columns.
	parts []keyPart
	// partitions finds the referenced partition, if the referenced table has partitions.
	partitions *exec.KeyMapper
}

// keyPart converts a referencing column to the type of the column that it references.
type keyPart struct {
	column catalog.ColumnID
	cast   *types.BoundCast // nil if the types are the same
	// equal compares the two types directly, or is nil if there is no such operator. The cast may then lose
	// information, as that from timestamp to date does, so its result must be compared with the original value.
	equal *types.Bound
}

func (c *tableCheck) newForeignKey(ctx context.Context, key *catalog.ForeignKey) (*foreignKey, error) {
	parent, err := c.Env.Resolver.TableByID(ctx, key.ReferencedTable)
	if err != nil {
		return nil, err
	}
	if parent == nil || parent.Index(key.ReferencedIndex) == nil {
		return nil, damagedKey(key, "references an index that does not exist")
	}
	f := &foreignKey{ForeignKey: key, referenced: rowenc.NewLayout(parent, parent.Index(key.ReferencedIndex))}
	if parent.IsPartitioned() {
		f.partitions, err = exec.NewKeyMapper(c.Env.Types, c.table, parent, key)
		return f, err
	}
	for _, column := range f.referenced.Index.Columns {
		i := slices.Index(key.ReferencedColumns, column.Column)
		if i < 0 {
			return nil, damagedKey(key, "references an index with other columns")
		}
		part := keyPart{column: key.Columns[i]}
		if from, to := c.table.Column(part.column).Type, parent.Column(column.Column).Type; from.OID != to.OID {
			var ok bool
			if part.cast, ok = types.FindCast(from, to.WithTypmod(-1), types.AssignmentCast); !ok {
				return nil, damagedKey(key, "references a column of an incompatible type")
			}
			equal, err := types.ResolveOperator("=", from, to)
			if err == nil && equal.Args[0].OID == from.OID && equal.Args[1].OID == to.OID {
				part.equal = equal
			}
		}
		f.parts = append(f.parts, part)
	}
	return f, nil
}

// referencedKey returns the key that a row without NULLs references, or nil if no value of the referenced type equals
// the row's.
func (f *foreignKey) referencedKey(ctx *types.Context, row []types.Datum) ([]byte, error) {
	values := make([]types.Datum, len(f.parts))
	for i, part := range f.parts {
		values[i] = row[part.column-1]
		if part.cast == nil {
			continue
		}
		converted, err := part.cast.Eval(ctx, values[i])
		if err != nil {
			return nil, nil
		}
		if part.equal != nil {
			if same, err := part.equal.Call(ctx, []types.Datum{values[i], converted}); err != nil || !same.Bool() {
				return nil, err
			}
		}
		values[i] = converted
	}
	key, _, err := f.referenced.AppendPartialKey(nil, values)
	return key, err
}

// referencesAtOnce bounds the referenced rows that are read together, because their size is not known in advance.
const referencesAtOnce = 256

func (x *constraintCheck) checkReferences(ctx context.Context, f *foreignKey, rows [][]types.Datum) error {
	violated := func(row []types.Datum) error {
		return x.reportRow(f.Name, ForeignKey, row, "Key %s is not present in table %q.",
			x.describe(row, f.Columns), f.referenced.Table.Name)
	}
	var wanted [][]byte
	referencing := map[string][][]types.Datum{}
	for _, row := range rows {
		present := slices.DeleteFunc(valuesOf(row, f.Columns), func(d types.Datum) bool { return d.Null })
		if len(present) == 0 || (len(present) < len(f.Columns) && !f.MatchFull) {
			continue
		}
		var key []byte
		var err error
		if len(present) == len(f.Columns) && f.partitions != nil {
			var own *exec.KeyMapper
			if own, err = f.partitions.Referenced(ctx, x.Env.Resolver, present); own != nil {
				key, err = own.ReferencedKey(present)
			}
		} else if len(present) == len(f.Columns) {
			key, err = f.referencedKey(x.Env.Types, row)
		}
		if err == nil && key == nil {
			err = violated(row)
		}
		if err != nil {
			return err
		}
		if key != nil {
			if referencing[string(key)] == nil {
				wanted = append(wanted, key)
			}
			referencing[string(key)] = append(referencing[string(key)], row)
		}
	}
	for some := range slices.Chunk(wanted, referencesAtOnce) {
		found, err := x.get(ctx, some...)
		if err != nil {
			return err
		}
		for i, key := range some {
			if found[i].Value != nil {
				continue
			}
			for _, row := range referencing[string(key)] {
				if err := violated(row); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func damagedKey(key *catalog.ForeignKey, fault string) error {
	return pgerror.Newf(pgerror.DataCorrupted, "foreign key constraint %q %s", key.Name, fault)
}
