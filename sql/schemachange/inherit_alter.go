package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// This file applies ALTER TABLE and RENAME to the descendants of a table. Each table is altered and stored before its
// children are. A subcommand queues steps for the children, and these queue the steps for theirs.

// childStep is the part of a subcommand that concerns one child. a is the alteration of that child.
type childStep func(ctx context.Context, a *alteration) error

// recursion is the state of an alteration that concerns the table's hierarchy.
type recursion struct {
	// only is set for ALTER TABLE ONLY. inherits is set while a step of a parent runs, and fromType while ALTER TYPE
	// changes a typed table.
	only, inherits, fromType bool
	forChildren              []childStep
	// retyped has the columns of descendants whose types the statement has changed.
	retyped map[catalog.Address]bool
}

// hierarchyCommand runs a subcommand after checking that the table's place in a hierarchy permits it, and queues its
// effects on the children.
func (a *alteration) hierarchyCommand(ctx context.Context, c *parser.AlterCommand) error {
	t := a.table
	for _, column := range t.VisibleColumns() {
		if c.Kind == parser.DropConstraint && column.NotNullName == c.Name && t.ConstraintNamed(c.Name) == 0 {
			c = &parser.AlterCommand{Kind: parser.DropNotNull, Name: column.Name}
		}
	}
	if len(t.Parents) == 0 && !t.IsParent() && t.OfType == 0 {
		return a.command(ctx, c)
	}
	if err := a.checkTyped(c); err != nil {
		return err
	}
	if err := a.checkColumnCommand(ctx, c); err != nil {
		return err
	}
	if err := a.checkConstraintCommand(c); err != nil {
		return err
	}
	before := catalog.Clone(t)
	if err := a.command(ctx, c); err != nil || !t.IsParent() {
		return err
	}
	if err := a.passOnAdditions(before); err != nil {
		return err
	}
	if err := a.passOnParameters(c); err != nil {
		return err
	}
	a.passOn(before, c)
	return nil
}

// checkColumnCommand refuses the changes to a column that would make it differ between a parent and a child.
func (a *alteration) checkColumnCommand(ctx context.Context, c *parser.AlterCommand) error {
	t, hasChildren := a.table, len(a.table.Children) > 0
	if c.Kind == parser.AddColumn && t.IsPartition() {
		return wrongObject("cannot add column to a partition")
	}
	column := t.ColumnNamed(c.Name)
	if column == nil || column.Hidden {
		return nil
	}
	inherited, inKey := column.InheritCount > 0 && !a.inherits, t.UsesColumn(t.PartitionKey(), column.ID)
	switch c.Kind {
	case parser.DropColumn:
		switch {
		case inherited:
			return invalidTable("cannot drop inherited column %q", c.Name)
		case inKey:
			return invalidTable("cannot drop column %q because it is part of the partition key of relation %q", c.Name,
				t.Name)
		case a.only && hasChildren && t.IsPartitioned():
			return onlyPartitioned("drop column")
		}
	case parser.AlterColumnType:
		switch {
		case inherited:
			return invalidTable("cannot alter inherited column %q", c.Name)
		case inKey:
			return invalidTable("cannot alter column %q because it is part of the partition key of relation %q", c.Name,
				t.Name)
		case a.only && hasChildren:
			return invalidTable("type of inherited column %q must be changed in child tables too", c.Name)
		case !a.inherits:
			return a.env.requireSoleOrigin(ctx, t, func(child *catalog.Table) (int, error) {
				return child.ColumnNamed(c.Name).InheritCount,
					invalidTable("cannot alter inherited column %q of relation %q", c.Name, child.Name)
			})
		}
	case parser.AddIdentity, parser.SetIdentity, parser.DropIdentity:
		return a.checkIdentityCommand(c.Kind)
	case parser.DropNotNull:
		return a.checkDropNotNull(ctx, column)
	case parser.SetExpression:
		isReferenced := slices.ContainsFunc(t.ReferencedBy, func(f catalog.ForeignKey) bool {
			return f.ToPartition && slices.Contains(f.ReferencedColumns, column.ID)
		})
		if inherited && isReferenced { // The key can only be validated against all partitions together.
			return pgerror.Unsupported("SET EXPRESSION on one partition of a column that a foreign key references")
		}
	case parser.DropExpression:
		if a.only && hasChildren {
			return pgerror.New(pgerror.FeatureNotSupported,
				"ALTER TABLE / DROP EXPRESSION must be applied to child tables too")
		} else if inherited {
			return invalidTable("cannot drop generation expression from inherited column")
		}
	case parser.ModifyColumn:
		return pgerror.Unsupported("MODIFY COLUMN of a table that has a parent, children or a type")
	}
	return nil
}

