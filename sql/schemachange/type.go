package schemachange

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

// newType starts the definition of a new type, and checks that its name is free.
func (env *Env) newType(ctx context.Context, name parser.TableName, form catalog.TypeForm) (*catalog.Type, error) {
	schema, err := env.creationSchema(ctx, name)
	if err != nil {
		return nil, err
	}
	if old, err := env.catalog.Type(ctx, catalog.Name{Schema: schema.Name, Object: name.Name}); err != nil {
		return nil, err
	} else if old != nil {
		return nil, pgerror.Newf(pgerror.DuplicateObject, "type %q already exists", name.Name)
	}
	t := &catalog.Type{
		Header: catalog.Header{Name: name.Name, Owner: env.auth.user}, Schema: schema.ID, SchemaName: schema.Name,
		Database: env.catalog.CurrentDatabase().ID, Form: form,
	}
	if t.ID, err = env.catalog.NewID(ctx); err != nil {
		return nil, err
	}
	t.ArrayID, err = env.catalog.NewID(ctx)
	return t, err
}

// findType finds a type or a domain.
func (env *Env) findType(ctx context.Context, n parser.ObjectName) (object, error) {
	t, err := env.catalog.Type(ctx, nameOf(n.Name))
	switch {
	case err != nil:
		return object{}, err
	case n.Name.Schema == "" && catalog.IsHiddenByBuiltInType(ctx, env.catalog, n.Name.Name):
	case t != nil && n.Kind == parser.ObjectDomain && t.Form != catalog.DomainForm:
		return object{}, wrongObject("%q is not a domain", display(n.Name))
	case t != nil:
		return objectOf(t), nil
	}
	if member, ok := types.MemberType(n.Name.Name); ok {
		_, visible, err := catalog.ExtensionPosition(ctx, env.catalog, member.OID.Extension(), n.Name.Schema)
		if visible || err != nil {
			return builtIn(catalog.PgType, member.OID), err
		}
	}
	if own, ok := types.ByName(n.Name.Name); ok && mayBeBuiltIn(n.Name) {
		return builtIn(catalog.PgType, own.OID), nil
	}
	return object{}, cmp.Or[error](env.requireSchemaOf(ctx, n.Name),
		pgerror.Newf(pgerror.UndefinedObject, "type %q does not exist", display(n.Name)))
}

// ownedType finds a type and checks that the user owns it.
func (env *Env) ownedType(ctx context.Context, name parser.TableName) (*catalog.Type, error) {
	return owned[*catalog.Type](ctx, env, parser.ObjectName{Kind: parser.ObjectType, Name: name})
}

// refuseRowType returns error 42809 for a row type, which changes only with its relation.
func refuseRowType(d catalog.Descriptor) error {
	if t, ok := d.(*catalog.Type); ok && t.Form == catalog.RowForm {
		return wrongObject("%s is a table's row type", t.SQLName()).WithHint("Use ALTER TABLE instead.")
	}
	return nil
}

func (env *Env) renameType(ctx context.Context, o object, s *parser.Rename) error {
	t := o.holder.(*catalog.Type)
	namesake, err := env.catalog.Type(ctx, catalog.Name{Schema: env.objects.schemaName(t.Schema), Object: s.NewName})
	switch {
	case err != nil:
		return err
	case namesake != nil && namesake.Form == catalog.CompositeForm && t.Form == catalog.CompositeForm:
		return pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", s.NewName)
	case s.NewName == t.Name && t.Form != catalog.RowForm:
		return duplicateOf(t)
	}
	return env.moveType(ctx, t, s.NewName, nil)
}

func (env *Env) setTypeSchema(ctx context.Context, o object, schema *catalog.Schema) error {
	return env.moveType(ctx, o.holder.(*catalog.Type), o.holder.Head().Name, schema)
}

func (env *Env) setTypeOwner(ctx context.Context, o object, owner string) error {
	if err := refuseRowType(o.holder); err != nil {
		return err
	}
	return env.setOwner(ctx, o, owner)
}

// moveType changes the name or schema of a type.
func (env *Env) moveType(ctx context.Context, t *catalog.Type, name string, schema *catalog.Schema) error {
	if err := refuseRowType(t); err != nil {
		return err
	}
	if t.Form == catalog.MultirangeForm || (t.Form == catalog.RangeForm && schema != nil) {
		return pgerror.Unsupported("renaming a multirange type, or moving a range or multirange type to another schema")
	}
	return env.storeTypeAs(ctx, t, name, schema)
}

// storeTypeAs is moveType for a caller that keeps a range type and its multirange type together.
func (env *Env) storeTypeAs(ctx context.Context, t *catalog.Type, name string, schema *catalog.Schema) error {
	n := catalog.Clone(t)
	n.Name = name
	if schema != nil {
		n.SchemaName, n.Schema = schema.Name, schema.ID
	}
	if err := env.requireNoMemberLike(ctx, n); err != nil {
		return err
	}
	return env.catalog.Write(ctx, n)
}
