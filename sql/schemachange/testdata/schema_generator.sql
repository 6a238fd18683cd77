-- The schema generator has found each of these cases.

-- A materialized view is filled under a fixed search path.
CREATE TABLE named (a int);
--> CREATE TABLE
CREATE MATERIALIZED VIEW shown AS SELECT 'named'::regclass::text AS name;
--> SELECT 1
TABLE shown;
--> name
--> public.named
REFRESH MATERIALIZED VIEW shown;
--> REFRESH MATERIALIZED VIEW
SELECT name, 'named'::regclass FROM shown;
--> name | regclass
--> public.named | named

-- A partition key is constant if it can be simplified to a constant.
CREATE FUNCTION one(int) RETURNS int IMMUTABLE RETURN 1;
--> CREATE FUNCTION
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
--> CREATE DOMAIN
CREATE TABLE parted (a int) PARTITION BY LIST (one(a));
--> ERROR 42P17: cannot use constant expression as partition key
CREATE TABLE parted (a int) PARTITION BY LIST (coalesce(1, a));
--> ERROR 42P17: cannot use constant expression as partition key
CREATE TABLE parted (a int) PARTITION BY LIST ((1::positive));
--> CREATE TABLE
CREATE TABLE part PARTITION OF parted FOR VALUES IN (1);
--> CREATE TABLE
INSERT INTO parted VALUES (5);
--> INSERT 0 1
SELECT tableoid::regclass, a FROM parted WHERE a = 5;
--> tableoid | a
--> part | 5

-- A domain whose default mentions a row type uses that type. A foreign table stores no values of its types.
CREATE DOMAIN mentions AS int DEFAULT ('(1)'::named).a;
--> CREATE DOMAIN
CREATE TABLE mentioning (m mentions);
--> CREATE TABLE
ALTER TABLE named ADD b int DEFAULT 1;
--> ERROR 0A000: cannot alter table "named" because column "mentioning.m" uses its row type
ALTER TABLE named ADD b int;
--> ALTER TABLE
CREATE TYPE pair AS (a int, b int);
--> CREATE TYPE
CREATE FOREIGN DATA WRAPPER nothing;
--> CREATE FOREIGN DATA WRAPPER
CREATE SERVER nowhere FOREIGN DATA WRAPPER nothing;
--> CREATE SERVER
CREATE FOREIGN TABLE remote (p pair) SERVER nowhere;
--> CREATE FOREIGN TABLE
ALTER TYPE pair ALTER ATTRIBUTE b TYPE text, ADD ATTRIBUTE c int;
--> ALTER TYPE

-- A composite type is also a relation.
CREATE TYPE couple AS (a int);
--> CREATE TYPE
ALTER TYPE couple RENAME TO pair;
--> ERROR 42P07: relation "pair" already exists

-- The default of a serial column must fit its new type.
CREATE TABLE counted (n serial);
--> CREATE TABLE
ALTER TABLE counted ALTER n TYPE date USING NULL;
--> ERROR 42804: default for column "n" cannot be cast automatically to type date
ALTER TABLE counted ALTER n TYPE text;
--> ALTER TABLE
INSERT INTO counted DEFAULT VALUES RETURNING n;
--> n
--> 1
--> INSERT 0 1

-- A row filter cannot use a domain or a user-defined collation.
CREATE COLLATION own FROM "C";
--> CREATE COLLATION
CREATE TABLE words (w text COLLATE own);
--> CREATE TABLE
DO 'BEGIN CREATE PUBLICATION p FOR TABLE mentioning WHERE (m IS NULL); EXCEPTION WHEN OTHERS THEN RAISE NOTICE ''%'', SQLSTATE; END';
--> NOTICE: 0A000
--> DO
DO 'BEGIN CREATE PUBLICATION p FOR TABLE words WHERE (w IS NULL); EXCEPTION WHEN OTHERS THEN RAISE NOTICE ''%'', SQLSTATE; END';
--> NOTICE: 0A000
--> DO

