\set VERBOSITY verbose
CREATE TABLE onek (unique1 int PRIMARY KEY, two int, four int, ten int, string4 text);
--> CREATE TABLE
INSERT INTO onek SELECT i, i % 2, i % 4, i % 10, (ARRAY['AAAAxx', 'HHHHxx', 'OOOOxx', 'VVVVxx'])[i % 4 + 1] FROM generate_series(0, 99) i;
--> INSERT 0 100
-- Grouping sets.
CREATE TABLE gt (a int, b int, v int);
--> CREATE TABLE
INSERT INTO gt VALUES (1, 1, 10), (1, 1, 11), (1, 2, 12), (1, 2, 13), (1, 3, 14), (2, 3, 15), (3, 3, 16), (3, 4, 17), (4, 1, 18), (4, 1, 19);
--> INSERT 0 10
SELECT a, b, grouping(a, b), sum(v), count(*), max(v) FROM gt GROUP BY ROLLUP (a, b) ORDER BY 1, 2, 3;
--> a | b | grouping | sum | count | max
--> 1 | 1 | 0 | 21 | 2 | 11
--> 1 | 2 | 0 | 25 | 2 | 13
--> 1 | 3 | 0 | 14 | 1 | 14
--> 1 | NULL | 1 | 60 | 5 | 14
--> 2 | 3 | 0 | 15 | 1 | 15
--> 2 | NULL | 1 | 15 | 1 | 15
--> 3 | 3 | 0 | 16 | 1 | 16
--> 3 | 4 | 0 | 17 | 1 | 17
--> 3 | NULL | 1 | 33 | 2 | 17
--> 4 | 1 | 0 | 37 | 2 | 19
--> 4 | NULL | 1 | 37 | 2 | 19
--> NULL | NULL | 3 | 145 | 10 | 19
SELECT a, b, grouping(a, b), sum(v) FROM gt GROUP BY CUBE (a, b) ORDER BY 3, 1, 2;
--> a | b | grouping | sum
--> 1 | 1 | 0 | 21
--> 1 | 2 | 0 | 25
--> 1 | 3 | 0 | 14
--> 2 | 3 | 0 | 15
--> 3 | 3 | 0 | 16
--> 3 | 4 | 0 | 17
--> 4 | 1 | 0 | 37
--> 1 | NULL | 1 | 60
--> 2 | NULL | 1 | 15
--> 3 | NULL | 1 | 33
--> 4 | NULL | 1 | 37
--> NULL | 1 | 2 | 58
--> NULL | 2 | 2 | 25
--> NULL | 3 | 2 | 45
--> NULL | 4 | 2 | 17
--> NULL | NULL | 3 | 145
SELECT a, b, grouping(a, b), sum(v) FROM gt GROUP BY GROUPING SETS ((a, b), (a), ()) ORDER BY 1, 2, 3;
--> a | b | grouping | sum
--> 1 | 1 | 0 | 21
--> 1 | 2 | 0 | 25
--> 1 | 3 | 0 | 14
--> 1 | NULL | 1 | 60
--> 2 | 3 | 0 | 15
--> 2 | NULL | 1 | 15
--> 3 | 3 | 0 | 16
--> 3 | 4 | 0 | 17
--> 3 | NULL | 1 | 33
--> 4 | 1 | 0 | 37
--> 4 | NULL | 1 | 37
--> NULL | NULL | 3 | 145
SELECT a, sum(v) FROM gt GROUP BY GROUPING SETS ((), (), (a)) ORDER BY 1, 2;
--> a | sum
--> 1 | 60
--> 2 | 15
--> 3 | 33
--> 4 | 37
--> NULL | 145
--> NULL | 145
SELECT a, b, sum(v) FROM gt GROUP BY a, ROLLUP (b) ORDER BY 1, 2;
--> a | b | sum
--> 1 | 1 | 21
--> 1 | 2 | 25
--> 1 | 3 | 14
--> 1 | NULL | 60
--> 2 | 3 | 15
--> 2 | NULL | 15
--> 3 | 3 | 16
--> 3 | 4 | 17
--> 3 | NULL | 33
--> 4 | 1 | 37
--> 4 | NULL | 37
SELECT a, b, sum(v) FROM gt GROUP BY GROUPING SETS (a, ROLLUP (a, b), CUBE (b)) ORDER BY 1, 2, 3;
--> a | b | sum
--> 1 | 1 | 21
--> 1 | 2 | 25
--> 1 | 3 | 14
--> 1 | NULL | 60
--> 1 | NULL | 60
--> 2 | 3 | 15
--> 2 | NULL | 15
--> 2 | NULL | 15
--> 3 | 3 | 16
--> 3 | 4 | 17
--> 3 | NULL | 33
--> 3 | NULL | 33
--> 4 | 1 | 37
--> 4 | NULL | 37
--> 4 | NULL | 37
--> NULL | 1 | 58
--> NULL | 2 | 25
--> NULL | 3 | 45
--> NULL | 4 | 17
--> NULL | NULL | 145
--> NULL | NULL | 145
SELECT a, b, count(*) FROM gt GROUP BY DISTINCT ROLLUP (a, b), ROLLUP (a) ORDER BY 1, 2, 3;
--> a | b | count
--> 1 | 1 | 2
--> 1 | 2 | 2
--> 1 | 3 | 1
--> 1 | NULL | 5
--> 2 | 3 | 1
--> 2 | NULL | 1
--> 3 | 3 | 1
--> 3 | 4 | 1
--> 3 | NULL | 2
--> 4 | 1 | 2
--> 4 | NULL | 2
--> NULL | NULL | 10
SELECT a, b, count(*) FROM gt GROUP BY ALL ROLLUP (a, b), ROLLUP (a) HAVING count(*) > 2 ORDER BY 1, 2, 3;
--> a | b | count
--> 1 | NULL | 5
--> 1 | NULL | 5
--> 1 | NULL | 5
--> NULL | NULL | 10
SELECT a, grouping(a) AS g, sum(sum(v)) OVER (ORDER BY grouping(a), a) FROM gt GROUP BY ROLLUP (a) ORDER BY 2, 1;
--> a | g | sum
--> 1 | 0 | 60
--> 2 | 0 | 75
--> 3 | 0 | 108
--> 4 | 0 | 145
--> NULL | 1 | 290
SELECT grouping(a) FROM gt;
--> ERROR 42803 at 17: arguments to GROUPING must be grouping expressions of the associated query level
SELECT grouping(b) FROM gt GROUP BY a;
--> ERROR 42803 at 17: arguments to GROUPING must be grouping expressions of the associated query level
SELECT grouping(a + 1) FROM gt GROUP BY a;
--> ERROR 42803 at 17: arguments to GROUPING must be grouping expressions of the associated query level
SELECT a + 1 AS x, grouping(a + 1) FROM gt GROUP BY ROLLUP (a + 1) ORDER BY 1;
--> x | grouping
--> 2 | 0
--> 3 | 0
--> 4 | 0
--> 5 | 0
--> NULL | 1
SELECT sum(v) FROM gt GROUP BY GROUPING SETS (());
--> sum
--> 145
SELECT sum(v), count(*) FROM gt WHERE false GROUP BY GROUPING SETS ((), (a));
--> sum | count
--> NULL | 0
SELECT sum(v), count(*) FROM gt WHERE false GROUP BY ();
--> sum | count
--> NULL | 0
SELECT a FROM gt GROUP BY ROLLUP (a) HAVING a IS NULL;
--> a
--> NULL
SELECT a, b FROM gt GROUP BY GROUPING SETS ((a), (b)) HAVING grouping(a) = 0 ORDER BY 1;
--> a | b
--> 1 | NULL
--> 2 | NULL
--> 3 | NULL
--> 4 | NULL
SELECT CASE WHEN grouping(a) = 1 THEN 'all' ELSE a::text END, count(DISTINCT b) FROM gt GROUP BY ROLLUP (a) ORDER BY 1;
--> a | count
--> 1 | 3
--> 2 | 1
--> 3 | 2
--> 4 | 1
--> all | 4
SELECT a, sum(v) FROM gt GROUP BY ROLLUP (a) ORDER BY grouping(a) DESC, sum(v);
--> a | sum
--> NULL | 145
--> 2 | 15
--> 3 | 33
--> 4 | 37
--> 1 | 60
SELECT grouping() FROM gt GROUP BY a;
--> ERROR 42601 at 17: syntax error at or near ")"
SELECT a FROM gt GROUP BY CUBE (a, b, v, a, b, v, a, b, v, a, b, v, a);
--> ERROR 54011 at 27: CUBE is limited to 12 elements
SELECT a, b, (SELECT grouping(a, b)) FROM gt GROUP BY ROLLUP (a, b) ORDER BY 1, 2 LIMIT 3;
--> a | b | grouping
--> 1 | 1 | 0
--> 1 | 2 | 0
--> 1 | 3 | 0
-- Windows.
SELECT four, ten, sum(sum(four)) OVER (PARTITION BY four), avg(ten) FROM onek GROUP BY four, ten ORDER BY four, ten LIMIT 5;
--> four | ten | sum | avg
--> 0 | 0 | 0 | 0.00000000000000000000
--> 0 | 2 | 0 | 2.0000000000000000
--> 0 | 4 | 0 | 4.0000000000000000
--> 0 | 6 | 0 | 6.0000000000000000
--> 0 | 8 | 0 | 8.0000000000000000
SELECT unique1, sum(unique1) OVER w, count(*) OVER (), row_number() OVER (ORDER BY unique1 DESC) FROM onek WHERE unique1 < 5 WINDOW w AS (PARTITION BY four ORDER BY ten) ORDER BY 1;
--> unique1 | sum | count | row_number
--> 0 | 0 | 5 | 5
--> 1 | 1 | 5 | 4
--> 2 | 2 | 5 | 3
--> 3 | 3 | 5 | 2
--> 4 | 4 | 5 | 1
SELECT unique1, rank() OVER (PARTITION BY two ORDER BY four), dense_rank() OVER (PARTITION BY two ORDER BY four), percent_rank() OVER (PARTITION BY two ORDER BY four), cume_dist() OVER (PARTITION BY two ORDER BY four) FROM onek WHERE unique1 < 8 ORDER BY unique1;
--> unique1 | rank | dense_rank | percent_rank | cume_dist
--> 0 | 1 | 1 | 0 | 0.5
--> 1 | 1 | 1 | 0 | 0.5
--> 2 | 3 | 2 | 0.6666666666666666 | 1
--> 3 | 3 | 2 | 0.6666666666666666 | 1
--> 4 | 1 | 1 | 0 | 0.5
--> 5 | 1 | 1 | 0 | 0.5
--> 6 | 3 | 2 | 0.6666666666666666 | 1
--> 7 | 3 | 2 | 0.6666666666666666 | 1
SELECT ntile(3) OVER (ORDER BY unique1), ntile(NULL) OVER (ORDER BY unique1), lag(ten) OVER (ORDER BY unique1), lag(ten, four) OVER (ORDER BY unique1), lag(ten, 2, -1) OVER (ORDER BY unique1), lead(ten * 2, 1, 2.5) OVER (ORDER BY unique1) FROM onek WHERE unique1 < 6 ORDER BY unique1;
--> ntile | ntile | lag | lag | lag | lead
--> 1 | NULL | NULL | 0 | -1 | 2
--> 1 | NULL | 0 | 0 | -1 | 4
--> 2 | NULL | 1 | 0 | 0 | 6
--> 2 | NULL | 2 | 0 | 1 | 8
--> 3 | NULL | 3 | 4 | 2 | 10
--> 3 | NULL | 4 | 4 | 3 | 2.5
SELECT first_value(ten) OVER w, last_value(ten) OVER w, nth_value(ten, 2) OVER w, nth_value(ten, four + 1) OVER (ORDER BY unique1 ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING) FROM onek WHERE unique1 < 6 WINDOW w AS (PARTITION BY two ORDER BY unique1) ORDER BY unique1;
--> first_value | last_value | nth_value | nth_value
--> 0 | 0 | NULL | 0
--> 1 | 1 | NULL | 1
--> 0 | 2 | 2 | 2
--> 1 | 3 | 3 | 3
--> 0 | 4 | 2 | 0
--> 1 | 5 | 3 | 1
SELECT x, sum(x) OVER (ORDER BY x RANGE BETWEEN 1.5 PRECEDING AND 0.5 FOLLOWING) FROM (VALUES (1.0), (2), (2.5), (NULL), (7), ('NaN')) v(x);
--> x | sum
--> 1.0 | 1.0
--> 2 | 5.5
--> 2.5 | 5.5
--> 7 | 7
--> NaN | NaN
--> NULL | NULL
SELECT x, count(*) OVER (ORDER BY x RANGE BETWEEN '1 day' PRECEDING AND '1 month' FOLLOWING) FROM (VALUES (timestamp '2024-01-01'), ('2024-01-02'), ('2024-02-01'), (NULL), ('infinity')) v(x);
--> x | count
--> 2024-01-01 00:00:00 | 3
--> 2024-01-02 00:00:00 | 3
--> 2024-02-01 00:00:00 | 1
--> infinity | 1
--> NULL | 1
SELECT x, count(*) OVER (ORDER BY x DESC NULLS FIRST RANGE BETWEEN UNBOUNDED PRECEDING AND '1 hour' FOLLOWING) FROM (VALUES (time '10:00'), ('10:30'), ('12:00'), (NULL)) v(x);
--> x | count
--> NULL | 1
--> 12:00:00 | 2
--> 10:30:00 | 4
--> 10:00:00 | 4
SELECT sum(unique1) OVER (RANGE BETWEEN 1 PRECEDING AND CURRENT ROW) FROM onek;
--> ERROR 42P20 at 26: RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column
SELECT sum(unique1) OVER (ORDER BY unique1, ten RANGE BETWEEN 1 PRECEDING AND CURRENT ROW) FROM onek;
--> ERROR 42P20 at 26: RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column
SELECT sum(unique1) OVER (ORDER BY string4 RANGE BETWEEN 1 PRECEDING AND CURRENT ROW) FROM onek;
--> ERROR 0A000 at 58: RANGE with offset PRECEDING/FOLLOWING is not supported for column type text
SELECT sum(unique1) OVER (ORDER BY unique1 RANGE BETWEEN '1 day' PRECEDING AND CURRENT ROW) FROM onek;
--> ERROR 22P02 at 58: invalid input syntax for type integer: "1 day"
SELECT sum(unique1) OVER (ORDER BY unique1 RANGE BETWEEN -1 PRECEDING AND CURRENT ROW) FROM onek;
--> ERROR 22013: invalid preceding or following size in window function
SELECT sum(unique1) OVER (ORDER BY unique1 ROWS BETWEEN -1 PRECEDING AND CURRENT ROW) FROM onek;
--> ERROR 22013: frame starting offset must not be negative
SELECT sum(unique1) OVER (ORDER BY unique1 ROWS BETWEEN NULL PRECEDING AND CURRENT ROW) FROM onek;
--> ERROR 22004: frame starting offset must not be null
SELECT sum(unique1) OVER (ORDER BY unique1 GROUPS BETWEEN 1 PRECEDING AND -1 FOLLOWING) FROM onek;
--> ERROR 22013: frame ending offset must not be negative
SELECT sum(unique1) OVER (GROUPS 1 PRECEDING) FROM onek;
--> ERROR 42P20 at 26: GROUPS mode requires an ORDER BY clause
SELECT sum(unique1) OVER (ROWS BETWEEN UNBOUNDED FOLLOWING AND CURRENT ROW) FROM onek;
--> ERROR 42P20 at 40: frame start cannot be UNBOUNDED FOLLOWING
SELECT sum(unique1) OVER (ROWS BETWEEN CURRENT ROW AND UNBOUNDED PRECEDING) FROM onek;
--> ERROR 42P20 at 56: frame end cannot be UNBOUNDED PRECEDING
SELECT sum(unique1) OVER (ROWS BETWEEN CURRENT ROW AND 1 PRECEDING) FROM onek;
--> ERROR 42P20 at 56: frame starting from current row cannot have preceding rows
SELECT sum(unique1) OVER (ROWS BETWEEN 1 FOLLOWING AND CURRENT ROW) FROM onek;
--> ERROR 42P20 at 56: frame starting from following row cannot have preceding rows
SELECT sum(unique1) OVER (ROWS 1 FOLLOWING) FROM onek;
--> ERROR 42P20 at 32: frame starting from following row cannot end with current row
SELECT sum(unique1) OVER (ROWS ten PRECEDING) FROM onek;
--> ERROR 42P10 at 32: argument of ROWS must not contain variables
SELECT sum(unique1) OVER (ROWS 'x' PRECEDING) FROM onek;
--> ERROR 22P02 at 32: invalid input syntax for type bigint: "x"
SELECT rank() OVER (PARTITION BY rank() OVER ()) FROM onek;
--> ERROR 42P20 at 34: window functions are not allowed in window definitions
SELECT rank() OVER (ORDER BY 1), rank() OVER w FROM onek WINDOW w AS (), w AS ();
--> ERROR 42P20 at 79: window "w" is already defined
SELECT rank() OVER w FROM onek;
--> ERROR 42704 at 20: window "w" does not exist
SELECT rank() OVER (w ORDER BY ten) FROM onek WINDOW w AS (ORDER BY four);
--> ERROR 42P20 at 20: cannot override ORDER BY clause of window "w"
SELECT rank() OVER (w PARTITION BY ten) FROM onek WINDOW w AS (ORDER BY four);
--> ERROR 42P20 at 20: cannot override PARTITION BY clause of window "w"
SELECT sum(ten) OVER (w) FROM onek WINDOW w AS (ROWS 1 PRECEDING);
--> ERROR 42P20 at 22: cannot copy window "w" because it has a frame clause
--> HINT: Omit the parentheses in this OVER clause.
SELECT rank() OVER (w ROWS 1 PRECEDING) FROM onek WINDOW w AS (ORDER BY four) LIMIT 0;
--> rank
SELECT * FROM onek WHERE row_number() OVER () = 1;
--> ERROR 42P20 at 26: window functions are not allowed in WHERE
SELECT * FROM onek INNER JOIN gt ON row_number() OVER () = 1;
--> ERROR 42P20 at 37: window functions are not allowed in JOIN conditions
SELECT count(*) FROM onek GROUP BY row_number() OVER ();
--> ERROR 42P20 at 36: window functions are not allowed in GROUP BY
SELECT count(*) FROM onek HAVING row_number() OVER () = 1;
--> ERROR 42P20 at 34: window functions are not allowed in HAVING
DELETE FROM onek WHERE rank() OVER () > 1;
--> ERROR 42P20 at 24: window functions are not allowed in WHERE
DELETE FROM onek RETURNING rank() OVER ();
--> ERROR 42P20 at 28: window functions are not allowed in RETURNING
UPDATE onek SET ten = rank() OVER ();
--> ERROR 42P20 at 23: window functions are not allowed in UPDATE
SELECT count() OVER () FROM onek;
--> ERROR 42809 at 8: count(*) must be used to call a parameterless aggregate function
SELECT ntile(0) OVER (ORDER BY ten) FROM onek;
--> ERROR 22014: argument of ntile must be greater than zero
SELECT nth_value(four, 0) OVER (ORDER BY ten) FROM onek;
--> ERROR 22016: argument of nth_value must be greater than zero
SELECT sum(DISTINCT ten) OVER () FROM onek;
--> ERROR 0A000 at 8: DISTINCT is not implemented for window functions
SELECT row_number() FILTER (WHERE true) OVER () FROM onek;
--> ERROR 0A000 at 8: FILTER is not implemented for non-aggregate window functions
SELECT lag(ten, 1, 'x') OVER () FROM onek;
--> ERROR 22P02 at 20: invalid input syntax for type integer: "x"
SELECT string_agg(string4, ',' ORDER BY ten) OVER () FROM onek;
--> ERROR 0A000 at 8: aggregate ORDER BY is not implemented for window functions
SELECT count(*) FILTER (WHERE ten > 5) OVER (PARTITION BY two) FROM onek LIMIT 2;
--> count
--> 20
--> 20
SELECT sum(count(*)) OVER (), four FROM onek GROUP BY four ORDER BY four;
--> sum | four
--> 100 | 0
--> 100 | 1
--> 100 | 2
--> 100 | 3
SELECT count(*) OVER (PARTITION BY four) FROM (SELECT * FROM onek WHERE false) s;
--> count
SELECT generate_series(1, 2), row_number() OVER () FROM (VALUES (1), (2)) v;
--> generate_series | row_number
--> 1 | 1
--> 2 | 1
--> 1 | 2
--> 2 | 2
SELECT last_value(x) OVER (ORDER BY x ROWS BETWEEN CURRENT ROW AND 1 FOLLOWING), x FROM generate_series(1, 4) x;
--> last_value | x
--> 2 | 1
--> 3 | 2
--> 4 | 3
--> 4 | 4
-- Aggregates.
SELECT avg(four), avg(ten::float4), sum(four::int8), sum(four::int2), sum(1.5), avg('NaN'::numeric), var_pop(ten), var_samp(ten), stddev_pop(ten), stddev_samp(ten), variance(four::float8), stddev(four::numeric) FROM onek;
--> avg | avg | sum | sum | sum | avg | var_pop | var_samp | stddev_pop | stddev_samp | variance | stddev
--> 1.5000000000000000 | 4.5 | 150 | 150 | 150.0 | NaN | 8.2500000000000000 | 8.3333333333333333 | 2.8722813232690143 | 2.8867513459481288 | 1.262626262626263 | 1.1236664374387368
SELECT var_pop(1.0::float8), var_samp(2.0::float8), stddev_pop(3.0::float8), stddev_samp(4.0::float8), var_pop('inf'::float8), var_samp('nan'::float8), var_pop('inf'::numeric), stddev_samp('nan'::numeric), var_pop(3::int), var_samp(3::int);
--> var_pop | var_samp | stddev_pop | stddev_samp | var_pop | var_samp | var_pop | stddev_samp | var_pop | var_samp
--> 0 | NULL | 0 | NULL | NaN | NULL | NaN | NULL | 0 | NULL
SELECT sum(x::float8), avg(x::float8), var_pop(x::float8) FROM (VALUES (100000003), (100000004), (100000006), (100000007)) v(x);
--> sum | avg | var_pop
--> 400000020 | 100000005 | 2.5
SELECT regr_count(b, a), regr_sxx(b, a), regr_syy(b, a), regr_sxy(b, a), regr_avgx(b, a), regr_avgy(b, a), regr_r2(b, a), regr_slope(b, a), regr_intercept(b, a), covar_pop(b, a), covar_samp(b, a), corr(b, a) FROM (VALUES (1.0::float8, 2.0::float8), (2, 3), (4, 9), (NULL, 1)) v(a, b);
--> regr_count | regr_sxx | regr_syy | regr_sxy | regr_avgx | regr_avgy | regr_r2 | regr_slope | regr_intercept | covar_pop | covar_samp | corr
--> 3 | 4.666666666666666 | 28.666666666666664 | 11.333333333333332 | 2.3333333333333335 | 4.666666666666667 | 0.9601328903654487 | 2.428571428571429 | -1 | 3.7777777777777772 | 5.666666666666666 | 0.9798637100971994
SELECT count(four) AS c1, count(DISTINCT four), count(*) FILTER (WHERE four = 1) FROM onek;
--> c1 | count | count
--> 100 | 4 | 25
SELECT max((SELECT i.unique1 FROM onek i WHERE i.unique1 = o.unique1)) FROM onek o;
--> max
--> 99
SELECT bit_and(x), bit_or(x), bit_xor(x) FROM (VALUES (5), (6), (NULL)) v(x);
--> bit_and | bit_or | bit_xor
--> 4 | 7 | 3
SELECT bit_and(x), bit_or(x) FROM (VALUES (B'101'), (B'110')) v(x);
--> bit_and | bit_or
--> 100 | 111
SELECT bit_and(x) FROM (VALUES (B'101'), (B'1100')) v(x);
--> ERROR 22026: cannot AND bit strings of different sizes
SELECT array_agg(DISTINCT a ORDER BY a DESC), array_agg(a ORDER BY b DESC, a), string_agg(a::text, ',' ORDER BY a), string_agg(DISTINCT a::text, ',' ORDER BY a::text DESC) FROM gt;
--> array_agg | array_agg | string_agg | string_agg
--> {4,3,2,1} | {3,1,2,3,1,1,1,1,4,4} | 1,1,1,1,1,2,3,3,4,4 | 4,3,2,1
SELECT string_agg(DISTINCT a::text, ',' ORDER BY a) FROM gt;
--> ERROR 42P10 at 50: in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list
SELECT array_agg(DISTINCT a ORDER BY b) FROM gt;
--> ERROR 42P10 at 38: in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list
SELECT string_agg(a, ',') FROM gt;
--> ERROR 42883 at 8: function string_agg(integer, unknown) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT string_agg('a', 'b'), string_agg('\x01'::bytea, '\x00'), string_agg(NULL, 'x') FROM gt WHERE a = 3;
--> string_agg | string_agg | string_agg
--> aba | \x010001 | NULL
SELECT min(string4), max(string4), min(NULL), max('a') FROM onek;
--> min | max | min | max
--> AAAAxx | VVVVxx | NULL | a
SELECT min(x) FROM (VALUES (true)) v(x);
--> ERROR 42883 at 8: function min(boolean) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT sum(x) FROM (VALUES ('a')) v(x);
--> ERROR 42883 at 8: function sum(text) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT sum('1');
--> ERROR 42725 at 8: function sum(unknown) is not unique
--> HINT: Could not choose a best candidate function. You might need to add explicit type casts.
SELECT avg(now());
--> ERROR 42883 at 8: function avg(timestamp with time zone) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY ten), percentile_disc(0.5) WITHIN GROUP (ORDER BY ten), percentile_cont(ARRAY[0, 0.25, 1, NULL]) WITHIN GROUP (ORDER BY ten::float8), percentile_disc(ARRAY[[0, 1], [0.5, 0.7]]) WITHIN GROUP (ORDER BY string4), mode() WITHIN GROUP (ORDER BY string4 DESC) FROM onek;
--> percentile_cont | percentile_disc | percentile_cont | percentile_disc | mode
--> 4.5 | 4 | {0,2,9,NULL} | {{AAAAxx,VVVVxx},{HHHHxx,OOOOxx}} | VVVVxx
SELECT percentile_cont(1.5) WITHIN GROUP (ORDER BY ten) FROM onek;
--> ERROR 22003: percentile value 1.5 is not between 0 and 1
SELECT percentile_cont(ten) WITHIN GROUP (ORDER BY ten) FROM onek;
--> ERROR 42803 at 24: column "onek.ten" must appear in the GROUP BY clause or be used in an aggregate function
--> DETAIL: Direct arguments of an ordered-set aggregate must use only grouped columns.
SELECT percentile_cont(0.5) FROM onek;
--> ERROR 42883 at 8: function percentile_cont(numeric) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY string4) FROM onek;
--> ERROR 42883 at 8: function percentile_cont(numeric, text) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT sum(ten) WITHIN GROUP (ORDER BY ten) FROM onek;
--> ERROR 42883 at 8: function sum(integer, integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT mode() WITHIN GROUP (ORDER BY ten) OVER () FROM onek;
--> ERROR 0A000 at 8: OVER is not supported for ordered-set aggregate mode
SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY ten, four) FROM onek;
--> ERROR 42883 at 8: function percentile_disc(numeric, integer, integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY x) FROM (VALUES (interval '1 day'), ('3 days')) v(x);
--> percentile_cont
--> 2 days
SELECT (SELECT count(*) FROM gt WHERE gt.a = onek.four), four FROM onek GROUP BY four ORDER BY four;
--> count | four
--> 0 | 0
--> 5 | 1
--> 1 | 2
--> 2 | 3
SELECT (SELECT max(o.ten)) FROM onek o;
--> max
--> 9
SELECT (SELECT max(o.ten + i.a) FROM gt i) FROM onek o GROUP BY ten ORDER BY 1 LIMIT 2;
--> max
--> 4
--> 5
SELECT sum((SELECT sum(a) FROM gt)) FROM gt;
--> sum
--> 210
SELECT count(*) FROM onek WHERE (SELECT count(onek.ten)) > 0;
--> ERROR 42803 at 41: aggregate functions are not allowed in WHERE
SELECT json_agg(a), jsonb_agg(a), json_object_agg(a, b), jsonb_object_agg(a, b) FROM gt WHERE a > 2;
--> json_agg | jsonb_agg | json_object_agg | jsonb_object_agg
--> [3, 3, 4, 4] | [3, 3, 4, 4] | { "3" : 3, "3" : 4, "4" : 1, "4" : 1 } | {"3": 4, "4": 1}
SELECT jsonb_object_agg(NULL, 1);
--> ERROR 22023: field name must not be null
SELECT json_object_agg(a, b) FILTER (WHERE a > 100) FROM gt;
--> json_object_agg
--> NULL
SELECT a, b FROM gt GROUP BY a;
--> ERROR 42803 at 11: column "gt.b" must appear in the GROUP BY clause or be used in an aggregate function
SELECT onek.* FROM onek GROUP BY unique1 ORDER BY unique1 LIMIT 1;
--> unique1 | two | four | ten | string4
--> 0 | 0 | 0 | 0 | AAAAxx
SELECT string4 FROM onek GROUP BY unique1 HAVING ten > 100;
--> string4
SELECT two + four, count(*) FROM onek GROUP BY two + four ORDER BY 1;
--> ?column? | count
--> 0 | 25
--> 2 | 50
--> 4 | 25
SELECT two + 1 FROM onek GROUP BY two + four;
--> ERROR 42803 at 8: column "onek.two" must appear in the GROUP BY clause or be used in an aggregate function
SELECT a AS b, count(*) FROM gt GROUP BY b ORDER BY 1, 2;
--> ERROR 42803 at 8: column "gt.a" must appear in the GROUP BY clause or be used in an aggregate function
SELECT a x, b x FROM gt GROUP BY x;
--> ERROR 42702 at 34: GROUP BY "x" is ambiguous
SELECT a x, b x FROM gt ORDER BY x;
--> ERROR 42702 at 34: ORDER BY "x" is ambiguous
SELECT count(*) FROM gt ORDER BY a;
--> ERROR 42803 at 34: column "gt.a" must appear in the GROUP BY clause or be used in an aggregate function
SELECT a FROM gt ORDER BY count(*);
--> ERROR 42803 at 8: column "gt.a" must appear in the GROUP BY clause or be used in an aggregate function
SELECT DISTINCT a FROM gt ORDER BY a + 1;
--> ERROR 42P10 at 36: for SELECT DISTINCT, ORDER BY expressions must appear in select list
SELECT DISTINCT a + 1 FROM gt ORDER BY a + 1;
--> ?column?
--> 2
--> 3
--> 4
--> 5
SELECT DISTINCT ON (a) a, b FROM gt ORDER BY a, b DESC;
--> a | b
--> 1 | 3
--> 2 | 3
--> 3 | 4
--> 4 | 1
SELECT DISTINCT ON (a, b) a, b, v FROM gt ORDER BY b, a, v DESC;
--> a | b | v
--> 1 | 1 | 11
--> 4 | 1 | 19
--> 1 | 2 | 13
--> 1 | 3 | 14
--> 2 | 3 | 15
--> 3 | 3 | 16
--> 3 | 4 | 17
SELECT DISTINCT ON (a + b) a, b FROM gt ORDER BY b;
--> ERROR 42P10 at 21: SELECT DISTINCT ON expressions must match initial ORDER BY expressions
SELECT DISTINCT ON (foo) a AS foo, b FROM gt ORDER BY foo, b;
--> foo | b
--> 1 | 1
--> 2 | 3
--> 3 | 3
--> 4 | 1
SELECT DISTINCT ON (nosuch) a FROM gt;
--> ERROR 42703 at 21: column "nosuch" does not exist
SELECT a FROM gt ORDER BY a LIMIT 2 OFFSET 100;
--> a
SELECT a FROM gt ORDER BY a FETCH FIRST 20 PERCENT ROWS ONLY;
--> ERROR 42601 at 44: syntax error at or near "PERCENT"
SELECT a FROM gt ORDER BY a FETCH FIRST (1 + 1) ROWS WITH TIES;
--> a
--> 1
--> 1
--> 1
--> 1
--> 1
SELECT a FROM gt ORDER BY a FETCH FIRST -1 ROW ONLY;
--> ERROR 2201W: LIMIT must not be negative
SELECT a FROM gt ORDER BY a OFFSET 2 LIMIT 2 FOR UPDATE SKIP LOCKED;
--> a
--> 1
--> 1
SELECT a FROM gt ORDER BY a FETCH FIRST 1 ROWS WITH TIES FOR UPDATE SKIP LOCKED;
--> ERROR 42601: SKIP LOCKED and WITH TIES options cannot be used together
SELECT a FROM gt LIMIT 1 LIMIT 2;
--> ERROR 42601 at 26: syntax error at or near "LIMIT"
SELECT a FROM gt LIMIT 1, 2;
--> ERROR 42601 at 18: LIMIT #,# syntax is not supported
--> HINT: Use separate LIMIT and OFFSET clauses.
SELECT a FROM gt ORDER BY a LIMIT 1 + 1 OFFSET 1 + 1;
--> a
--> 1
--> 1
SELECT a FROM gt LIMIT count(*);
--> ERROR 42803 at 24: aggregate functions are not allowed in LIMIT
SELECT a FROM gt LIMIT 'a'::text;
--> ERROR 42804 at 24: argument of LIMIT must be type bigint, not type text
SELECT a FROM gt LIMIT 9223372036854775808;
--> ERROR 22003: bigint out of range
SELECT a FROM gt ORDER BY a LIMIT 2.5;
--> a
--> 1
--> 1
--> 1
-- Set operations.
SELECT 1 AS two UNION SELECT 2.2 ORDER BY 1;
--> two
--> 1
--> 2.2
SELECT 1 UNION SELECT 'a';
--> ERROR 22P02 at 23: invalid input syntax for type integer: "a"
SELECT 1 UNION SELECT '2' ORDER BY 1;
--> ?column?
--> 1
--> 2
SELECT 'a' UNION SELECT 'b' UNION ALL SELECT 'a' ORDER BY 1;
--> ?column?
--> a
--> a
--> b
SELECT NULL UNION SELECT NULL UNION SELECT 1;
--> ERROR 42804 at 44: UNION types text and integer cannot be matched
SELECT 1 UNION SELECT 1, 2;
--> ERROR 42601 at 23: each UNION query must have the same number of columns
SELECT 1 UNION SELECT true;
--> ERROR 42804 at 23: UNION types integer and boolean cannot be matched
SELECT 1.0::float8 UNION ALL SELECT 2 UNION ALL SELECT 3::numeric ORDER BY 1;
--> float8
--> 1
--> 2
--> 3
SELECT 'a'::char(3) UNION SELECT 'a '::text ORDER BY 1;
--> bpchar
--> "a  "
SELECT 1 INTERSECT SELECT 1 UNION SELECT 2 EXCEPT SELECT 1;
--> ?column?
--> 2
(SELECT 1 UNION SELECT 2) INTERSECT (SELECT 2 UNION SELECT 3);
--> ?column?
--> 2
(SELECT 1, 2, 3 UNION SELECT 4, 5, 6 ORDER BY 1, 2) INTERSECT SELECT 4, 5, 6;
--> ?column? | ?column? | ?column?
--> 4 | 5 | 6
SELECT a FROM gt UNION SELECT b FROM gt ORDER BY a + 1;
--> ERROR 0A000 at 50: invalid UNION/INTERSECT/EXCEPT ORDER BY clause
--> DETAIL: Only result column names can be used, not expressions or functions.
--> HINT: Add the expression/function to every SELECT, or move the UNION into a FROM clause.
SELECT a FROM gt UNION SELECT b FROM gt ORDER BY 2;
--> ERROR 42P10 at 50: ORDER BY position 2 is not in select list
SELECT a FROM gt ORDER BY 1 UNION SELECT 1;
--> ERROR 42601 at 29: syntax error at or near "UNION"
SELECT a FROM gt EXCEPT ALL SELECT 1 ORDER BY 1;
--> a
--> 1
--> 1
--> 1
--> 1
--> 2
--> 3
--> 3
--> 4
--> 4
SELECT a FROM gt INTERSECT ALL SELECT b FROM gt ORDER BY 1;
--> a
--> 1
--> 1
--> 1
--> 1
--> 2
--> 3
--> 3
--> 4
SELECT a FROM gt EXCEPT SELECT b FROM gt FOR UPDATE;
--> ERROR 0A000: FOR UPDATE is not allowed with UNION/INTERSECT/EXCEPT
(((SELECT 1))) UNION ALL (((SELECT 2) LIMIT 0));
--> ?column?
--> 1
SELECT UNION SELECT;
-->
-->
SELECT EXCEPT SELECT;
-->
SELECT a, count(*) FROM gt GROUP BY a UNION ALL VALUES (9, 9) ORDER BY 1;
--> a | count
--> 1 | 5
--> 2 | 1
--> 3 | 2
--> 4 | 2
--> 9 | 9
SELECT '3.4'::numeric UNION SELECT 'foo';
--> ERROR 22P02 at 36: invalid input syntax for type numeric: "foo"
SELECT ARRAY[1] UNION SELECT '{2}' ORDER BY 1;
--> array
--> {1}
--> {2}
SELECT '{"a":1}'::json UNION SELECT '{}';
--> ERROR 42883 at 8: could not identify an equality operator for type json
SELECT '{"a":1}'::jsonb UNION SELECT '{}' ORDER BY 1;
--> jsonb
--> {}
--> {"a": 1}
SELECT x FROM (SELECT 1 AS x UNION SELECT 2) s WHERE x > 1;
--> x
--> 2
SELECT * FROM (SELECT 1 x UNION ALL SELECT 1) s(y) ORDER BY y;
--> y
--> 1
--> 1
TABLE gt INTERSECT TABLE gt ORDER BY 3 LIMIT 1;
--> a | b | v
--> 1 | 1 | 10
-- Rows of functions.
SELECT * FROM generate_series(1, 2) AS t(a) , generate_series(t.a, 2) u;
--> a | u
--> 1 | 1
--> 1 | 2
--> 2 | 2
SELECT * FROM ROWS FROM (generate_series(1, 2), unnest(ARRAY['a', 'b', 'c'])) WITH ORDINALITY AS t(a, b, o);
--> a | b | o
--> 1 | a | 1
--> 2 | b | 2
--> NULL | c | 3
SELECT * FROM json_to_record('{"a":1,"b":"x"}') AS x(a int, b text, c date);
--> a | b | c
--> 1 | x | NULL
SELECT * FROM json_to_record('{"a":1}');
--> ERROR 42601 at 15: a column definition list is required for functions returning "record"
SELECT * FROM json_to_record('{"a":1}') AS x;
--> ERROR 42601 at 15: a column definition list is required for functions returning "record"
SELECT * FROM generate_series(1, 2) AS x(a int);
--> ERROR 42601 at 42: a column definition list is only allowed for functions returning "record"
SELECT * FROM generate_series(1, 2) AS x(a, b);
--> ERROR 42P10: table "x" has 1 columns available but 2 columns specified
SELECT * FROM upper('a') AS u, lower('B') l;
--> u | l
--> A | b
SELECT u FROM upper('a') AS u;
--> u
--> A
SELECT * FROM nosuch(1);
--> ERROR 42883 at 15: function nosuch(integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT * FROM sum(1);
--> ERROR 42803 at 15: aggregate functions are not allowed in functions in FROM
SELECT * FROM rank();
--> ERROR 42809 at 15: window function rank requires an OVER clause
SELECT * FROM coalesce(1, 2) c;
--> c
--> 1
SELECT * FROM current_date d WHERE d IS NULL;
--> d
SELECT generate_series(1, 3) x, generate_series(1, 2) y ORDER BY x DESC, y;
--> x | y
--> 3 | NULL
--> 2 | 2
--> 1 | 1
SELECT generate_series(1, generate_series(1, 3));
--> generate_series
--> 1
--> 1
--> 2
--> 1
--> 2
--> 3
SELECT generate_series(1, 3) + 1, 5 WHERE true LIMIT 2;
--> ?column? | ?column?
--> 2 | 5
--> 3 | 5
SELECT CASE WHEN true THEN generate_series(1, 2) END;
--> ERROR 0A000 at 28: set-returning functions are not allowed in CASE
--> HINT: You might be able to move the set-returning function into a LATERAL FROM item.
SELECT coalesce(generate_series(1, 2), 1);
--> ERROR 0A000 at 17: set-returning functions are not allowed in COALESCE
--> HINT: You might be able to move the set-returning function into a LATERAL FROM item.
SELECT sum(generate_series(1, 3));
--> ERROR 0A000 at 12: aggregate function calls cannot contain set-returning function calls
--> HINT: You might be able to move the set-returning function into a LATERAL FROM item.
SELECT generate_series(1, 3) FROM gt GROUP BY a, generate_series(1, 3) ORDER BY 1 LIMIT 4;
--> generate_series
--> 1
--> 1
--> 1
--> 1
SELECT a FROM gt ORDER BY generate_series(1, 2), a LIMIT 3;
--> a
--> 1
--> 1
--> 1
SELECT DISTINCT generate_series(1, 2) FROM gt ORDER BY 1;
--> generate_series
--> 1
--> 2
SELECT a FROM gt LIMIT generate_series(1, 2);
--> ERROR 0A000 at 24: set-returning functions are not allowed in LIMIT
VALUES (generate_series(1, 2));
--> ERROR 0A000 at 9: set-returning functions are not allowed in VALUES
VALUES (1, generate_series(1, 2));
--> ERROR 0A000 at 12: set-returning functions are not allowed in VALUES
SELECT * FROM (VALUES (1, 2), (3)) v;
--> ERROR 42601 at 32: VALUES lists must all be the same length
UPDATE gt SET a = generate_series(1, 2);
--> ERROR 0A000 at 19: set-returning functions are not allowed in UPDATE
INSERT INTO gt VALUES (1, generate_series(1, 2));
--> INSERT 0 2
INSERT INTO gt SELECT generate_series(7, 8) RETURNING a;
--> a
--> 7
--> 8
--> INSERT 0 2
DELETE FROM gt WHERE a = 7 RETURNING generate_series(1, 2);
--> ERROR 0A000 at 38: set-returning functions are not allowed in RETURNING
SELECT (SELECT generate_series(1, 2));
--> ERROR 21000: more than one row returned by a subquery used as an expression
SELECT ARRAY(SELECT generate_series(1, 2)), (VALUES (3)), 3 IN (VALUES (1), (3));
--> array | column1 | ?column?
--> {1,2} | 3 | t
-- Subselects.
SELECT 1 AS one WHERE 1 IN (SELECT 1), 2;
--> ERROR 42601 at 38: syntax error at or near ","
SELECT 1 AS one WHERE 1 NOT IN (SELECT 1);
--> one
SELECT 1 AS zero WHERE 1 IN (SELECT 2);
--> zero
SELECT * FROM (SELECT 1 AS x) ss, LATERAL (SELECT x + 1) AS t(y);
--> x | y
--> 1 | 2
SELECT * FROM (SELECT 1 AS x) ss, (SELECT x + 1) AS t;
--> ERROR 42703 at 43: column "x" does not exist
--> DETAIL: There is a column named "x" in table "ss", but it cannot be referenced from this part of the query.
--> HINT: To reference that column, you must mark this subquery with LATERAL.
SELECT * FROM (SELECT 1 AS x) ss RIGHT JOIN LATERAL (SELECT ss.x) t ON true;
--> ERROR 42P10 at 61: invalid reference to FROM-clause entry for table "ss"
--> DETAIL: The combining JOIN type must be INNER or LEFT for a LATERAL reference.
SELECT * FROM gt a, LATERAL (SELECT * FROM gt b WHERE b.a = a.a ORDER BY b.v DESC LIMIT 1) c WHERE a.v > 17 ORDER BY 3;
--> a | b | v | a | b | v
--> 4 | 1 | 18 | 4 | 1 | 19
--> 4 | 1 | 19 | 4 | 1 | 19
SELECT a = ALL (SELECT b FROM gt), a = ANY (SELECT b FROM gt WHERE b IS NULL), a > SOME (SELECT 1) FROM gt ORDER BY v LIMIT 2;
--> ?column? | ?column? | ?column?
--> f | NULL | f
--> f | NULL | f
SELECT (a, b) = ANY (SELECT a, b FROM gt), (a, b) = ANY (SELECT 1) FROM gt;
--> ERROR 42601 at 51: subquery has too few columns
SELECT a IN (SELECT a, b FROM gt) FROM gt;
--> ERROR 42601 at 10: subquery has too many columns
SELECT a IN (SELECT 'x') FROM gt;
--> ERROR 42883 at 10: operator does not exist: integer = text
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT a + (SELECT 'x') FROM gt;
--> ERROR 42883 at 10: operator does not exist: integer + text
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT 1 = (SELECT 1 UNION SELECT 2);
--> ERROR 21000: more than one row returned by a subquery used as an expression
SELECT EXISTS (SELECT), NOT EXISTS (SELECT 1 WHERE false), EXISTS (SELECT 1 / 0);
--> exists | ?column? | exists
--> t | t | t
SELECT count(*) FROM gt WHERE a IN (SELECT b FROM gt WHERE gt.a = 1);
--> count
--> 10
SELECT count(*) FROM gt o WHERE EXISTS (SELECT * FROM gt i WHERE i.a = o.b AND i.v <> o.v);
--> count
--> 10
SELECT (SELECT a FROM gt WHERE a = 1);
--> ERROR 21000: more than one row returned by a subquery used as an expression
-- WITH.
WITH q AS (SELECT 1) SELECT * FROM q, q r;
--> ?column? | ?column?
--> 1 | 1
WITH q (x) AS (SELECT 1, 2) SELECT * FROM q;
--> x | ?column?
--> 1 | 2
WITH q (x, y, z) AS (SELECT 1, 2) SELECT * FROM q;
--> ERROR 42P10 at 6: WITH query "q" has 2 columns available but 3 columns specified
WITH q AS (SELECT 1), q AS (SELECT 2) SELECT 1;
--> ERROR 42712 at 23: WITH query name "q" specified more than once
WITH q AS (SELECT * FROM r), r AS (SELECT 1) SELECT * FROM q;
--> ERROR 42P01 at 26: relation "r" does not exist
--> DETAIL: There is a WITH item named "r", but it cannot be referenced from this part of the query.
--> HINT: Use WITH RECURSIVE, or re-order the WITH items to remove forward references.
WITH RECURSIVE q AS (SELECT * FROM r), r AS (SELECT 1 AS x) SELECT * FROM q;
--> x
--> 1
WITH RECURSIVE t (n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM t WHERE n < 100) SELECT sum(n) FROM t;
--> sum
--> 5050
WITH RECURSIVE t (n) AS (SELECT 1 UNION SELECT 10 - n FROM t) SELECT * FROM t;
--> n
--> 1
--> 9
WITH RECURSIVE t (n) AS (SELECT '01' UNION ALL SELECT n || '01' FROM t WHERE length(n) < 5) SELECT n, pg_typeof(n) FROM t;
--> n | pg_typeof
--> 01 | text
--> 0101 | text
--> 010101 | text
WITH RECURSIVE t (n) AS (SELECT '7' UNION ALL SELECT n + 1 FROM t WHERE n < 10) SELECT n FROM t;
--> ERROR 42883 at 56: operator does not exist: text + integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
WITH RECURSIVE t (n) AS (SELECT 1 UNION ALL SELECT n + 1.5 FROM t) SELECT * FROM t LIMIT 3;
--> ERROR 42804 at 33: recursive query "t" column 1 has type integer in non-recursive term but type numeric overall
--> HINT: Cast the output of the non-recursive term to the correct type.
WITH RECURSIVE t (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t) SELECT * FROM t LIMIT 3;
--> n
--> 1
--> 2
--> 3
WITH RECURSIVE x (n) AS (SELECT n FROM x) SELECT * FROM x;
--> ERROR 42P19 at 16: recursive query "x" does not have the form non-recursive-term UNION [ALL] recursive-term
WITH RECURSIVE x (n) AS (SELECT n FROM x UNION ALL SELECT 1) SELECT * FROM x;
--> ERROR 42P19 at 40: recursive reference to query "x" must not appear within its non-recursive term
WITH RECURSIVE x (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM x ORDER BY 1) SELECT * FROM x;
--> ERROR 0A000 at 74: ORDER BY in a recursive query is not implemented
WITH RECURSIVE x (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM x LIMIT 10) SELECT * FROM x;
--> ERROR 0A000 at 71: LIMIT in a recursive query is not implemented
WITH RECURSIVE x (n) AS (SELECT 1 UNION ALL SELECT count(*) FROM x) SELECT * FROM x;
--> ERROR 42P19 at 52: aggregate functions are not allowed in a recursive query's recursive term
WITH RECURSIVE x (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM gt LEFT JOIN x ON x.n = gt.a) SELECT * FROM x;
--> ERROR 42P19 at 76: recursive reference to query "x" must not appear within an outer join
WITH RECURSIVE x (n) AS (SELECT 1 INTERSECT SELECT n + 1 FROM x) SELECT * FROM x;
--> ERROR 42P19 at 16: recursive query "x" does not have the form non-recursive-term UNION [ALL] recursive-term
WITH RECURSIVE x (n) AS (SELECT 1 EXCEPT SELECT n + 1 FROM x) SELECT * FROM x;
--> ERROR 42P19 at 16: recursive query "x" does not have the form non-recursive-term UNION [ALL] recursive-term
WITH RECURSIVE x (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM x WHERE n IN (SELECT n FROM x)) SELECT * FROM x;
--> ERROR 42P19 at 91: recursive reference to query "x" must not appear within a subquery
WITH RECURSIVE x (n) AS (SELECT 1 UNION ALL SELECT a.n + 1 FROM x a, x b) SELECT * FROM x;
--> ERROR 42P19 at 70: recursive reference to query "x" must not appear more than once
WITH x AS (INSERT INTO gt VALUES (50, 50, 50) RETURNING *) SELECT a FROM x;
--> a
--> 50
WITH x AS (UPDATE gt SET v = v + 1 WHERE a = 50 RETURNING v), y AS (SELECT v FROM gt WHERE a = 50) SELECT * FROM x, y;
--> v | v
--> 51 | 50
WITH x AS (DELETE FROM gt WHERE a = 50) SELECT * FROM x;
--> ERROR 0A000 at 55: WITH query "x" does not have a RETURNING clause
WITH x AS (DELETE FROM gt WHERE a = 50 RETURNING *) INSERT INTO gt SELECT a, 51, v FROM x RETURNING *;
--> a | b | v
--> 50 | 51 | 51
--> INSERT 0 1
SELECT * FROM (WITH x AS (DELETE FROM gt RETURNING *) SELECT * FROM x) s;
--> ERROR 0A000 at 21: WITH clause containing a data-modifying statement must be at the top level
WITH x AS MATERIALIZED (SELECT a FROM gt), y AS NOT MATERIALIZED (SELECT * FROM x) SELECT count(*) FROM y;
--> count
--> 15
WITH x AS (SELECT 1 AS a) SELECT (SELECT a FROM x), (WITH x AS (SELECT 2 AS b) SELECT b FROM x);
--> a | b
--> 1 | 2
WITH nosuch AS (SELECT 1) SELECT * FROM public.nosuch;
--> ERROR 42P01 at 41: relation "public.nosuch" does not exist
-- Joins.
CREATE TABLE j1 (i int, j int, t text);
--> CREATE TABLE
CREATE TABLE j2 (i int, k int);
--> CREATE TABLE
INSERT INTO j1 VALUES (1, 4, 'one'), (2, 3, 'two'), (3, 2, 'three'), (4, 1, 'four'), (0, NULL, 'zero'), (NULL, NULL, 'null'), (NULL, 0, 'zero');
--> INSERT 0 7
INSERT INTO j2 VALUES (1, -1), (2, 2), (3, -3), (2, 4), (5, -5), (5, -5), (0, NULL), (NULL, NULL), (NULL, 0);
--> INSERT 0 9
SELECT * FROM j1 NATURAL JOIN j2 ORDER BY 1, 4;
--> i | j | t | k
--> 0 | NULL | zero | NULL
--> 1 | 4 | one | -1
--> 2 | 3 | two | 2
--> 2 | 3 | two | 4
--> 3 | 2 | three | -3
SELECT * FROM j1 t1 (a, b, c) NATURAL JOIN j2 t2 (d, a) ORDER BY 1, 4;
--> a | b | c | d
--> 0 | NULL | zero | NULL
--> 2 | 3 | two | 2
--> 4 | 1 | four | 2
SELECT * FROM j1 JOIN j2 USING (i) ORDER BY 1, 4;
--> i | j | t | k
--> 0 | NULL | zero | NULL
--> 1 | 4 | one | -1
--> 2 | 3 | two | 2
--> 2 | 3 | two | 4
--> 3 | 2 | three | -3
SELECT i, j1.i, j2.i FROM j1 FULL JOIN j2 USING (i) ORDER BY 1, 2, 3;
--> i | i | i
--> 0 | 0 | 0
--> 1 | 1 | 1
--> 2 | 2 | 2
--> 2 | 2 | 2
--> 3 | 3 | 3
--> 4 | 4 | NULL
--> 5 | NULL | 5
--> 5 | NULL | 5
--> NULL | NULL | NULL
--> NULL | NULL | NULL
--> NULL | NULL | NULL
--> NULL | NULL | NULL
SELECT x.i, x.* FROM (j1 JOIN j2 USING (i)) AS x ORDER BY 1, 4;
--> i | i | j | t | k
--> 0 | 0 | NULL | zero | NULL
--> 1 | 1 | 4 | one | -1
--> 2 | 2 | 3 | two | 2
--> 2 | 2 | 3 | two | 4
--> 3 | 3 | 2 | three | -3
SELECT x.i, j1.t FROM j1 JOIN j2 USING (i) AS x ORDER BY 1, 2;
--> i | t
--> 0 | zero
--> 1 | one
--> 2 | two
--> 2 | two
--> 3 | three
SELECT x.t FROM j1 JOIN j2 USING (i) AS x;
--> ERROR 42703 at 8: column x.t does not exist
--> HINT: Perhaps you meant to reference the column "j1.t".
SELECT j1.i FROM (j1 JOIN j2 USING (i)) AS x;
--> ERROR 42P01 at 8: invalid reference to FROM-clause entry for table "j1"
--> DETAIL: There is an entry for table "j1", but it cannot be referenced from this part of the query.
SELECT * FROM j1 JOIN j2 USING (j);
--> ERROR 42703: column "j" specified in USING clause does not exist in right table
SELECT * FROM j1 JOIN j2 USING (i, i);
--> ERROR 42701: column name "i" appears more than once in USING clause
SELECT * FROM j1 JOIN j2 ON j1.i = nosuch.i;
--> ERROR 42P01 at 36: missing FROM-clause entry for table "nosuch"
SELECT * FROM j1 a JOIN j1 b ON a.i = b.j JOIN j2 USING (i);
--> ERROR 42702: common column name "i" appears more than once in left table
SELECT * FROM j1 CROSS JOIN j2 ON true;
--> ERROR 42601 at 32: syntax error at or near "ON"
SELECT * FROM j1 JOIN j2;
--> ERROR 42601 at 25: syntax error at or near ";"
SELECT * FROM j1 LEFT JOIN j2 ON j1.i;
--> ERROR 42804 at 34: argument of JOIN/ON must be type boolean, not type integer
SELECT * FROM j1, j2 JOIN j1 c ON j1.i = c.i;
--> ERROR 42P01 at 35: invalid reference to FROM-clause entry for table "j1"
--> DETAIL: There is an entry for table "j1", but it cannot be referenced from this part of the query.
SELECT * FROM j1 a LEFT JOIN j2 b ON a.i = b.i AND b.k > 0 WHERE b.i IS NULL ORDER BY a.i, a.t;
--> i | j | t | i | k
--> 0 | NULL | zero | NULL | NULL
--> 1 | 4 | one | NULL | NULL
--> 3 | 2 | three | NULL | NULL
--> 4 | 1 | four | NULL | NULL
--> NULL | NULL | null | NULL | NULL
--> NULL | 0 | zero | NULL | NULL
SELECT count(*) FROM j1 FULL JOIN j2 ON j1.i = j2.i WHERE j1.i IS NULL;
--> count
--> 6
SELECT * FROM j1 RIGHT JOIN j2 USING (i) ORDER BY i, k, j;
--> i | j | t | k
--> 0 | NULL | zero | NULL
--> 1 | 4 | one | -1
--> 2 | 3 | two | 2
--> 2 | 3 | two | 4
--> 3 | 2 | three | -3
--> 5 | NULL | NULL | -5
--> 5 | NULL | NULL | -5
--> NULL | NULL | NULL | 0
--> NULL | NULL | NULL | NULL
SELECT * FROM j1 NATURAL FULL JOIN (SELECT 1 AS i, 'q' AS q) s WHERE i = 1;
--> i | j | t | q
--> 1 | 4 | one | q
SELECT * FROM j1 NATURAL JOIN (SELECT 'x' AS i) s;
--> ERROR 42883: operator does not exist: integer = text
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT t1.i, (SELECT count(*) FROM j2 WHERE j2.i > t1.i) FROM j1 t1 ORDER BY 1 LIMIT 3;
--> i | count
--> 0 | 6
--> 1 | 5
--> 2 | 3
SELECT j1 FROM j1 ORDER BY j1 LIMIT 2;
--> j1
--> (0,,zero)
--> (1,4,one)
SELECT j1.*, j2.* FROM j1, j2 WHERE j1.i = j2.i AND j1 IS NOT NULL ORDER BY j1.i, k;
--> i | j | t | i | k
--> 1 | 4 | one | 1 | -1
--> 2 | 3 | two | 2 | 2
--> 2 | 3 | two | 2 | 4
--> 3 | 2 | three | 3 | -3
SELECT (j1).t, (j1.*).i FROM j1 ORDER BY 1 LIMIT 1;
--> t | i
--> four | 4
SELECT count(j1), count(j1.*), count(DISTINCT j1) FROM j1;
--> count | count | count
--> 7 | 7 | 7
SELECT row_to_json(j1) FROM j1 ORDER BY i LIMIT 1;
--> row_to_json
--> {"i":0,"j":null,"t":"zero"}
SELECT j1.* IS NULL FROM j1 LIMIT 1;
--> ?column?
--> f
