package schemachange

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/cairndb/cairn/kv/invariants"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/table/partition"
	"github.com/cairndb/cairn/sql/types"
)

// This file creates and removes the links between parents and children: the INHERITS clause, ALTER TABLE INHERIT and NO
// INHERIT, and the parts of these that partitions share.

// inheritedColumn holds the properties that a column of a new table has from its parents. They are applied after the
// table's own definition of the column, which can override them.
type inheritedColumn struct {
	notNull            bool
	dflt, generated    catalog.StoredSQL
	conflictingDefault bool
}

func wrongObject(format string, args ...any) *pgerror.Error {
	return pgerror.Newf(pgerror.WrongObjectType, format, args...)
}

func mismatch(format string, args ...any) *pgerror.Error {
	return pgerror.Newf(pgerror.DatatypeMismatch, format, args...)
}

func invalidTable(format string, args ...any) *pgerror.Error {
	return pgerror.Newf(pgerror.InvalidTableDefinition, format, args...)
}

// startFrom gives a new table the columns and constraints of its parents or of its type.
func (c *tableChange) startFrom(ctx context.Context, s *parser.CreateTable) error {
	if len(s.Inherits) == 0 && s.PartitionOf == nil && s.OfType == nil && s.PartitionBy == nil {
		return nil
	}
	c.inherited = map[catalog.ColumnID]*inheritedColumn{}
	switch {
	case s.OfType != nil:
		return c.startFromType(ctx, s.OfType)
	case s.PartitionOf != nil:
		return c.startPartition(ctx, s)
	case s.PartitionBy != nil && len(s.Inherits) > 0:
		return invalidObject("cannot create partitioned table as inheritance child")
	}
	for _, name := range s.Inherits {
		parent, err := c.lockParent(ctx, name, lock.ShareRowExclusive)
		switch {
		case err != nil:
			return err
		case parent.IsPartitioned():
			return wrongObject("cannot inherit from partitioned table %q", parent.Name)
		case parent.IsPartition():
			return wrongObject("cannot inherit from partition %q", parent.Name)
		}
		if err := c.checkParent(ctx, parent); err != nil {
			return err
		}
		if err := c.inheritFrom(parent); err != nil {
			return err
		}
	}
	return nil
}

// lockParent returns the statement's clone of the table that is to become a parent.
func (c *tableChange) lockParent(
	ctx context.Context, name parser.TableName, mode lock.Mode,
) (*catalog.Table, error) {
	r, err := c.env.findRelation(ctx, name, false)
	if err != nil {
		return nil, err
	}
	if catalog.IsForeign(r) {
		return nil, errForeignHierarchy()
	}
	if kindOf(r) != parser.ObjectTable {
		if !c.isNew {
			return nil, cannotPerform(&parser.AlterCommand{Kind: parser.AddParent}, r)
		}
		return nil, wrongObject("inherited relation %q is not a table or foreign table", r.Head().Name)
	}
	if r.Head().ID == c.table.ID {
		return c.table, nil
	}
	err = c.changeOther(ctx, mode, r.Head().ID, func(*catalog.Table) {})
	return c.referenced[r.Head().ID], err
}

// checkParent returns an error unless the table can become a child of parent by inheritance.
func (c *tableChange) checkParent(ctx context.Context, parent *catalog.Table) error {
	if slices.Contains(c.table.Parents, parent.ID) {
		return pgerror.Newf(pgerror.DuplicateTable, "relation %q would be inherited from more than once", parent.Name)
	}
	temporary, err := c.env.objects.isTemporary(ctx, parent)
	if err == nil && temporary && parent.Schema != c.schema.ID {
		return wrongObject("cannot inherit from temporary relation %q", parent.Name)
	}
	return err
}

// link records that child inherits from parent. Both must be clones.
func link(parent, child *catalog.Table) {
	if invariants.Enabled && parent.ID == child.ID {
		invariants.Violated("table %q inherits from itself", child.Name)
	}
	child.Parents = append(slices.Clip(child.Parents), parent.ID)
	at, _ := slices.BinarySearch(parent.Children, child.ID)
	parent.Children = slices.Insert(slices.Clip(parent.Children), at, child.ID)
}

