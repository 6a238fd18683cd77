CREATE TABLE ag (g text, i int, f float8, n numeric, b bool, d date, s text);
--> CREATE TABLE
INSERT INTO ag VALUES ('a', 1, 1.5, 1.10, true, '2024-01-01', 'x'), ('a', 2, 2.5, 2.20, false, '2024-01-02', 'y'), ('b', 3, NULL, NULL, true, NULL, NULL), ('b', NULL, 4, 4, NULL, '2023-01-01', 'x'), (NULL, 5, 0, 0, true, '2022-02-02', '');
--> INSERT 0 5
SELECT count(*), count(i), sum(i), avg(i), min(i), max(i), sum(f), avg(f), sum(n), avg(n), min(d), max(d), min(s), max(s) FROM ag;
--> count | count | sum | avg | min | max | sum | avg | sum | avg | min | max | min | max
--> 5 | 4 | 11 | 2.7500000000000000 | 1 | 5 | 8 | 2 | 7.30 | 1.8250000000000000 | 2022-02-02 | 2024-01-02 | "" | y
SELECT g, count(*), sum(i), avg(n), bool_and(b), string_agg(s, ',' ORDER BY s), array_agg(i ORDER BY i DESC) FROM ag GROUP BY g ORDER BY g;
--> g | count | sum | avg | bool_and | string_agg | array_agg
--> a | 2 | 3 | 1.6500000000000000 | f | x,y | {2,1}
--> b | 2 | 3 | 4.0000000000000000 | t | x | {NULL,3}
--> NULL | 1 | 5 | 0.00000000000000000000 | t | "" | {5}
SELECT string_agg(s, ','), array_agg(i) FROM ag WHERE false;
--> string_agg | array_agg
--> NULL | NULL
SELECT string_agg(DISTINCT s, ',' ORDER BY s) FROM ag;
--> string_agg
--> ,x,y
SELECT string_agg(DISTINCT s, ',' ORDER BY i) FROM ag;
--> ERROR 42P10 at 44: in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list
SELECT string_agg(s, ',' ORDER BY s, i DESC), string_agg(s, NULL ORDER BY s), string_agg(s, g ORDER BY i) FROM ag;
--> string_agg | string_agg | string_agg
--> ,x,x,y | xxy | xaybx
SELECT count(DISTINCT g), count(DISTINCT s), sum(DISTINCT i), avg(DISTINCT n) FROM ag;
--> count | count | sum | avg
--> 2 | 3 | 11 | 1.8250000000000000
SELECT count(*) FILTER (WHERE i > 1), sum(i) FILTER (WHERE b), sum(i) FILTER (WHERE false) FROM ag;
--> count | sum | sum
--> 3 | 9 | NULL
SELECT array_agg(DISTINCT g ORDER BY g DESC NULLS LAST), array_agg(g ORDER BY i) FROM ag;
--> array_agg | array_agg
--> {b,a,NULL} | {a,a,b,NULL,b}
SELECT array_agg(ARRAY[i, i]) FROM ag WHERE i < 3;
--> array_agg
--> {{1,1},{2,2}}
SELECT array_agg(ARRAY[1]) FROM (VALUES (1), (2)) v WHERE false;
--> array_agg
--> NULL
SELECT json_agg(s ORDER BY i), jsonb_agg(i ORDER BY i), json_object_agg(s, i ORDER BY i), jsonb_object_agg(coalesce(s, 'nil'), i ORDER BY i) FROM ag WHERE s IS NOT NULL;
--> json_agg | jsonb_agg | json_object_agg | jsonb_object_agg
--> ["x", "y", "", "x"] | [1, 2, 5, null] | { "x" : 1, "y" : 2, "" : 5, "x" : null } | {"": 5, "x": null, "y": 2}
SELECT json_object_agg(s, i) FROM ag;
--> ERROR 22004: null value not allowed for object key
SELECT json_agg(ag ORDER BY i) FROM ag WHERE g = 'a';
--> json_agg
--> [{"g":"a","i":1,"f":1.5,"n":1.10,"b":true,"d":"2024-01-01","s":"x"},
-->  {"g":"a","i":2,"f":2.5,"n":2.20,"b":false,"d":"2024-01-02","s":"y"}]
SELECT bit_and(i), bit_or(i), bit_xor(i), every(i > 0), bool_or(b) FROM ag;
--> bit_and | bit_or | bit_xor | every | bool_or
--> 0 | 7 | 5 | t | t
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY f), percentile_disc(0.5) WITHIN GROUP (ORDER BY i), mode() WITHIN GROUP (ORDER BY s) FROM ag;
--> percentile_cont | percentile_disc | mode
--> 2 | 2 | x
SELECT percentile_cont(ARRAY[0, 0.25, 1]) WITHIN GROUP (ORDER BY f) FROM ag;
--> percentile_cont
--> {0,1.125,4}
SELECT percentile_cont(1.5) WITHIN GROUP (ORDER BY f) FROM ag;
--> ERROR 22003: percentile value 1.5 is not between 0 and 1
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY s) FROM ag;
--> ERROR 42883 at 8: function percentile_cont(numeric, text) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT percentile_cont(0.5) FROM ag;
--> ERROR 42883 at 8: function percentile_cont(numeric) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT percentile_cont(0.5, f) FROM ag;
--> ERROR 42809 at 8: WITHIN GROUP is required for ordered-set aggregate percentile_cont
SELECT sum(i) WITHIN GROUP (ORDER BY f) FROM ag;
--> ERROR 42883 at 8: function sum(integer, double precision) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT stddev(i), variance(n), stddev_pop(f), var_samp(i), corr(i, f), regr_slope(f, i), covar_pop(i, f) FROM ag;
--> stddev | variance | stddev_pop | var_samp | corr | regr_slope | covar_pop
--> 1.7078251276599331 | 2.9091666666666667 | 1.4577379737113252 | 2.9166666666666667 | -0.7953559537197221 | -0.4807692307692307 | -1.3888888888888886
SELECT sum('x') FROM ag;
--> ERROR 42725 at 8: function sum(unknown) is not unique
--> HINT: Could not choose a best candidate function. You might need to add explicit type casts.
SELECT sum(s) FROM ag;
--> ERROR 42883 at 8: function sum(text) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT avg(g) FROM ag;
--> ERROR 42883 at 8: function avg(text) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT sum(b) FROM ag;
--> ERROR 42883 at 8: function sum(boolean) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT max(b) FROM ag;
--> ERROR 42883 at 8: function max(boolean) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT sum(d) FROM ag;
--> ERROR 42883 at 8: function sum(date) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT min(ARRAY[i]) FROM ag;
--> min
--> {1}
SELECT max(i::oid), min(f::real), max(timestamp '2024-01-01'), sum(interval '1 day'), avg(interval '1 day'), max(time '10:00'), min('a'::char(3)) FROM ag;
--> max | min | max | sum | avg | max | min
--> 5 | 0 | 2024-01-01 00:00:00 | 5 days | 1 day | 10:00:00 | "a  "
SELECT sum(x) FROM (VALUES (9223372036854775807), (1)) v(x);
--> sum
--> 9223372036854775808
SELECT pg_typeof(sum(x)) FROM (VALUES (9223372036854775807), (1)) v(x);
--> pg_typeof
--> numeric
SELECT sum(2147483647) FROM ag;
--> sum
--> 10737418235
SELECT count(*) + 1, sum(i) * 2, -max(i), coalesce(sum(NULL::int), 0) FROM ag;
--> ?column? | ?column? | ?column? | coalesce
--> 6 | 22 | -5 | 0
SELECT g, sum(i) FROM ag GROUP BY g HAVING sum(i) > 2 ORDER BY sum(i) DESC;
--> g | sum
--> NULL | 5
--> a | 3
--> b | 3
SELECT g FROM ag GROUP BY g ORDER BY count(*), g;
--> g
--> NULL
--> a
--> b
SELECT upper(g), count(*) FROM ag GROUP BY upper(g) ORDER BY 1;
--> upper | count
--> A | 2
--> B | 2
--> NULL | 1
SELECT upper(g), g FROM ag GROUP BY upper(g);
--> ERROR 42803 at 18: column "ag.g" must appear in the GROUP BY clause or be used in an aggregate function
SELECT upper(g) || 'x' FROM ag GROUP BY upper(g) ORDER BY 1;
--> ?column?
--> Ax
--> Bx
--> NULL
SELECT i % 2 AS p, count(*) FROM ag GROUP BY p ORDER BY p;
--> p | count
--> 0 | 1
--> 1 | 3
--> NULL | 1
SELECT i % 2 AS g, count(*) FROM ag GROUP BY g ORDER BY 2, 1;
--> ERROR 42803 at 8: column "ag.i" must appear in the GROUP BY clause or be used in an aggregate function
SELECT 1 + i FROM ag GROUP BY i + 1;
--> ERROR 42803 at 12: column "ag.i" must appear in the GROUP BY clause or be used in an aggregate function
SELECT ag.* FROM ag GROUP BY g;
--> ERROR 42803 at 8: column "ag.i" must appear in the GROUP BY clause or be used in an aggregate function
CREATE TABLE agp (id int PRIMARY KEY, v int, w text);
--> CREATE TABLE
INSERT INTO agp VALUES (1, 2, 'a'), (2, 3, 'b');
--> INSERT 0 2
SELECT id, v, w, count(*) FROM agp GROUP BY id ORDER BY id;
--> id | v | w | count
--> 1 | 2 | a | 1
--> 2 | 3 | b | 1
SELECT v, w FROM agp GROUP BY v;
--> ERROR 42803 at 11: column "agp.w" must appear in the GROUP BY clause or be used in an aggregate function
SELECT a.id, a.w, count(b.id) FROM agp a LEFT JOIN agp b ON a.v = b.id + 1 GROUP BY a.id ORDER BY 1;
--> id | w | count
--> 1 | a | 1
--> 2 | b | 1
SELECT g, b, sum(i), grouping(g), grouping(g, b) FROM ag GROUP BY ROLLUP (g, b) ORDER BY 1, 2, 4, 5;
--> g | b | sum | grouping | grouping
--> a | f | 2 | 0 | 0
--> a | t | 1 | 0 | 0
--> a | NULL | 3 | 0 | 1
--> b | t | 3 | 0 | 0
--> b | NULL | NULL | 0 | 0
--> b | NULL | 3 | 0 | 1
--> NULL | t | 5 | 0 | 0
--> NULL | NULL | 5 | 0 | 1
--> NULL | NULL | 11 | 1 | 3
SELECT g, b, sum(i) FROM ag GROUP BY CUBE (g, b) ORDER BY 1, 2, 3;
--> g | b | sum
--> a | f | 2
--> a | t | 1
--> a | NULL | 3
--> b | t | 3
--> b | NULL | 3
--> b | NULL | NULL
--> NULL | f | 2
--> NULL | t | 5
--> NULL | t | 9
--> NULL | NULL | 5
--> NULL | NULL | 11
--> NULL | NULL | NULL
SELECT g, b, sum(i) FROM ag GROUP BY GROUPING SETS ((g), (b), ()) ORDER BY 1, 2, 3;
--> g | b | sum
--> a | NULL | 3
--> b | NULL | 3
--> NULL | f | 2
--> NULL | t | 9
--> NULL | NULL | 5
--> NULL | NULL | 11
--> NULL | NULL | NULL
SELECT g, sum(i) FROM ag WHERE false GROUP BY ROLLUP (g);
--> g | sum
--> NULL | NULL
SELECT g, sum(i) FROM ag WHERE false GROUP BY g;
--> g | sum
SELECT sum(i) FROM ag WHERE false GROUP BY ();
--> sum
--> NULL
SELECT g, grouping(b) FROM ag GROUP BY g;
--> ERROR 42803 at 20: arguments to GROUPING must be grouping expressions of the associated query level
SELECT g, b, grouping(g, b) FROM ag GROUP BY g, ROLLUP (b) ORDER BY 1, 2, 3;
--> g | b | grouping
--> a | f | 0
--> a | t | 0
--> a | NULL | 1
--> b | t | 0
--> b | NULL | 0
--> b | NULL | 1
--> NULL | t | 0
--> NULL | NULL | 1
SELECT g, count(*) FROM ag GROUP BY GROUPING SETS (g, ROLLUP (g, b)) ORDER BY 1, 2;
--> g | count
--> a | 1
--> a | 1
--> a | 2
--> a | 2
--> b | 1
--> b | 1
--> b | 2
--> b | 2
--> NULL | 1
--> NULL | 1
--> NULL | 1
--> NULL | 5
SELECT g, count(*) FROM ag GROUP BY DISTINCT ROLLUP (g), ROLLUP (g) ORDER BY 1, 2;
--> g | count
--> a | 2
--> b | 2
--> NULL | 1
--> NULL | 5
SELECT g, sum(i) FROM ag GROUP BY ROLLUP (g) HAVING grouping(g) = 1;
--> g | sum
--> NULL | 11
SELECT count(*) FROM ag GROUP BY g, g ORDER BY 1;
--> count
--> 1
--> 2
--> 2
SELECT range_agg(i) FROM ag;
--> ERROR 42883 at 8: function range_agg(integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT sum(i ORDER BY i), sum(i) FILTER (WHERE i IN (SELECT 1)) FROM ag;
--> sum | sum
--> 11 | 1
SELECT sum(DISTINCT i ORDER BY f) FROM ag;
--> ERROR 42P10 at 32: in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list
SELECT max((SELECT i)) FROM ag;
--> max
--> 5
SELECT (SELECT max(ag.i) FROM agp) FROM ag;
--> ERROR 21000: more than one row returned by a subquery used as an expression
SELECT count(ag), count(ag.*) FROM ag;
--> count | count
--> 5 | 5
SELECT count(ROW(NULL, NULL)) FROM ag;
--> count
--> 5
SELECT sum(count(*)) OVER (), g FROM ag GROUP BY g ORDER BY g;
--> sum | g
--> 5 | a
--> 5 | b
--> 5 | NULL
SELECT string_agg('a'::bytea, 'b'), string_agg(1, ',') FROM ag;
--> ERROR 42883 at 37: function string_agg(integer, unknown) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT string_agg(s) FROM ag;
--> ERROR 42883 at 8: function string_agg(text) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT g, rank(2) WITHIN GROUP (ORDER BY i), dense_rank(2) WITHIN GROUP (ORDER BY i DESC), percent_rank(2) WITHIN GROUP (ORDER BY i NULLS FIRST), cume_dist(2) WITHIN GROUP (ORDER BY i) FROM ag GROUP BY g ORDER BY g;
--> g | rank | dense_rank | percent_rank | cume_dist
--> a | 2 | 1 | 0.5 | 1
--> b | 1 | 3 | 0.5 | 0.3333333333333333
--> NULL | 1 | 2 | 0 | 0.5
SELECT rank(1.5) WITHIN GROUP (ORDER BY i), rank(NULL) WITHIN GROUP (ORDER BY i), rank('b', 2) WITHIN GROUP (ORDER BY s, i DESC), dense_rank(3) WITHIN GROUP (ORDER BY i) FILTER (WHERE i > 1) FROM ag;
--> rank | rank | rank | dense_rank
--> 2 | 5 | 2 | 2
SELECT percent_rank(1) WITHIN GROUP (ORDER BY i), cume_dist(1) WITHIN GROUP (ORDER BY i), rank(1) WITHIN GROUP (ORDER BY i) FROM ag WHERE false;
--> percent_rank | cume_dist | rank
--> 0 | 1 | 1
SELECT rank(1, 2) WITHIN GROUP (ORDER BY i) FROM ag;
--> ERROR 42883 at 8: function rank(integer, integer, integer) does not exist
--> HINT: To use the hypothetical-set aggregate rank, the number of hypothetical direct arguments (here 2) must match the number of ordering columns (here 1).
SELECT rank(1) WITHIN GROUP (ORDER BY s) FROM ag;
--> ERROR 42804 at 13: WITHIN GROUP types text and integer cannot be matched
SELECT rank('x') WITHIN GROUP (ORDER BY i) FROM ag;
--> ERROR 22P02 at 13: invalid input syntax for type integer: "x"
SELECT rank(1) WITHIN GROUP (ORDER BY now()) FROM ag;
--> ERROR 42804 at 13: WITHIN GROUP types timestamp with time zone and integer cannot be matched
SELECT rank(i) WITHIN GROUP (ORDER BY i) FROM ag;
--> ERROR 42803 at 13: column "ag.i" must appear in the GROUP BY clause or be used in an aggregate function
--> DETAIL: Direct arguments of an ordered-set aggregate must use only grouped columns.
SELECT rank(i) WITHIN GROUP (ORDER BY i) FROM ag GROUP BY i ORDER BY 1;
--> rank
--> 1
--> 1
--> 1
--> 1
--> 1
SELECT rank(1) FROM ag;
--> ERROR 42809 at 8: WITHIN GROUP is required for ordered-set aggregate rank
SELECT rank() WITHIN GROUP (ORDER BY i) FROM ag;
--> ERROR 42883 at 8: function rank(integer) does not exist
--> HINT: To use the hypothetical-set aggregate rank, the number of hypothetical direct arguments (here 0) must match the number of ordering columns (here 1).
SELECT rank(1) WITHIN GROUP (ORDER BY i) OVER () FROM ag;
--> ERROR 0A000 at 8: OVER is not supported for ordered-set aggregate rank
