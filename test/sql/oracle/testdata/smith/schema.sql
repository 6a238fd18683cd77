-- The user objects that sqlsmith can use: many kinds of types, keys, indexes and views.
CREATE TYPE mood AS ENUM ('sad', 'calm', 'glad');
CREATE TYPE pair AS (x int, y text);
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE TABLE people (id serial PRIMARY KEY, name varchar(20) COLLATE "de-x-icu" UNIQUE, code char(3), born date, feels mood, rank positive, home pair, tags text[], good bool);
CREATE TABLE orders (id bigint, line smallint, person int REFERENCES people ON DELETE CASCADE, price numeric(8, 2) CHECK (price >= 0), weight real, share float8,
    at timestamptz, local timestamp, took interval, note text, PRIMARY KEY (id, line));
CREATE TABLE things (u uuid, raw bytea, j json, b jsonb, path jsonpath, x xml, t time, tz timetz, net inet, mac macaddr, bits varbit, cash money, span int4range,
    spans int4multirange, words tsvector, query tsquery, p point, area box, round circle, shape polygon, grid int[], n int, twice int GENERATED ALWAYS AS (n * 2) STORED);
CREATE INDEX ON people (born DESC) INCLUDE (code);
CREATE INDEX ON orders (person, price);
CREATE INDEX ON orders (lower(note)) WHERE line > 1;
CREATE INDEX ON things (n);
CREATE VIEW totals AS SELECT p.id, name, sum(price) AS total, count(o.id) AS lines FROM people p LEFT JOIN orders o ON person = p.id GROUP BY p.id;
CREATE VIEW cheap AS SELECT id, line, price FROM orders WHERE price < 20 WITH CHECK OPTION;
INSERT INTO people (name, code, born, feels, rank, home, tags, good)
    SELECT 'Ä' || i, i % 3, date '1999-12-20' + nullif(i, 4), (enum_range(NULL::mood))[i % 4], i, (i, 'x')::pair, ARRAY['a', NULL, i::text], i > 5 FROM generate_series(1, 12) i;
INSERT INTO orders SELECT i / 3, i % 3, nullif(i % 9, 0), i * 1.25, i / 7.0, -i, to_timestamp(i * 1e7), '2001-02-03 04:05', i * interval '1 day 1 s', repeat('n', i % 4) FROM generate_series(1, 40) i;
INSERT INTO things VALUES (gen_random_uuid(), '\x00ff', '{"a": [1, null]}', '[1, {"b": "c"}]', '$[*] ? (@ > 0)', '<a b="c">d</a>', '12:00', '01:02+03', '10.0.0.1/8', '01:02:03:04:05:06',
    '101', 3, '[1,5)', '{[1,2),[4,9)}', 'a:1 b:2', 'a & !c', '(1,2)', '(0,0),(2,2)', '<(0,0),1>', '(0,0),(1,0),(0,1)', '{{1,2},{3,NULL}}', 1);
INSERT INTO things (raw, j, b, bits, span, spans, words, grid, n) VALUES ('', '1', '{}', '', 'empty', '{}', '', '{}', -1);
INSERT INTO things DEFAULT VALUES;
ANALYZE;
