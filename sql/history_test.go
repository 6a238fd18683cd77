package sql_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/cairndb/cairn/test/harness/sqlscript"
	"github.com/cairndb/cairn/test/harness/sqltest"
	"github.com/cairndb/cairn/test/harness/tier"
)

// timeline runs scripts in which a line such as "mark @a" gives the present time a name. "PAST" abbreviates FOR
// SYSTEM_TIME AS OF. Other lines are as for sqltest.Script, but must only succeed if they have no arrow.
type timeline struct {
	t     *testing.T
	node  *sqltest.Node
	c     *pgx.Conn
	names []string
}

func newTimeline(t *testing.T) *timeline {
	node := sqlscript.StartNode(t)
	return &timeline{t, node, node.Connect(t, ""), []string{"PAST", "FOR SYSTEM_TIME AS OF"}}
}

func (l *timeline) expand(text string) string { return strings.NewReplacer(l.names...).Replace(text) }

func (l *timeline) rows(text string) string { return sqltest.Rows(l.t, l.c, l.expand(text)) }

func (l *timeline) now() string { return l.rows("SELECT quote_literal(clock_timestamp())") }

func (l *timeline) run(script string) {
	l.t.Helper()
	for line := range strings.Lines(strings.ReplaceAll(script, "\\\n", " ")) {
		name, marks := strings.CutPrefix(strings.TrimSpace(line), "mark ")
		switch {
		case marks:
			l.names = append(l.names, name, l.now())
		case strings.Contains(line, " -> "):
			sqltest.Script(l.t, l.c, l.expand(line))
		case name != "":
			l.rows(line)
		}
	}
}

const twoMoments = `
	CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 10), (2, 20), (3, 30)
	mark @a
	DELETE FROM t WHERE id = 1; UPDATE t SET v = 0 WHERE id = 2; INSERT INTO t VALUES (4, 4)
	mark @b
`

