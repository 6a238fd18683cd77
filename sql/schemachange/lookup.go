package schemachange

import (
	"cmp"
	"context"
	"fmt"
	"reflect"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
)

func nameOf(t parser.TableName) catalog.Name {
	return catalog.Name{Database: t.Database, Schema: t.Schema, Object: t.Name, MySQL: t.MySQL}
}

// display returns a relation's name as messages show it.
func display(t parser.TableName) string { return nameOf(t).String() }

// findRelation finds a relation that is about to be changed, and checks that the user owns it. If it does not exist and
// missingOK is set, findRelation sends a notice and returns nil.
func (env *Env) findRelation(ctx context.Context, name parser.TableName, missingOK bool) (catalog.Relation, error) {
	r, err := env.existingRelation(ctx, name)
	if code := pgerror.Code(err); missingOK && (code == pgerror.UndefinedTable || code == pgerror.InvalidSchemaName) {
		env.report.notice(pgerror.SuccessfulCompletion, "relation %q does not exist, skipping", display(name))
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return r, env.requireOwnerOf(ctx, objectOf(r))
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

// findAnyRelation finds a table, view, sequence or index.
func (env *Env) findAnyRelation(ctx context.Context, n parser.ObjectName) (object, error) {
	r, err := env.catalog.Relation(ctx, nameOf(n.Name))
	if r != nil {
		return objectOf(r), err
	} else if err != nil {
		return object{}, env.report.at(err, n.Name.Position)
	}
	t, ix, err := env.catalog.Index(ctx, nameOf(n.Name))
	if t == nil {
		return object{}, cmp.Or[error](err, env.requireSchemaOf(ctx, n.Name), catalog.UndefinedTable(nameOf(n.Name)))
	}
	return object{Address: catalog.RelationAddress(ix.OID), holder: t, schema: t.Schema}, nil
}

// requireSchemaOf returns error 3F000 if a name is qualified with a schema that does not exist.
func (env *Env) requireSchemaOf(ctx context.Context, name parser.TableName) (err error) {
	if name.Schema != "" && name.Schema != catalog.TemporarySchemaAlias {
		_, err = env.objects.schemaNamed(ctx, name.Schema)
	}
	return err
}

// findHolder finds the table, view, sequence or composite type whose part a statement names.
func (env *Env) findHolder(ctx context.Context, n parser.ObjectName) (object, error) {
	if n.Kind == parser.ObjectColumn || n.Kind == parser.ObjectAttribute {
		if t, err := env.catalog.Type(ctx, nameOf(n.Name)); err != nil {
			return object{}, err
		} else if t != nil && t.Form == catalog.CompositeForm {
			return objectOf(t), nil
		}
	}
	r, err := env.existingRelation(ctx, n.Name)
	if err != nil {
		return object{}, err
	}
	return objectOf(r), nil
}

// existingRelation is like findRelation, but checks no privilege.
func (env *Env) existingRelation(ctx context.Context, name parser.TableName) (catalog.Relation, error) {
	r, err := env.catalog.Relation(ctx, nameOf(name))
	if err != nil || r != nil {
		return r, err
	}
	return nil, cmp.Or[error](env.requireSchemaOf(ctx, name), catalog.UndefinedTable(nameOf(name)))
}

func columnNamed(holder catalog.Descriptor, name string) (catalog.Address, error) {
	relation, columns := holder.Head().ID, catalog.RelationColumns(holder)
	if t, ok := holder.(*catalog.Type); ok {
		relation, columns = t.RelationID, t.Columns
	} else if holder.Kind() == catalog.SequenceKind {
		return catalog.Address{}, wrongObject("cannot set comment on relation %q", holder.Head().Name).
			WithDetail("This operation is not supported for sequences.")
	}
	for _, c := range columns {
		if c.Name == name && !c.Dropped && !c.Hidden && c.State == catalog.Public {
			return catalog.ColumnAddress(relation, c.ID), nil
		}
	}
	return catalog.Address{}, pgerror.Newf(pgerror.UndefinedColumn, "column %q of relation %q does not exist", name,
		holder.Head().Name)
}

// constraintNamed finds a constraint of a table or a domain.
func constraintNamed(holder catalog.Descriptor, name string) (catalog.Address, error) {
	oids, of := map[string]catalog.ID{}, fmt.Sprintf("table %q", holder.Head().Name)
	var checks []catalog.Check
	switch d := holder.(type) {
	case *catalog.Type:
		checks, of = d.Checks, "domain "+d.SQLName()
	case *catalog.Table:
		checks = d.Checks
		for _, g := range d.Triggers {
			oids[g.Constraint.Name] = g.Constraint.OID
		}
		for _, f := range d.ForeignKeys {
			oids[f.Name] = f.OID
		}
		for _, ix := range d.AllIndexes() {
			if ix.Constraint {
				oids[ix.Name] = ix.ConstraintOID
			}
		}
	}
	for _, k := range checks {
		oids[k.Name] = k.OID
	}
	if oids[name] == 0 {
		return catalog.Address{}, pgerror.Newf(pgerror.UndefinedObject, "constraint %q for %s does not exist", name, of)
	}
	return catalog.ConstraintAddress(oids[name]), nil
}

// findSchema treats the schemas of the system catalogs as built in.
func (env *Env) findSchema(ctx context.Context, n parser.ObjectName) (object, error) {
	s, err := env.objects.schemaNamed(ctx, n.Name.Name)
	switch {
	case err != nil:
		return object{}, err
	case s.Virtual:
		return builtIn(catalog.PgNamespace, types.OID(s.ID)), nil
	}
	return objectOf(s), nil
}

func (env *Env) findDatabase(ctx context.Context, n parser.ObjectName) (object, error) {
	d, err := env.objects.databaseNamed(ctx, n.Name.Name)
	if err != nil {
		return object{}, err
	}
	return objectOf(d), nil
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
	if name.Schema == catalog.TemporarySchemaAlias || (name.Schema == "" && needsTemporary) {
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
	if env.extension != 0 && s.ID == catalog.PgCatalogSchemaID && env.auth.rights.Superuser() {
		return s, nil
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
		(name.Schema != "" && name.Schema == env.catalog.Names().Temporary)
	if temporary && name.Schema != "" && !own && !name.MySQL {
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

// findMaintained finds a relation, and checks that the user has the privilege MAINTAIN on it if it is a table.
func (env *Env) findMaintained(ctx context.Context, name parser.TableName) (catalog.Relation, error) {
	r, err := env.existingRelation(ctx, name)
	if err != nil || r.Kind() != catalog.TableKind {
		return r, err
	}
	if r.Head().ID < catalog.FirstUserID {
		return r, env.requireOwnerOf(ctx, objectOf(r))
	}
	return r, env.auth.rights.Require(r, catalog.MayMaintain)
}
