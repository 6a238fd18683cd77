package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// missingValue encodes a value for catalog.Column.Missing. The result is never nil.
func missingValue(t *types.T, d types.Datum) []byte {
	return rowenc.AppendValue([]byte{}, t, d)
}

func decodeMissing(c *catalog.Column) (types.Datum, error) {
	return rowenc.DecodeValue(c.Missing, c.Type)
}

func (a *alteration) alterIdentity(ctx context.Context, c *parser.AlterCommand) error {
	env, t := a.env, a.table
	column, err := a.existingColumn(c.Name)
	if err != nil {
		return err
	}
	switch c.Kind {
	case parser.AddIdentity:
		if err := checkIdentityType(column.Type); err != nil {
			return err
		}
		if !column.NotNull {
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"column %q of relation %q must be declared NOT NULL before identity can be added", column.Name, t.Name)
		}
		if column.Identity != catalog.NoIdentity {
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"column %q of relation %q is already an identity column", column.Name, t.Name)
		}
		if column.Default != "" {
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
				"column %q of relation %q already has a default value", column.Name, t.Name)
		}
		return a.makeIdentity(ctx, column, c.Constraint)
	case parser.SetIdentity:
		return a.setIdentity(ctx, column, c)
	}
	if column.Identity == catalog.NoIdentity {
		if c.IfExists {
			env.report.notice(pgerror.SuccessfulCompletion,
				"column %q of relation %q is not an identity column, skipping", column.Name, t.Name)
			return nil
		}
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "column %q of relation %q is not an identity column",
			column.Name, t.Name)
	}
	return a.dropIdentitySequence(ctx, column)
}

// dropIdentitySequence makes an identity column an ordinary one.
func (a *alteration) dropIdentitySequence(ctx context.Context, column *catalog.Column) error {
	q, err := a.sequenceOf(ctx, column)
	if err != nil {
		return err
	}
	column.Identity, column.Default, column.OwnedSequence = catalog.NoIdentity, "", 0
	q.Identity = false
	if err := a.env.catalog.Write(ctx, q); err != nil {
		return err
	}
	return a.dropPart(ctx, false, catalog.AddressOf(q))
}

// setIdentity implements SET GENERATED and the SET forms that change options of the identity sequence.
func (a *alteration) setIdentity(ctx context.Context, column *catalog.Column, c *parser.AlterCommand) error {
	if column.Identity == catalog.NoIdentity {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "column %q of relation %q is not an identity column",
			column.Name, a.table.Name)
	}
	if c.Constraint != nil {
		column.Identity = catalog.IdentityByDefault
		if c.Constraint.Always {
			column.Identity = catalog.IdentityAlways
		}
	}
	if len(c.Sequence) == 0 {
		return nil
	}
	// The sequence is not stored yet if an earlier subcommand has added the identity.
	if i := slices.IndexFunc(a.sequences, func(q *catalog.Sequence) bool {
		return q.ID == column.OwnedSequence
	}); i >= 0 {
		q := a.sequences[i]
		first, counter := q.Base+q.Increment, q.Counter
		err := a.env.changeSequence(ctx, q, c.Sequence, false)
		if q.Counter == counter { // RESTART was not specified, so keep the first value even if INCREMENT has changed.
			q.Base = first - q.Increment
		}
		return err
	}
	q, err := a.sequenceOf(ctx, column)
	if err != nil {
		return err
	}
	return a.env.alterSequenceOf(ctx, q, c.Sequence)
}

// setExpression gives a generated column a new expression, and checks the constraints on its new values.
func (a *alteration) setExpression(ctx context.Context, c *parser.AlterCommand) error {
	column, err := a.existingColumn(c.Name)
	if err != nil {
		return err
	}
	if column.Generated == "" {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "column %q of relation %q is not a generated column",
			column.Name, a.table.Name)
	}
	a.generated = append(a.generated, pendingExpression{column.ID, c.Default})
	if err := a.bindDefaults(ctx); err != nil {
		return err
	}
	for _, k := range a.table.Checks {
		if !k.NotValid && slices.Contains(k.Columns, column.ID) {
			a.checksToValidate = append(a.checksToValidate, k.Name)
		}
	}
	if column.NotNull {
		a.notNullToValidate = append(a.notNullToValidate, column.ID)
	}
	a.noteRetypedKeys(column.ID, true)
	return a.generateValues(ctx, column)
}

