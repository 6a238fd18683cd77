-- Every statement and cursor has its own read view, and modifies a row at most once.
CREATE TABLE t (id int PRIMARY KEY, v int, code int UNIQUE);
CREATE INDEX ON t (v);
INSERT INTO t SELECT g, 0, g FROM generate_series(1, 3000) g;

-- A cursor sees neither later writes nor writes that are rolled back, at any level.
\set script 'DECLARE c CURSOR FOR SELECT id, v FROM t ORDER BY id; FETCH 1 c; SAVEPOINT s; UPDATE t SET v = 1, id = id + 3000 WHERE id % 2 = 0; FETCH 2 c; DELETE FROM t WHERE id > 1500; MOVE 2000 c; ROLLBACK TO s; INSERT INTO t VALUES (2500000); FETCH 2 c; SELECT 1; MOVE ALL c; ROLLBACK;'
BEGIN ISOLATION LEVEL READ COMMITTED; :script
BEGIN ISOLATION LEVEL REPEATABLE READ; :script
BEGIN ISOLATION LEVEL SERIALIZABLE; :script

-- That includes the system catalogs.
BEGIN;
CREATE TABLE early ();
DECLARE c CURSOR FOR SELECT relname FROM pg_class WHERE relname IN ('early', 'late');
CREATE TABLE late ();
DROP TABLE early;
FETCH ALL c;
ROLLBACK;

-- A locking cursor skips the rows that later statements have modified.
BEGIN ISOLATION LEVEL READ COMMITTED;
DECLARE c CURSOR FOR SELECT id, v FROM t WHERE id < 7 ORDER BY id FOR UPDATE;
FETCH 1 c;
UPDATE t SET v = 9 WHERE CURRENT OF c;
UPDATE t SET v = 9 WHERE id = 3;
DELETE FROM t WHERE id = 5;
FETCH ALL c;
-- A table that a cursor reads cannot be altered.
SAVEPOINT s;
TRUNCATE t;
ROLLBACK TO s;
CLOSE c;
TRUNCATE t;
ROLLBACK;

-- The first modification of a row wins. A CTE that the main query does not read runs after it.
DELETE FROM t WHERE id > 6;
SET enable_seqscan = off;
WITH a AS (UPDATE t SET v = 10 WHERE id = 1 RETURNING id) UPDATE t SET v = 20 WHERE id IN (SELECT id FROM a);
WITH a AS (UPDATE t SET v = 11 WHERE id = 2 RETURNING id) DELETE FROM t WHERE id IN (SELECT id FROM a);
WITH a AS (DELETE FROM t WHERE id = 3 RETURNING id) UPDATE t SET v = 12 WHERE id IN (SELECT id FROM a);
WITH a AS (UPDATE t SET v = 13 WHERE id IN (4, 5)) UPDATE t SET v = 14 WHERE id = 4;
WITH a AS (UPDATE t SET v = 15 WHERE id = 6), b AS (UPDATE t SET v = 16 WHERE id = 6) SELECT 1 LIMIT 0;
WITH a AS (UPDATE t SET v = v WHERE id = 1 RETURNING id) MERGE INTO t USING a ON t.id = a.id WHEN MATCHED THEN DELETE;
WITH a AS (UPDATE t SET v = 17 WHERE id = 5 RETURNING id) SELECT * FROM t WHERE id IN (SELECT id FROM a) FOR UPDATE;
CREATE TABLE moved AS WITH a AS (DELETE FROM t WHERE id = 5 RETURNING *) SELECT * FROM a;
INSERT INTO t VALUES (33, 0, 3);
SELECT * FROM t WHERE v >= 0 ORDER BY v, id;

-- The same holds when the statement's writes do not fit in the write buffer.
CREATE TABLE wide (id int PRIMARY KEY, v int, pad text);
CREATE INDEX ON wide (v);
INSERT INTO wide SELECT g, 0, repeat('x', 5000) FROM generate_series(1, 2500) g;
WITH a AS (UPDATE wide SET v = v WHERE id > 5) UPDATE wide SET v = 2 WHERE id < 2400;
WITH a AS (UPDATE wide SET v = v WHERE id > 5 RETURNING id) UPDATE wide SET v = 3 WHERE id IN (SELECT id FROM a UNION SELECT 1);
INSERT INTO wide SELECT 1 + g % 2500, 4 FROM generate_series(0, 2500) g ON CONFLICT (id) DO UPDATE SET v = excluded.v;
SELECT v, count(*) FROM wide WHERE v >= 0 GROUP BY v ORDER BY v;

-- The rows of an upsert see the effects of those before them.
TRUNCATE t;
INSERT INTO t VALUES (1, 5, 1);
INSERT INTO t VALUES (1, 3, 1), (1, 4, 1), (1, 6, 1) ON CONFLICT (id) DO UPDATE SET v = excluded.v WHERE t.v < excluded.v;
INSERT INTO t VALUES (1, 7, 1), (1, 0, 1) ON CONFLICT (id) DO UPDATE SET v = excluded.v WHERE t.v < excluded.v;
INSERT INTO t VALUES (1, 5, 7), (2, 1, 1) ON CONFLICT (id) DO UPDATE SET code = excluded.code;
INSERT INTO t VALUES (3, 0, 7), (4, 0, 7) ON CONFLICT (code) DO UPDATE SET code = 8 RETURNING *;
WITH a AS (INSERT INTO t VALUES (9, 9, 9) RETURNING id) INSERT INTO t SELECT id, 10, 10 FROM a ON CONFLICT DO NOTHING;
WITH a AS (DELETE FROM t WHERE id = 9 RETURNING id) INSERT INTO t SELECT id, 11, 11 FROM a ON CONFLICT DO NOTHING;
INSERT INTO t SELECT g, g, g FROM generate_series(1, 3) g
  ON CONFLICT (id) DO UPDATE SET v = public.t.v + 100 WHERE public.t.id > 1 RETURNING *;
SELECT * FROM t ORDER BY id;

-- A NO SCROLL cursor does not go back, even if it holds its rows.
DECLARE held NO SCROLL CURSOR WITH HOLD FOR SELECT generate_series(1, 5);
FETCH 2 held;
FETCH ABSOLUTE 4 held;
FETCH ABSOLUTE 4 held;
