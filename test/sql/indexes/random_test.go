//go:build integration

// Package indexes tests the index access methods on a whole server. Its oracle is a table without the index.
package indexes

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/pgwire"
	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/sql/types"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

var rounds = flag.Int("rounds", 2, "how many times each table is changed and queried")

// generators defines the functions that produce random values. They favor values that are equal, empty or extreme.
const generators = `
CREATE EXTENSION bloom; CREATE EXTENSION isn;
CREATE EXTENSION btree_gin; CREATE EXTENSION btree_gist; CREATE EXTENSION pg_trgm; CREATE EXTENSION hstore;
CREATE EXTENSION ltree; CREATE EXTENSION cube; CREATE EXTENSION vector; CREATE EXTENSION citext;
CREATE SCHEMA ints; CREATE EXTENSION intarray SCHEMA ints;
CREATE TYPE textrange AS RANGE (subtype = text);
CREATE FUNCTION n(below int) RETURNS int RETURN floor(random() * below);
CREATE FUNCTION pick(VARIADIC a text[]) RETURNS text RETURN a[1 + n(cardinality(a))];
CREATE FUNCTION word() RETURNS text
    RETURN pick('a', 'ab', 'abc', 'abcd', 'Bcd', 'cat', 'Cats', 'scatter', 'ſcat', 'οδός', 'ΟΔΌΣ', 'x1', 'w' || n(30));
CREATE FUNCTION words(most int, between_ text) RETURNS text
    RETURN (SELECT coalesce(string_agg(word(), between_), '') FROM generate_series(1, n(most + 1)));
CREATE FUNCTION number() RETURNS float8 RETURN CASE n(12)
    WHEN 0 THEN (random() - 0.5) * 10 ^ (n(60) - 30) WHEN 1 THEN n(5) + 1e-7 WHEN 2 THEN n(2000) - 1000
        ELSE n(40) - 20 END;
CREATE FUNCTION extreme() RETURNS float8
    RETURN CASE n(40) WHEN 0 THEN pick('Infinity', '-Infinity', 'NaN', '-0')::float8 ELSE number() END;
CREATE FUNCTION ints() RETURNS int[] RETURN ARRAY(SELECT nullif(n(25), 0) FROM generate_series(1, n(5)));
CREATE FUNCTION scalar() RETURNS text RETURN pick('1', '1.0', '2', '0', 'null', 'true', '"a"', '"b"', '"1"', '""',
    '"\n"');
CREATE FUNCTION document(depth int) RETURNS jsonb LANGUAGE plpgsql AS $$ BEGIN
    CASE WHEN depth = 0 OR n(5) = 0 THEN RETURN scalar();
    WHEN n(3) = 0 THEN RETURN (SELECT coalesce(jsonb_agg(document(depth - 1)), '[]') FROM generate_series(1, n(3)));
    ELSE RETURN (SELECT coalesce(jsonb_object_agg(pick('a', 'b', 'c', '', E'\n'), document(depth - 1)), '{}')
        FROM generate_series(1, n(4)));
    END CASE; END $$;
CREATE FUNCTION steps() RETURNS text RETURN pick('.a', '.b', '.a.b', '[*].a', '.c[*]', '.a[0]', '.*', '.**', '',
    '.a.size()');
CREATE FUNCTION test(start text) RETURNS text RETURN start || steps() || pick(' == ', ' == ', ' != ') || scalar();
CREATE FUNCTION tests(start text) RETURNS text RETURN pick(test(start), test(start) || pick(' && ', ' || ') ||
    test(start),
    '!(' || test(start) || ')', 'exists(' || start || steps() || ' ? (' || test('@') || '))');
`

// scenario is an index on a column v, with the conditions that should use it.
type scenario struct {
	column, index string
	// value is an expression for a random value.
	value string
	// In conditions and orders, {} stands for a random value, and {expression} for the text that an expression returns.
	conditions, orders []string
}

// each returns a condition for each of some operators, which are separated by spaces.
func each(operators, operand string) (conditions []string) {
	for _, operator := range strings.Fields(operators) {
		conditions = append(conditions, "v "+operator+" "+operand)
	}
	return conditions
}

func with(conditions []string, more ...string) []string { return append(conditions, more...) }

