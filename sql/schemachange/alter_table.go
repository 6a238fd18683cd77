package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/txn"
)

// alteration is an ALTER TABLE in progress. Its subcommands change the descriptor and record the work that the rows
// need. finishAlteration does that work once, at the end.
type alteration struct {
	*tableChange
	old *catalog.Table // the table when it was locked
	// online is set for VALIDATE CONSTRAINT on its own, which does not block writers.
	online bool

	// rewrite is set if the table must be rewritten. set says how new column values are computed.
	rewrite bool
	set     []columnValue
	// built lists the new indexes. The next three fields list the constraints to validate against existing rows.
	built             []catalog.IndexID
	notNullToValidate []catalog.ColumnID
	checksToValidate  []string
	keysToValidate    []catalog.ID // OIDs of foreign keys
	clear             clearPayload
	dropped           []*catalog.Sequence
	retypedKeys       []catalog.ID         // foreign keys with a column whose type has changed
	unreferenced      []catalog.ForeignKey // dropped keys that are still in ReferencedBy
	reserved          *reservation
	reservedEnd       catalog.IndexID
}

// columnValue says how a rewrite computes a column. value refers to the old columns, or to the new ones if after is
// set. A nil value takes the next number of a new sequence or a new row ID.
type columnValue struct {
	column catalog.ColumnID
	value  plan.Scalar
	after  bool
}

// pass returns the rank of a subcommand in the order in which PostgreSQL runs them.
func pass(k parser.AlterCommandKind) int {
	switch k {
	case parser.DropColumn, parser.DropConstraint, parser.DropKey:
		return 0
	case parser.AlterColumnType, parser.ModifyColumn:
		return 1
	case parser.AddColumn:
		return 2
	case parser.SetColumnDefault, parser.DropColumnDefault, parser.SetNotNull, parser.DropNotNull, parser.AddIdentity,
		parser.SetIdentity, parser.DropIdentity, parser.DropExpression:
		return 3
	case parser.AddConstraint:
		return 4
	}
	return 5
}

func (env *Env) alterTable(ctx context.Context, s *parser.AlterTable) error {
	if s.Kind == parser.ObjectType {
		return env.alterComposite(ctx, s)
	}
	r, err := env.Catalog.Relation(ctx, nameOf(s.Table))
	if err != nil {
		return err
	}
	if r == nil && s.Kind == parser.ObjectIndex {
		return env.alterIndex(ctx, s)
	}
	if r, err = env.findRelation(ctx, s.Table, s.IfExists); err != nil || r == nil {
		return err
	}
	t, ok := r.(*catalog.Table)
	if !ok {
		return env.alterOther(ctx, s, r)
	}
	if s.Kind != parser.ObjectTable && s.Kind != kindOf(t) {
		return pgerror.Newf(pgerror.WrongObjectType, "%q is not %s", t.Name, map[parser.ObjectKind]string{
			parser.ObjectView: "a view", parser.ObjectSequence: "a sequence", parser.ObjectIndex: "an index",
			parser.ObjectMaterializedView: "a materialized view"}[s.Kind])
	}
	commands := slices.Clone(s.Commands)
	slices.SortStableFunc(commands, func(a, b parser.AlterCommand) int { return pass(a.Kind) - pass(b.Kind) })
	if t.Query != "" {
		if i := slices.IndexFunc(commands, func(c parser.AlterCommand) bool {
			return actionNames[c.Kind] != ""
		}); i >= 0 {
			return cannotPerform(&commands[i], t)
		}
	}
	if alterMode(commands) == catalog.ShareUpdateExclusive {
		return env.alterOnline(ctx, t, commands)
	}
	a, err := env.beginAlteration(ctx, t, commands)
	if err != nil {
		return err
	}
	for i := range commands {
		if err := a.command(ctx, &commands[i]); err != nil {
			return err
		}
	}
	return a.finishAlteration(ctx)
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
	parser.NoForceRowSecurity: "NO FORCE ROW SECURITY",
}

func cannotPerform(c *parser.AlterCommand, r catalog.Relation) error {
	return pgerror.Newf(pgerror.WrongObjectType, "ALTER action %s cannot be performed on relation %q",
		actionNames[c.Kind], r.Head().Name).
		WithDetail("This operation is not supported for %ss.", catalog.KindName(r))
}