func onlyPartitioned(action string) error {
	return invalidTable("cannot %s from only the partitioned table when partitions exist", action).
		WithHint("Do not specify the ONLY keyword.")
}

func (a *alteration) checkDropNotNull(ctx context.Context, column *catalog.Column) error {
	t := a.table
	if a.only && t.IsPartitioned() && len(t.Children) > 0 {
		return onlyPartitioned("remove constraint")
	}
	if !t.IsPartition() || a.inherits { // In the latter case, later subcommands may have changed the parent again.
		return nil
	}
	parent, err := a.env.catalog.TableByID(ctx, t.Parents[0])
	if err == nil && parent.ColumnNamed(column.Name).NotNull {
		return invalidTable("column %q is marked NOT NULL in parent table", column.Name)
	}
	return err
}

// requireSoleOrigin checks that no descendant of t has a column or constraint also from a parent outside t's family.
// inherited returns the number of parents from which a descendant has it, and the error to report for that descendant.
func (env *Env) requireSoleOrigin(
	ctx context.Context, t *catalog.Table, inherited func(*catalog.Table) (int, error),
) error {
	family, err := catalog.Family(ctx, env.catalog, t)
	if err != nil {
		return err
	}
	parents := map[catalog.ID]int{}
	for _, member := range family {
		for _, id := range member.Children {
			parents[id]++
		}
	}
	for _, child := range family[1:] {
		if count, err := inherited(child); count > parents[child.ID] {
			return err
		}
	}
	return nil
}

// checkConstraintCommand is checkColumnCommand for constraints.
func (a *alteration) checkConstraintCommand(c *parser.AlterCommand) error {
	t := a.table
	switch c.Kind {
	case parser.DropConstraint:
		k, ix, f := checkNamed(t, c.Name), t.IndexNamed(c.Name), foreignKeyNamed(t, c.Name)
		isInheritedCheck := k != nil && k.InheritCount > 0
		isInheritedKey := ix != nil && ix.Constraint && ix.Parent != 0
		isInheritedForeignKey := f != nil && f.Parent != 0
		if !a.inherits && (isInheritedCheck || isInheritedKey || isInheritedForeignKey) {
			return invalidTable("cannot drop inherited constraint %q of relation %q", c.Name, t.Name)
		}
		if k != nil && a.only && t.IsPartitioned() && len(t.Children) > 0 {
			return onlyPartitioned("remove constraint")
		}
	case parser.AddConstraint:
		if c.Constraint.UsingIndex != "" && t.IsPartitioned() {
			return pgerror.New(pgerror.FeatureNotSupported,
				"ALTER TABLE / ADD CONSTRAINT USING INDEX is not supported on partitioned tables")
		}
	}
	return nil
}

// toChildren queues a step for the children, unless the statement has ONLY.
func (a *alteration) toChildren(step childStep) {
	if !a.only {
		a.forChildren = append(a.forChildren, step)
	}
}

// passOnAdditions queues the steps for the columns, check constraints and NOT NULL constraints that the table has
// gained since the version before.
func (a *alteration) passOnAdditions(before *catalog.Table) error {
	t := a.table
	if len(t.Children) == 0 {
		return nil
	}
	for _, c := range t.VisibleColumns() {
		column, old := *c, before.Column(c.ID)
		switch {
		case old == nil && a.only:
			return invalidTable("column must be added to child tables too")
		case old == nil && c.Identity != catalog.NoIdentity && !t.IsPartitioned():
			return invalidTable("cannot recursively add identity column to table that has child tables")
		case old == nil:
			a.toChildren(func(ctx context.Context, child *alteration) error {
				return child.inheritColumn(ctx, t, &column)
			})
		case c.NotNull && !old.NotNull:
			a.passOnNotNull(c.Name)
		}
	}
	for _, k := range t.Checks {
		if k.NoInherit || checkNamed(before, k.Name) != nil {
			continue
		}
		if a.only {
			return invalidTable("constraint must be added to child tables too")
		}
		a.toChildren(func(ctx context.Context, child *alteration) error {
			before := catalog.Clone(child.table)
			child.checks = append(child.checks, inheritedCheck(k, child.table, t))
			if err := child.addPendingConstraints(ctx); err != nil {
				return err
			}
			return child.passOnAdditions(before)
		})
	}
	return nil
}

