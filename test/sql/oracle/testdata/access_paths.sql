-- Plans that take their order or their bounds from an index must give the same results as a sort or a filter.
CREATE TABLE p (id int PRIMARY KEY, tenant int, day int, name text, other int, done bool, kind text);
INSERT INTO p SELECT i, i % 5, nullif(i * 7 % 90, 0), CASE WHEN i % 40 > 0 THEN (ARRAY['N', 'n'])[1 + i % 2] || i * 13 % 700 END,
    nullif(i * 11 % 300, 7), CASE WHEN i % 11 > 0 THEN i % 30 > 0 END, 'k' || i % 3
FROM generate_series(1, 2000) i;
CREATE INDEX ON p (lower(name));
CREATE INDEX ON p (tenant, coalesce(other, day) DESC NULLS LAST, day);
CREATE INDEX ON p ((100 / (day - 3))) WHERE day <> 3;
CREATE INDEX ON p (tenant, day DESC, id DESC);
CREATE INDEX ON p (day);
CREATE INDEX ON p (other);
CREATE INDEX ON p (kind, other);
CREATE INDEX ON p (tenant) WHERE NOT done;
CREATE TABLE c (id int PRIMARY KEY, p int, owner int);
INSERT INTO c SELECT i, nullif(i * 3 % 1700, 6), nullif(i % 450, 0) FROM generate_series(1, 3000) i;
CREATE INDEX ON c (p);
ANALYZE p, c;

-- The order of an expression index.
SELECT id, name FROM p ORDER BY lower(name), id LIMIT 7;
SELECT id, name FROM p ORDER BY lower(name) DESC, id DESC LIMIT 7 OFFSET 46;
SELECT id, lower(name) FROM p ORDER BY 2 DESC NULLS LAST, 1 LIMIT 5;
SELECT id FROM p WHERE lower(name) > 'n5' AND done ORDER BY lower(name), day, id LIMIT 9;
SELECT id FROM p WHERE lower(name) IN ('n13', 'n26', 'n130') ORDER BY lower(name) DESC, id LIMIT 9;
SELECT id FROM p WHERE tenant = 2 ORDER BY coalesce(other, day) DESC NULLS LAST, day, id LIMIT 9;
SELECT id FROM p WHERE tenant IN (1, 2) ORDER BY coalesce(other, day) NULLS FIRST, id LIMIT 9;
SELECT id FROM p ORDER BY tenant, coalesce(other, day) DESC NULLS LAST, id LIMIT 9;
SELECT id FROM p WHERE day <> 3 ORDER BY 100 / (day - 3), id LIMIT 5;
SELECT id FROM p ORDER BY lower(name), id LIMIT 3 FOR UPDATE;
SELECT lower(name), count(*) FROM p GROUP BY 1 ORDER BY 1 LIMIT 4;
SELECT DISTINCT lower(name) FROM p ORDER BY 1 DESC LIMIT 4;
SELECT min(lower(name)), max(lower(name)), max(id) FROM p;
SELECT min(lower(name)), max(upper(name)) FROM p WHERE tenant = 1;
SELECT max(coalesce(other, day)), min(coalesce(other, day)) FROM p WHERE tenant = 4;
SELECT max(lower(name)) FROM p WHERE id = 40;
SELECT max(100 / (day - 3)) FROM p WHERE day <> 3;
SELECT count(*) FROM p WHERE lower(name) IS NOT NULL;

-- An OR on the key columns after a fixed prefix.
SELECT id FROM p WHERE tenant = 1 AND (day, id) < (42, 1000) ORDER BY day DESC, id DESC LIMIT 15;
SELECT id FROM p WHERE tenant = 1 AND (day, id) >= (42, 1000) ORDER BY day, id LIMIT 15;
SELECT count(*) FROM p WHERE tenant = 1 AND (day < 10 OR day IS NULL OR day = 7 AND done);
SELECT count(*) FROM p WHERE tenant = 1 AND (day < 10 OR tenant = 2 AND day = 14);
SELECT count(*) FROM p WHERE tenant = 1 AND (day < 10 OR done);
SELECT count(*) FROM p WHERE tenant IS NULL AND (day < 10 OR day > 80);
SELECT count(*) FROM p WHERE tenant = 1 AND (day IN (NULL, NULL) OR day = ANY ('{}'));
PREPARE page (int, int, bigint) AS
    SELECT id FROM p WHERE tenant = $1 AND (day, id) < ($2, $3) ORDER BY day DESC, id DESC LIMIT 8;
EXECUTE page(3, 21, 900);
EXECUTE page(3, 21, 9000000000);
EXECUTE page(3, 21, NULL);
EXECUTE page(NULL, 21, 900);
PREPARE among (int[]) AS SELECT id FROM p WHERE kind = 'k1' AND other = ANY ($1) ORDER BY id;
EXECUTE among('{11,44,44,NULL}');

