package functions

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/xml"
)

func defineXML(d Definitions) {
	d.Scalar("text(xml)", func(_ *types.Context, a []types.Datum) (types.Datum, error) { return a[0], nil })
	d.Scalar("xmltext(text)",
		text1(strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&quot;", "\r", "&#13;").Replace))
	d.Scalar("xmlcomment(text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		if strings.Contains(a[0].S+"-", "--") {
			return types.DNull, pgerror.New(pgerror.InvalidXMLComment, "invalid XML comment")
		}
		return types.String("<!--" + a[0].S + "-->"), nil
	})
	for _, form := range []string{"", "_document", "_content"} {
		d.Scalar("xml_is_well_formed"+form+"(text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			_, err := xml.Parse(a[0].S, form == "_document" || (form == "" && ctx.IsSet("xmloption", "document")))
			return isWellFormed(err)
		})
	}
	exists := func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		found, err := queryXML(ctx, a)
		return types.Bool(len(found) > 0), err
	}
	d.Scalar("xmlexists(text,xml)", exists)
	for _, arguments := range []string{"(text,xml)", "(text,xml,_text)"} {
		d.Scalar("xpath_exists"+arguments, exists)
		d.Scalar("xpath"+arguments, func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			found, err := queryXML(ctx, a)
			return arrayOf(types.XML, textArray(found).Array().Elems), err
		})
	}
	d.QueryingScalar("query_to_xml(text,bool,bool,text)",
		func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
			return rowsAsXML(ctx, a[0].S, "", a[1:])
		})
	d.QueryingScalar("table_to_xml(regclass,bool,bool,text)", tableAsXML)
	d.Aggregate("xmlagg(xml)", Always(func() types.Accumulator { return &xmlJoin{} }))
}

// isWellFormed converts the error of xml.Parse to a boolean, unless it leaves open whether the text is well-formed.
func isWellFormed(err error) (types.Datum, error) {
	if pgerror.Code(err) == pgerror.FeatureNotSupported {
		return types.DNull, err
	}
	return types.Bool(err == nil), nil
}

// queryXML evaluates an XPath. Its arguments are the path, the document, and an optional array of prefix and namespace
// pairs.
func queryXML(ctx *types.Context, a []types.Datum) ([]string, error) {
	namespaces := map[string]string{}
	if len(a) > 2 && len(a[2].Array().Elems) > 0 {
		if dimensions := a[2].Array().Dims; len(dimensions) != 2 || dimensions[1] != 2 {
			return nil, pgerror.New(pgerror.DataException, "invalid array for XML namespace mapping").
				WithDetail("The array must be two-dimensional with length of the second axis equal to 2.")
		}
		for pair := range slices.Chunk(a[2].Array().Elems, 2) {
			if pair[0].Null || pair[1].Null {
				return nil, pgerror.New(pgerror.NullValueNotAllowed, "neither namespace name nor URI may be null")
			}
			namespaces[pair[0].S] = pair[1].S
		}
	}
	document, err := parseQueried(a[1].S)
	if err != nil {
		return nil, err
	}
	return document.Query(ctx, a[0].S, namespaces)
}

// parseQueried parses a document for XPath.
func parseQueried(text string) (*xml.Node, error) {
	document, err := xml.Parse(text, true)
	if err != nil || !document.HasValidNamespaces() {
		return nil, pgerror.New(pgerror.InvalidXMLDocument, "could not parse XML document")
	}
	return document, nil
}

// xmlJoin implements xmlagg.
type xmlJoin struct {
	values []string
	bytes  int64
}

func (j *xmlJoin) Add(_ *types.Context, a []types.Datum) error {
	for _, v := range a {
		if !v.Null {
			j.values, j.bytes = append(j.values, strings.Clone(v.S)), j.bytes+int64(len(v.S))
		}
	}
	return nil
}

func (j *xmlJoin) Result(*types.Context) (types.Datum, error) {
	return types.Datum{S: xml.Concatenate(j.values), Null: j.values == nil}, nil
}

func (j *xmlJoin) MemoryBytes() int64 { return j.bytes + 16*int64(cap(j.values)) }

// firstXMLSyntaxOID is the first OID of the functions in xmlSyntax, which do not exist in PostgreSQL.
const firstXMLSyntaxOID = 8510

