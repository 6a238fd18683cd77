package xml

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// An expression computes a bool, a float64, a string, or a node-set. A node-set is a []*Node in document order and
// without duplicates.
type expression func(focus) any

// focus is the context of an expression: a node, and its position from 1 among size nodes.
type focus struct {
	*query
	node           *Node
	position, size int
}

const whiteSpace = " \t\r\n"

func inDocumentOrder(nodes []*Node) []*Node {
	slices.SortFunc(nodes, func(a, b *Node) int { return a.order - b.order })
	return slices.Compact(nodes)
}

// An axis appends the nodes that it selects from a node to a list, beginning with the nearest.
type axis func(list []*Node, n *Node) []*Node

var axes = map[string]axis{
	"self":               func(list []*Node, n *Node) []*Node { return append(list, n) },
	"child":              func(list []*Node, n *Node) []*Node { return append(list, n.children...) },
	"attribute":          func(list []*Node, n *Node) []*Node { return append(list, n.attributes...) },
	"descendant":         descendants,
	"descendant-or-self": func(list []*Node, n *Node) []*Node { return descendants(append(list, n), n) },
	"ancestor":           ancestors,
	"ancestor-or-self":   func(list []*Node, n *Node) []*Node { return ancestors(append(list, n), n) },
	"following-sibling":  followingSiblings,
	"preceding-sibling":  precedingSiblings,
	"following":          following,
	"preceding":          preceding,
	"parent": func(list []*Node, n *Node) []*Node {
		if n.parent == nil {
			return list
		}
		return append(list, n.parent)
	},
}

func descendants(list []*Node, n *Node) []*Node {
	for _, child := range n.children {
		list = descendants(append(list, child), child)
	}
	return list
}

func ancestors(list []*Node, n *Node) []*Node {
	for n = n.parent; n != nil; n = n.parent {
		list = append(list, n)
	}
	return list
}

func followingSiblings(list []*Node, n *Node) []*Node {
	if n.parent == nil || n.kind == attributeNode {
		return list
	}
	return append(list, n.parent.children[n.place+1:]...)
}

func precedingSiblings(list []*Node, n *Node) []*Node {
	for i := n.place - 1; i >= 0 && n.kind != attributeNode; i-- {
		list = append(list, n.parent.children[i])
	}
	return list
}

// following, like libxml2, leaves out the children of an attribute's element.
func following(list []*Node, n *Node) []*Node {
	for ; n != nil; n = n.parent {
		for _, sibling := range followingSiblings(nil, n) {
			list = descendants(append(list, sibling), sibling)
		}
	}
	return list
}

func preceding(list []*Node, n *Node) []*Node {
	for ; n != nil; n = n.parent {
		for _, sibling := range precedingSiblings(nil, n) {
			start := len(list)
			list = descendants(append(list, sibling), sibling)
			slices.Reverse(list[start:])
		}
	}
	return list
}

// locate returns a location step that applies to each node of input.
func locate(input expression, along axis, test func(*Node) bool, predicates []expression) expression {
	return func(f focus) any {
		var found, candidates []*Node
		for _, n := range f.nodes(input(f)) {
			candidates = slices.DeleteFunc(along(candidates[:0], n), func(c *Node) bool { return !test(c) })
			found = append(found, f.filter(candidates, predicates)...)
			if len(found) > 2*f.root.size { // Duplicates must not make the list grow quadratically.
				found = inDocumentOrder(found)
			}
			const pointerBytes = 8
			f.step(pointerBytes * f.operands * int64(len(found)))
		}
		return inDocumentOrder(found)
	}
}

// filter removes from nodes those that fail one of the predicates.
func (f focus) filter(nodes []*Node, predicates []expression) []*Node {
	for _, predicate := range predicates {
		kept := nodes[:0]
		for i, n := range nodes {
			f.step(0)
			value := predicate(focus{f.query, n, i + 1, len(nodes)})
			if position, isNumber := value.(float64); isNumber {
				value = position == float64(i+1)
			}
			if truth(value) {
				kept = append(kept, n)
			}
		}
		nodes = kept
	}
	return nodes
}

