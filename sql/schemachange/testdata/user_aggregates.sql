-- User-defined aggregates.
CREATE TABLE sale (id int PRIMARY KEY, shop text, amount int);
--> CREATE TABLE
INSERT INTO sale VALUES (1, 'a', 10), (2, 'a', NULL), (3, 'b', 30), (4, 'b', 30), (5, 'c', NULL), (6, 'a', 5);
--> INSERT 0 6
CREATE FUNCTION join_two(text, text) RETURNS text LANGUAGE plpgsql IMMUTABLE
    AS $$ BEGIN RETURN concat_ws(', ', $1, $2); END $$;
--> CREATE FUNCTION
CREATE AGGREGATE joined(text) (SFUNC = join_two, STYPE = text);
--> CREATE AGGREGATE
CREATE FUNCTION keep_first(anyelement, anyelement) RETURNS anyelement LANGUAGE sql STRICT AS 'SELECT $1';
--> CREATE FUNCTION
CREATE AGGREGATE earliest(anyelement) (SFUNC = keep_first, STYPE = anyelement, PARALLEL = safe);
--> CREATE AGGREGATE
CREATE AGGREGATE gather(anycompatible) (SFUNC = array_append, STYPE = anycompatiblearray, INITCOND = '{}');
--> CREATE AGGREGATE
CREATE AGGREGATE tally(*) (SFUNC = int8inc, STYPE = bigint, INITCOND = '100');
--> CREATE AGGREGATE
CREATE AGGREGATE mean(float8) (SFUNC = float8_accum, STYPE = float8[], FINALFUNC = float8_avg, INITCOND = '{0,0,0}');
--> CREATE AGGREGATE
CREATE AGGREGATE exact_mean(numeric) (SFUNC = numeric_avg_accum, STYPE = internal, FINALFUNC = numeric_avg);
--> CREATE AGGREGATE
CREATE AGGREGATE top(BASETYPE = int, SFUNC = int4larger, STYPE = int, SORTOP = >);
--> CREATE AGGREGATE
CREATE AGGREGATE quantile(float8 ORDER BY anyelement) (SFUNC = ordered_set_transition, STYPE = internal,
    FINALFUNC = percentile_disc_final, FINALFUNC_EXTRA);
--> CREATE AGGREGATE
CREATE AGGREGATE place(VARIADIC "any" ORDER BY VARIADIC "any") (SFUNC = ordered_set_transition_multi, STYPE = internal,
    FINALFUNC = rank_final, FINALFUNC_EXTRA, HYPOTHETICAL);
--> CREATE AGGREGATE
CREATE FUNCTION add_all(int, VARIADIC int[]) RETURNS int LANGUAGE sql
    AS 'SELECT $1 + coalesce(sum(x), 0)::int FROM unnest($2) x';
--> CREATE FUNCTION
CREATE AGGREGATE total(VARIADIC int[]) (SFUNC = add_all, STYPE = int, INITCOND = 0);
--> CREATE AGGREGATE
SELECT shop, joined(amount::text ORDER BY id), earliest(amount ORDER BY id DESC), gather(DISTINCT amount), tally(*),
    mean(amount), exact_mean(amount), top(amount) FILTER (WHERE id > 1), total(id, amount)
    FROM sale GROUP BY ROLLUP (shop) ORDER BY 1;
--> shop | joined | earliest | gather | tally | mean | exact_mean | top | total
--> a | 10, 5 | 5 | {5,10,NULL} | 103 | 7.5 | 7.5000000000000000 | 5 | 24
--> b | 30, 30 | 30 | {30} | 102 | 30 | 30.0000000000000000 | 30 | 67
--> c | "" | NULL | {NULL} | 101 | NULL | NULL | NULL | 5
--> NULL | 10, 30, 30, 5 | 5 | {5,10,30,NULL} | 106 | 18.75 | 18.7500000000000000 | 30 | 96
SELECT joined(shop), earliest(id), gather(id), tally(*), mean(id) FROM sale WHERE id < 0;
--> joined | earliest | gather | tally | mean
--> NULL | NULL | {} | 100 | NULL
SELECT id, gather(amount) OVER (ORDER BY id ROWS 1 PRECEDING), tally(*) OVER (PARTITION BY shop) FROM sale ORDER BY 1;
--> id | gather | tally
--> 1 | {10} | 103
--> 2 | {10,NULL} | 103
--> 3 | {NULL,30} | 102
--> 4 | {30,30} | 102
--> 5 | {30,NULL} | 101
--> 6 | {NULL,5} | 103
SELECT quantile(0.5) WITHIN GROUP (ORDER BY amount), place(11) WITHIN GROUP (ORDER BY amount DESC) FROM sale;
--> quantile | place
--> 10 | 5
CREATE VIEW summary AS SELECT joined(shop ORDER BY id), tally(*), total(id, 1),
    place(3) WITHIN GROUP (ORDER BY id) FROM sale;
