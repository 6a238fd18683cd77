package main

import (
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// initialisms are the words whose Go spelling is not simply capitalized.
var initialisms = map[string]string{"id": "ID", "sstable": "SSTable"}

// camelCase converts a name such as next_replica_id or END_TXN to an exported Go name.
func camelCase(name protoreflect.Name) string {
	var result strings.Builder
	for word := range strings.FieldsFuncSeq(strings.ToLower(string(name)), func(r rune) bool { return r == '_' }) {
		if spelling, ok := initialisms[word]; ok {
			result.WriteString(spelling)
		} else {
			result.WriteString(strings.ToUpper(word[:1]) + word[1:])
		}
	}
	return result.String()
}

// fieldName returns the name of a field in its Go struct.
func fieldName(f protoreflect.FieldDescriptor) string {
	if flag(f, "embed") {
		return typeName(f.Message())
	}
	if flag(f, "unexported") || flag(f.Parent(), "unexported_fields") {
		first, rest, _ := strings.Cut(string(f.Name()), "_")
		return first + camelCase(protoreflect.Name(rest))
	}
	return camelCase(f.Name())
}

// typeName returns the unqualified Go name of a message or an enum.
func typeName(d protoreflect.Descriptor) string {
	name := string(d.Name())
	if flag(d, "unexported_type") {
		return strings.ToLower(name[:1]) + name[1:]
	}
	return name
}

// option returns the value of an option from options.proto as text, or "" if it is not set.
func option(d protoreflect.Descriptor, name protoreflect.Name) (value string) {
	d.Options().ProtoReflect().Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		if f.FullName() == protoreflect.FullName("go").Append(name) {
			value = v.String()
		}
		return true
	})
	return value
}

// flag reports whether a boolean option is set.
func flag(d protoreflect.Descriptor, name protoreflect.Name) bool { return option(d, name) == "true" }
