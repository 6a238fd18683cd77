// Package boolquery parses, prints and evaluates the Boolean expressions of the types ltxtquery and query_int, which
// differ only in their operands. The operators are, from the tightest binding to the loosest, ! (not), & (and) and |
// (or). Trees are immutable and safe for concurrent use.
package boolquery

import (
	"fmt"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Node is an operator with its arguments or, if Operator is 0, an operand. The operator ! has only Left.
type Node[T fmt.Stringer] struct {
	Operator    byte
	Left, Right *Node[T]
	Operand     T
	height      int
}

// maxHeight bounds the height of a tree, and so the recursion over it.
const maxHeight = 10000

// Syntax describes the operands of a kind of query.
type Syntax[T fmt.Stringer] struct {
	// Operand reads an operand from the front of a text, and returns the rest.
	Operand func(text string) (operand T, rest string, err error)
	// Space has the characters that may precede an operand. Only blanks may follow one.
	Space string
}

// SyntaxError returns error 42601.
func SyntaxError() error { return pgerror.New(pgerror.Syntax, "syntax error") }

// Parse parses a query. The errors are 42601, 54001 if the query is nested too deeply, and those of Syntax.Operand.
func (s Syntax[T]) Parse(text string) (*Node[T], error) {
	p := &parser[T]{Syntax: s, text: text}
	n, err := p.chain('|')
	if err == nil && p.text != "" {
		err = SyntaxError()
	}
	return n, err
}

type parser[T fmt.Stringer] struct {
	Syntax[T]
	text  string
	depth int
}

func (p *parser[T]) accept(c byte) bool {
	p.text = strings.TrimLeft(p.text, " ")
	if p.text == "" || p.text[0] != c {
		return false
	}
	p.text = p.text[1:]
	return true
}

func tooDeep() error { return pgerror.New(pgerror.StatementTooComplex, "stack depth limit exceeded") }

func combine[T fmt.Stringer](operator byte, left, right *Node[T]) (*Node[T], error) {
	n := &Node[T]{Operator: operator, Left: left, Right: right, height: left.height + 1}
	if right != nil {
		n.height = max(n.height, right.height+1)
	}
	if n.height > maxHeight {
		return nil, tooDeep()
	}
	return n, nil
}

// chain parses arguments that are joined by one of the binary operators.
func (p *parser[T]) chain(operator byte) (*Node[T], error) {
	argument := p.primary
	if operator == '|' {
		argument = func() (*Node[T], error) { return p.chain('&') }
	}
	n, err := argument()
	for err == nil && p.accept(operator) {
		var right *Node[T]
		if right, err = argument(); err == nil {
			n, err = combine(operator, n, right)
		}
	}
	return n, err
}

func (p *parser[T]) primary() (n *Node[T], err error) {
	p.depth++
	if p.depth > 2*maxHeight+1 { // String prints at most a ! and a parenthesis for each level.
		return nil, tooDeep()
	}
	defer func() { p.depth-- }()
	p.text = strings.TrimLeft(p.text, p.Space)
	switch {
	case p.accept('!'):
		if n, err = p.primary(); err != nil {
			return nil, err
		}
		return combine('!', n, nil)
	case p.accept('('):
		if n, err = p.chain('|'); err == nil && !p.accept(')') {
			err = SyntaxError()
		}
		return n, err
	}
	n = &Node[T]{}
	n.Operand, p.text, err = p.Operand(p.text)
	return n, err
}

// String returns the text form, which Parse reads back as an equivalent tree with the same text.
func (n *Node[T]) String() string { return string(n.appendText(nil, true)) }

func (n *Node[T]) appendText(b []byte, outermost bool) []byte {
	switch {
	case n.Operator == 0:
		return append(b, n.Operand.String()...)
	case n.Operator == '!' && n.Left.Operator == 0:
		return n.Left.appendText(append(b, '!'), true)
	case n.Operator == '!':
		return append(n.Left.appendText(append(b, "!( "...), true), " )"...)
	case n.Operator == '|' && !outermost:
		return append(n.appendText(append(b, "( "...), true), " )"...)
	}
	return n.Right.appendText(append(n.Left.appendText(b, false), ' ', n.Operator, ' '), false)
}

// Holds evaluates the query, given the truth of its operands.
func (n *Node[T]) Holds(operand func(T) bool) bool {
	switch n.Operator {
	case '!':
		return !n.Left.Holds(operand)
	case '&':
		return n.Left.Holds(operand) && n.Right.Holds(operand)
	case '|':
		return n.Left.Holds(operand) || n.Right.Holds(operand)
	}
	return operand(n.Operand)
}
