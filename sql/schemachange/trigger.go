package schemachange

import (
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/lock"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// This file changes and drops existing triggers. create_trigger.go creates them.

func duplicateTrigger(r catalog.Relation, name string) error {
	return pgerror.Newf(pgerror.DuplicateObject, "trigger %q for relation %q already exists", name, r.Head().Name)
}

func undefinedTrigger(r catalog.Descriptor, name string) error {
	return pgerror.Newf(pgerror.UndefinedObject, "trigger %q for table %q does not exist", name, r.Head().Name)
}

// lockForTriggers locks a table, and returns a clone of it or of a view, whose triggers the caller can change.
func (ds *descriptors) lockForTriggers(
	ctx context.Context, mode lock.Mode, r catalog.Relation,
) (catalog.Relation, error) {
	if t, ok := r.(*catalog.Table); ok {
		return ds.lockTableIn(ctx, mode, t)
	}
	return catalog.Clone(r), nil
}

// keyTriggerNamed returns the internal trigger of a foreign key that has a name, or nil.
func keyTriggerNamed(r catalog.Descriptor, name string) *catalog.KeyTrigger {
	if t, ok := r.(*catalog.Table); ok {
		for _, k := range t.KeyTriggers() {
			if k.Name == name {
				return &k
			}
		}
	}
	return nil
}

func triggerNamed(holder catalog.Descriptor, name string) (catalog.Address, error) {
	if k := keyTriggerNamed(holder, name); k != nil {
		return catalog.Address{Catalog: catalog.PgTrigger, ID: k.OID}, nil
	} else if g := catalog.TriggersOf(holder).All().Named(name); g != nil {
		return catalog.Address{Catalog: catalog.PgTrigger, ID: g.OID}, nil
	}
	return catalog.Address{}, undefinedTrigger(holder, name)
}

func (env *Env) dropTriggers(ctx context.Context, s *parser.Drop, objects []object) error {
	for _, o := range objects {
		if k := keyTriggerNamed(o.holder, o.name.Part); k != nil {
			key, graph := catalog.ConstraintAddress(k.Key.OID), env.catalog.Graph(ctx, nil)
			return requiredBy(env.objects.describeAddress(ctx, o.holder, o.Address),
				env.objects.describeAddress(ctx, graph.Holder(key), key))
		}
	}
	return env.dropWithDependents(ctx, s, objects)
}

func (env *Env) renameTrigger(ctx context.Context, o object, s *parser.Rename) (err error) {
	r := o.holder.(catalog.Relation)
	if kind := kindOf(r); kind != parser.ObjectTable && kind != parser.ObjectView {
		return cannotHaveTriggers(r)
	}
	if r, err = env.objects.lockForTriggers(ctx, lock.AccessExclusive, r); err != nil {
		return err
	}
	triggers := catalog.TriggersOf(r)
	g := triggers.Named(s.Part)
	switch {
	case keyTriggerNamed(r, s.Part) != nil:
		return pgerror.Unsupported("renaming the trigger of a foreign key")
	case g == nil:
		return undefinedTrigger(r, s.Part)
	case g.Parent != 0:
		return pgerror.Newf(pgerror.FeatureNotSupported, "cannot rename trigger %q on table %q", s.Part, r.Head().Name).
			WithHint("Rename the trigger on the partitioned table %q instead.",
				env.objects.tableName(ctx, r.(*catalog.Table).Parents[0]))
	case s.NewName != s.Part && triggers.Named(s.NewName) != nil:
		return duplicateTrigger(r, s.NewName)
	}
	if err := env.objects.editTriggerCopies(ctx, r, g.OID, func(t *catalog.Table, copied catalog.Trigger) error {
		if s.NewName != s.Part && t.Triggers.Named(s.NewName) != nil {
			return duplicateTrigger(t, s.NewName)
		}
		copied.Name = s.NewName
		t.Triggers.Put(copied)
		return nil
	}); err != nil {
		return err
	}
	g.Name = s.NewName
	triggers.Put(*g)
	return env.catalog.Write(ctx, r)
}

// firings maps the subcommands of ALTER TABLE that enable and disable triggers to the states that they set.
var firings = map[parser.AlterCommandKind]catalog.Firing{
	parser.EnableTrigger: catalog.FiresOnOrigin, parser.DisableTrigger: catalog.FiresNever,
	parser.EnableReplicaTrigger: catalog.FiresOnReplica, parser.EnableAlwaysTrigger: catalog.FiresAlways,
}

// setFiring runs one of the subcommands in firings. Only a superuser may change the triggers of foreign keys.
func (a *alteration) setFiring(c *parser.AlterCommand) error {
	t, found := a.table, false
	for _, k := range t.KeyTriggers() {
		if c.UserTriggers || (c.Name != "" && c.Name != k.Name) {
			continue
		}
		if !a.env.auth.rights.Superuser() {
			return pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied: %q is a system trigger", k.Name)
		}
		*k.Firing, found = firings[c.Kind], true
	}
	for i := range t.Triggers {
		if g := &t.Triggers[i]; c.Name == "" || c.Name == g.Name {
			g.Firing, found = firings[c.Kind], true
		}
	}
	if !found && c.Name != "" {
		return undefinedTrigger(t, c.Name)
	}
	return nil
}
