package types

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// mustJSON parses a stored value, which the input function has already validated.
func mustJSON(text string) (*JSONValue, error) {
	p := jsonParser{text: text, build: true}
	return p.document()
}

// CheckJSONEscapes returns an error if a json value has a Unicode escape that cannot be converted to text. The input
// function accepts such escapes, but the functions that decode strings refuse the whole value.
func CheckJSONEscapes(text string) error {
	if !strings.Contains(text, `\u`) {
		return nil
	}
	p := jsonParser{text: text, decode: true}
	_, err := p.document()
	return err
}

// Field returns the last field of an object that has the given key, or nil.
func (v *JSONValue) Field(key string) *JSONValue {
	if v.Kind != JSONObject {
		return nil
	}
	if v.unparsed > 0 && !v.searched { // Most objects are searched only once.
		v.searched = true
		if text := jsonbField(v.Raw, key); text != "" {
			return new(lazyJSON(text, v.unparsed-1))
		}
		return nil
	}
	for i := len(v.parsed().Fields) - 1; i >= 0; i-- {
		if v.Fields[i].Key == key {
			return &v.Fields[i].Value
		}
	}
	return nil
}

func defineJSON() {
	for _, prefix := range []string{"json_", "jsonb_"} {
		binary := prefix == "jsonb_"
		for name, find := range map[string]func(ctx *Context, text string, key Datum) (string, error){
			"object_field": func(_ *Context, text string, key Datum) (string, error) {
				return jsonField(text, key.S, binary)
			},
			"array_element": func(_ *Context, text string, key Datum) (string, error) {
				if binary && text[0] != '[' && text[0] != '{' && (key.I == 0 || key.I == -1) {
					return text, nil // jsonb treats a scalar as an array of one element.
				}
				return jsonElement(text, key.I), nil
			},
			"extract_path": func(ctx *Context, text string, key Datum) (string, error) {
				return jsonAt(ctx, text, key.Array().Elems, binary)
			},
		} {
			extract := func(ctx *Context, a []Datum) (string, error) {
				if !binary {
					if err := CheckJSONEscapes(a[0].S); err != nil {
						return "", err
					}
				}
				return find(ctx, trimSpace(a[0].S), a[1])
			}
			define(prefix+name, func(ctx *Context, a []Datum) (Datum, error) {
				part, err := extract(ctx, a)
				return Datum{S: part, Null: part == ""}, err
			})
			define(prefix+name+"_text", func(ctx *Context, a []Datum) (Datum, error) {
				part, err := extract(ctx, a)
				if err != nil {
					return DNull, err
				}
				return jsonAsText(part)
			})
		}
	}
	defineJSONBTests()
	defineJSONBChanges()
	defineJSONBCasts()
}

func defineJSONBTests() {
	for name, whole := range map[string]int{"jsonb_contains": 0, "jsonb_contained": 1} {
		define(name, func(ctx *Context, a []Datum) (Datum, error) {
			s, part := a[whole].S, a[1-whole].S
			if s[0] == '[' && part[0] != '[' && part[0] != '{' {
				return Bool(jsonbHasElement(ctx, s, part)), ctx.Interrupted()
			}
			return Bool(jsonbContains(ctx, s, part)), ctx.Interrupted()
		})
	}
	define("jsonb_exists", func(ctx *Context, a []Datum) (Datum, error) {
		return Bool(jsonbHasKey(ctx, a[0].S, a[1].S)), ctx.Interrupted()
	})
	for name, all := range map[string]bool{"jsonb_exists_any": false, "jsonb_exists_all": true} {
		define(name, func(ctx *Context, a []Datum) (Datum, error) {
			for _, key := range a[1].Array().Elems {
				if err := ctx.Interrupted(); err != nil {
					return DNull, err
				}
				if !key.Null && jsonbHasKey(ctx, a[0].S, key.S) != all {
					return Bool(!all), ctx.Interrupted()
				}
			}
			return Bool(all), ctx.Interrupted()
		})
	}
}

