CREATE TABLE s1 (f1 int, f2 int, f3 float);
INSERT INTO s1 VALUES (1, 2, 3), (2, 3, 4), (3, 4, 5), (1, 1, 1), (2, 2, 2), (3, 3, 3), (6, 7, 8), (8, 9, NULL);
SELECT 1 AS one WHERE 1 IN (SELECT 1);
SELECT 1 AS zero WHERE 1 NOT IN (SELECT 1);
SELECT 1 AS zero WHERE 1 IN (SELECT 2);
SELECT 1 WHERE NULL IN (SELECT 1 WHERE false), 2;
SELECT NULL IN (SELECT 1 WHERE false), NULL NOT IN (SELECT 1 WHERE false), NULL IN (SELECT 1), 1 NOT IN (SELECT NULL::int), 1 IN (SELECT NULL::int UNION ALL SELECT 1);
SELECT f1 AS x FROM s1 WHERE f1 IN (SELECT f2 FROM s1) ORDER BY 1;
SELECT f1, f2 FROM s1 WHERE (f1, f2) NOT IN (SELECT f2, CAST(f3 AS int) FROM s1 WHERE f3 IS NOT NULL) ORDER BY 1, 2;
SELECT f1 FROM s1 x WHERE f1 IN (SELECT f2 FROM s1 WHERE f1 = x.f1) ORDER BY 1;
SELECT f1, f2 FROM s1 x WHERE f2 IN (SELECT f1 FROM s1 WHERE f1 + x.f1 = CAST(f3 AS int)) ORDER BY 1, 2;
SELECT f1, (SELECT max(f2) FROM s1 y WHERE y.f1 = x.f1) AS m FROM s1 x ORDER BY f1, m;
SELECT f1, (SELECT f2 FROM s1 y WHERE y.f1 = x.f1) FROM s1 x;
SELECT (SELECT f1, f2 FROM s1 LIMIT 1);
SELECT (SELECT f1 FROM s1 WHERE false);
SELECT EXISTS (SELECT 1 FROM s1 WHERE false), EXISTS (SELECT FROM s1), NOT EXISTS (SELECT 1);
SELECT f1 FROM s1 x WHERE EXISTS (SELECT 1 FROM s1 y WHERE y.f2 = x.f1 AND y.f1 <> x.f1) ORDER BY 1;
SELECT f1 FROM s1 x WHERE NOT EXISTS (SELECT 1 FROM s1 y WHERE y.f2 = x.f1 AND y.f1 <> x.f1) ORDER BY 1;
SELECT f1 FROM s1 WHERE f1 > ALL (SELECT f2 FROM s1 WHERE f2 < 3) ORDER BY 1;
SELECT f1 FROM s1 WHERE f1 > ANY (SELECT f2 FROM s1) ORDER BY 1;
SELECT f1 FROM s1 WHERE f1 <> ALL (SELECT f2 FROM s1) ORDER BY 1;
SELECT f1 FROM s1 WHERE f1 = SOME (SELECT 'x');
SELECT 1 > ALL (SELECT 1 WHERE false), 1 > ANY (SELECT 1 WHERE false), 1 > ALL (SELECT NULL::int);
SELECT 1 IN (SELECT 1, 2);
SELECT (1, 2) IN (SELECT 1);
SELECT 1 IN (SELECT 'a');
SELECT 1 + (SELECT 'a');
SELECT ARRAY(SELECT f1 FROM s1 ORDER BY f1), ARRAY(SELECT 1 WHERE false);
SELECT ARRAY(SELECT f1, f2 FROM s1);
SELECT x.f1, l.m FROM s1 x, LATERAL (SELECT count(*) m FROM s1 y WHERE y.f1 = x.f1) l ORDER BY 1, 2;
SELECT x.f1, l.f2 FROM s1 x LEFT JOIN LATERAL (SELECT f2 FROM s1 y WHERE y.f1 = x.f1 + 5 LIMIT 1) l ON true ORDER BY 1, 2;
SELECT * FROM s1 x, (SELECT x.f1) y;
SELECT * FROM s1 x RIGHT JOIN LATERAL (SELECT x.f1) y ON true;
SELECT (SELECT sum(x.f1) FROM s1 y LIMIT 1) FROM s1 x;
SELECT (SELECT count(x.f1) FROM s1 y WHERE y.f1 = 6) FROM s1 x;
SELECT (SELECT max((SELECT i.f2 FROM s1 i WHERE i.f2 = o.f1 LIMIT 1)) FROM s1 o);
SELECT f1, (SELECT sum(y.f1 + x.f1) FROM s1 y) FROM s1 x ORDER BY 1, 2;
SELECT f1 FROM s1 x GROUP BY f1 HAVING count(*) > (SELECT count(*) FROM s1 y WHERE y.f1 = x.f1 AND y.f2 > 2) ORDER BY 1;
SELECT f1, (SELECT x.f2) FROM s1 x GROUP BY f1;
SELECT f1, (SELECT max(y.f2) FROM s1 y WHERE y.f1 = x.f1) FROM s1 x GROUP BY f1 ORDER BY f1;
SELECT * FROM (SELECT f1, count(*) n FROM s1 GROUP BY f1) q WHERE n > 1 ORDER BY 1;
SELECT count(*) FROM (SELECT DISTINCT f1 FROM s1) q;
SELECT * FROM s1 WHERE f1 = (SELECT 1 UNION SELECT 1) ORDER BY f2;
SELECT (SELECT (SELECT (SELECT 1)));
SELECT CASE WHEN EXISTS (SELECT 1 FROM s1 WHERE f1 = 99) THEN 'y' ELSE (SELECT 'n') END;
SELECT f1 FROM s1 ORDER BY (SELECT -f1), f2;
UPDATE s1 SET f3 = (SELECT count(*) FROM s1 y WHERE y.f1 = s1.f1);
UPDATE s1 SET (f2, f3) = (SELECT 10, 20) WHERE f1 = 1;
UPDATE s1 SET (f2, f3) = (SELECT 10) WHERE f1 = 1;
UPDATE s1 SET (f2, f3) = (1, 2, 3);
DELETE FROM s1 WHERE f1 IN (SELECT f1 FROM s1 GROUP BY f1 HAVING count(*) = 1);
SELECT * FROM s1 ORDER BY 1, 2, 3;
SELECT f1 FROM s1 WHERE (SELECT f1 > 2) ORDER BY 1;
SELECT (SELECT s1 FROM s1 ORDER BY f1, f2 LIMIT 1);
SELECT (SELECT max(f1) FROM s1) + (SELECT min(f1) FROM s1) AS s;
SELECT avg((SELECT f1)) FROM s1;
SELECT sum(f1) FROM s1 WHERE f1 < (SELECT avg(f1) FROM s1);
SELECT * FROM s1 a WHERE f2 = (SELECT max(f2) FROM s1 b WHERE b.f1 = a.f1) ORDER BY 1, 2, 3;
SELECT x FROM (SELECT generate_series(1, 3) x) q WHERE x > 1;
SELECT a.f1 FROM s1 a WHERE a.f1 NOT IN (SELECT b.f1 FROM s1 b WHERE b.f2 > a.f2) ORDER BY 1;

