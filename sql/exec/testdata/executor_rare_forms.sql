-- Paths of the optimizer and the executor that other scripts and the generators do not reach.
CREATE TABLE t (id integer PRIMARY KEY, k integer, f float8, s text, d date);
--> CREATE TABLE
INSERT INTO t SELECT n, n / 3, n / 4.0, 's' || n % 7, date '2020-01-01' + n FROM generate_series(1, 3000) n;
--> INSERT 0 3000
CREATE INDEX ON t (k) INCLUDE (f);
--> CREATE INDEX
CREATE INDEX ON t (s);
--> CREATE INDEX
CREATE INDEX ON t (d);
--> CREATE INDEX
ANALYZE t;
--> ANALYZE

-- Aggregates.
SET enable_hashagg = off;
--> SET
SELECT sum(x) FROM (SELECT k, sum(f) * k AS x FROM t GROUP BY k ORDER BY k) q;
--> sum
--> 750000000
SELECT k, sum(10 / (5 - k)) FROM t GROUP BY k ORDER BY k LIMIT 2;
--> k | sum
--> 0 | 4
--> 1 | 6
RESET enable_hashagg;
--> RESET
SELECT sum(x) FROM (VALUES (1e308::float8), (1e308)) v(x);
--> ERROR 22003: value out of range: overflow
SELECT sum(x) FROM (VALUES (-9223372036854775807::numeric), (-9223372036854775807), (-2)) v(x);
--> sum
--> -18446744073709551616
SELECT a * b FROM (VALUES (1e308::float8, 10::float8), (1, 1)) v(a, b);
--> ERROR 22003: value out of range: overflow
SELECT nth_value(id, 5) OVER (ORDER BY id ROWS 1 PRECEDING EXCLUDE CURRENT ROW) FROM t WHERE id < 4;
--> nth_value
--> NULL
--> NULL
--> NULL

-- Arrays.
SELECT ARRAY[a] FROM (VALUES ('{{{{{{1}}}}}}'::integer[])) v(a);
--> ERROR 54000: number of array dimensions (7) exceeds the maximum allowed (6)
SELECT ARRAY[a, b] FROM (VALUES ('{1}'::integer[], '{}'::integer[])) v(a, b);
--> ERROR 2202E: multidimensional arrays must have array expressions with matching dimensions
SELECT ARRAY(SELECT '{}'::integer[] FROM t WHERE id < 3);
--> ERROR 2202E: cannot accumulate empty arrays
SELECT count(*) FROM t WHERE id = ANY (NULL::integer[]);
--> count
--> 0
SELECT count(*) FROM t WHERE id = ANY (ARRAY[ARRAY[1, (SELECT 2)], ARRAY[3, 4]]);
--> count
--> 4
SELECT count(*) FROM t WHERE s LIKE 'x\';
--> count
--> 0

-- Arrays of records survive a spill.
DO $$ BEGIN SET debug_force_spill = on; EXCEPTION WHEN undefined_object THEN END $$;
--> DO
SELECT md5(string_agg(a::text || to_json(a), ' ')) FROM (
    SELECT CASE WHEN id % 9 > 0 THEN ARRAY[[ROW(id, s), NULL], [ROW(k, ROW(d)), ROW()]] END AS a
    FROM t ORDER BY s, id DESC) q;
--> md5
--> 8cdbfab214491baba4b38c8868e0993f
RESET ALL;
--> RESET

-- Joins of more relations than the optimizer orders at once, whose equalities a constant has replaced.
DO $$
DECLARE
    result bigint;
BEGIN
    EXECUTE (SELECT 'SELECT count(*) FROM t t0' || string_agg(format(' JOIN t t%s ON t%1$s.id = t%s.id', n, n - 1), '') ||
        ' WHERE t0.id = 7' FROM generate_series(1, 40) n) INTO result;
    RAISE NOTICE '%', result;
    EXECUTE (SELECT 'SELECT count(*) FROM (SELECT * FROM t WHERE id < 4) t0' ||
        string_agg(format(' LEFT JOIN t t%s ON t%1$s.id = t%s.id + coalesce(t0.k, 1)', n, n - 1), '')
        FROM generate_series(1, 70) n) INTO result;
    RAISE NOTICE '%', result;
END $$;
--> NOTICE: 1
--> NOTICE: 3
--> DO
SELECT count(*) FROM t WHERE id::bigint = (SELECT max(k) FROM t)::bigint;
--> count
--> 1
SELECT count(*) FROM t WHERE d > CASE WHEN id > 0 THEN (SELECT max(d) - 3 FROM t) END;
--> count
--> 3
SELECT id FROM t o WHERE id < 3 AND NOT EXISTS (SELECT FROM t WHERE k = o.id LIMIT 0) ORDER BY 1;
--> id
--> 1
--> 2
SELECT id FROM (SELECT id FROM t WHERE id < 5 ORDER BY id FOR SHARE) q ORDER BY id;
--> id
--> 1
--> 2
--> 3
--> 4

-- The expressions that PL/pgSQL evaluates without a query.
DO $$
DECLARE
    small smallint := 3;
    missing integer;
BEGIN
    RAISE NOTICE '% % % %', (small + floor(random()))::integer BETWEEN 1 AND 5, CASE WHEN small > 5 THEN 1 END,
        small IN (missing, 4), small::bigint + 1;
END $$;
--> NOTICE: t <NULL> <NULL> 4
--> DO

