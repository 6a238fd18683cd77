package schemachange

import (
	"context"
	"math"
	"reflect"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// newColumn appends a column to the table. The pointer is valid until the next
// column is added.
func (c *tableChange) newColumn(name string, t *types.T, at parser.Position) (*catalog.Column, error) {
	table := c.table
	if catalog.IsSystemColumn(name) {
		return nil, c.env.report.at(
			pgerror.Newf(pgerror.DuplicateColumn, "column name %q conflicts with a system column name", name), at)
	}
	if old := table.ColumnNamed(name); old != nil {
		if old.Hidden {
			c.renameRowID(old)
		} else if c.isNew && old.OnlyInherited {
			return c.mergeColumn(old, t)
		} else if c.isNew {
			return nil, pgerror.Newf(pgerror.DuplicateColumn, "column %q specified more than once", name)
		} else {
			return nil, pgerror.Newf(pgerror.DuplicateColumn, "column %q of relation %q already exists",
				name, table.Name)
		}
	}
	if err := requireStorable(name, t); err != nil {
		return nil, err
	}
	if len(table.VisibleColumns()) >= maxColumns {
		return nil, pgerror.Newf(pgerror.TooManyColumns, "tables can have at most %d columns", maxColumns)
	}
	table.Columns = append(table.Columns, catalog.Column{ID: table.NextColumn, Name: name, Type: t})
	table.NextColumn++
	return &table.Columns[len(table.Columns)-1], nil
}

// renameRowID renames the hidden row ID column, so that a user column can take its name.
func (c *tableChange) renameRowID(hidden *catalog.Column) {
	for name := hidden.Name + "_"; ; name += "_" {
		if c.table.ColumnNamed(name) == nil {
			hidden.Name = name
			return
		}
	}
}

// addColumn adds a column from its definition, and queues its constraints.
func (c *tableChange) addColumn(ctx context.Context, d *parser.ColumnDefinition) error {
	env := c.env
	if d.Type == nil {
		return c.addColumnOptions(ctx, d)
	}
	if len(d.Options) > 0 {
		return env.report.at(pgerror.Unsupported("column options"), d.Position)
	}
	serial := serialOf(d.Type)
	t := serial
	if serial == nil {
		var err error
		if t, err = env.columnType(ctx, d.Type, d.Name); err != nil {
			return err
		}
	} else if d.Type.ArrayDepth > 0 {
		return env.report.at(pgerror.New(pgerror.FeatureNotSupported, "array of serial is not implemented"),
			d.Type.Position)
	}
	collation, err := c.collationOf(d, nil)
	if err != nil {
		return err
	}
	t, err = c.env.collated(ctx, t, collation)
	if err != nil {
		return env.report.at(err, d.CollationPosition)
	}
	column, err := c.newColumn(d.Name, t, d.Position)
	if err != nil {
		return err
	}
	id := column.ID
	column.Declare(d.Declared)
	column.Comment = d.Comment
	if err := env.declareHints(column, d); err != nil {
		return err
	}
	if serial != nil || d.AutoIncrement {
		column.NotNull = true
		if err := c.addSequence(ctx, column, nil, false); err != nil {
			return err
		}
	}
	flags := columnFlags{serial: serial != nil, nullable: serial != nil}
	for _, k := range d.Constraints {
		if err := c.columnConstraint(ctx, c.table.Column(id), k, &flags); err != nil {
			return err
		}
	}
	return nil
}

// columnFlags records which clauses of a column definition have been seen so far.
type columnFlags struct {
	serial                       bool
	nullable                     bool // NULL or NOT NULL was specified
	hasDefault, hasGen, identity bool
}

func (c *tableChange) columnConstraint(
	ctx context.Context, column *catalog.Column, k *parser.Constraint, flags *columnFlags,
) error {
	env, name := c.env, column.Name
	fail := func(format string, args ...any) error {
		return env.report.at(pgerror.Newf(pgerror.Syntax, format, args...), k.Position)
	}
	conflict := func() error {
		switch {
		case flags.hasDefault && flags.identity:
			return fail("both default and identity specified for column %q of table %q", name, c.table.Name)
		case flags.hasDefault && flags.hasGen:
			return fail("both default and generation expression specified for column %q of table %q",
				name, c.table.Name)
		case flags.identity && flags.hasGen:
			return fail("both identity and generation expression specified for column %q of table %q",
				name, c.table.Name)
		}
		return nil
	}
	switch k.Kind {
	case parser.NullAllowed:
		if column.NotNull {
			return fail("conflicting NULL/NOT NULL declarations for column %q of table %q", name, c.table.Name)
		}
		flags.nullable = true
	case parser.NotNull:
		if flags.nullable && !column.NotNull {
			return fail("conflicting NULL/NOT NULL declarations for column %q of table %q", name, c.table.Name)
		}
		column.NotNull, column.NotNullName, flags.nullable = true, k.Name, true
	case parser.DefaultValue:
		if flags.hasDefault || flags.serial {
			return fail("multiple default values specified for column %q of table %q", name, c.table.Name)
		}
		flags.hasDefault = true
		c.defaults = append(c.defaults, pendingExpression{column.ID, k.Expression})
		return conflict()
	case parser.Identity:
		if flags.identity {
			return fail("multiple identity specifications for column %q of table %q", name, c.table.Name)
		}
		if flags.serial { // Its default is not written in the statement, so the error has no position.
			return pgerror.Newf(pgerror.Syntax, "both default and identity specified for column %q of table %q",
				name, c.table.Name)
		}
		if flags.nullable && !column.NotNull {
			return fail("conflicting NULL/NOT NULL declarations for column %q of table %q", name, c.table.Name)
		}
		flags.identity, flags.nullable = true, true
		if err := conflict(); err != nil {
			return err
		}
		return c.makeIdentity(ctx, column, k)
	case parser.Generated:
		if flags.hasGen {
			return fail("multiple generation clauses specified for column %q of table %q", name, c.table.Name)
		}
		flags.hasGen = true
		c.generated = append(c.generated, pendingExpression{column.ID, k.Expression})
		return conflict()
	case parser.Check:
		c.checks = append(c.checks, pendingCheck{constraint: k, column: name})
		return refuseCheckClauses(env, k)
	case parser.PrimaryKey, parser.Unique, parser.ForeignKey:
		n := *k
		n.Columns = []string{name}
		return c.addConstraint(&n)
	default:
		return env.report.at(pgerror.Unsupported("this column constraint"), k.Position)
	}
	return nil
}

func checkIdentityType(t *types.T) error {
	switch t.OID {
	case types.Int2.OID, types.Int4.OID, types.Int8.OID:
		return nil
	}
	return pgerror.New(pgerror.InvalidParameterValue, "identity column type must be smallint, integer, or bigint")
}

// makeIdentity makes a column an identity column.
func (c *tableChange) makeIdentity(ctx context.Context, column *catalog.Column, k *parser.Constraint) error {
	if err := checkIdentityType(column.Type); err != nil {
		return err
	}
	column.NotNull = true
	column.Identity = catalog.IdentityByDefault
	if k.Always {
		column.Identity = catalog.IdentityAlways
	}
	return c.addSequence(ctx, column, k.Options, true)
}

// addSequence creates the sequence of a serial or identity column.
func (c *tableChange) addSequence(
	ctx context.Context, column *catalog.Column, options []parser.SequenceOption, identity bool,
) error {
	id, err := c.env.catalog.NewID(ctx)
	if err != nil {
		return err
	}
	q := &catalog.Sequence{
		Header: catalog.Header{ID: id, Owner: c.table.Owner}, Schema: c.table.Schema, Database: c.table.Database,
		Type: column.Type, OwnerTable: c.table.ID, OwnerColumn: column.ID, Identity: identity,
		Unlogged: c.table.Unlogged,
	}
	if column.Dialect != nil {
		q.Type = types.Int8 // the column's own type enforces the upper limit
	}
	for _, o := range options {
		if o.Kind == parser.SequenceName && len(o.Names) > 0 {
			q.Name = o.Names[len(o.Names)-1]
			if err := c.checkSequenceSchema(ctx, o.Names); err != nil {
				return err
			}
		}
	}
	if q.Name == "" {
		if q.Name, err = c.names.relation(ctx, c.table.Name, column.Name, "seq", false); err != nil {
			return err
		}
	} else {
		c.names.relations[q.Name] = true
	}
	if err := c.env.sequenceOptions(ctx, q, options, true); err != nil {
		return err
	}
	c.env.report.debug(`%s will create implicit sequence "%s" for serial column "%s.%s"`,
		c.command(), q.Name, c.table.Name, column.Name)
	column.OwnedSequence = id
	column.Default = bind.NextValue(id)
	c.sequences = append(c.sequences, q)
	return nil
}

// checkSequenceSchema returns an error if SEQUENCE NAME names another schema than that of the table. The errors are
// those of PostgreSQL, which creates the sequence and then looks for the table beside it.
func (c *tableChange) checkSequenceSchema(ctx context.Context, names []string) error {
	if len(names) < 2 {
		return nil
	}
	schema, err := c.env.objects.schemaNamed(ctx, names[len(names)-2])
	if err != nil || schema.ID == c.table.Schema {
		return err
	}
	if err := c.env.auth.rights.Require(schema, catalog.MayCreate); err != nil {
		return err
	}
	return catalog.UndefinedTable(catalog.Name{Schema: schema.Name, Object: c.table.Name}).
		WithHint("The sequence of an identity column must be in the schema of its table.")
}

// firstReference returns the position of the first reference to a column in an expression.
func firstReference(e parser.Expression, column string) parser.Position {
	first := parser.NoPosition
	visit(reflect.ValueOf(e), func(node any) {
		r, isReference := node.(*parser.ColumnReference)
		if isReference && first == parser.NoPosition && slices.Contains(r.Names, column) {
			first = r.At()
		}
	})
	return first
}

// bindDefaults binds the defaults and generation expressions of new columns.
func (c *tableChange) bindDefaults(ctx context.Context) error {
	for _, p := range c.defaults {
		column := c.table.Column(p.column)
		text, err := c.env.bindDefault(ctx, c.table, column, p.expression)
		if err != nil {
			return err
		}
		column.Default = text
	}
	for _, p := range c.generated {
		column := c.table.Column(p.column)
		b, err := c.env.binder.storeExpression(ctx, c.table, p.expression, column.Type, "column generation expressions")
		if err != nil {
			return err
		}
		for _, id := range b.columns {
			if used := c.table.Column(id); used.Generated != "" ||
				slices.ContainsFunc(c.generated, func(g pendingExpression) bool { return g.column == id }) {
				return c.env.report.at(
					pgerror.Newf(pgerror.InvalidObjectDefinition,
						"cannot use generated column %q in column generation expression", used.Name).
						WithDetail("A generated column cannot reference another generated column."),
					firstReference(p.expression, used.Name),
				)
			}
		}
		evaluate := func(s plan.Scalar) (types.Datum, error) { return c.env.evaluate(ctx, s) }
		if err := bind.CheckConstants(c.env.binder.planContext(ctx), c.table, p.expression, evaluate); err != nil {
			return err
		}
		if plan.Volatility(withoutAssignmentCast(b.scalar)) != 'i' && b.immutableForm() == nil {
			return pgerror.New(pgerror.InvalidObjectDefinition, "generation expression is not immutable")
		}
		column.Generated = b.text
	}
	c.defaults, c.generated = nil, nil
	return nil
}

// withoutAssignmentCast removes the conversion of an expression to its column's type, which PostgreSQL does not require
// to be immutable.
func withoutAssignmentCast(s plan.Scalar) plan.Scalar {
	if cast, ok := s.(*plan.Cast); ok && cast.Implicit {
		return cast.Input
	}
	return s
}

// bindDefault returns the stored form of a column's default, or "" if the default is NULL.
func (env *Env) bindDefault(
	ctx context.Context, table *catalog.Table, column *catalog.Column, e parser.Expression,
) (catalog.StoredSQL, error) {
	b, err := env.binder.storeExpression(ctx, table, e, column.Type, "DEFAULT expressions")
	if err != nil {
		if pgerror.Code(err) == pgerror.DatatypeMismatch {
			if pe, ok := err.(*pgerror.Error); ok && pe.Column == "" {
				pe.Column = column.Name
			}
		}
		return "", err
	}
	null := bind.StoreConstant(column.Type.AsDomain(nil).WithTypmod(-1), types.DNull)
	k, isConstant := b.scalar.(*plan.Constant)
	switch {
	case isNullLiteral(e) && keepsNullDefault(column):
		return null, nil
	case isNullLiteral(e), !keepsNullDefault(column) && isConstant && k.Value.Null && k.T.Typmod == -1:
		return "", nil
	}
	return b.text, nil
}

func isNullLiteral(e parser.Expression) bool {
	k, ok := e.(*parser.Constant)
	return ok && k.Kind == parser.NullConstant
}

// keepsNullDefault reports whether PostgreSQL stores DEFAULT NULL for a column. It does if the value needs a
// conversion, to a domain or to the column's length or precision.
func keepsNullDefault(column *catalog.Column) bool {
	t := column.Type
	return column.Dialect == nil && (t.Domain != 0 || (t.Typmod != -1 && t.OID != types.IntervalOID))
}

// bounds returns the smallest and largest value of an integer type.
func bounds(t *types.T) (low, high int64) {
	switch t.OID {
	case types.Int2.OID:
		return math.MinInt16, math.MaxInt16
	case types.Int4.OID:
		return math.MinInt32, math.MaxInt32
	}
	return math.MinInt64, math.MaxInt64
}
