SET timezone = 'Asia/Kolkata';
--> SET
SELECT m, jsonb_agg(jsonb_path_query_array(v, ('$.' || m)::jsonpath, silent => true) ORDER BY n)
FROM unnest('{integer(),bigint(),number(),"decimal(3,1)","decimal(2,-1)",double(),boolean(),string()}'::text[]) m,
  jsonb_array_elements('[0, 12.56, "12.56", " 7 ", 5000000000, "yes", false, null, {}, [1, "2"], "nan"]') WITH ORDINALITY e (v, n)
GROUP BY m ORDER BY m;
--> m | jsonb_agg
--> bigint() | [[0], [13], [], [7], [5000000000], [], [], [], [], [1, 2], []]
--> boolean() | [[false], [], [], [], [], [true], [false], [], [], [true], []]
--> decimal(2,-1) | [[0], [10], [10], [10], [], [], [], [], [], [0, 0], []]
--> decimal(3,1) | [[0.0], [12.6], [12.6], [7.0], [], [], [], [], [], [1.0, 2.0], []]
--> double() | [[0], [12.56], [12.56], [7], [5000000000], [], [], [], [], [1, 2], []]
--> integer() | [[0], [13], [], [7], [], [], [], [], [], [1, 2], []]
--> number() | [[0], [12.56], [12.56], [7], [5000000000], [], [], [], [], [1, 2], []]
--> string() | [["0"], ["12.56"], ["12.56"], [" 7 "], ["5000000000"], ["yes"], ["false"], [], [], ["1", "2"], ["nan"]]
SELECT m, jsonb_agg(jsonb_path_query_array_tz(v, ('$.' || m)::jsonpath, silent => true) ORDER BY n)
FROM unnest('{date(),time(1),time_tz(),timestamp(0),timestamp_tz(2),datetime().string(),date().type()}'::text[]) m,
  jsonb_array_elements('["2024-02-29", "10:20:30.456", "10:20:30-03", "2024-02-29 23:59:59.789", "2024-02-29T20:00:00Z", "x", 1]')
  WITH ORDINALITY e (v, n)
GROUP BY m ORDER BY m;
--> m | jsonb_agg
--> date() | [["2024-02-29"], [], [], ["2024-02-29"], ["2024-03-01"], [], []]
--> date().type() | [["date"], [], [], ["date"], ["date"], [], []]
--> datetime().string() | [["2024-02-29"], ["10:20:30.456"], ["10:20:30-03:00"], ["2024-02-29T23:59:59.789"], ["2024-02-29T20:00:00+00:00"], [], []]
--> time(1) | [[], ["10:20:30.5"], ["10:20:30"], ["23:59:59.8"], ["01:30:00"], [], []]
--> time_tz() | [[], ["10:20:30.456+05:30"], ["10:20:30-03:00"], [], ["01:30:00+05:30"], [], []]
--> timestamp(0) | [["2024-02-29T00:00:00"], [], [], ["2024-03-01T00:00:00"], ["2024-03-01T01:30:00"], [], []]
--> timestamp_tz(2) | [["2024-02-29T00:00:00+05:30"], [], [], ["2024-02-29T23:59:59.79+05:30"], ["2024-02-29T20:00:00+00:00"], [], []]
SELECT '$.decimal(+4, -2).time(3).date'::jsonpath, '0x1F + 0b11 + 1_000.5'::jsonpath;
--> jsonpath | jsonpath
--> $.decimal(4,-2).time(3)."date" | ((31 + 3) + 1000.5)
SELECT jsonb_path_query('"1.5"', '$.integer()');
--> ERROR 22036: argument "1.5" of jsonpath item method .integer() is invalid for type integer
SELECT jsonb_path_query('"inf"', '$.double()');
--> ERROR 22036: NaN or Infinity is not allowed for jsonpath item method .double()
SELECT jsonb_path_query('null', '$.string()');
--> ERROR 22036: jsonpath item method .string() can only be applied to a boolean, string, numeric, or datetime value
SELECT jsonb_path_query('"10:20:30"', '$.date()');
--> ERROR 22031: date format is not recognized: "10:20:30"
SELECT jsonb_path_query('"2024-02-29"', '$.timestamp_tz()', silent => true);
--> ERROR 0A000: cannot convert value from date to timestamptz without time zone usage
--> HINT: Use *_tz() function for time zone support.
\set VERBOSITY sqlstate
SELECT jsonb_path_query('1', '$.decimal(0)');
--> ERROR 22023
SELECT '$.time(-1)'::jsonpath;
--> ERROR 42601
SELECT '$.date(1)'::jsonpath;
--> ERROR 42601
SELECT '1__0'::jsonpath;
--> ERROR 42601

CREATE TABLE t (j jsonb);
--> CREATE TABLE
CREATE INDEX ON t (JSON_VALUE(j, '$.date.integer()'));
--> CREATE INDEX
CREATE INDEX ON t (JSON_EXISTS(j, '$ ? (@.a.date() < @.b.timestamp_tz())'));
--> ERROR 42P17
