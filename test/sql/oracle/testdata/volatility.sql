-- Indexes and generated columns accept only immutable expressions.
CREATE TYPE pair AS (d date, n int);
CREATE TYPE mood AS ENUM ('ok');
CREATE DOMAIN day AS date CHECK (VALUE < current_date);
CREATE TABLE t (n int, e text, i interval, m money, d date, s timestamp, a timestamptz, o mood, intervals interval[]);
CREATE INDEX ON t ((i::text));
CREATE INDEX ON t ((e::interval));
CREATE INDEX ON t ((e::money));
CREATE INDEX ON t ((m::text));
CREATE INDEX ON t ((e::xml::text));
CREATE INDEX ON t ((n::text));
CREATE INDEX ON t ((e::int));
CREATE INDEX ON t ((nullif(d, a)));
CREATE INDEX ON t ((nullif(d, s)));
CREATE INDEX ON t ((d = ANY (ARRAY[a])));
CREATE INDEX ON t ((d < ALL (ARRAY[a])));
CREATE INDEX ON t ((d = ANY (ARRAY[s])));
CREATE INDEX ON t ((a IS DISTINCT FROM d));
CREATE INDEX ON t ((s IS DISTINCT FROM d));
CREATE INDEX ON t ((d IN (a, a)));
CREATE INDEX ON t (((d, n) < (a, n)));
CREATE INDEX ON t (((d, n) = (a, n)));
CREATE INDEX ON t (((d, n) IS DISTINCT FROM (a, n)));
CREATE INDEX ON t (((d, n) IN ((a, 1), (a, 2))));
CREATE INDEX ON t ((CASE d WHEN a THEN 1 END));
CREATE INDEX ON t ((CASE d WHEN s THEN 1 END));
CREATE INDEX ON t ((d BETWEEN a AND a));
CREATE INDEX ON t ((greatest(d, a)));
CREATE INDEX ON t ((greatest(a, a)));
CREATE INDEX ON t ((coalesce(d, a)));
CREATE INDEX ON t ((ARRAY[d, a]));
CREATE INDEX ON t ((ARRAY[i]::text[]));
CREATE INDEX ON t ((intervals::text[]));
CREATE INDEX ON t ((intervals::text));
CREATE INDEX ON t ((intervals[1]));
CREATE INDEX ON t (((ROW(a, n)::pair).d));
CREATE INDEX ON t (((ROW(d, n)::pair).d));
CREATE INDEX ON t ((a::day));
CREATE INDEX ON t ((d::day));
CREATE INDEX ON t ((e::day));
CREATE INDEX ON t ((e::mood));
CREATE INDEX ON t ((o::text));
CREATE INDEX ON t ((o = 'ok'));
CREATE INDEX ON t ((a + i));
CREATE INDEX ON t ((s + i));
CREATE INDEX ON t (((s, s) OVERLAPS (s, i)));
CREATE INDEX ON t (((a, i) OVERLAPS (a, i)));
CREATE INDEX ON t ((a AT TIME ZONE 'UTC'));
CREATE INDEX ON t ((extract(year FROM a)));
CREATE INDEX ON t ((extract(year FROM s)));
CREATE INDEX ON t ((a::timestamptz(0)));
CREATE INDEX ON t ((e @@ e));
CREATE INDEX ON t ((e || n));
CREATE INDEX ON t ((n || e));
CREATE INDEX ON t ((e || i));
CREATE INDEX ON t ((e || d));
CREATE INDEX ON t ((quote_literal(n)));
CREATE INDEX ON t ((quote_nullable(d)));
CREATE INDEX ON t ((concat(e, e)));
CREATE INDEX ON t ((tableoid));
CREATE INDEX ON t ((n + t.tableoid::int));
CREATE INDEX ON t (n) WHERE a IS DISTINCT FROM d;
CREATE INDEX ON t (n) WHERE tableoid > 0;
ALTER TABLE t ADD g text GENERATED ALWAYS AS (i::text) STORED;
ALTER TABLE t ADD g date GENERATED ALWAYS AS (nullif(d, a)) STORED;
ALTER TABLE t ADD g text GENERATED ALWAYS AS (i) STORED;

-- A new column type must leave the expressions immutable.
CREATE TABLE retyped (a int, s timestamp, d date);
CREATE INDEX ON retyped ((a::text));
CREATE INDEX ON retyped (d) WHERE s > d;
ALTER TABLE retyped ALTER a TYPE interval USING a * interval '1 day';
ALTER TABLE retyped ALTER s TYPE timestamptz;
ALTER TABLE retyped ALTER a TYPE bigint;

-- Cached plans and conditions that are evaluated by the leaseholder follow the session's settings.
CREATE TABLE printed (i interval, f float8, b bytea);
INSERT INTO printed SELECT '1 day', 0.1::float8 + 0.2, 'ab' FROM generate_series(1, 5000);
ANALYZE printed;
PREPARE shown AS SELECT interval '1 day'::text, '-1 day 2 hours'::text::interval < '-1 day';
SELECT count(*) FROM printed WHERE i::text = '1 0:00:00';
SELECT count(*) FROM printed WHERE f::text = '0.3';
SELECT count(*) FROM printed WHERE b::text = 'ab';
SELECT (0.1::float8 + 0.2)::text, 'ab'::bytea::text, interval '-1 day 2 hours' < '-1 day';
EXECUTE shown;
SELECT pi()::text;
SELECT count(*) FROM printed WHERE i::text = '1 0:00:00';
SELECT count(*) FROM printed WHERE f::text = '0.3';
SELECT count(*) FROM printed WHERE b::text = 'ab';
SELECT (0.1::float8 + 0.2)::text, 'ab'::bytea::text, interval '-1 day 2 hours' < '-1 day';
EXECUTE shown;
SELECT pi()::text;
SET intervalstyle = sql_standard;
SET extra_float_digits = 0;
SET bytea_output = escape;
SELECT count(*) FROM printed WHERE i::text = '1 0:00:00';
SELECT count(*) FROM printed WHERE f::text = '0.3';
SELECT count(*) FROM printed WHERE b::text = 'ab';
SELECT (0.1::float8 + 0.2)::text, 'ab'::bytea::text, interval '-1 day 2 hours' < '-1 day';
EXECUTE shown;
SELECT pi()::text;

