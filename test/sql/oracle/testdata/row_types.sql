-- The row types of tables and views: their names, values and catalog entries.
CREATE TABLE book (id int PRIMARY KEY, gone int, title varchar(10) NOT NULL DEFAULT 'none', price numeric(5, 2));
ALTER TABLE book DROP COLUMN gone;
CREATE TABLE note (body text);
CREATE VIEW cheap AS SELECT id, title FROM book WHERE price < 10;
INSERT INTO book VALUES (1, 'Emma', 5), (2, 'Ulysses', 25.5);
INSERT INTO note VALUES ('a b'), (NULL);
CREATE MATERIALIZED VIEW titles AS SELECT title FROM book;
CREATE SEQUENCE counter;
CREATE TYPE spot AS (x int, y int);
SELECT pg_typeof(b), pg_typeof(b.*), pg_typeof(ROW(b.*)), pg_typeof(ARRAY[b]), b FROM book b ORDER BY b;
SELECT pg_typeof(c), c, pg_typeof(t) FROM cheap c, titles t;
SELECT pg_typeof(s), pg_typeof(x), to_json(x), (x).a FROM (SELECT * FROM book) s, book x (a, b) WHERE a = s.id ORDER BY a;
SELECT n, n IS NULL, n IS NOT NULL, n IS DISTINCT FROM NULL FROM note n ORDER BY n;
SELECT b.id, n, n IS NULL FROM book b LEFT JOIN note n ON b.id = 1 AND body > '' ORDER BY 1;
SELECT NULL::book, '(7,,1.234)'::book, ROW(8, 'far too long a title', 2)::book, '{"(1,a,2)",NULL}'::book[], '{}'::_book;
SELECT (NULL::book).*, ('(1,a)'::cheap).title, pg_typeof((NULL::pg_class).relname);
SELECT pg_typeof(c) FROM pg_class c WHERE relname = 'book';
SELECT pg_typeof(t), (t).table_name FROM information_schema.tables t WHERE table_name = 'book';
SELECT NULL::counter;
SELECT NULL::book_pkey;
SELECT NULL::book(3);
SELECT '(1,a)'::book;
SELECT ROW(1, 2, 3, 4)::book;
SELECT c::spot FROM cheap c;
SELECT c::text::cheap, ROW(c.*)::cheap, c::record FROM cheap c;
SELECT s::cheap FROM (SELECT 1, 'x') s;
SELECT id FROM book b WHERE b IN ('(1,Emma,5)', ROW(3, 'x', 1)::book) OR b = ANY ('{"(9,,)"}'::book[]);
SELECT b = c, b < c, b *= c, b *< c FROM book b, book c ORDER BY b, c;
SELECT '(-1,0)'::spot *> '(1,0)'::spot, ROW(1.0)::record *= ROW(1.00)::record, '(,)'::spot *= '(,)'::spot;
SELECT array_agg(b ORDER BY b), json_agg(b ORDER BY id), count(DISTINCT b) FROM book b;
SELECT pg_typeof(u), u.title FROM unnest(ARRAY(SELECT b FROM book b)) u ORDER BY 2;
SELECT pg_typeof(r), r FROM json_populate_record(NULL::book, '{"id": 3, "price": 1.239}') r;
SELECT * FROM jsonb_populate_recordset(ROW(0, 'old', 0)::book, '[{"id": 3}, {"title": "new"}]');
INSERT INTO book SELECT (jsonb_populate_record(b, '{"id": 3}')).* FROM book b WHERE id = 1 RETURNING book, pg_typeof(book);
INSERT INTO book VALUES (3, 'Kim', 1) ON CONFLICT (id) DO UPDATE SET title = pg_typeof(excluded) WHERE book <> excluded
  RETURNING title;
