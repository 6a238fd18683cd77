package pgcatalog

import (
	"slices"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// foreignDataTables describe wrappers, servers and foreign tables.
var foreignDataTables = map[string]systemtable.Definition{
	"pg_foreign_data_wrapper": {Columns: "oid fdwname fdwowner fdwacl fdwoptions", Rows: wrapperRows},
	"pg_foreign_server": {
		Columns: "oid srvname srvowner srvfdw srvtype srvversion srvacl srvoptions", Rows: serverRows,
	},
	"pg_foreign_table": {Columns: "ftrelid ftserver ftoptions", Lookups: "ftrelid", Rows: foreignTableRows},
}

func wrapperRows(s *systemtable.Scan) error {
	return eachDefinition(s, func(d *catalog.Wrapper, owner catalog.ID) {
		s.Emit(systemtable.ID(d.ID), types.String(d.Name), systemtable.ID(owner), grantsOf(s, d),
			textsOrNull(d.Options))
	})
}

func serverRows(s *systemtable.Scan) error {
	return eachDefinition(s, func(d *catalog.Server, owner catalog.ID) {
		s.Emit(systemtable.ID(d.ID), types.String(d.Name), systemtable.ID(owner), systemtable.ID(d.Wrapper),
			systemtable.TextOrNull(d.Type), systemtable.TextOrNull(d.Release), grantsOf(s, d), textsOrNull(d.Options))
	})
}

func foreignTableRows(s *systemtable.Scan) error {
	all, err := s.Tables()
	for _, t := range all {
		if t.Foreign != nil {
			s.Emit(systemtable.ID(t.ID), systemtable.ID(t.Foreign.Server), textsOrNull(t.Foreign.Options))
		}
	}
	return err
}

// localTables is Scan.Tables without the foreign tables.
func localTables(s *systemtable.Scan) ([]*catalog.Table, error) {
	all, err := s.Tables()
	return slices.DeleteFunc(slices.Clone(all), func(t *catalog.Table) bool { return t.Foreign != nil }), err
}
