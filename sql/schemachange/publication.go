package schemachange

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// This file defines publications, which are part of their database's descriptor, and their tables and schemas.

// createPublication runs CREATE PUBLICATION.
func (env *Env) createPublication(ctx context.Context, s *parser.CreatePublication) (err error) {
	database := catalog.Clone(env.catalog.CurrentDatabase())
	if err := env.auth.rights.Require(database, catalog.MayCreate); err != nil {
		return err
	}
	switch superuser := env.auth.rights.Superuser(); {
	case s.AllTables && !superuser:
		return notPermitted("must be superuser to create FOR ALL TABLES publication")
	case listsSchema(s.Objects) && !superuser:
		return notPermitted("must be superuser to create FOR TABLES IN SCHEMA publication")
	case database.PublicationNamed(s.Name) != nil:
		return duplicatePublication(s.Name)
	}
	p := catalog.Publication{
		Name: s.Name, Owner: env.auth.user, AllTables: s.AllTables,
		Insert: true, Update: true, Delete: true, Truncate: true,
	}
	if err := setPublicationOptions(&p, s.Options); err != nil {
		return err
	}
	if p.OID, err = env.catalog.NewID(ctx); err != nil {
		return err
	}
	database.Publications = append(database.Publications, p)
	if err := env.catalog.Write(ctx, database); err != nil {
		return err
	}
	return env.changePublished(ctx, &p, "ADD", s.Objects)
}

func listsSchema(objects []parser.PublishedObject) bool {
	return slices.ContainsFunc(objects, func(o parser.PublishedObject) bool { return o.IsSchema })
}

func duplicatePublication(name string) error {
	return pgerror.Newf(pgerror.DuplicateObject, "publication %q already exists", name)
}

func setPublicationOptions(p *catalog.Publication, options []parser.Option) error {
	for i, o := range options {
		if slices.ContainsFunc(options[:i], func(earlier parser.Option) bool { return earlier.Name == o.Name }) {
			return pgerror.New(pgerror.Syntax, "conflicting or redundant options")
		}
		switch value := strings.ToLower(o.Value); o.Name {
		case "publish_via_partition_root":
			viaRoot, err := o.Boolean()
			if err != nil {
				return err
			}
			p.ViaRoot = viaRoot
		case "publish":
			if !o.HasValue {
				return pgerror.New(pgerror.Syntax, "publish requires a parameter")
			}
			p.Insert, p.Update, p.Delete, p.Truncate = false, false, false, false
			flags := map[string]*bool{
				"insert": &p.Insert, "update": &p.Update, "delete": &p.Delete, "truncate": &p.Truncate,
			}
			for _, action := range strings.FieldsFunc(value, func(r rune) bool { return r == ',' || r == ' ' }) {
				if flags[action] == nil {
					return pgerror.Newf(pgerror.Syntax, "unrecognized value for publication option \"publish\": %q",
						action)
				}
				*flags[action] = true
			}
		case "publish_generated_columns":
			if value != "none" {
				return pgerror.Unsupported("publishing generated columns")
			}
		default:
			return pgerror.Newf(pgerror.Syntax, "unrecognized publication parameter: %q", o.Name)
		}
	}
	return nil
}

// changePublication applies change to a publication that the user owns, in a clone of the database, and stores it.
func (env *Env) changePublication(
	ctx context.Context, name string, change func(*catalog.Database, *catalog.Publication) error,
) error {
	if _, err := env.findOwned(ctx, simpleName(parser.ObjectPublication, name)); err != nil {
		return err
	}
	database := catalog.Clone(env.catalog.CurrentDatabase())
	if err := change(database, database.PublicationNamed(name)); err != nil {
		return err
	}
	return env.catalog.Write(ctx, database)
}

// alterPublication runs ALTER PUBLICATION.
func (env *Env) alterPublication(ctx context.Context, s *parser.AlterPublication) error {
	return env.changePublication(ctx, s.Name, func(database *catalog.Database, p *catalog.Publication) error {
		switch {
		case s.Action == "":
			if err := setPublicationOptions(p, s.Options); err != nil {
				return err
			}
			return env.checkMembers(ctx, p)
		case s.Action != "DROP" && listsSchema(s.Objects) && !env.auth.rights.Superuser():
			return notPermitted("must be superuser to add or set schemas")
		case p.AllTables:
			kind := "Tables"
			if listsSchema(s.Objects) {
				kind = "Schemas"
			}
			return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "publication %q is defined as FOR ALL TABLES",
				p.Name).WithDetail("%s cannot be added to or dropped from FOR ALL TABLES publications.", kind)
		}
		return env.changePublished(ctx, p, s.Action, s.Objects)
	})
}

func (env *Env) setPublicationOwner(ctx context.Context, o object, owner string) error {
	database := o.holder.(*catalog.Database)
	p := database.PublicationNamed(o.name.Name.Name)
	if owner == p.Owner {
		return nil
	}
	if !env.auth.rights.Superuser() {
		if !env.auth.rights.Has(owner) {
			return notPermitted("must be member of role %q", owner)
		}
		rights, err := env.catalog.Rights(ctx, owner)
		if err != nil {
			return err
		}
		if err := rights.Require(database, catalog.MayCreate); err != nil {
			return err
		}
		members, err := env.membersOf(ctx, p)
		if err != nil {
			return err
		}
		if (p.AllTables || len(catalog.Only[*catalog.Schema](members)) > 0) && !rights.Superuser() {
			kind := "TABLES IN SCHEMA"
			if p.AllTables {
				kind = "ALL TABLES"
			}
			return notPermitted("permission denied to change owner of publication %q", p.Name).
				WithHint("The owner of a FOR %s publication must be a superuser.", kind)
		}
	}
	return env.storeOwner(ctx, o, owner)
}

func (env *Env) dropPublications(ctx context.Context, _ *parser.Drop, objects []object) (err error) {
	for i := 0; i < len(objects) && err == nil; i++ {
		name := objects[i].name.Name.Name
		err = env.changePublication(ctx, name, func(database *catalog.Database, p *catalog.Publication) error {
			err := env.changePublished(ctx, p, "SET", nil)
			catalog.RemovePart(database, objects[i].Address)
			return err
		})
	}
	return err
}
