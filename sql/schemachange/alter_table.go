package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
)

// alteration is an ALTER TABLE in progress. Its subcommands change the descriptor and record the work that the rows
// need. finishAlteration does that work once, at the end.
type alteration struct {
	// rewriteReason combines the reasons, such as rewriteForType, for which PostgreSQL would rewrite the table.
	rewriteReason int
	*tableChange
	recursion
	old *catalog.Table // the table when it was locked
	// online is set for VALIDATE CONSTRAINT on its own, which does not block writers.
	online bool

	// rewrite is set if the table must be rewritten. The set field lists the columns that get new values in the
	// rewrite, with their expressions.
	rewrite bool
	set     []columnValue
	// addsDefault is set if a new column has a default that needs no rewrite, even if its value is NULL.
	addsDefault bool
	// built lists the new indexes. The next three fields list the constraints to validate against existing rows.
	built             []catalog.IndexID
	notNullToValidate []catalog.ColumnID
	checksToValidate  []string
	keysToValidate    []catalog.ID // OIDs of foreign keys
	clear             clearPayload
	retypedKeys       []catalog.ID       // foreign keys with a column whose type has changed
	retypedColumns    []catalog.ColumnID // in a partitioned table, the columns whose types have changed
	retypedValues     bool               // set if the values of one of those have changed too
	reserved          *reservation
	reservedEnd       catalog.IndexID
}

// columnValue says how a table rewrite computes a column. The expression in value is evaluated over the old row. If
// after is set, as for a generated column, it is evaluated over the new row instead, once the other columns have their
// new values. If value is nil, the column gets the next value of its new sequence, or a new row ID.
type columnValue struct {
	column catalog.ColumnID
	value  plan.Scalar
	after  bool
}

// subcommandPhase returns the phase in which a subcommand of ALTER TABLE runs. As in PostgreSQL, subcommands run by
// phase and not in the order written, so that, for example, columns are dropped before others are added.
func subcommandPhase(c *parser.AlterCommand) int {
	switch c.Kind {
	case parser.DropColumn, parser.DropConstraint, parser.DropKey, parser.DropColumnDefault, parser.DropNotNull,
		parser.DropIdentity, parser.DropExpression:
		return 0
	case parser.AlterColumnType, parser.ModifyColumn:
		return 1
	case parser.AddColumn:
		return 2
	case parser.SetNotNull, parser.AddColumnConstraints, parser.SetExpression:
		return 3
	case parser.AddConstraint:
		if c.Constraint.Kind != parser.ForeignKey && c.Constraint.Kind != parser.Check {
			return 4
		}
		return 6
	case parser.SetColumnDefault, parser.AddIdentity:
		return 5
	}
	return 7
}

func (env *Env) alterTable(ctx context.Context, s *parser.AlterTable) error {
	if s.Kind == parser.ObjectType {
		return env.alterComposite(ctx, s)
	}
	if s.Kind == parser.ObjectGraph {
		o, err := env.findAltered(ctx, parser.ObjectName{Kind: s.Kind, Name: s.Table}, s.IfExists)
		if o.holder == nil {
			return err
		}
		ofView := *s
		ofView.Kind, s = parser.ObjectView, &ofView
	}
	r, err := env.catalog.Relation(ctx, nameOf(s.Table))
	if err != nil {
		return err
	}
	if r == nil && s.Kind == parser.ObjectIndex {
		return env.alterIndex(ctx, s)
	}
	if r == nil && s.Kind == parser.ObjectTable { // As in PostgreSQL, ALTER TABLE also accepts an index.
		if t, _, err := env.catalog.Index(ctx, nameOf(s.Table)); err != nil {
			return err
		} else if t != nil {
			return env.alterIndex(ctx, s)
		}
	}
	if r, err = env.findRelation(ctx, s.Table, s.IfExists); err != nil || r == nil {
		return err
	}
	t, ok := r.(*catalog.Table)
	if !ok {
		return env.alterOther(ctx, s, r)
	}
	if s.Kind != parser.ObjectTable && s.Kind != kindOf(t) {
		return wrongObject("%q is not %s", t.Name, withArticle(s.Kind))
	}
	commands := slices.Clone(s.Commands)
	if slices.ContainsFunc(commands, func(c parser.AlterCommand) bool { return c.Kind == parser.AddColumn }) {
		// The constraints in a column's definition may refer to the columns that follow it.
		commands = append(commands, parser.AlterCommand{Kind: parser.AddColumnConstraints})
	}
	slices.SortStableFunc(commands, func(a, b parser.AlterCommand) int {
		return subcommandPhase(&a) - subcommandPhase(&b)
	})
	if t.Query != "" {
		if i := slices.IndexFunc(commands, func(c parser.AlterCommand) bool {
			return actionNames[c.Kind] != ""
		}); i >= 0 {
			return cannotPerform(&commands[i], t)
		}
	}
	for i := 0; t.Foreign != nil && i < len(commands); i++ {
		if err := checkForeignCommand(t, &commands[i]); err != nil {
			return err
		}
	}
	if err := env.refuseDetaching(ctx, t); err != nil {
		return err
	}
	if k := commands[0].Kind; k == parser.AttachPartition || k == parser.DetachPartition || k == parser.FinalizeDetach {
		return env.alterPartitions(ctx, t, &commands[0])
	}
	if alterMode(commands) == lock.ShareUpdateExclusive {
		return env.alterFamilyOnline(ctx, t, s.Table.Only, commands)
	}

	return env.alterLocked(ctx, t, commands, recursion{only: s.Table.Only})
}

