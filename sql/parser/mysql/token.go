package mysql

import (
	"strings"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/mysqltypes"
)

// token is a part of a text, as far as it has to be known before the grammar reads it.
type token struct {
	kind       tokenKind
	begin, end int
	depth      int // how many parentheses it stands in; one of them counts as outside
}

type tokenKind uint8

const (
	endOfText tokenKind = iota
	word                // a name or a keyword, or a number that is not plain
	number              // digits, with a point or without
	text                // a string
	quotedName
	variable
	symbol // one character
)

const spaces = " \t\r\n\f\v"

// scanner reads tokens (section 11 of the manual). What stands in /*! */ counts as text.
type scanner struct {
	text     string
	mode     mysqltypes.Mode
	position int
	inside   bool // of /*! */
}

var wordBytes = func() (table [256]bool) {
	for c := range table {
		table[c] = c >= 0x80 || c == '_' || c == '$' || c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z'
	}
	return table
}()

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func (s *scanner) skip(while func(byte) bool) {
	for s.position < len(s.text) && while(s.text[s.position]) {
		s.position++
	}
}

func (s *scanner) skipWord() {
	for s.position < len(s.text) && wordBytes[s.text[s.position]] {
		s.position++
	}
}

// skipPast goes on behind the next occurrence of something.
func (s *scanner) skipPast(from int, end string) {
	if i := strings.Index(s.text[from:], end); i >= 0 {
		s.position = from + i + len(end)
	} else {
		s.position = len(s.text)
	}
}

// skipComment reports whether there is one, or the beginning or end of a /*! */.
func (s *scanner) skipComment() bool {
	switch rest := s.text[s.position:]; {
	case rest[0] == '#', strings.HasPrefix(rest, "--") && (len(rest) == 2 || rest[2] <= ' '):
		s.skipPast(s.position, "\n")
	case strings.HasPrefix(rest, "/*!"):
		s.position, s.inside = s.position+3, true
		if len(rest) >= 8 && strings.Trim(rest[3:8], "0123456789") == "" {
			s.position += 5
		}
	case strings.HasPrefix(rest, "/*") && strings.Contains(rest[2:], "*/"):
		s.skipPast(s.position+2, "*/")
	case s.inside && strings.HasPrefix(rest, "*/"):
		s.position, s.inside = s.position+2, false
	default:
		return false
	}
	return true
}

// skipQuoted reports whether the quotes that begin here end.
func (s *scanner) skipQuoted(backslashes bool) bool {
	quote := s.text[s.position]
	for s.position++; s.position < len(s.text); s.position++ {
		switch c := s.text[s.position]; {
		case c == '\\' && backslashes, c == quote && s.position+1 < len(s.text) && s.text[s.position+1] == quote:
			s.position++
		case c == quote:
			s.position++
			return true
		}
	}
	s.position = len(s.text)
	return false
}

func (s *scanner) next() token {
	for s.position < len(s.text) {
		begin, kind := s.position, symbol
		switch c := s.text[begin]; {
		case c == ' ' || c >= '\t' && c <= '\r':
			s.position++
			continue
		case isDigit(c):
			kind = s.number()
		case wordBytes[c]:
			kind = word
			s.skipWord()
		case c == '`', c == '"' && s.mode&mysqltypes.ANSIQuotes != 0:
			kind = quotedName
			s.skipQuoted(false)
		case c == '\'' || c == '"':
			kind = text
			s.skipQuoted(s.mode&mysqltypes.NoBackslashEscapes == 0)
		case c == '@':
			kind = variable
			s.skip(func(c byte) bool { return wordBytes[c] || c == '@' || c == '.' })
		case (c == '#' || c == '-' || c == '/' || c == '*') && s.skipComment():
			continue
		default:
			s.position++
		}
		return token{kind: kind, begin: begin, end: s.position}
	}
	return token{begin: s.position, end: s.position}
}

// number reads what begins with a digit, which may be a name.
func (s *scanner) number() tokenKind {
	afterPoint := s.position > 0 && s.text[s.position-1] == '.'
	if s.skip(isDigit); !afterPoint && strings.HasPrefix(s.text[s.position:], ".") {
		s.position++
		s.skip(isDigit)
	}
	end := s.position
	if s.skipWord(); afterPoint || s.position > end {
		return word
	}
	return number
}

// statement returns the tokens up to the next semicolon, and where they end.
func (s *scanner) statement() (tokens []token, end int) {
	depth := 0
	for t := s.next(); ; t = s.next() {
		if t.kind == endOfText || s.text[t.begin] == ';' {
			return tokens, t.begin
		}
		if s.text[t.begin] == ')' {
			depth = max(depth-1, 0)
		}
		t.depth = depth
		if tokens = append(tokens, t); s.text[t.begin] == '(' {
			depth++
		}
	}
}

