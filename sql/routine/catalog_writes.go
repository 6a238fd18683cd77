package routine

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/routine/plpgsql"
	"github.com/cairndb/cairn/sql/system/pgcatalog"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
)

// catalogWriter is the body of catalog.CatalogWriteFunction. It turns the change of one row of a system catalog into
// statements, which check privileges and take locks as if the client had sent them.
type catalogWriter struct{ runner *Runner }

// Call implements routineBody.
func (w catalogWriter) Call(ctx context.Context, in *plpgsql.Invocation) (_ types.Datum, err error) {
	e := in.Trigger
	switch e.TableName {
	case "pg_class":
		err = w.updateClass(ctx, e)
	case "pg_database":
		err = w.updateDatabase(ctx, e)
	case "pg_description":
		err = w.changeDescription(ctx, e)
	case "pg_settings":
		err = w.updateSetting(ctx, e)
	}
	if e.New.Null {
		return e.Old, err
	}
	return e.New, err
}

// run runs a statement. statements is nil, or is used in place of text.
func (w catalogWriter) run(ctx context.Context, text string, statements ...parser.Statement) error {
	n := &nestedStatement{
		runner: w.runner, source: plpgsql.Source{Kind: plpgsql.Dynamic, SQL: text}, statements: statements,
	}
	_, err := n.Execute(ctx, &bind.Arguments{}, 0, nil)
	return err
}

// updateSetting is equivalent to SET. As in PostgreSQL, changes of the other columns have no effect.
func (w catalogWriter) updateSetting(ctx context.Context, e *types.TriggerEvent) error {
	name, value := e.Old.Tuple().Elems[e.Column("name")], e.New.Tuple().Elems[e.Column("setting")]
	literal := "NULL"
	if !value.Null {
		literal = functions.QuoteLiteral(value.S)
	}
	return w.run(ctx, fmt.Sprintf("SELECT pg_catalog.set_config(%s, %s, false)", functions.QuoteLiteral(name.S),
		literal))
}

// databaseOptions maps the writable columns of pg_database to the options of ALTER DATABASE.
var databaseOptions = map[string]string{
	"datallowconn": "ALLOW_CONNECTIONS", "datconnlimit": "CONNECTION LIMIT", "datistemplate": "IS_TEMPLATE",
}

// updateDatabase is equivalent to ALTER DATABASE. It returns error 0A000 for a change of any other column.
func (w catalogWriter) updateDatabase(ctx context.Context, e *types.TriggerEvent) error {
	old, row := e.Old.Tuple().Elems, e.New.Tuple().Elems
	statement := "ALTER DATABASE " + types.QuoteIdentifier(old[e.Column("datname")].S)
	for i, f := range e.RowType.Fields {
		option, writable := databaseOptions[f.Name]
		switch {
		case !w.changes(e, i):
		case !writable:
			return pgerror.Unsupported("UPDATE of pg_database." + f.Name)
		case row[i].Null:
			return errNullInCatalog(e, i)
		case f.Type.OID == types.BooleanOID:
			statement += fmt.Sprintf(" %s %t", option, row[i].I != 0)
		default:
			statement += fmt.Sprintf(" %s %d", option, row[i].I)
		}
	}
	return w.run(ctx, statement)
}

// changes reports whether an UPDATE gives a column another value.
func (w catalogWriter) changes(e *types.TriggerEvent, column int) bool {
	old, value, t := e.Old.Tuple().Elems[column], e.New.Tuple().Elems[column], e.RowType.Fields[column].Type
	return old.Null != value.Null || (!old.Null && t.Text(w.runner.Types, old) != t.Text(w.runner.Types, value))
}

// updateClass sets the size that the planner assumes for a table until it is analyzed again. It returns error 0A000 for
// a change of any column but reltuples and relpages.
func (w catalogWriter) updateClass(ctx context.Context, e *types.TriggerEvent) error {
	row, changed := e.New.Tuple().Elems, false
	for i, f := range e.RowType.Fields {
		switch {
		case !w.changes(e, i):
			continue
		case f.Name != "reltuples" && f.Name != "relpages":
			return pgerror.Unsupported("UPDATE of pg_class." + f.Name)
		case row[i].Null:
			return errNullInCatalog(e, i)
		}
		changed = true
	}
	x := w.runner.Tx.Catalog
	relation, err := x.RelationByID(ctx, catalog.ID(row[e.Column("oid")].I))
	if err != nil || !changed {
		return err
	}
	t, ok := relation.(*catalog.Table)
	if !ok || t.IsVirtual() {
		return pgerror.Unsupported("UPDATE of pg_class for anything but a table")
	}
	rows, pages := row[e.Column("reltuples")].Float(), row[e.Column("relpages")].I
	if rows < 0 || pages < 0 {
		return pgerror.Unsupported("an unknown size in pg_class")
	}
	return w.runner.Guard.AssumeSize(ctx, t, rows, pages)
}

