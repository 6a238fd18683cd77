package textsearch

import (
	"encoding/binary"
	"strings"

	"github.com/cairndb/cairn/sql/pgerror"
)

// Operator is the operator of a Node. The values match PostgreSQL's.
type Operator uint8

// The tsquery operators. A Node with NoOperator is a word.
const (
	NoOperator Operator = iota
	Not
	And
	Or
	Phrase
	// stopWord is a placeholder for a word that yielded no lexeme, until simplify removes it.
	stopWord
)

// precedence gives the precedence of each operator.
var precedence = [...]int{NoOperator: 0, Not: 4, And: 2, Or: 1, Phrase: 3}

// Node is a node of a tsquery. It is immutable once it is part of a Query.
type Node struct {
	Operator Operator
	// Left and Right are the operands; Not has Right only.
	Left, Right *Node
	// Distance is the N of the Phrase operator <N>.
	Distance int

	Word string
	// Weights is a bit mask of the weights that match. Zero matches all.
	Weights uint8
	Prefix  bool
	depth   int32
}

// maxDepth limits the nesting of operators.
const maxDepth = 16000

// maxDistance is the largest distance of a phrase.
const maxDistance = 1 << 14

// Query is a tsquery value: its root Node, or nil for the empty query.
type Query = *Node

func errTooDeep() error {
	return pgerror.New(pgerror.StatementTooComplex, "stack depth limit exceeded")
}

func errDistance() error {
	return pgerror.Newf(pgerror.InvalidParameterValue,
		"distance in phrase operator must be an integer value between zero and %d inclusive", maxDistance)
}

// newNode returns an operator node, or 54001 if operators are nested too deeply.
func newNode(operator Operator, left, right *Node, distance int) (*Node, error) {
	return new(Node).join(operator, left, right, distance)
}

// join is newNode for a node that has been allocated.
func (n *Node) join(operator Operator, left, right *Node, distance int) (*Node, error) {
	*n = Node{Operator: operator, Left: left, Right: right, Distance: distance, depth: right.depth + 1}
	if left != nil {
		n.depth = max(n.depth, left.depth+1)
	}
	if n.depth > maxDepth {
		return nil, errTooDeep()
	}
	return n, nil
}

// Combine joins two queries with And, Or or Phrase. If one is empty, it returns the other.
func Combine(operator Operator, a, b Query, distance int) (Query, error) {
	switch {
	case distance < 0 || distance > maxDistance:
		return nil, errDistance()
	case a == nil:
		return b, nil
	case b == nil:
		return a, nil
	}
	return newNode(operator, a, b, distance)
}

// Negate returns the negation of a query.
func Negate(q Query) (Query, error) {
	if q == nil {
		return nil, nil
	}
	return newNode(Not, nil, q, 0)
}

// Nodes returns the number of words and operators in the query.
func (n *Node) Nodes() int {
	if n == nil {
		return 0
	}
	return 1 + n.Left.Nodes() + n.Right.Nodes()
}

// words appends the words of the query from last to first, which is PostgreSQL's storage order.
func (n *Node) words(to []*Node) []*Node {
	switch {
	case n == nil:
		return to
	case n.Operator == NoOperator:
		return append(to, n)
	}
	return n.Left.words(n.Right.words(to))
}

// String returns the text form.
func (n *Node) String() string {
	if n == nil {
		return ""
	}
	var b strings.Builder
	n.write(&b, 0, false)
	return b.String()
}

// write formats n as an operand of an operator whose precedence is outer, adding parentheses if needed. behindPhrase is
// true if n is the right operand of a phrase operator, where a nested phrase needs parentheses, as in a <-> ( b <-> c
// ).
func (n *Node) write(b *strings.Builder, outer int, behindPhrase bool) {
	if n.Operator == NoOperator {
		writeQuoted(b, n.Word)
		if n.Prefix || n.Weights != 0 {
			b.WriteByte(':')
		}
		if n.Prefix {
			b.WriteByte('*')
		}
		for i, letter := range "ABCD" {
			if n.Weights&(8>>i) != 0 {
				b.WriteRune(letter)
			}
		}
		return
	}
	own := precedence[n.Operator]
	parentheses := own < outer || (n.Operator == Phrase && behindPhrase)
	if parentheses {
		b.WriteString("( ")
	}
	if n.Left != nil {
		n.Left.write(b, own, false)
	}
	switch n.Operator {
	case Not:
		b.WriteByte('!')
	case And:
		b.WriteString(" & ")
	case Or:
		b.WriteString(" | ")
	case Phrase:
		if n.Distance == 1 {
			b.WriteString(" <-> ")
		} else {
			b.WriteString(" <" + itoa(n.Distance) + "> ")
		}
	}
	n.Right.write(b, own, n.Operator == Phrase)
	if parentheses {
		b.WriteString(" )")
	}
}

// The node types in the binary form of a query.
const (
	wordWire     = 1
	operatorWire = 2
)

// Encode returns the query in PostgreSQL's binary form, in which each operator precedes its right and then its left
// operand.
func (n *Node) Encode() string {
	return string(n.encode(binary.BigEndian.AppendUint32(make([]byte, 0, 64), uint32(n.Nodes()))))
}

func (n *Node) encode(b []byte) []byte {
	if n == nil {
		return b
	}
	if n.Operator == NoOperator {
		prefix := byte(0)
		if n.Prefix {
			prefix = 1
		}
		return append(append(append(b, wordWire, n.Weights, prefix), n.Word...), 0)
	}
	b = append(b, operatorWire, byte(n.Operator))
	if n.Operator == Phrase {
		b = binary.BigEndian.AppendUint16(b, uint16(n.Distance))
	}
	return n.Left.encode(n.Right.encode(b))
}

