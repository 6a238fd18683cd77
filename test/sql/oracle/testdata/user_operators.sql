-- User-defined operators and casts.
CREATE FUNCTION same_parity(int, int) RETURNS bool LANGUAGE sql IMMUTABLE STRICT
    AS 'SELECT ($1 - $2) % 2 OPERATOR(pg_catalog.=) 0';
CREATE OPERATOR ~=~ (LEFTARG = int, RIGHTARG = int, FUNCTION = same_parity, COMMUTATOR = ~=~, NEGATOR = !~=~,
    RESTRICT = eqsel);
CREATE OPERATOR !!! (RIGHTARG = int, FUNCTION = int4um);
SELECT 1 ~=~ 3, !!! 4, 1 ~=~ ANY ('{2,NULL}'), 1 ~=~ ALL (ARRAY[3, 5]), 2 ~=~ ANY (SELECT 4), 1 OPERATOR(public.~=~) 2;
SELECT 1 !~=~ 2;
SELECT oid::regoperator::text, oprcom::regoper::text, oprnegate::regoper::text, oprcode::text, oprrest::text
    FROM pg_operator WHERE oid >= 16384 ORDER BY oprname;
CREATE TABLE n (i int PRIMARY KEY CHECK (i ~=~ i));
INSERT INTO n SELECT generate_series(1, 4);
CREATE SCHEMA loose;
CREATE OPERATOR loose.= (LEFTARG = int, RIGHTARG = int, FUNCTION = same_parity, HASHES, MERGES);
CREATE VIEW exact AS SELECT i, nullif(i, 3) FROM n WHERE i = 1;
SET search_path = loose, pg_catalog, public;
SELECT i, i IN (3, 5), nullif(i, 4), i IS DISTINCT FROM 7, CASE i WHEN 8 THEN 'even' END FROM n ORDER BY 1;
SELECT i FROM n WHERE i = 1 ORDER BY 1;
SELECT count(*) FROM n a JOIN n b ON a.i = b.i;
SELECT * FROM exact;
CREATE VIEW public.odd AS SELECT i, !!! i AS minus FROM n WHERE i = 1 AND i ~=~ ANY (ARRAY[1, 3]);
RESET search_path;
SELECT * FROM odd ORDER BY 1;
SELECT pg_get_viewdef('odd');
DROP OPERATOR loose.= (int, int);
ALTER OPERATOR !!! (NONE, int) SET SCHEMA loose;
SELECT pg_get_viewdef('odd');
DROP OPERATOR ~=~ (int, int) CASCADE;
DROP OPERATOR IF EXISTS ~=~ (int, int);

CREATE TYPE size AS ENUM ('small', 'large');
CREATE TABLE shirt (s size, label varchar);
INSERT INTO shirt VALUES ('small'::varchar, 'large');
CREATE CAST (varchar AS size) WITH INOUT AS IMPLICIT;
CREATE CAST (varchar AS size) WITH INOUT;
INSERT INTO shirt VALUES ('small'::varchar, 'large');
CREATE FUNCTION inches(size) RETURNS int LANGUAGE sql IMMUTABLE AS $$ SELECT length($1::text) * 7 $$;
SELECT inches(label) FROM shirt;
CREATE CAST (size AS int) WITH FUNCTION inches(size) AS ASSIGNMENT;
SELECT s::int, ARRAY[s, s]::int[], (SELECT array_agg(s) FROM shirt)::int[] FROM shirt;
SELECT s + 1 FROM shirt;
CREATE VIEW measured AS SELECT s::int AS width, label::size FROM shirt;
CREATE CAST (int AS text) WITH INOUT AS IMPLICIT;
SELECT length(12345), 120 LIKE '1%';
DROP CAST (int AS text);
CREATE FUNCTION as_int(s size) RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN s; END $$;
SELECT as_int('large');
CREATE TABLE copied AS SELECT s FROM shirt;
ALTER TABLE copied ALTER s TYPE int;
TABLE copied;
SELECT castsource::regtype::text, casttarget::regtype, castcontext, castmethod FROM pg_cast WHERE oid >= 16384 ORDER BY 1;
DROP CAST (size AS int);
DROP CAST (size AS int);
TABLE measured;
DROP FUNCTION inches;

-- ANY and ALL over the same operator and operands are different expressions.
CREATE FUNCTION alike(int, int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 = $2; END';
CREATE OPERATOR =?= (FUNCTION = alike, LEFTARG = int, RIGHTARG = int);
SELECT x =?= ANY (a), x =?= ALL (a) FROM (VALUES (1, ARRAY[1, 2]), (2, ARRAY[2])) v (x, a);
SELECT bool_and(x =?= ANY (a)), bool_and(x =?= ALL (a)) FROM (VALUES (1, ARRAY[1, 2]), (2, ARRAY[2])) v (x, a);
