-- Details in which a shortcut would silently give another result than PostgreSQL.

-- A prepared statement keeps the values of its literals.
PREPARE dates AS SELECT '01/02/2020'::date, '2020-01-01 00:00'::timestamptz AT TIME ZONE 'UTC', 'now'::timestamptz = now();
EXECUTE dates;
SET DateStyle = 'ISO, DMY';
SET TimeZone = 'Asia/Tokyo';
EXECUTE dates;
PREPARE later AS SELECT '01/02/2020'::date, '2020-01-01 00:00'::timestamptz AT TIME ZONE 'UTC', 'now'::timestamptz = now();
EXECUTE later;
RESET ALL;

-- A volatile condition on one table of a join is evaluated for the rows of that table.
CREATE TABLE three AS SELECT generate_series(1, 3) AS a;
CREATE TABLE four AS SELECT generate_series(1, 4) AS b;
CREATE SEQUENCE calls;
SELECT count(*) FROM three, four WHERE a + 0 * nextval('calls') > 0;
SELECT currval('calls');
SELECT count(*) FROM three LEFT JOIN four ON true WHERE a + 0 * nextval('calls') > 0;
SELECT currval('calls');

-- The last offset of a block includes all of its rows.
SELECT count(*) FROM three WHERE ctid BETWEEN '(0,0)' AND '(0,65535)';

-- The client gets the rows of a rule's SELECT action.
CREATE RULE shown AS ON INSERT TO three DO ALSO SELECT new.a + 1 AS next, 'x' AS other;
INSERT INTO three VALUES (7);
CREATE RULE instead AS ON DELETE TO four DO INSTEAD INSERT INTO three VALUES (old.b * 10);
DELETE FROM four WHERE b = 1;
DO $$ BEGIN INSERT INTO three VALUES (8); END $$;

-- User-defined casts apply to the fields of a row constructor and to the functions that cast to text.
CREATE TYPE mood AS ENUM ('calm');
CREATE FUNCTION described(mood) RETURNS text LANGUAGE sql IMMUTABLE RETURN 'described';
CREATE CAST (mood AS text) WITH FUNCTION described(mood) AS ASSIGNMENT;
CREATE TYPE note AS (body text, n int);
SELECT ROW('calm'::mood, 1)::note, 'calm'::mood || '!'::text, quote_literal('calm'::mood), concat('calm'::mood);

-- A descriptor that only reads does not see later writes.
BEGIN;
SELECT lo_from_bytea(4242, 'abc'), lo_from_bytea(4243, 'abc');
SELECT lo_open(4242, 262144);
SELECT lo_put(4242, 2, 'xyz');
SELECT loread(0, 9), lo_get(4242);
ROLLBACK;

-- WHERE CURRENT OF can change each key once.
CREATE TABLE keyed (k int PRIMARY KEY, v int);
INSERT INTO keyed VALUES (1, 0), (2, 0);
BEGIN;
DECLARE c CURSOR FOR SELECT k FROM keyed FOR UPDATE;
FETCH c;
UPDATE keyed SET v = 1 WHERE CURRENT OF c;
UPDATE keyed SET k = k + 10 WHERE CURRENT OF c;
FETCH c;
UPDATE keyed SET k = k + 10 WHERE CURRENT OF c;
COMMIT;
SELECT * FROM keyed ORDER BY k;

SELECT 'pg_monitor=w*r/pg_monitor'::aclitem, 'group "pg_monitor"=a/pg_monitor'::aclitem, '=/pg_monitor'::aclitem;
SELECT 'nobody=r/pg_monitor'::aclitem;
SELECT 'pg_monitor=q/pg_monitor'::aclitem;

-- Arrays with equal elements are ordered by all of their lengths before their bounds.
CREATE TABLE shapes (a int[] PRIMARY KEY);
INSERT INTO shapes VALUES ('[1:1][1:2][1:1]={{{1},{2}}}'), ('[2:2][1:1][1:2]={{{1,2}}}');
SELECT a, a < '{{{1},{2}}}' FROM shapes ORDER BY a;

SELECT to_hex(ascii(convert_from('\xa1a4', 'EUC_CN'))), convert_to(chr(12539), 'EUC_CN'),
  to_hex(ascii(convert_from('\xae', 'KOI8U'))), to_hex(ascii(convert_from('\xa244', 'BIG5')));
SELECT convert_to(chr(183), 'EUC_CN');
