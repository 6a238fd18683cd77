//go:build integration

package views

import (
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/sqltest"
)

// social returns a node with the graph g: 1 → 2 → 3 → 1, 3 → 4 and 4 → 4, of whom 1 and 2 live in Oslo.
func social(t *testing.T) (*sqltest.Node, *pgx.Conn) {
	n := start(t)
	c := n.Connect(t, "")
	run(t, c, `CREATE TABLE people (id int PRIMARY KEY, name text UNIQUE, salary int);
		CREATE TABLE cities (code text PRIMARY KEY, name text);
		CREATE TABLE knows (a int, b int, since int, PRIMARY KEY (a, b)); CREATE INDEX ON knows (b);
		CREATE TABLE lives (person int PRIMARY KEY REFERENCES people, city text REFERENCES cities);
		INSERT INTO people VALUES (1, 'Ada', 10), (2, 'Bob', 20), (3, 'Cy', 30), (4, 'Di', 40);
		INSERT INTO cities VALUES ('no', 'Oslo');
		INSERT INTO knows VALUES (1, 2, 1), (2, 3, 2), (3, 1, 3), (3, 4, 4), (4, 4, 5);
		INSERT INTO lives VALUES (1, 'no'), (2, 'no');
		CREATE PROPERTY GRAPH g
			VERTEX TABLES (people LABEL person LABEL named PROPERTIES (name),
cities LABEL city LABEL named PROPERTIES (name))
			EDGE TABLES (knows SOURCE KEY (a) REFERENCES people (id) DESTINATION KEY (b) REFERENCES people (id),
				lives SOURCE people DESTINATION cities NO PROPERTIES)`)
	return n, c
}

var (
	matchLine = regexp.MustCompile(`(?m)^\s*(MATCH .*?) -> `)
	continued = regexp.MustCompile(`\s*\\\n\s*`)
)

// graphScript is sqltest.Script, except that a backslash continues a line, and that a statement which begins with MATCH
// is a query of the graph g, ordered by its first column.
func graphScript(t *testing.T, c *pgx.Conn, lines string) {
	t.Helper()
	lines = continued.ReplaceAllString(lines, " ")
	sqltest.Script(t, c, matchLine.ReplaceAllString(lines, "SELECT * FROM GRAPH_TABLE (g $1) ORDER BY 1 -> "))
}

func TestGraphPatterns(t *testing.T) {
	_, c := social(t)
	graphScript(t, c, `
		MATCH (a WHERE a.name = 'Ada')->(b) COLUMNS (b.name, b.id IS NULL) -> (Bob,f;Oslo,t)
		MATCH (a IS named & !person) COLUMNS (a.name) -> (Oslo)
		MATCH (a IS city) COLUMNS (a.*) -> (no,Oslo)
		MATCH (a WHERE a.id = 4)-[e]-(b) COLUMNS (e.since) -> (4;5)
		MATCH (a)->(b)->(c)->(a) WHERE a.id < b.id AND a.id < c.id COLUMNS (a.id, b.id, c.id) -> (1,2,3)
		MATCH (a)-[IS lives]->(c), (b)-[IS lives]->(c), (a)->(b) COLUMNS (a.name, b.name) -> (Ada,Bob)
		MATCH (IS city)->(b) COLUMNS (b.name) -> ()
		MATCH (a WHERE a.id = 1)-[IS knows]->{1,2}(b) COLUMNS (b.id) -> (2;3)
		MATCH (a WHERE a.id = 2)-[IS knows]->{1,1}(b) COLUMNS (b.id) -> (3)
		MATCH p = (a WHERE a.id = 2)-[e IS knows WHERE e.since IN (SELECT 2 UNION SELECT 4)]->{,3}(b) \
			COLUMNS (path_length(p), b.id, count(e.since), \
coalesce(sum(e.since * a.id), 0)) -> (0,2,0,0;1,3,1,4;2,4,2,12)
		MATCH p = ANY SHORTEST (a WHERE a.id = 1)-[e]->+(b WHERE b.name = 'Di') \
			COLUMNS (path_length(p), string_agg(e.b::text, '>')) -> (3,2>3>4)
		MATCH p = ANY SHORTEST (a WHERE a.id = 1)->{1,2}(b WHERE b.id = 4) COLUMNS (path_length(p)) -> ()
		MATCH p = ANY SHORTEST (a)->+(a) COLUMNS (a.id, path_length(p)) -> (1,3;2,3;3,3;4,1)
		MATCH ANY SHORTEST (a WHERE a.id = 1)-[e IS knows]->+(b) WHERE sum(e.since) > 6 COLUMNS (b.id) -> (4)
		SELECT id, n FROM people, \
GRAPH_TABLE (g MATCH p = ANY SHORTEST (a WHERE a.id = people.id)->*(b WHERE b.id = 3) \
			COLUMNS (path_length(p) AS n)) ORDER BY 1 -> (1,2;2,1;3,0)
		MATCH (a IS nobody) COLUMNS (a.id) -> 42704
		MATCH (a IS knows) COLUMNS (a.id) -> 42704
		MATCH (a IS city) COLUMNS (a.id) -> 42703
		MATCH (a) COLUMNS (name) -> 42703
		MATCH (a)-[a]->(b) COLUMNS (a.id) -> 42712
		MATCH (a)-[e]->{1,2}(b) COLUMNS (e.since) -> 42803
		MATCH (a) COLUMNS (count(*)) -> 42803
		MATCH (a) COLUMNS (grouping(a.id)) -> 42803
		MATCH (a WHERE a.id) COLUMNS (a.id) -> 42804
		MATCH (a) COLUMNS (a) -> 0A000
		MATCH (a)->+(b) COLUMNS (a.id) -> 0A000
		MATCH ANY SHORTEST (a)->()->+(b) COLUMNS (a.id) -> 0A000
		MATCH (a)-[e WHERE e.since > a.id]->{1,2}(b) COLUMNS (a.id) -> 0A000
		MATCH (a)-{1,30}(b) COLUMNS (a.id) -> 54001
		MATCH (a)-[IS knows]->{1000000}(b) COLUMNS (a.id) -> 54001
		SELECT * FROM GRAPH_TABLE (g MATCH (a) COLUMNS (a.id)) FOR UPDATE -> 0A000
		SELECT * FROM GRAPH_TABLE (people MATCH (a) COLUMNS (a.id)) -> 42809
		TABLE g -> 42809
		DELETE FROM g -> 42809`)
}