-- Subqueries in GROUP BY, DISTINCT and ORDER BY are matched by their text.
CREATE TABLE publisher (id int PRIMARY KEY, name text, n int);
CREATE TABLE book (id int PRIMARY KEY, publisher int, title text);
INSERT INTO publisher VALUES (1, 'a', 1), (2, 'b', 2), (3, 'a', 3);
INSERT INTO book VALUES (1, 1, 'x'), (2, 1, 'y'), (3, 2, 'x'), (4, NULL, 'z');
SELECT DISTINCT id, (SELECT max(b.title) FROM book b WHERE b.publisher = p.id AND b.title LIKE 'x%') AS m FROM publisher p
  ORDER BY (SELECT max(b.title) FROM book b WHERE b.publisher = p.id AND b.title LIKE 'x%') NULLS FIRST, id;
SELECT DISTINCT id FROM publisher p ORDER BY (SELECT max(b.title) FROM book b WHERE b.publisher = p.id);
SELECT (SELECT count(*) FROM publisher u WHERE u.name = p.name) AS c, count(*) FROM publisher p
  GROUP BY (SELECT count(*) FROM publisher u WHERE u.name = p.name) ORDER BY 1;
SELECT (SELECT count(*) FROM publisher u WHERE u.name = p.name) AS c, count(*) FROM publisher p
  GROUP BY (SELECT count(*) FROM publisher u WHERE u.n = p.n) ORDER BY 1;