// alterLocked locks a table and runs subcommands on it and its descendants.
func (env *Env) alterLocked(ctx context.Context, t *catalog.Table, commands []parser.AlterCommand, r recursion) error {
	a, err := env.beginAlteration(ctx, t, commands)
	if err != nil {
		return err
	}
	a.recursion = r
	for i := range commands {
		if err := a.hierarchyCommand(ctx, &commands[i]); err != nil {
			return err
		}
	}
	if err := a.finishAlteration(ctx); err != nil {
		return err
	}
	return a.alterChildren(ctx, commands)
}

// actionNames maps the subcommands that apply only to tables to their names in error messages.
var actionNames = map[parser.AlterCommandKind]string{
	parser.AddColumn: "ADD COLUMN", parser.DropColumn: "DROP COLUMN",
	parser.AlterColumnType: "ALTER COLUMN ... SET DATA TYPE", parser.SetColumnDefault: "ALTER COLUMN ... SET DEFAULT",
	parser.DropColumnDefault: "ALTER COLUMN ... SET DEFAULT", parser.SetNotNull: "ALTER COLUMN ... SET NOT NULL",
	parser.DropNotNull: "ALTER COLUMN ... DROP NOT NULL", parser.AddIdentity: "ALTER COLUMN ... ADD IDENTITY",
	parser.SetIdentity: "ALTER COLUMN ... SET", parser.DropIdentity: "ALTER COLUMN ... DROP IDENTITY",
	parser.ModifyColumn: "MODIFY COLUMN", parser.DropKey: "DROP KEY", parser.RenameKey: "RENAME KEY",
	parser.RestartAutoIncrement: "AUTO_INCREMENT", parser.AddConstraint: "ADD CONSTRAINT",
	parser.DropConstraint: "DROP CONSTRAINT", parser.ValidateConstraint: "VALIDATE CONSTRAINT",
	parser.AlterConstraint: "ALTER CONSTRAINT", parser.EnableRowSecurity: "ENABLE ROW SECURITY",
	parser.DisableRowSecurity: "DISABLE ROW SECURITY", parser.ForceRowSecurity: "FORCE ROW SECURITY",
	parser.NoForceRowSecurity: "NO FORCE ROW SECURITY", parser.EnableTrigger: "ENABLE TRIGGER",
	parser.DisableTrigger: "DISABLE TRIGGER", parser.EnableReplicaTrigger: "ENABLE REPLICA TRIGGER",
	parser.EnableAlwaysTrigger: "ENABLE ALWAYS TRIGGER",
	parser.EnableRule:          "ENABLE RULE", parser.DisableRule: "DISABLE RULE",
	parser.EnableReplicaRule: "ENABLE REPLICA RULE", parser.EnableAlwaysRule: "ENABLE ALWAYS RULE",
	parser.AttachPartition: "ATTACH PARTITION", parser.DetachPartition: "DETACH PARTITION",
	parser.FinalizeDetach: "DETACH PARTITION ... FINALIZE", parser.AddParent: "INHERIT",
	parser.DropParent: "NO INHERIT",
	parser.SetOfType:  "OF", parser.DropOfType: "NOT OF",
}

