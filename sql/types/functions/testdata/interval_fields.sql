-- The fields of an interval type decide the unit of a bare number only if they reach the input function.
CREATE DOMAIN hours AS interval hour;
--> CREATE DOMAIN
CREATE DOMAIN short AS varchar(2);
--> CREATE DOMAIN
CREATE TYPE spans AS (one interval year, many interval year[], domains hours[]);
--> CREATE TYPE
SELECT '5'::interval hour, '5'::text::interval hour, '5'::hours, '5'::text::hours;
--> interval | interval | hours | hours
--> 05:00:00 | 00:00:00 | 05:00:00 | 00:00:00
SELECT '{5}'::interval hour[], '{5}'::text::interval hour[], '{5}'::hours[], '{5}'::text::hours[];
--> interval | interval | hours | hours
--> {00:00:00} | {00:00:00} | {05:00:00} | {05:00:00}
SELECT '(5,{5},{5})'::spans, '(5,{5},{5})'::text::spans;
--> spans | spans
--> ("5 years","{""5 years""}",{05:00:00}) | ("5 years","{""5 years""}",{05:00:00})
SELECT '{abc}'::varchar(2)[], '{abc}'::text::varchar(2)[], 'abc'::short;
--> varchar | varchar | short
--> {ab} | {ab} | ab
SELECT '{abc}'::text::short[];
--> ERROR 22001: value too long for type character varying(2)
CREATE TABLE stored (a interval hour DEFAULT '5', b interval hour[] DEFAULT '{5}', c hours[] DEFAULT '{5}',
    d short[] DEFAULT '{ab}');
--> CREATE TABLE
INSERT INTO stored DEFAULT VALUES;
--> INSERT 0 1
INSERT INTO stored VALUES ('6', '{6}', '{6}', '{cd}');
--> INSERT 0 1
TABLE stored;
--> a | b | c | d
--> 05:00:00 | {00:00:00} | {05:00:00} | {ab}
--> 06:00:00 | {00:00:00} | {06:00:00} | {cd}
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'stored'::regclass ORDER BY adnum;
--> pg_get_expr
--> '05:00:00'::interval hour
--> '{00:00:05}'::interval[]
--> '{05:00:00}'::hours[]
--> '{ab}'::short[]
CREATE FUNCTION variables(x text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    initialized interval hour := '5';
    of_domain hours := '5';
    assigned interval hour;
    from_text interval hour := x;
    many interval hour[] := '{' || x || '}';
    later interval hour[];
BEGIN
    assigned := '5';
    later := '{' || x || '}';
    RETURN concat_ws(' ', initialized, of_domain, assigned, from_text, many, later);
END $$;
--> CREATE FUNCTION
SELECT variables('5');
--> variables
--> 00:00:00 00:00:00 05:00:00 00:00:00 {00:00:00} {00:00:00}
