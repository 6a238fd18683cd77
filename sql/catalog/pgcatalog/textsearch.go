package pgcatalog

import (
	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/textsearch"
	"github.com/cairndb/cairn/sql/types"
)

// textSearchTables describe the configurations, dictionaries and parser of full text search.
var textSearchTables = map[string]systemtable.Definition{
	"pg_ts_config":     {Columns: "oid cfgname cfgnamespace cfgowner cfgparser", Rows: configurationRows},
	"pg_ts_config_map": {Columns: "mapcfg maptokentype mapseqno mapdict", Rows: configurationMapRows},
	"pg_ts_dict":       {Columns: "oid dictname dictnamespace dictowner dicttemplate", Rows: dictionaryRows},
	"pg_ts_parser":     {Columns: "oid prsname prsnamespace", Rows: parserRows},
	"pg_ts_template":   {Columns: "oid tmplname tmplnamespace", Rows: templateRows},
}

// The OIDs of the default parser and the dictionary templates, as in PostgreSQL.
const (
	defaultParser    = 3722
	simpleTemplate   = 3727
	snowballTemplate = 13150
)

func configurationRows(s *systemtable.Scan) error {
	for _, c := range textsearch.Configurations {
		s.Emit(types.Int(int64(c.OID)), types.String(c.Name), systemtable.ID(catalog.PgCatalogSchemaID),
			systemtable.ID(catalog.BootstrapSuperuserID), types.Int(defaultParser))
	}
	return nil
}

func configurationMapRows(s *systemtable.Scan) error {
	for _, c := range textsearch.Configurations {
		for i := range textsearch.TokenTypes {
			if d := c.Dictionary(textsearch.TokenType(i + 1)); d != nil {
				s.Emit(types.Int(int64(c.OID)), types.Int(int64(i+1)), types.Int(1), types.Int(int64(d.OID)))
			}
		}
	}
	return nil
}

func dictionaryRows(s *systemtable.Scan) error {
	for i, d := range textsearch.Dictionaries {
		template := int64(snowballTemplate)
		if i == 0 {
			template = simpleTemplate
		}
		s.Emit(types.Int(int64(d.OID)), types.String(d.Name), systemtable.ID(catalog.PgCatalogSchemaID),
			systemtable.ID(catalog.BootstrapSuperuserID), types.Int(template))
	}
	return nil
}

func parserRows(s *systemtable.Scan) error {
	s.Emit(types.Int(defaultParser), types.String("default"), systemtable.ID(catalog.PgCatalogSchemaID))
	return nil
}

func templateRows(s *systemtable.Scan) error {
	s.Emit(types.Int(simpleTemplate), types.String("simple"), systemtable.ID(catalog.PgCatalogSchemaID))
	s.Emit(types.Int(snowballTemplate), types.String("snowball"), systemtable.ID(catalog.PgCatalogSchemaID))
	return nil
}
