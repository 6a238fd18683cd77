package postgres

import (
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/parser"
)

func TestLiterals(t *testing.T) {
	for text, want := range map[string]string{
		"select 1":                       "select <i>",
		"select -1, 2147483647":          "select -<i>, <i>",
		"select 2147483649":              "select <b>",
		"select 1.5, .5, 5., t.1":        "select <d>, <d>, <d>, t<d>",
		"select a1, b$2, é3 from t4":     "select a1, b$2, é3 from t4",
		"select 'a', 'it''s', 'é', ''":   "select <s>, <q>, <s>, <s>",
		`select "a'1""2", 3`:             `select "a'1""2", <i>`,
		"select 1 -- 2 '\n, 3":           "select <i> -- 2 '\n, <i>",
		"select 1 /* 2 /* 3 ' */ 4 */,5": "select <i> /* 2 /* 3 ' */ 4 */,<i>",
		"select date'2024-01-01'":        "select date<s>",
		"select 6-5, 6/5":                "select <i>-<i>, <i>/<i>",

		// A token that the scanner does not handle leaves the whole query string unchanged.
		"select 1, E'a'":                 "",
		"select 1, U&'a'":                "",
		"select 1, x'1f', b'0'":          "",
		"select 1, $$a$$":                "",
		"select 1, $1":                   "",
		"select 1, 1e5":                  "",
		"select 1, 0x1f, 1_000":          "",
		"select 1, 1a":                   "",
		"select 1, 1..2":                 "",
		"select 1, 2147483648":           "",
		"select 1, 99999999999999999999": "",
		"select 1, 'a":                   "",
		"select 1, '\xff'":               "",
	} {
		if want == "" {
			want = text
		}
		var l Literals
		l.Scan(text)
		got := string(l.Fingerprint)
		for _, kind := range []LiteralKind{
			IntegerLiteral, BigintLiteral, DecimalLiteral, StringLiteral, QuotingLiteral,
		} {
			got = strings.ReplaceAll(got, "\x00"+string(kind), "<"+string(kind)+">")
		}
		if got != want {
			t.Errorf("%s: %s instead of %s", text, got, want)
		}
		if want == text && len(l.List) > 0 {
			t.Errorf("%s: literals %v", text, l.List)
		}
	}
}

// TestFindLiteral checks that the constants of the syntax tree are matched with their literals.
func TestFindLiteral(t *testing.T) {
	for text, want := range map[string][]string{
		"select 1, -2, - 3, - -4, 5000000000, -1.50": {"1", "-2", "-3", "", "5000000000", "-1.50"},
		"select 'a', 'it''s', 'one'\n'two', null":    {"a", "it's", "", ""},
		"select true, 1 - 1, a-1":                    {"", "1", "1", "1"},
	} {
		list, err := Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		var l Literals
		l.Scan(text)
		var got []string
		add := func(e parser.Expression) {
			k, ok := e.(*parser.Constant)
			if !ok {
				return
			}
			i, negative := l.Find(text, k)
			if i < 0 {
				got = append(got, "")
				return
			}
			sign := ""
			if negative {
				sign = "-"
			}
			got = append(got, sign+l.List[i].Text(text))
		}
		for _, target := range list[0].AST.(*parser.Select).Targets {
			if b, ok := target.Expression.(*parser.Binary); ok {
				add(b.Left)
				add(b.Right)
			}
			add(target.Expression)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %q instead of %q", text, got, want)
		}
	}
}

// FuzzLiterals checks that queries with the same fingerprint have the same tokens: replacing a literal by another of
// its kind changes only that constant.
func FuzzLiterals(f *testing.F) {
	for _, text := range []string{
		"select 1, 'a' from t where k = -5 -- 6\n and b <> 'x''y'", "select 1.5.5 + .5e1, \"a\"",
		"insert into t values (1, 'a'\n'b')", "select a-1/*2*/-3",
	} {
		f.Add(text)
	}
	others := map[LiteralKind]string{
		IntegerLiteral: "77", BigintLiteral: "7777777777", DecimalLiteral: "7.5", StringLiteral: "'77 -- /* $$'",
		QuotingLiteral: "'7''7'",
	}
	f.Fuzz(func(t *testing.T, text string) {
		list, err := Parse(text)
		if err != nil {
			return
		}
		var l, m Literals
		l.Scan(text)
		var changed strings.Builder
		end := 0
		for _, k := range l.List {
			other := others[k.Kind]
			if text[k.Begin] == '.' {
				other = ".75" // A digit would become part of the preceding word in "select.5".
			}
			changed.WriteString(text[end:k.Begin] + other)
			end = k.End
		}
		changed.WriteString(text[end:])
		m.Scan(changed.String())
		if string(l.Fingerprint) != string(m.Fingerprint) || len(l.List) != len(m.List) {
			t.Fatalf("%q and %q have other shapes", text, changed.String())
		}
		again, err := Parse(changed.String())
		if err == nil && len(list) != len(again) {
			t.Fatalf("%q has %d statements, %q has %d", text, len(list), changed.String(), len(again))
		}
	})
}

func BenchmarkLiterals(b *testing.B) {
	text := "UPDATE pgbench_accounts SET abalance = abalance + -2532 WHERE aid = 573842;"
	var l Literals
	b.ReportAllocs()
	for b.Loop() {
		l.Scan(text)
	}
}
