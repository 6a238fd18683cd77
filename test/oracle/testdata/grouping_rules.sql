-- One expression under two names makes two keys of grouping sets.
CREATE TABLE sales (id int PRIMARY KEY, region int, amount int);
INSERT INTO sales VALUES (1, 10, 5), (2, 10, 7), (3, 20, 1);
SELECT s::text FROM (SELECT region AS a, region AS b, sum(amount) FROM sales GROUP BY a, ROLLUP (b)) s ORDER BY 1;
SELECT s::text FROM (
    SELECT region AS a, region AS b, grouping(region), region + 1 FROM sales GROUP BY GROUPING SETS (a, b)
) s ORDER BY 1;
SELECT s::text FROM (SELECT region / 10 AS a, region / 10 AS b, count(*) FROM sales GROUP BY CUBE (a, b)) s ORDER BY 1;
SELECT region, region FROM sales GROUP BY ROLLUP (region) ORDER BY 1;
SELECT region AS a, region AS b FROM sales GROUP BY a, b ORDER BY 1;
