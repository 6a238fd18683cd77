package answers

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/tier"
	"github.com/cairndb/cairn/test/sql/oracle"
)

// sampleTypes adds each string type under each kind of collation to the types that have an order.
func sampleTypes() []oracle.SampleType {
	all := slices.Clone(oracle.OrderedTypes)
	for _, collation := range []string{`"C"`, `"en-x-icu"`, "folded"} {
		for _, name := range []string{"text", "varchar(4)", "char(4)", "name", "citext"} {
			all = append(all,
				oracle.SampleType{Name: name + " COLLATE " + collation, Series: "i::text", Edges: "a|A|a |b|B|é|e|ab|"})
		}
		all = append(all, oracle.SampleType{
			Name: "text[] COLLATE " + collation, Series: "ARRAY[i::text]", Edges: "{a}|{A}|{b}|{B}|{a,B}|{}",
		})
	}
	return all
}

// The tables plain, indexed and parted have the same rows, with a number i and a value k. In a construct, § stands for
// an operator. X and Y stand for two values, as constants, as parameters and as columns.
var (
	conditions = []string{
		"k § X", "X § k", "NOT k § X", "k § X OR k § Y", "k § X AND k § Y", "k = X AND k § Y",
		"k § ANY (ARRAY[X, Y])", "k § ALL (ARRAY[X, Y])", "(k § ANY (ARRAY[X, NULL])) IS NULL",
		"k § ANY (ARRAY[X, Y, X, Y, X, Y, X, Y, X, Y])", "k § ANY (VALUES (X), (Y))", "k § ALL (VALUES (X), (Y))",
		"(k, i) § (X, 2)", "ARRAY[k] § ARRAY[X]",
		"k IN (X, Y)", "k NOT IN (X, Y)", "k IN (X, Y, X, Y, X, Y, X, Y, X, Y)", "k BETWEEN X AND Y",
		"k IS DISTINCT FROM X", "nullif(k, X) IS NULL", "CASE k WHEN X THEN true END", "greatest(k, X) = k",
		"ARRAY[k] <@ ARRAY[X, Y]", "array_position(ARRAY[X, Y], k) = 1", "cardinality(array_remove(ARRAY[X], k)) = 0",
	}
	joins = []string{
		"SELECT a.i, b.i FROM plain a JOIN TABLE b ON a.k § b.k ORDER BY 1, 2",
		"SELECT a.i, b.i FROM plain a FULL JOIN TABLE b ON a.k = b.k ORDER BY 1, 2",
		"SELECT i FROM plain a WHERE NOT EXISTS (SELECT FROM TABLE b WHERE b.k § a.k AND b.i < 2) ORDER BY 1",
		"SELECT i, k § ANY (SELECT k FROM TABLE WHERE i < 2) FROM plain ORDER BY 1",
		"SELECT i FROM plain WHERE k § ALL (SELECT k FROM TABLE WHERE i < 2) ORDER BY 1",
		"SELECT min(i), count(*) FROM TABLE GROUP BY k ORDER BY 1",
		"SELECT count(DISTINCT k), count(DISTINCT ARRAY[k]), count(DISTINCT (k, 1)) FROM TABLE",
		"SELECT DISTINCT ON (k) i FROM TABLE ORDER BY k DESC, i",
		"SELECT count(*) FROM (SELECT k FROM TABLE EXCEPT SELECT k FROM plain WHERE i < 2) s",
		"SELECT i, rank() OVER (ORDER BY k), count(*) OVER (PARTITION BY k) FROM TABLE ORDER BY 1",
		"SELECT i FROM plain WHERE k = (SELECT max(k) FROM TABLE) ORDER BY 1",
	}
	tables = []string{"plain", "indexed", "parted"}
)

func TestConstructs(t *testing.T) {
	tier.Long(t)
	inLocales(t, locales, func(c *comparison, isFirst bool) {
		for _, sample := range sampleTypes() {
			if isFirst || (localized.MatchString(sample.Name) && !strings.Contains(sample.Name, "COLLATE")) {
				c.compareConstructs(sample)
			}
		}
	})
}

