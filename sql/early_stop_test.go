package sql_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
)

// TestReadsOnlyWhatIsNeeded counts the entries that queries read where PostgreSQL uses an index or stops early. Reading
// the whole of a large table would exceed the limit.
func TestReadsOnlyWhatIsNeeded(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `
		CREATE FUNCTION tens(int[]) RETURNS int[] IMMUTABLE LANGUAGE sql
			AS 'SELECT ARRAY(SELECT x / 10 FROM unnest($1) x)';
		CREATE FUNCTION top(int[]) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT max(x) FROM unnest($1) x';
		CREATE TABLE few (id int PRIMARY KEY, k int);
		CREATE TABLE many (id bigint PRIMARY KEY, few int, k int, at int, list int[], name text, serial int,
			state text);
		CREATE TABLE named (name text PRIMARY KEY);
		CREATE TABLE typed (id int PRIMARY KEY, part int, size int NOT NULL, t text, n name, c char(9), ip inet);
		CREATE INDEX ON typed (part, id);
		CREATE INDEX ON typed (t text_pattern_ops);
		CREATE INDEX ON typed (n);
		CREATE INDEX ON typed (c);
		CREATE INDEX ON typed (ip);
		CREATE INDEX ON typed (id) WHERE size = 7;
		INSERT INTO typed SELECT i, i / 10, i, i, i, i, inet '10.0.0.0' + i FROM generate_series(1, 3000) i;
		CREATE INDEX ON many (few);
		CREATE INDEX ON many (at);
		CREATE INDEX ON many (few, serial);
		CREATE INDEX ON many (state);
		CREATE INDEX ON many (lower(name));
		CREATE INDEX ON many (top(list));
		CREATE INDEX ON many USING gin (tens(list));
		CREATE INDEX ON many USING gin (list);
		CREATE VIEW counted AS SELECT *, (SELECT count(*) FROM many o WHERE o.id < m.at) n FROM many m;
		INSERT INTO few SELECT i, i FROM generate_series(0, 2) i;
		INSERT INTO many SELECT i, i % 3, i % 3, i, ARRAY[i], 'N' || i, i,
			CASE WHEN i % 500 = 0 THEN 'open' ELSE 'done' END FROM generate_series(1, 3000) i;
		INSERT INTO named SELECT name || ' and more' FROM many`)
	sqltest.Rows(t, c, "ANALYZE")
	for _, query := range []string{
		"SELECT * FROM many WHERE top(list) = 7",
		"SELECT * FROM many WHERE tens(list) && tens('{70}')",
		"SELECT * FROM many WHERE list && ARRAY(SELECT k FROM few)",
		"SELECT * FROM many WHERE lower(name) = (SELECT 'n' || id FROM few WHERE k = 2)",
		"SELECT * FROM many WHERE at IN ((SELECT min(k) FROM few), (SELECT max(k) FROM few))",
		"SELECT * FROM many WHERE at = ANY ((SELECT array_agg(k) FROM few)::int[])",
		"SELECT * FROM few f JOIN many m ON m.id = (SELECT id FROM many WHERE at > f.k ORDER BY at LIMIT 1)",
		"SELECT * FROM many WHERE ctid BETWEEN '(0,5)' AND '(0,9)'",
		"SELECT * FROM many WHERE ctid >= '(1,0)'",
		"SELECT * FROM named WHERE ctid >= '(1,0)' AND ctid < '(9,0)'",
		"SELECT * FROM many WHERE current_user = 'nobody'",
		"SELECT * FROM many WHERE (SELECT max(k) FROM few) = 9",
		"SELECT * FROM many WHERE NOT EXISTS (SELECT FROM few)",
		"SELECT * FROM few f WHERE EXISTS (SELECT FROM many WHERE few = f.id)",
		"SELECT * FROM few f WHERE NOT EXISTS (SELECT FROM many WHERE few = f.id)",
		"SELECT * FROM few f WHERE EXISTS (SELECT FROM many WHERE k = f.k)",
		"SELECT * FROM few f WHERE EXISTS (SELECT FROM many WHERE k >= f.k)",
		"SELECT * FROM few f WHERE EXISTS (SELECT FROM many WHERE few = f.id AND id > f.k)",
		"SELECT EXISTS (SELECT FROM many WHERE few = f.id), EXISTS (SELECT FROM many WHERE k >= f.k) FROM few f",
		"SELECT EXISTS (SELECT FROM many a, many b WHERE a.k < b.k)",
		"SELECT EXISTS (SELECT DISTINCT k FROM many ORDER BY 1), EXISTS (SELECT k FROM many GROUP BY 1)",
		"SELECT f.* FROM few f LEFT JOIN many m ON m.few = f.id WHERE m.id IS NULL",
		"SELECT (SELECT max(id) FROM many WHERE few = f.id), (SELECT min(at) FROM many WHERE at > f.k) FROM few f",
		"SELECT * FROM few WHERE k = 9 AND id NOT IN (SELECT k FROM many)",
		"SELECT * FROM many a FULL JOIN many b ON a.id = b.id WHERE b.at = 7",
		"SELECT * FROM many WHERE NOT at > 5",
		"SELECT id FROM many WHERE (at, id) > (SELECT at, id FROM many WHERE id = 2990)",
		"WITH m AS (SELECT * FROM many) SELECT id FROM m WHERE at < (SELECT max(k) FROM few)",
		"SELECT DISTINCT few FROM many WHERE few = 1",
		"SELECT * FROM (SELECT id, row_number() OVER (ORDER BY at) n FROM many) m WHERE n BETWEEN 11 AND 20",
		"SELECT * FROM many WHERE state <> 'done'",
		"SELECT 1 FROM few f JOIN many m ON m.few = f.id WHERE f.k > 0 LIMIT 1",
		"SELECT m.name FROM few f JOIN many m ON m.few = f.id WHERE m.serial > 2990 AND f.k > 0",
		"SELECT m.name FROM many m JOIN few f ON f.id = m.few WHERE f.id = 1 ORDER BY m.at LIMIT 5",
		"SELECT m.name FROM many m JOIN few f ON f.id = m.few WHERE f.id = 9 ORDER BY m.name LIMIT 5",
		"SELECT m.name, f.k FROM many m LEFT JOIN few f ON f.id = m.k WHERE m.k = 1 ORDER BY m.at LIMIT 5",
		"SELECT DISTINCT ON (m.k) m.name FROM many m JOIN few f ON f.id = m.k WHERE m.k = 1 ORDER BY m.k, m.at",
		"SELECT * FROM many a LEFT JOIN many b ON b.id = a.at JOIN few f ON f.id = a.id WHERE b.name IS NULL",
		"SELECT m.name FROM many m WHERE (m.at, m.k) IN (SELECT unnest('{1,2}'::int[]), unnest(ARRAY[1, 2]))",
		"SELECT * FROM many a LEFT JOIN many b ON b.at = a.id WHERE NOT b.id > 5",
		"SELECT a.name, b.name FROM many a LEFT JOIN many b ON b.at = a.id ORDER BY a.at, b.k LIMIT 5",
		"SELECT a.name, b.id FROM many a LEFT JOIN few b ON b.id = a.id WHERE b.id IS NULL ORDER BY a.at LIMIT 5",
		"SELECT n FROM counted ORDER BY at LIMIT 3",
		"SELECT sum(n) FILTER (WHERE at = 2), max(CASE WHEN at = 3 THEN n END) FROM counted WHERE id < 200",
		"SELECT CASE WHEN at = 3 THEN (SELECT n) END FROM counted WHERE id < 200",
		"SELECT * FROM few f LEFT JOIN many m ON lower(m.name) = 'n' || f.k",
		"SELECT * FROM few f WHERE NOT EXISTS (SELECT FROM many WHERE lower(name) = 'n' || f.k)",
		"SELECT * FROM many WHERE lower(name) = ANY (ARRAY(SELECT 'n' || k FROM few))",
		"SELECT * FROM many WHERE lower(name) = 'n5' OR at = 9",
		"SELECT * FROM typed WHERE size = 7 OR part = 9",
		"SELECT lead(id) OVER (ORDER BY at), lag(id, 2) OVER (ORDER BY at) FROM many LIMIT 5",
		"SELECT lead(id, 3) OVER (ORDER BY at) FROM many ORDER BY at LIMIT 5",
		"SELECT rank() OVER (PARTITION BY part ORDER BY id) FROM typed LIMIT 5",
		"SELECT sum(size) OVER (PARTITION BY part) FROM typed ORDER BY part DESC, size LIMIT 5",
		"SELECT at FROM many UNION SELECT id FROM typed ORDER BY 1 LIMIT 5",
		"SELECT at, name FROM many UNION SELECT id, t FROM typed UNION SELECT 1, '' ORDER BY 1 DESC LIMIT 5",
		"SELECT min(at), max(at) FROM (SELECT at FROM many UNION ALL SELECT id FROM typed UNION ALL SELECT 0) u",
		"SELECT * FROM many WHERE at < ANY ('{3,NULL,5}')",
		"SELECT * FROM many WHERE at >= ANY (ARRAY[2999, 2990])",
		"SELECT * FROM typed WHERE size IS NULL",
		"SELECT t FROM typed WHERE t ~>=~ '998'",
		"SELECT n FROM typed WHERE n LIKE '123%'",
		"SELECT c FROM typed WHERE c LIKE '123 %'",
		"SELECT c FROM typed WHERE c ~ '^123'",
		"SELECT ip FROM typed WHERE ip << '10.0.1.0/28' OR '10.0.2.0/28' >>= ip",
	} {
		if read := entriesRead(t, c, func() { sqltest.Rows(t, c, query) }); read > 800 {
			t.Errorf("%s reads %d entries:\n%s", query, read, sqltest.Explain(t, c, query))
		}
	}
	const page = "SELECT * FROM many ORDER BY at LIMIT "
	sqltest.Rows(t, c, "PREPARE page AS "+page+"$1 OFFSET $2")
	for _, query := range []string{page + "5 OFFSET 2900", "EXECUTE page (5, 2900)"} {
		if plan := sqltest.Explain(t, c, query); !strings.Contains(plan, "using many_at_idx") {
			t.Errorf("a deep OFFSET should skip the entries of an index:\n%s", plan)
		}
	}
}

