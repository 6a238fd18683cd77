// Package regex implements PostgreSQL's advanced regular expressions (PostgreSQL manual, section 9.7.3),
// including back references, lookahead and lookbehind, and the rule that a subexpression's greediness propagates to the
// whole expression.
//
// A pattern is parsed into a tree (parse.go) and compiled into an NFA program (program.go). Simulating the NFA finds
// the start and the possible ends of the leftmost match, in time proportional to the input (search.go). Capture groups
// are then assigned by dividing the match from left to right, making each part as long or short as it prefers
// (captures.go). Whether there is a match at all is decided much faster by a deterministic automaton (automaton.go).
package regex

import (
	"strings"
	"sync/atomic"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ctype"
	"github.com/cairndb/cairn/sql/types/limit"
)

// Options are the flags of a regular expression. Embedded options at the start of a pattern, such as (?i), override
// them.
type Options struct {
	IgnoreCase bool // flag i
	// DotExcludesNewline keeps . and [^…] from matching a newline (p, n). LineAnchors lets ^ and $ match at newlines
	// (w, n).
	DotExcludesNewline, LineAnchors bool
	Expanded                        bool // x: ignore white space and comments
	Literal                         bool // flag q: the pattern is a literal string
	Letters                         ctype.Letters
}

// Expression is a compiled pattern. It is safe for concurrent use.
type Expression struct {
	root    *node
	program []instruction
	// groups is the number of capture groups.
	groups     int
	ignoreCase bool
	letters    ctype.Letters
	// references is set if the pattern has back references.
	references bool
	// automaton is built when the effort of the searches so far has reached automatonEffort, and may remain nil.
	automaton atomic.Pointer[automaton]
	effort    atomic.Int64
}

// Groups returns the number of capture groups.
func (e *Expression) Groups() int { return e.groups }

// Matches reports whether the text has a match. It fails if the statement is canceled during a long search.
func (e *Expression) Matches(limiter limit.Limiter, text string) (bool, error) {
	if found, ok := e.automatonFor(text).matches(text); ok {
		return found, nil
	}
	found, err := e.simulate(limiter, text, 0)
	return found != nil, err
}

// automatonEffort is the number of bytes that the NFA can search in the time that building a small automaton takes.
const automatonEffort = 1024

// automatonFor returns the automaton with which to search a text, or nil.
func (e *Expression) automatonFor(text string) *automaton {
	const searchEffort = 16
	if own := int64(searchEffort + len(text)); e.effort.Load() < automatonEffort {
		if total := e.effort.Add(own); total >= automatonEffort && total-own < automatonEffort {
			e.automaton.Store(newAutomaton(e))
		}
	}
	return e.automaton.Load()
}

// Match finds the first match that begins at or after the byte offset from. It returns the start and end offsets of the
// match and of each group, with -1 for a group that did not participate, or nil if there is no match. It fails if the
// search would take too long or the limiter stops it.
func (e *Expression) Match(limiter limit.Limiter, text string, from int) ([]int, error) {
	if from == 0 {
		if found, ok := e.automatonFor(text).matches(text); ok && !found {
			return nil, nil
		}
	}
	return e.simulate(limiter, text, from)
}

// simulate is Match without the automaton.
func (e *Expression) simulate(limiter limit.Limiter, text string, from int) ([]int, error) {
	m := &matcher{limiter: limiter, expression: e, text: text}
	for {
		begin, shortest, longest := m.search(e.root, from)
		if m.err != nil {
			return nil, m.err
		}
		if begin < 0 {
			return nil, nil
		}
		end := longest
		if e.root.prefers == shorter {
			end = shortest
		}
		found := m.captures(begin, end)
		if m.err != nil {
			return nil, m.err
		}
		if found != nil {
			return found, nil
		}
		// The NFA only approximates back references, so its match can be false. Try the next offset.
		if begin >= len(text) {
			return nil, nil
		}
		from = min(begin+runeLength(text[begin:]), len(text))
	}
}

type key struct {
	pattern string
	options Options
}

var cache Cache[key, *Expression]

// compileBytes is the estimated memory that compiling needs per byte of the pattern. At most maximumProgram bytes are
// charged at this rate, because the program cannot have more instructions than that.
const compileBytes = 768

// Compile compiles a pattern, or returns 2201B if it is malformed. Results are cached.
func Compile(limiter limit.Limiter, pattern string, options Options) (*Expression, error) {
	if e, ok := cache.Get(key{pattern, options}); ok {
		return e, nil
	}
	// Every byte of the pattern is also charged classBytes, without a cap, because a bracket expression compiles to one
	// instruction and so can be longer than maximumProgram.
	classBytes := 32
	if options.Letters.HasUnicodeClasses() {
		classBytes = 4096
	}
	if err := limiter.Reserve(
		int64(compileBytes*min(len(pattern), maximumProgram) + classBytes*len(pattern)),
	); err != nil {
		return nil, err
	}
	e, err := compile(pattern, options)
	if err != nil {
		return nil, err
	}
	cache.Put(key{strings.Clone(pattern), options}, e, len(pattern)*classBytes/32+len(e.program))
	return e, nil
}

func compile(pattern string, options Options) (*Expression, *pgerror.Error) {
	p := parser{options: options}
	root, err := p.parse(pattern)
	if err != nil {
		return nil, err
	}
	e := &Expression{
		root: root, groups: len(p.groups), ignoreCase: p.options.IgnoreCase, letters: options.Letters,
		references: root.references,
	}
	c := compiler{groups: p.groups}
	if !c.emit(root) {
		return nil, errTooComplex()
	}
	e.program = c.program
	return e, nil
}

func errTooComplex() *pgerror.Error { return invalid("regular expression is too complex") }

func errTooLong() error {
	return pgerror.New(pgerror.InvalidRegularExpression, "regular expression failed: regular expression is too complex")
}

func invalid(reason string) *pgerror.Error {
	return pgerror.Newf(pgerror.InvalidRegularExpression, "invalid regular expression: %s", reason)
}
