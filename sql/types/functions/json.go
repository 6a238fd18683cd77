package functions

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/json"
)

func defineJSON(d Definitions) {
	for _, prefix := range []string{"json", "jsonb"} {
		d.Scalar(prefix+"_typeof("+prefix+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			return types.String(json.KindOf(strings.TrimSpace(a[0].S)).String()), nil
		})
		d.Scalar(prefix+"_array_length("+prefix+")", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
			text := strings.TrimSpace(a[0].S)
			switch kind := json.KindOf(text); {
			case kind == json.Object:
				return types.DNull, pgerror.New(pgerror.InvalidParameterValue, "cannot get array length of a non-array")
			case kind != json.Array:
				return types.DNull, pgerror.New(pgerror.InvalidParameterValue, "cannot get array length of a scalar")
			}
			return types.Int(json.ArrayLength(text)), nil
		})
		d.Scalar(prefix+"_extract_path("+prefix+",_text)", extractPath("#>", TypeNamed(prefix)))
		d.Scalar(prefix+"_extract_path_text("+prefix+",_text)", extractPath("#>>", TypeNamed(prefix)))
		defineJSONSets(d, prefix)
	}
	d.Scalar("json_strip_nulls(json,bool)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		v, err := json.Parse(a[0].S)
		if err != nil {
			return types.DNull, err
		}
		stripNulls(v, a[1].Bool())
		return types.String(string(compactJSON.append(nil, v, 0))), nil
	})
	d.Scalar("jsonb_strip_nulls(jsonb,bool)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		v, err := json.Parse(a[0].S)
		if err != nil {
			return types.DNull, err
		}
		stripNulls(v, a[1].Bool())
		return valueAsJSONB(v)
	})
	d.Scalar("jsonb_pretty(jsonb)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		v, err := json.Parse(a[0].S)
		if err != nil {
			return types.DNull, err
		}
		if err := reserveText(ctx, 3*prettyJSON.indentation(v, 0)); err != nil {
			return types.DNull, err
		}
		return types.String(string(prettyJSON.append(nil, v, 0))), nil
	})
	d.Scalar("jsonb_set(jsonb,_text,jsonb,bool)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return editJSON(a[0], a[1].Array(), a[2], jsonEdit{set: true, create: a[3].Bool()})
	})
	d.Scalar("jsonb_insert(jsonb,_text,jsonb,bool)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		return editJSON(a[0], a[1].Array(), a[2], jsonEdit{after: a[3].Bool()})
	})
	d.Scalar("jsonb_set_lax(jsonb,_text,jsonb,bool,text)", setLax)
}

// extractPath returns the implementation of an operator that takes a JSON value of type t and a path.
func extractPath(operator string, t *types.T) types.EvalFunc {
	overloads := types.Operators(operator)
	return overloads[slices.IndexFunc(overloads, func(o *types.Overload) bool { return o.Args[0] == t })].Eval
}

