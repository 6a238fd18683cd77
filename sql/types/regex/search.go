package regex

import (
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/types/limit"
)

// matcher applies an expression to a text.
type matcher struct {
	limiter    limit.Limiter
	expression *Expression
	text       string
	// behind caches, for each lookbehind, the offsets at which its subexpression can end.
	behind map[*node][]bool
	// groups holds the start and end offsets of the capture groups, beginning with group 1.
	groups []int
	// failed memoizes the divisions that have no solution.
	failed map[division]struct{}
	// steps counts the work done. The search is abandoned after maximumSteps.
	steps int
	// nextCheck is the number of steps at which the limiter and maximumSteps are checked again.
	nextCheck int
	// held and kept are the bytes that are reserved from the limiter. held covers the backtracking state of capture
	// assignment, and shrinks as the recursion unwinds. kept covers the caches behind and failed, and only grows.
	held, kept int64
	// err says why the search was given up. Its results are then meaningless.
	err error
}

// maximumSteps limits backtracking for back references to a few seconds.
const maximumSteps = 300_000_000

// stepsPerCheck is the work between two checks for cancellation, about a millisecond.
const stepsPerCheck = 100_000

// givesUp reports whether the search must stop, because the statement was canceled or maximumSteps was exceeded. It
// sets m.err if so, and otherwise schedules the next check.
func (m *matcher) givesUp() bool {
	m.err = m.limiter.Interrupted()
	if m.err == nil && m.steps > maximumSteps {
		m.err = errTooLong()
	}
	if m.err == nil {
		m.nextCheck = m.steps + stepsPerCheck
	}
	return m.err != nil
}

// take adds bytes to counter, which is &m.held or &m.kept, and reserves the new total from the limiter. It returns
// false if the reservation fails or the search has already failed.
func (m *matcher) take(counter *int64, bytes int) bool {
	*counter += int64(bytes)
	if m.err == nil {
		m.err = m.limiter.Reserve(m.held + m.kept)
	}
	return m.err == nil
}

// returnTo resets m.held to a value saved earlier, which stops counting the backtracking memory taken since then.
func (m *matcher) returnTo(held int64) { m.held = held }

// thread is an NFA state that the input so far can reach. begin is the offset at which its match started.
type thread struct{ at, begin int }

// threads is a set of threads with at most one per instruction. If two threads reach the same instruction, the one that
// was added first is kept.
type threads struct {
	slots []thread
	count int
	seen  []int // the generation in which each instruction was last added
	now   int
}

// threadSpace lets the threads of a small program stay on the stack.
type threadSpace struct {
	slots [16]thread
	seen  [16]int
}

// threads returns an empty set for a number of instructions.
func (s *threadSpace) threads(size int) threads {
	if size > len(s.seen) {
		return threads{slots: make([]thread, size), seen: make([]int, size), now: 1}
	}
	return threads{slots: s.slots[:], seen: s.seen[:], now: 1}
}

func (t *threads) list() []thread { return t.slots[:t.count] }

func (t *threads) add(added thread) { t.slots[t.count], t.count = added, t.count+1 }

func (t *threads) clear() { t.count, t.now = 0, t.now+1 }

func runeLength(s string) int {
	_, size := utf8.DecodeRuneInString(s)
	return size
}

// search finds the leftmost match of a node at or after from, and returns its start and its shortest and longest ends.
// begin is -1 if there is no match.
func (m *matcher) search(n *node, from int) (begin, shortest, longest int) {
	begin = -1
	m.run(n, from, len(m.text), true, func(t thread, at int) bool {
		switch {
		case begin < 0 || t.begin < begin:
			begin, shortest, longest = t.begin, at, at
		case t.begin == begin:
			longest = at
		}
		return true
	})
	return begin, shortest, longest
}

// ends returns, in ascending order, the offsets up to limit at which a match of n that starts at begin can end. The
// memory of the result is charged to m.held.
func (m *matcher) ends(n *node, begin, limit int) []int {
	const endBytes = 16 // Each offset takes 8 bytes, and append may allocate twice the capacity needed.
	out := make([]int, 0, 4)
	m.run(n, begin, limit, false, func(_ thread, at int) bool {
		out = append(out, at)
		return m.take(&m.held, endBytes)
	})
	return out
}

// fits reports whether a node matches exactly text[begin:end].
func (m *matcher) fits(n *node, begin, end int) bool {
	m.steps++
	if !m.expression.mayTake(n, end-begin) {
		return false
	}
	found := false
	m.run(n, begin, end, false, func(_ thread, at int) bool {
		found = found || at == end
		return true
	})
	return found
}

