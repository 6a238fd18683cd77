package regex

import (
	"slices"
	"unicode/utf8"
)

// division is the state of assigning capture groups within a repetition such as (a|b)*: the repetition has completed
// some rounds (iterations), and its remaining rounds must match text[begin:end].
type division struct {
	repetition         *node
	rounds, begin, end int
}

// captures returns the offsets of the match that starts at begin, and of its groups. It returns nil if a back reference
// does not match.
func (m *matcher) captures(begin, end int) []int {
	e := m.expression
	defer m.returnTo(m.held)
	m.groups = make([]int, 2*e.groups)
	ends := []int{end}
	if e.references {
		ends = m.preferred(e.root, begin, len(m.text))
	}
	for _, end := range ends {
		if m.err != nil {
			break
		}
		for i := range m.groups {
			m.groups[i] = -1
		}
		if m.assignCaptures(e.root, begin, end) {
			return append([]int{begin, end}, m.groups...)
		}
	}
	return nil
}

// preferred returns the offsets, up to limit, at which a match of n that starts at begin can end. The longest match
// comes first, unless n is non-greedy.
func (m *matcher) preferred(n *node, begin, limit int) []int {
	ends := m.ends(n, begin, limit)
	if n.prefers != shorter {
		slices.Reverse(ends)
	}
	return ends
}

// attempt calls f, and restores the capture groups if it fails.
func (m *matcher) attempt(f func() bool) bool {
	// Each nested attempt is charged frameBytes for its Go stack frames. maximumHeld limits the total even if the
	// limiter has no memory budget, because a stack overflow would crash the process.
	const frameBytes, maximumHeld = 1024, 256 << 20
	defer m.returnTo(m.held)
	m.steps += len(m.groups) / 16
	if m.held > maximumHeld && m.err == nil {
		m.err = errTooLong()
	}
	if !m.take(&m.held, frameBytes+8*len(m.groups)) {
		return false
	}
	before := append(make([]int, 0, 8), m.groups...)
	if f() {
		return true
	}
	copy(m.groups, before)
	return false
}

// assignCaptures assigns the capture groups within a subexpression that is known to match text[begin:end].
func (m *matcher) assignCaptures(n *node, begin, end int) bool {
	if !n.captures {
		return true
	}
	switch n.kind {
	case group:
		if !m.assignCaptures(n.parts[0], begin, end) {
			return false
		}
		m.groups[2*n.number-2], m.groups[2*n.number-1] = begin, end
	case reference:
		from, to := m.groups[2*n.number-2], m.groups[2*n.number-1]
		if from < 0 {
			return false
		}
		if m.expression.ignoreCase {
			return slices.EqualFunc([]rune(m.text[from:to]), []rune(m.text[begin:end]), func(a, b rune) bool {
				return m.expression.letters.ToLower(a) == m.expression.letters.ToLower(b)
			})
		}
		return m.text[from:to] == m.text[begin:end]
	case sequence:
		return m.divideSequence(n, 0, begin, end)
	case alternatives:
		return slices.ContainsFunc(n.parts, func(part *node) bool {
			return m.fits(part, begin, end) && m.attempt(func() bool { return m.assignCaptures(part, begin, end) })
		})
	case repetition:
		return m.assignRounds(n, begin, end)
	}
	return true
}

// assignRounds is assignCaptures for a repetition.
func (m *matcher) assignRounds(n *node, begin, end int) bool {
	const manyRounds = 256
	part, d := n.parts[0], division{n, 0, begin, end}
	switch {
	case n.split != nil:
		return m.assignCaptures(n.split, begin, end)
	case begin == end && part.kind == reference: // Even \1* fails if its group has not matched.
		return m.groups[2*part.number-2] >= 0 && (n.least == 0 || m.assignCaptures(part, begin, end))
	case begin == end && n.least == 0: // An empty round sets the groups, unless the part is non-greedy.
		if part.prefers != shorter {
			m.divideRepetition(d)
		}
		return true
	case n.least <= 1 && n.most == unbounded && end-begin > manyRounds:
		return m.attempt(func() bool { return m.divideDirectly(d) }) || m.divideRepetition(d)
	}
	return m.divideRepetition(d)
}

// divideSequence divides the text among the parts of a sequence, starting with part i. The preferences of earlier parts
// take priority.
func (m *matcher) divideSequence(n *node, i, begin, end int) bool {
	if !slices.ContainsFunc(n.parts[i:], func(part *node) bool { return part.captures }) {
		return true
	}
	part := n.parts[i]
	if i+1 == len(n.parts) {
		return m.assignCaptures(part, begin, end)
	}
	rest := &node{begin: n.parts[i+1].begin, end: n.end}
	defer m.returnTo(m.held)
	return slices.ContainsFunc(m.preferred(part, begin, end), func(middle int) bool {
		return m.fits(rest, middle, end) && m.attempt(func() bool {
			return m.assignCaptures(part, begin, middle) && m.divideSequence(n, i+1, middle, end)
		})
	})
}

// divideDirectly is a fast path for an unbounded repetition over a long text. It ends each round at the round's
// preferred offset, and returns false if that does not lead to a solution. divideRepetition would try the same division
// first, but recursively, with a stack frame per round.
func (m *matcher) divideDirectly(d division) bool {
	for held := m.held; d.begin < d.end; {
		ends := m.preferred(d.repetition.parts[0], d.begin, d.end)
		m.returnTo(held)
		i := slices.IndexFunc(ends, func(middle int) bool { return middle > d.begin })
		if i < 0 || !m.divideRound(d, ends[i]) {
			return false
		}
		d.begin = ends[i]
	}
	return true
}

// divideRound assigns the capture groups of one round of a repetition, which matches text[d.begin:middle]. It first
// clears the groups that the previous round set.
func (m *matcher) divideRound(d division, middle int) bool {
	for i := 2 * d.repetition.groupsBefore; i < 2*d.repetition.groupsAfter; i++ {
		m.groups[i] = -1
	}
	return m.assignCaptures(d.repetition.parts[0], d.begin, middle)
}

// divideRepetition splits the remaining text into rounds of a repetition, backtracking over the offsets at which each
// round can end, and reports whether it succeeded. Afterwards the capture groups hold what the last round matched.
func (m *matcher) divideRepetition(d division) bool {
	n, part := d.repetition, d.repetition.parts[0]
	if n.most != unbounded && d.rounds == n.most {
		return false
	}
	if n.most == unbounded {
		d.rounds = min(d.rounds, n.least)
	}
	if _, ok := m.failed[d]; ok {
		return false
	}
	defer m.returnTo(m.held)
	found := slices.ContainsFunc(m.preferred(part, d.begin, d.end), func(middle int) bool {
		return m.mayEndRound(d, middle) && m.attempt(func() bool {
			return m.divideRound(d, middle) &&
				(middle == d.end || m.divideRepetition(division{n, d.rounds + 1, middle, d.end}))
		})
	})
	const entryBytes = 80
	if !found && !m.expression.references && m.take(&m.kept, entryBytes) {
		if m.failed == nil {
			m.failed = map[division]struct{}{}
		}
		m.failed[d] = struct{}{}
	}
	return found
}

// mayEndRound reports whether the next round of a division may end at an offset. As in PostgreSQL's regexec.c, no round
// follows the end of the text, and an earlier round is empty only if too few characters remain for the required ones.
func (m *matcher) mayEndRound(d division, middle int) bool {
	missing := d.repetition.least - (d.rounds + 1)
	if middle == d.end {
		return missing <= 0
	}
	return middle > d.begin || (missing > 0 && missing >= utf8.RuneCountInString(m.text[d.begin:d.end]))
}
