package pgcatalog

import (
	"strings"

	"github.com/cairndb/cairn/sql/types/mysqltypes"
)

// isDialectFunction reports whether a built-in function exists only to implement MySQL's dialect. pg_proc omits such
// functions, because they have neither OIDs nor declared types.
func isDialectFunction(name string) bool { return strings.HasPrefix(name, mysqltypes.Prefix) }
