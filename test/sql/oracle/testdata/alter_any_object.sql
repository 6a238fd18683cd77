-- ALTER, COMMENT and DROP for built-in objects, and for the kinds of objects of which there are none.
CREATE ROLE any_clerk;
CREATE EXTENSION hstore;
COMMENT ON LANGUAGE plpgsql IS 'procedures';
COMMENT ON ACCESS METHOD gin IS 'inverted';
COMMENT ON OPERATOR CLASS int4_ops USING hash IS 'hashed integers';
COMMENT ON OPERATOR FAMILY pg_catalog.integer_ops USING btree IS 'integers';
COMMENT ON TEXT SEARCH PARSER "default" IS 'words';
COMMENT ON TEXT SEARCH CONFIGURATION english IS 'ours';
COMMENT ON COLLATION "C" IS 'bytes';
COMMENT ON TYPE int4 IS 'small';
COMMENT ON FUNCTION abs(int8) IS 'magnitude';
COMMENT ON OPERATOR + (int2, int2) IS 'plus';
COMMENT ON FUNCTION akeys(hstore) IS 'the keys';
COMMENT ON TYPE hstore IS 'pairs';
SELECT classoid::regclass::text, description FROM pg_description
 WHERE description IN ('procedures', 'inverted', 'hashed integers', 'integers', 'words', 'ours', 'bytes', 'small',
                       'magnitude', 'plus', 'the keys', 'pairs') ORDER BY 1, 2;
COMMENT ON FUNCTION abs(int8) IS NULL;
SELECT obj_description('abs(int8)'::regprocedure, 'pg_proc'), obj_description('hstore'::regtype, 'pg_type');
COMMENT ON LANGUAGE cobol IS 'x';
COMMENT ON OPERATOR CLASS int4_ops USING nothing IS 'x';
COMMENT ON OPERATOR CLASS public.int4_ops USING btree IS 'x';
COMMENT ON TYPE nothing IS 'x';
COMMENT ON COLUMN unqualified IS 'x';
ALTER PROCEDURAL LANGUAGE plpgsql OWNER TO postgres;
ALTER TABLESPACE pg_default OWNER TO postgres;
ALTER COLLATION "C" REFRESH VERSION;
ALTER TABLE ALL IN TABLESPACE pg_default OWNED BY any_clerk SET TABLESPACE pg_default;
ALTER INDEX ALL IN TABLESPACE nowhere SET TABLESPACE pg_default;
DROP SERVER IF EXISTS one, two;
DROP FOREIGN TABLE IF EXISTS one;
DROP FOREIGN DATA WRAPPER IF EXISTS one;
DROP PUBLICATION IF EXISTS one;
DROP SUBSCRIPTION IF EXISTS one;
DROP OPERATOR CLASS IF EXISTS one USING gin;
DROP TABLESPACE IF EXISTS one;
DROP LANGUAGE one;
SET ROLE any_clerk;
COMMENT ON LANGUAGE sql IS 'x';
ALTER ROLE ALL SET work_mem = '5MB';
RESET ROLE;

-- Settings.
SET work_mem = '7MB';
SET work_mem FROM CURRENT;
ALTER ROLE any_clerk SET work_mem FROM CURRENT;
RESET work_mem;
SELECT rolconfig FROM pg_roles WHERE rolname = 'any_clerk';
BEGIN;
ALTER ROLE ALL SET cursor_tuple_fraction = 0.2;
SELECT setconfig FROM pg_db_role_setting WHERE setrole = 0 AND setdatabase = 0;
ROLLBACK;

-- Objects that go with an extension.
CREATE TABLE crate (id int PRIMARY KEY, label text);
CREATE INDEX crate_label ON crate (label);
CREATE MATERIALIZED VIEW crates AS SELECT id FROM crate;
CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN new; END';
CREATE TRIGGER passing BEFORE INSERT ON crate FOR EACH ROW EXECUTE FUNCTION pass();
CREATE FUNCTION one() RETURNS int RETURN 1;
CREATE FUNCTION two() RETURNS int RETURN 2;
CREATE TABLE lid (id serial);
COMMENT ON INDEX crate IS 'x';
ALTER INDEX crate_label DEPENDS ON EXTENSION hstore;
ALTER MATERIALIZED VIEW crates DEPENDS ON EXTENSION hstore;
ALTER TRIGGER passing ON crate DEPENDS ON EXTENSION hstore;
ALTER FUNCTION one() DEPENDS ON EXTENSION hstore;
ALTER FUNCTION two DEPENDS ON EXTENSION hstore;
ALTER FUNCTION two NO DEPENDS ON EXTENSION hstore;
ALTER FUNCTION two DEPENDS ON EXTENSION nothing;
SELECT pg_describe_object(classid, objid, objsubid) FROM pg_depend WHERE deptype = 'x' ORDER BY 1;
ALTER EXTENSION hstore ADD TABLE lid;
ALTER EXTENSION hstore ADD TABLE lid;
ALTER EXTENSION hstore ADD VIEW crate;
ALTER EXTENSION hstore ADD FUNCTION two();
ALTER EXTENSION hstore DROP FUNCTION two();
ALTER EXTENSION hstore DROP FUNCTION two();
SELECT deptype FROM pg_depend WHERE objid = 'lid'::regclass AND refclassid = 'pg_extension'::regclass;
DROP TABLE lid;
CREATE SCHEMA attic;
ALTER EXTENSION hstore SET SCHEMA attic;
SELECT relname FROM pg_class WHERE relnamespace = 'attic'::regnamespace ORDER BY 1;
DROP EXTENSION hstore;
SELECT to_regclass('crate_label'), to_regclass('crates'), to_regclass('attic.lid'), to_regproc('one'), to_regproc('two'),
       (SELECT count(*) FROM pg_trigger WHERE tgname = 'passing'),
       (SELECT count(*) FROM pg_description WHERE description = 'pairs');