-- A list of columns.
SELECT id FROM p WHERE 14 IN (day, other) ORDER BY id;
SELECT count(*) FROM p WHERE NULL::int IN (day, other);
SELECT count(*) FROM p WHERE 14 NOT IN (day, other);
SELECT count(*) FROM p WHERE 'k1' IN (kind, name);
SELECT c.id, count(p.id) FROM c LEFT JOIN p ON c.owner IN (p.day, p.other) WHERE c.id IN (1, 100, 450) GROUP BY 1 ORDER BY 1;

-- Boolean tests and a partial index.
SELECT count(*) FROM p WHERE tenant = 0 AND done = false;
SELECT count(*) FROM p WHERE tenant = 0 AND done IS FALSE;
SELECT count(*) FROM p WHERE tenant = 0 AND done IS NOT TRUE;
SELECT count(*) FROM p WHERE tenant = 0 AND done <> false;
SELECT count(*) FROM p WHERE tenant = 0 AND done;

-- Few rows on the outer side of a join with a join.
SELECT id FROM p WHERE other = 11 AND id IN (SELECT c.p FROM c JOIN p o ON o.id = c.owner WHERE o.done) ORDER BY id;
SELECT id FROM p WHERE other = 11 AND NOT EXISTS (SELECT FROM c JOIN p o ON o.id = c.owner WHERE o.day > 40 AND c.p = p.id)
ORDER BY id;
SELECT id FROM p WHERE other = 11 AND id NOT IN (SELECT c.p FROM c JOIN p o ON o.id = c.owner) ORDER BY id;
SELECT p.id, c.id, o.day FROM p LEFT JOIN (c JOIN p o ON o.id = c.owner) ON c.p = p.id AND o.day > p.day
WHERE p.other = 22 ORDER BY 1, 2;
SELECT p.id, c.id, o.day FROM p LEFT JOIN (c LEFT JOIN p o ON o.id = c.owner AND o.tenant = 1) ON c.p = p.id AND o.id IS NULL
WHERE p.other = 22 ORDER BY 1, 2;
SELECT count(*) FROM p WHERE other < 8 AND id IN (SELECT c.p FROM c JOIN p o ON o.id = c.owner WHERE o.done);
SELECT c.id, p.id, p.name FROM c LEFT JOIN p ON p.other = c.owner AND p.kind = 'k2' WHERE c.id < 4 ORDER BY 1, 2;

-- Nested-loop semi and anti joins stop at the first match.
SELECT count(*), sum(id) FROM p WHERE id < 700 AND EXISTS (SELECT FROM c WHERE c.owner > p.id);
SELECT count(*), sum(id) FROM p WHERE id < 700 AND NOT EXISTS (SELECT FROM c WHERE c.owner > p.id + p.other);
SELECT count(*) FROM p WHERE id < 300 AND other < ALL (SELECT owner + 100 FROM c WHERE owner > 0);
SELECT count(*) FROM p WHERE EXISTS (SELECT FROM c WHERE owner > 400);
SELECT count(*) FROM p WHERE NOT EXISTS (SELECT FROM c WHERE owner > 400);
SELECT count(*) FROM p WHERE NOT EXISTS (SELECT FROM c WHERE owner > 500);

-- A sort compares abbreviated keys first, and one with a small limit drops most rows without sorting them.
CREATE TABLE s AS SELECT i AS id,
    coalesce((ARRAY['NaN', 'Infinity', '-Infinity', '-0', '0']::float8[])[i % 97], nullif(i * 37 % 101 - 50, 7) / 4.0) AS f,
    (nullif(i * 53 % 211, 9) - 100)::numeric(8, 2) AS fixed, round((i * 29 % 307 - 150) / 7.0, i % 3) AS mixed
FROM generate_series(1, 3000) i;
SELECT id, f FROM s ORDER BY f, id LIMIT 40;
SELECT id, f FROM s ORDER BY f DESC, id LIMIT 12 OFFSET 24;
SELECT id, f FROM s WHERE f BETWEEN -0.25 AND 0.25 ORDER BY f, id DESC LIMIT 20 OFFSET 25;
SELECT id, fixed FROM s ORDER BY fixed NULLS FIRST, id DESC LIMIT 20;
SELECT id, mixed FROM s ORDER BY mixed DESC, id LIMIT 1;
SELECT md5(string_agg(id::text, ',' ORDER BY f DESC NULLS LAST, id)), md5(string_agg(id::text, ',' ORDER BY fixed, id)),
    md5(string_agg(id::text, ',' ORDER BY mixed, id)) FROM s;
