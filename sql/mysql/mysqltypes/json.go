package mysqltypes

import (
	"cmp"
	"encoding/base64"
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/json"
)

// jsonFunctions are the JSON functions (section 14.17). JSON values are stored as jsonb, which has the same key order
// and text form.
var jsonFunctions = []function{
	{"json_array", "|s*", aJSON, jsonArray, seesNulls},
	{"json_array_append", "jss*", aJSON, changing(appendAt), seesNulls},
	{"json_array_insert", "jss*", aJSON, changing(insertAt), seesNulls},
	{
		"json_contains", "jj|s", anInteger,
		jsonAt(2, func(c *call, v *document) types.Datum { return types.Bool(c.contains(v, c.document(1))) }), plain,
	},
	{"json_contains_path", "jss*", anInteger, jsonContainsPath, plain},
	{"json_depth", "j", anInteger, func(c *call) types.Datum { return types.Int(depth(c.document(0))) }, plain},
	{"json_extract", "js*", aJSON, jsonExtract, plain},
	{"json_insert", "jss*", aJSON, changing(setAt(true, false)), seesNulls},
	{"json_keys", "j|s", aJSON, jsonAt(1, jsonKeys), plain},
	{
		"json_length", "j|s", anInteger,
		jsonAt(1, func(_ *call, v *document) types.Datum { return types.Int(int64(len(partsOrSelf(v)))) }), plain,
	},
	{"json_memberof", "sj", anInteger, func(c *call) types.Datum {
		sought := c.jsonOf(0)
		return types.Bool(slices.ContainsFunc(asArray(c.document(1)).Items, func(v document) bool {
			return c.stops() || equalJSON(&v, sought)
		}))
	}, plain},
	{"json_merge_patch", "jj*", aJSON, merging((*call).patched), plain},
	{"json_merge_preserve json_merge", "jj*", aJSON, merging((*call).preserved), plain},
	{"json_object", "|s*", aJSON, jsonObject, seesNulls},
	{
		"json_overlaps", "jj", anInteger,
		func(c *call) types.Datum { return types.Bool(c.overlaps(c.document(0), c.document(1))) }, plain,
	},
	{
		"json_pretty", "j", always(types.Text),
		func(c *call) types.Datum { return types.String(string(c.appendPretty(nil, c.document(0), "\n"))) }, plain,
	},
	{
		"json_quote", "s", always(types.Text),
		func(c *call) types.Datum { return c.string(string(json.AppendString(nil, c.text(0)))) }, plain,
	},
	{"json_remove", "js*", aJSON, jsonRemove, plain},
	{"json_replace", "jss*", aJSON, changing(setAt(false, true)), seesNulls},
	{"json_search", "jss|ss*", aJSON, jsonSearch, seesNulls},
	{"json_set", "jss*", aJSON, changing(setAt(true, true)), seesNulls},
	{"json_type", "j", aText, jsonType, plain},
	{"json_unquote", "j", always(types.Text), jsonUnquote, plain},
	{"json_valid", "j", anInteger, func(c *call) types.Datum {
		_, err := types.Parse(c.ctx, types.JSONB, c.text(0))
		return types.Bool(err == nil && (c.class(0) == String || c.class(0) == JSON))
	}, plain},
	{"json_value", "js", aText, jsonAt(1, func(c *call, v *document) types.Datum {
		c.null = c.null || v.Kind == json.Null || v.Kind == json.Array || v.Kind == json.Object
		return types.String(cmp.Or(v.String, strings.Trim(c.jsonDatum(v).S, `"`)))
	}), plain},
}

// document is a parsed JSON value that belongs to one call, which may modify it.
type document = json.Value

// partBytes is the estimated memory per array element or object member of a document, including the spare capacity of
// the slice that holds it.
const partBytes = 256

func jsonString(s string) *document { return &document{Kind: json.String, String: s} }

// document parses an argument that is a JSON value or JSON text.
func (c *call) document(i int) *document {
	text := c.text(i)
	var err error
	if class := c.class(i); class != String && class != JSON {
		err = Error(3146, pgerror.DatatypeMismatch,
			"Invalid data type for JSON data in argument %d; a JSON string or JSON type is required", i+1)
	} else if c.types[i].OID != types.JSONBOID {
		var normal types.Datum
		if normal, err = types.Parse(c.ctx, types.JSONB, text); pgerror.Code(err) == pgerror.InvalidTextRepresentation {
			err = Error(3141, pgerror.InvalidTextRepresentation, "Invalid JSON text in argument %d: '%s'", i+1,
				clipped(text))
		}
		text = normal.S
	}
	var v *document
	// Reserve for the normalized text, which can be longer than the argument because exponents have been expanded.
	if err == nil && c.reserve(3*int64(len(text))) {
		v, err = json.ParseJSONB(text)
	}
	if v == nil {
		c.fail(err)
		return &document{}
	}
	return v
}

