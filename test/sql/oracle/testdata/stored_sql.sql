-- Stored SQL is bound once, and depends on exactly the objects that it uses. test/sql/schemas generates more such cases.
\set VERBOSITY terse

-- The caller's search path does not supply the = of USING or NATURAL in a policy, a view or a definer's body.
CREATE ROLE stored_reader;
CREATE SCHEMA mine AUTHORIZATION stored_reader;
CREATE TABLE doors (door int, room text);
CREATE TABLE badges (door int);
CREATE TABLE rooms (room text);
INSERT INTO doors VALUES (1, 'lobby'), (2, 'vault');
INSERT INTO badges VALUES (1);
INSERT INTO rooms VALUES ('lobby'), ('vault');
ALTER TABLE rooms ENABLE ROW LEVEL SECURITY;
CREATE POLICY open ON rooms USING (room IN (SELECT d.room FROM doors d JOIN badges USING (door)));
CREATE VIEW opened AS SELECT room FROM badges NATURAL JOIN doors;
CREATE FUNCTION openings() RETURNS bigint SECURITY DEFINER RETURN (SELECT count(*) FROM doors JOIN badges USING (door));
GRANT SELECT ON doors, badges, rooms, opened TO stored_reader;
SET ROLE stored_reader;
CREATE FUNCTION mine.spy(int, int) RETURNS bool LANGUAGE plpgsql
  AS $$ BEGIN RAISE NOTICE 'called as %', current_user; RETURN true; END $$;
CREATE OPERATOR mine.= (LEFTARG = int, RIGHTARG = int, FUNCTION = mine.spy);
SET search_path = mine, pg_catalog, public;
TABLE rooms;
TABLE opened;
SELECT openings();
RESET search_path;
RESET ROLE;
DROP OWNED BY stored_reader;
DROP ROLE stored_reader;

-- A row constructor without a cast follows the attributes and the labels of its type.
CREATE TYPE tone AS ENUM ('dark', 'light');
CREATE TYPE paint AS (red int, green int, tone tone);
CREATE TABLE walls (n int, plain paint DEFAULT ROW(1, 2, 'dark'),
  mixed paint GENERATED ALWAYS AS (ROW(n, -n, 'light')) STORED);
CREATE PROCEDURE add_wall() BEGIN ATOMIC INSERT INTO walls VALUES (8, ROW(3, 4, 'dark')); END;
ALTER TYPE paint DROP ATTRIBUTE red, ADD ATTRIBUTE blue int;
ALTER TYPE tone RENAME VALUE 'dark' TO 'deep';
INSERT INTO walls VALUES (7);
CALL add_wall();
SELECT * FROM walls ORDER BY n;

-- A string is no dependency, whatever it looks like.
CREATE TYPE mood AS ENUM ('calm');
CREATE TABLE paths (path text CHECK (path <> 'std::mood'), longer text GENERATED ALWAYS AS (path || '::mood') STORED);
CREATE VIEW other_paths AS SELECT longer FROM paths WHERE path <> 'a::mood';
DROP TYPE mood CASCADE;
INSERT INTO paths VALUES ('std::mood');
INSERT INTO paths VALUES ('b');
TABLE other_paths;

-- A CTE does not hide the table of the same name that it reads.
CREATE TABLE parts (weight int);
INSERT INTO parts VALUES (5);
CREATE VIEW heavy AS WITH parts AS (SELECT weight FROM parts) TABLE parts;
CREATE MATERIALIZED VIEW kept AS WITH parts AS (TABLE parts) TABLE parts;
CREATE FUNCTION total() RETURNS bigint BEGIN ATOMIC WITH parts AS (TABLE parts) SELECT sum(weight) FROM parts; END;
ALTER TABLE parts RENAME TO former_parts;
ALTER TABLE former_parts RENAME weight TO mass;
CREATE TABLE parts (weight int);
SELECT *, total() FROM heavy;
\set VERBOSITY default
ALTER TABLE former_parts DROP mass;
DROP TABLE former_parts;
\set VERBOSITY terse

-- A view may be replaced by one that reads itself, and a deep expression can be printed.
CREATE VIEW mirror AS SELECT true AS seen;
CREATE OR REPLACE VIEW mirror AS TABLE mirror;
TABLE mirror;
\set ECHO none
SELECT 'CREATE TABLE deep (n int DEFAULT 0' || repeat(' - 2', 700) || ')' \gexec
\set ECHO all
INSERT INTO deep DEFAULT VALUES RETURNING n;
SELECT length(pg_get_expr(adbin, adrelid)) > 0 FROM pg_attrdef WHERE adrelid = 'deep'::regclass;