// TestHistorySpellings checks to which tables each form of the clauses applies.
func TestHistorySpellings(t *testing.T) {
	l := newTimeline(t)
	l.run(twoMoments)
	for _, from := range []string{
		"t PAST @a o", "t PAST @a AS o", "t o PAST @a", "ONLY public.t AS o (id, v) PAST @a", `t PAST @a "o" (id, v)`,
		"t AS OF SYSTEM TIME @a o", "t o AS OF SYSTEM TIME @a", "(TABLE t AS OF SYSTEM TIME @a) o",
		"t PAST timestamp with time zone @a - interval '0' minute o", "t PAST @a::timestamp AT TIME ZONE 'UTC' o",
		"t PAST CASE WHEN true THEN @a END o", "t PAST least(@a, now()) o TABLESAMPLE bernoulli (100)",
		"(SELECT x.* FROM t x JOIN t y USING (id, v) AS OF SYSTEM TIME @a) o",
		"(WITH w AS (TABLE t) SELECT * FROM w WHERE true AS OF SYSTEM TIME @a) o",
	} {
		l.run("SELECT sum(o.v) FROM " + from + " -> (60)\nBEGIN\nSELECT sum(o.v) FROM " + from + " -> (60)\n" +
			"UPDATE t SET v = o.v FROM " + from + " WHERE o.id = t.id AND o.v <> t.v RETURNING t.* -> (2,20)\nROLLBACK")
	}
	l.run(`
		SELECT sum(v) FROM t -> (34)
		SELECT count(*) FROM t a AS OF SYSTEM TIME @a, t b WHERE a = b -> (3)
		SELECT count(*) FROM t a AS OF SYSTEM TIME @a JOIN t b ON a = b -> (1)
		TABLE t AS OF SYSTEM TIME @a EXCEPT TABLE t AS OF SYSTEM TIME @b ORDER BY 1 -> (1,10;2,20)
		SELECT (SELECT sum(v) FROM t PAST @a), (SELECT sum(v) FROM t) GROUP BY 2 -> (60,34)
		CREATE TABLE c AS SELECT * FROM t AS OF SYSTEM TIME @a WHERE v > 5 -> SELECT 3
		SELECT * INTO d FROM t AS OF SYSTEM TIME @a WHERE v > 5 -> SELECT 3
		INSERT INTO t SELECT * FROM t AS OF SYSTEM TIME @a WHERE id NOT IN (SELECT id FROM t) -> 0A000
		INSERT INTO c SELECT * FROM t WHERE true AS OF SYSTEM TIME @a EXCEPT TABLE t -> 0A000
		WITH w AS (TABLE t) SELECT * FROM w PAST @a -> 0A000
		DELETE FROM t PAST @a -> 0A000
		COPY t PAST @a FROM STDIN -> 0A000
		SELECT * FROM t PAST @a o PAST @b -> 0A000
		SELECT * FROM t FOR SYSTEM_TIME ALL -> 0A000
		SELECT * FROM t PAST @a FOR UPDATE -> 0A000
		SELECT * FROM (TABLE t PAST @a) s FOR SHARE -> 0A000
		SELECT t.id FROM t, t PAST @a o WHERE t = o FOR UPDATE OF t -> (3)
		SELECT * FROM pg_class PAST @a -> 0A000
		SELECT * FROM c PAST @a -> 42P01
		SELECT * FROM t PAST max(1) -> 42803
		SELECT * FROM t PAST generate_series(1, 2) -> 0A000
		SELECT * FROM t, t PAST t.id o -> 42P01
		CREATE VIEW w AS TABLE t PAST @a -> 0A000
		CREATE MATERIALIZED VIEW w AS SELECT operation FROM cairn.row_changes('t', @a) -> 0A000
		CREATE POLICY p ON c USING (id IN (SELECT id FROM t PAST @a)) -> 0A000
		CREATE RULE r AS ON DELETE TO c DO INSERT INTO d TABLE t PAST @a -> 0A000
		CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT v FROM t PAST @a; END -> 0A000
		ALTER TABLE c ALTER v SET DEFAULT (SELECT 1 FROM t PAST @a) -> 0A000
		CREATE FUNCTION total() RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT sum(v) FROM t); END'
		INSERT INTO c SELECT id, total() FROM t AS OF SYSTEM TIME @a -> 0A000
		SELECT total() FROM t PAST @a WHERE id = 1 -> (34)
		INSERT INTO t SELECT * FROM t AS OF SYSTEM TIME @a ON CONFLICT DO NOTHING -> INSERT 0 1
		DELETE FROM t USING t PAST @a o WHERE o = t -> DELETE 2
		MERGE INTO t USING t PAST @a o ON o.id = t.id WHEN MATCHED THEN UPDATE SET v = o.v \
			WHEN NOT MATCHED THEN INSERT VALUES (o.id, o.v) WHEN NOT MATCHED BY SOURCE THEN DELETE -> MERGE 4
		TABLE t ORDER BY 1 -> (1,10;2,20;3,30)
		DROP TABLE t`)
	for source, want := range map[string]string{
		"t PAST @b": "2\t0\n3\t30\n4\t4\n", "t (v) AS OF SYSTEM TIME @a": "10\n20\n30\n",
		"(SELECT max(id) FROM t AS OF SYSTEM TIME @a)": "3\n",
	} {
		var out bytes.Buffer
		_, err := l.c.PgConn().CopyTo(t.Context(), &out, l.expand("COPY "+source+" TO STDOUT"))
		if err != nil || out.String() != want {
			t.Errorf("COPY %s: %q, %v", source, &out, err)
		}
	}
}