func (c *comparison) compareConstructs(sample oracle.SampleType) {
	name, _, _ := strings.Cut(sample.Name, " COLLATE")
	uncollated := oracle.SampleType{Name: name, Edges: sample.Edges}
	edges := uncollated.EdgeValues()
	c.execute(fmt.Sprintf(`DROP TABLE IF EXISTS plain, indexed, parted, distinct_values;
		CREATE TABLE plain (i int, k %s); INSERT INTO plain SELECT i, %s FROM generate_series(0, %d) i;
		CREATE TABLE indexed (LIKE plain, UNIQUE (k, i)); INSERT INTO indexed TABLE plain;
		CREATE TABLE distinct_values (LIKE plain, UNIQUE (k));
		CREATE TABLE parted (LIKE plain) PARTITION BY RANGE (k); CREATE TABLE rest PARTITION OF parted DEFAULT;
		CREATE TABLE low PARTITION OF parted FOR VALUES FROM (MINVALUE) TO (%s); INSERT INTO parted TABLE plain;
		SET enable_seqscan = off`, sample.Name, sample.ValueOf(), len(edges)+2, edges[1]))
	label := " -- " + sample.Name
	c.compare("INSERT INTO distinct_values TABLE plain ORDER BY i ON CONFLICT DO NOTHING RETURNING i"+label, 1)
	operators := slices.Concat(c.rows(c.postgres, fmt.Sprintf(`SELECT unnest('{=,<>,<,<=,>,>=}'::name[]) UNION
		SELECT oprname FROM pg_operator WHERE oprleft = '%s'::regtype AND oprright = oprleft
			AND oprresult = 'bool'::regtype ORDER BY 1`, name))...)
	texts := slices.Concat(c.rows(c.postgres, "SELECT k FROM plain ORDER BY i")...)
	domains := [][]string{expand(conditions, operators), tables, edges, edges}
	for _, choice := range combinations(label, 2**most, domains) {
		query := func(x, y string) string {
			condition := operands.ReplaceAllStringFunc(choice[0], strings.NewReplacer("X", x, "Y", y).Replace)
			return "SELECT array_agg(i ORDER BY i) FROM " + choice[1] + " WHERE " + condition
		}
		c.compare(query(choice[2], choice[3])+label, 1)
		c.compare("SELECT ("+query("$1::"+name, "$2::"+name)+"), $2::"+name+label, 2, texts, texts)
		c.compare("SELECT ("+query("o.k", choice[3])+") FROM plain o ORDER BY i"+label, 1)
	}
	for _, method := range []string{"hashjoin", "mergejoin", "nestloop"} {
		c.execute("SET enable_hashjoin = off; SET enable_mergejoin = off; SET enable_nestloop = off")
		c.execute("RESET enable_" + method)
		for _, choice := range combinations(method+label, *most/2, [][]string{expand(joins, operators), tables}) {
			c.compare(strings.ReplaceAll(choice[0], "TABLE", choice[1])+label+", "+method, 1)
		}
	}
	c.execute("RESET enable_hashjoin; RESET enable_mergejoin")
}

var operands = regexp.MustCompile(`\b[XY]\b`)

// expand puts each operator into each construct that has a place for one.
func expand(constructs, operators []string) (all []string) {
	for _, construct := range constructs {
		for _, operator := range operators {
			all = append(all, strings.ReplaceAll(construct, "§", operator))
		}
	}
	return slices.Compact(all)
}

// TestDistinguishingConditions filters groups of equal values by a condition that can tell those apart.
func TestDistinguishingConditions(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		for _, equal := range split("numeric 1.0 1.00¦float8 0 -0¦citext a A¦jsonb 1.0 1.00¦interval PT24H P1D") {
			words := strings.Fields(equal)
			c.execute(fmt.Sprintf(`DROP TABLE IF EXISTS pairs; CREATE TABLE pairs (i int, k %s);
				INSERT INTO pairs VALUES (1, '%s'), (2, '%s')`, words[0], words[1], words[2]))
			second := c.rows(c.postgres, "SELECT k::text FROM pairs WHERE i = 2")[0]
			for _, source := range []string{
				"SELECT k::text AS x, row_number() OVER (PARTITION BY k ORDER BY i) FROM pairs",
				"SELECT DISTINCT ON (k) k::text AS x, i FROM pairs ORDER BY k, i",
			} {
				c.compare("SELECT * FROM ("+source+") s WHERE x = $1 -- "+equal, 1, second)
			}
		}
	})
}