// alterOnline runs the subcommands that block neither readers nor writers.
func (env *Env) alterOnline(ctx context.Context, t *catalog.Table, commands []parser.AlterCommand) (err error) {
	for _, c := range commands {
		switch c.Kind {
		case parser.ValidateConstraint:
			err = env.validateOnline(ctx, t.ID, c.Name)
		case parser.SetStatistics:
			err = env.amend(ctx, t, func(d catalog.Descriptor) error {
				return env.setTarget(d.(*catalog.Table), &c)
			})
		default:
			err = env.Catalog.Amend(ctx, t.ID, func(n *catalog.Table) error { return alterStorage(n, &c) })
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// validateOnline implements VALIDATE CONSTRAINT. Writers have enforced the constraint since it was added, so it is
// enough to check the rows of any later snapshot.
func (env *Env) validateOnline(ctx context.Context, id catalog.ID, name string) error {
	if _, err := env.Catalog.Use(ctx, nil, []catalog.TableUse{{ID: id, Mode: catalog.RowShare}}); err != nil {
		return err
	}
	t, err := env.cloneTable(ctx, id)
	if err != nil {
		return err
	}
	a := &alteration{tableChange: &tableChange{env: env, table: t}, online: true}
	if err := a.validateConstraint(name); err != nil || len(a.checksToValidate)+len(a.keysToValidate) == 0 {
		return err
	}
	wrote := env.Catalog.Wrote(id)
	for _, f := range t.ForeignKeys {
		if f.Name == name {
			wrote = wrote || env.Catalog.Wrote(f.ReferencedTable)
		}
	}
	switch {
	case !wrote:
		// A separate transaction reads the current rows, and later writes to them cannot make the statement's commit
		// fail.
		o := txn.Options{Name: "validate constraint", ReadOnly: true}
		err = env.DB.Run(ctx, o, func(ctx context.Context, x *txn.Txn) error {
			if err := x.RemoveUncertainty(ctx); err != nil {
				return err
			}
			beside := *env
			beside.Txn, a.env = x, &beside
			return a.validate(ctx, false)
		})
	case env.Txn.Options().Isolation == kvpb.ReadCommitted:
		err = a.validate(ctx, false)
	default:
		// The check must see both the transaction's own writes and the current rows, which requires blocking writers.
		if err = env.Catalog.LockIn(ctx, catalog.Share, t); err == nil {
			err = a.validate(ctx, false)
		}
	}
	if err != nil {
		return err
	}
	return env.Catalog.Amend(ctx, id, func(n *catalog.Table) error {
		return (&alteration{tableChange: &tableChange{table: n}}).validateConstraint(name)
	})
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
		return false
	})
	if mayWrite && env.canUseSeparateTxns(t) {
		small, err := env.isSmall(ctx, t)
		if err != nil {
			return nil, err
		}
		if !small {
			n := 1 + len(t.Indexes) + 2*len(commands)
			if reserved, err = env.reserve(ctx, t, n); err != nil {
				return nil, err
			}
			end = reserved.first + catalog.IndexID(n)
		}
	}
	n, err := env.lockTableIn(ctx, alterMode(commands), t)
	if err != nil {
		return nil, err
	}
	c, err := env.changeOf(ctx, n)
	if err != nil {
		return nil, err
	}
	return &alteration{tableChange: c, old: catalog.Clone(n), reserved: reserved, reservedEnd: end}, nil
}

func (a *alteration) command(ctx context.Context, c *parser.AlterCommand) error {
	env := a.env
	switch c.Kind {
	case parser.AddColumn:
		return a.addNewColumn(ctx, c)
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
	case parser.ModifyColumn:
		return a.modifyColumn(ctx, c)
	case parser.MoveColumn:
		return a.moveColumn(c)
	case parser.DropKey:
		return a.dropKey(ctx, c)
	case parser.RenameKey:
		return a.renameKey(c)
	case parser.RestartAutoIncrement:
		return a.restartAutoIncrement(ctx, c.Next)
	case parser.EnableRowSecurity, parser.DisableRowSecurity, parser.ForceRowSecurity, parser.NoForceRowSecurity:
		return a.setRowSecurity(c.Kind)
	case parser.AlterNothing:
		return nil
	case parser.SetStatistics:
		return env.setTarget(a.table, c)
	case parser.SetStorageOptions, parser.ResetStorageOptions, parser.ClusterOn:
		return alterStorage(a.table, c)
	case parser.SetLogged, parser.SetUnlogged:
		return a.setUnlogged(ctx, c.Kind == parser.SetUnlogged)
	}
	return pgerror.Unsupported("ALTER TABLE … " + c.What)
}

// maxTarget is the largest statistics target, as in PostgreSQL.
const maxTarget = 10_000

// setTarget implements ALTER COLUMN SET STATISTICS.
func (env *Env) setTarget(t *catalog.Table, c *parser.AlterCommand) error {
	column := t.ColumnNamed(c.Name)
	if column == nil || column.Hidden {
		return catalog.UndefinedColumn(t, c.Name)
	}
	switch target := c.Target; {
	case target < -1:
		return pgerror.Newf(pgerror.InvalidParameterValue, "statistics target %d is too low", target)
	case target == -1:
		column.StatisticsTarget = nil
	case target > maxTarget:
		env.warning(pgerror.Warning, "lowering statistics target to %d", maxTarget)
		target = maxTarget
		fallthrough
	default:
		column.StatisticsTarget = &target
	}
	return nil
}

// existingColumn returns the column that a subcommand names, or an error if it does not exist or is a system column.
func (a *alteration) existingColumn(name string) (*catalog.Column, error) {
	c := a.table.ColumnNamed(name)
	if slices.Contains(systemColumns, name) {
		return nil, pgerror.Newf(pgerror.FeatureNotSupported, "cannot alter system column %q", name)
	}
	if c == nil || c.Hidden {
		return nil, catalog.UndefinedColumn(a.table, name)
	}
	return c, nil
}

func (a *alteration) addNewColumn(ctx context.Context, c *parser.AlterCommand) error {
	t, env := a.table, a.env
	if old := t.ColumnNamed(c.Column.Name); old != nil && !old.Hidden && c.IfExists {
		env.notice(pgerror.DuplicateColumn, "column %q of relation %q already exists, skipping", c.Column.Name, t.Name)
		return nil
	}
	if err := a.addColumn(ctx, c.Column); err != nil {
		return err
	}
	id := t.NextColumn - 1
	if err := a.bindDefaults(ctx); err != nil {
		return err
	}
	if err := a.fillColumn(ctx, id); err != nil {
		return err
	}
	return a.addPendingConstraints(ctx)
}

// fillColumn gives existing rows a value for a new column. A constant is stored in the descriptor (Column.Missing), and
// any other value requires a rewrite.
func (a *alteration) fillColumn(ctx context.Context, id catalog.ColumnID) error {
	column, env := a.table.Column(id), a.env
	if column.Type.HasDomain() && column.Generated == "" && column.OwnedSequence == 0 {
		// The domain's constraints must be checked for each existing row.
		value, err := bind.ColumnDefault(env.storedContext(ctx), a.table, column)
		if err != nil {
			return err
		}
		a.rewrite = true
		a.set = append(a.set, columnValue{id, value, false})
		return nil
	}
	switch {
	case column.Generated != "":
		b, err := env.bindStored(ctx, a.table, column.Generated, column.Type, "column generation expressions")
		if err != nil {
			return err
		}
		a.rewrite = true
		a.set = append(a.set, columnValue{id, b.scalar, true})
	case column.Default != "":
		if column.OwnedSequence != 0 &&
			slices.ContainsFunc(a.sequences, func(q *catalog.Sequence) bool { return q.ID == column.OwnedSequence }) {
			// The default cannot be bound, because its sequence has not been stored yet.
			a.rewrite = true
			a.set = append(a.set, columnValue{id, nil, false})
			return nil
		}
		b, err := env.bindStored(ctx, a.table, column.Default, column.Type, "DEFAULT expressions")
		if err != nil {
			return err
		}
		if plan.Volatility(b.scalar) == 'v' {
			a.rewrite = true
			a.set = append(a.set, columnValue{id, b.scalar, false})
			return nil
		}
		d, err := env.evaluate(ctx, b.scalar)
		if err != nil {
			return err
		}
		if d.Null {
			a.requireNotNull(column)
			return nil
		}
		column.Missing = missingValue(column.Type, d)
	case column.Dialect != nil && column.NotNull && !column.Dialect.Type.Zero(column.Type).Null:
		column.Missing = missingValue(column.Type, column.Dialect.Type.Zero(column.Type))
	default:
		a.requireNotNull(column)
	}
	return nil
}

func (a *alteration) requireNotNull(c *catalog.Column) {
	if c.NotNull {
		a.notNullToValidate = append(a.notNullToValidate, c.ID)
	}
}

// addPendingConstraints creates the constraints that the last subcommand has added.
func (a *alteration) addPendingConstraints(ctx context.Context) error {
	t := a.table
	for _, p := range a.checks {
		if err := a.bindCheck(ctx, p); err != nil {
			return err
		}
		if k := &t.Checks[len(t.Checks)-1]; !k.NotValid {
			a.checksToValidate = append(a.checksToValidate, k.Name)
		}
	}
	a.checks = nil
	for _, k := range a.keys {
		if err := a.addKey(ctx, k); err != nil {
			return err
		}
	}
	a.keys = nil
	for _, k := range a.foreign {
		if unresolved, err := a.recordUnresolvedKey(ctx, k); err != nil {
			return err
		} else if unresolved {
			continue
		}
		i, err := a.makeForeignKey(ctx, k)
		if err != nil {
			return err
		}
		if f := &t.ForeignKeys[i]; !f.NotValid && !(f.ChecksOptional && a.env.WaiveKeys) {
			a.keysToValidate = append(a.keysToValidate, f.OID)
		}
	}
	a.foreign = nil
	return nil
}

func (a *alteration) addNewConstraint(ctx context.Context, k *parser.Constraint) error {
	if k.Name != "" && (k.Kind == parser.PrimaryKey || k.Kind == parser.Unique) && k.UsingIndex == "" &&
		a.names.relationTaken(k.Name) {
		return pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", k.Name)
	}
	if k.Name != "" && constraintNames(a.table)[k.Name] {
		return pgerror.Newf(pgerror.DuplicateObject, "constraint %q for relation %q already exists",
			k.Name, a.table.Name)
	}
	if k.UsingIndex != "" {
		return a.constraintUsingIndex(k)
	}
	if err := a.addConstraint(k); err != nil {
		return err
	}
	return a.addPendingConstraints(ctx)
}

// constraintUsingIndex turns a unique index into a unique constraint (ADD CONSTRAINT ... USING INDEX).
func (a *alteration) constraintUsingIndex(k *parser.Constraint) error {
	if k.Kind != parser.Unique || k.Deferrable {
		return a.env.at(pgerror.Unsupported("PRIMARY KEY USING INDEX"), k.Position)
	}
	for i := range a.table.Indexes {
		ix := &a.table.Indexes[i]
		if ix.Name != k.UsingIndex {
			continue
		}
		if ix.Constraint {
			return a.env.at(
				pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
					"index %q is already associated with a constraint", ix.Name),
				k.Position,
			)
		}
		if err := canBackConstraint(a.table, ix); err != nil {
			return a.env.at(err, k.Position)
		}
		if k.Name != "" && k.Name != ix.Name {
			a.env.notice(pgerror.SuccessfulCompletion,
				"ALTER TABLE / ADD CONSTRAINT USING INDEX will rename index %q to %q", ix.Name, k.Name)
			if a.names.relationTaken(k.Name) {
				return pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", k.Name)
			}
			ix.Name = k.Name
		}
		ix.Constraint = true
		oid, err := a.env.Catalog.NewID(context.Background())
		ix.ConstraintOID = oid
		return err
	}
	return a.env.at(pgerror.Newf(pgerror.UndefinedObject, "index %q does not exist", k.UsingIndex), k.Position)
}

