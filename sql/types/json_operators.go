package types

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ascii"
	"github.com/cairndb/cairn/sql/types/json"
)

func defineJSON() {
	for _, prefix := range []string{"json_", "jsonb_"} {
		binary := prefix == "jsonb_"
		for name, find := range map[string]func(ctx *Context, text string, key Datum) (string, error){
			"object_field": func(_ *Context, text string, key Datum) (string, error) {
				return json.Field(text, key.S, binary)
			},
			"array_element": func(_ *Context, text string, key Datum) (string, error) {
				if binary && text[0] != '[' && text[0] != '{' && (key.I == 0 || key.I == -1) {
					return text, nil // jsonb treats a scalar as an array of one element.
				}
				return json.Element(text, key.I), nil
			},
			"extract_path": func(ctx *Context, text string, key Datum) (string, error) {
				return jsonAt(ctx, text, key.Array().Elems, binary)
			},
		} {
			extract := func(ctx *Context, a []Datum) (string, error) {
				if !binary {
					if err := json.CheckEscapes(a[0].S); err != nil {
						return "", err
					}
				}
				return find(ctx, ascii.TrimSpace(a[0].S), a[1])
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
				return Bool(json.HasElement(ctx, s, part)), ctx.Interrupted()
			}
			return Bool(json.Contains(ctx, s, part)), ctx.Interrupted()
		})
	}
	define("jsonb_exists", func(ctx *Context, a []Datum) (Datum, error) {
		return Bool(json.HasKey(ctx, a[0].S, a[1].S)), ctx.Interrupted()
	})
	for name, all := range map[string]bool{"jsonb_exists_any": false, "jsonb_exists_all": true} {
		define(name, func(ctx *Context, a []Datum) (Datum, error) {
			for _, key := range a[1].Array().Elems {
				if err := ctx.Interrupted(); err != nil {
					return DNull, err
				}
				if !key.Null && json.HasKey(ctx, a[0].S, key.S) != all {
					return Bool(!all), ctx.Interrupted()
				}
			}
			return Bool(all), ctx.Interrupted()
		})
	}
}

func defineJSONBChanges() {
	change := func(f func(v *json.Value, arg Datum) (*json.Value, error)) EvalFunc {
		return func(_ *Context, a []Datum) (Datum, error) {
			v, err := f(json.OpenJSONB(a[0].S), a[1])
			if err != nil {
				return DNull, err
			}
			b, err := v.AppendJSONB(make([]byte, 0, len(a[0].S)+len(a[1].S)))
			return String(string(b)), err
		}
	}
	define("jsonb_concat", change(func(v *json.Value, arg Datum) (*json.Value, error) {
		return json.Concatenate(v, json.OpenJSONB(arg.S)), nil
	}))
	define("jsonb_delete", change(func(v *json.Value, arg Datum) (*json.Value, error) {
		return withoutKeys(v, []Datum{arg})
	}))
	define("jsonb_delete_array", change(func(v *json.Value, arg Datum) (*json.Value, error) {
		if len(arg.Array().Dims) > 1 {
			return nil, pgerror.New(pgerror.ArraySubscriptError, "wrong number of array subscripts")
		}
		return withoutKeys(v, arg.Array().Elems)
	}))
	define("jsonb_delete_idx", change(func(v *json.Value, arg Datum) (*json.Value, error) {
		return v.WithoutItem(arg.I)
	}))
	define("jsonb_delete_path", change(func(v *json.Value, arg Datum) (*json.Value, error) {
		if len(arg.Array().Dims) > 1 {
			return nil, pgerror.New(pgerror.ArraySubscriptError, "wrong number of array subscripts")
		}
		if v.IsScalar() {
			return nil, pgerror.New(pgerror.InvalidParameterValue, "cannot delete path in scalar")
		}
		if len(v.Items) == 0 && len(v.Fields) == 0 {
			return v, nil
		}
		return withoutPath(v, arg.Array().Elems, 1)
	}))
}

