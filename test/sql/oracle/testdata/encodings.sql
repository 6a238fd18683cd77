-- Conversions between encodings, and backslashes in ordinary strings.
CREATE FUNCTION decoded(b bytea, encoding name) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
    RETURN convert_from(b, encoding) || CASE WHEN convert_to(convert_from(b, encoding), encoding) <> b THEN '!' ELSE '' END;
EXCEPTION WHEN OTHERS THEN
    RETURN '?';
END $$;
SELECT pg_encoding_to_char(e), string_agg(decoded(set_byte('x', 0, b), pg_encoding_to_char(e)), '' ORDER BY b)
FROM generate_series(8, 34) e, generate_series(128, 255) b WHERE e NOT IN (32, 34) GROUP BY e ORDER BY e;
SELECT e, convert_to('日本 a', e), convert_from(convert_to('日本 a', e), e)
FROM unnest('{EUC_JP,SJIS,EUC_CN,GBK,GB18030,BIG5,EUC_KR,UHC}'::name[]) e;
SELECT convert_to('😀', 'GB18030'), convert_from('\x8fb0a1', 'EUC_JP'), convert_from('\xb1', 'Shift_JIS');
SELECT convert_from('\xa4', 'EUC_JP');
SELECT convert_from('\x8127', 'SJIS');
SELECT convert_to('€', 'LATIN1');
SELECT pg_char_to_encoding('windows-1252'), pg_char_to_encoding('nothing'), pg_encoding_max_length(1);
SET client_encoding = 'nothing';
SET client_encoding = 'latin-1';
SELECT length('é'), chr(233), pg_client_encoding();
SELECT chr(8364);
SET client_encoding = 'SQL_ASCII';
SELECT length('é');
RESET client_encoding;

SET standard_conforming_strings = off;
SET escape_string_warning = off;
SELECT 'a\tb', 'c\\d', text'x\x41', E'\\', $$a\b$$, n'\x42', 1 AS "a\";
SELECT U&'\0041';
CREATE TABLE paths ("a\" text DEFAULT 'c:\\new' CHECK ("a\" <> '\'\\')) PARTITION BY LIST ("a\");
CREATE TABLE new_paths PARTITION OF paths FOR VALUES IN ('c:\\new');
CREATE INDEX ON paths (replace("a\", '\\', '/'));
CREATE VIEW separator AS SELECT '\\'::text AS s;
\d new_paths
\sv separator
DO $$ BEGIN RAISE NOTICE 'it\'s %', length('a\nb'); END $$;
DO $$ DECLARE t text; BEGIN EXECUTE $q$SELECT 'a\'b'$q$ INTO t; RAISE NOTICE '%', t; END $$;
CREATE FUNCTION in_sql(t text = '\\') RETURNS text LANGUAGE sql SET standard_conforming_strings = false
    AS $$ SELECT '\x41\'' || t $$;
CREATE FUNCTION in_plpgsql() RETURNS text LANGUAGE plpgsql SET standard_conforming_strings = off
    AS $$ BEGIN RETURN '\x41\''; END $$;
\sf in_plpgsql
SELECT pg_get_function_arguments('in_sql'::regproc);
SHOW standard_conforming_strings;
RESET standard_conforming_strings;
SELECT 'a\tb';
SELECT in_sql(), in_plpgsql();
