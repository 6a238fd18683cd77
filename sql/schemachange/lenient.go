package schemachange

import (
	"cmp"
	"context"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/kv/version"
	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/mysqltypes"
)

func (env *Env) requireMySQLDialect() error {
	if !env.DB.Version().Active(version.MySQLDialect) {
		return pgerror.Unsupported("MySQL's dialect before all nodes are upgraded")
	}
	return nil
}

// runMySQLDDL runs the list of statements into which the parser has translated one MySQL DDL statement. Afterwards it
// resolves the foreign keys and views that were waiting for a table.
func (env *Env) runMySQLDDL(ctx context.Context, s *parser.DDLBatch) (string, error) {
	if err := env.requireMySQLDialect(); err != nil {
		return "", err
	}
	env.AutoCommit = env.AutoCommit && len(s.List) == 1
	tag := s.Tag
	for _, n := range s.List {
		creation, creates := n.(*parser.CreateTable)
		existed := false
		if creates && creation.IfNotExists {
			schema, err := env.relationSchema(ctx, creation.Name, creation.Temporary)
			if err != nil {
				return "", err
			}
			if existed, err = env.relationExists(ctx, schema, creation.Name.Name); err != nil {
				return "", err
			}
		}
		own, err := Execute(ctx, env, n)
		if err != nil || existed {
			return tag, err
		}
		if creates && creation.As != nil {
			tag = own
		}
		env.Txn.Step()
	}
	return tag, env.resolveDangling(ctx)
}

// recordUnresolvedKey records a foreign key whose referenced table does not exist, if foreign_key_checks is off. It
// reports whether it has done so.
func (a *alteration) recordUnresolvedKey(ctx context.Context, k *parser.Constraint) (bool, error) {
	if !k.Waivable || !a.env.WaiveKeys {
		return false, nil
	}
	if r, err := a.env.Catalog.Relation(ctx, nameOf(*k.References)); r != nil || err != nil {
		return false, err
	}
	a.table.UnresolvedKeys = append(a.table.UnresolvedKeys, catalog.UnresolvedForeignKey{
		Name: k.Name, Columns: k.Columns, Schema: cmp.Or(k.References.Schema, a.schema.Name), Table: k.References.Name,
		ReferencedColumns: k.ReferencedColumns, OnDelete: actions[k.OnDelete], OnUpdate: actions[k.OnUpdate],
	})
	a.env.notice(pgerror.SuccessfulCompletion, "the foreign key to %q has no effect until that table is created",
		k.References.Name)
	return true, nil
}

// unresolveForeignKey records a foreign key as unresolved because its referenced table is being dropped. It takes
// effect again when a table of that name is created. Both tables must be locked.
func (env *Env) unresolveForeignKey(ctx context.Context, f catalog.ForeignKey) error {
	referenced, err := env.Catalog.TableByID(ctx, f.ReferencedTable)
	if err != nil {
		return err
	}
	t, err := env.cloneTable(ctx, f.Table)
	if err != nil {
		return err
	}
	t.UnresolvedKeys = append(t.UnresolvedKeys, catalog.UnresolvedForeignKey{
		Name: f.Name, Columns: t.ColumnNames(f.Columns), Schema: env.schemaName(referenced.Schema),
		Table: referenced.Name, ReferencedColumns: referenced.ColumnNames(f.ReferencedColumns), OnDelete: f.OnDelete,
		OnUpdate: f.OnUpdate,
	})
	return env.Catalog.Write(ctx, t)
}

// orphanView keeps a view although a relation that it reads is being dropped, and marks it as Orphaned.
func (env *Env) orphanView(ctx context.Context, v *catalog.View, dropped catalog.ID) error {
	env.orphans = append(env.orphans, v.ID)
	n := catalog.Clone(v)
	n.Orphaned, n.DependsOn = true, slices.DeleteFunc(slices.Clone(n.DependsOn),
		func(id catalog.ID) bool { return id == dropped })
	return env.Catalog.Write(ctx, n)
}

