package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// Event triggers, publications and subscriptions are stored in the descriptor of their database.

// databasePart is one of those objects. name and owner point into the descriptor.
type databasePart struct {
	catalog.Address
	kind        parser.ObjectKind
	name, owner *string
}

func partsOf(d *catalog.Database) (parts []databasePart) {
	add := func(kind parser.ObjectKind, in catalog.Catalog, oid catalog.ID, name, owner *string) {
		parts = append(parts, databasePart{catalog.Address{Catalog: in, ID: oid}, kind, name, owner})
	}
	for i := range d.EventTriggers {
		g := &d.EventTriggers[i]
		add(parser.ObjectEventTrigger, catalog.PgEventTrigger, g.OID, &g.Name, &g.Owner)
	}
	for i := range d.Publications {
		p := &d.Publications[i]
		add(parser.ObjectPublication, catalog.PgPublication, p.OID, &p.Name, &p.Owner)
	}
	for i := range d.Subscriptions {
		b := &d.Subscriptions[i]
		add(parser.ObjectSubscription, catalog.PgSubscription, b.OID, &b.Name, &b.Owner)
	}
	return parts
}

// simpleName returns the name of an object that is not in a schema.
func simpleName(kind parser.ObjectKind, name string) parser.ObjectName {
	return parser.ObjectName{Kind: kind, Name: parser.TableName{Name: name}}
}

func (env *Env) findInDatabase(_ context.Context, n parser.ObjectName) (object, error) {
	database := env.catalog.CurrentDatabase()
	for _, p := range partsOf(database) {
		if p.kind == n.Kind && *p.name == n.Name.Name {
			return object{Address: p.Address, holder: database}, nil
		}
	}
	return object{}, pgerror.Newf(pgerror.UndefinedObject, "%s %q does not exist", noun(n.Kind), n.Name.Name)
}

// changePart changes an object in a clone of the current database, and stores that.
func (env *Env) changePart(ctx context.Context, o object, change func(databasePart)) error {
	database := catalog.Clone(env.catalog.CurrentDatabase())
	for _, p := range partsOf(database) {
		if p.Address != o.Address {
			continue
		}
		if change(p); p.kind == parser.ObjectSubscription {
			return env.writeSubscription(ctx, database, database.SubscriptionNamed(*p.name))
		}
	}
	return env.catalog.Write(ctx, database)
}

func (env *Env) renameInDatabase(ctx context.Context, o object, s *parser.Rename) error {
	if _, missing := env.findInDatabase(ctx, simpleName(s.Kind, s.NewName)); missing == nil {
		return pgerror.Newf(pgerror.DuplicateObject, "%s %q already exists", noun(s.Kind), s.NewName)
	}
	return env.changePart(ctx, o, func(p databasePart) { *p.name = s.NewName })
}

// setSuperuserOwner is objectKind.setOwner for the kinds that only a superuser may own.
func (env *Env) setSuperuserOwner(ctx context.Context, o object, owner string) error {
	rights, err := env.catalog.Rights(ctx, owner)
	if err != nil || owner == *catalog.AnnotationsOf(o.holder, o.Address).Owner {
		return err
	}
	if !rights.Superuser() || !env.auth.rights.Superuser() {
		return notPermitted("permission denied to change owner of %s %q", noun(o.name.Kind), o.name.Name.Name).
			WithHint("The owner of %s must be a superuser.", withArticle(o.name.Kind))
	}
	return env.changePart(ctx, o, func(p databasePart) { *p.owner = owner })
}

// disownParts is the part of REASSIGN OWNED for these objects or, if to is empty, that of DROP OWNED, which leaves the
// subscriptions.
func (env *Env) disownParts(ctx context.Context, owners []string, to string) (err error) {
	for _, p := range partsOf(env.catalog.CurrentDatabase()) {
		switch name := simpleName(p.kind, *p.name); {
		case err != nil || !slices.Contains(owners, *p.owner):
		case to != "":
			err = env.changeOwnerOf(ctx, &parser.AlterOwner{ObjectName: name, Owner: to})
		case p.kind != parser.ObjectSubscription:
			err = env.drop(ctx, parser.NewDrop(p.kind, false, name.Name))
		}
	}
	return err
}
