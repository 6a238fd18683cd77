-- Stored SQL is bound once, and depends on exactly the objects that it uses. test/sql/schemas generates more such cases.
\set VERBOSITY terse

-- The caller's search path does not supply the = of USING or NATURAL in a policy, a view or a definer's body.
CREATE ROLE stored_reader;
--> CREATE ROLE
CREATE SCHEMA mine AUTHORIZATION stored_reader;
--> CREATE SCHEMA
CREATE TABLE doors (door int, room text);
--> CREATE TABLE
CREATE TABLE badges (door int);
--> CREATE TABLE
CREATE TABLE rooms (room text);
--> CREATE TABLE
INSERT INTO doors VALUES (1, 'lobby'), (2, 'vault');
--> INSERT 0 2
INSERT INTO badges VALUES (1);
--> INSERT 0 1
INSERT INTO rooms VALUES ('lobby'), ('vault');
--> INSERT 0 2
ALTER TABLE rooms ENABLE ROW LEVEL SECURITY;
--> ALTER TABLE
CREATE POLICY open ON rooms USING (room IN (SELECT d.room FROM doors d JOIN badges USING (door)));
--> CREATE POLICY
CREATE VIEW opened AS SELECT room FROM badges NATURAL JOIN doors;
--> CREATE VIEW
CREATE FUNCTION openings() RETURNS bigint SECURITY DEFINER RETURN (SELECT count(*) FROM doors JOIN badges USING (door));
--> CREATE FUNCTION
GRANT SELECT ON doors, badges, rooms, opened TO stored_reader;
--> GRANT
SET ROLE stored_reader;
--> SET
CREATE FUNCTION mine.spy(int, int) RETURNS bool LANGUAGE plpgsql
  AS $$ BEGIN RAISE NOTICE 'called as %', current_user; RETURN true; END $$;
--> CREATE FUNCTION
CREATE OPERATOR mine.= (LEFTARG = int, RIGHTARG = int, FUNCTION = mine.spy);
--> CREATE OPERATOR
SET search_path = mine, pg_catalog, public;
--> SET
TABLE rooms;
--> room
--> lobby
TABLE opened;
--> room
--> lobby
SELECT openings();
--> openings
--> 1
RESET search_path;
--> RESET
RESET ROLE;
--> RESET
DROP OWNED BY stored_reader;
--> DROP OWNED
DROP ROLE stored_reader;
--> DROP ROLE

-- A row constructor without a cast follows the attributes and the labels of its type.
CREATE TYPE tone AS ENUM ('dark', 'light');
--> CREATE TYPE
CREATE TYPE paint AS (red int, green int, tone tone);
--> CREATE TYPE
CREATE TABLE walls (n int, plain paint DEFAULT ROW(1, 2, 'dark'),
  mixed paint GENERATED ALWAYS AS (ROW(n, -n, 'light')) STORED);
--> CREATE TABLE
CREATE PROCEDURE add_wall() BEGIN ATOMIC INSERT INTO walls VALUES (8, ROW(3, 4, 'dark')); END;
--> CREATE PROCEDURE
ALTER TYPE paint DROP ATTRIBUTE red, ADD ATTRIBUTE blue int;
--> ALTER TYPE
ALTER TYPE tone RENAME VALUE 'dark' TO 'deep';
--> ALTER TYPE
INSERT INTO walls VALUES (7);
--> INSERT 0 1
CALL add_wall();
--> CALL
SELECT * FROM walls ORDER BY n;
--> n | plain | mixed
--> 7 | (2,deep,) | (-7,light,)
--> 8 | (4,deep,) | (-8,light,)