SELECT (SELECT count(*) FROM publisher u WHERE u.name = 'a' OR u.id = p.id) AS c, count(*) FROM publisher p
  GROUP BY (SELECT count(*) FROM publisher u WHERE u.name = 'b' OR u.id = p.id) ORDER BY 1;
SELECT (SELECT count(*) FROM publisher u WHERE u.name = 'a' OR u.id = p.id) + 1 AS c, count(*) FROM publisher p
  GROUP BY (SELECT count(*) FROM publisher u WHERE u.name = 'a' OR u.id = p.id) ORDER BY 1;
SELECT exists(SELECT 1 FROM book WHERE publisher = p.id), count(*) FROM publisher p
  GROUP BY exists(SELECT 1 FROM book WHERE publisher = p.id) HAVING exists(SELECT 1 FROM book WHERE publisher = p.id);
SELECT p.id IN (SELECT publisher FROM book), count(*) FROM publisher p GROUP BY p.id IN (SELECT publisher FROM book) ORDER BY 1;
-- Dependencies of a column default.
CREATE TABLE numbered (id serial PRIMARY KEY, n int DEFAULT 3);
CREATE VIEW of_numbered AS SELECT id FROM numbered;
SELECT pg_get_serial_sequence('numbered', 'id'), pg_get_serial_sequence('numbered', 'n'), pg_get_serial_sequence('of_numbered', 'id');
SELECT pg_get_serial_sequence('nothing', 'id');
SELECT s.relname, a.attname, d.deptype FROM pg_depend d JOIN pg_class s ON s.oid = d.refobjid JOIN pg_attrdef f ON f.oid = d.objid
  JOIN pg_attribute a ON a.attrelid = f.adrelid AND a.attnum = f.adnum
  WHERE d.classid = 'pg_attrdef'::regclass AND d.refclassid = 'pg_class'::regclass AND f.adrelid = 'numbered'::regclass ORDER BY 1, 2, 3;
-- Constants of any type are matched in GROUP BY.
CREATE TABLE documents (id int, body jsonb, tags text[]);
INSERT INTO documents VALUES (1, '{"d": [1]}', '{a}'), (2, '{"d": [1, 2]}', '{a,b}'), (3, '{}', NULL);
SELECT body #> ARRAY['d', '0'] AS k, count(*) FROM documents GROUP BY body #> ARRAY['d', '0'] ORDER BY 1;
SELECT tags || '{c}'::text[], count(*) FROM documents GROUP BY tags || '{c}'::text[] ORDER BY 1;
SELECT body || '{"x": 1}'::jsonb, count(*) FROM documents GROUP BY body || '{"x": 1}'::jsonb ORDER BY 1;
-- Defaults are displayed as they were written.
CREATE TABLE defaults (a numeric(10,2) DEFAULT '0', b numeric(10,2) DEFAULT 0, c numeric DEFAULT 1.5, d varchar(5) DEFAULT 'x', e int DEFAULT '5', f float DEFAULT 1,
  g date DEFAULT '2020-01-01', h int[] DEFAULT '{}', i boolean DEFAULT 'true', j numeric(5,1) DEFAULT '1.25', k bigint DEFAULT 0, l smallint DEFAULT 3, m char(4) DEFAULT 'ab', n timestamp(0) DEFAULT '2020-01-01 10:00:00.7');
SELECT column_name, column_default FROM information_schema.columns WHERE table_name = 'defaults' ORDER BY ordinal_position;
INSERT INTO defaults DEFAULT VALUES;
SELECT * FROM defaults;