// canBackConstraint fails unless an index is one that a UNIQUE constraint could have created.
func canBackConstraint(t *catalog.Table, ix *catalog.Index) error {
	unfit := func(format string, args ...any) error {
		return pgerror.Newf(pgerror.WrongObjectType, format, args...).
			WithDetail("Cannot create a primary key or unique constraint using such an index.")
	}
	isComputed := func(c catalog.IndexColumn) bool { return t.Column(c.Column).Computed != "" }
	descending := slices.IndexFunc(ix.Columns, func(c catalog.IndexColumn) bool { return c.Descending })
	switch {
	case ix.State != catalog.Public:
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "index %q is not valid", ix.Name)
	case !ix.Unique:
		return unfit("%q is not a unique index", ix.Name)
	case slices.ContainsFunc(ix.Columns, isComputed): // A column with another collation is an expression too.
		return unfit("index %q contains expressions", ix.Name)
	case ix.Predicate != 0:
		return unfit("%q is a partial index", ix.Name)
	case descending >= 0:
		return unfit("index %q column number %d does not have default sorting behavior", ix.Name, descending+1)
	}
	return nil
}

// addKey adds a PRIMARY KEY or UNIQUE constraint.
func (a *alteration) addKey(ctx context.Context, k *keySpec) error {
	t := a.table
	var nullable []*catalog.Column
	if k.primary {
		for _, name := range k.columns {
			if c := t.ColumnNamed(name); c != nil && !c.NotNull {
				nullable = append(nullable, c)
			}
		}
	}
	ix, err := a.keyIndex(ctx, k)
	if err != nil {
		return err
	}
	if !k.primary {
		t.Indexes = append(t.Indexes, ix)
		a.built = append(a.built, ix.ID)
		return nil
	}
	for _, c := range nullable {
		a.notNullToValidate = append(a.notNullToValidate, c.ID)
	}
	// The rewrite moves the rows from the hidden row ID to the new key.
	for _, column := range t.Primary.Columns {
		if c := t.Column(column.Column); c != nil && c.Hidden {
			c.Dropped = true
			// The same statement may have added the row ID by dropping the old primary key.
			a.set = slices.DeleteFunc(a.set, func(v columnValue) bool { return v.column == c.ID })
		}
	}
	ix.ID = t.Primary.ID // the rewrite renumbers all indexes
	t.Primary = ix
	a.rewrite = true
	return nil
}

