CREATE TABLE s1 (f1 int, f2 int, f3 float);
--> CREATE TABLE
INSERT INTO s1 VALUES (1, 2, 3), (2, 3, 4), (3, 4, 5), (1, 1, 1), (2, 2, 2), (3, 3, 3), (6, 7, 8), (8, 9, NULL);
--> INSERT 0 8
SELECT 1 AS one WHERE 1 IN (SELECT 1);
--> one
--> 1
SELECT 1 AS zero WHERE 1 NOT IN (SELECT 1);
--> zero
SELECT 1 AS zero WHERE 1 IN (SELECT 2);
--> zero
SELECT 1 WHERE NULL IN (SELECT 1 WHERE false), 2;
--> ERROR 42601 at 46: syntax error at or near ","
SELECT NULL IN (SELECT 1 WHERE false), NULL NOT IN (SELECT 1 WHERE false), NULL IN (SELECT 1), 1 NOT IN (SELECT NULL::int), 1 IN (SELECT NULL::int UNION ALL SELECT 1);
--> ?column? | ?column? | ?column? | ?column? | ?column?
--> f | t | NULL | NULL | t
SELECT f1 AS x FROM s1 WHERE f1 IN (SELECT f2 FROM s1) ORDER BY 1;
--> x
--> 1
--> 1
--> 2
--> 2
--> 3
--> 3
SELECT f1, f2 FROM s1 WHERE (f1, f2) NOT IN (SELECT f2, CAST(f3 AS int) FROM s1 WHERE f3 IS NOT NULL) ORDER BY 1, 2;
--> f1 | f2
--> 1 | 2
--> 6 | 7
--> 8 | 9
SELECT f1 FROM s1 x WHERE f1 IN (SELECT f2 FROM s1 WHERE f1 = x.f1) ORDER BY 1;
--> f1
--> 1
--> 1
--> 2
--> 2
--> 3
--> 3
SELECT f1, f2 FROM s1 x WHERE f2 IN (SELECT f1 FROM s1 WHERE f1 + x.f1 = CAST(f3 AS int)) ORDER BY 1, 2;
--> f1 | f2
--> 2 | 2
--> 2 | 3
SELECT f1, (SELECT max(f2) FROM s1 y WHERE y.f1 = x.f1) AS m FROM s1 x ORDER BY f1, m;
--> f1 | m
--> 1 | 2
--> 1 | 2
--> 2 | 3
--> 2 | 3
--> 3 | 4
--> 3 | 4
--> 6 | 7
--> 8 | 9
SELECT f1, (SELECT f2 FROM s1 y WHERE y.f1 = x.f1) FROM s1 x;
--> ERROR 21000: more than one row returned by a subquery used as an expression
SELECT (SELECT f1, f2 FROM s1 LIMIT 1);
--> ERROR 42601 at 8: subquery must return only one column
SELECT (SELECT f1 FROM s1 WHERE false);
--> f1
--> NULL
SELECT EXISTS (SELECT 1 FROM s1 WHERE false), EXISTS (SELECT FROM s1), NOT EXISTS (SELECT 1);
--> exists | exists | ?column?
--> f | t | f
SELECT f1 FROM s1 x WHERE EXISTS (SELECT 1 FROM s1 y WHERE y.f2 = x.f1 AND y.f1 <> x.f1) ORDER BY 1;
--> f1
--> 2
--> 2
--> 3
--> 3
SELECT f1 FROM s1 x WHERE NOT EXISTS (SELECT 1 FROM s1 y WHERE y.f2 = x.f1 AND y.f1 <> x.f1) ORDER BY 1;
--> f1
--> 1
--> 1
--> 6
--> 8
SELECT f1 FROM s1 WHERE f1 > ALL (SELECT f2 FROM s1 WHERE f2 < 3) ORDER BY 1;
--> f1
--> 3
--> 3
--> 6
--> 8
SELECT f1 FROM s1 WHERE f1 > ANY (SELECT f2 FROM s1) ORDER BY 1;
--> f1
--> 2
--> 2
--> 3
--> 3
--> 6
--> 8
SELECT f1 FROM s1 WHERE f1 <> ALL (SELECT f2 FROM s1) ORDER BY 1;
--> f1
--> 6
--> 8
SELECT f1 FROM s1 WHERE f1 = SOME (SELECT 'x');
--> ERROR 42883 at 28: operator does not exist: integer = text
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT 1 > ALL (SELECT 1 WHERE false), 1 > ANY (SELECT 1 WHERE false), 1 > ALL (SELECT NULL::int);
--> ?column? | ?column? | ?column?
--> t | f | NULL
SELECT 1 IN (SELECT 1, 2);
--> ERROR 42601 at 10: subquery has too many columns
SELECT (1, 2) IN (SELECT 1);
--> ERROR 42601 at 15: subquery has too few columns
SELECT 1 IN (SELECT 'a');
--> ERROR 42883 at 10: operator does not exist: integer = text
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT 1 + (SELECT 'a');
--> ERROR 42883 at 10: operator does not exist: integer + text
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT ARRAY(SELECT f1 FROM s1 ORDER BY f1), ARRAY(SELECT 1 WHERE false);
--> array | array
--> {1,1,2,2,3,3,6,8} | {}
SELECT ARRAY(SELECT f1, f2 FROM s1);
--> ERROR 42601 at 8: subquery must return only one column
SELECT x.f1, l.m FROM s1 x, LATERAL (SELECT count(*) m FROM s1 y WHERE y.f1 = x.f1) l ORDER BY 1, 2;
--> f1 | m
--> 1 | 2
--> 1 | 2
--> 2 | 2
--> 2 | 2
--> 3 | 2
--> 3 | 2
--> 6 | 1
--> 8 | 1
SELECT x.f1, l.f2 FROM s1 x LEFT JOIN LATERAL (SELECT f2 FROM s1 y WHERE y.f1 = x.f1 + 5 LIMIT 1) l ON true ORDER BY 1, 2;
--> f1 | f2
--> 1 | 7
--> 1 | 7
--> 2 | NULL
--> 2 | NULL
--> 3 | 9
--> 3 | 9
--> 6 | NULL
--> 8 | NULL
SELECT * FROM s1 x, (SELECT x.f1) y;
--> ERROR 42P01 at 29: invalid reference to FROM-clause entry for table "x"
--> DETAIL: There is an entry for table "x", but it cannot be referenced from this part of the query.
--> HINT: To reference that table, you must mark this subquery with LATERAL.
SELECT * FROM s1 x RIGHT JOIN LATERAL (SELECT x.f1) y ON true;
--> ERROR 42P10 at 47: invalid reference to FROM-clause entry for table "x"
--> DETAIL: The combining JOIN type must be INNER or LEFT for a LATERAL reference.
SELECT (SELECT sum(x.f1) FROM s1 y LIMIT 1) FROM s1 x;
--> sum
--> 26
SELECT (SELECT count(x.f1) FROM s1 y WHERE y.f1 = 6) FROM s1 x;
--> count
--> 8
SELECT (SELECT max((SELECT i.f2 FROM s1 i WHERE i.f2 = o.f1 LIMIT 1)) FROM s1 o);
--> max
--> 3
SELECT f1, (SELECT sum(y.f1 + x.f1) FROM s1 y) FROM s1 x ORDER BY 1, 2;
--> f1 | sum
--> 1 | 34
--> 1 | 34
--> 2 | 42
--> 2 | 42
--> 3 | 50
--> 3 | 50
--> 6 | 74
--> 8 | 90
SELECT f1 FROM s1 x GROUP BY f1 HAVING count(*) > (SELECT count(*) FROM s1 y WHERE y.f1 = x.f1 AND y.f2 > 2) ORDER BY 1;
--> f1
--> 1
--> 2
SELECT f1, (SELECT x.f2) FROM s1 x GROUP BY f1;
--> ERROR 42803 at 20: subquery uses ungrouped column "x.f2" from outer query
SELECT f1, (SELECT max(y.f2) FROM s1 y WHERE y.f1 = x.f1) FROM s1 x GROUP BY f1 ORDER BY f1;
--> f1 | max
--> 1 | 2
--> 2 | 3
--> 3 | 4
--> 6 | 7
--> 8 | 9
SELECT * FROM (SELECT f1, count(*) n FROM s1 GROUP BY f1) q WHERE n > 1 ORDER BY 1;
--> f1 | n
--> 1 | 2
--> 2 | 2
--> 3 | 2
SELECT count(*) FROM (SELECT DISTINCT f1 FROM s1) q;
--> count
--> 5
SELECT * FROM s1 WHERE f1 = (SELECT 1 UNION SELECT 1) ORDER BY f2;
--> f1 | f2 | f3
--> 1 | 1 | 1
--> 1 | 2 | 3
SELECT (SELECT (SELECT (SELECT 1)));
--> ?column?
--> 1
SELECT CASE WHEN EXISTS (SELECT 1 FROM s1 WHERE f1 = 99) THEN 'y' ELSE (SELECT 'n') END;
--> ?column?
--> n
SELECT f1 FROM s1 ORDER BY (SELECT -f1), f2;
--> f1
--> 8
--> 6
--> 3
--> 3
--> 2
--> 2
--> 1
--> 1
UPDATE s1 SET f3 = (SELECT count(*) FROM s1 y WHERE y.f1 = s1.f1);
--> UPDATE 8
UPDATE s1 SET (f2, f3) = (SELECT 10, 20) WHERE f1 = 1;
--> UPDATE 2
UPDATE s1 SET (f2, f3) = (SELECT 10) WHERE f1 = 1;
--> ERROR 42601 at 26: number of columns does not match number of values
UPDATE s1 SET (f2, f3) = (1, 2, 3);
--> ERROR 42601 at 26: number of columns does not match number of values
DELETE FROM s1 WHERE f1 IN (SELECT f1 FROM s1 GROUP BY f1 HAVING count(*) = 1);
--> DELETE 2
SELECT * FROM s1 ORDER BY 1, 2, 3;
--> f1 | f2 | f3
--> 1 | 10 | 20
--> 1 | 10 | 20
--> 2 | 2 | 2
--> 2 | 3 | 2
--> 3 | 3 | 2
--> 3 | 4 | 2
SELECT f1 FROM s1 WHERE (SELECT f1 > 2) ORDER BY 1;
--> f1
--> 3
--> 3
SELECT (SELECT s1 FROM s1 ORDER BY f1, f2 LIMIT 1);
--> s1
--> (1,10,20)
SELECT (SELECT max(f1) FROM s1) + (SELECT min(f1) FROM s1) AS s;
--> s
--> 4
SELECT avg((SELECT f1)) FROM s1;
--> avg
--> 2.0000000000000000
SELECT sum(f1) FROM s1 WHERE f1 < (SELECT avg(f1) FROM s1);
--> sum
--> 2
SELECT * FROM s1 a WHERE f2 = (SELECT max(f2) FROM s1 b WHERE b.f1 = a.f1) ORDER BY 1, 2, 3;
--> f1 | f2 | f3
--> 1 | 10 | 20
--> 1 | 10 | 20
--> 2 | 3 | 2
--> 3 | 4 | 2
SELECT x FROM (SELECT generate_series(1, 3) x) q WHERE x > 1;
--> x
--> 2
--> 3
SELECT a.f1 FROM s1 a WHERE a.f1 NOT IN (SELECT b.f1 FROM s1 b WHERE b.f2 > a.f2) ORDER BY 1;
--> f1
--> 1
--> 1
--> 2
--> 3

