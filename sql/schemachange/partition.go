package schemachange

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/exec"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/table/partition"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// This file implements PARTITION BY, PARTITION OF and ATTACH PARTITION. partition_bound.go binds the
// bounds, and partition_parts.go gives partitions the indexes, foreign keys and triggers of their parents.

// maxPartitionKeys is the number of columns that a partition key may have, as in PostgreSQL.
const maxPartitionKeys = 32

// setPartitionKey applies PARTITION BY to a new table that has all its columns.
func (c *tableChange) setPartitionKey(ctx context.Context, s *parser.CreateTable) error {
	key := s.PartitionBy
	if key == nil {
		return nil
	}
	p := &catalog.Partitioning{Strategy: catalog.PartitionStrategy(key.Strategy)}
	switch {
	case len(key.Elements) > maxPartitionKeys:
		return pgerror.Newf(pgerror.TooManyColumns, "cannot partition using more than %d columns", maxPartitionKeys)
	case p.Strategy == catalog.ByList && len(key.Elements) > 1:
		return invalidObject(`cannot use "list" partition strategy with more than one column`)
	}
	for i, e := range key.Elements {
		column, err := c.partitionColumn(ctx, i+1, &e)
		if err != nil {
			return err
		}
		if err := checkPartitionType(p.Strategy, column.Type); err != nil {
			return err
		}
		k, err := c.partitionKeyColumn(ctx, e, column)
		if err != nil {
			return err
		}
		p.Key = append(p.Key, k)
		if column.Computed != "" {
			b, err := c.env.binder.bindStored(ctx, c.table, column.Computed, nil, "partition key expressions")
			if err != nil {
				return err
			}
			p.MayChange = p.MayChange || !plan.IsReproducible(b.scalar)
		}
	}
	c.table.Partitioning = p
	return nil
}

// partitionKeyColumn records the collation and the operator class of an element of a partition key.
func (c *tableChange) partitionKeyColumn(
	ctx context.Context, e parser.IndexElement, column *catalog.Column,
) (catalog.IndexColumn, error) {
	k := c.table.WithKeysOf(c.env.tx.db.Version(), catalog.IndexColumn{Column: column.ID})[0]
	collation := column.Type.Collation
	if t, _ := c.env.collated(ctx, column.Type, e.Collation); t != nil && t.Collation != collation {
		k.Collation, collation = t.Collation.String(), t.Collation
	}
	if len(e.Class) == 0 {
		return k, nil
	}
	switch name := e.Class[len(e.Class)-1]; {
	case name == column.Type.Name+"_ops", name == "text_ops" && column.Type.OID == types.Varchar.OID:
	case strings.HasSuffix(name, "_pattern_ops") && column.Type.IsCollatable() && !collation.IsLinguistic(),
		name == "oid_ops" && column.Type.OID == types.Int4.OID,
		name == "varchar_ops" && column.Type.OID == types.Text.OID:
		k.Class = name
	default:
		return k, c.env.report.at(pgerror.Unsupported("operator class \""+name+"\" in a partition key"), e.Position)
	}
	return k, checkClassEquality(access.MethodNamed(catalog.BTree), k.Class, column.Type)
}

// partitionColumn returns the column for the element of a partition key with the given number, and adds a computed
// column if that is an expression.
func (c *tableChange) partitionColumn(
	ctx context.Context, number int, e *parser.IndexElement,
) (*catalog.Column, error) {
	t, at := c.table, func(err error) error { return c.env.report.at(err, e.Position) }
	var used []catalog.ColumnID
	if e.Expression == nil {
		if catalog.IsSystemColumn(e.Column) {
			return nil, at(invalidObject("cannot use system column %q in partition key", e.Column))
		}
		column := t.ColumnNamed(e.Column)
		if column == nil {
			return nil, at(pgerror.Newf(pgerror.UndefinedColumn, "column %q named in partition key does not exist",
				e.Column))
		}
		used = append(used, column.ID)
	} else {
		b, err := c.env.withoutPositions().binder.storeExpression(ctx, t, e.Expression, nil,
			"partition key expressions")
		switch {
		case err != nil:
			return nil, err
		case b.scalar.Type().IsPseudo():
			return nil, invalidTable("column \"partition key column %d\" has pseudo-type %s", number, b.scalar.Type())
		case !b.isImmutable():
			return nil, invalidObject("functions in partition key expression must be marked IMMUTABLE")
		case plan.UsesWholeRow(b.scalar):
			return nil, pgerror.Unsupported("a reference to the whole row in a partition key")
		case b.foldsToConstant():
			return nil, invalidObject("cannot use constant expression as partition key")
		}
		used = b.columns
	}
	for _, id := range used {
		if t.Column(id).Generated != "" || slices.ContainsFunc(c.generated, func(p pendingExpression) bool {
			return p.column == id
		}) {
			return nil, at(invalidObject("cannot use generated column in partition key").
				WithDetail("Column %q is a generated column.", t.Column(id).Name))
		}
	}
	return c.indexColumn(ctx, e)
}