// A key with more entries than a page takes several pages of the scan cache, each with its own part of the changes.
func TestCachedLookupsOfALargeKey(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE parent AS SELECT i id FROM generate_series(0, 199) i;
		CREATE TABLE child (parent int, n int, PRIMARY KEY (parent, n));
		INSERT INTO child SELECT 0, 2 * i FROM generate_series(1, 9000) i; ANALYZE parent, child`)
	const total = "SELECT count(*), sum(n) FROM child"
	sqltest.Rows(t, c, total)
	sqltest.Rows(t, c, `DELETE FROM child WHERE n IN (2, 16384, 16386, 18000);
		INSERT INTO child VALUES (0, 3), (0, 16385), (0, 16387), (0, 18001)`)
	const lookups = "/*+ Leading((parent child)) NestLoop(parent child) */"
	got := sqltest.Rows(t, c, lookups+total+" JOIN parent ON id = parent")
	if want := "9000,81009004"; got != want {
		t.Errorf("the join yields %s, want %s", got, want)
	}
}

// In this schema, the first team has half of the members, and its first member has half of the posts.
const skewed = `
	CREATE TABLE team (id int PRIMARY KEY, open bool);
	CREATE TABLE member (id int PRIMARY KEY, team int, at int, role int, note text);
	CREATE TABLE post (id int PRIMARY KEY, team int, member int, at int, state int, note text);
	INSERT INTO team SELECT i, i > 1 FROM generate_series(1, 200) i;
	INSERT INTO member SELECT i, CASE WHEN i <= 2000 THEN 1 ELSE i % 199 + 2 END, i, i % 10, 'm' || i
		FROM generate_series(1, 4000) i;
	INSERT INTO post SELECT i, i % 2 + 1, CASE WHEN i % 2 = 0 THEN 1 ELSE i % 4000 + 1 END, i, i % 20, 'p' || i
		FROM generate_series(1, 12000) i;
	CREATE INDEX ON member (team); CREATE INDEX ON member (at);
	CREATE INDEX ON post (member, at); CREATE INDEX ON post (state, at); ANALYZE`

// Each query runs several times, because later executions use other plans, with parameters in place of the literals.
func TestSkewedJoinsReadLittle(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, skewed)
	const noTeam = "SELECT count(m.note) FROM post p JOIN team t ON t.id = p.team JOIN member m ON m.id = p.member " +
		"WHERE p.team = 1 AND t.open"
	const ofTeam = "SELECT count(*) FROM team t JOIN member m ON m.team = t.id WHERE NOT t.open AND "
	for query, want := range map[string]string{
		noTeam:                      "0",
		noTeam + " AND m.role < 3":  "0", // The hash join has a Bloom filter.
		ofTeam + "m.team IN (7, 9)": "0",
		ofTeam + "m.team > 1":       "0",
		"SELECT count(*) FROM member WHERE team = 1 AND team > 5":                                      "0",
		"SELECT (SELECT count(*) FROM member WHERE team = t.id AND team > 5) FROM team t WHERE id < 2": "0",
		"SELECT EXISTS (SELECT FROM member m JOIN team t ON t.id = m.team WHERE t.id > 1)":             "t",
		"SELECT EXISTS (SELECT FROM post p JOIN member m ON m.id = p.member WHERE m.id > 1)":           "t",
		`SELECT count(*) FROM member m WHERE id < 50
			AND EXISTS (SELECT FROM post WHERE member = m.id AND at > 11990)`: "1",
		`SELECT count(p.at) FROM member m LEFT JOIN post p ON p.member = m.id AND p.at BETWEEN 9 AND 12
			WHERE m.id < 50`: "4",
		"SELECT count(note) FROM member m WHERE EXISTS (SELECT FROM post WHERE member = m.id AND member = 1)": "1",
		"SELECT count(note) FROM member WHERE id IN (SELECT member FROM post WHERE member = 1)":               "1",
		"SELECT count(note) FROM post WHERE (member = 1 OR state = 3) AND at < 100":                           "54",
		`SELECT m.id FROM member m JOIN team t ON t.id = m.team WHERE t.id > 0 AND m.id > 0
			ORDER BY m.at LIMIT 1 OFFSET 100`: "101",
	} {
		for range 4 {
			var got string
			if read := entriesRead(t, c, func() { got = sqltest.Rows(t, c, query) }); got != want || read > 800 {
				t.Errorf("%s returns %s after %d entries, want %s:\n%s", query, got, read, want,
					sqltest.Explain(t, c, query))
				break
			}
		}
	}
}

// A condition on the key of a lookup must neither fail for a value that the table lacks, nor see it in another form.
func TestConditionsOnKeysKeepTheirMeaning(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE a (k int, n numeric); INSERT INTO a VALUES (0, 1.0), (1, 2), (20, NULL);
		CREATE TABLE b (k int PRIMARY KEY, n numeric UNIQUE);
		INSERT INTO b SELECT i, i * 1.00 FROM generate_series(1, 3000) i; ANALYZE`)
	sqltest.Script(t, c, `
		SELECT count(*), count(b.k) FROM a LEFT JOIN b ON b.k = a.k AND 10 / b.k > 1 -> (3,1)
		SELECT count(*), count(b.k) FROM a LEFT JOIN b ON b.n = a.n AND b.n::text = '1.00' -> (3,1)
		SELECT count(*) FROM a WHERE NOT EXISTS (SELECT FROM b WHERE k = a.k AND k > 5) -> (2)
		SELECT count(*) FROM b WHERE k = 0 AND 10 / k > 1 -> (0)
		SELECT count(*) FROM b WHERE n = 1.0 AND n::text = '1.00' -> (1)`)
}

