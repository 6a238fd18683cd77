-- SELECT and its clauses.
CREATE TABLE dept (id INT PRIMARY KEY, name VARCHAR(20) NOT NULL, city VARCHAR(20), UNIQUE KEY by_name (name))
CREATE TABLE emp (id INT PRIMARY KEY AUTO_INCREMENT, Name VARCHAR(20), dept_id INT, pay DECIMAL(8,2), age TINYINT, hired DATE, level ENUM('low', 'mid', 'high'), boss INT, KEY by_dept (dept_id), KEY by_name (Name))
INSERT INTO dept VALUES (1, 'Sales', 'Oslo'), (2, 'research', 'oslo'), (3, 'Übersee', NULL), (4, 'Empty', 'Rome')
INSERT INTO emp (Name, dept_id, pay, age, hired, level, boss) VALUES ('Ann', 1, 1000.50, 31, '2019-03-01', 'high', NULL), ('bob', 1, 800, 45, '2020-07-15', 'low', 1), ('Cid', 2, 1200, NULL, '2020-01-20', 'mid', 1), ('dora', 2, NULL, 28, NULL, 'mid', 3), ('Émile', 3, 950.25, 52, '2021-11-30', NULL, 3), ('fay', NULL, 800, 23, '2021-02-02', 'low', 5), (NULL, 1, 10, 60, '2018-12-31', 'high', 2)
SELECT * FROM emp
SELECT e.*, d.name FROM emp e «JOIN ¦ INNER JOIN ¦ LEFT JOIN ¦ RIGHT OUTER JOIN ¦ STRAIGHT_JOIN ¦ CROSS JOIN» dept d ON d.id = e.dept_id
SELECT * FROM emp «JOIN ¦ LEFT JOIN» dept USING (id)
SELECT * FROM (SELECT id AS dept_id, city FROM dept) d NATURAL «JOIN ¦ LEFT JOIN» (SELECT dept_id, age FROM emp) e
SELECT COUNT(*) FROM emp «, ¦ JOIN ¦ CROSS JOIN» dept
SELECT STRAIGHT_JOIN e.id, b.id FROM emp e, emp b WHERE e.boss = b.id
SELECT e.id, d.id, b.id FROM emp e LEFT JOIN (dept d, emp b) ON d.id = e.dept_id AND b.id = e.boss
SELECT e.id, d.id, b.id FROM emp e LEFT JOIN dept d ON d.id = e.dept_id LEFT JOIN emp b ON b.id = e.boss AND b.age > 40
SELECT id, «Name ¦ pay ¦ age ¦ hired ¦ level ¦ -age ¦ level + 0 ¦ age > 30» FROM emp ORDER BY 2 «ASC ¦ DESC», id
SELECT id FROM emp ORDER BY «Name ¦ level ¦ age IS NULL, age ¦ FIELD(level, 'mid', 'high') ¦ BINARY Name ¦ LENGTH(Name) DESC ¦ NULL», id
SELECT id FROM emp ORDER BY id LIMIT «0 ¦ 3 ¦ 2, 3 ¦ 3 OFFSET 5 ¦ 9, 1 ¦ 5, 18446744073709551615»
SELECT id FROM emp «USE ¦ FORCE ¦ IGNORE» INDEX («by_dept ¦ by_name ¦ by_dept, by_name ¦ nope») WHERE dept_id = 1
SELECT id FROM emp WHERE Name «= 'ANN' ¦ = 'emile' ¦ > 'c' ¦ LIKE 'b%' ¦ LIKE 'E%' ¦ LIKE '%A%' ¦ IN ('BOB', 'cid') ¦ BETWEEN 'a' AND 'D' ¦ = BINARY 'ann' ¦ <=> NULL ¦ REGEXP '^[a-c]' ¦ = 'ann '»
SELECT id FROM emp WHERE level «= 'MID' ¦ = 2 ¦ > 1 ¦ > 'low' ¦ IN ('low', 'x') ¦ LIKE 'h%' ¦ <> 'low'»
SELECT «COUNT ¦ SUM ¦ AVG ¦ MIN ¦ MAX ¦ BIT_OR ¦ BIT_XOR ¦ BIT_AND»(«age ¦ pay ¦ age > 30 ¦ NULL ¦ id * 1.5e0») FROM emp «WHERE id > 0 ¦ WHERE id < 0 ¦ GROUP BY dept_id»
SELECT «COUNT ¦ SUM ¦ AVG»(DISTINCT «pay ¦ dept_id») FROM emp
SELECT «COUNT ¦ MIN ¦ MAX»(«Name ¦ hired ¦ level») FROM emp
SELECT ROUND(«STD ¦ STDDEV ¦ STDDEV_POP ¦ STDDEV_SAMP ¦ VARIANCE ¦ VAR_POP ¦ VAR_SAMP»(age), 3) FROM emp GROUP BY dept_id
SELECT COUNT(DISTINCT city), COUNT(DISTINCT city, id > 2), COUNT(ALL city) FROM dept
SELECT dept_id, GROUP_CONCAT(«Name ORDER BY id ¦ Name ORDER BY Name DESC SEPARATOR '; ' ¦ DISTINCT pay ORDER BY pay ¦ id, ':', age ORDER BY age SEPARATOR '' ¦ level ORDER BY level») FROM emp GROUP BY dept_id
SELECT UPPER(city), COUNT(*) FROM dept GROUP BY «UPPER(city) ¦ 1»
SELECT COUNT(*) FROM (SELECT DISTINCT city FROM dept) x
SELECT dept_id AS d, SUM(pay) AS total FROM emp GROUP BY d HAVING «total > 1000 ¦ COUNT(*) = 2 ¦ d IS NULL ¦ total / 2 > 500 AND d ¦ MAX(age)» ORDER BY total DESC
SELECT id, age * 2 AS twice FROM emp HAVING twice > 70
SELECT dept_id, SUM(pay), COUNT(*) FROM emp WHERE dept_id IS NOT NULL GROUP BY dept_id WITH ROLLUP
SELECT dept_id, boss, MAX(age) FROM emp WHERE boss IS NOT NULL AND dept_id > 0 GROUP BY dept_id, boss WITH ROLLUP
SELECT dept_id, GROUPING(dept_id), COUNT(*) FROM emp GROUP BY dept_id WITH ROLLUP
SELECT Name, COUNT(*) FROM emp GROUP BY dept_id
SELECT Name, COUNT(*) FROM emp
SELECT d.name, COUNT(e.id) FROM dept d LEFT JOIN emp e ON e.dept_id = d.id GROUP BY d.id
SELECT dept_id, ANY_VALUE(dept_id + 1) FROM emp GROUP BY dept_id
SELECT id FROM emp WHERE COUNT(*) > 1
SELECT SUM(COUNT(*)) FROM emp
SET sql_mode = 'STRICT_TRANS_TABLES'
SELECT dept_id, dept_id + 0 * id, COUNT(*) FROM emp GROUP BY dept_id
SET sql_mode = 'STRICT_TRANS_TABLES,ANSI_QUOTES,PIPES_AS_CONCAT'
SELECT "Name" || '!' FROM emp WHERE "id" = 1
SET sql_mode = DEFAULT
SELECT "Name" || '!' FROM emp WHERE id = 1
SELECT id FROM emp e WHERE «EXISTS ¦ NOT EXISTS» (SELECT * FROM emp b WHERE b.boss = e.id)
SELECT id FROM dept WHERE id «IN ¦ NOT IN ¦ = ANY ¦ > ALL ¦ <> SOME» (SELECT dept_id FROM emp «WHERE dept_id IS NOT NULL ¦ WHERE TRUE ¦ WHERE FALSE»)
SELECT id, (SELECT COUNT(*) FROM emp WHERE dept_id = dept.id) AS n, (SELECT Name FROM emp WHERE dept_id = dept.id ORDER BY pay DESC LIMIT 1) FROM dept
SELECT (SELECT id FROM emp)
SELECT (SELECT id, age FROM emp LIMIT 1)
SELECT id FROM emp WHERE (dept_id, pay) IN (SELECT dept_id, MAX(pay) FROM emp GROUP BY dept_id)
SELECT id FROM emp WHERE pay > (SELECT AVG(pay) FROM emp)
SELECT dept_id FROM emp «UNION ¦ UNION ALL ¦ UNION DISTINCT ¦ INTERSECT ¦ EXCEPT» SELECT «id ¦ id + 0.5» FROM dept
SELECT id FROM dept UNION SELECT name FROM dept
SELECT 'a' UNION SELECT 'A' UNION SELECT 'b'
SELECT 1 UNION SELECT 1, 2
(SELECT id FROM emp ORDER BY id DESC LIMIT 2) UNION ALL (SELECT id FROM dept ORDER BY id LIMIT 1) ORDER BY id
SELECT id AS k FROM emp UNION SELECT NULL ORDER BY k «DESC ¦ ASC» LIMIT 3
SELECT 1 UNION SELECT 2 INTERSECT SELECT 3
WITH rich AS (SELECT * FROM emp WHERE pay > 900), n (c) AS (SELECT COUNT(*) FROM rich) SELECT id, c FROM rich, n
WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 5) SELECT SUM(i), COUNT(*) FROM n
WITH RECURSIVE chain AS (SELECT id, 0 AS depth, CAST(Name AS CHAR(200)) AS path FROM emp WHERE boss IS NULL UNION ALL SELECT e.id, depth + 1, CONCAT(path, '/', e.Name) FROM emp e JOIN chain c ON e.boss = c.id) SELECT * FROM chain
WITH RECURSIVE days (d) AS (SELECT DATE '2020-02-27' UNION ALL SELECT d + INTERVAL 1 DAY FROM days WHERE d < '2020-03-01') SELECT * FROM days
SELECT id, «ROW_NUMBER() ¦ NTILE(3) ¦ LAG(age) ¦ LEAD(age, 2) ¦ FIRST_VALUE(Name) ¦ LAST_VALUE(Name) ¦ NTH_VALUE(age, 2) ¦ SUM(pay) ¦ AVG(age) ¦ COUNT(*) ¦ MAX(Name)» OVER («ORDER BY id ¦ PARTITION BY dept_id ORDER BY age DESC, id») FROM emp
SELECT id, «RANK() ¦ DENSE_RANK()» OVER (ORDER BY «pay ¦ pay DESC ¦ level») FROM emp
SELECT id, ROUND(«PERCENT_RANK() ¦ CUME_DIST()» OVER (ORDER BY pay), 4) FROM emp
SELECT id, SUM(age) OVER (ORDER BY id «ROWS BETWEEN 1 PRECEDING AND 1 FOLLOWING ¦ ROWS UNBOUNDED PRECEDING ¦ RANGE BETWEEN 2 PRECEDING AND CURRENT ROW ¦ ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING») FROM emp
SELECT id, SUM(age) OVER w, MIN(age) OVER w FROM emp WINDOW w AS (PARTITION BY dept_id)
SELECT dept_id, SUM(SUM(pay)) OVER (ORDER BY dept_id) FROM emp GROUP BY dept_id
SELECT id FROM emp WHERE id < 3 «FOR UPDATE ¦ LOCK IN SHARE MODE ¦ FOR UPDATE SKIP LOCKED ¦ FOR UPDATE NOWAIT»
SELECT COUNT(*) FROM emp FOR UPDATE
SELECT DISTINCT «dept_id ¦ level ¦ pay > 900» FROM emp ORDER BY 1
SELECT DISTINCTROW dept_id FROM emp
SELECT SQL_NO_CACHE HIGH_PRIORITY id FROM dept
SELECT SQL_CALC_FOUND_ROWS id FROM dept
SELECT 1 FROM DUAL WHERE «1 ¦ 0»
SELECT `id`, NAME, emp.AGE, of_queries.emp.pay, id 'one', id AS "Two", id `th ree` FROM of_queries.emp WHERE ID = 1
SELECT /* a */ 1 + /*! 1 + */ 1 AS x # b
SELECT 1--1 AS x -- c
SELECT «nope FROM emp ¦ id FROM nope ¦ id FROM emp, dept ¦ x.id FROM emp ¦ * FROM emp, emp ¦ id FROM emp ORDER BY 9 ¦ FROM emp ¦ 'a»
SELECT YEAR(hired) y, COUNT(*), SUM(IF(age > 30, 1, 0)), SUM(age > 30) / COUNT(*) FROM emp GROUP BY y ORDER BY y
SELECT id FROM emp WHERE hired «>= '2020-01-20' ¦ BETWEEN '2020-01-01' AND '2020-12-31 23:59:59' ¦ LIKE '2020%' ¦ < '2021-11-30' - INTERVAL 1 YEAR ¦ IN ('2019-03-01', '20210202')»
SET @n = 2, @s = 'ann', @d = 1.50, @top = (SELECT MAX(age) FROM emp)
SELECT @n + 1, @S, @d * 2, @top, @unset, @unset IS NULL
SELECT id FROM emp WHERE id = @n OR Name = @s
SELECT @n := 5
PREPARE q FROM 'SELECT id FROM emp WHERE dept_id = ? AND Name <> ?'
SET @n = 1
EXECUTE q USING @n, @s
DEALLOCATE PREPARE q
EXECUTE q USING @n, @s
SELECT @@autocommit, @@session.foreign_key_checks, @@div_precision_increment
SELECT @@nope
CREATE VIEW Payroll AS SELECT d.name AS Dept, SUM(pay) / COUNT(*) AS Mean, GROUP_CONCAT(e.Name ORDER BY e.id) AS who, MAX(age) > 40 AS old FROM emp e JOIN dept d ON d.id = e.dept_id GROUP BY d.name
SELECT * FROM payroll
SELECT Dept FROM payroll WHERE «dept = 'SALES' ¦ old ¦ mean > '700' ¦ who LIKE '%CID%'»
CREATE VIEW young (id, years) AS SELECT id, age FROM emp WHERE age < 30 WITH CHECK OPTION
UPDATE young SET years = years + 1
UPDATE young SET years = 50
CREATE OR REPLACE VIEW young AS SELECT Name, age DIV 10 AS decade, IFNULL(level, 'none') AS level, DATE_FORMAT(hired, '%Y') AS y, age / 0 AS z FROM emp WHERE age < 40 ORDER BY age LIMIT 2
SELECT * FROM young
CREATE VIEW young AS SELECT 1
DROP VIEW young, payroll
DROP VIEW IF EXISTS young
CREATE FUNCTION gross(net DECIMAL(8,2), percent INT) RETURNS DECIMAL(8,2) DETERMINISTIC RETURN net * (1 + percent / 100)
SELECT id, gross(pay, 19) FROM emp
DROP FUNCTION gross
