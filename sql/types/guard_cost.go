package types

import (
	"maps"
	"strings"
)

// A Cost estimates the working memory that a function needs for one argument, including its share of the result. It
// need not be exact: TestEachCall in test/sql/builtins reports the calls that use much more than they reserve.
type Cost struct {
	PerByte int64
	// Items and PerItem are set for a function that parses a string into a tree or list. Items returns an upper bound
	// on the number of nodes that the string yields, and PerItem is the bytes per node. Items is nil for other
	// functions.
	Items   func(text string) int
	PerItem int64
}

func (c Cost) of(d Datum) int64 {
	bytes := c.PerByte * d.Size()
	if c.Items != nil {
		bytes += c.PerItem * int64(c.Items(d.S))
	}
	return bytes
}

// CountOf returns a function that counts the occurrences of the given ASCII characters.
func CountOf(marks string) func(string) int {
	return func(text string) (n int) {
		for i := range len(marks) {
			n += strings.Count(text, marks[i:i+1])
		}
		return n
	}
}

// jsonCountOf is like CountOf for JSON text, and ignores characters within strings unless there are too few to matter.
func jsonCountOf(marks string) func(string) int {
	var isMark [256]bool
	for i := range len(marks) {
		isMark[marks[i]] = true
	}
	countAll := CountOf(marks)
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
	return strings.Count(text, "<") + min(strings.Count(text, "="), CountOf(`"'`)(text)/2)
}

var (
	// copies is the default cost, which covers a growing buffer and the result.
	copies   = Cost{PerByte: 3}
	jsonTree = Cost{PerByte: 4, Items: jsonCountOf(",[{"), PerItem: 256}
	xmlTree  = Cost{PerByte: 5, Items: xmlNodes, PerItem: 384}
	// lexemes is the cost of text search values, which are decoded into one structure per word.
	lexemes = Cost{PerByte: 32}
	// queryTree adds the stack for walking a tsquery, in which each operator, a byte 2, can add a level.
	queryTree = Cost{PerByte: 32, Items: CountOf("\x02"), PerItem: levelBytes}
)

// These are the costs of reading the text of a Boolean query, and that of numbers that are separated by commas.
var (
	QueryTextCost  = Cost{PerByte: 64, Items: CountOf("(!"), PerItem: levelBytes / 2}
	NumberListCost = Cost{PerByte: 3, Items: CountOf(","), PerItem: 64}
)

// orCopies returns the default cost in place of the zero value.
func (c Cost) orCopies() Cost {
	if c.PerByte == 0 && c.Items == nil {
		return copies
	}
	return c
}

// JSONTreeBytes estimates the memory that ParseJSON takes for a text.
func JSONTreeBytes(text string) int64 { return jsonTree.of(String(text)) }

// typeCosts are the costs of arguments that most functions decode before they use them.
var typeCosts = map[OID]Cost{
	JSONOID: jsonTree, JSONBOID: jsonTree, XMLOID: xmlTree, TSVectorOID: lexemes, TSQueryOID: queryTree,
	JSONPathOID: {PerByte: 32}, NumericOID: {PerByte: 8}, ByteaOID: {PerByte: 5}, PathOID: {PerByte: 8},
	PolygonOID: {PerByte: 8}, PgSnapshotOID: {PerByte: 16}, TxidSnapshotOID: {PerByte: 16},
}

