package schemachange

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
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

// createType stores a new type and registers its dependencies.
func (env *Env) createType(ctx context.Context, t *catalog.Type) error {
	return env.create(ctx, t)
}

func (env *Env) setTypeSchema(ctx context.Context, s *parser.SetSchema) error {
	t, err := env.typeToChange(ctx, s.Table)
	if err != nil {
		return err
	}
	schema, err := env.catalog.SchemaNamed(ctx, s.Schema)
	if err != nil {
		return err
	}
	if schema == nil {
		return catalog.UndefinedSchema(s.Schema)
	}
	if err := env.auth.requireCreate(schema); err != nil || schema.ID == t.Schema {
		return err
	}
	return env.moveType(ctx, t, t.Name, schema)
}

// typeToChange is like ownedType, but rejects a row type, which changes only with its relation.
func (env *Env) typeToChange(ctx context.Context, name parser.TableName) (*catalog.Type, error) {
	t, err := env.ownedType(ctx, name)
	if err == nil && t.Form == catalog.RowForm {
		return nil, isRowType(t)
	}
	return t, err
}

func isRowType(t *catalog.Type) error {
	return pgerror.Newf(pgerror.WrongObjectType, "%s is a table's row type", t.SQLName()).
		WithHint("Use ALTER TABLE instead.")
}

// ownedType finds a type and checks that the user owns it.
func (env *Env) ownedType(ctx context.Context, name parser.TableName) (*catalog.Type, error) {
	t, err := env.catalog.Type(ctx, nameOf(name))
	if err != nil {
		return nil, err
	}
	if t == nil {
		return nil, cmp.Or[error](env.refuseMemberChange(ctx, routineName{kind: parser.ObjectType, name: name}),
			pgerror.Newf(pgerror.UndefinedObject, "type %q does not exist", display(name)))
	}
	return t, env.auth.requireOwner(t)
}

func (env *Env) dropTypes(ctx context.Context, s *parser.Drop) error {
	var dropped []catalog.Address
	for _, name := range s.Names {
		t, err := env.catalog.Type(ctx, nameOf(name))
		if err != nil {
			return err
		}
		if t == nil {
			if err := env.requireNotMember(ctx, routineName{kind: parser.ObjectType, name: name}); err != nil {
				return err
			}
			if !s.IfExists {
				return pgerror.Newf(pgerror.UndefinedObject, "type %q does not exist", display(name))
			}
			env.report.notice(pgerror.SuccessfulCompletion, "type %q does not exist, skipping", display(name))
			continue
		}
		if s.Kind == parser.ObjectDomain && t.Form != catalog.DomainForm {
			return pgerror.Newf(pgerror.WrongObjectType, "%q is not a domain", t.SQLName())
		}
		if err := env.auth.requireMayDrop(ctx, t); err != nil {
			return err
		}
		dropped = append(dropped, catalog.AddressOf(t))
	}
	return env.dropObjects(ctx, s.Cascade, dropped...)
}

// moveType changes the name or schema of a type.
func (env *Env) moveType(ctx context.Context, t *catalog.Type, name string, schema *catalog.Schema) error {
	if t.Form == catalog.MultirangeForm || t.Form == catalog.RangeForm && schema != nil {
		return pgerror.Unsupported("renaming a multirange type, or moving a range or multirange type to another schema")
	}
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
