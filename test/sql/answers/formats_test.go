package answers

import (
	"fmt"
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
		compounds := split("¦cat ¦dog-rat ¦cat-dog-rat, ¦the-cat ¦rat-of-dog ¦dog-dog ¦a long way off ¦a.b/cat ")
		hyphenated := append(split("dog-rat"), operands...)
		for _, parse := range split("phraseto_tsquery¦plainto_tsquery¦websearch_to_tsquery") {
			c.compare(`SELECT ts_headline(concat($1::text, $2::text, $3::text, $4::text, $5::text), `+parse+
				`(concat($6::text, $7::text)), $8)`, 50**most,
				append(slices.Repeat([][]string{compounds}, 7), options)...)
		}
		c.compare(`SELECT ts_headline(concat($1::text, $2::text, $3::text), phraseto_tsquery(concat($1, $2)),
			concat('MaxFragments=3, ShortWord=0, MinWords=1, MaxWords=', $4::text))`, 100**most,
			append(split("cat cat ¦cat-cat-"), compounds...), append(split("rat "), compounds...), compounds,
			split("2¦3¦4¦5¦6"))
		c.compare(`SELECT ts_headline(concat($1::text, $2::text, $3::text, $4::text, $5::text),
			to_tsquery(concat($6::text, $7::text, $8::text, $9::text, $10::text)), $11)`, 100**most,
			compounds, compounds, compounds, compounds, compounds, hyphenated, operators,
			hyphenated, operators, operands, options)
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

// TestPOSIXZones converts the times around each change of some rules, in years on both sides of 1970.
func TestPOSIXZones(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		zones := split("EST5EDT,M3.2.0,M11.1.0¦CET-1CEST,M3.5.0,M10.5.0/3¦AEST-10AEDT,M10.1.0,M4.1.0/3¦AAA3BBB¦" +
			"AAA-2BBB-4:30,J60/0,J300/24¦AAA3BBB,59/-1,299/50¦AAA-1BBB0,M10.5.0,M3.5.0/1¦AAA-9BBB,J1/0,J200¦" +
			"AAA9BBB,J200,J365/23¦AAA5BBB,0/0,J365/25¦AAA5BBB,J0,J100¦AAA5BBB,J9,366¦AAA5BBB,J9/168,J99¦" +
			"AAA5BBB,J9/2,J9/3¦AAA-14BBB,J4/0,J361/23¦AAA12BBB,M1.2.3/99,M12.3.0¦EST5EDT¦Europe/London")
		years := split("4000-01-01 BC¦1900-01-01¦1969-06-01¦2024-01-01¦200000-01-01")
		// The hours of a year at which an expression changes.
		changes := func(expression string) string {
			return `SELECT t, x FROM (SELECT t, x, lag(x) OVER (ORDER BY t) AS before
				FROM generate_series($1::timestamp - interval '2 days', $1::timestamp + interval '1 year', '1 hour') t,
				LATERAL (SELECT ` + expression + `) e (x)) s WHERE x IS DISTINCT FROM before ORDER BY t`
		}
		c.compare(changes("timezone($2::text, timezone('UTC', t)) - t"), 1000, years, zones)
		c.compare(changes("timezone('UTC', timezone($2::text, t)) - t"), 1000, years, zones)
		c.execute("SET DateStyle = SQL")
		for _, zone := range zones[:4] {
			c.execute("SET TimeZone = '" + zone + "'")
			c.compare(changes(`concat(to_char(t::timestamptz, 'TZ OF'), extract(timezone FROM t::timestamptz),
				split_part(t::timestamptz::text, ' ', 3))`)+" -- "+zone, 1000, years)
		}
	})
}

// TestScientificFormats rounds ties, and numbers that carry into another digit.
func TestScientificFormats(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		for _, name := range strings.Fields("numeric int2 int4 int8 float4 float8") {
			c.compare("SELECT to_char($1::"+name+", $2)", 1000, split("0¦25¦95¦-995¦1125¦1135¦9999¦999999¦-2147483648"),
				split("9EEEE¦9.9EEEE¦9.99EEEE¦99.999999999999EEEE"))
		}
	})
}

