-- The row types of tables and views: their names, values and catalog entries.
CREATE TABLE book (id int PRIMARY KEY, gone int, title varchar(10) NOT NULL DEFAULT 'none', price numeric(5, 2));
--> CREATE TABLE
ALTER TABLE book DROP COLUMN gone;
--> ALTER TABLE
CREATE TABLE note (body text);
--> CREATE TABLE
CREATE VIEW cheap AS SELECT id, title FROM book WHERE price < 10;
--> CREATE VIEW
INSERT INTO book VALUES (1, 'Emma', 5), (2, 'Ulysses', 25.5);
--> INSERT 0 2
INSERT INTO note VALUES ('a b'), (NULL);
--> INSERT 0 2
CREATE MATERIALIZED VIEW titles AS SELECT title FROM book;
--> SELECT 2
CREATE SEQUENCE counter;
--> CREATE SEQUENCE
CREATE TYPE spot AS (x int, y int);
--> CREATE TYPE
SELECT pg_typeof(b), pg_typeof(b.*), pg_typeof(ROW(b.*)), pg_typeof(ARRAY[b]), b FROM book b ORDER BY b;
--> pg_typeof | pg_typeof | pg_typeof | pg_typeof | b
--> book | book | record | book[] | (1,Emma,5.00)
--> book | book | record | book[] | (2,Ulysses,25.50)
SELECT pg_typeof(c), c, pg_typeof(t) FROM cheap c, titles t;
--> pg_typeof | c | pg_typeof
--> cheap | (1,Emma) | titles
--> cheap | (1,Emma) | titles
SELECT pg_typeof(s), pg_typeof(x), to_json(x), (x).a FROM (SELECT * FROM book) s, book x (a, b) WHERE a = s.id ORDER BY a;
--> pg_typeof | pg_typeof | to_json | a
--> record | book | {"id":1,"title":"Emma","price":5.00} | 1
--> record | book | {"id":2,"title":"Ulysses","price":25.50} | 2
SELECT n, n IS NULL, n IS NOT NULL, n IS DISTINCT FROM NULL FROM note n ORDER BY n;
--> n | ?column? | ?column? | ?column?
--> ("a b") | f | t | t
--> () | t | f | t
SELECT b.id, n, n IS NULL FROM book b LEFT JOIN note n ON b.id = 1 AND body > '' ORDER BY 1;
--> id | n | ?column?
--> 1 | ("a b") | f
--> 2 | NULL | t
SELECT NULL::book, '(7,,1.234)'::book, ROW(8, 'far too long a title', 2)::book, '{"(1,a,2)",NULL}'::book[], '{}'::_book;
--> book | book | row | book | _book
--> NULL | (7,,1.23) | (8,"far too lo",2.00) | {"(1,a,2.00)",NULL} | {}
SELECT (NULL::book).*, ('(1,a)'::cheap).title, pg_typeof((NULL::pg_class).relname);
--> id | title | price | title | pg_typeof
--> NULL | NULL | NULL | a | name
SELECT pg_typeof(c) FROM pg_class c WHERE relname = 'book';
--> pg_typeof
--> pg_class
SELECT pg_typeof(t), (t).table_name FROM information_schema.tables t WHERE table_name = 'book';
--> pg_typeof | table_name
--> information_schema.tables | book
SELECT NULL::counter;
--> ERROR 42704 at 14: type "counter" does not exist
SELECT NULL::book_pkey;
--> ERROR 42704 at 14: type "book_pkey" does not exist
SELECT NULL::book(3);
--> ERROR 42601 at 14: type modifier is not allowed for type "book"
SELECT '(1,a)'::book;
--> ERROR 22P02 at 8: malformed record literal: "(1,a)"
--> DETAIL: Too few columns.
SELECT ROW(1, 2, 3, 4)::book;
--> ERROR 42846 at 23: cannot cast type record to book
--> DETAIL: Input has too many columns.
SELECT c::spot FROM cheap c;
--> ERROR 42846 at 9: cannot cast type cheap to spot
SELECT c::text::cheap, ROW(c.*)::cheap, c::record FROM cheap c;
--> c | row | c
--> (1,Emma) | (1,Emma) | (1,Emma)
SELECT s::cheap FROM (SELECT 1, 'x') s;
--> s
--> (1,x)
SELECT id FROM book b WHERE b IN ('(1,Emma,5)', ROW(3, 'x', 1)::book) OR b = ANY ('{"(9,,)"}'::book[]);
--> id
--> 1
SELECT b = c, b < c, b *= c, b *< c FROM book b, book c ORDER BY b, c;
--> ?column? | ?column? | ?column? | ?column?
--> t | f | t | f
--> f | t | f | t
--> f | f | f | f
--> t | f | t | f
SELECT '(-1,0)'::spot *> '(1,0)'::spot, ROW(1.0)::record *= ROW(1.00)::record, '(,)'::spot *= '(,)'::spot;
--> ?column? | ?column? | ?column?
--> t | f | t
SELECT array_agg(b ORDER BY b), json_agg(b ORDER BY id), count(DISTINCT b) FROM book b;
--> array_agg | json_agg | count
--> {"(1,Emma,5.00)","(2,Ulysses,25.50)"} | [{"id":1,"title":"Emma","price":5.00},
-->  {"id":2,"title":"Ulysses","price":25.50}] | 2
SELECT pg_typeof(u), u.title FROM unnest(ARRAY(SELECT b FROM book b)) u ORDER BY 2;
--> pg_typeof | title
--> book | Emma
--> book | Ulysses
SELECT pg_typeof(r), r FROM json_populate_record(NULL::book, '{"id": 3, "price": 1.239}') r;
--> pg_typeof | r
--> book | (3,,1.24)
SELECT * FROM jsonb_populate_recordset(ROW(0, 'old', 0)::book, '[{"id": 3}, {"title": "new"}]');
--> id | title | price
--> 3 | old | 0.00
--> 0 | new | 0.00
INSERT INTO book SELECT (jsonb_populate_record(b, '{"id": 3}')).* FROM book b WHERE id = 1 RETURNING book, pg_typeof(book);
--> book | pg_typeof
--> (3,Emma,5.00) | book
--> INSERT 0 1
INSERT INTO book VALUES (3, 'Kim', 1) ON CONFLICT (id) DO UPDATE SET title = pg_typeof(excluded) WHERE book <> excluded
  RETURNING title;
