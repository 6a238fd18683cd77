package systemtable

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/catalog"
	"github.com/cairndb/cairn/sql/types"
)

var viewStatement = regexp.MustCompile(`(?ms)^CREATE VIEW (\w+) (?:\(([^)]*)\) )?AS\s(.*?);$`)

// Views returns the definitions in a script of CREATE VIEW statements, each of which ends with a semicolon at the end
// of a line. A statement's column list is Definition.Columns. Without one, the query supplies all columns in order.
func Views(script string) map[string]Definition {
	views := map[string]Definition{}
	for _, m := range viewStatement.FindAllStringSubmatch(script, -1) {
		views[m[1]] = Definition{Columns: strings.ReplaceAll(m[2], ",", " "), Query: m[3]}
	}
	return views
}

// completeQuery returns a query that yields all of a table's columns with their types.
func completeQuery(t *catalog.Table, d Definition) string {
	supplied := strings.Fields(d.Columns)
	var targets, aliases []string
	for _, c := range t.Columns {
		position := t.AttributeNumber(c.ID) - 1
		if len(supplied) > 0 {
			position = slices.Index(supplied, c.Name)
		}
		value := "NULL"
		if position >= 0 {
			value, aliases = fmt.Sprint("c", position), append(aliases, fmt.Sprint("c", len(aliases)))
		}
		targets = append(targets, value+"::pg_catalog."+types.QuoteIdentifier(c.Type.Name))
	}
	return fmt.Sprintf("SELECT %s FROM (%s) v (%s)", strings.Join(targets, ", "), d.Query, strings.Join(aliases, ", "))
}