// withoutKeys removes fields or strings from v, and returns v.
func withoutKeys(v *json.Value, keys []Datum) (*json.Value, error) {
	if v.IsScalar() {
		return nil, pgerror.New(pgerror.InvalidParameterValue, "cannot delete from scalar")
	}
	unwanted := make(map[string]bool, len(keys))
	for _, k := range keys {
		if !k.Null {
			unwanted[k.S] = true
		}
	}
	v.Fields = slices.DeleteFunc(v.Fields, func(f json.Member) bool { return unwanted[f.Key] })
	v.Items = slices.DeleteFunc(v.Items, func(e json.Value) bool { return e.Kind == json.String && unwanted[e.String] })
	return v, nil
}

func withoutPath(v *json.Value, path []Datum, position int) (*json.Value, error) {
	if len(path) > 0 && path[0].Null {
		return nil, pgerror.Newf(pgerror.NullValueNotAllowed, "path element at position %d is null", position)
	}
	if len(path) == 0 || v.IsScalar() {
		return v, nil
	}
	r := v.EmptyCopy()
	index := int64(-1)
	if v.Kind == json.Array {
		i, err := strconv.ParseInt(strings.TrimLeft(path[0].S, " \t\n\v\f\r"), 10, 32)
		if err != nil {
			return nil, pgerror.Newf(pgerror.InvalidTextRepresentation,
				"path element at position %d is not an integer: \"%s\"", position, path[0].S)
		}
		index = i
		if index < 0 {
			index += int64(len(v.Items))
		}
	}
	// keep returns the replacement for the element x that path[0] selects: nil if x is the element to delete, and
	// otherwise x with the rest of the path deleted from it.
	keep := func(x *json.Value) (*json.Value, error) {
		if len(path) == 1 {
			return nil, nil
		}
		return withoutPath(x.Parsed(), path[1:], position+1)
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
			r.Fields = append(r.Fields, json.Member{Key: f.Key, Value: *value})
		}
	}
	return r, nil
}

func defineJSONBCasts() {
	kinds := [...]string{"null", "string", "numeric", "boolean", "array", "object"}
	scalar := func(t *T, kind json.Kind, d Datum) (*json.Value, error) {
		v, err := json.Parse(d.S)
		if err == nil && v.Kind != kind && v.Kind != json.Null {
			err = pgerror.Newf(pgerror.InvalidParameterValue, "cannot cast jsonb %s to type %s",
				kinds[v.Kind], t.SQLName)
		}
		return v, err
	}
	define("jsonb_bool", func(_ *Context, a []Datum) (Datum, error) {
		v, err := scalar(Boolean, json.Boolean, a[0])
		if err != nil || v.Kind == json.Null {
			return DNull, err
		}
		return Bool(v.Bool), nil
	})
	for name, t := range map[string]*T{
		"jsonb_numeric": Numeric, "jsonb_int2": Int2, "jsonb_int4": Int4, "jsonb_int8": Int8, "jsonb_float4": Float4,
		"jsonb_float8": Float8,
	} {
		define(name, func(ctx *Context, a []Datum) (Datum, error) {
			v, err := scalar(t, json.Number, a[0])
			if err != nil || v.Kind == json.Null {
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

// jsonAt returns the text at a path of keys and indexes, or "" if there is none.
func jsonAt(ctx *Context, s string, path []Datum, binary bool) (_ string, err error) {
	for _, step := range path {
		if err := ctx.Interrupted(); err != nil {
			return "", err
		}
		if step.Null || s == "" {
			return "", err
		}
		if s[0] != '[' {
			s, err = json.Field(s, step.S, binary)
		} else if i, invalid := strconv.ParseInt(strings.TrimLeft(step.S, " \t\n\v\f\r"), 10, 32); invalid == nil {
			s = json.Element(s, i)
		} else {
			s = ""
		}
	}
	return s, err
}

// jsonAsText converts a value's JSON text as ->> does. A string is unquoted, and null or a missing value becomes NULL.
func jsonAsText(s string) (Datum, error) {
	if s == "" || s == "null" {
		return DNull, nil
	}
	text, err := json.Unquote(s)
	return String(text), err
}