--> title
--> book
--> INSERT 0 1
UPDATE cheap c SET title = 'Kim' WHERE id = 3 RETURNING c, pg_typeof(c);
--> c | pg_typeof
--> (3,Kim) | cheap
--> UPDATE 1
CREATE TABLE nothing ();
--> CREATE TABLE
INSERT INTO nothing DEFAULT VALUES;
--> INSERT 0 1
SELECT n, '()'::nothing, ROW()::nothing, to_json(n) FROM nothing n;
--> n | nothing | row | to_json
--> () | () | () | {}
-- Records keep the names of their fields where the type of the expression does not have them.
SELECT to_json(r) FROM (SELECT a FROM (SELECT 1 AS p) a UNION ALL SELECT b FROM (SELECT 'x'::text AS q, 2 AS r) b) s (r);
--> to_json
--> {"p":1}
--> {"q":"x","r":2}
SELECT to_jsonb(CASE WHEN a.p = 1 THEN a ELSE ROW(1, 2) END) FROM (VALUES (1), (2)) a (p);
--> to_jsonb
--> {"p": 1}
--> {"f1": 1, "f2": 2}
-- Columns and domains.
CREATE DOMAIN priced AS book CHECK ((VALUE).price > 0);
--> CREATE DOMAIN
CREATE TABLE shelf (id int, best book DEFAULT '(0,zero,0)', rest book[], sold priced, PRIMARY KEY (id));
--> CREATE TABLE
INSERT INTO shelf SELECT id, b, ARRAY[b, NULL], b FROM book b;
--> INSERT 0 3
INSERT INTO shelf (id, best.title, rest[1].id) VALUES (4, 'part', 5);
--> INSERT 0 1
INSERT INTO shelf (id, sold) VALUES (5, '(1,free,0)');
--> ERROR 23514: value for domain priced violates check constraint "priced_check"
UPDATE shelf SET best.price = 1, rest[2].title = 'second', sold.id = 9 WHERE id = 1;
--> UPDATE 1
UPDATE shelf SET sold.price = -1 WHERE id = 1;
--> ERROR 23514: value for domain priced violates check constraint "priced_check"
SELECT *, (best).title, rest[1].id, (sold).id FROM shelf ORDER BY best;
--> id | best | rest | sold | title | id | id
--> 1 | (1,Emma,1.00) | {"(1,Emma,5.00)","(,second,)"} | (9,Emma,5.00) | Emma | 1 | 9
--> 2 | (2,Ulysses,25.50) | {"(2,Ulysses,25.50)",NULL} | (2,Ulysses,25.50) | Ulysses | 2 | 2
--> 3 | (3,Kim,5.00) | {"(3,Kim,5.00)",NULL} | (3,Kim,5.00) | Kim | 3 | 3
--> 4 | (,part,) | {"(5,,)"} | NULL | part | 5 | NULL
CREATE TABLE copies AS SELECT b, c FROM book b LEFT JOIN cheap c USING (id);
--> SELECT 3
SELECT * FROM copies ORDER BY 1;
--> b | c
--> (1,Emma,5.00) | (1,Emma)
--> (2,Ulysses,25.50) | NULL
--> (3,Kim,5.00) | (3,Kim)
CREATE TABLE own (next own);
--> ERROR 42704 at 24: type "own" does not exist
-- The catalogs.
SELECT t.typname, t.typtype, t.typcategory, t.typlen, t.typalign, t.typstorage, t.typrelid::regclass, t.typelem::regtype,
  t.typarray::regtype, t.typinput, t.typreceive, pg_type_is_visible(t.oid), format_type(t.oid, NULL)
  FROM pg_type t WHERE ltrim(typname, '_') IN ('book', 'cheap', 'titles', 'counter', 'spot', 'pg_class') ORDER BY 1;