// generateValues schedules a rewrite that computes a generated column for the existing rows.
func (a *alteration) generateValues(ctx context.Context, column *catalog.Column) error {
	b, err := a.env.binder.bindStored(ctx, a.table, column.Generated, column.Type, "column generation expressions")
	if err != nil {
		return err
	}
	value, err := bind.DomainOf(a.env.binder.storedContext(ctx), b.scalar, column.Type)
	a.rewrite, a.rewriteReason = true, a.rewriteReason|rewriteForDefault
	a.set = append(a.set, columnValue{column.ID, bind.Adjusted(value, column), true})
	return err
}

// dropExpression turns a generated column into a plain one, which keeps its values.
func (a *alteration) dropExpression(c *parser.AlterCommand) error {
	column, err := a.existingColumn(c.Name)
	if err != nil {
		return err
	}
	if column.Generated != "" {
		column.Generated = ""
		return nil
	}
	if c.IfExists {
		a.env.report.notice(pgerror.SuccessfulCompletion,
			"column %q of relation %q is not a stored generated column, skipping", column.Name, a.table.Name)
		return nil
	}
	return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
		"column %q of relation %q is not a stored generated column", column.Name, a.table.Name)
}

// sequenceOf returns a clone of the sequence that a column owns.
func (a *alteration) sequenceOf(ctx context.Context, column *catalog.Column) (*catalog.Sequence, error) {
	r, err := a.env.catalog.RelationByID(ctx, column.OwnedSequence)
	if q, ok := r.(*catalog.Sequence); ok {
		return catalog.Clone(q), err
	}
	return nil, cmp.Or(err, error(pgerror.Newf(pgerror.Internal, "column %q has no sequence", column.Name)))
}

// maxTarget is the largest statistics target, as in PostgreSQL.
const maxTarget = 10_000

// setTarget implements ALTER COLUMN SET STATISTICS.
func (env *Env) setTarget(t *catalog.Table, c *parser.AlterCommand) (err error) {
	column := t.ColumnNamed(c.Name)
	switch {
	case c.Number != 0:
		return pgerror.New(pgerror.FeatureNotSupported, "cannot refer to non-index column by number")
	case catalog.IsSystemColumn(c.Name):
		return pgerror.Newf(pgerror.FeatureNotSupported, "cannot alter system column %q", c.Name)
	case column == nil || column.Hidden:
		return catalog.UndefinedColumn(t, c.Name)
	}
	column.StatisticsTarget, err = env.statisticsTarget(c.Target)
	return err
}

// setIndexTarget implements ALTER INDEX ... ALTER COLUMN SET STATISTICS, which is only recorded.
func (env *Env) setIndexTarget(t *catalog.Table, ix *catalog.Index, c *parser.AlterCommand) (err error) {
	at := c.Number - 1
	if c.Number == 0 {
		at = slices.IndexFunc(ix.Columns, func(k catalog.IndexColumn) bool {
			return cmp.Or(k.Name, t.Column(k.Column).Name) == c.Name
		})
	}
	switch {
	case at < 0:
		return pgerror.Newf(pgerror.UndefinedColumn, "column %q of relation %q does not exist", c.Name, ix.Name)
	case at >= len(ix.Columns)+len(ix.Stored):
		return pgerror.Newf(pgerror.UndefinedColumn, "column number %d of relation %q does not exist", c.Number,
			ix.Name)
	case at >= len(ix.Columns):
		return pgerror.Newf(pgerror.FeatureNotSupported, "cannot alter statistics on included column %q of index %q",
			t.Column(ix.Stored[at-len(ix.Columns)]).Name, ix.Name)
	}
	column := t.Column(ix.Columns[at].Column)
	if column.Computed == "" {
		return pgerror.Newf(pgerror.FeatureNotSupported,
			"cannot alter statistics on non-expression column %q of index %q", column.Name, ix.Name).
			WithHint("Alter statistics on table column instead.")
	}
	column.StatisticsTarget, err = env.statisticsTarget(c.Target)
	return err
}

// statisticsTarget checks the value of SET STATISTICS, and returns nil for the default.
func (env *Env) statisticsTarget(target int32) (*int32, error) {
	switch {
	case target < -1:
		return nil, pgerror.Newf(pgerror.InvalidParameterValue, "statistics target %d is too low", target)
	case target == -1:
		return nil, nil
	case target > maxTarget:
		env.report.warning(pgerror.Warning, "lowering statistics target to %d", maxTarget)
	}
	return new(min(target, maxTarget)), nil
}

