-- Cairn only
CREATE TABLE a (id int PRIMARY KEY, x int, y int, v int[]);
--> CREATE TABLE
CREATE INDEX a_x ON a (x);
--> CREATE INDEX
CREATE INDEX a_y ON a (y);
--> CREATE INDEX
CREATE INDEX a_v ON a USING gin (v);
--> CREATE INDEX
CREATE TABLE b (id int PRIMARY KEY, a int, z int);
--> CREATE TABLE
CREATE INDEX b_a ON b (a);
--> CREATE INDEX
INSERT INTO a SELECT i, i % 100, i % 2, ARRAY[i] FROM generate_series(1, 1000) i;
--> INSERT 0 1000
INSERT INTO b SELECT i, i, i FROM generate_series(1, 200) i;
--> INSERT 0 200
ANALYZE a, b;
--> ANALYZE
CREATE FUNCTION outline(hints text, query text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE document json;
BEGIN
    EXECUTE format('EXPLAIN (HINTS, FORMAT JSON) /*+ %s */ %s', hints, query) INTO document;
    RETURN concat_ws(' ! ', document->0->>'Plan Hints', document->0->>'Hints Not Followed');
END $$;
--> CREATE FUNCTION
SET pg_hint_plan.parse_messages = log;
--> SET

-- Scans.
SELECT h, outline(h, 'SELECT * FROM a WHERE id = 1 AND x = 1 AND y = 1 AND v @> ''{1}''') FROM unnest(ARRAY[
    '', 'SeqScan(a)', 'indexscan(a a_y)', 'IndexScanRegexp(a _x$)', 'BitmapScan(a a_y)', 'BitmapScan(a a_x a_y)',
    'BitmapScan(a a_v)', 'NoIndexScan(a)', 'IndexOnlyScan(a a_x)', 'IndexScan(a gone)', 'SeqScan(A)', 'TidScan(a)',
    'SeqScan(a) IndexScan(a a_x)', 'SeqScan(a) Oops(', 'Set(role postgres)']) h;
--> h | outline
--> "" | IndexScan(a a_pkey)
--> SeqScan(a) | SeqScan(a)
--> indexscan(a a_y) | IndexScan(a a_y)
--> IndexScanRegexp(a _x$) | IndexScan(a a_x)
--> BitmapScan(a a_y) | BitmapScan(a a_y)
--> BitmapScan(a a_x a_y) | BitmapScan(a a_x a_y)
--> BitmapScan(a a_v) | BitmapScan(a a_v)
--> NoIndexScan(a) | BitmapScan(a a_pkey)
--> IndexOnlyScan(a a_x) | IndexScan(a a_pkey) ! IndexOnlyScan(a a_x): table "a" cannot be read in this way
--> IndexScan(a gone) | IndexScan(a a_pkey) ! IndexScan(a gone): the table has no index "gone"
--> SeqScan(A) | IndexScan(a a_pkey) ! SeqScan(A): the statement has no relation "A"
--> TidScan(a) | IndexScan(a a_pkey) ! TidScan(a): this kind of hint is not supported by Cairn
--> SeqScan(a) IndexScan(a a_x) | IndexScan(a a_x) ! SeqScan(a): a later hint overrides it
--> SeqScan(a) Oops( | SeqScan(a) ! Oops(: syntax error: a name or a parenthesis is missing
--> Set(role postgres) | IndexScan(a a_pkey) ! Set(role postgres): a hint can set only the parameters that enable Cairn's plan methods
SELECT h, outline(h, 'SELECT x FROM a "my ""a" WHERE x = 1') FROM unnest(ARRAY[
    'IndexOnlyScan("my ""a")', 'NoIndexOnlyScan("my ""a")', 'Set(enable_indexonlyscan off)', 'SeqScan(a)']) h;
--> h | outline
--> IndexOnlyScan("my ""a") | IndexScan("my ""a" a_x)
--> NoIndexOnlyScan("my ""a") | BitmapScan("my ""a" a_x)
--> Set(enable_indexonlyscan off) | SeqScan("my ""a")
--> SeqScan(a) | IndexScan("my ""a" a_x) ! SeqScan(a): the statement has no relation "a"
SELECT h, outline(h, 'SELECT * FROM a WHERE x = 1 ORDER BY id LIMIT 1') FROM unnest(ARRAY[
    'IndexScan(a a_pkey)', 'IndexScan(a a_x)', 'SeqScan(a) Fallback(a)']) h;
--> h | outline
--> IndexScan(a a_pkey) | SeqScan(a)
--> IndexScan(a a_x) | IndexScan(a a_x)
--> SeqScan(a) Fallback(a) | Fallback(a) SeqScan(a)
SELECT outline('IndexScan(a)', 'SELECT * FROM a');
--> outline
--> SeqScan(a) ! IndexScan(a): table "a" cannot be read in this way
SELECT outline('SeqScan(a)', q) FROM unnest(ARRAY[
    'UPDATE a SET y = 0 WHERE id = 1', 'DELETE FROM a WHERE id = 1', 'SELECT (SELECT x FROM a WHERE id = 1)',
    'INSERT INTO b SELECT id FROM a WHERE id = 1', 'SELECT FROM a WHERE false',
    'MERGE INTO a USING (VALUES (1)) s(k) ON id = k WHEN MATCHED THEN DELETE',
    'SELECT FROM a WHERE id = 1 UNION ALL SELECT FROM a WHERE id = 2']) q;
--> outline
--> SeqScan(a)
--> SeqScan(a)
--> SeqScan(a)
--> SeqScan(a)
--> SeqScan(a): the plan does not read the table
--> HashJoin(s a) Leading((a s)) SeqScan(a)
--> SeqScan(a#1) SeqScan(a#2)
CREATE EXTENSION vector;
--> CREATE EXTENSION
CREATE TABLE e (id int PRIMARY KEY, k int, v vector(2));
--> CREATE TABLE
CREATE INDEX e_k ON e (k);
--> CREATE INDEX
CREATE INDEX e_v ON e USING hnsw (v vector_l2_ops);
--> CREATE INDEX
SELECT h, outline(h, 'SELECT id FROM e WHERE k = 1 ORDER BY v <-> ''[1,1]'' LIMIT 3') FROM unnest(ARRAY[
    'IndexScan(e e_v)', 'IndexScan(e e_k)', 'SeqScan(e)']) h;
--> h | outline
--> IndexScan(e e_v) | IndexScan(e e_v)
--> IndexScan(e e_k) | IndexScan(e e_k)
--> SeqScan(e) | SeqScan(e)

-- Joins.
SELECT h, outline(h, 'SELECT * FROM a JOIN b ON b.a = a.id JOIN b c ON c.z = b.z') FROM unnest(ARRAY[
    'NestLoop(a b) MergeJoin(a b c)', 'Leading(a c b)', 'Leading((c (a b))) NestLoop(a b) NoHashJoin(a b c)',
    'Rows(b c #1)', 'Leading(a b c) HashJoin(b c)']) h;
--> h | outline
--> NestLoop(a b) MergeJoin(a b c) | IndexScan(a a_pkey) Leading(((b a) c)) MergeJoin(a b c) NestLoop(a b) SeqScan(b) SeqScan(c)
--> Leading(a c b) | HashJoin(a b c) Leading(((a c) b)) NestLoop(a c) SeqScan(a) SeqScan(b) SeqScan(c)
--> Leading((c (a b))) NestLoop(a b) NoHashJoin(a b c) | IndexScan(b b_a) Leading((c (a b))) MergeJoin(a b c) NestLoop(a b) SeqScan(a) SeqScan(c)
--> Rows(b c #1) | HashJoin(b c) IndexScan(a a_pkey) Leading(((b c) a)) NestLoop(a b c) SeqScan(b) SeqScan(c)
--> Leading(a b c) HashJoin(b c) | HashJoin(a b c) HashJoin(a b) Leading(((a b) c)) SeqScan(a) SeqScan(b) SeqScan(c) ! HashJoin(b c): the relations cannot be joined in this order
SELECT h, outline(h, 'SELECT * FROM a LEFT JOIN (b JOIN b c ON c.z < b.z) ON b.a = a.id') FROM unnest(ARRAY[
    'Leading(a b c)', 'HashJoin(b c)']) h;
--> h | outline
--> Leading(a b c) | HashJoin(a b c) Leading(((b c) a)) NestLoop(b c) SeqScan(a) SeqScan(b) SeqScan(c) ! Leading(a b c): the relations cannot be joined in this order
--> HashJoin(b c) | HashJoin(a b c) Leading(((b c) a)) NestLoop(b c) SeqScan(a) SeqScan(b) SeqScan(c) ! HashJoin(b c): the join cannot be made in this way
CREATE VIEW s AS SELECT b.a FROM b JOIN b c USING (z);
--> CREATE VIEW
SELECT outline('MergeJoin(a s)', q) FROM unnest(ARRAY[
    'SELECT * FROM a JOIN s ON s.a = a.id', 'WITH s AS (SELECT a FROM b) SELECT * FROM a JOIN s ON s.a = a.id',
    'WITH s AS MATERIALIZED (SELECT a FROM b) SELECT * FROM a JOIN s ON s.a = a.id',
    'SELECT * FROM a JOIN (SELECT 1 UNION SELECT z FROM b) s(k) ON k = id',
    'SELECT * FROM a JOIN generate_series(1, 2) s ON s = id',
    'SELECT * FROM a WHERE NOT EXISTS (SELECT FROM b s WHERE s.a = a.id)']) q;
--> outline
--> HashJoin(b c) Leading((a (b c))) MergeJoin(a b c) SeqScan(a) SeqScan(b) SeqScan(c)
--> IndexScan(b b_a) Leading((a b)) MergeJoin(b a) SeqScan(a)
--> Leading((a s)) MergeJoin(a s) SeqScan(a) SeqScan(b)
--> Leading((a s)) MergeJoin(a s) SeqScan(a) SeqScan(b)
--> Leading((a s)) MergeJoin(a s) SeqScan(a)
--> IndexScan(s b_a) Leading((a s)) MergeJoin(a s) SeqScan(a)
SELECT outline('HashJoin(a ANY_subquery)', 'SELECT * FROM a WHERE id IN (SELECT a FROM b LIMIT 2)');
--> outline
--> HashJoin(a b) Leading((a b)) SeqScan(a) SeqScan(b)
-- More relations than the exhaustive search takes, and than one join graph holds.
SELECT n, outline(format('Leading(%s)', backward), query) !~ '!' AS ordered,
    outline(format('MergeJoin(t%s t%s)', n - 1, n), query) !~ '!' AS method,
    outline('Set(enable_hashjoin off) ' || outline('', query), query) = outline('', query) AS reproduced
FROM unnest(ARRAY[12, 30]) n, LATERAL (
    SELECT string_agg('t' || i, ' ' ORDER BY i DESC) AS backward,
        'SELECT 1 FROM b t1' || string_agg(format(' JOIN b t%s ON t%1$s.id = t%s.z', i, i - 1), '' ORDER BY i) AS query
    FROM generate_series(2, n) i) q;
--> n | ordered | method | reproduced
--> 12 | t | t | t
--> 30 | t | t | t

-- Partitions take the indexes of their root.
RESET pg_hint_plan.parse_messages;
--> RESET
CREATE TABLE p (k int, x int, y int) PARTITION BY LIST (k);
--> CREATE TABLE
CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
--> CREATE TABLE
CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2) PARTITION BY LIST (y);
--> CREATE TABLE
CREATE TABLE p21 PARTITION OF p2 DEFAULT;
--> CREATE TABLE
CREATE INDEX p_x ON p (x);
--> CREATE INDEX
INSERT INTO p VALUES (1, 2), (1, 1), (2, 4), (2, 3);
--> INSERT 0 4
EXPLAIN /*+ IndexScan(p p_x) */ (COSTS OFF, HINTS) SELECT * FROM p WHERE x > 0;
--> QUERY PLAN
--> Append
-->   ->  Index Scan using p1_x_idx on p1 p
-->         Index Cond: (x > 0)
-->   ->  Index Scan using p21_x_idx on p21 p
-->         Index Cond: (x > 0)
--> Hints Followed: IndexScan(p p_x)
--> Plan Hints: IndexScan(p p_x)
--> Plan Identifier: 7491081384038454175
--> EXPLAIN
SELECT /*+ IndexScan(p p_x) */ * FROM p WHERE x > 0;
--> k | x | y
--> 1 | 1 | NULL
--> 1 | 2 | NULL
--> 2 | 3 | NULL
--> 2 | 4 | NULL
SELECT /*+ IndexScan(p gone) */ count(*) FROM p;
--> WARNING: hint IndexScan(p gone) was not followed: the table has no such index
--> count
--> 4
CREATE INDEX p1_y ON p1 (y);
--> CREATE INDEX
EXPLAIN (COSTS OFF) SELECT /*+ IndexScan(p p1_y) */ * FROM p WHERE y > 0;
--> QUERY PLAN
--> Append
-->   ->  Index Scan using p1_y on p1 p
-->         Index Cond: (y > 0)
-->   ->  Seq Scan on p21 p
-->         Filter: (y > 0)
--> Hints Followed: IndexScan(p p1_y)
--> EXPLAIN

-- The order of the rows shows the plan: 99 comes first in the table, and 100 in the index.
SELECT /*+ IndexScan(a a_x) */ id FROM a WHERE id IN (99, 100) LIMIT 1;
--> id
--> 100
SELECT /*+ IndexScan(a a_x) */ id FROM a WHERE id IN (199, 200) LIMIT 1;
--> id
--> 200
SELECT /*+ SeqScan(a) */ id FROM a WHERE id IN (99, 100) LIMIT 1;
--> id
--> 99
PREPARE q AS SELECT /*+ IndexScan(a a_x) SeqScan(nothing) */ id FROM a WHERE id IN (99, $1) LIMIT 1;
--> PREPARE
EXECUTE q(100);
--> WARNING: hint SeqScan(nothing) was not followed: the statement has no relation "nothing"
--> id
--> 100
EXECUTE /*+ SeqScan(a) */ q(100);
--> WARNING: hint SeqScan(a) was not followed: this kind of statement takes no hints
--> WARNING: hint SeqScan(nothing) was not followed: the statement has no relation "nothing"
--> id
--> 100
SET pg_hint_plan.enable_hint = off;
--> SET
EXECUTE q(100);
--> id
--> 99
RESET pg_hint_plan.enable_hint;
--> RESET
DECLARE c CURSOR WITH HOLD FOR SELECT /*+ IndexScan(a a_x) */ id FROM a WHERE id IN (99, 100);
--> DECLARE CURSOR
FETCH c;
--> id
--> 100
--> FETCH 1
CREATE TABLE copied AS SELECT /*+ IndexScan(a a_x) */ id FROM a WHERE id IN (99, 100) LIMIT 1;
--> SELECT 1
TABLE copied;
--> id
--> 100
CREATE FUNCTION in_sql() RETURNS SETOF int LANGUAGE sql STABLE AS
    'SELECT /*+ IndexScan(a a_x) */ id FROM a WHERE id IN (99, 100) LIMIT 1';
--> CREATE FUNCTION
CREATE FUNCTION in_plpgsql() RETURNS SETOF int LANGUAGE plpgsql AS $$
DECLARE n int;
BEGIN
    SELECT /*+ IndexScan(a a_x) */ id INTO n FROM a WHERE id IN (99, 100);
    RETURN NEXT n;
    FOR n IN SELECT /*+ IndexScan(a a_x) */ id FROM a WHERE id IN (99, 100) LIMIT 1 LOOP RETURN NEXT n; END LOOP;
    RETURN QUERY SELECT /*+ IndexScan(a a_x) */ id FROM a WHERE id IN (99, 100) LIMIT 1;
    PERFORM /*+ SeqScan(nothing) */ id FROM a;
END $$;
--> CREATE FUNCTION
SELECT * FROM in_sql(), in_plpgsql();
--> WARNING: hint SeqScan(nothing) was not followed: the statement has no relation "nothing"
--> in_sql | in_plpgsql
--> 100 | 100
--> 100 | 100
--> 100 | 100
SELECT '/*+ SeqScan(text) */' /* plain */ /*+ Memoize(a b) */ /*+ SeqScan(a) */;
--> WARNING: hint Memoize(a b) was not followed: this kind of hint is not supported by Cairn
--> WARNING: hint SeqScan(a) was not followed: only the first hint comment of a statement is read
--> ?column?
--> /*+ SeqScan(text) */

-- No hint shows a hidden row to a condition that could reveal it.
CREATE ROLE guest;
--> CREATE ROLE
GRANT SELECT ON a, b TO guest;
--> GRANT
ALTER TABLE a ENABLE ROW LEVEL SECURITY;
--> ALTER TABLE
CREATE POLICY few ON a USING (id < 3 AND y = 1);
--> CREATE POLICY
SET ROLE guest;
--> SET
SELECT /*+ IndexScan(a a_x) */ id FROM a WHERE 1 / x = 1;
--> id
--> 1
SELECT /*+ SeqScan(a) */ id FROM a WHERE 1 / x = 1;
--> id
--> 1
SELECT /*+ BitmapScan(a a_x) */ id FROM a WHERE x >= 0 AND 1 / x = 1;
--> id
--> 1
SELECT /*+ Leading((b a)) NestLoop(a b) IndexScan(a a_x) */ a.id FROM a, b WHERE x = z - 1 AND 1 / x = z - 1;
--> id
--> 1
RESET ROLE;
--> RESET

-- The plan that writes one partition can contain the scan of another hierarchy.
CREATE TABLE guarded (k int) PARTITION BY LIST (k);
--> CREATE TABLE
CREATE TABLE guarded1 PARTITION OF guarded DEFAULT;
--> CREATE TABLE
ALTER TABLE guarded ENABLE ROW LEVEL SECURITY;
--> ALTER TABLE
CREATE POLICY known ON guarded USING (EXISTS (SELECT FROM p));
--> CREATE POLICY
GRANT ALL ON guarded, p TO guest;
--> GRANT
SET ROLE guest;
--> SET
INSERT INTO guarded VALUES (1);
--> INSERT 0 1
UPDATE /*+ SeqScan(p) */ guarded SET k = 2;
--> UPDATE 1
RESET ROLE;
--> RESET

LOAD 'pg_hint_plan';
--> LOAD
LOAD 'auto_explain';
--> ERROR 0A000: LOAD is not supported by Cairn yet
CREATE EXTENSION pg_hint_plan;
--> CREATE EXTENSION
INSERT INTO hint_plan.hints (query_id, application_name, hints) VALUES (1, '', 'SeqScan(a)');
--> ERROR 0A000: the hint table of pg_hint_plan is not supported by Cairn
--> HINT: Use cairn.pin_plan() instead.
--> CONTEXT: PL/pgSQL function hint_plan.refuse_hint() line 3 at RAISE
SET pg_hint_plan.enable_hint_table = on;
--> ERROR 0A000: the value "on" for parameter "pg_hint_plan.enable_hint_table" is not supported by Cairn yet
SET pg_hint_plan.debug_print = on;
--> SET
SET pg_hint_plan.message_level = notice;
--> SET
SELECT /*+ SeqScan(a) */ id FROM a WHERE id = 1;
--> NOTICE: hint SeqScan(a) was followed
--> id
--> 1
