-- PostgreSQL 18
-- PostgreSQL 15 has other results for these statements.
SELECT age('-infinity'::timestamp with time zone, '2024-02-29 13:14:15.678+00'::timestamp with time zone);
--> age
--> -infinity
SELECT age('2024-07-01 12:00-05'::timestamp with time zone, '-infinity'::timestamp with time zone);
--> age
--> infinity
SELECT "bool"('null'::jsonb);
--> bool
--> NULL
SELECT "float4"('null'::jsonb);
--> float4
--> NULL
SELECT "float8"('null'::jsonb);
--> float8
--> NULL
SELECT "int2"('null'::jsonb);
--> int2
--> NULL
SELECT "int4"('null'::jsonb);
--> int4
--> NULL
SELECT "int8"('null'::jsonb);
--> int8
--> NULL
SELECT mul_d_interval('-Infinity'::double precision, '-1 month 3 days'::interval);
--> mul_d_interval
--> infinity
SELECT mul_d_interval('-Infinity'::double precision, '1.5 seconds'::interval);
--> mul_d_interval
--> -infinity
SELECT "numeric"('null'::jsonb);
--> numeric
--> NULL
SELECT timestamp_mi('infinity'::timestamp without time zone, '1999-12-31 23:59:59'::timestamp without time zone);
--> timestamp_mi
--> infinity
SELECT timestamp_mi('infinity'::timestamp without time zone, '2024-02-29 13:14:15.678'::timestamp without time zone);
--> timestamp_mi
--> infinity
SELECT timestamptz_mi('-infinity'::timestamp with time zone, '1970-01-01 00:00+00'::timestamp with time zone);
--> timestamptz_mi
--> -infinity
SELECT timestamptz_mi('-infinity'::timestamp with time zone, '2024-02-29 13:14:15.678+00'::timestamp with time zone);
--> timestamptz_mi
--> -infinity
SELECT timestamptz_mi('-infinity'::timestamp with time zone, '2024-07-01 12:00-05'::timestamp with time zone);
--> timestamptz_mi
--> -infinity
SELECT timestamp 'infinity' - timestamp 'infinity';
--> ERROR 22008: interval out of range
SELECT erf(1);
--> erf
--> 0.8427007929497149
SELECT '0x1F'::int;
--> int4
--> 31
SELECT 'null'::jsonb::int;
--> int4
--> NULL
SELECT jsonb_path_query('"x"', '$.double()');
--> ERROR 22036: argument "x" of jsonpath item method .double() is invalid for type double precision
SELECT '1_000'::int2;
--> int2
--> 1000
SELECT '0x1'::int2;
--> int2
--> 1
