package catalog

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/types/declaration"
)

// This file holds the parts of descriptors that exist for MySQL's dialect. They are stored, so the catalog must know
// them whether or not that dialect is linked in.

// Declare sets the column's Dialect, which may be nil, and makes its Type agree.
func (c *Column) Declare(d *declaration.Column) {
	c.Dialect = d
	if d == nil {
		c.Type = c.Type.WithDialect(nil)
	} else {
		c.Type = c.Type.WithDialect(&d.Type)
	}
}

// CollationParameter is the storage parameter with the dialect's name for the default collation of a table.
const CollationParameter = "mysql_collation"

// SetDefaultCollation sets CollationParameter, unless the table has it.
func (t *Table) SetDefaultCollation(name string) {
	if _, isRecorded := t.Parameter(CollationParameter); !isRecorded {
		t.Parameters = append(slices.Clip(t.Parameters), CollationParameter+"="+name)
	}
}

// UnresolvedForeignKey is a foreign key whose referenced table does not exist, which MySQL allows while
// foreign_key_checks is 0. It becomes a ForeignKey when that table is created.
type UnresolvedForeignKey struct {
	Name              string   `json:"name,omitempty"`
	Columns           []string `json:"columns"`
	Schema            string   `json:"schema"`
	Table             string   `json:"table"`
	ReferencedColumns []string `json:"referencedColumns"`
	OnDelete          Action   `json:"onDelete,omitempty"`
	OnUpdate          Action   `json:"onUpdate,omitempty"`
}

// PrimaryKeyName is MySQL's name for the primary key of every table.
const PrimaryKeyName = "PRIMARY"

// KeyName returns MySQL's name for the index, which is unique only within its table.
func (ix *Index) KeyName() string {
	if ix.Primary {
		return PrimaryKeyName
	}
	return cmp.Or(ix.Label, ix.Name)
}

// KeyNamed returns the index among Keys with the given KeyName, ignoring case, or nil.
func (t *Table) KeyNamed(name string) *Index {
	for _, ix := range t.Keys() {
		if strings.EqualFold(ix.KeyName(), name) {
			return ix
		}
	}
	return nil
}

// Spelling returns the column's name in the letter case in which it was declared.
func (c *Column) Spelling() string {
	if c.Dialect != nil && strings.EqualFold(c.Dialect.Spelling, c.Name) {
		return c.Dialect.Spelling
	}
	return c.Name
}

// schemasInMySQL is schemasFor for a name that has MySQL set. A temporary table without a Home belongs to whichever
// schemas are in the search path.
func (x *Transaction) schemasInMySQL(ctx context.Context, name Name) ([]*Schema, error) {
	name.MySQL = false
	schemas, err := x.schemasFor(ctx, name)
	own := x.schemaNamed(x.databaseID(), TemporarySchemaAlias)
	if err != nil || own == nil {
		return schemas, err
	}
	t, ok := x.peek(x.named(nameKey{own.ID, relationNames, name.Object})).(*Table)
	if !ok {
		return schemas, nil
	}
	path, err := x.SearchPath(ctx)
	if err != nil {
		return nil, err
	}
	isHome := func(s *Schema) bool { return s.Name == t.Home || (t.Home == "" && slices.Contains(path, s)) }
	switch {
	case t.Name != name.Object || !slices.ContainsFunc(schemas, isHome): // The name can be that of an index of t.
		if name.Schema == "" {
			schemas = slices.DeleteFunc(slices.Clone(schemas), (*Schema).IsTemporary)
		}
	case name.Schema != "" && !schemas[0].Virtual:
		schemas = []*Schema{own}
	}
	return schemas, nil
}