-- A stable function sees an earlier set_config of its row, unless a sort separates the two.
CREATE TABLE zone (id int PRIMARY KEY, name text);
INSERT INTO zone VALUES (1, 'Asia/Tokyo'), (2, 'America/Lima'), (3, 'UTC');
SELECT set_config('x.y', id::text, false), current_setting('x.y') FROM zone ORDER BY id;
SELECT current_setting('x.y'), set_config('x.y', id::text, false), current_setting('x.y') FROM zone;
SELECT current_setting('x.y'), set_config('x.y', id::text, false), current_setting('x.y') FROM zone ORDER BY id;
SELECT set_config('x.y', id::text, false), current_setting('x.y') FROM zone ORDER BY -id LIMIT 2;
SELECT set_config('x.y', id::text, false), name || current_setting('x.y') FROM zone ORDER BY id DESC LIMIT 2;
SELECT set_config('timezone', name, false), to_char(timestamptz '2020-01-01 00:00Z', 'HH24'),
  timestamptz '2020-01-01 00:00Z'::text FROM zone ORDER BY id;
SELECT set_config('search_path', 'pg_catalog', true), current_schema FROM zone ORDER BY id;

-- Each function of ROWS FROM is called again only if its own arguments have changed.
CREATE SEQUENCE rows_from_calls;
SELECT * FROM generate_series(1, 3) n, ROWS FROM (generate_series(1, n), nextval('rows_from_calls')) WITH ORDINALITY
ORDER BY 1, 4;
SELECT count(*), count(a), count(b), sum(a * o), sum(length(b) * o), max(c), count(c)
FROM ROWS FROM (generate_series(1, 2500), unnest(array_fill(repeat('x', 9000), '{1300}')), nextval('rows_from_calls'))
    WITH ORDINALITY r(a, b, c, o);

-- A volatile expression is evaluated once for each place where it is written.
CREATE SEQUENCE once;
CREATE TYPE coordinates AS (x bigint, y bigint, z bigint);
CREATE TABLE assigned (id integer PRIMARY KEY, a bigint, b bigint, p coordinates[], q coordinates) PARTITION BY HASH (id);
CREATE TABLE assigned_0 PARTITION OF assigned FOR VALUES WITH (MODULUS 1, REMAINDER 0);
INSERT INTO assigned VALUES (1, 0, 0, '{"(1,1,1)","(2,2,2)","(3,3,3)"}'), (2, 0, 0, NULL);
UPDATE assigned SET p[nextval('once')].x = 9, q.x = nextval('once'), q.y = 0 WHERE id = 1 RETURNING p, q;
INSERT INTO assigned VALUES (1), (2) ON CONFLICT (id)
DO UPDATE SET (a, b) = (SELECT n, n FROM nextval('once') n WHERE excluded.id > 0) WHERE assigned.id = 2 RETURNING a, b;
MERGE INTO assigned USING (SELECT 1 AS k) s ON id = k
WHEN MATCHED THEN UPDATE SET (a, b) = (SELECT n, n FROM (SELECT nextval('once') + k) x(n));
SELECT a, b FROM assigned ORDER BY id;
SELECT array_agg(n ORDER BY random()) <> array_agg(n ORDER BY random()) FROM generate_series(1, 50) n;
SELECT count(*) FILTER (WHERE nextval('once') > 0), count(*) FILTER (WHERE nextval('once') > 0), currval('once');

-- ORDER BY refers to an equal expression in the select list, however volatile, also in a view.
CREATE VIEW sorted_by_volatile AS
SELECT DISTINCT sum(random()) AS total, sum(random()) OVER () AS running FROM generate_series(1, 30) n GROUP BY n
ORDER BY total, running;
SELECT array_agg(total) = array_agg(total ORDER BY total) FROM sorted_by_volatile;
SELECT array_agg(x) = array_agg(x ORDER BY x)
FROM (SELECT unnest(ARRAY[random()]) AS x FROM generate_series(1, 30) ORDER BY unnest(ARRAY[random()])) q;
CREATE VIEW sorted_by_second AS SELECT random() AS a, random() AS b FROM generate_series(1, 30) ORDER BY 2;
SELECT array_agg(b) = array_agg(b ORDER BY b) FROM sorted_by_second;
SELECT array_agg(b) = array_agg(b ORDER BY b) FROM (
    SELECT sum(random()) + 1 AS a, sum(random()) + 2 AS b FROM generate_series(1, 30) n GROUP BY n
    ORDER BY sum(random()) + 2) q;
SELECT count(*) FROM (SELECT unnest(ARRAY[random(), 2]) GROUP BY unnest(ARRAY[random(), 2])) q;
