-- A back reference repeats the text of its group, not the group's constraints.
SELECT 'xx' ~ '(^x)\1', 'xxy' ~ '(x(?=x))\1y', 'go gogo' ~ '(\mgo\M) \1\1', 'xy' ~ '(^x)\1';
--> ?column? | ?column? | ?column? | ?column?
--> t | t | t | f
-- Time zones.
SELECT make_timestamptz(2020, 5, 1, 12, 0, 0, '+3:'), make_timestamptz(2020, 5, 1, 12, 0, 0, '-04:30:');
--> make_timestamptz | make_timestamptz
--> 2020-05-01 09:00:00+00 | 2020-05-01 16:30:00+00
SELECT '2020-05-01 12:00 +3:'::timestamptz;
--> timestamptz
--> 2020-05-01 09:00:00+00
SELECT '2011-03-27 02:30 MSK'::timestamptz, '2011-03-27 02:30 Europe/Moscow'::timestamptz,
    '2011-03-27 02:30'::timestamp AT TIME ZONE 'MSK', '2014-10-26 01:30 MSK'::timestamptz;
--> timestamptz | timestamptz | timezone | timestamptz
--> 2011-03-26 22:30:00+00 | 2011-03-26 23:30:00+00 | 2011-03-26 22:30:00+00 | 2014-10-25 22:30:00+00
SELECT to_json('400000-02-03'::date), jsonb_path_query('"400000-02-03"', '$.datetime()'),
    jsonb_path_query('"400000-02-03"', '$.datetime() < "2001-01-01 01:00:00".datetime()');
--> to_json | jsonb_path_query | jsonb_path_query
--> "400000-02-03" | "400000-02-03" | false
-- to_char counts the letters of Infinity and NaN against the digits of a float.
SELECT v, to_char(v::float4, '999.9999'), to_char(v::float8, '9.999999999'), to_char(v::float4, '99V9'),
    to_char(v::float8, '9.9EEEE'), to_char(v::float8, 'RN')
FROM (VALUES ('Infinity'), ('-Infinity'), ('NaN')) AS t (v);
--> v | to_char | to_char | to_char | to_char | to_char
--> Infinity |  ###. |  #.####### |  ### |  #.##### | ###############
--> -Infinity | -###. | -#.####### | -### |  #.##### | ###############
--> NaN |  NaN |  #.######### |  NaN |  #.##### | ###############
-- A vector has one dimension and no NULLs.
SELECT ARRAY[3, 4]::oidvector;
--> array
--> 3 4
SELECT ARRAY[]::int2vector;
--> ERROR 42804: array is not a valid int2vector
SELECT ARRAY[3, NULL]::oidvector;
--> ERROR 42804: array is not a valid oidvector
SELECT array_agg(v) FROM (VALUES ('3 4'::oidvector), ('5 6')) AS t (v);
--> ERROR 42804: array is not a valid oidvector
-- json stores any Unicode escape, but the functions that decode strings refuse invalid ones.
\set VERBOSITY terse
SELECT '["\udbff", 1]'::json, json_array_length('["\udbff", 1]'), json_array_elements('["\udbff"]');
--> json | json_array_length | json_array_elements
--> ["\udbff", 1] | 2 | "\udbff"
SELECT '["\udbff", 1]'::json -> 1;
--> ERROR 22P02: invalid input syntax for type json
SELECT '{"a": 1, "b": "\u0000"}'::json #>> '{a}';
--> ERROR 22P05: unsupported Unicode escape sequence
SELECT '{"a": "\ud83d\ude00", "b": "\\u0000"}'::json ->> 'b';
--> ?column?
--> \u0000
SELECT json_each('{"a": "\udc00"}');
--> ERROR 22P02: invalid input syntax for type json
SELECT json_object_keys('{"a": "\udc00"}');
--> ERROR 22P02: invalid input syntax for type json
SELECT json_array_elements_text('["\udc00"]');
--> ERROR 22P02: invalid input syntax for type json
SELECT json_strip_nulls('["\udc00"]');
--> ERROR 22P02: invalid input syntax for type json
SELECT * FROM json_to_record('{"a": "\udc00"}') AS t (a text);
--> ERROR 22P02: invalid input syntax for type json
-- XML.
SELECT xml '<!DOCTYPE note><note/>', xmlpi(NAME target, NULL);
--> xml | xmlpi
--> <!DOCTYPE note><note/> | NULL
SELECT xml_is_well_formed_content('<!DOCTYPE note>'), xml_is_well_formed_content('<!DOCTYPE note><note/>text');
--> xml_is_well_formed_content | xml_is_well_formed_content
--> f | f
SELECT xpath('/*', '<note xmlns:n="urn:n" n:a="1" xml:lang="en"/>');
--> xpath
--> {"<note xmlns:n=\"urn:n\" n:a=\"1\" xml:lang=\"en\"/>"}
SELECT xpath('/*', '<note n:a="1"/>');
--> ERROR 2200M: could not parse XML document
SELECT xpath_exists('/*', '<note xmlns:n="two words"/>');
--> ERROR 2200M: could not parse XML document
SELECT xmlelement(NAME due, '-infinity'::date);
--> ERROR 22008: date out of range
SELECT xmlforest(ARRAY['infinity'::timestamptz] AS due);
--> ERROR 22008: timestamp out of range
SELECT xmlpi(NAME "XML", NULL);
--> ERROR 42601: invalid XML processing instruction
-- Names and options.
SELECT to_regrole('postgres.extra');
--> to_regrole
--> NULL
SELECT 'public.extra'::regnamespace;
--> ERROR 42602 at 8: invalid name syntax
PREPARE junk AS SELECT $1x;
--> ERROR 42601 at 24: trailing junk after parameter at or near "$1x"
CREATE TABLE plain (n int);
--> CREATE TABLE
VACUUM (FULL, DISABLE_PAGE_SKIPPING) plain;
--> ERROR 0A000: VACUUM option DISABLE_PAGE_SKIPPING cannot be used with FULL
VACUUM (FULL, PROCESS_TOAST off) plain;
--> ERROR 0A000: PROCESS_TOAST required with VACUUM FULL
VACUUM (FULL off, PROCESS_TOAST off) plain;
--> VACUUM
COPY plain TO STDOUT (HEADER MATCH);
--> ERROR 0A000: cannot use "match" with HEADER in COPY TO
SET app."user-id" = 1;
--> ERROR 42602: invalid configuration parameter name "app.user-id"
SELECT set_config('app.1st', 'x', false);
--> ERROR 42602: invalid configuration parameter name "app.1st"
SELECT set_config('app..id', 'x', false);
--> ERROR 42602: invalid configuration parameter name "app..id"
SELECT set_config('app.user.id$2', 'x', false);
--> set_config
--> x
SELECT v, set_config('vacuum_cost_delay', v, false) FROM unnest('{0,2,0.25,1500us,0.0001}'::text[]) AS v;
--> v | set_config
--> 0 | 0
--> 2 | 2ms
--> 0.25 | 250us
--> 1500us | 1500us
--> 0.0001 | 0.1us
SELECT setting, unit FROM pg_settings WHERE name = 'vacuum_cost_delay';
--> setting | unit
--> 0.0001 | ms
SELECT set_config('seq_page_cost', '1.23456789', false);
--> set_config
--> 1.23457
