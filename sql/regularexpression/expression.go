// Package regularexpression matches PostgreSQL's advanced regular expressions, as
// its manual has them in chapter 9.7.3: with back references, look-around, and a
// preference for long or short matches that parts of an expression hand to the whole.
//
// A pattern is parsed to a tree (parse.go), which is compiled to one program
// (program.go). Simulating the program on a text tells where the leftmost match
// begins and where it may end, in time proportional to the text (search.go). Which
// part of the match belongs to which subexpression is found by dividing the match
// from the left, each part as long or short as it prefers (divide.go). Whether there is
// a match at all is left to Go's regular expressions where they know all of the
// pattern's elements (plain.go), for they are quicker.
package regularexpression

import (
	"regexp"
	"strings"

	"github.com/cairndb/cairn/sql/limit"
	"github.com/cairndb/cairn/sql/pgerror"
)

// Options are the flags of PostgreSQL's regular expressions; the options at the
// beginning of a pattern, (?i), come on top.
type Options struct {
	IgnoreCase bool // i
	// DotExcludesNewline: . and [^…] don't match a newline (p, n);
	// LineAnchors: ^ and $ match at newlines (w, n).
	DotExcludesNewline, LineAnchors bool
	Expanded                        bool // x: white space and comments don't count
	Literal                         bool // q
}

// Expression is a compiled pattern. It is safe for concurrent use.
type Expression struct {
	root    *node
	program []instruction
	// groups is the number of subexpressions in parentheses that capture.
	groups     int
	ignoreCase bool
	// references: there are back references.
	references bool
	plain      *regexp.Regexp // nil: Go's can't do it
}

// Groups returns how many subexpressions capture.
func (e *Expression) Groups() int { return e.groups }

// Matches reports whether the text has a match. It fails if the statement is canceled during a long search.
func (e *Expression) Matches(limiter limit.Limiter, text string) (bool, error) {
	if e.plain == nil {
		found, err := e.Match(limiter, text, 0)
		return found != nil, err
	}
	if reader := ReaderIfLong(limiter, text, len(e.program)); reader != nil {
		return e.plain.MatchReader(reader), limiter.Interrupted()
	}
	return e.plain.MatchString(text), nil
}

// Match returns the first match that begins at the byte offset from or later: its
// bounds and those of each group, -1 for one that took no part. nil: there is none.
// It fails where the search would take too long, or if the limiter stops it.
func (e *Expression) Match(limiter limit.Limiter, text string, from int) ([]int, error) {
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
		// With back references it may not be the one that the program tells.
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

// compileBytes is the memory that compiling takes for each byte of a pattern, up to maximumProgram of them.
const compileBytes = 768

// Compile parses a pattern. Malformed ones are 2201B. Results are cached.
func Compile(limiter limit.Limiter, pattern string, options Options) (*Expression, error) {
	if e, ok := cache.Get(key{pattern, options}); ok {
		return e, nil
	}
	const classBytes = 32 // A bracket expression can be longer than that.
	if err := limiter.Reserve(
		int64(compileBytes*min(len(pattern), maximumProgram) + classBytes*len(pattern)),
	); err != nil {
		return nil, err
	}
	e, err := compile(pattern, options)
	if err != nil {
		return nil, err
	}
	cache.Put(key{strings.Clone(pattern), options}, e, len(pattern)+len(e.program))
	return e, nil
}

func compile(pattern string, options Options) (*Expression, *pgerror.Error) {
	p := parser{options: options}
	root, err := p.parse(pattern)
	if err != nil {
		return nil, err
	}
	e := &Expression{root: root, groups: len(p.groups), ignoreCase: p.options.IgnoreCase, references: p.references}
	c := compiler{groups: p.groups}
	if !c.emit(root) {
		return nil, errTooComplex()
	}
	e.program = c.program
	if len(pattern)+len(e.program) <= maximumPlain {
		e.plain = plain(root, e.ignoreCase)
	}
	return e, nil
}

// maximumPlain bounds the patterns that are also given to Go's package, whose compiler cannot be interrupted.
const maximumPlain = 30000

func errTooComplex() *pgerror.Error { return invalid("regular expression is too complex") }

func errTooLong() error {
	return pgerror.New(pgerror.InvalidRegularExpression, "regular expression failed: regular expression is too complex")
}

func invalid(reason string) *pgerror.Error {
	return pgerror.Newf(pgerror.InvalidRegularExpression, "invalid regular expression: %s", reason)
}
