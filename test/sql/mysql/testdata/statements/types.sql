-- Input and output of each column type.
CREATE TABLE n (id INT AUTO_INCREMENT PRIMARY KEY, t TINYINT, tu TINYINT UNSIGNED, bo BOOLEAN, s SMALLINT, su SMALLINT UNSIGNED, m MEDIUMINT, i INT(11), iu INT UNSIGNED, b BIGINT, bu BIGINT UNSIGNED, d DECIMAL(5,2), du DECIMAL(5,2) UNSIGNED, f FLOAT, db DOUBLE, y YEAR)
INSERT INTO n («t ¦ tu ¦ bo ¦ s ¦ su ¦ m ¦ i ¦ iu ¦ b ¦ bu ¦ d ¦ du ¦ f ¦ db») VALUES («127 ¦ 128 ¦ -1 ¦ 256 ¦ 2.5 ¦ '12' ¦ ' 7' ¦ '1.6' ¦ 65536 ¦ 8388608 ¦ 4294967295 ¦ 18446744073709551615 ¦ 'abc' ¦ '12abc' ¦ '' ¦ TRUE ¦ 1e2»)
INSERT INTO n (y) VALUES («1901 ¦ 2155 ¦ 1900 ¦ 69 ¦ 70 ¦ '2020' ¦ '0'»)
SELECT t, tu, bo, s, su, m, i, iu, b, bu, d, du, f, db, y FROM n ORDER BY id
DELETE FROM n
INSERT IGNORE INTO n («t ¦ tu ¦ i ¦ bu ¦ d») VALUES («1000 ¦ -1000 ¦ 'abc' ¦ '12abc' ¦ 1 / 0»)
SELECT t, tu, i, bu, d FROM n ORDER BY id
INSERT INTO n (i) VALUES (1 / 0)
UPDATE n SET «t = t + 1 ¦ tu = tu - 1 ¦ i = 'x' ¦ i = i / 0 ¦ d = d * 10»
CREATE TABLE s (id INT AUTO_INCREMENT PRIMARY KEY, c CHAR(3), v VARCHAR(3), tt TINYTEXT, t TEXT, bi BINARY(3), vb VARBINARY(3), bl BLOB, e ENUM('a', 'Bb', '3'), se SET('x', 'y', 'z'), bt BIT(4))
INSERT INTO s («c ¦ v ¦ tt ¦ t ¦ bi ¦ vb ¦ bl») VALUES («'ab' ¦ 'a ' ¦ 'abcd' ¦ 'äöü' ¦ 'abc   ' ¦ 12 ¦ 1.5 ¦ '' ¦ 0x41 ¦ REPEAT('x', 256) ¦ 'a\\b'»)
INSERT INTO s (e) VALUES («'a' ¦ 'BB' ¦ 2 ¦ '3' ¦ '1' ¦ 'q' ¦ 4 ¦ NULL»)
INSERT INTO s (se) VALUES («'x' ¦ 'z,x' ¦ 'X,x' ¦ '' ¦ 6 ¦ 'q' ¦ 8»)
INSERT INTO s (bt) VALUES («b'101' ¦ 15 ¦ 16 ¦ 0 ¦ TRUE»)
INSERT INTO s (bl) VALUES (0x00ff10), ('a\0b')
SELECT c, v, LENGTH(tt), LENGTH(t), HEX(bi), vb, MD5(bl), e, se, bt FROM s ORDER BY id
SELECT e, e + 0, se, se + 0, FIND_IN_SET('x', se), bt + 0, bt = 5, BIN(bt) FROM s WHERE e IS NOT NULL OR se IS NOT NULL OR bt IS NOT NULL ORDER BY id
SELECT COUNT(*) FROM s WHERE «c = 'AB' ¦ v = 'a' ¦ vb = 'AB' ¦ vb = 'ab' ¦ bi = 'ab' ¦ t = 12 ¦ bl LIKE 'a%' ¦ se & 1 ¦ se = 'x,z' ¦ bt ¦ bt = b'101' ¦ t = 'AOU'»
CREATE TABLE d (id INT AUTO_INCREMENT PRIMARY KEY, da DATE, dt DATETIME, d3 DATETIME(3), ts TIMESTAMP NULL, ti TIME)
INSERT INTO d («da ¦ dt ¦ d3 ¦ ts») VALUES («'2020-02-29' ¦ '2021-02-29' ¦ '2020-1-2 3:4:5' ¦ '2020-01-02T03:04:05.25' ¦ 20200102 ¦ '200102030405' ¦ '0000-00-00' ¦ '2020-00-10' ¦ '1000-01-01' ¦ '9999-12-31 23:59:59' ¦ 'x' ¦ '' ¦ '2020/01/02' ¦ DATE '2020-05-06'»)
INSERT INTO d (ti) VALUES («'10:11:12' ¦ '10:11' ¦ 101112 ¦ '-838:59:59' ¦ '839:00:00' ¦ '2 01:00:00' ¦ '10:61:00' ¦ 'x' ¦ '2020-01-02 03:04:05'»)
SELECT da, dt, d3, ts, ti FROM d ORDER BY id
SELECT CONCAT(d3), CONCAT(ti), ti + 0, ti > '10:11:00', ts + INTERVAL 1 DAY FROM d WHERE COALESCE(d3, ti, ts) IS NOT NULL ORDER BY id
INSERT INTO d (dt) VALUES ('2020-01-02 03:04:05.6')
SELECT dt FROM d ORDER BY id DESC LIMIT 1
TRUNCATE d
INSERT INTO d (dt, ts) VALUES ('2020-06-01 12:00:00', '2020-06-01 12:00:00')
SET time_zone = «'+02:00' ¦ '-05:30'»
SELECT id, dt, ts, UNIX_TIMESTAMP(ts), HOUR(ts), ts = '2020-06-01 06:30:00', FROM_UNIXTIME(0), @@time_zone FROM d
SET time_zone = 'nowhere'
SET time_zone = '+00:00'
CREATE TABLE bad (x «VARCHAR(70000) ¦ CHAR(300) ¦ DECIMAL(70,2) ¦ DECIMAL(5,6) ¦ DATETIME(7) ¦ ENUM('a', 'a') ¦ INT DEFAULT 'x' ¦ TINYINT DEFAULT 300 ¦ INT NOT NULL DEFAULT NULL ¦ DATE DEFAULT '2020-00-01' ¦ INT, x INT ¦ BIT(65)»)
CREATE TABLE cs (a VARCHAR(5) COLLATE utf8mb4_bin, b VARCHAR(5), UNIQUE (a), UNIQUE (b))
INSERT INTO cs VALUES «('a', 'a') ¦ ('A', 'b') ¦ ('b', 'A') ¦ ('c', 'á') ¦ ('a', 'c') ¦ ('B', 'a ')»
SELECT a, b, a = 'A', b = 'A', a = b, a LIKE 'a' FROM cs ORDER BY a
