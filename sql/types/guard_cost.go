package types

import "strings"

// A cost estimates the working memory that a function needs for one argument, including its share of the result. It
// need not be exact: TestEachCall in test/sql/builtins reports the calls that use much more than they reserve.
type cost struct {
	perByte int64
	// items and perItem are set for a function that parses a string into a tree or list. items returns an upper bound
	// on the number of nodes that the string yields, and perItem is the bytes per node. items is nil for other
	// functions.
	items   func(text string) int
	perItem int64
}

func (c cost) of(d Datum) int64 {
	bytes := c.perByte * d.Size()
	if c.items != nil {
		bytes += c.perItem * int64(c.items(d.S))
	}
	return bytes
}

// countOf returns a function that counts the occurrences of the given ASCII characters.
func countOf(marks string) func(string) int {
	return func(text string) (n int) {
		for i := range len(marks) {
			n += strings.Count(text, marks[i:i+1])
		}
		return n
	}
}

// jsonCountOf is like countOf for JSON text, and ignores characters within strings unless there are too few to matter.
func jsonCountOf(marks string) func(string) int {
	var isMark [256]bool
	for i := range len(marks) {
		isMark[marks[i]] = true
	}
	countAll := countOf(marks)
	return func(text string) (n int) {
		const few = 512
		if all := countAll(text); all < few {
			return all
		}
		quoted := false
		for i := 0; i < len(text); i++ {
			switch c := text[i]; {
			case c == '"':
				quoted = !quoted
			case quoted && c == '\\':
				i++
			case !quoted && isMark[c]:
				n++
			}
		}
		return n
	}
}

// jsonDepth returns an upper bound on the depth of a JSON text, up to that at which its parser stops.
func jsonDepth(text string) (deepest int) {
	const shallow, deepestParsed = 256, 10000
	if opened := strings.Count(text, "[") + strings.Count(text, "{"); opened < shallow {
		return opened
	}
	depth, quoted := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			quoted = !quoted
		case quoted && c == '\\':
			i++
		case quoted:
		case c == '[' || c == '{':
			depth++
			deepest = max(deepest, depth)
		case c == ']' || c == '}':
			depth--
		}
	}
	return min(deepest, deepestParsed)
}

// levelBytes is the stack that a parser needs for each level of nesting.
const levelBytes = 512

// xmlNodes returns an upper bound on the number of tags and attributes in an XML text. Each tag needs a <, and each
// attribute needs an equals sign and two quotes.
func xmlNodes(text string) int {
	return strings.Count(text, "<") + min(strings.Count(text, "="), countOf(`"'`)(text)/2)
}

var (
	// copies is the default cost, which covers a growing buffer and the result.
	copies   = cost{perByte: 3}
	jsonTree = cost{perByte: 4, items: jsonCountOf(",[{"), perItem: 256}
	xmlTree  = cost{perByte: 5, items: xmlNodes, perItem: 384}
	// lexemes is the cost of text search values, which are decoded into one structure per word.
	lexemes = cost{perByte: 32}
	// queryTree adds the stack for walking a tsquery, in which each operator, a byte 2, can add a level.
	queryTree = cost{perByte: 32, items: countOf("\x02"), perItem: levelBytes}
	// shapes is the cost of the values of postgis, and topology that of the graph of their edges.
	shapes, topology = cost{perByte: 24}, cost{perByte: 96}
	// shapeText is the cost of reading a geometry from text. A brace counts twice, because GeoJSON makes a map of it.
	shapeText = cost{perByte: 8, items: countOf(",{{"), perItem: 256}
)

// JSONTreeBytes estimates the memory that ParseJSON takes for a text.
func JSONTreeBytes(text string) int64 { return jsonTree.of(String(text)) }

// typeCosts are the costs of arguments that most functions decode before they use them.
var typeCosts = map[OID]cost{
	JSONOID: jsonTree, JSONBOID: jsonTree, XMLOID: xmlTree, TSVectorOID: lexemes, TSQueryOID: queryTree,
	JSONPathOID: {perByte: 32}, NumericOID: {perByte: 8}, ByteaOID: {perByte: 5}, PathOID: {perByte: 8},
	PolygonOID: {perByte: 8}, PgSnapshotOID: {perByte: 16}, TxidSnapshotOID: {perByte: 16},
	HstoreOID: {perByte: 32}, LtreeOID: {perByte: 16}, LqueryOID: {perByte: 64}, LtxtqueryOID: {perByte: 64},
	QueryIntOID: {perByte: 64}, GeometryOID: shapes, GeographyOID: shapes,
}

