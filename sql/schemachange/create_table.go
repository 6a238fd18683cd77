package schemachange

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/rowenc"
	"github.com/cairndb/cairn/sql/types"
)

// maxColumns is how many columns a table may have, as in PostgreSQL.
const maxColumns = 1600

func createTableTag(s *parser.CreateTable) string {
	switch {
	case s.As != nil:
		return "CREATE TABLE AS"
	case s.Foreign != nil:
		return "CREATE FOREIGN TABLE"
	}
	return "CREATE TABLE"
}

func (env *Env) createTable(ctx context.Context, s *parser.CreateTable) (string, error) {
	if err := checkTablespace(s.Tablespace); err != nil {
		return "", err
	}
	schema, err := env.relationSchema(ctx, s.Name, s.Temporary)
	if err != nil {
		return "", err
	}
	if err := checkUnloggedSchema(schema, s.Unlogged); err != nil {
		return "", env.report.at(err, s.Name.Position)
	}
	if s.OnCommit != "" && !schema.IsTemporary() {
		return "", pgerror.New(pgerror.InvalidTableDefinition, "ON COMMIT can only be used on temporary tables")
	}
	tag := createTableTag(s)
	exists, err := env.objects.relationExists(ctx, schema, s.Name.Name)
	if err != nil {
		return "", err
	}
	if exists && s.IfNotExists {
		return tag, env.skipRelation(ctx, schema, s.Name.Name)
	}
	if exists {
		return "", pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", s.Name.Name)
	}
	if s.As != nil {
		return env.createTableAs(ctx, s, schema)
	}
	c, err := env.newTable(ctx, schema, s.Name.Name)
	if err != nil {
		return "", err
	}
	s = new(*s)
	dumped := takeDialectParameter(&s.Options)
	if err := c.setServer(ctx, s); err != nil {
		return "", err
	}
	if err := c.setStorage(s); err != nil {
		return "", err
	}
	if err := c.startFrom(ctx, s); err != nil {
		return "", err
	}
	likes := s.Like
	for _, d := range s.Columns {
		for ; len(likes) > 0 && likes[0].Table.Position < d.Position; likes = likes[1:] {
			if err := c.like(ctx, &likes[0]); err != nil {
				return "", err
			}
		}
		if err := c.addColumn(ctx, d); err != nil {
			return "", err
		}
	}
	for i := range likes {
		if err := c.like(ctx, &likes[i]); err != nil {
			return "", err
		}
	}
	for _, k := range s.Constraints {
		if err := c.addConstraint(k); err != nil {
			return "", err
		}
	}
	return tag, c.complete(ctx, s, dumped)
}

// complete finishes and stores a new table that has all its columns. dumped is the result of takeDialectParameter.
func (c *tableChange) complete(ctx context.Context, s *parser.CreateTable, dumped *parser.Option) error {
	if err := c.applyInherited(); err != nil {
		return err
	}
	if err := c.setPartitionKey(ctx, s); err != nil {
		return err
	}
	// The sequences are stored first, because the defaults of other columns may name them.
	for _, q := range c.sequences {
		if err := c.env.create(ctx, q); err != nil {
			return err
		}
	}
	if err := c.finish(ctx); err != nil {
		return err
	}
	if dumped != nil {
		if err := c.table.RestoreDialect(dumped.Value); err != nil {
			return err
		}
	}
	if err := checkPartitionedTable(c.table); err != nil {
		return err
	}
	if err := c.create(ctx); err != nil {
		return err
	}
	return c.completeHierarchy(ctx)
}

var onCommits = map[string]catalog.OnCommit{"delete": catalog.DeleteOnCommit, "drop": catalog.DropOnCommit}

func checkTablespace(name string) error {
	if name == "" || name == "pg_default" {
		return nil
	}
	return pgerror.Newf(pgerror.UndefinedObject, "tablespace %q does not exist", name)
}

// setStorage applies the clauses of CREATE TABLE that say how the new table is stored.
func (c *tableChange) setStorage(s *parser.CreateTable) (err error) {
	c.table.OnCommit, c.table.Unlogged = onCommits[s.OnCommit], s.Unlogged
	c.table.Parameters, err = c.env.setTableParameters(nil, s.Options)
	return err
}

