-- Cairn only
-- The notices name timestamps.
SET client_min_messages = warning;
--> SET
CREATE PROCEDURE mark(name text) BEGIN ATOMIC SELECT set_config('mark.' || name, clock_timestamp()::text, false); END;
--> CREATE PROCEDURE
CREATE FUNCTION at(name text) RETURNS timestamptz RETURN current_setting('mark.' || name)::timestamptz;
--> CREATE FUNCTION
CREATE ROLE clerk;
--> CREATE ROLE
CREATE TYPE size AS ENUM ('small', 'large');
--> CREATE TYPE
CREATE FUNCTION shout() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.item := upper(NEW.item); RETURN NEW; END$$;
--> CREATE FUNCTION
CREATE TABLE customers (id serial PRIMARY KEY, name text UNIQUE);
--> CREATE TABLE
CREATE TABLE orders (id serial PRIMARY KEY, customer int REFERENCES customers ON DELETE CASCADE, item text, size size);
--> CREATE TABLE
CREATE TABLE parcels (orders int REFERENCES orders);
--> CREATE TABLE
CREATE INDEX ON orders (item);
--> CREATE INDEX
CREATE VIEW items AS SELECT item FROM orders;
--> CREATE VIEW
CREATE MATERIALIZED VIEW totals WITH (incremental) AS SELECT customer, count(*) FROM orders GROUP BY 1;
--> SELECT 0
GRANT SELECT ON orders TO clerk;
--> GRANT
INSERT INTO customers (name) VALUES ('Ann'), ('Bob');
--> INSERT 0 2
INSERT INTO orders (customer, item) VALUES (1, 'rope'), (2, 'lamp'), (2, 'map');
--> INSERT 0 3
INSERT INTO parcels VALUES (1);
--> INSERT 0 1
CREATE TRIGGER shout BEFORE INSERT OR UPDATE ON orders FOR EACH ROW EXECUTE FUNCTION shout();
--> CREATE TRIGGER
CALL mark('start');
--> CALL

-- Rows come back without firing triggers, and only with the rows that they reference.
DELETE FROM customers WHERE id = 2;
--> DELETE 1
UPDATE orders SET item = 'wire';
--> UPDATE 1
INSERT INTO orders (customer, item) VALUES (1, 'tent');
--> INSERT 0 1
CALL mark('mistake');
--> CALL
SELECT * FROM cairn.preview_flashback(at('start'), '{orders}');
--> ERROR 23503: flashback would violate foreign key constraint "orders_customer_fkey" of table "orders"
--> DETAIL: Key (customer)=(2) is not present in table "customers".
--> HINT: Flash back both tables together, or change those rows first.
SELECT * FROM cairn.preview_flashback(at('start'), '{orders,customers}');
--> action | kind | object | inserted | updated | deleted
--> update | table | public.customers | 1 | 0 | 0
--> update | table | public.orders | 2 | 1 | 1
--> refresh | materialized view | public.totals | NULL | NULL | NULL
BEGIN ISOLATION LEVEL REPEATABLE READ;
--> BEGIN
SELECT count(*) FROM cairn.flashback(at('start'), '{orders,customers}');
--> count
--> 3
INSERT INTO orders (customer, item) VALUES (2, 'axe');
--> INSERT 0 1
SELECT *, xmin::text = pg_current_xact_id()::text AS written FROM orders ORDER BY id;
--> id | customer | item | size | written
--> 1 | 1 | rope | NULL | t
--> 2 | 2 | lamp | NULL | t
--> 3 | 2 | map | NULL | t
--> 5 | 2 | AXE | NULL | t
ROLLBACK;
--> ROLLBACK
SELECT * FROM orders ORDER BY id;
--> id | customer | item | size
--> 1 | 1 | WIRE | NULL
--> 4 | 1 | TENT | NULL
SELECT * FROM cairn.flashback(at('start'), '{orders,customers}');
--> action | kind | object | inserted | updated | deleted
--> update | table | public.customers | 1 | 0 | 0
--> update | table | public.orders | 2 | 1 | 1
--> refresh | materialized view | public.totals | NULL | NULL | NULL
SELECT * FROM totals ORDER BY 1;
--> customer | count
--> 1 | 1
--> 2 | 2
SELECT * FROM cairn.flashback(at('start'), '{orders,customers}');
--> action | kind | object | inserted | updated | deleted