// passOnNotNull makes the children's column NOT NULL. With ONLY, that of a partition must be so already.
func (a *alteration) passOnNotNull(name string) {
	a.toChildren(func(ctx context.Context, child *alteration) error {
		return child.hierarchyCommand(ctx, &parser.AlterCommand{Kind: parser.SetNotNull, Name: name})
	})
	if !a.only || !a.table.IsPartitioned() {
		return
	}
	a.forChildren = append(a.forChildren, func(_ context.Context, child *alteration) error {
		if child.table.ColumnNamed(name).NotNull {
			return nil
		}
		return invalidTable("constraint must be added to child tables too").
			WithDetail("Column %q of relation %q is not already NOT NULL.", name, child.table.Name).
			WithHint("Do not specify the ONLY keyword.")
	})
}

// inheritColumn adds a column that a parent has gained, or merges it with the table's column of that name.
func (a *alteration) inheritColumn(ctx context.Context, parent *catalog.Table, from *catalog.Column) error {
	t, before := a.table, catalog.Clone(a.table)
	if column := t.ColumnNamed(from.Name); column != nil && !column.Hidden {
		if err := requireCompatible(t, column, from.Type); err != nil && err.Code == pgerror.CollationMismatch {
			return err.WithDetail("%q versus %q", collationName(from.Type), collationName(column.Type))
		} else if err != nil {
			return err
		}
		a.env.report.notice(pgerror.SuccessfulCompletion, "merging definition of column %q for child %q", from.Name,
			t.Name)
		column.InheritCount++
		return nil
	}
	column, err := a.newColumn(from.Name, from.Type, parser.NoPosition)
	if err != nil {
		return err
	}
	column.NotNull, column.Default, column.Generated = from.NotNull, from.Default, from.Generated.For(t, parent)
	column.Compression = from.Compression
	column.Dialect, column.Inherited = from.Dialect, catalog.Inherited{InheritCount: 1, OnlyInherited: true}
	if err := a.fillColumn(ctx, column.ID); err != nil {
		return err
	}
	return a.passOnAdditions(before)
}

// passOn queues the steps for a subcommand that has changed or dropped a part of the table.
func (a *alteration) passOn(before *catalog.Table, c *parser.AlterCommand) {
	again := func(ctx context.Context, child *alteration) error { return child.hierarchyCommand(ctx, c) }
	// A part that only this table's children inherit is dropped with it. With ONLY, it becomes their own.
	drop := func(of func(*catalog.Table) *catalog.Inherited) {
		only := a.only
		a.forChildren = append(a.forChildren, func(ctx context.Context, child *alteration) error {
			i := of(child.table)
			if !only && i.InheritCount == 1 && i.OnlyInherited {
				return again(ctx, child)
			}
			loseParent(i)
			i.OnlyInherited = i.OnlyInherited && !only
			return nil
		})
	}
	switch _, setsFiring := firings[c.Kind]; {
	case c.Kind == parser.DropColumn && len(a.table.VisibleColumns()) < len(before.VisibleColumns()):
		drop(func(t *catalog.Table) *catalog.Inherited { return &t.ColumnNamed(c.Name).Inherited })
	case c.Kind == parser.DropConstraint:
		if k := checkNamed(before, c.Name); k != nil && !k.NoInherit {
			drop(func(t *catalog.Table) *catalog.Inherited {
				return &cmp.Or(checkNamed(t, c.Name), &catalog.Check{}).Inherited
			})
		}
	case c.Kind == parser.AlterColumnType:
		if a.retyped == nil {
			a.retyped = map[catalog.Address]bool{}
		}
		a.toChildren(func(ctx context.Context, child *alteration) error {
			key := catalog.ColumnAddress(child.table.ID, child.table.ColumnNamed(c.Name).ID)
			child.retyped = a.retyped
			if a.retyped[key] {
				return nil // It has several parents.
			}
			a.retyped[key] = true
			return again(ctx, child)
		})
	case c.Kind == parser.ValidateConstraint && isInheritableCheck(before, c.Name), c.Kind == parser.SetColumnDefault,
		c.Kind == parser.DropColumnDefault, c.Kind == parser.DropNotNull, c.Kind == parser.DropExpression,
		c.Kind == parser.SetStatistics, c.Kind == parser.SetColumnStorage, c.Kind == parser.SetExpression:
		a.toChildren(again)
	case c.Kind == parser.SetNotNull && before.ColumnNamed(c.Name).NotNull && !before.IsPartitioned():
		a.toChildren(again) // A child may have dropped the constraint.
	case setsFiring && before.IsPartitioned():
		a.passOnFiring(c)
	}
}

