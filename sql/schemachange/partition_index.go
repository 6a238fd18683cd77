package schemachange

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/catalog/placement"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/table/partition"
)

// This file implements the indexes and the unique constraints of partitioned tables.

// checkPartitionedIndex returns an error for an index of t whose constraint the partitions could not enforce
// separately.
func checkPartitionedIndex(t *catalog.Table, ix *catalog.Index) error {
	if !ix.DeclaredUnique() && ix.Exclusion == nil {
		return nil
	}
	what := "UNIQUE"
	if ix.Primary {
		what = "PRIMARY KEY"
	} else if ix.Exclusion != nil {
		what = "EXCLUDE"
	}
	for _, k := range t.PartitionKey().Columns {
		if c := t.Column(k.Column); c.Computed != "" {
			return pgerror.Newf(pgerror.FeatureNotSupported, "unsupported %s constraint with partition key definition",
				what).
				WithDetail("%s constraints cannot be used when partition keys include expressions.", what)
		} else if !ix.IsKeyColumn(c.ID) {
			return pgerror.New(pgerror.FeatureNotSupported,
				"unique constraint on partitioned table must include all partitioning columns").
				WithDetail("%s constraint on table %q lacks column %q which is part of the partition key.", what,
					t.Name, c.Name)
		}
		i := slices.IndexFunc(ix.Columns, func(own catalog.IndexColumn) bool { return own.Column == k.Column })
		if ix.Exclusion != nil && access.OperatorName(ix.Exclusion[i]) != "=" {
			return pgerror.Newf(pgerror.FeatureNotSupported,
				"cannot match partition key to index on column %q using non-equal operator %q", t.Column(k.Column).Name,
				access.OperatorName(ix.Exclusion[i]))
		}
	}
	return nil
}

// checkPartitionedTable returns an error if t is partitioned and has an index or a storage parameter that such a table
// cannot have.
func checkPartitionedTable(t *catalog.Table) error {
	if !t.IsPartitioned() {
		return nil
	}
	for _, setting := range t.Parameters {
		name, _, _ := strings.Cut(setting, "=")
		if !strings.Contains(name, ".") && !placement.IsParameter(name) && !slices.Contains(inheritedParameters, name) {
			return pgerror.Newf(pgerror.InvalidParameterValue, "unrecognized parameter %q", name)
		}
	}
	for _, ix := range t.Keys() {
		if ix.Clustered {
			return pgerror.New(pgerror.FeatureNotSupported, "cannot mark index clustered in partitioned table")
		}
		if err := checkPartitionedIndex(t, ix); err != nil {
			return err
		}
	}
	return nil
}

// indexShape returns the parts of an index's definition that must be the same in a partition. It states the columns
// as those of the table in, which has the same ones.
func indexShape(t *catalog.Table, ix *catalog.Index, in *catalog.Table) (shape catalog.Index, columns []string) {
	name := func(id catalog.ColumnID) {
		if c := t.Column(id); c != nil {
			columns = append(columns, cmp.Or(string(c.Computed.For(in, t)), quote(c.Name)))
		}
	}
	shape = catalog.Index{
		Unique: ix.Unique, NullsNotDistinct: ix.NullsNotDistinct, Deferrable: ix.Deferrable,
		Predicate: min(ix.Predicate, 1), Method: ix.Method, Exclusion: ix.Exclusion,
	}
	for _, k := range ix.Columns {
		name(k.Column)
		k.Column, k.Name, k.Descending, k.NullsFirst, k.OrderedKeys = 0, "", false, false, false
		shape.Columns = append(shape.Columns, k)
	}
	for _, id := range ix.Stored {
		name(id)
	}
	name(ix.Predicate)
	return shape, columns
}

func sameShape(t *catalog.Table, ix *catalog.Index, other *catalog.Table, otherIndex *catalog.Index) bool {
	a, columns := indexShape(t, ix, t)
	b, otherColumns := indexShape(other, otherIndex, t)
	return slices.Equal(columns, otherColumns) && reflect.DeepEqual(a, b)
}

// indexPartitions gives each partition of t an index for its new index ix. With only, it marks ix as incomplete
// instead.
func (env *Env) indexPartitions(ctx context.Context, t *catalog.Table, ix *catalog.Index, only bool) error {
	if only && len(t.Children) > 0 {
		return env.markIncomplete(ctx, t.ID, ix.OID)
	}
	// The generated names depend on the order, which is that of the bounds in PostgreSQL.
	ids, err := partition.Prune(t)
	for i := 0; err == nil && i < len(ids); i++ {
		err = env.inheritIndex(ctx, t, ix, ids[i], true)
	}
	return err
}

// markIncomplete marks a partitioned index, and those to which it is attached, as incomplete.
func (env *Env) markIncomplete(ctx context.Context, id, oid catalog.ID) error {
	var parent catalog.ID
	err := env.objects.editIndex(ctx, id, oid, func(n *catalog.Index) { n.Incomplete, parent = true, n.Parent })
	if err != nil || parent == 0 {
		return err
	}
	t, err := env.catalog.TableByID(ctx, id)
	if err != nil {
		return err
	}
	return env.markIncomplete(ctx, t.Parents[0], parent)
}

func (ds *descriptors) editIndex(ctx context.Context, table, oid catalog.ID, change func(*catalog.Index)) error {
	return ds.edit(ctx, lock.Share, table, func(t *catalog.Table) error {
		ix := t.IndexWithOID(oid)
		if ix == nil {
			return ds.catalog.StaleDescriptorError(table)
		}
		change(ix)
		return nil
	})
}

