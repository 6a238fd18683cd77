-- The catalogs and functions that pg_dump reads. test/sql/dump compares whole dumps.
SELECT k, acldefault(k::"char", 10) FROM unnest('{c,r,s,d,f,l,L,n,p,t,F,S,T}'::text[]) k;
SELECT typname[0], typname[4], typname[5], typname[64], typname[-1] FROM pg_type WHERE typname = '_int4';
SELECT count(*) FROM pg_cast WHERE oid >= 16384;
SELECT count(*) FROM pg_parameter_acl;

-- The row ID of a table without a primary key, and the columns behind index expressions, appear nowhere.
CREATE TABLE jars (a int NOT NULL);
CREATE INDEX ON jars ((a + 1));
ALTER TABLE jars ADD b varchar DEFAULT 'x' CHECK (b <> ''), ADD c serial UNIQUE, ADD d int[];
CREATE INDEX ON jars (d, b varchar_pattern_ops, b);
CREATE STATISTICS jars_together ON b, c FROM jars;
COMMENT ON COLUMN jars.c IS 'third';
SELECT relname, relnatts FROM pg_class WHERE relname LIKE 'jars%' ORDER BY 1;
SELECT attnum, attname FROM pg_attribute WHERE attrelid = 'jars'::regclass AND attnum > 0 ORDER BY 1;
SELECT adnum, pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'jars'::regclass ORDER BY 1;
SELECT indexrelid::regclass::text, indkey, indclass FROM pg_index WHERE indrelid = 'jars'::regclass ORDER BY 1;
SELECT conname, conkey FROM pg_constraint WHERE conrelid = 'jars'::regclass ORDER BY 1;
SELECT stxkeys FROM pg_statistic_ext;
SELECT objsubid, description FROM pg_description WHERE objoid = 'jars'::regclass;
SELECT DISTINCT classid::regclass::text, refobjsubid, deptype FROM pg_depend
WHERE refobjid = 'jars'::regclass AND refobjsubid > 1 AND deptype = 'a' ORDER BY 1, 2;
SELECT ordinal_position, column_name FROM information_schema.columns WHERE table_name = 'jars' ORDER BY 1;
SELECT column_name FROM information_schema.key_column_usage WHERE table_name = 'jars';
SELECT DISTINCT column_name FROM information_schema.column_privileges WHERE table_name = 'jars' ORDER BY 1;
INSERT INTO jars (a) VALUES (1), (2);
ANALYZE jars;
SELECT attname FROM pg_stats WHERE tablename = 'jars' ORDER BY 1;
SELECT staattnum FROM pg_statistic WHERE starelid = 'jars'::regclass ORDER BY 1;

-- Names are qualified where the search path does not lead to them.
CREATE EXTENSION citext;
CREATE SCHEMA other;
CREATE TYPE mood AS ENUM ('calm');
CREATE DOMAIN other.mood AS int;
CREATE TABLE moods (a mood, b other.mood[], c citext);
PREPARE shown AS
    SELECT format_type(atttypid, atttypmod) FROM pg_attribute
    WHERE attrelid = 'public.moods'::regclass AND attnum > 0 ORDER BY attnum;
EXECUTE shown;
SET search_path = other, public;
EXECUTE shown;
SET search_path = '';
EXECUTE shown;
RESET search_path;

-- A statistics object has an owner of its own.
CREATE ROLE jar_first;
CREATE ROLE jar_second;
ALTER STATISTICS jars_together OWNER TO jar_first;
DROP ROLE jar_first;
ALTER ROLE jar_first RENAME TO jar_renamed;
SELECT stxowner::regrole FROM pg_statistic_ext;
REASSIGN OWNED BY jar_renamed TO jar_second;
SELECT stxowner::regrole, relowner::regrole FROM pg_statistic_ext JOIN pg_class c ON c.oid = stxrelid;
DROP OWNED BY jar_second;
SELECT count(*) FROM pg_statistic_ext;
DROP ROLE jar_renamed, jar_second;

CREATE FUNCTION f() RETURNS int LANGUAGE sql ROWS 5 AS 'SELECT 1';
CREATE FUNCTION f() RETURNS int LANGUAGE sql COST 0 AS 'SELECT 1';
COMMENT ON FUNCTION f() IS 'missing';
COMMENT ON EXTENSION pg_trgm IS 'missing';