-- A role that has only used the temporary schema can be dropped. It needs no privilege to fill its new table.
GRANT CREATE ON SCHEMA public TO any_clerk;
ALTER DEFAULT PRIVILEGES FOR ROLE any_clerk REVOKE INSERT ON TABLES FROM any_clerk;
SET ROLE any_clerk;
CREATE TEMPORARY TABLE scrap (n int);
CREATE TABLE filled AS SELECT 1 AS n;
CREATE MATERIALIZED VIEW computed AS SELECT 1 AS n;
INSERT INTO filled VALUES (2);
RESET ROLE;
DROP OWNED BY any_clerk;
DROP ROLE any_clerk;

-- ON COMMIT applies to each table of a hierarchy by itself.
BEGIN;
CREATE TEMPORARY TABLE tray (n int) PARTITION BY LIST (n) ON COMMIT DELETE ROWS;
CREATE TEMPORARY TABLE tray_kept PARTITION OF tray FOR VALUES IN (1);
CREATE TEMPORARY TABLE tray_emptied PARTITION OF tray FOR VALUES IN (2) ON COMMIT DELETE ROWS;
INSERT INTO tray VALUES (1), (2);
COMMIT;
SELECT * FROM tray;

-- Storage hints of inherited columns, and LIKE with a composite type.
CREATE TABLE plain_text (t text COMPRESSION pglz);
CREATE TABLE main_text (t text);
ALTER TABLE main_text ALTER t SET STORAGE MAIN;
CREATE TABLE mixed () INHERITS (plain_text, main_text);
CREATE TABLE mixed (t text) INHERITS (plain_text);
SELECT attcompression FROM pg_attribute WHERE attrelid = 'mixed'::regclass AND attname = 't';
CREATE TYPE extent AS (width int, gone int, height numeric(4, 1));
ALTER TYPE extent DROP ATTRIBUTE gone;
CREATE TABLE extents (id int, LIKE extent);
\d extents
ANALYZE extents (id, id);

-- Expressions that need a cast to read back.
CREATE VIEW any_of_array AS SELECT 1 = ANY ((SELECT array_agg(id) FROM crate)::int[]) AS found;
CREATE VIEW cast_in_from AS SELECT * FROM CAST(1 + 2 AS int8) AS n;
SELECT pg_get_viewdef('any_of_array'), pg_get_viewdef('cast_in_from');
SELECT * FROM any_of_array, cast_in_from;

-- IN lists read back with PostgreSQL's casts and parentheses.
CREATE DOMAIN code AS varchar(3);
CREATE TABLE lists (
    big int8 CHECK (big IN (1, 2)), exact numeric CHECK (exact NOT IN (1, 2) OR exact > 5),
    short varchar(5) CHECK (short IN ('a', 'b') AND big = ANY ('{1}')), coded code CHECK (NOT coded IN ('a', 'b')),
    long text CHECK (long IN ('a'::varchar, 'b'::varchar)), inexact real CHECK ((inexact IN (1, 2)) IS TRUE),
    mixed int CHECK (CASE WHEN mixed IN (1, 2) THEN coalesce(mixed IN (3, 4), true) END)
);
CREATE INDEX lists_some ON lists (short) WHERE big IN (1, 2) AND exact IS NULL;
SELECT pg_get_constraintdef(oid), pg_get_constraintdef(oid, true) FROM pg_constraint
 WHERE conrelid = 'lists'::regclass ORDER BY conname;
SELECT pg_get_indexdef('lists_some'::regclass), pg_get_indexdef('lists_some'::regclass, 0, true);

-- The items of an ACL.
CREATE ROLE "any ""quoted"" role";
GRANT SELECT, UPDATE ON lists TO "any ""quoted"" role" WITH GRANT OPTION;
GRANT INSERT ON lists TO PUBLIC;
SELECT a.grantor::regrole, a.grantee::regrole, a.privilege_type, a.is_grantable
  FROM pg_class, aclexplode(relacl) a WHERE relname = 'lists';
SELECT privilege_type FROM aclexplode(acldefault('d', 10));
SELECT makeaclitem(0, 10, 'select', false), makeaclitem('"any ""quoted"" role"'::regrole, 10, 'TEMP', true);
SELECT makeaclitem(0, 10, 'nothing', false);
DROP TABLE lists;
DROP ROLE "any ""quoted"" role";