// existingColumn returns the column that a subcommand names, or an error if it does not exist or is a system column.
func (a *alteration) existingColumn(name string) (*catalog.Column, error) {
	c := a.table.ColumnNamed(name)
	if catalog.IsSystemColumn(name) {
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
		env.report.notice(pgerror.DuplicateColumn, "column %q of relation %q already exists, skipping",
			c.Column.Name, t.Name)
		return nil
	}
	if err := a.addColumn(ctx, c.Column); err != nil {
		return err
	}
	id := t.NextColumn - 1
	if err := a.bindDefaults(ctx); err != nil {
		return err
	}
	return a.fillColumn(ctx, id)
}

// fillColumn gives existing rows a value for a new column. A constant is stored in the descriptor (Column.Missing), and
// any other value requires a rewrite.
func (a *alteration) fillColumn(ctx context.Context, id catalog.ColumnID) error {
	column, env := a.table.Column(id), a.env
	if column.Type.HasDomain() && column.Generated == "" && column.OwnedSequence == 0 {
		// The domain's constraints must be checked for each existing row.
		value, err := bind.ColumnDefault(env.binder.storedContext(ctx), a.table, column)
		if err != nil {
			return err
		}
		a.rewrite, a.rewriteReason = true, a.rewriteReason|rewriteForDefault
		a.set = append(a.set, columnValue{id, value, false})
		return nil
	}
	switch {
	case column.Generated != "":
		return a.generateValues(ctx, column)
	case column.Default != "":
		if column.OwnedSequence != 0 &&
			slices.ContainsFunc(a.sequences, func(q *catalog.Sequence) bool { return q.ID == column.OwnedSequence }) {
			// The default calls nextval on a sequence that has not been stored yet, so it cannot be bound. A nil value
			// makes the rewrite take numbers from that sequence directly.
			a.rewrite, a.rewriteReason = true, a.rewriteReason|rewriteForDefault
			a.set = append(a.set, columnValue{id, nil, false})
			return nil
		}
		b, err := env.binder.bindStored(ctx, a.table, column.Default, column.Type, "DEFAULT expressions")
		if err != nil {
			return err
		}
		b.scalar = bind.Adjusted(b.scalar, column)
		if plan.Volatility(b.scalar) == 'v' {
			a.rewrite, a.rewriteReason = true, a.rewriteReason|rewriteForDefault
			a.set = append(a.set, columnValue{id, b.scalar, false})
			return nil
		}
		d, err := env.evaluate(ctx, b.scalar)
		if err != nil {
			return err
		}
		a.addsDefault = true
		if d.Null {
			a.requireNotNull(column)
			return nil
		}
		if missingBytes(a.table)+d.Size() > maxMissingBytes {
			a.rewrite, a.rewriteReason = true, a.rewriteReason|rewriteForDefault
			a.set = append(a.set, columnValue{id, &plan.Constant{Value: d, T: column.Type}, false})
			return nil
		}
		column.Missing = missingValue(column.Type, d)
	case hasImplicitDefault(column):
		column.Missing = implicitDefault(column)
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
			return e.WithHint("Use ALTER TABLE ... ALTER COLUMN ... DROP EXPRESSION instead.")
		}
		return e.WithHint("Use ALTER TABLE ... ALTER COLUMN ... SET EXPRESSION instead.")
	}
	setDialectDefault(column, c.Column)
	if c.Kind == parser.DropColumnDefault {
		column.Default = ""
		return nil
	}
	text, err := a.env.bindDefault(ctx, a.table, column, convertedDefault(column, c))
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
	if key := a.table.PrimaryKeyConstraint(); key != nil && key.IsKeyColumn(column.ID) {
		return pgerror.Newf(pgerror.InvalidTableDefinition, "column %q is in a primary key", column.Name)
	}
	if slices.ContainsFunc(a.table.Indexes, func(ix catalog.Index) bool {
		return ix.ReplicaIdentity && ix.IsKeyColumn(column.ID)
	}) {
		return pgerror.Newf(pgerror.InvalidTableDefinition, "column %q is in index used as replica identity",
			column.Name)
	}
	column.NotNull, column.NotNullName = false, ""
	return nil
}

// maxMissingBytes limits the size of a table's values for rows that are older than their columns, because each reader
// decodes all of them. A new column that would exceed it rewrites the table.
const maxMissingBytes = 1 << 20

func missingBytes(t *catalog.Table) (bytes int64) {
	for i := range t.Columns {
		c := &t.Columns[i]
		if c.Missing == nil || c.Dropped {
			continue
		}
		d, _ := rowenc.DecodeValue(c.Missing, c.Type) // The readers report a damaged one.
		bytes += d.Size()
	}
	return bytes
}
