-- ALTER, COMMENT and DROP for built-in objects, and for the kinds of objects of which there are none.
CREATE ROLE any_clerk;
--> CREATE ROLE
CREATE EXTENSION hstore;
--> CREATE EXTENSION
COMMENT ON LANGUAGE plpgsql IS 'procedures';
--> COMMENT
COMMENT ON ACCESS METHOD gin IS 'inverted';
--> COMMENT
COMMENT ON OPERATOR CLASS int4_ops USING hash IS 'hashed integers';
--> COMMENT
COMMENT ON OPERATOR FAMILY pg_catalog.integer_ops USING btree IS 'integers';
--> COMMENT
COMMENT ON TEXT SEARCH PARSER "default" IS 'words';
--> COMMENT
COMMENT ON TEXT SEARCH CONFIGURATION english IS 'ours';
--> COMMENT
COMMENT ON COLLATION "C" IS 'bytes';
--> COMMENT
COMMENT ON TYPE int4 IS 'small';
--> COMMENT
COMMENT ON FUNCTION abs(int8) IS 'magnitude';
--> COMMENT
COMMENT ON OPERATOR + (int2, int2) IS 'plus';
--> COMMENT
COMMENT ON FUNCTION akeys(hstore) IS 'the keys';
--> COMMENT
COMMENT ON TYPE hstore IS 'pairs';
--> COMMENT
SELECT classoid::regclass::text, description FROM pg_description
 WHERE description IN ('procedures', 'inverted', 'hashed integers', 'integers', 'words', 'ours', 'bytes', 'small',
                       'magnitude', 'plus', 'the keys', 'pairs') ORDER BY 1, 2;
--> classoid | description
--> pg_am | inverted
--> pg_collation | bytes
--> pg_language | procedures
--> pg_opclass | hashed integers
--> pg_operator | plus
--> pg_opfamily | integers
--> pg_proc | magnitude
--> pg_proc | the keys
--> pg_ts_config | ours
--> pg_ts_parser | words
--> pg_type | pairs
--> pg_type | small
COMMENT ON FUNCTION abs(int8) IS NULL;
--> COMMENT
SELECT obj_description('abs(int8)'::regprocedure, 'pg_proc'), obj_description('hstore'::regtype, 'pg_type');
--> obj_description | obj_description
--> NULL | pairs
COMMENT ON LANGUAGE cobol IS 'x';
--> ERROR 42704: language "cobol" does not exist
COMMENT ON OPERATOR CLASS int4_ops USING nothing IS 'x';
--> ERROR 42704: access method "nothing" does not exist
COMMENT ON OPERATOR CLASS public.int4_ops USING btree IS 'x';
--> ERROR 42704: operator class "public.int4_ops" does not exist for access method "btree"
COMMENT ON TYPE nothing IS 'x';
--> ERROR 42704: type "nothing" does not exist
COMMENT ON COLUMN unqualified IS 'x';
--> ERROR 42601: column name must be qualified
ALTER PROCEDURAL LANGUAGE plpgsql OWNER TO postgres;
--> ALTER LANGUAGE
ALTER TABLESPACE pg_default OWNER TO postgres;
--> ALTER TABLESPACE
ALTER COLLATION "C" REFRESH VERSION;
--> NOTICE: version has not changed
--> ALTER COLLATION
ALTER TABLE ALL IN TABLESPACE pg_default OWNED BY any_clerk SET TABLESPACE pg_default;
--> ALTER TABLE
ALTER INDEX ALL IN TABLESPACE nowhere SET TABLESPACE pg_default;
--> ERROR 42704: tablespace "nowhere" does not exist
DROP SERVER IF EXISTS one, two;
--> NOTICE: server "one" does not exist, skipping
--> NOTICE: server "two" does not exist, skipping
--> DROP SERVER
DROP FOREIGN TABLE IF EXISTS one;
--> NOTICE: foreign table "one" does not exist, skipping
--> DROP FOREIGN TABLE
DROP FOREIGN DATA WRAPPER IF EXISTS one;
--> NOTICE: foreign-data wrapper "one" does not exist, skipping
--> DROP FOREIGN DATA WRAPPER
DROP PUBLICATION IF EXISTS one;
--> NOTICE: publication "one" does not exist, skipping
--> DROP PUBLICATION
DROP SUBSCRIPTION IF EXISTS one;
--> NOTICE: subscription "one" does not exist, skipping
--> DROP SUBSCRIPTION
DROP OPERATOR CLASS IF EXISTS one USING gin;
--> NOTICE: operator class "one" does not exist for access method "gin", skipping
--> DROP OPERATOR CLASS
DROP TABLESPACE IF EXISTS one;
--> NOTICE: tablespace "one" does not exist, skipping
--> DROP TABLESPACE
DROP LANGUAGE one;
--> ERROR 42704: language "one" does not exist
SET ROLE any_clerk;
--> SET
COMMENT ON LANGUAGE sql IS 'x';
--> ERROR 42501: must be owner of language sql
ALTER ROLE ALL SET work_mem = '5MB';
--> ERROR 42501: permission denied to alter setting
--> DETAIL: Only roles with the SUPERUSER attribute may alter settings globally.
RESET ROLE;
--> RESET

