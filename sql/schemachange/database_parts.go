package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// This file has what the parts of a database have in common. They are the objects that have an owner but no schema,
// such as publications.

// kindOfPart returns the kind by which statements name a part of a database.
func kindOfPart(p catalog.Part) parser.ObjectKind {
	for kind, k := range objectKinds {
		if k.inDatabase == p.Catalog {
			return kind
		}
	}
	panic("schemachange: objectKinds has no entry for the kind " + p.Noun)
}

// simpleName returns the name of an object that is not in a schema.
func simpleName(kind parser.ObjectKind, name string) parser.ObjectName {
	return parser.ObjectName{Kind: kind, Name: parser.TableName{Name: name}}
}

func (env *Env) findInDatabase(_ context.Context, n parser.ObjectName) (object, error) {
	database := env.catalog.CurrentDatabase()
	for p := range catalog.Parts(database) {
		if p.Catalog == objectKinds[n.Kind].inDatabase && *p.Name == n.Name.Name {
			return object{Address: p.Address, holder: database}, nil
		}
	}
	return object{}, pgerror.Newf(pgerror.UndefinedObject, "%s %q does not exist", noun(n.Kind), n.Name.Name)
}

// changePart changes an object in a clone of the current database, and stores that.
func (env *Env) changePart(ctx context.Context, o object, change func(catalog.Part)) error {
	database := catalog.Clone(env.catalog.CurrentDatabase())
	if p, ok := catalog.PartAt(database, o.Address); ok {
		change(p)
		if p.Catalog == catalog.PgSubscription {
			return env.writeSubscription(ctx, database, database.SubscriptionNamed(*p.Name))
		}
	}
	return env.catalog.Write(ctx, database)
}

func (env *Env) renameInDatabase(ctx context.Context, o object, s *parser.Rename) error {
	if _, missing := env.findInDatabase(ctx, simpleName(s.Kind, s.NewName)); missing == nil {
		return pgerror.Newf(pgerror.DuplicateObject, "%s %q already exists", noun(s.Kind), s.NewName)
	}
	return env.changePart(ctx, o, func(p catalog.Part) { *p.Name = s.NewName })
}

// setSuperuserOwner is objectKind.setOwner for the kinds that only a superuser may own.
func (env *Env) setSuperuserOwner(ctx context.Context, o object, owner string) error {
	rights, err := env.catalog.Rights(ctx, owner)
	if err != nil || owner == *catalog.AnnotationsOf(o.holder, o.Address).Owner {
		return err
	}
	if o.name.Kind == parser.ObjectSubscription && !rights.Superuser() {
		return errSubscriptionOwner()
	}
	if !rights.Superuser() || !env.auth.rights.Superuser() {
		return notPermitted("permission denied to change owner of %s %q", noun(o.name.Kind), o.name.Name.Name).
			WithHint("The owner of %s must be a superuser.", withArticle(o.name.Kind))
	}
	return env.changePart(ctx, o, func(p catalog.Part) { *p.Owner = owner })
}

// disownParts is the part of REASSIGN OWNED for these objects or, if to is empty, that of DROP OWNED, which leaves the
// subscriptions.
func (env *Env) disownParts(ctx context.Context, owners []string, to string) (err error) {
	for p := range catalog.Parts(env.catalog.CurrentDatabase()) {
		switch name := simpleName(kindOfPart(p), *p.Name); {
		case err != nil || !slices.Contains(owners, *p.Owner):
		case to != "":
			err = env.changeOwnerOf(ctx, &parser.AlterOwner{ObjectName: name, Owner: to})
		case name.Kind != parser.ObjectSubscription:
			err = env.drop(ctx, parser.NewDrop(name.Kind, false, name.Name))
		}
	}
	return err
}