func TestGraphsInTransactionsAndRoutines(t *testing.T) {
	_, c := social(t)
	graphScript(t, c, `
		CREATE FUNCTION hops(x int, y int) RETURNS int LANGUAGE plpgsql AS $$ DECLARE n int; BEGIN \
			SELECT length INTO n FROM GRAPH_TABLE (g \
			MATCH p = ANY SHORTEST (a WHERE a.id = x)-[IS knows]->*(b WHERE b.id = y) \
			COLUMNS (path_length(p) AS length)); RETURN n; END $$ -> CREATE FUNCTION
		CREATE FUNCTION friends(who int) RETURNS SETOF text STABLE BEGIN ATOMIC \
			SELECT * FROM GRAPH_TABLE (g MATCH (a WHERE a.id = who)-[IS knows]->(b) COLUMNS (b.name)); END \
			-> CREATE FUNCTION
		SELECT hops(1, 4), hops(2, 4), hops(4, 1) IS NULL, friends(1) -> (3,2,t,Bob)
		BEGIN; INSERT INTO knows VALUES (1, 4, 9); SAVEPOINT s -> SAVEPOINT
		SELECT hops(1, 4) -> (1)
		ALTER PROPERTY GRAPH g DROP EDGE TABLES (knows) CASCADE -> ALTER PROPERTY GRAPH
		SELECT friends(1) -> 42883
		ROLLBACK TO s; DELETE FROM people WHERE id = 3; DELETE FROM knows WHERE b = 4 AND a = 1 -> DELETE 1
		SELECT hops(1, 4) IS NULL -> (t)
		ROLLBACK -> ROLLBACK
		SELECT hops(1, 4) -> (3)`)
}