// jsonOf converts any argument to a JSON value. A string becomes a JSON string and is not parsed.
func (c *call) jsonOf(i int) *document {
	switch class := c.class(i); {
	case c.values[i].Null:
		return &document{Raw: "null"}
	case c.types[i].OID == types.BooleanOID:
		return &document{Kind: json.Boolean, Bool: c.values[i].Bool(), Raw: strconv.FormatBool(c.values[i].Bool())}
	case class.IsNumber():
		return &document{Kind: json.Number, Raw: c.decimal(i).Text('f')}
	case class == JSON:
		return c.document(i)
	case class == Binary || class == Bits:
		return jsonString("base64:type15:" + base64.StdEncoding.EncodeToString([]byte(c.text(i))))
	case class == Datetime && c.isZeroDate(i):
		return jsonString(zeroDatetimeText)
	case class == Datetime:
		return jsonString(formatDatetime(c.datetime(i), class, 6))
	case class == Time:
		return jsonString(formatDuration(c.duration(i), 6))
	}
	return jsonString(c.text(i))
}

func (c *call) jsonDatum(v *document) types.Datum {
	b, err := v.AppendJSONB(nil)
	return c.checked(types.String(string(b)), err)
}

func asJSON(c *call) types.Datum {
	if c.class(0) == String {
		return c.jsonDatum(c.document(0))
	}
	return c.jsonDatum(c.jsonOf(0))
}

func asArray(v *document) *document {
	if v.Kind == json.Array {
		return v
	}
	return &document{Kind: json.Array, Items: []document{*v}}
}

// parts returns the elements of an array or the values of an object.
func parts(v *document) (all []*document) {
	for i := range v.Items {
		all = append(all, &v.Items[i])
	}
	for i := range v.Fields {
		all = append(all, &v.Fields[i].Value)
	}
	return all
}

func partsOrSelf(v *document) []*document {
	if v.Kind == json.Array || v.Kind == json.Object {
		return parts(v)
	}
	return []*document{v}
}

func depth(v *document) (deepest int64) {
	for _, part := range parts(v) {
		deepest = max(deepest, depth(part))
	}
	return deepest + 1
}

func equalJSON(a, b *document) bool {
	x, _ := a.AppendJSONB(nil)
	y, _ := b.AppendJSONB(nil)
	return types.Compare(types.JSONB, types.String(string(x)), types.String(string(y))) == 0
}

func (c *call) contains(target, candidate *document) bool {
	switch {
	case c.stops():
		return false
	case target.Kind == json.Array:
		return !slices.ContainsFunc(asArray(candidate).Items, func(sought document) bool {
			return !slices.ContainsFunc(target.Items, func(v document) bool { return c.contains(&v, &sought) })
		})
	case target.Kind == json.Object && candidate.Kind == json.Object:
		return !slices.ContainsFunc(candidate.Fields, func(f json.Member) bool {
			return target.Field(f.Key) == nil || !c.contains(target.Field(f.Key), &f.Value)
		})
	}
	return equalJSON(target, candidate)
}

func (c *call) overlaps(a, b *document) bool {
	if a.Kind == json.Object && b.Kind == json.Object {
		return slices.ContainsFunc(a.Fields, func(f json.Member) bool {
			return c.stops() || (b.Field(f.Key) != nil && equalJSON(&f.Value, b.Field(f.Key)))
		})
	}
	return slices.ContainsFunc(asArray(a).Items, func(x document) bool {
		return slices.ContainsFunc(asArray(b).Items, func(y document) bool { return c.stops() || equalJSON(&x, &y) })
	})
}

func jsonArray(c *call) types.Datum {
	array := &document{Kind: json.Array}
	for i := range c.values {
		array.Items = append(array.Items, *c.jsonOf(i))
	}
	return c.jsonDatum(array)
}

func wrongCount() error {
	return Error(1582, pgerror.UndefinedFunction, "Incorrect parameter count in the call to a JSON function")
}

func jsonObject(c *call) types.Datum {
	if len(c.values)%2 != 0 {
		return c.fail(wrongCount())
	}
	object := &document{Kind: json.Object}
	for i := 0; c.has(i); i += 2 {
		object.Fields = append(object.Fields, c.member(i))
	}
	return c.jsonDatum(object)
}

// member returns two arguments as a key and its value.
func (c *call) member(i int) json.Member {
	if c.values[i].Null {
		c.fail(Error(3158, pgerror.NullValueNotAllowed, "JSON documents may not contain NULL member names"))
	}
	return json.Member{Key: c.optionalText(i, ""), Value: *c.jsonOf(i + 1)}
}

