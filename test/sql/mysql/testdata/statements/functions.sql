-- Functions, chapter by chapter.
-- number: 0 ¦ 3 ¦ -3 ¦ 2.5 ¦ -2.55 ¦ 0.5e0 ¦ '4' ¦ NULL
SELECT «ABS ¦ CEIL ¦ CEILING ¦ FLOOR ¦ ROUND ¦ SIGN ¦ SQRT ¦ EXP ¦ LN ¦ LOG ¦ LOG2 ¦ LOG10 ¦ SIN ¦ COS ¦ TAN ¦ ASIN ¦ ACOS ¦ ATAN ¦ DEGREES ¦ RADIANS ¦ BIT_COUNT ¦ BIN ¦ OCT ¦ HEX ¦ CRC32»(«number»)
SELECT «ROUND ¦ TRUNCATE ¦ FORMAT»(«1234.567 ¦ -1234.567 ¦ 1255 ¦ 1.25e1 ¦ NULL», «0 ¦ 1 ¦ -2 ¦ 5»)
SELECT «POW ¦ POWER ¦ MOD ¦ LOG ¦ ATAN2»(«2 ¦ 9.5 ¦ 1 ¦ NULL», «8 ¦ -1 ¦ 0 ¦ 0.5»)
SELECT COT(1), ROUND(PI(), 5), CONV('ff', 16, 2), CONV(-1, 10, 16), CONV('z', 36, 10), CONV(10, 10, 1), CONV('-17', 10, -18), RAND() < 1
SELECT COT(0)
-- string: 'Hello' ¦ '' ¦ '  a b  ' ¦ 'Größe€' ¦ 12.50 ¦ NULL
SELECT «ASCII ¦ ORD ¦ LENGTH ¦ OCTET_LENGTH ¦ CHAR_LENGTH ¦ CHARACTER_LENGTH ¦ BIT_LENGTH ¦ LOWER ¦ LCASE ¦ UPPER ¦ UCASE ¦ LTRIM ¦ RTRIM ¦ TRIM ¦ REVERSE ¦ QUOTE ¦ HEX ¦ TO_BASE64 ¦ MD5 ¦ SHA1 ¦ SHA»(«string»)
SELECT «LEFT ¦ RIGHT ¦ SUBSTRING ¦ SUBSTR ¦ REPEAT»(«'Hello' ¦ 'Größe€' ¦ 12345 ¦ NULL», «0 ¦ 2 ¦ -2 ¦ 9 ¦ NULL»)
SELECT «SUBSTRING ¦ MID»('Größe€', «1 ¦ 3 ¦ -3 ¦ 0 ¦ -9», «2 ¦ 0 ¦ -1 ¦ 99»)
SELECT «LPAD ¦ RPAD»(«'hi' ¦ 'Größe'», «0 ¦ 1 ¦ 7 ¦ -1», «'xy' ¦ '€'»)
SELECT «LOCATE ¦ FIND_IN_SET ¦ INSTR ¦ CONCAT ¦ FIELD»(«'b' ¦ 'B' ¦ 'a,b' ¦ '' ¦ NULL», «'a,b,c' ¦ 'b' ¦ ''»)
SELECT SUBSTRING_INDEX('www.example.com', «'.' ¦ 'x' ¦ ''», «1 ¦ 2 ¦ -1 ¦ -2 ¦ 0 ¦ 9»)
SELECT INSERT('Quadrätic', «3 ¦ 0 ¦ 20 ¦ 9», «4 ¦ 0 ¦ -1 ¦ 100», 'What')
SELECT REPLACE(«'aAbaa' ¦ 101 ¦ NULL», «'a' ¦ '' ¦ 1», «'xx' ¦ ''»)
SELECT TRIM(«LEADING ¦ TRAILING ¦ BOTH» «'x' ¦ 'xy' ¦ ' '» FROM «'xxaxx' ¦ 'xyxyaxy' ¦ ' a '»)
SELECT SUBSTRING('Hello' FROM 2 FOR 3), SUBSTRING('Hello' FROM -2), POSITION('L' IN 'Hello'), LOCATE('l', 'Hello', 4), LOCATE('e', 'Größe'), TRIM('x' FROM 'xax')
SELECT CONCAT_WS(«',' ¦ '' ¦ NULL», 'a', «NULL ¦ '' ¦ 1.0», 'c')
SELECT ELT(«0 ¦ 2 ¦ 4 ¦ '1' ¦ NULL», 'a', 'b', 3), SPACE(3), FIELD(2, 1, 2.0), MAKE_SET(5, 'a', 'b', 'c'), EXPORT_SET(5, 'Y', 'N', ',', 4)
SELECT CHAR(77, 121), CHAR(0xC3A4 USING utf8mb4), UNHEX('4142'), UNHEX('zz'), FROM_BASE64('YWJj'), FROM_BASE64('*'), HEX(UNHEX('0f'))
SELECT SOUNDEX(«'Hello' ¦ 'Quadratically' ¦ 'Robert' ¦ ''»)
SELECT SHA2('abc', «224 ¦ 256 ¦ 384 ¦ 512 ¦ 0 ¦ 1»)
SELECT REGEXP_REPLACE('a1b22', '[0-9]+', '#'), REGEXP_SUBSTR('a1b22', '[0-9]{2}'), REGEXP_INSTR('ä1b22', '2'), REGEXP_REPLACE('ABC', 'b', '')
SELECT REGEXP_LIKE('Abc', '^a'), REGEXP_LIKE('Abc', '^a', 'c'), REGEXP_SUBSTR('a1b22', '[0-9]+', 1, 2)
SELECT INET_ATON('10.0.5.9'), INET_NTOA(167773449), INET_ATON('x'), HEX(INET6_ATON('::1')), INET6_NTOA(INET6_ATON('fdfe::5a55:caff:fefa:9089')), IS_IPV4('1.2.3.4'), IS_IPV6('1.2.3.4')
SELECT LENGTH(UUID()), SLEEP(0), DATABASE(), SCHEMA(), CONNECTION_ID() > 0
SELECT BIN_TO_UUID(UUID_TO_BIN('6ccd780c-baba-1026-9564-5b8c656024db')), HEX(UUID_TO_BIN('6ccd780c-baba-1026-9564-5b8c656024db', 1)), IS_UUID('x')
-- moment: '2020-02-29 13:04:05.25' ¦ '2021-01-03' ¦ '1999-12-31 23:59:59' ¦ 20240101 ¦ 'x' ¦ NULL
SELECT «YEAR ¦ MONTH ¦ DAY ¦ DAYOFMONTH ¦ DAYOFWEEK ¦ WEEKDAY ¦ DAYOFYEAR ¦ QUARTER ¦ WEEK ¦ WEEKOFYEAR ¦ YEARWEEK ¦ DAYNAME ¦ MONTHNAME ¦ LAST_DAY ¦ TO_DAYS ¦ TO_SECONDS ¦ DATE ¦ TIMESTAMP»(«moment»)
SELECT «HOUR ¦ MINUTE ¦ SECOND ¦ MICROSECOND ¦ TIME ¦ TIME_TO_SEC»(«'2020-02-29 13:04:05' ¦ '10:05:03' ¦ '272:59:59' ¦ '-01:02:03' ¦ 100503 ¦ NULL»)
SELECT «WEEK ¦ YEARWEEK»(«'2021-01-03' ¦ '2018-12-31' ¦ '2000-01-01' ¦ '2024-06-15'», «0 ¦ 1 ¦ 2 ¦ 3 ¦ 4 ¦ 5 ¦ 6 ¦ 7»)
SELECT «DATE_ADD ¦ DATE_SUB»(«'2020-01-31' ¦ '2020-02-29 23:59:59' ¦ DATE '2020-03-31'», INTERVAL «1 DAY ¦ -1 MONTH ¦ 1 YEAR ¦ 2 WEEK ¦ 1 QUARTER ¦ 25 HOUR ¦ 90 MINUTE ¦ 1 SECOND ¦ '1:30' HOUR_MINUTE ¦ '1 2' DAY_HOUR ¦ '1-2' YEAR_MONTH ¦ '1 1:1:1' DAY_SECOND ¦ NULL DAY ¦ 9000 YEAR»)
SELECT '2020-01-31' + INTERVAL 1 MONTH, INTERVAL 1 DAY + '2020-01-31', '2020-01-31' - INTERVAL 1 SECOND, ADDDATE('2020-01-31', 31), SUBDATE('2020-01-31', 31), ADDDATE('2020-01-31', INTERVAL 1 DAY)
SELECT EXTRACT(«YEAR ¦ MONTH ¦ DAY ¦ WEEK ¦ QUARTER ¦ HOUR ¦ MINUTE ¦ SECOND ¦ MICROSECOND ¦ YEAR_MONTH ¦ DAY_HOUR ¦ DAY_MINUTE ¦ DAY_SECOND ¦ HOUR_MINUTE ¦ HOUR_SECOND ¦ MINUTE_SECOND ¦ SECOND_MICROSECOND» FROM '2019-07-02 01:02:03.000123')
SELECT TIMESTAMPDIFF(«YEAR ¦ QUARTER ¦ MONTH ¦ WEEK ¦ DAY ¦ HOUR ¦ MINUTE ¦ SECOND ¦ MICROSECOND», «'2020-01-31 12:00:00' ¦ '2023-05-01'», '2021-02-28 11:00:00')
SELECT TIMESTAMPADD(«YEAR ¦ MONTH ¦ WEEK ¦ DAY ¦ HOUR ¦ MINUTE», «1 ¦ -13», '2020-01-31')
SELECT DATE_FORMAT(«'2009-10-04 22:23:00' ¦ '2021-01-01 00:05:09.5'», «'%W %M %Y' ¦ '%H:%i:%s' ¦ '%D %y %a %d %m %b %j' ¦ '%k %I %r %T %S %w' ¦ '%X %V %x %v %U %u' ¦ '%c %e %h %l %p %f %% %q'»)
SELECT STR_TO_DATE(«'01,5,2013', '%d,%m,%Y' ¦ 'May 1, 2013', '%M %d,%Y' ¦ '2013-05-01 09:30:17', '%Y-%m-%d %H:%i:%s' ¦ '09:30:17', '%h:%i:%s' ¦ 'x', '%Y' ¦ '31/02/2020', '%d/%m/%Y' ¦ '1 Jan 20 3:04 PM', '%e %b %y %l:%i %p'»)
SELECT DATEDIFF(«moment», '2020-03-01 23:00:00')
SELECT «ADDTIME ¦ SUBTIME»(«'2007-12-31 23:59:59' ¦ '01:00:00'», «'1 1:1:1' ¦ '02:00:00' ¦ '-00:00:01'»)
SELECT TIMEDIFF('2000-01-01 00:00:00', '2000-01-02 01:00:01'), TIMEDIFF('10:00:00', '09:30:00'), TIMEDIFF('2000-01-01 00:00:00', '10:00:00'), TIME_FORMAT('100:00:00', '%H %k %h %I %l')
SELECT MAKEDATE(2011, 32), MAKEDATE(2011, 0), MAKETIME(12, 15, 30), MAKETIME(1, 60, 0), SEC_TO_TIME(2378), SEC_TO_TIME(-90000), FROM_DAYS(730669), PERIOD_ADD(200801, 14), PERIOD_DIFF(200802, 200703)
SELECT UNIX_TIMESTAMP('2015-11-13 10:20:19'), FROM_UNIXTIME(1447430881), FROM_UNIXTIME(1447430881, '%Y %D %M'), FROM_UNIXTIME(-1), CONVERT_TZ('2004-01-01 12:00:00', '+00:00', '+10:00'), TIMESTAMP('2003-12-31 12:00:00', '12:00:00')
SELECT GET_FORMAT(«DATE ¦ DATETIME ¦ TIME», «'USA' ¦ 'ISO' ¦ 'EUR' ¦ 'JIS' ¦ 'INTERNAL'»)
SELECT NOW() = CURRENT_TIMESTAMP, CURDATE() = DATE(NOW()), CURRENT_DATE = UTC_DATE(), LOCALTIME = NOW(), CURTIME() = TIME(NOW()), UTC_TIMESTAMP() = LOCALTIMESTAMP, UNIX_TIMESTAMP() = UNIX_TIMESTAMP(NOW()), SYSDATE() >= NOW(), LENGTH(NOW(3)), UTC_TIME() = CURRENT_TIME
-- document: '{"a": 1, "b": [10, 20, {"c": "x"}], "d": null}' ¦ '[1, [2, 3]]'
SELECT JSON_EXTRACT(«document», «'$' ¦ '$.a' ¦ '$.b[1]' ¦ '$.b[2].c' ¦ '$.z' ¦ '$.d' ¦ '$[1][0]' ¦ '$.b[*]' ¦ '$.*' ¦ '$**.c' ¦ '$[last]' ¦ '$.a', '$.b[0]'»)
SELECT «JSON_SET ¦ JSON_INSERT ¦ JSON_REPLACE ¦ JSON_ARRAY_APPEND»('{"a": 1, "b": [10, 20]}', «'$.a' ¦ '$.b' ¦ '$.b[1]'», «5 ¦ 'x' ¦ NULL ¦ TRUE ¦ JSON_ARRAY(1)»)
SELECT «JSON_SET ¦ JSON_INSERT ¦ JSON_REPLACE»('{"a": 1, "b": [10, 20]}', «'$.n' ¦ '$.b[5]' ¦ '$.n.m'», 2.5)
SELECT JSON_REMOVE(«document», «'$.a' ¦ '$.b[0]' ¦ '$[0]' ¦ '$.z'»)
SELECT «JSON_TYPE ¦ JSON_LENGTH ¦ JSON_DEPTH ¦ JSON_KEYS ¦ JSON_VALID ¦ JSON_UNQUOTE»(«'{"a": 1, "b": [2]}' ¦ '[]' ¦ '"x"' ¦ '12' ¦ '1.5' ¦ 'true' ¦ 'null' ¦ NULL»)
SELECT JSON_CONTAINS(«'{"a": 1, "b": [1, 2]}' ¦ '[1, 2, [3]]'», «'1' ¦ '{"a": 1}' ¦ '[1, 3]' ¦ '{"b": [2]}'»)
SELECT JSON_CONTAINS('{"a": [1, 2]}', '2', '$.a'), JSON_CONTAINS_PATH('{"a": 1}', 'one', '$.a', '$.z'), JSON_CONTAINS_PATH('{"a": 1}', 'all', '$.a', '$.z'), JSON_OVERLAPS('[1, 2]', '[2, 3]'), JSON_VALID('{'), JSON_QUOTE('a"b'), JSON_VALUE('{"a": "x"}', '$.a')
SELECT JSON_ARRAY(), JSON_ARRAY(1, 'a', NULL, TRUE, 1.50), JSON_OBJECT('a', 1, 'b', JSON_ARRAY('x')), JSON_ARRAY_INSERT('[1, 2]', '$[1]', 'x'), JSON_LENGTH('{"a": [1, 2]}', '$.a')
SELECT «JSON_MERGE_PATCH ¦ JSON_MERGE_PRESERVE»(«'{"a": 1, "b": 2}' ¦ '[1]'», «'{"a": null, "c": 3}' ¦ '[2]' ¦ '3'»)
SELECT JSON_SEARCH('["abc", {"x": "abd"}]', «'one' ¦ 'all'», «'abc' ¦ 'ab%' ¦ 'z'»)
SELECT JSON_EXTRACT('{', '$')
SELECT JSON_EXTRACT('{}', 'x')
SELECT no_such_function(1)
SELECT ABS(1, 2)
SELECT «AES_ENCRYPT('a', 'b') IS NULL ¦ FOUND_ROWS() >= 0 ¦ GET_LOCK('a', 0) ¦ EXTRACTVALUE('<a>x</a>', '/a') ¦ CHARSET('a')»
CREATE TABLE j (id INT PRIMARY KEY, doc JSON)
INSERT INTO j VALUES (1, '{"name": "Ann", "age": 31, "tags": ["a", "b"]}'), (2, '{"name": "bob", "age": 7}'), (3, NULL)
INSERT INTO j VALUES (4, '{')
SELECT id, JSON_UNQUOTE(JSON_EXTRACT(doc, '$.name')), JSON_EXTRACT(doc, '$.age') + 1, JSON_LENGTH(doc, '$.tags') FROM j
SELECT id FROM j WHERE JSON_EXTRACT(doc, '$.age') «> 10 ¦ = 7 ¦ IS NULL ¦ BETWEEN 1 AND 9»
SELECT id FROM j WHERE JSON_EXTRACT(doc, '$.name') = 'Ann'
SELECT id, doc->'$.name', doc->>'$.tags[1]' FROM j WHERE doc->>'$.age' > 5 ORDER BY doc->'$.age'
SELECT id FROM j WHERE 'a' MEMBER OF (doc->'$.tags')
UPDATE j SET doc = JSON_SET(doc, '$.age', JSON_EXTRACT(doc, '$.age') + 1) WHERE id = 2
SELECT * FROM j
SELECT JSON_ARRAYAGG(id), JSON_OBJECTAGG(id, id * 2) FROM j
