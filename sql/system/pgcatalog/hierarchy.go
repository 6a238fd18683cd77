package pgcatalog

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/table/access"
	"github.com/cairndb/cairn/sql/table/partition"
	"github.com/cairndb/cairn/sql/types"
)

var hierarchyTables = map[string]systemtable.Definition{
	"pg_inherits": {
		Columns: "inhrelid inhparent inhseqno inhdetachpending", Lookups: "inhrelid", References: "inhparent",
		Rows: inheritsRows,
	},
	"pg_partitioned_table": {
		Columns: "partrelid partstrat partnatts partdefid partattrs partclass partcollation partexprs",
		Lookups: "partrelid", Rows: partitionedRows,
	},
}

func inheritsRows(s *systemtable.Scan) error {
	all, err := s.Tables()
	for _, t := range all {
		for i, parent := range t.Parents {
			p := parentOf(s, t)
			s.Emit(systemtable.ID(t.ID), systemtable.ID(parent), types.Int(int64(i+1)),
				types.Bool(p != nil && p.Detaching() == t.ID))
		}
		for _, ix := range t.Keys() {
			if ix.Parent != 0 {
				s.Emit(systemtable.ID(ix.OID), systemtable.ID(ix.Parent), types.Int(1), types.Bool(false))
			}
		}
	}
	return err
}

func partitionedRows(s *systemtable.Scan) error {
	all, err := s.Tables()
	for _, t := range all {
		p := t.Partitioning
		if p == nil {
			continue
		}
		var collations, classes []int64
		var expressions []catalog.StoredSQL
		key := *t.PartitionKey()
		if p.Strategy == catalog.ByHash {
			key.Method = "hash"
		}
		for i, k := range p.Key {
			c := t.Column(k.Column)
			collations = append(collations, int64(c.Type.CollationOID()))
			classes = append(classes, classOID(access.ClassOf(t, &key, i)))
			if c.Computed != "" {
				expressions = append(expressions, c.Computed)
			}
		}
		s.Emit(systemtable.ID(t.ID), char(byte(p.Strategy)), types.Int(int64(len(p.Key))), systemtable.ID(p.Default),
			systemtable.Integers(types.Int2Vector, t.AttributeNumbers(indexColumns(t.PartitionKey()))),
			systemtable.Integers(types.OIDVector, classes), systemtable.Integers(types.OIDVector, collations),
			catalog.NodeTreeOf(expressions))
	}
	return err
}

// parentOf returns the partitioned table of which t is a partition, or nil.
func parentOf(s *systemtable.Scan, t *catalog.Table) *catalog.Table {
	if !t.IsPartition() {
		return nil
	}
	parent, _ := s.Descriptor(t.Parents[0]).(*catalog.Table)
	return parent
}

// boundOf returns the value of pg_class.relpartbound, or "" for NULL.
func boundOf(s *systemtable.Scan, t *catalog.Table) string {
	if t == nil || !t.IsPartition() || !s.Uses("relpartbound") || parentOf(s, t) == nil {
		return ""
	}
	return partition.BoundTree(parentOf(s, t), t)
}

// parentConstraint returns the OID of the constraint to which that of an index of t is attached, or 0.
func parentConstraint(s *systemtable.Scan, t *catalog.Table, ix *catalog.Index) catalog.ID {
	if parent := parentOf(s, t); parent != nil {
		for _, other := range parent.Keys() {
			if other.OID == ix.Parent {
				return other.ConstraintOID
			}
		}
	}
	return 0
}
