\set VERBOSITY verbose
CREATE TYPE insenum AS ENUM ('L1', 'L2');
--> CREATE TYPE
ALTER TYPE insenum ADD VALUE 'i1' BEFORE 'L2';
--> ALTER TYPE
ALTER TYPE insenum ADD VALUE 'i2' BEFORE 'L2';
--> ALTER TYPE
ALTER TYPE insenum ADD VALUE 'i3' AFTER 'i1';
--> ALTER TYPE
ALTER TYPE insenum ADD VALUE 'i1';
--> ERROR 42710: enum label "i1" already exists
ALTER TYPE insenum ADD VALUE IF NOT EXISTS 'i1';
--> NOTICE 42710: enum label "i1" already exists, skipping
--> ALTER TYPE
ALTER TYPE insenum ADD VALUE 'x' AFTER 'nosuch';
--> ERROR 22023: "nosuch" is not an existing enum label
ALTER TYPE nosuch ADD VALUE 'x';
--> ERROR 42704: type "nosuch" does not exist
ALTER TYPE insenum RENAME VALUE 'i1' TO 'first';
--> ALTER TYPE
ALTER TYPE insenum RENAME VALUE 'nosuch' TO 'first';
--> ERROR 22023: "nosuch" is not an existing enum label
ALTER TYPE insenum RENAME VALUE 'i2' TO 'first';
--> ERROR 42710: enum label "first" already exists
SELECT enumlabel FROM pg_enum WHERE enumtypid = 'insenum'::regtype ORDER BY enumsortorder;
--> enumlabel
--> L1
--> first
--> i3
--> i2
--> L2
CREATE TYPE e2 AS ENUM ();
--> CREATE TYPE
CREATE TYPE e4 AS ENUM ('aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa');
--> ERROR 42602: invalid enum label "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
--> DETAIL: Labels must be 63 bytes or less.
CREATE TABLE enumtest (col insenum);
--> CREATE TABLE
INSERT INTO enumtest VALUES ('L1'), ('L2'), ('first'), ('i3'), (NULL), ('i2');
--> INSERT 0 6
INSERT INTO enumtest VALUES ('l1');
--> ERROR 22P02 at 30: invalid input value for enum insenum: "l1"
INSERT INTO enumtest VALUES ('');
--> ERROR 22P02 at 30: invalid input value for enum insenum: ""
INSERT INTO enumtest VALUES (1);
--> ERROR 42804 at 30: column "col" is of type insenum but expression is of type integer
--> HINT: You will need to rewrite or cast the expression.
INSERT INTO enumtest VALUES ('L1'::text);
--> ERROR 42804 at 30: column "col" is of type insenum but expression is of type text
--> HINT: You will need to rewrite or cast the expression.
SELECT col FROM enumtest ORDER BY col;
--> col
--> L1
--> first
--> i3
--> i2
--> L2
--> NULL
SELECT * FROM enumtest WHERE col > 'first' ORDER BY col DESC;
--> col
--> L2
--> i2
--> i3
SELECT * FROM enumtest WHERE col <= 'i3'::insenum ORDER BY 1;
--> col
--> L1
--> first
--> i3
SELECT * FROM enumtest WHERE col = 'nosuch';
--> ERROR 22P02 at 36: invalid input value for enum insenum: "nosuch"
SELECT min(col), max(col), count(DISTINCT col), array_agg(col ORDER BY col), enum_range(min(col), 'i2') FROM enumtest;
--> min | max | count | array_agg | enum_range
--> L1 | L2 | 5 | {L1,first,i3,i2,L2,NULL} | {L1,first,i3,i2}
SELECT enum_first(NULL::insenum), enum_last(NULL::insenum), enum_range(NULL::insenum), enum_range('first'::insenum, NULL), enum_range(NULL, 'i2'::insenum), enum_range('i2'::insenum, 'first');
--> enum_first | enum_last | enum_range | enum_range | enum_range | enum_range
--> L1 | L2 | {L1,first,i3,i2,L2} | {first,i3,i2,L2} | {L1,first,i3,i2} | {}
SELECT enum_first(1);
--> ERROR 42883 at 8: function enum_first(integer) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT 'L1'::insenum::text, 'L1'::text::insenum, 'L1'::insenum || 'x', 'L1' = 'L1'::insenum, length('L1'::insenum);
--> ERROR 42883 at 94: function length(insenum) does not exist
--> HINT: No function matches the given name and argument types. You might need to add explicit type casts.
SELECT 'L1'::insenum || 'x', 'L1'::insenum::varchar(1), upper('L1'::insenum::text);
--> ?column? | varchar | upper
--> L1x | L | L1
SELECT 'L1'::insenum = 'L1'::text;
--> ERROR 42883 at 22: operator does not exist: insenum = text
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT 'L1'::insenum < 1;
--> ERROR 42883 at 22: operator does not exist: insenum < integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT ARRAY['L1', 'i2']::insenum[], 'L1'::insenum = ANY ('{L1,L2}'), '{L1,x}'::insenum[];
--> ERROR 22P02 at 71: invalid input value for enum insenum: "x"
SELECT col, count(*) FROM enumtest GROUP BY col HAVING col > 'L1' ORDER BY 2, 1;
--> col | count
--> first | 1
--> i3 | 1
--> i2 | 1
--> L2 | 1
CREATE TABLE enumparent (id insenum PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE enumchild (parent insenum REFERENCES enumparent);
--> CREATE TABLE
INSERT INTO enumparent VALUES ('L1');
--> INSERT 0 1
INSERT INTO enumchild VALUES ('L1'), ('L2');
--> ERROR 23503: insert or update on table "enumchild" violates foreign key constraint "enumchild_parent_fkey"
--> DETAIL: Key (parent)=(L2) is not present in table "enumparent".
--> SCHEMA: public
--> TABLE: enumchild
--> CONSTRAINT: enumchild_parent_fkey
INSERT INTO enumchild VALUES ('L1');
--> INSERT 0 1
DELETE FROM enumparent;
--> ERROR 23503: update or delete on table "enumparent" violates foreign key constraint "enumchild_parent_fkey" on table "enumchild"
--> DETAIL: Key (id)=(L1) is still referenced from table "enumchild".
--> SCHEMA: public
--> TABLE: enumchild
--> CONSTRAINT: enumchild_parent_fkey
CREATE TYPE bogus AS ENUM ('good', 'bad', 'ugly');
--> CREATE TYPE
CREATE TABLE enumchild_bogus (parent bogus REFERENCES enumparent);
--> ERROR 42804: foreign key constraint "enumchild_bogus_parent_fkey" cannot be implemented
--> DETAIL: Key columns "parent" and "id" are of incompatible types: bogus and insenum.
DROP TYPE bogus;
--> DROP TYPE
DROP TYPE insenum;
--> ERROR 2BP01: cannot drop type insenum because other objects depend on it
--> DETAIL: column col of table enumtest depends on type insenum
--> column id of table enumparent depends on type insenum
--> column parent of table enumchild depends on type insenum
--> HINT: Use DROP ... CASCADE to drop the dependent objects too.
DROP TYPE insenum CASCADE;
--> NOTICE 00000: drop cascades to 3 other objects
--> DETAIL: drop cascades to column col of table enumtest
--> drop cascades to column id of table enumparent
--> drop cascades to column parent of table enumchild
--> DROP TYPE
BEGIN;
--> BEGIN
CREATE TYPE bogus AS ENUM ('good');
--> CREATE TYPE
ALTER TYPE bogus ADD VALUE 'bad';
--> ALTER TYPE
ROLLBACK;
--> ROLLBACK
CREATE TYPE bogus AS ENUM ('good');
--> CREATE TYPE
BEGIN;
--> BEGIN
ALTER TYPE bogus ADD VALUE 'new';
--> ALTER TYPE
SAVEPOINT x;
--> SAVEPOINT
ROLLBACK TO x;
--> ROLLBACK
SELECT enum_first(NULL::bogus);
--> enum_first
--> good
ROLLBACK;
--> ROLLBACK
ALTER TYPE bogus RENAME TO bogon;
--> ALTER TYPE
ALTER TYPE bogon OWNER TO nosuch;
--> ERROR 42704: role "nosuch" does not exist
ALTER TYPE bogon SET SCHEMA nosuch;
--> ERROR 3F000: schema "nosuch" does not exist
CREATE SCHEMA other;
--> CREATE SCHEMA
ALTER TYPE bogon SET SCHEMA other;
--> ALTER TYPE
SELECT 'good'::bogon;
--> ERROR 42704 at 16: type "bogon" does not exist
SELECT 'good'::other.bogon;
--> bogon
--> good
DROP TYPE other.bogon, nosuch;
--> ERROR 42704: type "nosuch" does not exist
DROP TYPE IF EXISTS nosuch, other.bogon;
--> NOTICE 00000: type "nosuch" does not exist, skipping
--> DROP TYPE
\dT
-->      List of data types
-->  Schema | Name | Description
--> --------+------+-------------
-->  public | e2   |
--> (1 row)
-- Booleans.
SELECT bool 't', bool '   f           ', bool 'true', bool 'false', bool 'y', bool 'yes', bool 'n', bool 'no', bool 'on', bool 'off', bool 'of', bool '1', bool '0', bool 'TRU', bool 'fa';
--> bool | bool | bool | bool | bool | bool | bool | bool | bool | bool | bool | bool | bool | bool | bool
--> t | f | t | f | t | t | f | f | t | f | f | t | f | t | f
SELECT bool 'test';
--> ERROR 22P02 at 13: invalid input syntax for type boolean: "test"
SELECT bool 'foo';
--> ERROR 22P02 at 13: invalid input syntax for type boolean: "foo"
SELECT bool 'yeah';
--> ERROR 22P02 at 13: invalid input syntax for type boolean: "yeah"
SELECT bool 'nay';
--> ERROR 22P02 at 13: invalid input syntax for type boolean: "nay"
SELECT bool 'o';
--> ERROR 22P02 at 13: invalid input syntax for type boolean: "o"
SELECT bool 'on_';
--> ERROR 22P02 at 13: invalid input syntax for type boolean: "on_"
SELECT bool 'off_';
--> ERROR 22P02 at 13: invalid input syntax for type boolean: "off_"
SELECT bool '11';
--> ERROR 22P02 at 13: invalid input syntax for type boolean: "11"
SELECT bool '000';
--> ERROR 22P02 at 13: invalid input syntax for type boolean: "000"
SELECT bool '';
--> ERROR 22P02 at 13: invalid input syntax for type boolean: ""
SELECT bool 't' OR bool 'f', bool 't' AND bool 'f', NOT bool 'f', bool 't' = bool 'f', bool 't' <> bool 'f', bool 't' > bool 'f', bool 't' <= bool 'f', 'TrUe'::text::boolean, '  tru e '::text::boolean;
--> ERROR 22P02: invalid input syntax for type boolean: "  tru e "
SELECT ''::text::boolean;
--> ERROR 22P02: invalid input syntax for type boolean: ""
SELECT 0::boolean, 5::boolean, true::int, true::text, true::varchar(2), false::char(5), (true::text || 'x');
--> bool | bool | int4 | text | varchar | bpchar | ?column?
--> f | t | 1 | true | tr | false | truex
SELECT 1::int8::boolean;
--> ERROR 42846 at 15: cannot cast type bigint to boolean
SELECT true::int8;
--> ERROR 42846 at 12: cannot cast type boolean to bigint
SELECT 1.5::boolean;
--> ERROR 42846 at 11: cannot cast type numeric to boolean
SELECT NULL AND false, NULL AND true, NULL OR true, NULL OR false, NOT NULL, NULL IS TRUE, NULL IS NOT TRUE, NULL IS UNKNOWN, true IS NOT UNKNOWN, NULL IS FALSE, NULL::boolean IS NOT FALSE;
--> ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column? | ?column?
--> f | NULL | t | NULL | NULL | f | t | t | t | f | t
SELECT 1 AND true;
--> ERROR 42804 at 8: argument of AND must be type boolean, not type integer
SELECT 'x' AND true;
--> ERROR 22P02 at 8: invalid input syntax for type boolean: "x"
SELECT NOT 1;
--> ERROR 42804 at 12: argument of NOT must be type boolean, not type integer
SELECT 1 IS TRUE;
--> ERROR 42804 at 8: argument of IS TRUE must be type boolean, not type integer
SELECT true = 1;
--> ERROR 42883 at 13: operator does not exist: boolean = integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT 't' = true, true IN ('f', 't'), CASE WHEN 'yes' THEN 1 END;
--> ?column? | ?column? | case
--> t | t | 1
SELECT booleq(true, false), boolne(true, false), bool_and(x), bool_or(x), every(x), count(x) FROM (VALUES (true), (false), (NULL)) v(x);
--> booleq | boolne | bool_and | bool_or | every | count
--> f | t | f | t | f | 2
SELECT bool_and(x), bool_or(x) FROM (VALUES (NULL::boolean)) v(x);
--> bool_and | bool_or
--> NULL | NULL
SELECT 1 WHERE 1;
--> ERROR 42804 at 16: argument of WHERE must be type boolean, not type integer
SELECT 1 WHERE 'maybe';
--> ERROR 22P02 at 16: invalid input syntax for type boolean: "maybe"
SELECT 1 WHERE NULL;
--> ?column?
SELECT 1 WHERE '1';
--> ?column?
--> 1
-- char, varchar, name.
SELECT char 'c' = char 'c' AS true, char(3) 'abcd', varchar(3) 'abcd', 'abcd'::char, 'abcd'::varchar(2), ''::char(2) = ' ', 'a'::character varying;
--> true | bpchar | varchar | bpchar | varchar | ?column? | varchar
--> t | abc | abc | a | ab | t | a
CREATE TABLE c1 (a char, b char(4), c varchar, d varchar(4), e name, f "char");
--> CREATE TABLE
\d c1
-->                        Table "public.c1"
-->  Column |         Type         | Collation | Nullable | Default
--> --------+----------------------+-----------+----------+---------
-->  a      | character(1)         |           |          |
-->  b      | character(4)         |           |          |
-->  c      | character varying    |           |          |
-->  d      | character varying(4) |           |          |
-->  e      | name                 |           |          |
-->  f      | "char"               |           |          |
INSERT INTO c1 VALUES ('a', 'a', 'a', 'a', 'a', 'a'), ('A', 'abcd    ', 'abcd    ', 'abcd    ', 'x', 'xyz'), ('', '', '', '', '', ''), (1, 2, 3, 4, 5, 6);
--> ERROR 42804 at 152: column "f" is of type "char" but expression is of type integer
--> HINT: You will need to rewrite or cast the expression.
INSERT INTO c1 (a) VALUES ('cd');
--> ERROR 22001: value too long for type character(1)
INSERT INTO c1 (b) VALUES ('abcde');
--> ERROR 22001: value too long for type character(4)
INSERT INTO c1 (d) VALUES ('abcde');
--> ERROR 22001: value too long for type character varying(4)
INSERT INTO c1 (d) VALUES ('abcd '), ('é日本語 ');
--> INSERT 0 2
INSERT INTO c1 (d) VALUES (12345);
--> ERROR 22001: value too long for type character varying(4)
INSERT INTO c1 (d) VALUES (12345::text);
--> ERROR 22001: value too long for type character varying(4)
UPDATE c1 SET d = d || 'x' WHERE length(d) = 4;
--> ERROR 22001: value too long for type character varying(4)
SELECT *, length(b), length(d), octet_length(b) FROM c1 ORDER BY a, b;
--> a | b | c | d | e | f | length | length | octet_length
--> NULL | NULL | NULL | abcd | NULL | NULL | NULL | 4 | NULL
--> NULL | NULL | NULL | é日本語 | NULL | NULL | NULL | 4 | NULL
SELECT a FROM c1 WHERE a < 'a' ORDER BY a;
--> a
SELECT a FROM c1 WHERE b = 'abcd' OR b = 'a';
--> a
SELECT char(0) 'a';
--> ERROR 22023 at 8: length for type char must be at least 1
SELECT varchar(0) 'a';
--> ERROR 22023 at 8: length for type varchar must be at least 1
SELECT char(10485761) 'a';
--> ERROR 22023 at 8: length for type char cannot exceed 10485760
SELECT varchar(-1) 'a';
--> ERROR 42601 at 16: syntax error at or near "-"
SELECT 'a'::char(1, 2);
--> ERROR 42601 at 19: syntax error at or near ","
SELECT 'a'::text(5);
--> ERROR 42601 at 13: type modifier is not allowed for type "text"
SELECT 'a'::int(5);
--> ERROR 42601 at 16: syntax error at or near "("
SELECT '\101'::"char", '\377'::"char", 'ab'::"char", ''::"char", '\1'::"char", '\9'::"char", E'\\'::"char", 'a'::"char" < 'b', 65::"char", 'é'::"char";
--> char | char | char | char | char | char | char | ?column? | char | char
--> A | \377 | a | "" | \ | \ | \ | t | A | \303
SELECT 300::"char";
--> ERROR 22003: "char" out of range
SELECT 'a'::name || 'b'::name, 'a'::name LIKE 'a%', name 'a' IN ('a', 'b'), 'abc'::name::char(2), ARRAY['a'::name, 'b'];
--> ?column? | ?column? | ?column? | bpchar | array
--> ab | t | t | ab | {a,b}
-- Money and uuid and others by text.
SELECT '123'::money, '$1,234.567'::money, '-5'::money, '(5)'::money, '$ -5'::money, ' 1.5 '::money, '$.50'::money, 1234567::money, 12.345::money, '12'::money * 2, '12'::money / 5, '12'::money / '5'::money, '12.50'::money::numeric, -'5'::money;
--> ERROR 42883 at 232: operator does not exist: - money
--> HINT: No operator matches the given name and argument type. You might need to add an explicit type cast.
SELECT '1.5x'::money;
--> ERROR 22P02 at 8: invalid input syntax for type money: "1.5x"
SELECT '92233720368547758.08'::money;
--> ERROR 22003 at 8: value "92233720368547758.08" is out of range for type money
SELECT '5'::money + 1;
--> ERROR 42883 at 19: operator does not exist: money + integer
--> HINT: No operator matches the given name and argument types. You might need to add explicit type casts.
SELECT '5'::money / 0;
--> ERROR 22012: division by zero
SELECT 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'::uuid, 'A0EEBC999C0B4EF8BB6D6BB9BD380A11'::uuid, '{a0eebc99-9c0b4ef8-bb6d6bb9-bd380a11}'::uuid, 'a0ee-bc99-9c0b-4ef8-bb6d-6bb9-bd38-0a11'::uuid;
--> uuid | uuid | uuid | uuid
--> a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11 | a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11 | a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11 | a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11
SELECT '11111111-1111-1111-1111-111111111111F'::uuid;
--> ERROR 22P02 at 8: invalid input syntax for type uuid: "11111111-1111-1111-1111-111111111111F"
SELECT '{11111111-1111-1111-1111-11111111111}'::uuid;
--> ERROR 22P02 at 8: invalid input syntax for type uuid: "{11111111-1111-1111-1111-11111111111}"
SELECT '111-11111-1111-1111-1111-111111111111'::uuid;
--> ERROR 22P02 at 8: invalid input syntax for type uuid: "111-11111-1111-1111-1111-111111111111"
SELECT '{22222222-2222-2222-2222-222222222222 '::uuid;
--> ERROR 22P02 at 8: invalid input syntax for type uuid: "{22222222-2222-2222-2222-222222222222 "
SELECT '11111111-1111-1111-G111-111111111111'::uuid;
--> ERROR 22P02 at 8: invalid input syntax for type uuid: "11111111-1111-1111-G111-111111111111"
SELECT '11+11111-1111-1111-1111-111111111111'::uuid;
--> ERROR 22P02 at 8: invalid input syntax for type uuid: "11+11111-1111-1111-1111-111111111111"
SELECT length(gen_random_uuid()::text), gen_random_uuid() <> gen_random_uuid(), gen_random_uuid()::text LIKE '________-____-4%';
--> length | ?column? | ?column?
--> 36 | t | t
SELECT '(1,2)'::tid, '0/16AE7F8'::pg_lsn, '0/16AE7F8'::pg_lsn - '0/16AE7F0'::pg_lsn, '1/0'::pg_lsn + 16, '5'::xid, '5'::xid = 5, '5'::cid, '123'::xid8;
--> tid | pg_lsn | ?column? | ?column? | xid | ?column? | cid | xid8
--> (1,2) | 0/16AE7F8 | 8 | 1/10 | 5 | t | 5 | 123
SELECT '(1,99999)'::tid;
--> ERROR 22P02 at 8: invalid input syntax for type tid: "(1,99999)"
SELECT 'x/y'::pg_lsn;
--> ERROR 22P02 at 8: invalid input syntax for type pg_lsn: "x/y"
SELECT '/ABCD'::pg_lsn;
--> ERROR 22P02 at 8: invalid input syntax for type pg_lsn: "/ABCD"
SELECT 'asdf'::xid;
--> ERROR 22P02 at 8: invalid input syntax for type xid: "asdf"