func randomRange(kind, bound string) string {
	return fmt.Sprintf(`(SELECT %s(CASE WHEN n(15) > 0 THEN least(a, b) END, CASE WHEN n(15) > 0 THEN greatest(a, b)
		END,
		pick('[]', '[)', '(]', '()')) FROM (SELECT %s AS a, %[2]s AS b, g OFFSET 0) s)`, kind, bound)
}

const (
	comparisons   = "= < <= > >="
	rangeTests    = "&& @> <@ = << >> &< &> -|-"
	positionTests = "<< >> <<| |>>"
	areaTests     = positionTests + " && @> <@ ~= &< &> &<| |&>"
	randomPoint   = "point(number(), number())"
	randomBox     = "box(" + randomPoint + ", " + randomPoint + ")"
	someGeometry  = "{figure(spot(), spot(), spot())}::geometry"
	someGeography = "{figure(place(), place(), place())}::geography"
	randomNetwork = `pick(format('10.%s.%s.%s/%s', n(2), 128 * n(2), n(4), 6 + n(27)), format('::%s/%s', n(9),
		120 + n(9)),
		'255.255.255.255/' || n(33))::inet`
	randomPath = `(SELECT coalesce(string_agg(pick('a', 'ab', 'a_b', 'a-b', 'B'), '.'), '')
		FROM generate_series(g * 0 + 1, n(4)))`
	treePattern = `{pick('a', '*', 'ab.B', 'a|B', '!a', 'a*', 'b@') || pick('', '.*', '.*.B', '.a%.*',
		'.B{0,2}.a')}::lquery`
	treeSearch   = `{pick('a', 'a & B', 'ab | B', '!a & B', 'a*', 'b@', 'b%')}::ltxtquery`
	randomText   = `words(4, pick(' ', '', '-'))`
	likePattern  = `{pick('', '%', '_') || word() || pick('', '%', ' %', '\ ', '%' || word(), ' ' || word() || '%')}`
	regexPattern = `{pick('', '^', '\m', '(?i)') || word() || pick('', '$', '+', '?', '*d', '.c', '|cat', '(s| )a',
		'[st]')}`
)

var (
	jsonConditions = with(each("@>", "{}"), "v @> {document(1)}", "{document(1)}::jsonb <@ v",
		"v ? {pick('a', '', '1')}",
		"v ?| ARRAY[{pick('a', 'b')}, 'x', NULL]", "v ?& ARRAY[{pick('a', 'b')}, 'c', NULL]",
		"v @@ {pick('', 'strict ') || tests('$')}::jsonpath", "v @? {'$' || steps() || ' ? (' || tests('@') || ')'}")
	trigramConditions = with(each("= % %> %>>", "{}"), "v LIKE "+likePattern, "v ILIKE "+likePattern,
		"v ~ "+regexPattern, "v ~* "+regexPattern, "v LIKE ANY (ARRAY["+likePattern+", "+likePattern+"])", "{} <% v")
	queryConditions = []string{
		`v @@ {pick('', '!') || word() || pick('', ':*', ':A') || pick(' & ', ' | ', ' <-> ', ' & !') ||
			word()}::tsquery`,
	}
	hstoreConditions = with(each("@>", "{}"), "v ? {word()}", "v ?| ARRAY[{word()}, {word()}]",
		"v ?& ARRAY[{word()}, {word()}]")
	geometryConditions = with(each(positionTests+" && &&& ~ @ ~= &< &> &<| |&>", someGeometry),
		"ST_Intersects(v, "+someGeometry+")", "ST_Contains("+someGeometry+", v)", "ST_Touches(v, "+someGeometry+")",
		"ST_Equals(v, {})", "ST_DWithin("+someGeometry+", v, {abs(number())}::float8)")
	geographyConditions = with(each("&&", someGeography), "ST_Intersects(v, "+someGeography+")",
		"ST_Covers("+someGeography+", v)", "ST_DWithin(v, "+someGeography+", {3 * 10 ^ n(8)}::float8)")
	scalarConditions = with(each(comparisons, "{}"), "v IN ({}, {})", "v = ANY (ARRAY[{}, {}])", "v BETWEEN {} AND {}")
)