-- Stored SQL depends on some types and collations that it does not name, and a view can depend on itself.
CREATE EXTENSION hstore;
--> CREATE EXTENSION
CREATE DOMAIN tags AS hstore;
--> CREATE DOMAIN
CREATE TABLE tagged (t tags DEFAULT 'a=>b');
--> CREATE TABLE
SELECT refobjid::regtype::text FROM pg_depend JOIN pg_attrdef ON oid = objid WHERE adrelid = 'tagged'::regclass AND deptype = 'n' ORDER BY 1;
--> refobjid
--> hstore
--> tags
CREATE VIEW unnamed AS SELECT ('(a)'::words).w, t = ANY (ARRAY[t]) AS found FROM tagged;
--> CREATE VIEW
CREATE OR REPLACE VIEW unnamed AS SELECT ('(a)'::words).w, t = ANY (ARRAY[t]) AS found FROM tagged, unnamed;
--> CREATE VIEW
SELECT d FROM pg_depend JOIN pg_rewrite ON oid = objid, pg_describe_object(refclassid, refobjid, refobjsubid) d
WHERE ev_class = 'unnamed'::regclass AND deptype = 'n' AND d ~ '^(collation|view|type hstore.)' ORDER BY 1;
--> d
--> collation own
--> type hstore[]
--> view unnamed

-- An index does not depend on a collation that it replaces.
CREATE COLLATION replaced FROM "C";
--> CREATE COLLATION
CREATE INDEX ON counted ((lower(n) COLLATE replaced) COLLATE "POSIX");
--> CREATE INDEX
DROP COLLATION replaced;
--> DROP COLLATION

-- The two expressions of a policy have their own dependencies.
CREATE POLICY twofold ON counted USING (('(1,1)'::named).a = 1) WITH CHECK ('named'::regclass IS NOT NULL);
--> CREATE POLICY
SELECT refobjsubid FROM pg_depend WHERE classid = 'pg_policy'::regclass AND refobjid = 'named'::regclass ORDER BY 1;
--> refobjsubid
--> 0
--> 1

-- The array type of a domain over an array has a name of its own.
CREATE DOMAIN list AS int[];
--> CREATE DOMAIN
SELECT typarray::regtype FROM pg_type WHERE oid = 'list'::regtype;
--> typarray
--> list[]

-- A domain whose constraint uses the domain can still be shown. Only the check of a value fails.
CREATE DOMAIN endless AS int;
--> CREATE DOMAIN
ALTER DOMAIN endless ADD CHECK (VALUE::endless > 0);
--> ALTER DOMAIN
CREATE VIEW of_endless AS SELECT 1::endless AS e;
--> CREATE VIEW
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE contypid = 'endless'::regtype;
--> pg_get_constraintdef
--> CHECK ((((VALUE)::endless)::integer > 0))
DO 'BEGIN PERFORM e FROM of_endless; EXCEPTION WHEN statement_too_complex THEN RAISE NOTICE ''too deep''; END';
--> NOTICE: too deep
--> DO

-- The name that a constraint gets is unique among those of the tables and domains of its schema.
CREATE TABLE reused (CHECK (true));
--> CREATE TABLE
ALTER TABLE reused RENAME TO was_table;
--> ALTER TABLE
CREATE DOMAIN reused AS int CHECK (true);
--> CREATE DOMAIN
ALTER DOMAIN reused RENAME TO was_domain;
--> ALTER DOMAIN
CREATE TABLE reused (CHECK (true));
--> CREATE TABLE
SELECT conname FROM pg_constraint WHERE conname LIKE 'reused%' ORDER BY 1;
--> conname
--> reused_check
--> reused_check1
--> reused_check2