// orphanViews marks the views that use a column as Orphaned, because the column is being changed or dropped.
func (a *alteration) orphanViews(ctx context.Context, column *catalog.Column) error {
	views, err := a.env.viewsUsing(ctx, a.table, column.ID)
	for _, v := range views {
		if r, _ := a.env.Catalog.RelationByID(ctx, v.ID); err == nil && kindOf(r) == parser.ObjectView {
			a.table.Dependents = slices.DeleteFunc(a.table.Dependents, func(id catalog.ID) bool { return id == v.ID })
			err = a.env.orphanView(ctx, v, a.table.ID)
		}
	}
	return err
}

// rebindOrphanedView makes an orphaned view usable again if its query can be bound.
func (env *Env) rebindOrphanedView(ctx context.Context, id catalog.ID) error {
	r, err := env.Catalog.RelationByID(ctx, id)
	if err != nil {
		return err
	}
	v := r.(*catalog.View)
	query, err := viewQuery(v)
	if err != nil {
		return err
	}
	bound, err := env.bindView(ctx, &parser.CreateView{Query: query})
	if code := pgerror.Code(err); err != nil && slices.Contains([]string{"0A", "3F", "42", "54"}, code[:2]) ||
		err == nil && len(bound.Columns) != len(v.Columns) {
		if slices.Contains(env.orphans, id) {
			env.notice(pgerror.SuccessfulCompletion,
				"view %q cannot be used until the tables and columns that it reads exist again, or it is replaced",
				v.Name)
		}
		return nil
	} else if err != nil {
		return err
	}
	n := catalog.Clone(v)
	for i := range n.Columns {
		n.Columns[i].Type, n.Columns[i].StoredType = bound.Columns[i].Type, catalog.StoredTypeOf(bound.Columns[i].Type)
	}
	n.Orphaned, n.DependsOn = false, bound.DependsOn
	if err := env.Catalog.Write(ctx, n); err != nil {
		return err
	}
	return env.addDependents(ctx, n, v.DependsOn)
}

// resolveDangling connects the user's unresolved foreign keys and orphaned views to the relations that now exist.
func (env *Env) resolveDangling(ctx context.Context) error {
	relations, err := env.Catalog.Newest().Relations(ctx)
	if err != nil {
		return err
	}
	for _, r := range relations {
		if v, ok := r.(*catalog.View); ok && v.Orphaned && env.requireOwner(v) == nil {
			if err := env.rebindOrphanedView(ctx, v.ID); err != nil {
				return err
			}
		}
		t, ok := r.(*catalog.Table)
		if !ok || len(t.UnresolvedKeys) == 0 || env.requireOwner(t) != nil {
			continue
		}
		for _, k := range t.UnresolvedKeys {
			if err := env.resolveForeignKey(ctx, t, k); err != nil {
				return err
			}
		}
	}
	return nil
}

// resolveForeignKey turns an unresolved foreign key into a real one if its referenced table exists. Like MySQL, it does
// not validate the existing rows.
func (env *Env) resolveForeignKey(ctx context.Context, t *catalog.Table, k catalog.UnresolvedForeignKey) error {
	referenced, err := env.Catalog.Relation(ctx, catalog.Name{Schema: k.Schema, Object: k.Table})
	if referenced == nil || err != nil {
		return err
	}
	if t.Owner != env.User {
		// The key must not borrow the privileges of the role that happens to run this statement.
		owner, err := env.Catalog.Rights(ctx, t.Owner)
		if err != nil || !owner.May(referenced, catalog.MayReference) {
			return err
		}
	}
	n, err := env.lockTable(ctx, t)
	if err != nil {
		return err
	}
	n.UnresolvedKeys = slices.DeleteFunc(n.UnresolvedKeys, func(o catalog.UnresolvedForeignKey) bool {
		return reflect.DeepEqual(o, k)
	})
	c, err := env.changeOf(ctx, n)
	if err != nil {
		return err
	}
	key := &parser.Constraint{
		Position: parser.NoPosition, Kind: parser.ForeignKey, Name: k.Name, Columns: k.Columns,
		ReferencedColumns: k.ReferencedColumns, Waivable: true,
		References: &parser.TableName{Position: parser.NoPosition, Schema: k.Schema, Name: k.Table},
	}
	for written, action := range actions {
		if action == k.OnDelete {
			key.OnDelete = written
		}
		if action == k.OnUpdate {
			key.OnUpdate = written
		}
	}
	if _, err := c.makeForeignKey(ctx, key); err != nil {
		return err
	}
	if err := env.Catalog.Write(ctx, n); err != nil {
		return err
	}
	return c.writeReferenced(ctx)
}

