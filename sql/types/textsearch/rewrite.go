package textsearch

import (
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/types/limit"
)

// QuerySortKey returns a key for an encoded query. The bytewise order of the keys is PostgreSQL's order of queries, in
// which shorter ones come first.
func QuerySortKey(encoded string) string {
	if len(encoded) <= 4 {
		return ""
	}
	key := append(make([]byte, 0, 128), encoded[:4]...) // the number of nodes
	key, _, size := appendSortKey(append(key, 0, 0, 0, 0), encoded[4:])
	binary.BigEndian.PutUint32(key[4:], uint32(size))
	return string(key)
}

// appendSortKey appends the key of the first node of s. It also returns the rest of s and the size of the words.
func appendSortKey(key []byte, s string) (_ []byte, rest string, size int) {
	if s[0] == wordWire {
		word, rest, _ := strings.Cut(s[3:], "\x00")
		key = binary.BigEndian.AppendUint32(append(key, 1), ^(Checksum(word) ^ 1<<31))
		return append(append(key, word...), 0), rest, len(word) + 1
	}
	operator, operands := Operator(s[1]), s[2:]
	if operator == Phrase {
		operands = s[4:]
	}
	key, rest, size = appendSortKey(append(key, 0, ^s[1]), operands)
	if operator != Not {
		var leftSize int
		key, rest, leftSize = appendSortKey(key, rest)
		size += leftSize
	}
	if operator == Phrase {
		key = append(key, ^s[2], ^s[3])
	}
	return key, rest, size
}

// Checksum is PostgreSQL's legacy CRC-32, by which it orders the words of a query.
func Checksum(word string) uint32 {
	sum := ^uint32(0)
	for i := range len(word) {
		sum = crc32.IEEETable[byte(sum>>24)^word[i]] ^ sum<<8
	}
	return ^sum
}

// flat is a query in which nested And or Or operators are flattened into one sorted list of operands.
type flat struct {
	node     *Node // a word, or an operator without its operands
	operands []*flat
	// replaced marks a substituted subtree, which is not searched again.
	replaced bool
}

// flatten returns the flattened and sorted form of a query.
func flatten(n *Node) *flat {
	f := lists(n)
	f.sort()
	return f
}

// lists is like flatten, but does not sort. Right operands come first.
func lists(n *Node) *flat {
	f := &flat{node: n}
	f.addOperands(n)
	return f
}

func (f *flat) addOperands(n *Node) {
	for _, operand := range []*Node{n.Right, n.Left} {
		switch {
		case operand == nil:
		case operand.Operator == n.Operator && (n.Operator == And || n.Operator == Or):
			f.addOperands(operand)
		default:
			f.operands = append(f.operands, lists(operand))
		}
	}
}

func (f *flat) sort() {
	for _, o := range f.operands {
		o.sort()
	}
	if f.node.Operator == And || f.node.Operator == Or {
		slices.SortStableFunc(f.operands, compareFlat)
	}
}

// compareFlat compares two flattened queries in the order of SortKey, except that it does not first compare their node
// counts and total word lengths.
func compareFlat(a, b *flat) int {
	aWord, bWord := a.node.Operator == NoOperator, b.node.Operator == NoOperator
	switch {
	case aWord && bWord:
		return cmp.Or(cmp.Compare(int32(Checksum(b.node.Word)), int32(Checksum(a.node.Word))),
			strings.Compare(a.node.Word, b.node.Word))
	case aWord:
		return 1
	case bWord:
		return -1
	case a.node.Operator != b.node.Operator:
		return cmp.Compare(b.node.Operator, a.node.Operator)
	case len(a.operands) != len(b.operands):
		return cmp.Compare(len(b.operands), len(a.operands))
	}
	return cmp.Or(slices.CompareFunc(a.operands, b.operands, compareFlat),
		cmp.Compare(b.node.Distance, a.node.Distance))
}