// jsonAt builds the implementation of a function such as JSON_LENGTH(doc[, path]). The parameter place is the index of
// the path argument. compute receives the value at that path, or the whole document if the path is omitted. The result
// is NULL if the path selects nothing.
func jsonAt(place int, compute func(*call, *document) types.Datum) func(*call) types.Datum {
	return func(c *call) types.Datum {
		v := c.document(0)
		if c.has(place) {
			v = c.exactPath(place).first(c, v)
		}
		if v == nil {
			return types.DNull
		}
		return compute(c, v)
	}
}

func jsonKeys(c *call, v *document) types.Datum {
	keys := &document{Kind: json.Array}
	for _, f := range v.Fields {
		keys.Items = append(keys.Items, *jsonString(f.Key))
	}
	c.null = c.null || v.Kind != json.Object
	return c.jsonDatum(keys)
}

func jsonExtract(c *call) types.Datum {
	v, found, several := c.document(0), &document{Kind: json.Array}, c.has(2)
	bytes := int64(0)
	for i := 1; c.has(i); i++ {
		p := c.path(i)
		several = several || !p.isExact()
		for _, part := range p.find(c, v) {
			found.Items, bytes = append(found.Items, *part), bytes+partBytes+3*int64(len(part.Raw))
			if !c.reserve(bytes) {
				return types.DNull
			}
		}
	}
	return c.oneOrArray(found, several)
}

func (c *call) oneOrArray(found *document, several bool) types.Datum {
	switch {
	case len(found.Items) == 0:
		return types.DNull
	case several:
		return c.jsonDatum(found)
	}
	return c.jsonDatum(&found.Items[0])
}

// wantsAll reads the second argument, which is 'one' or 'all'.
func (c *call) wantsAll() bool {
	word := strings.ToLower(c.text(1))
	if word != "one" && word != "all" {
		c.fail(Error(3154, pgerror.InvalidParameterValue, "The second argument may take these values: 'one' or 'all'"))
	}
	return word == "all"
}

func jsonContainsPath(c *call) types.Datum {
	v, all := c.document(0), c.wantsAll()
	for i := 2; c.has(i); i++ {
		if found := c.path(i).first(c, v) != nil; found != all {
			return types.Bool(found)
		}
	}
	return types.Bool(all)
}