var scenarios = []scenario{
	{column: "jsonb", index: "gin (v)", value: "document(3)", conditions: jsonConditions},
	{column: "jsonb", index: "gin (v jsonb_path_ops) WHERE k < 7", value: "document(2)",
		conditions: []string{"v @> {document(1)} AND k < 5"}},
	{column: "jsonb", index: "gin (k, (v -> 'a'))", value: "document(3)",
		conditions: []string{"v -> 'a' @> {document(1)} AND k = {n(10)}", "k > {n(10)}", "v -> 'a' ? 'b' OR k = 3"}},
	{column: "int[]", index: "gin (v)", value: "ints()", conditions: each("&& @> <@ =", "{}")},
	{column: "text[]", index: "gin (v)", value: "string_to_array(words(3, ' '), ' ')",
		conditions: each("&& @> <@ =", "{}")},
	{column: "int[]", index: "gist (v ints.gist__intbig_ops)", value: "array_remove(ints(), NULL)",
		conditions: with(each("OPERATOR(ints.&&) OPERATOR(ints.@>) OPERATOR(ints.<@)", "{}"),
			"v OPERATOR(ints.@@) {n(25) || pick('&', '|', '&!') || n(25)}::ints.query_int")},
	{column: "tsvector", index: "gin (v)", value: "words(6, ' ')::tsvector || to_tsvector('simple', words(3, ' '))",
		conditions: queryConditions},
	{column: "tsquery", index: "gist (v)", value: "(word() || pick('', ' & ' || word(), ' | !' || word()))::tsquery",
		conditions: each("@> <@", "{}")},
	{column: "text", index: "gin (v gin_trgm_ops)", value: randomText, conditions: trigramConditions},
	{column: "varchar(99)", index: "gist (v gist_trgm_ops)", value: randomText, conditions: trigramConditions,
		orders: each("<-> <->> <->>>", "{}")},
	{column: "hstore", index: "gin (v)", value: "hstore(ARRAY[word(), word()], ARRAY[pick('', 'x', NULL), 'x'])",
		conditions: hstoreConditions},
	{column: "ltree", index: "gist (v)", value: randomPath + "::ltree",
		conditions: with(each(comparisons+" @> <@", "{}"), "v ~ "+treePattern, "v @ "+treeSearch,
			"v ? ARRAY["+treePattern+", "+treePattern+"]")},
	{column: "ltree[]", index: "gist (v)", value: "ARRAY[" + randomPath + ", " + randomPath + "]::ltree[]",
		conditions: with(each("@> <@", "{"+randomPath+"}::ltree"), "v ~ "+treePattern, "v @ "+treeSearch)},
	{column: "int8range", index: "gist (v)", value: randomRange("int8range", "(number()::numeric % 9e18)::int8"),
		conditions: with(each(rangeTests, "{}"), "v @> {n(40) - 20}::int8", "v && int8multirange({}, {})")},
	{column: "tsrange", index: "spgist (v)", value: randomRange("tsrange", `CASE n(20) WHEN 0 THEN 'infinity'
		ELSE '2020-01-01'::timestamp + n(9) * pick('1 microsecond', '1 day')::interval END`),
		conditions: each(rangeTests, "{}")},
	{column: "numrange", index: "gist (v)", value: randomRange("numrange", "extreme()::numeric"),
		conditions: with(each(rangeTests, "{}"), "v @> {number()}::numeric")},
	{column: "textrange", index: "gist (v)", value: randomRange("textrange", "words(3, '')"),
		conditions: each(rangeTests, "{}")},
	{column: "int4multirange", index: "gist (v)", conditions: each(rangeTests, "{}"),
		value: "int4multirange(" + randomRange("int4range", "n(50)") + ", " + randomRange("int4range", "n(50)") + ")"},
	{column: "point", index: "gist (v)", value: "point(extreme(), extreme())",
		orders: each("<->", "{"+randomPoint+"}::point"),
		conditions: with(each(positionTests+" ~=", "{}"), "v <@ {"+randomBox+"}::box", "{"+randomBox+"}::box @> v",
			"v <@ {circle("+randomPoint+", n(9))}::circle")},
	{column: "box", index: "spgist (v)", value: randomBox, conditions: each(areaTests, "{}"),
		orders: each("<->", "{"+randomPoint+"}::point")},
	{column: "circle", index: "gist (v)", value: "circle(" + randomPoint + ", abs(number()))",
		conditions: each(areaTests, "{}"), orders: each("<->", "{"+randomPoint+"}::point")},
	{column: "polygon", index: "gist (v)", value: "polygon(3 + n(3), circle(" + randomPoint + ", 1 + n(9)))",
		conditions: each(areaTests, "{}"), orders: each("<->", "{"+randomPoint+"}::point")},
	{column: "geometry", index: "gist (v)", value: "figure(spot(), spot(), spot())", conditions: geometryConditions,
		orders: each("<-> <#>", someGeometry)},
	{column: "geometry(Point)", index: "gist (k, v)", value: "spot()", conditions: geometryConditions,
		orders: each("<->", someGeometry)},
	{column: "geography", index: "gist (v)", value: "figure(place(), place(), place())::geography",
		conditions: geographyConditions, orders: each("<->", someGeography)},
	{column: "geography(Point)", index: "gist (v)", value: "place()::geography", conditions: geographyConditions,
		orders: each("<->", someGeography)},
	{column: "cube", index: "gist (v)", conditions: each("&& @> <@ =", "{}"), orders: each("<-> <#> <=>", "{}"),
		value: "cube_enlarge(cube(ARRAY(SELECT number() FROM generate_series(g * 0, n(3)))), n(9), 0)"},
	{column: "inet", index: "gist (v inet_ops)", value: randomNetwork,
		conditions: each(comparisons+" && << <<= >> >>=", "{}")},
	{column: "text", index: "hash (v)", value: "repeat(word(), 1 + 40000 * (n(50) = 0)::int)",
		conditions: with(each("=", "{}"), "v IN ({}, {})")},
	{column: "numeric", index: "hash (v)", value: "round(n(30)::numeric, n(3))", conditions: each("=", "{}")},
	{column: "isbn", index: "btree (v)", value: "(100000000 + n(90) || pick('?', '0!'))::isbn",
		conditions: with(each(comparisons, "{}"), "v = {}::ean13", "v < {}::isbn13")},
	{column: "sparsevec", index: "btree (v)", value: "ARRAY[n(3) - 1, n(3) - 1, n(3) - 1]",
		conditions: each(comparisons, "{ARRAY[n(3) - 1, n(3) - 1]::sparsevec}")},
	{column: "citext", index: "hash (v)", value: "word()", conditions: each("=", "{}")},
	{column: "text", index: "bloom (k, v)", value: "word()", conditions: with(each("=", "{}"), "k = 3 AND v = {}")},
	{column: "text", index: "spgist (v)", value: "repeat('p', 300 * n(2)) || words(2, '')",
		conditions: with(scalarConditions, "v LIKE {word() || '%'}")},
	{column: "float8", index: "brin (k, v)", value: "extreme()",
		conditions: with(scalarConditions, "k = 3 AND v > {}")},
	{column: "int", index: "gist (v)", value: "n(3000) - 1500", conditions: scalarConditions,
		orders: each("<->", "{}")},
	{column: "timestamp", index: "gist (v)", value: "'2020-01-01'::timestamp + n(900) * interval '5 hours'",
		conditions: scalarConditions, orders: each("<->", "{}")},
	{column: "int", index: "btree (v NULLS FIRST, k DESC NULLS LAST)", value: "n(50)",
		conditions: with(scalarConditions, "v IS NULL", "v = {} AND k > 3"),
		orders:     []string{"v NULLS FIRST", "v DESC NULLS LAST"}},
	{column: "int", index: "btree (v, k) WITH (shards = 5)", value: "n(50)", orders: []string{"v", "v DESC"},
		conditions: with(scalarConditions, "v IS NULL", "v = {} AND k > 3", "v = {} OR v > {}")},
}