// jsonbHasKey reports whether key is a field of the object, a string in the array, or the string itself.
func jsonbHasKey(ctx *Context, text, key string) bool {
	if text[0] == '{' {
		return jsonbField(text, key) != ""
	}
	quoted := string(AppendJSONString(nil, key))
	return text == quoted || text[0] == '[' && jsonbHasElement(ctx, text, quoted)
}

func (v *JSONValue) isScalar() bool { return v.Kind < JSONArray }

func defineJSONBChanges() {
	change := func(f func(v *JSONValue, arg Datum) (*JSONValue, error)) EvalFunc {
		return func(_ *Context, a []Datum) (Datum, error) {
			v, err := f(OpenJSONB(a[0].S), a[1])
			if err != nil {
				return DNull, err
			}
			b, err := v.AppendJSONB(make([]byte, 0, len(a[0].S)+len(a[1].S)))
			return String(string(b)), err
		}
	}
	define("jsonb_concat", change(func(v *JSONValue, arg Datum) (*JSONValue, error) {
		return concatenateJSON(v, OpenJSONB(arg.S)), nil
	}))
	define("jsonb_delete", change(func(v *JSONValue, arg Datum) (*JSONValue, error) {
		return v.withoutKeys([]Datum{arg})
	}))
	define("jsonb_delete_array", change(func(v *JSONValue, arg Datum) (*JSONValue, error) {
		if len(arg.Array().Dims) > 1 {
			return nil, pgerror.New(pgerror.ArraySubscriptError, "wrong number of array subscripts")
		}
		return v.withoutKeys(arg.Array().Elems)
	}))
	define("jsonb_delete_idx", change(func(v *JSONValue, arg Datum) (*JSONValue, error) {
		return v.withoutItem(arg.I)
	}))
	define("jsonb_delete_path", change(func(v *JSONValue, arg Datum) (*JSONValue, error) {
		if len(arg.Array().Dims) > 1 {
			return nil, pgerror.New(pgerror.ArraySubscriptError, "wrong number of array subscripts")
		}
		if v.isScalar() {
			return nil, pgerror.New(pgerror.InvalidParameterValue, "cannot delete path in scalar")
		}
		if len(v.Items) == 0 && len(v.Fields) == 0 {
			return v, nil
		}
		return v.withoutPath(arg.Array().Elems, 1)
	}))
}

func concatenateJSON(v, w *JSONValue) *JSONValue {
	if v.Kind == JSONObject && w.Kind == JSONObject {
		return &JSONValue{Kind: JSONObject, Fields: slices.Concat(v.Fields, w.Fields)}
	}
	items := func(x *JSONValue) []JSONValue {
		if x.Kind == JSONArray {
			return x.Items
		}
		return []JSONValue{*x}
	}
	return &JSONValue{Kind: JSONArray, Items: slices.Concat(items(v), items(w))}
}

// emptyCopy returns an empty array or object with room for the children of v.
func (v *JSONValue) emptyCopy() *JSONValue {
	return &JSONValue{
		Kind: v.Kind, Items: make([]JSONValue, 0, len(v.Items)), Fields: make([]JSONMember, 0, len(v.Fields)),
	}
}

// withoutKeys removes fields or strings from v, and returns v.
func (v *JSONValue) withoutKeys(keys []Datum) (*JSONValue, error) {
	if v.isScalar() {
		return nil, pgerror.New(pgerror.InvalidParameterValue, "cannot delete from scalar")
	}
	unwanted := make(map[string]bool, len(keys))
	for _, k := range keys {
		if !k.Null {
			unwanted[k.S] = true
		}
	}
	v.Fields = slices.DeleteFunc(v.Fields, func(f JSONMember) bool { return unwanted[f.Key] })
	v.Items = slices.DeleteFunc(v.Items, func(e JSONValue) bool { return e.Kind == JSONString && unwanted[e.String] })
	return v, nil
}

