package schemachange

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// moveColumn implements FIRST and AFTER.
func (a *alteration) moveColumn(ctx context.Context, c *parser.AlterCommand) error {
	moved, err := a.existingColumn(c.Name)
	if err != nil {
		return err
	}
	var order []catalog.ColumnID
	for _, column := range a.table.VisibleColumns() {
		if column.ID != moved.ID {
			order = append(order, column.ID)
		}
	}
	place := 0
	if c.NewName != "" {
		before, err := a.existingColumn(c.NewName)
		if err != nil || before.ID == moved.ID {
			return catalog.UndefinedColumn(a.table, c.NewName)
		}
		place = slices.Index(order, before.ID) + 1
	}
	if a.table.VisibleColumns()[place] == moved {
		return nil
	}
	a.table.Order = slices.Insert(order, place, moved.ID)
	if slices.IsSorted(a.table.Order) {
		a.table.Order = nil
	}
	return a.refuseRowFunctions(ctx)
}

// refuseRowFunctions fails if a function uses the table's row type, because it may fill the fields by their position.
func (a *alteration) refuseRowFunctions(ctx context.Context) error {
	row, err := a.env.typeOf(ctx, a.table)
	if err != nil {
		return err
	}
	uses, err := a.env.usesOf(ctx, row, (*catalog.Type).Contains)
	for _, u := range uses {
		if f, ok := u.user.(*catalog.Function); ok {
			return pgerror.Unsupported("moving a column of a table whose row type a function uses").
				WithHint("Drop %s first, and create it again afterwards.", catalog.Describe(f))
		}
	}
	return err
}

// renameInDialect updates the attributes that refer by name to a column that has been renamed, because its old name may
// go to another column. Expressions lose the text with which they were written.
func renameInDialect(t *catalog.Table, id catalog.ColumnID, oldName string) {
	for i := range t.Checks {
		if k := &t.Checks[i]; slices.Contains(k.Columns, id) {
			k.SourceExpr = ""
		}
	}
	for _, c := range t.VisibleColumns() {
		if c.Dialect != nil && c.Generated.UsesColumn(t.ID, id) {
			c.Dialect = new(*c.Dialect)
			c.Dialect.Generated = ""
		}
	}
	for i := range t.UnresolvedKeys {
		k := &t.UnresolvedKeys[i]
		if at := slices.Index(k.Columns, oldName); at >= 0 {
			k.Columns = slices.Clone(k.Columns)
			k.Columns[at] = t.Column(id).Name
		}
	}
}

// modifyColumn implements MODIFY and CHANGE, which replace the whole definition of a column.
func (a *alteration) modifyColumn(ctx context.Context, c *parser.AlterCommand) error {
	d := c.Column
	column, err := a.existingColumn(c.Name)
	if err != nil {
		return err
	}
	if column.Generated != "" || d.Declared.Generated != "" {
		return pgerror.Unsupported("MODIFY or CHANGE of a generated column").WithHint("Drop it and add it again.")
	}
	if err := a.modifyColumnType(ctx, column, d); err != nil {
		return err
	}
	if err := a.setAutoIncrement(ctx, column, d.AutoIncrement); err != nil {
		return err
	}
	wasNotNull := column.NotNull
	column.NotNull, column.Comment = a.table.Primary.IsKeyColumn(column.ID), d.Comment
	for _, k := range d.Constraints {
		if err := a.columnConstraint(ctx, column, k, &columnFlags{}); err != nil {
			return err
		}
	}
	if !wasNotNull {
		a.requireNotNull(column)
	}
	return a.bindDefaults(ctx)
}

// modifyColumnType changes a column's type. It schedules a rewrite unless every value of the old type stays valid and
// keeps its encoding.
func (a *alteration) modifyColumnType(ctx context.Context, column *catalog.Column, d *parser.ColumnDefinition) error {
	collation, err := a.collationOf(d, column)
	if err != nil {
		return err
	}
	to, err := a.env.collatedType(ctx, d.Type, collation, column.Name)
	if err != nil {
		return err
	}
	from := column.Type
	if d.Collation == nil && collation == nil && to.IsCollatable() {
		to = to.CollatedAs(from)
	}
	same := from.Equal(to) && from.CollatesLike(to)
	next := &catalog.Column{Name: column.Name, Type: to, Dialect: d.Declared}
	change, err := dialect().Redefine(column, next, same || sameStored(from, to), a.expressionsOn(column))
	if err != nil {
		return err
	}
	if !same || change.ChangesType {
		// Only its owner could restore the view of another role, so that is left alone if it remains right.
		ofAllRoles := !same || change.ChangesMeaning
		if err := a.env.orphanReaders(ctx, ofAllRoles, catalog.ColumnAddress(a.table.ID, column.ID)); err != nil {
			return err
		}
	}
	if !same {
		if err := a.refuseAlterType(ctx, column, to); err != nil {
			return err
		}
	}
	column.Dialect = d.Declared
	if column.OwnedSequence == 0 {
		column.Default = ""
	}
	return a.retype(ctx, column, to, change.Value, d.Type)
}

