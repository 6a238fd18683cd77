//go:build integration

// Package views tests incremental materialized views and property graphs on a whole server. The oracle of a view is its
// query, and that of a graph pattern is a query with joins or a recursive CTE.
package views

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/pgwire"
	"github.com/cairndb/cairn/pgwire/hba"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/wait"
)

func start(t testing.TB) *sqltest.Node {
	n := sqltest.Start(t)
	rules := func() hba.Rules { return hba.Insecure }
	n.Listen(t, pgwire.NewServer(pgwire.Config{SQL: n.SQL, Rules: rules, Logger: sqltest.Logger()}))
	return n
}

func run(t testing.TB, c *pgx.Conn, format string, args ...any) {
	t.Helper()
	text := format
	if len(args) > 0 {
		text = fmt.Sprintf(format, args...)
	}
	if _, err := c.PgConn().Exec(t.Context(), text).ReadAll(); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
}

func create(t testing.TB, c *pgx.Conn, name, query string) {
	t.Helper()
	run(t, c, "CREATE MATERIALIZED VIEW %s WITH (incremental) AS %s", name, query)
}

// compare compares a view with a query. It compares the rows as text, so that it notices a difference in scale.
func compare(t testing.TB, c *pgx.Conn, view, query string) bool {
	t.Helper()
	differences := sqltest.Rows(t, c, fmt.Sprintf(`
		WITH stored AS (SELECT v::text FROM %s v), computed AS (SELECT q::text FROM (%s) q)
		SELECT 'extra', * FROM (TABLE stored EXCEPT ALL TABLE computed) x UNION ALL
		SELECT 'missing', * FROM (TABLE computed EXCEPT ALL TABLE stored) x LIMIT 10`, view, query))
	if differences != "" {
		t.Errorf("view %s differs from %s: %s", view, query, differences)
	}
	return differences == ""
}

// compareAll compares each populated materialized view with its stored query.
func compareAll(t testing.TB, c *pgx.Conn) bool {
	t.Helper()
	equal := true
	names := sqltest.Rows(t, c, "SELECT matviewname FROM pg_matviews WHERE ispopulated")
	for view := range strings.SplitSeq(names, ";") {
		if view != "" {
			query := sqltest.Rows(t, c, "SELECT pg_get_viewdef('"+view+"')")
			equal = compare(t, c, view, strings.TrimSuffix(query, ";")) && equal
		}
	}
	return equal
}

// script is sqltest.Script with a comparison of all views after each line that has succeeded.
func script(t *testing.T, c *pgx.Conn, lines string) {
	t.Helper()
	for line := range strings.Lines(lines) {
		if sqltest.Script(t, c, line); c.PgConn().TxStatus() != 'E' && !compareAll(t, c) {
			t.Fatalf("after %s", strings.TrimSpace(line))
		}
	}
}

// shop starts a node with two tables and a view of each kind.
func shop(t *testing.T) (*sqltest.Node, *pgx.Conn) {
	t.Parallel()
	n := start(t)
	c := n.Connect(t, "")
	run(t, c, `CREATE TABLE users (id int PRIMARY KEY, city text, note text);
		CREATE TABLE orders (id int PRIMARY KEY, buyer int, amount numeric);
		CREATE INDEX ON orders (buyer);
		INSERT INTO users VALUES (1, 'Oslo'), (2, 'Rome'), (3, NULL);
		INSERT INTO orders VALUES (1, 1, 10), (2, 1, 2.50), (3, 2, 7), (4, 3, NULL)`)
	create(t, c, "large", "SELECT buyer, amount FROM orders WHERE amount > 5")
	create(t, c, "joined", "SELECT city, amount FROM orders o JOIN users u ON u.id = buyer")
	create(t, c, "totals", `SELECT city, count(*), sum(amount), avg(amount), min(amount), max(amount)
		FROM orders o JOIN users u ON u.id = buyer GROUP BY city`)
	create(t, c, "total", "SELECT count(*), sum(amount), max(amount) FROM orders")
	return n, c
}