--> typname | typtype | typcategory | typlen | typalign | typstorage | typrelid | typelem | typarray | typinput | typreceive | pg_type_is_visible | format_type
--> _book | b | A | -1 | d | x | - | book | - | array_in | array_recv | t | book[]
--> _cheap | b | A | -1 | d | x | - | cheap | - | array_in | array_recv | t | cheap[]
--> _pg_class | b | A | -1 | d | x | - | pg_class | - | array_in | array_recv | t | pg_class[]
--> _spot | b | A | -1 | d | x | - | spot | - | array_in | array_recv | t | spot[]
--> _titles | b | A | -1 | d | x | - | titles | - | array_in | array_recv | t | titles[]
--> book | c | C | -1 | d | x | book | - | book[] | record_in | record_recv | t | book
--> cheap | c | C | -1 | d | x | cheap | - | cheap[] | record_in | record_recv | t | cheap
--> pg_class | c | C | -1 | d | x | pg_class | - | pg_class[] | record_in | record_recv | t | pg_class
--> spot | c | C | -1 | d | x | spot | - | spot[] | record_in | record_recv | t | spot
--> titles | c | C | -1 | d | x | titles | - | titles[] | record_in | record_recv | t | titles
SELECT relname, reltype::regtype FROM pg_class WHERE relname IN ('book', 'book_pkey', 'cheap', 'titles', 'counter', 'spot')
  ORDER BY 1;
--> relname | reltype
--> book | book
--> book_pkey | -
--> cheap | cheap
--> counter | -
--> spot | spot
--> titles | titles
SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'shelf'::regclass AND attnum > 0
  ORDER BY attnum;
--> attname | format_type
--> id | integer
--> best | book
--> rest | book[]
--> sold | priced
SELECT column_name, data_type, udt_name, udt_schema = current_schema FROM information_schema.columns
  WHERE table_name = 'shelf' ORDER BY ordinal_position;
--> column_name | data_type | udt_name | ?column?
--> id | integer | int4 | f
--> best | USER-DEFINED | book | t
--> rest | ARRAY | _book | t
--> sold | USER-DEFINED | book | t
SELECT classid::regclass::text, objsubid, deptype FROM pg_depend
  WHERE refobjid = 'book'::regtype AND classid <> 'pg_constraint'::regclass ORDER BY 1, 2, 3;
--> classid | objsubid | deptype
--> pg_attrdef | 0 | n
--> pg_class | 1 | n
--> pg_class | 2 | n
--> pg_type | 0 | i
--> pg_type | 0 | n
SELECT refobjid::regclass, deptype FROM pg_depend WHERE objid = 'book'::regtype;
--> refobjid | deptype
--> book | i
SELECT to_regtype('book[]'), to_regtype('counter'), 'information_schema.tables'::regtype, has_type_privilege('book', 'usage');
--> to_regtype | to_regtype | regtype | has_type_privilege
--> book[] | NULL | information_schema.tables | t
CREATE TABLE _note (a int);
--> CREATE TABLE
SELECT typname, typelem::regtype FROM pg_type WHERE typname IN ('_note', '__note') AND typelem <> '_note'::regtype
  AND typelem = 0;