--> CREATE VIEW
ALTER AGGREGATE joined(text) RENAME TO listed;
--> ALTER AGGREGATE
SELECT * FROM summary;
--> joined | tally | total | place
--> a, a, b, b, c, a | 106 | 27 | 3
SELECT pg_get_viewdef('summary');
--> pg_get_viewdef
-->  SELECT listed(shop ORDER BY id) AS joined,
-->     tally(*) AS tally,
-->     total(VARIADIC ARRAY[id, 1]) AS total,
-->     place(3) WITHIN GROUP (ORDER BY id) AS place
-->    FROM sale;
SELECT aggfnoid::text, aggkind, aggnumdirectargs, aggtransfn::text, aggfinalfn::text, aggtranstype::regtype, agginitval,
    aggfinalmodify, aggmfinalmodify, pg_get_function_arguments(aggfnoid)
    FROM pg_aggregate WHERE aggfnoid::oid >= 16384 ORDER BY 1;
--> aggfnoid | aggkind | aggnumdirectargs | aggtransfn | aggfinalfn | aggtranstype | agginitval | aggfinalmodify | aggmfinalmodify | pg_get_function_arguments
--> earliest | n | 0 | keep_first | - | anyelement | NULL | r | r | anyelement
--> exact_mean | n | 0 | numeric_avg_accum | numeric_avg | internal | NULL | r | r | numeric
--> gather | n | 0 | array_append | - | anycompatiblearray | {} | r | r | anycompatible
--> listed | n | 0 | join_two | - | text | NULL | r | r | text
--> mean | n | 0 | float8_accum | float8_avg | double precision[] | {0,0,0} | r | r | double precision
--> place | h | 1 | ordered_set_transition_multi | rank_final | internal | NULL | w | w | VARIADIC "any" ORDER BY VARIADIC "any"
--> quantile | o | 1 | ordered_set_transition | percentile_disc_final | internal | NULL | w | w | double precision ORDER BY anyelement
--> tally | n | 0 | int8inc | - | bigint | 100 | r | r | ""
--> top | n | 0 | int4larger | - | integer | NULL | r | r | integer
--> total | n | 0 | add_all | - | integer | 0 | r | r | VARIADIC integer[]
SELECT tally() FROM sale;
--> ERROR 42809 at 8: tally(*) must be used to call a parameterless aggregate function
CREATE AGGREGATE broken(int) (SFUNC = int8pl, STYPE = bigint, INITCOND = 0);
--> ERROR 42804: function int8pl(bigint, bigint) requires run-time type coercion
CREATE AGGREGATE broken(int) (SFUNC = int84pl, STYPE = bigint);
--> ERROR 42P13: must not omit initial value when transition function is strict and transition type is not compatible with input type
CREATE AGGREGATE broken(int) (SFUNC = int4pl, STYPE = int, INITCOND = 'x');
--> ERROR 22P02: invalid input syntax for type integer: "x"
CREATE OR REPLACE AGGREGATE tally(*) (SFUNC = int8inc, STYPE = bigint, INITCOND = '0');
--> CREATE AGGREGATE
SELECT tally FROM summary;
--> tally
--> 6
DROP FUNCTION tally();
--> ERROR 42809: "tally" is an aggregate function
--> HINT: Use DROP AGGREGATE to drop aggregate functions.
DROP FUNCTION join_two;
--> ERROR 2BP01: cannot drop function join_two(text,text) because other objects depend on it
--> DETAIL: function listed(text) depends on function join_two(text,text)
--> view summary depends on function listed(text)
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP FUNCTION join_two CASCADE;
--> NOTICE: drop cascades to 2 other objects
--> DETAIL: drop cascades to function listed(text)
--> drop cascades to view summary
--> DROP FUNCTION
DROP AGGREGATE IF EXISTS listed(text), tally(*);
--> NOTICE: aggregate listed(text) does not exist, skipping
--> DROP AGGREGATE
