-- Cairn only
-- Nearest-neighbor searches below windows and joins. compare reports whether a query searches the index, and whether
-- it returns the same rows as without indexes.
CREATE EXTENSION vector;
--> CREATE EXTENSION
CREATE TABLE owners (id int PRIMARY KEY, far bool);
--> CREATE TABLE
INSERT INTO owners SELECT i, i > 300 FROM generate_series(1, 1500) i WHERE i % 7 > 0;
--> INSERT 0 1286
CREATE TABLE items (id int PRIMARY KEY, owner int, p point, v vector(2));
--> CREATE TABLE
INSERT INTO items SELECT i, i / 2, point(i / 40, 0), ARRAY[i, 0] FROM generate_series(1, 3000) i;
--> INSERT 0 3000
CREATE INDEX ON items USING gist (p);
--> CREATE INDEX
CREATE INDEX ON items USING hnsw (v vector_l2_ops);
--> CREATE INDEX
ANALYZE items, owners;
--> ANALYZE
CREATE FUNCTION compare(query text, OUT searches bool, OUT same bool, OUT count int) LANGUAGE plpgsql AS $$
DECLARE
  plan text; got text[]; want text[];
BEGIN
  EXECUTE 'EXPLAIN (FORMAT JSON) ' || query INTO plan;
  query := format('SELECT ARRAY(SELECT q::text FROM (%s) q)', query);
  EXECUTE query INTO got;
  SET enable_indexscan = off;
  EXECUTE query INTO want;
  RESET enable_indexscan;
  SELECT plan LIKE '%Order By%', got = want, cardinality(got) INTO searches, same, count;
END $$;
--> CREATE FUNCTION
SELECT f, c.* FROM unnest('{rank(), dense_rank(), row_number(), count(*), percent_rank()}'::text[]) f,
  compare(format($$SELECT id, %s OVER (ORDER BY v <-> '[0,0]') FROM items ORDER BY v <-> '[0,0]' LIMIT 5$$, f)) c;
--> f | searches | same | count
--> rank() | t | t | 5
--> dense_rank() | t | t | 5
--> row_number() | t | t | 5
--> count(*) | f | t | 5
--> percent_rank() | f | t | 5
SELECT rest, bool_and(searches) AS searches, bool_and(same) AS same, sum(count) FROM (VALUES
    ('JOIN owners o ON o.id = owner'), ('JOIN owners o ON o.id = owner WHERE far'),
    ('LEFT JOIN owners o ON o.id = owner AND far'), ('RIGHT JOIN owners o ON o.id = owner'),
    ('FULL JOIN owners o ON o.id = owner'), ('WHERE owner IN (SELECT id FROM owners)'),
    ('JOIN owners o ON o.id = owner AND random() < 2'),
    (', LATERAL (SELECT far FROM owners WHERE id > owner ORDER BY id LIMIT 1) o')) r(rest),
  (VALUES ($$v <-> '[0,0]' LIMIT 5$$), ($$p <-> '(0,0)', i.id DESC LIMIT 3 OFFSET 2$$),
    ('v <-> (SELECT v FROM items WHERE id = 1) LIMIT 2')) t(tail),
  compare(format('SELECT * FROM items i %s ORDER BY %s', rest, tail)) GROUP BY 1 ORDER BY 1;
--> rest | searches | same | sum
--> , LATERAL (SELECT far FROM owners WHERE id > owner ORDER BY id LIMIT 1) o | t | t | 10
--> FULL JOIN owners o ON o.id = owner | f | t | 10
--> JOIN owners o ON o.id = owner | t | t | 10
--> JOIN owners o ON o.id = owner AND random() < 2 | f | t | 10
--> JOIN owners o ON o.id = owner WHERE far | t | t | 10
--> LEFT JOIN owners o ON o.id = owner AND far | t | t | 10
--> RIGHT JOIN owners o ON o.id = owner | f | t | 10
--> WHERE owner IN (SELECT id FROM owners) | t | t | 10
-- Only the first and the last search fall back.
SELECT * FROM compare($$SELECT x, n.id FROM unnest('{0, 50, 1}'::int[]) x, LATERAL (SELECT i.id FROM items i
  JOIN owners o ON o.id = owner WHERE far ORDER BY p <-> point(x, 0), i.id LIMIT 2) n ORDER BY 1, 2$$);
--> searches | same | count
--> t | t | 6