// inheritIndex attaches an index of a partition to the index ix of its parent, and builds one if none fits.
// acceptIncomplete lets it choose an incomplete one, which makes ix incomplete too.
func (env *Env) inheritIndex(
	ctx context.Context, parent *catalog.Table, ix *catalog.Index, id catalog.ID, acceptIncomplete bool,
) error {
	t, err := env.catalog.TableByID(ctx, id)
	if err == nil {
		t, err = env.objects.lockTableIn(ctx, lock.Share, t)
	}
	if err != nil {
		return err
	}
	for _, own := range t.Keys() {
		if own.Parent != 0 || (ix.Constraint && !own.Constraint) || !sameShape(parent, ix, t, own) {
			continue
		}
		if own.Incomplete {
			if !acceptIncomplete {
				continue
			}
			if err := env.markIncomplete(ctx, parent.ID, ix.OID); err != nil {
				return err
			}
		}
		own.Parent = ix.OID
		return env.catalog.Write(ctx, t)
	}
	source := *parent
	source.Indexes = nil
	if ix.Encoding != catalog.PrimaryEncoding {
		source.Primary.Primary, source.Indexes = false, []catalog.Index{*ix}
	}
	if ix.Constraint {
		return env.inheritConstraintIndex(ctx, &source, ix, t)
	}
	c, err := env.changeOf(ctx, t)
	if err != nil {
		return err
	}
	c.likeIndexes(&source, false)
	if err := c.makeCopies(ctx); err != nil {
		return err
	}
	t.Indexes[len(t.Indexes)-1].Parent = ix.OID
	return env.storeNewIndex(ctx, t, false)
}

// inheritConstraintIndex adds the constraint of ix, the only index of source, to the partition t.
func (env *Env) inheritConstraintIndex(
	ctx context.Context, source *catalog.Table, ix *catalog.Index, t *catalog.Table,
) error {
	if ix.Primary && t.PrimaryKeyConstraint() != nil {
		return invalidTable("multiple primary keys for table %q are not allowed", t.Name)
	}
	add := []parser.AlterCommand{{Kind: parser.AddConstraint, Constraint: &parser.Constraint{Kind: parser.Unique}}}
	return env.alterChild(ctx, t, add, func(ctx context.Context, a *alteration) error {
		a.likeIndexes(source, false)
		err := a.addPendingConstraints(ctx)
		if err == nil {
			err = a.makeCopies(ctx)
		}
		for _, own := range a.table.Keys() {
			if a.old.IndexWithOID(own.OID) == nil {
				own.Parent = ix.OID
				if own.Exclusion != nil {
					a.built = append(a.built, own.ID)
				}
			}
		}
		return err
	})
}

// attachIndex implements ALTER INDEX ATTACH PARTITION for the index ix of parent.
func (env *Env) attachIndex(
	ctx context.Context, parent *catalog.Table, ix *catalog.Index, name parser.TableName,
) error {
	if !parent.IsPartitioned() {
		return invalidObject("index %q is not partitioned", ix.Name)
	}
	t, own, err := env.catalog.Index(ctx, nameOf(name))
	if err == nil && t == nil {
		if _, err = env.existingRelation(ctx, name); err == nil {
			err = invalidObject("%q is not an index", name.Name)
		}
	}
	if err != nil {
		return err
	}
	if own.Parent == ix.OID {
		return env.completeIndex(ctx, parent.ID, ix.OID)
	}
	refuse := func(code string) *pgerror.Error {
		return pgerror.Newf(code, "cannot attach index %q as a partition of index %q", own.Name, ix.Name)
	}
	switch {
	case t.IndexAttachedTo(ix.OID) != nil:
		return refuse(pgerror.ObjectNotInPrerequisiteState).
			WithDetail("Another index is already attached for partition %q.", t.Name)
	case !slices.Contains(parent.Children, t.ID):
		return refuse(pgerror.ObjectNotInPrerequisiteState).
			WithDetail("Index %q is not an index on any partition of table %q.", own.Name, parent.Name)
	case own.Parent != 0:
		return refuse(pgerror.ObjectNotInPrerequisiteState).
			WithDetail("Index %q is already attached to another index.", own.Name)
	case !sameShape(parent, ix, t, own):
		return refuse(pgerror.InvalidObjectDefinition).WithDetail("The index definitions do not match.")
	case ix.Constraint && !own.Constraint:
		return refuse(pgerror.InvalidObjectDefinition).WithDetail(
			"The index %q belongs to a constraint in table %q but no constraint exists for index %q.",
			ix.Name, parent.Name, own.Name)
	}
	if err := env.objects.editIndex(ctx, t.ID, own.OID, func(n *catalog.Index) { n.Parent = ix.OID }); err != nil {
		return err
	}
	return env.completeIndex(ctx, parent.ID, ix.OID)
}

// completeIndex marks a partitioned index as complete if all partitions now have theirs, and likewise its parent.
func (env *Env) completeIndex(ctx context.Context, id, oid catalog.ID) error {
	t, err := env.catalog.TableByID(ctx, id)
	if err != nil {
		return err
	}
	for _, id := range t.Children {
		child, err := env.catalog.Unlocked().TableByID(ctx, id)
		if err != nil {
			return err
		}
		if ix := child.IndexAttachedTo(oid); ix == nil || ix.Incomplete {
			return nil
		}
	}
	var parent catalog.ID
	err = env.objects.editIndex(ctx, id, oid, func(n *catalog.Index) { n.Incomplete, parent = false, n.Parent })
	if err != nil || parent == 0 {
		return err
	}
	return env.completeIndex(ctx, t.Parents[0], parent)
}