// xmlSyntax returns the functions to which the parser lowers XMLELEMENT and similar constructs.
func xmlSyntax() []types.Overload {
	texts := types.ArrayTypeOf(types.Text)
	list := []types.Overload{
		{Name: "xmlconcat", Args: []*types.T{types.ArrayTypeOf(types.XML)}, Variadic: true, Eval: concatenateXML},
		{
			Name: "xmlelement", Args: []*types.T{types.Int4, types.Any}, Variadic: true, CalledOnNull: true,
			Volatility: 's', Bind: xmlElement,
		},
		{
			Name: "xmlforest", Args: []*types.T{types.Any}, Variadic: true, CalledOnNull: true, Volatility: 's',
			Bind: xmlForest,
		},
		{Name: "xmlpi", Args: []*types.T{types.Text}, Eval: xmlInstruction},
		{Name: "xmlpi", Args: []*types.T{types.Text, types.Text}, CalledOnNull: true, Eval: xmlInstruction},
		{Name: "xmlroot", Args: []*types.T{types.XML, types.Text, types.Int4}, CalledOnNull: true, Eval: xmlRoot},
		{Name: "xmlparse", Args: []*types.T{types.Text, types.Boolean},
			Eval: func(_ *types.Context, a []types.Datum) (types.Datum, error) {
				_, err := xml.Parse(a[0].S, a[1].Bool())
				return a[0], err
			}},
		{Name: "xmlserialize", Args: []*types.T{types.XML, types.Boolean}, Return: types.Text,
			Eval: func(_ *types.Context, a []types.Datum) (types.Datum, error) {
				if _, err := xml.Parse(a[0].S, a[1].Bool()); err != nil {
					return types.DNull, pgerror.New(pgerror.NotAnXMLDocument, "not an XML document")
				}
				return a[0], nil
			}},
		{Name: "xml_is_document", Args: []*types.T{types.XML}, Return: types.Boolean,
			Eval: func(_ *types.Context, a []types.Datum) (types.Datum, error) {
				_, err := xml.Parse(a[0].S, true)
				return isWellFormed(err)
			}},
		{
			Name: "xmlserialize", Args: []*types.T{types.XML, types.Boolean, types.Boolean}, Return: types.Text,
			Eval: indentXML, // The third argument only stands for INDENT.
		},
		{
			Name: "xmltable", Args: []*types.T{types.Text, types.XML, texts, texts}, Return: texts,
			Kind: types.SetFunction, CalledOnNull: true, Rows: xmlTable,
		},
	}
	for i := range list {
		list[i].OID = firstXMLSyntaxOID + types.OID(i)
		if list[i].Return == nil {
			list[i].Return = types.XML
		}
	}
	return list
}

func indentXML(ctx *types.Context, a []types.Datum) (types.Datum, error) {
	root, err := xml.Parse(a[0].S, a[1].Bool())
	if err != nil {
		return types.DNull, pgerror.New(pgerror.NotAnXMLDocument, "not an XML document")
	}
	text, err := root.Indented(ctx)
	d, body := xml.CutDeclaration(a[0].S)
	if a[1].Bool() && body != a[0].S {
		attributes := xml.Attribute("version", cmp.Or(d.Version, "1.0")) + xml.Attribute("encoding", "UTF-8")
		if d.Standalone != "" {
			attributes += xml.Attribute("standalone", d.Standalone)
		}
		text = "<?xml" + attributes + "?>\n" + text
	}
	return types.String(text), err
}

func concatenateXML(ctx *types.Context, a []types.Datum) (types.Datum, error) {
	var j xmlJoin
	_ = j.Add(ctx, a[0].Array().Elems) // Add cannot fail.
	return j.Result(ctx)
}

// xmlElement implements XMLELEMENT. Its arguments are the number of attributes, the element name, alternating attribute
// names and values, and the content.
func xmlElement(ts []*types.T, _ *types.T) types.EvalFunc {
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		if err := checkFinite(ts, a); err != nil {
			return types.DNull, err
		}
		var name, attributes string
		var content []string
		for i, v := range a {
			switch isContent := int64(i) >= 2+2*a[0].I; {
			case i == 1:
				name = v.S
			case v.Null:
			case isContent:
				content = append(content, xmlContent(ctx, ts[i], v))
			case i%2 == 1:
				attributes += xml.Attribute(a[i-1].S, xmlText(ctx, ts[i], v))
			}
		}
		return types.String(xml.Element(name, attributes, content...)), nil
	}
}