// TestHistoryTimesAreNotCached checks that each execution evaluates its times anew.
func TestHistoryTimesAreNotCached(t *testing.T) {
	l := newTimeline(t)
	l.run(twoMoments + `
		PREPARE p AS SELECT sum(v) FROM t PAST $1
		PREPARE recent AS SELECT sum(v) FROM t PAST '-1 microsecond'
		PREPARE everything AS TABLE t PAST $1
		CREATE FUNCTION in_sql(at timestamptz) RETURNS int STABLE LANGUAGE sql AS 'SELECT sum(v) FROM t PAST at'
		CREATE FUNCTION listed(at text) RETURNS int LANGUAGE sql AS $$SELECT count(*) FROM cairn.row_changes('t', at)$$
		CREATE FUNCTION in_pl(at text) RETURNS int LANGUAGE plpgsql AS $$DECLARE n int; r record; BEGIN \
			SELECT sum(v) INTO n FROM t AS OF SYSTEM TIME at; \
			FOR r IN SELECT * FROM t PAST at LOOP n := n + r.v; END LOOP; \
			CREATE TEMP TABLE x AS TABLE t PAST at; n := n + (SELECT sum(v) FROM x); DROP TABLE x; \
			RETURN n + (SELECT sum(v) FROM t PAST at); END$$
		SELECT in_sql(x::timestamptz), in_pl(x), listed(x) FROM unnest(ARRAY[@a, @b]) x -> (60,240,3;34,136,0)
		CREATE TABLE marks AS SELECT @a::timestamptz AS at; CREATE TABLE log (n int); CREATE SEQUENCE s
		CREATE FUNCTION marked() RETURNS timestamptz LANGUAGE sql AS 'TABLE marks'
		SELECT sum(v) FROM t PAST marked() -> (60)
		SELECT sum(v) FROM t PAST nextval('s') -> 25006
		CREATE RULE r AS ON INSERT TO marks DO INSTEAD INSERT INTO log VALUES (1)
		PREPARE ruled AS INSERT INTO marks SELECT now() FROM t PAST $1 WHERE v > 5
		EXECUTE ruled(@a) -> INSERT 0 3
		EXPLAIN ANALYZE EXECUTE p(@a)
		EXPLAIN (GENERIC_PLAN) TABLE t PAST $1`)
	for i := range 8 {
		l.run(fmt.Sprintf(`UPDATE t SET v = %d WHERE id = 2
			EXECUTE recent -> (%[2]d)
			SELECT sum(v) FROM t PAST '-1 microsecond' WHERE id > -%[1]d -> (%[2]d)
			EXECUTE p(@a) -> (60)
			EXECUTE p(@b) -> (34)`, i, 34+i))
		at, want := strings.Trim(l.expand([]string{"@a", "@b"}[i%2]), "'"), []int{60, 34}[i%2]
		for _, query := range []string{
			"SELECT sum(v) FROM t PAST $1", "SELECT sum(v) FROM t AS OF SYSTEM TIME $1::timestamptz",
			"SELECT 60 + coalesce(sum((new).v) - sum((old).v), 0) FROM cairn.row_changes('t', @a, $1)",
		} {
			var got int
			if err := l.c.QueryRow(t.Context(), l.expand(query), at).Scan(&got); err != nil || got != want {
				t.Errorf("%s: %d instead of %d, %v", query, got, want, err)
			}
		}
	}
	l.run(`ALTER TABLE t ADD w int; DEALLOCATE everything; PREPARE everything AS TABLE t PAST $1
		EXECUTE everything(@a) -> 0A000`)
}

