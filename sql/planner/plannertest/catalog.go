// Package plannertest supports the tests of sql/planner/bind, sql/planner/opt and sql/planner, which need no server. It
// has an in-memory catalog, a checker of plan invariants and a runner for datadriven scripts.
package plannertest

import (
	"context"
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/statistics"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/planner"
	"github.com/cairndb/cairn/sql/planner/bind"
	"github.com/cairndb/cairn/sql/planner/plan"
	"github.com/cairndb/cairn/sql/types"
	_ "github.com/cairndb/cairn/sql/types/functions" // registers the built-in functions
)

// Catalog is an in-memory catalog.Resolver whose relations the tests create with SQL.
type Catalog struct {
	relations map[string]catalog.Relation
	analyzed  map[catalog.ID]*statistics.Table
	next      catalog.ID
	// disabled are the plan methods that the optimizer should avoid.
	disabled plan.Methods
}

// NewCatalog returns an empty catalog.
func NewCatalog() *Catalog {
	return &Catalog{
		relations: map[string]catalog.Relation{}, analyzed: map[catalog.ID]*statistics.Table{},
		next: catalog.FirstUserID,
	}
}

var publicSchema = &catalog.Schema{Header: catalog.Header{ID: catalog.PublicSchemaID, Name: "public"}}

// CurrentDatabase implements catalog.Resolver.
func (c *Catalog) CurrentDatabase() *catalog.Database {
	return &catalog.Database{Header: catalog.Header{Name: "postgres"}, Locale: catalog.CLocale}
}

// SearchPath implements catalog.Resolver.
func (c *Catalog) SearchPath(context.Context) ([]*catalog.Schema, error) {
	return []*catalog.Schema{publicSchema}, nil
}

// CreationSchema implements catalog.Resolver.
func (c *Catalog) CreationSchema(context.Context) (*catalog.Schema, error) {
	return publicSchema, nil
}

// Relation implements catalog.Resolver.
func (c *Catalog) Relation(_ context.Context, name catalog.Name) (catalog.Relation, error) {
	if name.Schema != "" && name.Schema != "public" {
		return nil, catalog.UndefinedSchema(name.Schema)
	}
	if r, ok := c.relations[name.Object]; ok {
		return r, nil
	}
	return nil, nil
}

// Index implements catalog.Resolver.
func (c *Catalog) Index(context.Context, catalog.Name) (*catalog.Table, *catalog.Index, error) {
	return nil, nil, nil
}

// RelationByID implements catalog.Resolver.
func (c *Catalog) RelationByID(_ context.Context, id catalog.ID) (catalog.Relation, error) {
	for _, r := range c.relations {
		if r.Head().ID == id {
			return r, nil
		}
	}
	return nil, nil
}

// TableByID implements catalog.Resolver.
func (c *Catalog) TableByID(ctx context.Context, id catalog.ID) (*catalog.Table, error) {
	r, err := c.RelationByID(ctx, id)
	t, _ := r.(*catalog.Table)
	return t, err
}

// Type implements catalog.Resolver.
func (c *Catalog) Type(context.Context, catalog.Name) (*catalog.Type, error) { return nil, nil }

// Types implements catalog.Resolver.
func (c *Catalog) Types(context.Context) ([]*catalog.Type, error) { return nil, nil }

// Functions implements catalog.Resolver.
func (c *Catalog) Functions(context.Context, catalog.Name) ([]*catalog.Function, error) {
	return nil, nil
}

// AllFunctions implements catalog.Resolver.
func (c *Catalog) AllFunctions(context.Context) ([]*catalog.Function, error) { return nil, nil }

// SchemaNamed implements catalog.Resolver.
func (c *Catalog) SchemaNamed(context.Context, string) (*catalog.Schema, error) {
	return publicSchema, nil
}

// SchemaByID implements catalog.Resolver.
func (c *Catalog) SchemaByID(context.Context, catalog.ID) (*catalog.Schema, error) {
	return publicSchema, nil
}

// DatabaseNamed implements catalog.Resolver.
func (c *Catalog) DatabaseNamed(context.Context, string) (*catalog.Database, error) {
	return nil, nil
}

// RoleNamed implements catalog.Resolver.
func (c *Catalog) RoleNamed(context.Context, string) (*catalog.Role, error) { return nil, nil }

