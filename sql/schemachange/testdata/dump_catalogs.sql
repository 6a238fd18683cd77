-- The catalogs and functions that pg_dump reads. test/sql/dump compares whole dumps.
SELECT k, acldefault(k::"char", 10) FROM unnest('{c,r,s,d,f,l,L,n,p,t,F,S,T}'::text[]) k;
--> k | acldefault
--> c | {}
--> r | {postgres=arwdDxtm/postgres}
--> s | {postgres=rwU/postgres}
--> d | {=Tc/postgres,postgres=CTc/postgres}
--> f | {=X/postgres,postgres=X/postgres}
--> l | {=U/postgres,postgres=U/postgres}
--> L | {postgres=rw/postgres}
--> n | {postgres=UC/postgres}
--> p | {postgres=sA/postgres}
--> t | {postgres=C/postgres}
--> F | {postgres=U/postgres}
--> S | {postgres=U/postgres}
--> T | {=U/postgres,postgres=U/postgres}
SELECT typname[0], typname[4], typname[5], typname[64], typname[-1] FROM pg_type WHERE typname = '_int4';
--> typname | typname | typname | typname | typname
--> _ | 4 | "" | NULL | NULL
SELECT count(*) FROM pg_cast WHERE oid >= 16384;
--> count
--> 0
SELECT count(*) FROM pg_parameter_acl;
--> count
--> 0

-- The row ID of a table without a primary key, and the columns behind index expressions, appear nowhere.
CREATE TABLE jars (a int NOT NULL);
--> CREATE TABLE
CREATE INDEX ON jars ((a + 1));
--> CREATE INDEX
ALTER TABLE jars ADD b varchar DEFAULT 'x' CHECK (b <> ''), ADD c serial UNIQUE, ADD d int[];
--> ALTER TABLE
CREATE INDEX ON jars (d, b varchar_pattern_ops, b);
--> CREATE INDEX
CREATE STATISTICS jars_together ON b, c FROM jars;
--> CREATE STATISTICS
COMMENT ON COLUMN jars.c IS 'third';
--> COMMENT
SELECT relname, relnatts FROM pg_class WHERE relname LIKE 'jars%' ORDER BY 1;
--> relname | relnatts
--> jars | 4
--> jars_c_key | 1
--> jars_c_seq | 3
--> jars_d_b_b1_idx | 3
--> jars_expr_idx | 1
SELECT attnum, attname FROM pg_attribute WHERE attrelid = 'jars'::regclass AND attnum > 0 ORDER BY 1;
--> attnum | attname
--> 1 | a
--> 2 | b
--> 3 | c
--> 4 | d
SELECT adnum, pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'jars'::regclass ORDER BY 1;
--> adnum | pg_get_expr
--> 2 | 'x'::character varying
--> 3 | nextval('jars_c_seq'::regclass)
SELECT indexrelid::regclass::text, indkey, indclass FROM pg_index WHERE indrelid = 'jars'::regclass ORDER BY 1;
--> indexrelid | indkey | indclass
--> jars_c_key | 3 | 1978
--> jars_d_b_b1_idx | 4 2 2 | 10000 4218 3126
--> jars_expr_idx | 0 | 1978
SELECT conname, conkey FROM pg_constraint WHERE conrelid = 'jars'::regclass ORDER BY 1;
--> conname | conkey
--> jars_b_check | {2}
--> jars_c_key | {3}
SELECT stxkeys FROM pg_statistic_ext;
--> stxkeys
--> 2 3
SELECT objsubid, description FROM pg_description WHERE objoid = 'jars'::regclass;
--> objsubid | description
--> 3 | third
SELECT DISTINCT classid::regclass::text, refobjsubid, deptype FROM pg_depend
WHERE refobjid = 'jars'::regclass AND refobjsubid > 1 AND deptype = 'a' ORDER BY 1, 2;
--> classid | refobjsubid | deptype
--> pg_attrdef | 2 | a
--> pg_attrdef | 3 | a
--> pg_class | 2 | a
--> pg_class | 3 | a
--> pg_class | 4 | a
--> pg_constraint | 2 | a
--> pg_constraint | 3 | a
--> pg_statistic_ext | 2 | a
--> pg_statistic_ext | 3 | a
SELECT ordinal_position, column_name FROM information_schema.columns WHERE table_name = 'jars' ORDER BY 1;
--> ordinal_position | column_name
--> 1 | a
--> 2 | b
--> 3 | c
--> 4 | d
SELECT column_name FROM information_schema.key_column_usage WHERE table_name = 'jars';
--> column_name
--> c
SELECT DISTINCT column_name FROM information_schema.column_privileges WHERE table_name = 'jars' ORDER BY 1;
--> column_name
--> a
--> b
--> c
--> d
INSERT INTO jars (a) VALUES (1), (2);
--> INSERT 0 2
ANALYZE jars;
--> ANALYZE
SELECT attname FROM pg_stats WHERE tablename = 'jars' ORDER BY 1;
--> attname
--> a
--> b
--> c
--> d
SELECT staattnum FROM pg_statistic WHERE starelid = 'jars'::regclass ORDER BY 1;
--> staattnum
--> 1
--> 2
--> 3
--> 4

