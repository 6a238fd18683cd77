package regex

import (
	"encoding/binary"
	"slices"
	"sync/atomic"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/types/limit"
)

// An automaton is a deterministic finite automaton that says whether a text has a match. It comes from the NFA by the
// subset construction (Aho, Lam, Sethi and Ullman, "Compilers", section 3.7), and must give the NFA's answer whenever
// it gives one. It is safe for concurrent use.
type automaton struct {
	expression *Expression
	classes    []*class
	seesWords  bool // a constraint depends on word characters
	// kinds numbers the sets of characters that the pattern cannot tell apart, by their signature. It has those of all
	// ASCII characters, but may lack others.
	kinds map[string]int
	// recent caches the kinds of some characters as character<<8 | kind. The kind of the character 0 is 0.
	recent [256]atomic.Uint32
	// next has a row for each state, with the index of the next row or matched for each kind, and lastly for the end
	// of the text. The first row is the start.
	next []int16
}

const (
	matched = -1
	// maximumCells limits the size of an automaton, and maximumWork the instructions that building it visits.
	maximumCells, maximumWork = 1 << 13, 1 << 18
)

// matches reports whether a text has a match. ok is false if a has no answer. a may be nil.
func (a *automaton) matches(text string) (found, ok bool) {
	if a == nil {
		return false, false
	}
	row := 0
	for _, r := range text {
		cell := &a.recent[uint8(r)]
		known := cell.Load()
		if known>>8 != uint32(r) {
			var buffer [64]byte
			kind, isKnown := a.kinds[string(a.appendSignature(buffer[:0], r))]
			if !isKnown {
				return false, false
			}
			known = uint32(r)<<8 | uint32(kind)
			cell.Store(known)
		}
		row = int(a.next[row+int(uint8(known))])
		if row == matched {
			return true, true
		}
	}
	return a.next[row+len(a.kinds)] == matched, true
}

// context returns a character that is the same as r for all constraints.
func (a *automaton) context(r rune) byte {
	switch {
	case r == '\n':
		return '\n'
	case a.seesWords && a.expression.letters.IsWord(r):
		return 'a'
	}
	return ' '
}

// appendSignature appends all that the pattern can know of a character.
func (a *automaton) appendSignature(b []byte, r rune) []byte {
	b = append(b, a.context(r))
	for i, c := range a.classes {
		if c.matches(r, a.expression.ignoreCase, a.expression.letters) {
			b = binary.AppendUvarint(b, uint64(i))
		}
	}
	return b
}

// newAutomaton returns nil if the expression has back references or lookaround, or if the automaton would be large.
func newAutomaton(e *Expression) *automaton {
	const maximumClasses = 500
	a := &automaton{expression: e, kinds: map[string]int{}}
	for _, i := range e.program {
		switch {
		case i.operation == look || e.references || len(a.classes) > maximumClasses:
			return nil
		case i.operation == hold:
			a.seesWords = a.seesWords || !slices.Contains(edges, i.node.condition)
		case i.operation == consume && !slices.Contains(a.classes, &i.node.class):
			a.classes = append(a.classes, &i.node.class)
		}
	}
	if !a.addStates(a.addKinds()) {
		return nil
	}
	return a
}

var edges = []condition{textBegins, textEnds, lineBegins, lineEnds}

// addKinds fills a.kinds, and returns a character of each kind.
func (a *automaton) addKinds() (samples []rune) {
	add := func(r rune) {
		signature := string(a.appendSignature(nil, r))
		if _, ok := a.kinds[signature]; !ok && len(samples) <= 0xff {
			a.kinds[signature], samples = len(samples), append(samples, r)
		}
	}
	for r := range rune(utf8.RuneSelf) {
		add(r)
	}
	for _, r := range "éÉあ→" {
		add(r)
	}
	for _, c := range a.classes {
		if n := len(c.ranges); n > 0 && c.ranges[n-1] >= utf8.RuneSelf {
			add(c.ranges[n-1])
		}
	}
	return samples
}

// A state has the threads that have just consumed a character, and the context of that, or "" at the start of the text.
type state struct {
	threads []int
	before  string
}

// addStates fills a.next, and reports whether that was possible within the limits.
func (a *automaton) addStates(samples []rune) bool {
	e, width := a.expression, len(samples)+1
	states, rows, work := []state{{}}, map[string]int{}, 0
	var key []byte
	for i := 0; i < len(states); i++ {
		work += width * len(e.program)
		if len(states)*width > maximumCells || work > maximumWork {
			return false
		}
		for _, r := range samples {
			next, isMatch := state{before: string(a.context(r))}, false
			for _, t := range e.closure(states[i], next.before) {
				if t.at == len(e.program) {
					isMatch = true
				} else if e.program[t.at].node.class.matches(r, e.ignoreCase, e.letters) {
					next.threads = append(next.threads, t.at+1)
				}
			}
			if isMatch {
				a.next = append(a.next, matched)
				continue
			}
			slices.Sort(next.threads)
			key = append(key[:0], next.before...)
			for _, at := range next.threads {
				key = binary.AppendUvarint(key, uint64(at))
			}
			if _, ok := rows[string(key)]; !ok {
				rows[string(key)], states = len(states)*width, append(states, next)
			}
			a.next = append(a.next, int16(rows[string(key)]))
		}
		a.next = append(a.next, 0)
		if slices.Contains(e.closure(states[i], ""), thread{at: len(e.program)}) {
			a.next[len(a.next)-1] = matched
		}
	}
	return true
}

// closure returns the threads that a state and a new start lead to without consuming a character. after is the context
// of the next character, or "" at the end of the text.
func (e *Expression) closure(s state, after string) []thread {
	m := matcher{limiter: limit.None, expression: e, text: s.before + after}
	var space threadSpace
	set := space.threads(len(e.program) + 1)
	for _, at := range append(s.threads, 0) {
		m.follow(e.root, &set, thread{at: at}, len(s.before))
	}
	return slices.Clone(set.list())
}