func (a *alteration) setDefault(ctx context.Context, c *parser.AlterCommand) error {
	column, err := a.existingColumn(c.Name)
	if err != nil {
		return err
	}
	if column.Identity != catalog.NoIdentity {
		e := pgerror.Newf(pgerror.Syntax, "column %q of relation %q is an identity column", column.Name, a.table.Name)
		if c.Kind == parser.DropColumnDefault {
			e = e.WithHint("Use ALTER TABLE ... ALTER COLUMN ... DROP IDENTITY instead.")
		}
		return e
	}
	if column.Generated != "" {
		e := pgerror.Newf(pgerror.Syntax, "column %q of relation %q is a generated column", column.Name, a.table.Name)
		if c.Kind == parser.DropColumnDefault {
			e = e.WithHint("Use ALTER TABLE ... ALTER COLUMN ... DROP EXPRESSION instead.")
		}
		return e
	}
	if column.Dialect != nil {
		declared := *column.Dialect
		if declared.Default = ""; c.Column != nil {
			declared.Default = c.Column.Declared.Default
		}
		column.Dialect = &declared
	}
	if c.Kind == parser.DropColumnDefault {
		column.Default = ""
		return nil
	}
	text, err := a.env.bindDefault(ctx, a.table, column, c.Default)
	column.Default = text
	return err
}

