-- Keys of types whose order is not that of signed integers or texts.
CREATE TABLE positions (p pg_lsn PRIMARY KEY, x xid8);
--> CREATE TABLE
CREATE INDEX ON positions (x DESC);
--> CREATE INDEX
INSERT INTO positions VALUES ('0/1', '1'), ('FFFFFFFF/0', '18446744073709551615'), ('7FFFFFFF/0', '9223372036854775807'), ('80000000/0', '9223372036854775808'), ('0/0', '0'), ('1/0', '300');
--> INSERT 0 6
SELECT * FROM positions ORDER BY p;
--> p | x
--> 0/0 | 0
--> 0/1 | 1
--> 1/0 | 300
--> 7FFFFFFF/0 | 9223372036854775807
--> 80000000/0 | 9223372036854775808
--> FFFFFFFF/0 | 18446744073709551615
SELECT * FROM positions WHERE p > '1/0' ORDER BY p;
--> p | x
--> 7FFFFFFF/0 | 9223372036854775807
--> 80000000/0 | 9223372036854775808
--> FFFFFFFF/0 | 18446744073709551615
SELECT * FROM positions WHERE p < '80000000/0' ORDER BY p DESC;
--> p | x
--> 7FFFFFFF/0 | 9223372036854775807
--> 1/0 | 300
--> 0/1 | 1
--> 0/0 | 0
SELECT x FROM positions ORDER BY x DESC;
--> x
--> 18446744073709551615
--> 9223372036854775808
--> 9223372036854775807
--> 300
--> 1
--> 0
SELECT x FROM positions WHERE x > '500'::xid8 ORDER BY x;
--> x
--> 9223372036854775807
--> 9223372036854775808
--> 18446744073709551615
SELECT min(p), max(p) FROM positions;
--> min | max
--> 0/0 | FFFFFFFF/0
CREATE TABLE plain AS SELECT p, x FROM positions;
--> SELECT 6
SELECT p FROM plain ORDER BY p DESC;
--> p
--> FFFFFFFF/0
--> 80000000/0
--> 7FFFFFFF/0
--> 1/0
--> 0/1
--> 0/0
SELECT x FROM plain ORDER BY p, x;
--> x
--> 0
--> 1
--> 300
--> 9223372036854775807
--> 9223372036854775808
--> 18446744073709551615
SELECT min(p), max(p) FROM plain;
--> min | max
--> 0/0 | FFFFFFFF/0
SELECT p FROM positions JOIN plain USING (p) WHERE p BETWEEN '1/0' AND '80000000/0' ORDER BY p;
--> p
--> 1/0
--> 7FFFFFFF/0
--> 80000000/0
CREATE TABLE spans (r int4range PRIMARY KEY, n numrange);
--> CREATE TABLE
CREATE INDEX ON spans (n DESC);
--> CREATE INDEX
INSERT INTO spans VALUES ('[1,5)', '(1,2]'), ('empty', 'empty'), ('(,)', '(,)'), ('(,3)', '[1,2)'), ('[1,)', '[1,2]'), ('[-5,2)', '(1.0,2)'), ('[1,4)', NULL);
--> INSERT 0 7
SELECT r FROM spans ORDER BY r;
--> r
--> empty
--> (,3)
--> (,)
--> [-5,2)
--> [1,4)
--> [1,5)
--> [1,)
SELECT n FROM spans WHERE n > '[1,2)' ORDER BY n DESC;
--> n
--> (1,2]
--> (1.0,2)
--> [1,2]
