-- DDL and the output of SHOW.
CREATE TABLE `Order` (`Id` BIGINT UNSIGNED NOT NULL AUTO_INCREMENT, `key` VARCHAR(20) NOT NULL DEFAULT 'a''b' COMMENT 'what', total DECIMAL(10,2) DEFAULT '1.5', note TEXT, PRIMARY KEY (`Id`), UNIQUE KEY `key` (`key`), KEY two (total, `key`), KEY (note(10))) ENGINE=InnoDB AUTO_INCREMENT=100 DEFAULT CHARSET=utf8mb4 COMMENT='orders'
INSERT INTO `order` () VALUES ()
SELECT * FROM `order`
CREATE TABLE `order` (a INT)
CREATE TABLE IF NOT EXISTS `order` (a INT, KEY (a))
CREATE TABLE copy LIKE `order`
INSERT INTO copy (`key`) VALUES ('x'), ('y')
INSERT INTO copy (id, `key`) VALUES (9, 'X')
SELECT * FROM copy
CREATE TABLE made AS SELECT Id, total / 3 AS Third, CONCAT(`key`, '!') AS k FROM copy
SELECT * FROM made WHERE k = 'X!'
CREATE TABLE shown (a VARCHAR(10) NOT NULL PRIMARY KEY, B DECIMAL(6,2) UNSIGNED DEFAULT 3, c ENUM('x','y') NOT NULL DEFAULT 'y', d DATE, e TINYINT(1) DEFAULT TRUE, f DOUBLE, g MEDIUMTEXT, h DATETIME(3), UNIQUE (d), KEY (f, d))
«DESCRIBE ¦ DESC ¦ SHOW COLUMNS FROM ¦ SHOW FIELDS IN ¦ EXPLAIN» shown
SHOW COLUMNS FROM shown «LIKE 'b' ¦ WHERE Field = 'c' ¦ WHERE `Null` = 'NO' ¦ FROM of_definitions»
DESCRIBE «shown d ¦ nope»
SHOW INDEX FROM shown
SHOW CREATE TABLE shown
CREATE VIEW v AS SELECT a FROM shown
SHOW «TABLES ¦ FULL TABLES ¦ TABLES FROM of_definitions ¦ FULL TABLES WHERE Table_type = 'VIEW' ¦ TABLES LIKE 'c%' ¦ TABLES FROM nope»
SHOW DATABASES LIKE 'of_def%'
SHOW VARIABLES «LIKE 'autocommit' ¦ LIKE 'auto_increment%' ¦ WHERE Variable_name = 'foreign_key_checks'»
DROP VIEW v
CREATE TABLE t (id INT PRIMARY KEY, a INT, b VARCHAR(10))
INSERT INTO t VALUES (1, 10, '5'), (2, 300, 'x'), (3, NULL, 'X')
ALTER TABLE t ADD «c INT NOT NULL ¦ COLUMN d VARCHAR(5) NOT NULL FIRST ¦ e DECIMAL(4,1) DEFAULT 2.25 AFTER id ¦ (f DATE, g ENUM('p', 'q') NOT NULL) ¦ a INT ¦ h INT AFTER nope ¦ i INT AS (a * 2) STORED»
SELECT * FROM t
INSERT INTO t VALUES ('d', 4, 1, 2, 'b', 3, NULL, 'q', DEFAULT)
ALTER TABLE t DROP i, DROP COLUMN f, DROP g
ALTER TABLE t MODIFY «a TINYINT ¦ a BIGINT ¦ a INT NOT NULL ¦ b INT ¦ b VARCHAR(20) DEFAULT 'z' ¦ a VARCHAR(5) ¦ a DECIMAL(6,1) FIRST ¦ nope INT ¦ e INT UNSIGNED»
ALTER TABLE t CHANGE b Bee VARCHAR(30) NOT NULL AFTER c
ALTER TABLE t RENAME COLUMN c TO sea
ALTER TABLE t ALTER COLUMN sea SET DEFAULT 9, ALTER d SET DEFAULT 'dd'
INSERT INTO t (id, bee) VALUES (5, 'five')
SELECT * FROM t
ALTER TABLE t ALTER sea DROP DEFAULT
INSERT INTO t (id, bee) VALUES (6, 'six')
ALTER TABLE t ADD «UNIQUE (bee) ¦ INDEX by_a (a) ¦ INDEX by_a (e) ¦ UNIQUE KEY both_ (id, bee) ¦ KEY (nope) ¦ CONSTRAINT small CHECK (id < 3) ¦ CONSTRAINT small CHECK (id < 30) ¦ PRIMARY KEY (a)»
INSERT INTO t (id, bee, sea) VALUES (40, '', 0)
CREATE INDEX by_a ON «t (e) ¦ copy (total)»
CREATE UNIQUE INDEX pair ON t (id, sea DESC)
ALTER TABLE t RENAME INDEX by_a TO on_a
SELECT id FROM t FORCE INDEX («on_a ¦ by_a») WHERE a = 10
DROP INDEX «on_a ¦ on_a ¦ pair ¦ both_» ON t
ALTER TABLE t DROP CONSTRAINT small
ALTER TABLE t MODIFY id INT NOT NULL AUTO_INCREMENT
INSERT INTO t (bee, sea) VALUES ('auto', 0)
ALTER TABLE t AUTO_INCREMENT = 50
INSERT INTO t (bee, sea) VALUES ('fifty', 0)
ALTER TABLE t MODIFY id BIGINT NOT NULL AUTO_INCREMENT
INSERT INTO t (bee, sea) VALUES ('next', 0)
SELECT id, bee FROM t
ALTER TABLE t MODIFY id INT NOT NULL
ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (id, sea)
INSERT INTO t (id, bee, sea) VALUES (1, 'again', «1 ¦ 1»)
ALTER TABLE t ADD KEY wide (d, e)
ALTER TABLE t DROP d
SELECT id FROM t USE INDEX (wide) WHERE e = 1
ALTER TABLE t DROP «nope ¦ INDEX nope ¦ FOREIGN KEY nope»
CREATE TABLE numbered (x VARCHAR(5))
INSERT INTO numbered VALUES ('a'), ('b')
ALTER TABLE numbered ADD id BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY FIRST
INSERT INTO numbered (x) VALUES ('c')
SELECT * FROM numbered
CREATE TABLE refers (id INT PRIMARY KEY, n BIGINT UNSIGNED)
INSERT INTO refers VALUES (1, 1), (2, 9)
ALTER TABLE refers ADD CONSTRAINT to_n FOREIGN KEY (n) REFERENCES numbered (id)
DELETE FROM refers WHERE id = 2
ALTER TABLE refers ADD CONSTRAINT to_n FOREIGN KEY (n) REFERENCES numbered (id)
DELETE FROM numbered
DROP TABLE numbered
ALTER TABLE refers DROP FOREIGN KEY to_n
TRUNCATE TABLE numbered
INSERT INTO numbered (x) VALUES ('d')
RENAME TABLE numbered TO old, refers TO numbered
ALTER TABLE old RENAME TO older
SELECT * FROM «older ¦ numbered ¦ old»
DROP TABLE «older, made ¦ older ¦ IF EXISTS older, copy»
CREATE TABLE two (a INT AUTO_INCREMENT PRIMARY KEY, b INT AUTO_INCREMENT UNIQUE)
CREATE TABLE words (a TEXT, FULLTEXT (a))
CREATE TABLE parted (a INT) PARTITION BY HASH (a) PARTITIONS 2
CREATE TRIGGER tr BEFORE INSERT ON t FOR EACH ROW SET NEW.a = 1
CREATE PROCEDURE p() SELECT 1
CREATE DATABASE «other_one ¦ other_one ¦ IF NOT EXISTS other_one»
CREATE TABLE other_one.t (id INT DEFAULT (1 + 2), s CHAR(36) DEFAULT (UUID()))
USE «nope ¦ other_one»
INSERT INTO t VALUES ()
SELECT DATABASE(), id, LENGTH(s), (SELECT COUNT(*) FROM of_definitions.t) FROM t
USE of_definitions
DROP DATABASE «other_one ¦ other_one ¦ IF EXISTS other_one»
CREATE TEMPORARY TABLE tmp (id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(3), KEY (v))
INSERT INTO tmp (v) VALUES ('a')
SELECT * FROM tmp
DROP TEMPORARY TABLE tmp
CREATE TABLE below (a INT)
CREATE VIEW above AS SELECT a FROM below
CREATE VIEW topmost AS SELECT a + 1 AS b FROM above
DROP TABLE below
SELECT * FROM topmost
CREATE TABLE below (z INT, a DECIMAL(3,1))
INSERT INTO below VALUES (0, 1.5)
SELECT * FROM topmost
DROP VIEW «above ¦ topmost»
CREATE TABLE stock (id INT AUTO_INCREMENT PRIMARY KEY, Units INT UNSIGNED NOT NULL DEFAULT 1, size ENUM('s', 'm') DEFAULT 'm', code CHAR(2) NOT NULL DEFAULT 'ab')
CREATE TABLE «stock1 AS SELECT * FROM stock ¦ stock2 AS WITH s AS (SELECT * FROM stock) SELECT * FROM s ¦ stock3 AS SELECT b.* FROM stock a LEFT JOIN stock b ON false»
INSERT INTO stock1 () VALUES ()
INSERT INTO «stock1 ¦ stock2» SET id = 1«, units = NULL ¦ , units = -1 ¦ , size = 'x' ¦ , size = 1 ¦ »
INSERT INTO stock3 (id, units, size, code) VALUES (NULL, NULL, NULL, NULL)
SELECT * FROM «stock1 ¦ stock2 ¦ stock3»
INSERT INTO stock (units) SELECT size FROM stock1
SELECT units FROM stock
CREATE TABLE tokens (token VARCHAR(9) PRIMARY KEY) COLLATE utf8mb4_bin
ALTER TABLE tokens «MODIFY token VARCHAR(20) ¦ ADD second TEXT ¦ ADD third TEXT CHARSET utf8mb4»
REPLACE INTO tokens VALUES «('a', 'a', 'a') ¦ ('A', 'A', 'A')»
SELECT COUNT(*), COUNT(DISTINCT second), COUNT(DISTINCT third) FROM tokens
CREATE TABLE prices (id INT PRIMARY KEY, cents INT)
CREATE VIEW price_list AS SELECT * FROM prices
CREATE TABLE new_prices (cents INT, id INT PRIMARY KEY)
RENAME TABLE prices TO old_prices, new_prices TO prices
INSERT INTO price_list VALUES (1, 50)
SELECT * FROM «prices ¦ old_prices ¦ price_list»
