// Package unaccent is the extension unaccent, which removes diacritical marks.
package unaccent

import (
	"embed"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/cairndb/cairn/sql/extension"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/sql/types/functions"
	"github.com/cairndb/cairn/sql/types/pgdata"
	"github.com/cairndb/cairn/sql/types/textsearch"
)

//go:embed functions.tsv
var tables embed.FS

//go:embed install.sql
var script string

// template is the text search template.
const template textsearch.Template = 14600

func init() {
	textsearch.RegisterFilter(template, "unaccent", "Unaccent", unaccent)
	extension.Register(extension.Definition{
		Extension: types.Extension{
			Name: "unaccent", Versions: []string{"1.1"},
			Comment: "text search dictionary that removes accents",
			Script:  script, OIDs: []types.OIDRange{{First: 14600, Last: 14799}},
		},
		Tables: tables, Functions: defineUnaccent,
	})
}

// unaccentRules has a character and its replacement, which may be empty, on each line. They are the rules that
// PostgreSQL derives from the Unicode character database and from CLDR's transliteration of Latin to ASCII.
//
//go:embed rules.tsv
var unaccentRules string

var unaccented = sync.OnceValue(func() map[rune]string {
	replacements := map[rune]string{}
	for _, rule := range pgdata.Rows(unaccentRules) {
		c, _ := utf8.DecodeRuneInString(rule[0])
		replacements[c] = strings.Join(rule[1:], "")
	}
	return replacements
})

// unaccent removes the diacritical marks from a text, and reports whether there were any.
func unaccent(text string) (string, bool) {
	var b []byte
	replacements, copied := unaccented(), 0
	for i, c := range text {
		if c < utf8.RuneSelf {
			continue
		}
		if replacement, ok := replacements[c]; ok {
			b, copied = append(append(b, text[copied:i]...), replacement...), i+utf8.RuneLen(c)
		}
	}
	if copied == 0 {
		return text, false
	}
	return string(b) + text[copied:], true
}

func defineUnaccent(d functions.Definitions) {
	d.Scalar("unaccent(text)", func(_ *types.Context, a []types.Datum) (types.Datum, error) {
		text, _ := unaccent(a[0].S)
		return types.String(text), nil
	})
	d.Scalar("unaccent(regdictionary,text)", func(ctx *types.Context, a []types.Datum) (types.Datum, error) {
		dictionary, err := ctx.TextSearchDictionary(a[0])
		if err != nil {
			return types.DNull, err
		}
		if lexeme, outcome := dictionary.Lexize(a[1].S); outcome == textsearch.Known || outcome == textsearch.Filtered {
			return types.String(lexeme), nil
		}
		return a[1], nil
	})
}