-- A flashback can be undone, unless another table has come to reference its rows.
INSERT INTO parcels VALUES (2);
--> INSERT 0 1
SELECT * FROM cairn.flashback(at('mistake'), '{orders}');
--> ERROR 23503: flashback would violate foreign key constraint "parcels_orders_fkey" of table "parcels"
--> DETAIL: Key (orders)=(2) is not present in table "orders".
--> HINT: Flash back both tables together, or change those rows first.
DELETE FROM parcels WHERE orders = 2;
--> DELETE 1
SELECT * FROM cairn.flashback(at('mistake'), '{orders}');
--> action | kind | object | inserted | updated | deleted
--> update | table | public.orders | 1 | 1 | 2
--> refresh | materialized view | public.totals | NULL | NULL | NULL

-- A dropped table brings what it needs, and what was dropped with it. A prepared statement follows it.
PREPARE listed AS SELECT count(*) FROM orders;
--> PREPARE
EXECUTE listed;
--> count
--> 2
DROP TABLE orders CASCADE;
--> DROP TABLE
DROP TYPE size;
--> DROP TYPE
DROP FUNCTION shout;
--> DROP FUNCTION
ALTER ROLE clerk RENAME TO agent;
--> ALTER ROLE
CREATE VIEW items AS SELECT 1;
--> CREATE VIEW
CALL mark('dropped');
--> CALL
SELECT kind, schema, name, owner FROM cairn.dropped;
--> kind | schema | name | owner
--> table | public | orders | postgres
SELECT f.* FROM cairn.dropped, cairn.flashback(as_of, ARRAY[name]) f;
--> action | kind | object | inserted | updated | deleted
--> restore | type | public.size | NULL | NULL | NULL
--> restore | function | public.shout() | NULL | NULL | NULL
--> restore | table | public.orders | 2 | 0 | 0
--> restore | sequence | public.orders_id_seq | NULL | NULL | NULL
--> alter | table | public.parcels | NULL | NULL | NULL
--> restore | table constraint | parcels_orders_fkey on public.parcels | NULL | NULL | NULL
--> restore | materialized view | public.totals | NULL | NULL | NULL
--> skip | dependent | view items | NULL | NULL | NULL
EXECUTE listed;
--> count
--> 2
INSERT INTO orders (customer, item, size) VALUES (1, 'peg', 'small') RETURNING id > 5, item;
--> ?column? | item
--> t | PEG
--> INSERT 0 1
INSERT INTO orders (customer) VALUES (9);
--> ERROR 23503: insert or update on table "orders" violates foreign key constraint "orders_customer_fkey"
--> DETAIL: Key (customer)=(9) is not present in table "customers".
INSERT INTO parcels VALUES (-1);
--> ERROR 23503: insert or update on table "parcels" violates foreign key constraint "parcels_orders_fkey"
--> DETAIL: Key (orders)=(-1) is not present in table "orders".
SELECT has_table_privilege('agent', 'orders', 'SELECT'), (SELECT count FROM totals);
--> has_table_privilege | count
--> t | 3
SELECT * FROM cairn.flashback(at('dropped'), '{orders}');
--> ERROR 2BP01: cannot flash back column id of table orders because constraint parcels_orders_fkey on table parcels depends on it
--> HINT: Drop that object first. With cascade, the flashback includes views, keys and new routines.
SELECT * FROM cairn.flashback(at('dropped'), '{orders}', cascade => true);
--> action | kind | object | inserted | updated | deleted
--> drop | table | public.orders | 0 | 0 | 3
--> drop | sequence | public.orders_id_seq | NULL | NULL | NULL
--> alter | table | public.parcels | NULL | NULL | NULL
--> drop | table constraint | parcels_orders_fkey on public.parcels | NULL | NULL | NULL
--> drop | materialized view | public.totals | NULL | NULL | NULL
CREATE TABLE orders ();
--> CREATE TABLE
SELECT * FROM cairn.flashback(at('start'), '{orders}');
--> ERROR 42P07: relation "orders" already exists
--> DETAIL: The flashback would bring back another object with that name.
--> HINT: Drop the present one, move it away with ALTER ... SET SCHEMA, or flash back the whole database.
SELECT * FROM cairn.flashback(at('start'), database => 'postgres');
--> action | kind | object | inserted | updated | deleted
--> restore | table | public.orders | 3 | 0 | 0
--> restore | sequence | public.orders_id_seq | NULL | NULL | NULL
--> alter | table | public.parcels | 0 | 0 | 0
--> restore | table constraint | parcels_orders_fkey on public.parcels | NULL | NULL | NULL
--> restore | view | public.items | NULL | NULL | NULL
--> restore | materialized view | public.totals | NULL | NULL | NULL
--> drop | view | public.items | NULL | NULL | NULL
--> drop | table | public.orders | 0 | 0 | 0

