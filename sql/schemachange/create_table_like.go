package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// The bits of LIKE ... INCLUDING that have an effect in Cairn.
const (
	includeComments    = 1 << 0
	includeCompression = 1 << 1
	includeConstraints = 1 << 2
	includeDefaults    = 1 << 3
	includeGenerated   = 1 << 4
	includeIdentity    = 1 << 5
	includeIndexes     = 1 << 6
	includeStatistics  = 1 << 7
	includeStorage     = 1 << 8
)

// copyFrom checks the privilege to copy a relation's definition, and records who has written its expressions.
func (c *tableChange) copyFrom(ctx context.Context, r catalog.Relation, l *parser.LikeTable) error {
	if err := c.env.auth.rights.Require(r, catalog.MaySelect); err != nil || l.Options == 0 {
		return err
	}
	return c.addAuthorsOf(ctx, r)
}

// addAuthorsOf records that the table has copied expressions of a relation.
func (c *tableChange) addAuthorsOf(ctx context.Context, r catalog.Relation) error {
	authors, err := c.env.catalog.AuthorsOf(ctx, c.env.catalog.Unlocked(), r)
	c.table.AddAuthors(authors)
	return err
}

// like implements the LIKE clause, which copies another table's columns and optionally its constraints and indexes.
func (c *tableChange) like(ctx context.Context, l *parser.LikeTable) error {
	r, err := c.env.catalog.Relation(ctx, nameOf(l.Table))
	if err != nil {
		return c.env.report.at(err, l.Table.Position)
	}
	if r != nil {
		if err := c.copyFrom(ctx, r, l); err != nil {
			return err
		}
	}
	var columns []catalog.Column
	source, isTable := r.(*catalog.Table)
	switch r := r.(type) {
	case nil:
		t, err := c.env.catalog.Type(ctx, nameOf(l.Table))
		if t == nil || t.Form != catalog.CompositeForm {
			return c.env.report.at(cmp.Or[error](err, catalog.UndefinedTable(nameOf(l.Table))), l.Table.Position)
		}
		if err := c.env.auth.rights.Require(t, catalog.MayUse); err != nil {
			return err
		}
		columns = t.Columns
	case *catalog.Table:
		columns = slices.Clone(r.Columns)
		slices.SortFunc(columns, func(a, b catalog.Column) int {
			return r.ColumnPosition(a.ID) - r.ColumnPosition(b.ID)
		})
	case *catalog.View:
		columns = r.Columns
	default:
		return c.env.report.at(
			pgerror.Newf(pgerror.WrongObjectType, "relation %q is invalid in LIKE clause", r.Head().Name),
			l.Table.Position)
	}
	for i := range columns {
		old := &columns[i]
		if old.Dropped || old.Hidden || old.State != catalog.Public {
			continue
		}
		if err := c.env.auth.requireTypeUsage(ctx, old.Type); err != nil {
			return err
		}
		n, err := c.newColumn(old.Name, c.env.withDefaultCollation(old.Type), l.Table.Position)
		if err != nil {
			return err
		}
		n.NotNull, n.Dialect = old.NotNull, old.Dialect
		if l.Options&includeComments != 0 {
			n.Comment = old.Comment
		}
		if l.Options&includeStorage != 0 {
			declared := catalog.Column{Type: old.Type, Storage: old.Storage}
			if err := mergeHints("column", n, &declared); err != nil && n.InheritCount > 0 {
				return err
			}
			n.Storage = old.Storage
		}
		if l.Options&includeCompression != 0 {
			n.Compression = old.Compression
		}
		if old.Default != "" && old.Identity == catalog.NoIdentity && l.Options&includeDefaults != 0 {
			n.Default = old.Default
		}
		if (old.Identity != catalog.NoIdentity || isAutoIncrement(old)) && l.Options&includeIdentity != 0 {
			n.Identity = old.Identity
			if err := c.likeSequence(ctx, n, old); err != nil {
				return err
			}
		}
	}
	if !isTable {
		return nil
	}
	if collation, isRecorded := source.Parameter(catalog.CollationParameter); isRecorded {
		c.table.SetDefaultCollation(collation)
	}
	for _, old := range source.VisibleColumns() {
		if l.Options&includeGenerated != 0 {
			c.table.ColumnNamed(old.Name).Generated = old.Generated.For(c.table, source)
		}
	}
	if l.Options&includeConstraints != 0 {
		for i := range source.Checks {
			check := source.Checks[i]
			check.Expr = check.Expr.For(c.table, source)
			if l.Options&includeComments == 0 {
				check.Comment = ""
			}
			c.checks = append(c.checks, pendingCheck{copied: &check})
		}
	}
	if l.Options&includeIndexes != 0 {
		c.likeIndexes(source, l.Options&includeComments != 0)
	}
	if l.Options&includeStatistics != 0 {
		return c.likeStatistics(ctx, source, l.Options&includeComments != 0)
	}
	return nil
}

// likeSequence gives a column a sequence with the parameters of another column's.
func (c *tableChange) likeSequence(ctx context.Context, column, old *catalog.Column) error {
	var options []parser.SequenceOption
	r, err := c.env.catalog.RelationByID(ctx, old.Sequence())
	if err != nil {
		return err
	}
	if q, ok := r.(*catalog.Sequence); ok && old.Dialect == nil {
		options = []parser.SequenceOption{
			{Kind: parser.SequenceStart, Value: q.Start}, {Kind: parser.SequenceIncrement, Value: q.Increment},
			{Kind: parser.SequenceMinValue, Value: q.Min}, {Kind: parser.SequenceMaxValue, Value: q.Max},
			{Kind: parser.SequenceCache, Value: q.Cache}, {Kind: parser.SequenceCycle, None: !q.Cycle},
		}
	}
	return c.addSequence(ctx, column, options, old.Identity != catalog.NoIdentity)
}

