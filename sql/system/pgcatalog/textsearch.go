package pgcatalog

import (
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/textsearch"
)

// textSearchTables describe the configurations, dictionaries and parser of full text search.
var textSearchTables = map[string]systemtable.Definition{
	"pg_ts_config":     {Columns: "oid cfgname cfgnamespace cfgowner cfgparser", Rows: configurationRows},
	"pg_ts_config_map": {Columns: "mapcfg maptokentype mapseqno mapdict", Rows: configurationMapRows},
	"pg_ts_dict": {
		Columns: "oid dictname dictnamespace dictowner dicttemplate dictinitoption", Rows: dictionaryRows,
	},
	"pg_ts_parser": {Columns: "oid prsname prsnamespace prsstart prstoken prsend prsheadline prslextype",
		Rows: parserRows},
	"pg_ts_template": {Columns: "oid tmplname tmplnamespace tmplinit tmpllexize", Rows: templateRows},
}

const (
	defaultParser = 3722
)

func configurationRows(s *systemtable.Scan) error {
	for _, c := range textsearch.Configurations {
		s.Emit(types.Int(int64(c.OID)), types.String(c.Name), systemtable.ID(catalog.PgCatalogSchemaID),
			systemtable.ID(catalog.BootstrapSuperuserID), types.Int(defaultParser))
	}
	return eachDefinition(s, func(f *catalog.TextSearchConfiguration, owner catalog.ID) {
		s.Emit(systemtable.ID(f.ID), types.String(f.Name), systemtable.ID(f.Schema), systemtable.ID(owner),
			types.Int(defaultParser))
	})
}

func configurationMapRows(s *systemtable.Scan) error {
	emit := func(configuration catalog.ID, mappings []catalog.TokenMapping) {
		counts := map[textsearch.TokenType]int64{}
		for _, m := range mappings {
			counts[m.Token]++
			s.Emit(systemtable.ID(configuration), types.Int(int64(m.Token)), types.Int(counts[m.Token]),
				systemtable.OID(m.Dictionary))
		}
	}
	for _, c := range textsearch.Configurations {
		emit(catalog.ID(c.OID), catalog.MappingsOf(c))
	}
	return eachDefinition(s, func(f *catalog.TextSearchConfiguration, _ catalog.ID) {
		emit(f.ID, f.Mappings)
	})
}

func dictionaryRows(s *systemtable.Scan) error {
	for _, d := range textsearch.Dictionaries {
		s.Emit(types.Int(int64(d.OID)), types.String(d.Name), systemtable.ID(catalog.PgCatalogSchemaID),
			systemtable.ID(catalog.BootstrapSuperuserID), types.Int(int64(d.Template)), dictionaryOptions(d.Options))
	}
	return eachDefinition(s, func(f *catalog.TextSearchDictionary, owner catalog.ID) {
		s.Emit(systemtable.ID(f.ID), types.String(f.Name), systemtable.ID(f.Schema), systemtable.ID(owner),
			types.Int(int64(f.Template)), dictionaryOptions(f.Options))
	})
}

// dictionaryOptions returns pg_ts_dict.dictinitoption, which pg_dump copies into CREATE TEXT SEARCH DICTIONARY. Valid
// values contain no quotes.
func dictionaryOptions(options []textsearch.Option) types.Datum {
	var list []string
	for _, o := range options {
		if !o.Number {
			o.Value = "'" + o.Value + "'"
		}
		list = append(list, o.Name+" = "+o.Value)
	}
	return systemtable.TextOrNull(strings.Join(list, ", "))
}

func parserRows(s *systemtable.Scan) error {
	s.Emit(types.Int(defaultParser), types.String("default"), systemtable.ID(catalog.PgCatalogSchemaID),
		functionNamed("prsd_start"), functionNamed("prsd_nexttoken"), functionNamed("prsd_end"),
		functionNamed("prsd_headline"), functionNamed("prsd_lextype"))
	return nil
}

func templateRows(s *systemtable.Scan) error {
	installed, err := extensionsOf(s)
	for _, t := range textsearch.Templates() {
		if schema, exists := installed.schemaOf(types.OID(t)); exists {
			s.Emit(types.Int(int64(t)), types.String(t.String()), schema, functionNamed("d"+t.String()+"_init"),
				functionNamed("d"+t.String()+"_lexize"))
		}
	}
	return err
}

// TextSearchComment returns the comment on a built-in parser, template, configuration or dictionary, or "".
func TextSearchComment(oid uint32) string {
	switch c, d := textsearch.ConfigurationByOID(oid), textsearch.DictionaryByOID(oid); {
	case oid == defaultParser:
		return "default word parser"
	case oid == uint32(textsearch.SnowballTemplate):
		return "snowball stemmer"
	case oid == uint32(textsearch.SimpleTemplate), d != nil && d.Template == textsearch.SimpleTemplate:
		return "simple dictionary: just lower case and check for stopword"
	case d != nil:
		return "snowball stemmer for " + strings.TrimSuffix(d.Name, "_stem") + " language"
	case c == nil:
		return ""
	case c.Name == "simple":
		return "simple configuration"
	default:
		return "configuration for " + c.Name + " language"
	}
}
