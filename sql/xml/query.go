package xml

import (
	"encoding/xml"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/antchfx/xpath"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Query returns what an expression of XPath 1.0 finds in a document, each as a value. namespaces are the
// URIs of the expression's prefixes. A bad expression is 22000.
func (n *Node) Query(path string, namespaces map[string]string) (found []string, err error) {
	if path == "" {
		return nil, pgerror.New(pgerror.DataException, "empty XPath expression")
	}
	invalid := pgerror.New(pgerror.DataException, "invalid XPath expression")
	expression, err := xpath.CompileWithNS(path, namespaces)
	if err != nil {
		return nil, invalid.WithDetail("%v", err)
	}
	defer func() {
		if r := recover(); r != nil { // so the library tells of arguments of the wrong type
			found, err = nil, invalid.WithDetail("%v", r)
		}
	}()
	switch result := expression.Evaluate(&navigator{n, n}).(type) {
	case *xpath.NodeIterator:
		for result.MoveNext() {
			at := result.Current().(*navigator).at
			found = append(found, at.value(at.inherited(at, nil)))
		}
		return found, nil
	case float64:
		return []string{strconv.FormatFloat(result, 'f', -1, 64)}, nil
	default:
		return []string{Escape(fmt.Sprint(result))}, nil
	}
}

// value writes a node as XML, with further namespaces.
func (n *Node) value(namespaces []xml.Attr) string {
	switch n.kind {
	case xpath.TextNode, xpath.AttributeNode:
		return Escape(n.text)
	case xpath.CommentNode:
		return "<!--" + n.text + "-->"
	case instructionNode:
		return "<?" + strings.TrimSuffix(n.name.Local+" "+n.text, " ") + "?>"
	}
	var content []string
	for _, child := range n.children {
		content = append(content, child.value(nil))
	}
	if n.kind == xpath.RootNode {
		return strings.Join(content, "") + "\n"
	}
	var attributes strings.Builder
	for _, a := range slices.Concat(n.namespaces, namespaces) {
		attributes.WriteString(Attribute(qualified(a.Name), a.Value))
	}
	for _, a := range n.attributes {
		attributes.WriteString(Attribute(qualified(a.name), a.text))
	}
	return Element(qualified(n.name), attributes.String(), content...)
}

// namespace returns the declaration that holds for a node's name, if one below some ancestor (nil: any) has it.
func (n *Node) namespace(below *Node) (xml.Attr, bool) {
	for at := n; at != below && (n.kind == xpath.ElementNode || n.name.Space != ""); at = at.parent {
		if i := slices.IndexFunc(at.namespaces, func(a xml.Attr) bool { return a.Name == declaring(n.name.Space) }); i >= 0 {
			return at.namespaces[i], true
		}
	}
	return xml.Attr{}, false
}

// HasValidNamespaces reports whether all prefixes in and below a node are declared, and all namespace names consist of
// the characters of a URI.
func (n *Node) HasValidNamespaces() bool {
	if _, declared := n.namespace(nil); !declared && n.name.Space != "" && n.name.Space != "xml" {
		return false
	}
	notInURI := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune("\"<>\\^`{|}", r) }
	if slices.ContainsFunc(n.namespaces, func(a xml.Attr) bool { return strings.ContainsFunc(a.Value, notInURI) }) {
		return false
	}
	invalid := func(part *Node) bool { return !part.HasValidNamespaces() }
	return !slices.ContainsFunc(n.attributes, invalid) && !slices.ContainsFunc(n.children, invalid)
}

// inherited appends the namespaces that n and its parts use, and that are declared above top.
func (n *Node) inherited(top *Node, list []xml.Attr) []xml.Attr {
	_, within := n.namespace(top.parent)
	if a, ok := n.namespace(nil); ok && !within && !slices.Contains(list, a) {
		list = append(list, a)
	}
	for _, part := range slices.Concat(n.attributes, n.children) {
		list = part.inherited(top, list)
	}
	return list
}

// navigator implements xpath.NodeNavigator.
type navigator struct{ root, at *Node }

func (v *navigator) NodeType() xpath.NodeType  { return v.at.kind }
func (v *navigator) LocalName() string         { return v.at.name.Local }
func (v *navigator) Prefix() string            { return v.at.name.Space }
func (v *navigator) Copy() xpath.NodeNavigator { return &navigator{v.root, v.at} }
func (v *navigator) MoveToRoot()               { v.at = v.root }
func (v *navigator) MoveToChild() bool         { return v.move(v.at.children, 0) }
func (v *navigator) MoveToFirst() bool         { return v.at.place > 0 && v.moveAside(0) }
func (v *navigator) MoveToNext() bool          { return v.moveAside(v.at.place + 1) }
func (v *navigator) MoveToPrevious() bool      { return v.moveAside(v.at.place - 1) }
func (v *navigator) MoveToParent() bool        { return v.at != v.root && v.move([]*Node{v.at.parent}, 0) }

func (v *navigator) NamespaceURL() string {
	a, _ := v.at.namespace(nil)
	return a.Value
}

func (v *navigator) Value() string {
	var b strings.Builder
	b.WriteString(v.at.text)
	for _, child := range v.at.children {
		if child.kind == xpath.TextNode || child.kind == xpath.ElementNode {
			b.WriteString((&navigator{v.root, child}).Value())
		}
	}
	return b.String()
}

func (v *navigator) MoveToNextAttribute() bool {
	if v.at.kind == xpath.AttributeNode {
		return v.move(v.at.parent.attributes, v.at.place+1)
	}
	return v.move(v.at.attributes, 0)
}

func (v *navigator) MoveTo(other xpath.NodeNavigator) bool {
	*v = *other.(*navigator)
	return true
}

func (v *navigator) moveAside(place int) bool {
	return v.at != v.root && v.at.kind != xpath.AttributeNode && v.move(v.at.parent.children, place)
}

func (v *navigator) move(among []*Node, place int) bool {
	if place < 0 || place >= len(among) {
		return false
	}
	v.at = among[place]
	return true
}
