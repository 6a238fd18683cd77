-- User-defined operators and casts.
CREATE FUNCTION same_parity(int, int) RETURNS bool LANGUAGE sql IMMUTABLE STRICT
    AS 'SELECT ($1 - $2) % 2 OPERATOR(pg_catalog.=) 0';
--> CREATE FUNCTION
CREATE OPERATOR ~=~ (LEFTARG = int, RIGHTARG = int, FUNCTION = same_parity, COMMUTATOR = ~=~, NEGATOR = !~=~,
    RESTRICT = eqsel);
--> CREATE OPERATOR
CREATE OPERATOR !!! (RIGHTARG = int, FUNCTION = int4um);
--> CREATE OPERATOR
SELECT 1 ~=~ 3, !!! 4, 1 ~=~ ANY ('{2,NULL}'), 1 ~=~ ALL (ARRAY[3, 5]), 2 ~=~ ANY (SELECT 4), 1 OPERATOR(public.~=~) 2;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | -4 | NULL | t | t | f
SELECT 1 !~=~ 2;
--> ERROR 42883 at 10: operator is only a shell: integer !~=~ integer
SELECT oid::regoperator::text, oprcom::regoper::text, oprnegate::regoper::text, oprcode::text, oprrest::text
    FROM pg_operator WHERE oid >= 16384 ORDER BY oprname;
--> oid | oprcom | oprnegate | oprcode | oprrest
--> !!!(NONE,integer) | 0 | 0 | int4um | -
--> !~=~(integer,integer) | 0 | ~=~ | - | -
--> ~=~(integer,integer) | ~=~ | !~=~ | same_parity | eqsel
CREATE TABLE n (i int PRIMARY KEY CHECK (i ~=~ i));
--> CREATE TABLE
INSERT INTO n SELECT generate_series(1, 4);
--> INSERT 0 4
CREATE SCHEMA loose;
--> CREATE SCHEMA
CREATE OPERATOR loose.= (LEFTARG = int, RIGHTARG = int, FUNCTION = same_parity, HASHES, MERGES);
--> CREATE OPERATOR
CREATE VIEW exact AS SELECT i, nullif(i, 3) FROM n WHERE i = 1;
--> CREATE VIEW
SET search_path = loose, pg_catalog, public;
--> SET
SELECT i, i IN (3, 5), nullif(i, 4), i IS DISTINCT FROM 7, CASE i WHEN 8 THEN 'even' END FROM n ORDER BY 1;
--> i | ?column? | nullif | ?column? | case
--> 1 | t | 1 | f | NULL
--> 2 | f | NULL | t | even
--> 3 | t | 3 | f | NULL
--> 4 | f | NULL | t | even
SELECT i FROM n WHERE i = 1 ORDER BY 1;
--> i
--> 1
--> 3
SELECT count(*) FROM n a JOIN n b ON a.i = b.i;
--> count
--> 8
SELECT * FROM exact;
--> i | nullif
--> 1 | 1
CREATE VIEW public.odd AS SELECT i, !!! i AS minus FROM n WHERE i = 1 AND i ~=~ ANY (ARRAY[1, 3]);
--> CREATE VIEW
RESET search_path;
--> RESET
SELECT * FROM odd ORDER BY 1;
--> i | minus
--> 1 | -1
--> 3 | -3
SELECT pg_get_viewdef('odd');
--> pg_get_viewdef
-->  SELECT i,
-->     (!!! i) AS minus
-->    FROM n
-->   WHERE ((i OPERATOR(loose.=) 1) AND (i ~=~ ANY (ARRAY[1, 3])));
DROP OPERATOR loose.= (int, int);
--> ERROR 2BP01: cannot drop operator loose.=(integer,integer) because other objects depend on it
--> DETAIL: view odd depends on operator loose.=(integer,integer)
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
ALTER OPERATOR !!! (NONE, int) SET SCHEMA loose;
--> ALTER OPERATOR
SELECT pg_get_viewdef('odd');
--> pg_get_viewdef
-->  SELECT i,
-->     (OPERATOR(loose.!!!) i) AS minus
-->    FROM n
-->   WHERE ((i OPERATOR(loose.=) 1) AND (i ~=~ ANY (ARRAY[1, 3])));
DROP OPERATOR ~=~ (int, int) CASCADE;
--> NOTICE: drop cascades to 2 other objects
--> DETAIL: drop cascades to constraint n_i_check on table n
--> drop cascades to view odd
--> DROP OPERATOR
DROP OPERATOR IF EXISTS ~=~ (int, int);
--> NOTICE: operator ~=~ does not exist, skipping
--> DROP OPERATOR

