# Compares a node under emulation with one on amd64, and then runs a cluster under emulation.
cat >queries.sql <<'END'
CREATE EXTENSION postgis;
CREATE EXTENSION vector;
CREATE EXTENSION pgcrypto;
CREATE EXTENSION pg_trgm;
CREATE TABLE t AS SELECT n, n / 7::float8 AS x, n / 301::float8 AS y FROM generate_series(1, 300) n;
SELECT stddev(x), corr(x, y * y), percentile_cont(0.37) WITHIN GROUP (ORDER BY x) FROM t;
SELECT format('SELECT %L, md5(string_agg((%s)::text, NULL ORDER BY n)) FROM t', e, e) FROM unnest(ARRAY[
    'x * y + x', 'sqrt(x)', 'cbrt(x)', 'sin(x)', 'tan(x)', 'asin(y)', 'atan2(x, y)', 'sind(x)', 'exp(x)', 'ln(x)',
    'log(x)', 'x ^ y', 'asinh(x)', 'erf(x / 9)', 'exp(x::numeric)', 'make_interval(1, 1, 1) * x',
    'to_timestamp(x)', 'point(x, y) <-> point(y, x)', 'point(x, y) * point(y, x)', 'hashfloat8(x)',
    'ARRAY[x, y, 1]::vector <=> ARRAY[y, 2, x]::vector', 'similarity(x::text, y::text)', 'sha256(int4send(n))',
    'ST_Area(ST_Buffer(ST_Point(x, y), x))', 'ST_Distance(ST_Point(x, y)::geography, ST_Point(y, x)::geography)',
    'ST_Transform(ST_Point(x, y, 4326), 3857)', 'ST_Transform(ST_Point(x, y, 4326), 32633)'
]) e \gexec
-- Go's math.Exp is in assembly, so the last digits of the functions that use it differ; see docs/releases.md.
SELECT sinh(x)::real, cosh(x)::real, erfc(x)::real FROM t WHERE n < 30 ORDER BY n;
-- The processors differ in the sign of a computed NaN, and in conversions that overflow.
SELECT nan, hashfloat8(nan), nan = 'NaN' FROM (SELECT x * 'inf' - 'inf' FROM t WHERE n = 1) s(nan);
SELECT 9223372036854775808::float8::int8;
SELECT 'NaN'::float8::int4;
SELECT interval '1 s' * 1e300;
SELECT to_timestamp(1e300);
SELECT 1::money * 1e300::float8;
-- In the grammar, which is C, char is unsigned on arm64. The depth of the stack is measured in assembly.
SELECT 'é' AS größe, U&'\00e9', E'\xc3\xa9';
CREATE FUNCTION endless(n int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN endless(n + 1); END';
SELECT endless(1);
SELECT 'SELECT 1' || repeat('+1', 100000) \gexec
SELECT repeat('[', 1000000)::jsonb;
END
for CAIRN in "$CAIRN" "$EMULATED"; do
	architecture=$(cairn version | grep -o 'a[mr][dm]64')
	cairn start-single-node --insecure --store=$architecture --listen=127.0.0.1:26257 --rpc=127.0.0.1:26357 \
		--http=127.0.0.1:8080
	ready $architecture
	psql -XAtq -v VERBOSITY=sqlstate postgresql://postgres@127.0.0.1:26257/postgres <queries.sql &>$architecture.txt
	stop TERM $architecture
	unset "pid[$architecture]"
done
cat arm64.txt
diff amd64.txt arm64.txt
[ "$(grep -c 'ERROR:  54001' arm64.txt)" = 3 ]
[ "$(grep -c ERROR arm64.txt)" = 8 ]

guide run-a-cluster.md "Start three nodes"
write_rows
eventually replicated
stop KILL n2
eventually check_rows