// withoutItem removes an element from v, and returns v.
func (v *JSONValue) withoutItem(i int64) (*JSONValue, error) {
	switch {
	case v.isScalar():
		return nil, pgerror.New(pgerror.InvalidParameterValue, "cannot delete from scalar")
	case v.Kind == JSONObject:
		return nil, pgerror.New(pgerror.InvalidParameterValue, "cannot delete from object using integer index")
	}
	if i < 0 {
		i += int64(len(v.Items))
	}
	if i >= 0 && i < int64(len(v.Items)) {
		v.Items = slices.Delete(v.Items, int(i), int(i)+1)
	}
	return v, nil
}

func (v *JSONValue) withoutPath(path []Datum, position int) (*JSONValue, error) {
	if len(path) > 0 && path[0].Null {
		return nil, pgerror.Newf(pgerror.NullValueNotAllowed, "path element at position %d is null", position)
	}
	if len(path) == 0 || v.isScalar() {
		return v, nil
	}
	r := v.emptyCopy()
	index := int64(-1)
	if v.Kind == JSONArray {
		i, err := strconv.ParseInt(strings.TrimLeft(path[0].S, " \t\n\v\f\r"), 10, 32)
		if err != nil {
			return nil, pgerror.Newf(pgerror.InvalidTextRepresentation,
				"path element at position %d is not an integer: \"%s\"", position, path[0].S)
		}
		if index = i; index < 0 {
			index += int64(len(v.Items))
		}
	}
	// keep returns the replacement for the element x that path[0] selects: nil if x is the element to delete, and
	// otherwise x with the rest of the path deleted from it.
	keep := func(x *JSONValue) (*JSONValue, error) {
		if len(path) == 1 {
			return nil, nil
		}
		return x.parsed().withoutPath(path[1:], position+1)
	}
	for i := range v.Items {
		item := &v.Items[i]
		if int64(i) == index {
			var err error
			if item, err = keep(item); err != nil {
				return nil, err
			}
		}
		if item != nil {
			r.Items = append(r.Items, *item)
		}
	}
	for i := range v.Fields {
		f := v.Fields[i]
		value := &f.Value
		if f.Key == path[0].S {
			var err error
			if value, err = keep(value); err != nil {
				return nil, err
			}
		}
		if value != nil {
			r.Fields = append(r.Fields, JSONMember{f.Key, *value})
		}
	}
	return r, nil
}

func defineJSONBCasts() {
	kinds := [...]string{"null", "string", "numeric", "boolean", "array", "object"}
	scalar := func(t *T, kind JSONKind, d Datum) (*JSONValue, error) {
		v, err := mustJSON(d.S)
		if err == nil && v.Kind != kind && v.Kind != JSONNull {
			err = pgerror.Newf(pgerror.InvalidParameterValue, "cannot cast jsonb %s to type %s",
				kinds[v.Kind], t.SQLName)
		}
		return v, err
	}
	define("jsonb_bool", func(_ *Context, a []Datum) (Datum, error) {
		v, err := scalar(Boolean, JSONBoolean, a[0])
		if err != nil || v.Kind == JSONNull {
			return DNull, err
		}
		return Bool(v.Bool), nil
	})
	for name, t := range map[string]*T{
		"jsonb_numeric": Numeric, "jsonb_int2": Int2, "jsonb_int4": Int4, "jsonb_int8": Int8, "jsonb_float4": Float4,
		"jsonb_float8": Float8,
	} {
		define(name, func(ctx *Context, a []Datum) (Datum, error) {
			v, err := scalar(t, JSONNumber, a[0])
			if err != nil || v.Kind == JSONNull {
				return DNull, err
			}
			if t.Family == FloatFamily {
				return parseFloat(t, v.Raw)
			}
			d, err := parseNumeric(v.Raw)
			if err != nil || t == Numeric {
				return d, err
			}
			n, err := NumericToInt(t, d.Decimal())
			return Int(n), err
		})
	}
}