-- Constraints.
CREATE TABLE checked (a integer CONSTRAINT first CHECK (a < 10) CONSTRAINT second CHECK (a > 0), note text);
--> CREATE TABLE
INSERT INTO checked VALUES (0, repeat('é', 100)), (10, '');
--> ERROR 23514: new row for relation "checked" violates check constraint "second"
--> DETAIL: Failing row contains (0, éééééééééééééééééééééééééééééééé...).
CREATE TABLE parent (id integer PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE child (id integer REFERENCES parent ON UPDATE CASCADE, twice integer GENERATED ALWAYS AS (2 * id) STORED);
--> CREATE TABLE
CREATE FUNCTION report() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '%', NEW; RETURN NEW; END $$;
--> CREATE FUNCTION
CREATE TRIGGER report AFTER UPDATE OF twice ON child FOR EACH ROW EXECUTE FUNCTION report();
--> CREATE TRIGGER
INSERT INTO parent VALUES (1);
--> INSERT 0 1
INSERT INTO child VALUES (1);
--> INSERT 0 1
UPDATE parent SET id = 2;
--> NOTICE: (2,4)
--> UPDATE 1
CREATE TABLE networks (n inet PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE hosts (n cidr REFERENCES networks);
--> CREATE TABLE
INSERT INTO networks VALUES ('10.0.0.0/8');
--> INSERT 0 1
INSERT INTO hosts VALUES ('10.0.0.0/8');
--> INSERT 0 1
DELETE FROM networks;
--> ERROR 23503: update or delete on table "networks" violates foreign key constraint "hosts_n_fkey" on table "hosts"
--> DETAIL: Key (n)=(10.0.0.0/8) is still referenced from table "hosts".

-- Rows that move between partitions.
CREATE TABLE root (a integer PRIMARY KEY) PARTITION BY RANGE (a);
--> CREATE TABLE
CREATE TABLE middle PARTITION OF root FOR VALUES FROM (0) TO (20) PARTITION BY RANGE (a);
--> CREATE TABLE
CREATE TABLE low PARTITION OF middle FOR VALUES FROM (0) TO (10);
--> CREATE TABLE
CREATE TABLE high PARTITION OF middle FOR VALUES FROM (10) TO (20);
--> CREATE TABLE
INSERT INTO root VALUES (1), (2);
--> INSERT 0 2
CREATE TABLE of_leaf (a integer REFERENCES low ON DELETE CASCADE);
--> CREATE TABLE
INSERT INTO of_leaf VALUES (1), (2);
--> INSERT 0 2
UPDATE root SET a = 11 WHERE a = 1;
--> UPDATE 1
SELECT * FROM of_leaf;
--> a
--> 2
CREATE TABLE of_middle (a integer REFERENCES middle);
--> CREATE TABLE
UPDATE root SET a = 12 WHERE a = 2;
--> ERROR 0A000: cannot move tuple across partitions when a non-root ancestor of the source partition is directly referenced in a foreign key
--> DETAIL: A foreign key points to ancestor "middle" but not the root ancestor "root".
--> HINT: Consider defining the foreign key on table "root".
CREATE FUNCTION move() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.a := NEW.a + 10; RETURN NEW; END $$;
--> CREATE FUNCTION
CREATE TRIGGER move BEFORE INSERT ON root FOR EACH ROW EXECUTE FUNCTION move();
--> CREATE TRIGGER
INSERT INTO root VALUES (3);
--> ERROR 0A000: moving row to another partition during a BEFORE FOR EACH ROW trigger is not supported
--> DETAIL: Before executing trigger "move", the row was to be in partition "public.low".

-- Built-in trigger functions that are used wrongly.
CREATE TABLE documents (body text, n integer, words tsvector);
--> CREATE TABLE
CREATE TRIGGER words AFTER INSERT ON documents FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.simple', body);
--> CREATE TRIGGER
INSERT INTO documents VALUES ('a');
--> ERROR XX000: tsvector_update_trigger: must be fired BEFORE event
CREATE OR REPLACE TRIGGER words BEFORE INSERT ON documents FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words);
--> CREATE TRIGGER
INSERT INTO documents VALUES ('a');
--> ERROR XX000: tsvector_update_trigger: arguments must be tsvector_field, ts_config, text_field1, ...)
CREATE OR REPLACE TRIGGER words BEFORE INSERT ON documents FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, simple, body);
--> CREATE TRIGGER
INSERT INTO documents VALUES ('a');
--> ERROR 22023: text search configuration name "simple" must be schema-qualified
CREATE OR REPLACE TRIGGER words BEFORE INSERT ON documents FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.simple', n);
--> CREATE TRIGGER
INSERT INTO documents VALUES ('a');
--> ERROR 42804: column "n" is not of a character type
CREATE OR REPLACE TRIGGER words BEFORE INSERT ON documents FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(other, 'pg_catalog.simple', body);
--> CREATE TRIGGER
INSERT INTO documents VALUES ('a');
--> ERROR 42703: tsvector column "other" does not exist

-- Values of the type anyarray can spill.
CREATE TABLE extended ();
--> CREATE TABLE
ALTER TABLE extended ADD a int DEFAULT 1, ADD b text DEFAULT 'x', ADD c int DEFAULT 3;
--> ALTER TABLE
DO $$ BEGIN SET debug_force_spill = on; SET debug_batch_rows = 1; EXCEPTION WHEN undefined_object THEN END $$;
--> DO
SELECT attmissingval FROM pg_attribute WHERE attrelid = 'extended'::regclass AND attnum > 0 ORDER BY -attnum;
--> attmissingval
--> {3}
--> {x}
--> {1}
