CREATE TABLE vc (a varchar(1), b varchar, c character varying(4) DEFAULT 'abc');
--> CREATE TABLE
\d vc
-->                                 Table "public.vc"
-->  Column |         Type         | Collation | Nullable |         Default
--> --------+----------------------+-----------+----------+--------------------------
-->  a      | character varying(1) |           |          |
-->  b      | character varying    |           |          |
-->  c      | character varying(4) |           |          | 'abc'::character varying
INSERT INTO vc VALUES ('a', 'b'), ('A', NULL), ('1', ''), (2, 3);
--> INSERT 0 4
INSERT INTO vc VALUES ('cd', 'x');
--> ERROR 22001: value too long for type character varying(1)
INSERT INTO vc VALUES ('c     ', 'x');
--> INSERT 0 1
INSERT INTO vc VALUES ('', 'abc', 'abcd ');
--> INSERT 0 1
INSERT INTO vc VALUES ('', 'abc', 'abcdé');
--> ERROR 22001: value too long for type character varying(4)
INSERT INTO vc SELECT 'toolong';
--> ERROR 22001: value too long for type character varying(1)
INSERT INTO vc SELECT b || 'zzz' FROM vc;
--> ERROR 22001: value too long for type character varying(1)
INSERT INTO vc VALUES ('é', 'häß', 'äöüß');
--> INSERT 0 1
UPDATE vc SET a = 'xx' WHERE a = 'a';
--> ERROR 22001: value too long for type character varying(1)
SELECT * FROM vc ORDER BY a, b;
--> a | b | c
--> "" | abc | abcd
--> 1 | "" | abc
--> 2 | 3 | abc
--> A | NULL | abc
--> a | b | abc
--> c | x | abc
--> é | häß | äöüß
SELECT * FROM vc WHERE a <> 'c' ORDER BY 1, 2;
--> a | b | c
--> "" | abc | abcd
--> 1 | "" | abc
--> 2 | 3 | abc
--> A | NULL | abc
--> a | b | abc
--> é | häß | äöüß
SELECT a, length(c), char_length(c), octet_length(c), bit_length(c) FROM vc ORDER BY 1, 2;
--> a | length | char_length | octet_length | bit_length
--> "" | 4 | 4 | 4 | 32
--> 1 | 3 | 3 | 3 | 24
--> 2 | 3 | 3 | 3 | 24
--> A | 3 | 3 | 3 | 24
--> a | 3 | 3 | 3 | 24
--> c | 3 | 3 | 3 | 24
--> é | 4 | 4 | 8 | 64
SELECT 'abc'::varchar(2), cast('abcdef' AS varchar(3)), 'x'::varchar(0);
--> ERROR 22023 at 62: length for type varchar must be at least 1
SELECT 12345::varchar(3), 1.5::varchar(2), true::varchar(2);
--> varchar | varchar | varchar
--> 123 | 1. | tr
SELECT pg_typeof('a'::varchar(3)), pg_typeof('a'::varchar || 'b'), 'a'::varchar = 'a'::text, 'a'::varchar(3) = 'a '::char(3);
--> pg_typeof | pg_typeof | ?column? | ?column?
--> character varying | text | t | t
CREATE TABLE bad (a varchar(0));
--> ERROR 22023 at 21: length for type varchar must be at least 1
CREATE TABLE bad (a varchar(10485761));
--> ERROR 22023 at 21: length for type varchar cannot exceed 10485760
CREATE TABLE bad (a varchar(x));
--> ERROR 42601 at 29: syntax error at or near "x"
CREATE TABLE bad (a varchar('3'));
--> ERROR 42601 at 29: syntax error at or near "'3'"
CREATE TABLE bad (a int(3));
--> ERROR 42601 at 24: syntax error at or near "("
CREATE TABLE bad (a nosuch);
--> ERROR 42704 at 21: type "nosuch" does not exist
CREATE TABLE bad (a varchar DEFAULT 5 + 'x');
--> ERROR 22P02 at 41: invalid input syntax for type integer: "x"
ALTER TABLE vc ALTER a TYPE varchar(10);
--> ALTER TABLE
INSERT INTO vc VALUES ('abcdefghij');
--> INSERT 0 1
ALTER TABLE vc ALTER a TYPE varchar(3);
--> ERROR 22001: value too long for type character varying(3)
SELECT a FROM vc WHERE length(a) > 3;
--> a
--> abcdefghij
SELECT a::varchar(3) COLLATE "C" FROM vc WHERE a > 'b' ORDER BY 1;
--> a
--> c
--> é
SELECT 'a' COLLATE "nosuch";
--> ERROR 42704 at 12: collation "nosuch" for encoding "UTF8" does not exist
SELECT 1 COLLATE "C";
--> ERROR 42804 at 10: collations are not supported by type integer