func TestRefusals(t *testing.T) {
	_, c := shop(t)
	run(t, c, `CREATE VIEW plain AS TABLE users; CREATE TABLE parted (k int) PARTITION BY LIST (k);
		CREATE TABLE parent (k int); CREATE TABLE child () INHERITS (parent);
		CREATE TABLE secret (k int); ALTER TABLE secret ENABLE ROW LEVEL SECURITY;
		CREATE TABLE expiring (at timestamptz) WITH (ttl_column = at, ttl = '1 hour');
		CREATE TYPE pair AS (a int, b int); CREATE TABLE odd (at timestamptz, r regclass, p pair);
		CREATE FUNCTION twice(int) RETURNS int IMMUTABLE RETURN 2 * $1`)
	for query, reason := range map[string]string{
		"SELECT 1":                                               "without FROM",
		"VALUES (1)":                                             "VALUES",
		"TABLE users UNION TABLE users":                          "UNION",
		"WITH u AS (TABLE users) TABLE u":                        "WITH",
		"SELECT DISTINCT city FROM users":                        "DISTINCT",
		"TABLE users ORDER BY id":                                "ORDER BY",
		"TABLE users LIMIT 1":                                    "LIMIT",
		"TABLE users FOR SHARE":                                  "locking clause",
		"SELECT city FROM users LEFT JOIN orders ON true":        "outer join",
		"SELECT (SELECT 1) FROM users":                           "subquery",
		"SELECT id FROM (TABLE users) u":                         "subquery",
		"SELECT id FROM users, generate_series(1, 2)":            "function in FROM",
		"SELECT generate_series(1, id) FROM users":               "set-returning",
		"SELECT id FROM users TABLESAMPLE SYSTEM (1)":            "TABLESAMPLE",
		"SELECT rank() OVER () FROM users":                       "window function",
		"SELECT city FROM users GROUP BY ROLLUP (city)":          "ROLLUP",
		"SELECT count(DISTINCT city) FROM users":                 "DISTINCT",
		"SELECT string_agg(city, '') FROM users":                 "string_agg",
		"SELECT sum(id::float8) FROM users":                      "sum of type double precision",
		"SELECT id FROM users WHERE random() < 2":                "function random",
		"SELECT 1 FROM odd WHERE at < now()":                     "function now",
		"SELECT current_user FROM users":                         "non-immutable",
		"SELECT at::date FROM odd":                               "cast from timestamp with time zone",
		"SELECT twice(id) FROM users":                            "function twice",
		"SELECT users FROM users":                                "whole row",
		"SELECT ctid AS place FROM users":                        "system column",
		"SELECT r FROM odd":                                      "type regclass",
		"SELECT p FROM odd GROUP BY p":                           "type pair",
		"TABLE plain":                                            "view plain",
		"TABLE large":                                            "materialized view large",
		"SELECT relname FROM pg_class":                           "pg_class",
		"TABLE parted":                                           "partitioned",
		"TABLE parent":                                           "inheritance",
		"TABLE expiring":                                         "row TTL",
		"TABLE secret":                                           "row-level security",
		"SELECT 1 FROM users u JOIN orders o ON now() > 'epoch'": "function now",
	} {
		_, err := c.Exec(t.Context(), "CREATE MATERIALIZED VIEW v WITH (incremental = true) AS "+query)
		if err == nil || !strings.Contains(err.Error(), "0A000") || !strings.Contains(err.Error(), reason) {
			t.Errorf("%s: got %v, want 0A000 with %q", query, err, reason)
		}
	}
	sqltest.Script(t, c, `ALTER TABLE users ENABLE ROW LEVEL SECURITY -> 0A000
		ALTER TABLE users ADD at timestamptz -> ALTER TABLE
		ALTER TABLE users SET (ttl_column = at, ttl = '1 hour') -> 0A000
		CREATE TABLE guests () INHERITS (users) -> 0A000
		CREATE TABLE guests (LIKE users) -> CREATE TABLE
		ALTER TABLE guests INHERIT users -> 0A000
		ALTER MATERIALIZED VIEW large SET (incremental = false) -> 0A000
		ALTER MATERIALIZED VIEW large RESET (incremental) -> 0A000
		CREATE TABLE t (k int) WITH (incremental) -> 22023
		CREATE MATERIALIZED VIEW v WITH (incremental = maybe) AS TABLE users -> 22023
		CREATE MATERIALIZED VIEW v WITH (incremental = off) AS SELECT now() -> SELECT 1
		CREATE INDEX ON totals (sum) -> 0A000
		CREATE UNIQUE INDEX ON totals (city) -> 0A000
		DELETE FROM large -> 42809
		SELECT cairn_entry FROM large -> 42703
		SELECT ctid FROM joined -> 0A000`)
}