func TestSubqueriesInBranches(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE t (id int PRIMARY KEY, k int, w int);
		INSERT INTO t SELECT i, i, i % 500 FROM generate_series(1, 1000) i; ANALYZE t;
		CREATE VIEW v AS SELECT *, (SELECT count(*) FROM t b WHERE b.w > a.w AND b.k <> a.k) n FROM t a`)
	check := func(query string, most int) {
		if read := entriesRead(t, c, func() { sqltest.Rows(t, c, query) }); read > most {
			t.Errorf("%s reads %d entries:\n%s", query, read, sqltest.Explain(t, c, query))
		}
	}
	for _, unreached := range []string{
		"k > 0 OR %s", "k < 0 AND %s", "k = k OR %s", "CASE WHEN k < 0 THEN %s END", "coalesce(k > 0, %s)",
	} {
		for _, subquery := range []string{"n > 0", "(SELECT count(*) FROM t b WHERE b.w > v.w) > 0"} {
			branch := fmt.Sprintf(unreached, subquery)
			check("SELECT "+branch+" FROM v WHERE id < 20", 20)
			check("SELECT id FROM v WHERE id < 20 AND ("+branch+") IS NOT NULL", 20)
		}
	}
	check("SELECT k > 0 OR (SELECT max(k) FROM t b WHERE b.id = a.k) > 0 FROM t a", 1000)
	shown := sqltest.Explain(t, c, `SELECT FROM t a
		WHERE (k + w) % 7 = k OR (SELECT count(*) FROM t b WHERE b.id = a.w AND b.k > a.k) > 0`)
	if !strings.Contains(shown, "SubPlan") {
		t.Errorf("a subquery with an inequality has become a join because of a guess:\n%s", shown)
	}
	sqltest.Rows(t, c, `SELECT CASE WHEN k < 0 THEN
		(SELECT count(*) FROM t b WHERE b.w = a.k AND b.k * 2000000000 > 0) END FROM t a`)
	// The estimate of the second condition is wrong, because no row satisfies it.
	for _, first := range []string{"k < 0", "k + 0 <> k"} {
		for _, correlation := range []string{"b.w = a.k", "b.w = a.k + 1", "b.w = a.w AND b.k <> a.k"} {
			check("SELECT id FROM t a WHERE "+first+" OR EXISTS (SELECT FROM t b WHERE "+correlation+")", 3000)
		}
	}
}

func TestExpensiveConditionFollowsASelectiveJoin(t *testing.T) {
	c := sqlscript.StartNode(t).Connect(t, "")
	sqltest.Rows(t, c, `CREATE TABLE article (id int PRIMARY KEY, body text);
		CREATE TABLE event (id int PRIMARY KEY, article int, note text); CREATE INDEX ON event (article);
		INSERT INTO article SELECT i, 'word ' || i FROM generate_series(1, 1000) i;
		INSERT INTO event SELECT i, i % 1000 + 1, i FROM generate_series(1, 5000) i; ANALYZE;
		CREATE FUNCTION is_rare(text) RETURNS bool STABLE LANGUAGE plpgsql AS 'BEGIN RETURN false; END'`)
	for condition, isExpensive := range map[string]bool{
		"to_tsvector('english', body) @@ 'rare'": true, "is_rare(body) = (body = '')": true, "body = 'rare'": false,
	} {
		shown := sqltest.Explain(t, c,
			"SELECT a.id FROM event e JOIN article a ON a.id = e.article WHERE note = '7' AND "+condition)
		if strings.Contains(shown, "Seq Scan on event") != isExpensive {
			t.Errorf("the plan for %s is\n%s", condition, shown)
		}
	}
}
