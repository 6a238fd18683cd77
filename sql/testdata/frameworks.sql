-- Behavior that the test suites of object-relational mappers rely on.

-- A default can use the sequence of a serial or identity column of the same statement.
CREATE TABLE tickets (before int DEFAULT nextval('tickets_n_seq'), n serial, id int GENERATED ALWAYS AS IDENTITY,
    twice bigint DEFAULT 2 * currval('tickets_id_seq'), kind text);
--> CREATE TABLE
INSERT INTO tickets (kind) VALUES ('a'), ('b'), ('b') RETURNING *;
--> before | n | id | twice | kind
--> 1 | 2 | 1 | 2 | a
--> 3 | 4 | 2 | 4 | b
--> 5 | 6 | 3 | 6 | b
--> INSERT 0 3
SELECT column_name, column_default FROM information_schema.columns WHERE table_name = 'tickets' ORDER BY ordinal_position;
--> column_name | column_default
--> before | nextval('tickets_n_seq'::regclass)
--> n | nextval('tickets_n_seq'::regclass)
--> id | NULL
--> twice | (2 * currval('tickets_id_seq'::regclass))
--> kind | NULL
CREATE TABLE broken (n serial, m int DEFAULT 'x');
--> ERROR 22P02 at 46: invalid input syntax for type integer: "x"
SELECT to_regclass('broken_n_seq');
--> to_regclass
--> NULL

-- Attribute notation can call an aggregate.
SELECT kind, tickets.count FROM tickets GROUP BY kind ORDER BY public.tickets.count DESC;
--> kind | count
--> b | 2
--> a | 1
SELECT t.json_agg FROM (VALUES (1), (2)) t (x);
--> json_agg
--> [{"x":1},
-->  {"x":2}]
SELECT t.count FROM (VALUES (7)) t (count);
--> count
--> 7
SELECT kind FROM tickets t WHERE t.count > 1;
--> ERROR 42803 at 34: aggregate functions are not allowed in WHERE
SELECT t.sum FROM tickets t;
--> ERROR 42703 at 8: column t.sum does not exist
CREATE VIEW counted AS SELECT t.count FROM tickets t;
--> CREATE VIEW
SELECT pg_get_viewdef('counted'), * FROM counted;
--> pg_get_viewdef | count
-->  SELECT count(t.*) AS count
-->    FROM tickets t; | 3

SELECT NULL::anyarray \gdesc
-->   Column  |   Type
--> ----------+----------
-->  anyarray | anyarray
--> (1 row)
SELECT NULL::anyarray;
--> anyarray
--> NULL

-- Several statements in one query string that enable or disable triggers.
CREATE TABLE owners (id int PRIMARY KEY);
--> CREATE TABLE
CREATE TABLE pets (owner int REFERENCES owners);
--> CREATE TABLE
CREATE VIEW firing AS SELECT tgrelid::regclass::text, tgenabled, count(*) FROM pg_trigger GROUP BY 1, 2 ORDER BY 1, 2;
--> CREATE VIEW
ALTER TABLE owners DISABLE TRIGGER ALL \; ALTER TABLE tickets DISABLE TRIGGER ALL \; ALTER TABLE pets DISABLE TRIGGER ALL;
--> ERROR 42601 at 40: syntax error at or near "\"
--> ERROR 42601 at 41: syntax error at or near "\"
--> ALTER TABLE
INSERT INTO pets VALUES (1);
--> INSERT 0 1
ALTER TABLE owners ENABLE TRIGGER ALL \; ALTER TABLE pets ENABLE TRIGGER ALL \; ALTER TABLE missing ENABLE TRIGGER ALL;
--> ERROR 42601 at 39: syntax error at or near "\"
--> ERROR 42601 at 37: syntax error at or near "\"
--> ERROR 42P01: relation "missing" does not exist
TABLE firing;
--> tgrelid | tgenabled | count
--> owners | O | 2
--> pets | D | 2
BEGIN;
--> BEGIN
SAVEPOINT s;
--> SAVEPOINT
ALTER TABLE owners ENABLE TRIGGER missing \; ALTER TABLE pets ENABLE TRIGGER ALL;
--> ERROR 42601 at 43: syntax error at or near "\"
--> ERROR 25P02: current transaction is aborted, commands ignored until end of transaction block
ROLLBACK TO s;
--> ROLLBACK
SELECT count(*) FROM pg_locks WHERE mode = 'ShareRowExclusiveLock' AND pid = pg_backend_pid();
--> count
--> 0
ALTER TABLE pets ENABLE TRIGGER ALL \; ALTER TABLE owners ENABLE TRIGGER ALL \; ALTER TABLE pets ENABLE TRIGGER ALL;
--> ERROR 42601 at 37: syntax error at or near "\"
--> ERROR 42601 at 39: syntax error at or near "\"
--> ERROR 25P02: current transaction is aborted, commands ignored until end of transaction block
SELECT relation::regclass::text FROM pg_locks WHERE mode = 'ShareRowExclusiveLock' AND pid = pg_backend_pid() ORDER BY 1;
--> ERROR 25P02: current transaction is aborted, commands ignored until end of transaction block
COMMIT;
--> ROLLBACK
TABLE firing;
--> tgrelid | tgenabled | count
--> owners | O | 2
--> pets | D | 2
INSERT INTO pets VALUES (2);
--> INSERT 0 1
PREPARE listed AS SELECT 1;
--> PREPARE
SELECT name, from_sql FROM pg_prepared_statement() WHERE name = 'listed';
--> name | from_sql
--> listed | t
SELECT type FROM pg_hba_file_rules() WHERE line_number < 0;
--> type
