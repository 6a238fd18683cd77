// Package xml implements the xml type (PostgreSQL manual, sections 8.13 and 9.15), whose values are well-formed
// documents or content fragments. It is used by sql/types.
//
//	text ──Parse──▶ Node ──Query (XPath 1.0)──▶ strings
//
// Document type declarations are preserved but not interpreted, so references to their entities are refused and
// external resources are never read. Trees are immutable.
package xml

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Node is a node of a parsed XML value, or its root.
type Node struct {
	kind                 nodeKind
	name                 xml.Name // Space is the prefix
	text                 string
	namespaces           []xml.Attr          // the namespaces that an element declares
	declared             map[xml.Name]string // the same namespaces, keyed by attribute name
	attributes, children []*Node
	parent               *Node
	place                int  // the index among the parent's attributes or children
	order                int  // the position in document order
	size                 int  // set on the root: the number of the other nodes
	hasDoctype           bool // set on the root if there is a DOCTYPE, which only a document may have
}

type nodeKind uint8

const (
	rootNode nodeKind = iota
	elementNode
	attributeNode
	textNode
	commentNode
	instructionNode
)

// maxDepth limits the nesting of elements, as libxml2 does.
const maxDepth = 256

// Parse parses a document, which must have exactly one root element, or a content fragment. It returns 2200M for an
// invalid document, 2200N for invalid content, and 0A000 for a reference to an entity that a DTD may declare.
func Parse(text string, document bool) (*Node, error) {
	_, body := CutDeclaration(text)
	root, err := parse(body)
	if err == nil && (document || root.hasDoctype) && !root.IsDocument() {
		err = errors.New("a document must have exactly one root element")
	}
	switch {
	case err == nil:
		root.size = root.number(0) - 1
		return root, nil
	case err == errEntity:
		return nil, pgerror.Unsupported("an XML entity of a document type declaration")
	case document:
		return nil, pgerror.New(pgerror.InvalidXMLDocument, "invalid XML document").WithDetail("%v", err)
	}
	return nil, pgerror.New(pgerror.InvalidXMLContent, "invalid XML content").WithDetail("%v", err)
}

// number sets the order of a node and of those below it, beginning with next, and returns the next unused number.
func (n *Node) number(next int) int {
	n.order = next
	next++
	for _, part := range slices.Concat(n.attributes, n.children) {
		next = part.number(next)
	}
	return next
}

var errEntity = errors.New("reference to an entity of a DTD")

// declaresEntities matches a document type declaration that declares entities or refers to an external DTD.
var declaresEntities = regexp.MustCompile(`<!ENTITY|^DOCTYPE\s+\S+\s+(SYSTEM|PUBLIC)`)

func parse(body string) (*Node, error) {
	decoder, at, depth := xml.NewDecoder(strings.NewReader(body)), &Node{kind: rootNode}, 0
	hasEntities := false
	for {
		start := int(decoder.InputOffset())
		token, err := decoder.RawToken()
		switch t := token.(type) {
		case xml.StartElement:
			at = at.add(&at.children, &Node{kind: elementNode, name: t.Name})
			depth++
			if depth > maxDepth {
				return nil, fmt.Errorf("elements are nested more than %d levels deep", maxDepth)
			}
			err = at.setAttributes(t.Attr)
		case xml.EndElement:
			if t.Name != at.name {
				return nil, fmt.Errorf("</%s> does not close the innermost open element", qualified(t.Name))
			}
			at, depth = at.parent, depth-1
		case xml.CharData:
			at.add(&at.children, &Node{kind: textNode, text: string(t)})
		case xml.Comment:
			at.add(&at.children, &Node{kind: commentNode, text: string(t)})
		case xml.ProcInst:
			if strings.EqualFold(t.Target, "xml") {
				return nil, errors.New("the XML declaration is malformed, or not at the beginning")
			}
			if len(t.Inst) > 0 && !strings.ContainsRune(" \t\r\n", rune(body[start+len("<?")+len(t.Target)])) {
				return nil, errors.New("a space must follow the target of a processing instruction")
			}
			at.add(&at.children, &Node{kind: instructionNode, name: xml.Name{Local: t.Target}, text: string(t.Inst)})
		case xml.Directive:
			if depth > 0 || !strings.HasPrefix(string(t), "DOCTYPE") ||
				slices.ContainsFunc(at.children, (*Node).isContent) {
				return nil, errors.New("only DOCTYPE may follow <!, and only before the content")
			}
			at.hasDoctype, hasEntities = true, declaresEntities.Match(t)
		}
		switch {
		case errors.Is(err, io.EOF) && depth > 0:
			return nil, fmt.Errorf("<%s> is not closed", qualified(at.name))
		case errors.Is(err, io.EOF):
			return at, nil
		case err != nil && hasEntities && strings.Contains(err.Error(), "invalid character entity"):
			return nil, errEntity
		case err != nil:
			return nil, err
		}
	}
}

func (n *Node) add(list *[]*Node, part *Node) *Node {
	part.parent, part.place = n, len(*list)
	*list = append(*list, part)
	return part
}

