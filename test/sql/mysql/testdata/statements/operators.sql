-- Operators over values of each class, as literals and as columns.
-- left: 7 ¦ -7 ¦ 0 ¦ 2.50 ¦ 1.5e0 ¦ '3' ¦ '2.5x' ¦ 'abc' ¦ NULL
-- right: 2 ¦ -3 ¦ 0 ¦ 0.4 ¦ '2' ¦ NULL
SELECT «left» «+ ¦ - ¦ * ¦ / ¦ DIV ¦ %» «right»
SELECT «7 ¦ 0 ¦ 2.0 ¦ '2' ¦ '2x' ¦ 'abc' ¦ NULL» «= ¦ <=> ¦ < ¦ >= ¦ <>» «2 ¦ 0 ¦ '2' ¦ 'ABC' ¦ NULL»
SELECT «1 ¦ 0 ¦ 0.5 ¦ 'a' ¦ NULL» «AND ¦ && ¦ OR ¦ || ¦ XOR» «2 ¦ 0 ¦ NULL»
SELECT «12 ¦ -1 ¦ 2.5 ¦ NULL» «& ¦ | ¦ ^ ¦ << ¦ >>» «10 ¦ 1 ¦ 64»
SELECT «- ¦ ! ¦ NOT  ¦ ~ ¦ +»«5 ¦ 0 ¦ 1.5 ¦ '7' ¦ NULL» AS x
SELECT «2 ¦ 0 ¦ 'a' ¦ 0.1 ¦ NULL» IS «TRUE ¦ NOT TRUE ¦ FALSE ¦ NOT FALSE ¦ NULL ¦ NOT NULL ¦ UNKNOWN»
SELECT «2 ¦ '2' ¦ 'b' ¦ NULL» «IN ¦ NOT IN» «(1, 2) ¦ ('a', 'B') ¦ (1, NULL) ¦ (2.0, 3.5)»
SELECT «2 ¦ '10' ¦ 'b' ¦ NULL» «BETWEEN ¦ NOT BETWEEN» «1 AND 3 ¦ 'A' AND 'C' ¦ '1' AND '3' ¦ NULL AND 1»
SELECT «'abc' ¦ 'ABC' ¦ 'a%c' ¦ 'äbc' ¦ '' ¦ 123 ¦ NULL» «LIKE ¦ NOT LIKE» «'a%' ¦ '_b_' ¦ 'a\%c' ¦ '%' ¦ 'a|%c' ESCAPE '|' ¦ '1%' ¦ BINARY 'a%'»
SELECT «'abc' ¦ 'ABC' ¦ 'x1' ¦ NULL» «REGEXP ¦ NOT RLIKE» «'^a' ¦ '[0-9]$' ¦ 'b|x' ¦ '^[[:alpha:]]+$'»
SELECT «'a' ¦ 'A' ¦ 'á' ¦ 'a ' ¦ 'ß' ¦ 'b'» «= ¦ < ¦ >» «'a' ¦ 'ss' ¦ 'B' ¦ 'A' COLLATE utf8mb4_bin ¦ BINARY 'a'»
SELECT 1 + 2 * 3, (1 + 2) * 3, 2 * 3 ^ 1, 1 || 0 && 0, NOT 1 = 2, !1 = 2, 5 - -3, 7 MOD 4 * 2, 1 < 2 = 1, 1 | 2 & 4
SELECT 9223372036854775807 + 1
SELECT -9223372036854775807 - 2
SELECT 4294967296 * 4294967296
SELECT 2147483647 + 1, 2147483647 * 2147483647, -2147483648 - 1
SELECT 18446744073709551615, 9223372036854775808, -9223372036854775808, 99999999999999999999 + 1
SELECT 1 / 3, 2 / 3, 1.00 / 3, 1 / 3 * 3, 10 / 4 / 2, 1e0 / 3, 100000 / 7
SELECT 0.1 + 0.2 = 0.3, 0.1e0 + 0.2e0 = 0.3e0, 1.10 * 2.205, 5.5 % 2, -5.5 DIV 2
SELECT 1e308 * 10
SELECT 0x41, x'4142', 0x41 + 0, b'1000001', b'11' + 1, 0b101 + 0, x''
SELECT TRUE, FALSE, TRUE + TRUE, (1 < 2) + (2 < 3), TRUE = 1, TRUE = 'a'
SELECT 'a' 'b' AS x, "it's" AS y, 'a\tb\\c\'d' AS z, 'a''b' AS w, N'x' AS v, _utf8mb4'y' AS u
SELECT (1, 2) = (1, 2), (1, 2) < (1, 3), (1, NULL) = (1, 2), (1, 2) IN ((1, 2), (3, 4)), (1, 'a') = ('1', 'A'), (1, NULL) <=> (1, NULL)
SELECT (1, 2) = (1, 2, 3)
SELECT CASE «1 ¦ 2 ¦ '1' ¦ NULL» WHEN 1 THEN «'one' ¦ 1 ¦ 1.5» ELSE «'other' ¦ 0 ¦ NULL» END
SELECT CASE WHEN «0 ¦ 2 ¦ 'x' ¦ NULL» THEN 'a' WHEN 1 THEN 'b' END
SELECT «IFNULL ¦ COALESCE ¦ NULLIF ¦ GREATEST ¦ LEAST»(«1 ¦ 2.5 ¦ NULL», «1 ¦ 3.25 ¦ 1e1 ¦ NULL»)
SELECT «IFNULL ¦ COALESCE ¦ NULLIF ¦ GREATEST ¦ LEAST ¦ STRCMP»(«'a' ¦ 'C' ¦ NULL», «'B' ¦ NULL»)
SELECT IF(«1 ¦ 0 ¦ NULL ¦ 'a' ¦ 0.4», «1 ¦ 'x' ¦ 1.50», «2 ¦ 'y'»)
SELECT ISNULL(NULL), ISNULL(1 / 0), ISNULL(0), INTERVAL(5, 1, 4, 7), INTERVAL(NULL, 1), COALESCE(NULL, NULL, 3)
SELECT CAST(«12 ¦ -12 ¦ 2.5 ¦ -2.5 ¦ '12abc' ¦ '1.9' ¦ 'x' ¦ NULL ¦ DATE '2020-02-03'» AS «SIGNED ¦ UNSIGNED ¦ DECIMAL ¦ DECIMAL(5,2) ¦ CHAR ¦ CHAR(1) ¦ DOUBLE ¦ BINARY»)
SELECT CAST(«'2020-02-03' ¦ '2020-02-03 04:05:06.789' ¦ '20200203' ¦ 20200203040506 ¦ '2020-02-30' ¦ 'x' ¦ '20/2/3'» AS «DATE ¦ DATETIME ¦ DATETIME(2)»)
SELECT CAST(«'04:05:06' ¦ '2020-02-03 04:05:06' ¦ 40506 ¦ '-100:00:01' ¦ '1 02:00:00' ¦ '12:30' ¦ 'x'» AS TIME)
SELECT CONVERT('12', SIGNED), CONVERT('abc' USING utf8mb4), CONVERT(1.5, CHAR), CAST(1000 AS DECIMAL(3,1))
CREATE TABLE v (id INT PRIMARY KEY, i INT, u INT UNSIGNED, b BIGINT, d DECIMAL(8,2), f DOUBLE, s VARCHAR(20), dt DATETIME, da DATE)
INSERT INTO v VALUES (1, 7, 3, 5000000000, 2.50, 1.5, '3', '2020-01-02 03:04:05', '2020-01-02'), (2, -7, 0, -1, -0.75, -2.25, 'abc', '1999-12-31 00:00:00', '1999-12-31'), (3, 0, 4000000000, 0, 0, 0, '2.5x', NULL, NULL), (4, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL)
-- column: i ¦ b ¦ d ¦ f ¦ s
SELECT id, «column» «+ ¦ - ¦ / ¦ DIV ¦ % ¦ = ¦ < ¦ <=> ¦ AND» «i ¦ d ¦ f ¦ s ¦ 2» FROM v
SELECT id FROM v WHERE «i ¦ u ¦ d ¦ f ¦ s» «= ¦ > ¦ <=» «3 ¦ '3' ¦ 2.5 ¦ '0x' ¦ 0»
SELECT id FROM v WHERE «column»
SELECT id FROM v WHERE NOT «column»
SELECT id FROM v WHERE «dt ¦ da» «= ¦ > ¦ <=» «'2020-01-02' ¦ '2020-01-02 03:04:05' ¦ 20200102 ¦ '2020-1-2' ¦ da»
SELECT id, dt + 0, da + 0, da + 1, -d, -i, u + 1, u * 2, CONCAT(dt, '/', da, '/', d, '/', f) FROM v
SELECT id FROM v WHERE id «IN ('1', '2') ¦ IN (1.0, 2.5) ¦ BETWEEN '2' AND 3.5 ¦ = '2abc' ¦ = 99999999999 ¦ IN (SELECT s FROM v) ¦ > ALL (SELECT f FROM v WHERE f IS NOT NULL) ¦ = ANY (SELECT d + 0.5 FROM v)»
SELECT u - 5 FROM v WHERE id = 1
SELECT 1 / 0, 1 DIV 0, 1 % 0
SHOW WARNINGS
SELECT 'x' + 1
SHOW WARNINGS
SHOW COUNT(*) WARNINGS
SELECT 1
