package functions

import (
	"strings"

	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/json"
)

// valueAsText converts a parsed value as ->> does: a string loses its quotes, and null becomes NULL.
func valueAsText(v *json.Value) types.Datum {
	switch v.Kind {
	case json.Null:
		return types.DNull
	case json.String:
		return types.String(v.String)
	}
	return types.String(v.Raw)
}

// valueAsJSON returns the source text of a parsed value.
func valueAsJSON(v *json.Value) types.Datum { return types.String(v.Raw) }

// valueAsJSONB converts a value that may have been edited.
func valueAsJSONB(v *json.Value) (types.Datum, error) {
	b, err := v.AppendJSONB(nil)
	return types.String(string(b)), err
}

// jsonLayout is the white space with which a value is printed.
type jsonLayout struct{ newline, indent, colon string }

// These are the layouts of json_strip_nulls and jsonb_pretty.
var (
	compactJSON = jsonLayout{colon: ":"}
	prettyJSON  = jsonLayout{newline: "\n", indent: "    ", colon: ": "}
)

func (l *jsonLayout) append(b []byte, v *json.Value, level int) []byte {
	brackets := "[]"
	switch v.Kind {
	case json.Array:
	case json.Object:
		brackets = "{}"
	case json.String:
		return json.AppendString(b, v.String)
	default:
		return append(b, v.Raw...)
	}
	b = append(b, brackets[0])
	separator := ""
	for key, child := range v.Children {
		b = l.appendBreak(append(b, separator...), level+1)
		if v.Kind == json.Object {
			b = append(json.AppendString(b, key), l.colon...)
		}
		b, separator = l.append(b, child, level+1), ","
	}
	return append(l.appendBreak(b, level), brackets[1])
}

func (l *jsonLayout) appendBreak(b []byte, level int) []byte {
	return append(append(b, l.newline...), strings.Repeat(l.indent, level)...)
}

// indentation returns the bytes that append writes to indent v and everything within it, so that the caller can reserve
// memory first.
func (l *jsonLayout) indentation(v *json.Value, level int64) int64 {
	spaces := int64(len(l.indent)) * level
	if v.Kind == json.Array || v.Kind == json.Object {
		spaces *= 2
	}
	for _, child := range v.Children {
		spaces += l.indentation(child, level+1)
	}
	return spaces
}