// setAutoIncrement adds or removes AUTO_INCREMENT on an existing column, by creating or dropping its sequence.
func (a *alteration) setAutoIncrement(ctx context.Context, column *catalog.Column, wanted bool) error {
	if column.OwnedSequence == 0 {
		if !wanted {
			return nil
		}
		next, err := a.nextAutoIncrement(ctx, column)
		if err == nil {
			err = a.addSequence(ctx, column, nil, false)
		}
		if err == nil {
			a.sequences[len(a.sequences)-1].RestartAt(next)
		}
		return err
	}
	q, err := a.sequenceOf(ctx, column)
	switch {
	case err != nil:
		return err
	case wanted:
		q.Type, q.Max = types.Int8, math.MaxInt64
		return a.env.catalog.Write(ctx, q)
	}
	return a.dropIdentitySequence(ctx, column)
}

// nextAutoIncrement returns the smallest positive number that is larger than every value in a column.
func (a *alteration) nextAutoIncrement(ctx context.Context, column *catalog.Column) (int64, error) {
	query, err := postgres.Parse(
		"SELECT greatest(max(" + quote(column.Name) + ")::bigint, 0) + 1 FROM " + quote(a.schema.Name) + "." +
			quote(a.table.Name),
	)
	if err != nil {
		return 0, err
	}
	rows, _, err := a.env.session.Internal(ctx, query[0].AST)
	if err != nil {
		return 0, err
	}
	return rows[0][0].I, nil
}

func (a *alteration) restartAutoIncrement(ctx context.Context, wanted int64) error {
	columns := a.table.VisibleColumns()
	i := slices.IndexFunc(columns, func(c *catalog.Column) bool { return c.OwnedSequence != 0 })
	if i < 0 {
		a.env.report.notice(pgerror.SuccessfulCompletion,
			"AUTO_INCREMENT=%d has no effect: the table has no such column", wanted)
		return nil
	}
	next, err := a.nextAutoIncrement(ctx, columns[i])
	if err != nil {
		return err
	}
	q, err := a.sequenceOf(ctx, columns[i])
	if err != nil {
		return err
	}
	q.RestartAt(max(next, wanted))
	return a.env.catalog.Write(ctx, q)
}

// expressionsOn returns the checks, generation expressions and index expressions that use a column.
func (a *alteration) expressionsOn(column *catalog.Column) (all []catalog.StoredSQL) {
	for _, k := range a.table.Checks {
		all = append(all, k.Expr)
	}
	for _, c := range a.table.Columns {
		if !c.Dropped {
			all = append(all, c.Generated, c.Computed)
		}
	}
	return slices.DeleteFunc(all, func(sql catalog.StoredSQL) bool { return !sql.UsesColumn(a.table.ID, column.ID) })
}

// collationOf returns the collation of a column definition, or nil. old is the column that it replaces, or nil.
func (c *tableChange) collationOf(d *parser.ColumnDefinition, old *catalog.Column) ([]string, error) {
	if d.Collation != nil || d.Declared == nil {
		return d.Collation, nil
	}
	name, notice, err := dialect().Collation(c.table, d, old)
	if notice != "" {
		c.env.report.notice(pgerror.SuccessfulCompletion, "%s", notice)
	}
	return name, err
}

// declarationOf returns the attributes that a view or a new table keeps of a query's column: the letter case of its
// label, and its type in MySQL's dialect. It returns nil if there are none.
func declarationOf(name string, c plan.ResultColumn) *declaration.Column {
	var d declaration.Column
	if c.Label != name && strings.EqualFold(c.Label, name) {
		d.Spelling = c.Label
	}
	switch declared := c.Type.Dialect; {
	case c.Original == nil:
	case c.Original.Column != nil && c.Original.Column.Dialect != nil:
		d.Type = c.Original.Column.Dialect.Type
	case declared != nil:
		d.Type = *declared
	}
	if d.Spelling == "" && d.Type.Name == "" {
		return nil
	}
	return &d
}