func TestAggregates(t *testing.T) {
	_, c := shop(t)
	run(t, c, `CREATE EXTENSION citext; CREATE TYPE mood AS ENUM ('sad', 'fine');
		CREATE TABLE t (k serial, name citext, n numeric, f float8, i interval, m money, e mood, s text, b bigint)`)
	create(t, c, "by_name", "SELECT name, count(*) FROM t GROUP BY name")
	create(t, c, "by_number", "SELECT n, f, count(*) FROM t GROUP BY n, f")
	create(t, c, "kinds", `SELECT sum(i) AS si, avg(i) AS ai, sum(m) AS sm, min(e), max(f),
		max(s COLLATE "en-x-icu") AS ms, sum(b) AS sb, avg(b) AS ab, min(ARRAY[k]) AS ma FROM t`)
	create(t, c, "ratio", "SELECT 10 / count(*) AS r FROM t GROUP BY k % 2 HAVING 1 / count(*) >= 0")
	create(t, c, "printed", "SELECT f::text, count(*) FROM t GROUP BY 1")
	script(t, c, `SELECT * FROM total -> (4,19.50,10)
		DELETE FROM orders WHERE id = 2 -> DELETE 1
		SELECT * FROM total -> (3,17,10)
		INSERT INTO orders VALUES (5, 1, 'NaN'), (6, 2, 'Infinity'), (7, 2, '-Infinity') -> INSERT 0 3
		DELETE FROM orders WHERE id IN (5, 7) -> DELETE 2
		SELECT * FROM total -> (4,Infinity,Infinity)
		DELETE FROM orders -> DELETE 4
		SELECT * FROM total -> (0,NULL,NULL)
		SELECT * FROM totals -> ()
		INSERT INTO t VALUES (1, 'ann', 1.0, '-0', '1 mon 1 day 1 s', 3, 'fine', 'B', 9e18) -> INSERT 0 1
		UPDATE t SET name = 'Ann', n = 1.00, f = 0 -> UPDATE 1
		INSERT INTO t VALUES (2, 'b', 2, 'NaN', '-3 days', -5, 'sad', 'a', 9e18) -> INSERT 0 1
		INSERT INTO t (k, f, i) VALUES (3, pi(), '1 s') -> INSERT 0 1
		INSERT INTO t (k, i) VALUES (4, 'infinity'), (5, 'infinity') -> INSERT 0 2
		UPDATE t SET i = -i WHERE k > 3 -> UPDATE 2
		DELETE FROM t WHERE k > 3 -> DELETE 2
		SET extra_float_digits = -10; DELETE FROM t WHERE k = 3; RESET ALL -> RESET
		DELETE FROM t WHERE k = 1 -> DELETE 1`)
}