-- Settings.
SET work_mem = '7MB';
--> SET
SET work_mem FROM CURRENT;
--> SET
ALTER ROLE any_clerk SET work_mem FROM CURRENT;
--> ALTER ROLE
RESET work_mem;
--> RESET
SELECT rolconfig FROM pg_roles WHERE rolname = 'any_clerk';
--> rolconfig
--> {work_mem=7MB}
BEGIN;
--> BEGIN
ALTER ROLE ALL SET cursor_tuple_fraction = 0.2;
--> ALTER ROLE
SELECT setconfig FROM pg_db_role_setting WHERE setrole = 0 AND setdatabase = 0;
--> setconfig
--> {cursor_tuple_fraction=0.2}
ROLLBACK;
--> ROLLBACK

-- Objects that go with an extension.
CREATE TABLE crate (id int PRIMARY KEY, label text);
--> CREATE TABLE
CREATE INDEX crate_label ON crate (label);
--> CREATE INDEX
CREATE MATERIALIZED VIEW crates AS SELECT id FROM crate;
--> SELECT 0
CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN new; END';
--> CREATE FUNCTION
CREATE TRIGGER passing BEFORE INSERT ON crate FOR EACH ROW EXECUTE FUNCTION pass();
--> CREATE TRIGGER
CREATE FUNCTION one() RETURNS int RETURN 1;
--> CREATE FUNCTION
CREATE FUNCTION two() RETURNS int RETURN 2;
--> CREATE FUNCTION
CREATE TABLE lid (id serial);
--> CREATE TABLE
COMMENT ON INDEX crate IS 'x';
--> ERROR 42809: "crate" is not an index
ALTER INDEX crate_label DEPENDS ON EXTENSION hstore;
--> ALTER INDEX
ALTER MATERIALIZED VIEW crates DEPENDS ON EXTENSION hstore;
--> ALTER MATERIALIZED VIEW
ALTER TRIGGER passing ON crate DEPENDS ON EXTENSION hstore;
--> ALTER TRIGGER
ALTER FUNCTION one() DEPENDS ON EXTENSION hstore;
--> ALTER FUNCTION
ALTER FUNCTION two DEPENDS ON EXTENSION hstore;
--> ALTER FUNCTION
ALTER FUNCTION two NO DEPENDS ON EXTENSION hstore;
--> ALTER FUNCTION
ALTER FUNCTION two DEPENDS ON EXTENSION nothing;
--> ERROR 42704: extension "nothing" does not exist
SELECT pg_describe_object(classid, objid, objsubid) FROM pg_depend WHERE deptype = 'x' ORDER BY 1;
--> pg_describe_object
--> function one()
--> index crate_label
--> materialized view crates
--> trigger passing on table crate
ALTER EXTENSION hstore ADD TABLE lid;
--> ALTER EXTENSION
ALTER EXTENSION hstore ADD TABLE lid;
--> ERROR 55000: table lid is already a member of extension "hstore"
ALTER EXTENSION hstore ADD VIEW crate;
--> ERROR 42809: "crate" is not a view
ALTER EXTENSION hstore ADD FUNCTION two();
--> ALTER EXTENSION
ALTER EXTENSION hstore DROP FUNCTION two();
--> ALTER EXTENSION
ALTER EXTENSION hstore DROP FUNCTION two();
--> ERROR 55000: function two() is not a member of extension "hstore"
SELECT deptype FROM pg_depend WHERE objid = 'lid'::regclass AND refclassid = 'pg_extension'::regclass;
--> deptype
--> e
DROP TABLE lid;
--> ERROR 2BP01: cannot drop table lid because extension hstore requires it
--> HINT: You can drop extension hstore instead.
CREATE SCHEMA attic;
--> CREATE SCHEMA
ALTER EXTENSION hstore SET SCHEMA attic;
--> ALTER EXTENSION
SELECT relname FROM pg_class WHERE relnamespace = 'attic'::regnamespace ORDER BY 1;
--> relname
--> lid
--> lid_id_seq
DROP EXTENSION hstore;
--> DROP EXTENSION
SELECT to_regclass('crate_label'), to_regclass('crates'), to_regclass('attic.lid'), to_regproc('one'), to_regproc('two'),
       (SELECT count(*) FROM pg_trigger WHERE tgname = 'passing'),
       (SELECT count(*) FROM pg_description WHERE description = 'pairs');
