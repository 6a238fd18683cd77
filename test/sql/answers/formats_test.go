package answers

import (
	"slices"
	"strings"
	"testing"
)

// numberFormats combines the digit patterns with each modifier before and after them.
func numberFormats() (formats []string) {
	for _, digits := range split(`9¦9999¦0000¦9909¦99999999D99¦999G999G999D99¦9,990.009¦.99¦999.¦9 999¦99V99¦9"é"9.9`) {
		for _, before := range split("¦FM¦S¦FMS¦MI¦PL¦SG¦L¦$¦B¦FMMI¦x ¦Fm") {
			for _, after := range split("¦S¦MI¦PL¦SG¦PR¦L¦TH¦th¦ %¦EEEE") {
				formats = append(formats, before+digits+after)
			}
		}
	}
	return append(formats, "RN", "rn", "FMRN", "")
}

var numberTexts = split("1,234.56¦12 500.00¦$1,234.5¦€12¦-12.345¦12-¦12.5-¦12 -¦+7¦7+¦<12>¦  12¦- 12¦1.234,56¦" +
	".5¦5.¦1st¦1e3¦123456789012¦0¦1é2.3¦a1b2¦¦ ¦-¦.¦1-2")

func TestNumberFormats(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		formats := numberFormats()
		for _, name := range []string{"numeric", "int4", "int8", "float4", "float8"} {
			c.compare("SELECT to_char($1::"+name+", $2)", 50**most, values[name], formats)
		}
		c.compare("SELECT to_number($1, $2)", 200**most, numberTexts, formats)
		c.compare("SELECT to_number(to_char($1::numeric, $2), $2)", 50**most, values["numeric"], formats)
	})
}

var timePatterns = strings.Fields(`HH HH12 HH24 MI SS MS US FF1 FF3 FF6 SSSS SSSSS AM pm A.M. Y,YYY YYYY YYY YY Y IYYY
	IYY IY I BC a.d. MONTH Month MON mon MM DAY Day Dy DDD IDDD DD D ID W WW IW CC J Q RM rm TZ tz TZH TZM OF Yyyy Dd`)

var timeTexts = split("¦0¦1¦07¦12¦13¦31¦60¦99¦366¦2024¦20240229¦2,024¦-5¦+05:30¦ 3¦3rd¦2460000¦pm¦B.C.¦feb¦February¦" +
	"Tue¦xii¦EST¦é¦99999999999")

func TestTimeFormats(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		modifiers, suffixes := split("¦FM¦TM¦FX"), split("¦TH¦th¦SP")
		separators := split(`¦ ¦  ¦-¦ / ¦"T"¦é`)
		const one, two = "$2::text || $3 || $4", "$2::text || $3 || $4 || $5"
		for _, name := range []string{"timestamp", "timestamptz", "interval"} {
			c.compare("SELECT to_char($1::"+name+", "+one+")", 100**most,
				values[name], modifiers, timePatterns, suffixes)
		}
		pair := [][]string{modifiers, timePatterns, separators, timePatterns}
		for _, parse := range []string{"SELECT to_timestamp(", "SELECT to_date("} {
			c.compare(parse+"$1, "+one+")", 100**most, timeTexts, modifiers, timePatterns, suffixes)
			c.compare(parse+"to_char($1::timestamptz, "+two+"), "+two+")", 100**most,
				slices.Concat([][]string{values["timestamptz"]}, pair)...)
			c.compare(parse+"$1::text || $6 || $7, "+two+")", 100**most,
				slices.Concat([][]string{timeTexts}, pair, [][]string{separators, timeTexts})...)
		}
	})
}

// TestHeadlines compares the excerpts for queries of two operators in documents that repeat a few words.
func TestHeadlines(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		phrases := split("¦cat ¦dog. ¦cat dog ¦the rat, ¦rat cat cat ¦and then a very long way off ¦dog-rat 12 ")
		operands, operators := split("cat¦dog¦rat¦!dog¦ca:*¦(rat <-> cat)¦cow"), split("&¦|¦<->¦<2>")
		options := split("¦MaxWords=4, MinWords=1¦MaxWords=7, MinWords=5¦MaxFragments=2, MaxWords=3, MinWords=1")
		c.compare(`SELECT ts_headline(concat($1::text, $2::text, $3::text, $4::text, $5::text),
			to_tsquery(concat($6::text, $7::text, $8::text, $9::text, $10::text)), $11)`, 100**most,
			phrases, phrases, phrases, phrases, phrases, operands, operators, operands, operators, operands, options)
	})
}

// TestModifiers applies each precision to the values of the types that have one.
func TestModifiers(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		largest := map[string][]string{
			"interval":  split("2562047788:00:54.775807¦-2562047788:00:54.775807¦2562047788:00:54.4"),
			"timestamp": split("294276-12-31 23:59:59.4¦1999-12-31 23:59:59.5"),
		}
		for _, name := range strings.Fields("time timetz timestamp timestamptz interval numeric") {
			for _, precision := range split("0¦1¦2¦5¦6") {
				c.compare("SELECT $1::"+name+"::"+name+"("+precision+")", *most, append(largest[name], values[name]...))
			}
		}
	})
}

// TestLargeFloats prints the floats whose shortest form can lie halfway to a neighbor.
func TestLargeFloats(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		for _, query := range []string{
			"SELECT 2 ^ i, (2 ^ i)::float4 FROM generate_series(20, 90) i",
			"SELECT (i || 'e' || e)::float4 FROM generate_series(1, 9999999, 7919) i, generate_series(0, 12) e",
			"SELECT (i || 'e' || e)::float8 FROM generate_series(1, 1e16, 7919000000003) i, generate_series(0, 12) e",
			"SELECT (i || 'e' || e)::float8 FROM generate_series(1, 1024) i, generate_series(15, 40) e",
		} {
			c.compare(query+" ORDER BY 1", 1)
		}
	})
}

func TestZoneAbbreviations(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		names := slices.Concat(c.rows(c.postgres, "SELECT abbrev FROM pg_timezone_abbrevs")...)
		c.compare("SELECT concat($1::text, ' ', $2::text)::timestamptz", 1000, split("2024-06-01¦2012-12-31"), names)
	})
}

// TestCaptures repeats groups whose rounds can divide a text in several ways.
func TestCaptures(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		c.compare("SELECT regexp_match($1, concat($2::text, $3::text, $4::text))", 1000,
			split("¦a¦aaa¦ab ab¦a/b/c"), split(`(a)¦(a+)¦(a*)¦(\w+ ?)¦([^/]*/?)¦(a|aa)¦((a)|b)`),
			split("*¦+¦?¦{0}¦+?¦*?"), split("¦$¦(b?)"))
	})
}
