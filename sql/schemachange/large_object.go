package schemachange

import (
	"context"
	"slices"
	"strconv"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// lockLargeObject returns the large object whose OID a statement gives as a name, for a change of its metadata.
func (env *Env) lockLargeObject(ctx context.Context, name parser.TableName) (*catalog.LargeObject, error) {
	oid, err := strconv.ParseUint(name.Name, 10, 32)
	if err != nil {
		return nil, pgerror.Newf(pgerror.InvalidTextRepresentation, "invalid input syntax for type oid: %q", name.Name)
	}
	o, err := env.catalog.LargeObject(ctx, catalog.ID(oid), kvpb.LockNoKeyUpdate)
	if err == nil && o == nil {
		err = catalog.UndefinedLargeObject(catalog.ID(oid))
	}
	return o, err
}

// changeLargeObjectOwner runs ALTER LARGE OBJECT.
func (env *Env) changeLargeObjectOwner(ctx context.Context, name parser.TableName, owner string) error {
	o, err := env.lockLargeObject(ctx, name)
	switch {
	case err != nil || o.Owner == owner:
		return err
	case !env.auth.rights.Owns(o):
		return notPermitted("must be owner of large object %d", o.ID)
	case !env.auth.rights.Has(owner):
		return notPermitted("must be member of role %q", owner)
	}
	catalog.ChangeOwner(o, owner)
	return env.catalog.WriteLargeObject(ctx, o)
}

// commentOnLargeObject runs COMMENT ON LARGE OBJECT.
func (env *Env) commentOnLargeObject(ctx context.Context, s *parser.Comment) error {
	o, err := env.lockLargeObject(ctx, s.Table)
	if err != nil {
		return err
	}
	if !env.auth.rights.Owns(o) {
		return notPermitted("must be owner of large object %d", o.ID)
	}
	if d := env.catalog.CurrentDatabase(); !d.LargeObjectComments {
		d = catalog.Clone(d)
		d.LargeObjectComments = true
		if err := env.catalog.Write(ctx, d); err != nil {
			return err
		}
	}
	o.Comment = s.Text
	return env.catalog.WriteLargeObject(ctx, o)
}

// reassignLargeObjects is the part of REASSIGN OWNED for large objects.
func (env *Env) reassignLargeObjects(ctx context.Context, owners []string, to string) error {
	return env.catalog.EachLargeObject(ctx, env.catalog.CurrentDatabase().ID, false,
		func(o *catalog.LargeObject) error {
			if !slices.Contains(owners, o.Owner) {
				return nil
			}
			catalog.ChangeOwner(o, to)
			return env.catalog.WriteLargeObject(ctx, o)
		})
}

// dropOwnedLargeObjects is the part of DROP OWNED for large objects.
func (env *Env) dropOwnedLargeObjects(ctx context.Context, owners []string) error {
	database := env.catalog.CurrentDatabase().ID
	return env.catalog.EachLargeObject(ctx, database, false, func(o *catalog.LargeObject) error {
		if slices.Contains(owners, o.Owner) {
			return env.catalog.DropLargeObject(ctx, o)
		}
		if !slices.ContainsFunc(owners, o.Grants.Mentions) {
			return nil
		}
		if err := revokeAll(o, owners, database); err != nil {
			return err
		}
		return env.catalog.WriteLargeObject(ctx, o)
	})
}

// largeObjectsOfRole describes some of the large objects in a database that keep a role from being dropped.
func (env *Env) largeObjectsOfRole(ctx context.Context, database catalog.ID, role string) (lines []string, err error) {
	const mostLines = 100
	err = env.catalog.EachLargeObject(ctx, database, true, func(o *catalog.LargeObject) error {
		switch {
		case len(lines) == mostLines:
		case o.Owner == role:
			lines = append(lines, "owner of "+catalog.Describe(o))
		case o.Grants.Mentions(role):
			lines = append(lines, "privileges for "+catalog.Describe(o))
		}
		return nil
	})
	return lines, err
}
