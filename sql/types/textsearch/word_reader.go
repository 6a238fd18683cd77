package textsearch

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/pgerror"
	"github.com/cairndb/cairn/sql/types/ctype"
)

func itoa(n int) string { return strconv.Itoa(n) }

// wordReader reads the words of the text forms of vectors and queries.
type wordReader struct {
	text string
	at   int
	// If query is set, operators end a word. If web is set, single quotes and backslashes are ordinary characters, and
	// a double quote ends a word.
	query, web bool
}

func (r *wordReader) syntaxError() error {
	what := "tsvector"
	if r.query {
		what = "tsquery"
	}
	return pgerror.Newf(pgerror.Syntax, "syntax error in %s: \"%s\"", what, r.text)
}

func isOperator(c byte) bool { return strings.IndexByte("!&|()<", c) >= 0 }

func (r *wordReader) space() {
	r.at = len(r.text) - len(strings.TrimLeftFunc(r.text[r.at:], ctype.Libc.IsSpace))
}

func (r *wordReader) atSpace() bool {
	c, _ := utf8.DecodeRuneInString(r.text[r.at:])
	return ctype.Libc.IsSpace(c)
}

// word reads the next word, which may be quoted. It returns false at the end of the input.
func (r *wordReader) word() (string, bool, error) {
	r.space()
	if r.at == len(r.text) {
		return "", false, nil
	}
	if r.query && isOperator(r.text[r.at]) {
		return "", false, r.syntaxError()
	}
	var b strings.Builder
	if quoted := r.text[r.at] == '\'' && !r.web; quoted {
		r.at++
		if err := r.quoted(&b); err != nil {
			return "", false, err
		}
	} else if err := r.plain(&b); err != nil {
		return "", false, err
	}
	if b.Len() == 0 {
		return "", false, r.syntaxError()
	}
	return b.String(), true, nil
}

func (r *wordReader) quoted(b *strings.Builder) error {
	for ; r.at < len(r.text); r.at++ {
		switch c := r.text[r.at]; c {
		case '\'':
			r.at++
			if r.at == len(r.text) || r.text[r.at] != '\'' {
				return nil
			}
			b.WriteByte(c)
		case '\\':
			if err := r.escaped(b); err != nil {
				return err
			}
		default:
			b.WriteByte(c)
		}
	}
	return r.syntaxError()
}

// escaped reads the character after a backslash.
func (r *wordReader) escaped(b *strings.Builder) error {
	r.at++
	if r.at == len(r.text) {
		return pgerror.Newf(pgerror.Syntax, "there is no escaped character: \"%s\"", r.text)
	}
	b.WriteByte(r.text[r.at])
	return nil
}

func (r *wordReader) plain(b *strings.Builder) error {
	for start := r.at; r.at < len(r.text); r.at++ {
		switch c := r.text[r.at]; {
		case c == '\\' && !r.web:
			if err := r.escaped(b); err != nil {
				return err
			}
		case r.atSpace(), c == ':' && r.at > start, r.query && isOperator(c), r.web && c == '"':
			return nil
		default:
			b.WriteByte(c)
		}
	}
	return nil
}

// positions reads the list of positions after a colon.
func (r *wordReader) positions() ([]Position, error) {
	var positions []Position
	for {
		r.at++
		start := r.at
		for r.at < len(r.text) && isDigit(r.text[r.at]) {
			r.at++
		}
		if r.at == start {
			return nil, r.syntaxError()
		}
		at, err := strconv.Atoi(r.text[start:r.at])
		if err != nil {
			at = maxPosition
		}
		if at == 0 {
			return nil, pgerror.Newf(pgerror.Syntax, "wrong position info in tsvector: \"%s\"", r.text)
		}
		weight := 0
		for ; r.at < len(r.text) && !r.atSpace() && r.text[r.at] != ','; r.at++ {
			letter := strings.IndexByte("dcbaDCBA*", r.text[r.at])
			switch {
			case isDigit(r.text[r.at]):
				continue
			case letter < 0 || weight > 0:
				return nil, r.syntaxError()
			case letter == 8:
				weight = 3
			default:
				weight = letter & 3
			}
		}
		positions = append(positions, NewPosition(at, weight))
		if r.at == len(r.text) || r.text[r.at] != ',' {
			return positions, nil
		}
	}
}
