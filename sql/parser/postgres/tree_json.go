package postgres

import (
	"reflect"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	pg "github.com/pganalyze/pg_query_go/v6"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// libpg_query returns its tree as protobuf or as JSON. Its encoder for protobuf examines all 270 alternatives of each
// node twice, which takes several times as long as parsing does. This file decodes the JSON into the same Go types.
// It reads only the compact form that libpg_query writes; the general package protojson is too slow.

// messageLayout maps the JSON names of a message's fields to its Go struct.
type messageLayout map[string]*fieldLayout

type fieldLayout struct {
	// index is that of the struct's field. For an alternative of a oneof, that field holds a pointer to a wrapper,
	// which is a struct with the value as its only field.
	index   int
	wrapper reflect.Type
	message messageLayout                     // nil unless the values are messages
	enum    protoreflect.EnumValueDescriptors // nil unless they are of an enum
}

var treeLayout = sync.OnceValue(func() messageLayout {
	return layoutOf((&pg.ParseResult{}).ProtoReflect().Type(), map[protoreflect.MessageType]messageLayout{})
})

// layoutOf returns the layout of a message type, and adds it and those that it contains to known.
func layoutOf(t protoreflect.MessageType, known map[protoreflect.MessageType]messageLayout) messageLayout {
	if known[t] != nil {
		return known[t]
	}
	layout, fields := messageLayout{}, t.Descriptor().Fields()
	known[t] = layout
	for i := range fields.Len() {
		field, sample := fields.Get(i), t.New()
		f := locateField(sample, field)
		switch {
		case field.Enum() != nil:
			f.enum = field.Enum().Values()
		case field.Message() != nil && field.IsList():
			f.message = layoutOf(sample.NewField(field).List().NewElement().Message().Type(), known)
		case field.Message() != nil:
			f.message = layoutOf(sample.NewField(field).Message().Type(), known)
		}
		layout[field.JSONName()] = f
	}
	return layout
}

// locateField finds a field in the struct of an empty message by the tags of the generated code.
func locateField(sample protoreflect.Message, field protoreflect.FieldDescriptor) *fieldLayout {
	value, oneof := reflect.ValueOf(sample.Interface()).Elem(), field.ContainingOneof()
	for i := range value.NumField() {
		tag := value.Type().Field(i).Tag
		switch {
		case oneof != nil && tag.Get("protobuf_oneof") == string(oneof.Name()):
			sample.Set(field, sample.NewField(field))
			return &fieldLayout{index: i, wrapper: value.Field(i).Elem().Type().Elem()}
		case strings.Contains(tag.Get("protobuf"), ",name="+string(field.Name())+","):
			return &fieldLayout{index: i}
		}
	}
	return nil
}

// decodeTree returns the tree for libpg_query's JSON, or nil if that has anything which the tree cannot represent.
func decodeTree(text string) *pg.ParseResult {
	d, tree := treeDecoder{rest: text}, &pg.ParseResult{}
	if !utf8.ValidString(text) || !d.message(reflect.ValueOf(tree).Elem(), treeLayout()) || d.rest != "" {
		return nil
	}
	return tree
}

// treeDecoder reads values from the beginning of rest. Its methods report whether they have succeeded.
type treeDecoder struct{ rest string }

func (d *treeDecoder) accept(c byte) bool {
	if d.rest == "" || d.rest[0] != c {
		return false
	}
	d.rest = d.rest[1:]
	return true
}

func (d *treeDecoder) message(into reflect.Value, layout messageLayout) bool {
	if !d.accept('{') {
		return false
	}
	for !d.accept('}') {
		name, _ := d.quoted()
		f := layout[name]
		if f == nil || !d.accept(':') {
			return false
		}
		target := into.Field(f.index)
		if f.wrapper != nil {
			wrapper := reflect.New(f.wrapper)
			target.Set(wrapper)
			target = wrapper.Elem().Field(0)
		}
		if !d.value(target, f) {
			return false
		}
		d.accept(',')
	}
	return true
}

func (d *treeDecoder) value(into reflect.Value, f *fieldLayout) bool {
	switch {
	case into.Kind() == reflect.Slice:
		return d.list(into, f)
	case f.message != nil:
		into.Set(reflect.New(into.Type().Elem()))
		return d.message(into.Elem(), f.message)
	case f.enum != nil:
		name, _ := d.quoted()
		value := f.enum.ByName(protoreflect.Name(name))
		if value != nil {
			into.SetInt(int64(value.Number()))
		}
		return value != nil
	case into.Kind() == reflect.String:
		s, ok := d.string()
		into.SetString(s)
		return ok
	}
	return d.scalar(into)
}

func (d *treeDecoder) list(into reflect.Value, f *fieldLayout) bool {
	if !d.accept('[') {
		return false
	}
	for n := 0; !d.accept(']'); n++ {
		into.Grow(1)
		into.SetLen(n + 1)
		if !d.value(into.Index(n), f) {
			return false
		}
		d.accept(',')
	}
	return true
}

// scalar reads a Boolean value or an integer, which are all that the grammar produces besides strings.
func (d *treeDecoder) scalar(into reflect.Value) bool {
	end := 0
	for end < len(d.rest) && d.rest[end] != ',' && d.rest[end] != '}' {
		end++
	}
	word := d.rest[:end]
	d.rest = d.rest[end:]
	if into.Kind() == reflect.Bool {
		into.SetBool(word == "true")
		return word == "true" || word == "false"
	}
	n, err := strconv.ParseInt(word, 10, 64)
	switch {
	case into.CanInt():
		into.SetInt(n)
	case into.CanUint():
		into.SetUint(uint64(n))
	default:
		return false
	}
	return err == nil
}

// quoted reads a name, which has no escapes. The result refers to the JSON.
func (d *treeDecoder) quoted() (name string, ok bool) {
	if !d.accept('"') {
		return "", false
	}
	name, d.rest, ok = strings.Cut(d.rest, `"`)
	return name, ok
}

// string reads a string. The result is a copy, so that a cached syntax tree does not keep the JSON in memory.
func (d *treeDecoder) string() (string, bool) {
	quoted, err := strconv.QuotedPrefix(d.rest) // Go has all of the escapes that libpg_query writes.
	if err != nil {
		return "", false
	}
	d.rest = d.rest[len(quoted):]
	s, err := strconv.Unquote(quoted)
	return strings.Clone(s), err == nil
}
