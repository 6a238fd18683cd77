package pgcatalog

import (
	_ "embed"
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/system/systemtable"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/charset"
	"github.com/cairndb/cairn/sql/types/pgdata"
)

//go:embed conversions.tsv
var conversions string

// ConversionName returns the name of the built-in conversion with the given OID, or "" if there is none.
func ConversionName(oid types.OID) string {
	prefix := fmt.Sprint(uint32(oid), "\t")
	for line := range strings.Lines(conversions) {
		if strings.HasPrefix(line, prefix) {
			return strings.Fields(line)[1]
		}
	}
	return ""
}

// conversionRows lists those of PostgreSQL's conversions that Cairn can perform.
func conversionRows(s *systemtable.Scan) error {
	for _, row := range pgdata.Rows(conversions) {
		var oid, from, to int64
		var name string
		if _, err := fmt.Sscan(strings.Join(row, " "), &oid, &name, &from, &to); err != nil {
			return fmt.Errorf("conversions.tsv: %w", err)
		}
		if charset.ByID(from).RequireSupported() == nil && charset.ByID(to).RequireSupported() == nil {
			s.Emit(types.Int(oid), types.String(name), systemtable.ID(catalog.PgCatalogSchemaID),
				systemtable.ID(catalog.BootstrapSuperuserID), types.Int(from), types.Int(to), types.Bool(true))
		}
	}
	return nil
}
