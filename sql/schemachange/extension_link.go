package schemachange

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// This file implements the two ways in which a user ties an object to an extension, so that it is dropped with it:
// ALTER EXTENSION … ADD, which also keeps it from being dropped or dumped by itself, and DEPENDS ON EXTENSION.

func linkTag(s *parser.LinkToExtension) string {
	switch {
	case s.Member:
		return "ALTER EXTENSION"
	case s.Trigger != "":
		return "ALTER TRIGGER"
	}
	return "ALTER " + kindName(s.Kind)
}

func (env *Env) linkToExtension(ctx context.Context, s *parser.LinkToExtension) error {
	if s.Extension == "plpgsql" {
		return pgerror.Unsupported("linking an object to the extension plpgsql")
	}
	holder, oid, err := env.objectToLink(ctx, s)
	if err != nil {
		return err
	}
	// DEPENDS ON requires no privilege on the extension.
	f, err := env.ownedExtension(ctx, s.Extension)
	if !s.Member && pgerror.Code(err) == pgerror.InsufficientPrivilege {
		f, err = env.installedExtension(ctx, s.Extension)
	}
	if err != nil {
		return err
	}
	f = catalog.Clone(f) // Writing it also makes the statement conflict with DROP EXTENSION.
	if s.Member {
		err = env.changeMembership(ctx, holder, f, s.Remove)
	} else {
		altered, link := *f.Extension, catalog.Address{Catalog: catalog.AddressOf(holder).Catalog, ID: oid}
		if s.Trigger != "" {
			link.Catalog = catalog.PgTrigger
		}
		altered.Linked = slices.DeleteFunc(slices.Clone(altered.Linked),
			func(l catalog.Address) bool { return l == link })
		if f.Extension = &altered; !s.Remove {
			altered.Linked = append(altered.Linked, link)
		}
	}
	if err != nil {
		return err
	}
	return env.catalog.Write(ctx, f)
}

// objectToLink finds the object of a statement, which the user must own. It returns its descriptor and its OID.
func (env *Env) objectToLink(ctx context.Context, s *parser.LinkToExtension) (catalog.Relation, catalog.ID, error) {
	var r catalog.Relation
	var err error
	switch k := s.Kind; {
	case s.Trigger != "":
		if r, err = env.existingRelation(ctx, s.Name); err != nil {
			return nil, 0, err
		}
		g := catalog.TriggersOf(r).All().Named(s.Trigger)
		if g == nil {
			return nil, 0, undefinedTrigger(r, s.Trigger)
		}
		return r, g.OID, env.requireTriggerOwner(r)
	case k == parser.ObjectIndex:
		t, ix, err := env.ownedIndex(ctx, s.Name)
		if err == nil && (ix.Constraint || ix.Parent != 0) {
			err = pgerror.Unsupported("DEPENDS ON EXTENSION for the index of a constraint or a partition")
		}
		if err != nil {
			return nil, 0, err
		}
		return t, ix.OID, nil
	case k.IsRoutine(), k.IsDefinition():
		r, err = env.ownedFunction(ctx, routineName{k, s.Name, s.Parameters})
	case k == parser.ObjectType, k == parser.ObjectDomain:
		r, err = env.typeToChange(ctx, s.Name)
	case k == parser.ObjectTable, k == parser.ObjectView, k == parser.ObjectSequence,
		k == parser.ObjectMaterializedView:
		if r, err = env.findRelation(ctx, s.Name, false); err == nil && kindOf(r) != k {
			err = wrongObject("%q is not a %s", s.Name.Name, strings.ToLower(kindName(k)))
		}
	default:
		err = pgerror.Unsupported("ALTER EXTENSION with a member of the kind " + kindName(k))
	}
	if err != nil {
		return nil, 0, err
	}
	return r, r.Head().ID, nil
}

// changeMembership adds an object to an extension, or removes it.
func (env *Env) changeMembership(ctx context.Context, r catalog.Relation, f *catalog.Function, remove bool) error {
	what, of := env.objects.describe(ctx, r), r.Head().MemberOf
	switch {
	case remove && of != f.ID:
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "%s is not a member of extension %q", what, f.Name)
	case remove:
		of = 0
	case of != 0:
		other, err := env.catalog.RelationByID(ctx, of)
		if other == nil {
			return cmp.Or(err, env.catalog.StaleDescriptorError(of))
		}
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "%s is already a member of extension %q", what,
			other.Head().Name)
	case r.SchemaOf() != f.Schema:
		// DROP SCHEMA and ALTER EXTENSION … SET SCHEMA treat an extension as lying in one schema.
		return pgerror.Unsupported("a member outside the schema of its extension")
	default:
		of = f.ID
	}
	return env.objects.amend(ctx, r, func(d catalog.Descriptor) error {
		d.Head().MemberOf = of
		return nil
	})
}
