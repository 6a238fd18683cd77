package schemachange

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// This file implements the two ways in which a user ties an object to an extension, so that it is dropped with it:
// ALTER EXTENSION … ADD, which also keeps it from being dropped or dumped by itself, and DEPENDS ON EXTENSION.

func linkTag(s *parser.LinkToExtension) string {
	if s.Member {
		return "ALTER EXTENSION"
	}
	return "ALTER " + s.Kind.String()
}

func (env *Env) linkToExtension(ctx context.Context, s *parser.LinkToExtension) error {
	if s.Extension == "plpgsql" {
		return pgerror.Unsupported("linking an object to the extension plpgsql")
	}
	o, err := env.findOwned(ctx, s.ObjectName)
	if err := cmp.Or(err, refuseRowType(o.holder)); err != nil {
		return err
	}
	extension, err := env.find(ctx, simpleName(parser.ObjectExtension, s.Extension))
	if err == nil && s.Member { // DEPENDS ON requires no privilege on the extension.
		err = env.requireOwnerOf(ctx, extension)
	}
	if err != nil {
		return err
	}
	f := catalog.Clone(extension.holder.(*catalog.Extension))
	t, _ := o.holder.(*catalog.Table)
	switch ix := t.IndexWithOID(o.ID); {
	case s.Member && (!o.isWhole() || o.schema == 0):
		return pgerror.Unsupported("ALTER EXTENSION with a member of the kind " + s.Kind.String())
	case s.Member:
		return env.changeMembership(ctx, o.holder.(catalog.Relation), f, s.Remove)
	case ix != nil && (ix.Constraint || ix.Parent != 0):
		return pgerror.Unsupported("DEPENDS ON EXTENSION for the index of a constraint or a partition")
	case keyTriggerNamed(o.holder, s.Part) != nil:
		return pgerror.Unsupported("DEPENDS ON EXTENSION for the trigger of a foreign key")
	}
	f.Linked = slices.DeleteFunc(slices.Clone(f.Linked), func(l catalog.Address) bool { return l == o.Address })
	if !s.Remove {
		f.Linked = append(f.Linked, o.Address)
	}
	return env.catalog.Write(ctx, f)
}

// changeMembership adds an object to an extension, or removes it.
func (env *Env) changeMembership(ctx context.Context, r catalog.Relation, f *catalog.Extension, remove bool) error {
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