// TestCollationsInDefinitions uses a collation where a cast or a domain could drop it or impose it.
func TestCollationsInDefinitions(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		c.execute(`CREATE TABLE words (k text COLLATE folded); INSERT INTO words VALUES ('a'), ('A');
			CREATE DOMAIN small AS text COLLATE folded CHECK (VALUE = lower(VALUE) AND VALUE ~ '^\w');
			CREATE DOMAIN early AS text COLLATE "C" CHECK (VALUE < 'B')`)
		for _, query := range []string{
			"SELECT $1::text::small", "SELECT $1::text::early",
			"SELECT count(*) FROM words WHERE $1 = ANY (ARRAY[k, 'b']::text[])",
			"SELECT count(DISTINCT ARRAY[[k], [$1]]::varchar(3)[]) FROM words",
			`SELECT count(*) FROM json_to_record('{"x": "a"}') r (x text COLLATE folded) WHERE x = $1`,
		} {
			c.compare(query, 9, split("a¦A¦é"))
		}
	})
}

// TestDerivedCollations combines each pair of string columns, and shows the collation of the result by a comparison.
func TestDerivedCollations(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		c.execute(`CREATE TABLE kinds (d text, v varchar(3), c text COLLATE "C", vc varchar COLLATE "C", n name);
			INSERT INTO kinds VALUES ('a', 'a', 'a', 'a', 'a')`)
		sources := []string{
			"(SELECT X AS k FROM kinds UNION ALL SELECT Y FROM kinds) s", "kinds, LATERAL (VALUES (X), (Y)) s (k)",
		}
		for _, kind := range []string{"INNER", "LEFT", "RIGHT", "FULL"} {
			sources = append(sources, "(SELECT X k FROM kinds) a "+kind+" JOIN (SELECT Y k FROM kinds) b USING (k)")
		}
		for _, value := range split("X || Y¦coalesce(X, Y)¦greatest(X, Y)¦nullif(X, Y || 'b')¦(ARRAY[X, Y])[1]¦" +
			"CASE WHEN d = 'a' THEN X ELSE Y END¦(ARRAY[X, Y]::text[])[1]¦(ARRAY[X, Y]::name[])[1]¦" +
			"coalesce(X::name, Y::name)¦coalesce(X::name, 'a')¦text(X) || Y¦JSON_ARRAY(X, Y RETURNING text)¦" +
			"(ARRAY[X, Y]::varchar(2)[])[1]¦(ARRAY[[X], [Y]]::text[])[1][1]¦(ARRAY[X] || ARRAY[Y])[1]") {
			sources = append(sources, "(SELECT "+value+" AS k FROM kinds) s")
		}
		kinds := strings.Fields("d v c vc n")
		for _, choice := range combinations("", 1000, [][]string{sources, kinds, kinds}) {
			replace := strings.NewReplacer("X", choice[1], "Y", choice[2]).Replace
			c.compare("SELECT k < 'B', k < 'B'::text FROM "+operands.ReplaceAllStringFunc(choice[0], replace), 1)
		}
	})
}

// TestCollationsOfConversions shows the collation that each kind of conversion gives its operand, also within a view.
func TestCollationsOfConversions(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		c.execute(`CREATE DOMAIN plain AS text; CREATE DOMAIN bytewise AS text COLLATE "C";
			CREATE DOMAIN english AS text COLLATE "en-x-icu"; CREATE DOMAIN label AS name;
			CREATE TABLE kinds (d text, v varchar(3), c text COLLATE "C", n name);
			INSERT INTO kinds VALUES ('a', 'a', 'a', 'a')`)
		conversions := split(`text(§)¦name(§)¦bpchar(§)¦(§)::name¦(§)::plain¦(§)::english¦(§)::label¦` +
			`(§)::bytewise::english¦lower(§)::english¦(ARRAY[§]::name[])[1]¦(ARRAY[§, 'a']::name[])[1]¦` +
			`(ARRAY[§]::english[])[1]¦(ARRAY[§]::plain[])[1]¦JSON_OBJECT('a': § RETURNING text)¦` +
			`(§)::information_schema.sql_identifier¦` +
			`JSON_VALUE('1', '$x' PASSING (§)::text AS x)¦JSON_SERIALIZE('"' || § || '"')`)
		values := split(`d¦v¦c¦n¦'a'¦d COLLATE "C"¦v COLLATE "default"¦'a' COLLATE "C"`)
		for _, choice := range combinations("", 1000, [][]string{conversions, values}) {
			x := strings.ReplaceAll(choice[0], "§", choice[1])
			query := fmt.Sprintf("SELECT collation for (%s), %[1]s < 'B' AS less FROM kinds", x)
			c.compare(query, 1)
			c.execute("DROP VIEW IF EXISTS v; CREATE VIEW v AS " + query)
			c.compare("TABLE v -- "+x, 1)
		}
	})
}