func TestGraphPrivileges(t *testing.T) {
	_, c := social(t)
	graphScript(t, c, `
		CREATE ROLE r; GRANT SELECT (id, name) ON people TO r; GRANT SELECT ON knows TO r; SET ROLE r -> SET
		MATCH (a IS person) COLUMNS (a.id) -> 42501
		ALTER PROPERTY GRAPH g DROP EDGE TABLES (lives) -> 42501
		DROP PROPERTY GRAPH g -> 42501
		RESET ROLE; GRANT UPDATE ON PROPERTY GRAPH g TO r -> 0LP01
		RESET ROLE; GRANT SELECT ON PROPERTY GRAPH g TO r; SET ROLE r -> SET
		MATCH (a WHERE a.id = 1)-[IS knows]->(b) COLUMNS (b.name) -> (Bob)
		MATCH (a IS person WHERE a.salary > 1) COLUMNS (a.id) -> 42501
		MATCH (a WHERE a.id = 1)->(b) COLUMNS (b.name) -> 42501
		RESET ROLE; ALTER TABLE people ENABLE ROW LEVEL SECURITY; CREATE POLICY p ON people USING (id <> 2) \
			-> CREATE POLICY
		CREATE VIEW reach AS SELECT * FROM GRAPH_TABLE (g MATCH ANY SHORTEST (a WHERE a.id = 1)-[IS knows]->+(b) \
			COLUMNS (b.salary)); GRANT SELECT ON reach TO r; SET ROLE r -> SET
		SELECT count(*) FROM reach -> (4)
		MATCH ANY SHORTEST (a WHERE a.id = 1)-[IS knows]->+(b) COLUMNS (b.id) -> ()
		MATCH ANY SHORTEST (a WHERE a.id = 1)-[IS knows]->+(b WHERE b.id = 3) COLUMNS (b.id) -> ()
		MATCH (a WHERE a.id = 1)-[IS knows]->{2}(b) COLUMNS (b.id) -> ()
		RESET ROLE; REVOKE ALL ON PROPERTY GRAPH g FROM r; SET ROLE r -> SET
		MATCH (a WHERE a.id = 1)-[IS knows]->{2}(b) COLUMNS (b.id) -> 42501`)
}

func TestGraphDefinitions(t *testing.T) {
	_, c := social(t)
	graphScript(t, c, `
		CREATE PROPERTY GRAPH g -> 42P07
		CREATE PROPERTY GRAPH IF NOT EXISTS g -> CREATE PROPERTY GRAPH
		CREATE TABLE keyless (k int, doc json); CREATE VIEW plain AS SELECT -> CREATE VIEW
		CREATE OR REPLACE PROPERTY GRAPH plain -> 42809
		CREATE OR REPLACE VIEW g AS SELECT 1 -> 42809
		CREATE PROPERTY GRAPH h VERTEX TABLES (keyless) -> 42P17
		CREATE PROPERTY GRAPH h VERTEX TABLES (keyless KEY (doc)) -> 42883
		CREATE PROPERTY GRAPH h VERTEX TABLES (keyless KEY (nothing)) -> 42703
		CREATE PROPERTY GRAPH h VERTEX TABLES (g) -> 42809
		CREATE PROPERTY GRAPH h VERTEX TABLES (people, people) -> 42712
		CREATE PROPERTY GRAPH h VERTEX TABLES (people, cities PROPERTIES (code AS id)) -> 42804
		CREATE PROPERTY GRAPH h VERTEX TABLES (people LABEL l, cities LABEL l) -> 42P17
		CREATE PROPERTY GRAPH h VERTEX TABLES (people LABEL l PROPERTIES (id) \
			LABEL m PROPERTIES (salary AS id)) -> 42P17
		CREATE PROPERTY GRAPH h VERTEX TABLES (people PROPERTIES (id + 1)) -> 42601
		CREATE PROPERTY GRAPH h VERTEX TABLES (people PROPERTIES ((SELECT 1) AS one)) -> 0A000
		CREATE PROPERTY GRAPH h VERTEX TABLES (people) EDGE TABLES (knows SOURCE people DESTINATION people) -> 42P17
		CREATE PROPERTY GRAPH h VERTEX TABLES (people) EDGE TABLES (lives SOURCE people DESTINATION cities) -> 42704
		CREATE PROPERTY GRAPH h VERTEX TABLES (people) \
			EDGE TABLES (lives SOURCE people DESTINATION KEY (city) REFERENCES people (id)) -> 42P17
		ALTER VIEW g SET (security_invoker = false) -> 0A000
		CREATE RULE r AS ON INSERT TO g DO INSTEAD NOTHING -> 42809
		CREATE MATERIALIZED VIEW m WITH (incremental) AS SELECT * FROM GRAPH_TABLE (g \
			MATCH () COLUMNS (1 AS one)) -> 0A000
		DROP PROPERTY GRAPH plain -> 42809
		BEGIN; CREATE VIEW w AS SELECT * FROM GRAPH_TABLE (g MATCH (a IS person) COLUMNS (a.id)) -> CREATE VIEW
		ALTER PROPERTY GRAPH g ADD VERTEX TABLES (w KEY (id)) -> 42P17
		ROLLBACK; BEGIN; CREATE FUNCTION f() RETURNS int8 RETURN 1 -> CREATE FUNCTION
		ALTER PROPERTY GRAPH g ADD VERTEX TABLES (keyless KEY (k) PROPERTIES (f() AS f)) -> ALTER PROPERTY GRAPH
		CREATE OR REPLACE FUNCTION f() RETURNS int8 \
			RETURN (SELECT count(*) FROM GRAPH_TABLE (g MATCH (IS person) COLUMNS (1 AS one))) -> 42P17
		ROLLBACK -> ROLLBACK
		CREATE TEMP TABLE scratch (k int PRIMARY KEY) -> CREATE TABLE
		ALTER PROPERTY GRAPH g ADD VERTEX TABLES (scratch) -> 42P17

		CREATE MATERIALIZED VIEW v AS SELECT * FROM cities, GRAPH_TABLE (g MATCH (a IS person)-[e IS lives]->(b) \
			WHERE b.code = cities.code COLUMNS (a.name AS who)) WITH NO DATA -> CREATE MATERIALIZED VIEW
		ALTER TABLE cities RENAME TO a; ALTER TABLE people RENAME name TO code; \
			ALTER TABLE knows RENAME b TO id -> ALTER TABLE
		ALTER TABLE people ADD since int; CREATE SCHEMA s; ALTER PROPERTY GRAPH g SET SCHEMA s -> ALTER PROPERTY GRAPH
		SET search_path = public, s; REFRESH MATERIALIZED VIEW v -> REFRESH MATERIALIZED VIEW
		SELECT who FROM v ORDER BY 1 -> (Ada;Bob)
		MATCH (x WHERE x.name = 'Ada')-[e IS knows]->() COLUMNS (e.b) -> (2)
		SELECT graph::text FROM cairn.property_graphs -> (g)
		DROP TABLE knows -> 2BP01
		ALTER TABLE people ALTER salary TYPE int8 -> 0A000
		ALTER PROPERTY GRAPH g ALTER VERTEX TABLE people ALTER LABEL person DROP PROPERTIES (salary) \
			-> ALTER PROPERTY GRAPH
		ALTER TABLE people ALTER salary TYPE int8 -> ALTER TABLE
		ALTER PROPERTY GRAPH g ALTER VERTEX TABLE people ALTER LABEL person \
			ADD PROPERTIES (salary * 2 AS pay) -> ALTER PROPERTY GRAPH
		MATCH (x WHERE x.id = 2) COLUMNS (x.pay) -> (40)
		ALTER PROPERTY GRAPH g ALTER VERTEX TABLE people ALTER LABEL named DROP PROPERTIES (name) -> 42P17
		ALTER PROPERTY GRAPH g ALTER EDGE TABLE lives DROP LABEL lives -> 42P17
		ALTER PROPERTY GRAPH g ALTER VERTEX TABLE people DROP LABEL person -> 2BP01
		ALTER PROPERTY GRAPH g DROP VERTEX TABLES (cities) -> 2BP01
		CREATE OR REPLACE PROPERTY GRAPH s.g VERTEX TABLES (people) -> 2BP01
		ALTER TABLE people DROP salary CASCADE -> ALTER TABLE
		TABLE v -> 42P01
		DROP PROPERTY GRAPH g -> 42P01
		DROP PROPERTY GRAPH IF EXISTS g -> DROP PROPERTY GRAPH`)
}