func cannotPerform(c *parser.AlterCommand, r catalog.Relation) error {
	return pgerror.Newf(pgerror.WrongObjectType, "ALTER action %s cannot be performed on relation %q",
		cmp.Or(c.What, actionNames[c.Kind]), r.Head().Name).
		WithDetail("This operation is not supported for %ss.", catalog.KindName(r))
}

// alterOnline runs the subcommands that block neither readers nor writers.
func (env *Env) alterOnline(ctx context.Context, t *catalog.Table, commands []parser.AlterCommand) (err error) {
	for _, c := range commands {
		switch c.Kind {
		case parser.ValidateConstraint:
			err = env.validateOnline(ctx, t.ID, c.Name)
		case parser.SetStatistics:
			err = env.objects.amend(ctx, t, func(d catalog.Descriptor) error {
				return env.setTarget(d.(*catalog.Table), &c)
			})
		case parser.SetColumnOptions, parser.ResetColumnOptions:
			err = env.catalog.Amend(ctx, t.ID, func(n *catalog.Table) error { return env.alterHint(n, &c) })
		default:
			err = env.catalog.Amend(ctx, t.ID, func(n *catalog.Table) error {
				if err := env.alterStorage(n, &c); err != nil {
					return err
				}
				if err := checkPartitionedTable(n); err != nil {
					return err
				}
				if err := n.CheckExpiry(); err != nil {
					return err
				}
				return checkColocatedPlacement(n)
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// beginAlteration locks the table. If the statement may have to write the rows of a large table, it first reserves
// index IDs, so that the rows can be written in separate transactions.
func (env *Env) beginAlteration(
	ctx context.Context, t *catalog.Table, commands []parser.AlterCommand,
) (*alteration, error) {
	var reserved *reservation
	end := catalog.IndexID(0)
	mayWrite := slices.ContainsFunc(commands, func(c parser.AlterCommand) bool {
		switch c.Kind {
		case parser.AddColumn, parser.AlterColumnType, parser.ModifyColumn, parser.DropColumn, parser.DropConstraint,
			parser.DropKey:
			return true
		case parser.AddConstraint:
			return c.Constraint.Kind == parser.PrimaryKey || c.Constraint.Kind == parser.Unique
		}
		return changesTenant(&c)
	})
	if mayWrite && env.tx.canUseSeparateTxns(t) && !env.catalog.HasSchemaLock(t.ID) {
		small, err := env.tx.isSmall(ctx, t)
		if err != nil {
			return nil, err
		}
		if !small {
			n := 1 + len(t.Indexes) + 2*len(commands)
			if reserved, err = env.cleanup.reserve(ctx, t, n); err != nil {
				return nil, err
			}
			end = reserved.first + catalog.IndexID(n)
		}
	}
	a, err := env.beginAlterationInTxn(ctx, t, alterMode(commands))
	if err == nil {
		a.reserved, a.reservedEnd = reserved, end
	}
	return a, err
}

// beginAlterationInTxn locks the table for an alteration that writes only in the statement's own transaction.
func (env *Env) beginAlterationInTxn(ctx context.Context, t *catalog.Table, mode lock.Mode) (*alteration, error) {
	n, err := env.objects.lockTableIn(ctx, mode, t)
	if err != nil {
		return nil, err
	}
	c, err := env.changeOf(ctx, n)
	if err != nil {
		return nil, err
	}
	return &alteration{tableChange: c, old: catalog.Clone(n)}, nil
}

func (a *alteration) command(ctx context.Context, c *parser.AlterCommand) error {
	env := a.env
	switch c.Kind {
	case parser.AddColumn:
		return a.addNewColumn(ctx, c)
	case parser.AddColumnConstraints:
		return a.addPendingConstraints(ctx)
	case parser.DropColumn:
		return a.dropColumn(ctx, c)
	case parser.AlterColumnType:
		return a.alterType(ctx, c)
	case parser.SetColumnDefault, parser.DropColumnDefault:
		return a.setDefault(ctx, c)
	case parser.SetNotNull:
		column, err := a.existingColumn(c.Name)
		if err != nil || column.NotNull {
			return err
		}
		column.NotNull = true
		if c.Constraint != nil {
			column.NotNullName = c.Constraint.Name
		}
		a.notNullToValidate = append(a.notNullToValidate, column.ID)
		return nil
	case parser.DropNotNull:
		return a.dropNotNull(c)
	case parser.AddConstraint:
		return a.addNewConstraint(ctx, c.Constraint)
	case parser.DropConstraint:
		return a.dropConstraint(ctx, c)
	case parser.ValidateConstraint:
		return a.validateConstraint(c.Name)
	case parser.AlterConstraint:
		return a.alterConstraint(ctx, c.Constraint)
	case parser.ChangeOwner:
		return a.changeOwner(ctx, c.Owner)
	case parser.AddIdentity, parser.SetIdentity, parser.DropIdentity:
		return a.alterIdentity(ctx, c)
	case parser.DropExpression:
		return a.dropExpression(c)
	case parser.SetExpression:
		return a.setExpression(ctx, c)
	case parser.ModifyColumn:
		return a.modifyColumn(ctx, c)
	case parser.MoveColumn:
		return a.moveColumn(ctx, c)
	case parser.DropKey:
		return a.dropKey(ctx, c)
	case parser.RenameKey:
		return a.renameKey(c)
	case parser.RestartAutoIncrement:
		return a.restartAutoIncrement(ctx, c.Next)
	case parser.EnableRowSecurity, parser.DisableRowSecurity, parser.ForceRowSecurity, parser.NoForceRowSecurity:
		return a.setRowSecurity(c.Kind)
	case parser.EnableTrigger, parser.DisableTrigger, parser.EnableReplicaTrigger, parser.EnableAlwaysTrigger:
		return a.setFiring(c)
	case parser.EnableRule, parser.DisableRule, parser.EnableReplicaRule, parser.EnableAlwaysRule:
		return a.setRuleFiring(c)
	case parser.AddParent:
		return a.addParent(ctx, c.Other)
	case parser.DropParent:
		return a.dropParent(ctx, c.Other)
	case parser.SetOfType:
		return a.setOfType(ctx, c.Type)
	case parser.DropOfType:
		return a.dropOfType()
	case parser.AlterNothing:
		return nil
	case parser.SetStatistics:
		return env.setTarget(a.table, c)
	case parser.SetStorageOptions, parser.ResetStorageOptions, parser.ClusterOn:
		return env.alterStorage(a.table, c)
	case parser.SetColumnOptions:
		if declares(c) {
			return a.declareColumn(ctx, c)
		}
		return env.alterHint(a.table, c)
	case parser.SetColumnStorage, parser.SetCompression, parser.ResetColumnOptions:
		return env.alterHint(a.table, c)
	case parser.SetTablespace:
		return checkTablespace(c.Name)
	case parser.SetForeignOptions:
		if a.table.Foreign == nil {
			return cannotPerform(c, a.table)
		}
		return a.setForeignOptions(c.Foreign)
	case parser.SetReplicaIdentity:
		return a.setReplicaIdentity(c)
	case parser.SetLogged, parser.SetUnlogged:
		return a.setUnlogged(ctx, c.Kind == parser.SetUnlogged)
	}
	return pgerror.Unsupported("ALTER TABLE … " + c.What)
}

func (a *alteration) changeOwner(ctx context.Context, owner string) error {
	owner, err := a.env.auth.ownerOf(ctx, owner)
	if err != nil {
		return err
	}
	if err := a.env.auth.checkNewOwner(ctx, a.table, owner); err != nil {
		return err
	}
	catalog.ChangeOwner(a.table, owner)
	owned, err := catalog.OwnedSequences(ctx, a.env.catalog.Newest(), a.table)
	if err != nil {
		return err
	}
	for _, q := range owned {
		n := catalog.Clone(q)
		catalog.ChangeOwner(n, owner)
		if err := a.env.catalog.Write(ctx, n); err != nil {
			return err
		}
	}
	return nil
}

// alterOther implements ALTER TABLE, ALTER VIEW and ALTER SEQUENCE for a view or sequence.
func (env *Env) alterOther(ctx context.Context, s *parser.AlterTable, r catalog.Relation) error {
	got := kindOf(r)
	if s.Kind != got && s.Kind != parser.ObjectTable {
		return pgerror.Newf(pgerror.WrongObjectType, "%q is not a %s", r.Head().Name, noun(s.Kind))
	}
	for i := range s.Commands {
		c := &s.Commands[i]
		if now, err := env.catalog.RelationByID(ctx, r.Head().ID); err != nil {
			return err
		} else if i > 0 {
			r = now // as the earlier subcommands have left it
		}
		if v, ok := r.(*catalog.View); ok &&
			(c.Kind == parser.SetStorageOptions || c.Kind == parser.ResetStorageOptions) {
			v = catalog.Clone(v)
			if err := env.alterViewOptions(ctx, v, c); err != nil {
				return err
			}
			if err := env.catalog.Write(ctx, v); err != nil {
				return err
			}
			continue
		}
		if c.Kind == parser.ChangeOwner {
			owner, err := env.auth.ownerOf(ctx, c.Owner)
			if err != nil {
				return err
			}
			if q, ok := r.(*catalog.Sequence); ok && q.OwnerTable != 0 && owner != q.Owner {
				return pgerror.Newf(pgerror.FeatureNotSupported, "cannot change owner of sequence %q", q.Name).
					WithDetail("Sequence %q is linked to table %q.", q.Name, env.objects.tableName(ctx, q.OwnerTable))
			}
			if err := env.auth.checkNewOwner(ctx, r, owner); err != nil {
				return err
			}
			n := catalog.Clone[catalog.Descriptor](r)
			catalog.ChangeOwner(n, owner)
			if err := env.catalog.Write(ctx, n); err != nil {
				return err
			}
			continue
		}
		if q, ok := r.(*catalog.Sequence); ok && (c.Kind == parser.SetLogged || c.Kind == parser.SetUnlogged) {
			if err := env.setSequenceUnlogged(ctx, q, c.Kind == parser.SetUnlogged); err != nil {
				return err
			}
			continue
		}
		if got == parser.ObjectView && (c.Kind == parser.SetColumnDefault || c.Kind == parser.DropColumnDefault) {
			if err := env.setViewDefault(ctx, r.Head().ID, c); err != nil {
				return err
			}
			continue
		}
		if c.Kind == parser.OtherAlter {
			return env.report.at(pgerror.Unsupported("this subcommand of ALTER "+got.String()), c.Position)
		}
		return cannotPerform(c, r)
	}
	return nil
}

// alterIndex implements ALTER INDEX.
func (env *Env) alterIndex(ctx context.Context, s *parser.AlterTable) error {
	t, ix, err := env.catalog.Index(ctx, nameOf(s.Table))
	if err != nil {
		return err
	}
	if t == nil {
		if s.IfExists {
			env.report.notice(pgerror.SuccessfulCompletion, "relation %q does not exist, skipping", display(s.Table))
			return nil
		}
		return catalog.UndefinedTable(nameOf(s.Table))
	}
	if err := env.auth.requireOwner(t); err != nil {
		return err
	}
	for i := range s.Commands {
		c := &s.Commands[i]
		switch c.Kind {
		case parser.SetStorageOptions, parser.ResetStorageOptions:
			err := env.catalog.Amend(ctx, t.ID, func(n *catalog.Table) (err error) {
				changed := n.IndexNamed(ix.Name)
				if changed == nil {
					return catalog.UndefinedTable(nameOf(s.Table))
				}
				return alterIndexParameters(changed, c)
			})
			if err != nil {
				return err
			}
		case parser.AttachPartition:
			if s.Kind != parser.ObjectIndex {
				return invalidObject("%q is not a partitioned table", ix.Name)
			}
			return env.attachIndex(ctx, t, ix, c.Other)
		case parser.SetStatistics:
			err := env.catalog.Amend(ctx, t.ID, func(n *catalog.Table) error {
				if changed := n.IndexNamed(ix.Name); changed != nil {
					return env.setIndexTarget(n, changed, c)
				}
				return catalog.UndefinedTable(nameOf(s.Table))
			})
			if err != nil {
				return err
			}
		case parser.SetTablespace:
			if err := checkTablespace(c.Name); err != nil {
				return err
			}
		case parser.ChangeOwner:
			if owner, err := env.auth.ownerOf(ctx, c.Owner); err != nil {
				return err
			} else if owner != t.Owner && t.IsPartitioned() {
				return pgerror.Newf(pgerror.WrongObjectType, "cannot change owner of index %q", ix.Name).
					WithHint("Change the ownership of the index's table instead.")
			} else if owner != t.Owner {
				env.report.warning(pgerror.WrongObjectType, "cannot change owner of index %q", ix.Name)
			}
		default:
			return pgerror.Newf(pgerror.WrongObjectType, "ALTER action %s cannot be performed on relation %q",
				cmp.Or(c.What, actionNames[c.Kind]), ix.Name).WithDetail("This operation is not supported for indexes.")
		}
	}
	return nil
}