// likeStatistics copies another table's statistics objects and gives them new names.
func (c *tableChange) likeStatistics(ctx context.Context, source *catalog.Table, withComments bool) error {
	for _, o := range source.Statistics {
		columns := source.ColumnNames(o.Columns)
		copied := catalog.StatisticsObject{
			Kinds: o.Kinds, Owner: c.env.auth.user, Schema: c.schema.ID,
		}
		for _, e := range o.Expressions {
			copied.Expressions = append(copied.Expressions, e.For(c.table, source))
		}
		if withComments {
			copied.Comment = o.Comment
		}
		for _, name := range source.ColumnNames(o.Uses) {
			copied.Uses = append(copied.Uses, c.table.ColumnNamed(name).ID)
		}
		for _, name := range columns {
			copied.Columns = append(copied.Columns, c.table.ColumnNamed(name).ID)
		}
		slices.Sort(copied.Columns)
		columns = append(columns, slices.Repeat([]string{"expr"}, len(o.Expressions))...)
		for pass, taken := 0, true; taken; pass++ {
			copied.Name = objectName(c.table.Name, columnPart(columns), numbered("stat", pass))
			other, _, err := c.env.objects.statisticsNamed(ctx, parser.TableName{
				Schema: c.schema.Name, Name: copied.Name,
			})
			if err != nil {
				return err
			}
			taken = other != nil ||
				slices.ContainsFunc(c.table.Statistics, func(s catalog.StatisticsObject) bool {
					return s.Name == copied.Name
				})
		}
		var err error
		if copied.OID, err = c.env.catalog.NewID(ctx); err != nil {
			return err
		}
		c.table.Statistics = append(c.table.Statistics, copied)
	}
	return nil
}

// likeIndexes queues copies of another table's indexes, which get new names.
func (c *tableChange) likeIndexes(source *catalog.Table, withComments bool) {
	if !withComments {
		source = catalog.Clone(source)
		for _, ix := range source.Keys() {
			ix.Comment, ix.ConstraintComment = "", ""
		}
	}
	names := source.ColumnNames
	add := func(ix *catalog.Index) {
		c.keys = append(c.keys, &keySpec{
			position: parser.NoPosition, primary: ix.Primary, nullsNotDistinct: ix.NullsNotDistinct,
			deferrable: ix.Deferrable, initiallyDeferred: ix.InitiallyDeferred, columns: names(ix.KeyColumnIDs()),
			including: names(ix.Stored), parameters: ix.Parameters, comment: ix.Comment,
			constraintComment: ix.ConstraintComment,
		})
	}
	if source.Primary.Primary {
		add(&source.Primary)
	}
	for i := range source.Indexes {
		ix := &source.Indexes[i]
		switch {
		case ix.State != catalog.Public:
		case ix.Constraint && ix.Exclusion == nil:
			add(ix)
		default:
			c.copied = append(c.copied, copiedIndex{source, ix, names(ix.KeyColumnIDs()), names(ix.Stored)})
		}
	}
}

// copiedIndex is an index that LIKE copies and that does not belong to a primary key or unique constraint.
type copiedIndex struct {
	table              *catalog.Table
	index              *catalog.Index
	columns, including []string
}

// copiedColumn returns the column of the new table that corresponds to a column of a copied index.
func (c *tableChange) copiedColumn(
	ctx context.Context, source *catalog.Table, id catalog.ColumnID, name string,
) (catalog.ColumnID, error) {
	old := source.Column(id)
	if old.Computed == "" {
		return c.table.ColumnNamed(name).ID, nil
	}
	b, err := c.env.binder.bindStored(ctx, c.table, old.Computed.For(c.table, source), nil, "index expressions")
	if err != nil {
		return 0, err
	}
	return c.computedColumn(b).ID, nil
}

// makeCopies creates the indexes that likeIndexes has queued.
func (c *tableChange) makeCopies(ctx context.Context) error {
	for _, o := range c.copied {
		from := o.index
		ix := catalog.Index{
			Unique: from.Unique, NullsNotDistinct: from.NullsNotDistinct, Label: from.Label,
			Parameters: from.Parameters,
			Comment:    from.Comment, Method: from.Method, Shards: from.Shards, Exclusion: from.Exclusion,
			Constraint: from.Constraint, ConstraintComment: from.ConstraintComment, Deferrable: from.Deferrable,
			InitiallyDeferred: from.InitiallyDeferred,
		}
		var names []string
		for i, name := range o.columns {
			column := o.index.Columns[i]
			names = append(names, unusedName(names, cmp.Or(column.Name, name)))
			id, err := c.copiedColumn(ctx, o.table, column.Column, name)
			if err != nil {
				return err
			}
			column.Column = id
			ix.Columns = append(ix.Columns, column)
		}
		var err error
		if o.index.Predicate != 0 {
			if ix.Predicate, err = c.copiedColumn(ctx, o.table, o.index.Predicate, ""); err != nil {
				return err
			}
		}
		if ix.Stored, err = c.includedColumns(o.including); err != nil {
			return err
		}
		suffix := "idx"
		if ix.Constraint {
			suffix = "excl"
		}
		for _, name := range o.including {
			names = append(names, unusedName(names, name))
		}
		if ix.Name, err = c.names.relation(ctx, c.table.Name, columnPart(names), suffix, ix.Constraint); err != nil {
			return err
		}
		if err := c.assignIDs(ctx, &ix); err != nil {
			return err
		}
		c.table.Indexes = append(c.table.Indexes, ix)
	}
	return nil
}
