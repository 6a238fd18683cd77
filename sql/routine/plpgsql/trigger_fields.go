package plpgsql

import (
	"strings"

	"github.com/cairndb/cairn/sql/parser/postgres"
)

// TriggerFields returns the names of the fields of OLD and NEW that the body of a trigger function may read or assign.
// ok is false if it may use either row as a whole other than by returning it, or may return some other row.
func TriggerFields(body string) (names []string, ok bool) {
	const mostBytes = 64 << 10 // The memory of the tokens is not charged.
	if len(body) > mostBytes {
		return nil, false
	}
	tokens, err := postgres.Tokens(body)
	if err != nil {
		return nil, false
	}
	tokens = append(tokens, make([]postgres.Token, 2)...)
	isName := func(t postgres.Token) bool { return t.Kind == postgres.Word || t.Kind == postgres.QuotedName }
	isRow := func(t postgres.Token) bool { return isName(t) && (t.Text == "old" || t.Text == "new") }
	for i := 0; i < len(tokens)-2; i++ {
		t, second, third := tokens[i], tokens[i+1], tokens[i+2]
		switch {
		case t.Kind == postgres.Word && t.Text == "return":
			returnsNull := second.Kind == postgres.Word && second.Text == "null"
			if third.Text != ";" || (!isRow(second) && !returnsNull) {
				return nil, false
			}
			i++
		case isRow(t) && second.Text == "." && isName(third):
			names = append(names, third.Text)
		case isRow(t), t.Kind == postgres.Symbol && strings.HasPrefix(strings.ToLower(t.Text), `u&"`):
			return nil, false
		case t.Kind == postgres.String && !strings.ContainsAny(t.Text[:1], "eE$") && strings.Contains(t.Text, `\`):
			return nil, false // Where this string ends depends on standard_conforming_strings.
		}
	}
	return names, true
}
