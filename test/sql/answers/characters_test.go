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

// TestCaseInContext converts the case of each character beside letters, digits and accents, under the languages for
// which ICU has special rules.
func TestCaseInContext(t *testing.T) {
	blocks := stableCharacters()
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		contexts := split("§¦§aB¦a§B¦1§b¦a§1b¦1§1b¦I§\u0301¦§\u0307\u0300¦§\u0328\u0301¦ΑΣ§¦§Σ¦§j¦ά§¦§ι")
		pieces := split("¦ ¦a¦I¦i¦j¦1¦_¦'¦.¦:¦,¦ά¦ι¦υ¦ή¦Σ¦\u0301¦\u0307¦\u0328¦ไทย¦日本")
		for _, language := range strings.Fields("en lt tr nl el hy") {
			for _, function := range strings.Fields("lower upper initcap") {
				c.compare("SELECT "+function+`(concat($1::text, $2::text, $3::text, $4::text) COLLATE "`+language+
					`-x-icu")`, 50**most, pieces, pieces, pieces, pieces)
				for _, context := range contexts {
					c.compare("SELECT c, "+function+"(replace('"+context+`', '§', c) COLLATE "`+language+`-x-icu")`+
						" FROM string_to_table($1, NULL) c", len(blocks), blocks)
				}
			}
		}
	})
}
