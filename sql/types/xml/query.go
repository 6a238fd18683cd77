package xml

import (
	"encoding/xml"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
)

// maxPath bounds the length of an expression, because its evaluation recurses over its steps and operators.
const maxPath = 16 << 10

// A query is the state of one XPath evaluation. An expression has no error result, so stop ends the evaluation with a
// panic, which finish recovers.
type query struct {
	limiter limit.Limiter
	root    *Node
	// operands is an upper bound on the number of strings and node-sets that the evaluation holds at once. It scales
	// the memory estimate.
	operands int64
	// results is the memory of the results so far.
	results int64
	stopped error
}

func (q *query) stop(err error) {
	q.stopped = err
	panic(err)
}

// step stops the query if the statement is canceled, or if it cannot reserve bytes in addition to the memory of the
// results.
func (q *query) step(bytes int64) {
	err := q.limiter.Interrupted()
	if err == nil {
		err = q.limiter.Reserve(q.results + bytes)
	}
	if err != nil {
		q.stop(err)
	}
}

// Query evaluates an XPath 1.0 expression on a document, and returns each result as XML text. namespaces maps the
// expression's prefixes to URIs. It returns 22000 for an invalid expression, 54001 for one that is too long, and 0A000
// for the namespace axis and the function id.
func (n *Node) Query(limiter limit.Limiter, path string, namespaces map[string]string) (found []string, err error) {
	q := &query{limiter: limiter, root: n}
	defer q.finish(&err)
	switch result := q.compile(path, namespaces)(focus{q, n, 1, 1}).(type) {
	case []*Node:
		for _, at := range result {
			found = append(found, q.keep(q.serialize(at)))
		}
		return found, nil
	case float64:
		return []string{formatNumber(result, -1)}, nil
	default:
		return []string{Escape(q.text(result))}, nil
	}
}

// finish must be deferred. It turns the panic of stop into an error.
func (q *query) finish(err *error) {
	if q.stopped != nil && recover() != nil {
		*err = q.stopped
	}
}

func (q *query) compile(path string, namespaces map[string]string) expression {
	if len(path) > maxPath {
		q.stop(pgerror.New(pgerror.StatementTooComplex, "XPath expression is too long"))
	}
	if path == "" {
		q.stop(pgerror.New(pgerror.DataException, "empty XPath expression"))
	}
	evaluate, err := compileXPath(path, namespaces)
	if err != nil {
		q.stop(err)
	}
	q.operands = max(q.operands, int64(1+strings.Count(path, ",")+strings.Count(path, "(")+strings.Count(path, "[")))
	return evaluate
}

// keep accounts for a result.
func (q *query) keep(value string) string {
	const resultBytes = 128
	q.results += resultBytes + int64(len(value))
	q.step(0)
	return value
}

// serialize returns a node as XML that declares all of its namespaces.
func (q *query) serialize(n *Node) string {
	return q.value(n, q.inherited(n, n, map[xml.Attr]bool{}, nil))
}

// value serializes a node as XML, with additional namespace declarations.
func (q *query) value(n *Node, namespaces []xml.Attr) string {
	q.step(0)
	switch n.kind {
	case textNode, attributeNode:
		return Escape(n.text)
	case commentNode:
		return "<!--" + n.text + "-->"
	case instructionNode:
		return "<?" + strings.TrimSuffix(n.name.Local+" "+n.text, " ") + "?>"
	}
	var content []string
	for _, child := range n.children {
		content = append(content, q.value(child, nil))
	}
	if n.kind == rootNode {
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
	for at := n; at != below && (n.kind == elementNode || n.name.Space != ""); at = at.parent {
		if uri, ok := at.declared[declaring(n.name.Space)]; ok {
			return xml.Attr{Name: declaring(n.name.Space), Value: uri}, true
		}
	}
	return xml.Attr{}, false
}

// xmlNamespace is the namespace of the prefix xml, which needs no declaration.
const xmlNamespace = "http://www.w3.org/XML/1998/namespace"

// namespaceURI returns the namespace of n's name, or "" if it has none.
func (n *Node) namespaceURI() string {
	if n.name.Space == "xml" {
		return xmlNamespace
	}
	declaration, _ := n.namespace(nil)
	return declaration.Value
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
