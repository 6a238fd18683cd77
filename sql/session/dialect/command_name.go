package dialect

import (
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/schemachange"
)

// DDLName derives an approximate command name, such as "CREATE TABLE", from the type of a DDL statement.
func DDLName(n parser.Node) string {
	if d, ok := n.(*parser.DDLBatch); ok {
		return d.Tag
	}
	switch n.(type) {
	case *parser.Drop, *parser.Rename, *parser.SetSchema, *parser.AlterOwner, *parser.RefreshVersion, *parser.MoveAll,
		*parser.LinkToExtension, *parser.CommentOnOID:
		return schemachange.Tag(n)
	}
	name := strings.TrimPrefix(fmt.Sprintf("%T", n), "*parser.")
	var b strings.Builder
	for i, c := range name {
		if i > 0 && c >= 'A' && c <= 'Z' {
			b.WriteByte(' ')
		}
		b.WriteRune(c)
	}
	return strings.ToUpper(b.String())
}

// CommandName names a utility statement in errors.
func CommandName(n parser.Node) string {
	switch n := n.(type) {
	case *parser.Transaction:
		return [...]string{
			"BEGIN", "COMMIT", "ROLLBACK", "SAVEPOINT", "RELEASE", "ROLLBACK", "PREPARE TRANSACTION", "COMMIT PREPARED",
			"ROLLBACK PREPARED",
		}[n.Kind]
	case *parser.CallProcedure:
		return "CALL"
	case *parser.Listen:
		return strings.ToUpper(n.Kind)
	}
	return DDLName(n)
}
