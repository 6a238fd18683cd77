package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file keeps the users of a composite type, or of the row type of a table or view, correct when the type's fields
// change. Stored values list the fields by position, so adding or dropping a field rewrites the tables that hold values
// of the type, with their indexes. A change that would have to compute new field values is refused while any table
// holds the type, as in PostgreSQL.

// typeOf returns d if it is a type, its row type if it is a table or view, and otherwise nil.
func (env *Env) typeOf(ctx context.Context, d catalog.Relation) (*catalog.Type, error) {
	if catalog.HasRowType(d) {
		return catalog.RowTypeDescriptor(ctx, env.catalog, d)
	}
	t, _ := d.(*catalog.Type)
	return t, nil
}

// typeUse says that user has values of a type or names it in its stored SQL.
type typeUse struct {
	user catalog.Relation
	of   *catalog.Type
}

// usesOf returns the users of t and of all types that are built on t at any depth. The transaction fails at its commit
// if there are more by then.
func (env *Env) usesOf(
	ctx context.Context, t *catalog.Type, isBuiltOn func(*catalog.Type, catalog.ID) bool,
) (uses []typeUse, _ error) {
	seen, graph := map[catalog.ID]bool{t.ID: true}, env.catalog.Graph(ctx, nil)
	for pending := []*catalog.Type{t}; len(pending) > 0; pending = pending[1:] {
		t := pending[0]
		for _, user := range graph.UsersOf(t) {
			uses = append(uses, typeUse{user, t})
			outer, err := env.typeOf(ctx, user)
			if err != nil {
				return nil, err
			}
			if outer != nil && !seen[outer.ID] && isBuiltOn(outer, t.ID) {
				seen[outer.ID], pending = true, append(pending, outer)
			}
		}
	}
	return uses, graph.Rely()
}

// storedColumn returns the names of a table or index and of its column that stores values of the type, if the user is
// a table that has one.
func (u typeUse) storedColumn() (relation, column string, found bool) {
	t, ok := u.user.(*catalog.Table)
	if !ok || t.Foreign != nil {
		return "", "", false
	}
	for _, c := range t.StoredColumns() {
		if c.UsesType(u.of.ID) {
			return t.Name, c.Name, true
		}
	}
	for _, ix := range t.Indexes {
		for _, key := range ix.Columns {
			if t.Column(key.Column).UsesType(u.of.ID) {
				return ix.Name, key.Name, true
			}
		}
	}
	return "", "", false
}

// requireNoValues returns error 0A000 if a table or index has a column of type t, or of a type that contains t. The
// message is about the type altered.
func (env *Env) requireNoValues(ctx context.Context, t, altered *catalog.Type) error {
	// As in PostgreSQL, a domain also counts if only its default mentions the type.
	uses, err := env.usesOf(ctx, t, func(outer *catalog.Type, inner catalog.ID) bool {
		return outer.Contains(inner) || slices.ContainsFunc(outer.Default.References(), func(r catalog.Reference) bool {
			return r.Address == catalog.TypeAddress(inner) || r.Element == inner
		})
	})
	for _, u := range uses {
		if relation, column, found := u.storedColumn(); found {
			return typeInUse(altered, relation, column)
		}
	}
	return err
}

func typeInUse(t *catalog.Type, relation, column string) error {
	if t.Form == catalog.RowForm {
		return pgerror.Newf(pgerror.FeatureNotSupported,
			"cannot alter table %q because column \"%s.%s\" uses its row type", t.Name, relation, column)
	}
	return pgerror.Newf(pgerror.FeatureNotSupported, "cannot alter type %q because column \"%s.%s\" uses it",
		t.Name, relation, column)
}

func selfContained(t *catalog.Type) error {
	return pgerror.Newf(pgerror.InvalidTableDefinition, "composite type %s cannot be made a member of itself",
		t.SQLName())
}

// fieldChange is a change of a composite type, table or view that may affect the fields of its type.
type fieldChange struct {
	// old is the descriptor before the change, and changed is the clone that is about to be stored.
	old, changed catalog.Relation
	// fillsNew is set if existing rows get a default or a computed value for a new column.
	fillsNew bool
	// isDropped, which may be nil, reports whether the statement is about to drop a table, so that it is not rewritten.
	isDropped func(catalog.ID) bool
}