// xmlForest implements XMLFOREST. Its arguments alternate between names and contents.
func xmlForest(ts []*types.T, _ *types.T) types.EvalFunc {
	return func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		if err := checkFinite(ts, a); err != nil {
			return types.DNull, err
		}
		forest := types.DNull
		for i := 1; i < len(a); i += 2 {
			if !a[i].Null {
				forest = types.String(forest.S + xml.Element(a[i-1].S, "", xmlContent(ctx, ts[i], a[i])))
			}
		}
		return forest, nil
	}
}

// checkFinite refuses infinite dates and timestamps, which XML Schema cannot represent.
func checkFinite(ts []*types.T, values []types.Datum) error {
	for i, v := range values {
		t, elements := ts[i], values[i:i+1]
		if t.Elem != nil && !v.Null {
			t, elements = t.Elem, v.Array().Elems
		}
		kind := "timestamp"
		if t.OID == types.DateOID {
			kind = "date"
		} else if t.OID != types.TimestampOID && t.OID != types.TimestampTZOID {
			continue
		}
		for _, e := range elements {
			if !e.Null && strings.HasSuffix(t.Text(nil, e), "infinity") {
				return pgerror.Newf(pgerror.DatetimeFieldOverflow, "%s out of range", kind).
					WithDetail("XML does not support infinite %s values.", kind)
			}
		}
	}
	return nil
}

// xmlText formats a value in its XML Schema representation.
func xmlText(ctx *types.Context, t *types.T, v types.Datum) string {
	switch t.OID {
	case types.BooleanOID, types.DateOID, types.TimestampOID, types.TimestampTZOID:
		return strings.Trim(string(appendJSON(nil, ctx, t, v, false)), `"`)
	case types.ByteaOID:
		if ctx.IsSet("xmlbinary", "hex") {
			return fmt.Sprintf("%X", v.S)
		}
		return base64.StdEncoding.EncodeToString([]byte(v.S))
	}
	if t.Elem == nil {
		return t.Text(ctx, v)
	}
	var b strings.Builder
	for _, e := range v.Array().Elems {
		if !e.Null {
			b.WriteString(xml.Element("element", "", xmlContent(ctx, t.Elem, e)))
		}
	}
	return b.String()
}

func xmlContent(ctx *types.Context, t *types.T, v types.Datum) string {
	if t.OID == types.XMLOID || t.Elem != nil {
		return xmlText(ctx, t, v)
	}
	return xml.Escape(xmlText(ctx, t, v))
}

func xmlInstruction(_ *types.Context, a []types.Datum) (types.Datum, error) {
	const invalid = "invalid XML processing instruction"
	text := a[0].S
	if strings.EqualFold(text, "xml") {
		return types.DNull, pgerror.New(pgerror.Syntax, invalid).
			WithDetail("XML processing instruction target name cannot be \"%s\".", text)
	}
	if a[0].Null || a[len(a)-1].Null {
		return types.DNull, nil
	}
	if len(a) > 1 {
		text += " " + strings.TrimLeft(a[1].S, " ")
	}
	if strings.Contains(text, "?>") {
		return types.DNull, pgerror.New(pgerror.InvalidXMLInstruction, invalid).
			WithDetail("XML processing instruction cannot contain \"?>\".")
	}
	return types.String("<?" + text + "?>"), nil
}

// xmlRoot implements XMLROOT. Its arguments are the value, the version, and the grammar's code for STANDALONE YES, NO,
// NO VALUE or omitted.
func xmlRoot(_ *types.Context, a []types.Datum) (types.Datum, error) {
	if a[0].Null {
		return types.DNull, nil
	}
	d, body := xml.CutDeclaration(a[0].S)
	d.Version = ""
	if !a[1].Null {
		d.Version = a[1].S
	}
	if standalone, given := map[int64]string{0: "yes", 1: "no", 2: ""}[a[2].I]; given {
		d.Standalone = standalone
	}
	return types.String(d.String() + body), nil
}