-- Definitions return, but the privileges and policies of an existing table do not.
DROP MATERIALIZED VIEW totals;
--> DROP MATERIALIZED VIEW
ALTER TABLE orders DROP item CASCADE, ADD note text, ENABLE ROW LEVEL SECURITY;
--> ALTER TABLE
ALTER TABLE orders RENAME size TO bulk;
--> ALTER TABLE
ALTER TABLE orders RENAME TO purchases;
--> ALTER TABLE
CREATE POLICY noted ON purchases USING (note <> '');
--> CREATE POLICY
REVOKE ALL ON purchases FROM agent;
--> REVOKE
TRUNCATE purchases, parcels RESTART IDENTITY;
--> TRUNCATE TABLE
SELECT * FROM cairn.flashback(at('start'), '{purchases}');
--> ERROR 2BP01: cannot flash back column note of table purchases because policy noted on table purchases depends on it
--> HINT: Drop that object first. With cascade, the flashback includes views, keys and new routines.
ALTER POLICY noted ON purchases USING (id = 1);
--> ALTER POLICY
SELECT * FROM cairn.flashback(at('start'), '{purchases}');
--> action | kind | object | inserted | updated | deleted
--> alter | table | public.purchases | 3 | 0 | 0
--> restore | table column | public.purchases.item | NULL | NULL | NULL
--> rename | table column | public.purchases.bulk to public.purchases.size | NULL | NULL | NULL
--> restore | index | public.orders_item_idx | NULL | NULL | NULL
--> drop | table column | public.purchases.note | NULL | NULL | NULL
--> advance | sequence | public.orders_id_seq | NULL | NULL | NULL
--> restore | view | public.items | NULL | NULL | NULL
SELECT has_table_privilege('agent', oid, 'SELECT'), relrowsecurity FROM pg_class WHERE relname = 'purchases';
--> has_table_privilege | relrowsecurity
--> f | t
SELECT * FROM cairn.flashback(at('start'), database => 'postgres');
--> action | kind | object | inserted | updated | deleted
--> alter | table | public.orders | 0 | 0 | 0
--> rename | table | public.purchases to public.orders | NULL | NULL | NULL
--> drop | policy | noted on public.purchases | NULL | NULL | NULL
--> restore | privileges | public.orders | NULL | NULL | NULL
--> update | table | public.parcels | 1 | 0 | 0
--> restore | materialized view | public.totals | NULL | NULL | NULL

-- A dropped partition returns without its siblings.
CREATE TABLE log (day int) PARTITION BY LIST (day);
--> CREATE TABLE
CREATE TABLE log1 PARTITION OF log FOR VALUES IN (1);
--> CREATE TABLE
CREATE TABLE rest PARTITION OF log DEFAULT;
--> CREATE TABLE
INSERT INTO log VALUES (1), (2);
--> INSERT 0 2
CALL mark('log');
--> CALL
DROP TABLE log1;
--> DROP TABLE
INSERT INTO log VALUES (1), (3);
--> INSERT 0 2
SELECT * FROM cairn.preview_flashback(at('log'), '{log1}');
--> ERROR 23514: flashback would violate the partition constraint of relation "rest"
DELETE FROM log WHERE day = 1;
--> DELETE 1
SELECT * FROM cairn.flashback(at('log'), '{log1}');
--> action | kind | object | inserted | updated | deleted
--> alter | table | public.log | NULL | NULL | NULL
--> restore | table | public.log1 | 1 | 0 | 0
SELECT tableoid::regclass, day FROM log ORDER BY day;
--> tableoid | day
--> log1 | 1
--> rest | 2
--> rest | 3

