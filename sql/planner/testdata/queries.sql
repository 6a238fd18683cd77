CREATE TABLE e (id int PRIMARY KEY, name text, boss int, dept text, pay numeric(8,2));
--> CREATE TABLE
INSERT INTO e VALUES (1, 'ann', NULL, 'a', 100), (2, 'ben', 1, 'a', 80.5), (3, 'cat', 1, 'b', 70), (4, 'dan', 2, 'b', NULL), (5, 'eve', 3, NULL, 60);
--> INSERT 0 5
SELECT * FROM e WHERE pay > 65 ORDER BY pay DESC;
--> id | name | boss | dept | pay
--> 1 | ann | NULL | a | 100.00
--> 2 | ben | 1 | a | 80.50
--> 3 | cat | 1 | b | 70.00
SELECT * FROM e ORDER BY pay NULLS FIRST, id;
--> id | name | boss | dept | pay
--> 4 | dan | 2 | b | NULL
--> 5 | eve | 3 | NULL | 60.00
--> 3 | cat | 1 | b | 70.00
--> 2 | ben | 1 | a | 80.50
--> 1 | ann | NULL | a | 100.00
SELECT * FROM e ORDER BY dept, pay DESC;
--> id | name | boss | dept | pay
--> 1 | ann | NULL | a | 100.00
--> 2 | ben | 1 | a | 80.50
--> 4 | dan | 2 | b | NULL
--> 3 | cat | 1 | b | 70.00
--> 5 | eve | 3 | NULL | 60.00
SELECT name, CASE WHEN pay > 75 THEN 'high' WHEN pay IS NULL THEN 'none' ELSE 'low' END FROM e ORDER BY 1;
--> name | case
--> ann | high
--> ben | high
--> cat | low
--> dan | none
--> eve | low
SELECT e.name, b.name AS boss FROM e LEFT JOIN e b ON e.boss = b.id ORDER BY e.id;
--> name | boss
--> ann | NULL
--> ben | ann
--> cat | ann
--> dan | ben
--> eve | cat
SELECT e.name, b.name AS boss FROM e RIGHT JOIN e b ON e.boss = b.id ORDER BY b.id, e.id;
--> name | boss
--> ben | ann
--> cat | ann
--> dan | ben
--> eve | cat
--> NULL | dan
--> NULL | eve
SELECT e.name, b.name AS boss FROM e FULL JOIN e b ON e.boss = b.id ORDER BY e.id NULLS LAST, b.id;
--> name | boss
--> ann | NULL
--> ben | ann
--> cat | ann
--> dan | ben
--> eve | cat
--> NULL | dan
--> NULL | eve
SELECT count(*) FROM e CROSS JOIN e f;
--> count
--> 25
SELECT dept, count(*), sum(pay), avg(pay) FROM e GROUP BY dept ORDER BY dept;
--> dept | count | sum | avg
--> a | 2 | 180.50 | 90.2500000000000000
--> b | 2 | 70.00 | 70.0000000000000000
--> NULL | 1 | 60.00 | 60.0000000000000000
SELECT count(DISTINCT dept), count(dept), count(*) FROM e;
--> count | count | count
--> 2 | 4 | 5
SELECT sum(pay) FILTER (WHERE dept = 'a') FROM e;
--> sum
--> 180.50
SELECT string_agg(name, ',' ORDER BY name DESC) FROM e;
--> string_agg
--> eve,dan,cat,ben,ann
SELECT DISTINCT dept FROM e ORDER BY dept;
--> dept
--> a
--> b
--> NULL
SELECT DISTINCT ON (dept) dept, name FROM e ORDER BY dept, pay DESC NULLS LAST;
--> dept | name
--> a | ann
--> b | cat
--> NULL | eve
SELECT name FROM e WHERE id IN (SELECT boss FROM e) ORDER BY name;
--> name
--> ann
--> ben
--> cat
SELECT name FROM e WHERE id NOT IN (SELECT boss FROM e) ORDER BY name;
--> name
SELECT name FROM e WHERE EXISTS (SELECT 1 FROM e f WHERE f.boss = e.id) ORDER BY name;
--> name
--> ann
--> ben
--> cat
SELECT name, (SELECT count(*) FROM e f WHERE f.boss = e.id) AS reports FROM e ORDER BY id;
--> name | reports
--> ann | 2
--> ben | 1
--> cat | 1
--> dan | 0
--> eve | 0
SELECT name, (SELECT f.name FROM e f WHERE f.boss = e.id) FROM e;
--> ERROR 21000: more than one row returned by a subquery used as an expression
SELECT name FROM e WHERE pay = (SELECT max(pay) FROM e f WHERE f.dept = e.dept) ORDER BY 1;
--> name
--> ann
--> cat
SELECT name FROM e WHERE pay > ALL (SELECT pay FROM e WHERE dept = 'b') ORDER BY 1;
--> name
SELECT name FROM e WHERE pay > ANY (SELECT pay FROM e WHERE dept = 'a') ORDER BY 1;
--> name
--> ann
SELECT 1 UNION SELECT 2 UNION SELECT 1 ORDER BY 1;
--> ?column?
--> 1
--> 2
SELECT 1 UNION ALL SELECT 2 UNION ALL SELECT 1 ORDER BY 1;
--> ?column?
--> 1
--> 1
--> 2
SELECT dept FROM e EXCEPT SELECT 'a' ORDER BY 1;
--> dept
--> b
--> NULL
SELECT dept FROM e INTERSECT SELECT 'a';
--> dept
--> a
WITH RECURSIVE chain(id, name, depth) AS (SELECT id, name, 0 FROM e WHERE boss IS NULL UNION ALL SELECT e.id, e.name, depth + 1 FROM e JOIN chain ON e.boss = chain.id) SELECT * FROM chain ORDER BY depth, id;
--> id | name | depth
--> 1 | ann | 0
--> 2 | ben | 1
--> 3 | cat | 1
--> 4 | dan | 2
--> 5 | eve | 2
WITH RECURSIVE n(i) AS (VALUES (1) UNION ALL SELECT i + 1 FROM n WHERE i < 5) SELECT sum(i), count(*) FROM n;
--> sum | count
--> 15 | 5
WITH x AS (SELECT dept, avg(pay) AS mean FROM e GROUP BY dept) SELECT e.name FROM e JOIN x USING (dept) WHERE e.pay > x.mean ORDER BY 1;
--> name
--> ann
SELECT * FROM generate_series(1, 3) AS g(i), LATERAL (SELECT i * 10 AS ten) l;
--> i | ten
--> 1 | 10
--> 2 | 20
--> 3 | 30
SELECT generate_series(1, 3), 'x';
--> generate_series | ?column?
--> 1 | x
--> 2 | x
--> 3 | x
SELECT * FROM (VALUES (1, 'a'), (2, 'b')) AS v(n, s) ORDER BY n DESC LIMIT 1 OFFSET 1;
--> n | s
--> 1 | a
SELECT name, row_number() OVER (PARTITION BY dept ORDER BY id), rank() OVER (ORDER BY dept), sum(pay) OVER (ORDER BY id) FROM e ORDER BY id;
--> name | row_number | rank | sum
--> ann | 1 | 1 | 100.00
--> ben | 2 | 1 | 180.50
--> cat | 1 | 3 | 250.50
--> dan | 2 | 3 | 250.50
--> eve | 1 | 5 | 310.50
SELECT coalesce(NULL, 2), nullif(1, 1), greatest(1, 3, 2), least(1, NULL, 0);
--> coalesce | nullif | greatest | least
--> 2 | NULL | 3 | 0
SELECT 1 = 1 AND NULL, 1 = 1 OR NULL, NOT NULL::bool, NULL = NULL, NULL IS NULL, 1 IS DISTINCT FROM NULL;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> NULL | t | NULL | NULL | t | t
SELECT 'abc' LIKE 'a%', 'abc' LIKE '_b_', 'abc' ILIKE 'A%', 'abc' ~ '^a.c$', 'abc' NOT LIKE 'x%', 'abc' SIMILAR TO 'a(b|x)c';
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> t | t | t | t | t | t
SELECT 5 BETWEEN 1 AND 10, 5 NOT BETWEEN 1 AND 10, 5 IN (1, 5), 5 NOT IN (1, NULL);
--> ?column? | ?column? | ?column? | ?column?
--> t | f | t | NULL
SELECT 7 / 2, -7 / 2, 7 % 3, -7 % 3, 7.0 / 2, 2 ^ 10, 7 / 2.0::float8;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> 3 | -3 | 1 | -1 | 3.5000000000000000 | 1024 | 3.5
SELECT 1 / 0;
--> ERROR 22012: division by zero
SELECT 2147483647 + 1;
--> ERROR 22003: integer out of range
SELECT 'x' + 1;
--> ERROR 22P02 at 8: invalid input syntax for type integer: "x"
SELECT missing FROM e;
--> ERROR 42703 at 8: column "missing" does not exist
SELECT name FROM missing;
--> ERROR 42P01 at 18: relation "missing" does not exist
SELECT name, count(*) FROM e;
--> ERROR 42803 at 8: column "e.name" must appear in the GROUP BY clause or be used in an aggregate function
SELECT max(count(*)) FROM e;
--> ERROR 42803 at 12: aggregate function calls cannot be nested
SELECT foo(1);
--> ERROR 42883 at 8: function foo(integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT * FROM e WHERE pay;
--> ERROR 42804 at 23: argument of WHERE must be type boolean, not type numeric
SELECT id FROM e e1, e e2;
--> ERROR 42702 at 8: column reference "id" is ambiguous
SELECT 1 +;
--> ERROR 42601 at 11: syntax error at or near ";"
SELECT ARRAY[1, 2, 3], (ARRAY[1, 2, 3])[2], array_length(ARRAY[1, 2], 1);
--> array | array | array_length
--> {1,2,3} | 2 | 2
SELECT * FROM e WHERE id = ANY (ARRAY[1, 3]) ORDER BY id;
--> id | name | boss | dept | pay
--> 1 | ann | NULL | a | 100.00
--> 3 | cat | 1 | b | 70.00
SELECT ROW(1, 'a') = ROW(1, 'a'), (1, 2) < (1, 3);
--> ?column? | ?column?
--> t | t
TABLE e ORDER BY id LIMIT 2;
--> id | name | boss | dept | pay
--> 1 | ann | NULL | a | 100.00
--> 2 | ben | 1 | a | 80.50
VALUES (1, 'x'), (2, 'y');
--> column1 | column2
--> 1 | x
--> 2 | y
SELECT FROM e LIMIT 1;
-->
-->
SELECT id FROM e FETCH FIRST 2 ROWS ONLY;
--> id
--> 1
--> 2
