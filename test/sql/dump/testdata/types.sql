-- Values of the built-in types, user-defined types and extensions. Many names sort before those that they depend on.
CREATE EXTENSION citext;
CREATE EXTENSION pg_trgm;
CREATE EXTENSION "uuid-ossp";
COMMENT ON EXTENSION pg_trgm IS 'for searches';
CREATE SCHEMA kinds;

CREATE TABLE builtin (
    a boolean, b smallint, c integer, d bigint, e real, f double precision, g numeric(20, 5), h text, i varchar(10),
    j char(5), k bytea, l date, m time(2), n timetz, o timestamp(0), p timestamptz, q interval day to second(3), r uuid,
    s json, t jsonb, u bit(3), v bit varying(5), w inet, x cidr, y macaddr, z macaddr8, aa money, ab jsonpath,
    ac int4range, ad tstzmultirange, ae tsvector, af tsquery, ag point, ah lseg, ai line, aj box, ak path, al polygon,
    am circle, an xml, ao oid, ap int[], aq varchar(3)[], ar "char", au name, av regclass, aw bpchar, ax numeric
);
INSERT INTO builtin DEFAULT VALUES;
INSERT INTO builtin VALUES (
    true, -32768, 2147483647, -9223372036854775808, 1.17549435e-38, 0.1::float8 + 0.2, 1.5, '\N', 'ünï', 'ab',
    '\x00ff5c',
    '0044-03-15 BC', '24:00', '01:02:03+05:30', 'infinity', '2024-06-01 12:00+02', '-1 day 02:03:04.567',
    'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '{"b": 1,  "a": "\n"}', '{"b": 1.10, "a": [null]}', '101', '1', '::1/64',
    '10.0.0.0/8', '08:00:2b:01:02:03', '08:00:2b:01:02:03:04:05', 12.34, '$.a[*] ? (@ > 1)', '[1,5]',
    '{[2024-01-01,2024-02-01)}', 'a:1A b', 'a & !b', '(1,2)', '[(0,0),(1,1)]', '{1,2,3}', '(1,1),(0,0)',
    '[(0,0),(1,1)]',
    '((0,0),(1,1),(1,0))', '<(0,0),1>', '<a b="c">d</a>', 4294967295, '[0:1][1:1]={{1},{NULL}}', '{"a b",""}', 'x', 'n',
    'builtin', 'x ', 'NaN');

CREATE TYPE mood AS ENUM ('sad', 'it''s fine');
ALTER TYPE mood ADD VALUE 'calm' BEFORE 'it''s fine';
CREATE TYPE kinds."Empty" AS ENUM ();
CREATE DOMAIN percentage AS int NOT NULL DEFAULT 50 CHECK (VALUE BETWEEN 0 AND 100);
CREATE DOMAIN high AS percentage CONSTRAINT above_half CHECK (VALUE >= 50);
CREATE DOMAIN kinds.code AS varchar(5) COLLATE "C" DEFAULT 'none' CHECK (VALUE ~ '^[a-z]+$');
CREATE DOMAIN good AS mood DEFAULT 'calm' CHECK (VALUE <> 'sad');
CREATE DOMAIN address AS citext CHECK (VALUE LIKE '%@%');
ALTER DOMAIN kinds.code ADD CONSTRAINT short CHECK (length(VALUE) < 5) NOT VALID;
CREATE TYPE kinds.place AS (street text COLLATE "de-x-icu", gone int, number numeric(4, 1), feels mood[]);
ALTER TYPE kinds.place DROP ATTRIBUTE gone;
CREATE TYPE kinds.journey AS (start kinds.place, sure high);
CREATE SEQUENCE serial_numbers;
CREATE DOMAIN numbered AS bigint DEFAULT nextval('serial_numbers');

CREATE TABLE people (
    id uuid DEFAULT uuid_generate_v4(),
    name citext PRIMARY KEY CHECK (name <> 'nobody' AND name NOT IN ('a', 'b')),
    aliases citext[],
    email address,
    feels mood DEFAULT 'calm' CHECK (feels IN ('calm', 'sad')),
    felt mood[] DEFAULT ARRAY['sad']::mood[],
    sure percentage DEFAULT 10 CHECK (sure > 5),
    guesses percentage[],
    code kinds.code DEFAULT 'abc'::kinds.code,
    home kinds.place,
    trip kinds.journey,
    number numbered
);
CREATE INDEX ON people (feels) WHERE feels <> 'sad';
CREATE INDEX ON people (((home).street));
INSERT INTO people (id, name, guesses, home, trip) VALUES
    (NULL, 'Ada', '{1,2}', ROW('Main "Street"', 7, '{sad}'), ROW(ROW('', NULL, '{}'), 60));
CREATE VIEW alike AS
    SELECT max(name) AS last, similarity(code, 'ada') AS score, 60::high AS high, uuid_nil()
    FROM people WHERE code % 'ada' AND name = 'ADA' AND sure < 90 GROUP BY code;
CREATE TYPE kinds.point AS (x float8, y float8);
CREATE VIEW literals AS
    SELECT 'abc'::kinds.code AS code, NULL::kinds.code AS no_code, 1.5::percentage AS rounded,
        '{1}'::percentage[] AS list,
        ROW(1, 2)::kinds.point AS corner, json_build_object('a', NULL) AS object,
        json_extract_path('{}', 'a', 'b') AS path;

COMMENT ON TYPE mood IS 'an enum';
COMMENT ON TYPE kinds.place IS 'a composite type';
COMMENT ON COLUMN kinds.place.number IS 'an attribute';
COMMENT ON DOMAIN high IS 'a domain';
COMMENT ON CONSTRAINT above_half ON DOMAIN high IS 'its constraint';
