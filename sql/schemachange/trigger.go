package schemachange

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// This file changes and drops existing triggers. create_trigger.go creates them.

func duplicateTrigger(r catalog.Relation, name string) error {
	return pgerror.Newf(pgerror.DuplicateObject, "trigger %q for relation %q already exists", name, r.Head().Name)
}

func undefinedTrigger(r catalog.Relation, name string) error {
	return pgerror.Newf(pgerror.UndefinedObject, "trigger %q for table %q does not exist", name, r.Head().Name)
}

// existingRelation is like findRelation, but checks no privilege.
func (env *Env) existingRelation(ctx context.Context, name parser.TableName) (catalog.Relation, error) {
	r, err := env.catalog.Relation(ctx, nameOf(name))
	if err != nil || r != nil {
		return r, err
	}
	return env.findRelation(ctx, name, false)
}

// lockForTriggers locks a table, and returns a clone of it or of a view, whose triggers the caller can change.
func (ds *descriptors) lockForTriggers(
	ctx context.Context, mode catalog.TableMode, r catalog.Relation,
) (catalog.Relation, error) {
	if t, ok := r.(*catalog.Table); ok {
		return ds.lockTableIn(ctx, mode, t)
	}
	return catalog.Clone(r), nil
}

// keyTriggerNamed returns the internal trigger of a foreign key that has a name, or nil.
func keyTriggerNamed(r catalog.Relation, name string) *catalog.KeyTrigger {
	if t, ok := r.(*catalog.Table); ok {
		for _, k := range t.KeyTriggers() {
			if k.Name == name {
				return &k
			}
		}
	}
	return nil
}

// renameTrigger runs ALTER TRIGGER … RENAME TO.
func (env *Env) renameTrigger(ctx context.Context, s *parser.RenameTrigger) error {
	r, err := env.findRelation(ctx, s.Table, false)
	if err != nil {
		return err
	}
	if kind := kindOf(r); kind != parser.ObjectTable && kind != parser.ObjectView {
		return cannotHaveTriggers(r)
	}
	if r, err = env.objects.lockForTriggers(ctx, catalog.AccessExclusive, r); err != nil {
		return err
	}
	triggers := catalog.TriggersOf(r)
	g := triggers.Named(s.Name)
	switch {
	case keyTriggerNamed(r, s.Name) != nil:
		return pgerror.Unsupported("renaming the trigger of a foreign key")
	case g == nil:
		return undefinedTrigger(r, s.Name)
	case g.Parent != 0:
		return pgerror.Newf(pgerror.FeatureNotSupported, "cannot rename trigger %q on table %q", s.Name, r.Head().Name).
			WithHint("Rename the trigger on the partitioned table %q instead.",
				env.objects.tableName(ctx, r.(*catalog.Table).Parents[0]))
	case s.NewName != s.Name && triggers.Named(s.NewName) != nil:
		return duplicateTrigger(r, s.NewName)
	}
	if err := env.objects.editTriggerCopies(ctx, r, g.OID, func(t *catalog.Table, copied catalog.Trigger) error {
		if s.NewName != s.Name && t.Triggers.Named(s.NewName) != nil {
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

// relationOfDroppedPart finds the relation of DROP TRIGGER or DROP RULE. It returns nil if IF EXISTS applies.
func (env *Env) relationOfDroppedPart(
	ctx context.Context, name parser.TableName, ifExists bool,
) (catalog.Relation, error) {
	r, err := env.existingRelation(ctx, name)
	switch code := pgerror.Code(err); {
	case ifExists && code == pgerror.InvalidSchemaName:
		env.report.notice(pgerror.SuccessfulCompletion, "schema %q does not exist, skipping", name.Schema)
		return nil, nil
	case ifExists && code == pgerror.UndefinedTable:
		env.report.notice(pgerror.SuccessfulCompletion, "relation %q does not exist, skipping", display(name))
		return nil, nil
	}
	return r, err
}

// dropTrigger runs DROP TRIGGER.
func (env *Env) dropTrigger(ctx context.Context, s *parser.DropTrigger) error {
	r, err := env.relationOfDroppedPart(ctx, s.Table, s.IfExists)
	if err != nil || r == nil {
		return err
	}
	if k := keyTriggerNamed(r, s.Name); k != nil {
		referencing, err := env.catalog.TableByID(ctx, k.Key.Table)
		if err != nil {
			return err
		}
		return requiredBy(env.objects.describeTrigger(ctx, r, s.Name),
			"constraint "+quote(k.Key.Name)+" on "+env.objects.describe(ctx, referencing))
	}
	g := catalog.TriggersOf(r).All().Named(s.Name)
	switch {
	case g == nil && s.IfExists:
		env.report.notice(pgerror.SuccessfulCompletion, "trigger %q for relation %q does not exist, skipping", s.Name,
			display(s.Table))
		return nil
	case g == nil:
		return undefinedTrigger(r, s.Name)
	}
	if err := cmp.Or(env.requireTriggerOwner(r), env.requireOwnTrigger(ctx, r, g)); err != nil {
		return err
	}
	return env.objects.removePart(ctx, partID{r.Head().ID, g.OID})
}

// requiredBy returns the error for dropping an object that is a part of another.
func requiredBy(part, whole string) error {
	return pgerror.Newf(pgerror.DependentObjectsStillExist, "cannot drop %s because %s requires it", part, whole).
		WithHint("You can drop %s instead.", whole)
}

func (env *Env) requireTriggerOwner(r catalog.Relation) error {
	if !env.auth.rights.Owns(r) {
		return pgerror.Newf(pgerror.InsufficientPrivilege, "must be owner of relation %s", r.Head().Name)
	}
	return nil
}

// commentOnTrigger runs COMMENT ON TRIGGER.
func (env *Env) commentOnTrigger(ctx context.Context, s *parser.CommentOnTrigger) error {
	r, err := env.existingRelation(ctx, s.Table)
	if err != nil {
		return err
	}
	if catalog.TriggersOf(r).All().Named(s.Name) == nil {
		return undefinedTrigger(r, s.Name)
	}
	if err := env.requireTriggerOwner(r); err != nil {
		return err
	}
	return env.objects.amend(ctx, r, func(d catalog.Descriptor) error {
		g := catalog.TriggersOf(d).Named(s.Name)
		if g == nil {
			return undefinedTrigger(r, s.Name)
		}
		g.Comment = s.Text
		return nil
	})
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
		if c.UserTriggers || c.Name != "" && c.Name != k.Name {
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

// partID identifies a trigger or a rule. Their OIDs come from one counter.
type partID struct{ relation, oid catalog.ID }

func (ds *descriptors) describeTrigger(ctx context.Context, r catalog.Relation, name string) string {
	return "trigger " + name + " on " + ds.describe(ctx, r)
}

// removePart drops a trigger or a rule, unless it or its relation has been dropped already.
func (ds *descriptors) removePart(ctx context.Context, id partID) error {
	r, err := ds.catalog.RelationByID(ctx, id.relation)
	if err != nil || r == nil {
		return err
	}
	if r, err = ds.lockForTriggers(ctx, catalog.AccessExclusive, r); err != nil {
		return err
	}
	if err := ds.editTriggerCopies(ctx, r, id.oid, func(t *catalog.Table, copied catalog.Trigger) error {
		t.Triggers.Remove(copied.OID)
		return nil
	}); err != nil {
		return err
	}
	catalog.TriggersOf(r).Remove(id.oid)
	catalog.RulesOf(r).Remove(id.oid)
	return ds.catalog.Write(ctx, r)
}
