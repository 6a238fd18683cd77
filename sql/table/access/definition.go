package access

import (
	"context"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

// Printer prints the definition of an index as PostgreSQL does.
type Printer struct {
	// Ctx and Resolver decide which names must be qualified.
	Ctx      context.Context
	Resolver catalog.Resolver
	Table    *catalog.Table
	Index    *catalog.Index
	// Key and Predicate print the stored SQL of an index expression, with any parentheses that it needs, and that of a
	// partial index's predicate.
	Key, Predicate func(*catalog.Column) string
}

// CreateIndex returns the statement that pg_get_indexdef prints. table is the table's name as it should appear.
func (p *Printer) CreateIndex(table string) string {
	unique := ""
	if p.Index.DeclaredUnique() {
		unique = "UNIQUE "
	}
	if p.Table.IsPartitioned() {
		table = "ONLY " + table
	}
	text := "CREATE " + unique + "INDEX " + types.QuoteIdentifier(p.Index.Name) + " ON " + table + " " +
		p.clauses(false)
	if p.Index.Predicate != 0 {
		text += " WHERE " + p.Predicate(p.Table.Column(p.Index.Predicate))
	}
	return text
}

// Exclusion returns the definition of an exclusion constraint, without its deferrability.
func (p *Printer) Exclusion() string {
	text := "EXCLUDE " + p.clauses(true)
	if p.Index.Predicate != 0 {
		text += " WHERE (" + p.Predicate(p.Table.Column(p.Index.Predicate)) + ")"
	}
	return text
}

// Column prints a key column without its options, or an included column.
func (p *Printer) Column(id catalog.ColumnID) string {
	c := p.Table.Column(id)
	if c.Computed != "" {
		return p.Key(c)
	}
	return types.QuoteIdentifier(c.Name)
}

// Keys prints the key columns with their options.
func (p *Printer) Keys() (keys []string) {
	for _, key := range p.Index.Columns {
		keys = append(keys, p.Column(key.Column)+p.options(key))
	}
	return keys
}

// clauses prints the clauses from USING to WITH.
func (p *Printer) clauses(withOperators bool) string {
	ix := p.Index
	var included []string
	keys := p.Keys()
	for i := 0; withOperators && i < len(keys); i++ {
		keys[i] += " WITH " + p.operator(ix.Exclusion[i])
	}
	text := "USING " + ix.MethodName() + " (" + strings.Join(keys, ", ") + ")"
	for _, id := range ix.Stored {
		included = append(included, p.Column(id))
	}
	if len(included) > 0 {
		text += " INCLUDE (" + strings.Join(included, ", ") + ")"
	}
	if ix.NullsNotDistinct {
		text += " NULLS NOT DISTINCT"
	}
	if parameters := ix.ShownParameters(); len(parameters) > 0 {
		text += " WITH " + parameterList(parameters)
	}
	return text
}

// options prints the clauses that follow a key column, each after a space.
func (p *Printer) options(c catalog.IndexColumn) (text string) {
	if c.Collation != "" {
		text += " COLLATE " + types.QuoteIdentifier(c.Collation)
	}
	if class := MethodOf(p.Index).Class(c.Class); class != nil {
		text += " " + class.Qualifier(p.Ctx, p.Resolver) + c.Class
	}
	if len(c.ClassParameters) > 0 {
		text += " " + parameterList(c.ClassParameters)
	}
	switch {
	case c.Descending && c.NullsFirst:
		text += " DESC"
	case c.Descending:
		text += " DESC NULLS LAST"
	case c.NullsFirst:
		text += " NULLS FIRST"
	}
	return text
}

func parameterList(parameters []string) string {
	settings := make([]string, len(parameters))
	for i, setting := range parameters {
		name, value, _ := strings.Cut(setting, "=")
		if types.QuoteIdentifier(value) != value {
			value = "'" + strings.ReplaceAll(value, "'", "''") + "'"
		}
		if strings.Contains(value, `\`) { // This form does not depend on standard_conforming_strings.
			value = "E" + strings.ReplaceAll(value, `\`, `\\`)
		}
		settings[i] = name + "=" + value
	}
	return "(" + strings.Join(settings, ", ") + ")"
}

// Qualifier returns the schema and dot that must precede the name of the class under a resolver's search path, if any.
func (c *Class) Qualifier(ctx context.Context, r catalog.Resolver) string {
	if c.Extension == "" {
		return ""
	}
	e := types.ExtensionNamed(c.Extension)
	if _, visible, _ := catalog.ExtensionPosition(ctx, r, e, ""); visible {
		return ""
	}
	return types.QuoteIdentifier(catalog.ExtensionSchemaName(ctx, r, e)) + "."
}

func (p *Printer) operator(oid types.OID) string {
	if qualifier := catalog.ExtensionQualifier(p.Ctx, p.Resolver, oid); qualifier != "" {
		return "OPERATOR(" + qualifier + OperatorName(oid) + ")"
	}
	return OperatorName(oid)
}