func TestStatements(t *testing.T) {
	_, c := shop(t)
	run(t, c, `ALTER TABLE orders ADD FOREIGN KEY (buyer) REFERENCES users ON DELETE CASCADE ON UPDATE CASCADE;
		CREATE TABLE log (seen bigint);
		CREATE FUNCTION add_order() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			INSERT INTO log SELECT count(*) FROM totals WHERE city = NEW.city;
			BEGIN
				INSERT INTO orders VALUES (NEW.id + 200, NEW.id, 99);
				RAISE 'undone';
			EXCEPTION WHEN raise_exception THEN
				INSERT INTO orders VALUES (NEW.id + 100, NEW.id, 6);
			END;
			RETURN NULL;
		END $$;
		CREATE TRIGGER add_order AFTER INSERT ON users FOR EACH ROW WHEN (NEW.city = 'Bern')
			EXECUTE FUNCTION add_order();
		CREATE TABLE parts (k int PRIMARY KEY, buyer int REFERENCES users ON DELETE CASCADE) PARTITION BY RANGE (k);
		CREATE TABLE low PARTITION OF parts FOR VALUES FROM (0) TO (10); CREATE TABLE high PARTITION OF parts DEFAULT`)
	create(t, c, "of_partition", "SELECT k, city FROM low JOIN users ON id = buyer")
	create(t, c, "inverse", "SELECT 1 / amount AS inverse FROM orders")
	script(t, c, `INSERT INTO orders VALUES (9, 1, 0) -> 22012
		INSERT INTO orders VALUES (1, 1, 8) -> 23505
		WITH u AS (INSERT INTO users VALUES (4, 'Oslo')) INSERT INTO orders VALUES (5, 4, 8) -> INSERT 0 1
		WITH u AS (UPDATE users SET city = 'Nice' WHERE id = 1) UPDATE orders SET amount = amount + 1 -> UPDATE 5
		UPDATE users SET id = id + 10 -> UPDATE 4
		INSERT INTO orders VALUES (1, 12, 3), (6, 12, 3) ON CONFLICT (id) DO UPDATE SET buyer = 12 -> INSERT 0 2
		MERGE INTO orders o USING users u ON o.id = u.id - 9 WHEN MATCHED AND o.id = 2 THEN DELETE `+
		`WHEN MATCHED THEN UPDATE SET amount = 6 -> MERGE 4
		INSERT INTO users VALUES (5, 'Bern'), (6, 'Bern') -> INSERT 0 2
		SELECT * FROM log ORDER BY 1 -> (0;1)
		INSERT INTO parts VALUES (1, 11), (2, 12), (11, 12) -> INSERT 0 3
		UPDATE parts SET k = 14 - k WHERE k > 1 -> UPDATE 2
		DELETE FROM users WHERE id = 12 -> DELETE 1
		BEGIN; DELETE FROM orders WHERE id = 5; SAVEPOINT s -> SAVEPOINT
		DELETE FROM users -> DELETE 5
		ROLLBACK TO s -> ROLLBACK
		COMMIT -> COMMIT
		SET session_replication_role = replica; ALTER TABLE orders DISABLE TRIGGER ALL -> ALTER TABLE
		INSERT INTO orders VALUES (7, 77, 70) -> INSERT 0 1
		INSERT INTO users VALUES (77, 'Bern') -> INSERT 0 1`)
}

// TestLargeStatements changes more rows and groups than a statement keeps in memory, with enough data for a bulk load.
func TestLargeStatements(t *testing.T) {
	t.Parallel()
	c := start(t).Connect(t, "")
	run(t, c, "CREATE TABLE t (k int PRIMARY KEY, parent int, padding text); CREATE INDEX ON t (parent)")
	create(t, c, "pairs", "SELECT a.k, b.k AS parent, left(b.padding, 3) FROM t a JOIN t b ON a.parent = b.k")
	create(t, c, "groups", "SELECT padding, count(*), min(k) FROM t GROUP BY padding")
	var data strings.Builder
	for k := range 1200 {
		fmt.Fprintf(&data, "%d\t%d\t%d%s\n", k, k*7%1200, k%1100, strings.Repeat("x", 4000))
	}
	if _, err := c.PgConn().CopyFrom(t.Context(), strings.NewReader(data.String()), "COPY t FROM STDIN"); err != nil {
		t.Fatal(err)
	}
	script(t, c, `SELECT count(*) FROM pairs -> (1200)
		UPDATE t SET parent = k / 2, padding = 'y' || padding -> UPDATE 1200`)
}