// Scan is postgres.Literals.Scan for a text in this dialect, whose shape begins with mark. Strings with a
// backslash belong to the shape, and a text with parameters is its own.
func Scan(l *postgres.Literals, mark, query string, mode mysqltypes.Mode) {
	l.Begin(mark)
	s := scanner{text: query, mode: mode}
	for t := s.next(); t.kind != endOfText; t = s.next() {
		if query[t.begin] == '$' || query[t.begin] == '?' {
			l.Begin(mark)
			break
		}
		if t.kind == number ||
			query[t.begin] == '\'' && strings.IndexByte(query[t.begin:t.end], '\\') < 0 &&
				(t.begin == 0 || !wordBytes[query[t.begin-1]]) {
			l.Add(query, t.begin, t.end)
		}
	}
	l.End(query)
}

// refuseAmbiguousQuotes refuses a text that is well-formed also where a backslash is a character like any
// other, but has other strings then. Drivers that put values into a text may take it so, and a value
// with \' in it would end its string.
func refuseAmbiguousQuotes(query string, mode mysqltypes.Mode) error {
	if mode&(mysqltypes.NoBackslashEscapes|mysqltypes.EscapesKnown) != 0 || !strings.Contains(query, `\'`) {
		return nil
	}
	differs := -1
	for plain := (scanner{text: query, mode: mode | mysqltypes.NoBackslashEscapes}); ; {
		t := plain.next()
		switch {
		case t.kind == endOfText && differs >= 0:
			return pgerror.New(nonstandardEscape, `unsafe use of \' in a string literal`).
				WithPosition(parser.Character(query, parser.Position(differs))).
				WithHint(
					"Send values as parameters, write a quote as '', or SET standard_conforming_strings = off, which " +
						"tells the client how to escape.",
				)
		case t.kind == endOfText, query[t.begin] == '\\':
			return nil
		case t.kind != text:
			continue
		}
		escaping := scanner{text: query, position: t.begin}
		escaping.skipQuoted(true)
		// no value of a driver's, or one with escapes
		if query[t.begin] == '"' || t.begin > 0 && query[t.begin-1] == 'E' {
			plain.position = escaping.position
			continue
		}
		if again := (scanner{text: query, position: t.begin}); !again.skipQuoted(false) ||
			t.end < len(query) && wordBytes[query[t.end]] {
			return nil
		}
		if escaping.position != t.end && differs < 0 {
			differs = t.begin
		}
	}
}

// nonstandardEscape is the SQLSTATE of PostgreSQL's like refusal.
const nonstandardEscape = "22P06"

// word returns the token at a place in upper case, if it is a word or a symbol; else "".
func (l *lowering) word(i int) string {
	if i < 0 || i >= len(l.tokens) || l.tokens[i].kind != word && l.tokens[i].kind != symbol {
		return ""
	}
	return strings.ToUpper(l.source(i, i))
}

// source returns the text from one token to another.
func (l *lowering) source(first, last int) string {
	return l.text[l.tokens[first].begin:l.tokens[last].end]
}

// is reports whether some words stand from a place on; | separates alternatives.
func (l *lowering) is(i int, words ...string) bool {
	for n, alternatives := range words {
		if i+n < 0 || i+n >= len(l.tokens) {
			return false
		}
		own, found := l.source(i+n, i+n), false
		for alternative := range strings.SplitSeq(alternatives, "|") {
			found = found || strings.EqualFold(own, alternative)
		}
		if !found {
			return false
		}
	}
	return true
}

// closing returns the place of the parenthesis that closes the one at i, or of the last token.
func (l *lowering) closing(i int) int {
	for j := i + 1; j < len(l.tokens); j++ {
		if l.tokens[j].depth == l.tokens[i].depth {
			return j
		}
	}
	return len(l.tokens) - 1
}

// identifier returns the name that a token is.
func (l *lowering) identifier(i int) string {
	s := l.source(i, i)
	if l.tokens[i].kind == quotedName && len(s) >= 2 {
		s = strings.ReplaceAll(s[1:len(s)-1], s[:1]+s[:1], s[:1])
	}
	return folded(s)
}

// maxChain bounds how many tokens lie on the way from a statement to any part of it. The grammar
// walks its tree recursively, and nothing recovers from the end of a stack.
const maxChain = 200_000

func (l *lowering) guard() error {
	type level struct {
		outer, chain int
		joins        bool // commas make the tree deeper
	}
	levels := []level{{}}
	for i, t := range l.tokens {
		for len(levels) <= t.depth {
			top := levels[len(levels)-1]
			levels = append(levels, level{outer: top.outer + top.chain, joins: top.joins && !l.is(i-2, "IN")})
		}
		levels = levels[:t.depth+1]
		top := &levels[t.depth]
		top.joins = top.joins || t.kind == word && l.is(i, "FROM|UPDATE|USING|UNION|EXCEPT|INTERSECT|TABLE")
		if top.chain++; l.text[t.begin] == ',' && !top.joins {
			top.chain = 0
		}
		if top.outer+top.chain > maxChain || t.depth > maxDepth {
			return tooComplex()
		}
	}
	return nil
}