func jsonSearch(c *call) types.Datum {
	for i, v := range c.values {
		if v.Null && i != 3 {
			return types.DNull
		}
	}
	root, all, found := c.document(0), c.wantsAll(), &document{Kind: json.Array}
	within := map[*document]bool{root: !c.has(4)}
	for i := 4; c.has(i); i++ {
		for _, part := range c.path(i).find(c, root) {
			within[part] = true
		}
	}
	var search func(v *document, path string, inside bool)
	bytes := int64(0) // the memory of the paths found and of those on the stack
	search = func(v *document, path string, inside bool) {
		bytes += int64(len(path))
		defer func() { bytes -= int64(len(path)) }()
		if c.stops() || !c.reserve(bytes) {
			return
		}
		inside = inside || within[v]
		if inside && v.Kind == json.String &&
			(characters{}).like(c, v.String, c.text(2), c.optionalText(3, `\`)) {
			found.Items, bytes = append(found.Items, *jsonString(path)), bytes+partBytes+4*int64(len(path))
		}
		for i := range v.Items {
			search(&v.Items[i], path+"["+strconv.Itoa(i)+"]", inside)
		}
		for i, f := range v.Fields {
			search(&v.Fields[i].Value, path+"."+pathKey(f.Key), inside)
		}
	}
	search(root, "$", false)
	return c.oneOrArray(found, all && len(found.Items) > 1)
}

// changing adapts an implementation whose arguments are a document followed by pairs of a path and a value.
func changing(change func(c *call, root *document, p path, value *document)) func(*call) types.Datum {
	return func(c *call) types.Datum {
		if len(c.values)%2 == 0 {
			return c.fail(wrongCount())
		}
		if c.values[0].Null {
			return types.DNull
		}
		root := c.document(0)
		for i := 1; c.has(i); i += 2 {
			if c.values[i].Null {
				return types.DNull
			}
			change(c, root, c.exactPath(i), c.jsonOf(i+1))
		}
		return c.jsonDatum(root)
	}
}

func setAt(adds, replaces bool) func(*call, *document, path, *document) {
	return func(c *call, root *document, p path, value *document) {
		if old := p.first(c, root); old != nil {
			if replaces {
				*old = *value
			}
			return
		}
		switch parent, last := p.parent(c, root); {
		case parent == nil || !adds:
		case last.kind == elementStep:
			*parent = document{Kind: json.Array, Items: append(asArray(parent).Items, *value)}
		case parent.Kind == json.Object:
			parent.Fields = append(parent.Fields, json.Member{Key: last.key, Value: *value})
		}
	}
}

func appendAt(c *call, root *document, p path, value *document) {
	if v := p.first(c, root); v != nil {
		*v = document{Kind: json.Array, Items: append(asArray(v).Items, *value)}
	}
}

func insertAt(c *call, root *document, p path, value *document) {
	parent, last := p.parent(c, root)
	if last.kind != elementStep {
		c.fail(Error(3165, pgerror.InvalidJSONSubscript, "A path expression is not a path to a cell in an array"))
	} else if parent != nil && parent.Kind == json.Array {
		parent.Items = slices.Insert(parent.Items,
			max(min(last.from.in(len(parent.Items)), len(parent.Items)), 0), *value)
	}
}

func jsonRemove(c *call) types.Datum {
	root := c.document(0)
	for i := 1; c.has(i); i++ {
		p := c.exactPath(i)
		parent, last := p.parent(c, root)
		switch {
		case len(p) == 0:
			return c.fail(
				Error(3153, pgerror.InvalidJSONSubscript, "The path expression '$' is not allowed in this context"))
		case parent == nil:
		case last.kind == memberStep:
			parent.Fields = slices.DeleteFunc(parent.Fields, func(f json.Member) bool { return f.Key == last.key })
		default:
			if at := last.from.in(len(parent.Items)); at >= 0 && at < len(parent.Items) {
				parent.Items = slices.Delete(parent.Items, at, at+1)
			}
		}
	}
	return c.jsonDatum(root)
}

func merging(merge func(c *call, a, b *document) *document) func(*call) types.Datum {
	return func(c *call) types.Datum {
		v := c.document(0)
		for i := 1; c.has(i); i++ {
			v = merge(c, v, c.document(i))
		}
		return c.jsonDatum(v)
	}
}

// patched implements JSON_MERGE_PATCH (RFC 7396).
func (c *call) patched(v, patch *document) *document {
	if patch.Kind != json.Object {
		return patch
	}
	if v == nil || v.Kind != json.Object {
		v = &document{Kind: json.Object}
	}
	for _, f := range patch.Fields {
		if c.stops() {
			break
		}
		value := *c.patched(v.Field(f.Key), &f.Value)
		v.Fields = slices.DeleteFunc(v.Fields, func(old json.Member) bool {
			return old.Key == f.Key
		})
		if value.Kind != json.Null {
			v.Fields = append(v.Fields, json.Member{Key: f.Key, Value: value})
		}
	}
	return v
}

func (c *call) preserved(a, b *document) *document {
	if a.Kind != json.Object || b.Kind != json.Object {
		return &document{Kind: json.Array, Items: slices.Concat(asArray(a).Items, asArray(b).Items)}
	}
	for _, f := range b.Fields {
		if c.stops() {
			break
		}
		if old := a.Field(f.Key); old != nil {
			*old = *c.preserved(old, &f.Value)
		} else {
			a.Fields = append(a.Fields, f)
		}
	}
	return a
}

func (c *call) appendPretty(b []byte, v *document, newLine string) []byte {
	all := parts(v)
	if len(all) == 0 {
		b, _ = v.AppendJSONB(b) // This cannot fail, because the value was parsed from that form.
		return b
	}
	brackets := map[json.Kind]string{json.Array: "[]", json.Object: "{}"}[v.Kind]
	before := brackets[0]
	for i, part := range all {
		if !c.reserve(3 * int64(len(b))) {
			break
		}
		b = append(append(b, before), newLine+"  "...)
		if v.Kind == json.Object {
			b = append(json.AppendString(b, v.Fields[i].Key), ": "...)
		}
		b, before = c.appendPretty(b, part, newLine+"  "), ','
	}
	return append(append(b, newLine...), brackets[1])
}

func jsonType(c *call) types.Datum {
	v := c.document(0)
	if v.Kind == json.Number && !strings.Contains(v.Raw, ".") {
		return types.String("INTEGER")
	}
	return types.String(
		[...]string{
			json.Null: "NULL", json.String: "STRING", json.Number: "DOUBLE",
			json.Boolean: "BOOLEAN", json.Array: "ARRAY", json.Object: "OBJECT",
		}[v.Kind],
	)
}

func jsonUnquote(c *call) types.Datum {
	if s := c.text(0); len(s) < 2 || s[0] != '"' || s[len(s)-1] != '"' {
		return c.string(s)
	}
	return types.String(c.document(0).String)
}