func TestSchemaChanges(t *testing.T) {
	_, c := shop(t)
	script(t, c, `SELECT reloptions FROM pg_class WHERE relname = 'large' -> ({incremental=true})
		SELECT attname FROM pg_attribute WHERE attrelid = 'total'::regclass AND attnum > 0 -> (count;sum;max)
		CREATE UNIQUE INDEX ON large (amount); CREATE INDEX ON joined (lower(city)) -> CREATE INDEX
		CREATE INDEX ON totals (city DESC) -> CREATE INDEX
		INSERT INTO orders VALUES (5, 3, 7) -> 23505
		INSERT INTO orders VALUES (5, 3, 8) -> INSERT 0 1
		SET enable_seqscan = off; SELECT city, sum FROM totals ORDER BY city DESC -> (NULL,8;Rome,7;Oslo,12.50)
		SELECT sum FROM totals WHERE city IS NULL -> (8)
		ALTER TABLE orders RENAME TO sales; ALTER TABLE sales RENAME amount TO price -> ALTER TABLE
		ALTER MATERIALIZED VIEW totals RENAME COLUMN city TO place -> ALTER MATERIALIZED VIEW
		UPDATE sales SET price = price + 10 -> UPDATE 5
		ALTER TABLE sales ALTER price TYPE int -> 0A000
		ALTER TABLE sales DROP CONSTRAINT orders_pkey -> ALTER TABLE
		DELETE FROM sales WHERE id = 1 -> DELETE 1
		ALTER TABLE sales ADD r float8 DEFAULT random(), ADD PRIMARY KEY (buyer, id) -> ALTER TABLE
		UPDATE sales SET buyer = 2 WHERE id = 2 -> UPDATE 1
		ALTER TABLE users DROP note, ADD age int DEFAULT 5 -> ALTER TABLE
		REINDEX TABLE totals -> REINDEX
		REINDEX TABLE sales -> REINDEX
		UPDATE users SET city = 'Oslo' -> UPDATE 3
		BEGIN; TRUNCATE users -> TRUNCATE TABLE
		INSERT INTO users VALUES (2, 'Bern') -> INSERT 0 1
		ROLLBACK -> ROLLBACK
		REFRESH MATERIALIZED VIEW totals WITH NO DATA -> REFRESH MATERIALIZED VIEW
		DELETE FROM sales WHERE id = 3 -> DELETE 1
		TABLE totals -> 55000
		REFRESH MATERIALIZED VIEW totals -> REFRESH MATERIALIZED VIEW
		REFRESH MATERIALIZED VIEW CONCURRENTLY totals -> REFRESH MATERIALIZED VIEW
		CREATE VIEW above AS SELECT place, max FROM totals WHERE count > 1; TABLE above -> (Oslo,18)
		SELECT * FROM cairn.check() -> ()
		ALTER TABLE users DROP city -> 2BP01
		ALTER TABLE users DROP city CASCADE -> ALTER TABLE
		ALTER TABLE users ENABLE ROW LEVEL SECURITY -> ALTER TABLE
		DROP MATERIALIZED VIEW large -> DROP MATERIALIZED VIEW
		INSERT INTO sales VALUES (9, 1, 1) -> INSERT 0 1
		TRUNCATE sales -> TRUNCATE TABLE
		DROP TABLE sales CASCADE -> DROP TABLE`)
}

// TestIndexOnGroups finds groups through an index, although their stored rows have NULLs in their primary keys.
func TestIndexOnGroups(t *testing.T) {
	t.Parallel()
	c := start(t).Connect(t, "")
	run(t, c, "CREATE TABLE t AS SELECT nullif(mod(k, 2), 0) AS a, k / 2 AS b FROM generate_series(0, 1999) k")
	create(t, c, "v", "SELECT a, b, count(*) FROM t GROUP BY a, b")
	run(t, c, "CREATE INDEX by_b ON v (b); ANALYZE v; INSERT INTO t VALUES (NULL, 7)")
	if plan := sqltest.Rows(t, c, "EXPLAIN SELECT * FROM v WHERE b = 7"); !strings.Contains(plan, "by_b") {
		t.Errorf("the plan does not use the index: %s", plan)
	}
	script(t, c, "SELECT * FROM v WHERE b = 7 ORDER BY a -> (1,7,1;NULL,7,2)")
}