// Relations implements catalog.Resolver.
func (c *Catalog) Relations(context.Context) ([]catalog.Relation, error) { return nil, nil }

// Schemas implements catalog.Resolver.
func (c *Catalog) Schemas(context.Context) ([]*catalog.Schema, error) { return nil, nil }

// Databases implements catalog.Resolver.
func (c *Catalog) Databases(context.Context) ([]*catalog.Database, error) { return nil, nil }

// Roles implements catalog.Resolver.
func (c *Catalog) Roles(context.Context) ([]*catalog.Role, error) { return nil, nil }

// DescriptorCount implements catalog.Resolver.
func (c *Catalog) DescriptorCount() int { return len(c.relations) }

// Find implements catalog.Resolver.
func (c *Catalog) Find(context.Context, ...catalog.Search) ([]catalog.Descriptor, error) {
	return nil, nil
}

// Epoch implements catalog.Resolver.
func (c *Catalog) Epoch() uint64 { return 1 }

// Statistics implements catalog.Resolver.
func (c *Catalog) Statistics(_ context.Context, t *catalog.Table) (*statistics.Table, error) {
	return c.analyzed[t.ID], nil
}

// RowCountersOf implements catalog.Resolver.
func (c *Catalog) RowCountersOf(context.Context, []*catalog.Table) (map[catalog.ID]*catalog.RowCounters, error) {
	return nil, nil
}

func parseTestExpression(text string) (parser.Expression, error) {
	s, err := postgres.Parse("SELECT " + text)
	if err != nil {
		return nil, err
	}
	return s[0].AST.(*parser.Select).Targets[0].Expression, nil
}

// Context returns a binding context over c for the statement with the given text.
func (c *Catalog) Context(text string) *bind.Context {
	return &bind.Context{
		Ctx: context.Background(), Resolver: c, Types: &types.Context{}, StoredGrammar: postgres.Grammar,
		ParseExpression: parseTestExpression, Text: text, Disabled: c.disabled,
	}
}

// expressionText extracts the text of a default or check expression. Tests must write it in parentheses, at the end of
// its column or constraint.
func expressionText(text string, at parser.Position) catalog.StoredSQL {
	rest := text[at:]
	depth := 0
	begin := strings.IndexByte(rest, '(')
	for i := begin; i < len(rest); i++ {
		switch rest[i] {
		case '(':
			depth++
		case ')':
			depth--
			if depth == 0 {
				return catalog.StoredSQL(rest[begin : i+1])
			}
		}
	}
	return ""
}

// Define runs CREATE TABLE, CREATE INDEX and CREATE VIEW statements.
func (c *Catalog) Define(text string) error {
	statements, err := postgres.Parse(text)
	if err != nil {
		return err
	}
	for _, s := range statements {
		switch x := s.AST.(type) {
		case *parser.CreateTable:
			if err := c.createTable(text, x); err != nil {
				return err
			}
		case *parser.CreateIndex:
			t := c.relations[x.Table.Name].(*catalog.Table)
			ix := catalog.Index{ID: t.NextIndex, Name: x.Name, Unique: x.Unique}
			t.NextIndex++
			for _, e := range x.Elements {
				ix.Columns = append(ix.Columns, catalog.IndexColumn{
					Column: t.ColumnNamed(e.Column).ID, Descending: e.Descending, NullsFirst: e.Descending,
				})
			}
			for _, n := range x.Including {
				ix.Stored = append(ix.Stored, t.ColumnNamed(n).ID)
			}
			t.Indexes = append(t.Indexes, ix)
		case *parser.CreateView:
			describing := c.Context(text)
			describing.DescribeOnly = true
			q, err := planner.Build(describing, x.Query)
			if err != nil {
				return err
			}
			stored, err := bind.StoreQuery(c.Context(text), x.Query)
			if err != nil {
				return err
			}
			v := &catalog.View{
				Header: catalog.Header{ID: c.next, Name: x.Name.Name}, Query: stored, Schema: catalog.PublicSchemaID,
			}
			c.next++
			for i, k := range q.Columns {
				v.Columns = append(v.Columns, catalog.Column{
					ID: catalog.ColumnID(i + 1), Name: k.Name, Type: k.Type,
				})
			}
			c.relations[x.Name.Name] = v
		default:
			return fmt.Errorf("the test catalog does not support %T", x)
		}
	}
	return nil
}