// changeFields checks that the users of a type allow a change, calls store to store it, and then adapts the users.
func (env *Env) changeFields(ctx context.Context, c fieldChange, store func() error) error {
	before, err := env.typeOf(ctx, c.old)
	if err != nil {
		return err
	}
	after, err := env.typeOf(ctx, c.changed)
	if err != nil {
		return err
	}
	diff := compareFields(before.T(), after.T())
	if !diff.reshaped && !diff.retyped {
		return store()
	}
	if after.ContainsItself() {
		return selfContained(after)
	}
	if c.fillsNew || diff.retyped {
		if err := env.requireNoValues(ctx, before, before); err != nil {
			return err
		}
	}
	uses, err := env.usesOf(ctx, before, (*catalog.Type).Contains)
	if err != nil {
		return err
	}
	if err := env.requireAdaptable(ctx, before, uses, diff); err != nil {
		return err
	}
	if !diff.reshaped {
		return store()
	}
	oldTypes := env.catalog.TypeSet()
	if err := store(); err != nil {
		return err
	}
	done := map[catalog.ID]bool{}
	for _, u := range uses {
		id := u.user.Head().ID
		if _, _, stores := u.storedColumn(); !stores || done[id] || (c.isDropped != nil && c.isDropped(id)) {
			continue
		}
		done[id] = true
		t, err := env.catalog.TableByID(ctx, id)
		if err == nil {
			err = env.rewriteValues(ctx, t, oldTypes)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// fieldDifference describes how the fields of two versions of a type differ, apart from their names.
type fieldDifference struct {
	retyped  bool
	reshaped bool // set if any field has been added, dropped or moved
}

func compareFields(before, after *types.T) (d fieldDifference) {
	for _, f := range before.Fields {
		i := slices.IndexFunc(after.Fields, func(g types.Field) bool { return g.ID == f.ID })
		d.retyped = d.retyped || (i >= 0 && catalog.StoredTypeOf(f.Type) != catalog.StoredTypeOf(after.Fields[i].Type))
	}
	d.reshaped = !slices.EqualFunc(before.Fields, after.Fields, func(f, g types.Field) bool { return f.ID == g.ID })
	return d
}

// requireAdaptable returns error 0A000 if a user has values of t that cannot follow a change to its fields.
func (env *Env) requireAdaptable(ctx context.Context, t *catalog.Type, uses []typeUse, diff fieldDifference) error {
	for _, u := range uses {
		if r, ok := u.user.(*catalog.Type); ok && r.Form == catalog.RangeForm {
			// A rewrite does not reach the bounds of a range.
			return pgerror.Newf(pgerror.FeatureNotSupported, "cannot alter type %q because range type %s uses it",
				t.Name, r.SQLName())
		}
		if p, ok := u.user.(*catalog.Table); ok &&
			p.IsPartitionedBy(func(c *catalog.Column) bool { return c.UsesType(u.of.ID) }) {
			// The bounds hold values of the type, and changed values could belong to other partitions.
			return pgerror.Newf(pgerror.FeatureNotSupported,
				"cannot alter type %q because the partition key of table %q uses it", t.Name, p.Name)
		}
		if diff.retyped && catalog.BuildsValuesOf(u.user, u.of) {
			return pgerror.Newf(pgerror.FeatureNotSupported,
				"cannot alter type %q because the definition of %s uses it", t.Name,
				env.objects.describe(ctx, u.user)).
				WithHint("Drop the view, default or constraint, and create it again after the change.")
		}
	}
	return nil
}

// rewriteValues rewrites a table whose rows were stored with oldTypes.
func (env *Env) rewriteValues(ctx context.Context, t *catalog.Table, oldTypes *catalog.TypeSet) error {
	if pending := env.session.HasPendingEvents; pending != nil && pending(t.ID) { // Their rows have the old fields.
		return pgerror.Unsupported("changing a type while a table that stores it has pending trigger events")
	}
	// A reservation would change the descriptor that the statement has already used to find the table.
	a, err := env.beginAlterationInTxn(ctx, t, lock.AccessExclusive)
	if err != nil {
		return err
	}
	for i := range a.table.Columns {
		c := &a.table.Columns[i]
		if c.Dropped || !c.Type.HasNamedRows() {
			continue
		}
		from, to := oldTypes.Current(c.Type), env.catalog.TypeSet().Current(c.Type)
		a.old.Columns[i].Type, c.Type = from, to
		if c.Computed != "" {
			continue // The rewrite evaluates index expressions again.
		}
		value := plan.InternalCall("conform", 'i', to, []plan.Scalar{&plan.Variable{ID: plan.ColumnID(c.ID), T: from}},
			func(_ *types.Context, row []types.Datum) (types.Datum, error) { return to.ConformValue(row[0]), nil })
		a.set = append(a.set, columnValue{column: c.ID, value: value})
	}
	a.rewrite, a.rewriteReason = true, a.rewriteReason|rewriteForType
	return a.finishAlteration(ctx)
}
