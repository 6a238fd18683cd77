package json

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// MaxAssignedItem limits the length of arrays that assignments pad with nulls.
const MaxAssignedItem = 1 << 20

// WithPart returns a copy of v in which part is at path[level:]. It creates the missing containers. The error is 22P02,
// 22023 or 54000 if the path does not fit.
func (v *Value) WithPart(path []string, level int, part *Value) (*Value, error) {
	if level == len(path) {
		return part, nil
	}
	key := path[level]
	switch v.Kind {
	case Object:
		fields := slices.Clone(v.Fields)
		i := slices.IndexFunc(fields, func(m Member) bool { return m.Key == key })
		if i < 0 {
			added, err := newPart(path, level+1, part)
			if err != nil {
				return nil, err
			}
			return &Value{Kind: Object, Fields: append(fields, Member{Key: key, Value: *added})}, nil
		}
		inner, err := fields[i].Value.WithPart(path, level+1, part)
		if err != nil {
			return nil, err
		}
		fields[i].Value = *inner
		return &Value{Kind: Object, Fields: fields}, nil
	case Array:
		at, err := strconv.ParseInt(key, 10, 32)
		if err != nil {
			return nil, pgerror.Newf(pgerror.InvalidTextRepresentation,
				"path element at position %d is not an integer: \"%s\"", level+1, key)
		}
		if at < 0 {
			at += int64(len(v.Items))
			if at < 0 {
				return nil, pgerror.Newf(pgerror.InvalidParameterValue,
					"path element at position %d is out of range: %s", level+1, key)
			}
		}
		if at >= int64(len(v.Items)) {
			if at >= MaxAssignedItem {
				return nil, tooManyAssignedItems()
			}
			added, err := newPart(path, level+1, part)
			if err != nil {
				return nil, err
			}
			return v.extended(at, added), nil
		}
		inner, err := v.Items[at].WithPart(path, level+1, part)
		if err != nil {
			return nil, err
		}
		items := slices.Clone(v.Items)
		items[at] = *inner
		return &Value{Kind: Array, Items: items}, nil
	}
	return nil, pgerror.New(pgerror.InvalidParameterValue, "cannot replace existing key").
		WithDetail("The path assumes key is a composite object, but it is a scalar value.")
}

// extended returns a copy of an array, padded with nulls up to index at, with element at that index.
func (v *Value) extended(at int64, element *Value) *Value {
	items := slices.Clone(v.Items)
	for int64(len(items)) < at {
		items = append(items, Value{Kind: Null, Raw: "null"})
	}
	return &Value{Kind: Array, Items: append(items, *element)}
}

// newPart wraps a value in the containers that path[level:] requires.
func newPart(path []string, level int, part *Value) (*Value, error) {
	for i := len(path) - 1; i >= level; i-- {
		switch at, err := strconv.ParseInt(path[i], 10, 32); {
		case err != nil:
			part = &Value{Kind: Object, Fields: []Member{{Key: path[i], Value: *part}}}
		case at >= MaxAssignedItem:
			return nil, tooManyAssignedItems()
		default:
			part = (&Value{Kind: Array}).extended(at, part)
		}
	}
	return part, nil
}

func tooManyAssignedItems() error {
	return pgerror.Newf(pgerror.ProgramLimitExceeded,
		"number of jsonb array elements exceeds the maximum allowed (%d)", MaxAssignedItem)
}

// CheckEscapes returns an error if a json value has a Unicode escape that cannot be converted to text. The input
// function accepts such escapes, but the functions that decode strings refuse the whole value.
func CheckEscapes(text string) error {
	if !strings.Contains(text, `\u`) {
		return nil
	}
	p := parser{text: text, decode: true}
	_, err := p.document()
	return err
}

// Field returns the last field of an object that has the given key, or nil.
func (v *Value) Field(key string) *Value {
	if v.Kind != Object {
		return nil
	}
	if v.unparsed > 0 && !v.searched { // Most objects are searched only once.
		v.searched = true
		if text := jsonbField(v.Raw, key); text != "" {
			return new(Lazy(text, v.unparsed-1))
		}
		return nil
	}
	for i := len(v.Parsed().Fields) - 1; i >= 0; i-- {
		if v.Fields[i].Key == key {
			return &v.Fields[i].Value
		}
	}
	return nil
}

// IsScalar reports whether v is neither an array nor an object.
func (v *Value) IsScalar() bool { return v.Kind < Array }

// Concatenate implements the operator || of jsonb.
func Concatenate(v, w *Value) *Value {
	if v.Kind == Object && w.Kind == Object {
		return &Value{Kind: Object, Fields: slices.Concat(v.Fields, w.Fields)}
	}
	items := func(x *Value) []Value {
		if x.Kind == Array {
			return x.Items
		}
		return []Value{*x}
	}
	return &Value{Kind: Array, Items: slices.Concat(items(v), items(w))}
}

// EmptyCopy returns an empty array or object with room for the children of v.
func (v *Value) EmptyCopy() *Value {
	return &Value{
		Kind: v.Kind, Items: make([]Value, 0, len(v.Items)), Fields: make([]Member, 0, len(v.Fields)),
	}
}

// WithoutItem removes an element from v, and returns v.
func (v *Value) WithoutItem(i int64) (*Value, error) {
	switch {
	case v.IsScalar():
		return nil, pgerror.New(pgerror.InvalidParameterValue, "cannot delete from scalar")
	case v.Kind == Object:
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