func (a *alteration) dropNotNull(c *parser.AlterCommand) error {
	column, err := a.existingColumn(c.Name)
	if err != nil {
		return err
	}
	if column.Identity != catalog.NoIdentity {
		return pgerror.Newf(pgerror.Syntax, "column %q of relation %q is an identity column", column.Name, a.table.Name)
	}
	if a.table.HasPrimaryKey() && a.table.Primary.IsKeyColumn(column.ID) {
		return pgerror.Newf(pgerror.InvalidTableDefinition, "column %q is in a primary key", column.Name)
	}
	column.NotNull = false
	return nil
}

func (a *alteration) validateConstraint(name string) error {
	t := a.table
	for i := range t.Checks {
		if k := &t.Checks[i]; k.Name == name {
			if k.NotValid {
				k.NotValid = false
				a.checksToValidate = append(a.checksToValidate, name)
			}
			return nil
		}
	}
	for i := range t.ForeignKeys {
		if f := &t.ForeignKeys[i]; f.Name == name {
			if f.NotValid {
				f.NotValid = false
				a.keysToValidate = append(a.keysToValidate, f.OID)
			}
			return nil
		}
	}
	if constraintNames(t)[name] {
		return pgerror.Newf(pgerror.WrongObjectType,
			"constraint %q of relation %q is not a foreign key or check constraint", name, t.Name)
	}
	return pgerror.Newf(pgerror.UndefinedObject, "constraint %q of relation %q does not exist", name, t.Name)
}

