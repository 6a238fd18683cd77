package pgcatalog

import (
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// indexColumns returns the table columns of an index: its key columns, followed by its INCLUDE columns.
func indexColumns(ix *catalog.Index) []catalog.ColumnID {
	all := make([]catalog.ColumnID, 0, len(ix.Columns)+len(ix.Stored))
	for _, c := range ix.Columns {
		all = append(all, c.Column)
	}
	return append(all, ix.Stored...)
}

func indexRows(s *systemtable.Scan) error {
	all, err := s.Tables()
	if err != nil {
		return err
	}
	for _, t := range all {
		for _, ix := range indexesOf(t) {
			var collations, classes []int64
			var options []int64
			for _, k := range ix.Columns {
				c := t.Column(k.Column)
				option := int64(0)
				if k.Descending {
					option |= 1
				}
				if k.NullsFirst {
					option |= 2
				}
				options = append(options, option)
				collations = append(collations, int64(c.Type.CollationOID()))
				classes = append(classes, operatorClassOf(c.Type, k.Class))
			}
			attributes := t.AttributeNumbers(indexColumns(ix))
			var expressions []string
			for _, id := range indexColumns(ix) {
				if c := t.Column(id); c.Computed != "" {
					expressions = append(expressions, c.Computed)
				}
			}
			predicate := ""
			if ix.Predicate != 0 {
				predicate = t.Column(ix.Predicate).Computed
			}
			public := ix.State == catalog.Public
			if !s.Emit(
				systemtable.ID(ix.OID), systemtable.ID(t.ID), types.Int(int64(len(ix.Columns)+len(ix.Stored))),
				types.Int(int64(len(ix.Columns))), types.Bool(ix.Unique || ix.Deferrable),
				types.Bool(ix.NullsNotDistinct), types.Bool(ix.Primary), types.Bool(!ix.Deferrable),
				types.Bool(public && !ix.Incomplete),
				types.Bool(public), types.Bool(true), systemtable.Integers(types.Int2Vector, attributes),
				systemtable.Integers(types.OIDVector, collations), systemtable.Integers(types.OIDVector, classes),
				systemtable.Integers(types.Int2Vector, options),
				systemtable.TextOrNull(strings.Join(expressions, ", ")), systemtable.TextOrNull(predicate),
				types.Bool(ix.Clustered), types.Bool(ix.ReplicaIdentity),
			) {
				return nil
			}
		}
	}
	return nil
}

func indexesRows(s *systemtable.Scan) error {
	all, err := s.Tables()
	if err != nil {
		return err
	}
	for _, t := range all {
		for _, ix := range indexesOf(t) {
			s.Emit(s.SchemaName(t.Schema), types.String(t.Name), types.String(ix.Name),
				types.String(IndexDefinition(s, t, ix, s.SchemaName(t.Schema).S)))
		}
	}
	return nil
}

// IndexDefinition returns the CREATE INDEX statement for an index, as pg_get_indexdef prints it.
func IndexDefinition(s *systemtable.Scan, t *catalog.Table, ix *catalog.Index, schema string) string {
	on := " ON "
	if t.IsPartitioned() {
		on = " ON ONLY "
	}
	var b strings.Builder
	b.WriteString("CREATE ")
	if ix.Unique || ix.Deferrable {
		b.WriteString("UNIQUE ")
	}
	b.WriteString(
		"INDEX " + types.QuoteIdentifier(ix.Name) + on + types.QuoteIdentifier(schema) + "." +
			types.QuoteIdentifier(t.Name) + " USING btree (",
	)
	for i, k := range ix.Columns {
		if i > 0 {
			b.WriteString(", ")
		}
		b.WriteString(IndexColumnDefinition(s, t, k))
	}
	b.WriteString(")")
	for i, id := range ix.Stored {
		if i == 0 {
			b.WriteString(" INCLUDE (")
		} else {
			b.WriteString(", ")
		}
		b.WriteString(types.QuoteIdentifier(t.Column(id).Name))
		if i == len(ix.Stored)-1 {
			b.WriteString(")")
		}
	}
	if ix.NullsNotDistinct {
		b.WriteString(" NULLS NOT DISTINCT")
	}
	if ix.Predicate != 0 {
		b.WriteString(" WHERE " + s.Readable(t.Column(ix.Predicate).Computed))
	}
	return b.String()
}

// IndexColumnDefinition returns a key column of an index with its direction.
func IndexColumnDefinition(s *systemtable.Scan, t *catalog.Table, k catalog.IndexColumn) string {
	c := t.Column(k.Column)
	text := types.QuoteIdentifier(c.Name)
	switch {
	case c.Bare:
		text = s.Readable(c.Computed)
	case c.Computed != "":
		text = "(" + s.Readable(c.Computed) + ")"
	}
	return text + k.Options()
}