// TestPowersOfTwo prints the floats that are closer to one neighbor than to the other, and their small multiples.
func TestPowersOfTwo(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		factors := split("1¦-1¦3¦5¦7¦9¦11¦1023")
		c.compare("SELECT ($1 * 2::float8 ^ i)::float4 FROM generate_series(-149, 117) i ORDER BY i", 9, factors)
		c.compare("SELECT $1 * 2::float8 ^ i FROM generate_series(-1074, 1013) i ORDER BY i", 9, factors)
	})
}

// TestNearOne takes logarithms and powers of numbers near 1, whose series have terms that end in a tie.
func TestNearOne(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		var near []string
		for zeros := range 40 {
			for _, digits := range split("1¦3¦5¦25¦123456789") {
				near = append(near, "1."+strings.Repeat("0", zeros)+digits, "0."+strings.Repeat("9", zeros)+digits)
			}
		}
		others := split("2¦10¦0.5¦-0.5¦1.5¦-3¦1000¦12345.678¦1e9¦1e12¦0.001¦0.25¦11.5¦1e30")
		for _, e := range split("ln(a)¦log(a)¦exp(a - 1)¦sqrt(a)") {
			c.compare("SELECT "+e+" FROM (SELECT $1::numeric) v (a)", len(near), near)
		}
		for _, e := range split("a ^ b¦b ^ a¦log(a, b)¦log(b, a)") {
			query := "SELECT " + e + " FROM (SELECT $1::numeric, $2::numeric) v (a, b)"
			c.compare(query, 50**most, near, others)
			c.compare(query, 50**most, others, others)
		}
	})
}

// TestMarkedProductNumbers uses numbers with and without the mark of a corrected check digit.
func TestMarkedProductNumbers(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		bodies := split("978-0-393-04002-¦0-393-04002-¦1436-452¦977-1436-452-00-¦M-1234-5678-¦979-0-1234-5678-¦" +
			"22035648348¦400638133393¦979-10-90636-07-")
		for _, weak := range split("false¦true") {
			c.execute("SELECT isn_weak(" + weak + ")")
			for _, name := range strings.Fields("ean13 isbn isbn13 issn issn13 ismn ismn13 upc") {
				c.compare("SELECT n, is_valid(n), make_valid(n), n = make_valid(n), n::ean13 "+
					"FROM (SELECT concat($1::text, $2::text, $3::text)::"+name+") v (n) -- "+weak, 1000,
					bodies, strings.Split("0123456789X?", ""), split("¦!¦ !¦-!¦! ¦!!"))
			}
		}
	})
}

// TestDateStyles prints times in each style, in zones whose abbreviations are letters or numbers.
func TestDateStyles(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		zones := split("UTC¦Europe/Berlin¦America/Sao_Paulo¦Asia/Colombo¦3¦-4.5¦<+04>-4¦EST5EDT")
		for _, choice := range combinations("", 100, [][]string{split("ISO¦SQL¦Postgres¦German"), zones}) {
			c.execute(fmt.Sprintf("SET DateStyle = %s; SET TimeZone = '%s'", choice[0], choice[1]))
			c.compare("SELECT $1::timestamptz -- "+strings.Join(choice, " "), *most, values["timestamptz"])
		}
	})
}

// TestIntervalFields reads a bare number, whose unit can depend on the fields of the type, in each way.
func TestIntervalFields(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		for i, fields := range split("year¦month¦day¦hour¦minute¦day to hour¦hour to minute¦second(1)") {
			c.execute(fmt.Sprintf(`CREATE DOMAIN d%d AS interval %s;
				CREATE FUNCTION f%[1]d(x text) RETURNS text LANGUAGE plpgsql AS $$
				DECLARE v interval %[2]s := x; BEGIN RETURN v; END $$`, i, fields))
			for _, use := range []string{"'5'::d%d", "'{5}'::d%d[]", "'{5}'::text::d%d[]", "f%d('5')"} {
				c.compare("SELECT "+fmt.Sprintf(use, i)+" -- "+fields, 1)
			}
			c.execute(fmt.Sprintf("CREATE TABLE t%d (k d%[1]d[] DEFAULT '{5}')", i))
			c.compare(fmt.Sprintf("INSERT INTO t%d DEFAULT VALUES RETURNING k", i), 1)
			c.compare("SELECT * FROM xmltable('/r' PASSING '<r><a>5</a></r>' COLUMNS a interval "+fields+")", 1)
		}
	})
}