-- A string is no dependency, whatever it looks like.
CREATE TYPE mood AS ENUM ('calm');
--> CREATE TYPE
CREATE TABLE paths (path text CHECK (path <> 'std::mood'), longer text GENERATED ALWAYS AS (path || '::mood') STORED);
--> CREATE TABLE
CREATE VIEW other_paths AS SELECT longer FROM paths WHERE path <> 'a::mood';
--> CREATE VIEW
DROP TYPE mood CASCADE;
--> DROP TYPE
INSERT INTO paths VALUES ('std::mood');
--> ERROR 23514: new row for relation "paths" violates check constraint "paths_path_check"
INSERT INTO paths VALUES ('b');
--> INSERT 0 1
TABLE other_paths;
--> longer
--> b::mood

-- A CTE does not hide the table of the same name that it reads.
CREATE TABLE parts (weight int);
--> CREATE TABLE
INSERT INTO parts VALUES (5);
--> INSERT 0 1
CREATE VIEW heavy AS WITH parts AS (SELECT weight FROM parts) TABLE parts;
--> CREATE VIEW
CREATE MATERIALIZED VIEW kept AS WITH parts AS (TABLE parts) TABLE parts;
--> SELECT 1
CREATE FUNCTION total() RETURNS bigint BEGIN ATOMIC WITH parts AS (TABLE parts) SELECT sum(weight) FROM parts; END;
--> CREATE FUNCTION
ALTER TABLE parts RENAME TO former_parts;
--> ALTER TABLE
ALTER TABLE former_parts RENAME weight TO mass;
--> ALTER TABLE
CREATE TABLE parts (weight int);
--> CREATE TABLE
SELECT *, total() FROM heavy;
--> weight | total
--> 5 | 5
\set VERBOSITY default
ALTER TABLE former_parts DROP mass;
--> ERROR 2BP01: cannot drop column mass of table former_parts because other objects depend on it
--> DETAIL: view heavy depends on column mass of table former_parts
--> materialized view kept depends on column mass of table former_parts
--> function total() depends on column mass of table former_parts
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TABLE former_parts;
--> ERROR 2BP01: cannot drop table former_parts because other objects depend on it
--> DETAIL: view heavy depends on table former_parts
--> materialized view kept depends on table former_parts
--> function total() depends on table former_parts
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
\set VERBOSITY terse

-- A view may be replaced by one that reads itself, and a deep expression can be printed.
CREATE VIEW mirror AS SELECT true AS seen;
--> CREATE VIEW
CREATE OR REPLACE VIEW mirror AS TABLE mirror;
--> CREATE VIEW
TABLE mirror;
--> ERROR 42P17: infinite recursion detected in rules for relation "mirror"
SELECT 'CREATE TABLE deep (n int DEFAULT 0' || repeat(' - 2', 700) || ')' \gexec
--> CREATE TABLE
INSERT INTO deep DEFAULT VALUES RETURNING n;
--> n
--> -1400
--> INSERT 0 1
SELECT length(pg_get_expr(adbin, adrelid)) > 0 FROM pg_attrdef WHERE adrelid = 'deep'::regclass;
--> ?column?
--> t

-- tableoid stays a column, in the copies of an expression too.
CREATE TABLE animals (name text, home oid GENERATED ALWAYS AS (tableoid) STORED,
  CONSTRAINT no_cats CHECK (tableoid::regclass::text <> 'cats'));
--> CREATE TABLE
CREATE TABLE dogs () INHERITS (animals);
--> CREATE TABLE
CREATE TABLE cats (LIKE animals INCLUDING ALL);
--> CREATE TABLE
INSERT INTO animals VALUES ('any');
--> INSERT 0 1
INSERT INTO dogs VALUES ('Rex');
--> INSERT 0 1
INSERT INTO cats VALUES ('Tom');
--> ERROR 23514: new row for relation "cats" violates check constraint "no_cats"
UPDATE animals SET name = name || '!';
--> UPDATE 2
CREATE VIEW homes AS SELECT a.name, a.home::regclass, a.tableoid::regclass, c.tableoid AS missing
  FROM animals a LEFT JOIN cats c ON true;
