-- The functions of tablefunc and fuzzystrmatch.
CREATE EXTENSION tablefunc;
--> CREATE EXTENSION
CREATE EXTENSION fuzzystrmatch;
--> CREATE EXTENSION
CREATE TABLE sales (region text, manager text, quarter int, amount text);
--> CREATE TABLE
INSERT INTO sales VALUES ('east', 'Ann', 1, '10'), ('east', 'Bo', 3, '30'), ('west', 'Cy', 2, NULL), (NULL, 'Di', 1, '5'),
    ('east', 'Ann', 4, '40');
--> INSERT 0 5
SELECT * FROM crosstab('SELECT region, quarter, amount FROM sales ORDER BY 1, 2') AS t(region text, a text, b text);
--> region | a | b
--> east | 10 | 30
--> west | NULL | NULL
--> NULL | 5 | NULL
SELECT * FROM crosstab3('SELECT region, quarter, amount FROM sales ORDER BY 1, 2');
--> row_name | category_1 | category_2 | category_3
--> east | 10 | 30 | 40
--> west | NULL | NULL | NULL
--> NULL | 5 | NULL | NULL
SELECT * FROM crosstab('SELECT region, manager, quarter, amount FROM sales ORDER BY 1, 3', 'SELECT generate_series(1, 3)')
    AS t(region text, manager text, q1 int, q2 numeric, q3 float8);
--> region | manager | q1 | q2 | q3
--> east | Ann | 10 | NULL | 30
--> west | Cy | NULL | NULL | NULL
--> NULL | Di | 5 | NULL | NULL
SELECT n, t.* FROM generate_series(1, 2) n, crosstab(format('SELECT 1, 2, %s', n)) AS t(a int, b int);
--> n | a | b
--> 1 | 1 | 1
--> 2 | 1 | 2
SELECT * FROM crosstab('SELECT 1, 2') AS t(a int, b int);
--> ERROR 22023: invalid crosstab source data query
--> DETAIL: The query must return 3 columns: row_name, category, and value.
SELECT * FROM crosstab('SELECT 1, 2, 3') AS t(a int, b text);
--> ERROR 42804: invalid crosstab return type
--> DETAIL: Source value datatype integer does not match return value datatype text in column 2.
SELECT * FROM crosstab('SELECT 1, 2, 3', 'VALUES (1), (1)') AS t(a int, b int);
--> ERROR 42710: duplicate category name
SELECT * FROM crosstab('SELECT 1, 2, 3', 'VALUES (1), (2)') AS t(a int, b int);
--> ERROR 42804: invalid crosstab return type
--> DETAIL: Return row must have 3 columns, not 2.
SELECT * FROM crosstab('DELETE FROM sales RETURNING 1, 2, 3') AS t(a int, b int);
--> ERROR 0A000: DELETE is not allowed in a non-volatile function
--> CONTEXT: SQL statement "DELETE FROM sales RETURNING 1, 2, 3"
SELECT * FROM crosstab('SELECT missing') AS t(a int, b int);
--> ERROR 42703 at 8: column "missing" does not exist
--> QUERY: SELECT missing
SELECT crosstab('SELECT 1, 2, 3');
--> ERROR 0A000: function returning record called in context that cannot accept type record
CREATE ROLE table_reader;
--> CREATE ROLE
SET ROLE table_reader;
--> SET
SELECT * FROM crosstab2('SELECT region, quarter, amount FROM sales LIMIT 0') LIMIT 0;
--> row_name | category_1 | category_2
SELECT * FROM crosstab('SELECT region, quarter, amount FROM sales') AS t(a text, b text);
--> ERROR 42501: permission denied for table sales
--> CONTEXT: SQL statement "SELECT region, quarter, amount FROM sales"
RESET ROLE;
--> RESET
DROP ROLE table_reader;
--> DROP ROLE
CREATE TABLE staff (id int, boss int, rank int);
--> CREATE TABLE
INSERT INTO staff VALUES (1, NULL, 0), (2, 1, 2), (3, 1, 1), (4, 2, 0), (11, 4, 0);
--> INSERT 0 5
SELECT * FROM connectby('staff', 'id', 'boss', 'rank', '1', 0, '/') AS t(id int, boss int, level int, path text, n int);
--> id | boss | level | path | n
--> 1 | NULL | 0 | 1 | 1
--> 3 | 1 | 1 | 1/3 | 2
--> 2 | 1 | 1 | 1/2 | 3
--> 4 | 2 | 2 | 1/2/4 | 4
--> 11 | 4 | 3 | 1/2/4/11 | 5
SELECT * FROM connectby('staff', 'id', 'boss', '2', 1) AS t(id int, boss int, level int);
--> id | boss | level
--> 2 | NULL | 0
--> 4 | 2 | 1
SELECT * FROM connectby('staff', 'id', 'boss', '2', 1) AS t(id text, boss text, level int);
--> ERROR 42804: invalid connectby return type
--> DETAIL: Source key type integer does not match return key type text.
UPDATE staff SET boss = 11 WHERE id = 1;
--> UPDATE 1
SELECT * FROM connectby('staff', 'id', 'boss', '1', 0) AS t(id int, boss int, level int);
--> ERROR 42P19: infinite recursion detected
SELECT count(*), abs(avg(x) - 5) < 1 FROM normal_rand(1000, 5, 1) x;
--> count | ?column?
--> 1000 | t

