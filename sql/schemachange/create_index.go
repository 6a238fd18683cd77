package schemachange

import (
	"context"
	"reflect"
	"slices"
	"strconv"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

func (env *Env) createIndex(ctx context.Context, s *parser.CreateIndex) error {
	if err := checkTablespace(s.Tablespace); err != nil {
		return err
	}
	if s.Concurrently && !env.tx.autoCommit {
		return pgerror.New(pgerror.ActiveSQLTransaction,
			"CREATE INDEX CONCURRENTLY cannot run inside a transaction block")
	}
	t, err := env.findIndexedTable(ctx, s.Table)
	if err != nil {
		return err
	}
	if s.Concurrently && t.IsPartitioned() {
		return pgerror.Newf(pgerror.FeatureNotSupported, "cannot create index on partitioned table %q concurrently",
			t.Name)
	}
	if s.TableScopedName {
		if skip, err := env.skipsIndex(t, s); skip || err != nil {
			return err
		}
	} else if s.Name != "" && env.catalog.NameTaken(t.Schema, s.Name) {
		if s.IfNotExists {
			env.report.notice(pgerror.DuplicateTable, "relation %q already exists, skipping", s.Name)
			return nil
		}
		return pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", s.Name)
	}
	defer env.showIndexBuild("CREATE INDEX", s.Concurrently, t.ID)()
	online := s.Concurrently
	if !online && env.tx.autoCommit && !env.catalog.Created(t.ID) {
		small, err := env.tx.isSmall(ctx, t)
		if err != nil {
			return err
		}
		online = !small
	}
	if online {
		return env.createIndexOnline(ctx, s, t)
	}
	// Build the index in the statement's transaction, under a lock that blocks writers.
	n, err := env.objects.lockTableIn(ctx, lock.Share, t)
	if err != nil {
		return err
	}
	ix, err := env.newIndex(ctx, n, s)
	if err != nil {
		return err
	}
	n.Indexes = append(n.Indexes, ix)
	return env.storeNewIndex(ctx, n, s.Table.Only)
}

// storeNewIndex builds the last index of t, a clone of a locked table, and stores t. Unless only is set, it also
// indexes the table's partitions.
func (env *Env) storeNewIndex(ctx context.Context, t *catalog.Table, only bool) error {
	ix := &t.Indexes[len(t.Indexes)-1]
	if err := checkPartitionedTable(t); err != nil {
		return err
	}
	if err := env.deleteExpired(ctx, t); err != nil {
		return err
	}
	if err := env.buildLocked(ctx, t, ix); err != nil {
		return err
	}
	if err := env.catalog.Write(ctx, t); err != nil {
		return err
	}
	if !t.IsPartitioned() {
		return nil
	}
	return env.indexPartitions(ctx, t, ix, only)
}

// buildLocked writes the entries of ix, which is an index of the locked table t with an unused ID. If there are many
// rows, it changes the ID to one that can be bulk-loaded.
func (env *Env) buildLocked(ctx context.Context, t *catalog.Table, ix *catalog.Index) error {
	if err := env.train(ctx, t, ix, false); err != nil {
		return err
	}
	b := indexBuild{env: env, source: t, target: t, indexes: []*catalog.Index{ix}}
	if env.tx.canLoad() {
		few, err := hasFewRows(ctx, env.tx.kv, t)
		if err != nil {
			return err
		}
		b.ingest = !few
		if b.ingest {
			ids, keep, err := env.cleanup.loadedIndexes(ctx, t, 1)
			if err != nil {
				return err
			}
			keep()
			ix.ID = ids[0]
		}
	}
	if err := b.run(ctx); err != nil {
		return err
	}
	return b.validateConstraints(ctx)
}

// findIndexedTable finds the table of CREATE INDEX.
func (env *Env) findIndexedTable(ctx context.Context, name parser.TableName) (*catalog.Table, error) {
	r, err := env.findRelation(ctx, name, false)
	if err != nil {
		return nil, err
	}
	t, ok := r.(*catalog.Table)
	if !ok || t.Foreign != nil {
		return nil, wrongObject("cannot create index on relation %q", r.Head().Name).
			WithDetail("This operation is not supported for %ss.", noun(kindOf(r)))
	}
	return t, env.auth.requireCreateInSchemaOf(ctx, t)
}

// newIndex returns the descriptor of a new index of t, which must be a clone. The index gets t's next index ID.
func (env *Env) newIndex(ctx context.Context, t *catalog.Table, s *parser.CreateIndex) (catalog.Index, error) {
	c, err := env.changeOf(ctx, t)
	if err != nil {
		return catalog.Index{}, err
	}
	ix, names, err := c.defineIndex(ctx, s)
	if err == nil {
		err = checkIncrementalIndex(t, &ix)
	}
	switch {
	case err != nil:
	case s.TableScopedName:
		err = c.nameIndexInTable(ctx, &ix, s.Name)
	case ix.Name == "":
		ix.Name, err = c.names.relation(ctx, t.Name, columnPart(names), "idx", false)
	}
	if err != nil {
		return ix, err
	}
	return ix, c.assignIDs(ctx, &ix)
}

// defineIndex returns an index without IDs, and the names of its columns. It adds computed columns to the table.
func (c *tableChange) defineIndex(
	ctx context.Context, s *parser.CreateIndex,
) (ix catalog.Index, names []string, err error) {
	m, err := c.env.indexMethod(ctx, s)
	if err != nil {
		return ix, nil, err
	}
	ix = catalog.Index{Name: s.Name, Unique: s.Unique, NullsNotDistinct: s.NullsNotDistinct}
	if m.Name != catalog.BTree {
		ix.Method = m.Name
	}
	parameters, err := setIndexParameters(nil, s.Options, m.Name)
	if err != nil {
		return ix, nil, err
	}
	ix.SetShownParameters(parameters)
	if err := m.CheckParameters(ix.Parameters); err != nil {
		return ix, nil, err
	}
	if s.Where != nil {
		column, err := c.predicate(ctx, s.Where)
		if err != nil {
			return ix, nil, err
		}
		ix.Predicate = column.ID
	}
	for i, e := range s.Elements {
		key, name, err := c.indexKey(ctx, m, e)
		if err != nil {
			return ix, nil, err
		}
		column := c.table.Column(key.Column)
		if s.Unique || s.Exclusion != nil {
			if err := checkClassEquality(m, key.Class, column.Type); err != nil {
				return ix, nil, err
			}
		}
		names = append(names, unusedName(names, name))
		if column.Computed != "" {
			key.Name = names[i]
		}
		ix.Columns = append(ix.Columns, key)
		if s.Exclusion != nil {
			operator, err := c.env.exclusionOperator(ctx, m, key.Class, column.Type, s.Exclusion[i])
			if err != nil {
				return ix, nil, err
			}
			ix.Exclusion = append(ix.Exclusion, operator)
		}
	}
	ix.Shards = shardsIn(ix.Parameters)
	if ix.Shards > 0 && !ix.IsOrdered() {
		return ix, nil, pgerror.Unsupported("a hash-sharded exclusion constraint")
	}
	ix.Stored, err = c.includedColumns(s.Including)
	for _, name := range s.Including {
		names = append(names, unusedName(names, name))
	}
	return ix, names, err
}

// indexKey returns the key column for an element of an index, and its name.
func (c *tableChange) indexKey(
	ctx context.Context, m *access.Method, e parser.IndexElement,
) (key catalog.IndexColumn, name string, err error) {
	isColumn := e.Expression == nil
	column, err := c.indexColumn(ctx, &e)
	if err != nil {
		return key, "", err
	}
	key = catalog.IndexColumn{Column: column.ID, Descending: e.Descending, NullsFirst: e.NullsFirst}
	if err := c.env.setOperatorClass(ctx, m, &key, column.Type, &e); err != nil {
		return key, "", err
	}
	name = column.Name
	if column.Computed != "" {
		name, key.Recollated = bind.IndexExpressionName(e.Expression), isColumn
	} else if t, _ := c.env.collated(ctx, column.Type, e.Collation); t != nil && t.Collation != column.Type.Collation {
		key.Collation = t.Collation.String()
	}
	return key, name, requireStorable(column.Name, column.Type)
}

// unusedName returns a name for an index column that is not in names, like PostgreSQL's ChooseIndexColumnNames.
func unusedName(names []string, name string) string {
	if name == "" {
		name = "expr"
	}
	chosen := name
	for i := 1; slices.Contains(names, chosen); i++ {
		number := strconv.Itoa(i)
		chosen = clip(name, catalog.MaxNameLengthBytes-len(number)) + number
	}
	return chosen
}

// indexColumn returns the column for an element of an index, and adds a computed column if the element is an
// expression. A column with a collation that sorts differently from its own counts as an expression; e is changed
// accordingly.
func (c *tableChange) indexColumn(ctx context.Context, e *parser.IndexElement) (*catalog.Column, error) {
	if e.Expression == nil {
		column := c.table.ColumnNamed(e.Column)
		if column == nil || column.Hidden {
			return nil, pgerror.Newf(pgerror.UndefinedColumn, "column %q does not exist", e.Column)
		}
		t, err := c.env.collated(ctx, column.Type, e.Collation)
		if err != nil {
			return column, err
		}
		isEquivalent := t.CollatesLike(column.Type) && !t.Collation.IsUserDefined()
		if t.Collation == column.Type.Collation || isEquivalent {
			return column, nil
		}
		e.Expression = &parser.ColumnReference{Position: parser.NoPosition, Names: []string{e.Column}}
	}
	if len(e.Collation) > 0 {
		if replaced, ok := e.Expression.(*parser.Collate); ok { // The index must not depend on that collation.
			if _, err := c.env.collated(ctx, types.Text, replaced.Names); err != nil {
				return nil, err
			}
			e.Expression = replaced.Argument
		}
		e.Expression = &parser.Collate{Position: parser.NoPosition, Argument: e.Expression, Names: e.Collation}
	}
	return c.indexExpression(ctx, e.Expression)
}

// indexExpression adds the computed column for an index expression. A column name in parentheses yields that column.
func (c *tableChange) indexExpression(ctx context.Context, e parser.Expression) (*catalog.Column, error) {
	b, err := c.env.binder.storeExpression(ctx, c.table, e, nil, "index expressions")
	if err != nil {
		return nil, err
	}
	if v, ok := b.scalar.(*plan.Variable); ok {
		return c.table.Column(catalog.ColumnID(v.ID)), nil
	}
	if err := requireIndexExpression(e, b, "expression"); err != nil {
		return nil, err
	}
	return c.computedColumn(b), nil
}

// predicate adds the computed column for the predicate of a partial index.
func (c *tableChange) predicate(ctx context.Context, e parser.Expression) (*catalog.Column, error) {
	b, err := c.env.binder.storeExpression(ctx, c.table, e, types.Boolean, "index predicates")
	if err != nil {
		return nil, err
	}
	if err := requireIndexExpression(e, b, "predicate"); err != nil {
		return nil, err
	}
	if plan.IsConstant(b.scalar) { // As in PostgreSQL, it is evaluated even if the table is empty.
		defer c.env.session.ActAs(c.table.Owner)()
		if _, err := c.env.evaluate(ctx, b.scalar); err != nil {
			return nil, err
		}
	}
	return c.computedColumn(b), nil
}

// requireIndexExpression verifies that the expression e, whose bound form is b, may be used in an index: it must be
// immutable and use no system columns. The parameter part is "expression" or "predicate", for the error message.
func requireIndexExpression(e parser.Expression, b bound, part string) error {
	err := requireImmutable(b, part)
	visit(reflect.ValueOf(e), func(n any) {
		if r, ok := n.(*parser.ColumnReference); ok && err == nil && len(r.Names) > 0 &&
			catalog.IsSystemColumn(r.Names[len(r.Names)-1]) {
			err = pgerror.New(pgerror.FeatureNotSupported, "index creation on system columns is not supported")
		}
	})
	return err
}

func requireImmutable(b bound, part string) error {
	if !b.isImmutable() {
		return pgerror.Newf(pgerror.InvalidObjectDefinition, "functions in index %s must be marked IMMUTABLE", part)
	}
	return nil
}

// computedColumn adds a hidden column that holds the value of an index expression or predicate.
func (c *tableChange) computedColumn(b bound) *catalog.Column {
	t := c.table
	t.Columns = append(t.Columns, catalog.Column{ID: t.NextColumn, Type: b.scalar.Type(), Hidden: true})
	t.NextColumn++
	column := &t.Columns[len(t.Columns)-1]
	c.env.binder.describeComputed(t, column, b)
	return column
}
