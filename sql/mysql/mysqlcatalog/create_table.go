package mysqlcatalog

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
)

func quoted(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

// createTable returns the CREATE TABLE statement for t, as SHOW CREATE TABLE prints it.
func createTable(ctx context.Context, x *catalog.Transaction, t *catalog.Table) (string, error) {
	var lines []string
	collation, _ := mysqltypes.DefaultCollation(t)
	for _, c := range t.VisibleColumns() {
		lines = append(lines, columnDefinition(c, collation))
	}
	for _, ix := range orderedKeys(t) {
		lines = append(lines, keyDefinition(t, ix))
	}
	for _, f := range t.ForeignKeys {
		referenced, err := x.TableByID(ctx, f.ReferencedTable)
		if err != nil {
			return "", err
		}
		name := quoted(referenced.Name)
		if referenced.Schema != t.Schema {
			schema, err := x.SchemaByID(ctx, referenced.Schema)
			if err != nil {
				return "", err
			}
			name = quoted(schema.Name) + "." + name
		}
		lines = append(lines, foreignKeyDefinition(name, catalog.UnresolvedForeignKey{
			Name: f.Name, Columns: t.ColumnNames(f.Columns),
			ReferencedColumns: referenced.ColumnNames(f.ReferencedColumns), OnDelete: f.OnDelete, OnUpdate: f.OnUpdate,
		}))
	}
	for _, k := range t.UnresolvedKeys {
		lines = append(lines, foreignKeyDefinition(quoted(k.Schema)+"."+quoted(k.Table), k))
	}
	for _, k := range t.Checks {
		lines = append(lines, "CONSTRAINT "+quoted(k.Name)+" CHECK ("+cmp.Or(k.SourceExpr, string(k.Expr))+")")
	}
	text := "CREATE TABLE " + quoted(t.Name) + " (\n  " + strings.Join(lines, ",\n  ") + "\n) DEFAULT CHARSET="
	if collation != mysqltypes.BinaryCharset {
		text += "utf8mb4 COLLATE="
	}
	text += collation
	if t.Comment != "" {
		text += " COMMENT=" + mysqltypes.Quote(t.Comment)
	}
	return text, nil
}

func columnDefinition(c *catalog.Column, tableCollation string) string {
	d := declarationOf(c)
	words := []string{quoted(c.Spelling()), typeOf(c)}
	add := func(has bool, text string) {
		if has {
			words = append(words, text)
		}
	}
	if own, isString := collationOf(c).(string); isString {
		add(own != tableCollation, "COLLATE "+own)
	}
	add(d.Generated != "", "GENERATED ALWAYS AS ("+d.Generated+") STORED")
	add(c.NotNull, "NOT NULL")
	add(d.Default != "" || (!c.NotNull && d.Generated == ""), "DEFAULT "+cmp.Or(d.Default, "NULL"))
	if d.OnUpdate {
		words = append(words, "ON UPDATE "+currentTimestamp(c))
	}
	add(c.OwnedSequence != 0, "AUTO_INCREMENT")
	add(c.Comment != "", "COMMENT "+mysqltypes.Quote(c.Comment))
	return strings.Join(words, " ")
}

func currentTimestamp(c *catalog.Column) string {
	if digits := c.Dialect.Type.Scale; digits > 0 {
		return fmt.Sprintf("CURRENT_TIMESTAMP(%d)", digits)
	}
	return "CURRENT_TIMESTAMP"
}

func keyDefinition(t *catalog.Table, ix *catalog.Index) string {
	parts := make([]string, len(ix.Columns))
	for i, part := range ix.Columns {
		c := t.Column(part.Column)
		parts[i] = quoted(c.Spelling())
		if c.Computed != "" {
			parts[i] = "(" + string(c.Computed) + ")"
		}
		if part.Descending {
			parts[i] += " DESC"
		}
	}
	text := "(" + strings.Join(parts, ",") + ")"
	if ix.Predicate != 0 {
		text += " WHERE " + string(t.Column(ix.Predicate).Computed)
	}
	switch {
	case ix.Primary:
		return "PRIMARY KEY " + text
	case ix.Unique:
		return "UNIQUE KEY " + quoted(ix.KeyName()) + " " + text
	}
	return "KEY " + quoted(ix.KeyName()) + " " + text
}

var actions = map[catalog.Action]string{
	catalog.Cascade: "CASCADE", catalog.SetNull: "SET NULL", catalog.SetDefault: "SET DEFAULT",
}

func foreignKeyDefinition(table string, k catalog.UnresolvedForeignKey) string {
	list := func(names []string) string {
		parts := make([]string, len(names))
		for i, name := range names {
			parts[i] = quoted(name)
		}
		return "(" + strings.Join(parts, ", ") + ")"
	}
	text := "FOREIGN KEY " + list(k.Columns) + " REFERENCES " + table + " " + list(k.ReferencedColumns)
	if k.Name != "" {
		text = "CONSTRAINT " + quoted(k.Name) + " " + text
	}
	if action := actions[k.OnDelete]; action != "" {
		text += " ON DELETE " + action
	}
	if action := actions[k.OnUpdate]; action != "" {
		text += " ON UPDATE " + action
	}
	return text
}