// skipsIndex reports whether an index with a table-local name need not be created, either because of IF NOT EXISTS or
// because an existing index already serves the foreign key that implies it. A duplicate name is an error.
func (env *Env) skipsIndex(t *catalog.Table, s *parser.CreateIndex) (bool, error) {
	serves := func(ix *catalog.Index) bool {
		return ix.Predicate == 0 && len(ix.Columns) >= len(s.Elements) &&
			slices.EqualFunc(ix.Columns[:len(s.Elements)], s.Elements,
				func(c catalog.IndexColumn, e parser.IndexElement) bool { return t.Column(c.Column).Name == e.Column })
	}
	switch {
	case s.IfNotCovered && slices.ContainsFunc(t.Keys(), serves):
		return true, nil
	case s.IfNotCovered || s.Name == "" ||
		t.KeyNamed(s.Name) == nil && !strings.EqualFold(s.Name, catalog.PrimaryKeyName):
		return false, nil
	case s.IfNotExists:
		env.notice(pgerror.DuplicateTable, "key %q already exists, skipping", s.Name)
		return true, nil
	}
	return false, duplicateKeyName(s.Name)
}

func duplicateKeyName(name string) error {
	return mysqltypes.Error(1061, pgerror.DuplicateTable, "Duplicate key name '%s'", name)
}

// nameIndexInTable gives an index its table-local name (Label), and derives from that a name that is unique in the
// schema.
func (c *tableChange) nameIndexInTable(ctx context.Context, ix *catalog.Index, wanted string) (err error) {
	if first := c.table.Column(ix.Columns[0].Column); wanted == "" && first.Computed == "" {
		wanted = first.Spelling()
	}
	wanted = cmp.Or(wanted, "functional_index")
	ix.Label = wanted
	for n := 2; c.table.KeyNamed(ix.Label) != nil || strings.EqualFold(ix.Label, catalog.PrimaryKeyName); n++ {
		ix.Label = wanted + "_" + strconv.Itoa(n)
	}
	ix.Name, err = c.names.relation(ctx, c.table.Name, strings.ToLower(ix.Label), "idx", false)
	return err
}

func (a *alteration) dropKey(ctx context.Context, c *parser.AlterCommand) error {
	t := a.table
	ix := t.KeyNamed(c.Name)
	switch {
	case ix == nil && c.IfExists:
		a.env.notice(pgerror.SuccessfulCompletion, "key %q of relation %q does not exist, skipping", c.Name, t.Name)
		return nil
	case ix == nil:
		return mysqltypes.Error(1091, pgerror.UndefinedObject, "Can't DROP '%s'; check that column/key exists", c.Name)
	case ix.Constraint:
		return a.dropConstraint(ctx, &parser.AlterCommand{Name: ix.Name})
	}
	if _, err := a.env.keysReferencing(ctx, t, ix, "index "+quote(c.Name), false); err != nil {
		return err
	}
	id := ix.ID
	a.clear.addIndex(t.ID, id)
	t.RemoveIndexes(func(o *catalog.Index) bool { return o.ID == id })
	return nil
}

