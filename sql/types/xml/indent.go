package xml

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Indented implements XMLSERIALIZE … INDENT for a root, which it changes. The error is 0A000 if there is a DOCTYPE.
func (n *Node) Indented(limiter limit.Limiter) (_ string, err error) {
	if n.hasDoctype {
		return "", pgerror.Unsupported("XMLSERIALIZE … INDENT of a document with a DOCTYPE")
	}
	q := &query{limiter: limiter, root: n}
	defer q.finish(&err)
	var b strings.Builder
	for i, child := range slices.DeleteFunc(n.children, (*Node).isBlank) {
		if i > 0 && child.kind != textNode {
			b.WriteByte('\n')
		}
		q.indent(child, "\n")
		b.WriteString(q.value(child, nil))
	}
	return b.String(), nil
}

func (n *Node) isBlank() bool { return n.kind == textNode && strings.Trim(n.text, " \t\r\n") == "" }

// indent puts each child of a node on a line of its own, unless the node contains text.
func (q *query) indent(n *Node, margin string) {
	children := slices.DeleteFunc(slices.Clone(n.children), (*Node).isBlank)
	if len(children) == 0 || slices.ContainsFunc(children, func(c *Node) bool { return c.kind == textNode }) {
		return
	}
	inner := &Node{kind: textNode, text: margin + "  "}
	n.children = nil
	for _, child := range children {
		q.indent(child, q.keep(inner.text))
		n.children = append(n.children, inner, child)
	}
	n.children = append(n.children, &Node{kind: textNode, text: margin})
}