-- Newer constraints of domains apply, and a key that is NOT VALID gets no new violations.
CREATE DOMAIN positive AS int;
--> CREATE DOMAIN
CREATE TABLE notes (n positive, customer int);
--> CREATE TABLE
INSERT INTO notes VALUES (0, 77);
--> INSERT 0 1
ALTER TABLE notes ADD FOREIGN KEY (customer) REFERENCES customers NOT VALID;
--> ALTER TABLE
CALL mark('notes');
--> CALL
INSERT INTO customers VALUES (50), (51);
--> INSERT 0 2
INSERT INTO notes VALUES (1, 50);
--> INSERT 0 1
SELECT * FROM cairn.flashback(at('notes'), '{customers}');
--> ERROR 23503: flashback would violate foreign key constraint "notes_customer_fkey" of table "notes"
--> DETAIL: Key (customer)=(50) is not present in table "customers".
--> HINT: Flash back both tables together, or change those rows first.
SELECT * FROM cairn.flashback(at('notes'), '{notes}');
--> action | kind | object | inserted | updated | deleted
--> update | table | public.notes | 0 | 0 | 1
SELECT * FROM cairn.flashback(at('notes'), '{customers}');
--> action | kind | object | inserted | updated | deleted
--> update | table | public.customers | 0 | 0 | 2
UPDATE notes SET n = 1;
--> UPDATE 1
ALTER DOMAIN positive ADD CHECK (VALUE > 0);
--> ALTER DOMAIN
SELECT * FROM cairn.flashback(at('notes'), '{notes}');
--> ERROR 23514: flashback would violate constraint "positive_check" of domain positive

-- A sequence that was set back repeats no value, even if its stored counter has run ahead again.
CREATE TABLE tickets (id serial PRIMARY KEY);
--> CREATE TABLE
INSERT INTO tickets VALUES (DEFAULT), (DEFAULT), (DEFAULT);
--> INSERT 0 3
CALL mark('tickets');
--> CALL
SELECT setval('tickets_id_seq', 1), nextval('tickets_id_seq');
--> setval | nextval
--> 1 | 2
SELECT * FROM cairn.flashback(at('tickets'), '{tickets}');
--> action | kind | object | inserted | updated | deleted
--> advance | sequence | public.tickets_id_seq | NULL | NULL | NULL
INSERT INTO tickets VALUES (DEFAULT);
--> INSERT 0 1

-- A large table is copied in bulk.
CREATE TABLE wide AS SELECT g, repeat('x', 1000) FROM generate_series(1, 2500) g;
--> SELECT 2500
CALL mark('wide');
--> CALL
TRUNCATE wide;
--> TRUNCATE TABLE
SELECT * FROM cairn.flashback(at('wide'), '{wide}');
--> action | kind | object | inserted | updated | deleted
--> update | table | public.wide | 2500 | 0 | 0
SELECT count(*), sum(g) FROM wide;
--> count | sum
--> 2500 | 3126250