--> typname | typelem
--> _note | -
-- Types and relations share their names.
CREATE TYPE mood AS ENUM ('calm');
--> CREATE TYPE
CREATE TYPE book AS (a int);
--> ERROR 42710: type "book" already exists
CREATE TYPE cheap AS ENUM ();
--> ERROR 42710: type "cheap" already exists
CREATE DOMAIN titles AS int;
--> ERROR 42710: type "titles" already exists
CREATE TYPE counter AS (a int);
--> ERROR 42P07: relation "counter" already exists
CREATE TYPE book_pkey AS (a int);
--> ERROR 42P07: relation "book_pkey" already exists
CREATE TYPE book_pkey AS ENUM ();
--> CREATE TYPE
CREATE TABLE mood ();
--> ERROR 42710: type "mood" already exists
--> HINT: A relation has an associated type of the same name, so you must use a name that doesn't conflict with any existing type.
CREATE VIEW priced AS SELECT 1;
--> ERROR 42710: type "priced" already exists
--> HINT: A relation has an associated type of the same name, so you must use a name that doesn't conflict with any existing type.
CREATE SEQUENCE mood;
--> ERROR 42710: type "mood" already exists
--> HINT: A relation has an associated type of the same name, so you must use a name that doesn't conflict with any existing type.
CREATE TABLE spot ();
--> ERROR 42P07: relation "spot" already exists
CREATE INDEX spot ON note (body);
--> ERROR 42P07: relation "spot" already exists
CREATE INDEX mood ON note (body);
--> CREATE INDEX
ALTER TABLE note RENAME TO priced;
--> ERROR 42710: type "priced" already exists
ALTER TABLE note RENAME TO spot;
--> ERROR 42P07: relation "spot" already exists
ALTER TYPE mood RENAME TO note;
--> ERROR 42710: type "note" already exists
ALTER TYPE spot RENAME TO note;
--> ERROR 42P07: relation "note" already exists
ALTER TYPE note RENAME TO memo;
--> ERROR 42809: note is a table's row type
--> HINT: Use ALTER TABLE instead.
ALTER TYPE note ADD ATTRIBUTE a int;
--> ERROR 42809: "note" is not a composite type
ALTER TYPE note OWNER TO CURRENT_USER;
--> ERROR 42809: note is a table's row type
--> HINT: Use ALTER TABLE instead.
ALTER TYPE note ADD VALUE 'a';
--> ERROR 42809: note is not an enum
DROP TYPE note;
--> ERROR 2BP01: cannot drop type note because table note requires it
--> HINT: You can drop table note instead.
DROP TYPE cheap CASCADE;
--> ERROR 2BP01: cannot drop type cheap because view cheap requires it
--> HINT: You can drop view cheap instead.
DROP DOMAIN note;
--> ERROR 42809: "note" is not a domain
-- A prepared statement follows its row types.
PREPARE wrap (note) AS SELECT to_json($1)::text, ROW('x')::note::text;
--> PREPARE
EXECUTE wrap('(a)');
--> to_json | row
--> {"body":"a"} | (x)
ALTER TABLE note RENAME body TO content;
--> ALTER TABLE
EXECUTE wrap('(a)');
--> to_json | row
--> {"content":"a"} | (x)
BEGIN;
--> BEGIN
ALTER TABLE note ADD extra int;
--> ALTER TABLE
SELECT '(a,1)'::note;
--> note
--> (a,1)
ROLLBACK;
--> ROLLBACK
SELECT '(a,1)'::note;
--> ERROR 22P02 at 8: malformed record literal: "(a,1)"
--> DETAIL: Too many columns.
-- A whole row in a list is not expanded when a view is stored or shown.
CREATE VIEW wrapped AS SELECT b, b.*::book AS starred, ROW(b.*::book, 1)::text AS nested FROM book b;
--> CREATE VIEW
SELECT pg_get_viewdef('wrapped'), * FROM wrapped ORDER BY b;
--> pg_get_viewdef | b | starred | nested
-->  SELECT b.*::book AS b,
-->     b.*::book AS starred,
-->     (ROW(b.*::book, 1))::text AS nested
-->    FROM book b; | (1,Emma,5.00) | (1,Emma,5.00) | ("(1,Emma,5.00)",1)
-->  SELECT b.*::book AS b,
-->     b.*::book AS starred,
-->     (ROW(b.*::book, 1))::text AS nested
-->    FROM book b; | (2,Ulysses,25.50) | (2,Ulysses,25.50) | ("(2,Ulysses,25.50)",1)
-->  SELECT b.*::book AS b,
-->     b.*::book AS starred,
-->     (ROW(b.*::book, 1))::text AS nested
-->    FROM book b; | (3,Kim,5.00) | (3,Kim,5.00) | ("(3,Kim,5.00)",1)
-- Attribute notation calls a function.
CREATE FUNCTION shout(book) RETURNS text LANGUAGE sql AS 'SELECT upper(($1).title)';
--> CREATE FUNCTION
SELECT (b).row_to_json, (title).length FROM book b ORDER BY id;
--> row_to_json | length
--> {"id":1,"title":"Emma","price":5.00} | 4
--> {"id":2,"title":"Ulysses","price":25.50} | 7
--> {"id":3,"title":"Kim","price":5.00} | 3
SELECT (b).missing FROM book b;
--> ERROR 42703 at 9: column b.missing does not exist
SELECT (best).missing FROM shelf;
--> ERROR 42703 at 9: column "missing" not found in data type book
SELECT b.shout, (b).shout FROM book b ORDER BY id;
--> shout | shout
--> EMMA | EMMA
--> ULYSSES | ULYSSES
--> KIM | KIM