func defineJSONSets(d Definitions, prefix string) {
	parse := func(text string) (*json.Value, error) {
		if prefix == "jsonb" {
			return json.OpenJSONB(text), nil
		}
		return json.Parse(text)
	}
	each := func(name string, form func(*json.Value) types.Datum) types.RowsFunc {
		return func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
			v, err := parse(a[0].S)
			if err != nil {
				return nil, err
			}
			if v.Kind != json.Object {
				if prefix == "jsonb" {
					return nil, pgerror.Newf(pgerror.InvalidParameterValue, "cannot call %s on a non-object", name)
				}
				if v.Kind == json.Array {
					return nil, pgerror.New(pgerror.InvalidParameterValue, "cannot deconstruct an array as an object")
				}
				return nil, pgerror.New(pgerror.InvalidParameterValue, "cannot deconstruct a scalar")
			}
			rows := &SliceRows{}
			for key, child := range v.Children {
				rows.Rows = append(rows.Rows, []types.Datum{types.String(key), form(child)})
			}
			return rows, nil
		}
	}
	d.Rows(prefix+"_each("+prefix+")", each(prefix+"_each", valueAsJSON))
	d.Rows(prefix+"_each_text("+prefix+")", each(prefix+"_each_text", valueAsText))
	elements := func(name string, asText bool) types.RowsFunc {
		return func(_ *types.Context, a []types.Datum) (_ types.RowSource, err error) {
			text, v := strings.TrimSpace(a[0].S), &json.Value{}
			if asText { // Otherwise an escape that cannot be converted to text is no error.
				v, err = parse(a[0].S)
			}
			switch kind := json.KindOf(text); {
			case err != nil:
				return nil, err
			case kind == json.Object && prefix == "json":
				return nil, pgerror.Newf(pgerror.InvalidParameterValue, "cannot call %s on a non-array", name)
			case kind == json.Object:
				return nil, pgerror.New(pgerror.InvalidParameterValue, "cannot extract elements from an object")
			case kind != json.Array && prefix == "json":
				return nil, pgerror.Newf(pgerror.InvalidParameterValue, "cannot call %s on a scalar", name)
			case kind != json.Array:
				return nil, pgerror.New(pgerror.InvalidParameterValue, "cannot extract elements from a scalar")
			}
			rows := &ValueRows{}
			if asText {
				for _, item := range v.Children {
					rows.Values = append(rows.Values, valueAsText(item))
				}
				return rows, nil
			}
			for _, item := range json.Members(text) {
				rows.Values = append(rows.Values, types.String(item))
			}
			return rows, nil
		}
	}
	d.Rows(prefix+"_array_elements("+prefix+")", elements(prefix+"_array_elements", false))
	d.Rows(prefix+"_array_elements_text("+prefix+")", elements(prefix+"_array_elements_text", true))
	d.Rows(prefix+"_object_keys("+prefix+")", func(_ *types.Context, a []types.Datum) (types.RowSource, error) {
		v, err := parse(a[0].S)
		switch {
		case err != nil:
			return nil, err
		case v.Kind == json.Array:
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, "cannot call %s_object_keys on an array", prefix)
		case v.Kind != json.Object:
			return nil, pgerror.Newf(pgerror.InvalidParameterValue, "cannot call %s_object_keys on a scalar", prefix)
		}
		rows := &ValueRows{}
		for key := range v.Children {
			rows.Values = append(rows.Values, types.String(key))
		}
		return rows, nil
	})
}

func stripNulls(v *json.Value, inArrays bool) {
	if inArrays {
		v.Items = slices.DeleteFunc(v.Items, func(item json.Value) bool { return item.Kind == json.Null })
	}
	v.Fields = slices.DeleteFunc(v.Fields, func(f json.Member) bool { return f.Value.Kind == json.Null })
	for _, child := range v.Children {
		stripNulls(child, inArrays)
	}
}

// jsonEdit describes the change that editJSON makes at the end of a path.
type jsonEdit struct {
	set    bool // jsonb_set: replace the value
	create bool // with set: add the value if it is missing
	remove bool // jsonb_delete_path
	after  bool // jsonb_insert: insert after the element instead of before it
	value  *json.Value
}

func editJSON(target types.Datum, path *types.Array, value types.Datum, edit jsonEdit) (types.Datum, error) {
	if len(path.Dims) > 1 {
		return types.DNull, pgerror.New(pgerror.ArraySubscriptError, "wrong number of array subscripts")
	}
	v := json.OpenJSONB(target.S)
	if v.Kind != json.Array && v.Kind != json.Object {
		what := "cannot set path in scalar"
		if edit.remove {
			what = "cannot delete path in scalar"
		}
		return types.DNull, pgerror.New(pgerror.InvalidParameterValue, what)
	}
	hasNothingToReplace := len(v.Items)+len(v.Fields) == 0 && edit.set && !edit.create
	if len(path.Elems) == 0 || hasNothingToReplace {
		return target, nil
	}
	if !edit.remove {
		edit.value = json.OpenJSONB(value.S)
	}
	if err := edit.apply(v, path.Elems, 0); err != nil {
		return types.DNull, err
	}
	b, err := v.AppendJSONB(make([]byte, 0, len(target.S)+len(value.S)))
	return types.String(string(b)), err
}

