package introspect

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/partition"
	"github.com/cairndb/cairn/sql/types"
)

// tableWithOID returns a table without locking it, or nil if the OID is not that of a table.
func (in *Inspector) tableWithOID(ctx context.Context, oid types.OID) (*catalog.Table, error) {
	f, _, err := in.object(ctx, oid)
	if t, ok := f.relation.(*catalog.Table); ok && f.index == nil {
		return t, err
	}
	return nil, err
}

// partitionKeyDefinition implements pg_get_partkeydef.
func (in *Inspector) partitionKeyDefinition(ctx context.Context, oid types.OID) (string, bool, error) {
	t, err := in.tableWithOID(ctx, oid)
	if t == nil || !t.IsPartitioned() {
		return "", false, err
	}
	keys := in.indexPrinter(ctx, t, t.PartitionKey(), false, &err).Keys()
	return strings.ToUpper(t.Partitioning.Strategy.String()) + " (" + strings.Join(keys, ", ") + ")", err == nil, err
}

// partitionConstraint implements pg_get_partition_constraintdef.
func (in *Inspector) partitionConstraint(ctx context.Context, oid types.OID) (string, bool, error) {
	t, err := in.tableWithOID(ctx, oid)
	if t == nil {
		return "", false, err
	}
	condition, err := partition.Constraint(ctx, in.session.Catalog().Unlocked(), t, bind.StoreConstant)
	if err != nil || condition == "" {
		return "", false, err
	}
	text, err := in.deparsed(ctx, condition, t, false)
	return text, err == nil, err
}

// partitionBound prints the bounds of a partition with the session's settings, such as its time zone.
func (in *Inspector) partitionBound(ctx context.Context, id catalog.ID) (string, bool, error) {
	x := in.session.Catalog()
	r, err := x.Unlocked().RelationByID(ctx, id)
	t, ok := r.(*catalog.Table)
	if !ok || !t.IsPartition() {
		return "", false, err
	}
	parent, err := x.Unlocked().TableByID(ctx, t.Parents[0])
	if err != nil {
		return "", false, err
	}
	return partition.BoundText(in.session.BindContext(ctx, x).Types, parent, t.Bound), true, nil
}

// PartitionTreeNode implements types.ObjectFunctions.
func (in *Inspector) PartitionTreeNode(ctx context.Context, oid types.OID) (*types.PartitionTreeNode, error) {
	f, _, err := in.object(ctx, oid)
	t, ok := f.relation.(*catalog.Table)
	if !ok {
		return nil, err
	}
	n := &types.PartitionTreeNode{IsLeaf: !t.IsPartitioned()}
	if f.index != nil {
		n.Parent = types.OID(f.index.Parent)
	}
	if n.IsLeaf && n.Parent == 0 && (f.index != nil || !t.IsPartition()) {
		return nil, nil
	}
	if f.index == nil && t.IsPartition() {
		parent, err := in.session.Catalog().Unlocked().TableByID(ctx, t.Parents[0])
		if err != nil {
			return nil, err
		}
		if parent.Detaching() != t.ID {
			n.Parent = types.OID(parent.ID)
		}
	}
	for _, id := range t.Children {
		if id == t.Detaching() {
			continue
		}
		if f.index != nil {
			child, err := in.session.Catalog().Unlocked().TableByID(ctx, id)
			if err != nil {
				return nil, err
			}
			id = cmp.Or(child.IndexAttachedTo(f.index.OID), &catalog.Index{}).OID
		}
		if id != 0 {
			n.Children = append(n.Children, types.OID(id))
		}
	}
	slices.Sort(n.Children)
	return n, nil
}

// PartitionHash implements types.ObjectFunctions. The error is 42P01 if the table does not exist, and 22023 if the
// arguments do not fit it.
func (in *Inspector) PartitionHash(
	ctx *types.Context, oid types.OID, valueTypes []*types.T, values []types.Datum,
) (uint64, error) {
	invalid := func(format string, args ...any) error {
		return pgerror.Newf(pgerror.InvalidParameterValue, format, args...)
	}
	f, found, err := in.object(ctx.Ctx, oid)
	if !found {
		return 0, cmp.Or(err, error(pgerror.Newf(pgerror.UndefinedTable, "could not open relation with OID %d", oid)))
	}
	t, _ := f.relation.(*catalog.Table)
	if t == nil || f.index != nil || !t.IsPartitioned() || t.Partitioning.Strategy != catalog.ByHash {
		return 0, invalid("%q is not a hash partitioned table", f.relation.Head().Name)
	}
	if n := len(t.Partitioning.Key); n != len(values) {
		return 0, invalid("number of partitioning columns (%d) does not match number of partition keys provided (%d)",
			n, len(values))
	}
	for i, have := range valueTypes {
		want := partition.KeyType(t, i)
		if have.OID != want.OID && !(plan.IsText(have) && plan.IsText(want)) {
			return 0, invalid("column %d of the partition key has type %s, but supplied value is of type %s", i+1,
				want.SQLName, have.SQLName)
		}
	}
	return partition.HashKey(ctx, t, values)
}