// TestTitlecaseInPatterns ignores the case of a letter that is neither its own uppercase nor its own lowercase form.
func TestTitlecaseInPatterns(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		c.compare("SELECT $1::text ~* $2, $1 ~ $2", 100, split("Ǆ¦ǅ¦ǆ¦ᾈ¦ᾀ"),
			split("Ǆ¦ǅ¦ǆ¦ᾈ¦[ǅ]¦[^ǅ]¦[ǅ-ǅ]¦[[.ǅ.]]¦[[=ǅ=]]¦***=ǅ¦(?i)ǅ"))
	})
}

var collations = []string{`"default"`, `"C"`, `"en-x-icu"`, "folded"}

// TestCollationsOfForeignKeys runs each referential action between columns of each pair of collations. If only one
// of them is nondeterministic, PostgreSQL 17 can break the constraint or change the rows of another key, and 18 refuses
// the constraint. Cairn must then do what PostgreSQL does if both columns have the referenced collation.
func TestCollationsOfForeignKeys(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		c.execute(`CREATE FUNCTION outcome(change text) RETURNS text LANGUAGE plpgsql AS $$ BEGIN
			EXECUTE change;
			RAISE '%', ARRAY(SELECT k FROM child ORDER BY i);
			EXCEPTION WHEN raise_exception THEN RETURN SQLERRM; WHEN foreign_key_violation THEN RETURN SQLSTATE;
			END $$`)
		changes := split("DELETE FROM parent WHERE i = 1¦DELETE FROM parent WHERE i = 2¦DELETE FROM parent¦" +
			"UPDATE parent SET k = 'c' WHERE i = 1¦UPDATE parent SET k = 'B' WHERE i = 3¦" +
			"UPDATE parent SET k = k || i¦UPDATE child SET k = 'B'¦INSERT INTO child VALUES (9, 'B')")
		actions := split("CASCADE¦SET NULL¦RESTRICT¦NO ACTION")
		const tables = `DROP TABLE IF EXISTS child, parent;
			CREATE TABLE parent (i int, k text COLLATE %s PRIMARY KEY);
			CREATE TABLE child (i int, k text COLLATE %s REFERENCES parent ON DELETE %s ON UPDATE %[3]s, UNIQUE (%s));
			INSERT INTO parent VALUES (1, 'a'), (2, 'A'), (3, 'b') ON CONFLICT DO NOTHING;
			INSERT INTO child VALUES (1, 'a'), (2, 'A'), (3, 'b')`
		for _, choice := range combinations("", 1000, [][]string{collations, collations, actions, {"i", "k, i"}}) {
			parent, child := choice[0], choice[1]
			c.rows(c.cairn, fmt.Sprintf(tables, parent, child, choice[2], choice[3]))
			if parent == "folded" || child == "folded" {
				child = parent
			}
			c.rows(c.postgres, fmt.Sprintf(tables, parent, child, choice[2], choice[3]))
			c.compare("SELECT outcome($1) -- "+strings.Join(choice, " "), len(changes), changes)
		}
	})
}