func (c *Catalog) createTable(text string, x *parser.CreateTable) error {
	t := &catalog.Table{
		Header: catalog.Header{ID: c.next, Name: x.Name.Name}, Schema: catalog.PublicSchemaID, NextIndex: 2,
	}
	c.next++
	t.Primary = catalog.Index{ID: 1, Name: x.Name.Name + "_pkey", Unique: true, Encoding: catalog.PrimaryEncoding}
	primary := func(names ...string) {
		t.Primary.Primary = true
		for _, n := range names {
			column := t.ColumnNamed(n)
			column.NotNull = true
			t.Primary.Columns = append(t.Primary.Columns, catalog.IndexColumn{Column: column.ID})
		}
	}
	unique := func(names ...string) {
		ix := catalog.Index{
			ID: t.NextIndex, Name: x.Name.Name + "_" + strings.Join(names, "_") + "_key", Unique: true,
			Constraint: true,
		}
		t.NextIndex++
		for _, n := range names {
			ix.Columns = append(ix.Columns, catalog.IndexColumn{Column: t.ColumnNamed(n).ID})
		}
		t.Indexes = append(t.Indexes, ix)
	}
	refer := func(k *parser.Constraint, names ...string) {
		to := c.relations[k.References.Name].(*catalog.Table)
		key := catalog.ForeignKey{Table: t.ID, ReferencedTable: to.ID}
		for i, n := range names {
			key.Columns = append(key.Columns, t.ColumnNamed(n).ID)
			key.ReferencedColumns = append(key.ReferencedColumns, to.Primary.Columns[i].Column)
		}
		t.ForeignKeys, to.ReferencedBy = append(t.ForeignKeys, key), append(to.ReferencedBy, key)
	}
	for i, d := range x.Columns {
		modifiers, err := d.Type.ModifierWords()
		if err != nil {
			return err
		}
		typ, err := types.FromName(d.Type.Names, modifiers, d.Type.ArrayDepth)
		if err != nil {
			return err
		}
		t.Columns = append(t.Columns, catalog.Column{ID: catalog.ColumnID(i + 1), Name: d.Name, Type: typ})
		column := &t.Columns[i]
		for _, k := range d.Constraints {
			switch k.Kind {
			case parser.PrimaryKey:
				primary(d.Name)
			case parser.Unique:
				unique(d.Name)
			case parser.ForeignKey:
				refer(k, d.Name)
			case parser.NotNull:
				column.NotNull = true
			case parser.DefaultValue:
				column.Default = expressionText(text, k.Position)
			case parser.Generated:
				column.Generated = expressionText(text, k.Position)
			case parser.Identity:
				column.Identity, column.Default = catalog.IdentityByDefault, "unique_rowid()"
				if k.Always {
					column.Identity = catalog.IdentityAlways
				}
				column.Default = "random()::int"
			case parser.Check:
				t.Checks = append(t.Checks, catalog.Check{
					Name: t.Name + "_" + d.Name + "_check", Expr: expressionText(text, k.Position),
				})
			}
		}
	}
	for _, k := range x.Constraints {
		switch k.Kind {
		case parser.PrimaryKey:
			primary(k.Columns...)
		case parser.Unique:
			unique(k.Columns...)
		case parser.ForeignKey:
			refer(k, k.Columns...)
		}
	}
	if len(t.Primary.Columns) == 0 {
		id := catalog.ColumnID(len(t.Columns) + 1)
		t.Columns = append(t.Columns, catalog.Column{
			ID: id, Name: catalog.HiddenRowIDColumnName, Type: types.Int8, Hidden: true, NotNull: true,
			Default: "(random() * 1000000)::bigint",
		})
		t.Primary.Columns = []catalog.IndexColumn{{Column: id}}
	}
	c.relations[t.Name] = t
	return nil
}

// Definitions implements catalog.Resolver.
func (c *Catalog) Definitions(context.Context, catalog.Kind, catalog.Name) ([]catalog.Definition, error) {
	return nil, nil
}

// RefreshAfterMiss implements catalog.Resolver.
func (c *Catalog) RefreshAfterMiss(context.Context) (bool, error) { return false, nil }

// Version implements catalog.Resolver.
func (*Catalog) Version() types.PostgresVersion { return types.Postgres17 }