func without(ids []catalog.ID, id catalog.ID) []catalog.ID {
	return slices.DeleteFunc(slices.Clone(ids), func(other catalog.ID) bool { return other == id })
}

// removeChild removes a child or a partition from a clone of its parent.
func removeChild(parent *catalog.Table, id catalog.ID) {
	parent.Children = without(parent.Children, id)
	if parent.IsPartitioned() {
		partition.Remove(parent, id)
	}
}

// inheritFrom makes a new table a child of parent, and gives it the columns and check constraints of that table.
func (c *tableChange) inheritFrom(parent *catalog.Table) error {
	link(parent, c.table)
	c.table.SetAuditLevel(max(c.table.AuditLevel(), parent.AuditLevel()))
	if err := checkStillMaintainable(parent); err != nil {
		return err
	}
	for _, from := range parent.VisibleColumns() {
		column := c.table.ColumnNamed(from.Name)
		if column == nil {
			var err error
			if column, err = c.newColumn(from.Name, from.Type, parser.NoPosition); err != nil {
				return err
			}
			column.OnlyInherited, column.Dialect = true, from.Dialect
			column.Storage, column.Compression = from.Storage, from.Compression
			c.inherited[column.ID] = &inheritedColumn{}
			if parent.IsPartitioned() {
				shareIdentity(column, from)
			}
		} else {
			c.env.report.notice(pgerror.SuccessfulCompletion, "merging multiple inherited definitions of column %q",
				from.Name)
			if err := requireSameType("inherited column", from.Name, column.Type, from.Type); err != nil {
				return err
			}
			if err := mergeHints("inherited column", column, from); err != nil {
				return err
			}
		}
		column.InheritCount++
	}
	for _, from := range parent.VisibleColumns() {
		column, generated := c.table.ColumnNamed(from.Name), from.Generated.For(c.table, parent)
		own, dflt := c.inherited[column.ID], inheritableDefault(from)
		if column.InheritCount == 1 {
			own.generated = generated
		}
		if (own.generated == "") != (from.Generated == "") {
			return mismatch("inherited column %q has a generation conflict", from.Name)
		}
		own.conflictingDefault = own.conflictingDefault || own.generated != generated ||
			(own.dflt != "" && dflt != "" && own.dflt != dflt)
		own.notNull, own.dflt = own.notNull || from.NotNull, cmp.Or(own.dflt, dflt)
	}
	for _, k := range parent.Checks {
		i := slices.IndexFunc(c.checks, func(p pendingCheck) bool { return p.copied.Name == k.Name })
		switch {
		case k.NoInherit:
		case i < 0:
			c.checks = append(c.checks, inheritedCheck(k, c.table, parent))
		case c.checks[i].copied.Expr == k.Expr.For(c.table, parent):
			c.checks[i].copied.InheritCount++
		default:
			return pgerror.Newf(pgerror.DuplicateObject,
				"check constraint name %q appears multiple times but with different expressions", k.Name)
		}
	}
	return nil
}

// inheritableDefault returns the default that a column passes on. An identity is not inherited.
func inheritableDefault(c *catalog.Column) catalog.StoredSQL {
	if c.Identity != catalog.NoIdentity {
		return ""
	}
	return c.Default
}

// inheritedCheck returns the copy of a parent's check constraint for a child.
func inheritedCheck(k catalog.Check, child, parent *catalog.Table) pendingCheck {
	k.Expr = k.Expr.For(child, parent)
	k.Comment, k.Inherited = "", catalog.Inherited{InheritCount: 1, OnlyInherited: true}
	return pendingCheck{copied: &k, inherited: true}
}

func sameType(a, b *types.T) bool { return a.DeclaredOID() == b.DeclaredOID() && a.Typmod == b.Typmod }

