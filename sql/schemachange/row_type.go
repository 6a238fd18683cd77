package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/bind"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/plan"
	"github.com/cairndb/cairn/sql/types"
)

// This file keeps the users of a composite type, or of the row type of a table or view, correct when the type's fields
// change. Stored values and stored SQL both list the fields by position. Adding or dropping a field therefore rewrites
// the tables that hold values of the type, with their indexes, and the SQL that constructs such values. A change that
// would have to compute new field values is refused while any table holds the type, as in PostgreSQL.

// typeOf returns d if it is a type, its row type if it is a table or view, and otherwise nil.
func (env *Env) typeOf(ctx context.Context, d catalog.Relation) (*catalog.Type, error) {
	if catalog.HasRowType(d) {
		return catalog.RowTypeDescriptor(ctx, env.catalog, d)
	}
	t, _ := d.(*catalog.Type)
	return t, nil
}

// typeUse says that user has values of a type or names it in its stored SQL, or is listed as its dependent for another
// reason, as a view that reads a table is.
type typeUse struct {
	user catalog.Relation
	of   *catalog.Type
}

// usesOf returns the dependents of t and of all types that contain t at any depth. For a row type, the relation itself
// counts as a dependent, because its defaults and constraints can name the type.
func (env *Env) usesOf(ctx context.Context, t *catalog.Type) (uses []typeUse, _ error) {
	seen := map[catalog.ID]bool{t.ID: true}
	for pending := []*catalog.Type{t}; len(pending) > 0; pending = pending[1:] {
		t, ids := pending[0], pending[0].Dependents
		if t.Form == catalog.RowForm {
			ids = append(slices.Clip(ids), t.RelationID)
		}
		for _, id := range ids {
			user, err := env.catalog.Unlocked().RelationByID(ctx, id)
			if err != nil {
				return nil, err
			}
			if user == nil {
				continue
			}
			uses = append(uses, typeUse{user, t})
			outer, err := env.typeOf(ctx, user)
			if err != nil {
				return nil, err
			}
			if outer != nil && !seen[outer.ID] && outer.Contains(t.ID) {
				seen[outer.ID], pending = true, append(pending, outer)
			}
		}
	}
	return uses, nil
}

// isRowTypeUsed reports whether any object has values of a relation's row type or names it. It is false for a sequence.
func (env *Env) isRowTypeUsed(ctx context.Context, r catalog.Relation) (bool, error) {
	t, err := env.typeOf(ctx, r)
	if err != nil || t == nil {
		return false, err
	}
	uses, err := env.usesOf(ctx, t)
	return slices.ContainsFunc(uses, func(u typeUse) bool { return usesType(u.user, u.of) }), err
}

// typesWith returns the types as they will be once the changed clone of a type or relation is stored.
func (env *Env) typesWith(changed catalog.Relation) *catalog.TypeSet {
	return env.catalog.TypeSet().With(map[catalog.ID]catalog.Descriptor{changed.Head().ID: changed})
}

