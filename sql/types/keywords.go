package types

import (
	_ "embed"
	"strings"

	"github.com/cairndb/cairn/sql/types/ascii"
	"github.com/cairndb/cairn/sql/types/pgdata"
)

// keywordData is the result of pg_get_keywords() in PostgreSQL 17.
//
//go:embed pgdata/keywords.tsv
var keywordData string

// Keyword is a keyword of PostgreSQL's grammar.
type Keyword struct {
	Word string
	// Category is U (unreserved), C (unreserved, not a function or type), T
	// (reserved, may be a function or type) or R (reserved).
	Category    string
	BareLabel   bool // it can be a column label without AS
	Description string
	LabelNote   string
}

// Keywords lists all keywords. It must not be modified.
var Keywords = readKeywords()

// quotedWords are the keywords that must be quoted when used as names.
var quotedWords = func() map[string]bool {
	words := map[string]bool{}
	for _, k := range Keywords {
		if k.Category != "U" {
			words[k.Word] = true
		}
	}
	return words
}()

func readKeywords() []Keyword {
	var all []Keyword
	for _, c := range pgdata.Rows(keywordData) {
		all = append(all, Keyword{
			Word: c[0], Category: c[1], BareLabel: c[2] == "t", Description: c[3], LabelNote: c[4],
		})
	}
	return all
}

// QuoteIdentifier returns a name as an SQL identifier, quoted only if necessary.
func QuoteIdentifier(name string) string {
	plain := name != "" && !ascii.IsDigit(name[0])
	for i := 0; i < len(name) && plain; i++ {
		c := name[i]
		plain = c == '_' || (c >= 'a' && c <= 'z') || ascii.IsDigit(c)
	}
	if plain && !quotedWords[name] {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}
