package schemachange

import (
	"context"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

func (env *Env) createIndex(ctx context.Context, s *parser.CreateIndex) error {
	if err := env.refuseIndexClauses(s); err != nil {
		return err
	}
	if s.Concurrently && !env.AutoCommit {
		return pgerror.New(pgerror.ActiveSQLTransaction,
			"CREATE INDEX CONCURRENTLY cannot run inside a transaction block")
	}
	t, err := env.findIndexedTable(ctx, s.Table)
	if err != nil {
		return err
	}
	if s.TableScopedName {
		if skip, err := env.skipsIndex(t, s); skip || err != nil {
			return err
		}
	} else if s.Name != "" && env.Catalog.NameTaken(t.Schema, s.Name) {
		if s.IfNotExists {
			env.notice(pgerror.DuplicateTable, "relation %q already exists, skipping", s.Name)
			return nil
		}
		return pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", s.Name)
	}
	online := s.Concurrently
	if !online && env.AutoCommit && !env.Catalog.Created(t.ID) {
		small, err := env.isSmall(ctx, t)
		if err != nil {
			return err
		}
		online = !small
	}
	if online {
		return env.createIndexOnline(ctx, s, t)
	}
	// Build the index in the statement's transaction, under a lock that blocks writers.
	n, err := env.lockTableIn(ctx, catalog.Share, t)
	if err != nil {
		return err
	}
	ix, err := env.newIndex(ctx, n, s)
	if err != nil {
		return err
	}
	n.Indexes = append(n.Indexes, ix)
	if err := env.buildLocked(ctx, n, &n.Indexes[len(n.Indexes)-1]); err != nil {
		return err
	}
	if err := env.Catalog.Write(ctx, n); err != nil {
		return err
	}
	return env.registerUses(ctx, n)
}

// buildLocked writes the entries of ix, which is an index of the locked table t with an unused ID. If there are many
// rows, it changes the ID to one that can be bulk-loaded.
func (env *Env) buildLocked(ctx context.Context, t *catalog.Table, ix *catalog.Index) error {
	b := indexBuild{env: env, source: t, target: t, indexes: []*catalog.Index{ix}}
	if env.canLoad() {
		few, err := hasFewRows(ctx, env.Txn, t)
		if err != nil {
			return err
		}
		if b.ingest = !few; b.ingest {
			ids, keep, err := env.loadedIndexes(ctx, t, 1)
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
	return b.validateDeferrable(ctx)
}

func (env *Env) refuseIndexClauses(s *parser.CreateIndex) error {
	switch s.Method {
	case "btree":
	case "hash", "gin", "gist", "spgist", "brin":
		return env.at(pgerror.Unsupported("index method "+s.Method), s.Position)
	default:
		return pgerror.Newf(pgerror.UndefinedObject, "access method %q does not exist", s.Method)
	}
	return checkTablespace(s.Tablespace)
}

// findIndexedTable finds the table of CREATE INDEX.
func (env *Env) findIndexedTable(ctx context.Context, name parser.TableName) (*catalog.Table, error) {
	r, err := env.findRelation(ctx, name, false)
	if err != nil {
		return nil, err
	}
	t, ok := r.(*catalog.Table)
	if !ok {
		e := pgerror.Newf(pgerror.WrongObjectType, "cannot create index on relation %q", r.Head().Name)
		if _, view := r.(*catalog.View); view {
			e = e.WithDetail("This operation is not supported for views.")
		} else {
			e = e.WithDetail("This operation is not supported for sequences.")
		}
		return nil, e
	}
	return t, env.requireCreateInSchemaOf(ctx, t)
}

// newIndex returns the descriptor of a new index of t, which must be a clone. The index gets t's next index ID.
func (env *Env) newIndex(ctx context.Context, t *catalog.Table, s *parser.CreateIndex) (catalog.Index, error) {
	c, err := env.changeOf(ctx, t)
	if err != nil {
		return catalog.Index{}, err
	}
	ix := catalog.Index{Name: s.Name, Unique: s.Unique, NullsNotDistinct: s.NullsNotDistinct}
	if ix.Parameters, err = setParameters(nil, s.Options, indexParameters); err != nil {
		return ix, err
	}
	var names []string
	if s.Where != nil {
		column, err := c.predicate(ctx, s.Where)
		if err != nil {
			return ix, err
		}
		ix.Predicate = column.ID
	}
	for _, e := range s.Elements {
		column, err := c.indexColumn(ctx, &e)
		if err != nil {
			return ix, err
		}
		if err := env.requireIndexable(column); err != nil {
			return ix, err
		}
		if err := env.requireStorable(column.Name, column.Type); err != nil {
			return ix, err
		}
		if err := env.checkOperatorClass(e, column); err != nil {
			return ix, err
		}
		if e.NullsFirst != e.Descending {
			return ix, env.at(pgerror.Unsupported("an index with NULLS FIRST ascending or NULLS LAST descending"),
				e.Position)
		}
		name := column.Name
		if column.Computed != "" {
			name = bind.IndexExpressionName(e.Expression)
		}
		names = append(names, unusedName(names, name))
		key := catalog.IndexColumn{Column: column.ID, Descending: e.Descending, NullsFirst: e.NullsFirst}
		if column.Computed != "" {
			key.Name = names[len(names)-1]
		} else if t, _ := collated(column.Type, e.Collation); t != nil && t.Collation != column.Type.Collation {
			key.Collation = t.Collation.String()
		}
		if len(e.Class) > 0 && strings.HasSuffix(e.Class[len(e.Class)-1], "_pattern_ops") {
			key.Class = e.Class[len(e.Class)-1]
		}
		ix.Columns = append(ix.Columns, key)
	}
	if ix.Stored, err = c.includedColumns(s.Including); err != nil {
		return ix, err
	}
	if s.TableScopedName {
		if err := c.nameIndexInTable(ctx, &ix, s.Name); err != nil {
			return ix, err
		}
	} else if ix.Name == "" {
		if ix.Name, err = c.names.relation(
			ctx, t.Name, columnPart(append(names, s.Including...)), "idx", false,
		); err != nil {
			return ix, err
		}
	}
	return ix, c.assignIDs(ctx, &ix)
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
		if t, err := collated(column.Type, e.Collation); err != nil || t.CollatesLike(column.Type) {
			return column, err
		}
		e.Expression = &parser.ColumnReference{Position: parser.NoPosition, Names: []string{e.Column}}
	}
	if len(e.Collation) > 0 {
		e.Expression = &parser.Collate{Position: parser.NoPosition, Argument: e.Expression, Names: e.Collation}
	}
	return c.indexExpression(ctx, e.Expression)
}

// indexExpression adds the computed column for an index expression. A column name in parentheses yields that column.
func (c *tableChange) indexExpression(ctx context.Context, e parser.Expression) (*catalog.Column, error) {
	b, err := c.env.bindExpression(ctx, c.table, e, nil, "index expressions")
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
	b, err := c.env.bindExpression(ctx, c.table, e, types.Boolean, "index predicates")
	if err != nil {
		return nil, err
	}
	if err := requireIndexExpression(e, b, "predicate"); err != nil {
		return nil, err
	}
	return c.computedColumn(b), nil
}

// requireIndexExpression verifies that e, which is bound as b, can be an index's "expression" or "predicate".
func requireIndexExpression(e parser.Expression, b bound, part string) error {
	err := requireImmutable(b, part)
	visit(reflect.ValueOf(e), func(n any) {
		if r, ok := n.(*parser.ColumnReference); ok && err == nil && len(r.Names) > 0 &&
			slices.Contains(systemColumns, r.Names[len(r.Names)-1]) {
			err = pgerror.New(pgerror.FeatureNotSupported, "index creation on system columns is not supported")
		}
	})
	return err
}

func requireImmutable(b bound, part string) error {
	if plan.Volatility(b.scalar) != 'i' {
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
	c.env.describeComputed(t, column, b)
	return column
}

// describeComputed sets a computed column's stored text and readable name, using the current names of the table's
// columns.
func (env *Env) describeComputed(t *catalog.Table, column *catalog.Column, b bound) {
	column.Computed, column.Uses, column.Bare = b.text, b.columns, bind.IsBareCall(b.scalar)
	column.Name = bind.DeparsePretty(b.scalar, func(id plan.ColumnID) string {
		return quote(t.Column(catalog.ColumnID(id)).Name)
	})
	if !column.Bare {
		column.Name = "(" + column.Name + ")"
	}
}

// checkOperatorClass accepts a type's default operator class, and the classes that sort the same way in Cairn.
func (env *Env) checkOperatorClass(e parser.IndexElement, column *catalog.Column) error {
	if len(e.Class) == 0 {
		return nil
	}
	switch name := e.Class[len(e.Class)-1]; name {
	case column.Type.Name + "_ops":
		return nil
	case "text_pattern_ops", "varchar_pattern_ops", "bpchar_pattern_ops", "varchar_ops", "text_ops":
		if !types.CanCast(column.Type, types.Text, types.ImplicitCast) && column.Type.OID != types.Citext.OID {
			return pgerror.Newf(pgerror.DatatypeMismatch, "operator class %q does not accept data type %s",
				name, column.Type)
		}
		return nil
	default:
		return env.at(pgerror.Unsupported("operator class \""+name+"\""), e.Position)
	}
}

// createIndexOnline builds an index while other transactions read and write the table.
//
//	separate transaction:    add the index as DeleteOnly, with a held undo job; wait for older writers
//	separate transaction:    make it WriteOnly; wait again, after which all writers maintain it
//	separate transactions:   backfill the existing rows, chunk by chunk
//	statement's transaction: make it Public, and delete the job
func (env *Env) createIndexOnline(ctx context.Context, s *parser.CreateIndex, t *catalog.Table) error {
	id := t.ID
	if err := env.Catalog.DowngradeForOnlineChange(ctx, id); err != nil {
		return err
	}
	if err := env.registerIndexUses(ctx, s, id); err != nil {
		return err
	}
	var ix catalog.Index
	job := int64(0)
	release := func(ctx context.Context) {
		if job != 0 {
			env.Jobs.Release(ctx, job)
			job = 0
		}
	}
	env.Catalog.OnRollback(func(ctx context.Context) {
		if job != 0 {
			// Remove the index at once, because the statement may be retried. If this fails, the job removes it.
			_, _, _ = removeUnfinishedIndex(ctx, env.Manager, undoPayload{id, ix.ID})
		}
		release(ctx)
	})
	version, err := env.stepOnline(ctx, id, func(ctx context.Context, x *catalog.Transaction, n *catalog.Table) error {
		release(ctx) // releases the job of an earlier attempt
		var err error
		if ix, err = env.newIndex(ctx, n, s); err != nil {
			return err
		}
		ix.State = catalog.DeleteOnly
		if job, err = env.Jobs.CreateHeld(ctx, x.Txn(), undoJob, undoPayload{id, ix.ID}); err != nil {
			return err
		}
		ix.Job = job
		n.Indexes = append(n.Indexes, ix)
		return nil
	})
	if err != nil {
		return err
	}
	if err := env.backfillOnline(ctx, id, &ix, version); err != nil {
		return err
	}
	// From now on the transaction may read the index, so its timestamp must not be older than the entries.
	if err := env.Txn.MoveToPresent(ctx); err != nil {
		return err
	}
	err = env.Catalog.Amend(ctx, id, func(n *catalog.Table) error {
		return changeJobIndex(n, ix.ID, job, func(ix *catalog.Index) { ix.State, ix.Job = catalog.Public, 0 })
	})
	if err != nil {
		return err
	}
	env.Catalog.OnCommit(release)
	return env.Jobs.Finish(ctx, env.Txn, job)
}

// registerIndexUses is registerUses for the expressions of an index that is about to be built online. Writers evaluate
// them from the first step on, so the types that they name must keep their names from before that step. The table's
// other types are left alone, because the locks are held for as long as the build takes.
func (env *Env) registerIndexUses(ctx context.Context, s *parser.CreateIndex, table catalog.ID) error {
	t, err := env.cloneTable(ctx, table)
	if err != nil {
		return err
	}
	before := len(t.Columns)
	if _, err := env.newIndex(ctx, t, s); err != nil || len(t.Columns) == before {
		return err
	}
	expressions := &catalog.Table{Header: t.Header}
	for _, c := range t.Columns[before:] {
		expressions.Columns = append(expressions.Columns, c)
		for _, id := range c.Uses {
			expressions.Columns = append(expressions.Columns, catalog.Column{Type: t.Column(id).Type})
		}
	}
	if err := env.registerUses(ctx, expressions); err != nil {
		return err
	}
	return env.lockNestedTypes(ctx, expressions)
}

// lockNestedTypes extends lockTypeNames to the types inside those that r uses, whose labels can appear in a composite
// constant. Other schema changes find such a conflict when they commit, which is too late for an online build.
func (env *Env) lockNestedTypes(ctx context.Context, r catalog.Relation) error {
	all, err := env.Catalog.Newest().Types(ctx)
	if err != nil || env.typesAtStart == nil {
		return err
	}
	nested := map[catalog.ID]bool{}
	outer := slices.DeleteFunc(slices.Clone(all), func(t *catalog.Type) bool { return !usesType(r, t) })
	for ; len(outer) > 0; outer = outer[1:] {
		for _, t := range all {
			if !nested[t.ID] && usesType(outer[0], t) {
				nested[t.ID], outer = true, append(outer, t)
			}
		}
	}
	return env.Catalog.LockTypeNames(ctx, env.typesAtStart, func(t *catalog.Type) bool { return nested[t.ID] })
}

// backfillOnline takes an index that the given version of its table has added as DeleteOnly to WriteOnly, and writes
// the entries of the existing rows.
func (env *Env) backfillOnline(ctx context.Context, id catalog.ID, ix *catalog.Index, version catalog.Version) error {
	if err := env.Catalog.WaitForWriters(ctx, id, version); err != nil {
		return err
	}
	version, err := env.stepOnline(ctx, id, func(_ context.Context, _ *catalog.Transaction, n *catalog.Table) error {
		return changeJobIndex(n, ix.ID, ix.Job, func(ix *catalog.Index) { ix.State = catalog.WriteOnly })
	})
	if err != nil {
		return err
	}
	if err := env.Catalog.WaitForWriters(ctx, id, version); err != nil {
		return err
	}
	source, err := env.committedTable(ctx, id)
	if err != nil {
		return err
	}
	target := source.Index(ix.ID)
	if target == nil {
		return indexGone(ix.Name)
	}
	small, err := env.isSmall(ctx, source)
	if err != nil {
		return err
	}
	b := indexBuild{
		env: env, source: source, target: source, indexes: []*catalog.Index{target}, concurrent: true,
		separateTxns: true,
		ingest:       !small && !target.Unique && env.canLoad(),
	}
	return b.run(ctx)
}

// stepOnline changes a table in a separate transaction and returns the new version.
func (env *Env) stepOnline(
	ctx context.Context, id catalog.ID, change func(context.Context, *catalog.Transaction, *catalog.Table) error,
) (version catalog.Version, err error) {
	err = env.Manager.Run(ctx, "index step", env.Catalog.Names(),
		func(ctx context.Context, x *catalog.Transaction) error {
			t, err := x.Reload(ctx, id)
			if err != nil {
				return err
			}
			if t == nil {
				return pgerror.Newf(pgerror.UndefinedTable, "the table was dropped")
			}
			n := catalog.Clone(t)
			version = n.Version + 1
			return x.RunChange(ctx, func() error {
				if err := change(ctx, x, n); err != nil {
					return err
				}
				return x.WriteKeepingFence(ctx, n)
			})
		})
	return version, err
}

// changeJobIndex changes the index that belongs to a job. It fails if another transaction has dropped the index.
func changeJobIndex(t *catalog.Table, id catalog.IndexID, job int64, change func(*catalog.Index)) error {
	for i := range t.Indexes {
		if ix := &t.Indexes[i]; ix.ID == id && ix.Job == job {
			change(ix)
			return nil
		}
	}
	return indexGone("")
}

func indexGone(name string) error {
	return pgerror.Newf(pgerror.SerializationFailure, "the table was changed while index %q was built", name)
}

// committedTable reads the newest committed version of a table.
func (env *Env) committedTable(ctx context.Context, id catalog.ID) (t *catalog.Table, err error) {
	err = env.Manager.Run(ctx, "read table", env.Catalog.Names(),
		func(ctx context.Context, x *catalog.Transaction) error {
			t, err = x.Peek(ctx, id)
			if err == nil && t == nil {
				err = pgerror.New(pgerror.UndefinedTable, "the table was dropped")
			}
			return err
		})
	return t, err
}
