CREATE TABLE t AS SELECT i % 6 AS a, i % 3 AS b, i % 2 AS c FROM generate_series(1, 300) i;
--> SELECT 300
CREATE STATISTICS columns ON a, b, c FROM t;
--> CREATE STATISTICS
CREATE STATISTICS mixed ON c, (a + 1) FROM t;
--> CREATE STATISTICS
CREATE STATISTICS single ON (b * 2) FROM t;
--> CREATE STATISTICS
SELECT expr, n_distinct FROM pg_stats_ext_exprs ORDER BY 1;
--> expr | n_distinct
--> (a + 1) | NULL
--> (b * 2) | NULL
ANALYZE t;
--> ANALYZE
SELECT statistics_name, attnames, exprs, n_distinct, dependencies FROM pg_stats_ext ORDER BY 1;
--> statistics_name | attnames | exprs | n_distinct | dependencies
--> columns | {a,b,c} | NULL | {"1, 2": 6, "1, 3": 6, "2, 3": 6, "1, 2, 3": 6} | {"1 => 2": 1.000000, "1 => 3": 1.000000, "1, 2 => 3": 1.000000, "1, 3 => 2": 1.000000, "2, 3 => 1": 1.000000}
--> mixed | {c} | {"(a + 1)"} | {"3, -1": 6} | {"-1 => 3": 1.000000}
--> single | NULL | {"(b * 2)"} | NULL | NULL
SELECT expr, inherited, null_frac, n_distinct, most_common_vals FROM pg_stats_ext_exprs ORDER BY 1;
--> expr | inherited | null_frac | n_distinct | most_common_vals
--> (a + 1) | f | 0 | 6 | {1,2,3,4,5,6}
--> (b * 2) | f | 0 | 3 | {0,2,4}
SELECT m.values, nulls, round(frequency::numeric, 3), round(base_frequency::numeric, 3)
FROM pg_statistic_ext JOIN pg_statistic_ext_data ON stxoid = oid, pg_mcv_list_items(stxdmcv) m
WHERE stxname = 'mixed' ORDER BY 1;
--> values | nulls | round | round
--> {0,1} | {f,f} | 0.167 | 0.083
--> {0,3} | {f,f} | 0.167 | 0.083
--> {0,5} | {f,f} | 0.167 | 0.083
--> {1,2} | {f,f} | 0.167 | 0.083
--> {1,4} | {f,f} | 0.167 | 0.083
--> {1,6} | {f,f} | 0.167 | 0.083
SELECT stxname, pg_get_statisticsobjdef_expressions(oid) FROM pg_statistic_ext ORDER BY 1;
--> stxname | pg_get_statisticsobjdef_expressions
--> columns | NULL
--> mixed | {"(a + 1)"}
--> single | {"(b * 2)"}

-- A superuser can give a table another size.
BEGIN;
--> BEGIN
UPDATE pg_class SET reltuples = 5000, relpages = 40 WHERE relname = 't';
--> UPDATE 1
SELECT reltuples, relpages FROM pg_class WHERE relname = 't';
--> reltuples | relpages
--> 5000 | 40
ROLLBACK;
--> ROLLBACK
SELECT reltuples FROM pg_class WHERE relname = 't';
--> reltuples
--> 300
UPDATE pg_class SET reltuples = 7000 WHERE relname = 't';
--> UPDATE 1
SELECT reltuples FROM pg_class WHERE relname = 't';
--> reltuples
--> 7000
CREATE ROLE visitor;
--> CREATE ROLE
SET ROLE visitor;
--> SET
UPDATE pg_class SET reltuples = 1 WHERE relname = 't';
--> ERROR 42501: permission denied for table pg_class
SELECT count(*) FROM pg_stats_ext_exprs;
--> count
--> 0
