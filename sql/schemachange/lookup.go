package schemachange

import (
	"cmp"
	"context"
	"reflect"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
)

func nameOf(t parser.TableName) catalog.Name {
	return catalog.Name{Database: t.Database, Schema: t.Schema, Object: t.Name}
}

// display returns a relation's name as messages show it.
func display(t parser.TableName) string { return nameOf(t).String() }

// findRelation finds a relation that is about to be changed, and checks that the user owns it. If it does not exist and
// missingOK is set, findRelation sends a notice and returns nil.
func (env *Env) findRelation(ctx context.Context, name parser.TableName, missingOK bool) (catalog.Relation, error) {
	r, err := env.catalog.Relation(ctx, nameOf(name))
	if err != nil {
		return nil, err
	}
	if r == nil {
		if name.Schema != "" && !missingOK {
			if s, err := env.catalog.SchemaNamed(ctx, name.Schema); err != nil || s == nil {
				if err == nil {
					err = catalog.UndefinedSchema(name.Schema)
				}
				return nil, err
			}
		}
		if missingOK {
			env.report.notice(pgerror.SuccessfulCompletion, "relation %q does not exist, skipping", display(name))
			return nil, nil
		}
		return nil, catalog.UndefinedTable(nameOf(name))
	}
	if t, ok := r.(*catalog.Table); ok && t.IsVirtual() || r.Head().ID < catalog.FirstUserID {
		return nil, pgerror.Newf(pgerror.InsufficientPrivilege, "permission denied: %q is a system catalog",
			r.Head().Name)
	}
	return r, env.auth.requireOwner(r)
}

// findTable is like findRelation, but fails unless the relation is a table.
func (env *Env) findTable(ctx context.Context, name parser.TableName, missingOK bool) (*catalog.Table, error) {
	r, err := env.findRelation(ctx, name, missingOK)
	if err != nil || r == nil {
		return nil, err
	}
	t, ok := r.(*catalog.Table)
	if !ok {
		return nil, pgerror.Newf(pgerror.WrongObjectType, "%q is not a table", r.Head().Name)
	}
	return t, nil
}

// creationSchema returns the schema in which a new object is created, and checks that the user may create objects
// there.
func (env *Env) creationSchema(ctx context.Context, name parser.TableName) (*catalog.Schema, error) {
	if name.Database != "" &&
		(env.catalog.CurrentDatabase() == nil || name.Database != env.catalog.CurrentDatabase().Name) {
		return nil, env.report.at(
			pgerror.Newf(pgerror.FeatureNotSupported, "cross-database references are not implemented: %q",
				display(name)),
			name.Position,
		)
	}
	needsTemporary, err := env.catalog.NeedsTemporarySchema(ctx)
	if err != nil {
		return nil, err
	}
	if name.Schema == catalog.TemporarySchemaAlias || name.Schema == "" && needsTemporary {
		return env.temporarySchema(ctx)
	}
	var s *catalog.Schema
	if name.Schema == "" {
		s, err = env.catalog.CreationSchema(ctx)
	} else if s, err = env.catalog.SchemaNamed(ctx, name.Schema); err == nil && s == nil {
		err = catalog.UndefinedSchema(name.Schema)
	}
	if err != nil {
		return nil, env.report.at(err, name.Position)
	}
	if env.extension != 0 {
		return s, nil // The schema of an extension has been checked, and may be pg_catalog.
	}
	if s.IsTemporary() && env.auth.restricted {
		return env.temporarySchema(ctx)
	}
	return s, env.report.at(env.auth.requireCreate(s), name.Position)
}

// relationSchema is like creationSchema for a relation that may be temporary, because of either its TEMPORARY clause or
// its schema.
func (env *Env) relationSchema(ctx context.Context, name parser.TableName, temporary bool) (*catalog.Schema, error) {
	own := name.Schema == catalog.TemporarySchemaAlias ||
		name.Schema != "" && name.Schema == env.catalog.Names().Temporary
	if temporary && name.Schema != "" && !own {
		return nil, env.report.at(
			pgerror.New(pgerror.InvalidTableDefinition, "cannot create temporary relation in non-temporary schema"),
			name.Position)
	}
	if temporary || own {
		return env.temporarySchema(ctx)
	}
	return env.creationSchema(ctx, name)
}

// requireUsage returns error 42501 if a statement names an object in a schema on which the user lacks the USAGE
// privilege.
func (env *Env) requireUsage(ctx context.Context, statement parser.Node) (err error) {
	check := func(name string, at parser.Position) {
		if name == "" || err != nil {
			return
		}
		schema, missing := env.catalog.SchemaNamed(ctx, name)
		if missing == nil && schema != nil && !schema.IsTemporary() {
			err = env.report.at(env.auth.rights.Require(schema, catalog.MayUse), at)
		}
	}
	visit(reflect.ValueOf(statement), func(n any) {
		switch n := n.(type) {
		case *parser.CreateTable:
			check(n.Name.Schema, n.Name.Position)
		case *parser.CreateView:
			check(n.Name.Schema, n.Name.Position)
		case *parser.CreateSequence:
			check(n.Name.Schema, n.Name.Position)
		case *parser.TableReference:
			check(n.Schema, n.Position)
		case *parser.LikeTable:
			check(n.Table.Schema, n.Table.Position)
		case *parser.Call:
			if len(n.Names) == 2 {
				check(n.Names[0], n.Position)
			}
		case *parser.TypeName:
			if len(n.Names) == 2 {
				check(n.Names[0], n.Position)
			}
		case *parser.TableName:
			check(n.Schema, parser.NoPosition)
		}
	})
	return err
}

// visit calls f with a pointer to each struct in a syntax tree, parents before children.
func visit(v reflect.Value, f func(any)) {
	switch v.Kind() {
	case reflect.Interface:
		if !v.IsNil() {
			visit(v.Elem(), f)
		}
	case reflect.Pointer:
		if !v.IsNil() {
			visit(v.Elem(), f)
		}
	case reflect.Struct:
		if v.CanAddr() && v.CanInterface() {
			f(v.Addr().Interface())
		}
		for i := range v.NumField() {
			visit(v.Field(i), f)
		}
	case reflect.Slice:
		for i := range v.Len() {
			visit(v.Index(i), f)
		}
	}
}

// ownedIndex finds an index and its table, and checks that the user owns them.
func (env *Env) ownedIndex(ctx context.Context, name parser.TableName) (*catalog.Table, *catalog.Index, error) {
	t, ix, err := env.catalog.Index(ctx, nameOf(name))
	if err != nil {
		return nil, nil, err
	}
	if t == nil {
		if r, err := env.catalog.Relation(ctx, nameOf(name)); r == nil {
			return nil, nil, cmp.Or[error](err, catalog.UndefinedTable(nameOf(name)))
		}
		return nil, nil, wrongObject("%q is not an index", name.Name)
	}
	if err = env.auth.requireOwner(t); pgerror.Code(err) == pgerror.InsufficientPrivilege {
		err = notPermitted("must be owner of index %s", ix.Name)
	}
	return t, ix, err
}