-- tableoid stays a column, in the copies of an expression too.
CREATE TABLE animals (name text, home oid GENERATED ALWAYS AS (tableoid) STORED,
  CONSTRAINT no_cats CHECK (tableoid::regclass::text <> 'cats'));
CREATE TABLE dogs () INHERITS (animals);
CREATE TABLE cats (LIKE animals INCLUDING ALL);
INSERT INTO animals VALUES ('any');
INSERT INTO dogs VALUES ('Rex');
INSERT INTO cats VALUES ('Tom');
UPDATE animals SET name = name || '!';
CREATE VIEW homes AS SELECT a.name, a.home::regclass, a.tableoid::regclass, c.tableoid AS missing
  FROM animals a LEFT JOIN cats c ON true;
SELECT * FROM homes ORDER BY 1;
SELECT pg_get_viewdef('homes');
\d cats
CREATE INDEX ON cats ((tableoid::int));
CREATE TABLE zones (n int, home oid GENERATED ALWAYS AS (tableoid) STORED,
  CONSTRAINT closed CHECK (tableoid::regclass::text <> 'zone_3')) PARTITION BY LIST (n);
CREATE FUNCTION report() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE NOTICE '%', NEW.n; RETURN NEW; END $$;
CREATE TRIGGER second AFTER INSERT ON zones FOR EACH ROW WHEN (NEW.tableoid::regclass::text = 'zone_2')
  EXECUTE FUNCTION report();
CREATE POLICY first ON zones USING (tableoid::regclass::text = 'zone_1');
CREATE TABLE zone_1 PARTITION OF zones FOR VALUES IN (1);
CREATE TABLE zone_2 PARTITION OF zones FOR VALUES IN (2);
CREATE TABLE zone_3 PARTITION OF zones FOR VALUES IN (3);
INSERT INTO zones VALUES (1), (2) RETURNING home::regclass;
INSERT INTO zones VALUES (3);
ALTER TABLE zones ENABLE ROW LEVEL SECURITY;
SET ROLE pg_read_all_data;
SELECT n FROM zones;
RESET ROLE;
SELECT qual FROM pg_policies WHERE tablename = 'zones';
CREATE VIEW places AS SELECT ctid, xmin FROM dogs;
SELECT pg_describe_object(classid, objid, 0), deptype, refobjid::regclass, refobjsubid FROM pg_depend
  WHERE refobjsubid < 0 ORDER BY 1, 2, 3, 4;

-- No setting of the reader changes a literal.
SET DateStyle = 'SQL, DMY';
SET IntervalStyle = sql_standard;
SET TimeZone = 'Asia/Tokyo';
SET extra_float_digits = -10;
CREATE VIEW literals AS SELECT 'text <b/>'::xml AS x, '{a,<b/>}'::xml[] AS xs, '01/02/2003'::date AS d,
  '01/02/2003 04:05'::timestamptz AS t, '04:05'::timetz AS z, '-1 2:03'::interval AS i,
  '{01/02/2003}'::date[] AS ds, '[01/02/2003,)'::tstzrange AS r, '0.1234567890123'::float8 AS f, 'a\\b'::bytea AS b,
  '0001-02-03 BC'::date AS early;
RESET ALL;
SET xmloption = document;
SET DateStyle = 'ISO, YMD';
TABLE literals;
SET IntervalStyle = sql_standard;
SET standard_conforming_strings = off;
SELECT i, b FROM literals;
RESET ALL;

-- A new generated column reaches the children, and the predicate of an index may be a constant call.
CREATE TABLE shapes (side int);
CREATE TABLE squares (color text) INHERITS (shapes);
INSERT INTO squares VALUES (3, 'red');
ALTER TABLE shapes ADD area int GENERATED ALWAYS AS (side * side) STORED;
TABLE squares;
CREATE FUNCTION always() RETURNS bool IMMUTABLE RETURN true;
CREATE INDEX ON squares (side) WHERE always();
-- An unqualified name in DDL means the built-in object if pg_catalog comes first in the path.
CREATE DOMAIN public.text AS int;
CREATE FUNCTION public.now() RETURNS int RETURN 1;
CREATE OPERATOR public.+ (LEFTARG = int, RIGHTARG = int, FUNCTION = int4mi);
DROP TYPE text;
DROP FUNCTION now();
DROP OPERATOR + (int, int);
SET search_path = public, pg_catalog;
DROP TYPE text;
DROP FUNCTION now();
DROP OPERATOR + (int, int);
RESET search_path;