// run simulates a node's instructions on text[from:limit]. It calls matched at each offset at which a match ends, in
// order, until that returns false. If anywhere is set, a match may start at any offset until the first one is found.
func (m *matcher) run(n *node, from, limit int, anywhere bool, matched func(t thread, at int) bool) {
	m.steps += (n.end-n.begin)/16 + 1
	if m.err != nil || (m.steps > m.nextCheck && m.givesUp()) {
		return
	}
	var spaces [2]threadSpace
	first, second := spaces[0].threads(n.end-n.begin+1), spaces[1].threads(n.end-n.begin+1)
	current, next := &first, &second
	m.follow(n, current, thread{n.begin, from}, from)
	found := false
	for at := from; ; {
		for _, t := range current.list() {
			if t.at == n.end {
				found = true
				if !matched(t, at) {
					return
				}
				// Report only the first thread that matched. The list is ordered by start offset, so that is the
				// leftmost match.
				break
			}
		}
		if at >= limit || (current.count == 0 && (found || !anywhere)) {
			return
		}
		m.steps += current.count + 1
		if m.steps > m.nextCheck && m.givesUp() {
			return
		}
		r, size := utf8.DecodeRuneInString(m.text[at:])
		at += size
		next.clear()
		for _, t := range current.list() {
			if e := m.expression; t.at < n.end && e.program[t.at].node.class.matches(r, e.ignoreCase, e.letters) {
				m.follow(n, next, thread{t.at + 1, t.begin}, at)
			}
		}
		if anywhere && !found {
			m.follow(n, next, thread{n.begin, at}, at)
		}
		current, next = next, current
	}
}

// follow adds the epsilon closure of a thread to a set.
func (m *matcher) follow(n *node, to *threads, t thread, at int) {
	for {
		if to.seen[t.at-n.begin] == to.now {
			return
		}
		to.seen[t.at-n.begin] = to.now
		if t.at == n.end {
			to.add(t)
			return
		}
		switch i := &m.expression.program[t.at]; i.operation {
		case consume:
			to.add(t)
			return
		case fork:
			m.follow(n, to, thread{t.at + 1, t.begin}, at)
			t.at = i.target
		case jump:
			t.at = i.target
		case hold:
			if !m.holds(i.node.condition, at) {
				return
			}
			t.at++
		case look:
			if m.looksAround(i.node, at) == i.node.negated {
				return
			}
			t.at = i.target
		}
	}
}

func (m *matcher) wordBefore(at int) bool {
	r, _ := utf8.DecodeLastRuneInString(m.text[:at])
	return at > 0 && m.expression.letters.IsWord(r)
}

func (m *matcher) wordAfter(at int) bool {
	r, _ := utf8.DecodeRuneInString(m.text[at:])
	return at < len(m.text) && m.expression.letters.IsWord(r)
}

func (m *matcher) holds(c condition, at int) bool {
	switch c {
	case textBegins:
		return at == 0
	case textEnds:
		return at == len(m.text)
	case lineBegins:
		return at == 0 || m.text[at-1] == '\n'
	case lineEnds:
		return at == len(m.text) || m.text[at] == '\n'
	case wordBegins:
		return !m.wordBefore(at) && m.wordAfter(at)
	case wordEnds:
		return m.wordBefore(at) && !m.wordAfter(at)
	case wordBoundary:
		return m.wordBefore(at) != m.wordAfter(at)
	}
	return m.wordBefore(at) == m.wordAfter(at)
}

// looksAround reports whether the subexpression of the lookaround n matches at the offset at, ignoring negation. For a
// lookahead the match must begin there, and for a lookbehind it must end there.
func (m *matcher) looksAround(n *node, at int) bool {
	part := n.parts[0]
	if !n.behind {
		found := false
		m.run(part, at, len(m.text), false, func(thread, int) bool {
			found = true
			return false
		})
		return found
	}
	places, ok := m.behind[n]
	if !ok {
		if !m.take(&m.kept, len(m.text)) {
			return false
		}
		places = make([]bool, len(m.text)+1)
		for begin := 0; begin <= len(m.text) && m.err == nil; begin++ {
			if begin < len(m.text) && !utf8.RuneStart(m.text[begin]) {
				continue
			}
			m.run(part, begin, len(m.text), false, func(_ thread, end int) bool {
				places[end] = true
				return true
			})
		}
		if m.behind == nil {
			m.behind = map[*node][]bool{}
		}
		m.behind[n] = places
	}
	return places[at]
}
