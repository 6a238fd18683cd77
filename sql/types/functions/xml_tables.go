package functions

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/xml"
)

// xmlTable returns the rows of XMLTABLE as arrays of text. Its arguments are the path of the rows, the document,
// alternating prefixes and namespaces, and alternating kinds and paths of the columns. A kind is xml, number or other.
func xmlTable(ctx *types.Context, a []types.Datum) (types.RowSource, error) {
	rows := &ValueRows{}
	if a[1].Null || a[2].Null || a[3].Null {
		return rows, nil
	}
	var err error
	text := func(d types.Datum, what string) string {
		if d.Null && err == nil {
			err = pgerror.Newf(pgerror.NullValueNotAllowed, "%s must not be null", what)
		}
		return d.S
	}
	namespaces := map[string]string{}
	for pair := range slices.Chunk(a[2].Array().Elems, 2) {
		namespaces[pair[0].S] = text(pair[len(pair)-1], "namespace URI")
	}
	rowPath := text(a[0], "row filter expression")
	var columns []xml.Column
	for pair := range slices.Chunk(a[3].Array().Elems, 2) {
		path := text(pair[len(pair)-1], "column filter expression")
		columns = append(columns, xml.Column{Path: path, IsXML: pair[0].S == "xml", IsNumber: pair[0].S == "number"})
	}
	if err != nil {
		return nil, err
	}
	document, err := parseQueried(a[1].S)
	if err != nil {
		return nil, err
	}
	table, err := document.Table(ctx, rowPath, columns, namespaces)
	for _, row := range table {
		cells := slices.Repeat([]types.Datum{types.DNull}, len(row))
		for i, cell := range row {
			if cell != nil {
				cells[i] = types.String(*cell)
			}
		}
		rows.Values = append(rows.Values, arrayOf(types.Text, cells))
	}
	return rows, err
}

func tableAsXML(ctx *types.Context, a []types.Datum) (types.Datum, error) {
	name, err := queryValue(types.DNull, "SELECT relname FROM pg_catalog.pg_class WHERE oid = $1")(ctx, a)
	if err != nil {
		return types.DNull, err
	}
	return rowsAsXML(ctx, "TABLE "+types.Regclass.Text(ctx, a[0]), xml.Name(name.S, true), a[1:])
}

// rowsAsXML implements query_to_xml. table may be empty. options are the arguments nulls, tableforest and targetns.
func rowsAsXML(ctx *types.Context, query, table string, options []types.Datum) (types.Datum, error) {
	const perByte = 18 // three copies of an escaped character
	if err := ctx.Reserve(perByte * options[2].Size()); err != nil {
		return types.DNull, err
	}
	attributes := xml.Attribute("xmlns:xsi", "http://www.w3.org/2001/XMLSchema-instance")
	if options[2].S != "" {
		attributes += xml.Attribute("xmlns", options[2].S)
	}
	isForest, open, rowName := options[1].Bool(), "<row>\n", "row"
	if isForest {
		rowName = cmp.Or(table, rowName)
		open = "<" + rowName + attributes + ">\n"
	}
	var b strings.Builder
	_, err := EachRow(ctx, query, func(columns []types.Field, row []types.Datum) error {
		b.WriteString(open)
		for i, c := range columns {
			name := xml.Name(c.Name, true)
			err := checkFinite([]*types.T{c.Type}, row[i:i+1])
			switch {
			case err != nil:
				return err
			case !row[i].Null:
				b.WriteString("  <" + name + ">" + xmlContent(ctx, c.Type, row[i]) + "</" + name + ">\n")
			case options[0].Bool():
				b.WriteString("  <" + name + " xsi:nil=\"true\"/>\n")
			}
		}
		b.WriteString("</" + rowName + ">\n\n")
		return ctx.Reserve(2 * int64(b.Len()))
	})
	if isForest {
		return types.String(b.String()), err
	}
	return types.String(xml.Element(cmp.Or(table, "table"), attributes, "\n\n", b.String()) + "\n"), err
}