// DecodeQuery reads what Encode wrote.
func DecodeQuery(s string) Query {
	q, _ := ReadQuery(s)
	return q
}

func malformedQuery(what string) error {
	return pgerror.New(pgerror.InvalidBinaryRepresentation, "invalid tsquery: "+what)
}

// ReadQuery validates and decodes the binary form.
func ReadQuery(s string) (Query, error) {
	if len(s) < 4 {
		return nil, pgerror.New(pgerror.ProtocolViolation, "insufficient data left in message")
	}
	count := binary.BigEndian.Uint32([]byte(s[:4]))
	r := queryReader{rest: s[4:]}
	if count > uint32(len(s)) {
		return nil, pgerror.New(pgerror.InvalidBinaryRepresentation, "invalid size of tsquery")
	}
	if count == 0 && r.rest == "" {
		return nil, nil
	}
	r.spare = make([]Node, min(count, 16))
	q, err := r.node(0)
	if err == nil && (r.rest != "" || r.nodes != count) {
		err = malformedQuery("extra nodes")
	}
	if err != nil {
		return nil, err
	}
	return q, nil
}

type queryReader struct {
	rest  string
	nodes uint32
	spare []Node // saves allocations for the first nodes
}

func (r *queryReader) allocate() (n *Node) {
	if len(r.spare) == 0 {
		return new(Node)
	}
	n, r.spare = &r.spare[0], r.spare[1:]
	return n
}

func (r *queryReader) node(depth int) (*Node, error) {
	if depth > maxDepth {
		return nil, errTooDeep()
	}
	if len(r.rest) < 2 {
		return nil, malformedQuery("operand not found")
	}
	r.nodes++
	kind, detail := r.rest[0], r.rest[1]
	switch r.rest = r.rest[2:]; kind {
	case wordWire:
		end := strings.IndexByte(r.rest, 0)
		if end == 0 { // That zero byte is the prefix flag (false), not the word's terminator, so search again after it.
			end = strings.IndexByte(r.rest[1:], 0) + 1
		}
		switch {
		case end < 1:
			return nil, malformedQuery("operand not found")
		case detail > 0xf:
			return nil, malformedQuery("invalid weight bitmap")
		case end-1 > maxWord+1:
			return nil, malformedQuery("operand too long")
		}
		n := r.allocate()
		n.Word, n.Weights, n.Prefix = r.rest[1:end], detail, r.rest[0] != 0
		r.rest = r.rest[end+1:]
		return n, nil
	case operatorWire:
		return r.operator(Operator(detail), depth)
	}
	return nil, pgerror.Newf(pgerror.InvalidBinaryRepresentation, "unrecognized tsquery node type: %d", kind)
}

func (r *queryReader) operator(operator Operator, depth int) (*Node, error) {
	distance := 0
	switch operator {
	case Not, And, Or:
	case Phrase:
		if len(r.rest) < 2 {
			return nil, malformedQuery("operand not found")
		}
		distance, r.rest = int(r.rest[0])<<8|int(r.rest[1]), r.rest[2:]
	default:
		return nil, malformedQuery("unrecognized operator type " + itoa(int(operator)))
	}
	right, err := r.node(depth + 1)
	if err != nil {
		return nil, err
	}
	var left *Node
	if operator != Not {
		if left, err = r.node(depth + 1); err != nil {
			return nil, err
		}
	}
	return r.allocate().join(operator, left, right, distance)
}

// simplify removes the stop word placeholders from a query, and widens phrase distances to make up for them. For
// example, 'cat <-> the <-> rat' becomes 'cat <2> rat'.
//
// before and behind are the distances that were removed at the left and right edges of n, which an enclosing phrase
// operator must add to its own. If n consists only of stop words, simple is nil, and before and behind both hold the
// width of n, which the caller must add only once.
func (n *Node) simplify() (simple *Node, before, behind int) {
	switch n.Operator {
	case NoOperator:
		return n, 0, 0
	case stopWord:
		return nil, 0, 0
	case Not:
		right, before, behind := n.Right.simplify()
		if right == nil {
			return nil, before, behind
		}
		return &Node{Operator: Not, Right: right, depth: n.depth}, before, behind
	}
	left, leftBefore, leftBehind := n.Left.simplify()
	right, rightBefore, rightBehind := n.Right.simplify()
	phrase := n.Operator == Phrase
	switch {
	case left == nil && right == nil:
		width := max(leftBefore, rightBefore)
		if phrase {
			width = leftBefore + n.Distance + rightBefore
		}
		return nil, width, width
	case left == nil && phrase:
		return right, leftBefore + n.Distance + rightBefore, rightBehind
	case left == nil:
		return right, rightBefore, rightBehind
	case right == nil && phrase:
		return left, leftBefore, leftBehind + n.Distance + rightBehind
	case right == nil:
		return left, leftBefore, leftBehind
	}
	simple = &Node{Operator: n.Operator, Left: left, Right: right, Distance: n.Distance, depth: n.depth}
	if phrase {
		simple.Distance += leftBehind + rightBefore
		return simple, leftBefore, rightBehind
	}
	return simple, 0, 0
}

// WithoutNegations returns the part of the query that an index could search for, or nil if it would have to scan
// everything.
func (n *Node) WithoutNegations() *Node {
	switch {
	case n.Operator == NoOperator:
		return n
	case n.Operator == Not:
		return nil
	}
	left, right := n.Left.WithoutNegations(), n.Right.WithoutNegations()
	switch {
	case left != nil && right != nil:
		return &Node{Operator: n.Operator, Left: left, Right: right, Distance: n.Distance, depth: n.depth}
	case n.Operator == Or:
		return nil
	case left != nil:
		return left
	}
	return right
}
