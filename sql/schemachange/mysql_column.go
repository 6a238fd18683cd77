package schemachange

import (
	"context"
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/mysqltypes"
)

func (a *alteration) moveColumn(c *parser.AlterCommand) error {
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
	if a.table.Order = slices.Insert(order, place, moved.ID); slices.IsSorted(a.table.Order) {
		a.table.Order = nil
	}
	return nil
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
	to, err := a.env.collatedType(ctx, d.Type, d.Collation, column.Name)
	if err != nil {
		return err
	}
	from, before, now := column.Type, column.MySQLType(), d.Declared.Type
	same := from.Equal(to) && from.CollatesLike(to)
	if !same {
		if err := a.env.orphanViews(ctx, catalog.ColumnAddress(a.table.ID, column.ID)); err != nil {
			return err
		}
		if err := a.refuseAlterType(ctx, column, to); err != nil {
			return err
		}
	}
	if column.Dialect = d.Declared; column.OwnedSequence == 0 {
		column.Default = ""
	}
	if before != nil && len(now.Members) > len(before.Members) {
		now.Members = now.Members[:len(before.Members)]
	}
	var value plan.Scalar
	if !(same || sameStored(from, to)) || now.IsNarrower() && !reflect.DeepEqual(before, &now) {
		value = bind.Stored(&plan.Variable{ID: plan.ColumnID(column.ID), T: from}, &catalog.Column{
			Name: column.Name, Type: to, Dialect: d.Declared,
		})
	}
	return a.retype(ctx, column, to, value, d.Type)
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

// spellingOf returns the attributes that preserve the letter case of a query's column label in a view or new table, or
// nil if none are needed.
func spellingOf(name string, c plan.ResultColumn) *mysqltypes.Declaration {
	if c.Label == name || !strings.EqualFold(c.Label, name) {
		return nil
	}
	return &mysqltypes.Declaration{Spelling: c.Label}
}

// isAutoIncrement reports whether a column is an AUTO_INCREMENT column.
func isAutoIncrement(c *catalog.Column) bool { return c.Dialect != nil && c.OwnedSequence != 0 }

// hasImplicitDefault reports whether existing rows get the zero value of a new NOT NULL column that has no default, as
// they do in MySQL. PostgreSQL rejects such a column unless the table is empty.
func hasImplicitDefault(c *catalog.Column) bool {
	return c.Dialect != nil && c.NotNull && !c.Dialect.Type.Zero(c.Type).Null
}

// implicitDefault returns the zero value of a column, encoded for catalog.Column.Missing.
func implicitDefault(c *catalog.Column) []byte {
	return missingValue(c.Type, c.Dialect.Type.Zero(c.Type))
}

// setDialectDefault updates the MySQL text of a column's default after SET DEFAULT or DROP DEFAULT. d holds the new
// text, and is nil if there is none.
func setDialectDefault(column *catalog.Column, d *parser.ColumnDefinition) {
	if column.Dialect == nil {
		return
	}
	changed := *column.Dialect
	if changed.Default = ""; d != nil {
		changed.Default = d.Declared.Default
	}
	column.Dialect = &changed
}
