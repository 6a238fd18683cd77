-- Paths of the optimizer and the executor that other scripts and the generators do not reach.
CREATE TABLE t (id integer PRIMARY KEY, k integer, f float8, s text, d date);
INSERT INTO t SELECT n, n / 3, n / 4.0, 's' || n % 7, date '2020-01-01' + n FROM generate_series(1, 3000) n;
CREATE INDEX ON t (k) INCLUDE (f);
CREATE INDEX ON t (s);
CREATE INDEX ON t (d);
ANALYZE t;

-- Aggregates.
SET enable_hashagg = off;
SELECT sum(x) FROM (SELECT k, sum(f) * k AS x FROM t GROUP BY k ORDER BY k) q;
SELECT k, sum(10 / (5 - k)) FROM t GROUP BY k ORDER BY k LIMIT 2;
RESET enable_hashagg;
SELECT sum(x) FROM (VALUES (1e308::float8), (1e308)) v(x);
SELECT sum(x) FROM (VALUES (-9223372036854775807::numeric), (-9223372036854775807), (-2)) v(x);
SELECT a * b FROM (VALUES (1e308::float8, 10::float8), (1, 1)) v(a, b);
SELECT nth_value(id, 5) OVER (ORDER BY id ROWS 1 PRECEDING EXCLUDE CURRENT ROW) FROM t WHERE id < 4;

-- Arrays.
SELECT ARRAY[a] FROM (VALUES ('{{{{{{1}}}}}}'::integer[])) v(a);
SELECT ARRAY[a, b] FROM (VALUES ('{1}'::integer[], '{}'::integer[])) v(a, b);
SELECT ARRAY(SELECT '{}'::integer[] FROM t WHERE id < 3);
SELECT count(*) FROM t WHERE id = ANY (NULL::integer[]);
SELECT count(*) FROM t WHERE id = ANY (ARRAY[ARRAY[1, (SELECT 2)], ARRAY[3, 4]]);
SELECT count(*) FROM t WHERE s LIKE 'x\';

-- Arrays of records survive a spill.
DO $$ BEGIN SET debug_force_spill = on; EXCEPTION WHEN undefined_object THEN END $$;
SELECT md5(string_agg(a::text || to_json(a), ' ')) FROM (
    SELECT CASE WHEN id % 9 > 0 THEN ARRAY[[ROW(id, s), NULL], [ROW(k, ROW(d)), ROW()]] END AS a
    FROM t ORDER BY s, id DESC) q;
RESET ALL;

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
SELECT count(*) FROM t WHERE id::bigint = (SELECT max(k) FROM t)::bigint;
SELECT count(*) FROM t WHERE d > CASE WHEN id > 0 THEN (SELECT max(d) - 3 FROM t) END;
SELECT id FROM t o WHERE id < 3 AND NOT EXISTS (SELECT FROM t WHERE k = o.id LIMIT 0) ORDER BY 1;
SELECT id FROM (SELECT id FROM t WHERE id < 5 ORDER BY id FOR SHARE) q ORDER BY id;

-- The expressions that PL/pgSQL evaluates without a query.
DO $$
DECLARE
    small smallint := 3;
    missing integer;
BEGIN
    RAISE NOTICE '% % % %', (small + floor(random()))::integer BETWEEN 1 AND 5, CASE WHEN small > 5 THEN 1 END,
        small IN (missing, 4), small::bigint + 1;
END $$;

-- Constraints.
CREATE TABLE checked (a integer CONSTRAINT first CHECK (a < 10) CONSTRAINT second CHECK (a > 0), note text);
INSERT INTO checked VALUES (0, repeat('é', 100)), (10, '');
CREATE TABLE parent (id integer PRIMARY KEY);
CREATE TABLE child (id integer REFERENCES parent ON UPDATE CASCADE, twice integer GENERATED ALWAYS AS (2 * id) STORED);
CREATE FUNCTION report() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '%', NEW; RETURN NEW; END $$;
CREATE TRIGGER report AFTER UPDATE OF twice ON child FOR EACH ROW EXECUTE FUNCTION report();
INSERT INTO parent VALUES (1);
INSERT INTO child VALUES (1);
UPDATE parent SET id = 2;
CREATE TABLE networks (n inet PRIMARY KEY);
CREATE TABLE hosts (n cidr REFERENCES networks);
INSERT INTO networks VALUES ('10.0.0.0/8');
INSERT INTO hosts VALUES ('10.0.0.0/8');
DELETE FROM networks;

-- Rows that move between partitions.
CREATE TABLE root (a integer PRIMARY KEY) PARTITION BY RANGE (a);
CREATE TABLE middle PARTITION OF root FOR VALUES FROM (0) TO (20) PARTITION BY RANGE (a);
CREATE TABLE low PARTITION OF middle FOR VALUES FROM (0) TO (10);
CREATE TABLE high PARTITION OF middle FOR VALUES FROM (10) TO (20);
INSERT INTO root VALUES (1), (2);
CREATE TABLE of_leaf (a integer REFERENCES low ON DELETE CASCADE);
INSERT INTO of_leaf VALUES (1), (2);
UPDATE root SET a = 11 WHERE a = 1;
SELECT * FROM of_leaf;
CREATE TABLE of_middle (a integer REFERENCES middle);
UPDATE root SET a = 12 WHERE a = 2;
CREATE FUNCTION move() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.a := NEW.a + 10; RETURN NEW; END $$;
CREATE TRIGGER move BEFORE INSERT ON root FOR EACH ROW EXECUTE FUNCTION move();
INSERT INTO root VALUES (3);

-- Built-in trigger functions that are used wrongly.
CREATE TABLE documents (body text, n integer, words tsvector);
CREATE TRIGGER words AFTER INSERT ON documents FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.simple', body);
INSERT INTO documents VALUES ('a');
CREATE OR REPLACE TRIGGER words BEFORE INSERT ON documents FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words);
INSERT INTO documents VALUES ('a');
CREATE OR REPLACE TRIGGER words BEFORE INSERT ON documents FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, simple, body);
INSERT INTO documents VALUES ('a');
CREATE OR REPLACE TRIGGER words BEFORE INSERT ON documents FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.simple', n);
INSERT INTO documents VALUES ('a');
CREATE OR REPLACE TRIGGER words BEFORE INSERT ON documents FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(other, 'pg_catalog.simple', body);
INSERT INTO documents VALUES ('a');
