-- The contents of a release's store at its full backup. Add every new kind of stored object here.
CREATE ROLE staff;
CREATE ROLE clerk LOGIN PASSWORD 'secret' IN ROLE staff CONNECTION LIMIT 5;
ALTER ROLE clerk SET budget_statements = 8;
CREATE DATABASE shop;
ALTER DATABASE shop SET work_mem = '9MB';
\connect shop
CREATE EXTENSION citext;
CREATE EXTENSION cube;
CREATE EXTENSION hstore;
CREATE EXTENSION ltree;
CREATE EXTENSION pg_cron;
CREATE EXTENSION pg_trgm;
CREATE EXTENSION postgis;
CREATE EXTENSION vector;
CREATE TYPE mood AS ENUM ('low', 'high');
CREATE TYPE pair AS (n int, t text);
CREATE DOMAIN positive AS numeric CHECK (VALUE > 0);
CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false);

-- Each of these columns gets an ascending and a descending key.
CREATE TABLE ordered AS SELECT n, n > 0 AS bool, n * 4000000000 AS int8, (n / 7.0)::real AS float4,
    n / 7::float8 AS float8, n * 12345678901234567890.10 AS numeric, n::money AS money,
    ('Ärger ' || n) COLLATE "C" AS bytewise, ('Ärger ' || n) COLLATE "en-US-x-icu" AS english,
    ('Ärger ' || n) COLLATE caseless AS caseless, n::char(4) AS bpchar, ('Ab' || n)::citext AS citext,
    int4send(n) AS bytea, n::bit(5) AS bits, md5(n::text)::uuid AS uuid, date '2000-01-01' + n AS date,
    time '12:00' + n * interval '1 ms' AS time, timetz '12:00+02' AS timetz, to_timestamp(n) AS timestamptz,
    n * interval '1 month 2 days 3 s' AS interval, inet '10.0.0.9/8' + n AS inet, macaddr '01:02:03:04:05:06' AS mac,
    jsonb_build_object('n', n, 'a', ARRAY[1.0, NULL]) AS jsonb, ARRAY[[n, NULL], [2, 3]] AS ints,
    int4range(n, n + 2) AS range, nummultirange(numrange(n, NULL)) AS multirange, 'high'::mood AS mood,
    (n, 'x')::pair AS pair, ('a.b' || n + 5)::ltree AS ltree
FROM generate_series(-2, 2) n;
INSERT INTO ordered (n, float8, numeric, date, range) VALUES (3, 'NaN', '-Infinity', 'infinity', 'empty');
SELECT format('CREATE INDEX ON ordered (%s)', string_agg(quote_ident(attname) || direction, ', ' ORDER BY attnum))
FROM pg_attribute, unnest(ARRAY['', ' DESC']) direction WHERE attrelid = 'ordered'::regclass AND attnum > 0
GROUP BY direction \gexec
CREATE INDEX ON ordered USING hash (english);
CREATE INDEX ON ordered USING gin (jsonb, ints);
CREATE INDEX ON ordered USING gin (jsonb jsonb_path_ops);
CREATE INDEX ON ordered USING gist (range);

CREATE TABLE searched AS SELECT n, 'the running foxes ' || n AS words, hstore('k', n::text) AS tags,
    point(n / 3.0, n / 7.0) AS point, cube(n, n + 1) AS cube, ARRAY[n / 3.0, n % 7, 0.1]::vector(3) AS embedding,
    ST_Point(n / 3.0, n / 7.0, 4326) AS geometry, xmlelement(NAME a, n) AS xml,
    ST_MakeLine(ST_Point(n * 3.1, n, 4326), ST_Point(n * 3.2, n * 1.1, 4326))::geography AS geography
FROM generate_series(1, 30) n;
CREATE INDEX ON searched USING gin (to_tsvector('english', words));
CREATE INDEX ON searched USING gin (words gin_trgm_ops);
CREATE INDEX ON searched USING gin (tags);
CREATE INDEX ON searched USING gist (point);
CREATE INDEX ON searched USING gist (geometry);
CREATE INDEX ON searched USING gist (geography);
CREATE INDEX ON searched USING hnsw (embedding vector_cosine_ops);
CREATE INDEX ON searched ((point <-> '(0.1,0.3)'));

CREATE TABLE customers (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name text UNIQUE, notes text, obsolete int)
    WITH (colocate_by = id, audit = 'writes');
CREATE TABLE orders (
    customer int REFERENCES customers ON DELETE CASCADE, id serial, amount positive,
    doubled numeric GENERATED ALWAYS AS (amount * 2) STORED, PRIMARY KEY (customer, id)
) WITH (colocate_by = customer);
CREATE FUNCTION twice(x numeric) RETURNS numeric IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN 2 * x; END';
CREATE INDEX ON orders (twice(amount)) INCLUDE (doubled) WHERE amount > 1;
CREATE FUNCTION capitalize() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.name := initcap(NEW.name); RETURN NEW; END';
CREATE TRIGGER capitalize BEFORE INSERT ON customers FOR EACH ROW EXECUTE FUNCTION capitalize();
CREATE AGGREGATE product(numeric) (sfunc = numeric_mul, stype = numeric);
CREATE VIEW products AS SELECT name, product(amount) FROM customers c JOIN orders ON customer = c.id GROUP BY name;
CREATE MATERIALIZED VIEW revenue WITH (incremental) AS
    SELECT customer, count(*), avg(amount), max(amount) FROM orders GROUP BY customer;
CREATE PROPERTY GRAPH graph VERTEX TABLES (orders);
CREATE PUBLICATION sales FOR TABLE orders;
CREATE STATISTICS ON customer, amount FROM orders;
ALTER TABLE customers ENABLE ROW LEVEL SECURITY;
CREATE POLICY first ON customers TO staff USING (id = 1);
GRANT SELECT (id, name) ON customers TO staff;
COMMENT ON TABLE orders IS 'one row for each sale';
INSERT INTO customers (name, notes, obsolete) VALUES ('ada', repeat('large ', 12000), 1), ('bo', '', 2), ('cy', NULL, 3);
INSERT INTO orders (customer, amount) SELECT 1 + n % 3, n * 1.25 FROM generate_series(1, 9) n;
ALTER TABLE customers SPLIT AT VALUES (2);

CREATE TABLE parts (k text PRIMARY KEY) PARTITION BY HASH (k);
CREATE TABLE even PARTITION OF parts FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE odd PARTITION OF parts FOR VALUES WITH (MODULUS 2, REMAINDER 1);
INSERT INTO parts SELECT generate_series(1, 6);
CREATE TABLE bookings (during int4range, EXCLUDE USING gist (during WITH &&));
INSERT INTO bookings VALUES ('[1,5)');
CREATE TABLE expiring (at timestamptz PRIMARY KEY) WITH (ttl = '1 day', ttl_column = at);
INSERT INTO expiring VALUES ('2000-01-01 UTC'), ('2200-01-01 UTC');
CREATE TABLE dropped AS SELECT 1 AS n;
SELECT lo_from_bytea(4242, 'a large object'), cron.schedule('yearly', '0 0 1 1 *', 'SELECT 1');
ANALYZE ordered, orders;

SELECT cairn.pin_plan(cairn.query_id('TABLE bookings'), hints => 'SeqScan(bookings)');
