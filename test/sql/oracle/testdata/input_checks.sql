-- A back reference repeats the text of its group, not the group's constraints.
SELECT 'xx' ~ '(^x)\1', 'xxy' ~ '(x(?=x))\1y', 'go gogo' ~ '(\mgo\M) \1\1', 'xy' ~ '(^x)\1';
-- Time zones.
SELECT make_timestamptz(2020, 5, 1, 12, 0, 0, '+3:'), make_timestamptz(2020, 5, 1, 12, 0, 0, '-04:30:');
SELECT '2020-05-01 12:00 +3:'::timestamptz;
SELECT '2011-03-27 02:30 MSK'::timestamptz, '2011-03-27 02:30 Europe/Moscow'::timestamptz,
    '2011-03-27 02:30'::timestamp AT TIME ZONE 'MSK', '2014-10-26 01:30 MSK'::timestamptz;
SELECT to_json('400000-02-03'::date), jsonb_path_query('"400000-02-03"', '$.datetime()'),
    jsonb_path_query('"400000-02-03"', '$.datetime() < "2001-01-01 01:00:00".datetime()');
-- to_char counts the letters of Infinity and NaN against the digits of a float.
SELECT v, to_char(v::float4, '999.9999'), to_char(v::float8, '9.999999999'), to_char(v::float4, '99V9'),
    to_char(v::float8, '9.9EEEE'), to_char(v::float8, 'RN')
FROM (VALUES ('Infinity'), ('-Infinity'), ('NaN')) AS t (v);
-- A vector has one dimension and no NULLs.
SELECT ARRAY[3, 4]::oidvector;
SELECT ARRAY[]::int2vector;
SELECT ARRAY[3, NULL]::oidvector;
SELECT array_agg(v) FROM (VALUES ('3 4'::oidvector), ('5 6')) AS t (v);
-- json stores any Unicode escape, but the functions that decode strings refuse invalid ones.
\set VERBOSITY terse
SELECT '["\udbff", 1]'::json, json_array_length('["\udbff", 1]'), json_array_elements('["\udbff"]');
SELECT '["\udbff", 1]'::json -> 1;
SELECT '{"a": 1, "b": "\u0000"}'::json #>> '{a}';
SELECT '{"a": "\ud83d\ude00", "b": "\\u0000"}'::json ->> 'b';
SELECT json_each('{"a": "\udc00"}');
SELECT json_object_keys('{"a": "\udc00"}');
SELECT json_array_elements_text('["\udc00"]');
SELECT json_strip_nulls('["\udc00"]');
SELECT * FROM json_to_record('{"a": "\udc00"}') AS t (a text);
-- XML.
SELECT xml '<!DOCTYPE note><note/>', xmlpi(NAME target, NULL);
SELECT xml_is_well_formed_content('<!DOCTYPE note>'), xml_is_well_formed_content('<!DOCTYPE note><note/>text');
SELECT xpath('/*', '<note xmlns:n="urn:n" n:a="1" xml:lang="en"/>');
SELECT xpath('/*', '<note n:a="1"/>');
SELECT xpath_exists('/*', '<note xmlns:n="two words"/>');
SELECT xmlelement(NAME due, '-infinity'::date);
SELECT xmlforest(ARRAY['infinity'::timestamptz] AS due);
SELECT xmlpi(NAME "XML", NULL);
-- Names and options.
SELECT to_regrole('postgres.extra');
SELECT 'public.extra'::regnamespace;
PREPARE junk AS SELECT $1x;
CREATE TABLE plain (n int);
VACUUM (FULL, DISABLE_PAGE_SKIPPING) plain;
VACUUM (FULL, PROCESS_TOAST off) plain;
VACUUM (FULL off, PROCESS_TOAST off) plain;
COPY plain TO STDOUT (HEADER MATCH);
SET app."user-id" = 1;
SELECT set_config('app.1st', 'x', false);
SELECT set_config('app..id', 'x', false);
SELECT set_config('app.user.id$2', 'x', false);
SELECT v, set_config('vacuum_cost_delay', v, false) FROM unnest('{0,2,0.25,1500us,0.0001}'::text[]) AS v;
SELECT setting, unit FROM pg_settings WHERE name = 'vacuum_cost_delay';
SELECT set_config('seq_page_cost', '1.23456789', false);
