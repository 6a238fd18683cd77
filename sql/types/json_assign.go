package types

import (
	"strconv"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/json"
)

// AssignJSON returns a copy of a jsonb value with the value at a path replaced, as in UPDATE … SET j['a'][0] = ….
// Missing containers are created: arrays for integer subscripts and objects for others. A NULL target becomes an array
// if array is set, and an object otherwise. The error is 22004 if a subscript is NULL.
func AssignJSON(ctx *Context, target Datum, array bool, path []Datum, value Datum) (Datum, error) {
	if err := ctx.Reserve(assignmentBytes(target, path, value)); err != nil {
		return DNull, err
	}
	root := &json.Value{Kind: json.Object}
	if array {
		root.Kind = json.Array
	}
	var err error
	if !target.Null {
		if root, err = json.Parse(target.S); err != nil {
			return DNull, err
		}
	}
	part := &json.Value{Kind: json.Null, Raw: "null"}
	if !value.Null {
		if part, err = json.Parse(value.S); err != nil {
			return DNull, err
		}
	}
	keys := make([]string, len(path))
	for i, p := range path {
		if p.Null {
			return DNull, pgerror.New(pgerror.NullValueNotAllowed, "jsonb subscript in assignment must not be null")
		}
		keys[i] = p.S
	}
	changed, err := root.WithPart(keys, 0, part)
	if err != nil {
		return DNull, err
	}
	text, err := changed.AppendJSONB(nil)
	return String(string(text)), err
}

// assignmentBytes estimates the memory of an assignment, in which each subscript may pad an array with nulls.
func assignmentBytes(target Datum, path []Datum, value Datum) int64 {
	bytes := jsonTree.of(target) + jsonTree.of(value)
	for _, p := range path {
		if at, err := strconv.ParseInt(p.S, 10, 32); err == nil && at > 0 && at < json.MaxAssignedItem {
			bytes += at * jsonTree.PerItem
		}
	}
	return bytes
}