// alterConstraint implements ALTER CONSTRAINT, which changes only whether a foreign key is deferred.
func (a *alteration) alterConstraint(ctx context.Context, k *parser.Constraint) error {
	t := a.table
	change := func(keys []catalog.ForeignKey, oid catalog.ID) {
		for i := range keys {
			if keys[i].OID == oid {
				keys[i].Deferrable, keys[i].InitiallyDeferred = k.Deferrable, k.InitiallyDeferred
			}
		}
	}
	for i := range t.ForeignKeys {
		f := t.ForeignKeys[i]
		if f.Name != k.Name {
			continue
		}
		change(t.ForeignKeys, f.OID)
		if f.ReferencedTable == t.ID {
			change(t.ReferencedBy, f.OID)
			return nil
		}
		// Only the writers of the referenced table depend on when the key is checked.
		return a.changeOther(ctx, catalog.ShareRowExclusive, f.ReferencedTable, func(o *catalog.Table) {
			change(o.ReferencedBy, f.OID)
		})
	}
	if constraintNames(t)[k.Name] {
		return pgerror.Newf(pgerror.WrongObjectType, "constraint %q of relation %q is not a foreign key constraint",
			k.Name, t.Name)
	}
	return pgerror.Newf(pgerror.UndefinedObject, "constraint %q of relation %q does not exist", k.Name, t.Name)
}

func (a *alteration) changeOwner(ctx context.Context, owner string) error {
	owner, err := a.env.ownerOf(ctx, owner)
	if err != nil {
		return err
	}
	if err := a.env.checkNewOwner(ctx, a.table, owner); err != nil {
		return err
	}
	catalog.ChangeOwner(a.table, owner)
	relations, err := a.env.Catalog.Newest().Relations(ctx)
	if err != nil {
		return err
	}
	for _, r := range relations {
		if q, ok := r.(*catalog.Sequence); ok && q.OwnerTable == a.table.ID {
			n := catalog.Clone(q)
			catalog.ChangeOwner(n, owner)
			if err := a.env.Catalog.Write(ctx, n); err != nil {
				return err
			}
		}
	}
	return nil
}

// finishAlteration writes rows and indexes, validates the new constraints, and stores the descriptors.
func (a *alteration) finishAlteration(ctx context.Context) error {
	t, env := a.table, a.env
	if err := a.removeBackReferences(ctx); err != nil {
		return err
	}
	views, err := a.rewriteViews(ctx)
	if err != nil {
		return err
	}
	separate := false
	switch {
	case a.rewrite:
		if err := env.renumber(ctx, t, a.reserved); err != nil {
			return err
		}
		a.followRenumbering()
		separate = a.withinReservation()
		if err := a.rewriteRows(ctx, separate); err != nil {
			return err
		}
	case len(a.built) > 0:
		a.useReservation()
		separate = a.withinReservation()
		if err := a.buildIndexes(ctx, separate); err != nil {
			return err
		}
	default:
		separate = env.canUseSeparateTxns(t)
	}
	if err := a.validate(ctx, separate); err != nil {
		return err
	}
	for _, q := range a.sequences {
		if err := env.create(ctx, q); err != nil {
			return err
		}
	}
	for _, q := range a.dropped {
		if err := env.Catalog.Drop(ctx, q); err != nil {
			return err
		}
		a.clear.addTable(q.ID)
	}
	if err := env.Catalog.Write(ctx, t); err != nil {
		return err
	}
	if err := env.registerUses(ctx, t); err != nil {
		return err
	}
	if err := a.writeReferenced(ctx); err != nil {
		return err
	}
	if err := env.storeRewritten(ctx, views); err != nil {
		return err
	}
	return env.clearLater(ctx, a.clear)
}

