package main

import (
	"strconv"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// scalar describes how a kind of scalar is represented and encoded.
type scalar struct {
	goType   string // the default Go type
	wireType string // the Go type that package wire takes and returns
	method   string // the name of the Decoder method, and of the Append function without its prefix
}

var scalars = map[protoreflect.Kind]scalar{
	protoreflect.BoolKind:   {"bool", "bool", "Bool"},
	protoreflect.BytesKind:  {"[]byte", "[]byte", "Bytes"},
	protoreflect.EnumKind:   {"", "uint64", "Uint"},
	protoreflect.Sint32Kind: {"int32", "int64", "Int"},
	protoreflect.Sint64Kind: {"int64", "int64", "Int"},
	protoreflect.StringKind: {"string", "string", "String"},
	protoreflect.Uint64Kind: {"uint64", "uint64", "Uint"},
}

// elementType returns the Go type of a field, ignoring whether it is optional or repeated.
func (g *generator) elementType(f protoreflect.FieldDescriptor) string {
	switch custom := option(f, "type"); {
	case custom != "":
		return g.use(custom)
	case f.Message() != nil:
		return g.qualifiedName(f.Message())
	case f.Enum() != nil:
		return g.qualifiedName(f.Enum())
	default:
		return scalars[f.Kind()].goType
	}
}

// fieldType returns the Go type of a field.
func (g *generator) fieldType(f protoreflect.FieldDescriptor) string {
	switch {
	case f.IsList():
		return "[]" + g.elementType(f)
	case f.HasOptionalKeyword():
		return "*" + g.elementType(f)
	default:
		return g.elementType(f)
	}
}

// codec holds the statements that append a field of m to b, and that read it from the Decoder d. In the templates
// below, $F stands for the Go field, $N for its number and $T for its element type.
type codec struct{ encode, decode string }

// fieldCodec returns the statements that encode and decode a field.
func (g *generator) fieldCodec(f protoreflect.FieldDescriptor) codec {
	goType, name := g.elementType(f), fieldName(f)
	if o := oneofOf(f); o != nil {
		name = camelCase(o.Name())
	}
	// A bytes field with a custom type that needs no special handling encodes itself, just as a message does.
	encodesItself := f.Kind() == protoreflect.BytesKind && goType != "[]byte" && goType != "hlc.Timestamp" &&
		!strings.HasPrefix(goType, "*") && !flag(f, "array")
	var c codec
	if f.Message() != nil || encodesItself {
		c = messageCodec(f)
	} else {
		c = g.scalarCodec(f, goType)
	}
	expand := strings.NewReplacer("$F", "m."+name, "$N", strconv.Itoa(int(f.Number())), "$T", goType).Replace
	return codec{expand(c.encode), expand(c.decode)}
}

func messageCodec(f protoreflect.FieldDescriptor) codec {
	const encode, decode = "b = wire.AppendMessage(b, $N, $F.Append)", "d.Check($F.Unmarshal(d.Bytes()))"
	switch {
	case oneofOf(f) != nil:
		return codec{
			"if v, ok := $F.(*$T); ok {\nb = wire.AppendMessage(b, $N, v.Append)\n}",
			"v := new($T)\n$F = v\nd.Check(v.Unmarshal(d.Bytes()))",
		}
	case f.IsList():
		return codec{
			"for i := range $F {\nb = wire.AppendMessage(b, $N, $F[i].Append)\n}",
			"$F = append($F, $T{})\nd.Check($F[len($F)-1].Unmarshal(d.Bytes()))",
		}
	case f.HasOptionalKeyword():
		return codec{"if $F != nil {\n" + encode + "\n}", "$F = new($T)\n" + decode}
	case flag(f, "omit_zero"):
		return codec{"if $F != ($T{}) {\n" + encode + "\n}", decode}
	default:
		return codec{encode, decode}
	}
}

func (g *generator) scalarCodec(f protoreflect.FieldDescriptor, goType string) codec {
	s, supported := scalars[f.Kind()]
	switch {
	case !supported:
		g.fail(f, "the type "+f.Kind().String()+" is not supported")
		return codec{}
	case f.IsList() && goType == "[]byte":
		return codec{"for _, v := range $F {\nb = wire.AppendBytes(b, $N, v)\n}", "$F = append($F, d.Bytes())"}
	case f.IsList() || f.ContainingOneof() != nil:
		g.fail(f, "only messages can be optional or part of a oneof, and only messages and bytes can be repeated")
		return codec{}
	case flag(f, "full_width"):
		return codec{"b = wire.AppendFullTimestamp(b, $N, $F)", "$F = d.Timestamp()"}
	case goType == "hlc.Timestamp":
		return codec{"b = wire.AppendTimestamp(b, $N, $F)", "$F = d.Timestamp()"}
	case strings.HasPrefix(goType, "*"):
		return codec{"if $F != nil {\nb = wire.AppendProto(b, $N, $F)\n}", "$F = new(" + goType[1:] + ")\nd.Proto($F)"}
	case flag(f, "array"):
		return codec{"if !$F.IsZero() {\nb = wire.AppendBytes(b, $N, $F[:])\n}", "d.Array($F[:])"}
	case flag(f, "copy"):
		return codec{"b = wire.AppendBytes(b, $N, $F)", "$F = " + g.use("bytes.Clone") + "(d.Bytes())"}
	case goType == "string":
		return codec{"b = wire.AppendString(b, $N, $F)", "$F = string(d.Bytes())"}
	case goType == "float64":
		g.use("math.Float64bits")
		return codec{"b = wire.AppendUint(b, $N, math.Float64bits($F))", "$F = math.Float64frombits(d.Uint())"}
	case goType == s.wireType:
		return codec{"b = wire.Append" + s.method + "(b, $N, $F)", "$F = d." + s.method + "()"}
	default:
		return codec{"b = wire.Append" + s.method + "(b, $N, " + s.wireType + "($F))", "$F = $T(d." + s.method + "())"}
	}
}