// storedColumn returns the names of a table or index and of its column that stores values of the type, if the user is
// a table that has one.
func (u typeUse) storedColumn() (relation, column string, found bool) {
	t, ok := u.user.(*catalog.Table)
	if !ok {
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
	uses, err := env.usesOf(ctx, t)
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

// fieldChange is a change of a composite type, table or view that may affect the fields of its type.
type fieldChange struct {
	// old is the descriptor before the change, and changed is the clone that is about to be stored.
	old, changed catalog.Relation
	// fillsNew is set if existing rows get a value other than NULL for a new column.
	fillsNew bool
	// renaming has the other adjustments that stored SQL needs, if any.
	renaming bind.Renaming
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
	if !diff.reshaped && len(diff.retyped) == 0 {
		return store()
	}
	if after.ContainsItself() {
		return pgerror.Newf(pgerror.InvalidTableDefinition, "composite type %s cannot be made a member of itself",
			after.SQLName())
	}
	if c.fillsNew || len(diff.retyped) > 0 {
		if err := env.requireNoValues(ctx, before, before); err != nil {
			return err
		}
	}
	uses, err := env.usesOf(ctx, before)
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
	if slices.ContainsFunc(uses, func(u typeUse) bool { return usesType(u.user, u.of) }) {
		c.renaming.Types = env.typesWith(c.changed)
	}
	if c.renaming.Types == nil && c.renaming.Layout == nil {
		return store()
	}
	if err := env.withRenaming(ctx, c.renaming, []catalog.Relation{c.changed}, store); err != nil {
		return err
	}
	return env.adaptContainers(ctx, c.changed.Head().ID, uses, oldTypes)
}

// fieldDifference describes how the fields of two versions of a type differ, apart from their names.
type fieldDifference struct {
	dropped, retyped []string
	added            bool
	reshaped         bool // set if any field has been added, dropped or moved
}

func compareFields(before, after *types.T) (d fieldDifference) {
	for _, f := range before.Fields {
		i := slices.IndexFunc(after.Fields, func(g types.Field) bool { return g.ID == f.ID })
		if i < 0 {
			d.dropped = append(d.dropped, f.Name)
		} else if catalog.StoredTypeOf(f.Type) != catalog.StoredTypeOf(after.Fields[i].Type) {
			d.retyped = append(d.retyped, f.Name)
		}
	}
	d.added = len(after.Fields) > len(before.Fields)-len(d.dropped)
	d.reshaped = !slices.EqualFunc(before.Fields, after.Fields, func(f, g types.Field) bool { return f.ID == g.ID })
	return d
}

// requireAdaptable returns error 0A000 if a change to the fields of t would break stored SQL, such as a view or a
// default, in a way that rewriting it cannot repair.
func (env *Env) requireAdaptable(ctx context.Context, t *catalog.Type, uses []typeUse, diff fieldDifference) error {
	// A list of column aliases for a function's result would still be accepted after these changes, but with another
	// meaning, and so would a constant.
	misleads := len(diff.retyped) > 0 || len(diff.dropped) > 0 && diff.added
	selectsChanged := func(text string) bool {
		return slices.ContainsFunc(slices.Concat(diff.dropped, diff.retyped), func(name string) bool {
			return catalog.IndexOfName(text, ")."+quote(name), 0) >= 0
		})
	}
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
		if u.of == t && !usesType(u.user, t) {
			continue // It only reads the table, so it depends on single columns.
		}
		broken := u.user
		if !slices.ContainsFunc(catalog.StoredSQLOf(u.user), func(s catalog.StoredSQL) bool {
			return selectsChanged(*s.Text) || misleads && catalog.MentionsType(*s.Text, u.of)
		}) {
			broken = nil
		}
		if f, ok := u.user.(*catalog.Function); ok && misleads {
			for i := 0; broken == nil && i < len(f.Dependents); i++ {
				var err error
				if broken, err = env.catalog.Unlocked().RelationByID(ctx, f.Dependents[i]); err != nil {
					return err
				}
			}
		}
		if broken != nil {
			return pgerror.Newf(pgerror.FeatureNotSupported,
				"cannot alter type %q because the definition of %s uses it", t.Name,
				env.objects.describe(ctx, broken)).
				WithHint("Drop the view, default or constraint, and create it again after the change.")
		}
	}
	return nil
}

// adaptContainers rewrites the tables that store values of a type whose fields have changed. uses are the uses of that
// type, changed is the ID of its descriptor or relation, and oldTypes has the types from before the change.
//
// It also writes a new version of the other types and views that contain the type. A concurrent transaction that begins
// to store one of those then conflicts with this one.
func (env *Env) adaptContainers(
	ctx context.Context, changed catalog.ID, uses []typeUse, oldTypes *catalog.TypeSet,
) error {
	done := map[catalog.ID]bool{}
	for _, u := range uses {
		id := u.user.Head().ID
		_, _, stores := u.storedColumn()
		if done[id] || !stores && (id == changed || u.user.Kind() == catalog.TableKind || !usesType(u.user, u.of)) {
			continue
		}
		done[id] = true
		now, err := env.catalog.RelationByID(ctx, id)
		switch {
		case err != nil:
		case now == nil || slices.ContainsFunc(now.Head().Dependents, func(d catalog.ID) bool {
			return !slices.Contains(u.user.Head().Dependents, d)
		}):
			err = env.catalog.StaleDescriptorError(id)
		case stores:
			err = env.rewriteValues(ctx, now.(*catalog.Table), oldTypes)
		default:
			err = env.catalog.Write(ctx, catalog.Clone(now))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// rewriteValues rewrites a table whose rows were stored with oldTypes.
func (env *Env) rewriteValues(ctx context.Context, t *catalog.Table, oldTypes *catalog.TypeSet) error {
	if pending := env.session.HasPendingEvents; pending != nil && pending(t.ID) { // Their rows have the old fields.
		return pgerror.Unsupported("changing a type while a table that stores it has pending trigger events")
	}
	a, err := env.beginAlteration(ctx, t, []parser.AlterCommand{{Kind: parser.AlterColumnType}})
	if err != nil {
		return err
	}
	if !slices.Equal(a.table.Dependents, t.Dependents) { // It has gained users while the statement waited for the lock.
		return env.catalog.StaleDescriptorError(t.ID)
	}
	for i := range a.table.Columns {
		c := &a.table.Columns[i]
		if c.Dropped || !c.Type.HasNamedRows() {
			continue
		}
		from, to := oldTypes.Current(c.Type), env.catalog.TypeSet().Current(c.Type)
		if a.old.Columns[i].Type, c.Type = from, to; c.Computed != "" {
			continue // The rewrite evaluates index expressions again.
		}
		value := plan.InternalCall("conform", 'i', to, []plan.Scalar{&plan.Variable{ID: plan.ColumnID(c.ID), T: from}},
			func(_ *types.Context, row []types.Datum) (types.Datum, error) { return to.ConformValue(row[0]), nil })
		a.set = append(a.set, columnValue{column: c.ID, value: value})
	}
	a.rewrite, a.rewriteReason = true, a.rewriteReason|rewriteForType
	return a.finishAlteration(ctx)
}