// rewriteViews computes the new texts of the views that read the table, if columns are added, moved or dropped.
func (a *alteration) rewriteViews(ctx context.Context) ([]rewrittenSQL, error) {
	before, after := a.old.VisibleColumns(), a.table.VisibleColumns()
	if slices.EqualFunc(before, after, func(b, c *catalog.Column) bool { return b.ID == c.ID }) {
		return nil, nil
	}
	layout := make([]bind.LayoutColumn, len(after))
	for i, c := range after {
		layout[i] = bind.LayoutColumn{Name: c.Name, Added: a.old.Column(c.ID) == nil}
	}
	return a.env.rewriteDependents(ctx, bind.Renaming{ColumnOf: a.table.ID, Layout: layout},
		[]catalog.Relation{a.table})
}

// followRenumbering updates the statement's copies of other tables, which are written last, with the new IDs of the
// indexes that their foreign keys reference.
func (a *alteration) followRenumbering() {
	for _, f := range a.table.ReferencedBy {
		if other := a.referenced[f.Table]; other != nil {
			if i := slices.IndexFunc(other.ForeignKeys, func(o catalog.ForeignKey) bool {
				return o.OID == f.OID
			}); i >= 0 {
				other.ForeignKeys[i].ReferencedIndex = f.ReferencedIndex
			}
		}
	}
}

// useReservation gives the new indexes their reserved IDs.
func (a *alteration) useReservation() {
	if a.reserved == nil {
		return
	}
	next := a.reserved.first
	for i, id := range a.built {
		for j := range a.table.Indexes {
			if ix := &a.table.Indexes[j]; ix.ID == id {
				ix.ID = next
				a.built[i] = next
				next++
			}
		}
	}
}

// withinReservation reports whether all indexes that are going to be written have reserved IDs, so that separate
// transactions may write them.
func (a *alteration) withinReservation() bool {
	if a.reserved == nil {
		return false
	}
	within := func(id catalog.IndexID) bool { return id >= a.reserved.first && id < a.reservedEnd }
	if !a.rewrite {
		return !slices.ContainsFunc(a.built, func(id catalog.IndexID) bool { return !within(id) })
	}
	return within(a.table.Primary.ID) &&
		!slices.ContainsFunc(a.table.Indexes, func(ix catalog.Index) bool { return !within(ix.ID) })
}

func (a *alteration) rewriteRows(ctx context.Context, separate bool) error {
	t, env := a.table, a.env
	transform, err := a.transform(ctx)
	if err != nil {
		return err
	}
	for i := range t.Columns {
		// The rewrite stores every value in the rows.
		if t.Columns[i].Missing != nil {
			t.Columns[i].Missing = nil
		}
	}
	r := a.reserved
	if !separate {
		r = nil
	}
	return env.rewrite(ctx, a.old, t, r, transform)
}

// transform returns a function that converts an old row into a new one, in place.
func (a *alteration) transform(ctx context.Context) (func(row []types.Datum) error, error) {
	env, t := a.env, a.table
	var before, after []plan.Scalar
	var beforeIDs, afterIDs []catalog.ColumnID
	var numbered []catalog.ColumnID
	for _, s := range a.set {
		switch {
		case s.value == nil:
			numbered = append(numbered, s.column)
		case s.after:
			after, afterIDs = append(after, s.value), append(afterIDs, s.column)
		default:
			before, beforeIDs = append(before, s.value), append(beforeIDs, s.column)
		}
	}
	constants := map[catalog.ColumnID]types.Datum{}
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.Missing == nil || int(c.ID) <= len(a.old.Columns) {
			continue
		}
		d, err := decodeMissing(c)
		if err != nil {
			return nil, err
		}
		constants[c.ID] = d
	}
	first, err := env.evaluator(ctx, a.old, before...)
	if err != nil {
		return nil, err
	}
	last, err := env.evaluator(ctx, t, after...)
	if err != nil {
		return nil, err
	}
	numbers := a.numbers(numbered)
	width := len(a.old.Columns)
	return func(row []types.Datum) error {
		if len(before) > 0 {
			values, err := first.Row(row[:width])
			if err != nil {
				return err
			}
			for i, d := range values {
				row[beforeIDs[i]-1] = d
			}
		}
		for id, d := range constants {
			row[id-1] = d
		}
		for _, n := range numbers {
			d, err := n.next()
			if err != nil {
				return err
			}
			row[n.column-1] = d
		}
		if len(after) > 0 {
			values, err := last.Row(row)
			if err != nil {
				return err
			}
			for i, d := range values {
				row[afterIDs[i]-1] = d
			}
		}
		return nil
	}, nil
}