// requireSameType returns an error if two definitions of a new table's column cannot be merged.
func requireSameType(what, name string, first, second *types.T) error {
	switch {
	case !sameType(first, second):
		return mismatch("%s %q has a type conflict", what, name).WithDetail("%s versus %s", first, second)
	case first.CollationOID() != second.CollationOID():
		return pgerror.Newf(pgerror.CollationMismatch, "%s %q has a collation conflict", what, name).
			WithDetail("%q versus %q", collationName(first), collationName(second))
	}
	return nil
}

// mergeColumn merges a new table's own definition of a column with the inherited one.
func (c *tableChange) mergeColumn(column *catalog.Column, t *types.T) (*catalog.Column, error) {
	local := 1
	for i := range c.table.Columns {
		if !c.table.Columns[i].OnlyInherited {
			local++
		}
	}
	notice := pgerror.Newf(pgerror.SuccessfulCompletion, "merging column %q with inherited definition", column.Name)
	if int(column.ID) != local {
		notice.Message = "moving and " + notice.Message
		notice.Detail = "User-specified column moved to the position of the inherited column."
	}
	if c.env.report.send != nil {
		c.env.report.send("NOTICE", notice)
	}
	column.OnlyInherited = false
	return column, requireSameType("column", column.Name, column.Type, t)
}

// addColumnOptions applies the constraints that a partition or a typed table adds to a column that it already has.
func (c *tableChange) addColumnOptions(ctx context.Context, d *parser.ColumnDefinition) error {
	column := c.table.ColumnNamed(d.Name)
	if column == nil {
		return pgerror.Newf(pgerror.UndefinedColumn, "column %q does not exist", d.Name)
	}
	if slices.Contains(c.withOptions, d.Name) {
		return pgerror.Newf(pgerror.DuplicateColumn, "column %q specified more than once", d.Name)
	}
	c.withOptions = append(c.withOptions, d.Name)
	where := "partitions"
	if c.table.OfType != 0 {
		where = "typed tables"
	}
	var flags columnFlags
	for _, k := range d.Constraints {
		switch {
		case k.Kind == parser.Identity:
			return pgerror.New(pgerror.FeatureNotSupported, "identity columns are not supported on "+where)
		case k.Kind == parser.Generated && c.table.OfType != 0:
			return pgerror.New(pgerror.FeatureNotSupported, "generated columns are not supported on "+where)
		}
		if err := c.columnConstraint(ctx, column, k, &flags); err != nil {
			return err
		}
	}
	return nil
}

// applyInherited completes the inherited columns of a new table, once all its own columns have been added.
func (c *tableChange) applyInherited() error {
	for _, id := range slices.Sorted(maps.Keys(c.inherited)) {
		column, from := c.table.Column(id), c.inherited[id]
		isOwn := func(p pendingExpression) bool { return p.column == id }
		hasDefault := column.Default != "" || slices.ContainsFunc(c.defaults, isOwn)
		isGenerated := column.Generated != "" || slices.ContainsFunc(c.generated, isOwn)
		invalid := func(format string) *pgerror.Error {
			return pgerror.Newf(pgerror.InvalidColumnDefinition, format, column.Name)
		}
		column.NotNull = column.NotNull || from.notNull
		switch {
		case from.generated == "" && isGenerated:
			return invalid("child column %q specifies generation expression").
				WithHint("A child table column cannot be generated unless its parent column is.")
		case from.generated != "" && column.Identity != catalog.NoIdentity:
			return invalid("column %q inherits from generated column but specifies identity")
		case from.generated != "" && hasDefault:
			return invalid("column %q inherits from generated column but specifies default")
		case hasDefault || isGenerated:
		case from.conflictingDefault && from.generated != "":
			return invalid("column %q inherits conflicting generation expressions").
				WithHint("To resolve the conflict, specify a generation expression explicitly.")
		case from.conflictingDefault:
			return invalid("column %q inherits conflicting default values").
				WithHint("To resolve the conflict, specify a default explicitly.")
		default:
			column.Default, column.Generated = from.dflt, from.generated
		}
	}
	return nil
}

