-- Each statement appears several times, with literals that cause it to be bound differently.
CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR(5), d DECIMAL(6,2), at DATETIME, e ENUM('a', 'b'))
INSERT INTO t VALUES («1 ¦ 2 ¦ 3 ¦ 3», «'x' ¦ 'toolong' ¦ '2'», «1.5 ¦ 2.255», «'2020-01-02' ¦ 'no'», 'a')
INSERT INTO t VALUES («'4' ¦ '5' ¦ '6.5' ¦ '8x' ¦ '9'», 7, '1.005', 20200103, 2)
SELECT id FROM t WHERE id = «'1' ¦ '2' ¦ '3' ¦ '2x' ¦ '1.5' ¦ '' ¦ '3.0' ¦ '99999999999' ¦ '1'»
SELECT id FROM t WHERE s = «'x' ¦ 'X' ¦ '7' ¦ 'longer than it' ¦ 7 ¦ 0 ¦ 2 ¦ 0»
SELECT id FROM t WHERE at > «'2020-01-01' ¦ '2020-01-02' ¦ '2020-01-02 00:00:01' ¦ '20200101' ¦ '2020-1-3'»
SELECT id FROM t WHERE d / «2 ¦ 3 ¦ 0 ¦ 4 ¦ 0.5 ¦ 0.25 ¦ 1.125» > 0.5
SELECT id + «1 ¦ 2 ¦ 3 ¦ 0.5 ¦ 0.25 ¦ 0.125», d * «1.5 ¦ 1.25 ¦ 1.125», 'a' FROM t WHERE id = 1
SELECT ROUND(d, «0 ¦ 1 ¦ 2 ¦ 3») AS r, IF(id > 1, d, «1.5 ¦ 1.125 ¦ 1.25») AS i, d / «1.5 ¦ 1.25» AS q FROM t WHERE id < 3
SELECT id FROM t WHERE s LIKE «'x%' ¦ '7%' ¦ '%' ¦ 'X'» ORDER BY «1 ¦ 1» LIMIT «1 ¦ 2 ¦ 3»
SELECT id FROM t WHERE e = «'a' ¦ 'B' ¦ 'c' ¦ 1 ¦ 2 ¦ 3»
SELECT id FROM t WHERE id IN («1 ¦ 2 ¦ -3», «'2' ¦ '4' ¦ 'x'»)
UPDATE t SET d = d + «1 ¦ 2 ¦ 3 ¦ 99999 ¦ 0.005 ¦ '1.5' ¦ '2.5' ¦ 'x'», s = «'a' ¦ 'it''s'» WHERE id = 1
UPDATE t SET d = 1 / «2 ¦ 4 ¦ 8 ¦ 0 ¦ 3», e = «'a' ¦ 'c'» WHERE id = 2
SELECT DATE_FORMAT(at + INTERVAL «1 ¦ 2 ¦ 3» DAY, «'%d' ¦ '%m'») AS x FROM t WHERE id = 1
SELECT * FROM t
