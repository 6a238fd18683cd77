-- Combinations of features.
CREATE TABLE c (id INT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20) NOT NULL UNIQUE, n INT NOT NULL DEFAULT 0)
INSERT INTO c (name) VALUES «('a') ¦ ('A') ¦ ('b')»
INSERT IGNORE INTO c (name) VALUES ('b')
SELECT LAST_INSERT_ID(), ROW_COUNT()
INSERT INTO c (name) VALUES ('a') ON DUPLICATE KEY UPDATE n = n + 1
SELECT ROW_COUNT()
REPLACE INTO c (name) VALUES ('b')
SELECT LAST_INSERT_ID(), ROW_COUNT()
BEGIN
INSERT INTO c (name) VALUES ('gone')
ROLLBACK
INSERT INTO c (name) VALUES ('d')
UPDATE c SET id = 50 WHERE name = 'd'
INSERT INTO c (name) VALUES ('e')
INSERT INTO c (name) SELECT CONCAT(name, name) FROM c WHERE name = 'a'
SELECT * FROM c
SELECT LAST_INSERT_ID(7), LAST_INSERT_ID() > 0
INSERT INTO c (id, name) VALUES («-1, 'f' ¦ '60', 'f' ¦ 4294967296, 'g' ¦ 61.5, 'g'»)
INSERT INTO c (n) VALUES (1)
INSERT INTO c VALUES (70, DEFAULT, 1)
SELECT id - «1 ¦ 100 ¦ 0.5 ¦ '100'», 1 FROM c WHERE id = 1
SELECT «CAST(0 AS UNSIGNED) - 1 ¦ CAST(1 AS UNSIGNED) * -1 ¦ CAST(5 AS UNSIGNED) + -2 ¦ 18446744073709551615 + 1 ¦ ~0 - 1 ¦ -CAST(1 AS UNSIGNED) ¦ CAST(1 AS UNSIGNED) - 0.5 - 1 ¦ CAST(CAST(1 AS UNSIGNED) AS SIGNED) - 2» AS x
SET sql_mode = 'STRICT_TRANS_TABLES,NO_UNSIGNED_SUBTRACTION'
SELECT id - 100 FROM c WHERE id = 1
SET sql_mode = DEFAULT
CREATE TABLE k (id INT PRIMARY KEY, c INT UNSIGNED, v INT CHECK (v > 0), FOREIGN KEY (c) REFERENCES c (id))
INSERT IGNORE INTO k VALUES (1, 1, 1), (2, 999, 1), (3, 1, -1), (4, NULL, 4), (1, 1, 1)
SELECT @@warning_count
INSERT IGNORE INTO k VALUES (1, 1, 1) ON DUPLICATE KEY UPDATE v = 2
SELECT * FROM k
CREATE TABLE tree (id INT PRIMARY KEY, up INT, FOREIGN KEY (up) REFERENCES tree (id) ON DELETE CASCADE)
INSERT IGNORE INTO tree VALUES (1, NULL), (2, 1), (3, 3), (4, 9), (5, 2)
DELETE FROM tree WHERE id = 2
SELECT * FROM tree
CREATE TABLE g (p DECIMAL(6,2), q INT, net DECIMAL(8,1) AS (p * q), gross DECIMAL(8,2) AS (net * 1.2) STORED, j JSON, who VARCHAR(9) AS (JSON_UNQUOTE(JSON_EXTRACT(j, '$.n'))), d DATE, y INT AS (YEAR(d)), KEY (who))
INSERT INTO g (p, q, j, d) VALUES (1.55, 3, '{"n": "Ann"}', '2020-05-06')
SELECT net, gross, who, y FROM g WHERE who = 'ann'
CREATE TABLE w (id INT PRIMARY KEY, s VARCHAR(10), t TEXT, n INT, f FLOAT, d DATE, ti TIME, b BIT(1), y YEAR, bl VARBINARY(9))
INSERT INTO w VALUES (1, 'b', 'B', 10, 1.1, '2020-01-31', '10:00:00', 1, 2020, 'b'), (2, 'B', 'a', 9, 2.5, '2019-12-31', '23:30:00', 0, 1999, 'B'), (3, 'á', '10', NULL, NULL, NULL, NULL, NULL, NULL, NULL), (4, '9', '9', 9, -0.5, '2020-01-31', '-01:00:00', 1, 2020, '9'), (5, '10', NULL, 0, 0, '2024-02-29', '00:00:01', 0, 2155, '10')
SELECT COUNT(DISTINCT «s ¦ t ¦ bl ¦ BINARY s ¦ LOWER(s) ¦ s + 0 ¦ b ¦ CONCAT(s, '')») FROM w
SELECT COUNT(*) FROM w a JOIN w b ON «a.s = b.t ¦ a.s = b.n ¦ a.s = b.bl ¦ a.n <=> b.n ¦ a.d = b.d + INTERVAL 1 MONTH ¦ YEAR(a.d) = b.y ¦ a.s LIKE b.t ¦ a.b ¦ FIND_IN_SET(a.id, b.n) ¦ a.f = b.f ¦ a.s > b.t»
SELECT id FROM w WHERE s «IN ¦ NOT IN» (SELECT «t ¦ n ¦ UPPER(t) ¦ 'A'» FROM w WHERE id < 3)
SELECT id FROM w ORDER BY «s ¦ s + 0 ¦ bl ¦ ti ¦ b ¦ y DESC ¦ CAST(t AS UNSIGNED) ¦ s COLLATE utf8mb4_bin ¦ ISNULL(n), n ¦ -n DESC ¦ d DESC ¦ id % 2, f», id
SELECT «SUM ¦ AVG ¦ MAX ¦ MIN»(«y ¦ b + 0 ¦ n / 3 ¦ n * 1.5 ¦ n DIV 2 ¦ LENGTH(s) ¦ TIME_TO_SEC(ti)») FROM w
SELECT «SUM ¦ AVG»(«s ¦ d ¦ b») FROM w
SELECT id, f = 1.1, f > 1, ROUND(f, 1), ROUND(f * 2, 2), CONCAT(f), CEIL(f) FROM w
SELECT id, «COALESCE(n, s) ¦ IFNULL(d, 'none') ¦ IF(n > 9, d, s) ¦ COALESCE(n, 0.5) ¦ CASE WHEN n THEN n / 4 ELSE 0 END ¦ GREATEST(n, 9.5) ¦ LEAST(d, '2020-01-01') ¦ NULLIF(s, 'b') ¦ COALESCE(ti, '12:00:00') ¦ CASE s WHEN 'B' THEN 1 WHEN 'A' THEN 2 END ¦ IFNULL(y, 0) ¦ IFNULL(n, '') = ''» FROM w
SELECT id, «d + INTERVAL n DAY ¦ d - INTERVAL 1 HOUR ¦ ti + INTERVAL 1 HOUR ¦ TIMESTAMP(d, ti) ¦ DATEDIFF(d, '2020-01-01') ¦ LEFT(d, 7) ¦ d BETWEEN 20200101 AND 20201231 ¦ ADDTIME(ti, ti) ¦ HOUR(ti) ¦ TIME_FORMAT(ti, '%H:%i') ¦ y = 20 ¦ y = '2020' ¦ ti BETWEEN '09:00' AND '11:00' ¦ UNIX_TIMESTAMP(d) ¦ d = '2020-01-31 00:00:00' ¦ WEEK(d, 3) ¦ LAST_DAY(d) - INTERVAL 1 MONTH + INTERVAL 1 DAY» FROM w
SELECT id, «LPAD(n, 3, 0) ¦ REPLACE(d, '-', '') ¦ CONCAT_WS('-', s, n, d) ¦ HEX(b) ¦ UPPER(bl) ¦ s REGEXP '^[0-9]+$' ¦ INSTR(s, 'b') ¦ INSTR(bl, 'b') ¦ STRCMP(s, t) ¦ FIELD(s, 'A', 'B') ¦ SUBSTRING(n, 2) ¦ FORMAT(n * 1000.5, 1) ¦ n LIKE '1%' ¦ TRIM(LEADING '1' FROM t) ¦ ELT(id, 'x', s) ¦ MD5(n)» FROM w
SELECT «s ¦ n ¦ d ¦ f ¦ NULL» FROM w WHERE id = 1 UNION ALL SELECT «s ¦ n ¦ d ¦ 1.25» FROM w WHERE id = 2
SELECT x, COUNT(*) FROM (SELECT n > 9 AS x FROM w) q GROUP BY x HAVING x IS NOT NULL
SELECT n, COUNT(*) c FROM w GROUP BY n «ORDER BY c DESC, n ¦ HAVING c > 1 ¦ ORDER BY COUNT(*), MIN(id) ¦ ORDER BY n DESC LIMIT 1, 2»
SELECT n + 1 AS n FROM w WHERE n > 0 ORDER BY «n ¦ w.n DESC ¦ -n»
SELECT IFNULL(y, 'all') AS g, SUM(n) FROM w WHERE y > 0 GROUP BY y WITH ROLLUP
SELECT y, SUM(n) FROM w WHERE y > 0 GROUP BY y WITH ROLLUP «HAVING SUM(n) > 9 ¦ LIMIT 2 ¦ HAVING y IS NULL»
SELECT COUNT(*) FROM w «HAVING COUNT(*) > 1 ¦ WHERE 0 GROUP BY n ¦ LIMIT 0 ¦ ORDER BY 1»
SELECT EXISTS (SELECT 1 FROM w WHERE n = 9), NOT EXISTS (SELECT 1), (SELECT n FROM w WHERE 0) IS NULL, 9 IN (SELECT n FROM w), 8 IN (SELECT n FROM w), (SELECT MAX(n) FROM w) / 4
SELECT id, (SELECT COUNT(*) FROM w i WHERE i.n < o.n) + 1 AS place FROM w o HAVING place < 3
SELECT id, n / SUM(n) OVER () * 100 AS share, n - LAG(n, 1) OVER (ORDER BY id) FROM w
SELECT * FROM (SELECT id, ROW_NUMBER() OVER (PARTITION BY s ORDER BY id DESC) rn FROM w) x WHERE rn = 1
SELECT id, SUM(n) OVER (ORDER BY n «DESC ¦ ASC» RANGE BETWEEN 1 PRECEDING AND CURRENT ROW) FROM w
SELECT DISTINCT n FROM w ORDER BY «n + 1 ¦ n DESC»
SELECT w.id, k.id FROM w, c JOIN k ON k.c = c.id WHERE w.id = k.v
SELECT a.id, b.id FROM w a LEFT JOIN (w b JOIN k ON k.id = b.id) ON a.id = b.id + 1
SELECT a.id, b.id, k.id FROM w a JOIN w b RIGHT JOIN k ON k.id = b.id WHERE a.id = 1
SELECT 1 AS a, 2 AS a, 'x' AS `ORDER`, w.* FROM w WHERE id = 3
SELECT 1e3, .5, 5., 1.e1, 00012, -0, +1, - - 1, 1.50, 123456789012345678901234567890, NULL, ''
UPDATE w SET «s = n, n = s + 1 WHERE id = 1 ¦ d = d + INTERVAL 1 YEAR ¦ b = NOT b ¦ n = n / 2 ¦ f = f * 2, t = f ¦ ti = SEC_TO_TIME(n * 100) ¦ y = YEAR(d) ¦ d = '2020-02-03 00:00:00' WHERE id = 3 ¦ n = id > 2 WHERE n IS NULL ¦ s = d WHERE id = 4 ¦ bl = s ¦ n = (SELECT MAX(v) FROM k WHERE k.id = w.id) WHERE id = 4»
SELECT * FROM w
UPDATE w a, w b SET a.n = b.n + 100 WHERE a.id = 1 AND b.id = 2
UPDATE w JOIN k USING (id) SET n = v, v = v + 1 WHERE id = 4
DELETE w.* FROM w JOIN k USING (id) WHERE v = 2
DELETE FROM w WHERE id IN (SELECT id FROM (SELECT MAX(id) id FROM w) m)
INSERT INTO w (id, s) (SELECT 10, 'p') 
INSERT INTO w (id, n) SELECT k.id, v FROM k ON DUPLICATE KEY UPDATE n = k.v * 2
INSERT INTO w (id, n) VALUES (10, 5) ON DUPLICATE KEY UPDATE n = IF(VALUES(n) > IFNULL(n, 0), VALUES(n), n), s = CONCAT(s, n)
SELECT id, s, n FROM w
CREATE VIEW v1 AS SELECT id, s, n / 2 AS half, n DIV 2 AS whole, s = 'P5' AS p, CASE WHEN n > 5 THEN 'big' ELSE 'small' END AS size, d + INTERVAL 1 DAY AS next, ROUND(f, 1) AS f, GREATEST(n, 3) AS g, n <=> NULL AS no, s LIKE 'b%' AS b, s IN ('B', 'x') AS i, -n AS m, COALESCE(n, 1.5) AS c, CAST(n AS CHAR) AS t FROM w
SELECT * FROM v1
SELECT id FROM v1 WHERE size = 'BIG'
CREATE VIEW v2 AS SELECT s FROM w UNION SELECT 'B' UNION SELECT n FROM w
SELECT COUNT(*) FROM v2
CREATE VIEW v3 AS SELECT y, COUNT(*) AS c, AVG(n) AS a, STD(n) > 0 AS s FROM w GROUP BY y WITH ROLLUP
SELECT * FROM v3
CREATE VIEW v4 AS WITH x AS (SELECT id, RANK() OVER (ORDER BY n DESC) r FROM w) SELECT x.*, (SELECT COUNT(*) FROM k WHERE k.id = x.id) AS ks FROM x WHERE EXISTS (SELECT 1 FROM w WHERE w.id = x.id AND n)
SELECT * FROM v4
CREATE VIEW v5 AS SELECT c.id, name, SUM(v) AS total FROM c LEFT JOIN k ON k.c = c.id GROUP BY c.id, name HAVING total > 0
SELECT * FROM v5
CREATE VIEW v6 AS SELECT id, s FROM w WHERE id > 5
INSERT INTO v6 VALUES ('20', 7)
UPDATE v6 SET s = 1.5 ORDER BY id LIMIT 1
DELETE FROM v6 WHERE s = 7
SELECT * FROM v6
ALTER TABLE w MODIFY s VARCHAR(30)
ALTER TABLE w MODIFY n BIGINT
SELECT * FROM v1
CREATE TABLE made AS SELECT id, n > 5 AS big, 'x' AS x, n / 3 AS third, d, NULL AS nothing FROM w
INSERT INTO made (id, big, x) VALUES (99, 1, 'X')
SELECT id, big, third, d FROM made WHERE x = 'x'
CREATE TABLE sw (id INT PRIMARY KEY, u INT UNIQUE)
INSERT INTO sw VALUES (1, 1), (2, 2)
UPDATE sw SET u = u + 1 ORDER BY u DESC
CREATE TABLE nulls (a INT, b INT, UNIQUE (a, b))
INSERT INTO nulls VALUES (1, NULL), (1, NULL), (1, 1) ON DUPLICATE KEY UPDATE b = 9
REPLACE INTO nulls VALUES (1, 1), (1, NULL)
SELECT * FROM nulls
SET group_concat_max_len = 5
SELECT GROUP_CONCAT(id ORDER BY id) FROM w
INSERT INTO c (id, name, n) VALUES (71, 'self', id + 1)
SET @a = 1, @b = 2
SET @a = @b, @b = @a
SELECT @a, @b