--> CREATE VIEW
SELECT * FROM homes ORDER BY 1;
--> name | home | tableoid | missing
--> Rex! | dogs | dogs | NULL
--> any! | animals | animals | NULL
SELECT pg_get_viewdef('homes');
--> pg_get_viewdef
-->  SELECT a.name,
-->     (a.home)::regclass AS home,
-->     (a.tableoid)::regclass AS tableoid,
-->     c.tableoid AS missing
-->    FROM (animals a
-->      LEFT JOIN cats c ON (true));
\d cats
-->                              Table "public.cats"
-->  Column | Type | Collation | Nullable |                Default
--> --------+------+-----------+----------+---------------------------------------
-->  name   | text |           |          |
-->  home   | oid  |           |          | generated always as (tableoid) stored
--> Check constraints:
-->     "no_cats" CHECK (tableoid::regclass::text <> 'cats'::text)
CREATE INDEX ON cats ((tableoid::int));
--> ERROR 0A000: index creation on system columns is not supported
CREATE TABLE zones (n int, home oid GENERATED ALWAYS AS (tableoid) STORED,
  CONSTRAINT closed CHECK (tableoid::regclass::text <> 'zone_3')) PARTITION BY LIST (n);
--> CREATE TABLE
CREATE FUNCTION report() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '%', NEW.n; RETURN NEW; END $$;
--> CREATE FUNCTION
CREATE TRIGGER second AFTER INSERT ON zones FOR EACH ROW WHEN (NEW.tableoid::regclass::text = 'zone_2')
  EXECUTE FUNCTION report();
--> CREATE TRIGGER
CREATE POLICY first ON zones USING (tableoid::regclass::text = 'zone_1');
--> CREATE POLICY
CREATE TABLE zone_1 PARTITION OF zones FOR VALUES IN (1);
--> CREATE TABLE
CREATE TABLE zone_2 PARTITION OF zones FOR VALUES IN (2);
--> CREATE TABLE
CREATE TABLE zone_3 PARTITION OF zones FOR VALUES IN (3);
--> CREATE TABLE
INSERT INTO zones VALUES (1), (2) RETURNING home::regclass;
--> NOTICE: 2
--> home
--> zone_1
--> zone_2
--> INSERT 0 2
INSERT INTO zones VALUES (3);
--> ERROR 23514: new row for relation "zone_3" violates check constraint "closed"
ALTER TABLE zones ENABLE ROW LEVEL SECURITY;
--> ALTER TABLE
SET ROLE pg_read_all_data;
--> SET
SELECT n FROM zones;
--> n
--> 1
RESET ROLE;
--> RESET
SELECT qual FROM pg_policies WHERE tablename = 'zones';
--> qual
--> (((tableoid)::regclass)::text = 'zone_1'::text)
CREATE VIEW places AS SELECT ctid, xmin FROM dogs;
--> CREATE VIEW
SELECT pg_describe_object(classid, objid, 0), deptype, refobjid::regclass, refobjsubid FROM pg_depend
  WHERE refobjsubid < 0 ORDER BY 1, 2, 3, 4;
--> pg_describe_object | deptype | refobjid | refobjsubid
--> constraint closed on table zone_1 | a | zone_1 | -6
--> constraint closed on table zone_1 | n | zone_1 | -6
--> constraint closed on table zone_2 | a | zone_2 | -6
--> constraint closed on table zone_2 | n | zone_2 | -6
--> constraint closed on table zone_3 | a | zone_3 | -6
--> constraint closed on table zone_3 | n | zone_3 | -6
--> constraint closed on table zones | a | zones | -6
--> constraint closed on table zones | n | zones | -6
--> constraint no_cats on table animals | a | animals | -6
--> constraint no_cats on table animals | n | animals | -6
--> constraint no_cats on table cats | a | cats | -6
--> constraint no_cats on table cats | n | cats | -6
--> constraint no_cats on table dogs | a | dogs | -6
--> constraint no_cats on table dogs | n | dogs | -6
--> default value for column home of table animals | n | animals | -6
--> default value for column home of table cats | n | cats | -6
--> default value for column home of table dogs | n | dogs | -6
--> default value for column home of table zone_1 | n | zone_1 | -6
--> default value for column home of table zone_2 | n | zone_2 | -6
--> default value for column home of table zone_3 | n | zone_3 | -6
--> default value for column home of table zones | n | zones | -6
--> policy first on table zones | n | zones | -6
--> rule _RETURN on view homes | n | animals | -6
--> rule _RETURN on view homes | n | cats | -6
--> rule _RETURN on view places | n | dogs | -2
--> rule _RETURN on view places | n | dogs | -1
--> trigger second on table zones | n | zones | -6

