\set VERBOSITY terse
CREATE EXTENSION isn;
--> CREATE EXTENSION
SELECT '039304002x'::isbn, '039304002?'::isbn13, 'M230671187'::ismn, '1436-4522'::issn13, '220356483481'::upc::ean13;
--> isbn | isbn13 | ismn | issn13 | ean13
--> 0-393-04002-X | 978-0-393-04002-9 | M-2306-7118-7 | 977-1436-452-00-8 | 022-035648348-1
SELECT '0393040021'::isbn;
--> ERROR 22P02 at 8: invalid check digit for ISBN number: "0393040021", should be X
SELECT '4006381333931'::ean13::isbn;
--> ERROR 22P02: cannot cast EAN13 to ISBN for number: "4006381333931"
SELECT n, is_valid(n), make_valid(n), n > make_valid(n)::ean13, hashisbn(n), btisbncmp(n, n)
FROM CAST('0393040021!' AS isbn) n;
--> n | is_valid | make_valid | ?column? | hashisbn | btisbncmp
--> 0-393-04002-X! | f | 0-393-04002-X | t | -1418918709 | 0
SELECT isn_weak(true);
--> isn_weak
--> t
SELECT '0393040021'::isbn;
--> isbn
--> 0-393-04002-X!
SELECT isn_weak(false);
--> isn_weak
--> f
SELECT '0393040021'::isbn;
--> ERROR 22P02 at 8: invalid check digit for ISBN number: "0393040021", should be X
-- The hyphens of numbers from all ranges.
SELECT md5(string_agg((prefix || lpad((i * 7654321 % 10 ^ (12 - length(prefix))::numeric)::int8::text,
    12 - length(prefix), '0') || '?')::ean13::text, ',' ORDER BY prefix, i))
FROM unnest('{978,9789,97899,979,977,4,7}'::text[]) prefix, generate_series(1::int8, 300000, 97) i;
--> md5
--> 736ac6520a727c5169839c6b91ff51e0
CREATE TABLE books (n isbn PRIMARY KEY, changed timestamptz, day date) PARTITION BY RANGE (n);
--> CREATE TABLE
CREATE TABLE books0 PARTITION OF books FOR VALUES FROM (MINVALUE) TO ('316148415?');
--> CREATE TABLE
CREATE TABLE books1 PARTITION OF books DEFAULT;
--> CREATE TABLE
INSERT INTO books SELECT (316148400 + i || '?')::isbn FROM generate_series(1, 20) i;
--> INSERT 0 20
SELECT tableoid::regclass, n, to_json(n), ARRAY[n]::ean13[] FROM books WHERE n = '9783161484100'::ean13;
--> tableoid | n | to_json | array
--> books0 | 3-16-148410-X | "3-16-148410-X" | {978-3-16-148410-0}

CREATE EXTENSION moddatetime;
--> CREATE EXTENSION
CREATE TRIGGER stamp BEFORE INSERT OR UPDATE ON books FOR EACH ROW EXECUTE FUNCTION moddatetime(changed);
--> CREATE TRIGGER
UPDATE books SET day = NULL WHERE n = '316148410?' RETURNING changed = now();
--> ?column?
--> t
--> UPDATE 1
INSERT INTO books VALUES ('039304002X');
--> ERROR XX000: moddatetime: cannot process INSERT events
CREATE OR REPLACE TRIGGER stamp BEFORE UPDATE ON books FOR EACH ROW EXECUTE FUNCTION moddatetime(day);
--> CREATE TRIGGER
UPDATE books0 SET day = NULL;
--> ERROR 09000: attribute "day" of "books0" must be type TIMESTAMP or TIMESTAMPTZ
DROP EXTENSION moddatetime;
--> ERROR 2BP01: cannot drop extension moddatetime because other objects depend on it

CREATE TABLE t AS SELECT generate_series(1, 50) AS i;
--> SELECT 50
SELECT count(*) FROM t TABLESAMPLE system_rows (5);
--> ERROR 42704 at 36: tablesample method system_rows does not exist
CREATE SCHEMA methods;
--> CREATE SCHEMA
CREATE EXTENSION tsm_system_rows SCHEMA methods;
--> CREATE EXTENSION
CREATE EXTENSION tsm_system_time;
--> CREATE EXTENSION
CREATE VIEW some_rows AS SELECT i FROM t TABLESAMPLE methods.system_rows (5);
--> CREATE VIEW
SELECT count(DISTINCT i), pg_get_viewdef('some_rows') FROM some_rows;
--> count | pg_get_viewdef
--> 5 |  SELECT i
-->    FROM t TABLESAMPLE methods.system_rows (5);
DROP EXTENSION tsm_system_rows;
--> ERROR 2BP01: cannot drop extension tsm_system_rows because other objects depend on it
SELECT n, (SELECT count(*) FROM t TABLESAMPLE methods.system_rows (n)),
    (SELECT count(*) FROM t TABLESAMPLE system_time (n * 1e6)), EXISTS (SELECT FROM t TABLESAMPLE system_time (0))
FROM unnest('{0,7,99}'::int[]) n;
--> n | count | count | exists
--> 0 | 0 | 0 | f
--> 7 | 7 | 50 | f
--> 99 | 50 | 50 | f
SELECT count(*) FROM (SELECT * FROM t TABLESAMPLE methods.system_rows (3) FOR UPDATE) s;
--> count
--> 3
SELECT count(*) FROM (SELECT * FROM t TABLESAMPLE system_time (1e7) LIMIT 4) s;
--> count
--> 4
SELECT * FROM t TABLESAMPLE methods.system_rows (-1);
--> ERROR 2202H: sample size must not be negative
SELECT * FROM t TABLESAMPLE system_time (NULL);
--> ERROR 2202H: TABLESAMPLE parameter cannot be null
SELECT * FROM t TABLESAMPLE system_time (1) REPEATABLE (1);
--> ERROR 0A000 at 29: tablesample method system_time does not support REPEATABLE

CREATE EXTENSION pgstattuple;
--> CREATE EXTENSION
DELETE FROM t WHERE i > 40;
--> DELETE 10
CREATE INDEX hashed ON t USING hash (i);
--> CREATE INDEX
SELECT tuple_count, tuple_len BETWEEN 40 AND table_len, table_len = 8192 * pg_relpages('t') FROM pgstattuple('t');
--> tuple_count | ?column? | ?column?
--> 40 | t | t
SELECT approx_tuple_count, live_items FROM pgstattuple_approx('t'), pgstathashindex('hashed');
--> approx_tuple_count | live_items
--> 40 | 40
SELECT count(*) = count((pgstattuple(oid)).tuple_len) AS all_counted FROM pg_class WHERE relkind = 'r';
--> all_counted
--> t
SELECT tuple_count = (SELECT count(*) FROM pg_am) AS counted FROM pgstattuple('pg_am');
--> counted
--> t
SELECT pgstatindex('hashed');
--> ERROR 42809: relation "hashed" is not a btree index
CREATE ROLE inspector;
--> CREATE ROLE
SET ROLE inspector;
--> SET
SELECT tuple_count FROM pgstattuple('t');
--> ERROR 42501: permission denied for function pgstattuple
RESET ROLE;
--> RESET
GRANT pg_stat_scan_tables TO inspector;
--> GRANT ROLE
SET ROLE inspector;
--> SET
SELECT tuple_count FROM pgstattuple('t');
--> tuple_count
--> 40
RESET ROLE;
--> RESET
DROP ROLE inspector;
--> DROP ROLE