// spatialGenerators is like generators for the types of postgis.
const spatialGenerators = `
CREATE EXTENSION postgis;
CREATE FUNCTION spot() RETURNS geometry RETURN ST_Point(number(), number());
CREATE FUNCTION place() RETURNS geometry RETURN ST_Point(
    pick('0', '180', '-180', '179', '-90', '45')::float8 * (1 - n(3) * 10 ^ -n(9)),
    pick('0.001', '90', '-89.99993', '89', '1', '50')::float8 * (1 - n(3) * 10 ^ -(1 + n(9))));
CREATE FUNCTION figure(a geometry, b geometry, c geometry) RETURNS geometry RETURN CASE n(9)
    WHEN 0 THEN 'POLYGON EMPTY' WHEN 1 THEN ST_Collect(a, b) WHEN 2 THEN ST_MakeLine(a, b)
    WHEN 3 THEN ST_ConvexHull(ST_Collect(ARRAY[a, b, c])) WHEN 4 THEN ST_Envelope(ST_Collect(a, ST_Scale(a, .99, .99)))
    ELSE a END;
`

func hasPostGIS() bool { return types.ExtensionNamed("postgis") != nil }

func connect(t testing.TB, n *sqltest.Node) *pgx.Conn {
	return n.Connect(t, "&default_query_exec_mode=simple_protocol")
}