// TestHistoryDefinitions checks that old rows have their old columns, and types that the present can use.
func TestHistoryDefinitions(t *testing.T) {
	l := newTimeline(t)
	l.run(`
		CREATE TYPE mood AS ENUM ('sad'); CREATE TYPE gone AS ENUM ('x'); CREATE TYPE pair AS (a int, b text)
		CREATE DOMAIN amount AS int; CREATE FUNCTION f(int) RETURNS int IMMUTABLE RETURN $1
		CREATE TABLE t (id int PRIMARY KEY, m mood[], g gone, p pair[], d amount); CREATE INDEX ON t (f(id))
		INSERT INTO t VALUES (1, '{sad}', 'x', ARRAY[(1, 'b')::pair], -1)
		CREATE VIEW v AS SELECT id, m[1], d FROM t; CREATE MATERIALIZED VIEW mv AS SELECT id FROM t
		CREATE MATERIALIZED VIEW iv WITH (incremental) AS SELECT id, avg(id)::int FROM t GROUP BY id
		CREATE TABLE big (id int PRIMARY KEY, v int); INSERT INTO big SELECT i, i FROM generate_series(1, 2000) i
		CREATE TABLE brief (at timestamptz) WITH (ttl_column = at, ttl = '1 hour')
		INSERT INTO brief VALUES (now() - interval '2 hours'), (now() - interval '30 minutes')
		mark @a
		ALTER TABLE brief SET (ttl = '1 minute')
		SELECT count(*) FROM brief PAST @a -> (1)
		DELETE FROM t; REFRESH MATERIALIZED VIEW mv; DROP VIEW v; DROP TYPE gone CASCADE
		ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'; ALTER TYPE pair DROP ATTRIBUTE a, ADD ATTRIBUTE c int
		ALTER DOMAIN amount ADD CHECK (VALUE > 0); ALTER TABLE t RENAME TO u
		CREATE OR REPLACE FUNCTION f(int) RETURNS int IMMUTABLE RETURN -$1
		SELECT *, pg_typeof(g) FROM t PAST @a WHERE f(id) = -1 -> (1,{blue},x,{"(b,)"},-1,text)
		SELECT to_json(u) FROM u PAST @a -> ({"id":1,"m":["blue"],"g":"x","p":[{"b":"b","c":null}],"d":-1})
		SELECT (old).* FROM cairn.row_changes('u', @a) -> (1,{blue},{"(b,)"},-1)
		SELECT * FROM v PAST @a, mv PAST @a, iv PAST @a WHERE m = 'blue' -> (1,blue,-1,1,1,1)
		SELECT operation FROM cairn.row_changes('mv', @a) -> (DELETE)
		INSERT INTO u SELECT id, m, p, d FROM u PAST @a -> 23514
		CREATE TABLE t AS TABLE t PAST @a; TABLE t -> (1,{blue},x,{"(b,)"},-1)
		DELETE FROM big WHERE id > 3; CREATE INDEX ON big (v); ANALYZE big
		SELECT id FROM big PAST @a WHERE v = 77 -> (77)`)
	plan := l.rows("EXPLAIN UPDATE big SET v = o.v FROM big PAST @a o WHERE o.id = big.id AND big.v = 2")
	if !strings.Contains(plan, "using big_pkey on big FOR SYSTEM_TIME AS OF") {
		t.Errorf("the old rows are not looked up: %s", plan)
	}
}

// TestHistoryIsOutsideTheTransaction checks that old rows neither show the writes of a transaction nor cause conflicts.
func TestHistoryIsOutsideTheTransaction(t *testing.T) {
	tier.Integration(t)
	l := newTimeline(t)
	other := l.node.Connect(t, "")
	l.run(twoMoments + "CREATE TABLE c (id int, filler text)")
	for _, level := range []string{"SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"} {
		l.run(`BEGIN ISOLATION LEVEL ` + level + `
			ALTER TABLE c ADD x int; INSERT INTO c SELECT i, repeat('x', 1500) FROM generate_series(1, 4000) i
			SELECT count(*) FROM c PAST clock_timestamp() -> (0)
			SELECT count(*) FROM cairn.row_changes('c', now()) -> (0)
			DECLARE k CURSOR WITH HOLD FOR SELECT v FROM t PAST @a ORDER BY id
			FETCH k -> (10)`)
		sqltest.Script(t, other, "UPDATE t SET v = v + 1 -> UPDATE 3")
		l.run(`COMMIT -> COMMIT
			FETCH k -> (20)
			CLOSE k; TRUNCATE c; ALTER TABLE c DROP x`)
	}
	l.run(`BEGIN; DECLARE k CURSOR FOR SELECT operation FROM cairn.row_changes('c', @a)
		FETCH k -> (INSERT)
		MOVE 3000 k -> MOVE 3000
		DECLARE j CURSOR FOR TABLE t PAST @b; MOVE j
		DELETE FROM t WHERE CURRENT OF j -> 24000
		ROLLBACK`)
}