-- Subqueries in GROUP BY, DISTINCT and ORDER BY are matched by their text.
CREATE TABLE publisher (id int PRIMARY KEY, name text, n int);
--> CREATE TABLE
CREATE TABLE book (id int PRIMARY KEY, publisher int, title text);
--> CREATE TABLE
INSERT INTO publisher VALUES (1, 'a', 1), (2, 'b', 2), (3, 'a', 3);
--> INSERT 0 3
INSERT INTO book VALUES (1, 1, 'x'), (2, 1, 'y'), (3, 2, 'x'), (4, NULL, 'z');
--> INSERT 0 4
SELECT DISTINCT id, (SELECT max(b.title) FROM book b WHERE b.publisher = p.id AND b.title LIKE 'x%') AS m FROM publisher p
  ORDER BY (SELECT max(b.title) FROM book b WHERE b.publisher = p.id AND b.title LIKE 'x%') NULLS FIRST, id;
--> id | m
--> 3 | NULL
--> 1 | x
--> 2 | x
SELECT DISTINCT id FROM publisher p ORDER BY (SELECT max(b.title) FROM book b WHERE b.publisher = p.id);
--> ERROR 42P10 at 46: for SELECT DISTINCT, ORDER BY expressions must appear in select list
SELECT (SELECT count(*) FROM publisher u WHERE u.name = p.name) AS c, count(*) FROM publisher p
  GROUP BY (SELECT count(*) FROM publisher u WHERE u.name = p.name) ORDER BY 1;
