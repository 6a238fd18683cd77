package textsearch

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cairndb/cairn/sql/types/limit"
)

// TestTokens compares with the output of PostgreSQL's default parser, written as the token type's number and the text.
func TestTokens(t *testing.T) {
	const text = `Foo-bar2 a.b@x.org http://x.com:80/a?b=c <b class="x">é-a</b> ` +
		`&amp; -1.5 1.2.3 2e-5 /usr/lib x_y <script>if a</script> 12-34 +7 -1.2.3 v1.0`
	const want = `15:Foo-bar2¦11:Foo¦12:-¦9:bar2¦12: ¦4:a.b@x.org¦12: ¦14:http://¦5:x.com:80/a?b=c¦6:x.com:80¦` +
		`18:/a?b=c¦12: ¦13:<b class="x">¦17:é-a¦10:é¦12:-¦11:a¦13:</b>¦12: ¦23:&amp;¦12: ¦20:-1.5¦` +
		`12: ¦8:1.2.3¦12: ¦7:2e-5¦12: ¦19:/usr/lib¦12: ¦1:x¦12:_¦1:y¦12: ¦13:<script>¦` +
		`12:if a¦13:</script>¦12: ¦22:12¦21:-34¦12: ¦21:+7¦12: ¦12:-¦8:1.2.3¦12: ¦19:v1.0`
	var got []string
	z := NewTokenizer(text)
	for token, ok := z.Next(); ok; token, ok = z.Next() {
		got = append(got, fmt.Sprintf("%d:%s", token.Type, token.Text))
	}
	if s := strings.Join(got, "¦"); s != want {
		t.Errorf("tokens\n%s, want\n%s", s, want)
	}
}

// TestLongTexts uses input that would take quadratic time if the scan for each token ran to the end.
func TestLongTexts(t *testing.T) {
	for _, piece := range []string{"a_", "a.", "a-", "<!--", "1_a", "a@", "<a '", "&a"} {
		z := NewTokenizer(strings.Repeat(piece, 1<<17))
		for _, ok := z.Next(); ok; _, ok = z.Next() {
		}
	}
}

// FuzzTokens checks that the tokens, apart from repeated parts, concatenate to the input.
func FuzzTokens(f *testing.F) {
	for _, text := range []string{
		"the cat-fish's 1.5e3", "http://a.org/b?c <x y='\\'z'>", "a@b.cd/e ../f ~/g", "<style><!-- -->", "é́-1a--b",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var all strings.Builder
		z := NewTokenizer(text)
		for token, ok := z.Next(); ok; token, ok = z.Next() {
			switch token.Type {
			case Host, URLPath:
				if strings.HasSuffix(all.String(), token.Text) || strings.Contains(all.String(), token.Text+"/") {
					continue // part of a URL
				}
			case HyphenatedAsciiWord, HyphenatedWord, HyphenatedNumberWord:
				continue
			}
			all.WriteString(token.Text)
		}
		if all.String() != text {
			t.Errorf("the tokens of %q are %q", text, all.String())
		}
	})
}

// FuzzVector checks that vectors survive a round trip through the text and binary forms.
func FuzzVector(f *testing.F) {
	for _, text := range []string{"a 'b c':3 d\\ e:4b,2", "a:1,1A,99999*", "'\\\\x''y'", "a:0", "'", ":a::1"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		v, err := ParseVector(text)
		if err != nil || strings.IndexByte(text, 0) >= 0 {
			return
		}
		again, err := ParseVector(v.String())
		if err != nil || again.Encode() != v.Encode() {
			t.Errorf("%q is written as %q, which is read as %q: %v", text, v, again, err)
		}
		if again, err = ReadVector(v.Encode()); err != nil || again.String() != v.String() {
			t.Errorf("the binary form of %q is read as %q: %v", v, again, err)
		}
		if found, _ := ReadVector(text); found != nil {
			found.SortKey()
		}
	})
}

// FuzzQuery is like FuzzVector for queries, in each syntax.
func FuzzQuery(f *testing.F) {
	for _, text := range []string{
		"a & !(b | 'c d':*AB) <3> e", "\"a b\" or -c", "the & of", "a <-> (the <-> b)", "((((",
		"\x00\x00\x00\x01\x01\x00\x00a\x00",
	} {
		f.Add(text)
	}
	english := Configurations[4]
	f.Fuzz(func(t *testing.T, text string) {
		if q, err := ReadQuery(text); err == nil {
			_ = q.String() + QuerySortKey(q.Encode())
		}
		if strings.IndexByte(text, 0) >= 0 {
			return
		}
		for _, c := range []*Configuration{nil, english} {
			for syntax := OperatorSyntax; syntax <= WebSyntax; syntax++ {
				if c == nil && syntax != OperatorSyntax {
					break // The other syntaxes always have a configuration.
				}
				q, _, err := ParseQuery(limit.None, c, syntax, text)
				if err != nil || q == nil {
					continue
				}
				again, _, err := ParseQuery(limit.None, nil, OperatorSyntax, q.String())
				if err != nil || again.Encode() != q.Encode() {
					t.Errorf("%q is written as %q, which is read as %q: %v", text, q, again, err)
				}
				if again, err = ReadQuery(q.Encode()); err != nil || again.String() != q.String() {
					t.Errorf("the binary form of %q is read as %q: %v", q, again, err)
				}
				if _, err := Headline(limit.None, english, text, q, ""); err != nil {
					t.Error(err)
				}
			}
		}
	})
}