-- An index follows a function that has changed, and a policy and a grant return with their column.
CREATE FUNCTION fold(text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN lower($1); END';
--> CREATE FUNCTION
CREATE TABLE words (word text, tenant int);
--> CREATE TABLE
CREATE UNIQUE INDEX ON words (fold(word));
--> CREATE INDEX
CREATE POLICY own ON words AS RESTRICTIVE USING (tenant = 1);
--> CREATE POLICY
GRANT SELECT (tenant) ON words TO agent;
--> GRANT
INSERT INTO words VALUES ('Ab');
--> INSERT 0 1
CALL mark('words');
--> CALL
CREATE OR REPLACE FUNCTION fold(text) RETURNS text IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN upper($1); END';
--> CREATE FUNCTION
ALTER TABLE words DROP tenant CASCADE, ADD extra int;
--> ALTER TABLE
CREATE PUBLICATION extras FOR TABLE words (extra);
--> CREATE PUBLICATION
SELECT relid::regclass, attrs FROM pg_get_publication_tables(VARIADIC ARRAY['extras']);
--> relid | attrs
--> words | 3
SELECT * FROM cairn.flashback(at('words'), '{words}');
--> ERROR 2BP01: cannot flash back table words because publication extras lists a newer column
DROP PUBLICATION extras;
--> DROP PUBLICATION
SELECT * FROM cairn.flashback(at('words'), '{words}');
--> action | kind | object | inserted | updated | deleted
--> alter | table | public.words | 0 | 0 | 0
--> restore | table column | public.words.tenant | NULL | NULL | NULL
--> restore | policy | own on public.words | NULL | NULL | NULL
--> drop | table column | public.words.extra | NULL | NULL | NULL
--> restore | privileges | public.words | NULL | NULL | NULL
--> refresh | index | public.words_fold_idx | NULL | NULL | NULL
INSERT INTO words VALUES ('aB');
--> ERROR 23505: duplicate key value violates unique constraint "words_fold_idx"
--> DETAIL: Key (fold(word))=(AB) already exists.
SELECT has_column_privilege('agent', 'words', 'tenant', 'SELECT');
--> has_column_privilege
--> t

-- A foreign key returns with the partition that has taken it along.
ALTER TABLE log ADD PRIMARY KEY (day);
--> ALTER TABLE
CREATE TABLE remarks (day int REFERENCES log);
--> CREATE TABLE
CALL mark('remarks');
--> CALL
DROP TABLE log1 CASCADE;
--> DROP TABLE
SELECT * FROM cairn.flashback(at('remarks'), '{log1}');
--> action | kind | object | inserted | updated | deleted
--> alter | table | public.log | NULL | NULL | NULL
--> restore | table | public.log1 | 1 | 0 | 0
--> alter | table | public.remarks | NULL | NULL | NULL
--> restore | table constraint | remarks_day_fkey on public.remarks | NULL | NULL | NULL
INSERT INTO remarks VALUES (9);
--> ERROR 23503: insert or update on table "remarks" violates foreign key constraint "remarks_day_fkey"
--> DETAIL: Key (day)=(9) is not present in table "log".

-- A former owner gets neither a table nor its later rows.
CREATE SCHEMA lent AUTHORIZATION agent CREATE TABLE diary (entry text);
--> CREATE SCHEMA
CALL mark('diary');
--> CALL
ALTER TABLE lent.diary OWNER TO postgres;
--> ALTER TABLE
INSERT INTO lent.diary VALUES ('secret');
--> INSERT 0 1
ALTER TABLE lent.diary SET SCHEMA public;
--> ALTER TABLE
SET ROLE agent;
--> SET
SELECT new FROM cairn.row_changes('lent.diary', at('diary'));
--> ERROR 42501: permission denied for table diary
RESET ROLE;
--> RESET
DROP TABLE diary;
--> DROP TABLE
SET ROLE agent;
--> SET
SELECT new FROM cairn.row_changes('lent.diary', at('diary'));
--> ERROR 42501: permission denied for table diary
SELECT * FROM cairn.flashback(at('diary'), '{lent.diary}');
--> ERROR 42501: must be superuser to flash back table diary
--> DETAIL: It belonged to another role when it was dropped.
RESET ROLE;
--> RESET

-- Refusals
SELECT * FROM cairn.flashback(at('start'));
--> ERROR 22023: exactly one of tables and database must be given
SELECT * FROM cairn.flashback(now() + '1 h', '{orders}');
--> ERROR 22023: as_of must lie between 1970 and now
SELECT * FROM cairn.flashback(at('start'), '{wide}');
--> ERROR 42P01: table "wide" did not exist at that time
--> HINT: Choose a later time, or use DROP TABLE.
SELECT * FROM cairn.flashback(at('start'), '{totals}');
--> ERROR 42809: cannot flash back materialized view totals by itself
--> HINT: Name tables or the whole database. Incremental views follow their tables.
CREATE PUBLICATION everything FOR ALL TABLES;
--> CREATE PUBLICATION
INSERT INTO wide VALUES (0);
--> INSERT 0 1
SELECT * FROM cairn.flashback(at('wide'), '{wide}');
--> ERROR 55000: cannot delete from table "wide" because it does not have a replica identity and publishes deletes
--> HINT: To enable deleting from the table, set REPLICA IDENTITY using ALTER TABLE.
DROP PUBLICATION everything;
--> DROP PUBLICATION
BEGIN;
--> BEGIN
DECLARE c CURSOR FOR TABLE wide;
--> DECLARE CURSOR
SELECT * FROM cairn.flashback(at('wide'), '{wide}');
--> ERROR 55006: cannot flash back "wide" because it is being used by active queries in this session
ROLLBACK;
--> ROLLBACK
BEGIN;
--> BEGIN
DELETE FROM parcels;
--> DELETE 1
SELECT * FROM cairn.flashback(at('wide'), '{wide}');
--> ERROR 25001: a flashback cannot follow uncommitted changes
--> HINT: Commit first. To flash back several tables together, name them in one call.
ROLLBACK;
--> ROLLBACK

-- An owner regains no privilege.
CREATE SCHEMA own AUTHORIZATION agent;
--> CREATE SCHEMA
GRANT REFERENCES ON customers TO agent;
--> GRANT
SET ROLE agent;
--> SET
CREATE TABLE own.calls (id serial, customer int REFERENCES customers);
--> CREATE TABLE
CALL mark('own');
--> CALL
DROP TABLE own.calls;
--> DROP TABLE
SELECT * FROM cairn.preview_flashback(at('own'), '{orders}');
--> ERROR 42501: must be owner of table orders
SELECT * FROM cairn.preview_flashback(at('own'), database => 'postgres');
--> ERROR 42501: must be owner of database postgres
SELECT * FROM cairn.flashback(at('own'), '{own.calls}');
--> action | kind | object | inserted | updated | deleted
--> restore | table | own.calls | 0 | 0 | 0
--> restore | sequence | own.calls_id_seq | NULL | NULL | NULL
DROP TABLE own.calls;
--> DROP TABLE
RESET ROLE;
--> RESET
REVOKE REFERENCES ON customers FROM agent;
--> REVOKE
SET ROLE agent;
--> SET
SELECT * FROM cairn.flashback(at('own'), '{own.calls}');
--> ERROR 42501: permission denied for table customers
RESET ROLE;
--> RESET
DROP OWNED BY agent;
--> DROP OWNED
DROP ROLE agent;
--> DROP ROLE
CREATE ROLE agent;
--> CREATE ROLE
SET ROLE agent;
--> SET
SELECT * FROM cairn.flashback(at('own'), '{own.calls}');
--> ERROR 42704: role "agent", which owned table calls, has been dropped
--> HINT: Create a role with that name, and run the flashback as a superuser.
RESET ROLE;
--> RESET
SELECT * FROM cairn.flashback(at('own'), '{own.calls}');
--> action | kind | object | inserted | updated | deleted
--> restore | schema | own | NULL | NULL | NULL
--> restore | table | own.calls | 0 | 0 | 0
--> restore | sequence | own.calls_id_seq | NULL | NULL | NULL
SELECT source, oldest < at('start') FROM cairn.restorable;
--> source | ?column?
--> history | t
SELECT * FROM cairn.check();
--> relation | object | kind | key | detail

-- Dropping a table does not give its history back to a former owner.
CREATE TABLE own.taken AS SELECT 1 AS secret;
--> SELECT 1
CREATE TABLE own.kept AS SELECT 2 AS secret;
--> SELECT 1
ALTER TABLE own.taken OWNER TO agent;
--> ALTER TABLE
ALTER TABLE own.kept OWNER TO agent;
--> ALTER TABLE
CALL mark('taken');
--> CALL
ALTER TABLE own.taken OWNER TO postgres;
--> ALTER TABLE
DROP TABLE own.taken, own.kept;
--> DROP TABLE
SET ROLE agent;
--> SET
SELECT * FROM own.taken FOR SYSTEM_TIME AS OF at('taken');
--> ERROR 42501: permission denied for table taken
SELECT * FROM own.kept FOR SYSTEM_TIME AS OF at('taken');
--> secret
--> 2
SELECT * FROM cairn.flashback(at('taken'), '{own.taken}');
--> ERROR 42501: must be superuser to flash back table taken
--> DETAIL: It belonged to another role when it was dropped.
RESET ROLE;
--> RESET

-- Old definitions and present privileges together reveal nothing.
CREATE TABLE own.notes (author text, body text);
--> CREATE TABLE
INSERT INTO own.notes VALUES ('agent', 'mine'), ('other', 'secret');
--> INSERT 0 2
CREATE VIEW own.shown AS TABLE own.notes;
--> CREATE VIEW
GRANT SELECT (author, body) ON own.notes TO agent;
--> GRANT
ALTER TABLE own.notes ENABLE ROW LEVEL SECURITY;
--> ALTER TABLE
CREATE POLICY everything ON own.notes USING (true);
--> CREATE POLICY
CREATE POLICY withdrawn ON own.notes USING (body <> '');
--> CREATE POLICY
CREATE POLICY cascaded ON own.notes USING (body = '');
--> CREATE POLICY
CREATE POLICY authors ON own.notes AS RESTRICTIVE USING (author = current_user);
--> CREATE POLICY
CALL mark('notes');
--> CALL
ALTER TABLE own.notes ADD public bool;
--> ALTER TABLE
CREATE OR REPLACE VIEW own.shown AS SELECT author, body FROM own.notes WHERE public;
--> CREATE VIEW
GRANT SELECT ON own.shown TO agent;
--> GRANT
SELECT * FROM cairn.flashback(at('notes'), '{own.notes}', cascade => true);
--> ERROR 55000: cannot flash back view shown because its old definition could reveal rows
--> DETAIL: Its owner, privileges, policies or security options, or those of a view above it, have changed.
--> HINT: Undo those changes first, or copy the old rows with FOR SYSTEM_TIME AS OF.
ALTER POLICY authors ON own.notes USING (author = current_user AND public);
--> ALTER POLICY
REVOKE SELECT (body) ON own.notes FROM agent;
--> REVOKE
DROP POLICY withdrawn ON own.notes;
--> DROP POLICY
ALTER TABLE own.notes DROP body CASCADE;
--> ALTER TABLE
SELECT * FROM cairn.flashback(at('notes'), '{own.notes}', cascade => true);
--> action | kind | object | inserted | updated | deleted
--> alter | table | own.notes | 0 | 0 | 0
--> restore | table column | own.notes.body | NULL | NULL | NULL
--> restore | policy | cascaded on own.notes | NULL | NULL | NULL
--> drop | table column | own.notes.public | NULL | NULL | NULL
--> restore | privileges | own.notes | NULL | NULL | NULL
--> restore | view | own.shown | NULL | NULL | NULL
SELECT policyname, qual FROM pg_policies WHERE tablename = 'notes' ORDER BY 1;
--> policyname | qual
--> authors | (author = CURRENT_USER)
--> cascaded | (body = ''::text)
--> everything | true
SELECT has_column_privilege('agent', 'own.notes', 'body', 'SELECT'), has_table_privilege('agent', 'own.shown', 'SELECT');
--> has_column_privilege | has_table_privilege
--> f | f

CALL mark('policies');
--> CALL
ALTER TABLE own.notes ADD public bool;
--> ALTER TABLE
CREATE POLICY published ON own.notes AS RESTRICTIVE USING (public);
--> CREATE POLICY
GRANT SELECT ON own.notes TO agent;
--> GRANT
SELECT * FROM cairn.flashback(at('policies'), '{own.notes}', cascade => true);
--> ERROR 55000: cannot flash back table notes because its old definition could reveal rows
--> DETAIL: Its owner, privileges, policies or security options, or those of a view above it, have changed.
--> HINT: Undo those changes first, or copy the old rows with FOR SYSTEM_TIME AS OF.
REVOKE SELECT ON own.notes FROM agent;
--> REVOKE
CREATE OR REPLACE VIEW own.shown AS SELECT author, body FROM own.notes WHERE public;
--> CREATE VIEW
CREATE VIEW own.above AS TABLE own.shown;
--> CREATE VIEW
GRANT SELECT ON own.above TO agent;
--> GRANT
SELECT * FROM cairn.flashback(at('policies'), '{own.notes}', cascade => true);
--> ERROR 55000: cannot flash back table notes because its old definition could reveal rows
--> DETAIL: Its owner, privileges, policies or security options, or those of a view above it, have changed.
--> HINT: Undo those changes first, or copy the old rows with FOR SYSTEM_TIME AS OF.
REVOKE SELECT ON own.above FROM agent;
--> REVOKE
SELECT * FROM cairn.flashback(at('policies'), '{own.notes}', cascade => true);
--> action | kind | object | inserted | updated | deleted
--> alter | table | own.notes | 0 | 0 | 0
--> drop | table column | own.notes.public | NULL | NULL | NULL
--> drop | policy | published on own.notes | NULL | NULL | NULL
--> restore | privileges | own.notes | NULL | NULL | NULL
--> alter | view | own.shown | NULL | NULL | NULL
