-- The functions of tablefunc and fuzzystrmatch.
\pset format unaligned
\pset null (null)
CREATE EXTENSION tablefunc;
CREATE EXTENSION fuzzystrmatch;
CREATE TABLE sales (region text, manager text, quarter int, amount text);
INSERT INTO sales VALUES ('east', 'Ann', 1, '10'), ('east', 'Bo', 3, '30'), ('west', 'Cy', 2, NULL), (NULL, 'Di', 1, '5'),
    ('east', 'Ann', 4, '40');
SELECT * FROM crosstab('SELECT region, quarter, amount FROM sales ORDER BY 1, 2') AS t(region text, a text, b text);
SELECT * FROM crosstab3('SELECT region, quarter, amount FROM sales ORDER BY 1, 2');
SELECT * FROM crosstab('SELECT region, manager, quarter, amount FROM sales ORDER BY 1, 3', 'SELECT generate_series(1, 3)')
    AS t(region text, manager text, q1 int, q2 numeric, q3 float8);
SELECT n, t.* FROM generate_series(1, 2) n, crosstab(format('SELECT 1, 2, %s', n)) AS t(a int, b int);
SELECT * FROM crosstab('SELECT 1, 2') AS t(a int, b int);
SELECT * FROM crosstab('SELECT 1, 2, 3') AS t(a int, b text);
SELECT * FROM crosstab('SELECT 1, 2, 3', 'VALUES (1), (1)') AS t(a int, b int);
SELECT * FROM crosstab('SELECT 1, 2, 3', 'VALUES (1), (2)') AS t(a int, b int);
SELECT * FROM crosstab('DELETE FROM sales RETURNING 1, 2, 3') AS t(a int, b int);
SELECT * FROM crosstab('SELECT missing') AS t(a int, b int);
SELECT crosstab('SELECT 1, 2, 3');
CREATE ROLE table_reader;
SET ROLE table_reader;
SELECT * FROM crosstab2('SELECT region, quarter, amount FROM sales LIMIT 0') LIMIT 0;
SELECT * FROM crosstab('SELECT region, quarter, amount FROM sales') AS t(a text, b text);
RESET ROLE;
DROP ROLE table_reader;
CREATE TABLE staff (id int, boss int, rank int);
INSERT INTO staff VALUES (1, NULL, 0), (2, 1, 2), (3, 1, 1), (4, 2, 0), (11, 4, 0);
SELECT * FROM connectby('staff', 'id', 'boss', 'rank', '1', 0, '/') AS t(id int, boss int, level int, path text, n int);
SELECT * FROM connectby('staff', 'id', 'boss', '2', 1) AS t(id int, boss int, level int);
SELECT * FROM connectby('staff', 'id', 'boss', '2', 1) AS t(id text, boss text, level int);
UPDATE staff SET boss = 11 WHERE id = 1;
SELECT * FROM connectby('staff', 'id', 'boss', '1', 0) AS t(id int, boss int, level int);
SELECT count(*), abs(avg(x) - 5) < 1 FROM normal_rand(1000, 5, 1) x;

SELECT name, soundex(name), difference(name, 'Smith'), metaphone(name, 10), dmetaphone(name), dmetaphone_alt(name)
FROM unnest(string_to_array('Schmidt Thompson Knight Caesar Gallegos Filipowicz Jose Xavier Wright laugh Bacchus 42 '
    'Michael McHugh edge Rogier sugar Zhao dumb Aeneas Whitney Tagliaro', ' ')) name;
SELECT levenshtein('kitten', 'sitting'), levenshtein('naïve', 'naive', 2, 3, 4), levenshtein('', 'abc'),
    levenshtein_less_equal('extensive', 'exhaustive', 2), levenshtein_less_equal('a', 'ab', 1, 1, 1, 5);
SELECT levenshtein(repeat('a', 256), 'b');
SELECT metaphone('a', 0);