// functionCosts overrides typeCosts for all arguments of a function. An operator or cast is listed under the name of
// its function, and a name that ends in _* matches every function with that prefix.
var functionCosts = byName(map[string]cost{
	// These functions need no estimate. They either return a number or a part of an argument, or call Context.Reserve
	// for their result themselves.
	`length char_length character_length textlen bit_length ascii substring substr left right position strpos
	starts_with split_part btrim ltrim rtrim get_byte get_bit bit_count texteq textne text_lt text_le text_gt text_ge
	byteaeq byteane bytealt byteale byteagt byteage textlike textnlike bytealike byteanlike textregexeq textregexne
	texticregexeq texticregexne regexp_* textcat byteacat repeat lpad rpad replace string_to_array string_to_table
	array_fill array_position arraycontains arraycontained arrayoverlap array_eq array_ne unnest
	jsonb_eq jsonb_ne jsonb_lt jsonb_le jsonb_gt jsonb_ge jsonb_cmp jsonb_contains jsonb_contained jsonb_exists
	jsonb_object_field jsonb_array_element jsonb_extract_path jsonb_typeof json_typeof jsonb_array_length
	json_array_length mysql_length mysql_octet_length mysql_char_length mysql_like mysql_repeat mysql_concat
	fetchval exist defined nlevel ltree_isparent ltree_risparent`: {},
	`st_srid st_geometrytype geometrytype geometry_overlaps geometry_contains geometry_within`: {},
	`st_linefromencodedpolyline`: {perByte: 64},
	`st_* _st_*`:                 shapes,
	`geometry(bytea) geography(bytea) geomfromewkb`:                                       shapes,
	`geometry geometry(text) st_geomfromgeojson st_geomfromewkt geomfromewkt st_wkttosql`: shapeText,
	`st_intersection st_difference st_symdifference st_buffer st_makevalid st_node
	st_split st_polygonize st_buildarea st_reduceprecision st_dumppoints st_symmetricdifference`: topology,
	// These copy an argument once.
	`md5 sha224 sha256 sha384 sha512 varchar bpchar text array_prepend array_to_string
	jsonb_object_field_text jsonb_array_element_text jsonb_extract_path_text`: {perByte: 1},
	`lower upper reverse string_agg xmlagg concat concat_ws overlay`: {perByte: 2},
	// These copy a JSON value without parsing it.
	`json_object_field json_object_field_text json_array_element json_array_element_text json_extract_path
	json_extract_path_text json_out jsonb_out json_send jsonb_send format`: copies,
	// These escape their arguments, or expand them in another way.
	`to_json to_jsonb row_to_json array_to_json json_build_* jsonb_build_* json_object jsonb_object encode
	quote_literal quote_nullable xmlelement xmlforest
	json_agg jsonb_agg json_object_agg jsonb_object_agg json_agg_* jsonb_agg_* json_object_agg_* jsonb_object_agg_*
	sql_json_arrayagg sql_json_objectagg`: {perByte: 6, items: jsonDepth, perItem: levelBytes},
	`normalize is_normalized show_trgm`:                                            {perByte: 16},
	`to_tsquery plainto_tsquery phraseto_tsquery websearch_to_tsquery ts_match_tt`: lexemes,
	`to_char to_date to_timestamp to_number mysql_date_format mysql_time_format`:   {perByte: 128},
	`mysql_json_*`:                    jsonTree,
	`xml texttoxml xmlparse xml_is_*`: xmlTree,
})

// ignoresSize lists the functions that at most compare their arguments, or copy them after a call of Context.Reserve.
// They have no guard, because computing the size of an array argument could take longer than the call itself.
var ignoresSize = byName(map[string]bool{
	`octet_length cardinality array_length array_lower array_upper array_ndims array_dims generate_subscripts pg_typeof
	num_nulls num_nonnulls count min max array_agg array_append array_cat`: true,
})

// byName expands a map whose keys are space-separated lists of names into a map with one key per name.
func byName[V any](lists map[string]V) map[string]V {
	values := map[string]V{}
	for names, v := range lists {
		for name := range strings.FieldsSeq(names) {
			values[name] = v
		}
	}
	return values
}

// costOf returns the cost of an argument of type t for a function.
func costOf(function string, t *T) cost {
	if c, ok := functionCosts[function]; ok {
		return c
	}
	for i := range len(function) {
		if function[i] == '_' {
			if c, ok := functionCosts[function[:i+1]+"*"]; ok {
				return c
			}
		}
	}
	if c, ok := typeCosts[t.OID]; ok {
		return c
	}
	return copies
}

// inputCost returns the cost of reading the text form of a type.
func inputCost(t *T) cost {
	switch t.OID {
	case ByteaOID:
		return cost{perByte: 2}
	case JSONOID:
		return cost{perByte: 2, items: jsonDepth, perItem: levelBytes}
	case JSONBOID:
		const memberBytes = 48
		members := jsonCountOf(":")
		items := func(text string) int { return members(text) + jsonDepth(text)*levelBytes/memberBytes }
		return cost{perByte: 3, items: items, perItem: memberBytes}
	case XMLOID:
		return xmlTree
	case TSVectorOID, TSQueryOID, LqueryOID, LtxtqueryOID, QueryIntOID:
		return cost{perByte: 64, items: countOf("(!"), perItem: levelBytes / 2}
	case GeometryOID, GeographyOID:
		return shapeText
	case HstoreOID:
		return cost{perByte: 6, items: countOf(">"), perItem: 128}
	case Int2VectorOID, OIDVectorOID:
		return cost{perByte: DatumBytes}
	case PathOID, PolygonOID, PgSnapshotOID, TxidSnapshotOID, VectorOID, HalfvecOID, SparsevecOID, CubeOID:
		return cost{perByte: 3, items: countOf(","), perItem: 64}
	}
	switch t.Family {
	case ArrayFamily:
		return cost{perByte: 2, items: countOf(",;:"), perItem: DatumBytes}
	case MultirangeFamily:
		return cost{perByte: 3, items: countOf(","), perItem: 128}
	}
	return copies
}

// receiveCost returns the cost of parsing the binary form of a type. It does not cover the elements of arrays and
// multiranges, because their parsers reserve that memory themselves.
func receiveCost(t *T) cost {
	c := copies
	switch t.OID {
	case JSONOID, JSONBOID, XMLOID, TSVectorOID, TSQueryOID, LqueryOID, LtxtqueryOID:
		c = inputCost(t)
	case GeometryOID, GeographyOID:
		c = shapes
	case BitOID, VarbitOID, HstoreOID:
		c.perByte *= 8
	}
	c.perByte += 2
	return c
}
