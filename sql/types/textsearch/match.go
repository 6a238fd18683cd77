package textsearch

import (
	"slices"
	"strings"

	"github.com/cairndb/cairn/sql/types/limit"
)

// answer is the three-valued result of a match. The result is unknown if a phrase operator needs the positions of a
// lexeme that has none, as in a stripped vector.
type answer uint8

const (
	no answer = iota
	yes
	unknown
)

// positionSet is the set of document positions at which a match of a subexpression of a phrase ends. at is sorted. If
// except is set, the set is inverted: the subexpression (for example !a) matches everywhere except at those positions.
type positionSet struct {
	at     []int
	except bool
	// width is the distance in lexemes from the start of the subexpression's match to its end.
	width int
}

// lookup is a function that reports whether a query word occurs in the document. If its argument wanted is true, it
// also returns the word's positions, which only phrase matching needs.
type lookup func(word *Node, wanted bool) (answer, []int)

// Matches implements the @@ operator. An empty query matches nothing.
func (v Vector) Matches(limiter limit.Limiter, q Query) (bool, error) {
	find := func(word *Node, wanted bool) (answer, []int) {
		if limiter.Interrupted() != nil {
			return no, nil
		}
		return v.lookup(word, wanted)
	}
	return q != nil && q.matches(find) == yes, limiter.Interrupted()
}

// matching returns the lexemes that a query word matches. A prefix can match several.
func (v Vector) matching(word *Node) Vector {
	start, ok := v.find(word.Word)
	end := start
	if ok {
		end++
	}
	for word.Prefix && end < len(v) && strings.HasPrefix(v[end].Word, word.Word) {
		end++
	}
	return v[start:end]
}

func (v Vector) lookup(word *Node, wanted bool) (answer, []int) {
	var at []int
	found := no
	lexemes := v.matching(word)
	for _, l := range lexemes {
		if len(l.Positions) == 0 {
			if wanted {
				return unknown, nil
			}
			return yes, nil
		}
		for _, p := range l.Positions {
			if word.Weights == 0 || word.Weights>>p.Weight()&1 != 0 {
				found = yes
				if !wanted {
					return yes, nil
				}
				at = append(at, p.At())
			}
		}
	}
	if len(lexemes) > 1 {
		slices.Sort(at)
		// Clone to release the capacity that the duplicates used, because a deeply nested phrase holds many of these
		// lists at once.
		at = slices.Clone(slices.Compact(at))
	}
	return found, at
}

// matches evaluates a query outside any phrase, where positions do not matter.
func (n *Node) matches(find lookup) answer {
	switch n.Operator {
	case Not:
		return [...]answer{no: yes, yes: no, unknown: unknown}[n.Right.matches(find)]
	case And:
		left := n.Left.matches(find)
		if left == no {
			return no
		}
		if right := n.Right.matches(find); right != yes {
			return right
		}
		return left
	case Or:
		left := n.Left.matches(find)
		if left == yes {
			return yes
		}
		if right := n.Right.matches(find); right != no {
			return right
		}
		return left
	case Phrase:
		if found, _ := n.phrase(find); found == yes {
			return yes
		}
		return no
	}
	found, _ := find(n, false)
	return found
}

// phrase evaluates a phrase operator or one of its operands, and returns the positions at which it matches. If the
// answer is yes, that set is not empty: it either lists positions or is inverted (places.except).
func (n *Node) phrase(find lookup) (answer, positionSet) {
	switch n.Operator {
	case NoOperator:
		found, at := find(n, true)
		return found, positionSet{at: at}
	case Not:
		found, p := n.Right.phrase(find)
		switch {
		case found == unknown:
			return unknown, positionSet{}
		case found == no:
			return yes, positionSet{except: true}
		case p.except && len(p.at) == 0:
			return no, positionSet{}
		}
		p.except = !p.except
		return yes, p
	}
	foundLeft, left := n.Left.phrase(find)
	if foundLeft == no && n.Operator != Or {
		return no, positionSet{}
	}
	foundRight, right := n.Right.phrase(find)
	switch {
	case foundRight == no && (n.Operator != Or || foundLeft == no):
		return no, positionSet{}
	case foundLeft == unknown || foundRight == unknown:
		return unknown, positionSet{}
	}
	// A match is identified by the position at which it ends. For AND and OR, shift the positions of the narrower
	// operand so that both operands are compared as if they had the same width. For a phrase, shift the left operand's
	// positions to where the right operand must end.
	width := max(left.width, right.width)
	moveLeft, moveRight := width-left.width, width-right.width
	if n.Operator == Phrase {
		moveLeft, moveRight = n.Distance+right.width, 0
		width = n.Distance + left.width + right.width
	}
	result := combine(left, right, moveLeft, moveRight, n.Operator == Or)
	result.width = width
	if len(result.at) == 0 && !result.except {
		return no, positionSet{}
	}
	return yes, result
}

// combine adds moveA to the positions in a and moveB to those in b. It returns the union of the two sets if the
// parameter either is true, and their intersection otherwise.
func combine(a, b positionSet, moveA, moveB int, either bool) positionSet {
	in := func(inA, inB bool) bool {
		if either {
			return inA || inB
		}
		return inA && inB
	}
	// The result is an inverted set if it contains the positions that neither a.at nor b.at lists.
	result := positionSet{except: in(a.except, b.except)}
	i, j := 0, 0
	for i < len(a.at) || j < len(b.at) {
		var at int
		inA, inB := a.except, b.except
		next := func(p positionSet, i, move int) int {
			if i < len(p.at) {
				return p.at[i] + move
			}
			return maxPosition * maxPosition
		}
		nextA, nextB := next(a, i, moveA), next(b, j, moveB)
		at = min(nextA, nextB)
		if at == nextA {
			i, inA = i+1, !inA
		}
		if at == nextB {
			j, inB = j+1, !inB
		}
		if in(inA, inB) != result.except {
			result.at = append(result.at, at)
		}
	}
	return result
}