func (n *Node) setAttributes(attributes []xml.Attr) error {
	seen := map[xml.Name]bool{}
	for _, a := range attributes {
		switch {
		case seen[a.Name]:
			return fmt.Errorf("attribute %s appears more than once", qualified(a.Name))
		case a.Name.Space == "xmlns" || a.Name == declaring(""):
			if n.declared == nil {
				n.declared = map[xml.Name]string{}
			}
			n.namespaces, n.declared[a.Name] = append(n.namespaces, a), a.Value
		default:
			n.add(&n.attributes, &Node{kind: attributeNode, name: a.Name, text: a.Value})
		}
		seen[a.Name] = true
	}
	return nil
}

// declaring returns the name of the attribute that declares a prefix's namespace.
func declaring(prefix string) xml.Name {
	if prefix == "" {
		return xml.Name{Local: "xmlns"}
	}
	return xml.Name{Space: "xmlns", Local: prefix}
}

func qualified(n xml.Name) string { return strings.TrimPrefix(n.Space+":"+n.Local, ":") }

func (n *Node) isContent() bool {
	return n.kind == elementNode || (n.kind == textNode && strings.TrimSpace(n.text) != "")
}

// IsDocument reports whether a value has exactly one root element and no text outside it.
func (n *Node) IsDocument() bool {
	i := slices.IndexFunc(n.children, (*Node).isContent)
	return i >= 0 && n.children[i].kind == elementNode &&
		!slices.ContainsFunc(n.children[i+1:], (*Node).isContent)
}

// Declaration holds the fields of <?xml … ?> other than the encoding. An absent field is empty.
type Declaration struct{ Version, Standalone string }

// declaration matches an XML declaration. Like PostgreSQL, it accepts any ASCII text as a version or an encoding.
var declaration = regexp.MustCompile(
	`^<\?xml\s+version\s*=\s*(` + quotedASCII + `)(?:\s+encoding\s*=\s*(?:` + quotedASCII + `))?` +
		`(?:\s+standalone\s*=\s*("yes"|'yes'|"no"|'no'))?\s*\?>`,
)

const quotedASCII = `"[^"[:^ascii:]]*"|'[^'[:^ascii:]]*'`

// CutDeclaration splits a value into its XML declaration and the rest.
func CutDeclaration(text string) (Declaration, string) {
	if found := declaration.FindStringSubmatch(text); found != nil {
		return Declaration{found[1][1 : len(found[1])-1], strings.Trim(found[2], `"'`)}, text[len(found[0]):]
	}
	return Declaration{}, text
}

// String formats the declaration, or returns "" if all fields have their defaults.
func (d Declaration) String() string {
	if d.Version == "" {
		d.Version = "1.0"
	}
	switch {
	case d.Standalone != "":
		return `<?xml version="` + d.Version + `" standalone="` + d.Standalone + `"?>`
	case d.Version != "1.0":
		return `<?xml version="` + d.Version + `"?>`
	}
	return ""
}

// Output returns a value's output form, which omits a redundant declaration.
func Output(text string) string {
	d, body := CutDeclaration(text)
	if d.String() == "" {
		return strings.TrimPrefix(body, "\n")
	}
	return d.String() + body
}

// Concatenate joins values under one declaration, which keeps the fields that all of them agree on.
func Concatenate(values []string) string {
	var all Declaration
	var b strings.Builder
	for i, v := range values {
		d, body := CutDeclaration(v)
		if b.WriteString(body); i == 0 {
			all = d
		}
		if d.Version != all.Version {
			all.Version = ""
		}
		// The result is standalone="yes" only if all values are, and has no standalone field if any value lacks it. min
		// computes that, because "" < "no" < "yes".
		all.Standalone = min(all.Standalone, d.Standalone)
	}
	return all.String() + b.String()
}

var (
	textEscapes      = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", "\r", "&#x0d;")
	attributeEscapes = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&quot;", "\r", "&#13;", "\n",
		"&#10;", "\t", "&#9;")
)

// Escape escapes a string for use as element content.
func Escape(text string) string { return textEscapes.Replace(text) }

// Attribute formats an attribute, with a leading space.
func Attribute(name, value string) string {
	return " " + name + `="` + attributeEscapes.Replace(value) + `"`
}

// Element formats an element. Without content, it is an empty-element tag.
func Element(name, attributes string, content ...string) string {
	if len(content) == 0 {
		return "<" + name + attributes + "/>"
	}
	return "<" + name + attributes + ">" + strings.Join(content, "") + "</" + name + ">"
}

// Name maps an SQL identifier to an XML name (SQL/XML, section 9.1). fully selects full escaping, for identifiers such
// as column names: it also escapes colons and a leading "xml".
func Name(identifier string, fully bool) string {
	var b strings.Builder
	for i, r := range identifier {
		valid := unicode.IsLetter(r) || r == '_'
		if !valid && i > 0 {
			valid = unicode.IsDigit(r) || unicode.IsMark(r) || r == '.' || r == '-' || (r == ':' && !fully)
		}
		isReserved := fully && i == 0 && strings.HasPrefix(strings.ToLower(identifier), "xml")
		if !valid || isReserved || strings.HasPrefix(identifier[i:], "_x") {
			fmt.Fprintf(&b, "_x%04X_", r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}
