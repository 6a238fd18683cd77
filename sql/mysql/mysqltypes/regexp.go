package mysqltypes

import (
	"regexp"
	"regexp/syntax"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/types/limit"
	"github.com/cairndb/cairn/sql/types/regex"
)

// A pattern is a compiled regular expression whose searches can be interrupted.
type pattern struct {
	*regexp.Regexp
	// afterOne is the regular expression (?s:.)(pattern): any one character, followed by the pattern as group 1. Go's
	// regexp package cannot start a search in the middle of a string, and slicing the string would hide the preceding
	// character from ^ and \b. So find starts one character early and uses afterOne.
	afterOne *regexp.Regexp
	// size is about the number of instructions.
	size int
}

const (
	// maxPatternSize bounds the length of a pattern and the number of its instructions.
	maxPatternSize = 50000
	// classBytes is the memory reserved per byte of a pattern before parsing it. It is large because a short class such
	// as \pL expands to a large table. instructionBytes is the memory reserved per instruction before compiling.
	classBytes, instructionBytes = 4096, 512
)

var (
	patterns       regex.Cache[string, *pattern]
	errLongPattern = &syntax.Error{Code: syntax.ErrLarge}
)

// compilePattern fails with a *syntax.Error or with the limiter's error.
func compilePattern(limiter limit.Limiter, text string) (*pattern, error) {
	if p, ok := patterns.Get(text); ok {
		return p, nil
	}
	if len(text) > maxPatternSize {
		return nil, errLongPattern
	}
	if err := limiter.Reserve(classBytes * int64(len(text))); err != nil {
		return nil, err
	}
	tree, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return nil, err
	}
	p := &pattern{size: patternSize(tree)}
	if p.size > maxPatternSize {
		return nil, errLongPattern
	}
	if err := limiter.Reserve(instructionBytes * int64(p.size)); err != nil {
		return nil, err
	}
	if p.Regexp, err = regexp.Compile(text); err != nil {
		return nil, err
	}
	// The pattern ends in an unterminated \Q, which quoted the closing parenthesis. Terminate it with \E.
	if p.afterOne, err = regexp.Compile(`(?s:.)(` + text + `)`); err != nil {
		if p.afterOne, err = regexp.Compile(`(?s:.)(` + text + `\E)`); err != nil {
			return nil, err
		}
	}
	patterns.Put(strings.Clone(text), p, p.size+len(text))
	return p, nil
}

// patternSize counts the nodes of a pattern with its repetitions expanded. Sixteen range bounds of a character class
// count as one.
func patternSize(tree *syntax.Regexp) int {
	size := 1 + len(tree.Rune)/16
	if tree.Op == syntax.OpLiteral {
		size = len(tree.Rune)
	}
	for _, part := range tree.Sub {
		size += patternSize(part)
	}
	if tree.Op == syntax.OpRepeat {
		size *= max(tree.Min, tree.Max, 1)
	}
	return size
}

// find returns the bounds of the first match at or after a byte offset and of its groups, or nil.
func (p *pattern) find(limiter limit.Limiter, s string, from int) ([]int, error) {
	// Go's matcher runs up to one thread per instruction, and each thread stores the offsets of all groups.
	const groupBytes = 32
	if err := limiter.Reserve(groupBytes * int64(p.size) * int64(p.NumSubexp())); err != nil {
		return nil, err
	}
	expression, start := p.Regexp, from
	if from > 0 {
		_, size := utf8.DecodeLastRuneInString(s[:from])
		expression, start = p.afterOne, from-size
	}
	var found []int
	if reader := regex.ReaderIfLong(limiter, s[start:], p.size*(1+p.NumSubexp())); reader != nil {
		found = expression.FindReaderSubmatchIndex(reader)
	} else {
		found = expression.FindStringSubmatchIndex(s[start:])
	}
	if from > 0 && found != nil {
		found = found[2:]
	}
	for i := range found {
		if found[i] >= 0 {
			found[i] += start
		}
	}
	return found, limiter.Interrupted()
}

// each calls visit for the matches in s that do not overlap, until it returns false. An empty match right after another
// match does not count.
func (p *pattern) each(limiter limit.Limiter, s string, visit func(groups []int) bool) error {
	for from, previousEnd := 0, -1; from <= len(s); {
		found, err := p.find(limiter, s, from)
		if found == nil || err != nil {
			return err
		}
		if found[1] != previousEnd && !visit(found) {
			return nil
		}
		from, previousEnd = found[1], found[1]
		if found[0] == found[1] {
			_, size := utf8.DecodeRuneInString(s[from:])
			from += max(size, 1)
		}
	}
	return nil
}