-- Names are qualified where the search path does not lead to them.
CREATE EXTENSION citext;
--> CREATE EXTENSION
CREATE SCHEMA other;
--> CREATE SCHEMA
CREATE TYPE mood AS ENUM ('calm');
--> CREATE TYPE
CREATE DOMAIN other.mood AS int;
--> CREATE DOMAIN
CREATE TABLE moods (a mood, b other.mood[], c citext);
--> CREATE TABLE
PREPARE shown AS
    SELECT format_type(atttypid, atttypmod) FROM pg_attribute
    WHERE attrelid = 'public.moods'::regclass AND attnum > 0 ORDER BY attnum;
--> PREPARE
EXECUTE shown;
--> format_type
--> mood
--> other.mood[]
--> citext
SET search_path = other, public;
--> SET
EXECUTE shown;
--> format_type
--> public.mood
--> mood[]
--> citext
SET search_path = '';
--> SET
EXECUTE shown;
--> format_type
--> public.mood
--> other.mood[]
--> public.citext
RESET search_path;
--> RESET

-- A statistics object has an owner of its own.
CREATE ROLE jar_first;
--> CREATE ROLE
CREATE ROLE jar_second;
--> CREATE ROLE
ALTER STATISTICS jars_together OWNER TO jar_first;
--> ALTER STATISTICS
DROP ROLE jar_first;
--> ERROR 2BP01: role "jar_first" cannot be dropped because some objects depend on it
--> DETAIL: owner of statistics object jars_together
ALTER ROLE jar_first RENAME TO jar_renamed;
--> ALTER ROLE
SELECT stxowner::regrole FROM pg_statistic_ext;
--> stxowner
--> jar_renamed
REASSIGN OWNED BY jar_renamed TO jar_second;
--> REASSIGN OWNED
SELECT stxowner::regrole, relowner::regrole FROM pg_statistic_ext JOIN pg_class c ON c.oid = stxrelid;
--> stxowner | relowner
--> jar_second | postgres
DROP OWNED BY jar_second;
--> DROP OWNED
SELECT count(*) FROM pg_statistic_ext;
--> count
--> 0
DROP ROLE jar_renamed, jar_second;
--> DROP ROLE

CREATE FUNCTION f() RETURNS int LANGUAGE sql ROWS 5 AS 'SELECT 1';
--> ERROR 22023: ROWS is not applicable when function does not return a set
CREATE FUNCTION f() RETURNS int LANGUAGE sql COST 0 AS 'SELECT 1';
--> ERROR 22023: COST must be positive
COMMENT ON FUNCTION f() IS 'missing';
--> ERROR 42883: function f() does not exist
COMMENT ON EXTENSION pg_trgm IS 'missing';
--> ERROR 42704: extension "pg_trgm" does not exist