func checkPartitionType(strategy catalog.PartitionStrategy, t *types.T) error {
	if rowenc.CanBeKey(t) != nil {
		method := "btree"
		if strategy == catalog.ByHash {
			method = "hash"
		}
		return partition.NoOperatorClass(t, method)
	}
	if strategy == catalog.ByHash {
		return partition.CanHash(t)
	}
	return nil
}

// startPartition makes a new table a partition, with the columns, check constraints and indexes of its parent.
func (c *tableChange) startPartition(ctx context.Context, s *parser.CreateTable) error {
	parent, err := c.lockParent(ctx, *s.PartitionOf, lock.AccessExclusive)
	if err != nil {
		return err
	}
	if err := c.env.requireSamePersistence(ctx, "create", parent, c.table); err != nil {
		return err
	}
	if !parent.IsPartitioned() {
		return invalidObject("%q is not partitioned", parent.Name)
	}
	if err := c.inheritFrom(parent); err != nil {
		return err
	}
	c.likeIndexes(parent, false)
	inheritParameters(parent, c.table)
	return c.env.addPartition(ctx, parent, c.table, s.Bound)
}

// requireSamePersistence returns an error if only one of a partitioned table and its partition is temporary.
func (env *Env) requireSamePersistence(ctx context.Context, verb string, parent, child *catalog.Table) error {
	temporary, err := env.objects.isTemporary(ctx, parent)
	if err != nil {
		return err
	}
	switch own, err := env.objects.isTemporary(ctx, child); {
	case err != nil:
		return err
	case own && !temporary:
		return wrongObject("cannot %s a temporary relation as partition of permanent relation %q", verb, parent.Name)
	case temporary && parent.Schema != child.Schema:
		return wrongObject("cannot %s a permanent relation as partition of temporary relation %q", verb, parent.Name)
	}
	return nil
}

// completeHierarchy is called when a new table has been stored. It gives a partition the parts of its parent, and
// extends the table's foreign keys to the partitions that they reference.
func (c *tableChange) completeHierarchy(ctx context.Context) error {
	if c.table.IsPartition() {
		if err := c.env.completePartition(ctx, c.table.Parents[0], c.table.ID); err != nil {
			return err
		}
	}
	t, err := c.env.catalog.TableByID(ctx, c.table.ID)
	if err != nil {
		return err
	}
	for _, f := range t.ForeignKeys {
		if f.Parent == 0 {
			if err := c.env.keyToAllPartitions(ctx, f); err != nil {
				return err
			}
		}
	}
	return nil
}

// completePartition is called when the link between a parent and its new partition has been stored.
func (env *Env) completePartition(ctx context.Context, parentID, id catalog.ID) error {
	parent, err := env.catalog.TableByID(ctx, parentID)
	if err != nil {
		return err
	}
	if other := parent.Partitioning.Default; other != 0 && other != id {
		if err := env.checkPartitionRows(ctx, other,
			"updated partition constraint for default partition %q would be violated by some row"); err != nil {
			return err
		}
	}
	return env.inheritParts(ctx, parent, id)
}

// checkPartitionRows locks a partition and its descendants, and verifies that all their rows belong there. format is
// the message for a table with a row that does not.
func (env *Env) checkPartitionRows(ctx context.Context, id catalog.ID, format string) error {
	t, err := env.catalog.TableByID(ctx, id)
	if err == nil {
		t, err = env.objects.lockTable(ctx, t)
	}
	if err != nil {
		return err
	}
	if t.IsPartitioned() {
		for _, child := range t.Children {
			if err := env.checkPartitionRows(ctx, child, format); err != nil {
				return err
			}
		}
		return nil
	}
	if err := env.deleteExpired(ctx, t); err != nil {
		return err
	}
	check, err := env.boundsChecker(ctx, t, format)
	if err != nil {
		return err
	}
	return env.eachRow(ctx, t, env.tx.canUseSeparateTxns(t), nil,
		func(rows [][]types.Datum, _ *txn.Txn) error { return check(rows) })
}