// functionCosts overrides typeCosts for all arguments of a function. An operator or cast is listed under the name of
// its function, and a name that ends in _* matches every function with that prefix.
var functionCosts = byName(map[string]Cost{
	// These functions need no estimate. They either return a number or a part of an argument, or call Context.Reserve
	// for their result themselves.
	`length char_length character_length textlen bit_length ascii substring substr left right position strpos
	starts_with split_part btrim ltrim rtrim get_byte get_bit bit_count texteq textne text_lt text_le text_gt text_ge
	byteaeq byteane bytealt byteale byteagt byteage textlike textnlike bytealike byteanlike textregexeq textregexne
	texticregexeq texticregexne regexp_* textcat byteacat repeat lpad rpad replace string_to_array string_to_table
	array_fill array_position arraycontains arraycontained arrayoverlap array_eq array_ne unnest
	jsonb_eq jsonb_ne jsonb_lt jsonb_le jsonb_gt jsonb_ge jsonb_cmp jsonb_contains jsonb_contained jsonb_exists
	jsonb_object_field jsonb_array_element jsonb_extract_path jsonb_typeof json_typeof jsonb_array_length
	json_array_length`: {},
	// These copy an argument once.
	`md5 sha224 sha256 sha384 sha512 varchar bpchar text array_prepend array_to_string
	jsonb_object_field_text jsonb_array_element_text jsonb_extract_path_text`: {PerByte: 1},
	`lower upper reverse string_agg xmlagg concat concat_ws overlay`: {PerByte: 2},
	// These copy a JSON value without parsing it.
	`json_object_field json_object_field_text json_array_element json_array_element_text json_extract_path
	json_extract_path_text json_out jsonb_out json_send jsonb_send format`: copies,
	// These escape their arguments, or expand them in another way.
	`to_json to_jsonb row_to_json array_to_json json_build_* jsonb_build_* json_object jsonb_object encode
	quote_literal quote_nullable xmlelement xmlforest
	json_agg jsonb_agg json_object_agg jsonb_object_agg json_agg_* jsonb_agg_* json_object_agg_* jsonb_object_agg_*
	sql_json_arrayagg sql_json_objectagg`: {PerByte: 6, Items: jsonDepth, PerItem: levelBytes},
	`normalize is_normalized`: {PerByte: 16},
	`to_tsquery plainto_tsquery phraseto_tsquery websearch_to_tsquery ts_match_tt`: lexemes,
	`to_char to_date to_timestamp to_number`:                                       {PerByte: 128},
	`xml texttoxml xmlparse xml_is_*`:                                              xmlTree,
})

// RegisterCosts adds entries to functionCosts. It may be called only during package initialization, before those
// functions are registered.
func RegisterCosts(costs map[string]Cost) { maps.Copy(functionCosts, byName(costs)) }

// JSONTreeCost is the cost of parsing a JSON text.
var JSONTreeCost = jsonTree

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
func costOf(function string, t *T) Cost {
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
	if t.Base != nil {
		return t.Base.ArgumentCost.orCopies()
	}
	return typeCosts[t.OID].orCopies()
}

// inputCost returns the cost of reading the text form of a type.
func inputCost(t *T) Cost {
	if t.Base != nil {
		return t.Base.InputCost.orCopies()
	}
	switch t.OID {
	case ByteaOID:
		return Cost{PerByte: 2}
	case JSONOID:
		return Cost{PerByte: 2, Items: jsonDepth, PerItem: levelBytes}
	case JSONBOID:
		const memberBytes = 48
		members := jsonCountOf(":")
		items := func(text string) int { return members(text) + jsonDepth(text)*levelBytes/memberBytes }
		return Cost{PerByte: 3, Items: items, PerItem: memberBytes}
	case XMLOID:
		return xmlTree
	case TSVectorOID, TSQueryOID:
		return QueryTextCost
	case Int2VectorOID, OIDVectorOID:
		return Cost{PerByte: DatumBytes}
	case PathOID, PolygonOID, PgSnapshotOID, TxidSnapshotOID:
		return NumberListCost
	}
	switch t.Family {
	case ArrayFamily:
		return Cost{PerByte: 2, Items: CountOf(",;:"), PerItem: DatumBytes}
	case MultirangeFamily:
		return Cost{PerByte: 3, Items: CountOf(","), PerItem: 128}
	}
	return copies
}

// receiveCost returns the cost of parsing the binary form of a type. It does not cover the elements of arrays and
// multiranges, because their parsers reserve that memory themselves.
func receiveCost(t *T) Cost {
	c := copies
	if t.Base != nil {
		c = t.Base.ReceiveCost.orCopies()
	}
	switch t.OID {
	case JSONOID, JSONBOID, XMLOID, TSVectorOID, TSQueryOID:
		c = inputCost(t)
	case BitOID, VarbitOID:
		c.PerByte *= 8
	}
	c.PerByte += 2
	return c
}