--> to_regclass | to_regclass | to_regclass | to_regproc | to_regproc | count | count
--> NULL | NULL | NULL | NULL | two | 0 | 0

-- A role that has only used the temporary schema can be dropped. It needs no privilege to fill its new table.
GRANT CREATE ON SCHEMA public TO any_clerk;
--> GRANT
ALTER DEFAULT PRIVILEGES FOR ROLE any_clerk REVOKE INSERT ON TABLES FROM any_clerk;
--> ALTER DEFAULT PRIVILEGES
SET ROLE any_clerk;
--> SET
CREATE TEMPORARY TABLE scrap (n int);
--> CREATE TABLE
CREATE TABLE filled AS SELECT 1 AS n;
--> SELECT 1
CREATE MATERIALIZED VIEW computed AS SELECT 1 AS n;
--> SELECT 1
INSERT INTO filled VALUES (2);
--> ERROR 42501: permission denied for table filled
RESET ROLE;
--> RESET
DROP OWNED BY any_clerk;
--> DROP OWNED
DROP ROLE any_clerk;
--> DROP ROLE

-- ON COMMIT applies to each table of a hierarchy by itself.
BEGIN;
--> BEGIN
CREATE TEMPORARY TABLE tray (n int) PARTITION BY LIST (n) ON COMMIT DELETE ROWS;
--> CREATE TABLE
CREATE TEMPORARY TABLE tray_kept PARTITION OF tray FOR VALUES IN (1);
--> CREATE TABLE
CREATE TEMPORARY TABLE tray_emptied PARTITION OF tray FOR VALUES IN (2) ON COMMIT DELETE ROWS;
--> CREATE TABLE
INSERT INTO tray VALUES (1), (2);
--> INSERT 0 2
COMMIT;
--> COMMIT
SELECT * FROM tray;
--> n
--> 1

-- Storage hints of inherited columns, and LIKE with a composite type.
CREATE TABLE plain_text (t text COMPRESSION pglz);
--> CREATE TABLE
CREATE TABLE main_text (t text);
--> CREATE TABLE
ALTER TABLE main_text ALTER t SET STORAGE MAIN;
--> ALTER TABLE
CREATE TABLE mixed () INHERITS (plain_text, main_text);
--> NOTICE: merging multiple inherited definitions of column "t"
--> ERROR 42804: inherited column "t" has a storage parameter conflict
--> DETAIL: EXTENDED versus MAIN
CREATE TABLE mixed (t text) INHERITS (plain_text);
--> NOTICE: merging column "t" with inherited definition
--> CREATE TABLE
SELECT attcompression FROM pg_attribute WHERE attrelid = 'mixed'::regclass AND attname = 't';
--> attcompression
--> p
CREATE TYPE extent AS (width int, gone int, height numeric(4, 1));
--> CREATE TYPE
ALTER TYPE extent DROP ATTRIBUTE gone;
--> ALTER TYPE
CREATE TABLE extents (id int, LIKE extent);
--> CREATE TABLE
\d extents
-->                  Table "public.extents"
-->  Column |     Type     | Collation | Nullable | Default
--> --------+--------------+-----------+----------+---------
-->  id     | integer      |           |          |
-->  width  | integer      |           |          |
-->  height | numeric(4,1) |           |          |
ANALYZE extents (id, id);
--> ERROR 42701: column "id" of relation "extents" appears more than once

-- Expressions that need a cast to read back.
CREATE VIEW any_of_array AS SELECT 1 = ANY ((SELECT array_agg(id) FROM crate)::int[]) AS found;
--> CREATE VIEW
CREATE VIEW cast_in_from AS SELECT * FROM CAST(1 + 2 AS int8) AS n;
--> CREATE VIEW
SELECT pg_get_viewdef('any_of_array'), pg_get_viewdef('cast_in_from');
--> pg_get_viewdef | pg_get_viewdef
-->  SELECT (1 = ANY (( SELECT array_agg(crate.id) AS array_agg
-->            FROM crate)::integer[])) AS found; |  SELECT n
-->    FROM CAST(((1 + 2))::bigint AS bigint) n(n);
SELECT * FROM any_of_array, cast_in_from;
--> found | n
--> NULL | 3

-- IN lists read back with PostgreSQL's casts and parentheses.
CREATE DOMAIN code AS varchar(3);
--> CREATE DOMAIN
CREATE TABLE lists (
    big int8 CHECK (big IN (1, 2)), exact numeric CHECK (exact NOT IN (1, 2) OR exact > 5),
    short varchar(5) CHECK (short IN ('a', 'b') AND big = ANY ('{1}')), coded code CHECK (NOT coded IN ('a', 'b')),
    long text CHECK (long IN ('a'::varchar, 'b'::varchar)), inexact real CHECK ((inexact IN (1, 2)) IS TRUE),
    mixed int CHECK (CASE WHEN mixed IN (1, 2) THEN coalesce(mixed IN (3, 4), true) END)
);
--> CREATE TABLE
CREATE INDEX lists_some ON lists (short) WHERE big IN (1, 2) AND exact IS NULL;
--> CREATE INDEX
SELECT pg_get_constraintdef(oid), pg_get_constraintdef(oid, true) FROM pg_constraint
 WHERE conrelid = 'lists'::regclass ORDER BY conname;
