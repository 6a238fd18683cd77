package answers

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/tier"
)

// callsQuery lists a template, the function's name, the argument types, the result type and the volatility of each call
// whose result depends only on its arguments and on settings.
const callsQuery = `
	WITH functions AS (
		SELECT p.*, (SELECT string_agg(typname, ' ' ORDER BY n)
			FROM unnest(proargtypes::oid[]) WITH ORDINALITY a (type, n) JOIN pg_type t ON t.oid = type) AS types,
			prorettype::regtype::text AS result
		FROM pg_proc p WHERE provolatile <> 'v' AND pronargs > 0 AND prokind = 'f'
			AND pronamespace::regnamespace::text IN ('pg_catalog', 'public')
			AND (provolatile = 'i' OR proname !~ '^(pg_|has_|to_reg|current_|txid_|row_security)|to_xml'))
	SELECT quote_ident(proname) || '(' || repeat('§, ', pronargs - 1)
		|| CASE WHEN provariadic IN (0, '"any"'::regtype) THEN '' ELSE 'VARIADIC ' END || '§)', proname::text, types,
		result, provolatile::text FROM functions
	UNION SELECT CASE oprkind WHEN 'b' THEN '§ ' ELSE '' END || oprname || ' §', proname, types, result,
		provolatile::text FROM pg_operator JOIN functions f ON f.oid = oprcode
	UNION SELECT '§::"' || t.typname || '"', '', s.typname, t.typname,
		coalesce((SELECT provolatile::text FROM pg_proc WHERE oid = castfunc), 's')
	FROM pg_cast JOIN pg_type s ON s.oid = castsource JOIN pg_type t ON t.oid = casttarget WHERE t.typname !~ '^reg'
	ORDER BY 2, 3, 1`

// instances replace the polymorphic types.
var instances = []map[string]string{
	{"anyelement": "int4", "anyarray": "_int4", "anyrange": "int4range", "anymultirange": "int4multirange"},
	{"anyelement": "numeric", "anyarray": "_numeric", "anyrange": "numrange", "anymultirange": "nummultirange"},
	{"anyelement": "text", "anyarray": "_text", "anyenum": "mood", "record": "pair"},
}

var polymorphic = strings.NewReplacer("anycompatiblearray", "anyarray", "anycompatible", "anyelement",
	"anynonarray", "anyelement", "any ", "anyelement ")

// concrete returns the lists of types with values that a list of declared types can stand for.
func concrete(declared string) (lists [][]string) {
	for _, instance := range instances {
		list := strings.Fields(polymorphic.Replace(declared + " "))
		for i, name := range list {
			list[i] = cmp.Or(instance[name], name)
		}
		if !slices.ContainsFunc(list, func(name string) bool { return values[name] == nil }) {
			lists = append(lists, list)
		}
	}
	return slices.CompactFunc(lists, slices.Equal)
}

// localized matches the types whose functions may depend on the locale.
var localized = regexp.MustCompile(`text|char|name|json|pair|ts[vq]|ltree|hstore`)

func domainsOf(function string, types []string) (domains [][]string) {
	position := 0
	for _, name := range types {
		domain := values[name]
		if function == "repeat" && name == "int4" { // PostgreSQL takes seconds to repeat an empty string.
			domain = split(smallIntegers)
		}
		if slices.Equal(domain, texts) {
			position++
			for pattern, vocabulary := range vocabularies {
				if regexp.MustCompile("^(" + pattern + ")$").MatchString(fmt.Sprint(function, " ", position)) {
					domain = vocabulary
				}
			}
		}
		domains = append(domains, append(slices.Clip(domain), null))
	}
	return domains
}

// locales begins with the most common one, in which all functions are compared.
// It lacks C, in which Cairn has its own rules; see docs/reference/differences.md.
var locales = []string{
	" TEMPLATE template0 LOCALE 'en_US.UTF-8'",
	" TEMPLATE template0 ICU_LOCALE 'en-US' LOCALE_PROVIDER icu LOCALE 'en_US.UTF-8'",
	" TEMPLATE template0 LOCALE 'C.UTF-8' LOCALE_PROVIDER builtin",
}

var columns = strings.Fields("a b c d e f g h")

// filled returns a template of callsQuery with its first arguments.
func filled(template string, arguments []string) string {
	for _, argument := range arguments {
		template = strings.Replace(template, "§", argument, 1)
	}
	return template
}

// withParameters fills a template with parameters of the given types.
func withParameters(template string, types []string) string {
	var parameters []string
	for i, name := range types {
		parameters = append(parameters, fmt.Sprintf("$%d::%q", i+1, name))
	}
	return filled(template, parameters)
}

// rowsOf returns the query for an expression, which may return a set.
func rowsOf(expression string) string { return "SELECT " + expression + " LIMIT 9" }

func TestFunctions(t *testing.T) {
	tier.Long(t)
	inLocales(t, locales, func(c *comparison, isFirst bool) {
		for _, call := range c.rows(c.postgres, callsQuery) {
			for _, types := range concrete(call[2]) {
				if isFirst || slices.ContainsFunc(types, localized.MatchString) {
					c.compare(rowsOf(withParameters(call[0], types)), *most, domainsOf(call[1], types)...)
				}
			}
		}
	})
}

// aggregatesQuery is like callsQuery for the aggregates that need no WITHIN GROUP.
const aggregatesQuery = `
	SELECT quote_ident(proname) || '(' || repeat('§, ', pronargs - 1) || '§)', proname::text,
		(SELECT string_agg(typname, ' ' ORDER BY n)
		FROM unnest(proargtypes::oid[]) WITH ORDINALITY a (type, n) JOIN pg_type t ON t.oid = type)
	FROM pg_proc JOIN pg_aggregate ON aggfnoid = oid WHERE aggkind = 'n' AND pronargs > 0 ORDER BY 2, 3`

// TestAggregates gives each aggregate three rows, in a group and in a moving frame.
func TestAggregates(t *testing.T) {
	tier.Long(t)
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		for _, call := range c.rows(c.postgres, aggregatesQuery) {
			for _, types := range concrete(call[2]) {
				arguments := strings.Repeat(", §", len(types))
				rows := withParameters(fmt.Sprintf("(1%s), (2%[1]s), (3%[1]s)", arguments), slices.Repeat(types, 3))
				from := " FROM (VALUES " + rows + ") v (i, " + strings.Join(columns[:len(types)], ", ") + ")"
				aggregate, domains := filled(call[0], columns), slices.Repeat(domainsOf(call[1], types), 3)
				c.compare("SELECT "+aggregate+from, 2**most, domains...)
				c.compare("SELECT "+aggregate+" OVER (ORDER BY i ROWS 1 PRECEDING)"+from, *most, domains...)
			}
		}
	})
}

// TestInput gives each type its values with one character removed, added or replaced.
func TestInput(t *testing.T) {
	tier.Long(t)
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		for _, name := range slices.Sorted(maps.Keys(values)) {
			var inputs []string
			for _, value := range values[name] {
				inputs = append(inputs, neighbors(value)...)
			}
			c.compare(fmt.Sprintf("SELECT $1::%q", name), 10**most, inputs)
		}
	})
}

func neighbors(value string) (found []string) {
	characters := []rune(value)
	for i := range len(characters) + 1 {
		before, from := string(characters[:i]), string(characters[i:])
		after := string(characters[min(i+1, len(characters)):])
		found = append(found, before, before+after)
		for _, r := range " \t\u00a009-+.,:/_\"'\\()[]{}exé" {
			found = append(found, before+string(r)+from, before+string(r)+after)
		}
	}
	return found
}