func isInheritableCheck(t *catalog.Table, name string) bool {
	k := checkNamed(t, name)
	return k != nil && !k.NoInherit
}

// alterChildren completes an alteration that has been stored: it runs the queued steps on each child, and brings the
// indexes and foreign keys of partitions in line. commands determine the lock mode.
func (a *alteration) alterChildren(ctx context.Context, commands []parser.AlterCommand) error {
	env := a.env
	for i := 0; len(a.forChildren) > 0 && i < len(a.table.Children); i++ {
		t, err := env.catalog.TableByID(ctx, a.table.Children[i])
		if err == nil {
			err = env.auth.requireOwner(t)
		}
		if err == nil {
			err = env.alterChild(ctx, t, commands, a.forChildren...)
		}
		if err != nil {
			return err
		}
	}
	// If a foreign key references a partition that has just been rewritten, only the stored table has the new index.
	stored, err := env.catalog.TableByID(ctx, a.table.ID)
	if err != nil {
		return err
	}
	if err := env.deriveParts(ctx, a.old, stored, a.only); err != nil {
		return err
	}
	if err := env.passOnIdentities(ctx, a.old, stored); err != nil {
		return err
	}
	return a.validateRetypedKeys(ctx, stored)
}

// alterChild alters t and its descendants on behalf of a parent.
func (env *Env) alterChild(
	ctx context.Context, t *catalog.Table, commands []parser.AlterCommand, steps ...childStep,
) error {
	a, err := env.beginAlteration(ctx, t, commands)
	if err != nil {
		return err
	}
	a.inherits = true
	for _, step := range steps {
		if err := step(ctx, a); err != nil {
			return err
		}
	}
	if err := a.finishAlteration(ctx); err != nil {
		return err
	}
	return a.alterChildren(ctx, commands)
}

// alterFamilyOnline is alterOnline for a table and, unless only is set, its descendants.
func (env *Env) alterFamilyOnline(
	ctx context.Context, t *catalog.Table, only bool, commands []parser.AlterCommand,
) error {
	var inherited []parser.AlterCommand
	for _, c := range commands {
		validates := c.Kind == parser.ValidateConstraint && isInheritableCheck(t, c.Name) &&
			checkNamed(t, c.Name).NotValid
		if validates && only && len(t.Children) > 0 {
			return invalidTable("constraint must be validated on child tables too")
		}
		if !only && (validates || c.Kind == parser.SetStatistics) {
			inherited = append(inherited, c)
		}
		if options := inheritedOptions(&c); !only && t.IsPartitioned() && len(options) > 0 {
			inherited = append(inherited, parser.AlterCommand{Kind: c.Kind, Options: options})
		}
	}
	if len(inherited) > 0 {
		family, err := catalog.Family(ctx, env.catalog, t)
		for i := 1; err == nil && i < len(family); i++ {
			err = env.alterOnline(ctx, family[i], inherited)
		}
		if err != nil {
			return err
		}
	}
	return env.alterOnline(ctx, t, commands)
}

// renameInFamily renames a column or a check constraint in t and its descendants. what is "column" or "constraint".
// origin says how a table has it, and rename renames it in one table.
func (env *Env) renameInFamily(
	ctx context.Context, t *catalog.Table, s *parser.Rename, what string,
	origin func(*catalog.Table) catalog.Inherited, rename func(*catalog.Table) error,
) error {
	if s.Name.Only && s.Kind != parser.ObjectAttribute && len(t.Children) > 0 {
		return invalidTable("inherited %s %q must be renamed in child tables too", what, s.Part)
	}
	refusal := invalidTable("cannot rename inherited %s %q", what, s.Part)
	if origin(t).InheritCount > 0 {
		return refusal
	}
	if err := env.requireSoleOrigin(ctx, t, func(child *catalog.Table) (int, error) {
		return origin(child).InheritCount, refusal
	}); err != nil {
		return err
	}
	family, err := catalog.Family(ctx, env.catalog, t)
	for i := 1; err == nil && i <= len(family); i++ {
		member := family[i%len(family)] // As in PostgreSQL, errors in the children come first.
		if err = env.auth.requireOwner(member); err == nil {
			err = rename(member)
		}
	}
	return err
}