// tableChange adds columns and constraints to a table that is new or that the transaction has locked.
type tableChange struct {
	env    *Env
	schema *catalog.Schema
	table  *catalog.Table
	isNew  bool
	names  *namer

	sequences []*catalog.Sequence // the sequences of new serial and identity columns
	defaults  []pendingExpression // bound once all columns are known
	generated []pendingExpression
	keys      []*keySpec
	copied    []copiedIndex
	checks    []pendingCheck
	foreign   []*parser.Constraint
	// inherited has the columns that a new table inherits, and withOptions the names of those that it has added
	// constraints to.
	inherited   map[catalog.ColumnID]*inheritedColumn
	withOptions []string
	// referenced holds clones of the other tables that the statement changes: its parents, and those that its foreign
	// keys reference.
	referenced map[catalog.ID]*catalog.Table
}

type pendingExpression struct {
	column     catalog.ColumnID
	expression parser.Expression
}

type pendingCheck struct {
	constraint *parser.Constraint
	// column is the column in whose definition the check was written, or "" for a table constraint.
	column string
	// copied is set if the check is copied from another table: by LIKE or, if inherited is set, from a parent.
	copied    *catalog.Check
	inherited bool
}

// keySpec is a PRIMARY KEY, UNIQUE or EXCLUDE constraint that is to become an index.
type keySpec struct {
	position          parser.Position
	name              string
	columns           []string
	including         []string
	primary           bool
	nullsNotDistinct  bool
	deferrable        bool
	initiallyDeferred bool
	parameters        []string
	// exclusion describes the index of an exclusion constraint, in place of columns, including and parameters.
	exclusion *parser.CreateIndex
	// comment and constraintComment are those that LIKE copies.
	comment, constraintComment string
}

// newTable starts the definition of a new table.
func (env *Env) newTable(ctx context.Context, schema *catalog.Schema, name string) (*tableChange, error) {
	id, err := env.catalog.NewID(ctx)
	if err != nil {
		return nil, err
	}
	database := env.catalog.CurrentDatabase()
	if database == nil {
		return nil, pgerror.Newf(pgerror.InvalidCatalogName, "database %q does not exist", env.catalog.Names().Database)
	}
	c := &tableChange{
		env: env, schema: schema, isNew: true, names: env.newNamer(schema.ID),
		table: &catalog.Table{
			Header: catalog.Header{ID: id, Name: name, Owner: env.auth.user}, Schema: schema.ID, Database: database.ID,
			NextColumn: 1, NextIndex: 1,
		},
	}
	c.names.relations[name] = true
	return c, nil
}

// changeOf starts a change of a locked table. t must be a clone.
func (env *Env) changeOf(ctx context.Context, t *catalog.Table) (*tableChange, error) {
	schema, err := env.catalog.SchemaByID(ctx, t.Schema)
	if err != nil {
		return nil, err
	}
	return &tableChange{env: env, schema: schema, table: t, names: env.newNamer(t.Schema)}, nil
}

// create stores the new table and its dependencies.
func (c *tableChange) create(ctx context.Context) error {
	if err := c.applyParameters(ctx); err != nil {
		return err
	}
	if err := c.env.create(ctx, c.table); err != nil {
		return err
	}
	return c.writeReferenced(ctx)
}

func (c *tableChange) writeReferenced(ctx context.Context) error {
	for _, id := range slices.Sorted(maps.Keys(c.referenced)) {
		if err := c.env.catalog.Write(ctx, c.referenced[id]); err != nil {
			return err
		}
	}
	return nil
}

// finish creates the parts of a table that need all its columns to be known: defaults, checks, keys and foreign keys,
// in PostgreSQL's order.
func (c *tableChange) finish(ctx context.Context) error {
	if err := c.bindExpressions(ctx); err != nil {
		return err
	}
	if c.isNew {
		if err := c.makeKeys(ctx); err != nil {
			return err
		}
		if c.table.Primary.ID == 0 {
			c.addRowID()
		}
		if err := c.makeCopies(ctx); err != nil {
			return err
		}
	}
	for _, k := range c.foreign {
		if _, err := c.makeForeignKey(ctx, k); err != nil {
			return err
		}
	}
	return nil
}

// bindExpressions binds the defaults and checks, which can name their table even if it is new.
func (c *tableChange) bindExpressions(ctx context.Context) error {
	bind := func() error {
		err := c.bindDefaults(ctx)
		for i := 0; i < len(c.checks) && err == nil; i++ {
			err = c.bindCheck(ctx, c.checks[i])
		}
		return err
	}
	if c.isNew {
		return c.env.catalog.WithDraft(c.table, bind)
	}
	return bind()
}