// boundsChecker returns a function that returns error 23514 unless some rows belong in the partition t.
func (env *Env) boundsChecker(
	ctx context.Context, t *catalog.Table, format string,
) (func(rows [][]types.Datum) error, error) {
	execution := env.execution()
	execution.BindExpression = func(
		ctx context.Context, t *catalog.Table, text catalog.StoredSQL, want *types.T,
	) (plan.Scalar, error) {
		b, err := env.binder.bindStored(ctx, t, text, want, "partition key expressions")
		return b.scalar, err
	}
	constraint, err := exec.NewPartitionConstraint(ctx, execution, env.catalog.Unlocked(), t)
	return func(rows [][]types.Datum) error {
		for _, row := range rows {
			if holds, err := constraint.Holds(ctx, execution, row); err != nil {
				return err
			} else if !holds {
				e := pgerror.Newf(pgerror.CheckViolation, format, t.Name)
				e.Schema, e.Table = env.objects.schemaName(t.Schema), t.Name
				return e
			}
		}
		return nil
	}, err
}

// alterPartitions implements ATTACH PARTITION and DETACH PARTITION, which are alone in their statements.
func (env *Env) alterPartitions(ctx context.Context, t *catalog.Table, c *parser.AlterCommand) error {
	if c.Concurrently && !env.tx.autoCommit {
		return pgerror.New(pgerror.ActiveSQLTransaction,
			"ALTER TABLE ... DETACH CONCURRENTLY cannot run inside a transaction block")
	}
	if !t.IsPartitioned() {
		return invalidObject("table %q is not partitioned", t.Name)
	}
	if c.Kind != parser.AttachPartition {
		return env.detachPartition(ctx, t, c)
	}
	parent, err := env.objects.lockTableIn(ctx, lock.ShareRowExclusive, t)
	if err != nil {
		return err
	}
	r, err := env.findRelation(ctx, c.Other, false)
	if err != nil {
		return err
	}
	if catalog.IsForeign(r) {
		return errForeignHierarchy()
	}
	if kindOf(r) != parser.ObjectTable {
		return cannotPerform(c, r)
	}
	child, err := env.objects.lockTable(ctx, r.(*catalog.Table))
	if err != nil {
		return err
	}
	return env.attachPartition(ctx, parent, child, c.Bound)
}

// attachPartition makes child a partition of parent. Both are clones of locked tables.
func (env *Env) attachPartition(ctx context.Context, parent, child *catalog.Table, bound *parser.PartitionBound) error {
	switch {
	case child.IsPartition():
		return wrongObject("%q is already a partition", child.Name)
	case child.OfType != 0:
		return wrongObject("cannot attach a typed table as partition")
	case len(child.Parents) > 0:
		return wrongObject("cannot attach inheritance child as partition")
	case len(child.Children) > 0 && !child.IsPartitioned():
		return wrongObject("cannot attach inheritance parent as partition")
	}
	if err := env.refuseCycle(ctx, parent, child); err != nil {
		return err
	}
	if err := env.requireSamePersistence(ctx, "attach", parent, child); err != nil {
		return err
	}
	for _, c := range child.VisibleColumns() {
		if parent.ColumnLike(child, c.ID) == 0 {
			return mismatch("table %q contains column %q not found in parent %q", child.Name, c.Name, parent.Name).
				WithDetail("The new partition may contain only the columns present in parent.")
		}
	}
	if err := env.inheritAudit(ctx, parent, child); err != nil {
		return err
	}
	if err := requireParentsParameters(parent, child); err != nil {
		return err
	}
	if g := transitionRowTrigger(child); g != nil {
		return pgerror.Newf(pgerror.FeatureNotSupported, "trigger %q prevents table %q from becoming a partition",
			g.Name, child.Name).WithDetail("ROW triggers with transition tables are not supported on partitions.")
	}
	for _, f := range parent.ForeignKeys {
		if f.ReferencedTable == child.ID {
			return pgerror.Newf(pgerror.FeatureNotSupported,
				"cannot attach table %q as a partition because it is referenced by foreign key %q", child.Name, f.Name)
		}
	}
	detached := catalog.Clone(child)
	if err := env.addPartition(ctx, parent, child, bound); err != nil {
		return err
	}
	if err := adopt(parent, child); err != nil {
		return err
	}
	if err := env.passOnIdentities(ctx, detached, child); err != nil {
		return err
	}
	if err := env.catalog.Write(ctx, parent); err != nil {
		return err
	}
	if err := env.catalog.Write(ctx, child); err != nil {
		return err
	}
	if err := env.checkPartitionRows(ctx, child.ID,
		"partition constraint of relation %q is violated by some row"); err != nil {
		return err
	}
	return env.completePartition(ctx, parent.ID, child.ID)
}