CREATE TYPE size AS ENUM ('small', 'large');
--> CREATE TYPE
CREATE TABLE shirt (s size, label varchar);
--> CREATE TABLE
INSERT INTO shirt VALUES ('small'::varchar, 'large');
--> ERROR 42804 at 27: column "s" is of type size but expression is of type character varying
--> HINT: You will need to rewrite or cast the expression.
CREATE CAST (varchar AS size) WITH INOUT AS IMPLICIT;
--> CREATE CAST
CREATE CAST (varchar AS size) WITH INOUT;
--> ERROR 42710: cast from type character varying to type size already exists
INSERT INTO shirt VALUES ('small'::varchar, 'large');
--> INSERT 0 1
CREATE FUNCTION inches(size) RETURNS int LANGUAGE sql IMMUTABLE AS $$ SELECT length($1::text) * 7 $$;
--> CREATE FUNCTION
SELECT inches(label) FROM shirt;
--> inches
--> 35
CREATE CAST (size AS int) WITH FUNCTION inches(size) AS ASSIGNMENT;
--> CREATE CAST
SELECT s::int, ARRAY[s, s]::int[], (SELECT array_agg(s) FROM shirt)::int[] FROM shirt;
--> s | array | array_agg
--> 35 | {35,35} | {35}
SELECT s + 1 FROM shirt;
--> ERROR 42883 at 10: operator does not exist: size + integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
CREATE VIEW measured AS SELECT s::int AS width, label::size FROM shirt;
--> CREATE VIEW
CREATE CAST (int AS text) WITH INOUT AS IMPLICIT;
--> CREATE CAST
SELECT length(12345), 120 LIKE '1%';
--> length | ?column?
--> 5 | t
DROP CAST (int AS text);
--> DROP CAST
CREATE FUNCTION as_int(s size) RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN s; END $$;
--> CREATE FUNCTION
SELECT as_int('large');
--> as_int
--> 35
CREATE TABLE copied AS SELECT s FROM shirt;
--> SELECT 1
ALTER TABLE copied ALTER s TYPE int;
--> ALTER TABLE
TABLE copied;
--> s
--> 35
SELECT castsource::regtype::text, casttarget::regtype, castcontext, castmethod FROM pg_cast WHERE oid >= 16384 ORDER BY 1;
--> castsource | casttarget | castcontext | castmethod
--> character varying | size | i | i
--> size | integer | a | f
DROP CAST (size AS int);
--> DROP CAST
DROP CAST (size AS int);
--> ERROR 42704: cast from type size to type integer does not exist
TABLE measured;
--> width | label
--> 35 | large
DROP FUNCTION inches;
--> ERROR 2BP01: cannot drop function inches(size) because other objects depend on it
--> DETAIL: view measured depends on function inches(size)
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.

-- ANY and ALL over the same operator and operands are different expressions.
CREATE FUNCTION alike(int, int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN $1 = $2; END';
--> CREATE FUNCTION
CREATE OPERATOR =?= (FUNCTION = alike, LEFTARG = int, RIGHTARG = int);
--> CREATE OPERATOR
SELECT x =?= ANY (a), x =?= ALL (a) FROM (VALUES (1, ARRAY[1, 2]), (2, ARRAY[2])) v (x, a);
--> ?column? | ?column?
--> t | f
--> t | t
SELECT bool_and(x =?= ANY (a)), bool_and(x =?= ALL (a)) FROM (VALUES (1, ARRAY[1, 2]), (2, ARRAY[2])) v (x, a);
--> bool_and | bool_and
--> t | f
