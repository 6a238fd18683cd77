package hstore

import (
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
)

// AppendText appends the text form, such as "a"=>"1", "b"=>NULL.
func (s Store) AppendText(b []byte) []byte {
	for i, p := range s {
		if i > 0 {
			b = append(b, ", "...)
		}
		b = append(appendQuoted(b, p.Key), "=>"...)
		if p.Null {
			b = append(b, "NULL"...)
		} else {
			b = appendQuoted(b, p.Value)
		}
	}
	return b
}

func appendQuoted(b []byte, s string) []byte {
	b = append(b, '"')
	for i := range len(s) {
		if s[i] == '"' || s[i] == '\\' {
			b = append(b, '\\')
		}
		b = append(b, s[i])
	}
	return append(b, '"')
}

// Parse reads the text form. A syntax error has the SQLSTATE 42601, as in PostgreSQL 16.
func Parse(text string) (Store, error) {
	r := &reader{text: text}
	var pairs []Pair
	for r.skipSpace(); r.at < len(text); r.skipSpace() {
		p, err := r.pair()
		if err != nil {
			return nil, err
		}
		pairs = append(pairs, p)
		if r.skipSpace(); r.at < len(text) && !r.accept(',') {
			return nil, r.unexpected()
		}
	}
	return New(pairs), nil
}

type reader struct {
	text string
	at   int
}

func isSpace(c byte) bool { return c == ' ' || (c >= '\t' && c <= '\r') }

func (r *reader) skipSpace() {
	for r.at < len(r.text) && isSpace(r.text[r.at]) {
		r.at++
	}
}

func (r *reader) accept(c byte) bool {
	if r.at == len(r.text) || r.text[r.at] != c {
		return false
	}
	r.at++
	return true
}

func (r *reader) unexpected() error {
	if r.at == len(r.text) {
		return pgerror.New(pgerror.Syntax, "syntax error in hstore: unexpected end of string")
	}
	c, _ := utf8.DecodeRuneInString(r.text[r.at:])
	return pgerror.Newf(pgerror.Syntax, `syntax error in hstore, near "%c" at position %d`, c, r.at)
}

func (r *reader) pair() (p Pair, err error) {
	if r.text[r.at] == '=' {
		return p, r.unexpected()
	}
	if p.Key, err = r.word('='); err != nil {
		return p, err
	}
	if r.skipSpace(); !r.accept('=') || !r.accept('>') {
		return p, r.unexpected()
	}
	if r.skipSpace(); r.at == len(r.text) {
		return p, r.unexpected()
	}
	quoted := r.text[r.at] == '"'
	if p.Value, err = r.word(','); !quoted && strings.EqualFold(p.Value, "null") {
		p.Value, p.Null = "", true
	}
	return p, err
}

// word reads a quoted string, or a bare one that ends before white space or, after its first character, before end.
func (r *reader) word(end byte) (string, error) {
	var word []byte
	quoted := r.accept('"')
	for ; r.at < len(r.text); r.at++ {
		switch c := r.text[r.at]; {
		case quoted && r.accept('"'), !quoted && (isSpace(c) || (c == end && len(word) > 0)):
			return string(word), nil
		case r.accept('\\') && r.at == len(r.text):
			return "", r.unexpected()
		}
		word = append(word, r.text[r.at])
	}
	if quoted {
		return "", r.unexpected()
	}
	return string(word), nil
}
