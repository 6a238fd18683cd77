-- User-defined aggregates.
CREATE TABLE sale (id int PRIMARY KEY, shop text, amount int);
INSERT INTO sale VALUES (1, 'a', 10), (2, 'a', NULL), (3, 'b', 30), (4, 'b', 30), (5, 'c', NULL), (6, 'a', 5);
CREATE FUNCTION join_two(text, text) RETURNS text LANGUAGE plpgsql IMMUTABLE
    AS $$ BEGIN RETURN concat_ws(', ', $1, $2); END $$;
CREATE AGGREGATE joined(text) (SFUNC = join_two, STYPE = text);
CREATE FUNCTION keep_first(anyelement, anyelement) RETURNS anyelement LANGUAGE sql STRICT AS 'SELECT $1';
CREATE AGGREGATE earliest(anyelement) (SFUNC = keep_first, STYPE = anyelement, PARALLEL = safe);
CREATE AGGREGATE gather(anycompatible) (SFUNC = array_append, STYPE = anycompatiblearray, INITCOND = '{}');
CREATE AGGREGATE tally(*) (SFUNC = int8inc, STYPE = bigint, INITCOND = '100');
CREATE AGGREGATE mean(float8) (SFUNC = float8_accum, STYPE = float8[], FINALFUNC = float8_avg, INITCOND = '{0,0,0}');
CREATE AGGREGATE exact_mean(numeric) (SFUNC = numeric_avg_accum, STYPE = internal, FINALFUNC = numeric_avg);
CREATE AGGREGATE top(BASETYPE = int, SFUNC = int4larger, STYPE = int, SORTOP = >);
CREATE AGGREGATE quantile(float8 ORDER BY anyelement) (SFUNC = ordered_set_transition, STYPE = internal,
    FINALFUNC = percentile_disc_final, FINALFUNC_EXTRA);
CREATE AGGREGATE place(VARIADIC "any" ORDER BY VARIADIC "any") (SFUNC = ordered_set_transition_multi, STYPE = internal,
    FINALFUNC = rank_final, FINALFUNC_EXTRA, HYPOTHETICAL);
CREATE FUNCTION add_all(int, VARIADIC int[]) RETURNS int LANGUAGE sql
    AS 'SELECT $1 + coalesce(sum(x), 0)::int FROM unnest($2) x';
CREATE AGGREGATE total(VARIADIC int[]) (SFUNC = add_all, STYPE = int, INITCOND = 0);
SELECT shop, joined(amount::text ORDER BY id), earliest(amount ORDER BY id DESC), gather(DISTINCT amount), tally(*),
    mean(amount), exact_mean(amount), top(amount) FILTER (WHERE id > 1), total(id, amount)
    FROM sale GROUP BY ROLLUP (shop) ORDER BY 1;
SELECT joined(shop), earliest(id), gather(id), tally(*), mean(id) FROM sale WHERE id < 0;
SELECT id, gather(amount) OVER (ORDER BY id ROWS 1 PRECEDING), tally(*) OVER (PARTITION BY shop) FROM sale ORDER BY 1;
SELECT quantile(0.5) WITHIN GROUP (ORDER BY amount), place(11) WITHIN GROUP (ORDER BY amount DESC) FROM sale;
CREATE VIEW summary AS SELECT joined(shop ORDER BY id), tally(*), total(id, 1),
    place(3) WITHIN GROUP (ORDER BY id) FROM sale;
ALTER AGGREGATE joined(text) RENAME TO listed;
SELECT * FROM summary;
SELECT pg_get_viewdef('summary');
SELECT aggfnoid::text, aggkind, aggnumdirectargs, aggtransfn::text, aggfinalfn::text, aggtranstype::regtype, agginitval,
    aggfinalmodify, aggmfinalmodify, pg_get_function_arguments(aggfnoid)
    FROM pg_aggregate WHERE aggfnoid::oid >= 16384 ORDER BY 1;
SELECT tally() FROM sale;
CREATE AGGREGATE broken(int) (SFUNC = int8pl, STYPE = bigint, INITCOND = 0);
CREATE AGGREGATE broken(int) (SFUNC = int84pl, STYPE = bigint);
CREATE AGGREGATE broken(int) (SFUNC = int4pl, STYPE = int, INITCOND = 'x');
CREATE OR REPLACE AGGREGATE tally(*) (SFUNC = int8inc, STYPE = bigint, INITCOND = '0');
SELECT tally FROM summary;
DROP FUNCTION tally();
DROP FUNCTION join_two;
DROP FUNCTION join_two CASCADE;
DROP AGGREGATE IF EXISTS listed(text), tally(*);
