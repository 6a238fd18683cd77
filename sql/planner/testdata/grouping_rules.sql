-- One expression under two names makes two keys of grouping sets.
CREATE TABLE sales (id int PRIMARY KEY, region int, amount int);
--> CREATE TABLE
INSERT INTO sales VALUES (1, 10, 5), (2, 10, 7), (3, 20, 1);
--> INSERT 0 3
SELECT s::text FROM (SELECT region AS a, region AS b, sum(amount) FROM sales GROUP BY a, ROLLUP (b)) s ORDER BY 1;
--> s
--> (10,,12)
--> (10,10,12)
--> (20,,1)
--> (20,20,1)
SELECT s::text FROM (
    SELECT region AS a, region AS b, grouping(region), region + 1 FROM sales GROUP BY GROUPING SETS (a, b)
) s ORDER BY 1;
--> s
--> (,10,1,)
--> (,20,1,)
--> (10,,0,11)
--> (20,,0,21)
SELECT s::text FROM (SELECT region / 10 AS a, region / 10 AS b, count(*) FROM sales GROUP BY CUBE (a, b)) s ORDER BY 1;
--> s
--> (,,3)
--> (,1,2)
--> (,2,1)
--> (1,,2)
--> (1,1,2)
--> (2,,1)
--> (2,2,1)
SELECT region, region FROM sales GROUP BY ROLLUP (region) ORDER BY 1;
--> region | region
--> 10 | 10
--> 20 | 20
--> NULL | NULL
SELECT region AS a, region AS b FROM sales GROUP BY a, b ORDER BY 1;
--> a | b
--> 10 | 10
--> 20 | 20
-- A column must be grouped even if constants make it irrelevant.
SELECT coalesce(0, amount), count(*) FROM sales;
--> ERROR 42803 at 20: column "sales.amount" must appear in the GROUP BY clause or be used in an aggregate function
SELECT CASE WHEN true THEN 1 ELSE amount END FROM sales GROUP BY region;
--> ERROR 42803 at 35: column "sales.amount" must appear in the GROUP BY clause or be used in an aggregate function
SELECT count(*) FROM sales HAVING true OR amount > 1;
--> ERROR 42803 at 43: column "sales.amount" must appear in the GROUP BY clause or be used in an aggregate function
SELECT count(*) FROM sales ORDER BY amount + NULL;
--> ERROR 42803 at 37: column "sales.amount" must appear in the GROUP BY clause or be used in an aggregate function
SELECT coalesce(0, amount) + region FROM sales GROUP BY coalesce(0, amount) + region ORDER BY 1;
--> ?column?
--> 10
--> 20
SELECT coalesce(0, amount) + region AS key FROM sales GROUP BY key ORDER BY 1;
--> key
--> 10
--> 20
SELECT coalesce(0, amount + 1), count(*) FROM sales GROUP BY amount + 1;
--> coalesce | count
--> 0 | 1
--> 0 | 1
--> 0 | 1
SELECT coalesce(0, amount), coalesce(1, sum(region)) FROM sales GROUP BY id;
--> coalesce | coalesce
--> 0 | 1
--> 0 | 1
--> 0 | 1
SELECT sum(coalesce(1, amount)), count(*) FILTER (WHERE true OR amount > 1) FROM sales WHERE true OR region = 1;
--> sum | count
--> 3 | 3
SELECT (SELECT coalesce(0, s.amount) FROM sales s LIMIT 1), (SELECT coalesce(1, sum(amount))) FROM sales;
--> coalesce | coalesce
--> 0 | 1
-- A view that groups is not updatable, and the information schema says so.
CREATE VIEW by_region AS SELECT region FROM sales GROUP BY region;
--> CREATE VIEW
CREATE VIEW large_sales AS SELECT * FROM sales WHERE amount > 5 WITH LOCAL CHECK OPTION;
--> CREATE VIEW
SELECT table_name, right(view_definition, 1), check_option, is_updatable, is_insertable_into
FROM information_schema.views WHERE table_schema = 'public' ORDER BY 1;
--> table_name | right | check_option | is_updatable | is_insertable_into
--> by_region | ; | NONE | NO | NO
--> large_sales | ; | LOCAL | YES | YES

-- A primary key determines its table's columns if every grouping set has it.
CREATE TABLE keyed (id int PRIMARY KEY, a int, b int);
--> CREATE TABLE
INSERT INTO keyed VALUES (1, 10, 100), (2, 20, NULL);
--> INSERT 0 2
SELECT id, a, b, sum(b), grouping(a) FROM keyed GROUP BY id, ROLLUP (a) ORDER BY 1, 2;
--> id | a | b | sum | grouping
--> 1 | 10 | 100 | 100 | 0
--> 1 | NULL | 100 | 100 | 1
--> 2 | 20 | NULL | NULL | 0
--> 2 | NULL | NULL | NULL | 1
SELECT b + 1, count(*) FROM keyed GROUP BY GROUPING SETS ((id), (a, id)) HAVING b > 0 ORDER BY b;
--> ?column? | count
--> 101 | 1
--> 101 | 1
SELECT b FROM keyed GROUP BY ROLLUP (id);
--> ERROR 42803 at 8: column "keyed.b" must appear in the GROUP BY clause or be used in an aggregate function
SELECT b FROM keyed GROUP BY GROUPING SETS ((id), (a));
--> ERROR 42803 at 8: column "keyed.b" must appear in the GROUP BY clause or be used in an aggregate function

-- A key is recognized within a longer AND or OR, but under grouping sets its negation is another expression.
SELECT a BETWEEN 2 AND 3 AND count(*) > 0, count(*) = 0 OR (a = 1 OR a = 2) FROM (VALUES (2)) v(a)
GROUP BY a BETWEEN 2 AND 3, a = 1 OR a = 2;
--> ?column? | ?column?
--> t | t
SELECT a IS NULL, a IS NOT NULL FROM (VALUES (2)) v(a) GROUP BY GROUPING SETS ((a), (a IS NULL)) ORDER BY 1;
--> ?column? | ?column?
--> f | f
--> NULL | t
SELECT a IS NOT DISTINCT FROM b FROM (VALUES (2, 3)) v(a, b) GROUP BY ROLLUP (a IS DISTINCT FROM b) ORDER BY 1;
--> ?column?
--> f
--> NULL
