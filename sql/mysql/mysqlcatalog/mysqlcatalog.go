// Package mysqlcatalog presents descriptors in the form of MySQL's SHOW statements (section 15.7.7 of the MySQL
// manual). A MySQL database corresponds to a schema. Like pg_catalog, the package shows definitions to every user.
package mysqlcatalog

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/declaration"
)

// Listing is the result of a SHOW statement.
type Listing struct {
	Fields []types.Field
	Rows   [][]types.Datum
}

// NewListing returns an empty Listing with the named columns. A name that starts with # denotes an integer column, and
// any other name a text column.
func NewListing(names ...string) *Listing {
	l := &Listing{}
	for _, name := range names {
		field := types.Field{Name: name, Type: mysqltypes.Text}
		if rest, number := strings.CutPrefix(name, "#"); number {
			field = types.Field{Name: rest, Type: types.Int8}
		}
		l.Fields = append(l.Fields, field)
	}
	return l
}

// Add appends a row. Each value is a string, an int, or nil for NULL.
func (l *Listing) Add(values ...any) {
	row := make([]types.Datum, len(values))
	for i, v := range values {
		switch v := v.(type) {
		case string:
			row[i] = types.String(v)
		case int:
			row[i] = types.Int(int64(v))
		default:
			row[i] = types.DNull
		}
	}
	l.Rows = append(l.Rows, row)
}

func (l *Listing) sorted() *Listing {
	slices.SortFunc(l.Rows, func(a, b []types.Datum) int { return strings.Compare(a[0].S, b[0].S) })
	return l
}

// Printer prints stored SQL, as the methods of types.SessionFunctions do.
type Printer interface {
	Expression(ctx context.Context, stored string, relation types.OID, pretty bool) (string, bool, error)
	Definition(ctx context.Context, request types.DefinitionRequest) (string, bool, error)
}

// withPrintedSQL returns a clone of t whose expressions are texts with names.
func withPrintedSQL(ctx context.Context, printer Printer, t *catalog.Table) (_ *catalog.Table, failed error) {
	print := func(expressions ...*catalog.StoredSQL) {
		for _, e := range expressions {
			if *e != "" && failed == nil {
				var text string
				text, _, failed = printer.Expression(ctx, e.NodeTree().S, types.OID(t.ID), false)
				*e = catalog.StoredSQL(text)
			}
		}
	}
	t = catalog.Clone(t)
	for i := range t.Columns {
		print(&t.Columns[i].Default, &t.Columns[i].Generated, &t.Columns[i].Computed)
	}
	for i := range t.Checks {
		print(&t.Checks[i].Expr)
	}
	return t, failed
}

// List runs a SHOW statement about the schema. The errors are 3F000 for a missing schema, 42P01 for a missing table,
// and 42809 for a relation of the wrong kind.
func List(ctx context.Context, x *catalog.Transaction, printer Printer, wanted *parser.Listing) (*Listing, error) {
	switch wanted.What {
	case "databases":
		return databases(ctx, x)
	case "tables":
		return tables(ctx, x, wanted)
	}
	name := catalog.Name{Schema: wanted.Table.Schema, Object: wanted.Table.Name, MySQL: true}
	r, err := x.Relation(ctx, name)
	if err != nil || r == nil {
		return nil, cmp.Or(err, error(catalog.UndefinedTable(name)))
	}
	t, isTable := r.(*catalog.Table)
	v, isView := r.(*catalog.View)
	switch {
	case isView && strings.HasPrefix(wanted.What, "create"):
		l := NewListing("View", "Create View", "character_set_client", "collation_connection")
		query, _, err := printer.Definition(ctx,
			types.DefinitionRequest{Kind: types.ViewDefinition, Object: types.OID(v.ID)})
		l.Add(v.Name, "/*postgres*/ CREATE VIEW "+types.QuoteIdentifier(v.Name)+" AS "+strings.TrimSuffix(query, ";"),
			"utf8mb4", types.Insensitive.Name)
		return l, err
	case isView:
		t = &catalog.Table{Header: v.Header, Columns: v.Columns}
	case !isTable || wanted.What == "create view":
		return nil, pgerror.Newf(pgerror.WrongObjectType, "SHOW %s is not for %s %q", strings.ToUpper(wanted.What),
			catalog.KindName(r), r.Head().Name)
	}
	if t, err = withPrintedSQL(ctx, printer, t); err != nil {
		return nil, err
	}
	switch wanted.What {
	case "columns":
		return columns(t, wanted.Full), nil
	case "index":
		return indexes(t), nil
	}
	l := NewListing("Table", "Create Table")
	text, err := createTable(ctx, x, t)
	l.Add(t.Name, text)
	return l, err
}

func databases(ctx context.Context, x *catalog.Transaction) (*Listing, error) {
	schemas, err := x.Schemas(ctx)
	l := NewListing("Database")
	for _, s := range schemas {
		if !strings.HasPrefix(s.Name, "pg_") {
			l.Add(s.Name)
		}
	}
	return l.sorted(), err
}

