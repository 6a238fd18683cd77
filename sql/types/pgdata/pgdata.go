// Package pgdata reads the tables that come from PostgreSQL. Those of package types lie in this folder, and the others
// beside the code that embeds them. `make generate NAME=tables` regenerates them all, and the queries in
// test/sql/tables define their fields.
package pgdata

import "strings"

// Rows splits each line of a table at its tabs. It omits the comments, which begin with #.
func Rows(table string) [][]string {
	rows := make([][]string, 0, strings.Count(table, "\n"))
	for line := range strings.Lines(table) {
		if line[0] != '#' {
			rows = append(rows, strings.Split(strings.TrimSuffix(line, "\n"), "\t"))
		}
	}
	return rows
}