func (a *alteration) renameKey(c *parser.AlterCommand) error {
	ix := a.table.KeyNamed(c.Name)
	if ix == nil || ix.Primary {
		return mysqltypes.Error(1176, pgerror.UndefinedObject, "Key '%s' doesn't exist in table '%s'",
			c.Name, a.table.Name)
	}
	if other := a.table.KeyNamed(c.NewName); other != nil && other != ix ||
		strings.EqualFold(c.NewName, catalog.PrimaryKeyName) {
		return duplicateKeyName(c.NewName)
	}
	ix.Label = c.NewName
	return nil
}

// shrinkIndexes adds, for each multi-column index on a column that is being dropped, a copy without that column. MySQL
// keeps such indexes, whereas PostgreSQL drops them.
func (a *alteration) shrinkIndexes(ctx context.Context, id catalog.ColumnID) error {
	t := a.table
	if t.Primary.IsKeyColumn(id) && len(t.Primary.Columns) > 1 {
		return pgerror.Unsupported("dropping one of the columns of a primary key").
			WithHint("Add DROP PRIMARY KEY and ADD PRIMARY KEY to the same statement.")
	}
	for _, ix := range slices.Clone(t.Indexes) {
		left := slices.DeleteFunc(slices.Clone(ix.Columns), func(c catalog.IndexColumn) bool { return c.Column == id })
		if len(left) == 0 || len(left) == len(ix.Columns) || ix.State != catalog.Public {
			continue
		}
		ix.Columns = left
		if err := a.assignIDs(ctx, &ix); err != nil {
			return err
		}
		t.Indexes, a.built = append(t.Indexes, ix), append(a.built, ix.ID)
	}
	return nil
}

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
		if err := a.orphanViews(ctx, column); err != nil {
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
		return a.env.Catalog.Write(ctx, q)
	}
	a.dropped = append(a.dropped, q)
	column.Identity, column.Default, column.OwnedSequence = catalog.NoIdentity, "", 0
	return nil
}

// sequenceOf returns a clone of the sequence that a column owns.
func (a *alteration) sequenceOf(ctx context.Context, column *catalog.Column) (*catalog.Sequence, error) {
	r, err := a.env.Catalog.RelationByID(ctx, column.OwnedSequence)
	if q, ok := r.(*catalog.Sequence); ok {
		return catalog.Clone(q), err
	}
	return nil, cmp.Or(err, error(pgerror.Newf(pgerror.Internal, "column %q has no sequence", column.Name)))
}

// nextAutoIncrement returns the smallest positive number that is larger than every value in a column.
func (a *alteration) nextAutoIncrement(ctx context.Context, column *catalog.Column) (int64, error) {
	query, err := postgres.Parse(
		"SELECT greatest(max(" + quote(column.Name) + ")::int8, 0) + 1 FROM " + quote(a.schema.Name) + "." +
			quote(a.table.Name),
	)
	if err != nil {
		return 0, err
	}
	rows, _, err := a.env.Internal(ctx, query[0].AST)
	if err != nil {
		return 0, err
	}
	return rows[0][0].I, nil
}

func (a *alteration) restartAutoIncrement(ctx context.Context, wanted int64) error {
	columns := a.table.VisibleColumns()
	i := slices.IndexFunc(columns, func(c *catalog.Column) bool { return c.OwnedSequence != 0 })
	if i < 0 {
		a.env.notice(pgerror.SuccessfulCompletion,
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
	return a.env.Catalog.Write(ctx, q)
}

// spellingOf returns the attributes that preserve the letter case of a query's column label in a view or new table, or
// nil if none are needed.
func spellingOf(name string, c plan.ResultColumn) *mysqltypes.Declaration {
	if c.Label == name || !strings.EqualFold(c.Label, name) {
		return nil
	}
	return &mysqltypes.Declaration{Spelling: c.Label}
}