func start(t testing.TB) *sqltest.Node {
	n := sqltest.Start(t)
	rules := func() hba.Rules { return hba.Insecure }
	n.Listen(t, pgwire.NewServer(pgwire.Config{SQL: n.SQL, Rules: rules, Logger: sqltest.Logger()}))
	return n
}

func run(t testing.TB, c *pgx.Conn, format string, args ...any) {
	t.Helper()
	text := fmt.Sprintf(format, args...)
	if _, err := c.PgConn().Exec(t.Context(), text).ReadAll(); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
}

// TestRandomConditions compares the results of random conditions and orderings on two tables with the same rows, of
// which one has an index. Between rounds it changes the rows, partly in transactions that roll back.
func TestRandomConditions(t *testing.T) {
	seed := tier.Seed(t)
	count := *rounds
	if !tier.IsLong() {
		count = 1
	}
	c := connect(t, start(t))
	run(t, c, "%s", generators)
	if hasPostGIS() {
		run(t, c, "%s", spatialGenerators)
	}
	for i, s := range scenarios {
		if strings.HasPrefix(s.column, "geo") && !hasPostGIS() {
			continue
		}
		t.Run(s.column+" "+s.index, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, uint64(i)))
			x := &comparison{t: t, c: c, scenario: s, used: map[string]bool{}}
			run(t, c, "ROLLBACK; SELECT setseed(%f); DROP TABLE IF EXISTS plain, indexed; SET enable_seqscan = off",
				random.Float64())
			primaryKey := []string{"", ", PRIMARY KEY (id)", ", PRIMARY KEY (id) WITH (shards = 3)"}[random.IntN(3)]
			run(t, c, "CREATE TABLE plain (id int, k int, v %s); CREATE TABLE indexed (LIKE plain%s)", s.column,
				primaryKey)
			if primaryKey == ", PRIMARY KEY (id)" && i%2 == 0 {
				run(t, c, "ALTER TABLE indexed SET (colocate_by = id); ALTER TABLE indexed SPLIT AT VALUES (90), (200)")
			}
			x.insert(0, 300)
			run(t, c, "CREATE INDEX the_index ON indexed USING %s", s.index)
			for round := range count {
				run(t, c, "BEGIN")
				x.change(random, round)
				x.compare()
				run(t, c, "%s", []string{"COMMIT", "COMMIT", "ROLLBACK"}[random.IntN(3)])
				run(t, c, "VACUUM indexed")
				x.compare()
			}
			if problems := sqltest.Rows(t, c, "SELECT * FROM cairn.check('indexed')"); problems != "" {
				t.Errorf("cairn.check: %s", problems)
			}
			for template, used := range x.used {
				if !used {
					t.Errorf("no plan for %s used the index", template)
				}
			}
		})
	}
}

type comparison struct {
	scenario
	t *testing.T
	c *pgx.Conn
	// used records for each template whether the plan of a query from it has used the index.
	used map[string]bool
}

// insert adds random rows with the IDs from first to before end.
func (x *comparison) insert(first, end int) {
	run(x.t, x.c, `WITH r AS (INSERT INTO plain SELECT g, nullif(n(11), 10), CASE WHEN n(20) > 0 THEN %s END
		FROM generate_series(%d, %d) g RETURNING *) INSERT INTO indexed TABLE r`, x.value, first, end-1)
}