// keepAttributes gives a column of CREATE TABLE … SELECT the attributes that MySQL keeps of the column that it copies.
func (c *tableChange) keepAttributes(ctx context.Context, column *catalog.Column, from plan.ResultColumn) error {
	d := declarationOf(column.Name, from)
	if d != nil && d.Type.Name != "" { // An unsigned result is computed in a narrower type than it is stored in.
		column.Type = dialect().StorageType(&d.Type).CollatedAs(column.Type)
		column.StoredType = catalog.StoredTypeOf(column.Type)
	}
	column.Declare(d)
	if from.Original == nil || from.Original.Column == nil || from.Original.Column.Hidden {
		return nil
	}
	old := from.Original.Column
	column.NotNull, column.Comment = old.NotNull && !from.Original.Padded, old.Comment
	if old.Dialect != nil && d != nil {
		d.Default, d.OnUpdate = old.Dialect.Default, old.Dialect.OnUpdate
	}
	switch {
	case isAutoIncrement(old) && old.Dialect.Type.Name != "":
		column.Default, d.Default = bind.StoreConstant(column.Type, dialect().ImplicitDefault(column)), "'0'"
	case old.Sequence() == 0 && old.Default != "":
		column.Default = old.Default
		return c.addAuthorsOf(ctx, from.Original.Table)
	}
	return nil
}

// declares reports whether ALTER COLUMN … SET has the option with which a dump restores a column's Dialect.
func declares(c *parser.AlterCommand) bool {
	return c.Kind == parser.SetColumnOptions && slices.ContainsFunc(c.Options, isDeclaration)
}

func isDeclaration(o parser.Option) bool { return o.Name == catalog.DialectParameter }

// declareColumn runs a subcommand for which declares is true. The table must be empty, because its values might not
// fit.
func (a *alteration) declareColumn(ctx context.Context, c *parser.AlterCommand) error {
	column, err := a.existingColumn(c.Name)
	if err != nil {
		return err
	}
	if a.table.Query != "" {
		return cannotPerform(c, a.table)
	}
	text := c.Options[slices.IndexFunc(c.Options, isDeclaration)].Value
	d, err := dialect().RestoreColumn(column, text)
	if err != nil {
		return err
	}
	hasRows, err := a.env.hasStoredRows(ctx, a.table)
	if err != nil {
		return err
	}
	if hasRows || len(a.table.Children) > 0 {
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"option %q can be set only while table %q has neither rows nor children",
			catalog.DialectParameter, a.table.Name).WithHint("Use ALTER TABLE … MODIFY in MySQL's dialect.")
	}
	column.Declare(d)
	others := *c
	others.Options = slices.DeleteFunc(slices.Clone(c.Options), isDeclaration)
	return a.env.alterHint(a.table, &others)
}

// isAutoIncrement reports whether a column is an AUTO_INCREMENT column.
func isAutoIncrement(c *catalog.Column) bool { return c.Dialect != nil && c.OwnedSequence != 0 }

// hasImplicitDefault reports whether existing rows get the zero value of a new NOT NULL column that has no default, as
// they do in MySQL. PostgreSQL rejects such a column unless the table is empty.
func hasImplicitDefault(c *catalog.Column) bool {
	return c.Dialect != nil && c.NotNull && !dialect().ImplicitDefault(c).Null
}

// implicitDefault returns the zero value of a column, encoded for catalog.Column.Missing.
func implicitDefault(c *catalog.Column) []byte {
	return missingValue(c.Type, dialect().ImplicitDefault(c))
}

// setDialectDefault updates the MySQL text of a column's default after SET DEFAULT or DROP DEFAULT. d holds the new
// text, and is nil if there is none.
func setDialectDefault(column *catalog.Column, d *parser.ColumnDefinition) {
	if column.Dialect == nil {
		return
	}
	changed := *column.Dialect
	changed.Default = ""
	if d != nil {
		changed.Default = d.Declared.Default
	}
	column.Dialect = &changed
}

// convertedDefault returns the expression of SET DEFAULT. In MySQL's dialect, it adds the conversion that the parser
// could not choose without the column's type.
func convertedDefault(column *catalog.Column, c *parser.AlterCommand) parser.Expression {
	_, isLiteral := c.Default.(*parser.Constant)
	if c.Column == nil || isLiteral || column.Dialect == nil || column.Dialect.Type.Name == "" {
		return c.Default
	}
	return dialect().ConvertDefault(c.Default, &column.Dialect.Type)
}
