package schemachange

import (
	"context"
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

// This file implements the two ways in which a user ties an object to an extension, so that it is dropped with it:
// ALTER EXTENSION … ADD, which also keeps it from being dropped or dumped by itself, and DEPENDS ON EXTENSION.

// neverMembers are the kinds of objects that ALTER EXTENSION can name, but that PostgreSQL refuses as members.
var neverMembers = []parser.ObjectKind{
	parser.ObjectDatabase, parser.ObjectExtension, parser.ObjectIndex, parser.ObjectPublication, parser.ObjectRole,
	parser.ObjectStatistics, parser.ObjectSubscription, parser.ObjectTablespace,
}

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
	if s.Member && slices.Contains(neverMembers, s.Kind) {
		return pgerror.New(pgerror.InvalidObjectDefinition, "cannot add an object of this type to an extension")
	}
	o, err := env.findOwned(ctx, s.ObjectName)
	if t, ok := o.holder.(*catalog.Type); ok && err == nil && t.Form == catalog.MultirangeForm {
		return pgerror.Unsupported("ALTER EXTENSION for a multirange type without its range type")
	}
	if err != nil {
		return err
	}
	if err := refuseRowType(o.holder); err != nil {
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
	case s.Member && catalog.AnnotationsOf(o.holder, o.Address).MemberOf == nil:
		return pgerror.Unsupported("ALTER EXTENSION with a member of the kind " + s.Kind.String())
	case s.Member:
		return env.changeMembership(ctx, o, f, s.Remove)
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

// changeMembership adds an object to an extension, or removes it. f is a clone.
func (env *Env) changeMembership(ctx context.Context, o object, f *catalog.Extension, remove bool) error {
	what := env.objects.describeAddress(ctx, o.holder, o.Address)
	of, configuration := *catalog.AnnotationsOf(o.holder, o.Address).MemberOf, f.ConfigurationIndex(o.ID)
	switch {
	case remove && of != f.ID:
		return notMember(what, f.Name)
	case !remove && of != 0:
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState, "%s is already a member of extension %q", what,
			env.objects.tableName(ctx, of))
	case o.ID == f.Schema:
		return pgerror.Newf(pgerror.ObjectNotInPrerequisiteState,
			"cannot add schema %q to extension %q because the schema contains the extension", o.name.Name.Name, f.Name)
	case o.isWhole() && o.IsBuiltIn():
		return pgerror.Unsupported("a system object as a member of an extension")
	case configuration >= 0:
		f.Configuration = slices.Delete(slices.Clone(f.Configuration), configuration, configuration+1)
		if err := env.catalog.Write(ctx, f); err != nil {
			return err
		}
	}
	err := env.objects.amend(ctx, o.holder, func(d catalog.Descriptor) error {
		memberOf := catalog.AnnotationsOf(d, o.Address).MemberOf
		*memberOf = f.ID
		if remove {
			*memberOf, d.Head().Initial = 0, nil
		} else if o.isWhole() {
			catalog.RecordInitialGrants(d, nil)
		}
		return nil
	})
	t, isType := o.holder.(*catalog.Type)
	if err != nil || !isType || t.Form != catalog.RangeForm {
		return err
	}
	multirange, err := env.catalog.RelationByID(ctx, t.Range.MultirangeID)
	if multirange == nil {
		if err != nil {
			return err
		}
		return env.catalog.StaleDescriptorError(t.ID)
	}
	return env.changeMembership(ctx, objectOf(multirange), f, remove)
}