// TestHistoryChanges checks the arguments and columns of cairn.row_changes.
func TestHistoryChanges(t *testing.T) {
	l := newTimeline(t)
	l.run(twoMoments + `
		SELECT operation, old, new FROM cairn.row_changes('t', @a) ORDER BY 1 \
			 -> (DELETE,(1,10),NULL;INSERT,NULL,(4,4);UPDATE,(2,20),(2,0))
		SELECT count(*) FROM cairn.row_changes('t'::regclass, until => @a, since => '-30m') -> (3)
		CREATE TABLE log AS SELECT * FROM cairn.row_changes('public.t', @a) -> SELECT 3
		INSERT INTO t SELECT (c.old).* FROM cairn.row_changes('t', @a) c WHERE operation = 'DELETE' -> INSERT 0 1
		SELECT * FROM cairn.row_changes('t', @b, @a) -> 22023
		SELECT * FROM cairn.row_changes('t', NULL) -> 22004
		SELECT * FROM cairn.row_changes('t') -> 42883
		SELECT * FROM cairn.row_changes('none', @a) -> 42P01
		SELECT * FROM cairn.row_changes('pg_class', @a) -> 0A000`)
	for column, want := range map[string]string{"commit_time": "34", "as_of_after": "34", "as_of_before": "60"} {
		l.run("SELECT sum(v) FROM t PAST '" + l.rows("SELECT DISTINCT "+column+" FROM log") + "' -> (" + want + ")")
	}
	l.run(`DROP TABLE log; ALTER TABLE t ALTER v TYPE date USING date '2000-01-01' + v
		SELECT * FROM cairn.row_changes('t', @a) -> 42804
		mark @c
		DROP TABLE t
		SELECT operation, count(*), min((old).v) FROM cairn.row_changes('t', @c) GROUP BY 1 -> (DELETE,4,2000-01-01)`)
}

// TestHistoryRights checks that the present privileges and policies govern old rows and changes.
func TestHistoryRights(t *testing.T) {
	newTimeline(t).run(`CREATE ROLE guest; GRANT CREATE ON SCHEMA public TO guest
		CREATE TABLE gone (); ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO guest; GRANT ALL ON gone TO guest` +
		twoMoments + `
		CREATE FUNCTION secret() RETURNS text RETURN @a; REVOKE ALL ON FUNCTION secret FROM PUBLIC
		DROP TABLE gone; REVOKE ALL ON t FROM guest; GRANT SELECT (id) ON t TO guest; SET ROLE guest
		SELECT min(id) FROM t PAST @a -> (1)
		SELECT v FROM t PAST @a -> 42501
		SELECT t FROM t PAST @a -> 42501
		CREATE TABLE c AS TABLE t PAST @a -> 42501
		CREATE TABLE c AS SELECT id FROM t PAST secret() WITH NO DATA -> 42501
		SELECT old FROM cairn.row_changes('t', @a) -> 42501
		SELECT (old).v FROM cairn.row_changes('t', @a) -> 42501
		SELECT (old).* FROM cairn.row_changes('t', @a) -> 42501
		SELECT c FROM cairn.row_changes('t', @a) c -> 42501
		SELECT * FROM cairn.row_changes('t', @a) -> 42501
		SELECT 1 FROM cairn.row_changes('t', @a) a JOIN cairn.row_changes('t', @a) b USING (old) -> 42501
		SELECT (old).id, (c.new).id FROM cairn.row_changes('t', @a) c WHERE operation = 'UPDATE' -> (2,2)
		TABLE gone PAST @a -> 42501
		SELECT count(*) FROM cairn.row_changes('gone', @a) -> 42501
		RESET ROLE; BEGIN; GRANT SELECT ON t TO guest; ALTER TABLE t ENABLE ROW LEVEL SECURITY
		CREATE POLICY p ON t USING (v > 10); SET ROLE guest
		SELECT sum(v) FROM t PAST @a WHERE 1 / (v - 10) < 5 -> (50)
		COMMIT
		SELECT operation, old, new FROM cairn.row_changes('t', @a) WHERE 1 / ((old).v - 10) < 5 -> (DELETE,(2,20),NULL)
		SELECT count(*) FROM cairn.row_changes('t', @a) -> (1)
		RESET ROLE; ALTER TABLE t ADD hidden bool; ALTER POLICY p ON t USING (hidden IS NULL); SET ROLE guest
		SELECT count(*) FROM cairn.row_changes('t', @a) -> 42501
		TABLE t PAST @a -> 42501`)
}
