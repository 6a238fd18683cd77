package postgres

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	pg "github.com/pganalyze/pg_query_go/v6"

	"github.com/cairndb/cairn/sql/pgerror"
)

// TestScannerAgreesWithTheLexer checks on random texts that the scanner begins a token wherever PostgreSQL's lexer
// does, and that it takes neither more nor less for comments.
func TestScannerAgreesWithTheLexer(t *testing.T) {
	parts := strings.Split(`1|0|0x|e|E|a|é|_|.|.|$|$|$a$|$$|'|'|'|"|\|+|-|--|/*|*/|/|*|:|,|(|&|union| | |`+"\n", "|")
	random, scanned := rand.New(rand.NewPCG(1, 0)), 0
	for range 100_000 {
		text := ""
		for range 1 + random.IntN(9) {
			text += parts[random.IntN(len(parts))]
		}
		lexed, err := withoutComments(text, pg.Scan)
		if err != nil {
			continue
		}
		scanned++
		var starts []int32
		for s := (scanner{text: text}); s.next() != tokenEnd; {
			starts = append(starts, int32(s.at))
		}
		for _, token := range lexed.Tokens {
			if !slices.Contains(starts, token.Start) {
				t.Fatalf("%q: the scanner has no token at %d", text, token.Start)
			}
		}
		// A comment between the parts of a string is what the library gets wrong.
		if plain, err := pg.Scan(text); err == nil && !strings.Contains(text, "\n") {
			want := slices.DeleteFunc(plain.Tokens, func(token *pg.ScanToken) bool {
				return token.Token == pg.Token_SQL_COMMENT || token.Token == pg.Token_C_COMMENT
			})
			isSame := func(a, b *pg.ScanToken) bool { return a.Start == b.Start && a.End == b.End }
			if !slices.EqualFunc(lexed.Tokens, want, isSame) {
				t.Fatalf("%q: without comments, it has the tokens %v instead of %v", text, lexed.Tokens, want)
			}
		}
	}
	if scanned < 10_000 {
		t.Errorf("only %d texts were valid", scanned)
	}
}

func TestCommentsAreSpaces(t *testing.T) {
	for text, want := range map[string]string{
		"SELECT 1 NOT /* c */ IN (2) ORDER BY 1 NULLS -- c\n FIRST": "",
		"SELECT 'a' -- c\n 'b', E'a' -- c\n '\\''":                  "",
		"SELECT " + strings.Repeat("--\n", 300_000) + "1":           "",
		"SELECT 'a' /* c */\n 'b'":                                  pgerror.Syntax,
		"SELECT 1 /* a */ /* b":                                     pgerror.Syntax,
		strings.Repeat("SELECT $1union ", 60_000) + "SELECT":        pgerror.StatementTooComplex,
	} {
		if _, err := Parse(text); (err != nil) != (want != "") || (err != nil && pgerror.Code(err) != want) {
			t.Errorf("%.60q: got %v, want %q", text, err, want)
		}
	}
	_, err := Parse("SELECT /* ééé */ FROM FROM")
	if e, ok := err.(*pgerror.Error); !ok || e.Position != 23 {
		t.Errorf("got %#v, want the position 23", err)
	}
}
