package types

import (
	"slices"
	"strconv"

	"github.com/cairndb/cairn/sql/pgerror"
)

// AssignJSON returns a copy of a jsonb value with the value at a path replaced, as in UPDATE … SET j['a'][0] = ….
// Missing containers are created: arrays for integer subscripts and objects for others. A NULL target becomes an array
// if array is set, and an object otherwise.
func AssignJSON(ctx *Context, target Datum, array bool, path []Datum, value Datum) (Datum, error) {
	if err := ctx.Reserve(assignmentBytes(target, path, value)); err != nil {
		return DNull, err
	}
	root := &JSONValue{Kind: JSONObject}
	if array {
		root.Kind = JSONArray
	}
	var err error
	if !target.Null {
		if root, err = mustJSON(target.S); err != nil {
			return DNull, err
		}
	}
	part := &JSONValue{Kind: JSONNull, Raw: "null"}
	if !value.Null {
		if part, err = mustJSON(value.S); err != nil {
			return DNull, err
		}
	}
	for _, p := range path {
		if p.Null {
			return DNull, pgerror.New(pgerror.NullValueNotAllowed, "jsonb subscript in assignment must not be null")
		}
	}
	changed, err := root.withPart(path, 0, part)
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
		if at, err := strconv.ParseInt(p.S, 10, 32); err == nil && at > 0 && at < maxAssignedItem {
			bytes += at * jsonTree.PerItem
		}
	}
	return bytes
}

// maxAssignedItem limits the length of arrays that assignments pad with nulls.
const maxAssignedItem = 1 << 20

func (v *JSONValue) withPart(path []Datum, level int, part *JSONValue) (*JSONValue, error) {
	if level == len(path) {
		return part, nil
	}
	key := path[level].S
	switch v.Kind {
	case JSONObject:
		fields := slices.Clone(v.Fields)
		i := slices.IndexFunc(fields, func(m JSONMember) bool { return m.Key == key })
		if i < 0 {
			added, err := newPart(path, level+1, part)
			if err != nil {
				return nil, err
			}
			return &JSONValue{Kind: JSONObject, Fields: append(fields, JSONMember{Key: key, Value: *added})}, nil
		}
		inner, err := fields[i].Value.withPart(path, level+1, part)
		if err != nil {
			return nil, err
		}
		fields[i].Value = *inner
		return &JSONValue{Kind: JSONObject, Fields: fields}, nil
	case JSONArray:
		at, err := strconv.ParseInt(key, 10, 32)
		if err != nil {
			return nil, pgerror.Newf(pgerror.InvalidTextRepresentation,
				"path element at position %d is not an integer: \"%s\"", level+1, key)
		}
		if at < 0 {
			if at += int64(len(v.Items)); at < 0 {
				return nil, pgerror.Newf(pgerror.InvalidParameterValue,
					"path element at position %d is out of range: %s", level+1, key)
			}
		}
		if at >= int64(len(v.Items)) {
			if at >= maxAssignedItem {
				return nil, tooManyAssignedItems()
			}
			added, err := newPart(path, level+1, part)
			if err != nil {
				return nil, err
			}
			return v.extended(at, added), nil
		}
		inner, err := v.Items[at].withPart(path, level+1, part)
		if err != nil {
			return nil, err
		}
		items := slices.Clone(v.Items)
		items[at] = *inner
		return &JSONValue{Kind: JSONArray, Items: items}, nil
	}
	return nil, pgerror.New(pgerror.InvalidParameterValue, "cannot replace existing key").
		WithDetail("The path assumes key is a composite object, but it is a scalar value.")
}

// extended returns a copy of an array, padded with nulls up to index at, with element at that index.
func (v *JSONValue) extended(at int64, element *JSONValue) *JSONValue {
	items := slices.Clone(v.Items)
	for int64(len(items)) < at {
		items = append(items, JSONValue{Kind: JSONNull, Raw: "null"})
	}
	return &JSONValue{Kind: JSONArray, Items: append(items, *element)}
}

// newPart wraps a value in the containers that path[level:] requires.
func newPart(path []Datum, level int, part *JSONValue) (*JSONValue, error) {
	for i := len(path) - 1; i >= level; i-- {
		switch at, err := strconv.ParseInt(path[i].S, 10, 32); {
		case err != nil:
			part = &JSONValue{Kind: JSONObject, Fields: []JSONMember{{Key: path[i].S, Value: *part}}}
		case at >= maxAssignedItem:
			return nil, tooManyAssignedItems()
		default:
			part = (&JSONValue{Kind: JSONArray}).extended(at, part)
		}
	}
	return part, nil
}

func tooManyAssignedItems() error {
	return pgerror.Newf(pgerror.ProgramLimitExceeded,
		"number of jsonb array elements exceeds the maximum allowed (%d)", maxAssignedItem)
}