// apply edits v in place.
func (e jsonEdit) apply(v *json.Value, path []types.Datum, level int) error {
	if path[level].Null {
		return pgerror.Newf(pgerror.NullValueNotAllowed, "path element at position %d is null", level+1)
	}
	element, last := path[level].S, level == len(path)-1
	switch v.Kind {
	case json.Object:
		if last {
			return e.applyToObject(v, element)
		}
		if child := v.Field(element); child != nil {
			return e.apply(child.Open(), path, level+1)
		}
	case json.Array:
		index, err := strconv.ParseInt(strings.TrimLeft(element, " "), 10, 32)
		if err != nil {
			return pgerror.Newf(pgerror.InvalidTextRepresentation,
				"path element at position %d is not an integer: \"%s\"", level+1, element)
		}
		i := int(index)
		if i < 0 {
			i += len(v.Items)
		}
		if last {
			e.applyToArray(v, i)
		} else if i >= 0 && i < len(v.Items) {
			return e.apply(v.Items[i].Open(), path, level+1)
		}
	}
	return nil
}

func (e jsonEdit) applyToObject(v *json.Value, key string) error {
	switch existing := v.Field(key); {
	case e.remove:
		v.Fields = slices.DeleteFunc(v.Fields, func(f json.Member) bool { return f.Key == key })
	case existing != nil && !e.set:
		return pgerror.New(pgerror.InvalidParameterValue, "cannot replace existing key").
			WithHint("Try using the function jsonb_set to replace key value.")
	case existing != nil:
		*existing = *e.value
	case !e.set || e.create:
		v.Fields = append(v.Fields, json.Member{Key: key, Value: *e.value})
	}
	return nil
}

// applyToArray edits the element at i, which may lie before or after the array.
func (e jsonEdit) applyToArray(v *json.Value, i int) {
	switch inside := i >= 0 && i < len(v.Items); {
	case e.remove && inside:
		v.Items = slices.Delete(v.Items, i, i+1)
	case e.remove || (e.set && !inside && !e.create):
	case e.set && inside:
		v.Items[i] = *e.value
	case e.after && inside:
		v.Items = slices.Insert(v.Items, i+1, *e.value)
	default:
		v.Items = slices.Insert(v.Items, min(max(i, 0), len(v.Items)), *e.value)
	}
}

// setLax implements jsonb_set_lax, which is jsonb_set with a choice of how to treat a NULL value.
func setLax(_ *types.Context, a []types.Datum) (types.Datum, error) {
	if a[0].Null || a[1].Null || a[3].Null {
		return types.DNull, nil
	}
	if a[4].Null {
		return types.DNull, pgerror.New(pgerror.InvalidParameterValue,
			"null_value_treatment must be \"delete_key\", \"return_target\", \"use_json_null\", or \"raise_exception\"")
	}
	edit := jsonEdit{set: true, create: a[3].Bool()}
	if !a[2].Null {
		return editJSON(a[0], a[1].Array(), a[2], edit)
	}
	switch a[4].S {
	case "raise_exception":
		return types.DNull, pgerror.New(pgerror.NullValueNotAllowed, "JSON value must not be null").
			WithDetail("Exception was raised because null_value_treatment is \"raise_exception\".").
			WithHint(
				"To avoid, either change the null_value_treatment argument or ensure that an SQL NULL is not passed.")
	case "use_json_null":
		return editJSON(a[0], a[1].Array(), types.String("null"), edit)
	case "delete_key":
		return editJSON(a[0], a[1].Array(), types.Datum{}, jsonEdit{remove: true})
	case "return_target":
		return a[0], nil
	}
	return types.DNull, pgerror.New(pgerror.InvalidParameterValue,
		"null_value_treatment must be \"delete_key\", \"return_target\", \"use_json_null\", or \"raise_exception\"")
}