// TestSearchSpillsAndObeysLimits searches a path of many vertices with little memory, and then with little time.
func TestSearchSpillsAndObeysLimits(t *testing.T) {
	_, c := social(t)
	run(t, c, `INSERT INTO people SELECT g FROM generate_series(5, 8000) g;
		INSERT INTO knows SELECT g / 2, g FROM generate_series(8, 8000) g; INSERT INTO knows SELECT 4,
generate_series(5, 7);
		SET work_mem = '64kB'`)
	const query = "EXPLAIN (ANALYZE) SELECT FROM GRAPH_TABLE (g MATCH ANY SHORTEST (a WHERE a.id = 1)-[IS knows]->+" +
		"(b WHERE b.id = 8000) COLUMNS (a.id))"
	if plan := sqltest.Rows(t, c, query); strings.Contains(plan, "Hash Join") || strings.Contains(plan, "never") {
		t.Errorf("a search without statistics has the plan %s", plan)
	}
	graphScript(t, c, `
		SELECT count(*), max(n), \
max(edges) FROM GRAPH_TABLE (g MATCH p = ANY SHORTEST (a WHERE a.id = 4)-[e IS knows]-*(b) \
			COLUMNS (path_length(p) AS n, count(e.a) AS edges)) -> (8000,11,11)
		SET statement_timeout = '100ms' -> SET
		MATCH ANY SHORTEST (a WHERE a.id = 1)-[IS knows]->{1000000000,}(b WHERE b.id = 2) COLUMNS (a.id) -> 57014`)
}