func errNullInCatalog(e *types.TriggerEvent, column int) error {
	return pgerror.Newf(pgerror.NotNullViolation, "null value in column %q of relation %q violates not-null constraint",
		e.RowType.Fields[column].Name, e.TableName)
}

// changeDescription removes the comment of the old row, and adds that of the new row.
func (w catalogWriter) changeDescription(ctx context.Context, e *types.TriggerEvent) error {
	address := func(row []types.Datum) pgcatalog.Address {
		return pgcatalog.Address{ID: catalog.ID(row[0].I), Class: catalog.Catalog(row[1].I), Column: int(row[2].I)}
	}
	if !e.Old.Null {
		if err := w.setComment(ctx, address(e.Old.Tuple().Elems), ""); err != nil {
			return err
		}
	}
	if e.New.Null {
		return nil
	}
	row := e.New.Tuple().Elems
	if i := slices.IndexFunc(row, func(d types.Datum) bool { return d.Null }); i >= 0 {
		return errNullInCatalog(e, i)
	}
	if row[3].S == "" {
		return pgerror.Unsupported("an empty description in pg_description")
	}
	return w.setComment(ctx, address(row), row[3].S)
}

// setComment adds the comment of an object, or removes it if text is empty. It returns error 23505 if the object
// already has one. Like PostgreSQL, it accepts the address of an object that does not exist.
func (w catalogWriter) setComment(ctx context.Context, a pgcatalog.Address, text string) error {
	rn := w.runner
	system, err := rn.Tx.Catalog.Unlocked().RelationByID(ctx, catalog.ID(a.Class))
	if system == nil || system.SchemaOf() != catalog.PgCatalogSchemaID {
		return cmp.Or[error](err, pgerror.Unsupported("a classoid in pg_description that is not a system catalog"))
	}
	name := system.Head().Name
	_, exists, err := rn.Inspector.Comment(ctx, name, types.OID(a.ID), int32(a.Column))
	if err != nil {
		return err
	}
	if exists && text != "" {
		const index = "pg_description_o_c_o_index"
		return pgerror.Newf(pgerror.UniqueViolation, "duplicate key value violates unique constraint %q", index).
			WithDetail("Key (objoid, classoid, objsubid)=(%d, %d, %d) already exists.", a.ID, a.Class, a.Column)
	}
	o, err := w.findObject(ctx, a)
	if err != nil {
		return err
	}
	isStored := slices.ContainsFunc(rn.Tx.Catalog.CurrentDatabase().Comments, func(c catalog.BuiltInComment) bool {
		return c.Catalog == name && c.Object == uint32(a.ID) && c.Text != ""
	})
	addsToBuiltIn := o == nil && text != "" && name != "pg_event_trigger"
	hasNoStatement := o == nil || (o.Implicit && o.Column == 0 && name != "pg_constraint")
	switch {
	case a.Column == 0 && name == "pg_largeobject" && !isStored:
		return w.run(ctx, fmt.Sprintf("COMMENT ON LARGE OBJECT %d IS %s", a.ID, functions.QuoteLiteral(text)))
	case a.Column == 0 && (isStored || addsToBuiltIn):
		return w.run(ctx, "", parser.Statement{
			AST: &parser.CommentOnOID{Catalog: name, Object: uint32(a.ID), Text: text},
		})
	case hasNoStatement:
		return pgerror.Unsupported("a change of the row of this object in pg_description")
	}
	return w.run(ctx, "COMMENT ON "+commentTarget(o)+" IS "+functions.QuoteLiteral(text))
}

// findObject returns the user-defined object with an address, or nil.
func (w catalogWriter) findObject(ctx context.Context, a pgcatalog.Address) (*pgcatalog.Object, error) {
	x := w.runner.Tx.Catalog
	holders, err := x.Find(ctx, catalog.WithOID(a.ID))
	if err != nil {
		return nil, err
	}
	for _, d := range holders {
		var schema *catalog.Schema
		if r, ok := d.(catalog.Relation); ok {
			if schema, err = x.SchemaByID(ctx, r.SchemaOf()); err != nil {
				return nil, err
			}
			if schema == nil || (schema.IsTemporary() && schema.Name != w.runner.Scope.TemporarySchema) {
				return nil, pgerror.Unsupported("a comment on a temporary object of another session")
			}
		}
		for _, o := range pgcatalog.ObjectsOf(d, func(catalog.ID) catalog.Descriptor { return schema }) {
			if o.Address == a {
				return &o, nil
			}
		}
	}
	return nil, nil
}

// commentTarget returns the words that name an object after COMMENT ON.
func commentTarget(o *pgcatalog.Object) string {
	switch {
	case o.Column != 0:
		return "COLUMN " + o.Identity
	case o.Type == "table constraint":
		return "CONSTRAINT " + o.Identity
	case o.Type == "domain constraint":
		return "CONSTRAINT " + types.QuoteIdentifier(o.Own) + " ON DOMAIN " + o.Names[0]
	}
	return strings.TrimSuffix(o.Type, " object") + " " + o.Identity
}
