package regex

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/types/limit"
)

// uninterruptedSteps is the largest search, measured as text length times program size, that Go's regexp package may
// run without checking for cancellation. Such a search takes a few hundredths of a second at worst. Larger searches
// read the text through an interruptibleReader, which is slower than searching a string.
const uninterruptedSteps = 1 << 22

// ReaderIfLong returns a reader of the text if searching it with a program of the given size can take long, and else
// nil. The reader ends early if the statement is canceled, so the caller must check that after the search.
func ReaderIfLong(limiter limit.Limiter, text string, programSize int) io.RuneReader {
	if len(text)*programSize <= uninterruptedSteps {
		return nil
	}
	return &interruptibleReader{limiter, text}
}

// interruptibleReader is an io.RuneReader over a string that returns io.EOF early if the statement is canceled.
type interruptibleReader struct {
	limiter limit.Limiter
	rest    string
}

func (r *interruptibleReader) ReadRune() (rune, int, error) {
	if r.rest == "" || r.limiter.Interrupted() != nil {
		return 0, 0, io.EOF
	}
	c, size := utf8.DecodeRuneInString(r.rest)
	r.rest = r.rest[size:]
	return c, size, nil
}

// goRegexp translates an expression to an equivalent for Go's regexp package. It returns nil if that is impossible, for
// example with back references or lookaround.
func goRegexp(root *node, ignoreCase bool) *regexp.Regexp {
	var out strings.Builder
	if ignoreCase {
		out.WriteString("(?i)")
	}
	if !writeGoRegexp(&out, root) {
		return nil
	}
	expression, err := regexp.Compile(out.String())
	if err != nil {
		return nil
	}
	return expression
}

var goConditions = map[condition]string{
	textBegins: `\A`, textEnds: `\z`, lineBegins: `(?m:^)`, lineEnds: `(?m:$)`, wordBoundary: `\b`,
	noWordBoundary: `\B`,
}

func writeGoRegexp(out *strings.Builder, n *node) bool {
	switch n.kind {
	case characters:
		writeClass(out, n.class)
		return true
	case constraint:
		text, ok := goConditions[n.condition]
		out.WriteString(text)
		return ok
	case reference, lookAround:
		return false
	}
	out.WriteString("(?:")
	for i, part := range n.parts {
		if n.kind == alternatives && i > 0 {
			out.WriteByte('|')
		}
		if !writeGoRegexp(out, part) {
			return false
		}
	}
	out.WriteByte(')')
	if n.kind == repetition {
		if n.most == unbounded {
			fmt.Fprintf(out, "{%d,}", n.least)
		} else {
			fmt.Fprintf(out, "{%d,%d}", n.least, n.most)
		}
	}
	return true
}

func writeClass(out *strings.Builder, c class) {
	if len(c.ranges) == 0 {
		out.WriteString("(?s:.)") // the class of all characters
		return
	}
	out.WriteByte('[')
	if c.negated {
		out.WriteByte('^')
	}
	for i := 0; i < len(c.ranges); i += 2 {
		fmt.Fprintf(out, `\x{%x}-\x{%x}`, c.ranges[i], c.ranges[i+1])
	}
	out.WriteByte(']')
}