func checkNamed(t *catalog.Table, name string) *catalog.Check {
	if i := slices.IndexFunc(t.Checks, func(k catalog.Check) bool { return k.Name == name }); i >= 0 {
		return &t.Checks[i]
	}
	return nil
}

// mergeCheck merges a new check constraint with an equal one that the table has, if one of them is inherited. It
// reports whether it did.
func (c *tableChange) mergeCheck(k *catalog.Check) (bool, error) {
	t := c.table
	if k.NoInherit && t.IsPartitioned() {
		return false, invalidTable("cannot add NO INHERIT constraint to partitioned table %q", t.Name)
	}
	old := checkNamed(t, k.Name)
	if old == nil || old.Expr != k.Expr {
		return false, nil
	}
	isExistingPartition := t.IsPartition() && !c.isNew
	mayMerge := k.OnlyInherited || (old.OnlyInherited && !isExistingPartition)
	if !mayMerge {
		return false, nil
	}
	conflict := ""
	switch {
	case old.NoInherit:
		conflict = "non-inherited"
	case k.NoInherit:
		conflict = "inherited"
	case old.NotValid && !k.NotValid:
		conflict = "NOT VALID"
	}
	if conflict != "" {
		return false, invalidObject("constraint %q conflicts with %s constraint on relation %q", k.Name, conflict,
			t.Name)
	}
	c.env.report.notice(pgerror.SuccessfulCompletion, "merging constraint %q with inherited definition", k.Name)
	old.InheritCount += k.InheritCount
	old.OnlyInherited = t.IsPartition() || (old.OnlyInherited && k.OnlyInherited)
	return true, nil
}

// addParent implements ALTER TABLE INHERIT.
func (a *alteration) addParent(ctx context.Context, name parser.TableName) error {
	t := a.table
	switch {
	case t.OfType != 0:
		return wrongObject("cannot change inheritance of typed table")
	case t.IsPartition():
		return wrongObject("cannot change inheritance of a partition")
	case t.IsPartitioned():
		return wrongObject("cannot change inheritance of partitioned table")
	}
	parent, err := a.lockParent(ctx, name, lock.ShareRowExclusive)
	switch {
	case err != nil:
		return err
	case parent.IsPartitioned():
		return wrongObject("cannot inherit from partitioned table %q", parent.Name)
	case parent.IsPartition():
		return wrongObject("cannot inherit from a partition")
	}
	if err := a.env.refuseCycle(ctx, parent, t); err != nil {
		return err
	}
	if err := a.checkParent(ctx, parent); err != nil {
		return err
	}
	if g := transitionRowTrigger(t); g != nil {
		return pgerror.Newf(pgerror.FeatureNotSupported,
			"trigger %q prevents table %q from becoming an inheritance child",
			g.Name, t.Name).WithDetail(
			"ROW triggers with transition tables are not supported in inheritance hierarchies.")
	}
	if err := a.env.inheritAudit(ctx, parent, t); err != nil {
		return err
	}
	return adopt(parent, t)
}

// refuseCycle returns an error if parent is child or one of its descendants.
func (env *Env) refuseCycle(ctx context.Context, parent, child *catalog.Table) error {
	family, err := catalog.Family(ctx, env.catalog, child)
	if slices.ContainsFunc(family, func(t *catalog.Table) bool { return t.ID == parent.ID }) {
		return pgerror.New(pgerror.DuplicateTable, "circular inheritance not allowed").
			WithDetail("%q is already a child of %q.", parent.Name, child.Name)
	}
	return err
}

func transitionRowTrigger(t *catalog.Table) *catalog.Trigger {
	for i := range t.Triggers {
		if g := &t.Triggers[i]; g.ForEachRow && g.OldTable+g.NewTable != "" {
			return g
		}
	}
	return nil
}

// requireCompatible returns an error unless a child's existing column has the type of its parent's.
func requireCompatible(child *catalog.Table, column *catalog.Column, t *types.T) *pgerror.Error {
	switch {
	case !sameType(column.Type, t):
		return mismatch("child table %q has different type for column %q", child.Name, column.Name)
	case column.Type.CollationOID() != t.CollationOID():
		return pgerror.Newf(pgerror.CollationMismatch, "child table %q has different collation for column %q",
			child.Name, column.Name)
	}
	return nil
}

