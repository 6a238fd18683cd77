-- INSERT, REPLACE, UPDATE, DELETE, and transactions.
CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, k VARCHAR(10) UNIQUE, u INT, n INT NOT NULL DEFAULT 0, UNIQUE KEY (u))
INSERT INTO t (k) VALUES ('a')
SELECT LAST_INSERT_ID(), ROW_COUNT()
INSERT INTO t (k, u) VALUES ('b', 2), ('c', 3)
SELECT LAST_INSERT_ID(), ROW_COUNT()
INSERT INTO t SET k = 'd', u = 4, n = 1 + 1
INSERT t VALUE (NULL, 'e', 5, DEFAULT)
INSERT INTO t VALUES (0, 'f', 6, 0)
INSERT INTO t VALUES (20, 'g', 7, 0)
SELECT LAST_INSERT_ID()
INSERT INTO t () VALUES ()
INSERT INTO t VALUES ()
SELECT * FROM t
INSERT INTO t «(id, k) VALUES (30, 'A') ¦ (id) VALUES (1) ¦ (id, n) VALUES (31, NULL) ¦ VALUES (1) ¦ (k) VALUES ('x', 1) ¦ (nope) VALUES (1) ¦ (k, k) VALUES ('x', 'y') ¦ (id, k) VALUES (32, 'x'), (33, 'X')»
INSERT IGNORE INTO t (id, k, u) VALUES (40, 'a', 40), (41, 'h', 2), (42, 'i', 42), (43, 'I', 43), (42, 'j', 44)
INSERT IGNORE INTO t (id, n) VALUES (45, NULL)
SELECT * FROM t
INSERT INTO t (id, k, u, n) VALUES «(1, 'new', 100, 5) ¦ (50, 'B', 101, 6) ¦ (51, 'new2', 3, 7) ¦ (52, 'k', 52, 8) ¦ (53, 'l', 53, 1), (54, 'L', 54, 2), (55, 'l', 55, 3)» ON DUPLICATE KEY UPDATE n = n + VALUES(n)
INSERT INTO t (id, k) VALUES (1, 'z') ON DUPLICATE KEY UPDATE «n = n ¦ k = 'b' ¦ n = 10, u = n + 1000 ¦ n = DEFAULT ¦ t.n = t.n + 2»
INSERT INTO t (id, n) SELECT id, 9 FROM (SELECT 2 AS id UNION SELECT 56) s ON DUPLICATE KEY UPDATE n = VALUES(n)
INSERT INTO t (id, k) VALUES (57, 'c') ON DUPLICATE KEY UPDATE id = LAST_INSERT_ID(id), n = n + 1
SELECT LAST_INSERT_ID()
SELECT * FROM t
REPLACE INTO t «VALUES (60, 'm', 60, 1) ¦ VALUES (60, 'm', 60, 2) ¦ VALUES (1, 'b', 3, 3) ¦ SET id = 61, k = 'D' ¦ (id, k) VALUES (62, 'n'), (63, 'n') ¦ (id, k) SELECT id, CONCAT(k, '2') FROM t WHERE id = 5»
SELECT * FROM t
UPDATE t SET «n = n + 1 ORDER BY id DESC LIMIT 2 ¦ n = 7, u = n * 1000 WHERE id = 1 ¦ n = n WHERE id < 10 ¦ n = '5' WHERE k = 'M' ¦ n = 2.5 WHERE id = 6 ¦ n = NULL ¦ k = 'same' ¦ n = DEFAULT WHERE id = 20 ¦ n = 1 LIMIT 0 ¦ nope = 1 ¦ t.n = (SELECT 4) WHERE id = 21»
UPDATE t SET id = id + 1 WHERE id >= 60 ORDER BY id DESC
SELECT * FROM t
DELETE FROM t «ORDER BY id DESC LIMIT 2 ¦ WHERE k IS NULL ORDER BY n, id LIMIT 1 ¦ WHERE k = 'G' ¦ WHERE 0 ¦ WHERE nope»
SELECT * FROM t
CREATE TABLE a (id INT PRIMARY KEY, x INT)
CREATE TABLE b (id INT PRIMARY KEY, a_id INT, y INT)
CREATE TABLE loose (x INT, y INT)
INSERT INTO a VALUES (1, 10), (2, 20), (3, 30), (4, 40)
INSERT INTO b VALUES (1, 1, 1), (2, 1, 2), (3, 2, 3), (4, 9, 4)
INSERT INTO loose SELECT x, 0 FROM a UNION ALL SELECT x, 0 FROM a
UPDATE a JOIN b ON b.a_id = a.id SET «a.x = a.x + 1 ¦ y = x ¦ a.x = 0, b.y = b.y + 100 WHERE b.id = 3»
UPDATE a, b SET b.y = b.y + a.id WHERE a.id = b.a_id
UPDATE a LEFT JOIN b ON b.a_id = a.id SET a.x = -1 WHERE b.id IS NULL
UPDATE a AS p JOIN (SELECT a_id, SUM(y) s FROM b GROUP BY a_id) q ON q.a_id = p.id SET p.x = q.s
UPDATE loose JOIN a ON loose.x = a.id * 10 SET loose.y = a.id
UPDATE loose SET y = y + 1 WHERE x = 10 LIMIT 1
DELETE FROM loose WHERE x = 20 LIMIT 1
SELECT * FROM «a ¦ b ¦ loose»
DELETE b FROM b LEFT JOIN a ON a.id = b.a_id WHERE a.id IS NULL
DELETE a, b FROM a JOIN b ON b.a_id = a.id WHERE a.id = 1
DELETE FROM p USING a AS p, loose WHERE p.id * 10 = loose.x AND p.id = 3
DELETE x FROM a x JOIN a y ON x.id > y.id
DELETE nope FROM a
SELECT * FROM «a ¦ b»
CREATE TABLE parent (id INT PRIMARY KEY)
CREATE TABLE child (id INT PRIMARY KEY, p INT, q INT, r INT, FOREIGN KEY (p) REFERENCES parent (id) ON DELETE CASCADE ON UPDATE CASCADE, CONSTRAINT to_q FOREIGN KEY (q) REFERENCES parent (id) ON DELETE SET NULL, FOREIGN KEY (r) REFERENCES parent (id), CHECK (id > 0))
INSERT INTO parent VALUES (1), (2), (3), (4)
INSERT INTO child VALUES «(1, 1, 2, 3) ¦ (2, 4, NULL, NULL) ¦ (3, 9, NULL, NULL) ¦ (0, 1, 1, 1)»
DELETE FROM parent WHERE id = «3 ¦ 2»
UPDATE parent SET id = 5 WHERE id = 1
REPLACE INTO parent VALUES (4)
SELECT * FROM child
SET foreign_key_checks = 0
INSERT INTO child VALUES (7, 77, NULL, NULL), (6, 66, 66, NULL)
DELETE FROM parent WHERE id = 5
DROP TABLE parent
SET foreign_key_checks = 1
«INSERT ¦ INSERT IGNORE ¦ REPLACE» INTO child VALUES (9, 99, NULL, NULL)
INSERT INTO child VALUES (9, NULL, NULL, NULL)
INSERT INTO child (id, p) SELECT 10, p FROM child WHERE id = 7
INSERT INTO child (id) VALUES (6) ON DUPLICATE KEY UPDATE «p = 79 ¦ q = NULL»
UPDATE child SET «p = 78 ¦ p = p ¦ p = NULL» WHERE id = 7
SELECT * FROM child
SET foreign_key_checks = 0
CREATE TABLE parent (id INT PRIMARY KEY)
SET foreign_key_checks = 1
INSERT INTO child VALUES (8, 88, NULL, NULL)
SELECT child.id FROM child JOIN parent ON parent.id = child.p
SELECT * FROM child
CREATE TABLE g (id INT PRIMARY KEY, w DECIMAL(5,1), h INT DEFAULT 2, area DECIMAL(8,1) AS (w * h) STORED, label VARCHAR(20) GENERATED ALWAYS AS (CONCAT(id, ':', h)) VIRTUAL, changed DATETIME DEFAULT '2000-01-01 00:00:00' ON UPDATE CURRENT_TIMESTAMP, must INT NOT NULL, KEY (area))
INSERT INTO g (id, w, must) VALUES (1, 1.5, 0), (2, 2, 0)
INSERT INTO g (id) VALUES (3)
INSERT INTO g (id, area, must) VALUES (3, 1, 0)
UPDATE g SET h = id + 1
SELECT id, area, label, YEAR(changed) > 2000 FROM g
CREATE TABLE x (id INT PRIMARY KEY)
START TRANSACTION
INSERT INTO x VALUES (1)
INSERT INTO x VALUES (2), (1)
SELEC 1
INSERT INTO x VALUES (3)
SAVEPOINT s
INSERT INTO x VALUES (4)
ROLLBACK TO «nope ¦ s»
COMMIT
SELECT * FROM x
BEGIN
INSERT INTO x VALUES (5)
SET @kept = 1
ROLLBACK
SELECT COUNT(*), @kept FROM x
BEGIN
INSERT INTO x VALUES (6)
CREATE TABLE implied (id INT)
ROLLBACK
BEGIN
INSERT INTO x VALUES (7)
BEGIN
INSERT INTO x VALUES (8)
CREATE TEMPORARY TABLE scratch (id INT)
ROLLBACK
SELECT * FROM x
SET autocommit = 0
INSERT INTO x VALUES (9)
ROLLBACK
INSERT INTO x VALUES (10)
COMMIT
INSERT INTO x VALUES (11)
SET autocommit = 1
ROLLBACK
SELECT * FROM x
START TRANSACTION READ ONLY
INSERT INTO x VALUES (12)
COMMIT
LOCK TABLES x WRITE
INSERT INTO x VALUES (13)
UNLOCK TABLES
SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED
SELECT @@tx_isolation
SELECT * FROM x
