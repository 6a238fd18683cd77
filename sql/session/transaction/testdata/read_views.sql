-- Every statement and cursor has its own read view, and modifies a row at most once.
CREATE TABLE t (id int PRIMARY KEY, v int, code int UNIQUE);
--> CREATE TABLE
CREATE INDEX ON t (v);
--> CREATE INDEX
INSERT INTO t SELECT g, 0, g FROM generate_series(1, 3000) g;
--> INSERT 0 3000

-- A cursor sees neither later writes nor writes that are rolled back, at any level.
\set script 'DECLARE c CURSOR FOR SELECT id, v FROM t ORDER BY id; FETCH 1 c; SAVEPOINT s; UPDATE t SET v = 1, id = id + 3000 WHERE id % 2 = 0; FETCH 2 c; DELETE FROM t WHERE id > 1500; MOVE 2000 c; ROLLBACK TO s; INSERT INTO t VALUES (2500000); FETCH 2 c; SELECT 1; MOVE ALL c; ROLLBACK;'
BEGIN ISOLATION LEVEL READ COMMITTED; :script
--> BEGIN
--> DECLARE CURSOR
--> id | v
--> 1 | 0
--> FETCH 1
--> SAVEPOINT
--> UPDATE 1500
--> id | v
--> 2 | 0
--> 3 | 0
--> FETCH 2
--> DELETE 2250
--> MOVE 2000
--> ROLLBACK
--> INSERT 0 1
--> id | v
--> 2004 | 0
--> 2005 | 0
--> FETCH 2
--> ?column?
--> 1
--> MOVE 995
--> ROLLBACK
BEGIN ISOLATION LEVEL REPEATABLE READ; :script
--> BEGIN
--> DECLARE CURSOR
--> id | v
--> 1 | 0
--> FETCH 1
--> SAVEPOINT
--> UPDATE 1500
--> id | v
--> 2 | 0
--> 3 | 0
--> FETCH 2
--> DELETE 2250
--> MOVE 2000
--> ROLLBACK
--> INSERT 0 1
--> id | v
--> 2004 | 0
--> 2005 | 0
--> FETCH 2
--> ?column?
--> 1
--> MOVE 995
--> ROLLBACK
BEGIN ISOLATION LEVEL SERIALIZABLE; :script
--> BEGIN
--> DECLARE CURSOR
--> id | v
--> 1 | 0
--> FETCH 1
--> SAVEPOINT
--> UPDATE 1500
--> id | v
--> 2 | 0
--> 3 | 0
--> FETCH 2
--> DELETE 2250
--> MOVE 2000
--> ROLLBACK
--> INSERT 0 1
--> id | v
--> 2004 | 0
--> 2005 | 0
--> FETCH 2
--> ?column?
--> 1
--> MOVE 995
--> ROLLBACK

-- That includes the system catalogs.
BEGIN;
--> BEGIN
CREATE TABLE early ();
--> CREATE TABLE
DECLARE c CURSOR FOR SELECT relname FROM pg_class WHERE relname IN ('early', 'late');
--> DECLARE CURSOR
CREATE TABLE late ();
--> CREATE TABLE
DROP TABLE early;
--> DROP TABLE
FETCH ALL c;
--> relname
--> early
--> FETCH 1
ROLLBACK;
--> ROLLBACK

-- A locking cursor skips the rows that later statements have modified.
BEGIN ISOLATION LEVEL READ COMMITTED;
--> BEGIN
DECLARE c CURSOR FOR SELECT id, v FROM t WHERE id < 7 ORDER BY id FOR UPDATE;
--> DECLARE CURSOR
FETCH 1 c;
--> id | v
--> 1 | 0
--> FETCH 1
UPDATE t SET v = 9 WHERE CURRENT OF c;
--> UPDATE 1
UPDATE t SET v = 9 WHERE id = 3;
--> UPDATE 1
DELETE FROM t WHERE id = 5;
--> DELETE 1
FETCH ALL c;
--> id | v
--> 2 | 0
--> 4 | 0
--> 6 | 0
--> FETCH 3
-- A table that a cursor reads cannot be altered.
SAVEPOINT s;
--> SAVEPOINT
TRUNCATE t;
--> ERROR 55006: cannot TRUNCATE "t" because it is being used by active queries in this session
ROLLBACK TO s;
--> ROLLBACK
CLOSE c;
--> CLOSE CURSOR
TRUNCATE t;
--> TRUNCATE TABLE
ROLLBACK;
--> ROLLBACK