func tables(ctx context.Context, x *catalog.Transaction, wanted *parser.Listing) (*Listing, error) {
	schema, err := x.CreationSchema(ctx)
	if name := wanted.Table.Schema; name != "" {
		if schema, err = x.SchemaNamed(ctx, name); err == nil && schema == nil {
			err = catalog.UndefinedSchema(name)
		}
	}
	if err != nil {
		return nil, err
	}
	names := []string{"Tables_in_" + schema.Name, "Table_type"}
	if !wanted.Full {
		names = names[:1]
	}
	l := NewListing(names...)
	relations, err := x.Relations(ctx)
	for _, r := range relations {
		row := []any{r.Head().Name, "BASE TABLE"}
		if _, isView := r.(*catalog.View); isView {
			row[1] = "VIEW"
		}
		if _, isSequence := r.(*catalog.Sequence); !isSequence && r.SchemaOf() == schema.ID {
			l.Add(row[:len(names)]...)
		}
	}
	return l.sorted(), err
}

func typeOf(c *catalog.Column) string {
	if t := mysqltypes.TypeOf(c); t != nil {
		return mysqltypes.Format(t)
	}
	return c.Type.String()
}

// collationOf returns the name of a column's collation, or nil if its type is not collatable.
func collationOf(c *catalog.Column) any {
	if !c.Type.IsCollatable() {
		return nil
	}
	return mysqltypes.CollationOf(c.Type)
}

// declarationOf returns a column's MySQL attributes. An expression that was written in PostgreSQL's dialect is returned
// in that dialect.
func declarationOf(c *catalog.Column) (d declaration.Column) {
	if c.Dialect != nil {
		d = *c.Dialect
	}
	switch {
	case c.Default == "" || c.OwnedSequence != 0:
		d.Default = ""
	case d.Default == "" && !(c.NotNull && d.Type.Name == "enum"): // Such an ENUM has an implicit default.
		d.Default = "(" + string(c.Default) + ")"
	}
	if c.Generated == "" || d.Generated == "" {
		d.Generated = string(c.Generated)
	}
	return d
}

func columns(t *catalog.Table, full bool) *Listing {
	l := NewListing("Field", "Type", "Null", "Key", "Default", "Extra")
	if full {
		l = NewListing("Field", "Type", "Collation", "Null", "Key", "Default", "Extra", "Privileges", "Comment")
	}
	for _, c := range t.VisibleColumns() {
		value, extra := defaultAndExtra(c)
		null := map[bool]string{true: "NO", false: "YES"}[c.NotNull]
		if full {
			l.Add(c.Spelling(), typeOf(c), collationOf(c), null, keyOf(t, c), value, extra, nil, c.Comment)
		} else {
			l.Add(c.Spelling(), typeOf(c), null, keyOf(t, c), value, extra)
		}
	}
	return l
}

func defaultAndExtra(c *catalog.Column) (value any, extra string) {
	switch d := declarationOf(c); {
	case c.OwnedSequence != 0:
		return nil, "auto_increment"
	case d.Generated != "":
		return nil, "STORED GENERATED"
	case strings.HasPrefix(d.Default, "'"):
		value = mysqltypes.Unquote(d.Default)
	case strings.HasPrefix(d.Default, "b'"):
		value = d.Default
	case strings.HasPrefix(d.Default, "("):
		value, extra = d.Default[1:len(d.Default)-1], "DEFAULT_GENERATED"
	case d.Default != "":
		value, extra = d.Default, "DEFAULT_GENERATED"
	}
	if c.Dialect != nil && c.Dialect.OnUpdate {
		extra = strings.TrimSpace(extra + " on update " + currentTimestamp(c))
	}
	return value, extra
}

func keyOf(t *catalog.Table, c *catalog.Column) (key string) {
	for _, ix := range t.Keys() {
		switch first := ix.Columns[0].Column == c.ID; {
		case ix.Primary && ix.IsKeyColumn(c.ID):
			return "PRI"
		case first && ix.Unique && len(ix.Columns) == 1:
			key = "UNI"
		case first && key == "":
			key = "MUL"
		}
	}
	return key
}

// orderedKeys returns the indexes of a table, with the unique ones first.
func orderedKeys(t *catalog.Table) (keys []*catalog.Index) {
	for _, unique := range []bool{true, false} {
		for _, ix := range t.Keys() {
			if ix.Unique == unique {
				keys = append(keys, ix)
			}
		}
	}
	return keys
}

func indexes(t *catalog.Table) *Listing {
	l := NewListing("Table", "#Non_unique", "Key_name", "#Seq_in_index", "Column_name", "Collation", "#Cardinality",
		"#Sub_part", "Packed", "Null", "Index_type", "Comment", "Index_comment", "Visible", "Expression")
	for _, ix := range orderedKeys(t) {
		for i, part := range ix.Columns {
			c := t.Column(part.Column)
			var name, expression any = c.Spelling(), nil
			if c.Computed != "" {
				name, expression = nil, string(c.Computed)
			}
			l.Add(t.Name, map[bool]int{false: 1}[ix.Unique], ix.KeyName(), i+1, name,
				map[bool]string{false: "A", true: "D"}[part.Descending], nil, nil, nil,
				map[bool]string{false: "YES"}[c.NotNull], "BTREE", "", ix.Comment, "YES", expression)
		}
	}
	return l
}