--> c | count
--> 1 | 1
--> 2 | 2
SELECT (SELECT count(*) FROM publisher u WHERE u.name = p.name) AS c, count(*) FROM publisher p
  GROUP BY (SELECT count(*) FROM publisher u WHERE u.n = p.n) ORDER BY 1;
--> ERROR 42803 at 57: subquery uses ungrouped column "p.name" from outer query
SELECT (SELECT count(*) FROM publisher u WHERE u.name = 'a' OR u.id = p.id) AS c, count(*) FROM publisher p
  GROUP BY (SELECT count(*) FROM publisher u WHERE u.name = 'b' OR u.id = p.id) ORDER BY 1;
--> ERROR 42803 at 71: subquery uses ungrouped column "p.id" from outer query
SELECT (SELECT count(*) FROM publisher u WHERE u.name = 'a' OR u.id = p.id) + 1 AS c, count(*) FROM publisher p
  GROUP BY (SELECT count(*) FROM publisher u WHERE u.name = 'a' OR u.id = p.id) ORDER BY 1;
--> c | count
--> 3 | 2
--> 4 | 1
SELECT exists(SELECT 1 FROM book WHERE publisher = p.id), count(*) FROM publisher p
  GROUP BY exists(SELECT 1 FROM book WHERE publisher = p.id) HAVING exists(SELECT 1 FROM book WHERE publisher = p.id);