-- The first modification of a row wins. A CTE that the main query does not read runs after it.
DELETE FROM t WHERE id > 6;
--> DELETE 2994
SET enable_seqscan = off;
--> SET
WITH a AS (UPDATE t SET v = 10 WHERE id = 1 RETURNING id) UPDATE t SET v = 20 WHERE id IN (SELECT id FROM a);
--> UPDATE 0
WITH a AS (UPDATE t SET v = 11 WHERE id = 2 RETURNING id) DELETE FROM t WHERE id IN (SELECT id FROM a);
--> DELETE 0
WITH a AS (DELETE FROM t WHERE id = 3 RETURNING id) UPDATE t SET v = 12 WHERE id IN (SELECT id FROM a);
--> UPDATE 0
WITH a AS (UPDATE t SET v = 13 WHERE id IN (4, 5)) UPDATE t SET v = 14 WHERE id = 4;
--> UPDATE 1
WITH a AS (UPDATE t SET v = 15 WHERE id = 6), b AS (UPDATE t SET v = 16 WHERE id = 6) SELECT 1 LIMIT 0;
--> ?column?
WITH a AS (UPDATE t SET v = v WHERE id = 1 RETURNING id) MERGE INTO t USING a ON t.id = a.id WHEN MATCHED THEN DELETE;
--> ERROR 21000: MERGE command cannot affect row a second time
--> HINT: Ensure that not more than one source row matches any one target row.
WITH a AS (UPDATE t SET v = 17 WHERE id = 5 RETURNING id) SELECT * FROM t WHERE id IN (SELECT id FROM a) FOR UPDATE;
--> id | v | code
CREATE TABLE moved AS WITH a AS (DELETE FROM t WHERE id = 5 RETURNING *) SELECT * FROM a;
--> SELECT 1
INSERT INTO t VALUES (33, 0, 3);
--> INSERT 0 1
SELECT * FROM t WHERE v >= 0 ORDER BY v, id;
--> id | v | code
--> 33 | 0 | 3
--> 1 | 10 | 1
--> 2 | 11 | 2
--> 4 | 14 | 4
--> 6 | 16 | 6

-- The same holds when the statement's writes do not fit in the write buffer.
CREATE TABLE wide (id int PRIMARY KEY, v int, pad text);
--> CREATE TABLE
CREATE INDEX ON wide (v);
--> CREATE INDEX
INSERT INTO wide SELECT g, 0, repeat('x', 5000) FROM generate_series(1, 2500) g;
--> INSERT 0 2500
WITH a AS (UPDATE wide SET v = v WHERE id > 5) UPDATE wide SET v = 2 WHERE id < 2400;
--> UPDATE 2399
WITH a AS (UPDATE wide SET v = v WHERE id > 5 RETURNING id) UPDATE wide SET v = 3 WHERE id IN (SELECT id FROM a UNION SELECT 1);
--> UPDATE 1
INSERT INTO wide SELECT 1 + g % 2500, 4 FROM generate_series(0, 2500) g ON CONFLICT (id) DO UPDATE SET v = excluded.v;
--> ERROR 21000: ON CONFLICT DO UPDATE command cannot affect row a second time
--> HINT: Ensure that no rows proposed for insertion within the same command have duplicate constrained values.
SELECT v, count(*) FROM wide WHERE v >= 0 GROUP BY v ORDER BY v;
--> v | count
--> 0 | 101
--> 2 | 2398
--> 3 | 1

-- The rows of an upsert see the effects of those before them.
TRUNCATE t;
--> TRUNCATE TABLE
INSERT INTO t VALUES (1, 5, 1);
--> INSERT 0 1
INSERT INTO t VALUES (1, 3, 1), (1, 4, 1), (1, 6, 1) ON CONFLICT (id) DO UPDATE SET v = excluded.v WHERE t.v < excluded.v;
--> INSERT 0 1
INSERT INTO t VALUES (1, 7, 1), (1, 0, 1) ON CONFLICT (id) DO UPDATE SET v = excluded.v WHERE t.v < excluded.v;
--> ERROR 21000: ON CONFLICT DO UPDATE command cannot affect row a second time
--> HINT: Ensure that no rows proposed for insertion within the same command have duplicate constrained values.
INSERT INTO t VALUES (1, 5, 7), (2, 1, 1) ON CONFLICT (id) DO UPDATE SET code = excluded.code;
--> INSERT 0 2
INSERT INTO t VALUES (3, 0, 7), (4, 0, 7) ON CONFLICT (code) DO UPDATE SET code = 8 RETURNING *;
--> id | v | code
--> 1 | 6 | 8
--> 4 | 0 | 7
--> INSERT 0 2
WITH a AS (INSERT INTO t VALUES (9, 9, 9) RETURNING id) INSERT INTO t SELECT id, 10, 10 FROM a ON CONFLICT DO NOTHING;
--> INSERT 0 0
WITH a AS (DELETE FROM t WHERE id = 9 RETURNING id) INSERT INTO t SELECT id, 11, 11 FROM a ON CONFLICT DO NOTHING;
--> INSERT 0 1
INSERT INTO t SELECT g, g, g FROM generate_series(1, 3) g
  ON CONFLICT (id) DO UPDATE SET v = public.t.v + 100 WHERE public.t.id > 1 RETURNING *;
--> id | v | code
--> 2 | 101 | 1
--> 3 | 3 | 3
--> INSERT 0 2
SELECT * FROM t ORDER BY id;
--> id | v | code
--> 1 | 6 | 8
--> 2 | 101 | 1
--> 3 | 3 | 3
--> 4 | 0 | 7
--> 9 | 11 | 11

-- A NO SCROLL cursor does not go back, even if it holds its rows.
DECLARE held NO SCROLL CURSOR WITH HOLD FOR SELECT generate_series(1, 5);
--> DECLARE CURSOR
FETCH 2 held;
--> generate_series
--> 1
--> 2
--> FETCH 2
FETCH ABSOLUTE 4 held;
--> generate_series
--> 4
--> FETCH 1
FETCH ABSOLUTE 4 held;
--> ERROR 55000: cursor can only scan forward
--> HINT: Declare it with SCROLL option to enable backward scan.
