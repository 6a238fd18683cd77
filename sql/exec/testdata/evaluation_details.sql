-- Details in which a shortcut would silently give another result than PostgreSQL.

-- A prepared statement keeps the values of its literals.
PREPARE dates AS SELECT '01/02/2020'::date, '2020-01-01 00:00'::timestamptz AT TIME ZONE 'UTC', 'now'::timestamptz = now();
--> PREPARE
EXECUTE dates;
--> date | timezone | ?column?
--> 2020-01-02 | 2020-01-01 00:00:00 | f
SET DateStyle = 'ISO, DMY';
--> SET
SET TimeZone = 'Asia/Tokyo';
--> SET
EXECUTE dates;
--> date | timezone | ?column?
--> 2020-01-02 | 2020-01-01 00:00:00 | f
PREPARE later AS SELECT '01/02/2020'::date, '2020-01-01 00:00'::timestamptz AT TIME ZONE 'UTC', 'now'::timestamptz = now();
--> PREPARE
EXECUTE later;
--> date | timezone | ?column?
--> 2020-02-01 | 2019-12-31 15:00:00 | f
RESET ALL;
--> RESET

-- A volatile condition on one table of a join is evaluated for the rows of that table.
CREATE TABLE three AS SELECT generate_series(1, 3) AS a;
--> SELECT 3
CREATE TABLE four AS SELECT generate_series(1, 4) AS b;
--> SELECT 4
CREATE SEQUENCE calls;
--> CREATE SEQUENCE
SELECT count(*) FROM three, four WHERE a + 0 * nextval('calls') > 0;
--> count
--> 12
SELECT currval('calls');
--> currval
--> 3
SELECT count(*) FROM three LEFT JOIN four ON true WHERE a + 0 * nextval('calls') > 0;
--> count
--> 12
SELECT currval('calls');
--> currval
--> 6

-- The last offset of a block includes all of its rows.
SELECT count(*) FROM three WHERE ctid BETWEEN '(0,0)' AND '(0,65535)';
--> count
--> 3

-- The client gets the rows of a rule's SELECT action.
CREATE RULE shown AS ON INSERT TO three DO ALSO SELECT new.a + 1 AS next, 'x' AS other;
--> CREATE RULE
INSERT INTO three VALUES (7);
--> next | other
--> 8 | x
--> INSERT 0 1
CREATE RULE instead AS ON DELETE TO four DO INSTEAD INSERT INTO three VALUES (old.b * 10);
--> CREATE RULE
DELETE FROM four WHERE b = 1;
--> next | other
--> 11 | x
--> DELETE 0
DO $$ BEGIN INSERT INTO three VALUES (8); END $$;
--> DO

-- User-defined casts apply to the fields of a row constructor and to the functions that cast to text.
CREATE TYPE mood AS ENUM ('calm');
--> CREATE TYPE
CREATE FUNCTION described(mood) RETURNS text LANGUAGE sql IMMUTABLE RETURN 'described';
--> CREATE FUNCTION
CREATE CAST (mood AS text) WITH FUNCTION described(mood) AS ASSIGNMENT;
--> CREATE CAST
CREATE TYPE note AS (body text, n int);
--> CREATE TYPE
SELECT ROW('calm'::mood, 1)::note, 'calm'::mood || '!'::text, quote_literal('calm'::mood), concat('calm'::mood);
--> row | ?column? | quote_literal | concat
--> (described,1) | described! | 'described' | calm

-- A descriptor that only reads does not see later writes.
BEGIN;
--> BEGIN
SELECT lo_from_bytea(4242, 'abc'), lo_from_bytea(4243, 'abc');
--> lo_from_bytea | lo_from_bytea
--> 4242 | 4243
SELECT lo_open(4242, 262144);
--> lo_open
--> 0
SELECT lo_put(4242, 2, 'xyz');
--> lo_put
--> ""
SELECT loread(0, 9), lo_get(4242);
--> loread | lo_get
--> \x616263 | \x616278797a
ROLLBACK;
--> ROLLBACK

-- WHERE CURRENT OF can change each key once.
CREATE TABLE keyed (k int PRIMARY KEY, v int);
--> CREATE TABLE
INSERT INTO keyed VALUES (1, 0), (2, 0);
--> INSERT 0 2
BEGIN;
--> BEGIN
DECLARE c CURSOR FOR SELECT k FROM keyed FOR UPDATE;
--> DECLARE CURSOR
FETCH c;
--> k
--> 1
--> FETCH 1
UPDATE keyed SET v = 1 WHERE CURRENT OF c;
--> UPDATE 1
UPDATE keyed SET k = k + 10 WHERE CURRENT OF c;
--> UPDATE 1
FETCH c;
--> k
--> 2
--> FETCH 1
UPDATE keyed SET k = k + 10 WHERE CURRENT OF c;
--> UPDATE 1
COMMIT;
--> COMMIT
SELECT * FROM keyed ORDER BY k;
--> k | v
--> 11 | 1
--> 12 | 0

SELECT 'pg_monitor=w*r/pg_monitor'::aclitem, 'group "pg_monitor"=a/pg_monitor'::aclitem, '=/pg_monitor'::aclitem;
--> aclitem | aclitem | aclitem
--> pg_monitor=rw*/pg_monitor | pg_monitor=a/pg_monitor | =/pg_monitor
SELECT 'nobody=r/pg_monitor'::aclitem;
--> ERROR 42704 at 8: role "nobody" does not exist
SELECT 'pg_monitor=q/pg_monitor'::aclitem;
--> ERROR 22P02 at 8: invalid mode character: must be one of "arwdDxtXUCTcsAm"

-- Arrays with equal elements are ordered by all of their lengths before their bounds.
CREATE TABLE shapes (a int[] PRIMARY KEY);
--> CREATE TABLE
INSERT INTO shapes VALUES ('[1:1][1:2][1:1]={{{1},{2}}}'), ('[2:2][1:1][1:2]={{{1,2}}}');
--> INSERT 0 2
SELECT a, a < '{{{1},{2}}}' FROM shapes ORDER BY a;
--> a | ?column?
--> [2:2][1:1][1:2]={{{1,2}}} | t
--> {{{1},{2}}} | f

SELECT to_hex(ascii(convert_from('\xa1a4', 'EUC_CN'))), convert_to(chr(12539), 'EUC_CN'),
  to_hex(ascii(convert_from('\xae', 'KOI8U'))), to_hex(ascii(convert_from('\xa244', 'BIG5')));
--> to_hex | convert_to | to_hex | to_hex
--> 30fb | \xa1a4 | 255d | a5
SELECT convert_to(chr(183), 'EUC_CN');
--> ERROR 22P05: character with byte sequence 0xc2 0xb7 in encoding "UTF8" has no equivalent in encoding "EUC_CN"