// query converts the flattened form back to binary operators.
func (f *flat) query() (*Node, error) {
	if f.node.Operator == NoOperator {
		return f.node, nil
	}
	right, err := f.operands[0].query()
	if err != nil {
		return nil, err
	}
	if f.node.Operator == Not {
		return newNode(Not, nil, right, 0)
	}
	// Build the tree by repeatedly joining the result so far with one more operand. Operands are taken in the order
	// first, second, and then from the last one backward.
	rest := slices.Clone(f.operands[1:])
	for {
		left, err := rest[0].query()
		if err != nil {
			return nil, err
		}
		if right, err = newNode(f.node.Operator, left, right, f.node.Distance); err != nil {
			return nil, err
		}
		rest[0] = rest[len(rest)-1]
		if len(rest) == 1 {
			return right, nil
		}
		rest = rest[:len(rest)-1]
	}
}

// Rewrite implements ts_rewrite. It replaces each occurrence of target with substitute, or removes it if substitute is
// empty.
func Rewrite(limiter limit.Limiter, q, target, substitute Query) (Query, error) {
	if q == nil || target == nil {
		return q, nil
	}
	w := &rewriter{limiter: limiter, target: flatten(target), by: substitute}
	f := w.replace(flatten(q))
	if f == nil || w.err != nil {
		return nil, w.err
	}
	return f.query()
}

// rewriter holds the state of one call of Rewrite: target is the subquery to find, and by is its replacement. bytes is
// the memory reserved for copies of the replacement, and err is the limiter's first error, which stops the rewrite.
type rewriter struct {
	limiter limit.Limiter
	target  *flat
	by      *Node
	bytes   int64
	err     error
}

// substitute returns a new copy of the replacement query w.by, and reserves memory for it. A failed reservation sets
// w.err.
func (w *rewriter) substitute() *flat {
	const nodeBytes = 192
	for _, word := range w.by.words(nil) {
		w.bytes += 2 * (nodeBytes + int64(len(word.Word)))
	}
	w.bytes += nodeBytes * int64(w.by.Nodes())
	if w.err == nil {
		w.err = w.limiter.Reserve(w.bytes)
	}
	return replacement(w.by)
}

// replacement copies a query, without flattening it, as a substituted subtree. It returns nil for an empty query.
func replacement(n *Node) *flat {
	if n == nil {
		return nil
	}
	f := &flat{node: n, replaced: true}
	for _, operand := range []*Node{n.Right, n.Left} {
		if operand != nil {
			f.operands = append(f.operands, replacement(operand))
		}
	}
	return f
}

// replace rewrites a subtree. It returns nil if nothing remains.
func (w *rewriter) replace(f *flat) *flat {
	target := w.target
	w.err = cmp.Or(w.err, w.limiter.Interrupted())
	if f.replaced || w.err != nil {
		return f
	}
	if compareFlat(f, target) == 0 {
		return w.substitute()
	}
	if f.node.Operator == NoOperator {
		return f
	}
	operands := f.operands
	if f.node.Operator == target.node.Operator && len(operands) > len(target.operands) {
		if rest, ok := without(operands, target.operands); ok {
			operands = rest
			if w.by != nil {
				whole := &flat{node: f.node, operands: append(operands, w.substitute())}
				whole.sort()
				operands = whole.operands
			}
		}
	}
	r := &flat{node: f.node}
	for _, o := range operands {
		o = w.replace(o)
		if o != nil {
			r.operands = append(r.operands, o)
		}
	}
	switch {
	case len(r.operands) == 0:
		return nil
	case len(r.operands) == 1 && r.node.Operator != Not:
		return r.operands[0]
	}
	return r
}

// without removes the target's operands from a list, and reports whether all were present. Both lists must be sorted.
func without(operands, target []*flat) ([]*flat, bool) {
	var rest []*flat
	for _, o := range operands {
		if len(target) > 0 && compareFlat(o, target[0]) == 0 {
			target = target[1:]
		} else {
			rest = append(rest, o)
		}
	}
	return rest, len(target) == 0
}

// Contains reports whether every word of r occurs in q, ignoring operators.
func Contains(q, r Query) bool {
	words := make(map[string]bool)
	for _, word := range q.words(make([]*Node, 0, 8)) {
		words[word.Word] = true
	}
	return !slices.ContainsFunc(r.words(make([]*Node, 0, 8)), func(word *Node) bool { return !words[word.Word] })
}

// Sorted returns an equivalent query whose operands are in the canonical order that Rewrite gives them.
func Sorted(q Query) (Query, error) {
	if q == nil {
		return nil, nil
	}
	return flatten(q).query()
}
