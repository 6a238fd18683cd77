package postgres

import (
	"strings"

	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/parser"
	"github.com/cairndb/cairn/sql/types"
)

// TokenKind is the lexical class of a Token.
type TokenKind uint8

// The kinds of tokens. A Word is a keyword or an unquoted identifier. A Symbol is an operator, a punctuation mark, or a
// literal that is neither an integer nor a character string.
const (
	Symbol TokenKind = iota
	Word
	QuotedName
	Integer
	String
	Parameter
)

// Token is a token of SQL text.
type Token struct {
	Kind TokenKind
	// Start and End are byte offsets.
	Start, End int
	// Text is the identifier of a Word or QuotedName, which is folded to lower case unless it is quoted. For other
	// tokens it is the text as written.
	Text string
}

// Tokens splits text into tokens by PostgreSQL's lexical rules, and drops the comments. It returns error 42601 with a
// position for text such as an unterminated string.
func Tokens(text string) ([]Token, error) {
	if err := guardLexer(text); err != nil {
		return nil, err
	}
	scanned, err := withoutComments(text, pg.Scan)
	if err != nil {
		return nil, syntaxError(text, err)
	}
	tokens := make([]Token, 0, len(scanned.Tokens))
	for i, s := range scanned.Tokens {
		t := Token{Start: int(s.Start), End: int(s.End)}
		if t.End <= t.Start || t.End > len(text) { // The scanner reports no end for U&'…' and U&"…".
			t.End = len(text)
			if i+1 < len(scanned.Tokens) {
				t.End = int(scanned.Tokens[i+1].Start)
			}
		}
		t.Text = text[t.Start:t.End]
		switch {
		case s.Token == pg.Token_IDENT && t.Text[0] == '"':
			t.Kind, t.Text = QuotedName, types.TruncateName(strings.ReplaceAll(t.Text[1:len(t.Text)-1], `""`, `"`))
		case s.Token == pg.Token_IDENT, s.KeywordKind != pg.KeywordKind_NO_KEYWORD:
			t.Kind, t.Text = Word, types.TruncateName(strings.Map(lowerASCII, t.Text))
		case s.Token == pg.Token_ICONST:
			t.Kind = Integer
		case s.Token == pg.Token_SCONST, s.Token == pg.Token_USCONST:
			t.Kind = String
		case s.Token == pg.Token_PARAM:
			t.Kind = Parameter
		}
		tokens = append(tokens, t)
	}
	return tokens, nil
}

func lowerASCII(r rune) rune {
	if r >= 'A' && r <= 'Z' {
		return r + 'a' - 'A'
	}
	return r
}

// StringValue returns the value of a String token, with its quotes and escapes removed.
func (t Token) StringValue() (string, error) {
	if inner := strings.Trim(t.Text, "'"); len(inner) == len(t.Text)-2 && t.Text[0] == '\'' &&
		!strings.Contains(inner, "'") {
		return inner, nil
	}
	statements, err := Parse("SELECT " + t.Text)
	if err != nil {
		return "", err
	}
	return statements[0].AST.(*parser.Select).Targets[0].Expression.(*parser.Constant).Text, nil
}

// BeginsWith reports whether the first token of a text, which need not be valid, is one of some lower-case keywords.
func BeginsWith(text string, keywords ...string) bool {
	s := scanner{text: text}
	return s.next() != tokenEnd && isOneOf(text[s.at:s.pos], keywords...)
}

// AnyBeginsWith is BeginsWith for the start of text and for whatever follows each semicolon.
func AnyBeginsWith(text string, keywords ...string) bool {
	if !strings.Contains(text, ";") {
		return BeginsWith(text, keywords...)
	}
	isFirst := true
	for s := (scanner{text: text}); s.next() != tokenEnd; isFirst = text[s.at:s.pos] == ";" {
		if isFirst && isOneOf(text[s.at:s.pos], keywords...) {
			return true
		}
	}
	return false
}

// longNames returns the identifiers of a valid statement that are too long, except for those with Unicode escapes.
func longNames(text string) (names []string) {
	const maxNameBytes = 63
	for s := (scanner{text: text}); s.next() != tokenEnd; {
		name := text[s.at:s.pos]
		switch {
		case len(name) <= maxNameBytes:
			continue
		case name[0] == '"':
			name = strings.ReplaceAll(name[1:len(name)-1], `""`, `"`)
		case name[0] >= 'A' && isNameByte(name[1]): // Otherwise it is a number or a string.
			name = strings.Map(lowerASCII, name)
		default:
			continue
		}
		if len(name) > maxNameBytes {
			names = append(names, name)
		}
	}
	return names
}