// addRowID adds a hidden row ID column and makes it the key of the primary index.
func (c *tableChange) addRowID() {
	t := c.table
	name := catalog.HiddenRowIDColumnName
	for i := 1; t.ColumnNamed(name) != nil; i++ {
		name = fmt.Sprintf("%s_%d", catalog.HiddenRowIDColumnName, i)
	}
	id := t.NextColumn
	t.NextColumn++
	t.Columns = append(t.Columns, catalog.Column{
		ID: id, Name: name, Type: types.Int8, NotNull: true, Hidden: true, Default: catalog.RowIDDefault,
	})
	t.Primary = catalog.Index{
		ID: t.NextIndex, Unique: true, Columns: []catalog.IndexColumn{{Column: id}}, Encoding: catalog.PrimaryEncoding,
	}
	t.NextIndex++
}

// makeKeys creates the indexes for the keySpecs of a new table, starting with the primary key.
func (c *tableChange) makeKeys(ctx context.Context) error {
	slices.SortStableFunc(c.keys, func(a, b *keySpec) int {
		switch {
		case a.primary && !b.primary:
			return -1
		case b.primary && !a.primary:
			return 1
		}
		return 0
	})
	var kept []*keySpec
	for _, k := range c.keys {
		same := slices.IndexFunc(kept, func(o *keySpec) bool {
			return k.exclusion == nil && slices.Equal(o.columns, k.columns) && slices.Equal(o.including, k.including) &&
				o.nullsNotDistinct == k.nullsNotDistinct && o.deferrable == k.deferrable
		})
		if same < 0 {
			kept = append(kept, k)
		} else if kept[same].name == "" {
			kept[same].name = k.name
		}
	}
	for _, k := range kept {
		ix, err := c.keyIndex(ctx, k)
		if err != nil {
			return err
		}
		if ix.Encoding == catalog.PrimaryEncoding {
			c.table.Primary = ix
		} else {
			c.table.Indexes = append(c.table.Indexes, ix)
		}
	}
	return nil
}

// keyIndex returns the index for a constraint. It makes the columns of a primary key NOT NULL.
func (c *tableChange) keyIndex(ctx context.Context, k *keySpec) (catalog.Index, error) {
	if k.exclusion != nil {
		return c.exclusionIndex(ctx, k)
	}
	t, env := c.table, c.env
	what := "unique"
	if k.primary {
		what = "primary key"
	}
	ix := catalog.Index{
		Unique: !k.deferrable, Deferrable: k.deferrable, InitiallyDeferred: k.initiallyDeferred, Constraint: true,
		Primary: k.primary, NullsNotDistinct: k.nullsNotDistinct, Name: k.name,
	}
	ix.SetShownParameters(k.parameters)
	ix.Comment, ix.ConstraintComment = k.comment, k.constraintComment
	ix.Shards = shardsIn(ix.Parameters)
	if k.primary && !k.deferrable {
		ix.Encoding = catalog.PrimaryEncoding
	}
	for i, name := range k.columns {
		column := t.ColumnNamed(name)
		if column == nil || column.Hidden {
			return ix, env.report.at(
				pgerror.Newf(pgerror.UndefinedColumn, "column %q named in key does not exist", name), k.position)
		}
		if slices.Contains(k.columns[:i], name) {
			return ix, env.report.at(
				pgerror.Newf(pgerror.DuplicateColumn, "column %q appears twice in %s constraint", name, what),
				k.position)
		}
		if err := rowenc.CanBeKey(column.Type); err != nil {
			return ix, err
		}
		if k.primary {
			column.NotNull = true
		}
		ix.Columns = append(ix.Columns, catalog.IndexColumn{Column: column.ID})
	}
	stored, err := c.includedColumns(k.including)
	if err != nil {
		return ix, env.report.at(err, k.position)
	}
	ix.Stored = stored
	if k.primary {
		return ix, c.nameConstraintIndex(ctx, &ix, nil, "pkey")
	}
	return ix, c.nameConstraintIndex(ctx, &ix, slices.Concat(k.columns, k.including), "key")
}

func (c *tableChange) exclusionIndex(ctx context.Context, k *keySpec) (catalog.Index, error) {
	ix, names, err := c.defineIndex(ctx, k.exclusion)
	if err != nil {
		return ix, err
	}
	ix.Name, ix.Constraint, ix.Deferrable, ix.InitiallyDeferred = k.name, true, k.deferrable, k.initiallyDeferred
	return ix, c.nameConstraintIndex(ctx, &ix, names, "excl")
}

