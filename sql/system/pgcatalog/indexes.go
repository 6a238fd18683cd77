package pgcatalog

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/table/access"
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

// indexKey holds the columns of pg_index that describe the columns of an index.
type indexKey struct{ attributes, collations, classes, options, expressions types.Datum }

func keyOf(t *catalog.Table, ix *catalog.Index) indexKey {
	var collations, classes, options []int64
	declared := indexColumns(ix)
	for i, k := range ix.Columns {
		option := int64(0)
		if k.Descending {
			option |= 1
		}
		if k.NullsFirst {
			option |= 2
		}
		options = append(options, option)
		collations = append(collations, int64(t.Column(k.Column).Type.CollationOID()))
		classes = append(classes, classOID(access.ClassOf(t, ix, i)))
		declared[i] = t.DeclaredColumn(k).ID
	}
	var expressions []catalog.StoredSQL
	for _, id := range declared {
		if c := t.Column(id); c.Computed != "" {
			expressions = append(expressions, c.Computed)
		}
	}
	return indexKey{
		attributes: systemtable.Integers(types.Int2Vector, t.AttributeNumbers(declared)),
		collations: systemtable.Integers(types.OIDVector, collations),
		classes:    systemtable.Integers(types.OIDVector, classes),
		options:    systemtable.Integers(types.Int2Vector, options), expressions: catalog.NodeTreeOf(expressions),
	}
}

func indexRows(s *systemtable.Scan) error {
	all, err := s.Tables()
	if err != nil {
		return err
	}
	usesKey := s.Uses("indkey", "indcollation", "indclass", "indoption", "indexprs")
	for _, t := range all {
		for _, ix := range t.AllIndexes() {
			var key indexKey
			if usesKey {
				key = keyOf(t, ix)
			}
			var predicate catalog.StoredSQL
			if ix.Predicate != 0 {
				predicate = t.Column(ix.Predicate).Computed
			}
			public := ix.State == catalog.Public
			if !s.Emit(
				systemtable.ID(ix.OID), systemtable.ID(t.ID), types.Int(int64(len(ix.Columns)+len(ix.Stored))),
				types.Int(int64(len(ix.Columns))), types.Bool(ix.DeclaredUnique()),
				types.Bool(ix.NullsNotDistinct), types.Bool(ix.Primary), types.Bool(!ix.Deferrable),
				types.Bool(public && !ix.Incomplete),
				types.Bool(public), types.Bool(true), key.attributes, key.collations, key.classes, key.options,
				key.expressions, predicate.NodeTree(),
				types.Bool(ix.Clustered), types.Bool(ix.ReplicaIdentity), types.Bool(ix.Exclusion != nil),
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
		for _, ix := range t.AllIndexes() {
			s.Emit(s.SchemaName(t.Schema), types.String(t.Name), types.String(ix.Name),
				s.Definition("indexdef", types.IndexDefinition, ix.OID))
		}
	}
	return nil
}