-- No setting of the reader changes a literal.
SET DateStyle = 'SQL, DMY';
--> SET
SET IntervalStyle = sql_standard;
--> SET
SET TimeZone = 'Asia/Tokyo';
--> SET
SET extra_float_digits = -10;
--> SET
CREATE VIEW literals AS SELECT 'text <b/>'::xml AS x, '{a,<b/>}'::xml[] AS xs, '01/02/2003'::date AS d,
  '01/02/2003 04:05'::timestamptz AS t, '04:05'::timetz AS z, '-1 2:03'::interval AS i,
  '{01/02/2003}'::date[] AS ds, '[01/02/2003,)'::tstzrange AS r, '0.1234567890123'::float8 AS f, 'a\\b'::bytea AS b,
  '0001-02-03 BC'::date AS early;
--> CREATE VIEW
RESET ALL;
--> RESET
SET xmloption = document;
--> SET
SET DateStyle = 'ISO, YMD';
--> SET
TABLE literals;
--> x | xs | d | t | z | i | ds | r | f | b | early
--> text <b/> | {a,<b/>} | 2003-02-01 | 2003-01-31 19:05:00+00 | 04:05:00+09 | -1 days -02:03:00 | {2003-02-01} | ["2003-01-31 15:00:00+00",) | 0.1234567890123 | \x615c62 | 0001-02-03 BC
SET IntervalStyle = sql_standard;
--> SET
SET standard_conforming_strings = off;
--> SET
SELECT i, b FROM literals;
--> i | b
--> -1 2:03:00 | \x615c62
RESET ALL;
--> RESET

-- A new generated column reaches the children, and the predicate of an index may be a constant call.
CREATE TABLE shapes (side int);
--> CREATE TABLE
CREATE TABLE squares (color text) INHERITS (shapes);
--> CREATE TABLE
INSERT INTO squares VALUES (3, 'red');
--> INSERT 0 1
ALTER TABLE shapes ADD area int GENERATED ALWAYS AS (side * side) STORED;
--> ALTER TABLE
TABLE squares;
--> side | color | area
--> 3 | red | 9
CREATE FUNCTION always() RETURNS bool IMMUTABLE RETURN true;
--> CREATE FUNCTION
CREATE INDEX ON squares (side) WHERE always();
--> CREATE INDEX
-- An unqualified name in DDL means the built-in object if pg_catalog comes first in the path.
CREATE DOMAIN public.text AS int;
--> CREATE DOMAIN
CREATE FUNCTION public.now() RETURNS int RETURN 1;
--> CREATE FUNCTION
CREATE OPERATOR public.+ (LEFTARG = int, RIGHTARG = int, FUNCTION = int4mi);
--> CREATE OPERATOR
DROP TYPE text;
--> ERROR 2BP01: cannot drop type text because it is required by the database system
DROP FUNCTION now();
--> ERROR 2BP01: cannot drop function now() because it is required by the database system
DROP OPERATOR + (int, int);
--> ERROR 2BP01: cannot drop operator +(integer,integer) because it is required by the database system
SET search_path = public, pg_catalog;
--> SET
DROP TYPE text;
--> DROP TYPE
DROP FUNCTION now();
--> DROP FUNCTION
DROP OPERATOR + (int, int);
--> DROP OPERATOR
RESET search_path;
--> RESET
