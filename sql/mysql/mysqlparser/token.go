package mysqlparser

import (
	"strings"

	"github.com/cairndb/cairn/sql/mysql/mysqltypes"
	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/parser/postgres"
	"github.com/cairndb/cairn/sql/pgerror"
)

// token is a lexical token, with as much detail as routing and rewriting need before the grammar runs.
type token struct {
	kind       tokenKind
	begin, end int
	depth      int // the number of enclosing parentheses; a parenthesis does not enclose itself
}

type tokenKind uint8

const (
	endOfText tokenKind = iota
	word                // a name, a keyword, or a number that is not plain digits
	number              // digits with an optional decimal point
	text                // a string
	quotedName
	variable
	symbol // one character, or an unterminated comment
)

const spaces = " \t\r\n\f\v"

// scanner splits a query string into tokens (chapter 11 of the MySQL manual). It scans the contents of /*! */ as SQL.
type scanner struct {
	text     string
	mode     mysqltypes.Mode
	position int
	inside   bool // within /*! */
}

var wordBytes = func() (table [256]bool) {
	for c := range table {
		table[c] = c >= 0x80 || c == '_' || c == '$' || (c >= '0' && c <= '9') || (c|0x20 >= 'a' && c|0x20 <= 'z')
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

// skipPast advances past the next occurrence of end, searching from the offset from.
func (s *scanner) skipPast(from int, end string) {
	if i := strings.Index(s.text[from:], end); i >= 0 {
		s.position = from + i + len(end)
	} else {
		s.position = len(s.text)
	}
}

// skipComment skips a comment or a delimiter of /*! */, and reports whether there was one.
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

// skipQuoted skips a quoted string or name, and reports whether it is terminated.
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
		case c == ' ' || (c >= '\t' && c <= '\r'):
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
		case strings.HasPrefix(s.text[begin:], "/*"):
			s.position = len(s.text)
		default:
			s.position++
		}
		return token{kind: kind, begin: begin, end: s.position}
	}
	return token{begin: s.position, end: s.position}
}

// number scans a token that begins with a digit. In MySQL, that may be a name.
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

// statement returns the tokens up to the next semicolon, and the offset at which the statement ends.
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
		tokens = append(tokens, t)
		if s.text[t.begin] == '(' {
			depth++
		}
	}
}

// Scan computes the literals and the fingerprint of a query string in MySQL's dialect, as postgres.Literals.Scan does
// for PostgreSQL's. The fingerprint begins with the prefix mark. A string that contains a backslash is not extracted as
// a literal, and if the query has parameters, no literals are extracted at all.
func Scan(l *postgres.Literals, mark, query string, mode mysqltypes.Mode) {
	l.Begin(mark)
	s := scanner{text: query, mode: mode}
	for t := s.next(); t.kind != endOfText; t = s.next() {
		if query[t.begin] == '$' || query[t.begin] == '?' {
			l.Begin(mark)
			break
		}
		isPlainString := query[t.begin] == '\'' && strings.IndexByte(query[t.begin:t.end], '\\') < 0
		hasPrefix := t.begin > 0 && wordBytes[query[t.begin-1]]
		if t.kind == number || (isPlainString && !hasPrefix) {
			l.Add(query, t.begin, t.end)
		}
	}
	l.End(query)
}

// refuseAmbiguousQuotes guards against SQL injection. A PostgreSQL driver that interpolates values into the query may
// assume that a backslash is an ordinary character, whereas in MySQL's dialect it is an escape. A value that contains
// \' could then break out of its string literal. So a query string is rejected if it is also well-formed under the
// driver's rules, but its literals end at different places.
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
		// This string is not ambiguous. Drivers never interpolate values in double quotes, and E'...' means that the
		// driver used backslash escapes.
		if query[t.begin] == '"' || (t.begin > 0 && query[t.begin-1] == 'E') {
			plain.position = escaping.position
			continue
		}
		if again := (scanner{text: query, position: t.begin}); !again.skipQuoted(false) ||
			(t.end < len(query) && wordBytes[query[t.end]]) {
			return nil
		}
		if escaping.position != t.end && differs < 0 {
			differs = t.begin
		}
	}
}

// nonstandardEscape is the SQLSTATE of PostgreSQL's corresponding error.
const nonstandardEscape = "22P06"

// word returns token i in upper case if it is a word or a symbol, and "" otherwise.
func (l *lowering) word(i int) string {
	if i < 0 || i >= len(l.tokens) || (l.tokens[i].kind != word && l.tokens[i].kind != symbol) {
		return ""
	}
	return strings.ToUpper(l.source(i, i))
}

// source returns the text from one token to another.
func (l *lowering) source(first, last int) string {
	return l.text[l.tokens[first].begin:l.tokens[last].end]
}

// is reports whether the tokens starting at index i match the given words. A | separates alternatives.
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

// closing returns the index of the parenthesis that closes the one at i, or of the last token if there is none.
func (l *lowering) closing(i int) int {
	for j := i + 1; j < len(l.tokens); j++ {
		if l.tokens[j].depth == l.tokens[i].depth {
			return j
		}
	}
	return len(l.tokens) - 1
}

// identifier returns token i as an unquoted, lower-case name.
func (l *lowering) identifier(i int) string {
	s := l.source(i, i)
	if l.tokens[i].kind == quotedName && len(s) >= 2 {
		s = strings.ReplaceAll(s[1:len(s)-1], s[:1]+s[:1], s[:1])
	}
	return folded(s)
}

// maxChain limits the depth of a statement's syntax tree, as estimated from its tokens: every token may add a level,
// until a comma starts a new list item. The limit is checked before parsing, because the grammar walks its tree
// recursively and Go cannot recover from a stack overflow.
const maxChain = 200_000

func (l *lowering) guard() error {
	type level struct {
		outer, chain int
		joins        bool // commas do not reset chain, because in a list such as FROM a, b, c each item adds a level
	}
	levels := []level{{}}
	for i, t := range l.tokens {
		for len(levels) <= t.depth {
			top := levels[len(levels)-1]
			levels = append(levels, level{outer: top.outer + top.chain, joins: top.joins && !l.is(i-2, "IN")})
		}
		levels = levels[:t.depth+1]
		top := &levels[t.depth]
		top.joins = top.joins || (t.kind == word && l.is(i, "FROM|UPDATE|USING|UNION|EXCEPT|INTERSECT|TABLE"))
		top.chain++
		if l.text[t.begin] == ',' && !top.joins {
			top.chain = 0
		}
		if top.outer+top.chain > maxChain || t.depth > maxDepth {
			return tooComplex()
		}
	}
	return nil
}
