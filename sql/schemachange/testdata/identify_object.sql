-- pg_identify_object for built-in and missing objects. The schema generator compares it for those of users.
CREATE SCHEMA "S s";
--> CREATE SCHEMA
CREATE EXTENSION citext SCHEMA "S s";
--> CREATE EXTENSION
CREATE TABLE "S s"."T" (a int);
--> CREATE TABLE
SELECT i.* FROM (VALUES
    ('pg_type', 23::oid, 0), ('pg_type', 1009, 0), ('pg_type', '"S s".citext[]'::regtype::oid, 0),
    ('pg_proc', 'sum(int)'::regprocedure::oid, 0), ('pg_proc', 'lower(text)'::regprocedure::oid, 0),
    ('pg_operator', '"S s".=("S s".citext,"S s".citext)'::regoperator::oid, 0),
    ('pg_cast', (SELECT oid FROM pg_cast WHERE castsource = 23 AND casttarget = 26), 0),
    ('pg_class', 1259, 2), ('pg_class', '"S s"."T"'::regclass::oid, -1), ('pg_collation', 950, 0),
    ('pg_namespace', '"S s"'::regnamespace::oid, 0), ('pg_authid', 10, 0), ('pg_language', 14, 0),
    ('pg_tablespace', 1663, 0), ('pg_ts_config', 'simple'::regconfig::oid, 0), ('pg_opfamily', 1976, 0),
    ('pg_opclass', 1978, 0), ('pg_class', 0, 0), ('pg_proc', 0, 0), ('pg_type', 1, 0), ('pg_trigger', 1, 0)
) v (class, id, sub), pg_identify_object(class::regclass, id, sub) i;
--> type | schema | name | identity
--> type | pg_catalog | int4 | integer
--> type | pg_catalog | _text | pg_catalog.text[]
--> type | "S s" | _citext | "S s".citext[]
--> aggregate | pg_catalog | NULL | pg_catalog.sum(integer)
--> function | pg_catalog | NULL | pg_catalog.lower(pg_catalog.text)
--> operator | "S s" | NULL | "S s".=("S s".citext,"S s".citext)
--> cast | NULL | NULL | (integer AS pg_catalog.oid)
--> table column | pg_catalog | pg_class | pg_catalog.pg_class.relname
--> table column | "S s" | "T" | "S s"."T".ctid
--> collation | pg_catalog | "C" | pg_catalog."C"
--> schema | NULL | "S s" | "S s"
--> role | NULL | postgres | postgres
--> language | NULL | sql | sql
--> tablespace | NULL | pg_default | pg_default
--> text search configuration | pg_catalog | simple | pg_catalog.simple
--> operator family | pg_catalog | integer_ops | pg_catalog.integer_ops USING btree
--> operator class | pg_catalog | int4_ops | pg_catalog.int4_ops USING btree
--> relation | NULL | NULL | NULL
--> routine | NULL | NULL | NULL
--> type | NULL | NULL | NULL
--> trigger | NULL | NULL | NULL
