package postgres

import (
	"bytes"
	"strings"
)

// Redactor removes the parts of a statement that can hold secrets: strings and comments, and the value of a role's or
// a database's default setting, which needs no quotes. The text need not be valid SQL. Set the exported fields, pass
// the tokens to Add through Normalizer.Divert, and call String.
type Redactor struct {
	Text string
	// MaxBytes is the length at which the result is cut, or 0.
	MaxBytes     int
	HidesNumbers bool

	out []byte
	end int // of the previous token
	// matched counts the parts of "ALTER ROLE … SET … TO" that the statement has had, or is -1 for another statement.
	matched int
}

// inValue is Redactor.matched within the value of a setting.
const inValue = 4

// Add processes the token Text[begin:end].
func (r *Redactor) Add(kind TokenKind, begin, end int) {
	token := r.Text[begin:end]
	isFull := r.MaxBytes > 0 && len(r.out) > r.MaxBytes
	isHidden := r.matched == inValue && token != ";"
	if token == "" || isFull || isHidden {
		return
	}
	if kind == String && bytes.HasSuffix(r.out, []byte("'?'")) { // It continues the string of the previous line.
		r.end = end
		return
	}
	if begin > r.end && len(r.out) > 0 {
		r.out = append(r.out, ' ')
	}
	r.end = end
	switch {
	case kind == String || isUnterminated(token):
		token = "'?'"
	case kind == Integer && r.HidesNumbers:
		token = "?"
	}
	r.out = append(r.out, token...)
	switch {
	case token == ";":
		r.matched = 0
	case r.matched == 0 && isOneOf(token, "alter"), r.matched == 1 && isOneOf(token, "role", "user", "database"),
		r.matched == 2 && isOneOf(token, "set"):
		r.matched++
	case r.matched == 1: // Only the first ALTER counts, because ALTER TABLE may alter a column that is named role.
		r.matched = -1
	case r.matched == 3 && (token == "=" || isOneOf(token, "to")):
		r.matched, r.out = inValue, append(r.out, " ?"...)
	}
}

// isUnterminated reports whether a token that is not a complete string begins like one, or like a quoted name that
// does not end.
func isUnterminated(token string) bool {
	at := strings.IndexAny(token, "'\"`")
	if token[0] == '$' {
		return strings.Contains(token[1:], "$")
	}
	return at >= 0 && (token[at] == '\'' || token[at] != token[len(token)-1])
}

func (r *Redactor) String() string {
	if r.MaxBytes > 0 && len(r.out) > r.MaxBytes {
		return strings.ToValidUTF8(string(r.out[:r.MaxBytes]), "") + "…"
	}
	return string(r.out)
}