func TestNewerDomainConstraint(t *testing.T) {
	_, c := shop(t)
	run(t, c, "CREATE DOMAIN price AS numeric")
	create(t, c, "priced", "SELECT id FROM orders WHERE amount::price > 0")
	run(t, c, "ALTER DOMAIN price ADD CHECK (VALUE < 10)")
	script(t, c, "DELETE FROM orders WHERE id = 1 -> DELETE 1\nINSERT INTO orders VALUES (1, 1, 10) -> 23514")
}

// TestAlterDomainOfGroups checks that ALTER DOMAIN sees a view's groups, and not the NULLs in its stored rows.
func TestAlterDomainOfGroups(t *testing.T) {
	n, c := shop(t)
	run(t, c, "CREATE DOMAIN d AS int; CREATE TABLE t (id int PRIMARY KEY, k int); INSERT INTO t VALUES (1, 1)")
	create(t, c, "v", "SELECT k::d, max(id)::d FROM t GROUP BY 1")
	script(t, c, `ALTER DOMAIN d SET NOT NULL -> ALTER DOMAIN
		ALTER DOMAIN d DROP NOT NULL -> ALTER DOMAIN
		ALTER DOMAIN d ADD CONSTRAINT present CHECK (VALUE IS NOT NULL) -> ALTER DOMAIN
		ALTER DOMAIN d DROP CONSTRAINT present -> ALTER DOMAIN
		ALTER DOMAIN d ADD CHECK (VALUE > 1) -> 23514
		INSERT INTO t VALUES (2, NULL), (3, NULL) -> INSERT 0 2
		ALTER DOMAIN d SET NOT NULL -> 23502`)

	// Concurrent writers empty the group of NULL, and leave partial rows that cancel out.
	other := n.Connect(t, "")
	run(t, other, "BEGIN ISOLATION LEVEL READ COMMITTED; DELETE FROM t WHERE id = 2")
	run(t, c, "BEGIN ISOLATION LEVEL READ COMMITTED; DELETE FROM t WHERE id = 3")
	run(t, other, "COMMIT")
	run(t, c, "COMMIT")
	script(t, c, "ALTER DOMAIN d SET NOT NULL -> ALTER DOMAIN")
}

// TestAnalyzeAfterTruncate must not wait for the transaction's own locks on the row counters of the emptied relations.
func TestAnalyzeAfterTruncate(t *testing.T) {
	_, c := shop(t)
	run(t, c, "SET statement_timeout = %d; INSERT INTO orders VALUES (5, 1, 1)", wait.Limit.Milliseconds())
	run(t, c, "BEGIN; TRUNCATE orders; ANALYZE users; COMMIT")
}

func TestTemplate(t *testing.T) {
	n, c := shop(t)
	run(t, c, "CREATE DATABASE copy TEMPLATE postgres")
	script(t, n.Connect(t, "&dbname=copy"), "DELETE FROM orders WHERE id = 1 -> DELETE 1")
	script(t, c, "SELECT count FROM total -> (4)")
}

func TestPrivileges(t *testing.T) {
	_, c := shop(t)
	sqltest.Script(t, c, `CREATE ROLE analyst; CREATE ROLE clerk; GRANT CREATE ON SCHEMA public TO analyst -> GRANT
		GRANT INSERT ON orders TO clerk; GRANT SELECT (buyer) ON orders TO analyst; SET ROLE analyst -> SET
		CREATE MATERIALIZED VIEW v WITH (incremental) AS SELECT buyer, count(*) FROM orders GROUP BY 1 -> 42501
		RESET ROLE; GRANT TRIGGER ON orders TO analyst; SET ROLE analyst -> SET
		CREATE MATERIALIZED VIEW v WITH (incremental) AS SELECT amount FROM orders -> 42501
		CREATE MATERIALIZED VIEW v WITH (incremental) AS SELECT buyer, count(*) FROM orders GROUP BY 1 -> SELECT 3
		SET ROLE clerk; INSERT INTO orders VALUES (5, 1, 1) -> INSERT 0 1
		TABLE v -> 42501
		SET ROLE analyst; GRANT SELECT (count) ON v TO clerk; SET ROLE clerk -> SET
		SELECT max(count) FROM v -> (3)
		SELECT buyer FROM v -> 42501
		RESET ROLE; REVOKE SELECT (buyer) ON orders FROM analyst; SET ROLE clerk -> SET
		INSERT INTO orders VALUES (6, 1, 1) -> INSERT 0 1
		SELECT max(count) FROM v -> 55000
		RESET ROLE; ALTER MATERIALIZED VIEW v OWNER TO postgres -> ALTER MATERIALIZED VIEW
		SELECT max(count) FROM v -> 55000
		REFRESH MATERIALIZED VIEW v; SELECT max(count) FROM v -> (4)`)
}

