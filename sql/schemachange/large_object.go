package schemachange

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/cairndb/cairn/kv/kvpb"
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// findLargeObject finds the large object whose OID a statement gives as a name, and locks it for a change of its
// metadata.
func (env *Env) findLargeObject(ctx context.Context, n parser.ObjectName) (object, error) {
	oid, err := strconv.ParseUint(n.Name.Name, 10, 32)
	if err != nil {
		return object{}, pgerror.Newf(pgerror.InvalidTextRepresentation, "invalid input syntax for type oid: %q",
			n.Name.Name)
	}
	o, err := env.catalog.LargeObject(ctx, catalog.ID(oid), kvpb.LockNoKeyUpdate)
	if o == nil {
		return object{}, cmp.Or[error](err, catalog.UndefinedLargeObject(catalog.ID(oid)))
	}
	return objectOf(o), err
}

// lockLargeObjects locks the large objects of the current database that match, and calls change with the newest version
// of those that still do.
func (env *Env) lockLargeObjects(
	ctx context.Context, matches func(*catalog.LargeObject) bool, change func(*catalog.LargeObject) error,
) error {
	database := env.catalog.CurrentDatabase().ID
	return env.catalog.EachLargeObject(ctx, database, false, func(o *catalog.LargeObject) error {
		if !matches(o) {
			return nil
		}
		o, err := env.catalog.LargeObject(ctx, o.ID, kvpb.LockUpdate)
		if err != nil || o == nil || !matches(o) {
			return err
		}
		return change(o)
	})
}

// reassignLargeObjects is the part of REASSIGN OWNED for large objects.
func (env *Env) reassignLargeObjects(ctx context.Context, owners []string, to string) error {
	isOwned := func(o *catalog.LargeObject) bool { return slices.Contains(owners, o.Owner) }
	return env.lockLargeObjects(ctx, isOwned, func(o *catalog.LargeObject) error {
		catalog.ChangeOwner(o, to)
		return env.catalog.WriteLargeObject(ctx, o)
	})
}

// dropOwnedLargeObjects is the part of DROP OWNED for large objects.
func (env *Env) dropOwnedLargeObjects(ctx context.Context, owners []string) error {
	namesOwner := func(o *catalog.LargeObject) bool {
		return slices.Contains(owners, o.Owner) || slices.ContainsFunc(owners, o.Grants.Mentions)
	}
	return env.lockLargeObjects(ctx, namesOwner, func(o *catalog.LargeObject) error {
		if slices.Contains(owners, o.Owner) {
			return env.catalog.DropLargeObject(ctx, o)
		}
		if err := revokeAll(o, owners, o.Database); err != nil {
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
