package schemachange

import (
	"context"

	"github.com/cairndb/cairn/sql/bind"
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
	full := catalog.Name{Schema: schema.Name, Object: name.Name}
	old, err := env.catalog.Type(ctx, full)
	if err != nil {
		return nil, err
	}
	relation, err := env.catalog.Relation(ctx, full)
	if err != nil {
		return nil, err
	}
	switch {
	case relation != nil && form == catalog.CompositeForm:
		return nil, pgerror.Newf(pgerror.DuplicateTable, "relation %q already exists", name.Name)
	case old != nil, relation != nil:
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
	if err := env.create(ctx, t); err != nil {
		return err
	}
	return env.deps.registerUses(ctx, t)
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

// typeToChange finds a type and checks that the user owns it.
func (env *Env) typeToChange(ctx context.Context, name parser.TableName) (*catalog.Type, error) {
	t, err := env.catalog.Type(ctx, nameOf(name))
	if err != nil {
		return nil, err
	}
	if t == nil {
		return nil, pgerror.Newf(pgerror.UndefinedObject, "type %q does not exist", display(name))
	}
	return t, env.auth.requireOwner(t)
}

func (env *Env) dropTypes(ctx context.Context, s *parser.Drop) error {
	r := env.newRemoval()
	r.cascade = s.Cascade
	for _, name := range s.Names {
		t, err := env.catalog.Type(ctx, nameOf(name))
		if err != nil {
			return err
		}
		if t == nil {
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
		r.add(t)
	}
	return r.run(ctx, len(s.Names) > 1)
}

// moveType changes the name or schema of a type, and rewrites the stored SQL that refers to it.
func (env *Env) moveType(ctx context.Context, t *catalog.Type, name string, schema *catalog.Schema) error {
	n := catalog.Clone(t)
	n.Name = name
	if schema != nil {
		n.SchemaName, n.Schema = schema.Name, schema.ID
	}
	return env.renameInType(ctx, n)
}

// renameInType stores a clone of a type that has another name, schema, label or attribute name, and rewrites the stored
// SQL that uses the type.
func (env *Env) renameInType(ctx context.Context, t *catalog.Type) error {
	r := bind.Renaming{Types: env.catalog.TypeSet().With(map[catalog.ID]catalog.Descriptor{t.ID: t})}
	return env.withRenaming(ctx, r, []catalog.Relation{t}, func() error { return env.catalog.Write(ctx, t) })
}