func (a *alteration) buildIndexes(ctx context.Context, separate bool) error {
	b := indexBuild{
		env: a.env, source: a.old, target: a.table, separateTxns: separate, ingest: separate && a.env.canLoad(),
	}
	transform, err := a.transform(ctx)
	if err != nil {
		return err
	}
	b.transform = transform
	for _, id := range a.built {
		if ix := a.table.Index(id); ix != nil {
			b.indexes = append(b.indexes, ix)
		}
	}
	if err := b.run(ctx); err != nil {
		return err
	}
	if err := b.validateDeferrable(ctx); err != nil {
		return err
	}
	if separate {
		return a.env.keepReservation(ctx, a.reserved)
	}
	return nil
}

// validate checks the existing rows against the new and changed constraints.
func (a *alteration) validate(ctx context.Context, separate bool) error {
	t, env := a.table, a.env
	if len(a.notNullToValidate) > 0 && !a.rewrite {
		var columns []*catalog.Column
		for _, id := range a.notNullToValidate {
			if c := t.Column(id); c != nil && c.NotNull {
				columns = append(columns, c)
			}
		}
		if len(columns) > 0 {
			if err := env.checkNotNull(ctx, t, separate, columns...); err != nil {
				return err
			}
		}
	}
	for _, name := range a.checksToValidate {
		for i := range t.Checks {
			if t.Checks[i].Name == name {
				if err := env.checkRows(ctx, t, separate, &t.Checks[i]); err != nil {
					return err
				}
			}
		}
	}
	for _, f := range t.ForeignKeys {
		if err := a.validateKey(ctx, &f, separate); err != nil {
			return err
		}
	}
	for _, f := range t.ReferencedBy {
		if f.Table == t.ID {
			continue
		}
		if err := a.validateKey(ctx, &f, separate); err != nil {
			return err
		}
	}
	return nil
}

// validateKey checks the types and the rows of a foreign key from or to the table, as far as the statement requires it.
func (a *alteration) validateKey(ctx context.Context, f *catalog.ForeignKey, separate bool) error {
	checkRows := slices.Contains(a.keysToValidate, f.OID)
	if !checkRows && !slices.Contains(a.retypedKeys, f.OID) {
		return nil
	}
	referencing, err := a.keyTable(ctx, f.Table)
	if err != nil {
		return err
	}
	referenced, err := a.keyTable(ctx, f.ReferencedTable)
	if err != nil {
		return err
	}
	for i, id := range f.Columns {
		if err := comparableColumns(
			f.Name, referencing.Column(id), referenced.Column(f.ReferencedColumns[i]),
		); err != nil {
			return err
		}
	}
	if !checkRows {
		return nil
	}
	for _, other := range []*catalog.Table{referencing, referenced} {
		// The other table's rows may be uncommitted even if this one's are not.
		separate = separate && (other.ID == a.table.ID || a.env.canUseSeparateTxns(other))
	}
	return a.env.checkForeignKey(ctx, referencing, separate, referenced, f)
}

// keyTable returns one of the two tables of a foreign key, locked, as the statement has left it.
func (a *alteration) keyTable(ctx context.Context, id catalog.ID) (*catalog.Table, error) {
	if id == a.table.ID {
		return a.table, nil
	}
	if t := a.referenced[id]; t != nil {
		return t, nil
	}
	t, err := a.env.Catalog.TableByID(ctx, id)
	if err != nil {
		return nil, err
	}
	if a.online {
		_, err = a.env.Catalog.Use(ctx, nil, []catalog.TableUse{{ID: id, Mode: catalog.RowShare}})
	} else {
		err = a.env.Catalog.Lock(ctx, t)
	}
	if err != nil {
		return nil, err
	}
	return a.env.Catalog.TableByID(ctx, id)
}