// TestCollationsInRoutines compares strings in PL/pgSQL, where the call, a variable or a clause gives the collation.
func TestCollationsInRoutines(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		statements := []string{
			"CASE § WHEN 'A' THEN RETURN true; ELSE RETURN false; END CASE",
			"CASE § WHEN 'b', y THEN RETURN true; ELSE RETURN false; END CASE",
			"CASE 'A' WHEN § THEN RETURN true; ELSE RETURN false; END CASE",
			"CASE ARRAY[§] WHEN '{A}' THEN RETURN true; ELSE RETURN false; END CASE",
			"RETURN CASE § WHEN 'A' THEN true ELSE false END",
			"SELECT § AS k INTO r; RETURN r.k = 'A'", "y := §; RETURN y = 'A'",
		}
		operands := split(`x¦v¦x COLLATE folded¦v COLLATE "C"¦'a'::text`)
		for _, choice := range combinations("", 1000, [][]string{statements, operands}) {
			body := strings.ReplaceAll(choice[0], "§", choice[1])
			c.execute(`CREATE OR REPLACE FUNCTION f(x text) RETURNS bool LANGUAGE plpgsql AS $$
				DECLARE v text COLLATE folded := x; y text := 'A'; r record; BEGIN ` + body + "; END $$")
			for _, collation := range collations {
				c.compare("SELECT f($1::text COLLATE "+collation+") -- "+body, 2, split("a¦A"))
			}
		}
	})
}

// TestOrderedExtremes gives min and max equal values that can be told apart, so that the order of their input matters.
func TestOrderedExtremes(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		for _, equal := range []string{
			"numeric|1.0|1.00", "float8|0|-0", "float4|0|-0", "citext|a|A", "interval|PT24H|P1D", "bpchar|a|a ",
			"text COLLATE folded|a|A", "char(2) COLLATE folded|a|A", "numeric[]|{1.0}|{1.00}",
		} {
			words := strings.Split(equal, "|")
			c.execute(fmt.Sprintf(`DROP TABLE IF EXISTS pairs; CREATE TABLE pairs (i int, y text, k %s);
				INSERT INTO pairs VALUES (1, 'a', '%s'), (2, 'B', '%s'); CREATE INDEX ON pairs (k)`,
				words[0], words[1], words[2]))
			for _, order := range split(`i¦i DESC¦y¦y COLLATE "C"¦k, i DESC`) {
				for _, rest := range split("¦GROUP BY i > 0") {
					c.compare(fmt.Sprintf("SELECT min(k ORDER BY %s), max(k ORDER BY %[1]s) FROM pairs %s -- %s",
						order, rest, words[0]), 1)
				}
			}
		}
	})
}

// TestRecollatedArrays compares arrays under another collation than the one with which they were built.
func TestRecollatedArrays(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		expressions := split("§ = y¦§ <> y¦§ < y¦y >= §¦§ IN (y, '{c}')¦§ IS DISTINCT FROM y¦nullif(§, y)¦" +
			"§ @> y¦§ && y¦y[1] = ANY (§)¦array_position(§, y[1])¦array_remove(§, y[1])¦array_replace(§, y[1], 'c')¦" +
			"array_eq(§, y)¦array_lt(§, y)¦array_larger(§, y)¦sign(btarraycmp(§, y))¦width_bucket(y[1], §)¦" +
			"greatest(§, y)¦(§, 1) = (y, 1)¦(SELECT count(DISTINCT k) FROM (VALUES (§), (y)) v (k))")
		for _, choice := range combinations("", 1000, [][]string{expressions, collations, collations}) {
			array := fmt.Sprintf("(ARRAY[$1::text COLLATE %s] COLLATE %s)", choice[1], choice[2])
			c.compare("SELECT "+strings.ReplaceAll(choice[0], "§", array)+" FROM (SELECT $2::text[]) v (y)",
				9, split("a¦B"), split("{A}¦{a}¦{B}"))
		}
	})
}

