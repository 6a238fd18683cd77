package introspect

import (
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/system/pgcatalog"
	"github.com/cairndb/cairn/sql/types"
)

// Comment implements obj_description, col_description and shobj_description. If system is empty, it tries each system
// catalog in turn.
func (in *Inspector) Comment(ctx context.Context, system string, object types.OID, column int32) (string, bool, error) {
	x := in.session.Catalog()
	text := ""
	if system == "" {
		for _, system := range []string{
			"pg_class", "pg_namespace", "pg_constraint", "pg_proc", "pg_operator", "pg_trigger",
		} {
			if text, ok, err := in.Comment(ctx, system, object, 0); ok || err != nil {
				return text, ok, err
			}
		}
		return "", false, nil
	}
	for _, c := range x.CurrentDatabase().Comments {
		if c.Catalog == system && c.Object == uint32(object) {
			return c.Text, c.Text != "", nil
		}
	}
	if text, ok := pgcatalog.BuiltInComment(system, catalog.ID(object)); ok {
		return text, true, nil
	}
	switch system {
	case "pg_largeobject":
		text, err := in.LargeObjectComment(ctx, catalog.ID(object))
		return text, text != "", err
	case "pg_class":
		f, ok, err := in.object(ctx, object)
		if err != nil {
			return "", false, err
		}
		if !ok {
			return in.attributeComment(ctx, catalog.ID(object), int(column))
		}
		switch columns := attributesOf(f.relation); {
		case f.index != nil:
			text = f.index.Comment
		case column == 0:
			text = f.relation.Head().Comment
		case column > 0 && int(column) <= len(columns) && !columns[column-1].Dropped:
			text = columns[column-1].Comment
		}
	case "pg_namespace":
		d, err := x.SchemaByID(ctx, catalog.ID(object))
		if err != nil || d == nil {
			return "", false, err
		}
		text = d.Comment
	case "pg_database", "pg_authid":
		d, err := in.sharedObject(ctx, object)
		if err != nil || d == nil {
			return "", false, err
		}
		text = d.Head().Comment
	case "pg_extension":
		installed, err := catalog.InstalledExtensions(ctx, x)
		i := slices.IndexFunc(installed, func(f *catalog.Extension) bool { return f.ID == catalog.ID(object) })
		if i < 0 {
			return "", false, err
		}
		text = installed[i].Comment
	default:
		var err error
		if text, err = in.otherComment(ctx, system, object); err != nil {
			return "", false, err
		}
	}
	return text, text != "", nil
}

// attributeComment returns the comment on an attribute of a composite type. class is the OID of its row in pg_class.
func (in *Inspector) attributeComment(ctx context.Context, class catalog.ID, number int) (string, bool, error) {
	all, err := catalog.Find[*catalog.Type](ctx, in.session.Catalog(), catalog.WithOID(class))
	for _, t := range all {
		if t.RelationID == class && number > 0 && number <= len(t.Columns) && !t.Columns[number-1].Dropped {
			text := t.Columns[number-1].Comment
			return text, text != "", err
		}
	}
	return "", false, err
}

// attributesOf returns the columns of a table or view in the order of their attribute numbers.
func attributesOf(r catalog.Relation) (columns []*catalog.Column) {
	switch r := r.(type) {
	case *catalog.Table:
		return r.Attributes()
	case *catalog.View:
		for i := range r.Columns {
			columns = append(columns, &r.Columns[i])
		}
	}
	return columns
}

// SerialSequence implements pg_get_serial_sequence. The error is 42P01 or 42703 if the table or column is missing.
func (in *Inspector) SerialSequence(ctx context.Context, table, column string) (string, bool, error) {
	oid, ok, err := in.ObjectByName(ctx, types.Regclass, table)
	if err != nil {
		return "", false, err
	}
	var r catalog.Relation
	if ok {
		if r, err = in.session.Catalog().Unlocked().RelationByID(ctx, catalog.ID(oid)); err != nil {
			return "", false, err
		}
	}
	if r == nil {
		return "", false, pgerror.Newf(pgerror.UndefinedTable, "relation \"%s\" does not exist", table)
	}
	t, ok := r.(*catalog.Table)
	if !ok {
		return "", false, nil // Only the columns of tables own sequences.
	}
	c := t.ColumnNamed(column)
	if c == nil {
		return "", false, catalog.UndefinedColumn(t, column)
	}
	if c.OwnedSequence == 0 {
		return "", false, nil
	}
	q, err := in.session.Catalog().Unlocked().RelationByID(ctx, c.OwnedSequence)
	if err != nil || q == nil {
		return "", false, err
	}
	name, err := in.qualifiedName(ctx, classObject{relation: q})
	return name, err == nil, err
}

// otherComment returns the comment of an object of a catalog that has no case of its own in Comment.
func (in *Inspector) otherComment(ctx context.Context, system string, object types.OID) (string, error) {
	if f, ok := types.FunctionByOID(object); ok && system == "pg_proc" {
		return f.Description, nil
	}
	if f, ok := types.OperatorByOID(object); ok && system == "pg_operator" {
		return f.Description, nil
	}
	if strings.HasPrefix(system, "pg_ts_") && object < types.OID(catalog.FirstUserID) {
		return pgcatalog.TextSearchComment(uint32(object)), nil
	}
	x := in.session.Catalog()
	table, err := x.Unlocked().Relation(ctx, catalog.Name{Schema: catalog.PgCatalogSchemaName, Object: system})
	if table == nil {
		return "", err
	}
	a := catalog.Address{Catalog: catalog.Catalog(table.Head().ID), ID: catalog.ID(object)}
	holders, err := x.Find(ctx, catalog.WithOID(a.ID))
	for _, d := range holders {
		if comment := catalog.AnnotationsOf(d, a).Comment; comment != nil {
			return *comment, nil
		}
	}
	return "", err
}

// LargeObjectComment implements catalog.SessionState.
func (in *Inspector) LargeObjectComment(ctx context.Context, oid catalog.ID) (string, error) {
	o, err := in.session.Catalog().ReadLargeObject(ctx, oid)
	if o == nil {
		return "", err
	}
	return o.Comment, nil
}