SELECT name, soundex(name), difference(name, 'Smith'), metaphone(name, 10), dmetaphone(name), dmetaphone_alt(name)
FROM unnest(string_to_array('Schmidt Thompson Knight Caesar Gallegos Filipowicz Jose Xavier Wright laugh Bacchus 42 '
    'Michael McHugh edge Rogier sugar Zhao dumb Aeneas Whitney Tagliaro', ' ')) name;
--> name | soundex | difference | metaphone | dmetaphone | dmetaphone_alt
--> Schmidt | S530 | 4 | SKMTT | XMT | SMT
--> Thompson | T512 | 1 | 0MPSN | TMPS | TMPS
--> Knight | K523 | 1 | NFT | NT | NT
--> Caesar | C260 | 1 | KSR | SSR | SSR
--> Gallegos | G422 | 0 | KLKS | KLKS | KKS
--> Filipowicz | F412 | 0 | FLPWKS | FLPT | FLPF
--> Jose | J200 | 1 | JS | HS | HS
--> Xavier | X160 | 1 | SFR | SF | SFR
--> Wright | W623 | 0 | RFT | RT | RT
--> laugh | L200 | 1 | LF | LF | LF
--> Bacchus | B220 | 1 | BKXS | PKS | PKS
--> 42 | "" | 0 | "" | "" | ""
--> Michael | M240 | 1 | MXL | MKL | MXL
--> McHugh | M220 | 1 | MXF | MK | MK
--> edge | E320 | 1 | EJ | AJ | AJ
--> Rogier | R260 | 1 | RJR | RJ | RJR
--> sugar | S260 | 2 | SKR | XKR | SKR
--> Zhao | Z000 | 1 | SH | J | J
--> dumb | D510 | 2 | TM | TM | TM
--> Aeneas | A520 | 2 | ENS | ANS | ANS
--> Whitney | W350 | 1 | HTN | ATN | ATN
--> Tagliaro | T246 | 0 | TKLR | TKLR | TLR
SELECT levenshtein('kitten', 'sitting'), levenshtein('naïve', 'naive', 2, 3, 4), levenshtein('', 'abc'),
    levenshtein_less_equal('extensive', 'exhaustive', 2), levenshtein_less_equal('a', 'ab', 1, 1, 1, 5);
--> levenshtein | levenshtein | levenshtein | levenshtein_less_equal | levenshtein_less_equal
--> 3 | 4 | 3 | 3 | 1
SELECT levenshtein(repeat('a', 256), 'b');
--> ERROR 22023: levenshtein argument exceeds maximum length of 255 characters
SELECT metaphone('a', 0);
--> ERROR 2200F: output cannot be empty string

-- Queries and result types of the wrong shape.
SELECT * FROM crosstab('SELECT 1, 2, 3') AS t(a int);
--> ERROR 42804: invalid crosstab return type
--> DETAIL: Return row must have at least two columns.
SELECT * FROM crosstab('SELECT 1, 2, 3') AS t(a text, b int);
--> ERROR 42804: invalid crosstab return type
--> DETAIL: Source row_name datatype integer does not match return row_name datatype text.
SELECT * FROM crosstab('SELECT 1, 2', 'SELECT 1') AS t(a int, b int);
--> ERROR 22023: invalid crosstab source data query
--> DETAIL: The query must return at least 3 columns: row_name, category, and value.
SELECT * FROM crosstab('SELECT 1, 2, 3', 'SELECT 1, 2') AS t(a int, b int);
--> ERROR 22023: invalid crosstab categories query
--> DETAIL: The query must return one column.
SELECT * FROM crosstab('SELECT 1, 2, 3', 'SELECT NULL') AS t(a int, b int);
--> ERROR 22004: crosstab category value must not be null
SELECT * FROM connectby('staff', 'id', 'boss', '2', 1) AS t(id int, boss int);
--> ERROR 42804: invalid connectby return type
--> DETAIL: Return row must have 3 columns, not 2.
SELECT * FROM connectby('staff', 'id', 'boss', '2', 1) AS t(id int, boss text, level int);
--> ERROR 42804: invalid connectby return type
--> DETAIL: Source parent key type integer does not match return parent key type text.
SELECT * FROM connectby('staff', 'id', 'boss', '2', 1) AS t(id int, boss int, level text);
--> ERROR 42804: invalid connectby return type
--> DETAIL: Third return column (depth) must be type integer.
SELECT * FROM connectby('staff', 'id', 'boss', '2', 1, '~') AS t(id int, boss int, level int, branch int);
--> ERROR 42804: invalid connectby return type
--> DETAIL: Fourth return column (branch) must be type text.
SELECT * FROM connectby('staff', 'id', 'boss', 'id', '2', 1) AS t(id int, boss int, level int, serial text);
--> ERROR 42804: invalid connectby return type
--> DETAIL: Fourth return column (serial) must be type integer.
