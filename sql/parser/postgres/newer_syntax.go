package postgres

import (
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/pgerror"
)

// newerSyntax describes the syntax of PostgreSQL 18 that the grammar, which is that of 17, rejects. A pattern matches
// the statement's tokens, which are separated by spaces. The character ▶ precedes the one at which the grammar failed.
var newerSyntax = []struct {
	pattern       *regexp.Regexp
	feature, hint string
}{
	{
		regexp.MustCompile(`generated always as \( … \) ▶(virtual|not|null|check|constraint|collate|,|\)|;|$)`),
		"a virtual generated column", "Declare the column as STORED.",
	},
	{regexp.MustCompile(`▶without overlaps`), "WITHOUT OVERLAPS", "Use an exclusion constraint."},
	{regexp.MustCompile(`(foreign key|references .*) \( .*, period ▶`), "a foreign key with PERIOD", ""},
	{regexp.MustCompile(`^(create|alter) .*▶(not )?enforced`), "[NOT] ENFORCED", ""},
	{
		regexp.MustCompile(`^(create|alter) .*(add|constraint \S+|\(|,) ▶not null [^,)]`),
		"a not-null constraint with NOT VALID or NO INHERIT", "Use a check constraint.",
	},
	{
		regexp.MustCompile(`(not null|alter constraint \S+) ▶(no )?inherit`),
		"[NO] INHERIT for a not-null constraint", "",
	},
	{regexp.MustCompile(`returning ▶with \(`), "RETURNING WITH", "Refer to the rows as old and new."},
	{regexp.MustCompile(`^(vacuum|analy[sz]e) .*▶only`), "ONLY in VACUUM or ANALYZE", ""},
	{regexp.MustCompile(`^alter default privileges .* on ▶large`), "a default privilege on large objects", ""},
}

// nameNewerSyntax returns error 0A000 in place of a syntax error that valid syntax of PostgreSQL 18 has caused.
func nameNewerSyntax(text string, err error) error {
	e, _ := err.(*pgerror.Error)
	if e == nil || e.Position == 0 || !strings.HasPrefix(e.Message, "syntax error") {
		return err
	}
	outline := outlineAt(text, int(e.Position))
	for _, s := range newerSyntax {
		if s.pattern.MatchString(outline) {
			refusal := pgerror.Unsupported(s.feature).WithPosition(e.Position)
			refusal.Hint = s.hint
			return refusal
		}
	}
	return err
}

// outlineAt returns a statement up to shortly after a position, in the form that newerSyntax matches. The content of
// parentheses that end before the position is replaced by an ellipsis.
func outlineAt(text string, position int) string {
	offset := 0
	for range position - 1 {
		_, size := utf8.DecodeRuneInString(text[offset:])
		offset += size
	}
	tokens, _ := Tokens(text) // Text that cannot be scanned matches nothing.
	var before, after []string
	var open []int
	for _, t := range tokens {
		if t.Kind != Word && t.Kind != Symbol {
			t.Text = "_"
		}
		switch {
		case t.Start >= offset && len(after) < 3:
			after = append(after, t.Text)
		case t.Start >= offset:
		case t.Text == ";":
			before, open = nil, nil
		case t.Text == "(":
			before, open = append(before, t.Text), append(open, len(before)+1)
		case t.Text == ")" && len(open) > 0:
			before, open = append(before[:open[len(open)-1]], "… )"), open[:len(open)-1]
		default:
			before = append(before, t.Text)
		}
	}
	return strings.Join(before, " ") + " ▶" + strings.Join(after, " ")
}

// parseNotNulls parses text with the table constraint "NOT NULL a", which pg_dump 18 writes for inherited columns. It
// shows the grammar "UNIQUE (a)", which has the same length. If that does not help, it returns the given error.
func parseNotNulls(c *converter, failure error) (*pg.ParseResult, error) {
	tokens, _ := Tokens(c.text) // Text that cannot be scanned has no such constraint.
	is := func(i int, words ...string) bool {
		return i >= 0 && i < len(tokens) && tokens[i].Kind != QuotedName && slices.Contains(words, tokens[i].Text)
	}
	text := []byte(c.text)
	var found []int
	for i := 1; i+2 < len(tokens); i++ {
		first := i
		if is(i-2, "constraint") {
			first = i - 2
		}
		name := tokens[i+2]
		beginsConstraint := is(i, "not") && is(i+1, "null") && is(first-1, "(", ",", "add")
		namesColumn := name.Start > tokens[i+1].End && (name.Kind == Word || name.Kind == QuotedName)
		if beginsConstraint && namesColumn && (i+3 == len(tokens) || is(i+3, ",", ")", ";")) {
			replacement := "UNIQUE (" + c.text[name.Start:name.End] + ")"
			copy(text[tokens[i].Start:name.End], replacement+strings.Repeat(" ", name.End-tokens[i].Start))
			found = append(found, tokens[first].Start)
		}
	}
	if found == nil {
		return nil, failure
	}
	tree, err := parseTree(string(text))
	if err != nil {
		return nil, failure
	}
	c.notNulls = found
	return tree, nil
}
