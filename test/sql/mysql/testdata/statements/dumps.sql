-- What the dumps of common applications contain.
SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO'
CREATE TABLE posts (id INT PRIMARY KEY, day DATE NOT NULL DEFAULT '0000-00-00', at DATETIME NOT NULL DEFAULT '0000-00-00 00:00:00', body TEXT, FULLTEXT KEY words (body))
INSERT INTO posts (id, body) VALUES (1, 'b')
INSERT INTO posts VALUES (2, '2020-01-02', '2020-01-02 03:04:05', 'a'), (3, '0000-00-00', '0000-00-00 00:00:00', 'B')
SELECT id, CONCAT(day), CONCAT(at) FROM posts ORDER BY at, id
SELECT id FROM posts WHERE «at = '0000-00-00 00:00:00' ¦ day <> '0000-00-00' ¦ at < '1990-01-01'» ORDER BY id
CREATE TABLE pages (title VARCHAR(20) PRIMARY KEY) DEFAULT CHARSET=binary
INSERT INTO pages VALUES ('a'), ('A')
SELECT HEX(title) FROM pages ORDER BY title
CREATE TABLE tokens (id VARCHAR(100) NOT NULL, PRIMARY KEY (id(3)))
INSERT INTO tokens VALUES («'abcd' ¦ 'abce' ¦ 'abx'»)
SELECT GROUP_CONCAT(DISTINCT body ORDER BY id) FROM posts
CREATE SQL SECURITY INVOKER VIEW later AS SELECT p.id, q.body, COUNT(*) AS n FROM posts p JOIN posts q ON q.id = p.id GROUP BY p.id ORDER BY q.day
SELECT * FROM later ORDER BY id
SELECT id FROM posts WHERE «at > 0 ¦ at = 0 ¦ day <> 0 ¦ YEAR(at) < 2000 ¦ DATE(at) = '0000-00-00' ¦ HOUR(at) = 0 ¦ at + 0 = 0» ORDER BY id
CREATE TABLE cased (s VARCHAR(9) COLLATE utf8mb4_bin, i VARCHAR(9))
INSERT INTO cased VALUES ('a', 'A'), ('B', 'B')
SELECT s FROM cased WHERE «s = i ¦ i = s ¦ s = 'b' ¦ COALESCE(i, s) = 'a' ¦ s LIKE 'b%'» ORDER BY s
