package pgcatalog

import (
	"cmp"
	"context"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/types"
)

// BuiltInSchema returns the name of the schema of a built-in object, which may be a member of an extension.
func BuiltInSchema(ctx context.Context, r catalog.Resolver, object types.OID) string {
	return memberSchemaName(ctx, r, object.Extension())
}

func memberSchemaName(ctx context.Context, r catalog.Resolver, e *types.Extension) string {
	if e == nil {
		return catalog.PgCatalogSchemaName
	}
	return catalog.ExtensionSchemaName(ctx, r, e)
}

// Identify returns the Type, Schema, Name and Identity of an object as pg_identify_object shows them, apart from the
// quotes of Schema and Name. The Identity is empty if it does not find the object.
func Identify(ctx context.Context, x *catalog.Transaction, a Address) (Object, error) {
	holders, err := x.Find(ctx, catalog.WithOID(a.ID))
	get := func(id catalog.ID) catalog.Descriptor {
		found, failure := x.Find(ctx, catalog.WithOID(id))
		err = cmp.Or(err, failure)
		return cmp.Or(found...)
	}
	l := &objectList{builtInSchema: func(oid types.OID) string { return BuiltInSchema(ctx, x, oid) }}
	if len(holders) == 0 {
		if err == nil {
			err = l.builtIn(ctx, x, a)
		}
	}
	for _, d := range holders {
		l.add(d, get)
		l.unreported(d, a, get)
	}
	for _, o := range l.objects {
		switch {
		case o.Address != a:
			continue
		case o.Of != "" && a.Class != catalog.PgClass && a.Class != catalog.PgConstraint:
			o.Schema = ""
		case o.Temporary:
			if schema, ok := get(holders[0].(catalog.Relation).SchemaOf()).(*catalog.Schema); ok {
				o.Schema = schema.Name
			}
		}
		if a.Column != 0 {
			o.Name = o.Of
		}
		return o, err
	}
	return Object{}, err
}

// unreported adds the object of a descriptor at an address if it is of a kind that ObjectsOf may omit.
func (l *objectList) unreported(d catalog.Descriptor, a Address, get func(catalog.ID) catalog.Descriptor) {
	switch name, system := catalog.NameOfPart(d, a.ID), catalog.SystemColumns(); {
	case a.Class == catalog.PgTrigger:
		l.part(a.Class, a.ID, "trigger", name)
	case a.Class == catalog.PgConstraint:
		l.part(a.Class, a.ID, "table constraint", name)
	case a.Class == catalog.PgClass && a.Column < 0 && -a.Column <= len(system):
		l.columns(a.ID, catalog.KindName(d), []*catalog.Column{&system[-1-a.Column]})
		l.objects[len(l.objects)-1].Column = a.Column
	}
	for i := 0; catalog.MembershipsOf(d) != nil && i < len(*catalog.MembershipsOf(d)); i++ {
		m := (*catalog.MembershipsOf(d))[i]
		if m.OID != a.ID || get(m.Publication) == nil {
			continue
		}
		o := Object{Address: a, Type: "publication relation", Identity: l.qualified(l.name)}
		if d.Kind() == catalog.SchemaKind {
			o.Type, o.Identity = "publication namespace", d.Head().Name
		}
		o.Identity += " in publication " + catalog.NameOfPart(get(m.Publication), m.Publication)
		l.objects = append(l.objects, o)
	}
}

// builtIn adds the built-in type, routine, operator, cast, operator class or family at an address, if there is one.
func (l *objectList) builtIn(ctx context.Context, r catalog.Resolver, a Address) error {
	oid, header := types.OID(a.ID), catalog.DefinitionHeader{Header: catalog.Header{ID: a.ID}}
	l.schema = l.builtInSchema(oid)
	switch a.Class {
	case catalog.PgType:
		if t, ok := types.ByOID(oid); ok {
			l.named(a.Class, a.ID, "type", t.Name).Identity = l.qualifiedType(&header.Header, catalog.StoredTypeOf(t))
		}
	case catalog.PgProc:
		if o, ok := types.FunctionByOID(oid); ok {
			f, err := catalog.BuiltInFunction(ctx, r, o)
			if f == nil {
				return err
			}
			l.definition(f)
		}
	case catalog.PgOperator:
		if o, ok := types.OperatorByOID(oid); ok {
			header.Name = o.Name
			l.definition(&catalog.Operator{DefinitionHeader: header, Operands: catalog.StoredTypesOf(o.Args...)})
		}
	case catalog.PgCast:
		if c, ok := BuiltInCast(a.ID); ok {
			l.definition(&catalog.Cast{
				DefinitionHeader: header, Source: catalog.StoredType{OID: c.From, Typmod: -1},
				Target: catalog.StoredType{OID: c.To, Typmod: -1},
			})
		}
	case catalog.PgOpclass, catalog.PgOpfamily:
		for _, c := range access.Classes() {
			kind, id, name := "operator class", c.OID, c.Name
			if a.Class == catalog.PgOpfamily {
				kind, id, name = "operator family", c.Family, c.FamilyName
			}
			if id == oid {
				l.schema = memberSchemaName(ctx, r, types.ExtensionNamed(c.Extension))
				l.named(a.Class, a.ID, kind, name).Identity += " USING " + c.Method.Name
			}
		}
	}
	return nil
}