--> exists | count
--> t | 2
SELECT p.id IN (SELECT publisher FROM book), count(*) FROM publisher p GROUP BY p.id IN (SELECT publisher FROM book) ORDER BY 1;
--> ?column? | count
--> t | 2
--> NULL | 1
-- Dependencies of a column default.
CREATE TABLE numbered (id serial PRIMARY KEY, n int DEFAULT 3);
--> CREATE TABLE
CREATE VIEW of_numbered AS SELECT id FROM numbered;
--> CREATE VIEW
SELECT pg_get_serial_sequence('numbered', 'id'), pg_get_serial_sequence('numbered', 'n'), pg_get_serial_sequence('of_numbered', 'id');
--> pg_get_serial_sequence | pg_get_serial_sequence | pg_get_serial_sequence
--> public.numbered_id_seq | NULL | NULL
SELECT pg_get_serial_sequence('nothing', 'id');
--> ERROR 42P01: relation "nothing" does not exist
SELECT s.relname, a.attname, d.deptype FROM pg_depend d JOIN pg_class s ON s.oid = d.refobjid JOIN pg_attrdef f ON f.oid = d.objid
  JOIN pg_attribute a ON a.attrelid = f.adrelid AND a.attnum = f.adnum
  WHERE d.classid = 'pg_attrdef'::regclass AND d.refclassid = 'pg_class'::regclass AND f.adrelid = 'numbered'::regclass ORDER BY 1, 2, 3;
--> relname | attname | deptype
--> numbered | id | a
--> numbered | n | a
--> numbered_id_seq | id | n
-- Constants of any type are matched in GROUP BY.
CREATE TABLE documents (id int, body jsonb, tags text[]);
--> CREATE TABLE
INSERT INTO documents VALUES (1, '{"d": [1]}', '{a}'), (2, '{"d": [1, 2]}', '{a,b}'), (3, '{}', NULL);
--> INSERT 0 3
SELECT body #> ARRAY['d', '0'] AS k, count(*) FROM documents GROUP BY body #> ARRAY['d', '0'] ORDER BY 1;
--> k | count
--> 1 | 2
--> NULL | 1
SELECT tags || '{c}'::text[], count(*) FROM documents GROUP BY tags || '{c}'::text[] ORDER BY 1;
--> ?column? | count
--> {a,b,c} | 1
--> {a,c} | 1
--> {c} | 1
SELECT body || '{"x": 1}'::jsonb, count(*) FROM documents GROUP BY body || '{"x": 1}'::jsonb ORDER BY 1;
--> ?column? | count
--> {"x": 1} | 1
--> {"d": [1], "x": 1} | 1
--> {"d": [1, 2], "x": 1} | 1
-- Defaults are displayed as they were written.
CREATE TABLE defaults (a numeric(10,2) DEFAULT '0', b numeric(10,2) DEFAULT 0, c numeric DEFAULT 1.5, d varchar(5) DEFAULT 'x', e int DEFAULT '5', f float DEFAULT 1,
  g date DEFAULT '2020-01-01', h int[] DEFAULT '{}', i boolean DEFAULT 'true', j numeric(5,1) DEFAULT '1.25', k bigint DEFAULT 0, l smallint DEFAULT 3, m char(4) DEFAULT 'ab', n timestamp(0) DEFAULT '2020-01-01 10:00:00.7');
--> CREATE TABLE
SELECT column_name, column_default FROM information_schema.columns WHERE table_name = 'defaults' ORDER BY ordinal_position;
--> column_name | column_default
--> a | '0'::numeric
--> b | 0
--> c | 1.5
--> d | 'x'::character varying
--> e | 5
--> f | 1
--> g | '2020-01-01'::date
--> h | '{}'::integer[]
--> i | true
--> j | 1.25
--> k | 0
--> l | 3
--> m | 'ab'::bpchar
--> n | '2020-01-01 10:00:00.7'::timestamp without time zone
INSERT INTO defaults DEFAULT VALUES;
--> INSERT 0 1
SELECT * FROM defaults;
--> a | b | c | d | e | f | g | h | i | j | k | l | m | n
--> 0.00 | 0.00 | 1.5 | x | 5 | 1 | 2020-01-01 | {} | t | 1.3 | 0 | 3 | "ab  " | 2020-01-01 10:00:01
-- An explicit collation on the left of ANY overrides that of the subquery.
CREATE TABLE spellings (s text COLLATE "POSIX");
--> CREATE TABLE
INSERT INTO spellings VALUES ('a');
--> INSERT 0 1
SELECT s COLLATE "C" IN (SELECT s FROM spellings) AS equal, s COLLATE "C" > ANY (TABLE spellings) AS greater
FROM spellings;
--> equal | greater
--> t | f
