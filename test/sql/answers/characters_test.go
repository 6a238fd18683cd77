package answers

import (
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/unicode/rangetable"
)

// stableCharacters returns blocks of the characters before the ideographs on which the versions of Unicode in current
// libraries agree.
func stableCharacters() (blocks []string) {
	const reclassified = "\u019b\u0264\u0295\u0f82\u0f83\u10fc"
	var all []rune
	rangetable.Visit(rangetable.Assigned("9.0.0"), func(r rune) {
		if r > 0 && r < 0x3400 && !strings.ContainsRune(reclassified, r) {
			all = append(all, r)
		}
	})
	for block := range slices.Chunk(all, 64) {
		blocks = append(blocks, string(block))
	}
	return blocks
}

// TestCharacters checks that everything that classifies characters does so as PostgreSQL does.
func TestCharacters(t *testing.T) {
	expressions := []string{
		`c ~ '\m'`, "upper(c)", "lower(c)", "c ~* ('***=' || upper(c))", "upper(c) ~* ('***=' || c)",
		"c ILIKE upper(c) ESCAPE ''", "show_trgm(c)", "to_tsvector('simple', c || 'a' || c || 'b')",
		"pg_input_is_valid('a' || c || 'b', 'tsquery')", "pg_input_is_valid(c, 'ltree')",
		`to_jsonb(c) @@ '$ like_regex "\\w"'`, `JSON_VALUE(to_jsonb(c), '$ like_regex "\\w"' RETURNING bool)`,
	}
	const classes = "alpha alnum digit upper lower space blank punct graph print cntrl xdigit word"
	for class := range strings.FieldsSeq(classes) {
		expressions = append(expressions, "c ~ '[[:"+class+":]]'")
	}
	blocks := stableCharacters()
	inLocales(t, locales, func(c *comparison, _ bool) {
		for _, e := range expressions {
			c.compare("SELECT "+e+" FROM string_to_table($1, NULL) c", len(blocks), blocks)
		}
	})
}