--> pg_get_constraintdef | pg_get_constraintdef
--> CHECK ((big = ANY (ARRAY[(1)::bigint, (2)::bigint]))) | CHECK (big = ANY (ARRAY[1::bigint, 2::bigint]))
--> CHECK ((((short)::text = ANY ((ARRAY['a'::character varying, 'b'::character varying])::text[])) AND (big = ANY ('{1}'::bigint[])))) | CHECK ((short::text = ANY (ARRAY['a'::character varying, 'b'::character varying]::text[])) AND (big = ANY ('{1}'::bigint[])))
--> CHECK ((NOT ((coded)::text = ANY ((ARRAY['a'::character varying, 'b'::character varying])::text[])))) | CHECK (NOT (coded::text = ANY (ARRAY['a'::character varying, 'b'::character varying]::text[])))
--> CHECK (((exact <> ALL (ARRAY[(1)::numeric, (2)::numeric])) OR (exact > (5)::numeric))) | CHECK ((exact <> ALL (ARRAY[1::numeric, 2::numeric])) OR exact > 5::numeric)
--> CHECK (((inexact = ANY (ARRAY[(1)::real, (2)::real])) IS TRUE)) | CHECK ((inexact = ANY (ARRAY[1::real, 2::real])) IS TRUE)
--> CHECK ((long = ANY (ARRAY[('a'::character varying)::text, ('b'::character varying)::text]))) | CHECK (long = ANY (ARRAY['a'::character varying::text, 'b'::character varying::text]))
--> CHECK (
--> CASE
-->     WHEN (mixed = ANY (ARRAY[1, 2])) THEN COALESCE((mixed = ANY (ARRAY[3, 4])), true)
-->     ELSE NULL::boolean
--> END) | CHECK (
--> CASE
-->     WHEN mixed = ANY (ARRAY[1, 2]) THEN COALESCE(mixed = ANY (ARRAY[3, 4]), true)
-->     ELSE NULL::boolean
--> END)
SELECT pg_get_indexdef('lists_some'::regclass), pg_get_indexdef('lists_some'::regclass, 0, true);
--> pg_get_indexdef | pg_get_indexdef
--> CREATE INDEX lists_some ON public.lists USING btree (short) WHERE ((big = ANY (ARRAY[(1)::bigint, (2)::bigint])) AND (exact IS NULL)) | CREATE INDEX lists_some ON lists USING btree (short) WHERE (big = ANY (ARRAY[1::bigint, 2::bigint])) AND exact IS NULL

-- The items of an ACL.
CREATE ROLE "any ""quoted"" role";
--> CREATE ROLE
GRANT SELECT, UPDATE ON lists TO "any ""quoted"" role" WITH GRANT OPTION;
--> GRANT
GRANT INSERT ON lists TO PUBLIC;
--> GRANT
SELECT a.grantor::regrole, a.grantee::regrole, a.privilege_type, a.is_grantable
  FROM pg_class, aclexplode(relacl) a WHERE relname = 'lists';
--> grantor | grantee | privilege_type | is_grantable
--> postgres | postgres | INSERT | f
--> postgres | postgres | SELECT | f
--> postgres | postgres | UPDATE | f
--> postgres | postgres | DELETE | f
--> postgres | postgres | TRUNCATE | f
--> postgres | postgres | REFERENCES | f
--> postgres | postgres | TRIGGER | f
--> postgres | postgres | MAINTAIN | f
--> postgres | "any ""quoted"" role" | SELECT | t
--> postgres | "any ""quoted"" role" | UPDATE | t
--> postgres | - | INSERT | f
SELECT privilege_type FROM aclexplode(acldefault('d', 10));
--> privilege_type
--> TEMPORARY
--> CONNECT
--> CREATE
--> TEMPORARY
--> CONNECT
SELECT makeaclitem(0, 10, 'select', false), makeaclitem('"any ""quoted"" role"'::regrole, 10, 'TEMP', true);
--> makeaclitem | makeaclitem
--> =r/postgres | "any ""quoted"" role"=T*/postgres
SELECT makeaclitem(0, 10, 'nothing', false);
--> ERROR 22023: unrecognized privilege type: "nothing"
DROP TABLE lists;
--> DROP TABLE
DROP ROLE "any ""quoted"" role";
--> DROP ROLE