// TestViewsRevealOnlyTheirRows tries to learn more from an incremental view than from an ordinary materialized one.
func TestViewsRevealOnlyTheirRows(t *testing.T) {
	_, c := shop(t)
	run(t, c, `CREATE ROLE analyst; CREATE ROLE clerk; CREATE ROLE readers ROLE analyst;
		CREATE TABLE people (secret text PRIMARY KEY, city text); CREATE TABLE visits (city text);
		INSERT INTO people VALUES ('a', 'Oslo'), ('b', 'Oslo'), ('c', 'Rome'); GRANT INSERT ON visits TO clerk;
		GRANT CREATE ON SCHEMA public TO analyst; GRANT SELECT (city), TRIGGER ON people, visits TO readers;
		SET ROLE analyst; CREATE MATERIALIZED VIEW cities WITH (incremental) AS SELECT city FROM people;
		CREATE MATERIALIZED VIEW busy WITH (incremental) AS SELECT city FROM people GROUP BY 1 HAVING count(*) > 1;
		CREATE MATERIALIZED VIEW codes WITH (incremental) AS SELECT p.city::int FROM people p JOIN visits v ON true;
		GRANT SELECT ON busy TO clerk; ANALYZE busy`)
	sqltest.Script(t, c, `CREATE INDEX ON cities (length(cairn_entry)) -> 42703
		CREATE INDEX ON cities (city) WHERE cairn_entry > '' -> 42703
		SET ROLE clerk; SELECT city FROM busy WHERE 1 / (ascii(city) - ascii('R')) < 9 -> (Oslo)
		SELECT count(*) FROM pg_stats WHERE tablename = 'busy' -> (0)`)
	_, err := c.Exec(t.Context(), "INSERT INTO visits VALUES ('x')")
	if text := fmt.Sprint(err); !strings.Contains(text, "22P02") || strings.Contains(text, "Oslo") {
		t.Errorf("a writer that may not read the other table got the error %s", text)
	}
	sqltest.Script(t, c, `RESET ROLE; REVOKE readers FROM analyst; INSERT INTO people VALUES ('d', 'Bern') -> INSERT 0 1
		SET ROLE analyst; CREATE INDEX ON cities ((city::int)) -> CREATE INDEX
		TABLE cities -> 55000
		SET ROLE analyst; REFRESH MATERIALIZED VIEW busy -> 42501
		RESET ROLE; GRANT readers TO analyst; REFRESH MATERIALIZED VIEW busy; TABLE busy -> (Oslo)`)
}

// TestPointReadPlan requires that one group is found without a scan of the view or of its tables.
func TestPointReadPlan(t *testing.T) {
	_, c := shop(t)
	plan := sqltest.Rows(t, c, "EXPLAIN (COSTS OFF) SELECT * FROM totals WHERE city = 'Oslo'")
	for _, unwanted := range []string{"Seq Scan", "Sort", "Join", "orders"} {
		if strings.Contains(plan, unwanted) || !strings.Contains(plan, "(city = 'Oslo'") {
			t.Fatalf("the plan is\n%s", strings.ReplaceAll(plan, ";", "\n"))
		}
	}
}
