package regex

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/types/limit"
)

func TestMatch(t *testing.T) {
	for _, c := range []struct{ pattern, text, want string }{
		{`b+`, "abbc", "[1 3]"},
		{`(b)(b)?(x)?`, "abbc", "[1 3 1 2 2 3 -1 -1]"},
		{`(a|ab)(c|bcd)(d*)`, "abcd", "[0 4 0 2 2 3 3 4]"},
		{`(a+?)(a*)`, "aaa", "[0 1 0 1 1 1]"},
		{`(a*)(a+?)`, "aaa", "[0 3 0 2 2 3]"},
		{`x*?`, "xx", "[0 0]"},
		{`(.)\1`, "abccd", "[2 4 2 3]"},
		{`(a*)b\1`, "aabaa", "[0 5 0 2]"},
		{`(a*)b\1c`, "aabac", "[1 5 1 2]"},
		{`((a)|b)*`, "ab", "[0 2 1 2 -1 -1]"},
		{`a(?=b)`, "acab", "[2 3]"},
		{`a(?!b)`, "abac", "[2 3]"},
		{`(?<=b)a`, "aba", "[2 3]"},
		{`(?<!b)a`, "baa", "[2 3]"},
		{`\mfoo\M`, "xfoo foo", "[5 8]"},
		{`(?i)(É)x`, "éX", "[0 3 0 2]"},
		{`^a$`, "b\na", ""},
		{`(?n)^a$`, "b\na", "[2 3]"},
		{`[^[:alpha:]\d-]+`, "ab-1,;x", "[4 6]"},
		{`(?x) a b # both`, "ab", "[0 2]"},
		{`***=a.b`, "axb a.b", "[4 7]"},
		{`(ab){2}`, "ababab", "[0 4 2 4]"},
		{`(?:a|b)*?c`, "abc", "[0 3]"},
		{`^(?:a*){1,1}?(.*)$`, "aab", "[0 3 0 3]"},
		{`(b)(.*)?(c)`, "bc", "[0 2 0 1 1 1 1 2]"},
		{`(\d?){1,3}`, "12", "[0 2 2 2]"},
		{`a?(?:ab)?(b*)`, "ab", "[0 2 2 2]"},
		{`()`, "a", "[0 0 0 0]"},
		{`a|`, "b", "[0 0]"},
		{`\x41\u0042\103`, "ABC", "[0 3]"},
	} {
		e, err := Compile(limit.None, c.pattern, Options{})
		if err != nil {
			t.Errorf("%s: %v", c.pattern, err)
			continue
		}
		found, err := e.Match(limit.None, c.text, 0)
		got := fmt.Sprint(found)
		if found == nil {
			got = ""
		}
		if err != nil || got != c.want {
			t.Errorf("%q in %q: got %s, %v, want %s", c.pattern, c.text, got, err, c.want)
		}
		if matches, err := e.Matches(limit.None, c.text); err != nil || matches != (c.want != "") {
			t.Errorf("%q in %q: Matches is %t, %v", c.pattern, c.text, matches, err)
		}
	}
}

func TestMalformed(t *testing.T) {
	for pattern, want := range map[string]string{
		`(`: "parentheses () not balanced", `a)`: "parentheses () not balanced", `[a`: "brackets [] not balanced",
		`*`: "quantifier operand invalid", `a**`: "quantifier operand invalid", `a{2,1}`: "invalid repetition count(s)",
		`a{1`: "braces {} not balanced", `\`: `invalid escape \ sequence`, `\1`: "invalid backreference number",
		`(\1)`: "invalid backreference number", `[[:x:]]`: "invalid character class",
		`[b-a]`: "invalid character range", `(?z)a`: "invalid embedded option",
		`((a{255}){255}){255}`: "regular expression is too complex",
	} {
		if _, err := Compile(limit.None, pattern, Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", pattern, err, want)
		}
	}
}

// FuzzMatch compares the automaton with the NFA, and checks that groups lie within the match.
func FuzzMatch(f *testing.F) {
	for _, pattern := range []string{`(a|b)*?c\1`, `(?<=a)[^b-d[:digit:]]{1,3}`, `(?i)\mx|y\M$`, `((a)|b)*(c?)+`} {
		f.Add(pattern, "abcabc xy")
	}
	f.Fuzz(func(t *testing.T, pattern, text string) {
		if len(pattern) > 100 || len(text) > 100 {
			return
		}
		e, err := Compile(limit.None, pattern, Options{})
		if err != nil {
			return
		}
		found, err := e.simulate(limit.None, text, 0)
		if err != nil {
			return
		}
		if got, ok := newAutomaton(e).matches(text); ok && got != (found != nil) {
			t.Fatalf("%q in %q: got %v", pattern, text, found)
		}
		for _, bound := range found {
			if bound != -1 && ((bound < found[0] && !e.references) || bound > len(text)) {
				t.Fatalf("%q in %q: got %v", pattern, text, found)
			}
		}
	})
}