func (x *comparison) change(random *rand.Rand, round int) {
	x.insert(1000*(round+1), 1000*(round+1)+50)
	run(x.t, x.c, `WITH r AS (UPDATE plain SET v = (SELECT %s FROM (SELECT id) s (g)), k = n(10) WHERE id %% 7 = %d
		RETURNING *) UPDATE indexed SET v = r.v, k = r.k FROM r WHERE indexed.id = r.id`, x.value, random.IntN(7))
	deleted, moved := random.IntN(13), random.IntN(11)
	for _, table := range []string{"plain", "indexed"} {
		run(x.t, x.c, "DELETE FROM %s WHERE id %% 13 = %d", table, deleted)
		run(x.t, x.c, "UPDATE %s SET id = -1 - id WHERE id %% 11 = %d", table, moved)
	}
}

var placeholder = regexp.MustCompile(`\{((?:[^{}]|\{[^{}]*\})*)\}`)

// expand replaces the placeholders of a template by literals.
func (x *comparison) expand(template string) string {
	return placeholder.ReplaceAllStringFunc(template, func(p string) string {
		expression, cast := p[1:len(p)-1], ""
		if expression == "" {
			expression, cast = x.value, "::"+x.column
		}
		return sqltest.Rows(x.t, x.c, "SELECT quote_literal(("+expression+")::text) FROM (SELECT 1) s (g)") + cast
	})
}

// compare runs a few queries for each condition and ordering on both tables.
func (x *comparison) compare() {
	for range 3 {
		for _, template := range x.conditions {
			x.compareQuery(template, "SELECT id FROM @ WHERE "+x.expand(template)+" ORDER BY id")
		}
		for _, template := range x.orders {
			x.compareQuery(template, "SELECT id FROM @ WHERE id % 3 <> 0 ORDER BY "+x.expand(template)+
				", id LIMIT "+x.expand("{1 + n(12) + 500 * (n(9) = 0)::int}")+" OFFSET 1")
		}
	}
}

func (x *comparison) compareQuery(template, query string) {
	indexed := strings.Replace(query, "@", "indexed", 1)
	want, got := sqltest.Rows(x.t, x.c, strings.Replace(query, "@", "plain", 1)), sqltest.Rows(x.t, x.c, indexed)
	if got != want {
		x.t.Fatalf("%.2000s\n got %s\nwant %s", indexed, got, want)
	}
	// The planner may rightly prefer the primary key for its order, so the plan is that of an unordered query.
	x.used[template] = x.used[template] ||
		strings.Contains(sqltest.Rows(x.t, x.c, "EXPLAIN "+strings.TrimSuffix(indexed, " ORDER BY id")), "the_index")
}

// TestRepeatedSpatialSearches compares joins, whose searches learn which sizes of shapes the index has. The first ones
// see none of the small shapes, so that they learn something wrong.
func TestRepeatedSpatialSearches(t *testing.T) {
	tier.Extension(t, "postgis")
	seed := tier.Seed(t)
	c := connect(t, start(t))
	run(t, c, `%s SELECT setseed(%f); SET enable_seqscan = off;
		CREATE TABLE plain AS SELECT id, g, g::geography AS y FROM (SELECT id,
			ST_Expand(ST_Point(random(), random()), 10 ^ -(2 + 2 * n(3))) AS g FROM generate_series(1, 2000) id) s;
		CREATE TABLE indexed AS TABLE plain; CREATE INDEX the_index ON indexed USING gist (g, y);
		CREATE TABLE probes AS SELECT p, ST_Point(random() + 99 * (p < 11)::int, random()) AS at
			FROM generate_series(1, 20) p`, generators+spatialGenerators, rand.New(rand.NewPCG(seed, 0)).Float64())
	x := &comparison{t: t, c: c, used: map[string]bool{}}
	for _, search := range []string{
		"WHERE ST_DWithin(g, at, 0.05) ORDER BY id", "WHERE ST_DWithin(y, at, 3000) ORDER BY y <-> at, id LIMIT 5",
		"WHERE ST_DWithin(g, at, 0.05) AND id % 3 = 0 ORDER BY g <-> at, id LIMIT 5", "ORDER BY g <-> at, id LIMIT 5",
		"WHERE ST_Intersects(g, (SELECT ST_Expand(at, 0.1) FROM probes WHERE p = 15)) ORDER BY id",
	} {
		x.compareQuery(search, "SELECT ARRAY(SELECT id FROM @ "+search+") FROM probes ORDER BY p")
		if !x.used[search] {
			t.Errorf("the plan for %s does not use the index", search)
		}
	}
}
