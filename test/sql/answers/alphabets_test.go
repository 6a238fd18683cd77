package answers

import (
	"cmp"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
	"golang.org/x/text/language"

	"github.com/cairndb/cairn/test/harness/tier"
)

// refusedLocales are the locales for whose alphabets Cairn has no table.
const refusedLocales = `as blo bn bo br chr de-AT-u-co-phonebk dsb fa-AF ff-Adlm fy gu hsb kk-Arab km kn ku lkt or ps si
	smn ta te tk ug uz-Latn wo yi yue`

// changedLocales has the characters that the CLDR 23 of Cairn's library places otherwise than current versions of ICU.
// Words that have one of them are not compared. docs/reference/locales.md has the same list.
var changedLocales = map[string]string{
	"ar":      "ءآأؤإئةى",
	"ccp":     "\U00011133\U00011134",
	"cv":      "ӑӐӗӖӳӲ",
	"et":      "wW",
	"haw":     "ʻbcdz",
	"ka":      strings.ToUpper("აბგდევზთიკლმნოპჟრსტუფქღყშჩცძწჭხჯჰ"),
	"kok":     "ऽ",
	"lv":      "āĀēĒīĪūŪyY",
	"ml":      "\u0d57",
	"mr":      "ऽ",
	"mt":      "ĊĠĦŻ",
	"my":      "ဿ\u103b\u103c\u103d\u103e",
	"pa":      "\u0a4d",
	"th":      "ฯๆ\u0e4c",
	"uz-Cyrl": "ўЎ",
	"zh":      "aAbcz彷疑",
}

// TestAlphabets sorts words of each language under each of PostgreSQL's ICU locales, and with each named order.
func TestAlphabets(t *testing.T) {
	tier.Long(t)
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		alphabets := readAlphabets(c)
		all := slices.Concat(c.rows(c.postgres,
			"SELECT colllocale FROM pg_collation WHERE collname LIKE '%-x-icu' ORDER BY 1")...)
		all = append(all, strings.Fields(`de-u-co-phonebk de-AT-u-co-phonebk de-CH-u-co-phonebk fi-u-co-standard
			sv-u-co-standard ln-u-co-phonetic fr-CA-u-kb-false fr-CA-u-kn th-u-ka-noignore nb-u-kf-upper`)...)
		for _, locale := range all {
			c.compareAlphabet(locale, alphabets)
		}
	})
}

func readAlphabets(c *comparison) map[string]string {
	text, err := os.ReadFile("testdata/alphabets.txt")
	c.must(err)
	alphabets := map[string]string{}
	for line := range strings.Lines(string(text)) {
		names, letters, _ := strings.Cut(line, ":")
		for name := range strings.FieldsSeq(names) {
			if line[0] != '#' {
				alphabets[name] = letters
			}
		}
	}
	return alphabets
}

// wordsOf returns words that show the place of each letter, its capital, and the treatment of accents, punctuation and
// Latin letters.
func wordsOf(letters []string, without string) []string {
	letters = slices.DeleteFunc(letters, func(s string) bool { return strings.ContainsAny(s, without) })
	words := strings.Fields("1 a A b z ab a-c ad cote côte coté côté")
	for _, letter := range letters {
		words = append(words, letter, strings.ToUpper(letter), letter+letters[0], letter+letters[len(letters)-1])
	}
	slices.Sort(words)
	return slices.DeleteFunc(slices.Compact(words), func(s string) bool { return strings.ContainsAny(s, without) })
}

func (c *comparison) compareAlphabet(locale string, alphabets map[string]string) {
	base, _, _ := strings.Cut(locale, "-")
	script, _ := language.Make(locale).Script()
	names := []string{locale, base + "-" + script.String(), base}
	lookUp := func(in map[string]string) string { return cmp.Or(in[names[0]], in[names[1]], in[names[2]]) }

	create := "CREATE COLLATION swept (provider = icu, locale = '" + locale + "')"
	isRefused := func(name string) bool { return slices.Contains(strings.Fields(refusedLocales), name) }
	if slices.ContainsFunc(names, isRefused) {
		if got := c.ask(c.cairn, create, [][]string{nil})[0]; got.code != "0A000" {
			c.t.Fatalf("%s is not refused: %s", locale, got)
		}
		return
	}
	c.execute(create)
	defer c.execute("DROP COLLATION swept")
	letters := cmp.Or(lookUp(alphabets), "a b c d e f g h i j k l m n o p q r s t u v w x y z")
	words := [][]string{{strings.Join(wordsOf(strings.Fields(letters), lookUp(changedLocales)), " ")}}
	sorted := func(conn *pgconn.PgConn, collation string) answer {
		return c.ask(conn, `SELECT w FROM string_to_table($1, ' ') w ORDER BY w COLLATE "`+collation+`"`, words)[0]
	}
	c.queries++
	c.calls++
	want, got := sorted(c.postgres, "swept"), sorted(c.cairn, "swept")
	if got != want || got.code != "" {
		c.t.Errorf("%s: %s reverses %q", locale, got.code, reversals(want, got))
	}
	// A predefined collation may be missing or refused, but must not have another order.
	predefined := sorted(c.cairn, locale+"-x-icu")
	if predefined != got && predefined.code != "0A000" && predefined.code != "42704" {
		c.t.Errorf("%s-x-icu: %s reverses %q", locale, predefined.code, reversals(got, predefined))
	}
}

// reversals returns the neighbors in got that want has in the opposite order.
func reversals(want, got answer) (pairs []string) {
	wanted, words := strings.Split(want.text, "|"), strings.Split(got.text, "|")
	for i := 1; i < len(words); i++ {
		if slices.Index(wanted, words[i-1]) > slices.Index(wanted, words[i]) {
			pairs = append(pairs, words[i]+" < "+words[i-1])
		}
	}
	return pairs
}
