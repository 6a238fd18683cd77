package pgcatalog

import (
	_ "embed"
	"strconv"
	"strings"
	"sync"

	"github.com/cairndb/cairn/sql/catalog/systemtable"
	"github.com/cairndb/cairn/sql/types"
)

// operatorClassFacts has PostgreSQL's operator classes for B-trees, the only index method of Cairn. opclass.sql writes
// it.
//
//go:embed opclass.tsv
var operatorClassFacts string

var operatorClassTables = map[string]systemtable.Definition{
	"pg_opfamily": factTable("pg_opfamily", "oid opfmethod opfname opfnamespace opfowner"),
	"pg_opclass": factTable("pg_opclass",
		"oid opcmethod opcname opcnamespace opcowner opcfamily opcintype opcdefault opckeytype"),
	"pg_amop": factTable("pg_amop",
		"oid amopfamily amoplefttype amoprighttype amopstrategy amoppurpose amopopr amopmethod amopsortfamily"),
	"pg_amproc": factTable("pg_amproc", "oid amprocfamily amproclefttype amprocrighttype amprocnum amproc"),
}

// factRows returns the rows of operatorClassFacts by the name of their catalog. A value is a number, a Boolean or a
// text, whichever it looks like.
var factRows = sync.OnceValue(func() map[string][][]types.Datum {
	rows := map[string][][]types.Datum{}
	for line := range strings.Lines(operatorClassFacts) {
		fields := strings.Fields(line)
		var row []types.Datum
		for _, text := range fields[1:] {
			value := types.String(text)
			if n, err := strconv.ParseInt(text, 10, 64); err == nil {
				value = types.Int(n)
			} else if text == "t" || text == "f" {
				value = types.Bool(text == "t")
			}
			row = append(row, value)
		}
		rows[fields[0]] = append(rows[fields[0]], row)
	}
	return rows
})

func factTable(name, columns string) systemtable.Definition {
	return systemtable.Definition{Columns: columns, Rows: func(s *systemtable.Scan) error {
		for _, row := range factRows()[name] {
			s.Emit(row...)
		}
		return nil
	}}
}

// operatorClassOf returns the OID of the operator class with a name, or that of a type's default class if the name is
// empty. It returns 0 for the types of extensions.
func operatorClassOf(t *types.T, name string) int64 {
	const oidColumn, nameColumn, typeColumn, defaultColumn = 0, 2, 6, 7
	if name == "" {
		name = sharedOperatorClass(t)
	}
	for _, row := range factRows()["pg_opclass"] {
		if row[nameColumn].S == name || name == "" && row[defaultColumn].Bool() && row[typeColumn].I == int64(t.OID) {
			return row[oidColumn].I
		}
	}
	return 0
}

// sharedOperatorClass returns the name of the default operator class of a type that has none of its own, or "".
func sharedOperatorClass(t *types.T) string {
	switch {
	case t.OID == types.VarcharOID:
		return "text_ops"
	case t.OID == types.CidrOID:
		return "inet_ops"
	case t.Enum != nil:
		return "enum_ops"
	case t.Family == types.ArrayFamily && t.OID != types.OIDVectorOID:
		return "array_ops"
	case t.Family == types.TupleFamily:
		return "record_ops"
	case t.Family == types.RangeFamily:
		return "range_ops"
	case t.Family == types.MultirangeFamily:
		return "multirange_ops"
	}
	return ""
}
