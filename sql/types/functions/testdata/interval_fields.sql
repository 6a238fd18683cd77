-- The fields of an interval type decide the unit of a bare number only if they reach the input function.
CREATE DOMAIN hours AS interval hour;
CREATE DOMAIN short AS varchar(2);
CREATE TYPE spans AS (one interval year, many interval year[], domains hours[]);
SELECT '5'::interval hour, '5'::text::interval hour, '5'::hours, '5'::text::hours;
SELECT '{5}'::interval hour[], '{5}'::text::interval hour[], '{5}'::hours[], '{5}'::text::hours[];
SELECT '(5,{5},{5})'::spans, '(5,{5},{5})'::text::spans;
SELECT '{abc}'::varchar(2)[], '{abc}'::text::varchar(2)[], 'abc'::short;
SELECT '{abc}'::text::short[];
CREATE TABLE stored (a interval hour DEFAULT '5', b interval hour[] DEFAULT '{5}', c hours[] DEFAULT '{5}',
    d short[] DEFAULT '{ab}');
INSERT INTO stored DEFAULT VALUES;
INSERT INTO stored VALUES ('6', '{6}', '{6}', '{cd}');
TABLE stored;
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'stored'::regclass ORDER BY adnum;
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
SELECT variables('5');