// nameConstraintIndex gives the index of a constraint its IDs, and reserves its name. If it has none, it chooses one
// from the names of its columns and a suffix.
func (c *tableChange) nameConstraintIndex(
	ctx context.Context, ix *catalog.Index, columns []string, suffix string,
) (err error) {
	switch {
	case ix.Name == "":
		if ix.Name, err = c.names.relation(ctx, c.table.Name, columnPart(columns), suffix, true); err != nil {
			return err
		}
	case c.names.relationTaken(ix.Name):
		return pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", ix.Name)
	default:
		c.names.relations[ix.Name] = true
	}
	constraint := map[string]string{"pkey": "PRIMARY KEY", "key": "UNIQUE", "excl": "EXCLUDE"}[suffix]
	if !c.isNew {
		constraint = "ADD " + constraint
	}
	c.env.report.debug(`%s / %s will create implicit index "%s" for table "%s"`,
		c.command(), constraint, ix.Name, c.table.Name)
	return c.assignIDs(ctx, ix)
}

// command names the statement in messages.
func (c *tableChange) command() string {
	if c.isNew {
		return "CREATE TABLE"
	}
	return "ALTER TABLE"
}

// includedColumns finds the columns of INCLUDE.
func (c *tableChange) includedColumns(names []string) (stored []catalog.ColumnID, err error) {
	for _, name := range names {
		column := c.table.ColumnNamed(name)
		if column == nil || column.Hidden {
			return nil, pgerror.Newf(pgerror.UndefinedColumn, "column %q does not exist", name)
		}
		stored = append(stored, column.ID)
	}
	return stored, nil
}

// assignIDs gives an index its ID and OIDs.
func (c *tableChange) assignIDs(ctx context.Context, ix *catalog.Index) (err error) {
	for _, id := range c.table.ComputedColumnsOf(ix) {
		b, err := c.env.binder.bindStored(ctx, c.table, c.table.Column(id).Computed, nil, "index expressions")
		if err != nil {
			return err
		}
		ix.Recorded = ix.Recorded || !plan.IsReproducible(b.scalar)
	}
	ix.ID, ix.Built = c.table.NextIndex, c.env.tx.db.Version()
	ix.Columns = c.table.WithKeysOf(ix.Built, ix.Columns...)
	c.table.NextIndex++
	if ix.OID, err = c.env.catalog.NewID(ctx); err != nil {
		return err
	}
	if ix.Constraint {
		ix.ConstraintOID, err = c.env.catalog.NewID(ctx)
	}
	return err
}

// createTableAs creates a table with the columns of a query and fills it.
func (env *Env) createTableAs(ctx context.Context, s *parser.CreateTable, schema *catalog.Schema) (string, error) {
	query, ok := s.As.(parser.Query)
	if !ok {
		return "", pgerror.New(pgerror.WrongObjectType, "prepared statement is not a SELECT")
	}
	plan, err := env.binder.describeQuery(ctx, query, func(c *bind.Context) {
		c.NewTable = true
		env.session.AllowHistory(c)
	})
	if err != nil {
		return "", err
	}
	if len(s.AsColumns) > len(plan.Columns) {
		return "", pgerror.New(pgerror.Syntax, "too many column names were specified")
	}
	c, err := env.newTable(ctx, schema, s.Name.Name)
	if err != nil {
		return "", err
	}
	if err := c.setStorage(s); err != nil {
		return "", err
	}
	for i, column := range plan.Columns {
		name, t := column.Name, column.Type
		if i < len(s.AsColumns) {
			name = s.AsColumns[i]
		}
		if t.OID == types.Unknown.OID {
			t = env.withDefaultCollation(types.Text)
		}
		if t.IsPseudo() {
			return "", pgerror.Newf(pgerror.InvalidTableDefinition, "column %q has pseudo-type %s", name, t.String())
		}
		if err := env.auth.requireTypeUsage(ctx, t); err != nil {
			return "", err
		}
		made, err := c.newColumn(name, t, parser.NoPosition)
		if err != nil {
			return "", err
		}
		if err := c.keepAttributes(ctx, made, column); err != nil {
			return "", err
		}
	}
	if err := c.finish(ctx); err != nil {
		return "", err
	}
	if err := c.create(ctx); err != nil {
		return "", err
	}
	if s.WithNoData {
		return "CREATE TABLE AS", nil
	}
	insert := &parser.Insert{
		Table:         parser.TableName{Position: parser.NoPosition, Schema: schema.Name, Name: s.Name.Name},
		FillsNewTable: true,
	}
	insert.With, insert.Source = splitWith(query)
	affected, err := env.session.FillNewTable(ctx, insert)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("SELECT %d", affected), nil
}

// splitWith separates a query from its WITH clause, which must be at the top of a statement if it modifies data.
func splitWith(query parser.Query) (with *parser.With, rest parser.Query) {
	switch q := query.(type) {
	case *parser.Select:
		c := *q
		with, c.With, query = q.With, nil, &c
	case *parser.SetOperation:
		c := *q
		with, c.With, query = q.With, nil, &c
	}
	return with, query
}