func binary(operator string, left, right expression) expression {
	return func(f focus) any {
		switch operator {
		case "or":
			return truth(left(f)) || truth(right(f))
		case "and":
			return truth(left(f)) && truth(right(f))
		case "+":
			return f.number(left(f)) + f.number(right(f))
		case "-":
			return f.number(left(f)) - f.number(right(f))
		case "*":
			return f.number(left(f)) * f.number(right(f))
		case "div":
			return f.number(left(f)) / f.number(right(f))
		case "mod":
			return math.Mod(f.number(left(f)), f.number(right(f)))
		}
		return f.compare(operator, left(f), right(f))
	}
}

// compare implements section 3.4: a comparison with a node-set is true if it is for the text of any of the nodes.
func (f focus) compare(operator string, a, b any) bool {
	_, aIsBool := a.(bool)
	_, bIsBool := b.(bool)
	if nodes, ok := a.([]*Node); ok && bIsBool {
		a = len(nodes) > 0
	} else if ok {
		return slices.ContainsFunc(nodes, func(n *Node) bool { return f.compare(operator, f.textOf(n), b) })
	}
	if nodes, ok := b.([]*Node); ok && aIsBool {
		b = len(nodes) > 0
	} else if ok {
		return slices.ContainsFunc(nodes, func(n *Node) bool { return f.compare(operator, a, f.textOf(n)) })
	}
	switch operator {
	case "<":
		return f.number(a) < f.number(b)
	case "<=":
		return f.number(a) <= f.number(b)
	case ">":
		return f.number(a) > f.number(b)
	case ">=":
		return f.number(a) >= f.number(b)
	}
	_, aIsString := a.(string)
	_, bIsString := b.(string)
	if aIsBool || bIsBool {
		a, b = truth(a), truth(b)
	} else if !aIsString || !bIsString {
		a, b = f.number(a), f.number(b)
	}
	return (a == b) == (operator == "=")
}

// nodes returns a value that must be a node-set.
func (q *query) nodes(value any) []*Node {
	nodes, ok := value.([]*Node)
	if !ok {
		q.stop(errInvalidXPath("Invalid type"))
	}
	return nodes
}

// truth converts a value like the function boolean.
func truth(value any) bool {
	switch v := value.(type) {
	case float64:
		return v != 0 && !math.IsNaN(v)
	case string:
		return v != ""
	case []*Node:
		return len(v) > 0
	}
	return value.(bool)
}

// numberText matches a number. As in libxml2, it may have an exponent.
var numberText = regexp.MustCompile(`^-?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?$`)

// number converts a value like the function number.
func (q *query) number(value any) float64 {
	switch v := value.(type) {
	case float64:
		return v
	case bool:
		if v {
			return 1
		}
		return 0
	}
	text := strings.Trim(q.text(value), whiteSpace)
	if !numberText.MatchString(text) {
		return math.NaN()
	}
	number, _ := strconv.ParseFloat(text, 64) // A number that is out of range becomes infinite.
	return number
}

// text converts a value like the function string.
func (q *query) text(value any) string {
	switch v := value.(type) {
	case bool:
		return strconv.FormatBool(v)
	case float64:
		const digits = 15                // as in libxml2
		return formatNumber(v+0, digits) // Adding 0 turns -0 into 0.
	case []*Node:
		if len(v) == 0 {
			return ""
		}
		return q.textOf(v[0])
	}
	return value.(string)
}

// formatNumber prints a number with at most the given significant digits or, for -1, as PostgreSQL prints a float8.
func formatNumber(number float64, digits int) string {
	switch size := math.Abs(number); {
	case math.IsInf(number, 1):
		return "Infinity"
	case math.IsInf(number, -1):
		return "-Infinity"
	case digits < 0 && size >= 1e-4 && size < 1e15:
		return strconv.FormatFloat(number, 'f', -1, 64)
	}
	return strconv.FormatFloat(number, 'g', digits, 64)
}

// textOf returns the string value of a node.
func (q *query) textOf(n *Node) string {
	var b strings.Builder
	n.writeText(&b)
	q.step(2 * q.operands * int64(b.Len()))
	return b.String()
}

func (n *Node) writeText(b *strings.Builder) {
	b.WriteString(n.text)
	for _, child := range n.children {
		if child.kind == textNode || child.kind == elementNode {
			child.writeText(b)
		}
	}
}