// TestMergedColumns joins each pair of related types with USING, and shows the type of the column in a new table.
func TestMergedColumns(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		c.execute("CREATE DOMAIN positive AS int CHECK (VALUE > 0); CREATE DOMAIN short AS varchar(4)")
		numbers := split("int¦positive¦int8¦numeric(4,1)¦numeric(5,2)")
		texts := split("text¦varchar(2)¦varchar(4)¦char(3)¦short")
		for _, family := range [][]string{numbers, texts} {
			for _, choice := range combinations("", 100, [][]string{family, family, split("¦LEFT¦RIGHT¦FULL")}) {
				c.execute(fmt.Sprintf(`DROP TABLE IF EXISTS a, b, copied CASCADE; CREATE TABLE a AS SELECT '1'::%s AS k;
					CREATE TABLE b AS SELECT '1'::%s AS k; CREATE VIEW v AS SELECT * FROM a NATURAL %s JOIN b;
					CREATE VIEW aliased AS SELECT * FROM (a NATURAL %[3]s JOIN b) j;
					CREATE TABLE copied AS SELECT * FROM a NATURAL %[3]s JOIN b`, choice[0], choice[1], choice[2]))
				c.compare(`SELECT format_type(atttypid, atttypmod), (TABLE v), (TABLE aliased) FROM pg_attribute
					WHERE attrelid = 'copied'::regclass AND attnum = 1 -- `+strings.Join(choice, " "), 1)
			}
		}
	})
}

// TestCollatedLiterals lets each string type decide the type of a literal or a parameter that has COLLATE.
func TestCollatedLiterals(t *testing.T) {
	inLocales(t, locales[:1], func(c *comparison, _ bool) {
		uses := split("k = §¦§ <> k¦k < §¦k LIKE §¦k || §¦k IN (§, 'x')¦k BETWEEN § AND 'z'¦nullif(k, §)¦" +
			"k IS DISTINCT FROM §¦CASE k WHEN § THEN 1 END¦pg_typeof(coalesce(k, §))¦greatest(k, §)¦strpos(k, §)¦" +
			"concat(k, §)¦ARRAY[k] = ARRAY[k, §]¦array_position(ARRAY[k], §)¦(k, 1) = (§, 1)¦k = (§)::text¦" +
			"k = coalesce(§, 'x')¦CASE § WHEN k THEN 1 END¦§ = ANY (ARRAY[k])¦§ IN (SELECT k)¦k IN (§, §)¦" +
			"(SELECT count(*) FROM (SELECT k UNION SELECT §) s)¦(SELECT x < 'a' FROM (SELECT §) s (x))¦§ < 'a'¦" +
			"(SELECT x < 'a' FROM (VALUES (§)) s (x))¦lower(§) < 'B'¦(ARRAY[§])[1] < 'a'¦ROW(§) < ROW('a'::text)¦" +
			"(SELECT max(§) < 'a')¦collation for (§)¦§ BETWEEN 'a' AND 'c'¦§ IN ('a', 'b')¦(§)::varchar(1) < 'a'¦" +
			"(ARRAY[§]::text[])[1] < 'a'¦(SELECT min(x) FROM (SELECT 'a' UNION ALL VALUES (§)) s (x))¦" +
			"(WITH RECURSIVE w (x) AS (SELECT § UNION SELECT x FROM w) SELECT x < 'a' FROM w)¦" +
			"(SELECT count(x) FROM (SELECT § FROM one GROUP BY ROLLUP (§)) s (x))¦rank(§) WITHIN GROUP (ORDER BY k)")
		c.execute(`CREATE FUNCTION through_view(query text, OUT r text) LANGUAGE plpgsql AS $$ BEGIN
			EXECUTE 'CREATE VIEW v (r) AS ' || query; EXECUTE 'SELECT r FROM v' INTO r; DROP VIEW v; END $$`)
		for _, name := range split("text¦varchar(5)¦char(5)¦name¦citext") {
			c.execute("DROP TABLE IF EXISTS one; CREATE TABLE one (k " + name + "); INSERT INTO one VALUES ('Ab')")
			for _, use := range uses {
				query := func(value string) string {
					return "SELECT " + strings.ReplaceAll(use, "§", value+` COLLATE "C"`) + " FROM one -- " + name
				}
				c.compare(query("$1"), 3, split("ab¦Ab ¦B"))
				for _, literal := range split("'ab'¦'Ab '¦'B'") {
					c.compare(query(literal), 1)
					c.compare("SELECT through_view($1)", 1, []string{query(literal)})
				}
			}
		}
		c.compare(`SELECT '{a}'::text[] < '{B}' COLLATE "C"`, 1)
	})
}