UPDATE cheap c SET title = 'Kim' WHERE id = 3 RETURNING c, pg_typeof(c);
CREATE TABLE nothing ();
INSERT INTO nothing DEFAULT VALUES;
SELECT n, '()'::nothing, ROW()::nothing, to_json(n) FROM nothing n;
-- Records keep the names of their fields where the type of the expression does not have them.
SELECT to_json(r) FROM (SELECT a FROM (SELECT 1 AS p) a UNION ALL SELECT b FROM (SELECT 'x'::text AS q, 2 AS r) b) s (r);
SELECT to_jsonb(CASE WHEN a.p = 1 THEN a ELSE ROW(1, 2) END) FROM (VALUES (1), (2)) a (p);
-- Columns and domains.
CREATE DOMAIN priced AS book CHECK ((VALUE).price > 0);
CREATE TABLE shelf (id int, best book DEFAULT '(0,zero,0)', rest book[], sold priced, PRIMARY KEY (id));
INSERT INTO shelf SELECT id, b, ARRAY[b, NULL], b FROM book b;
INSERT INTO shelf (id, best.title, rest[1].id) VALUES (4, 'part', 5);
INSERT INTO shelf (id, sold) VALUES (5, '(1,free,0)');
UPDATE shelf SET best.price = 1, rest[2].title = 'second', sold.id = 9 WHERE id = 1;
UPDATE shelf SET sold.price = -1 WHERE id = 1;
SELECT *, (best).title, rest[1].id, (sold).id FROM shelf ORDER BY best;
CREATE TABLE copies AS SELECT b, c FROM book b LEFT JOIN cheap c USING (id);
SELECT * FROM copies ORDER BY 1;
CREATE TABLE own (next own);
-- The catalogs.
SELECT t.typname, t.typtype, t.typcategory, t.typlen, t.typalign, t.typstorage, t.typrelid::regclass, t.typelem::regtype,
  t.typarray::regtype, t.typinput, t.typreceive, pg_type_is_visible(t.oid), format_type(t.oid, NULL)
  FROM pg_type t WHERE ltrim(typname, '_') IN ('book', 'cheap', 'titles', 'counter', 'spot', 'pg_class') ORDER BY 1;
SELECT relname, reltype::regtype FROM pg_class WHERE relname IN ('book', 'book_pkey', 'cheap', 'titles', 'counter', 'spot')
  ORDER BY 1;
SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'shelf'::regclass AND attnum > 0
  ORDER BY attnum;
SELECT column_name, data_type, udt_name, udt_schema = current_schema FROM information_schema.columns
  WHERE table_name = 'shelf' ORDER BY ordinal_position;
SELECT classid::regclass::text, objsubid, deptype FROM pg_depend
  WHERE refobjid = 'book'::regtype AND classid <> 'pg_constraint'::regclass ORDER BY 1, 2, 3;
SELECT refobjid::regclass, deptype FROM pg_depend WHERE objid = 'book'::regtype;
SELECT to_regtype('book[]'), to_regtype('counter'), 'information_schema.tables'::regtype, has_type_privilege('book', 'usage');
CREATE TABLE _note (a int);
SELECT typname, typelem::regtype FROM pg_type WHERE typname IN ('_note', '__note') AND typelem <> '_note'::regtype
  AND typelem = 0;
-- Types and relations share their names.
CREATE TYPE mood AS ENUM ('calm');
CREATE TYPE book AS (a int);
CREATE TYPE cheap AS ENUM ();
CREATE DOMAIN titles AS int;
CREATE TYPE counter AS (a int);
CREATE TYPE book_pkey AS (a int);
CREATE TYPE book_pkey AS ENUM ();
CREATE TABLE mood ();
CREATE VIEW priced AS SELECT 1;
CREATE SEQUENCE mood;
CREATE TABLE spot ();
CREATE INDEX spot ON note (body);
CREATE INDEX mood ON note (body);
ALTER TABLE note RENAME TO priced;
ALTER TABLE note RENAME TO spot;
ALTER TYPE mood RENAME TO note;
ALTER TYPE spot RENAME TO note;
ALTER TYPE note RENAME TO memo;
ALTER TYPE note ADD ATTRIBUTE a int;
ALTER TYPE note OWNER TO CURRENT_USER;
ALTER TYPE note ADD VALUE 'a';
DROP TYPE note;
DROP TYPE cheap CASCADE;
DROP DOMAIN note;
-- A prepared statement follows its row types.
PREPARE wrap (note) AS SELECT to_json($1)::text, ROW('x')::note::text;
EXECUTE wrap('(a)');
ALTER TABLE note RENAME body TO content;
EXECUTE wrap('(a)');
BEGIN;
ALTER TABLE note ADD extra int;
SELECT '(a,1)'::note;
ROLLBACK;
SELECT '(a,1)'::note;
-- A whole row in a list is not expanded when a view is stored or shown.
CREATE VIEW wrapped AS SELECT b, b.*::book AS starred, ROW(b.*::book, 1)::text AS nested FROM book b;
SELECT pg_get_viewdef('wrapped'), * FROM wrapped ORDER BY b;
-- Attribute notation calls a function.
CREATE FUNCTION shout(book) RETURNS text LANGUAGE sql AS 'SELECT upper(($1).title)';
SELECT (b).row_to_json, (title).length FROM book b ORDER BY id;
SELECT (b).missing FROM book b;
SELECT (best).missing FROM shelf;
SELECT b.shout, (b).shout FROM book b ORDER BY id;
