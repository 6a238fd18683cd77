SELECT char 'c' = char 'c' AS true;
--> true
--> t
SELECT 'ab '::char(5) = 'ab', 'ab '::char(5) = 'ab '::text, 'ab'::char(5) || '|', length('ab  '::char(5)), octet_length('ab'::char(5));
--> ?column? | ?column? | ?column? | length | octet_length
--> t | f | ab| | 2 | 5
SELECT 'abc'::char(2), 'abc'::char, 'abcdef'::char(3)::text || '.';
--> bpchar | bpchar | ?column?
--> ab | a | abc.
CREATE TABLE c (f char, g char(4), h bpchar, i "char");
--> CREATE TABLE
\d c
-->                     Table "public.c"
-->  Column |     Type     | Collation | Nullable | Default
--> --------+--------------+-----------+----------+---------
-->  f      | character(1) |           |          |
-->  g      | character(4) |           |          |
-->  h      | bpchar       |           |          |
-->  i      | "char"       |           |          |
INSERT INTO c VALUES ('a', 'b', 'xx  ', 'q');
--> INSERT 0 1
INSERT INTO c VALUES ('ab', 'b', 'x', 'q');
--> ERROR 22001: value too long for type character(1)
INSERT INTO c VALUES ('a ', 'abcd  ', 'x', 'qrs');
--> INSERT 0 1
INSERT INTO c (g) VALUES ('abcde');
--> ERROR 22001: value too long for type character(4)
INSERT INTO c (g) SELECT 'abcde';
--> ERROR 22001: value too long for type character(4)
INSERT INTO c (g) VALUES (12345);
--> ERROR 22001: value too long for type character(4)
INSERT INTO c VALUES (NULL, '', '', '');
--> INSERT 0 1
UPDATE c SET g = 'abcdef';
--> ERROR 22001: value too long for type character(4)
UPDATE c SET g = g || 'z';
--> ERROR 22001: value too long for type character(4)
SELECT *, length(g), octet_length(g) FROM c ORDER BY f, g;
--> f | g | h | i | length | octet_length
--> a | abcd | x | q | 4 | 4
--> a | "b   " | "xx  " | q | 1 | 4
--> NULL | "    " | "" | "" | 0 | 4
SELECT * FROM c WHERE f = 'a' AND g LIKE 'b%';
--> f | g | h | i
--> a | "b   " | "xx  " | q
SELECT * FROM c WHERE g LIKE 'b';
--> f | g | h | i
SELECT 'a'::"char", 'abc'::"char", ''::"char" = '', '\101'::"char", ascii('a'::"char"::text), 97::"char", 'a'::"char"::int;
--> char | char | ?column? | char | ascii | char | int4
--> a | a | t | A | 97 | a | 97
SELECT 1000::"char";
--> ERROR 22003: "char" out of range
SELECT 'x'::char(0);
--> ERROR 22023 at 13: length for type char must be at least 1
SELECT 'x'::char(10485761);
--> ERROR 22023 at 13: length for type char cannot exceed 10485760
SELECT 'x'::char(1, 2);
--> ERROR 42601 at 19: syntax error at or near ","
SELECT 'x'::char(-1);
--> ERROR 42601 at 18: syntax error at or near "-"
CREATE TABLE cx (a char(-1));
--> ERROR 42601 at 25: syntax error at or near "-"
CREATE TABLE cx (a text(4));
--> ERROR 42601 at 20: type modifier is not allowed for type "text"
SELECT min(g), max(g) FROM c;
--> min | max
--> "    " | "b   "
SELECT g, count(*) FROM c GROUP BY g ORDER BY 1;
--> g | count
--> "    " | 1
--> abcd | 1
--> "b   " | 1
SELECT 'ab'::char(5) < 'ab'::char(5) || 'a', 'b'::char(3) > 'a';
--> ?column? | ?column?
--> t | t
SELECT upper('ab'::char(4)) || '|', 'ab'::char(4) LIKE 'ab  ', 'ab'::char(4) ~ 'b$';
--> ?column? | ?column? | ?column?
--> AB| | t | f
SELECT concat('a'::char(3), 'b'), 'a'::char(3) || 'b'::char(3), format('%s|', 'a'::char(3));
--> concat | ?column? | format
--> a  b | ab | a  |
SELECT substr('ab'::char(5), 1, 3) || '|', replace('ab'::char(5), ' ', '-');
--> ?column? | replace
--> ab| | ab
SELECT pg_typeof('a'::char(3)), pg_typeof('a'::char), pg_typeof('a'::bpchar), pg_typeof(upper('a'::char(3)));
--> pg_typeof | pg_typeof | pg_typeof | pg_typeof
--> character | character | character | text
CREATE TABLE cu (a char(3) PRIMARY KEY);
--> CREATE TABLE
INSERT INTO cu VALUES ('a'), ('a ');
--> ERROR 23505: duplicate key value violates unique constraint "cu_pkey"
--> DETAIL: Key (a)=(a  ) already exists.
INSERT INTO cu VALUES ('a'), ('b');
--> INSERT 0 2
SELECT * FROM cu WHERE a = 'a    ';
--> a
--> "a  "
SELECT * FROM cu WHERE a = 'a    '::text;
--> a
SELECT * FROM cu WHERE a IN ('a', 'c  ');
--> a
--> "a  "
