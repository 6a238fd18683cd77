package xml

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/antchfx/xpath"

	"github.com/cairndb/cairn/sql/limit"
	"github.com/cairndb/cairn/sql/pgerror"
)

// maxPath bounds the length of an expression, because the library recurses over its steps.
const maxPath = 16 << 10

// A query is the state of one XPath evaluation. The XPath library has no way for a navigator to return an error, so
// step stops the evaluation with a panic, which Query recovers.
type query struct {
	limiter limit.Limiter
	root    *Node
	// arguments is the number of commas in the XPath expression plus one. It is an upper bound on how many string
	// values the evaluation holds at once, as function arguments, and scales the memory estimate.
	arguments int64
	// results is the memory of the results so far.
	results int64
	stopped error
}

// step stops the query if the statement is canceled, or if it cannot reserve bytes in addition to the memory of the
// results.
func (q *query) step(bytes int64) {
	if q.stopped = cmp.Or(q.limiter.Interrupted(), q.limiter.Reserve(q.results+bytes)); q.stopped != nil {
		panic(q.stopped)
	}
}

// Query evaluates an XPath 1.0 expression on a document, and returns each result as XML text. namespaces maps the
// expression's prefixes to URIs. It returns 22000 for an invalid expression and 54001 for one that is too long.
func (n *Node) Query(limiter limit.Limiter, path string, namespaces map[string]string) (found []string, err error) {
	if len(path) > maxPath {
		return nil, pgerror.New(pgerror.StatementTooComplex, "XPath expression is too long")
	}
	q := &query{limiter: limiter, root: n, arguments: 1 + int64(strings.Count(path, ","))}
	if path == "" {
		return nil, pgerror.New(pgerror.DataException, "empty XPath expression")
	}
	invalid := pgerror.New(pgerror.DataException, "invalid XPath expression")
	expression, err := xpath.CompileWithNS(path, namespaces)
	if err != nil {
		return nil, invalid.WithDetail("%v", err)
	}
	defer func() {
		if r := recover(); r != nil { // The library also panics on arguments of the wrong type.
			found, err = nil, cmp.Or[error](q.stopped, invalid.WithDetail("%v", r))
		}
	}()
	switch result := expression.Evaluate(&navigator{q, n}).(type) {
	case *xpath.NodeIterator:
		for result.MoveNext() {
			at := result.Current().(*navigator).at
			const resultBytes = 128
			value := q.value(at, q.inherited(at, at, map[xml.Attr]bool{}, nil))
			found, q.results = append(found, value), q.results+resultBytes+int64(len(value))
		}
		return found, nil
	case float64:
		return []string{strconv.FormatFloat(result, 'f', -1, 64)}, nil
	default:
		return []string{Escape(fmt.Sprint(result))}, nil
	}
}

// value serializes a node as XML, with additional namespace declarations.
func (q *query) value(n *Node, namespaces []xml.Attr) string {
	q.step(0)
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
		content = append(content, q.value(child, nil))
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

// namespace returns the xmlns declaration that binds the prefix of n's name. It searches n and then its ancestors, and
// stops before the ancestor given as below. If below is nil, it searches up to the root.
func (n *Node) namespace(below *Node) (xml.Attr, bool) {
	for at := n; at != below && (n.kind == xpath.ElementNode || n.name.Space != ""); at = at.parent {
		if uri, ok := at.declared[declaring(n.name.Space)]; ok {
			return xml.Attr{Name: declaring(n.name.Space), Value: uri}, true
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

// inherited collects the namespace declarations that must be repeated when the subtree top is serialized on its own:
// those that top's ancestors make and that n or its descendants use. It appends them to list, and uses listed to skip
// duplicates.
func (q *query) inherited(n, top *Node, listed map[xml.Attr]bool, list []xml.Attr) []xml.Attr {
	q.step(0)
	_, within := n.namespace(top.parent)
	if a, ok := n.namespace(nil); ok && !within && !listed[a] {
		list, listed[a] = append(list, a), true
	}
	for _, part := range slices.Concat(n.attributes, n.children) {
		list = q.inherited(part, top, listed, list)
	}
	return list
}

// navigator implements xpath.NodeNavigator.
type navigator struct {
	*query
	at *Node
}

func (v *navigator) NodeType() xpath.NodeType  { return v.at.kind }
func (v *navigator) LocalName() string         { return v.at.name.Local }
func (v *navigator) Prefix() string            { return v.at.name.Space }
func (v *navigator) Copy() xpath.NodeNavigator { return &navigator{v.query, v.at} }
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
	v.at.writeText(&b)
	v.step(2 * v.arguments * int64(b.Len()))
	return b.String()
}

// writeText writes the string value of a node.
func (n *Node) writeText(b *strings.Builder) {
	b.WriteString(n.text)
	for _, child := range n.children {
		if child.kind == xpath.TextNode || child.kind == xpath.ElementNode {
			child.writeText(b)
		}
	}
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
	v.step(0)
	if place < 0 || place >= len(among) {
		return false
	}
	v.at = among[place]
	return true
}