-- An attribute is NULL in the rows that were written before it was added, whatever its domain allows.
CREATE DOMAIN required AS int CHECK (VALUE IS NOT NULL);
--> CREATE DOMAIN
CREATE TYPE growing AS (a positive);
--> CREATE TYPE
CREATE TABLE grown (r growing DEFAULT ROW(1), k growing DEFAULT '(2)', l growing[] DEFAULT '{(3)}');
--> CREATE TABLE
ALTER TYPE growing ADD ATTRIBUTE b required;
--> ALTER TYPE
INSERT INTO grown DEFAULT VALUES RETURNING *;
--> r | k | l
--> (1,) | (2,) | {"(3,)"}
--> INSERT 0 1
INSERT INTO grown VALUES (ROW(1, NULL));
--> ERROR 23514: value for domain required violates check constraint "required_check"

-- A default stays as it is if its column keeps its type.
CREATE TYPE shrinking AS (a int, c couple);
--> CREATE TYPE
CREATE TABLE shrunk (s shrinking DEFAULT ROW(1, '(2)'::couple));
--> CREATE TABLE
ALTER TYPE shrinking DROP ATTRIBUTE c;
--> ALTER TYPE
ALTER TABLE shrunk ALTER s TYPE shrinking;
--> ALTER TABLE
SELECT refobjid::regtype::text FROM pg_depend JOIN pg_attrdef ON oid = objid WHERE adrelid = 'shrunk'::regclass AND deptype = 'n' ORDER BY 1;
--> refobjid
--> couple
--> shrinking

-- RETURNING needs a column.
CREATE TABLE bare ();
--> CREATE TABLE
INSERT INTO bare DEFAULT VALUES RETURNING *;
--> ERROR 42601 at 43: RETURNING must have at least one column
DELETE FROM bare RETURNING bare.*;
--> ERROR 42601 at 28: RETURNING must have at least one column

-- A routine depends on a domain to which it assigns a value of another type.
CREATE TABLE assigned (p positive, r required);
--> CREATE TABLE
CREATE PROCEDURE assigns() BEGIN ATOMIC UPDATE assigned SET p = p + 1, r = r; END;
--> CREATE PROCEDURE
SELECT refobjid::regtype FROM pg_depend WHERE objid = 'assigns'::regproc AND refclassid = 'pg_type'::regclass;
--> refobjid
--> positive

-- The constant parts of a generation expression are evaluated, except in branches that a constant rules out.
CREATE FUNCTION checked(i int) RETURNS int IMMUTABLE RETURN i::positive;
--> CREATE FUNCTION
CREATE TABLE folded (a int, g int GENERATED ALWAYS AS (a + checked(checked(1) - 1)) STORED);
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
--> CONTEXT: SQL function "checked" statement 1
CREATE TABLE folded (a int, g int GENERATED ALWAYS AS (CASE WHEN a > 0 THEN 1 / 0 END) STORED);
--> ERROR 22012: division by zero
CREATE TABLE folded (a int,
  b int GENERATED ALWAYS AS (CASE checked(1) WHEN 2 THEN checked(0) WHEN 1 THEN a ELSE checked(0) END) STORED,
  c int GENERATED ALWAYS AS (coalesce(a, checked(1), checked(0))) STORED,
  d bool GENERATED ALWAYS AS (a > 0 AND 1 IN (2, 3) AND checked(0) > 0) STORED,
  e bool GENERATED ALWAYS AS (a + NULL IS NULL OR checked(0) > 0) STORED,
  f int GENERATED ALWAYS AS (checked(0::positive)) STORED,
  g positive GENERATED ALWAYS AS (0) STORED,
  h positive[] GENERATED ALWAYS AS (ARRAY[0]::positive[]) STORED,
  i positive[] GENERATED ALWAYS AS ('{0}'::int[]::positive[]) STORED,
  j bool GENERATED ALWAYS AS ((a, 1) < (2, 3) AND a = ANY (ARRAY[1, 2]) AND a BETWEEN 1 AND 2) STORED,
  k varchar(1) GENERATED ALWAYS AS ('ab' COLLATE "C") STORED);
--> CREATE TABLE
ALTER TABLE bare ADD g int GENERATED ALWAYS AS (checked(0)) STORED;
--> ERROR 23514: value for domain positive violates check constraint "positive_check"
--> CONTEXT: SQL function "checked" statement 1