// adopt makes an existing table a child of parent, whose columns and check constraints it must have already. Both must
// be clones.
func adopt(parent, child *catalog.Table) error {
	for _, from := range parent.VisibleColumns() {
		column := child.Column(child.ColumnLike(parent, from.ID))
		if column == nil {
			return mismatch("child table is missing column %q", from.Name)
		}
		switch err := requireCompatible(child, column, from.Type); {
		case err != nil:
			return err
		case from.NotNull && !column.NotNull:
			return mismatch("column %q in child table must be marked NOT NULL", from.Name)
		case from.Generated != "" && column.Generated == "":
			return mismatch("column %q in child table must be a generated column", from.Name)
		case from.Generated == "" && column.Generated != "":
			return mismatch("column %q in child table must not be a generated column", from.Name)
		case parent.IsPartitioned() && column.Identity != catalog.NoIdentity:
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"table %q being attached contains an identity column %q", child.Name, column.Name).
				WithDetail("The new partition may not contain an identity column.")
		case parent.IsPartitioned():
			shareIdentity(column, from)
		}
		column.InheritCount++
		column.OnlyInherited = column.OnlyInherited || parent.IsPartitioned()
	}
	for _, from := range parent.Checks {
		switch k := checkNamed(child, from.Name); {
		case from.NoInherit:
		case k == nil:
			return mismatch("child table is missing constraint %q", from.Name)
		case k.Expr != from.Expr.For(child, parent):
			return mismatch("child table %q has different definition for check constraint %q", child.Name, k.Name)
		case k.NoInherit:
			return invalidObject("constraint %q conflicts with non-inherited constraint on child table %q", k.Name,
				child.Name)
		case k.NotValid && !from.NotValid:
			return invalidObject("constraint %q conflicts with NOT VALID constraint on child table %q", k.Name,
				child.Name)
		default:
			k.InheritCount++
			k.OnlyInherited = k.OnlyInherited || parent.IsPartitioned()
		}
	}
	link(parent, child)
	return checkStillMaintainable(parent)
}

// Disown is the inverse of adopt. The child keeps its columns and constraints, and so gets the parent's authors.
func Disown(parent, child *catalog.Table, authors []catalog.Author) {
	child.AddAuthors(authors)
	for _, from := range parent.VisibleColumns() {
		if column := child.Column(child.ColumnLike(parent, from.ID)); column != nil {
			loseParent(&column.Inherited)
			shareIdentity(column, &catalog.Column{})
		}
	}
	for _, from := range parent.Checks {
		if k := checkNamed(child, from.Name); k != nil && !from.NoInherit {
			loseParent(&k.Inherited)
		}
	}
	child.Parents, child.Bound = without(child.Parents, parent.ID), nil
	removeChild(parent, child.ID)
}

// loseParent records that one parent no longer has a column or constraint, which the child keeps.
func loseParent(i *catalog.Inherited) {
	i.InheritCount = max(0, i.InheritCount-1)
	i.OnlyInherited = i.OnlyInherited && i.InheritCount > 0
}

// dropParent implements ALTER TABLE NO INHERIT.
func (a *alteration) dropParent(ctx context.Context, name parser.TableName) error {
	if a.table.IsPartition() {
		return wrongObject("cannot change inheritance of a partition")
	}
	r, err := a.env.existingRelation(ctx, name)
	if err != nil {
		return err
	}
	if !slices.Contains(a.table.Parents, r.Head().ID) {
		return pgerror.Newf(pgerror.UndefinedTable, "relation %q is not a parent of relation %q", r.Head().Name,
			a.table.Name)
	}
	authors, err := a.env.catalog.AuthorsOf(ctx, a.env.catalog.Unlocked(), r)
	if err != nil {
		return err
	}
	return a.changeOther(ctx, lock.AccessExclusive, r.Head().ID, func(parent *catalog.Table) {
		Disown(parent, a.table, authors)
	})
}
